/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dlm_tool grow: a logical volume and its GFS2, on all nodes. GFS2 withdraws on a node that has the volume's old size. */
#ifndef DLM_GROW_TOOL_H
#define DLM_GROW_TOOL_H

/* size: as for lvextend -L, or -l if it has a percent sign; NULL: the volume is extended already. Returns the exit code. */
int dlm_grow(const char *volume, const char *size);

#endif
