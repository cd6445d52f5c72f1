/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How this machine is set up: services of the system, folders, rights, its name, the watchdog. */
#include "config.h"

#include "cman_check.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_running.h"

#define UNITS "/etc/systemd/system"
#define ROOM_MIB 16 /* a few versions of the largest cluster.conf, with their history */

/* A unit that systemd starts at the next boot. */
static bool is_enabled(const char *unit)
{
	static const char *const targets[] = { "multi-user.target", "graphical.target", "hawser.target" };
	char path[PATH_MAX];
	struct stat st;

	for (unsigned i = 0; i < sizeof(targets) / sizeof(targets[0]); i++) {
		snprintf(path, sizeof(path), UNITS "/%s.wants/%s", targets[i], unit);
		if (!lstat(path, &st))
			return true;
	}
	return false;
}

static void check_units(struct cman_findings *ret)
{
	static const struct {
		const char *unit, *why;
	} others[] = {
		{ "corosync.service", "it would keep the ports from the one that cman_tool starts, and this node out of the cluster" },
		{ "pacemaker.service", "two cluster managers would start the same services" },
		{ "heartbeat.service", "two cluster managers would start the same services" },
		{ "keepalived.service", "it takes virtual addresses that rgmanager moves, if both have the same" },
	};
	unsigned found = 0;

	/* check_running() says so. Its units must stay as they are. */
	if (clu_running_pacemaker())
		return;
	if (access("/run/systemd/system", F_OK)) {
		cman_check_add(ret, "services", CMAN_UNSURE, NULL, "systemd does not run here: something else must start the cluster");
		return;
	}
	for (unsigned i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
		if (!is_enabled(others[i].unit))
			continue;
		found++;
		cman_check_add(ret, "services", i < 3 ? CMAN_FAULT : CMAN_DOUBT, NULL, "%s starts at the next boot: %s", others[i].unit,
			others[i].why);
		cman_check_remedy(ret, "systemctl disable --now %s", others[i].unit);
	}
	if (!is_enabled("hawser.target") && !is_enabled("cman.service"))
		cman_check_add(ret, "services", CMAN_DOUBT, "systemctl enable hawser.target",
			"the cluster does not start by itself when this machine boots");
	else if (!found)
		cman_check_add(ret, "services", CMAN_FINE, NULL, "the cluster starts at the next boot, and nothing that is in its way");
}

static void check_folder(const char *path, const char *what, struct cman_findings *ret, unsigned *faults)
{
	struct statvfs fs;

	if (statvfs(path, &fs) < 0) {
		/* It is made at the first start. */
		if (errno == ENOENT)
			return;
		cman_check_add(ret, "disk", CMAN_UNSURE, NULL, "%s: %s", path, strerror(errno));
	} else if (fs.f_flag & ST_RDONLY) {
		cman_check_add(ret, "disk", CMAN_FAULT, NULL, "%s is read-only: %s cannot be written", path, what);
		cman_check_remedy(ret, "mount -o remount,rw %s (see \"dmesg\" for why the kernel has made it read-only)", path);
	} else if ((uint64_t)fs.f_bavail * fs.f_frsize < (uint64_t)ROOM_MIB << 20) {
		cman_check_add(ret, "disk", CMAN_FAULT, NULL, "%s has %llu KiB left: %s will soon not be written any more", path,
			(unsigned long long)fs.f_bavail * fs.f_frsize >> 10, what);
		cman_check_remedy(ret, "make room; du -xh %s | sort -h | tail shows what takes it", path);
	} else {
		return;
	}
	(*faults)++;
}

static void check_folders(struct cman_findings *ret)
{
	char folder[PATH_MAX];
	const char *conf = clu_path(CLU_PATH_CONF), *slash = strrchr(conf, '/');
	unsigned faults = 0;

	snprintf(folder, sizeof(folder), "%.*s", slash && slash != conf ? (int)(slash - conf) : 1, conf);
	check_folder(folder, "a new cluster.conf", ret, &faults);
	check_folder(clu_path(CLU_PATH_STATE), "what the cluster has agreed on", ret, &faults);
	check_folder(clu_path(CLU_PATH_RUN), "corosync.conf", ret, &faults);
	check_folder(clu_path(CLU_PATH_LOG), "the logs", ret, &faults);
	if (!faults)
		cman_check_add(ret, "disk", CMAN_FINE, NULL, "the folders of the cluster can be written and have room");
}

static void check_rights(struct cman_findings *ret)
{
	const char *conf = clu_path(CLU_PATH_CONF);
	struct stat st;

	if (stat(conf, &st) < 0)
		return;
	if (st.st_mode & 027) {
		cman_check_add(ret, "config", CMAN_DOUBT, NULL, "%s has mode %03o: others can read the passwords of the fence devices%s", conf,
			(unsigned)st.st_mode & 0777, st.st_mode & 022 ? ", or change them" : "");
		cman_check_remedy(ret, "chmod 640 %s", conf);
	}
}

static void check_hostname(struct cman_findings *ret)
{
	struct utsname u;

	if (uname(&u) < 0 || (*u.nodename && strcmp(u.nodename, "localhost") && strcmp(u.nodename, "(none)") &&
				     strncmp(u.nodename, "localhost.", 10)))
		return;
	cman_check_add(ret, "hostname", CMAN_FAULT, "hostnamectl set-hostname NAME, with the name of its <clusternode>",
		"this machine is called \"%s\": its node cannot be told from that", u.nodename);
}

void cman_check_setup(struct cman_findings *ret)
{
	check_units(ret);
	check_folders(ret);
	check_rights(ret);
	check_hostname(ret);
}

void cman_check_watchdog(const struct clu_conf *conf, struct cman_findings *ret)
{
	const char *device = clu_node_attr(clu_node_child(clu_conf_root(conf), "quorumd"), "watchdog_device");

	if (!device || !*device)
		return;
	if (!access(device, F_OK))
		cman_check_add(ret, "watchdog", CMAN_FINE, NULL, "%s is there", device);
	else
		cman_check_add(ret, "watchdog", CMAN_FAULT, "modprobe softdog; echo softdog >/etc/modules-load.d/softdog.conf",
			"%s is not there, and qdiskd does not run without it: no driver of a watchdog is loaded", device);
}
