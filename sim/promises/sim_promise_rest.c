/* SPDX-License-Identifier: GPL-2.0-or-later */
/* S7, when faults have been over for a while: what can run, runs, and where it should. */
#define _GNU_SOURCE 1
#include "sim_rules.h"

#include <string.h>

#include "clu_conf.h"
#include "clu_instances.h"
#include "fenced_request.h"
#include "rg_core.h"
#include "rg_exec.h"
#include "sim_copies.h"
#include "sim_tools.h"

/* ---- what the world knows of a service ---- */

struct past {
	unsigned failed; /* these three join those of its resources (struct resource) */
	sim_nodes start_failed_on, failed_on;
	uint32_t asked; /* what operators asked for, ever: a bit per sim_clusvcadm_ops[] */
};

/* "service:s1" itself, or a resource of it: those are known as "TYPE:NAME@s1" (sim_agents.c). */
bool sim_belongs_to(const char *resource, const char *service)
{
	const char *at = strchr(resource, '@');

	return at ? strcmp(at + 1, strchr(service, ':') + 1) == 0 : strcmp(resource, service) == 0;
}

/* The first <script> of this name at x or below it, in document order. */
static const struct clu_node *first_script(const struct clu_node *x, const char *name)
{
	const char *is = clu_node_attr(x, "name");
	const struct clu_node *found = NULL;

	if (is && !clu_node_attr(x, "ref") && strcmp(clu_node_name(x), "script") == 0 && strcmp(is, name) == 0)
		return x;
	for (const struct clu_node *n = clu_node_child(x, NULL); n && !found; n = clu_node_next(n, NULL))
		found = first_script(n, name);
	return found;
}

/*
 * Of two scripts of one name rgmanager leaves out the later one, with all that is below it; <resources> comes before
 * all services (doc/original/rgmanager.md, 5).
 */
static bool is_left_out(const struct clu_node *rm, const struct clu_node *script, const char *name)
{
	const struct clu_node *list = clu_node_child(rm, "resources"), *first = list ? first_script(list, name) : NULL;

	return (first ? first : first_script(rm, name)) != script;
}

/* Are all scripts below xml active on the node? If not, ret names the first that is not. */
static bool all_active(struct sim_world *w, const char *service, const struct clu_node *rm, const struct clu_node *xml,
	unsigned node, char *ret, size_t size)
{
	for (const struct clu_node *n = clu_node_child(xml, NULL); n; n = clu_node_next(n, NULL)) {
		const char *name = clu_node_attr(n, "name");

		if (name && !clu_node_attr(n, "ref") && strcmp(clu_node_name(n), "script") == 0) {
			if (is_left_out(rm, n, name))
				continue;
			snprintf(ret, size, "%s:%s@%s", clu_node_name(n), name, strchr(service, ':') + 1);
			if (!sim_resource_active(w, node, ret))
				return false;
		}
		if (!all_active(w, service, rm, n, node, ret, size))
			return false;
	}
	return true;
}

static void add_past(const struct rules *r, const char *service, struct past *past)
{
	for (unsigned i = 0; i < r->n_res; i++)
		if (sim_belongs_to(r->res[i].name, service)) {
			past->failed |= r->res[i].failed;
			past->start_failed_on |= r->res[i].start_failed_on;
			past->failed_on |= r->res[i].failed_on;
		}
	for (unsigned i = 0; i < r->n_asked; i++)
		if (clu_instances_akin(r->asked[i].svc, service))
			past->asked |= r->asked[i].ops;
}

static struct past past_of(struct sim_world *w, const struct rg_policy *p)
{
	struct past past = { 0 };
	const char *names[SIM_MAX_RENAMES + 1];

	for (unsigned n = sim_names_of(w->rules, p->service, names); n--;)
		add_past(w->rules, names[n], &past);
	return past;
}

static bool file_disables(const struct rg_policy *p, const struct past *past)
{
	return !p->autostart || p->recovery == RG_MANUAL ||
	       (past->failed && (p->recovery == RG_DISABLE || p->recovery == RG_RESTART_DISABLE));
}

