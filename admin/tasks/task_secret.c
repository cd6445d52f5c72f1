/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "task_secret.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#define DAY_S 86400

int task_random(char ret[TASK_SECRET_SIZE])
{
	uint8_t bytes[TASK_SECRET_SIZE / 2];

	if (getrandom(bytes, sizeof(bytes), 0) != sizeof(bytes))
		return -EIO;
	for (size_t i = 0; i < sizeof(bytes); i++)
		snprintf(ret + 2 * i, 3, "%02x", bytes[i]);
	return 0;
}

bool task_digest(const void *data, size_t len, char ret[TASK_SECRET_SIZE])
{
	uint8_t sum[TASK_SECRET_SIZE / 2];
	size_t size = TASK_SECRET_SIZE;

	return gnutls_hash_fast(GNUTLS_DIG_SHA256, data, len, sum) >= 0 &&
	       gnutls_hex_encode(&(gnutls_datum_t){ sum, sizeof(sum) }, ret, &size) >= 0;
}

int task_certificate(struct clu_buf *ret)
{
	gnutls_x509_privkey_t key = NULL;
	gnutls_x509_crt_t crt = NULL;
	gnutls_datum_t key_pem = { 0 }, crt_pem = { 0 };
	char host[65] = "", serial[TASK_SECRET_SIZE];
	bool failed = gethostname(host, sizeof(host) - 1) || task_random(serial) || gnutls_x509_privkey_init(&key) ||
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
