/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "dlm_fence_judge.h"

/* Both daemons hear of a loss from one corosync, and no machine boots and fails again within this time. */
#define SAME_LOSS_S 2

enum dlm_fence_step dlm_fence_judge(struct dlm_failure *f, const Hawser__FencedNews *news)
{
	static const Hawser__FencedDone never = HAWSER__FENCED_DONE__INIT;
	const Hawser__FencedDone *done = &never;

	for (size_t i = 0; i < news->n_done; i++)
		if (news->done[i]->nodeid == f->nodeid)
			done = news->done[i];
	if (!f->looked || f->origin != news->origin) {
		f->looked = true;
		f->origin = news->origin;
		f->done_seq = done->seq;
	}
	if (!news->joined || news->counting)
		return DLM_FENCE_WAIT;
	for (size_t i = 0; i < news->n_victims; i++)
		if (news->victims[i]->nodeid == f->nodeid)
			return DLM_FENCE_WAIT;
	/* dlm_controld knows no return without a restart. */
	if (done->stopped)
		return DLM_FENCE_ASK;
	if (done->standing || done->seq != f->done_seq)
		return DLM_FENCE_DONE;
	/* The node was fenced and is back already. */
	if (f->time_s && done->detected_us / 1000000 + SAME_LOSS_S >= f->time_s)
		return DLM_FENCE_DONE;
	return DLM_FENCE_ASK;
}
