/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the files of lvsd only. */
#ifndef LVSD_H
#define LVSD_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "clu_buf.h"

#define LVSD_DEFAULT_CONF "/etc/sysconfig/ha/lvs.cf"
#define LVSD_DEFAULT_NAME "lvs"

/* Exit codes; frozen, see lvsd.8. */
enum lvsd_exit {
	LVSD_OK = 0,
	LVSD_FAILED = 1,
	LVSD_USAGE = 2,
	LVSD_NOT_RUNNING = 3
};

struct lvsd_opts {
	const char *conf_file; /* absolute */
	const char *name; /* of the instance */
	const char *director; /* "auto", "ipvs", "nft" */
	const char *pidfile;
	bool is_inline;
	bool no_restore; /* a removed address stays away: rgmanager knows whether the service is frozen */
	bool to_stderr; /* log there too */
	bool debug;
	bool after_takeover; /* what is on record comes from the standby process, not from a killed lvsd */
};

/*
 * Loads and checks the file as a start would, without touching anything. Errors
 * and warnings are appended. 0 or negative errno. *ret: free with lvs_conf_free().
 */
struct lvs_conf;
int lvsd_load(const struct lvsd_opts *o, struct lvs_conf **ret, struct clu_buf *errs, struct clu_buf *warns);

/* Of the file's content. One that cannot be read counts as empty. */
uint64_t lvsd_file_digest(const char *file);

/* Looks up the host names, for at most LVSD_TEST_NAMES_MS; a warning for each that has no address. */
#define LVSD_TEST_NAMES_MS 2000
void lvsd_test_names(const struct lvsd_opts *o, struct lvs_conf *conf, struct clu_buf *warns);

/* Runs the daemon on the shell. lock_fd: the locked pid file. Returns an exit code; errors of the start are on stderr. */
int lvsd_run(const struct lvsd_opts *o, int lock_fd, bool foreground);

/* Takes away what an lvsd that was killed has left. 0 or negative errno with why. */
int lvsd_clean(const struct lvsd_opts *o, struct clu_buf *why);

/* lvsd_peers_settings() of the options' file, or with by_cluster of the resource in cluster.conf if there is one. */
int lvsd_standby_settings(const struct lvsd_opts *o, bool by_cluster, json_t **ret, struct clu_buf *why);
/*
 * Starts the standby process, unless one runs. settings: lvsd_peers_settings(), or NULL. stopped_here: the router has just
 * stopped on this machine. 0 or negative errno with why.
 */
int lvsd_standby(const struct lvsd_opts *o, json_t *settings, bool stopped_here, struct clu_buf *why);
/* Ends the standby process. Whether one ran. */
bool lvsd_standby_end(const char *name);

/* Under rgmanager: starts the process that reports this node's fitness, unless one runs. */
int lvsd_fitness_start(const char *name, struct clu_buf *why);
/* Does rgmanager take its reports, and so judge a lost link? Appends what it finds wrong with this node. */
bool lvsd_fitness_is_judged(const char *name, struct clu_buf *ret_fault);
/* Has that process heard the router serve on another node within LVSD_HANDOVER_MS? */
bool lvsd_fitness_saw_router(const char *name);

#endif
