/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvsadm: shows the real servers of the running router, and changes their weights and modes. */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_args.h"
#include "clu_stdout.h"
#include "clu_table.h"
#include "clu_usage.h"
#include "lvs_clock.h"
#include "lvs_core.h"
#include "lvsd.h"
#include "lvsd_status.h"

#define SAMPLE_MS 500 /* `show` takes its rates over this time */
#define DRAIN_POLL_MS 250
#define EXIT_STILL_OPEN 4

static const struct clu_usage help = {
	.head = "usage: lvsadm COMMAND [OPTION]...\n"
		"Shows and changes the real servers of the LVS router that runs on this machine.\n"
		"SERVER is a name or address of lvs.cf and means that server in every virtual server; VIRTUAL/SERVER means one.\n"
		"\n"
		"Commands:\n"
		"  show [SERVER]          state, weight, open connections and rates\n"
		"  watch [SERVER]         the same again and again\n"
		"  weight SERVER WEIGHT   0 to 65535, or \"default\" for that of lvs.cf\n"
		"  drain SERVER           no new connections; open ones go on\n"
		"  disable SERVER         out of the table at once; open connections end\n"
		"  enable SERVER          undo drain and disable\n"
		"\n"
		"Options:\n",
	.column = 25,
	.options = {
		{ 'w', false, "wait", "", "drain: return when no connection is open" },
		{ 'm', false, "max", "=TIME", "with --wait: give up after TIME, for example 90s, 10m or 1h" },
		{ 'i', false, "interval", "=TIME", "watch: time between two tables, default 1s" },
		{ 'c', false, "count", "=N", "watch: end after N tables" },
		{ 'n', false, "name", "=NAME", "the router, default " LVSD_DEFAULT_NAME },
		{ 'j', false, "json", "", "print JSON; watch prints one object a line" },
		{ 'h', true, "help", "", "this text" },
		{ 'V', true, "version", "", "version" },
	},
	.tail = "\nExit code: 0 success, 1 failure, 2 wrong usage, 3 no router runs here, 4 connections are open after --max.\n"
		"See lvsadm(8).\n",
};

struct options {
	const char *name;
	const char *virtual, *server; /* NULL = all */
	bool json, wait;
	uint64_t max_ms, interval_ms; /* 0 = not given */
	unsigned long count;
};

static int usage(const char *what, const char *fault)
{
	fprintf(stderr, "lvsadm: \"%s\": %s; see \"lvsadm --help\"\n", what, fault);
	return LVSD_USAGE;
}

static const char *str(const json_t *o, const char *key)
{
	const char *s = json_string_value(json_object_get(o, key));

	return s ? s : "";
}

static json_int_t num(const json_t *o, const char *key)
{
	return json_integer_value(json_object_get(o, key));
}

static bool is_meant(const struct options *o, const json_t *row)
{
	const char *address = str(row, "address"), *port = strrchr(address, ':');
	size_t bracket = *address == '[', len = port ? (size_t)(port - address) - 2 * bracket : 0;

	if (o->virtual && strcmp(o->virtual, str(row, "virtual")))
		return false;
	return !o->server || !strcmp(o->server, str(row, "name")) ||
	       (strlen(o->server) == len && !strncmp(o->server, address + bracket, len));
}

static void add_row(const struct options *o, json_t *rows, json_t *row)
{
	if (!json_object_get(row, "open"))
		json_object_set_new(row, "open", json_integer(0));
	if (is_meant(o, row))
		json_array_append(rows, row);
}

/* {"name", "state", "now_ms", "servers": [...]}, each with the name and service of its virtual server. Returns an exit code. */
static int sample(const struct options *o, json_t **ret)
{
	json_t *status, *rows, *v, *s;
	size_t i, k;
	int r = lvsd_ask(o->name, "status", LVSD_CLIENT_MS, &status);

	if (r < 0)
		return lvsd_ask_failed("lvsadm", o->name, r, LVSD_CLIENT_MS);
	rows = json_array();
	json_array_foreach(json_object_get(status, "virtuals"), i, v)
	{
		json_array_foreach(json_object_get(v, "servers"), k, s)
		{
			json_object_set(s, "virtual", json_object_get(v, "name"));
			json_object_set(s, "service", json_object_get(v, "service"));
			add_row(o, rows, s);
		}
	}
	json_array_foreach(json_object_get(status, "removed"), i, s)
		add_row(o, rows, s);
	r = o->server && !json_array_size(rows) ? LVSD_FAILED : LVSD_OK;
	*ret = json_pack("{s:s, s:s, s:I, s:o}", "name", o->name, "state", str(status, "state"), "now_ms", num(status, "now_ms"),
		"servers", rows);
	if (json_is_true(json_object_get(status, "counts_incomplete")))
		json_object_set_new(*ret, "counts_incomplete", json_true());
	json_decref(status);
	if (r != LVSD_OK) {
		fprintf(stderr, "lvsadm: %s: no active server has this name or address; \"lvsadm show\" lists them\n", o->server);
		json_decref(*ret);
	}
	return r;
}

