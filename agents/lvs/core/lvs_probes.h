/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The schedule of checks. A probe is one check of one address and port; all real servers that
 * ask for the same check share it. Probes start in the order in which they are due. Pure.
 */
#ifndef LVS_PROBES_H
#define LVS_PROBES_H

#include "lvs_conf.h"

struct lvs_real;

struct lvs_probe {
	uint64_t id;
	const struct lvs_check_spec *spec; /* one of lvs_probes.specs */
	struct lvs_addr addr;
	uint16_t port;
	bool running;
	bool checked, last_ok;
	uint64_t at_ms; /* when it is due; while it runs, when it began */
	uint64_t last_wall_ms;
	char last_why[LVS_WHY_MAX];
	struct lvs_real *users; /* the first; the core links the others */
};

/* Sockets are cheap and programs are not, so each has a queue and a limit of its own. */
struct lvs_probe_queue {
	struct lvs_probe **heap; /* by at_ms; the probes that do not run */
	unsigned n, running;
};

struct lvs_probes {
	struct lvs_check_spec *specs; /* each once */
	unsigned n_specs;
	struct lvs_probe *list;
	unsigned n;
	struct lvs_probe **slots; /* hash table over list */
	unsigned n_slots;
	struct lvs_probe **by_id;
	struct lvs_probe_queue queues[2];
};

/* With room for so many different checks and probes. 0 or -ENOMEM. */
int lvs_probes_init(struct lvs_probes *p, unsigned max_specs, unsigned max_probes);
void lvs_probes_done(struct lvs_probes *p);

/* Do both send the same and expect the same, equally often? */
bool lvs_check_equal(const struct lvs_check_spec *a, const struct lvs_check_spec *b);
/* The shared copy of a check. */
const struct lvs_check_spec *lvs_probes_spec(struct lvs_probes *p, const struct lvs_check_spec *spec);
/* Finds or adds a probe. spec: from lvs_probes_spec(). */
struct lvs_probe *lvs_probes_add(struct lvs_probes *p, const struct lvs_check_spec *spec, const struct lvs_addr *addr,
	uint16_t port);
/*
 * Ends the adding. A probe that `old` has too keeps its id, result and time, and its check goes on; in
 * `old` it no longer counts as running. The others get ids from *next_id and are due from now on.
 */
void lvs_probes_schedule(struct lvs_probes *p, struct lvs_probes *old, uint64_t *next_id, uint64_t now_ms);

/* The probe that has been due longest, which runs from now on; NULL: none may start. */
struct lvs_probe *lvs_probes_next(struct lvs_probes *p, uint64_t now_ms);
/* Records a result and schedules the next check. NULL: no probe of this id runs. */
struct lvs_probe *lvs_probes_ended(struct lvs_probes *p, uint64_t id, bool ok, const char *why, uint64_t now_ms,
	uint64_t wall_ms);
/* When lvs_probes_next() has something to give; UINT64_MAX = never. */
uint64_t lvs_probes_deadline(const struct lvs_probes *p);
/* After at_ms of waiting probes has changed. */
void lvs_probes_reorder(struct lvs_probes *p);

#endif
