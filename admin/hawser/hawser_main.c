/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser(8): the list of its verbs. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "ccs_tool_doc.h"
#include "clu_stdout.h"
#include "hawser_verb.h"

static const struct hawser_verb *verb(unsigned i)
{
	static const struct hawser_verb *const verbs[] = {
		&hawser_init,
		&hawser_join,
		&hawser_add,
		&hawser_status,
		&hawser_drill,
		&hawser_apply,
		&hawser_import,
		&hawser_takeover,
		&hawser_help,
		NULL,
	};

	return verbs[i];
}

const struct hawser_verb hawser_top = {
	.name = "hawser",
	.operands = "COMMAND",
	.summary = "Sets up a high-availability cluster, gives it services, and shows its state.",
	.options = { { "version", .help = "the version" } },
	.details = "Each command has its own --help. \"hawser help\" lists everyday tasks.\n",
	.child = verb,
};

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/lsan_interface.h>

/* The end of the process frees what a task has allocated (task_base.h). */
__attribute__((visibility("default"))) int __lsan_is_turned_off(void)
{
	return 1;
}
#endif

int main(int argc, char **argv)
{
	clu_stdout_watch("hawser");
	ccs_program = "hawser";
	setvbuf(stdout, NULL, _IOLBF, 0);
	if (argc == 2 && (!strcmp(argv[1], "--version") || !strcmp(argv[1], "-V")))
		puts("hawser " PACKAGE_VERSION);
	else if (argc > 1 && !strcmp(argv[1], "--complete"))
		hawser_complete(&hawser_top, argv + 2);
	else
		return (int)hawser_dispatch(&hawser_top, argv + 1);
	return HAWSER_DONE;
}
