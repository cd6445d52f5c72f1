/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Problems of LVS routers, and of a pulse pair. */
#include "problems_parts.h"

bool problems_is_pair(const json_t *state)
{
	const json_t *daemons = GET(state, "daemons");

	if (json_is_object(GET(state, "quorum")))
		return false;
	return json_is_object(GET(state, "pulse")) || GET(GET(state, "errors"), "pulse") ||
	       (GET(daemons, "pulse") && !text_is(daemons, "ccsd", "up"));
}

static const char *last_check(const json_t *server)
{
	const char *why = text_of(GET(server, "last_check"), "why");

	return *why ? why : "it has not been checked yet";
}

static void virtual_server(struct problems *p, const char *router, const json_t *v)
{
	const char *name = text_of(v, "name");
	const json_t *server;
	bool serves = false;
	json_t *f;

	EACH(server, GET(v, "servers"))
		serves |= !text_is(server, "state", "down") && number_of(server, "weight_now") > 0;
	if (!serves || GET(v, "not_served")) {
		f = problem_add(p, PROBLEM_FAULT, "virtual-empty", ABOUT("router", router, "virtual", name),
			"The virtual server %s serves nobody", name);
		problem_cause(f, "%s", GET(v, "not_served") ? text_of(v, "not_served") : "no real server takes new connections");
		EACH(server, serves ? NULL : GET(v, "servers"))
			problem_cause(f, "%s: %s", text_of(server, "name"),
				text_is(server, "state", "down") ? last_check(server) : "it is drained, disabled or has the weight 0");
		problem_remedy(f, "lvsadm show on the router lists the real servers; repair or enable one");
		clu_finding_action(f, CLU_DO_EDIT_ROUTER, router);
		return;
	}
	EACH(server, GET(v, "servers")) {
		if (!text_is(server, "state", "down") || text_is(server, "mode", "disabled"))
			continue;
		f = problem_add(p, PROBLEM_WARNING, "server-down",
			ABOUT("router", router, "virtual", name, "server", text_of(server, "name")),
			"The real server %s of %s is down",
			text_of(server, "name"), name);
		problem_cause(f, "%s", last_check(server));
		problem_remedy(f, "repair it; it gets connections again when it passes its check");
	}
}

static void firewall(struct problems *p, const char *node, const json_t *router)
{
	json_t *f = problem_add(p, PROBLEM_FAULT, "router-firewall", ABOUT("router", text_of(router, "name")),
		"The firewall blocks the router %s", text_of(router, "name"));

	if (text_is(router, "director", "ipvs")) {
		problem_cause(f, "no reply of a real server passes %s", node);
		problem_remedy(f, "on every router, run iptables -I FORWARD -s NETWORK_OF_THE_SERVERS -j ACCEPT, or the same in"
				  " nft; check that nat_router is the servers' gateway");
	} else {
		problem_cause(f, "a forward chain on %s drops the clients' packets", node);
		problem_remedy(f, "on every router, add \"ct status dnat accept\" to that chain, or run"
				  " iptables -I FORWARD -m conntrack --ctstate DNAT -j ACCEPT");
	}
}

void problems_of_routers(struct problems *p, const char *node, const json_t *view)
{
	const json_t *router, *v;
	json_t *f;

	EACH(router, GET(view, "routers")) {
		const char *name = text_of(router, "name");
		bool silent = text_is(router, "state", "silent");

		if (silent || text_is(router, "state", "table not applied")) {
			f = problem_add(p, PROBLEM_FAULT, "router-down", ABOUT("router", name), "The router %s %s", name,
				silent ? "does not answer" : "cannot apply its table");
			problem_cause(f, silent ? "the state of its servers is not known" : "the kernel does not forward as configured");
			problem_remedy(f, "read the log of lvsd on %s", node);
			clu_finding_action(f, CLU_DO_READ_LOG, node);
		}
		if (GET(router, "firewall"))
			firewall(p, node, router);
		if (*text_of(router, "reload_error")) {
			f = problem_add(p, PROBLEM_WARNING, "router-refused", ABOUT("router", name),
				"The router %s has refused its configuration", name);
			problem_cause(f, "it goes on with the earlier one, and its next start may fail: %s",
				text_of(router, "reload_error"));
			problem_remedy(f, "correct the file on %s, then reload the router", node);
			clu_finding_action(f, CLU_DO_EDIT_ROUTER, name);
		}
		if (is_set(router, "file_changed")) {
			f = problem_add(p, PROBLEM_WARNING, "router-outdated", ABOUT("router", name),
				"The router %s runs with a former configuration", name);
			problem_cause(f, "%s has changed since it was read, and takes effect at the next start", text_of(router, "file"));
			problem_remedy(f, "on %s: lvsd --reload --name %s", node, name);
		}
		EACH(v, GET(router, "virtuals"))
			virtual_server(p, name, v);
	}
}

