/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An exported file is watched by its timestamps without clients (serv_file.h), and by one canary with them (serv_canary.h).
 * Each watch starts before the other ends, so no truncation falls between them.
 *
 * The canary may wait for the disk. So it has a lock of its own, which is taken before the engine's.
 */
#include "config.h"

#include "serv_engine.h"

bool serv_watch_begin(struct serv_session *s)
{
	struct serv_export *x = s->export;
	bool unchanged;
	int r = 0;

	(void)pthread_mutex_lock(&x->watch.lock);
	x->watch.n_sessions++;
	if (!x->watch.canary.page)
		r = serv_canary_set(&x->watch.canary, &x->disk);
	if (r < 0 && serv_cache_disk_gone(&x->cache))
		r = 0;
	s->transmit.canary = x->watch.canary;
	(void)pthread_mutex_lock(&x->e->lock);
	if (r < 0)
		serv_export_say(x, GNBD_SAID_UNWATCHED, r);
	serv_export_check(x);
	serv_file_in_use(&x->file, true);
	unchanged = !s->knows_epoch || s->login_changes == x->file.changes;
	(void)pthread_mutex_unlock(&x->e->lock);
	(void)pthread_mutex_unlock(&x->watch.lock);
	return unchanged;
}

/* No client is left to read the new content as the old. So a truncation fails waiting imports, and not the export. */
static void retire_canary(struct serv_export *x)
{
	(void)pthread_mutex_lock(&x->e->lock);
	serv_file_in_use(&x->file, false);
	(void)pthread_mutex_unlock(&x->e->lock);
	if (!atomic_load(&x->cache.truncated) && serv_canary_lost(&x->watch.canary)) {
		(void)pthread_mutex_lock(&x->e->lock);
		serv_file_count_change(&x->file);
		serv_export_say(x, GNBD_SAID_CHANGED, 0);
		(void)pthread_mutex_unlock(&x->e->lock);
	}
	serv_canary_free(&x->watch.canary);
}

void serv_watch_end(struct serv_session *s)
{
	struct serv_export *x = s->export;

	(void)pthread_mutex_lock(&x->watch.lock);
	if (!--x->watch.n_sessions)
		retire_canary(x);
	(void)pthread_mutex_unlock(&x->watch.lock);
}
