/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps corosync-qdevice running while cluster.conf has <qdevice>. The child starts the program if it does not run, and ends
 * when the program does. The program itself outlives the child and cmand, so neither's restart takes the vote away.
 * cman_take_look() ends the program when its vote is no longer needed.
 */
#include <string.h>

#include "cmand_core_priv.h"

#define WATCH_MS (24u * 3600 * 1000)
#define RETRY_MS 2000

static bool is_wanted(const struct cmand_core *c)
{
	return c->conf && clu_node_child(clu_conf_root(c->conf), "qdevice");
}

static void run(struct cmand_core *c, struct clu_out *out)
{
	const char *const argv[] = { c->apply, "qdevice", NULL };
	struct clu_run r = { .id = CMAND_CHILD_QDEVICE, .argv = argv, .deadline_ms = WATCH_MS };

	c->qdevice.child = true;
	c->qdevice.killed = false;
	clu_out_run(out, &r);
}

void cmand_qdevice_progress(struct cmand_core *c, struct clu_out *out)
{
	struct cmand_qdevice *q = &c->qdevice;

	if (q->retry_ms && c->now_ms >= q->retry_ms)
		q->retry_ms = 0;
	if (c->leaving)
		return;
	if (q->child && !q->killed && !is_wanted(c)) {
		q->killed = true;
		clu_out_kill(out, CMAND_CHILD_QDEVICE);
	} else if (!q->child && !q->retry_ms && is_wanted(c)) {
		run(c, out);
	}
}

void cmand_qdevice_ended(struct cmand_core *c, const struct clu_child_end *e, struct clu_out *out)
{
	struct cmand_qdevice *q = &c->qdevice;

	q->child = false;
	if (q->killed || e->timed_out)
		return;
	q->retry_ms = c->now_ms + RETRY_MS;
	if (e->exit_code == CMAND_QDEVICE_EARLY)
		return;
	/* A program that cannot start fails every time: one line a minute is enough. */
	if (c->now_ms < q->quiet_ms)
		return;
	q->quiet_ms = c->now_ms + 60000;
	clu_out_note(out, CLU_ERR, "cman.qdevice", "corosync-qdevice", "running", "ended",
		e->start_error ? strerror(-e->start_error) : e->tail, NULL);
}
