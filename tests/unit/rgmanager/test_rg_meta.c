/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

#include "rg_agent_env.h"
#include "rg_catalogue.h"

static int parse(const char *text, struct rg_meta **ret)
{
	struct clu_buf errs = CLU_BUF_INIT;
	int r = rg_meta_parse(text, strlen(text), "/agents/x", ret, &errs);

	assert_true(r == 0 || errs.len > 0);
	clu_buf_free(&errs);
	return r;
}

static void durations(void **state)
{
	static const struct { const char *text; uint32_t s; } t[] = {
		{ "30", 30 }, { "30s", 30 }, { "1m", 60 }, { "1h30m", 5400 }, { "2D", 172800 }, { "1w", 604800 }, { "", 0 },
		{ "x", 0 }, { "-1", 0 }, { "5q", 0 }, { "99999999999999999999", 0 }, { "200y", 0 }, { "1m5", 65 },
	};

	for (unsigned i = 0; i < sizeof(t) / sizeof(t[0]); i++)
		assert_int_equal(rg_meta_seconds(t[i].text), t[i].s);
	assert_int_equal(rg_meta_seconds(NULL), 0);
}

static void a_whole_agent(void **state)
{
	struct rg_meta *m = NULL;

	assert_int_equal(parse("<resource-agent name=\"nfsserver\"><parameters>"
		"<parameter name=\"path\" inherit=\"mountpoint\"><content default=\"ignored\"/></parameter>"
		"<parameter name=\"name\" primary=\"1\"/><parameter name=\"port\" reconfig=\"yes\"><content default=\"7\"/></parameter>"
		"</parameters><actions><action name=\"start\" timeout=\"1m\"/><action name=\"status\" depth=\"10\" interval=\"0\"/>"
		"</actions><special tag=\"other\"/><special tag=\"rgmanager\"><attributes maxinstances=\"1\" init_on_add=\"0\"/>"
		"<child type=\"ip\" start=\"2\" stop=\"1\"/><child type=\"nfsexport\" forbid=\"1\"/><child type=\"fs\" start=\"101\"/>"
		"</special></resource-agent>", &m), 0);
	assert_string_equal(m->type, "nfsserver");
	/* The primary one comes first. */
	assert_string_equal(m->params[0].name, "name");
	assert_null(rg_meta_param(m, "path")->def);
	assert_string_equal(rg_meta_param(m, "path")->inherit, "mountpoint");
	assert_true(rg_meta_param(m, "port")->reconfig);
	assert_string_equal(rg_meta_param(m, "port")->def, "7");
	assert_int_equal(m->actions[0].timeout_s, 60);
	assert_int_equal(m->actions[1].depth, 10);
	assert_int_equal(m->actions[1].interval_s, 1);
	assert_int_equal(m->maxinstances, 1);
	assert_false(m->init_on_add);
	assert_true(m->destroy_on_delete);
	assert_int_equal(rg_meta_child(m, "ip")->start, 2);
	assert_true(rg_meta_child(m, "nfsexport")->forbid);
	assert_int_equal(rg_meta_child(m, "fs")->start, 0);
	assert_null(rg_meta_child(m, "script"));
	assert_false(m->ocf);
	rg_meta_free(m);
}

static void plain_ocf(void **state)
{
	struct rg_meta *m = NULL;

	assert_int_equal(parse("<?xml version=\"1.0\"?><!DOCTYPE resource-agent SYSTEM \"ra-api-1.dtd\">"
		"<resource-agent name=\"Dummy\" version=\"1.0\"><parameters><parameter name=\"state\" unique=\"1\"/></parameters>"
		"<actions><action name=\"start\" timeout=\"20s\"/><action name=\"monitor\" timeout=\"20s\" interval=\"10s\" depth=\"0\"/>"
		"</actions></resource-agent>", &m), 0);
	assert_true(m->ocf);
	assert_int_equal(m->n_children, 0);
	rg_meta_free(m);
}

/* An agent that lists `status` and `monitor`, has parameters called like attributes of <ocf>, and defaults. */
static void an_ocf_agent_as_an_element(void **state)
{
	struct rg_meta *m = NULL;

	assert_int_equal(parse("<resource-agent name=\"dnsupdate\"><parameters>"
		"<parameter name=\"hostname\" unique=\"1\" required=\"1\"><content default=\"\"/></parameter>"
		"<parameter name=\"type\" required=\"1\"><content default=\"A\"/></parameter><parameter name=\"name\"/></parameters><actions>"
		"<action name=\"status\" interval=\"10s\"/><action name=\"monitor\" depth=\"0\" timeout=\"30s\"/>"
		"<action name=\"monitor\" depth=\"20\" interval=\"30s\"/><action name=\"monitor\" role=\"Promoted\" depth=\"0\" interval=\"9s\"/></actions>"
		"</resource-agent>", &m), 0);
	assert_int_equal(rg_meta_as_element(m), 0);
	assert_true(m->ocf);
	assert_string_equal(m->type, "ocf");
	assert_string_equal(m->params[0].name, "name");
	assert_true(m->params[0].primary);
	assert_null(m->params[0].as);		/* the agent has such a parameter too */
	assert_string_equal(rg_meta_param(m, "type")->as, "");
	assert_string_equal(rg_meta_param(m, "agent_type")->as, "type");
	assert_null(rg_meta_param(m, "agent_type")->def);
	assert_false(rg_meta_param(m, "agent_type")->required);
	assert_true(rg_meta_param(m, "hostname")->required);
	assert_int_equal(m->n_params, 5);
	assert_int_equal(m->n_actions, 3);
	assert_int_equal(m->actions[1].interval_s, 10);
	assert_int_equal(m->actions[2].interval_s, 0);
	rg_meta_free(m);
}

