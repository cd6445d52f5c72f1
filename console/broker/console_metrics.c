/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state in the text format of Prometheus. A part that could not be read has no series. */
#include "config.h"

#include <string.h>

#include "console_job.h"
#include "console_state.h"

#define MAX_LABEL 512
#define MAX_PROBLEM_LABELS 8
#define GET json_object_get
#define LABELS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define NAME(item) console_string(item, "name")

struct out {
	struct clu_buf *text;
	const char *name;
};

static void typed_family(struct out *o, const char *name, const char *type, const char *help)
{
	o->name = name;
	clu_buf_printf(o->text, "# HELP hawser_%s %s\n# TYPE hawser_%s %s\n", name, help, name, type);
}

static void family(struct out *o, const char *name, const char *help)
{
	typed_family(o, name, strstr(name, "_total") ? "counter" : "gauge", help);
}

/* labels: name, value, name, value, ... */
static void series(struct out *o, const char *suffix, const char *const *labels)
{
	clu_buf_printf(o->text, "hawser_%s%s", o->name, suffix);
	for (const char *const *l = labels; l && *l; l += 2) {
		clu_buf_printf(o->text, "%s%s=\"", l == labels ? "{" : ",", l[0]);
		for (const char *p = l[1]; *p; p++) {
			if (strchr("\\\"\n", *p))
				clu_buf_str(o->text, "\\");
			clu_buf_append(o->text, *p == '\n' ? "n" : p, 1);
		}
		clu_buf_str(o->text, l[2] ? "\"" : "\"}");
	}
}

static void sample(struct out *o, const char *const *labels, long long value)
{
	series(o, "", labels);
	clu_buf_printf(o->text, " %lld\n", value);
}

static double seconds(const json_t *object, const char *key_ms)
{
	return json_number_value(GET(object, key_ms)) / 1000;
}

static void real_sample(struct out *o, const char *suffix, const char *const *labels, double value)
{
	series(o, suffix, labels);
	clu_buf_printf(o->text, " %.15g\n", value);
}

static const char *number_text(const json_t *object, const char *key, char ret[24])
{
	snprintf(ret, 24, "%lld", (long long)json_integer_value(GET(object, key)));
	return ret;
}

/* The part, unless its daemon has fallen silent since it was read. */
static const json_t *current(const json_t *state, const char *part, const char *daemon)
{
	return strcmp(console_string(GET(state, "daemons"), daemon), "silent") ? GET(state, part) : NULL;
}

/* No sample unless the value is a number or a boolean. */
static void measured(struct out *o, const char *const *labels, const json_t *value)
{
	if (json_is_integer(value) || json_is_boolean(value))
		sample(o, labels, json_is_true(value) ? 1 : json_integer_value(value));
}

static void cluster(struct out *o, const json_t *state)
{
	const json_t *quorum = GET(state, "quorum"), *item;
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
	family(o, "qdisk_up", "Whether the quorum disk, or qnetd, gives this node its votes.");
	if (json_is_true(GET(GET(state, "qdisk"), "configured")) || GET(quorum, "qnetd"))
		measured(o, NULL, GET(quorum, "device_alive"));
}

static void links(struct out *o, const json_t *state)
{
	const json_t *link, *node;
	char number[24];

	family(o, "link_up", "Whether corosync's link from this node to that node is up.");
	for (size_t i = 0; (link = json_array_get(GET(state, "links"), i)); i++)
		for (size_t k = 0; (node = json_array_get(GET(state, "members"), k)); k++)
			if (json_equal(GET(node, "id"), GET(link, "nodeid")))
				measured(o, LABELS("node", NAME(node), "link", number_text(link, "link", number)),
					GET(link, "up"));
}

static void fencing(struct out *o, const json_t *fence, const json_t *check)
{
	const json_t *item;
	char number[24];

	family(o, "fence_victims", "Nodes that wait to be fenced.");
	if (GET(fence, "victims"))
		sample(o, NULL, (long long)json_array_size(GET(fence, "victims")));
	family(o, "fence_attempts_total", "Attempts to fence the node that this node has seen.");
	for (size_t i = 0; (item = json_array_get(GET(fence, "nodes"), i)); i++) {
		measured(o, LABELS("node", NAME(item), "result", "ok"), GET(GET(item, "attempts"), "ok"));
		measured(o, LABELS("node", NAME(item), "result", "failed"), GET(GET(item, "attempts"), "failed"));
	}
	family(o, "fence_method_ok", "Whether the fence method passed its last check.");
	for (size_t i = 0; (item = json_array_get(GET(check, "methods"), i)); i++)
		if (strcmp(console_string(item, "result"), "unchecked"))
			sample(o, LABELS("node", console_string(item, "node"), "method", number_text(item, "method", number)),
				!strcmp(console_string(item, "result"), "success"));
}

