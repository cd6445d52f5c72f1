/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_link.h"

#include <corosync/cpg.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clu_flow.h"
#include "console_group.h"

/* Not "hawser:NAME": cman_tool leave would take the console for a daemon that needs the cluster. */
#define GROUP "hawser-console"
#define CHILD_FD 3
#define RESTART_MS 1000
#define AGAIN_MS 50
#define SEND_MS 3000
#define MAX_BACKLOG (64 * (size_t)CONSOLE_GROUP_MAX_MESSAGE)

/* To the other one of the two processes. */
static struct console_channel channel = { .fd = -1 };
static uint64_t restart_ms;

/* ---- the child ---- */

static unsigned self;

static void on_message(cpg_handle_t handle, const struct cpg_name *name, uint32_t nodeid, uint32_t pid, void *data, size_t len)
{
	Hawser__ConsoleLinkEvent e = HAWSER__CONSOLE_LINK_EVENT__INIT;

	e.from = nodeid;
	e.message = (ProtobufCBinaryData){ len, data };
	if (nodeid != self && len <= CONSOLE_GROUP_MAX_MESSAGE && channel.out.len < MAX_BACKLOG)
		console_channel_send(&channel, &e.base);
}

static void on_members(cpg_handle_t handle, const struct cpg_name *name, const struct cpg_address *members, size_t n_members,
	const struct cpg_address *left, size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	Hawser__ConsoleLinkEvent e = HAWSER__CONSOLE_LINK_EVENT__INIT;
	uint32_t ids[CPG_MEMBERS_MAX];

	for (; e.n_members < n_members && e.n_members < CPG_MEMBERS_MAX; e.n_members++)
		ids[e.n_members] = members[e.n_members].nodeid;
	e.members = ids;
	e.self = self;
	console_channel_send(&channel, &e.base);
}

/* corosync's descriptor, or -1. */
static int join(cpg_handle_t *ret)
{
	cpg_callbacks_t callbacks = { on_message, on_members };
	struct cpg_name name = { sizeof(GROUP) - 1, GROUP };
	struct qb_ipcc_connection *flow;
	cs_error_t e;
	int fd = -1;

	while (cpg_initialize(ret, &callbacks) != CS_OK)
		poll(NULL, 0, RESTART_MS);
	flow = clu_flow_open();
	clu_flow_wait(flow);
	e = cpg_local_get(*ret, &self);
	clu_flow_wait(flow);
	if (e == CS_OK)
		e = cpg_join(*ret, &name);
	clu_flow_close(flow);
	return e == CS_OK && cpg_fd_get(*ret, &fd) == CS_OK ? fd : -1;
}

static bool dispatch(cpg_handle_t handle)
{
	cs_error_t e = cpg_dispatch(handle, CS_DISPATCH_ALL);

	return e == CS_OK || e == CS_ERR_TRY_AGAIN;
}

/* False: corosync has gone. */
static bool multicast(cpg_handle_t handle, const ProtobufCBinaryData *message, uint64_t until_ms)
{
	struct iovec part = { message->data, message->len };
	cs_error_t e = CS_OK;

	while (console_now_ms() < until_ms && (e = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &part, 1)) == CS_ERR_TRY_AGAIN &&
		dispatch(handle))
		poll(NULL, 0, AGAIN_MS);
	return e == CS_OK || e == CS_ERR_TRY_AGAIN;
}

static void relay(void)
{
	cpg_handle_t handle;
	int fd = join(&handle);
	bool up = fd >= 0;

	while (up && !channel.error) {
		struct pollfd fds[] = { console_channel_pollfd(&channel), { .fd = fd, .events = POLLIN } };
		ProtobufCMessage *m;
		uint64_t until_ms;

		poll(fds, 2, -1);
		up = !(fds[1].revents & (POLLHUP | POLLERR)) && dispatch(handle);
		console_channel_pump(&channel);
		until_ms = console_now_ms() + SEND_MS;
		while (up && (m = console_channel_take(&channel, &hawser__console_link_event__descriptor))) {
			up = multicast(handle, &((Hawser__ConsoleLinkEvent *)m)->message, until_ms);
			protobuf_c_message_free_unpacked(m, NULL);
		}
	}
}

/* ---- the broker ---- */

static void start(void)
{
	pid_t broker = getpid(), child;
	int pair[2];

	restart_ms = console_now_ms() + RESTART_MS;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return;
	child = fork();
	if (!child) {
		signal(SIGTERM, SIG_DFL);
		if (prctl(PR_SET_PDEATHSIG, SIGKILL) || getppid() != broker || dup2(pair[1], CHILD_FD) < 0)
			_exit(1);
		closefrom(CHILD_FD + 1);
		channel.fd = CHILD_FD;
		relay();
		_exit(0);
	}
	close(pair[1]);
	if (child < 0)
		close(pair[0]);
	else
		channel.fd = pair[0];
}

struct pollfd console_link_pollfd(void)
{
	return console_channel_pollfd(&channel);
}

void console_link_step(void (*on_event)(const Hawser__ConsoleLinkEvent *e))
{
	const Hawser__ConsoleLinkEvent nobody = HAWSER__CONSOLE_LINK_EVENT__INIT;
	ProtobufCMessage *m;

	if (channel.fd < 0 && console_now_ms() >= restart_ms)
		start();
	if (channel.fd < 0)
		return;
	console_channel_pump(&channel);
	while ((m = console_channel_take(&channel, &hawser__console_link_event__descriptor))) {
		on_event((Hawser__ConsoleLinkEvent *)m);
		protobuf_c_message_free_unpacked(m, NULL);
	}
	if (!channel.error)
		return;
	/* A child that still runs ends when it finds its socket closed. */
	close(channel.fd);
	clu_buf_free(&channel.in);
	clu_buf_free(&channel.out);
	channel = (struct console_channel){ .fd = -1 };
	restart_ms = console_now_ms() + RESTART_MS;
	on_event(&nobody);
}

void console_link_send(const Hawser__ConsoleGroupMessage *m)
{
	Hawser__ConsoleLinkEvent e = HAWSER__CONSOLE_LINK_EVENT__INIT;
	uint8_t packed[CONSOLE_GROUP_MAX_MESSAGE];

	if (channel.fd < 0 || channel.out.len >= MAX_BACKLOG ||
		hawser__console_group_message__get_packed_size(m) > sizeof(packed))
		return;
	e.message = (ProtobufCBinaryData){ hawser__console_group_message__pack(m, packed), packed };
	console_channel_send(&channel, &e.base);
}
