/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the nodes have. An offer is an item of the inventory with two more members: "copies", each node's own item with the
 * name in "node"; and "lacking", the nodes that have answered without one.
 */
#ifndef ASSIST_OFFERS_H
#define ASSIST_OFFERS_H

#include "assist.h"

void assist_join_inventories(struct assist *c);
json_t *assist_nodes(const struct assist *c); /* those that have answered */

json_t *assist_offers(const struct assist *c, const char *kind);
/* These accept or return NULL for an offer that no node has. */
json_t *assist_offer(const struct assist *c, const char *kind, const char *id);
json_t *assist_copies(const json_t *offer);
bool assist_everywhere(const json_t *offer);
const char *assist_nodes_with(const json_t *offer, const char *flag); /* "n1, n2" */

void assist_choice(struct assist_row *row, const char *value, const char *text);
void assist_offer_choice(struct assist_row *row, const json_t *offer, const char *text); /* it names the nodes that lack it */

/* command: what keeps it from starting at boot; NULL if the plan sees to that. */
const char *assist_offer_advice(const json_t *offer, const char *command);

#endif
