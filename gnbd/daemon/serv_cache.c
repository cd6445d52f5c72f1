/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_cache.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"
#include "serv_flush.h"
#include "serv_identity.h"

#define CLOSED "closed"
#define UNTRACKED "untracked" /* in place of the attachment: no status file has the current epoch */
#define RECORD_MAX 128u

/* ---- the record: "EPOCH ATTACHMENT" while the export is open, "EPOCH closed" when its cache is on the disk ---- */

static int store(const struct serv_cache *c, unsigned losses, const char *state)
{
	char text[RECORD_MAX];
	int len = snprintf(text, sizeof(text), "%" PRIu64 " %s\n", serv_cache_epoch(c, losses), state);

	return clu_store_write(c->record, text, (size_t)len, 0600);
}

/* 0: the record is missing or damaged, or the cache that it speaks of has gone. */
static uint64_t surviving_epoch(const struct serv_cache *c)
{
	struct clu_buf text = CLU_BUF_INIT;
	char state[RECORD_MAX];
	uint64_t epoch = 0;

	if (clu_store_read(c->record, RECORD_MAX, &text) < 0 ||
		sscanf(clu_buf_text(&text), "%" SCNu64 " %127s", &epoch, state) != 2)
		epoch = 0;
	else if (strcmp(state, CLOSED))
		epoch = strcmp(state, c->attachment) || c->opened_in_doubt ? 0 : atomic_load(&c->status->epoch);
	clu_buf_free(&text);
	return epoch;
}

static uint64_t new_epoch(void)
{
	uint64_t n = 0;

	while (getrandom(&n, sizeof(n), 0) < 0 && errno == EINTR)
		;
	return n >> 1 | 1;
}

static struct serv_cache_status *map_status(struct serv_cache *c, int create)
{
	void *map = MAP_FAILED;
	int fd;

