/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Questions to a running lvsd over a local stream socket (mode 0600: root).
 * The client sends one line; the daemon acknowledges it with a blank, answers one JSON object and closes. The line
 * is the name of a request, or a JSON object with that name as "request":
 *
 *   status         the model of lvsd_report.h
 *   verify         ok, why
 *   announce       ok
 *   file           file, inline
 *   reload         ok, why, warnings, pending: while host names are looked up, ask reload-state
 *   dry-run        with file, inline: ok, why, warnings, changes
 *   set            with server and virtual, mode, weight: ok, why
 *
 * An unknown request is answered with "error".
 *
 * The shell's admin socket "hawser-lvsd-NAME" (clu_client.h) takes the same requests as JSON objects: status from viewers,
 * set from operators, all from administrators. Its subscribers get {"changed":true}.
 */
#ifndef LVSD_STATUS_H
#define LVSD_STATUS_H

#include <jansson.h>
#include <qb/qbloop.h>
#include <stdio.h>

#include "clu_buf.h"

#define LVSD_REQUEST_MAX 8192
#define LVSD_CLIENT_MS 2000
#define LVSD_CHANGE_MS 15000 /* for a request that changes the table */

struct lvsd_server;

/* answer: appends the JSON text for the request. 0 or negative errno with why. */
int lvsd_server_new(qb_loop_t *loop, const char *path, void (*answer)(void *ctx, const char *request, struct clu_buf *ret),
	void *ctx, struct lvsd_server **ret, struct clu_buf *why);
struct lvsd_server *lvsd_server_free(struct lvsd_server *s); /* removes the socket; accepts NULL, returns NULL */

/*
 * Asks the router of this name. It has limit_ms, and from its acknowledgement on LVSD_CHANGE_MS: reading a large table takes
 * long on a busy machine. *ret: a new reference. -ECONNREFUSED:
 * none runs; -ETIMEDOUT: it does not answer; -EPROTONOSUPPORT: it is too old; -EACCES; -EBADMSG.
 */
int lvsd_ask(const char *name, const char *request, unsigned limit_ms, json_t **ret);
/* The same with a request that is an object; the reference is taken over. */
int lvsd_ask_json(const char *name, json_t *request, unsigned limit_ms, json_t **ret);
/* Prints why asking failed. Returns the exit code. */
int lvsd_ask_failed(const char *program, const char *name, int error, unsigned limit_ms);

/* The answer to "status" for people. */
void lvsd_status_print(FILE *f, const json_t *status);

#endif
