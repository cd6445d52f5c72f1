/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The keys of lvs.cf: one row each, and how their values are read. */
#include "config.h"

#include "lvs_conf_priv.h"

#include <errno.h>
#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "clu_hash.h"

static const char *const service_names[] = { "lvs", "fos", NULL };
static const char *const protocol_names[] = { "tcp", "udp", NULL };

enum kind {
	K_UINT,		/* unsigned, min..max */
	K_LONG,
	K_BOOL,
	K_PORT,		/* uint16_t; number or service name */
	K_PORTNUM,	/* uint16_t; number only */
	K_ADDR,		/* struct lvs_addr; host or address */
	K_DOTTED,	/* struct lvs_addr; address only */
	K_FLOAT,	/* struct lvs_float; address and device */
	K_MASK,		/* of the struct lvs_float at off */
	K_GATEWAYS,	/* nat_router: one or two of K_FLOAT */
	K_GATEWAY_MASK,
	K_PLAIN,	/* floating_address: one or more of K_FLOAT */
	K_PMASK,	/* unsigned prefix */
	K_SCHED, K_METHOD, K_SERVICE, K_PROTOCOL,
	K_NAME,		/* char[LVS_NAME_MAX] */
	K_TEXT,		/* send, expect: bytes with escapes, in the struct lvs_check_spec at off */
	K_COMMAND,	/* char[LVS_TEXT_MAX] */
	K_STRING,	/* char[max] */
	K_ESCAPED,	/* the same, with the escapes of K_TEXT */
	K_SECONDS,	/* uint64_t, in ms; fractions are allowed */
	K_RANGES,	/* struct lvs_ranges, min..max */
	K_OWN_METHOD,	/* struct lvs_own_method */
	K_CHECK,	/* enum lvs_check_kind */
	/* Read by the panels or nobody: the form is checked, the value is not kept. */
	K_SKIP_BOOL, K_SKIP_WORD, K_SKIP_LIST
};

/* One key: form, place, bounds, and what to tell whoever sets it (NULL: nothing). */
struct row {
	const char *key;
	enum kind kind;
	size_t off;
	long min, max;
	const char *told;
};

#define G(field) offsetof(struct lvs_conf, field)
#define V(field) offsetof(struct lvs_virtual, field)
#define S(field) offsetof(struct lvs_server, field)
#define T(field) offsetof(struct clu_track_spec, field)
#define O(field) offsetof(struct lvs_overrides, field)

