/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "dlmd_links.h"

#include <arpa/inet.h>
#include <corosync/cfg.h>
#include <endian.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <qb/qbloop.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clu_buf.h"
#include "clu_flow.h"
#include "clu_log.h"
#include "clu_spin.h"
#include "dlm_core.h"
#include "dlm_ring.h"
#include "dlmd_tls.h"

#define MAGIC 0x324d4c44u /* "DLM2" */
#define FRAME_MAX (1024u * 1024)
#define MAX_STRANGERS 32 /* who has connected and not said yet who he is */
#define SHAKE_MS 5000u
#define RETRY_MS 250u
#define SILENT_MS 5000 /* data that is not confirmed for so long has no way any more */
#define MAX_ADDRS 8

/* Each message is led by its length. The first one in each direction is this. Little endian. */
struct hello {
	uint32_t magic, from, to;
};

/* A node to which the core wants a link. */
struct peer {
	struct dlmd_links *l;
	uint32_t node;
	struct link *link; /* NULL: none at present */
	unsigned tries;
	bool told; /* the log knows that it fails */
	qb_loop_timer_handle timer;
	bool timed;
};

/* One connection. The core may be running inside its handler, so others only hang_up(), and the handler frees it. */
struct link {
	struct link *next;
	struct dlmd_links *l;
	struct dlmd_tls_conn *conn;
	struct peer *peer; /* NULL: a caller before its hello, or given up */
	bool connected, shaken, up; /* TCP; TLS; the other side's hello has come */
	bool only_reads; /* the loop does not watch for room to write */
	bool answered; /* a frame went out while the last input was handled */
	bool polls; /* see serve() */
	uint64_t poll_until_ns;
	int error; /* why it was hung up */
	struct clu_buf in, out;
	size_t done; /* of out */
	qb_loop_timer_handle timer;
	bool timed;
};

struct dlmd_links {
	struct clu_shell *s;
	qb_loop_t *loop;
	struct dlmd_tls *tls;
	unsigned port;
	int socket;
	corosync_cfg_handle_t cfg;
	struct qb_ipcc_connection *flow;
	bool cfg_open;
	uint32_t self;
	struct peer *peers[CLU_MAX_NODES];
	unsigned n_peers;
	struct link *links;
};

static int on_link(int32_t fd, int32_t revents, void *data);
static void call(void *data);

static bool open_cfg(struct dlmd_links *l)
{
	if (!l->flow)
		l->flow = clu_flow_open();
	if (!l->cfg_open)
		l->cfg_open = corosync_cfg_initialize(&l->cfg, NULL) == CS_OK;
	if (l->cfg_open && !l->self)
		(void)corosync_cfg_local_get(l->cfg, &l->self);
	return l->cfg_open && l->self;
}

/* A node may have several addresses: each try takes the next one. */
static int address(struct dlmd_links *l, uint32_t node, unsigned try, struct sockaddr_storage *ret, socklen_t *ret_len)
{
	corosync_cfg_node_address_t addrs[MAX_ADDRS];
	int n = 0;
	union {
		struct sockaddr_storage ss;
		struct sockaddr_in in4;
		struct sockaddr_in6 in6;
	} a;

	clu_flow_wait(l->flow);
	if (!open_cfg(l) || corosync_cfg_get_node_addrs(l->cfg, node, MAX_ADDRS, &n, addrs) != CS_OK || n <= 0)
		return -EHOSTUNREACH;
	if (n > MAX_ADDRS)
		n = MAX_ADDRS;
	memset(&a, 0, sizeof(a));
	memcpy(&a.ss, addrs[try % (unsigned)n].address, (size_t)addrs[try % (unsigned)n].address_length);
	if (a.ss.ss_family == AF_INET6)
		a.in6.sin6_port = htons((uint16_t)l->port);
	else
		a.in4.sin_port = htons((uint16_t)l->port);
	*ret_len = a.ss.ss_family == AF_INET6 ? sizeof(a.in6) : sizeof(a.in4);
	*ret = a.ss;
	return 0;
}

static struct peer *peer_of(struct dlmd_links *l, uint32_t node)
{
	for (unsigned i = 0; i < l->n_peers; i++)
		if (l->peers[i]->node == node)
			return l->peers[i];
	return NULL;
}

static void say_link(struct peer *p, bool up)
{
	struct clu_device d = { .what = DLM_SAID_LINK, .id = p->node, .result = up };

	clu_shell_device_said(p->l->s, &d);
}

/* ---- the end of a connection ---- */

