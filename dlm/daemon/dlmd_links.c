/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "dlmd_links.h"

#include <arpa/inet.h>
#include <corosync/cfg.h>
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
#include "clu_log.h"
#include "dlm_core.h"
#include "dlmd_tls.h"

#define MAGIC 0x314d4c44u /* "DLM1" */
#define FRAME_MAX (1024u * 1024)
#define MAX_STRANGERS 32 /* who has connected and not said yet who he is */
#define SHAKE_MS 5000u
#define RETRY_MS 250u
#define SILENT_MS 5000 /* data that is not confirmed for so long has no way any more */
#define MAX_ADDRS 8

/* Each message is led by its length; the first one of a connection is this. Little endian. */
struct hello {
	uint32_t magic, from, to;
};

/* What we say to one node. */
struct out_link {
	struct dlmd_links *l;
	uint32_t node;
	struct dlmd_tls_conn *conn; /* NULL: none, the timer runs */
	bool connected, up; /* TCP; TLS, and the core knows */
	bool only_reads; /* the loop does not watch for room to write */
	struct clu_buf out;
	size_t done; /* of it */
	unsigned tries;
	bool told; /* the log knows that it fails */
	qb_loop_timer_handle timer;
	bool timed;
};

/* What one node says to us. */
struct in_link {
	struct in_link *next;
	struct dlmd_links *l;
	struct dlmd_tls_conn *conn;
	uint32_t node; /* 0: not known yet */
	bool shaken;
	struct clu_buf in;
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
	bool cfg_open;
	uint32_t self;
	struct out_link *out[CLU_MAX_NODES];
	unsigned n_out;
	struct in_link *in;
	unsigned n_strangers;
};

