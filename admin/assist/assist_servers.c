/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The assistants for a web server, a database on shared storage, and a file server. */
#include "config.h"

#include <string.h>

#include "assist_parts.h"

static json_t *server(const struct assist *c)
{
	return assist_offer(c, "servers", assist_value(c, "type"));
}

static void mark_installed(const struct assist *c, struct assist_row *row)
{
	const json_t *all = row->choices;

	row->choices = json_array();
	FOR_EACH(choice, all) {
		const char *id = json_string_value(json_array_get(choice, 0)),
			   *text = json_string_value(json_array_get(choice, 1));
		const json_t *offer = assist_offer(c, "servers", id);

		if (offer)
			assist_offer_choice(row, offer, text);
		else
			assist_choice(row, id, task_format("%s (not installed)", text));
		if (!row->fallback && assist_everywhere(offer))
			row->fallback = id;
	}
}

static const char *server_advice(const struct assist *c, const char *value)
{
	return server(c) ? assist_offer_advice(server(c), NULL) : "Install it on the nodes before you apply this.";
}

#define SERVER(...)                                                                                      \
	QUESTION("type", "SERVER", "Server", "Each node that shall run the service needs it installed.", \
		.choices = CHOICES(__VA_ARGS__), .prepare = mark_installed, .advice = server_advice)

static void propose_config(const struct assist *c, struct assist_row *row)
{
	row->fallback = task_string(server(c), "config");
}

static const char *config_advice(const struct assist *c, const char *file)
{
	json_t *advice = json_array();

	if (*assist_value(c, "storage"))
		task_push(advice, task_format("In %s, %s must lie below %s. "
					      "Otherwise each node serves its own files, and a failover leaves them behind.",
					  file, c->task == &assist_web ? "the document root" : "the path of each share",
					  assist_value(c, "mountpoint")));
	else if (c->task == &assist_web)
		task_push(advice, "Nothing is copied: each node serves its own sites and files. Make them the same on all nodes.");
	if (assist_uses(c, "rm//@config_file", file))
		task_push(advice, task_format("Another service uses %s. Give this one its own file, "
					      "with its own address and pid file, or the two cannot share a node.",
					  file));
	return task_join(advice, " ");
}

#define CONFIG "config", "FILE", "Configuration file", "The same on every node, or on the shared storage.", \
	       .prepare = propose_config, .fault = assist_path_fault, .advice = config_advice

/* With the package's own file, the unit is the very server that the cluster is to run. A database's unit may run others too. */
static void propose_takeover(const struct assist *c, struct assist_row *row)
{
	const char *packaged = task_string(server(c), "config");

	row->fallback = *packaged && assist_is(c, "config", packaged) ? "stop" : "keep";
	row->rare = !*assist_nodes_with(server(c), "running") && !*assist_nodes_with(server(c), "enabled");
}

static const char *takeover_advice(const struct assist *c, const char *value)
{
	const json_t *copies = json_pack("{s:O*}", "copies", assist_copies(server(c)));

	if (!strcmp(value, "stop"))
		return NULL;
	return assist_offer_advice(copies, task_format("systemctl disable --now %s", task_string(server(c), "unit")));
}

static const struct assist_question takeover = { "own-unit", "WHAT", "The server's own systemd unit",
	"Only the cluster may start the server of this service.",
	.choices = CHOICES("stop", "Stop and disable it", "keep", "Leave it alone"), .prepare = propose_takeover,
	.advice = takeover_advice };

/* While the unit runs, it holds the port. So the node is probed again behind the stop. */
static void plan_node(struct assist *c, const char *node)
{
	const json_t *copy = task_with(assist_copies(server(c)), "node", node);
	bool stops = assist_is(c, "own-unit", "stop") && (task_flag(copy, "running") || task_flag(copy, "enabled"));
	const char *unit = task_string(copy, "unit");
	json_t *step;

	assist_check(c, node, "probe", assist_probe(c, stops));
	if (!stops)
		return;
	assist_check(c, node, "release", json_pack("{s:s, s:b}", "server", assist_value(c, "type"), "dry_run", true));
	step = assist_step(c, task_format("On %s, stop and disable %s.service.", node, unit), node, "release",
		json_pack("{s:s}", "server", assist_value(c, "type")));
	task_set(step, "undo", task_format("To give up instead, run on %s: systemctl enable --now %s", node, unit));
	assist_step(c, task_format("Check that %s is free for the service.", node), node, "probe", assist_probe(c, false));
}

