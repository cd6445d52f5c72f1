/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Host names of an lvs.cf: what is looked up when, and what a configuration gets from it. */
#include "lvs_names.h"
#include "lvs_world.h"

#define BLOCK(name, port, more) \
	"virtual " name " {\n active = 1\n address = 10.0.0.10 eth0:1\n port = " port "\n scheduler = rr\n" more "}\n"
#define SERVER(name, address) " server " name " {\n address = " address "\n active = 1\n }\n"

static uint64_t due(struct lvs_names *n, uint64_t now, const char *host)
{
	const struct lvs_name *p = lvs_names_next(n, now);

	assert_non_null(p);
	assert_string_equal(p->host, host);
	return p->id;
}

static struct lvs_addr addr(const char *text)
{
	struct lvs_addr a;

	assert_int_equal(lvs_addr_parse(text, &a), 0);
	return a;
}

static void a_name_is_looked_up_until_it_has_an_address(void **state)
{
	struct lvs_conf *c = lw_conf_of(BLOCK("web", "80", SERVER("a", "10.1.0.1") SERVER("b", "b.shop")));
	struct lvs_addr b = addr("10.1.0.2");
	struct lvs_names n = { NULL, 0, 0, 0 };
	uint64_t id;

	assert_int_equal(lvs_names_want(&n, c, 1000), 0);
	assert_int_equal(lvs_names_pending(&n), 1);
	id = due(&n, 1000, "b.shop");
	assert_null(lvs_names_next(&n, 1000));
	assert_true(lvs_names_ended(&n, id, NULL, "not found", 1500));
	assert_int_equal(lvs_names_pending(&n), 0);
	lvs_names_fill(&n, c);
	assert_int_equal(c->virtuals[0].servers[1].addr.family, AF_UNSPEC);
	assert_string_equal(c->virtuals[0].servers[1].no_addr, "not found");

	assert_int_equal(lvs_names_deadline(&n), 1500 + LVS_NAMES_RETRY_MS);
	assert_null(lvs_names_next(&n, 1499 + LVS_NAMES_RETRY_MS));
	id = due(&n, 1500 + LVS_NAMES_RETRY_MS, "b.shop");
	assert_true(lvs_names_ended(&n, id, &b, "", 20000));
	lvs_names_fill(&n, c);
	assert_int_equal(lvs_addr_cmp(&c->virtuals[0].servers[1].addr, &b), 0);
	assert_int_equal(lvs_names_deadline(&n), UINT64_MAX);

	/* A reload asks again; no answer then takes no address away. */
	assert_int_equal(lvs_names_want(&n, c, 30000), 0);
	assert_int_equal(lvs_names_pending(&n), 0);
	id = due(&n, 30000, "b.shop");
	assert_false(lvs_names_ended(&n, id, NULL, "no name server answered", 40000));
	lvs_names_fill(&n, c);
	assert_int_equal(lvs_addr_cmp(&c->virtuals[0].servers[1].addr, &b), 0);
	lvs_names_done(&n);
	lvs_conf_free(c);
}

static void an_answer_for_a_name_that_is_gone_is_dropped(void **state)
{
	struct lvs_conf *c = lw_conf_of(BLOCK("web", "80", SERVER("b", "b.shop")));
	struct lvs_conf *other = lw_conf_of(BLOCK("web", "80", SERVER("c", "c.shop")));
	struct lvs_addr b = addr("10.1.0.2");
	struct lvs_names n = { NULL, 0, 0, 0 };
	uint64_t id;

	assert_int_equal(lvs_names_want(&n, c, 0), 0);
	id = due(&n, 0, "b.shop");
	assert_int_equal(lvs_names_want(&n, other, 0), 0);
	(void)due(&n, 0, "c.shop");
	assert_false(lvs_names_ended(&n, id, &b, "", 5));
	assert_int_equal(n.n, 1);
	assert_int_equal(n.n_running, 1);
	assert_false(lvs_names_ended(&n, id, &b, "", 5));
	lvs_names_done(&n);
	lvs_conf_free(c);
	lvs_conf_free(other);
}

static void two_names_of_one_address_are_one_server(void **state)
{
	struct lvs_conf *c = lw_conf_of(
		BLOCK("web", "80", SERVER("a", "a.shop") SERVER("b", "b.shop") SERVER("c", "10.1.0.3")));
	struct lvs_addr same = addr("10.1.0.1"), third = addr("10.1.0.3");
	struct lvs_server *s = c->virtuals[0].servers;
	struct lvs_names n = { NULL, 0, 0, 0 };

	assert_int_equal(lvs_names_want(&n, c, 0), 0);
	lvs_names_ended(&n, due(&n, 0, "a.shop"), &same, "", 0);
	lvs_names_ended(&n, due(&n, 0, "b.shop"), &same, "", 0);
	lvs_names_fill(&n, c);
	assert_int_equal(lvs_addr_cmp(&s[0].addr, &same), 0);
	assert_int_equal(s[1].addr.family, AF_UNSPEC);
	assert_non_null(strstr(s[1].no_addr, "server \"a\""));

	/* An address in the file itself comes first, wherever it stands. */
	assert_int_equal(lvs_names_want(&n, c, 1), 0);
	lvs_names_ended(&n, due(&n, 1, "a.shop"), &third, "", 1);
	lvs_names_fill(&n, c);
	assert_int_equal(s[0].addr.family, AF_UNSPEC);
	assert_int_equal(lvs_addr_cmp(&s[1].addr, &same), 0);
	lvs_names_done(&n);
	lvs_conf_free(c);
}

static void a_virtual_address_by_name_is_used_once_it_is_known(void **state)
{
	struct lvs_conf *c = lw_conf_of("virtual web {\n active = 1\n address = shop.example eth0:1\n port = 80\n" SERVER("a",
		"10.1.0.1") "}\n" BLOCK("other", "80", SERVER("a", "10.1.0.1")));
	struct lvs_addr vip = addr("10.0.0.11"), taken = addr("10.0.0.10");
	struct lvs_names n = { NULL, 0, 0, 0 };

	assert_int_equal(lvs_names_want(&n, c, 0), 0);
	lvs_names_fill(&n, c);
	assert_false(lvs_virtual_used(&c->virtuals[0]));
	assert_true(lvs_virtual_used(&c->virtuals[1]));
	lvs_names_ended(&n, due(&n, 0, "shop.example"), &vip, "", 0);
	lvs_names_fill(&n, c);
	assert_true(lvs_virtual_used(&c->virtuals[0]));

	assert_int_equal(lvs_names_want(&n, c, 1), 0);
	lvs_names_ended(&n, due(&n, 1, "shop.example"), &taken, "", 1);
	lvs_names_fill(&n, c);
	assert_false(lvs_virtual_used(&c->virtuals[0]));
	assert_true(lvs_virtual_used(&c->virtuals[1]));
	lvs_names_done(&n);
	lvs_conf_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_name_is_looked_up_until_it_has_an_address),
		cmocka_unit_test(an_answer_for_a_name_that_is_gone_is_dropped),
		cmocka_unit_test(two_names_of_one_address_are_one_server),
		cmocka_unit_test(a_virtual_address_by_name_is_used_once_it_is_known),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
