/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-unit-stop guard NAME | end NAME | target | leftovers
 * "end" is the ExecStop of NAME.service, for a stop that has no guard, or has bypassed it.
 */
#include "config.h"

#include "cman_votes.h"
#include "unit_steps.h"

/* systemctl shows nothing of a stop that succeeds. So the terminals get the warning, while the services still run. */
static void warn_of_quorum(void)
{
	struct clu_buf text = CLU_BUF_INIT;
	const struct cman_info *info;

	clu_buf_str(&text, "hawser.target is stopping; ");
	if (cman_info_get(&info) == 0 && cman_votes_stop_ends_quorum(info, cman_info_own(info), &text)) {
		clu_buf_str(&text, ". \"systemctl start hawser.target\" gives them quorum again.");
		fprintf(stderr, "warning: %s\n", clu_buf_text(&text));
		(void)unit_run(UNIT_ASK_S, WORDS("wall", "--timeout", "2", clu_buf_text(&text)));
	}
	clu_buf_free(&text);
}

int main(int argc, char **argv)
{
	const struct unit_daemon *d = argc == 3 ? unit_daemon(argv[2]) : NULL;

	unit_host_init();
	if (d && d->upholder && !strcmp(argv[1], "guard"))
		return !unit_guard(d);
	if (d && !strcmp(argv[1], "end"))
		return !d->end();
	if (argc == 2 && !strcmp(argv[1], "target")) {
		warn_of_quorum();
		return !unit_guard_target();
	}
	if (argc == 2 && !strcmp(argv[1], "leftovers"))
		return !unit_end_leftovers();
	fputs("hawser-unit-stop: only Hawser's units run this program; use: systemctl stop hawser.target\n", stderr);
	return 2;
}
