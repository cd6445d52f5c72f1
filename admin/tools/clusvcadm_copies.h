/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusvcadm: what a command on a replicated service tells of its copies, and waits for. None of it changes the command's result.
 * `letter` is the command's option.
 */
#ifndef CLUSVCADM_COPIES_H
#define CLUSVCADM_COPIES_H

#include <stdint.h>

/* Returns the node of the primary; 0: there is none. */
uint32_t clusvcadm_copies_before(char letter, const char *svc);
/* After a success. */
void clusvcadm_copies_after(char letter, const char *svc, uint32_t old_primary);

#endif
