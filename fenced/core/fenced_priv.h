/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The inside of the fence domain core: for its own files and their tests only. */
#ifndef FENCED_PRIV_H
#define FENCED_PRIV_H

#include "clu_conf.h"
#include "clu_fence_plan.h"
#include "clu_fence_lease.h"
#include "clu_out.h"
#include "fenced.pb-c.h"
#include "fenced_core.h"
#include "fenced_decide.h"

#define FDOM_MAX_NODES 128	/* nodes ever seen or configured; a fence domain's historical limit */
#define FDOM_TEXT 512
#define FDOM_MAX_PENDING 64
#define FDOM_MAX_HOLDS 8
#define FDOM_HELD_BY_SERVICE "a-frozen-or-failed-service"
#define FDOM_MAX_EVIDENCE 256	/* fence methods */
#define FDOM_STORE_EVIDENCE 1	/* id of the STORE action */
#define FDOM_STATUS_OFF 2	/* exit code of an agent's "status" */
#define FDOM_PROTO_SHARED 3	/* from this version on, any member fences and checks, and a pair compares its fitness */
#define FDOM_YIELD_MS 15000	/* an agent has ended by then: TERM, 5 s, KILL */
#define FDOM_HUNG_MS 500	/* what comes this late says that we hung */
#define FDOM_HISTORY_MS 5000	/* for a node that is back to say what it did meanwhile */

enum fdom_vstate { FDOM_V_NONE, FDOM_V_WAITING, FDOM_V_FENCING, FDOM_V_FAILED, FDOM_NVSTATES };
enum fdom_reason {
	FDOM_R_NODE,		/* its machine or corosync failed */
	FDOM_R_PROCESS,		/* only its fenced died */
	FDOM_R_STARTUP,		/* not seen when the domain was created */
	FDOM_R_MERGE,		/* came back from another side of a split with a past of its own */
	FDOM_R_REQUEST,		/* a daemon or operator asked for it */
	FDOM_R_ABSENT,		/* not there when quorum came back: it may have run with a quorum of its own */
	FDOM_NREASONS
};
enum fdom_how { FDOM_H_NONE, FDOM_H_AGENT, FDOM_H_MEMBER, FDOM_H_OVERRIDE, FDOM_H_EXTERNAL, FDOM_NHOWS };

struct fdom_done {
	enum fdom_how how;
	uint32_t master;
	uint64_t seq;
	uint64_t detected_us, started_us, done_us;
	uint32_t took_ms;
	char agent[128];
	char power[128];	/* the devices that switched the node off; "" after any other kind of fencing */
};

/* A set of fence_step.target. */
struct fdom_targets {
	unsigned n;
	uint64_t target[2 * FENCE_MAX_DEVICES];
};

struct fdom_victim {
	enum fdom_vstate state;		/* written by fdom_victim_move() only */
	enum fdom_reason reason;
	uint64_t seq;			/* tells one failure of a node from the next */
	bool gone;			/* the whole node left the cluster: a new daemon there means a new start */
	uint32_t fencer;
	uint32_t attempts;
	uint64_t since_us, started_us;	/* for people; the only fields that may differ between members */
	char text[FDOM_TEXT];		/* last failure, or the reason given with the request */
	/* Not replicated. */
	struct fdom_delay delay;
	struct fdom_race race;
	uint64_t history_ms;		/* it is back, new or from another side of a split: until then its word is waited for */
	uint64_t expelled_ms;		/* until then a kill request may be under way */
	uint64_t shot_ms;		/* when an agent of ours last worked at it */
	struct fdom_targets switched;	/* off, by attempts that failed later */
	uint64_t seen_ms;		/* since when we know it as a victim */
	bool lease_over;		/* we have confirmed its reset */
	bool gone_sent;
	bool begun;			/* we sent START, its outcome is not delivered yet */
	struct fdom_done success;	/* of our agents, until DONE is sent (fenced_storage.c); how = NONE: there is none */
};

/* Not replicated. */
struct fdom_expulsion {
	bool aimed;		/* the corosync that the fencing is meant for still runs there */
	uint64_t ring_seq;	/* ... as known in this ring */
	const char *why;	/* NULL: it is not to be expelled */
	bool sent;		/* our EXPEL message */
	uint64_t due_ms;	/* of the kill request */
};

