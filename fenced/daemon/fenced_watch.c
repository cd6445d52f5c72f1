/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync has no event for a late token, so a thread reads one counter four times in a token's time. A call to a corosync
 * that hangs never returns, and a late answer tells that it has stalled.
 * The thread also reads the carriers, and does so in each round while the token is late: the core knows them before a split.
 * Where corosync has a quorum device, the thread reads whether that votes.
 * The thread shares nothing with the loop but a socket, and nobody waits for its end.
 */
#include "config.h"

#include "fenced_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <corosync/votequorum.h>
#include <qb/qbloop.h>
#include <qb/qbutil.h>

#include "clu_log.h"
#include "clu_path.h"
#include "cman_knet.h"
#include "fenced_core.h"
#include "fenced_networks.h"
#include "fenced_silence.h"
#include "fenced_watchdog.h"

#define CONNECT_MS 500
#define NETWORKS_MS 2000
#define SHORTEST_MS 20
#define STALL_MS 1000 /* a shorter gap may come from this thread on a busy machine */
#define TIMEOUT_KEY "runtime.config.totem.token"
#define DEVICE_KEY "quorum.device.model"
#define TOKENS_KEY "stats.srp.orf_token_rx"

struct sign {
	uint32_t stall_ms; /* not 0: corosync has answered this late, and the rest is unused */
	unsigned n;
	uint32_t nodeid[CLU_MAX_NODES];
};

struct survey {
	int error; /* of the last reading */
	struct fdom_networks networks;
};

struct arbiter {
	votequorum_handle_t handle;
	bool open;
	bool votes; /* as the core was told; a message of its own */
};

_Static_assert(sizeof(struct survey) != sizeof(struct sign), "messages are told apart by their size");

static struct {
	struct clu_shell *shell;
	qb_loop_t *loop;
	int fd;
} watch;

/* Only knet counts packets, so other transports give no sign. */
static void read_peers(const struct cman_knet *knet, struct silence_peers *ret)
{
	uint32_t nodes[CLU_MAX_NODES];

	ret->n = 0;
	for (unsigned i = 0, n_nodes = cman_knet_nodes(knet, nodes); i < n_nodes; i++) {
		struct silence_peer p = { .nodeid = nodes[i] };
		struct cman_knet_link links[CMAN_MAX_LINKS];
		unsigned n_links = cman_knet_links(knet, p.nodeid, links);

		for (unsigned k = 0; k < n_links; k++) {
			p.packets += cman_knet_counter(knet, p.nodeid, links[k].number, "rx_total_packets");
			p.connected |= links[k].connected;
		}
		if (n_links)
			ret->peer[ret->n++] = p;
	}
}

/* false: the daemon ends. */
static bool pause_for(int fd, uint32_t ms)
{
	return poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, ms < SHORTEST_MS ? SHORTEST_MS : (int)ms) <= 0;
}

static void survey_networks(int fd, struct survey *told)
{
	struct survey now = *told;

	now.error = fenced_networks_update(&now.networks);
	if (memcmp(&now, told, sizeof(now)) != 0 && send(fd, &now, sizeof(now), MSG_NOSIGNAL) > 0)
		*told = now;
}

/* A connection costs corosync memory and time, so there is none without a device. */
static void survey_arbiter(int fd, const struct cman_knet *knet, struct arbiter *a)
{
	struct votequorum_info info;
	bool votes;

	if (!a->open && cmap_get(cman_knet_map(knet, DEVICE_KEY), DEVICE_KEY, NULL, NULL, NULL) == CS_OK)
		a->open = votequorum_initialize(&a->handle, NULL) == CS_OK;
	votes = a->open && votequorum_getinfo(a->handle, 0, &info) == CS_OK && info.flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
	if (votes != a->votes && send(fd, &votes, sizeof(votes), MSG_NOSIGNAL) > 0)
		a->votes = votes;
}

static void follow(int fd, const struct cman_knet *knet, struct sign *told, struct survey *survey, struct arbiter *arbiter)
{
	struct silence silence = { .tokens = UINT64_MAX };
	uint32_t token_ms;
	uint64_t tokens, answered_ms = 0, survey_due_ms = 0, arbiter_due_ms = 0;

	while (cmap_get_uint32(cman_knet_map(knet, TIMEOUT_KEY), TIMEOUT_KEY, &token_ms) == CS_OK &&
		cmap_get_uint64(cman_knet_map(knet, TOKENS_KEY), TOKENS_KEY, &tokens) == CS_OK) {
		uint64_t now_ms = qb_util_nano_current_get() / QB_TIME_NS_IN_MSEC;
		struct sign sign = { 0 }, gap = { .stall_ms = (uint32_t)(now_ms - answered_ms) };

		if (answered_ms && gap.stall_ms >= token_ms && gap.stall_ms >= STALL_MS)
			(void)send(fd, &gap, sizeof(gap), MSG_NOSIGNAL);
		answered_ms = now_ms;
		if (now_ms >= arbiter_due_ms) {
			survey_arbiter(fd, knet, arbiter);
			arbiter_due_ms = now_ms + NETWORKS_MS;
		}
		if (silence_token_is_late(&silence, now_ms, token_ms, tokens)) {
			struct silence_peers peers;

			read_peers(knet, &peers);
			sign.n = silence_judge(&silence, now_ms, token_ms, &peers, sign.nodeid);
			survey_due_ms = 0;
		}
		if (memcmp(&sign, told, sizeof(sign)) != 0 && send(fd, &sign, sizeof(sign), MSG_NOSIGNAL) > 0)
			*told = sign;
		if (now_ms >= survey_due_ms) {
			survey_networks(fd, survey);
			/* A wait for the kernel is no stall of corosync. */
			answered_ms = qb_util_nano_current_get() / QB_TIME_NS_IN_MSEC;
			survey_due_ms = answered_ms + NETWORKS_MS;
		}
		if (!pause_for(fd, token_ms / 4 + 1))
			return;
	}
}

