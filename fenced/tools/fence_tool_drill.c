/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fence_tool drill: drains a node, runs one of its methods, and watches who leaves the cluster. The tool runs the agents, not
 * fenced: a drill that fails must not leave a victim behind. fenced is told only when the node has been seen to go down.
 */
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#include "clu_table.h"
#include "fence_node_tell.h"
#include "fence_tool_drain.h"
#include "fence_tool_verbs.h"
#include "fenced_ask.h"

#define POLL_MS 100
#define DEFAULT_TOKEN_MS 3000
#define TOKEN_PER_NODE_MS 650 /* corosync's token_coefficient */
#define WAIT_SLACK_MS 10000
#define SWITCHES (FENCE_CUTS_POWER | FENCE_CUTS_FABRIC | FENCE_CUTS_UNKNOWN)

enum result { DRILL_PASSED,
	DRILL_REFUSED,
	DRILL_FAILED,
	DRILL_UNVERIFIED };

struct drill {
	struct fence_local l;
	const struct fence_drill_options *o;
	const char *node;
	uint32_t nodeid;
	struct fence_plan *plan;
	struct fence_method *method;
	Hawser__FencedNews *before;
	uint64_t begun_ms;
	bool went_down;
	json_t *others, *steps; /* nodes that went down too, and what was run */
	char why[1024];
};

static volatile sig_atomic_t interrupted;

static void on_signal(int sig)
{
	interrupted = sig;
}

static enum result conclude(struct drill *d, enum result result, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

static enum result conclude(struct drill *d, enum result result, const char *fmt, ...)
{
	size_t len = strlen(d->why);
	va_list ap;

	len += (size_t)snprintf(d->why + len, sizeof(d->why) - len, "%s", len ? "; " : "");
	va_start(ap, fmt);
	if (len < sizeof(d->why))
		vsnprintf(d->why + len, sizeof(d->why) - len, fmt, ap);
	va_end(ap);
	return result;
}

/* Before it happens: a wrong outlet may be that of this node. */
static void announce(const struct drill *d, const char *action, const char *what)
{
	syslog(LOG_NOTICE, "drill of %s: %s %s", d->node, action, what);
	if (!d->o->json)
		printf("%s %s\n", action, what);
	fflush(stdout);
}

/* ---- may it be done? ---- */

static bool is_member(const Hawser__FencedNews *news, uint32_t nodeid)
{
	for (size_t i = 0; i < news->n_members; i++)
		if (news->members[i] == nodeid)
			return true;
	return false;
}

/* By the votes of nodes alone: whether a quorum device gives its own is not known here. */
static bool keeps_quorum(const struct drill *d)
{
	const char *two_node = clu_node_attr(clu_node_child(clu_conf_root(d->l.conf), "cman"), "two_node");
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(d->l.conf, nodes, CLU_MAX_NODES);
	uint64_t all = 0, left = 0;

	for (unsigned i = 0; i < n; i++) {
		all += nodes[i].votes;
		left += nodes[i].nodeid != d->nodeid && is_member(d->before, nodes[i].nodeid) ? nodes[i].votes : 0;
	}
	return 2 * left > all || (two_node && !strcmp(two_node, "1"));
}

static enum result check_cluster(struct drill *d)
{
	struct clu_buf errs = CLU_BUF_INIT;
	enum result r = DRILL_PASSED;

	if (d->before)
		hawser__fenced_news__free_unpacked(d->before, NULL);
	d->before = NULL;
	if (fenced_ask("info", NULL, 0, CLU_CLIENT_DEADLINE_MS, &d->before, &errs) < 0)
		r = conclude(d, DRILL_REFUSED, "%s", clu_buf_text(&errs));
	else if (d->before->nodeid == d->nodeid)
		r = conclude(d, DRILL_REFUSED, "this is %s; run the drill on another node", d->node);
	else if (!d->before->joined || !d->before->quorate || d->before->n_victims)
		r = conclude(d, DRILL_REFUSED, "this node has no quorum, is not in the fence domain, or a fencing is pending; see "
					       "fence_tool ls");
	else if (!is_member(d->before, d->nodeid))
		r = conclude(d, DRILL_REFUSED, "%s is no member of the fence domain, so its loss would not be seen", d->node);
	else if (!d->o->force && !keeps_quorum(d))
		r = conclude(d, DRILL_REFUSED, "the other nodes' votes are no quorum; if a quorum device makes up for it, add --force");
	clu_buf_free(&errs);
	return r;
}

static enum result choose_method(struct drill *d)
{
	struct fence_method *m = d->plan->methods, *end = m + d->plan->n_methods;
	char path[PATH_MAX];

	if (d->o->method > d->plan->n_methods)
		return conclude(d, DRILL_REFUSED, "%s has no method %u; see fence_tool plan", d->node, d->o->method);
	if (d->o->method)
		m += d->o->method - 1;
	while (!d->o->method && m < end && (m->error || !m->cuts || m->cuts & ~(unsigned)SWITCHES))
		m++;
	if (m == end || m->error || m->cuts & ~(unsigned)SWITCHES)
		return conclude(d, DRILL_REFUSED, "a drill needs a method that works, with no kdump or watchdog; see fence_tool plan");
	for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++)
		if (!fence_local_find(&d->l, s, path, sizeof(path)))
			return conclude(d, DRILL_REFUSED, "device %s: %s", s->label, d->l.reason);
	d->method = m;
	return DRILL_PASSED;
}

