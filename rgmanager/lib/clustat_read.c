/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "clustat_read.h"

#include <stdlib.h>
#include <string.h>

#include "clu_client.h"
#include "fenced_ask.h"
#include "fenced_report.h"
#include "rg_members.h"
#include "rg_remains.h"

#define FENCED_MS 300 /* its report is an extra: a fenced that hangs does not hold up the rest */

static unsigned fill_nodes(const struct cman_info *info, const Hawser__RgStatus *st, struct clustat_node *nodes)
{
	unsigned n = 0;

	for (unsigned i = 0; i < info->n_members && n < CLUSTAT_MAX_NODES; i++) {
		const struct cman_member *m = &info->members[i];

		nodes[n++] = (struct clustat_node){
			.nodeid = m->nodeid,
			.name = m->name,
			.online = m->member,
			.local = m->nodeid == info->own_id,
		};
	}
	for (unsigned i = 0; i < n; i++)
		for (size_t k = 0; st && k < st->n_nodes; k++)
			if (st->nodes[k]->nodeid == nodes[i].nodeid) {
				nodes[i].rgmanager = st->nodes[k]->rgmanager;
				nodes[i].drained = st->nodes[k]->drained;
				nodes[i].estranged = !st->nodes[k]->configured && st->version;
			}
	/* Nodes of cluster.conf that corosync's list does not have yet. */
	for (size_t k = 0; st && k < st->n_nodes && n < CLUSTAT_MAX_NODES; k++) {
		bool known = false;

		for (unsigned i = 0; i < n; i++)
			known = known || nodes[i].nodeid == st->nodes[k]->nodeid;
		if (!known)
			nodes[n++] = (struct clustat_node){
				.nodeid = st->nodes[k]->nodeid,
				.name = st->nodes[k]->name,
				.drained = st->nodes[k]->drained,
			};
	}
	return n;
}

static int service_cmp(const void *a, const void *b)
{
	const struct clustat_service *x = a, *y = b;

	return strcmp(x->name, y->name);
}

static struct clustat_service *fill_services(const Hawser__RgStatus *st)
{
	struct clustat_service *list = calloc(st->n_services + 1, sizeof(*list));

	for (size_t i = 0; list && i < st->n_services; i++) {
		const Hawser__RgServiceInfo *s = st->services[i];

		list[i] = (struct clustat_service){
			.name = s->name,
			.state = s->state,
			.owner = s->owner,
			.last_owner = s->last_owner,
			.restarts = s->restarts,
			.flags = s->flags,
			.transition = (time_t)(s->transition_us / 1000000),
			.why = s->why,
			.wait = s->spare ? "" : s->wait,
			.remedy = s->remedy,
			.verb = clu_verb_by_name(s->remedy_verb),
			.arguments = { s->remedy_first, s->remedy_second },
			.start_error = *s->replica_of ? NULL : s->agent_error,
			.removed = s->removed,
			.failures_in_a_row = s->failures_in_a_row,
			.decision = s->has_reason ? s->decision : NULL,
			.instance_of = *s->instance_of ? s->instance_of : NULL,
			.instance_node = s->instance_node,
			.instances = s->instances,
			.spare = s->spare,
			.replica = {
				.of = *s->replica_of ? s->replica_of : NULL,
				.role = s->role,
				.fault = s->sync_fault,
				.warning = s->agent_warning,
				.error = s->agent_error,
				.streams = s->streams,
				.lag = s->lag,
			},
		};
		list[i].left_at = rg_left_at(s, &list[i].n_left_at);
	}
	if (list)
		qsort(list, st->n_services, sizeof(*list), service_cmp);
	return list;
}

static const Hawser__RgStatus *ask_rgmanager(struct clustat_reading *r)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	ProtobufCMessage *m = NULL;

	q.verb = (char *)"status";
	r->rgmanager_error = clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, &m);
	r->status = (Hawser__RgAnswer *)m;
	return r->rgmanager_error >= 0 && r->status ? r->status->status : NULL;
}

void clustat_read_with(const struct cman_info *info, struct clustat_reading *ret)
{
	struct clustat_report *r = &ret->report;
	const Hawser__RgStatus *st;

	*ret = (struct clustat_reading){ .report = { .with_nodes = true, .with_services = true }, .info = info };
	st = ask_rgmanager(ret);
	if (st) {
		r->services = ret->services = fill_services(st);
		r->have_services = r->services != NULL;
		r->n_services = r->services ? (unsigned)st->n_services : 0;
		r->groupmember = st->joined;
		r->maintenance = *st->maintenance ? st->maintenance : NULL;
	}
	r->cluster = info->cluster_name;
	r->cluster_id = info->cluster_id;
	r->generation = info->ring_seq;
	r->quorate = info->quorate;
	r->qnetd = *info->qnetd ? info->qnetd : NULL;
	r->qnetd_votes = info->device_alive;
	r->nodes = ret->nodes;
	r->n_nodes = fill_nodes(info, st, ret->nodes);
}

int clustat_read(struct clustat_reading *ret)
{
	const struct cman_info *info;
	int code = rg_members_get(&info);

	if (code < 0)
		return code;
	clustat_read_with(info, ret);
	return 0;
}

const Hawser__FencedCheck *clustat_read_check(struct clustat_reading *r)
{
	(void)fenced_ask("info", NULL, 0, FENCED_MS, &r->fence, NULL);
	return r->fence ? r->fence->check : NULL;
}

json_t *clustat_reading_json(const struct clustat_reading *r)
{
	json_t *j = clustat_json(&r->report);

	if (j && r->fence && r->fence->check)
		json_object_set_new(j, "fence_check", fenced_report_json(r->fence->check));
	return j;
}

void clustat_reading_free(struct clustat_reading *r)
{
	free(r->services);
	if (r->status)
		hawser__rg_answer__free_unpacked(r->status, NULL);
	if (r->fence)
		hawser__fenced_news__free_unpacked(r->fence, NULL);
}
