/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "gnbd_remote.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "nbd_tls.h"

#define ANSWER_MAX (4u * 1024 * 1024) /* of one reply that is believed in */

/* ---- connecting ---- */

static int connect_until(const struct addrinfo *a, uint64_t until_ms)
{
	static const int on = 1;
	int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), r = 0;
	socklen_t len = sizeof(r);
	struct pollfd p = { fd, POLLOUT, 0 };
	uint64_t now = nbd_now_ms();

	if (fd < 0)
		return -errno;
	if (connect(fd, a->ai_addr, a->ai_addrlen) < 0) {
		r = errno;
		if (r == EINPROGRESS) {
			r = now < until_ms && poll(&p, 1, (int)(until_ms - now)) == 1 ? 0 : ETIMEDOUT;
			if (!r)
				(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &r, &len);
		}
	}
	if (r) {
		close(fd);
		return -r;
	}
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	(void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) & ~O_NONBLOCK);
	return fd;
}

static int dial(const char *host, uint16_t port, uint64_t until_ms, struct clu_buf *why)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG };
	struct addrinfo *all = NULL;
	char service[8];
	int r, fd = -EHOSTUNREACH;

	snprintf(service, sizeof(service), "%u", port);
	r = getaddrinfo(host, service, &hints, &all);
	if (r) {
		clu_buf_printf(why, "cannot connect to %s: the name is not known (%s)", host, gai_strerror(r));
		return -EHOSTUNREACH;
	}
	for (const struct addrinfo *a = all; a && fd < 0; a = a->ai_next)
		fd = connect_until(a, until_ms);
	freeaddrinfo(all);
	if (fd < 0)
		clu_buf_printf(why, "cannot connect to %s (%d) : %s", host, -fd, strerror(-fd));
	return fd;
}

/* ---- options ---- */

static int put(struct gnbd_remote *r, uint32_t option, const void *data, size_t len)
{
	uint8_t head[NBD_OPTION_BYTES];
	struct iovec v[2] = { { head, sizeof(head) }, { (void *)data, len } };

	nbd_put64(head, NBD_OPT_MAGIC);
	nbd_put32(head + 8, option);
	nbd_put32(head + 12, (uint32_t)len);
	return nbd_link_send(&r->link, v, len ? 2 : 1);
}

/* One reply to the option; its data in ret. */
static int get(struct gnbd_remote *r, uint32_t option, uint32_t *ret_type, struct clu_buf *ret)
{
	uint8_t head[NBD_REPLY_BYTES];
	uint32_t len;
	void *room;
	int e = nbd_link_recv_all(&r->link, head, sizeof(head), r->until_ms);

	clu_buf_free(ret);
	if (e < 0)
		return e;
	len = nbd_get32(head + 16);
	*ret_type = nbd_get32(head + 12);
	if (nbd_get64(head) != NBD_REP_MAGIC || nbd_get32(head + 8) != option || len > ANSWER_MAX)
		return -EPROTO;
	if (!len)
		return 0;
	room = clu_buf_grow(ret, len);
	return room ? nbd_link_recv_all(&r->link, room, len, r->until_ms) : -ENOMEM;
}

static int refused(uint32_t type, const struct clu_buf *said, struct clu_buf *why)
{
	static const struct {
		uint32_t type;
		int error;
		const char *text;
	} errors[] = {
		{ NBD_REP_ERR_UNSUP, -EOPNOTSUPP, "the server does not know this request" },
		{ NBD_REP_ERR_POLICY, -EACCES, "the server does not allow it" },
		{ NBD_REP_ERR_TLS_REQD, -EACCES, "the server wants TLS" },
		{ NBD_REP_ERR_UNKNOWN, -ENOENT, "there is no such export" },
		{ NBD_REP_ERR_SHUTDOWN, -ESHUTDOWN, "the server is ending" },
		{ NBD_REP_ERR_BLOCK_SIZE_REQD, -EINVAL, "the server wants its block size to be asked for" },
	};
	int error = -EPROTO;
	const char *text = "the server refused it";

	for (unsigned i = 0; i < sizeof(errors) / sizeof(*errors); i++) {
		if (errors[i].type == type) {
			error = errors[i].error;
			text = errors[i].text;
		}
	}
	clu_buf_str(why, said->len ? clu_buf_text(said) : text);
	return error;
}

static int broken(int error, struct clu_buf *why)
{
	const char *text = strerror(-error);

	if (error == -EPROTO)
		text = "the server does not speak NBD as it should";
	else if (error == -EPIPE)
		text = "the server ended the connection";
	else if (error == -ETIMEDOUT)
		text = "the server does not answer in time";
	if (!why->len)
		clu_buf_str(why, text);
	return error;
}

static int start_tls(struct gnbd_remote *r, const struct gnbd_identity *id, struct clu_buf *why)
{
	struct clu_buf said = CLU_BUF_INIT;
	uint32_t type = 0;
	int e = put(r, NBD_OPT_STARTTLS, NULL, 0);

	if (!e)
		e = get(r, NBD_OPT_STARTTLS, &type, &said);
	if (!e && type != NBD_REP_ACK)
		e = refused(type, &said, why);
	clu_buf_free(&said);
	return e ? e : nbd_tls_connect(r->link.fd, id->user, id->key, id->key_len, r->until_ms, &r->link.tls, why);
}

int gnbd_remote_open(struct gnbd_remote *r, const char *host, uint16_t port, const struct gnbd_identity *id, unsigned deadline_ms,
	struct clu_buf *why)
{
	uint8_t hello[18], flags[4];
	struct iovec v = { flags, sizeof(flags) };
	int e;

