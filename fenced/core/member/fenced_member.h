/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One member of the group: the replicated state beside its own. Outside of the machine, a node is read-only. */
#ifndef FENCED_MEMBER_H
#define FENCED_MEMBER_H

#include "clu_conf.h"
#include "clu_out.h"
#include "fenced_local.h"
#include "fenced_options.h"

#define FDOM_HELD_BY_SERVICE "a-frozen-or-failed-service"
#define FDOM_YIELD_MS 15000 /* an agent has ended by then: TERM, 5 s, KILL */
#define FDOM_HUNG_MS 500 /* what comes this late says that we hung */
#define FDOM_HISTORY_MS 5000 /* for a node that is back to say what it did meanwhile */
#define FDOM_STOP_MS 120000 /* for such a node to stop its services */

/* From the command line and cluster.conf. */
struct fdom_settings {
	struct fdom_timing timing;
	const char *agent_path; /* in conf */
	bool clean_start, skip_undefined;
	bool early_ring;
	bool disk; /* conf has a quorum disk or a quorum device */
	bool alone; /* conf lets a node be quorate without any other: by the disk's votes, or as one of two */
};

struct fdom {
	struct fdom_domain domain;
	struct fdom_local local;
	struct fdom_exec *exec; /* the programs that run; an incomplete type below the executor */

	uint32_t self;
	struct fdom_options opt;
	struct clu_conf *conf;
	struct fdom_settings settings;

	/* Of the present step. */
	struct clu_out *out;
	uint64_t now_ms, wall_us;
	bool changed;
	int error;
};

/* fenced_member.c */
const char *fdom_name(const struct fdom *d, uint32_t nodeid); /* static ring of buffers for unknown ids */
const struct fdom_node *fdom_find(const struct fdom *d, uint32_t nodeid); /* NULL when not known */
bool fdom_is_member(const struct fdom *d); /* this node, of the domain */
bool fdom_is_master(const struct fdom *d);
bool fdom_gate(const struct fdom *d); /* quorate, by a quorum not older than the view */
bool fdom_is_up(const struct fdom *d, uint32_t nodeid); /* in the cluster, with or without its fenced */
/* Has this node to see to it that this one, whose past cannot be undone, is started anew? */
bool fdom_is_killer(const struct fdom *d, uint32_t nodeid);
void fdom_send(struct fdom *d, Hawser__FdomMessage *m);
void fdom_join_again(struct fdom *d, uint32_t nodeid); /* if that is this node, it joins as soon as it may, without a tool */
uint32_t fdom_resolve(const struct fdom *d, const char *name); /* node id of a full or short name, 0 = unknown */
bool fdom_targets_have(const struct fdom_targets *set, uint64_t target);
bool fdom_targets_power(const struct fdom_targets *t, const struct fence_method *m); /* has a power device of the method */
void fdom_targets_add(struct fdom_targets *set, uint64_t target);

/* fenced_verdict.c */
void fdom_delay_begin(struct fdom *d, const struct fdom_node *n, bool join);
bool fdom_delay_runs(const struct fdom *d, const struct fdom_node *n); /* post_join_delay or post_fail_delay */
void fdom_delay_restart(struct fdom *d); /* a node came: waiting victims get post_join_delay anew */
void fdom_peer_forget(struct fdom *d, uint32_t nodeid); /* all answers of the probes */
/* Gathers the facts about the victim for fdom_decide(). */
struct fdom_verdict fdom_verdict(const struct fdom *d, const struct fdom_node *n, enum fdom_stage stage);

/* fenced_race.c */
void fdom_pair_config(struct fdom *d);
const struct fdom_node *fdom_pair_peer(const struct fdom *d); /* the other member of a domain of two, else NULL */
struct fdom_race fdom_pair_lost(struct fdom *d, const struct fdom_node *n); /* n: still a member */
struct fdom_race fdom_pair_unmet(const struct fdom *d, const struct fdom_node *n); /* n: missing at the start */
void fdom_pair_race(struct fdom *d, const struct fdom_node *n, struct fdom_race race); /* n has become a victim */
bool fdom_pair_is_fit_second(const struct fdom *d, const struct fdom_node *peer); /* if the split came now */
bool fdom_pair_shares_turn(const struct fdom *d, const struct fdom_node *peer); /* the first one (fenced_paths.c) */
void fdom_pair_hung(struct fdom *d, uint64_t hung_ms);
void fdom_pair_token_seen(struct fdom *d, uint64_t at_ms); /* in the ring with the peer */
void fdom_pair_networks(struct fdom *d, const struct fdom_networks *networks);
uint32_t fdom_pair_weight(const struct fdom *d); /* of a state that has been at work */
uint32_t fdom_pair_first(const struct fdom *d); /* for the news */

/* fenced_outage.c */
void fdom_outage_ended(struct fdom *d); /* the lost nodes get time to return */
void fdom_outage_ring(struct fdom *d); /* a new ring has quorum, and no node has joined it */
void fdom_outage_silence(struct fdom *d, bool most); /* whether most members are silent now */
void fdom_outage_lost(struct fdom *d, const struct fdom_node *n); /* n has become a victim */

/* fenced_confirm.c */
uint32_t fdom_storage_reachable(const struct fdom *d, const struct fdom_node *victim); /* such a server; 0 = none */
void fdom_confirm(struct fdom *d, const struct fdom_node *victim); /* sends DONE for v.success, if no server is waited for */

/* fenced_hold.c */
bool fdom_hold_add(struct fdom *d, uint64_t client, const char *who); /* false: there is no room */
void fdom_hold_gone(struct fdom *d, uint64_t client);
bool fdom_is_held(const struct fdom *d); /* also when this node is no member any more */
const char *fdom_holder(const struct fdom *d); /* NULL: this node may leave */

#endif
