/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Inside of rgmanager's core; only rg_*.c and their tests include this. */
#ifndef RG_PRIV_H
#define RG_PRIV_H

#include "clu_lost.h"
#include "clu_out.h"
#include "fenced.pb-c.h"
#include "rg_core.h"
#include "rg_delta.h"
#include "rg_place.h"
#include "rg_proto.h"
#include "rg_rm.h"
#include "rg_route.h"
#include "rg_tree.h"
#include "rg_uptime.h"
#include "rgmanager.pb-c.h"

#define RG_MAX_TICKETS 256
#define RG_WHY_NO_AUTOSTART "autostart is off"
#define RG_WHY_MAINTENANCE "the cluster is in maintenance mode; clustat tells how that ends"
#define RG_OP_BOUND_MS 600000u /* a request that takes longer is answered "try again" */
#define RG_WAIT_MS 1000u /* a `wait` is answered within this time */
#define RG_SETTLE_MS 5000u /* at cluster start: how long members that are not ready yet are waited for */
#define RG_KEEP_MS 10000u /* at its end: how long an rgmanager waits for the others' disks */
#define RG_ASK_FENCE_MS 15000u /* a lost node that fenced does not deal with: ask it to */

enum rg_msg_kind {
	RG_M_CONF, /* a committed cluster.conf */
	RG_M_READY, /* the sender has stopped everything once and takes part */
	RG_M_QUORUM, /* quorate or not, for the view with this number */
	RG_M_FENCED, /* what fenced says about a node */
	RG_M_OP, /* an admin request */
	RG_M_RESULT, /* an operation of the owner has ended (code: enum rg_outcome) */
	RG_M_LEAVING, /* the sender shuts down */
	RG_M_GO, /* do not wait longer for members that are not ready */
	RG_M_INITED, /* the sender has stopped a newly configured service once, or could not (failed) */
	RG_M_LEFT, /* what the sender's disk says that others have left running (rg_left.c) */
	RG_M_KEPT, /* what this node leaves running stands on the sender's disk */
	RG_M_LACKS, /* services that the sender cannot run for want of an agent (rg_lack.c) */
	RG_M_ALIVE, /* the sender's loop goes round (rg_alive.c) */
	RG_M_SEARCH, /* whether a guest runs on the sender (code: enum rg_search_answer) */
	RG_M_FAILBACK, /* by the owner's clock the failback window of a service is open (rg_failback.c) */
	RG_M_HEALTH, /* the sender has become unhealthy (code 1) or healthy (rg_health.c) */
	RG_M_RETRY, /* a link is back that the sender lacked when it failed to start the service (rg_retry.c) */
	RG_M_SURVEY, /* which services run whole on the sender (rg_survey.c) */
	RG_NMSGS
};

enum rg_search_answer { RG_SEARCH_ABSENT,
	RG_SEARCH_FOUND,
	RG_SEARCH_UNKNOWN };

enum rg_outcome {
	RG_O_STARTED,
	RG_O_START_FAILED,
	RG_O_STOPPED,
	RG_O_STOP_FAILED,
	RG_O_CHECK_FAILED,
	RG_O_PARTIAL,
	RG_O_WHOLE,
	RG_O_CONF_RESTART,
	RG_O_MIGRATED,
	RG_O_MIGRATE_FAILED,
	RG_O_RUN_REFUSED,
	RG_NOUTCOMES
};

/*
 * A change of a service's state, kept for whoever asks why it is where it is. The time of day is for people; how long a
 * stage took is told from this node's own clock, which nobody sets.
 */
struct rg_move {
	uint64_t when_us;
	int64_t when_ms;
	uint32_t marked_ms; /* so much later + 1 the lost node was known to be off, or the service answered; 0: not yet */
	enum rg_state from, to;
	uint32_t from_node, node; /* where it was and is active; 0 = nowhere */
	bool goes_on; /* stopped in order to be started again */
	char why[RG_WHY_MAX];
};

#define RG_MAX_MOVES 12
#define RG_MAX_TOLD_MOVES 512 /* of all services, for a member that joins */
#define RG_MAX_TRIPS 100 /* in one answer */

