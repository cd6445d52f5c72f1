/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "dlmd_tls.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <limits.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_key.h"
#include "clu_path.h"

#define IDENTITY "hawser-dlm"
#define PURPOSE "hawser dlm: messages between nodes, 1"
/* An external pre-shared key goes with SHA-256. There is neither a certificate nor a session to resume. */
#define PRIORITY(CIPHERS) "NORMAL:-VERS-ALL:+VERS-TLS1.3:-KX-ALL:+ECDHE-PSK:-CIPHER-ALL:" CIPHERS
#define READ_AHEAD (17 * 1024) /* the largest record */

struct dlmd_tls {
	gnutls_priority_t priority;
	gnutls_psk_client_credentials_t client;
	gnutls_psk_server_credentials_t server;
	struct stat conf; /* of the cluster.conf that keyfile was read from */
	char keyfile[PATH_MAX];
	uint8_t key[CLU_KEY_DERIVED_BYTES];
};

struct dlmd_tls_conn {
	gnutls_session_t session;
	int fd;
	size_t at, end; /* of ahead */
	char ahead[READ_AHEAD];
};

/* cluster.conf is parsed only when it has changed. While it cannot be read, the last path holds. */
static void find_keyfile(struct dlmd_tls *t)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	struct stat st;

	if (stat(clu_path(CLU_PATH_CONF), &st) == 0 &&
		(st.st_ino != t->conf.st_ino || st.st_ctim.tv_sec != t->conf.st_ctim.tv_sec ||
			st.st_ctim.tv_nsec != t->conf.st_ctim.tv_nsec || st.st_size != t->conf.st_size)) {
		t->conf = st;
		(void)clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &errs);
	}
	if (conf || !t->keyfile[0])
		clu_key_path(conf, t->keyfile, sizeof(t->keyfile));
	clu_conf_unref(conf);
	clu_buf_free(&errs);
}

/* On failure the last key stays in use, as it does in corosync. */
static int read_key(struct dlmd_tls *t, struct clu_buf *why)
{
	find_keyfile(t);
	return clu_key_derive(t->keyfile, PURPOSE, strlen(PURPOSE), t->key, why);
}

static int give_key(gnutls_session_t session, gnutls_datum_t *ret)
{
	const struct dlmd_tls *t = gnutls_session_get_ptr(session);

	ret->data = gnutls_malloc(sizeof(t->key));
	if (!ret->data)
		return -1;
	memcpy(ret->data, t->key, sizeof(t->key));
	ret->size = sizeof(t->key);
	return 0;
}

static int on_client(gnutls_session_t session, char **identity, gnutls_datum_t *key)
{
	*identity = gnutls_strdup(IDENTITY);
	return *identity ? give_key(session, key) : -1;
}

static int on_server(gnutls_session_t session, const char *identity, gnutls_datum_t *key)
{
	return strcmp(identity, IDENTITY) ? -1 : give_key(session, key);
}

static bool has_aes_instructions(void)
{
#if defined(__x86_64__) || defined(__i386__)
	return __builtin_cpu_supports("aes") && __builtin_cpu_supports("pclmul");
#elif defined(__aarch64__)
	return getauxval(AT_HWCAP) & HWCAP_AES;
#else
	return true;
#endif
}

/* In software ChaCha20 is the faster one. Many hypervisors hide the AES instructions by default. Either side can ask for it. */
static const char *priority(void)
{
	return has_aes_instructions() ? PRIORITY("+AES-128-GCM:+CHACHA20-POLY1305")
				      : PRIORITY("+CHACHA20-POLY1305:+AES-128-GCM:%SERVER_PRECEDENCE");
}

struct dlmd_tls *dlmd_tls_new(const char **why)
{
	static struct clu_buf reason = CLU_BUF_INIT;
	struct dlmd_tls *t = calloc(1, sizeof(*t));

	*why = "TLS cannot be set up";
	clu_buf_free(&reason);
	if (t && read_key(t, &reason) < 0) {
		*why = clu_buf_text(&reason);
	} else if (t && gnutls_priority_init(&t->priority, priority(), NULL) == 0 &&
		   gnutls_psk_allocate_client_credentials(&t->client) == 0 &&
		   gnutls_psk_allocate_server_credentials(&t->server) == 0) {
		gnutls_psk_set_client_credentials_function(t->client, on_client);
		gnutls_psk_set_server_credentials_function(t->server, on_server);
		return t;
	}
	dlmd_tls_free(t);
	return NULL;
}

