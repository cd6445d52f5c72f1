/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the core when this node's mounts change (RG_DEVICE_CHANGED). */
#ifndef RG_MOUNTS_H
#define RG_MOUNTS_H

struct clu_shell;

/* A failure is logged. */
void rg_mounts_open(struct clu_shell *s, void *loop);
void rg_mounts_close(void);

#endif
