/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The state of the lock manager's core. Only the core and its tests include this file. */
#ifndef DLM_STATE_H
#define DLM_STATE_H

#include "clu_buf.h"
#include "clu_heartbeat.h"
#include "clu_lost.h"
#include "clu_out.h"
#include "dlm.pb-c.h"
#include "dlm_core.h"
#include "dlm_wire.h"
#include "fenced.pb-c.h"

#define DLM_TOSS_MS 10000u
#define DLM_CONNECT_MS 1000u /* so long a lock space is not joined for the sake of connections that are missing */
#define DLM_ASK_FENCE_MS 15000u /* a lost node that fenced does not deal with: ask it to */
#define DLM_MAX_SPACES 1024
#define DLM_MAX_SLOTS 4096 /* handles of one lock space on one node: lock ids have 32 bits */

/* A set of node ids, ascending. */
struct dlm_ids {
	unsigned n;
	uint32_t id[CLU_MAX_NODES];
};

/* ---- locks and resources ---- */

/* LOOKUP: new requests of this node's programs that no master has, and that are on their way to none. */
enum dlm_queue {
	DLM_GRANTED,
	DLM_CONVERT,
	DLM_WAITING,
	DLM_LOOKUP,
	DLM_NQUEUES,
	DLM_NO_QUEUE = DLM_NQUEUES
};

/* The owner's operation that has not ended. */
enum dlm_pend {
	DLM_P_NONE,
	DLM_P_REQUEST,
	DLM_P_CONVERT,
	DLM_P_UNLOCK
};

/* What few locks need. */
struct dlm_extra {
	uint8_t lvb[DLM_LVB_LEN]; /* as read or written last */
	uint32_t lvbseq;
	uint64_t xid;
	uint64_t due_ms; /* of its present operation; CLU_NEVER: none */
	uint32_t bounces; /* so often has a supposed master sent it back to the directory */
};

/* What one lock adds to its resource's tally. The masks have a bit for each mode. */
struct dlm_share {
	uint8_t holds, converts, waits, overtakes;
	bool irregular;
};

/* The locks of a resource, counted by mode. With it, the master decides without walking the queues. */
struct dlm_tally {
	uint32_t holds[DLM_NMODES];
	uint32_t converts[DLM_NMODES], waits[DLM_NMODES]; /* by requested mode */
	uint32_t overtakes[DLM_NMODES]; /* waiting locks with NOORDER, by each mode that they accept */
	uint32_t irregular; /* conversions that need a look wherever they stand in the queue */
	uint8_t notified; /* mask of requested modes for which every holder has had its blocking callback */
};

/*
 * A lock of one of this node's programs (node == self), or what the master knows of another node's. Where this node is
 * both owner and master there is one lock for both.
 */
struct dlm_lock {
	struct dlm_lock *next, *prev; /* in a queue of its resource: a ring */
	struct dlm_res *res;
	union {
		struct dlm_client *client; /* ours; NULL: nobody is to hear of it any more */
		struct dlm_lock *hnext; /* another node's: in dlm_space.copies */
	} u;
	struct dlm_lock *pnext, *pprev; /* ours: in dlm_space.pending, while pend is not NONE */
	struct dlm_extra *x; /* NULL: none needed yet */
	uint32_t id, node;
	uint32_t op; /* number of the last operation */
	uint32_t flags; /* DLM_F_* of the last call, and of an unlock */
	uint32_t pid;
	int32_t status; /* another node's: how `op` ended; 0 while it waits */
	int8_t gr, rq;
	int8_t old; /* another node's: a former mode that still blocks, until its owner acknowledges `gr`; else IV */
	int8_t had; /* gr before this operation */
	int8_t high; /* the highest mode that it was told to be in the way of */
	uint8_t queue; /* enum dlm_queue */
	uint8_t pend; /* enum dlm_pend */
	uint8_t sbflags;
	bool bast : 1; /* wants to be told */
	bool sent : 1; /* some master may know of what is pending */
	bool told : 1; /* ... has been handed over since the lock space runs */
	bool read : 1; /* this operation has read the value block */
	bool writes : 1; /* ... writes it */
	bool fresh : 1; /* x->lvb is what the value block holds, and nobody can have written since */
	bool orphan : 1;
	bool bounced : 1; /* ours: the request came back from a node that is not the master */
	bool acks : 1; /* another node's: its owner acknowledges the loss of a mode in this conversion */
	int32_t cancel; /* a cancel of `op` was asked for: its status; else 0 */
	uint8_t said; /* another node's: sbflags of `status`, which may have to be said again */
	struct dlm_share share;
};

struct dlm_lvb {
	uint8_t bytes[DLM_LVB_LEN];
	uint32_t seq;
	bool invalid;
};

