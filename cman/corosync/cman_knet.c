/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_knet.h"

#include <stdio.h>

#define GAP 4 /* places that may be free in a list where a node or link was removed */
#define LINK_KEY "stats.knet.node%u.link%u.%s"

uint64_t cman_knet_number(cmap_handle_t map, const char *key)
{
	union {
		uint8_t u8;
		uint16_t u16;
		uint32_t u32;
		uint64_t u64;
	} v = { .u64 = 0 };
	cmap_value_types_t type;
	size_t len = sizeof(v);

	if (cmap_get(map, key, &v, &len, &type) != CS_OK)
		return 0;
	return type == CMAP_VALUETYPE_UINT64 ? v.u64 : type == CMAP_VALUETYPE_UINT32 ? v.u32
					       : type == CMAP_VALUETYPE_UINT16       ? v.u16
					       : type == CMAP_VALUETYPE_UINT8        ? v.u8
										     : 0;
}

unsigned cman_knet_nodes(cmap_handle_t map, uint32_t ret[CLU_MAX_NODES])
{
	unsigned n = 0;

	for (unsigned i = 0, missing = 0; missing < GAP && n < CLU_MAX_NODES; i++) {
		char key[64];

		snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", i);
		ret[n] = (uint32_t)cman_knet_number(map, key);
		missing = ret[n] ? 0 : missing + 1;
		n += !missing;
	}
	return n;
}

unsigned cman_knet_links(cmap_handle_t stats, uint32_t nodeid, unsigned ret[CMAN_MAX_LINKS])
{
	unsigned n = 0;

	for (unsigned link = 0, missing = 0; missing < GAP && link < CMAN_MAX_LINKS; link++) {
		uint8_t connected;
		char key[80];

		snprintf(key, sizeof(key), LINK_KEY, nodeid, link, "connected");
		missing = cmap_get_uint8(stats, key, &connected) == CS_OK ? 0 : missing + 1;
		if (!missing)
			ret[n++] = link;
	}
	return n;
}

uint64_t cman_knet_counter(cmap_handle_t stats, uint32_t nodeid, unsigned link, const char *name)
{
	char key[80];

	snprintf(key, sizeof(key), LINK_KEY, nodeid, link, name);
	return cman_knet_number(stats, key);
}
