/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the core and the daemon's watchers of processes, cgroups and addresses, and its records. */
#ifndef RG_DEVICE_H
#define RG_DEVICE_H

#include "clu_core.h"

/*
 * What rgmanager's device does (rg_pids.c): watch the process whose number stands in the file that is the data, until it
 * ends. The id is the resource's; a file that names no process is passed over. ADDRESS comes unasked (rg_addresses.c):
 * its data are the 4 or 16 bytes of an address that was removed, or has lost its link.
 */
enum rg_device {
	RG_DEVICE_WATCH,
	RG_DEVICE_DIED,
	RG_DEVICE_ADDRESS,
	RG_DEVICE_CGROUP_WATCH, /* the resource runs: DIED comes when a main process in its cgroup ends */
	RG_DEVICE_CGROUP_STOP, /* its agent's stop has ended */
	RG_DEVICE_CGROUP_STOPPED, /* answers a STOP that has a reply_id; the data are a struct rg_cgroup_result */
	RG_DEVICE_LINK_BACK, /* unasked: a link works again; the id is how many ms it was down */
	RG_DEVICE_DOCUMENT, /* the data are the record that later DEFINED refer to (rg_definition.c) */
	RG_DEVICE_DEFINED, /* record that a service may be active here by that document; the data are its name, with its NUL */
	RG_DEVICE_UNDEFINED, /* remove that record */
	RG_DEVICE_LINKS, /* rg_track.h has these two */
	RG_DEVICE_SURVEY,
	RG_DEVICE_CHANGED, /* unasked: the mounts, addresses or links of this node have changed */
	RG_DEVICE_NO_PROCESS, /* answers a CGROUP_WATCH that expects a process, if the cgroup is empty */
};

struct rg_options;

/* -ENOENT: rgmanager must not start, since this node lacks an agent of a recorded service. Else 0 or -ENOMEM. */
int rg_resume_check(const struct rg_options *opt, const char **ret_service, struct clu_buf *ret_lack);

#define RG_CGROUP_NAME_MAX 200

/* The data of CGROUP_WATCH and CGROUP_STOP. */
struct rg_cgroup_request {
	char name[RG_CGROUP_NAME_MAX]; /* below cgroup_root */
	char pid_file[512]; /* WATCH: names a server that is adopted if the cgroup is empty; "": none */
	bool server; /* WATCH: the resource cannot run without a process */
	bool expects_process; /* WATCH: a start has just ended, and should have left one */
	bool shared; /* STOP: another service still uses the resource, and its processes are left alone */
	uint64_t reply_id; /* STOP: end what is left, and answer with this id; 0: only warn of it */
	uint32_t grace_ms; /* STOP: between SIGTERM and SIGKILL */
};

struct rg_cgroup_result {
	bool empty;
	bool held_server; /* the server is known to have run in the cgroup */
	char why[160]; /* it is not empty */
};

#endif
