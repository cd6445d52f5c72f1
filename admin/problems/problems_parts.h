/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For the files that make and print the list of problems. doc/guide/problems.md names each kind. */
#ifndef PROBLEMS_PARTS_H
#define PROBLEMS_PARTS_H

#include "admin_json.h"
#include "clu_finding.h"
#include "problems.h"

/* The daemons name the bare command, and it destroys data if the node runs. */
#define PROBLEM_ONLY_IF_OFF " (only if you know that the machine is off)"

enum problem_severity {
	PROBLEM_FAULT, /* something does not serve */
	PROBLEM_WARNING, /* the next failure may not be survived */
	PROBLEM_NOTICE, /* worth knowing; nothing has to be done */
	PROBLEM_NSEVERITIES
};

struct problems {
	const json_t *state;
	const char *node; /* whose view this is */
	json_int_t now;
	bool quorate;
	const json_t *services, *outlook; /* NULL unless rgmanager answers, and has quorum */
	const json_t *fence, *fence_methods; /* the same for fenced */
	json_t *found[PROBLEM_NSEVERITIES];
	json_t *by_key;
};

/* about: label, value, label, value, ...; or NULL. A second problem of one kind about the same thing is joined to the first. */
json_t *problem_add(struct problems *p, enum problem_severity severity, const char *kind, const char *const *about,
	const char *title, ...) __attribute__((format(printf, 5, 6)));
/* Each appends a sentence to the cause or the remedy, unless it is there already. */
void problem_cause(json_t *problem, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void problem_remedy(json_t *problem, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Takes over the remedy and the actions that rgmanager gives for a service. */
void problem_remedy_from(json_t *problem, const char *prefix, const json_t *source);
void problem_since(json_t *problem, json_int_t time); /* 0: not known */

const json_t *problems_find(const json_t *array, const char *key, const char *value); /* the first such item; NULL: none */
const char *problems_short_name(const char *service); /* as clusvcadm takes it */
bool problems_is_pair(const json_t *state); /* the machine is a router of a pulse pair, and no cluster node */

/* view: the state, or one of its "peers". */
void problems_of_pacemaker(struct problems *p);
void problems_of_daemons(struct problems *p, const char *node, const json_t *view);
void problems_of_exports(struct problems *p, const char *node, const json_t *view);
void problems_of_routers(struct problems *p, const char *node, const json_t *view);
void problems_of_cluster(struct problems *p);
void problems_of_nodes(struct problems *p);
void problems_of_services(struct problems *p);
void problems_of_replicas(struct problems *p);
void problems_of_disks(struct problems *p);
/* Marks in fates what stands on the exports of that node. Returns an imported one whose users are not known, or NULL. */
const char *problems_lose_disks(const struct problems *p, const char *node, json_t *fates);
void problems_of_alerts(struct problems *p);
void problems_of_pair(struct problems *p);
json_t *problems_of_survival(struct problems *p); /* returns "survival" */
void problems_link_causes(const struct problems *p, json_t *all); /* sets "caused_by" */

#endif
