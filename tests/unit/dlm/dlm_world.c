/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "dlm_world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void put(struct dlm_world *w, uint32_t from, uint32_t to, const void *data, size_t len)
{
	struct w_bytes *b = calloc(1, sizeof(*b) + len);

	if (!b)
		abort();
	b->from = from;
	b->to = to;
	b->len = len;
	memcpy(b->data, data, len);
	if (!w->queue)
		w->queue_end = &w->queue;
	*w->queue_end = b;
	w->queue_end = &b->next;
}

static void on_ask(struct dlm_world *w, unsigned node, const struct clu_action *a)
{
	struct w_program *p = w->program;
	const char *data = a->u.device.data;

	if (a->u.device.what == DLM_ASK_PEER) {
		put(w, node, (uint32_t)a->u.device.id, a->u.device.data, a->u.device.len);
		return;
	}
	while (p < w->program + W_PROGRAMS && (p->node != node || p->id != a->u.device.id))
		p++;
	if (p == w->program + W_PROGRAMS)
		return;
	if (a->u.device.what == DLM_ASK_ANSWER) {
		memcpy(&p->answer, data, sizeof(p->answer));
		p->answered = true;
	}
	for (size_t at = 0; a->u.device.what == DLM_ASK_CALLBACKS && at < a->u.device.len;
		at += sizeof(struct dlm_callback)) {
		if (w->n_heard == W_HEARD)
			abort();
		w->heard[w->n_heard].program = (unsigned)(p - w->program);
		memcpy(&w->heard[w->n_heard++].cb, data + at, sizeof(struct dlm_callback));
	}
}

void dlm_world_feed(struct dlm_world *w, unsigned node, struct clu_event *ev)
{
	struct clu_out *out = clu_out_new();
	bool records = false;

	ev->now_ms = w->now_ms;
	if (!out || dlm_ops.step(w->core[node], ev, out) < 0)
		abort();
	for (unsigned i = 0; i < clu_out_count(out); i++) {
		const struct clu_action *a = clu_out_get(out, i);

		records |= a->type == CLU_ACT_DEVICE && a->u.device.what == DLM_ASK_USED && a->u.device.id;
		if (a->type == CLU_ACT_SEND)
			put(w, node, 0, a->u.bytes.data, a->u.bytes.len);
		else if (a->type == CLU_ACT_DEVICE)
			on_ask(w, node, a);
		else if (a->type == CLU_ACT_REPLY) {
			w->reply.len = 0;
			clu_buf_append(&w->reply, a->u.reply.data, a->u.reply.len);
			w->reply_error = a->u.reply.error;
		} else if (a->type == CLU_ACT_FATAL)
			w->fatal = node;
		else if (a->type == CLU_ACT_LEAVE || a->type == CLU_ACT_EXIT)
			w->ends = node;
		else if (a->type == CLU_ACT_FENCE)
			w->asked_fence = a->u.node.nodeid;
	}
	clu_out_free(out);
	if (records && w->disk_full)
		dlm_world_feed(w, node, &(struct clu_event){ .type = CLU_EV_DEVICE, .u.device.what = DLM_SAID_NOT_RECORDED });
}

void dlm_world_settle(struct dlm_world *w)
{
	while (w->queue) {
		struct w_bytes *b = w->queue;

		w->queue = b->next;
		for (unsigned i = 1; i <= w->n; i++) {
			struct clu_event ev = { .type = b->to ? CLU_EV_DEVICE : CLU_EV_MESSAGE };

			if (!w->up[i] || (b->to && (b->to != i || i == w->deaf)))
				continue;
			if (b->to)
				ev.u.device = (struct clu_device){
					.what = DLM_SAID_PEER, .id = b->from, .data = b->data, .len = b->len
				};
			else
				ev.u.message = (struct clu_message){ .from = b->from, .data = b->data, .len = b->len };
			dlm_world_feed(w, i, &ev);
		}
		free(b);
	}
}

void dlm_world_later(struct dlm_world *w, uint64_t ms)
{
	uint64_t until = w->now_ms + ms;

	dlm_world_settle(w);
	for (;;) {
		uint64_t first = CLU_NEVER;
		unsigned who = 0;

		for (unsigned i = 1; i <= w->n; i++)
			if (w->up[i] && dlm_ops.deadline(w->core[i]) < first) {
				first = dlm_ops.deadline(w->core[i]);
				who = i;
			}
		if (first > until)
			break;
		w->now_ms = first > w->now_ms ? first : w->now_ms;
		dlm_world_feed(w, who, &(struct clu_event){ .type = CLU_EV_TIMER });
		dlm_world_settle(w);
	}
	w->now_ms = until;
}

