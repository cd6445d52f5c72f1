/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "boot_record.h"

#include <errno.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "clu_store.h"

#define HEAD                                                                                                               \
	"# Disks of a cluster's services. systemd does not mount them, even while Hawser is disabled: see rgmanager(8).\n" \
	"# Remove this file when no other machine uses them any more.\n"

int boot_record_write(const struct boot_units *units)
{
	char *text = NULL;
	size_t len = 0;
	bool ok;
	FILE *f;
	int r;

	if (!units->n_disks)
		return access(BOOT_RECORD, F_OK) == 0 && unlink(BOOT_RECORD) < 0 ? -errno : 0;
	f = open_memstream(&text, &len);
	if (!f)
		return -ENOMEM;
	ok = fputs(HEAD, f) >= 0;
	for (struct boot_disk *d = units->disks; d < units->disks + units->n_disks && ok; d++)
		ok = !addmntent(f, &(struct mntent){ d->source, d->folder, (char *)"none", (char *)"noauto", 0, 0 });
	r = fclose(f) == 0 && ok ? clu_store_write(BOOT_RECORD, text, len, 0644) : -ENOMEM;
	free(text);
	return r;
}

int boot_record_read(struct boot_units *ret)
{
	FILE *f = setmntent(BOOT_RECORD, "re");

	*ret = (struct boot_units){ 0 };
	if (!f)
		return errno == ENOENT ? 0 : -errno;
	for (const struct mntent *e; (e = getmntent(f));) {
		struct boot_disk disk;

		snprintf(disk.source, sizeof(disk.source), "%s", e->mnt_fsname);
		snprintf(disk.folder, sizeof(disk.folder), "%s", e->mnt_dir);
		boot_units_add_disk(ret, &disk);
	}
	endmntent(f);
	return ret->error;
}
