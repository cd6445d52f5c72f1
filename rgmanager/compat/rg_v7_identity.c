/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Identities as protocol 7 knows them. Its members compute the same, so this table never changes. */
#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "rg_defs.h"
#include "rg_lvs.h"
#include "rg_tree.h"
#include "rg_v7.h"

/* The first row that fits counts, and any other type goes by its name. */
static const struct kind {
	const char *type, *agent; /* agent: of an <ocf> */
	const char *prefix; /* NULL: many nodes may use it at once */
	const char *attr, *part;
	bool one_node; /* whatever cluster.conf says */
} kinds[] = {
	{ "fs", NULL, "fs", "device", NULL, true },
	{ "ip", NULL, "ip", "address", NULL, true },
	{ "lvm", NULL, "lvm", "vg_name", "lv_name", true },
	{ "drbd", NULL, "drbd", "resource", NULL, true },
	{ "mdraid", NULL, "mdraid", "md_dev", NULL, true },
	{ "vm", NULL, "vm", "name", NULL, true },
	{ "script", NULL, "script", "file", NULL, false },
	{ "systemd", NULL, "systemd", "unit", NULL, false },
	/* The configuration file names the data folder. Without one, a server has the distribution's. */
	{ "mysql", NULL, "mysql", "config_file", NULL, false },
	{ "mariadb", NULL, "mysql", "config_file", NULL, false },
	{ "postgres-8", NULL, "postgresql", "config_file", NULL, false },
	{ "postgresql", NULL, "postgresql", "config_file", NULL, false },
	{ "openldap", NULL, "openldap", "config_file", NULL, false },
	{ "tomcat-5", NULL, "tomcat", "name", NULL, false },
	{ "tomcat-6", NULL, "tomcat", "name", NULL, false },
	{ "SAPInstance", NULL, "SAPInstance", "InstanceName", NULL, false },
	{ "SAPDatabase", NULL, "SAPDatabase", "SID", NULL, false },
	{ "db2", NULL, "db2", "instance", NULL, false },
	{ RG_OCF_ELEMENT, "Filesystem", "fs", "device", NULL, false },
	{ RG_OCF_ELEMENT, "IPaddr2", "ip", "ip", NULL, false },
	{ RG_OCF_ELEMENT, "LVM-activate", "lvm", "vgname", "lvname", false },
	{ .type = "service" },
	{ .type = "action" },
	{ .type = "clusterfs" },
	{ .type = "netfs" },
	{ .type = "bind-mount" },
	{ .type = "nfsexport" },
	{ .type = "nfsclient" },
	{ .type = "gnbd_export" },
	{ .type = "iscsi" },
};

/* tmpfs and the like take any word as their device. */
static bool is_disk(const char *device)
{
	return device && strpbrk(device, "/=-");
}

static struct kind kind_of(const struct clu_node *def)
{
	const char *type = clu_node_name(def);

	for (const struct kind *k = kinds; k < kinds + sizeof(kinds) / sizeof(kinds[0]); k++) {
		const char *agent = k->agent ? clu_node_attr(def, "type") : NULL;

		if (!strcmp(k->type, type) && (!k->agent || (agent && !strcmp(agent, k->agent))))
			return *k;
	}
	return (struct kind){ .type = type, .prefix = type, .attr = "name" };
}

/* An address without the length of its prefix, in its shortest form; a unit without ".service". */
static const char *usual_spelling(const char *prefix, const char *value, char ret[RG_IDENTITY_MAX])
{
	const char *suffix = strrchr(value, '.');
	struct in6_addr address;

	if (!strcmp(prefix, "systemd") && suffix && !strcmp(suffix, ".service")) {
		snprintf(ret, RG_IDENTITY_MAX, "%.*s", (int)(suffix - value), value);
		return ret;
	}
	if (strcmp(prefix, "ip") != 0)
		return value;
	snprintf(ret, RG_IDENTITY_MAX, "%.*s", (int)strcspn(value, "/"), value);
	return inet_pton(AF_INET6, ret, &address) == 1 ? inet_ntop(AF_INET6, &address, ret, RG_IDENTITY_MAX) : ret;
}

static bool write_identity(const struct clu_node *def, const struct kind *k, char ret[RG_IDENTITY_MAX])
{
	const char *value = k->prefix ? clu_node_attr(def, k->attr) : NULL, *part = k->part ? clu_node_attr(def, k->part) : NULL;
	char spelling[RG_IDENTITY_MAX];

	if (k->prefix && !value && !strcmp(k->attr, "config_file"))
		value = "default";
	if (!value || !*value || (!strcmp(k->prefix, "fs") && !is_disk(value)))
		return false;
	value = usual_spelling(k->prefix, value, spelling);
	if (snprintf(ret, RG_IDENTITY_MAX, "%s:%s%s%s", k->prefix, value, part ? "/" : "", part ? part : "") >=
		RG_IDENTITY_MAX)
		snprintf(ret, RG_IDENTITY_MAX, "%.40s:#%08" PRIx32, k->prefix, rg_hash(RG_HASH_START, value));
	return true;
}

bool rg_v7_identity(const struct rg_policy *p, const struct clu_node *x, char ret[RG_IDENTITY_MAX])
{
	const struct clu_node *def = rg_definition(p->defs, x);
	struct kind k = kind_of(def);

	return p->role != RG_ROLE_COPY && write_identity(def, &k, ret);
}

static enum rg_sharing sharing_of(const struct rg_policy *p, const struct clu_node *x, const struct clu_node *def,
	const struct kind *k)
{
	const char *ref = clu_node_attr(x, "ref"), *mode = clu_node_attr(def, "activation_mode");

	if (!p->instances && !rg_defs_has_other(p->defs, def, k->attr) &&
		!(ref && rg_defs_elsewhere(p->defs, x, k->type, "ref", ref)))
		return RG_UNIQUE;
	if (!strcmp(k->type, "lvm") && mode && !strcmp(mode, "shared"))
		return RG_SHARED;
	return k->one_node ? RG_CONTESTED : RG_SHARED;
}

static bool visit(const struct rg_policy *p, const struct clu_node *x, unsigned depth, bool as_v7, rg_identity_fn *fn,
	void *ctx)
{
	const struct clu_node *def = rg_definition(p->defs, x);
	struct kind k = kind_of(def);
	char identity[RG_IDENTITY_MAX];

	if (!as_v7 && rg_defs_is_repeated(p->defs, x))
		return false;
	if (write_identity(def, &k, identity) && fn(ctx, identity, sharing_of(p, x, def, &k)))
		return true;
	for (const struct clu_node *c = clu_node_child(x, NULL); c && depth < RG_MAX_DEPTH; c = clu_node_next(c, NULL))
		if (!rg_lvs_is_part(c) && visit(p, c, depth + 1, as_v7, fn, ctx))
			return true;
	return false;
}

bool rg_v7_identities(const struct rg_policy *p, bool as_v7, rg_identity_fn *fn, void *ctx)
{
	return p && p->role != RG_ROLE_COPY && visit(p, p->xml, 0, as_v7, fn, ctx);
}

bool rg_v7_lists_disk(const struct rg_rm *rm, const char *identity)
{
	const char *device = identity + strlen("fs:");
	const struct clu_node *def = rg_defs_first(rm->defs, "fs", "device", device);
	const char *name = clu_node_attr(def, "name");

	return rg_defs_elsewhere(rm->defs, NULL, "fs", "device", device) ||
	       (name && rg_defs_elsewhere(rm->defs, def, "fs", "ref", name));
}
