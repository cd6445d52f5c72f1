/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A parsed lvs.cf: copying it, and what follows from several keys together. */
#include "config.h"

#include "lvs_conf.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

const char *const lvs_method_names[] = { "nat", "direct", "tunnel", NULL };
const char *const lvs_sched_names[] = { "rr", "wrr", "lc", "wlc", "lblc", "lblcr", "dh", "sh", "sed", "nq", "mh", "fo", "ovf",
	"twos", NULL };
const char *const lvs_check_names[] = { "plain", "http", "https", "dns", NULL };

enum lvs_method lvs_method_of(const struct lvs_conf *c, const struct lvs_virtual *v, const struct lvs_server *s)
{
	if (s && s->network.set)
		return s->network.method;
	return v->network.set ? v->network.method : c->method;
}

bool lvs_same_mark(const struct lvs_virtual *a, const struct lvs_virtual *b)
{
	return a->fwmark && a->fwmark == b->fwmark && (a->vip.addr.family == AF_INET6) == (b->vip.addr.family == AF_INET6);
}

const struct lvs_server *lvs_port_conflict(const struct lvs_virtual *a, const struct lvs_virtual *b)
{
	if (!b->maps_ports || (a->port == b->port && a->udp == b->udp))
		return NULL;
	for (const struct lvs_server *s = b->servers; s < b->servers + b->n_servers; s++) {
		for (unsigned k = 0; s->active && k < a->n_servers; k++) {
			if (a->servers[k].active && a->servers[k].port != s->port)
				return s;
		}
	}
	return NULL;
}

bool lvs_conf_uses_nat(const struct lvs_conf *c, int family)
{
	for (unsigned i = 0; i < c->n_virtuals; i++) {
		const struct lvs_virtual *v = &c->virtuals[i];

		if (!v->active || (v->vip.addr.family == AF_INET6) != (family == AF_INET6))
			continue;
		if (lvs_method_of(c, v, NULL) == LVS_NAT)
			return true;
		for (unsigned k = 0; k < v->n_servers; k++) {
			if (v->servers[k].active && lvs_method_of(c, v, &v->servers[k]) == LVS_NAT)
				return true;
		}
	}
	return false;
}

bool lvs_float_given(const struct lvs_float *f)
{
	return f->addr.family != AF_UNSPEC || f->host[0];
}

bool lvs_virtual_used(const struct lvs_virtual *v)
{
	return v->active && v->vip.addr.family != AF_UNSPEC;
}

int lvs_conf_copy(const struct lvs_conf *c, struct lvs_conf **ret)
{
	struct lvs_conf *copy = malloc(sizeof(*copy));
	unsigned n = 0;

	if (!copy)
		return -ENOMEM;
	*copy = *c;
	copy->failovers = NULL;
	copy->n_failover = 0;
	copy->virtuals = calloc(c->n_virtuals ? c->n_virtuals : 1, sizeof(*copy->virtuals));
	copy->n_virtuals = 0;
	for (; copy->virtuals && n < c->n_virtuals; n++) {
		struct lvs_virtual *v = &copy->virtuals[n];

		*v = c->virtuals[n];
		v->servers = calloc(v->n_servers ? v->n_servers : 1, sizeof(*v->servers));
		if (!v->servers)
			break;
		if (v->n_servers)
			memcpy(v->servers, c->virtuals[n].servers, v->n_servers * sizeof(*v->servers));
		copy->n_virtuals++;
	}
	if (!copy->virtuals || n < c->n_virtuals) {
		lvs_conf_free(copy);
		return -ENOMEM;
	}
	*ret = copy;
	return 0;
}

struct lvs_conf *lvs_conf_free(struct lvs_conf *c)
{
	if (!c)
		return NULL;
	for (unsigned i = 0; i < c->n_virtuals; i++)
		free(c->virtuals[i].servers);
	free(c->virtuals);
	free(c->failovers);
	free(c);
	return NULL;
}
