/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A check's dialogue: one request sent, one reply read. */
#include "config.h"

#include "lvs_check_priv.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

#include "clu_random.h"

#define PLAIN_MAX 1024 /* bytes of an answer that are looked at */
#define HTTP_MAX (128u * 1024)
#define DNS_QUERIES 3 /* over UDP, within one timeout: a datagram may be lost (RFC 1035, 4.2.1) */

static enum lvs_match judge(const struct lvs_check *k, bool complete, char why[LVS_WHY_MAX])
{
	const char *text = clu_buf_text(&k->answer);
	enum lvs_match m;

	if (k->spec.kind == LVS_CHECK_DNS)
		return lvs_dns_match(&k->spec, (uint16_t)k->token, (const unsigned char *)text, k->answer.len, complete, why);
	if (k->spec.kind != LVS_CHECK_PLAIN)
		return lvs_http_match(&k->spec, text, k->answer.len, complete, why);
	m = lvs_expect_match(&k->spec, (const unsigned char *)text, (unsigned)k->answer.len, complete);
	if (m == LVS_MATCH_YES)
		snprintf(why, LVS_WHY_MAX, "answered");
	else
		snprintf(why, LVS_WHY_MAX, "answer is not what is expected (%zu bytes)", k->answer.len);
	return m;
}

static void on_answer(struct lvs_check *k, uint32_t events)
{
	size_t most = k->spec.kind == LVS_CHECK_HTTP || k->spec.kind == LVS_CHECK_HTTPS ? HTTP_MAX : PLAIN_MAX;
	enum lvs_match m = LVS_MATCH_MORE;
	char piece[16384], why[LVS_WHY_MAX];

	while (m == LVS_MATCH_MORE) {
		size_t room = most - k->answer.len < sizeof(piece) ? most - k->answer.len : sizeof(piece);
		ssize_t n = k->tls ? lvs_check_tls_recv(k, piece, room) : recv(k->fd, piece, room, 0);

		if (n < 0 && (errno == EAGAIN || errno == EINTR))
			return;
		if (n < 0) {
			lvs_check_result(k, false, "read: %s", strerror(errno));
			return;
		}
		clu_buf_append(&k->answer, piece, (size_t)n);
		/* A datagram is an answer by itself. */
		m = judge(k, !n || k->spec.udp || k->answer.len == most || k->answer.error, why);
	}
	if (m == LVS_MATCH_YES)
		lvs_check_result(k, true, "%s in %llu ms", why, (unsigned long long)lvs_check_ms(k));
	else
		lvs_check_result(k, false, "%s", k->answer.len ? why : "closed without an answer");
}

/* A fresh connection takes a request at once. */
static bool send_all(struct lvs_check *k, const void *data, size_t len)
{
	ssize_t n = k->tls ? lvs_check_tls_send(k, data, len) : send(k->fd, data, len, MSG_NOSIGNAL);

	if (n != (ssize_t)len)
		lvs_check_result(k, false, "write: %s", n < 0 ? strerror(errno) : "only in part");
	return n == (ssize_t)len;
}

static bool send_request(struct lvs_check *k)
{
	struct clu_buf request = CLU_BUF_INIT;
	bool sent;

	if (k->spec.kind == LVS_CHECK_PLAIN)
		return !k->spec.has_send || send_all(k, k->spec.send, k->spec.send_len);
	if (k->spec.kind != LVS_CHECK_DNS)
		lvs_http_request(&k->spec, &k->addr, k->port, &request);
	else if (!lvs_dns_request(&k->spec, (uint16_t)k->token, &request))
		lvs_check_result(k, false, "check_host is no domain name");
	sent = !k->done && send_all(k, request.data, request.len);
	clu_buf_free(&request);
	return sent;
}

void lvs_check_dialogue_repeat(struct lvs_check *k)
{
	k->repeats--;
	if (send_request(k))
		lvs_check_arm_part(k, "answer", DNS_QUERIES);
}

void lvs_check_dialogue_begin(struct lvs_check *k)
{
	if (k->spec.kind == LVS_CHECK_DNS) {
		k->token = (uint32_t)clu_random();
		k->repeats = k->spec.udp ? DNS_QUERIES - 1 : 0;
	}
	if (!send_request(k))
		return;
	if (k->spec.kind == LVS_CHECK_PLAIN && !k->spec.has_expect) {
		lvs_check_result(k, true, "sent in %llu ms", (unsigned long long)lvs_check_ms(k));
		return;
	}
	lvs_check_arm_part(k, "answer", k->repeats + 1);
	lvs_check_watch(k, EPOLLIN, on_answer);
}