static long long waiting_seconds(const json_t *service, json_int_t now)
{
	json_int_t since = json_integer_value(GET(service, "last_transition"));
	const char *state = console_string(service, "state_name");

	if (!*console_string(service, "waits_for") || !strcmp(state, "started") || !strcmp(state, "disabled"))
		return 0;
	return since && since < now ? now - since : 0;
}

/* A spare instance is stopped as it should be, so no alert may take it for a stopped service. */
static const char *service_state(const json_t *service)
{
	return json_is_true(GET(GET(service, "instance"), "spare")) ? "spare" : console_string(service, "state_name");
}

static void replicas(struct out *o, const json_t *all)
{
	static const char *const families[][3] = {
		{ "replica_primary", NULL, "Whether this copy of a replicated service is the primary." },
		{ "replica_in_sync", "in_sync", "Whether the copy is in sync, so that it may be promoted." },
		{ "replica_lag_bytes", "lag_bytes", "How much a standby that replicates has not flushed yet." },
	};
	const json_t *s;

	for (size_t i = 0; i < sizeof(families) / sizeof(families[0]); i++) {
		family(o, families[i][0], families[i][2]);
		for (size_t at = 0; (s = json_array_get(all, at)); at++) {
			const json_t *copy = GET(s, "replica");
			const json_t *is_primary = json_boolean(!strcmp(console_string(copy, "role"), "primary"));

			if (copy)
				measured(o,
					LABELS("service", console_string(copy, "of"), "node",
						console_string(GET(s, "instance"), "node")),
					families[i][1] ? GET(copy, families[i][1]) : is_primary);
		}
	}
}

static void services(struct out *o, const json_t *all, json_int_t now)
{
	static const char *const states[] = { "stopped", "starting", "started", "stopping", "failed", "uninitialized",
		"checking", "recoverable", "recovering",
		"disabled", "migrating", "spare" };
	const json_t *s;

	family(o, "service_state", "Whether the service is in this state.");
	for (size_t at_s = 0; (s = json_array_get(all, at_s)); at_s++)
		for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++)
			sample(o, LABELS("service", NAME(s), "state", states[i]), !strcmp(service_state(s), states[i]));
	family(o, "service_owner", "The node that runs the service.");
	for (size_t at_s = 0; (s = json_array_get(all, at_s)); at_s++)
		if (!strcmp(console_string(s, "state_name"), "started"))
			sample(o, LABELS("service", NAME(s), "node", console_string(s, "owner")), 1);
	family(o, "service_frozen", "Whether the service is frozen.");
	for (size_t at_s = 0; (s = json_array_get(all, at_s)); at_s++)
		measured(o, LABELS("service", NAME(s)), GET(s, "frozen"));
	family(o, "service_waiting_seconds", "How long the service has been in a state in which it waits; 0 if it does not wait.");
	for (size_t at_s = 0; (s = json_array_get(all, at_s)); at_s++)
		sample(o, LABELS("service", NAME(s)), waiting_seconds(s, now));
	replicas(o, all);
}

static void stage_histogram(struct out *o, const json_t *stage)
{
	const char *name = console_string(stage, "stage");
	double count = json_number_value(GET(stage, "count"));
	const json_t *bucket;
	char bound[32];

	for (size_t i = 0; (bucket = json_array_get(GET(stage, "buckets"), i)); i++) {
		snprintf(bound, sizeof(bound), "%g", seconds(bucket, "within_ms"));
		real_sample(o, "_bucket", LABELS("stage", name, "le", bound), json_number_value(GET(bucket, "count")));
	}
	real_sample(o, "_bucket", LABELS("stage", name, "le", "+Inf"), count);
	real_sample(o, "_sum", LABELS("stage", name), seconds(stage, "sum_ms"));
	real_sample(o, "_count", LABELS("stage", name), count);
}

static void availability(struct out *o, const json_t *model)
{
	const json_t *rows = GET(model, "availability"), *item;
	const char *cause;
	json_t *count;

	family(o, "service_moves_total", "Moves of the service to another node that this node has seen.");
	for (size_t i = 0; (item = json_array_get(rows, i)); i++)
		json_object_foreach(GET(item, "moves"), cause, count)
			measured(o, LABELS("service", console_string(item, "service"), "cause", cause), count);
	family(o, "service_down_seconds_total", "Time in which the service should have run and did not.");
	for (size_t i = 0; (item = json_array_get(rows, i)); i++)
		real_sample(o, "", LABELS("service", console_string(item, "service")), seconds(item, "down_ms"));
	typed_family(o, "failover_stage_seconds", "histogram", "Duration of each stage, for each service that lost its node.");
	for (size_t i = 0; (item = json_array_get(GET(model, "failover_stages"), i)); i++)
		stage_histogram(o, item);
}

static const json_t *is_up(const json_t *server)
{
	const char *state = console_string(server, "state");

	return json_boolean(!strcmp(state, "up") || !strcmp(state, "trusted"));
}

