/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_core_priv.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS 30000
#define PAUSE_MAX_MS 500

struct lvs_core *lvs_core_new(void)
{
	return calloc(1, sizeof(struct lvs_core));
}

struct lvs_core *lvs_core_free(struct lvs_core *c)
{
	if (!c)
		return NULL;
	free(c->reals);
	free(c->leavers);
	free(c->inherited);
	lvs_probes_done(&c->probes);
	lvs_conf_free(c->conf);
	lvs_table_done(&c->have);
	lvs_table_done(&c->want);
	free(c);
	return NULL;
}

static struct lvs_action *action(struct lvs_actions *a, enum lvs_action_type type)
{
	if (a->n == a->cap) {
		unsigned cap = a->cap ? a->cap * 2 : 16;
		struct lvs_action *p = realloc(a->list, cap * sizeof(*p));

		if (!p)
			return NULL;
		a->list = p;
		a->cap = cap;
	}
	a->list[a->n] = (struct lvs_action){ .type = type };
	return &a->list[a->n++];
}

/* A server that failed or was disabled has left the table: its connections must not bind their clients any longer. */
static void forget_failed(const struct lvs_core *c, struct lvs_actions *ret)
{
	for (unsigned i = 0; i < c->n_reals; i++) {
		const struct lvs_real *r = &c->reals[i];
		struct lvs_action *a;
		struct lvs_svc svc;
		struct lvs_dest dest;

		if (!r->virt || (r->state != LVS_RS_DOWN && r->mode != LVS_DISABLED))
			continue;
		svc = lvs_core_svc_of(r->virt);
		dest = lvs_core_dest_of(c->conf, r->virt, r->server);
		if (!lvs_svc_find(lvs_table_find(&c->have, &svc), &dest) || lvs_svc_find(lvs_table_find(&c->want, &svc), &dest))
			continue;
		/* Without memory they expire by themselves. */
		a = action(ret, LVS_ACT_FORGET);
		if (a) {
			a->svc = svc;
			a->dest = dest;
		}
	}
}

static void notify(struct lvs_core *c, struct lvs_actions *ret)
{
	for (struct lvs_real *r = c->reals; c->notify_due && r < c->reals + c->n_reals; r++) {
		if (r->notify_due && *lvs_real_command(r)) {
			struct lvs_action *a = action(ret, LVS_ACT_NOTIFY);

			if (!a)
				return; /* the next step tries again */
			a->command = lvs_real_command(r);
			a->addr = r->server->addr;
			a->port = r->server->port;
		}
		r->notify_due = false;
	}
	c->notify_due = false;
}

static uint64_t table_deadline(const struct lvs_core *c)
{
	if (c->applying || (!c->dirty && !c->differs))
		return UINT64_MAX;
	return c->retry_ms > c->pause_ms ? c->retry_ms : c->pause_ms;
}

/* Brings the wanted table up to date and asks for it to be applied when it is not what is there. */
static int refresh(struct lvs_core *c, uint64_t now_ms, struct lvs_actions *ret)
{
	struct lvs_table t;

	if (table_deadline(c) > now_ms)
		return 0;
	if (c->dirty) {
		if (lvs_core_build_want(c, now_ms, &t) < 0)
			return -ENOMEM;
		lvs_table_done(&c->want);
		c->want = t;
		c->dirty = false;
	}
	/* After a failed APPLY the kernel holds anything between both tables. */
	c->differs = c->retry_ms || !lvs_table_equal(&c->have, &c->want);
	if (!c->differs)
		return 0;
	if (!action(ret, LVS_ACT_APPLY))
		return -ENOMEM;
	c->applying = true;
	c->apply_ms = now_ms;
	forget_failed(c, ret);
	return 0;
}

static void start_due(struct lvs_core *c, uint64_t now_ms, struct lvs_actions *ret)
{
	for (unsigned n = 0; n < LVS_MAX_STARTS && lvs_probes_deadline(&c->probes) <= now_ms; n++) {
		struct lvs_action *a = action(ret, LVS_ACT_CHECK);
		const struct lvs_probe *k = a ? lvs_probes_next(&c->probes, now_ms) : NULL;

		if (!k)
			return;
		a->id = k->id;
		a->spec = k->spec;
		a->addr = k->addr;
		a->port = k->port;
	}
}

/* ------------------------------------------------------------------ a new configuration */

static bool same_server(const struct lvs_server *a, const struct lvs_server *b)
{
	/* Without addresses the names tell them apart. */
	return !lvs_addr_cmp(&a->addr, &b->addr) && a->port == b->port &&
	       (a->addr.family != AF_UNSPEC || !strcmp(a->host, b->host));
}

