/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_engine.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "gnbd_key.h"
#include "serv_allow.h"

/* ---- words ---- */

void serv_say(struct serv_engine *e, uint32_t what, uint64_t id, int32_t result, const void *data, size_t len)
{
	struct serv_word *w = malloc(sizeof(*w) + len + 1);

	if (!w)
		return; /* whoever waits for it has a deadline */
	*w = (struct serv_word){ .what = what, .id = id, .result = result, .len = len };
	if (len)
		memcpy(w->data, data, len);
	w->data[len] = '\0';
	*e->words_end = w;
	e->words_end = &w->next;
	(void)eventfd_write(e->event, 1);
}

struct serv_word *serv_engine_word(struct serv_engine *e)
{
	struct serv_word *w;
	eventfd_t n;

	(void)pthread_mutex_lock(&e->lock);
	(void)serv_open_finish(e);
	w = e->words;
	if (w)
		e->words = w->next;
	else
		(void)eventfd_read(e->event, &n);
	if (!e->words)
		e->words_end = &e->words;
	(void)pthread_mutex_unlock(&e->lock);
	return w;
}

/* ---- cutting nodes off ---- */

void serv_cut(struct serv_session *s)
{
	atomic_store_explicit(&s->cut, true, memory_order_release);
	(void)shutdown(s->fd, SHUT_RDWR);
	(void)pthread_cond_signal(&s->answered);
}

static struct serv_refused *refused(struct serv_engine *e, const char *node)
{
	for (struct serv_refused *r = e->refused; r; r = r->next)
		if (!strcmp(r->node, node))
			return r;
	return NULL;
}

static int sessions_of(const struct serv_engine *e, const char *node)
{
	int n = 0;

	for (const struct serv_session *s = e->sessions; s; s = s->next)
		n += s->export && !strcmp(s->client, node);
	return n;
}

static void confirm_cuts(struct serv_engine *e)
{
	for (struct serv_refused *r = e->refused; r && e->drained; r = r->next) {
		if (!r->cut_id || sessions_of(e, r->node))
			continue;
		serv_say(e, GNBD_SAID_CUT, r->cut_id, r->n_sessions, NULL, 0);
		r->cut_id = 0;
	}
}

static void act_cut(struct serv_engine *e, uint64_t id, const char *node, bool fenced)
{
	struct serv_refused *r = refused(e, node);

	if (!r) {
		r = calloc(1, sizeof(*r));
		if (!r) {
			e->admits = false; /* rather nobody than this one */
			return;
		}
		snprintf(r->node, sizeof(r->node), "%s", node);
		r->next = e->refused;
		e->refused = r;
	}
	r->fenced = fenced;
	r->cut_id = id;
	r->n_sessions = sessions_of(e, node);
	for (struct serv_session *s = e->sessions; s; s = s->next)
		if (!strcmp(s->client, node))
			serv_cut(s);
	confirm_cuts(e);
}

static void act_allow(struct serv_engine *e, const char *node)
{
	for (struct serv_refused **at = &e->refused, *r; (r = *at) != NULL; at = &r->next) {
		if (strcmp(r->node, node))
			continue;
		*at = r->next;
		free(r);
		return;
	}
}

/* ---- clients that connect again ---- */

/* A node has one import of each name. One with another id was removed, or belongs to an earlier boot. */
static bool replaces(const struct serv_session *s, const struct serv_session *old)
{
	if (!old->export || strcmp(old->client, s->client))
		return false;
	if (!strcmp(old->import, s->import))
		return old->generation < s->generation;
	return !s->e->cfg.standalone && *old->import && !strcmp(old->export->spec.name, s->login_name);
}

/* What the client sends again must not be overtaken by what its dead connection has left here. */
static struct serv_session *earlier(const struct serv_session *s)
{
	for (struct serv_session *o = s->e->sessions; o; o = o->next)
		if (replaces(s, o))
			return o;
	return NULL;
}

