/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The registry of installed resource agents: finds an agent, runs `AGENT
 * meta-data` with a deadline, and keeps what it read until the agent's file
 * changes. Used when a configuration is read, never while services move.
 */
#ifndef RG_AGENTS_H
#define RG_AGENTS_H

#include <limits.h>

#include "rg_meta.h"

struct rg_agents;

/* prefer: colon-separated folders that are searched first, or NULL; copied. NULL when out of memory. */
struct rg_agents *rg_agents_new(const char *prefer);
struct rg_agents *rg_agents_free(struct rg_agents *a); /* accepts NULL, returns NULL */
struct rg_registry rg_agents_registry(struct rg_agents *a);

enum rg_agent_origin {
	RG_AGENT_HAWSER,
	RG_AGENT_OCF, /* an OCF agent of another provider */
	RG_AGENT_SITE, /* a program that has the name of its type */
};

/* The program that serves a type. */
struct rg_agent_choice {
	char path[PATH_MAX];
	enum rg_agent_origin origin;
	const struct clu_node *entry; /* of the catalogue; NULL: the agent's own metadata describes the type */
	const char *ignored, *package; /* NULL, or a program with the type's name that this package has installed */
};

/*
 * A program that has the name of a type replaces the agent of the catalogue, unless a package of the distribution has
 * installed it. Runs no agent. 0, -ENOENT, -EPERM (a program that must not be run), -ENOMEM.
 */
int rg_agents_choose(struct rg_agents *a, const char *type, struct rg_agent_choice *ret);

/* `report` is called once for each version of an agent that a lookup has read and accepted. */
void rg_agents_report_to(struct rg_agents *a, void (*report)(const char *type, const struct rg_agent_choice *choice));

/* Every type that this machine has an agent for, each once and sorted; what can be no agent is left out. */
void rg_agents_types(struct rg_agents *a, void (*each)(void *ctx, const char *type), void *ctx);

/*
 * Runs a program that prints metadata, for at most 5 s and 1 MiB of output. input: at most PIPE_BUF bytes for its stdin.
 * 0 and the output in ret, or a negative errno, which rg_agents_failure puts in words.
 */
int rg_agents_run(const char *const *argv, const char *input, struct clu_buf *ret);
const char *rg_agents_failure(int error);

#endif
