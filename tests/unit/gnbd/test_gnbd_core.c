/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_serv's decisions: exports and their names, who is cut off, when that is said to be certain, when it ends. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "clu_conf.h"
#include "clu_out.h"
#include "fenced.pb-c.h"
#include "gnbd.pb-c.h"
#include "gnbd_core.h"

static const char conf_text[] = "<cluster name=\"c\" config_version=\"1\"><clusternodes><clusternode name=\"n1\" nodeid=\"1\"/>"
				"<clusternode name=\"n2\" nodeid=\"2\"/></clusternodes></cluster>";

struct world {
	void *core;
	struct clu_out *out;
	uint64_t client, now_ms;
};

static const char *history; /* of the next core */

/* Further facts for the next news. */
static const char *victim_reason = "node", *victim_state = "waiting";
static Hawser__FencedDone last_done = HAWSER__FENCED_DONE__INIT;

static void step(struct world *w, struct clu_event *ev)
{
	clu_out_reset(w->out);
	ev->wall_us = 1000;
	ev->now_ms = w->now_ms = ev->now_ms > w->now_ms ? ev->now_ms : w->now_ms;
	assert_int_equal(gnbd_ops.step(w->core, ev, w->out), 0);
}

static const struct clu_action *asked(struct world *w, enum gnbd_ask what)
{
	for (unsigned i = 0; i < clu_out_count(w->out); i++) {
		const struct clu_action *a = clu_out_get(w->out, i);

		if (a->type == CLU_ACT_DEVICE && a->u.device.what == what)
			return a;
	}
	return NULL;
}

/* The last one of its type: the list of fenced nodes is stored after the history. */
static const struct clu_action *act(struct world *w, enum clu_action_type type)
{
	for (unsigned i = clu_out_count(w->out); i--;)
		if (clu_out_get(w->out, i)->type == type)
			return clu_out_get(w->out, i);
	return NULL;
}

static void configure(struct world *w, const char *text)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf;

	assert_int_equal(clu_conf_parse(text, strlen(text), "c", &conf, &errs), 0);
	step(w, &(struct clu_event){ .type = CLU_EV_CONFIG, .u.config = { conf, 1 } });
	clu_conf_unref(conf);
}

static void begin(struct world *w, const char *fenced, bool standalone)
{
	const struct gnbd_cfg cfg = { standalone, "/state/fenced", fenced, "/keys/key", history };
	struct clu_event ev = { .type = CLU_EV_START, .u.start = { .nodeid = 1, .node_name = "n1" } };

	w->core = gnbd_core_new(&cfg);
	w->out = clu_out_new();
	w->client = w->now_ms = 0;
	step(w, &ev);
	assert_int_equal(asked(w, GNBD_ASK_ADMIT) != NULL, standalone);
	if (standalone)
		return;
	assert_int_equal(asked(w, GNBD_ASK_CUT) != NULL, fenced != NULL);
	configure(w, conf_text);
	assert_int_equal(((const struct gnbd_nodes *)asked(w, GNBD_ASK_NODES)->u.device.data)->n, 2);
}

static void end(struct world *w)
{
	gnbd_core_free(w->core);
	clu_out_free(w->out);
	victim_reason = "node";
	victim_state = "waiting";
	last_done.seq = 0;
}

static void request(struct world *w, Hawser__GnbdRequest *q, const char *remote)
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

static void verb(struct world *w, const char *what, const char *node, const char *remote)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;

	q.verb = (char *)what;
	q.node = q.name = (char *)node;
	request(w, &q, remote);
}

static void login(struct world *w, const char *node, const char *boot)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;

	q.verb = (char *)"login";
	q.boot = (char *)boot;
	request(w, &q, node);
}

static void said(struct world *w, enum gnbd_said what, uint64_t id, int32_t result, const void *data, size_t len)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { what, id, result, data, len } };

	step(w, &ev);
}

