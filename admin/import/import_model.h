/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the steps of the translation share. import.c calls them in the order of this header. Each step reads its part of the
 * input, gives the verdicts on it, and adds to the model or to the new file.
 */
#ifndef IMPORT_MODEL_H
#define IMPORT_MODEL_H

#include <libxml/hash.h>
#include <stdint.h>

#include "clu_conf.h"
#include "clu_core.h"
#include "import_ledger.h"

#define IMPORT_INFINITY 1000000 /* of a score */
#define IMPORT_NODE(i) (UINT64_C(1) << (i))

struct import_setting {
	const char *name, *value;
	xmlNode *xml;
};

struct import_host {
	struct import_node info;
	unsigned index;
	xmlNode *xml; /* in the CIB; NULL: only corosync.conf has it */
	xmlNode *out; /* its <clusternode> */
	struct import_list attributes;
};

struct import_op {
	const char *name;
	xmlNode *xml; /* NULL: only <op_defaults> describe it */
	unsigned interval_s, timeout_s, depth; /* 0: not given */
	struct import_setting on_fail;
};

/* A resource that measures something for a rule: ping, ethmonitor, diskd. */
struct import_sensor {
	struct import_rsc *rsc;
	const char *attribute, *good, *bad; /* the node attribute, and its values */
	const char *almost; /* its value when one of several hosts is lost, or NULL */
	json_t *hosts; /* one of these three, or none if the CIB does not tell */
	const char *link, *program;
	bool needs_all; /* some rule minds the loss of one host */
};

/* A primitive, a group or a clone. */
struct import_rsc {
	struct import_primitive info;
	xmlNode *xml, *template;
	struct import_rsc *parent, *clone;
	struct import_list primitives; /* below it, or itself */
	struct import_list params, meta; /* settings; the inherited ones come last */
	bool scattered; /* a group without colocation */
	unsigned max_instances; /* of a clone */

	/* The rest is of a primitive. */
	unsigned index;
	struct import_list ops, sensors;
	bool disabled; /* by its own target-role, or by an inherited one */
	int score[CLU_MAX_NODES], promotion_score[CLU_MAX_NODES];
	uint64_t mentioned; /* nodes for which a location constraint holds */
	uint64_t nodes, active_nodes; /* where it may run, and where in its highest role */
	struct import_rsc *standby_of;
	struct import_list after; /* the primitives that must start before it */
	struct import_service *service;
	struct import_rsc *outer; /* the primitive in which it is nested */
	xmlNode *out;
	unsigned visit;
};

enum import_role {
	IMPORT_STARTED,
	IMPORT_PROMOTED,
	IMPORT_UNPROMOTED
};

/* One pair of primitives of a constraint, or of a group. */
struct import_relation {
	enum {
		IMPORT_WITH,
		IMPORT_APART,
		IMPORT_AFTER
	} kind;
	xmlNode *xml;
	struct import_rsc *rsc, *other; /* rsc runs with, apart from or after the other */
	enum import_role role, other_role;
	bool hard;
	int weight; /* of a colocation: its score without the sign */
	bool critical; /* its failures may move the other */
	bool only_starts, only_stops; /* an order that is not symmetrical */
};

/* The values of depend=, with= or apart=. */
struct import_rule {
	struct import_list hard, soft;
	int weight; /* the largest among the soft ones */
};

struct import_service {
	const char *name;
	xmlNode *xml; /* what it is named after */
	struct import_list members; /* in the order of their start, at last */
	struct import_rsc *replica;
	bool is_guest, is_needed;
	struct import_rule depend, with, apart;
	struct import_service *standby_of;
	unsigned priority;
	struct import_list waits_for, yields_to; /* services */
	xmlNode *out;
	unsigned family, visit[2];
};

struct import {
	const struct import_input *in;
	xmlNode *cib, *configuration, *corosync, *sbd, *environment;
	xmlHashTable *ids, *resources_by_id;
	const char *name;
	struct import_list properties, hosts, resources, primitives, sensors, relations, services;
	struct import_list node_sensors; /* those that judge a node for all of its services */
	uint64_t all_nodes;
	unsigned old_first_link; /* the link that has got corosync's ring0_addr */
	bool has_fencing;
	unsigned visit;
	xmlNode *out; /* <cluster> */
};

static inline bool import_runs(const struct import_rsc *p)
{
	return p->info.fate == IMPORT_RESOURCE || p->info.fate == IMPORT_INSTANCES || p->info.fate == IMPORT_REPLICA;
}

/* ---- import_values.c: settings and their values ---- */

