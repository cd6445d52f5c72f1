/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Members and services of the cluster: the one model of clustat, the console and the metrics. Pure. */
#ifndef CLUSTAT_MODEL_H
#define CLUSTAT_MODEL_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include "clu_remedy.h"

#define CLUSTAT_MAX_NODES 128

struct clustat_node {
	uint32_t nodeid;
	const char *name;
	bool online, local, estranged, rgmanager, drained;
};

/* A copy of a replicated service. Texts are "" when there is nothing to say. */
struct clustat_replica {
	const char *of; /* NULL: the service runs no copy */
	const char *role;
	const char *fault; /* why it is not in sync, after the name of its node */
	const char *warning, *error; /* from its agent */
	bool streams;
	uint64_t lag; /* in bytes, if it streams */
};

struct clustat_service {
	const char *name;
	uint32_t state, owner, last_owner, restarts, flags;
	time_t transition;
	const char *why, *wait, *remedy; /* "" when there is nothing to say */
	enum clu_verb verb; /* of the remedy's first step, and its arguments */
	const char *arguments[2];
	const char *start_error; /* on last_owner, if no node could start it; else NULL or "" */
	const char *decision; /* who disabled or froze it, when and why; NULL: no reason was given */
	const char *instance_of; /* the service of which it is an instance; NULL: it is none */
	uint32_t instance_node, instances;
	bool spare; /* stopped, since enough other instances run */
	const uint32_t *left_at; /* nodes where it may be active although it has no owner */
	size_t n_left_at;
	uint32_t failures_in_a_row; /* 0: it does not keep failing */
	bool removed; /* from cluster.conf */
	struct clustat_replica replica;
};

struct clustat_report {
	const char *cluster;
	uint32_t cluster_id;
	uint64_t generation;
	bool quorate;
	const char *qnetd; /* host of <qdevice>; NULL: none */
	bool qnetd_votes;
	const char *maintenance; /* the state of maintenance mode; NULL: it is off */
	bool groupmember; /* this node's rgmanager takes part */
	const struct clustat_node *nodes;
	unsigned n_nodes;
	const struct clustat_service *services; /* sorted by name */
	unsigned n_services;
	bool have_services; /* the daemon answered */
	const char *only_node, *only_service; /* -m, -s; NULL = all */
	bool long_form; /* -l */
	bool terse; /* nothing behind the table about services that are down: scripts read the last line */
	bool with_nodes, with_services;
};

/* "none" for 0, "unknown" for an id that the report does not have. */
const char *clustat_node_name(const struct clustat_report *r, uint32_t id);
/* Whether the filter only_node or only_service lets the name pass. */
bool clustat_shown(const char *only, const char *name);
/* The same for a service. The name of a service selects all its instances. */
bool clustat_service_shown(const struct clustat_report *r, const struct clustat_service *s);
/* s->verb, also from an rgmanager that sends none. */
enum clu_verb clustat_verb(const struct clustat_service *s);
/* "cluster" of conf/hawser.schema.json. A new reference, NULL when out of memory. */
json_t *clustat_json(const struct clustat_report *r);

#endif
