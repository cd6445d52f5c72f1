/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One program answers for all services, so a check costs one process however many resources there are. */
#include "rg_preflight.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_presence.h"
#include "rg_report_priv.h"

#define INTERVAL_S 60u
#define MAX_INTERVAL_S 86400u
#define RECHECK_MS 10000u /* while something is missing */
#define SETTLE_MS 1000u /* after an update, and while resources start or stop here */
#define EVENT_MS 250u /* after an event of the kernel; events begin at most one check in SETTLE_MS */
#define DEADLINE_MS 20000u
#define MAX_FINDINGS 1024u /* of one node */

struct rg_preflight {
	struct rg_requirements run; /* of the check under way */
	struct clu_buf writers; /* lines of CLU_Q_EARLIER_WRITER, from the last check */
	uint64_t child; /* 0: no check is under way */
	uint64_t due_ms, latest_ms; /* when the next check begins if this node is idle, and if it is not */
	uint64_t version; /* of the cluster.conf that the schedule is for */
	uint32_t interval_ms;
	bool active_only; /* preflight_interval="0": a check only finds out what is active here, for the answers */
	uint64_t request, serves; /* the last request of the group; the one that the check under way began after */
	struct {
		uint64_t ms, version, round, stops, starts, changes;
	} began; /* the last check */
	uint64_t changes, changes_checked; /* events of the kernel: all, and those before the last check that has ended */
	bool urgent; /* somebody waits for it */
	bool probes; /* it asks the agents too */
	bool hindered; /* it has found an obstacle, which a stop may remove */
	bool broken; /* the program gave no answer */
	bool asking; /* this node's request has not come back */
	Hawser__RgPreflight *own; /* the last result; NULL: none */
	bool sent;
	Hawser__RgPreflight *results[RG_MAX_NODES]; /* of the members, in any order */
	uint64_t maintenance_us;
};

/* Frees `packed`, which has more fields of it. */
static Hawser__RgPreflight *copy_of(struct rg *rg, const Hawser__RgPreflight *result, struct clu_buf *packed)
{
	Hawser__RgPreflight *copy;

	clu_pb_pack(packed, &result->base);
	copy = packed->error ? NULL : hawser__rg_preflight__unpack(NULL, packed->len, (uint8_t *)packed->data);
	rg->error = copy ? rg->error : -ENOMEM;
	clu_buf_free(packed);
	return copy;
}

static void replace(Hawser__RgPreflight **slot, Hawser__RgPreflight *result)
{
	hawser__rg_preflight__free_unpacked(*slot, NULL);
	*slot = result;
}

void rg_preflight_free(struct rg *rg)
{
	struct rg_preflight *p = rg->preflight;

	if (!p)
		return;
	rg_requirements_free(&p->run);
	clu_buf_free(&p->writers);
	replace(&p->own, NULL);
	for (unsigned i = 0; i < RG_MAX_NODES; i++)
		replace(&p->results[i], NULL);
	free(p);
}

static bool is_in_force(const struct rg *rg)
{
	const struct rg_preflight *p = rg->preflight;

	return p && p->interval_ms && (!p->active_only || rg_has(&rg->cluster, RG_F_ANSWERS)) && rg->admitted && !rg->shutdown &&
	       !rg->exiting && rg->cluster.rm;
}

/* ---- the result of this node ---- */

static bool has_finding(const Hawser__RgPreflight *result, const Hawser__RgFinding *f)
{
	for (size_t i = 0; result && i < result->n_findings; i++) {
		const Hawser__RgFinding *o = result->findings[i];

		if (!strcmp(o->svc, f->svc) && !strcmp(o->why, f->why) && o->digest == f->digest)
			return true;
	}
	return false;
}

/* Logs the faults that `result` has and `other` has not. Returns whether it has any such finding. */
static bool note_news(struct rg *rg, const Hawser__RgPreflight *result, const Hawser__RgPreflight *other, bool are_new)
{
	bool any = false;

	for (size_t i = 0; result && i < result->n_findings; i++) {
		const Hawser__RgFinding *f = result->findings[i];

		if (has_finding(other, f))
			continue;
		any = true;
		if (*f->why && !(*f->file && rg->cluster.maintenance))
			clu_out_note(rg->out, are_new ? CLU_WARNING : CLU_NOTICE, "rg.preflight",
				*f->svc ? f->svc : rg->self_name, "",
				are_new ? "found" : "fixed", f->why, NULL);
	}
	return any;
}