enum rg_op_kind { RG_OP_NONE,
	RG_OP_START,
	RG_OP_STOP,
	RG_OP_CHECK,
	RG_OP_DELTA,
	RG_OP_SUBTREE,
	RG_OP_MIGRATE,
	RG_OP_CONVALESCE,
	RG_OP_LOOK,
	RG_OP_FIND, /* in place of the first stop: does the guest run here? */
	RG_OP_SEARCH, /* the same question, for rg_search.c; txn is the number of the search */
};

/* One operation on this node's agents: a list of steps, one program at a time. */
struct rg_op {
	enum rg_op_kind kind;
	uint64_t txn; /* of the transition that asked for it; 0 = nobody waits for the result */
	struct rg_plan plan;
	unsigned at;
	uint64_t child; /* id of the program that runs, 0 = none */
	uint64_t ran_ms; /* since then */
	bool waits; /* its next program waits for its turn (rg_slots.c) ... */
	uint64_t again_ms; /* ... and not before this time */
	bool abort; /* ended at the next end of a program */
	bool first_stop; /* the stop before taking part */
	bool swapped; /* DELTA: the stops are done, and the new tree is the one that runs */
	bool failed;
	bool found; /* SEARCH; LOOK: a check has passed, or timed out */
	uint64_t survey; /* LOOK: the survey that it belongs to; 0: none */
	bool recovering; /* CHECK: the program that runs is `recover` */
	unsigned n_down; /* DELTA, SUBTREE: so many steps are stops */
	char why[RG_WHY_MAX];
	struct clu_child_end agent_end; /* of a stop whose cgroup is being emptied; `child` is the id of that request */
	char agent_words[RG_WHY_MAX]; /* its last line */
	char target[64]; /* MIGRATE */
	uint64_t begun_ms;
};

#define RG_MAX_TOLD_TREES 64 /* in one heartbeat */
#define RG_MAX_TOLD_RESOURCES 64 /* of one service */

/* What the node that runs a service last said of its resources (rg_resources.c). */
struct rg_heard_resources {
	uint64_t txn, at_ms;
	uint32_t tree;
	uint8_t states[RG_MAX_TOLD_RESOURCES];
};

struct rg_retry {
	uint64_t start_ms; /* when the start here began, or failed; 0: the service has been started since */
	unsigned attempts; /* that this node is still to ask for */
	uint32_t pause_ms;
	uint64_t not_before_ms;
};

/* What this node knows and does by itself about a service. */
struct rg_local {
	struct rg_inst *tree; /* by which it was started */
	bool fresh_tree; /* `next` has not been compared yet */
	bool rebuild; /* a configuration came while an operation used the trees */
	bool active; /* may be running here: from a start's begin to a stop that went well */
	bool inited; /* was stopped here once */
	bool init_failed; /* ... or that failed: it may be active here */
	bool looked_in_vain; /* whether it runs could not be told: it is stopped */
	bool found; /* ... or it was seen to run: a guest, which goes on; until the group knows */
	bool stop_failed;
	bool excused; /* ... and an operator has disabled it with that in mind */
	bool inherited; /* frozen, runs on from this daemon's former life */
	bool look; /* ... perhaps: it is checked before anything is stopped */
	uint64_t surveyed; /* number of the last survey for which it was checked here ... */
	bool runs_whole, in_doubt; /* ... and the result */
	uint32_t unstopped_at; /* a member that holds the end of maintenance mode up, since its stop fails; for people */
	bool last_try; /* this node shuts down, and has begun to stop it once more */
	uint64_t done_txn; /* the result of this transition's operation has been sent */
	uint64_t failed_txn; /* all were told that it failed: nothing more is done about it here */
	struct rg_inst *next; /* of the configuration in force, when that is another */
	struct rg_op op;
	uint64_t answered_txn, answered_ms; /* a check of this transition went well, the first at this time */
	bool answered_due; /* the others have not been told */
	struct rg_move *moves; /* the newest last, RG_MAX_MOVES of them; NULL: none yet */
	unsigned n_moves;
	struct rg_uptime uptime;
	struct rg_heard_resources heard;
	struct rg_window restarts;
	struct rg_retry retry;
	uint64_t failback_window; /* number of the window in which this node last asked for a failback */
	uint64_t search_done, search_again_ms; /* the last search that this node has answered; when it answers again */
	char search_fault[RG_WHY_MAX]; /* why a member cannot answer the present one */
	struct {
		uint32_t nodeid, ran_ms, limit_ms;
		uint64_t heard_ms;
		char what[112];
	} slow; /* as its node said; rg_slow.c */
	char fault[RG_WHY_MAX]; /* of cluster.conf, for which a part of the tree (or all of it) is left out */
	char lack[RG_WHY_MAX]; /* an agent that is missing here, "" when none is ... */
	char lack_said[RG_WHY_MAX]; /* ... as the group knows it */
	unsigned n_lacking; /* resources whose agents are missing here */
	bool lack_optional; /* the rest can run without them */
	unsigned runs_without; /* n_lacking at its start here */
};

