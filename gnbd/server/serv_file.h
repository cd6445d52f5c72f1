/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts how often another program has changed an exported file. An import that knew another count fails (S8).
 *
 * While no client is connected, the file's timestamps show a change. Otherwise serv_canary.h shows a truncation.
 * For a file that is not local, and for that of a loop device, only a size that is too small counts.
 * Also missed: a change at another server, in the lower layer of overlayfs, or just before this server is killed; after a reboot,
 * a snapshot rollback; after a power loss, "cp -p" and any change in the first 10 s.
 * The count is kept in STATE. One call at a time.
 */
#ifndef SERV_FILE_H
#define SERV_FILE_H

#include "gnbd_stamp.h"
#include "serv_disk.h"

struct serv_file {
	const struct serv_disk *disk;
	uint64_t record_id; /* random; counts of different records do not compare. 0: the disk is not watched */
	uint64_t changes;
	struct gnbd_stamp stamp;
	bool shared; /* the export has a unique id, so other servers may write */
	char record[PATH_MAX];
	int error; /* negative errno: the last update of the record has failed */
	bool outdated; /* ... and the old record is still there */
};

/* True, here and below: a change was counted. */
bool serv_file_open(struct serv_file *f, const struct serv_disk *d, const struct gnbd_disk_facts *facts);
bool serv_file_check(struct serv_file *f);
/* A client may write from now on, or the last one has left. */
void serv_file_in_use(struct serv_file *f, bool in_use);
void serv_file_count_change(struct serv_file *f);
void serv_file_close(struct serv_file *f);

#endif
