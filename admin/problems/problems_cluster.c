/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Problems of quorum, daemons, links, the configuration, and nodes. */
#include <stdio.h>

#include "clu_running.h"
#include "problems_parts.h"

#define LONG_MAINTENANCE_S 3600
#define FENCING_SHOWN_S 3600 /* of a node that is back */

static void daemon_down(struct problems *p, const char *node, const char *daemon, bool silent)
{
	json_t *f = problem_add(p, PROBLEM_FAULT, "daemon-down", ABOUT("node", node, "daemon", daemon), "%s %s on %s", daemon,
		silent ? "does not answer" : "does not run", node);

	problem_cause(f, silent ? "it hangs, or the machine is overloaded"
				: "it has ended, or was not started, or the boot still waits: see systemctl status cman");
	problem_remedy(f, "read /var/log/cluster/%s.log on %s%s", daemon, node,
		silent ? "" : ", then systemctl start hawser.target");
	clu_finding_action(f, silent ? CLU_DO_NOTHING : CLU_DO_JOIN, node);
	clu_finding_action(f, CLU_DO_READ_LOG, node);
}

static void start_waits(struct problems *p, const char *node)
{
	json_t *f = problem_add(p, PROBLEM_FAULT, "daemon-down", ABOUT("node", node, "daemon", "rgmanager"),
		"rgmanager does not run on %s", node);

	problem_cause(f, CLU_START_WAITS_WHY);
	problem_remedy(f, "start the missing nodes, or see fence_tool ls on %s; the start then goes on by itself", node);
}

static void outdated_console(struct problems *p, const char *node, const json_t *files)
{
	const json_t *file;

	EACH(file, files) {
		json_t *f = problem_add(p, PROBLEM_WARNING, "console-outdated", ABOUT("node", node),
			"The console of %s runs with former settings or keys", node);

		problem_cause(f, "%s has changed since its start", json_is_string(file) ? json_string_value(file) : "?");
		problem_remedy(f, "on %s: hawser-console -t && systemctl restart hawser-console", node);
	}
}

static void outdated_qdiskd(struct problems *p, const char *node)
{
	json_t *f = problem_add(p, PROBLEM_WARNING, "qdisk-outdated", ABOUT("node", node),
		"qdiskd on %s runs with former settings", node);

	problem_cause(f, "the disk or the times in <quorumd> have changed, and a node that restarts alone would differ from the others");
	problem_remedy(f, "stop hawser.target on all nodes and start it again, or undo the change: ccs_tool rollback");
}

/* It stands alone: the remedies of all other problems would start Hawser beside Pacemaker. */
void problems_of_pacemaker(struct problems *p)
{
	json_t *f = problem_add(p, PROBLEM_FAULT, "pacemaker", ABOUT("node", p->node), "Hawser does not run on %s", p->node);

	problem_cause(f, "Pacemaker manages this node");
	problem_remedy(f, CLU_PACEMAKER_ADVICE);
}

void problems_of_daemons(struct problems *p, const char *node, const json_t *view)
{
	const json_t *daemons = GET(view, "daemons"), *space;

	for (const char *const *name = ABOUT("ccsd", "cmand", "fenced", "rgmanager"); *name; name++)
		if (text_is(daemons, *name, "down") && !strcmp(*name, "rgmanager") && is_set(view, "start_waits"))
			start_waits(p, node);
		else if (text_is(daemons, *name, "down") || text_is(daemons, *name, "silent"))
			daemon_down(p, node, *name, text_is(daemons, *name, "silent"));
	for (const char *const *name = ABOUT("dlmd", "gnbd_serv", "qdiskd"); *name; name++)
		if (text_is(daemons, *name, "silent"))
			daemon_down(p, node, *name, true);
	outdated_console(p, node, GET(view, "console_files"));
	if (is_set(view, "qdisk_outdated"))
		outdated_qdiskd(p, node);
	problems_of_exports(p, node, view);
	EACH(space, GET(GET(view, "locks"), "spaces")) {
		const json_t *wait;
		json_t *f;

		if (!is_set(space, "local") || text_is(space, "state", "running"))
			continue;
		f = problem_add(p, PROBLEM_FAULT, "lock-space", ABOUT("space", text_of(space, "name")),
			"The lock space %s grants no locks", text_of(space, "name"));
		problem_cause(f, "it is %s", text_of(space, "state"));
		EACH(wait, GET(space, "waits_for"))
			problem_cause(f, "it waits for %s", json_is_string(wait) ? json_string_value(wait) : "?");
		problem_remedy(f, "dlm_tool ls shows what it waits for");
	}
}

