/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_sysctl.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static int open_setting(const char *name, int flags)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "/proc/sys/%s", name);
	return open(path, flags | O_CLOEXEC);
}

int lvs_sysctl_get(const char *name, char *ret, size_t size)
{
	int fd = open_setting(name, O_RDONLY);
	ssize_t n = fd < 0 ? -1 : read(fd, ret, size - 1);
	int r = n < 0 ? -errno : 0;

	ret[n < 0 ? 0 : n] = '\0';
	ret[strcspn(ret, "\n")] = '\0';
	if (fd >= 0)
		close(fd);
	return r;
}

int lvs_sysctl_set(const char *name, const char *value)
{
	int fd = open_setting(name, O_WRONLY);
	int r = fd < 0 || write(fd, value, strlen(value)) < 0 ? -errno : 0;

	if (fd >= 0)
		close(fd);
	return r;
}

static bool device_has(const char *device, const char *setting, const char *value)
{
	char name[NAME_MAX + 64], now[16];

	snprintf(name, sizeof(name), "net/ipv6/conf/%s/%s", device, setting);
	return lvs_sysctl_get(name, now, sizeof(now)) == 0 && !strcmp(now, value);
}

/* A device that forwards ignores router advertisements, and loses the routes they gave, unless accept_ra is 2. */
static void keep_advertised_routes(struct clu_buf *changed)
{
	DIR *dir = opendir("/proc/sys/net/ipv6/conf");
	char name[NAME_MAX + 64];
	const struct dirent *e;

	while (dir && (e = readdir(dir)) != NULL) {
		if (!strcmp(e->d_name, "all") || !strcmp(e->d_name, "default") || !strcmp(e->d_name, "lo") ||
			!device_has(e->d_name, "accept_ra", "1") || !device_has(e->d_name, "forwarding", "0"))
			continue;
		snprintf(name, sizeof(name), "net/ipv6/conf/%s/accept_ra", e->d_name);
		if (lvs_sysctl_set(name, "2") == 0)
			clu_buf_printf(changed, "/proc/sys/%s was 1: set to 2, so that advertised routes stay\n", name);
	}
	if (dir)
		closedir(dir);
}

int lvs_sysctl_forwarding(const struct lvs_conf *conf, struct clu_buf *changed, struct clu_buf *why)
{
	static const char *const names[] = { "net/ipv4/ip_forward", "net/ipv6/conf/all/forwarding" };

	for (unsigned v6 = 0; v6 < 2; v6++) {
		char now[16];
		int r;

		if (!lvs_conf_uses_nat(conf, v6 ? AF_INET6 : AF_INET))
			continue;
		r = lvs_sysctl_get(names[v6], now, sizeof(now));
		if (r == 0 && strcmp(now, "0"))
			continue;
		if (v6)
			keep_advertised_routes(changed);
		r = r < 0 ? r : lvs_sysctl_set(names[v6], "1");
		if (r < 0) {
			clu_buf_printf(why, "/proc/sys/%s is not 1 and cannot be set: %s; set it by sysctl, NAT needs it\n", names[v6],
				strerror(-r));
			return r;
		}
		clu_buf_printf(changed, "/proc/sys/%s was 0: set to 1; put it into sysctl.conf\n", names[v6]);
	}
	return 0;
}