static const json_t *same_row(const json_t *rows, const json_t *row, size_t likely)
{
	for (size_t n = json_array_size(rows), i = 0; i < n; i++) {
		const json_t *other = json_array_get(rows, (likely + i) % n);

		if (!strcmp(str(other, "address"), str(row, "address")) && !strcmp(str(other, "service"), str(row, "service")))
			return other;
	}
	return NULL;
}

static void add_rates(json_t *now, const json_t *before)
{
	static const char *const keys[][2] = { { "connections", "connections_per_s" }, { "packets", "packets_per_s" },
		{ "bytes", "bytes_per_s" } };
	json_int_t ms = num(now, "now_ms") - num(before, "now_ms");
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(now, "servers"), i, row)
	{
		const json_t *old = same_row(json_object_get(before, "servers"), row, i);

		for (unsigned k = 0; old && ms > 0 && k < sizeof(keys) / sizeof(*keys); k++) {
			json_int_t more = num(row, keys[k][0]) - num(old, keys[k][0]);

			if (json_object_get(row, keys[k][0]) && more >= 0)
				json_object_set_new(row, keys[k][1], json_integer((more * 1000 + ms / 2) / ms));
		}
	}
}

static void print_table(const json_t *model)
{
	static const struct clu_column columns[] = { { "virtual", "Virtual", 8 }, { "name", "Server", 8 },
		{ "address", "Address", 8 }, { "state", "State", 5 }, { "mode", "Mode", 5 }, { "weight_now", "Weight", 6 },
		{ "open", "Open", 4 }, { "connections", "Conns", 5 }, { "connections_per_s", "Conns/s", 7 },
		{ "packets_per_s", "Packets/s", 9 }, { "bytes_per_s", "Bytes/s", 1 } };

	clu_table_print(stdout, columns, sizeof(columns) / sizeof(*columns), json_object_get(model, "servers"));
}

static void print_sample(const struct options *o, const json_t *model, bool watching)
{
	if (o->json && watching) {
		(void)json_dumpf(model, stdout, JSON_COMPACT);
	} else if (o->json) {
		clu_json_print(stdout, model);
	} else {
		if (watching && isatty(STDOUT_FILENO))
			fputs("\033[H\033[2J", stdout);
		print_table(model);
	}
	if (watching)
		putchar('\n');
}

static int show(const struct options *o, bool watching)
{
	uint64_t pause_ms = o->interval_ms ? o->interval_ms : 1000;
	unsigned long count = watching ? o->count : 1;
	json_t *before, *now;
	int code = sample(o, &before);

	for (unsigned long shown = 0; code == LVSD_OK; before = now) {
		(void)poll(NULL, 0, !shown && SAMPLE_MS < pause_ms ? SAMPLE_MS : (int)pause_ms);
		code = sample(o, &now);
		if (code == LVSD_OK) {
			add_rates(now, before);
			print_sample(o, now, watching);
		}
		json_decref(before);
		if (code == LVSD_OK && (fflush(stdout) || ++shown == count)) {
			json_decref(now);
			break;
		}
	}
	return code;
}

/* The open connections of the servers. -1: one of them is no longer drained. */
static json_int_t count_open(const json_t *model)
{
	json_int_t open = 0;
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(model, "servers"), i, row)
	{
		if (!strcmp(str(row, "mode"), lvs_mode_names[LVS_ENABLED]))
			return -1;
		open += num(row, "open");
	}
	return open;
}

/* Shows the servers after a change; with --wait, once they are idle. */
static int finish(const struct options *o)
{
	uint64_t begin = lvs_now_ms();
	json_int_t open, told = -1;
	json_t *model;
	bool unsure;
	int code;

	for (;; json_decref(model), (void)poll(NULL, 0, DRAIN_POLL_MS)) {
		code = sample(o, &model);
		if (code != LVSD_OK)
			return code;
		if (o->wait && strcmp(str(model, "state"), "running")) {
			fprintf(stderr, "lvsadm: %s may still have connections: lvsd cannot read or change the kernel's table; run"
					" \"lvsd --check\" for the reason\n",
				o->server);
			json_decref(model);
			return LVSD_FAILED;
		}
		open = o->wait ? count_open(model) : 0;
		unsure = o->wait && open == 0 && json_object_get(model, "counts_incomplete");
		if ((open <= 0 && !unsure) || (o->max_ms && lvs_now_ms() - begin >= o->max_ms))
			break;
		if (open != told && !o->json && unsure)
			fprintf(stderr, "%s: waiting until the router has counted its inherited connections\n", o->server);
		else if (open != told && !o->json)
			fprintf(stderr, "%s: waiting for %lld open connections\n", o->server, (long long)open);
		told = open;
	}
	print_sample(o, model, false);
	json_decref(model);
	if (open < 0)
		fprintf(stderr, "lvsadm: %s was enabled again while it drained\n", o->server);
	if (open > 0)
		fprintf(stderr, "lvsadm: %s still has %lld open connections and stays drained; wait longer, or end them with"
				" \"lvsadm disable\"\n",
			o->server, (long long)open);
	if (unsure)
		fprintf(stderr, "lvsadm: %s may still have connections and stays drained: the router has not counted the inherited"
				" ones yet; wait longer, and look for a sync fault in \"lvsd --status\"\n",
			o->server);
	if (open || unsure)
		code = open < 0 ? LVSD_FAILED : EXIT_STILL_OPEN;
	return code;
}

