/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "gnbd_key.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <string.h>

#include "clu_key.h"
#include "clu_store.h"

#define PSK_FILE_MAX (1024u * 1024)
/* What the derived key is for: another purpose, or another way to derive it, gets another word. */
#define PURPOSE "hawser gnbd tls-psk 1"

static void wipe(struct clu_buf *b)
{
	if (b->data)
		gnutls_memset(b->data, 0, b->cap);
	clu_buf_free(b);
}

int gnbd_key_derive(const char *keyfile, const char *node, uint8_t ret[GNBD_KEY_BYTES], struct clu_buf *why)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r;

	clu_buf_append(&text, PURPOSE, sizeof(PURPOSE));
	clu_buf_str(&text, node);
	r = text.error ? text.error : clu_key_derive(keyfile, text.data, text.len, ret, why);
	clu_buf_free(&text);
	return r;
}

int gnbd_key_find(const char *psk_file, const char *user, uint8_t ret[64], struct clu_buf *why)
{
	struct clu_buf text = CLU_BUF_INIT;
	size_t user_len = strlen(user), size = 64;
	int r = clu_store_read(psk_file, PSK_FILE_MAX, &text), found = 0;

	if (r < 0) {
		clu_buf_printf(why, "the file of keys %s cannot be read (%s)", psk_file, strerror(-r));
		wipe(&text);
		return r;
	}
	for (const char *line = clu_buf_text(&text); *line && !found; line += strcspn(line, "\n"), line += *line == '\n') {
		gnutls_datum_t hex = { (unsigned char *)line + user_len + 1, 0 };

		if (strncmp(line, user, user_len) || line[user_len] != ':')
			continue;
		hex.size = (unsigned)strcspn((const char *)hex.data, "\r\n");
		if (gnutls_hex_decode(&hex, ret, &size) < 0 || !size) {
			clu_buf_printf(why, "%s: the key of %s is no hexadecimal number of up to 64 bytes", psk_file, user);
			found = -EINVAL;
		} else {
			found = (int)size;
		}
	}
	wipe(&text);
	return found;
}