static bool has_link_up(const json_t *links, const json_t *nodeid)
{
	const json_t *link;

	EACH(link, links)
		if (json_equal(GET(link, "nodeid"), nodeid) && is_set(link, "up"))
			return true;
	return false;
}

static void link_down(struct problems *p, const json_t *link, const char *from, const char *to)
{
	char number[24];
	json_t *f;

	snprintf(number, sizeof(number), "%lld", (long long)number_of(link, "link"));
	f = problem_add(p, PROBLEM_WARNING, "link-down", ABOUT("node", to, "link", number), "Link %s from %s to %s is down",
		number, from, to);
	problem_cause(f, "the nodes still reach each other by another link");
	problem_remedy(f, "check the cables and the switch; corosync-cfgtool -s shows the addresses");
}

/* Other members' links to it are shown while this node's are sound: one dead cable is one problem. */
static void links(struct problems *p, const json_t *member)
{
	const json_t *all = GET(p->state, "links"), *id = GET(member, "id"), *link, *from;
	bool sound = true;

	EACH(link, all) {
		if (is_set(link, "up") || !has_link_up(all, GET(link, "nodeid")))
			continue;
		sound = false;
		if (json_equal(GET(link, "nodeid"), id))
			link_down(p, link, p->node, text_of(member, "name"));
	}
	EACH(link, sound ? GET(p->state, "far_links") : NULL)
		EACH(from, GET(p->state, "members"))
			if (json_equal(GET(link, "nodeid"), id) && json_equal(GET(link, "from"), GET(from, "id")))
				link_down(p, link, text_of(from, "name"), text_of(member, "name"));
}

static void unsent_edit(struct problems *p, const json_t *member)
{
	const char *name = text_of(member, "name");
	const json_t *nodeid;

	EACH(nodeid, GET(p->state, "unsent")) {
		json_t *f;

		if (!json_equal(nodeid, GET(member, "id")))
			continue;
		f = problem_add(p, PROBLEM_WARNING, "config-unsent", ABOUT("node", name),
			"An edit of cluster.conf on %s was not sent", name);
		problem_cause(f, "the file differs from the version in force, and has no effect");
		problem_remedy(f, "there, ccs_tool diff /etc/cluster/cluster.conf shows the edit; "
				  "ccs_tool update sends it, with a higher config_version");
	}
}

static void configuration(struct problems *p, const json_t *quorum)
{
	json_int_t newest = 0;
	const json_t *member;
	json_t *f;

	EACH(member, GET(p->state, "members"))
		if (is_set(member, "member") && number_of(member, "config_version") > newest)
			newest = number_of(member, "config_version");
	EACH(member, GET(p->state, "members")) {
		json_int_t version = number_of(member, "config_version");

		if (!is_set(member, "member") || !version || version == newest)
			continue;
		f = problem_add(p, PROBLEM_WARNING, "config-differs", NULL, "The nodes run different versions of cluster.conf");
		problem_cause(f, "%s runs version %lld, not %lld", text_of(member, "name"), (long long)version,
			(long long)newest);
		problem_remedy(f, "cman_tool status on that node names the reason");
	}
	if (!text_is(quorum, "config_state", "restart") && !text_is(quorum, "config_state", "failed"))
		return;
	f = problem_add(p, PROBLEM_WARNING, "config-not-applied", ABOUT("node", p->node),
		"corosync on %s does not run with all of cluster.conf", p->node);
	problem_cause(f, "%s", text_of(quorum, "config_why"));
	if (text_is(quorum, "config_state", "restart"))
		problem_remedy(f, "stop hawser.target on all nodes and then start it; "
				  "until then a node that restarts may be unable to join; "
				  "if none has restarted yet, ccs_tool rollback VERSION can undo the change");
	else
		problem_remedy(f, "cman_tool status names the next step");
	clu_finding_action(f, CLU_DO_ROLL_BACK);
}

