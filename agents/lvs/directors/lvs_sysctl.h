/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel's settings that a router needs. Names are paths below /proc/sys. */
#ifndef LVS_SYSCTL_H
#define LVS_SYSCTL_H

#include "lvs_conf.h"

/* The value without its line end. 0 or negative errno. */
int lvs_sysctl_get(const char *name, char *ret, size_t size);
int lvs_sysctl_set(const char *name, const char *value);
/* Turns on forwarding where the configuration needs it. Appends each change to `changed`. 0 or negative errno with why. */
int lvs_sysctl_forwarding(const struct lvs_conf *conf, struct clu_buf *changed, struct clu_buf *why);

#endif
