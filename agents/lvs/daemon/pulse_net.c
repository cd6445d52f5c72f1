/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "pulse_net.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <qb/qbloop.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_hash.h"
#include "clu_log.h"
#include "lvs_nft_text.h"
#include "lvs_parse.h"
#include "lvsd.h"
#include "pulse_leftovers.h"
#include "pulse_neigh.h"

#define LINKS_MS 200
#define DIGEST_TICKS 10
#define KEEPALIVE_MIN_MS 20
#define HEARTBEATS_AT_ONCE 64
#define LOWER_UP (1u << 16) /* IFF_LOWER_UP, whose header clashes with net/if.h */

struct net {
	struct clu_shell *shell;
	qb_loop_t *loop;
	const struct pulse_net_setup *setup;
	int fds[PULSE_CHANNELS];
	qb_loop_timer_handle timer;
	qb_loop_signal_handle hangup;
	unsigned ticks;
	uint64_t digest;
	struct lvs_pair filed; /* with key_file: of the last file that could be parsed */
	char key_file[LVS_TEXT_MAX];
	const char *needs_restart;
	struct pulse_neigh *neigh; /* of a pair that runs lvsd */
};

/* The flags of the device that has the address; 0: none has it. */
static unsigned flags_of(const struct ifaddrs *all, const struct lvs_addr *a)
{
	for (; all; all = all->ifa_next) {
		struct lvs_addr its = lvs_addr_of(all->ifa_addr);

		if (a->family != AF_UNSPEC && !lvs_addr_cmp(&its, a))
			return all->ifa_flags | IFF_DEBUG; /* never 0 */
	}
	return 0;
}

/* An empty key and 0.0.0.0 give no address. */
static int resolve(const char *file, const char *key, const char *host, struct lvs_addr *ret, struct clu_buf *why)
{
	struct addrinfo hints = { .ai_family = AF_INET }, *found;
	int r;

	*ret = (struct lvs_addr){ .family = AF_UNSPEC };
	if (*host && lvs_addr_parse(host, ret) < 0) {
		r = getaddrinfo(host, NULL, &hints, &found);
		if (r) {
			clu_buf_printf(why, "%s: %s = %s: %s; write an address\n", file, key, host, gai_strerror(r));
			return -ENXIO;
		}
		*ret = lvs_addr_of(found->ai_addr);
		freeaddrinfo(found);
	}
	if (lvs_addr_is_any(ret))
		ret->family = AF_UNSPEC;
	return 0;
}

static const char *fault_of(const struct pulse_net_setup *s, bool is_backup)
{
	const struct lvs_pair *pair = &s->core.pair;

	if (s->core.primary == is_backup)
		return is_backup ? "this machine has the addresses of both primary and backup; write one for each router"
				 : "this machine has neither the address of primary nor that of backup; correct them";
	if (s->core.alone)
		return is_backup ? "We are backup node and backup is marked inactive -- exiting pulse; write backup_active = 1" : NULL;
	if (pair->keepalive_ms < KEEPALIVE_MIN_MS || pair->deadtime_ms <= pair->keepalive_ms)
		return "keepalive must be 0.02 or more, and deadtime longer; three times keepalive is usual";
	for (unsigned i = 0; i < s->n_channels; i++) {
		if (s->own[i].family != s->partner[i].family)
			return "primary and backup need an address each, of one family";
	}
	return pair->port ? NULL : "heartbeat_port = 0; write a port, for example 539";
}

