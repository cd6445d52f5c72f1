/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvsd_peers.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lvs_clock.h"
#include "lvs_ipvs_conns.h"

#define PORT 8847
#define SOURCE_PORT_FIRST 800
#define SOURCE_PORT_LAST 847
#define MAGIC "hawser-lvs 1"
#define MESSAGE_MAX 65000
#define STATES_MAX 60000
#define MAX_ADDRESSES 16 /* that identify a router */
#define FOREIGN_AT_ONCE 64
#define ANSWER_MS 500 /* without any answer by then, nobody knows anything */
#define REPLAY_MS 5000
#define CONNECTION_LIST "/proc/net/ip_vs_conn_sync"
#define UDP_SOCKET_LIST "/proc/net/udp"
#define SYNC_DAEMON_MS 5000
#define PROBE_MS 1000
#define SNAPSHOT_MAX (64u << 20)
#define STREAM_PART 40000 /* bytes: a little more than one burst */
#define LIST_PAGE_MAX 65536 /* one read gives the whole lines that fit into a page of the kernel */
#define BIND_PASSES_MAX 20
#define BIND_QUIET_PASSES 3 /* one pass can miss a tenth of a busy router's connections */
#define SETTINGS_COPIES 3 /* no later message makes good a lost one */
#define BURST 32 /* messages that fit into a sync daemon's socket */

static const char *const message_names[LVSD_NMESSAGES] = { "ask", "wait", "active", "final", "settings" };

json_t *lvsd_peers_settings(const struct lvs_conf *conf)
{
	struct clu_buf list = CLU_BUF_INIT;
	char text[LVS_ADDR_TEXT], word[LVS_HOST_MAX + 2];
	json_t *settings;
	unsigned n = 0;

	if (!conf->syncdaemon)
		return NULL;
	clu_buf_str(&list, ",");
	for (const struct lvs_virtual *v = conf->virtuals; v < conf->virtuals + conf->n_virtuals && n < MAX_ADDRESSES; v++) {
		snprintf(word, sizeof(word), ",%s,", v->vip.host[0] ? v->vip.host : lvs_addr_text(&v->vip.addr, text));
		if (v->active && !strstr(clu_buf_text(&list), word)) {
			clu_buf_str(&list, word + 1);
			n++;
		}
	}
	for (unsigned i = 0; i < conf->n_plain && n++ < MAX_ADDRESSES; i++)
		clu_buf_printf(&list, "%s,", lvs_addr_text(&conf->plain[i].addr, text));
	settings = json_pack("{s:s, s:i, s:s, s:s}", "device", conf->syncd_iface, "id", (int)(conf->syncd_id % 256), "key_file",
		conf->key_file, "addresses", clu_buf_text(&list));
	clu_buf_free(&list);
	return settings;
}

static const char *setting(const struct lvsd_peers *p, const char *key)
{
	const char *text = json_string_value(json_object_get(p->settings, key));

	return text ? text : "";
}

static struct sockaddr_in group_at(uint16_t port)
{
	return (struct sockaddr_in){
		.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = inet_addr(LVS_SYNC_GROUP),
	};
}

static int join(struct lvsd_peers *p)
{
	struct sockaddr_in group = group_at(PORT);
	struct ip_mreqn member = { .imr_multiaddr = group.sin_addr, .imr_ifindex = (int)if_nametoindex(p->iface) };
	struct timeval patience = { .tv_sec = 1 };
	int one = 1;

	if (!member.imr_ifindex)
		return -ENODEV;
	p->ifindex = (unsigned)member.imr_ifindex;
	p->fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (p->fd < 0 || setsockopt(p->fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)) < 0 ||
		setsockopt(p->fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) < 0 ||
		setsockopt(p->fd, SOL_SOCKET, SO_BINDTODEVICE, p->iface, (socklen_t)strlen(p->iface)) < 0 ||
		bind(p->fd, (struct sockaddr *)&group, sizeof(group)) < 0 ||
		setsockopt(p->fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &member, sizeof(member)) < 0 ||
		setsockopt(p->fd, IPPROTO_IP, IP_MULTICAST_IF, &member, sizeof(member)) < 0)
		return -errno;
	return 0;
}