/* The session may go on with the export that it is told of here, and with no other of that name. */
static void describe(struct serv_session *s)
{
	struct serv_export *x = serv_may_know(s, s->login_name) ? serv_export_find(s->e, s->login_name) : NULL;
	struct gnbd_disk_facts facts;

	if (!x) {
		serv_say(s->e, GNBD_SAID_TAKEN, s->take_id, 0, NULL, 0);
		return;
	}
	s->login_serial = x->serial;
	s->transmit.losses = serv_losses(x);
	serv_export_check(x);
	facts = x->facts;
	facts.file_record = x->file.record_id;
	facts.file_changes = s->login_changes = x->file.changes;
	facts.epoch = serv_cache_epoch(&x->cache, s->transmit.losses);
	serv_say(s->e, GNBD_SAID_TAKEN, s->take_id, 0, &facts, sizeof(facts));
}

static void tell_takers(struct serv_engine *e)
{
	for (struct serv_session *s = e->sessions; s && e->drained; s = s->next) {
		if (!s->take_id || earlier(s))
			continue;
		describe(s);
		s->take_id = 0;
	}
}

static void act_take(struct serv_engine *e, uint64_t id, const struct gnbd_take *t)
{
	struct serv_session *s = e->sessions;

	while (s && s->asked != t->client)
		s = s->next;
	if (!s)
		return; /* gone meanwhile */
	memcpy(s->import, t->import, sizeof(s->import));
	memcpy(s->login_name, t->name, sizeof(s->login_name));
	s->generation = t->generation;
	s->knows_epoch = true;
	for (struct serv_session *o = e->sessions; o; o = o->next)
		if (replaces(s, o))
			serv_cut(o);
	s->take_id = id;
	tell_takers(e);
}

void serv_engine_drained(struct serv_engine *e)
{
	(void)pthread_mutex_lock(&e->lock);
	e->drained = true;
	for (struct serv_export *x = e->exports; x; x = x->next)
		serv_file_in_use(&x->file, false);
	confirm_cuts(e);
	tell_takers(e);
	(void)pthread_mutex_unlock(&e->lock);
}

void serv_leave(struct serv_session *s)
{
	struct serv_engine *e = s->e;
	struct serv_export *x = s->export;

	s->export = NULL;
	if (x && !--x->n_sessions && x->closing)
		serv_export_drop(e, x);
	confirm_cuts(e);
	if (x)
		tell_takers(e);
}

/* ---- who is let in ---- */

static bool from_allowed(const struct serv_session *s, const struct serv_export *x)
{
	for (unsigned i = 0; i < x->spec.n_allow; i++)
		if (serv_allow_matches(x->spec.allow[i], (const struct sockaddr *)&s->from))
			return true;
	/* Who has shown a key needs no address; who has not must at least be here. */
	return !x->spec.n_allow && (*s->client || serv_allow_local((const struct sockaddr *)&s->from));
}

bool serv_may_know(struct serv_session *s, const char *name)
{
	const struct serv_export *x = serv_export_find(s->e, name);

	return x && x->published && from_allowed(s, x);
}

static enum nbd_greet_found may_enter(const struct serv_session *s, const struct serv_export *x, struct clu_buf *why)
{
	struct serv_engine *e = s->e;
	const struct serv_refused *r = *s->client ? refused(e, s->client) : NULL;

	if (e->ending || !e->admits) {
		clu_buf_str(why, e->ending ? "gnbd_serv is ending" : "the server is not in the fence domain: run 'fence_tool join' there");
		return NBD_FOUND_SHUTDOWN;
	}
	if (!e->drained) {
		clu_buf_str(why, "a write of the gnbd_serv that ran before is still at a disk: clients are let in when it ends");
		return NBD_FOUND_SHUTDOWN;
	}
	if (r && !r->fenced) {
		clu_buf_str(why, GNBD_SUSPENDED_TEXT);
		return NBD_FOUND_SHUTDOWN;
	}
	if (r) {
		clu_buf_printf(why, "%s is fenced: it is let in when it is a member of the fence domain again, or after "
				    "'gnbd_import -u %s -t SERVER'",
			s->client, s->client);
		return NBD_FOUND_REFUSED;
	}
	if (!x || !x->published || x->closing)
		return NBD_FOUND_NOTHING;
	if (from_allowed(s, x))
		return NBD_FOUND;
	clu_buf_printf(why, "%s may not use this export: allow the address with 'gnbd_export --allow'", s->address);
	return NBD_FOUND_REFUSED;
}

enum nbd_greet_found serv_admit(struct serv_session *s, const char *name, bool take, struct nbd_greet_export *ret,
	struct clu_buf *why)
{
	struct serv_export *x = serv_export_find(s->e, name);
	const struct serv_disk *d;
	enum nbd_greet_found f;
	bool readonly;

