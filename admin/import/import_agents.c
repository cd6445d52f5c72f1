/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What becomes of a primitive, by its agent. */
#include "config.h"

#include "import_model.h"

#define HOST_PATTERN "^[A-Za-z0-9:][A-Za-z0-9_.:%-]*$" /* these reach a shell */
#define PATH_PATTERN "^/[A-Za-z0-9_.:/+-]+$"
#define LINK_PATTERN "^[A-Za-z0-9][A-Za-z0-9_.-]*$"

static const char *param(struct import_rsc *p, const char *name, const char *otherwise)
{
	const char *value = import_get(&p->params, name).value;

	return value && *value ? value : otherwise;
}

static struct import_sensor *add_sensor(struct import *c, struct import_rsc *p, const char *attribute)
{
	struct import_sensor *s = import_new(sizeof(*s));

	*s = (struct import_sensor){ .rsc = p, .attribute = param(p, "name", attribute), .good = "1", .bad = "0" };
	import_push(&c->sensors, s);
	import_leave_out(p, IMPORT_TRACK);
	return s;
}

static void tell_sensor(const struct import_sensor *s)
{
	if (s->hosts || s->link || s->program)
		import_differs(s->rsc->xml, "sensor",
			"It is no resource in Hawser. "
			"The rules on its attribute become checks of the nodes, with Hawser's own times.");
	else
		import_differs(s->rsc->xml, "sensor",
			"It is left out, since the CIB names nothing that Hawser could check. "
			"A <track> or a health check can replace it.");
}

static void read_ping(struct import *c, struct import_rsc *p)
{
	struct import_sensor *s = add_sensor(c, p, "pingd");
	const unsigned long long multiplier = import_number(import_get(&p->params, "multiplier"), 1);
	json_t *hosts = task_split(param(p, "host_list", ""), " \t,");
	const size_t n = json_array_size(hosts);

	FOR_EACH(host, hosts)
		if (!task_matches(json_string_value(host), HOST_PATTERN))
			import_refuse(
				p->xml, "invalid", "host_list holds something that is no host name or address. Correct it.");
	s->hosts = n ? hosts : NULL;
	s->good = task_format("%llu", multiplier * (n ?: 1));
	s->almost = n > 1 ? task_format("%llu", multiplier * (n - 1)) : NULL;
	tell_sensor(s);
}

static void read_link(struct import *c, struct import_rsc *p)
{
	const bool is_speed = !strcmp(p->info.agent, "ifspeed");
	const char *link = param(p, is_speed ? "iface" : "interface", "");
	struct import_sensor *s = add_sensor(c, p, is_speed ? "ifspeed" : task_format("ethmonitor-%s", link));

	s->good = is_speed ? "1000" : param(p, "multiplier", "1");
	s->link = task_matches(link, LINK_PATTERN) ? link : NULL;
	tell_sensor(s);
}

static void read_disk(struct import *c, struct import_rsc *p)
{
	struct import_sensor *s = add_sensor(c, p, "diskd");
	const char *device = param(p, "device", "");

	s->good = "normal";
	s->bad = "ERROR";
	if (task_matches(device, PATH_PATTERN))
		s->program = task_format("dd if=%s of=/dev/null bs=4096 count=1 iflag=direct status=none", device);
	tell_sensor(s);
}

/* Agents that Hawser does not run, of any provider. */
static const struct special {
	const char *agents;
	void (*read)(struct import *c, struct import_rsc *p);
	enum import_grade grade;
	enum import_fate fate;
	const char *code, *text;
} specials[] = {
	{ "ping pingd", .read = read_ping },
	{ "ethmonitor ifspeed", .read = read_link },
	{ "diskd", .read = read_disk },
	{ "controld", NULL, IMPORT_DIFFERS, IMPORT_UNIT, "unit",
		"systemd runs dlm_controld in Hawser. "
		"Enable dlm.service on all nodes, with the dlm.conf of the guide's page on shared storage." },
	{ "lvmlockd", NULL, IMPORT_DIFFERS, IMPORT_UNIT, "unit",
		"systemd runs lvmlockd in Hawser. Enable lvmlockd.service and lvmlocks.service on all nodes." },
	{ "HealthCPU HealthIOWait HealthSMART SysInfo storage-mon azure-events azure-events-az", NULL, IMPORT_DIFFERS,
		IMPORT_LEFT_OUT, "needs-pacemaker",
		"It reports to Pacemaker, so it is left out. health_program or health_disks of <rm> can replace it." },
	{ "ClusterMon", NULL, IMPORT_DIFFERS, IMPORT_LEFT_OUT, "needs-pacemaker",
		"It watches Pacemaker, so it is left out. <alerts> and hawser-console replace it." },
	{ "attribute NodeUtilization lxd-info machine-info", NULL, IMPORT_DIFFERS, IMPORT_LEFT_OUT, "needs-pacemaker",
		"It only sets values in Pacemaker, so it is left out." },
	{ "remote", NULL, IMPORT_REFUSED, IMPORT_LEFT_OUT, "remote-node",
		"Hawser has no remote nodes. Make it a full node, or remove it." },
	{ "booth-site", NULL, IMPORT_REFUSED, IMPORT_LEFT_OUT, "ticket",
		"Hawser has no tickets. Make one cluster with a quorum device." },
	{ "o2cb rabbitmq-cluster openstack-info SAPHanaTopology", NULL, IMPORT_REFUSED, IMPORT_LEFT_OUT, "needs-pacemaker",
		"This agent works only with Pacemaker's daemons. Remove the resource, or keep this cluster on Pacemaker." },
};