static void hang_up(struct link *k, int error)
{
	k->error = error;
	(void)shutdown(dlmd_tls_fd(k->conn), SHUT_RDWR);
}

static void give_up(struct peer *p)
{
	if (!p->link)
		return;
	hang_up(p->link, -ECANCELED);
	p->link->peer = NULL;
	p->link = NULL;
}

static void link_free(struct link *k)
{
	struct link **at = &k->l->links;

	while (*at != k)
		at = &(*at)->next;
	*at = k->next;
	if (k->peer)
		k->peer->link = NULL;
	if (k->timed)
		(void)qb_loop_timer_del(k->l->loop, k->timer);
	(void)qb_loop_poll_del(k->l->loop, dlmd_tls_fd(k->conn));
	dlmd_tls_end(k->conn);
	clu_buf_free(&k->in);
	clu_buf_free(&k->out);
	free(k);
}

static void call_later(struct peer *p, int error)
{
	if (!p->told && p->tries > 20) {
		p->told = true;
		clu_log(CLU_WARNING,
			"no connection to the dlmd of node %u (%s): its locks take the slower way through the group; open "
			"TCP port %u between the nodes",
			p->node, error == -EPROTO ? "it has another key" : strerror(-error), p->l->port);
	}
	if (!p->timed)
		p->timed = qb_loop_timer_add(p->l->loop, QB_LOOP_MED, RETRY_MS * 1000000ull, p, call, &p->timer) == 0;
}

static void link_failed(struct link *k, int error)
{
	struct peer *p = k->peer;
	bool was_up = k->up;

	link_free(k);
	if (!p)
		return;
	call_later(p, error);
	if (!was_up)
		return;
	clu_log(CLU_WARNING,
		"the connection to the dlmd of node %u broke; messages take the way through the group until there is a new one",
		p->node);
	say_link(p, false);
}

/* ---- sending ---- */

static void watch(struct link *k, bool write)
{
	if (k->only_reads == !write)
		return;
	k->only_reads = !write;
	(void)qb_loop_poll_mod(k->l->loop, QB_LOOP_HIGH, dlmd_tls_fd(k->conn), write ? POLLIN | POLLOUT : POLLIN, k, on_link);
}

static void push(struct link *k)
{
	int r = k->out.error;

	while (k->done < k->out.len && r >= 0) {
		r = dlmd_tls_write(k->conn, k->out.data + k->done, k->out.len - k->done);
		if (r > 0)
			k->done += (size_t)r;
	}
	if (k->done == k->out.len) {
		k->out.len = k->done = 0;
		if (k->out.cap > FRAME_MAX)
			clu_buf_free(&k->out);
	}
	watch(k, k->out.len || k->polls);
	if (r < 0 && r != -EAGAIN)
		hang_up(k, r);
}

static void send_frame(struct link *k, const void *data, size_t len)
{
	uint32_t n = htole32((uint32_t)len);
	bool idle = !k->out.len;

	/* What was sent makes room before more is kept. */
	if (k->done > FRAME_MAX) {
		memmove(k->out.data, k->out.data + k->done, k->out.len - k->done);
		k->out.len -= k->done;
		k->done = 0;
	}
	clu_buf_append(&k->out, &n, sizeof(n));
	clu_buf_append(&k->out, data, len);
	k->answered = true;
	if (idle)
		push(k);
}

static void send_hello(struct link *k)
{
	struct hello h = { htole32(MAGIC), htole32(k->l->self), htole32(k->peer->node) };

	send_frame(k, &h, sizeof(h));
}

void dlmd_links_send(struct dlmd_links *l, uint32_t node, const void *data, size_t len)
{
	struct peer *p = peer_of(l, node);

	/* The core hears of a link that is down, and says again what is lost. */
	if (p && p->link && p->link->up && !p->link->error)
		send_frame(p->link, data, len);
}

/* ---- receiving ---- */

/* A caller that the core does not know yet is turned away, and calls again. A new call replaces the node's old link. */
static bool greeted(struct link *k, const char *data, uint32_t len)
{
	struct hello h;
	struct peer *p;

	if (len != sizeof(h))
		return false;
	memcpy(&h, data, sizeof(h));
	p = peer_of(k->l, le32toh(h.from));
	if (!p || le32toh(h.magic) != MAGIC || le32toh(h.to) != k->l->self || (k->peer ? k->peer != p : p->node > k->l->self))
		return false;
	if (!k->peer) {
		bool replaces = p->link != NULL;

		give_up(p);
		k->peer = p;
		p->link = k;
		send_hello(k);
		if (replaces)
			say_link(p, false);
	}
	if (k->error)
		return false;
	k->up = true;
	p->tries = 0;
	p->told = false;
	say_link(p, true);
	return true;
}

