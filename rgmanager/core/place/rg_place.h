/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Placement: from the replicated state to a node and the reasons for it. Nothing here changes state or sees what one node
 * alone knows. Starts, "clusvcadm --why" and dry runs all use these functions.
 */
#ifndef RG_PLACE_H
#define RG_PLACE_H

#include "clu_remedy.h"
#include "rg_answer.h"
#include "rg_cluster.h"
#include "rg_domain.h"
#include "rg_sync.h"
#include "rgmanager.pb-c.h"

/* Where it would be placed now (0: nowhere) and why; why_not names the nodes that do not fit. Both may be NULL. */
uint32_t rg_choose(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why, struct clu_buf *why_not);
/* All nodes as rg_choose() sees them, with the reasons of those that do not fit; RG_MAX_NODES of them at most. */
unsigned rg_places(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *ret);
/* The same, as rg_place() takes them. */
unsigned rg_fill_places(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places);
enum rg_rating rg_rate(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, enum rg_why_not *why);
bool rg_depend_met(const struct rg_cluster *c, const struct rg_svc *s);
/* Does the start of s need other, directly or through others? */
bool rg_relies_on(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_svc *other);
const char *rg_missing_dependency(const struct rg_cluster *c, const struct rg_svc *s); /* the first one; NULL: none */
bool rg_is_wanted(const struct rg_svc *s); /* it runs, or will run again by itself */
bool rg_target_fits(const struct rg_cluster *c, const struct rg_svc *s); /* its next start goes to s->target */
uint32_t rg_next_node(const struct rg_cluster *c, const struct rg_svc *s); /* that one, or the best; 0: none */
/* The services that have to leave the node before s starts there, by apart= and by demand=. From *at = 0 until NULL. */
struct rg_svc *rg_next_in_the_way(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, unsigned *at);
struct rg_svc *rg_next_taking_room(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, unsigned *at);
bool rg_has_standby(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid); /* another node could run it */
/* Why no other node would run the service if this one were fenced; NULL: one would. */
const char *rg_why_no_standby(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);
/* Its node is drained, and no other one can run it (why_not). */
bool rg_drain_holds(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why_not);

/* Appends the command that gives a node to a service that has none. false: no command is known. */
bool rg_placement_remedy(const struct rg_cluster *c, const struct rg_svc *s, struct clu_remedy *ret);
void rg_place_why_not(const struct rg_svc *s, const struct rg_place *q, struct clu_buf *ret); /* "is leaving" */

/* Its start on that node waits for another service, which is appended to what. what may be NULL. */
bool rg_start_waits(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct clu_buf *what);
bool rg_is_spare(const struct rg_cluster *c, const struct rg_svc *s); /* stopped, and no rule wants it to run */
/* May that node run its agents at all? Elsewhere they would act on the resources of another service. */
bool rg_belongs_on(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);
uint32_t rg_last_place(const struct rg_cluster *c, const struct rg_svc *s); /* where its stop is run again; 0: not known */

/* Of a started service. Each appends its reason. */
bool rg_relation_stops(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why); /* for rg_must_stop() */
bool rg_inherits_base(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why); /* likewise */

/* Even with nowhere to go. Inline, since every evaluation asks this of every service, and most are related to no other. */
static inline bool rg_must_stop(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	return s->policy &&
	       ((s->policy->related && rg_relation_stops(c, s, why)) || (c->claims.n && rg_inherits_base(c, s, why)));
}

bool rg_should_move(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why); /* once another node fits */
bool rg_stays_back(const struct rg_cluster *c, const struct rg_svc *s, uint32_t better, struct clu_buf *why); /* by nofailback */
/* A service that must run with it can do so on that node, and not on its owner. */
bool rg_helps_follower(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct clu_buf *why);
/* The best node that fits and that its failover domain prefers to its owner, in spite of nofailback; 0: none. why may be NULL. */
uint32_t rg_better_node(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why);

/* By cluster.conf alone (rg_inherit.c) */
bool rg_may_inherit(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);
bool rg_ends_with_node(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid); /* it is not meant to fail over */