static void schedule(struct rg *rg, uint32_t ms)
{
	struct rg_preflight *p = rg->preflight;

	p->due_ms = rg->now_ms + ms;
	p->latest_ms = p->due_ms + p->interval_ms;
}

static bool is_compared(const struct rg_requirement *q)
{
	return q->answer == CLU_A_PRESENT && (q->question == CLU_Q_SAME_FILE || q->question == CLU_Q_KEY);
}

static bool stays_elsewhere(const struct rg *rg, const struct rg_requirement *q)
{
	const struct rg_svc *s = rg_svc_find(&rg->cluster, q->svc);

	return s && s->txn == q->txn && s->state == RG_STARTED && s->owner != rg->self && !(s->flags & RG_FLAG_FROZEN);
}

/* An active resource is a stray if each service that has it ran on another node throughout the check. */
static bool is_stray(const struct rg *rg, const struct rg_requirement *q)
{
	const struct rg_requirements *all = &rg->preflight->run;

	if (!stays_elsewhere(rg, q))
		return false;
	for (const struct rg_requirement *o = all->list; o < all->list + all->n; o++)
		if (!strcmp(o->subject, q->subject) && !stays_elsewhere(rg, o))
			return false;
	return true;
}

/* A service that was stopped during the check may have been what it saw. */
static bool is_outdated(const struct rg *rg)
{
	const struct rg_preflight *p = rg->preflight;

	for (unsigned i = 0; i < p->run.answered && p->began.stops != rg->stops; i++) {
		const struct rg_requirement *q = &p->run.list[i];

		if ((q->answer == CLU_A_PORT_TAKEN || q->answer == CLU_A_OCCUPIED || (q->answer == CLU_A_ACTIVE && q->res_id)) &&
			!rg_is_own_work(rg, q))
			return true;
	}
	return p->began.version != rg->cluster.version;
}

static bool blocks_start(const struct rg *rg, const struct rg_requirement *q)
{
	const struct rg_svc *s = rg_svc_find(&rg->cluster, q->svc);

	return q->res_id && s && !s->owner && !rg->cluster.maintenance && rg_has(&rg->cluster, RG_F_ANSWERS);
}

static bool runs_here(const struct rg *rg, const struct rg_requirement *q)
{
	const struct rg_svc *s = rg_svc_find(&rg->cluster, q->svc);

	return s && s->state == RG_STARTED && s->owner == rg->self && s->txn == q->txn && rg_has(&rg->cluster, RG_F_ANSWERS);
}

/* COMPAT: version 7 would show what starts at boot as active. */
static bool is_shown(const struct rg *rg, const struct rg_requirement *q)
{
	if (q->answer == CLU_A_AT_BOOT)
		return rg_has(&rg->cluster, RG_F_ANSWERS);
	if (q->answer == CLU_A_FULL || q->answer == CLU_A_OTHER_MOUNT || q->owner_only)
		return runs_here(rg, q);
	if (q->answer == CLU_A_ACTIVE && !is_stray(rg, q) && !blocks_start(rg, q))
		return false;
	/* A service that runs here says itself that its update waits. */
	return q->answer == CLU_A_IN_USE ? !runs_here(rg, q) : !rg_is_own_work(rg, q);
}

struct findings {
	struct clu_buf packed; /* fields of an RgPreflight */
	unsigned n;
	struct clu_buf why, remedy; /* of the next one */
};

/* q: the requirement that has failed, or NULL. */
static void add_finding(struct rg *rg, struct findings *all, const char *svc, const char *subject, const struct rg_requirement *q)
{
	Hawser__RgFinding f = HAWSER__RG_FINDING__INIT;

	f.why = (char *)clu_buf_text(&all->why);
	f.remedy = (char *)clu_buf_text(&all->remedy);
	f.file = (char *)subject;
	f.svc = (char *)svc;
	f.at_boot = q && q->answer == CLU_A_AT_BOOT;
	f.stops = q && q->question == CLU_Q_DAEMON;
	f.answer = q ? q->answer : 0;
	f.digest = q ? q->digest : 0;
	if (all->n++ < MAX_FINDINGS)
		clu_pb_add(&all->packed, CLU_PB_FIELD(rg_preflight, findings), &f.base, NULL);
	if (*f.why && rg->preflight->due_ms > rg->now_ms + RECHECK_MS)
		schedule(rg, RECHECK_MS);
	clu_buf_free(&all->why);
	clu_buf_free(&all->remedy);
}

