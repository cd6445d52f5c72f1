/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_probe.h"

#include "rg_meta.h"
#include "rg_rm.h"

void rg_probe_read(const struct clu_node *rm, struct rg_probe *ret)
{
	const char *gateways = clu_node_attr(rm, "health_gateway") ?: "", *disks = clu_node_attr(rm, "health_disks") ?: "";
	const char *program = clu_node_attr(rm, "health_program") ?: "";
	uint32_t interval_s = rg_meta_seconds(clu_node_attr(rm, "health_interval"));

	if (*gateways || *disks)
		*ret = (struct rg_probe){ .helper = "hawser-health", .args = { gateways, disks, program } };
	else if (*program)
		*ret = (struct rg_probe){ .args = { "-c", program } };
	ret->interval_s = interval_s && interval_s <= 3600 ? interval_s : 10;
}

bool rg_probe_same(const struct rg_probe *a, const struct rg_probe *b)
{
	for (unsigned i = 0; i < RG_PROBE_ARGS; i++)
		if (!rg_same_text(a->args[i], b->args[i]))
			return false;
	return rg_same_text(a->helper, b->helper) && a->interval_s == b->interval_s;
}