struct rg_ticket {
	uint64_t ticket, client; /* client: waits for an answer right now, 0 = none */
	uint64_t deadline_ms, wait_until_ms;
	char svc[RG_NAME_MAX];
	bool done;
	bool decides; /* the operation changes the record of rg_decision.c */
	bool storing; /* it has succeeded, and the answer waits for the state file */
	int code;
	uint32_t owner;
	char why[RG_WHY_MAX];
};

struct rg_stats {
	uint64_t stale_results, ignored, bad_messages;
};

/* The note on this node's disk (rg_left.c): `text` is what it shall hold. Generations: 0 is what was found there. */
struct rg_keeper {
	struct clu_buf text;
	bool any; /* text names a service */
	uint64_t drains; /* text knows the drained nodes as of this change */
	bool said; /* told the group what it held before */
	bool storing;
	uint64_t gen, storing_gen, stored_gen, store_id;
	uint64_t retry_ms; /* after a write that failed; 0: none has */
	unsigned failures;
};

/* This member's copy of all decisions, as a packed RgDecisions. */
struct rg_decisions {
	struct clu_buf copy;
	struct clu_buf on_disk; /* what the file holds, or is about to */
	bool from_disk; /* the copy is that of an earlier process */
	bool stale; /* the records may have changed */
	bool unstored, storing;
	uint64_t retry_ms; /* after a write that failed; 0: none has */
};

struct rg_record {
	struct clu_buf former; /* from the file, or from before a snapshot; empty: it has been merged */
	uint64_t count_ms; /* when the times are counted next */
	uint64_t changed_ms; /* the last transition that the file lacks; 0: none */
	uint64_t stored_ms;
	uint64_t flush_by_ms; /* the daemon ends, and waits so long for the last write; 0: it does not end */
	bool storing, flushing;
};

/* Events whose programs have not run yet; the first is worked off. */
#define RG_MAX_EVENTS (2u * RG_MAX_SERVICES) /* the loss of one node may be as many as there are services */
struct rg_events {
	struct rg_event *first, *last;
	unsigned n;
	unsigned at; /* its program that runs, or is next */
	uint64_t child; /* 0: none runs */
	const char *program; /* the one that runs */
	bool full; /* was said */
};

/* What this node alone knows about another one. */
struct rg_peer {
	uint64_t ask_ms; /* when to ask fenced about it */
	bool kept_said, off_said; /* RG_M_KEPT for it; that it is off since before we came */
	bool speaks; /* has said RG_M_ALIVE since it joined: one of an earlier version does not */
	unsigned silent; /* so often has our own word come back since we heard of it */
};

struct rg_health {
	uint64_t child; /* the check that runs; 0: none */
	uint64_t due_ms;
	bool known, unhealthy; /* the verdict */
	unsigned against; /* results in a row that contradict it */
	bool sent; /* the verdict has not been delivered yet */
	char why[RG_WHY_MAX];
};