static void stored(struct world *w, uint64_t id, int result)
{
	struct clu_event ev = { .type = CLU_EV_STORED, .u.stored = { id - 1, 0 } }; /* the history */

	step(w, &ev);
	ev.u.stored = (struct clu_stored){ id, result };
	step(w, &ev);
}

/* fenced's news about n2. */
static void news(struct world *w, bool member, bool victim, bool quorate)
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
	n.joined = true;
	n.nodes = nodes;
	n.n_nodes = 1;
	v.name = o.name;
	v.nodeid = last_done.nodeid = 2;
	v.reason = (char *)victim_reason;
	v.state = (char *)victim_state;
	n.done = dones;
	n.n_done = last_done.seq != 0;
	v.seq = 7;
	n.victims = victims;
	n.n_victims = victim;
	ev.u.peer = (struct clu_peer){ CLU_PEER_FENCED, true, b, hawser__fenced_news__pack(&n, b) };
	step(w, &ev);
}

static void test_victim(void **state)
{
	struct world w;
	const struct clu_action *a;

	begin(&w, NULL, false);
	news(&w, true, false, true);
	assert_non_null(asked(&w, GNBD_ASK_ADMIT)); /* not before it is known who is fenced */
	assert_null(asked(&w, GNBD_ASK_CUT));
	/* A side without quorum misses nodes that may be the ones that go on. */
	news(&w, false, true, false);
	assert_null(asked(&w, GNBD_ASK_CUT));
	news(&w, false, true, true);
	a = asked(&w, GNBD_ASK_CUT);
	assert_string_equal(a->u.device.data, "n2");
	a = act(&w, CLU_ACT_STORE);
	assert_true(!strncmp(a->u.store.data, "n2\tvictim\t", 10) && !strcmp(a->u.store.path, "/state/fenced"));
	assert_non_null(memmem(a->u.store.data, a->u.store.len, "\taway\n", 6));
	stored(&w, a->u.store.id, 0);
	news(&w, false, true, true);
	assert_null(asked(&w, GNBD_ASK_CUT)); /* once */
	news(&w, false, false, true); /* fenced: it stays out */
	assert_null(asked(&w, GNBD_ASK_ALLOW));
	news(&w, true, false, true);
	assert_string_equal(asked(&w, GNBD_ASK_ALLOW)->u.device.data, "n2");
	assert_int_equal(act(&w, CLU_ACT_STORE)->u.store.len, 0);
	end(&w);
}

static uint64_t reported(struct world *w)
{
	const struct clu_action *a = asked(w, GNBD_ASK_REPORT);
	Hawser__FencedRequest *q;
	uint64_t seq;

	assert_non_null(a);
	q = hawser__fenced_request__unpack(NULL, a->u.device.len, a->u.device.data);
	seq = q->cut_seq;
	hawser__fenced_request__free_unpacked(q, NULL);
	return seq;
}

static void test_fenced_hears_when_the_victim_is_cut_off(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	news(&w, true, false, true);
	assert_int_equal(reported(&w), 0);
	news(&w, false, true, false);
	assert_null(asked(&w, GNBD_ASK_REPORT));
	news(&w, false, true, true);
	assert_null(asked(&w, GNBD_ASK_REPORT));
	said(&w, GNBD_SAID_CUT, asked(&w, GNBD_ASK_CUT)->u.device.id, 1, NULL, 0);
	assert_int_equal(reported(&w), 7);
	/* A report makes news, so news must not make the same report. */
	news(&w, false, true, true);
	assert_null(asked(&w, GNBD_ASK_REPORT));
	end(&w);
}

