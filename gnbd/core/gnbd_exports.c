/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "gnbd_priv.h"

#define OPEN_TURN_MS 250u
#define OPEN_WAIT_MS 45000u
#define OPEN_HUNG_MS 50000u /* gnbd_export waits longer */
#define RETRY_FIRST_MS 25u
#define RETRY_MAX_MS 800u

struct gnbd_export *gnbd_export_find(struct gnbd *g, const char *name)
{
	for (struct gnbd_export *e = g->exports; e; e = e->next)
		if (!strcmp(e->spec.name, name))
			return e;
	return NULL;
}

static struct gnbd_export *by_id(struct gnbd *g, uint64_t id)
{
	for (struct gnbd_export *e = g->exports; e; e = e->next)
		if (e->id == id)
			return e;
	return NULL;
}

static void forget(struct gnbd *g, struct gnbd_export *e)
{
	struct gnbd_export **at = &g->exports;

	while (*at != e)
		at = &(*at)->next;
	*at = e->next;
	g->n_exports--;
	free(e);
}

/* The name becomes /dev/gnbd/NAME on each client. */
static bool good_name(const char *name)
{
	if (!*name || !strcmp(name, ".") || !strcmp(name, ".."))
		return false;
	for (const unsigned char *p = (const unsigned char *)name; *p; p++)
		if (*p <= ' ' || *p == '/' || *p == 127)
			return false;
	return true;
}

static void queue_open(const struct gnbd *g, struct gnbd_export *e)
{
	e->state = GNBD_WAITING;
	e->retry_ms = CLU_NEVER;
	e->give_up_ms = g->now_ms + OPEN_WAIT_MS;
	e->hung_ms = g->now_ms + OPEN_HUNG_MS;
}

int gnbd_export_add(struct gnbd *g, const struct gnbd_spec *s, bool declared, uint64_t *ret_id, struct clu_buf *why)
{
	struct gnbd_export *e, **end = &g->exports;

	if (g->ending) {
		clu_buf_str(why, "gnbd_serv is stopping; start it again first");
		return -ESHUTDOWN;
	}
	if (!good_name(s->name)) {
		clu_buf_printf(why, "\"%s\" cannot be a name: it becomes a file in /dev/gnbd, so it is one word without "
				    "\"/\"",
			s->name);
		return -EINVAL;
	}
	if (s->cached && *s->uid) {
		clu_buf_str(why, "a cached export has no unique id: with it clients would reach the disk through several "
				 "servers, whose "
				 "caches know nothing of each other; leave out -c");
		return -EINVAL;
	}
	if (gnbd_export_find(g, s->name)) {
		clu_buf_printf(why, "there is an export %s already; remove it first: gnbd_export -r %s", s->name, s->name);
		return -EBUSY;
	}
	if (g->n_exports >= GNBD_MAX_EXPORTS) {
		clu_buf_printf(why, "there are %u exports, and no room for more", g->n_exports);
		return -ENOSPC;
	}
	e = calloc(1, sizeof(*e));
	if (!e)
		return -ENOMEM;
	e->spec = *s;
	e->declared = declared;
	queue_open(g, e);
	while (*end)
		end = &(*end)->next;
	*end = e;
	g->n_exports++;
	e->id = *ret_id = ++g->id;
	return 0;
}

static void open_export(struct gnbd_export *e, struct clu_out *out)
{
	e->state = GNBD_OPENING;
	e->retry_ms = CLU_NEVER;
	clu_out_device(out, GNBD_ASK_OPEN, e->id, &e->spec, sizeof(e->spec));
}

/*
 * Exports open one by one, so that the first of two with the same disk gets it. When one is late, all that wait open at once:
 * many hung disks then cost no more time than one.
 */
void gnbd_exports_open(struct gnbd *g, struct clu_out *out)
{
	const bool late = g->turn_id && g->now_ms >= g->turn_end_ms;

	if (late)
		g->turn_id = 0;
	for (struct gnbd_export *e = g->exports; e && !g->turn_id && !g->ending; e = e->next) {
		if (e->state != GNBD_WAITING || e->retry_ms != CLU_NEVER)
			continue;
		open_export(e, out);
		g->turn_id = late ? 0 : e->id;
		g->turn_end_ms = g->now_ms + OPEN_TURN_MS;
	}
}

void gnbd_export_close(struct gnbd *g, struct gnbd_export *e, bool cut, struct clu_out *out)
{
	struct gnbd_close c = { .cut = cut, .resize = e->resizing };

	gnbd_copy(c.name, sizeof(c.name), e->spec.name);
	e->state = GNBD_CLOSING;
	e->retry_ms = CLU_NEVER;
	e->id = gnbd_ask(g, out, GNBD_ASK_CLOSE, &c, sizeof(c));
}

static void wait_for_disk(struct gnbd *g, struct gnbd_export *e, struct clu_out *out)
{
	if (!e->pause_ms) {
		clu_out_note(out, CLU_NOTICE, "gnbd.export", e->spec.name, "", "",
			"waits until the cache of the disk's last export is written back", NULL);
		e->pause_ms = RETRY_FIRST_MS;
	} else if (e->pause_ms < RETRY_MAX_MS) {
		e->pause_ms *= 2;
	}
	e->state = GNBD_WAITING;
	e->retry_ms = g->now_ms + e->pause_ms;
}