static void maintenance(struct problems *p)
{
	const char *phase = text_of(GET(p->state, "cluster"), "maintenance");
	json_int_t since = number_of(p->outlook, "maintenance_since");
	bool is_long = since && p->now - since >= LONG_MAINTENANCE_S;
	json_t *f;

	if (is_set(p->outlook, "locked")) {
		f = problem_add(p, PROBLEM_WARNING, "services-locked", NULL, "The services are locked");
		problem_cause(f, "no service starts or fails over");
		problem_remedy(f, "when the work is done: clusvcadm -u");
		clu_finding_action(f, CLU_DO_UNLOCK);
	}
	if (!*phase || !p->services)
		return;
	if (is_long)
		f = problem_add(p, PROBLEM_WARNING, "long-maintenance", NULL, "Maintenance mode has been on for over an hour");
	else
		f = problem_add(p, PROBLEM_NOTICE, "maintenance", NULL, "The cluster is in maintenance mode");
	problem_cause(f, "no service is checked, and none fails over");
	if (!is_set(p->outlook, "maintenance_steady"))
		problem_cause(f, "%s", phase);
	if (!is_set(p->outlook, "maintenance_ends")) {
		problem_remedy(f, "when the work is done: ccs_tool maintenance off");
		clu_finding_action(f, CLU_DO_END_MAINTENANCE);
	} else {
		problem_remedy(f, "its end is asked for already; bring about what it waits for");
	}
	problem_since(f, since);
}

static void keys(struct problems *p)
{
	const json_t *node;

	EACH(node, GET(p->state, "outsiders")) {
		const char *name = text_of(node, "name");
		json_t *f;

		if (!is_set(node, "other_key"))
			continue;
		f = problem_add(p, PROBLEM_FAULT, "key-differs", ABOUT("node", name), "%s runs with another key than %s", name,
			p->node);
		problem_cause(f, "it answers, but the two cannot form a cluster");
		problem_remedy(f, "copy the key to the node that lacks it, and restart hawser.target on the one that is left out; "
				  "cman_tool check prints the commands");
	}
}

/* This node's own lack is reported by the caller. */
static void qnetd_vote(struct problems *p, const json_t *quorum, const json_t *member)
{
	const char *name = text_of(member, "name");
	json_t *f;

	if (!is_set(quorum, "device_alive") || !GET(member, "qnetd_votes") || number_of(member, "qnetd_votes"))
		return;
	f = problem_add(p, PROBLEM_WARNING, "quorum-device", NULL, "The quorum device gives %s no votes", name);
	problem_cause(f, "%s does not reach qnetd on %s, lacks its certificates, or runs no corosync-qdevice", name,
		text_of(quorum, "qnetd"));
	problem_remedy(f, "see cman_tool status and corosync-qdevice.log on %s", name);
	clu_finding_action(f, CLU_DO_READ_LOG, name);
}

void problems_of_cluster(struct problems *p)
{
	const json_t *quorum = GET(p->state, "quorum"), *member;
	const char *error = text_of(GET(p->state, "errors"), "quorum");
	json_t *f;

	if (!json_is_object(quorum) && text_is(GET(p->state, "daemons"), "ccsd", "down")) {
		f = problem_add(p, PROBLEM_FAULT, "daemon-down", ABOUT("node", p->node, "daemon", "corosync"),
			"The cluster does not run on %s", p->node);
		problem_cause(f, "it was stopped, or its start has failed");
		problem_remedy(f, "systemctl start hawser.target; if that fails, cman_tool check finds why");
		clu_finding_action(f, CLU_DO_JOIN, p->node);
		clu_finding_action(f, CLU_DO_CHECK_NODE, p->node);
		return;
	}
	if (!json_is_object(quorum)) {
		f = problem_add(p, PROBLEM_FAULT, "daemon-down", ABOUT("node", p->node, "daemon", "corosync"),
			"The quorum is not known on %s", p->node);
		problem_cause(f, "%s", *error ? error : "corosync does not answer");
		problem_remedy(f, "cman_tool check finds what keeps the node from joining");
		clu_finding_action(f, CLU_DO_CHECK_NODE, p->node);
		return;
	}
	keys(p);
	if (!p->quorate) {
		f = problem_add(p, PROBLEM_FAULT, "no-quorum", NULL, "The cluster has no quorum");
		if (number_of(quorum, "quorum"))
			problem_cause(f, "%s sees %lld of the %lld votes that it needs", p->node,
				(long long)number_of(quorum, "total_votes"), (long long)number_of(quorum, "quorum"));
		problem_cause(f, "the state of the other nodes is unknown: they may have quorum and run the services");
		problem_remedy(f, "look at the other nodes; start those that are off, or repair the network");
	}
	if ((GET(quorum, "qnetd") || is_set(GET(p->state, "qdisk"), "configured")) && !is_set(quorum, "device_alive")) {
		f = problem_add(p, PROBLEM_WARNING, "quorum-device", NULL, "The quorum device gives %s no votes", p->node);
		if (GET(quorum, "qnetd"))
			problem_cause(f, "corosync-qdevice does not run, or qnetd on %s does not answer or votes for other nodes",
				text_of(quorum, "qnetd"));
		else
			problem_cause(f, "qdiskd does not run, cannot use its disk, or fails its heuristics");
		problem_remedy(f, "check the device and the way to it; cman_tool status shows the votes");
	}
	EACH(member, GET(p->state, "members")) {
		if (!is_set(member, "member"))
			continue;
		qnetd_vote(p, quorum, member);
		links(p, member);
		unsent_edit(p, member);
	}
	configuration(p, quorum);
	maintenance(p);
}

