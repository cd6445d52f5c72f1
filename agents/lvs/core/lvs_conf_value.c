/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A parsed lvs.cf: copying it, and what follows from several keys together. */
#include "config.h"

#include "lvs_conf.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

const char *const lvs_command_names[LVS_NCOMMANDS] = { "active_cmd", "inactive_cmd", "fault_cmd", "exit_cmd" };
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

unsigned lvs_interval_s(const struct lvs_check_spec *c)
{
	return c->interval_s ? c->interval_s : c->timeout_s;
}

/* HTTP needs TCP. So does a check that only connects, which a UDP block gets by naming a port for it. */
bool lvs_checks_by_udp(const struct lvs_virtual *v, const struct lvs_check_spec *c, uint16_t check_port)
{
	if (c->kind == LVS_CHECK_PLAIN)
		return v->udp && (!check_port || c->send_len || c->has_expect || c->program[0]);
	return v->udp && c->kind == LVS_CHECK_DNS;
}

struct lvs_check_spec lvs_check_of(const struct lvs_virtual *v, const struct lvs_server *s)
{
	const struct lvs_check_spec *own = s->own ? &s->own->check : NULL;
	struct lvs_check_spec c = v->check;

	if (!own)
		return c;
	if (s->own->has_kind || own->has_send || own->has_expect || own->use_regex || own->program[0]) {
		c = *own;
		c.udp = lvs_checks_by_udp(v, own, s->check_port ? s->check_port : v->check_port);
	}
	if (own->path[0])
		memcpy(c.path, own->path, sizeof(c.path));
	if (own->host[0])
		memcpy(c.host, own->host, sizeof(c.host));
	if (own->body[0])
		memcpy(c.body, own->body, sizeof(c.body));
	if (own->status.n)
		c.status = own->status;
	c.timeout_s = own->timeout_s ? own->timeout_s : v->check.timeout_s;
	c.interval_s = own->interval_s ? own->interval_s : v->check.interval_s;
	c.reentry_s = v->check.reentry_s;
	return c;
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

void lvs_virtual_free_servers(struct lvs_virtual *v)
{
	for (unsigned k = 0; k < v->n_servers; k++)
		free(v->servers[k].own);
	free(v->servers);
	v->servers = NULL;
	v->n_servers = 0;
}

/* False: no memory; ret then holds nothing that must be freed. */
static bool copy_virtual(const struct lvs_virtual *v, struct lvs_virtual *ret)
{
	*ret = *v;
	ret->servers = calloc(v->n_servers ? v->n_servers : 1, sizeof(*v->servers));
	for (ret->n_servers = 0; ret->servers && ret->n_servers < v->n_servers; ret->n_servers++) {
		const struct lvs_server *from = &v->servers[ret->n_servers];
		struct lvs_server *to = &ret->servers[ret->n_servers];

		*to = *from;
		to->own = from->own ? malloc(sizeof(*to->own)) : NULL;
		if (to->own)
			*to->own = *from->own;
		else if (from->own)
			break;
	}
	if (ret->n_servers < v->n_servers)
		lvs_virtual_free_servers(ret);
	return ret->servers != NULL;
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
	for (; copy->virtuals && n < c->n_virtuals && copy_virtual(&c->virtuals[n], &copy->virtuals[n]); n++)
		copy->n_virtuals++;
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
		lvs_virtual_free_servers(&c->virtuals[i]);
	free(c->virtuals);
	free(c->failovers);
	free(c);
	return NULL;
}
