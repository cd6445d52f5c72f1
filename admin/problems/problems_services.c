/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Problems of services. One that is on its way and waits for nothing has none. */
#include "clu_preflight.h"
#include "problems_parts.h"

static json_t *add(struct problems *p, enum problem_severity severity, const char *kind, const json_t *s, const char *what)
{
	json_t *f = problem_add(p, severity, kind, ABOUT("service", text_of(s, "name")), "%s %s", text_of(s, "name"), what);

	problem_since(f, number_of(s, "last_transition"));
	return f;
}

static void explain_wait(json_t *f, const json_t *s)
{
	problem_cause(f, "it waits for %s", text_of(s, "waits_for"));
	if (*text_of(s, "remedy"))
		problem_remedy_from(f, "", s);
	else if (text_is(s, "state_name", "started") || text_is(s, "state_name", "stopping"))
		problem_remedy(f, "see clusvcadm --why %s, and rgmanager's log on %s", text_of(s, "name"), text_of(s, "owner"));
	else
		problem_remedy(f, "clusvcadm --why %s shows what each node lacks", text_of(s, "name"));
	clu_finding_action(f, CLU_DO_READ_LOG);
}

/* COMPAT: the rgmanager of release 1.0.0 names no verb. */
static enum clu_verb first_step(const json_t *failed)
{
	if (GET(failed, "actions") || !GET(failed, "may_be_active_on"))
		return clu_finding_verb(failed);
	return is_set(failed, "frozen") ? CLU_DO_UNFREEZE : CLU_DO_DISABLE;
}

static void failed(struct problems *p, const json_t *s)
{
	const char *name = text_of(s, "name"), *node = text_of(s, "last_owner");
	enum clu_verb verb = first_step(s);
	bool has_node = *node && strcmp(node, "none") != 0;
	json_t *f = problem_add(p, PROBLEM_FAULT, "service-failed", ABOUT("service", name), "%s has failed%s%s", name,
		has_node ? " on " : "", has_node ? node : "");

	problem_cause(f, "%s", text_of(s, *text_of(s, "why") ? "why" : "waits_for"));
	if (*text_of(s, "remedy"))
		problem_remedy_from(f, verb == CLU_DO_DISABLE || verb == CLU_DO_UNFREEZE ? "remove the cause, then " : "", s);
	else
		problem_remedy(f, "clusvcadm --why %s shows what each node lacks", name);
	if (verb == CLU_DO_DISABLE) {
		clu_finding_action(f, CLU_DO_DISABLE, name);
		problem_remedy(f, "after that, clusvcadm -e %s starts it", name);
		clu_finding_action(f, CLU_DO_ENABLE, name);
	}
	clu_finding_action(f, CLU_DO_READ_LOG);
	problem_since(f, number_of(s, "last_transition"));
}

static bool is_given_up(const struct problems *p, const json_t *s)
{
	const json_t *name;

	EACH(name, GET(p->outlook, "given_up"))
		if (json_equal(name, GET(s, "name")))
			return true;
	return false;
}

static void stopped(struct problems *p, const json_t *s, bool maintenance)
{
	const char *name = text_of(s, "name");
	json_t *f = add(p, PROBLEM_FAULT, "service-down", s, "is stopped");

	if (GET(s, "start_error"))
		problem_cause(f, "on %s, %s", text_of(s, "last_owner"), text_of(s, "start_error"));
	problem_cause(f, "%s", *text_of(s, "why") ? text_of(s, "why") : "it has not run yet");
	if (maintenance) {
		problem_remedy(f, "when the work is done: ccs_tool maintenance off");
		clu_finding_action(f, CLU_DO_END_MAINTENANCE);
	} else if (is_set(s, "frozen")) {
		problem_remedy(f, "when the work is done: clusvcadm -U %s", name);
		clu_finding_action(f, CLU_DO_UNFREEZE, name);
	}
	problem_remedy(f, "clusvcadm -e %s; or disable it, if it is meant to stay off", name);
	clu_finding_action(f, CLU_DO_ENABLE, name);
	clu_finding_action(f, CLU_DO_READ_LOG);
}

static bool is_copy_on_absent_node(const struct problems *p, const json_t *s)
{
	const char *name = text_of(GET(s, "instance"), "node");
	const json_t *member = problems_find(GET(p->state, "members"), "name", name);
	const json_t *node = problems_find(GET(GET(p->state, "cluster"), "nodes"), "name", name);

	return GET(s, "replica") && ((member && !is_set(member, "member")) || (node && !is_set(node, "rgmanager")));
}