int pulse_net_prepare(const struct lvs_conf *conf, struct pulse_net_setup *s, struct clu_buf *why)
{
	const struct lvs_pair *pair = &conf->pair;
	const char *file = s->core.file, *fault;
	struct lvs_addr primary[PULSE_CHANNELS], backup[PULSE_CHANNELS];
	struct ifaddrs *all;
	bool is_backup;

	if (resolve(file, "primary", pair->primary, &primary[0], why) < 0 ||
		resolve(file, "primary_private", pair->primary_private, &primary[1], why) < 0 ||
		resolve(file, "backup", pair->backup, &backup[0], why) < 0 ||
		resolve(file, "backup_private", pair->backup_private, &backup[1], why) < 0)
		return -EADDRNOTAVAIL;
	if (lvs_key_load(conf->key_file, &s->key, why) < 0)
		return -EINVAL;
	if (getifaddrs(&all) < 0) {
		clu_buf_printf(why, "the addresses of this machine cannot be listed: %s\n", strerror(errno));
		return -EIO;
	}
	s->core.pair = *pair;
	s->core.primary = flags_of(all, &primary[0]) != 0;
	is_backup = flags_of(all, &backup[0]) != 0;
	freeifaddrs(all);
	s->core.alone = !pair->backup_active || backup[0].family == AF_UNSPEC;
	s->core.authenticated = s->key.set;
	s->n_floats = s->core.alone || s->core.fos ? 0 : lvsd_floats(conf, s->floats);
	s->n_channels = s->core.alone ? 0 : 1;
	if (s->n_channels && primary[1].family && backup[1].family && lvs_addr_cmp(&primary[0], &primary[1]))
		s->n_channels = 2;
	memcpy(s->own, s->core.primary ? primary : backup, sizeof(s->own));
	memcpy(s->partner, s->core.primary ? backup : primary, sizeof(s->partner));
	fault = fault_of(s, is_backup);
	if (fault)
		clu_buf_printf(why, "%s: %s\n", file, fault);
	if (!s->core.primary && !is_backup && primary[0].family != AF_UNSPEC)
		return -EADDRNOTAVAIL;
	return fault ? -EINVAL : 0;
}

static void tell(struct net *n, enum pulse_device what, uint64_t id, int32_t result)
{
	clu_shell_device_said(n->shell, &(struct clu_device){ .what = what, .id = id, .result = result });
}

static void tell_links(struct net *n)
{
	enum pulse_health health = PULSE_HEALTHY;
	struct ifaddrs *all;

	if (!n->setup->core.pair.monitor_links || getifaddrs(&all) < 0)
		return;
	for (unsigned i = n->setup->n_channels; i-- > 0;) {
		if (!(flags_of(all, &n->setup->own[i]) & LOWER_UP))
			health = i ? PULSE_DEGRADED : PULSE_UNABLE;
	}
	freeifaddrs(all);
	tell(n, PULSE_DEVICE_LINKS, 0, health);
}

static void tell_findings(void *ctx, const struct pulse_findings *f)
{
	struct net *n = ctx;

	clu_shell_device_said(n->shell, &(struct clu_device){ .what = PULSE_DEVICE_FINDINGS, .data = f, .len = sizeof(*f) });
}

static void tell_beacon(void *n, enum pulse_beacon beacon)
{
	tell(n, PULSE_DEVICE_BEACON, beacon, 0);
}

/* A faulty file leaves the survey as it is. */
static void follow_file(struct net *n, const struct clu_buf *text, struct clu_buf *errs)
{
	const struct pulse_setup *s = &n->setup->core;
	struct clu_buf ignored = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;

	if (lvs_conf_parse(s->file, clu_buf_text(text), text->len, false, &conf, errs, &ignored) < 0 ||
		lvs_conf_check(s->file, conf, errs, &ignored) ||
		(!strcmp(s->director, "nft") && lvs_nft_check(s->file, conf, errs) < 0)) {
		lvs_conf_free(conf);
	} else {
		conf->pair = s->pair;
		pulse_neigh_configure(n->neigh, conf);
	}
	clu_buf_free(&ignored);
}

/* Whoever uses the file reports its faults. */
static void read_pair(struct net *n, const struct clu_buf *text)
{
	struct clu_buf ignored = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;

	if (text->len && lvs_conf_parse(n->setup->core.file, text->data, text->len, false, &conf, &ignored, &ignored) >= 0) {
		n->filed = conf->pair;
		memcpy(n->key_file, conf->key_file, sizeof(n->key_file));
	}
	lvs_conf_free(conf);
	clu_buf_free(&ignored);
}

static bool has_other_key(const struct net *n)
{
	struct clu_buf ignored = CLU_BUF_INIT;
	struct lvs_key key = { .set = false };
	int r = lvs_key_load(n->key_file, &key, &ignored);

	clu_buf_free(&ignored);
	return r < 0 || memcmp(key.bytes, n->setup->key.bytes, sizeof(key.bytes)) != 0;
}