/* A fault with a subject is a stray, or starts at boot: it bars no start on this node. */
static void add_fault(struct rg *rg, const struct rg_requirement *q, struct findings *all)
{
	bool has_subject = is_compared(q) || q->answer == CLU_A_AT_BOOT || q->answer == CLU_A_ACTIVE;

	if (is_shown(rg, q) && (rg_requirement_fault(q, &all->why, &all->remedy) || is_compared(q)))
		add_finding(rg, all, q->svc, has_subject ? q->subject : "", q);
}

static void add_presence(struct rg *rg, unsigned at, struct findings *all)
{
	const struct rg_requirements *run = &rg->preflight->run;
	bool is_first = !at || strcmp(run->list[at - 1].svc, run->list[at].svc) != 0;
	const char *found = is_first && rg_shows_presence(rg) ? rg_presence(rg, run, at, &all->why, &all->remedy) : NULL;

	if (found)
		add_finding(rg, all, run->list[at].svc, found, NULL);
}

/* failure: why the program gave no answers; NULL: it did. */
static void finish(struct rg *rg, const char *failure)
{
	struct rg_preflight *p = rg->preflight;
	Hawser__RgPreflight head = HAWSER__RG_PREFLIGHT__INIT, *result;
	struct findings all = { .n = 0 };
	bool changed;

	p->broken = failure != NULL;
	p->changes_checked = p->began.changes;
	p->hindered = !failure && rg_say_checked(rg, &p->run, p->began.round);
	if (p->hindered && p->due_ms > rg->now_ms + RECHECK_MS)
		schedule(rg, RECHECK_MS);
	if (failure) {
		clu_buf_str(&all.why, failure);
		clu_buf_str(&all.remedy, "reinstall the package hawser");
		add_finding(rg, &all, "", "", NULL);
	}
	for (unsigned i = 0; i < p->run.answered && all.n < MAX_FINDINGS; i++) {
		add_presence(rg, i, &all);
		add_fault(rg, &p->run.list[i], &all);
	}
	head.request = p->serves;
	result = copy_of(rg, &head, &all.packed);
	changed = note_news(rg, p->own, result, false);
	changed |= note_news(rg, result, p->own, true);
	if (changed || !p->own || p->own->request != head.request)
		p->sent = false;
	replace(&p->own, result);
	rg_requirements_free(&p->run);
}

static void remember_writers(struct rg_preflight *p)
{
	clu_buf_free(&p->writers);
	for (const struct rg_requirement *q = p->run.list; q < p->run.list + p->run.n; q++) {
		const char *unit = q->answer == CLU_A_IN_USE ? strchr(q->detail, ' ') : NULL;
		const char *arguments = clu_buf_text(&q->line) + 1;

		if (unit)
			clu_buf_printf(&p->writers, "%c%.*s\t%s\n", CLU_Q_EARLIER_WRITER, (int)strcspn(arguments, "\n"), arguments,
				unit + 1);
	}
}

static void ask_the_rest(struct rg *rg)
{
	struct rg_preflight *p = rg->preflight;
	const char *argv[] = { rg->opt.preflight, p->urgent ? CLU_PREFLIGHT_URGENT : NULL, NULL };
	const char *env[] = { rg->opt.event_path, NULL };
	struct clu_run run = { .argv = argv, .env = env, .deadline_ms = DEADLINE_MS, .name = "preflight" };
	struct clu_buf input = CLU_BUF_INIT;

	if (p->run.answered == p->run.n)
		remember_writers(p);
	if (p->run.answered == p->run.n && is_outdated(rg)) {
		rg_requirements_free(&p->run);
		p->due_ms = p->latest_ms = rg->now_ms;
		return;
	}
	if (p->run.answered == p->run.n) {
		finish(rg, NULL);
		return;
	}
	clu_buf_str(&input, clu_buf_text(&p->writers));
	rg_requirements_input(&p->run, &input);
	run.id = p->child = rg->next_child++;
	run.input = input.data;
	run.input_len = input.len;
	clu_out_run(rg->out, &run);
	if (input.error || p->writers.error)
		rg->error = input.error ?: p->writers.error;
	clu_buf_free(&input);
}