static const struct row global_rows[] = {
	{ "serial_no", K_LONG, G(serial_no), LONG_MIN, LONG_MAX, NULL },
	{ "primary", K_STRING, G(pair.primary), 0, LVS_HOST_MAX, NULL },
	{ "primary_private", K_STRING, G(pair.primary_private), 0, LVS_HOST_MAX, NULL },
	{ "primary_shared", K_COMMAND, G(pair.primary_shared), 0, 0, NULL },
	{ "backup", K_STRING, G(pair.backup), 0, LVS_HOST_MAX, NULL },
	{ "backup_active", K_BOOL, G(pair.backup_active), 0, 0, NULL },
	{ "backup_private", K_STRING, G(pair.backup_private), 0, LVS_HOST_MAX, NULL },
	{ "backup_shared", K_COMMAND, G(pair.backup_shared), 0, 0, NULL },
	{ "heartbeat", K_SKIP_BOOL, 0, 0, 0, NULL },
	{ "heartbeat_port", K_PORT, G(pair.port), 0, 0, NULL },
	{ "keepalive", K_SECONDS, G(pair.keepalive_ms), 0, INT_MAX, NULL },
	{ "deadtime", K_SECONDS, G(pair.deadtime_ms), 0, INT_MAX, NULL },
	{ "rsh_command", K_STRING, G(rsh_command), 0, LVS_TEXT_MAX, NULL },
	{ "service", K_SERVICE, G(service), 0, 0, NULL },
	{ "network", K_METHOD, G(method), 0, 0, NULL },
	{ "nat_router", K_GATEWAYS, 0, 0, 0, NULL },
	{ "nat_nmask", K_GATEWAY_MASK, 0, 0, 0, NULL },
	{ "reservation_conflict_action", K_SKIP_WORD, 0, 0, 0, NULL },
	{ "debug_level", K_SKIP_WORD, 0, 0, 0, NULL },
	{ "monitor_links", K_UINT, G(pair.monitor_links), 0, 1, NULL },
	{ "syncdaemon", K_BOOL, G(syncdaemon), 0, 0, NULL },
	{ "syncd_iface", K_STRING, G(syncd_iface), 0, LVS_NAME_MAX, NULL },
	{ "syncd_id", K_UINT, G(syncd_id), 0, INT_MAX, NULL },
	{ "tcp_timeout", K_UINT, G(tcp_timeout_s), 0, 1000000, NULL },
	{ "tcpfin_timeout", K_UINT, G(tcpfin_timeout_s), 0, 1000000, NULL },
	{ "udp_timeout", K_UINT, G(udp_timeout_s), 0, 1000000, NULL },
	{ "hard_shutdown", K_SKIP_BOOL, 0, 0, 0, NULL },
	{ "ipvsadm", K_SKIP_WORD, 0, 0, 0, NULL },
	{ "active_cmd", K_STRING, G(pair.commands[LVS_CMD_ACTIVE]), 0, LVS_COMMAND_MAX,
		"run by pulse, not by lvsd: in a cluster, make it a script resource of the same service" },
	{ "inactive_cmd", K_STRING, G(pair.commands[LVS_CMD_INACTIVE]), 0, LVS_COMMAND_MAX,
		"run by pulse, not by lvsd: in a cluster, make it a script resource of the same service" },
	{ "fault_cmd", K_STRING, G(pair.commands[LVS_CMD_FAULT]), 0, LVS_COMMAND_MAX, NULL },
	{ "exit_cmd", K_STRING, G(pair.commands[LVS_CMD_EXIT]), 0, LVS_COMMAND_MAX, NULL },
	{ "shell_commands", K_BOOL, G(pair.shell_commands), 0, 0, NULL },
	{ "sync", K_SKIP_BOOL, 0, 0, 0, NULL },
	{ "failback", K_BOOL, G(pair.failback), 0, 0, NULL },
	{ "failback_delay", K_SECONDS, G(pair.failback_delay_ms), 0, INT_MAX, NULL },
	{ "heartbeat_key", K_COMMAND, G(key_file), 0, 0, NULL },
	{ "drain_timeout", K_UINT, G(drain_timeout_s), 0, 86400 * 31, NULL },
	{ "set_marks", K_BOOL, G(set_marks), 0, 0, NULL },
	{ "keep_sessions", K_BOOL, G(keep_sessions), 0, 0, NULL },
	{ "floating_address", K_PLAIN, 0, 0, 0, NULL },
	{ "fitness_program", K_COMMAND, G(fitness.program), 0, 0, NULL },
	{ "fitness_interval", K_UINT, G(fitness.interval_s), 1, 86400, NULL },
	{ "fitness_timeout", K_UINT, G(fitness.timeout_s), 1, 86400, NULL },
};

static const struct row track_rows[] = {
	{ "program", K_ESCAPED, T(program), 0, CLU_TRACK_PROGRAM_MAX, NULL },
	{ "link", K_STRING, T(link), 0, CLU_TRACK_LINK_MAX, NULL },
	{ "interval", K_UINT, T(interval_s), 1, 86400, NULL },
	{ "timeout", K_UINT, T(timeout_s), 1, 86400, NULL },
	{ "fall", K_UINT, T(fall), 1, 10000, NULL },
	{ "rise", K_UINT, T(rise), 1, 10000, NULL },
	{ "required", K_BOOL, T(required), 0, 0, NULL },
};

