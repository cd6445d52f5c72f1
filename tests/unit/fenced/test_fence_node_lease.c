/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fence_node with a watchdog method, over canned answers of fenced. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "fence_node_lease.h"
#include "fenced_ask.h"

static struct domain {
	uint32_t watchdog_ms;
	const char *how; /* NULL: the node stays a victim */
	unsigned requests; /* since the node was made a victim */
	bool left; /* the domain, in order */
} domain;

uint64_t fenced_ask_now_ms(void)
{
	return UINT64_C(40000) * domain.requests;
}

int fenced_ask(const char *verb, const char *name, uint32_t nodeid, uint32_t deadline_ms, Hawser__FencedNews **ret,
	struct clu_buf *errs)
{
	Hawser__FencedNews news = HAWSER__FENCED_NEWS__INIT;
	Hawser__FencedNode node = HAWSER__FENCED_NODE__INIT, *nodes = &node;
	Hawser__FencedVictim victim = HAWSER__FENCED_VICTIM__INIT, *victims = &victim;
	Hawser__FencedDone done = HAWSER__FENCED_DONE__INIT, *dones = &done;
	uint8_t bytes[256];

	domain.requests += domain.requests || !strcmp(verb, "victim");
	node.nodeid = victim.nodeid = done.nodeid = 2;
	node.name = (char *)"n2";
	node.member = !domain.requests && !domain.left;
	node.watchdog_ms = domain.watchdog_ms;
	done.how = (char *)domain.how;
	news.nodes = &nodes;
	news.n_nodes = 1;
	news.victims = &victims;
	news.done = &dones;
	news.n_done = domain.how && domain.requests > 1;
	news.n_victims = domain.requests && !news.n_done;
	*ret = hawser__fenced_news__unpack(NULL, hawser__fenced_news__pack(&news, bytes), bytes);
	return 0;
}

static void test_only_a_fencing_by_the_domain_is_a_success(void **state)
{
	domain = (struct domain){ .watchdog_ms = 5000, .how = "agent" };
	assert_true(fence_node_by_lease("n2"));
	domain = (struct domain){ .watchdog_ms = 5000, .how = "member" };
	assert_false(fence_node_by_lease("n2"));
	domain = (struct domain){ .watchdog_ms = 5000 };
	assert_false(fence_node_by_lease("n2"));
}

static void test_an_unarmed_node_is_not_made_a_victim(void **state)
{
	for (int left = 0; left <= 1; left++) {
		domain = (struct domain){ .how = "agent", .left = left };
		assert_false(fence_node_by_lease("n2"));
		assert_int_equal(domain.requests, 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_a_fencing_by_the_domain_is_a_success),
		cmocka_unit_test(test_an_unarmed_node_is_not_made_a_victim),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
