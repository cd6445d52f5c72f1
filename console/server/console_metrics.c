/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state in the text format of Prometheus. A part that could not be read has no series. */
#include "config.h"

#include <string.h>

#include "console_job.h"
#include "console_state.h"

#define GET json_object_get
#define LABELS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define NAME(item) console_string(item, "name")

struct out {
	struct clu_buf *text;
	const char *name;
};

static void family(struct out *o, const char *name, const char *help)
{
	o->name = name;
	clu_buf_printf(o->text, "# HELP hawser_%s %s\n# TYPE hawser_%s %s\n", name, help, name,
		strstr(name, "_total") ? "counter" : "gauge");
}

/* labels: name, value, name, value, ... */
static void sample(struct out *o, const char *const *labels, long long value)
{
	clu_buf_printf(o->text, "hawser_%s", o->name);
	for (const char *const *l = labels; l && *l; l += 2) {
		clu_buf_printf(o->text, "%s%s=\"", l == labels ? "{" : ",", l[0]);
		for (const char *p = l[1]; *p; p++) {
			if (strchr("\\\"\n", *p))
				clu_buf_str(o->text, "\\");
			clu_buf_append(o->text, *p == '\n' ? "n" : p, 1);
		}
		clu_buf_str(o->text, l[2] ? "\"" : "\"}");
	}
	clu_buf_printf(o->text, " %lld\n", value);
}

/* No sample unless the value is a number or a boolean. */
static void measured(struct out *o, const char *const *labels, const json_t *value)
{
	if (json_is_integer(value) || json_is_boolean(value))
		sample(o, labels, json_is_true(value) ? 1 : json_integer_value(value));
}

static void cluster(struct out *o, const json_t *state)
{
	const json_t *quorum = GET(state, "quorum"), *fence = GET(state, "fence"), *item;
	const char *name;
	json_t *value;

	family(o, "daemon_up", "Whether the daemon answers on this node.");
	json_object_foreach(GET(state, "daemons"), name, value)
		sample(o, LABELS("daemon", name), !strcmp(console_string(GET(state, "daemons"), name), "up"));
	sample(o, LABELS("daemon", "corosync"), json_is_object(quorum));
	family(o, "config_version", "Version of cluster.conf that corosync runs with.");
	measured(o, NULL, GET(quorum, "config_version"));
	family(o, "quorate", "Whether this node has quorum.");
	measured(o, NULL, GET(quorum, "quorate"));
	family(o, "votes", "Votes that are expected, present, and needed for quorum.");
	measured(o, LABELS("kind", "expected"), GET(quorum, "expected_votes"));
	measured(o, LABELS("kind", "present"), GET(quorum, "total_votes"));
	measured(o, LABELS("kind", "needed"), GET(quorum, "quorum"));
	family(o, "node_state", "Whether the node is in this state.");
	for (size_t i = 0; (item = json_array_get(GET(state, "members"), i)); i++) {
		sample(o, LABELS("node", NAME(item), "state", "online"), json_is_true(GET(item, "member")));
		sample(o, LABELS("node", NAME(item), "state", "offline"), !json_is_true(GET(item, "member")));
	}
	family(o, "fence_victims", "Nodes that wait to be fenced.");
	if (GET(fence, "victims"))
		sample(o, NULL, (long long)json_array_size(GET(fence, "victims")));
	family(o, "fence_method_ok", "Whether the fence method passed its last check.");
	for (size_t i = 0; (item = json_array_get(GET(GET(fence, "check"), "methods"), i)); i++) {
		char number[24];

		snprintf(number, sizeof(number), "%lld", (long long)json_integer_value(GET(item, "method")));
		if (strcmp(console_string(item, "result"), "unchecked"))
			sample(o, LABELS("node", console_string(item, "node"), "method", number),
				!strcmp(console_string(item, "result"), "success"));
	}
}

static void services(struct out *o, const json_t *all)
{
	static const char *const states[] = { "stopped", "starting", "started", "stopping", "failed", "uninitialized",
		"checking", "recoverable", "recovering",
		"disabled", "migrating" };
	const json_t *s;

	family(o, "service_state", "Whether the service is in this state.");
	for (size_t at_s = 0; (s = json_array_get(all, at_s)); at_s++)
		for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++)
			sample(o, LABELS("service", NAME(s), "state", states[i]),
				!strcmp(console_string(s, "state_name"), states[i]));
	family(o, "service_owner", "The node that runs the service.");
	for (size_t at_s = 0; (s = json_array_get(all, at_s)); at_s++)
		if (!strcmp(console_string(s, "state_name"), "started"))
			sample(o, LABELS("service", NAME(s), "node", console_string(s, "owner")), 1);
	family(o, "service_frozen", "Whether the service is frozen.");
	for (size_t at_s = 0; (s = json_array_get(all, at_s)); at_s++)
		measured(o, LABELS("service", NAME(s)), GET(s, "frozen"));
}

static const json_t *is_up(const json_t *server)
{
	const char *state = console_string(server, "state");

	return json_boolean(!strcmp(state, "up") || !strcmp(state, "trusted"));
}

static void real_servers(struct out *o, const json_t *routers, const char *key)
{
	const json_t *r, *v, *s;

	for (size_t at_r = 0; (r = json_array_get(routers, at_r)); at_r++)
		for (size_t at_v = 0; (v = json_array_get(GET(r, "virtuals"), at_v)); at_v++)
			for (size_t at_s = 0; (s = json_array_get(GET(v, "servers"), at_s)); at_s++)
				measured(o, LABELS("router", NAME(r), "virtual", NAME(v), "server", NAME(s)),
					key ? GET(s, key) : is_up(s));
}

static void balancing(struct out *o, const json_t *routers)
{
	const json_t *r;

	family(o, "lvs_router_active", "Whether the LVS router serves on this node.");
	for (size_t at_r = 0; (r = json_array_get(routers, at_r)); at_r++)
		sample(o, LABELS("router", NAME(r)), !strcmp(console_string(r, "state"), "running"));
	family(o, "lvs_server_up", "Whether the real server is up.");
	real_servers(o, routers, NULL);
	family(o, "lvs_server_weight", "The weight that the real server has now.");
	real_servers(o, routers, "weight_now");
	family(o, "lvs_connections_total", "Connections that went to the real server.");
	real_servers(o, routers, "connections");
}

void console_metrics(const json_t *state, unsigned logins_ok, unsigned logins_failed, struct clu_buf *ret)
{
	struct out o = { .text = ret };
	const json_t *item;

	family(&o, "build_info", "The version of the console.");
	sample(&o, LABELS("version", PACKAGE_VERSION), 1);
	cluster(&o, state);
	services(&o, GET(GET(state, "cluster"), "services"));
	balancing(&o, GET(state, "routers"));
	family(&o, "dlm_locks", "Locks of this node in the lock space.");
	for (size_t i = 0; (item = json_array_get(GET(GET(state, "locks"), "spaces"), i)); i++)
		measured(&o, LABELS("space", NAME(item)), GET(item, "locks"));
	family(&o, "gnbd_clients", "Connections to the export.");
	for (size_t i = 0; (item = json_array_get(GET(GET(state, "exports"), "exports"), i)); i++)
		measured(&o, LABELS("export", NAME(item)), GET(item, "connections"));
	family(&o, "console_logins_total", "Passwords that the console has checked.");
	sample(&o, LABELS("result", "ok"), logins_ok);
	sample(&o, LABELS("result", "failed"), logins_failed);
}