/* ---- members ---- */

static void tell_fenced(struct dlm_world *w)
{
	Hawser__FencedNews news = HAWSER__FENCED_NEWS__INIT;
	Hawser__FencedVictim victim = HAWSER__FENCED_VICTIM__INIT, *victims[] = { &victim };
	Hawser__FencedDone done[W_NODES + 1], *list[W_NODES + 1];
	uint8_t bytes[4096] = { 0 };

	news.joined = news.complete = true;
	victim.nodeid = w->victim;
	news.victims = victims;
	news.n_victims = w->victim != 0;
	news.done = list;
	for (unsigned i = 1; i <= w->n; i++) {
		if (!w->fenced[i])
			continue;
		hawser__fenced_done__init(&done[i]);
		done[i].nodeid = i;
		done[i].seq = w->fenced[i];
		done[i].how = (char *)"agent";
		done[i].standing = !w->up[i];
		list[news.n_done++] = &done[i];
	}
	for (unsigned i = 1; i <= w->n; i++) {
		struct clu_event ev = { .type = CLU_EV_PEER };

		ev.u.peer = (struct clu_peer){ CLU_PEER_FENCED, true, bytes, hawser__fenced_news__pack(&news, bytes) };
		if (w->up[i])
			dlm_world_feed(w, i, &ev);
	}
	dlm_world_settle(w);
}

void dlm_world_quorum(struct dlm_world *w, bool quorate)
{
	w->quorate = quorate;
	for (unsigned i = 1; i <= w->n; i++) {
		struct clu_event ev = { .type = CLU_EV_QUORUM };

		ev.u.quorum = (struct clu_quorum){ .quorate = quorate, .ring = { 1, w->ring } };
		if (w->up[i])
			dlm_world_feed(w, i, &ev);
	}
	dlm_world_settle(w);
}

static void view(struct dlm_world *w, unsigned joined, unsigned left)
{
	struct clu_member members[W_NODES], j = { joined, 1, !w->merges };
	struct clu_member_left l = { left, CLU_LEFT_NODE };
	struct clu_event ev = { .type = CLU_EV_VIEW };

	ev.u.view = (struct clu_view){ .ring = { 1, ++w->ring },
		.members = members,
		.joined = &j,
		.n_joined = joined != 0,
		.left = &l,
		.n_left = left != 0,
		.proto = dlm_ops.proto_max };
	for (unsigned i = 1; i <= w->n; i++)
		if (w->up[i])
			members[ev.u.view.n_members++] = (struct clu_member){ i, 1, true };
	for (unsigned i = 1; i <= w->n; i++)
		if (w->up[i]) {
			ev.u.view.first = i == joined;
			dlm_world_feed(w, i, &ev);
		}
	if (!w->merges)
		dlm_world_settle(w);
	dlm_world_quorum(w, w->quorate);
}

void dlm_world_crash(struct dlm_world *w, unsigned node)
{
	w->up[node] = false;
	w->core[node] = dlm_free(w->core[node]);
	for (unsigned i = 0; i < W_PROGRAMS; i++)
		if (w->program[i].node == node)
			w->program[i].node = 0;
	w->victim = node;
	view(w, 0, node);
	tell_fenced(w);
}

void dlm_world_fenced(struct dlm_world *w, unsigned node)
{
	w->victim = 0;
	w->fenced[node] = ++w->fence_seq;
	tell_fenced(w);
}

void dlm_world_fenced_rejoins(struct dlm_world *w)
{
	w->victim = 0;
	tell_fenced(w);
}

static void start(struct dlm_world *w, unsigned node, const struct dlm_options *opt)
{
	struct clu_event ev = { .type = CLU_EV_START };

	w->core[node] = dlm_new(opt);
	if (!w->core[node])
		abort();
	w->up[node] = true;
	ev.u.start.nodeid = node;
	dlm_world_feed(w, node, &ev);
}

void dlm_world_boot(struct dlm_world *w, unsigned node)
{
	struct clu_event ev = { .type = CLU_EV_STATE };
	struct clu_buf b = CLU_BUF_INIT;
	struct dlm_options opt = { .direct = true };

	for (unsigned i = 1; i <= w->n && !b.len; i++)
		if (w->up[i] && dlm_ops.snapshot(w->core[i], &b) < 0)
			abort();
	start(w, node, &opt);
	ev.u.state = (struct clu_message){ .from = 1, .data = b.data, .len = b.len };
	if (b.len)
		dlm_world_feed(w, node, &ev);
	clu_buf_free(&b);
	view(w, node, 0);
	tell_fenced(w);
}

