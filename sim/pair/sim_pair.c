/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The routers, their links and their commands. */
#include "config.h"

#include "sim_pair.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_out.h"

#define NOT_RUNNING 3
#define CHECK_ROUNDS 6 /* of the survey, until lvsd's checks have failed */
#define STEPS_AT_ONE_TIME 1000

static unsigned chance(struct sim_pair *w, unsigned below)
{
	return (unsigned)sim_dice_below(&w->dice, below);
}

void sim_pair_trace(const struct sim_pair *w, unsigned n, const char *what, const char *detail)
{
	if (w->trace)
		printf("%7" PRIu64 " %-7s %s: %s\n", w->now_ms, n ? "backup" : "primary", what, detail);
}

void sim_pair_promise(struct sim_pair *w, bool kept, const char *text)
{
	if (kept || w->broken_promise)
		return;
	w->broken_promise = text;
	if (w->trace)
		printf("%7" PRIu64 " BROKEN  %s\n", w->now_ms, text);
}

void sim_pair_status(const struct sim_pair *w, unsigned n, struct clu_buf *ret)
{
	if (w->r[n].core)
		pulse_ops.dump(w->r[n].core, ret);
}

/* ---- the networks ---- */

static bool connected(const struct sim_pair *w, unsigned channel)
{
	return w->r[0].ports[channel] == SIM_PORT_WORKS && w->r[1].ports[channel] == SIM_PORT_WORKS;
}

static const char *unplugged(const struct sim_router *r)
{
	if (r->ports[0] == SIM_PORT_UNPLUGGED)
		return "public";
	return r->ports[1] == SIM_PORT_UNPLUGGED ? "inside" : "";
}

static bool reaches_a_server(const struct sim_pair *w, unsigned n)
{
	for (unsigned i = 0; i < SIM_PAIR_SERVERS; i++) {
		if (!w->dead_servers[i])
			return w->r[n].ports[1] == SIM_PORT_WORKS;
	}
	return false;
}

bool sim_pair_could_serve(const struct sim_pair *w, unsigned n)
{
	return w->r[n].core && w->r[n].ports[0] == SIM_PORT_WORKS && reaches_a_server(w, n) && !w->r[n].tracks.at[0].fails;
}

/* Does the other router answer for one of the floating addresses? */
static bool address_in_use(const struct sim_pair *w, unsigned n)
{
	return w->network && w->r[!n].serving && (connected(w, 0) || connected(w, 1));
}

bool sim_pair_served(const struct sim_pair *w)
{
	for (unsigned n = 0; n < 2; n++) {
		if (w->r[n].serving && !w->r[n].stale && sim_pair_could_serve(w, n) && !address_in_use(w, n))
			return true;
	}
	return false;
}

static struct lvs_addr host_address(enum pulse_host_kind kind, unsigned number)
{
	return (struct lvs_addr){ AF_INET, { 10, (uint8_t)kind, 0, (uint8_t)number } };
}

static void begin_survey(struct sim_pair *w, unsigned n)
{
	struct lvs_server servers[SIM_PAIR_SERVERS];
	struct lvs_virtual web = { .active = true, .vip.dev = "public", .servers = servers, .n_servers = SIM_PAIR_SERVERS };
	struct lvs_conf conf = { .pair = w->setup.pair, .nat_routers[0].dev = "inside", .virtuals = &web, .n_virtuals = 1 };
	struct lvs_addr partner = host_address(PULSE_HOST_PARTNER, !n), gateway = host_address(PULSE_HOST_GATEWAY, 0);

	for (unsigned i = 0; i < SIM_PAIR_SERVERS; i++)
		servers[i] = (struct lvs_server){ .active = true, .addr = host_address(PULSE_HOST_SERVER, i) };
	if (w->inside_clients)
		conf.plain[conf.n_plain++] = conf.nat_routers[0];
	pulse_survey_init(&w->r[n].survey, &conf, "public", &partner);
	pulse_survey_add(&w->r[n].survey, 0, PULSE_HOST_GATEWAY, &gateway);
	w->r[n].round_ms = w->now_ms;
}

