/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The assistants for a guest, a container and a systemd unit. */
#include "config.h"

#include <string.h>

#include "assist_parts.h"
#include "clu_resource.h"

/* The cluster itself runs on these. */
#define OWN_UNITS "^(ccsd|cman.*|corosync.*|dlmd?|fenced|gnbd_.*|hawser.*|pulse|qdiskd|rgmanager|systemd-.*)\\.(service|target)$"

static const char *running_fault(const json_t *offer, const char *stop)
{
	const char *nodes = assist_nodes_with(offer, "running");

	if (!*nodes)
		return NULL;
	return task_format("It runs on %s, and the cluster might start it on a second node. Run there: %s %s. Then look again.",
		nodes, stop, task_string(offer, "id"));
}

static xmlNode *add_service(struct assist *c)
{
	xmlNode *service = assist_add_service(c, "service", assist_value(c, "name"));

	assist_add_storage(c, service);
	assist_add_address(c, service, "address");
	return service;
}

/* ---- a guest ---- */

static void list_guests(const struct assist *c, struct assist_row *row)
{
	FOR_EACH(offer, assist_offers(c, "guests"))
		if (!assist_uses(c, "rm//vm/@name", task_string(offer, "id")))
			assist_offer_choice(row, offer, task_string(offer, "id"));
}

static const char *guest_fault(const struct assist *c, const char *value)
{
	if (assist_uses(c, "rm//vm/@name", value))
		return "The cluster runs this guest already.";
	return running_fault(assist_offer(c, "guests", value), "virsh shutdown");
}

static const char *guest_advice(const struct assist *c, const char *value)
{
	return assist_offer_advice(assist_offer(c, "guests", value), task_format("virsh autostart --disable %s", value));
}

static void unless_defined(const struct assist *c, struct assist_row *row)
{
	row->optional = row->rare = assist_offer(c, "guests", assist_value(c, "name"));
}

static const char *build_guest(struct assist *c)
{
	task_set_attr(assist_add_service(c, "vm", assist_value(c, "name")), "xmlfile", assist_value(c, "xmlfile"));
	return assist_probe_and_save(c);
}

const struct assist_task assist_guest = {
	"guest", "Virtual machine", "A guest of libvirt that restarts elsewhere, and migrates live.", NULL, "guests",
	{ QUESTION("name", "NAME", "Guest", "Shut it down first. Its disks must be on storage that all nodes share.",
		  .is_list = true, .other = "Another guest", .prepare = list_guests, .fault = guest_fault,
		  .advice = guest_advice),
		QUESTION("xmlfile", "FILE", "Definition", "The output of virsh dumpxml, in a file that every node has.",
			.when = "name", .prepare = unless_defined, .fault = assist_path_fault),
		&assist_preferred },
	build_guest
};

/* ---- a container ---- */

static void list_images(const struct assist *c, struct assist_row *row)
{
	FOR_EACH(offer, assist_offers(c, "images"))
		assist_offer_choice(row, offer, task_string(offer, "id"));
}

static const char *image_advice(const struct assist *c, const char *value)
{
	if (assist_everywhere(assist_offer(c, "images", value)))
		return NULL;
	return task_format("Run on each node first: podman pull %s", value);
}

/* The agent splits its options at blanks. */
static const char *inside_fault(const struct assist *c, const char *value)
{
	if (strpbrk(value, " :") || strpbrk(assist_value(c, "mountpoint"), " :"))
		return "Use no blank and no colon, here and in the mount point.";
	return assist_path_fault(c, value);
}

static const char *build_container(struct assist *c)
{
	const char *name = assist_value(c, "name"), *port = assist_value(c, "port");
	const char *host = task_before(assist_value(c, "address"), "/");
	/* Without a cgroup of podman's, the container stays in the one by which rgmanager knows that it has stopped. */
	const char *options = "--cgroups=disabled";

	if (*host)
		options = task_format(strchr(host, ':') ? "%s --publish [%s]:%s:%s" : "%s --publish %s:%s:%s", options, host,
			port,
			port);
	if (*assist_value(c, "storage"))
		options = task_format("%s --volume %s:%s", options, assist_value(c, "mountpoint"), assist_value(c, "inside"));
	task_add(add_service(c), CLU_RES_OCF, "name", name, "type", "podman", "image", assist_value(c, "image"), "run_opts",
		options, CLU_RES_OCF_NAME, task_flag(c->request, "upgraded") ? name : "");
	return assist_probe_and_save(c);
}

const struct assist_task assist_container = {
	"container", "Container", "An image under Podman, with an address and storage if it needs them.", "app",
	"images networks storage",
	{ &assist_name,
		QUESTION("image", "IMAGE", "Image", "Every node needs it. The cluster pulls none.", .is_list = true,
			.other = "Another image", .prepare = list_images, .advice = image_advice),
		&assist_optional_address,
		QUESTION("port", "PORT", "Port", "The container's port, which clients reach on that address.", .when = "address",
			.fallback = "80", .fault = assist_port_fault),
		&assist_optional_storage, &assist_mountpoint,
		QUESTION("inside", "FOLDER", "Folder in the container", "The storage appears here.", .when = "storage",
			.fault = inside_fault),
		&assist_preferred },
	build_container
};

/* ---- a unit ---- */

static const char *full_name(const char *unit)
{
	return task_matches(unit, "\\.(service|socket|target|timer|path|mount)$") ? unit : task_format("%s.service", unit);
}

static const char *unit_obstacle(const struct assist *c, const char *unit)
{
	FOR_EACH(used, task_values(c->root, "rm//systemd/@unit"))
		if (!strcmp(full_name(json_string_value(used)), unit))
			return "The cluster runs this unit already.";
	return task_matches(unit, OWN_UNITS) ? "The cluster itself needs this unit on every node." : NULL;
}

static void list_units(const struct assist *c, struct assist_row *row)
{
	FOR_EACH(offer, assist_offers(c, "units"))
		if (!unit_obstacle(c, task_string(offer, "id")))
			assist_offer_choice(row, offer, task_string(offer, "id"));
}

static const char *unit_fault(const struct assist *c, const char *value)
{
	return unit_obstacle(c, full_name(value)) ?: running_fault(assist_offer(c, "units", full_name(value)), "systemctl stop");
}

static const char *unit_advice(const struct assist *c, const char *value)
{
	return assist_offer_advice(assist_offer(c, "units", full_name(value)), task_format("systemctl disable --now %s", value));
}

static const char *build_unit(struct assist *c)
{
	task_add(add_service(c), "systemd", "name", assist_value(c, "name"), "unit", full_name(assist_value(c, "unit")));
	return assist_probe_and_save(c);
}

const struct assist_task assist_unit = {
	"unit", "Any systemd unit", "A program that has a unit, with an address and storage if it needs them.", "app",
	"units networks storage",
	{ QUESTION("unit", "UNIT", "Unit", "It runs on one node at a time.", .is_list = true, .other = "Another unit",
		  .prepare = list_units, .fault = unit_fault, .advice = unit_advice),
		&assist_name, &assist_optional_address, &assist_optional_storage, &assist_mountpoint, &assist_preferred },
	build_unit
};