static void test_fence_is_confirmed_when_certain(void **state)
{
	struct world w;
	uint64_t cut, store;

	for (unsigned order = 0; order < 2; order++) {
		begin(&w, NULL, false);
		news(&w, true, false, true);
		verb(&w, "fence", "n2", "n1");
		assert_null(asked(&w, GNBD_ASK_ANSWER));
		cut = asked(&w, GNBD_ASK_CUT)->u.device.id;
		store = act(&w, CLU_ACT_STORE)->u.store.id;
		if (order)
			stored(&w, store, 0);
		else
			said(&w, GNBD_SAID_CUT, cut, 3, NULL, 0);
		assert_null(asked(&w, GNBD_ASK_ANSWER));
		if (order)
			said(&w, GNBD_SAID_CUT, cut, 3, NULL, 0);
		else
			stored(&w, store, 0);
		assert_int_equal(asked(&w, GNBD_ASK_ANSWER)->u.device.id, w.client);
		verb(&w, "fence", "n2", "n1");
		assert_non_null(asked(&w, GNBD_ASK_ANSWER)); /* again: at once */
		/* It was asked for, and the node never went: news of a healthy member do not take it back. */
		news(&w, true, false, true);
		assert_null(asked(&w, GNBD_ASK_ALLOW));
		verb(&w, "unfence", "n2", "n1");
		assert_non_null(asked(&w, GNBD_ASK_ALLOW));
		end(&w);
	}
}

static void test_new_start_of_the_machine(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	login(&w, "n2", "boot-1");
	news(&w, true, false, true);
	news(&w, false, true, true);
	said(&w, GNBD_SAID_CUT, asked(&w, GNBD_ASK_CUT)->u.device.id, 1, NULL, 0);
	login(&w, "n2", "boot-1");
	assert_null(asked(&w, GNBD_ASK_ALLOW));
	login(&w, "n2", "boot-2");
	assert_null(asked(&w, GNBD_ASK_ALLOW)); /* still a victim */
	news(&w, false, false, true);
	assert_non_null(asked(&w, GNBD_ASK_ALLOW));
	end(&w);
}

static void test_list_outlives_the_daemon(void **state)
{
	struct world w;

	begin(&w, "n2\tvictim\t5\tboot-1\n", false);
	news(&w, false, false, true);
	assert_null(asked(&w, GNBD_ASK_ALLOW));
	news(&w, true, false, true);
	assert_non_null(asked(&w, GNBD_ASK_ALLOW));
	end(&w);
}

static int32_t answered(struct world *w, Hawser__GnbdLogin *ret_login)
{
	const struct clu_action *a = asked(w, GNBD_ASK_ANSWER);
	Hawser__GnbdAnswer *answer;
	int32_t error;

	assert_non_null(a);
	answer = hawser__gnbd_answer__unpack(NULL, a->u.device.len, a->u.device.data);
	error = answer->error;
	if (ret_login)
		*ret_login = *answer->login;
	hawser__gnbd_answer__free_unpacked(answer, NULL);
	return error;
}

static void fence_n2(struct world *w)
{
	uint64_t store;

	verb(w, "fence", "n2", "n1");
	store = act(w, CLU_ACT_STORE)->u.store.id;
	said(w, GNBD_SAID_CUT, asked(w, GNBD_ASK_CUT)->u.device.id, 0, NULL, 0);
	stored(w, store, 0);
	assert_int_equal(answered(w, NULL), 0);
}

static uint64_t login_store; /* the id of what the last login has stored */

static int32_t log_import_in(struct world *w, const char *import, uint32_t version, Hawser__GnbdLogin *ret)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;

	q.verb = (char *)"login";
	q.import = (char *)import;
	q.version = version;
	request(w, &q, "n2");
	login_store = act(w, CLU_ACT_STORE) ? act(w, CLU_ACT_STORE)->u.store.id : 0;
	if (asked(w, GNBD_ASK_TAKE))
		said(w, GNBD_SAID_TAKEN, asked(w, GNBD_ASK_TAKE)->u.device.id, 0, NULL, 0);
	return answered(w, ret);
}

static void fencing_ends(const char *how, bool standing)
{
	last_done.seq += 8;
	last_done.how = (char *)how;
	last_done.standing = standing;
}