struct dlm_world *dlm_world_new(unsigned n, const struct dlm_options *opt)
{
	struct dlm_world *w = calloc(1, sizeof(*w));
	struct dlm_options direct = { .direct = true };

	if (!w)
		abort();
	w->n = n;
	w->now_ms = 1000;
	w->quorate = true;
	for (unsigned i = 1; i <= n; i++)
		start(w, i, opt ? opt : &direct);
	view(w, 0, 0);
	tell_fenced(w);
	return w;
}

void dlm_world_free(struct dlm_world *w)
{
	for (unsigned i = 1; i <= w->n; i++)
		dlm_free(w->core[i]);
	while (w->queue) {
		struct w_bytes *b = w->queue;

		w->queue = b->next;
		free(b);
	}
	clu_buf_free(&w->reply);
	free(w);
}

/* ---- programs ---- */

static void say(struct dlm_world *w, unsigned program, enum dlm_said what, const void *data, size_t len)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE };

	ev.u.device = (struct clu_device){ .what = what, .id = w->program[program].id, .data = data, .len = len };
	dlm_world_feed(w, w->program[program].node, &ev);
}

void w_post(struct dlm_world *w, unsigned program, struct dlm_call q, const char *name)
{
	q.caller_pid = q.caller_pid ? q.caller_pid : 100 + program;
	q.len = (uint32_t)strlen(name);
	memcpy(q.name, name, q.len);
	w->program[program].answered = false;
	say(w, program, DLM_SAID_CALL, &q, sizeof(q));
}

int w_call(struct dlm_world *w, unsigned program, struct dlm_call q, const char *name)
{
	w_post(w, program, q, name);
	dlm_world_settle(w);
	return w->program[program].answered ? w->program[program].answer.error : W_NOTHING;
}

unsigned w_start(struct dlm_world *w, unsigned node)
{
	static uint64_t ids;
	unsigned p = 0;

	while (w->program[p].node)
		if (++p == W_PROGRAMS)
			abort();
	w->program[p] = (struct w_program){ .node = node, .id = ++ids };
	return p;
}

unsigned w_open(struct dlm_world *w, unsigned node)
{
	unsigned p = w_start(w, node);

	(void)w_call(w, p, (struct dlm_call){ .op = DLM_CALL_NEW }, "s");
	return p;
}

void w_end(struct dlm_world *w, unsigned program)
{
	say(w, program, DLM_SAID_GONE, NULL, 0);
	w->program[program].node = 0;
}

static void request(struct dlm_world *w, unsigned program, struct dlm_request *q, const char *lvb)
{
	if (lvb)
		memcpy(q->lvb, lvb, strlen(lvb));
	q->bast = 1;
	say(w, program, DLM_SAID_REQUESTS, q, sizeof(*q));
}

Hawser__DlmAnswer *w_ask(struct dlm_world *w, unsigned node, const char *verb, const char *space, const char *resource)
{
	Hawser__DlmRequest q = HAWSER__DLM_REQUEST__INIT;
	struct clu_event ev = { .type = CLU_EV_REQUEST };
	uint8_t bytes[512];

	q.verb = (char *)verb;
	q.space = (char *)space;
	q.resource = (ProtobufCBinaryData){ strlen(resource), (uint8_t *)resource };
	ev.u.request = (struct clu_request){ .client = 1, .admin = true, .data = bytes };
	ev.u.request.len = hawser__dlm_request__pack(&q, bytes);
	dlm_world_feed(w, node, &ev);
	dlm_world_settle(w);
	return w->reply_error ? NULL : hawser__dlm_answer__unpack(NULL, w->reply.len, (const uint8_t *)w->reply.data);
}

uint32_t w_lock(struct dlm_world *w, unsigned program, const char *name, int mode, uint32_t flags)
{
	struct dlm_request q = { .op = DLM_REQ_LOCK, .mode = (int8_t)mode, .flags = flags, .len = (uint8_t)strlen(name) };

	q.id = w->program[program].answer.value + ++w->program[program].next_id;
	q.timeout_cs = flags & DLM_F_TIMEOUT ? 100 : 0;
	memcpy(q.name, name, q.len);
	request(w, program, &q, NULL);
	return q.id;
}

void w_convert(struct dlm_world *w, unsigned program, uint32_t id, int mode, uint32_t flags, const char *lvb)
{
	struct dlm_request q = { .op = DLM_REQ_CONVERT, .id = id, .mode = (int8_t)mode, .flags = flags | DLM_F_CONVERT };

	request(w, program, &q, lvb);
}