void dlmd_tls_free(struct dlmd_tls *t)
{
	if (!t)
		return;
	if (t->client)
		gnutls_psk_free_client_credentials(t->client);
	if (t->server)
		gnutls_psk_free_server_credentials(t->server);
	if (t->priority)
		gnutls_priority_deinit(t->priority);
	explicit_bzero(t->key, sizeof(t->key));
	free(t);
}

/* GnuTLS asks for the header of a record and then for its body. Reading ahead makes that one system call. */
static ssize_t pull(gnutls_transport_ptr_t conn, void *to, size_t len)
{
	struct dlmd_tls_conn *c = conn;

	if (c->at == c->end) {
		ssize_t n = recv(c->fd, c->ahead, sizeof(c->ahead), MSG_DONTWAIT);

		if (n <= 0)
			return n;
		c->at = 0;
		c->end = (size_t)n;
	}
	if (len > c->end - c->at)
		len = c->end - c->at;
	memcpy(to, c->ahead + c->at, len);
	c->at += len;
	return (ssize_t)len;
}

static ssize_t push(gnutls_transport_ptr_t conn, const giovec_t *iov, int n)
{
	const struct dlmd_tls_conn *c = conn;
	const struct msghdr m = { .msg_iov = (struct iovec *)iov, .msg_iovlen = (size_t)n };

	return sendmsg(c->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL);
}

struct dlmd_tls_conn *dlmd_tls_begin(struct dlmd_tls *t, int fd, bool server)
{
	struct dlmd_tls_conn *c = calloc(1, sizeof(*c));
	struct clu_buf why = CLU_BUF_INIT;

	if (!c || gnutls_init(&c->session, (server ? GNUTLS_SERVER : GNUTLS_CLIENT) | GNUTLS_NONBLOCK | GNUTLS_NO_TICKETS) < 0) {
		free(c);
		close(fd);
		return NULL;
	}
	c->fd = fd;
	if (gnutls_priority_set(c->session, t->priority) < 0 ||
		gnutls_credentials_set(c->session, GNUTLS_CRD_PSK, server ? (void *)t->server : (void *)t->client) < 0) {
		dlmd_tls_end(c);
		return NULL;
	}
	(void)read_key(t, &why);
	clu_buf_free(&why);
	gnutls_session_set_ptr(c->session, t);
	gnutls_transport_set_ptr(c->session, c);
	gnutls_transport_set_pull_function(c->session, pull);
	gnutls_transport_set_vec_push_function(c->session, push);
	gnutls_handshake_set_timeout(c->session, 0); /* the caller has the deadline */
	return c;
}

void dlmd_tls_end(struct dlmd_tls_conn *c)
{
	if (!c)
		return;
	gnutls_deinit(c->session);
	close(c->fd);
	free(c);
}

int dlmd_tls_fd(const struct dlmd_tls_conn *c)
{
	return c->fd;
}

static int result(ssize_t r)
{
	switch (r) {
	case GNUTLS_E_AGAIN:
	case GNUTLS_E_INTERRUPTED:
		return -EAGAIN;
	case 0:
	case GNUTLS_E_PREMATURE_TERMINATION:
	case GNUTLS_E_PULL_ERROR:
	case GNUTLS_E_PUSH_ERROR:
		return -EPIPE;
	default:
		return r > 0 ? (int)r : -EPROTO;
	}
}

/* GnuTLS returns after a record without data too, such as a key update. What was read ahead wakes no loop. */
static bool has_more(const struct dlmd_tls_conn *c, ssize_t r)
{
	return r == GNUTLS_E_AGAIN && c->at < c->end && !dlmd_tls_wants_write(c);
}

int dlmd_tls_shake(struct dlmd_tls_conn *c)
{
	int r;

	do
		r = gnutls_handshake(c->session);
	while (has_more(c, r));
	if (r == 0)
		return gnutls_auth_get_type(c->session) == GNUTLS_CRD_PSK ? 0 : -EPROTO;
	if (result(r) == -EPROTO)
		(void)gnutls_alert_send_appropriate(c->session, r);
	return result(r);
}

int dlmd_tls_read(struct dlmd_tls_conn *c, void *to, size_t len)
{
	ssize_t r;

	do
		r = gnutls_record_recv(c->session, to, len);
	while (has_more(c, r));
	return result(r);
}

int dlmd_tls_write(struct dlmd_tls_conn *c, const void *data, size_t len)
{
	return result(gnutls_record_send(c->session, data, len));
}

bool dlmd_tls_wants_write(const struct dlmd_tls_conn *c)
{
	return gnutls_record_get_direction(c->session) == 1;
}

bool dlmd_tls_pending(const struct dlmd_tls_conn *c)
{
	return c->at < c->end || gnutls_record_check_pending(c->session);
}
