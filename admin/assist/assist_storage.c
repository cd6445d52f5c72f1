/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The shared file system of a service. */
#include "config.h"

#include <string.h>

#include "assist_parts.h"

static const char *device_of(const json_t *offer)
{
	const char *group = task_string(offer, "group");

	return *group ? task_format("/dev/%s/%s", group, task_string(offer, "volume")) : task_string(offer, "id");
}

static bool is_called(const json_t *item, const char *name)
{
	return *name && (!strcmp(name, task_string(item, "id")) || !strcmp(name, device_of(item)) ||
				!strcmp(name, task_string(item, "device")) ||
				!strcmp(name, task_format("LABEL=%s", task_string(item, "label"))));
}

/* The offers of the asking node come first, so /dev/sdb1 means what it means there. */
static json_t *chosen(const struct assist *c)
{
	FOR_EACH(offer, assist_offers(c, "storage"))
		if (is_called(offer, assist_value(c, "storage")))
			return offer;
	return NULL;
}

static const char *obstacle(const struct assist *c, const json_t *offer)
{
	if (assist_uses(c, "rm//lvm/@vg_name", task_string(offer, "group")))
		return "A service has its volume group already.";
	FOR_EACH(device, task_values(c->root, "rm//@device"))
		FOR_EACH(copy, assist_copies(offer))
			if (is_called(copy, json_string_value(device)))
				return "A service has it already.";
	if (*assist_nodes_with(offer, "busy"))
		return task_format("It is in use on %s. Unmount it there.", assist_nodes_with(offer, "busy"));
	return NULL;
}

static const char *size_of(const json_t *offer)
{
	double size = json_number_value(json_object_get(offer, "bytes")) / 1024;
	const char *unit = "KMGTP";

	for (; size >= 1000 && unit[1]; unit++)
		size /= 1024;
	return task_format("%.3g %ciB", size, *unit);
}

static const char *describe(const json_t *offer)
{
	if (*task_string(offer, "group"))
		return task_format("%s/%s: LVM, %s", task_string(offer, "group"), task_string(offer, "volume"), size_of(offer));
	return task_format("%s: %s, %s", task_string(offer, *task_string(offer, "label") ? "label" : "device"),
		task_string(offer, "type"), size_of(offer));
}

static void list_storage(const struct assist *c, struct assist_row *row)
{
	if (task_has(c->unsure, "storage")) {
		row->help = "Not every node has listed its disks, so none is offered. Look again, or give a device.";
		return;
	}
	FOR_EACH(offer, assist_offers(c, "storage"))
		if (assist_everywhere(offer) && !obstacle(c, offer))
			assist_choice(row, task_string(offer, "id"), describe(offer));
	if (!json_array_size(row->choices))
		row->help = "No unused file system is visible on all nodes. Unmount one, make one on an empty disk, or give a device.";
}

static const char *storage_fault(const struct assist *c, const char *value)
{
	if (chosen(c))
		return obstacle(c, chosen(c));
	return task_matches(value, "^(/dev/|UUID=|LABEL=).") ? NULL : "Give /dev/NAME, UUID=ID or LABEL=NAME.";
}

#define STORAGE "storage", "DEVICE", "Shared storage", "A file system that all nodes see, and that none has mounted. Its data stays.", \
		.is_list = true, .other = "Another device", .prepare = list_storage, .fault = storage_fault
const struct assist_question assist_storage = { STORAGE }, assist_optional_storage = { STORAGE, .none = "None" };

bool assist_is_below(const char *path, const char *folder)
{
	return task_begins(task_format("%s/", task_join(task_split(path, "/"), "/")),
		task_format("%s/", task_join(task_split(folder, "/"), "/")));
}

/* "": the service is no database that the nodes have listed. */
static const char *data_folder(const struct assist *c)
{
	return task_string(assist_offer(c, "databases", assist_value(c, "config")), "data");
}

static void propose_mountpoint(const struct assist *c, struct assist_row *row)
{
	row->fallback = *data_folder(c) ? data_folder(c) : task_format("/srv/%s", assist_value(c, "name"));
}

static const char *mountpoint_fault(const struct assist *c, const char *value)
{
	if (*value != '/' || !value[strspn(value, "/")])
		return "Give a folder below /.";
	FOR_EACH(other, task_values(c->root, "rm//@mountpoint"))
		if (assist_is_below(value, json_string_value(other)) && assist_is_below(json_string_value(other), value))
			return "Another service mounts its storage here. On one node, one would hide the other.";
	if (*data_folder(c) && !assist_is_below(data_folder(c), value))
		return task_format("The data in %s would lie outside of the shared storage, and each node would have its own.",
			data_folder(c));
	return NULL;
}

/* Only a database names its configuration file before its mount point. */
static const char *mountpoint_advice(const struct assist *c, const char *value)
{
	const char *file = assist_value(c, "config");

	if (!*file || *data_folder(c) || assist_is_below(file, value))
		return NULL;
	return task_format("Make sure that %s puts the data below %s. Otherwise each node has its own.", file, value);
}

const struct assist_question assist_mountpoint = { "mountpoint", "FOLDER", "Mount point",
	"The storage appears here, on the node that runs the service.", .when = "storage", .prepare = propose_mountpoint,
	.fault = mountpoint_fault, .advice = mountpoint_advice };

xmlNode *assist_add_storage(const struct assist *c, xmlNode *service)
{
	const char *name = assist_value(c, "name"), *given = assist_value(c, "storage");
	const json_t *offer = chosen(c);

	if (!*given)
		return service;
	if (*task_string(offer, "group"))
		task_add(service, "lvm", "name", name, "vg_name", task_string(offer, "group"), "lv_name",
			task_string(offer, "volume"));
	return task_add(service, "fs", "name", name, "device", offer ? device_of(offer) : given, "mountpoint",
		assist_value(c, "mountpoint"), "fstype", task_string(offer, "type"), "force_unmount", "1");
}
