/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One member: the replicated state, and its own. The layers above act on this; the functions here decide nothing. */
#ifndef RG_MEMBER_H
#define RG_MEMBER_H

#include "clu_heartbeat.h"
#include "clu_lost.h"
#include "clu_out.h"
#include "clu_pb.h"
#include "fenced.pb-c.h"
#include "rg_answer.h"
#include "rg_code.h"
#include "rg_event.h"
#include "rg_local.h"
#include "rg_message.h"
#include "rg_options.h"
#include "rg_sync_wire.h"
#include "rg_ticket.h"

#define RG_ASK_FENCE_MS 15000u /* a lost node that fenced does not deal with: ask it to */

struct rg_stats {
	uint64_t stale_results, ignored, bad_messages;
};

enum rg_file_id {
	RG_FILE_LEDGER,
	RG_FILE_LEFT,
	RG_FILE_DECISIONS,
	RG_FILE_HISTORY,
	RG_NFILES
};

/* rg_state_file.c */
struct rg_file {
	const char *path; /* NULL: it is not kept */
	struct clu_buf content; /* what it holds, or is about to */
	bool unstored, storing;
	uint32_t pause_ms; /* after the last write; 0: that has not failed */
	uint64_t retry_ms;
};

/* rg_ledger_file.c */
struct rg_ledger_copy {
	struct clu_buf packed; /* a message RG_M_LEFT */
	size_t summary_len; /* its first part, which determines the rest */
	uint64_t changes; /* rg.changes when it was made */
	bool said; /* the group has been told what it held before */
};

/* This member's copy of all decisions, as a packed RgDecisions. */
struct rg_decisions {
	struct clu_buf copy;
	bool from_disk; /* the copy is that of an earlier process */
	bool stale; /* the records may have changed */
};

struct rg_record {
	struct clu_buf former; /* from the file, or from before a snapshot; empty: it has been merged */
	uint64_t count_ms; /* when the times are counted next */
	uint64_t changed_ms; /* the last transition that the file lacks; 0: none */
	uint64_t stored_ms;
	uint64_t flush_by_ms; /* the daemon ends, and waits so long for the last write; 0: it does not end */
};

/* rg_sync_file.c */
struct rg_sync_file {
	Hawser__RgSyncs *on_disk, *writing; /* each may be NULL */
	int error; /* of the last write */
	uint64_t due_ms; /* the write under way counts as slow, or a failed one is repeated */
	unsigned under_way; /* own messages */
};

/* What this node alone knows about another one. */
struct rg_peer {
	uint64_t ask_ms; /* when to ask fenced about it */
	bool kept_said, off_said; /* RG_M_KEPT for it; that it is off since before we came */
	unsigned silent; /* so often has our own word come back since we heard of it */
	uint64_t heard_ms; /* its last sign of life, for the history; 0: not known */
};

struct rg_probe_run {
	uint64_t child; /* the program that runs; 0: none */
	uint64_t due_ms;
	bool outdated; /* cluster.conf has changed the probe since its last run began */
	bool known, fails; /* the verdict */
	unsigned against; /* results in a row that contradict it */
	bool sent; /* the verdict has not been delivered yet */
	char why[RG_WHY_MAX];
};