static const struct row virtual_rows[] = {
	{ "active", K_BOOL, V(active), 0, 0, NULL },
	{ "address", K_FLOAT, V(vip), 0, 0, NULL },
	{ "vip_nmask", K_MASK, V(vip), 0, 0, NULL },
	{ "port", K_PORT, V(port), 0, 65535, NULL },
	{ "protocol", K_PROTOCOL, V(udp), 0, 0, NULL },
	{ "fwmark", K_UINT, V(fwmark), 0, UINT_MAX, NULL },
	{ "scheduler", K_SCHED, V(sched), 0, 0, NULL },
	{ "persistent", K_UINT, V(persistent_s), 0, 86400 * 31, NULL },
	{ "pmask", K_PMASK, V(pmask_prefix), 0, 0, NULL },
	{ "load_monitor", K_NAME, V(load_monitor), 0, 0, NULL },
	{ "timeout", K_UINT, V(check.timeout_s), 0, 86400, NULL },
	{ "reentry", K_UINT, V(check.reentry_s), 0, 86400 * 31, NULL },
	{ "send", K_TEXT, V(check), 0, 0, NULL },
	{ "expect", K_TEXT, V(check), 0, 0, NULL },
	{ "use_regex", K_BOOL, V(check.use_regex), 0, 0, NULL },
	{ "send_program", K_COMMAND, V(check.program), 0, 0, NULL },
	{ "quiesce_server", K_BOOL, V(quiesce), 0, 0, NULL },
	{ "sorry_server", K_DOTTED, V(sorry), 0, 0, NULL },
	{ "client_monitor", K_SKIP_WORD, 0, 0, 0, NULL },
	{ "start_cmd", K_COMMAND, V(start_cmd), 0, 0, NULL },
	{ "stop_cmd", K_COMMAND, V(stop_cmd), 0, 0, NULL },
	{ "master", K_SKIP_WORD, 0, 0, 0, NULL },
	{ "network", K_OWN_METHOD, V(network), 0, 0, NULL },
	{ "hash_port", K_BOOL, V(hash_port), 0, 0, NULL },
	{ "one_packet", K_BOOL, V(one_packet), 0, 0, NULL },
	{ "mark_ports", K_RANGES, V(mark_ports), 1, 65535, NULL },
	{ "check", K_CHECK, V(check.kind), 0, 0, NULL },
	{ "check_port", K_PORT, V(check_port), 0, 65535, NULL },
	{ "check_path", K_COMMAND, V(check.path), 0, 0, NULL },
	{ "check_host", K_STRING, V(check.host), 0, LVS_HOST_MAX, NULL },
	{ "check_status", K_RANGES, V(check.status), 100, 599, NULL },
	{ "check_body", K_COMMAND, V(check.body), 0, 0, NULL },
	{ "check_vip", K_BOOL, V(check_vip), 0, 0, NULL },
	{ "rise", K_UINT, V(rise), 1, 10000, NULL },
	{ "fall", K_UINT, V(fall), 1, 10000, NULL },
	{ "interval", K_UINT, V(check.interval_s), 1, 86400, NULL },
	{ "up_cmd", K_COMMAND, V(up_cmd), 0, 0, NULL },
	{ "down_cmd", K_COMMAND, V(down_cmd), 0, 0, NULL },
	{ "dirs", K_SKIP_LIST, 0, 0, 0, NULL },
};

static const struct row server_rows[] = {
	{ "address", K_ADDR, S(addr), 0, 0, NULL },
	{ "active", K_BOOL, S(active), 0, 0, NULL },
	{ "weight", K_UINT, S(weight), 0, 65535, NULL },
	{ "port", K_PORTNUM, S(port), 0, 65535, NULL },
	{ "network", K_OWN_METHOD, S(network), 0, 0, NULL },
	{ "check_port", K_PORTNUM, S(check_port), 0, 65535, NULL },
	{ "backup", K_BOOL, S(backup), 0, 0, NULL },
	{ "max_connections", K_UINT, S(max_connections), 0, INT_MAX, NULL },
};

/* Further keys of a server block. */
static const struct row override_rows[] = {
	{ "check", K_CHECK, O(check.kind), 0, 0, NULL },
	{ "send", K_TEXT, O(check), 0, 0, NULL },
	{ "expect", K_TEXT, O(check), 0, 0, NULL },
	{ "use_regex", K_BOOL, O(check.use_regex), 0, 0, NULL },
	{ "send_program", K_COMMAND, O(check.program), 0, 0, NULL },
	{ "check_path", K_COMMAND, O(check.path), 0, 0, NULL },
	{ "check_host", K_STRING, O(check.host), 0, LVS_HOST_MAX, NULL },
	{ "check_status", K_RANGES, O(check.status), 100, 599, NULL },
	{ "check_body", K_COMMAND, O(check.body), 0, 0, NULL },
	{ "timeout", K_UINT, O(check.timeout_s), 1, 86400, NULL },
	{ "interval", K_UINT, O(check.interval_s), 1, 86400, NULL },
	{ "rise", K_UINT, O(rise), 1, 10000, NULL },
	{ "fall", K_UINT, O(fall), 1, 10000, NULL },
	{ "up_cmd", K_COMMAND, O(up_cmd), 0, 0, NULL },
	{ "down_cmd", K_COMMAND, O(down_cmd), 0, 0, NULL },
};

void lvs_conf_fault(struct lvs_parser *p, const char *fmt, ...)
{
	va_list ap;

	if (++p->n_errs > LVS_MAX_FAULTS)
		return;
	clu_buf_printf(p->errs, "%s:%u: ", p->file, p->line);
	va_start(ap, fmt);
	clu_buf_vprintf(p->errs, fmt, ap);
	va_end(ap);
	clu_buf_str(p->errs, "\n");
}

