/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "clu_key.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdio.h>
#include <string.h>

#include "clu_path.h"
#include "clu_store.h"

static const char no_key[] = "make it on one node with 'cman_tool keygen', and copy it to the others";

void clu_key_path(const struct clu_conf *conf, char *ret, size_t size)
{
	const char *named = conf ? clu_conf_keyfile(conf, NULL) : NULL;

	if (named)
		snprintf(ret, size, "%s", named);
	else
		snprintf(ret, size, "%s/corosync.key", clu_path(CLU_PATH_KEYS));
}

int clu_key_derive(const char *path, const void *purpose, size_t len, uint8_t ret[CLU_KEY_DERIVED_BYTES], struct clu_buf *why)
{
	struct clu_buf key = CLU_BUF_INIT;
	int r = clu_store_read(path, CLU_KEY_MAX, &key);

	if (r == -EFBIG) {
		clu_buf_printf(why, "the cluster's key %s has more than %u bytes; make a new one", path, CLU_KEY_MAX);
	} else if (r < 0) {
		clu_buf_printf(why, "the cluster's key %s cannot be read (%s); %s", path, strerror(-r),
			r == -ENOENT ? no_key : "run this as root");
	} else if (key.len < CLU_KEY_MIN) {
		clu_buf_printf(why, "the cluster's key %s has less than %u bytes; make a new one", path, CLU_KEY_MIN);
		r = -EINVAL;
	} else if (gnutls_hmac_fast(GNUTLS_MAC_SHA256, key.data, key.len, purpose, len, ret) < 0) {
		clu_buf_str(why, "out of memory");
		r = -ENOMEM;
	}
	if (key.data)
		explicit_bzero(key.data, key.cap);
	clu_buf_free(&key);
	return r;
}
