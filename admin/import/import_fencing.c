/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fence devices, their targets, the levels, and the watchdog. */
#include "config.h"

#include "clu_fence_traits.h"
#include "import_model.h"

#define MAX_LEVEL 9
#define WATCHDOG "fence_watchdog"
#define JOIN_DELAY_S 60

struct device {
	struct import_rsc *rsc;
	const char *agent; /* NULL: it is left out */
	struct fence_traits traits;
	uint64_t targets;
	const char *port_param; /* NULL: the agent is told no port */
	bool is_sbd; /* its agent is WATCHDOG then */
	xmlNode *out;
};

static const char *param(const struct device *d, const char *name)
{
	const char *value = import_get(&d->rsc->params, name).value;

	return value && *value ? value : NULL;
}

/* Of "n1:3;n2:4,5". */
static const char *mapped(const char *map, const struct import_host *host)
{
	FOR_EACH(entry, task_split(map ?: "", "; \t")) {
		const char *text = json_string_value(entry), *separator = strpbrk(text, ":=");

		if (separator && !strcasecmp(task_before(text, ":="), host->info.name))
			return task_join(task_split(separator + 1, "\\"), "");
	}
	return NULL;
}

static uint64_t nodes_named(const struct import *c, const char *names, const char *map)
{
	uint64_t nodes = 0;

	FOR_EACH(name, task_split(names ?: "", " ,;\t")) {
		const struct import_host *host = import_host_named(c, json_string_value(name));

		nodes |= host ? IMPORT_NODE(host->index) : 0;
	}
	IMPORT_EACH(struct import_host, host, c->hosts)
		nodes |= mapped(map, host) ? IMPORT_NODE(host->index) : 0;
	return nodes;
}

static bool switches_one_machine(const struct device *d)
{
	if (param(d, "port") || param(d, "plug"))
		return true;
	return d->traits.kind == FENCE_AGENT_MACHINE && !(d->traits.flags & (FENCE_NEEDS_PORT | FENCE_OLD_NAMES)) &&
	       !import_flag(&d->rsc->params, "port_as_ip", false) && (param(d, "ip") || param(d, "ipaddr"));
}

/* Without a list, Pacemaker asks the device. The CIB only shows where it may not run, which is usually its target. */
static void find_targets(const struct import *c, struct device *d, unsigned n_devices)
{
	const char *list = param(d, "pcmk_host_list"), *map = param(d, "pcmk_host_map");
	const uint64_t banned = c->all_nodes & ~d->rsc->nodes,
		       by_port = nodes_named(c, param(d, "plug") ?: param(d, "port"), NULL);

	if (import_among(param(d, "pcmk_host_check"), "none") && !switches_one_machine(d)) {
		d->targets = c->all_nodes;
	} else if (list || map) {
		d->targets = nodes_named(c, list, list ? NULL : map);
	} else if (by_port) {
		d->targets = by_port;
	} else if (__builtin_popcountll(banned) == 1 && n_devices > 1 && !d->is_sbd) {
		d->targets = banned;
		import_differs(
			d->rsc->xml, "fence-target", "It names no target. It counts for the one node from which it is banned.");
	} else if (!switches_one_machine(d)) {
		d->targets = c->all_nodes;
	}
}

static const char *port_param_of(const struct device *d)
{
	const char *named = param(d, "pcmk_host_argument");

	if (named && (import_among(named, "none") || param(d, named)))
		return NULL;
	if (named)
		return import_among(named, "plug") ? "port" : named;
	if (switches_one_machine(d) || d->traits.kind == FENCE_AGENT_KDUMP || d->traits.kind == FENCE_AGENT_HEURISTIC)
		return NULL;
	if (d->traits.flags & FENCE_RESERVATION)
		return d->traits.flags & FENCE_BY_NAME || param(d, "key") ? NULL : "key";
	return "port";
}

static void write_device(const struct import *c, struct device *d)
{
	const struct import_list *params = &d->rsc->params;
	const unsigned off_s = import_seconds(import_get(params, "pcmk_off_timeout"), 0);
	const unsigned timeout_s = import_seconds(import_get(params, "pcmk_reboot_timeout"), off_s);

	d->out = import_add(
		import_section(c->out, "fencedevices"), d->rsc->xml, "fencedevice", "name", d->rsc->info.id, "agent", d->agent);
	import_comment(d->out, task_attr(d->rsc->xml, "description"));
	IMPORT_EACH(struct import_setting, s, *params)
		if (!task_begins(s->name, "pcmk_") && !import_among(s->name, "action provides priority stonith-timeout")) {
			import_take_setting(s);
			if (import_is_first(params, s))
				import_set_param(d->out, s->name, s);
		}
	if (timeout_s)
		import_set_number(d->out, "agent_timeout", timeout_s);
	/* Pacemaker switches the agent's own timeouts off. */
	if (timeout_s && !param(d, "power_timeout") && import_agent_has_param(c, "fence", d->agent, "power_timeout"))
		import_set_number(d->out, "power_timeout", timeout_s);
	if (import_seconds(import_get(params, "pcmk_delay_max"), 0))
		import_differs(import_get(params, "pcmk_delay_max").xml, "fence-delay",
			"A random delay is left out. The nodes of a split pair take turns instead.");
}