void lvs_conf_warn(struct lvs_parser *p, const char *fmt, ...)
{
	va_list ap;

	clu_buf_printf(p->warns, "%s:%u: warning: ", p->file, p->line);
	va_start(ap, fmt);
	clu_buf_vprintf(p->warns, fmt, ap);
	va_end(ap);
	clu_buf_str(p->warns, "\n");
}

unsigned lvs_conf_unescape(unsigned char *text, unsigned len)
{
	unsigned n = 0;

	if (len < 2)
		return len;
	for (unsigned i = 0; i < len; i++) {
		unsigned char c = text[i];

		if (c == '\\' && i + 1 < len) {
			c = text[++i];
			c = c == 'n' ? '\n' : c == 'r' ? '\r' : c == 't' ? '\t' : c;
		}
		text[n++] = c;
	}
	return n;
}

static bool read_long(const char *text, long min, long max, long *ret)
{
	char *end;

	errno = 0;
	/* COMPAT: base 0, so 0x1F and octal 017; "" reads as 0. */
	*ret = strtol(text, &end, 0);
	return !*end && !errno && *ret >= min && *ret <= max;
}

static void set_uint(struct lvs_parser *p, const struct row *r, const char *text, unsigned *ret)
{
	long n;

	if (!read_long(text, LONG_MIN, LONG_MAX, &n))
		lvs_conf_fault(p, "integer expected: %s = \"%.80s\" is not a number; write %ld to %ld", r->key, text, r->min,
			r->max);
	else if (n < r->min || n > r->max)
		lvs_conf_fault(p, "invalid argument: %s = %.80s is out of range; write %ld to %ld", r->key, text, r->min, r->max);
	else if (ret)
		*ret = (unsigned)n;
}

static void set_bool(struct lvs_parser *p, const struct row *r, const char *text, bool *ret)
{
	if (strcmp(text, "0") && strcmp(text, "1"))
		lvs_conf_fault(p, "boolean expected: %s = \"%.80s\"; write 0 or 1", r->key, text);
	else if (ret)
		*ret = *text == '1';
}

static void set_port(struct lvs_parser *p, const struct row *r, const char *text, bool names, uint16_t *ret)
{
	struct servent *s;
	long n;

	if (read_long(text, 0, 65535, &n)) {
		if (ret)
			*ret = (uint16_t)n;
		return;
	}
	/* COMPAT: the TCP table is asked for udp too. */
	s = names ? getservbyname(text, "tcp") : NULL;
	if (!s)
		lvs_conf_fault(p, "invalid argument: %s = \"%.80s\" is no port; write 0 to 65535%s", r->key, text,
			names ? " or a name of /etc/services" : "");
	else if (ret)
		*ret = (uint16_t)((s->s_port & 0xff) << 8 | s->s_port >> 8);
}

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* Can this be a host name? No top level domain begins with a digit, so a mistyped address is none. */
static bool is_host(const char *text)
{
	const char *dot = strrchr(text, '.');
	size_t len = strlen(text);

	if (dot && !dot[1]) {		/* "host.example." */
		for (dot--; dot > text && *dot != '.'; dot--)
			;
		dot = *dot == '.' ? dot : NULL;
	}
	return len && len < LVS_HOST_MAX && strspn(text, LETTERS "0123456789-_.") == len && !strstr(text, "..") &&
		!strchr("-.", *text) && strchr(LETTERS, dot ? dot[1] : *text);
}

/* An address, or a host name where host != NULL. */
static bool read_addr(const char *text, struct lvs_addr *ret, char *host)
{
	struct lvs_addr a = { .family = AF_UNSPEC };
	bool named = lvs_addr_parse(text, &a) < 0;

	if (named && (!host || !is_host(text)))
		return false;
	*ret = a;
	if (host)
		snprintf(host, LVS_HOST_MAX, "%s", named ? text : "");
	return true;
}

static void set_addr(struct lvs_parser *p, const struct row *r, const char *text, struct lvs_addr *ret, char *host)
{
	if (!read_addr(text, ret, host))
		lvs_conf_fault(p, "invalid argument: %s = \"%.80s\" is no address%s; write an IPv4 or IPv6 address", r->key, text,
			host ? " and no host name" : "");
}

