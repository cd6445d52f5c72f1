/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether an export still has every write that it acknowledged (S8).
 *
 * The cache epoch is a number that changes whenever such a write may be lost: after a write-back error, and after the machine
 * went down with the export open. It is kept in files, so neither a restart of gnbd_serv nor an orderly reboot changes it.
 * Only a cached, writable export has one. Any thread may call the functions between open and close.
 */
#ifndef SERV_CACHE_H
#define SERV_CACHE_H

#include <pthread.h>
#include <stdatomic.h>

#include "gnbd_core.h"
#include "serv_disk.h"
#include "serv_flush.h"

/* How the disk's last cached export ended. */
enum serv_earlier {
	SERV_EARLIER_FLUSHED, /* or there was none */
	SERV_EARLIER_FAILED, /* its server died, and a flush failed or the disk shrank */
	SERV_EARLIER_UNKNOWN, /* its server died, and no gnbd_flush has finished */
};

struct serv_cache {
	const struct serv_disk *disk;
	pthread_mutex_t lock;
	/*
	 * The kernel reports a write-back error once to each open file. All connections share the disk's descriptor, so one of
	 * them consumes it. This second descriptor is asked under the lock, and tells the others. -1: the export has no epoch.
	 */
	int witness;
	uint64_t first_epoch;
	atomic_uint losses; /* since the export was opened */
	_Atomic uint64_t generation; /* changes with each flush and each loss; never 0 */
	atomic_bool gone; /* the disk has vanished or shrunk; final */
	atomic_bool truncated; /* the file was too short, or a connection has lost its canary; it counts as gone */
	char attachment[GNBD_ID_MAX + 1];
	char record[PATH_MAX], status_path[PATH_MAX];
	int status_fd; /* holds the status file's lock; -1: there is no such file */
	struct serv_status *status; /* that file, or own_status */
	struct serv_status own_status;
	struct serv_flusher flusher; /* with an epoch, unless the disk is in memory */
	int record_error; /* negative errno: the record was not stored when the export opened */
	int status_error; /* negative errno: an uncached export runs without its status file */
	int flusher_error; /* negative errno: gnbd_flush did not start with the export */
	enum serv_earlier earlier;
};

void serv_cache_init(struct serv_cache *c, const struct serv_disk *d);
/*
 * Takes over the disk's status file; a writable export makes one. 0, or negative errno and the reason in why.
 * -EINPROGRESS: an earlier export is still writing its cache back.
 */
int serv_cache_lock(struct serv_cache *c, const struct gnbd_spec *spec, const struct gnbd_disk_facts *facts, struct clu_buf *why);
/* After the lock. -EINPROGRESS: the cache of another device is still being written to a part of the range. */
int serv_cache_claim_range(struct serv_cache *c, const struct serv_range *range, const char *path, struct clu_buf *why);
/* After the disk is closed, or any step has failed. */
void serv_cache_unlock(struct serv_cache *c);
/* After the lock. 0, or negative errno and the reason in why. spec must outlive the cache. */
int serv_cache_open(struct serv_cache *c, const struct gnbd_spec *spec, const struct gnbd_disk_facts *facts, struct clu_buf *why);
/* Flushes the disk, and counts a failure. One call at a time. 0 or negative errno. */
int serv_cache_flush(struct serv_cache *c);
/* Flushes likewise, which may take long. 0, or negative errno: acknowledged writes are lost. */
int serv_cache_close(struct serv_cache *c);

/* How many losses there were so far. flush_failed: the caller has seen one. */
unsigned serv_cache_losses(struct serv_cache *c, bool flush_failed);
/*
 * As gnbd_writers_wrote(), for a connection that came after so many losses. *generation belongs to the connection, and is 0 until
 * its first write. It spares all but one write between two flushes the lock.
 */
void serv_cache_wrote(struct serv_cache *c, uint64_t client, unsigned losses, uint64_t *generation);
/* As their namesakes in gnbd_writers.h. */
bool serv_cache_untold(struct serv_cache *c, uint64_t client);
void serv_cache_told(struct serv_cache *c, uint64_t client);
bool serv_cache_flush_fails(struct serv_cache *c, uint64_t client);
void serv_cache_closing(struct serv_cache *c, bool closing);
/* Before a new client reads: the kernel keeps a page that it could not write as if it were on the disk. May take long. */
void serv_cache_drop_lost_pages(struct serv_cache *c);
/* The epoch after so many losses; 0: the export has none. */
uint64_t serv_cache_epoch(const struct serv_cache *c, unsigned losses);
/* Asks the kernel. */
bool serv_cache_disk_gone(struct serv_cache *c);

#endif
