/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "dlm_model.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROGRAM 1 /* client ids: the program, and from RELEASER on those that release the lock space */
#define RELEASER 2
#define SAVES 4096

struct model model;
struct bounds bounds;
struct dlm *model_core[MODEL_NODES + 1];
bool model_trace;

static struct clu_out *out;
static char names[MODEL_NAMES][8];
static _Alignas(8) uint8_t pool[8u << 20]; /* frames never change, so restoring pool_top restores the pool */

/* ---- save and restore: a core is copied when a step first touches it ---- */

static struct save {
	struct model model;
	void *core[MODEL_NODES + 1];
	size_t len[MODEL_NODES + 1], room[MODEL_NODES + 1]; /* len 0: untouched */
} * saves[SAVES];
static unsigned n_saves;

/* Queues are mostly empty. */
static void copy_model(struct model *to, const struct model *from)
{
	to->is = from->is;
	for (unsigned a = 0; a <= bounds.nodes; a++)
		for (unsigned b = 1; b <= bounds.nodes; b++)
			if (from->queue[a][b].n)
				to->queue[a][b] = from->queue[a][b];
			else
				to->queue[a][b].n = 0;
	memcpy(to->core_hash, from->core_hash, sizeof(*to) - offsetof(struct model, core_hash));
}

void model_save(void)
{
	if (n_saves == SAVES || (!saves[n_saves] && !(saves[n_saves] = calloc(1, sizeof(struct save)))))
		abort();
	copy_model(&saves[n_saves]->model, &model);
	memset(saves[n_saves]->len, 0, sizeof(saves[n_saves]->len));
	n_saves++;
}

static void touch(unsigned node)
{
	struct save *s = n_saves ? saves[n_saves - 1] : NULL;
	const void *bytes;

	model.core_hash[node] = 0;
	if (!s || s->len[node])
		return;
	bytes = arena_bytes((int)node - 1, &s->len[node]);
	if (s->room[node] < s->len[node]) {
		s->room[node] = s->len[node] * 2;
		s->core[node] = realloc(s->core[node], s->room[node]);
		if (!s->core[node])
			abort();
	}
	memcpy(s->core[node], bytes, s->len[node]);
}

void model_restore(void)
{
	const struct save *s = saves[--n_saves];
	size_t len;

	copy_model(&model, &s->model);
	for (unsigned n = 1; n <= bounds.nodes; n++)
		if (s->len[n])
			memcpy(arena_bytes((int)n - 1, &len), s->core[n], s->len[n]);
}

/* ---- frames ---- */

const struct model_frame *model_frame(const struct model_queue *q, unsigned i)
{
	return (const void *)(pool + q->frame[(q->first + i) % MODEL_FRAMES]);
}

/* to 0: to the group. */
static void post(unsigned from, unsigned to, const void *data, size_t len)
{
	struct model_frame *f = (void *)(pool + model.pool_top);

	if (model.pool_top + sizeof(*f) + len + 8 > sizeof(pool)) {
		model_fail("messages without end");
		return;
	}
	*f = (struct model_frame){ model_hash_bytes(from, data, len), from, (uint32_t)len };
	memcpy(f->data, data, len);
	for (unsigned n = 1; n <= bounds.nodes; n++) {
		struct model_queue *q = &model.queue[to ? from : 0][n];

		if ((to && n != to) || !model_is_up(n))
			continue;
		if (q->n == MODEL_FRAMES)
			model_fail("messages without end");
		else
			q->frame[(q->first + q->n++) % MODEL_FRAMES] = model.pool_top;
	}
	model.pool_top += (uint32_t)(sizeof(*f) + (len + 7) / 8 * 8);
}

static const struct model_frame *pop(struct model_queue *q)
{
	const struct model_frame *f = model_frame(q, 0);

	q->first = (q->first + 1) % MODEL_FRAMES;
	q->n--;
	return f;
}

/* ---- events ---- */

static void on_answer(unsigned node, uint64_t client, const void *data)
{
	struct model_program *p = &model.is.program[node];
	struct dlm_answer a;

	memcpy(&a, data, sizeof(a));
	if (a.error)
		model_fail("a call for the lock space fails");
	if (client >= RELEASER) {
		p->answered |= (uint8_t)(1u << (client - RELEASER));
	} else {
		p->state = OPEN;
		p->base = a.value;
	}
}

