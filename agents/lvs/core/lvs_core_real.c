/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State and weight of one real server, by the results of its checks. */
#include "config.h"

#include "lvs_core_priv.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_weight.h"

#define EXCUSED_INTERVALS 4 /* a check that began in the outage ends, the next may still fail, and the third counts */

const char *const lvs_real_state_names[LVS_NRSSTATES] = { "trusted", "new", "up", "down" };

/* Bit n: may move to state n. */
static const unsigned legal[LVS_NRSSTATES] = {
	[LVS_RS_TRUSTED] = 1u << LVS_RS_UP | 1u << LVS_RS_DOWN | 1u << LVS_RS_NEW,
	[LVS_RS_NEW] = 1u << LVS_RS_UP | 1u << LVS_RS_DOWN,
	[LVS_RS_UP] = 1u << LVS_RS_DOWN,
	[LVS_RS_DOWN] = 1u << LVS_RS_UP,
};

uint32_t lvs_real_full_weight(const struct lvs_real *r)
{
	return r->set_weight >= 0 ? (uint32_t)r->set_weight : r->server->weight;
}

void lvs_real_set_state(struct lvs_core *c, struct lvs_real *r, enum lvs_rs_state to, const struct lvs_event *ev,
	const char *why, struct clu_out *notes)
{
	char object[2 * LVS_NAME_MAX + LVS_ADDR_TEXT + 8], text[LVS_ADDR_TEXT];
	bool confirmed = r->state == LVS_RS_TRUSTED && to == LVS_RS_UP;
	size_t block = (size_t)(r->virt - c->conf->virtuals);

	assert(legal[r->state] & 1u << to);
	snprintf(object, sizeof(object), "%s/%s %s", r->virt->name, r->server->name,
		lvs_addr_port_text(&r->server->addr, r->server->port, text));
	clu_out_note(notes, to == LVS_RS_DOWN ? CLU_WARNING : CLU_NOTICE, "lvs.real", object, lvs_real_state_names[r->state],
		lvs_real_state_names[to], why, "weight=%u", to == LVS_RS_UP ? r->weight : 0);
	if (r->state == LVS_RS_TRUSTED && !--c->n_trusted)
		c->trust_ms = 0;
	r->state = to;
	r->notify_due = !confirmed && to != LVS_RS_NEW;
	c->notify_due |= r->notify_due;
	r->since_wall_ms = ev->wall_ms;
	r->added &= to != LVS_RS_UP;
	c->states_version += !confirmed;
	/* A confirmation changes the table only if a server of the block is silent. */
	c->dirty |= !confirmed;
	for (unsigned i = c->first[block]; confirmed && i < c->first[block + 1]; i++)
		c->dirty |= c->reals[i].silent;
	r->silent = false;
}

static void set_weight(struct lvs_core *c, struct lvs_real *r, uint32_t weight, const char *why, struct clu_out *notes)
{
	char from[16], to[16];

	snprintf(from, sizeof(from), "%u", r->weight);
	snprintf(to, sizeof(to), "%u", weight);
	clu_out_note(notes, CLU_INFO, "lvs.weight", r->server->name, from, to, why, "configured=%u", r->server->weight);
	r->weight = weight;
	c->dirty = true;
}

static void ramp(struct lvs_core *c, struct lvs_real *r, struct clu_out *notes)
{
	uint32_t full = lvs_real_full_weight(r);

	if (r->weight < full && lvs_weight_step_due(r->okcount, lvs_interval_s(r->probe->spec)))
		set_weight(c, r, lvs_weight_ramp(r->weight, full), "slow start after its return", notes);
}

void lvs_real_checked(struct lvs_core *c, struct lvs_real *r, const struct lvs_event *ev, struct clu_out *notes)
{
	const struct lvs_virtual *v = r->virt;
	const struct lvs_overrides *own = r->server->own;
	unsigned rise = own && own->rise ? own->rise : v->rise, fall = own && own->fall ? own->fall : v->fall;
	uint32_t full = lvs_real_full_weight(r);

	if (!rise)
		rise = v->check.reentry_s / lvs_interval_s(r->probe->spec);
	if (!r->probe->last_ok) {
		r->okcount = 0;
		if (r->state != LVS_RS_DOWN && (r->state != LVS_RS_UP || ++r->failcount >= fall))
			lvs_real_set_state(c, r, LVS_RS_DOWN, ev, r->probe->last_why, notes);
		return;
	}
	r->failcount = 0;
	r->okcount++;
	if (r->state == LVS_RS_TRUSTED) {
		lvs_real_set_state(c, r, LVS_RS_UP, ev, r->probe->last_why, notes);
	} else if (r->state == LVS_RS_UP) {
		ramp(c, r, notes);
	} else if (r->state == LVS_RS_NEW || r->okcount >= rise || ev->now_ms < r->excused_until_ms) {
		r->weight = lvs_weight_first(full);
		lvs_real_set_state(c, r, LVS_RS_UP, ev, r->probe->last_why, notes);
	}
}