/* The index of the same block in the running configuration, or -1. Blocks of one mark differ in address or port. */
static int find_old_block(const struct lvs_core *c, const struct lvs_virtual *v)
{
	for (unsigned i = 0; c->conf && i < c->conf->n_virtuals; i++) {
		const struct lvs_virtual *o = &c->conf->virtuals[i];

		if (lvs_virtual_used(o) && o->fwmark == v->fwmark && o->port == v->port && o->udp == v->udp &&
			!lvs_addr_cmp(&o->vip.addr, &v->vip.addr))
			return (int)i;
	}
	return -1;
}

static const struct lvs_real *find_old(const struct lvs_core *c, int block, const struct lvs_server *s)
{
	for (unsigned i = block < 0 ? 0 : c->first[block]; block >= 0 && i < c->first[block + 1]; i++) {
		if (c->reals[i].virt && same_server(c->reals[i].server, s))
			return &c->reals[i];
	}
	return NULL;
}

/* The state of a server that was there before lives on. A weight changed in the file ends that of a command. */
static void adopt(struct lvs_real *r, const struct lvs_real *old)
{
	const struct lvs_virtual *v = r->virt;
	const struct lvs_server *s = r->server;

	*r = *old;
	r->virt = v;
	r->server = s;
	r->full &= s->max_connections > 0;
	if (s->weight == old->server->weight && !strcmp(v->load_monitor, old->virt->load_monitor))
		return;
	r->set_weight = s->weight == old->server->weight ? old->set_weight : LVS_CONFIGURED;
	if (old->weight >= lvs_real_full_weight(old) || old->weight > lvs_real_full_weight(r))
		r->weight = lvs_real_full_weight(r);
}

/* A server whose address, port or mark has changed is checked anew, but keeps what a command has set under its name. */
static void keep_commands(const struct lvs_core *c, struct lvs_real *r)
{
	for (unsigned v = 0; c->conf && v < c->conf->n_virtuals; v++) {
		if (strcmp(c->conf->virtuals[v].name, r->virt->name))
			continue;
		for (const struct lvs_real *old = c->reals + c->first[v]; old < c->reals + c->first[v + 1]; old++) {
			if (!old->virt || strcmp(old->server->name, r->server->name))
				continue;
			r->mode = old->mode;
			r->set_weight = old->server->weight == r->server->weight ? old->set_weight : LVS_CONFIGURED;
			r->weight = lvs_real_full_weight(r);
			return;
		}
	}
}

/* A server that returns to the file while it drains, or still serves, must not leave the table for its first check. */
static void keep_place(const struct lvs_core *c, const struct lvs_conf *conf, struct lvs_real *r)
{
	struct lvs_svc svc = lvs_core_svc_of(r->virt);
	struct lvs_dest dest = lvs_core_dest_of(conf, r->virt, r->server);
	const struct lvs_dest *there = lvs_svc_find(lvs_table_find(&c->want, &svc), &dest);

	r->present = there != NULL;
	if (there && there->weight) {
		r->state = LVS_RS_TRUSTED;
		r->added = false;
	}
}

static const struct lvs_check_spec *health_check(struct lvs_probes *p, const struct lvs_virtual *v,
	struct lvs_check_spec spec, bool via_vip)
{
	if (via_vip) {
		spec.via = v->vip.addr;
		spec.via_port = v->port;
	}
	return lvs_probes_spec(p, &spec);
}

/* doc/original/lvs.md 9: "TOOL HOST", or uptime through rsh_command. NULL: none. */
static const struct lvs_check_spec *load_check(struct lvs_probes *p, const struct lvs_conf *conf, const struct lvs_virtual *v)
{
	struct lvs_check_spec spec = {
		.kind = LVS_CHECK_LOAD,
		.timeout_s = v->check.timeout_s,
		.interval_s = v->check.interval_s,
	};
	const char *tool = strcmp(v->load_monitor, "uptime") ? v->load_monitor : conf->rsh_command;
	bool shell = tool == conf->rsh_command || !strcmp(tool, "rsh") || !strcmp(tool, "ssh");

	if (!v->load_monitor[0] || !strcmp(v->load_monitor, "none"))
		return NULL;
	snprintf(spec.program, sizeof(spec.program), "%.240s %%h%s", tool, shell ? " uptime" : "");
	return lvs_probes_spec(p, &spec);
}

