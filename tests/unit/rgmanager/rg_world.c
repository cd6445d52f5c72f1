/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_world.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

static const char *const metadata[] = {
	"<resource-agent name=\"service\"><parameters>"
	"<parameter name=\"name\" primary=\"1\" required=\"1\" unique=\"1\"/><parameter name=\"domain\" reconfig=\"1\"/>"
	"<parameter name=\"autostart\" reconfig=\"1\"/><parameter name=\"recovery\" reconfig=\"1\"/>"
	"<parameter name=\"exclusive\" reconfig=\"1\"/><parameter name=\"depend\"/>"
	"<parameter name=\"nfslock\"><content default=\"0\"/></parameter>"
	"</parameters><actions><action name=\"start\" timeout=\"5\"/><action name=\"stop\" timeout=\"5\"/></actions>"
	"<special tag=\"rgmanager\"><attributes maxinstances=\"1\" only_with=\"nfslock\"/><child type=\"fs\" start=\"2\" stop=\"8\"/>"
	"<child type=\"ip\" start=\"7\" stop=\"2\"/><child type=\"script\" start=\"9\" stop=\"1\"/></special></resource-agent>",
	"<resource-agent name=\"ip\"><parameters><parameter name=\"address\" primary=\"1\" unique=\"1\"/>"
	"<parameter name=\"monitor_link\"><content default=\"1\"/></parameter>"
	"<parameter name=\"nfslock\" inherit=\"service%nfslock\"/></parameters><actions><action name=\"start\" timeout=\"20\"/>"
	"<action name=\"stop\" timeout=\"20\"/><action name=\"status\" interval=\"20\" timeout=\"10\"/>"
	"<action name=\"status\" depth=\"10\" interval=\"60\" timeout=\"20\"/></actions>"
	"<special tag=\"rgmanager\"><attributes maxinstances=\"1\"/></special></resource-agent>",
	"<resource-agent name=\"script\"><parameters><parameter name=\"name\" primary=\"1\" unique=\"1\"/>"
	"<parameter name=\"file\" required=\"1\" unique=\"1\"/><parameter name=\"service_name\" inherit=\"service%name\"/>"
	"</parameters><actions><action name=\"start\" timeout=\"0\"/><action name=\"stop\" timeout=\"0\"/>"
	"<action name=\"status\" interval=\"30s\" timeout=\"0\"/></actions></resource-agent>",
	"<resource-agent name=\"fs\"><parameters><parameter name=\"name\" primary=\"1\"/>"
	"<parameter name=\"mountpoint\" unique=\"1\" required=\"1\"/><parameter name=\"device\"/><parameter name=\"options\"/></parameters>"
	"<actions><action name=\"start\" timeout=\"900\"/>"
	"<action name=\"stop\" timeout=\"30\"/><action name=\"status\" interval=\"1m\" timeout=\"10\"/>"
	"<action name=\"recover\" timeout=\"5\"/><action name=\"unmounted\"/></actions></resource-agent>",
	"<resource-agent name=\"clusterfs\"><parameters><parameter name=\"name\" primary=\"1\"/><parameter name=\"device\"/>"
	"<parameter name=\"mountpoint\"/></parameters><actions><action name=\"start\"/><action name=\"stop\"/></actions></resource-agent>",
	"<resource-agent name=\"program\"><parameters><parameter name=\"name\" primary=\"1\"/><parameter name=\"pidfile\">"
	"<content default=\"/run/x.pid\"/></parameter></parameters><actions><action name=\"start\" timeout=\"5\"/>"
	"<action name=\"stop\" timeout=\"5\"/><action name=\"status\" interval=\"30\" timeout=\"5\"/></actions></resource-agent>",
	"<resource-agent name='lvm'><parameters><parameter name='name' primary='1'/><parameter name='vg_name'/>"
	"<parameter name='lv_name'/></parameters>"
	"<actions><action name='start'/><action name='stop'/></actions></resource-agent>",
	"<resource-agent name='mdraid'><parameters><parameter name='name' primary='1'/><parameter name='md_dev'/></parameters>"
	"<actions><action name='start'/><action name='stop'/></actions></resource-agent>",
	"<resource-agent name='picky'><parameters><parameter name='name' primary='1'/></parameters>"
	"<actions><action name='start'/><action name='stop'/><action name='validate-all'/></actions></resource-agent>",
	"<resource-agent name='lvs'><parameters><parameter name='name' primary='1'/></parameters>"
	"<actions><action name='start'/><action name='stop'/></actions></resource-agent>",
	"<resource-agent name='systemd'><parameters><parameter name='name' primary='1'/><parameter name='unit'/></parameters>"
	"<actions><action name='start'/><action name='stop'/></actions></resource-agent>",
	"<resource-agent name='store'><parameters><parameter name='name' primary='1'/><parameter name='port'/></parameters><actions>"
	"<action name='start'/><action name='stop'/><action name='status' interval='30'/><action name='position'/>"
	"<action name='checkpoint'/>"
	"<action name='promote'/><action name='demote'/><action name='follow'/><action name='sync'/></actions></resource-agent>",
	"<resource-agent name=\"vm\"><parameters><parameter name=\"name\" primary=\"1\"/><parameter name=\"path\"/></parameters><actions>"
	"<action name=\"start\" timeout=\"5\"/><action name=\"stop\" timeout=\"5\"/><action name=\"migrate\" timeout=\"5\"/>"
	"<action name=\"status\" timeout=\"5\"/></actions><special tag=\"rgmanager\"><attributes init_on_add=\"0\" destroy_on_delete=\"0\"/></special></resource-agent>",
};