static const char *action_of(const struct import *c, const struct device *d)
{
	const char *usual = import_get(&c->properties, "stonith-action").value, *old = param(d, "action");
	const char *action = (param(d, "pcmk_reboot_action") ?: old) ?: usual;

	if (d->traits.kind == FENCE_AGENT_FABRIC || d->traits.kind == FENCE_AGENT_KDUMP ||
		d->traits.kind == FENCE_AGENT_HEURISTIC)
		return "";
	return import_among(action, "off poweroff") ? "off" : "";
}

/* One <device> for each of the node's ports. */
static void write_uses(
	const struct import *c, const struct device *d, const struct import_host *host, xmlNode *parent, const char *action)
{
	struct import_setting delay = import_get(&d->rsc->params, "pcmk_delay_base");
	const char *ports = mapped(param(d, "pcmk_host_map"), host) ?: host->info.name;

	if (delay.value && strchr(delay.value, ':'))
		delay.value = mapped(delay.value, host);
	FOR_EACH(port, task_split(d->port_param ? ports : "-", ",")) {
		xmlNode *use = import_add(parent, d->rsc->xml, "device", "name", d->rsc->info.id);

		if (d->port_param)
			import_set_param(use, d->port_param,
				&(struct import_setting){ d->port_param, json_string_value(port), d->rsc->xml });
		task_set_attr(use, "action", action);
		if (!port_i && import_is(parent, "method") && import_seconds(delay, 0) && !param(d, "delay"))
			import_set_number(use, "delay", import_seconds(delay, 0));
	}
}

static void write_method(
	struct import *c, struct import_host *host, const char *name, const struct import_list *devices, xmlNode *origin)
{
	xmlNode *method = import_add(import_section(host->out, "fence"), origin, "method", "name", name);

	IMPORT_EACH(struct device, d, *devices) {
		const bool unfences =
			import_among(import_get(&d->rsc->meta, "provides").value ?: param(d, "provides"), "unfencing");

		if (!d->out)
			write_device(c, d);
		write_uses(c, d, host, method, action_of(c, d));
		if (unfences && !task_named(host->out, "unfence/device", d->rsc->info.id))
			write_uses(c, d, host, import_section(host->out, "unfence"), "on");
		host->info.has_fencing |= d->traits.kind != FENCE_AGENT_KDUMP && d->traits.kind != FENCE_AGENT_HEURISTIC;
	}
}

/* ---- levels ---- */

static bool is_level_of(struct import *c, xmlNode *level, const struct import_host *host)
{
	const char *target = import_attr(level, "target"), *pattern = import_attr(level, "target-pattern");
	const char *attribute = import_attr(level, "target-attribute"), *value = import_attr(level, "target-value");

	if (pattern)
		return import_pattern_matches(level, pattern, host->info.name);
	if (attribute && value)
		return !strcmp(import_get(&host->attributes, attribute).value ?: "", value);
	return import_host_named(c, target) == host;
}

static void write_level(struct import *c, struct import_host *host, xmlNode *level, const struct import_list *devices)
{
	const char *name = task_format("level-%s", task_attr(level, "index"));
	struct import_list used = { 0 };

	FOR_EACH(id, task_split(import_attr(level, "devices") ?: "", ", ")) {
		struct device *found = NULL;

		IMPORT_EACH(struct device, d, *devices)
			found = !strcmp(d->rsc->info.id, json_string_value(id)) && d->agent ? d : found;
		if (found && !strcmp(found->agent, WATCHDOG))
			return;
		if (!found) {
			import_differs(
				level, "fence-level", "The level is left out, since one of its devices is missing or left out.");
			return;
		}
		import_push(&used, found);
	}
	write_method(c, host, task_unique(name, task_values(host->out, "fence/method/@name")), &used, level);
}

