/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccsd has given this node a new cluster.conf: one member sends it to the group (rg_conf.c). */
#include "rg_report_priv.h"

/* The document may have hundreds of kilobytes: the others wait so long for the lowest member to send it. */
#define CONF_WAIT_MS 1000u

/* The version goes down when ccsd puts this node's own file aside. */
void rg_on_config(struct rg *rg, const struct clu_config *c)
{
	clu_conf_unref(rg->conf);
	rg->conf = clu_conf_ref((struct clu_conf *)c->conf);
	rg->conf_ms = rg->now_ms;
	rg->conf_donor = 0;
}

/* What a node brings to a working group may be a file that nobody agreed on. If it is agreed, the donor sends it. */
static bool conf_is_due(const struct rg *rg)
{
	return rg->admitted && rg->conf && clu_conf_version(rg->conf) > rg->cluster.version &&
	       clu_conf_version(rg->conf) != rg->conf_sent && !rg_is_member(&rg->cluster, rg->conf_donor);
}

uint64_t rg_conf_deadline(const struct rg *rg)
{
	return conf_is_due(rg) ? rg->conf_ms + CONF_WAIT_MS : CLU_NEVER;
}

void rg_say_conf(struct rg *rg)
{
	Hawser__RgMessage m = rg_message(RG_M_CONF, NULL);

	if (!conf_is_due(rg) || (rg->cluster.version && !rg_is_lowest(rg) && rg->now_ms < rg->conf_ms + CONF_WAIT_MS))
		return;
	m.version = rg->conf_sent = clu_conf_version(rg->conf);
	m.document.data = (uint8_t *)clu_conf_bytes(rg->conf, &m.document.len);
	rg_send(rg, &m);
}