/* What cluster.conf has disabled stays so when the file changes, as if an operator had asked for it. */
void sim_remember_disabling(struct sim_world *w, unsigned node, const char *svc)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].core;
	const struct rg_svc *s = rg_svc_find(&rg->cluster, svc);
	struct past past;

	if (!s || !s->policy)
		return;
	past = past_of(w, s->policy);
	/* recovery="manual" counts when the owner is lost, although the disable follows only the fencing. */
	if (s->state == RG_RECOVERING ? s->policy->recovery == RG_MANUAL : file_disables(s->policy, &past))
		sim_check_asked(w, s->policy->service, sim_clusvcadm_op("disable"));
}

/* The service has started again, so the stop counts as a restart. An open request may be a stop that is still on its way. */
static void forget_stop(struct rules *r, const char *svc)
{
	const uint32_t stop = 1u << sim_clusvcadm_op("stop"), restart = 1u << sim_clusvcadm_op("restart");

	for (unsigned i = 0; i < r->n_asked && !r->n_req && !r->n_ops; i++)
		if (r->asked[i].ops & stop && !strcmp(r->asked[i].svc, svc))
			r->asked[i].ops = (r->asked[i].ops & ~stop) | restart;
}

/* A failure or a stop excuses a service only until its next complete start. Instances share their resources' records. */
void sim_forget_failures(struct sim_world *w, unsigned node, const char *svc)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].core;
	const struct rg_svc *s = rg_svc_find(&rg->cluster, svc);
	struct rules *r = w->rules;
	unsigned ready = 0;

	if (!s || !s->policy || s->owner != rg->self)
		return;
	forget_stop(r, svc);
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		ready += rg_takes_part(&rg->cluster.nodes[i]);
	for (struct resource *k = r->res; k < r->res + r->n_res; k++) {
		if (!sim_belongs_to(k->name, s->policy->service))
			continue;
		k->start_failed_on &= ~SIM_BIT(node);
		if (s->policy->node || s->sync)
			continue;
		k->start_failed_on = 0;
		/* A node that is still joining may have a failed stop to report. */
		k->failed &= ready < w->n_nodes ? SIM_FAILED_STOP : 0;
	}
}

static bool was_asked(const struct past *p, const char *op)
{
	for (unsigned i = 0; sim_clusvcadm_ops[i]; i++)
		if (strcmp(sim_clusvcadm_ops[i], op) == 0)
			return p->asked & 1u << i;
	return false;
}

/* ---- where it may run, by cluster.conf ---- */

static const struct rg_domain_node *in_domain(const struct rg_domain *d, uint32_t nodeid)
{
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].nodeid == nodeid)
			return &d->nodes[i];
	return NULL;
}

static unsigned rank_of(const struct rg_domain_node *n)
{
	return n->priority ? (unsigned)n->priority : 1000;
}

static bool is_allowed(const struct rg_domain *d, uint32_t nodeid)
{
	return !d || !d->restricted || in_domain(d, nodeid);
}

static bool any_exclusive(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.rm->n_policies; i++)
		if (rg->cluster.rm->policies[i].exclusive)
			return true;
	return false;
}

bool sim_is_rule_for(const struct rg_relation *r, const char *service)
{
	for (const struct rg_ref *ref = r->soft ? NULL : r->first; ref; ref = ref->next)
		if (!strcmp(ref->name, service))
			return true;
	return false;
}

static bool is_rule_for(const struct rg_relation *r, const struct rg_svc *other)
{
	return sim_is_rule_for(r, other->policy ? other->policy->service : other->name);
}

/* Only the plain case: o is an ordinary started service that nobody needs. */
static bool must_give_way(const struct rg_cluster *c, const struct rg_svc *o, const struct rg_svc *s)
{
	if (s->state != RG_STOPPED || o->state != RG_STARTED || o->flags & RG_FLAG_FROZEN || !o->policy || o->policy->node ||
		s->policy->node || s->policy->priority >= o->policy->priority)
		return false;
	for (const struct rg_policy *p = c->rm->policies; p < c->rm->policies + c->rm->n_policies; p++)
		if (is_rule_for(&p->with, o) || sim_is_rule_for(&(struct rg_relation){ .first = p->depend.first }, o->name))
			return false;
	return true;
}

/* Do with= and apart= allow the service on the node? Written apart from placement, which it checks. */
/* apart= binds starts. A disable stops a service on the node that is asked, and may fail there beside one that runs already. */
static bool failed_after_start_of(const struct rg_svc *o, const struct rg_svc *s)
{
	return o->state == RG_FAILED && s->state == RG_STARTED && o->transition_us > s->transition_us;
}

