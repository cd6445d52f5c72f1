/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends a primary. The action waits only for the standbys; the job "restart" waits for the archiver. */
#include "config.h"

#include "pga.h"

#define ANSWER_S 2
#define HANG_S 15
#define KILL_MS 5000
#define LOOK_MS 20
#define ARCHIVER_MS 10000
#define CHECKPOINTER ": checkpointer"

/* It runs while clients still write, and leaves little for the checkpoint of the shutdown. */
bool pga_checkpoint(struct pga *a)
{
	PGA_SESSION(s);

	if (!pga_connect(a, &s, ANSWER_S))
		return false;
	pga_allow(&s, a->timeout_s);
	return pga_ask(&s, "CHECKPOINT");
}

static bool kill_server(struct pga *a, const struct pga_process *server)
{
	struct pga_process child;
	PGA_BUF(victims);

	kill(server->pid, SIGSTOP);
	PGA_LISTING(proc, "/proc");
	for (int at = 0; pga_next_child(&proc, &at, server->pid, &child);) {
		clu_buf_append(&victims, &child, sizeof(child));
		kill(child.pid, SIGKILL);
	}
	clu_buf_append(&victims, server, sizeof(*server));
	kill(server->pid, SIGKILL);
	for (size_t at = 0; at < victims.len; at += sizeof(child)) {
		memcpy(&child, victims.data + at, sizeof(child));
		if (!pga_process_ends(&child, KILL_MS))
			return pga_fail(a, "SIGKILL does not end the server's process %d: look at dmesg for blocked I/O", child.pid);
	}
	return true;
}

/* seen: NULL if the server could not be asked. */
static bool serves_standby(const struct pga_primary *seen, pid_t pid)
{
	for (unsigned i = 0; seen && i < PGA_MAX_NODES; i++)
		if (seen->sender[i].pid == pid)
			return true;
	return !seen && pga_process_shows(pid, ": walsender hawser_replication ");
}

/*
 * A shutdown waits for each receiver of WAL, even one that came through the service's address, which is gone. The server takes
 * no queries by now, so the titles of its processes tell them apart. Returns whether a standby is still served.
 */
static bool end_other_senders(const struct pga_process *server, const struct pga_primary *seen)
{
	PGA_LISTING(proc, "/proc");
	struct pga_process child;
	bool busy = false;

	for (int at = 0; pga_next_child(&proc, &at, server->pid, &child);) {
		if (serves_standby(seen, child.pid))
			busy = true;
		else if (pga_process_shows(child.pid, ": walsender "))
			kill(child.pid, SIGTERM);
	}
	return busy;
}

/* Where the shutdown checkpoint begins; 0: none is written. */
static uint64_t last_record(struct pga *a)
{
	PGA_BUF(control);

	if (!pga_control_data(a, &control) ||
		!pga_starts_with(pga_control_value(clu_buf_text(&control), "Database cluster state"), "shut down\n"))
		return 0;
	return pga_lsn_parse(pga_control_value(control.data, "Latest checkpoint location"));
}

/* 0: none. */
static pid_t child_titled(const struct pga_process *server, const char *title)
{
	PGA_LISTING(proc, "/proc");
	struct pga_process child;

	for (int at = 0; pga_next_child(&proc, &at, server->pid, &child);)
		if (pga_process_shows(child.pid, title))
			return child.pid;
	return 0;
}

/*
 * Returns as last_record(). No process of a server can write after that record.
 * A server that recovers from a crash writes none, and a shutdown at the start of that recovery never ends its new checkpointer.
 */
