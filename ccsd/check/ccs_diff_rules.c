/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ccs_diff.h"

#include <fnmatch.h>
#include <string.h>

static const char members[] = "corosync", fencing[] = "fenced", services[] = "rgmanager", disk[] = "qdiskd";

/*
 * The first row that fits counts. attrs: names between blanks, "*" any, "" the element itself.
 * What corosync cannot take over is written in cman_change.c, and what restarts a service in rgmanager's core.
 */
static const struct rule {
	const char *elements, *attrs;
	enum ccs_effect effect;
	const char *who;
} rules[] = {
	{ "cluster", " config_version ", CCS_NONE, NULL },
	{ "cluster", " name ", CCS_LIVE, members },
	{ "cluster", " alias ", CCS_NONE, NULL },
	{ "cluster/cman*", "*", CCS_LIVE, members },
	{ "cluster/totem*", "*", CCS_LIVE, members },
	{ "cluster/uidgid", "*", CCS_LIVE, members },
	{ "cluster/clusternodes/clusternode", " weight ", CCS_NONE, NULL },
	{ "cluster/clusternodes/clusternode", " capacity ", CCS_LIVE, services },
	{ "cluster/clusternodes/clusternode/fence*", "*", CCS_LIVE, fencing },
	{ "cluster/clusternodes/clusternode/unfence*", "*", CCS_LIVE, fencing },
	{ "cluster/clusternodes*", "*", CCS_LIVE, members },
	{ "cluster/fencedevices*", "*", CCS_LIVE, fencing },
	{ "cluster/fence_daemon", "*", CCS_LIVE, fencing },
	{ "cluster/quorumd", " votes min_score status_file scheduler priority reboot stop_cman paranoid allow_kill io_timeout "
		"max_error_cycles log_level log_facility ", CCS_LIVE, disk },
	{ "cluster/quorumd", " device label interval tko ", CCS_CLUSTER, disk },
	{ "cluster/quorumd*", "*", CCS_DAEMON, disk },
	{ "cluster/qdevice", "*", CCS_LIVE, members },
	{ "cluster/gnbd*", "*", CCS_LIVE, "gnbd_serv and gnbd_import" },
	{ "cluster/alerts*", "*", CCS_LIVE, "hawser-alertd" },
	{ "cluster/environment*", "*", CCS_LIVE, "rgmanager and fenced" },
	{ "cluster/ccsd", "*", CCS_LIVE, "ccsd" },
	{ "cluster/logging*", "*", CCS_LIVE, members },
	{ "cluster/rm", " central_processing disabled ", CCS_DAEMON, services },
	{ "cluster/rm/events*", "*", CCS_NONE, NULL },
	{ "cluster/rm*", "*", CCS_LIVE, services },
};

static bool fits(const struct rule *r, const char *elements, const char *attr)
{
	size_t len = attr ? strlen(attr) : 0;

	if (fnmatch(r->elements, elements, 0) != 0)
		return false;
	if (!strcmp(r->attrs, "*"))
		return true;
	if (!attr)
		return !*r->attrs;
	for (const char *p = r->attrs; (p = strstr(p, attr)) != NULL; p += len)
		if (p > r->attrs && p[-1] == ' ' && p[len] == ' ')
			return true;
	return false;
}

enum ccs_effect ccs_diff_rule(const char *elements, const char *attr, const char **ret_who)
{
	*ret_who = NULL;
	for (unsigned i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
		if (!fits(&rules[i], elements, attr))
			continue;
		*ret_who = rules[i].who;
		return rules[i].effect;
	}
	return CCS_NONE;
}

bool ccs_change_is_for_corosync(const struct ccs_change *c)
{
	return !strcmp(c->who, members) || !strcmp(c->who, disk);
}

const char *ccs_diff_key(const struct clu_node *n)
{
	static const char *const keys[] = { "name", "ref", "address", "ringnumber", "program", "addr", "uid", "gid", "depth",
		"SID", "InstanceName", "instance" };

	/* Which link it is depends on its place: another name there is another address of the same link. */
	if (!strcmp(clu_node_name(n), "altname"))
		return NULL;
	for (unsigned i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
		if (clu_node_attr(n, keys[i]))
			return clu_node_attr(n, keys[i]);
	return NULL;
}
