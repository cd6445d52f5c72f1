/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts, checks and stops failover services on this machine. An exit code alone is never taken for success.
 * The functions return 0, or negative errno with lines in `why`.
 */
#ifndef FOS_SERVICES_H
#define FOS_SERVICES_H

#include "fos_file.h"
#include "lvs_runner.h"

#define FOS_PATIENCE 3 /* a service may take so many times its timeout to appear or to go */

struct fos {
	struct lvs_runner runner;
	struct lvsd_addrs *addrs;
	struct hwip *hwip;
	struct clu_buf why;
};

/* runs_commands: what the commands leave running gets a standard output for life. Call fos_done() also after an error. */
int fos_init(struct fos *f, bool runs_commands);
void fos_done(struct fos *f);

/*
 * Stops what has changed or failed among `started` (its conf may be NULL), then starts what does not run.
 * reload: a service that still listens has not failed, since one missed check proves too little.
 */
int fos_ensure(struct fos *f, const struct fos_file *started, const struct fos_file *wanted, bool reload);
/* After a failure the addresses stay, so that the partner refuses to start. started: by fos, so stop_cmd must succeed. */
int fos_stop(struct fos *f, const struct fos_file *file, bool started);
int fos_check(struct fos *f, const struct lvs_conf *conf);
/* -EBUSY: one of the services runs here. */
int fos_check_stopped(struct fos *f, const struct lvs_conf *conf);
int fos_announce(struct fos *f, const struct lvs_conf *conf);

#endif
