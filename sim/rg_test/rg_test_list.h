/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The resources of a configuration one by one, and its events, as rg_test prints them. */
#ifndef RG_TEST_LIST_H
#define RG_TEST_LIST_H

#include "rg_tree.h"

/* One configuration with the trees of its services. */
struct rg_loaded {
	struct rg_rm *rm;
	struct rg_inst **roots; /* one per policy; NULL when it cannot be built */
	unsigned *in_order; /* the indices of the policies, in the order of the document */
};

/*
 * Those of <resources> by type, then those that stand in a service alone. other: the configuration that this one is compared
 * with, or NULL; newer: this is the later one of the two.
 */
void rg_test_list(const struct rg_loaded *l, const struct rg_loaded *other, bool newer, const struct rg_registry *reg,
	const char *title);

void rg_test_events(const struct rg_rm *rm);

#endif
