/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * From cluster.conf to a tree, its order of operations and the difference of two
 * versions. Golden: tests/golden/rg/NAME.conf -> NAME.expected; set REGEN=1 to
 * write the expected files anew (and look at the difference).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "rg_delta.h"
#include "rg_world.h"

static struct clu_conf *parse(const char *text)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *c = NULL;

	if (clu_conf_parse(text, strlen(text), "cluster.conf", &c, &errs) < 0)
		fail_msg("%s", clu_buf_text(&errs));
	clu_buf_free(&errs);
	return c;
}

static struct rg_inst *tree_of(struct rg_rm *rm, const char *name, struct clu_buf *findings)
{
	struct rg_registry reg = w_registry();
	struct rg_inst *root = NULL;

	assert_non_null(rg_rm_policy(rm, name));
	(void)rg_tree_build(rg_rm_policy(rm, name), &reg, &root, findings, NULL);
	return root;
}

static void print_plan(const char *title, const struct rg_plan *p, struct clu_buf *ret)
{
	clu_buf_printf(ret, "%s:", title);
	for (unsigned i = 0; i < p->n; i++)
		clu_buf_printf(ret, " %s:%s", rg_step_name(p->steps[i].kind), p->steps[i].inst->key);
	clu_buf_str(ret, "\n");
}

static void describe(const char *text, struct clu_buf *ret)
{
	struct clu_conf *conf = parse(text);
	struct rg_rm *rm = NULL;

	assert_int_equal(rg_rm_read(conf, &rm, ret), 0);
	for (unsigned i = 0; i < rm->n_policies; i++) {
		struct rg_inst *root = tree_of(rm, rm->policies[i].name, ret);
		struct rg_plan start = { 0 }, stop = { 0 };

		if (!root) {
			clu_buf_printf(ret, "%s cannot be built\n", rm->policies[i].name);
			continue;
		}
		rg_tree_print(root, ret);
		rg_plan_start(&start, root);
		rg_plan_stop(&stop, root);
		print_plan("start", &start, ret);
		print_plan("stop", &stop, ret);
		rg_plan_free(&start);
		rg_plan_free(&stop);
		rg_tree_free(root);
	}
	rg_rm_free(rm);
	clu_conf_unref(conf);
}

static char *slurp(const char *path)
{
	FILE *f = fopen(path, "r");
	struct clu_buf b = CLU_BUF_INIT;
	char piece[4096];
	size_t n;

	if (!f)
		return NULL;
	while ((n = fread(piece, 1, sizeof(piece), f)) > 0)
		clu_buf_append(&b, piece, n);
	fclose(f);
	clu_buf_str(&b, "");
	return b.data;
}

static void golden(void **state)
{
	static const char *const names[] = { "nested", "faults", "inherit", "unlevelled", "sample" };

	for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		char path[512], *conf, *want;
		struct clu_buf got = CLU_BUF_INIT;

		snprintf(path, sizeof(path), "%s/%s.conf", GOLDEN_DIR, names[i]);
		conf = slurp(path);
		if (!conf)
			fail_msg("%s is missing", path);
		describe(conf, &got);
		snprintf(path, sizeof(path), "%s/%s.expected", GOLDEN_DIR, names[i]);
		if (getenv("REGEN")) {
			FILE *f = fopen(path, "w");

			assert_non_null(f);
			fputs(clu_buf_text(&got), f);
			fclose(f);
		}
		want = slurp(path);
		if (!want || strcmp(want, clu_buf_text(&got)) != 0)
			fail_msg("%s: expected\n%s\ngot\n%s", names[i], want ? want : "(no file)", clu_buf_text(&got));
		free(conf);
		free(want);
		clu_buf_free(&got);
	}
}

#define RM(inside) "<cluster name=\"a\" config_version=\"1\"><clusternodes/><rm>" inside "</rm></cluster>"

