/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_keys.h"

#include <errno.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"

#define MAX_PEM (1u << 20)
#define DAY_S 86400

int console_random(char ret[CONSOLE_SECRET_SIZE])
{
	uint8_t bytes[CONSOLE_SECRET_SIZE / 2];

	if (getrandom(bytes, sizeof(bytes), 0) != sizeof(bytes))
		return -EIO;
	for (size_t i = 0; i < sizeof(bytes); i++)
		snprintf(ret + 2 * i, 3, "%02x", bytes[i]);
	return 0;
}

/* Key and certificate share one file, so that a crash cannot leave half of the pair. */
static int make_certificate(struct clu_buf *ret)
{
	gnutls_x509_privkey_t key = NULL;
	gnutls_x509_crt_t crt = NULL;
	gnutls_datum_t key_pem = { 0 }, crt_pem = { 0 };
	char host[65] = "", serial[CONSOLE_SECRET_SIZE];
	bool failed = gethostname(host, sizeof(host) - 1) || console_random(serial) || gnutls_x509_privkey_init(&key) ||
		      gnutls_x509_crt_init(&crt) ||
		      gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA, GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0) ||
		      gnutls_x509_crt_set_version(crt, 3) || gnutls_x509_crt_set_serial(crt, serial, 20) ||
		      gnutls_x509_crt_set_activation_time(crt, time(NULL) - DAY_S) ||
		      gnutls_x509_crt_set_expiration_time(crt, time(NULL) + 3650L * DAY_S) ||
		      gnutls_x509_crt_set_dn_by_oid(crt, GNUTLS_OID_X520_COMMON_NAME, 0, host, (unsigned)strlen(host)) ||
		      gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_DNSNAME, host, (unsigned)strlen(host),
			      GNUTLS_FSAN_SET) ||
		      gnutls_x509_crt_set_key_purpose_oid(crt, GNUTLS_KP_TLS_WWW_SERVER, 0) ||
		      gnutls_x509_crt_set_key(crt, key) ||
		      gnutls_x509_crt_sign2(crt, crt, key, GNUTLS_DIG_SHA256, 0) ||
		      gnutls_x509_crt_export2(crt, GNUTLS_X509_FMT_PEM, &crt_pem) ||
		      gnutls_x509_privkey_export2(key, GNUTLS_X509_FMT_PEM, &key_pem);

	if (!failed) {
		clu_buf_append(ret, crt_pem.data, crt_pem.size);
		clu_buf_append(ret, key_pem.data, key_pem.size);
	}
	gnutls_free(crt_pem.data);
	gnutls_free(key_pem.data);
	gnutls_x509_crt_deinit(crt);
	gnutls_x509_privkey_deinit(key);
	return failed ? -EPROTO : ret->error;
}

static int make_token(struct clu_buf *ret)
{
	char token[CONSOLE_SECRET_SIZE];
	int r = console_random(token);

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

	snprintf(own, sizeof(own), "%s/console.pem", clu_path(CLU_PATH_STATE));
	if ((r = load(path, path == own ? make_certificate : NULL, certificate, why)) < 0 ||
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
