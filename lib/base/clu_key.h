/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The cluster's key: where it is, and the keys that are derived from it. Only corosync uses the key itself. */
#ifndef CLU_KEY_H
#define CLU_KEY_H

#include <stdint.h>

#include "clu_conf.h"

#define CLU_KEY_MIN 128u /* corosync's limits for the file */
#define CLU_KEY_MAX 4096u
#define CLU_KEY_DERIVED_BYTES 32u

/* The file that conf names (clu_conf_keyfile); the default one if it names none, or if conf is NULL. */
void clu_key_path(const struct clu_conf *conf, char *ret, size_t size);

/* HMAC-SHA256 of `purpose` under the key in the file. 0, or a negative errno with the reason in why. */
int clu_key_derive(const char *path, const void *purpose, size_t len, uint8_t ret[CLU_KEY_DERIVED_BYTES], struct clu_buf *why);

#endif
