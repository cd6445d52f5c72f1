/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "unit_systemd.h"

#include <fnmatch.h>
#include <libgen.h>
#include <limits.h>

#include "clu_path.h"
#include "clu_store.h"

#define LVMLOCKD_S 10
#define MAX_FILE (1u << 20)

void unit_words_add(struct unit_words *w, const char *word)
{
	if (w->n < UNIT_MAX_WORDS)
		w->word[w->n++] = word;
}

bool unit_seconds(const char *text, unsigned *ret)
{
	size_t digits = strspn(text, "0123456789");

	if (!digits || digits > 9 || text[digits]) {
		fprintf(stderr, "\"%s\" is not a time in whole seconds: correct it in /etc/default/hawser\n", text);
		return false;
	}
	*ret = (unsigned)strtoul(text, NULL, 10);
	return true;
}

bool unit_begins(const char *text, const char *prefix)
{
	return !strncmp(text, prefix, strlen(prefix));
}

bool unit_has_line(const char *text, const char *prefix)
{
	for (; !unit_begins(text, prefix); text++)
		if (!(text = strchr(text, '\n')))
			return false;
	return true;
}

char *unit_property(const char *unit, const char *name)
{
	return unit_output(UNIT_ASK_S, WORDS("systemctl", "show", "-P", name, unit), NULL);
}

bool unit_state_is(const char *unit, const char *state)
{
	return !strcmp(unit_property(unit, "ActiveState"), state);
}

bool unit_is_active(const char *unit)
{
	const char *state = unit_property(unit, "ActiveState");

	return !strcmp(state, "active") || !strcmp(state, "reloading");
}

bool unit_file_is(const char *unit, const char *state)
{
	return unit_begins(unit_output(UNIT_ASK_S, WORDS("systemctl", "is-enabled", unit), NULL), state);
}

bool unit_is_shutdown(void)
{
	return !strcmp(unit_output(UNIT_ASK_S, WORDS("systemctl", "is-system-running"), NULL), "stopping");
}

bool unit_has_job(const char *const *units, const char *types, struct clu_buf *ids)
{
	bool any = false;

	EACH_WORD(line, unit_output(UNIT_ASK_S, WORDS("systemctl", "list-jobs", "--no-legend", "--plain", "--full"), NULL),
		"\n") {
		char id[16], name[256], type[16];
		const char *const *unit = units;

		if (sscanf(line, "%15s %255s %15s", id, name, type) != 3 || fnmatch(types, type, FNM_EXTMATCH))
			continue;
		while (*unit && fnmatch(*unit, name, FNM_NOESCAPE))
			unit++;
		if (*unit && ids)
			clu_buf_printf(ids, " %s", id);
		any = any || *unit;
	}
	return any;
}

bool unit_is_stopping(const char *const *units, struct clu_buf *ids)
{
	return unit_has_job(units, "@(stop|restart)", ids);
}

const char *unit_lvm_locks(void)
{
	return unit_output(LVMLOCKD_S, WORDS("lvmlockctl", "-i"), NULL);
}

const char *unit_run_path(const char *fmt, ...)
{
	static struct clu_buf path;
	va_list ap;

	clu_buf_free(&path);
	clu_buf_printf(&path, "%s/", clu_path(CLU_PATH_RUN));
	va_start(ap, fmt);
	clu_buf_vprintf(&path, fmt, ap);
	va_end(ap);
	return clu_buf_text(&path);
}

char *unit_read(const char *path)
{
	static struct clu_buf text;
	static char empty[1];

	clu_buf_free(&text);
	return clu_store_read(path, MAX_FILE, &text) == 0 && text.len ? text.data : empty;
}

bool unit_write(const char *path, const char *text)
{
	char folder[PATH_MAX];
	int r;

	snprintf(folder, sizeof(folder), "%s", path);
	r = clu_path_mkdirs(dirname(folder), 0);
	if (!r)
		r = clu_store_write(path, text, strlen(text), 0644);
	if (r < 0)
		printf("%s cannot be written: %s\n", path, strerror(-r));
	return !r;
}
