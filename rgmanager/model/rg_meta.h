/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What a resource agent says of itself (`AGENT meta-data`), read into plain
 * structs: rgmanager's own metadata with its `special` block, and plain OCF.
 * A fence agent describes its parameters in the same form.
 * Pure: bytes in, struct out.
 */
#ifndef RG_META_H
#define RG_META_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clu_resource.h"

#define RG_MAX_LEVEL 100

/* What a form shows of a parameter. rgmanager only spells truth values by it. Each pointer may be NULL. */
struct rg_meta_about {
	char *help;		/* the short description */
	char *def;		/* what the agent assumes where it is given nothing */
	char *obsoletes;	/* an older name of this parameter */
	char **choices;
	unsigned n_choices;
	bool boolean, deprecated;
};

struct rg_meta_param {
	char *name;
	char *def;		/* default, or NULL */
	char *inherit;		/* "ATTR" or "TYPE%ATTR", or NULL */
	char *as;		/* by which name the agent gets it; NULL: the same one; "": the agent does not get it */
	bool primary, unique, required, reconfig;
	bool single;		/* of a thing that only one resource may have, whatever its name: a disk, an address */
	bool enables;		/* listed in only_with */
	struct rg_meta_about about;
};

struct rg_meta_action {
	char *name;
	uint32_t depth;
	uint32_t timeout_s;	/* a hint of the agent's author; 0 = none */
	uint32_t interval_s;	/* 0 = never by itself */
};

struct rg_meta_child {
	char *type;
	unsigned start, stop;	/* levels 1 to RG_MAX_LEVEL; 0 = none */
	bool forbid;
};

/* What the processes are that a start leaves running (rg_contain.c). */
enum rg_processes {
	RG_PROCESSES_UNKNOWN,	/* they are watched, and warned of after a stop */
	RG_PROCESSES_SERVER,	/* they are the resource: it is stopped when they are gone */
	RG_PROCESSES_SHARED,	/* helpers that outlive it on purpose, or none: it gets no cgroup */
};

struct rg_meta {
	char *type;
	char *path;		/* of the program; set by whoever ran it */
	char *setup;		/* NULL, or a program that is called in its place, with it and its arguments */
	const char *programs;	/* h:programs, in the schema; NULL: not known */
	struct rg_meta_param *params;	/* the primary one first */
	unsigned n_params;
	struct rg_meta_action *actions;
	unsigned n_actions;
	struct rg_meta_child *children;
	unsigned n_children;
	unsigned maxinstances;	/* 0 = no limit */
	enum rg_processes processes;
	bool init_on_add, destroy_on_delete;
	bool only_with;		/* the agent has nothing to do unless a parameter with `enables` is set */
	bool of_site;		/* a site's program with the name of its type: its attributes may mean anything */
	bool ocf;		/* a plain OCF agent: `monitor` makes the checks */
};

/*
 * Where metadata comes from: the one question a core asks outside of its events.
 * The daemon runs the agent; a test answers from a table. The result lives as
 * long as the registry. NULL when there is no such agent, or none that works: *why then says what of the node, as in
 * "n1 has no resource agent "x"". type: an element of cluster.conf, or "ocf:PROVIDER:TYPE" for an <ocf>.
 */
struct rg_registry {
	const struct rg_meta *(*lookup)(void *ctx, const char *type, const char **why);
	void *ctx;
};

/* 0 and *ret, or -EBADMSG / -ENOMEM with the reason appended to errs. Free with rg_meta_free. */
int rg_meta_parse(const void *data, size_t len, const char *path, struct rg_meta **ret, struct clu_buf *errs);
struct rg_meta *rg_meta_free(struct rg_meta *m);	/* accepts NULL, returns NULL */

/* names: attributes with blanks between, or NULL. They are marked as `single`. */
void rg_meta_single(struct rg_meta *m, const char *names);

/* What was read is a plain OCF agent, whatever actions it lists: many list both `status` and `monitor`. */
void rg_meta_is_ocf(struct rg_meta *m);

/*
 * Makes what a plain OCF agent says of itself into what the element <ocf> is: `name` identifies the resource, `provider`
 * and `type` the agent, and all other attributes are the agent's parameters. 0 or -ENOMEM.
 */
int rg_meta_as_element(struct rg_meta *m);
#define RG_OCF_ELEMENT CLU_RES_OCF
#define RG_OCF_PROVIDER CLU_RES_OCF_PROVIDER

const struct rg_meta_param *rg_meta_param(const struct rg_meta *m, const char *name);
const struct rg_meta_child *rg_meta_child(const struct rg_meta *m, const char *type);

/* Seconds of "30", "1m", "1h30m" (units s m h d w y, chained); 0 for nonsense or overflow. */
uint32_t rg_meta_seconds(const char *text);

/* "1", any other number but 0, or a word that begins with y. */
bool rg_meta_yes(const char *text);

#endif
