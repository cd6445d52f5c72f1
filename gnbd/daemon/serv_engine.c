/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_engine.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_path.h"
#include "gnbd_key.h"
#include "serv_allow.h"
#include "serv_claim.h"
#include "serv_identity.h"

#define END_WAIT_S 5
#define FLUSH_WAIT_MS 5000u /* for the imports of an export that is removed */
#define OPEN_WAIT_MS 45000u /* for an earlier export's write-back; gnbd_export waits longer */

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

static void say_text(struct serv_engine *e, uint32_t what, uint64_t id, int32_t result, const struct clu_buf *text)
{
	serv_say(e, what, id, result, clu_buf_text(text), text->len + 1);
}

/* ---- exports ---- */

static struct serv_export *find(struct serv_engine *e, const char *name)
{
	for (struct serv_export *x = e->exports; x; x = x->next)
		if (!strcmp(x->spec.name, name))
			return x;
	return NULL;
}

/* The same disk under two names: what clients of one have in their caches the others change. */
static const struct serv_export *same_disk(const struct serv_engine *e, const struct serv_export *x)
{
	for (const struct serv_export *o = e->exports; o; o = o->next)
		if (o->disk.dev == x->disk.dev && o->disk.ino == x->disk.ino && o->disk.block_device == x->disk.block_device)
			return o;
	return NULL;
}

static int check_allow(const struct gnbd_spec *s, struct clu_buf *why)
{
	for (unsigned i = 0; i < s->n_allow; i++) {
		if (serv_allow_valid(s->allow[i]))
			continue;
		clu_buf_printf(why, "\"%s\" is no address; write one such as 10.0.0.7, 10.0.0.0/24 or fd00::/8", s->allow[i]);
		return -EINVAL;
	}
	return 0;
}

/* -EINPROGRESS: try again later. */
static int claim_disk(struct serv_engine *e, struct serv_export *x, struct clu_buf *why)
{
	const struct serv_export *other = same_disk(e, x);

	if (other) {
		clu_buf_printf(why, "%s is exported already, as %s; import that one", x->spec.path, other->spec.name);
		return -EBUSY;
	}
	if (!serv_cache_busy(&x->facts))
		return serv_claim(&x->disk, x->spec.path, x->spec.cached, why);
	if (nbd_now_ms() < x->open_until_ms)
		return -EINPROGRESS;
	clu_buf_printf(why, "%s: gnbd_flush is still writing back the cache of its last export; try again, and if this lasts, see "
			    "why the disk hangs",
		x->spec.path);
	return -EBUSY;
}

static int open_export(struct serv_engine *e, struct serv_export *x, struct clu_buf *why)
{
	int r = claim_disk(e, x, why);

	if (!r && !(x->pool = serv_pool_new(&x->cache))) {
		clu_buf_printf(why, "%s: no thread can be started for it; raise gnbd_serv's limit of tasks or memory",
			x->spec.path);
		r = -EAGAIN;
	}
	return r ? r : serv_cache_open(&x->cache, &x->disk, &x->spec, &x->facts, why);
}

static void log_cache(const struct serv_export *x)
{
	const struct gnbd_spec *spec = &x->spec;
	const bool failed = x->cache.earlier == SERV_EARLIER_FAILED;

	if (x->cache.status == &x->cache.unmapped)
		clu_log(CLU_WARNING,
			"%s: %s cannot be made, so a kill of gnbd_serv fails imports with unflushed writes; make room there, and "
			"export it again",
			spec->name, x->cache.status_path);
	if (x->disk.write_through)
		clu_log(CLU_WARNING,
			"%s: every write is flushed, since overlayfs hides write-back errors from reads; for speed, move %s to "
			"another file system",
			spec->name, spec->path);
	if (x->cache.flusher_error)
		clu_log(CLU_WARNING,
			"%s: %s/gnbd_flush cannot be started (%s), so a kill of gnbd_serv fails imports with unflushed writes; "
			"check that file, and gnbd_serv's limits",
			spec->name, clu_path(CLU_PATH_LIBEXEC), strerror(-x->cache.flusher_error));
	if (x->cache.earlier != SERV_EARLIER_FLUSHED)
		clu_log(CLU_ERR,
			"%s: the disk's last cached export was not closed, and its %s. Imports with unflushed writes fail; "
			"check the file system on it",
			spec->name, failed ? "cache could not be written" : "gnbd_flush was killed or missing");
}

