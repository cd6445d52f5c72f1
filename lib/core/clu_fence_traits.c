/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_fence_traits.h"

#include <stdio.h>
#include <string.h>

#define PREFIX "fence_"

static const struct {
	struct fence_traits traits;
	const char *names; /* without the prefix, separated by blanks */
} table[] = {
	{ { FENCE_AGENT_SUPPLY, FENCE_NEEDS_PORT, 0 },
		"apc apc_snmp cdu cyberpower_ssh eaton_snmp eaton_ssh emerson eps ipdu lindypdu netio nut raritan raritan_px3 "
		"tripplite_snmp wti" },
	{ { FENCE_AGENT_SUPPLY, 0, 0 }, "powerman" },
	{ { FENCE_AGENT_SUPPLY, FENCE_BY_NAME, 0 }, "dummy" },
	{ { FENCE_AGENT_SUPPLY, FENCE_OLD_NAMES, 0 }, "baytech" },
	{ { FENCE_AGENT_SUPPLY, FENCE_OLD_NAMES | FENCE_NO_STATUS, 0 }, "rps10" },
	{ { FENCE_AGENT_MACHINE, 0, 0 },
		"alom amt amt_ws drac drac5 idrac ilo ilo2 ilo3 ilo3_ssh ilo4 ilo4_ssh ilo5 ilo5_ssh ilo_mp ilo_ssh imm ipmilan "
		"ipmilanplus redfish rsa rsb vmware" },
	{ { FENCE_AGENT_MACHINE, FENCE_NEEDS_PORT, 0 },
		"bladecenter cisco_ucs docker ecloud hds_cb hpblade ibmblade ilo_moonshot intelmodular ironic ldom lpar pve "
		"rhevm skalar vbox virsh vmware_rest vmware_soap vmware_vcloud xenapi zvmip" },
	{ { FENCE_AGENT_MACHINE, FENCE_NEEDS_PORT, 60 }, "aliyun aws ibm_powervs ibm_vpc kubevirt" },
	{ { FENCE_AGENT_MACHINE, 0, 60 }, "openstack" },
	{ { FENCE_AGENT_MACHINE, FENCE_NEEDS_PORT, 150 }, "azure_arm" },
	{ { FENCE_AGENT_MACHINE, FENCE_NEEDS_PORT, 300 }, "ibmz" },
	{ { FENCE_AGENT_MACHINE, FENCE_NEEDS_PORT | FENCE_WHOLE_REBOOT, 60 }, "gce" },
	{ { FENCE_AGENT_MACHINE, FENCE_NEEDS_PORT | FENCE_WHOLE_REBOOT, 30 }, "sbd" },
	{ { FENCE_AGENT_MACHINE, FENCE_NEEDS_PORT | FENCE_WHOLE_REBOOT, 0 }, "crosslink" },
	{ { FENCE_AGENT_MACHINE, FENCE_NEEDS_PORT | FENCE_WHOLE_REBOOT | FENCE_NO_STATUS, 0 }, "ovh" },
	{ { FENCE_AGENT_MACHINE, FENCE_WHOLE_REBOOT | FENCE_NO_STATUS, 0 }, "rcd_serial" },
	/* A transient guest is gone after "off". */
	{ { FENCE_AGENT_MACHINE, FENCE_WHOLE_REBOOT | FENCE_OLD_NAMES, 30 }, "virt xvm" },
	{ { FENCE_AGENT_FABRIC, FENCE_NEEDS_PORT | FENCE_AUTOMATIC, 0 }, "brocade cisco_mds compute ifmib sanbox2" },
	{ { FENCE_AGENT_FABRIC, FENCE_NEEDS_PORT | FENCE_REBOOT_REOPENS, 0 }, "aws_vpc_net" },
	{ { FENCE_AGENT_FABRIC, FENCE_OLD_NAMES | FENCE_NO_STATUS, 0 }, "mcdata vixel" },
	{ { FENCE_AGENT_FABRIC, FENCE_AUTOMATIC | FENCE_RESERVATION | FENCE_BY_NAME, 0 }, "scsi" },
	{ { FENCE_AGENT_FABRIC, FENCE_AUTOMATIC | FENCE_RESERVATION, 0 }, "mpath" },
	{ { FENCE_AGENT_FABRIC, FENCE_BY_NAME | FENCE_OLD_NAMES | FENCE_REBOOT_IS_OFF, 0 }, "gnbd" },
	{ { FENCE_AGENT_KDUMP, FENCE_BY_NAME | FENCE_NO_STATUS, 60 }, "kdump" },
	{ { FENCE_AGENT_HEURISTIC, FENCE_BY_NAME | FENCE_NO_STATUS, 0 }, "heuristics_ping" },
	/* It moves the guests of a host that something else has fenced. */
	{ { FENCE_AGENT_UNKNOWN, FENCE_BY_NAME, 0 }, "evacuate" },
	{ { FENCE_AGENT_WATCHDOG, FENCE_BY_NAME | FENCE_NO_STATUS, 0 }, "watchdog" },
};

