/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How many agents run at once, in which order, and what follows when none can be run; an rgmanager that hangs. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "rg_world.h"

#define MANY 24

static unsigned running(const struct world *w, const char *op, const char *key)
{
	unsigned n = 0;

	for (unsigned i = 0; i < w->n_child; i++)
		n += !strcmp(w->child[i].op, op) && (!key || !strcmp(w->child[i].key, key));
	return n;
}

/* All of them run on n2, and will have to go to n1. The last one of the document is the most important. */
static struct world *many(void)
{
	static struct clu_buf b;
	struct world *w;

	clu_buf_free(&b);
	clu_buf_str(&b, HEAD("1") "<failoverdomains><failoverdomain name=\"d\" ordered=\"1\"><failoverdomainnode name=\"n2\" "
				  "priority=\"1\"/><failoverdomainnode name=\"n1\" priority=\"2\"/></failoverdomain></failoverdomains>");
	for (unsigned i = 0; i < MANY; i++)
		clu_buf_printf(&b, "<program name=\"v%u\" domain=\"d\" priority=\"%u\"/>", i, MANY - i);
	clu_buf_str(&b, TAIL);
	w = w_new(clu_buf_text(&b));
	w_boot_all(w, 2);
	w_expect(w, "program:v0", RG_STARTED, 2);
	w->hold_children = true;
	return w;
}

static void starts_are_bounded_and_in_order(void **state)
{
	struct world *w = many();
	char key[16];

	w_crash(w, 2);
	w_fenced(w, 2, "agent");
	assert_int_equal(running(w, "start", NULL), 16);
	for (unsigned i = MANY - 16; i < MANY; i++) {
		snprintf(key, sizeof(key), "program:v%u", i);
		assert_int_equal(running(w, "start", key), 1);
	}
	/* One that takes long holds up the next ones for a second, not for ever. */
	w_time(w, 1000);
	assert_int_equal(running(w, "start", NULL), MANY);
	w_end_children(w);
	w_expect(w, "program:v0", RG_STARTED, 1);
	w_free(w);
}

static void no_room(struct world *w, int error)
{
	while (w->n_child) {
		struct clu_event ev = { .type = CLU_EV_CHILD };
		struct w_child c = w->child[--w->n_child];

		ev.u.child = (struct clu_child_end){ .id = c.id, .exit_code = -1, .start_error = error, .tail = "" };
		w_step(w, c.node, &ev);
	}
}

static void what_cannot_be_run_has_not_failed(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\" recovery=\"relocate\""));
	uint64_t op;

	w_boot_all(w, 2);
	w->hold_children = true;
	/* a check */
	w_time(w, 30000);
	assert_true(running(w, "status", NULL) == 1);
	no_room(w, -EMFILE);
	assert_int_equal(w->n_child, 0);
	w_expect(w, WEB, RG_STARTED, 1);
	w_time(w, 1000);
	assert_true(running(w, "status", NULL) == 1);
	w_end_children(w);
	/* a stop, then a start */
	op = w_op(w, 1, "relocate", WEB, 2);
	assert_int_equal(running(w, "stop", NULL), 1);
	no_room(w, -EAGAIN);
	w_time(w, 1000);
	assert_int_equal(running(w, "stop", NULL), 1);
	w_expect(w, WEB, RG_STOPPING, 1);
	while (!running(w, "start", NULL)) {
		w->hold_children = false;
		w->hold_nodes = 1u << 2;
		w_run(w);
	}
	no_room(w, -ENOMEM);
	w_expect(w, WEB, RG_STARTING, 2);
	w->hold_nodes = 0;
	w_time(w, 1000);
	assert_int_equal(w_result(w, op), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 2);
	/* What is not there has. */
	w->hold_children = true;
	op = w_op(w, 1, "relocate", WEB, 1);
	no_room(w, -ENOENT);
	w->hold_children = false;
	w_run(w);
	assert_int_equal(w_result(w, op), RG_EABORT);
	w_free(w);
}

static void checks_are_bounded_by_the_configuration(void **state)
{
	struct world *w = w_new("<cluster name=\"alpha\" config_version=\"1\"><clusternodes><clusternode name=\"n1\" nodeid=\"1\"/>"
				"</clusternodes><rm status_child_max=\"2\"><script name=\"a\" file=\"/a\"/><script name=\"b\" file=\"/b\"/>"
				"<script name=\"c\" file=\"/c\"/></rm></cluster>");

	w_up(w, 1);
	w_time(w, 6000);
	w->hold_children = true;
	w_time(w, 60000);
	assert_int_equal(running(w, "status", NULL), 2);
	w_free(w);
}

/* The lowest member speaks for all, unless it is the one. */
static void one_that_hangs_is_fenced(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));

	w_boot_all(w, 3);
	w_time(w, 120000);
	assert_int_equal(w->fence_asked, 0);
	w->hangs = 1u << 1;
	w_time(w, 29000);
	assert_int_equal(w->fence_asked, 0);
	w_time(w, 16000);
	assert_int_equal(w->fence_asked, 1u << 1);
	w_free(w);
}

/* The next check would come after half a minute. */
static void a_process_that_ends_is_checked_at_once(void **state)
{
	struct world *w = w_new(HEAD("1") "<program name=\"p\"/>" TAIL);
	struct clu_event ev = { .type = CLU_EV_DEVICE };

	w_boot_all(w, 2);
	assert_true(w->watched != 0);
	w->hold_children = true;
	ev.u.device = (struct clu_device){ .what = RG_DEVICE_DIED, .id = w->watched + 1 };
	w_step(w, 1, &ev);
	assert_int_equal(w->n_child, 0);
	ev.u.device.id = w->watched;
	w_step(w, 1, &ev);
	assert_int_equal(running(w, "status", "program:p"), 1);
	assert_int_equal(w->n_child, 1);
	w_step(w, 1, &ev);
	assert_int_equal(w->deaths_logged, 1);
	w->hold_children = false;
	w_run(w);
	w_step(w, 1, &ev);
	assert_int_equal(w->deaths_logged, 2);
	w_free(w);
}

static void an_idle_agent_is_not_run(void **state)
{
	static const char *const confs[] = { ONE(""), ONE("nfslock=\"on\"") };

	for (unsigned nfslock = 0; nfslock < 2; nfslock++) {
		struct world *w = w_new(confs[nfslock]);

		w->skip_idle_agents = true;
		w_boot_all(w, 2);
		w_expect(w, WEB, RG_STARTED, 1);
		assert_true(w_logged(w, "1 start script:web"));
		assert_int_equal(w_logged(w, "1 start " WEB), nfslock);
		w_log_reset(w);
		assert_int_equal(w_result(w, w_op(w, 1, "disable", WEB, 0)), 0);
		assert_true(w_logged(w, "1 stop script:web"));
		assert_int_equal(w_logged(w, "1 stop " WEB), nfslock);
		w_free(w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(starts_are_bounded_and_in_order),
		cmocka_unit_test(what_cannot_be_run_has_not_failed),
		cmocka_unit_test(checks_are_bounded_by_the_configuration),
		cmocka_unit_test(an_idle_agent_is_not_run),
		cmocka_unit_test(one_that_hangs_is_fenced),
		cmocka_unit_test(a_process_that_ends_is_checked_at_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