struct dlm_res {
	struct dlm_res *hnext;
	union {
		struct dlm_lock *queue[DLM_NQUEUES]; /* first of each */
		struct { /* unused: in dlm_space.tossed */
			struct dlm_res *next, *prev;
			uint64_t until_ms;
		} toss;
	} u;
	struct dlm_lvb *lvb; /* at the master only */
	struct dlm_tally *tally; /* at the master only, once a lock has waited or many are granted */
	uint32_t hash;
	uint32_t master; /* the one node that gets our operations: see dlm_route.c. 0: none yet */
	uint32_t successor; /* while draining: the next value of `master` */
	uint8_t len;
	bool tossed : 1;
	bool asked : 1; /* `master` is the directory node, which has not answered yet */
	bool draining : 1; /* `master` has returned a request: it gets no new ones */
	bool again : 1; /* recovery: its queues have to be looked at */
	bool invalidate : 1; /* recovery: its value block may have been lost */
	bool rebuilt : 1; /* recovery: it is new here, from what the owners have sent */
	bool moved : 1; /* recovery: its new master was told what we have, and may not have heard it */
	char name[];
};

/* ---- this node's programs ---- */

struct dlm_client {
	struct dlm_client *next;
	uint64_t id;
	struct dlm_space *sp;
	unsigned slot;
	uint32_t pid, uid;
	enum { DLM_WANTS_NOTHING,
		DLM_WANTS_OPEN,
		DLM_WANTS_LEFT } wants; /* what its answer waits for */
	bool adopted; /* has locks of other slots */
	uint32_t purge; /* token of its purge for another node, until the group delivers that; 0: none */
	struct dlm_call adoption; /* waits for an operation of its orphan to end; op 0: none */
	struct clu_buf out; /* callbacks of the present step */
	struct dlm_client *out_next;
	bool in_out;
};

/* What a user other than root occupies on this node, in all lock spaces. */
struct dlm_account {
	struct dlm_account *next;
	uint32_t uid;
	uint32_t locks;
	uint32_t ids; /* the sizes of its slots */
	bool warned;
};

/* A range of lock ids. One handle at a time gives them out; its orphans keep theirs. */
struct dlm_slot {
	struct dlm_client *client;
	struct dlm_account *account; /* NULL: root's */
	struct dlm_lock **lock;
	uint32_t size, used;
};

/* ---- lock spaces ---- */

enum dlm_phase {
	DLM_STOPPED, /* members have changed: waiting until all are ready */
	DLM_REBUILD, /* directory and masters are made anew */
	DLM_RUNNING,
	DLM_NPHASES
};

struct dlm_dirent {
	struct dlm_dirent *next;
	uint32_t hash, master;
	uint8_t len;
	char name[];
};

/* A change of the members, as tools show it. */
struct dlm_change {
	uint32_t members, joined, removed, failed;
	uint32_t seq, first_seq; /* of this node; several changes in a row count as one: from first_seq on */
};

/* What this node has seen of a member, present or not. */
struct dlm_seen {
	uint32_t nodeid, added, removed; /* numbers of the changes */
	uint8_t how; /* enum clu_left + 1 of its last end; 0: none */
};

struct dlm_held { /* a message that came before its time */
	struct dlm_held *next;
	uint32_t from;
	struct dlm_msg m;
};

struct dlm_space {
	struct dlm_space *next; /* by name */
	char name[DLM_NAME_MAX + 1];
	uint32_t id;

	/* Replicated: changes on VIEW, MESSAGE, STATE only. */
	uint64_t epoch; /* new with each change of the members; never used twice in a cluster */
	enum dlm_phase phase; /* written by dlm_space_phase() only */
	struct dlm_ids members;
	struct dlm_ids gone; /* left since it ran last */
	struct dlm_ids said; /* whose word for the end of this phase was heard */

	/* Of this node, as a member. */
	bool local;
	bool join_sent, leave_sent, word_sent;
	unsigned users; /* NEW without a RELEASE */
	uint32_t mode, uid, gid;
	struct dlm_ids ends; /* who has sent all that we need for the rebuild */
	struct dlm_res **res;
	uint32_t res_size, n_res;
	struct dlm_lock **copies;
	uint32_t copies_size, n_copies;
	struct dlm_dirent **dir;
	uint32_t dir_size, n_dir;
	struct dlm_slot *slots;
	unsigned n_slots;
	uint32_t n_locks; /* of this node's programs */
	struct dlm_lock *pending; /* oldest first: a ring */
	struct dlm_res *tossed; /* oldest first: a ring */
	uint32_t n_tossed;
	struct dlm_held *held, **held_end;
	uint64_t due_ms; /* no lock's time ends before; CLU_NEVER */
	uint64_t stopped_ms; /* since when; for people */
	struct dlm_change done, now; /* now.members 0: no change is under way */
	struct dlm_seen seen[CLU_MAX_NODES];
	unsigned n_seen;
};

