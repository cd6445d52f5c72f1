/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Would the cluster survive the loss of each node? By the votes, the last fence_check, and rgmanager's outlook. */
#include "clu_preflight.h"
#include "problems_parts.h"

#define MOST_NAMES 5

enum answer { NO,
	UNKNOWN,
	YES };

static const char *const words[] = { "no", "unknown", "yes" };

static void active_twice(struct problems *p, const json_t *finding, const char *owner)
{
	const char *node = text_of(finding, "node"), *name = text_of(finding, "service");
	json_t *f = problem_add(p, PROBLEM_FAULT, "active-twice", ABOUT("service", name, "node", node),
		"%s runs on %s, and a part of it also on %s", name, owner, node);

	problem_cause(f, "%s", text_of(finding, "why"));
	problem_remedy(f, "on %s: %s", node, text_of(finding, "remedy"));
}

/* The service may have moved to that node since the check. */
static void stray(struct problems *p, const json_t *finding)
{
	const json_t *s = problems_find(p->services, "name", text_of(finding, "service"));

	if (text_is(s, "state_name", "started") && !text_is(s, "owner", text_of(finding, "node")))
		active_twice(p, finding, text_of(s, "owner"));
}

/* In maintenance mode: the node has more or less of the service than the table shows. */
static bool is_presence(const json_t *finding)
{
	return text_is(finding, "file", CLU_FOUND_ALL) || text_is(finding, "file", CLU_FOUND_PART) ||
	       text_is(finding, "file", CLU_FOUND_NOTHING);
}

/* Another node that has all of the service; "": none. An owner that has all reports nothing. */
static const char *also_runs_on(const struct problems *p, const char *name, const char *node)
{
	const char *owner = text_of(problems_find(p->services, "name", name), "owner");
	const json_t *o;

	EACH(o, GET(p->outlook, "findings")) {
		if (!is_presence(o) || !text_is(o, "service", name))
			continue;
		if (text_is(o, "file", CLU_FOUND_ALL) && !text_is(o, "node", node))
			return text_of(o, "node");
		if (text_is(o, "node", owner))
			owner = "";
	}
	return is_set(problems_find(GET(p->outlook, "nodes"), "name", owner), "checked") ? owner : "";
}

/* No node would keep the service, so ccs_tool refuses to end maintenance mode over a part (ccs_veto.c). */
static bool is_orphaned(const struct problems *p, const char *name)
{
	bool is_owned = !text_is(problems_find(p->services, "name", name), "owner", "none");
	const json_t *o;

	EACH(o, GET(p->outlook, "findings")) {
		if (text_is(o, "service", name) && text_is(o, "file", CLU_FOUND_ALL))
			return false;
		is_owned &= !(text_is(o, "service", name) && text_is(o, "file", CLU_FOUND_NOTHING));
	}
	return !is_owned;
}

static void presence(struct problems *p, const json_t *finding)
{
	const char *node = text_of(finding, "node"), *name = text_of(finding, "service");
	const char *other = *text_of(finding, "remedy") ? also_runs_on(p, name, node) : "";
	const char *verb = text_is(finding, "file", CLU_FOUND_ALL) ? "runs" : "runs in part";
	json_t *f;

	if (!*text_of(GET(p->state, "cluster"), "maintenance"))
		return;
	if (*other) {
		active_twice(p, finding, other);
		return;
	}
	f = problem_add(p, PROBLEM_NOTICE, "changed-by-hand", ABOUT("service", name, "node", node), "%s %s on %s", name,
		text_is(finding, "file", CLU_FOUND_NOTHING) ? "does not run" : verb, node);
	problem_cause(f, "%s", text_of(finding, "why"));
	if (text_is(finding, "file", CLU_FOUND_PART) && is_orphaned(p, name))
		problem_remedy(f, "on %s, start the rest or stop that part by hand; until then maintenance mode ends only with --force, "
				  "which stops the part",
			node);
	else
		problem_remedy(f, "at the end of maintenance mode it stays where all of it runs, and is stopped on the other nodes");
}

