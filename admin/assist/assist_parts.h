/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The questions, elements and steps that the assistants share. */
#ifndef ASSIST_PARTS_H
#define ASSIST_PARTS_H

#include "assist_offers.h"

#define QUESTION(...) (&(const struct assist_question){ .name = __VA_ARGS__ })
#define CHOICES(...) ((const char *const[]){ __VA_ARGS__, NULL })

extern const struct assist_task assist_web, assist_database, assist_replicated, assist_files, assist_guest, assist_container,
	assist_unit, assist_balancer, assist_fencing;

/* assist_parts.c */
extern const struct assist_question assist_name, assist_preferred;

const char *assist_value(const struct assist *c, const char *name); /* "": none */
bool assist_is(const struct assist *c, const char *name, const char *value);
bool assist_uses(const struct assist *c, const char *path, const char *value); /* an attribute in force has this value */
void assist_list_nodes(const struct assist *c, struct assist_row *row);
const char *assist_path_fault(const struct assist *c, const char *value);
const char *assist_port_fault(const struct assist *c, const char *value);

xmlNode *assist_add_domain(struct assist *c); /* named after the service */
/* The first one is the subject of the plan. */
xmlNode *assist_add_service(struct assist *c, const char *tag, const char *name);

/* A check changes nothing, and comes before the review. The caller adds the draft to the arguments, as "xml". */
void assist_check(struct assist *c, const char *node, const char *query, json_t *arguments);
json_t *assist_step(struct assist *c, const char *text, const char *node, const char *query, json_t *arguments);
void assist_save(struct assist *c);
/* The arguments of the query "probe" for the subject. */
json_t *assist_probe(const struct assist *c, bool may_be_active);
/* Probes the subject on all nodes, and saves. Returns NULL, as the end of a build. */
const char *assist_probe_and_save(struct assist *c);
void assist_next(struct assist *c, const char *sentence, const char *line); /* left to the user; line may be NULL */

/* assist_address.c. An address may have a prefix length. */
extern const struct assist_question assist_address, assist_optional_address;

bool assist_is_address(const char *text);
bool assist_same_address(const char *a, const char *b);
json_t *assist_network(const struct assist *c, const char *address); /* the smallest that holds it, or NULL */
const char *assist_netmask(const json_t *network); /* as lvs.cf has it */
void assist_name_networks(const struct assist *c, struct assist_row *row);
const char *assist_address_fault(const struct assist *c, const char *value);
void assist_add_address(const struct assist *c, xmlNode *parent, const char *question);

/* assist_storage.c */
extern const struct assist_question assist_storage, assist_optional_storage, assist_mountpoint;

bool assist_is_below(const char *path, const char *folder);
xmlNode *assist_add_storage(const struct assist *c, xmlNode *service); /* the file system; without one, the service */

#endif