static void n2_is_missing_at_the_start(struct world *w)
{
	begin(w, NULL, false);
	victim_reason = "startup";
	news(w, false, true, true);
	assert_null(act(w, CLU_ACT_STORE));
	said(w, GNBD_SAID_CUT, asked(w, GNBD_ASK_SUSPEND)->u.device.id, 1, NULL, 0);
	assert_int_equal(reported(w), 7);
	assert_int_equal(log_import_in(w, "new", 1, NULL), -EAGAIN);
	assert_int_equal(log_import_in(w, "old", 0, NULL), -EAGAIN);
}

static void test_late_join_is_no_fence(void **state)
{
	Hawser__GnbdLogin l;
	struct world w;

	n2_is_missing_at_the_start(&w);
	verb(&w, "unfence", "n2", "n2");
	assert_int_equal(answered(&w, NULL), 0);
	assert_null(asked(&w, GNBD_ASK_ALLOW));
	fencing_ends("member", false);
	news(&w, false, false, true);
	assert_non_null(asked(&w, GNBD_ASK_ALLOW));
	assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
	assert_true(!l.fenced && !l.fenced_us);
	assert_int_equal(log_import_in(&w, "old", 0, NULL), 0);
	end(&w);
}

static void test_missing_node_is_fenced(void **state)
{
	enum { AGENT,
		OPERATOR,
		BACK_ALREADY,
		REQUEST,
		WAYS };
	Hawser__GnbdLogin l;
	struct world w;

	for (unsigned way = 0; way < WAYS; way++) {
		n2_is_missing_at_the_start(&w);
		victim_state = "fencing";
		if (way == OPERATOR || way == BACK_ALREADY)
			fencing_ends("override", way == OPERATOR);
		if (way == REQUEST)
			verb(&w, "fence", "n2", "n1");
		else
			news(&w, way == BACK_ALREADY, way == AGENT, true);
		assert_non_null(asked(&w, GNBD_ASK_CUT));
		news(&w, false, false, true);
		news(&w, true, false, true);
		assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
		assert_true(!l.fenced && l.fenced_us);
		end(&w);
	}
}

static void test_fencing_without_a_victim_cuts_off_once(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	news(&w, true, false, true);
	fencing_ends("external", true);
	news(&w, false, false, true);
	assert_non_null(asked(&w, GNBD_ASK_CUT));
	verb(&w, "unfence", "n2", "n1");
	news(&w, false, false, true);
	assert_null(asked(&w, GNBD_ASK_CUT));
	end(&w);
}

static void test_lifted_fence_is_remembered(void **state)
{
	Hawser__GnbdLogin l;
	struct world w;
	char *text = NULL;

	begin(&w, NULL, false);
	assert_int_equal(log_import_in(&w, "old", 0, NULL), 0);
	stored(&w, login_store, 0);
	for (uint64_t stamp = 1000; stamp < 1002; stamp++) { /* the clock stands still */
		fence_n2(&w);
		assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
		assert_true(l.fenced);
		verb(&w, "unfence", "n2", "n1");
		for (unsigned i = 0; i < clu_out_count(w.out); i++) {
			const struct clu_action *a = clu_out_get(w.out, i);

			if (a->type == CLU_ACT_STORE && !strcmp(a->u.store.path, "/state/fenced-history")) {
				free(text);
				text = strndup(a->u.store.data, a->u.store.len);
			}
		}
		stored(&w, act(&w, CLU_ACT_STORE)->u.store.id, 0);
		assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
		assert_true(!l.fenced && l.fenced_us == stamp);
	}
	/* An import of an earlier release does not look at that, so the server refuses it. */
	assert_int_equal(log_import_in(&w, "old", 0, NULL), -EACCES);
	assert_int_equal(log_import_in(&w, "old, imported again", 0, NULL), 0);
	/* A receiver of this release that takes them over cannot tell which of the two is older than the fence. */
	assert_int_equal(log_import_in(&w, "old", 1, &l), 0);
	assert_true(l.fenced);
	assert_int_equal(log_import_in(&w, "old, imported again", 1, &l), 0);
	assert_false(l.fenced);
	end(&w);
	history = text;
	begin(&w, NULL, false);
	history = NULL;
	free(text);
	assert_int_equal(log_import_in(&w, "new", 1, &l), 0);
	assert_int_equal(l.fenced_us, 1001);
	assert_int_equal(log_import_in(&w, "old", 0, NULL), -EACCES);
	end(&w);
}