static void findings(struct problems *p)
{
	const json_t *item;

	if (is_set(p->outlook, "unanswered")) {
		json_t *f = problem_add(p, PROBLEM_WARNING, "node-not-ready", NULL, "A member has not answered the preflight check");

		problem_cause(f, "its rgmanager hangs, or the check is slow there; its earlier result is shown");
		problem_remedy(f, "run clustat --problems on each node");
	}
	EACH(item, GET(p->outlook, "findings")) {
		const char *node = text_of(item, "node"), *service = text_of(item, "service");
		const char *const *about = *service ? ABOUT("service", service, "node", node) : ABOUT("node", node);
		json_t *f;

		if (text_is(item, "file", CLU_FOUND_UNFIT_OWNER))
			continue;
		if (is_presence(item)) {
			presence(p, item);
			continue;
		}
		/* It starts nowhere until an operator enables it. */
		if (text_is(problems_find(p->services, "name", service), "state_name", "disabled"))
			continue;
		if (GET(item, "differs_from")) {
			f = problem_add(p, PROBLEM_WARNING, "file-differs", about, "%s has another %s%s than %s", node,
				*service ? "file for " : "cluster key", service, text_of(item, "differs_from"));
			problem_cause(f, "%s differs, so %s", text_of(item, "file"),
				*service ? "a failover would change what is served" : "one of them could not join after a restart");
			problem_remedy(f, "copy the right file to the other node");
			continue;
		}
		if (*text_of(item, "file") && !is_set(item, "at_boot")) {
			stray(p, item);
			continue;
		}
		if (is_set(item, "at_boot"))
			f = problem_add(p, PROBLEM_FAULT, "starts-at-boot", about, "%s starts a part of %s by itself",
				node, service);
		else if (text_is(item, "harm", "disk-full"))
			f = problem_add(p, PROBLEM_FAULT, "disk-full", about, "A disk of %s is full", service);
		else if (text_is(item, "harm", "cannot-stop"))
			f = problem_add(p, PROBLEM_WARNING, "cannot-stop", about, "%s could not stop %s", node, service);
		else if (text_is(item, "harm", "unreachable"))
			f = problem_add(p, PROBLEM_WARNING, "unreachable", about, "No client can reach %s on %s", service, node);
		else if (text_is(item, "harm", "dead-link"))
			f = problem_add(p, PROBLEM_WARNING, "unreachable", about, "No client could reach %s on %s", service,
				node);
		else if (text_is(item, "harm", "covers"))
			f = problem_add(p, PROBLEM_WARNING, "covers-files", about, "%s hides the files of another service on %s",
				service, node);
		else if (text_is(item, "harm", "would-cover"))
			f = problem_add(p, PROBLEM_WARNING, "covers-files", about,
				"%s does not start on %s, where it would hide the files of another service", service, node);
		else if (text_is(item, "harm", "former-unit"))
			f = problem_add(p, PROBLEM_WARNING, "former-unit", about, "An enabled unit of a former service is down on %s",
				node);
		else if (text_is(item, "harm", "former-disk"))
			f = problem_add(p, PROBLEM_WARNING, "former-disk", about, "%s still has a mount for the disk of a former service",
				node);
		else if (text_is(item, "harm", "disk-unguarded"))
			f = problem_add(p, PROBLEM_WARNING, "disk-unguarded", about, "%s could mount a service's disk by itself", node);
		else if (*service)
			f = problem_add(p, PROBLEM_WARNING, "cannot-run", about, "%s could not run %s", node, service);
		else
			f = problem_add(p, PROBLEM_WARNING, "node-lacks", about, "%s lacks a file of the cluster", node);
		problem_cause(f, "%s", text_of(item, "why"));
		problem_remedy(f, "on %s: %s", node, text_of(item, "remedy"));
	}
}

/* The quorum device is taken to vote for the survivors if it votes now: qnetd, for each of them. */
static enum answer quorum_without(const struct problems *p, const json_t *lost)
{
	const json_t *quorum = GET(p->state, "quorum"), *member;
	json_int_t device = number_of(quorum, "device_votes"), votes = 0, others = 0;
	json_int_t winner = number_of(p->outlook, "tie_winner");
	bool has_winner = false;

