/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Servers that a reload has removed. One keeps its weight while its service has new servers of which none is up.
 * Then it has weight 0 until it is idle or drain_timeout has passed. UDP has no end of a connection: there it goes at once.
 */
#include "config.h"

#include "lvs_core_priv.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define QUIET_MS 3000 /* closing connections without a packet for so long count as closed */
#define REMOVED "removed "

static const struct lvs_leaver *find_leaver(const struct lvs_core *c, const struct lvs_svc *s, const struct lvs_dest *d)
{
	for (unsigned i = 0; i < c->n_leavers; i++) {
		if (!lvs_dest_cmp(&c->leavers[i].dest, d) && !lvs_svc_cmp(&c->leavers[i].svc, s))
			return &c->leavers[i];
	}
	return NULL;
}

void lvs_drain_states(const struct lvs_core *c, struct clu_buf *ret)
{
	char service[LVS_SVC_TEXT], rip[LVS_ADDR_TEXT];

	for (unsigned i = 0; i < c->n_leavers; i++) {
		const struct lvs_leaver *l = &c->leavers[i];

		clu_buf_printf(ret, REMOVED "%s %s %u %s %u %s\n", lvs_svc_text(&l->svc, service),
			lvs_addr_text(&l->dest.addr, rip), l->dest.port, lvs_method_names[l->dest.method],
			l->holding ? l->dest.weight : 0, l->dest.name);
	}
}

static bool read_uint16(const char *text, uint16_t *ret)
{
	char *end;
	unsigned long n = strtoul(text, &end, 10);

	*ret = (uint16_t)n;
	return !*end && n <= UINT16_MAX;
}

/* text: "ADDRESS PORT METHOD WEIGHT NAME". An adopted server has no name. */
static bool read_dest(const char *text, struct lvs_dest *ret)
{
	char rip[LVS_ADDR_TEXT], port[8], method[8], number[8];
	uint16_t weight;

	*ret = (struct lvs_dest){ .method = LVS_NAT };
	if (sscanf(text, "%63s %7s %7s %7s %63[^\n]", rip, port, method, number, ret->name) < 4 ||
		lvs_addr_parse(rip, &ret->addr) < 0 || !read_uint16(port, &ret->port) || !read_uint16(number, &weight))
		return false;
	ret->weight = weight;
	while (ret->method < LVS_NMETHODS && strcmp(method, lvs_method_names[ret->method]))
		ret->method++;
	return ret->method < LVS_NMETHODS;
}

/* text: "SERVICE" and what read_dest() takes. A service that conf lacks is left out. 0 or -ENOMEM. */
static int inherit_leaver(struct lvs_core *c, const struct lvs_conf *conf, const char *text)
{
	char service[LVS_SVC_TEXT];

	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		struct lvs_svc key = lvs_core_svc_of(&conf->virtuals[i]), *svc;
		size_t len = strlen(lvs_svc_text(&key, service));
		struct lvs_dest d;

		if (!lvs_virtual_used(&conf->virtuals[i]) || strncmp(text, service, len) || text[len] != ' ' ||
			!read_dest(text + len, &d) || d.addr.family != key.addr.family)
			continue;
		svc = lvs_table_add(&c->want, &key);
		return svc && lvs_svc_put(svc, &d) == 0 ? 0 : -ENOMEM;
	}
	return 0;
}

int lvs_drain_inherit(struct lvs_core *c, const struct lvs_conf *conf)
{
	char line[2 * LVS_SVC_TEXT + 2 * LVS_NAME_MAX];
	int r = 0;

	for (const char *at = c->inherited; at && c->inherited_health && r >= 0 && *at; at += *at == '\n') {
		size_t len = strcspn(at, "\n");

		snprintf(line, sizeof(line), "%.*s", (int)len, at);
		at += len;
		if (!strncmp(line, REMOVED, strlen(REMOVED)))
			r = inherit_leaver(c, conf, line + strlen(REMOVED));
	}
	return r;
}

bool lvs_drain_holds(const struct lvs_core *c, const struct lvs_virtual *v)
{
	struct lvs_svc key = lvs_core_svc_of(v);

	for (unsigned i = 0; i < c->n_leavers; i++) {
		if (c->leavers[i].holding && !lvs_svc_cmp(&c->leavers[i].svc, &key))
			return true;
	}
	return false;
}

/* Connections to an address that the router gives up cannot go on. */
static bool keeps_address(const struct lvs_conf *conf, const struct lvs_svc *s)
{
	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		if (lvs_virtual_used(&conf->virtuals[i]) && !lvs_addr_cmp(&conf->virtuals[i].vip.addr, &s->addr))
			return true;
	}
	return false;
}