/* ---- the drill ---- */

static bool run_step(struct drill *d, const struct fence_step *s)
{
	bool ok;

	announce(d, s->action ? s->action : "run", s->label);
	ok = fence_local_run(&d->l, s) == FE_AGENT_SUCCESS;
	json_array_append_new(d->steps, json_pack("{s:s, s:s?, s:b}", "device", s->label, "action", s->action, "success", ok));
	if (!ok)
		(void)conclude(d, DRILL_FAILED, "%s of %s failed: %s", s->action ? s->action : "the run", s->label, d->l.reason);
	return ok;
}

static uint64_t last_fencing(const Hawser__FencedNews *news, uint32_t nodeid)
{
	for (size_t i = 0; i < news->n_done; i++)
		if (news->done[i]->nodeid == nodeid)
			return news->done[i]->seq;
	return 0;
}

/* A node may be back before an agent that reboots has ended. */
static void look(struct drill *d)
{
	Hawser__FencedNews *now;

	if (fenced_ask("info", NULL, 0, CLU_CLIENT_DEADLINE_MS, &now, NULL) < 0)
		return;
	json_array_clear(d->others);
	for (size_t i = 0; i < now->n_nodes; i++) {
		const Hawser__FencedNode *n = now->nodes[i];

		if (!is_member(d->before, n->nodeid) ||
			(n->present && last_fencing(now, n->nodeid) == last_fencing(d->before, n->nodeid)))
			continue;
		if (n->nodeid == d->nodeid)
			d->went_down = true;
		else
			json_array_append_new(d->others, json_string(n->name));
	}
	hawser__fenced_news__free_unpacked(now, NULL);
}

/* Token and consensus, with room to spare. */
static uint64_t wait_ms(const struct drill *d)
{
	const char *token = clu_node_attr(clu_node_child(clu_conf_root(d->l.conf), "totem"), "token");
	uint64_t token_ms = token ? strtoul(token, NULL, 10) : DEFAULT_TOKEN_MS;

	if (d->o->wait_s)
		return d->o->wait_s < 0 ? UINT64_MAX / 2 : (uint64_t)d->o->wait_s * 1000;
	return WAIT_SLACK_MS + 3 * (token_ms + TOKEN_PER_NODE_MS * d->before->n_nodes);
}

static void tell_fenced(struct drill *d)
{
	struct clu_buf errs = CLU_BUF_INIT;
	char power[128];

	fence_method_power(d->method, power, sizeof(power));
	(void)fence_node_tell(d->node, d->begun_ms, power, &errs);
	fputs(clu_buf_text(&errs), stderr);
	clu_buf_free(&errs);
}

static enum result watch(struct drill *d)
{
	uint64_t deadline_ms = fenced_ask_now_ms() + wait_ms(d);
	bool fabric = !(d->method->cuts & ~(unsigned)FENCE_CUTS_FABRIC);

