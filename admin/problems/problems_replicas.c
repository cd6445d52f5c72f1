/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Problems of the copies of replicated services. */
#include "problems_parts.h"

static void out_of_sync(struct problems *p, const json_t *s, const json_t *replica)
{
	const char *of = text_of(replica, "of"), *node = text_of(GET(s, "instance"), "node");
	json_t *f = problem_add(p, PROBLEM_WARNING, "replica-out-of-sync", ABOUT("service", of, "node", node),
		"The standby of %s on %s is out of sync", of, node);

	problem_cause(f, "%s %s", node, text_of(replica, "why"));
	problem_cause(f, "%s", text_of(replica, "error"));
	problem_cause(f, "%s", text_of(replica, "warning"));
	if (text_is(s, "state_name", "disabled"))
		problem_remedy(f, "clusvcadm -e %s", text_of(s, "name"));
	else if (GET(replica, "lag_bytes"))
		problem_remedy(f, "wait until it has caught up; clustat shows its lag");
	else if (text_is(replica, "role", "standby") && !*text_of(replica, "error"))
		problem_remedy(f, "a copy or rewind may be under way; if not, check its link to the primary, and see rgmanager(8)");
	else
		problem_remedy(f, "check the node, its copy and its link to the primary; rgmanager(8) explains the causes");
	clu_finding_action(f, text_is(s, "state_name", "disabled") ? CLU_DO_ENABLE : CLU_DO_NOTHING, text_of(s, "name"));
}

void problems_of_replicas(struct problems *p)
{
	const json_t *s;

	EACH(s, p->services) {
		const json_t *replica = GET(s, "replica");
		const char *of = text_of(replica, "of"), *node = text_of(GET(s, "instance"), "node");
		json_t *f;

		if (!replica)
			continue;
		/* A service that is down has a problem of its own. */
		if (!is_set(replica, "in_sync") && text_is(problems_find(p->services, "name", of), "state_name", "started")) {
			out_of_sync(p, s, replica);
		} else if (*text_of(replica, "error")) {
			f = problem_add(p, PROBLEM_WARNING, "replica-agent", ABOUT("service", of, "node", node),
				"The agent of %s fails on %s", of, node);
			problem_cause(f, "%s", text_of(replica, "error"));
			problem_remedy(f, "remove the cause; the action is repeated");
			clu_finding_action(f, CLU_DO_READ_LOG, node);
		}
		if (!*text_of(replica, "warning"))
			continue;
		f = problem_add(p, PROBLEM_WARNING, "replica-unsafe", ABOUT("service", of, "node", node),
			"The copy of %s on %s needs attention", of, node);
		problem_cause(f, "%s", text_of(replica, "warning"));
		problem_remedy(f, "remove the cause on that node");
		clu_finding_action(f, CLU_DO_READ_LOG, node);
	}
}
