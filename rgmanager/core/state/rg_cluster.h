/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The replicated state: what every member holds alike, and the questions that can be asked of it. It has no clock, no
 * output and no identity of a node, so whatever is computed from it alone is the same on all members.
 */
#ifndef RG_CLUSTER_H
#define RG_CLUSTER_H

#include "rg_feature.h"
#include "rg_ledger.h"
#include "rg_life.h"
#include "rg_rm.h"

/* Copies a field between the state and its protobuf form. One list of names serves both directions. */
#define RG_COPY_FIELD(name) dst->name = src->name
/* The same for a struct rg_ids. */
#define RG_SAVE_SET(name) dst->name = (uint32_t *)src->name.id, dst->n_##name = src->name.n
#define RG_LOAD_SET(name) dst->name = rg_ids_of(src->name, src->n_##name)

#define RG_MAX_NODES CLU_MAX_NODES
#define RG_LOOK_AT_ALL (UINT64_C(1) << 63) /* in rg_svc.look, with rg_cluster.survey: not only at guests */
#define RG_WHY_MAX 600
#define RG_REASON_MAX 200 /* bytes of an operator's reason */

enum rg_verb {
	RG_V_NONE,
	RG_V_ENABLE,
	RG_V_DISABLE,
	RG_V_STOP,
	RG_V_RELOCATE,
	RG_V_RESTART,
	RG_V_MIGRATE,
	RG_V_FREEZE,
	RG_V_UNFREEZE,
	RG_V_CONVALESCE,
	RG_V_LOCK,
	RG_V_UNLOCK,
	RG_V_DRAIN,
	RG_V_UNDRAIN,
	RG_V_FAILBACK,
	RG_V_ACCEPT_LOSS,
	RG_V_DROP_STANDBYS,
	RG_NVERBS
};

/* What follows when the present stop (or recovery) has ended. */
enum rg_want {
	RG_W_STOPPED,
	RG_W_DISABLED,
	RG_W_RESTART,
	RG_W_RELOCATE,
	RG_W_RECOVER,
	RG_W_FRESH,
	RG_W_REMOVE,
	RG_W_LATER,
	RG_NWANTS
};

/* rg_maintenance.c explains the phases. */
enum rg_maintenance {
	RG_MAINT_OFF,
	RG_MAINT_ON,
	RG_MAINT_SURVEY,
	RG_MAINT_TAKEOVER,
	RG_NMAINT
};

struct rg_ids {
	unsigned n;
	uint32_t id[RG_MAX_NODES];
};

struct rg_node {
	uint32_t nodeid;
	bool present; /* group member */
	bool ready; /* has stopped everything once, and takes part ... */
	bool leaving; /* ... until it ends: rg_takes_part() */
	unsigned quorum; /* 0 has not said, 1 no, 2 yes */
	bool confirmed; /* has said yes since it joined */
	bool lost;
	enum clu_left lost_how;
	bool fenced_here; /* fenced while it was still a member */
	bool left_behind; /* its rgmanager ended in order, and frozen services of it run on there */
	bool told; /* has said what its disk knows (RG_M_LEFT) */
	uint64_t fence_seq; /* of its newest fencing that was delivered here */
	bool drained; /* no service is to run there (rg_drain.c) */
	bool failing; /* it fails its health check (rg_probe.h) */
	bool wavering; /* its last result contradicts that verdict, or its first is due */
	bool answers; /* it makes preflight checks, so planned starts wait for it (rg_answers.c) */
	bool checked; /* its answers are for the cluster.conf in force ... */
	uint64_t round; /* ... and from a check that began after this round */
	bool surveyed; /* COMPAT: it has answered for all services at once (rg_v7_survey.c) */
	bool known_off; /* in maintenance mode: it was fenced, and has not joined since */
	unsigned active, exclusive; /* services that are active there (rg_recount) */
	struct rg_ids unlisted; /* hashes of resources that it has left active, and that cluster.conf has lost since */
};

/* Why a node cannot run a service: the agent that it lacks, or the error of its last start. */
struct rg_lack {
	uint32_t nodeid;
	bool optional; /* the rest of the service can run without that agent */
	char why[RG_WHY_MAX];
};

/* Slots for the names in a hard depend= and a hard with=. Each list is filled from its first slot on. */
enum rg_need { RG_NEED_DEPEND,
	RG_NEED_WITH = CLU_MAX_RELATED,
	RG_NNEEDS = 2 * CLU_MAX_RELATED };

struct rg_decided {
	bool on;
	uint64_t stamp; /* rg_decision.stamp at its last change; 0: there never was one */
	uint64_t when_us;
	char who[96]; /* "": not known, or a recovery policy */
	char reason[RG_REASON_MAX + 1];
};

