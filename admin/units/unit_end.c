/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How each daemon is ended, and what keeps it from that. */
#include "config.h"

#include <fnmatch.h>
#include <limits.h>
#include <signal.h>

#include "clu_path.h"
#include "unit_steps.h"

#define END_S 60 /* for a daemon that has agreed to end */
#define KILL_S 10
#define COROSYNC_S 14
#define LVM_S 20
#define POLL_MS 200

/* Repeats the test until it holds. Only the reason of a last, failed try is shown. */
static bool await(unsigned long seconds, bool (*test)(const char *subject, struct clu_buf *why), const char *subject)
{
	uint64_t until_ms = unit_now_ms() + (uint64_t)seconds * 1000;
	struct clu_buf why = CLU_BUF_INIT;
	bool holds;

	while (!(holds = test(subject, &why)) && unit_now_ms() < until_ms) {
		clu_buf_free(&why);
		unit_sleep(POLL_MS);
	}
	if (!holds && why.len)
		puts(why.data);
	clu_buf_free(&why);
	return holds;
}

/* Of /etc/default/hawser; the units have the defaults. */
static const char *setting(const char *name)
{
	const char *value = getenv(name);

	return value ? value : "";
}

static bool await_release(bool (*test)(const char *subject, struct clu_buf *why))
{
	long seconds = strtol(setting("LOCK_RELEASE_TIMEOUT"), NULL, 10);

	return await(seconds > 0 ? (unsigned long)seconds : 0, test, NULL);
}

static bool has_ended(const char *daemon, struct clu_buf *why)
{
	clu_buf_printf(why, "%s has not ended: see its log in %s", daemon, clu_path(CLU_PATH_LOG));
	return !unit_daemon_pid(daemon);
}

static bool terminate(const char *daemon)
{
	unit_signal(unit_daemon_pid(daemon), SIGTERM);
	return await(END_S, has_ended, daemon);
}

/* systemd sends the signal itself. With this file, rgmanager stops frozen services too. */
static bool end_rgmanager(void)
{
	return !unit_is_shutdown() || unit_write(unit_run_path("rgmanager.shutdown"), "");
}

static bool corosync_answers(const char *subject, struct clu_buf *why)
{
	bool ok;

	(void)unit_output(UNIT_ASK_S, WORDS("cman_tool", "status"), &ok);
	return ok;
}

static bool end_cman(void)
{
	struct unit_words leave = { { "cman_tool", "leave", "-w", "-t", setting("CMAN_SHUTDOWN_TIMEOUT") }, 5 };
	char options[LINE_MAX];

	if (!unit_daemon_pid("corosync"))
		return true;
	/* A machine that shuts down is busy, and the tool gives up a corosync that is silent for 2 s. */
	(void)await(COROSYNC_S, corosync_answers, NULL);
	snprintf(options, sizeof(options), "%s", setting("CMAN_LEAVE_OPTS"));
	EACH_WORD(option, options, " \t\n")
		unit_words_add(&leave, option);
	return unit_run(UNIT_OWN_LIMIT, leave.word) || await(0, has_ended, "corosync");
}

static bool end_fenced(void)
{
	if (!unit_daemon_pid("fenced"))
		return true;
	return unit_run(UNIT_OWN_LIMIT, WORDS("fence_tool", "leave", "-w", setting("FENCE_LEAVE_TIMEOUT"))) &&
	       terminate("fenced");
}

static bool dlmd_is_unused(const char *subject, struct clu_buf *why)
{
	const Hawser__DlmAnswer *a = unit_lock_spaces();
	struct clu_buf used = CLU_BUF_INIT;
	bool known = a && (a->names_clients || unit_compat_dlmd_clients(&used)), unused;

	for (size_t i = 0; known && i < a->n_spaces; i++) {
		const Hawser__DlmSpaceInfo *s = a->spaces[i];

		if (s->locks)
			clu_buf_printf(&used, "%s%s (locks)", used.len ? ", " : "", s->name);
		for (size_t k = 0; k < s->n_client_pids; k++)
			clu_buf_printf(&used, "%s%s (process %u)", used.len ? ", " : "", s->name, s->client_pids[k]);
	}
	if (known)
		clu_buf_printf(why, "lock spaces of dlmd are in use: %s. End their programs, or give up orphan locks with: "
				    "dlm_tool leave SPACE",
			clu_buf_text(&used));
	else
		clu_buf_str(why, "dlmd does not answer, so its locks may be in use: see dlmd.log");
	unused = known && !used.len && !used.error;
	clu_buf_free(&used);
	return unused;
}

/* After SIGTERM, dlmd opens no lock space any more. So it gets the signal only when it can end. */
static bool end_dlmd(void)
{
	return !unit_daemon_pid("dlmd") || (await_release(dlmd_is_unused) && terminate("dlmd"));
}

