/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_reply.h"

#include <ctype.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DNS_HEAD 12
#define DNS_SERVFAIL 2
#define REGEX_BYTES 254 /* COMPAT: so much of an answer is given to the expression (doc/original/lvs.md 7) */

static enum lvs_match match_regex(const struct lvs_check_spec *spec, const unsigned char *answer, unsigned len,
	bool complete)
{
	char pattern[LVS_TEXT_MAX], text[REGEX_BYTES + 1];
	unsigned n = len < REGEX_BYTES ? len : REGEX_BYTES;
	bool hit;
	regex_t re;

	memcpy(pattern, spec->expect, spec->expect_len);
	pattern[spec->expect_len] = '\0';
	memcpy(text, answer, n);
	text[n] = '\0';
	/* Compiled per answer: a check is rare, and its configuration may change at any time. */
	if (regcomp(&re, pattern, REG_EXTENDED | REG_NOSUB))
		return LVS_MATCH_NO;
	hit = n && !regexec(&re, text, 0, NULL, 0);
	regfree(&re);
	return hit ? LVS_MATCH_YES : complete || n == REGEX_BYTES ? LVS_MATCH_NO
								  : LVS_MATCH_MORE;
}

enum lvs_match lvs_expect_match(const struct lvs_check_spec *spec, const unsigned char *answer, unsigned len,
	bool complete)
{
	unsigned n = len < spec->expect_len ? len : spec->expect_len;

	if (spec->use_regex)
		return match_regex(spec, answer, len, complete);
	/* COMPAT: "*" is one byte of anything. */
	if (spec->expect_len == 1 && spec->expect[0] == '*')
		return len ? LVS_MATCH_YES : complete ? LVS_MATCH_NO
						      : LVS_MATCH_MORE;
	if (memcmp(answer, spec->expect, n))
		return LVS_MATCH_NO;
	if (n == spec->expect_len)
		return LVS_MATCH_YES;
	return complete ? LVS_MATCH_NO : LVS_MATCH_MORE;
}

size_t lvs_tls_name_len(const char *host)
{
	size_t len = strcspn(host, ":");
	struct lvs_addr address;

	if (*host == '[' || strspn(host, "0123456789.") == len || lvs_addr_parse(host, &address) == 0)
		return 0;
	return len - (host[len - 1] == '.');
}

void lvs_http_request(const struct lvs_check_spec *spec, const struct lvs_addr *addr, uint16_t port, struct clu_buf *ret)
{
	char text[LVS_ADDR_TEXT];

	clu_buf_printf(ret, "GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: lvsd\r\nConnection: close\r\n\r\n",
		spec->path[0] ? spec->path : "/", spec->host[0] ? spec->host : lvs_addr_port_text(addr, port, text));
}

static bool status_is_good(const struct lvs_ranges *good, unsigned status)
{
	for (unsigned i = 0; i < good->n; i++) {
		if (status >= good->at[i].from && status <= good->at[i].to)
			return true;
	}
	return !good->n && status / 100 == 2;
}

/* The data of the chunks that have come so far. Returns whether the last chunk is among them. */
static bool join_chunks(const char *at, const char *end, struct clu_buf *ret)
{
	const char *line_end;

	while ((line_end = memchr(at, '\n', (size_t)(end - at))) != NULL) {
		size_t size = isxdigit((unsigned char)*at) ? strtoul(at, NULL, 16) : 0, left = (size_t)(end - line_end - 1);

		if (!size)
			return true;
		clu_buf_append(ret, line_end + 1, size < left ? size : left);
		if (size >= left || left - size < 2)
			break;
		at = line_end + 1 + size + 2;
	}
	return false;
}

/* The value of a header, or NULL. name: "\nName:". */
static const char *header(const char *head, const char *body, const char *name)
{
	const char *at = strcasestr(head, name);

	return at && at < body ? at + strlen(name) + strspn(at + strlen(name), " \t") : NULL;
}

static enum lvs_match match_body(const char *wanted, const char *head, const char *body, const char *end, bool complete)
{
	const char *coding = header(head, body, "\nTransfer-Encoding:"), *length = header(head, body, "\nContent-Length:");
	struct clu_buf joined = CLU_BUF_INIT;
	bool found;

	if (coding && !strncasecmp(coding, "chunked", 7)) {
		complete |= join_chunks(body, end, &joined);
		body = clu_buf_text(&joined);
		end = body + joined.len;
	} else if (length) {
		complete |= (size_t)(end - body) >= strtoul(length, NULL, 10);
	}
	found = memmem(body, (size_t)(end - body), wanted, strlen(wanted)) != NULL;
	clu_buf_free(&joined);
	return found ? LVS_MATCH_YES : complete ? LVS_MATCH_NO
						: LVS_MATCH_MORE;
}

