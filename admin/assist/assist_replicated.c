/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The assistant for a replicated PostgreSQL. Its plan also prepares the nodes, and names the first primary. */
#include "config.h"

#include <libgen.h>
#include <string.h>

#include "assist_parts.h"
#include "task_secret.h"

#define DEBIAN_CLUSTERS "/etc/postgresql/"
#define FIRST_VERSION 15 /* as in hawser-postgres */

/* As hawser-postgres takes it: Debian's VERSION/NAME, or elsewhere the data folder. */
static const char *cluster_of(const char *config)
{
	return dirname(task_format("%s", config + (task_begins(config, DEBIAN_CLUSTERS) ? strlen(DEBIAN_CLUSTERS) : 0)));
}

static const char *control_command(const struct assist *c, const char *verb)
{
	const char *cluster = cluster_of(assist_value(c, "config"));

	if (*cluster == '/')
		return task_format("runuser -u postgres -- pg_ctl -D %s %s", cluster, verb);
	return task_format("pg_ctlcluster %s %s", task_join(task_split(cluster, "/"), " "), verb);
}

static json_t *database(const struct assist *c)
{
	return assist_offer(c, "databases", assist_value(c, "config"));
}

static int port_of(const json_t *item)
{
	return (int)json_integer_value(json_object_get(item, "port"));
}

static bool is_primary(const struct assist *c, const json_t *copy)
{
	return assist_is(c, "primary", task_string(copy, "node"));
}

static bool is_standby(const struct assist *c, const json_t *copy)
{
	return !is_primary(c, copy) && (!*assist_value(c, "standby") || assist_is(c, "standby", task_string(copy, "node")));
}

/* The nodes of the service but one, in the order of cluster.conf. */
static json_t *nodes_except(const struct assist *c, const char *except)
{
	json_t *nodes = json_array();

	FOR_EACH(node, task_values(c->root, TASK_NODES "/@name")) {
		const json_t *copy = task_with(assist_copies(database(c)), "node", json_string_value(node));

		if (copy && (is_primary(c, copy) || is_standby(c, copy)) && strcmp(json_string_value(node), except))
			json_array_append(nodes, node);
	}
	return nodes;
}

/* Before the primary is chosen, these are all nodes with data. */
static json_t *standbys_with_data(const struct assist *c)
{
	json_t *nodes = json_array();

	FOR_EACH(copy, assist_copies(database(c)))
		if (is_standby(c, copy) && !strcmp(task_string(copy, "content"), "data"))
			task_push(nodes, task_string(copy, "node"));
	return nodes;
}

static void list_databases(const struct assist *c, struct assist_row *row)
{
	FOR_EACH(offer, assist_offers(c, "databases")) {
		const char *id = task_string(offer, "id");

		if (!json_object_get(offer, "content") || assist_uses(c, "rm//@config_file", id))
			continue;
		row->fallback = json_array_size(row->choices) ? NULL : id;
		assist_offer_choice(row, offer, task_format("PostgreSQL %s", cluster_of(id)));
	}
	if (!json_array_size(row->choices))
		row->help = "No node has an unused one. On each node, install PostgreSQL and create a database cluster.";
}

static const char *database_fault(const struct assist *c, const char *value)
{
	const json_t *db = database(c);
	const char *cluster = cluster_of(value), *mounted = assist_nodes_with(db, "is_mountpoint");

	FOR_EACH(copy, assist_copies(db)) {
		const int version = (int)json_integer_value(json_object_get(copy, "version"));

		if (version && version < FIRST_VERSION)
			return task_format("Replication needs PostgreSQL %d or later, and %s has %d. Upgrade it first; "
					   "RHEL 9 has the module postgresql:16.",
				FIRST_VERSION, task_string(copy, "node"), version);
	}
	if (json_array_size(assist_copies(db)) < 2 && *cluster == '/')
		return "A second node needs it. Run there: postgresql-setup --initdb";
	if (json_array_size(assist_copies(db)) < 2)
		return task_format("A second node needs it. Run there: pg_createcluster %s",
			task_join(task_split(cluster, "/"), " "));
	if (*mounted)
		return task_format("%s on %s is a mount point. Mount that disk one folder higher.", task_string(db, "data"),
			mounted);
	FOR_EACH(rival, assist_offers(c, "databases"))
		if (port_of(rival) == port_of(db) && assist_uses(c, "rm//@config_file", task_string(rival, "id")))
			return task_format("A service runs %s on port %d. Set another port in postgresql.conf on all nodes.",
				cluster_of(task_string(rival, "id")), port_of(db));
	FOR_EACH(copy, assist_copies(db))
		if (port_of(copy) != port_of(db))
			return task_format("Set one port in postgresql.conf on all nodes: %s has %d, and another has %d.",
				task_string(copy, "node"), port_of(copy), port_of(db));
	return NULL;
}