struct fdom_node {
	uint32_t nodeid;
	uint64_t incarnation;
	bool present;		/* its daemon is in the group */
	bool member;		/* of the domain */
	bool external;		/* fenced by hand while present: answers its coming loss */
	bool standing;		/* its last failure was dealt with, and it was not back since */
	/*
	 * It may run agents that the present state knows nothing of: it was master and was made a
	 * victim though it is alive, or it came from another side of a split. So long as it has not
	 * said that it runs none any more, nobody but it is fenced.
	 */
	bool yields;
	bool stopped_serving;	/* by its last report; outlasts its leave, and is in no snapshot */
	bool serves;		/* disks to other nodes, ... */
	uint64_t cut_seq;	/* ... which no victim up to this number can reach; told again for each newcomer */
	bool returned;		/* not replicated: its corosync has been back since its last fencing */
	uint32_t attempts_ok, attempts_failed;	/* not replicated: to fence it; for metrics */
	uint64_t heard_ms;	/* not replicated: when its last storage report or fencing arrived */
	uint64_t here_ms;	/* not replicated: since when it is present */
	uint64_t yield_ms;	/* not replicated: when the master's patience with that ends */
	uint64_t boot;		/* from its last JOIN */
	uint64_t off_boot;	/* the boot that a power device claims to have ended, until the node is heard again */
	char alarm[320];
	uint32_t services;	/* active there, by its last message; exact only in a pair */
	uint64_t left;		/* beside it: struct clu_services */
	enum clu_fitness fitness;	/* not replicated: by its last message; known only in a pair */
	uint32_t wait_ms;	/* what it has promised about its watchdog; 0 = nothing */
	struct fdom_renewal {	/* not replicated */
		uint64_t stamp_ms;	/* its newest one, for us to acknowledge */
		uint64_t acked_ms;	/* our newest one that it has acknowledged */
		bool bound;
	} renewal;
	struct fdom_expulsion expel;
	struct fdom_victim v;
	struct fdom_done done;
};

/* An outlet that is switched on again. */
struct fdom_outlet {
	const struct fence_step *step;	/* NULL: nothing, or it is over */
	uint64_t child;		/* id of the running program, 0 = none */
};

/* One victim's agents, on the master only. Local: dies with us, and the next master starts anew. */
struct fdom_run {
	bool used;
	uint32_t nodeid;
	uint64_t victim_seq;
	struct fence_plan *plan;
	unsigned method, step;
	uint64_t child;		/* id of the running program */
	bool killed;		/* we asked for its end */
	bool held;		/* no program runs: the next one waits for our own word, heard in a ring with quorum */
	uint64_t word;		/* token of the START that was said for it and was not heard yet; 0 = none */
	uint64_t said_ms;
	bool heard;		/* ... in the present step */
	bool early;		/* ... where it does not count: it is said again with the next view, or after a while */
	bool by_lease;		/* the victim has a watchdog method: if nothing else has failed, the run waits for its end */
	bool restoring;		/* the victim is off and reported; outlets are switched on again */
	struct fdom_targets found_off;	/* not by us, so they are not switched on */
	struct fdom_outlet outlets[FENCE_MAX_DEVICES];
	uint64_t begun_ms, begun_us;
	char log[FDOM_TEXT];	/* what failed so far */
};

/* The first agent of a silent node, started before the decision. */
struct fdom_prepared {
	uint32_t nodeid;
	uint64_t child;
	uint64_t until_ms;	/* the agent is dismissed then; CLU_NEVER: it was, and has not ended yet */
};

/* The agent of unknown kind that prints its metadata. */
struct fdom_describe {
	const struct clu_node *next;	/* <fencedevice> in conf; NULL: all were asked */
	uint64_t child;
	char agent[FENCE_AGENT_NAME_SIZE];
};

struct fdom_check {
	uint32_t interval_s;
	uint64_t due_ms;		/* 0 = never */
	struct fdom_check_run *run;	/* NULL: none is under way */
	Hawser__FencedCheck *report;	/* the summary of all members' reports; NULL: none yet */
	struct fdom_member_report {
		uint32_t nodeid;
		Hawser__FencedCheck *report;	/* NULL: free */
	} of_member[CLU_MAX_NODES];
};

