/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_keys.h"

#include <errno.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"
#include "task_secret.h"

#define MAX_PEM (1u << 20)

static int make_token(struct clu_buf *ret)
{
	char token[CONSOLE_SECRET_SIZE];
	int r = task_random(token);

	if (r < 0)
		return r;
	clu_buf_printf(ret, "%s\n", token);
	return ret->error;
}

/* make: NULL for a file of the administrator. */
static int load(const char *path, int (*make)(struct clu_buf *ret), struct clu_buf *ret, struct clu_buf *why)
{
	int r = clu_store_read(path, MAX_PEM, ret);
	bool missing = r == -ENOENT;

	if (make && missing && (r = clu_path_mkdirs(clu_path(CLU_PATH_STATE), 0)) >= 0 && (r = make(ret)) >= 0)
		r = clu_store_write(path, ret->data, ret->len, 0600);
	if (r < 0)
		clu_buf_printf(why, "cannot %s %s: %s", make && missing ? "create" : "read", path, strerror(-r));
	return r;
}

/* Also proves that the key belongs to the certificate. 0 or an error of GnuTLS. */
static int fingerprint(const struct clu_buf *certificate, const struct clu_buf *key, char *ret)
{
	gnutls_datum_t c = { (uint8_t *)certificate->data, (unsigned)certificate->len };
	gnutls_datum_t k = { (uint8_t *)key->data, (unsigned)key->len }, der;
	gnutls_certificate_credentials_t pair;
	uint8_t sum[32];
	size_t size = sizeof(sum);
	int r = gnutls_certificate_allocate_credentials(&pair);

	if (r < 0)
		return r;
	if ((r = gnutls_certificate_set_x509_key_mem(pair, &c, &k, GNUTLS_X509_FMT_PEM)) >= 0 &&
		(r = gnutls_certificate_get_crt_raw(pair, 0, 0, &der)) >= 0)
		r = gnutls_fingerprint(GNUTLS_DIG_SHA256, &der, sum, &size);
	for (size_t i = 0; r >= 0 && i < size; i++)
		ret += snprintf(ret, 4, "%s%02X", i ? ":" : "", sum[i]);
	gnutls_certificate_free_credentials(pair);
	return r;
}

int console_keys_certificate(struct console_settings *s, struct clu_buf *certificate, struct clu_buf *key, struct clu_buf *why)
{
	char own[PATH_MAX];
	const char *path = *s->certificate ? s->certificate : own;
	int r;

	/* Key and certificate share one file, so that a crash cannot leave half of the pair. */
	snprintf(own, sizeof(own), "%s/console.pem", clu_path(CLU_PATH_STATE));
	if ((r = load(path, path == own ? task_certificate : NULL, certificate, why)) < 0 ||
		(r = load(*s->key ? s->key : own, NULL, key, why)) < 0)
		return r;
	r = fingerprint(certificate, key, s->fingerprint);
	if (r < 0)
		clu_buf_printf(why, "cannot use the certificate %s with its key: %s", path, gnutls_strerror(r));
	return r < 0 ? -EINVAL : 0;
}

int console_keys_metrics_token(char ret[CONSOLE_SECRET_SIZE], struct clu_buf *why)
{
	struct clu_buf text = CLU_BUF_INIT;
	char path[PATH_MAX];
	int r;

	snprintf(path, sizeof(path), "%s/metrics.token", clu_path(CLU_PATH_STATE));
	r = load(path, make_token, &text, why);
	if (r >= 0 && strcspn(clu_buf_text(&text), "\n") != CONSOLE_SECRET_SIZE - 1) {
		clu_buf_printf(why, "%s must hold one line of 64 characters; remove it to get a new token", path);
		r = -EINVAL;
	}
	snprintf(ret, CONSOLE_SECRET_SIZE, "%s", clu_buf_text(&text));
	clu_buf_free(&text);
	return r;
}
