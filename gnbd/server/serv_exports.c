/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks after the engine's open exports, and closes them. */
#include "config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "clu_clock.h"
#include "clu_log.h"
#include "gnbd_thread.h"
#include "serv_engine.h"
#include "serv_sysfs.h"

#define END_WAIT_S 5
#define FLUSH_WAIT_MS 5000u /* for the imports of an export that is removed */

struct serv_export *serv_export_find(struct serv_engine *e, const char *name)
{
	for (struct serv_export *x = e->exports; x; x = x->next)
		if (!strcmp(x->spec.name, name))
			return x;
	return NULL;
}

void serv_export_say(struct serv_export *x, enum gnbd_said what, int result)
{
	serv_say(x->e, what, 0, result, x->spec.name, strlen(x->spec.name) + 1);
}

static void report_record_error(struct serv_export *x)
{
	if (x->file.error)
		serv_export_say(x, GNBD_SAID_UNRECORDED, x->file.error);
	x->file.error = 0;
}

/* They log in again, and learn of a change to the file. The export's next server might not know of it. */
static void cut_imports(struct serv_export *x)
{
	for (struct serv_session *s = x->e->sessions; s; s = s->next)
		if (s->export == x && s->knows_epoch)
			serv_cut(s);
}

void serv_export_check(struct serv_export *x)
{
	if (atomic_load(&x->cache.truncated) && !x->truncation_counted) {
		x->truncation_counted = true;
		serv_file_count_change(&x->file);
		if (x->file.record_id)
			cut_imports(x);
	}
	if (atomic_load(&x->cache.gone) && !x->gone_reported) {
		x->gone_reported = true;
		serv_export_say(x, GNBD_SAID_GONE, 0);
	}
	if (serv_file_check(&x->file))
		serv_export_say(x, GNBD_SAID_CHANGED, 0);
	report_record_error(x);
}

unsigned serv_losses(struct serv_export *x)
{
	const unsigned losses = serv_cache_losses(&x->cache, false);

	if (losses != x->losses_reported) {
		serv_export_say(x, GNBD_SAID_LOST, 0);
		serv_export_say(x, GNBD_SAID_IO_ERROR, -EIO);
	}
	x->losses_reported = losses;
	return losses;
}

/* ---- close ---- */

void serv_export_close_disk(struct serv_export *x)
{
	serv_barrier_put(x->barrier);
	serv_file_close(&x->file);
	serv_disk_close(&x->disk);
	serv_cache_unlock(&x->cache);
}

static void write_back(struct serv_export *x)
{
	x->close_error = -serv_cache_close(&x->cache);
	serv_export_close_disk(x);
}

static void unlist(struct serv_export **list, struct serv_export *x)
{
	while (*list != x)
		list = &(*list)->next;
	*list = x->next;
}

/* With the lock held. While the server is ending, the core logs no more. */
static void free_export(struct serv_engine *e, struct serv_export *x)
{
	report_record_error(x);
	serv_say(e, GNBD_SAID_CLOSED, x->close_id, x->close_error, NULL, 0);
	if (e->ending && x->close_error) {
		clu_log(CLU_ERR, "%s: its cache could not be written to %s (%s): writes are lost; check the file system on it",
			x->spec.name, x->spec.path, strerror(x->close_error));
		e->close_failed = true;
	}
	unlist(&e->closing, x);
	(void)pthread_cond_signal(&e->gone);
	serv_pool_free(x->pool); /* idle, since the export has no session */
	free(x);
}

static void *close_export(void *data)
{
	struct serv_export *x = data;
	struct serv_engine *e = x->e;

	write_back(x);
	(void)pthread_mutex_lock(&e->lock);
	free_export(e, x);
	(void)pthread_mutex_unlock(&e->lock);
	return NULL;
}