/* words: ADDRESS[/LENGTH] and the device. */
static void set_float(struct lvs_parser *p, const struct row *r, const struct lvs_token *words, struct lvs_float *ret)
{
	const char *dev = words[1].text;
	char *length = strchr(words[0].text, '/');
	size_t len = strcspn(dev, ":");

	if (length) {
		*length++ = '\0';
		ret->has_prefix = lvs_addr_parse_mask(length, strchr(words[0].text, ':') ? 128 : 32, &ret->prefix) == 0 && ret->prefix;
		if (!ret->has_prefix)
			lvs_conf_fault(p, "Bad subnet mask specified: %s: \"/%.80s\"; write a prefix length such as /24", r->key, length);
	}
	if (!read_addr(words[0].text, &ret->addr, ret->host)) {
		lvs_conf_fault(p, "invalid argument: %s = \"%.80s\" is no address; write ADDRESS DEVICE, for example \"%s ="
			" 192.0.2.10 eth0:1\"", r->key, words[0].text, r->key);
		return;
	}
	if (!len || len >= LVS_DEV_MAX || strspn(dev, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
		"0123456789_-.@:") != strlen(dev)) {
		lvs_conf_fault(p, "invalid argument: %s: \"%.80s\" is no device name of at most %d characters; write for example"
			" eth0:1", r->key, dev, LVS_DEV_MAX - 1);
		return;
	}
	snprintf(ret->dev, sizeof(ret->dev), "%.*s", (int)len, dev);
	if (strlen(dev) >= LVS_DEV_MAX)
		lvs_conf_warn(p, "%s: the alias \"%s\" is left out: with the device's name it is longer than %d characters, the"
			" kernel's limit; the address comes to %s all the same", r->key, dev + len, LVS_DEV_MAX - 1, ret->dev);
	snprintf(ret->label, sizeof(ret->label), "%s", strlen(dev) >= LVS_DEV_MAX ? ret->dev : dev);
}

static void set_word(struct lvs_parser *p, const struct row *r, const char *text, const char *const *names, int *ret)
{
	struct clu_buf all = CLU_BUF_INIT;

	for (int i = 0; names[i]; i++) {
		if (!strcasecmp(text, names[i])) {
			*ret = i;
			clu_buf_free(&all);
			return;
		}
		clu_buf_printf(&all, "%s%s", i ? ", " : "", names[i]);
	}
	lvs_conf_fault(p, "invalid argument: %s = \"%.80s\"; write one of: %s", r->key, text, clu_buf_text(&all));
	clu_buf_free(&all);
}

static void set_text(struct lvs_parser *p, const struct row *r, const char *text, struct lvs_check_spec *c)
{
	size_t len = strlen(text);
	bool is_send = !strcmp(r->key, "send");
	unsigned char *dst = is_send ? c->send : c->expect;

	if (len >= LVS_TEXT_MAX) {
		lvs_conf_fault(p, "invalid argument: %s is %zu characters long; at most %d are possible", r->key, len,
			LVS_TEXT_MAX - 1);
		return;
	}
	memcpy(dst, text, len + 1);
	len = lvs_conf_unescape(dst, (unsigned)len);
	if (is_send) {
		c->send_len = (unsigned)len;
		c->has_send = true;
	} else {
		c->expect_len = (unsigned)len;
		c->has_expect = true;
	}
}

static void set_mask(struct lvs_parser *p, const struct row *r, const char *text, struct lvs_float *f)
{
	if (lvs_addr_parse_mask(text, 128, &f->prefix) < 0)
		lvs_conf_fault(p, "Bad subnet mask specified: %s = \"%.80s\"; write for example 255.255.255.0 or a prefix length",
			r->key, text);
	else
		/* COMPAT: 0.0.0.0, which the panels write, is none; the device's network decides. */
		f->has_prefix = f->prefix > 0;
}

/* A host name stands for an IPv4 address. */
static bool is_ipv6(const struct lvs_float *f)
{
	return f->addr.family == AF_INET6;
}

static void set_gateways(struct lvs_parser *p, const struct row *r, const struct lvs_stmt *s)
{
	struct lvs_float *all = p->conf->nat_routers;

	for (unsigned i = 2; i + 1 < s->n; i += 2) {
		struct lvs_float f = { .addr.family = AF_UNSPEC }, *place;

		set_float(p, r, &s->tok[i], &f);
		place = lvs_float_given(&all[0]) && is_ipv6(&all[0]) != is_ipv6(&f) ? &all[1] : &all[0];
		if (lvs_float_given(place) && lvs_float_given(&f) && memcmp(place, &f, sizeof(f)))
			lvs_conf_warn(p, "%s replaces an earlier one of the same address family; remove one of them", r->key);
		*place = f;
	}
}

