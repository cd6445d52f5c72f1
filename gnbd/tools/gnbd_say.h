/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How the gnbd tools talk to their user: the same words and places as ever. */
#ifndef GNBD_SAY_H
#define GNBD_SAY_H

#include <stdbool.h>
#include <stdint.h>

#include "clu_buf.h"

extern const char *gnbd_program; /* set it first */
extern bool gnbd_quiet, gnbd_verbose;
extern struct clu_buf *gnbd_errors; /* if set, errors are appended to it instead of printed */

void gnbd_print(const char *fmt, ...) __attribute__((format(printf, 1, 2))); /* "PROGRAM: text", not with -q */
void gnbd_detail(const char *fmt, ...) __attribute__((format(printf, 1, 2))); /* the same, only with -v */
void gnbd_error(const char *fmt, ...) __attribute__((format(printf, 1, 2))); /* "PROGRAM: ERROR text" */

/* The options of every gnbd tool: -q, -v, -h, -V, and what is none. -1: go on; else this is the exit code. */
int gnbd_usual_option(int c, void (*usage)(void));

/* One action for each call: remembers its letter. False, and all is said: there was another one. */
bool gnbd_action(char *action, char letter);
bool gnbd_number(const char *text, uint32_t min, uint32_t max, uint32_t *ret); /* false, and said: it is none */

#endif