/* Only root can send from a privileged port: a mere user of a machine on that network cannot take servers out. */
static int open_sender(struct lvsd_peers *p)
{
	struct ip_mreqn device = { .imr_ifindex = (int)if_nametoindex(p->iface) };
	int off = 0;

	p->out = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (p->out < 0 || setsockopt(p->out, IPPROTO_IP, IP_MULTICAST_IF, &device, sizeof(device)) < 0 ||
		setsockopt(p->out, IPPROTO_IP, IP_MULTICAST_LOOP, &off, sizeof(off)) < 0)
		return -errno;
	for (uint16_t port = SOURCE_PORT_FIRST; port <= SOURCE_PORT_LAST; port++) {
		struct sockaddr_in own = group_at(port);

		if (bind(p->out, (struct sockaddr *)&own, sizeof(own)) == 0)
			return 0;
	}
	return -errno;
}

int lvsd_peers_open(struct lvsd_peers *p, json_t *settings, struct clu_buf *why)
{
	int r;

	*p = (struct lvsd_peers){ .fd = -1, .out = -1, .settings = json_incref(settings) };
	p->iface = setting(p, "device");
	p->id = (unsigned)json_integer_value(json_object_get(settings, "id"));
	r = lvs_key_load(setting(p, "key_file"), &p->key, why);
	if (r == 0 && ((r = join(p)) < 0 || (r = open_sender(p)) < 0))
		clu_buf_printf(why, "syncd_iface = %s: %s; connections do not survive a move; name a device that all routers share\n",
			p->iface, strerror(-r));
	if (r < 0)
		lvsd_peers_close(p);
	return r;
}

void lvsd_peers_close(struct lvsd_peers *p)
{
	if (p->fd >= 0 && p->out >= 0)
		close(p->out);
	if (p->fd >= 0)
		close(p->fd);
	json_decref(p->settings);
	*p = (struct lvsd_peers){ .fd = -1 };
}

int lvsd_peers_send(const struct lvsd_peers *p, enum lvsd_message type, const char *states)
{
	struct sockaddr_in to = group_at(PORT);
	struct clu_buf m = CLU_BUF_INIT;
	size_t len = states ? strnlen(states, STATES_MAX) : 0;
	int r = -ENOMEM;

	while (len && states[len - 1] != '\n')
		len--;
	clu_buf_printf(&m, MAGIC " %s %u %s\n%.*s", message_names[type], p->id, setting(p, "addresses"), (int)len, len ? states : "");
	lvs_key_sign(&p->key, &m);
	if (!m.error)
		r = sendto(p->out, m.data, m.len, MSG_DONTWAIT, (struct sockaddr *)&to, sizeof(to)) < 0 ? -errno : 0;
	clu_buf_free(&m);
	return r;
}

bool lvsd_peers_key_changed(const struct lvsd_peers *p)
{
	struct clu_buf ignored = CLU_BUF_INIT;
	struct lvs_key key;
	int r = lvs_key_load(setting(p, "key_file"), &key, &ignored);

	clu_buf_free(&ignored);
	return r == 0 && memcmp(key.bytes, p->key.bytes, sizeof(key.bytes)) != 0;
}

bool lvsd_peers_device_changed(const struct lvsd_peers *p)
{
	return p->fd >= 0 && if_nametoindex(p->iface) != p->ifindex;
}

void lvsd_peers_send_settings(const struct lvsd_peers *p, const json_t *settings)
{
	struct clu_buf line = CLU_BUF_INIT, ignored = CLU_BUF_INIT;
	char *text = json_dumps(settings, JSON_COMPACT);
	struct lvsd_peers rekeyed = *p;
	/* A standby process may have read the new content of the key file already. */
	bool both = lvsd_peers_key_changed(p) && lvs_key_load(setting(p, "key_file"), &rekeyed.key, &ignored) == 0;

	clu_buf_printf(&line, "%s\n", text ? text : "");
	for (unsigned i = 0; i < SETTINGS_COPIES; i++) {
		lvsd_peers_send(p, LVSD_MSG_SETTINGS, clu_buf_text(&line));
		if (both)
			lvsd_peers_send(&rekeyed, LVSD_MSG_SETTINGS, clu_buf_text(&line));
	}
	free(text);
	clu_buf_free(&line);
	clu_buf_free(&ignored);
}

/* Routers belong together while they share a virtual address. list: ",A,B," up to a line end. */
static bool shares_address(const struct lvsd_peers *p, const char *list)
{
	const char *ours = setting(p, "addresses");

	for (size_t len; *list == ',' && (len = strcspn(list + 1, ",\n")) > 0 && list[len + 1] == ','; list += len + 1) {
		if (memmem(ours, strlen(ours), list, len + 2))
			return true;
	}
	return false;
}

