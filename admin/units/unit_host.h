/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All that the helpers of the systemd units ask of the machine, and do to it. The unit test has a machine of its own. */
#ifndef UNIT_HOST_H
#define UNIT_HOST_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "dlm.pb-c.h"

#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define UNIT_MAX_WORDS 256 /* of a command */
#define UNIT_OWN_LIMIT 0 /* as a deadline: the program has one, or systemd has one for its job */
#define UNIT_ASK_S 120 /* for a question, on a machine that shuts down under load */

void unit_host_init(void);

/* Runs a program of the system's or Hawser's folders, with our standard output. true: it has ended with 0. */
bool unit_run(unsigned deadline_s, const char *const *argv);
/* The same without a deadline, for the program at that path. Its exit code, or -1. quiet: it prints nothing. */
int unit_exit_code(const char *const *argv, bool quiet);
bool unit_exec(const char *const *argv); /* in place of this process; returns only false */
/* Its output without the last newline, also after a failure; valid until the next call. ret_ok may be NULL. */
char *unit_output(unsigned deadline_s, const char *const *argv, bool *ret_ok);
/* The names in a folder, a line each; valid until the next call. */
char *unit_folder(const char *path);

pid_t unit_daemon_pid(const char *daemon); /* 0: it does not run. A corosync counts only if cman_tool has started it. */
void unit_await_end(const char *daemon); /* returns when nobody holds the lock of its pid file */
void unit_signal(pid_t pid, int signal);
/* Sends the signal to each process in the cgroup and below it. false: there is none. */
bool unit_signal_cgroup(const char *path, int signal);
/* dlmd's lock spaces, valid until the next call. NULL: it does not answer. */
const Hawser__DlmAnswer *unit_lock_spaces(void);

uint64_t unit_now_ms(void);
void unit_sleep(unsigned ms);

#endif
