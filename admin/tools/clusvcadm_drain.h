/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusvcadm --drain and --undrain: a node that takes no services. */
#ifndef CLUSVCADM_DRAIN_H
#define CLUSVCADM_DRAIN_H

#include <stdbool.h>

struct clusvcadm_opt {
	bool by_domain, dry, json, wait;
};

/* Asks for it and prints what becomes of the services; returns the exit code. */
int clusvcadm_drain(const char *node, bool on, const struct clusvcadm_opt *opt);

#endif
