/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands that were given on this node. The machine ends a ticket; rg_request.c makes it and keeps its deadlines. */
#include <stdio.h>
#include <string.h>

#include "rg_member.h"

struct rg_ticket *rg_ticket_find(struct rg *rg, uint64_t ticket)
{
	for (unsigned i = 0; i < rg->n_tickets; i++)
		if (rg->tickets[i].ticket == ticket)
			return &rg->tickets[i];
	return NULL;
}

void rg_ticket_answer(struct rg *rg, struct rg_ticket *t, const char *why)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	const struct rg_svc *s = rg_svc_find(&rg->cluster, t->svc);
	struct clu_buf owners = CLU_BUF_INIT;

	for (unsigned i = 0; i < t->owners.n; i++)
		clu_buf_printf(&owners, "%s%s", i ? ", " : "", rg_node_name(rg, t->owners.id[i]));
	a.ticket = t->ticket;
	a.done = t->done;
	a.code = t->code;
	a.owner = t->owner;
	a.owner_name = (char *)(owners.len ? clu_buf_text(&owners) : rg_node_name(rg, t->owner));
	a.why = (char *)why;
	a.state = s ? (char *)rg_state_name(s->state) : (char *)"";
	a.storing = t->storing;
	clu_out_reply_pb(rg->out, t->client, 0, &a.base);
	clu_buf_free(&owners);
	t->client = 0;
	t->wait_until_ms = 0;
}

void rg_ticket_finish(struct rg *rg, struct rg_ticket *t)
{
	t->done = true;
	if (t->client)
		rg_ticket_answer(rg, t, t->why);
}

void rg_ticket_split(struct rg *rg, uint64_t ticket, unsigned parts)
{
	struct rg_ticket *t = rg_ticket_find(rg, ticket);

	if (!t || t->done)
		return;
	t->parts = parts;
	t->code = RG_ERUN;
}

/* Of the results for a pool of services, the first of the greatest weight is told. */
static unsigned weight(int code)
{
	if (code == RG_ERUN || code == RG_ESUCCESS)
		return code == RG_ESUCCESS;
	return code == RG_EWARNING ? 2 : 3;
}

void rg_ticket_warn(struct rg *rg, uint64_t ticket, const char *why)
{
	struct rg_ticket *t = rg_ticket_find(rg, ticket);

	if (t && !*t->warning)
		snprintf(t->warning, sizeof(t->warning), "%s", why);
}

static void add_warning(struct rg_ticket *t)
{
	size_t at = t->code == RG_EWARNING ? strlen(t->why) : 0;

	if (!*t->warning || (t->code != RG_ESUCCESS && t->code != RG_EWARNING))
		return;
	t->code = RG_EWARNING;
	snprintf(t->why + at, sizeof(t->why) - at, "%s%.*s", at ? "; " : "", (int)strlen(t->warning), t->warning);
}

void rg_ticket_end(struct rg *rg, uint64_t ticket, int code, uint32_t owner, const char *why)
{
	struct rg_ticket *t = rg_ticket_find(rg, ticket);

	if (!t || t->done || t->storing)
		return;
	if (t->parts && owner)
		rg_ids_add(&t->owners, owner);
	if (!t->parts || t->code == RG_ERUN || weight(code) > weight(t->code)) {
		t->code = code;
		t->owner = owner;
		snprintf(t->why, sizeof(t->why), "%s", why);
	}
	if (t->parts && --t->parts)
		return;
	add_warning(t);
	t->storing = (t->code == RG_ESUCCESS || t->code == RG_EWARNING) && (t->decides || t->drains);
	if (t->storing)
		t->deadline_ms = rg->now_ms + RG_KEEP_MS;
	else
		rg_ticket_finish(rg, t);
}

void rg_ticket_abort(struct rg *rg, struct rg_ticket *t, int code, const char *why)
{
	t->parts = 0;
	rg_ticket_end(rg, t->ticket, code, 0, why);
}

void rg_tickets_abort(struct rg *rg, int code, const char *why)
{
	for (unsigned i = 0; i < rg->n_tickets; i++)
		rg_ticket_abort(rg, &rg->tickets[i], code, why);
}
