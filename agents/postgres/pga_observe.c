/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects the facts that the core judges. */
#include "config.h"

#include "pga.h"

#include "clu_clock.h"

#define FLUSH_MS 300 /* longer than the default of wal_writer_delay */

static const char primary_facts[] =
	"SELECT pg_current_wal_flush_lsn(), current_setting('synchronous_standby_names'), "
	"current_setting('synchronous_commit') IN ('on', 'remote_apply'), "
	"pg_conf_load_time() > now() - interval '8s' OR EXISTS (SELECT FROM pg_stat_replication "
	" WHERE starts_with(application_name, '" PGA_LAG_PREFIX "') AND sync_state = 'sync'), "
	"(SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query_start < now() - interval '8s')";

static const char sender_facts[] =
	"SELECT application_name, slot_name, pid, flush_lsn, state = 'streaming', sync_state = 'sync' "
	"FROM pg_stat_replication LEFT JOIN pg_replication_slots ON active_pid = pid WHERE flush_lsn IS NOT NULL";

/* PostgreSQL knows a synchronous standby only by a name, in any case. But one receiver at most holds the node's slot. */
static void find_sender(const struct pga_session *s, const char *node, struct pga_sender *ret)
{
	char slot[PGA_NAME_MAX];

	pga_slot_name(node, slot);
	for (int row = 0; row < pga_rows(s); row++) {
		if (strcasecmp(pga_value(s, row, 0), node) != 0)
			continue;
		if (strcmp(pga_value(s, row, 1), slot) != 0) {
			ret->namesake = true;
		} else if (pga_is_true(s, row, 4)) {
			ret->pid = (int)pga_number(s, row, 2);
			ret->flushed = pga_number(s, row, 3);
			ret->synchronous = pga_is_true(s, row, 5);
		}
	}
}

bool pga_observe_primary(struct pga_session *s, struct pga_primary *ret)
{
	const struct pga_names *peers = &s->agent->policy.peers;

	if (!pga_ask(s, primary_facts))
		return false;
	*ret = (struct pga_primary){
		.flushed = pga_number(s, 0, 0),
		.commits_flush = pga_is_true(s, 0, 2),
		.lag_is_bound = pga_is_true(s, 0, 3),
		.waiting = (unsigned)pga_number(s, 0, 4),
	};
	snprintf(ret->awaited, sizeof(ret->awaited), "%s", pga_value(s, 0, 1));
	if (!pga_ask(s, sender_facts))
		return false;
	for (unsigned i = 0; i < peers->n; i++)
		find_sender(s, peers->name[i], &ret->sender[i]);
	return true;
}

/* A standby that has just started does not know how much WAL it has. One that reads the archive has no last record. */
bool pga_observe_standby(struct pga_session *s, uint64_t *ret_offset)
{
	if (!pga_has_flag(s->agent, "restoring") && !pga_await(s, "pg_last_wal_receive_lsn() IS NOT NULL OR " PGA_REPLAYED))
		return pga_fail(s->agent, "the server is still replaying its WAL");
	if (!pga_ask(s, "SELECT greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())"))
		return false;
	*ret_offset = pga_number(s, 0, 0);
	return true;
}

bool pga_replay_goes_on(struct pga *a, const void *unused)
{
	struct pga_process server, child;
	PGA_BUF(title);

	(void)unused;
	if (pga_now() < a->replay.looked_ms + 1000 || !pga_postmaster(a, &server))
		return true;
	a->replay.looked_ms = pga_now();
	PGA_LISTING(proc, "/proc");
	for (int at = 0; pga_next_child(&proc, &at, server.pid, &child);)
		if (strstr(pga_read(TEXT("/proc/%d/cmdline", child.pid), &title), ": startup") &&
			pga_replay_stalls(&a->replay, title.data, child.state == 'S'))
			return pga_fail(a, PGA_WAL_IS_GONE);
	return true;
}

/* The agent commits only if WAL waits for the disk and nobody else flushes any. So an idle database stays idle. */
bool pga_prove_commit(struct pga_session *s)
{
	uint64_t patience = pga_now() + FLUSH_MS, first = 0;

	s->pauses = 0;
	do {
		if (!pga_ask(s, "SELECT pg_current_wal_insert_lsn(), pg_current_wal_flush_lsn()"))
			return false;
		first = first ? first : pga_number(s, 0, 1);
		if (pga_number(s, 0, 1) > first || pga_number(s, 0, 1) >= pga_number(s, 0, 0))
			return true;
	} while (pga_now() < patience && pga_pause(s));
	return pga_ask(s, "SELECT set_config('synchronous_commit', 'local', true), pg_logical_emit_message(true, 'hawser', '')");
}

static uint64_t last_wal_write(const struct pga *a)
{
	PGA_LISTING(wal, TEXT("%s/pg_wal", a->data));
	uint64_t last = 0;
	struct stat st;

	for (int i = 0; i < wal.n; i++)
		if (pga_is_segment(wal.entry[i]->d_name) && stat(TEXT("%s/pg_wal/%s", a->data, wal.entry[i]->d_name), &st) == 0 &&
			clu_clock_to_ns(st.st_mtim) > last)
			last = clu_clock_to_ns(st.st_mtim);
	return last;
}

static uint64_t cpu_time(const struct pga_process *server)
{
	PGA_LISTING(proc, "/proc");
	struct pga_process child;
	uint64_t sum = server->cpu_ms;

	for (int at = 0; pga_next_child(&proc, &at, server->pid, &child);)
		sum += child.cpu_ms;
	return sum;
}

/* A refusal is an answer too: the server may be full, or in crash recovery. */
static bool answers(struct pga *a, unsigned seconds, bool *ret_connects)
{
	PGA_SESSION(s);

	*ret_connects = pga_connect(a, &s, seconds);
	return (*ret_connects && pga_prove_commit(&s)) || !s.timed_out;
}

bool pga_check_alive(struct pga *a, unsigned seconds)
{
	struct pga_vitals v = { .elapsed_ms = seconds * UINT64_C(1000) };
	struct pga_process server;
	uint64_t wal, cpu;

	if (!pga_postmaster(a, &server) || (server.state != 'T' && answers(a, 1, &v.connects)))
		return pga_set_flag(a, "hung", NULL);
	wal = last_wal_write(a);
	cpu = cpu_time(&server);
	/* The queue of a suspended server's socket fills up, and the kernel then refuses connections for it. */
	for (uint64_t end = pga_now() + v.elapsed_ms; server.state == 'T' && pga_now() < end && pga_postmaster(a, &server);)
		(void)pga_process_ends(&server, 200);
	if ((server.state != 'T' && answers(a, seconds, &v.connects)) || !pga_postmaster(a, &server))
		return true;
	v.suspended = server.state == 'T';
	v.wrote_wal = last_wal_write(a) != wal;
	v.cpu_ms = cpu_time(&server);
	v.cpu_ms -= cpu < v.cpu_ms ? cpu : v.cpu_ms;
	if (!pga_is_hung(&v))
		return true;
	return pga_set_flag(a, "hung", "") && pga_fail(a, "the primary hangs: it has %s for %u s; check its disk and %s",
						      v.connects ? "written no commit" : "accepted no connection", seconds,
						      SERVER_LOG(a));
}
