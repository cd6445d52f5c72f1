/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fos's two files: lvs.cf, and the state file RUN/fos.started, which exists from before a start until a stop has succeeded.
 * The state file holds one line "#HOST ADDRESS" for each host name, one line "#DEVICE IFINDEX" for each service, an empty line,
 * and lvs.cf as it was at the start. So a stop depends neither on later edits, nor on a name server, nor on a device's name.
 * The first lines are comments because the console reads the file as an lvs.cf. Release 1.0 writes no "#" and no devices.
 *
 * The functions return 0, or negative errno with a line in why.
 */
#ifndef FOS_FILE_H
#define FOS_FILE_H

#include <limits.h>

#include "lvs_conf.h"

struct fos_file {
	struct lvs_conf *conf; /* after fos_conf_select(), with every address known */
	struct clu_buf state; /* as the state file would hold it */
	int ifindex[LVS_MAX_VIRTUALS]; /* of each service's device, set by fos_state_load(); 0: unknown */
};

void fos_file_done(struct fos_file *f);
/* RUN/NAME; returns ret. */
const char *fos_run_path(const char *name, char ret[PATH_MAX]);
const char *fos_state_path(char ret[PATH_MAX]);

int fos_file_load(const char *file, struct fos_file *ret, struct clu_buf *why);
/* ret->conf is NULL when there is no state file. */
int fos_state_load(struct fos_file *ret, struct clu_buf *why);
int fos_state_write(const struct fos_file *f, struct clu_buf *why);
int fos_state_remove(struct clu_buf *why);

#endif
