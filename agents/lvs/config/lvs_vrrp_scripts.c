/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the VRRP instances of keepalived.conf track, and whom they notify. */
#include "config.h"

#include "lvs_source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool line_stops_keepalived(const char *line)
{
	const char *name = line;

	while ((name = strstr(name, "keepalived")) != NULL && name[strlen("keepalived")] == '/')
		name++;
	return name && (strstr(line, "stop") || strstr(line, "kill") || strstr(line, "restart"));
}

static void search_script(void *ret_stops, const char *file, const char *text)
{
	for (; *text; text += strcspn(text, "\n"), text += *text != '\0') {
		char line[LVS_COMMAND_MAX];

		snprintf(line, sizeof(line), "%.*s", (int)strcspn(text, "#\n"), text);
		*(bool *)ret_stops |= line_stops_keepalived(line);
	}
}

/* A copy of the script may lie beside the file. False: there is neither. */
static bool search_file(const struct lvs_source *src, const struct stmt *s, const char *path, bool *ret_stops)
{
	struct clu_buf ignored = CLU_BUF_INIT;
	bool found = src->opts->include && (src->opts->include(s->file, strrchr(path, '/') + 1, search_script, ret_stops,
						    &ignored) > 0 ||
						   src->opts->include(s->file, path, search_script, ret_stops, &ignored) > 0);

	clu_buf_free(&ignored);
	return found;
}

/* Many scripts move the addresses by stopping keepalived, and exit with 0. */
static void inspect(struct lvs_source *src, const struct stmt *s, const char *command)
{
	bool stops = line_stops_keepalived(command);

	for (const char *p = command; *(p += strspn(p, " '\"")); p += strcspn(p, " '\"")) {
		char path[LVS_TEXT_MAX];
		bool is_script;

		snprintf(path, sizeof(path), "%.*s", (int)strcspn(p, " '\""), p);
		is_script = strstr(path, ".sh") || strstr(path, ".py") ||
			    (p == command && (!strstr(path, "bin/") || strstr(path, "local/")));
		if (*path == '/' && is_script && !search_file(src, s, path, &stops))
			lvs_source_warn(src, s, "%s cannot be read here; check that it does not stop keepalived to move the addresses", path);
	}
	if (stops)
		clu_buf_printf(&src->alerts, "%s:%u: warning: this script stops keepalived, which moves no address any more;"
					     " let a tracked script exit with 1 instead\n",
			s->file, s->line);
}

/* A word with a blank stood between double quotes, so its single ones belong to the command. */
static bool is_single_quoted(const struct stmt *s)
{
	return *stmt_word(s, 1) == '\'' && !strchr(stmt_word(s, 1), ' ');
}

/* The first n words after the key, without their outer quotes. */
static void put_words(struct stmt *s, unsigned n, struct clu_buf *ret)
{
	bool single = is_single_quoted(s) && strrchr(stmt_word(s, n), '\'');

	stmt_use(s, n + 1);
	for (unsigned i = 1; i <= n; i++) {
		clu_buf_str(ret, i > 1 ? " " : "");
		for (const char *p = stmt_word(s, i) + (single && i == 1); *p && !(single && i == n && !strcmp(p, "'")); p++) {
			p += *p == '\\' && p[1] == '"';
			clu_buf_append(ret, p, 1);
		}
	}
}

static void put_shell_quoted(const char *text, struct clu_buf *ret)
{
	clu_buf_str(ret, "'");
	for (; *text; text++)
		clu_buf_append(ret, *text == '\'' ? "'\\''" : text, *text == '\'' ? 4 : 1);
	clu_buf_str(ret, "'");
}

/* owner: the statement whose word `at` names the user, and the next one the group. Without that word, script_user counts. */
static void put_as_user(struct lvs_source *src, const char *command, struct stmt *owner, unsigned at, struct clu_buf *ret)
{
	const char *user, *group;

	if (!*stmt_word(owner, at)) {
		owner = stmt_take(stmt_first(&src->root, "global_defs"), "script_user");
		at = 1;
	}
	user = stmt_word(stmt_use(owner, at + 2), at);
	group = stmt_word(owner, at + 1);
	if (!*user && src->opts->script_user)
		user = src->opts->script_user;
	if (!*user || !strcmp(user, "root")) {
		clu_buf_str(ret, command);
		return;
	}
	clu_buf_printf(ret, *group ? "exec setpriv --reuid=%s --regid=%s" : "exec setpriv --reuid=%s --regid=$(id -g %s)", user, *group ? group : user);
	clu_buf_str(ret, " --init-groups ");
	if (strpbrk(command, "|&;<>`$")) {
		clu_buf_str(ret, "sh -c ");
		put_shell_quoted(command, ret);
	} else {
		clu_buf_str(ret, command);
	}
}

/* ---- tracks ---- */

