/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_recvd's decisions: with what an import may continue, and when its requests wait or fail. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <string.h>

#include "clu_out.h"
#include "recv_core.h"

static const struct recv_origin first = {
	.server = "n1",
	.disk = { .disk_id = "A", .attachment = "a1", .boot = "boot1", .epoch = 7 },
	.size = 4096,
	.fenced_us = 50,
	.since_us = 100,
};

static struct recv_offer same(void)
{
	struct recv_offer o = { .origin = first, .exported = true };

	o.origin.since_us = 900;
	return o;
}

static enum recv_verdict judge(struct recv_origin was, struct recv_offer o, bool dirty)
{
	return recv_resume(&was, &o, dirty);
}

static void test_lost_cache(void **state)
{
	struct recv_offer o = same();

	assert_int_equal(judge(first, o, true), RECV_RESUME);
	o.origin.disk.epoch = 8;
	assert_int_equal(judge(first, o, true), RECV_CACHE_LOST);
	assert_int_equal(judge(first, o, false), RECV_RESUME);
	o.origin = (struct recv_origin){ .size = 4096 }; /* a server that tells nothing */
	assert_int_equal(judge(first, o, true), RECV_CACHE_LOST);
	assert_int_equal(judge(first, o, false), RECV_RESUME);
}

static void test_other_disk(void **state)
{
	struct recv_origin was = first;
	struct recv_offer o = same();

	o.origin.size = 2048;
	assert_int_equal(judge(was, o, false), RECV_OTHER_DISK);
	o.origin.size = 8192;
	assert_int_equal(recv_resume(&was, &o, false), RECV_RESUME);
	assert_int_equal(was.size, 8192);
	assert_int_equal(judge(was, same(), false), RECV_OTHER_DISK); /* it has shrunk again */
	was = first;
	o.origin.disk = (struct gnbd_disk_facts){ 0 };
	assert_int_equal(judge(was, o, false), RECV_OTHER_DISK);
	o = same();
	strcpy(o.origin.disk.disk_id, "B");
	assert_int_equal(judge(was, o, false), RECV_OTHER_DISK);
	/* The administrator's id counts between servers; it does not make a replaced file the same one. */
	strcpy(was.disk.uid, "U");
	strcpy(o.origin.disk.uid, "U");
	assert_int_equal(judge(was, o, false), RECV_OTHER_DISK);
	strcpy(o.origin.server, "n3");
	assert_int_equal(judge(was, o, false), RECV_RESUME);
	o = same();
	strcpy(o.origin.disk.uid, "V");
	assert_int_equal(judge(was, o, false), RECV_OTHER_DISK);
	/* Disks without an id can be told apart within one boot. */
	o = same();
	was.disk.disk_id[0] = o.origin.disk.disk_id[0] = '\0';
	strcpy(o.origin.disk.attachment, "a2");
	assert_int_equal(judge(was, o, false), RECV_OTHER_DISK);
	strcpy(o.origin.disk.boot, "boot2");
	assert_int_equal(judge(was, o, false), RECV_RESUME);
}

static void test_mirror(void **state)
{
	struct recv_origin was = { .server = "n1", .disk = { .attachment = "a1", .boot = "b1" }, .size = 4096 };
	struct recv_offer o = { .origin = was, .exported = true };
	const struct recv_offer old_release = { .origin = { "n2", { .attachment = "c", .boot = "b2" }, 8192 }, .exported = true };

	/* The server is upgraded. Then the device is restarted, and grows. */
	strcpy(o.origin.disk.mirror, "M");
	o.origin.disk.lineage = 5;
	assert_int_equal(recv_resume(&was, &o, false), RECV_RESUME);
	strcpy(o.origin.disk.attachment, "a2");
	o.origin.size = 8192;
	assert_int_equal(recv_resume(&was, &o, false), RECV_RESUME);
	o.origin.size = 4096;
	assert_int_equal(judge(was, o, false), RECV_OTHER_DISK);
	o.origin.size = 8192;
	assert_int_equal(recv_resume(&was, &old_release, false), RECV_RESUME);
	assert_int_equal(judge(was, o, false), RECV_RESUME);
	o.origin.disk.lineage = 6;
	assert_int_equal(judge(was, o, false), RECV_LOSS_ACCEPTED);
	o.origin.disk.lineage = 5;
	strcpy(o.origin.disk.mirror, "N");
	assert_int_equal(judge(was, o, false), RECV_OTHER_DISK);
	strcpy(o.origin.disk.mirror, "");
	assert_int_equal(judge(was, o, false), RECV_OTHER_DISK);
}

