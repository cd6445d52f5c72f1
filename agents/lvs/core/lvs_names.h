/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The host names of an lvs.cf: which one is to be looked up, when, and what is
 * known of it. The shell looks up and tells; a configuration never waits for a
 * name server. Pure: no resolver, no clock.
 *
 *   wanted --next()--> running --ended()--> known: looked up again at the next reload
 *                                      \--> unknown: looked up again LVS_NAMES_RETRY_MS later
 *
 * An address that was known once is kept while later look-ups fail.
 */
#ifndef LVS_NAMES_H
#define LVS_NAMES_H

#include "lvs_conf.h"

#define LVS_NAMES_RUNNING 16 /* look-ups at one time */
#define LVS_NAMES_RETRY_MS 10000

struct lvs_name {
	char host[LVS_HOST_MAX];
	int family; /* AF_INET or AF_INET6: that of its virtual server */
	uint64_t id; /* of the look-up that runs, 0 = none */
	uint64_t next_ms; /* UINT64_MAX = at the next reload */
	bool wanted;
	bool answered; /* a look-up has ended */
	struct lvs_addr addr; /* AF_UNSPEC: unknown, with why */
	char why[LVS_WHY_MAX];
};

struct lvs_names {
	struct lvs_name *list;
	unsigned n, n_running;
	uint64_t next_id;
};

void lvs_names_done(struct lvs_names *n); /* empty and usable again */

/* The names of this configuration are the wanted ones, all to be looked up now. 0 or -ENOMEM. */
int lvs_names_want(struct lvs_names *n, const struct lvs_conf *conf, uint64_t now_ms);
/* The next name to look up, which counts as running from now on; NULL: none is due. Good until the next want(). */
const struct lvs_name *lvs_names_next(struct lvs_names *n, uint64_t now_ms);
/*
 * A look-up ended: with an address, or with NULL and the reason. Returns whether
 * lvs_names_fill() has something new to say.
 */
bool lvs_names_ended(struct lvs_names *n, uint64_t id, const struct lvs_addr *addr, const char *why, uint64_t now_ms);
/* Names that have had no answer at all yet. */
unsigned lvs_names_pending(const struct lvs_names *n);
/* When lvs_names_next() has something to give; UINT64_MAX = never. */
uint64_t lvs_names_deadline(const struct lvs_names *n);

/*
 * Writes what is known into the configuration: an address for each host name, or
 * none and the reason. Two names with one address: the second one gets none.
 */
void lvs_names_fill(const struct lvs_names *n, struct lvs_conf *conf);

#endif
