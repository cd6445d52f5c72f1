/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The ledger on disk. RG_LEDGER_FILE has the entries that nobody would report or fence after a crash of all members: those of
 * failed services, and of frozen ones whose rgmanager has ended. It also has the drained nodes (rg_drain.c) and lasting bars
 * (rg_answers.c). This node's own entries are in its records of definitions (rg_definition.c), so a failover writes no file.
 *
 *     the entries change   each member rewrites its file
 *     a node leaves        it waits until they have           RG_M_KEPT
 *     a daemon joins       it sends what its file holds       RG_M_LEFT
 *
 * A new group starts nothing before all members have sent theirs. A service that it knows only from a file is `noted`
 * (rg_noted.c). The file is a header line, then that message.
 */
#include <errno.h>
#include <string.h>

#include "clu_state_file.h"
#include "rg_report_priv.h"
#include "rg_v7.h"

#define HEAD "hawser ledger 1\n"
#define MAX_SERVICES (RG_LEFT_ENTRIES - RG_MAX_NODES - 1)
#define MAX_BYTES (RG_LEDGER_MAX / 2) /* for entries beyond this, the digest at fenced makes a new group wait */

/* ---- reading ---- */

int rg_ledger_check(const void *data, size_t len)
{
	return rg_file_check(HEAD, &hawser__rg_message__descriptor, data, len);
}

int rg_ledger_init(struct rg *rg, const struct rg_options *opt)
{
	Hawser__RgMessage *m = clu_state_file_unpack(HEAD, &hawser__rg_message__descriptor, opt->ledger, opt->ledger_len);
	Hawser__RgMessage valid = m ? *m : (Hawser__RgMessage)HAWSER__RG_MESSAGE__INIT;
	int r = opt->ledger_len && !m ? -ENOMEM : 0;

	rg_file_init(rg, RG_FILE_LEDGER, opt->ledger_path, opt->ledger, opt->ledger_len);
	rg_file_init(rg, RG_FILE_LEFT, opt->left_path, opt->left, opt->left_len);
	/* An earlier release may have run since, and has kept only its own file up to date. */
	if (opt->left_len && r == 0) {
		valid.drains = valid.n_drained = valid.n_left = 0;
		r = rg_v7_left_read(opt->left, opt->left_len, &rg->ledger.packed);
	}
	clu_pb_pack(&rg->ledger.packed, &valid.base);
	rg->ledger.summary_len = SIZE_MAX;
	hawser__rg_message__free_unpacked(m, NULL);
	return r ? r : rg->ledger.packed.error;
}

static Hawser__RgMessage *unpack_copy(struct rg *rg)
{
	const struct clu_buf *b = &rg->ledger.packed;
	Hawser__RgMessage *m = b->error ? NULL : hawser__rg_message__unpack(NULL, b->len, (const uint8_t *)clu_buf_text(b));

	if (!m)
		rg->error = -ENOMEM;
	return m;
}

/* ---- writing ---- */

static void pack_entry(const struct rg_entry *e, struct clu_buf *ret)
{
	if (ret->len < MAX_BYTES)
		rg_entry_pack(e, CLU_PB_FIELD(rg_message, claims), ret);
}

static void pack_service(const struct rg_svc *s, uint32_t nodeid, struct clu_buf *ret)
{
	Hawser__RgLeft one = HAWSER__RG_LEFT__INIT;

	one.svc = (char *)s->name;
	one.nodeid = nodeid;
	one.failed = rg_is_failed(s);
	clu_pb_add(ret, CLU_PB_FIELD(rg_message, left), &one.base, NULL);
}

static void pack_services(const struct rg *rg, struct clu_buf *ret)
{
	const struct rg_cluster *c = &rg->cluster;

	for (unsigned i = 0, n = 0; i < c->n_svcs; i++) {
		const struct rg_svc *s = c->svcs[i];

		for (unsigned k = 0; (rg_is_failed(s) || s->flags & RG_FLAG_FROZEN || s->moving) && k < c->n_nodes; k++)
			if (c->nodes[k].nodeid != rg->self && rg_is_left_at(rg, s, c->nodes[k].nodeid) && n++ < MAX_SERVICES)
				pack_service(s, c->nodes[k].nodeid, ret);
	}
}

/* The claims of an ordinary update end within moments, and their node reports them itself. */
static bool is_unattended(const struct rg *rg, const struct rg_entry *claim)
{
	const struct rg_svc *s = rg_svc_find(&rg->cluster, claim->svc);

	return !rg_takes_part(rg_node_find(&rg->cluster, claim->nodeid)) || (s && rg_is_in_left_digest(rg, s, claim->nodeid));
}

