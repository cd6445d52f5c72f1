/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The actions promote and sync. */
#include "config.h"

#include "pga.h"

#define SYNC_S 8
#define PROMOTE_S 900

static const char end_conflicts[] =
	"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'client backend' AND xact_start IS NOT NULL "
	"AND pid <> pg_backend_pid() AND EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' "
	" AND (wait_event LIKE 'RecoveryConflict%' OR wait_event_type IN ('Lock', 'BufferPin')))";

/* The larger commits use up what pga_lag.c has confirmed ahead of time: 20 times 64 KiB exceed PGA_MAX_ADVANCE. */
static const char probe_commits[] =
	"DO $$BEGIN FOR round IN 1..10000 LOOP "
	"PERFORM pg_logical_emit_message(true, 'hawser', repeat(' ', CASE WHEN round BETWEEN 31 AND 50 THEN 65536 ELSE 0 END)); "
	"COMMIT; PERFORM pg_sleep(0.001) WHERE round > 1000; END LOOP; END$$";

static const char *slots_of(const struct pga_names *nodes, char ret[PATH_MAX])
{
	char slot[PGA_NAME_MAX], *end = ret;

	*ret = '\0';
	for (unsigned i = 0; i < nodes->n; i++)
		end = stpcpy(stpcpy(end, i ? "," : ""), pga_slot_name(nodes->name[i], slot));
	return ret;
}

/* The site may have used up max_replication_slots. That must not block commits; the standby's `follow` reports it. */
static void keep_slots(struct pga_session *s)
{
	char slots[PATH_MAX];

	slots_of(&s->agent->policy.peers, slots);
	(void)pga_ask(s, TEXT("SELECT pg_drop_replication_slot(slot_name) FROM " PGA_OUR_SLOTS " AND NOT active AND slot_name <> ALL ('{%s}'); "
			      "SELECT pg_create_physical_replication_slot(name, true) FROM unnest('{%s}'::name[]) name "
			      "WHERE name NOT IN (SELECT slot_name FROM pg_replication_slots)",
				 slots, slots));
}

/* A subscriber gets only what the standbys have, so it is never ahead of the next primary. */
static bool set_standbys(struct pga_session *s)
{
	const struct pga_policy *p = &s->agent->policy;
	struct pga_setting role[2] = { 0 };
	char slots[PATH_MAX];
	PGA_BUF(awaited);

	pga_awaited_names(p, &awaited);
	if (awaited.error || !s->agent->names_are_valid)
		return pga_fail(s->agent, "the standbys cannot be named");
	if (pga_syncs_slots(s))
		role[0] = (struct pga_setting){ "synchronized_standby_slots", slots_of(&p->standbys, slots) };
	return pga_conf_apply(s, clu_buf_text(&awaited), role);
}

/* Commits begin to wait only when the checkpointer has read the setting, and it may be busy. */
static bool see_a_commit_wait(struct pga_session *s)
{
	PGA_SESSION(probe);
	bool seen;

	if (!pga_connect(s->agent, &probe, SYNC_S) || !pga_ask(&probe, "SET log_min_messages = panic; SET synchronous_commit = on"))
		return false;
	if (!PQsendQuery(probe.conn, probe_commits))
		return pga_fail(s->agent, "%s", PQerrorMessage(probe.conn));
	seen = pga_await(s, TEXT("wait_event = 'SyncRep' FROM pg_stat_get_activity(%d)", PQbackendPID(probe.conn)));
	return seen && pga_ask(s, TEXT("SELECT pg_terminate_backend(%d)", PQbackendPID(probe.conn)));
}

/* Once a commit is seen to wait, all that was acknowledged without the standbys is in the WAL. */
static bool await_standbys(struct pga_session *s)
{
	struct pga_primary seen;
	uint64_t acknowledged;

	if (!see_a_commit_wait(s) || !pga_observe_primary(s, &seen))
		return false;
	acknowledged = seen.flushed;
	while (!pga_standbys_confirm(&s->agent->policy, &seen, acknowledged))
		if (!pga_pause(s) || !pga_observe_primary(s, &seen))
			return false;
	return true;
}

static bool await_release(struct pga_session *s)
{
	return pga_await(s, "NOT EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep')") ||
	       pga_fail(s->agent, "commits still wait, since the checkpointer has not read the new setting: check the disk's load");
}

