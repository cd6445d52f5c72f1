/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The action follow, and the job "repair" for a copy that cannot simply stream. */
#include "config.h"

#include "pga.h"

#include <fcntl.h>

#define RETRY_MS 30000
#define FETCH_S 30 /* for each WAL file from the archive */
#define CHECKPOINT_S 900

/* A length of 0 ends the WAL. The record was never whole, so it holds no commit. */
static bool trim(struct pga *a, const struct pga_source *from)
{
	const char *path = TEXT("%s/pg_wal/%s", a->data, from->last_segment);
	const uint32_t length = 0;
	bool ok;
	int fd;

	pga_log(a, "this copy's WAL ends within a record, which is dropped");
	if (!pga_script(a, "server-stop") || !pga_spool_unshare(a))
		return false;
	fd = open(path, O_WRONLY | O_DSYNC | O_CLOEXEC);
	ok = (fd >= 0 && pwrite(fd, &length, sizeof(length), from->last_offset) == sizeof(length)) ||
	     pga_fail(a, "%s cannot be written: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return ok && pga_start_standby(a, NULL);
}

/* A backup that is restored by hand learns of each timeline in the archive. */
static bool retarget(struct pga *a, const struct pga_source *from)
{
	pga_log(a, "this copy waits for a timeline that the primary does not have, and is restarted without it");
	if (!pga_script(a, "server-stop"))
		return false;
	for (uint32_t timeline = pga_newest_timeline(a); timeline > from->timeline; timeline--)
		if (!pga_unlink(a, TEXT("%s/pg_wal/%08X.history", a->data, timeline)))
			return false;
	return pga_start_standby(a, NULL);
}

/* Succeeds when the standby streams. Fails when its replay stands still before that. */
static bool await_streaming(struct pga *a)
{
	uint64_t replayed = 0;
	PGA_SESSION(s);

	if (!pga_connect(a, &s, FETCH_S))
		return false;
	while (!pga_holds(&s, PGA_STREAMS ", pg_last_wal_replay_lsn()")) {
		if (pga_number(&s, 0, 1) > replayed)
			pga_allow(&s, FETCH_S);
		replayed = pga_number(&s, 0, 1);
		if (!pga_pause(&s))
			return pga_fail(a, PGA_WAL_IS_GONE);
	}
	return true;
}

static bool catch_up(struct pga *a, const struct pga_source *from)
{
	bool ok = pga_attach(a, from) && (!pga_has_flag(a, "restoring") || await_streaming(a));

	return pga_restore_nothing(a) && ok;
}

static bool fetch(struct pga *a, const struct pga_source *from)
{
	return pga_restore_up_to(a, from->timeline) && pga_has_flag(a, "restoring") && catch_up(a, from);
}

/* pg_rewind reads the primary's timeline from its last checkpoint. */
static bool prepare_rewind(struct pga *a, const struct pga_source *from)
{
	PGA_SESSION(primary);

	return pga_source_connect(a, from, &primary, CHECKPOINT_S) && pga_ask(&primary, "CHECKPOINT") &&
	       pga_script(a, "server-stop") && pga_copy_aside(a) && pga_spool_unshare(a) && pga_mark_complete(a, false);
}

static bool run_rewind(struct pga *a, const struct pga_source *from)
{
	PGA_BUF(restore);
	bool ok = pga_site_setting(a, "restore_command", &restore) &&
		  pga_run(a, PGA_LONG_S,
			  ARGV(TEXT("%s/pg_rewind", a->bin), "--no-ensure-shutdown", "-D", a->data, "--source-server",
				  from->conninfo, "--config-file", a->config, restore.len ? "--restore-target-wal" : NULL),
			  NULL);

	return pga_recover_node_files(a) && ok && (pga_in_data(a, "backup_label") || pga_fail(a, "it found nothing to rewind"));
}

/* A rewound or new copy is consistent only when it has replayed the primary's WAL. */
static bool start_repaired(struct pga *a, const struct pga_source *from)
{
	if (pga_forget_ready(a) && pga_note_origin(a) && pga_start_standby(a, from))
		return pga_mark_complete(a, true);
	(void)pga_script(a, "server-stop"); /* it may hold the slot that a new copy needs */
	return false;
}

static bool repair(struct pga *a)
{
	struct pga_source from;

	if (!pga_examine(a, &from))
		return false;
	if (from.follows || from.verdict == PGA_STREAM || (from.verdict == PGA_FETCH && fetch(a, &from)))
		return true;
	if (from.verdict == PGA_TRIM)
		return trim(a, &from);
	if (from.verdict == PGA_RETARGET)
		return retarget(a, &from);
	if (from.verdict == PGA_REWIND) {
		if (!prepare_rewind(a, &from))
			return false;
		if (run_rewind(a, &from) && start_repaired(a, &from))
			return catch_up(a, &from);
		pga_log(a, TEXT("pg_rewind failed, so a new copy is made: %s", a->why));
	}
	return pga_clone(a, &from) && start_repaired(a, &from) && catch_up(a, &from);
}

/* The state file "retry" has the time of the next attempt, and the reason. A long attempt earns the primary a long rest. */
bool pga_repair(struct pga *a)
{
	uint64_t begun = pga_now();
	struct pga_process server;

	if (repair(a))
		return pga_set_flag(a, "retry", NULL) && pga_set_flag(a, "command-tried", NULL);
	if (pga_set_flag(a, "retry", TEXT("%" PRIu64 " %s", pga_now() + RETRY_MS + (pga_now() - begun) / 4, a->why)) &&
		pga_has_database(a) && !pga_postmaster(a, &server))
		(void)pga_start_standby(a, NULL); /* else the next status fails */
	return false;
}

static bool abandon_repair(struct pga *a)
{
	return pga_job_kill(a, PGA_SERVER_LANE) && pga_script(a, "server-stop") && pga_recover_node_files(a) &&
	       (!pga_has_database(a) || pga_start_standby(a, NULL));
}

/* A standby that has paused for a higher limit cannot be compared. Its next start raises the limit. */
static bool examine(struct pga *a, struct pga_source *ret)
{
	if (pga_examine(a, ret))
		return true;
	return pga_has_database(a) && pga_is_standby(a) && !pga_check_limits(a) && pga_script(a, "server-stop") &&
	       pga_start_standby(a, NULL) && pga_examine(a, ret);
}

bool pga_follow(struct pga *a)
{
	const char *job = TEXT("repair:%s", a->primary);
	struct pga_source from;
	PGA_BUF(retry);
	char *reason;

	if (pga_job_runs(a, PGA_SERVER_LANE, job))
		return true;
	if (!pga_check_setup(a) || !pga_await_restart(a, PGA_LONG_S) ||
		(pga_job_runs(a, PGA_SERVER_LANE, NULL) && !abandon_repair(a)) || !examine(a, &from))
		return false;
	if (from.follows || from.verdict == PGA_STREAM)
		return (from.follows || pga_attach(a, &from)) && pga_watch(a);
	if (pga_now() < strtoull(pga_read(TEXT("%s/retry", a->state), &retry), &reason, 10))
		return pga_fail(a, "%s", reason);
	return pga_set_flag(a, "cloning", NULL) && pga_job_begin(a, PGA_SERVER_LANE, job);
}
