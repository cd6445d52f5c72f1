/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The replicated state of the fence domain. It changes on VIEW, MESSAGE and STATE only, and is the same on all members. */
#ifndef FENCED_DOMAIN_H
#define FENCED_DOMAIN_H

#include "clu_core.h"
#include "fenced_life.h"

#define FDOM_MAX_NODES 128 /* nodes ever seen or configured; a fence domain's historical limit */
#define FDOM_TEXT 512
#define FDOM_PROTO_MIN 4 /* release 1.0.0 */
#define FDOM_PROTO_REPORT 5 /* a victim that is back is released by its own report; leases count an arbiter */

enum fdom_reason {
	FDOM_R_NODE, /* its machine or corosync failed */
	FDOM_R_PROCESS, /* only its fenced died */
	FDOM_R_STARTUP, /* not seen when the domain was created */
	FDOM_R_MERGE, /* came back from another side of a split with a past of its own */
	FDOM_R_REQUEST, /* a daemon or operator asked for it */
	FDOM_R_ABSENT, /* not there when quorum came back: it may have run with a quorum of its own */
	FDOM_NREASONS
};

enum fdom_how {
	FDOM_H_NONE,
	FDOM_H_AGENT,
	FDOM_H_MEMBER,
	FDOM_H_OVERRIDE,
	FDOM_H_EXTERNAL,
	FDOM_NHOWS
};

/* What a victim that is back reports of itself (fenced_self_report.c). The numbers are sent between nodes. */
enum fdom_report {
	FDOM_REPORT_NONE,
	FDOM_REPORT_BUSY, /* it has to be fenced */
	FDOM_REPORT_STOPPING,
	FDOM_REPORT_STOPPED, /* it holds nothing */
	FDOM_REPORT_RESTARTED, /* this is not the boot that failed */
	FDOM_NREPORTS
};

struct fdom_done {
	enum fdom_how how;
	bool stopped; /* MEMBER: by FDOM_REPORT_STOPPED */
	uint32_t master;
	uint64_t seq;
	uint64_t detected_us, started_us, done_us;
	uint32_t took_ms;
	char agent[128];
	char power[128]; /* the devices that switched the node off; "" after any other kind of fencing */
};

/* What will release a victim when the storage servers have cut it off. No agent runs for it meanwhile. */
struct fdom_proof {
	enum fdom_how how; /* MEMBER or EXTERNAL; NONE: there is no proof */
	uint32_t master;
	char power[128];
};

struct fdom_victim {
	enum fdom_vstate state; /* written by fdom_victim_apply() only */
	enum fdom_reason reason;
	uint64_t seq; /* tells one failure of a node from the next */
	bool gone; /* the whole node left the cluster, so it may have rebooted */
	enum fdom_report report; /* of the daemon that is present */
	struct fdom_proof proof;
	uint32_t fencer;
	uint32_t attempts;
	uint64_t since_us, started_us; /* for people; the only fields that may differ between members */
	char text[FDOM_TEXT]; /* last failure, or the reason given with the request */
};

struct fdom_node {
	uint32_t nodeid;
	uint64_t incarnation;
	bool present; /* its daemon is in the group */
	bool member; /* of the domain */
	bool external; /* fenced by hand while present: answers its coming loss */
	uint32_t manual_fencer; /* the node on which fence_node runs its agents now; 0 = none */
	bool standing; /* its last failure was dealt with, and it was not back since */
	/*
	 * It may run agents that the present state knows nothing of: it was master and was made a
	 * victim though it is alive, or it came from another side of a split. So long as it has not
	 * said that it runs none any more, nobody but it is fenced.
	 */
	bool yields;
	bool serves; /* disks to other nodes */
	bool served; /* it was lost as a server, and has neither been fenced nor reported since */
	uint64_t boot; /* from its last JOIN, or from a REPORT of no restart */
	uint64_t off_boot; /* the boot that a power device claims to have ended, until the node is heard again */
	char alarm[320];
	uint32_t services; /* active there, by its last message; exact only in a pair */
	uint64_t left; /* beside it: struct clu_services */
	uint32_t wait_ms; /* what it has promised about its watchdog; 0 = nothing */
	bool arbitrated; /* by that promise, half of the nodes renew its lease only with the arbiter's vote */
	struct fdom_victim v;
	struct fdom_done done;
	struct fdom_node_local *local; /* never NULL; an incomplete type in this layer */
};

struct fdom_domain {
	struct fdom_node nodes[FDOM_MAX_NODES]; /* ascending node id */
	unsigned n_nodes;
	uint32_t master; /* 0 = domain without members */
	uint32_t first; /* of two members, the one that fences without waiting */
	uint64_t seq; /* last number given to a victim or a history entry */
	uint32_t proto; /* the version that the group speaks */
	uint64_t view_no; /* losses of nodes so far: what was said before one may be wrong behind it */
	uint64_t count_no; /* how often those missing were counted anew, see fenced_absent.c */
	/*
	 * The founding of the domain is over: who was missing then has come, or was
	 * fenced. Before that nobody may rely on the domain, and nobody has done
	 * anything in it that another side of a split would have to fear.
	 */
	bool complete;
};

extern const char *const fdom_reason_names[FDOM_NREASONS];
extern const char *const fdom_how_names[FDOM_NHOWS];

const struct fdom_node *fdom_domain_find(const struct fdom_domain *dom, uint32_t nodeid); /* NULL when not known */
unsigned fdom_victim_count(const struct fdom_domain *dom);
/* The victim is back, and needs no fencing. */
bool fdom_is_harmless(const struct fdom_domain *dom, const struct fdom_node *n);
/* By node id, in a circle; 0 = there is no other. */
uint32_t fdom_next_member(const struct fdom_domain *dom, uint32_t nodeid);
/* The master has failed at n, and another member is to try. */
bool fdom_passes_on(const struct fdom_domain *dom, const struct fdom_node *n);
/* A node besides n that may still run agents; 0 = none. */
uint32_t fdom_yielding(const struct fdom_domain *dom, const struct fdom_node *n);

#endif