/* Names and commands (rg_names.c) */
struct rg_targets {
	struct rg_svc *svc[RG_MAX_NODES];
	unsigned n;
	bool is_pool; /* placement chooses which of them run, so each can be enabled without a place */
	uint32_t preferred; /* of a pool: the node that the command singles out; 0: none */
	const char *invalid; /* why the command makes no sense for them; NULL: it does */
};

/* The services that a command is for. nodeid: the node that it names, or 0. false: there is no such service. */
bool rg_resolve(const struct rg_cluster *c, const char *name, enum rg_verb verb, uint32_t nodeid, struct rg_targets *ret);
const char *rg_pool_name(const struct rg_svc *s); /* the name that it shares with others; NULL: none */
bool rg_pool(const struct rg_cluster *c, const char *name, struct rg_targets *ret); /* all that share it; false: none does */
bool rg_answers_to(const struct rg_svc *s, const char *name);
/* The service that speaks for the name, in the cluster or on one node; NULL: none. */
const struct rg_svc *rg_svc_for_name(const struct rg_cluster *c, const char *name);
struct rg_svc *rg_svc_for_node(const struct rg_cluster *c, const char *name, uint32_t nodeid);

/* What clients are told (rg_verdict.c) */
struct rg_verdict {
	bool runs, fits;
};

/* What placement says of the name on one node. rg_svc_for_name() must know the name. */
struct rg_verdict rg_verdict(const struct rg_cluster *c, const char *name, uint32_t nodeid, struct clu_buf *why);
/* The fields that rules add to the status of a service. They point into the state. */
void rg_describe(const struct rg_cluster *c, const struct rg_svc *s, Hawser__RgServiceInfo *ret);

/* Services that need each other (rg_depend.c). An iterator begins with *at = 0, and ends with NULL. */
enum rg_gain { RG_GAINS_NOTHING,
	RG_GAINS_START, /* it may be able to start now */
	RG_GAINS_NODE, /* also, the other one's node has become a place for it */
};

enum rg_gain rg_gain_from_start(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_svc *started);
/* A frozen service that cannot run without s, directly or through others; NULL: none. */
const struct rg_svc *rg_frozen_dependent(const struct rg_cluster *c, const struct rg_svc *s);
const struct rg_svc *rg_frozen_user(const struct rg_cluster *c, const struct rg_svc *s); /* s if it is frozen, else that */
/* A service that needs s, and may be active beside it because its stop has failed; NULL: none. */
const struct rg_svc *rg_failed_dependent(const struct rg_cluster *c, const struct rg_svc *s);
/* What it needs on its own node. These needs form no loop. */
const struct rg_svc *rg_next_needed_on(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, unsigned *at);
const char *rg_need(const struct rg_svc *s, enum rg_need need); /* a service that it cannot run without; "": none */
/* Does the stop of s on its owner wait for o, one of the following, on another node? */
bool rg_stops_first_elsewhere(const struct rg_cluster *c, const struct rg_svc *o, const struct rg_svc *s);
bool rg_stops_first(const struct rg_cluster *c, const struct rg_svc *o, const struct rg_svc *s); /* o needs s */
/* The services that a node must have stopped before it stops s. */
const struct rg_svc *rg_next_to_stop_first(const struct rg_cluster *c, const struct rg_svc *s, unsigned *at);

/* A service changes its form with cluster.conf or with the protocol version (rg_form.c) */
/* What rg_cluster.required_version is to be now, and the rule that asks for it. */
uint32_t rg_version_due(const struct rg_cluster *c, const char **ret_rule);
/* Of a started service: what it waits for to take its form. */
bool rg_form_waits(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *what);
/* Placement had to choose this node as an older member does, but the node must not start the service. */
bool rg_start_is_unsafe(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct clu_buf *why);
/* The services whose decisions a new one inherits. */
struct rg_svc *rg_next_forerunner(const struct rg_cluster *c, const struct rg_svc *s, unsigned *at);
bool rg_replaces(const struct rg_svc *s, const struct rg_svc *removed); /* on a node, both have the same resources */