	fd = open(c->status_path, O_RDWR | create | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd >= 0) {
		if (!posix_fallocate(fd, 0, sizeof(*c->status)))
			map = mmap(NULL, sizeof(*c->status), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
		close(fd);
	}
	return map == MAP_FAILED ? NULL : map;
}

/* An export without an epoch would consume a write-back error of a killed server's cache, and record nothing. */
static void end_earlier_epoch(struct serv_cache *c)
{
	struct serv_cache_status *earlier = map_status(c, 0);

	if (!earlier)
		return;
	atomic_store(&earlier->epoch, 0);
	atomic_store(&earlier->lost_pages, true);
	(void)munmap(earlier, sizeof(*earlier));
	c->suspect_pages = !c->disk->direct;
}

int serv_cache_open(struct serv_cache *c, const struct serv_disk *d, const struct gnbd_spec *spec,
	const struct gnbd_disk_facts *facts, struct clu_buf *why)
{
	char key[GNBD_ID_MAX + 1];

	*c = (struct serv_cache){ .disk = d, .witness = -1, .lock = PTHREAD_MUTEX_INITIALIZER };
	memcpy(c->attachment, facts->attachment, sizeof(c->attachment));
	snprintf(c->status_path, sizeof(c->status_path), "%s/gnbd_serv.cache-%s%s", clu_path(CLU_PATH_RUN), facts->attachment,
		facts->disk_id);
	if (!spec->cached || spec->readonly) {
		end_earlier_epoch(c);
		return 0;
	}
	c->witness = serv_disk_reopen(d, O_RDONLY);
	if (c->witness < 0) {
		clu_buf_printf(why, "%s: cannot be opened a second time (%s)", spec->path, strerror(-c->witness));
		return c->witness;
	}
	serv_identity_digest(*facts->disk_id ? facts->disk_id : spec->name, key);
	snprintf(c->record, sizeof(c->record), "%s/gnbd", clu_path(CLU_PATH_STATE));
	(void)clu_path_mkdirs(c->record, 1);
	snprintf(c->record, sizeof(c->record), "%s/gnbd/%s", clu_path(CLU_PATH_STATE), key);
	c->status = map_status(c, O_CREAT);
	if (!c->status)
		c->status = &c->unmapped;
	c->opened_in_doubt = atomic_load(&c->status->in_doubt);
	if (c->opened_in_doubt) {
		atomic_store(&c->status->lost_pages, true);
		atomic_store(&c->status->fail_flush, true);
	}
	c->first_epoch = surviving_epoch(c);
	if (!c->first_epoch)
		c->first_epoch = new_epoch();
	/* The old record may say "closed" still: an epoch that is stored nowhere cannot be taken for one that survived. */
	if (store(c, 0, c->status == &c->unmapped ? UNTRACKED : c->attachment) < 0)
		c->first_epoch = new_epoch();
	atomic_store(&c->status->epoch, c->first_epoch);
	atomic_store(&c->status->in_doubt, false);
	return 0;
}

int serv_cache_flush(struct serv_cache *c, int fd)
{
	int r;

	if (c->status && !c->disk->in_memory)
		r = serv_flush(fd, &c->status->in_doubt);
	else
		r = fdatasync(fd) < 0 ? -errno : 0;
	if (r < 0)
		(void)serv_cache_losses(c, true);
	if (c->status)
		atomic_store(&c->status->in_doubt, false);
	return r;
}

void serv_cache_abandon(struct serv_cache *c)
{
	if (c->witness < 0)
		return;
	if (c->status != &c->unmapped)
		(void)munmap(c->status, sizeof(*c->status));
	c->status = NULL;
	close(c->witness);
	c->witness = -1;
}

int serv_cache_close(struct serv_cache *c)
{
	unsigned before = atomic_load(&c->losses);
	int r;

	if (c->witness < 0)
		return 0;
	r = serv_cache_flush(c, c->disk->fd);
	if ((serv_cache_losses(c, false) != before || atomic_load(&c->fail_close)) && !r)
		r = -EIO;
	serv_cache_drop_lost_pages(c);
	/* Without this record the next boot starts a new epoch, which is safe. */
	if (serv_cache_disk_gone(c))
		(void)unlink(c->record);
	else if (store(c, atomic_load(&c->losses), CLOSED) >= 0 && !atomic_load(&c->status->lost_pages))
		(void)unlink(c->status_path);
	serv_cache_abandon(c);
	return r;
}

/* Consumes the error for this descriptor. The range lies beyond the end of the disk, so the call waits for no page. */
static bool write_back_failed(const struct serv_cache *c, int fd)
{
	return sync_file_range(fd, (off_t)c->disk->size + (1 << 30), 1, SYNC_FILE_RANGE_WAIT_BEFORE) < 0 &&
	       errno != ENOSYS && errno != EINVAL && errno != ESPIPE;
}

unsigned serv_cache_losses(struct serv_cache *c, bool flush_failed)
{
	unsigned losses;

	if (c->witness < 0)
		return flush_failed ? atomic_fetch_add(&c->losses, 1) + 1 : atomic_load(&c->losses);
	(void)pthread_mutex_lock(&c->lock);
	if (write_back_failed(c, c->witness) || flush_failed) {
		atomic_store(&c->status->epoch, serv_cache_epoch(c, atomic_fetch_add(&c->losses, 1) + 1));
		atomic_store(&c->status->lost_pages, true);
		/* Left to the next flush, the error would count twice, and fail imports that were made after the loss. */
		if (write_back_failed(c, c->disk->fd)) {
			atomic_store(&c->status->fail_flush, true);
			atomic_store(&c->fail_close, true);
		}
	}
	losses = atomic_load(&c->losses);
	(void)pthread_mutex_unlock(&c->lock);
	return losses;
}

bool serv_cache_flush_reports_loss(struct serv_cache *c, bool import)
{
	atomic_store(&c->fail_close, false);
	return !import && c->status && atomic_exchange(&c->status->fail_flush, false);
}

void serv_cache_drop_lost_pages(struct serv_cache *c)
{
	/* Each time: the kernel skips a page that a reply still refers to, and does not say so. */
	if (c->status ? atomic_load(&c->status->lost_pages) : c->suspect_pages)
		(void)posix_fadvise(c->disk->fd, 0, 0, POSIX_FADV_DONTNEED);
}

uint64_t serv_cache_epoch(const struct serv_cache *c, unsigned losses)
{
	return c->witness < 0 ? 0 : c->first_epoch + losses;
}

bool serv_cache_disk_gone(struct serv_cache *c)
{
	if (!atomic_load_explicit(&c->gone, memory_order_relaxed) && serv_disk_gone(c->disk))
		atomic_store(&c->gone, true);
	return atomic_load_explicit(&c->gone, memory_order_relaxed);
}
