/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the validator warns of, among it times that do not fit together; and times that are allowed, and cost nodes. */
#include "config.h"

#include "cman_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin_json.h"
#include "ccs_model.h"
#include "ccs_rehearsal.h"
#include "ccsd_validate.h"
#include "clu_finding.h"
#include "clu_path.h"
#include "cman_check_install.h"

#define MAX_FINDINGS 50
#define SHORT_TOKEN_MS 1000
#define SHORT_JOIN_S 6

static const char *part_of(const struct ccsd_finding *f)
{
	static const struct {
		const char *id, *part;
	} parts[] = {
		{ "times", "times" },
		{ "no-fencing", "fence" },
		{ "same-target", "fence" },
		{ "empty-method", "fence" },
		{ "no-agent", "agents" },
	};

	for (unsigned i = 0; i < sizeof(parts) / sizeof(parts[0]); i++)
		if (!strcmp(f->id, parts[i].id))
			return parts[i].part;
	return "config";
}

static void add_finding(const struct ccsd_finding *f, struct cman_findings *ret)
{
	bool lacks_agent = !strcmp(f->id, "no-agent"), is_fence = !strcmp(clu_node_name(f->node), "fencedevice");
	const char *package = NULL;
	json_t *found;

	/* A reader gets the version in force without its passwords. */
	if (geteuid() && !strcmp(f->id, "hidden-value"))
		return;
	found = ccs_model_finding(f);
	cman_check_add(ret, part_of(f), f->severity == CCSD_ERROR ? CMAN_FAULT : CMAN_DOUBT, NULL, "line %d: %s", f->line,
		text_of(found, "cause"));
	if (lacks_agent && f->severity == CCSD_WARNING)
		package = clu_path_agent_package(is_fence ? "fence" : "resource", clu_node_attr(f->node, "agent"));
	if (package) {
		cman_check_remedy(ret, "%s%s", cman_install_remedy("", package),
			is_fence ? "" : ", or copy the agent to /usr/share/cluster on every node");
		json_array_clear(GET(found, "actions"));
		clu_finding_action(found, CLU_DO_INSTALL, package);
	} else if (lacks_agent && *text_of(found, "remedy")) {
		cman_check_remedy(ret, "%s", text_of(found, "remedy"));
	} else {
		cman_check_remedy(ret, "ccs_tool edit: %s", *text_of(found, "remedy") ? text_of(found, "remedy") : "correct it");
	}
	cman_check_origin(ret, found);
	json_decref(found);
}

static void check_delays(const struct clu_conf *conf, struct cman_findings *ret)
{
	const struct clu_node *root = clu_conf_root(conf), *totem = clu_node_child(root, "totem");
	const char *token = clu_node_attr(totem, "token"), *join = clu_node_attr(clu_node_child(root, "fence_daemon"), "post_join_delay");

	if (token && strtoul(token, NULL, 10) < SHORT_TOKEN_MS)
		cman_check_add(ret, "times", CMAN_DOUBT, "ccs_tool edit: set token in <totem> to 3000 or more",
			"token is %.10s ms: a node that stands still for a moment, as virtual machines do, is fenced", token);
	if (join && *join != '-' && strtoul(join, NULL, 10) < SHORT_JOIN_S)
		cman_check_add(ret, "times", CMAN_DOUBT, "ccs_tool edit: set post_join_delay in <fence_daemon> to 20 or more",
			"post_join_delay is %.10s s: when all machines get power at once, a slow one is fenced while it boots", join);
}

static void check_quorum(const struct clu_conf *conf, struct cman_findings *ret)
{
	struct ccs_rehearsal r;

	ccs_rehearse(conf, conf, ccs_no_members, &r);
	if (r.after.n_members > 1 && r.after.n_vital == r.after.n_members)
		cman_check_add(ret, "config", CMAN_DOUBT,
			"ccs_tool edit: add a quorum device; or, for two nodes with power fencing, <cman two_node=\"1\" expected_votes=\"1\"/>",
			"quorum needs %u of %u votes: the loss of any node stops every service", r.after.quorum, r.after.expected);
}

static void add_changes(const struct ccsd_findings *all, enum cman_verdict verdict, struct cman_findings *ret)
{
	for (unsigned i = 0; i < all->n; i++)
		if (!strcmp(all->list[i].id, CCSD_CHANGED))
			cman_check_add(ret, "changes", verdict, NULL, "cluster.conf:%d: %s.", all->list[i].line,
				all->list[i].text);
	if (all->n_by[CCSD_NOTE] > all->max)
		cman_check_add(ret, "changes", verdict, "ccs_config_validate -v lists them all", "there may be further changes");
}

void cman_check_conf(const struct clu_conf *conf, const enum cman_verdict *of_changes, struct cman_findings *ret)
{
	struct clu_buf path = CLU_BUF_INIT, why = CLU_BUF_INIT;
	struct ccsd_schema *schema = NULL;
	struct ccsd_report report;
	unsigned begin = ret->n;
	size_t len;
	const void *data = clu_conf_bytes(conf, &len);

	clu_buf_printf(&path, "%s/cluster.rng", clu_path(CLU_PATH_DATA));
	if (ccsd_schema_load(clu_buf_text(&path), &schema, &why) < 0) {
		cman_check_add(ret, "config", CMAN_UNSURE, "install Hawser again", "%.*s",
			(int)strcspn(clu_buf_text(&why), "\n"),
			clu_buf_text(&why));
	} else {
		ccsd_schema_agents(schema, ccsd_agent_installed);
		ccsd_schema_read_agents(schema, ccsd_agent_metadata);
		(void)ccsd_check(schema, data, len, "cluster.conf", CCSD_IN_PLACE, MAX_FINDINGS, &report);
		for (unsigned i = 0; i < report.findings.n; i++)
			if (report.findings.list[i].severity != CCSD_NOTE && report.findings.list[i].node)
				add_finding(&report.findings.list[i], ret);
		if (of_changes)
			add_changes(&report.findings, *of_changes, ret);
		ccsd_report_free(&report);
	}
	check_delays(conf, ret);
	if (ret->n == begin)
		cman_check_add(ret, "times", CMAN_FINE, NULL, "the times fit together");
	check_quorum(conf, ret);
	ccsd_schema_free(schema);
	clu_buf_free(&path);
	clu_buf_free(&why);
}
