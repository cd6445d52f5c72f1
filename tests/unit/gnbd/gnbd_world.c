/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "gnbd_world.h"

const char conf_text[] = "<cluster name=\"c\" config_version=\"1\"><clusternodes><clusternode name=\"n1\" nodeid=\"1\"/>"
			 "<clusternode name=\"n2\" nodeid=\"2\"/></clusternodes></cluster>";

const char *history;
const char *victim_reason = "node", *victim_state = "waiting";
bool victim_proven;
Hawser__FencedDone last_done = HAWSER__FENCED_DONE__INIT;

void step(struct world *w, struct clu_event *ev)
{
	clu_out_reset(w->out);
	ev->wall_us = 1000;
	ev->now_ms = w->now_ms = ev->now_ms > w->now_ms ? ev->now_ms : w->now_ms;
	assert_int_equal(gnbd_ops.step(w->core, ev, w->out), 0);
}

const struct clu_action *asked(struct world *w, enum gnbd_ask what)
{
	for (unsigned i = 0; i < clu_out_count(w->out); i++) {
		const struct clu_action *a = clu_out_get(w->out, i);

		if (a->type == CLU_ACT_DEVICE && a->u.device.what == what)
			return a;
	}
	return NULL;
}

const struct clu_action *act(struct world *w, enum clu_action_type type)
{
	for (unsigned i = clu_out_count(w->out); i--;)
		if (clu_out_get(w->out, i)->type == type)
			return clu_out_get(w->out, i);
	return NULL;
}

void configure(struct world *w, const char *text)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf;

	assert_int_equal(clu_conf_parse(text, strlen(text), "c", &conf, &errs), 0);
	step(w, &(struct clu_event){ .type = CLU_EV_CONFIG, .u.config = { conf, 1 } });
	clu_conf_unref(conf);
}

void begin(struct world *w, const char *fenced, bool standalone)
{
	const struct gnbd_cfg cfg = { standalone, "/state/fenced", fenced, "/keys/key", history };
	struct clu_event ev = { .type = CLU_EV_START, .u.start = { .nodeid = 1, .node_name = "n1" } };

	w->core = gnbd_core_new(&cfg);
	w->out = clu_out_new();
	w->client = w->now_ms = 0;
	w->outside = false;
	step(w, &ev);
	assert_int_equal(asked(w, GNBD_ASK_ADMIT) != NULL, standalone);
	if (standalone)
		return;
	assert_int_equal(asked(w, GNBD_ASK_CUT) != NULL, fenced != NULL);
	configure(w, conf_text);
	assert_int_equal(((const struct gnbd_nodes *)asked(w, GNBD_ASK_NODES)->u.device.data)->n, 2);
}

void end(struct world *w)
{
	gnbd_core_free(w->core);
	clu_out_free(w->out);
	victim_reason = "node";
	victim_state = "waiting";
	victim_proven = false;
	last_done.seq = 0;
}

void request(struct world *w, Hawser__GnbdRequest *q, const char *remote)
{
	uint8_t b[2048];
	size_t name = remote ? strlen(remote) + 1 : 0, len = hawser__gnbd_request__pack(q, b + name);
	struct clu_event ev = { .type = CLU_EV_REQUEST };

	ev.u.request = (struct clu_request){ .client = ++w->client, .admin = true, .data = b, .len = len };

	if (remote) {
		memcpy(b, remote, name);
		ev.type = CLU_EV_DEVICE;
		ev.u.device = (struct clu_device){ GNBD_SAID_ASKED, w->client, 0, b, name + len };
	}
	step(w, &ev);
}

void verb(struct world *w, const char *what, const char *node, const char *remote)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;

	q.verb = (char *)what;
	q.node = q.name = (char *)node;
	request(w, &q, remote);
}

void login(struct world *w, const char *node, const char *boot)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;

	q.verb = (char *)"login";
	q.boot = (char *)boot;
	request(w, &q, node);
}

void said(struct world *w, enum gnbd_said what, uint64_t id, int32_t result, const void *data, size_t len)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { what, id, result, data, len } };

	step(w, &ev);
}

void stored(struct world *w, uint64_t id, int result)
{
	struct clu_event ev = { .type = CLU_EV_STORED, .u.stored = { id - 1, 0 } }; /* the history */

	step(w, &ev);
	ev.u.stored = (struct clu_stored){ id, result };
	step(w, &ev);
}

void news(struct world *w, bool member, bool victim, bool quorate)
{
	Hawser__FencedNews n = HAWSER__FENCED_NEWS__INIT;
	Hawser__FencedNode o = HAWSER__FENCED_NODE__INIT, *nodes[] = { &o };
	Hawser__FencedVictim v = HAWSER__FENCED_VICTIM__INIT, *victims[] = { &v };
	Hawser__FencedDone *dones[] = { &last_done };
	struct clu_event ev = { .type = CLU_EV_PEER };
	uint8_t b[512];

	o.nodeid = 2;
	o.name = (char *)"n2";
	o.member = member;
	o.victim = victim;
	n.quorate = quorate;
	n.joined = !w->outside;
	n.nodes = nodes;
	n.n_nodes = 1;
	v.name = o.name;
	v.nodeid = last_done.nodeid = 2;
	v.reason = (char *)victim_reason;
	v.state = (char *)victim_state;
	n.done = dones;
	n.n_done = last_done.seq != 0;
	v.seq = 7;
	v.proven = victim_proven;
	n.victims = victims;
	n.n_victims = victim;
	ev.u.peer = (struct clu_peer){ CLU_PEER_FENCED, true, b, hawser__fenced_news__pack(&n, b) };
	step(w, &ev);
}