enum fdom_said { FDOM_SAID_NOTHING, FDOM_SAID_ON, FDOM_SAID_OFF };

struct fdom_evidence {
	struct {
		uint64_t key;
		bool on;
	} methods[FDOM_MAX_EVIDENCE];
	unsigned n;
	bool unsaved, storing;
};

/* The questions about the peer of a pair. */
struct fdom_probe {
	uint32_t nodeid;
	struct fdom_peer_signs signs;
	/* A round asks the methods in their order, until one gives a clear answer. */
	struct fence_plan *fence, *status;
	unsigned method, step;
	uint64_t child, round_ms, next_round_ms;
	bool method_on;		/* a device of the present method is on */
	bool answered, failed;	/* a method of this round has */
	bool dismissed;		/* the child was told to end, and its answer does not count */
	char device_error[320];
	uint64_t ping, next_ping_ms;
	bool ping_dismissed;
	char ping_text[200];
};

struct fdom_pending {
	uint64_t token, client;
};

struct fdom_hold {
	uint64_t client;	/* 0 = free */
	char who[64];
};

/* The storage server of this node. */
struct fdom_storage {
	uint64_t client;	/* its open request; 0 = no server is connected */
	uint64_t look_ms;	/* none is, but writes may still land: when to look again; else 0 */
	uint64_t cut_seq, origin;
	bool due;		/* the group has to be told */
};

struct fdom_pair {
	bool on;		/* two_node */
	uint32_t favoured;	/* the node that the delay attributes of cluster.conf let win; 0 = none */
	bool busy_wins;
	uint32_t delay_s;
	uint64_t agent_delays_ms;	/* of the node that has more */
	uint32_t token_ms;
	uint64_t stalled_until_ms;	/* a loss before then may come from our own stall */
	enum { FDOM_GIVE_NONE, FDOM_GIVE_SENT, FDOM_GIVE_DELIVERED } give;
	bool old_peer;		/* the last peer spoke a protocol below FDOM_PROTO_SHARED */
};

/* The services that are active on this node (fenced_services.c). */
struct fdom_services {
	uint32_t count;
	uint64_t left;		/* struct clu_services */
	enum clu_fitness fitness;
	bool known;		/* rgmanager has reported the count, or the domain has remembered it */
	bool due;		/* the others are to be told */
};

struct fdom_lease {
	/* From cluster.conf. */
	struct fdom_voter {
		uint32_t nodeid, votes;
		uint32_t wait_ms;	/* 0: it has no watchdog method */
	} voters[CLU_MAX_NODES];
	unsigned n_voters;
	uint32_t votes;
	uint32_t period_ms;	/* the shortest that a node needs; 0: no node has a watchdog method */
	bool wanted;		/* this node has one */
	struct fence_lease own;	/* without its device, ... */
	char device[256];	/* ... which outlives the document */
	/* This node. */
	enum { FDOM_DOG_OFF, FDOM_DOG_ARMING, FDOM_DOG_ARMED } state;
	bool bound;		/* the others may rely on its watchdog */
	bool expired;
	bool under_way;		/* our RENEW */
	uint64_t changed_ms;	/* earlier stamps were sent under other settings */
	uint64_t until_ms;	/* the end of the lease */
	uint64_t renew_ms, feed_ms, arm_ms;	/* when each is due */
	char error[320];	/* why the watchdog could not be armed */
};

struct fdom {
	/* Replicated: changes on VIEW, MESSAGE, STATE only. */
	struct fdom_node nodes[FDOM_MAX_NODES];		/* ascending node id */
	unsigned n_nodes;
	uint32_t master;	/* 0 = domain without members */
	uint64_t created_ms;	/* when it got a master after it had none; for people */
	uint32_t first;		/* of two members, the one that fences without waiting */
	uint64_t seq;		/* last number given to a victim or a history entry */
	uint32_t proto;		/* the version that the group speaks */
	uint64_t view_no;	/* losses of nodes so far: what was said before one may be wrong behind it */
	uint64_t count_no;	/* how often those missing were counted anew, see fenced_absent.c */
	/*
	 * The founding of the domain is over: who was missing then has come, or was
	 * fenced. Before that nobody may rely on the domain, and nobody has done
	 * anything in it that another side of a split would have to fear.
	 */
	bool complete;

