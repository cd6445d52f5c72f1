/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One <device> with its <fencedevice>, read as the agent will read them: parameters, action, target and waits. */
#ifndef CLU_FENCE_DEVICE_H
#define CLU_FENCE_DEVICE_H

#include "clu_conf.h"
#include "clu_fence_traits.h"

enum fence_verb {
	FENCE_VERB_DEFAULT, /* the file names no action */
	FENCE_VERB_OFF,
	FENCE_VERB_ON,
	FENCE_VERB_REBOOT,
	FENCE_VERB_QUERY, /* status, monitor, list, ...: changes nothing */
	FENCE_VERB_OTHER, /* a word that only the agent knows */
};

/* Strings point into the document. */
struct fence_device {
	const struct clu_node *xml, *def; /* def is NULL when the name refers to nothing */
	const char *name, *agent; /* NULL when absent */
	struct fence_traits traits;
	const char *action; /* as written; NULL when absent */
	enum fence_verb verb;
	bool forced_off; /* a fabric that gets "off" in place of a reboot */
	uint64_t target; /* equal for two that address the same outlet, port, key or machine */
	uint64_t channel; /* equal for two that log in to the same box; 0: any number may run at once */
};

void fence_device_read(struct fence_device *ret, const struct clu_node *xml, const struct fence_catalog *catalog);

/*
 * The value in force, in whichever spelling it is written; NULL when absent. The <fencedevice> wins over the <device>.
 * name: "port", "ipaddr", "ipport", "login", "action", or a parameter that has one spelling.
 */
const char *fence_device_param(const struct fence_device *d, const char *name);
/* The name under which an attribute that today's agents ignore is passed; NULL for any other attribute. */
const char *fence_old_spelling(const char *written, const char *value);
/* What the <device> alone says. */
enum fence_verb fence_device_own_verb(const struct fence_device *d);
/* A parameter that selects the target, and whose value in the <device> the <fencedevice> replaces; NULL: none. */
const char *fence_device_overridden(const struct fence_device *d);
/* Do two power devices certainly switch the same machine or outlet? */
bool fence_device_same_power(const struct fence_device *a, const struct fence_device *b);
/* Does the agent derive the reservation key from the node's position in the node list? */
bool fence_device_has_positional_key(const struct fence_device *d);

/* Appends the agent's standard input. action: NULL for the one of the file. false: a value has a line break. */
bool fence_device_input(const struct fence_device *d, const char *node, const char *action, struct clu_buf *ret);

uint32_t fence_device_delay_ms(const struct fence_device *d);
/* How long the agent may wait by its parameters and defaults, without the delay. */
uint32_t fence_device_waits_ms(const struct fence_device *d);
/* The delay, and then the device's own agent_timeout; without one, timeout_s or the waits, whichever is longer. */
uint32_t fence_device_deadline_ms(const struct fence_device *d, uint32_t timeout_s);

#endif