static void add_nfs(struct assist *c, xmlNode *fs)
{
	const char *name = assist_value(c, "name");
	xmlNode *nfs = task_add(fs, "nfsserver", "name", name);
	unsigned fsid = 1;

	while (assist_uses(c, "rm//@fsid", task_format("%u", fsid)))
		fsid++;
	task_add(nfs, "nfsclient", "name", name, "target", assist_value(c, "clients"), "path",
		task_format("%s/%s", assist_value(c, "mountpoint"), assist_value(c, "folder")), "options", "rw,no_subtree_check",
		"fsid", task_format("%u", fsid));
	assist_add_address(c, nfs, "address");
}

static const char *build(struct assist *c)
{
	const char *name = assist_value(c, "name"), *tag = assist_value(c, "type");
	xmlNode *service = assist_add_service(c, "service", name), *fs = assist_add_storage(c, service);

	if (!task_matches(tag, "^[a-z]+$"))
		return "Choose a server.";
	if (assist_is(c, "type", "nfsserver")) {
		add_nfs(c, fs);
	} else {
		assist_add_address(c, service, "address");
		task_add(service, tag, "name", name, "config_file", assist_value(c, "config"));
	}
	FOR_EACH(node, assist_nodes(c))
		plan_node(c, json_string_value(node));
	assist_save(c);
	return NULL;
}

const struct assist_task assist_web = {
	"web", "Web server", "nginx or Apache, on an address that moves with it.", "web", "servers networks storage",
	{ &assist_name, SERVER("nginx", "nginx", "apache", "Apache"), &assist_address, &assist_optional_storage,
		&assist_mountpoint, QUESTION(CONFIG), &takeover, &assist_preferred },
	build
};

static void list_databases(const struct assist *c, struct assist_row *row)
{
	FOR_EACH(offer, assist_offers(c, "databases"))
		if (assist_is(c, "type", task_string(offer, "type")))
			assist_offer_choice(row, offer, task_string(offer, "id"));
}

/* Nothing can look into the storage before its first mount. An empty one would replace a database that is in use. */
static void name_hidden_data(const struct assist *c, struct assist_row *row)
{
	const json_t *database = assist_offer(c, "databases", assist_value(c, "config"));
	const char *nodes = assist_nodes_with(database, "has_tables");

	row->optional = row->rare = !*nodes;
	if (*nodes)
		row->help = task_format("The storage will hide the tables in %s on %s, and nothing is copied. First stop the "
					"server there, mount the storage on /mnt, run \"cp -a %s/. /mnt\", and unmount it.",
			task_string(database, "data"), nodes, task_string(database, "data"));
}

const struct assist_task assist_database = {
	"database", "Database", "PostgreSQL or MariaDB, with its data on shared storage.", "db",
	"servers networks storage databases",
	{ &assist_name, SERVER("postgresql", "PostgreSQL", "mysql", "MariaDB or MySQL"), &assist_address,
		QUESTION("config", "FILE", "Database",
			"Its configuration file. The data must be on the shared storage already: nothing is copied.",
			.is_list = true, .other = "Another configuration file", .prepare = list_databases,
			.fault = assist_path_fault),
		&assist_storage, &assist_mountpoint,
		QUESTION("copied", "WORD", "Existing data", "Needed if a node has tables in its own data folder.", .when = "storage",
			.choices = CHOICES("yes", "The storage has the data that clients shall get"), .prepare = name_hidden_data),
		&takeover, &assist_preferred },
	build
};

static void propose_clients(const struct assist *c, struct assist_row *row)
{
	row->fallback = task_string(assist_network(c, assist_value(c, "address")), "id");
}

const struct assist_task assist_files = {
	"files", "File server", "NFS or Samba, for a file system on shared storage.", "files", "servers networks storage",
	{ &assist_name, SERVER("nfsserver", "NFS", "samba", "Samba"), &assist_address, &assist_storage, &assist_mountpoint,
		QUESTION("folder", "NAME", "Exported folder",
			"It must exist on the storage. The server keeps its own state beside it.", .when = "type=nfsserver",
			.fallback = "files"),
		QUESTION("clients", "NETWORK", "Clients", "The host or network that may read and write.",
			.when = "type=nfsserver",
			.prepare = propose_clients),
		QUESTION(CONFIG, .when = "type=samba"), &takeover, &assist_preferred },
	build
};