static bool colocation_allows(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	if (!s->policy)
		return true;
	for (const struct rg_ref *ref = s->policy->with.soft ? NULL : s->policy->with.first; ref; ref = ref->next) {
		const struct rg_svc *leader = rg_svc_for_node(c, ref->name, nodeid);

		if (!leader || leader->state != RG_STARTED || leader->owner != nodeid)
			return false;
	}
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *o = c->svcs[i];

		if (o == s || (o->owner != nodeid && o->moving != nodeid && !rg_ledger_has(o, nodeid, RG_UNATTENDED)) ||
			(nodeid == s->owner && failed_after_start_of(o, s)) || must_give_way(c, o, s))
			continue;
		if (is_rule_for(&s->policy->apart, o) || (o->policy && is_rule_for(&o->policy->apart, s)))
			return false;
	}
	return true;
}

static bool has_relation(const struct rg_cluster *c, const struct rg_svc *s)
{
	for (unsigned i = 0; i < c->rm->n_policies; i++)
		if (is_rule_for(&c->rm->policies[i].apart, s) || is_rule_for(&c->rm->policies[i].with, s))
			return true;
	return s->policy->with.first || s->policy->apart.first || s->policy->node;
}

/* The nodes that have room for it, and its agents. All nodes take part at rest. */
static sim_nodes nodes_with_room(struct sim_world *w, struct rg *rg, const struct rg_svc *s)
{
	const struct rg_policy *p = s->policy;
	const struct rg_domain *d = *p->domain ? rg_rm_domain(rg->cluster.rm, p->domain) : NULL;
	sim_nodes nodes = 0;

	for (unsigned i = 0; i < rg->cluster.n_nodes; i++) {
		bool room = is_allowed(d, rg->cluster.nodes[i].nodeid) && rg->cluster.nodes[i].ready &&
			    !rg_lack_at(s, rg->cluster.nodes[i].nodeid);

		for (unsigned k = 0; k < rg->cluster.n_svcs && room; k++) {
			const struct rg_policy *o = rg_rm_policy(rg->cluster.rm, rg->cluster.svcs[k]->name);

			if (rg->cluster.svcs[k]->owner == rg->cluster.nodes[i].nodeid &&
				(p->exclusive || (o && o->exclusive)) && !p->node && !(o && o->node))
				room = false;
		}
		if (room && colocation_allows(&rg->cluster, s, rg->cluster.nodes[i].nodeid) &&
			sim_demand_fits(&rg->cluster, s, rg->cluster.nodes[i].nodeid, must_give_way) &&
			sim_instances_leave_room(&rg->cluster, s, rg->cluster.nodes[i].nodeid))
			nodes |= SIM_BIT(sim_node_index(w, rg->cluster.nodes[i].nodeid));
	}
	return nodes;
}

static bool is_identity(void *identity, const struct rg_resource *r)
{
	return !strcmp(r->identity, identity);
}

/* The resource's stop has failed on that node, as a part of any service. */
static bool stop_has_failed(const struct sim_world *w, const struct rg *rg, const struct rg_entry *e)
{
	const struct resource *r = sim_resource(w, e->identity);

	for (unsigned k = 0; k < rg->cluster.n_svcs; k++) {
		const struct rg_svc *o = rg->cluster.svcs[k];

		if (o->state == RG_FAILED && rg_may_be_active_on(o, e->nodeid) &&
			rg_each_resource(o->policy, is_identity, (char *)e->identity))
			return true;
	}
	return r && r->failed & SIM_FAILED_STOP;
}

/* The nodes from which a true claim bars it: the holder may be active, or a stop of the resource has failed. */
static sim_nodes nodes_claimed(const struct sim_world *w, const struct rg *rg, const struct rg_svc *s)
{
	sim_nodes nodes = 0;

	for (unsigned i = 1; i <= w->n_nodes; i++) {
		const struct rg_entry *e = rg_claim_against(&rg->cluster, s, w->node[i].nodeid);
		const struct rg_svc *holder = e ? rg_svc_find(&rg->cluster, e->svc) : NULL;

		if ((holder && rg_may_be_active_on(holder, e->nodeid)) || (e && stop_has_failed(w, rg, e)))
			nodes |= SIM_BIT(i);
	}
	return nodes;
}

