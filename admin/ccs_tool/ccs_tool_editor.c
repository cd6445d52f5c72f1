/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccs_tool edit: the configuration in force in the user's editor, then what ccs_tool_change does. */
#include "config.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ccs_tool.h"
#include "ccs_tool_desk.h"
#include "ccs_tool_doc.h"
#include "clu_args.h"
#include "clu_store.h"

/* The variable may hold options as well: a shell takes it apart, as everywhere. */
static int run_editor(const char *file)
{
	const char *editor = getenv("VISUAL");
	struct sigaction ignore = { .sa_handler = SIG_IGN }, old_int, old_quit;
	struct clu_buf script = CLU_BUF_INIT;
	int status = -1;
	pid_t pid;

	if (!editor || !*editor)
		editor = getenv("EDITOR");
	clu_buf_printf(&script, "%s \"$1\"", editor && *editor ? editor : "vi");
	/* A key for the editor is none for us. */
	(void)sigaction(SIGINT, &ignore, &old_int);
	(void)sigaction(SIGQUIT, &ignore, &old_quit);
	pid = script.error ? -1 : fork();
	if (!pid) {
		(void)sigaction(SIGINT, &old_int, NULL);
		(void)sigaction(SIGQUIT, &old_quit, NULL);
		execl("/bin/sh", "sh", "-c", clu_buf_text(&script), "sh", file, (char *)NULL);
		_exit(127);
	}
	while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	(void)sigaction(SIGINT, &old_int, NULL);
	(void)sigaction(SIGQUIT, &old_quit, NULL);
	if (status != 0)
		(void)ccs_fail("the editor (%s) did not end well: nothing was changed; set EDITOR to one that is installed",
			clu_buf_text(&script));
	clu_buf_free(&script);
	return status == 0 ? 0 : -EIO;
}

/* One round: 0 spread, 1 done without a change or given up by the user, else faulty: another round may mend it. */
static int round_of(const struct ccs_desk *d, const struct clu_conf *before, struct ccs_tool_change *change)
{
	struct clu_buf text = CLU_BUF_INIT;
	const void *old;
	size_t len;
	int r = run_editor(d->file);

	if (r < 0)
		return 1;
	r = clu_store_read(d->file, CLU_CONF_MAX_BYTES, &text);
	old = clu_conf_bytes(before, &len);
	if (r < 0) {
		(void)ccs_fail("%s cannot be read: %s", d->file, strerror(-r));
	} else if (text.len == len && !memcmp(text.data, old, len)) {
		puts("Nothing was changed.");
		r = 1;
	} else {
		change->data = text.data;
		change->len = text.len;
		r = ccs_tool_change(change);
	}
	if (text.data)
		explicit_bzero(text.data, text.len);
	clu_buf_free(&text);
	return r;
}

int ccs_tool_edit(int argc, char **argv)
{
	struct ccs_tool_change change = { .file = "cluster.conf" };
	struct clu_conf *before = NULL;
	bool keep = false;
	struct ccs_desk d;
	const void *bytes;
	size_t len;
	int r;

	if (!ccs_tool_change_options(argc, argv, &change)) {
		ccs_tool_change_usage(stdout,
			"Usage: ccs_tool edit [-y] [--force] [--wait]\n"
			"Opens the configuration in force in $VISUAL or $EDITOR (vi), validates it, shows what changes, and spreads it.\n");
		return 0;
	}
	clu_args_end(argc, argv, optind);
	r = ccs_tool_in_force(&before);
	if (r == 0)
		r = ccs_desk_make(&d, "edit", "cluster.conf");
	if (r < 0) {
		clu_conf_unref(before);
		return 1;
	}
	change.base_version = clu_conf_version(before);
	bytes = clu_conf_bytes(before, &len);
	r = clu_store_write(d.file, bytes, len, 0600);
	if (r < 0)
		(void)ccs_fail("%s cannot be written: %s; make room there", d.file, strerror(-r));
	while (r == 0) {
		r = round_of(&d, before, &change);
		if (r >= 0)
			break;
		keep = r == -ESTALE || !ccs_tool_ask("Edit it again?");
		r = keep ? r : 0;
	}
	if (keep)
		printf("What you wrote stays in %s until this machine starts anew.\n", d.file);
	else
		ccs_desk_remove(&d);
	clu_conf_unref(before);
	return r == CCS_UNCONFIRMED ? r : r < 0;
}
