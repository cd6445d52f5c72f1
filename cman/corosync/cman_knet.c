/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_knet.h"

#include <stdio.h>
#include <string.h>

#include "clu_flow.h"

#define GAP 4 /* places that may be free in a list where a node or link was removed */
#define LINK_KEY "stats.knet.node%u.link%u.%s"

bool cman_knet_open(struct cman_knet *k)
{
	k->flow = clu_flow_open();
	if (k->flow && cmap_initialize(&k->map) == CS_OK) {
		if (cmap_initialize_map(&k->stats, CMAP_MAP_STATS) == CS_OK)
			return true;
		(void)cmap_finalize(k->map);
	}
	clu_flow_close(k->flow);
	return false;
}

void cman_knet_close(struct cman_knet *k)
{
	(void)cmap_finalize(k->stats);
	(void)cmap_finalize(k->map);
	clu_flow_close(k->flow);
}

cmap_handle_t cman_knet_map(const struct cman_knet *k, const char *key)
{
	clu_flow_wait(k->flow);
	return strncmp(key, "stats.", strlen("stats.")) == 0 ? k->stats : k->map;
}

uint64_t cman_knet_number(const struct cman_knet *k, const char *key)
{
	union {
		uint8_t u8;
		uint16_t u16;
		uint32_t u32;
		uint64_t u64;
	} v = { .u64 = 0 };
	cmap_value_types_t type;
	size_t len = sizeof(v);

	if (cmap_get(cman_knet_map(k, key), key, &v, &len, &type) != CS_OK)
		return 0;
	return type == CMAP_VALUETYPE_UINT64 ? v.u64 : type == CMAP_VALUETYPE_UINT32 ? v.u32
					       : type == CMAP_VALUETYPE_UINT16       ? v.u16
					       : type == CMAP_VALUETYPE_UINT8        ? v.u8
										     : 0;
}

unsigned cman_knet_nodes(const struct cman_knet *k, uint32_t ret[CLU_MAX_NODES])
{
	unsigned n = 0;

	for (unsigned i = 0, missing = 0; missing < GAP && n < CLU_MAX_NODES; i++) {
		char key[64];

		snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", i);
		ret[n] = (uint32_t)cman_knet_number(k, key);
		missing = ret[n] ? 0 : missing + 1;
		n += !missing;
	}
	return n;
}

unsigned cman_knet_links(const struct cman_knet *k, uint32_t nodeid, struct cman_knet_link ret[CMAN_MAX_LINKS])
{
	unsigned n = 0;

	for (unsigned link = 0, missing = 0; missing < GAP && link < CMAN_MAX_LINKS; link++) {
		uint8_t connected;
		char key[80];

		snprintf(key, sizeof(key), LINK_KEY, nodeid, link, "connected");
		missing = cmap_get_uint8(cman_knet_map(k, key), key, &connected) == CS_OK ? 0 : missing + 1;
		if (!missing)
			ret[n++] = (struct cman_knet_link){ link, connected };
	}
	return n;
}

uint64_t cman_knet_counter(const struct cman_knet *k, uint32_t nodeid, unsigned link, const char *name)
{
	char key[80];

	snprintf(key, sizeof(key), LINK_KEY, nodeid, link, name);
	return cman_knet_number(k, key);
}
