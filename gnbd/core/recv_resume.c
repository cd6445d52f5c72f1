/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "recv_resume.h"

#include <string.h>

/* One server's fences are told apart exactly. Another server's can only be compared by the clocks of both. */
static bool was_fenced(const struct recv_origin *was, const struct recv_origin *now)
{
	if (!now->fenced_us || !was->since_us)
		return false;
	return strcmp(was->server, now->server) ? now->fenced_us > was->since_us : now->fenced_us != was->fenced_us;
}

/* A file has the same id in a snapshot of its file system. Two servers may know one volume by different ids. */
static bool other_volume(const struct recv_origin *was, const struct recv_origin *now)
{
	const struct gnbd_disk_facts *a = &was->disk, *b = &now->disk;
	const bool same_server = !strcmp(a->boot, b->boot) || (*was->server && !strcmp(was->server, now->server));

	return same_server && *a->volume && *b->volume && strcmp(a->volume, b->volume);
}

static bool same_disk(const struct recv_origin *was, const struct recv_origin *now)
{
	const struct gnbd_disk_facts *a = &was->disk, *b = &now->disk;

	if (*a->mirror && !strcmp(a->mirror, b->mirror))
		return now->size >= was->size;
	if (a->lineage && b->lineage && strcmp(a->mirror, b->mirror))
		return false;
	/* A disk may have grown. Without an id, though, the size is what tells it from another. */
	if (now->size < was->size || (now->size > was->size && !(*a->disk_id && *b->disk_id) && !(*a->uid && *b->uid)))
		return false;
	if (other_volume(was, now))
		return false;
	if (!*b->attachment) /* the server does not tell */
		return true;
	if (*a->uid && *b->uid) {
		if (strcmp(a->uid, b->uid))
			return false;
		/* Two servers may know one disk by different ids: the administrator's id decides between them. */
		if (strcmp(was->server, now->server))
			return true;
	}
	if (!*a->attachment)
		return true;
	if (*a->disk_id || *b->disk_id)
		return !strcmp(a->disk_id, b->disk_id);
	return strcmp(a->boot, b->boot) || !strcmp(a->attachment, b->attachment);
}

/* To a server, the writes through another server are changes too. So only the count of the import's last server matters. */
bool recv_file_changed(uint64_t record, uint64_t changes, const struct gnbd_disk_facts *now)
{
	return record && record == now->file_record && changes != now->file_changes;
}

enum recv_verdict recv_resume(struct recv_origin *origin, const struct recv_offer *offer, bool dirty)
{
	const uint64_t since_us = origin->since_us;
	const struct gnbd_disk_facts was = origin->disk;

	if (offer->fenced || was_fenced(origin, &offer->origin))
		return RECV_FENCED;
	if (recv_file_changed(origin->disk.file_record, origin->disk.file_changes, &offer->origin.disk))
		return RECV_FILE_CHANGED;
	if (!offer->exported)
		return RECV_NOT_EXPORTED;
	if (was.lineage && offer->origin.disk.lineage && was.lineage != offer->origin.disk.lineage)
		return RECV_LOSS_ACCEPTED;
	if (!same_disk(origin, &offer->origin))
		return RECV_OTHER_DISK;
	if (dirty && origin->disk.epoch != offer->origin.disk.epoch)
		return RECV_CACHE_LOST;
	if (*offer->origin.disk.attachment)
		*origin = offer->origin;
	if (was.lineage && !origin->disk.lineage) { /* an export by hand, or of release 1.0.0, must not hide a later loss */
		origin->disk.lineage = was.lineage;
		memcpy(origin->disk.mirror, was.mirror, sizeof(was.mirror));
	}
	origin->disk.epoch = offer->origin.disk.epoch;
	origin->disk.file_record = offer->origin.disk.file_record;
	origin->size = offer->origin.size;
	if (since_us)
		origin->since_us = since_us;
	return RECV_RESUME;
}
