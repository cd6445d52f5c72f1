/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * PostgreSQL cannot bound the lag of an asynchronous standby. So under replication="async" a process of the agent is the
 * synchronous standby. It stores nothing, and confirms WAL ahead of time: up to max_lag beyond what the slowest standby has.
 * It ends with the server, or when synchronous_standby_names changes.
 */
#include "config.h"

#include "pga.h"

#include <endian.h>
#include <poll.h>

#define BUSY_MS 10
#define IDLE_MS 1000
#define ANSWER_S 10

/* "Standby status update" of the streaming replication protocol. */
struct __attribute__((packed)) status_update {
	char kind;
	uint64_t written, flushed, applied, clock;
	char wants_reply;
};

/* The server starts the process, in its data folder. So it is in the server's cgroup, and outlives rgmanager. */
bool pga_allow_lag(struct pga_session *s)
{
	struct pga *a = s->agent;
	const char *name = TEXT(PGA_LAG_PREFIX "%" PRIu64 "_%d", pga_now(), getpid());
	PGA_BUF(names);

	if (a->policy.mode != PGA_ASYNC || !a->policy.standbys.n)
		return true;
	for (unsigned i = 0; i < a->policy.standbys.n; i++)
		clu_buf_printf(&names, " %s", a->policy.standbys.name[i]);
	pga_allow(s, ANSWER_S);
	if (pga_conf_apply(s, name, NULL) &&
		pga_ask(s, TEXT("COPY (SELECT WHERE false) TO PROGRAM $$OCF_RESKEY_RGMANAGER_max_lag=%" PRIu64
				" OCF_RESKEY_RGMANAGER_standbys='%s' setsid -f '%s' bound-lag %s$$",
				   a->policy.max_lag, clu_buf_text(&names), a->program, name)) &&
		pga_await(s, TEXT("EXISTS (SELECT FROM pg_stat_replication WHERE application_name = '%s' AND sync_state = 'sync')", name)))
		return true;
	return pga_fail(a, "the process that bounds the lag does not start: %s; see %s", a->why, SERVER_LOG(a));
}

static bool confirm(PGconn *stream, uint64_t lsn)
{
	const struct status_update update = { 'r', htobe64(lsn), htobe64(lsn), htobe64(lsn), 0, 0 };

	return PQputCopyData(stream, (const char *)&update, sizeof(update)) == 1 && PQflush(stream) == 0;
}

static bool discard_wal(PGconn *stream, bool idle)
{
	struct pollfd socket = { .fd = PQsocket(stream), .events = POLLIN };
	char *message;
	int len = 0;

	(void)poll(&socket, 1, idle ? IDLE_MS : 0);
	for (uint64_t end = pga_now() + BUSY_MS; !len && pga_now() < end && poll(&socket, 1, BUSY_MS) > 0;) {
		if (!PQconsumeInput(stream))
			return false;
		while ((len = PQgetCopyData(stream, &message, true)) > 0)
			PQfreemem(message);
	}
	return len == 0;
}

bool pga_bound_lag(struct pga *a, const char *name)
{
	char conninfo[PATH_MAX];
	struct pga_primary seen;
	PGA_SESSION(s);
	PGA_SESSION(stream);

	closefrom(STDERR_FILENO + 1); /* those of the server */
	a->data = ".";
	a->policy.peers = a->policy.standbys;
	if (!pga_connect(a, &s, ANSWER_S) || !pga_local_conninfo(a, conninfo) ||
		!pga_connect_to(a, &stream, conninfo, name, ANSWER_S) ||
		!pga_ask(&s, "SET log_statement = none; SET log_min_duration_statement = -1; SELECT pg_current_wal_flush_lsn()") ||
		!pga_ask(&stream, TEXT("START_REPLICATION %s", pga_value(&s, 0, 0))))
		return false;
	while (pga_observe_primary(&s, &seen)) {
		uint64_t allowed = pga_lag_allowance(&a->policy, &seen);

		if (strcmp(seen.awaited, name) != 0)
			return true;
		if (!confirm(stream.conn, allowed) || !discard_wal(stream.conn, allowed >= seen.flushed))
			return pga_fail(a, "%s ends: %s", name, PQerrorMessage(stream.conn));
		pga_allow(&s, ANSWER_S);
	}
	return false;
}
