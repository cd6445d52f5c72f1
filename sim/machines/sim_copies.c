/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_copies.h"

#include <stdlib.h>
#include <string.h>

#include "rg_machine.h"
#include "sim_disk.h"
#include "sim_tools.h"
#include "sim_rules.h"

#define SECOND UINT64_C(1000000)
#define WRITE_US 200000u
#define OPERATOR_US (10 * SECOND)
#define ANCIENT 1u /* the write that an old backup ends with */
#define INITIAL 2u /* ... and all copies at first */

bool sim_copy_holds(const struct sim_copies *d, unsigned head, unsigned write)
{
	while (head > write)
		head = d->write[head].parent;
	return head == write;
}

static struct rg *core_of(const struct sim_world *w, unsigned node)
{
	return w->node[node].d[SIM_RGM].up ? w->node[node].d[SIM_RGM].core : NULL;
}

const struct rg_svc *sim_copies_service(const struct sim_world *w, unsigned node)
{
	const struct rg_svc *s = core_of(w, node) ? rg_svc_find(&core_of(w, node)->cluster, "service:db") : NULL;

	return s && s->sync ? s : NULL;
}

/* ---- the servers ---- */

bool sim_copy_runs(const struct sim_world *w, unsigned node)
{
	return w->node[node].power && w->copies->copy[node].boot == w->node[node].boot;
}

static bool is_primary(struct sim_world *w, unsigned node)
{
	return sim_copy_runs(w, node) && sim_resource_active(w, node, SIM_STORE);
}

static bool reaches(const struct sim_world *w, unsigned node, unsigned primary)
{
	return node != primary && sim_copy_runs(w, node) && !w->node[node].hung &&
	       w->node[node].side == w->node[primary].side && w->now_us >= w->copies->copy[node].cut_until_us;
}

static bool streams(const struct sim_world *w, unsigned node, unsigned primary)
{
	const struct sim_copies *d = w->copies;

	return d->copy[node].source == primary && reaches(w, node, primary) &&
	       sim_copy_holds(d, d->copy[primary].head, d->copy[node].head);
}

static unsigned lag_of(const struct sim_copies *d, unsigned node, unsigned primary)
{
	return d->write[d->copy[primary].head].offset - d->write[d->copy[node].head].offset;
}

/* true: all standbys that commits wait for lack max_lag at most. */
static bool replicate(struct sim_world *w, unsigned primary)
{
	struct sim_copy *copy = w->copies->copy;
	sim_nodes flushed = 0;

	for (unsigned i = 1; i <= w->n_nodes; i++) {
		if (streams(w, i, primary) && w->now_us >= copy[i].lags_until_us) {
			copy[i].head = copy[primary].head;
			copy[i].restored = false;
		}
		if (streams(w, i, primary) && lag_of(w->copies, i, primary) <= copy[primary].max_lag)
			flushed |= SIM_BIT(i);
	}
	return !(copy[primary].standbys & ~flushed);
}

/* As DRBD does when its handler returns. */
static void heed_drops(struct sim_world *w, unsigned node)
{
	struct sim_copy *c = &w->copies->copy[node];
	const struct rg *rg = core_of(w, node);

	for (unsigned i = rg ? rg->n_tickets : 0; i-- && rg->tickets[i].ticket != c->dropped;)
		if (rg->tickets[i].drops && rg->tickets[i].done && rg->tickets[i].code == RG_ESUCCESS) {
			c->dropped = rg->tickets[i].ticket;
			c->standbys = 0;
			return;
		}
}

static void client_writes(struct sim_world *w, unsigned node)
{
	struct sim_copies *d = w->copies;
	struct sim_copy *c = &d->copy[node];

	heed_drops(w, node);
	if (!is_primary(w, node) || w->node[node].hung)
		return;
	if (d->n_writes < SIM_MAX_WRITES) {
		d->write[d->n_writes].parent = c->head;
		d->write[d->n_writes].offset = d->write[c->head].offset + 1;
		c->head = d->n_writes++;
	}
	if (replicate(w, node) && (c->standbys || !c->strict)) {
		d->acked = c->head;
		d->acked_us = w->now_us;
	}
}

