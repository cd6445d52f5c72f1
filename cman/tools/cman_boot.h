/* SPDX-License-Identifier: GPL-2.0-or-later */
/* At a boot the name service and further interfaces may come late, and nobody is there to repeat a failed join. */
#ifndef CMAN_BOOT_H
#define CMAN_BOOT_H

/* During systemd's boot, waits until all nodes' names resolve and one node is this machine. node_name: -n, or NULL. */
void cman_boot_await_names(const char *node_name);

#endif
