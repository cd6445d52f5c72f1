/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The warnings of `position`. rgmanager shows as many as fit into one line, so the gravest come first. */
#include "config.h"

#include "clu_room.h"
#include "pga.h"

#define COMPARE_MS 10000

/* Does this session's own role or database replace the server's value of the setting `name`? */
#define IS_MASKED                                                                                                               \
	"name IN (SELECT split_part(unnest(setconfig), '=', 1) FROM pg_db_role_setting WHERE (setrole, setdatabase) <> (0, 0) " \
	" AND (setrole = 0 OR pg_get_userbyid(setrole) = session_user) "                                                        \
	" AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())))"
#define MAY_DIFFER "regexp_split_to_array(coalesce(current_setting('hawser.may_differ', true), ''), '[, ]+')"
#define WAITS_FOR_STANDBY "(on|true|yes|1|remote_apply)"

/* The faults that the copies share are named by the primary alone, since only it can mend them. */
static const char *const primary_dangers[] = {
	"WITH file AS (SELECT sourcefile || ':' || sourceline AS place, setting ~* '^(on|t|y|1)' AS is_on FROM pg_file_settings "
	" WHERE lower(name) = 'default_transaction_read_only' ORDER BY seqno DESC LIMIT 1) "
	"SELECT format('this primary refuses writes, since %s is on (%s): set it to off, and reload', name, "
	" coalesce((SELECT place FROM file WHERE is_on), 'by ALTER ROLE ALL, an option, or an earlier file')) FROM pg_settings "
	"WHERE name = 'default_transaction_read_only' AND CASE WHEN " IS_MASKED " THEN (SELECT is_on FROM file) ELSE reset_val = 'on' END",

	"SELECT format('a failover can lose rows of a subscription: run ALTER SUBSCRIPTION %I SET (synchronous_commit = on) in the database %I', "
	" subname, (SELECT datname FROM pg_database d WHERE d.oid = subdbid)) "
	"FROM pg_subscription WHERE subenabled AND subsynccommit !~* '^" WAITS_FOR_STANDBY "'",

	"SELECT format('a role or database lowers synchronous_commit, so a failover can lose its commits: run ALTER ROLE %s%s RESET synchronous_commit', "
	" CASE setrole WHEN 0 THEN 'ALL' ELSE setrole::regrole::text END, "
	" (SELECT ' IN DATABASE ' || quote_ident(datname) FROM pg_database d WHERE d.oid = setdatabase)) "
	"FROM pg_db_role_setting, unnest(setconfig) item WHERE item ~* '^synchronous_commit=(?!" WAITS_FOR_STANDBY ")'",
};

