/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What this machine holds that needs fencing. Whatever cannot be read counts as held. */
#ifndef FENCED_HOLDINGS_H
#define FENCED_HOLDINGS_H

#include "fenced_options.h"

/* Appends a line for each cluster mount and each lock space of the kernel to the empty `why`. */
bool fenced_kernel_has_locks(struct clu_buf *why);
/* The services that may be active here, by rgmanager's records, which outlive it. */
uint32_t fenced_count_services(void);

/* For the members of struct fdom_options with these names. */
bool fenced_abandoned(void);
bool fenced_storage_busy(void *ctx);
unsigned fenced_holdings(void *ctx);

#endif
