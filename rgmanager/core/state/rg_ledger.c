/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_ledger.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_cluster.h"

#define IS(certainty) (1u << RG_##certainty)

/* An event leaves the certainties that its row does not name as they are. */
static const struct rule {
	unsigned from;
	enum rg_certainty to;
} rules[RG_NLEDGER_EVENTS][2] = {
	[RG_L_ACQUIRE] = { { IS(NO_ENTRY), RG_OWNED } },
	[RG_L_NODE_LOST] = { { ~RG_UNATTENDED, RG_UNCERTAIN }, { RG_UNATTENDED, RG_UNSTOPPED } },
	[RG_L_STOP_FAILED] = { { ~0u, RG_UNSTOPPED } },
	[RG_L_RECORD] = { { ~RG_UNPROVEN, RG_RECORDED }, { RG_UNPROVEN, RG_UNSTOPPED } },
	[RG_L_DOWN] = { { ~RG_UNATTENDED, RG_NO_ENTRY }, { RG_UNATTENDED, RG_CLEARED } },
	[RG_L_ELSEWHERE] = { { IS(OWNED), RG_NO_ENTRY } },
	[RG_L_ATTENDED] = { { IS(RECORDED) | IS(CLEARED), RG_NO_ENTRY }, { IS(UNSTOPPED), RG_UNCERTAIN } },
	[RG_L_FORCE] = { { IS(OWNED), RG_NO_ENTRY }, { IS(UNCERTAIN), RG_WAIVED } },
};

static enum rg_certainty certainty_on(const struct rg_svc *s, uint32_t nodeid, unsigned set)
{
	for (unsigned i = 0; i < s->holdings.n; i++)
		if (s->holdings.nodeid[i] == nodeid && set >> s->holdings.certainty[i] & 1)
			return s->holdings.certainty[i];
	return RG_NO_ENTRY;
}

static void append(struct rg_holdings *h, uint32_t nodeid, enum rg_certainty certainty)
{
	if (!certainty || h->n == RG_MAX_HOLDINGS)
		return;
	h->nodeid[h->n] = nodeid;
	h->certainty[h->n++] = certainty;
}

void rg_ledger_apply(struct rg_svc *s, uint32_t nodeid, enum rg_ledger_event event)
{
	struct rg_holdings *h = &s->holdings;
	const unsigned was = 1u << certainty_on(s, nodeid, ~RG_SIGHTINGS), n = h->n;
	const struct rule *r = &rules[event][rules[event][0].from & was ? 0 : 1];
	const bool keeps_place = was & RG_UNATTENDED;

	if (!nodeid || !(r->from & was))
		return;
	h->n = 0;
	for (unsigned i = 0; i < n; i++)
		if (h->nodeid[i] != nodeid || RG_SIGHTINGS >> h->certainty[i] & 1)
			append(h, h->nodeid[i], h->certainty[i]);
		else if (keeps_place)
			append(h, nodeid, r->to);
	if (!keeps_place)
		append(h, nodeid, r->to);
}

void rg_ledger_forget(struct rg_svc *s, uint32_t nodeid, unsigned sightings)
{
	struct rg_holdings *h = &s->holdings;
	const unsigned n = h->n;

	h->n = 0;
	for (unsigned i = 0; i < n; i++)
		if ((nodeid && h->nodeid[i] != nodeid) || !(sightings >> h->certainty[i] & 1))
			append(h, h->nodeid[i], h->certainty[i]);
}

void rg_ledger_sight(struct rg_svc *s, uint32_t nodeid, enum rg_certainty sighting)
{
	rg_ledger_forget(s, nodeid, RG_SIGHTINGS);
	append(&s->holdings, nodeid, sighting);
}

bool rg_ledger_has(const struct rg_svc *s, uint32_t nodeid, unsigned set)
{
	return certainty_on(s, nodeid, set) != RG_NO_ENTRY;
}

uint32_t rg_ledger_first(const struct rg_svc *s, unsigned set, uint32_t except)
{
	for (unsigned i = 0; i < s->holdings.n; i++)
		if (set >> s->holdings.certainty[i] & 1 && s->holdings.nodeid[i] != except)
			return s->holdings.nodeid[i];
	return 0;
}

struct rg_ids rg_ledger_nodes(const struct rg_svc *s, unsigned set)
{
	struct rg_ids nodes = { 0 };

	for (unsigned i = 0; i < s->holdings.n && nodes.n < CLU_MAX_NODES; i++)
		if (set >> s->holdings.certainty[i] & 1)
			nodes.id[nodes.n++] = s->holdings.nodeid[i];
	return nodes;
}

struct rg_entry rg_ledger_entry(const struct rg_svc *s, uint32_t nodeid, const char *identity)
{
	struct rg_entry e = { .nodeid = nodeid, .certainty = certainty_on(s, nodeid, ~RG_SIGHTINGS) };

	snprintf(e.identity, sizeof(e.identity), "%s", identity);
	memcpy(e.svc, s->name, sizeof(e.svc));
	return e;
}

const char *rg_certainty_name(enum rg_certainty certainty)
{
	static const char *const names[RG_NCERTAINTIES] = { "none", "owned", "uncertain", "unstopped", "recorded", "claimed",
		"cleared", "waived", "unchecked", "seen", "seen-in-part" };

	return names[certainty];
}

unsigned rg_claims_on(const struct rg_entries *claims, uint32_t nodeid)
{
	unsigned n = 0;

	for (unsigned i = 0; i < claims->n; i++)
		n += claims->list[i].nodeid == nodeid;
	return n;
}

const struct rg_entry *rg_claims_find(const struct rg_entries *claims, const char *identity, const char *svc, uint32_t nodeid)
{
	for (unsigned i = 0; i < claims->n; i++) {
		const struct rg_entry *e = &claims->list[i];

		if (e->nodeid == nodeid && !strcmp(e->svc, svc) && !strcmp(e->identity, identity))
			return e;
	}
	return NULL;
}

int rg_claims_add(struct rg_entries *claims, const char *identity, const char *svc, uint32_t nodeid, uint64_t since)
{
	struct rg_entry *e;

	if (rg_claims_find(claims, identity, svc, nodeid))
		return 0;
	e = realloc(claims->list, (claims->n + 1) * sizeof(*e));
	if (!e)
		return -ENOMEM;
	claims->list = e;
	e += claims->n++;
	snprintf(e->identity, sizeof(e->identity), "%s", identity);
	snprintf(e->svc, sizeof(e->svc), "%s", svc);
	e->nodeid = nodeid;
	e->stem_hash = clu_res_stem_hash(e->identity);
	e->certainty = RG_CLAIMED;
	e->since = since;
	return 0;
}

void rg_claims_release(struct rg_entries *claims, const char *svc, uint32_t nodeid)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < claims->n; i++)
		if ((nodeid && claims->list[i].nodeid != nodeid) || (svc && strcmp(claims->list[i].svc, svc) != 0))
			claims->list[kept++] = claims->list[i];
	claims->n = kept;
	if (kept)
		return;
	free(claims->list);
	claims->list = NULL;
}
