/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "pulse_survey.h"

#include <stdio.h>
#include <string.h>

#include "clu_hash.h"

#define ROUNDS_PER_DEADTIME 8
#define ROUND_MIN_MS 100
#define ROUND_MAX_MS 2000
#define LOST_ROUNDS 3 /* without an answer */
#define WITNESS_MS 60000 /* a neighbour that is silent for longer may simply have left */

static void hash(struct pulse_survey *s, const void *data, size_t len)
{
	s->plan = clu_fnv32(s->plan, data, len);
}

/* The index of the device's network, or PULSE_MAX_NETWORKS. */
static unsigned network_of(struct pulse_survey *s, const char *dev)
{
	unsigned i = 0;

	while (i < s->n_networks && strcmp(s->networks[i].dev, dev))
		i++;
	if (i == s->n_networks && i < PULSE_MAX_NETWORKS)
		snprintf(s->networks[s->n_networks++].dev, LVS_DEV_MAX, "%s", dev);
	return i;
}

static struct pulse_host *find_host(struct pulse_survey *s, unsigned network, const struct lvs_addr *addr)
{
	for (struct pulse_host *h = s->hosts; h < s->hosts + s->n_hosts; h++) {
		if (h->network == network && !lvs_addr_cmp(&h->addr, addr))
			return h;
	}
	return NULL;
}

static unsigned count_hosts(const struct pulse_survey *s, unsigned network, enum pulse_host_kind kind)
{
	unsigned n = 0;

	for (const struct pulse_host *h = s->hosts; h < s->hosts + s->n_hosts; h++)
		n += h->network == network && h->kind == kind;
	return n;
}

/* Not by the routes: a standby may have none to the servers, since it lacks the floating addresses. */
static const char *device_of(const struct lvs_conf *conf, const struct lvs_virtual *v, const struct lvs_server *server)
{
	for (const struct lvs_float *g = conf->nat_routers; g < conf->nat_routers + LVS_MAX_GATEWAYS; g++) {
		if (g->dev[0] && lvs_method_of(conf, v, server) == LVS_NAT &&
			(g->addr.family == AF_INET6) == (server->addr.family == AF_INET6))
			return g->dev;
	}
	return v->vip.dev;
}

static void add_servers(struct pulse_survey *s, const struct lvs_conf *conf, const struct lvs_virtual *v)
{
	for (const struct lvs_server *r = v->servers; r < v->servers + v->n_servers && s->n_hosts < PULSE_MAX_SERVERS; r++) {
		unsigned network;

		if (!r->active || r->addr.family == AF_UNSPEC || lvs_addr_is_loopback(&r->addr))
			continue;
		network = network_of(s, device_of(conf, v, r));
		if (network == PULSE_MAX_NETWORKS || find_host(s, network, &r->addr))
			continue;
		s->hosts[s->n_hosts++] = (struct pulse_host){ .addr = r->addr, .network = network, .kind = PULSE_HOST_SERVER };
		hash(s, r->addr.a, sizeof(r->addr.a));
		hash(s, s->networks[network].dev, strlen(s->networks[network].dev));
	}
}

/* False: there is no room for it. */
static bool add_public(struct pulse_survey *s, const char *dev)
{
	unsigned network = network_of(s, dev);

	if (network == PULSE_MAX_NETWORKS)
		return false;
	if (!s->networks[network].is_public)
		hash(s, dev, strlen(dev));
	s->networks[network].is_public = true;
	return true;
}

void pulse_survey_init(struct pulse_survey *s, const struct lvs_conf *conf, const char *heartbeat_dev,
	const struct lvs_addr *partner)
{
	uint64_t round_ms = conf->pair.deadtime_ms / ROUNDS_PER_DEADTIME;

	*s = (struct pulse_survey){ .plan = CLU_FNV32_BASIS, .round_ms = ROUND_MAX_MS };
	if (round_ms < ROUND_MAX_MS)
		s->round_ms = round_ms > ROUND_MIN_MS ? (unsigned)round_ms : ROUND_MIN_MS;
	s->networks[network_of(s, heartbeat_dev)].has_heartbeat = true;
	for (const struct lvs_virtual *v = conf->virtuals; v < conf->virtuals + conf->n_virtuals; v++) {
		if (v->active && add_public(s, v->vip.dev))
			add_servers(s, conf, v);
	}
	for (unsigned i = 0; i < conf->n_plain; i++)
		(void)add_public(s, conf->plain[i].dev);
	s->plan = s->n_hosts ? s->plan & ~PULSE_PLAN_NO_SERVERS : s->plan | PULSE_PLAN_NO_SERVERS;
	s->networks[0].is_inhabited = partner->family != AF_UNSPEC;
	if (partner->family != AF_UNSPEC)
		s->hosts[s->n_hosts++] = (struct pulse_host){ .addr = *partner, .kind = PULSE_HOST_PARTNER };
	s->plan |= 1;
}