static void fire_write(struct sim_world *w, struct sim_event *e)
{
	for (unsigned i = 1; i <= w->n_nodes; i++)
		client_writes(w, i);
	(void)sim_at(w, w->calm ? 20 * SECOND : WRITE_US, fire_write, 0, NULL, 0);
}

/* ---- the agent ---- */

static sim_nodes nodes_in(const struct clu_run *run, const char *param)
{
	sim_nodes nodes = 0;

	for (const char *p = sim_agent_param(run, param); (p = strchr(p, 'n')); p++)
		nodes |= SIM_BIT(strtoul(p + 1, NULL, 10));
	return nodes;
}

static void take_standbys(struct sim_copy *c, const struct clu_run *run)
{
	c->standbys = nodes_in(run, "RGMANAGER_standbys");
	c->strict = !strcmp(sim_agent_param(run, "RGMANAGER_replication"), "strict");
	c->max_lag = 0;
	if (!strcmp(sim_agent_param(run, "RGMANAGER_replication"), "async"))
		c->max_lag = (unsigned)strtoul(sim_agent_param(run, "RGMANAGER_max_lag"), NULL, 10);
}

const char *sim_copy_action(struct sim_world *w, unsigned node, const struct clu_run *run)
{
	const char *role = sim_agent_param(run, "RGMANAGER_role"), *action = run->argv[1];

	if (!role)
		return action;
	heed_drops(w, node);
	if (!strcmp(action, "promote")) {
		take_standbys(&w->copies->copy[node], run);
		w->copies->copy[node].source = 0;
		w->copies->copy[node].replaced = false;
		sim_promise_s9_promoted(w, node, *sim_agent_param(run, "RGMANAGER_accept_loss") == '1');
		return "start";
	}
	if (!strcmp(action, "demote"))
		return "stop";
	return strcmp(role, "primary") ? NULL : action;
}

static void print_position(struct sim_world *w, unsigned node, struct sim_ending *end)
{
	const struct sim_copies *d = w->copies;
	const struct sim_copy *c = &d->copy[node];
	struct clu_buf b = CLU_BUF_INIT;

	if (c->head)
		clu_buf_printf(&b, "copy: %s %u\n", c->foreign ? "other" : "ours",
			c->foreign ? 999999999 : d->write[c->head].offset);
	else
		clu_buf_str(&b, "copy: empty\n");
	if (c->replaced)
		clu_buf_str(&b, "restored: yes\n");
	if (is_primary(w, node))
		clu_buf_str(&b, "role: primary\n");
	for (unsigned i = 1; i <= w->n_nodes && is_primary(w, node); i++)
		if (streams(w, i, node))
			clu_buf_printf(&b, "standby: n%u %u\n", i, lag_of(d, i, node));
	snprintf(end->output, sizeof(end->output), "%s", clu_buf_text(&b));
	clu_buf_free(&b);
}

/* A diverged copy is rewound. */
static bool follow(struct sim_world *w, unsigned node, unsigned source)
{
	struct sim_copies *d = w->copies;
	struct sim_copy *c = &d->copy[node];

	if (!is_primary(w, source) || !reaches(w, node, source))
		return false;
	sim_promise_s9_source(w, node, source);
	c->source = source;
	c->replaced = false;
	while (!sim_copy_holds(d, d->copy[source].head, c->head))
		c->head = d->write[c->head].parent;
	return true;
}

void sim_copy_agent(struct sim_world *w, unsigned node, const struct clu_run *run, struct sim_ending *end, uint64_t *took_us)
{
	struct sim_copy *c = &w->copies->copy[node];
	const char *action = run->argv[1];
	bool good = true;

	if (!strcmp(action, "start") || !strcmp(action, "stop"))
		sim_rehearsal_agent(w, node, end->resource, run->id, !strcmp(action, "start"));
	/* One that fails has done its work, or not. */
	if (end->exit_code && sim_chance(w, 500))
		return;
	if (!strcmp(action, "start")) {
		c->boot = w->node[node].boot;
	} else if (!strcmp(action, "stop")) {
		c->boot = c->source = 0;
		end->goes_down = true;
	} else if (!strcmp(action, "position")) {
		print_position(w, node, end);
	} else if (!strcmp(action, "follow")) {
		good = follow(w, node, (unsigned)__builtin_ctzll(nodes_in(run, "RGMANAGER_primary")));
	} else if (!strcmp(action, "sync")) {
		take_standbys(c, run);
		client_writes(w, node);
		good = is_primary(w, node) && replicate(w, node);
		*took_us = good ? *took_us : run->deadline_ms * UINT64_C(1000);
	} else if (!strcmp(action, "status")) {
		good = sim_copy_runs(w, node);
	}
	if (!good && !end->exit_code)
		end->exit_code = 1;
}

