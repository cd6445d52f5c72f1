/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccs_tool: change and list the cluster's configuration. See ccs_tool(8). */
#include "config.h"

#include "ccs_tool.h"
#include "clu_stdout.h"
#include "clu_usage.h"

#include <stdio.h>
#include <string.h>

static const struct command {
	const char *name;
	int (*run)(int argc, char **argv);
	const char *args, *help;
} commands[] = {
	{ "update", NULL, "[-L] FILE", "spread a new version to all nodes" }, /* takes -verbose */
	{ "upgrade", ccs_tool_upgrade, "LOCATION", "print an archive of GFS 6.0 as cluster.conf" },
	{ "edit", ccs_tool_edit, "[-y]", "change what is in force in an editor, and spread it" },
	{ "diff", ccs_tool_diff, "[--json] [OLD] NEW", "what changes, and what would stop, start or move" },
	{ "history", ccs_tool_history, "[--json] [VERSION]", "list the versions kept here, or print one" },
	{ "rollback", ccs_tool_rollback, "[-y] VERSION", "spread a version of the history again" },
	{ "backup", ccs_tool_backup, "FILE", "save the configuration, the keys and the history" },
	{ "restore", ccs_tool_restore, "[-y] FILE", "put a backup in force" },
	{ "set", ccs_tool_set, "PATH... [KEY=VALUE]...", "add or change any element, unless it is so already" },
	{ "put", ccs_tool_set, "[PATH]... FILE", "the same with a whole element in XML" },
	{ "remove", ccs_tool_set, "PATH...", "remove any element, if it is there" },
	{ "arbiter", ccs_tool_set, "HOST [KEY=VALUE]...", "set up corosync-qnetd as a further vote, with certificates" },
	{ "addnode", ccs_tool_nodes, "-n ID NAME [k=v]...", "add a node" },
	{ "delnode", ccs_tool_nodes, "NAME", "remove a node" },
	{ "addfence", ccs_tool_nodes, "NAME AGENT [k=v]...", "add a fence device" },
	{ "delfence", ccs_tool_nodes, "NAME", "remove a fence device" },
	{ "addnodeids", ccs_tool_addnodeids, "[-n ID] [-v]", "give numbers to nodes that have none" },
	{ "create", ccs_tool_create, "[-2] [-p] [-n N] NAME", "make a skeleton file" },
	{ "lsnode", ccs_tool_lsnode, "[-v] [-c FILE] [--json]", "list the nodes" },
	{ "lsfence", ccs_tool_lsfence, "[-v] [-c FILE] [--json]", "list the fence devices" },
	{ "addscript", ccs_tool_rm, "NAME PATH", "add a shared resource: a script ..." },
	{ "addip", ccs_tool_rm, "ADDRESS", "... a floating address ..." },
	{ "addfs", ccs_tool_rm, "[-t TYPE] NAME DEV MOUNT", "... a file system" },
	{ "delscript", ccs_tool_rm, "NAME", "remove one that no service uses" },
	{ "delip", ccs_tool_rm, "ADDRESS", "" },
	{ "delfs", ccs_tool_rm, "NAME", "" },
	{ "addservice", ccs_tool_rm, "[-d DOMAIN] ... NAME", "add a service of shared resources" },
	{ "delservice", ccs_tool_rm, "NAME", "remove a service" },
	{ "addfdomain", ccs_tool_rm, "[-p] [-r] NAME NODE...", "add a failover domain" },
	{ "delfdomain", ccs_tool_rm, "NAME", "remove one that no service uses" },
	{ "maintenance", ccs_tool_rm, "on|off [--dry-run]", "have rgmanager leave all services alone, or end that" },
	{ "lsscript", ccs_tool_rmlist, "[-c FILE] [--json]", "list the shared scripts ..." },
	{ "lsip", ccs_tool_rmlist, "[-c FILE] [--json]", "... addresses ..." },
	{ "lsfs", ccs_tool_rmlist, "[-c FILE] [--json]", "... file systems ..." },
	{ "lsservice", ccs_tool_rmlist, "[-c FILE] [--json]", "... the services ..." },
	{ "lsfdomains", ccs_tool_rmlist, "[-c FILE] [--json]", "... and the failover domains" },
	{ "effective", ccs_tool_effective, "[-c FILE] [--json]", "every value in force, and where it comes from" },
	{ "query", ccs_tool_query, "[-n] XPATH", "print one value of the configuration in force" },
};

static const struct clu_usage options = {
	.head = "\nOptions:\n",
	.tail = "\nEach command has options of its own: ccs_tool COMMAND --help\n",
	.column = 17,
	.quiet = true,
	.options = {
		{ 'v', false, "verbose", "", "update: say what is done; also -verbose" },
		{ 'h', true, "help", "", "this text" },
		{ 'V', true, "version", "", "the version" },
	},
};

static int usage(void)
{
	puts("Usage: ccs_tool [options] COMMAND [arguments]\n\nCommands:");
	for (unsigned i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		printf("  %-10s %-24s %s\n", commands[i].name, commands[i].args, commands[i].help);
	clu_usage_print(&options);
	return 0;
}

/* One word before the command. It leaves getopt_long() ready for the command. */
static int read_option(char *program, char *word)
{
	const struct clu_getopt_spec spec = clu_usage_spec(&options);
	char *words[] = { program, word, NULL };
	const int c = getopt_long_only(2, words, spec.letters, spec.longs, NULL);

	optind = 1;
	return c;
}

int main(int argc, char **argv)
{
	int i = 1;
	bool verbose = false;

	clu_stdout_watch("ccs_tool");
	for (; i < argc && argv[i][0] == '-'; i++) {
		switch (read_option(argv[0], argv[i])) {
		case 'v':
			verbose = true;
			break;
		case 'h':
			return usage();
		case 'V':
			puts("ccs_tool (hawser) " PACKAGE_VERSION);
			return 0;
		default:
			fprintf(stderr, "ccs_tool: unknown option %s\nTry 'ccs_tool help' for help.\n", argv[i]);
			return 1;
		}
	}
	if (i == argc || !strcmp(argv[i], "help"))
		return usage();
	if (!strcmp(argv[i], "update"))
		return ccs_tool_update(argc - i, argv + i, verbose);
	for (unsigned k = 0; k < sizeof(commands) / sizeof(commands[0]); k++)
		if (commands[k].run && !strcmp(argv[i], commands[k].name))
			return commands[k].run(argc - i, argv + i);
	fprintf(stderr, "Unknown command, %s.\nTry 'ccs_tool help' for help.\n", argv[i]);
	return 1;
}
