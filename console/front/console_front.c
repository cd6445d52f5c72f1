/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_front.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <jansson.h>
#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <unistd.h>

#include "console_channel.h"
#include "console_routes.h"
#include "console_sandbox.h"

#define COOKIE "__Host-hawser"
#define JSON "application/json"
#define MAX_CONNECTIONS 900u
#define MAX_PER_ADDRESS 256u
#define MAX_UPLOADS (4 * (size_t)CONSOLE_MAX_DOCUMENT) /* bytes of all large bodies together */
#define SILENCE_S 10u
#define KEEPALIVE_MS 2500

/* One line of the stream. All streams share it. */
struct line {
	unsigned refs;
	size_t len;
	char text[];
};

struct exchange {
	LIST_ENTRY(exchange)
	link;
	struct MHD_Connection *connection;
	enum console_verb verb;
	uint64_t id; /* 0: the broker has not been asked */
	struct clu_buf body;
	size_t reserved; /* of MAX_UPLOADS */
	bool suspended;
	Hawser__ConsoleReply *reply;
	/* A stream: */
	struct line *line, *next;
	size_t sent;
	bool keepalive, ended;
};

LIST_HEAD(exchanges, exchange);

static struct {
	const struct console_front_setup *setup;
	struct console_channel broker;
	struct exchanges exchanges;
	uint64_t last_id;
	size_t uploads;
} front;

static const char *header(struct MHD_Connection *c, const char *name)
{
	const char *value = MHD_lookup_connection_value(c, MHD_HEADER_KIND, name);

	return value ? value : "";
}

/* Takes the response over. */
static enum MHD_Result respond(struct MHD_Connection *c, unsigned status, const char *type, struct MHD_Response *r)
{
	enum MHD_Result result;

	if (!r)
		return MHD_NO;
	MHD_add_response_header(r, "Content-Type", type);
	MHD_add_response_header(r, "Content-Security-Policy",
		"default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'; object-src 'none'");
	MHD_add_response_header(r, "X-Content-Type-Options", "nosniff");
	MHD_add_response_header(r, "Referrer-Policy", "same-origin");
	MHD_add_response_header(r, "Cache-Control", "no-store");
	result = MHD_queue_response(c, status, r);
	MHD_destroy_response(r);
	return result;
}

static struct MHD_Response *copy_of(const void *data, size_t len)
{
	return MHD_create_response_from_buffer(len, (void *)data, MHD_RESPMEM_MUST_COPY);
}

/* why needs no escaping. */
static enum MHD_Result refuse(struct MHD_Connection *c, unsigned status, const char *why)
{
	char text[256];

	snprintf(text, sizeof(text), "{\"error\":\"%s\"}", why);
	return respond(c, status, JSON, copy_of(text, strlen(text)));
}

static struct MHD_Response *built_in(const struct console_file *f, bool gzip)
{
	struct MHD_Response *r;

	if (!gzip)
		return MHD_create_response_from_buffer(f->len, (void *)f->data, MHD_RESPMEM_PERSISTENT);
	r = MHD_create_response_from_buffer(f->gzip_len, (void *)f->gzip, MHD_RESPMEM_PERSISTENT);
	if (r)
		MHD_add_response_header(r, "Content-Encoding", "gzip");
	return r;
}

static struct MHD_Response *page_file(const char *name, bool gzip)
{
	struct clu_buf text = CLU_BUF_INIT;
	struct MHD_Response *r;
	char block[8192];
	ssize_t n;
	int fd;

	if (front.setup->page < 0) {
		for (const struct console_file *f = console_files; f->name; f++)
			if (!strcmp(f->name, name))
				return built_in(f, gzip);
		return NULL;
	}
	fd = strchr(name, '/') ? -1 : openat(front.setup->page, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
	if (fd < 0)
		return NULL;
	while ((n = read(fd, block, sizeof(block))) > 0)
		clu_buf_append(&text, block, (size_t)n);
	close(fd);
	r = n < 0 || text.error ? NULL : copy_of(text.data, text.len);
	clu_buf_free(&text);
	return r;
}

/* The broker reads the state while the browser loads the page. */
static void announce_visit(struct MHD_Connection *c)
{
	const char *cookie = MHD_lookup_connection_value(c, MHD_COOKIE_KIND, COOKIE);
	Hawser__ConsoleRequest q = HAWSER__CONSOLE_REQUEST__INIT;

	q.verb = CONSOLE_STATE;
	q.cookie = (char *)cookie;
	if (cookie && strlen(cookie) < CONSOLE_SECRET_SIZE)
		console_channel_send(&front.broker, &q.base);
}

static enum MHD_Result serve_file(struct MHD_Connection *c, const char *url)
{
	static const char *const types[][2] = { { ".html", "text/html; charset=utf-8" },
		{ ".js", "text/javascript; charset=utf-8" },
		{ ".css", "text/css; charset=utf-8" }, { ".svg", "image/svg+xml" } };
	const char *name = !strcmp(url, "/") ? "index.html" : url + (*url == '/'), *ending = strrchr(name, '.');
	bool gzip = strstr(header(c, "Accept-Encoding"), "gzip");
	struct MHD_Response *r;

