/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What an assistant or the set-up asks of one node. hawser(8) reaches the node through hawser-tasks; the console through
 * its own brokers, which check the user's role there. Both end in query_answer().
 *
 * The arguments are an object. "on" is the node's name, and "xml" the draft. A result is a failure, or may have a sentence in
 * "note" and a list of findings (clu_finding.h) in "findings".
 */
#ifndef QUERY_H
#define QUERY_H

#include "task_base.h"

#define QUERY_PROGRAM "hawser-tasks"
#define QUERY_REACH_S 10 /* for another node to accept a query */

json_t *query_answer(const char *name, const json_t *arguments);
unsigned query_deadline_s(const char *name);
/* Has that member answer, within the deadline. nodeid 0: this machine, which needs no cluster. */
json_t *query_ask(unsigned nodeid, const char *name, const json_t *arguments);

/* kind: what the node has, in "items". An item has the same "id" on every node that has the same thing. */
json_t *query_inventory(const json_t *arguments);
/* server, dry_run: stops and disables the unit of a server of the inventory. */
json_t *query_release(const json_t *arguments);
/*
 * services, may_be_active: what would keep these services of the draft from starting here.
 * added: resources (TYPE:NAME) for which a taken port counts in spite of may_be_active.
 * validate: resources whose agent is asked too, if they are mounts.
 * locate: instead, "resources" says of each one (TYPE:NAME) that may run here whether it is "active", "idle" or "unknown".
 * Without `services`, that covers all.
 */
json_t *query_probe(const json_t *arguments);
/*
 * folder, mounted, unless, programs, only, except, others: "files" says that the folder has some.
 * `programs`, `except` and `others` (the folder's remaining users) have a list of cgroups for each program.
 * Any writer or web server counts, unless `only` is set; so does any reader among `programs`, and none in `except`.
 * "pid" is such a process, by preference one that "writes".
 * It is 0, and "examined" is false, if the folder is not mounted as that flag says, or if a path in `unless` leads to it.
 */
json_t *query_writer(const json_t *arguments);
/* service: whether lvsd accepts its router. */
json_t *query_router(const json_t *arguments);
/* names: whether each is a node's address here; those are in "addresses". */
json_t *query_names(const json_t *arguments);
/* node, method: the state of the devices in "result" and "why". Nothing is switched. */
json_t *query_fence_status(const json_t *arguments);
/* The same, judged. runs: the node is known to be on. */
json_t *query_fence(const json_t *arguments);
/* cluster, role, peers, password, empty_unlogged, dry_run: runs hawser-postgres(8). */
json_t *query_postgres(const json_t *arguments);
/* service: promotes this node's copy of a new replicated service. */
json_t *query_first_primary(const json_t *arguments);

#endif