/* Whether a service is to stay disabled or frozen (rg_decision.c). */
struct rg_decision {
	uint64_t stamp; /* grows with each change; 0: there never was one */
	struct rg_decided disabled, frozen;
};

/* What every step looks at comes first, for all services: with thousands of them the processor's cache is what counts. */
struct rg_svc {
	char name[RG_NAME_MAX]; /* first: rg_svc_find */
	const struct rg_policy *policy; /* of the document in force; NULL: not in it */
	struct rg_local *local; /* this node's own record; opaque here and in placement */
	struct rg_sync *sync; /* rg_sync.h; NULL: it is not the primary role of a replicated service */
	uint64_t look; /* the number under which nodes answer for its unchecked entries; 0: none */
	uint64_t txn; /* grows with every transition */
	uint32_t flags;
	bool gone; /* not in cluster.conf any more */
	enum rg_state state;
	uint32_t owner, last_owner;
	uint32_t restarts;
	uint64_t transition_us; /* 0 = none ever: fresh */
	enum rg_want want;
	uint32_t target; /* where a relocation shall go, 0 = anywhere */
	uint32_t moving; /* where a migration takes it whose end is not known: it may be active there; 0 = none */
	uint32_t home; /* RELOCATE: where it came from: the last resort */
	uint32_t req_node, req_asked; /* who asked; the node that clusvcadm named */
	uint64_t req_ticket;
	enum rg_verb req_verb;
	bool armed; /* stopped, and to be considered for a start */
	bool lenient; /* STOPPING: an error of this stop is only worth a warning */
	bool noted; /* known from disks only */
	struct rg_lack *lacks; /* nodes that cannot run it */
	unsigned n_lacks;
	struct rg_obstacle *obstacles; /* rg_answer.h */
	unsigned n_obstacles;
	bool gains; /* an update adds a resource that it may not have started yet */
	bool req_force; /* the request under way has --force */
	bool deferred; /* its owner keeps a former definition until rg_frozen_user() is unfrozen */
	bool restarting; /* an update restarts resources in place. It is shown as starting; nothing is decided by this */
	uint32_t hides_data; /* the node where an update adds a mount over data in use; 0: none. Only an enable starts it again */
	bool planned; /* nothing of it starts before all members have answered anew */
	uint64_t round; /* of answers that it waits for; 0: none */
	bool keeps_node; /* it may start on last_owner although a node is lost (rg_in_place.c) */
	bool ran_complete; /* it has run with all its resources, and never starts with fewer */
	uint32_t failures; /* checks that have failed with no stable run in between (rg_pause.c) */
	bool paused; /* RECOVERING: its start waits for the end of a pause */
	uint32_t fence_at; /* it is recovered when this node is fenced (rg_stop_failure.c); 0: by no fencing */
	bool fence_due; /* ... and fenced is asked to do that */
	struct rg_holdings holdings; /* its part of the ledger */
	/* seldom read */
	struct rg_lack *start_failures; /* by node */
	unsigned n_start_failures;
	struct rg_ids tried;
	struct rg_ids init_wait; /* members that have not stopped it once yet */
	struct rg_ids late; /* nodes that got ready while it could not be moved: asked again when it can */
	bool was_unmanaged; /* an operator may have mounted its disks since its last start */
	char needed[RG_NNEEDS][RG_NAME_MAX]; /* by an earlier cluster.conf, since its start; "": nothing */
	uint64_t disk_since; /* the last update that gave it a disk; 0: none did */
	struct rg_decision decision;
	char why[RG_WHY_MAX];
};

struct rg_cluster {
	uint64_t version; /* of the configuration in force, 0 = none */
	struct rg_rm *rm;
	struct rg_node nodes[RG_MAX_NODES];
	unsigned n_nodes;
	struct rg_svc **svcs;
	unsigned n_svcs, room_svcs;
	void *by_name; /* of them, for tfind(3) */
	struct rg_entries claims; /* the rest of the ledger */
	uint64_t view_no;
	uint64_t drains; /* so often have the drained nodes or a service's hides_data changed; it orders the ledger files */
	bool quorate; /* the last that was said; see rg_may_start */
	bool locked, go;
	uint32_t required_version; /* of the protocol: rm is read for it, and older members cannot follow; 0: any */
	uint64_t looks; /* number of the last one for a guest */
	uint64_t round; /* the last one for which answers were asked */
	enum rg_maintenance maintenance;
	uint64_t survey; /* grows whenever the phase RG_MAINT_SURVEY begins anew */
	uint32_t group_version; /* of the protocol; rules ask rg_has() */
};