static void on_device(unsigned node, uint32_t what, uint64_t id, const uint8_t *data, size_t len)
{
	struct dlm_callback cb;

	if (what == DLM_ASK_PEER)
		post(node, (unsigned)id, data, len);
	else if (what == DLM_ASK_ANSWER)
		on_answer(node, id, data);
	for (size_t at = 0; what == DLM_ASK_CALLBACKS && model.is.program[node].state == OPEN && at < len; at += sizeof(cb)) {
		memcpy(&cb, data + at, sizeof(cb));
		model_callback(node, &cb);
	}
}

static void feed(unsigned node, struct clu_event ev)
{
	ev.now_ms = model.now_ms;
	touch(node);
	arena_select((int)node - 1);
	if (dlm_ops.step(model_core[node], &ev, out) < 0)
		abort();
	arena_select(-1);
	for (unsigned i = 0; i < clu_out_count(out); i++) {
		const struct clu_action *a = clu_out_get(out, i);

		if (a->type == CLU_ACT_SEND)
			post(node, 0, a->u.bytes.data, a->u.bytes.len);
		else if (a->type == CLU_ACT_DEVICE)
			on_device(node, a->u.device.what, a->u.device.id, a->u.device.data, a->u.device.len);
		else if (a->type == CLU_ACT_FATAL)
			model_fail("a dlmd gives up");
	}
	clu_out_reset(out);
}

static void feed_device(unsigned node, enum dlm_said what, uint64_t id, int result, const void *data, size_t len)
{
	feed(node, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = { what, id, result, data, len } });
}

static void feed_call(unsigned node, uint64_t client, enum dlm_call_op op)
{
	struct dlm_call q = { .op = op, .len = 1, .name = "s" };

	feed_device(node, DLM_SAID_CALL, client, 0, &q, sizeof(q));
}

/* The ring is the same throughout, so that quorum is a step of its own. */
static void feed_quorum(unsigned node)
{
	feed(node, (struct clu_event){ .type = CLU_EV_QUORUM, .u.quorum.quorate = !(model.is.inquorate >> node & 1) });
}

struct failures {
	uint8_t crashed, fenced; /* masks */
	uint8_t left; /* the node that has just crashed; 0: none */
};

static void feed_view(unsigned node, struct failures f)
{
	struct clu_member members[MODEL_NODES];
	struct clu_member_left left = { f.left, CLU_LEFT_NODE };
	struct clu_view v = { .members = members, .left = &left, .n_left = f.left != 0, .proto = dlm_ops.proto_max };

	for (unsigned n = 1; n <= bounds.nodes; n++)
		if (!(f.crashed >> n & 1))
			members[v.n_members++] = (struct clu_member){ n, 1, true };
	feed(node, (struct clu_event){ .type = CLU_EV_VIEW, .u.view = v });
}

static void feed_fenced(unsigned node, struct failures f)
{
	Hawser__FencedNews news = HAWSER__FENCED_NEWS__INIT;
	Hawser__FencedDone done[MODEL_NODES + 1], *list[MODEL_NODES];
	struct clu_peer p = { CLU_PEER_FENCED, true, NULL, 0 };
	uint8_t bytes[256] = { 0 };

	news.joined = news.complete = true;
	news.done = list;
	for (unsigned n = 1; n <= bounds.nodes; n++) {
		hawser__fenced_done__init(&done[n]);
		done[n].nodeid = n;
		done[n].seq = n;
		done[n].how = (char *)"agent";
		done[n].standing = true;
		if (f.fenced >> n & 1)
			list[news.n_done++] = &done[n];
	}
	p.len = hawser__fenced_news__pack(&news, bytes);
	p.data = bytes;
	feed(node, (struct clu_event){ .type = CLU_EV_PEER, .u.peer = p });
}

/* ---- steps ---- */

static void deliver_frame(unsigned from, unsigned node)
{
	const struct model_frame *f = pop(&model.queue[from][node]);
	struct dlm_msg m;

	for (int at = 0, n; model_trace && (n = dlm_wire_get(f->data + at, f->len - (size_t)at, &m)) > 0; at += n)
		printf("    %s: id %x op %u modes %s %s status %x node %u epoch %u\n", dlm_msg_name(m.type), m.id, m.op,
			dlm_mode_name(m.gr), dlm_mode_name(m.mode), (unsigned)m.status, m.node, (unsigned)m.epoch);
	feed_device(node, DLM_SAID_PEER, from, 0, f->data, f->len);
}

