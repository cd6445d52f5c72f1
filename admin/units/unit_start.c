/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Steps of a node's start; see "Start" and "Units of other packages" in hawser(7). */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <sys/file.h>

#include "admin_json.h"
#include "clu_path.h"
#include "clu_running.h"
#include "unit_steps.h"

#define KERNEL_TOOL "/usr/sbin/dlm_tool"
#define LVM_PREFIX "lvm_" /* of the lock space of a volume group */
#define LOCK_SPACE_S 120
#define GROUPS_S 30
#define PEER_POLL_MS 300
#define COROSYNC_END_MS 1000

/* Exit codes. */
#define CMAND_RUNS_ALREADY 4
#define UNFENCE_NOT_NEEDED 2
#define JOIN_IS_HELD 3 /* by a storage server that may have earlier writes of this node, or by a fence agent that still runs */

/*
 * The package corosync starts one of its own, which knows no other node. Where Pacemaker uses it, a person has to decide.
 * The stop of an inactive corosync.service would cancel the start of every unit that requires it.
 */
bool unit_stop_idle_corosync(void)
{
	return !unit_is_active("corosync.service") || unit_is_active("pacemaker.service") ||
	       SYSTEMCTL("-q", "stop", "corosync.service");
}

/* systemd finds the main process of cman.service by this file. */
bool unit_restore_pid_file(void)
{
	static const char path[] = "/run/corosync.pid";
	char line[32] = "", cgroups[48];

	EACH_WORD(pid, unit_output(UNIT_ASK_S, WORDS("pidof", "corosync"), NULL), " ") {
		snprintf(cgroups, sizeof(cgroups), "/proc/%.20s/cgroup", pid);
		if (!strstr(unit_read(cgroups), "/cman.service\n"))
			continue;
		if (atol(unit_read(path)) == atol(pid))
			return true;
		snprintf(line, sizeof(line), "%.20s\n", pid);
	}
	return !*line || unit_write(path, line);
}

/* The order of the units is not enough: a new start joins this step if it still runs for an interrupted one. */
bool unit_have_all_started(void)
{
	const char *const *units =
		WORDS("ccsd.service", "cman.service", "qdiskd.service", "fenced.service", "dlmd.service", "rgmanager.service");
	const char *const *failed;

	do {
		while (unit_has_job(units, "start", NULL))
			unit_sleep(1000);
		for (failed = units; *failed && !unit_state_is(*failed, "failed");)
			failed++;
	} while (unit_has_job(units, "start", NULL));
	if (*failed)
		printf("%s did not start: see systemctl status %s\n", *failed, *failed);
	return !*failed;
}

bool unit_reload_cmand(void)
{
	const int code = unit_exit_code(WORDS(HAWSER_SBIN_DIR "/cmand"), unit_daemon_pid("cmand") != 0);

	if (code == CMAND_RUNS_ALREADY)
		unit_signal(unit_daemon_pid("cmand"), SIGHUP);
	return !code || code == CMAND_RUNS_ALREADY;
}

/* systemd repeats this step, so a reload that fails is tried again. */
bool unit_keep_cmand(void)
{
	unit_await_end("cmand");
	/* cmand also ends with corosync. The pause lets systemd notice that first. */
	unit_sleep(COROSYNC_END_MS);
	(void)SYSTEMCTL("reload", "cman.service");
	return true;
}

bool unit_has_quorum_disk(void)
{
	return unit_run(UNIT_ASK_S, WORDS("ccs_tool", "query", "/cluster/quorumd/@*"));
}

bool unit_unfence(const char *wait_s)
{
	const int code = unit_exit_code(WORDS(HAWSER_SBIN_DIR "/fence_node", "-U", "-w", wait_s), false);

	return !code || code == UNFENCE_NOT_NEEDED;
}

/* Tells the tools why rgmanager does not run yet, until this process ends. */
static void announce_wait(void)
{
	const char *path = unit_run_path(CLU_START_WAITS ".pid");
	const int fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0644);

	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
		return;
	/* The step that has the lock may be waiting for this one. */
	if (errno != EWOULDBLOCK)
		printf("%s cannot be locked, so the tools do not know of this wait: %s\n", path, strerror(errno));
	if (fd >= 0)
		close(fd);
}

bool unit_join_fence_domain(const char *quorum_s, const char *wait_s)
{
	int code;

	announce_wait();
	do
		code = unit_exit_code(WORDS(HAWSER_SBIN_DIR "/fence_tool", "join", "-q", quorum_s, "-w", wait_s), false);
	while (code == JOIN_IS_HELD);
	return !code;
}

static bool is_alone_in_pair(void)
{
	json_t *status = json_loads(unit_output(UNIT_ASK_S, WORDS("cman_tool", "status", "--json"), NULL), 0, NULL);
	bool alone = is_set(status, "two_node") && number_of(status, "nodes") == 1;

	json_decref(status);
	return alone;
}

