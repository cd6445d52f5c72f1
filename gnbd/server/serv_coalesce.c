/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "serv_coalesce.h"

#define WINDOW_NS 2000000u
#define WINDOWS_BETWEEN_TRIALS 16
#define LEAST_REQUESTS 40 /* in a window: a slower client has nothing to gain */
#define WORTH 1.1 /* coalescing halves the processor time, so polling must win by this much */
#define BYTES_PER_NS 3u /* more than one thread encrypts and sends */
#define DATA_MAX_NS 200000u

uint32_t serv_coalesce_data_ns(uint64_t missing)
{
	const uint64_t ns = missing / BYTES_PER_NS;

	if (missing <= UINT64_C(2) * SERV_COALESCE_BYTES)
		return 0;
	return ns < DATA_MAX_NS ? (uint32_t)ns : DATA_MAX_NS;
}

void serv_coalesce_round(struct serv_coalesce *c, uint64_t now_ns, unsigned requests)
{
	double rate;

	c->requests += requests;
	c->rounds += requests != 0;
	if (now_ns - c->began_ns < WINDOW_NS)
		return;
	rate = (double)c->requests / (double)(now_ns - c->began_ns);
	if (c->requests < LEAST_REQUESTS || (c->requests == c->rounds && (c->on || !c->trial))) {
		c->on = c->trial = false;
	} else if (c->trial) {
		c->on = c->on ? rate * WORTH >= c->rate : c->rate * WORTH >= rate;
		c->trial = false;
	} else if (++c->windows >= WINDOWS_BETWEEN_TRIALS) {
		c->windows = 0;
		c->rate = rate;
		c->on = !c->on;
		c->trial = true;
	}
	c->began_ns = now_ns;
	c->requests = c->rounds = 0;
}
