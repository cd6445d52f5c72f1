/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The fence domain as a pure replicated state machine (doc/architecture.md S2, S3).
 *
 * The daemons of all nodes are one group; membership of the domain is
 * replicated state on top of it, changed by JOIN and LEAVE messages. A domain
 * member that is lost becomes a victim on every member. One member, the master,
 * runs its fence agents; what came of it is sent, and only the delivery of that
 * message (or of an operator's word, or the victim's return as a newly started
 * daemon) releases the victim.
 *
 * Master: the lowest node id of the domain. While there are victims it stays
 * who it is as long as it is a member, so that a joining node never starts an
 * agent beside one that already runs. A master whose attempts have failed hands over to the next member.
 *
 * Files: fenced_core.c (events), fenced_view.c (membership, snapshot),
 * fenced_apply.c (messages), fenced_victims.c, fenced_run.c (agents), fenced_restore.c, fenced_yield.c, fenced_absent.c,
 * fenced_expel.c, fenced_pair.c, fenced_lease.c,
 * fenced_prepare.c, fenced_request.c, fenced_news.c. What to run for a node: clu_fence_plan.h.
 */
#ifndef FENCED_CORE_H
#define FENCED_CORE_H

#include "clu_core.h"

#define FDOM_UNSET INT64_MIN

/* From the command line; what is unset comes from cluster.conf, then from the defaults. */
struct fdom_options {
	bool clean_start;		/* no startup fencing */
	bool skip_undefined;		/* no startup fencing of nodes without a method */
	int64_t post_join_delay_s;	/* FDOM_UNSET, -1 = for ever */
	int64_t post_fail_delay_s;
	const char *reset_file;		/* takes the reason of a reset by the watchdog; may be NULL */
	uint64_t boot;			/* not 0, and another one after each boot of this machine */
	uint32_t services_left;		/* by rgmanager's records, so many services may be active here at the start */
	/*
	 * Finds the program of an agent, as clu_path_agent("fence", ...) does. The
	 * one question a core asks outside of its events, so that argv[0] is final;
	 * a test answers it from a table.
	 */
	int (*find_agent)(const char *name, const char *prefer, char *ret, unsigned size);
	/* Does this program obey --gated (fenced_prepare.c)? NULL: none does. */
	bool (*can_prepare)(const char *path);
	/* May this program be asked for its metadata (fenced_describe.c)? NULL: none may. */
	bool (*has_metadata)(const char *path);
	/* Does a gnbd_serv of this cluster node run, or has a dead one left a write at a disk? NULL: never. */
	bool (*storage_busy)(void *ctx);
	void *storage_ctx;
	const char *ping_program;	/* fenced_ping; NULL: no address is ever known to be silent */
	const char *evidence_file;	/* keeps what the fence methods said (fenced_evidence.c); may be NULL */
	bool no_scheduled_check;	/* for rg_test, which shows failures only ... */
	bool devices_are_proven;	/* ... and assumes that a check has succeeded */
};

enum fdom_device {
	FDOM_DEVICE_SILENT,	/* event. data: the ids (uint32_t) of all nodes that seem silent now (fenced_silence.h) */
	/* action. data: the path of the watchdog, id: its time-out in ms. Answered by an event: result, and the reason as data */
	FDOM_DEVICE_ARM,
	FDOM_DEVICE_FEED,	/* action: feed the watchdog, if the clock is still before `id` */
	FDOM_DEVICE_DISARM,
};

struct fdom;

/* Copies the options. NULL when out of memory. */
struct fdom *fdom_new(const struct fdom_options *opt);
/* text: the content of evidence_file. false: it is damaged, and was left out. */
bool fdom_remember(struct fdom *d, const char *text);
struct fdom *fdom_free(struct fdom *d);		/* accepts NULL, returns NULL */

extern const struct clu_core_ops fdom_ops;

#endif
