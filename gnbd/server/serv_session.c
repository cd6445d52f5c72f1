/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clu_clock.h"
#include "gnbd.pb-c.h"
#include "gnbd_thread.h"
#include "nbd_tls.h"
#include "serv_engine.h"
#include "serv_identity.h"

#define CONTROL_WAIT_S 60 /* cutting a node off takes as long as its last requests */

struct greeting {
	struct serv_session *s;
	struct nbd_greet g;
	struct nbd_link link;
	uint64_t until_ms;
};

/* With the lock held. */
static void leave_greeting(struct serv_session *s)
{
	s->e->n_greeting -= s->greeting;
	s->greeting = false;
}

/* ---- what the handshake asks ---- */

/* With the lock held, which it gives up meanwhile, since a network file system may hang. */
static bool disk_gone(struct serv_session *s)
{
	bool gone;

	(void)pthread_mutex_unlock(&s->e->lock);
	gone = serv_cache_disk_gone(&s->export->cache);
	(void)pthread_mutex_lock(&s->e->lock);
	serv_export_check(s->export);
	return gone;
}

static enum nbd_greet_found greet_find(void *ctx, const char *name, struct nbd_greet_export *ret, struct clu_buf *why)
{
	struct greeting *g = ctx;
	bool take = g->g.option == NBD_OPT_GO || g->g.option == NBD_OPT_EXPORT_NAME;
	enum nbd_greet_found f;

	(void)pthread_mutex_lock(&g->s->e->lock);
	f = serv_admit(g->s, name, take, ret, why);
	if (take && f == NBD_FOUND && disk_gone(g->s)) {
		f = serv_admit(g->s, name, false, ret, why); /* refuses it now */
		serv_leave(g->s);
	}
	(void)pthread_mutex_unlock(&g->s->e->lock);
	return f;
}

/* The name lives until the next call: a copy, since the export may go. */
static const char *greet_name(void *ctx, unsigned i)
{
	static _Thread_local char copy[GNBD_NAME_MAX + 1];
	struct greeting *g = ctx;
	const char *name;

	(void)pthread_mutex_lock(&g->s->e->lock);
	name = serv_visible(g->s, i);
	if (name)
		snprintf(copy, sizeof(copy), "%s", name);
	(void)pthread_mutex_unlock(&g->s->e->lock);
	return name ? copy : NULL;
}

/* The core's answer without the exports that are not for this client. With the lock held. */
static void filter_answer(struct serv_session *s, struct clu_buf *ret)
{
	Hawser__GnbdAnswer *a = hawser__gnbd_answer__unpack(NULL, s->answer.len, (const uint8_t *)s->answer.data);
	size_t n = 0;
	void *room;

	if (!a)
		return;
	for (size_t i = 0; i < a->n_exports; i++) {
		if (a->complete || serv_may_know(s, a->exports[i]->name))
			a->exports[n++] = a->exports[i];
		else
			protobuf_c_message_free_unpacked(&a->exports[i]->base, NULL);
	}
	a->n_exports = n;
	room = clu_buf_grow(ret, hawser__gnbd_answer__get_packed_size(a));
	if (room)
		(void)hawser__gnbd_answer__pack(a, room);
	hawser__gnbd_answer__free_unpacked(a, NULL);
}

static bool greet_control(void *ctx, const void *data, size_t len, struct clu_buf *ret)
{
	struct serv_session *s = ((struct greeting *)ctx)->s;
	struct serv_engine *e = s->e;
	struct clu_buf word = CLU_BUF_INIT;
	const struct timespec until = clu_clock_after(CLOCK_REALTIME, CONTROL_WAIT_S * UINT64_C(1000));
	int r = 0;

	clu_buf_append(&word, s->client, strlen(s->client) + 1);
	clu_buf_append(&word, data, len);
	(void)pthread_mutex_lock(&e->lock);
	s->asked = ++e->last_asked;
	s->has_answer = false;
	serv_say(e, GNBD_SAID_ASKED, s->asked, 0, word.data, word.len);
	while (!s->has_answer && !r && !atomic_load(&s->cut))
		r = pthread_cond_timedwait(&s->answered, &e->lock, &until);
	s->asked = 0;
	if (s->has_answer)
		filter_answer(s, ret);
	else
		clu_buf_printf(ret, "gnbd_serv did not finish this within %d s", CONTROL_WAIT_S);
	clu_buf_free(&s->answer);
	r = !s->has_answer;
	(void)pthread_mutex_unlock(&e->lock);
	clu_buf_free(&word);
	return !r;
}

/* ---- the handshake ---- */