static void add_probes(struct lvs_probes *p, const struct lvs_conf *conf, const struct lvs_virtual *v, struct lvs_real *reals)
{
	const struct lvs_check_spec *plain = health_check(p, v, v->check, false);
	const struct lvs_check_spec *via = health_check(p, v, v->check, v->check_vip);
	const struct lvs_check_spec *load = load_check(p, conf, v);

	for (struct lvs_real *r = reals; r < reals + v->n_servers; r++) {
		const struct lvs_server *s = r->server;
		const struct lvs_check_spec *spec;
		bool direct;

		r->probe = r->load = NULL;
		if (!r->virt || s->addr.family == AF_UNSPEC)
			continue;
		direct = lvs_method_of(conf, v, s) == LVS_DIRECT;
		spec = direct ? via : plain;
		if (s->own)
			spec = health_check(p, v, lvs_check_of(v, s), direct && v->check_vip);
		r->probe = lvs_probes_add(p, spec, &s->addr,
			s->check_port ? s->check_port : v->check_port ? v->check_port
								      : s->port);
		r->next_of_probe = r->probe->users;
		r->probe->users = r;
		if (!load)
			continue;
		r->load = lvs_probes_add(p, load, &s->addr, 0);
		r->next_of_load = r->load->users;
		r->load->users = r;
	}
}

static void make_reals(const struct lvs_core *c, const struct lvs_conf *conf, const struct lvs_virtual *v, uint64_t wall_ms,
	struct lvs_real *ret)
{
	int block = find_old_block(c, v);

	for (unsigned k = 0; k < v->n_servers; k++) {
		const struct lvs_server *s = &v->servers[k];
		const struct lvs_real *old = find_old(c, block, s);

		if (!s->active)
			continue;
		ret[k] = (struct lvs_real){
			.virt = v,
			.server = s,
			.state = c->conf ? LVS_RS_NEW : LVS_RS_TRUSTED,
			.added = c->conf != NULL,
			.weight = s->weight,
			.set_weight = LVS_CONFIGURED,
			.since_wall_ms = wall_ms,
		};
		if (old) {
			adopt(&ret[k], old);
		} else {
			keep_commands(c, &ret[k]);
			keep_place(c, conf, &ret[k]);
		}
	}
}

/* What is known of a server before any check of this configuration has ended. */
static void begin_real(struct lvs_core *c, struct lvs_real *r, const struct lvs_event *ev, struct clu_out *notes)
{
	char why[LVS_HOST_MAX + LVS_WHY_MAX + 2];

	if (!r->probe && r->state != LVS_RS_DOWN) {
		snprintf(why, sizeof(why), "%s: %s", r->server->host, r->server->no_addr);
		lvs_real_set_state(c, r, LVS_RS_DOWN, ev, why, notes);
	} else if (r->probe && r->state == LVS_RS_NEW && r->probe->checked) {
		lvs_real_checked(c, r, ev, notes); /* another block has the same check */
	}
}

static void cancel_checks(const struct lvs_probes *old, struct lvs_actions *ret)
{
	for (unsigned i = 0; i < old->n; i++) {
		struct lvs_action *a = old->list[i].running ? action(ret, LVS_ACT_CANCEL) : NULL;

		if (a)
			a->id = old->list[i].id;
	}
}

static int on_config(struct lvs_core *c, const struct lvs_event *ev, struct lvs_actions *ret, struct clu_out *notes)
{
	struct lvs_conf *conf = ev->u.conf;
	struct lvs_leaver *leavers = NULL;
	struct lvs_probes probes;
	struct lvs_real *reals;
	bool first = !c->conf;
	int n_leavers = lvs_drain_inherit(c, conf) < 0 ? -ENOMEM : lvs_drain_collect(c, conf, ev->now_ms, &leavers);
	unsigned n = 0, n_specs = 3 * conf->n_virtuals;

	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		n += conf->virtuals[i].n_servers;
		for (unsigned k = 0; k < conf->virtuals[i].n_servers; k++)
			n_specs += conf->virtuals[i].servers[k].own != NULL;
	}
	reals = calloc(n + 1, sizeof(*reals));
	if (!reals || n_leavers < 0 || lvs_probes_init(&probes, n_specs, 2 * n) < 0) {
		free(reals);
		free(leavers);
		lvs_conf_free(conf);
		return -ENOMEM;
	}
	for (unsigned i = 0, at = 0; i < conf->n_virtuals; at += conf->virtuals[i++].n_servers) {
		if (!lvs_virtual_used(&conf->virtuals[i]))
			continue;
		make_reals(c, conf, &conf->virtuals[i], ev->wall_ms, reals + at);
		add_probes(&probes, conf, &conf->virtuals[i], reals + at);
	}
	lvs_probes_schedule(&probes, &c->probes, &c->next_id, ev->now_ms);
	cancel_checks(&c->probes, ret);
	lvs_probes_done(&c->probes);
	free(c->reals);
	free(c->leavers);
	lvs_conf_free(c->conf);
	c->conf = conf;
	c->probes = probes;
	c->reals = reals;
	c->n_reals = n;
	c->leavers = leavers;
	c->n_leavers = (unsigned)n_leavers;
	for (unsigned i = 0; i < conf->n_virtuals; i++)
		c->first[i + 1] = c->first[i] + conf->virtuals[i].n_servers;
	c->n_trusted = 0;
	c->has_limits = false;
	for (unsigned i = 0; i < n; i++) {
		c->n_trusted += reals[i].virt && reals[i].state == LVS_RS_TRUSTED;
		c->has_limits |= reals[i].virt && reals[i].server->max_connections;
	}
	if (!c->trust_ms || !c->n_trusted)
		c->trust_ms = c->n_trusted ? ev->now_ms + LVS_TRUST_MS : 0;
	lvs_core_inherit(c, notes);
	for (unsigned i = 0; i < n; i++) {
		if (reals[i].virt)
			begin_real(c, &reals[i], ev, notes);
	}
	if (ev->type == LVS_EV_CONFIG)
		clu_out_note(notes, CLU_NOTICE, "lvs.config", "lvs.cf", first ? "none" : "old", "new",
			first ? "start" : "reload", "serial_no=%ld virtuals=%u", conf->serial_no, conf->n_virtuals);
	c->states_version++;
	c->dirty = true;
	return 0;
}