static int read_message(const struct lvsd_peers *p, const char *text, struct clu_buf *ret)
{
	const char *states = strchr(text, '\n');
	char head[64];

	for (int type = 0; states && type < LVSD_NMESSAGES; type++) {
		size_t len = (size_t)snprintf(head, sizeof(head), MAGIC " %s %u ", message_names[type], p->id);

		if (strncmp(text, head, len) || !shares_address(p, text + len))
			continue;
		clu_buf_free(ret);
		clu_buf_str(ret, states + 1);
		return type;
	}
	return -EAGAIN;
}

int lvsd_peers_receive(const struct lvsd_peers *p, struct clu_buf *ret)
{
	char text[MESSAGE_MAX + 1];
	int type = -EAGAIN;

	for (unsigned i = 0; type < 0 && i < FOREIGN_AT_ONCE; i++) {
		struct sockaddr_in from = { .sin_family = AF_UNSPEC };
		socklen_t from_len = sizeof(from);
		ssize_t n = recvfrom(p->fd, text, MESSAGE_MAX, MSG_DONTWAIT, (struct sockaddr *)&from, &from_len);

		if (n < 0)
			break;
		if (ntohs(from.sin_port) >= IPPORT_RESERVED)
			continue;
		n = lvs_key_verify(&p->key, text, (size_t)n);
		text[n < 0 ? 0 : n] = '\0';
		type = read_message(p, text, ret);
	}
	return type;
}

bool lvsd_peers_ask(const struct lvsd_peers *p, struct clu_buf *ret_states)
{
	uint64_t begin = lvs_now_ms(), limit = ANSWER_MS, waited;

	lvsd_peers_send(p, LVSD_MSG_ASK, NULL);
	while ((waited = lvs_now_ms() - begin) < limit) {
		struct pollfd in = { .fd = p->fd, .events = POLLIN };
		int type = poll(&in, 1, (int)(limit - waited)) > 0 ? lvsd_peers_receive(p, ret_states) : -EAGAIN;

		if (type == LVSD_MSG_WAIT)
			limit = REPLAY_MS;
		if (type == LVSD_MSG_ACTIVE || type == LVSD_MSG_FINAL)
			return true;
	}
	return false;
}

/*
 * Adds the messages for the next page of the list. Returns 1, 0 at the end of the list, or a negative errno.
 * bound: if not NULL, only inherited connections that it lacks are added, and it gets their keys.
 */
static int read_page(const struct lvsd_peers *p, const struct lvs_table *t, int list, json_t *bound, struct lvs_sync_messages *m)
{
	char page[LIST_PAGE_MAX + 1], key[LVS_SYNC_KEY_MAX], *rest = page;
	ssize_t n = read(list, page, LIST_PAGE_MAX);

	if (n <= 0)
		return n < 0 ? -errno : 0;
	page[n] = '\0';
	for (const char *line; (line = strsep(&rest, "\n")) != NULL;) {
		size_t before = m->bytes.len;

		if (bound && (!lvs_sync_is_inherited(line, key) || json_object_get(bound, key)))
			continue;
		lvs_sync_add(m, line, t, p->id);
		if (bound && m->bytes.len > before)
			(void)json_object_set_new(bound, key, json_true()); /* without memory it is sent again */
	}
	return m->bytes.error ? -ENOMEM : 1;
}

void lvsd_peers_snapshot(const struct lvsd_peers *p, const struct lvs_table *t, struct clu_buf *ret)
{
	struct lvs_sync_messages m = { CLU_BUF_INIT, 0 };
	int list = open(CONNECTION_LIST, O_RDONLY | O_CLOEXEC);

	clu_buf_free(ret);
	if (list < 0)
		return;
	while (m.bytes.len < SNAPSHOT_MAX && read_page(p, t, list, NULL, &m) > 0)
		continue;
	*ret = m.bytes;
	close(list);
}

int lvsd_peers_replay(const struct lvsd_peers *p, const struct clu_buf *messages, bool here_too)
{
	struct sockaddr_in to = group_at(LVS_SYNC_PORT);
	size_t at = 0, len;
	int loop = here_too;

	if (setsockopt(p->fd, IPPROTO_IP, IP_MULTICAST_LOOP, &loop, sizeof(loop)) < 0)
		return -errno;
	for (unsigned sent = 1; (len = lvs_sync_message_len(clu_buf_text(messages) + at, messages->len - at)) > 0; at += len) {
		if (sendto(p->fd, messages->data + at, len, 0, (struct sockaddr *)&to, sizeof(to)) < 0)
			return -errno;
		if (sent++ % BURST == 0)
			(void)poll(NULL, 0, 1);
	}
	return 0;
}

