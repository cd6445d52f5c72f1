/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The reader of knet's counters, on a table in place of corosync's cmap. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "cman_knet.h"

static const struct cman_knet knet;

static const struct {
	const char *key;
	uint8_t value;
} table[] = {
	{ "nodelist.node.0.nodeid", 1 },
	{ "nodelist.node.2.nodeid", 7 },
	{ "stats.knet.node7.link1.connected", 0 },
	{ "stats.knet.node7.link3.connected", 1 },
};

cs_error_t cmap_get_uint8(cmap_handle_t handle, const char *key, uint8_t *value)
{
	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++)
		if (!strcmp(table[i].key, key)) {
			*value = table[i].value;
			return CS_OK;
		}
	return CS_ERR_NOT_EXIST;
}

cs_error_t cmap_get(cmap_handle_t handle, const char *key, void *value, size_t *len, cmap_value_types_t *type)
{
	*type = CMAP_VALUETYPE_UINT8;
	return cmap_get_uint8(handle, key, value);
}

static void node_behind_a_gap_is_found(void **state)
{
	uint32_t nodes[CLU_MAX_NODES];

	assert_int_equal(cman_knet_nodes(&knet, nodes), 2);
	assert_int_equal(nodes[1], 7);
}

static void links_behind_a_gap_are_found_up_or_down(void **state)
{
	struct cman_knet_link links[CMAN_MAX_LINKS];

	assert_int_equal(cman_knet_links(&knet, 1, links), 0);
	assert_int_equal(cman_knet_links(&knet, 7, links), 2);
	assert_false(links[0].connected);
	assert_true(links[1].connected);
	assert_int_equal(cman_knet_counter(&knet, 7, links[1].number, "connected"), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(node_behind_a_gap_is_found),
		cmocka_unit_test(links_behind_a_gap_are_found_up_or_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
