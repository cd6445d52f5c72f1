/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "boot_record.h"

#include <errno.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_store.h"

#define ALL "*"
#define OPTION "cluster="
#define FORMER "former,"

static const char head[] = "# Disks of a cluster's services. systemd does not mount them, even while Hawser is disabled: see rgmanager(8).\n"
			   "# When no other machine uses a disk any more: remove its line, and run systemctl daemon-reload.\n";

static bool put(FILE *f, const char *source, const char *folder, const char *cluster, bool is_former)
{
	char option[sizeof(FORMER OPTION) + BOOT_NAME_MAX];

	snprintf(option, sizeof(option), "%s" OPTION "%s", is_former ? FORMER : "", cluster);
	return !addmntent(f, &(struct mntent){ (char *)source, (char *)folder, (char *)"none", option, 0, 0 });
}

static int remove_record(void)
{
	return unlink(BOOT_RECORD) < 0 ? -errno : 1;
}

static int write_if_changed(const char *text, size_t len)
{
	struct clu_buf old = CLU_BUF_INIT;
	bool is_same = clu_store_read(BOOT_RECORD, len + 1, &old) == 0 && old.len == len && !memcmp(old.data, text, len);

	clu_buf_free(&old);
	if (is_same)
		return 0;
	return clu_store_write(BOOT_RECORD, text, len, 0644) ?: 1;
}

int boot_record_write(const struct boot_units *units, bool ccsd_runs)
{
	char *text = NULL;
	size_t len = 0;
	bool ok;
	FILE *f;
	int r;

	if (!units->n_disks && !ccsd_runs)
		return access(BOOT_RECORD, F_OK) < 0 ? 0 : remove_record();
	f = open_memstream(&text, &len);
	if (!f)
		return -ENOMEM;
	ok = fputs(head, f) >= 0 && (!ccsd_runs || put(f, ALL, ALL, units->cluster, false));
	for (const struct boot_disk *d = units->disks; d < units->disks + units->n_disks && ok; d++)
		ok = put(f, d->source, d->folder, d->cluster, d->is_former);
	r = fclose(f) == 0 && ok ? write_if_changed(text, len) : -ENOMEM;
	free(text);
	return r;
}

/* Without a readable cluster.conf, the other lines are all that is known. */
static void add_configured(struct boot_units *units)
{
	struct boot_units configured;

	(void)boot_units_read(&configured);
	for (size_t i = 0; i < configured.n_disks; i++)
		boot_units_add_disk(units, &configured.disks[i]);
	boot_units_free(&configured);
}

static bool is_configured(const struct boot_units *units, const char *source)
{
	for (size_t i = 0; i < units->n_configured; i++)
		if (!strcmp(units->disks[i].source, source))
			return true;
	return false;
}

int boot_record_add(struct boot_units *units)
{
	FILE *f = setmntent(BOOT_RECORD, "re");

	if (!f)
		return errno == ENOENT ? 0 : -errno;
	for (const struct mntent *e; (e = getmntent(f));) {
		const char *option = strstr(e->mnt_opts, OPTION);
		struct boot_disk disk = { .is_former = !strncmp(e->mnt_opts, FORMER, strlen(FORMER)) };

		snprintf(disk.source, sizeof(disk.source), "%s", e->mnt_fsname);
		snprintf(disk.folder, sizeof(disk.folder), "%s", e->mnt_dir);
		snprintf(disk.cluster, sizeof(disk.cluster), "%s", option ? option + strlen(OPTION) : "");
		if (!strcmp(disk.source, ALL) && !*units->cluster)
			add_configured(units);
		else if (strcmp(disk.source, ALL) != 0 && !is_configured(units, disk.source))
			boot_units_add_disk(units, &disk);
	}
	endmntent(f);
	return units->error;
}
