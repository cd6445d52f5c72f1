/* SPDX-License-Identifier: GPL-2.0-or-later */
/* heartbeat_key: messages between routers end with an HMAC-SHA256 of all that precedes it. */
#ifndef LVS_KEY_H
#define LVS_KEY_H

#include <stdbool.h>
#include <sys/types.h>

#include "clu_buf.h"

#define LVS_MAC_BYTES 32

struct lvs_key {
	bool set;
	unsigned char bytes[LVS_MAC_BYTES];
};

/* file: "" = no key. 0, or negative errno with a sentence in why. */
int lvs_key_load(const char *file, struct lvs_key *ret, struct clu_buf *why);
/* Appends the MAC; nothing without a key. */
void lvs_key_sign(const struct lvs_key *key, struct clu_buf *message);
/* The length of the message without its MAC, or -EBADMSG. Without a key: len. */
ssize_t lvs_key_verify(const struct lvs_key *key, const void *message, size_t len);

#endif
