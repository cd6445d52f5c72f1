/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_proto.h"

#include <string.h>

#include "rg_member.h"
#include "rg_v7.h"

/* The first version that has it. What these tables do not list is in no version, so a forgotten row shows at once. */
static const uint32_t kind_since[RG_NMSGS] = {
	[RG_M_CONF... RG_M_SYNC] = 7,
	[RG_M_ANSWERS] = 8,
};

/* Fields of RgMessage by number. */
static const struct {
	uint32_t first, last, since;
} field_since[] = {
	{ 1, 36, 7 },
	{ 50, 50, 7 },
	{ 70, 70, 7 },
	{ 80, 81, 7 },
	{ 90, 91, 8 }, /* obstacles, same_resources */
};

static bool reached(uint32_t version, uint32_t since)
{
	return since && version >= since;
}

static bool has_field(uint32_t version, uint32_t number)
{
	for (unsigned i = 0; i < sizeof(field_since) / sizeof(field_since[0]); i++)
		if (number >= field_since[i].first && number <= field_since[i].last)
			return reached(version, field_since[i].since);
	return false;
}

static void clear_field(Hawser__RgMessage *m, const ProtobufCFieldDescriptor *f)
{
	static const Hawser__RgMessage empty = HAWSER__RG_MESSAGE__INIT;
	size_t at = f->offset, size = sizeof(uint32_t);

	if (f->label == PROTOBUF_C_LABEL_REPEATED) {
		at = f->quantifier_offset;
		size = sizeof(size_t);
	} else if (f->type == PROTOBUF_C_TYPE_STRING || f->type == PROTOBUF_C_TYPE_MESSAGE) {
		size = sizeof(void *);
	} else if (f->type == PROTOBUF_C_TYPE_BYTES) {
		size = sizeof(ProtobufCBinaryData);
	} else if (f->type == PROTOBUF_C_TYPE_UINT64 || f->type == PROTOBUF_C_TYPE_INT64) {
		size = sizeof(uint64_t);
	}
	memcpy((char *)m + at, (const char *)&empty + at, size);
}

bool rg_proto_filter(const struct rg *rg, Hawser__RgMessage *m)
{
	const ProtobufCMessageDescriptor *d = &hawser__rg_message__descriptor;
	uint32_t version = rg->cluster.group_version ? rg->cluster.group_version : RG_PROTO_MIN;

	for (unsigned i = 0; i < d->n_fields; i++)
		if (!has_field(version, d->fields[i].id))
			clear_field(m, &d->fields[i]);
	return m->kind < RG_NMSGS && reached(version, kind_since[m->kind]);
}

/* A snapshot of release 1.0.0 has none of this. Each owner reports its deferred updates and restarts again. */
static void drop_answers(struct rg_cluster *c)
{
	c->round = 0;
	for (unsigned i = 0; i < c->n_nodes; i++) {
		c->nodes[i].round = c->nodes[i].unlisted.n = 0;
		c->nodes[i].answers = c->nodes[i].checked = false;
	}
	for (unsigned i = 0; i < c->n_svcs; i++) {
		c->svcs[i]->round = c->svcs[i]->n_obstacles = c->svcs[i]->hides_data = 0;
		c->svcs[i]->planned = c->svcs[i]->deferred = c->svcs[i]->restarting = c->svcs[i]->req_force = false;
	}
}

void rg_proto_set(struct rg_cluster *c, uint32_t version)
{
	if (!rg_has(c, RG_F_LEDGER) && version >= rg_feature_since(RG_F_LEDGER))
		rg_v7_ledger_upgrade(c);
	c->group_version = version;
	if (!rg_has(c, RG_F_ANSWERS))
		drop_answers(c);
}

void rg_proto_save(const struct rg_cluster *c, Hawser__RgSnapshot *snap)
{
	snap->protocol = c->group_version;
}

void rg_proto_load(struct rg_cluster *c, const Hawser__RgSnapshot *snap)
{
	c->group_version = snap->protocol ? snap->protocol : RG_PROTO_MIN;
}