static const char *const dangers[] = {
	"SELECT format('%s is %s%s, so %s: set it to %s', name, setting, ' (' || sourcefile || ':' || sourceline || ')', harm, safe) "
	"FROM pg_settings JOIN (VALUES ('fsync', '{off}'::text[], 'a loss of power can destroy this copy', 'on'), "
	"('synchronous_commit', '{off,local,remote_write}', 'a failover can lose acknowledged commits', 'on'), "
	"('full_page_writes', '{off}', 'an old primary cannot be rewound', 'on'), "
	"('max_slot_wal_keep_size', '{-1}', 'an absent standby fills the primary''s disk', 'a size')) "
	"rules(name, unsafe, harm, safe) USING (name) WHERE setting = ANY (unsafe)",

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

/* What hawser-postgres grants. The rights on functions are lost when the database postgres is made anew. */
static const char role_rights[] =
	"SELECT rolcanlogin AND (rolreplication OR rolsuper) AND has_database_privilege(oid, 'postgres', 'CONNECT') "
	" AND pg_has_role(oid, 'pg_checkpoint', 'USAGE') AND has_function_privilege(oid, 'pg_ls_dir(text, bool, bool)', 'EXECUTE') "
	" AND has_function_privilege(oid, 'pg_stat_file(text, bool)', 'EXECUTE') "
	" AND has_function_privilege(oid, 'pg_read_binary_file(text)', 'EXECUTE') "
	" AND has_function_privilege(oid, 'pg_read_binary_file(text, int8, int8, bool)', 'EXECUTE'), "
	"pg_has_role(oid, 'pg_read_all_settings', 'MEMBER') AND has_function_privilege(oid, 'pg_hba_file_rules()', 'EXECUTE') "
	"FROM pg_roles WHERE rolname = 'hawser_replication'";

#define GRANT_COMPARISON \
	"GRANT pg_read_all_settings TO hawser_replication; GRANT EXECUTE ON FUNCTION pg_hba_file_rules() TO hawser_replication"

/* As struct pga_rule: without the options, which may hold a secret. The rules for replication differ by design. */
static const char client_rules[] =
	"SELECT type, array_to_string(database, ','), array_to_string(user_name, ','), coalesce(address, ''), "
	"coalesce(netmask, ''), auth_method, line_number FROM pg_hba_file_rules() "
	"WHERE error IS NULL AND auth_method <> 'reject' AND database <> '{replication}' AND user_name <> '{hawser_replication}'";

/*
 * The first rule that matches must admit the copy at each address that the query %s returns. A rule with a host name, a group,
 * a pattern or a kind of encryption may match or not. It counts only if it admits.
 */
#define REFUSED_COPIES                                                                                                     \
	"SELECT format('pg_hba.conf would refuse another copy: begin it with "                                             \
	"\"host replication,postgres hawser_replication %%s "                                                              \
	"scram-sha-256\", and reload', peer::text) FROM (%s) peers(peer), unnest('{replication,postgres}'::text[]) db "    \
	"WHERE (SELECT auth_method <> 'reject' FROM pg_hba_file_rules() WITH ORDINALITY, LATERAL (SELECT "                 \
	"  db = ANY (database) OR db = 'postgres' AND 'all' = ANY (database), user_name && '{all,hawser_replication}', "   \
	"  CASE WHEN netmask IS NULL THEN nullif(address = 'all', false) "                                                 \
	"  WHEN family(address::inet) <> family(peer) THEN false "                                                         \
	"  ELSE address::inet & netmask::inet = peer & netmask::inet END) matches(its_db, its_user, its_address) "         \
	" WHERE error IS NULL AND type <> 'local' AND CASE auth_method WHEN 'reject' "                                     \
	"  THEN type = 'host' AND its_db AND its_user AND its_address "                                                    \
	"  ELSE (its_db OR db = 'postgres' AND database::text ~ '/|samerole') AND (its_user OR user_name::text ~ '[+/]') " \
	"   AND its_address IS NOT FALSE END ORDER BY ordinality LIMIT 1) IS NOT TRUE"

/* Without those of a node or a role. The agent's session has replaced some: see pga_sql.c. */
static const char shared_settings[] =
	"SELECT name, CASE source WHEN 'session' THEN reset_val ELSE current_setting(name) END FROM pg_settings WHERE context <> 'internal' "
	"AND (source IN ('default', 'configuration file', 'command line') OR source = 'session' AND NOT " IS_MASKED ") "
	"AND name !~ '^(primary_|recovery_|restore_|ssl_|tcp_|transaction_(?!timeout)|unix_socket_|syslog_|sync_repl|synchroni?[a-z]*_standby)' "
	"AND name !~ '_(file|directory)$|^(wal|commit_timestamp|subtransaction)_buffers$' "
	"AND name NOT IN ('cluster_name', 'hot_standby_feedback', 'max_slot_wal_keep_size', 'wal_keep_size', 'wal_recycle', "
	" 'max_stack_depth') "
	"AND name <> ALL (" MAY_DIFFER ")";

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

static struct pga_rule rule_in(const struct pga_session *s, int row)
{
	return (struct pga_rule){ pga_value(s, row, 0), pga_value(s, row, 1), pga_value(s, row, 2), pga_value(s, row, 3),
		pga_value(s, row, 4), pga_value(s, row, 5) };
}

static bool has_rule(const struct pga_session *s, struct pga_rule wanted)
{
	for (int row = 0; row < pga_rows(s); row++)
		if (pga_rule_covers(rule_in(s, row), wanted))
			return true;
	return false;
}

static bool compare_client_rules(struct pga_session *own, struct pga_session *primary, struct clu_buf *ret)
{
	if (!pga_holds(primary, "has_function_privilege('pg_hba_file_rules()', 'EXECUTE')") ||
		pga_holds(own, "'hba_file' = ANY (" MAY_DIFFER ")"))
		return true;
	if (!pga_ask(own, client_rules) || !pga_ask(primary, client_rules))
		return false;
	for (int row = 0; row < pga_rows(primary); row++) {
		if (has_rule(own, rule_in(primary, row)))
			continue;
		clu_buf_printf(ret, "warning: pg_hba.conf lacks the rule in line %s of the primary's, so a failover can lock clients out: "
				    "add that line here and reload, or list hba_file in hawser.may_differ\n",
			pga_value(primary, row, 6));
		break;
	}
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

/* After a switchover, the primary of today follows this copy. */
static bool admits_primary(struct pga_session *own, const struct pga_session *primary, struct clu_buf *ret)
{
	const char *address = PQhostaddr(primary->conn);

	if (!pga_ask(own, TEXT(REFUSED_COPIES, TEXT("SELECT inet '%.*s'", (int)strcspn(address, "%"), address))))
		return false;
	if (pga_rows(own))
		clu_buf_printf(ret, "warning: %s\n", pga_value(own, 0, 0));
	return true;
}

/* A primary that stops or is busy fails for a moment. The state file "uncompared" has the time of the first failure. */
static void note_failed_comparison(struct pga *a)
{
	PGA_BUF(since);

	if (!*pga_read(TEXT("%s/uncompared", a->state), &since))
		(void)pga_set_flag(a, "uncompared", TEXT("%" PRIu64, pga_now()));
	else if (pga_now() > strtoull(since.data, NULL, 10) + COMPARE_MS)
		pga_warn("the copies cannot be compared: %s", a->why);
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

	if (pga_now() < strtoull(pga_read(TEXT("%s/compared", a->state), &last), &warnings, 10) + COMPARE_MS) {
		fputs(warnings, stdout);
		return;
	}
	if (!pga_source_locate(a, s, &source) || !pga_source_connect(a, &source, &primary, 2) || !pga_note_backlog(&primary) ||
		!admits_primary(s, &primary, &found) || !compare_slots(s, &primary, &found) ||
		!compare_client_rules(s, &primary, &found) || !compare_settings(s, &primary, &found)) {
		note_failed_comparison(a);
		fputs(warnings, stdout);
		return;
	}
	fputs(clu_buf_text(&found), stdout);
	(void)pga_set_flag(a, "uncompared", NULL);
	(void)pga_set_flag(a, "compared", TEXT("%" PRIu64 "%s", pga_now(), clu_buf_text(&found)));
}

static void review_role(struct pga_session *s)
{
	const struct pga_names *peers = &s->agent->policy.peers;
	PGA_BUF(names);

	if (!peers->n || !pga_ask(s, role_rights))
		return;
	for (unsigned i = 0; i < peers->n; i++)
		clu_buf_printf(&names, " %s", peers->name[i]);
	if (!pga_is_true(s, 0, 0))
		pga_warn("the role hawser_replication lacks rights, so no copy could follow anew: run hawser-postgres primary%s here",
			clu_buf_text(&names));
	/* COMPAT: release 1.0 did not grant these. Without them, a standby cannot compare all settings, or pg_hba.conf. */
	else if (!pga_is_true(s, 0, 1) && !pga_ask(s, "SET LOCAL synchronous_commit = local; " GRANT_COMPARISON))
		pga_warn("some settings are not compared: run " GRANT_COMPARISON " (%s)", s->agent->why);
}

static void review_primary(struct pga_session *s)
{
	for (size_t i = 0; i < PGA_COUNT(primary_dangers); i++)
		warn_of(s, primary_dangers[i]);
	review_role(s);
	warn_of(s, TEXT(REFUSED_COPIES, "SELECT client_addr FROM pg_stat_get_activity(NULL) WHERE backend_type = 'walsender' "
					"AND client_addr IS NOT NULL AND pg_get_userbyid(usesysid) = 'hawser_replication'"));
}

/* The position is known by now, so a question without an answer only leaves its warning out. */
void pga_review(struct pga_session *s, bool is_primary)
{
	if (clu_is_full(s->agent->data) || clu_is_full(TEXT("%s/pg_wal", s->agent->data)))
		pga_warn("the disk of %s or of its WAL is full, so writes fail: remove other files, or grow it", s->agent->data);
	pga_conf_review(s);
	if (is_primary)
		review_primary(s);
	for (size_t i = 0; i < PGA_COUNT(dangers); i++)
		warn_of(s, dangers[i]);
	if (pga_holds(s, "CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END"))
		pga_warn("the replay of WAL is paused, so queries see old data, and a failover is slow: see %s", SERVER_LOG(s->agent));
	pga_archive_review(s);
	warn_of(s, pending_restart);
	if (*s->agent->primary && pga_holds(s, "EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')"))
		compare_with_primary(s);
}