struct dlm_node {
	uint32_t nodeid;
	/* Replicated. */
	bool present;
	bool lost; /* gone without a word: what it has locked stays so until it is fenced */
	enum clu_left how;
	uint64_t incarnation; /* of its dlmd that was seen last */
	uint64_t fence_seq; /* of its newest fencing that was delivered here */
	/* Of this node. */
	uint64_t ask_ms; /* when to ask fenced about it */
	uint64_t added_ms, removed_ms, failed_ms, fenced_ms, fenced_wall_us; /* for people */
	bool link; /* there is a connection to it */
	bool direct; /* ... and it is used, since what was said before is settled */
	bool back; /* it uses one to us */
	unsigned silent; /* so many of our heartbeats have come back since its last message */
	struct clu_buf out; /* messages of the present step */
};

struct dlm_query; /* dlm_admin.c: a question of dlm_tool that other nodes have to answer */

struct dlm {
	struct dlm_options opt;
	uint32_t self;
	bool admitted, shutdown, leaving;
	bool used, idle; /* as the device was told */
	uint64_t connect_ms; /* until when connections to new members are waited for */
	bool clean_due; /* the state of others was taken: they are told that nothing of before is held here */
	bool open; /* the gate, as it was in the step before */
	uint32_t last_op; /* numbers the operations of all locks of this node */

	/* Replicated. */
	uint64_t epoch; /* the last one given to a lock space */
	struct dlm_node nodes[CLU_MAX_NODES]; /* ascending */
	unsigned n_nodes;
	struct dlm_space *spaces;

	/* Of this node. */
	bool quorate;
	struct clu_ring view_ring, quorum_ring;
	Hawser__FencedNews *fence; /* newest word of fenced; NULL: not heard, or gone */
	struct clu_lost tracker;
	struct clu_heartbeat heartbeat;
	struct dlm_account *accounts;
	struct dlm_client *clients;
	struct dlm_client *outs; /* with callbacks of this step */
	struct dlm_client *last; /* found last */
	bool adoptions; /* some client's may wait */
	struct dlm_query *queries;
	uint32_t next_query;
	struct clu_conf *conf;

	struct {
		uint64_t requests, granted, queued, remote, messages, stale, ignored, recoveries;
	} stats;

	/* Of the present step. */
	struct clu_out *out;
	uint64_t now_ms, wall_us;
	int error;
};

/* ---- needed by every request ---- */

/* This node has quorum, and knows it of the present ring. */
static inline bool dlm_gate(const struct dlm *d)
{
	return d->admitted && d->quorate && d->quorum_ring.seq >= d->view_ring.seq;
}

static inline bool dlm_space_runs(const struct dlm *d, const struct dlm_space *sp)
{
	return sp->local && sp->phase == DLM_RUNNING && dlm_gate(d);
}

static inline struct dlm_lock *dlm_owner_find(struct dlm_space *sp, uint32_t id)
{
	unsigned slot = id / DLM_IDS_PER_CLIENT, at = id % DLM_IDS_PER_CLIENT;

	return slot < sp->n_slots && at < sp->slots[slot].size ? sp->slots[slot].lock[at] : NULL;
}

/* for (lk = first; lk; lk = dlm_next(res, lk)) */
static inline struct dlm_lock *dlm_next(const struct dlm_res *r, const struct dlm_lock *lk)
{
	return lk->next == r->u.queue[lk->queue] ? NULL : lk->next;
}

/* ---- dlm_state.c ---- */
extern const char *const dlm_phase_names[DLM_NPHASES];
bool dlm_ids_has(const struct dlm_ids *s, uint32_t id);
bool dlm_ids_add(struct dlm_ids *s, uint32_t id); /* true: it is new */
bool dlm_ids_del(struct dlm_ids *s, uint32_t id); /* true: it was there */
bool dlm_ids_equal(const struct dlm_ids *a, const struct dlm_ids *b);
struct dlm_node *dlm_node_find(struct dlm *d, uint32_t nodeid); /* NULL: never seen */
struct dlm_node *dlm_node_get(struct dlm *d, uint32_t nodeid); /* made if needed; NULL: too many */
const char *dlm_node_name(const struct dlm *d, uint32_t nodeid);
void *dlm_alloc(struct dlm *d, size_t size); /* zeroed; NULL with d->error set */
bool dlm_is_silent(const struct dlm_node *n); /* accepts NULL */
unsigned dlm_silent_seconds(const struct dlm_node *n); /* at least so long */
struct dlm_space *dlm_space_find(struct dlm *d, const char *name);
struct dlm_space *dlm_space_by_id(struct dlm *d, uint32_t id);
struct dlm_client *dlm_client_find(struct dlm *d, uint64_t id);

