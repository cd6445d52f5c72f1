/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The wanted table: configuration and server states as services and destinations. */
#include "config.h"

#include "lvs_core_priv.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

struct lvs_svc lvs_core_svc_of(const struct lvs_virtual *v)
{
	unsigned host_prefix = v->vip.addr.family == AF_INET ? 32 : 128;
	struct lvs_svc s = {
		.addr = v->vip.addr,
		.port = v->port,
		.udp = v->udp,
		.fwmark = v->fwmark,
		.sched = v->sched,
		.persistent_s = v->persistent_s,
		.pmask_prefix = v->persistent_s ? v->pmask_prefix : host_prefix,
		.fallback = v->sched == LVS_SH || v->sched == LVS_MH,
		.hash_port = v->hash_port,
		.one_packet = v->one_packet,
	};

	memcpy(s.name, v->name, sizeof(s.name));
	return s;
}

struct lvs_dest lvs_core_dest_of(const struct lvs_conf *conf, const struct lvs_virtual *v, const struct lvs_server *s)
{
	struct lvs_dest d = {
		.name = "sorry",
		.addr = v->sorry,
		.port = v->port,
		.weight = 1,
		.method = lvs_method_of(conf, v, s),
	};

	if (s) {
		memcpy(d.name, s->name, sizeof(d.name));
		d.addr = s->addr;
		d.weight = s->weight;
		/* COMPAT: the real server's port counts only with NAT (doc/original/lvs.md 2 and 11). */
		d.port = d.method == LVS_NAT ? s->port : v->port;
	}
	if (v->fwmark && !(s && v->maps_ports && d.method == LVS_NAT))
		d.port = 0;
	/* IPVS drops what NAT would send to a loopback address, but hands a directly routed packet to the router itself. */
	if (lvs_addr_is_loopback(&d.addr) && (!d.port || d.port == v->port))
		d.method = LVS_DIRECT;
	return d;
}

bool lvs_core_same_service(const struct lvs_virtual *a, const struct lvs_virtual *b)
{
	if (a->fwmark || b->fwmark)
		return lvs_same_mark(a, b);
	return a->port == b->port && a->udp == b->udp && !lvs_addr_cmp(&a->vip.addr, &b->vip.addr);
}

#define ABSENT (-1)

/* What the weight of a server depends on, beside the server itself. */
struct block {
	bool keeps_sessions;
	bool any_up; /* a server is known to be good */
	bool any_regular; /* a server that is no backup takes connections */
};

/* The weight that one block gives to its server, or ABSENT. */
static int64_t weight_of(const struct lvs_real *r, const struct block *b)
{
	/* Where weight 0 keeps persistent clients, only its removal takes them from a dead server. */
	if (r->mode == LVS_DISABLED || (b->keeps_sessions && r->state == LVS_RS_DOWN))
		return ABSENT;
	/* Also when its check fails: a graceful stop closes the listening socket before the connections. */
	if (r->mode == LVS_DRAINED)
		return 0;
	if (r->state == LVS_RS_NEW)
		return r->present ? 0 : ABSENT;
	if (r->state == LVS_RS_DOWN)
		return r->virt->quiesce ? 0 : ABSENT;
	if (r->full || (r->server->backup && b->any_regular))
		return 0;
	return r->silent && b->any_up ? 0 : r->weight;
}

static bool is_any_up(const struct lvs_core *c, unsigned vi)
{
	for (unsigned i = c->first[vi]; i < c->first[vi + 1]; i++) {
		const struct lvs_real *r = &c->reals[i];

		if (r->virt && r->state == LVS_RS_UP && r->mode == LVS_ENABLED && r->weight)
			return true;
	}
	return false;
}

static struct block block_of(const struct lvs_core *c, unsigned vi)
{
	struct block b = { c->conf->keep_sessions && c->conf->virtuals[vi].persistent_s, is_any_up(c, vi), false };

	for (const struct lvs_real *r = c->reals + c->first[vi]; r < c->reals + c->first[vi + 1] && !b.any_regular; r++)
		b.any_regular = r->virt && !r->server->backup && weight_of(r, &b) > 0;
	return b;
}

