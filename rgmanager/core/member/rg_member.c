/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This member among the others: their names, who speaks for all, and what it sends and logs. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_member.h"
#include "rg_v7.h"

struct rg_peer *rg_peer(const struct rg *rg, const struct rg_node *n)
{
	return (struct rg_peer *)&rg->peers[n - rg->cluster.nodes];
}

const char *rg_node_name(const struct rg *rg, uint32_t nodeid)
{
	const char *name = rg_cluster_node_name(&rg->cluster, nodeid);

	return nodeid == rg->self && *rg->self_name && !strcmp(name, "unknown") ? rg->self_name : name;
}

bool rg_hangs(const struct rg *rg, const struct rg_node *n)
{
	return n->present && rg_peer(rg, n)->silent >= CLU_HEARTBEAT_HANGS;
}

bool rg_is_lowest(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg->cluster.nodes[i].present && !rg_hangs(rg, &rg->cluster.nodes[i]))
			return rg->cluster.nodes[i].nodeid == rg->self;
	return false;
}

Hawser__RgMessage rg_message(enum rg_msg_kind kind, const struct rg_svc *s)
{
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;

	m.kind = kind;
	m.svc = s ? (char *)s->name : m.svc;
	return m;
}

void rg_send(struct rg *rg, Hawser__RgMessage *m)
{
	rg_send_with(rg, m, &(struct clu_buf)CLU_BUF_INIT);
}

void rg_send_with(struct rg *rg, Hawser__RgMessage *m, struct clu_buf *lists)
{
	m->wall_us = rg->wall_us;
	rg_wire_put_flag(m);
	clu_pb_pack(lists, &m->base);
	if (lists->error)
		rg->error = lists->error;
	else
		clu_out_send(rg->out, lists->data, lists->len);
	clu_buf_free(lists);
}

void rg_reply_with(struct rg *rg, uint64_t client, Hawser__RgAnswer *a, struct clu_buf *lists)
{
	a->done = true;
	clu_pb_pack(lists, &a->base);
	clu_out_reply(rg->out, client, lists->error, lists->data, lists->error ? 0 : lists->len);
	clu_buf_free(lists);
}

void rg_reply_code(struct rg *rg, uint64_t client, int code, const char *why)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;

	a.code = code;
	a.why = (char *)why;
	rg_reply_with(rg, client, &a, &(struct clu_buf)CLU_BUF_INIT);
}

void rg_note_node(struct rg *rg, enum clu_level level, const char *event, uint32_t nodeid, const char *from, const char *to,
	const char *why)
{
	clu_out_note(rg->out, level, event, rg_node_name(rg, nodeid), from, to, why, "nodeid=%u", nodeid);
}

void rg_note_findings(struct rg *rg, const char *object, struct clu_buf *b)
{
	char *save = NULL;

	if (b->error)
		rg->error = b->error;
	for (char *line = b->data ? strtok_r(b->data, "\n", &save) : NULL; line; line = strtok_r(NULL, "\n", &save))
		clu_out_note(rg->out, CLU_WARNING, "rg.config", object, "", "", line, NULL);
	clu_buf_free(b);
}

void rg_text_set(struct rg *rg, struct clu_buf *text, const char *value)
{
	if (!text->len && !*value)
		return;
	clu_buf_free(text);
	clu_buf_append(text, value, strnlen(value, RG_WHY_MAX - 1));
	if (text->error)
		rg->error = text->error;
}

void rg_set_tracked(struct rg *rg, struct rg_svc *s, enum rg_ability ability, uint32_t shortfall, const char *why)
{
	struct rg_obstacle *o = NULL;

	if (ability != RG_ABLE || shortfall) {
		o = malloc(sizeof(*o));
		if (!o) {
			rg->error = -ENOMEM;
			return;
		}
		*o = (struct rg_obstacle){ .nodeid = rg->self, .kind = RG_TRACKED, .ability = ability, .shortfall = shortfall };
		snprintf(o->why, sizeof(o->why), "%s", why);
		rg->any_tracked = true;
	}
	free(s->local->tracked);
	s->local->tracked = o;
}

uint64_t rg_missed_version(const struct rg *rg)
{
	/* A ccsd of an earlier release tells only its own. */
	uint64_t own = rg->conf ? clu_conf_version(rg->conf) : 0;
	uint64_t newest = own > rg->agreement.newest ? own : rg->agreement.newest;

	return newest > rg->cluster.version ? newest : 0;
}

bool rg_conf_may_be_old(const struct rg *rg)
{
	return !rg->saw_work && (!rg->conf || rg_missed_version(rg));
}