/*
 * With two_node, a node has quorum some seconds before corosync's links are up. An rgmanager that starts then forms a group of
 * its own. The peer takes that for a split, and the node must stop all its services, also frozen ones.
 */
bool unit_await_peer(unsigned seconds)
{
	announce_wait();
	for (uint64_t until_ms = unit_now_ms() + seconds * 1000ull; unit_now_ms() < until_ms && is_alone_in_pair();)
		unit_sleep(PEER_POLL_MS);
	return true;
}

/* Queues the start of those that are enabled, or that were stopped with our unit. Wants= would also start a disabled one. */
bool unit_start_clients(const char *const *units)
{
	/* One that has started before dlmd has the wrong library, and its groups are not started. */
	bool early = !strcmp(*units, "lvmlockd.service") && unit_is_active(*units) && !unit_has_line(unit_lvm_locks(), "VG ");
	bool ok = true;

	for (; *units; units++) {
		const char *mark = unit_run_path("stopped/%s", *units);

		if (access(mark, F_OK) && !unit_is_active(*units) && !unit_file_is(*units, "enabled"))
			continue;
		/* "fail": a stop that is queued already stays. */
		if (SYSTEMCTL("--no-block", "--job-mode=fail", early ? "restart" : "start", *units))
			(void)unlink(mark);
		else
			ok = false;
	}
	return ok;
}

static bool is_fence_domain_settled(void)
{
	json_t *domain = json_loads(unit_output(UNIT_ASK_S, WORDS(HAWSER_SBIN_DIR "/fence_tool", "ls", "--json"), NULL), 0, NULL);
	bool settled = is_set(domain, "joined") && is_set(domain, "quorate") && !json_array_size(json_object_get(domain, "victims"));

	json_decref(domain);
	return settled;
}

/*
 * dlm_controld starts only when each other node is a member, or fenced. It cannot merge a lock space that a node has joined
 * alone: recovery then hangs on all nodes. And since fenced does the startup fencing, a node of a pair would replay its peer's
 * journal.
 */
bool unit_admit_dlm(void)
{
	bool waited = false;

	for (; unit_daemon_pid("fenced"); waited = true) {
		if (is_fence_domain_settled())
			return true;
		if (!waited) {
			puts("dlm_controld waits for quorum, and until each missing node is back or fenced: see fence_tool ls");
			announce_wait();
		}
		unit_sleep(1000);
	}
	if (!waited && !unit_is_active("cman.service"))
		return true;
	puts("dlm_controld needs this node in the fence domain, and fenced does not run: systemctl start hawser.target");
	return false;
}

static const char *kernel_tool(void)
{
	return access(KERNEL_TOOL ".distrib", X_OK) ? KERNEL_TOOL : KERNEL_TOOL ".distrib";
}

/* dlm_controld has a process group for each lock space. */
static const char *process_groups(bool *ret_listed)
{
	return unit_output(GROUPS_S, WORDS("corosync-cpgtool"), ret_listed);
}

/*
 * No lock space is joined while the other nodes' dlm_controld still waits for a fencing, which it does for 30 s after any node's
 * return. It keeps all membership changes of that time, and revokes those that equal the newest. A node that has just joined
 * revokes the newest, and the lock space then hangs on all nodes. "fence_init" ends when the others begin their recovery.
 *
 * The wait is bounded, since rgmanager starts after this unit, and a wrong dlm.conf makes "fence_init" last.
 */
bool unit_await_dlm_recovery(void)
{
	const uint64_t end = unit_now_ms() + LOCK_SPACE_S * UINT64_C(1000);
	bool listed;

	if (!unit_daemon_pid("fenced") || (!unit_has_line(process_groups(&listed), "dlm:ls:") && listed))
		return true;
	for (bool waited = false; unit_now_ms() < end; waited = true) {
		const char *status = unit_output(UNIT_ASK_S, WORDS(kernel_tool(), "status"), NULL);

		if (unit_has_line(status, "daemon now ") && !strstr(status, "fence_init"))
			return true;
		/* systemd reports its end. */
		if (!*status && !unit_run(UNIT_ASK_S, WORDS("pidof", "-q", "dlm_controld")))
			return true;
		if (!waited) {
			puts("dlm_controld waits until the other nodes have seen the end of each fencing");
			announce_wait();
		}
		unit_sleep(PEER_POLL_MS);
	}
	printf("dlm_controld still waits for a fencing after %d s, so a mount of GFS2 may hang: "
	       "run '%s status' on the other nodes, and compare their dlm.conf with dlm_fence(8)\n",
		LOCK_SPACE_S, kernel_tool());
	return false;
}

/* Returns when dlmd can run a lock space: each other node is then a member, or fenced. Until then, it may use locks unseen. */
static bool await_other_nodes(void)
{
	if (!strcmp(unit_output(UNIT_ASK_S, WORDS("lvmconfig", "--typeconfig", "full", "global/use_lvmlockd"), NULL),
		    "use_lvmlockd=0"))
		return true;
	if (!is_fence_domain_settled())
		announce_wait();
	while (!unit_run(UNIT_OWN_LIMIT, WORDS("dlm_tool", "joinleave", "hawser_start"))) {
		if (!unit_is_active("dlmd.service"))
			return false;
		unit_sleep(1000);
	}
	return true;
}

