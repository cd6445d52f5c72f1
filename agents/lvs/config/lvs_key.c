/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_key.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <string.h>
#include <sys/stat.h>

#include "clu_store.h"

#define KEY_MIN 16
#define KEY_MAX 4096

int lvs_key_load(const char *file, struct lvs_key *ret, struct clu_buf *why)
{
	struct clu_buf text = CLU_BUF_INIT;
	const char *fault = NULL;
	struct stat st;
	int r;

	*ret = (struct lvs_key){ .set = false };
	if (!*file)
		return 0;
	r = clu_store_read(file, KEY_MAX, &text);
	if (r < 0)
		fault = strerror(-r);
	else if (stat(file, &st) < 0 || (st.st_mode & (S_IRWXG | S_IRWXO)))
		fault = "others than its owner may use it";
	else if (text.len < KEY_MIN)
		fault = "it is shorter than 16 bytes";
	else if (gnutls_hash_fast(GNUTLS_DIG_SHA256, text.data, text.len, ret->bytes) < 0)
		fault = "SHA-256 is not available";
	if (text.data)
		explicit_bzero(text.data, text.len);
	clu_buf_free(&text);
	ret->set = !fault;
	if (fault)
		clu_buf_printf(why, "heartbeat_key %s: %s; put the same 16 to 4096 random bytes there on every router, with mode 0600\n",
			file, fault);
	return fault ? -ENOKEY : 0;
}

static bool mac_of(const struct lvs_key *key, const void *data, size_t len, unsigned char ret[LVS_MAC_BYTES])
{
	return gnutls_hmac_fast(GNUTLS_MAC_SHA256, key->bytes, sizeof(key->bytes), data, len, ret) == 0;
}

void lvs_key_sign(const struct lvs_key *key, struct clu_buf *message)
{
	unsigned char mac[LVS_MAC_BYTES];

	if (key->set && mac_of(key, message->data, message->len, mac))
		clu_buf_append(message, mac, sizeof(mac));
}

ssize_t lvs_key_verify(const struct lvs_key *key, const void *message, size_t len)
{
	unsigned char mac[LVS_MAC_BYTES];

	if (!key->set)
		return (ssize_t)len;
	if (len < sizeof(mac) || !mac_of(key, message, len - sizeof(mac), mac) ||
		gnutls_memcmp(mac, (const char *)message + len - sizeof(mac), sizeof(mac)))
		return -EBADMSG;
	return (ssize_t)(len - sizeof(mac));
}