struct rg {
	struct rg_options opt;
	struct rg_cluster cluster; /* replicated; all other members are local */
	struct rg_peer peers[RG_MAX_NODES]; /* in the order of cluster.nodes */
	uint32_t self;
	bool lacks_due; /* a service's `lack` may not be what the group knows */
	bool retries_due; /* a service's retry may be */
	uint64_t look_again_ms; /* for agents that are missing here */
	char self_name[256];
	uint64_t seed;
	bool admitted;
	bool corosync_gone, shutdown, leave_asked, exiting;
	bool quorum_known, local_quorate;
	struct clu_ring quorum_ring;
	struct clu_ring view_ring; /* the newest that we have heard of */
	struct rg_ids up; /* nodes that corosync knows as up */
	struct rg_ids quorum_waits; /* lost nodes that the quorum service has not dropped yet */
	struct clu_ring loss_ring;
	uint64_t said_quorum_view; /* view_no + 1 for which we have spoken */
	bool said_quorate;
	struct clu_conf *conf; /* newest committed one that we know */
	uint64_t conf_sent, conf_ms; /* conf_ms: when it came */
	bool ready_sent, init_done;
	uint64_t survey_sent, stop_again_ms;
	struct clu_lost tracker;
	Hawser__FencedNews *fence; /* newest word */
	const char *told_wait; /* why this node does not take part yet, as it was noted */
	uint64_t go_since_ms;
	struct rg_keeper left;
	struct rg_decisions decisions;
	struct rg_record record;
	bool dry_run; /* this is the copy of rg_dry.c */
	struct rg_ids kept; /* members whose disks hold what we leave running */
	uint64_t keep_by_ms; /* 0: nobody is waited for yet */
	bool stop_asked; /* nobody wrote it down: told all that it is stopped */
	uint64_t next_child, next_ticket;
	uint64_t prefetch_child; /* 0: none runs */
	unsigned inits; /* services that are being stopped once */
	bool waits; /* an operation waits for its turn */
	uint64_t alive_ms; /* when RG_M_ALIVE is due */
	bool alive_under_way;
	struct rg_ticket tickets[RG_MAX_TICKETS];
	unsigned n_tickets;
	bool notice_due; /* the status was read since subscribers were last notified */
	struct rg_events events;
	struct rg_health health;
	struct rg_stats stats;
	/* of the step under way */
	struct clu_out *out;
	uint64_t now_ms, wall_us;
	int error;
};

/* rg_core.c */
struct rg_peer *rg_peer(const struct rg *rg, const struct rg_node *n);
struct rg_node *rg_node_get(struct rg *rg, uint32_t nodeid); /* made if new; NULL when the table is full */
const char *rg_node_name(const struct rg *rg, uint32_t nodeid);
bool rg_is_lowest(const struct rg *rg); /* of the members: speaks for all, where one must */
void rg_send(struct rg *rg, Hawser__RgMessage *m);
void rg_note_node(struct rg *rg, enum clu_level level, const char *event, uint32_t nodeid, const char *from, const char *to,
	const char *why);

/* rg_svc.c */
struct rg_svc *rg_svc_add(struct rg *rg, const char *name);
/* Moves a service forward to an index of the list. false: the service is not at or behind that index. */
bool rg_svc_reorder(struct rg *rg, const char *name, unsigned to);
void rg_svc_drop(struct rg *rg, struct rg_svc *s);
void rg_svc_reset(struct rg_svc *s); /* all that is replicated, as of a new one; what is local stays */
/*
 * The one writer of a service's state. A node in `owner` stays owner in active states; in others
 * the old owner becomes last_owner.
 */
void rg_svc_apply(struct rg *rg, struct rg_svc *s, enum rg_life_event event, uint32_t owner, const char *fmt, ...)
	__attribute__((format(printf, 5, 6)));
void rg_svc_stop(struct rg *rg, struct rg_svc *s, enum rg_want want, const char *why);
void rg_svc_fresh(struct rg *rg, struct rg_svc *s, const char *why);
void rg_svc_unfreeze(struct rg_svc *s);
/* Ends the request that waits on the service, if there is one. */
void rg_svc_answer(struct rg *rg, struct rg_svc *s, int code, const char *why);
/* What a service waits for, and the command that ends it; false when for nothing. */
bool rg_svc_waits(struct rg *rg, const struct rg_svc *s, struct clu_buf *wait, struct clu_buf *remedy);

/* What is active on each node is counted again: services or their policies were exchanged. */
void rg_recount(struct rg *rg);
/* Every service gets its policy from the document in force. */
void rg_policies_renew(struct rg *rg);

/* rg_slow.c */
struct rg_slow_word {
	Hawser__RgSlow m, *p; /* p: &m */
};
unsigned rg_slow_here(struct rg *rg, struct rg_slow_word *room, unsigned max);
void rg_apply_slow(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);
/* Which agent a start or stop waits for, since when, and how long at most; false when for none that takes long. */
bool rg_slow_text(const struct rg *rg, const struct rg_svc *s, struct clu_buf *ret);