static bool host_answers(const struct sim_pair *w, unsigned n, const struct pulse_host *h)
{
	if (w->r[n].ports[h->network] != SIM_PORT_WORKS)
		return false;
	if (h->kind == PULSE_HOST_PARTNER)
		return w->r[!n].core && connected(w, 0);
	return h->kind != PULSE_HOST_SERVER || !w->dead_servers[h->addr.a[3]];
}

static void survey_round(struct sim_pair *w, unsigned n)
{
	struct sim_router *r = &w->r[n];
	struct pulse_findings found;
	struct clu_device d = { .what = PULSE_DEVICE_FINDINGS, .data = &found, .len = sizeof(found) };

	r->survey.networks[0].no_carrier = r->ports[0] == SIM_PORT_UNPLUGGED;
	found = pulse_survey_round(&r->survey, unplugged(r));
	pulse_findings_add_tracks(&found, &r->tracks);
	for (const struct pulse_host *h = r->survey.hosts; h < r->survey.hosts + r->survey.n_hosts; h++) {
		if (host_answers(w, n, h))
			pulse_survey_answered(&r->survey, h->network, &h->addr, h->addr.a);
	}
	r->blind_rounds = r->serving && !reaches_a_server(w, n) ? r->blind_rounds + 1 : 0;
	r->stale |= r->blind_rounds >= CHECK_ROUNDS;
	r->round_ms = w->now_ms + r->survey.round_ms;
	sim_pair_feed(w, n, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = d });
}

/* ---- the routers ---- */

static void transmit(struct sim_pair *w, unsigned from, const struct clu_action *a)
{
	struct sim_packet p = { .to = !from };
	struct clu_buf bytes = CLU_BUF_INIT;
	unsigned before = w->n_wire;

	clu_buf_append(&bytes, a->u.device.data, a->u.device.len);
	lvs_key_sign(&w->key, &bytes);
	p.len = bytes.len;
	memcpy(p.bytes, bytes.data, p.len);
	clu_buf_free(&bytes);
	w->r[from].last_sent = p;
	sim_pair_promise(w, w->n_wire + PULSE_CHANNELS <= SIM_PAIR_PACKETS, "core: heartbeats flood the links");
	for (; p.channel < PULSE_CHANNELS && w->n_wire < SIM_PAIR_PACKETS; p.channel++) {
		if (w->cut[p.channel] || !connected(w, p.channel) || w->deaf[p.to] || chance(w, 100) < w->loss_percent)
			continue;
		p.at_ms = w->now_ms + 1 + chance(w, SIM_PAIR_DELAY_MS);
		w->wire[w->n_wire++] = p;
	}
	if (w->n_wire == before)
		w->lossy_ms = w->now_ms;
}

static void send_beacon(struct sim_pair *w, unsigned from, uint64_t beacon)
{
	const struct clu_device said = { .what = PULSE_DEVICE_BEACON, .id = beacon };

	if (connected(w, 1))
		sim_pair_feed(w, !from, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = said });
}

/* By its own account, or because both have run for deadtime without a loss. */
static bool hears_partner(const struct sim_pair *w, unsigned n)
{
	uint64_t since_ms = w->now_ms - SIM_PAIR_DEADTIME_MS;
	struct clu_buf status = CLU_BUF_INIT;
	bool hears;

	sim_pair_status(w, n, &status);
	hears = !strstr(clu_buf_text(&status), "partner: silent");
	clu_buf_free(&status);
	return hears || (w->r[!n].core && w->r[!n].core_since_ms < since_ms && w->lossy_ms < since_ms);
}