static void write_methods(struct import *c, struct import_host *host, const struct import_list *devices)
{
	xmlNode *topology = import_child(c->configuration, "fencing-topology");
	bool has_levels = false;

	for (unsigned index = 1; index <= MAX_LEVEL; index++) {
		IMPORT_CHILDREN(level, import_take(topology), "fencing-level") {
			const unsigned own =
				import_number((struct import_setting){ "index", import_attr(level, "index"), level }, 0);

			(void)import_attr(level, "devices");
			if (!own || own > MAX_LEVEL)
				import_refuse(level, "invalid", "Its index is not from 1 to %d. Correct it.", MAX_LEVEL);
			if (own != index || !is_level_of(c, level, host))
				continue;
			has_levels = true;
			write_level(c, host, level, devices);
		}
	}
	IMPORT_EACH(struct device, d, *devices)
		if (!has_levels && d->agent && strcmp(d->agent, WATCHDOG) && d->targets & IMPORT_NODE(host->index))
			write_method(c, host, d->rsc->info.id, &(struct import_list){ devices->at + d_i, 1 }, d->rsc->xml);
}

/* ---- the watchdog ---- */

/* Returns the nodes that a watchdog resets, and in *ret_origin what says so. */
static uint64_t watched_nodes(const struct import *c, const struct import_list *devices, xmlNode **ret_origin)
{
	const struct import_setting wait = import_get(&c->properties, "stonith-watchdog-timeout");
	const bool waits = wait.value && (*wait.value == '-' || import_seconds(wait, 0));
	uint64_t listed = 0, with_disks = 0;

	*ret_origin = wait.xml;
	IMPORT_EACH(struct device, d, *devices) {
		if (d->agent && !strcmp(d->agent, WATCHDOG))
			*(d->is_sbd ? &with_disks : &listed) |= d->targets;
		*ret_origin = d->is_sbd && !waits ? d->rsc->xml : *ret_origin;
	}
	return with_disks | (waits ? listed ?: c->all_nodes : 0);
}

static void write_watchdog(struct import *c, const struct import_list *devices)
{
	const struct import_list keys = import_keys(c->sbd);
	const char *path = import_get(&keys, "SBD_WATCHDOG_DEV").value;
	xmlNode *origin;
	const uint64_t targets = watched_nodes(c, devices, &origin);

	if (!targets)
		return;
	if (c->hosts.n < 3 && !import_child(c->out, "qdevice")) {
		import_differs(origin, "watchdog",
			"Hawser's watchdog needs three nodes or a quorum device, so it is left out. "
			"With a shared disk, a pair can use fence_scsi.");
		return;
	}
	import_add(import_section(c->out, "fencedevices"), origin, "fencedevice", "name", "watchdog", "agent", WATCHDOG,
		"device", path && strcmp(path, "/dev/watchdog") ? path : "", "timeout",
		import_get(&keys, "SBD_WATCHDOG_TIMEOUT").value);
	IMPORT_EACH(struct import_host, host, c->hosts) {
		if (!(targets & IMPORT_NODE(host->index)))
			continue;
		import_add(import_add(import_section(host->out, "fence"), origin, "method", "name", "watchdog"), NULL, "device",
			"name", "watchdog");
		host->info.has_fencing = true;
	}
	import_differs(origin, "watchdog",
		"fenced feeds the watchdog itself, with its own times: see fence_watchdog(8). Disable sbd on all nodes.");
}

/* ---- all of it ---- */

static struct device *read_device(struct import_rsc *p, bool enabled)
{
	struct device *d = import_new(sizeof(*d));

	*d = (struct device){ .rsc = p, .agent = p->info.agent };
	if (!enabled || p->disabled) {
		import_differs(p->xml, "fence-unused", "Pacemaker does not use this device, so it is left out.");
		d->agent = NULL;
	} else if (import_among(d->agent, "fence_sbd external/sbd")) {
		/* Its message counts as a fencing, also if no sbd reads it. And sbd runs only beside corosync.service. */
		import_differs(p->xml, "sbd",
			"Hawser does not run sbd, so its disks fence nobody. The nodes' watchdogs take their place.");
		import_cover(p->xml);
		d->agent = WATCHDOG;
		d->is_sbd = true;
	} else if (!task_begins(d->agent, "fence_") && !import_convert_plugin(p, &d->agent)) {
		import_differs(p->xml, "fence-plugin",
			"It is left out: Hawser runs no plug-ins of cluster-glue, and knows no agent for this one. "
			"\"hawser add fencing\" adds a device.");
		d->agent = NULL;
	}
	if (!d->agent)
		import_leave_out(p, IMPORT_LEFT_OUT);
	else
		d->traits = fence_traits_of(NULL, d->agent);
	return d;
}