	*r = (struct gnbd_remote){ .until_ms = nbd_now_ms() + deadline_ms };
	r->link.fd = dial(host, port, r->until_ms, why);
	if (r->link.fd < 0)
		return r->link.fd;
	e = nbd_link_recv_all(&r->link, hello, sizeof(hello), r->until_ms);
	if (!e && (nbd_get64(hello) != NBD_MAGIC || nbd_get64(hello + 8) != NBD_OPT_MAGIC ||
			  !(nbd_get16(hello + 16) & NBD_FLAG_FIXED_NEWSTYLE)))
		e = -EPROTO;
	if (!e) {
		nbd_put32(flags, nbd_get16(hello + 16) & (NBD_FLAG_FIXED_NEWSTYLE | NBD_FLAG_NO_ZEROES));
		e = nbd_link_send(&r->link, &v, 1);
	}
	if (!e && id->user)
		e = start_tls(r, id, why);
	if (e < 0) {
		gnbd_remote_close(r);
		return broken(e, why);
	}
	return 0;
}

void gnbd_remote_close(struct gnbd_remote *r)
{
	nbd_tls_free(r->link.tls);
	if (r->link.fd >= 0)
		close(r->link.fd);
	r->link = (struct nbd_link){ .fd = -1 };
}

int gnbd_remote_ask(struct gnbd_remote *r, const Hawser__GnbdRequest *q, Hawser__GnbdAnswer **ret, bool *ret_answered,
	struct clu_buf *why)
{
	struct clu_buf req = CLU_BUF_INIT, said = CLU_BUF_INIT;
	void *room = clu_buf_grow(&req, hawser__gnbd_request__get_packed_size(q));
	Hawser__GnbdAnswer *a = NULL;
	uint32_t type = 0;
	int e = room ? 0 : -ENOMEM;

	*ret_answered = false;
	if (!e) {
		(void)hawser__gnbd_request__pack(q, room);
		e = put(r, NBD_OPT_CONTROL, req.data, req.len);
	}
	if (!e)
		e = get(r, NBD_OPT_CONTROL, &type, &said);
	if (!e && type == NBD_REP_CONTROL) {
		a = hawser__gnbd_answer__unpack(NULL, said.len, (const uint8_t *)said.data);
		e = a ? get(r, NBD_OPT_CONTROL, &type, &said) : -EPROTO; /* the ACK */
	} else if (!e) {
		e = refused(type, &said, why);
	}
	clu_buf_free(&req);
	clu_buf_free(&said);
	if (!e) {
		*ret_answered = true;
		e = a->error;
		if (e < 0)
			clu_buf_str(why, *a->why ? a->why : strerror(-e));
	}
	if (!e && ret)
		*ret = a;
	else if (a)
		hawser__gnbd_answer__free_unpacked(a, NULL);
	return e < 0 ? broken(e, why) : 0;
}

int gnbd_remote_list(struct gnbd_remote *r, struct clu_buf *ret, struct clu_buf *why)
{
	struct clu_buf said = CLU_BUF_INIT;
	uint32_t type = 0;
	int e = put(r, NBD_OPT_LIST, NULL, 0);

	while (!e) {
		uint32_t len;

		e = get(r, NBD_OPT_LIST, &type, &said);
		if (e || type == NBD_REP_ACK)
			break;
		if (type != NBD_REP_SERVER) {
			e = type & NBD_REP_ERROR ? refused(type, &said, why) : -EPROTO;
			break;
		}
		len = said.len >= 4 ? nbd_get32(said.data) : UINT32_MAX;
		if (len > said.len - 4) {
			e = -EPROTO;
			break;
		}
		clu_buf_append(ret, said.data + 4, len);
		clu_buf_append(ret, "", 1);
	}
	clu_buf_free(&said);
	return e < 0 ? broken(e, why) : 0;
}

/* INFO replies until ACK. */
static int read_info(struct gnbd_remote *r, struct nbd_session *ret, struct clu_buf *said, struct clu_buf *why)
{
	bool known = false;
	uint32_t type;

	for (;;) {
		int e = get(r, NBD_OPT_GO, &type, said);

		if (e < 0)
			return e;
		if (type == NBD_REP_ACK)
			return known ? 0 : -EPROTO;
		if (type & NBD_REP_ERROR)
			return refused(type, said, why);
		if (type != NBD_REP_INFO || said->len < 2)
			return -EPROTO;
		if (nbd_get16(said->data) == NBD_INFO_EXPORT && said->len == 12) {
			ret->size = nbd_get64(said->data + 2);
			ret->flags = nbd_get16(said->data + 10);
			known = true;
		} else if (nbd_get16(said->data) == NBD_INFO_BLOCK_SIZE && said->len == 14) {
			ret->min_block = nbd_get32(said->data + 2);
		}
	}
}

int gnbd_remote_go(struct gnbd_remote *r, const char *name, struct nbd_session *ret, struct clu_buf *why)
{
	size_t len = strlen(name);
	struct clu_buf data = CLU_BUF_INIT, said = CLU_BUF_INIT;
	uint8_t *at = len > NBD_NAME_MAX ? NULL : clu_buf_grow(&data, 4 + len + 4);
	int e = at ? 0 : -EINVAL;

	*ret = (struct nbd_session){ .min_block = 1 };
	if (at) {
		nbd_put32(at, (uint32_t)len);
		memcpy(at + 4, name, len);
		nbd_put16(at + 4 + len, 1);
		nbd_put16(at + 6 + len, NBD_INFO_BLOCK_SIZE);
		e = put(r, NBD_OPT_GO, data.data, data.len);
	}
	if (!e)
		e = read_info(r, ret, &said, why);
	clu_buf_free(&data);
	clu_buf_free(&said);
	return e < 0 ? broken(e, why) : 0;
}
