/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the WAL archive. The server's restore_command is the script "restore" in pga.conf, which runs the site's command only
 * while a copy needs the archive. So a slow archive delays no election.
 *
 * The archive may also hold timelines that no copy must follow: those of a restore test, or of a primary that was lost at once.
 */
#include "config.h"

#include "pga.h"

#define HISTORY_S 3
#define SEGMENT_S 300
#define MAX_TAKEN 1000
#define TAKEN ".taken"

static bool write_script(struct pga *a, const struct clu_buf *script, bool restores)
{
	return !pga_exists(a->conf) ||
	       (pga_write_buf(a, TEXT("%s/restore", a->conf), script) && pga_set_flag(a, "restoring", restores ? "" : NULL));
}

static bool write_local_script(struct pga *a, const char *text)
{
	PGA_BUF(script);

	clu_buf_str(&script, text);
	return write_script(a, &script, false);
}

bool pga_restore_nothing(struct pga *a)
{
	return write_local_script(a, "exit 1");
}

bool pga_restore_up_to(struct pga *a, uint32_t timeline)
{
	PGA_BUF(command);
	PGA_BUF(script);

	if (!pga_site_setting(a, "restore_command", &command))
		return false;
	if (!command.len)
		return pga_restore_nothing(a);
	clu_buf_printf(&script, "case $1 in *.history) [ $((0x${1%%.*})) -le %" PRIu32 " ] || exit 1 ;; esac\n", timeline);
	clu_buf_printf(&script, "timeout -k 1 %d sh -c ", SEGMENT_S);
	pga_command_word(command.data, &script);
	/* The server ends at an exit code above 125. */
	clu_buf_str(&script, " || exit 1");
	return write_script(a, &script, true);
}

uint32_t pga_newest_timeline(const struct pga *a)
{
	PGA_LISTING(wal, TEXT("%s/pg_wal", a->data));

	for (int i = wal.n; i--;)
		if (pga_ends_with(wal.entry[i]->d_name, ".history"))
			return (uint32_t)strtoul(wal.entry[i]->d_name, NULL, 16);
	return 1;
}

static bool fetch_history(struct pga *a, const char *command, uint32_t timeline)
{
	const struct pga_command how = { .seconds = HISTORY_S, .folder = a->data };
	const char *name = TEXT("%08X.history", timeline), *fetched = TEXT("%s/fetched", a->conf);

	return pga_unlink(a, fetched) && pga_run_hook(a, how, command, name, fetched) &&
	       pga_copy_tree(a, fetched, TEXT("%s/pg_wal/%s" TAKEN, a->data, name));
}

/* The server would ask the archive three times. A history gets its real name only later: a standby would try to follow it. */
bool pga_find_taken_timelines(struct pga_session *s)
{
	struct pga *a = s->agent;
	uint32_t own = pga_newest_timeline(a), taken = 0;

	if (!pga_exists(a->conf))
		return true;
	if (!pga_ask(s, "SELECT setting FROM pg_file_settings WHERE lower(name) = 'restore_command' ORDER BY seqno DESC"))
		return false;
	while (*pga_value(s, 0, 0) && taken < MAX_TAKEN && fetch_history(a, pga_value(s, 0, 0), own + taken + 1))
		taken++;
	if (pga_has_flag(a, "restoring"))
		return true;
	return write_local_script(a, "[ -e \"pg_wal/$1" TAKEN "\" ] && cp \"pg_wal/$1" TAKEN "\" \"$2\"");
}

/* A standby streams only from a primary that has the history of each timeline between theirs. */
bool pga_keep_taken_timelines(struct pga *a)
{
	PGA_LISTING(wal, TEXT("%s/pg_wal", a->data));
	uint32_t own = pga_newest_timeline(a);

	for (int i = 0; i < wal.n; i++) {
		const char *name = wal.entry[i]->d_name;
		uint32_t timeline = (uint32_t)strtoul(name, NULL, 16);

		if (!pga_ends_with(name, TAKEN))
			continue;
		const char *from = TEXT("%s/pg_wal/%s", a->data, name), *to = TEXT("%s/pg_wal/%08X.history", a->data, timeline);

		if (!(timeline < own && !pga_exists(to) ? pga_rename(a, from, to) : pga_unlink(a, from)))
			return false;
	}
	return true;
}
