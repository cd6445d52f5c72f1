/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "cman_register.h"

#include <inttypes.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>

#include <corosync/cpg.h>

#include "clu_clock.h"

#define WAIT_MS 1000 /* less than a call of libcman may take */

static void on_members(cpg_handle_t h, const struct cpg_name *group, const struct cpg_address *members, size_t n_members,
	const struct cpg_address *left, size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	void *has_joined;

	if (cpg_context_get(h, &has_joined) == CS_OK)
		*(bool *)has_joined = true;
}

/* A join is delivered after this node's earlier messages. A join and a leave both get TRY_AGAIN during a synchronisation. */
static cs_error_t join_and_leave(cpg_handle_t h, const bool *has_joined)
{
	uint64_t now = clu_clock_ms(CLOCK_MONOTONIC), until = now + WAIT_MS;
	struct pollfd p = { .events = POLLIN };
	struct cpg_name group = { 0 };
	cs_error_t e = cpg_fd_get(h, &p.fd);

	/* The name is new each time, because an abandoned join can outlast its connection and refuse the next one. */
	group.length = (uint32_t)snprintf(group.value, sizeof(group.value), "hawser-barrier-%" PRIu64, now);
	if (e == CS_OK)
		e = cpg_join(h, &group);
	while (e == CS_OK && !*has_joined) {
		now = clu_clock_ms(CLOCK_MONOTONIC);
		if (now >= until)
			return CS_ERR_TRY_AGAIN;
		if (poll(&p, 1, (int)(until - now)) > 0)
			e = cpg_dispatch(h, CS_DISPATCH_ALL);
	}
	return e == CS_OK ? cpg_leave(h, &group) : e;
}

cs_error_t cman_register_device(votequorum_handle_t votes, const char *name)
{
	cpg_model_v1_data_t calls = { .model = CPG_MODEL_V1, .cpg_confchg_fn = on_members };
	struct votequorum_info info = { 0 };
	bool has_joined = false;
	cpg_handle_t barrier;
	cs_error_t e = votequorum_getinfo(votes, 0, &info);

	if (e != CS_OK)
		return e;
	if (info.flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED)
		return votequorum_qdevice_register(votes, name);
	e = cpg_model_initialize(&barrier, CPG_MODEL_V1, (cpg_model_data_t *)&calls, &has_joined);
	if (e != CS_OK)
		return e;
	e = join_and_leave(barrier, &has_joined);
	if (e == CS_OK)
		e = votequorum_qdevice_register(votes, name);
	(void)cpg_finalize(barrier);
	return e;
}