/* Clients lose nothing by it. If they do, the replicated service has a fault of its own. */
static void copy_is_absent(struct problems *p, const json_t *s)
{
	const char *node = text_of(GET(s, "instance"), "node");
	enum problem_severity severity = PROBLEM_WARNING;
	json_t *f = problem_add(p, severity, "service-down", ABOUT("service", text_of(s, "name")),
		"The copy of %s on %s is offline", text_of(GET(s, "replica"), "of"), node);

	problem_cause(f, "%s is not a cluster member, or its rgmanager does not run", node);
	problem_remedy(f, "bring %s back", node);
	clu_finding_action(f, CLU_DO_JOIN, node);
	problem_since(f, number_of(s, "last_transition"));
}

static void not_running(struct problems *p, const json_t *s, bool maintenance)
{
	bool moves = text_is(s, "state_name", "starting") || text_is(s, "state_name", "stopping");
	bool disabled = text_is(s, "state_name", "disabled");
	json_t *f;

	if (text_is(s, "state_name", "failed")) {
		failed(p, s);
	} else if (disabled && is_given_up(p, s)) {
		f = add(p, PROBLEM_FAULT, "service-down", s, "was disabled after a failure");
		problem_cause(f, "%s", text_of(s, "why"));
		problem_remedy(f, "remove the cause, then clusvcadm -e %s", text_of(s, "name"));
		clu_finding_action(f, CLU_DO_ENABLE, text_of(s, "name"));
		clu_finding_action(f, CLU_DO_READ_LOG);
	} else if (!disabled && is_copy_on_absent_node(p, s)) {
		copy_is_absent(p, s);
	} else if (!disabled && *text_of(s, "waits_for")) {
		f = add(p, moves ? PROBLEM_WARNING : PROBLEM_FAULT, "service-down", s, "is waiting");
		if (text_is(s, "state_name", "stopped") || text_is(s, "state_name", "recoverable"))
			problem_cause(f, "%s", text_of(s, "why"));
		explain_wait(f, s);
	} else if (text_is(s, "state_name", "stopped")) {
		stopped(p, s, maintenance);
	}
}

static void service(struct problems *p, const json_t *s, bool maintenance)
{
	const char *name = text_of(s, "name");
	bool runs = text_is(s, "state_name", "started");
	json_t *f;

	if (is_set(GET(s, "instance"), "spare"))
		return;
	if (!runs)
		not_running(p, s, maintenance);
	if (number_of(s, "failures_in_a_row") && !text_is(s, "state_name", "disabled")) {
		f = add(p, PROBLEM_WARNING, "service-unstable", s, "is unstable");
		problem_cause(f, "it has failed %lld times in a row", (long long)number_of(s, "failures_in_a_row"));
		problem_remedy(f, "clusvcadm --why %s shows the causes", name);
		clu_finding_action(f, CLU_DO_READ_LOG);
	}
	if (runs && *text_of(s, "waits_for")) {
		explain_wait(add(p, PROBLEM_WARNING, "service-waits", s, "runs, but not as configured"), s);
	} else if (runs && is_set(s, "partial")) {
		f = add(p, PROBLEM_WARNING, "service-partial", s, "is partial");
		problem_cause(f, "a non-critical resource is switched off; clustat --resources %s names it", name);
		problem_remedy(f, "remove the cause, then clusvcadm -c %s", name);
		clu_finding_action(f, CLU_DO_CONVALESCE, name);
		clu_finding_action(f, CLU_DO_READ_LOG);
	}
	if (runs && is_set(s, "frozen") && !maintenance) {
		/* A freeze is no transition, so its time is known only from the decision. */
		f = problem_add(p, PROBLEM_WARNING, "service-frozen", ABOUT("service", name), "%s is frozen", name);
		problem_cause(f, "%s", text_of(s, "decision"));
		problem_cause(f, "it is not checked, and does not fail over");
		problem_remedy(f, "when the work is done: clusvcadm -U %s", name);
		clu_finding_action(f, CLU_DO_UNFREEZE, name);
	}
}

static void unfit_owners(struct problems *p)
{
	const json_t *item;

	EACH(item, GET(p->outlook, "findings")) {
		const char *node = text_of(item, "node"), *name = text_of(item, "service");
		json_t *f;

		if (!text_is(item, "file", CLU_FOUND_UNFIT_OWNER))
			continue;
		f = problem_add(p, PROBLEM_FAULT, "service-unfit", ABOUT("service", name, "node", node),
			"%s runs on %s, which is unfit for it", name, node);
		problem_cause(f, "%s", text_of(item, "why"));
		problem_remedy(f, "on %s: %s", node, text_of(item, "remedy"));
	}
}

void problems_of_services(struct problems *p)
{
	bool maintenance = *text_of(GET(p->state, "cluster"), "maintenance");
	const json_t *s;

	EACH(s, p->services)
		service(p, s, maintenance);
	unfit_owners(p);
}
