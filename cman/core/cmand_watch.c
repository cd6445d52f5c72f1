/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node that keeps the others from finishing a membership takes itself out of the cluster (cmand_deaf.h). */
#include "cmand_core_priv.h"

#define LINKS_MS 10000
#define LEAVE_MS 20000

static void run(struct cmand_core *c, uint64_t id, const char *verb, uint32_t deadline_ms, struct clu_out *out)
{
	const char *const argv[] = { c->apply, verb, NULL };
	struct clu_run r = { .id = id, .argv = argv, .deadline_ms = deadline_ms };
	size_t len = 0;

	r.input = clu_conf_bytes(c->conf, &len);
	r.input_len = len;
	c->watching = true;
	clu_out_run(out, &r);
}

void cmand_watch(struct cmand_core *c, const struct clu_quorum *q, struct clu_out *out)
{
	const bool urgent = cmand_lease_is_at_risk(&c->lease, c->conf, q);

	if ((cmand_deaf_heard(&c->deaf, c->now_ms, q) || urgent) && !c->watching && c->conf && !c->leaving)
		run(c, CMAND_CHILD_LINKS, "links", LINKS_MS, out);
}

void cmand_links_ended(struct cmand_core *c, const struct clu_child_end *e, struct clu_out *out)
{
	c->watching = false;
	/* Its quorum may have come back while the program looked. */
	if (e->exit_code != CMAND_LINKS_LEFT_OUT || !c->deaf.rings || c->leaving)
		return;
	clu_out_note(out, CLU_CRIT, "cman.membership", "corosync", "unfinished", "leaving", e->tail, NULL);
	run(c, CMAND_CHILD_LEAVE, "leave", LEAVE_MS, out);
}

/* corosync's end ends this daemon as well: a leave that comes back with an error did not work. */
void cmand_leave_ended(struct cmand_core *c, const struct clu_child_end *e, struct clu_out *out)
{
	c->watching = false;
	if (e->exit_code || e->timed_out || e->term_signal)
		clu_out_note(out, CLU_ERR, "cman.membership", "corosync", "leaving", "staying",
			*e->tail ? e->tail : "corosync could not be ended; use \"cman_tool leave force\"", NULL);
}