/* rg_eval.c */
void rg_evaluate(struct rg *rg);
void rg_arm_all(struct rg *rg);
void rg_arm_dependents(struct rg *rg, const struct rg_svc *s); /* it has started */
void rg_failback(struct rg *rg, uint32_t nodeid);
void rg_move_back(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why); /* it returns if the start there fails */
/* Where a migration may have taken it, it is stopped as well before anything else. true when that was begun. */
bool rg_svc_follow(struct rg *rg, struct rg_svc *s);
/* Next step of a service whose stop (or failed start) has ended well. */
void rg_svc_next(struct rg *rg, struct rg_svc *s);

/* rg_lack.c */
struct rg_lack_list {
	Hawser__RgLack *items, **list;
	unsigned n;
};
/* Missing agents, or failed starts. Free both arrays; false when out of memory. */
bool rg_lacks_save(const struct rg *rg, bool start_failures, struct rg_lack_list *ret);
bool rg_may_start_incomplete(const struct rg *rg, const struct rg_svc *s); /* here, where an agent is missing */
const char *rg_missing_part(const struct rg *rg, const struct rg_svc *s); /* of a started service; NULL: none */
void rg_lack_set(struct rg *rg, struct rg_svc *s, const Hawser__RgLack *lack, uint32_t nodeid);
void rg_lack_found(struct rg *rg, struct rg_svc *s, const struct rg_gaps *gaps); /* here, by reading its tree */
void rg_lacks_trim(struct rg *rg); /* to what the group's protocol version has */
void rg_lacks_resend(struct rg *rg, bool were_known);
void rg_start_failure_set(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why); /* "": it did not */
void rg_look_again(struct rg *rg);
uint64_t rg_look_deadline(const struct rg *rg);
void rg_say_lacks(struct rg *rg);
void rg_apply_lacks(struct rg *rg, const struct rg_node *n, const Hawser__RgMessage *m);

/* rg_search.c */
bool rg_search_before_start(struct rg *rg, struct rg_svc *s); /* true: the start waits for a search */
bool rg_search_after_stop(struct rg *rg, struct rg_svc *s); /* true: the end of the stop does */
void rg_search_advance(struct rg *rg, struct rg_svc *s);
void rg_search_trim(struct rg *rg); /* to what the group's protocol version has */
void rg_apply_search(struct rg *rg, const struct rg_node *n, const Hawser__RgMessage *m);
bool rg_search_waits(const struct rg *rg, const struct rg_svc *s, struct clu_buf *wait);
uint64_t rg_search_deadline(const struct rg *rg, const struct rg_svc *s); /* when this node has to check */
void rg_search_plan(struct rg_svc *s);
void rg_search_end(struct rg *rg, struct rg_svc *s);

/* rg_decision.c */
void rg_decide(struct rg *rg, struct rg_svc *s, struct rg_decided *what, bool on, const Hawser__RgMessage *m);
void rg_decision_derive(struct rg *rg, struct rg_svc *s);
bool rg_decision_holds(struct rg *rg, struct rg_svc *s); /* true: it is, or was just made, disabled or frozen */
bool rg_decision_text(const struct rg_svc *s, struct clu_buf *ret); /* true: an operator gave a reason */
void rg_decisions_trim(struct rg *rg); /* to what the group's protocol version has */
int rg_decisions_pack(const struct rg *rg, struct clu_buf *ret);
int rg_decisions_merge(struct rg *rg, const ProtobufCBinaryData *bytes, bool from_snapshot);
int rg_decisions_init(struct rg *rg, const void *data, size_t len);
void rg_decisions_say(const struct rg *rg, Hawser__RgMessage *m);
void rg_decisions_keep(struct rg *rg); /* brings the copy and the file up to date */
int rg_decisions_durable(const struct rg *rg); /* 0: the file is up to date; -EINPROGRESS; -EIO: the last write failed */
bool rg_decisions_stored(struct rg *rg, const struct clu_stored *st); /* false: it was another file */

/* rg_share.c */
unsigned rg_other_users(const struct rg *rg, const struct rg_inst *i); /* other instances of the resource that are up here */
/* The other service that has something else mounted on the instance's mount point here; NULL: none. */
const struct rg_svc *rg_mountpoint_taken(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i);