void gnbd_export_cancel(struct gnbd *g, struct gnbd_export *e, struct clu_out *out)
{
	gnbd_tell(g, e->id, -ECANCELED, "the export was removed while it waited for its disk", out);
	clu_out_note(out, CLU_NOTICE, "gnbd.export", e->spec.name, "waiting", "removed", e->spec.path, NULL);
	forget(g, e);
}

void gnbd_export_abandon(struct gnbd *g, struct gnbd_export *e, int error, const char *why, struct clu_out *out)
{
	e->abandoned = true;
	gnbd_tell(g, e->id, error, why, out);
}

static void open_hangs(struct gnbd *g, struct gnbd_export *e, struct clu_out *out)
{
	static const char why[] = "opening it takes too long, so it is not exported; see whether its disk, the file of a loop "
				  "device or the state directory hangs";

	e->hung_ms = CLU_NEVER;
	clu_out_note(out, CLU_ERR, "gnbd.export", e->spec.name, "", "", why, NULL);
	if (!e->declared)
		gnbd_export_abandon(g, e, -EBUSY, why, out);
}

void gnbd_exports_timer(struct gnbd *g, struct clu_out *out)
{
	for (struct gnbd_export *e = g->exports; e; e = e->next) {
		if (e->state == GNBD_OPENING && g->now_ms >= e->hung_ms)
			open_hangs(g, e, out);
		if (g->now_ms < e->retry_ms)
			continue;
		if (e->state == GNBD_CLOSING)
			gnbd_export_close(g, e, true, out);
		else
			open_export(e, out);
	}
}

uint64_t gnbd_exports_deadline(const struct gnbd *g)
{
	uint64_t first = g->turn_id ? g->turn_end_ms : CLU_NEVER;

	for (const struct gnbd_export *e = g->exports; e; e = e->next) {
		if (e->retry_ms < first)
			first = e->retry_ms;
		if (e->state == GNBD_OPENING && e->hung_ms < first)
			first = e->hung_ms;
	}
	return first;
}

void gnbd_export_opened(struct gnbd *g, const struct clu_device *d, struct clu_out *out)
{
	struct gnbd_export *e = by_id(g, d->id);
	const char *why = d->result < 0 && d->len ? d->data : "";

	if (!e)
		return;
	if (g->turn_id == e->id)
		g->turn_id = 0;
	if (d->result == -EINPROGRESS && g->now_ms < e->give_up_ms && !e->abandoned) {
		wait_for_disk(g, e, out);
		return;
	}
	if (d->result < 0) {
		gnbd_tell(g, d->id, d->result == -EINPROGRESS ? -EBUSY : d->result, why, out);
		clu_out_note(out, e->declared ? CLU_ERR : CLU_INFO, "gnbd.export", e->spec.name, "opening", "refused", why, NULL);
		if (e->declared)
			gnbd_conf_missing(g);
		forget(g, e);
		return;
	}
	memcpy(&e->size, d->data, sizeof(e->size));
	if (e->abandoned) {
		gnbd_export_close(g, e, true, out);
		return;
	}
	e->state = GNBD_UP;
	(void)gnbd_ask(g, out, GNBD_ASK_PUBLISH, e->spec.name, strlen(e->spec.name) + 1);
	gnbd_tell(g, d->id, 0, "", out);
	clu_out_note(out, CLU_NOTICE, "gnbd.export", e->spec.name, "", "exported", e->spec.path,
		"bytes=%llu cached=%d readonly=%d",
		(unsigned long long)e->size, e->spec.cached, e->spec.readonly);
}

void gnbd_export_closed(struct gnbd *g, const struct clu_device *d, struct clu_out *out)
{
	struct gnbd_export *e = by_id(g, d->id);
	bool declared, reopen;

	if (!e)
		return;
	reopen = e->resizing && !d->result && !e->gone;
	if (e->resizing && !d->result && e->gone)
		gnbd_tell(g, d->id, -ENXIO, "its disk is gone or was truncated, so the export is removed; check the data", out);
	e->resizing = false;
	if (reopen) {
		queue_open(g, e);
		return;
	}
	if (d->result > 0) {
		static const char lost[] = "the export is removed, but its cache could not be written to the disk: acknowledged "
					   "writes are lost; check the disk and the file system on it";

		clu_out_note(out, CLU_ERR, "gnbd.export", e->spec.name, "", "", lost, "error=%d", d->result);
		gnbd_tell(g, d->id, -EIO, lost, out);
	}
	gnbd_tell(g, d->id, d->result, d->result < 0 && d->len ? d->data : "", out);
	if (d->result < 0) {
		if (e->abandoned)
			e->retry_ms = g->now_ms + RETRY_MAX_MS;
		else
			e->state = GNBD_UP;
		return;
	}
	clu_out_note(out, CLU_NOTICE, "gnbd.export", e->spec.name, "exported", "removed", e->spec.path, NULL);
	gnbd_stop_linger(g, e);
	declared = (e->declared || e->outdated) && !g->ending;
	forget(g, e);
	if (declared) /* perhaps to be exported in another way */
		gnbd_conf_apply(g, out);
}
