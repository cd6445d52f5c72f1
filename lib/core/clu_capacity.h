/* SPDX-License-Identifier: GPL-2.0-or-later */
/* capacity= of a node and demand= of a service, such as "cpu=8 memory=16384". The validator and rgmanager read them alike. */
#ifndef CLU_CAPACITY_H
#define CLU_CAPACITY_H

#include <stdbool.h>
#include <stdint.h>

#define CLU_MAX_QUANTITIES 8
#define CLU_QUANTITY_NAME_SIZE 32

/* The names that one document uses. All zero is empty. */
struct clu_quantities {
	unsigned n;
	char name[CLU_MAX_QUANTITIES][CLU_QUANTITY_NAME_SIZE];
};

/* In the order of the names. */
struct clu_amounts {
	uint32_t of[CLU_MAX_QUANTITIES];
};

/* Adds new names to `names`. text may be NULL. Returns NULL, or "why; what to do", and then *ret is all zero. */
const char *clu_amounts_read(const char *text, struct clu_quantities *names, struct clu_amounts *ret);
bool clu_amounts_any(const struct clu_amounts *a);

#endif
