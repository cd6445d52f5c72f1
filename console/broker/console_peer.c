/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One console changes another node only with that node's consent. Its administrator makes a code, NAME:PORT:FINGERPRINT:TOKEN,
 * and gives it to the sending console. The token admits the sender; the fingerprint proves the receiver before a byte is sent.
 */
#include "config.h"

#include "console_peer.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_table.h"
#include "console_channel.h"
#include "console_sandbox.h"
#include "console_keys.h"

#define PIN_BYTES 16 /* the first half of the certificate's SHA-256 */
#define CONNECT_S 5
#define CALL_MS 27000 /* less than the job that waits for it has */
#define MAX_ANSWER (1u << 20)

struct peer_call {
	const char *node, *path;
	char port[6], pin[2 * PIN_BYTES + 1], token[CONSOLE_SECRET_SIZE];
	const json_t *body;
};

struct console_answer console_consent(const struct console_call *c)
{
	const char *purpose = console_string(c->arguments, "purpose"), *obstacle = NULL;
	char host[HOST_NAME_MAX + 1] = "";

	if (!strcmp(purpose, "join"))
		obstacle = console_setup_obstacle();
	else if (strcmp(purpose, "lvs") && strcmp(purpose, "none"))
		return console_error(400, "\"purpose\" must be join, lvs or none.");
	if (obstacle)
		return console_error(409, "%s", obstacle);
	gethostname(host, sizeof(host) - 1);
	console_audit(c, "consent", purpose, "ok");
	return console_ok(json_pack("{s:s, s:o}", "purpose", purpose, "node", clu_json_text(host)));
}

void console_consent_settle(struct console_gate *g, const struct console_settings *s, enum console_verb verb, const char *user,
	struct console_answer *a)
{
	const char *purpose = console_string(a->body, "purpose");
	char pin[2 * PIN_BYTES + 1] = "";

	if (a->status != 200 || (verb != CONSOLE_CONSENT && verb != CONSOLE_PEER_LVS))
		return;
	explicit_bzero(&g->consent, sizeof(g->consent));
	if (verb != CONSOLE_CONSENT || !strcmp(purpose, "none"))
		return;
	if (console_random(g->consent.grant.token) < 0) {
		json_decref(a->body);
		*a = console_error(500, "The kernel gives no random numbers.");
		return;
	}
	snprintf(g->consent.grant.user, sizeof(g->consent.grant.user), "%s", user);
	g->consent.grant.role = CONSOLE_ADMIN;
	g->consent.verb = strcmp(purpose, "join") ? CONSOLE_PEER_LVS : CONSOLE_PEER_JOIN;
	g->consent.until_ms = console_now_ms() + CONSOLE_CONSENT_MS;
	for (size_t i = 0; i < PIN_BYTES; i++)
		memcpy(pin + 2 * i, s->fingerprint + 3 * i, 2);
	json_object_set_new(a->body, "code",
		json_sprintf("%s:%u:%s:%s", console_string(a->body, "node"), s->port, pin, g->consent.grant.token));
	json_object_set_new(a->body, "minutes", json_integer(CONSOLE_CONSENT_MS / 60000));
}

/* The socket, or -1 and the reason. */
static int dial(const struct peer_call *p, const char **ret_why)
{
	const struct timeval limit = { .tv_sec = CONNECT_S };
	struct addrinfo hints = { .ai_flags = AI_NUMERICSERV, .ai_socktype = SOCK_STREAM }, *all;
	int fd = -1, r = getaddrinfo(p->node, p->port, &hints, &all);

	*ret_why = gai_strerror(r);
	for (const struct addrinfo *a = r ? NULL : all; a && fd < 0; a = a->ai_next) {
		fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
		if (fd >= 0 && !setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) &&
			!connect(fd, a->ai_addr, a->ai_addrlen))
			break;
		*ret_why = strerror(errno == EINPROGRESS ? ETIMEDOUT : errno);
		if (fd >= 0)
			close(fd);
		fd = -1;
	}
	if (!r)
		freeaddrinfo(all);
	return fd;
}

static int handshake(int fd, gnutls_session_t *ret)
{
	gnutls_certificate_credentials_t none;
	int r;

	if ((r = gnutls_certificate_allocate_credentials(&none)) < 0 || (r = gnutls_init(ret, GNUTLS_CLIENT)) < 0 ||
		(r = gnutls_priority_set_direct(*ret, "NORMAL:-VERS-ALL:+VERS-TLS1.3", NULL)) < 0 ||
		(r = gnutls_credentials_set(*ret, GNUTLS_CRD_CERTIFICATE, none)) < 0)
		return r;
	gnutls_transport_set_int(*ret, fd);
	gnutls_handshake_set_timeout(*ret, 2 * CONNECT_S * 1000);
	do
		r = gnutls_handshake(*ret);
	while (r < 0 && !gnutls_error_is_fatal(r));
	return r;
}

