/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "nanny_core.h"

#include "lvs_weight.h"

bool nanny_checked(struct nanny_server *s, bool ok)
{
	bool first = !s->checked;

	s->checked = true;
	s->good_checks = ok ? s->good_checks + 1 : 0;
	if (!ok || !s->up) {
		s->up = ok && (first || s->good_checks >= s->reentry_s / s->interval_s);
		s->weight = s->up ? lvs_weight_first(s->full_weight) : 0;
		return false;
	}
	if (!lvs_weight_step_due(s->good_checks, s->interval_s))
		return false;
	if (s->weight >= s->full_weight)
		return true;
	s->weight = lvs_weight_ramp(s->weight, s->full_weight);
	return false;
}

void nanny_loaded(struct nanny_server *s, double load)
{
	s->weight = lvs_weight_for_load(s->weight, s->full_weight, s->scale, load);
}

void nanny_force(struct nanny_server *s, bool up)
{
	s->up = up;
	s->weight = up ? s->full_weight : 0;
	s->good_checks = 0;
}