/* False: an earlier instance has it too. Without a weight, a failure is keepalived's state FAULT. */
static bool open_track(struct lvs_source *src, const struct stmt *at, const char *name, bool has_weight)
{
	char line[LVS_TEXT_MAX];

	snprintf(line, sizeof(line), "track \"%.63s\" {\n", name);
	if (src->error || strstr(clu_buf_text(&src->text), line))
		return false;
	if (++src->n_tracks > CLU_MAX_TRACKS)
		lvs_source_fault(src, at, "more than %d scripts and links are tracked; call several from one script", CLU_MAX_TRACKS);
	lvs_source_put(src, at, "%s", line);
	if (!has_weight && src->opts->for_pulse && !src->merges)
		lvs_source_put(src, at, "required = 1\n");
	else if (!has_weight)
		lvs_source_warn(src, at, "while this fails on all routers, one of them keeps the addresses");
	return true;
}

/* entry: "NAME [weight N]". definition may be NULL. Returns whether there is a weight. */
static bool take_weight(struct lvs_source *src, struct stmt *entry, const struct stmt *definition)
{
	const char *inherited = stmt_word(stmt_take(definition, "weight"), 1);
	bool own = !strcmp(stmt_word(entry, 1), "weight");
	const char *text = own ? stmt_word(entry, 2) : inherited;
	unsigned weight = (unsigned)strtoul(text + (*text == '-'), NULL, 10);
	struct lvs_election *e = src->opts->ret_election;

	stmt_use(entry, own ? 3 : 1);
	if (e && weight && (!e->least_weight || weight < e->least_weight))
		e->least_weight = weight;
	return weight != 0;
}

static void put_count(struct lvs_source *src, const struct stmt *definition, const char *key)
{
	const struct stmt *s = stmt_take(definition, key);

	lvs_source_put_text(src, s ? s : definition, key, s ? stmt_word(s, 1) : "1");
}

/* Closes the track. */
static void put_program(struct lvs_source *src, const struct stmt *definition, const char *command)
{
	unsigned long interval_s = lvs_source_seconds(src, stmt_take(definition, "interval"), 1);

	lvs_source_put(src, definition, "program = \"");
	for (; *command; command++)
		lvs_source_put(src, definition, "%s%c", strchr("\"\\", *command) ? "\\" : "", *command);
	lvs_source_put(src, definition, "\"\ninterval = %lu\ntimeout = %lu\n", interval_s,
		lvs_source_seconds(src, stmt_take(definition, "timeout"), interval_s));
	put_count(src, definition, "fall");
	put_count(src, definition, "rise");
	lvs_source_put(src, definition, "}\n");
}

static void script_command(struct lvs_source *src, struct stmt *script, struct clu_buf *ret)
{
	struct clu_buf words = CLU_BUF_INIT;

	put_words(script, script->n - 1, &words);
	inspect(src, script, clu_buf_text(&words));
	if (strpbrk(clu_buf_text(&words), "|&;<>`") && !strstr(clu_buf_text(&words), "sh -c")) {
		struct clu_buf wrapped = CLU_BUF_INIT;

		/* "</dev/tcp/HOST/PORT" and "&>" are common, and dash knows neither. */
		lvs_source_warn(src, script, "bash reads this command, though keepalived may have used no shell; try it");
		clu_buf_str(&wrapped, "bash -c ");
		put_shell_quoted(clu_buf_text(&words), &wrapped);
		clu_buf_free(&words);
		words = wrapped;
	}
	put_as_user(src, clu_buf_text(&words), stmt_take(script->parent, "user"), 1, ret);
	clu_buf_free(&words);
}

/* kind: "vrrp_script" with the key "script", or "vrrp_track_process" with "process". */
static void put_tracked(struct lvs_source *src, struct stmt *entry, const char *kind, const char *key)
{
	struct stmt *definition = src->root.child, *what;
	struct clu_buf command = CLU_BUF_INIT;

	while (definition && (!stmt_is(definition, kind) || strcmp(stmt_word(definition, 1), stmt_word(entry, 0))))
		definition = definition->next;
	what = stmt_take(stmt_use(definition, 2), key);
	if (!what) {
		lvs_source_warn(src, stmt_use(entry, entry->n), "there is no %s %.80s, so it is not tracked", kind, stmt_word(entry, 0));
		return;
	}
	if (!open_track(src, entry, stmt_word(entry, 0), take_weight(src, entry, definition)))
		return;
	if (stmt_is(what, "script")) {
		script_command(src, what, &command);
	} else {
		clu_buf_str(&command, "pgrep -x ");
		put_shell_quoted(stmt_word(what, 1), &command);
	}
	put_program(src, definition, clu_buf_text(&command));
	clu_buf_free(&command);
}

/* The device of an address needs no track. */
static void put_link(struct lvs_source *src, const struct stmt *at, const char *device, bool has_weight)
{
	for (unsigned labelled = 0; labelled < 2; labelled++) {
		char written[LVS_TEXT_MAX];

		snprintf(written, sizeof(written), "\" \"%s%c", device, labelled ? ':' : '"');
		if (strstr(clu_buf_text(&src->text), written))
			return;
	}
	if (open_track(src, at, device, has_weight))
		lvs_source_put(src, at, "link = \"%s\"\nfall = 1\nrise = 1\n}\n", device);
}