static const char *content_of(const json_t *copy)
{
	if (!strcmp(task_string(copy, "content"), "data"))
		return "holds data";
	return strcmp(task_string(copy, "content"), "new") ? "has no database" : "has no tables yet";
}

static void list_primaries(const struct assist *c, struct assist_row *row)
{
	const json_t *copies = assist_copies(database(c));

	FOR_EACH(copy, copies)
		assist_choice(row, task_string(copy, "node"),
			task_format("%s, which %s", task_string(copy, "node"), content_of(copy)));
	if (json_array_size(standbys_with_data(c)) < 2)
		row->fallback = task_string(task_with(copies, "content", "data") ?: task_with(copies, "content", "new"), "node");
}

static const char *primary_fault(const struct assist *c, const char *value)
{
	const json_t *copy = task_with(assist_copies(database(c)), "node", value);

	return strcmp(task_string(copy, "content"), "none") ? NULL : "Choose a node that has the database.";
}

static void list_standbys(const struct assist *c, struct assist_row *row)
{
	FOR_EACH(node, nodes_except(c, assist_value(c, "primary")))
		assist_choice(row, json_string_value(node), task_format("Only %s", json_string_value(node)));
	row->rare = json_array_size(row->choices) < 2;
}

static void name_replaced(const struct assist *c, struct assist_row *row)
{
	row->skipped = !json_array_size(standbys_with_data(c));
	row->help = task_format("%s Type %s to confirm.", row->help, task_join(standbys_with_data(c), " "));
}

static const char *replaced_fault(const struct assist *c, const char *value)
{
	const char *wanted = task_join(standbys_with_data(c), " ");

	return strcmp(value, wanted) ? task_format("Type \"%s\", or choose another primary.", wanted) : NULL;
}

static const char *reader_fault(const struct assist *c, const char *value)
{
	if (assist_same_address(value, assist_value(c, "address")))
		return "It must differ from the address for clients.";
	return assist_address_fault(c, value);
}

static xmlNode *add_service(struct assist *c, const char *name)
{
	task_push(json_object_get(c->plan, "starts_later"), task_format("service:%s", name));
	return assist_add_service(c, "service", name);
}

static void add_elements(struct assist *c)
{
	const char *name = assist_value(c, "name");
	xmlNode *domain = assist_add_domain(c), *service = add_service(c, name);

	/* A node that was not prepared, such as one that is added later, must get no copy. */
	task_set_attr(domain, "restricted", "1");
	FOR_EACH(node, nodes_except(c, ""))
		task_add(domain, "failoverdomainnode", "name", json_string_value(node));
	task_set_attr(service, "domain", task_attr(domain, "name"));
	task_set_attr(service, "replication", assist_value(c, "mode"));
	assist_add_address(c, task_add(service, "postgresql", "name", name, "config_file", assist_value(c, "config")),
		"address");
	if (!*assist_value(c, "reader"))
		return;
	service = add_service(c, task_unique(task_format("%s-read", name), task_values(c->root, "rm//@name")));
	task_set_attr(service, "standby_of", name);
	assist_add_address(c, service, "reader");
}

static json_t *prepare_node(struct assist *c, const char *node, const char *password, const char *text)
{
	bool primary = assist_is(c, "primary", node);
	json_t *real = json_pack("{s:s, s:s, s:o, s:b}", "cluster", cluster_of(assist_value(c, "config")), "role",
		primary ? "primary" : "standby", "peers", nodes_except(c, node), "empty_unlogged",
		primary && *assist_value(c, "unlogged"));
	json_t *dry = json_deep_copy(real);

	json_object_set_new(dry, "dry_run", json_true());
	task_set(real, "password", password);
	assist_check(c, node, "postgres", dry);
	assist_check(c, node, "probe", assist_probe(c, true));
	return assist_step(c, task_format("On %s, %s", node, text), node, "postgres", real);
}

