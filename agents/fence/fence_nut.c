/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The fence agent for a UPS behind upsd of Network UPS Tools. upsd answers "OK" when it has passed a command to the driver, so
 * only the state that is read back counts. libupsclient is not used: its calls have no common deadline.
 */
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clu_stdout.h"
#include "fence_agent.h"

#define MAX_LINE 512
#define DEAD_VOLTS 5
#define NAME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

struct nut {
	struct fence_common common;
	char *ip, *user, *ups, *outlet;
	uint32_t port;
	int fd; /* -1: not connected */
	char prefix[40]; /* "outlet.2.", or "" for the whole load */
	bool was_on; /* in this run */
};

#define NUT(field) offsetof(struct nut, field)

static const struct fence_opt opts[] = {
	{ .name = "ip",
		.also = "ipaddr",
		.letter = 'a',
		.type = FENCE_TEXT,
		.off = NUT(ip),
		.required = true,
		.help = "IP address or host name of upsd" },
	{ .name = "ipport",
		.letter = 'u',
		.type = FENCE_NUMBER,
		.min = 1,
		.max = 65535,
		.def = "3493",
		.off = NUT(port),
		.help = "TCP port of upsd" },
	{ .name = "username",
		.also = "login",
		.letter = 'l',
		.type = FENCE_TEXT,
		.off = NUT(user),
		.required = true,
		.help = "User in upsd.users" },
	{ .name = "ups",
		.type = FENCE_TEXT,
		.off = NUT(ups),
		.required = true,
		.help = "Name of the UPS in ups.conf" },
	{ .name = "plug",
		.also = "port",
		.letter = 'n',
		.type = FENCE_TEXT,
		.off = NUT(outlet),
		.required = true,
		.help = "Number of the outlet, or \"all\" for the whole load of the UPS" },
};

static bool is_made_of(const char *text, const char *chars, size_t max)
{
	return *text && strlen(text) <= max && !text[strspn(text, chars)];
}

static int check(const void *config, struct clu_buf *why)
{
	const struct nut *c = config;

	if (!is_made_of(c->ups, NAME_CHARS, 64))
		clu_buf_str(why, "parameter ups: is no name of ups.conf; give the name alone, and the host in ipaddr");
	else if (strcmp(c->outlet, "all") && !is_made_of(c->outlet, "0123456789", 4))
		clu_buf_str(why, "parameter port: is neither the number of an outlet nor \"all\"; see upsc for the outlets");
	return why->len ? -EINVAL : 0;
}

static void disconnect(struct nut *c)
{
	if (c->fd >= 0)
		close(c->fd);
	c->fd = -1;
}

/* Waits for fd until the deadline. 0 or negative errno. */
static int wait_for(int fd, short events, uint64_t deadline_ms)
{
	struct pollfd p = { .fd = fd, .events = events };
	uint64_t now_ms = fence_agent_now_ms();
	int n = now_ms < deadline_ms ? poll(&p, 1, (int)(deadline_ms - now_ms)) : 0;

	return n > 0 ? 0 : n == 0 ? -ETIMEDOUT
				  : -errno;
}

static int connect_to(struct nut *c, const struct addrinfo *a)
{
	socklen_t len = sizeof(int);
	int r, error = 0;

	c->fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (c->fd < 0)
		return -errno;
	if (connect(c->fd, a->ai_addr, a->ai_addrlen) < 0 && errno != EINPROGRESS)
		r = -errno;
	else
		r = wait_for(c->fd, POLLOUT, fence_agent_now_ms() + c->common.login_timeout_ms);
	if (r == 0)
		r = getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0 ? -errno : -error;
	if (r < 0)
		disconnect(c);
	return r;
}