static bool is_disk_of(void *other_policy, const struct rg_resource *r)
{
	return r->sharing == RG_CONTESTED && clu_res_is_exclusive(&r->res) &&
	       rg_each_resource(other_policy, is_identity, (char *)r->identity);
}

/* Where another service has one of its disks or addresses, no other node may start that. */
static sim_nodes nodes_without_its_disk(const struct sim_world *w, const struct rg *rg, const struct rg_svc *s)
{
	sim_nodes nodes = 0;

	for (unsigned k = 0; k < rg->cluster.n_svcs; k++) {
		const struct rg_svc *o = rg->cluster.svcs[k];

		if (o == s || !rg_each_resource(s->policy, is_disk_of, (void *)o->policy))
			continue;
		for (unsigned i = 1; i <= w->n_nodes; i++)
			if (rg_may_be_active_on(o, w->node[i].nodeid))
				nodes |= ~SIM_BIT(i);
	}
	return nodes;
}

/* Is there a node with room, without a claim against it, and without a failed start since it last ran? */
static bool has_untried_node(struct sim_world *w, struct rg *rg, const struct rg_svc *s)
{
	return nodes_with_room(w, rg, s) & ~nodes_claimed(w, rg, s) & ~nodes_without_its_disk(w, rg, s) &
	       ~past_of(w, s->policy).start_failed_on;
}

/*
 * S7: every service that can run, runs.
 *
 * The table of excuses in doc/life.md says when it may be down, and why. None of them asks placement where it would go.
 */
static void s7_what_can_run_runs(struct sim_world *w, struct rg *rg, const struct rg_svc *s, const struct rg_policy *p)
{
	const struct past past = past_of(w, p);
	bool excused = false;

	if (s->state == RG_DISABLED)
		excused = was_asked(&past, "disable") || file_disables(p, &past);
	else if (s->state == RG_FAILED)
		excused = past.failed & SIM_FAILED_STOP;
	else if (s->state == RG_STOPPED)
		excused = was_asked(&past, "stop") || !has_untried_node(w, rg, s) || !rg_depend_met(&rg->cluster, s) ||
			  sim_copies_are_missing(w, s);
	if (s->state != RG_STARTED && !excused)
		sim_fail(w, "S7: %s could run and is %s (%s)", s->name, rg_state_name(s->state), s->why);
}

/* S7: a service that is started is really active on its owner, all of it; unless clustat says why its new parts wait. */
static void s7_started_is_active(struct sim_world *w, const struct rg *rg, const struct rg_svc *s, const struct rg_policy *p)
{
	char missing[128];

	if (s->state == RG_STARTED && !(s->flags & RG_FLAG_PARTIAL) &&
		!(w->rm_changed && (rg_lack_at(s, s->owner) || sim_shows_deferral(rg, s))) &&
		!all_active(w, p->service, clu_node_parent(p->xml), p->xml, sim_node_index(w, s->owner), missing,
			sizeof(missing)))
		sim_fail(w, "S7: %s is called started on node %u, and %s is not active there", s->name,
			sim_node_index(w, s->owner), missing);
}

/*
 * S7: a service runs where its failover domain says: never outside of a restricted
 * one; and if no operator moved it, on the best of the domain's nodes on which it has not
 * failed since their boot. All of them are there.
 */