	for (look(d); !d->went_down && !json_array_size(d->others) && !interrupted && fenced_ask_now_ms() < deadline_ms; look(d))
		(void)poll(NULL, 0, POLL_MS);
	/* One without its disks must not go on as a member. */
	if (d->went_down || d->method->cuts & FENCE_CUTS_FABRIC)
		tell_fenced(d);
	if (json_array_size(d->others))
		return conclude(d, DRILL_FAILED, "%s went down%s %s; correct the ports in cluster.conf, or the cables",
			json_string_value(json_array_get(d->others, 0)), d->went_down ? " with" : ", and not", d->node);
	if (d->went_down)
		return conclude(d, DRILL_PASSED, "%s went down, and no other node", d->node);
	if (fabric)
		return conclude(d, DRILL_UNVERIFIED, "the devices report %s as cut off, which does not stop a node; see that a write "
						     "on it fails, then reboot it",
			d->node);
	return conclude(d, DRILL_FAILED, "%s", interrupted ? "it was interrupted" : "the devices reported success, but the node did not "
										    "go down: a wrong port, or a further power supply");
}

static enum result cut_and_restore(struct drill *d)
{
	struct fence_method *m = d->method;
	enum result r;
	bool restores = false;
	char off[256];

	d->begun_ms = fenced_ask_now_ms();
	while (m->n_done < m->n_steps && !m->steps[m->n_done].restore && run_step(d, &m->steps[m->n_done]))
		m->n_done++;
	r = m->n_done == m->n_steps || m->steps[m->n_done].restore ? watch(d) : DRILL_FAILED;
	/* Also behind a failure: an agent that has failed may have switched all the same. */
	for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++) {
		restores |= s->restore;
		if (s->restore && !run_step(d, s))
			r = DRILL_FAILED;
	}
	fence_method_switched(m, off, sizeof(off));
	return *off && !restores ? conclude(d, r, "the method has no \"on\", so this stays off: %s", off) : r;
}

static enum result drain_and_cut(struct drill *d)
{
	const struct sigaction note = { .sa_handler = on_signal };
	enum result r;
	int drained, undrained;
	bool undo;

	/* An outlet that is off comes on again, also when the terminal is gone. */
	(void)sigaction(SIGINT, &note, NULL);
	(void)sigaction(SIGTERM, &note, NULL);
	(void)sigaction(SIGHUP, &note, NULL);
	announce(d, "drain", d->node);
	drained = fence_tool_drain(&d->l, d->node, &undo);
	if (drained < 0)
		r = conclude(d, DRILL_REFUSED, "%s could not be drained: %s", d->node, d->l.reason);
	else
		r = interrupted ? conclude(d, DRILL_REFUSED, "it was interrupted") : check_cluster(d);
	if (r == DRILL_PASSED)
		r = cut_and_restore(d);
	undrained = undo ? fence_tool_undrain(&d->l, d->node) : drained;
	if (undo && undrained < 0)
		(void)conclude(d, r, "the node may still be drained: run clusvcadm --undrain %s", d->node);
	if (undrained == FENCE_DRAIN_NOT_STORED)
		(void)conclude(d, r, "this node could not store which nodes are drained: repair its file system");
	return r;
}

static void report(const struct drill *d, enum result r)
{
	static const char *const words[] = { "passed", "refused", "failed", "unverified" };
	json_t *j;

	syslog(r ? LOG_WARNING : LOG_NOTICE, "drill of %s %s: %s", d->node, words[r], d->why);
	if (!d->o->json) {
		fprintf(r ? stderr : stdout, "drill of %s %s: %s\n", d->node, words[r], d->why);
		return;
	}
	j = json_pack("{s:s, s:s?, s:s, s:b, s:O, s:O, s:o?}", "node", d->node, "method", d->method ? d->method->name : NULL,
		"result", words[r], "went_down", d->went_down, "others_down", d->others, "steps", d->steps, "why",
		json_string(d->why));
	clu_json_print(stdout, j);
	json_decref(j);
}

int fence_tool_drill(const char *node, const struct fence_drill_options *o)
{
	struct drill d = { .o = o, .others = json_array(), .steps = json_array() };
	enum result r = DRILL_REFUSED;

	openlog("fence_tool", LOG_PID, LOG_DAEMON);
	if (fence_local_open(&d.l, "fence_tool") == 0 && (d.node = fence_local_node(&d.l, node)) &&
		fence_local_plan(&d.l, d.node, FENCE_PLAN_RECOVER, &d.plan) == 0) {
		d.nodeid = clu_conf_node_id(d.l.conf, d.node);
		r = choose_method(&d);
		r = r ? r : check_cluster(&d);
		r = r ? r : drain_and_cut(&d);
		report(&d, r);
	}
	if (d.before)
		hawser__fenced_news__free_unpacked(d.before, NULL);
	json_decref(d.others);
	json_decref(d.steps);
	fence_plan_free(d.plan);
	fence_local_close(&d.l);
	return (int)r;
}
