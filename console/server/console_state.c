/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_state.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "clu_client.h"
#include "clu_path.h"
#include "clu_running.h"
#include "console_channel.h"
#include "console_verbs.h"
#include "clu_table.h"

#define WATCH_MS 6000
#define PERIOD_MS 2000 /* for what changes without a notice */
#define BUSY_PERIOD_MS 300 /* after a notice, more changes are likely */
#define BUSY_MS 3000
#define GAP_MS 100 /* between two readings of a part, however many notices come */
#define FIRST_ANSWER_MS 1500
#define LIMIT_MS 5000
#define PING_MS 1000
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static struct console_answer read_daemons(void), read_routers(void);

static struct part {
	const char *name;
	const char *argv[4];
	const char *optional; /* the part is null, without an error, where this daemon does not run */
	struct console_answer (*read)(void); /* instead of argv */
	struct console_job job;
	struct console_answer last;
	uint64_t read_ms;
	bool stale;
} parts[] = {
	{ .name = "daemons", .read = read_daemons },
	{ .name = "quorum", .argv = { "cman_tool", "status", "--json" } },
	{ .name = "members", .argv = { "cman_tool", "nodes", "--json" } },
	{ .name = "cluster", .argv = { "clustat", "--json" } },
	{ .name = "fence", .argv = { "fence_tool", "ls", "--json" } },
	{ .name = "routers", .read = read_routers },
	{ .name = "pulse", .read = console_pulse, .optional = "pulse" },
	{ .name = "locks", .argv = { "dlm_tool", "ls", "--json" }, .optional = "dlmd" },
	{ .name = "exports", .argv = { "gnbd_export", "--json" }, .optional = "gnbd_serv" },
};

static struct notifier {
	const char *daemon;
	struct clu_client *client;
	bool subscribed;
	uint64_t retry_ms;
} notifiers[] = { { .daemon = "ccsd" }, { .daemon = "fenced" }, { .daemon = "rgmanager" } };

_Static_assert(COUNT(parts) + COUNT(notifiers) <= CONSOLE_STATE_FDS, "one descriptor for each");

static uint64_t watch_began_ms, watch_until_ms, busy_until_ms;

static struct console_answer read_daemons(void)
{
	static const char *const names[] = { "ccsd", "cmand", "fenced", "rgmanager", "dlmd", "gnbd_serv", "qdiskd" };
	json_t *all = json_object();

	for (size_t i = 0; i < COUNT(names); i++) {
		struct clu_client *c = NULL;
		int r = clu_client_connect(names[i], PING_MS, 0, &c);

		json_object_set_new(all, names[i], json_string(!r ? "up" : r == -ECONNREFUSED ? "down"
											      : "silent"));
		clu_client_close(c);
	}
	return console_ok(all);
}

static struct console_answer read_routers(void)
{
	json_t *all = json_array();
	char pattern[PATH_MAX];
	glob_t found = { 0 };

	snprintf(pattern, sizeof(pattern), "%s/lvsd-*.sock", clu_path(CLU_PATH_RUN));
	glob(pattern, 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *name = strrchr(found.gl_pathv[i], '/') + strlen("/lvsd-");
		struct console_answer a;

		*strrchr(name, '.') = 0;
		a = console_run_json((const char *[]){ "lvsd", "--status", "--json", "--name", name, NULL });
		if (a.status != 200)
			a.body = json_pack("{s:o, s:s, s:s, s:[], s:[]}", "name", clu_json_text(name), "state", "silent",
				"error", console_string(a.body, "error"), "addresses", "virtuals");
		json_array_append_new(all, a.body);
	}
	return console_ok(all);
}

static struct console_answer read_part(void *ctx)
{
	const struct part *p = ctx;

	/* A failover goes first. */
	setpriority(PRIO_PROCESS, 0, 5);
	if (p->optional && !clu_running(p->optional))
		return console_ok(json_null());
	return p->read ? p->read() : console_run_json(p->argv);
}

void console_state_watch(void)
{
	uint64_t now = console_now_ms();

	for (struct part *p = parts; now >= watch_until_ms && p < parts + COUNT(parts); p++) {
		json_decref(p->last.body);
		p->last = console_error(0, "No answer yet. A daemon may hang.");
		p->read_ms = 0;
		p->stale = true;
		watch_began_ms = now;
	}
	watch_until_ms = now + WATCH_MS;
}

