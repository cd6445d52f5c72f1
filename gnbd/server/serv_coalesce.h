/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether a connection coalesces: sleeps a moment after its answers, so that several requests share one system call each way.
 * That helps a client whose queue is deep enough to keep it busy meanwhile, and slows any other one. NBD does not tell the
 * depth, so the other way is tried now and then, and the faster one is kept. Pure.
 */
#ifndef SERV_COALESCE_H
#define SERV_COALESCE_H

#include <stdbool.h>
#include <stdint.h>

#define SERV_COALESCE_NS 60000

struct serv_coalesce {
	bool on;
	bool trial; /* `on` holds for this window only */
	unsigned windows; /* since the last trial */
	uint64_t began_ns, requests, rounds; /* of this window */
	double rate; /* of the window before the trial */
};

/* A round ends with its answers being sent. */
void serv_coalesce_round(struct serv_coalesce *c, uint64_t now_ns, unsigned requests);

#define SERV_COALESCE_BYTES (64 * 1024) /* of a WRITE's data in the socket: worth receiving at once */

/* How long to sleep while so many bytes of a WRITE are still to come. Less than the fastest sender needs for them. */
uint32_t serv_coalesce_data_ns(uint64_t missing);

#endif
