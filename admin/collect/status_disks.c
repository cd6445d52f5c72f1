/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The exported disks of cluster.conf: who serves them, what stands on them, and what the other servers say of them. */
#include "config.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "clu_clock.h"
#include "clu_core.h"
#include "clu_export.h"
#include "clu_path.h"
#include "clu_udev.h"
#include "problems_parts.h"
#include "status_parts.h"

#define ASK_MS 3000 /* then no further server is asked */
#define MAX_DISKS 1024u

static const char *attr(const struct clu_node *n, const char *name)
{
	return clu_node_attr(n, name) ? clu_node_attr(n, name) : "";
}

/* ---- what stands on a disk ---- */

/* A resource's device, or the active volumes of its group. No disk is read: an import may hang. */
static void find_devices(const struct clu_res *res, glob_t *ret)
{
	const char *device = clu_res_device(res), *group = clu_res_value(res, CLU_RES_SUBJECT);
	char pattern[PATH_MAX];

	if (device && (clu_udev_link(device, pattern) || !strncmp(device, "/dev/", strlen("/dev/")))) {
		(void)glob(pattern, GLOB_NOESCAPE, NULL, ret);
	} else if (group && clu_res_is(res, CLU_RES_VOLUME)) {
		snprintf(pattern, sizeof(pattern), "/dev/%s/*", group);
		(void)glob(pattern, 0, NULL, ret);
	}
}

/* Both are kernel names. The device is the disk, a partition of it, or mapped onto it. A RAID may outlive the disk. */
static bool lies_on(const char *device, const char *disk)
{
	char path[2 * NAME_MAX + 64];

	snprintf(path, sizeof(path), "/sys/class/block/%s/%s%s", disk, strncmp(device, "dm-", 3) ? "" : "holders/", device);
	return !strcmp(device, disk) || !access(path, F_OK);
}

/* disk: its kernel name on this node, or NULL. */
static bool stands_on(const struct clu_res *res, const char *import, const char *disk)
{
	bool found = clu_res_device(res) && !strcmp(clu_res_device(res), import);
	char real[PATH_MAX];
	glob_t devices = { 0 };

	if (disk && !found)
		find_devices(res, &devices);
	for (size_t i = 0; i < devices.gl_pathc && !found; i++)
		found = realpath(devices.gl_pathv[i], real) && lies_on(strrchr(real, '/') + 1, disk);
	globfree(&devices);
	return found;
}

static bool names_any(const char *list, const json_t *services)
{
	char word[256];

	for (int len; sscanf(list, "%255s%n", word, &len) == 1; list += len)
		if (GET(services, problems_short_name(word)))
			return true;
	return false;
}

static void add_dependents(const struct clu_node *rm, json_t *users)
{
	for (size_t before = 0; before != json_object_size(users);) {
		before = json_object_size(users);
		for (const struct clu_node *s = clu_node_child(rm, "service"); s; s = clu_node_next(s, "service"))
			if (names_any(attr(s, "depend"), users))
				json_object_set_new(users, attr(s, "name"), json_true());
	}
}

/* The names of the services, as keys. own: the exported device if this node has it, else NULL. */
static json_t *users_of(const struct clu_node *rm, const char *name, const char *own)
{
	const struct clu_node *resources = clu_node_child(rm, "resources"), *defaults = clu_node_child(rm, "resource-defaults");
	char import[PATH_MAX], real[PATH_MAX];
	json_t *users = json_object();
	const char *disk;

	snprintf(import, sizeof(import), "/dev/gnbd/%s", name);
	disk = realpath(own && !strncmp(own, "/dev/", strlen("/dev/")) ? own : import, real) ? strrchr(real, '/') + 1 : NULL;
	for (const struct clu_node *s = clu_node_child(rm, "service"); s; s = clu_node_next(s, "service"))
		for (const struct clu_node *n = s; n; n = clu_export_walk(s, n)) {
			const struct clu_res res = clu_res_of(clu_res_definition(resources, n), defaults);

			if (stands_on(&res, import, disk))
				json_object_set_new(users, attr(s, "name"), json_true());
		}
	add_dependents(rm, users);
	return users;
}

/* ---- the exports ---- */

