/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync has no event for a late token, so this thread polls one counter. A call to a corosync that hangs never returns, and a
 * late answer tells that it has stalled.
 * The thread also reads the carriers, and does so more often while the token is late: the core knows them before a split.
 * Where corosync has a quorum device, the thread reads whether that votes.
 */
#include "config.h"

#include "fenced_follow.h"

#include <poll.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include <corosync/votequorum.h>

#include "clu_clock.h"
#include "fenced_gather.h"
#include "fenced_networks.h"
#include "fenced_options.h"
#include "fenced_silence.h"

#define CONNECT_MS 500
#define NETWORKS_MS 2000
#define SHORTEST_MS 20u
#define STALL_MS 1000 /* a shorter gap may come from this thread on a busy machine */
#define LOOKS 3 /* in the time after which the token is overdue */
#define DEVICE_KEY "quorum.device.model"

struct follower {
	int fd;
	struct cman_knet knet;
	struct fenced_gather gather;
	bool reloaded;
	struct silence silence;
	uint64_t looked_ms, answered_ms, token_after_ms;
	uint64_t look_due_ms, sign_due_ms, survey_due_ms, arbiter_due_ms;
	votequorum_handle_t votequorum;
	bool has_device, votequorum_open;
	/* As the core was told. */
	uint64_t overdue_ms; /* since when; 0: the token is not */
	bool votes;
	uint32_t silent[CLU_MAX_NODES];
	int networks_error;
	struct fdom_networks networks;
};

static uint64_t now_ms(void)
{
	return clu_clock_ms(CLOCK_MONOTONIC);
}

/* false: the loop hangs, and its queue is full. */
static bool tell(const struct follower *f, struct clu_device said)
{
	struct fenced_finding m;

	m.what = said.what;
	m.result = said.result;
	m.id = said.id;
	if (said.len)
		memcpy(&m.data, said.data, said.len);
	return send(f->fd, &m, offsetof(struct fenced_finding, data) + said.len, MSG_NOSIGNAL) > 0;
}

static bool tell_data(const struct follower *f, enum fdom_device what, const void *data, size_t len)
{
	return tell(f, (struct clu_device){ .what = what, .data = data, .len = len });
}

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

static void survey_networks(struct follower *f)
{
	struct fdom_networks now = f->networks;
	struct clu_device said = { .what = FDOM_DEVICE_NETWORKS, .data = &now, .len = sizeof(now) };

	said.result = fenced_networks_update(&now);
	if (!said.result && f->overdue_ms)
		said.result = fenced_networks_find_clients(&now, now_ms() - f->overdue_ms);
	if ((said.result != f->networks_error || memcmp(&now, &f->networks, sizeof(now)) != 0) && tell(f, said)) {
		f->networks = now;
		f->networks_error = said.result;
	}
	/* A wait for the kernel is no stall of corosync. */
	f->answered_ms = now_ms();
	f->survey_due_ms = f->answered_ms + NETWORKS_MS;
}

/* A connection costs corosync memory and time, so there is none without a device. */
static void survey_arbiter(struct follower *f)
{
	struct votequorum_info info;
	bool votes;

	if (!f->votequorum_open && f->has_device)
		f->votequorum_open = votequorum_initialize(&f->votequorum, NULL) == CS_OK;
	votes = f->votequorum_open && votequorum_getinfo(f->votequorum, 0, &info) == CS_OK &&
		info.flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
	if (votes != f->votes && tell(f, (struct clu_device){ .what = FDOM_DEVICE_ARBITER, .id = votes }))
		f->votes = votes;
	f->arbiter_due_ms = f->looked_ms + NETWORKS_MS;
}

static void find_silent(struct follower *f, bool late)
{
	const uint32_t token_ms = f->gather.times.token_ms;
	uint32_t silent[CLU_MAX_NODES] = { 0 };
	struct clu_device said = { .what = FDOM_DEVICE_SILENT, .id = f->silence.token_at_ms, .data = silent };
	struct silence_peers peers;

	if (late && f->looked_ms < f->sign_due_ms)
		return;
	if (late) {
		read_peers(&f->knet, &peers);
		said.len = silence_judge(&f->silence, f->looked_ms, token_ms, &peers, silent) * sizeof(silent[0]);
		f->sign_due_ms = f->looked_ms + token_ms / 6;
		f->survey_due_ms = 0;
	}
	if (memcmp(silent, f->silent, sizeof(silent)) != 0 && tell(f, said))
		memcpy(f->silent, silent, sizeof(silent));
}

/* A little longer than an idle ring holds the token. 0: the token is too short for an early ring. */
static uint32_t overdue_after_ms(const struct fdom_totem_times *t)
{
	return t->token_ms < FDOM_EARLY_TOKEN_MS ? 0 : MAX(t->hold_ms, t->token_ms / 6) + SHORTEST_MS;
}

