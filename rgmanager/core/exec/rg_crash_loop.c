/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Many starts succeed once the server is forked. If it then fails time after time, the restart has failed as surely as if the
 * agent had said so, and the service moves. A limit in cluster.conf takes the place of those here.
 */
#include <stdio.h>
#include <string.h>

#include "clu_resource_needs.h"
#include "rg_exec_priv.h"

#define MAX_DEATHS 5u /* as many starts as systemd gives a unit */
#define MAX_FAILURES 10u /* a check may also fail for a cause that all nodes share, so the pauses reach their longest first */

/* It may leave its server to systemd, where no process is watched. Its status says whether that server runs. */
static bool is_init_script(const struct rg_inst *i)
{
	const char *file = i->type->kind == CLU_RES_SCRIPT ? rg_inst_value(i, "file") : NULL;

	return file && !strncmp(file, CLU_RES_INIT_SCRIPTS, strlen(CLU_RES_INIT_SCRIPTS));
}

static bool has_no_limit(const struct rg_svc *s, const struct rg_inst *part)
{
	const struct rg_policy *p = s->policy;

	if (part && (part->restarts.max || part->independent == RG_NON_CRITICAL))
		return false;
	return p && !p->max_restarts && (p->recovery == RG_RESTART || p->recovery == RG_RELOCATE);
}

static void fail_service(struct rg_local *l, const struct rg_inst *i)
{
	char why[sizeof(l->op.why)];

	snprintf(why, sizeof(why), "%.60s has failed %u times in a row here; %.*s", i->key, l->failures_here,
		(int)sizeof(why) - 120, l->op.why);
	memcpy(l->op.why, why, sizeof(why));
	l->failures_here = 0;
	l->op.failed = l->op.crash_loop = true;
	l->op.stuck = i->failure_fences;
}

bool rg_crash_loop_ends(const struct rg *rg, struct rg_svc *s, struct rg_inst *i, const struct rg_inst *part)
{
	struct rg_local *l = s->local;
	bool died = i->process_ended || is_init_script(i);
	bool was_stable = (i->checked == RG_HAS_PASSED || i->process_ended) && rg->now_ms >= i->started_ms + RG_STABLE_MS;

	/* A failed recover, and the check after a subtree's pause, show the same failure again. */
	if (i->checked == RG_HAS_FAILED)
		return false;
	i->checked = RG_HAS_FAILED;
	i->has_died |= i->process_ended;
	l->failures_here = was_stable ? 1 : l->failures_here + 1;
	if (l->failures_here < (died ? MAX_DEATHS : MAX_FAILURES) || !has_no_limit(s, part) ||
		!rg_has_standby(&rg->cluster, s, rg->self))
		return false;
	fail_service(l, i);
	return true;
}
