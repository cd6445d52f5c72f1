/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusvcadm --dry-run: it says what the command then does, and does nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world_checks.h"

#define TWO HEAD("1") DOMAINS "<service name=\"web\" domain=\"d\">" RES "</service>" \
			      "<service name=\"app\" domain=\"d\" depend=\"service:web\"><script name=\"app\" file=\"/a\"/></service>" TAIL

static const Hawser__RgAnswer *dry(struct world *w, unsigned node, const char *op, const char *svc, unsigned target)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	struct clu_event ev = { .type = CLU_EV_REQUEST };
	struct clu_buf before = CLU_BUF_INIT, after = CLU_BUF_INIT;
	uint8_t bytes[256];
	unsigned queued = w->q_tail;

	q.verb = (char *)"dry_run";
	q.op = (char *)op;
	q.svc = (char *)svc;
	q.target = target;
	ev.u.request.client = w->next_client++;
	ev.u.request.data = bytes;
	ev.u.request.len = hawser__rg_request__pack(&q, bytes);
	rg_ops.dump(w->core[node], &before);
	w_step(w, node, &ev);
	rg_ops.dump(w->core[node], &after);
	assert_string_equal(clu_buf_text(&before), clu_buf_text(&after));
	assert_int_equal(w->q_tail, queued);
	clu_buf_free(&before);
	clu_buf_free(&after);
	return w->reply[w->n_reply - 1].a;
}

static const Hawser__RgTrip *trip(const Hawser__RgAnswer *a, const char *svc)
{
	for (size_t i = 0; i < a->n_history; i++)
		if (!strcmp(a->history[i]->svc, svc))
			return a->history[i];
	fail_msg("nothing would become of %s", svc);
	return NULL;
}

static void a_move_takes_along_what_depends_on_it(void **state)
{
	struct world *w = w_new(TWO);
	const Hawser__RgAnswer *a;

	w_boot_all(w, 3);
	w_log_reset(w);
	a = dry(w, 2, "relocate", WEB, 3);
	assert_int_equal(a->code, RG_ESUCCESS);
	assert_string_equal(a->owner_name, "n3");
	assert_string_equal(trip(a, WEB)->from, "n1");
	assert_string_equal(trip(a, WEB)->to, "n3");
	assert_string_equal(trip(a, WEB)->stages[0]->why, "relocated by an operator");
	assert_string_equal(trip(a, "service:app")->state, "started");
	assert_non_null(strstr(trip(a, "service:app")->stages[0]->why, "dependency missing"));
	assert_false(w_logged(w, " stop "));
	/* And so it comes. */
	assert_int_equal(w_result(w, w_op(w, 2, "relocate", WEB, 3)), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 3);
	w_expect(w, "service:app", RG_STARTED, 1);
	assert_string_equal(trip(a, "service:app")->to, "n1");
	w_free(w);
}

static void a_refused_definition_keeps_the_service_where_it_is(void **state)
{
	struct world *w = w_new(ONE("domain='d'"));

	w_boot_all(w, 3);
	w->fail_code = 5;
	w_fail(w, "1 validate-all picky:p");
	w_config(w, HEAD("2") DOMAINS "<service name='web' domain='d'><picky name='p'/></service>" TAIL);
	assert_int_equal(dry(w, 2, "relocate", WEB, 3)->code, RG_EINVAL);
	assert_non_null(strstr(dry(w, 2, "drain", "", 1)->why, "service:web would stay on n1: its new definition was refused"));
	assert_int_equal(w_result(w, w_op(w, 2, "relocate", WEB, 3)), RG_EINVAL);
	w_free(w);
}

static void a_mount_that_the_service_took_over_ends_with_its_stop(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("autostart='0'") TAIL, "D");

	w_op(w, 1, "enable", DB, 2);
	answer_all(w, "D");
	assert_string_equal(dry(w, 1, "relocate", DB, 3)->owner_name, "n3");
	w_free(w);
}

