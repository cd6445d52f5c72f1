/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings of cluster.conf, for all layers. */
#ifndef FENCED_CONFIG_H
#define FENCED_CONFIG_H

#include "fenced_member.h"

void fdom_on_config(struct fdom *d, const struct clu_config *c);

#endif
