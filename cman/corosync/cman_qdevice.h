/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The process corosync-qdevice of this node. It takes its settings from corosync at its start, and ends with corosync.
 *
 * Two members never vote with different arbiters: the process runs only while corosync's map and corosync.conf name the same one.
 * A node ends it before it reports a file with another arbiter as staged, and the maps change only when all members have.
 */
#ifndef CMAN_QDEVICE_H
#define CMAN_QDEVICE_H

#include "clu_buf.h"

/* Starts it unless it runs, and returns when it has ended, with the reason in errs. -EAGAIN: it may not run now. */
int cman_qdevice_keep(struct clu_buf *errs);

/* Ends it, waits for that, and removes its registration. 0, or negative errno with the reason in errs. */
int cman_qdevice_stop(struct clu_buf *errs);

#endif