void pulse_survey_add(struct pulse_survey *s, unsigned network, enum pulse_host_kind kind, const struct lvs_addr *addr)
{
	const struct pulse_network *n = &s->networks[network];
	struct pulse_host *known = find_host(s, network, addr), *place = NULL;
	bool has_room = count_hosts(s, network, kind) < PULSE_MAX_NEIGHBOURS;

	if (!n->is_public && !n->has_heartbeat)
		return;
	if (known) {
		if (known->kind == PULSE_HOST_NEIGHBOUR && has_room)
			known->kind = kind;
		return;
	}
	for (struct pulse_host *h = s->hosts; h < s->hosts + s->n_hosts; h++) {
		if (h->network == network && h->kind == PULSE_HOST_NEIGHBOUR && h->missed > LOST_ROUNDS &&
			(!place || h->missed > place->missed))
			place = h;
	}
	if (has_room && s->n_hosts < PULSE_MAX_HOSTS)
		place = &s->hosts[s->n_hosts++];
	else if (kind == PULSE_HOST_GATEWAY)
		return;
	if (place)
		*place = (struct pulse_host){ .addr = *addr, .network = network, .kind = kind };
}

void pulse_survey_forget_gateways(struct pulse_survey *s)
{
	for (unsigned i = s->n_hosts; i-- > 0;) {
		if (s->hosts[i].kind == PULSE_HOST_GATEWAY)
			s->hosts[i] = s->hosts[--s->n_hosts];
	}
}

/* The partner has further addresses, and they end with it. */
static bool is_partner(const struct pulse_survey *s, const uint8_t mac[PULSE_MAC_LEN])
{
	for (const struct pulse_host *h = s->hosts; h < s->hosts + s->n_hosts; h++) {
		if (h->kind == PULSE_HOST_PARTNER && h->answered && !memcmp(h->mac, mac, PULSE_MAC_LEN))
			return true;
	}
	return false;
}

void pulse_survey_answered(struct pulse_survey *s, unsigned network, const struct lvs_addr *addr,
	const uint8_t mac[PULSE_MAC_LEN])
{
	for (struct pulse_host *h = s->hosts; h < s->hosts + s->n_hosts; h++) {
		if (h->network != network || lvs_addr_cmp(&h->addr, addr))
			continue;
		h->answered = s->networks[network].is_inhabited = true;
		h->missed = s->networks[network].missed = 0;
		memcpy(h->mac, mac, PULSE_MAC_LEN);
	}
}

static bool answers(const struct pulse_host *h)
{
	return h->answered && h->missed <= LOST_ROUNDS;
}

struct pulse_findings pulse_survey_round(struct pulse_survey *s, const char *no_link)
{
	struct pulse_findings f = { .reach.plan = s->plan };
	const struct pulse_network *beat = &s->networks[0];
	bool witnessed;

	snprintf(f.no_link, sizeof(f.no_link), "%s", no_link);
	for (struct pulse_host *h = s->hosts; h < s->hosts + s->n_hosts; h++) {
		if (h->answered && !h->missed && !is_partner(s, h->mac))
			s->networks[h->network].witness_rounds = WITNESS_MS / s->round_ms;
		h->missed++;
		f.reach.servers += h->kind == PULSE_HOST_SERVER && (h->is_local || answers(h));
	}
	for (unsigned i = 0; i < s->n_networks; i++) {
		struct pulse_network *n = &s->networks[i];
		bool judged = n->is_public && ((n->has_heartbeat && n->is_inhabited) || count_hosts(s, i, PULSE_HOST_GATEWAY));

		n->missed = n->no_arp ? 0 : n->missed + 1;
		n->witness_rounds -= n->witness_rounds > 0;
		f.reach.lost_networks += judged && n->missed > LOST_ROUNDS;
		f.has_other_clients |= n->is_public && !n->has_heartbeat && !n->no_carrier && !n->no_arp &&
				       !(judged && n->missed > LOST_ROUNDS);
	}
	f.connected = !beat->no_carrier && beat->missed <= 1;
	/* Where the partner is the only other host, its death looks like a dead switch port. */
	witnessed = beat->witness_rounds || count_hosts(s, 0, PULSE_HOST_GATEWAY);
	f.isolated = (beat->no_carrier || (witnessed && beat->missed > LOST_ROUNDS)) && (*no_link || f.reach.lost_networks);
	if (++s->rounds <= LOST_ROUNDS)
		f.reach = (struct pulse_reach){ .plan = 0 };
	return f;
}