	EACH(member, GET(p->state, "members")) {
		if (member == lost || !is_set(member, "member"))
			continue;
		votes += number_of(member, "votes");
		if (GET(member, "qnetd_votes") && (!others || number_of(member, "qnetd_votes") < device))
			device = number_of(member, "qnetd_votes");
		others++;
		has_winner = has_winner || number_of(member, "id") == winner;
	}
	votes += device;
	if (!others)
		return NO;
	if (!number_of(quorum, "quorum"))
		return UNKNOWN;
	if (votes >= number_of(quorum, "quorum"))
		return YES;
	if (json_is_false(GET(quorum, "tie_breaker")) || !is_set(p->outlook, "tie_breaker") ||
		2 * votes != number_of(quorum, "expected_votes"))
		return NO;
	/* corosync takes over another tie-breaker only when it starts. */
	if (!winner || *text_of(quorum, "config_why"))
		return UNKNOWN;
	return has_winner ? YES : NO;
}

static enum answer can_be_fenced(struct problems *p, const char *name, const json_t *outlook)
{
	bool has_none = outlook && !is_set(outlook, "has_fence_method");
	enum answer best = has_none || problems_find(p->fence_methods, "node", name) ? NO : UNKNOWN;
	const json_t *method;
	json_t *f;

	EACH(method, has_none ? NULL : p->fence_methods) {
		if (!text_is(method, "node", name))
			continue;
		if (text_is(method, "result", "success") || is_set(method, "passes_elsewhere"))
			best = YES;
		else if (best == NO && text_is(method, "result", "unchecked"))
			best = UNKNOWN;
	}
	if (best != NO)
		return best;
	f = problem_add(p, PROBLEM_WARNING, "cannot-fence", ABOUT("node", name), "Nobody could fence %s", name);
	problem_cause(f, "%s, so its loss would hold every failover up",
		has_none ? "it has no fence method" : "none of its fence methods passed the last check");
	problem_remedy(f, has_none ? "give it a fence method in cluster.conf" : "repair a fence method, then run fence_check");
	clu_finding_action(f, has_none ? CLU_DO_NOTHING : CLU_DO_CHECK_FENCING);
	clu_finding_action(f, has_none ? CLU_DO_ADD_FENCING : CLU_DO_EDIT_FENCING, name);
	return NO;
}

static void count_fates(struct problems *p, const char *name, const json_t *fates, unsigned *moves, unsigned *down,
	unsigned *lost)
{
	struct clu_buf names = CLU_BUF_INIT;
	const json_t *fate;
	json_t *f;

	EACH(fate, fates) {
		if (*text_of(fate, "to")) {
			++*moves;
			continue;
		}
		/* A copy or an instance ends with its node, and its service goes on. */
		if (is_set(fate, "expected") && GET(problems_find(p->services, "name", text_of(fate, "service")), "instance"))
			continue;
		++*down;
		if (!is_set(fate, "expected") && ++*lost <= MOST_NAMES)
			clu_buf_printf(&names, "%s%s", *lost > 1 ? ", " : "", text_of(fate, "service"));
	}
	if (*lost) {
		f = problem_add(p, PROBLEM_WARNING, "no-standby", ABOUT("node", name),
			"%u service%s would not survive the loss of %s",
			*lost, *lost == 1 ? "" : "s", name);
		problem_cause(f, "no other node could take %s%s", clu_buf_text(&names), *lost > MOST_NAMES ? " and more" : "");
		problem_remedy(f, "clustat --survival names the obstacles");
	}
	clu_buf_free(&names);
}

static bool are_others_checked(const struct problems *p, const char *name)
{
	const json_t *node;

	EACH(node, GET(p->outlook, "nodes"))
		if (!text_is(node, "name", name) && !is_set(node, "checked"))
			return false;
	return !is_set(p->outlook, "unanswered");
}

/* Only a service that runs has shown that its definition works. */
static bool moves_unproven_service(const struct problems *p, const json_t *fates)
{
	const json_t *fate;

	EACH(fate, fates)
		if (*text_of(fate, "to") && *text_of(fate, "from") &&
			(is_set(p->outlook, "changing") ||
				!text_is(problems_find(p->services, "name", text_of(fate, "service")), "state_name", "started")))
			return true;
	return false;
}