/* Whole messages out of what has come. */
static void take(struct link *k)
{
	size_t at = 0;

	while (!k->error && k->in.len - at >= 4) {
		struct clu_device d = { .what = DLM_SAID_PEER, .id = k->peer ? k->peer->node : 0, .data = k->in.data + at + 4 };
		uint32_t len;

		memcpy(&len, k->in.data + at, 4);
		d.len = len = le32toh(len);
		if (len > FRAME_MAX) {
			clu_log(CLU_WARNING, "node %u has sent an invalid message: its connection is closed", (unsigned)d.id);
			hang_up(k, -EBADMSG);
		}
		if (k->error || k->in.len - at - 4 < len)
			break;
		if (k->up)
			clu_shell_device_said(k->l->s, &d);
		else if (!greeted(k, d.data, len))
			hang_up(k, -EBADMSG);
		at += 4 + len;
	}
	memmove(k->in.data, k->in.data + at, k->in.len - at);
	k->in.len -= at;
}

/* What TLS has read ahead does not wake the loop; what is still in the socket does. */
static int receive(struct link *k)
{
	do {
		char bytes[16384];
		int r = dlmd_tls_read(k->conn, bytes, sizeof(bytes));

		if (r < 0)
			return r;
		clu_buf_append(&k->in, bytes, (size_t)r);
		if (k->in.error)
			return k->in.error;
		take(k);
	} while (!k->error && dlmd_tls_pending(k->conn));
	return k->error;
}

/*
 * A master polls for the next request of a node that asks in quick succession, which saves a wake-up. To poll, the link
 * watches for room to write: the loop then comes back at once, and serves all else in between.
 */
static int serve(struct link *k, int32_t revents)
{
	int r = 0;

	if (k->polls && revents == POLLOUT) {
		k->polls = clu_spin(k->poll_until_ns);
	} else {
		bool prompt = clu_spin_now() < k->poll_until_ns;

		k->answered = false;
		r = receive(k);
		k->polls = prompt && k->answered;
		k->poll_until_ns = clu_spin_now() + DLM_POLL_NS;
	}
	if (r == 0 || r == -EAGAIN)
		push(k);
	return r;
}

static int shake(struct link *k)
{
	int r, error = 0;
	socklen_t len = sizeof(error);

	if (!k->connected && (getsockopt(dlmd_tls_fd(k->conn), SOL_SOCKET, SO_ERROR, &error, &len) < 0 || error))
		return error ? -error : -errno;
	k->connected = true;
	r = dlmd_tls_shake(k->conn);
	watch(k, r == -EAGAIN && dlmd_tls_wants_write(k->conn));
	k->shaken = r == 0;
	if (k->shaken && k->peer)
		send_hello(k);
	return r;
}

static int on_link(int32_t fd, int32_t revents, void *data)
{
	struct link *k = data;
	int r = k->error || k->shaken ? k->error : shake(k);

	if (r == 0)
		r = serve(k, revents);
	if (r < 0 && r != -EAGAIN)
		link_failed(k, r);
	return 0;
}

/* ---- calling, and being called ---- */

static void on_late(void *data)
{
	struct link *k = data;

	k->timed = false;
	if (!k->up)
		link_failed(k, -ETIMEDOUT);
}

/* Takes the socket. p: whom we call; NULL: somebody calls us. */
static struct link *link_new(struct dlmd_links *l, int s, struct peer *p)
{
	struct dlmd_tls_conn *conn = dlmd_tls_begin(l->tls, s, !p);
	struct link *k = conn ? calloc(1, sizeof(*k)) : NULL;
	int one = 1, silent = SILENT_MS, idle_s = SILENT_MS / 1000;