/* ---- nodes ---- */

static const json_t *last_fencing(const struct problems *p, const char *name)
{
	const json_t *done = problems_find(GET(p->fence, "last"), "name", name);

	return done && !text_is(done, "how", "member") ? done : NULL;
}

static void absent(struct problems *p, const char *name)
{
	const json_t *done = last_fencing(p, name);
	bool fenced = is_set(done, "standing");
	json_t *f = problem_add(p, PROBLEM_WARNING, fenced ? "node-fenced" : "node-offline", ABOUT("node", name),
		"%s is offline%s",
		name, fenced ? ", and was fenced" : "");

	problem_cause(f, fenced ? "it has not joined since its fencing" : "it is not a cluster member");
	problem_remedy(f, "%sswitch it on, or start hawser.target there; if it does not join, run cman_tool check there",
		fenced ? "fence_tool history shows why it was fenced; " : "");
	clu_finding_action(f, fenced ? CLU_DO_READ_FENCE_HISTORY : CLU_DO_NOTHING);
	clu_finding_action(f, CLU_DO_JOIN, name);
	problem_since(f, fenced ? number_of(done, "done_us") / 1000000 : 0);
}

static void present(struct problems *p, const json_t *node)
{
	const char *name = text_of(node, "name");
	const json_t *done = last_fencing(p, name), *peer = problems_find(GET(p->state, "peers"), "name", name);
	json_int_t fenced_at = number_of(done, "done_us") / 1000000;
	json_t *f;

	if (is_set(node, "drained")) {
		f = problem_add(p, PROBLEM_WARNING, "node-drained", ABOUT("node", name), "%s is drained", name);
		problem_cause(f, "no service starts there");
		problem_remedy(f, "when the work is done: clusvcadm --undrain %s", name);
		clu_finding_action(f, CLU_DO_UNDRAIN, name);
	} else if (p->services && !is_set(node, "rgmanager") && !text_is(GET(peer, "daemons"), "rgmanager", "down")) {
		f = problem_add(p, PROBLEM_WARNING, "node-not-ready", ABOUT("node", name), "%s has no rgmanager", name);
		problem_cause(f, "its rgmanager does not run, or is not ready yet, so no service starts there");
		problem_remedy(f, "read /var/log/cluster/rgmanager.log on %s; if it has ended, systemctl start hawser.target", name);
		clu_finding_action(f, CLU_DO_READ_LOG, name);
	}
	if (is_set(problems_find(GET(p->outlook, "nodes"), "name", name), "unhealthy")) {
		f = problem_add(p, PROBLEM_WARNING, "node-unhealthy", ABOUT("node", name), "%s fails its health check", name);
		problem_cause(f, "services avoid it while another node is healthy");
		problem_remedy(f, "the line rg.health in the log of %s names the check", name);
		clu_finding_action(f, CLU_DO_READ_LOG, name);
	}
	if (done && !is_set(done, "standing") && p->now - fenced_at < FENCING_SHOWN_S) {
		f = problem_add(p, PROBLEM_NOTICE, "node-returned", ABOUT("node", name), "%s was fenced, and is back", name);
		problem_cause(f, "it had stopped answering, or somebody asked for the fencing");
		problem_remedy(f, "fence_tool history shows why");
		clu_finding_action(f, CLU_DO_READ_FENCE_HISTORY);
		problem_since(f, fenced_at);
	}
}