static void prepare_standbys(struct assist *c, const char *password, bool with_data)
{
	FOR_EACH(copy, assist_copies(database(c)))
		if (is_standby(c, copy) && task_has(standbys_with_data(c), task_string(copy, "node")) == with_data)
			prepare_node(c, task_string(copy, "node"), password,
				task_format("stop PostgreSQL, and rename its data folder to %s.kept-TIME. Nothing is deleted.",
					task_string(copy, "data")));
}

static void tell_next(struct assist *c, const char *folder)
{
	const char *address = task_before(assist_value(c, "address"), "/");

	assist_next(c, task_format("Clients connect to %s, port %d.", address, port_of(database(c))), NULL);
	assist_next(c, "No standby can copy the data while a node's firewall closes that port. "
		       "With firewalld, run this on each, for the zone of the cluster's interface:",
		task_format("firewall-cmd --permanent --zone=ZONE --add-port=%d/tcp && firewall-cmd --reload", port_of(database(c))));
	assist_next(c,
		task_format("Admit the clients in %s/pg_hba.conf on %s, since that file is not replicated. For example:", folder,
			task_join(nodes_except(c, ""), " and ")),
		task_format("host all all %s scram-sha-256", task_string(assist_network(c, address), "id")));
	assist_next(c, "Then run on each of these nodes:", control_command(c, "reload"));
}

static const char *build(struct assist *c)
{
	const char *primary = assist_value(c, "primary"), *folder = dirname(task_format("%s", assist_value(c, "config")));
	const char *at_boot = task_begins(folder, DEBIAN_CLUSTERS) ? task_format("%s/start.conf says auto", folder)
								   : "its unit is enabled";
	char password[TASK_SECRET_SIZE];
	json_t *step;

	/* Only the nodes need it, so nobody is asked for one. */
	if (task_random(password) < 0)
		return "The kernel gives no random numbers.";
	add_elements(c);
	/* A failure on an empty standby then leaves the database running, and one on the primary leaves all data in place. */
	prepare_standbys(c, password, false);
	step = prepare_node(c, primary, password,
		"add an account for replication, and stop PostgreSQL. Its clients are cut off until the last step.");
	task_set(step, "undo",
		task_format("The database is down now. To give up instead, run on %s: %s. It starts at boot again once %s.",
			primary,
			control_command(c, "start"), at_boot));
	prepare_standbys(c, password, true);
	assist_save(c);
	assist_step(c, task_format("Make %s the primary. Each standby then copies its data.", primary), primary, "first-primary",
		json_pack("{s:s}", "service", assist_value(c, "name")));
	tell_next(c, folder);
	return NULL;
}

const struct assist_task assist_replicated = {
	"replicated", "Replicated database", "PostgreSQL with a copy on each node. It needs no shared storage.", "db",
	"networks databases",
	{ &assist_name,
		QUESTION("config", "FILE", "Database", "Its postgresql.conf. The nodes must reach each other on its port.",
			.is_list = true, .prepare = list_databases, .fault = database_fault),
		QUESTION("primary", "NODE", "First primary", "Its data is copied to the other nodes.", .when = "config",
			.is_list = true, .prepare = list_primaries, .fault = primary_fault),
		QUESTION("standby", "NODE", "Standby", "Each standby keeps a whole copy.", .when = "primary", .is_list = true,
			.none = "All other nodes", .prepare = list_standbys),
		QUESTION("replaced", "NODES", "Data that goes out of service",
			"A standby's own data is set aside, and clients no longer see it.", .when = "primary",
			.prepare = name_replaced, .fault = replaced_fault),
		&assist_address,
		QUESTION("mode", "MODE", "Replication", "With synchronous replication, a failover loses no commit.",
			.fallback = "sync",
			.choices = CHOICES("sync", "Synchronous; goes on without a standby", "strict",
				"Synchronous; waits for a standby", "async", "Asynchronous; may lose commits")),
		QUESTION("unlogged", "WHAT", "Unlogged tables",
			"They are not replicated, and each start of the service empties them.",
			.rare = true, .none = "Refuse a database that has some",
			.choices = CHOICES("empty", "Accept that they are emptied")),
		QUESTION("reader", "ADDRESS", "Address for readers", "It follows a standby that is in sync.", .optional = true,
			.rare = true, .fault = reader_fault) },
	build
};
