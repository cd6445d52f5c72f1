/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_cache.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"
#include "serv_identity.h"
#include "serv_sysfs.h"

#define CLOSED "closed"
#define RECORD_MAX 128u

/* ---- the record: "EPOCH ATTACHMENT" while the export is open, "EPOCH closed" when its cache is on the disk ---- */

static int store(const struct serv_cache *c, unsigned losses, const char *state)
{
	char text[RECORD_MAX];
	int len = snprintf(text, sizeof(text), "%" PRIu64 " %s\n", serv_cache_epoch(c, losses), state);

	return clu_store_write(c->record, text, (size_t)len, 0600);
}

/* 0: the record is missing or damaged, or the cache that it speaks of has gone. *ret_open: it names this attachment. */
static uint64_t inherit_epoch(struct serv_cache *c, bool *ret_open)
{
	struct clu_buf text = CLU_BUF_INIT;
	char state[RECORD_MAX] = "";
	uint64_t epoch = 0;

	if (clu_store_read(c->record, RECORD_MAX, &text) < 0 ||
		sscanf(clu_buf_text(&text), "%" SCNu64 " %127s", &epoch, state) != 2)
		epoch = 0;
	else if (strcmp(state, CLOSED))
		epoch = !strcmp(state, c->attachment) ? atomic_load(&c->status->epoch) : 0;
	*ret_open = *state && !strcmp(state, c->attachment);
	clu_buf_free(&text);
	return epoch;
}

/* ---- the status file ---- */

static bool needs_epoch(const struct gnbd_spec *spec)
{
	return spec->cached && !spec->readonly;
}

static void status_path(const struct gnbd_disk_facts *facts, const char *attachment, char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/gnbd_serv.cache-%s%s%s", clu_path(CLU_PATH_RUN), attachment, facts->disk_id, facts->volume);
}

