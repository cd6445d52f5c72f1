/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "collect.h"

#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "clu_running.h"
#include "clu_table.h"
#include "clustat_read.h"
#include "cman_call.h"
#include "cman_in_force.h"
#include "cman_links.h"
#include "cman_print.h"
#include "fence_tool_ls.h"
#include "problems_parts.h"
#include "status_parts.h"
#include "status_pulse.h"

struct collector {
	enum collect_effort effort;
	const struct cman_info *info, *in_force;
	const struct clustat_reading *reading; /* NULL: each part asks for itself */
	json_t *state; /* the earlier parts; NULL where only one is read */
	struct clu_buf *why;
};

/* A daemon that hangs would hold up all later parts. */
static bool answers(const struct collector *c, const char *daemon)
{
	return !c->state || text_is(GET(c->state, "daemons"), daemon, "up");
}

static const struct cman_info *in_force(struct collector *c)
{
	if (!c->in_force)
		c->in_force = !geteuid() && answers(c, "ccsd") && answers(c, "cmand") ? cman_in_force(c->info) : c->info;
	return c->in_force;
}

static json_t *read_quorum(struct collector *c)
{
	return cman_json_status(in_force(c));
}

static json_t *read_members(struct collector *c)
{
	return cman_json_nodes(in_force(c), &(struct cman_nodes_opts){ 0 });
}

static json_t *read_cluster(struct collector *c)
{
	struct clustat_reading reading;
	json_t *cluster;

	if (c->reading)
		return clustat_reading_json(c->reading);
	clustat_read_with(c->info, &reading);
	clustat_read_check(&reading);
	cluster = clustat_reading_json(&reading);
	clustat_reading_free(&reading);
	return cluster;
}

static json_t *read_fence(struct collector *c)
{
	if (!c->reading)
		return status_mark_unarmed(status_of_tool((const char *[]){ "fence_tool", "ls", "--json", NULL }, c->why));
	return c->reading->fence ? status_mark_unarmed(fence_tool_json(c->reading->fence)) : json_null();
}

static json_t *read_outlook(struct collector *c)
{
	json_t *outlook = status_outlook(c->effort == COLLECT_RECHECK);

	if (c->effort != COLLECT_WHOLE ||
		(!json_array_size(GET(outlook, "findings")) && !json_integer_value(GET(outlook, "maintenance_since"))))
		return outlook;
	/* The operator may have just fixed them. In maintenance mode only a new check asks the agents. */
	json_decref(outlook);
	return status_outlook(true);
}

static json_t *read_outsiders(struct collector *c)
{
	return status_outsiders(c->info);
}

/* Those between two other members; a console asks each of them instead. */
static json_t *read_far_links(struct collector *c)
{
	const struct cman_member *own = cman_info_own(c->info);
	struct cman_links_down down;
	json_t *all = json_array();

	cman_links_ask_down(c->info, &down);
	for (const struct cman_link_down *l = down.of; own && l < down.of + down.n; l++)
		if (l->from != own->nodeid && l->to != own->nodeid)
			json_array_append_new(all,
				json_pack("{s:i, s:i, s:i}", "from", (int)l->from, "nodeid", (int)l->to, "link", (int)l->number));
	return all;
}

static bool may_have_far_links(struct collector *c)
{
	return c->effort != COLLECT_QUICK && c->info->n_members > 2;
}

static json_t *read_links(struct collector *c)
{
	json_t *links = NULL;
	int r = status_links(&links);

	if (r < 0)
		cman_call_explain_as(program_invocation_short_name, r, c->why);
	return links;
}

static json_t *read_imports(struct collector *c)
{
	json_t *imports = status_imports();

	if (!imports)
		clu_buf_str(c->why, "gnbd_import does not list the imports. Run it on that node.");
	return imports;
}

static json_t *read_disks(struct collector *c)
{
	const struct cman_member *own = cman_info_own(c->info);
	json_t *members = cman_json_nodes(c->info, &(struct cman_nodes_opts){ 0 });
	json_t *disks = status_disks(members, own ? own->name : "");

	json_decref(members);
	return disks;
}

static json_t *read_pulse(struct collector *c)
{
	return clu_running("pulse") ? status_pulse(c->why) : json_null();
}

static bool has_services(struct collector *c)
{
	return c->reading->report.have_services;
}

static bool lacks_votes(struct collector *c)
{
	const struct cman_info *info = in_force(c);

	return answers(c, "cmand") && !info->device_alive && !*info->qnetd && info->expected != info->total;
}

