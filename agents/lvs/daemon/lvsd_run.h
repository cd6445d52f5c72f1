/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The traces of a running lvsd below the run directory: a locked pid file, the
 * socket's name, and a record of what it put into the kernel, by which a later
 * process cleans up after one that was killed.
 */
#ifndef LVSD_RUN_H
#define LVSD_RUN_H

#include <jansson.h>
#include <limits.h>
#include <sys/types.h>

#include "lvs_table.h"

#define LVSD_STOP_MS 10000	/* an lvsd that does not end on SIGTERM within this is killed */

enum lvsd_file { LVSD_PID, LVSD_STATE, LVSD_SOCKET, LVSD_WATCH, LVSD_STANDBY, LVSD_SERVERS, LVSD_CONNECTIONS,
	LVSD_MONITOR, LVSD_FITNESS, LVSD_WAKE, LVSD_REQUEST, LVSD_SEEN, LVSD_SURVEY };

/* RUN/lvsd-NAME.pid and so on. 0 or -ENAMETOOLONG. */
int lvsd_run_path(const char *name, enum lvsd_file which, char ret[PATH_MAX]);

/*
 * Takes the lock of this instance; it is held by the returned descriptor, and
 * by children that inherit it. -EWOULDBLOCK: an lvsd of this name runs (its pid
 * in *ret_pid if known, else 0).
 */
int lvsd_run_lock(const char *pidfile, pid_t *ret_pid);
/* The pid in the open file; 0: none. */
pid_t lvsd_run_read_pid(int fd);
/* Writes the pid into the locked file. */
int lvsd_run_write_pid(int fd, pid_t pid);
/* The pid of the lvsd that holds the lock; -ESRCH: none runs. */
pid_t lvsd_run_holder(const char *pidfile);

/*
 * Ends a running lvsd (SIGTERM, after LVSD_STOP_MS SIGKILL) and waits for its end
 * on a pidfd. 1: ended in order; 2: had to be killed; 0: none ran; negative errno.
 */
int lvsd_run_stop(const char *pidfile, unsigned wait_ms);

/* Ends it by SIGKILL, so that its table and addresses stay for the next lvsd. 0 or negative errno. */
int lvsd_run_kill(const char *pidfile);

/* These files last until the machine restarts. 0 or negative errno. ret_age_ms may be NULL. */
int lvsd_file_write(const char *name, enum lvsd_file which, const struct clu_buf *content);
int lvsd_file_read(const char *name, enum lvsd_file which, size_t max, struct clu_buf *ret, uint64_t *ret_age_ms);
bool lvsd_file_exists(const char *name, enum lvsd_file which);
void lvsd_file_remove(const char *name, enum lvsd_file which);

/* The names of the other routers that have a record on this node, as a new array. */
json_t *lvsd_run_others(const char *name);

/* What an lvsd has put into the kernel. */
struct lvsd_record {
	char director[16];
	struct lvs_table services;	/* identities */
	json_t *addresses;
	bool marks;
	json_t *sync;			/* lvsd_peers_settings(), or NULL */
};

int lvsd_state_write(const char *name, const struct lvsd_record *rec);
/* -ENOENT: nothing to clean up. *ret is empty after an error. */
int lvsd_state_read(const char *name, struct lvsd_record *ret);
void lvsd_record_done(struct lvsd_record *rec);

#endif
