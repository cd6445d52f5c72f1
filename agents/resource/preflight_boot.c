/* SPDX-License-Identifier: GPL-2.0-or-later */
/* systemd tells which units pull a unit in. Those are followed upwards, until a target of the boot is reached. */
#include "config.h"

#include "preflight_boot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "boot_former.h"
#include "boot_record.h"
#include "boot_units.h"
#include "clu_capture.h"
#include "mount_table.h"
#include "preflight_devices.h"
#include "preflight_path.h"

#define MAX_UNITS 4096
#define DEADLINE_S 3
#define RELOAD_S 10

static struct unit {
	char name[BOOT_NAME_MAX];
	char *shown; /* its block in the output of systemctl; NULL: none */
	unsigned search; /* the last one that has come by */
} units[MAX_UNITS];
static unsigned n_units, n_asked, search;

/* NULL: there are too many. */
static struct unit *unit_named(const char *name)
{
	for (unsigned i = 0; i < n_units; i++)
		if (!strcmp(units[i].name, name))
			return &units[i];
	if (n_units == MAX_UNITS)
		return NULL;
	snprintf(units[n_units].name, BOOT_NAME_MAX, "%s", name);
	return &units[n_units++];
}

/* systemctl prints a block for each unit, in the order of its arguments. */
static void ask_systemd(void)
{
	char path[PATH_MAX];
	const char *argv[MAX_UNITS + 5] = { path, "show", "-pId,WantedBy,RequiredBy,BoundBy,UpheldBy,TriggeredBy", "--" };
	struct clu_buf out = CLU_BUF_INIT;
	const char *block = NULL;

	for (unsigned i = n_asked; i < n_units; i++)
		argv[4 + i - n_asked] = units[i].name;
	if (!access("/run/systemd/system", F_OK) && preflight_program("systemctl", path) == CLU_A_PRESENT &&
		clu_capture(argv, DEADLINE_S, &out, NULL) == 0)
		block = out.data;
	for (unsigned i = n_asked; i < n_units && block; i++) {
		const char *end = strstr(block, "\n\n");

		units[i].shown = strndup(block, end ? (size_t)(end - block) : strlen(block));
		block = end ? end + 2 : NULL;
	}
	n_asked = n_units;
	clu_buf_free(&out);
}

/* Takes the next name of a unit off a block. systemctl quotes a name that has a backslash. */
static bool next_name(const char **text, char ret[BOOT_NAME_MAX])
{
	size_t n = 0;

	for (const char *c = *text; *c; *text = ++c) {
		if (n && (*c == ' ' || *c == '\n'))
			break;
		if (*c == '=')
			n = 0;
		else if (!strchr("\" \n", *c) && strncmp(c, "\\\\", 2) != 0 && n < BOOT_NAME_MAX - 1)
			ret[n++] = *c;
	}
	ret[n] = '\0';
	return n;
}

static bool is_boot_target(const char *name)
{
	const char *const *target = boot_targets;

	while (*target && strcmp(*target, name) != 0)
		target++;
	return *target;
}

/* cluster.conf may be newer than the generator's last run. */
static struct boot_units *held_units(void)
{
	static struct boot_units held;
	static bool tried;

	if (tried)
		return &held;
	tried = true;
	held.error = (boot_holds_units() ? boot_units_read(&held) : 0) ?: boot_record_add(&held);
	if (held.error)
		held.n = 0;
	return &held;
}

static bool is_held(const char *name)
{
	return boot_units_has(held_units(), name);
}

static bool will_be_masked(const char *parent, const char *name)
{
	char umbrella[BOOT_NAME_MAX];

	if (!is_boot_target(parent) && !(boot_umbrella(name, umbrella) && !strcmp(parent, umbrella) && !is_held(parent)))
		return false;
	return (boot_has_link(parent, "wants", name, true) || boot_has_link(parent, "requires", name, true)) && is_held(name);
}

/* The unit that a boot target wants, and that leads to this one; NULL: none. */
static const char *cause_of(const char *name)
{
	struct unit *u = unit_named(name);
	char parent[BOOT_NAME_MAX];
	const char *cause = NULL;

	if (!u || u->search == search)
		return NULL;
	u->search = search;
	if (u >= units + n_asked)
		ask_systemd();
	for (const char *text = u->shown; text && !cause && next_name(&text, parent);)
		if (!will_be_masked(parent, name))
			cause = is_boot_target(parent) ? u->name : cause_of(parent);
	return cause;
}

static bool is_pulled_in(const char *name, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	const char *cause;

	search++;
	cause = cause_of(name);
	if (cause)
		snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "%.*s", CLU_PREFLIGHT_DETAIL_MAX - 1, cause);
	return cause;
}

void preflight_boot_expect(const char *unit)
{
	char name[BOOT_NAME_MAX];

	if (boot_unit_name(unit, name))
		(void)unit_named(name);
}

enum clu_answer preflight_boot_unit(const char *unit, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	char name[BOOT_NAME_MAX];

	return boot_unit_name(unit, name) && is_pulled_in(name, detail) ? CLU_A_AT_BOOT : CLU_A_PRESENT;
}