static void fence_devices(struct problems *p, const char *name)
{
	const char *alarm = text_of(problems_find(GET(p->fence, "nodes"), "name", name), "alarm");
	const json_t *method;
	char number[24];
	json_t *f;

	if (*alarm) {
		f = problem_add(p, PROBLEM_FAULT, "fence-alarm", ABOUT("node", name), "%s outlived its fencing", name);
		problem_cause(f, "%s", alarm);
		problem_remedy(f, "correct the port or address of its fence device, and prove it with a drill");
		clu_finding_action(f, CLU_DO_EDIT_FENCING, name);
	}
	EACH(method, p->fence_methods) {
		if (!text_is(method, "node", name) || !text_is(method, "result", "failed") || !number_of(method, "method"))
			continue;
		snprintf(number, sizeof(number), "%lld", (long long)number_of(method, "method"));
		f = problem_add(p, PROBLEM_WARNING, "fence-method", ABOUT("node", name, "method", number),
			"Fence method %s of %s fails", text_of(method, "name"), name);
		problem_cause(f, "%s", text_of(method, "why"));
		problem_remedy(f, "repair the device or the way to it, then run fence_check on the node that could not use it");
		clu_finding_action(f, CLU_DO_CHECK_FENCING);
		clu_finding_action(f, CLU_DO_EDIT_FENCING, name);
	}
}

/* An acknowledgement for a node that runs would start its services a second time. */
static void victim(struct problems *p, const json_t *node)
{
	const char *name = text_of(node, "name");
	bool runs = problems_find(GET(p->state, "outsiders"), "name", name) != NULL;
	json_t *f = problem_add(p, PROBLEM_FAULT, "node-unfenced", ABOUT("node", name), "%s %s", name,
		runs ? "runs, but is no member" : "must be fenced");

	if (runs) {
		problem_cause(f, "its cmand answers, so it may be serving; services wait until it has joined, or is fenced");
		problem_remedy(f, "do not acknowledge its fencing; cman_tool check finds what keeps the nodes apart");
	} else if (text_is(node, "state", "fencing") && !number_of(node, "attempts")) {
		problem_cause(f, "%s", text_of(node, "why"));
		problem_remedy(f, "wait for the fence agent; fence_tool ls shows its progress");
	} else if (GET(node, "remedy") && text_is(node, "remedy", "")) {
		problem_cause(f, "%s", text_of(node, "why"));
		problem_remedy(f, "wait for that stop; do not acknowledge its fencing");
	} else {
		problem_cause(f, "%s", text_of(node, "why"));
		problem_remedy(f, "%s" PROBLEM_ONLY_IF_OFF, text_of(node, "remedy"));
		clu_finding_action(f, CLU_DO_CONFIRM_OFF, name);
	}
	clu_finding_action(f, CLU_DO_EDIT_FENCING, name);
	problem_since(f, number_of(node, "since_us") / 1000000);
}

static void own_watchdog(struct problems *p)
{
	/* Without a majority of the nodes, a lease depends on qnetd or on an operator. */
	const bool few = 2 * json_array_size(GET(p->fence, "members")) <= json_array_size(GET(GET(p->state, "cluster"), "nodes"));
	json_t *f = problem_add(p, PROBLEM_WARNING, "watchdog", ABOUT("node", p->node),
		few ? "The watchdog of %s is not in order" : "%s has no armed watchdog", p->node);

	problem_cause(f, "%s", text_of(p->fence, "watchdog_error"));
	if (few)
		problem_remedy(f, "start the missing nodes, or run fence_ack_manual for each" PROBLEM_ONLY_IF_OFF);
	else
		problem_remedy(f, "load the driver of its watchdog, and stop any other program that holds the device");
}

static void watchdogs(struct problems *p)
{
	const json_t *node;

	if (*text_of(p->fence, "watchdog_error"))
		own_watchdog(p);
	EACH(node, GET(p->fence, "nodes")) {
		const char *name = text_of(node, "name");
		json_t *f;

		if (!is_set(node, "watchdog_unarmed") || text_is(node, "name", p->node))
			continue;
		f = problem_add(p, PROBLEM_WARNING, "watchdog", ABOUT("node", name), "%s has no armed watchdog", name);
		problem_cause(f, "its watchdog method cannot fence it");
		problem_remedy(f, "fence_tool ls on %s gives the reason", name);
	}
}

void problems_of_nodes(struct problems *p)
{
	const json_t *node;

	if (!p->quorate)
		return;
	watchdogs(p);
	EACH(node, GET(p->fence, "victims"))
		victim(p, node);
	EACH(node, GET(GET(p->state, "cluster"), "nodes")) {
		const char *name = text_of(node, "name");

		if (problems_find(GET(p->fence, "victims"), "name", name) ||
			(is_set(node, "estranged") && !is_set(node, "online")))
			continue;
		if (is_set(node, "online"))
			present(p, node);
		else
			absent(p, name);
		fence_devices(p, name);
	}
}