static void s7_runs_where_it_should(struct sim_world *w, struct rg *rg, const struct rg_svc *s, const struct rg_policy *p)
{
	const struct rg_domain *d = *p->domain ? rg_rm_domain(rg->cluster.rm, p->domain) : NULL;
	const struct past past = past_of(w, p);
	const struct rg_domain_node *me = d ? in_domain(d, s->owner) : NULL;

	if (s->state != RG_STARTED || !d || !d->n_nodes)
		return;
	/* Elsewhere it would start by the definition that was refused, or leave a frozen service without its storage. */
	if (!is_allowed(d, s->owner) && nodes_with_room(w, rg, s) & ~nodes_claimed(w, rg, s) && !rg_refusal(s) &&
		!rg_frozen_dependent(&rg->cluster, s))
		sim_fail(w, "S7: %s runs outside of its restricted failover domain", s->name);
	/* A failover domain that changes moves nothing else by itself. */
	if (w->rm_changed)
		return;
	/* Nor where the best node has not all of its agents, or may have had no room when it came. */
	if (past.asked || p->demands || any_exclusive(rg) || s->n_lacks || has_relation(&rg->cluster, s))
		return;
	/* Nor while a node of the domain lacks the instance that it depends on, or has a foreign copy. */
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].nodeid && (!sim_instances_leave_room(&rg->cluster, s, d->nodes[i].nodeid) ||
						  (s->sync && w->copies->copy[sim_node_index(w, d->nodes[i].nodeid)].foreign)))
			return;
	for (unsigned i = 0; i < d->n_nodes; i++) {
		unsigned other = sim_node_index(w, d->nodes[i].nodeid);

		if (!d->nodes[i].nodeid || (past.failed_on | nodes_without_its_disk(w, rg, s)) & SIM_BIT(other))
			continue;
		if (!me)
			sim_fail(w, "S7: %s runs outside of its failover domain, whose nodes are all there", s->name);
		else if (d->ordered && !d->nofailback && rank_of(&d->nodes[i]) < rank_of(me))
			sim_fail(w, "S7: %s runs on node %u, and node %u is better and there", s->name,
				sim_node_index(w, s->owner), other);
	}
}

/*
 * S7: nothing runs that nobody manages: what is active belongs to a service that its node owns, or is frozen, or a stop
 * of it failed, of which all were told.
 */
static void s7_nothing_strays(struct sim_world *w, const struct resource *r, unsigned node)
{
	const char *in = strchr(r->name, '@');
	const struct rg_svc *s;
	char svc[RG_NAME_MAX];

	snprintf(svc, sizeof(svc), "%s%.50s", in ? "service:" : "", in ? in + 1 : r->name);
	s = rg_svc_for_node(&((struct rg *)w->node[node].d[SIM_RGM].core)->cluster, svc, w->node[node].nodeid);
	if (r->failed & SIM_FAILED_STOP || (s && (s->flags & RG_FLAG_FROZEN || s->owner == w->node[node].nodeid)))
		return;
	/* Storage stays under a resource that has failed to stop. */
	if (s && s->state == RG_FAILED && rg_ledger_has(s, w->node[node].nodeid, RG_UNATTENDED))
		return;
	if (w->identities && sim_is_managed(w, node, r->name))
		return;
	sim_fail(w, "S7: %s is active on node %u, and %s is %s", r->name, node, svc, s ? "not there" : "not configured");
}

/* Of an operation that goes on with a running service: what it has stopped it starts again. */
static bool is_in_the_middle(const struct rg_op *op)
{
	return (op->kind == RG_OP_DELTA || op->kind == RG_OP_SUBTREE) && op->at > 0;
}

/* S7: a frozen or disabled service is not started anywhere: an operator wants it left alone. */
void sim_promise_s7_frozen_stays(struct sim_world *w, unsigned node, uint64_t child)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].core;

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (s->local->op.child != child || is_in_the_middle(&s->local->op))
			continue;
		if (s->flags & RG_FLAG_FROZEN)
			sim_fail(w, "S7: %s is frozen, and node %u starts it", s->name, node);
		if (s->decision.disabled.on && s->state == RG_STARTING)
			sim_fail(w, "S7: %s is disabled, and node %u starts it", s->name, node);
	}
}

/* S7: no service starts on a drained node, once all members speak a version that knows of it. */
void sim_promise_s7_drained_is_left(struct sim_world *w, unsigned node, const char *svc)
{
	struct rg *rg = w->node[node].d[SIM_RGM].core;
	const struct rg_svc *s = rg_svc_find(&rg->cluster, svc);
	const struct rg_node *owner = s && s->state == RG_STARTING ? rg_node_find(&rg->cluster, s->owner) : NULL;

	if (owner && owner->drained)
		sim_fail(w, "S7: %s starts on node %u, which is drained", svc, sim_node_index(w, s->owner));
}