static void refuse_export(struct serv_export *x, int error, struct clu_buf *why)
{
	say_text(x->e, GNBD_SAID_OPENED, x->open_id, error, why);
	clu_buf_free(why);
	serv_pool_free(x->pool);
	serv_disk_close(&x->disk);
	free(x);
}

/* The export goes on one of the engine's lists, or is refused and freed. */
static void try_open(struct serv_engine *e, struct serv_export *x)
{
	struct clu_buf why = CLU_BUF_INIT;
	const int r = open_export(e, x, &why);

	if (r == -EINPROGRESS) {
		x->next = e->opening;
		e->opening = x;
		return;
	}
	if (r < 0) {
		refuse_export(x, r, &why);
		return;
	}
	log_cache(x);
	if (x->spec.cached)
		snprintf(x->description, sizeof(x->description), "cached");
	else
		snprintf(x->description, sizeof(x->description), "uncached, timeout %u s", x->spec.timeout);
	x->next = e->exports;
	e->exports = x;
	serv_say(e, GNBD_SAID_OPENED, x->open_id, 0, &x->disk.size, sizeof(x->disk.size));
}

static void act_open(struct serv_engine *e, uint64_t id, const struct gnbd_spec *spec)
{
	struct serv_export *x = calloc(1, sizeof(*x));
	struct clu_buf why = CLU_BUF_INIT;
	int r;

	if (!x) {
		say_text(e, GNBD_SAID_OPENED, id, -ENOMEM, &why);
		return;
	}
	x->spec = *spec;
	x->e = e;
	x->disk.fd = -1;
	x->serial = ++e->last_serial;
	x->open_id = id;
	x->open_until_ms = nbd_now_ms() + OPEN_WAIT_MS;
	r = check_allow(spec, &why);
	if (!r)
		r = serv_disk_open(spec->path, spec->readonly, !spec->cached, &x->disk, &why);
	if (r < 0) {
		refuse_export(x, r, &why);
		return;
	}
	serv_identity(&x->disk, &x->facts);
	memcpy(x->facts.uid, spec->uid, sizeof(x->facts.uid));
	try_open(e, x);
	if (e->opening && e->opening->open_id == id)
		clu_log(CLU_NOTICE, "%s: waits until the cache of the last export of %s is written back", spec->name, spec->path);
}

static void retry_opens(struct serv_engine *e)
{
	struct serv_export *x = e->opening;

	e->opening = NULL;
	for (struct serv_export *next; x; x = next) {
		next = x->next;
		try_open(e, x);
	}
}

static void *write_back(void *data)
{
	struct serv_export *x = data;

	x->close_error = -serv_cache_close(&x->cache);
	serv_disk_close(&x->disk);
	return NULL;
}

/* Writing the cache back may take long, and nothing else must wait for that: it gets a thread. False: none can be made. */
static bool start_closer(struct serv_export *x, void *(*run)(void *))
{
	sigset_t all, old;

	sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &old);
	x->has_closer = !pthread_create(&x->closer, NULL, run, x);
	(void)pthread_sigmask(SIG_SETMASK, &old, NULL);
	return x->has_closer;
}

/* With the lock held. */
static void free_export(struct serv_engine *e, struct serv_export *x)
{
	serv_say(e, GNBD_SAID_CLOSED, x->close_id, x->close_error, NULL, 0);
	e->close_failed |= e->ending && x->close_error;
	e->n_closing--;
	(void)pthread_cond_signal(&e->gone);
	free(x);
}

static void *close_export(void *data)
{
	struct serv_export *x = data;
	struct serv_engine *e = x->e;

	(void)write_back(x);
	/* The flush that the removal asks of an import has failed. */
	if (!x->close_error && x->spec.cached && atomic_load(&x->cache.losses) != x->losses_before)
		x->close_error = EIO;
	(void)pthread_mutex_lock(&e->lock);
	if (x->close_error && e->ending)
		serv_say(e, GNBD_SAID_LOST, 0, 0, x->spec.name, strlen(x->spec.name) + 1);
	free_export(e, x);
	(void)pthread_mutex_unlock(&e->lock);
	return NULL;
}

