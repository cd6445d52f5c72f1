/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_probe.h"

#include <string.h>

#include "rg_meta.h"
#include "rg_rm.h"

_Static_assert(RG_NPROBES <= 32, "a node has one bit for each probe");

static void read_health(const struct clu_node *rm, struct rg_probe *ret)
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

const struct rg_probe_type rg_probe_types[RG_NPROBES] = {
	[RG_PROBE_HEALTH] = {
		.read = read_health,
		.name = "health",
		.title = "the health check",
		.interval_attr = "health_interval",
		.event = "rg.health",
		.passing = "healthy",
		.failing = "unhealthy",
		.passes_again = "no health check fails there any more",
		.retry = "a node is healthy again",
	},
};

enum rg_probe_id rg_probe_find(const char *name)
{
	for (unsigned id = 0; name && id < RG_NPROBES; id++)
		if (!strcmp(name, rg_probe_types[id].name))
			return id;
	return RG_NPROBES;
}

bool rg_probe_same(const struct rg_probe *a, const struct rg_probe *b)
{
	for (unsigned i = 0; i < RG_PROBE_ARGS; i++)
		if (!rg_same_text(a->args[i], b->args[i]))
			return false;
	return rg_same_text(a->helper, b->helper) && a->interval_s == b->interval_s;
}