	if (!strcmp(url, "/"))
		announce_visit(c);
	for (size_t i = 0; ending && i < sizeof(types) / sizeof(types[0]); i++)
		if (!strcmp(ending, types[i][0]) && (r = page_file(name, gzip)))
			return respond(c, 200, types[i][1], r);
	return refuse(c, 404, "There is no such page.");
}

static void suspend(struct exchange *x)
{
	x->suspended = true;
	MHD_suspend_connection(x->connection);
}

static void resume(struct exchange *x)
{
	if (x->suspended)
		MHD_resume_connection(x->connection);
	x->suspended = false;
}

static struct line *line_new(const ProtobufCBinaryData *state)
{
	struct line *l = malloc(sizeof(*l) + state->len + 1);

	if (!l)
		return NULL;
	*l = (struct line){ .refs = 1, .len = state->len + 1 };
	memcpy(l->text, state->data, state->len);
	l->text[state->len] = '\n';
	return l;
}

static struct line *line_drop(struct line *l)
{
	if (l && !--l->refs)
		free(l);
	return NULL;
}

static ssize_t read_stream(void *ctx, uint64_t position, char *ret, size_t room)
{
	struct exchange *x = ctx;
	size_t n;

	if (x->ended)
		return MHD_CONTENT_READER_END_OF_STREAM;
	if (!x->line) {
		x->line = x->next;
		x->next = NULL;
		x->sent = 0;
	}
	if (!x->line && x->keepalive) {
		x->keepalive = false;
		*ret = '\n';
		return 1;
	}
	if (!x->line) {
		suspend(x);
		return 0;
	}
	n = x->line->len - x->sent < room ? x->line->len - x->sent : room;
	memcpy(ret, x->line->text + x->sent, n);
	x->sent += n;
	if (x->sent == x->line->len)
		x->line = line_drop(x->line);
	return (ssize_t)n;
}

static bool is_stream(const struct exchange *x)
{
	return x->verb == CONSOLE_STREAM && x->reply && x->reply->status == 200;
}

static enum MHD_Result deliver(struct exchange *x)
{
	const Hawser__ConsoleReply *a = x->reply;
	const char *type = JSON;
	struct MHD_Response *r;
	char cookie[256];

	if (is_stream(x))
		return respond(x->connection, 200, "application/x-ndjson",
			MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, 4096, read_stream, x, NULL));
	r = copy_of(a->body.data, a->body.len);
	if (r && a->status == 200 && (x->verb == CONSOLE_LOGIN || x->verb == CONSOLE_LOGOUT)) {
		snprintf(cookie, sizeof(cookie), COOKIE "=%s; Path=/; Secure; HttpOnly; SameSite=Strict%s", a->cookie,
			*a->cookie ? "" : "; Max-Age=0");
		MHD_add_response_header(r, "Set-Cookie", cookie);
	}
	if (r && a->status == 401 && x->verb == CONSOLE_STATUS)
		MHD_add_response_header(r, "WWW-Authenticate", "Basic realm=\"Hawser\", charset=\"UTF-8\"");
	if (a->status == 200 && x->verb == CONSOLE_STATUS)
		type = "text/html; charset=utf-8";
	if (a->status == 200 && x->verb == CONSOLE_METRICS)
		type = "text/plain; version=0.0.4; charset=utf-8";
	return respond(x->connection, a->status, type, r);
}

static enum MHD_Result add_argument(void *arguments, enum MHD_ValueKind kind, const char *key, const char *value)
{
	json_t *text = json_string(value ? value : "");

	json_object_set_new(arguments, key, text ? text : json_null());
	return MHD_YES;
}

/* What a GET request carries, as the JSON object that a POST request has in its body. */
static void collect_arguments(struct exchange *x)
{
	json_t *arguments = json_object();
	char *text, *password = NULL;

	if (x->verb == CONSOLE_STATUS) {
		char *user = MHD_basic_auth_get_username_password(x->connection, &password);

		add_argument(arguments, MHD_HEADER_KIND, "user", user);
		add_argument(arguments, MHD_HEADER_KIND, "password", password);
		MHD_free(user);
		MHD_free(password);
	} else {
		MHD_get_connection_values(x->connection, MHD_GET_ARGUMENT_KIND, add_argument, arguments);
	}
	text = json_dumps(arguments, JSON_COMPACT);
	clu_buf_str(&x->body, text ? text : "");
	free(text);
	json_decref(arguments);
}