/* A router that changed one of these alone could lose its partner. "": none has changed. */
static const char *changed_start_key(const struct net *n)
{
	const struct lvs_pair *a = &n->setup->core.pair, *b = &n->filed;

	if (strcmp(a->primary, b->primary) || strcmp(a->primary_private, b->primary_private))
		return "the primary";
	if (strcmp(a->backup, b->backup) || strcmp(a->backup_private, b->backup_private) || a->backup_active != b->backup_active)
		return "the backup";
	if (a->keepalive_ms != b->keepalive_ms || a->deadtime_ms != b->deadtime_ms)
		return "keepalive or deadtime";
	if (a->port != b->port)
		return "heartbeat_port";
	if (a->monitor_links != b->monitor_links)
		return "monitor_links";
	return has_other_key(n) ? "heartbeat_key" : "";
}

static void tell_needs_restart(struct net *n)
{
	const char *key = changed_start_key(n);

	if (!strcmp(key, n->needs_restart))
		return;
	n->needs_restart = key;
	if (*key)
		clu_log(CLU_WARNING, PULSE_NEEDS_RESTART, key);
	clu_shell_device_said(n->shell, &(struct clu_device){ PULSE_DEVICE_NEEDS_RESTART, 0, 0, key, strlen(key) });
}

/* FNV-1a; a file that cannot be read counts as empty, and so differs. */
static void tell_digest(struct net *n)
{
	struct clu_buf text = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	uint64_t digest;

	(void)lvs_conf_read_file(n->setup->core.file, &text, &errs);
	digest = clu_fnv64(CLU_FNV64_BASIS, text.data, text.len);
	if (digest != n->digest) {
		struct clu_device file = { .what = PULSE_DEVICE_DIGEST, .id = digest };

		read_pair(n, &text);
		if (n->neigh) {
			follow_file(n, &text, &errs);
			file.data = clu_buf_text(&errs);
			file.len = strcspn(file.data, "\n");
		}
		clu_shell_device_said(n->shell, &file);
	}
	n->digest = digest;
	tell_needs_restart(n);
	clu_buf_free(&text);
	clu_buf_free(&errs);
}

static void on_tick(void *data)
{
	struct net *n = data;

	tell_links(n);
	if (n->ticks++ % DIGEST_TICKS == 0)
		tell_digest(n);
	(void)qb_loop_timer_add(n->loop, QB_LOOP_MED, LINKS_MS * UINT64_C(1000000), n, on_tick, &n->timer);
}

static int32_t on_hangup(int32_t sig, void *data)
{
	struct net *n = data;

	tell_digest(n);
	clu_shell_device_said(n->shell, &(struct clu_device){ PULSE_DEVICE_RELOAD, 0, 0, &n->filed, sizeof(n->filed) });
	return 0;
}

static void tell_heartbeat(struct net *n, unsigned channel, const char *bytes, size_t len)
{
	struct pulse_heartbeat h;

	if (n->neigh && pulse_heartbeat_read(bytes, len, &h) == 0 && h.state == PULSE_ACTIVE)
		pulse_neigh_saw_router(n->neigh);
	clu_shell_device_said(n->shell, &(struct clu_device){ PULSE_DEVICE_HEARTBEAT, channel, 0, bytes, len });
}

static int32_t on_heartbeats(int32_t fd, int32_t revents, void *data)
{
	struct net *n = data;
	const struct pulse_net_setup *s = n->setup;
	char bytes[512], text[LVS_ADDR_TEXT];

	for (unsigned i = 0; i < HEARTBEATS_AT_ONCE; i++) {
		struct sockaddr_storage from = { .ss_family = AF_UNSPEC };
		socklen_t from_len = sizeof(from);
		ssize_t len = recvfrom(fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&from, &from_len);
		struct lvs_addr sender = lvs_addr_of((struct sockaddr *)&from);
		unsigned channel = fd != n->fds[0];

		if (len < 0)
			break;
		if (lvs_addr_cmp(&sender, &s->partner[0]) && lvs_addr_cmp(&sender, &s->partner[channel]))
			clu_log(CLU_WARNING, "Unexpected heartbeat from %s", lvs_addr_text(&sender, text));
		else if ((len = lvs_key_verify(&s->key, bytes, (size_t)len)) < 0)
			clu_log(CLU_WARNING, "heartbeat from %s is not signed with heartbeat_key; give both routers the same key",
				lvs_addr_text(&sender, text));
		else
			tell_heartbeat(n, channel, bytes, (size_t)len);
	}
	return 0;
}