static const struct rg_meta *lookup(void *ctx, const char *type, const char **why)
{
	static struct rg_meta *cache[sizeof(metadata) / sizeof(metadata[0])];

	*why = "has no such agent";
	if (ctx && !strcmp(ctx, type))
		return NULL;
	for (unsigned i = 0; i < sizeof(metadata) / sizeof(metadata[0]); i++) {
		struct clu_buf errs = CLU_BUF_INIT;

		if (!cache[i])
			assert_int_equal(rg_meta_parse(metadata[i], strlen(metadata[i]), "/agents/x", &cache[i], &errs), 0);
		/* As the schema has it of h:unique. */
		rg_meta_single(cache[i], "mountpoint device address");
		clu_buf_free(&errs);
		if (!strcmp(cache[i]->type, type))
			return cache[i];
	}
	return NULL;
}

struct rg_registry w_registry(void)
{
	return (struct rg_registry){ lookup, NULL };
}

struct world *w_new(const char *conf_text)
{
	struct world *w = calloc(1, sizeof(*w));

	assert_non_null(w);
	w->out = clu_out_new();
	w->now_ms = 1000;
	w->proto = RG_PROTO_MAX;
	w->next_client = 1;
	w->conf_text = conf_text;
	return w;
}

static void drop_answers(struct world *w)
{
	for (unsigned i = 0; i < w->n_reply; i++)
		if (w->reply[i].a)
			hawser__rg_answer__free_unpacked(w->reply[i].a, NULL);
	w->n_reply = 0;
}

void w_free(struct world *w)
{
	for (unsigned i = 0; i <= W_NODES; i++)
		rg_free(w->core[i]);
	for (unsigned i = w->q_head; i != w->q_tail; i = (i + 1) % 512)
		free(w->queue[i].data);
	for (unsigned i = 0; i <= W_NODES; i++) {
		w_forget_definitions(w, i);
		clu_buf_free(&w->document[i]);
		clu_buf_free(&w->left[i]);
		clu_buf_free(&w->decisions[i]);
		clu_buf_free(&w->history[i]);
		clu_buf_free(&w->ledger[i]);
		clu_buf_free(&w->sync[i]);
		clu_buf_free(&w->store[i].text);
	}
	drop_answers(w);
	clu_out_free(w->out);
	clu_buf_free(&w->log);
	free(w);
}