static int change(const struct options *o, const char *mode, int weight)
{
	json_t *request = json_pack("{s:s, s:s, s:s*, s:s*, s:i}", "request", "set", "server", o->server, "virtual", o->virtual,
		"mode", mode, "weight", weight);
	json_t *answer;
	int r = lvsd_ask_json(o->name, request, LVSD_CHANGE_MS, &answer);
	bool ok;

	if (r < 0)
		return lvsd_ask_failed("lvsadm", o->name, r, LVSD_CHANGE_MS);
	ok = json_is_true(json_object_get(answer, "ok"));
	if (!ok)
		fprintf(stderr, "lvsadm: %s: %s\n", o->server, str(answer, "why"));
	json_decref(answer);
	return ok ? finish(o) : LVSD_FAILED;
}

static bool read_number(const char *text, unsigned long max, unsigned long *ret)
{
	char *end;

	*ret = strtoul(text, &end, 10);
	return *text >= '0' && *text <= '9' && !*end && *ret <= max;
}

static bool read_time(const char *text, uint64_t *ret_ms)
{
	static const struct {
		const char *unit;
		double ms;
	} units[] = { { "", 1e3 }, { "ms", 1 }, { "s", 1e3 }, { "m", 6e4 }, { "h", 36e5 }, { "d", 864e5 } };
	char *end;
	double n = strtod(text, &end);

	for (unsigned i = 0; i < sizeof(units) / sizeof(*units); i++) {
		if (!strcmp(end, units[i].unit) && n * units[i].ms >= 1 && n * units[i].ms <= INT32_MAX) {
			*ret_ms = (uint64_t)(n * units[i].ms);
			return true;
		}
	}
	return false;
}

static int run(struct options *o, int argc, char **argv)
{
	static const char *const verbs[LVS_NMODES] = { "enable", "drain", "disable" };
	const char *command = argc ? argv[0] : "show";
	char *slash = argc > 1 ? strchr(argv[1], '/') : NULL;
	unsigned long weight;

	if (slash)
		*slash = '\0';
	o->virtual = slash ? argv[1] : NULL;
	if (argc > 1)
		o->server = slash ? slash + 1 : argv[1];
	if ((o->wait && strcmp(command, "drain")) || (o->max_ms && !o->wait))
		return usage(command, "--wait goes with drain only, and --max with --wait");
	if ((o->interval_ms || o->count) && strcmp(command, "watch"))
		return usage(command, "--interval and --count go with watch only");
	if (!strcmp(command, "show") || !strcmp(command, "watch"))
		return argc > 2 ? usage(command, "takes one server at most") : show(o, !strcmp(command, "watch"));
	for (int mode = 0; mode < LVS_NMODES; mode++) {
		if (!strcmp(command, verbs[mode]))
			return argc != 2 ? usage(command, "takes one server") : change(o, lvs_mode_names[mode], LVS_KEEP);
	}
	if (strcmp(command, "weight"))
		return usage(command, "no such command");
	if (argc != 3)
		return usage(command, "takes a server and a weight");
	if (!strcmp(argv[2], "default"))
		return change(o, NULL, LVS_CONFIGURED);
	return read_number(argv[2], 65535, &weight) ? change(o, NULL, (int)weight) : usage(argv[2], "a weight is 0 to 65535");
}

int main(int argc, char **argv)
{
	const struct clu_getopt_spec spec = clu_usage_spec(&help);
	struct options o = { .name = LVSD_DEFAULT_NAME };
	int c;

	clu_stdout_watch("lvsadm");
	while ((c = clu_getopt(argc, argv, spec.letters, spec.longs, "n", LVSD_USAGE)) != -1) {
		if (c == 'h' || c == 'V') {
			if (c == 'h')
				clu_usage_print(&help);
			else
				puts("lvsadm (hawser) " PACKAGE_VERSION);
			return LVSD_OK;
		}
		if (c == '?') {
			fputs("lvsadm: see \"lvsadm --help\"\n", stderr);
			return LVSD_USAGE;
		}
		if ((c == 'm' || c == 'i') && !read_time(optarg, c == 'm' ? &o.max_ms : &o.interval_ms))
			return usage(optarg, "a time is 1ms to 24d, for example 90s, 10m or 1h");
		if (c == 'c' && (!read_number(optarg, INT32_MAX, &o.count) || !o.count))
			return usage(optarg, "a count is 1 or more");
		if (c == 'n')
			o.name = optarg;
		o.wait |= c == 'w';
		o.json |= c == 'j';
	}
	return run(&o, argc - optind, argv + optind);
}
