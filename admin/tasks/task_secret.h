/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Random tokens, digests and certificates. The functions that return int give 0 or a negative errno. */
#ifndef TASK_SECRET_H
#define TASK_SECRET_H

#include <stdbool.h>

#include "clu_buf.h"

#define TASK_SECRET_SIZE 65 /* 256 bits in hexadecimal, and a NUL */

int task_random(char ret[TASK_SECRET_SIZE]);
bool task_digest(const void *data, size_t len, char ret[TASK_SECRET_SIZE]); /* SHA-256 */
/* Appends a new self-signed certificate and its key, as PEM. */
int task_certificate(struct clu_buf *ret);

#endif
