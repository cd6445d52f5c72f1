/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens an export in a thread of its own: its disk may hang, and fencing must go on. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "clu_log.h"
#include "clu_path.h"
#include "gnbd_thread.h"
#include "serv_allow.h"
#include "serv_claim.h"
#include "serv_engine.h"
#include "serv_identity.h"

/* ---- the export's thread ---- */

static const struct serv_export *same_disk(const struct serv_export *list, const struct serv_disk *d)
{
	for (const struct serv_export *o = list; o; o = o->next)
		if (o->reserved && o->disk.dev == d->dev && o->disk.ino == d->ino && o->disk.block_device == d->block_device)
			return o;
	return NULL;
}

/* Each device has a page cache of its own. A stale page would be read, and its write-back would undo the other's writes. */
static const struct serv_export *overlapping(const struct serv_export *list, const struct serv_export *x)
{
	for (const struct serv_export *o = list; o; o = o->next)
		if (o->reserved && serv_range_overlap(&o->range, &x->range) &&
			(o->spec.cached || x->spec.cached) && !(o->spec.readonly && x->spec.readonly))
			return o;
	return NULL;
}

/* The same disk under two names: what clients of one have in their caches the others change. */
static bool reserve_disk(struct serv_engine *e, struct serv_export *x, struct clu_buf *why)
{
	const struct serv_export *other;

	x->range = serv_range_of(&x->disk);
	(void)pthread_mutex_lock(&e->lock);
	if ((other = same_disk(e->exports, &x->disk)) != NULL)
		clu_buf_printf(why, "%s is exported already, as %s; import that one", x->spec.path, other->spec.name);
	else if ((other = same_disk(e->opening, &x->disk)) != NULL)
		clu_buf_printf(why, "%s is being opened for the export %s; wait for that one", x->spec.path, other->spec.name);
	else if ((other = overlapping(e->exports, x)) != NULL || (other = overlapping(e->opening, x)) != NULL)
		clu_buf_printf(why, "%s overlaps the export %s (%s), so a cache would hide writes; remove that export first",
			x->spec.path, other->spec.name, other->spec.path);
	x->reserved = !other;
	(void)pthread_mutex_unlock(&e->lock);
	return x->reserved;
}