/* ------------------------------------------------------------------ other events */

static void on_check(struct lvs_core *c, const struct lvs_event *ev, struct clu_out *notes)
{
	struct lvs_probe *k = lvs_probes_ended(&c->probes, ev->u.check.id, ev->u.check.ok, ev->u.check.why, ev->now_ms,
		ev->wall_ms);

	if (!k)
		return; /* ended while its server left the configuration */
	if (k->spec->kind != LVS_CHECK_LOAD) {
		for (struct lvs_real *r = k->users; r; r = r->next_of_probe)
			lvs_real_checked(c, r, ev, notes);
	} else if (k->last_ok) {
		for (struct lvs_real *r = k->users; r; r = r->next_of_load)
			lvs_real_loaded(c, r, notes);
	} else {
		clu_out_note(notes, CLU_WARNING, "lvs.load", k->users->server->name, "", "unknown", k->last_why, NULL);
	}
}

static int replace_table(struct lvs_table *t, const struct lvs_table *by)
{
	struct lvs_table copy;

	if (lvs_table_copy(by, &copy) < 0)
		return -ENOMEM;
	lvs_table_done(t);
	*t = copy;
	return 0;
}

static int on_applied(struct lvs_core *c, const struct lvs_event *ev, struct clu_out *notes)
{
	uint64_t took = ev->now_ms - c->apply_ms;

	if (!c->applying)
		return 0;
	c->applying = false;
	/* When many servers fail at once, their changes are gathered instead of keeping the director busy. */
	c->pause_ms = ev->now_ms + (took < PAUSE_MAX_MS ? took : PAUSE_MAX_MS);
	if (ev->u.applied.error) {
		/* Told when it begins, not at each repetition. */
		if (!c->retry_pause_ms)
			clu_out_note(notes, CLU_ERR, "lvs.table", "director", "applied", "failed", ev->u.applied.why,
				"error=%d", ev->u.applied.error);
		c->retry_pause_ms = c->retry_pause_ms ? c->retry_pause_ms * 2 : RETRY_FIRST_MS;
		if (c->retry_pause_ms > RETRY_MAX_MS)
			c->retry_pause_ms = RETRY_MAX_MS;
		c->retry_ms = ev->now_ms + c->retry_pause_ms;
		return 0;
	}
	if (replace_table(&c->have, &c->want) < 0)
		return -ENOMEM;
	if (c->retry_pause_ms)
		clu_out_note(notes, CLU_NOTICE, "lvs.table", "director", "failed", "applied", "worked when tried again",
			NULL);
	c->differs = false;
	c->retry_ms = 0;
	c->retry_pause_ms = 0;
	return 0;
}

static int on_kernel(struct lvs_core *c, const struct lvs_event *ev, struct clu_out *notes)
{
	if (!c->conf)
		return replace_table(&c->have, ev->u.kernel) < 0 ? -ENOMEM : replace_table(&c->want, ev->u.kernel);
	if (c->applying)
		return 0;
	if (!lvs_table_equal(&c->have, ev->u.kernel)) {
		if (replace_table(&c->have, ev->u.kernel) < 0)
			return -ENOMEM;
		if (!c->retry_ms)
			clu_out_note(notes, CLU_WARNING, "lvs.table", "director", "applied", "changed",
				"another program has changed the table; it is restored", NULL);
		c->differs = true;
		c->pause_ms = 0;
	}
	lvs_drain_counted(c, ev, notes);
	lvs_real_counted(c, ev->u.kernel, notes);
	if (c->dirty)
		c->pause_ms = 0;
	return 0;
}

