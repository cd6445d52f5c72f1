/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fence devices and methods: names, agents and parameters. What the methods do is checked in ccsd_refs_plan.c. */
#include <stdio.h>

#include "ccsd_refs_priv.h"
#include "clu_fence_traits.h"
#include "clu_path.h"

#define MAX_UNLISTED 200	/* parameters of agents of a site that are looked at for misspelt ones */

static bool is_known(const struct ccsd_refs *r, const char *agent)
{
	const char *known;

	for (unsigned i = 0; (known = ccsd_schema_fence_agent_at(r->schema, i)); i++)
		if (!strcmp(known, agent))
			return true;
	return false;
}

/* What an agent is given: any name may be one of its own, unless we know all of them. */
static void check_parameters(struct ccsd_refs *r, const struct clu_node *n, const struct ccsd_elem *e, const char *agent)
{
	enum ccsd_severity severity = r->no_effect;
	bool known = is_known(r, agent);
	const char *name, *value;

	for (unsigned i = 0; clu_node_attr_at(n, i, &name, &value); i++) {
		struct ccsd_near near = CCSD_NEAR_INIT;
		const struct ccsd_attr *a;

		if (ccsd_elem_attr(e, name) || ccsd_fence_agent_takes(r, agent, name))
			continue;
		if (!strcmp(name, "ADDARGS")) {
			ccsd_found(r->f, r->refuse, "placeholder", n, name,
				"ADDARGS in <%s>: it is a placeholder of \"ccs_tool create\"; %s", clu_node_name(n),
				clu_node_attr(n, "agent") ? "replace it with the device's address and login: ipaddr, login, passwd"
							  : "replace it with the node's outlet or guest as port, or remove it for a BMC");
			continue;
		}
		if (r->n_unlisted++ > MAX_UNLISTED && !known)
			return;
		for (unsigned k = 0; ccsd_findings_room(r->f, severity) && (a = ccsd_elem_attr_at(e, k)); k++)
			if (!clu_node_attr(n, a->name))
				ccsd_near(&near, name, a->name);
		if (near.best && (known || near.distance == 1))
			ccsd_found(r->f, severity, "unknown-attribute", n, name, "unknown attribute %.80s in <%s>: no fence agent that is "
				"known takes it; did you mean %s?", name, clu_node_name(n), near.best);
		else if (known)
			ccsd_found(r->f, severity, "unknown-attribute", n, name, "unknown attribute %.80s in <%s>: %.80s does not take it; "
				"remove it", name, clu_node_name(n), agent);
	}
}

/* What to do about an agent that is not installed. */
static const char *agent_remedy(struct ccsd_refs *r, const char *agent)
{
	if (!strcmp(agent, "fence_manual") || !strcmp(agent, "fence_ack_manual"))
		return "no program cuts a node off by hand: leave this device out, and when the node is lost, switch it off and say "
			"\"fence_ack_manual NODE\"";
	if (!strcmp(agent, "fence_xvm") || !strcmp(agent, "fence_virt"))
		return "install the package fence-virt on every node";
	if (ccsd_schema_installed(r->schema, "fence", CLU_AGENT_OF_FENCE_AGENTS, NULL) &&
		ccsd_schema_installed(r->schema, "fence", CLU_OTHER_AGENT_OF_FENCE_AGENTS, NULL))
		return "install it from another package or by hand, since fence-agents lacks it, on every node";
	return "install it on every node (most are in the package fence-agents)";
}

static void check_agent(struct ccsd_refs *r, const struct clu_node *d)
{
	const char *prefer = clu_node_attr(clu_node_child(r->root, "fence_daemon"), "agent_path");
	const char *agent = ccsd_text(d, "agent"), *known;
	struct ccsd_near near = CCSD_NEAR_INIT;

	/* Each agent once, not with each device. */
	if (!*agent || fence_traits_of(NULL, agent).kind == FENCE_AGENT_WATCHDOG || !ccsd_schema_asks(r->schema) ||
	    ccsd_names_add(r, "fence agent", agent, d) ||
	    ccsd_schema_installed(r->schema, "fence", agent, prefer))
		return;
	for (unsigned i = 0; (known = ccsd_schema_fence_agent_at(r->schema, i)); i++)
		if (strcmp(known, agent) != 0)
			ccsd_near(&near, agent, known);
		else
			break;
	if (!known && near.best)
		ccsd_found(r->f, CCSD_WARNING, "no-agent", d, "agent", "agent=\"%.80s\" in <fencedevice>: it is not installed here; did "
			"you mean \"%s\"?", agent, near.best);
	else
		ccsd_found(r->f, CCSD_WARNING, "no-agent", d, "agent", "agent=\"%.80s\" in <fencedevice>: it is not installed here, so "
			"this node cannot fence with it; %s", agent, agent_remedy(r, agent));
}