static enum rg_delta_kind delta_of(const char *name, const char *old_text, const char *new_text, struct clu_buf *ret)
{
	struct clu_conf *c[2] = { parse(old_text), parse(new_text) };
	struct rg_rm *rm[2] = { NULL, NULL };
	struct rg_inst *root[2];
	struct rg_plan down = { 0 }, up = { 0 };
	enum rg_delta_kind kind;

	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(rg_rm_read(c[i], &rm[i], ret), 0);
		root[i] = tree_of(rm[i], name, ret);
	}
	for (struct rg_inst *i = root[0]; i; i = rg_inst_walk(root[0], i))
		i->state = RG_I_STARTED;
	kind = rg_delta(root[0], root[1], &down, &up);
	print_plan("down", &down, ret);
	print_plan("up", &up, ret);
	for (struct rg_inst *i = root[1]; i; i = rg_inst_walk(root[1], i))
		if (kind != RG_WHOLE && !i->need_start)
			assert_true(i->state == RG_I_STARTED || (i->parent && i->parent->need_start));
	rg_plan_free(&down);
	rg_plan_free(&up);
	for (unsigned i = 0; i < 2; i++) {
		rg_tree_free(root[i]);
		rg_rm_free(rm[i]);
		clu_conf_unref(c[i]);
	}
	return kind;
}

static enum rg_delta_kind delta(const char *old_text, const char *new_text, struct clu_buf *ret)
{
	return delta_of("service:s", old_text, new_text, ret);
}

/* A tree that was the new one in one change is the old one in the next: what that had marked must not count again. */
static void a_second_change_stops_what_it_takes_away(void **state)
{
	static const char *const texts[] = {
		RM("<service name=\"s\"/>"),
		RM("<service name=\"s\"><fs name=\"f\" mountpoint=\"/f\"><script name=\"c\" file=\"/c\"/></fs></service>"),
		RM("<service name=\"s\"><fs name=\"f\" mountpoint=\"/f\"/></service>"),
	};
	struct clu_buf b = CLU_BUF_INIT;
	struct clu_conf *c[3];
	struct rg_rm *rm[3] = { NULL, NULL, NULL };
	struct rg_inst *root[3];

	for (unsigned i = 0; i < 3; i++) {
		c[i] = parse(texts[i]);
		assert_int_equal(rg_rm_read(c[i], &rm[i], &b), 0);
		root[i] = tree_of(rm[i], "service:s", &b);
	}
	for (unsigned i = 0; i < 2; i++) {
		struct rg_plan down = { 0 }, up = { 0 };

		for (struct rg_inst *k = root[i]; k; k = rg_inst_walk(root[i], k))
			k->state = RG_I_STARTED;
		assert_int_equal(rg_delta(root[i], root[i + 1], &down, &up), RG_PARTS);
		assert_int_equal(down.n, i);
		assert_int_equal(up.n, i ? 0 : 2);
		rg_plan_free(&down);
		rg_plan_free(&up);
	}
	for (unsigned i = 0; i < 3; i++) {
		rg_tree_free(root[i]);
		rg_rm_free(rm[i]);
		clu_conf_unref(c[i]);
	}
	clu_buf_free(&b);
}

#define FS "<fs name=\"f\" mountpoint=\"/f\">"

#define E_A "<script ref=\"e\"><script name=\"a\" file=\"/a\"/></script>"
#define E_B "<script ref=\"e\"><script name=\"b\" file=\"/b\"/></script>"
#define TWICE(inside) RM("<resources><script name=\"e\" file=\"/e\"/></resources><service name=\"s\">" inside "</service>")

