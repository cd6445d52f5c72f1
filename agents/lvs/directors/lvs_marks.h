/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The packet marks of blocks with a fwmark, in table "inet hawser-marks-NAME", for both directors. Packets that have a
 * mark already keep it. Active FTP under NAT gets the virtual address as the source of its data connections.
 */
#ifndef LVS_MARKS_H
#define LVS_MARKS_H

#include "lvs_conf.h"

struct lvs_marks;

/* Touches nothing. NULL: no memory. */
struct lvs_marks *lvs_marks_new(const char *instance);
struct lvs_marks *lvs_marks_free(struct lvs_marks *m); /* touches nothing; accepts NULL, returns NULL */
/* Does this configuration need the table? */
bool lvs_marks_needed(const struct lvs_conf *conf);
/* Makes the table that of conf, also after another program changed it. 0 or negative errno with why. */
int lvs_marks_apply(struct lvs_marks *m, const struct lvs_conf *conf, struct clu_buf *why);
/* Removes the table, whoever made it. */
int lvs_marks_clear(struct lvs_marks *m, struct clu_buf *why);

#endif