static uint64_t shut_down(struct pga *a, const struct pga_process *server, const struct pga_primary *seen)
{
	const pid_t checkpointer = seen ? 0 : child_titled(server, CHECKPOINTER);
	const bool recovers = !seen && child_titled(server, ": startup");
	uint64_t begun = pga_now(), last;

	kill(server->pid, SIGINT);
	while (!pga_process_ends(server, pga_now() < begun + 1000 ? LOOK_MS : 10 * LOOK_MS)) {
		if (!seen && (recovers || (child_titled(server, CHECKPOINTER) ?: checkpointer) != checkpointer)) {
			pga_log(a, "the server has crashed: it is stopped without a checkpoint");
			(void)kill_server(a, server); /* the script's stop follows, and judges */
			return 0;
		}
		if (!end_other_senders(server, seen) && (last = last_record(a)))
			return last;
		if (pga_now() > begun + a->shutdown_s * UINT64_C(1000)) {
			pga_log(a, TEXT("the server has not ended within %u s: it is stopped by force", a->shutdown_s));
			(void)kill_server(a, server); /* the script's stop follows, and judges */
			return 0;
		}
	}
	return last_record(a);
}

static bool observe(struct pga *a, struct pga_primary *ret)
{
	PGA_SESSION(s);

	return !pga_has_flag(a, "hung") && pga_connect(a, &s, ANSWER_S) && pga_observe_primary(&s, ret);
}

/* Clients are waiting, so the script is asked only in doubt. */
static bool is_fit(struct pga *a, const struct pga_process *server)
{
	struct stat own, named;

	return (pga_process_shows(server->pid, "hawser.replicated=on") && stat(TEXT("/proc/%d/cwd", server->pid), &own) == 0 &&
		       stat(a->data, &named) == 0 && own.st_dev == named.st_dev && own.st_ino == named.st_ino) ||
	       pga_script(a, "server-fit");
}

static bool end_writes(struct pga *a)
{
	struct pga_process server;
	struct pga_primary seen;
	uint64_t last;
	bool known;

	if (!pga_exists(a->state) || !pga_postmaster(a, &server) || !is_fit(a, &server))
		return pga_script(a, "server-stop");
	known = observe(a, &seen);
	if (!known && (pga_has_flag(a, "hung") || !pga_check_alive(a, HANG_S)))
		return kill_server(a, &server) && pga_script(a, "server-stop");
	last = shut_down(a, &server, known ? &seen : NULL);
	if (!last)
		return pga_script(a, "server-stop");
	printf("offset: %" PRIu64 "\nrestarts: yes\n", last + 1);
	/* Nothing must start this folder as a primary again. On a full disk the restart reports the failure. */
	(void)pga_write(a, TEXT("%s/standby.signal", a->data), "");
	return pga_set_flag(a, "demoted", "");
}

/* The server starts again while the next primary is promoted. One that has hung is left to the recovery of its copy. */
bool pga_demote(struct pga *a)
{
	if (pga_job_runs(a, PGA_SERVER_LANE, NULL) || pga_is_standby(a))
		return true;
	if (!end_writes(a))
		return false;
	return !pga_exists(a->state) || !pga_has_database(a) || pga_has_flag(a, "hung") ||
	       pga_job_begin(a, PGA_SERVER_LANE, "restart");
}

static time_t last_archived(const struct pga *a)
{
	struct stat st;

	return stat(TEXT("%s/pg_wal/archive_status", a->data), &st) == 0 ? st.st_mtime : 0;
}

/* An archiver may go on while it makes progress. What it leaves is archived from the spool. */
bool pga_finish_shutdown(struct pga *a)
{
	uint64_t deadline = pga_now() + a->shutdown_s * UINT64_C(500);
	struct pga_process server;

	if (!pga_postmaster(a, &server))
		return pga_set_flag(a, "demoted", NULL);
	if (pga_has_flag(a, "hung") || server.state == 'T')
		return kill_server(a, &server) && pga_set_flag(a, "demoted", NULL);
	while (pga_has_flag(a, "demoted")) {
		time_t before = last_archived(a);

		if (pga_process_ends(&server, ARCHIVER_MS))
			break;
		if (last_archived(a) == before || pga_now() > deadline) {
			kill(server.pid, SIGQUIT);
			return pga_script(a, "server-stop") && pga_set_flag(a, "demoted", NULL);
		}
	}
	return pga_set_flag(a, "demoted", NULL);
}

bool pga_restart(struct pga *a)
{
	return pga_finish_shutdown(a) && pga_start_standby(a, NULL);
}
