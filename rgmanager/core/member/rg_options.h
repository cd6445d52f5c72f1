/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the program around the core gives it. */
#ifndef RG_OPTIONS_H
#define RG_OPTIONS_H

#include "rg_meta.h"

/* A service that may be active on this node, and the cluster.conf that it runs by (rg_definition.c). */
struct rg_definition_record {
	const char *service;
	const void *document; /* neighbours in a list may point to the same bytes */
	size_t len;
};

struct rg_options {
	bool no_init_stop; /* -N: do not stop at the start what the others know as frozen here */
	const char *ledger_path; /* what nodes without rgmanager hold (rg_ledger_file.c); NULL: no file is kept. Not copied. */
	const void *ledger; /* its content, as rg_ledger_check() accepts it */
	size_t ledger_len; /* 0: there is no file */
	const char *left_path; /* the same for earlier releases; NULL: none is kept. Not copied. */
	const void *left; /* its content, "" when there is none; as rg_left_check() likes it */
	size_t left_len;
	const char *decisions_path; /* disabled and frozen services (rg_decision.c); NULL: no file is kept. Not copied. */
	const void *decisions; /* its content, as rg_decisions_check() accepts it */
	size_t decisions_len; /* 0: there is no file */
	const char *history_path; /* moves and times of the services (rg_record.c); NULL: no file is kept. Not copied. */
	const void *history; /* its content, as rg_record_check() accepts it */
	size_t history_len; /* 0: there is no file */
	const char *sync_path; /* the records of replicated services (rg_sync_file.c). Not copied. */
	const void *sync; /* its content, as rg_sync_file_check() accepts it */
	size_t sync_len; /* 0: there is no file */
	bool assumes_copies; /* a rehearsal: no record is written, and a started copy counts as sound without being asked */
	bool assumes_answers; /* a rehearsal: the answers of the snapshot stay, and count as fresh */
	struct rg_registry registry; /* agents' metadata */
	const char *agent_path; /* --agent-path, for a rehearsal; NULL: none. Not copied. */
	/*
	 * The programs that run on events (rg_event.c), in the order in which they do; NULL behind the last. Number 0 is asked
	 * for when an event is about to be worked off. No function: there are none.
	 */
	const char *(*event_program)(void *ctx, unsigned i);
	void *event_ctx;
	const char *event_path; /* "PATH=..." for them; NULL: the usual one. Not copied. */
	const char *prefetch; /* the program of rg_prefetch.c; NULL: none is run. Not copied. */
	const char *preflight; /* the program of rg_preflight.h; NULL: nothing is checked. Not copied. */
	const char *stop_server; /* hawser-stop-server; NULL: systemd does not run. Not copied. */
	const char *default_key; /* the cluster's key where cluster.conf names none. Not copied. */
	const char *shell; /* for probes; NULL: none is run, and this node passes them all. Not copied. */
	const char *libexec; /* the folder with the helpers of probes. Not copied. */
	const char *cgroup_root; /* the folder for the cgroups of resources; NULL: they get none. Not copied. */
	uint64_t (*device_number)(const char *device); /* of an <fs>, on this node; 0: no block device. NULL: unknown */
	bool (*machine_goes_down)(void); /* asked when the daemon is told to end; NULL: never */
	bool keeps_definitions; /* by RG_DEVICE_DEFINED */
	const struct rg_definition_record *definitions; /* that earlier daemons of this boot have left; read at the START event */
	unsigned n_definitions;
	bool after_earlier_release; /* COMPAT: an rgmanager that kept no such records has run since the boot */
	bool skip_idle_agents; /* an agent that has nothing to do is not run; rg_test shows every step */
};

#endif