static int secure(struct greeting *g)
{
	struct serv_session *s = g->s;
	struct clu_buf why = CLU_BUF_INIT;
	char user[GNBD_NAME_MAX + 1];
	int r = nbd_tls_accept(s->fd, serv_key, s, g->until_ms, &g->link.tls, user, sizeof(user), &why);

	clu_buf_free(&why);
	if (r < 0)
		return r;
	(void)pthread_mutex_lock(&s->e->lock);
	memcpy(s->client, user, sizeof(user));
	leave_greeting(s);
	(void)pthread_mutex_unlock(&s->e->lock);
	nbd_greet_secured(&g->g);
	return 0;
}

static int say(struct greeting *g, struct clu_buf *out)
{
	struct iovec v = { out->data, out->len };
	int r = out->error;

	if (!r && out->len)
		r = nbd_link_send(&g->link, &v, 1);
	clu_buf_free(out);
	return r;
}

/* 0: transmission may begin. */
static int greet(struct greeting *g, const struct nbd_greet_world *world)
{
	uint8_t *data = malloc(NBD_GREET_DATA_MAX);
	struct clu_buf out = CLU_BUF_INIT;
	int r = data ? 0 : -ENOMEM;

	nbd_greet_start(&g->g, world, &out);
	if (!r)
		r = say(g, &out);
	while (!r) {
		enum nbd_greet_next next;

		r = nbd_link_recv_all(&g->link, data, nbd_greet_need(&g->g), g->until_ms);
		if (r < 0)
			break;
		next = nbd_greet_take(&g->g, data, &out);
		r = say(g, &out);
		g->until_ms = nbd_now_ms() + SERV_GREET_MS;
		if (!r && next == NBD_GREET_TLS)
			r = secure(g);
		else if (!r && next == NBD_GREET_GO)
			break;
		else if (next == NBD_GREET_END)
			r = -ECANCELED;
	}
	clu_buf_free(&out);
	free(data);
	return r;
}

/* ---- the thread ---- */

static void report_loss(void *session)
{
	struct serv_session *s = session;

	(void)pthread_mutex_lock(&s->e->lock);
	serv_export_check(s->export);
	(void)serv_losses(s->export);
	(void)pthread_mutex_unlock(&s->e->lock);
}

static void report_error(void *session, int error)
{
	struct serv_session *s = session;

	(void)pthread_mutex_lock(&s->e->lock);
	if (nbd_now_ms() >= s->export->error_quiet_ms) {
		s->export->error_quiet_ms = nbd_now_ms() + 1000;
		serv_export_say(s->export, GNBD_SAID_IO_ERROR, error);
	}
	(void)pthread_mutex_unlock(&s->e->lock);
}

/* NBD has no client id, so the TLS user and the address stand in for one. */
static uint64_t writer_id(const struct serv_session *s)
{
	char text[sizeof(s->address) + sizeof(s->client)], digest[GNBD_ID_MAX + 1];

	if (*s->import)
		return GNBD_WRITER_IMPORT;
	snprintf(text, sizeof(text), "%s %s", s->address, s->client);
	serv_identity_digest(text, digest);
	digest[16] = '\0';
	return strtoull(digest, NULL, 16) | 1;
}

static void transmit(struct greeting *g)
{
	struct serv_session *s = g->s;
	struct serv_member *member = &s->transmit.member;
	struct gnbd_seen seen;

	s->transmit.link = &g->link;
	s->transmit.session = g->g.session;
	s->transmit.uring = s->e->cfg.uring;
	s->transmit.on_loss = report_loss;
	s->transmit.on_error = report_error;
	s->transmit.ctx = s;
	s->transmit.cut = &s->cut;
	(void)pthread_mutex_lock(&s->e->lock);
	s->transmit.disk = &s->export->disk; /* stays while we use the export */
	s->transmit.cache = &s->export->cache;
	s->transmit.pool = s->export->pool;
	s->transmit.drain = s->e->cfg.drain;
	s->transmit.knows_epoch = s->knows_epoch;
	s->transmit.writer = writer_id(s);
	*member = (struct serv_member){ .barrier = s->export->barrier, .fd = s->fd, .import = *s->import, .cut = &s->cut };
	if (member->barrier && member->import) /* the kernel then ends it, whatever this process does meanwhile */
		nbd_keepalive(s->fd, 1, 1, SERV_CONTACT_MS);
	if (member->barrier)
		serv_barrier_join(member);
	leave_greeting(s);
	s->came = true;
	serv_seen(s, &seen);
	serv_say(s->e, GNBD_SAID_CAME, 0, 0, &seen, sizeof(seen));
	(void)pthread_mutex_unlock(&s->e->lock);
	serv_cache_drop_lost_pages(s->transmit.cache);
	if (serv_watch_begin(s)) /* after the handshake, whose deadline a slow disk would miss */
		serv_transmit(&s->transmit);
	if (member->barrier)
		serv_barrier_leave(member);
	serv_watch_end(s);
	(void)pthread_mutex_lock(&s->e->lock);
	if (member->stalled)
		serv_export_say(s->export, GNBD_SAID_STALLED, 0);
	s->went = true;
	serv_seen(s, &seen);
	serv_say(s->e, GNBD_SAID_WENT, 0, 0, &seen, sizeof(seen));
	(void)pthread_mutex_unlock(&s->e->lock);
}