static json_t *without_quorum(const char *name, enum answer fenced, const char *summary)
{
	return json_pack("{s:s, s:s, s:s, s:s, s:n, s:s}", "node", name, "survives", words[NO], "quorum", words[NO], "fencing",
		words[fenced], "services", "summary", summary);
}

static json_t *survival_of(struct problems *p, const json_t *member)
{
	static const char *const fencing[] = { "nobody could fence it, so all failovers would wait",
		"its fence methods have not passed a fence_check yet", "it can be fenced" };
	const char *name = text_of(member, "name");
	const json_t *outlook = problems_find(GET(p->outlook, "nodes"), "name", name);
	json_t *fates = json_is_array(GET(outlook, "fates")) ? GET(outlook, "fates") : NULL, *result;
	enum answer quorum = quorum_without(p, member), fenced = can_be_fenced(p, name, outlook), all = YES;
	struct clu_buf summary = CLU_BUF_INIT;
	unsigned moves = 0, down = 0, lost = 0;
	const char *disk;

	if (quorum == NO) {
		result = problem_add(p, PROBLEM_WARNING, "quorum-at-risk", NULL, "Quorum would not survive the loss of a node");
		problem_cause(result, "it needs the votes of %s", name);
		problem_remedy(result, "bring the missing votes back; a cluster of two needs two_node or a quorum device");
		return without_quorum(name, fenced, "the others lose quorum, and every service stops");
	}
	/* A member without rgmanager runs no service, but may serve disks. */
	fates = p->outlook && !outlook ? json_array() : json_deep_copy(fates);
	disk = problems_lose_disks(p, name, fates);
	count_fates(p, name, fates, &moves, &down, &lost);
	clu_buf_printf(&summary, "%s; %s; ", quorum == YES ? "quorum holds" : "whether quorum holds is not known here",
		fencing[fenced]);
	if (!fates) {
		clu_buf_str(&summary, "where its services go is not known at present");
		all = UNKNOWN;
	} else if (!moves) {
		clu_buf_str(&summary, "no service moves");
	} else {
		clu_buf_printf(&summary, "%u service%s", moves, moves == 1 ? " moves" : "s move");
	}
	if (down)
		clu_buf_printf(&summary, "; %u stay%s down", down, down == 1 ? "s" : "");
	if (moves && !are_others_checked(p, name)) {
		clu_buf_str(&summary, "; a node has not made its preflight check");
		all = UNKNOWN;
	}
	if (moves_unproven_service(p, fates)) {
		clu_buf_str(&summary, "; a start or an update is under way, and may fail");
		all = UNKNOWN;
	}
	if (disk) {
		clu_buf_printf(&summary, "; whatever uses its disk %s waits", disk);
		all = UNKNOWN;
	}
	if (lost || fenced == NO)
		all = NO;
	else if (quorum == UNKNOWN || fenced == UNKNOWN)
		all = UNKNOWN;
	result = json_pack("{s:s, s:s, s:s, s:s, s:O?, s:s}", "node", name, "survives", words[all], "quorum", words[quorum],
		"fencing",
		words[fenced], "services", outlook || down ? fates : NULL, "summary", clu_buf_text(&summary));
	json_decref(fates);
	clu_buf_free(&summary);
	return result;
}

json_t *problems_of_survival(struct problems *p)
{
	const json_t *members = p->quorate ? GET(p->state, "members") : NULL, *member;
	json_t *all = json_array();
	unsigned present = 0;

	findings(p);
	EACH(member, members)
		present += is_set(member, "member");
	EACH(member, json_array_size(members) > 1 ? members : NULL) {
		if (!is_set(member, "member"))
			continue;
		/* The last member is no problem of its own: the absent nodes are listed. */
		if (present > 1)
			json_array_append_new(all, survival_of(p, member));
		else
			json_array_append_new(all, without_quorum(text_of(member, "name"), NO, "no other node is a member"));
	}
	return all;
}
