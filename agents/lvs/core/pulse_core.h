/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which router of a pair runs lvsd, or fos. Both send heartbeats with their state and fitness.
 *
 *   state      next       when
 *   PROBING    ACTIVE     an lvsd serves already (pulse was restarted)
 *              STOPPING   none runs; or it fails three checks, or one while the partner is ACTIVE
 *   STANDBY    STARTING   the partner is silent for deadtime, or ends
 *              CLAIMING   it stands by and ranks lower
 *              STOPPING   fos: a service runs here
 *   CLAIMING   STARTING   the partner has received the claim and still stands by, or has become silent
 *              STANDBY    it no longer stands by, or ranks higher
 *   STARTING   ACTIVE     lvsd has started
 *              STOPPING   it has failed; the router is UNABLE for a while
 *   ACTIVE     STOPPING   the partner is ACTIVE and ranks higher; or it stands by and stays fitter; or failback;
 *                         or this router is isolated and must give way (is_cut_off()); or monitor_links finds no public link;
 *                         or a required track fails
 *              STARTING   lvsd has failed its check; fos: STOPPING, if the partner can serve
 *   STOPPING   STANDBY    lvsd has stopped; a stop that fails is repeated
 *
 * The fitter router ranks higher (pulse_fitness.h); of two equally fit ones, the primary.
 * Heartbeats may cross, so each router may believe that it ranks higher. The claim lets only one of them start.
 */
#ifndef PULSE_CORE_H
#define PULSE_CORE_H

#include "clu_core.h"
#include "pulse_fitness.h"

enum pulse_state { PULSE_STANDBY,
	PULSE_PROBING,
	PULSE_STARTING,
	PULSE_ACTIVE,
	PULSE_STOPPING,
	PULSE_CLAIMING,
	PULSE_NSTATES };

enum pulse_device {
	PULSE_DEVICE_HEARTBEAT, /* action: send on every channel; event: came from the partner on channel `id`, MAC verified */
	PULSE_DEVICE_LINKS, /* event: `result` is the enum pulse_health that the links allow */
	PULSE_DEVICE_DIGEST, /* event: `id` is the digest of lvs.cf, and `data` says why lvsd would refuse it, if it would */
	PULSE_DEVICE_RELOAD, /* event: SIGHUP; `data` is the struct lvs_pair of the last file that could be parsed */
	PULSE_DEVICE_FINDINGS, /* event: `data` is a struct pulse_findings */
	PULSE_DEVICE_BEACON, /* action and event: `id` is an enum pulse_beacon */
	PULSE_DEVICE_NEEDS_RESTART, /* event: `data` names a changed key that counts only at a start, or is empty */
};

#define LVSD_WARNING "lvsd: warning: " /* marks the line of "lvsd --check" that pulse shows in its status */
#define PULSE_FOS_RUNS_HERE 4 /* exit code of "fos --standby" */
#define PULSE_NEEDS_RESTART "the change of %s is not in force; restart pulse on both routers, the standby first"
#define PULSE_CHANNELS 2 /* public, private */

struct pulse_heartbeat {
	enum pulse_state state;
	struct pulse_fitness fitness;
	bool primary;
	bool wants_failback;
	bool ending; /* this incarnation will start nothing any more */
	bool fos;
	bool piranha; /* four bytes that tell the state alone */
	bool takes_control; /* Piranha's fos orders its partner to stop */
	uint64_t incarnation, sequence;
	uint64_t echo_incarnation, echo_sequence; /* of the last heartbeat that the sender received */
	uint64_t digest;
};

void pulse_heartbeat_write(const struct pulse_heartbeat *h, struct clu_buf *ret);
/* 0 or -EBADMSG. */
int pulse_heartbeat_read(const void *data, size_t len, struct pulse_heartbeat *ret);

struct pulse_setup {
	struct lvs_pair pair;
	bool primary;
	bool alone; /* no backup takes part */
	bool authenticated;
	bool force_active;
	bool fos; /* service = fos */
	const char *program, *file, *director; /* must outlive the core; program: lvsd or fos */
};

extern const struct clu_core_ops pulse_ops;

/* NULL: no memory. Freed with free(). */
struct pulse *pulse_new(const struct pulse_setup *setup);
enum pulse_state pulse_state(const struct pulse *p);

#endif
