/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Is a daemon of the suite running on this node? Told by its lock file, so also when it hangs. */
#ifndef CLU_RUNNING_H
#define CLU_RUNNING_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

bool clu_running(const char *daemon);
/* It has been started since this node booted: no daemon removes its lock file. */
bool clu_running_ever(const char *daemon);
/* The lock of this name is held while a unit's start waits for other nodes. The later units then wait too. */
#define CLU_START_WAITS "start-waits"
#define CLU_START_WAITS_WHY "the node's start waits for quorum, or for a missing node"
/* A daemon that starts waits so long for corosync's new ring: above any usual wait of a ring for its quorum device. */
#define CLU_START_RING_MS 300000
/* Pacemaker serves on this node's corosync. Whatever ends that corosync, or starts Hawser, then harms its resources. */
bool clu_running_pacemaker(void);
#define CLU_PACEMAKER_ADVICE "see crm_mon; \"hawser takeover\" moves its services to Hawser"

/* The version of cluster.conf that this process, the daemon, has taken over. 0 or a negative errno. */
int clu_running_set_version(const char *daemon, uint64_t version);
uint64_t clu_running_version(const char *daemon); /* 0: it does not run, or has not said */

/* The process is gone, or a zombie: its parent may be slow to reap it, or another of its threads may hang in the kernel. */
bool clu_running_ended(pid_t pid);

/*
 * Did the service manager start this process as a unit's main program, in which PID is left from before? A stop that was
 * refused leaves such a one: it is the unit's daemon still.
 */
bool clu_running_left_in_unit(pid_t pid);

#endif