static uint32_t le32(uint32_t v)
{
	const uint8_t *p = (const uint8_t *)&v;

	return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

/* ---- in ---- */

static void in_end(struct in_link *i)
{
	struct in_link **at = &i->l->in;

	while (*at != i)
		at = &(*at)->next;
	*at = i->next;
	if (!i->node)
		i->l->n_strangers--;
	if (i->timed)
		(void)qb_loop_timer_del(i->l->loop, i->timer);
	(void)qb_loop_poll_del(i->l->loop, dlmd_tls_fd(i->conn));
	dlmd_tls_end(i->conn);
	clu_buf_free(&i->in);
	free(i);
}

static void on_stranger_late(void *data)
{
	struct in_link *i = data;

	i->timed = false;
	in_end(i);
}

static bool greeted(struct in_link *i, const char *data, uint32_t len)
{
	struct hello h;

	if (len != sizeof(h))
		return false;
	memcpy(&h, data, sizeof(h));
	if (le32(h.magic) != MAGIC || !h.from || le32(h.from) == i->l->self)
		return false;
	i->node = le32(h.from);
	i->l->n_strangers--;
	(void)qb_loop_timer_del(i->l->loop, i->timer);
	i->timed = false;
	return true;
}

/* Whole messages out of what has come. false: it is nonsense. */
static bool take(struct in_link *i)
{
	size_t at = 0;

	while (i->in.len - at >= 4) {
		uint32_t len;

		memcpy(&len, i->in.data + at, 4);
		len = le32(len);
		if (len > FRAME_MAX)
			return false;
		if (i->in.len - at - 4 < len)
			break;
		if (!i->node) {
			if (!greeted(i, i->in.data + at + 4, len))
				return false;
		} else {
			struct clu_device d = {
				.what = DLM_SAID_PEER, .id = i->node, .data = i->in.data + at + 4, .len = len
			};

			clu_shell_device_said(i->l->s, &d);
		}
		at += 4 + len;
	}
	memmove(i->in.data, i->in.data + at, i->in.len - at);
	i->in.len -= at;
	return true;
}

static int on_in(int32_t fd, int32_t revents, void *data)
{
	struct in_link *i = data;
	char bytes[16384];
	int r = i->shaken ? 0 : dlmd_tls_shake(i->conn);

	i->shaken = i->shaken || r == 0;
	while (r >= 0) {
		r = dlmd_tls_read(i->conn, bytes, sizeof(bytes));
		if (r <= 0)
			break;
		clu_buf_append(&i->in, bytes, (size_t)r);
		if (i->in.error || !take(i)) {
			clu_log(CLU_WARNING, "node %u has sent an invalid message: its connection is closed",
				i->node);
			r = -EPROTO;
		}
	}
	if (r != -EAGAIN)
		in_end(i);
	return 0;
}

static int on_connection(int32_t fd, int32_t revents, void *data)
{
	struct dlmd_links *l = data;
	int s = accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK), one = 1;
	struct in_link *i;

	if (s < 0)
		return 0;
	if (l->n_strangers >= MAX_STRANGERS) {
		close(s);
		return 0;
	}
	(void)setsockopt(s, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
	(void)setsockopt(s, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof(one));
	i = calloc(1, sizeof(*i));
	if (!i) {
		close(s);
		return 0;
	}
	i->l = l;
	i->conn = dlmd_tls_begin(l->tls, s, true);
	if (!i->conn || qb_loop_poll_add(l->loop, QB_LOOP_MED, s, POLLIN, i, on_in) < 0) {
		dlmd_tls_end(i->conn);
		free(i);
		return 0;
	}
	i->next = l->in;
	l->in = i;
	l->n_strangers++;
	i->timed = qb_loop_timer_add(l->loop, QB_LOOP_MED, SHAKE_MS * 1000000ull, i, on_stranger_late, &i->timer) == 0;
	return 0;
}

/* ---- out ---- */

static int on_out(int32_t fd, int32_t revents, void *data);
static void out_again(struct out_link *o);

static void say_link(struct out_link *o, bool up)
{
	struct clu_device d = { .what = DLM_SAID_LINK, .id = o->node, .result = up };

	o->up = up;
	clu_shell_device_said(o->l->s, &d);
}

static void out_close(struct out_link *o)
{
	if (o->conn) {
		(void)qb_loop_poll_del(o->l->loop, dlmd_tls_fd(o->conn));
		dlmd_tls_end(o->conn);
	}
	o->conn = NULL;
	o->connected = o->only_reads = false;
	clu_buf_free(&o->out);
	o->done = 0;
}

static void out_failed(struct out_link *o, int error)
{
	bool was_up = o->up;

	out_close(o);
	if (was_up) {
		clu_log(CLU_WARNING,
			"the connection to the dlmd of node %u broke; messages take the way through the group until there "
			"is a new one",
			o->node);
		say_link(o, false);
	} else if (!o->told && o->tries > 20) {
		o->told = true;
		clu_log(CLU_WARNING,
			"no connection to the dlmd of node %u (%s): its locks take the slower way through the group; open "
			"TCP port %u between the nodes",
			o->node, error == -EPROTO ? "it has another key" : strerror(-error), o->l->port);
	}
	out_again(o);
}

static void watch(struct out_link *o, bool write)
{
	if (o->only_reads == !write)
		return;
	o->only_reads = !write;
	(void)qb_loop_poll_mod(o->l->loop, QB_LOOP_MED, dlmd_tls_fd(o->conn), write ? POLLIN | POLLOUT : POLLIN, o, on_out);
}

static int out_push(struct out_link *o)
{
	int r = 0;

	while (o->done < o->out.len && r >= 0) {
		r = dlmd_tls_write(o->conn, o->out.data + o->done, o->out.len - o->done);
		if (r > 0)
			o->done += (size_t)r;
	}
	if (o->done == o->out.len) {
		o->out.len = o->done = 0;
		if (o->out.cap > FRAME_MAX)
			clu_buf_free(&o->out);
	}
	watch(o, o->out.len != 0);
	return r == -EAGAIN ? 0 : r;
}

static void frame(struct out_link *o, const void *data, size_t len)
{
	uint32_t n = le32((uint32_t)len);

	/* What was sent makes room before more is kept. */
	if (o->done > FRAME_MAX) {
		memmove(o->out.data, o->out.data + o->done, o->out.len - o->done);
		o->out.len -= o->done;
		o->done = 0;
	}
	clu_buf_append(&o->out, &n, sizeof(n));
	clu_buf_append(&o->out, data, len);
}

static int on_out(int32_t fd, int32_t revents, void *data)
{
	struct out_link *o = data;
	struct hello h = { le32(MAGIC), le32(o->l->self), le32(o->node) };
	int r = 0, error = 0;
	socklen_t len = sizeof(error);
	char c;

	if (!o->connected) {
		if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0 || error) {
			out_failed(o, -error);
			return 0;
		}
		o->connected = true;
	}
	if (!o->up) {
		r = dlmd_tls_shake(o->conn);
		if (r == -EAGAIN) {
			watch(o, dlmd_tls_wants_write(o->conn));
			return 0;
		}
		if (r == 0) {
			frame(o, &h, sizeof(h));
			r = out_push(o);
		}
		if (r >= 0) {
			o->tries = 0;
			o->told = false;
			say_link(o, true);
		}
	} else {
		/* The other side says nothing here: only its end can come. */
		r = dlmd_tls_read(o->conn, &c, 1);
		r = r == -EAGAIN ? out_push(o) : r < 0 ? r
						       : -EPROTO;
	}
	if (r < 0)
		out_failed(o, r);
	return 0;
}