/* ---- faults, and the operator ---- */

const char *const sim_copy_faults[] = { "lags", "cut", "dies", "empty", "foreign", "old", "new-disk", "restored",
	"loses-last", NULL };

static void damage(struct sim_world *w, unsigned node, enum sim_copy_fault kind)
{
	struct sim_copies *d = w->copies;
	unsigned head = kind == SIM_COPY_OLD || kind == SIM_COPY_FOREIGN ? ANCIENT : 0;

	if (kind == SIM_COPY_LOSES_LAST || kind == SIM_COPY_RESTORED)
		head = d->write[d->acked].parent;
	sim_node_crash(w, node);
	d->damaged = true;
	d->copy[node] = (struct sim_copy){ .head = head, .foreign = kind == SIM_COPY_FOREIGN, .restored = true };
	d->copy[node].replaced = kind == SIM_COPY_RESTORED;
	if (kind == SIM_COPY_NEW_DISK)
		sim_file_remove(w, node, SIM_SYNC_PATH);
}

bool sim_run_copy_fault(struct sim_world *w, const struct sim_fault *f)
{
	struct sim_copy *c = w->copies ? &w->copies->copy[f->node] : NULL;

	if (!c)
		return false;
	if (f->num[0] == SIM_COPY_LAGS) {
		c->lags_until_us = w->now_us + f->num[1];
	} else if (f->num[0] == SIM_COPY_CUT) {
		c->cut_until_us = w->now_us + f->num[1];
	} else if (f->num[0] == SIM_COPY_DIES) {
		c->boot = c->source = 0;
	} else {
		damage(w, f->node, (enum sim_copy_fault)f->num[0]);
	}
	return true;
}

/* With all nodes present, the operator names the first primary, and in the end accepts the loss of destroyed copies. */
static void operate(struct sim_world *w)
{
	struct sim_copies *d = w->copies;
	const struct rg_svc *s = sim_copies_service(w, 1);
	struct sim_fault f = { .node = 1, .num = { sim_clusvcadm_op("accept_loss") }, .text = "db" };

	if (!s || s->state != RG_STOPPED || !(w->calm && d->damaged ? s->armed : !s->sync->record.lineage && !d->acked))
		return;
	for (unsigned i = w->n_nodes; i; i--) {
		if (!rg_takes_part(rg_node_find(&core_of(w, 1)->cluster, w->node[i].nodeid)))
			return;
		if (!d->copy[i].restored && !rg_data_fault(s->sync, w->node[i].nodeid) &&
			(!f.node2 || rg_ids_has(&s->sync->record.set, w->node[i].nodeid) ||
				!rg_ids_has(&s->sync->record.set, w->node[f.node2].nodeid)))
			f.node2 = i;
	}
	if (f.node2)
		(void)sim_run_clusvcadm(w, &f);
}

static void fire_operator(struct sim_world *w, struct sim_event *e)
{
	operate(w);
	(void)sim_at(w, OPERATOR_US, fire_operator, 0, NULL, 0);
}

void sim_copies_setup(struct sim_world *w)
{
	struct sim_copies *d;

	if (!clu_node_path(clu_conf_root(w->conf), "rm/service/store"))
		return;
	d = w->copies = calloc(1, sizeof(*d));
	if (!d)
		abort();
	d->write[ANCIENT].offset = 1;
	d->write[INITIAL].parent = ANCIENT;
	d->write[INITIAL].offset = 100000000;
	d->n_writes = INITIAL + 1;
	for (unsigned i = 1; i <= w->n_nodes; i++)
		d->copy[i].head = INITIAL;
	(void)sim_at(w, WRITE_US, fire_write, 0, NULL, 0);
	(void)sim_at(w, OPERATOR_US, fire_operator, 0, NULL, 0);
}