static void begin_command(struct sim_pair *w, unsigned n, const struct clu_run *run, enum pulse_state before)
{
	struct sim_router *r = &w->r[n];

	if (strcmp(run->argv[0], w->setup.program)) {
		r->active_cmds++; /* it never ends */
		return;
	}
	sim_pair_promise(w, !r->child, "core: two commands run at one time");
	r->child = run->id;
	r->child_ends_ms = w->now_ms + 10 + chance(w, SIM_PAIR_COMMAND_MS - 10);
	snprintf(r->job, sizeof(r->job), "%s", run->argv[1]);
	if (!strcmp(r->job, "--stop"))
		r->child_ends_ms += r->slow_stop_ms;
	if (strcmp(r->job, "--ensure"))
		return;
	/* The active router that repairs its service starts nothing new. */
	sim_pair_promise(w, before == PULSE_ACTIVE || !w->r[!n].serving || !hears_partner(w, n),
		"exclusive: a router starts beside a partner that it hears");
	r->serving = !r->broken && !*unplugged(r) && !address_in_use(w, n);
	r->stale = false;
	r->starts++;
	r->fault = NULL;
}

void sim_pair_feed(struct sim_pair *w, unsigned n, struct clu_event ev)
{
	struct sim_router *r = &w->r[n];
	enum pulse_state before;
	struct clu_out *out;

	if (!r->core)
		return;
	out = clu_out_new();
	before = pulse_state(r->core);
	ev.now_ms = w->now_ms;
	sim_pair_promise(w, pulse_ops.step(r->core, &ev, out) == 0, "core: a step fails");
	for (unsigned i = 0; r->core && i < clu_out_count(out); i++) {
		const struct clu_action *a = clu_out_get(out, i);

		if (a->type == CLU_ACT_DEVICE && a->u.device.what == PULSE_DEVICE_BEACON) {
			send_beacon(w, n, a->u.device.id);
		} else if (a->type == CLU_ACT_DEVICE) {
			transmit(w, n, a);
		} else if (a->type == CLU_ACT_RUN) {
			begin_command(w, n, &a->u.run, before);
		} else if (a->type == CLU_ACT_NOTE && w->trace) {
			char what[64];

			snprintf(what, sizeof(what), "%s %s", a->u.note.event, a->u.note.to);
			sim_pair_trace(w, n, what, a->u.note.why);
		} else if (a->type == CLU_ACT_EXIT || a->type == CLU_ACT_FATAL) {
			sim_pair_promise(w, a->type == CLU_ACT_FATAL || !r->serving, "core: pulse exits with 0 while the service runs");
			sim_pair_kill(w, n, false);
		}
	}
	clu_out_free(out);
}

static int check(struct sim_router *r, const char **ret_output)
{
	if (r->fault) {
		*ret_output = r->fault;
		return 1;
	}
	if (r->late_checks) {
		r->late_checks--;
		return 1;
	}
	return r->serving ? 0 : NOT_RUNNING;
}

static void end_command(struct sim_pair *w, unsigned n)
{
	struct sim_router *r = &w->r[n];
	struct clu_child_end e = { .id = r->child, .tail = "" };

	if (!strcmp(r->job, "--ensure")) {
		e.exit_code = !r->serving;
	} else if (!strcmp(r->job, "--check")) {
		e.exit_code = check(r, &e.tail);
	} else if (!strcmp(r->job, "--stop")) {
		r->serving &= r->stuck;
		e.exit_code = r->serving;
	} else if (!strcmp(r->job, "--standby") && w->setup.fos && r->serving) {
		e.exit_code = PULSE_FOS_RUNS_HERE;
	}
	r->announcements += !strcmp(r->job, "--announce");
	r->stale &= strcmp(r->job, "--announce") != 0;
	r->child = 0;
	sim_pair_feed(w, n, (struct clu_event){ .type = CLU_EV_CHILD, .u.child = e });
}

void sim_pair_deliver(struct sim_pair *w, struct sim_packet p)
{
	ssize_t len = lvs_key_verify(&w->key, p.bytes, p.len);
	struct clu_device d = { PULSE_DEVICE_HEARTBEAT, p.channel, 0, p.bytes, (size_t)len };

	if (len >= 0)
		sim_pair_feed(w, p.to, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = d });
}

