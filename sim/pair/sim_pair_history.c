/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The histories of a seed. The first has random faults of the routers, their end, and a crash of the active router. The second
 * has faults of the networks. With a key, replays go on throughout.
 */
#include "config.h"

#include "sim_pair.h"

#include <string.h>

#define FAULTS 30
#define NETWORK_FAULTS 12
#define RECORDED 64
#define SLICE_MS 100 /* between replays */
#define SETTLE_MS 12000
#define STEADY_MS 5000

struct history {
	struct sim_pair w;
	struct sim_dice dice;
	struct sim_packet recorded[RECORDED];
	unsigned n_recorded;
};

static unsigned chance(struct history *h, unsigned below)
{
	return (unsigned)sim_dice_below(&h->dice, below);
}

/* Only what has arrived before is a replay: a packet that was lost and comes now is merely late. */
static struct sim_packet false_packet(struct history *h, unsigned to)
{
	struct sim_packet p = h->w.r[to].last_received;
	unsigned kind = chance(h, 4), kept = h->n_recorded < RECORDED ? h->n_recorded : RECORDED;

	if (kind == 0 && kept) {
		p = h->recorded[chance(h, kept)];
	} else if (kind == 1) {
		p = h->w.r[to].last_sent;
		p.to = to;
	} else if (kind == 2 && p.len) {
		unsigned at = chance(h, (unsigned)p.len);

		p.bytes[at] ^= (char)(1 << chance(h, 7));
	}
	return p;
}

static void replay(struct history *h)
{
	struct clu_buf before = CLU_BUF_INIT, after = CLU_BUF_INIT;
	struct sim_pair *w = &h->w;
	unsigned n = chance(h, 2);
	struct sim_packet p;

	if (chance(h, 4) == 0)
		h->recorded[h->n_recorded++ % RECORDED] = w->r[n].last_received;
	p = false_packet(h, n);
	sim_pair_feed(w, p.to, (struct clu_event){ .type = CLU_EV_TIMER });
	sim_pair_status(w, p.to, &before);
	sim_pair_deliver(w, p);
	sim_pair_status(w, p.to, &after);
	sim_pair_promise(w, !strcmp(clu_buf_text(&before), clu_buf_text(&after)), "replay: a false heartbeat changes the status");
	clu_buf_free(&before);
	clu_buf_free(&after);
}

static unsigned pass(struct history *h, unsigned ms)
{
	unsigned both_ms = 0;

	for (unsigned slice; ms && !h->w.broken_promise; ms -= slice) {
		slice = ms < SLICE_MS ? ms : SLICE_MS;
		both_ms += sim_pair_pass(&h->w, slice);
		if (h->w.key.set)
			replay(h);
	}
	return both_ms;
}

static const char *toggle(bool *fault, const char *on, const char *off)
{
	*fault = !*fault;
	return *fault ? on : off;
}

static const char *fault(struct history *h, unsigned n)
{
	struct sim_pair *w = &h->w;

	switch (chance(h, 16)) {
	case 0:
		sim_pair_kill(w, n, true);
		return "the machine crashes";
	case 1:
		sim_pair_kill(w, n, false);
		return "pulse crashes";
	case 2:
		sim_pair_feed(w, n, (struct clu_event){ .type = CLU_EV_SHUTDOWN });
		return "SIGTERM";
	case 3:
		return toggle(&w->cut[n], n ? "the private link is cut" : "the public link is cut", "the link returns");
	case 4:
		return toggle(&w->deaf[n], "it receives nothing", "it receives again");
	case 5:
		w->loss_percent = chance(h, 90);
		return "the loss rate changes";
	case 6:
		return toggle(&w->r[n].broken, "starts fail", "starts work");
	case 7:
		return toggle(&w->r[n].stuck, "stops fail", "stops work");
	case 8:
		w->r[n].serving = false;
		return "the service crashes";
	case 9:
		sim_pair_links(w, n, chance(h, PULSE_NHEALTHS));
		return "a carrier changes";
	case 10:
		/* One switch, so the heartbeats that report it cross. */
		for (unsigned i = 0; i < 2; i++)
			sim_pair_links(w, i, chance(h, PULSE_NHEALTHS));
		return "carriers of both routers change";
	default:
		sim_pair_start(w, n);
		return "pulse is started, unless it runs";
	}
}

static void end_faults(struct history *h)
{
	struct sim_pair *w = &h->w;

	sim_pair_trace(w, 0, "faults", "they end on both routers");
	w->loss_percent = 5;
	for (unsigned n = 0; n < 2; n++)
		w->cut[n] = w->deaf[n] = w->r[n].broken = w->r[n].stuck = false;
	/* A pulse that has had its SIGTERM ends meanwhile. */
	(void)pass(h, 3000);
	for (unsigned n = 0; n < 2; n++) {
		sim_pair_start(w, n);
		sim_pair_links(w, n, PULSE_HEALTHY);
	}
}

static void converge(struct history *h)
{
	struct sim_pair *w = &h->w;
	unsigned starts, both_ms;

	(void)pass(h, SETTLE_MS);
	starts = w->r[0].starts + w->r[1].starts;
	both_ms = pass(h, STEADY_MS);
	sim_pair_promise(w, !both_ms, "converges: both routers serve after the faults have ended");
	sim_pair_promise(w, w->r[0].serving || w->r[1].serving, "converges: no router serves after the faults have ended");
	sim_pair_promise(w, w->r[0].starts + w->r[1].starts == starts, "converges: the service moves without a fault");
}

