/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusvcadm: one operation of rgmanager from the request to its end. */
#ifndef CLUSVCADM_RUN_H
#define CLUSVCADM_RUN_H

#include "clu_client.h"
#include "rgmanager.pb-c.h"

/*
 * Sends the request and asks for its end until there is one. Each call is
 * bounded, so a daemon that stops answering is noticed,
 * however long the operation itself may take. looks: give up after so many
 * questions for the end, a second each; the last answer is not `done` then.
 * The write of a state file is always waited for.
 */
int clusvcadm_run(struct clu_client *c, Hawser__RgRequest *q, unsigned looks, Hawser__RgAnswer **ret);
#define CLUSVCADM_TO_THE_END UINT32_MAX
/* Why a call has failed, on the standard error output. */
void clusvcadm_explain(int r);

#endif
