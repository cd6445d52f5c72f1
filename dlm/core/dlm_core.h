/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The distributed lock manager as a pure state machine (architecture.md S4).
 *
 * The daemons of all nodes are one group. What they agree on (which node takes part in which lock space, and how far a
 * recovery is) changes by ordered messages and views only. Locks themselves are not replicated: each resource has one
 * master, the node that used it first, and only the master decides who is granted what. Any node finds the master by
 * asking the resource's directory node, which a hash of its name gives.
 *
 * Every operation of a lock has a number. An owner keeps it until the master has said how it ended, and says it again
 * whenever messages may have been lost; the master answers a number that it knows without doing anything twice. So a
 * recovery only has to make sure that each resource has a master with the right locks.
 *
 * doc/locks.md describes the layers.
 */
#ifndef DLM_CORE_H
#define DLM_CORE_H

#include "clu_core.h"
#include "dlm_modes.h"

struct dlm;

struct dlm_options {
	bool direct; /* there are connections to all other nodes from the start (tests) */
	bool no_heartbeats; /* for the explorer, in which no dlmd hangs */
	uint32_t toss_ms; /* how long an unused resource is kept; 0 = 10000 */
};

struct dlm *dlm_new(const struct dlm_options *opt); /* NULL when out of memory */
struct dlm *dlm_free(struct dlm *d); /* accepts NULL, returns NULL */

extern const struct clu_core_ops dlm_ops;

/* ---- what the daemon's device tells the core (struct clu_device) ---- */

enum dlm_said {
	DLM_SAID_CALL = 1, /* id: client; data: struct dlm_call. Answered by DLM_ASK_ANSWER, at once or later */
	DLM_SAID_REQUESTS, /* id: client; data: struct dlm_request[] */
	DLM_SAID_GONE, /* id: client: it has closed its handle, or is dead */
	DLM_SAID_PEER, /* id: node; data: messages as the core of that node has made them */
	/*
	 * id: node; result 1: there is a connection to it; 0: it broke, and what was under way is lost. Without one, messages
	 * take the way through the group, which is slower.
	 */
	DLM_SAID_LINK,
	/* DLM_ASK_USED 1 has failed. It must be the next event, so that no program gets a handle in between. */
	DLM_SAID_NOT_RECORDED,
};

/* ---- what the core asks of the device ---- */

enum dlm_ask {
	DLM_ASK_ANSWER = 1, /* id: client; data: struct dlm_answer */
	DLM_ASK_CALLBACKS, /* id: client; data: struct dlm_callback[] */
	DLM_ASK_PEER, /* id: node; data: messages. They arrive in their order, or LINK 0 is said */
	DLM_ASK_PEERS, /* data: uint32_t[]: the nodes that there should be connections to */
	/*
	 * id 1: before this node joins its first lock space; 0: it has left the last one. A daemon that dies between the two
	 * leaves programs with locks behind: no other one may start before the machine does.
	 */
	DLM_ASK_USED,
	/* id: this node; data: the cluster's name */
	DLM_ASK_CLUSTER,
	/* id: how many nodes are in this lock space, 0: this one is not; data: uint32_t[]: which; behind them its name */
	DLM_ASK_MEMBERS,
	/* While it is used. id 1: no program has a handle or a lock, so a split needs no fencing of this node; 0: one may have */
	DLM_ASK_IDLE,
};

/* A client is one handle of one lock space, or none yet. */
enum dlm_call_op {
	DLM_CALL_NEW = 1, /* join the lock space if this node is not in it, count one user more, and open it */
	DLM_CALL_OPEN, /* open one that this node is in */
	DLM_CALL_RELEASE, /* one user less; the last one has the node leave it. By a client that has opened nothing */
	DLM_CALL_ADOPT, /* take over an orphan: name, mode */
	DLM_CALL_PURGE, /* value: node, pid, flags. The answer's value is 1 if the handle's own locks were dropped */
	DLM_CALL_UNLOCK, /* a lock of another handle: value: lock id, flags. Without a callback */
	DLM_CALL_DEADLOCK, /* cancel, with EDEADLK as its status: value: lock id */
	DLM_CALL_VERSION, /* is there a lock manager? */
};

#define DLM_NEW_FS 0x4u /* flags of DLM_CALL_NEW: as in libdlm.h */
#define DLM_NEW_EXCL 0x8u
#define DLM_RELEASE_FORCE 0x1u /* flags of DLM_CALL_RELEASE: give up orphans */
#define DLM_RELEASE_ALL 0x2u /* for all users; EBUSY if there are several, and a handle is open */
#define DLM_PURGE_OWN 0x1u /* pid is the caller's. A callback reports the end of each lock, so that its id can be reused */

struct dlm_call {
	uint32_t op;
	uint32_t flags;
	uint32_t value, pid;
	int32_t mode; /* of a lock, or of access to the lock space (as of a file) */
	uint32_t caller_pid, uid, gid; /* written by the daemon, as the kernel told it */
	uint32_t len;
	char name[DLM_NAME_MAX];
};

struct dlm_answer {
	int32_t error; /* 0 or a positive errno */
	uint32_t value; /* NEW, OPEN: the first id that this handle may give to its locks; ADOPT: the lock's id */
};

/*
 * Ids of locks are chosen by the client (it must know them before anybody has answered): `value` of its answer and
 * those above it, up to the next multiple of this number.
 */
#define DLM_IDS_PER_CLIENT (1u << 20)

#define DLM_LOCKS_PER_USER (1u << 18) /* on one node, orphans included; root has no limit. A request beyond ends with ENOLCK */
#define DLM_MAX_UNUSED (1u << 18) /* resources without locks that one lock space keeps */

enum dlm_request_op {
	DLM_REQ_LOCK = 1,
	DLM_REQ_CONVERT,
	DLM_REQ_UNLOCK
};

struct dlm_request {
	uint32_t id;
	uint32_t flags;
	uint8_t op;
	int8_t mode;
	uint8_t len;
	uint8_t bast; /* wants to hear when it is in the way */
	uint32_t timeout_cs; /* with DLM_F_TIMEOUT: centiseconds */
	uint64_t xid; /* the transaction that deadlock detection counts this lock to; 0 = the process */
	char name[DLM_NAME_MAX];
	uint8_t lvb[DLM_LVB_LEN];
};

enum dlm_callback_kind {
	DLM_CB_DONE = 1,
	DLM_CB_BLOCKS
};

struct dlm_callback {
	uint32_t id;
	int32_t status; /* DONE: 0, a positive errno, DLM_ECANCEL or DLM_EUNLOCK */
	uint8_t kind;
	int8_t mode; /* DONE: granted now, IV: the lock has ended; BLOCKS: what somebody waits for */
	uint8_t sbflags;
	uint8_t has_lvb;
	uint8_t lvb[DLM_LVB_LEN];
};

#endif