static void add_plain(struct lvs_parser *p, const struct row *r, const struct lvs_stmt *s)
{
	struct lvs_conf *c = p->conf;

	for (unsigned i = 2; i + 1 < s->n; i += 2) {
		struct lvs_float f = { .addr.family = AF_UNSPEC };
		unsigned faults = p->n_errs;

		set_float(p, r, &s->tok[i], &f);
		if (p->n_errs != faults)
			continue;
		if (f.host[0] || lvs_addr_is_any(&f.addr))
			lvs_conf_fault(p, "invalid argument: %s = \"%.80s\" is no address; write an IPv4 or IPv6 address", r->key,
				s->tok[i].text);
		else if (c->n_plain == LVS_MAX_PLAIN)
			lvs_conf_fault(p, "too many addresses in %s: at most %d are possible; remove some", r->key, LVS_MAX_PLAIN);
		else
			c->plain[c->n_plain++] = f;
	}
}

static void set_gateway_mask(struct lvs_parser *p, const struct row *r, const char *text)
{
	struct lvs_float mask = { .prefix = 0 }, *place;

	set_mask(p, r, text, &mask);
	p->last_nat_mask = mask.prefix > 32;
	place = &p->nat_masks[p->last_nat_mask];
	if (place->has_prefix && place->prefix != mask.prefix)
		lvs_conf_warn(p, "%s replaces an earlier one; remove one of them", r->key);
	*place = mask;
}

void lvs_conf_mask_gateways(struct lvs_parser *p)
{
	struct lvs_float *all = p->conf->nat_routers;
	bool two = lvs_float_given(&all[1]);

	if (!two && p->nat_masks[0].has_prefix && p->nat_masks[1].has_prefix)
		lvs_conf_warn(p, "nat_nmask is set twice for one nat_router, and the last one counts; remove the other");
	for (struct lvs_float *g = all; g <= all + two; g++) {
		const struct lvs_float *mask = &p->nat_masks[two ? is_ipv6(g) : p->last_nat_mask];

		if (mask->has_prefix && !g->has_prefix) {
			g->prefix = mask->prefix;
			g->has_prefix = true;
		}
	}
}

static void set_string(struct lvs_parser *p, const struct row *r, const char *text, char *ret, size_t size)
{
	if (strlen(text) >= size)
		lvs_conf_fault(p, "invalid argument: %s is %zu characters long; at most %zu are possible", r->key, strlen(text),
			size - 1);
	else
		memcpy(ret, text, strlen(text) + 1);
}

static void set_seconds(struct lvs_parser *p, const struct row *r, const char *text, uint64_t *ret)
{
	char *end;
	double s = strtod(text, &end);
	long n;

	if (read_long(text, 0, INT_MAX, &n))
		*ret = (uint64_t)n * 1000;
	else if (!*end && s >= 0 && s <= INT_MAX)
		*ret = (uint64_t)(s * 1000 + 0.5);
	else
		lvs_conf_fault(p, "integer expected: %s = \"%.80s\" is not a number; write seconds, for example 2 or 0.5", r->key,
			text);
}

static bool read_ranges(const char *text, long min, long max, struct lvs_ranges *ret)
{
	*ret = (struct lvs_ranges){ .n = 0 };
	while (*text) {
		char *end;
		long from = strtol(text, &end, 10), to = from;

		if (*end == '-')
			to = strtol(end + 1, &end, 10);
		if (end == text || from < min || to < from || to > max || ret->n == LVS_MAX_RANGES)
			return false;
		ret->at[ret->n].from = (uint16_t)from;
		ret->at[ret->n++].to = (uint16_t)to;
		text = end + strspn(end, ", ");
	}
	return ret->n > 0;
}

static void set_ranges(struct lvs_parser *p, const struct row *r, const char *text, struct lvs_ranges *ret)
{
	if (!read_ranges(text, r->min, r->max, ret))
		lvs_conf_fault(p, "invalid argument: %s = \"%.80s\"; write at most %d numbers or ranges from %ld to %ld, for example"
			" 200,300-302", r->key, text, LVS_MAX_RANGES, r->min, r->max);
}