bool w_active(const struct world *w, unsigned node, const char *key)
{
	for (unsigned i = 0; i < w->n_active[node]; i++)
		if (!strcmp(w->active[node][i], key))
			return true;
	return false;
}

static void set_active(struct world *w, unsigned node, const char *key, bool on)
{
	for (unsigned i = 0; i < w->n_active[node] && !on; i++)
		if (!strcmp(w->active[node][i], key)) {
			memcpy(w->active[node][i], w->active[node][--w->n_active[node]], sizeof(w->active[0][0]));
			return;
		}
	if (!on || w_active(w, node, key))
		return;
	assert_true(strlen(key) < sizeof(w->active[0][0]));
	memmove(w->active[node][w->n_active[node]++], key, strlen(key) + 1);
	for (unsigned n = 1; n <= W_NODES && !(w->shared && strstr(key, w->shared)); n++)
		if (n != node && w_active(w, n, key))
			fail_msg("S1: %s is active on n%u and n%u\n%s", key, n, node, clu_buf_text(&w->log));
}

static const char *env(const struct clu_run *r, const char *name)
{
	size_t n = strlen(name);

	for (unsigned i = 0; r->env[i]; i++)
		if (!strncmp(r->env[i], name, n) && r->env[i][n] == '=')
			return r->env[i] + n + 1;
	return "";
}

/* "n1 event /a service service:web started n2 enable" */
static void on_event_program(struct world *w, struct w_child *c, const struct clu_run *r)
{
	static const char *const vars[] = { "EVENT_TYPE", "NODE_NAME", "NODE_STATE", "NODE_CLEAN", "SERVICE_NAME", "SERVICE_STATE",
		"SERVICE_OWNER", "USER_REQUEST", "CONFIG_VERSION" };

	snprintf(c->op, sizeof(c->op), "event");
	snprintf(c->key, sizeof(c->key), "%s", r->argv[0]);
	clu_buf_printf(&w->log, "n%u event %s", c->node, c->key);
	for (unsigned i = 0; i < sizeof(vars) / sizeof(vars[0]); i++)
		clu_buf_printf(&w->log, "%s%s", *env(r, vars[i]) ? " " : "", env(r, vars[i]));
	clu_buf_str(&w->log, "\n");
}

static void on_run(struct world *w, unsigned node, const struct clu_run *r)
{
	struct w_child *c = &w->child[w->n_child++];

	assert_true(w->n_child < 128);
	assert_true(r->deadline_ms > 0);
	*c = (struct w_child){ .id = r->id, .node = node };
	if (!r->argv[1]) {
		on_event_program(w, c, r);
		return;
	}
	if (rg_same_text(r->name, RG_PROBE_NAME) || (r->name && !strcmp(r->name, "track"))) {
		snprintf(c->op, sizeof(c->op), "%s", r->name);
		snprintf(c->key, sizeof(c->key), "%s", strcmp(r->name, "track") ? r->argv[2] : env(r, "HAWSER_TRACK"));
		return;
	}
	snprintf(c->op, sizeof(c->op), "%s", r->argv[1]);
	snprintf(c->key, sizeof(c->key), "%s", env(r, "OCF_RESOURCE_INSTANCE"));
	snprintf(c->level, sizeof(c->level), "%s", env(r, "OCF_CHECK_LEVEL"));
	snprintf(c->others, sizeof(c->others), "%s", env(r, "OCF_RESKEY_RGMANAGER_meta_refcnt"));
	w->relocated_starts += !strcmp(env(r, "OCF_RESKEY_RGMANAGER_meta_relocated"), "1");
	clu_buf_printf(&w->log, "n%u %s %s%s%s\n", node, c->op, c->key, strcmp(c->level, "0") ? " depth " : "",
		strcmp(c->level, "0") ? c->level : "");
	/* Adversarial: a start counts from its first instant, whatever becomes of it. */
	if (!strcmp(c->op, "start"))
		set_active(w, node, c->key, true);
}

