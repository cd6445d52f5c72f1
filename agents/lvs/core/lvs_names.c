/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_names.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void lvs_names_done(struct lvs_names *n)
{
	free(n->list);
	*n = (struct lvs_names){ NULL, 0, 0, n->next_id };
}

static struct lvs_name *find(const struct lvs_names *n, const char *host, int family)
{
	for (unsigned i = 0; i < n->n; i++) {
		if (n->list[i].family == family && !strcmp(n->list[i].host, host))
			return &n->list[i];
	}
	return NULL;
}

static int want(struct lvs_names *n, const char *host, int family, uint64_t now_ms)
{
	struct lvs_name *p = *host ? find(n, host, family) : NULL;

	if (!*host)
		return 0;
	if (!p) {
		p = realloc(n->list, (n->n + 1) * sizeof(*p));
		if (!p)
			return -ENOMEM;
		n->list = p;
		p += n->n++;
		*p = (struct lvs_name){ .family = family, .why = "host name is being looked up" };
		snprintf(p->host, sizeof(p->host), "%s", host);
	}
	p->wanted = true;
	p->next_ms = now_ms;
	return 0;
}

static int family_of(const struct lvs_virtual *v)
{
	return v->vip.addr.family == AF_INET6 ? AF_INET6 : AF_INET;
}

static void drop_unwanted(struct lvs_names *n)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < n->n; i++) {
		/* One that runs stays until its end is told. */
		if (n->list[i].wanted || n->list[i].id)
			n->list[kept++] = n->list[i];
	}
	n->n = kept;
}

int lvs_names_want(struct lvs_names *n, const struct lvs_conf *conf, uint64_t now_ms)
{
	int r = 0;

	for (unsigned i = 0; i < n->n; i++)
		n->list[i].wanted = false;
	for (unsigned i = 0; i < LVS_MAX_GATEWAYS && r >= 0; i++)
		r = want(n, conf->nat_routers[i].host, AF_INET, now_ms);
	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		const struct lvs_virtual *v = &conf->virtuals[i];

		if (!v->active)
			continue;
		r = r < 0 ? r : want(n, v->vip.host, AF_INET, now_ms);
		for (unsigned k = 0; k < v->n_servers && r >= 0; k++) {
			if (v->servers[k].active)
				r = want(n, v->servers[k].host, family_of(v), now_ms);
		}
	}
	drop_unwanted(n);
	return r;
}

const struct lvs_name *lvs_names_next(struct lvs_names *n, uint64_t now_ms)
{
	for (unsigned i = 0; i < n->n && n->n_running < LVS_NAMES_RUNNING; i++) {
		struct lvs_name *p = &n->list[i];

		if (!p->wanted || p->id || p->next_ms > now_ms)
			continue;
		p->id = ++n->next_id;
		p->next_ms = UINT64_MAX;
		n->n_running++;
		return p;
	}
	return NULL;
}

bool lvs_names_ended(struct lvs_names *n, uint64_t id, const struct lvs_addr *addr, const char *why, uint64_t now_ms)
{
	struct lvs_name *p = n->list;
	bool news;

	while (p < n->list + n->n && p->id != id)
		p++;
	if (!id || p == n->list + n->n)
		return false;
	p->id = 0;
	n->n_running--;
	if (!p->wanted) {
		drop_unwanted(n);
		return false;
	}
	news = addr ? lvs_addr_cmp(addr, &p->addr) != 0 : p->addr.family == AF_UNSPEC && strcmp(p->why, why) != 0;
	p->answered = true;
	if (addr) {
		p->addr = *addr;
		p->why[0] = '\0';
		return news;
	}
	if (p->next_ms == UINT64_MAX)
		p->next_ms = now_ms + LVS_NAMES_RETRY_MS;
	if (news)
		snprintf(p->why, sizeof(p->why), "%s", why);
	return news;
}

unsigned lvs_names_pending(const struct lvs_names *n)
{
	unsigned pending = 0;

	for (unsigned i = 0; i < n->n; i++)
		pending += n->list[i].wanted && !n->list[i].answered;
	return pending;
}

uint64_t lvs_names_deadline(const struct lvs_names *n)
{
	uint64_t at = UINT64_MAX;

	for (unsigned i = 0; i < n->n && n->n_running < LVS_NAMES_RUNNING; i++) {
		if (n->list[i].wanted && !n->list[i].id && n->list[i].next_ms < at)
			at = n->list[i].next_ms;
	}
	return at;
}

/* The address of one name, or none with the reason. */
static struct lvs_addr known(const struct lvs_names *n, const char *host, int family, char why[LVS_WHY_MAX])
{
	const struct lvs_name *p = find(n, host, family);

	snprintf(why, LVS_WHY_MAX, "%s", p ? p->why : "host name is not looked up");
	return p ? p->addr : (struct lvs_addr){ .family = AF_UNSPEC };
}

static void fill_vip(const struct lvs_names *n, struct lvs_conf *conf, unsigned vi)
{
	struct lvs_virtual *v = &conf->virtuals[vi];

	if (!v->vip.host[0])
		return;
	v->vip.addr = known(n, v->vip.host, AF_INET, v->vip.no_addr);
	for (unsigned i = 0; i < conf->n_virtuals && v->vip.addr.family != AF_UNSPEC; i++) {
		const struct lvs_virtual *o = &conf->virtuals[i];

		/* One that stands behind and has a name is judged against this one, not the other way round. */
		if (i == vi || !o->active || (i > vi && o->vip.host[0]) || lvs_addr_cmp(&o->vip.addr, &v->vip.addr) ||
			v->fwmark || o->fwmark || o->port != v->port || o->udp != v->udp)
			continue;
		snprintf(v->vip.no_addr, LVS_WHY_MAX, "has the address and port of virtual \"%s\"; remove one of them", o->name);
		v->vip.addr = (struct lvs_addr){ .family = AF_UNSPEC };
	}
}

static void fill_server(const struct lvs_names *n, struct lvs_virtual *v, unsigned si)
{
	struct lvs_server *s = &v->servers[si];

	if (!s->host[0])
		return;
	s->addr = known(n, s->host, family_of(v), s->no_addr);
	for (unsigned i = 0; i < v->n_servers && s->addr.family != AF_UNSPEC; i++) {
		const struct lvs_server *o = &v->servers[i];

		if (i == si || !o->active || (i > si && o->host[0]) || lvs_addr_cmp(&o->addr, &s->addr) || o->port != s->port)
			continue;
		snprintf(s->no_addr, LVS_WHY_MAX, "has the address and port of server \"%s\"; remove one of them", o->name);
		s->addr = (struct lvs_addr){ .family = AF_UNSPEC };
	}
}

void lvs_names_fill(const struct lvs_names *n, struct lvs_conf *conf)
{
	for (struct lvs_float *g = conf->nat_routers; g < conf->nat_routers + LVS_MAX_GATEWAYS; g++) {
		if (g->host[0])
			g->addr = known(n, g->host, AF_INET, g->no_addr);
	}
	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		struct lvs_virtual *v = &conf->virtuals[i];

		if (!v->active)
			continue;
		fill_vip(n, conf, i);
		for (unsigned k = 0; k < v->n_servers; k++) {
			if (v->servers[k].active)
				fill_server(n, v, k);
		}
	}
}
