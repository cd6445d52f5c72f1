/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Probes the services of a draft on this node, with the questions that rgmanager asks before a start. */
#include "config.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_capture.h"
#include "clu_finding.h"
#include "clu_path.h"
#include "query.h"
#include "rg_agent_env.h"
#include "rg_agents.h"
#include "rg_lvs.h"
#include "rg_require.h"

#define PREFLIGHT_S 20
#define AGENT_ERROR "<err> " /* agent_shell.sh */

struct probe {
	const json_t *arguments;
	const char *node;
	struct rg_rm *rm;
	struct rg_requirements needs;
	json_t *findings;
	json_t *invalid; /* the keys of the mounts that their agent has refused */
};

static const char *read_draft(const json_t *arguments, struct rg_rm **ret)
{
	const char *xml = task_string(arguments, "xml");
	struct clu_buf why = CLU_BUF_INIT;
	struct clu_conf *conf;

	if (clu_conf_parse(xml, strlen(xml), "cluster.conf", &conf, &why) < 0)
		return clu_buf_text(&why);
	return rg_rm_read(conf, ret, &why) < 0 ? "out of memory" : NULL;
}

static void report(struct probe *p, bool bars, const char *service, const char *cause, const char *remedy)
{
	const char *title = task_format("%s %s on %s", service, bars ? "could not start" : "may fail", p->node);

	if (!task_with(p->findings, "cause", cause))
		json_array_append_new(p->findings,
			clu_finding_json(&(struct clu_finding){ "draft-probe", bars ? "fault" : "warning",
				ABOUT("service", service, "node", p->node), title, cause, remedy }));
}

static bool may_run(const struct probe *p, const struct rg_policy *service)
{
	const struct rg_domain *domain = rg_rm_domain(p->rm, service->domain);

	for (unsigned i = 0; domain && i < domain->n_nodes; i++)
		if (domain->nodes[i].nodeid == clu_conf_node_id(p->rm->conf, p->node))
			return true;
	return !domain || !domain->restricted;
}

/* A probe must change nothing. That is certain only for the validation of Hawser's own agent for mounts. */
static void validate(struct probe *p, const char *service, const struct rg_inst *i)
{
	const char *argv[RG_AGENT_ARGV], *libexec = clu_path(CLU_PATH_LIBEXEC), *reason;
	const int action = rg_inst_action(i, "validate-all");
	struct clu_buf said = CLU_BUF_INIT;
	struct rg_agent_env env;
	char **own = environ;
	int code;

	if (i->type->kind != CLU_RES_MOUNT || action < 0 || rg_is_ocf_element(i) || !i->meta->path ||
		strncmp(i->meta->path, libexec, strlen(libexec)) != 0 ||
		rg_agent_env_fill(&env, NULL, i, &i->actions[action], 0) < 0)
		return;
	rg_agent_argv(i, &i->actions[action], NULL, argv);
	environ = env.list;
	code = clu_capture(argv, PREFLIGHT_S, NULL, &said);
	environ = own;
	reason = strstr(clu_buf_text(&said), AGENT_ERROR);
	if (code > 0 && reason) {
		reason += strlen(AGENT_ERROR);
		task_push(p->invalid, i->key);
		report(p, true, service, task_format("%.*s", (int)strcspn(reason, "\n"), reason),
			"until then the service runs on as it is");
	}
	rg_agent_env_done(&env);
}

static void require(struct probe *p, const struct rg_policy *service, const struct rg_registry *agents)
{
	struct clu_buf of_validator = CLU_BUF_INIT;
	struct rg_gaps gaps = { .n_agents = 0 };
	struct rg_inst *tree;

	if (may_run(p, service) && rg_tree_build(service, agents, &tree, &of_validator, &gaps) == 0) {
		rg_require_tree(&p->needs, service, tree, clu_path(CLU_PATH_LIBEXEC));
		for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i))
			if (task_has(json_object_get(p->arguments, "validate"), i->key))
				validate(p, service->name, i);
	}
	if (*gaps.agent)
		report(p, true, service->name, gaps.agent, "install the agent");
	rg_require_idle(&p->needs, service, may_run(p, service), false);
}

/* A file of one service may lie on the disk of another. */
static void require_storage(struct probe *p, const struct rg_registry *agents)
{
	struct clu_buf of_validator = CLU_BUF_INIT;
	struct rg_inst *tree;

	for (unsigned i = 0; i < p->rm->n_policies; i++)
		if (rg_tree_build(&p->rm->policies[i], agents, &tree, &of_validator, NULL) == 0)
			rg_require_storage(&p->needs, &p->rm->policies[i], tree, clu_path(CLU_PATH_LIBEXEC));
}

