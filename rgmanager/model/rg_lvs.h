/* SPDX-License-Identifier: GPL-2.0-or-later */
/* <router>, <virtual> and <server> below <lvs> are no resources: they become the agent's parameter "config". */
#ifndef RG_LVS_H
#define RG_LVS_H

#include "clu_conf.h"

bool rg_lvs_is_part(const struct clu_node *n); /* also the <track> of a service */
/* Appends the parts of this resource in the inline form of lvs.cf. Nothing for another resource, or without parts. */
void rg_lvs_config(const struct clu_node *resource, struct clu_buf *ret);

#endif