bool rg_preflight_ended(struct rg *rg, const struct clu_child_end *e)
{
	struct rg_preflight *p = rg->preflight;
	char failure[RG_WHY_MAX];
	unsigned before;

	if (!p || !p->child || p->child != e->id)
		return false;
	p->child = 0;
	before = p->run.answered;
	rg_requirements_answer(&p->run, e->tail ? e->tail : "");
	if (e->timed_out && p->run.answered < p->run.n)
		p->run.list[p->run.answered++].answer = CLU_A_HANGS;
	if (!is_in_force(rg) || clu_wants_room(e->start_error)) {
		p->broken = e->start_error != 0;
		rg_requirements_free(&p->run);
	} else if (p->run.answered > before) {
		ask_the_rest(rg);
	} else {
		snprintf(failure, sizeof(failure), "%.120s gave no answer: %s", rg->opt.preflight,
			e->start_error ? strerror(-e->start_error) : "it ended too early");
		finish(rg, failure);
	}
	return true;
}

static struct rg_inst *newest_tree(const struct rg_svc *s)
{
	return s->local->next ? s->local->next : s->local->tree;
}

bool rg_preflight_lags(const struct rg *rg)
{
	return is_in_force(rg) && !rg->preflight->broken && rg->preflight->changes_checked != rg->preflight->changes;
}

static bool is_awaited(const struct rg *rg)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);

	if (rg->shutdown_by_ms && rg_preflight_lags(rg))
		return true;
	return me && me->answers && !rg->preflight->broken && (!me->checked || me->round < rg->cluster.round);
}

/* A router that gets an address of such a service is barred. Otherwise the service is. */
static bool had_addresses_first(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	bool is_updated = s->planned && me && !me->checked;

	return (s->owner || s->last_owner) && s->state != RG_DISABLED && !is_updated && !rg_active_elsewhere(s, 0);
}

/* One that is removed, or may no longer run on this node, can still be active. So can a resource that an update removes. */
static bool has_former_service(const struct rg *rg)
{
	const struct rg_cluster *c = &rg->cluster;

	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *s = c->svcs[i];

		if (s->owner && (!s->policy || s->owner == rg->self) && !rg_may_inherit(c, s, rg->self))
			return true;
		if (s->local->active && (s->local->next || s->local->rebuild))
			return true;
	}
	return c->maintenance;
}

static void begin(struct rg *rg)
{
	const struct rg_cluster *c = &rg->cluster;
	struct rg_preflight *p = rg->preflight;
	const char *key = clu_conf_keyfile(c->rm->conf, rg->opt.default_key);

	/* In maintenance mode an agent runs only for an operator who asks. */
	p->probes = rg_shows_presence(rg) && (p->serves != p->request || (p->probes && rg_preflight_pending(rg)));
	p->urgent = is_awaited(rg) || p->serves != p->request;
	p->serves = p->request;
	p->began.ms = rg->now_ms;
	p->began.version = c->version;
	p->began.round = c->round;
	p->began.stops = rg->stops;
	p->began.starts = rg->starts;
	p->began.changes = p->changes;
	schedule(rg, p->interval_ms);
	for (unsigned i = 0; i < c->n_svcs; i++) {
		if (c->svcs[i]->owner == rg->self && c->svcs[i]->state != RG_STOPPING)
			clu_buf_printf(&p->run.context, "%c\t%s\n", CLU_Q_RUNNING, c->svcs[i]->name);
		rg_require_storage(&p->run, c->svcs[i]->policy, newest_tree(c->svcs[i]), rg->opt.libexec);
		if (c->svcs[i]->policy && c->svcs[i]->state != RG_DISABLED && rg_may_inherit(c, c->svcs[i], rg->self))
			rg_require_routers(&p->run, c->rm, c->svcs[i]->policy, newest_tree(c->svcs[i]));
	}
	if (key && !p->active_only)
		rg_require_key(&p->run, key);
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *s = c->svcs[i];
		unsigned first = p->run.n, at = 0;

		if (s->policy && (!p->active_only || rg_gains_mountpoint(s->local)) && newest_tree(s) &&
			rg_may_inherit(c, s, rg->self))
			rg_require_tree(&p->run, s->policy, newest_tree(s), rg->opt.libexec);
		if (s->policy && s->local->tree && !p->active_only && s->state == RG_STARTED && s->owner == rg->self)
			rg_require_running(&p->run, s->policy, s->local->tree, rg->opt.libexec, rg_next_to_stop_first(c, s, &at));
		if (s->policy)
			rg_require_idle(&p->run, s->policy, rg_may_inherit(c, s, rg->self), had_addresses_first(rg, s));
		if (p->probes && rg_may_inherit(c, s, rg->self))
			rg_presence_probe(rg, s, &p->run);
		if (s->local->rebuild)
			schedule(rg, SETTLE_MS);
		for (unsigned k = first; k < p->run.n; k++)
			p->run.list[k].txn = s->txn;
	}
	if (!p->active_only)
		rg_require_former(&p->run, has_former_service(rg) ? 0 : c->version);
	if (p->run.error)
		rg->error = p->run.error;
	else
		ask_the_rest(rg);
}