/* 0 or negative errno. */
static int map_status(struct serv_cache *c, bool create)
{
	struct serv_status *s;
	int r;

	c->status_fd = open(c->status_path, O_RDWR | (create ? O_CREAT : 0) | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (c->status_fd < 0)
		return errno == ENOENT && !create ? 0 : -errno;
	if (flock(c->status_fd, LOCK_EX | LOCK_NB) < 0)
		return errno == EWOULDBLOCK ? -EINPROGRESS : -errno;
	if (access(c->status_path, F_OK) < 0) /* its last holder has just removed it */
		return -EINPROGRESS;
	r = -posix_fallocate(c->status_fd, 0, sizeof(*s));
	if (r < 0) {
		if (lseek(c->status_fd, 0, SEEK_END) == 0) /* it would keep an uncached export out */
			(void)unlink(c->status_path);
		return r;
	}
	s = serv_status_map(c->status_fd);
	if (!s)
		return -errno;
	c->status = s;
	return 0;
}

/* Ends the epoch of an export that was not closed, unless its gnbd_flush has written everything back. */
static void inherit_loss(struct serv_cache *c)
{
	struct serv_status *s = c->status;

	if (!atomic_load(&s->dirty) && !atomic_load(&s->in_doubt) && !atomic_load(&s->gone))
		return;
	c->earlier = atomic_load(&s->dirty) ? SERV_EARLIER_UNKNOWN : SERV_EARLIER_FAILED;
	atomic_store(&s->epoch, 0);
	atomic_store(&s->lost_pages, true);
	gnbd_writers_loss(&s->writers);
	atomic_store(&s->in_doubt, false);
	atomic_store(&s->gone, false);
	atomic_store(&s->dirty, false);
}

/* A disk that was attached anew, as by lvchange -an and -ay, has another status file, but the same clients. */
static void inherit_writers(struct serv_cache *c, const struct gnbd_disk_facts *facts)
{
	char pattern[PATH_MAX];
	glob_t found = { 0 };

	status_path(facts, "*", pattern);
	if (*facts->disk_id)
		(void)glob(pattern, GLOB_NOSORT, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		struct serv_cache old;

		serv_cache_init(&old, c->disk);
		snprintf(old.status_path, sizeof(old.status_path), "%s", found.gl_pathv[i]);
		if (!map_status(&old, false)) { /* that of an open export is locked */
			inherit_loss(&old);
			gnbd_writers_move_lost(&c->status->writers, &old.status->writers);
		}
		serv_cache_unlock(&old);
	}
	globfree(&found);
}

int serv_cache_lock(struct serv_cache *c, const struct gnbd_spec *spec, const struct gnbd_disk_facts *facts, struct clu_buf *why)
{
	int r;

	status_path(facts, facts->attachment, c->status_path);
	r = map_status(c, !spec->readonly);
	if (r < 0 && r != -EINPROGRESS && !spec->cached) { /* a full RUN must not stop a failover */
		c->status_error = r;
		serv_cache_unlock(c);
		r = map_status(c, false);
	}
	if (r == -EINPROGRESS)
		clu_buf_printf(why, "%s: its last export is still writing back; try again, and if this lasts, see why the disk hangs",
			spec->path);
	else if (r < 0)
		clu_buf_printf(why, "%s cannot be used (%s), so lost writes could go unnoticed; check the room in that folder, "
				    "and gnbd_serv's limits",
			c->status_path, strerror(-r));
	return r;
}

/* Its server and its gnbd_flush were killed. The kernel keeps the dirty pages while another program has the device open. */
static bool flush_abandoned_device(dev_t device)
{
	const int fd = serv_sysfs_open(device);

	if (fd < 0)
		return fd == -ENXIO;
	(void)fsync(fd); /* a page that fails is not written again, and that export counts as lost already */
	close(fd);
	return true;
}

static bool writes_back_to(const char *status_file, const struct serv_range *range)
{
	const int fd = open(status_file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	struct serv_status s;
	bool overlaps, writes;
	ssize_t n;

	if (fd < 0)
		return errno != ENOENT;
	/* A short file is just being made. One that cannot be read may name any range. */
	n = read(fd, &s, sizeof(s));
	overlaps = n == sizeof(s) && atomic_load(&s.dirty) && serv_range_overlap(&s.range, range);
	writes = (n < 0 || overlaps) && flock(fd, LOCK_SH | LOCK_NB) < 0;
	close(fd);
	return writes || (overlaps && s.device && !flush_abandoned_device(s.device));
}

static int folder_is_unreadable(const char *path, int error)
{
	return error != ENOENT;
}

int serv_cache_claim_range(struct serv_cache *c, const struct serv_range *range, const char *path, struct clu_buf *why)
{
	char pattern[PATH_MAX];
	glob_t found = { 0 };
	bool busy;
	int r;

	c->status->range = *range;
	c->status->device = c->disk->block_device ? c->disk->dev : 0;
	status_path(&(struct gnbd_disk_facts){ 0 }, "*", pattern);
	r = glob(pattern, GLOB_NOSORT, folder_is_unreadable, &found);
	busy = r && r != GLOB_NOMATCH;
	for (size_t i = 0; i < found.gl_pathc && !busy; i++)
		busy = strcmp(found.gl_pathv[i], c->status_path) && writes_back_to(found.gl_pathv[i], range);
	globfree(&found);
	if (busy)
		clu_buf_printf(why, "%s: an export that overlaps it may still be writing back; if this lasts, see why the disk hangs",
			path);
	return busy ? -EINPROGRESS : 0;
}

void serv_cache_unlock(struct serv_cache *c)
{
	if (c->status != &c->own_status) {
		if (!atomic_load(&c->status->epoch) && !atomic_load(&c->status->lost_pages) &&
			!gnbd_writers_any_lost(&c->status->writers))
			(void)unlink(c->status_path);
		(void)munmap(c->status, sizeof(*c->status));
	}
	c->status = &c->own_status;
	if (c->status_fd < 0)
		return;
	/* Not by close() alone: a gnbd_flush that is just starting has a copy of every descriptor. */
	(void)flock(c->status_fd, LOCK_UN);
	close(c->status_fd);
	c->status_fd = -1;
}

/* ---- the cache ---- */

static bool has_flusher(const struct serv_cache *c)
{
	return c->witness >= 0 && !c->disk->in_memory;
}

void serv_cache_init(struct serv_cache *c, const struct serv_disk *d)
{
	*c = (struct serv_cache){ .disk = d, .witness = -1, .status_fd = -1, .generation = 1, .lock = PTHREAD_MUTEX_INITIALIZER };
	c->status = &c->own_status;
}

int serv_cache_open(struct serv_cache *c, const struct gnbd_spec *spec, const struct gnbd_disk_facts *facts, struct clu_buf *why)
{
	const struct serv_disk *d = c->disk;
	bool recorded;

	memcpy(c->attachment, facts->attachment, sizeof(c->attachment));
	inherit_loss(c);
	if (!spec->readonly)
		inherit_writers(c, facts);
	gnbd_writers_open(&c->status->writers);
	if (!needs_epoch(spec))
		return 0;
	c->witness = serv_disk_reopen(d, O_RDONLY);
	if (c->witness < 0) {
		clu_buf_printf(why, "%s: cannot be opened a second time (%s)", spec->path, strerror(-c->witness));
		return c->witness;
	}
	serv_identity_record(facts, spec->name, "", c->record);
	c->first_epoch = inherit_epoch(c, &recorded);
	if (!c->first_epoch)
		c->first_epoch = serv_identity_random();
	/* The old record may say "closed" still: an epoch that is stored nowhere cannot be taken for one that survived. */
	c->record_error = store(c, 0, c->attachment);
	if (c->record_error && !recorded)
		c->first_epoch = serv_identity_random();
	atomic_store(&c->status->epoch, c->first_epoch);
	atomic_store(&c->status->size, d->size);
	if (has_flusher(c)) {
		atomic_store(&c->status->dirty, true);
		c->flusher = (struct serv_flusher){ .name = spec->name, .disk = d->fd, .status_fd = c->status_fd, .socket = -1 };
		c->flusher_error = serv_flusher_start(&c->flusher);
	}
	return 0;
}

static void update_writers(struct serv_cache *c, void (*event)(struct gnbd_writers *t))
{
	(void)pthread_mutex_lock(&c->lock);
	event(&c->status->writers);
	atomic_fetch_add(&c->generation, 1);
	(void)pthread_mutex_unlock(&c->lock);
}

static void mark_gone(struct serv_cache *c)
{
	if (c->witness >= 0)
		atomic_store(&c->status->gone, true);
	atomic_store(&c->gone, true);
}

int serv_cache_flush(struct serv_cache *c)
{
	int r;

	if (c->disk->loop.end) /* the write-back could make its truncated file long again */
		(void)serv_cache_disk_gone(c);
	update_writers(c, gnbd_writers_flush_begins);
	if (has_flusher(c))
		r = serv_flusher_flush(&c->flusher, c->status);
	else
		r = fdatasync(c->disk->fd) < 0 ? -errno : 0;
	if (serv_disk_subvolume_deleted(c->disk))
		mark_gone(c);
	if (r < 0)
		(void)serv_cache_losses(c, true);
	else if (!serv_cache_disk_gone(c))
		update_writers(c, gnbd_writers_flushed);
	atomic_store(&c->status->in_doubt, false);
	return r;
}

static void release(struct serv_cache *c)
{
	if (has_flusher(c))
		serv_flusher_stop(&c->flusher);
	close(c->witness);
	c->witness = -1;
}

/* That drops dirty pages without an error. A file that was only deleted still takes a flush. */
static bool shrank(const struct serv_cache *c)
{
	return atomic_load(&c->truncated) || (c->disk->block_device && atomic_load(&c->gone)) ||
	       lseek(c->disk->fd, 0, SEEK_END) < (off_t)c->disk->size;
}

int serv_cache_close(struct serv_cache *c)
{
	int r;

	if (c->witness < 0)
		return 0;
	r = serv_cache_flush(c);
	if (!r && gnbd_writers_unflushed(&c->status->writers) && shrank(c))
		r = -ENXIO;
	(void)serv_cache_losses(c, r == -ENXIO);
	if (!r && gnbd_writers_close_fails(&c->status->writers))
		r = -EIO;
	serv_cache_drop_lost_pages(c);
	/* Without this record the next boot starts a new epoch, which is safe. */
	if (serv_cache_disk_gone(c)) {
		(void)unlink(c->record);
		atomic_store(&c->status->epoch, 0);
		atomic_store(&c->status->gone, false);
	} else if (store(c, atomic_load(&c->losses), CLOSED) >= 0) {
		atomic_store(&c->status->epoch, 0);
	}
	atomic_store(&c->status->dirty, false); /* last: until here gnbd_flush stands in for a killed server */
	release(c);
	return r;
}

/* Consumes the error for this descriptor. The range lies beyond the end of the disk, so the call waits for no page. */
static bool write_back_failed(const struct serv_cache *c, int fd)
{
	return sync_file_range(fd, (off_t)c->disk->size + (1 << 30), 1, SYNC_FILE_RANGE_WAIT_BEFORE) < 0 &&
	       errno != ENOSYS && errno != EINVAL && errno != ESPIPE;
}

/* With the lock held. */
static void count_loss(struct serv_cache *c)
{
	unsigned losses;

	gnbd_writers_loss(&c->status->writers);
	atomic_fetch_add(&c->generation, 1);
	losses = atomic_fetch_add(&c->losses, 1) + 1;
	atomic_store(&c->status->epoch, serv_cache_epoch(c, losses));
	atomic_store(&c->status->lost_pages, true);
	/* Left to the next flush, the error would count twice, and fail imports that were made after the loss. */
	if (c->witness >= 0)
		(void)write_back_failed(c, c->disk->fd);
}

unsigned serv_cache_losses(struct serv_cache *c, bool flush_failed)
{
	unsigned losses;

	if (c->witness < 0 && !flush_failed)
		return atomic_load(&c->losses);
	(void)pthread_mutex_lock(&c->lock);
	if ((c->witness >= 0 && write_back_failed(c, c->witness)) || flush_failed)
		count_loss(c);
	losses = atomic_load(&c->losses);
	(void)pthread_mutex_unlock(&c->lock);
	return losses;
}

void serv_cache_wrote(struct serv_cache *c, uint64_t client, unsigned losses, uint64_t *generation)
{
	if (*generation == atomic_load(&c->generation))
		return;
	(void)pthread_mutex_lock(&c->lock);
	gnbd_writers_wrote(&c->status->writers, client, losses != atomic_load(&c->losses));
	*generation = atomic_load(&c->generation);
	(void)pthread_mutex_unlock(&c->lock);
}

bool serv_cache_untold(struct serv_cache *c, uint64_t client)
{
	bool untold;

	(void)pthread_mutex_lock(&c->lock);
	untold = gnbd_writers_untold(&c->status->writers, client);
	(void)pthread_mutex_unlock(&c->lock);
	return untold;
}

void serv_cache_told(struct serv_cache *c, uint64_t client)
{
	(void)pthread_mutex_lock(&c->lock);
	gnbd_writers_told(&c->status->writers, client);
	(void)pthread_mutex_unlock(&c->lock);
}

bool serv_cache_flush_fails(struct serv_cache *c, uint64_t client)
{
	bool fails;

	(void)pthread_mutex_lock(&c->lock);
	fails = gnbd_writers_flush_fails(&c->status->writers, client);
	(void)pthread_mutex_unlock(&c->lock);
	return fails;
}

void serv_cache_closing(struct serv_cache *c, bool closing)
{
	(void)pthread_mutex_lock(&c->lock);
	gnbd_writers_closing(&c->status->writers, closing);
	(void)pthread_mutex_unlock(&c->lock);
}

void serv_cache_drop_lost_pages(struct serv_cache *c)
{
	/* Each time: the kernel skips a page that another program maps, and does not say so. */
	if (!c->disk->direct && atomic_load(&c->status->lost_pages))
		(void)posix_fadvise(c->disk->fd, 0, 0, POSIX_FADV_DONTNEED);
}

uint64_t serv_cache_epoch(const struct serv_cache *c, unsigned losses)
{
	return c->witness < 0 ? 0 : c->first_epoch + losses;
}

static bool file_too_short(const struct serv_disk *d)
{
	return d->block_device ? serv_loop_truncated(&d->loop) : (uint64_t)lseek(d->fd, 0, SEEK_END) < d->size;
}

bool serv_cache_disk_gone(struct serv_cache *c)
{
	if (!atomic_load_explicit(&c->gone, memory_order_relaxed) && (atomic_load(&c->truncated) || serv_disk_gone(c->disk))) {
		if (file_too_short(c->disk))
			atomic_store(&c->truncated, true);
		mark_gone(c);
	}
	return atomic_load_explicit(&c->gone, memory_order_relaxed);
}
