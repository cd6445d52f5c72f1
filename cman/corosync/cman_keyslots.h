/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Control of the two key slots of knet in a running corosync. cman_keyslots_preload.c is the server inside corosync.
 * A request is one datagram with a command. The answer is one line:
 *
 *   ok NEWEST SENDING PENDING ARMED   the fields of struct cmand_keys (cmand_keys.h), in hexadecimal
 *   error TEXT
 *
 * A running corosync keeps its library through an upgrade of the package, so later releases must keep this protocol.
 */
#ifndef CMAN_KEYSLOTS_H
#define CMAN_KEYSLOTS_H

#include <stdbool.h>

#define CMAN_KEYSLOTS_LIBRARY "cman_keyslots.so"
#define CMAN_KEYSLOTS_SOCKET "corosync-keys.sock" /* in the run folder */
#define CMAN_KEYSLOTS_ENV "HAWSER_KEYSLOTS_SOCKET" /* its path, in corosync's environment */
#define CMAN_KEYSLOTS_LINE 128
#define CMAN_KEYSLOTS_OK "ok "

#define CMAN_KEYSLOTS_ARM "arm" /* a reload with a new key will only load it */
#define CMAN_KEYSLOTS_DISARM "disarm" /* it will also switch to it and drop the old one, as corosync does alone */
#define CMAN_KEYSLOTS_SWITCH "switch" /* send with the newest key */
#define CMAN_KEYSLOTS_DROP "drop" /* ... and accept no other */

struct clu_buf;

/*
 * Sends a command. ret gets the fields of the answer, or "" if this corosync runs without the library or without encryption.
 * 0, or a negative errno with a line in errs.
 */
int cman_keyslots_call(const char *command, char ret[CMAN_KEYSLOTS_LINE], struct clu_buf *errs);

/* The fields of an answer say that two keys are loaded. */
bool cman_keyslots_is_pending(const char *fields);

/* false: the running corosync is certain to lack the library, and a sentence is appended. */
bool cman_keyslots_is_loaded(struct clu_buf *why);

#endif
