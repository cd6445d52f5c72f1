/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Problems that keep other problems from being sent. */
#include "problems_parts.h"

void problems_of_alerts(struct problems *p)
{
	const json_t *alerts = json_is_object(GET(p->state, "quorum")) ? GET(p->state, "alerts") : NULL, *to;
	json_t *f;

	if (is_set(alerts, "missing")) {
		f = problem_add(p, PROBLEM_WARNING, "alerts-down", ABOUT("node", p->node), "%s sends no alerts", p->node);
		problem_cause(f, "cluster.conf has <alerts>, and hawser-alertd does not answer");
		problem_remedy(f, "systemctl restart hawser-alertd on %s", p->node);
		clu_finding_action(f, CLU_DO_READ_LOG, p->node);
	}
	EACH(to, GET(alerts, "failing")) {
		f = problem_add(p, PROBLEM_WARNING, "alerts-down", ABOUT("recipient", text_of(to, "name")),
			"Alerts do not reach %s", text_of(to, "name"));
		problem_cause(f, "%s", text_of(to, "error"));
		problem_remedy(f, "correct <alerts> or the receiver; the members keep trying; clustat --test-alerts tries now");
		clu_finding_action(f, CLU_DO_EDIT_CONFIG);
	}
}