static void session_end(struct serv_session *s)
{
	struct serv_engine *e = s->e;
	struct serv_session **at = &e->sessions;

	(void)pthread_mutex_lock(&e->lock);
	serv_leave(s);
	leave_greeting(s);
	while (*at != s)
		at = &(*at)->next;
	*at = s->next;
	e->n_sessions--;
	close(s->fd);
	close(s->transmit.event);
	if (!e->sessions)
		(void)pthread_cond_signal(&e->gone);
	(void)pthread_mutex_unlock(&e->lock);
	(void)pthread_cond_destroy(&s->answered);
	clu_buf_free(&s->answer);
	free(s);
}

static void *session_main(void *data)
{
	struct serv_session *s = data;
	struct greeting g = { .s = s, .link = { .fd = s->fd }, .until_ms = nbd_now_ms() + SERV_GREET_MS };
	struct nbd_greet_world world = {
		.ctx = &g,
		.find = greet_find,
		.name = greet_name,
		.control = greet_control,
		.tls_offered = !s->e->cfg.standalone || s->e->cfg.psk_file,
		.tls_forced = !s->e->cfg.standalone || s->e->cfg.psk_file,
	};

	s->tid = gettid();
	if (greet(&g, &world) == 0)
		transmit(&g);
	nbd_tls_free(g.link.tls);
	session_end(s);
	return NULL;
}

static void address_text(const struct sockaddr_storage *from, char *ret, socklen_t size)
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)from;

	if (from->ss_family == AF_INET)
		(void)inet_ntop(AF_INET, &((const struct sockaddr_in *)from)->sin_addr, ret, size);
	else if (from->ss_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&six->sin6_addr))
		(void)inet_ntop(AF_INET, &six->sin6_addr.s6_addr[12], ret, size);
	else if (from->ss_family == AF_INET6)
		(void)inet_ntop(AF_INET6, &six->sin6_addr, ret, size);
}

/*
 * Makes room in the handshake: the oldest connection of the address that has the most there ends. So connections without a key
 * displace one another, and not a node's. With the lock held.
 */
static void displace(struct serv_engine *e)
{
	struct serv_session *all[SERV_MAX_GREETING], *victim = NULL;
	unsigned n = 0, most = 0;

	for (struct serv_session *s = e->sessions; s && n < SERV_MAX_GREETING; s = s->next)
		if (s->greeting)
			all[n++] = s;
	for (unsigned i = 0; i < n; i++) { /* from the newest to the oldest */
		unsigned same = 0;

		for (unsigned j = 0; j <= i; j++)
			same += !strcmp(all[i]->address, all[j]->address);
		if (same >= most) {
			most = same;
			victim = all[i];
		}
	}
	if (victim) {
		serv_cut(victim);
		leave_greeting(victim);
	}
}

int serv_session_start(struct serv_engine *e, int fd, const struct sockaddr_storage *from)
{
	struct serv_session *s = calloc(1, sizeof(*s));
	int r = s ? 0 : -ENOMEM;

	(void)pthread_mutex_lock(&e->lock);
	if (!r && (e->n_sessions >= SERV_MAX_SESSIONS || e->ending))
		r = -EBUSY;
	if (!r && (s->transmit.event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) < 0)
		r = -errno;
	if (!r && e->n_greeting >= SERV_MAX_GREETING)
		displace(e);
	if (!r) {
		s->e = e;
		s->fd = fd;
		s->from = *from;
		s->greeting = true;
		address_text(from, s->address, sizeof(s->address));
		(void)pthread_cond_init(&s->answered, NULL);
		(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
		nbd_keepalive(fd, 30, 10, 60000); /* finds a dead client within a minute, also when data waits for it */
		s->next = e->sessions;
		e->sessions = s;
		e->n_sessions++;
		e->n_greeting++;
	}
	(void)pthread_mutex_unlock(&e->lock);
	if (r < 0) {
		close(fd);
		free(s);
		return r;
	}
	r = gnbd_thread_start(session_main, s, NULL);
	if (r < 0)
		session_end(s);
	return r;
}