static int no_thread(const struct serv_export *x, struct clu_buf *why)
{
	clu_buf_printf(why, "%s: no thread can be started for it; raise gnbd_serv's limit of tasks, files or memory", x->spec.path);
	return -EAGAIN;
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

static int claim_disk(struct serv_engine *e, struct serv_export *x, struct clu_buf *why)
{
	int r;

	if (!reserve_disk(e, x, why))
		return -EBUSY;
	x->open.volume_error = serv_identity(&x->disk, &x->facts);
	serv_identity_mirror(&x->disk, &x->spec, &x->facts);
	memcpy(x->facts.uid, x->spec.uid, sizeof(x->facts.uid));
	r = serv_cache_lock(&x->cache, &x->spec, &x->facts, why);
	if (!r)
		r = serv_cache_claim_range(&x->cache, &x->range, x->spec.path, why);
	return r ? r : serv_claim(&x->disk, x->spec.path, x->spec.cached, why);
}

static int open_export(struct serv_engine *e, struct serv_export *x, struct clu_buf *why)
{
	int r = check_allow(&x->spec, why);

	if (!r)
		r = serv_disk_open(x->spec.path, x->spec.readonly, !x->spec.cached, &x->disk, why);
	if (!r)
		r = claim_disk(e, x, why);
	if (!r && !(x->pool = serv_pool_new(&x->cache)))
		r = no_thread(x, why);
	if (!r && !x->spec.readonly && !(x->barrier = serv_barrier_get(&x->range)))
		r = no_thread(x, why);
	return r ? r : serv_cache_open(&x->cache, &x->spec, &x->facts, why);
}

static void *open_main(void *data)
{
	struct serv_export *x = data;
	struct serv_engine *e = x->e;

	x->open.result = open_export(e, x, &x->open.why);
	if (x->open.result < 0) {
		serv_pool_free(x->pool);
		serv_export_close_disk(x);
	} else {
		x->open.file_changed = serv_file_open(&x->file, &x->disk, &x->facts);
	}
	(void)pthread_mutex_lock(&e->lock);
	x->open.done = true;
	(void)pthread_cond_signal(&e->gone);
	(void)eventfd_write(e->event, 1);
	(void)pthread_mutex_unlock(&e->lock);
	return NULL;
}

/* ---- the loop's thread, with the lock held ---- */

static void log_cache(const struct serv_export *x)
{
	const struct gnbd_spec *spec = &x->spec;
	const bool failed = x->cache.earlier == SERV_EARLIER_FAILED;

	if (x->cache.record_error)
		clu_log(CLU_WARNING,
			"%s: %s cannot be stored (%s), so imports with unflushed writes may fail, now or at a restart; make room "
			"there",
			spec->name, x->cache.record, strerror(-x->cache.record_error));
	if (x->cache.status_error)
		clu_log(CLU_WARNING,
			"%s: %s cannot be created (%s), so a client may miss a write error if the export ends; make room "
			"there, and export the disk again",
			spec->name, x->cache.status_path, strerror(-x->cache.status_error));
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

static void log_unwatched(const struct serv_export *x)
{
	if (x->open.volume_error)
		clu_log(CLU_WARNING,
			"%s: the btrfs subvolume of %s cannot be identified (%s), so a snapshot would pass as the same disk; "
			"remove the imports before you export one",
			x->spec.name, x->spec.path, strerror(-x->open.volume_error));
	if (!x->disk.block_device && !x->disk.local_file)
		clu_log(CLU_WARNING,
			"%s: a copy over %s would go unnoticed. That check needs ext4, XFS, btrfs, tmpfs or overlayfs, and "
			"CAP_FOWNER for another user's file; remove the imports before you change the file",
			x->spec.name, x->spec.path);
}

static void list_export(struct serv_engine *e, struct serv_export *x)
{
	log_cache(x);
	log_unwatched(x);
	if (x->open.file_changed)
		serv_export_say(x, GNBD_SAID_CHANGED, 0);
	if (x->open.before_drain) /* an earlier server's writes are no change */
		serv_file_in_use(&x->file, !e->drained);
	serv_export_check(x);
	x->next = e->exports;
	e->exports = x;
	serv_say(e, GNBD_SAID_OPENED, x->open.id, 0, &x->disk.size, sizeof(x->disk.size));
}

static void refuse_export(struct serv_engine *e, struct serv_export *x)
{
	serv_say(e, GNBD_SAID_OPENED, x->open.id, x->open.result, clu_buf_text(&x->open.why), x->open.why.len + 1);
	clu_buf_free(&x->open.why);
	free(x);
}

bool serv_open_finish(struct serv_engine *e)
{
	for (struct serv_export **at = &e->opening, *x; (x = *at) != NULL;) {
		if (!x->open.done) {
			at = &x->next;
			continue;
		}
		*at = x->next;
		if (x->open.result < 0)
			refuse_export(e, x);
		else
			list_export(e, x);
	}
	return e->opening;
}

void serv_export_open(struct serv_engine *e, uint64_t id, const struct gnbd_spec *spec)
{
	struct serv_export *x = calloc(1, sizeof(*x));

	if (!x) {
		serv_say(e, GNBD_SAID_OPENED, id, -ENOMEM, NULL, 0);
		return;
	}
	x->spec = *spec;
	x->e = e;
	x->disk.fd = -1;
	x->serial = ++e->last_serial;
	x->open = (struct serv_opening){ .id = id, .before_drain = !e->drained, .why = CLU_BUF_INIT };
	(void)pthread_mutex_init(&x->watch.lock, NULL);
	serv_cache_init(&x->cache, &x->disk);
	if (gnbd_thread_start(open_main, x, NULL) < 0) {
		x->open.result = no_thread(x, &x->open.why);
		refuse_export(e, x);
		return;
	}
	x->next = e->opening;
	e->opening = x;
}
