/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules that each protocol version adds. All members decide by the lowest version among them: see rg_has(). */
#ifndef RG_FEATURE_H
#define RG_FEATURE_H

#include <stdint.h>

enum rg_feature {
	/* version 8 */
	RG_F_ANSWERS, /* each node's answer for a service is replicated, and placement uses it */
	RG_F_RESTARTS, /* the position of a copy says whether its server restarts */
	RG_F_ONLY_COPY, /* an enable names the first primary if the other copies are empty */
	RG_F_LOST_ARE_OFF, /* a primary drops a standby that is off, while its fencing waits for a storage server */
	RG_F_LEDGER, /* every entry of the ledger bars a start, in every spelling, and placement knows the holders */
	RG_F_CAPACITY, /* demand= against capacity= */
	RG_F_CHECK_FENCES, /* __on_failure="fence" */
	RG_F_LEADERS_RETURN, /* a service fails back when the copy of a service that runs with it has caught up */
	RG_F_LOCAL_INSTANCES, /* instances with node-local resources */
	RG_NFEATURES
};

/* The first version that has the rule. 0: the table lacks its row, and no version has it. */
uint32_t rg_feature_since(enum rg_feature f);

#endif
