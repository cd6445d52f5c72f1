/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For hawser-preflight: does or would a mount hide files that another service of this node reads? */
#ifndef PREFLIGHT_READERS_H
#define PREFLIGHT_READERS_H

#include "clu_preflight.h"

int preflight_add_running(const char *service); /* 0 or -ENOMEM */
/* name: the mount point as cluster.conf has it. real: without links. A mount on it is not touched. */
enum clu_answer preflight_unread_folder(const char *name, const char *real, bool mounted, char detail[CLU_PREFLIGHT_DETAIL_MAX]);

#endif