static int exchange(struct nut *c, const char *request, char answer[MAX_LINE])
{
	uint64_t deadline_ms = fence_agent_now_ms() + c->common.shell_timeout_ms;
	ssize_t n = send(c->fd, request, strlen(request), MSG_NOSIGNAL);

	if (n != (ssize_t)strlen(request))
		return n < 0 ? -errno : -EMSGSIZE;
	for (size_t len = 0; len < MAX_LINE; len++) {
		int r = wait_for(c->fd, POLLIN, deadline_ms);

		if (r < 0)
			return r;
		n = recv(c->fd, answer + len, 1, 0);
		if (n <= 0)
			return n < 0 ? -errno : -ECONNRESET;
		if (answer[len] == '\n') {
			answer[len] = '\0';
			return 0;
		}
	}
	return -EMSGSIZE;
}

static const char *remedy(const char *error)
{
	if (!strcmp(error, "ERR ACCESS-DENIED"))
		return "check login, passwd and the user's instcmds in upsd.users";
	if (!strcmp(error, "ERR UNKNOWN-UPS"))
		return "see upsc -l for the names";
	if (strstr(error, "NOT-SUPPORTED"))
		return "see upsc and upscmd -l for the outlets that this UPS can switch and report";
	return NULL;
}

/* what: the request as it may be shown. The answer must begin with `expected`. */
static enum fence_result ask(struct nut *c, const char *request, const char *what, const char *expected, char answer[MAX_LINE],
	struct clu_buf *why)
{
	int r = exchange(c, request, answer);

	if (r == 0 && !strncmp(answer, expected, strlen(expected)))
		return FENCE_OK;
	/* A late answer must not be taken for that of the next request. */
	disconnect(c);
	clu_buf_printf(why, "upsd at %s, %s: %.80s; %s", c->ip, what, r < 0 ? strerror(-r) : answer,
		r == 0 && remedy(answer) ? remedy(answer) : "see that upsd and the driver of the UPS run");
	return r == 0 && remedy(answer) ? FENCE_NEVER : FENCE_AGAIN;
}

static enum fence_result send_credential(struct nut *c, const char *verb, const char *value, struct clu_buf *why)
{
	struct clu_buf request = CLU_BUF_INIT;
	char answer[MAX_LINE];
	enum fence_result r;

	clu_buf_printf(&request, "%s \"", verb);
	for (; value && *value; value++)
		clu_buf_printf(&request, "%s%c", strchr("\"\\#", *value) ? "\\" : "", *value);
	clu_buf_str(&request, "\"\n");
	r = ask(c, clu_buf_text(&request), verb, "OK", answer, why);
	if (request.data)
		explicit_bzero(request.data, request.len);
	clu_buf_free(&request);
	return r;
}

static enum fence_result log_in(struct nut *c, struct clu_buf *why)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct addrinfo *list;
	enum fence_result result;
	char port[8];
	int r;

	if (c->fd >= 0)
		return FENCE_OK;
	snprintf(port, sizeof(port), "%u", c->port);
	r = getaddrinfo(c->ip, port, &hints, &list);
	if (r) {
		clu_buf_printf(why, "upsd at %s: %s; correct ipaddr", c->ip, gai_strerror(r));
		return FENCE_NEVER;
	}
	for (const struct addrinfo *a = list; a && c->fd < 0; a = a->ai_next)
		r = connect_to(c, a);
	freeaddrinfo(list);
	if (c->fd < 0) {
		clu_buf_printf(why, "upsd at %s port %s: %s; see that it runs, and LISTEN in upsd.conf", c->ip, port, strerror(-r));
		return FENCE_AGAIN;
	}
	result = send_credential(c, "USERNAME", c->user, why);
	return result == FENCE_OK ? send_credential(c, "PASSWORD", fence_agent_password(c), why) : result;
}

static bool has_flag(const char *status, const char *flag)
{
	for (size_t len; *status; status += len + (status[len] != '\0')) {
		len = strcspn(status, " \"");
		if (len == strlen(flag) && !strncmp(status, flag, len))
			return true;
	}
	return false;
}

static bool feeds_load(const char *status)
{
	return has_flag(status, "OL") || has_flag(status, "OB") || has_flag(status, "BYPASS");
}

