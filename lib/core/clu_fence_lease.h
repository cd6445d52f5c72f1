/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings of a fence_watchdog device, and whether the cluster is safe with them (fence_watchdog(8)). */
#ifndef CLU_FENCE_LEASE_H
#define CLU_FENCE_LEASE_H

#include "clu_fence_device.h"

/* corosync's quorum.device.timeout and sync_timeout, which Hawser leaves at their defaults for qnetd. */
#define FENCE_VOTE_TIMEOUT_MS 10000u
#define FENCE_VOTE_SYNC_MS 30000u
#define FENCE_VOTE_ECHO_MS (FENCE_VOTE_TIMEOUT_MS * 8 / 10) /* corosync-qdevice's heartbeat */
/* For so long a node may still count a vote that qnetd has given to the other half. */
#define FENCE_STALE_VOTE_MS (2 * FENCE_VOTE_ECHO_MS + FENCE_VOTE_TIMEOUT_MS)

struct fence_lease {
	const char *device; /* points into the document */
	uint32_t timeout_ms; /* of the watchdog */
	uint32_t lease_ms;
	bool slow; /* the watchdog may reset only after twice its time-out; cluster.conf does not tell */
};

/* Has cluster.conf a fence_watchdog device? */
bool fence_lease_is_used(const struct clu_conf *conf);

/* false: the device cannot fence, with "why; what to do" in flaw. */
bool fence_lease_read(const struct fence_device *d, struct fence_lease *ret, char *flaw, size_t size);

/* The time between two renewals. */
uint32_t fence_lease_period_ms(const struct fence_lease *l);

/* A node has reset itself this long after its last acknowledged renewal, on the clock of any other node. */
uint32_t fence_lease_wait_ms(const struct fence_lease *l);

/* A node has reset itself when the other half of the nodes has had the vote of qnetd for this long. */
uint32_t fence_lease_half_wait_ms(const struct fence_lease *l);

#endif
