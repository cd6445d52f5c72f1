/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Before an update: its rehearsal. After it: whether each service has taken it. The simulator compares many more rehearsals. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_rehearsal.h"
#include "rg_world.h"

#define CONF(version, services) HEAD(version) DOMAINS services TAIL
#define SERVICE(name, attrs, file) "<service name=\"" name "\" " attrs "><script name=\"" name "\" file=\"" file "\"/></service>"
#define ALONE(name, file) SERVICE(name, "domain=\"e\" exclusive=\"1\"", file)
#define APP "service:app"

static int request(struct world *w, unsigned node, Hawser__RgRequest *q, bool admin)
{
	struct clu_event ev = { .type = CLU_EV_REQUEST };
	uint8_t bytes[64];

	ev.u.request = (struct clu_request){ .client = w->next_client++, .admin = admin, .data = bytes };
	ev.u.request.len = hawser__rg_request__pack(q, bytes);
	w_step(w, node, &ev);
	return w->reply[w->n_reply - 1].error;
}

static void rehearse(struct world *w, const char *text, bool ends_quorum, struct rg_rehearsal *ret)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	struct rg_rehearsal_in in = { .cluster.registry = w_registry(), .ends_quorum = ends_quorum };
	struct clu_buf errs = CLU_BUF_INIT;

	q.verb = (char *)"snapshot";
	assert_int_equal(request(w, 3, &q, false), -EACCES);
	assert_int_equal(request(w, 3, &q, true), 0);
	in.cluster.snapshot = w->reply[w->n_reply - 1].a->snapshot.data;
	in.cluster.snapshot_len = w->reply[w->n_reply - 1].a->snapshot.len;
	assert_int_equal(clu_conf_parse(text, strlen(text), "new", &in.next, &errs), 0);
	assert_int_equal(rg_rehearse(&in, ret), 0);
	clu_conf_unref(in.next);
}

static const struct rg_effect *expect(const struct rg_rehearsal *r, const char *name, enum rg_effect_kind kind, uint32_t to)
{
	const struct rg_effect *e = rg_rehearsal_find(r, name);

	assert_non_null(e);
	assert_int_equal(e->kind, kind);
	assert_int_equal(e->to, to);
	return e;
}

static void it_begins_where_the_services_are(void **state)
{
	struct world *w = w_new(CONF("1", SERVICE("web", "domain=\"nofb\"", "/w") SERVICE("app", "domain=\"d\"", "/a")));
	struct rg_rehearsal r;

	w_boot_all(w, 3);
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", WEB, 2)), RG_ESUCCESS);
	rehearse(w, CONF("2", SERVICE("web", "domain=\"only2\"", "/w") SERVICE("app", "domain=\"only2\"", "/a")), false, &r);
	assert_true(rg_ids_has(&expect(&r, WEB, RG_EFFECT_NONE, 2)->stranded_by, 2));
	assert_int_equal(expect(&r, APP, RG_EFFECT_MOVES, 2)->from, 1);
	rg_rehearsal_free(&r);
	rehearse(w, w->conf_text, true, &r);
	assert_non_null(strstr(expect(&r, WEB, RG_EFFECT_STOPS, 0)->why.data, "quorum"));
	rg_rehearsal_free(&r);
	w_expect(w, APP, RG_STARTED, 1);
	w_free(w);
}

static void it_looks_beyond_a_pending_fencing(void **state)
{
	struct world *w = w_new(CONF("1", SERVICE("web", "domain=\"d\"", "/w")));
	struct rg_rehearsal r;

	w_boot_all(w, 3);
	w_crash(w, 2);
	rehearse(w, CONF("2", SERVICE("web", "domain=\"d\"", "/other")), false, &r);
	assert_true(rg_effect_touches(expect(&r, WEB, RG_EFFECT_CHANGES, 1)));
	assert_int_equal(r.unfenced, 2);
	rg_rehearsal_free(&r);
	w_free(w);
}

static void a_frozen_service_waits(void **state)
{
	struct world *w = w_frozen(3);
	struct rg_rehearsal r;

	rehearse(w, CONF("2", SERVICE("web", "domain=\"d\"", "/other")), false, &r);
	assert_string_equal(expect(&r, WEB, RG_EFFECT_WAITS, 1)->why.data, "it waits for service:web to be unfrozen");
	rg_rehearsal_free(&r);
	w_free(w);
}

/* Both must leave n1, and the first that has stopped gets the better node. */
static void a_race_is_named(void **state)
{
#define TWO_NODES "<failoverdomain name=\"e\" ordered=\"1\" restricted=\"1\"><failoverdomainnode name=\"n2\" priority=\"1\"/>" \
		  "<failoverdomainnode name=\"n3\" priority=\"2\"/></failoverdomain>"
	struct world *w = w_new(CONF("1", SERVICE("web", "domain=\"d\"", "/w") SERVICE("app", "domain=\"d\"", "/a")));
	struct rg_rehearsal r;

	w_boot_all(w, 3);
	rehearse(w, HEAD("2") "<failoverdomains>" TWO_NODES "</failoverdomains>" ALONE("web", "/w") ALONE("app", "/a") TAIL,
		false, &r);
	assert_true(expect(&r, WEB, RG_EFFECT_MOVES, 2)->varies);
	rg_rehearsal_free(&r);
	w_free(w);
}

/* The first request sends the question, and the second has the replies. */
static const Hawser__RgAnswer *applied(struct world *w, uint64_t version)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;

	q.verb = (char *)"applied";
	q.version = version;
	assert_int_equal(request(w, 3, &q, true), 0);
	w_run(w);
	assert_int_equal(request(w, 3, &q, true), 0);
	return w->reply[w->n_reply - 1].a;
}