/* The program ends after CLU_PREFLIGHT_OUTPUT_MAX bytes, and is asked again for the rest. */
static const char *ask(struct rg_requirements *needs)
{
	for (unsigned before; (before = needs->answered) < needs->n;) {
		struct clu_buf input = CLU_BUF_INIT;
		struct task_output said;

		rg_requirements_input(needs, &input);
		said = task_run(PREFLIGHT_S, clu_buf_text(&input),
			TASK_ARGV(task_format("%s/hawser-preflight", clu_path(CLU_PATH_LIBEXEC)), CLU_PREFLIGHT_URGENT));
		rg_requirements_answer(needs, said.out);
		if (needs->answered == before)
			return task_format("%s could not be probed: %s", needs->list[before].subject, said.err);
	}
	return needs->error ? "out of memory" : NULL;
}

static void judge(struct probe *p, const struct rg_requirement *q)
{
	bool is_active = q->answer == CLU_A_ACTIVE || q->answer == CLU_A_PORT_TAKEN || q->answer == CLU_A_IN_USE;
	bool needs_port = q->answer == CLU_A_PORT_TAKEN && task_has(json_object_get(p->arguments, "added"), q->resource);
	struct clu_buf why = CLU_BUF_INIT, remedy = CLU_BUF_INIT;

	if ((is_active || q->answer == CLU_A_AT_BOOT) && task_flag(p->arguments, "may_be_active") && !needs_port)
		return;
	if ((q->question == CLU_Q_DEVICE || q->question == CLU_Q_FSTYPE) && task_has(p->invalid, q->resource))
		return;
	/* A server that runs tells nothing about the draft. */
	if (q->answer != CLU_A_LOOPBACK && rg_requirement_fault(q, &why, &remedy))
		report(p, is_active || (!q->uncertain && q->answer != CLU_A_AT_BOOT), q->svc, clu_buf_text(&why),
			clu_buf_text(&remedy));
}

/* Only rgmanager can ask a copy of a replicated service. */
static json_t *locate(struct probe *p, const struct rg_registry *agents)
{
	const json_t *only = json_object_get(p->arguments, "services");
	json_t *keys = json_array(), *resources = json_object();
	struct clu_buf of_validator = CLU_BUF_INIT;
	struct rg_inst *tree;
	const char *why;

	for (const struct rg_policy *s = p->rm->policies; s < p->rm->policies + p->rm->n_policies; s++) {
		if ((only && !task_has(only, s->name)) || !may_run(p, s) ||
			rg_tree_build(s, agents, &tree, &of_validator, NULL) < 0)
			continue;
		for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i))
			if (i->n_checks && i->meta->path && !i->role && !task_has(keys, i->key)) {
				task_push(keys, i->key);
				rg_require_probe(&p->needs, p->rm->conf, s, i);
			}
	}
	if ((why = ask(&p->needs)))
		return task_error(502, "%s", why);
	for (unsigned i = 0; i < p->needs.n; i++) {
		const enum clu_answer answer = p->needs.list[i].answer;
		const char *other = answer == CLU_A_PRESENT ? "idle" : "unknown";

		task_set(resources, json_string_value(json_array_get(keys, i)), answer == CLU_A_ACTIVE ? "active" : other);
	}
	return json_pack("{s:o}", "resources", resources);
}

json_t *query_probe(const json_t *arguments)
{
	struct probe p = { arguments, task_string(arguments, "on"), .findings = json_array(), .invalid = json_array() };
	struct rg_agents *installed = rg_agents_new(NULL);
	const char *why = installed ? read_draft(arguments, &p.rm) : "out of memory";
	struct rg_registry agents;

	if (why)
		return task_error(400, "%s", why);
	/* As under rgmanager, whoever has asked. */
	setenv("PATH", HAWSER_SBIN_DIR ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", 1);
	agents = rg_agents_registry(installed);
	if (task_flag(arguments, "locate"))
		return locate(&p, &agents);
	require_storage(&p, &agents);
	for (unsigned i = 0; i < p.rm->n_policies; i++)
		if (task_has(json_object_get(arguments, "services"), p.rm->policies[i].name))
			require(&p, &p.rm->policies[i], &agents);
	if ((why = ask(&p.needs)))
		return task_error(502, "%s", why);
	for (unsigned i = 0; i < p.needs.n; i++)
		judge(&p, &p.needs.list[i]);
	return json_pack("{s:o}", "findings", p.findings);
}

json_t *query_router(const json_t *arguments)
{
	struct clu_buf text = CLU_BUF_INIT;
	struct rg_rm *rm = NULL;
	const char *why = read_draft(arguments, &rm);
	const struct rg_policy *service = why ? NULL
					      : rg_rm_policy(rm, task_format("service:%s", task_string(arguments, "service")));
	struct task_output said;

	if (!service || !clu_node_child(service->xml, NULL))
		return task_error(400, "%s", why ?: "The draft has no such service.");
	rg_lvs_config(clu_node_child(service->xml, NULL), &text);
	said = task_run(TASK_TOOL_S, clu_buf_text(&text), TASK_ARGV("lvsd", "-t", "--inline", "-c", "/dev/stdin"));
	if (said.code)
		return task_error(400, "lvsd refuses the router: %s", said.err);
	return json_pack("{s:s}", "note", task_join(task_split(said.err, "\n"), "\n"));
}