bool rg_is_avoided(const struct rg_node *n); /* it fails its health check; n may be NULL */

/* The ledger (rg_claimed.c, rg_holders.c) */
/* S1: does an entry keep the service from starting on the node? ret gets the first one. */
bool rg_ledger_bars(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct rg_entry *ret);
void rg_entry_text(const struct rg_cluster *c, const struct rg_entry *e, struct clu_buf *ret); /* what is waited for */
/* A service that shares a resource with it speaks against the node: for a move by a rule, and for one by a command. */
bool rg_is_held_back(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);
bool rg_moves_alone_in_vain(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);
bool rg_waits_for_holder(const struct rg_cluster *c, const struct rg_svc *s); /* it gets a node when such a service stops */
/* A service that is not started, and without which s cannot start; NULL: none. */
const struct rg_svc *rg_awaited_service(const struct rg_cluster *c, const struct rg_svc *s);
/* A claim on a resource of the service that keeps it from starting that on the node; NULL: none. */
const struct rg_entry *rg_claim_against(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);
/* The claim that an operator must end before e can end: e itself, or one that its holder waits for. NULL: none. */
const struct rg_entry *rg_lasting_claim(const struct rg_cluster *c, const struct rg_entry *e);
bool rg_claims_deadlock(const struct rg_cluster *c, const struct rg_svc *s); /* started services wait in a circle with it */
bool rg_is_pinned(const struct rg_cluster *c, const struct rg_svc *s); /* no rule moves it: that would do harm */
const char *rg_refusal(const struct rg_svc *s); /* why a started service keeps its former definition; NULL: it does not */

/* Replicated services (rg_promotable.c). s is the primary role. A fault is the words after a node's name; NULL: there is none. */
struct rg_svc *rg_primary_service(const struct rg_cluster *c, const struct rg_svc *replica); /* or of itself; NULL: none */
struct rg_svc *rg_replica_service(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid); /* NULL: none */
/* An absent node that an operator may have named as the primary before this group formed; 0: none. */
uint32_t rg_unheard_copy(const struct rg_cluster *c, const struct rg_sync *y);
uint64_t rg_replica_txn(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid); /* 0: it is not started */
bool rg_counts_as_frozen(const struct rg_cluster *c, const struct rg_svc *s); /* any service; a replica also by its primary */
const char *rg_data_fault(const struct rg_sync *y, uint32_t nodeid); /* not even an operator can have it promoted */
const char *rg_promotion_fault(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);
const char *rg_candidate_fault(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid); /* that, or its disk */
const char *rg_copy_excludes(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid); /* why; NULL: it does not */
/* What becomes of a replicated service if its primary's node leaves now. */
enum rg_succession {
	RG_SUCCESSION_SETTLED, /* a standby is in sync, or no other member with a copy stays */
	RG_SUCCESSION_FAILS, /* no standby is in sync ... */
	RG_SUCCESSION_PENDING, /* ... but one starts or catches up */
};
enum rg_succession rg_succession_of(const struct rg_cluster *c, const struct rg_svc *s);
bool rg_election_waits(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *what, struct clu_remedy *remedy);

/* The nodes' answers, for a started service (rg_able.c) */
const struct rg_obstacle *rg_move_obstacle(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid); /* or NULL */
/* One of the nodes that it could move to, if it is expected to fail on all of them; else 0. */
uint32_t rg_only_failing_node(const struct rg_cluster *c, const struct rg_svc *s);

/* Missing agents */
bool rg_lacked_everywhere(const struct rg_cluster *c, const struct rg_svc *s); /* no member can run it for want of agents */
/* Is there a candidate, other than this node, that may have all agents? */
bool rg_other_may_be_complete(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid);

/* Exclusive ranks (rg_rank.c) */
struct rg_svc *rg_outranked(const struct rg_cluster *c, const struct rg_svc *s); /* whose node it may take; NULL: nobody's */
unsigned rg_next_rank(const struct rg_cluster *c, unsigned after); /* that a service has; 0: none, or ranks play no part */

#endif
