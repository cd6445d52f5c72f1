/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the process around the core gives it: options, look-ups and its device. */
#ifndef FENCED_OPTIONS_H
#define FENCED_OPTIONS_H

#include "clu_core.h"

#define FDOM_UNSET INT64_MIN

/* What a node may hold that another must not touch. */
enum fdom_holding {
	FDOM_HOLDS_SERVICE = 1 << 0,
	FDOM_HOLDS_LOCKSPACE = 1 << 1, /* of dlmd */
	FDOM_HOLDS_IMPORT = 1 << 2,
	FDOM_HOLDS_KERNEL_LOCKS = 1 << 3, /* a cluster mount, a lock space of the kernel, or dlm_controld */
};

/* From the command line; what is unset comes from cluster.conf, then from the defaults. */
struct fdom_options {
	bool clean_start; /* no startup fencing */
	bool skip_undefined; /* no startup fencing of nodes without a method */
	int64_t post_join_delay_s; /* FDOM_UNSET, -1 = for ever */
	int64_t post_fail_delay_s;
	const char *reset_file; /* takes the reason of a reset by the watchdog; may be NULL */
	uint64_t boot; /* not 0, and another one after each boot of this machine */
	bool abandoned; /* an earlier fenced of this boot has ended without leaving the domain */
	uint32_t services_left; /* by rgmanager's records, so many services may be active here at the start */
	/*
	 * Finds the program of an agent, as fenced_program_find() does. The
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
	/* Looks at the machine, and returns bits of enum fdom_holding. NULL: no stop can be verified. */
	unsigned (*holdings)(void *ctx);
	void *holdings_ctx;
	const char *ping_program; /* fenced_ping; NULL: no address is ever known to be silent */
	const char *evidence_file; /* keeps what the fence methods said (fenced_evidence.c); may be NULL */
	const char *loan_file; /* fenced_loan.h; NULL: this node lends its vote to nobody */
	const char *record_file; /* for fenced_announce; may be NULL */
	bool marks_membership; /* by FDOM_DEVICE_MARK */
	bool no_scheduled_check; /* for rg_test, which shows failures only ... */
	bool devices_are_proven; /* ... and assumes that a check has succeeded */
};

enum fdom_device {
	/* event. data: the ids (uint32_t) of all nodes that seem silent now (fenced_silence.h). id: the last token's time */
	FDOM_DEVICE_SILENT,
	/* action. data: the path of the watchdog, id: its time-out in ms. Answered by an event: result, and the reason as data */
	FDOM_DEVICE_ARM,
	/* action: feed the watchdog, if the clock is still before `id`. event: its result has changed */
	FDOM_DEVICE_FEED,
	FDOM_DEVICE_DISARM,
	FDOM_DEVICE_STALL, /* event. data: for how many ms (uint32_t) corosync has not answered */
	FDOM_DEVICE_MARK, /* action. id 1: this node has joined the domain; 0: it has left in order */
	FDOM_DEVICE_NETWORKS, /* event. data: struct fdom_networks */
	FDOM_DEVICE_ARBITER, /* event. id: 1 while corosync has the vote of qnetd, else 0 */
	FDOM_DEVICE_OVERDUE, /* event. data: struct fdom_overdue (fenced_totem.h); none: the token is back */
	FDOM_DEVICE_TOTEM, /* action. data: struct fdom_totem_order. Answered by an event with struct fdom_totem */
	FDOM_DEVICE_CHANNEL, /* event. id: 1 while datagrams can be sent. data: the key file and the addresses, for record_file */
	/*
	 * event. data: an authentic FdomDatagram.
	 * action. id: the node. data: a struct fdom_network with its address (none: corosync's links), then the FdomDatagram.
	 */
	FDOM_DEVICE_DATAGRAM,
};

#define FDOM_PORT "5412" /* UDP; the last of the range that firewalls open for corosync */
#define FDOM_RECORD_FILE "fenced.announce" /* in the folder of durable state */
#define FDOM_RECORD_HEADER "hawser announce 1\n"

#define FDOM_JOINED_FILE "fenced.joined" /* in the run-time folder; exists between those two, and outlives fenced */

#define FDOM_ARMED_SLOW 1 /* a result of FDOM_DEVICE_ARM beside 0: see fence_lease.slow */

#endif
