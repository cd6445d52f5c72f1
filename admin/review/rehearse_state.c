/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state that a rehearsal begins from. Where rgmanager does not give its own, a snapshot is made of what is known. */
#include "config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ccsd_validate.h"
#include "clu_client.h"
#include "rehearse.h"
#include "rg_cluster.h"
#include "rg_proto.h"

struct draft {
	Hawser__RgSnapshot snap;
	Hawser__RgNodeState nodes[RG_MAX_NODES], *node_list[RG_MAX_NODES];
};

static void draft_begin(struct draft *d, const struct clu_conf *conf)
{
	hawser__rg_snapshot__init(&d->snap);
	d->snap.version = clu_conf_version(conf) ? clu_conf_version(conf) : 1;
	d->snap.document.data = (uint8_t *)clu_conf_bytes(conf, &d->snap.document.len);
	d->snap.protocol = RG_PROTO_MAX;
	d->snap.quorate = d->snap.go = true;
	d->snap.nodes = d->node_list;
}

/* At most RG_MAX_NODES times. */
static Hawser__RgNodeState *add_node(struct draft *d, uint32_t nodeid, bool is_member)
{
	Hawser__RgNodeState *n = &d->nodes[d->snap.n_nodes];

	hawser__rg_node_state__init(n);
	n->nodeid = nodeid;
	n->present = n->ready = n->confirmed = n->told = is_member;
	n->quorum = is_member ? 2 : 0;
	d->node_list[d->snap.n_nodes++] = n;
	return n;
}

static int pack(const struct draft *d, struct clu_buf *ret)
{
	uint8_t *room = clu_buf_grow(ret, hawser__rg_snapshot__get_packed_size(&d->snap));

	if (room)
		hawser__rg_snapshot__pack(&d->snap, room);
	return ret->error;
}

/* A node has to leave before it is removed. */
static int from_file(const struct rehearse *x, struct clu_buf *ret)
{
	struct clu_conf_node nodes[RG_MAX_NODES];
	unsigned n = clu_conf_nodes(x->old, nodes, RG_MAX_NODES);
	struct draft d;

	draft_begin(&d, x->old);
	for (unsigned i = 0; i < n; i++)
		if (nodes[i].nodeid && clu_conf_node_id(x->new, nodes[i].name) == nodes[i].nodeid &&
			(!x->members.n || ccsd_is_member(x->members, nodes[i].nodeid)))
			(void)add_node(&d, nodes[i].nodeid, true);
	return pack(&d, ret);
}

static void take_service(const Hawser__RgServiceInfo *from, Hawser__RgServiceState *ret)
{
	ret->name = from->name;
	ret->state = from->state == RG_MIGRATING || from->restarting ? RG_STARTED : from->state;
	ret->owner = from->owner;
	ret->last_owner = from->last_owner;
	ret->transition_us = from->transition_us;
	ret->flags = from->flags;
	ret->why = from->why;
	ret->deferred = from->deferred;
	ret->gone = from->removed;
	ret->armed = from->state == RG_STOPPED && (*from->wait || from->spare);
}

static int from_status(const struct rehearse *x, const Hawser__RgStatus *st, struct clu_buf *ret)
{
	Hawser__RgServiceState *services = calloc(st->n_services + 1, sizeof(*services));
	Hawser__RgServiceState **list = calloc(st->n_services + 1, sizeof(*list));
	struct draft d;
	int r = services && list ? 0 : -ENOMEM;

	draft_begin(&d, x->old);
	d.snap.quorate = st->quorate;
	d.snap.locked = st->locked;
	d.snap.maintenance = !strncmp(st->maintenance, "on;", strlen("on;")) ? RG_MAINT_ON : RG_MAINT_OFF;
	for (size_t i = 0; i < st->n_nodes && i < RG_MAX_NODES; i++) {
		Hawser__RgNodeState *n = add_node(&d, st->nodes[i]->nodeid, st->nodes[i]->rgmanager);

		n->drained = st->nodes[i]->drained;
		n->lost = st->nodes[i]->lost;
	}
	for (size_t i = 0; r == 0 && i <= st->n_services; i++) {
		list[i] = &services[i];
		hawser__rg_service_state__init(list[i]);
	}
	for (size_t i = 0; r == 0 && i < st->n_services; i++) {
		take_service(st->services[i], list[i]);
		if (*st->services[i]->instance_of)
			d.snap.required_version = RG_INSTANCES_SINCE;
	}
	d.snap.services = list;
	d.snap.n_services = st->n_services + (d.snap.required_version != 0);
	if (r == 0)
		r = pack(&d, ret);
	free(services);
	free(list);
	return r;
}

static int ask(const char *verb, Hawser__RgAnswer **ret)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	int r;

	if (*ret)
		hawser__rg_answer__free_unpacked(*ret, NULL);
	*ret = NULL;
	q.verb = (char *)verb;
	r = clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor,
		(ProtobufCMessage **)ret);
	return r == 0 && !*ret ? -EBADMSG : r;
}

int rehearse_state_get(const struct rehearse *x, struct rehearse_state *ret)
{
	Hawser__RgAnswer *a = NULL;
	int r = x->members.n ? ask("snapshot", &a) : -ECONNREFUSED;

	*ret = (struct rehearse_state){ .source = REHEARSE_LIVE };
	/* COMPAT: an rgmanager of an earlier release does not know the request. */
	if (r == -EINVAL || r == -EACCES) {
		ret->source = REHEARSE_STATUS;
		ret->is_old = r == -EINVAL;
		r = ask("status", &a);
		if (r == 0)
			r = a->status && a->status->version ? from_status(x, a->status, &ret->snapshot) : -ENODATA;
	} else if (r == 0) {
		clu_buf_append(&ret->snapshot, a->snapshot.data, a->snapshot.len);
		clu_buf_str(&ret->agent_path, a->agent_path);
		r = ret->snapshot.error;
	}
	if (r == -ECONNREFUSED || r == -ENODATA || r == -EACCES) {
		ret->source = REHEARSE_FILE;
		r = from_file(x, &ret->snapshot);
	}
	if (a)
		hawser__rg_answer__free_unpacked(a, NULL);
	return r;
}
