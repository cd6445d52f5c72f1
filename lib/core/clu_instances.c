/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_instances.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_core.h"

#define MAX_DEPTH 32

/* 0 for anything but decimal digits. */
static uint32_t read_number(const char *text)
{
	size_t len = strlen(text);
	uint64_t n = len <= 10 && strspn(text, "0123456789") == len ? strtoull(text, NULL, 10) : 0;

	return n <= UINT32_MAX ? (uint32_t)n : 0;
}

unsigned clu_instances_wanted(const struct clu_node *service)
{
	const char *v = clu_node_attr(service, "instances");
	uint32_t n = !v ? 0 : !strcmp(v, "all") ? CLU_MAX_NODES
						: read_number(v);

	return n <= CLU_MAX_NODES ? n : 0;
}

/* list: words, each between blanks. */
static bool is_listed(const char *word, const char *list)
{
	char padded[64];

	snprintf(padded, sizeof(padded), " %.60s ", word ? word : "");
	return strstr(list, padded) != NULL;
}

/* A reference may name a resource by any of its unique attributes. */
static const struct clu_node *definition(const struct clu_node *resources, const struct clu_node *x)
{
	const char *ref = clu_node_attr(x, "ref"), *type = clu_node_name(x), *attr, *value;

	for (const struct clu_node *d = ref ? clu_node_child(resources, type) : NULL; d; d = clu_node_next(d, type))
		for (unsigned i = 0; clu_node_attr_at(d, i, &attr, &value); i++)
			if (!strcmp(value, ref) && is_listed(attr, " name device mountpoint "))
				return d;
	return x;
}

static bool needs_one_node(const struct clu_node *x)
{
	static const char shared[] = " gfs gfs2 ocfs2 nfs nfs4 cifs ceph glusterfs ";
	const char *type = clu_node_name(x), *fstype = clu_node_attr(x, "fstype"), *agent = clu_node_attr(x, "type");

	if (!strcmp(type, "clusterfs"))
		return fstype && !is_listed(fstype, shared);
	if (!strcmp(type, "lvm") || (!strcmp(type, "ocf") && is_listed(agent, " LVM-activate ")))
		return !is_listed(clu_node_attr(x, "activation_mode"), " shared ");
	if (strcmp(type, "ocf") != 0)
		return is_listed(type, " ip lvs fs drbd mdraid nfsserver vm mysql mariadb postgresql postgres-8 oracledb oradg "
				       "orainstance SAPInstance SAPDatabase ASEHAagent db2 ");
	if (is_listed(agent, " Filesystem "))
		return !is_listed(fstype, shared);
	return is_listed(agent, " IPaddr IPaddr2 IPv6addr LVM Raid1 mdraid VirtualDomain nfsserver ");
}

static const struct clu_node *find_obstacle(const struct clu_node *resources, const struct clu_node *parent, unsigned depth)
{
	const struct clu_node *found = NULL;

	for (const struct clu_node *x = clu_node_child(parent, NULL); x && !found && depth < MAX_DEPTH;
		x = clu_node_next(x, NULL))
		found = needs_one_node(definition(resources, x)) ? x : find_obstacle(resources, x, depth + 1);
	return found;
}

const struct clu_node *clu_instances_obstacle(const struct clu_node *service)
{
	return find_obstacle(clu_node_child(clu_node_parent(service), "resources"), service, 0);
}

bool clu_instance_name(const char *service, uint32_t nodeid, char *ret, size_t size)
{
	return (size_t)snprintf(ret, size, "%s@%" PRIu32, service, nodeid) < size;
}

uint32_t clu_instance_node(const char *name)
{
	const char *at = strrchr(name, '@');

	return at ? read_number(at + 1) : 0;
}

static size_t service_length(const char *name)
{
	return clu_instance_node(name) ? (size_t)(strrchr(name, '@') - name) : strlen(name);
}

bool clu_instances_akin(const char *a, const char *b)
{
	size_t len = service_length(a);

	return !strncmp(a, b, len) && service_length(b) == len;
}