static void add_to_pair(struct problems *p, enum problem_severity severity, const char *kind, const char *title,
	const char *cause, const char *remedy)
{
	json_t *f = problem_add(p, severity, kind, ABOUT("node", p->node), "%s", title);

	problem_cause(f, "%s", cause);
	problem_remedy(f, "%s", remedy);
	clu_finding_action(f, strcmp(kind, "pair-files") ? CLU_DO_READ_LOG : CLU_DO_COPY_ROUTER_FILE);
}

void problems_of_pair(struct problems *p)
{
	const json_t *pulse = GET(p->state, "pulse");
	const char *error = text_of(GET(p->state, "errors"), "pulse"), *partner = text_of(pulse, "partner_state");

	if (*error || (problems_is_pair(p->state) && text_is(GET(p->state, "daemons"), "pulse", "down"))) {
		json_t *f = problem_add(p, PROBLEM_FAULT, "daemon-down", ABOUT("node", p->node, "daemon", "pulse"),
			"pulse does not %s",
			*error ? "answer" : "run");

		problem_cause(f, "%s", *error ? error : "it has ended, so this router neither serves nor takes over");
		problem_remedy(f, "read its log%s", *error ? "" : ", then systemctl start pulse");
		clu_finding_action(f, CLU_DO_READ_LOG, p->node);
		return;
	}
	if (!json_is_object(pulse))
		return;
	if (GET(pulse, "failure"))
		add_to_pair(p, PROBLEM_FAULT, "pair-unable", "This router cannot serve", text_of(pulse, "failure"),
			"remove the cause; pulse tries again by itself");
	if (GET(pulse, "stop"))
		add_to_pair(p, PROBLEM_FAULT, "pair-stop", "This router cannot stop",
			"its stop has failed, so the partner cannot take over",
			"remove the cause that the log of pulse names; the stop is repeated");
	if (!text_is(pulse, "state", "active") && strcmp(partner, "active") != 0)
		add_to_pair(p, PROBLEM_FAULT, "pair-idle", "No router is active",
			"neither this router nor its partner is known to serve",
			"if that lasts, run pulse --status on both");
	if (!strcmp(partner, "silent") || text_is(pulse, "partner_health", "unable"))
		add_to_pair(p, PROBLEM_WARNING, "pair-partner",
			strcmp(partner, "silent") ? "The partner cannot serve" : "The partner is silent",
			"no other router can take over", "run pulse --status on the partner, and check the network between the two");
	if (text_is(pulse, "partner_health", "degraded"))
		add_to_pair(p, PROBLEM_WARNING, "pair-partner", "The partner is degraded",
			"a tracked program, a link or a network fails there", "run pulse --status on the partner");
	if (GET(pulse, "unfit"))
		add_to_pair(p, PROBLEM_WARNING, "pair-unfit", "This router is unfit", text_of(pulse, "unfit"),
			"remove the cause that the log of pulse names");
	if (text_is(pulse, "file_state", "differs"))
		add_to_pair(p, PROBLEM_WARNING, "pair-files", "The two routers have different lvs.cf files",
			"a takeover would change what is served",
			"copy the right file to the other router, and reload pulse there");
}