static void ask_broker(struct exchange *x)
{
	const struct sockaddr *from = MHD_get_connection_info(x->connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
	const char *cookie = MHD_lookup_connection_value(x->connection, MHD_COOKIE_KIND, COOKIE);
	const char *bearer = header(x->connection, "Authorization");
	Hawser__ConsoleRequest q = HAWSER__CONSOLE_REQUEST__INIT;
	char address[INET6_ADDRSTRLEN] = "";

	if (from->sa_family == AF_INET)
		inet_ntop(AF_INET, &((const struct sockaddr_in *)from)->sin_addr, address, sizeof(address));
	else
		inet_ntop(AF_INET6, &((const struct sockaddr_in6 *)from)->sin6_addr, address, sizeof(address));
	q.id = x->id = ++front.last_id;
	q.verb = x->verb;
	q.address = address + (!strncmp(address, "::ffff:", 7) && strchr(address, '.') ? 7 : 0);
	q.cookie = (char *)(cookie ? cookie : "");
	q.token = (char *)(strncasecmp(bearer, "Bearer ", 7) || x->verb != CONSOLE_METRICS ? header(x->connection,
												     "X-Hawser-Token")
											   : bearer + 7);
	q.arguments = (ProtobufCBinaryData){ x->body.len, (uint8_t *)x->body.data };
	console_channel_send(&front.broker, &q.base);
	if (x->body.len)
		explicit_bzero(x->body.data, x->body.len);
	clu_buf_free(&x->body);
	suspend(x);
}

/* Judges the head of a request, before any of its body is read. */
static enum MHD_Result begin(struct MHD_Connection *c, const char *url, const char *method, void **ret)
{
	const char *origin = header(c, "Origin");
	size_t length = strtoul(header(c, "Content-Length"), NULL, 10), reserved;
	bool post = !strcmp(method, "POST");
	enum console_verb verb = 0;
	struct exchange *x;

	while (verb < CONSOLE_NVERBS && strcmp(url, console_routes[verb].path))
		verb++;
	if (strcmp(method, verb < CONSOLE_NVERBS ? console_routes[verb].method : "GET"))
		return refuse(c, 405, "This address does not take that method.");
	if (*origin && (strncmp(origin, "https://", 8) || strcmp(origin + 8, header(c, "Host"))))
		return refuse(c, 403, "The request comes from a page of another site.");
	if (*header(c, "Transfer-Encoding"))
		return refuse(c, 411, "The request needs a Content-Length.");
	if (length > (post ? console_routes[verb].max_arguments : 0))
		return refuse(c, 413, "The request is too large.");
	if (post && strncasecmp(header(c, "Content-Type"), JSON, strlen(JSON)))
		return refuse(c, 415, "The body must be application/json.");
	/* Large bodies cannot crowd out logins and actions. */
	reserved = length > console_routes[CONSOLE_LOGIN].max_arguments ? length : 0;
	x = front.uploads + reserved <= MAX_UPLOADS ? calloc(1, sizeof(*x)) : NULL;
	if (!x)
		return refuse(c, 503, "The console is busy. Try again.");
	*x = (struct exchange){ .connection = c, .verb = verb, .reserved = reserved };
	front.uploads += reserved;
	LIST_INSERT_HEAD(&front.exchanges, x, link);
	*ret = x;
	return MHD_YES;
}

static enum MHD_Result on_request(void *ctx, struct MHD_Connection *c, const char *url, const char *method, const char *version,
	const char *data, size_t *len, void **state)
{
	struct exchange *x = *state;

	if (!x)
		return begin(c, url, method, state);
	if (*len) {
		clu_buf_append(&x->body, data, *len);
		*len = 0;
		return x->body.error || x->body.len > CONSOLE_MAX_DOCUMENT ? MHD_NO : MHD_YES;
	}
	if (x->verb == CONSOLE_NVERBS)
		return serve_file(c, url);
	if (x->reply)
		return deliver(x);
	if (!strcmp(method, "GET"))
		collect_arguments(x);
	ask_broker(x);
	return MHD_YES;
}

static void on_completed(void *ctx, struct MHD_Connection *c, void **state, enum MHD_RequestTerminationCode how)
{
	struct exchange *x = *state;

	if (!x)
		return;
	LIST_REMOVE(x, link);
	front.uploads -= x->reserved;
	clu_buf_free(&x->body);
	line_drop(x->line);
	line_drop(x->next);
	hawser__console_reply__free_unpacked(x->reply, NULL);
	free(x);
	*state = NULL;
}

static enum MHD_Result on_accept(void *ctx, const struct sockaddr *from, socklen_t len)
{
	return console_settings_allow(front.setup->settings, from) ? MHD_YES : MHD_NO;
}

/* A slow reader finishes its line and then gets the newest one. */
static void on_notice(const Hawser__ConsoleReply *a)
{
	struct line *l = a->body.len ? line_new(&a->body) : NULL;

	for (struct exchange *x = LIST_FIRST(&front.exchanges); x; x = LIST_NEXT(x, link)) {
		if (!is_stream(x) || (a->session && a->session != x->reply->session))
			continue;
		x->ended |= !l;
		line_drop(x->next);
		x->next = l;
		if (l)
			l->refs++;
		resume(x);
	}
	line_drop(l);
}

/* A suspended connection is not watched: only a write finds out that its client is gone. */
static void keep_streams_alive(void)
{

	for (struct exchange *x = LIST_FIRST(&front.exchanges); x; x = LIST_NEXT(x, link)) {
		if (is_stream(x)) {
			x->keepalive = true;
			resume(x);
		}
	}
}

/* The reply stays as long as the stream, so it gives up its body. */
static void begin_stream(struct exchange *x)
{
	x->next = line_new(&x->reply->body);
	x->ended = !x->next;
	free(x->reply->body.data);
	x->reply->body = (ProtobufCBinaryData){ 0 };
}

static void on_reply(Hawser__ConsoleReply *a)
{
	if (!a->id && a->status == MHD_HTTP_NO_CONTENT)
		keep_streams_alive();
	else if (!a->id)
		on_notice(a);
	for (struct exchange *x = LIST_FIRST(&front.exchanges); x; x = LIST_NEXT(x, link)) {
		if (a->id && x->id == a->id && !x->reply) {
			x->reply = a;
			if (is_stream(x))
				begin_stream(x);
			resume(x);
			return;
		}
	}
	hawser__console_reply__free_unpacked(a, NULL);
}

/* Streams get their keep-alive line from the broker's answer, so that they fall silent if the broker hangs. */
static void announce_streams(void)
{
	Hawser__ConsoleRequest q = HAWSER__CONSOLE_REQUEST__INIT;
	const struct exchange *x = LIST_FIRST(&front.exchanges);

	while (x && !is_stream(x))
		x = LIST_NEXT(x, link);
	q.verb = CONSOLE_STREAM;
	if (x)
		console_channel_send(&front.broker, &q.base);
}

static void serve(struct MHD_Daemon *d)
{
	int epoll = MHD_get_daemon_info(d, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
	uint64_t keepalive_ms = 0;

	while (!front.broker.error) {
		struct pollfd fds[] = { console_channel_pollfd(&front.broker), { .fd = epoll, .events = POLLIN } };
		MHD_UNSIGNED_LONG_LONG wait_ms = 1000;
		ProtobufCMessage *m;

		MHD_get_timeout(d, &wait_ms);
		poll(fds, 2, wait_ms < 1000 ? (int)wait_ms : 1000);
		console_channel_pump(&front.broker);
		while ((m = console_channel_take(&front.broker, &hawser__console_reply__descriptor)))
			on_reply((Hawser__ConsoleReply *)m);
		if (console_now_ms() >= keepalive_ms) {
			keepalive_ms = console_now_ms() + KEEPALIVE_MS;
			announce_streams();
		}
		MHD_run(d);
	}
}

int console_front(const struct console_front_setup *setup)
{
	Hawser__ConsoleRequest ready = HAWSER__CONSOLE_REQUEST__INIT;
	struct clu_buf why = CLU_BUF_INIT;
	struct MHD_Daemon *d = MHD_start_daemon(MHD_USE_EPOLL | MHD_USE_TLS | MHD_ALLOW_SUSPEND_RESUME, 0, on_accept, NULL,
		on_request, NULL,
		MHD_OPTION_LISTEN_SOCKET, setup->listener,
		MHD_OPTION_HTTPS_MEM_CERT, setup->certificate,
		MHD_OPTION_HTTPS_MEM_KEY, setup->key,
		MHD_OPTION_HTTPS_PRIORITIES, "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2",
		MHD_OPTION_CONNECTION_LIMIT, MAX_CONNECTIONS,
		MHD_OPTION_PER_IP_CONNECTION_LIMIT, MAX_PER_ADDRESS,
		MHD_OPTION_CONNECTION_TIMEOUT, SILENCE_S,
		MHD_OPTION_NOTIFY_COMPLETED, on_completed, NULL,
		MHD_OPTION_END);

	front.setup = setup;
	front.broker.fd = setup->broker;
	json_object_seed(0); /* reads /dev/urandom, which the sandbox forbids */
	if (!d || console_sandbox(setup->page >= 0, &why) < 0) {
		fprintf(stderr, "hawser-console: %s\n", d ? clu_buf_text(&why) : "libmicrohttpd cannot start with TLS and epoll");
		return 1;
	}
	console_channel_send(&front.broker, &ready.base);
	serve(d);
	return 0;
}