/* Carries out one event that is due, and returns true; else lowers *next_ms to the time of the next one. */
static bool step(struct sim_pair *w, uint64_t *next_ms)
{
	for (unsigned i = 0; i < w->n_wire; i++) {
		struct sim_packet p = w->wire[i];

		if (p.at_ms <= w->now_ms) {
			w->wire[i] = w->wire[--w->n_wire];
			w->r[p.to].last_received = p;
			sim_pair_deliver(w, p);
			return true;
		}
		*next_ms = p.at_ms < *next_ms ? p.at_ms : *next_ms;
	}
	for (unsigned n = 0; n < 2; n++) {
		const struct sim_router *r = &w->r[n];
		uint64_t timer_ms = r->core ? pulse_ops.deadline(r->core) : CLU_NEVER;
		uint64_t end_ms = r->child ? r->child_ends_ms : CLU_NEVER;
		uint64_t round_ms = r->core && r->round_ms ? r->round_ms : CLU_NEVER;
		uint64_t first_ms = timer_ms < end_ms ? timer_ms : end_ms;

		first_ms = round_ms < first_ms ? round_ms : first_ms;
		if (end_ms <= w->now_ms)
			end_command(w, n);
		else if (timer_ms <= w->now_ms)
			sim_pair_feed(w, n, (struct clu_event){ .type = CLU_EV_TIMER });
		else if (round_ms <= w->now_ms)
			survey_round(w, n);
		if (first_ms <= w->now_ms)
			return true;
		*next_ms = first_ms < *next_ms ? first_ms : *next_ms;
	}
	return false;
}

unsigned sim_pair_pass(struct sim_pair *w, unsigned ms)
{
	uint64_t end_ms = w->now_ms + ms;
	unsigned both_ms = 0, steps = 0;

	while (steps < STEPS_AT_ONE_TIME) {
		uint64_t next_ms = end_ms;

		if (step(w, &next_ms)) {
			steps++;
			continue;
		}
		if (w->now_ms == end_ms)
			return both_ms;
		if (w->r[0].serving && w->r[1].serving)
			both_ms += (unsigned)(next_ms - w->now_ms);
		w->now_ms = next_ms;
		steps = 0;
	}
	sim_pair_promise(w, false, "core: it spins");
	return both_ms;
}

void sim_pair_start(struct sim_pair *w, unsigned n)
{
	if (w->r[n].core)
		return;
	w->setup.primary = n == 0;
	w->r[n].core = pulse_new(&w->setup);
	w->r[n].core_since_ms = w->now_ms;
	sim_pair_feed(w, n, (struct clu_event){ .type = CLU_EV_START, .u.start.incarnation = ++w->incarnations });
	if (w->network)
		begin_survey(w, n);
}

void sim_pair_kill(struct sim_pair *w, unsigned n, bool with_its_machine)
{
	free(w->r[n].core);
	w->r[n].core = NULL;
	w->r[n].child = 0;
	w->r[n].serving &= !with_its_machine;
}

void sim_pair_links(struct sim_pair *w, unsigned n, enum pulse_health health)
{
	struct clu_device d = { .what = PULSE_DEVICE_LINKS, .result = health };

	sim_pair_feed(w, n, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = d });
}

void sim_pair_init(struct sim_pair *w, uint64_t seed, unsigned flags)
{
	*w = (struct sim_pair){
		.now_ms = 10 * SIM_PAIR_DEADTIME_MS,
		.key = { .set = flags & SIM_PAIR_KEY, .bytes = "a key of the simulator" },
		.setup = { .program = "lvsd", .file = "lvs.cf", .director = "auto" },
	};
	w->setup.authenticated = w->key.set;
	w->network = flags & SIM_PAIR_NETWORK;
	w->inside_clients = flags & SIM_PAIR_INSIDE_CLIENTS;
	w->setup.fos = flags & SIM_PAIR_FOS;
	w->setup.pair.failback = flags & SIM_PAIR_FAILBACK;
	w->setup.pair.keepalive_ms = SIM_PAIR_KEEPALIVE_MS;
	w->setup.pair.deadtime_ms = SIM_PAIR_DEADTIME_MS;
	sim_dice_seed(&w->dice, seed, 0);
}

void sim_pair_done(struct sim_pair *w)
{
	sim_pair_kill(w, 0, true);
	sim_pair_kill(w, 1, true);
}
