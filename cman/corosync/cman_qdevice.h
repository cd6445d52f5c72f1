/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The process corosync-qdevice of this node. It takes its settings from the running corosync, and ends with it. */
#ifndef CMAN_QDEVICE_H
#define CMAN_QDEVICE_H

#include "clu_buf.h"

/* Starts it unless it runs, and returns when it has ended, with the reason in errs. -EAGAIN: corosync has no such device. */
int cman_qdevice_keep(struct clu_buf *errs);

/* Ends it, and waits for that. 0, or negative errno with the reason in errs. */
int cman_qdevice_stop(struct clu_buf *errs);

#endif