/* The import of an earlier release does not connect between the restart and the end of the fence. */
static void test_old_import_outlives_the_daemon(void **state)
{
	struct world w;

	history = "n2\tasked\t5\t\nn2\tasked\t0\told\n";
	begin(&w, NULL, false);
	assert_int_equal(log_import_in(&w, "old", 0, NULL), 0);
	end(&w);
	begin(&w, NULL, false);
	history = NULL;
	fence_n2(&w);
	verb(&w, "unfence", "n2", "n1");
	assert_int_equal(log_import_in(&w, "old", 0, NULL), -EACCES);
	end(&w);
}

static void test_fence_of_a_member_outlives_the_daemon(void **state)
{
	static const char *const lists[] = { "n2\tasked\t5\t\n", "n2\tasked\t5\tboot\tmember\n" };
	struct world w;

	for (unsigned i = 0; i < 2; i++) {
		begin(&w, lists[i], false);
		news(&w, false, false, false); /* the server's own fenced is still starting */
		news(&w, true, false, true);
		assert_null(asked(&w, GNBD_ASK_ALLOW));
		news(&w, false, false, true);
		assert_non_null(memmem(act(&w, CLU_ACT_STORE)->u.store.data, act(&w, CLU_ACT_STORE)->u.store.len, "\taway\n", 6));
		news(&w, true, false, true);
		assert_non_null(asked(&w, GNBD_ASK_ALLOW));
		end(&w);
	}
}

static void test_fenced_node_fences_nobody(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	news(&w, true, false, true);
	fence_n2(&w);
	verb(&w, "fence", "n1", "n2");
	assert_int_equal(answered(&w, NULL), -EACCES);
	verb(&w, "unfence", "n2", "n2");
	assert_int_equal(answered(&w, NULL), -EACCES);
	news(&w, false, true, true);
	verb(&w, "unfence", "n2", "n2");
	assert_int_equal(answered(&w, NULL), -EACCES);
	news(&w, false, false, true);
	verb(&w, "unfence", "n2", "n2"); /* <unfence> at its next start */
	assert_int_equal(answered(&w, NULL), 0);
	end(&w);
}

static void test_fence_that_is_not_stored_fails(void **state)
{
	struct world w;
	uint64_t store;

	begin(&w, NULL, false);
	verb(&w, "fence", "n2", "n1");
	store = act(&w, CLU_ACT_STORE)->u.store.id;
	said(&w, GNBD_SAID_CUT, asked(&w, GNBD_ASK_CUT)->u.device.id, 0, NULL, 0);
	stored(&w, store, -ENOSPC);
	assert_int_equal(answered(&w, NULL), -ENOSPC);
	assert_true(gnbd_ops.deadline(w.core) != CLU_NEVER); /* it tries again by itself */
	verb(&w, "fence", "n2", "n1");
	stored(&w, act(&w, CLU_ACT_STORE)->u.store.id, 0);
	assert_int_equal(answered(&w, NULL), 0);
	end(&w);
}

static void test_damaged_list(void **state)
{
#define LINE(text) gnbd_fence_file_check(text, sizeof(text) - 1)
	assert_int_equal(LINE(""), 0);
	assert_int_equal(LINE("n2\tvictim\t5\t\nn3\tasked\t6\tb\taway\n"), 0);
	assert_int_equal(LINE("n2\tvictim\t5\t\nn3\tasked\t6\tb"), 2);
	assert_int_equal(LINE("\0\0\0\0"), 1);
	assert_int_equal(LINE("n2\n"), 1);
	assert_int_equal(LINE("n2\tvictin\t5\t\n"), 1);
	assert_int_equal(LINE("n2\tvictim\t5x\t\n"), 1);
	assert_int_equal(LINE("n2\tvictim\t5\t\tawry\n"), 1);
#undef LINE
}

