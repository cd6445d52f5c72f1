/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The actions start, stop and status. */
#include "config.h"

#include "pga.h"

#define ARCHIVE_GRACE_MS 3000

bool pga_start(struct pga *a)
{
	struct pga_process server;

	if (!pga_recover_node_files(a) || !pga_check_setup(a) || !pga_await_restart(a, PGA_LONG_S))
		return false;
	if (pga_job_runs(a, PGA_SERVER_LANE, NULL))
		return true;
	if (pga_postmaster(a, &server) && pga_is_standby(a) && pga_script(a, "server-ready"))
		return pga_archive_resume(a) && pga_watch(a);
	if (!pga_script(a, "server-stop"))
		return false;
	if (!pga_has_database(a))
		return true;
	return pga_detect_restore(a) && pga_note_wal_link(a) && pga_start_standby(a, NULL) && pga_watch(a);
}

bool pga_stop(struct pga *a)
{
	const struct pga_command forget = { ARGV("rm", "-rf", "--", a->state), 20, .as_root = true };

	if (!pga_job_kill(a, PGA_SERVER_LANE) || !pga_finish_shutdown(a) || !pga_script(a, "server-stop"))
		return false;
	/* An archive_command that is killed may leave half a file in the archive. */
	return (pga_job_ends(a, PGA_ARCHIVE_LANE, ARCHIVE_GRACE_MS) || pga_job_kill(a, PGA_ARCHIVE_LANE)) &&
	       pga_execute(a, &forget) == 0;
}

/* A shutdown by hand refuses new clients at once, and may wait for a session or the archiver for ever. */
static bool is_shutting_down(const struct pga *a)
{
	PGA_BUF(lock);

	return strstr(pga_read(TEXT("%s/postmaster.pid", a->data), &lock), "\nstopping") != NULL;
}

static bool primary_status(struct pga *a)
{
	if (!pga_has_database(a) || pga_in_data(a, "standby.signal") || pga_job_runs(a, PGA_SERVER_LANE, NULL))
		return pga_fail_as(a, PGA_NOT_RUNNING, "the server is no primary");
	if (is_shutting_down(a))
		return pga_fail(a, "the server is shutting down, and takes no clients: stop it only with clusvcadm");
	return pga_check_alive(a, (a->timeout_s + 1) / 2) && pga_script(a, "server-status") && pga_watch(a);
}

bool pga_status(struct pga *a)
{
	if (!pga_exists(a->state))
		return pga_fail_as(a, PGA_NOT_RUNNING, "the copy is not started");
	if (a->as_primary)
		return primary_status(a);
	if (pga_job_runs(a, PGA_SERVER_LANE, NULL) || !pga_has_database(a))
		return true;
	if (!pga_script(a, "server-status"))
		return false;
	if (!pga_in_data(a, "standby.signal") && !pga_has_flag(a, "promoted"))
		return pga_fail(a, "the server was promoted by hand: it must be restarted as a standby");
	return (!pga_is_standby(a) || pga_check_limits(a)) && pga_watch(a);
}