static void test_file_that_was_changed(void **state)
{
	/* The export moves to a server of an earlier release, or of this one, and back. */
	struct recv_offer away[] = { { .origin.size = 4096, .exported = true }, same() }, o = same();

	o.origin.disk.file_record = 5;
	o.origin.disk.file_changes = away[1].origin.disk.file_changes = 1;
	away[1].origin.disk.file_record = 6;
	for (unsigned i = 0; i < 2; i++) {
		struct recv_origin was = first;

		was.disk.file_record = 5;
		assert_int_equal(judge(was, o, false), RECV_FILE_CHANGED);
		assert_int_equal(recv_resume(&was, &away[i], false), RECV_RESUME);
		assert_int_equal(recv_resume(&was, &o, false), RECV_RESUME);
		assert_int_equal(judge(was, o, false), RECV_RESUME);
	}
}

static void test_fence_that_was_lifted(void **state)
{
	struct recv_origin was = first;
	struct recv_offer o = same();

	o.origin.fenced_us = 60; /* the server's clock was set back */
	assert_int_equal(judge(was, o, false), RECV_FENCED);
	strcpy(o.origin.server, "n3");
	assert_int_equal(recv_resume(&was, &o, false), RECV_RESUME);
	assert_int_equal(was.since_us, 100);
	strcpy(o.origin.server, "n4");
	o.origin.fenced_us = 101;
	assert_int_equal(judge(was, o, false), RECV_FENCED);
}

/* ---- the core, with a server whose conduct the test sets ---- */

struct world {
	void *core;
	struct clu_out *out;
	uint64_t now;
	bool stalled, alive, draining, offers;
	struct recv_offer offer;
	struct recv_survey survey;
	unsigned n_surveys, n_fencings;
	enum recv_state saved;
	bool writes_pending; /* as saved */
	enum recv_ask kernel; /* the last of ATTACH, DETACH, REFUSE */
	unsigned job; /* 1 + what is under way */
	bool look, removed, end_on_close;
};

static void step(struct world *w, struct clu_event ev)
{
	clu_out_reset(w->out);
	ev.now_ms = w->now;
	ev.wall_us = w->now * 1000;
	assert_int_equal(recv_ops.step(w->core, &ev, w->out), 0);
	for (unsigned i = 0; i < clu_out_count(w->out); i++) {
		const struct clu_action *a = clu_out_get(w->out, i);
		const uint32_t what = a->u.device.what;

		if (a->type != CLU_ACT_DEVICE)
			continue;
		if (what == RECV_ASK_CONNECT || what == RECV_ASK_PROBE || what == RECV_ASK_SURVEY || what == RECV_ASK_FENCE) {
			assert_int_equal(w->job, 0);
			w->job = 1 + what;
		} else if (what == RECV_ASK_SAVE) {
			w->saved = ((const struct recv_record *)a->u.device.data)->state;
			w->writes_pending = ((const struct recv_record *)a->u.device.data)->writes_pending;
		} else if (what == RECV_ASK_ATTACH || what == RECV_ASK_DETACH || what == RECV_ASK_REFUSE) {
			w->kernel = what;
		}
		w->n_surveys += what == RECV_ASK_SURVEY;
		w->n_fencings += what == RECV_ASK_FENCE;
		w->look |= what == RECV_ASK_LOOK;
		w->removed |= what == RECV_ASK_REMOVE;
		w->end_on_close |= what == RECV_ASK_END_ON_CLOSE;
	}
}

static void said(struct world *w, enum recv_said what, int32_t result, const void *data)
{
	step(w, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = { .what = what, .result = result, .data = data } });
}

