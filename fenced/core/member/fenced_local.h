/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What only this node knows. No snapshot holds it, and its times are of this node's clock. */
#ifndef FENCED_LOCAL_H
#define FENCED_LOCAL_H

#include "clu_fence_lease.h"
#include "clu_fence_plan.h"
#include "fenced.pb-c.h"
#include "fenced_decide.h"
#include "fenced_domain.h"
#include "fenced_totem.h"
#include "fenced_uplink.h"

#define FDOM_MAX_PENDING 64
#define FDOM_MAX_HOLDS 8
#define FDOM_MAX_PATHS 32
#define FDOM_PATHS_MS 60000u /* how often a sound pair tries its paths */

/* A set of fence_step.target. */
struct fdom_targets {
	unsigned n;
	uint64_t target[2 * FENCE_MAX_DEVICES];
};

struct fdom_victim_local {
	struct fdom_delay delay;
	struct fdom_race race;
	uint64_t history_ms; /* it is back, new or from another side of a split: until then its word is waited for */
	uint64_t stopping_ms; /* it is back, and may stop its services until then */
	uint64_t outage_ms; /* the network has failed, and may bring it back until then */
	uint64_t expelled_ms; /* until then a kill request may be under way */
	uint64_t shot_ms; /* when an agent of ours last worked at it */
	struct fdom_targets switched; /* off, by attempts that failed later */
	uint64_t seen_ms; /* since when we know it as a victim */
	bool lease_over; /* we have confirmed its reset */
	bool cut_off_sent;
	bool off, off_sent; /* FDOM_OFF */
	bool gone_sent;
	bool begun; /* we sent START, its outcome is not delivered yet */
	struct fdom_done success; /* of our agents, until DONE is sent (fenced_confirm.c); how = NONE: there is none */
};

struct fdom_expulsion {
	bool aimed; /* the corosync that the fencing is meant for still runs there */
	uint64_t ring_seq; /* ... as known in this ring */
	const char *why; /* NULL: it is not to be expelled */
	bool sent; /* our EXPEL message */
	uint64_t due_ms; /* of the kill request */
};

/* What datagrams and inquiries have shown of one incarnation (fenced_datagram.h). A time of 0 is never. */
struct fdom_contact {
	uint64_t incarnation;
	uint64_t serial, heard_ms; /* of its newest datagram */
	uint64_t pong, consent; /* our newest serials that it has answered */
	uint64_t joins; /* beside its consent */
	unsigned greetings;
	unsigned causes; /* a bit for each that it has announced */
	enum fdom_cause announced;
	uint64_t announced_ms;
	uint64_t on_ms, off_ms; /* by its power devices; on_ms: the first such answer in an absence of the token */
	uint64_t ask_ms, paid_ms; /* bound the rate of inquiries */
	bool prepared;
	uint64_t excluded_ms; /* we forced a ring without it */
	uint64_t beside_devices_ms; /* it was heard in the network of the fence devices */
	bool shares_turn; /* by its word: fdom_pair_shares_turn() */
	uint64_t alarm_ms; /* it said that it misses the token */
	uint64_t fences_ms; /* it said that it is fencing this node */
	uint64_t claim_ms, granted_ms; /* its claim that we have granted, by its clock; ours that it has granted */
};

struct fdom_channel {
	bool open;
	uint64_t incarnation, serial;
	uint64_t greet_ms; /* 0: no greeting is under way */
	bool is_overdue;
	struct fdom_overdue overdue; /* the last absence of the token */
};

struct fdom_node_local {
	bool stopped_serving; /* by its last storage report; outlasts its leave */
	uint64_t cut_seq; /* no victim up to this number can reach its disks; sent again for each newcomer */
	bool returned; /* its corosync has been back since its last fencing */
	bool confirmed_off; /* by an operator, while it was absent and no victim */
	uint32_t attempts_ok, attempts_failed; /* to fence it; for metrics */
	uint64_t heard_ms; /* when its last storage report or fencing arrived */
	uint64_t here_ms; /* since when it is present */
	uint64_t yield_ms; /* when the master stops waiting for its YIELD */
	enum clu_fitness fitness; /* by its last message; known only in a pair */
	struct fdom_renewal {
		uint64_t stamp_ms; /* its newest one, for us to acknowledge */
		uint64_t acked_ms; /* our newest one that it has acknowledged */
		bool bound;
	} renewal;
	struct {
		bool held; /* it has lent us its vote (fenced_loan.h) */
		uint64_t here_ms; /* at its first loan; 0: there was none */
	} loan;
	struct fdom_expulsion expel;
	struct fdom_contact contact;
	struct fdom_victim_local v;
};

