/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Finds a member that hangs. It stays in its group, so only its missing heartbeats show that.
 *
 * The order of messages measures the silence, not a clock: a member counts how often its own heartbeat has returned since the
 * other one's last message. A member that hung itself, or could not reach the group, therefore suspects nobody.
 */
#ifndef CLU_HEARTBEAT_H
#define CLU_HEARTBEAT_H

#include <stdbool.h>
#include <stdint.h>

#define CLU_HEARTBEAT_MS 5000u
#define CLU_HEARTBEAT_HANGS 7u /* that count for a member that hangs: 30 s or more */

struct clu_heartbeat {
	uint64_t next_ms;
	bool under_way; /* the last one has not returned */
};

/* The next one waits up to patience_ms for the last one, so that they do not pile up in a corosync that is stalled. */
static inline uint64_t clu_heartbeat_due(const struct clu_heartbeat *h, uint32_t patience_ms)
{
	return h->next_ms + (h->under_way ? patience_ms : 0);
}

static inline void clu_heartbeat_sent(struct clu_heartbeat *h, uint64_t now_ms)
{
	*h = (struct clu_heartbeat){ .next_ms = now_ms + CLU_HEARTBEAT_MS, .under_way = true };
}

#endif