static void crash(struct history *h)
{
	struct sim_pair *w = &h->w;
	unsigned active = w->r[1].serving;

	sim_pair_trace(w, active, "fault", "the machine of the active router crashes");
	sim_pair_kill(w, active, true);
	/* Its last heartbeat may be on its way, and the standby of fos may be inside a check. */
	(void)pass(h, SIM_PAIR_DEADTIME_MS + SIM_PAIR_DELAY_MS + (w->setup.fos ? SIM_PAIR_COMMAND_MS : 0));
	sim_pair_promise(w, w->r[!active].serving, "takeover: the standby has not started within deadtime");
}

static const char *router_history(uint64_t seed, bool trace)
{
	struct history h = { .n_recorded = 0 };

	sim_pair_init(&h.w, seed, seed % 8);
	sim_dice_seed(&h.dice, seed, 1);
	h.w.trace = trace;
	sim_pair_start(&h.w, 0);
	sim_pair_start(&h.w, 1);
	for (unsigned i = 0; i < FAULTS && !h.w.broken_promise; i++) {
		unsigned n = chance(&h, 2), longest_ms = chance(&h, 3) ? 1500 : 100;

		sim_pair_trace(&h.w, n, "fault", fault(&h, n));
		(void)pass(&h, chance(&h, longest_ms));
	}
	end_faults(&h);
	converge(&h);
	crash(&h);
	sim_pair_done(&h.w);
	return h.w.broken_promise;
}

static const char *change_port(struct history *h, unsigned n, unsigned channel)
{
	static const char *const texts[PULSE_CHANNELS][3] = {
		{ "its public port works", "its public port is dead", "its public cable is pulled" },
		{ "its inside port works", "its inside port is dead", "its inside cable is pulled" },
	};
	enum sim_port *port = &h->w.r[n].ports[channel];

	*port = *port == SIM_PORT_WORKS ? SIM_PORT_DEAD + chance(h, 2) : SIM_PORT_WORKS;
	return texts[channel][*port];
}

static void change_network(struct history *h, unsigned n)
{
	struct sim_pair *w = &h->w;
	unsigned kind = chance(h, 8), channel = chance(h, PULSE_CHANNELS);

	if (!w->r[n].core) {
		sim_pair_trace(w, n, "fault", "the machine boots");
		sim_pair_start(w, n);
	} else if (kind == 0) {
		sim_pair_trace(w, n, "fault", "the machine crashes");
		sim_pair_kill(w, n, true);
	} else if (kind == 1) {
		for (unsigned i = 0; i < 2; i++)
			sim_pair_trace(w, i, "fault", change_port(h, i, channel));
	} else if (kind == 2) {
		for (unsigned i = 0; i < PULSE_CHANNELS; i++)
			sim_pair_trace(w, n, "fault", change_port(h, n, i));
	} else if (kind <= 4 && w->r[n].tracks.n) {
		sim_pair_trace(w, n, "fault", toggle(&w->r[n].tracks.at[0].fails, "its track fails", "its track passes"));
	} else {
		/* Mostly a repair, so that a router often could serve. */
		channel = w->r[n].ports[!channel] != SIM_PORT_WORKS ? !channel : channel;
		sim_pair_trace(w, n, "fault", change_port(h, n, channel));
	}
}

static void expect_service(struct history *h)
{
	const struct sim_pair *w = &h->w;

	(void)pass(h, 2 * SIM_PAIR_DEADTIME_MS);
	sim_pair_promise(&h->w, sim_pair_served(w) || (!sim_pair_could_serve(w, 0) && !sim_pair_could_serve(w, 1)),
		"served: a router could serve, but clients get no answer");
	/* Failback may follow. */
	(void)pass(h, 2 * SIM_PAIR_DEADTIME_MS + chance(h, SIM_PAIR_DEADTIME_MS));
}

static void change_server(struct history *h)
{
	struct sim_pair *w = &h->w;
	unsigned starts = w->r[0].starts + w->r[1].starts;
	bool equal = !memcmp(w->r[0].ports, w->r[1].ports, sizeof(w->r[0].ports)) && sim_pair_served(w);

	sim_pair_trace(w, 0, "fault", toggle(&w->dead_servers[chance(h, SIM_PAIR_SERVERS)], "a server dies", "a server returns"));
	expect_service(h);
	sim_pair_promise(w, !equal || w->r[0].starts + w->r[1].starts == starts, "steady: a real server has moved the service");
}

static const char *network_history(uint64_t seed, bool trace)
{
	struct history h = { .n_recorded = 0 };

	sim_pair_init(&h.w, seed, SIM_PAIR_NETWORK | (seed & 8 ? SIM_PAIR_INSIDE_CLIENTS : 0) | seed % 4);
	sim_dice_seed(&h.dice, seed, 2);
	h.w.trace = trace;
	h.w.cut[1] = seed & 4;
	sim_pair_trace(&h.w, 0, "networks", h.w.cut[1] ? "one heartbeat channel" : "two heartbeat channels");
	for (unsigned n = 0; n < 2; n++) {
		h.w.r[n].tracks.at[0] = (struct clu_track){ .spec.required = seed & 32, .known = true };
		h.w.r[n].tracks.n = seed >> 4 & 1;
		sim_pair_start(&h.w, n);
		(void)pass(&h, chance(&h, SIM_PAIR_DEADTIME_MS));
	}
	expect_service(&h);
	for (unsigned i = 0; i < NETWORK_FAULTS && !h.w.broken_promise; i++) {
		if (chance(&h, 4) == 0) {
			change_server(&h);
			continue;
		}
		change_network(&h, chance(&h, 2));
		expect_service(&h);
	}
	sim_pair_done(&h.w);
	return h.w.broken_promise;
}

const char *sim_pair_history(uint64_t seed, bool trace)
{
	const char *broken = router_history(seed, trace);

	return broken ? broken : network_history(seed, trace);
}