static void on_reply(struct world *w, const struct clu_action *a)
{
	if (w->n_reply == 64)
		drop_answers(w);
	for (unsigned i = 0; i < w->n_reply; i++)
		if (w->reply[i].client == a->u.reply.client)
			fail_msg("S6: a second answer to one request");
	w->reply[w->n_reply].client = a->u.reply.client;
	w->reply[w->n_reply].error = a->u.reply.error;
	w->reply[w->n_reply++].a = hawser__rg_answer__unpack(NULL, a->u.reply.len, a->u.reply.data);
}

static void store_decisions(struct world *w, unsigned node, const struct clu_action *a)
{
	assert_false(w->decisions_due[node]);
	assert_int_equal(rg_decisions_check(a->u.store.data, a->u.store.len), 0);
	w->decisions_due[node] = true;
	w->decisions_id = a->u.store.id;
	if (w->full_disks & 1u << node)
		return;
	clu_buf_free(&w->decisions[node]);
	clu_buf_append(&w->decisions[node], a->u.store.data, a->u.store.len);
}

static void store_records(struct world *w, unsigned node, const struct clu_action *a)
{
	w->sync_id[node] = a->u.store.id;
	if (w->full_disks & 1u << node)
		return;
	clu_buf_free(&w->sync[node]);
	clu_buf_append(&w->sync[node], a->u.store.data, a->u.store.len);
}

void w_forget_definitions(struct world *w, unsigned node)
{
	for (unsigned i = 0; i < W_DEFINED; i++)
		clu_buf_free(&w->defined[node][i].text);
}

static void define(struct world *w, unsigned node, const char *service, bool on)
{
	unsigned at = 0;

	for (unsigned i = 0; i < W_DEFINED; i++)
		if (!strcmp(w->defined[node][i].service, service))
			clu_buf_free(&w->defined[node][i].text);
	while (at < W_DEFINED && w->defined[node][at].text.len)
		at++;
	if (!on || at == W_DEFINED)
		return;
	snprintf(w->defined[node][at].service, RG_NAME_MAX, "%s", service);
	clu_buf_append(&w->defined[node][at].text, w->document[node].data, w->document[node].len);
}

static void on_device(struct world *w, unsigned node, const struct clu_action *a)
{
	if (a->u.device.what == RG_DEVICE_WATCH) {
		w->watched = a->u.device.id;
	} else if (a->u.device.what == RG_DEVICE_DOCUMENT) {
		clu_buf_free(&w->document[node]);
		clu_buf_append(&w->document[node], a->u.device.data, a->u.device.len);
	} else if (a->u.device.what != RG_DEVICE_SURVEY) {
		assert_in_range(a->u.device.what, RG_DEVICE_DEFINED, RG_DEVICE_UNDEFINED);
		define(w, node, a->u.device.data, a->u.device.what == RG_DEVICE_DEFINED);
	}
}