static void run(struct world *w, unsigned seconds)
{
	for (const uint64_t end = w->now + seconds * 1000ull; w->now < end; w->now += 50) {
		unsigned job;

		if (recv_ops.deadline(w->core) <= w->now)
			step(w, (struct clu_event){ .type = CLU_EV_TIMER });
		if (w->look) {
			w->look = false;
			said(w, RECV_SAID_LOOKED, w->stalled, NULL);
		}
		job = w->job;
		w->job = 0;
		if (job == 1 + RECV_ASK_PROBE)
			said(w, RECV_SAID_PROBED, w->alive, NULL);
		else if (job == 1 + RECV_ASK_SURVEY)
			said(w, RECV_SAID_SURVEYED, 0, &w->survey);
		else if (job == 1 + RECV_ASK_FENCE)
			said(w, RECV_SAID_FENCE_ASKED, 0, "");
		else if (job && w->offers)
			said(w, RECV_SAID_OFFER, true, &w->offer);
		else if (job)
			said(w, RECV_SAID_NO_OFFER, w->draining, "no");
	}
}

static void begin(struct world *w, uint32_t timeout_s, enum recv_state state, bool attached)
{
	const struct recv_record record = { .state = state, .timeout_s = timeout_s, .origin = first };

	*w = (struct world){ .core = recv_core_new("disk", &record, attached), .out = clu_out_new(), .now = 1000 };
	w->offer = same();
	w->kernel = attached ? RECV_ASK_ATTACH : RECV_ASK_DETACH;
	step(w, (struct clu_event){ .type = CLU_EV_START });
}

static void end(struct world *w)
{
	recv_core_free(w->core);
	clu_out_free(w->out);
}

static void test_requests_wait_while_the_server_lives(void **state)
{
	struct world w;

	begin(&w, 20, RECV_S_NORMAL, true);
	w.stalled = w.alive = true;
	run(&w, 600);
	assert_int_equal(w.kernel, RECV_ASK_ATTACH);
	w.draining = true;
	said(&w, RECV_SAID_DETACHED, 0, NULL);
	run(&w, 600);
	assert_int_equal(w.kernel, RECV_ASK_DETACH);
	end(&w);
}

static void test_timeout(void **state)
{
	struct world w;

	begin(&w, 60, RECV_S_NORMAL, true);
	w.stalled = true;
	run(&w, 54);
	assert_int_equal(w.saved, RECV_S_RECONNECTING);
	run(&w, 2);
	assert_int_equal(w.saved, RECV_S_TIMED_OUT);
	assert_int_equal(w.kernel, RECV_ASK_REFUSE);
	w.stalled = false;
	w.offers = true;
	run(&w, 5);
	assert_int_equal(w.kernel, RECV_ASK_ATTACH);
	end(&w);
	begin(&w, 0, RECV_S_NORMAL, true);
	w.stalled = true;
	run(&w, 3600);
	assert_int_equal(w.kernel, RECV_ASK_DETACH);
	end(&w);
}

static void test_failure_is_final(void **state)
{
	for (unsigned fenced = 0; fenced < 2; fenced++) {
		const enum recv_state final = fenced ? RECV_S_FENCED : RECV_S_FAILED;
		struct world w;

		begin(&w, 0, RECV_S_NORMAL, true);
		w.offers = true;
		w.offer.fenced = fenced;
		w.offer.origin.disk.epoch++;
		said(&w, RECV_SAID_DETACHED, 0, NULL);
		run(&w, 1);
		w.offer = same();
		run(&w, 60);
		assert_int_equal(w.saved, final);
		assert_int_equal(w.kernel, RECV_ASK_REFUSE);
		end(&w);
		begin(&w, 0, final, false); /* the next receiver */
		w.offers = true;
		run(&w, 60);
		assert_int_equal(w.kernel, RECV_ASK_REFUSE);
		end(&w);
	}
}

static void test_address_moves_without_a_reset(void **state)
{
	const struct recv_record record = { .origin = first };
	struct world w = { .core = recv_core_new("disk", &record, true), .out = clu_out_new(), .now = 1000 };

	step(&w, (struct clu_event){ .type = CLU_EV_START });
	said(&w, RECV_SAID_PROBED, 1, "n1");
	assert_int_equal(w.saved, RECV_S_NORMAL);
	said(&w, RECV_SAID_PROBED, 1, "n2");
	assert_int_equal(w.saved, RECV_S_RECONNECTING);
	end(&w);
}