static bool kernel_dlm_is_unused(const char *subject, struct clu_buf *why)
{
	bool unused = true;

	if (unit_is_shutdown())
		(void)unit_output(UNIT_ASK_S, WORDS("umount", "-a", "-t", "gfs2"), NULL);
	EACH_WORD(space, unit_folder("/sys/kernel/dlm"), "\n") {
		clu_buf_printf(why, "%s%s", unused ? "lock spaces of the kernel are in use: " : ", ", space);
		unused = false;
	}
	clu_buf_str(why, ". Unmount GFS2, or end their programs");
	return unused;
}

/* systemd ends dlm_controld itself, once nothing keeps it. */
static bool end_dlm(void)
{
	return await_release(kernel_dlm_is_unused);
}

/* The caller looks at the result. */
static void deactivate_shared_volumes(void)
{
	EACH_WORD(volume,
		unit_output(LVM_S, WORDS("lvs", "--readonly", "--noheadings", "-o", "lv_path", "-S", "vg_lock_type=dlm"), NULL),
		" \n")
		if (!access(volume, F_OK))
			(void)unit_run(UNIT_ASK_S, WORDS("umount", "-qA", volume));
	(void)unit_output(LVM_S, WORDS("lvchange", "-an", "-S", "vg_lock_type=dlm"), NULL);
}

static bool shared_volumes_are_inactive(const char *subject, struct clu_buf *why)
{
	const char *locks;

	if (unit_is_shutdown())
		deactivate_shared_volumes();
	locks = unit_lvm_locks();
	clu_buf_str(why, "volumes of a shared group are active. Unmount them, and deactivate them with: vgchange -an GROUP");
	return !unit_has_line(locks, "LK LV ex") && !unit_has_line(locks, "LK LV sh");
}

static bool end_lvmlocks(void)
{
	if (!await_release(shared_volumes_are_inactive))
		return false;
	if (!unit_has_line(unit_lvm_locks(), "VG ") || unit_run(END_S, WORDS("lvmlockctl", "--stop-lockspaces", "--wait", "1")))
		return true;
	puts("lvmlockd has not left its lock spaces: see dlm_tool why");
	return false;
}

static bool is_terminated(const char *unit, struct clu_buf *why)
{
	pid_t pid = (pid_t)strtol(unit_property(unit, "MainPID"), NULL, 10);

	clu_buf_printf(why, "%s has not ended: see journalctl -u %s", unit, unit);
	if (pid)
		unit_signal(pid, SIGTERM);
	return !pid;
}

/*
 * lvmlockd notices SIGTERM only while it waits in poll(). It misses one that comes just after a client, and systemd sends no
 * second one: the stop would hang for 90 s, and leave the daemon running.
 */
static bool end_lvmlockd(void)
{
	return end_lvmlocks() && await(END_S, is_terminated, "lvmlockd.service");
}

const struct unit_daemon *unit_daemon(const char *name)
{
	static const struct unit_daemon daemons[] = {
		{ "rgmanager", "rgmanager.service", NULL, end_rgmanager },
		{ "lvmlocks", "lvmlocks.service", "dlmd.service", end_lvmlocks },
		{ "lvmlockd", "lvmlockd.service", "dlmd.service", end_lvmlockd },
		{ "dlmd", "dlmd.service", "dlmd.service", end_dlmd },
		{ "dlm", "dlm.service", "fenced.service", end_dlm },
		{ "fenced", "fenced.service", "fenced.service", end_fenced },
		{ "cman", "cman.service", "cman.service", end_cman },
	};

	for (size_t i = 0; i < sizeof(daemons) / sizeof(daemons[0]); i++)
		if (!strcmp(daemons[i].name, name))
			return &daemons[i];
	return NULL;
}

/* ---- what rgmanager has left running ---- */

static bool is_empty_after(int signal, const char *cgroup, struct clu_buf *why)
{
	clu_buf_printf(why, "processes of cluster services are left in %s", cgroup);
	return !unit_signal_cgroup(cgroup, signal);
}

static bool is_empty(const char *cgroup, struct clu_buf *why)
{
	return is_empty_after(SIGCONT, cgroup, why);
}

static bool is_killed(const char *cgroup, struct clu_buf *why)
{
	return is_empty_after(SIGKILL, cgroup, why);
}

/* They would write to the bare mount points once the disks are unmounted. */
bool unit_end_leftovers(void)
{
	char *cgroup = unit_read(unit_run_path("rgmanager.cgroup"));

	cgroup[strcspn(cgroup, "\n")] = '\0';
	if (!unit_is_shutdown() || fnmatch("*/hawser-resources", cgroup, 0))
		return true;
	/* A router's survey and its tracked programs run in the unit's own cgroup, and outlive rgmanager by some seconds. */
	if (!fnmatch("*/rgmanager.service/hawser-resources", cgroup, 0) &&
		!unit_run(UNIT_ASK_S, WORDS("pidof", "-q", "rgmanager")))
		*strrchr(cgroup, '/') = '\0';
	return !unit_signal_cgroup(cgroup, SIGTERM) || await(END_S, is_empty, cgroup) || await(KILL_S, is_killed, cgroup);
}
