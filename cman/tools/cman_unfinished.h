/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A membership that corosync does not finish (cman_links.h), for people. */
#ifndef CMAN_UNFINISHED_H
#define CMAN_UNFINISHED_H

#include <stdbool.h>

#include "clu_buf.h"

struct clu_conf;

/*
 * Appends a line that says so, and one for each pair of nodes that do not hear each other; or only the latter,
 * for nodes with another key. False: all is well, or nothing is known.
 * conf: the document in force; NULL: it is asked for. thorough: the others are also asked where this
 * node alone cannot tell, since whom it does not hear may just be off; that takes half a second then.
 */
bool cman_unfinished(const struct clu_conf *conf, bool thorough, struct clu_buf *lines);

#endif
