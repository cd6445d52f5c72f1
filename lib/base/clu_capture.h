/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* For programs without an event loop: runs another program, and waits for its output. */
#ifndef CLU_CAPTURE_H
#define CLU_CAPTURE_H

#include "clu_buf.h"

/*
 * argv[0] is a path. Appends standard output to out, and standard error to err unless that is NULL. Returns the exit code
 * (127: it could not be run), -ETIMEDOUT, or another negative errno. The deadline is an alarm, which the program must not use.
 */
int clu_capture(const char *const *argv, unsigned deadline_s, struct clu_buf *out, struct clu_buf *err);

#endif