enum lock_manager {
	NOT_KNOWN,
	KERNEL,
	DLMD,
};

/* The lock managers know nothing of each other, so all nodes must choose the same one. */
static enum lock_manager choose_lock_manager(void)
{
	const Hawser__DlmAnswer *a = await_other_nodes() ? unit_lock_spaces() : NULL;
	bool listed = false;

	if (a && unit_has_line(process_groups(&listed), "dlm:ls:" LVM_PREFIX))
		return KERNEL;
	if (!listed)
		return NOT_KNOWN;
	for (size_t i = 0; i < a->n_spaces; i++)
		if (unit_begins(a->spaces[i]->name, LVM_PREFIX))
			return DLMD;
	return unit_is_active("dlm.service") || unit_file_is("dlm.service", "enabled") ? KERNEL : DLMD;
}

static bool adopts_locks(void)
{
	return !fnmatch("*@(--adopt|-A)?([ =])1*", unit_property("lvmlockd.service", "ExecStart"), FNM_EXTMATCH);
}

static bool is_inactive(const char *group)
{
	bool listed;

	EACH_WORD(name, unit_output(UNIT_ASK_S, WORDS("dmsetup", "info", "-c", "--noheadings", "-o", "vg_name"), &listed), "\n") {
		if (strcmp(name, group) != 0)
			continue;
		printf("lvmlockd has died while volumes of %s are active: deactivate them on this node (clusvcadm --drain NODE), "
		       "and run systemctl start lvmlockd\n",
			group);
		return false;
	}
	if (!listed)
		printf("volumes of %s may be active: see why \"dmsetup info\" fails\n", group);
	return listed;
}

/* The kernel keeps the lock spaces of a killed lvmlockd, and a new one cannot join them. Their locks protect active volumes. */
static bool leave_stale_spaces(void)
{
	const char *tool = kernel_tool();

	EACH_WORD(space, unit_folder("/sys/kernel/dlm"), "\n") {
		if (!unit_begins(space, LVM_PREFIX))
			continue;
		if (!unit_is_active("cman.service") || unit_run(UNIT_ASK_S, WORDS("pidof", "-q", "lvmlockd")) || adopts_locks())
			return true;
		if (!is_inactive(space + strlen(LVM_PREFIX)) || !unit_run(LOCK_SPACE_S, WORDS(tool, "leave", space)))
			return false;
	}
	return true;
}

static bool link_configuration(void)
{
	const char *path = unit_run_path("lvmlockd.config");
	int r = clu_path_mkdirs(clu_path(CLU_PATH_RUN), 0);

	if (!r && symlink("config", path))
		r = -errno;
	if (r)
		printf("%s cannot be made: %s\n", path, strerror(-r));
	return !r;
}

static bool may_start_without_dlmd(void)
{
	if (!unit_is_active("cman.service") || !unit_is_active("dlm.service") || unit_file_is("dlmd.service", "masked"))
		return true;
	puts("only dlmd can tell which lock manager the other nodes use, and it does not run: systemctl start dlmd");
	return false;
}

/* The drop-in of lvmlockd.service names these two files, and does without them. */
bool unit_prepare_lvmlockd(void)
{
	if (!leave_stale_spaces())
		return false;
	(void)unlink(unit_run_path("lvmlockd.env"));
	(void)unlink(unit_run_path("lvmlockd.config"));
	/* The site's own drop-in has chosen dlmd. systemd keeps one of two mounts on a folder, so ours must be the same. */
	if (strstr(unit_property("lvmlockd.service", "BindReadOnlyPaths"), unit_run_path("config:")))
		return link_configuration();
	if (!unit_is_active("dlmd.service"))
		return may_start_without_dlmd();
	switch (choose_lock_manager()) {
	case DLMD:
		puts("lvmlockd takes its locks from dlmd");
		return link_configuration() &&
		       unit_write(unit_run_path("lvmlockd.env"), "LD_LIBRARY_PATH=" HAWSER_PKGLIB_DIR "\n");
	case KERNEL:
		puts("lvmlockd takes its locks from the kernel's lock manager, which needs dlm.service");
		return true;
	case NOT_KNOWN:
		break;
	}
	puts("dlmd or corosync does not tell which lock manager the other nodes use: see clustat --problems");
	return false;
}

/* A restart of lvmlockd or a refused stop may have left the lock spaces, while lvmlocks.service stays active. */
bool unit_start_lock_spaces(void)
{
	if (!unit_is_active("cman.service") || !unit_is_active("lvmlocks.service") ||
		unit_run(LOCK_SPACE_S, WORDS("lvm", "vgchange", "--lock-start", "--lock-opt", "auto")))
		return true;
	puts("the shared volume groups are not started: systemctl restart lvmlocks");
	return false;
}