/* The probe's result reads "load 0.52". */
void lvs_real_loaded(struct lvs_core *c, struct lvs_real *r, struct clu_out *notes)
{
	const char *number = strchr(r->load->last_why, ' ');
	uint32_t weight;

	if (!r->load->last_ok || !number || r->state != LVS_RS_UP || r->set_weight >= 0 || r->weight < r->server->weight)
		return;
	weight = lvs_weight_for_load(r->weight, r->server->weight, LVS_LOAD_SCALE, strtod(number, NULL));
	if (weight != r->weight)
		set_weight(c, r, weight, r->load->last_why, notes);
}

const char *lvs_real_command(const struct lvs_real *r)
{
	const struct lvs_overrides *own = r->server->own;

	if (r->state == LVS_RS_UP)
		return own && own->up_cmd[0] ? own->up_cmd : r->virt->up_cmd;
	return own && own->down_cmd[0] ? own->down_cmd : r->virt->down_cmd;
}

void lvs_real_counted(struct lvs_core *c, const struct lvs_table *kernel, struct clu_out *notes)
{
	for (struct lvs_real *r = c->reals; c->has_limits && r < c->reals + c->n_reals; r++) {
		const struct lvs_dest *counted;
		struct lvs_svc svc;
		struct lvs_dest dest;

		if (!r->virt || !r->server->max_connections)
			continue;
		svc = lvs_core_svc_of(r->virt);
		dest = lvs_core_dest_of(c->conf, r->virt, r->server);
		counted = lvs_svc_find(lvs_table_find(kernel, &svc), &dest);
		if (r->full == (counted && counted->counts.open >= r->server->max_connections))
			continue;
		r->full = !r->full;
		c->dirty = true;
		clu_out_note(notes, CLU_INFO, "lvs.limit", r->server->name, r->full ? "below" : "full",
			r->full ? "full" : "below", "by its open connections", "max_connections=%u", r->server->max_connections);
	}
}

static uint64_t longest_wait_ms(const struct lvs_check_spec *spec)
{
	return (uint64_t)(spec->interval_s > spec->timeout_s ? spec->interval_s : spec->timeout_s) * 1000;
}

void lvs_real_excuse(struct lvs_core *c, uint64_t now_ms)
{
	for (unsigned block = 0; block < c->conf->n_virtuals; block++) {
		struct lvs_real *first = c->reals + c->first[block], *end = c->reals + c->first[block + 1];
		bool any_up = false;

		for (const struct lvs_real *r = first; r < end; r++)
			any_up |= r->virt && r->state == LVS_RS_UP && !r->probe->running;
		for (struct lvs_real *r = first; r < end && !any_up; r++) {
			if (!r->virt || !r->probe)
				continue;
			r->excused_until_ms = now_ms + longest_wait_ms(r->probe->spec) * EXCUSED_INTERVALS;
			if (!r->probe->running && r->probe->at_ms > now_ms)
				r->probe->at_ms = now_ms;
		}
	}
	lvs_probes_reorder(&c->probes);
}

void lvs_real_find_silent(struct lvs_core *c, uint64_t now_ms)
{
	c->trust_ms = 0;
	for (unsigned i = 0; i < c->n_reals; i++) {
		struct lvs_real *r = &c->reals[i];

		if (!r->virt || !r->probe || r->state != LVS_RS_TRUSTED || r->silent)
			continue;
		r->silent = r->probe->running && now_ms >= r->probe->at_ms + LVS_TRUST_MS;
		c->dirty |= r->silent;
		if (!r->silent)
			c->trust_ms = now_ms + LVS_TRUST_MS / 4;
	}
}