/* Each type of the catalogue is a resource as any: something identifies it, and no two attributes become one parameter. */
static void the_catalogue(void **state)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *schema = NULL;
	const struct clu_node *fs;
	struct rg_meta *m = NULL;
	unsigned n = 0;

	assert_int_equal(clu_conf_load(SRCDIR "/conf/cluster.rng", &schema, &errs), 0);
	assert_null(rg_catalogue_find(schema, "ip"));
	for (const struct clu_node *d = clu_node_child(clu_conf_root(schema), "define"); d; d = clu_node_next(d, "define")) {
		const struct clu_node *e = clu_node_child(d, "element");

		if (!e || !clu_node_attr(e, "agent"))
			continue;
		n++;
		assert_int_equal(parse("<resource-agent name=\"X\"><actions><action name=\"monitor\"/></actions></resource-agent>", &m), 0);
		assert_int_equal(rg_catalogue_apply(e, m), 0);
		assert_string_equal(m->type, clu_node_attr(e, "name"));
		assert_true(m->params[0].primary);
		assert_true(m->ocf);
		assert_int_equal(m->actions[0].interval_s, 10);
		for (unsigned i = 0; i < m->n_params; i++)
			for (unsigned k = 0; k < i; k++)
				assert_string_not_equal(m->params[i].as ? m->params[i].as : m->params[i].name,
					m->params[k].as ? m->params[k].as : m->params[k].name);
		m = rg_meta_free(m);
	}
	assert_true(n > 5);
	fs = rg_catalogue_find(schema, "fs");
	assert_int_equal(parse("<resource-agent name=\"Filesystem\"/>", &m), 0);
	assert_int_equal(rg_catalogue_apply(fs, m), 0);
	assert_true(rg_meta_param(m, "mountpoint")->required);
	assert_true(rg_meta_param(m, "device")->unique);
	assert_string_equal(rg_meta_param(m, "force_unmount")->def, "0");
	assert_null(rg_meta_param(m, "use_findmnt"));
	assert_non_null(rg_meta_param(m, "quick_status"));
	assert_int_equal(m->actions[m->n_actions - 1].depth, 20);
	assert_int_equal(m->actions[m->n_actions - 1].interval_s, 60);
	assert_int_equal(m->maxinstances, 1);
	assert_int_equal(rg_meta_child(m, "nfsexport")->start, 3);
	assert_int_equal(rg_meta_child(m, "nfsexport")->stop, 1);
	rg_meta_free(m);
	clu_conf_unref(schema);
	clu_buf_free(&errs);
}

static void waits_lengthen_a_deadline_and_never_shorten_it(void **state)
{
	struct rg_meta_param params[] = { { .name = (char *)"startup_wait" }, { .name = (char *)"shutdown_wait" } };
	struct rg_value values[] = { { params[0].name, (char *)"900", true }, { params[1].name, (char *)"5", true } };
	struct rg_meta meta = { .params = params, .n_params = 2 };
	struct rg_inst i = { .meta = &meta, .type = clu_res_type("mysql", NULL), .values = values };
	struct rg_meta_action start = { .name = (char *)"start", .timeout_s = 100 };
	struct rg_meta_action stop = { .name = (char *)"stop", .timeout_s = 100 };

	assert_int_equal(rg_agent_deadline_ms(&i, &start, false), 940000);
	assert_int_equal(rg_agent_deadline_ms(&i, &stop, false), 300000);
	values[1].value = (char *)"600";
	i.enforce_timeouts = true;
	assert_int_equal(rg_agent_deadline_ms(&i, &stop, false), 640000);
}

static void refused(void **state)
{
	static const char *const bad[] = {
		"", "no xml", "<agent name=\"x\"/>", "<resource-agent/>",
		"<resource-agent name=\"x\"><parameters><parameter/></parameters></resource-agent>",
		"<resource-agent name=\"x\"><parameters><parameter name=\"a\" primary=\"1\"/><parameter name=\"b\" primary=\"1\"/>"
		"</parameters></resource-agent>",
		"<resource-agent name=\"x\"><parameters><parameter name=\"a\" unique=\"1\" inherit=\"b\"/></parameters></resource-agent>",
	};
	struct rg_meta *m = NULL;

	for (unsigned i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_int_equal(parse(bad[i], &m), -EBADMSG);
	assert_null(m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(durations), cmocka_unit_test(a_whole_agent), cmocka_unit_test(plain_ocf),
		cmocka_unit_test(an_ocf_agent_as_an_element), cmocka_unit_test(the_catalogue),
		cmocka_unit_test(waits_lengthen_a_deadline_and_never_shorten_it), cmocka_unit_test(refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