static void a_change_restarts_what_starts_later(void **state)
{
	static const struct { const char *old, *now; enum rg_delta_kind kind; const char *plan; } cases[] = {
		{ RM("<service name=\"s\"/>"), RM("<service name=\"s\"/>"), RG_SAME, "down:\nup:\n" },
		/* Other order of siblings is no change. */
		{ RM("<service name=\"s\"><ip address=\"1\"/><ip address=\"2\"/></service>"),
			RM("<service name=\"s\"><ip address=\"2\"/><ip address=\"1\"/></service>"), RG_SAME, "down:\nup:\n" },
		/* Reconfigurable attributes, also when they come anew. */
		{ RM("<service name=\"s\"/>"), RM("<service name=\"s\" domain=\"d\" recovery=\"disable\"/>"), RG_PARTS,
			"down:\nup: reconfig:service:s\n" },
		{ RM("<service name=\"s\"/>"), RM("<service name=\"s\" nfslock=\"1\"/>"), RG_WHOLE, "down:\nup:\n" },
		{ RM("<service name=\"s\">" FS "</fs></service>"),
			RM("<service name=\"s\">" FS "<script name=\"x\" file=\"/x\"/></fs></service>"), RG_PARTS,
			"down:\nup: start:script:x\n" },
		{ RM("<service name=\"s\">" FS "<script name=\"x\" file=\"/x\"/></fs><ip address=\"1\"/></service>"),
			RM("<service name=\"s\"><fs name=\"f\" mountpoint=\"/g\"><script name=\"x\" file=\"/x\"/></fs>"
				"<ip address=\"1\"/></service>"), RG_PARTS,
			"down: stop:ip:1 stop:script:x stop:fs:f\nup: start:fs:f start:script:x start:ip:1\n" },
		{ RM("<service name=\"s\"><ip address=\"1\"/><script name=\"x\" file=\"/x\"/></service>"),
			RM("<service name=\"s\"><ip address=\"2\"/><script name=\"x\" file=\"/x\"/></service>"), RG_PARTS,
			"down: stop:script:x stop:ip:1\nup: start:ip:2 start:script:x\n" },
		/* One resource in two places: what stands below tells them apart. */
		{ TWICE(E_A E_B), TWICE(E_A E_B), RG_SAME, "down:\nup:\n" },
		{ TWICE(E_A E_B), TWICE(E_B E_A), RG_SAME, "down:\nup:\n" },
		{ TWICE(E_A E_B), TWICE(E_A), RG_PARTS, "down: stop:script:b stop:script:e\nup:\n" },
		{ TWICE(E_A E_B), TWICE(E_B), RG_PARTS,
			"down: stop:script:b stop:script:e stop:script:a stop:script:e\nup: start:script:e start:script:b\n" },
		{ TWICE(E_B), TWICE(E_A E_B), RG_PARTS, "down:\nup: start:script:e start:script:a\n" },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct clu_buf b = CLU_BUF_INIT;

		clu_buf_str(&b, "");
		assert_int_equal(delta(cases[i].old, cases[i].now, &b), cases[i].kind);
		/* The domain that does not exist is a finding in front of it. */
		if (!strstr(clu_buf_text(&b), cases[i].plan))
			fail_msg("case %u: %s", i, clu_buf_text(&b));
		clu_buf_free(&b);
	}
}

/* What runs in a guest cares for nothing that its <vm> says. */
static void a_changed_guest_runs_on(void **state)
{
	struct clu_buf b = CLU_BUF_INIT;

	assert_int_equal(delta_of("vm:g", RM("<vm name=\"g\" path=\"/a\"/>"), RM("<vm name=\"g\" path=\"/b\"/>"), &b), RG_SAME);
	assert_string_equal(clu_buf_text(&b), "down:\nup:\n");
	clu_buf_free(&b);
}

/* One address must not be set twice: the second resource is no part of any tree, and that is said. */
static void what_must_be_unique_is_there_once(void **state)
{
	static const struct { const char *text, *part; } cases[] = {
		{ RM("<service name=\"a\"><ip address=\"1\"/></service><service name=\"b\"><ip address=\"1\"/></service>"), "address" },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct clu_buf b = CLU_BUF_INIT;
		struct clu_conf *c = parse(cases[i].text);
		struct rg_registry reg = w_registry();
		struct rg_rm *rm = NULL;
		struct rg_gaps gaps = { .plain = NULL };

		assert_int_equal(rg_rm_read(c, &rm, &b), 0);
		for (const char *name = "a"; name; name = *name == 'a' ? "b" : NULL) {
			char full[] = "service:?";
			struct rg_inst *root = NULL;

			full[8] = *name;
			assert_int_equal(rg_tree_build(rg_rm_policy(rm, full), &reg, &root, &b, &gaps), 0);
			assert_string_equal(gaps.agent, "");
			if (*name == 'a')
				assert_non_null(root->child);
			else
				assert_null(root->child);
			assert_int_equal(strstr(gaps.part, cases[i].part) != NULL, *name == 'b');
			rg_tree_free(root);
		}
		rg_rm_free(rm);
		clu_conf_unref(c);
		clu_buf_free(&b);
	}
}

