/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser help: everyday tasks and the commands of pcs, each with ours. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "hawser_verb.h"

/* A row without a command is a heading. */
static const struct row {
	const char *task, *command, *pcs;
} rows[] = {
	{ .task = "Set up" },
	{ "offer this machine to a cluster", "hawser join", "host auth" },
	{ "make a cluster", "hawser init NAME", "cluster setup" },
	{ "add a node", "hawser add node", "cluster node add" },
	{ "remove a stopped node", "ccs_tool delnode NODE", "cluster node remove" },
	{ "add a fence device", "hawser add fencing", "stonith create" },
	{ "add an arbiter", "ccs_tool arbiter HOST", "quorum device add" },
	{ "translate Pacemaker's configuration", "hawser import", NULL },
	{ "take a Pacemaker cluster over", "hawser takeover", NULL },
	{ "start the web console", "systemctl enable --now hawser-console", NULL },
	{ .task = "Look" },
	{ "see nodes, services and problems", "hawser status", "status" },
	{ "learn why a service is where it is", "clusvcadm --why SERVICE", "constraint" },
	{ "see the last failovers", "clustat --history", "resource failcount show" },
	{ "see votes and quorum", "cman_tool status", "quorum status" },
	{ "see who was fenced", "fence_tool history", "stonith history" },
	{ "check this node's set-up", "cman_tool check", "cluster verify" },
	{ "collect logs for a report", "cman_tool report FILE", "cluster report" },
	{ "send problems by mail", "ccs_tool set alerts mail:NAME to=ADDRESS", "alert recipient add" },
	{ "send them to a webhook", "ccs_tool set alerts webhook:NAME url@=FILE", NULL },
	{ "test the alerts", "clustat --test-alerts", NULL },
	{ .task = "Services" },
	{ "add a service", "hawser add KIND", "resource create" },
	{ "move it", "clusvcadm -r SERVICE -m NODE", "resource move" },
	{ "stop it, and keep it stopped", "clusvcadm -d SERVICE", "resource disable" },
	{ "start it", "clusvcadm -e SERVICE -F", "resource enable" },
	{ "restart it", "clusvcadm -R SERVICE", "resource restart" },
	{ "start it after a failure", "clusvcadm -d SERVICE && clusvcadm -e SERVICE -F", "resource cleanup" },
	{ "work on it by hand", "clusvcadm -Z SERVICE", "resource unmanage" },
	{ "hand it back to the cluster", "clusvcadm -U SERVICE", "resource manage" },
	{ "change a setting of it", "ccs_tool set service:NAME KEY=VALUE", "resource update" },
	{ "start it after another", "ccs_tool set service:NAME depend=service:OTHER", "constraint order" },
	{ "keep it beside another", "ccs_tool set service:NAME with=service:OTHER", "constraint colocation add" },
	{ "remove it", "ccs_tool remove service:NAME", "resource delete" },
	{ "prove that each standby can run it", "hawser drill SERVICE", NULL },
	{ .task = "Nodes" },
	{ "move all services off a node", "clusvcadm --drain NODE --wait", "node standby" },
	{ "let them return", "clusvcadm --undrain NODE", "node unstandby" },
	{ "stop the cluster on this node", "systemctl stop hawser.target", "cluster stop" },
	{ "start it", "systemctl start hawser.target", "cluster start" },
	{ "fence a node", "fence_node NODE", "stonith fence" },
	{ "confirm that a lost node is off", "fence_ack_manual NODE", "stonith confirm" },
	{ "prove a node's fence device", "fence_tool drill NODE", NULL },
	{ .task = "Configuration" },
	{ "print it", "ccs_config_dump", "cluster cib" },
	{ "edit it", "ccs_tool edit", "cluster edit" },
	{ "make the cluster match a file", "hawser apply FILE", "cluster cib-push" },
	{ "list its versions", "ccs_tool history", "config checkpoint" },
	{ "go back to one", "ccs_tool rollback VERSION", "config checkpoint restore" },
	{ "back it up", "ccs_tool backup FILE", "config backup" },
	{ "leave all services alone", "ccs_tool maintenance on", "property set maintenance-mode=true" },
};

static bool is_wanted(const char *line, char **words)
{
	for (; *words; words++)
		if (!strcasestr(line, *words))
			return false;
	return true;
}

static unsigned print_rows(char **words, bool pcs)
{
	const char *heading = "", *printed = NULL;
	unsigned n = 0;

	for (const struct row *r = rows; r < rows + sizeof(rows) / sizeof(rows[0]); r++) {
		const char *theirs = r->pcs ? task_format("pcs %s", r->pcs) : "";

		if (!r->command)
			heading = r->task;
		if (!r->command || !is_wanted(pcs ? theirs : task_format("%s %s %s", r->task, r->command, theirs), words))
			continue;
		if (printed != heading)
			printf("%s%s\n", n ? "\n" : "", heading);
		printed = heading;
		printf("  %-39s %s\n", pcs ? theirs : r->task, r->command);
		n++;
	}
	return n;
}

static enum hawser_exit help(const struct hawser_args *a)
{
	const struct hawser_verb *v;
	char **words = a->operands, option[] = "--help";

	for (unsigned i = 0; *words && (v = hawser_top.child(i)); i++)
		if (!strcmp(v->name, *words))
			return hawser_dispatch(&hawser_top, (char *[]){ words[0], words[1] ?: option, option, NULL });
	if (!print_rows(words, *words && !strcmp(*words, "pcs")))
		return hawser_fail("no task has all of these words; \"hawser help\" and \"hawser help pcs\" list the tasks");
	if (!*words)
		puts("\nThe same for users of Pacemaker: hawser help pcs");
	return HAWSER_DONE;
}

const struct hawser_verb hawser_help = {
	.name = "help",
	.operands = "[pcs] [WORD]...",
	.max_operands = 16,
	.summary = "List everyday tasks, or the commands of pcs, with the command for each.",
	.run = help,
};
