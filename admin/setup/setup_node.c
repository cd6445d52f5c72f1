/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps by which an empty machine becomes a node. */
#include "config.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_running.h"
#include "clu_table.h"
#include "query.h"
#include "setup.h"
#include "task_host.h"

#define CHECK_S 120

static bool has_state(const char *name)
{
	return !access(task_format("%s/%s", clu_path(CLU_PATH_STATE), name), F_OK) || errno != ENOENT;
}

static bool has_own_corosync(void)
{
	return task_unit_runs("corosync") || task_unit_is_enabled("corosync");
}

/* Debian's package starts a corosync whose only node is 127.0.0.1. */
static bool corosync_has_peers(void)
{
	FOR_EACH(line, task_split(task_file_text("/etc/corosync/corosync.conf"), "\n"))
		if (task_matches(json_string_value(line), "^[^#]*(ring[0-7]_addr|bindnetaddr)") &&
			!task_matches(json_string_value(line), ":[[:space:]]*127\\."))
			return true;
	return false;
}

const char *setup_obstacle(void)
{
	if (clu_running("ccsd") || clu_running("cmand"))
		return "This node is in a cluster.";
	if (task_unit_runs("pacemaker") || task_unit_is_enabled("pacemaker"))
		return "Pacemaker manages this machine. \"hawser takeover\" moves its cluster to Hawser.";
	if (has_state("ccsd.record") || has_state("history"))
		return task_format("This node has been in a cluster. To return there, run: systemctl start hawser.target\n"
				   "To use it anew, set its former configuration, keys and state aside:\n"
				   "  d=$(mktemp -d %s.former-XXXX) && mv %s %s %s/* $d",
			clu_path(CLU_PATH_STATE), clu_path(CLU_PATH_CONF), clu_path(CLU_PATH_KEYS), clu_path(CLU_PATH_STATE));
	if (!setup_may_replace(clu_path(CLU_PATH_CONF)))
		return task_format("This node has a cluster.conf that was written or edited by hand, or before a reboot. "
				   "Start hawser.target, or remove %s.",
			clu_path(CLU_PATH_CONF));
	if (has_own_corosync() && corosync_has_peers())
		return "This machine is a node of the cluster in /etc/corosync/corosync.conf. Take it out of that one first.";
	return NULL;
}

static json_t *probe(const json_t *request)
{
	return json_pack("{s:o, s:n}", "node", clu_json_text(task_hostname()), "obstacle");
}

/* setup_obstacle() has made sure that the package's corosync serves nobody. It would keep the ports. */
static json_t *check(const json_t *request)
{
	if (has_own_corosync()) {
		struct task_output said = TASK_RUN(TASK_SYSTEMCTL, "disable", "--now", "corosync.service");

		task_audit("setup", "systemctl disable --now corosync.service", said.code ? "failed" : "ok");
		if (said.code)
			return task_error(502, "corosync.service is in the way, and does not stop: %s", said.err);
	}
	return task_json(task_run(CHECK_S, NULL, TASK_ARGV("cman_tool", "check", "--json")));
}

static json_t *test_fencing(const json_t *request)
{
	return query_ask(0, "fence", request);
}

/* It does not wait: a node's start ends only with quorum, and so with the start of the others. */
static json_t *start(const json_t *request)
{
	struct task_output said;

	if (access(clu_path(CLU_PATH_CONF), F_OK))
		return task_error(409, "This node has no cluster.conf yet.");
	said = TASK_RUN(TASK_SYSTEMCTL, "enable", "--now", "--no-block", "hawser.target");
	task_audit("setup", "systemctl enable --now --no-block hawser.target", said.code ? "failed" : "ok");
	return said.code ? task_error(502, "hawser.target does not start: %s", said.err) : setup_forget_files();
}

static const struct step {
	const char *name;
	json_t *(*take)(const json_t *request);
	bool by_peer;
} steps[] = {
	{ "probe", probe, true },
	{ "names", query_names, true },
	{ "create", setup_create, false },
	{ "receive", setup_receive, true },
	{ "check", check, true },
	{ "fence", test_fencing, true },
	{ "start", start, true },
	{ NULL, NULL, false },
};

static const struct step *find_step(const char *name)
{
	const struct step *s = steps;

	while (s->name && strcmp(s->name, name))
		s++;
	return s;
}

bool setup_is_peer_step(const char *step)
{
	return find_step(step)->by_peer;
}

json_t *setup_take(const json_t *request)
{
	const struct step *s = find_step(task_string(request, "step"));
	const char *obstacle;
	json_t *result;
	int lock;

	if (!s->take)
		return task_error(400, "There is no such step.");
	if ((lock = task_lock_files()) < 0)
		return task_error(500, "Cannot lock %s: %s", clu_path(CLU_PATH_RUN), strerror(-lock));
	obstacle = setup_obstacle();
	result = obstacle ? task_error(409, "%s", obstacle) : s->take(request);
	close(lock);
	return result;
}