static void each_owner_confirms_its_services(void **state)
{
	struct world *w = w_new(CONF("1", SERVICE("web", "domain=\"d\"", "/w")));
	const Hawser__RgAnswer *a;

	w_boot_all(w, 3);
	assert_non_null(strstr(applied(w, 2)->why, "rgmanager on n1 has not confirmed version 2"));
	w->hold_children = true;
	w_config(w, CONF("2", SERVICE("web", "domain=\"d\"", "/other")));
	assert_false(applied(w, 2)->done);
	w->hold_children = false;
	w_end_children(w);
	a = applied(w, 2);
	assert_true(a->done);
	assert_string_equal(a->why, "");

	assert_int_equal(w_result(w, w_op(w, 1, "freeze", WEB, 0)), RG_ESUCCESS);
	w_config(w, CONF("3", SERVICE("web", "domain=\"d\" priority=\"5\"", "/other")));
	assert_string_equal(applied(w, 3)->why, "");
	w_config(w, CONF("4", SERVICE("web", "domain=\"d\"", "/w")));
	assert_string_equal(applied(w, 4)->why, "service:web runs on n1 by its former definition: service:web is frozen\n");
	assert_true(w_told(w, 2, WEB)->deferred);
	w_free(w);
}

#define MAINTAINED(version, on)                                                                                     \
	"<cluster name='alpha' config_version='" version "'><clusternodes><clusternode name='n1' nodeid='1'/>"      \
	"<clusternode name='n2' nodeid='2'/><clusternode name='n3' nodeid='3'/></clusternodes><rm maintenance='" on \
	"'>" DOMAINS SERVICE("web", "domain='d'", "/w") TAIL

/* ccs_tool waits for "checking" also without --wait. */
static void the_end_of_maintenance_mode_counts_as_a_check(void **state)
{
	struct world *w = w_new(MAINTAINED("1", "0"));

	w_boot_all(w, 3);
	w_config(w, MAINTAINED("2", "1"));
	w->hold_children = true;
	w_config(w, MAINTAINED("3", "0"));
	assert_string_equal(applied(w, 3)->state, "checking");
	w->hold_children = false;
	w_end_children(w);
	assert_true(applied(w, 3)->done);
	w_free(w);
}

static void a_corrected_start_does_not_repeat_earlier_errors(void **state)
{
	struct world *w = w_new(CONF("1", SERVICE("web", "domain=\"only2\"", "/typo")));
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;

	w_fail(w, "2 start script:web");
	w_boot_all(w, 3);
	assert_int_equal(w_svc(w, 3, WEB)->n_start_failures, 1);
	w_unfail(w);
	w->hold_children = true;
	w_config(w, CONF("2", SERVICE("web", "domain=\"only2\"", "/w")));
	q.verb = (char *)"applied";
	q.version = 2;
	q.under_way = true;
	assert_int_equal(request(w, 3, &q, true), 0);
	assert_non_null(strstr(w->reply[w->n_reply - 1].a->why, "is still starting"));
	assert_null(strstr(w->reply[w->n_reply - 1].a->why, "; on n2, "));
	w_free(w);
}

static void a_member_without_rgmanager_is_named_unless_it_gets_no_service(void **state)
{
	struct world *w = w_new(CONF("1", SERVICE("web", "domain=\"d\"", "/w")));
	static const uint32_t members[] = { 1, 2, 3 };
	struct clu_event ev = { .type = CLU_EV_QUORUM, .u.quorum = { .quorate = true, .nodes = members, .n_nodes = 3 } };

	w_boot_all(w, 3);
	w_ends(w, 2);
	w_step(w, 3, &ev);
	assert_non_null(strstr(applied(w, 1)->why, "n2 runs no rgmanager"));
	assert_int_equal(w_result(w, w_op(w, 3, "drain", "", 2)), RG_ESUCCESS);
	assert_string_equal(applied(w, 1)->why, "");
	assert_int_equal(w_result(w, w_op(w, 3, "undrain", "", 2)), RG_ESUCCESS);
	w_config(w, HEAD("2") "<failoverdomains><failoverdomain name=\"d\" restricted=\"1\"><failoverdomainnode name=\"n1\"/>"
			      "</failoverdomain></failoverdomains>" SERVICE("web", "domain=\"d\"", "/w") TAIL);
	assert_string_equal(applied(w, 2)->why, "");
	w_free(w);
}

static void a_new_service_that_starts_nowhere_is_named(void **state)
{
	struct world *w = w_new(CONF("1", ""));

	w_boot_all(w, 3);
	w_fail(w, "2 start script:web");
	w_config(w, CONF("2", SERVICE("web", "domain=\"only2\"", "/w")));
	assert_non_null(strstr(applied(w, 2)->why, "; on n2, start of script:web returned 1"));
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_begins_where_the_services_are),
		cmocka_unit_test(it_looks_beyond_a_pending_fencing),
		cmocka_unit_test(a_frozen_service_waits),
		cmocka_unit_test(a_race_is_named),
		cmocka_unit_test(each_owner_confirms_its_services),
		cmocka_unit_test(the_end_of_maintenance_mode_counts_as_a_check),
		cmocka_unit_test(a_corrected_start_does_not_repeat_earlier_errors),
		cmocka_unit_test(a_member_without_rgmanager_is_named_unless_it_gets_no_service),
		cmocka_unit_test(a_new_service_that_starts_nowhere_is_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
