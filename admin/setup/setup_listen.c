/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The receiving side of a set-up where no console runs. A child without privileges reads each request, and passes on its token
 * and its body. Root compares the token before it reads the body.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "clu_clock.h"
#include "clu_path.h"
#include "setup.h"
#include "setup_tls.h"
#include "task_host.h"
#include "task_secret.h"

#define TOKEN_DIGITS (TASK_SECRET_SIZE - 1)
#define CLIENT_S 10 /* to send a request, and to take an answer */
#define MAX_HEAD 8192
#define LOOK_MS 100
#define LOOKS 50

static struct {
	int fd, lock;
	gnutls_certificate_credentials_t credentials;
	char token_digest[TASK_SECRET_SIZE];
	json_t *(*take)(const json_t *request);
} door;

/* ---- the child ---- */

static const char *header(const char *head, const char *name)
{
	const char *start = task_format("\r\n%s: ", name), *at = strcasestr(head, start);

	return at ? task_before(at + strlen(start), "\r") : "";
}

static bool pass_request(gnutls_session_t tls, int root)
{
	struct clu_buf in = CLU_BUF_INIT;
	const char *end, *head;
	size_t len;

	while (!(end = strstr(clu_buf_text(&in), "\r\n\r\n")))
		if (in.len > MAX_HEAD || !setup_tls_read(tls, &in))
			return false;
	head = task_format("%.*s\r\n\r\n", (int)(end - in.data), in.data);
	len = strtoul(header(head, "Content-Length"), NULL, 10);
	while (in.len - strlen(head) < len)
		if (!setup_tls_read(tls, &in))
			return false;
	if (!task_begins(head, "POST " SETUP_PATH " "))
		return false;
	/* After a wrong token, root reads no more. */
	(void)dprintf(root, "%*.*s%s", TOKEN_DIGITS, TOKEN_DIGITS, header(head, SETUP_TOKEN_HEADER), in.data + strlen(head));
	return !shutdown(root, SHUT_WR);
}

static bool relay(int client, int root)
{
	gnutls_session_t tls;
	const json_t *result;
	const char *body;
	int status;

	alarm(CLIENT_S);
	if (task_drop_root("nobody") < 0 || setup_tls_open(client, GNUTLS_SERVER, door.credentials, &tls) < 0 ||
		!pass_request(tls, root))
		return false;
	alarm(0);
	result = json_loadfd(root, JSON_DISABLE_EOF_CHECK, NULL);
	alarm(CLIENT_S);
	status = task_failure(result) ? (int)json_integer_value(json_object_get(result, "status")) : 200;
	body = json_dumps(result, JSON_COMPACT);
	return body && setup_tls_send(tls, task_format("HTTP/1.0 %d \r\nContent-Type: application/json\r\n\r\n%s", status, body)) &&
	       !gnutls_bye(tls, GNUTLS_SHUT_WR);
}

/* ---- root ---- */

/* NULL: the child has passed nothing on. */
static json_t *answer(FILE *child, uint64_t until_ms, const char **ret_step)
{
	char token[TOKEN_DIGITS], digest[TASK_SECRET_SIZE];
	const json_t *request;

	if (fread(token, sizeof(token), 1, child) != 1)
		return NULL;
	if (!task_digest(token, sizeof(token), digest) || strcmp(digest, door.token_digest) ||
		clu_clock_ms(CLOCK_BOOTTIME) >= until_ms)
		return task_error(401, "The code is wrong, used up or expired. Make a new one.");
	request = json_loadf(child, 0, NULL);
	*ret_step = task_string(request, "step");
	return door.take(request);
}

static json_t *serve_client(int client, uint64_t until_ms, const char **ret_step)
{
	json_t *result;
	FILE *child;
	int pair[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) || !(child = fdopen(pair[0], "r")) || (pid = fork()) < 0)
		return task_error(503, "Cannot start a worker: %s", strerror(errno));
	if (!pid)
		_exit(close(door.fd) || close(door.lock) || close(pair[0]) || !relay(client, pair[1]));
	close(pair[1]);
	result = answer(child, until_ms, ret_step);
	/* A client that has gone learns of no result; the step counts all the same. */
	(void)json_dumpfd(result, pair[0], JSON_COMPACT);
	fclose(child);
	waitpid(pid, NULL, 0);
	return result;
}