static bool has_other_path(const struct clu_node *export)
{
	for (const struct clu_node *e = clu_node_child(clu_node_parent(export), "export"); e; e = clu_node_next(e, "export"))
		if (*attr(e, "uid") && !strcmp(attr(e, "uid"), attr(export, "uid")) && e != export)
			return true;
	return false;
}

/* n: an <export>, or an <import> from a node, which may export it by hand. */
static void add_fixed(json_t *all, const struct clu_node *n, const struct clu_node *rm, const char *self)
{
	const char *name = attr(n, "name"), *server = attr(n, "server");
	json_t *disk;

	EACH(disk, all)
		if (text_is(disk, "name", name) && GET(GET(disk, "servers"), server))
			break;
	if (!disk) {
		disk = json_pack("{s:s, s:{s:b}, s:o, s:b}", "name", name, "servers", server, true, "users",
			users_of(rm, name, strcmp(server, self) ? NULL : attr(n, "device")), "multipath", has_other_path(n));
		if (json_array_append_new(all, disk) < 0)
			return;
	}
	if (!strcmp(clu_node_name(n), "import"))
		json_object_set_new(disk, "imported", json_true());
}

static void add_floating(json_t *all, const struct clu_conf *conf, const struct clu_node *service, const char *name)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	const unsigned n = clu_conf_nodes(conf, nodes, CLU_MAX_NODES);
	json_t *servers = json_object();

	for (unsigned i = 0; i < n && i < CLU_MAX_NODES; i++)
		if (clu_export_may_run_on(&(struct clu_export){ .service = service }, nodes[i].name))
			json_object_set_new(servers, nodes[i].name, json_true());
	json_array_append_new(all,
		json_pack("{s:s, s:s+, s:o, s:o}", "name", name, "service", "service:", attr(service, "name"), "servers", servers,
			"users", users_of(clu_node_parent(service), name, NULL)));
}

static json_t *read_exports(const struct clu_conf *conf, const char *self)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(conf), "rm"), *gnbd = clu_node_child(clu_conf_root(conf), "gnbd");
	json_t *all = json_array();

	for (const char *const *kind = ABOUT("export", "import"); *kind; kind++)
		for (const struct clu_node *n = clu_node_child(gnbd, *kind); n; n = clu_node_next(n, *kind))
			if (clu_conf_node_id(conf, attr(n, "server")) && json_array_size(all) < MAX_DISKS)
				add_fixed(all, n, rm, self);
	for (const struct clu_node *s = clu_node_child(rm, "service"); s; s = clu_node_next(s, "service"))
		for (const struct clu_node *n = s; n; n = clu_export_walk(s, n))
			if (clu_export_name(n) && json_array_size(all) < MAX_DISKS)
				add_floating(all, conf, s, clu_export_name(n));
	return all;
}

static json_t *ask_servers(const json_t *exports, const json_t *members, const char *self)
{
	const uint64_t until_ms = clu_clock_ms(CLOCK_MONOTONIC) + ASK_MS;
	json_t *all = json_object();
	const json_t *member, *disk;

	EACH(member, members) {
		const char *name = text_of(member, "name");

		EACH(disk, exports)
			if (GET(GET(disk, "servers"), name))
				break;
		if (disk && is_set(member, "member") && strcmp(name, self) != 0 && clu_clock_ms(CLOCK_MONOTONIC) < until_ms)
			json_object_set_new(all, name, status_of_tool(ABOUT("gnbd_import", "--json", "--health", name), NULL));
	}
	return all;
}

static void add_clash(void *all, const struct clu_node *unit, const struct clu_node *earlier, const char *attribute)
{
	json_array_append_new(all,
		json_pack("{s:s, s:s, s:s}", "name", attr(unit, "name"), "other", attr(earlier, "name"), "attribute", attribute));
}

/* A cluster.conf that cannot be read is a problem of its own. */
json_t *status_disks(const json_t *members, const char *self)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	const int r = clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &why);
	json_t *exports, *clashes;

	clu_buf_free(&why);
	if (r < 0)
		return json_null();
	exports = read_exports(conf, self);
	clashes = json_array();
	clu_export_clashes(clu_conf_root(conf), add_clash, clashes);
	clu_conf_unref(conf);
	return json_pack("{s:o, s:o, s:o}", "exports", exports, "servers", ask_servers(exports, members, self),
		"clashes", clashes);
}
