/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Version 7 of the protocol has two fields with several meanings. The core has a name for each meaning; this file
 * translates, so that members of both versions understand each other during a rolling upgrade.
 */
#include "rg_member.h"
#include "rg_v7.h"

#define HOME_LENIENT UINT32_MAX /* in a snapshot's `home`: no node, but rg_svc.lenient */

static protobuf_c_boolean *flag_of(Hawser__RgMessage *m)
{
	protobuf_c_boolean *const by_kind[RG_NMSGS] = {
		[RG_M_QUORUM] = &m->quorate,
		[RG_M_FENCED] = &m->old_fencing,
		[RG_M_OP] = &m->by_domain,
		[RG_M_RESULT] = &m->restarts_exceeded,
		[RG_M_LEAVING] = &m->stops_frozen,
		[RG_M_INITED] = &m->found_running,
		[RG_M_ALIVE] = &m->still_stopping,
	};

	return by_kind[m->kind] ? by_kind[m->kind] : &m->v1_flag;
}

void rg_wire_put_flag(Hawser__RgMessage *m)
{
	m->v1_flag = *flag_of(m);
}

void rg_wire_take_flag(Hawser__RgMessage *m)
{
	*flag_of(m) = m->v1_flag;
}

uint32_t rg_wire_home(const struct rg_svc *s)
{
	return s->lenient ? HOME_LENIENT : s->home;
}

void rg_wire_take_home(struct rg_svc *s, uint32_t home)
{
	s->lenient = home == HOME_LENIENT;
	s->home = s->lenient ? 0 : home;
}

/* With a required version, version 7 expects a last service without a name. */
void rg_v7_end_services(const struct rg_cluster *c, struct clu_buf *ret)
{
	if (c->required_version)
		clu_pb_head(ret, CLU_PB_FIELD(rg_snapshot, services), 0);
}

void rg_v7_drop_end(Hawser__RgSnapshot *snap)
{
	if (snap->required_version && snap->n_services)
		snap->n_services--;
}