	/* Local facts. */
	struct fdom_options opt;
	uint32_t self;
	uint64_t origin;	/* another one with each start and each state that was taken from a member */
	bool admitted;
	struct clu_ring view_ring, quorum_ring;
	bool quorate;
	uint32_t up[CLU_MAX_NODES];	/* nodes up in the cluster, from QUORUM */
	unsigned n_up;
	bool up_known;
	bool view_due;		/* a state was taken, and its view has not come: `up` may be of a former ring */
	bool count_sent;	/* we have said it; not heard yet */
	bool counting;		/* quorum came back to this member, and nobody has said since who is missing */
	bool lost_since;	/* ... quorum was lost since somebody has */
	uint64_t lost_seq;	/* ... first in this ring */
	uint64_t counted_seq;	/* ... the ring he said it in */
	bool want_member;	/* an operator joined this node */
	bool join_due;		/* JOIN goes out as soon as it is known who is up */
	uint64_t join_token;
	bool stateful;		/* has been a member of a complete domain with quorum */
	bool yield_sent;
	bool leaving;		/* LEAVE is due as soon as no agent of ours runs */
	bool leave_sent;
	bool shutdown;
	bool end_waits;		/* we were told to end, and go on for who holds us */
	uint64_t leave_token;
	struct clu_conf *conf;
	struct fdom_timing timing;
	const char *agent_path;	/* in conf */
	struct fence_catalog catalog;
	struct fdom_describe describe;
	struct fdom_check check;
	struct fdom_evidence evidence;
	struct fdom_probe probe;
	bool clean_start, skip_undefined;
	struct fdom_run runs[FDOM_MAX_NODES];
	uint32_t silent[CLU_MAX_NODES];		/* a sign, never a reason to fence */
	unsigned n_silent;
	struct fdom_prepared prepared[CLU_MAX_NODES];
	unsigned n_prepared;
	uint64_t next_child, next_token;
	bool disk;		/* conf has a quorum disk or a quorum device */
	bool alone;		/* conf lets a node be quorate without any other: by the disk's votes, or as one of two */
	uint64_t distrust_until_ms;	/* we hung: nobody counts as silent before; where `alone`, no agent begins */
	bool overtaken;			/* ... for so long that none of ours may go on */
	struct fdom_pending pending[FDOM_MAX_PENDING];
	struct fdom_hold holds[FDOM_MAX_HOLDS];
	struct fdom_storage storage;
	struct fdom_pair pair;
	struct fdom_lease lease;
	struct fdom_services services;
	uint64_t end_ms;	/* we outlived a power fencing, and end then; 0 = no, CLU_NEVER = done */
	uint64_t ignored;	/* messages and requests that meant nothing in their state */

	/* Of the present step. */
	struct clu_out *out;
	uint64_t now_ms, wall_us;
	bool changed;
	int error;
};

/* fenced_core.c */
const char *fdom_name(const struct fdom *d, uint32_t nodeid);	/* static ring of buffers for unknown ids */
struct fdom_node *fdom_find(struct fdom *d, uint32_t nodeid);	/* NULL when not known */
struct fdom_node *fdom_get(struct fdom *d, uint32_t nodeid);	/* made if needed: moves the others; NULL = full */
bool fdom_is_member(const struct fdom *d);			/* this node, of the domain */
bool fdom_is_master(const struct fdom *d);
bool fdom_gate(const struct fdom *d);				/* quorate, by a quorum not older than the view */
bool fdom_is_up(const struct fdom *d, uint32_t nodeid);		/* in the cluster, with or without its fenced */
void fdom_send(struct fdom *d, Hawser__FdomMessage *m);
uint32_t fdom_resolve(const struct fdom *d, const char *name);	/* node id of a full or short name, 0 = unknown */

