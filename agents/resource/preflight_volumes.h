/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether this node could activate a volume group. */
#ifndef PREFLIGHT_VOLUMES_H
#define PREFLIGHT_VOLUMES_H

#include "clu_preflight.h"

/* Answers CLU_Q_VOLUME_GROUP. With CLU_A_UNLISTED, detail names the disk. */
enum clu_answer preflight_volume_group(const char *const *arguments, char detail[CLU_PREFLIGHT_DETAIL_MAX]);

#endif