/* S7: a service whose domain says nofailback stays where it is, as long as that is in its domain. */
void sim_promise_s7_no_failback(struct sim_world *w, unsigned node, const char *svc)
{
	struct rg *rg = w->node[node].d[SIM_RGM].core;
	const struct rg_svc *s = rg_svc_find(&rg->cluster, svc);
	const struct rg_policy *p = s ? rg_rm_policy(rg->cluster.rm, svc) : NULL;
	const struct rg_domain *d = p && *p->domain ? rg_rm_domain(rg->cluster.rm, p->domain) : NULL;

	if (d && d->nofailback && in_domain(d, s->owner))
		sim_fail(w, "S7: %s moves to a better node, though its failover domain says nofailback", svc);
}

/* S7: a failed resource is noticed. The cached time of a service's next check is the one that its resources say. */
void sim_promise_s7_checks_on_time(struct sim_world *w, unsigned node)
{
	const struct rg_cluster *c = &((struct rg *)w->node[node].d[SIM_RGM].core)->cluster;

	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_local *l = c->svcs[i]->local;

		if (l->next_check_ms && l->next_check_ms != rg_first_check_due(l->tree))
			sim_fail(w, "S7: node %u has a stale time for the next check of %s", node, c->svcs[i]->name);
	}
}

/*
 * S7: while cluster.conf asks for maintenance mode, nothing starts, and only a loss of quorum stops a started service.
 * A stop that was under way ends, and takes the dependents of its instance with it.
 */
void sim_promise_s7_maintenance(struct sim_world *w, unsigned node, const struct clu_action *a)
{
	const struct rg_cluster *c = &((struct rg *)w->node[node].d[SIM_RGM].core)->cluster;
	bool ends = !strcmp(a->u.note.from, "started") && !strstr(a->u.note.why, "which is being stopped") &&
		    (!strcmp(a->u.note.to, "stopping") || !strcmp(a->u.note.to, "recoverable"));

	if (c->rm && c->rm->maintenance &&
		(!strcmp(a->u.note.to, "starting") || (ends && !strstr(a->u.note.why, "quorum"))))
		sim_fail(w, "S7: %s is %s in maintenance mode (%s)", a->u.note.object, a->u.note.to, a->u.note.why);
}

/* S3: a failed stop gets a node fenced only if cluster.conf asks for that, and the service is to run on another member. */
void sim_promise_s3_stop_failure(struct sim_world *w, unsigned node, const struct clu_action *a)
{
	const struct rg_cluster *c = &((struct rg *)w->node[node].d[SIM_RGM].core)->cluster;
	const struct rg_svc *s = rg_svc_find(c, a->u.note.object);
	unsigned others = 0;

	for (unsigned i = 0; i < c->n_nodes; i++)
		others += rg_takes_part(&c->nodes[i]) && !c->nodes[i].drained &&
			  !rg_ledger_has(s, c->nodes[i].nodeid, RG_UNATTENDED);
	if (!s->policy->stop_failure_fences || !(past_of(w, s->policy).failed & SIM_FAILED_STOP))
		sim_fail(w, "S3: a node is to be fenced for %s, which has no failed stop or no on_stop_failure", s->name);
	if (c->maintenance || s->decision.disabled.on || !others)
		sim_fail(w, "S3: a node is to be fenced for %s, and no other one would run it", s->name);
}

/* S7: no service is on its way for ever. */
static void s7_settled(struct sim_world *w, const struct rg_cluster *c, const struct rg_svc *s)
{
	if (s->state != RG_STARTED && s->state != RG_STOPPED && s->state != RG_DISABLED && s->state != RG_FAILED)
		sim_fail(w, "S7: %s is still %s (%s)", s->name, rg_state_name(s->state), s->why);
	else if (s->moving && s->state != RG_FAILED)
		sim_fail(w, "S7: %s is %s, and its migration has not ended", s->name, rg_state_name(s->state));
}

/* S7: at rest, with= and apart= hold. After a change of cluster.conf two services may have nowhere to part to. */
static void s7_colocated(struct sim_world *w, const struct rg *rg, const struct rg_svc *s)
{
	if (s->state == RG_STARTED && !w->rm_changed && !colocation_allows(&rg->cluster, s, s->owner))
		sim_fail(w, "S7: %s runs on node %u against with= or apart=", s->name, sim_node_index(w, s->owner));
}

