/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * This member's copy of the decisions (rg_decision.c). With <rm persistent_states="1">, and in maintenance mode, it is also
 * written to RG_DECISIONS_FILE: a header line, then a packed RgDecisions.
 */
#include <errno.h>
#include <string.h>

#include "rg_report_priv.h"

#define HEAD "hawser decisions 1\n"

int rg_decisions_check(const void *data, size_t len)
{
	return rg_file_check(HEAD, &hawser__rg_decisions__descriptor, data, len);
}

int rg_decisions_init(struct rg *rg, const void *data, size_t len)
{
	struct rg_decisions *k = &rg->decisions;

	if (len > strlen(HEAD)) {
		clu_buf_append(&k->copy, (const char *)data + strlen(HEAD), len - strlen(HEAD));
		k->from_disk = true;
	}
	rg_file_init(rg, RG_FILE_DECISIONS, rg->opt.decisions_path, data, len);
	return k->copy.error;
}

static bool is_persistent(const struct rg *rg)
{
	return rg->cluster.rm->persistent_states || rg->cluster.maintenance;
}

void rg_decisions_say(const struct rg *rg, Hawser__RgMessage *m)
{
	if (!rg->decisions.from_disk || is_persistent(rg))
		m->decisions = (ProtobufCBinaryData){ rg->decisions.copy.len, (uint8_t *)rg->decisions.copy.data };
}

void rg_decisions_keep(struct rg *rg)
{
	struct rg_decisions *k = &rg->decisions;

	if (!k->stale)
		return;
	clu_buf_free(&k->copy);
	if (rg_decisions_pack(rg, &k->copy) < 0 || rg_decisions_pack_pools(rg, &k->copy) < 0)
		rg->error = -ENOMEM;
	k->stale = k->from_disk = false;
	rg_file_set(rg, RG_FILE_DECISIONS, HEAD, is_persistent(rg) ? &k->copy : &(struct clu_buf)CLU_BUF_INIT);
}

int rg_decisions_durable(const struct rg *rg)
{
	return rg->decisions.stale ? -EINPROGRESS : rg_file_durable(rg, RG_FILE_DECISIONS);
}