static void check_device(struct ccsd_refs *r, const struct clu_node *d)
{
	const struct ccsd_elem *grammar = ccsd_elem_child(ccsd_elem_child(ccsd_elem_child(ccsd_elem_child(ccsd_elem_child(
		r->grammar, "clusternodes"), "clusternode"), "fence"), "method"), "device");
	const char *name = clu_node_attr(d, "name");
	const struct clu_node *def = name ? ccsd_names_find(r, "fencedevice", name) : NULL;

	if (name && !def)
		ccsd_dangling(r, CCSD_ERROR, d, "name", "fence device", "add a <fencedevice> with it to <fencedevices>", r->devices,
			"fencedevice", "name");
	if (def)
		(void)ccsd_names_add(r, "used fence device", name, d);
	check_parameters(r, d, grammar, ccsd_text(def, "agent"));
	ccsd_refs_fence_params(r, d, def);
}

static void check_node(struct ccsd_refs *r, const struct clu_node *n)
{
	const struct clu_node *fence = clu_node_child(n, "fence");
	char scope[64];
	bool some = false;

	if (!strncmp(ccsd_text(n, "name"), "NEEDNAME-", strlen("NEEDNAME-")))
		ccsd_found(r->f, r->refuse, "placeholder", n, "name",
			"name=\"%.80s\" in <clusternode>: it is a placeholder of \"ccs_tool create\"; replace it with the machine's host name",
			ccsd_text(n, "name"));
	/* Methods of different nodes may have the same name. */
	snprintf(scope, sizeof(scope), "method of %p", (const void *)n);
	ccsd_names_unique(r, scope, fence, "method", "name", false);
	for (const struct clu_node *m = clu_node_child(fence, "method"); m; m = clu_node_next(m, "method")) {
		const struct clu_node *d = clu_node_child(m, "device");

		some = some || d;
		if (!d)
			ccsd_found(r->f, r->no_effect, "empty-method", m, NULL, "method \"%.80s\" of node \"%.80s\": it has no device, so it "
				"cannot succeed; add a <device> or remove the method", ccsd_text(m, "name"), ccsd_text(n, "name"));
		for (; d; d = clu_node_next(d, "device"))
			check_device(r, d);
	}
	for (const struct clu_node *d = clu_node_child(clu_node_child(n, "unfence"), "device"); d; d = clu_node_next(d, "device"))
		check_device(r, d);
	if (!some && !clu_node_child(fence, "method") && r->n_nodes > 1)
		ccsd_found(r->f, CCSD_WARNING, "no-fencing", n, NULL, "node \"%.80s\" has no fence method: when it fails, its services "
			"and locks stay where they are until somebody runs fence_ack_manual; add <fence><method><device>",
			ccsd_text(n, "name"));
}

void ccsd_refs_fence(struct ccsd_refs *r)
{
	const struct ccsd_elem *grammar = ccsd_elem_child(ccsd_elem_child(r->grammar, "fencedevices"), "fencedevice");

	ccsd_names_unique(r, "fencedevice", r->devices, "fencedevice", "name", false);
	for (const struct clu_node *d = clu_node_child(r->devices, "fencedevice"); d; d = clu_node_next(d, "fencedevice")) {
		check_agent(r, d);
		check_parameters(r, d, grammar, ccsd_text(d, "agent"));
	}
	for (const struct clu_node *n = clu_node_child(r->nodes, "clusternode"); n; n = clu_node_next(n, "clusternode"))
		check_node(r, n);
	ccsd_refs_plans(r);
	ccsd_refs_risks(r);
	for (const struct clu_node *d = clu_node_child(r->devices, "fencedevice"); d; d = clu_node_next(d, "fencedevice"))
		if (clu_node_attr(d, "name") && !ccsd_names_find(r, "used fence device", ccsd_text(d, "name")))
			ccsd_found(r->f, CCSD_WARNING, "unused", d, "name", "fence device \"%.80s\": no node uses it; add it to a <method>, or "
				"remove it", ccsd_text(d, "name"));
}
