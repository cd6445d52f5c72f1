/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The element <track> of cluster.conf. */
#ifndef CLU_TRACK_CONF_H
#define CLU_TRACK_CONF_H

#include "clu_conf.h"
#include "clu_track.h"

/* NULL, or why the track cannot be used. A faulty number, which the schema reports, gets its default. */
const char *clu_track_read(const struct clu_node *n, struct clu_track_spec *ret);

#endif
