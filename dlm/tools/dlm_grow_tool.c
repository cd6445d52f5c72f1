/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "dlm_grow_tool.h"

#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "clu_capture.h"
#include "clu_client.h"
#include "clu_running.h"
#include "gnbd.pb-c.h"
#include "mount_table.h"

#define KERNEL_TOOL "/usr/sbin/dlm_tool" /* of the package dlm-controld; ours diverts it */
#define REFRESH_S "300"
#define LIST_MS 30000
#define STEP_S 3600u

/* dlm_controld splits its command at blanks. */
static bool is_volume_name(const char *name)
{
	const size_t len = strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+_.-/");
	const char *slash = strchr(name, '/');

	return !name[len] && len < NAME_MAX && *name != '-' && slash && slash != name && slash[1] && !strchr(slash + 1, '/');
}

/* Shows the output only of a failure. success: a text that the program must print. */
static bool run(const char *const *argv, const char *success)
{
	struct clu_buf said = CLU_BUF_INIT;
	const int r = clu_capture(argv, STEP_S, &said, &said);
	const bool ok = !r && strstr(clu_buf_text(&said), success);

	if (!ok)
		fputs(clu_buf_text(&said), stderr);
	if (r < 0)
		fprintf(stderr, "dlm_tool: %s: %s\n", argv[0], clu_capture_why(r));
	clu_buf_free(&said);
	return ok;
}

/* dlm_controld runs this one command on all nodes. Debian's lvmlockd is built without the call that asks for it. */
static bool refresh_on_all_nodes(const char *volume)
{
	const char *tool = strcmp(HAWSER_SBIN_DIR "/dlm_tool", KERNEL_TOOL) ? KERNEL_TOOL : KERNEL_TOOL ".distrib";
	char command[2 * NAME_MAX];

	snprintf(command, sizeof(command), "lvm lvchange --refresh --nolocking %s", volume);
	return run((const char *[]){ tool, "-n", "-i", REFRESH_S, "run", command, NULL }, "check_status: done \n");
}

/* In static storage. NULL: this node has not mounted the volume as GFS2. */
static const char *mount_point(const char *volume)
{
	static struct mount_table mounts;
	char device[2 * NAME_MAX];
	struct stat own;

	snprintf(device, sizeof(device), "/dev/%s", volume);
	if (stat(device, &own) < 0 || mount_table_read("/proc/self/mountinfo", &mounts) < 0)
		return NULL;
	for (const struct mount_entry *m = mounts.entries; m < mounts.entries + mounts.n; m++)
		if (m->dev == own.st_rdev && !strcmp(m->type, "gfs2"))
			return m->dir;
	return NULL;
}

/* In MiB; 0 if it is unknown. The call also makes GFS2 read its new resource groups. */
static unsigned long long size_of(const char *folder)
{
	struct statvfs fs;

	return statvfs(folder, &fs) < 0 ? 0 : (unsigned long long)fs.f_blocks * fs.f_frsize >> 20;
}

static bool grow_file_system(const char *folder)
{
	const unsigned long long before = size_of(folder);

	return run((const char *[]){ "/usr/sbin/gfs2_grow", folder, NULL }, "") && size_of(folder) > before;
}

static bool is_larger(const char *path, uint64_t sectors)
{
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	const off_t bytes = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);

	if (fd >= 0)
		close(fd);
	return bytes / 512 > (off_t)sectors;
}

/* LVM leaves a volume suspended on a node whose disk is too small for it. Says what is wrong. */
static bool exports_have_their_size(void)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	Hawser__GnbdAnswer *a = NULL;
	bool ok;

	q.verb = (char *)"list";
	ok = !clu_client_once_pb("gnbd_serv", &q.base, LIST_MS, &hawser__gnbd_answer__descriptor, (ProtobufCMessage **)&a) && a;
	if (!ok)
		fputs("dlm_tool: gnbd_serv does not list this node's exports: run gnbd_export to see why\n", stderr);
	for (size_t i = 0; a && i < a->n_exports; i++) {
		const Hawser__GnbdExport *e = a->exports[i];

		if (!is_larger(e->path, e->sectors))
			continue;
		fprintf(stderr, "dlm_tool: %s is larger than its export: run 'gnbd_export --resize %s' first\n", e->path, e->name);
		ok = false;
	}
	if (a)
		hawser__gnbd_answer__free_unpacked(a, NULL);
	return ok;
}

static bool extend(const char *volume, const char *size)
{
	return run((const char *[]){ "/sbin/lvm", "lvextend", strchr(size, '%') ? "-l" : "-L", size, volume, NULL }, "");
}

int dlm_grow(const char *volume, const char *size)
{
	const char *folder;

	if (!strncmp(volume, "/dev/", strlen("/dev/")))
		volume += strlen("/dev/");
	if (!is_volume_name(volume) || !strncmp(volume, "mapper/", strlen("mapper/"))) {
		fprintf(stderr, "dlm_tool: \"%s\" is no logical volume: write GROUP/VOLUME\n", volume);
	} else if (!(folder = mount_point(volume))) {
		fprintf(stderr, "dlm_tool: %s is not mounted here as GFS2: run this on a node that has it mounted\n", volume);
	} else if (clu_running("gnbd_serv") && !exports_have_their_size()) {
		fprintf(stderr, "dlm_tool: %s is unchanged\n", volume);
	} else if (size && !extend(volume, size)) {
		fprintf(stderr, "dlm_tool: lvextend has failed for %s, so its file system has not grown\n", volume);
	} else if (!refresh_on_all_nodes(volume)) {
		fprintf(stderr, "dlm_tool: not all nodes have the new size of %s, so its file system has not grown. "
				"Access to it now hangs on each node whose disk is too small. "
				"Give each node the disks at their full size (gnbd_export --resize, or a SCSI rescan), "
				"and run 'dlm_tool grow %s' without a size. "
				"If a node is not meant to have them, run 'lvchange --refresh %s' on all others, then gfs2_grow\n",
			volume, volume, volume);
	} else if (!grow_file_system(folder)) {
		fprintf(stderr, "dlm_tool: all nodes have the size of %s, but gfs2_grow has added nothing. If it names no other cause "
				"above, the unused part of the volume is smaller than a resource group: give a larger size\n",
			volume);
	} else {
		printf("%s has grown on all nodes, and its file system at %s has %llu MiB\n", volume, folder, size_of(folder));
		return 0;
	}
	return 1;
}