static bool output_is_dead(struct nut *c)
{
	struct clu_buf unused = CLU_BUF_INIT;
	char request[MAX_LINE], expected[200], answer[MAX_LINE], *end;
	enum fence_result r;
	const char *value;

	snprintf(request, sizeof(request), "GET VAR %s output.voltage\n", c->ups);
	snprintf(expected, sizeof(expected), "VAR %s output.voltage \"", c->ups);
	r = ask(c, request, "output.voltage", expected, answer, &unused);
	clu_buf_free(&unused);
	value = answer + strlen(expected);
	return r == FENCE_OK && strtod(value, &end) < DEAD_VOLTS && end != value;
}

/* Some UPSes report OFF beside OL or OB while they feed the load. Then "already off" would be no fencing. */
static bool is_doubtful(struct nut *c, const char *status)
{
	bool fences = c->common.action == FENCE_OFF || c->common.action == FENCE_REBOOT;

	return fences && !*c->prefix && !c->was_on && feeds_load(status) && !output_is_dead(c);
}

static enum fence_result get(void *device, bool *ret_on, struct clu_buf *why)
{
	struct nut *c = device;
	char name[64], request[MAX_LINE], expected[200], answer[MAX_LINE];
	enum fence_result r = log_in(c, why);
	const char *value;

	snprintf(name, sizeof(name), "%sstatus", *c->prefix ? c->prefix : "ups.");
	snprintf(request, sizeof(request), "GET VAR %s %s\n", c->ups, name);
	snprintf(expected, sizeof(expected), "VAR %s %s \"", c->ups, name);
	r = r == FENCE_OK ? ask(c, request, name, expected, answer, why) : r;
	if (r != FENCE_OK)
		return r;
	value = answer + strlen(expected);
	/* On bypass the load has power while the inverter is off. */
	if (*c->prefix ? !strcmp(value, "off\"") : has_flag(value, "OFF") && !has_flag(value, "BYPASS")) {
		*ret_on = false;
		if (is_doubtful(c, value)) {
			clu_buf_printf(why, "upsd at %s: %s is \"%.40s before any command, and output.voltage is not 0, so the load "
					    "may have power; see upsc",
				c->ip, name, value);
			return FENCE_AGAIN;
		}
	} else if (*c->prefix ? !strcmp(value, "on\"") : feeds_load(value)) {
		*ret_on = c->was_on = true;
	} else {
		clu_buf_printf(why, "upsd at %s: %s is \"%.40s, neither on nor off; see upsc", c->ip, name, value);
		return FENCE_AGAIN;
	}
	return FENCE_OK;
}

static enum fence_result set(void *device, enum fence_command command, struct clu_buf *why)
{
	struct nut *c = device;
	char name[64], request[MAX_LINE], answer[MAX_LINE];
	enum fence_result r = log_in(c, why);

	snprintf(name, sizeof(name), "%sload.%s", c->prefix, command == FENCE_CMD_ON ? "on" : "off");
	snprintf(request, sizeof(request), "INSTCMD %s %s\n", c->ups, name);
	return r == FENCE_OK ? ask(c, request, name, "OK", answer, why) : r;
}

static int run(void *config)
{
	static const struct fence_device_ops ops = { get, set, NULL };
	struct nut *c = config;
	int code;

	c->fd = -1;
	if (strcmp(c->outlet, "all"))
		snprintf(c->prefix, sizeof(c->prefix), "outlet.%s.", c->outlet);
	code = fence_agent_power(c, &ops, c, false);
	disconnect(c);
	return code;
}

static const struct fence_agent agent = {
	.name = "fence_nut",
	.summary = "Fence agent for a UPS behind upsd of Network UPS Tools",
	.description = "Switches an outlet of a UPS, or its whole load, through upsd, and succeeds only when the UPS has "
		       "reported the new state.",
	.vendor_url = "https://networkupstools.org",
	.opts = opts,
	.n_opts = sizeof(opts) / sizeof(opts[0]),
	.check = check,
	.run = run,
};

int main(int argc, char **argv)
{
	static struct nut config;

	clu_stdout_watch("fence_nut");
	return fence_agent_main(&agent, &config, argc, argv);
}