static bool is_listed(const char *list, const char *name)
{
	for (size_t len; *list; list += len + (list[len] == ' ')) {
		len = strcspn(list, " ");
		if (!strncmp(list, name, len) && !name[len])
			return true;
	}
	return false;
}

struct fence_traits fence_traits_of(const struct fence_catalog *catalog, const char *agent)
{
	const char *slash = strrchr(agent, '/'), *base = slash ? slash + 1 : agent;
	bool prefixed = !strncmp(base, PREFIX, strlen(PREFIX));

	for (size_t i = 0; prefixed && i < sizeof(table) / sizeof(table[0]); i++)
		if (is_listed(table[i].names, base + strlen(PREFIX)))
			return table[i].traits;
	if (!strncmp(base, PREFIX "heuristics_", strlen(PREFIX "heuristics_")))
		return (struct fence_traits){ FENCE_AGENT_HEURISTIC, FENCE_BY_NAME | FENCE_NO_STATUS, 0 };
	for (unsigned i = 0; catalog && i < catalog->n; i++)
		if (!strcmp(catalog->entries[i].agent, agent))
			return catalog->entries[i].traits;
	return (struct fence_traits){ FENCE_AGENT_UNKNOWN, FENCE_BY_NAME | FENCE_OLD_NAMES | FENCE_NO_STATUS, 0 };
}

/* Does the start tag at `tag` have name="value", in either kind of quotes? */
static bool has_attr(const char *tag, const char *name, const char *value)
{
	const char *end = strchr(tag, '>');

	for (const char *quote = "\"'"; end && *quote; quote++) {
		char text[64];
		const char *at;

		snprintf(text, sizeof(text), "%s=%c%s%c", name, *quote, value, *quote);
		at = strstr(tag, text);
		if (at && at < end)
			return true;
	}
	return false;
}

static const char *find_action(const char *actions, const char *name)
{
	for (const char *tag = actions; (tag = strstr(tag + 1, "<action"));)
		if (has_attr(tag, "name", name))
			return tag;
	return NULL;
}

static bool defaults_to_off(const char *metadata)
{
	for (const char *tag = metadata; (tag = strstr(tag, "<parameter")); tag++) {
		const char *content = strstr(tag, "<content");

		if (has_attr(tag, "name", "action") || has_attr(tag, "name", "option"))
			return content && has_attr(content, "default", "off");
	}
	return false;
}

bool fence_catalog_learn(struct fence_catalog *catalog, const char *agent, const char *metadata)
{
	const char *actions = strstr(metadata, "<actions>"), *on;
	struct fence_traits t = { FENCE_AGENT_UNKNOWN, FENCE_BY_NAME | FENCE_OLD_NAMES, 0 };
	bool off, reboot;
	unsigned i;

	for (i = 0; i < catalog->n && strcmp(catalog->entries[i].agent, agent); i++)
		;
	if (!actions || !strstr(actions, "</actions>") || i == FENCE_CATALOG_SIZE || strlen(agent) >= FENCE_AGENT_NAME_SIZE)
		return false;
	on = find_action(actions, "on");
	off = find_action(actions, "off");
	reboot = find_action(actions, "reboot");
	if (!find_action(actions, "status"))
		t.flags |= FENCE_NO_STATUS;
	if (!on || !off)
		t.flags |= FENCE_WHOLE_REBOOT;
	if (on && has_attr(on, "automatic", "1"))
		t.flags |= FENCE_AUTOMATIC;
	/*
	 * Metadata do not tell a supply from a machine, and what is right for a supply is safe for both. An agent that leaves the
	 * node off by default may close a fabric, which an added "on" would open again.
	 */
	if (on && off && reboot && !(t.flags & (FENCE_AUTOMATIC | FENCE_NO_STATUS)))
		t.kind = defaults_to_off(metadata) ? FENCE_AGENT_UNKNOWN : FENCE_AGENT_SUPPLY;
	else if (on && off && (!reboot || t.flags & FENCE_AUTOMATIC))
		t.kind = FENCE_AGENT_FABRIC;
	snprintf(catalog->entries[i].agent, FENCE_AGENT_NAME_SIZE, "%s", agent);
	catalog->entries[i].traits = t;
	catalog->n += i == catalog->n;
	return true;
}

const char *fence_agent_kind_name(enum fence_agent_kind kind)
{
	static const char *const names[FENCE_AGENT_NKINDS] = {
		[FENCE_AGENT_UNKNOWN] = "unknown",
		[FENCE_AGENT_SUPPLY] = "power supply",
		[FENCE_AGENT_MACHINE] = "machine",
		[FENCE_AGENT_FABRIC] = "fabric",
		[FENCE_AGENT_KDUMP] = "kdump",
		[FENCE_AGENT_HEURISTIC] = "heuristic",
		[FENCE_AGENT_WATCHDOG] = "watchdog",
	};

	return names[kind];
}