static void put_tracks(struct lvs_source *src, const struct stmt *block)
{
	const struct stmt *device = stmt_take(block, "interface");

	if (!stmt_take(block, "dont_track_primary") && device)
		put_link(src, device, stmt_word(device, 1), false);
	for (struct stmt *list = block->child; list; list = list->next) {
		if (!stmt_is(list, "track_script") && !stmt_is(list, "track_process") && !stmt_is(list, "track_interface"))
			continue;
		for (struct stmt *entry = stmt_use(list, 1)->child; entry && !src->error; entry = entry->next) {
			if (stmt_is(list, "track_script")) {
				put_tracked(src, entry, "vrrp_script", "script");
			} else if (stmt_is(list, "track_process")) {
				put_tracked(src, entry, "vrrp_track_process", "process");
			} else {
				put_link(src, entry, stmt_word(entry, 0), take_weight(src, entry, NULL));
			}
		}
	}
}

/* ---- notify scripts ---- */

static const struct {
	const char *key, *state;
} notifies[LVS_NCOMMANDS] = {
	[LVS_CMD_ACTIVE] = { "notify_master", "MASTER" },
	[LVS_CMD_INACTIVE] = { "notify_backup", "BACKUP" },
	[LVS_CMD_FAULT] = { "notify_fault", "FAULT" },
	[LVS_CMD_EXIT] = { "notify_stop", "STOP" },
};

/* Those of the general script "notify". */
static void put_arguments(struct lvs_source *src, const struct stmt *block, enum lvs_pair_command when, struct clu_buf *ret)
{
	bool is_instance = stmt_is(block, "vrrp_instance");

	clu_buf_printf(ret, " %s %s %s", is_instance ? "INSTANCE" : "GROUP", stmt_word(block, 1), notifies[when].state);
	if (src->opts->for_pulse && is_instance && src->opts->ret_election)
		clu_buf_str(ret, " $" LVS_PRIORITY);
	else if (src->opts->for_pulse)
		clu_buf_printf(ret, " %u", is_instance ? lvs_vrrp_priority(src, block) : 0);
}

/* s may be NULL. */
static void add_notify(struct lvs_source *src, struct stmt *s, enum lvs_pair_command when)
{
	struct clu_buf words = CLU_BUF_INIT, *all = &src->commands[when];
	unsigned n;

	if (!s || s->n < 2 || src->error)
		return;
	n = is_single_quoted(s) ? s->n - 1 : 1;
	put_words(s, n, &words);
	if (when == LVS_CMD_ACTIVE || !stmt_is(s, "notify"))
		inspect(src, s, clu_buf_text(&words));
	if (stmt_is(s, "notify"))
		put_arguments(src, s->parent, when, &words);
	if (!src->opts->for_pulse)
		lvs_source_warn(src, s, "a cluster waits for a notify script, and ends it after 10 seconds");
	clu_buf_str(all, all->len ? "; (" : "(");
	put_as_user(src, clu_buf_text(&words), s, n + 1, all);
	clu_buf_str(all, ")");
	if (all->len >= LVS_COMMAND_MAX)
		lvs_source_fault(src, s, "the notify commands are longer than %d characters; call them from one script", LVS_COMMAND_MAX - 1);
	clu_buf_free(&words);
}

static void add_notifies(struct lvs_source *src, const struct stmt *block)
{
	struct stmt *backup = stmt_take(block, "notify_backup");

	for (enum lvs_pair_command when = 0; when < (src->opts->for_pulse ? LVS_NCOMMANDS : LVS_CMD_FAULT); when++) {
		add_notify(src, stmt_take(block, notifies[when].key), when);
		add_notify(src, stmt_take(block, "notify"), when);
	}
	for (struct stmt *s = src->opts->for_pulse ? NULL : block->child; s; s = s->next) {
		if ((stmt_is(s, "notify_fault") || stmt_is(s, "notify_stop")) && !strcmp(stmt_word(s, 1), stmt_word(backup, 1)))
			stmt_use(s, s->n);
		if (stmt_is(s, "notify"))
			lvs_source_warn(src, s, "the script gets BACKUP in place of FAULT and STOP, and no priority");
	}
}

void lvs_vrrp_put_scripts(struct lvs_source *src)
{
	for (const struct stmt *s = src->root.child; s && !src->error; s = s->next) {
		if (stmt_is(s, "vrrp_instance") || stmt_is(s, "vrrp_sync_group")) {
			put_tracks(src, s);
			add_notifies(src, s);
		}
	}
	/* What no instance tracks has no effect. */
	for (struct stmt **at = &src->root.child; *at;) {
		if (!(*at)->used && (stmt_is(*at, "vrrp_script") || stmt_is(*at, "vrrp_track_process")))
			*at = (*at)->next;
		else
			at = &(*at)->next;
	}
}
