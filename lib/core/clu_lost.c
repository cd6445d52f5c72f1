/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "clu_lost.h"

#include <string.h>

const Hawser__FencedNode *clu_lost_find_node(const Hawser__FencedNews *news, const char *name)
{
	for (size_t i = 0; news && i < news->n_nodes; i++)
		if (!strcmp(news->nodes[i]->name, name))
			return news->nodes[i];
	return NULL;
}

const Hawser__FencedVictim *clu_lost_victim(const Hawser__FencedNews *news, uint32_t nodeid)
{
	for (size_t i = 0; news && i < news->n_victims; i++)
		if (news->victims[i]->nodeid == nodeid)
			return news->victims[i];
	return NULL;
}

const Hawser__FencedDone *clu_lost_last(const Hawser__FencedNews *news, uint32_t nodeid)
{
	for (size_t i = 0; news && i < news->n_done; i++)
		if (news->done[i]->nodeid == nodeid)
			return news->done[i];
	return NULL;
}

static bool lists(const uint32_t *ids, size_t n, uint32_t nodeid)
{
	for (size_t i = 0; i < n; i++)
		if (ids[i] == nodeid)
			return true;
	return false;
}

bool clu_lost_in_domain(const Hawser__FencedNews *news, uint32_t nodeid)
{
	return news && lists(news->members, news->n_members, nodeid);
}

bool clu_lost_is_kept_out(const Hawser__FencedNews *news, uint32_t nodeid)
{
	return news && lists(news->kept_out, news->n_kept_out, nodeid);
}

bool clu_lost_is_fencing(const char *how)
{
	return strcmp(how, "member") != 0;
}

bool clu_lost_is_off(const Hawser__FencedNews *news, uint32_t nodeid)
{
	const Hawser__FencedDone *done = clu_lost_last(news, nodeid);

	return done && done->standing && clu_lost_is_fencing(done->how);
}

bool clu_lost_awaits_only_storage(const Hawser__FencedNews *news, uint32_t nodeid)
{
	if (!news || !news->quorate || !news->n_victims)
		return false;
	for (size_t i = 0; i < news->n_victims; i++)
		if (!news->victims[i]->off && !news->victims[i]->proven)
			return false;
	for (size_t i = 0; i < news->n_nodes; i++)
		if (news->nodes[i]->nodeid == nodeid)
			return news->nodes[i]->victim || news->nodes[i]->present;
	return false;
}

/* NULL when the table is full. */
static uint64_t *reported_seq(struct clu_lost *t, uint32_t nodeid)
{
	unsigned i = 0;

	while (i < t->n_reported && t->reported[i].nodeid != nodeid)
		i++;
	if (i == CLU_MAX_NODES)
		return NULL;
	if (i == t->n_reported) {
		t->reported[i].nodeid = nodeid;
		t->reported[i].seq = 0;
		t->n_reported++;
	}
	return &t->reported[i].seq;
}

void clu_lost_feed(struct clu_lost *t, const Hawser__FencedNews *news, clu_lost_send_fn *send, void *core)
{
	/* fenced has taken the state of another member: the entries in it are history. */
	if (news->origin != t->origin)
		t->heard = false;
	t->origin = news->origin;
	for (size_t i = 0; i < news->n_done; i++) {
		const Hawser__FencedDone *done = news->done[i];
		uint64_t *reported = reported_seq(t, done->nodeid);
		struct clu_lost_report report = {
			.nodeid = done->nodeid, .seq = done->seq, .how = done->how, .past = !t->heard || !done->standing
		};

		if (reported && done->seq > *reported && send(core, &report))
			*reported = done->seq;
	}
	/* A fenced outside of the domain may still receive history. */
	t->heard = t->heard || news->joined;
}

enum clu_lost_verdict clu_lost_judge(
	const struct clu_lost_report *report, struct clu_lost_node node, uint64_t *delivered_seq)
{
	/* What is past to one member may be new to another, whose report must still count. */
	if (report->seq <= *delivered_seq || (report->past && node.lost))
		return CLU_LOST_IGNORED;
	*delivered_seq = report->seq;
	if (report->past || report->incarnation != node.incarnation)
		return CLU_LOST_PAST;
	if (!clu_lost_is_fencing(report->how))
		return CLU_LOST_RETURNED;
	if (node.lost)
		return CLU_LOST_FENCED;
	return node.present ? CLU_LOST_EXPELLED : CLU_LOST_ABSENT;
}