/* A unit with RequiresMountsFor= mounts a disk of /etc/fstab in spite of noauto. */
static bool mounts_at_boot(void *detail, const char *folder, bool automatic)
{
	char name[BOOT_NAME_MAX];

	if (!boot_mount_unit(folder, ".mount", name))
		return automatic;
	return !boot_units_guard(held_units(), name) && ((automatic && !is_held(name)) || is_pulled_in(name, detail));
}

enum clu_answer preflight_boot_mount(const char *device, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	return preflight_each_configured_mount(device, mounts_at_boot, detail) ? CLU_A_AT_BOOT : CLU_A_PRESENT;
}

enum clu_answer preflight_boot_guest(const char *name, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	char link[PATH_MAX], path[PATH_MAX];

	snprintf(link, sizeof(link), "/etc/libvirt/qemu/autostart/%s.xml", name);
	if (preflight_file(link, path) != CLU_A_PRESENT)
		return CLU_A_PRESENT;
	snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "%s", name);
	return CLU_A_AT_BOOT;
}

static enum boot_state state_of(const char *unit)
{
	char path[PATH_MAX];
	const char *argv[] = { path, "show", "-pLoadState,ActiveState,Job", "--", unit, NULL };
	struct clu_buf out = CLU_BUF_INIT;
	enum boot_state state = BOOT_UNKNOWN;

	if (preflight_program("systemctl", path) == CLU_A_PRESENT && clu_capture(argv, DEADLINE_S, &out, NULL) == 0 && out.len) {
		bool is_down = strstr(out.data, "ActiveState=inactive") || strstr(out.data, "ActiveState=failed");

		if (!is_down || !strstr(out.data, "LoadState=loaded"))
			state = BOOT_SETTLED;
		else if (strstr(out.data, "Job=\n")) /* or a boot is about to start it */
			state = BOOT_DOWN;
	}
	clu_buf_free(&out);
	return state;
}

/* A name that does not fit is left out, since a shortened one would make the remedy wrong. */
static void name_first(const char *name, size_t n, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	if (snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "%zu %s", n - 1, name) >= CLU_PREFLIGHT_DETAIL_MAX)
		snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "%zu", n - 1);
}

/* By a newer cluster.conf than rgmanager's, what is about to be stopped would pass for the operator's. */
static bool is_settled(const char *version)
{
	return held_units()->version == strtoull(version, NULL, 10);
}

enum clu_answer preflight_former_units(const char *version, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	char unit[BOOT_NAME_MAX];
	size_t n;

	if (!boot_holds_units() || held_units()->error || boot_former_add(held_units()) < 0 || !is_settled(version))
		return CLU_A_UNKNOWN;
	n = boot_former_find(held_units(), state_of, unit);
	if (n)
		name_first(unit, n, detail);
	return n ? CLU_A_FORMER_UNIT : CLU_A_PRESENT;
}

/*
 * A disk that stays mounted when its service has gone is the machine's own, which a slip in cluster.conf had named.
 * A later mount proves nothing: it may be a look at the data.
 */
static void sort_former_disks(struct boot_units *held, bool services_have_stopped)
{
	struct mount_table mounts;
	size_t n = held->n_configured;

	if (n == held->n_disks || mount_table_read("/proc/self/mountinfo", &mounts) < 0)
		return;
	for (size_t i = n; i < held->n_disks; i++) {
		const struct mount_entry *top = mount_table_top(&mounts, held->disks[i].folder);

		held->disks[i].is_former |= !top || !strcmp(top->type, "autofs");
		if (held->disks[i].is_former || !services_have_stopped)
			held->disks[n++] = held->disks[i];
	}
	held->n_disks = n;
	mount_table_free(&mounts);
}

static bool lacks_guard(const struct boot_units *held)
{
	char name[BOOT_NAME_MAX], path[PATH_MAX];

	for (size_t i = 0; i < held->n_disks; i++) {
		if (!boot_mount_unit(held->disks[i].folder, ".mount", name))
			continue;
		snprintf(path, sizeof(path), BOOT_EARLY "/%s.d/" BOOT_GUARD, name);
		if (access(path, F_OK) < 0)
			return true;
	}
	return false;
}

/* Only a run of the generator makes or removes a guard, and so only a reload. detail: why it has failed. */
static bool guard_disks(const struct boot_units *held, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	int r = boot_record_write(held, true);
	char path[PATH_MAX];

	if (r < 0 && held->n_disks)
		snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, BOOT_RECORD " cannot be written (%s)", strerror(-r));
	else if ((r > 0 || lacks_guard(held)) &&
		 (preflight_program("systemctl", path) != CLU_A_PRESENT ||
			 clu_capture((const char *[]){ path, "daemon-reload", NULL }, RELOAD_S, NULL, NULL) != 0))
		snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "systemctl daemon-reload has failed");
	return !*detail;
}

enum clu_answer preflight_former_disks(const char *version, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	struct boot_units *held = boot_holds_units() ? held_units() : NULL;

	if (!held || held->error)
		return CLU_A_UNKNOWN;
	sort_former_disks(held, is_settled(version));
	if (!guard_disks(held, detail))
		return CLU_A_UNGUARDED;
	if (!is_settled(version))
		return CLU_A_UNKNOWN;
	if (held->n_disks == held->n_configured)
		return CLU_A_PRESENT;
	name_first(held->disks[held->n_configured].folder, held->n_disks - held->n_configured, detail);
	return CLU_A_FORMER_DISK;
}