/* lvs.cf may repeat a name, but no two series may have the same labels. So a repeated name gets "#2", "#3", and so on. */
static const char *distinct_name(const json_t *all, size_t at, char ret[MAX_LABEL])
{
	const char *name = NAME(json_array_get(all, at));
	unsigned n = 1;

	for (size_t i = 0; i < at; i++)
		n += !strcmp(NAME(json_array_get(all, i)), name);
	snprintf(ret, MAX_LABEL, "%s#%u", name, n);
	return n > 1 ? ret : name;
}

static void real_servers(struct out *o, const json_t *routers, const char *key)
{
	char virtual[MAX_LABEL], server[MAX_LABEL];
	const json_t *r, *v, *s;

	for (size_t at_r = 0; (r = json_array_get(routers, at_r)); at_r++)
		for (size_t at_v = 0; (v = json_array_get(GET(r, "virtuals"), at_v)); at_v++)
			for (size_t at_s = 0; (s = json_array_get(GET(v, "servers"), at_s)); at_s++)
				measured(o,
					LABELS("router", NAME(r), "virtual", distinct_name(GET(r, "virtuals"), at_v, virtual),
						"server", distinct_name(GET(v, "servers"), at_s, server)),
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

static void storage(struct out *o, const json_t *spaces, const json_t *exports)
{
	const json_t *item;

	family(o, "dlm_locks", "Locks of this node in the lock space.");
	for (size_t i = 0; (item = json_array_get(spaces, i)); i++)
		measured(o, LABELS("space", NAME(item)), GET(item, "locks"));
	family(o, "dlm_recovering", "Whether the lock space, of which this node is a member, grants no locks.");
	for (size_t i = 0; (item = json_array_get(spaces, i)); i++)
		if (json_is_true(GET(item, "local")))
			sample(o, LABELS("space", NAME(item)), strcmp(console_string(item, "state"), "running") != 0);
	family(o, "gnbd_clients", "Connections to the export.");
	for (size_t i = 0; (item = json_array_get(exports, i)); i++)
		measured(o, LABELS("export", NAME(item)), GET(item, "connections"));
	family(o, "gnbd_bytes_total", "Bytes that clients have read from the export, and written to it.");
	for (size_t i = 0; (item = json_array_get(exports, i)); i++) {
		measured(o, LABELS("export", NAME(item), "direction", "read"), GET(item, "read_bytes"));
		measured(o, LABELS("export", NAME(item), "direction", "written"), GET(item, "written_bytes"));
	}
}

static void problem(struct out *o, const json_t *item)
{
	const char *labels[2 * MAX_PROBLEM_LABELS + 1] = { "kind", console_string(item, "kind"), "severity",
		console_string(item, "severity") };
	const char *name;
	json_t *value;
	size_t n = 4;

	json_object_foreach(GET(item, "about"), name, value) {
		if (n == 2 * MAX_PROBLEM_LABELS)
			break;
		labels[n++] = name;
		labels[n++] = console_string(GET(item, "about"), name);
	}
	sample(o, labels, 1);
}

static void problems(struct out *o, const json_t *all)
{
	const json_t *item;

	family(o, "problems", "Problems of this severity that this node sees.");
	for (const char *const *severity = LABELS("fault", "warning", "notice"); *severity; severity++) {
		long long n = 0;

		for (size_t i = 0; (item = json_array_get(all, i)); i++)
			n += !strcmp(console_string(item, "severity"), *severity);
		sample(o, LABELS("severity", *severity), n);
	}
	family(o, "problem", "One for each problem that this node sees; clustat --problems has its cause and remedy.");
	for (size_t i = 0; (item = json_array_get(all, i)); i++)
		problem(o, item);
}

void console_metrics(const json_t *state, unsigned logins_ok, unsigned logins_failed, struct clu_buf *ret)
{
	struct out o = { .text = ret };

	family(&o, "build_info", "The version of the console.");
	sample(&o, LABELS("version", PACKAGE_VERSION), 1);
	problems(&o, GET(state, "problems"));
	cluster(&o, state);
	links(&o, state);
	fencing(&o, current(state, "fence", "fenced"), GET(current(state, "cluster", "fenced"), "fence_check"));
	services(&o, GET(current(state, "cluster", "rgmanager"), "services"), json_integer_value(GET(state, "time")));
	availability(&o, current(state, "availability", "rgmanager"));
	balancing(&o, GET(state, "routers"));
	storage(&o, GET(current(state, "locks", "dlmd"), "spaces"), GET(current(state, "exports", "gnbd_serv"), "exports"));
	family(&o, "console_logins_total", "Passwords that the console has checked.");
	sample(&o, LABELS("result", "ok"), logins_ok);
	sample(&o, LABELS("result", "failed"), logins_failed);
}
