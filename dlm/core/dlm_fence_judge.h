/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The decision of dlm_fence: does the state of the fence domain answer a failure that dlm_controld has seen? */
#ifndef DLM_FENCE_JUDGE_H
#define DLM_FENCE_JUDGE_H

#include <stdbool.h>

#include "fenced.pb-c.h"

struct dlm_failure {
	uint32_t nodeid;
	uint32_t time_s; /* by this node's time of day; 0: not known */
	/* Kept from one look to the next; zero at first. */
	bool looked;
	uint64_t origin, done_seq;
};

enum dlm_fence_step {
	DLM_FENCE_DONE,
	DLM_FENCE_WAIT, /* for further news */
	DLM_FENCE_ASK, /* fenced to make the node a victim */
};

enum dlm_fence_step dlm_fence_judge(struct dlm_failure *f, const Hawser__FencedNews *news);

#endif
