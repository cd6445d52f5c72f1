/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What a fence agent does to a node. The agents of the distribution and our own stand in a table, which a test compares with
 * their metadata; so no fencing waits for metadata. Any other agent is described by its own metadata, through a catalogue.
 */
#ifndef CLU_FENCE_TRAITS_H
#define CLU_FENCE_TRAITS_H

#include <stdbool.h>
#include <stdint.h>

enum fence_agent_kind {
	FENCE_AGENT_UNKNOWN,
	FENCE_AGENT_SUPPLY, /* switches one power supply; the node may have more */
	FENCE_AGENT_MACHINE, /* switches the whole machine: a BMC, a chassis, a hypervisor */
	FENCE_AGENT_FABRIC, /* closes a path to storage or the network, and has no "reboot" */
	FENCE_AGENT_KDUMP, /* waits for the node's dump kernel to report */
	FENCE_AGENT_HEURISTIC, /* tests a condition, and switches nothing */
	FENCE_AGENT_WATCHDOG, /* no program: fenced waits for the node's lease to end */
	FENCE_AGENT_NKINDS
};

enum fence_trait {
	FENCE_NEEDS_PORT = 1 << 0,
	FENCE_BY_NAME = 1 << 1, /* finds the node by its name */
	FENCE_NO_STATUS = 1 << 2,
	FENCE_WHOLE_REBOOT = 1 << 3, /* "off" and "on" are no substitute for its "reboot" */
	FENCE_AUTOMATIC = 1 << 4, /* automatic="1": a node runs "on" for itself when it starts */
	FENCE_RESERVATION = 1 << 5, /* "off" succeeds on a disk that nobody has reserved */
	FENCE_OLD_NAMES = 1 << 6, /* may read the old spellings of parameters */
	FENCE_REBOOT_IS_OFF = 1 << 7,
	FENCE_REBOOT_REOPENS = 1 << 8, /* a fabric whose default action is "off" and then "on" */
};

struct fence_traits {
	enum fence_agent_kind kind;
	unsigned flags; /* of enum fence_trait */
	uint32_t wait_s; /* default of power_timeout (kdump: of timeout), where it is over 20 s */
};

#define FENCE_METADATA_MS 10000
#define FENCE_METADATA_INPUT "action=metadata\n" /* for an agent that reads no options */
#define FENCE_CATALOG_SIZE 16
#define FENCE_AGENT_NAME_SIZE 256

/* Agents outside of the table that have printed their metadata. All zero is empty. */
struct fence_catalog {
	struct fence_catalog_entry {
		char agent[FENCE_AGENT_NAME_SIZE];
		struct fence_traits traits;
	} entries[FENCE_CATALOG_SIZE];
	unsigned n;
};

/* agent: a name or a path, as in cluster.conf. catalog may be NULL. */
struct fence_traits fence_traits_of(const struct fence_catalog *catalog, const char *agent);

/* Reads the <actions> of an agent's metadata; the end of the text is enough. false: there are none, or there is no room. */
bool fence_catalog_learn(struct fence_catalog *catalog, const char *agent, const char *metadata);

/* "power supply", "machine", "fabric", ... */
const char *fence_agent_kind_name(enum fence_agent_kind kind);

#endif
