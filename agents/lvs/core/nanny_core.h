/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nanny's view of its one real server (doc/original/lvs.md 8 and 9). Pure. */
#ifndef NANNY_CORE_H
#define NANNY_CORE_H

#include <stdbool.h>
#include <stdint.h>

struct nanny_server {
	uint32_t full_weight;
	unsigned interval_s, reentry_s, scale;

	bool checked, up;
	unsigned good_checks; /* in a row */
	uint32_t weight; /* 0 while it is down */
};

/* Returns whether the load is to be read now. */
bool nanny_checked(struct nanny_server *s, bool ok);
void nanny_loaded(struct nanny_server *s, double load);
/* By a signal. */
void nanny_force(struct nanny_server *s, bool up);

#endif
