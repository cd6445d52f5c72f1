/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The assistants of "hawser add" and of the console. An assistant turns answers and the nodes' inventories into questions, and
 * then into a plan. It touches no node: its caller asks the user, and carries the plan's queries (query.h) to the nodes.
 */
#ifndef ASSIST_H
#define ASSIST_H

#include "task_draft.h"

#define ASSIST_MAX_QUESTIONS 14

struct assist {
	const struct assist_task *task;
	const json_t *request;
	const xmlNode *root; /* the version in force */
	json_t *offers; /* by kind of inventory (assist_offers.h) */
	json_t *unsure; /* the kinds that a node has not listed */
	json_t *values; /* the answers so far, with their defaults */
	xmlNode *draft; /* these two while the plan is built */
	json_t *plan;
};

/* A question as it stands after the earlier answers. */
struct assist_row {
	const char *name, *help, *fallback;
	json_t *choices; /* pairs of value and text */
	bool optional, rare, skipped;
};

struct assist_question {
	const char *name, *argument; /* as an option of "hawser add" */
	const char *label, *help;
	const char *when; /* it is asked only with this earlier answer: NAME, or NAME=VALUE */
	const char *fallback;
	const char *const *choices; /* pairs of value and text, and NULL */
	bool is_list; /* prepare() adds the choices */
	const char *other, *none; /* the texts of the choices for any other value, and for none */
	bool optional, secret;
	bool rare; /* the console folds it away, and a terminal does not ask it */
	void (*prepare)(const struct assist *c, struct assist_row *row);
	const char *(*fault)(const struct assist *c, const char *value); /* why the answer cannot be used, or NULL */
	const char *(*advice)(const struct assist *c, const char *value); /* what is left to do on the nodes, or NULL */
};

struct assist_task {
	const char *name, *title, *about;
	const char *stem; /* of the service's default name */
	const char *needs; /* kinds of the inventory, with blanks between */
	const struct assist_question *questions[ASSIST_MAX_QUESTIONS];
	const char *(*build)(struct assist *c); /* fills draft and plan. NULL, or why it cannot */
};

extern const struct assist_task *const assist_tasks[]; /* ends with NULL */

const struct assist_task *assist_find(const char *name);

/*
 * The request has:
 *   task, answers  the assistant's name, and the texts by the names of the questions
 *   xml            the version in force
 *   members        the names of the nodes that run
 *   inventory      by kind and node, the asking node first: the result of the query "inventory"
 *   upgraded       every member reads __instance
 *   plan           true: build the plan unless an answer has a fault
 * The result is a failure, or "assistant" of conf/hawser.schema.json.
 */
json_t *assist_evaluate(const json_t *request);

/* If the version in force has just what this request would add: the subject of its plan. Else NULL. */
const char *assist_done_already(const json_t *request);

#endif
