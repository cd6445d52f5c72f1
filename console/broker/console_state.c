/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_state.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clu_client.h"
#include "clu_running.h"
#include "console_channel.h"
#include "console_parts.h"
#include "console_verbs.h"

#define WATCH_MS 6000
#define PERIOD_MS 2000 /* for what changes without a notice */
#define NOTICED_PERIOD_MS 10000 /* for counters */
#define GAP_MS 100 /* between two readings of a part, however many notices come */
#define SETTLE_MS 200 /* from a notice to the reading: the daemons act first, and their next notices need no reading */
#define GATHER_MS 150 /* so long a change waits for the other parts that are being read, to leave in one state */
#define FIRST_ANSWER_MS 1500
#define LIMIT_MS 5000
#define MAX_ROUTERS 8 /* whose notices are heard */
#define ROUTER "lvsd-"
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static bool has_waiting_service(const json_t *cluster), has_victim(const json_t *fence), has_any(const json_t *array);
static bool has_exports(const json_t *disks);

static struct part {
	const char *name; /* NULL: it is not shown */
	enum console_scope scope;
	const char *argv[4];
	struct console_answer (*read)(void); /* instead of argv; without both, the collector reads it */
	const char *daemon; /* whose notices tell of its changes; NULL, or none of notifiers[]: the part is polled */
	const char *also[3]; /* other daemons whose notices concern it, by the beginning of their names */
	bool uses_look; /* it is made from LOOK, and read again after it */
	bool optional; /* the part is null, without an error, where the daemon does not run */
	bool (*counts_time)(const json_t *body); /* true: it changes without a notice, so it is polled */

	struct console_job job;
	struct console_answer last;
	uint64_t began_ms, until_ms, read_ms;
	uint64_t stale_ms; /* when to read it because of a change; 0: none is known */
} parts[] = {
#define LOOK (&parts[0])
	{ NULL, CONSOLE_CLUSTER, .read = console_look, .daemon = "cmand", .also = { "qdiskd" } },
#define DAEMONS (&parts[1])
	{ "daemons", .scope = CONSOLE_NODE },
	{ "links", CONSOLE_NODE, .also = { "cmand" } },
	{ "quorum", CONSOLE_CLUSTER, .daemon = "cmand", .uses_look = true },
	{ "members", CONSOLE_CLUSTER, .daemon = "cmand", .uses_look = true },
	{ "cluster", CONSOLE_CLUSTER, .daemon = "rgmanager", .also = { "fenced" }, .uses_look = true,
		.counts_time = has_waiting_service },
	{ "outlook", CONSOLE_CLUSTER, .daemon = "rgmanager", .optional = true },
	{ "failover", CONSOLE_CLUSTER, .read = console_read_failover, .daemon = "rgmanager", .optional = true },
	{ "fence", CONSOLE_CLUSTER, .daemon = "fenced", .also = { "ccsd" },
		.counts_time = has_victim },
	{ "routers", CONSOLE_NODE, .also = { ROUTER, "rgmanager" } },
	{ "pulse", CONSOLE_NODE, .read = console_pulse, .daemon = "pulse", .optional = true },
	{ "locks", CONSOLE_NODE, .daemon = "dlmd", .optional = true },
	{ "exports", CONSOLE_NODE, .daemon = "gnbd_serv", .optional = true },
	{ "imports", CONSOLE_NODE, .daemon = "ccsd", .counts_time = has_any },
	{ "availability", CONSOLE_COUNTERS, { "clustat", "--availability", "--json" }, .daemon = "rgmanager" },
	{ "qdisk", CONSOLE_CLUSTER, .daemon = "ccsd" },
	{ "outsiders", CONSOLE_CLUSTER, .daemon = "cmand", .uses_look = true,
		.counts_time = has_any },
	{ "disks", CONSOLE_CLUSTER, .daemon = "cmand", .uses_look = true, .counts_time = has_exports },
	{ "alerts", CONSOLE_CLUSTER, .daemon = "ccsd" },
	{ "start_waits", CONSOLE_CLUSTER, .daemon = "fenced", .also = { "dlmd", "rgmanager" } },
	{ "unsent", CONSOLE_CLUSTER, .daemon = "ccsd", .counts_time = has_any },
};

#define N_DAEMONS 7
static struct notifier {
	char daemon[64]; /* "": the slot is free */
	struct clu_client *client;
	bool asked, subscribed;
	uint64_t retry_ms;
} notifiers[N_DAEMONS + MAX_ROUTERS] = { { .daemon = "ccsd" }, { .daemon = "cmand" }, { .daemon = "qdiskd" },
	{ .daemon = "fenced" }, { .daemon = "rgmanager" }, { .daemon = "dlmd" }, { .daemon = "gnbd_serv" } };

