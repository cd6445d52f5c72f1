/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Three alertd cores in one ordered group. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "alertd_core.h"
#include "clu_conf.h"
#include "clu_out.h"

#define NODES 3
#define PROBLEM(key, severity, rest) "{\"key\":\"" key "\",\"title\":\"T " key "\",\"severity\":\"" severity "\"" rest "}"
#define OFFLINE PROBLEM("offline", "warning", "")
#define DOWN PROBLEM("down", "fault", ",\"caused_by\":\"offline\"")
#define MAIL "<mail name='ops' to='ops@example.org'/>"

static const char *const collector[] = { "collector", NULL };

static struct {
	void *core[NODES + 1];
	uint64_t now_ms;
	unsigned first; /* member */
	unsigned broken; /* bit N: deliveries of node N fail */
	unsigned sent, failed, sender;
	int error;
	struct clu_buf last, words, answer;
} w;

static void feed(unsigned node, struct clu_event ev);

static void finish(unsigned node, const struct clu_run *run)
{
	bool delivers = strcmp(run->argv[0], collector[0]) != 0, fails = delivers && w.broken & 1u << node;

	if (delivers && !fails) {
		w.sent++;
		w.sender = node;
		clu_buf_free(&w.last);
		clu_buf_append(&w.last, run->input, run->input_len);
		for (const char *const *word = run->argv; *word; word++)
			clu_buf_str(&w.words, *word);
	}
	w.failed += fails;
	feed(node, (struct clu_event){ CLU_EV_CHILD, .u.child = { run->id, fails, .tail = "no route\n" } });
}

static void feed_range(unsigned first, unsigned last, struct clu_event ev)
{
	struct clu_out *out[NODES + 1];

	ev.now_ms = w.now_ms;
	for (unsigned n = first; n <= last; n++)
		assert_int_equal(alertd_core_ops.step(w.core[n], &ev, out[n] = clu_out_new()), 0);
	for (unsigned n = first; n <= last; n++) {
		for (unsigned i = 0; i < clu_out_count(out[n]); i++) {
			const struct clu_action *a = clu_out_get(out[n], i);

			if (a->type == CLU_ACT_SEND)
				feed_range(w.first, NODES,
					(struct clu_event){ CLU_EV_MESSAGE,
						.u.message = { n, a->u.bytes.data, a->u.bytes.len, false } });
			if (a->type == CLU_ACT_RUN)
				finish(n, &a->u.run);
			if (a->type == CLU_ACT_REPLY) {
				w.error = a->u.reply.error;
				clu_buf_free(&w.answer);
				clu_buf_printf(&w.answer, "%.*s", (int)a->u.reply.len,
					a->u.reply.len ? (const char *)a->u.reply.data : "");
			}
		}
		clu_out_free(out[n]);
	}
}

static void feed(unsigned node, struct clu_event ev)
{
	feed_range(node, node, ev);
}

static void ask(unsigned node, bool admin, const char *text)
{
	feed(node, (struct clu_event){ CLU_EV_REQUEST, .u.request = { .admin = admin, .data = text, .len = strlen(text) } });
}

static void report(unsigned first, bool complete, const char *problems)
{
	struct clu_buf q = CLU_BUF_INIT;

	clu_buf_printf(&q, "{\"verb\":\"report\",\"complete\":%s,\"problems\":[%s]}", complete ? "true" : "false", problems);
	for (unsigned n = first; n <= NODES; n++)
		ask(n, true, q.data);
	clu_buf_free(&q);
}

static void pass(unsigned seconds)
{
	while (seconds--) {
		w.now_ms += 1000;
		for (unsigned n = w.first; n <= NODES; n++)
			if (w.now_ms >= alertd_core_ops.deadline(w.core[n]))
				feed(n, (struct clu_event){ .type = CLU_EV_TIMER });
	}
}

static void view(unsigned first)
{
	static const struct clu_member all[] = { { .nodeid = 1 }, { .nodeid = 2 }, { .nodeid = 3 } };
	const struct clu_view v = { .members = all + first - 1, .n_members = NODES + 1 - first };

	w.first = first;
	feed_range(first, NODES, (struct clu_event){ CLU_EV_VIEW, .u.view = v });
}

static void begin(const char *recipient)
{
	struct clu_buf text = CLU_BUF_INIT;
	struct clu_conf *conf;

	clu_buf_printf(&text, "<cluster name='c' config_version='1'><alerts>%s</alerts></cluster>", recipient);
	assert_int_equal(clu_conf_parse(text.data, text.len, "c", &conf, &w.answer), 0);
	for (unsigned n = 1; n <= NODES; n++) {
		w.core[n] = alertd_core_new(collector);
		feed(n, (struct clu_event){ CLU_EV_START, .u.start.nodeid = n });
		feed(n, (struct clu_event){ CLU_EV_CONFIG, .u.config.conf = conf });
	}
	view(1);
	report(1, true, "");
	clu_conf_unref(conf);
	clu_buf_free(&text);
}