static int request(struct world *w, const char *text, uint32_t uid)
{
	step(w, (struct clu_event){ .type = CLU_EV_REQUEST, .u.request = { .uid = uid, .data = text, .len = strlen(text) } });
	for (unsigned i = 0; i < clu_out_count(w->out); i++)
		if (clu_out_get(w->out, i)->type == CLU_ACT_REPLY)
			return clu_out_get(w->out, i)->u.reply.error;
	return 1;
}

static void test_end(void **state)
{
	struct world w;

	begin(&w, 0, RECV_S_NORMAL, true);
	step(&w, (struct clu_event){ .type = CLU_EV_SHUTDOWN });
	run(&w, 60);
	assert_int_equal(request(&w, RECV_REMOVE, 1000), -EACCES);
	assert_int_equal(request(&w, RECV_TIMEOUT "x", 0), -EINVAL);
	assert_int_equal(request(&w, RECV_TIMEOUT "9", 0), 0);
	assert_true(w.end_on_close && !w.removed);
	assert_int_equal(request(&w, RECV_REMOVE, 0), 0);
	assert_true(w.removed);
	end(&w);
}

static void test_file_in_a_snapshot(void **state)
{
	struct recv_origin was = first;
	struct recv_offer o = same();

	strcpy(o.origin.disk.volume, "copy");
	assert_int_equal(judge(was, o, false), RECV_RESUME);
	strcpy(was.disk.volume, "original");
	assert_int_equal(judge(was, o, false), RECV_OTHER_DISK);
	strcpy(o.origin.disk.boot, "boot2");
	assert_int_equal(judge(was, o, false), RECV_OTHER_DISK);
	strcpy(o.origin.server, "n2");
	assert_int_equal(judge(was, o, false), RECV_RESUME);
}

/* ---- multipath: the server is n1, and was fenced once before the import ---- */

static Hawser__FencedDone done;
static Hawser__FencedNode node;
static Hawser__FencedNews news;

static struct recv_survey hung_server(void)
{
	static Hawser__FencedNode *nodes = &node;
	static Hawser__FencedDone *dones = &done;

	node = (Hawser__FencedNode){ .nodeid = 1, .name = (char *)"n1", .heard_ms = UINT64_MAX };
	done = (Hawser__FencedDone){ .nodeid = 1, .how = (char *)"agent", .wall_us = UINT64_MAX }; /* by a wrong clock */
	news = (Hawser__FencedNews){ .nodeid = 2, .nodes = &nodes, .done = &dones };
	news.joined = news.quorate = true;
	news.n_nodes = news.n_done = 1;
	return (struct recv_survey){ .other_path = true, .other_path_works = true, .news = &news };
}

#define LOGIN_MS 500u

static void expect_and_reset(struct recv_survey *s, enum recv_give_up verdict)
{
	const char *why = NULL;

	assert_int_equal(recv_multipath_judge(s, "n1", LOGIN_MS, &why), verdict);
	assert_true(why || verdict == RECV_FAIL_REQUESTS);
	*s = hung_server();
}

static void test_multipath_verdicts(void **state)
{
	struct recv_survey s = hung_server();

	expect_and_reset(&s, RECV_FENCE_SERVER);
	done.how = (char *)"member";
	done.standing = true;
	expect_and_reset(&s, RECV_FENCE_SERVER);

	s.other_path = false;
	expect_and_reset(&s, RECV_FAIL_REQUESTS);
	done.standing = true;
	expect_and_reset(&s, RECV_FAIL_REQUESTS);
	node.storage_stopped = true;
	news.joined = false;
	expect_and_reset(&s, RECV_FAIL_REQUESTS);
	s.no_fenced = true;
	expect_and_reset(&s, RECV_FAIL_REQUESTS);

	s.other_path_works = false;
	expect_and_reset(&s, RECV_KEEP_WAITING);
	s.news = NULL;
	expect_and_reset(&s, RECV_KEEP_WAITING);
	news.quorate = false;
	expect_and_reset(&s, RECV_KEEP_WAITING);
	node.victim = node.storage_stopped = true;
	expect_and_reset(&s, RECV_KEEP_WAITING);
	news.joined = false;
	expect_and_reset(&s, RECV_KEEP_WAITING);
	news.nodeid = 1;
	expect_and_reset(&s, RECV_KEEP_WAITING);
}