static bool is_pinned(gnutls_session_t tls, const char *pin)
{
	unsigned n = 0;
	const gnutls_datum_t *chain = gnutls_certificate_get_peers(tls, &n);
	char hex[CONSOLE_SECRET_SIZE];

	return n && console_digest(chain->data, chain->size, hex) && !strncasecmp(hex, pin, 2 * (size_t)PIN_BYTES);
}

/* A refusal may come, and end the connection, before the request is sent whole. So a failure to send is not final. */
static void exchange(gnutls_session_t tls, const struct peer_call *p, struct clu_buf *ret)
{
	struct clu_buf body = CLU_BUF_INIT, request = CLU_BUF_INIT;
	char block[16384];
	ssize_t n = 0;

	console_dump(p->body, &body);
	clu_buf_printf(&request,
		"POST %s HTTP/1.0\r\nX-Hawser-Token: %s\r\nContent-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s",
		p->path, p->token, body.len, clu_buf_text(&body));
	for (size_t sent = 0; sent < request.len && (n >= 0 || !gnutls_error_is_fatal((int)n)); sent += n > 0 ? (size_t)n : 0)
		n = gnutls_record_send(tls, request.data + sent, request.len - sent);
	do {
		n = gnutls_record_recv(tls, block, sizeof(block));
		if (n > 0)
			clu_buf_append(ret, block, (size_t)n);
	} while (n > 0 ? ret->len < MAX_ANSWER : n && !gnutls_error_is_fatal((int)n));
}

static struct console_answer understand(const char *node, const char *answer)
{
	const char *status = strchr(answer, ' '), *body = strstr(answer, "\r\n\r\n");
	json_t *said = body ? json_loads(body, 0, NULL) : NULL;
	long code = status ? strtol(status, NULL, 10) : 0;

	if (!json_is_object(said))
		return console_error(502, "%s gave no answer. The step may still have been taken there.", node);
	/* Never 401: the page would take that for the end of its own session. */
	if (code != 200)
		return console_error(code == 401 ? 403 : 502, "%s: %s", node, console_string(said, "error"));
	return console_ok(said);
}

/* In a job of its own, which gives up root before it reads from the network. */
static struct console_answer talk(void *ctx)
{
	const struct peer_call *p = ctx;
	struct clu_buf text = CLU_BUF_INIT;
	gnutls_session_t tls;
	const char *why;
	int fd, r;

	if (console_drop_root(&text) < 0)
		return console_error(500, "%s", clu_buf_text(&text));
	fd = dial(p, &why);
	if (fd < 0)
		return console_error(502, "Cannot reach the console of %s on port %s: %s. Check /etc/hosts and the firewall.",
			p->node, p->port, why);
	r = handshake(fd, &tls);
	if (r < 0)
		return console_error(502, "No TLS connection to %s: %s Its console.conf must allow this node.", p->node,
			gnutls_strerror(r));
	if (!is_pinned(tls, p->pin))
		return console_error(502,
			"The code was not made by the machine that answers as %s. Nothing was sent. Check the name.", p->node);
	exchange(tls, p, &text);
	return understand(p->node, clu_buf_text(&text));
}

struct console_answer console_peer_call(const struct console_call *c, enum console_verb verb, const json_t *body)
{
	struct peer_call p = { .node = console_string(c->arguments, "node"), .path = console_routes[verb].path, .body = body };
	const char *code = console_string(c->arguments, "code");
	struct console_answer a;
	struct console_job job;
	int end = 0, r;

	if (!console_is_operand(p.node))
		return console_error(400, "\"node\" must be the name or the address of the other machine.");
	if (sscanf(code, "%*[^:]:%5[0-9]:%32[0-9A-F]:%64[0-9a-f]%n", p.port, p.pin, p.token, &end) != 3 || code[end] ||
		strlen(p.pin) != sizeof(p.pin) - 1 || strlen(p.token) != sizeof(p.token) - 1)
		return console_error(400, "The code is incomplete. Copy all of it from the console of %s.", p.node);
	r = body ? console_job_start(&job, talk, &p, CALL_MS) : -ENOMEM;
	if (r < 0)
		return console_error(503, "The console cannot start a worker: %s", strerror(-r));
	while (!console_job_finished(&job, &a))
		poll(&(struct pollfd){ .fd = job.fd, .events = POLLIN }, 1, 500);
	return a;
}