/* 1: the socket of this machine's backup sync daemon holds messages. 0: it is empty. -ESRCH: there is no such socket. */
static int sync_daemon_is_busy(void)
{
	FILE *sockets = fopen(UDP_SOCKET_LIST, "re");
	char line[256], port[8], queued[16];
	int r = -ESRCH;

	if (!sockets)
		return -errno;
	while (r <= 0 && fgets(line, sizeof(line), sockets)) {
		if (sscanf(line, "%*s %*[^:]:%7s %*s %*s %*[^:]:%15s", port, queued) == 2 &&
			strtoul(port, NULL, 16) == LVS_SYNC_PORT)
			r = strtoul(queued, NULL, 16) > 0;
	}
	(void)fclose(sockets);
	return r;
}

/* A full socket drops messages, and the sender gets no error. */
static int await_sync_daemon(void)
{
	uint64_t end = lvs_now_ms() + SYNC_DAEMON_MS;
	int r;

	while ((r = sync_daemon_is_busy()) > 0 && lvs_now_ms() < end)
		(void)poll(NULL, 0, 1);
	return r > 0 ? -ETIMEDOUT : r;
}

/* The firewall may drop what a router sends to itself, and the sender gets no error. -ENOMSG: an empty message was lost. */
static int probe_loop(const struct lvsd_peers *p)
{
	struct sockaddr_in group = group_at(LVS_SYNC_PORT);
	struct pollfd in = { .fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), .events = POLLIN };
	struct clu_buf probe = CLU_BUF_INIT;
	uint64_t begin = lvs_now_ms(), waited;
	bool arrived = false;
	int one = 1, r;

	if (in.fd < 0)
		return -errno;
	lvs_sync_empty_message(p->id, &probe);
	if (setsockopt(in.fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)) < 0 ||
		bind(in.fd, (struct sockaddr *)&group, sizeof(group)) < 0)
		r = -errno;
	else
		r = lvsd_peers_replay(p, &probe, true);
	while (r >= 0 && !arrived && (waited = lvs_now_ms() - begin) < PROBE_MS && poll(&in, 1, (int)(PROBE_MS - waited)) > 0)
		arrived = recv(in.fd, NULL, 0, MSG_TRUNC | MSG_DONTWAIT) == (ssize_t)probe.len;
	clu_buf_free(&probe);
	close(in.fd);
	return r < 0 || arrived ? r : -ENOMSG;
}

/*
 * A message overwrites the state of its connection, so each page is sent as soon as it is read.
 * Returns 1, 0 if there was nothing to send, or a negative errno.
 */
static int send_list(const struct lvsd_peers *p, const struct lvs_table *t, json_t *bound)
{
	struct lvs_sync_messages m = { CLU_BUF_INIT, 0 };
	int list = open(CONNECTION_LIST, O_RDONLY | O_CLOEXEC), r = 0;
	size_t sent = 0, pause_at = STREAM_PART;

	if (list < 0)
		return -errno;
	while (r >= 0 && (r = read_page(p, t, list, bound, &m)) > 0) {
		if (bound && m.bytes.len && !sent)
			r = probe_loop(p);
		if (r >= 0)
			r = lvsd_peers_replay(p, &m.bytes, bound != NULL);
		sent += m.bytes.len;
		clu_buf_free(&m.bytes);
		if (r >= 0 && sent >= pause_at) {
			(void)poll(NULL, 0, 1);
			r = bound ? await_sync_daemon() : 0;
			pause_at = sent + STREAM_PART;
		}
	}
	clu_buf_free(&m.bytes);
	close(list);
	if (r >= 0 && bound && sent > 0)
		r = await_sync_daemon();
	return r < 0 ? r : sent > 0;
}

void lvsd_peers_stream(const struct lvsd_peers *p, const struct lvs_table *t)
{
	(void)send_list(p, t, NULL); /* standby processes ask again */
}

/*
 * The list skips lines while other connections expire, and does not tell which are bound. So it is read until it shows
 * nothing new. No connection is sent twice: one that has closed or was replaced since its line was read would be revived.
 */
int lvsd_peers_bind(const struct lvsd_peers *p, const struct lvs_table *t)
{
	json_t *bound = json_object();
	int r = bound ? 0 : -ENOMEM;

	for (unsigned pass = 0, quiet = 0; r >= 0 && pass < BIND_PASSES_MAX && quiet < BIND_QUIET_PASSES; pass++) {
		r = send_list(p, t, bound);
		quiet = r ? 0 : quiet + 1;
	}
	json_decref(bound);
	return r < 0 ? r : 0;
}