static void *run(void *arg)
{
	int fd = (int)(intptr_t)arg;
	struct sign told = { 0 };
	struct survey survey = { 0 };
	struct arbiter arbiter = { 0 };

	/* The pause comes first: the shell has yet to see that corosync is there. */
	while (pause_for(fd, CONNECT_MS)) {
		struct cman_knet knet;

		if (!cman_knet_open(&knet))
			continue;
		follow(fd, &knet, &told, &survey, &arbiter);
		cman_knet_close(&knet);
	}
	if (arbiter.open)
		(void)votequorum_finalize(arbiter.handle);
	close(fd);
	return NULL;
}

static void on_sign(const struct sign *sign)
{
	struct clu_device said = { .what = FDOM_DEVICE_SILENT, .data = sign->nodeid, .len = sign->n * sizeof(sign->nodeid[0]) };

	if (sign->stall_ms)
		said = (struct clu_device){ .what = FDOM_DEVICE_STALL, .data = &sign->stall_ms, .len = sizeof(sign->stall_ms) };
	clu_shell_device_said(watch.shell, &said);
}

static void on_survey(const struct survey *survey)
{
	struct clu_device said = { .what = FDOM_DEVICE_NETWORKS, .data = &survey->networks, .len = sizeof(survey->networks) };

	if (survey->error)
		clu_log(CLU_WARNING, "the network interfaces cannot be read (%s), so a lost link goes unnoticed; fenced keeps trying",
			strerror(-survey->error));
	else
		clu_shell_device_said(watch.shell, &said);
}

static int on_message(int32_t fd, int32_t revents, void *data)
{
	union {
		struct sign sign;
		struct survey survey;
		bool votes;
	} m;
	const ssize_t len = recv(fd, &m, sizeof(m), 0);

	if (len == (ssize_t)sizeof(m.sign))
		on_sign(&m.sign);
	else if (len == (ssize_t)sizeof(m.survey))
		on_survey(&m.survey);
	else if (len == (ssize_t)sizeof(m.votes))
		clu_shell_device_said(watch.shell, &(struct clu_device){ .what = FDOM_DEVICE_ARBITER, .id = m.votes });
	return 0;
}

static void watch_close(void *device)
{
	(void)qb_loop_poll_del(watch.loop, watch.fd);
	close(watch.fd);
}

static bool start_thread(int fd)
{
	sigset_t all, old;
	pthread_t thread;
	int r;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	r = pthread_create(&thread, NULL, run, (void *)(intptr_t)fd);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (!r)
		(void)pthread_detach(thread);
	return !r;
}

static void *watch_open(struct clu_shell *s, void *loop, void *opt_ctx, const char **why)
{
	int pair[2];

	fenced_watchdog_report_reset();
	*why = "the token cannot be watched: this machine is short of descriptors, threads or memory; free some";
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) < 0)
		return NULL;
	watch.shell = s;
	watch.loop = loop;
	watch.fd = pair[0];
	if (qb_loop_poll_add(loop, QB_LOOP_HIGH, watch.fd, POLLIN, NULL, on_message) == 0 && start_thread(pair[1]))
		return &watch;
	watch_close(&watch);
	close(pair[1]);
	return NULL;
}

static void mark_membership(bool joined)
{
	char path[PATH_MAX];
	int r;

	snprintf(path, sizeof(path), "%s/" FDOM_JOINED_FILE, clu_path(CLU_PATH_RUN));
	r = joined ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644) : unlink(path);
	if (r < 0 && (joined || errno != ENOENT))
		clu_log(CLU_WARNING, "%s cannot be %s (%s), which misleads fence_node; do that by hand", path,
			joined ? "created" : "removed", strerror(errno));
	if (r >= 0 && joined)
		close(r);
}

static void watch_act(void *device, uint32_t what, uint64_t id, const void *data, size_t len)
{
	if (what == FDOM_DEVICE_MARK)
		mark_membership(id != 0);
	else
		fenced_watchdog_act(watch.shell, what, id, data);
}

const struct clu_device_ops fenced_watch_ops = { .open = watch_open, .act = watch_act, .close = watch_close };