static void unlist_export(struct serv_engine *e, struct serv_export *x)
{
	struct serv_export **at = &e->exports;

	while (*at != x)
		at = &(*at)->next;
	*at = x->next;
	e->n_closing++;
	serv_pool_free(x->pool); /* idle, since the export has no session */
}

static void drop_export(struct serv_engine *e, struct serv_export *x)
{
	static const char no_thread[] = "no thread can be started to flush its cache; raise gnbd_serv's limit of tasks or "
					"memory, and try again";

	if (!start_closer(x, close_export) && serv_cache_epoch(&x->cache, 0)) {
		x->closing = false;
		serv_say(e, GNBD_SAID_CLOSED, x->close_id, -EAGAIN, no_thread, sizeof(no_thread));
		return;
	}
	unlist_export(e, x);
	if (x->has_closer) {
		(void)pthread_detach(x->closer);
	} else {
		serv_disk_close(&x->disk);
		free_export(e, x);
	}
}

unsigned serv_losses(struct serv_export *x)
{
	const unsigned losses = serv_cache_losses(&x->cache, false);

	if (losses != x->losses_reported)
		serv_say(x->e, GNBD_SAID_LOST, 0, 0, x->spec.name, strlen(x->spec.name) + 1);
	x->losses_reported = losses;
	return losses;
}

void serv_cut(struct serv_session *s)
{
	atomic_store_explicit(&s->cut, true, memory_order_release);
	(void)shutdown(s->fd, SHUT_RDWR);
	(void)pthread_cond_signal(&s->answered);
}

static void act_close(struct serv_engine *e, uint64_t id, const struct gnbd_close *c)
{
	struct serv_export *x = find(e, c->name);
	struct clu_buf why = CLU_BUF_INIT;

	if (!x) {
		serv_say(e, GNBD_SAID_CLOSED, id, 0, NULL, 0);
		return;
	}
	if (x->n_sessions && !c->cut) {
		clu_buf_printf(&why, "%u connections use it; disconnect the clients, or cut them off with -O", x->n_sessions);
		say_text(e, GNBD_SAID_CLOSED, id, -EBUSY, &why);
		clu_buf_free(&why);
		return;
	}
	x->closing = true;
	x->losses_before = atomic_load(&x->cache.losses);
	x->close_id = id;
	x->cut_ms = nbd_now_ms() + FLUSH_WAIT_MS;
	for (struct serv_session *s = e->sessions; s; s = s->next) {
		if (s->export != x)
			continue;
		/* An import with unflushed writes could go on with this cache only, and not at another server. */
		if (s->came && s->knows_epoch && serv_cache_epoch(&x->cache, 0))
			atomic_store(&s->transmit.announce_removal, true);
		else
			serv_cut(s);
	}
	if (!x->n_sessions)
		drop_export(e, x);
}

bool serv_engine_poll(struct serv_engine *e)
{
	const uint64_t now = nbd_now_ms();
	bool waits;

	(void)pthread_mutex_lock(&e->lock);
	retry_opens(e);
	waits = e->opening;
	for (struct serv_session *s = e->sessions; s; s = s->next) {
		if (!s->export || !s->export->closing)
			continue;
		if (now >= s->export->cut_ms)
			serv_cut(s);
		else
			waits = true;
	}
	(void)pthread_mutex_unlock(&e->lock);
	return waits;
}

/* ---- cutting nodes off ---- */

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

static void act_cut(struct serv_engine *e, uint64_t id, const char *node)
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

/* What the client sends again must not be overtaken by what its dead connection has left here. */
static struct serv_session *earlier(const struct serv_session *s)
{
	for (struct serv_session *o = s->e->sessions; o; o = o->next)
		if (o->export && !strcmp(o->import, s->import) && o->generation < s->generation && !strcmp(o->client, s->client))
			return o;
	return NULL;
}

