/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of a key change, with reloads and reports that arrive in any order. SEED=N runs one history. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "cmand_core_priv.h"

#define NODES 4
#define OLD 0x11
#define NEW 0x22

static struct cmand_group group; /* what the nodes have reported */
static struct cmand_keys real[NODES];

static void begin(void)
{
	group = (struct cmand_group){ .n = NODES };
	for (unsigned i = 0; i < NODES; i++) {
		real[i] = group.nodes[i].keys = (struct cmand_keys){ OLD, OLD, false, true };
		group.nodes[i].state = HAWSER__CMAND_STATE__CMAND_STAGED;
	}
}

static bool accepts(const struct cmand_keys *k, uint64_t key)
{
	return key == k->newest || (k->pending && key == OLD);
}

static void history(unsigned seed)
{
	unsigned dice = seed;

	begin();
	for (unsigned turn = 0; turn < 1000; turn++) {
		unsigned i = (unsigned)rand_r(&dice) % NODES, what = (unsigned)rand_r(&dice) % 3;
		enum cmand_key_step step = cmand_keys_step(&group, &group.nodes[i].keys);

		if (what == 0 && real[i].newest == OLD)
			real[i] = (struct cmand_keys){ NEW, OLD, true, true };
		else if (what == 1)
			group.nodes[i].keys = real[i];
		else if (what == 2 && step != CMAND_KEY_NO_STEP)
			real[i] = (struct cmand_keys){ NEW, NEW, real[i].pending && step == CMAND_KEY_SWITCH, true };
		for (unsigned k = 0; k < NODES; k++)
			if (!accepts(&real[i], real[k].sending) || !accepts(&real[k], real[i].sending))
				fail_msg("seed %u: nodes %u and %u cannot decrypt each other", seed, i, k);
		if (real[i].sending == NEW && real[i].pending)
			assert_false(cmand_keys_allow_reload(&group));
	}
	for (unsigned i = 0; i < NODES; i++)
		assert_false(accepts(&real[i], OLD));
	assert_true(cmand_keys_allow_reload(&group));
}

static void test_all_decrypt_each_other_at_all_times(void **state)
{
	const char *one = getenv("SEED");

	if (one)
		history((unsigned)strtoul(one, NULL, 10));
	for (unsigned seed = 1; !one && seed <= 500; seed++)
		history(seed);
}

static void test_a_node_that_missed_the_reload_gets_another(void **state)
{
	begin();
	for (unsigned i = 1; i < NODES; i++)
		group.nodes[i].keys = (struct cmand_keys){ NEW, OLD, true, true };
	assert_int_equal(cmand_keys_step(&group, &group.nodes[1].keys), CMAND_KEY_NO_STEP);
	assert_true(cmand_keys_allow_reload(&group));
}

static void test_nobody_is_armed_beside_an_earlier_release(void **state)
{
	begin();
	group.nodes[0].keys = (struct cmand_keys){ 0 };
	assert_false(cmand_keys_can_step(&group));
	assert_false(cmand_keys_allow_reload(&group));
	for (unsigned i = 1; i < NODES; i++)
		group.nodes[i].keys.armed = false;
	assert_true(cmand_keys_allow_reload(&group));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_all_decrypt_each_other_at_all_times),
		cmocka_unit_test(test_a_node_that_missed_the_reload_gets_another),
		cmocka_unit_test(test_nobody_is_armed_beside_an_earlier_release),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