bool rg_has(const struct rg_cluster *c, enum rg_feature f); /* do all members have this rule? */
bool rg_is_paused(const struct rg_cluster *c, const struct rg_svc *s); /* before its restart */
bool rg_is_to_be_fenced(const struct rg_cluster *c, uint32_t nodeid); /* for a stop that has failed there */
bool rg_runs_frozen_service(const struct rg_cluster *c, uint32_t nodeid);
const char *rg_cluster_node_name(const struct rg_cluster *c, uint32_t nodeid);
struct rg_node *rg_node_find(const struct rg_cluster *c, uint32_t nodeid);
bool rg_is_member(const struct rg_cluster *c, uint32_t nodeid);
bool rg_has_member(const struct rg_cluster *c, uint32_t except);
bool rg_takes_part(const struct rg_node *n); /* services may run there */
bool rg_is_drained(const struct rg_cluster *c, uint32_t nodeid);
bool rg_any_lost(const struct rg_cluster *c);
bool rg_switched_off(const struct rg_cluster *c); /* <rm disabled="1">: no service runs */
bool rg_quorum_is_confirmed(const struct rg_cluster *c); /* by a member, in this view */
bool rg_may_start(const struct rg_cluster *c); /* quorum confirmed in this view, nobody unfenced, not locked */

/* Maintenance mode (rg_phase.c) */
const char *rg_maintenance_name(enum rg_maintenance phase);
bool rg_maintenance_asked(const struct rg_cluster *c); /* by cluster.conf */
bool rg_hands_off(const struct rg_cluster *c); /* no member makes its first stops, or gets ready */
bool rg_maintenance_misses(const struct rg_cluster *c, const struct rg_node *n); /* services may run there unseen */
bool rg_survey_may_run(const struct rg_cluster *c); /* no node is missed, and no service is on its way */
void rg_survey_invalidate(struct rg_cluster *c); /* what the members have seen no longer counts */
const struct rg_node *rg_maintenance_laggard(const struct rg_cluster *c); /* a member that the phase waits for; NULL: none */
bool rg_maintenance_is_steady(const struct rg_cluster *c); /* it is on, and no service is on its way */
void rg_maintenance_text(const struct rg_cluster *c, const struct rg_ids *up, struct clu_buf *ret); /* nothing when it is off */

struct rg_svc *rg_svc_find(const struct rg_cluster *c, const char *name);
struct rg_svc *rg_svc_find_at(const struct rg_cluster *c, const char *name, unsigned likely); /* tries that index first */
/* Removed from cluster.conf, and active nowhere. One that could not be stopped is remembered: it may come back. */
bool rg_svc_is_over(const struct rg_svc *s);
/* Neither active nor failed. */
static inline bool rg_is_at_rest(const struct rg_svc *s)
{
	return !rg_state_active(s->state) && s->state != RG_FAILED;
}

/* Failed, or on its way from there to disabled. */
static inline bool rg_is_failed(const struct rg_svc *s)
{
	return s->state == RG_FAILED || (s->state == RG_STOPPING && rg_ledger_first(s, RG_UNATTENDED, 0));
}
/* Frozen, and not on its way: it is left running also where rgmanager ends in order. */
static inline bool rg_is_left_alone(const struct rg_svc *s)
{
	return s->flags & RG_FLAG_FROZEN && s->state == RG_STARTED;
}

/* A node that is still to look for the service's guest; 0: none. */
static inline uint32_t rg_guest_unchecked_on(const struct rg_svc *s)
{
	return s->look && !(s->look & RG_LOOK_AT_ALL) ? rg_ledger_first(s, 1u << RG_UNCHECKED, 0) : 0;
}

struct rg_lack *rg_lack_find(struct rg_lack *list, unsigned n, uint32_t nodeid);
const char *rg_lack_at(const struct rg_svc *s, uint32_t nodeid); /* NULL: that node has all its agents */
const char *rg_start_failure_at(const struct rg_svc *s, uint32_t nodeid); /* NULL: its last start there did not fail */

bool rg_ids_has(const struct rg_ids *s, uint32_t id);
void rg_ids_add(struct rg_ids *s, uint32_t id);
struct rg_ids rg_ids_of(const uint32_t *list, size_t n);
void rg_ids_del(struct rg_ids *s, uint32_t id);

static inline bool rg_may_be_active_on(const struct rg_svc *s, uint32_t nodeid)
{
	return (rg_state_active(s->state) && s->owner == nodeid) || s->moving == nodeid ||
	       rg_ledger_has(s, nodeid, RG_UNATTENDED);
}

#endif