static bool may_have_outsiders(struct collector *c)
{
	return c->effort != COLLECT_QUICK || !c->info->quorate ||
	       problems_find(GET(GET(c->state, "fence"), "victims"), "reason", "startup");
}

static const struct part {
	const char *name;
	/* One of these three gives it. */
	json_t *(*read)(struct collector *c);
	json_t *(*get)(void);
	const char *argv[4];
	/* A whole state has the part only under these conditions. */
	bool without_cluster, for_root;
	const char *daemon;
	bool (*is_needed)(struct collector *c);
} parts[] = {
	{ "daemons", .get = status_daemons, .without_cluster = true },
	{ "start_waits", .get = status_start_waits },
	{ "quorum", .read = read_quorum },
	{ "members", .read = read_members },
	{ "qdisk", .get = status_qdisk, .for_root = true, .daemon = "ccsd", .is_needed = lacks_votes },
	{ "qdisk_outdated", .get = status_qdisk_outdated, .daemon = "qdiskd" },
	{ "cluster", .read = read_cluster },
	{ "unsent", .get = status_unsent, .daemon = "ccsd" },
	{ "fence", .read = read_fence },
	{ "outlook", .read = read_outlook, .is_needed = has_services },
	{ "outsiders", .read = read_outsiders, .for_root = true, .is_needed = may_have_outsiders },
	{ "links", .read = read_links, .for_root = true },
	{ "far_links", .read = read_far_links, .for_root = true, .is_needed = may_have_far_links },
	{ "locks", .argv = { "dlm_tool", "ls", "--json" }, .daemon = "dlmd" },
	{ "exports", .argv = { "gnbd_export", "--json" }, .daemon = "gnbd_serv" },
	{ "imports", .read = read_imports },
	{ "disks", .read = read_disks, .for_root = true },
	{ "console_files", .get = status_console, .without_cluster = true, .for_root = true },
	{ "alerts", .get = status_alerts, .for_root = true },
	{ "routers", .get = status_routers, .without_cluster = true, .for_root = true },
	{ "pulse", .read = read_pulse, .without_cluster = true, .for_root = true },
};

#define N_PARTS (sizeof(parts) / sizeof(parts[0]))

static json_t *read_part(struct collector *c, const struct part *p)
{
	if (p->read)
		return p->read(c);
	return p->get ? p->get() : status_of_tool(p->argv, c->why);
}

json_t *collect_part(const char *name, const struct cman_info *info, struct clu_buf *why)
{
	for (const struct part *p = parts; p < parts + N_PARTS; p++)
		if (!strcmp(p->name, name))
			return read_part(&(struct collector){ .info = info, .why = why }, p);
	clu_buf_printf(why, "the state has no part \"%s\"", name);
	return NULL;
}

static void add_part(struct collector *c, const struct part *p)
{
	if ((!c->reading && !p->without_cluster) || (p->for_root && geteuid()) || (p->daemon && !answers(c, p->daemon)) ||
		(p->is_needed && !p->is_needed(c)))
		return;
	if (json_object_set_new(c->state, p->name, read_part(c, p)) < 0)
		json_object_set_new(GET(c->state, "errors"), p->name, clu_json_text(clu_buf_text(c->why)));
	clu_buf_free(c->why);
}

json_t *collect_state_from(const struct clustat_reading *reading, enum collect_effort effort)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct collector c = { .effort = effort, .info = reading ? reading->info : NULL, .reading = reading, .why = &why };
	const struct cman_member *own = c.info ? cman_info_own(c.info) : NULL;
	char host[HOST_NAME_MAX + 1] = "";

	gethostname(host, sizeof(host) - 1);
	c.state = json_pack("{s:o, s:I, s:{}}", "node", clu_json_text(own ? own->name : host), "time", (json_int_t)time(NULL),
		"errors");
	if (clu_running_pacemaker() && !clu_running("rgmanager"))
		json_object_set_new(c.state, "pacemaker", json_true());
	for (const struct part *p = parts; c.state && p < parts + N_PARTS; p++)
		add_part(&c, p);
	if (json_object_update_new(c.state, problems_judge(c.state)) == 0)
		return c.state;
	json_decref(c.state);
	return NULL;
}

json_t *collect_state(enum collect_effort effort)
{
	struct clustat_reading reading;
	int r = clustat_read(&reading);
	json_t *state;

	/* A lack of rights says nothing about the cluster. */
	if (r < 0)
		return r == -EACCES ? NULL : collect_state_from(NULL, effort);
	clustat_read_check(&reading);
	state = collect_state_from(&reading, effort);
	clustat_reading_free(&reading);
	return state;
}