/* The write-back may take long, so it gets a thread. The caller stands in if there is no cache, or the server is ending. */
void serv_export_drop(struct serv_engine *e, struct serv_export *x)
{
	static const char no_thread[] = "no thread can be started to flush its cache; raise gnbd_serv's limit of tasks or "
					"memory, and try again";
	pthread_t thread;
	const bool started = !gnbd_thread_start(close_export, x, &thread);

	if (!started && serv_cache_epoch(&x->cache, 0) && !e->ending) {
		x->closing = false;
		serv_cache_closing(&x->cache, false);
		serv_say(e, GNBD_SAID_CLOSED, x->close_id, -EAGAIN, no_thread, sizeof(no_thread));
		return;
	}
	unlist(&e->exports, x);
	x->next = e->closing;
	e->closing = x;
	if (started) {
		(void)pthread_detach(thread);
	} else {
		write_back(x);
		free_export(e, x);
	}
}

/* The id of a partition includes its size (serv_identity.c). */
static bool known_at_any_size(const struct serv_export *x)
{
	if (*x->facts.mirror)
		return true;
	return *x->facts.disk_id ? !x->disk.block_device || !serv_sysfs_number(x->disk.dev, "partition") : *x->spec.uid != '\0';
}

void serv_export_close(struct serv_engine *e, uint64_t id, const struct gnbd_close *c)
{
	static const char no_id[] = "it is a partition, or has no id, so its imports would take it for another disk; remove "
				    "imports and export, and make them again";
	struct serv_export *x = serv_export_find(e, c->name);
	struct clu_buf why = CLU_BUF_INIT;

	if (!x) {
		serv_say(e, GNBD_SAID_CLOSED, id, 0, NULL, 0);
		return;
	}
	if (c->resize && !known_at_any_size(x)) {
		serv_say(e, GNBD_SAID_CLOSED, id, -EINVAL, no_id, sizeof(no_id));
		return;
	}
	if (x->n_sessions && !c->cut) {
		clu_buf_printf(&why, "%u connections use it; disconnect the clients, or cut them off with -O", x->n_sessions);
		serv_say(e, GNBD_SAID_CLOSED, id, -EBUSY, clu_buf_text(&why), why.len + 1);
		clu_buf_free(&why);
		return;
	}
	x->closing = true;
	serv_cache_closing(&x->cache, true);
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
		serv_export_drop(e, x);
}

bool serv_engine_poll(struct serv_engine *e)
{
	const uint64_t now = nbd_now_ms();
	bool waits = false;

	(void)pthread_mutex_lock(&e->lock);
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

/* ---- the server stops ---- */

/* With the lock held, which it gives up meanwhile. Closes each export that has no session, and waits END_WAIT_S for the rest. */
static bool all_gone(struct serv_engine *e)
{
	const struct timespec until = clu_clock_after(CLOCK_REALTIME, END_WAIT_S * UINT64_C(1000));

	for (bool late = false;; late = pthread_cond_timedwait(&e->gone, &e->lock, &until)) {
		(void)serv_open_finish(e);
		for (struct serv_export *x = e->exports, *next; x; x = next) {
			next = x->next;
			if (!x->n_sessions)
				serv_export_drop(e, x);
		}
		if (!e->opening && !e->sessions && !e->closing)
			return true;
		if (late)
			return false;
	}
}

/* With the lock held. A slow disk must not keep a cache from being written back and recorded. */
static bool cache_in_use(const struct serv_engine *e)
{
	bool any = e->closing;

	for (const struct serv_export *x = e->closing; x; x = x->next)
		clu_log(CLU_WARNING, "%s: its cache is still being written to %s; if this lasts, see why that disk hangs",
			x->spec.name, x->spec.path);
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

bool serv_exports_stop(struct serv_engine *e, bool *ret_gone)
{
	for (struct serv_session *s = e->sessions; s; s = s->next)
		serv_cut(s);
	do
		*ret_gone = all_gone(e);
	while (cache_in_use(e));
	log_late_losses(e);
	for (const struct serv_export *x = e->exports; x; x = x->next)
		clu_log(CLU_ERR, "%s: not closed, since a request still waits for %s; see why that disk hangs", x->spec.name,
			x->spec.path);
	for (const struct serv_export *x = e->opening; x; x = x->next)
		clu_log(CLU_ERR, "%s: %s is still being opened; see why that disk hangs", x->spec.name, x->spec.path);
	return !e->close_failed && !e->exports && !e->opening;
}