static void deliver_group(unsigned node)
{
	const struct model_frame *f = pop(&model.queue[0][node]);
	struct failures failures;

	if (f->from) {
		feed(node, (struct clu_event){ .type = CLU_EV_MESSAGE, .u.message = { f->from, f->data, f->len, false } });
		return;
	}
	memcpy(&failures, f->data, sizeof(failures));
	if (failures.left)
		feed_view(node, failures);
	else
		feed_fenced(node, failures);
}

static void announce(unsigned left)
{
	struct failures f = { model.is.crashed, model.is.fenced, (uint8_t)left };

	post(0, 0, &f, sizeof(f));
}

/* What the node has sent may still arrive. Its program holds its locks until the node is fenced. */
static void crash(unsigned node)
{
	model.is.crashed |= (uint8_t)(1u << node);
	for (unsigned from = 0; from <= bounds.nodes; from++)
		model.queue[from][node].n = 0;
	announce(node);
}

static void fence(unsigned node)
{
	model.is.fenced |= (uint8_t)(1u << node);
	model_program_dies(node);
	announce(0);
}

/* One end notices the break, and sends through the group from then on. The next such step connects it again. */
static void break_link(unsigned node, unsigned other)
{
	bool was_up = dlm_node_find(model_core[node], other)->link;

	if (was_up)
		model.queue[node][other].n = model.queue[other][node].n = 0;
	feed_device(node, DLM_SAID_LINK, other, !was_up, NULL, 0);
}

static void end_program(unsigned node)
{
	model_program_dies(node);
	feed_device(node, DLM_SAID_GONE, PROGRAM, 0, NULL, 0);
}

static void call(struct step s)
{
	struct dlm_request q = { .bast = 1, .len = (uint8_t)strlen(names[s.name]) };

	memcpy(q.name, names[s.name], q.len);
	model.is.calls++;
	model_call(s, &q);
	feed_device(s.node, DLM_SAID_REQUESTS, PROGRAM, 0, &q, sizeof(q));
}

static void close_releasers(unsigned node)
{
	struct model_program *p = &model.is.program[node];

	for (unsigned i = 0; p->answered; i++)
		if (p->answered >> i & 1) {
			p->answered &= (uint8_t) ~(1u << i);
			p->releases &= (uint8_t) ~(1u << i);
			feed_device(node, DLM_SAID_GONE, RELEASER + i, 0, NULL, 0);
		}
}

static void release(unsigned node)
{
	struct model_program *p = &model.is.program[node];
	unsigned i = (unsigned)__builtin_ctz(~(unsigned)p->releases);

	end_program(node);
	p->releases |= (uint8_t)(1u << i);
	feed_call(node, RELEASER + i, DLM_CALL_RELEASE);
}

static void print_step(struct step s)
{
	static const char *const verbs[STEP_KINDS] = { "receives from", "receives from the group", "is fenced",
		"has quorum", "locks", "converts", "unlocks", "cancels", "unlocks by force", "creates the lock space",
		"releases the lock space", "restarts its program", "forgets unused resources", "crashes",
		"loses or regains its connection to", "loses quorum" };

	printf("n%u %s", s.node, verbs[s.kind]);
	if (s.kind == STEP_FRAME || s.kind == STEP_BREAK)
		printf(" n%u", s.other);
	else if (s.kind >= STEP_LOCK && s.kind <= STEP_FORCE)
		printf(" lock %u name %u mode %s flags %x", s.other + 1u, s.name, dlm_mode_name(s.mode), s.flags);
	putchar('\n');
}

void model_take(struct step s)
{
	if (model_trace)
		print_step(s);
	if (s.kind > STEP_CREATE)
		model.is.taken[s.kind]++;
	switch (s.kind) {
	case STEP_FRAME:
		deliver_frame(s.other, s.node);
		break;
	case STEP_GROUP:
		deliver_group(s.node);
		break;
	case STEP_FENCE:
		fence(s.node);
		break;
	case STEP_QUORATE:
	case STEP_INQUORATE:
		model.is.inquorate ^= (uint8_t)(1u << s.node);
		feed_quorum(s.node);
		break;
	case STEP_CREATE:
		model.is.program[s.node].state = OPENING;
		feed_call(s.node, PROGRAM, DLM_CALL_NEW);
		break;
	case STEP_RELEASE:
		release(s.node);
		break;
	case STEP_EXIT:
		end_program(s.node);
		model.is.program[s.node].state = OPENING;
		feed_call(s.node, PROGRAM, DLM_CALL_OPEN);
		break;
	case STEP_TOSS:
		model.now_ms += DLM_TOSS_MS;
		feed(s.node, (struct clu_event){ .type = CLU_EV_TIMER });
		break;
	case STEP_CRASH:
		crash(s.node);
		break;
	case STEP_BREAK:
		break_link(s.node, s.other);
		break;
	default:
		call(s);
	}
	close_releasers(s.node);
	model_note_unused();
}

