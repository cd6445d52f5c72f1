/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rg_test agents: which program serves each resource type on this node. */
#ifndef RG_TEST_AGENTS_H
#define RG_TEST_AGENTS_H

#include "rg_agents.h"

/* argv: the words behind the command. Returns the exit code. */
int rg_test_agents(struct rg_agents *agents, int argc, char **argv);

#endif
