/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells ccsd's core whether rgmanager has left services running on this node. fenced reports that too, but only within its
 * domain. ccsd is the one daemon that a cluster waits for on each node before it starts services.
 */
#ifndef CCSD_UNMANAGED_H
#define CCSD_UNMANAGED_H

#include <qb/qbloop.h>

#include "clu_shell.h"

struct ccsd_unmanaged {
	struct clu_shell *shell;
	qb_loop_t *loop;
	qb_loop_timer_handle timer;
	bool found;
};

void ccsd_unmanaged_open(struct ccsd_unmanaged *u, struct clu_shell *s, void *loop);
void ccsd_unmanaged_close(struct ccsd_unmanaged *u);

#endif
