/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync's request to end another node's corosync. The request names a node id only, and waits in the local queue while the
 * ring is broken: a node that crashed and rebooted meanwhile would receive it. So it is made only after two messages have gone
 * round the ring in which the core decided it. The second one needed the token after the node had passed it on.
 */
#include "config.h"

#include <corosync/cfg.h>
#include <corosync/cpg.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "clu_shell_priv.h"

#define PROBE_MS 30000

struct probe {
	uint64_t ring_seq;
	bool joined, returned;
};

static struct probe *probe_of(cpg_handle_t h)
{
	void *p = NULL;

	(void)cpg_context_get(h, &p);
	return p;
}

static void on_message(cpg_handle_t h, const struct cpg_name *group, uint32_t nodeid, uint32_t pid, void *msg, size_t len)
{
	probe_of(h)->returned = true;
}

static void on_members(cpg_handle_t h, const struct cpg_name *group, const struct cpg_address *members, size_t n_members,
	const struct cpg_address *left, size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	probe_of(h)->joined = true;
}

static void on_ring(cpg_handle_t h, struct cpg_ring_id ring, uint32_t n, const uint32_t *members)
{
	probe_of(h)->ring_seq = ring.seq;
}

static bool await(cpg_handle_t h, const bool *flag)
{
	struct pollfd p = { .events = POLLIN };

	if (cpg_fd_get(h, &p.fd) != CS_OK)
		return false;
	while (!*flag)
		if (poll(&p, 1, PROBE_MS) <= 0 || cpg_dispatch(h, CS_DISPATCH_ALL) != CS_OK)
			return false;
	return true;
}

static bool ring_is_alive(uint32_t self, uint64_t ring_seq)
{
	cpg_model_v1_data_t callbacks = { .model = CPG_MODEL_V1,
		.cpg_deliver_fn = on_message,
		.cpg_confchg_fn = on_members,
		.cpg_totem_confchg_fn = on_ring,
		.flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF };
	struct probe probe = { 0 };
	struct cpg_name name = { 0 };
	struct iovec byte = { .iov_base = (char *)"", .iov_len = 1 };
	cpg_handle_t h;
	bool alive;

	name.length = (uint32_t)snprintf(name.value, sizeof(name.value), "hawser-probe-%u-%d", self, (int)getpid());
	if (cpg_model_initialize(&h, CPG_MODEL_V1, (cpg_model_data_t *)&callbacks, &probe) != CS_OK)
		return false;
	alive = cpg_join(h, &name) == CS_OK && await(h, &probe.joined) &&
		cpg_mcast_joined(h, CPG_TYPE_AGREED, &byte, 1) == CS_OK && await(h, &probe.returned);
	(void)cpg_finalize(h);
	return alive && probe.ring_seq == ring_seq;
}

cs_error_t clu_shell_kill_corosync(uint32_t self, uint32_t nodeid, uint64_t ring_seq, const char *why)
{
	static corosync_cfg_callbacks_t none;
	corosync_cfg_handle_t h;
	cs_error_t e = corosync_cfg_initialize(&h, &none);

	if (e != CS_OK)
		return e;
	e = nodeid == self || ring_is_alive(self, ring_seq) ? corosync_cfg_kill_node(h, nodeid, why) : CS_ERR_INTERRUPT;
	(void)corosync_cfg_finalize(h);
	return e;
}