/* Commits may be waiting for a lost standby. A session takes time, and pg_hba.conf may refuse it. */
static void signal_standbys(struct pga *a)
{
	PGA_BUF(awaited);

	pga_awaited_names(&a->policy, &awaited);
	if (!awaited.error && a->names_are_valid)
		(void)pga_conf_signal(a, clu_buf_text(&awaited)); /* set_standbys() repeats it, and reads it back */
}

bool pga_sync(struct pga *a)
{
	PGA_SESSION(s);

	if (pga_in_data(a, "standby.signal"))
		return pga_fail(a, "the server is no primary");
	signal_standbys(a);
	if (!pga_connect(a, &s, SYNC_S) || !set_standbys(&s))
		return pga_fail(a, "the synchronous standbys cannot be set: %s", a->why);
	keep_slots(&s);
	if (!a->policy.standbys.n)
		return a->policy.mode == PGA_STRICT || await_release(&s);
	if (!await_standbys(&s))
		return pga_fail(a, "a standby did not confirm the primary's WAL: %s", a->why);
	return pga_allow_lag(&s);
}

static bool has_last_record(struct pga *a, struct pga_session *s)
{
	uint64_t offset;

	if (!a->required || !pga_in_data(a, "standby.signal"))
		return true;
	if (!pga_observe_standby(s, &offset))
		return false;
	return offset >= a->required ||
	       pga_fail(a, "this copy lacks the last %" PRIu64 " bytes of the old primary's WAL: check its link, and switch over again",
		       a->required - offset);
}

/* A query that holds up the replay is ended. The reload wakes a startup process that has just begun to sleep. */
static bool end_recovery(struct pga_session *s)
{
	if (!pga_set_flag(s->agent, "promoted", "") || !set_standbys(s) || !pga_find_taken_timelines(s) ||
		!pga_ask(s, "SELECT pg_promote(false) WHERE pg_is_in_recovery()"))
		return false;
	keep_slots(s); /* their flushes take place while the server makes its new timeline */
	s->pauses = 0;
	while (!pga_holds(s, "NOT pg_is_in_recovery()")) {
		if (!pga_pause(s))
			return false;
		if (s->pauses % 5 == 0 &&
			(!pga_ask(s, end_conflicts) || !pga_ask(s, "SELECT pg_reload_conf() WHERE " PGA_REPLAYED)))
			return false;
	}
	return true;
}

static bool connect_anew(struct pga *a, struct pga_session *s)
{
	pga_disconnect(s);
	return pga_script(a, "server-stop") && pga_start_standby(a, NULL) && pga_connect(a, s, PROMOTE_S);
}

static bool promote_server(struct pga *a, struct pga_session *s)
{
	struct pga_process server;

	if (!(pga_postmaster(a, &server) && pga_connect(a, s, PROMOTE_S)) && !connect_anew(a, s))
		return false;
	if (!has_last_record(a, s))
		return false;
	/* A standby ends at its promotion if the old primary had higher limits. Its next start raises them. */
	if (!end_recovery(s) && !(connect_anew(a, s) && end_recovery(s)))
		return pga_fail(a, "the server cannot be promoted: %s", a->why);
	if (!pga_has_flag(a, "raised"))
		return true;
	pga_disconnect(s);
	return pga_script(a, "server-stop") && pga_launch(a, "", false) && pga_connect(a, s, PROMOTE_S);
}

bool pga_promote(struct pga *a)
{
	PGA_SESSION(s);

	if (!pga_exists(a->state))
		return pga_fail(a, "the copy is not started");
	if (pga_has_flag(a, "hung") && a->policy.standbys.n)
		return pga_fail(a, "the server has hung on this node, so a standby takes over");
	if (!pga_await_restart(a, PGA_LONG_S) || !pga_job_kill(a, PGA_SERVER_LANE))
		return false;
	if (!pga_has_database(a))
		return pga_fail(a, "%s holds no complete database: choose another node as the primary", a->data);
	/* Only a copy that an operator has restored replays the archive to its end. */
	if (!(pga_is_restored(a) ? pga_note_origin(a) : pga_restore_nothing(a)) || !promote_server(a, &s) ||
		!pga_keep_taken_timelines(a) || !pga_allow_lag(&s))
		return false;
	if (!pga_inherit_backlog(a))
		pga_log(a, TEXT("the old primary's last WAL may be missing in the archive: %s", a->why));
	return pga_watch(a);
}