/* ---- which steps are possible ---- */

unsigned model_deliveries(struct step *s)
{
	unsigned c = 0;

	for (uint8_t n = 1; n <= bounds.nodes; n++) {
		for (uint8_t from = 0; from <= bounds.nodes; from++)
			if (model.queue[from][n].n)
				s[c++] = (struct step){ .kind = from ? STEP_FRAME : STEP_GROUP, .node = n, .other = from };
		if (!model_is_up(n) && !(model.is.fenced >> n & 1))
			s[c++] = (struct step){ .kind = STEP_FENCE, .node = n };
		if (model_is_up(n) && model.is.inquorate >> n & 1)
			s[c++] = (struct step){ .kind = STEP_QUORATE, .node = n };
	}
	return c;
}

/* The modes and flags that a request (from IV) or a conversion may have. */
static unsigned list_variants(struct step *s, struct step base, int from)
{
	static const int8_t modes[] = { DLM_EX, DLM_PR, DLM_CW, DLM_NL, DLM_PW, DLM_CR };
	static const uint32_t flags[] = { 0, DLM_F_NOQUEUE, DLM_F_CONVDEADLK, DLM_F_ALTPR, DLM_F_NOORDER, DLM_F_QUECVT,
		DLM_F_IVVALBLK };
	static const unsigned n_modes[] = { 1, 1, 4, 6 }, n_flags[] = { 2, 2, 3, 7 };
	unsigned c = 0;

	for (unsigned m = 0; m < n_modes[bounds.api]; m++)
		for (unsigned f = 0; f < n_flags[bounds.api]; f++) {
			s[c] = base;
			s[c].mode = modes[m];
			s[c].flags |= flags[f];
			if (flags[f] != DLM_F_IVVALBLK || from >= DLM_PW)
				c += dlm_check_lock_flags(s[c].flags, modes[m], from) == 0;
		}
	return c;
}

/* Checking the flags anew in each state would take a sixth of a random walk's time. */
static unsigned with_modes_and_flags(struct step *s, struct step base, int from)
{
	static struct variants {
		struct step step[MODEL_STEPS];
		unsigned n;
	} known[DLM_NMODES + 1];
	struct variants *v = &known[from - DLM_IV];

	if (!v->n)
		v->n = list_variants(v->step, base, from);
	for (unsigned i = 0; i < v->n; i++)
		s[i] = (struct step){ base.kind, base.node, base.other, base.name, v->step[i].mode, v->step[i].flags };
	return v->n;
}

static unsigned calls(struct step *s, uint8_t node)
{
	uint32_t valblk = bounds.api >= API_CONVERT ? DLM_F_VALBLK : 0;
	bool offered = false; /* a new lock takes the lowest free id, so ids are reused at once */
	unsigned c = 0;

	for (uint8_t i = 0; i < bounds.locks; i++) {
		const struct model_lock *l = &model.is.program[node].lock[i];

		for (uint8_t name = 0; name < bounds.names && !l->id && !offered; name++)
			c += with_modes_and_flags(s + c, (struct step){ STEP_LOCK, node, i, name, DLM_IV, valblk }, DLM_IV);
		offered = offered || !l->id;
		if (l->id && !l->op)
			s[c++] = (struct step){ STEP_UNLOCK, node, i, l->name, DLM_IV, valblk };
		if (l->id && !l->op && bounds.api >= API_CONVERT)
			c += with_modes_and_flags(
				s + c, (struct step){ STEP_CONVERT, node, i, l->name, DLM_IV, valblk | DLM_F_CONVERT }, l->mode);
		if (!l->op || l->op == DLM_REQ_UNLOCK || l->forced || bounds.api < API_CANCEL)
			continue;
		if (!l->cancelled)
			s[c++] = (struct step){ STEP_CANCEL, node, i, l->name, DLM_IV, DLM_F_CANCEL };
		s[c++] = (struct step){ STEP_FORCE, node, i, l->name, DLM_IV, DLM_F_FORCEUNLOCK };
	}
	return c;
}

