/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* For programs without an event loop: runs another program, and waits for its output. */
#ifndef CLU_CAPTURE_H
#define CLU_CAPTURE_H

#include "clu_buf.h"

/*
 * argv[0] is a path. Appends standard output to out, and standard error to err unless that is NULL. Returns the exit code
 * (127: it could not be run), -ETIMEDOUT, -EINTR (a signal ended it), -EFBIG (it wrote more than 16 MiB), or another negative
 * errno. After an error the output is incomplete. The deadline is an alarm, which the program must not use.
 */
int clu_capture(const char *const *argv, unsigned deadline_s, struct clu_buf *out, struct clu_buf *err);

/* For people: why the last call of this thread has returned that negative code. */
const char *clu_capture_why(int code);

struct clu_capture_input {
	const void *data;
	size_t len;
};

#define CLU_CAPTURE_SECOND "/dev/fd/3"

/* The same; in[0] is its standard input, and it finds in[1] under the path CLU_CAPTURE_SECOND. Neither is ever on a disk. */
int clu_capture_with_input(const char *const *argv, const struct clu_capture_input in[2], unsigned deadline_s,
	struct clu_buf *out, struct clu_buf *err);

#endif