	/* An empty name means the default export: the only one, if there is one. */
	if (!*name && s->e->exports && !s->e->exports->next)
		x = s->e->exports;
	f = may_enter(s, x, why);
	if (f != NBD_FOUND)
		return f;
	d = &x->disk;
	readonly = d->readonly || x->refuses_writers;
	if (atomic_load(&x->cache.gone)) {
		clu_buf_printf(why, "%s is gone, or has shrunk since it was exported: remove the export, and export it again",
			x->spec.path);
		return NBD_FOUND_REFUSED;
	}
	if (s->knows_epoch && s->login_serial != x->serial) {
		clu_buf_str(why, "the export was made during the login; try again");
		return NBD_FOUND_SHUTDOWN;
	}
	if (x->spec.cached)
		snprintf(s->description, sizeof(s->description), "cached");
	else
		snprintf(s->description, sizeof(s->description), "uncached, timeout %u s", x->spec.timeout);
	*ret = (struct nbd_greet_export){
		.size = d->size,
		.flags = NBD_HAS_FLAGS | NBD_SEND_FLUSH | NBD_SEND_FUA | NBD_CAN_MULTI_CONN | NBD_SEND_CACHE |
			 (d->rotational ? NBD_ROTATIONAL : 0) |
			 (readonly ? NBD_READ_ONLY : NBD_SEND_TRIM | NBD_SEND_WRITE_ZEROES | NBD_SEND_FAST_ZERO),
		.min_block = d->align,
		.unaligned = !d->direct,
		.preferred_block = d->preferred,
		.description = s->description,
	};
	if (take && s->export != x) {
		if (s->export)
			serv_leave(s);
		s->export = x;
		x->n_sessions++;
		if (!s->knows_epoch)
			s->transmit.losses = serv_losses(x);
	}
	return NBD_FOUND;
}

const char *serv_visible(struct serv_session *s, unsigned i)
{
	struct clu_buf why = CLU_BUF_INIT;

	for (struct serv_export *x = s->e->exports; x; x = x->next) {
		bool seen = may_enter(s, x, &why) == NBD_FOUND;

		clu_buf_free(&why);
		if (seen && !i--)
			return x->spec.name;
	}
	return NULL;
}

/* Runs in the connection's thread, during its TLS handshake. */
unsigned serv_key(void *session, const char *user, uint8_t key[64])
{
	struct serv_engine *e = ((struct serv_session *)session)->e;
	struct clu_buf why = CLU_BUF_INIT;
	char keyfile[PATH_MAX];
	bool known = false;
	int r;

	if (e->cfg.standalone) {
		r = gnbd_key_find(e->cfg.psk_file, user, key, &why);
		clu_buf_free(&why);
		return r > 0 ? (unsigned)r : 0;
	}
	(void)pthread_mutex_lock(&e->lock);
	for (unsigned i = 0; i < e->nodes.n; i++)
		known |= *user && !strcmp(e->nodes.names[i], user);
	memcpy(keyfile, e->nodes.keyfile, sizeof(keyfile));
	(void)pthread_mutex_unlock(&e->lock);
	r = known ? gnbd_key_derive(keyfile, user, key, &why) : -ENOENT;
	clu_buf_free(&why);
	return r < 0 ? 0 : GNBD_KEY_BYTES;
}

/* ---- what the core asks for ---- */

static void act_publish(struct serv_engine *e, const char *name)
{
	struct serv_export *x = serv_export_find(e, name);

	if (x)
		x->published = true;
}

static void act_rights(struct serv_engine *e, const struct gnbd_spec *spec)
{
	struct serv_export *x = serv_export_find(e, spec->name);

	if (!x)
		return;
	x->refuses_writers = spec->readonly;
	if (!spec->cached)
		x->spec.timeout = spec->timeout;
	x->spec.n_allow = spec->n_allow;
	memcpy(x->spec.allow, spec->allow, sizeof(spec->allow));
}