/* ---- dlm_output.c ---- */
void dlm_send(struct dlm *d, Hawser__DlmMessage *m); /* to the group */
void dlm_peer_send(struct dlm *d, const struct dlm_space *sp, uint32_t to, struct dlm_msg *m);
void dlm_peer_flush(struct dlm *d);
void dlm_peer_link(struct dlm *d, uint32_t nodeid, bool up);
void dlm_peer_again(struct dlm *d, uint32_t nodeid); /* the lock spaces that we share with that node begin a new epoch */
void dlm_client_answer(struct dlm *d, uint64_t id, int error, uint32_t value);
void dlm_client_callback(struct dlm *d, struct dlm_client *c, const struct dlm_callback *cb);
void dlm_client_flush(struct dlm *d);

/* ---- dlm_pending.c ---- */
void dlm_pending_add(struct dlm_space *sp, struct dlm_lock *lk);
void dlm_pending_del(struct dlm_space *sp, struct dlm_lock *lk);
/* Calls fn for each lock with an open operation, oldest first. fn may end any of them. */
void dlm_pending_each(struct dlm *d, struct dlm_space *sp, void (*fn)(struct dlm *, struct dlm_space *, struct dlm_lock *));

/* ---- dlm_waits.c ---- */
/* Why this node does not give its word for the next phase; NULL: nothing stands in the way. */
const char *dlm_recover_waits(struct dlm *d, const struct dlm_space *sp, char *buf, size_t size);

/* ---- dlm_res.c ---- */
uint32_t dlm_hash(const void *name, unsigned len);
struct dlm_res *dlm_res_find(struct dlm_space *sp, uint32_t hash, const char *name, unsigned len);
struct dlm_res *dlm_res_get(struct dlm *d, struct dlm_space *sp, const char *name, unsigned len); /* NULL: no memory */
void dlm_res_free(struct dlm_space *sp, struct dlm_res *r);
bool dlm_res_unused(const struct dlm_res *r);
void dlm_res_rest(struct dlm *d, struct dlm_space *sp, struct dlm_res *r); /* its last lock has gone */
void dlm_res_used(struct dlm_space *sp, struct dlm_res *r); /* a lock comes */
struct dlm_lock *dlm_lock_new(struct dlm *d, struct dlm_space *sp, struct dlm_res *r, uint32_t node, uint32_t id);
struct dlm_extra *dlm_lock_extra(struct dlm *d, struct dlm_lock *lk); /* made if needed; NULL: no memory */
void dlm_lock_free(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk); /* out of all lists; its resource rests */
void dlm_queue_add(struct dlm_lock *lk, enum dlm_queue q, bool head);
void dlm_queue_del(struct dlm_lock *lk);
struct dlm_lock *dlm_copy_find(struct dlm_space *sp, uint32_t node, uint32_t id);
void dlm_space_free_locks(struct dlm *d, struct dlm_space *sp);

/* ---- dlm_tally.c: at the master ---- */
struct dlm_tally *dlm_tally_get(struct dlm *d, struct dlm_res *r); /* made if needed; NULL: no memory */
void dlm_tally_update(struct dlm_lock *lk); /* after a change of its queue or of the modes that it holds */
void dlm_tally_drop(struct dlm_res *r);
unsigned dlm_tally_mask(const uint32_t counts[DLM_NMODES], unsigned own); /* the modes counted, less one for each in `own` */
unsigned dlm_tally_held_by_others(struct dlm *d, const struct dlm_lock *lk); /* a mask of modes; all without memory */

/* ---- dlm_dir.c ---- */
uint32_t dlm_dir_node(const struct dlm_space *sp, uint32_t hash);
/* Who is master; nobody yet: `asker` is from now on. */
uint32_t dlm_dir_lookup(struct dlm *d, struct dlm_space *sp, uint32_t hash, const char *name, unsigned len, uint32_t asker);
void dlm_dir_remove(struct dlm_space *sp, uint32_t hash, const char *name, unsigned len, uint32_t master);
void dlm_dir_clear(struct dlm_space *sp);

/* ---- dlm_quota.c ---- */
/* Sets c->slot. The handle's ids are above *ret_base. 0 or a positive errno. */
int dlm_slot_take(struct dlm *d, struct dlm_space *sp, struct dlm_client *c, uint32_t *ret_base);
bool dlm_slot_admits(struct dlm *d, const struct dlm_client *c, uint32_t id); /* may its user have this new lock? */
bool dlm_slot_add(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk); /* false: no memory */
void dlm_slot_remove(struct dlm_space *sp, const struct dlm_lock *lk);
void dlm_slot_clear(struct dlm_slot *s); /* forgets its locks, and does not free them */
void dlm_accounts_free(struct dlm *d);

#endif