_Static_assert(COUNT(parts) + COUNT(notifiers) <= CONSOLE_STATE_FDS, "one descriptor for each");

static uint64_t watch_until_ms; /* of any part */
static struct {
	unsigned scopes;
	uint64_t due_ms;
} gathered; /* changes that the broker has not been told */

static bool has_waiting_service(const json_t *cluster)
{
	const json_t *services = json_object_get(cluster, "services"), *s;

	for (size_t i = 0; (s = json_array_get(services, i)); i++)
		if (*console_string(s, "waits_for") && strcmp(console_string(s, "state_name"), "disabled") != 0)
			return true;
	/* rgmanager sends its next notice only after it has answered. */
	return !services;
}

static bool has_victim(const json_t *fence)
{
	return json_array_size(json_object_get(fence, "victims"));
}

static bool has_any(const json_t *array)
{
	return json_array_size(array) != 0;
}

static bool has_exports(const json_t *disks)
{
	return has_any(json_object_get(disks, "exports"));
}

static struct console_answer read_part(void *ctx)
{
	const struct part *p = ctx;

	if (p->uses_look && LOOK->last.status != 200)
		return LOOK->last;
	if (p->optional && !clu_running(p->daemon))
		return console_ok(json_null());
	if (p->read)
		return p->read();
	return *p->argv ? console_run_json(p->argv) : console_collect(p->name);
}

static void mark_stale(struct part *p, uint64_t read_at_ms)
{
	if (!p->stale_ms || read_at_ms < p->stale_ms)
		p->stale_ms = read_at_ms;
}

static void mark_all_stale(uint64_t read_at_ms)
{
	for (struct part *p = parts; p < parts + COUNT(parts); p++)
		mark_stale(p, read_at_ms);
}

static bool is_silent(const char *daemon)
{
	return !strcmp(console_string(DAEMONS->last.body, daemon), "silent");
}

static uint64_t period_of(const struct part *p)
{
	if (!p->daemon || p->last.status != 200 || is_silent(p->daemon) || (p->counts_time && p->counts_time(p->last.body)))
		return PERIOD_MS;
	for (const struct notifier *d = notifiers; d < notifiers + N_DAEMONS; d++)
		if (!strcmp(d->daemon, p->daemon) && (d->subscribed || (p->optional && json_is_null(p->last.body))))
			return NOTICED_PERIOD_MS;
	return PERIOD_MS;
}

/* When the part's next job starts; UINT64_MAX if it waits for a job. */
static uint64_t due_ms(const struct part *p)
{
	uint64_t earliest = p->read_ms + GAP_MS;

	if (p->job.pid || (p->uses_look && (LOOK->job.pid || !LOOK->last.status)))
		return UINT64_MAX;
	if (p->stale_ms)
		return p->stale_ms > earliest ? p->stale_ms : earliest;
	return p->read_ms + period_of(p);
}

void console_state_watch(unsigned scopes)
{
	uint64_t now = console_now_ms();

	for (struct part *p = parts; p < parts + COUNT(parts); p++) {
		if (!(p->scope & scopes))
			continue;
		if (now >= p->until_ms) {
			json_decref(p->last.body);
			p->last = console_error(0, "No answer yet. A daemon may hang.");
			p->read_ms = 0;
			p->stale_ms = now;
			p->began_ms = now;
		}
		p->until_ms = watch_until_ms = now + WATCH_MS;
	}
}

void console_state_refresh(void)
{
	mark_all_stale(console_now_ms());
}

bool console_state_ready(unsigned scopes)
{
	for (const struct part *p = parts; p < parts + COUNT(parts); p++)
		if (p->scope & scopes && !p->last.status && console_now_ms() < p->began_ms + FIRST_ANSWER_MS)
			return false;
	return true;
}

unsigned console_state_pollfds(struct pollfd *ret, int *wait_ms)
{
	uint64_t now = console_now_ms(), next_ms = gathered.scopes ? gathered.due_ms : UINT64_MAX;
	unsigned n = 0;

	for (const struct part *p = parts; p < parts + COUNT(parts); p++) {
		if (p->job.pid)
			ret[n++] = (struct pollfd){ .fd = p->job.fd, .events = POLLIN };
		if (now < p->until_ms && due_ms(p) < next_ms)
			next_ms = due_ms(p);
	}
	for (const struct notifier *d = notifiers; d < notifiers + COUNT(notifiers); d++)
		if (d->client)
			ret[n++] = (struct pollfd){ .fd = clu_client_fd(d->client), .events = POLLIN };
	if (*wait_ms > GAP_MS && now < watch_until_ms)
		*wait_ms = GAP_MS;
	if (next_ms < now + (uint64_t)*wait_ms)
		*wait_ms = next_ms > now ? (int)(next_ms - now) : 0;
	return n;
}