static void net_act(void *device, uint32_t what, uint64_t id, const void *data, size_t len)
{
	struct net *n = device;
	struct clu_buf m = CLU_BUF_INIT;

	if (what == PULSE_DEVICE_BEACON) {
		pulse_neigh_send_beacon(n->neigh, (enum pulse_beacon)id);
		return;
	}
	clu_buf_append(&m, data, len);
	lvs_key_sign(&n->setup->key, &m);
	for (unsigned i = 0; i < n->setup->n_channels; i++) {
		struct sockaddr_storage to;
		socklen_t to_len = lvs_addr_sockaddr(&n->setup->partner[i], n->setup->core.pair.port, &to);

		if (sendto(n->fds[i], m.data, m.len, 0, (struct sockaddr *)&to, to_len) < 0)
			clu_log(CLU_DEBUG, "heartbeat on channel %u: %s", i, strerror(errno));
	}
	clu_buf_free(&m);
}

static void net_close(void *device)
{
	struct net *n = device;

	for (unsigned i = 0; i < PULSE_CHANNELS; i++) {
		if (n->fds[i] < 0)
			continue;
		(void)qb_loop_poll_del(n->loop, n->fds[i]);
		close(n->fds[i]);
	}
	if (n->timer)
		(void)qb_loop_timer_del(n->loop, n->timer);
	pulse_neigh_free(n->neigh);
	free(n);
}

static int open_channel(struct net *n, unsigned i)
{
	struct sockaddr_storage own;
	socklen_t len = lvs_addr_sockaddr(&n->setup->own[i], n->setup->core.pair.port, &own);
	char text[LVS_ADDR_TEXT];
	int on = 1, r;

	n->fds[i] = socket(own.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (n->fds[i] < 0)
		return -errno;
	r = bind(n->fds[i], (struct sockaddr *)&own, len);
	if (r < 0 && errno == EADDRNOTAVAIL && setsockopt(n->fds[i], IPPROTO_IP, IP_FREEBIND, &on, sizeof(on)) == 0) {
		clu_log(CLU_WARNING, "this machine does not have the address %s yet; heartbeats use it when it arrives",
			lvs_addr_text(&n->setup->own[i], text));
		r = bind(n->fds[i], (struct sockaddr *)&own, len);
	}
	if (r < 0)
		return -errno;
	/* Before timers: a heartbeat that waits in the socket is no silence. */
	return qb_loop_poll_add(n->loop, QB_LOOP_HIGH, n->fds[i], POLLIN, n, on_heartbeats);
}

static void *net_open(struct clu_shell *shell, void *loop, void *opt_ctx, const char **why)
{
	static char fault[256];
	struct net *n = malloc(sizeof(*n));
	char text[LVS_ADDR_TEXT];

	if (!n)
		return NULL;
	*n = (struct net){ .shell = shell, .loop = loop, .setup = opt_ctx, .fds = { -1, -1 }, .needs_restart = "" };
	n->filed = n->setup->core.pair;
	for (unsigned i = 0; i < n->setup->n_channels; i++) {
		int r = open_channel(n, i);

		if (r < 0) {
			snprintf(fault, sizeof(fault), "cannot create heartbeat socket %s: %s; run it as root, on a machine with that address",
				lvs_addr_port_text(&n->setup->own[i], n->setup->core.pair.port, text), strerror(-r));
			*why = fault;
			net_close(n);
			return NULL;
		}
	}
	/* After the bind, which fails while Piranha's pulse still serves. */
	if (pulse_leftovers_remove(n->setup, fault, sizeof(fault)) < 0) {
		*why = fault;
		net_close(n);
		return NULL;
	}
	if (n->setup->n_channels && !n->setup->core.fos &&
		!(n->neigh = pulse_neigh_new(loop, LVSD_DEFAULT_NAME, &n->setup->own[0], &n->setup->partner[0],
			  tell_findings, n))) {
		net_close(n);
		return NULL;
	}
	if (n->neigh)
		pulse_neigh_listen(n->neigh, tell_beacon);
	if (qb_loop_signal_add(loop, QB_LOOP_MED, SIGHUP, n, on_hangup, &n->hangup) < 0 ||
		qb_loop_timer_add(loop, QB_LOOP_MED, 0, n, on_tick, &n->timer) < 0) {
		net_close(n);
		return NULL;
	}
	return n;
}

const struct clu_device_ops pulse_net_ops = { net_open, net_act, net_close };
