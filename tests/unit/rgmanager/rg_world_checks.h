/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A world whose members run preflight checks. The tests play hawser-preflight. */
#ifndef RG_WORLD_CHECKS_H
#define RG_WORLD_CHECKS_H

#include "rg_world.h"

#define DB "service:db"
#define MISPLACED "D\t/dev/sdb\t/srv" /* the disk is mounted, but not there */
#define WITH_DISK(attrs) "<service name='db' domain='d' " attrs "><fs name='f' mountpoint='/srv' device='/dev/sdb'/></service>"

void enable(struct world *w, unsigned node);
void end(struct world *w, unsigned node, struct clu_child_end how);
/* missing: the line of the question that fails; NULL: none does. */
void answer(struct world *w, unsigned node, const char *missing);
/* The checks before the move find what the last ones have found. */
int move(struct world *w, const char *verb, const char *svc, unsigned target);
struct world *checked(const char *conf, const char *missing_on_n2);
/* Ends the checks that run, and those that follow from them. */
void answer_all(struct world *w, const char *missing_on_n2);
void check_again(struct world *w, const char *missing_on_n2);
const Hawser__RgOutlook *outlook(struct world *w, unsigned node);

#endif
