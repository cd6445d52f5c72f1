/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The inside of cmand's core, for its own files: core, agree, watch, say. */
#ifndef CMAND_CORE_PRIV_H
#define CMAND_CORE_PRIV_H

#include "clu_conf.h"
#include "clu_out.h"
#include "cmand.pb-c.h"
#include "cmand_core.h"
#include "cmand_deaf.h"
#include "cmand_keys.h"
#include "cmand_lease.h"

#define CMAND_WHY_MAX 1024
#define CMAND_SETTINGS_MAX 640
#define CMAND_PROTO_SETTINGS 2 /* from this version on, each member publishes its settings */
#define CMAND_MAX_WAITING 64

struct cmand_node {
	uint32_t nodeid;
	Hawser__CmandState state;
	uint64_t version;
	uint64_t key;			/* mark of the one that its corosync would read; 0: none, or not known */
	struct cmand_keys keys;		/* those that its corosync has loaded */
	char why[CMAND_WHY_MAX];
	char settings[CMAND_SETTINGS_MAX];
	bool tells_daemons;
	char daemons_behind[CMAND_BEHIND_MAX];
};

/* Replicated state: written on VIEW, MESSAGE and STATE only. */
struct cmand_group {
	struct cmand_node nodes[CLU_MAX_NODES];	/* the members, ascending */
	unsigned n;
	uint64_t reload;		/* number of the one that is open; 0: none */
	uint32_t reload_from;
	uint64_t reload_version;
	bool reload_missed;		/* somebody has come since it began, whose corosync may have read an older file */
	uint64_t reloads;
	uint64_t tried;			/* corosync was asked to take over this version, and said yes */
};

struct cmand_waiting {
	uint64_t client;		/* 0: free */
	uint64_t version;
	bool again;			/* its AGAIN has not come back yet */
	uint64_t since_ms;
};

/* Ids of children. */
enum { CMAND_CHILD_LOOK = 1, CMAND_CHILD_RELOAD = 2, CMAND_CHILD_ANSWER = 3, CMAND_CHILD_LINKS = 4, CMAND_CHILD_LEAVE = 5,
	CMAND_CHILD_QDEVICE = 6 };

struct cmand_qdevice {
	bool child, killed;		/* our child runs; its end is no failure */
	uint64_t retry_ms;		/* 0: no pause */
	uint64_t quiet_ms;		/* no failure is logged before */
};

struct cmand_daemons {
	cmand_behind_fn *find_behind;	/* NULL: this node does not tell */
	uint64_t version;		/* of its last SAY */
	char behind[CMAND_BEHIND_MAX];	/* as it was last sent */
	uint64_t check_ms;		/* 0: none is behind */
	unsigned pause_ms;
};

struct cmand_core {
	char *apply;
	struct cmand_group g;

	/* local */
	uint32_t nodeid;
	bool member;
	uint32_t proto;			/* of the last view */
	uint64_t now_ms;
	bool leaving;
	uint64_t leave_ms;
	bool quorum_known, quorate;
	uint32_t q_nodes[CLU_MAX_NODES];
	unsigned n_q_nodes;
	uint64_t ring, go_ring;		/* sequence numbers: of the last quorum notice, and of that when we said GO */
	struct clu_conf *conf;		/* in force */
	uint64_t version;
	bool look_due;			/* something may have changed since the last look began */
	bool look_said;			/* our LOOK is on its way */
	bool look_allowed;		/* it has come back; the program was not started yet */
	bool looking;			/* the program runs */
	uint64_t look_version;
	uint64_t retry_ms;		/* 0: none is due */
	bool go_said;			/* our GO is on its way */
	bool reloading;			/* our reload runs */
	uint64_t reload_number;
	uint64_t reload_next;		/* to be run when the present one has ended; 0: none */
	bool answering;			/* the answerer runs ... */
	bool answer_end;		/* ... and was told to end, for a new document */
	uint64_t renew_ms;		/* ... or will be by then; 0: it has the document in force */
	uint64_t answer_retry_ms;	/* after its failure; 0: none */
	bool answer_failed;		/* that is in the log */
	struct cmand_deaf deaf;
	struct cmand_lease lease;
	struct cmand_qdevice qdevice;
	struct cmand_daemons daemons;
	bool watching;			/* a program looks at the links, or takes this node out of the cluster */
	char noted[CMAND_WHY_MAX];	/* what the log has of the present state */
	struct cmand_waiting waiting[CMAND_MAX_WAITING];
};

/* cmand_agree.c: the replicated part, and what it makes this node do */
void cmand_on_view(struct cmand_core *c, const struct clu_view *v, struct clu_out *out);
void cmand_on_message(struct cmand_core *c, const struct clu_message *m, struct clu_out *out);
int cmand_on_state(struct cmand_core *c, const struct clu_message *m, struct clu_out *out);
int cmand_snapshot(const void *core, struct clu_buf *ret);
/* What is known of each node, for a message: c->g.n of `nodes`, `list` pointing at them. Their texts stay the core's. */
void cmand_pack_nodes(const struct cmand_core *c, Hawser__CmandNode *nodes, Hawser__CmandNode **list);
void cmand_group_reset(struct cmand_core *c);
/* The mark that most nodes have, and whether another one has another. */
bool cmand_keys_differ(const struct cmand_group *g, uint64_t *ret_most);
/* Takes the next step that is possible now. */
void cmand_progress(struct cmand_core *c, struct clu_out *out);
void cmand_look_ended(struct cmand_core *c, const struct clu_child_end *e, struct clu_out *out);
void cmand_reload_ended(struct cmand_core *c, const struct clu_child_end *e, struct clu_out *out);

/* cmand_watch.c: a membership that corosync never finishes */
void cmand_watch(struct cmand_core *c, const struct clu_quorum *q, struct clu_out *out);
void cmand_links_ended(struct cmand_core *c, const struct clu_child_end *e, struct clu_out *out);
void cmand_leave_ended(struct cmand_core *c, const struct clu_child_end *e, struct clu_out *out);

/* cmand_daemons.c */
void cmand_daemons_add(struct cmand_core *c, Hawser__CmandMessage *say);
void cmand_daemons_on_timer(struct cmand_core *c, struct clu_out *out);
void cmand_daemons_take(struct cmand_node *n, bool tells, const char *behind);

/* cmand_qdevice.c */
void cmand_qdevice_progress(struct cmand_core *c, struct clu_out *out);
void cmand_qdevice_ended(struct cmand_core *c, const struct clu_child_end *e, struct clu_out *out);

/* cmand_say.c: what people hear of it */
enum cmand_sum { CMAND_APPLIED, CMAND_APPLYING, CMAND_WAITING, CMAND_RESTART, CMAND_BROKEN };
/* The state of the whole, with its reason in lines (appended). */
enum cmand_sum cmand_sum_up(const struct cmand_core *c, struct clu_buf *why);
void cmand_on_request(struct cmand_core *c, const struct clu_request *r, struct clu_out *out);
/* Answers those who wait if there is something to say; notes a new state. */
void cmand_tell(struct cmand_core *c, struct clu_out *out);
uint64_t cmand_tell_deadline(const struct cmand_core *c);
void cmand_client_gone(struct cmand_core *c, uint64_t client);
void cmand_dump(const void *core, struct clu_buf *ret);

#endif