static int on_inherit(struct lvs_core *c, const struct lvs_event *ev)
{
	if (c->conf)
		return 0;
	free(c->inherited);
	c->inherited = strdup(ev->u.states.text);
	c->inherited_health = ev->u.states.health;
	return c->inherited ? 0 : -ENOMEM;
}

/* An administrator waits for the result: no pause applies. */
static void hurry(struct lvs_core *c, uint64_t now_ms)
{
	c->pause_ms = 0;
	if (c->retry_ms)
		c->retry_ms = now_ms;
}

int lvs_core_step(struct lvs_core *c, const struct lvs_event *ev, struct lvs_actions *ret, struct clu_out *notes)
{
	int r = 0;

	if (!c->conf && ev->type != LVS_EV_CONFIG && ev->type != LVS_EV_KERNEL && ev->type != LVS_EV_INHERIT)
		return 0;
	switch (ev->type) {
	case LVS_EV_CONFIG:
	case LVS_EV_NAMES:
		r = on_config(c, ev, ret, notes);
		hurry(c, ev->now_ms);
		break;
	case LVS_EV_CHECK:
		on_check(c, ev, notes);
		if (ev->u.check.more)
			return 0;
		break;
	case LVS_EV_APPLIED:
		/* No check starts here: at a start the addresses come up between the table and the checks. */
		return on_applied(c, ev, notes);
	case LVS_EV_KERNEL:
		r = on_kernel(c, ev, notes);
		break;
	case LVS_EV_COMMAND:
		r = lvs_core_command(c, &ev->u.command, notes);
		hurry(c, ev->now_ms);
		break;
	case LVS_EV_INHERIT:
		r = on_inherit(c, ev);
		break;
	case LVS_EV_RECONNECTED:
		lvs_real_excuse(c, ev->now_ms);
		break;
	case LVS_EV_TIMER:
	case LVS_NEVENTS:
		break;
	}
	if (r < 0 || !c->conf)
		return r;
	if (c->trust_ms && ev->now_ms >= c->trust_ms)
		lvs_real_find_silent(c, ev->now_ms);
	r = refresh(c, ev->now_ms, ret);
	notify(c, ret);
	/* Checks begin after the table is asked for: serving comes first. */
	start_due(c, ev->now_ms, ret);
	return r;
}

uint64_t lvs_core_deadline(const struct lvs_core *c)
{
	uint64_t at = lvs_probes_deadline(&c->probes);

	if (c->trust_ms && c->trust_ms < at)
		at = c->trust_ms;
	return table_deadline(c) < at ? table_deadline(c) : at;
}

bool lvs_core_needs_counts(const struct lvs_core *c)
{
	return c->n_leavers || c->has_limits;
}

const struct lvs_conf *lvs_core_conf(const struct lvs_core *c)
{
	return c->conf;
}

const struct lvs_table *lvs_core_have(const struct lvs_core *c)
{
	return &c->have;
}

const struct lvs_table *lvs_core_want(const struct lvs_core *c)
{
	return &c->want;
}

bool lvs_core_real(const struct lvs_core *c, unsigned v, unsigned s, struct lvs_real_info *ret)
{
	const struct lvs_real *r = &c->reals[c->first[v] + s];
	const struct lvs_probe *k = r->probe;
	const struct lvs_dest *d;

	if (!r->virt)
		return false;
	*ret = (struct lvs_real_info){
		.state = r->state,
		.state_name = lvs_real_state_names[r->state],
		.full = r->full,
		.since_wall_ms = r->since_wall_ms,
		.checked = !k || k->checked,
		.last_ok = k && k->last_ok,
		.last_wall_ms = k ? k->last_wall_ms : r->since_wall_ms,
		.last_why = k ? k->last_why : r->server->no_addr,
		.mode = r->mode,
		.set_weight = r->set_weight,
		.svc = lvs_core_svc_of(r->virt),
		.dest = lvs_core_dest_of(c->conf, r->virt, r->server),
	};
	d = lvs_svc_find(lvs_table_find(&c->have, &ret->svc), &ret->dest);
	ret->weight_now = d ? d->weight : 0;
	ret->in_table = ret->weight_now > 0;
	return true;
}