	if (!k || qb_loop_poll_add(l->loop, QB_LOOP_HIGH, s, POLLIN | POLLOUT, k, on_link) < 0) {
		dlmd_tls_end(conn);
		free(k);
		return NULL;
	}
	(void)setsockopt(s, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
	(void)setsockopt(s, IPPROTO_TCP, TCP_USER_TIMEOUT, &silent, sizeof(silent));
	/* A caller with nothing to say must still learn that the other side has given the link up. */
	(void)setsockopt(s, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
	(void)setsockopt(s, IPPROTO_TCP, TCP_KEEPINTVL, &idle_s, sizeof(idle_s));
	(void)setsockopt(s, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof(one));
	*k = (struct link){ .next = l->links, .l = l, .conn = conn, .peer = p };
	l->links = k;
	k->timed = qb_loop_timer_add(l->loop, QB_LOOP_MED, SHAKE_MS * 1000000ull, k, on_late, &k->timer) == 0;
	return k;
}

static int on_connection(int32_t fd, int32_t revents, void *data)
{
	struct dlmd_links *l = data;
	int s = accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	unsigned strangers = 0;

	if (s < 0)
		return 0;
	for (const struct link *k = l->links; k; k = k->next)
		strangers += !k->peer;
	if (strangers < MAX_STRANGERS)
		(void)link_new(l, s, NULL);
	else
		close(s);
	return 0;
}

static void call(void *data)
{
	struct peer *p = data;
	struct sockaddr_storage a;
	socklen_t len = 0;
	int r, s = -1;

	p->timed = false;
	if (open_cfg(p->l) && p->node < p->l->self)
		return;
	r = address(p->l, p->node, p->tries++, &a, &len);
	if (r == 0 && (s = socket(a.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) < 0)
		r = -errno;
	if (r == 0 && connect(s, (struct sockaddr *)&a, len) < 0 && errno != EINPROGRESS) {
		r = -errno;
		close(s);
	}
	if (r == 0)
		p->link = link_new(p->l, s, p);
	if (!p->link)
		call_later(p, r < 0 ? r : -ENOMEM);
}

static void peer_free(struct peer *p)
{
	if (p->timed)
		(void)qb_loop_timer_del(p->l->loop, p->timer);
	give_up(p);
	free(p);
}

void dlmd_links_peers(struct dlmd_links *l, const uint32_t *nodes, unsigned n)
{
	for (unsigned i = 0; i < l->n_peers;) {
		struct peer *p = l->peers[i];
		unsigned k = 0;

		while (k < n && nodes[k] != p->node)
			k++;
		if (k == n) {
			peer_free(p);
			l->peers[i] = l->peers[--l->n_peers];
			continue;
		}
		/* It may have come back since, and the core counts from its return. */
		if (p->link && p->link->up)
			say_link(p, true);
		i++;
	}
	for (unsigned k = 0; k < n && l->n_peers < CLU_MAX_NODES; k++) {
		struct peer *p = peer_of(l, nodes[k]) ? NULL : calloc(1, sizeof(*p));

		if (!p)
			continue;
		p->l = l;
		p->node = nodes[k];
		l->peers[l->n_peers++] = p;
		call(p);
	}
}

/* ---- life ---- */

static int listen_on(unsigned port)
{
	struct sockaddr_in6 a6 = {
		.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_ANY_INIT, .sin6_port = htons((uint16_t)port)
	};
	struct sockaddr_in a4 = { .sin_family = AF_INET, .sin_port = htons((uint16_t)port) };
	int s = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), one = 1, zero = 0;

	if (s >= 0) {
		(void)setsockopt(s, IPPROTO_IPV6, IPV6_V6ONLY, &zero, sizeof(zero));
		(void)setsockopt(s, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
		if (bind(s, (struct sockaddr *)&a6, sizeof(a6)) == 0 && listen(s, 64) == 0)
			return s;
		close(s);
	}
	s = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (s < 0)
		return -1;
	(void)setsockopt(s, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	if (bind(s, (struct sockaddr *)&a4, sizeof(a4)) == 0 && listen(s, 64) == 0)
		return s;
	close(s);
	return -1;
}

struct dlmd_links *dlmd_links_new(struct clu_shell *s, void *loop, unsigned port, const char **why)
{
	struct dlmd_links *l = calloc(1, sizeof(*l));

	if (!l)
		return NULL;
	l->s = s;
	l->loop = loop;
	l->port = port ? port : DLMD_PORT;
	l->socket = -1;
	l->tls = dlmd_tls_new(why);
	if (l->tls) {
		l->socket = listen_on(l->port);
		*why = "its TCP port is taken";
	}
	if (l->socket >= 0 && qb_loop_poll_add(l->loop, QB_LOOP_MED, l->socket, POLLIN, l, on_connection) == 0)
		return l;
	dlmd_links_free(l);
	return NULL;
}

void dlmd_links_free(struct dlmd_links *l)
{
	if (!l)
		return;
	while (l->n_peers)
		peer_free(l->peers[--l->n_peers]);
	while (l->links)
		link_free(l->links);
	if (l->socket >= 0) {
		(void)qb_loop_poll_del(l->loop, l->socket);
		close(l->socket);
	}
	clu_flow_close(l->flow);
	if (l->cfg_open)
		(void)corosync_cfg_finalize(l->cfg);
	dlmd_tls_free(l->tls);
	free(l);
}