/* Under a shared mark a server has the least weight that any of the blocks gives it (doc/original/lvs.md 11). */
static int64_t weight_in_group(const struct lvs_core *c, const struct lvs_virtual *v, const struct lvs_dest *d)
{
	int64_t least = INT64_MAX;

	for (unsigned vi = 0; vi < c->conf->n_virtuals; vi++) {
		for (unsigned i = c->first[vi]; lvs_same_mark(&c->conf->virtuals[vi], v) && i < c->first[vi + 1]; i++) {
			const struct lvs_real *r = &c->reals[i];
			struct lvs_dest other;
			struct block b;
			int64_t weight;

			if (!r->virt || lvs_addr_cmp(&r->server->addr, &d->addr))
				continue;
			other = lvs_core_dest_of(c->conf, r->virt, r->server);
			b = block_of(c, vi);
			weight = weight_of(r, &b);
			if (other.port == d->port && weight < least)
				least = weight;
		}
	}
	return least;
}

static int put_servers(const struct lvs_core *c, unsigned vi, struct lvs_svc *svc)
{
	struct block b = block_of(c, vi);

	svc->keep_sessions = b.keeps_sessions;
	for (unsigned i = c->first[vi]; i < c->first[vi + 1]; i++) {
		const struct lvs_real *r = &c->reals[i];
		struct lvs_dest d;
		int64_t weight;

		if (!r->virt || !r->probe)
			continue;
		d = lvs_core_dest_of(c->conf, r->virt, r->server);
		weight = r->virt->fwmark ? weight_in_group(c, r->virt, &d) : weight_of(r, &b);
		/* A UDP client that keeps sending would stay with a server of weight 0 for ever. */
		if (weight == ABSENT || (!weight && svc->udp && !b.keeps_sessions))
			continue;
		d.weight = (uint32_t)weight;
		if (lvs_svc_put(svc, &d) < 0)
			return -ENOMEM;
	}
	return 0;
}

static int put_sorry(const struct lvs_conf *conf, const struct lvs_virtual *v, struct lvs_svc *svc)
{
	struct lvs_dest d = lvs_core_dest_of(conf, v, NULL);

	if (v->sorry.family == AF_UNSPEC)
		return 0;
	for (unsigned i = 0; i < svc->n_dests; i++) {
		if (svc->dests[i].weight)
			return 0;
	}
	return lvs_svc_put(svc, &d);
}

/* dh has no fallback: a server of weight 0 would refuse its clients. lblc also chooses by destination, and skips it. */
static void replace_dh(struct lvs_table *t)
{
	for (struct lvs_svc *s = t->svcs; s < t->svcs + t->n_svcs; s++) {
		for (unsigned k = 0; s->sched == LVS_DH && k < s->n_dests; k++) {
			if (!s->dests[k].weight)
				s->sched = LVS_LBLC;
		}
	}
}

int lvs_core_build_want(struct lvs_core *c, uint64_t now_ms, struct lvs_table *ret)
{
	struct lvs_table t = { NULL, 0 };
	int r = 0;

	for (unsigned pass = 0; pass < 2 && r >= 0; pass++) {
		for (unsigned i = 0; i < c->conf->n_virtuals && r >= 0; i++) {
			const struct lvs_virtual *v = &c->conf->virtuals[i];
			struct lvs_svc key = lvs_core_svc_of(v), *svc;

			if (!lvs_virtual_used(v))
				continue;
			svc = lvs_table_add(&t, &key);
			r = !svc ? -ENOMEM : pass ? put_sorry(c->conf, v, svc)
						  : put_servers(c, i, svc);
		}
		if (!pass && r >= 0)
			r = lvs_drain_put(c, now_ms, &t);
	}
	if (t.n_svcs)
		replace_dh(&t);
	if (r < 0)
		lvs_table_done(&t);
	else
		*ret = t;
	return r;
}

static int put_block(const struct lvs_conf *conf, const struct lvs_virtual *v, struct lvs_table *t)
{
	struct lvs_svc key = lvs_core_svc_of(v), *svc = lvs_table_add(t, &key);
	struct lvs_dest d = lvs_core_dest_of(conf, v, NULL);
	int r = svc ? 0 : -ENOMEM;

	if (!r && d.addr.family != AF_UNSPEC)
		r = lvs_svc_put(svc, &d);
	for (unsigned k = 0; !r && k < v->n_servers; k++) {
		d = lvs_core_dest_of(conf, v, &v->servers[k]);
		if (v->servers[k].active && d.addr.family != AF_UNSPEC)
			r = lvs_svc_put(svc, &d);
	}
	return r;
}

int lvs_conf_table(const struct lvs_conf *conf, struct lvs_table *ret)
{
	struct lvs_table t = { NULL, 0 };

	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		if (lvs_virtual_used(&conf->virtuals[i]) && put_block(conf, &conf->virtuals[i], &t) < 0) {
			lvs_table_done(&t);
			return -ENOMEM;
		}
	}
	*ret = t;
	return 0;
}
