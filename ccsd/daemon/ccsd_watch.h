/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives ccsd's core the content of cluster.conf, as a DEVICE event, after someone has written the file. */
#ifndef CCSD_WATCH_H
#define CCSD_WATCH_H

#include "clu_shell.h"

/* NULL: out of memory. */
struct ccsd_watch *ccsd_watch_open(struct clu_shell *s, void *loop);
void ccsd_watch_close(struct ccsd_watch *w);

#endif
