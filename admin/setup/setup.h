/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes a cluster of empty machines, or adds one. hawser(8) and the console share these steps, and take each other's codes.
 *
 * A machine changes only with its administrator's consent. That is a code, NAME:PORT:FINGERPRINT:TOKEN, which the machine makes
 * and the administrator carries to the sender. The token admits the sender. The fingerprint proves the receiver before a byte
 * is sent. A machine takes keys and cluster.conf only while it has never been in a cluster, so its start uses the code up.
 */
#ifndef SETUP_H
#define SETUP_H

#include "task_base.h"

#define SETUP_PATH "/peer/join"
#define SETUP_PIN_DIGITS 32 /* the first half of the certificate's SHA-256 */
#define SETUP_CODE_PATTERN "^[^:]+:[0-9]{1,5}:[0-9A-F]{32}:[0-9a-f]{64}$"

/* ---- setup_plan.c ---- */

/*
 * "xml" with the "machines" added; without "xml", a new cluster of this "name", and perhaps with an "arbiter".
 * A machine has a "name", and may have "fence" (task_fence.h) and "options" for that. One that the file has stays as it is.
 * The result has the text in "xml", and "changed".
 */
json_t *setup_describe(const json_t *request);
json_t *setup_add_node(const char *xml, const char *name, const char *nodeid); /* only the node and the votes */
json_t *setup_validate(const char *xml); /* the validator's JSON */

/* ---- setup_node.c ---- */

const char *setup_obstacle(void); /* why this machine cannot be set up, or NULL */
bool setup_is_peer_step(const char *step);
/* Takes the "step" on this machine: probe, names, create, receive, check, fence or start. */
json_t *setup_take(const json_t *request);

/* ---- setup_files.c ---- */

/* The request "receive", with this cluster.conf and this machine's keys. */
json_t *setup_parcel(const void *conf, size_t len);
json_t *setup_receive(const json_t *parcel);
json_t *setup_create(const json_t *request); /* writes "xml", and makes a key */
/* False for a file of somebody else, and for one that was edited since the set-up wrote it. */
bool setup_may_replace(const char *path);
json_t *setup_forget_files(void);

/* ---- setup_call.c ---- */

struct setup_peer {
	const char *node, *code;
	const char *user; /* whose rights the process has that reads from the network */
	unsigned deadline_s;
};

json_t *setup_call(const struct setup_peer *peer, const char *path, const json_t *request);

/* ---- setup_listen.c ---- */

/* Opens the port, and makes a "code". An earlier code of this machine ends. */
json_t *setup_listen(const char *node, unsigned port);
/* Takes the steps that the code's holder asks for, and reports each. True: the last one is done. False: the code has expired. */
bool setup_serve(unsigned seconds, json_t *(*take)(const json_t *request), const char *last_step,
	void (*report)(const char *step, const json_t *result));

#endif