static void a_drain_moves_a_service_that_is_just_starting_there(void **state)
{
	struct world *w = w_new(ONE("domain='d' autostart='0'"));
	const Hawser__RgAnswer *a;

	w_boot_all(w, 3);
	w->hold_children = true;
	w_op(w, 1, "enable", WEB, 1);
	w_expect(w, WEB, RG_STARTING, 1);
	a = dry(w, 2, "drain", "", 1);
	assert_true(a->n_history);
	assert_string_equal(a->history[a->n_history - 1]->to, "n2");
	w_free(w);
}

static void a_primary_fails_back_to_a_copy_that_starts(void **state)
{
	struct world *w = w_new(HEAD("1") DOMAINS
		"<service name='web' domain='d' replication='sync'><store name='main'/></service>" TAIL);

	w->shared = "store:";
	w->position[1] = w->position[2] = w->position[3] = "copy: a 100";
	w_boot_all(w, 3);
	assert_int_equal(w_result(w, w_op(w, 2, "drain", "", 1)), RG_ESUCCESS);
	assert_int_equal(w_result(w, w_op(w, 2, "accept_loss", WEB, 2)), RG_ESUCCESS);
	assert_string_equal(trip(dry(w, 2, "undrain", "", 1), WEB)->to, "n1");
	assert_int_equal(w_result(w, w_op(w, 2, "undrain", "", 1)), RG_ESUCCESS);
	w->position[2] = "copy: a 100\nrole: primary\nstandby: n1 0";
	w_time(w, 2000);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void what_is_refused_is_refused_with_the_same_reason(void **state)
{
	struct world *w = w_new(ONE("domain=\"only2\""));
	const Hawser__RgAnswer *a;

	w_boot_all(w, 3);
	a = dry(w, 1, "relocate", WEB, 3);
	assert_int_equal(a->code, RG_ERELO);
	assert_non_null(strstr(a->why, "restricted failover domain"));
	assert_int_equal(a->n_history, 0);
	assert_int_equal(dry(w, 1, "disable", "service:none", 0)->code, RG_ENOSERVICE);
	assert_int_equal(dry(w, 1, "migrate", WEB, 3)->code, RG_EDEPEND);
	w_free(w);
}

static void a_lost_node_keeps_services_from_starting(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));

	w_boot_all(w, 3);
	assert_int_equal(w_result(w, w_op(w, 1, "disable", WEB, 0)), RG_ESUCCESS);
	assert_string_equal(trip(dry(w, 2, "enable", WEB, 0), WEB)->to, "n2");
	w_crash(w, 3);
	assert_int_equal(dry(w, 2, "enable", WEB, 0)->code, RG_EFENCE);
	w_free(w);
}

static void locks_move_nothing_and_unlocking_starts_what_waits(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));

	w_boot_all(w, 3);
	assert_int_equal(dry(w, 2, "lock", "", 0)->n_history, 0);
	assert_int_equal(w_result(w, w_op(w, 1, "lock", "", 0)), RG_ESUCCESS);
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	w_expect(w, WEB, RG_RECOVERING, 0);
	assert_string_equal(trip(dry(w, 2, "unlock", "", 0), WEB)->to, "n2");
	w_free(w);
}

static void only_what_can_migrate_migrates(void **state)
{
	struct world *w = w_new(HEAD("1") DOMAINS "<vm name=\"g\" domain=\"d\"/><service name=\"web\" domain=\"d\">" RES "</service>" TAIL);
	const Hawser__RgAnswer *a;

	w_boot_all(w, 3);
	a = dry(w, 2, "migrate", "vm:g", 2);
	assert_int_equal(a->code, RG_ESUCCESS);
	assert_string_equal(trip(a, "vm:g")->to, "n2");
	assert_int_equal(dry(w, 2, "migrate", WEB, 2)->code, RG_EINVAL);
	w_free(w);
}

#define MAINTAINED(version, on)                                                                                     \
	"<cluster name='alpha' config_version='" version "'><clusternodes><clusternode name='n1' nodeid='1'/>"      \
	"<clusternode name='n2' nodeid='2'/><clusternode name='n3' nodeid='3'/></clusternodes><rm maintenance='" on \
	"'>" DOMAINS "<service name='web' domain='d'>" RES "</service>" TAIL