static void pack_summary(const struct rg *rg, struct clu_buf *ret)
{
	const struct rg_cluster *c = &rg->cluster;
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;
	struct clu_buf bars = CLU_BUF_INIT;
	uint32_t drained[RG_MAX_NODES];

	pack_services(rg, ret);
	ret->error = rg_obstacles_save(c, MAX_BYTES / 2, &bars) ?: ret->error;
	m.obstacles = (ProtobufCBinaryData){ bars.len, (uint8_t *)bars.data };
	m.version = ret->len ? c->version : 0;
	m.drains = c->drains;
	m.drained = drained;
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (c->nodes[i].drained)
			drained[m.n_drained++] = c->nodes[i].nodeid;
	clu_pb_pack(ret, &m.base);
	clu_buf_free(&bars);
	for (unsigned i = 0; i < c->claims.n; i++)
		if (c->claims.list[i].nodeid != rg->self && is_unattended(rg, &c->claims.list[i]))
			pack_entry(&c->claims.list[i], ret);
}

struct holding {
	const struct rg_svc *s;
	uint32_t nodeid;
	struct clu_buf *file;
};

static bool pack_resource(void *holding, const struct rg_resource *r)
{
	const struct holding *h = holding;
	const struct rg_entry e = rg_ledger_entry(h->s, h->nodeid, r->identity);

	if (rg_needs_entry(&r->res) && rg_ledger_has(h->s, h->nodeid, RG_HOLDS))
		pack_entry(&e, h->file);
	return false;
}

/* The copy has its summary. The next group may have another cluster.conf, so each resource is named. */
static void complete_and_store(struct rg *rg)
{
	Hawser__RgMessage *m = unpack_copy(rg);
	struct clu_buf text = CLU_BUF_INIT;

	if (!m)
		return;
	for (size_t i = 0; i < m->n_left; i++) {
		struct holding h = { rg_svc_find(&rg->cluster, m->left[i]->svc), m->left[i]->nodeid, &rg->ledger.packed };

		(void)rg_each_resource(h.s->policy, pack_resource, &h);
	}
	rg_file_set(rg, RG_FILE_LEDGER, HEAD, &rg->ledger.packed);
	if (m->n_left || m->drains || rg->files[RG_FILE_LEFT].content.len)
		rg_v7_left_write(m, &text);
	rg_file_set(rg, RG_FILE_LEFT, "", &text);
	clu_buf_free(&text);
	hawser__rg_message__free_unpacked(m, NULL);
}

static void renew_copy(struct rg *rg)
{
	struct rg_ledger_copy *k = &rg->ledger;
	struct clu_buf now = CLU_BUF_INIT;

	k->changes = rg->changes;
	pack_summary(rg, &now);
	if (!now.error && now.len == k->summary_len && (!now.len || !memcmp(now.data, k->packed.data, now.len))) {
		clu_buf_free(&now);
		return;
	}
	clu_buf_free(&k->packed);
	k->packed = now;
	k->summary_len = now.len;
	complete_and_store(rg);
}

/* ---- messages ---- */

static void say_left(struct rg *rg)
{
	Hawser__RgMessage *copy = unpack_copy(rg), m;

	if (!copy)
		return;
	m = *copy;
	m.kind = RG_M_LEFT;
	rg_decisions_say(rg, &m);
	rg->ledger.said = true;
	rg_send(rg, &m);
	hawser__rg_message__free_unpacked(copy, NULL);
}

static void say_kept(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++) {
		struct rg_node *n = &rg->cluster.nodes[i];
		Hawser__RgMessage m = rg_message(RG_M_KEPT, NULL);

		if (!n->present || !n->leaving || n->nodeid == rg->self || rg_peer(rg, n)->kept_said ||
			!rg_left_by(rg, n->nodeid))
			continue;
		rg_peer(rg, n)->kept_said = true;
		m.nodeid = n->nodeid;
		rg_send(rg, &m);
	}
}

void rg_ledger_act(struct rg *rg)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);

	if (!rg->admitted || !rg->cluster.rm || rg->exiting)
		return;
	if (!rg->ledger.said)
		say_left(rg);
	/* Before its own message has come back, the group may know less than the files. */
	if (!me || !me->told)
		return;
	rg_decisions_keep(rg);
	if (rg->ledger.changes != rg->changes)
		renew_copy(rg);
	if (rg_file_durable(rg, RG_FILE_LEDGER) == 0 && rg_file_durable(rg, RG_FILE_LEFT) == 0)
		say_kept(rg);
}