static void tell_overdue(struct follower *f)
{
	const struct fdom_overdue o = { f->token_after_ms, f->gather.times };
	const bool overdue = overdue_after_ms(&o.times) && f->looked_ms - f->silence.token_at_ms >= overdue_after_ms(&o.times);

	if (overdue != (f->overdue_ms != 0) && tell_data(f, FDOM_DEVICE_OVERDUE, &o, overdue ? sizeof(o) : 0))
		f->overdue_ms = overdue ? f->looked_ms : 0;
}

static void plan_look(struct follower *f)
{
	const struct fdom_totem_times *t = &f->gather.times;

	f->look_due_ms = now_ms() + MAX(SHORTEST_MS, (overdue_after_ms(t) ? overdue_after_ms(t) / LOOKS : t->token_ms / 4) + 1);
}

static bool configure(struct follower *f)
{
	struct fenced_contacts contacts;

	if (!fenced_gather_configure(&f->gather))
		return false;
	f->has_device = cmap_get(cman_knet_map(&f->knet, DEVICE_KEY), DEVICE_KEY, NULL, NULL, NULL) == CS_OK;
	fenced_contacts_read(&f->knet, &contacts);
	f->reloaded = !tell_data(f, FDOM_DEVICE_CHANNEL, &contacts, sizeof(contacts));
	return true;
}

/* false: corosync has gone. */
static bool look(struct follower *f)
{
	uint64_t tokens;
	uint32_t gap_ms;

	if ((f->reloaded && !configure(f)) ||
		cmap_get_uint64(cman_knet_map(&f->knet, FENCED_TOKENS_KEY), FENCED_TOKENS_KEY, &tokens) != CS_OK)
		return false;
	if (tokens != f->silence.tokens)
		f->token_after_ms = f->looked_ms;
	f->looked_ms = now_ms();
	gap_ms = (uint32_t)(f->looked_ms - f->answered_ms);
	if (f->answered_ms && gap_ms >= f->gather.times.token_ms && gap_ms >= STALL_MS)
		(void)tell_data(f, FDOM_DEVICE_STALL, &gap_ms, sizeof(gap_ms));
	f->answered_ms = f->looked_ms;
	if (f->looked_ms >= f->arbiter_due_ms)
		survey_arbiter(f);
	find_silent(f, silence_token_is_late(&f->silence, f->looked_ms, f->gather.times.token_ms, tokens));
	tell_overdue(f);
	fenced_gather_tick(&f->gather);
	if (f->looked_ms >= f->survey_due_ms)
		survey_networks(f);
	plan_look(f);
	return true;
}

/* false: the daemon ends. */
static bool obey(struct follower *f)
{
	struct fdom_totem_order order;
	struct fdom_totem totem;

	if (recv(f->fd, &order, sizeof(order), 0) != (ssize_t)sizeof(order))
		return false;
	fenced_gather_obey(&f->gather, &order, &totem);
	(void)tell_data(f, FDOM_DEVICE_TOTEM, &totem, sizeof(totem));
	/* The ring may form next, and a request at that moment would make corosync spin (clu_flow.h). */
	if (now_ms() < f->looked_ms + f->gather.times.token_ms / 4)
		plan_look(f);
	return true;
}

static void on_change(cmap_handle_t map, cmap_track_handle_t track, int32_t event, const char *key,
	struct cmap_notify_value now, struct cmap_notify_value before, void *f)
{
	((struct follower *)f)->reloaded = true;
}

static bool track(struct follower *f, const char *key)
{
	const int32_t events = CMAP_TRACK_ADD | CMAP_TRACK_MODIFY;
	cmap_track_handle_t handle;

	return cmap_track_add(cman_knet_map(&f->knet, key), key, events, on_change, f, &handle) == CS_OK;
}

static void follow(struct follower *f)
{
	struct pollfd p[] = { { .fd = f->fd, .events = POLLIN }, { .events = POLLIN } };
	bool ok = cmap_fd_get(f->knet.map, &p[1].fd) == CS_OK && track(f, "config.reload_in_progress") && track(f, "totem.token");

	f->gather = (struct fenced_gather){ .knet = &f->knet };
	f->silence = (struct silence){ .tokens = UINT64_MAX };
	f->answered_ms = 0;
	f->reloaded = true;
	while (ok) {
		const uint64_t at_ms = now_ms();

		if (at_ms >= f->look_due_ms)
			ok = look(f);
		else if (poll(p, 2, (int)(f->look_due_ms - at_ms)) > 0)
			ok = p[0].revents ? obey(f) : cmap_dispatch(f->knet.map, CS_DISPATCH_ALL) == CS_OK;
	}
}

void *fenced_follow(void *fd)
{
	struct follower f = { .fd = (int)(intptr_t)fd };

	/* The pause comes first: the shell has yet to see that corosync is there. */
	while (poll(&(struct pollfd){ .fd = f.fd }, 1, CONNECT_MS) <= 0) {
		if (!cman_knet_open(&f.knet))
			continue;
		follow(&f);
		cman_knet_close(&f.knet);
	}
	if (f.votequorum_open)
		(void)votequorum_finalize(f.votequorum);
	close(f.fd);
	return NULL;
}