static void act_look(struct serv_engine *e, uint64_t id)
{
	struct gnbd_seen *seen = calloc(e->n_sessions + 1, sizeof(*seen));
	unsigned n = 0;

	for (struct serv_session *s = e->sessions; seen && s; s = s->next)
		if (s->came && !s->went)
			serv_seen(s, &seen[n++]);
	serv_say(e, GNBD_SAID_LOOKED, id, 0, seen, n * sizeof(*seen));
	free(seen);
}

void serv_seen(struct serv_session *s, struct gnbd_seen *ret)
{
	memset(ret, 0, sizeof(*ret));
	ret->pid = (uint32_t)s->tid;
	ret->forbidden = s->export && !from_allowed(s, s->export);
	ret->waiting = atomic_load(&s->transmit.n_waiting);
	ret->read = atomic_load(&s->transmit.n_read);
	ret->written = atomic_load(&s->transmit.n_written);
	snprintf(ret->client, sizeof(ret->client), "%s", s->client);
	snprintf(ret->address, sizeof(ret->address), "%s", s->address);
	if (s->export)
		snprintf(ret->export, sizeof(ret->export), "%s", s->export->spec.name);
}

/* A client that is gone does not answer probes: the kernel then ends its connection within a few seconds. */
static void act_probe(struct serv_engine *e)
{
	for (struct serv_session *s = e->sessions; s; s = s->next)
		nbd_keepalive(s->fd, 1, 1, 0);
}

static void act_answer(struct serv_engine *e, uint64_t id, const void *data, size_t len)
{
	for (struct serv_session *s = e->sessions; s; s = s->next) {
		if (s->asked != id)
			continue;
		clu_buf_append(&s->answer, data, len);
		s->has_answer = true;
		s->asked = 0;
		(void)pthread_cond_signal(&s->answered);
	}
}

void serv_engine_act(struct serv_engine *e, uint32_t what, uint64_t id, const void *data, size_t len)
{
	(void)pthread_mutex_lock(&e->lock);
	switch ((enum gnbd_ask)what) {
	case GNBD_ASK_OPEN:
		serv_export_open(e, id, data);
		break;
	case GNBD_ASK_PUBLISH:
		act_publish(e, data);
		break;
	case GNBD_ASK_RIGHTS:
		act_rights(e, data);
		break;
	case GNBD_ASK_CLOSE:
		serv_export_close(e, id, data);
		break;
	case GNBD_ASK_CUT:
	case GNBD_ASK_SUSPEND:
		act_cut(e, id, data, what == GNBD_ASK_CUT);
		break;
	case GNBD_ASK_ALLOW:
		act_allow(e, data);
		break;
	case GNBD_ASK_REPORT: /* goes to the shell */
		break;
	case GNBD_ASK_ADMIT:
		e->admits = true;
		break;
	case GNBD_ASK_NODES:
		memcpy(&e->nodes, data, sizeof(e->nodes));
		break;
	case GNBD_ASK_LOOK:
		act_look(e, id);
		break;
	case GNBD_ASK_TAKE:
		act_take(e, id, data);
		break;
	case GNBD_ASK_PROBE:
		act_probe(e);
		break;
	case GNBD_ASK_ANSWER:
		act_answer(e, id, data, len);
		break;
	}
	(void)pthread_mutex_unlock(&e->lock);
}

/* ---- start and end ---- */

struct serv_engine *serv_engine_new(const struct serv_engine_cfg *cfg)
{
	struct serv_engine *e = calloc(1, sizeof(*e));

	if (!e)
		return NULL;
	e->cfg = *cfg;
	(void)pthread_mutex_init(&e->lock, NULL);
	(void)pthread_cond_init(&e->gone, NULL);
	e->words_end = &e->words;
	e->event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (e->event < 0) {
		free(e);
		return NULL;
	}
	return e;
}

bool serv_engine_free(struct serv_engine *e)
{
	struct serv_word *w;
	bool gone, closed;

	(void)pthread_mutex_lock(&e->lock);
	e->ending = true;
	closed = serv_exports_stop(e, &gone);
	(void)pthread_mutex_unlock(&e->lock);
	if (!gone)
		return closed; /* a disk hangs: what its threads use stays for them */
	while (e->refused)
		act_allow(e, e->refused->node);
	while ((w = serv_engine_word(e)) != NULL)
		free(w);
	close(e->event);
	(void)pthread_mutex_destroy(&e->lock);
	(void)pthread_cond_destroy(&e->gone);
	free(e);
	return closed;
}
