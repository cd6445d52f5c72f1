/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The action position. */
#include "config.h"

#include "pga.h"

#define ANSWER_S 4
#define STALL_MS 2000
#define RESTART_S 2

/* A long statement may just have reached its commit, so a wait counts only if it lasts. */
static bool observe_waits(struct pga_session *s, struct pga_primary *seen)
{
	const struct pga_primary before = *seen;

	s->deadline += STALL_MS;
	s->pauses = 50;
	for (uint64_t end = pga_now() + STALL_MS; seen->waiting && pga_now() < end;)
		if (!pga_pause(s) || !pga_observe_primary(s, seen))
			return false;
	pga_mark_stalled(&before, seen);
	return true;
}

static void print_standbys(const struct pga_policy *p, const struct pga_primary *seen)
{
	for (unsigned i = 0; i < p->peers.n; i++) {
		const struct pga_sender *sender = &seen->sender[i];
		uint64_t lag = seen->flushed > sender->flushed ? seen->flushed - sender->flushed : 0;

		if (pga_peer_replicates(p, seen, i))
			printf("standby: %s %" PRIu64 "\n", p->peers.name[i], lag);
		else if (sender->namesake)
			pga_warn("another receiver of WAL calls itself %s, and could acknowledge commits: stop or rename it (see pg_stat_replication)",
				p->peers.name[i]);
	}
	if (seen->waiting)
		pga_warn("%u commits wait for a standby's confirmation (synchronous_standby_names is %.60s): check the standbys and their links",
			seen->waiting, seen->awaited);
}

/* A primary that cannot commit lists nothing. Its standbys then stay in the record, and can take over. */
static bool primary_position(struct pga_session *s, uint64_t system)
{
	struct pga *a = s->agent;
	struct pga_primary seen;

	if (!pga_observe_primary(s, &seen) || !pga_prove_commit(s) || !observe_waits(s, &seen))
		return pga_fail(a, "the primary does not commit: %s", a->why);
	if (pga_is_unguarded(&a->policy, seen.awaited))
		return pga_fail(a, "synchronous_standby_names was cleared by hand or changed, and is set again");
	printf("copy: %" PRId64 " %" PRIu64 "\nrole: primary\n", (int64_t)system, seen.flushed);
	print_standbys(&a->policy, &seen);
	return true;
}

static bool standby_position(struct pga_session *s, uint64_t system)
{
	uint64_t offset;

	if (!pga_observe_standby(s, &offset))
		return false;
	printf("copy: %" PRId64 " %" PRIu64 "\n", (int64_t)system, offset);
	return true;
}

static bool server_position(struct pga_session *s)
{
	bool is_primary;

	if (!pga_ask(s, "SELECT pg_is_in_recovery(), system_identifier FROM pg_control_system()"))
		return false;
	is_primary = !pga_is_true(s, 0, 0);
	if (!(is_primary ? primary_position : standby_position)(s, pga_number(s, 0, 1)))
		return false;
	if (pga_is_restored(s->agent))
		puts("restored: yes");
	pga_clone_progress(s->agent);
	pga_review(s, is_primary);
	return true;
}

bool pga_position(struct pga *a)
{
	PGA_SESSION(s);

	/* This takes the copy out of the record, so the new primary's commits do not wait for an archive. */
	if (!pga_await_restart(a, RESTART_S) && pga_has_flag(a, "demoted")) {
		puts("copy: unsafe");
		pga_warn("the former primary still archives its last WAL, and then returns as a standby");
		return true;
	}
	if (!pga_await_restart(a, RESTART_S + 1))
		return false;
	if (pga_has_database(a) && pga_connect(a, &s, ANSWER_S))
		return server_position(&s);
	if (pga_has_database(a) && !pga_job_runs(a, PGA_SERVER_LANE, NULL))
		return pga_fail(a, "the position is unknown: %s", a->why);
	puts("copy: empty");
	pga_clone_progress(a);
	return true;
}
