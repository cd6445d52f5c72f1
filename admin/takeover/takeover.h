/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Hands running services from Pacemaker to Hawser, and back: hawser-takeover(8).
 *
 * No service runs twice, since at most one manager is out of maintenance mode. A manager leaves that mode only after a look at
 * every node has shown the other one stopped and disabled. A manager is stopped only in that mode, so it stops no service.
 *
 * One node gives the orders. It reaches the others by one-time codes (setup.h), which work while no corosync runs. Before each
 * step, every node stores the record below. Each step, and its reverse, can be repeated. So any node can go on, or back.
 *
 * The record is an object:
 *
 *   serial      rises with each write; the highest one counts
 *   self        the name of the node that has stored it
 *   step        the last step that has begun, and is not undone. "" and "done" are the two ends
 *   enabled     for each node, its enabled units of Pacemaker
 *   imported    the cluster.conf that was made of the CIB
 *   xml         the same; on the way back, the version that was in force
 *   primitives  of the CIB: id, class, agent, kind, stopped, service, resource (TYPE:NAME), folder (of pgsql's lock)
 *   restarts    the ids of the primitives that the old manager stops, and the new one starts
 *   services    those that ran under the old manager
 *   primaries   for each replicated service, the node of its primary
 *   was_stopped Pacemaker has been stopped since it last managed the cluster
 *   named       the replicated services whose primary Hawser has on record
 *
 * Functions that return text give the reason for their failure, or NULL.
 */
#ifndef TAKEOVER_H
#define TAKEOVER_H

#include "task_draft.h"

#define TAKEOVER_DONE "done"
#define TAKEOVER_LAST_ORDER "end"
#define TAKEOVER_ORDER_S 600

/* The kinds of primitives. The others have "". */
#define TAKEOVER_PLAIN "plain"
#define TAKEOVER_REPLICA "replica"
#define TAKEOVER_UNIT "unit" /* a daemon that cannot outlive corosync */
#define TAKEOVER_SENSOR "sensor" /* it sets a node attribute that rules read */

/* ---- takeover_judge.c: pure ---- */

/*
 * Of the XML of crm_mon, an object with "nodes", "active" (the nodes by primitive), "promoted" (the node by primitive),
 * "maintenance", the nodes that are "absent", and sentences in "obstacles". Or a failure.
 */
json_t *takeover_read_status(const char *xml);
/* Of the XML of crm_simulate, an object with the ids of what it "stops", and sentences on what it "moves" or restarts. */
json_t *takeover_read_actions(const char *xml);
/* A sentence for each difference. probes: for each node, the result of the order "probe". */
json_t *takeover_differences(const json_t *primitives, const json_t *status, const json_t *probes);
/* Hawser runs a service whole or not at all. So each primitive of a service joins one that is in `ids`. */
void takeover_add_siblings(const json_t *primitives, json_t *ids);
/* The services of these primitives, each once. */
json_t *takeover_services_of(const json_t *primitives, const json_t *ids);
/* For each service that Hawser would start although Pacemaker does not, the sentence that says so. */
json_t *takeover_changes(const xmlNode *root, const json_t *primitives, const json_t *status);
/* A sentence on a resource that a service has in `after`, and lacks in `before`. NULL: there is none. */
const char *takeover_added_resource(const xmlNode *before, const xmlNode *after);
/* NULL: the file has none of that name, "service:web" or "vm:guest". */
const xmlNode *takeover_service(const xmlNode *root, const char *name);
/* In maintenance mode, and patient with nodes that start late. */
const char *takeover_interim_conf(const xmlNode *root);
/* The reverse, with the values of `wanted`. */
const char *takeover_final_conf(const xmlNode *root, const xmlNode *wanted);

/* ---- takeover_pacemaker.c: Pacemaker's commands on this node ---- */

json_t *takeover_pacemaker_status(void);
const char *takeover_pacemaker_name(void); /* of this node; NULL: Pacemaker does not answer */
const char *takeover_pacemaker_settle(void); /* waits until it has nothing to do */
const char *takeover_pacemaker_maintenance(bool on);
/* What it would do out of maintenance mode, with these primitives stopped: takeover_read_actions(). */
json_t *takeover_pacemaker_foresee(const json_t *stopped);
const char *takeover_pacemaker_force(const char *id, bool start); /* or stop; on this node, also in maintenance mode */
const char *takeover_pacemaker_hold(const char *id, bool stopped);
/* The next start promotes the copy on that node. */
const char *takeover_pacemaker_prefer(const json_t *primitive, const json_t *nodes, const char *primary);

/* ---- takeover_node.c ---- */

json_t *takeover_record(void); /* of this node; NULL: it has none. Or a failure */
/* Carries out the order in "step" on this machine. */
json_t *takeover_obey(const json_t *request);

/* ---- takeover_team.c ---- */

struct takeover {
	json_t *machines; /* "name" and "code"; the first is this one, without a code */
	json_t *nodes; /* their names */
	json_t *record;
	json_t *changes; /* by service or node: what the new manager will do of its own accord */
	bool force, empty_unlogged;
};

/* arguments may be NULL. A failure begins with the node's name. */
json_t *takeover_ask(const struct takeover *t, const char *node, const char *order, const json_t *arguments);
json_t *takeover_ask_all(const struct takeover *t, const char *order, const json_t *arguments); /* by node, or a failure */
const char *takeover_tell_all(const struct takeover *t, const char *order, const json_t *arguments);
/* Takes the newest record of all nodes, or an empty one. */
const char *takeover_load(struct takeover *t);
const char *takeover_store(struct takeover *t);
/* Whether the probes find each primitive just where Pacemaker has it. */
const char *takeover_compare(const struct takeover *t, const json_t *status);
/* Whether that manager, "pacemaker" or "hawser", is stopped and disabled on every node. */
const char *takeover_is_gone(const struct takeover *t, const char *manager);
/* Runs hawser-postgres with these words on every node, for each replicated PostgreSQL. */
const char *takeover_postgres(const struct takeover *t, const char *verb, bool check);
const xmlNode *takeover_conf(const struct takeover *t, const char *member); /* of the record */

#endif