/* The session may go on with the export that it is told of here, and with no other of that name. */
static void describe(struct serv_session *s)
{
	struct serv_export *x = serv_may_know(s, s->login_name) ? find(s->e, s->login_name) : NULL;
	struct gnbd_disk_facts facts;

	if (!x) {
		serv_say(s->e, GNBD_SAID_TAKEN, s->take_id, 0, NULL, 0);
		return;
	}
	s->login_serial = x->serial;
	s->transmit.losses = serv_losses(x);
	facts = x->facts;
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
	s->knows_epoch = t->knows_epoch;
	for (struct serv_session *o = e->sessions; o; o = o->next)
		if (o->export && !strcmp(o->import, s->import) && o->generation < s->generation && !strcmp(o->client, s->client))
			serv_cut(o);
	s->take_id = id;
	tell_takers(e);
}

void serv_engine_drained(struct serv_engine *e)
{
	(void)pthread_mutex_lock(&e->lock);
	e->drained = true;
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
		drop_export(e, x);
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
	const struct serv_export *x = find(s->e, name);

	return x && from_allowed(s, x);
}

static enum nbd_greet_found may_enter(const struct serv_session *s, const struct serv_export *x, struct clu_buf *why)
{
	struct serv_engine *e = s->e;

	if (e->ending || !e->admits) {
		clu_buf_str(why, e->ending ? "gnbd_serv is ending" : "gnbd_serv does not know yet which nodes are fenced: "
								     "see that fenced "
								     "runs on the server");
		return NBD_FOUND_SHUTDOWN;
	}
	if (!e->drained) {
		clu_buf_str(why, "a write of the gnbd_serv that ran before is still at a disk: clients are let in when it ends");
		return NBD_FOUND_SHUTDOWN;
	}
	if (*s->client && refused(e, s->client)) {
		clu_buf_printf(why, "%s is fenced: it is let in when it is a member of the fence domain again, or after "
				    "'gnbd_import -u %s -t SERVER'",
			s->client, s->client);
		return NBD_FOUND_REFUSED;
	}
	if (!x || x->closing)
		return NBD_FOUND_NOTHING;
	if (from_allowed(s, x))
		return NBD_FOUND;
	clu_buf_printf(why, "%s may not use this export: allow the address with 'gnbd_export --allow'", s->address);
	return NBD_FOUND_REFUSED;
}

enum nbd_greet_found serv_admit(struct serv_session *s, const char *name, bool take, struct nbd_greet_export *ret,
	struct clu_buf *why)
{
	struct serv_export *x = find(s->e, name);
	const struct serv_disk *d;
	enum nbd_greet_found f;

