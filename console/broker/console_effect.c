/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The wait for an effect, and the effects that rgmanager reports. */
#include "config.h"

#include "console_effect.h"

#include <stdlib.h>
#include <string.h>

#include "clustat_read.h"
#include "console_channel.h"
#include "rg_remains.h"

#define LOOK_MS 500
#define NO_ANSWER "rgmanager does not answer on this node, so the effect is not known. Look on another node.\n"

bool console_effect_await(const struct console_effect *e, struct console_finding *f)
{
	uint64_t until_ms = console_now_ms() + e->limit_s * 1000ull;

	for (enum console_progress last = CONSOLE_PENDING, now;; last = now) {
		clu_buf_free(&f->effect);
		clu_buf_free(&f->warning);
		now = e->look(f);
		/* A state between two steps, such as "stopped" in a move, can look like a miss. */
		if (now == CONSOLE_REACHED || (now == CONSOLE_MISSED && last == now))
			return now == CONSOLE_REACHED;
		if (now == CONSOLE_PENDING && console_now_ms() >= until_ms) {
			clu_buf_printf(&f->effect, "The console has waited for %u seconds. The change may still take effect.\n",
				e->limit_s);
			return false;
		}
		poll(NULL, 0, LOOK_MS);
	}
}

json_t *console_clustat(void)
{
	return console_run_json((const char *[]){ "clustat", "--json", NULL }).body;
}

const json_t *console_named(const json_t *list, const char *name)
{
	const json_t *member;

	for (size_t i = 0; (member = json_array_get(list, i)); i++)
		if (!strcmp(console_string(member, "name"), name))
			break;
	return member;
}

bool console_is_left_on(const json_t *service, const char *node)
{
	const json_t *nodes = json_object_get(service, "may_be_active_on"), *name;

	for (size_t i = 0; (name = json_array_get(nodes, i)); i++)
		if (json_is_string(name) && !strcmp(json_string_value(name), node))
			return true;
	return false;
}

static enum console_progress with_services(struct console_finding *f,
	enum console_progress (*look)(struct console_finding *f, const json_t *cluster))
{
	enum console_progress progress = CONSOLE_PENDING;
	json_t *cluster = console_clustat();

	if (json_object_get(cluster, "services"))
		progress = look(f, cluster);
	else
		clu_buf_str(&f->effect, NO_ANSWER);
	json_decref(cluster);
	return progress;
}

/* The name of the node that has this name or id, or NULL. */
static const char *node_name(const json_t *nodes, const char *given)
{
	char *end;
	json_int_t id = strtoll(given, &end, 10);
	const json_t *node;

	if (console_named(nodes, given))
		return given;
	for (size_t i = 0; !*end && (node = json_array_get(nodes, i)); i++)
		if (json_integer_value(json_object_get(node, "nodeid")) == id)
			return console_string(node, "name");
	return NULL;
}

/* node: "" for any. The name of several instances stands for that of the node. */
static bool is_meant(const json_t *service, const char *name, const char *node)
{
	const json_t *instance = json_object_get(service, "instance");

	return !strcmp(console_string(service, "name"), name) ||
	       (!strcmp(console_string(instance, "of"), name) && (!*node || !strcmp(console_string(instance, "node"), node)));
}

static enum console_progress runs_on(const json_t *service, const char *node, struct clu_buf *why_not)
{
	const char *state = console_string(service, "state_name"), *owner = console_string(service, "owner");
	bool started = !strcmp(state, "started");

	if (started && (!*node || !strcmp(owner, node)))
		return CONSOLE_REACHED;
	clu_buf_printf(why_not, "%s does not run%s%s. It is %s, and its owner is %s. See its past moves.\n",
		console_string(service, "name"), *node ? " on " : "", node, state, owner);
	if (started || !strcmp(state, "stopped") || !strcmp(state, "disabled") || !strcmp(state, "failed"))
		return CONSOLE_MISSED;
	return CONSOLE_PENDING;
}

/* clusvcadm ends with 0 wherever the service has started, and for an instance that cannot start. One that runs is enough. */
static enum console_progress placed_in(struct console_finding *f, const json_t *cluster)
{
	const char *name = console_string(f->arguments, "service"), *given = console_string(f->arguments, "node");
	const char *node = *given ? node_name(json_object_get(cluster, "nodes"), given) : "";
	struct clu_buf full = CLU_BUF_INIT;
	bool runs = false, pending = false;
	const json_t *service;

	if (!node) {
		clu_buf_printf(&f->effect, "There is no node \"%s\". clusvcadm has chosen one with a similar name: see where %s runs.\n",
			given, name);
		return CONSOLE_MISSED;
	}
	clu_buf_printf(&full, "%s%s", strchr(name, ':') ? "" : "service:", name);
	for (size_t i = 0; (service = json_array_get(json_object_get(cluster, "services"), i)); i++) {
		enum console_progress progress;

		if (!is_meant(service, clu_buf_text(&full), node))
			continue;
		progress = runs_on(service, node, &f->effect);
		runs |= progress == CONSOLE_REACHED;
		pending |= progress == CONSOLE_PENDING;
	}
	clu_buf_free(&full);
	if (runs)
		return CONSOLE_REACHED;
	if (!f->effect.len)
		clu_buf_printf(&f->effect, "rgmanager does not list %s. It may have been removed from cluster.conf.\n", name);
	return pending ? CONSOLE_PENDING : CONSOLE_MISSED;
}