static void on_action(struct world *w, unsigned node, const struct clu_action *a)
{
	switch (a->type) {
	case CLU_ACT_SEND:
		w->queue[w->q_tail].from = node;
		w->queue[w->q_tail].data = malloc(a->u.bytes.len + 1);
		w->queue[w->q_tail].len = a->u.bytes.len;
		memcpy(w->queue[w->q_tail].data, a->u.bytes.data, a->u.bytes.len);
		w->q_tail = (w->q_tail + 1) % 512;
		assert_int_not_equal(w->q_tail, w->q_head);
		break;
	case CLU_ACT_REPLY:
		on_reply(w, a);
		break;
	case CLU_ACT_RUN:
		if (a->u.run.name && !strcmp(a->u.run.name, "preflight")) {
			w->preflight[node].id = a->u.run.id;
			snprintf(w->preflight[node].input, sizeof(w->preflight[node].input), "%.*s", (int)a->u.run.input_len,
				(const char *)a->u.run.input);
			break;
		}
		on_run(w, node, &a->u.run);
		break;
	case CLU_ACT_KILL:
		for (unsigned i = 0; i < w->n_child; i++)
			if (w->child[i].node == node && w->child[i].id == a->u.kill_id)
				w->child[i].killed = true;
		break;
	case CLU_ACT_FENCE:
		w->fence_asked |= 1u << a->u.node.nodeid;
		break;
	case CLU_ACT_LEAVE:
	case CLU_ACT_EXIT:
		w->exited[node] = true;
		break;
	case CLU_ACT_FATAL:
		w->fatal[node] = true;
		break;
	case CLU_ACT_NOTE:
		if (!strcmp(a->u.note.event, "rg.illegal"))
			fail_msg("illegal move of %s: %s -> %s", a->u.note.object, a->u.note.from, a->u.note.to);
		w->waits_logged += !strcmp(a->u.note.event, "rg.wait");
		w->deaths_logged += !strcmp(a->u.note.event, "rg.process");
		if (a->u.note.level > CLU_DEBUG && !strcmp(a->u.note.event, "rg.state"))
			clu_buf_printf(&w->log, "%s: %s -> %s\n", a->u.note.object, a->u.note.from, a->u.note.to);
		break;
	case CLU_ACT_STORE:
		if (!strcmp(a->u.store.path, "/ledger")) {
			w->ledger_id[node] = a->u.store.id;
			clu_buf_free(&w->ledger[node]);
			clu_buf_append(&w->ledger[node], a->u.store.data, a->u.store.len);
			break;
		}
		if (!strcmp(a->u.store.path, "/sync")) {
			store_records(w, node, a);
			break;
		}
		if (!strcmp(a->u.store.path, "/decisions")) {
			store_decisions(w, node, a);
			break;
		}
		if (!strcmp(a->u.store.path, "/history")) {
			assert_int_equal(w->history_id[node], 0);
			w->history_id[node] = a->u.store.id;
			clu_buf_free(&w->history[node]);
			clu_buf_append(&w->history[node], a->u.store.data, a->u.store.len);
			break;
		}
		assert_false(w->store[node].under_way);
		w->store[node].under_way = true;
		w->store[node].id = a->u.store.id;
		clu_buf_free(&w->store[node].text);
		clu_buf_append(&w->store[node].text, a->u.store.data, a->u.store.len);
		break;
	case CLU_ACT_DEVICE:
		on_device(w, node, a);
		break;
	case CLU_ACT_NOTIFY:
		w->notices[node]++;
		break;
	case CLU_ACT_JOIN:
	case CLU_ACT_GATE:
	case CLU_ACT_KILL_NODE:
	case CLU_ACT_CONFIG:
	case CLU_NACTIONS:
		fail_msg("unexpected action");
	}
}

void w_step(struct world *w, unsigned node, struct clu_event *ev)
{
	if (!w->core[node] || w->hangs & 1u << node)
		return;
	ev->now_ms = w->now_ms;
	ev->wall_us = w->now_ms * 1000;
	clu_out_reset(w->out);
	assert_int_equal(rg_ops.step(w->core[node], ev, w->out), 0);
	assert_int_equal(clu_out_error(w->out), 0);
	for (unsigned i = 0; i < clu_out_count(w->out); i++)
		on_action(w, node, clu_out_get(w->out, i));
	if (++w->steps > 100000)
		fail_msg("no rest:\n%s", clu_buf_text(&w->log));
}

static bool one_message(struct world *w)
{
	unsigned at = w->q_head;

	if (w->q_head == w->q_tail)
		return false;
	w->q_head = (w->q_head + 1) % 512;
	for (unsigned n = 1; n <= W_NODES && w->alive[w->queue[at].from]; n++)
		if (w->alive[n]) {
			struct clu_event ev = { .type = CLU_EV_MESSAGE };

			ev.u.message.from = w->queue[at].from;
			ev.u.message.data = w->queue[at].data;
			ev.u.message.len = w->queue[at].len;
			w_step(w, n, &ev);
		}
	free(w->queue[at].data);
	return true;
}

static bool fails(const struct world *w, const struct w_child *c)
{
	char text[128];

	snprintf(text, sizeof(text), "%u %s %s", c->node, c->op, c->key);
	for (unsigned i = 0; i < w->n_fails; i++)
		if (!strcmp(w->fails[i], text))
			return true;
	return false;
}