void w_unlock(struct dlm_world *w, unsigned program, uint32_t id, uint32_t flags, const char *lvb)
{
	struct dlm_request q = { .op = DLM_REQ_UNLOCK, .id = id, .mode = DLM_IV, .flags = flags };

	request(w, program, &q, lvb);
}

static const struct dlm_callback *heard(struct dlm_world *w, unsigned program, uint32_t id, enum dlm_callback_kind kind)
{
	static struct dlm_callback cb;

	for (unsigned i = 0; i < w->n_heard; i++)
		if (w->heard[i].program == program && w->heard[i].cb.id == id && w->heard[i].cb.kind == kind) {
			cb = w->heard[i].cb;
			memmove(&w->heard[i], &w->heard[i + 1], (w->n_heard - i - 1) * sizeof(w->heard[0]));
			w->n_heard--;
			return &cb;
		}
	return NULL;
}

const struct dlm_callback *w_done(struct dlm_world *w, unsigned program, uint32_t id)
{
	return heard(w, program, id, DLM_CB_DONE);
}

int w_status(struct dlm_world *w, unsigned program, uint32_t id)
{
	const struct dlm_callback *cb = w_done(w, program, id);

	return cb ? cb->status : W_NOTHING;
}

int w_blocks(struct dlm_world *w, unsigned program, uint32_t id)
{
	const struct dlm_callback *cb = heard(w, program, id, DLM_CB_BLOCKS);

	return cb ? cb->mode : W_NOTHING;
}

struct dlm_lock *w_at_owner(struct dlm_world *w, unsigned program, uint32_t id)
{
	return dlm_owner_find(dlm_space_find(w->core[w->program[program].node], "s"), id);
}

uint32_t w_master(struct dlm_world *w, unsigned node, const char *name)
{
	struct dlm_res *r = dlm_res_find(
		dlm_space_find(w->core[node], "s"), dlm_hash(name, (unsigned)strlen(name)), name, (unsigned)strlen(name));

	return r ? r->master : 0;
}

struct dlm_world *w_three(unsigned p[4])
{
	struct dlm_world *w = dlm_world_new(3, NULL);

	for (unsigned i = 1; i <= 3; i++)
		p[i] = w_open(w, i);
	dlm_world_settle(w);
	return w;
}

uint32_t w_get(struct dlm_world *w, unsigned p, const char *name, int mode, uint32_t flags, int status)
{
	uint32_t id = w_lock(w, p, name, mode, flags);
	int is;

	dlm_world_settle(w);
	is = w_status(w, p, id);
	if (is != status) {
		fprintf(stderr, "a lock of %s in %s ends with %d, not with %d\n", name, dlm_mode_name(mode), is, status);
		abort();
	}
	return id;
}

/* All that is under way to a node is lost; what it says to that as well. */
static void lose(struct dlm_world *w, unsigned to, bool heard)
{
	struct w_bytes *list = w->queue, *b;

	w->queue = NULL;
	while (list) {
		struct clu_event ev = { .type = CLU_EV_DEVICE };

		b = list;
		list = b->next;
		ev.u.device = (struct clu_device){ .what = DLM_SAID_PEER, .id = b->from, .data = b->data, .len = b->len };
		if (heard && b->to == to)
			dlm_world_feed(w, to, &ev);
		free(b);
	}
	while (w->queue) {
		b = w->queue;
		w->queue = b->next;
		free(b);
	}
}

void w_break(struct dlm_world *w, unsigned from, unsigned to, bool heard)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE };

	lose(w, to, heard);
	ev.u.device = (struct clu_device){ .what = DLM_SAID_LINK, .id = to };
	dlm_world_feed(w, from, &ev);
	dlm_world_settle(w);
}

void w_crash(struct dlm_world *w, unsigned node, bool heard)
{
	lose(w, node, heard);
	dlm_world_crash(w, node);
	dlm_world_fenced(w, node);
}

const char *w_name(struct dlm_world *w, unsigned directory)
{
	static char name[4][16];
	static unsigned at, count;
	struct dlm_space *sp = NULL;

	for (unsigned i = 1; i <= w->n && !sp; i++)
		sp = w->up[i] ? dlm_space_find(w->core[i], "s") : NULL;
	at = (at + 1) % 4;
	do
		snprintf(name[at], sizeof(name[at]), "r%u", ++count);
	while (dlm_dir_node(sp, dlm_hash(name[at], (unsigned)strlen(name[at]))) != directory);
	return name[at];
}