int lvs_drain_collect(const struct lvs_core *c, const struct lvs_conf *conf, uint64_t now_ms, struct lvs_leaver **ret)
{
	struct lvs_leaver *list = NULL;
	struct lvs_table all;
	int n = 0;

	if (lvs_conf_table(conf, &all) < 0)
		return -ENOMEM;
	for (unsigned i = 0; n >= 0 && i < c->want.n_svcs; i++) {
		const struct lvs_svc *s = &c->want.svcs[i], *stays = lvs_table_find(&all, s);

		if (!stays && !keeps_address(conf, s))
			continue;
		for (unsigned k = 0; n >= 0 && k < s->n_dests; k++) {
			const struct lvs_dest *d = &s->dests[k];
			const struct lvs_leaver *old;
			struct lvs_leaver *more;

			if (lvs_svc_find(stays, d))
				continue;
			more = realloc(list, ((size_t)n + 1) * sizeof(*list));
			if (!more) {
				n = -ENOMEM;
				continue;
			}
			list = more;
			old = find_leaver(c, s, d);
			list[n] = old ? *old : (struct lvs_leaver){ *s, *d, d->weight > 0, now_ms, now_ms };
			list[n].svc.dests = NULL;
			list[n++].svc.n_dests = 0;
		}
	}
	lvs_table_done(&all);
	if (n < 0)
		free(list);
	else
		*ret = list;
	return n;
}

/* Is a server that a reload has added to this service still to come up? A sorry server replaces one that has failed. */
static bool awaits_successor(const struct lvs_core *c, const struct lvs_svc *s)
{
	for (unsigned i = 0; i < c->conf->n_virtuals; i++) {
		const struct lvs_virtual *v = &c->conf->virtuals[i];
		struct lvs_svc key = lvs_core_svc_of(v);

		for (unsigned k = 0; !lvs_svc_cmp(&key, s) && k < v->n_servers; k++) {
			const struct lvs_real *r = &c->reals[c->first[i] + k];

			if (r->virt && r->added && (r->state == LVS_RS_NEW || v->sorry.family == AF_UNSPEC))
				return true;
		}
	}
	return false;
}

static bool is_served(const struct lvs_svc *s)
{
	for (unsigned k = 0; s && k < s->n_dests; k++) {
		if (s->dests[k].weight)
			return true;
	}
	return false;
}

int lvs_drain_put(struct lvs_core *c, uint64_t now_ms, struct lvs_table *t)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < c->n_leavers; i++) {
		struct lvs_leaver *l = &c->leavers[i];

		if (l->holding && (is_served(lvs_table_find(t, &l->svc)) || !awaits_successor(c, &l->svc))) {
			l->holding = false;
			l->since_ms = l->quiet_ms = now_ms;
			c->states_version++;
		}
		if (l->holding || !l->svc.udp)
			c->leavers[kept++] = *l;
	}
	c->n_leavers = kept;
	for (unsigned i = 0; i < c->n_leavers; i++) {
		struct lvs_svc *s = lvs_table_add(t, &c->leavers[i].svc);
		struct lvs_dest d = c->leavers[i].dest;

		d.weight = c->leavers[i].holding ? d.weight : 0;
		if (!s || lvs_svc_put(s, &d) < 0)
			return -ENOMEM;
	}
	return 0;
}

/* Why it may go now, or NULL. */
static const char *may_go(const struct lvs_core *c, struct lvs_leaver *l, const struct lvs_dest *found,
	const struct lvs_event *ev)
{
	uint64_t now_ms = ev->now_ms;

	if (!found)
		return l->holding ? NULL : "it is no longer in the kernel";
	if (found->counts.packets != l->dest.counts.packets)
		l->quiet_ms = now_ms;
	l->dest.counts = found->counts;
	/* Counts prove nothing while the kernel may still give it new connections. */
	if (l->holding || found->weight)
		return NULL;
	if (!ev->binding && !found->counts.open && (!found->counts.closing || now_ms - l->quiet_ms >= QUIET_MS))
		return "it is idle";
	return now_ms - l->since_ms >= (uint64_t)c->conf->drain_timeout_s * 1000 ? "drain_timeout has passed" : NULL;
}

void lvs_drain_counted(struct lvs_core *c, const struct lvs_event *ev, struct clu_out *notes)
{
	char rip[LVS_ADDR_TEXT], service[LVS_SVC_TEXT];
	unsigned kept = 0;

	for (unsigned i = 0; i < c->n_leavers; i++) {
		struct lvs_leaver *l = &c->leavers[i];
		const char *why = may_go(c, l, lvs_svc_find(lvs_table_find(ev->u.kernel, &l->svc), &l->dest), ev);

		if (!why) {
			c->leavers[kept++] = *l;
			continue;
		}
		clu_out_note(notes, CLU_NOTICE, "lvs.drain", lvs_addr_port_text(&l->dest.addr, l->dest.port, rip), "draining",
			"removed", why, "service=\"%s\" open=%u", lvs_svc_text(&l->svc, service), l->dest.counts.open);
		c->states_version++;
		c->dirty = true;
	}
	c->n_leavers = kept;
}

unsigned lvs_core_leavers(const struct lvs_core *c, const struct lvs_leaver **ret)
{
	if (ret)
		*ret = c->leavers;
	return c->n_leavers;
}
