/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_delay.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "clu_clock.h"
#include "cman_knet.h"

#define PRIORITY 1 /* below corosync's, above all else */
#define CLEAR_KEY "stats.clear.knet"

struct cman_delay {
	struct cman_knet knet;
	uint32_t self;
	struct cman_delays now;
};

uint64_t cman_delay_now_us(void)
{
	return clu_clock_us(CLOCK_MONOTONIC);
}

struct cman_delay *cman_delay_open(void)
{
	const struct sched_param p = { .sched_priority = PRIORITY };
	struct cman_delay *d = calloc(1, sizeof(*d));

	if (!d || !cman_knet_open(&d->knet)) {
		free(d);
		return NULL;
	}
	d->self = (uint32_t)cman_knet_number(&d->knet, "runtime.votequorum.this_node_id");
	/* Else a hiccup at the start of the cluster would stand there for ever. */
	(void)cmap_set_uint32(cman_knet_map(&d->knet, CLEAR_KEY), CLEAR_KEY, 1);
	/* Without it (a container) what is measured is too much rather than too little. */
	(void)sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &p);
	return d;
}

void cman_delay_close(struct cman_delay *d)
{
	const struct sched_param p = { .sched_priority = 0 };

	if (!d)
		return;
	(void)sched_setscheduler(0, SCHED_OTHER, &p);
	cman_knet_close(&d->knet);
	free(d);
}

void cman_delay_tick(struct cman_delay *d, uint64_t slept_us)
{
	uint64_t begin = cman_delay_now_us(), late, pause = 0;

	if (slept_us > CMAN_DELAY_TICK_MS * 1000)
		pause = slept_us - CMAN_DELAY_TICK_MS * 1000;
	(void)cman_knet_number(&d->knet, "totem.version");
	late = cman_delay_now_us() - begin;
	if (late > d->now.late_us)
		d->now.late_us = late < UINT32_MAX ? (uint32_t)late : UINT32_MAX;
	if (pause > d->now.pause_us)
		d->now.pause_us = pause < UINT32_MAX ? (uint32_t)pause : UINT32_MAX;
}

static void look_at_links(struct cman_delay *d)
{
	uint32_t nodes[CLU_MAX_NODES];

	for (unsigned i = 0, n_nodes = cman_knet_nodes(&d->knet, nodes); i < n_nodes; i++) {
		uint32_t node = nodes[i];
		struct cman_knet_link links[CMAN_MAX_LINKS];
		unsigned n_links = node == d->self ? 0 : cman_knet_links(&d->knet, node, links);

		for (unsigned k = 0; k < n_links; k++) {
			uint32_t link = links[k].number, us, pings, pongs, lost;

			if (!links[k].connected)
				continue;
			us = (uint32_t)cman_knet_counter(&d->knet, node, link, "latency_max");
			pings = (uint32_t)cman_knet_counter(&d->knet, node, link, "tx_ping_packets");
			pongs = (uint32_t)cman_knet_counter(&d->knet, node, link, "rx_pong_packets");
			if (us > d->now.link_us) {
				d->now.link_us = us;
				d->now.link_node = node;
				d->now.link_no = link;
			}
			/* One is on its way. */
			lost = pings > pongs + 1 ? pings - pongs - 1 : 0;
			if (!d->now.pings || (uint64_t)lost * d->now.pings > (uint64_t)d->now.lost * pings) {
				d->now.pings = pings;
				d->now.lost = lost;
			}
		}
	}
}

void cman_delay_take(struct cman_delay *d, struct cman_delays *ret)
{
	d->now.link_us = d->now.pings = d->now.lost = 0;
	look_at_links(d);
	*ret = d->now;
	d->now.late_us = d->now.pause_us = 0;
}