/* corosync's membership and quorum. */
struct fdom_ring {
	struct clu_ring view, quorum; /* of the last VIEW and the last QUORUM */
	bool quorate;
	uint32_t up[CLU_MAX_NODES]; /* nodes up in the cluster, from QUORUM */
	unsigned n_up;
	bool up_known;
	bool view_due; /* a state was taken, and its view has not come: `up` may be of a former ring */
};

/* fenced_absent.c */
struct fdom_absent {
	bool count_sent; /* we have said it; not heard yet */
	bool counting; /* quorum came back to this member, and nobody has said since who is missing */
	bool lost_since; /* ... quorum was lost since somebody has */
	uint64_t lost_seq; /* ... first in this ring */
	uint64_t counted_seq; /* ... the ring he said it in */
	bool witness; /* this member has had quorum, and has seen no victim since */
	bool newcomer; /* a node has joined in this step */
	uint64_t wait_ms; /* this member is new, and lets a witness speak until then */
};

/* fenced_self_report.c */
struct fdom_self_report {
	bool abandoned; /* fdom_options.abandoned, until this node leaves in order */
	bool requested; /* this daemon has seen a request to fence its node */
	bool merged; /* it has given up its state for that of another side */
	bool under_way;
	uint64_t merged_ms;
	uint64_t serving_ms; /* when it last found a service as a victim; 0: never */
	uint64_t look_ms; /* when it looks again; 0: not planned */
	uint64_t highest_seq; /* of the states that it has given up */
};

/* fenced_outage.c */
struct fdom_outage {
	uint64_t since_ms; /* most nodes are silent; 0: they are not */
	uint64_t until_ms; /* a loss before then comes from an outage */
};

struct fdom_join {
	bool wanted; /* an operator joined this node */
	bool due; /* JOIN goes out as soon as it is known who is up */
	uint64_t token;
};

struct fdom_leave {
	bool wanted; /* LEAVE is due as soon as no agent of ours runs */
	bool sent;
	uint64_t token;
};

/* What fenced_probe.c has found out about the peer of a pair. */
struct fdom_peer {
	uint32_t nodeid;
	struct fdom_peer_signs signs;
	char device_error[320];
	char ping_text[200];
	bool forgotten; /* in this step: probes that are under way do not count */
};

struct fdom_pending {
	uint64_t token, client;
};

struct fdom_hold {
	uint64_t client; /* 0 = free */
	char who[64];
};

/* The runs of fence_node on this node (fenced_manual.c). */
struct fdom_manual {
	struct fdom_manual_run {
		uint64_t client; /* 0 = free */
		uint32_t nodeid;
	} runs[CLU_MAX_NODES];
	bool under_way; /* our MANUAL */
};

/* The storage server of this node. */
struct fdom_storage {
	uint64_t client; /* its open request; 0 = no server is connected */
	uint64_t look_ms; /* none is, but writes may still land: when to look again; else 0 */
	uint64_t cut_seq, origin;
	bool due; /* the group has to be told */
};

struct fdom_pair {
	bool on; /* two_node */
	uint32_t favoured; /* the node that the delay attributes of cluster.conf let win; 0 = none */
	bool busy_wins;
	bool may_claim; /* cluster.conf names no winner */
	uint32_t delay_s;
	uint64_t agent_delays_ms; /* of the node that has more */
	uint32_t token_ms;
	uint64_t stalled_until_ms; /* a loss before then may come from our own stall */
	uint64_t unplugged_until_ms; /* ... or from the loss of our uplink; CLU_NEVER while that lasts */
	uint64_t cut_until_ms; /* if the last loss of that uplink has broken the ring, that is known by then */
	uint64_t plugged_ms; /* when that uplink came back */
	uint64_t yielded_until_ms; /* in a loss before then the peer may take the first turn */
	struct fdom_networks networks;
	struct fdom_paths {
		struct fdom_network to[FDOM_MAX_PATHS]; /* the peer's addresses in our networks */
		unsigned n;
		uint64_t sent_ms;
	} paths;
	enum { FDOM_GIVE_NONE,
		FDOM_GIVE_SENT,
		FDOM_GIVE_DELIVERED } give;
};

/* The services that are active on this node (fenced_services.c). */
struct fdom_services {
	uint32_t count;
	uint64_t left; /* struct clu_services */
	enum clu_fitness fitness;
	bool known; /* rgmanager has reported the count, or the domain has remembered it */
	bool due; /* the others are to be told */
};

