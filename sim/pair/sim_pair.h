/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Two cores of pulse in virtual time, over two links that lose, delay and reorder. A model stands in for lvsd or fos.
 * Router 0 is the primary. The promises:
 *
 *   exclusive   a router starts no service beside that of a partner that it hears
 *   takeover    after a crash of the active router the other one starts within deadtime
 *   converges   when the faults end, one router serves, and it stays the same one
 *   served      two deadtimes after a fault of a cable, switch port, server, track or machine, clients are served if possible
 *   steady      a real server that dies or returns moves nothing
 *   replay      with a key, a replayed, reflected or forged heartbeat changes nothing
 *   core        no step fails, one command runs at a time, and pulse exits with 0 only after a stop
 */
#ifndef SIM_PAIR_H
#define SIM_PAIR_H

#include "lvs_key.h"
#include "pulse_core.h"
#include "pulse_survey.h"
#include "sim_dice.h"

#define SIM_PAIR_KEEPALIVE_MS 200
#define SIM_PAIR_DEADTIME_MS 1000
#define SIM_PAIR_DELAY_MS 40 /* of a packet, at most */
#define SIM_PAIR_COMMAND_MS 110 /* at most */
#define SIM_PAIR_PACKETS 256

struct sim_packet {
	uint64_t at_ms;
	unsigned to, channel;
	char bytes[96];
	size_t len;
};

#define SIM_PAIR_SERVERS 3

/* DEAD: it keeps its carrier and forwards nothing. */
enum sim_port { SIM_PORT_WORKS,
	SIM_PORT_DEAD,
	SIM_PORT_UNPLUGGED };

struct sim_router {
	enum sim_port ports[PULSE_CHANNELS]; /* to the clients, and to the real servers */
	struct pulse_survey survey;
	struct clu_tracks tracks; /* their verdicts count in each round of the survey */
	uint64_t round_ms; /* of the survey's next round; 0: there is none */
	unsigned blind_rounds; /* in a row, in which it has served and reached no server */
	bool stale; /* lvsd has taken all servers out, and waits for reentry */
	struct pulse *core; /* NULL: pulse does not run */
	uint64_t core_since_ms;
	bool serving; /* from the beginning of a start to the end of a stop */
	bool broken, stuck; /* starts fail; stops fail */
	unsigned slow_stop_ms;
	unsigned late_checks; /* so many checks fail although it serves */
	const char *fault; /* what checks print until the next start */
	uint64_t child, child_ends_ms;
	char job[16];
	unsigned starts, announcements, active_cmds;
	struct sim_packet last_sent, last_received;
};

struct sim_pair {
	struct sim_router r[2];
	struct pulse_setup setup;
	struct lvs_key key;
	struct sim_dice dice;
	struct sim_packet wire[SIM_PAIR_PACKETS];
	unsigned n_wire, loss_percent;
	bool cut[PULSE_CHANNELS], deaf[2];
	bool network; /* NAT between a gateway and real servers; the private heartbeat uses the servers' network */
	bool inside_clients; /* the servers' network has a floating_address too */
	bool dead_servers[SIM_PAIR_SERVERS];
	uint64_t now_ms, incarnations;
	uint64_t lossy_ms; /* when a heartbeat was last lost on both links */
	bool trace; /* to stdout */
	const char *broken_promise; /* the first one, as "NAME: what happened"; NULL: none */
};

enum sim_pair_flag { SIM_PAIR_FAILBACK = 1,
	SIM_PAIR_KEY = 2,
	SIM_PAIR_FOS = 4,
	SIM_PAIR_NETWORK = 8,
	SIM_PAIR_INSIDE_CLIENTS = 16 };

/* No pulse runs yet. flags: of enum sim_pair_flag. */
void sim_pair_init(struct sim_pair *w, uint64_t seed, unsigned flags);
void sim_pair_done(struct sim_pair *w);
/* Returns for how many of these milliseconds both routers served. */
unsigned sim_pair_pass(struct sim_pair *w, unsigned ms);
void sim_pair_promise(struct sim_pair *w, bool kept, const char *text);
void sim_pair_trace(const struct sim_pair *w, unsigned n, const char *what, const char *detail);

void sim_pair_start(struct sim_pair *w, unsigned n);
void sim_pair_kill(struct sim_pair *w, unsigned n, bool with_its_machine);
void sim_pair_feed(struct sim_pair *w, unsigned n, struct clu_event ev);
void sim_pair_links(struct sim_pair *w, unsigned n, enum pulse_health health);
void sim_pair_deliver(struct sim_pair *w, struct sim_packet p);
/* With SIM_PAIR_NETWORK: would a client get an answer if this router served? Does it get one? */
bool sim_pair_could_serve(const struct sim_pair *w, unsigned n);
bool sim_pair_served(const struct sim_pair *w);
/* What "pulse --status" prints; "" when pulse does not run. */
void sim_pair_status(const struct sim_pair *w, unsigned n, struct clu_buf *ret);

/* One history of random faults of the routers, and one of their networks. Returns the broken promise, or NULL. */
const char *sim_pair_history(uint64_t seed, bool trace);

#endif