static bool is_special(struct import *c, struct import_rsc *p)
{
	for (const struct special *s = specials; s < specials + IMPORT_COUNT(specials); s++) {
		if (!import_among(p->info.agent, s->agents))
			continue;
		if (s->read) {
			s->read(c, p);
			return true;
		}
		(s->grade == IMPORT_REFUSED ? import_refuse : import_differs)(p->xml, s->code, "%s", s->text);
		import_leave_out(p, s->fate);
		return true;
	}
	return false;
}

/* Heartbeat's scripts take their parameters by position. The usual ones only called the OCF agent of their name. */
static bool convert_heartbeat(struct import_rsc *p)
{
	const bool is_address = import_among(p->info.agent, "IPaddr IPaddr2");
	const char *names = is_address ? "ip cidr_netmask nic broadcast" : NULL;
	const struct import_setting first = import_get(&p->params, "1");
	struct import_list params = { 0 };
	json_t *parts = task_split(first.value ?: "", "/");

	if (import_among(p->info.agent, "Filesystem"))
		names = "device directory fstype options";
	else if (import_among(p->info.agent, "LVM"))
		names = "volgrpname";
	/* The second part of an address may also be its device. */
	if (!names || !first.value || (is_address && !task_matches(first.value, "^[^/]+(/[0-9.]+(/.*)?)?$")))
		return false;
	FOR_EACH(name, task_split(names, " ")) {
		const struct import_setting s = import_get(&p->params, task_format("%zu", name_i + 1));

		import_put(&params, json_string_value(name),
			is_address ? json_string_value(json_array_get(parts, name_i)) : s.value, s.xml ?: first.xml);
	}
	p->params = params;
	p->info.class = "ocf";
	p->info.provider = "heartbeat";
	import_differs(p->xml, "class", "The OCF agent of the same name replaces Heartbeat's script.");
	return true;
}

/* false after it has refused the primitive. */
static bool can_run(struct import_rsc *p)
{
	const bool is_ocf = !strcmp(p->info.class, "ocf");

	if (!*p->info.agent || (is_ocf && (!*p->info.provider || strchr(p->info.provider, '/') || strchr(p->info.agent, '/'))))
		import_refuse(p->xml, "invalid", "Its type or provider is missing, or is no name of a file. Correct it.");
	else if (import_get(&p->meta, "remote-node").value)
		import_refuse(p->xml, "remote-node",
			"Hawser has no guest nodes. Remove remote-node, and manage the guest's services in it.");
	else if (!import_among(p->info.class, "ocf lsb systemd service") &&
		 !(import_among(p->info.class, "heartbeat") && convert_heartbeat(p)))
		import_refuse(p->xml, "class", "Hawser runs OCF agents, init scripts and systemd units. Use one of these.");
	else if (p->info.promotable && (!is_ocf || !import_among(p->info.agent, "drbd pgsql pgsqlms")))
		import_refuse(p->xml, "promotable",
			"Hawser promotes only DRBD and PostgreSQL. "
			"Run it on DRBD or a shared disk, or keep this cluster on Pacemaker.");
	else if (p->info.promotable && p->info.group && import_next(import_child(p->parent->xml, "primitive"), "primitive"))
		import_refuse(p->xml, "promotable",
			"A replicated service has one outer resource. Give each member a promotable clone of its own.");
	else
		return true;
	return false;
}

void import_choose_fate(struct import *c, struct import_rsc *p)
{
	if (!strcmp(p->info.class, "stonith")) {
		p->info.fate = IMPORT_FENCE_DEVICE;
		return;
	}
	if (!strcmp(p->info.class, "ocf") && is_special(c, p))
		return;
	if (!can_run(p))
		import_leave_out(p, IMPORT_LEFT_OUT);
	else if (p->clone)
		p->info.fate = p->info.promotable ? IMPORT_REPLICA : IMPORT_INSTANCES;
	else
		p->info.fate = IMPORT_RESOURCE;
}