static void test_multipath_ignores_what_fenced_heard_before_the_login(void **state)
{
	struct recv_survey s = hung_server();

	for (unsigned i = 0; i < 4; i++) {
		const bool fenced = i & 1, after = i & 2;

		done.standing = fenced;
		node.storage_stopped = !fenced;
		node.heard_ms = after ? LOGIN_MS + 1 : LOGIN_MS - 1;
		expect_and_reset(&s, after ? RECV_FAIL_REQUESTS : RECV_FENCE_SERVER);
	}
	node.heard_ms = 1;
	node.present = node.storage_stopped = true;
	expect_and_reset(&s, RECV_FAIL_REQUESTS);
}

/* The login is at 1000 ms. */
static void server_hangs(struct world *w, bool with_a_write)
{
	begin(w, 60, RECV_S_NORMAL, false);
	strcpy(w->offer.origin.disk.uid, "U");
	w->offers = true;
	run(w, 1);
	w->offers = false;
	w->stalled = true;
	w->survey = hung_server();
	if (with_a_write)
		said(w, RECV_SAID_UNANSWERED, 0, NULL);
}

static void test_multipath_without_writes_times_out(void **state)
{
	struct world w;

	server_hangs(&w, false);
	run(&w, 60);
	assert_int_equal(w.saved, RECV_S_TIMED_OUT);
	assert_int_equal(w.n_surveys, 0);
	end(&w);
}

static void test_only_path_remembers_its_writes_until_their_server_answers(void **state)
{
	struct world w;

	server_hangs(&w, true);
	w.survey = (struct recv_survey){ 0 };
	run(&w, 60);
	said(&w, RECV_SAID_LOGGED_IN, 0, "n2");
	assert_int_equal(w.saved, RECV_S_TIMED_OUT);
	assert_true(w.writes_pending);
	said(&w, RECV_SAID_LOGGED_IN, 0, "n1");
	assert_false(w.writes_pending);
	end(&w);
}

static void test_multipath_timeout_waits_for_the_fencing(void **state)
{
	struct world w;

	server_hangs(&w, true);
	run(&w, 50);
	assert_int_equal(w.n_surveys, 0);
	run(&w, 100);
	assert_in_range(w.n_fencings, 1, w.n_surveys - 1);
	assert_in_range(w.n_surveys, 2, 100);
	assert_int_equal(w.kernel, RECV_ASK_DETACH);
	done.standing = true;
	node.heard_ms = 999;
	run(&w, 5);
	assert_int_equal(w.kernel, RECV_ASK_DETACH);
	node.heard_ms = w.now;
	run(&w, 5);
	assert_int_equal(w.saved, RECV_S_TIMED_OUT);
	assert_false(w.writes_pending);
	end(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_file_in_a_snapshot),
		cmocka_unit_test(test_lost_cache),
		cmocka_unit_test(test_other_disk),
		cmocka_unit_test(test_mirror),
		cmocka_unit_test(test_address_moves_without_a_reset),
		cmocka_unit_test(test_file_that_was_changed),
		cmocka_unit_test(test_fence_that_was_lifted),
		cmocka_unit_test(test_requests_wait_while_the_server_lives),
		cmocka_unit_test(test_timeout),
		cmocka_unit_test(test_failure_is_final),
		cmocka_unit_test(test_multipath_verdicts),
		cmocka_unit_test(test_multipath_ignores_what_fenced_heard_before_the_login),
		cmocka_unit_test(test_multipath_without_writes_times_out),
		cmocka_unit_test(test_only_path_remembers_its_writes_until_their_server_answers),
		cmocka_unit_test(test_multipath_timeout_waits_for_the_fencing),
		cmocka_unit_test(test_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