static void add(struct world *w, const char *name, bool cached, const char *uid)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	Hawser__GnbdExport e = HAWSER__GNBD_EXPORT__INIT;

	e.name = (char *)name;
	e.path = (char *)"/dev/x";
	e.cached = cached;
	e.uid = (char *)uid;
	q.verb = (char *)"export";
	q.export = &e;
	request(w, &q, NULL);
}

static void refused(struct world *w, int error)
{
	const struct clu_action *a = act(w, CLU_ACT_REPLY);

	assert_non_null(a);
	assert_int_equal(a->u.reply.error, error);
}

static void test_exports(void **state)
{
	const uint64_t size = 1 << 20;
	const struct clu_action *a;
	struct world w;
	uint64_t id;

	begin(&w, NULL, true);
	add(&w, "a/b", false, "");
	refused(&w, -EINVAL);
	add(&w, "..", false, "");
	refused(&w, -EINVAL);
	add(&w, "disk", true, "id");
	refused(&w, -EINVAL);
	add(&w, "disk", false, "id");
	assert_null(act(&w, CLU_ACT_REPLY));
	a = asked(&w, GNBD_ASK_OPEN);
	assert_int_equal(((const struct gnbd_spec *)a->u.device.data)->timeout, 60);
	id = a->u.device.id;
	add(&w, "disk", false, "");
	refused(&w, -EBUSY);
	said(&w, GNBD_SAID_OPENED, id, 0, &size, sizeof(size));
	refused(&w, 0);
	add(&w, "bad", false, "");
	said(&w, GNBD_SAID_OPENED, asked(&w, GNBD_ASK_OPEN)->u.device.id, -EBUSY, "why", 4);
	refused(&w, -EBUSY);
	verb(&w, "shutdown", "", NULL);
	refused(&w, -EBUSY);
	verb(&w, "remove", "bad", NULL);
	refused(&w, -ENODEV);
	verb(&w, "remove", "disk", NULL);
	id = asked(&w, GNBD_ASK_CLOSE)->u.device.id;
	said(&w, GNBD_SAID_CLOSED, id, -EBUSY, "used", 5);
	refused(&w, -EBUSY);
	verb(&w, "remove", "disk", NULL);
	said(&w, GNBD_SAID_CLOSED, asked(&w, GNBD_ASK_CLOSE)->u.device.id, 0, NULL, 0);
	refused(&w, 0);
	verb(&w, "shutdown", "", NULL);
	refused(&w, 0);
	assert_non_null(act(&w, CLU_ACT_EXIT));
	end(&w);
}

static void disk_is_busy(struct world *w)
{
	assert_non_null(asked(w, GNBD_ASK_OPEN));
	said(w, GNBD_SAID_OPENED, asked(w, GNBD_ASK_OPEN)->u.device.id, -EINPROGRESS, "busy", 5);
}

static void next_timer(struct world *w)
{
	step(w, &(struct clu_event){ .type = CLU_EV_TIMER, .now_ms = gnbd_ops.deadline(w->core) });
}

static void test_export_waits_for_its_disk(void **state)
{
	struct world w;

	begin(&w, NULL, true);
	add(&w, "disk", true, "");
	for (disk_is_busy(&w); w.now_ms < 45000; disk_is_busy(&w)) {
		assert_null(act(&w, CLU_ACT_REPLY));
		assert_in_range(gnbd_ops.deadline(w.core), w.now_ms + 1, w.now_ms + 1000);
		next_timer(&w);
	}
	refused(&w, -EBUSY);
	add(&w, "disk", true, "");
	disk_is_busy(&w);
	next_timer(&w);
	said(&w, GNBD_SAID_OPENED, asked(&w, GNBD_ASK_OPEN)->u.device.id, 0, &(uint64_t){ 512 }, sizeof(uint64_t));
	refused(&w, 0);
	end(&w);
}