/* fenced_victims.c */
extern const char *const fdom_vstate_names[FDOM_NVSTATES];
extern const char *const fdom_reason_names[FDOM_NREASONS];
extern const char *const fdom_how_names[FDOM_NHOWS];
unsigned fdom_victim_count(const struct fdom *d);
/* n: no victim yet. */
void fdom_victim_add(struct fdom *d, struct fdom_node *n, enum fdom_reason reason, const char *text);
void fdom_victim_move(struct fdom *d, struct fdom_node *n, enum fdom_vstate to, const char *why);
/* Ends a victim, or (not a victim) only notes the fencing; done.seq is given here. */
void fdom_victim_release(struct fdom *d, struct fdom_node *n, struct fdom_done *done);
/* Gathers the facts about the victim for fdom_decide(). */
struct fdom_verdict fdom_verdict(const struct fdom *d, const struct fdom_node *n, enum fdom_stage stage);
bool fdom_delay_runs(const struct fdom *d, const struct fdom_victim *v);	/* post_join_delay or post_fail_delay */
uint32_t fdom_next_member(const struct fdom *d, uint32_t nodeid);	/* by node id, in a circle; 0 = there is no other */
bool fdom_passes_on(const struct fdom *d, const struct fdom_node *n);	/* the master has failed at n, and another is to try */
bool fdom_targets_have(const struct fdom_targets *set, uint64_t target);
void fdom_targets_add(struct fdom_targets *set, uint64_t target);
void fdom_delay_restart(struct fdom *d);	/* a node came: waiting victims get post_join_delay anew */
void fdom_delay_begin(struct fdom *d, struct fdom_node *n, bool join);

/* fenced_view.c */
void fdom_on_view(struct fdom *d, const struct clu_view *v);
void fdom_on_state(struct fdom *d, const struct clu_message *m);
int fdom_snapshot(const void *core, struct clu_buf *ret);
void fdom_master_update(struct fdom *d);
/* Has this node to see to it that this one, whose past cannot be undone, is started anew? */
bool fdom_is_killer(const struct fdom *d, uint32_t nodeid);
/* A domain whose daemons are all of victims, and alive: one has the others started anew. */
void fdom_victims_only(struct fdom *d);

/* fenced_yield.c */
void fdom_yield_begin(struct fdom *d, struct fdom_node *n);	/* it has to say that it runs no agent */
void fdom_yield_end(struct fdom *d, struct fdom_node *n);
uint32_t fdom_yielding(const struct fdom *d, const struct fdom_node *n);	/* one besides n that has not said it; 0 = none */
void fdom_yield_progress(struct fdom *d);
uint64_t fdom_yield_due(const struct fdom *d, const struct fdom_node *n);	/* when the master gives n up */

