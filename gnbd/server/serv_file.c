/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The record is one line: "ID CHANGES MTIME CTIME BOOT". Both times are 0 while the export is open. */
#include "config.h"

#include "serv_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "clu_clock.h"
#include "clu_store.h"
#include "serv_identity.h"

#define RECORD_MAX 256u

static void take_stamp(struct serv_file *f)
{
	struct stat st;
	const bool known = f->record_id && f->disk->local_file && !f->shared && fstat(f->disk->fd, &st) == 0;

	f->stamp.mtime_ns = known ? clu_clock_to_ns(st.st_mtim) : 0;
	f->stamp.ctime_ns = known ? clu_clock_to_ns(st.st_ctim) : 0;
}

static bool changed_since(struct serv_file *f, struct gnbd_stamp was)
{
	uint64_t now_ns;

	take_stamp(f);
	now_ns = clu_clock_ns(CLOCK_REALTIME);
	return gnbd_stamp_changed(&was, &f->stamp, now_ns - clu_clock_ns(CLOCK_BOOTTIME), now_ns);
}

/* For a full file system. Anything behind the first line is ignored. */
static bool overwrite(const char *path, const char *text, int len)
{
	const int fd = open(path, O_WRONLY | O_DSYNC | O_CLOEXEC | O_NOFOLLOW);
	const bool done = fd >= 0 && write(fd, text, (size_t)len) == len;

	if (fd >= 0)
		close(fd);
	return done;
}

static void store(struct serv_file *f, bool closed)
{
	char text[RECORD_MAX];
	int len = snprintf(text, sizeof(text), "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %s\n", f->record_id, f->changes,
		closed ? f->stamp.mtime_ns : 0, closed ? f->stamp.ctime_ns : 0, f->stamp.boot);

	f->error = clu_store_write(f->record, text, (size_t)len, 0600);
	if (f->error && overwrite(f->record, text, len))
		f->error = 0;
	/* By an outdated record, the clients' writes would look like another program's. */
	f->outdated = f->error && unlink(f->record) < 0 && errno != ENOENT;
}

static struct gnbd_stamp load(struct serv_file *f)
{
	struct clu_buf text = CLU_BUF_INIT;
	struct gnbd_stamp was = { 0 };

	if (clu_store_read(f->record, RECORD_MAX, &text) < 0 ||
		sscanf(clu_buf_text(&text), "%" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %63s", &f->record_id, &f->changes,
			&was.mtime_ns, &was.ctime_ns, was.boot) != 5 ||
		!f->record_id)
		f->record_id = serv_identity_random();
	clu_buf_free(&text);
	return was;
}

/* On devices without an id, only the device number tells a file from its clone. */
static void name_record(struct serv_file *f, const struct gnbd_disk_facts *facts)
{
	const dev_t dev = f->disk->dev;
	char suffix[32] = ".file";

	if (!*facts->volume && !f->disk->block_device && major(dev))
		snprintf(suffix, sizeof(suffix), "-%u:%u.file", major(dev), minor(dev));
	serv_identity_record(facts, "", suffix, f->record);
}

bool serv_file_open(struct serv_file *f, const struct serv_disk *d, const struct gnbd_disk_facts *facts)
{
	bool changed;

	*f = (struct serv_file){ .disk = d, .shared = *facts->uid };
	if ((d->block_device && !d->loop.end) || !*facts->disk_id)
		return false;
	snprintf(f->stamp.boot, sizeof(f->stamp.boot), "%s", facts->boot);
	name_record(f, facts);
	changed = changed_since(f, load(f));
	f->changes += changed;
	store(f, false);
	if (f->outdated && !changed)
		f->record_id = serv_identity_random();
	return changed;
}

bool serv_file_check(struct serv_file *f)
{
	if (!f->stamp.ctime_ns || !changed_since(f, f->stamp))
		return false;
	serv_file_count_change(f);
	return true;
}

void serv_file_in_use(struct serv_file *f, bool in_use)
{
	if (!in_use)
		take_stamp(f);
	else
		f->stamp.mtime_ns = f->stamp.ctime_ns = 0;
}

void serv_file_count_change(struct serv_file *f)
{
	f->changes++;
	if (f->record_id)
		store(f, false);
}

void serv_file_close(struct serv_file *f)
{
	struct stat st;

	if (!f->record_id)
		return;
	if (fstat(f->disk->fd, &st) == 0 && !st.st_nlink)
		(void)unlink(f->record);
	else
		store(f, true);
}