/* Of one name, or of one file, and yet two: no service loses any. */
static void resources_of_one_name_run_side_by_side(void **state)
{
	static const char *const cases[] = {
		RM("<service name=\"a\"><script name=\"x\" file=\"/1\"/></service><service name=\"b\"><script name=\"x\" file=\"/2\"/>"
		   "</service>"),
		RM("<service name=\"a\"><script name=\"x\" file=\"/1\"/></service><service name=\"b\"><script name=\"y\" file=\"/1\"/>"
		   "</service>"),
		RM("<resources><script name=\"x\" file=\"/1\"/></resources><service name=\"a\"><script ref=\"x\"/></service>"
		   "<service name=\"b\"><script name=\"x\" file=\"/2\"/></service>"),
		RM("<service name='a'><clusterfs name='x' mountpoint='/1'/></service>"
		   "<service name='b'><clusterfs name='x' mountpoint='/2'/></service>"),
		/* Nobody mounts the one in <resources>. */
		RM("<resources><fs name=\"x\" mountpoint=\"/1\"/></resources><service name=\"a\"><fs name=\"y\" mountpoint=\"/1\"/></service>"
		   "<service name=\"b\"><script name=\"x\" file=\"/2\"/></service>"),
		RM("<service name=\"a\"/><service name=\"b\"><script name=\"x\" file=\"/1\"/><script name=\"x\" file=\"/2\"/></service>"),
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct clu_conf *c = parse(cases[i]);
		struct clu_buf b = CLU_BUF_INIT;
		struct rg_rm *rm = NULL;
		unsigned n = 0;

		assert_int_equal(rg_rm_read(c, &rm, &b), 0);
		for (unsigned k = 0; k < 2; k++) {
			struct rg_inst *root = tree_of(rm, k ? "service:b" : "service:a", &b);

			for (struct rg_inst *x = root->child; x; x = x->next)
				n++;
			rg_tree_free(root);
		}
		assert_int_equal(n, 2);
		assert_string_equal(clu_buf_text(&b), "");
		rg_rm_free(rm);
		clu_conf_unref(c);
		clu_buf_free(&b);
	}
}

static void windows_forget(void **state)
{
	struct rg_window w = { .max = 2, .expire_s = 10 };

	assert_false(rg_window_exceeded(&w, 1000));
	rg_window_add(&w, 1000);
	assert_false(rg_window_exceeded(&w, 2000));
	rg_window_add(&w, 2000);
	assert_true(rg_window_exceeded(&w, 10999));
	assert_false(rg_window_exceeded(&w, 11000));
	w = (struct rg_window){ .max = 100, .expire_s = 10 };
	for (uint64_t ms = 0; ms < 100; ms++) {
		assert_false(rg_window_exceeded(&w, ms));
		rg_window_add(&w, ms);
	}
	assert_true(rg_window_exceeded(&w, 9999));
	assert_false(rg_window_exceeded(&w, 10000));
	w = (struct rg_window){ .max = 1, .expire_s = 0 };
	rg_window_add(&w, 1);
	assert_true(rg_window_exceeded(&w, UINT64_MAX));
	w.max = 0;
	assert_false(rg_window_exceeded(&w, 2));
}

static void actions_are_overridden(void **state)
{
	struct clu_conf *c = parse(RM("<service name=\"s\"><ip address=\"1\"><action name=\"status\" depth=\"*\" interval=\"7\"/>"
		"<action name=\"status\" depth=\"10\" timeout=\"3\"/><action name=\"status\" depth=\"20\" interval=\"1m\" timeout=\"5\"/>"
		"</ip></service>"));
	struct clu_buf b = CLU_BUF_INIT;
	struct rg_rm *rm = NULL;
	struct rg_inst *root;
	const unsigned *index;

	assert_int_equal(rg_rm_read(c, &rm, &b), 0);
	root = tree_of(rm, "service:s", &b);
	assert_int_equal(root->child->n_checks, 3);
	index = root->child->checks;
	assert_int_equal(root->child->actions[index[0]].interval_s, 7);
	assert_int_equal(root->child->actions[index[1]].interval_s, 7);
	assert_int_equal(root->child->actions[index[1]].timeout_s, 3);
	assert_int_equal(root->child->actions[index[2]].interval_s, 60);
	assert_int_equal(root->child->actions[index[2]].depth, 20);
	rg_tree_free(root);
	rg_rm_free(rm);
	clu_conf_unref(c);
	clu_buf_free(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(golden),
		cmocka_unit_test(a_second_change_stops_what_it_takes_away), cmocka_unit_test(a_change_restarts_what_starts_later),
		cmocka_unit_test(a_changed_guest_runs_on), cmocka_unit_test(what_must_be_unique_is_there_once),
		cmocka_unit_test(resources_of_one_name_run_side_by_side),
		cmocka_unit_test(windows_forget),
		cmocka_unit_test(actions_are_overridden),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
