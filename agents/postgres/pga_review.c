/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The warnings of `position`. rgmanager shows as many as fit into one line, so the gravest come first. */
#include "config.h"

#include "pga.h"

#define COMPARE_MS 10000

static const char *const dangers[] = {
	"SELECT format('%s is %s%s, so %s: set it to %s', name, setting, ' (' || sourcefile || ':' || sourceline || ')', harm, safe) "
	"FROM pg_settings JOIN (VALUES ('fsync', '{off}'::text[], 'a loss of power can destroy this copy', 'on'), "
	"('synchronous_commit', '{off,local,remote_write}', 'a failover can lose acknowledged commits', 'on'), "
	"('full_page_writes', '{off}', 'an old primary cannot be rewound', 'on'), "
	"('max_slot_wal_keep_size', '{-1}', 'an absent standby fills the primary''s disk', 'a size')) "
	"rules(name, unsafe, harm, safe) USING (name) WHERE setting = ANY (unsafe)",

	"SELECT 'a role or database lowers synchronous_commit, so a failover can lose its commits: see pg_db_role_setting' "
	"FROM pg_db_role_setting, unnest(setconfig) item WHERE item ~* '^synchronous_commit=(?!on|true|yes|1|remote_apply)'",

	"SELECT format('%s:%s: %s; the server would not start again: correct that line', current_setting('hba_file'), line_number, "
	"error) FROM pg_hba_file_rules WHERE error IS NOT NULL AND type IS NULL",

	"SELECT format('%s of WAL wait for their replay, so a failover is slow: check the disk and long queries', pg_size_pretty(n)) "
	"FROM pg_wal_lsn_diff(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) n WHERE pg_is_in_recovery() AND n > 2 ^ 30",

	/* A former primary that follows nobody may be promoted again, and its slots with it. */
	"SELECT format('the unused slot %s keeps WAL on this standby: run SELECT pg_drop_replication_slot(%1$L) here', slot_name) "
	"FROM pg_replication_slots s WHERE " PGA_STREAMS " AND NOT active AND restart_lsn IS NOT NULL "
	"AND NOT starts_with(slot_name, 'hawser_') AND to_jsonb(s) ->> 'synced' IS DISTINCT FROM 'true'",
};

static const char pending_restart[] =
	"SELECT format('a restart of this copy is pending for %s', string_agg(name, ', ')) FROM pg_settings "
	"WHERE pending_restart AND source NOT IN ('command line', 'override') HAVING count(*) > 0";

/* Without those of a node, a role or a session. */
static const char shared_settings[] =
	"SELECT name, current_setting(name) FROM pg_settings WHERE context <> 'internal' "
	"AND source IN ('default', 'configuration file', 'command line') "
	"AND name !~ '^(primary_|recovery_|restore_|ssl_|tcp_|transaction_|unix_socket_|syslog_|sync_repl|synchroni?[a-z]*_standby)' "
	"AND name !~ '_(file|directory)$|^(wal|commit_timestamp|subtransaction)_buffers$' "
	"AND name NOT IN ('cluster_name', 'hot_standby_feedback', 'max_slot_wal_keep_size', 'wal_keep_size', 'wal_recycle', "
	" 'max_stack_depth') "
	"AND name <> ALL (regexp_split_to_array(coalesce(current_setting('hawser.may_differ', true), ''), '[, ]+'))";

static const char logical_slots[] =
	"SELECT slot_name FROM pg_replication_slots s WHERE slot_type = 'logical' AND NOT temporary AND wal_status <> 'lost' "
	"AND slot_name !~ '^pg_[0-9]+_sync_' AND (NOT pg_is_in_recovery() OR to_jsonb(s) ->> 'synced' = 'true')";

static void warn_of(struct pga_session *s, const char *query)
{
	if (pga_ask(s, query) && pga_rows(s))
		pga_warn("%s", pga_value(s, 0, 0));
}

static int row_of(const struct pga_session *s, const char *name)
{
	for (int row = 0; row < pga_rows(s); row++)
		if (!strcmp(pga_value(s, row, 0), name))
			return row;
	return -1;
}

/* Values are not shown: a command may hold a secret. */
static bool compare_settings(struct pga_session *own, struct pga_session *primary, struct clu_buf *ret)
{
	PGA_BUF(names);

	if (!pga_ask(own, shared_settings) || !pga_ask(primary, shared_settings))
		return false;
	for (int row = 0; row < pga_rows(primary); row++) {
		int same = row_of(own, pga_value(primary, row, 0));

		if (same >= 0 && strcmp(pga_value(own, same, 1), pga_value(primary, row, 1)) != 0)
			clu_buf_printf(&names, "%s%s", names.len ? ", " : "", pga_value(own, same, 0));
	}
	if (names.len)
		clu_buf_printf(ret, "warning: settings differ from the primary's: %.90s; make them equal, or list them in hawser.may_differ\n",
			names.data);
	return true;
}

static bool compare_slots(struct pga_session *own, struct pga_session *primary, struct clu_buf *ret)
{
	const char *remedy = PQserverVersion(own->conn) >= 170000 ? "set failover = true for its subscription"
								  : "PostgreSQL 17 can keep it";
	PGA_BUF(names);

	if (!pga_ask(own, logical_slots) || !pga_ask(primary, logical_slots))
		return false;
	for (int row = 0; row < pga_rows(primary); row++)
		if (row_of(own, pga_value(primary, row, 0)) < 0)
			clu_buf_printf(&names, "%s%s", names.len ? ", " : "", pga_value(primary, row, 0));
	if (names.len)
		clu_buf_printf(ret, "warning: a switchover or failover would lose the logical slot %.90s: %s\n", names.data, remedy);
	return true;
}

/* The state file "compared" has the time of the last comparison, and then its warnings. */
static void compare_with_primary(struct pga_session *s)
{
	struct pga *a = s->agent;
	struct pga_source source;
	PGA_SESSION(primary);
	PGA_BUF(last);
	PGA_BUF(found);
	char *warnings;

	if (pga_now() < strtoull(pga_read(TEXT("%s/compared", a->state), &last), &warnings, 10) + COMPARE_MS ||
		!pga_source_locate(a, s, &source) || !pga_source_connect(a, &source, &primary, 2) ||
		!pga_note_backlog(&primary) || !compare_slots(s, &primary, &found) || !compare_settings(s, &primary, &found)) {
		fputs(warnings, stdout);
		return;
	}
	fputs(clu_buf_text(&found), stdout);
	(void)pga_set_flag(a, "compared", TEXT("%" PRIu64 "%s", pga_now(), clu_buf_text(&found)));
}

/* The position is known by now, so a question without an answer only leaves its warning out. */
void pga_review(struct pga_session *s)
{
	pga_conf_review(s);
	for (size_t i = 0; i < PGA_COUNT(dangers); i++)
		warn_of(s, dangers[i]);
	if (pga_holds(s, "CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END"))
		pga_warn("the replay of WAL is paused, so queries see old data, and a failover is slow: see %s", SERVER_LOG(s->agent));
	pga_archive_review(s);
	warn_of(s, pending_restart);
	if (*s->agent->primary && pga_holds(s, "EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')"))
		compare_with_primary(s);
}
