/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The start order within a service. It begins as the original suite's: a parent, its children that have a start level, its
 * other children. Storage and addresses are then moved forward until these rules hold:
 *
 *   1. Nothing that is written after storage starts before it, except a lower layer of storage.
 *   2. A server starts after the addresses of its service. Other programs start after an address that is written before them.
 *
 * A child never starts before its parent, and two siblings that both have a level keep their order. Pure.
 */
#ifndef CLU_RESOURCE_ORDER_H
#define CLU_RESOURCE_ORDER_H

#include "clu_resource.h"

struct clu_res_place {
	struct clu_res res;
	const struct clu_node *node; /* in the service: the definition, or a reference to it */
	struct clu_res_place *parent; /* NULL for the service */
	bool has_level; /* its parent's type gives it a start level */
	void *user;

	/* Zero at first. */
	const struct clu_res_place *overtakes; /* the result: it was moved before this one */
	unsigned depth, sibling_no;
	bool moves;
};

/*
 * Sorts `order`, which is in the original suite's order. 1: it has changed. 0: it has not. -E2BIG: the service has thousands
 * of resources, and the rules hold only for the first ones.
 */
int clu_res_order(struct clu_res_place **order, unsigned n);

#endif