static void test_waiting_export_is_removed(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	add(&w, "disk", true, "");
	disk_is_busy(&w);
	verb(&w, "remove", "disk", NULL);
	refused(&w, 0);
	assert_int_equal(clu_out_get(w.out, 0)->u.reply.error, -ECANCELED);
	configure(&w, "<cluster name='c' config_version='2'><gnbd><export name='d' server='n1' device='/d'/></gnbd></cluster>");
	disk_is_busy(&w);
	configure(&w, conf_text);
	next_timer(&w);
	assert_null(asked(&w, GNBD_ASK_OPEN));
	verb(&w, "shutdown", "", NULL);
	refused(&w, 0);
	end(&w);
}

static void test_export_that_opens_too_late_is_closed(void **state)
{
	for (int removed = 0; removed < 2; removed++) {
		struct world w;
		uint64_t id;

		begin(&w, NULL, true);
		add(&w, "disk", true, "");
		id = asked(&w, GNBD_ASK_OPEN)->u.device.id;
		next_timer(&w); /* its turn ends */
		if (removed)
			verb(&w, "remove", "disk", NULL);
		else
			next_timer(&w);
		refused(&w, removed ? -EAGAIN : -EBUSY);
		said(&w, GNBD_SAID_OPENED, id, 0, &(uint64_t){ 512 }, sizeof(uint64_t));
		assert_non_null(asked(&w, GNBD_ASK_CLOSE));
		assert_null(act(&w, CLU_ACT_REPLY));
		assert_null(asked(&w, GNBD_ASK_PUBLISH));
		said(&w, GNBD_SAID_CLOSED, asked(&w, GNBD_ASK_CLOSE)->u.device.id, -EAGAIN, NULL, 0);
		next_timer(&w);
		assert_non_null(asked(&w, GNBD_ASK_CLOSE));
		end(&w);
	}
}

/* The names of the exports that the last step opens, one letter each. */
static const char *opens(struct world *w)
{
	static char names[8];
	unsigned n = 0;

	for (unsigned i = 0; i < clu_out_count(w->out); i++) {
		const struct clu_action *a = clu_out_get(w->out, i);

		if (a->type == CLU_ACT_DEVICE && a->u.device.what == GNBD_ASK_OPEN)
			names[n++] = *((const struct gnbd_spec *)a->u.device.data)->name;
	}
	names[n] = '\0';
	return names;
}

static void test_exports_open_in_order_until_one_is_late(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	configure(&w, "<cluster name='c' config_version='2'><clusternodes><clusternode name='n2' nodeid='2'/></clusternodes>"
		      "<gnbd><export name='a' server='n1' device='/a'/><export name='b' server='n1' device='/b'/>"
		      "<export name='c' server='n1' device='/c'/><export name='d' server='n1' device='/d'/></gnbd></cluster>");
	assert_string_equal(opens(&w), "a");
	said(&w, GNBD_SAID_OPENED, asked(&w, GNBD_ASK_OPEN)->u.device.id, 0, &(uint64_t){ 512 }, sizeof(uint64_t));
	assert_non_null(asked(&w, GNBD_ASK_PUBLISH));
	assert_string_equal(opens(&w), "b");
	verb(&w, "list", "", NULL);
	assert_null(asked(&w, GNBD_ASK_LOOK));
	verb(&w, "fence", "n2", NULL);
	assert_non_null(asked(&w, GNBD_ASK_CUT));
	next_timer(&w);
	assert_string_equal(opens(&w), "cd");
	assert_non_null(asked(&w, GNBD_ASK_LOOK));
	said(&w, GNBD_SAID_LOOKED, asked(&w, GNBD_ASK_LOOK)->u.device.id, 0, NULL, 0);
	refused(&w, 0);
	end(&w);
}