static unsigned if_left(struct step *s, enum step_kind kind, unsigned bound, uint8_t node, uint8_t other)
{
	*s = (struct step){ .kind = (uint8_t)kind, .node = node, .other = other };
	return model.is.taken[kind] < bound;
}

unsigned model_steps(struct step *s, unsigned *ret_deliveries)
{
	unsigned c = *ret_deliveries = model_deliveries(s);

	for (uint8_t n = 1; n <= bounds.nodes; n++) {
		const struct model_program *p = &model.is.program[n];

		if (!model_is_up(n))
			continue;
		if (p->state == CLOSED)
			s[c++] = (struct step){ .kind = STEP_CREATE, .node = n };
		if (p->state == OPEN && model.is.calls < bounds.calls)
			c += calls(s + c, n);
		if (p->state == OPEN) {
			c += if_left(s + c, STEP_RELEASE, bounds.releases, n, 0);
			c += if_left(s + c, STEP_EXIT, bounds.exits, n, 0);
		}
		if (model_core[n]->spaces && model_core[n]->spaces->tossed)
			c += if_left(s + c, STEP_TOSS, bounds.tosses, n, 0);
		c += if_left(s + c, STEP_CRASH, bounds.crashes, n, 0);
		for (uint8_t other = n + 1; other <= bounds.nodes; other++)
			if (model_is_up(other))
				c += if_left(s + c, STEP_BREAK, bounds.breaks, n, other);
		if (!model.is.inquorate)
			c += if_left(s + c, STEP_INQUORATE, bounds.inquorate, n, 0);
	}
	return c;
}

/* ---- the first state ---- */

static void settled(struct step first)
{
	struct step s[MODEL_STEPS];

	model_take(first);
	while (!model.fault && model_deliveries(s))
		model_take(s[0]);
}

/* Node 1 is the directory node of the first name, node 2 of the second. */
static void choose_names(void)
{
	for (unsigned i = 0, try = 0; i < MODEL_NAMES; try++) {
		unsigned len = (unsigned)snprintf(names[i], sizeof(names[i]), "r%u", try % 1000);
		struct dlm_space sp = { 0 };

		while (sp.members.n < bounds.nodes)
			(void)dlm_ids_add(&sp.members, sp.members.n + 1);
		i += dlm_dir_node(&sp, dlm_hash(names[i], len)) == i + 1;
	}
}

static void take_first_locks(void)
{
	uint8_t last = bounds.nodes > 2 ? (uint8_t)bounds.nodes : 1;

	settled((struct step){ STEP_LOCK, 2, 0, 0, DLM_NL, 0 });
	for (uint8_t n = 1; n <= bounds.nodes && bounds.start == START_HELD; n++)
		if (n != 2)
			settled((struct step){ STEP_LOCK, n, 0, 0, n == 1 ? DLM_PR : DLM_NL, DLM_F_VALBLK });
	if (bounds.start != START_STALE)
		return;
	settled((struct step){ STEP_LOCK, last, 0, 0, DLM_NL, 0 });
	settled((struct step){ STEP_UNLOCK, last, 0, 0, DLM_IV, 0 });
	settled((struct step){ STEP_UNLOCK, 2, 0, 0, DLM_IV, 0 });
	settled((struct step){ .kind = STEP_TOSS, .node = 2 });
}

void model_start(void)
{
	out = clu_out_new();
	if (!out)
		abort();
	clu_out_exit(out); /* the list of actions gets its memory outside the arenas */
	clu_out_reset(out);
	choose_names();
	for (uint8_t n = 1; n <= bounds.nodes; n++) {
		arena_select(n - 1);
		model_core[n] = dlm_new(&(struct dlm_options){ .direct = true, .no_heartbeats = true });
		arena_select(-1);
		feed(n, (struct clu_event){ .type = CLU_EV_START, .u.start.nodeid = n });
		feed_view(n, (struct failures){ 0 });
		feed_quorum(n);
		feed_fenced(n, (struct failures){ 0 });
	}
	model.now_ms += DLM_CONNECT_MS; /* a join waits for connections no longer */
	for (uint8_t n = 1; n <= bounds.nodes - (bounds.start == START_JOINING); n++)
		settled((struct step){ .kind = STEP_CREATE, .node = n });
	if (bounds.start == START_STALE || bounds.start == START_HELD)
		take_first_locks();
	model.is.calls = 0;
	memset(model.is.taken, 0, sizeof(model.is.taken));
}