/* The nodes of one cluster.conf. */
struct fdom_voters {
	struct fdom_voter {
		uint32_t nodeid, votes;
		uint32_t wait_ms; /* 0: it has no watchdog method */
		uint32_t slow_wait_ms; /* the same, if its watchdog is a slow one */
		uint32_t arbiter_ms; /* what half of the nodes wait longer */
	} of[CLU_MAX_NODES];
	unsigned n;
	uint32_t votes;
	bool arbiter; /* qnetd decides between two halves */
};

/* fenced_arbiter.h */
struct fdom_arbiter {
	bool votes; /* FDOM_DEVICE_ARBITER */
	uint64_t since_ms; /* this side has won without a break; 0: it has not */
	uint64_t ring_seq, ring_ms; /* the newest ring with quorum, and since when */
};

enum fdom_loan_state {
	FDOM_LOAN_NEW,
	FDOM_LOAN_STORING,
	FDOM_LOAN_STORED, /* only now may the borrower hear of it */
};

/* The nodes whose leases may run on this node's vote (fenced_loan.h). */
struct fdom_loans {
	struct fdom_borrower {
		uint32_t nodeid;
		enum fdom_loan_state state;
	} to[FDOM_MAX_NODES];
	unsigned n;
	bool unsaved, storing, unsent;
	uint64_t recalled_ms; /* the stamp of our first RENEW after the last one with a loan; 0: there is none yet */
};

struct fdom_lease {
	/* From cluster.conf. */
	struct fdom_voters voters;
	struct fdom_voters grantors; /* the same, but they stay when a new version takes away the method of a bound node */
	uint32_t period_ms; /* the shortest that a node needs; 0: no node has a watchdog method */
	bool wanted; /* this node has one */
	struct fence_lease own; /* without its device, ... */
	char device[256]; /* ... which outlives the document */
	/* This node. */
	enum { FDOM_DOG_OFF,
		FDOM_DOG_ARMING,
		FDOM_DOG_ARMED } state;
	bool bound; /* the others may rely on its watchdog */
	bool expired;
	bool unfed; /* the driver has refused the last feeding, so the watchdog may not run */
	bool unannounced; /* its watchdog is slow, and the others do not know it yet */
	bool under_way; /* our RENEW */
	uint64_t changed_ms; /* earlier stamps were sent under other settings */
	uint64_t rule_ms; /* ... or before the arbiter was added or removed */
	uint32_t agreed_ms; /* the length of the lease as a majority knows it; 0: none has heard this daemon */
	uint64_t majority_ms; /* the newest stamp that a majority has acknowledged */
	uint64_t until_ms; /* the end of the lease */
	uint64_t renew_ms, feed_ms, arm_ms; /* when each is due */
	char error[320]; /* why the watchdog could not be armed or fed */
	struct fdom_loans loans;
	struct fdom_arbiter arbiter;
};

struct fdom_local {
	uint64_t origin; /* another one with each start and each state that was taken from a member */
	bool admitted; /* to the group */
	bool stateful; /* has been a member of a complete domain with quorum */
	bool yield_sent;
	bool shutdown;
	bool end_waits; /* we were told to end, and go on for who holds us */
	uint64_t end_ms; /* we outlived a power fencing, and end then; 0 = no, CLU_NEVER = done */
	uint64_t distrust_until_ms; /* we hung: nobody counts as silent before; where `alone`, no agent begins */
	bool overtaken; /* ... for so long that none of ours may go on */
	uint64_t created_ms; /* when the domain got a master after it had none; for people */
	uint64_t next_token;
	uint64_t ignored; /* messages and requests that meant nothing in their state */
	uint32_t silent[CLU_MAX_NODES]; /* a suspicion, never a reason to fence */
	unsigned n_silent;
	uint64_t last_token_ms; /* before they fell silent */
	Hawser__FencedCheck *check_report; /* the summary of all members' checks; NULL: none yet */
	struct fdom_ring ring;
	struct fdom_absent absent;
	struct fdom_self_report report;
	struct fdom_outage outage;
	struct fdom_channel channel;
	struct fdom_join join;
	struct fdom_leave leave;
	struct fdom_peer peer;
	struct fdom_pending pending[FDOM_MAX_PENDING];
	struct fdom_hold holds[FDOM_MAX_HOLDS];
	struct fdom_manual manual;
	struct fdom_storage storage;
	struct fdom_pair pair;
	struct fdom_lease lease;
	struct fdom_services services;
	struct fdom_node_local nodes[FDOM_MAX_NODES]; /* in no order; reached through fdom_node.local */
};

#endif