static void end_child(struct world *w, unsigned i)
{
	struct w_child c = w->child[i];
	struct clu_event ev = { .type = CLU_EV_CHILD };
	bool bad = fails(w, &c);

	memmove(&w->child[i], &w->child[i + 1], (--w->n_child - i) * sizeof(w->child[0]));
	ev.u.child.id = c.id;
	ev.u.child.tail = bad ? "INFO: tried\nocf-exit-reason:told to fail\nINFO: gave up\n" : "";
	ev.u.child.exit_code = c.killed ? -1 : bad ? (w->fail_code ? w->fail_code : 1) : !strcmp(c.op, "status") && !w_active(w, c.node, c.key) ? 7 : 0;
	if (!strcmp(c.op, "position"))
		ev.u.child.tail = w->position[c.node];
	ev.u.child.term_signal = c.killed ? 15 : 0;
	if (!strcmp(c.op, "stop") && !bad && !c.killed)
		set_active(w, c.node, c.key, false);
	w_step(w, c.node, &ev);
}

static bool one_store(struct world *w)
{
	for (unsigned n = 1; n <= W_NODES; n++) {
		struct clu_event ev = { .type = CLU_EV_STORED };

		if (w->decisions_due[n] && !(w->hold_disks & 1u << n)) {
			w->decisions_due[n] = false;
			ev.u.stored.id = w->decisions_id;
			ev.u.stored.result = w->full_disks & 1u << n ? -ENOSPC : 0;
			w_step(w, n, &ev);
			return true;
		}
		if (w->sync_id[n] && !(w->hold_disks & 1u << n)) {
			ev.u.stored = (struct clu_stored){ .id = w->sync_id[n], .result = w->full_disks & 1u << n ? -ENOSPC : 0 };
			w->sync_id[n] = 0;
			w_step(w, n, &ev);
			return true;
		}
		if (w->ledger_id[n] && !(w->hold_disks & 1u << n)) {
			ev.u.stored.id = w->ledger_id[n];
			w->ledger_id[n] = 0;
			w_step(w, n, &ev);
			return true;
		}
		if (w->history_id[n] && !(w->hold_disks & 1u << n)) {
			ev.u.stored.id = w->history_id[n];
			w->history_id[n] = 0;
			w_step(w, n, &ev);
			return true;
		}
		if (!w->store[n].under_way || w->hold_disks & 1u << n)
			continue;
		w->store[n].under_way = false;
		ev.u.stored.id = w->store[n].id;
		if (w->full_disks & 1u << n)
			ev.u.stored.result = -ENOSPC;
		else
			w_note(w, n, clu_buf_text(&w->store[n].text));
		w_step(w, n, &ev);
		return true;
	}
	return false;
}

void w_end_child(struct world *w)
{
	assert_true(w->n_child > 0);
	end_child(w, 0);
	w_run(w);
}

void w_end_children(struct world *w)
{
	bool hold = w->hold_children;

	w->hold_children = false;
	w_run(w);
	w->hold_children = hold;
}

void w_run(struct world *w)
{
	for (bool more = true; more;) {
		more = one_message(w);
		for (unsigned i = 0; i < w->n_child && !more; i++)
			if ((!w->hold_children && !(w->hold_nodes & 1u << w->child[i].node)) || w->child[i].killed) {
				end_child(w, i);
				more = true;
			}
		more = more || one_store(w);
	}
}

const Hawser__RgAnswer *w_request(struct world *w, const char *verb, unsigned target, bool admin)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	struct clu_event ev = { .type = CLU_EV_REQUEST };
	uint8_t bytes[64];

	q.verb = (char *)verb;
	q.target = target;
	ev.u.request = (struct clu_request){ .client = w->next_client++, .admin = admin, .data = bytes };
	ev.u.request.len = hawser__rg_request__pack(&q, bytes);
	w_step(w, 3, &ev);
	return w->reply[w->n_reply - 1].error ? NULL : w->reply[w->n_reply - 1].a;
}
