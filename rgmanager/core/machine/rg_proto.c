/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_proto.h"

#include <string.h>

#include "rg_machine_priv.h"

/* The first version that has it. What these tables do not list is in no version, so a forgotten row shows at once. */
static const uint32_t kind_since[RG_NMSGS] = {
	[RG_M_CONF] = 1,
	[RG_M_READY] = 1,
	[RG_M_QUORUM] = 1,
	[RG_M_FENCED] = 1,
	[RG_M_OP] = 1,
	[RG_M_RESULT] = 1,
	[RG_M_LEAVING] = 1,
	[RG_M_GO] = 1,
	[RG_M_INITED] = 1,
	[RG_M_LEFT] = 1,
	[RG_M_KEPT] = 1,
	[RG_M_LACKS] = 2,
	[RG_M_ALIVE] = 1, /* version 1 ignores it, and it changes no replicated state */
	[RG_M_SEARCH] = 6,
	[RG_M_FAILBACK] = 6,
	[RG_M_PROBE] = 6,
	[RG_M_RETRY] = 6,
	[RG_M_SURVEY] = 6,
	[RG_M_ELAPSED] = 7,
	[RG_M_APPLIED] = 7,
	[RG_M_PREFLIGHT] = 7,
	[RG_M_CLAIMS] = 7,
	[RG_M_SYNC] = 7,
};

/* Fields of RgMessage by number. */
static const struct {
	uint32_t first, last, since;
} field_since[] = {
	{ 1, 17, 1 },
	{ 18, 18, 2 }, /* lacks */
	{ 19, 22, 1 }, /* parts of ALIVE; drained nodes, which count only with RG_F_DRAIN */
	{ 23, 27, 1 }, /* names for v1_flag */
	{ 28, 28, 2 }, /* found_running */
	{ 29, 29, 1 }, /* part of ALIVE */
	{ 30, 33, 6 }, /* complete, who, reason, decisions */
	{ 34, 34, 1 }, /* part of ALIVE */
	{ 35, 36, 7 }, /* claims, force */
	{ 70, 70, 7 }, /* preflight */
	{ 50, 50, 7 }, /* stuck */
	{ 80, 81, 7 }, /* record, position */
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

void rg_proto_view(struct rg *rg, uint32_t version)
{
	uint32_t was = rg->cluster.group_version;

	rg->cluster.group_version = version;
	if (!rg_has(&rg->cluster, RG_F_REPLICATION))
		rg->sync.under_way = 0;
	/* With every view: the state may just have come from a snapshot. */
	rg_lacks_trim(rg);
	rg_search_trim(rg);
	rg_probes_view(rg);
	rg_maintenance_trim(rg);
	rg_decisions_trim(rg);
	rg_pauses_trim(rg);
	rg_stop_failures_trim(rg);
	rg_claims_trim(rg);
	if (!was || version <= was)
		return;
	rg_lacks_resend(rg, reached(was, rg_feature_since(RG_F_LACKS)));
	/* Members of version 2 keep their set in any case, so the others may clear theirs only when none is left. */
	if (!reached(was, rg_feature_since(RG_F_DRAIN)))
		rg_drain_resend(rg, version > rg_feature_since(RG_F_DRAIN));
}

void rg_proto_save(const struct rg *rg, Hawser__RgSnapshot *snap)
{
	snap->protocol = rg->cluster.group_version;
}

void rg_proto_load(struct rg *rg, const Hawser__RgSnapshot *snap)
{
	rg->cluster.group_version = snap->protocol ? snap->protocol : RG_PROTO_MIN;
}