/* fenced_expel.c */
void fdom_expel_aim(struct fdom *d, struct fdom_node *n);	/* a fencing is meant for the incarnation that runs now */
void fdom_expel_left(struct fdom *d, struct fdom_node *n, enum clu_left how);
void fdom_expel_doubt(struct fdom *d, struct fdom_node *n);	/* a daemon that is no group member yet may be n's */
void fdom_expel(struct fdom *d, struct fdom_node *n, const char *why);	/* why: a constant */
void fdom_expel_fenced(struct fdom *d, struct fdom_node *n);	/* n->done declares it fenced */
void fdom_expel_heard(struct fdom *d, struct fdom_node *n, uint64_t boot);	/* raises the alarm of a wrong outlet */
void fdom_on_alive(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
void fdom_on_expel(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
void fdom_expel_progress(struct fdom *d);
uint64_t fdom_expel_deadline(const struct fdom *d);

/* fenced_pair.c */
void fdom_pair_config(struct fdom *d);
void fdom_pair_members(struct fdom *d, uint32_t lowest);	/* after each replicated change */
struct fdom_race fdom_pair_lost(struct fdom *d, const struct fdom_node *n);	/* n: still a member */
struct fdom_race fdom_pair_unmet(const struct fdom *d, const struct fdom_node *n);	/* n: missing when the domain is created */
void fdom_pair_race(struct fdom *d, struct fdom_node *n, struct fdom_race race);	/* n has become a victim */
void fdom_pair_hung(struct fdom *d, uint64_t hung_ms);
uint32_t fdom_pair_weight(const struct fdom *d);	/* of a state that has been at work */
uint32_t fdom_pair_first(const struct fdom *d);			/* for the news */
void fdom_on_pair(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
void fdom_pair_progress(struct fdom *d);

/* fenced_lease.c */
void fdom_lease_config(struct fdom *d);
uint32_t fdom_lease_promise(const struct fdom *d);		/* FdomMessage.wait_ms */
const char *fdom_lease_obstacle(const struct fdom *d);		/* why this node may run nothing; NULL: it may */
void fdom_lease_left(struct fdom *d);				/* this node has left the domain in order */
void fdom_on_armed(struct fdom *d, const struct clu_device *said);
void fdom_on_renew(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
uint32_t fdom_lease_wait(const struct fdom *d, const struct fdom_node *n);	/* 0: its watchdog does not count */
/* Since when a majority knows the victim; CLU_NEVER: there is no majority. */
uint64_t fdom_lease_start(const struct fdom *d, const struct fdom_node *victim);
void fdom_lease_progress(struct fdom *d);
uint64_t fdom_lease_deadline(const struct fdom *d);

/* fenced_absent.c */
void fdom_absent_lost(struct fdom *d, uint64_t ring_seq);	/* quorum was lost, which this ring had */
void fdom_absent_gained(struct fdom *d);		/* ... is there, or there again */
void fdom_absent_progress(struct fdom *d);
void fdom_on_absent(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
/* Configured nodes that are not up, as startup fencing sees them; room for FDOM_MAX_NODES. */
unsigned fdom_absent_nodes(const struct fdom *d, uint32_t *ret);

/* fenced_apply.c */
void fdom_on_message(struct fdom *d, const struct clu_message *m);

/* fenced_run.c */
void fdom_on_child(struct fdom *d, const struct clu_child_end *c);
void fdom_runs_check(struct fdom *d);	/* ends what may not go on */
void fdom_runs_start(struct fdom *d);	/* begins what is due */
void fdom_runs_free(struct fdom *d);
bool fdom_runs_any(const struct fdom *d);
/* Our own START came back in the order; merging: see clu_message. */
void fdom_run_heard(struct fdom *d, uint64_t word, bool merging);
void fdom_runs_again(struct fdom *d);	/* a view or a timer: what came back too early is said again */
struct fdom_run *fdom_run_of(struct fdom *d, uint32_t nodeid);
uint64_t fdom_run_agent(struct fdom *d, const struct fence_step *s, const char *path);	/* the program's id */
void fdom_run_free(struct fdom_run *r);
int fdom_plan(const struct fdom *d, uint32_t nodeid, enum fence_plan_kind kind, struct fence_plan **ret);
bool fdom_device_in_use(const struct fdom *d, const struct fence_step *s);	/* an agent of a run is logged in to it */
bool fdom_device_awaited(struct fdom *d, const struct fence_step *s);	/* by the first attempt at a victim */

/* fenced_evidence.c. m: a method of a plan that fences. */
uint64_t fdom_evidence_key(uint32_t nodeid, const struct fence_method *m);	/* 0: it switches no power */
enum fdom_said fdom_evidence_of(const struct fdom *d, uint32_t nodeid, const struct fence_method *m);
bool fdom_evidence_load(struct fdom_evidence *e, const char *text);
void fdom_evidence_learn(struct fdom *d, const Hawser__FdomMessage *m);
void fdom_evidence_stored(struct fdom *d, int result);

/* fenced_probe.c */
void fdom_probe_reset(struct fdom *d, uint32_t nodeid);	/* forgets all answers */
bool fdom_probe_ended(struct fdom *d, const struct clu_child_end *c);	/* false: none of ours */
bool fdom_probe_uses(const struct fdom *d, const struct fence_step *s);	/* the device of s, at this moment */
void fdom_probe_progress(struct fdom *d);
void fdom_probe_free(struct fdom_probe *p);

/* fenced_reports.c */
void fdom_reports_take(struct fdom *d, uint32_t from, const Hawser__FencedCheck *report);
void fdom_reports_outdate(struct fdom *d);	/* the next summary begins anew */
void fdom_reports_free(struct fdom *d);

/* fenced_wait_text.c */
void fdom_wait_text(const struct fdom *d, const struct fdom_node *n, struct clu_buf *ret);

/* fenced_prepare.c */
void fdom_on_silent(struct fdom *d, const struct clu_device *sign);
uint64_t fdom_prepared_open(struct fdom *d, const struct fdom_run *r);	/* the id of the agent that now acts; 0: none waits */
bool fdom_prepared_ended(struct fdom *d, const struct clu_child_end *c);	/* false: none of ours */
void fdom_prepared_dismiss(struct fdom *d, const char *why);	/* all; without a reason, those whose time is over */
uint64_t fdom_prepared_deadline(const struct fdom *d);

/* fenced_describe.c */
void fdom_describe_begin(struct fdom *d);	/* d->conf is new */
bool fdom_describe_ended(struct fdom *d, const struct clu_child_end *c);	/* false: none of ours */
bool fdom_describe_awaited(const struct fdom *d, const struct fence_plan *p);	/* metadata on their way may change it */

/* fenced_check.c */
void fdom_check_config(struct fdom *d, uint32_t interval_s);
void fdom_check_request(struct fdom *d, uint64_t client, bool force);
void fdom_check_client_gone(struct fdom *d, uint64_t client);
void fdom_check_view(struct fdom *d, const struct clu_view *v);
void fdom_on_check(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
bool fdom_check_ended(struct fdom *d, const struct clu_child_end *c);	/* false: none of ours */
bool fdom_check_uses(const struct fdom *d, const struct fence_step *s);	/* the device of s, at this moment */
void fdom_check_progress(struct fdom *d);
void fdom_check_free(struct fdom *d);
bool fdom_cuts_with(const struct fence_method *m, const struct fence_step *status);	/* the device that `status` asks */
uint64_t fdom_status_agent(struct fdom *d, const struct fence_step *s, const char *path);	/* the program's id */

/* fenced_restore.c */
void fdom_restore_begin(struct fdom *d, struct fdom_run *r, bool leave_off);	/* r->method has fenced the victim */
void fdom_restore_progress(struct fdom *d);
bool fdom_restore_uses(const struct fdom_run *r, const struct fence_step *s);	/* the device of s, at this moment */
bool fdom_restore_ended(struct fdom *d, const struct clu_child_end *c, bool ok);	/* false: none of ours */

/* fenced_hold.c */
void fdom_hold_add(struct fdom *d, uint64_t client, const char *who);
void fdom_hold_gone(struct fdom *d, uint64_t client);
bool fdom_is_held(const struct fdom *d);		/* also when this node is no member any more */
const char *fdom_holder(const struct fdom *d);		/* NULL: this node may leave */

/* fenced_services.c */
void fdom_services_report(struct fdom *d, uint64_t client, const Hawser__FencedRequest *q);
void fdom_services_at_join(struct fdom *d, Hawser__FdomMessage *join);
void fdom_services_set(struct fdom *d, struct fdom_node *n, uint32_t services, uint64_t left);
void fdom_services_view(struct fdom *d, const struct clu_view *v);
void fdom_services_progress(struct fdom *d);

/* fenced_storage.c */
void fdom_storage_report(struct fdom *d, uint64_t client, const Hawser__FencedRequest *q);
void fdom_storage_gone(struct fdom *d, uint64_t client);
void fdom_storage_look(struct fdom *d);
void fdom_storage_view(struct fdom *d);
void fdom_storage_progress(struct fdom *d);
void fdom_on_storage(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
uint32_t fdom_storage_reachable(const struct fdom *d, const struct fdom_node *victim);	/* such a server; 0 = none */
void fdom_confirm(struct fdom *d, struct fdom_node *victim);	/* sends DONE for v.success, if no server is waited for */

/* fenced_request.c */
void fdom_on_request(struct fdom *d, const struct clu_request *r);
void fdom_client_gone(struct fdom *d, uint64_t client);
void fdom_answer(struct fdom *d, uint64_t token, int error, const char *why);	/* 0 = nobody asked */
void fdom_answer_all(struct fdom *d, int error, const char *why);	/* what was sent will not come back */
void fdom_send_join(struct fdom *d, uint64_t token);	/* when it is known who is up: now or later */
void fdom_join_progress(struct fdom *d);
void fdom_join_drop(struct fdom *d);

/* fenced_news.c */
void fdom_news_notify(struct fdom *d);
void fdom_news_reply(struct fdom *d, uint64_t client, int error, const char *why);
void fdom_news_reply_check(struct fdom *d, uint64_t client, Hawser__FencedCheck *report);
void fdom_dump(const void *core, struct clu_buf *ret);

#endif