static bool open_cfg(struct dlmd_links *l)
{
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

static void out_begin(struct out_link *o)
{
	struct sockaddr_storage a;
	socklen_t len = 0;
	int r = address(o->l, o->node, o->tries++, &a, &len), one = 1, silent = SILENT_MS;
	int s = r < 0 ? -1 : socket(a.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (s >= 0) {
		(void)setsockopt(s, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
		(void)setsockopt(s, IPPROTO_TCP, TCP_USER_TIMEOUT, &silent, sizeof(silent));
		(void)setsockopt(s, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof(one));
	}
	if (s >= 0 && connect(s, (struct sockaddr *)&a, len) < 0 && errno != EINPROGRESS) {
		r = -errno;
		close(s);
		s = -1;
	}
	o->conn = s < 0 ? NULL : dlmd_tls_begin(o->l->tls, s, false);
	if (o->conn && qb_loop_poll_add(o->l->loop, QB_LOOP_MED, s, POLLOUT, o, on_out) < 0) {
		dlmd_tls_end(o->conn);
		o->conn = NULL;
	}
	if (!o->conn)
		out_failed(o, r < 0 ? r : -ENOMEM);
}

static void on_retry(void *data)
{
	struct out_link *o = data;

	o->timed = false;
	out_begin(o);
}

static void out_again(struct out_link *o)
{
	if (!o->timed)
		o->timed = qb_loop_timer_add(o->l->loop, QB_LOOP_MED, RETRY_MS * 1000000ull, o, on_retry, &o->timer) == 0;
}

static void out_free(struct out_link *o)
{
	if (o->timed)
		(void)qb_loop_timer_del(o->l->loop, o->timer);
	out_close(o);
	free(o);
}

void dlmd_links_send(struct dlmd_links *l, uint32_t node, const void *data, size_t len)
{
	for (unsigned i = 0; i < l->n_out; i++) {
		struct out_link *o = l->out[i];
		bool idle = !o->out.len;
		int r;

		/* Where it is down the core has been told, and will say again what is lost. */
		if (o->node != node || !o->up)
			continue;
		frame(o, data, len);
		r = o->out.error ? o->out.error : idle ? out_push(o)
						       : 0;
		if (r < 0)
			out_failed(o, r);
	}
}

void dlmd_links_peers(struct dlmd_links *l, const uint32_t *nodes, unsigned n)
{
	for (unsigned i = 0; i < l->n_out;) {
		unsigned k = 0;

		while (k < n && nodes[k] != l->out[i]->node)
			k++;
		if (k == n) {
			out_free(l->out[i]);
			l->out[i] = l->out[--l->n_out];
			continue;
		}
		/* It may have come back since, and the core counts from its return. */
		if (l->out[i]->up)
			say_link(l->out[i], true);
		i++;
	}
	for (unsigned k = 0; k < n && l->n_out < CLU_MAX_NODES; k++) {
		struct out_link *o;
		unsigned i = 0;

		while (i < l->n_out && l->out[i]->node != nodes[k])
			i++;
		o = i < l->n_out ? NULL : calloc(1, sizeof(*o));
		if (!o)
			continue;
		o->l = l;
		o->node = nodes[k];
		l->out[l->n_out++] = o;
		out_begin(o);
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
	while (l->n_out)
		out_free(l->out[--l->n_out]);
	while (l->in)
		in_end(l->in);
	if (l->socket >= 0) {
		(void)qb_loop_poll_del(l->loop, l->socket);
		close(l->socket);
	}
	if (l->cfg_open)
		(void)corosync_cfg_finalize(l->cfg);
	dlmd_tls_free(l->tls);
	free(l);
}
