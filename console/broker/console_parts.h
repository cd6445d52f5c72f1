/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the parts of the state. Each runs in a job (console_job.h). */
#ifndef CONSOLE_PARTS_H
#define CONSOLE_PARTS_H

#include "console_job.h"

/*
 * Each connection costs corosync about 5 ms of its one thread, and a look takes five. So the parts share one look.
 * The broker calls console_look_prepare() before the job, and console_look_keep() after one that succeeded.
 */
int console_look_prepare(void);
struct console_answer console_look(void);
void console_look_keep(void);
struct console_answer console_collect(const char *name); /* as collect_part() */
/* The slowest move of "clustat --history" that began with the last loss of a node, or null. */
struct console_answer console_read_failover(void);

#endif