static void hang_up(struct notifier *d, uint64_t retry_ms)
{
	d->client = clu_client_close(d->client);
	d->asked = d->subscribed = false;
	d->retry_ms = retry_ms;
}

static void on_notice(const char *daemon, uint64_t now)
{
	for (struct part *p = parts; p < parts + COUNT(parts); p++) {
		bool concerned = (p->daemon && !strcmp(p->daemon, daemon)) || (p == DAEMONS && is_silent(daemon));

		for (const char *const *other = p->also; *other; other++)
			concerned |= !strncmp(daemon, *other, strlen(*other));
		if (concerned)
			mark_stale(p, now + SETTLE_MS);
	}
}

static void listen_to(struct notifier *d, uint64_t now)
{
	struct clu_client_said said;
	uint64_t tag;
	int r = 0;

	if (!d->client && now < d->retry_ms)
		return;
	if (!d->client && (r = clu_client_begin(d->daemon, 0, &d->client)) == -EAGAIN)
		r = -EBUSY;
	if (!r && !d->asked && !(r = clu_client_proceed(d->client)) && !(r = clu_client_post_subscribe(d->client, &tag)))
		d->asked = true;
	/* The answer to the subscription counts as a notice: a change just before it has none of its own. */
	while (!r && !(r = clu_client_take(d->client, &said))) {
		d->subscribed |= !said.error;
		on_notice(d->daemon, now);
	}
	if (r == -EAGAIN)
		return;
	if (d->asked)
		mark_all_stale(now + SETTLE_MS);
	hang_up(d, now + PERIOD_MS);
}

static void follow_routers(const json_t *routers)
{
	for (size_t i = 0; i < MAX_ROUTERS; i++) {
		struct notifier *d = &notifiers[N_DAEMONS + i];
		char daemon[sizeof(d->daemon)] = "";

		if (i < json_array_size(routers))
			snprintf(daemon, sizeof(daemon), ROUTER "%s", console_string(json_array_get(routers, i), "name"));
		if (strcmp(daemon, d->daemon) != 0)
			hang_up(d, 0);
		memcpy(d->daemon, daemon, sizeof(daemon));
	}
}

static bool is_named(const struct part *p, const char *name)
{
	return p->name && !strcmp(p->name, name);
}

static void store(struct part *p, struct console_answer a, uint64_t now)
{
	bool changed = a.status != p->last.status || !json_equal(a.body, p->last.body);

	/* A daemon that hangs sends no notice, and neither does corosync. These two parts find them. */
	if (changed && p->last.status && (p == DAEMONS || is_named(p, "links")))
		mark_all_stale(now + SETTLE_MS);
	if (is_named(p, "routers"))
		follow_routers(a.body);
	if (p == LOOK && a.status == 200)
		console_look_keep();
	for (struct part *user = parts; p == LOOK && user < parts + COUNT(parts); user++)
		if (user->uses_look)
			mark_stale(user, now);
	json_decref(p->last.body);
	p->last = a;
	p->read_ms = now;
	if (changed && !gathered.scopes)
		gathered.due_ms = now + GATHER_MS;
	gathered.scopes |= changed ? p->scope : 0;
}

static void start(struct part *p, uint64_t now)
{
	int r = p == LOOK ? console_look_prepare() : 0;

	p->stale_ms = 0;
	if (r < 0 || (r = console_job_start(&p->job, read_part, p, LIMIT_MS)) < 0)
		store(p, console_error(503, "The console cannot start a worker: %s", strerror(-r)), now);
}

unsigned console_state_step(void)
{
	uint64_t now = console_now_ms();
	bool reading = false;
	unsigned changed;

	for (struct notifier *d = notifiers; d < notifiers + COUNT(notifiers); d++) {
		if (now < watch_until_ms && *d->daemon)
			listen_to(d, now);
		else
			hang_up(d, 0);
	}
	for (struct part *p = parts; p < parts + COUNT(parts); p++) {
		struct console_answer a;

		if (p->job.pid && console_job_finished(&p->job, &a))
			store(p, a, now);
		if (now < p->until_ms && now >= due_ms(p))
			start(p, now);
		reading |= p->job.pid != 0;
	}
	changed = reading && now < gathered.due_ms ? 0 : gathered.scopes;
	gathered.scopes &= ~changed;
	return changed;
}

json_t *console_state(unsigned scopes)
{
	json_t *errors = json_object(), *state = json_pack("{s:o}", "errors", errors);

	for (const struct part *p = parts; state && p < parts + COUNT(parts); p++) {
		if (!(p->scope & scopes) || !p->name)
			continue;
		json_object_set(state, p->name, p->last.status == 200 ? p->last.body : json_null());
		if (p->last.status != 200)
			json_object_set(errors, p->name, json_object_get(p->last.body, "error"));
	}
	return state;
}
