/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The registry of installed resource agents: finds an agent, runs `AGENT
 * meta-data` with a deadline, and keeps what it read until the agent's file
 * changes. Used when a configuration is read, never while services move.
 */
#ifndef RG_AGENTS_H
#define RG_AGENTS_H

#include "rg_meta.h"

struct rg_agents;

/* prefer: colon-separated folders that are searched first, or NULL; copied. NULL when out of memory. */
struct rg_agents *rg_agents_new(const char *prefer);
struct rg_agents *rg_agents_free(struct rg_agents *a);	/* accepts NULL, returns NULL */
struct rg_registry rg_agents_registry(struct rg_agents *a);
/* A type that was looked up and is served by this program; NULL: none. */
const char *rg_agents_type_at(const struct rg_agents *a, const char *path);

/* Every type that this machine has an agent for, each once and sorted; what can be no agent is left out. */
void rg_agents_types(struct rg_agents *a, void (*each)(void *ctx, const char *type), void *ctx);

/*
 * Runs a program that prints metadata, for at most 5 s and 1 MiB of output. input: at most PIPE_BUF bytes for its stdin.
 * 0 and the output in ret, or a negative errno, which rg_agents_failure puts in words.
 */
int rg_agents_run(const char *const *argv, const char *input, struct clu_buf *ret);
const char *rg_agents_failure(int error);

#endif