/* S7: every node takes part again. */
static void s7_takes_part(struct sim_world *w, unsigned node)
{
	const struct sim_node *n = &w->node[node];
	const struct sim_daemon *d = &n->d[SIM_RGM];

	if (!n->power || !n->corosync || !n->d[SIM_FENCED].up)
		sim_fail(w, "S7: node %u is not back: power %d corosync %d fenced %d", node, n->power, n->corosync,
			n->d[SIM_FENCED].up);
	else if (!clu_group_is_admitted(n->d[SIM_FENCED].group))
		sim_fail(w, "S7: fenced of node %u is not admitted to its group", node);
	else if (!d->up || !clu_group_is_admitted(d->group))
		sim_fail(w, "S7: rgmanager of node %u is %s", node, d->up ? "not admitted to its group" : "not running");
	else if (!rg_takes_part(rg_node_find(&((struct rg *)d->core)->cluster, n->nodeid)))
		sim_fail(w, "S7: rgmanager of node %u does not take part", node);
}

/* S7: nobody waits to be fenced any more. */
static void s7_no_victims(struct sim_world *w, unsigned node)
{
	const struct fdom *d = w->node[node].d[SIM_FENCED].core;
	struct clu_buf b = CLU_BUF_INIT;

	if (!fdom_victim_count(&d->domain))
		return;
	fdom_dump(d, &b);
	sim_fail(w, "S7: node %u still has a victim:\n%s", node, clu_buf_text(&b));
	clu_buf_free(&b);
}

/* S1 and S7: fenced knows whether the node has services. A new group of rgmanager starts nothing, or all, by that word. */
static void s7_fenced_knows_services(struct sim_world *w, unsigned node)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].core;
	bool has = false, may_have = false;

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		has |= s->state == RG_STARTED && s->owner == rg->self;
		may_have |= s->owner == rg->self || s->state == RG_FAILED || s->local->stop_failed;
	}
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		const struct fdom_node *n = fdom_find(w->node[i].d[SIM_FENCED].core, rg->self);

		if (n && n->services ? !may_have : has)
			sim_fail(w, "S7: fenced of node %u is wrong about whether node %u has services", i, node);
	}
}

/* S6: no operation that an administrator asked for is without its final word. */
static void s6_no_open_operation(struct sim_world *w)
{
	const struct rules *r = w->rules;

	if (r->n_ops)
		sim_fail(w, "S6: an operation on node %u has not ended", r->op[0].node);
}

void sim_promises_at_rest(struct sim_world *w)
{
	const struct rules *r = w->rules;

	for (unsigned i = 1; i <= w->n_nodes && !w->failure[0]; i++)
		s7_takes_part(w, i);
	for (unsigned i = 1; i <= w->n_nodes && !w->failure[0]; i++) {
		struct rg *rg = w->node[i].d[SIM_RGM].core;

		s7_no_victims(w, i);
		s7_fenced_knows_services(w, i);
		if (rg->cluster.maintenance)
			sim_fail(w, "S7: maintenance mode has not ended, says node %u", i);
		for (unsigned k = 0; rg->cluster.rm && k < rg->cluster.rm->n_policies; k++) {
			const struct rg_policy *p = &rg->cluster.rm->policies[k];
			const struct rg_svc *s = rg_svc_find(&rg->cluster, p->name);

			if (!s) {
				sim_fail(w, "S7: node %u does not know %s", i, p->name);
				continue;
			}
			/* A frozen service stays as it is by an operator's wish. */
			if (s->flags & RG_FLAG_FROZEN)
				continue;
			if (s->state == RG_RECOVERING && nodes_claimed(w, rg, s) && !has_untried_node(w, rg, s))
				continue;
			s7_settled(w, &rg->cluster, s);
			s7_colocated(w, rg, s);
			sim_promise_instances_at_rest(w, &rg->cluster, s);
			s7_what_can_run_runs(w, rg, s, p);
			if (w->identities)
				sim_promise_s7_all_defined_is_active(w, i, s);
			else
				s7_started_is_active(w, rg, s, p);
			s7_runs_where_it_should(w, rg, s, p);
		}
		for (unsigned k = 0; k < r->n_res && !w->failure[0]; k++)
			if (r->res[k].active & SIM_BIT(i))
				s7_nothing_strays(w, &r->res[k], i);
	}
	s6_no_open_operation(w);
	sim_promise_copies_at_rest(w);
}