static enum console_progress look_placed(struct console_finding *f)
{
	return with_services(f, placed_in);
}

const struct console_effect console_placed = { NULL, look_placed, 10 };

struct drain {
	struct console_finding *f;
	bool pending, missed, unknown;
};

static void note_remains(void *context, enum rg_remains kind, const char *sentence)
{
	struct drain *d = context;

	clu_buf_printf(&d->f->effect, "%s.\n", sentence);
	d->pending |= kind == RG_REMAINS_MOVING;
	d->missed |= kind == RG_REMAINS_STAYING;
	d->unknown |= kind == RG_REMAINS_UNKNOWN;
}

/* Of a service that has left the drained node. */
static enum console_progress arrived(struct console_finding *f, const json_t *service)
{
	const char *name = console_string(service, "name"), *state = console_string(service, "state_name");
	const char *owner = console_string(service, "owner");

	if (!strcmp(state, "failed")) {
		clu_buf_printf(&f->effect, "%s has failed, and may still run on %s: %s.\n", name, console_string(service, "last_owner"),
			console_string(service, "why"));
		return CONSOLE_MISSED;
	}
	if (!strcmp(state, "stopped") && !json_object_get(service, "instance")) {
		clu_buf_printf(&f->effect, "%s runs nowhere: %s.\n", name, console_string(service, "why"));
		return CONSOLE_MISSED;
	}
	clu_buf_printf(&f->effect, "%s is %s%s%s.\n", name, state, strcmp(owner, "none") ? " on " : "",
		strcmp(owner, "none") ? owner : "");
	if (!strcmp(state, "started") || !strcmp(state, "stopped") || !strcmp(state, "disabled"))
		return CONSOLE_REACHED;
	return CONSOLE_PENDING;
}

/* "clusvcadm --drain" ends before the moves. */
static enum console_progress drained_in(struct console_finding *f, const Hawser__RgStatus *status, const json_t *cluster)
{
	const char *node = console_string(f->arguments, "node");
	const json_t *earlier = json_object_get(f->before, "services"), *service;
	struct clu_buf place = CLU_BUF_INIT;
	struct drain d = { .f = f };

	clu_buf_printf(&place, "on %s", node);
	if (rg_remains_on(status, node, clu_buf_text(&place), note_remains, &d) < 0)
		d.pending = true;
	clu_buf_free(&place);
	if (d.unknown)
		return CONSOLE_MISSED;
	for (size_t i = 0; (service = json_array_get(json_object_get(cluster, "services"), i)); i++) {
		const json_t *was = console_named(earlier, console_string(service, "name"));
		enum console_progress progress;

		if (strcmp(console_string(was, "owner"), node) || !strcmp(console_string(service, "owner"), node) ||
			console_is_left_on(service, node))
			continue;
		progress = arrived(f, service);
		d.pending |= progress == CONSOLE_PENDING;
		d.missed |= progress == CONSOLE_MISSED;
	}
	clu_buf_printf(&f->effect, "%s is drained: no service starts there.\n", node);
	if (d.pending)
		return CONSOLE_PENDING;
	return d.missed ? CONSOLE_MISSED : CONSOLE_REACHED;
}

static enum console_progress look_drained(struct console_finding *f)
{
	enum console_progress progress = CONSOLE_PENDING;
	struct clustat_reading reading;
	bool read = clustat_read(&reading) == 0;
	json_t *cluster = read && reading.report.have_services ? clustat_json(&reading.report) : NULL;

	if (cluster)
		progress = drained_in(f, reading.status->status, cluster);
	else
		clu_buf_str(&f->effect, NO_ANSWER);
	json_decref(cluster);
	if (read)
		clustat_reading_free(&reading);
	return progress;
}

const struct console_effect console_drained = { console_clustat, look_drained, 600 };

static enum console_progress begun_in(struct console_finding *f, const json_t *cluster)
{
	const char *mode = console_string(cluster, "maintenance");

	if (!strncmp(mode, "on;", strlen("on;")))
		return CONSOLE_REACHED;
	clu_buf_printf(&f->effect, "Maintenance mode is not on yet%s%s. Change no service by hand.\n", *mode ? ": " : "", mode);
	return CONSOLE_PENDING;
}

static enum console_progress look_begun(struct console_finding *f)
{
	return with_services(f, begun_in);
}

const struct console_effect console_maintenance_begun = { NULL, look_begun, 60 };

static enum console_progress ended_in(struct console_finding *f, const json_t *cluster)
{
	if (!json_object_get(cluster, "maintenance"))
		return CONSOLE_REACHED;
	clu_buf_printf(&f->effect, "No service fails over yet. Maintenance mode: %s.\n", console_string(cluster, "maintenance"));
	return CONSOLE_PENDING;
}

static enum console_progress look_ended(struct console_finding *f)
{
	return with_services(f, ended_in);
}

const struct console_effect console_maintenance_ended = { NULL, look_ended, 60 };