/* rg_apply.c */
void rg_apply(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);
/* rg_view.c */
void rg_on_view(struct rg *rg, const struct clu_view *v);
void rg_on_fenced(struct rg *rg, const struct clu_peer *p);
void rg_say_fenced(struct rg *rg);
/* A node has said that everything is stopped there: the loss of its services is settled, fenced or not. */
void rg_came_back_stopped(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);
void rg_apply_fenced(struct rg *rg, const Hawser__RgMessage *m);
void rg_ask_fence_due(struct rg *rg);
/* rg_alive.c */
void rg_say_alive(struct rg *rg);
uint64_t rg_alive_deadline(const struct rg *rg);
void rg_apply_alive(struct rg *rg, struct rg_node *from, const Hawser__RgMessage *m);
bool rg_hangs(const struct rg *rg, const struct rg_node *n);
/* rg_quorum.c */
void rg_on_quorum(struct rg *rg, const struct clu_quorum *q);
void rg_check_quorum_waits(struct rg *rg); /* has corosync's word of quorum caught up with the losses that are known? */
void rg_say_quorum(struct rg *rg);
void rg_apply_quorum(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);
/* The cluster has quorum when a member says so; it is lost when none does, and none is still to say. */
void rg_count_quorum(struct rg *rg);
const char *rg_verb_name(enum rg_verb verb); /* "" for none */
/* rg_event.c */
void rg_event_node(struct rg *rg, uint32_t nodeid, bool up, bool clean); /* clean: nothing runs there any more */
void rg_event_service(struct rg *rg, const struct rg_svc *s);
void rg_event_config(struct rg *rg);
void rg_events_act(struct rg *rg);
bool rg_event_ended(struct rg *rg, const struct clu_child_end *e); /* false: it was none of these programs */
void rg_events_free(struct rg *rg);
/* rg_failback.c */
void rg_say_failback(struct rg *rg);
void rg_apply_failback(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);
/* rg_health.c */
void rg_health_act(struct rg *rg);
uint64_t rg_health_deadline(const struct rg *rg);
bool rg_health_pending(const struct rg *rg); /* the first check has not ended */
bool rg_health_ended(struct rg *rg, const struct clu_child_end *e); /* false: it was another program */
void rg_health_view(struct rg *rg);
void rg_apply_health(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);
/* rg_maintenance.c */
void rg_maintenance_advance(struct rg *rg);
void rg_maintenance_trim(struct rg *rg); /* to what the group's protocol version has */
void rg_survey_again(struct rg *rg); /* what the members have reported may be outdated */
void rg_apply_survey(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);
/* rg_survey.c */
void rg_survey_act(struct rg *rg);
bool rg_survey_holds_ready(const struct rg *rg); /* a second copy of a service may run here */
void rg_survey_text(const struct rg *rg, struct clu_buf *ret); /* appends what else the end waits for */
void rg_survey_settle(struct rg *rg, struct rg_svc *s, bool runs_here); /* it is kept as it runs, or stopped here once */
/* rg_retry.c */
void rg_retry_link_back(struct rg *rg, uint64_t down_ms);
void rg_say_retry(struct rg *rg);
void rg_retry(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why); /* if no node could start it; accepts NULL */
/* rg_migrate.c */
bool rg_migrates_unasked(const struct rg_svc *s);
bool rg_migrate(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why); /* false: it must be stopped for that */
bool rg_migrate_failed(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m); /* false: an operator had asked for it */
/* rg_drain.c */
int rg_apply_drain(struct rg *rg, uint32_t nodeid, bool drain, const char **why); /* enum rg_code */
void rg_drain_told(struct rg *rg, const Hawser__RgMessage *m); /* what a member's disk says */
void rg_drain_resend(struct rg *rg, bool clear); /* the last member that knows no drains has left */
bool rg_drain_moves(struct rg *rg, struct rg_svc *s); /* away from its drained node; true when that was begun */
/* rg_shutdown.c */
bool rg_nothing_here(struct rg *rg); /* all is stopped that has to be before this daemon ends */
void rg_apply_leaving(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);
void rg_say_leaving(struct rg *rg);
uint64_t rg_shutdown_deadline(const struct rg *rg);
/* rg_left.c */
void rg_left_act(struct rg *rg); /* says what the disk holds, brings the disk up to date */
void rg_left_stored(struct rg *rg, const struct clu_stored *st);
uint64_t rg_left_deadline(const struct rg *rg);
bool rg_left_by(const struct rg *rg, uint32_t nodeid); /* would others have to write down something of this node? */
bool rg_noted_at(const struct rg *rg, uint32_t nodeid); /* is a service known from disks only that may be active there? */
bool rg_all_told(const struct rg *rg);
void rg_apply_left(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);
/* Nothing is left at the node, but for what it inherits itself (m, may be NULL). */
void rg_left_over(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m);
/* rg_view.c */
/* The last member leaves: what only it knows is handed on to fenced, which the next rgmanager of the cluster asks. */
void rg_ask_fence_last(struct rg *rg);
uint64_t rg_ask_fence_deadline(const struct rg *rg);
/* rg_conf.c */
void rg_on_config(struct rg *rg, const struct clu_config *c);
void rg_say_conf(struct rg *rg);
uint64_t rg_conf_deadline(const struct rg *rg);
void rg_apply_conf(struct rg *rg, uint64_t version, const void *data, size_t len);
void rg_tree_renew(struct rg *rg, struct rg_svc *s); /* reads the service's tree from the document in force */
/* rg_request.c */
void rg_on_request(struct rg *rg, const struct clu_request *q);
void rg_on_client_gone(struct rg *rg, uint64_t client);
void rg_apply_op(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);
void rg_tickets_due(struct rg *rg);
uint64_t rg_tickets_deadline(const struct rg *rg);
void rg_ticket_end(struct rg *rg, uint64_t ticket, int code, uint32_t owner, const char *why);
void rg_tickets_abort(struct rg *rg, int code, const char *why);
/* rg_local.c */
void rg_local_act(struct rg *rg); /* brings this node's operations in line with the state */
void rg_local_ended(struct rg *rg, struct rg_svc *s);
uint64_t rg_local_deadline(const struct rg *rg);
/* rg_op.c */
void rg_op_begin(struct rg *rg, struct rg_svc *s, enum rg_op_kind kind, uint64_t txn);
void rg_op_run(struct rg *rg, struct rg_svc *s);
void rg_op_end(struct rg *rg, struct rg_svc *s);
void rg_op_abort(struct rg *rg, struct rg_svc *s);
void rg_on_child(struct rg *rg, const struct clu_child_end *e);
void rg_step_ended(struct rg *rg, struct rg_svc *s, const struct clu_child_end *e);
void rg_op_turn(struct rg *rg, struct rg_svc *s); /* runs the program that it waited for */
/* rg_watch.c */
void rg_watch(struct rg *rg, const struct rg_svc *s, const struct rg_inst *i, const char *output); /* of its agent; it runs */
void rg_check_now(struct rg *rg, struct rg_inst *i); /* makes its shallowest check due */
uint64_t rg_watch_id(const struct rg_svc *s, const struct rg_inst *i);
void rg_on_device(struct rg *rg, const struct clu_device *d);
/* rg_contain.c */
void rg_cgroup_path(const struct rg *rg, const struct rg_step *st, struct clu_buf *ret); /* nothing: the step runs in none */
void rg_cgroup_watch(struct rg *rg, uint64_t id, const struct rg_inst *i, const char *pid_file);
/* An agent has ended. true: the step goes on until its cgroup is empty, and rg_cgroup_stopped() ends it. */
bool rg_cgroup_stop(struct rg *rg, struct rg_svc *s, const struct rg_step *st, const struct clu_child_end *e);
void rg_cgroup_stopped(struct rg *rg, const struct clu_device *d);
/* rg_prefetch.c */
void rg_prefetch(struct rg *rg, const Hawser__FencedNews *news); /* before the news become rg->fence */
bool rg_prefetch_ended(struct rg *rg, const struct clu_child_end *e); /* false: it was another program */
/* rg_slots.c */
void rg_slots_fill(struct rg *rg); /* runs what waits for its turn, as far as there is room */
uint64_t rg_slots_deadline(const struct rg *rg);
/* This machine was short of something, and the program was not run. */
void rg_slots_no_room(struct rg *rg, struct rg_svc *s, const struct rg_inst *i, const struct clu_child_end *e);
/* rg_check.c */
uint64_t rg_check_deadline(const struct rg_svc *s);
bool rg_check_plan(struct rg *rg, struct rg_svc *s);
void rg_look_plan(struct rg *rg, struct rg_svc *s); /* does it run here? one check of each resource */
void rg_check_failed(struct rg *rg, struct rg_svc *s, struct rg_inst *i);
/* rg_msg.c */
int rg_snapshot(const void *core, struct clu_buf *ret);
int rg_load(struct rg *rg, const void *data, size_t len);
/* rg_wire.c */
void rg_wire_put_flag(Hawser__RgMessage *m); /* before a message is sent */
void rg_wire_take_flag(Hawser__RgMessage *m); /* before a message is applied */
uint32_t rg_wire_home(const struct rg_svc *s);
void rg_wire_take_home(struct rg_svc *s, uint32_t home);
/* rg_dump.c */
void rg_dump(const void *core, struct clu_buf *ret);
void rg_status(struct rg *rg, uint64_t client);
void rg_service_info(struct rg *rg, const struct rg_svc *s, Hawser__RgServiceInfo *ret);
void rg_service_info_done(Hawser__RgServiceInfo *info);
/* rg_why.c: which rule keeps a service from which node, and what has become of it lately */
void rg_why(struct rg *rg, uint64_t client, const char *svc);
/* rg_history.c: the record of what became of the services */
void rg_move_note(struct rg *rg, struct rg_svc *s, enum rg_state from, uint32_t from_node);
void rg_move_stages(const struct rg_svc *s, struct clu_buf *ret); /* of the start that has just ended, for the log */
void rg_move_settled(struct rg *rg, uint32_t nodeid); /* nothing runs any more on that lost node */
/* The first check of a service went well: the next word of this node (rg_alive.c) tells it. */
#define RG_MAX_ANSWERED 512
struct rg_answered_word {
	Hawser__RgAnswered m, *p; /* p: &m */
};
void rg_answered(struct rg *rg, struct rg_svc *s);
unsigned rg_answered_here(struct rg *rg, struct rg_answered_word *room, unsigned max);
void rg_apply_answered(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);
void rg_history(struct rg *rg, uint64_t client, const char *svc);
/* Answers with the record of `of`, which may be a copy (rg_dry.c); only: NULL = all services. */
void rg_history_reply(struct rg *rg, const struct rg *of, const struct rg_svc *only, uint64_t client, Hawser__RgAnswer *a);
/* rg_dry.c */
void rg_dry_run(struct rg *rg, uint64_t client, Hawser__RgMessage *m); /* m: as it would be sent to all */
struct rg_told_moves {
	Hawser__RgMoved *items, **list;
	unsigned n;
	int64_t since_ms;
};
bool rg_moves_save(const struct rg *rg, struct rg_told_moves *ret); /* free both; false when out of memory */
void rg_moves_put(const struct rg *rg, const struct rg_svc *s, struct rg_told_moves *from, Hawser__RgServiceState *o);
void rg_moves_load(struct rg *rg, struct rg_svc *s, const Hawser__RgServiceState *o);
/* Moves that were saved age_ms ago go before the later ones of the present list. */
void rg_moves_restore(struct rg *rg, struct rg_svc *s, const Hawser__RgServiceState *o, uint64_t age_ms);
/* rg_record.c */
void rg_record_count(struct rg *rg, struct rg_svc *s);
void rg_record_changed(struct rg *rg, struct rg_svc *s); /* after a transition */
void rg_record_uptime(const struct rg *rg, const struct rg_svc *s, Hawser__RgUptime *ret); /* up to this moment */
void rg_record_set_aside(struct rg *rg); /* before a snapshot replaces the services */
void rg_record_act(struct rg *rg);
bool rg_record_flushed(struct rg *rg); /* begins the last write; true: the daemon may end */
uint64_t rg_record_deadline(const struct rg *rg);
bool rg_record_stored(struct rg *rg, const struct clu_stored *st); /* false: it was another file */
/* rg_resources.c */
struct rg_resources_word {
	Hawser__RgResourceStates items[RG_MAX_TOLD_TREES], *list[RG_MAX_TOLD_TREES];
	uint8_t states[RG_MAX_TOLD_TREES][RG_MAX_TOLD_RESOURCES];
};
void rg_resources_here(const struct rg *rg, struct rg_resources_word *ret, Hawser__RgMessage *m);
void rg_apply_resources(struct rg *rg, const Hawser__RgMessage *m);
void rg_availability(struct rg *rg, uint64_t client, const char *svc, bool with_resources);

#endif
