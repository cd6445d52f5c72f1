/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rgmanager as a pure replicated state machine: where each service runs, and why
 * (doc/architecture.md S1, S6, S7, section 4).
 *
 * All daemons are one group and hold the same state. Every member computes every
 * decision itself, at the same point of the order, so a decision needs no message
 * of its own: the moment "n1 is fenced" is delivered, all members set the
 * service to `starting` on the same node, and that node runs the start in the
 * same step.
 *
 *     request, result of an operation, fencing, quorum  --SEND-->  delivered to all
 *     delivered  ->  rg_apply_*()  ->  rg_evaluate()  ->  rg_local_act()
 *                    state changes     placement          this node's agents
 *
 * Why a service is active on one node only (S1):
 * - it has one owner in the replicated state, and only the owner starts it, after
 *   delivery;
 * - after a loss nothing at all is started before every lost node is known to be
 *   fenced: a lost node may have seen a message that no survivor saw;
 * - nor before a member has confirmed quorum for the present view;
 * - without quorum, or when the replicated state was replaced, a node stops
 *   whatever it runs, before anything else;
 * - a node takes part only after it has stopped every configured service once;
 * - what runs on, or may, where no rgmanager looks after it stands on the disks of
 *   the others, and is said before anything is started.
 *
 * doc/rgmanager.md describes the layers and files.
 */
#ifndef RG_CORE_H
#define RG_CORE_H

#include "clu_core.h"
#include "rg_cluster.h"
#include "rg_meta.h"

/* Result codes of operations, as clusvcadm shows and exits with them (doc/original/rgmanager.md 2). */
enum rg_code {
	RG_ESUCCESS = 0, RG_EFAIL = -1, RG_EABORT = -2, RG_EFORWARD = -3, RG_ENOSERVICE = -4, RG_EDEADLCK = -5,
	RG_EAGAIN = -6, RG_EDEPEND = -7, RG_EINVAL = -8, RG_EQUORUM = -9, RG_ERUN = -10, RG_EFROZEN = -11,
	RG_ENODE = -12, RG_EFENCE = -13, RG_ESCRIPT = -14, RG_EDOMAIN = -15, RG_EEXCL = -16, RG_ERELO = -17,
	RG_EPERM = -18, RG_EWARNING = -19
};

/* "Success", "Failure", ...; "Unknown". */
const char *rg_code_text(int code);

struct rg_options {
	bool no_init_stop;		/* -N: do not stop at the start what the others know as frozen here */
	const char *left_path;		/* note of services left alone elsewhere; NULL: none is kept. Not copied. */
	const void *left;		/* its content, "" when there is none; as rg_left_check() likes it */
	size_t left_len;
	const char *decisions_path;	/* disabled and frozen services (rg_decision.c); NULL: no file is kept. Not copied. */
	const void *decisions;		/* its content, as rg_decisions_check() accepts it */
	size_t decisions_len;		/* 0: there is no file */
	const char *history_path;	/* moves and times of the services (rg_record.c); NULL: no file is kept. Not copied. */
	const void *history;		/* its content, as rg_record_check() accepts it */
	size_t history_len;		/* 0: there is no file */
	struct rg_registry registry;	/* agents' metadata */
	/*
	 * The programs that run on events (rg_event.c), in the order in which they do; NULL behind the last. Number 0 is asked
	 * for when an event is about to be worked off. No function: there are none.
	 */
	const char *(*event_program)(void *ctx, unsigned i);
	void *event_ctx;
	const char *event_path;		/* "PATH=..." for them; NULL: the usual one. Not copied. */
	const char *prefetch;		/* the program of rg_prefetch.c; NULL: none is run. Not copied. */
	const char *shell;		/* runs health_program; NULL: this node counts as healthy. Not copied. */
	const char *health;		/* the program for health_gateway and health_disks, if there is a shell. Not copied. */
	const char *cgroup_root;	/* the folder for the cgroups of resources; NULL: they get none. Not copied. */
	bool skip_idle_agents;		/* an agent that has nothing to do is not run; rg_test shows every step */
};

/* Sent to subscribers when the status may have changed; the next one comes only after a "status" request. */
#define RG_NOTICE_CHANGED "changed"

#define RG_HEALTH_NAME "health"	/* clu_run.name of the health check */

#define RG_LEFT_FILE "rgmanager.left"
#define RG_LEFT_MAX (1024u * 1024)	/* bytes of such a file */

/* 0, or -EBADMSG: it is none that rgmanager wrote. */
int rg_left_check(const void *data, size_t len);

#define RG_DECISIONS_FILE "rgmanager.decisions"
#define RG_DECISIONS_MAX (4096u * 1024)	/* bytes of such a file */

int rg_decisions_check(const void *data, size_t len);	/* 0 or -EBADMSG */

#define RG_HISTORY_FILE "rgmanager.history"
#define RG_HISTORY_MAX (1024u * 1024)	/* bytes of such a file */

int rg_record_check(const void *data, size_t len);	/* 0 or -EBADMSG */

struct rg;

struct rg *rg_new(const struct rg_options *opt);	/* copies the options; NULL when out of memory */
struct rg *rg_free(struct rg *rg);			/* accepts NULL, returns NULL */

/* Which service the program that a RUN with this id started works for, NULL when none. For simulations and dumps. */
const char *rg_run_service(const struct rg *rg, uint64_t id);

/*
 * What rgmanager's device does (rg_pids.c): watch the process whose number stands in the file that is the data, until it
 * ends. The id is the resource's; a file that names no process is passed over. ADDRESS comes unasked (rg_addresses.c):
 * its data are the 4 or 16 bytes of an address that was removed, or has lost its link.
 */
enum rg_device {
	RG_DEVICE_WATCH, RG_DEVICE_DIED, RG_DEVICE_ADDRESS,
	RG_DEVICE_CGROUP_WATCH,		/* the resource runs: DIED comes when a main process in its cgroup ends */
	RG_DEVICE_CGROUP_STOP,		/* its agent's stop has ended */
	RG_DEVICE_CGROUP_STOPPED,	/* answers a STOP that has a reply_id; the data are a struct rg_cgroup_result */
	RG_DEVICE_LINK_BACK,		/* unasked: a link works again; the id is how many ms it was down */
};

#define RG_CGROUP_NAME_MAX 200

/* The data of CGROUP_WATCH and CGROUP_STOP. */
struct rg_cgroup_request {
	char name[RG_CGROUP_NAME_MAX];	/* below cgroup_root */
	char pid_file[512];		/* WATCH: names a server that is adopted if the cgroup is empty; "": none */
	bool server;			/* WATCH: the resource cannot run without a process */
	bool shared;			/* STOP: another service still uses the resource, and its processes are left alone */
	uint64_t reply_id;		/* STOP: end what is left, and answer with this id; 0: only warn of it */
	uint32_t grace_ms;		/* STOP: between SIGTERM and SIGKILL */
};

struct rg_cgroup_result {
	bool empty;
	bool held_server;		/* the server is known to have run in the cgroup */
	char why[160];			/* it is not empty */
};

extern const struct clu_core_ops rg_ops;

#endif
