/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Where things live (doc/architecture.md section 6). Each place has a compiled-in
 * default that follows --prefix and an environment variable that overrides it,
 * so that several nodes can run on one machine.
 */
#ifndef CLU_PATH_H
#define CLU_PATH_H

enum clu_path {
	CLU_PATH_CONF,		/* HAWSER_CONF        /etc/cluster/cluster.conf */
	CLU_PATH_KEYS,		/* HAWSER_KEY_DIR     /etc/cluster/keys */
	CLU_PATH_RUN,		/* HAWSER_RUN_DIR     /run/hawser */
	CLU_PATH_STATE,		/* HAWSER_STATE_DIR   /var/lib/hawser */
	CLU_PATH_LOG,		/* HAWSER_LOG_DIR     /var/log/cluster */
	CLU_PATH_LIBEXEC,	/* HAWSER_LIBEXEC_DIR LIBEXECDIR/hawser */
	CLU_PATH_DATA,		/* HAWSER_DATA_DIR    DATADIR/hawser (schema) */
	CLU_NPATHS
};

/* The directory or file, never NULL; static storage. */
const char *clu_path(enum clu_path which);

/*
 * Finds an agent as doc/architecture.md section 6 orders: a path as given; our own
 * folder (kind "fence" or "resource"); then /usr/sbin (fence) or
 * /usr/share/cluster (resource), then for resource "ocf:PROVIDER:NAME" below
 * /usr/lib/ocf/resource.d ("ocf:hawser:NAME": in our own folder). prefer: colon-separated directories searched first,
 * or NULL. 0 and the path in ret (size bytes), or -ENOENT / -ENAMETOOLONG.
 */
int clu_path_agent(const char *kind, const char *name, const char *prefer, char *ret, unsigned size);

/* Agents that show that a package is installed. Distributions leave other agents out of these packages. */
#define CLU_AGENT_OF_RESOURCE_AGENTS "ocf:heartbeat:Dummy"
/* Where each fence agent has a package, fence-agents brings them all. These two drive switches of different makers. */
#define CLU_AGENT_OF_FENCE_AGENTS "/usr/sbin/fence_wti"
#define CLU_OTHER_AGENT_OF_FENCE_AGENTS "/usr/sbin/fence_eps"

/* The package to advise for a missing agent of that kind. NULL: it is installed, so it lacks the agent. */
const char *clu_path_agent_package(const char *kind, const char *name);

/* How many files a folder below CLU_PATH_RUN has. One that cannot be read counts as one file. */
unsigned clu_path_count_in_run(const char *folder);

/* Creates a directory and its parents (0755, or 0700 when secret). 0 or negative errno. */
int clu_path_mkdirs(const char *dir, int secret);

#endif
