/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the cluster.conf as the daemons would, and what is known of its agents. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ccsd_validate.h"
#include "clu_path.h"
#include "clu_store.h"
#include "rg_sim.h"

static int load_document(struct rgsim *s)
{
	struct clu_buf path = CLU_BUF_INIT, why = CLU_BUF_INIT, data = CLU_BUF_INIT;
	int r;

	clu_buf_printf(&path, "%s/cluster.rng", clu_path(CLU_PATH_DATA));
	if (ccsd_schema_load(clu_buf_text(&path), &s->schema, &why) == 0)
		ccsd_schema_agents(s->schema, ccsd_agent_installed);
	else
		clu_buf_str(&s->assumed, "the configuration is valid: the schema to check it with is not installed here\n");
	clu_buf_free(&why);
	r = clu_store_read(s->opt.conf, CLU_CONF_MAX_BYTES, &data);
	if (r < 0)
		clu_buf_printf(&why, "%s: cannot be read: %s\n", s->opt.conf, strerror(-r));
	else if (s->schema)
		r = ccsd_validate(s->schema, data.data, data.len, s->opt.conf, CCSD_IN_PLACE, &s->conf, &why);
	else
		r = clu_conf_parse(data.data ? data.data : "", data.len, s->opt.conf, &s->conf, &why);
	fputs(clu_buf_text(&why), stderr);
	clu_buf_free(&why);
	clu_buf_free(&path);
	clu_buf_free(&data);
	return r < 0 ? 1 : 0;
}

/* What cman_tool would tell corosync: votes, times, and every fault with its line. */
static int load_plan(struct rgsim *s)
{
	struct clu_buf errs = CLU_BUF_INIT, warns = CLU_BUF_INIT;
	struct clu_conf_node node[SIM_MAX_NODES + 1];
	unsigned n = clu_conf_nodes(s->conf, node, SIM_MAX_NODES + 1);
	struct cman_plan_in in = { .conf = s->conf, .own_name = n ? node[0].name : "", .over = CMAN_NO_OVERRIDES,
		.default_keyfile = "/key", .default_logfile = "/log" };
	int faults;

	if (n > SIM_MAX_NODES) {
		fprintf(stderr, "rg_test: %s: more than %d nodes: too many for a simulation\n", s->opt.conf, SIM_MAX_NODES);
		return 1;
	}
	faults = cman_plan_make(&in, &s->plan, &errs, &warns);
	fputs(clu_buf_text(&errs), stderr);
	fputs(clu_buf_text(&warns), stderr);
	clu_buf_free(&errs);
	clu_buf_free(&warns);
	return faults ? 1 : 0;
}

static void load_times(struct rgsim *s)
{
	const struct clu_node *root = clu_conf_root(s->conf);
	const char *consensus = clu_node_attr(clu_node_child(root, "totem"), "consensus");

	s->consensus_ms = consensus ? (uint32_t)strtoul(consensus, NULL, 10) : s->plan.token_ms + s->plan.token_ms / 5;
}

/* Every agent is asked for now, so that what is missing is said in the beginning. */
static void find_agents(struct rgsim *s)
{
	struct clu_buf findings = CLU_BUF_INIT;
	struct rg_registry reg = { rgsim_lookup, s };

	for (unsigned i = 0; i < s->rm->n_policies; i++) {
		struct rg_inst *root = NULL;

		(void)rg_tree_build(&s->rm->policies[i], &reg, &root, &findings, NULL);
		rg_tree_free(root);
	}
	fputs(clu_buf_text(&findings), stderr);
	clu_buf_free(&findings);
}

int rgsim_conf_load(struct rgsim *s)
{
	struct clu_buf findings = CLU_BUF_INIT;
	int r = load_document(s);

	if (r == 0)
		r = load_plan(s);
	if (r)
		return r;
	load_times(s);
	if (rg_rm_read(s->conf, &s->rm, &findings) < 0)
		abort();
	fputs(clu_buf_text(&findings), stderr);
	clu_buf_free(&findings);
	rgsim_world_make(s);
	find_agents(s);
	if (s->rm->replicated)
		clu_buf_str(&s->assumed, "all copies of replicated services are in sync at first, and no standby lags\n");
	return 0;
}

const struct rg_meta *rgsim_lookup(void *ctx, const char *type, const char **why)
{
	struct rgsim *s = ctx;
	unsigned known = s->agents.n_made;
	const struct rg_meta *m;

	s->agents.conf[0] = s->conf;
	m = rg_assumed_lookup(&s->agents, type, why);
	if (s->agents.n_made > known)
		clu_buf_printf(&s->assumed, !strcmp(m->type, "service") ? "the resource agent \"%s\" is not installed here: the usual one is taken\n" :
			"the resource agent \"%s\" is not installed here: as it is this node can run no service with it; all nodes are "
			"taken to have one that starts, stops, and is checked every 30 s\n", m->type);
	return m;
}