void console_state_refresh(void)
{
	busy_until_ms = console_now_ms() + BUSY_MS;
	for (struct part *p = parts; p < parts + COUNT(parts); p++)
		p->stale = true;
}

bool console_state_ready(void)
{
	for (const struct part *p = parts; p < parts + COUNT(parts); p++)
		if (!p->last.status)
			return console_now_ms() >= watch_began_ms + FIRST_ANSWER_MS;
	return true;
}

unsigned console_state_pollfds(struct pollfd *ret, int *wait_ms)
{
	unsigned n = 0;

	for (const struct part *p = parts; p < parts + COUNT(parts); p++)
		if (p->job.pid)
			ret[n++] = (struct pollfd){ .fd = p->job.fd, .events = POLLIN };
	for (const struct notifier *d = notifiers; d < notifiers + COUNT(notifiers); d++)
		if (d->client)
			ret[n++] = (struct pollfd){ .fd = clu_client_fd(d->client), .events = POLLIN };
	if (console_now_ms() < watch_until_ms && *wait_ms > GAP_MS)
		*wait_ms = GAP_MS;
	return n;
}

/* True if the daemon has sent a notice, or has ended. */
static bool listen_to(struct notifier *d, uint64_t now)
{
	struct clu_client_said said;
	bool noticed = false;
	uint64_t tag;
	int r = 0;

	if (!d->client && now < d->retry_ms)
		return false;
	if (!d->client)
		r = clu_client_begin(d->daemon, 0, &d->client);
	if (!r && !d->subscribed && !(r = clu_client_proceed(d->client)) && !(r = clu_client_post_subscribe(d->client, &tag)))
		d->subscribed = true;
	while (!r && !(r = clu_client_take(d->client, &said)))
		noticed |= said.notify;
	if (r == -EAGAIN)
		return noticed;
	noticed |= d->subscribed;
	*d = (struct notifier){ d->daemon, clu_client_close(d->client), false, now + PERIOD_MS };
	return noticed;
}

static bool store(struct part *p, struct console_answer a)
{
	bool changed = a.status != p->last.status || !json_equal(a.body, p->last.body);

	json_decref(p->last.body);
	p->last = a;
	p->read_ms = console_now_ms();
	return changed;
}

bool console_state_step(void)
{
	uint64_t now = console_now_ms();
	bool watched = now < watch_until_ms, noticed = false, changed = false;

	for (struct notifier *d = notifiers; d < notifiers + COUNT(notifiers); d++) {
		if (watched)
			noticed |= listen_to(d, now);
		else
			*d = (struct notifier){ .daemon = d->daemon, .client = clu_client_close(d->client) };
	}
	if (noticed)
		console_state_refresh();
	for (struct part *p = parts; p < parts + COUNT(parts); p++) {
		struct console_answer a;
		uint64_t period = now < busy_until_ms && !strcmp(p->name, "cluster") ? BUSY_PERIOD_MS : PERIOD_MS;
		int r;

		if (p->job.pid && console_job_finished(&p->job, &a))
			changed |= store(p, a);
		if (p->job.pid || !watched || now < p->read_ms + (p->stale ? GAP_MS : period))
			continue;
		p->stale = false;
		r = console_job_start(&p->job, read_part, p, LIMIT_MS);
		if (r < 0)
			changed |= store(p, console_error(503, "The console cannot start a worker: %s", strerror(-r)));
	}
	return changed;
}

json_t *console_state(void)
{
	json_t *errors = json_object(), *state;
	char host[HOST_NAME_MAX + 1] = "";

	gethostname(host, sizeof(host) - 1);
	state = json_pack("{s:o, s:I, s:o}", "node", clu_json_text(host), "time", (json_int_t)time(NULL), "errors", errors);
	for (const struct part *p = parts; state && p < parts + COUNT(parts); p++) {
		json_object_set(state, p->name, p->last.status == 200 ? p->last.body : json_null());
		if (p->last.status != 200)
			json_object_set(errors, p->name, json_object_get(p->last.body, "error"));
	}
	if (*console_string(json_object_get(state, "quorum"), "node_name"))
		json_object_set(state, "node", json_object_get(json_object_get(state, "quorum"), "node_name"));
	return state;
}
