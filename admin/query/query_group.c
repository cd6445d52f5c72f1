/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "query_group.h"

#include <corosync/cpg.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "clu_flow.h"
#include "query.h"

#define MAX_MESSAGE (8u << 20) /* the largest cluster.conf, as a JSON string */
#define AGAIN_MS 50
#define TRIES 200

static const struct query_group_events *listener;
static cpg_handle_t group;
static int group_fd;

static void on_message(cpg_handle_t handle, const struct cpg_name *name, uint32_t nodeid, uint32_t pid, void *data, size_t len)
{
	json_t *message = len <= MAX_MESSAGE ? json_loadb(data, len, 0, NULL) : NULL;

	if (json_object_get(message, "id"))
		listener->message(nodeid, pid, message);
	json_decref(message);
}

static void on_members(cpg_handle_t handle, const struct cpg_name *name, const struct cpg_address *members, size_t n_members,
	const struct cpg_address *left, size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	for (size_t i = 0; i < n_left; i++)
		listener->left(left[i].nodeid, left[i].pid);
	for (size_t i = 0; i < n_members && listener->joined; i++)
		listener->joined(members[i].nodeid);
}

uint32_t query_group_join(const struct query_group_events *events)
{
	/* Not "hawser:NAME": cman_tool leave would take this for a daemon that needs the cluster. */
	const struct cpg_name name = { sizeof(QUERY_PROGRAM) - 1, QUERY_PROGRAM };
	struct qb_ipcc_connection *flow;
	unsigned self = 0;
	bool joined;

	listener = events;
	if (cpg_initialize(&group, &(cpg_callbacks_t){ on_message, on_members }) != CS_OK)
		return 0;
	flow = clu_flow_open();
	clu_flow_wait(flow);
	joined = cpg_fd_get(group, &group_fd) == CS_OK && cpg_local_get(group, &self) == CS_OK;
	clu_flow_wait(flow);
	joined = joined && cpg_join(group, &name) == CS_OK;
	clu_flow_close(flow);
	if (!joined)
		query_group_leave();
	return joined ? self : 0;
}

void query_group_leave(void)
{
	(void)cpg_finalize(group);
}

bool query_group_wait(int ms)
{
	struct pollfd p = { .fd = group_fd, .events = POLLIN };
	cs_error_t e = poll(&p, 1, ms) > 0 ? cpg_dispatch(group, CS_DISPATCH_ALL) : CS_OK;

	return !(p.revents & (POLLHUP | POLLERR)) && (e == CS_OK || e == CS_ERR_TRY_AGAIN);
}

bool query_group_send(const json_t *message)
{
	char *text = json_dumps(message, JSON_COMPACT);
	cs_error_t e = CS_ERR_TRY_AGAIN;

	for (unsigned i = 0; text && e == CS_ERR_TRY_AGAIN && i < TRIES; i++) {
		poll(NULL, 0, i ? AGAIN_MS : 0);
		e = cpg_mcast_joined(group, CPG_TYPE_AGREED, &(struct iovec){ text, strlen(text) }, 1);
	}
	free(text);
	return e == CS_OK;
}