/* ---- the schedule ---- */

/* A failover gets the processor first, and a tree that an operation holds may not be the newest. */
static bool is_busy(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_local *l = rg->cluster.svcs[i]->local;

		if (l->rebuild || (l->op.kind && l->op.kind != RG_OP_CHECK))
			return true;
	}
	return rg_any_lost(&rg->cluster);
}

static void follow_conf(struct rg *rg)
{
	struct rg_preflight *p = rg->preflight;
	const char *text;
	uint32_t seconds;

	if (!rg->cluster.rm || p->version == rg->cluster.version)
		return;
	text = clu_node_attr(clu_node_child(clu_conf_root(rg->cluster.rm->conf), "rm"), "preflight_interval");
	seconds = text ? rg_meta_seconds(text) : INTERVAL_S;
	p->active_only = !seconds;
	seconds = seconds <= MAX_INTERVAL_S ? seconds : INTERVAL_S;
	p->interval_ms = (seconds ? seconds : MAX_INTERVAL_S) * 1000;
	p->version = rg->cluster.version;
	schedule(rg, SETTLE_MS);
}

static void forget_absent(struct rg *rg)
{
	struct rg_preflight *p = rg->preflight;

	for (unsigned i = 0; i < RG_MAX_NODES; i++)
		if (p->results[i] && !rg_is_member(&rg->cluster, p->results[i]->nodeid))
			replace(&p->results[i], NULL);
}

static void send_result(struct rg *rg)
{
	Hawser__RgMessage m = rg_message(RG_M_PREFLIGHT, NULL);
	struct rg_preflight *p = rg->preflight;

	m.preflight = p->own;
	m.preflight->maintenance_us = p->maintenance_us;
	rg_send(rg, &m);
	p->sent = true;
}

void rg_preflight_view(struct rg *rg, bool send_again)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);

	if (!rg->preflight)
		return;
	forget_absent(rg);
	rg->preflight->asking = false;
	if (send_again)
		rg->preflight->sent = false;
	/* The rounds begin anew when this node joins, and with a new protocol version. */
	if (!me || !me->answers)
		rg->preflight->began.round = 0;
}

static void check_soon(struct rg *rg)
{
	struct rg_preflight *p = rg->preflight;
	uint64_t due_ms = rg->now_ms + EVENT_MS;

	if (due_ms < p->began.ms + SETTLE_MS)
		due_ms = p->began.ms + SETTLE_MS;
	if (due_ms < p->due_ms)
		p->due_ms = due_ms;
	if (due_ms + SETTLE_MS < p->latest_ms)
		p->latest_ms = due_ms + SETTLE_MS;
}

void rg_preflight_soon(struct rg *rg)
{
	if (!rg->preflight)
		return;
	rg->preflight->changes++;
	check_soon(rg);
}

void rg_preflight_act(struct rg *rg)
{
	struct rg_preflight *p = rg->preflight;

	if (!p && rg->opt.preflight) {
		p = rg->preflight = calloc(1, sizeof(*p));
		rg->error = p ? rg->error : -ENOMEM;
	}
	if (p)
		follow_conf(rg);
	rg_say_answers(rg, is_in_force(rg) && !p->broken);
	if (!p)
		return;
	if (!rg->cluster.maintenance)
		p->maintenance_us = 0;
	else if (!p->maintenance_us)
		p->maintenance_us = rg->wall_us;
	if (!is_in_force(rg)) {
		p->sent = false;
		return;
	}
	/* A server that has started may use the mount point or the port of another service. */
	if (p->began.starts != rg->starts && !p->active_only && p->due_ms > rg->now_ms + SETTLE_MS)
		p->due_ms = rg->now_ms + SETTLE_MS;
	if (p->hindered && p->began.stops != rg->stops)
		check_soon(rg);
	if (!p->child && !rg->answers_under_way && (rg->now_ms >= p->due_ms || is_awaited(rg))) {
		if (!is_awaited(rg) && rg->now_ms < p->latest_ms && is_busy(rg))
			p->due_ms = rg->now_ms + SETTLE_MS;
		else
			begin(rg);
	}
	if (p->own && !p->sent)
		send_result(rg);
}

