/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_tracks.h"

#include <string.h>

#include "rg_device.h"

#define PHASE_US UINT64_C(12000000)

enum phase {
	NO_LINK,
	SOUND,
	STILL_SOUND,
	PROGRAM_FAILS,
	PROGRAM_STILL_FAILS,
	NPHASES
};

static enum phase phase_of(const struct sim_world *w, unsigned node)
{
	return w->calm ? SOUND : (enum phase)((w->now_us / PHASE_US + node) % NPHASES);
}

bool sim_track_fails(const struct sim_world *w, unsigned node)
{
	return phase_of(w, node) >= PROGRAM_FAILS;
}

static void send_links_in(struct sim_world *w, unsigned node, uint64_t in_us);

static void fire_links(struct sim_world *w, struct sim_event *e)
{
	const char *names = phase_of(w, e->node) == NO_LINK ? " lo " : " lo eth0 ";
	struct clu_device links = { .what = RG_DEVICE_LINKS, .data = names, .len = strlen(names) };

	if (!w->calm)
		send_links_in(w, e->node, PHASE_US - w->now_us % PHASE_US);
	sim_deliver(w, e->node, SIM_RGM, &(struct clu_event){ .type = CLU_EV_DEVICE, .u.device = links });
}

static void send_links_in(struct sim_world *w, unsigned node, uint64_t in_us)
{
	struct sim_event *e = sim_at(w, in_us, fire_links, node, NULL, 0);

	e->daemon = SIM_RGM;
	e->boot = w->node[node].boot;
	e->life = w->node[node].d[SIM_RGM].life;
}

/* In a rehearsal nothing fails by itself. */
void sim_tracks_begin(struct sim_world *w, unsigned node)
{
	if (!w->hooks || !w->hooks->run)
		send_links_in(w, node, 0);
}