enum lvs_match lvs_http_match(const struct lvs_check_spec *spec, const char *answer, size_t len, bool complete,
	char why[LVS_WHY_MAX])
{
	const char *end = answer + len, *body;
	unsigned status;

	for (;; answer = body) {
		const char *crlf = strstr(answer, "\r\n\r\n"), *lf = strstr(answer, "\n\n");

		body = lf && (!crlf || lf < crlf) ? lf + 2 : crlf ? crlf + 4
								  : NULL;
		snprintf(why, LVS_WHY_MAX, "answer is no HTTP (%zu bytes)", len);
		if (memcmp(answer, "HTTP/1.", end - answer < 7 ? (size_t)(end - answer) : 7))
			return LVS_MATCH_NO;
		if (!body)
			return complete ? LVS_MATCH_NO : LVS_MATCH_MORE;
		if (body - answer < 12 || answer[8] != ' ' || strspn(answer + 9, "0123456789") != 3)
			return LVS_MATCH_NO;
		status = (unsigned)strtoul(answer + 9, NULL, 10);
		if (status / 100 != 1) /* an interim response is followed by the real one */
			break;
	}
	snprintf(why, LVS_WHY_MAX, "HTTP status %u", status);
	if (!status_is_good(&spec->status, status))
		return LVS_MATCH_NO;
	if (!spec->body[0])
		return LVS_MATCH_YES;
	switch (match_body(spec->body, answer, body, end, complete)) {
	case LVS_MATCH_YES:
		return LVS_MATCH_YES;
	case LVS_MATCH_MORE:
		return LVS_MATCH_MORE;
	case LVS_MATCH_NO:
		break;
	}
	snprintf(why, LVS_WHY_MAX, "HTTP status %u, but the body lacks check_body", status);
	return LVS_MATCH_NO;
}

/* RFC 1035 4.1: one question of type SOA, class IN, recursion desired; 4.2.2: over TCP with its length in front. */
bool lvs_dns_request(const struct lvs_check_spec *spec, uint16_t id, struct clu_buf *ret)
{
	unsigned char m[2 + DNS_HEAD + LVS_HOST_MAX + 8] = { [2] = id >> 8, id & 0xff, 1, 0, 0, 1 };
	size_t n = 2 + DNS_HEAD;

	for (const char *label = strcmp(spec->host, ".") ? spec->host : ""; *label;) {
		size_t len = strcspn(label, ".");

		if (!len || len > 63)
			return false;
		m[n++] = (unsigned char)len;
		memcpy(m + n, label, len);
		n += len;
		label += len + (label[len] == '.');
	}
	memcpy(m + n, "\0\0\6\0\1", 5);
	n += 5;
	m[0] = (unsigned char)((n - 2) >> 8);
	m[1] = (unsigned char)(n - 2);
	clu_buf_append(ret, spec->udp ? m + 2 : m, spec->udp ? n - 2 : n);
	return true;
}

enum lvs_match lvs_dns_match(const struct lvs_check_spec *spec, uint16_t id, const unsigned char *answer, size_t len,
	bool complete, char why[LVS_WHY_MAX])
{
	static const char *const codes[] = { "NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED" };
	size_t at = spec->udp ? 0 : 2;
	unsigned code;

	snprintf(why, LVS_WHY_MAX, "answer is no DNS response to the query (%zu bytes)", len);
	if (len < at + DNS_HEAD)
		return complete ? LVS_MATCH_NO : LVS_MATCH_MORE;
	if ((answer[at] << 8 | answer[at + 1]) != id || !(answer[at + 2] & 0x80))
		return LVS_MATCH_NO;
	code = answer[at + 3] & 0xf;
	snprintf(why, LVS_WHY_MAX, "DNS %s", code < sizeof(codes) / sizeof(*codes) ? codes[code] : "error");
	/* A server that has only zones of its own refuses the question for the root. */
	return (spec->host[0] ? code == 0 : code != DNS_SERVFAIL) ? LVS_MATCH_YES : LVS_MATCH_NO;
}

bool lvs_load_parse(const char *output, double *ret)
{
	const char *at = strstr(output, "load");
	char *end;

	if (!at)
		return false;
	at += strcspn(at, "0123456789\n");
	*ret = strtod(at, &end);
	return isdigit((unsigned char)*at) && *ret < 1e6;
}