uint64_t rg_preflight_deadline(const struct rg *rg)
{
	return is_in_force(rg) && !rg->preflight->child && !rg->answers_under_way ? rg->preflight->due_ms : CLU_NEVER;
}

/* ---- the results of all ---- */

void rg_preflight_ask_all(struct rg *rg)
{
	Hawser__RgMessage m = rg_message(RG_M_PREFLIGHT, NULL);

	if (!is_in_force(rg) || rg->preflight->asking)
		return;
	m.number = rg->wall_us > rg->preflight->request ? rg->wall_us : rg->preflight->request + 1;
	rg->preflight->asking = true;
	rg_send(rg, &m);
}

void rg_preflight_received(struct rg *rg, uint32_t from, const Hawser__RgMessage *m)
{
	struct rg_preflight *p = rg->preflight;
	Hawser__RgPreflight **slot = NULL;

	if (!p)
		return;
	if (!m->preflight) {
		p->request = m->number;
		p->asking = p->asking && from != rg->self;
		p->due_ms = p->latest_ms = rg->now_ms;
		return;
	}
	for (unsigned i = 0; i < RG_MAX_NODES; i++)
		if (p->results[i] ? p->results[i]->nodeid == from : !slot)
			slot = &p->results[i];
	if (!slot || m->preflight->n_findings > MAX_FINDINGS)
		return;
	replace(slot, copy_of(rg, m->preflight, &(struct clu_buf)CLU_BUF_INIT));
	if (*slot)
		(*slot)->nodeid = from;
	if (m->preflight->maintenance_us && m->preflight->maintenance_us < p->maintenance_us)
		p->maintenance_us = m->preflight->maintenance_us;
}

const Hawser__RgPreflight *rg_preflight_of(const struct rg *rg, uint32_t nodeid)
{
	for (unsigned i = 0; is_in_force(rg) && i < RG_MAX_NODES; i++)
		if (rg->preflight->results[i] && rg->preflight->results[i]->nodeid == nodeid)
			return rg->preflight->results[i];
	return NULL;
}

bool rg_preflight_pending(const struct rg *rg)
{
	if (!is_in_force(rg))
		return false;
	for (const struct rg_node *n = rg->cluster.nodes; n < rg->cluster.nodes + rg->cluster.n_nodes; n++) {
		const Hawser__RgPreflight *result = rg_preflight_of(rg, n->nodeid);

		if (n->present && (!result || result->request != rg->preflight->request))
			return true;
	}
	return rg->preflight->asking;
}

static const char *first_fault(const struct rg *rg, const char *svc, uint32_t nodeid, bool dead_link)
{
	const Hawser__RgPreflight *result = rg_preflight_of(rg, nodeid);

	for (size_t i = 0; result && i < result->n_findings; i++) {
		const Hawser__RgFinding *f = result->findings[i];

		if (*f->why && !*f->file && (f->answer == CLU_A_DEAD_LINK) == dead_link && !strcmp(f->svc, svc))
			return f->why;
	}
	return NULL;
}

const char *rg_preflight_fault(const struct rg *rg, const char *svc, uint32_t nodeid)
{
	return first_fault(rg, svc, nodeid, false);
}

const char *rg_preflight_dead_link(const struct rg *rg, const char *svc, uint32_t nodeid)
{
	return first_fault(rg, svc, nodeid, true);
}

const char *rg_preflight_remedy(const struct rg *rg, const struct rg_obstacle *o)
{
	const Hawser__RgPreflight *result = rg_preflight_of(rg, o->nodeid);

	for (size_t i = 0; result && i < result->n_findings; i++) {
		const Hawser__RgFinding *f = result->findings[i];

		if (!f->at_boot && !strncmp(o->why, f->file, strlen(f->file)) && o->why[strlen(f->file)] == ' ')
			return f->remedy;
	}
	return "findmnt, lsblk and ip address show it";
}

uint64_t rg_maintenance_since_us(const struct rg *rg)
{
	return rg->preflight ? rg->preflight->maintenance_us : 0;
}