struct rg {
	struct rg_options opt;
	struct rg_cluster cluster; /* replicated; all other members are local */
	struct rg_peer peers[RG_MAX_NODES]; /* in the order of cluster.nodes */
	uint32_t self;
	bool trees_due; /* another cluster.conf is in force: rg_trees_renew() */
	bool settle_due; /* a service has a `settle` */
	bool lacks_due; /* a service's `lack` may not be what the group knows */
	bool retries_due; /* a service's retry may be */
	bool recoveries_due; /* a service may have `failures` or `fence_due` */
	uint64_t recovery_ms; /* when rg_say_recoveries() has work; 0: never */
	uint64_t look_again_ms, look_earliest_ms; /* for missing agents and refused definitions */
	struct rg_stage_times failover[RG_NSTAGES];
	char self_name[256];
	uint64_t seed;
	bool admitted;
	bool corosync_gone, shutdown, leave_asked, exiting;
	bool machine_down, stops_all; /* the whole machine shuts down; the group knows that this node leaves */
	bool ring_quorate; /* the word of corosync */
	bool evicted; /* fenced waits for this node to stop its services */
	bool local_quorate; /* services may run here: it has quorum, and is not evicted */
	struct clu_ring quorum_ring;
	struct clu_ring view_ring; /* the newest that we have heard of */
	struct rg_ids up; /* nodes that corosync knows as up */
	struct rg_ids quorum_waits; /* lost nodes that the quorum service has not dropped yet */
	struct clu_ring loss_ring;
	uint64_t said_quorum_view; /* view_no + 1 for which we have spoken */
	bool said_quorate;
	struct clu_conf *conf; /* what ccsd gave last; before it has met the others, that is this node's own file */
	uint32_t conf_donor; /* since `conf` came, this member gave us the state of a working group; 0: none did */
	uint64_t conf_sent, conf_ms; /* conf_ms: when it came */
	struct clu_agreement agreement; /* ccsd's last word */
	uint64_t agreement_ms; /* a pending agreement is waited for until then; 0: it is not being waited for */
	bool told_overdue; /* the end of that time was noted */
	char told_conf_wait[RG_WHY_MAX]; /* the text of rg_conf_wait(), as it was noted */
	uint64_t decisions_ms; /* the other nodes' records of disabled services are waited for until then; 0: not begun */
	bool ready_sent;
	uint64_t claims_checked; /* the cluster.conf by which this node's claims were last compared; 0: none */
	bool claims_under_way;
	struct clu_conf *recorded_conf; /* the last one given to RG_DEVICE_DOCUMENT; held */
	bool init_done; /* this daemon has stopped or taken over every service once, so it knows what is active here */
	bool saw_work; /* it has been in a group that places services; such a group knows where they run */
	bool may_look_at_all; /* nothing holds the end of maintenance mode up */
	uint64_t survey_sent, stop_again_ms;
	struct clu_lost tracker;
	Hawser__FencedNews *fence; /* newest word */
	char told_wait[RG_WHY_MAX]; /* why this node does not take part yet, as it was noted */
	uint32_t told_unseen; /* the node of rg_unseen_services(), as it was noted */
	uint64_t go_since_ms;
	struct rg_file files[RG_NFILES];
	struct rg_ledger_copy ledger;
	struct rg_decisions decisions;
	struct rg_record record;
	struct rg_sync_file sync;
	bool dry_run; /* this is the copy of rg_dry.c */
	struct rg_ids kept; /* members whose disks hold what we leave running */
	uint64_t shutdown_by_ms; /* a shutdown was asked for, and waits for a standby until then; 0: none waits */
	uint64_t keep_by_ms; /* 0: nobody is waited for yet */
	bool stop_asked; /* nobody wrote it down: told all that it is stopped */
	uint64_t next_child, next_ticket;
	uint64_t prefetch_child; /* 0: none runs */
	unsigned inits; /* services that are being stopped once */
	bool waits; /* an operation waits for its turn */
	struct clu_heartbeat heartbeat; /* RG_M_ALIVE */
	struct rg_ticket tickets[RG_MAX_TICKETS];
	unsigned n_tickets;
	struct rg_applied *applied; /* the members' answers, in the order of cluster.nodes; NULL: nobody has asked */
	bool notice_due; /* the status was read since subscribers were last notified */
	struct rg_events events;
	struct rg_probe_run probe;
	struct rg_tracker *tracks; /* rg_track.c */
	struct rg_preflight *preflight; /* NULL: opt.preflight is not set */
	unsigned answers_under_way; /* own RG_M_ANSWERS */
	bool any_tracked; /* a service has had a `tracked` */
	uint64_t stops, starts; /* count the operations that may have stopped or started a resource here */
	struct rg_losses *losses; /* the last answers of rg_loss.c */
	uint64_t changes; /* counts the events that may have changed the status */
	struct rg_stats stats;
	/* of the step under way */
	struct clu_out *out;
	uint64_t now_ms, wall_us;
	int error;
};

struct rg_peer *rg_peer(const struct rg *rg, const struct rg_node *n);
const char *rg_node_name(const struct rg *rg, uint32_t nodeid);
bool rg_is_lowest(const struct rg *rg); /* of the members: speaks for all, where one must */
Hawser__RgMessage rg_message(enum rg_msg_kind kind, const struct rg_svc *s); /* s: what it is about, or NULL */
void rg_send(struct rg *rg, Hawser__RgMessage *m);
/* lists: more fields, packed (clu_pb.h). It is freed. */
void rg_send_with(struct rg *rg, Hawser__RgMessage *m, struct clu_buf *lists);
void rg_reply_with(struct rg *rg, uint64_t client, Hawser__RgAnswer *a, struct clu_buf *lists); /* the request is done */
void rg_reply_code(struct rg *rg, uint64_t client, int code, const char *why); /* the request is done */
void rg_note_node(struct rg *rg, enum clu_level level, const char *event, uint32_t nodeid, const char *from, const char *to,
	const char *why);
void rg_note_findings(struct rg *rg, const char *object, struct clu_buf *b); /* logs each line, and frees b */
void rg_text_set(struct rg *rg, struct clu_buf *text, const char *value); /* cut to RG_WHY_MAX; "" takes no memory */
/* The verdict of what the service tracks on this node. The group is told of each change. */
void rg_set_tracked(struct rg *rg, struct rg_svc *s, enum rg_ability ability, uint32_t shortfall, const char *why);
bool rg_hangs(const struct rg *rg, const struct rg_node *n); /* its heartbeats are missing (rg_alive.c) */

/* A newer version of cluster.conf than the group has, by the word of ccsd; 0: there is none. */
uint64_t rg_missed_version(const struct rg *rg);
/* A new group may have been founded with a cluster.conf from before maintenance mode. ccsd's first answer tells. */
bool rg_conf_may_be_old(const struct rg *rg);

#endif
