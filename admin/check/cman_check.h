/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cman_tool check: will this node be able to join, and if not, what is to be done?
 * Changes nothing. Each part appends its findings; a thing that is in order is a finding
 * as well, so that one sees what was looked at.
 */
#ifndef CMAN_CHECK_H
#define CMAN_CHECK_H

#include <jansson.h>

#include "cman_info.h"

enum cman_verdict { CMAN_FINE, CMAN_UNSURE, CMAN_DOUBT, CMAN_FAULT };	/* ok, unknown, warning, fault */

struct cman_finding {
	const char *part;	/* "names", "ports", ...: static */
	enum cman_verdict verdict;
	struct clu_buf text;	/* what is, and why that matters */
	struct clu_buf remedy;	/* what to do; empty when nothing is */
	json_t *origin;		/* the finding of clu_finding.h that it repeats; NULL: its part is its kind */
};

/* No finding is dropped or cut: the last one may be the fault, and a remedy may end with a command. */
struct cman_findings {
	unsigned n;
	struct cman_finding *f;
	bool lacks_memory;	/* the report then has a fault */
};

void cman_findings_free(struct cman_findings *f);

/* remedy NULL: none. */
void cman_check_add(struct cman_findings *ret, const char *part, enum cman_verdict verdict, const char *remedy,
	const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/* Of the last one that was added: what to do, with the command that does it. */
void cman_check_remedy(struct cman_findings *ret, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* The same: takes a reference, which lasts as long as the process. */
void cman_check_origin(struct cman_findings *ret, json_t *finding);

/* The document in force, and this node's plan for corosync. 0, or a negative errno: no further part can be checked. */
int cman_check_document(const char *name, const struct cman_overrides *over, struct clu_conf **ret_conf,
	struct cman_plan *plan, struct cman_findings *ret);

/* The installed corosync has the transport, and the running one our library. */
void cman_check_corosync(const struct clu_conf *conf, const char *name, const struct cman_overrides *over, struct cman_findings *ret);

/* cman_check_setup.c: other cluster managers, folders, rights, the host's name; the watchdog that the document names. */
void cman_check_setup(struct cman_findings *ret);
void cman_check_watchdog(const struct clu_conf *conf, struct cman_findings *ret);

/* cman_check_conf.c: the validator's warnings, agents that are missing, and times that cost nodes. */
/* of_changes: NULL, or the verdict on each start order and value that the last release treated differently. */
void cman_check_conf(const struct clu_conf *conf, const enum cman_verdict *of_changes, struct cman_findings *ret);

/* cman_check_agents.c: rgmanager accepts the site's own resource agents; at most 20 s. */
void cman_check_agents(const struct clu_conf *conf, struct cman_findings *ret);

/* cman_check_fence.c: asks the fence devices of each node for its state, at most 20 s. */
void cman_check_fence(const struct cman_plan *plan, struct cman_findings *ret);

/*
 * cman_check_names.c: every node name and altname stands for one address, no loopback, of
 * one family per link; ours are on this machine. Fills the plan's addresses.
 */
void cman_check_names(struct cman_plan *plan, struct cman_findings *ret);

/* cman_check_ports.c: corosync's UDP ports are free; running: it has them already. */
void cman_check_ports(const struct cman_plan *plan, bool running, struct cman_findings *ret);

/* cman_check_firewall.c: no rule of this machine drops what goes to and from these ports. */
void cman_check_firewall(const struct clu_conf *conf, const struct cman_plan *plan, struct cman_findings *ret);

/* cman_check_peers.c: time, key, release, and what the other nodes say of theirs. */
void cman_check_clock(const char *conf_path, struct cman_findings *ret);
void cman_check_versions(struct cman_findings *ret);
void cman_check_peers(const struct cman_plan *plan, struct cman_findings *ret);

/* cman_check_cluster.c: of a node that has joined: the list of problems, and the loss of each node; at most 30 s. */
void cman_check_cluster(const struct clu_conf *conf, const char *own_name, struct cman_findings *ret);

/* Prints the findings; the exit code: 0 nothing wrong, 1 a fault, 3 warnings only. Pure but for the output. */
int cman_check_report(const struct cman_findings *f, bool json, struct clu_buf *ret);

/* All of it; prints, and returns the exit code of cman_tool. name: -n of join, or NULL. */
int cman_check(const char *name, const struct cman_overrides *over, bool json);
/* cman_check_upgrade.c: the same for "check --upgrade". */
int cman_check_upgrade(const char *name, const struct cman_overrides *over, bool json);

#endif
