/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-generator: systemd runs it at each boot and reload. It masks the links by which a boot would start the units and mounts
 * of services (boot_units.h). They are then as good as disabled, so an agent or an operator can still start them.
 * Any other unit can pull a mount in, as by RequiresMountsFor=. So the mount units also get an assertion, which holds only while
 * the service's disk is mounted. The agents call mount(8), which does not ask systemd.
 * No unit's file or link changes: once cluster.conf lacks the service, the next boot starts them again (boot_former.h).
 * Without hawser.target, it starts the servers, but still does not mount the disks (boot_record.h).
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "boot_former.h"
#include "boot_fsck.h"
#include "boot_record.h"
#include "boot_units.h"
#include "clu_path.h"

static bool failed;

/* In the early folder, which overrides /etc. */
static void make_link(const char *parent, const char *kind, const char *unit, const char *to)
{
	char folder[2 * BOOT_NAME_MAX], path[PATH_MAX];

	snprintf(folder, sizeof(folder), "%s.%s", parent, kind);
	snprintf(path, sizeof(path), "%s/%s", folder, unit);
	if ((mkdir(folder, 0755) == 0 || errno == EEXIST) && (symlink(to, path) == 0 || errno == EEXIST))
		return;
	fprintf(stderr, "hawser-generator: %s cannot be made (%m), so the unit may start at boot: disable it\n", path);
	failed = true;
}

static bool drop_in(const char *unit, const char *comment, const char *setting, const char *value)
{
	char path[PATH_MAX];
	FILE *f;

	snprintf(path, sizeof(path), "%s.d", unit);
	(void)mkdir(path, 0755);
	snprintf(path, sizeof(path), "%s.d/" BOOT_GUARD, unit);
	f = fopen(path, "ae");
	if (f)
		fprintf(f, "# %s\n[Unit]\n%s%s\n", comment, setting, value);
	if (f && fclose(f) == 0)
		return true;
	failed = true;
	return false;
}

static void protect_disk(const char *unit, const char *setting, const char *value)
{
	if (!drop_in(unit, "Only Hawser mounts the disk of a service: see " BOOT_RECORD ".", setting, value))
		fprintf(stderr, "hawser-generator: %s gets no drop-in (%m), so its disk may be mounted twice: take it out of /etc/fstab\n",
			unit);
}

/* The agent makes the link: see bar_package_unit in agent_server.sh. A condition would let systemctl report success. */
static void protect_server(const char *unit, const char *agent)
{
	char link[64];

	snprintf(link, sizeof(link), "!/run/hawser-resources/%s-runs-as-cluster-service", agent);
	if (!drop_in(unit, "While the cluster runs this server, restart it with clusvcadm -R.", "AssertPathExists=", link))
		fprintf(stderr, "hawser-generator: %s gets no drop-in (%m), so it may end the cluster's server: disable it\n", unit);
}

/* A condition would let the units start that require the mount, and they would write to the folder below it. */
static void guard(const struct boot_unit *unit)
{
	protect_disk(unit->name, "AssertPathIsMountPoint=|", strpbrk(unit->guard, "%\\\r\n") ? "%f" : unit->guard);
}

/* fsck runs before the mount's assertion is checked, and would replay the journal of a disk that another node has mounted. */
static void skip_fsck(const char *unit)
{
	protect_disk(unit, "ConditionPathExists=", "!/");
}

static bool is_enabled_init_script(const char *unit)
{
	char pattern[PATH_MAX];
	glob_t found = { 0 };
	bool enabled;

	snprintf(pattern, sizeof(pattern), "/etc/rc[2-5].d/S[0-9][0-9]%.*s", (int)(strrchr(unit, '.') - unit), unit);
	enabled = !glob(pattern, 0, NULL, &found);
	globfree(&found);
	return enabled;
}

/* The other generators run at the same time, so their links are foreseen. */
static bool may_get_link(const char *target, const char *unit)
{
	if (strstr(strrchr(unit, '.'), "mount"))
		return strstr(target, "-fs.");
	return (!strcmp(target, "multi-user.target") || !strcmp(target, "graphical.target")) && is_enabled_init_script(unit);
}

static void hold(const struct boot_units *units, const char *unit)
{
	static const char *const kinds[] = { "wants", "requires" };
	const char *suffix = strrchr(unit, '.');
	char other[BOOT_NAME_MAX], path[PATH_MAX];

	for (const char *const *target = boot_targets; *target; target++)
		for (unsigned k = 0; k < sizeof(kinds) / sizeof(kinds[0]); k++)
			if (boot_has_link(*target, kinds[k], unit, false) || may_get_link(*target, unit))
				make_link(*target, kinds[k], unit, "/dev/null");
	if (boot_umbrella(unit, other) && !boot_units_has(units, other))
		make_link(other, "wants", unit, "/dev/null");
	/* A trigger starts with its service instead. */
	snprintf(other, sizeof(other), "%.*s.service", (int)(suffix - unit), unit);
	snprintf(path, sizeof(path), "../%s", unit);
	if (strstr(".socket .timer .path", suffix) && boot_units_has(units, other))
		make_link(other, "wants", unit, path);
}

static void read_services(struct boot_units *ret)
{
	int r = boot_units_read(ret) ?: boot_former_hold(ret);

	if (r < 0)
		boot_units_free(ret);
	if (r == 0 || r == -ENOENT)
		return;
	fprintf(stderr, "hawser-generator: %s cannot be read (%s), so units of services may start at boot: run ccs_config_validate\n",
		clu_path(CLU_PATH_CONF), strerror(-r));
	failed = true;
}

static void add_record(struct boot_units *units)
{
	int r = boot_record_add(units);

	for (const struct boot_disk *d = units->disks + units->n_configured; d < units->disks + units->n_disks; d++)
		fprintf(stderr, "hawser-generator: systemd will not mount %s, since the cluster %s may use its disk: see " BOOT_RECORD "\n",
			d->folder, d->cluster);
	if (r == 0)
		return;
	fprintf(stderr, "hawser-generator: " BOOT_RECORD " cannot be read (%s), so a cluster's disk may be mounted twice: "
			"take such disks out of /etc/fstab\n",
		strerror(-r));
	failed = true;
}

/* systemd discards a generator's output, and the journal may not run yet. */
static void log_to_kernel(void)
{
	int fd = isatty(STDERR_FILENO) ? -1 : open("/dev/kmsg", O_WRONLY | O_CLOEXEC | O_NOCTTY);

	if (fd > STDERR_FILENO && dup2(fd, STDERR_FILENO) >= 0)
		close(fd);
}

int main(int argc, char **argv)
{
	const bool is_enabled = boot_has_link("multi-user.target", "wants", "hawser.target", false);
	struct boot_units units = { 0 };

	if (argc != 4 || chdir(argv[2]) < 0) {
		fputs("hawser-generator takes the three folders of systemd.generator(7): systemd runs it\n", stderr);
		return 2;
	}
	log_to_kernel();
	if (is_enabled)
		read_services(&units);
	add_record(&units);
	for (size_t i = 0; i < units.n; i++) {
		hold(&units, units.list[i].name);
		if (*units.list[i].guard)
			guard(&units.list[i]);
	}
	for (size_t i = 0; i < units.n_disks; i++)
		boot_fsck_each_unit(units.disks[i].source, skip_fsck);
	boot_units_free(&units);
	protect_server("apache2.service", "apache");
	protect_server("httpd.service", "apache");
	protect_server("nginx.service", "nginx");
	return failed || (is_enabled && mkdir(BOOT_MARK, 0755) < 0);
}