static void test_stop_lets_multipath_imports_log_in(void **state)
{
	for (int removed = 0; removed < 2; removed++) {
		struct world w;

		begin(&w, NULL, false);
		add(&w, "disk", false, "id");
		said(&w, GNBD_SAID_OPENED, asked(&w, GNBD_ASK_OPEN)->u.device.id, 0, &(uint64_t){ 512 }, sizeof(uint64_t));
		if (removed)
			verb(&w, "remove", "disk", NULL);
		else
			step(&w, &(struct clu_event){ .type = CLU_EV_SHUTDOWN });
		assert_null(act(&w, CLU_ACT_EXIT));
		said(&w, GNBD_SAID_CLOSED, asked(&w, GNBD_ASK_CLOSE)->u.device.id, 0, NULL, 0);
		verb(&w, "shutdown", "", NULL);
		assert_null(act(&w, CLU_ACT_EXIT));
		add(&w, "late", false, "");
		refused(&w, -ESHUTDOWN);
		next_timer(&w);
		refused(&w, 0);
		assert_non_null(act(&w, CLU_ACT_EXIT));
		assert_int_equal(w.now_ms, 3000);
		end(&w);
	}
}

static void test_fenced_import_is_told_when_its_writes_have_ended(void **state)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	const struct clu_action *a;
	Hawser__GnbdAnswer *told;
	struct world w;

	begin(&w, NULL, false);
	verb(&w, "fence", "n2", NULL);
	q.verb = (char *)"login";
	q.import = (char *)"i";
	q.version = 1;
	request(&w, &q, "n2");
	assert_null(asked(&w, GNBD_ASK_ANSWER));
	said(&w, GNBD_SAID_TAKEN, asked(&w, GNBD_ASK_TAKE)->u.device.id, 0, NULL, 0);
	a = asked(&w, GNBD_ASK_ANSWER);
	told = hawser__gnbd_answer__unpack(NULL, a->u.device.len, a->u.device.data);
	assert_true(told->login->fenced);
	hawser__gnbd_answer__free_unpacked(told, NULL);
	end(&w);
}

static void test_what_others_may_ask(void **state)
{
	struct world w;

	begin(&w, NULL, false);
	verb(&w, "remove", "disk", "n2");
	assert_null(asked(&w, GNBD_ASK_CLOSE));
	verb(&w, "shutdown", "", "n2");
	assert_null(act(&w, CLU_ACT_EXIT));
	verb(&w, "fence", "stranger", "n2");
	assert_null(asked(&w, GNBD_ASK_CUT));
	end(&w);
	begin(&w, NULL, true);
	verb(&w, "fence", "n2", "");
	assert_null(asked(&w, GNBD_ASK_CUT));
	end(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_victim),
		cmocka_unit_test(test_fenced_hears_when_the_victim_is_cut_off),
		cmocka_unit_test(test_fence_is_confirmed_when_certain),
		cmocka_unit_test(test_new_start_of_the_machine),
		cmocka_unit_test(test_list_outlives_the_daemon),
		cmocka_unit_test(test_late_join_is_no_fence),
		cmocka_unit_test(test_missing_node_is_fenced),
		cmocka_unit_test(test_fencing_without_a_victim_cuts_off_once),
		cmocka_unit_test(test_lifted_fence_is_remembered),
		cmocka_unit_test(test_old_import_outlives_the_daemon),
		cmocka_unit_test(test_fence_of_a_member_outlives_the_daemon),
		cmocka_unit_test(test_fenced_node_fences_nobody),
		cmocka_unit_test(test_fence_that_is_not_stored_fails),
		cmocka_unit_test(test_damaged_list),
		cmocka_unit_test(test_exports),
		cmocka_unit_test(test_export_waits_for_its_disk),
		cmocka_unit_test(test_waiting_export_is_removed),
		cmocka_unit_test(test_export_that_opens_too_late_is_closed),
		cmocka_unit_test(test_exports_open_in_order_until_one_is_late),
		cmocka_unit_test(test_stop_lets_multipath_imports_log_in),
		cmocka_unit_test(test_fenced_import_is_told_when_its_writes_have_ended),
		cmocka_unit_test(test_what_others_may_ask),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
