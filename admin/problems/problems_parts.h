/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For the files that make and print the list of problems. doc/guide/problems.md names each kind. */
#ifndef PROBLEMS_PARTS_H
#define PROBLEMS_PARTS_H

#include <stdbool.h>
#include <string.h>

#include "clu_buf.h"
#include "problems.h"

#define GET json_object_get
#define EACH(item, array) for (size_t item##_at = 0; ((item) = json_array_get((array), item##_at)); item##_at++)
#define ABOUT(...) ((const char *const[]){ __VA_ARGS__, NULL })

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
void problem_since(json_t *problem, json_int_t time); /* 0: not known */

static inline const char *text_of(const json_t *object, const char *key)
{
	const char *text = json_string_value(GET(object, key));

	return text ? text : "";
}

static inline bool text_is(const json_t *object, const char *key, const char *text)
{
	return !strcmp(text_of(object, key), text);
}

static inline json_int_t number_of(const json_t *object, const char *key)
{
	return json_integer_value(GET(object, key));
}

static inline bool is_set(const json_t *object, const char *key)
{
	return json_is_true(GET(object, key));
}

const json_t *problems_find(const json_t *array, const char *key, const char *value); /* the first such item; NULL: none */
const char *problems_short_name(const char *service); /* as clusvcadm takes it */
bool problems_is_pair(const json_t *state); /* the machine is a router of a pulse pair, and no cluster node */

/* view: the state, or one of its "peers". */
void problems_of_daemons(struct problems *p, const char *node, const json_t *view);
void problems_of_routers(struct problems *p, const char *node, const json_t *view);
void problems_of_cluster(struct problems *p);
void problems_of_nodes(struct problems *p);
void problems_of_services(struct problems *p);
void problems_of_replicas(struct problems *p);
void problems_of_pair(struct problems *p);
json_t *problems_of_survival(struct problems *p); /* returns "survival" */

#endif