static void set_value(struct lvs_parser *p, const struct row *r, const struct lvs_stmt *s, void *target)
{
	char *at = (char *)target + r->off;
	const char *text = s->tok[2].text;
	int word = -1;
	long n;

	switch (r->kind) {
	case K_UINT:
		set_uint(p, r, text, (unsigned *)(void *)at);
		break;
	case K_LONG:
		if (!read_long(text, r->min, r->max, &n))
			lvs_conf_fault(p, "integer expected: %s = \"%.80s\" is not a number", r->key, text);
		else
			*(long *)(void *)at = n;
		break;
	case K_BOOL:
		set_bool(p, r, text, (bool *)(void *)at);
		break;
	case K_PORT:
	case K_PORTNUM:
		set_port(p, r, text, r->kind == K_PORT, (uint16_t *)(void *)at);
		break;
	case K_ADDR:
	case K_DOTTED:
		/* Only servers have K_ADDR. */
		set_addr(p, r, text, (struct lvs_addr *)(void *)at, r->kind == K_ADDR ? ((struct lvs_server *)target)->host : NULL);
		break;
	case K_FLOAT:
		set_float(p, r, &s->tok[2], (struct lvs_float *)(void *)at);
		break;
	case K_GATEWAYS:
		set_gateways(p, r, s);
		break;
	case K_PLAIN:
		add_plain(p, r, s);
		break;
	case K_GATEWAY_MASK:
		set_gateway_mask(p, r, text);
		break;
	case K_MASK:
		set_mask(p, r, text, (struct lvs_float *)(void *)at);
		break;
	case K_PMASK:
		if (lvs_addr_parse_mask(text, 128, (unsigned *)(void *)at) < 0)
			lvs_conf_fault(p, "invalid argument: %s = \"%.80s\" is no netmask; write for example 255.255.255.0", r->key,
				text);
		break;
	case K_SCHED:
		set_word(p, r, text, lvs_sched_names, &word);
		if (word >= 0)
			*(enum lvs_sched *)(void *)at = (enum lvs_sched)word;
		break;
	case K_METHOD:
		set_word(p, r, text, lvs_method_names, &word);
		if (word >= 0)
			*(enum lvs_method *)(void *)at = (enum lvs_method)word;
		break;
	case K_SERVICE:
		set_word(p, r, text, service_names, &word);
		if (word >= 0)
			set_string(p, r, text, at, sizeof(p->conf->service));
		break;
	case K_PROTOCOL:
		set_word(p, r, text, protocol_names, &word);
		if (word >= 0)
			*(bool *)(void *)at = word == 1;
		break;
	case K_NAME:
		set_string(p, r, text, at, LVS_NAME_MAX);
		break;
	case K_TEXT:
		set_text(p, r, text, (struct lvs_check_spec *)(void *)at);
		break;
	case K_COMMAND:
		set_string(p, r, text, at, LVS_TEXT_MAX);
		break;
	case K_STRING:
		set_string(p, r, text, at, (size_t)r->max);
		break;
	case K_ESCAPED:
		set_string(p, r, text, at, (size_t)r->max);
		at[lvs_conf_unescape((unsigned char *)at, (unsigned)strlen(at))] = '\0';
		break;
	case K_SECONDS:
		set_seconds(p, r, text, (uint64_t *)(void *)at);
		break;
	case K_RANGES:
		set_ranges(p, r, text, (struct lvs_ranges *)(void *)at);
		break;
	case K_OWN_METHOD:
		set_word(p, r, text, lvs_method_names, &word);
		if (word >= 0)
			*(struct lvs_own_method *)(void *)at = (struct lvs_own_method){ true, (enum lvs_method)word };
		break;
	case K_CHECK:
		set_word(p, r, text, lvs_check_names, &word);
		if (word >= 0)
			*(enum lvs_check_kind *)(void *)at = (enum lvs_check_kind)word;
		break;
	case K_SKIP_BOOL:
		set_bool(p, r, text, NULL);
		break;
	case K_SKIP_LIST:
		if (strcmp(text, "[") || strcmp(s->tok[s->n - 1].text, "]"))
			lvs_conf_fault(p, "list expected: %s; write \"[ one two ]\"", r->key);
		break;
	case K_SKIP_WORD:
		break;
	}
	if (r->told && strcmp(text, "0"))
		lvs_conf_warn(p, "%s: %s", r->key, r->told);
}

/* address = "192.0.2.10 eth0:1": all words were put into one pair of quotes. */
static void split_quoted(struct lvs_stmt *s)
{
	char *rest, *word;

	if (s->n != 3 || !s->tok[2].quoted || !strtok_r(s->tok[2].text, " \t", &rest))
		return;
	while (s->n < LVS_MAX_TOKENS && (word = strtok_r(NULL, " \t", &rest)) != NULL)
		s->tok[s->n++] = (struct lvs_token){ word, true };
	/* What has no room makes the last word invalid, so that it is not dropped in silence. */
	if (s->n == LVS_MAX_TOKENS && rest && rest[strspn(rest, " \t")])
		rest[-1] = ' ';
}