static int end(void **state)
{
	for (unsigned n = 1; n <= NODES; n++)
		alertd_core_free(w.core[n]);
	clu_buf_free(&w.last);
	clu_buf_free(&w.words);
	clu_buf_free(&w.answer);
	memset(&w, 0, sizeof(w));
	return 0;
}

static void expect(unsigned sent, const char *text)
{
	pass(120);
	assert_int_equal(w.sent, sent);
	if (!strstr(clu_buf_text(&w.last), text))
		fail_msg("\"%s\" is not in: %s", text, clu_buf_text(&w.last));
}

static void one_cause_makes_one_alert_and_one_at_its_end(void **state)
{
	begin(MAIL);
	report(1, true, OFFLINE);
	pass(10);
	report(1, true, DOWN "," OFFLINE);
	expect(1, "Subject: [c] fault: T offline\n");
	expect(1, "effect: T down");
	report(1, true, "");
	expect(2, "Subject: [c] cleared: T offline\n");
}

static void a_short_or_slight_problem_is_not_sent(void **state)
{
	begin(MAIL);
	report(1, true, OFFLINE);
	pass(10);
	report(1, true, PROBLEM("a", "notice", ""));
	expect(0, "");
	report(3, true, PROBLEM("a", "warning", ""));
	expect(1, "warning: T a");
	report(3, true, PROBLEM("a", "fault", ""));
	expect(2, "fault: T a");
}

static void another_sender_repeats_nothing(void **state)
{
	struct clu_buf saved = CLU_BUF_INIT;

	begin(MAIL);
	report(1, true, OFFLINE);
	expect(1, "");
	view(2);
	expect(1, "");
	report(2, true, DOWN "," OFFLINE);
	expect(2, "T down");
	alertd_core_ops.snapshot(w.core[2], &saved);
	feed(1, (struct clu_event){ CLU_EV_STATE, .u.state = { 2, saved.data, saved.len, false } });
	view(1);
	expect(2, "");
	clu_buf_free(&saved);
}

static void a_blind_cluster_clears_nothing(void **state)
{
	begin(MAIL);
	report(1, true, OFFLINE);
	expect(1, "");
	report(1, false, "");
	expect(1, "");
	report(3, true, "");
	expect(2, "cleared");
}

static void a_failed_delivery_passes_to_the_next_member(void **state)
{
	begin(MAIL);
	w.broken = ~0u;
	report(1, true, OFFLINE);
	pass(30);
	assert_int_equal(w.failed, NODES);
	ask(2, false, "{\"verb\":\"status\"}");
	assert_string_equal(w.answer.data, "[{\"name\":\"ops\",\"error\":\"no route\"}]");
	w.broken = ~(1u << 3);
	expect(1, "T offline");
	assert_int_equal(w.sender, 3);
	ask(2, false, "{\"verb\":\"status\"}");
	assert_string_equal(w.answer.data, "[]");
}

static void text_stays_text_and_secrets_stay_off_the_command_line(void **state)
{
	begin("<webhook name='h' url='http://h/SECRET' token='SECRET&quot;&#10;x'/>");
	report(1, true, OFFLINE);
	expect(1, "header = \"Authorization: Bearer SECRET\\\" x\"\n");
	assert_null(strstr(w.words.data, "SECRET"));
	end(state);
	begin(MAIL);
	report(1, true, PROBLEM("a\\nBcc: b", "fault", ""));
	expect(1, "Subject: [c] fault: T a?Bcc: b\n");
}

static void only_an_administrator_reports(void **state)
{
	begin(MAIL);
	ask(1, false, "{\"verb\":\"report\",\"problems\":[" OFFLINE "]}");
	assert_int_equal(w.error, -EPERM);
	ask(1, true, "{");
	assert_int_equal(w.error, -EINVAL);
	expect(0, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(one_cause_makes_one_alert_and_one_at_its_end, end),
		cmocka_unit_test_teardown(a_short_or_slight_problem_is_not_sent, end),
		cmocka_unit_test_teardown(another_sender_repeats_nothing, end),
		cmocka_unit_test_teardown(a_blind_cluster_clears_nothing, end),
		cmocka_unit_test_teardown(a_failed_delivery_passes_to_the_next_member, end),
		cmocka_unit_test_teardown(text_stays_text_and_secrets_stay_off_the_command_line, end),
		cmocka_unit_test_teardown(only_an_administrator_reports, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
