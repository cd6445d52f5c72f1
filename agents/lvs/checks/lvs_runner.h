/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks, commands and pauses that block until they end, for programs that do one thing at a time: nanny and fos. */
#ifndef LVS_RUNNER_H
#define LVS_RUNNER_H

#include "clu_child.h"
#include "lvs_check.h"

struct lvs_runner {
	qb_loop_t *loop;
	struct lvs_checks *checks;
	struct clu_children *children;
	int wake_fd;
	int result;
	bool draining;
	char why[512]; /* of the last check or command */
};

/* wake_fd: -1, or a descriptor that ends a check or pause when it can be read. r must not move. 0 or -ENOMEM. */
int lvs_runner_init(struct lvs_runner *r, int wake_fd);
void lvs_runner_done(struct lvs_runner *r);

/* 0: passed; -EIO: failed; -EINTR: ended by wake_fd. */
int lvs_runner_check(struct lvs_runner *r, const struct lvs_check_spec *spec, const struct lvs_addr *addr, uint16_t port);
/* 0: exit code 0; -ETIMEDOUT: ended at its deadline; -EIO: any other end. */
int lvs_runner_command(struct lvs_runner *r, const struct clu_run *run);
/* 0, or -EINTR: ended by wake_fd. */
int lvs_runner_pause(struct lvs_runner *r, uint64_t ms);

#endif