/* Warns when a key of one block gets a second, different value. */
static void note_key(struct lvs_parser *p, const struct row *r, const struct lvs_stmt *s, struct lvs_seen *seen)
{
	uint32_t value = CLU_FNV32_BASIS;

	_Static_assert(sizeof(global_rows) <= LVS_MAX_KEYS * sizeof(*r) && sizeof(virtual_rows) <= LVS_MAX_KEYS * sizeof(*r),
		"LVS_MAX_KEYS is too small");
	/* Gateways count for each family, and floating addresses add up. rgmanager begins the block of each element with "active = 1". */
	if (r->kind == K_GATEWAYS || r->kind == K_GATEWAY_MASK || r->kind == K_PLAIN ||
		(p->is_inline && !strcmp(r->key, "active")))
		return;
	for (unsigned i = 2; i < s->n; i++)
		value = clu_fnv32(value, s->tok[i].text, strlen(s->tok[i].text));
	if (seen->line && seen->value != value)
		lvs_conf_warn(p, "%s is set again, and replaces the value of line %u; remove one of them", r->key, seen->line);
	*seen = (struct lvs_seen){ p->line, value };
}

static void assignment(struct lvs_parser *p, struct lvs_stmt *s, const struct row *rows, unsigned n, void *target,
	struct lvs_seen *seen, const char *level)
{
	const char *key = s->tok[0].text;
	unsigned want;
	bool floating;

	for (unsigned i = 0; i < n; i++) {
		const struct row *r = &rows[i];

		if (strcmp(r->key, key))
			continue;
		floating = r->kind == K_FLOAT || r->kind == K_GATEWAYS || r->kind == K_PLAIN;
		if (floating)
			split_quoted(s);
		want = r->kind == K_GATEWAYS && s->n >= 6 ? 6 : floating ? 4 : 3;
		if (r->kind == K_PLAIN && s->n > want)
			want = s->n + s->n % 2;
		if (s->n > 1 && strcmp(s->tok[1].text, "=")) {
			lvs_conf_fault(p, "equal (=) expected after command: \"%s\"; write \"%s = VALUE\"", key, key);
		} else if (s->n < want) {
			lvs_conf_fault(p, "missing arguments: %s takes %s", key,
				floating ? "an address and a device (\"192.0.2.10 eth0:1\")" : "a value");
		} else if (s->n > want && r->kind != K_SKIP_LIST) {
			lvs_conf_fault(p, "unexpected arguments: \"%.80s\" after %s; quote a value that holds blanks",
				s->tok[want].text, key);
		} else {
			if (target == p->virt && !strcmp(key, "active"))
				p->told_active = true;
			if (target == p->server && !strcmp(key, "active"))
				p->told_server_active = true;
			if (target == p->virt && !strcmp(key, "port") && p->virt->n_servers)
				lvs_conf_warn(p, "port stands behind a server block: the servers above keep port %u", p->virt->port);
			note_key(p, r, s, &seen[i]);
			set_value(p, r, s, target);
		}
		return;
	}
	lvs_conf_fault(p, "unknown command: \"%.80s\" is no key %s; see lvs.cf(5) for those that are", key, level);
}

/* False: the key is none of override_rows. Few servers set one, so their values get room only now. */
static bool assign_override(struct lvs_parser *p, struct lvs_stmt *s)
{
	struct lvs_server *server = p->server;

	for (unsigned i = 0; i < sizeof(override_rows) / sizeof(override_rows[0]); i++) {
		if (strcmp(override_rows[i].key, s->tok[0].text))
			continue;
		if (!server->own && !(server->own = calloc(1, sizeof(*server->own)))) {
			p->error = -ENOMEM;
			return true;
		}
		server->own->has_kind |= override_rows[i].kind == K_CHECK;
		assignment(p, s, &override_rows[i], 1, server->own,
			&p->seen_server[sizeof(server_rows) / sizeof(server_rows[0]) + i], "of a server block");
		return true;
	}
	return false;
}

void lvs_conf_assign(struct lvs_parser *p, struct lvs_stmt *s)
{
	if (p->server && assign_override(p, s))
		return;
	if (p->track)
		assignment(p, s, track_rows, sizeof(track_rows) / sizeof(track_rows[0]), p->track, p->seen_virtual, "of a track block");
	else if (p->server)
		assignment(p, s, server_rows, sizeof(server_rows) / sizeof(server_rows[0]), p->server, p->seen_server,
			"of a server block");
	else if (p->virt)
		assignment(p, s, virtual_rows, sizeof(virtual_rows) / sizeof(virtual_rows[0]), p->virt, p->seen_virtual,
			p->failover ? "of a failover block" : "of a virtual block");
	else
		assignment(p, s, global_rows, sizeof(global_rows) / sizeof(global_rows[0]), p->conf, p->seen_global,
			"at the top of the file");
}