/* A device is no resource in Hawser. Any node uses it, and fenced checks it. */
static void finish_device(const struct device *d)
{
	struct import_rsc *p = d->rsc;

	import_accept(&p->params, "pcmk_host_check pcmk_host_list pcmk_host_map pcmk_host_argument");
	IMPORT_CHILDREN(part, p->xml, NULL)
		if (import_among((const char *)part->name, "operations meta_attributes utilization"))
			import_cover(part);
	if (d->out || !strcmp(d->agent, WATCHDOG)) {
		IMPORT_EACH(struct import_setting, s, p->params)
			if (task_matches(s->name, "^pcmk_.*_(retries|timeout)$") &&
				!import_among(s->name, "pcmk_reboot_timeout pcmk_off_timeout")) {
				import_take_setting(s);
				import_differs(s->xml, "fence-times",
					"It is left out. fenced has one timeout for a device, and repeats until it succeeds.");
			}
		return;
	}
	if (d->targets || param(d, "pcmk_host_list") || param(d, "pcmk_host_map"))
		import_differs(
			p->xml, "fence-unused", "It is left out, since it fences no node of the cluster, or no level names it.");
	else
		import_refuse(
			p->xml, "fence-target", "The CIB does not show which node this device fences. Set its pcmk_host_list.");
	import_leave_out(p, IMPORT_LEFT_OUT);
}

static void tell_choices(struct import *c, xmlNode *where)
{
	json_t *names = json_array();

	IMPORT_EACH(struct import_host, host, c->hosts)
		if (!host->info.has_fencing)
			task_push(names, host->info.name);
	c->has_fencing = json_array_size(names) < c->hosts.n;
	if (json_array_size(names))
		import_differs(where, "no-fencing",
			"No device fences %s. The services of a lost node start elsewhere only when it is fenced. "
			"You have three choices. (1) Add a BMC, a power switch or a hypervisor with \"hawser add fencing\". "
			"(2) With three nodes or a quorum device, use a watchdog: see fence_watchdog(8). "
			"(3) Stay without, and run \"fence_ack_manual NODE\" after each loss, when you know that the node is off.",
			task_join(names, ", "));
}

static void write_policy(struct import *c)
{
	const struct import_setting startup = import_get(&c->properties, "startup-fencing");
	const struct import_setting delay = import_get(&c->properties, "priority-fencing-delay");
	const unsigned timeout_s = import_seconds(import_get(&c->properties, "stonith-timeout"), 0);
	const unsigned join_s = import_seconds(import_get(&c->properties, "dc-deadtime"), 0);
	const bool is_pair = *task_attr(import_child(c->out, "cman"), "two_node");
	xmlNode *out = import_section(c->out, "fence_daemon");

	import_set_number(out, "post_join_delay", join_s > JOIN_DELAY_S ? join_s : JOIN_DELAY_S);
	if (timeout_s)
		import_set_number(out, "agent_timeout", timeout_s);
	if (is_pair && strcmp(task_attr(import_child(c->out, "cman"), "wait_for_all"), "0"))
		task_set_attr(out, "two_node_boot_wait", "-1");
	if (import_seconds(delay, 0)) {
		task_set_attr(out, "two_node_winner", is_pair ? "busy" : NULL);
		import_differs(delay.xml, "fence-delay",
			"In a split pair, the node with more services fences first. Priorities do not count.");
	}
	if (!import_bool(startup.xml, startup.value, true))
		import_differs(startup.xml, "startup-fencing",
			"Hawser fences a node that is missing at the start, after post_join_delay.");
	import_accept(&c->properties, "stonith-action");
}

void import_fencing(struct import *c)
{
	const struct import_setting flag = import_get(&c->properties, "stonith-enabled");
	const bool enabled = import_bool(flag.xml, flag.value, true);
	struct import_list devices = { 0 };

	IMPORT_EACH(struct import_rsc, p, c->primitives)
		if (p->info.fate == IMPORT_FENCE_DEVICE)
			import_push(&devices, read_device(p, enabled));
	IMPORT_EACH(struct device, d, devices) {
		if (d->agent)
			find_targets(c, d, devices.n);
		d->port_param = d->agent ? port_param_of(d) : NULL;
	}
	IMPORT_EACH(struct import_host, host, c->hosts)
		write_methods(c, host, &devices);
	if (enabled)
		write_watchdog(c, &devices);
	IMPORT_EACH(struct device, d, devices)
		if (d->agent)
			finish_device(d);
	write_policy(c);
	tell_choices(c, enabled ? c->configuration : flag.xml);
}