/* What a rule is evaluated for. Each member may be NULL. */
struct import_scope {
	const struct import_host *host;
	const struct import_rsc *rsc;
	const struct import_op *op;
	const struct import_sensor *sensor; /* this one has the following value; all others are good */
	const char *sensor_value;
};

void import_index(struct import *c);
xmlNode *import_resolve(struct import *c, xmlNode *element); /* follows an id-ref; NULL after it has refused that */
/* Appends the settings of the owner's sets with this tag, the strongest first. owner may be NULL. */
void import_read_sets(struct import *c, xmlNode *owner, const char *tag, struct import_scope scope, struct import_list *ret);
struct import_list import_keys(xmlNode *section); /* of corosync.conf, or of a file of variables */
void import_put(struct import_list *settings, const char *name, const char *value, xmlNode *origin); /* value may be NULL */
void import_take_setting(const struct import_setting *s);
/* These take every setting of the name, in which "_" equals "-". Without one, all members are NULL. */
struct import_setting import_get(const struct import_list *settings, const char *name);
void import_accept(const struct import_list *settings, const char *names);
bool import_flag(const struct import_list *settings, const char *name, bool otherwise);
bool import_is_first(const struct import_list *settings, const struct import_setting *s); /* of its name */

/* Each refuses the element if the text is not valid. A NULL text gives `otherwise`. */
bool import_bool(xmlNode *element, const char *text, bool otherwise);
int import_score(xmlNode *element, const char *text, int otherwise);
unsigned import_number(struct import_setting s, unsigned otherwise);
unsigned import_seconds(struct import_setting s, unsigned otherwise); /* rounded up */
enum import_role import_role(xmlNode *element, const char *text);
bool import_pattern_matches(xmlNode *element, const char *pattern, const char *text);
int import_add_scores(int a, int b);

/* ---- import_rules.c ---- */

/* What a rule has needed. It begins as zero. */
struct import_needs {
	bool time, host;
	const char *unknown; /* a node attribute that neither the CIB nor a sensor has */
	struct import_list sensors;
	unsigned steps;
};

bool import_rule_holds(struct import *c, xmlNode *rule, struct import_scope scope, struct import_needs *needs);
const char *import_node_attribute(struct import *c, const char *name, struct import_scope scope, struct import_needs *needs);

/* ---- import_output.c: the new file ---- */

/* origin: the element of the input that gets the validator's findings, or NULL. Then come names and values of attributes. */
#define import_add(parent, origin, ...) import_add_element(parent, origin, TASK_ARGV(__VA_ARGS__))
xmlNode *import_add_element(xmlNode *parent, xmlNode *origin, const char *const *words);
xmlNode *import_section(xmlNode *parent, const char *tag); /* adds it if it is missing */
void import_set_number(xmlNode *element, const char *name, unsigned value);
void import_set_param(xmlNode *element, const char *name, const struct import_setting *param); /* refuses what cannot be passed */
void import_comment(xmlNode *element, const char *text); /* before it */
void import_begin_output(struct import *c);
const char *import_end_output(struct import *c); /* the text, after the validator's findings have become verdicts */

/* ---- the steps ---- */

void import_nodes(struct import *c); /* import_nodes.c, with the rest of corosync.conf */
struct import_host *import_host_named(const struct import *c, const char *name);

void import_resources(struct import *c); /* import_resources.c */
void import_leave_out(struct import_rsc *p, enum import_fate fate);

void import_choose_fate(struct import *c, struct import_rsc *p); /* import_agents.c */
void import_constraints(struct import *c); /* import_constraints.c */
struct import_list import_referenced(struct import *c, xmlNode *element, const char *id); /* a resource, a tag or a template */
void import_location(struct import *c, xmlNode *constraint); /* import_locations.c */
void import_allow_nodes(struct import *c);
void import_fencing(struct import *c); /* import_fencing.c */
void import_form_services(struct import *c); /* import_services.c */
void import_relate_services(struct import *c); /* import_relations.c */
void import_write_services(struct import *c); /* import_policy.c */
void import_options(struct import *c); /* import_options.c: properties, alerts and the environment */

/* ---- import_elements.c: a primitive as an element of cluster.conf ---- */

bool import_fits_vm(const struct import_rsc *p);
void import_write_vm(struct import *c, struct import_rsc *p); /* into p->out */
void import_write_resource(struct import *c, struct import_rsc *p, xmlNode *parent);
const char *import_replication_mode(struct import_rsc *p);
bool import_agent_has_param(const struct import *c, const char *kind, const char *agent, const char *param);

/* ---- import_plugins.c ---- */

/* Turns a plug-in of cluster-glue into a fence agent with its parameters. false: it has no counterpart. */
bool import_convert_plugin(struct import_rsc *p, const char **ret_agent);

#endif
