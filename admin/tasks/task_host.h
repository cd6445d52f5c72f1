/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What tasks do on this machine. The functions that return int give a negative errno if they fail. */
#ifndef TASK_HOST_H
#define TASK_HOST_H

#include <sys/types.h>

#include "task_base.h"

const char *task_hostname(void);
/* Waits until no other task writes files. The lock ends when the descriptor that it returns is closed. */
int task_lock_files(void);
/* Durably, and with its folder. */
int task_write_file(const char *path, const void *data, size_t len, mode_t mode);
const char *task_file_text(const char *path); /* "" if it cannot be read */

/* Of a service of systemd, without a call to it. */
bool task_unit_runs(const char *service);
bool task_unit_is_enabled(const char *service);

/* For good. -ENOENT: there is no such unprivileged user. */
int task_drop_root(const char *user);

/* Records a change of this machine in syslog. The console puts its audit log here. */
extern void (*task_audit)(const char *action, const char *command, const char *status);

#endif
