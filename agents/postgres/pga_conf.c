/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The settings that the agent owns. The server's config_file is in pga.conf, where no backup finds it, and includes:
 *
 *   site.conf    the site's postgresql.conf; while that has an error, the values that the server runs with
 *   role.conf    the primary that it follows
 *   spool.conf   see pga_archive.c
 *
 * Only synchronous_standby_names is in postgresql.auto.conf, so that it also binds a server that is started by hand.
 */
#include "config.h"

#include "pga.h"

#define AWAITED "synchronous_standby_names"

static const char top_file[] =
	"# Written by Hawser. Edit the file that site.conf includes.\n"
	"include 'site.conf'\n"
	"synchronous_standby_names = '\"reset by hand\"'\n"
	"include 'role.conf'\n"
	"include_if_exists 'spool.conf'\n";

/* This session cannot see the file's value of a setting that it overrides, or that no loaded module defines. */
static const char running_values[] =
	"SELECT name, setting FROM (SELECT f.name, f.setting, f.sourcefile, seqno FROM pg_file_settings f "
	" LEFT JOIN pg_settings s ON lower(s.name) = lower(f.name) WHERE error IS NULL "
	" AND (s.source NOT IN ('default', 'configuration file') OR s.name IS NULL AND f.name LIKE '%.%') "
	"UNION ALL SELECT name, reset_val, sourcefile, 0 FROM pg_settings WHERE source = 'configuration file') v "
	"WHERE sourcefile !~ '(/postgresql.auto|[+]replica/conf/(role|spool))[.]conf$' ORDER BY seqno";

static bool edit(struct pga *a, const char *path, const struct pga_setting *settings)
{
	PGA_BUF(old);
	PGA_BUF(text);

	pga_conf_edit(pga_read(path, &old), settings, &text);
	if (old.error)
		return pga_fail(a, "%s cannot be read: %s", path, strerror(-old.error));
	return !strcmp(clu_buf_text(&old), clu_buf_text(&text)) || pga_write_buf(a, path, &text);
}

static bool edit_auto_conf(struct pga *a, const struct pga_setting *settings)
{
	return edit(a, TEXT("%s/postgresql.auto.conf", a->data), settings);
}

/* postgresql.auto.conf would override role.conf. */
static bool write_role(struct pga *a, const struct pga_setting *role)
{
	for (const struct pga_setting *one = role; one->name; one++)
		if (!edit_auto_conf(a, (struct pga_setting[]){ { one->name, NULL }, { 0 } }))
			return false;
	return edit(a, TEXT("%s/role.conf", a->conf), role);
}

static bool write_awaited(struct pga *a, const char *awaited)
{
	return edit_auto_conf(a, (struct pga_setting[]){ { AWAITED, awaited }, { 0 } });
}

static bool include_site(struct pga *a)
{
	return pga_write(a, TEXT("%s/site.conf", a->conf), TEXT("include '%s'\n", a->config)) && pga_set_flag(a, "pinned", NULL);
}

bool pga_conf_prepare(struct pga *a, const char *conninfo)
{
	char slot[PGA_NAME_MAX];
	const struct pga_setting role[] = {
		{ "primary_conninfo", conninfo },
		{ "primary_slot_name", pga_slot_name(a->node, slot) },
		{ 0 },
	};

	return pga_write(a, TEXT("%s/postgresql.conf", a->conf), top_file) && include_site(a) &&
	       pga_unlink(a, TEXT("%s/role.conf", a->conf)) && write_role(a, role) && write_awaited(a, PGA_NOBODY);
}

/* PostgreSQL ignores a whole reload while one of its files has a syntax error or an unknown name. */
static bool reload_is_blocked(struct pga_session *s)
{
	return pga_holds(s, "NOT EXISTS (SELECT FROM pg_file_settings WHERE applied)");
}

static bool pin_running_values(struct pga_session *s)
{
	struct pga *a = s->agent;
	PGA_BUF(text);

	if (!pga_ask(s, running_values))
		return false;
	for (int row = 0; row < pga_rows(s); row++)
		pga_conf_line(&text, pga_value(s, row, 0), pga_value(s, row, 1));
	return pga_set_flag(a, "pinned", "") && pga_write_buf(a, TEXT("%s/site.conf", a->conf), &text);
}

/* Reading pg_file_settings sets pending_restart in this session. Such a setting is no error. */
static const char *first_error(struct pga_session *s)
{
	if (!pga_holds(s, "count(error) > 0 FROM pg_file_settings") ||
		!pga_ask(s, "SELECT concat_ws(': ', sourcefile || ':' || sourceline, name, error) FROM pg_file_settings f "
			    "WHERE error IS NOT NULL AND sourcefile IS NOT NULL "
			    "AND NOT EXISTS (SELECT FROM pg_settings WHERE name = lower(f.name) AND pending_restart) LIMIT 1"))
		return "";
	return pga_value(s, 0, 0);
}

static bool read_back(struct pga_session *s, const char *name, const char *value)
{
	return pga_await(s, TEXT("current_setting('%s') = '%s'", name, value)) ||
	       pga_fail(s->agent, "the server has not taken the new %s (%s): remove it from postmaster_options, and see %s", name,
		       s->agent->why, SERVER_LOG(s->agent));
}

bool pga_conf_apply(struct pga_session *s, const char *awaited, const struct pga_setting *role)
{
	struct pga *a = s->agent;
	bool wrapped;

	if (!pga_ask(s, "SHOW config_file"))
		return false;
	/* COMPAT: a server that release 1.0 has started reads the site's file directly, until its next start. */
	wrapped = pga_ends_with(pga_value(s, 0, 0), "+replica/conf/postgresql.conf");
	if ((role && !(wrapped ? write_role(a, role) : edit_auto_conf(a, role))) || (awaited && !write_awaited(a, awaited)))
		return false;
	if (reload_is_blocked(s) && (!wrapped || !pin_running_values(s) || reload_is_blocked(s)))
		return pga_fail(a, "the server cannot reload its settings: correct %s", first_error(s));
	if (!pga_ask(s, "SELECT pg_reload_conf()") || (awaited && !read_back(s, AWAITED, awaited)))
		return false;
	for (; role && role->name; role++)
		if (!read_back(s, role->name, role->value))
			return false;
	return true;
}

void pga_conf_review(struct pga_session *s)
{
	struct pga *a = s->agent;
	const char *error;
	PGA_BUF(port);

	if (pga_has_flag(a, "pinned") &&
		!(pga_site_setting(a, "port", &port) && include_site(a) && pga_ask(s, "SELECT pg_reload_conf()")))
		pga_warn("%s", a->why);
	error = first_error(s);
	if (*error)
		pga_warn("%s; the server would not start again: correct that line", error);
}

bool pga_conf_signal(struct pga *a, const char *awaited)
{
	struct pga_process server;

	return pga_postmaster(a, &server) && write_awaited(a, awaited) && kill(server.pid, SIGHUP) == 0;
}

bool pga_syncs_slots(struct pga_session *s)
{
	return PQserverVersion(s->conn) >= 170000 && pga_holds(s, "current_setting('wal_level') = 'logical'");
}
