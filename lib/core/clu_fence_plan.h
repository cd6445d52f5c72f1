/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * From cluster.conf to the steps that fence one node (doc/fencing.md). Pure; fenced, the validator and the tools share it.
 *
 * The steps of a method are its conditions and cuts, and behind them its restores. The node is fenced when the last cut has
 * succeeded. A method that would cut nothing off has a flaw, and is never run.
 */
#ifndef CLU_FENCE_PLAN_H
#define CLU_FENCE_PLAN_H

#include "clu_environment.h"
#include "clu_fence_device.h"

#define FENCE_MAX_METHODS 16
#define FENCE_MAX_DEVICES 16
#define FENCE_MAX_INPUT (16u * 1024)
#define FENCE_AGENT_TIMEOUT_S 60

enum fence_plan_kind {
	FENCE_PLAN_FENCE,
	FENCE_PLAN_UNFENCE,
	FENCE_PLAN_STATUS,
	FENCE_PLAN_RECOVER, /* as FENCE; a single power device is switched off in a step of its own too */
};

/* Numbers and texts as the old library had them; users grep for the texts. */
enum fence_error {
	FE_NONE = 0,
	FE_AGENT_SUCCESS = 1,
	FE_AGENT_ERROR,
	FE_AGENT_FORK,
	FE_NO_CONFIG,
	FE_NO_METHOD,
	FE_NO_DEVICE,
	FE_READ_AGENT,
	FE_READ_ARGS,
	FE_READ_METHOD,
	FE_READ_DEVICE,
	FE_NUM_METHOD,
	FE_STATUS_ON,
	FE_STATUS_OFF,
	FE_STATUS_ERROR,
	FE_NERRORS
};
const char *fence_error_text(enum fence_error e);

enum fence_cuts {
	FENCE_CUTS_POWER = 1 << 0,
	FENCE_CUTS_FABRIC = 1 << 1,
	FENCE_CUTS_KDUMP = 1 << 2,
	FENCE_CUTS_WATCHDOG = 1 << 3,
	FENCE_CUTS_UNKNOWN = 1 << 4, /* by an agent that is taken at its word */
};

/* Strings without a buffer here point into the document. */
struct fence_step {
	const char *device, *agent;
	const struct clu_node *xml, *def; /* <device> and <fencedevice> */
	struct fence_traits traits;
	uint64_t target, channel; /* see struct fence_device */
	char label[96]; /* "pdu port 3" */
	const char *action; /* NULL: the default of an unknown agent */
	char *input; /* may hold secrets: never logged, wiped by fence_plan_free */
	size_t input_len;
	const char *const *env; /* the plan's */
	uint32_t deadline_ms;
	bool delayed; /* the agent is told to wait before it acts */
	unsigned cuts; /* of enum fence_cuts; 0 for a condition and a restore */
	bool leaves_off; /* a cut whose effect lasts until "on" */
	bool restore; /* switches on again: the node counts as fenced before it, and its failure is a warning */
	const char *if_failed; /* what the failure of a condition means; NULL: nothing more than the agent says */
	enum fence_error error; /* FE_NONE, or why this device cannot be used */
	unsigned number; /* of the device in the method, from 0 */
};

struct fence_method {
	const char *name;
	const struct clu_node *xml;
	struct fence_step *steps;
	unsigned n_steps;
	unsigned cuts; /* of all its steps */
	enum fence_error error; /* FE_NONE, FE_NO_DEVICE, or FE_READ_METHOD with a flaw */
	char flaw[320]; /* "why; what to do" */
	unsigned n_done; /* steps that have succeeded; kept by whoever runs the plan */
};

struct fence_plan {
	struct clu_conf *conf; /* held; NULL from fence_plan_of() */
	struct fence_method *methods; /* unfence: without names */
	unsigned n_methods;
	struct clu_environment env;
};

struct fence_plan_options {
	enum fence_plan_kind kind;
	uint32_t timeout_s; /* deadline of an agent without an agent_timeout attribute of its own */
	const struct fence_catalog *catalog; /* may be NULL */
	const char *self; /* the node that runs the plan; NULL when unknown */
	bool alone; /* do not compare its power devices with those of the other nodes */
};

/*
 * node: name as in cluster.conf. 0; -ENOENT: no such node; -ENOMEM; -E2BIG: more methods or devices than the bounds above.
 * No method at all is a plan with n_methods 0.
 */
int fence_plan_make(struct clu_conf *conf, const char *node, const struct fence_plan_options *o, struct fence_plan **ret);
/* The same without a catalogue and a self, and `alone`: for a plan that is only read. */
int fence_plan_build(struct clu_conf *conf, const char *node, enum fence_plan_kind kind, uint32_t timeout_s,
	struct fence_plan **ret);
/* The same for a <clusternode>, whose document must outlive the plan. */
int fence_plan_of(const struct clu_node *clusternode, const struct fence_plan_options *o, struct fence_plan **ret);
struct fence_plan *fence_plan_free(struct fence_plan *p); /* accepts NULL, returns NULL */

/*
 * What to switch on when the method `winner` has fenced the node: its own restores, then those of the outlets that failed
 * methods have switched off. ret has room for FENCE_MAX_DEVICES. Returns how many.
 */
unsigned fence_plan_restores(const struct fence_plan *p, unsigned winner, const struct fence_step **ret);
/* The labels of what the method has switched off so far, separated by commas; "" when there is nothing. */
void fence_method_switched(const struct fence_method *m, char *ret, size_t size);
/* The labels of the method's power devices, separated by commas; "" when it has none. */
void fence_method_power(const struct fence_method *m, char *ret, size_t size);
/* Does a condition or cut of m log in to the same box as s? */
bool fence_method_uses(const struct fence_method *m, const struct fence_step *s);
/* Methods a node has in cluster.conf (for "nodes without any method"). */
unsigned fence_method_count(const struct clu_conf *conf, const char *node);

#endif