	/* An empty name means the default export: the only one, if there is one. */
	if (!*name && s->e->exports && !s->e->exports->next)
		x = s->e->exports;
	f = may_enter(s, x, why);
	if (f != NBD_FOUND)
		return f;
	d = &x->disk;
	if (serv_cache_disk_gone(&x->cache)) {
		clu_buf_printf(why, "%s is gone, or smaller than it was when it was exported: remove the export, and export it again",
			x->spec.path);
		return NBD_FOUND_REFUSED;
	}
	if (s->knows_epoch && s->login_serial != x->serial) {
		clu_buf_str(why, "the export was made during the login; try again");
		return NBD_FOUND_SHUTDOWN;
	}
	*ret = (struct nbd_greet_export){
		.size = d->size,
		.flags = NBD_HAS_FLAGS | NBD_SEND_FLUSH | NBD_SEND_FUA | NBD_CAN_MULTI_CONN | NBD_SEND_CACHE |
			 (d->rotational ? NBD_ROTATIONAL : 0) |
			 (d->readonly ? NBD_READ_ONLY : NBD_SEND_TRIM | NBD_SEND_WRITE_ZEROES | NBD_SEND_FAST_ZERO),
		.min_block = d->align,
		.preferred_block = d->preferred,
		.description = x->description,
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
	static const int idle = 1, pause = 1, count = 3;

	for (struct serv_session *s = e->sessions; s; s = s->next) {
		(void)setsockopt(s->fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof(idle));
		(void)setsockopt(s->fd, IPPROTO_TCP, TCP_KEEPINTVL, &pause, sizeof(pause));
		(void)setsockopt(s->fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof(count));
	}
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
		act_open(e, id, data);
		break;
	case GNBD_ASK_CLOSE:
		act_close(e, id, data);
		break;
	case GNBD_ASK_CUT:
		act_cut(e, id, data);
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

/* With the lock held. */
static bool all_gone(struct serv_engine *e)
{
	struct timespec until;

	(void)clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += END_WAIT_S;
	while (e->sessions || e->n_closing)
		if (pthread_cond_timedwait(&e->gone, &e->lock, &until))
			break;
	return !e->sessions && !e->n_closing;
}

/* The server is ending, so its own thread can stand in for one that could not be started. */
static void finish_write_back(struct serv_export *x)
{
	if (!x->has_closer)
		(void)write_back(x);
	if (x->close_error)
		clu_log(CLU_ERR, "%s: its cache could not be written to %s (%s): writes are lost; check the file system on it",
			x->spec.name, x->spec.path, strerror(x->close_error));
}

/* Waits END_WAIT_S for the exports of the list, and frees those that are done. Returns the others. */
static struct serv_export *await_write_back(struct serv_engine *e, struct serv_export *list)
{
	struct serv_export *late = NULL;
	struct timespec until;

	(void)clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += END_WAIT_S;
	for (struct serv_export *x = list, *next; x; x = next) {
		next = x->next;
		if (x->has_closer && pthread_timedjoin_np(x->closer, NULL, &until)) {
			clu_log(CLU_WARNING, "%s: its cache is still being written to %s; if this lasts, see why that disk hangs",
				x->spec.name, x->spec.path);
			x->next = late;
			late = x;
		} else {
			finish_write_back(x);
			(void)pthread_mutex_lock(&e->lock);
			free_export(e, x);
			(void)pthread_mutex_unlock(&e->lock);
		}
	}
	return late;
}

/* With the lock held, which it gives up meanwhile. In parallel, since a disk may hang. False: none is unused. */
static bool close_unused_exports(struct serv_engine *e)
{
	struct serv_export *closing = NULL;

	for (struct serv_export *x = e->exports, *next; x; x = next) {
		next = x->next;
		if (x->n_sessions)
			continue;
		unlist_export(e, x);
		(void)start_closer(x, write_back);
		x->next = closing;
		closing = x;
	}
	if (!closing)
		return false;
	(void)pthread_mutex_unlock(&e->lock);
	while (closing)
		closing = await_write_back(e, closing);
	(void)pthread_mutex_lock(&e->lock);
	return true;
}

/* With the lock held. A slow request must not keep a cache from being written back and recorded. */
static bool cache_in_use(const struct serv_engine *e)
{
	bool any = false;

	for (const struct serv_export *x = e->exports; x; x = x->next) {
		if (!serv_cache_epoch(&x->cache, 0))
			continue;
		clu_log(CLU_WARNING, "%s: a request still waits for %s; if this lasts, see why that disk hangs", x->spec.name,
			x->spec.path);
		any = true;
	}
	return any;
}

/* With the lock held. The core has ended, and logs these no more. */
static void log_late_losses(struct serv_engine *e)
{
	for (const struct serv_word *w = e->words; w; w = w->next) {
		if (w->what != GNBD_SAID_LOST)
			continue;
		clu_log(CLU_ERR, "%s: a flush failed during the stop, so writes may be lost; check the file system on it",
			(const char *)w->data);
		e->close_failed = true;
	}
}

bool serv_engine_free(struct serv_engine *e)
{
	struct serv_word *w;
	bool gone, closed;

	(void)pthread_mutex_lock(&e->lock);
	e->ending = true;
	for (struct serv_export *x; (x = e->opening) != NULL;) {
		e->opening = x->next;
		refuse_export(x, -ESHUTDOWN, &(struct clu_buf)CLU_BUF_INIT);
	}
	for (struct serv_session *s = e->sessions; s; s = s->next)
		serv_cut(s);
	do {
		gone = all_gone(e);
		while (close_unused_exports(e))
			;
	} while (cache_in_use(e));
	log_late_losses(e);
	for (const struct serv_export *x = e->exports; x; x = x->next)
		clu_log(CLU_ERR, "%s: not closed, since a request still waits for %s; see why that disk hangs", x->spec.name,
			x->spec.path);
	if (e->n_closing)
		clu_log(CLU_ERR, "the cache of a removed export is not written back yet; see why its disk hangs");
	closed = !e->close_failed && !e->exports && !e->n_closing;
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