static void on_broken_pipe(int number)
{
}

bool setup_serve(unsigned seconds, json_t *(*take)(const json_t *request), const char *last_step,
	void (*report)(const char *step, const json_t *result))
{
	const uint64_t until_ms = clu_clock_ms(CLOCK_BOOTTIME) + seconds * 1000ull;
	bool ended = false;

	door.take = take;
	/* Unlike SIG_IGN, a handler does not pass to the programs of a step. */
	signal(SIGPIPE, on_broken_pipe);
	while (!ended && clu_clock_ms(CLOCK_BOOTTIME) < until_ms) {
		const char *step = "";
		const json_t *result;
		int client;

		if (poll(&(struct pollfd){ .fd = door.fd, .events = POLLIN }, 1, 1000) <= 0 ||
			(client = accept4(door.fd, NULL, NULL, SOCK_CLOEXEC)) < 0)
			continue;
		result = serve_client(client, until_ms, &step);
		close(client);
		if (result)
			report(step, result);
		ended = !task_failure(result) && !strcmp(step, last_step);
	}
	close(door.fd);
	close(door.lock);
	return ended;
}

/* A machine has one code at a time. The holder of this lock has the former one. */
static bool end_former_code(void)
{
	if (clu_path_mkdirs(clu_path(CLU_PATH_RUN), 0) < 0)
		return false;
	door.lock = open(task_format("%s/join.lock", clu_path(CLU_PATH_RUN)), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	for (unsigned i = 0; door.lock >= 0 && i < LOOKS; i++, poll(NULL, 0, LOOK_MS)) {
		struct flock whole = { .l_type = F_WRLCK };

		if (!fcntl(door.lock, F_SETLK, &whole))
			return true;
		if (!fcntl(door.lock, F_GETLK, &whole) && whole.l_type != F_UNLCK && whole.l_pid > 0)
			kill(whole.l_pid, SIGTERM);
	}
	return false;
}

static bool open_port(int family, const void *address, socklen_t size)
{
	const int on = 1, off = 0;

	door.fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	return door.fd >= 0 && !setsockopt(door.fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) &&
	       (family == AF_INET || !setsockopt(door.fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off))) &&
	       !bind(door.fd, (const struct sockaddr *)address, size) && !listen(door.fd, SOMAXCONN);
}

static bool make_certificate(gnutls_datum_t *ret)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = task_certificate(&text);
	const gnutls_datum_t pem = { (uint8_t *)text.data, (unsigned)text.len };

	return r == 0 && gnutls_certificate_allocate_credentials(&door.credentials) >= 0 &&
	       gnutls_certificate_set_x509_key_mem(door.credentials, &pem, &pem, GNUTLS_X509_FMT_PEM) >= 0 &&
	       gnutls_certificate_get_crt_raw(door.credentials, 0, 0, ret) >= 0;
}

json_t *setup_listen(const char *node, unsigned port)
{
	const struct sockaddr_in6 any6 = { .sin6_family = AF_INET6, .sin6_port = htons((uint16_t)port) };
	const struct sockaddr_in any4 = { .sin_family = AF_INET, .sin_port = any6.sin6_port };
	char token[TASK_SECRET_SIZE];
	gnutls_datum_t certificate;

	if (!end_former_code())
		return task_error(500, "Cannot lock %s/join.lock: %s", clu_path(CLU_PATH_RUN), strerror(errno));
	if (!open_port(AF_INET6, &any6, sizeof(any6)) && (door.fd >= 0 || !open_port(AF_INET, &any4, sizeof(any4))))
		return task_error(500, "Cannot listen on TCP port %u: %s. Choose another with --port.", port, strerror(errno));
	if (task_random(token) < 0 || !task_digest(token, TOKEN_DIGITS, door.token_digest) || !make_certificate(&certificate))
		return task_error(500, "GnuTLS cannot make a certificate for the code.");
	return json_pack("{s:s}", "code", task_format("%s:%u:%s:%s", node, port, setup_tls_pin(&certificate), token));
}
