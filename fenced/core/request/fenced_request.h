/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests at the admin socket. */
#ifndef FENCED_REQUEST_H
#define FENCED_REQUEST_H

#include "fenced_exec.h"
#include "fenced_machine.h"

/* fenced_request.c */
void fdom_on_request(struct fdom *d, const struct clu_request *r);
void fdom_client_gone(struct fdom *d, uint64_t client);

/* fenced_dump.c */
void fdom_dump(const void *core, struct clu_buf *ret);

#endif
