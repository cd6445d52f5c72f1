/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cman_times.h"

#include <stdlib.h>
#include <string.h>

#define DEFAULT_PONGS 2

static uint32_t number(const struct clu_node *n, const char *name)
{
	const char *text = clu_node_attr(n, name);

	return text ? (uint32_t)strtoul(text, NULL, 10) : 0;
}

uint32_t cman_times_token(const struct cman_plan *plan)
{
	uint32_t coefficient = number(clu_node_child(clu_conf_root(plan->conf), "totem"), "token_coefficient");

	return plan->token_ms + (plan->n_nodes > 2 ? (plan->n_nodes - 2) * coefficient : 0);
}

bool cman_times_has_fixed_pings(const struct cman_plan *plan, unsigned link)
{
	const struct clu_node *xml = plan->links[link].xml;

	return plan->transport == CMAN_KNET && plan->token_ms < CMAN_SHORT_TOKEN_MS &&
	       !clu_node_attr(xml, "knet_ping_interval") && !clu_node_attr(xml, "knet_ping_timeout");
}

struct cman_pings cman_times_derived_pings(const struct cman_plan *plan, unsigned link)
{
	const struct clu_node *xml = plan->links[link].xml;
	uint32_t pongs = number(xml, "knet_pong_count"), timeout = cman_times_token(plan) / (pongs ? pongs : DEFAULT_PONGS);

	if (plan->transport != CMAN_KNET || cman_times_has_fixed_pings(plan, link))
		timeout = 0;
	return (struct cman_pings){
		.interval_ms = clu_node_attr(xml, "knet_ping_interval") ? 0 : timeout / 2,
		.timeout_ms = clu_node_attr(xml, "knet_ping_timeout") ? 0 : timeout,
	};
}

void cman_times_spell_out(const struct cman_plan *plan, const char *text, struct clu_buf *ret)
{
	for (unsigned l = 0; l < plan->n_links; l++) {
		const char *link = strstr(text, "\tinterface {\n"), *end = link ? strstr(link, "\t}\n") : NULL;
		struct cman_pings pings = cman_times_derived_pings(plan, l);

		if (!end)
			break;
		clu_buf_append(ret, text, (size_t)(end - text));
		if (pings.interval_ms)
			clu_buf_printf(ret, "\t\tknet_ping_interval: %u\n", pings.interval_ms);
		if (pings.timeout_ms)
			clu_buf_printf(ret, "\t\tknet_ping_timeout: %u\n", pings.timeout_ms);
		text = end;
	}
	clu_buf_str(ret, text);
}
