/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ends a start whose agent polls for a server that has exited (clu_res_start_polls()). Such an agent relies on the cluster
 * manager's deadline, which is minutes long so that a database can recover.
 *
 * The start is ended on two proofs: the agent was found sleeping several times, without any other process, and its monitor
 * then answers "not running". A slow server has a process. If systemd runs that process, the monitor knows of it.
 */
#ifndef RG_START_WATCH_H
#define RG_START_WATCH_H

#include <stdbool.h>
#include <sys/types.h>

/*
 * The caller is a subreaper, and `agent` is its child that runs `path`.
 * true: the caller can wait for the agent. false: the agent was killed, and the reason is on stderr.
 */
bool rg_start_watch(pid_t agent, const char *path);

#endif