static void the_end_of_maintenance_mode_is_predicted(void **state)
{
	struct world *w = w_new(MAINTAINED("1", "0"));
	const Hawser__RgAnswer *a;

	w_boot_all(w, 3);
	a = dry(w, 2, "maintenance_on", "", 0);
	assert_int_equal(a->code, RG_ESUCCESS);
	assert_int_equal(a->n_history, 0);
	w_config(w, MAINTAINED("2", "1"));
	a = dry(w, 2, "maintenance_off", "", 0);
	assert_int_equal(a->code, RG_ESUCCESS);
	assert_int_equal(a->n_history, 0);
	w_crash(w, 1);
	a = dry(w, 2, "maintenance_off", "", 0);
	assert_int_equal(a->code, RG_EAGAIN);
	assert_non_null(strstr(a->why, "waits for n1"));
	w_fenced(w, 1, "agent");
	w_log_reset(w);
	a = dry(w, 3, "maintenance_off", "", 0);
	assert_int_equal(a->code, RG_ESUCCESS);
	assert_string_equal(trip(a, WEB)->to, "n2");
	assert_false(w_logged(w, " status "));
	w_config(w, MAINTAINED("3", "0"));
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

#define PAIR                                                                                       \
	HEAD("1")                                                                                  \
	"<failoverdomains><failoverdomain name='p' restricted='1'><failoverdomainnode name='n1'/>" \
	"<failoverdomainnode name='n2'/></failoverdomain></failoverdomains>"
#define MOUNT_ON(name, folder) \
	"<service name='" name "' domain='p'><fs name='" name "' mountpoint='" folder "' device='/dev/" name "'/></service>"

static void another_services_mount_is_foreseen(void **state)
{
	static const struct {
		const char *conf;
		bool moves[2]; /* a from n1, and b from n2 */
	} rows[] = {
		{ PAIR MOUNT_ON("a", "/srv") MOUNT_ON("b", "/srv") TAIL, { false, false } },
		{ PAIR MOUNT_ON("a", "/srv/") MOUNT_ON("b", "/srv") TAIL, { false, false } },
		{ PAIR MOUNT_ON("a", "/srv") MOUNT_ON("b", "/srv/b") TAIL, { false, true } },
		{ PAIR MOUNT_ON("a", "/srv") MOUNT_ON("b", "/srv2") TAIL, { true, true } },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct world *w = w_new(rows[i].conf);

		w_boot_all(w, 3);
		for (unsigned from = 1; from <= 2; from++) {
			const char *svc = from == 1 ? "service:a" : "service:b";
			const Hawser__RgFate *fate = w_request(w, "loss", from, false)->fates[0];
			const bool moves = rows[i].moves[from - 1];

			w_expect(w, svc, RG_STARTED, from);
			assert_int_equal(fate->to, moves ? 3 - from : 0);
			assert_false(fate->expected);
			assert_true(moves || strstr(fate->why, "has another file system on /srv"));
			assert_int_equal(dry(w, 1, "relocate", svc, 3 - from)->code, moves ? RG_ESUCCESS : RG_ERELO);
		}
		assert_int_equal(w_result(w, w_op(w, 1, "disable", "service:b", 0)), RG_ESUCCESS);
		assert_int_equal(w_request(w, "loss", 1, false)->fates[0]->to, 2);
		w_free(w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_move_takes_along_what_depends_on_it),
		cmocka_unit_test(a_refused_definition_keeps_the_service_where_it_is),
		cmocka_unit_test(a_mount_that_the_service_took_over_ends_with_its_stop),
		cmocka_unit_test(a_drain_moves_a_service_that_is_just_starting_there),
		cmocka_unit_test(a_primary_fails_back_to_a_copy_that_starts),
		cmocka_unit_test(what_is_refused_is_refused_with_the_same_reason),
		cmocka_unit_test(a_lost_node_keeps_services_from_starting),
		cmocka_unit_test(locks_move_nothing_and_unlocking_starts_what_waits),
		cmocka_unit_test(only_what_can_migrate_migrates),
		cmocka_unit_test(the_end_of_maintenance_mode_is_predicted),
		cmocka_unit_test(another_services_mount_is_foreseen),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
