/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "pulse_fitness.h"

#include <stdio.h>

void pulse_findings_add_tracks(struct pulse_findings *f, const struct clu_tracks *all)
{
	struct clu_buf why = CLU_BUF_INIT;

	f->reach.failed_tracks = (uint8_t)clu_tracks_failing(all, &why);
	snprintf(f->track_fault, sizeof(f->track_fault), "%s", clu_buf_text(&why));
	clu_buf_free(&why);
	if (!clu_tracks_known(all))
		f->reach.plan = 0;
	for (const struct clu_track *t = all->at; t < all->at + all->n; t++) {
		f->program_fails |= t->fails && t->spec.no_shell;
		f->required_fails |= t->fails && t->spec.required;
		f->tracks_pending |= !t->spec.no_shell && (!t->known || (t->fails && !f->reach.plan));
	}
}

static bool comparable(const struct pulse_fitness *a, const struct pulse_fitness *b)
{
	return a->reach.plan && b->reach.plan;
}

static bool has_lost_all_servers(const struct pulse_fitness *f)
{
	return !f->reach.servers && !(f->reach.plan & PULSE_PLAN_NO_SERVERS);
}

int pulse_fitness_compare(const struct pulse_fitness *a, const struct pulse_fitness *b)
{
	if (a->health != PULSE_UNABLE && b->health != PULSE_UNABLE && comparable(a, b)) {
		if (a->reach.lost_networks != b->reach.lost_networks)
			return b->reach.lost_networks - a->reach.lost_networks;
		if (a->reach.failed_tracks != b->reach.failed_tracks)
			return b->reach.failed_tracks - a->reach.failed_tracks;
		/* Of different lists of servers, only "none answers" can be compared. */
		if (a->reach.servers != b->reach.servers &&
			(a->reach.plan == b->reach.plan || has_lost_all_servers(a) || has_lost_all_servers(b)))
			return a->reach.servers - b->reach.servers;
	}
	return (int)a->health - (int)b->health;
}

int pulse_fitness_compare_active(const struct pulse_fitness *a, const struct pulse_fitness *b)
{
	int order = pulse_fitness_compare(a, b);

	return order || !comparable(a, b) ? order : b->was_cut_off - a->was_cut_off;
}

bool pulse_fitness_equal(const struct pulse_fitness *a, const struct pulse_fitness *b)
{
	return a->health == b->health && a->was_cut_off == b->was_cut_off && a->reach.plan == b->reach.plan &&
	       a->reach.lost_networks == b->reach.lost_networks && a->reach.servers == b->reach.servers &&
	       a->reach.failed_tracks == b->reach.failed_tracks;
}
