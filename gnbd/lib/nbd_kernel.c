/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "nbd_kernel.h"

#include <errno.h>
#include <linux/nbd-netlink.h>
#include <netlink/genl/ctrl.h>
#include <netlink/genl/genl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "clu_capture.h"
#include "clu_clock.h"

#define MODPROBE_S 120u
#define DISCONNECT_ON_CLOSE 2u /* NBD_CFLAG_DISCONNECT_ON_CLOSE of linux/nbd.h, whose other names clash with ours */

struct nbd_kernel {
	struct nl_sock *sock, *hear;
	int family;
	uint32_t awaited; /* the device whose link is to die; NBD_KERNEL_ANY: it has */
};

/* libnl's errors as those of the system. */
static int as_errno(int r)
{
	switch (-r) {
	case 0:
		return 0;
	case NLE_BUSY:
		return -EBUSY;
	case NLE_PERM:
	case NLE_NOACCESS:
		return -EPERM;
	case NLE_INVAL:
		return -EINVAL;
	case NLE_OBJ_NOTFOUND:
	case NLE_NODEV:
		return -ENODEV;
	case NLE_NOMEM:
		return -ENOMEM;
	case NLE_AGAIN:
		return -EAGAIN;
	default:
		return -EIO;
	}
}

/* ---- sending ---- */

static int on_index(struct nl_msg *msg, void *data)
{
	struct nlattr *attrs[NBD_ATTR_MAX + 1];

	if (genlmsg_parse(nlmsg_hdr(msg), 0, attrs, NBD_ATTR_MAX, NULL) == 0 && attrs[NBD_ATTR_INDEX])
		*(uint32_t *)data = nla_get_u32(attrs[NBD_ATTR_INDEX]);
	return NL_OK;
}

static int put_socket(struct nl_msg *m, int fd)
{
	struct nlattr *all = nla_nest_start(m, NBD_ATTR_SOCKETS), *one = all ? nla_nest_start(m, NBD_SOCK_ITEM) : NULL;

	if (!one || nla_put_u32(m, NBD_SOCK_FD, (uint32_t)fd) < 0)
		return -NLE_NOMEM;
	nla_nest_end(m, one);
	nla_nest_end(m, all);
	return 0;
}

static int ask(struct nbd_kernel *k, uint8_t command, const struct nbd_kernel_device *d, uint32_t *ret_index)
{
	struct nl_msg *m = nlmsg_alloc();
	int r = m && genlmsg_put(m, NL_AUTO_PORT, NL_AUTO_SEQ, k->family, 0, 0, command, NBD_GENL_VERSION) ? 0 : -NLE_NOMEM;

	if (!r && d->index != NBD_KERNEL_ANY)
		r = nla_put_u32(m, NBD_ATTR_INDEX, d->index);
	if (!r && d->size)
		r = nla_put_u64(m, NBD_ATTR_SIZE_BYTES, d->size);
	if (!r && d->block)
		r = nla_put_u64(m, NBD_ATTR_BLOCK_SIZE_BYTES, d->block);
	if (!r && d->flags)
		r = nla_put_u64(m, NBD_ATTR_SERVER_FLAGS, d->flags);
	if (!r && d->dead_s)
		r = nla_put_u64(m, NBD_ATTR_DEAD_CONN_TIMEOUT, d->dead_s);
	if (!r && d->end_on_close)
		r = nla_put_u64(m, NBD_ATTR_CLIENT_FLAGS, DISCONNECT_ON_CLOSE);
	if (!r && d->backend)
		r = nla_put_string(m, NBD_ATTR_BACKEND_IDENTIFIER, d->backend);
	if (!r && d->socket)
		r = put_socket(m, *d->socket);
	if (!r) {
		r = nl_send_auto(k->sock, m);
		(void)nl_socket_modify_cb(k->sock, NL_CB_VALID, NL_CB_CUSTOM, on_index, ret_index);
		/* The answer, if there is one, then the acknowledgement. */
		r = r < 0 ? r : nl_wait_for_ack(k->sock);
	}
	nlmsg_free(m);
	return as_errno(r);
}

int nbd_kernel_connect(struct nbd_kernel *k, struct nbd_kernel_device *d)
{
	uint32_t index = d->index;
	int r = ask(k, NBD_CMD_CONNECT, d, &index);

	if (!r && index == NBD_KERNEL_ANY)
		r = -EPROTO;
	d->index = index;
	return r;
}

int nbd_kernel_change(struct nbd_kernel *k, const struct nbd_kernel_device *d)
{
	uint32_t index;

	return ask(k, NBD_CMD_RECONFIGURE, d, &index);
}

int nbd_kernel_disconnect(struct nbd_kernel *k, uint32_t number)
{
	const struct nbd_kernel_device d = { .index = number };
	uint32_t index;

	return ask(k, NBD_CMD_DISCONNECT, &d, &index);
}

/* ---- hearing ---- */

static int on_event(struct nl_msg *msg, void *data)
{
	struct nbd_kernel *k = data;
	uint32_t index = NBD_KERNEL_ANY;

	if (genlmsg_hdr(nlmsg_hdr(msg))->cmd != NBD_CMD_LINK_DEAD)
		return NL_OK;
	(void)on_index(msg, &index);
	if (index == k->awaited)
		k->awaited = NBD_KERNEL_ANY;
	return NL_OK;
}

void nbd_kernel_await_dead_link(struct nbd_kernel *k, uint32_t index, unsigned wait_ms)
{
	const uint64_t until = clu_clock_ms(CLOCK_MONOTONIC) + wait_ms;
	struct pollfd p = { nl_socket_get_fd(k->hear), POLLIN, 0 };

	k->awaited = index;
	for (uint64_t now; k->awaited == index && (now = clu_clock_ms(CLOCK_MONOTONIC)) < until;)
		if (poll(&p, 1, (int)(until - now)) > 0)
			(void)nl_recvmsgs_default(k->hear);
	while (poll(&p, 1, 0) > 0 && nl_recvmsgs_default(k->hear) >= 0)
		;
}

/* ---- start and end ---- */

int nbd_kernel_open(struct nbd_kernel **ret, struct clu_buf *why)
{
	struct nbd_kernel *k = calloc(1, sizeof(*k));
	int group, r = -ENOMEM;

	if (!k)
		return -ENOMEM;
	k->sock = nl_socket_alloc();
	k->hear = nl_socket_alloc();
	if (!k->sock || !k->hear || genl_connect(k->sock) < 0 || genl_connect(k->hear) < 0)
		goto fail;
	k->family = genl_ctrl_resolve(k->sock, NBD_GENL_FAMILY_NAME);
	if (k->family < 0) {
		(void)clu_capture((const char *const[]){ "/sbin/modprobe", "-q", "nbd", NULL }, MODPROBE_S, NULL, NULL);
		k->family = genl_ctrl_resolve(k->sock, NBD_GENL_FAMILY_NAME);
	}
	r = -ENODEV;
	if (k->family < 0) {
		clu_buf_str(why, "the kernel has no nbd driver; install its module and load it: modprobe nbd");
		goto fail;
	}
	nl_socket_disable_seq_check(k->hear);
	(void)nl_socket_set_nonblocking(k->hear);
	(void)nl_socket_modify_cb(k->hear, NL_CB_VALID, NL_CB_CUSTOM, on_event, k);
	group = genl_ctrl_resolve_grp(k->sock, NBD_GENL_FAMILY_NAME, NBD_GENL_MCAST_GROUP_NAME);
	if (group < 0 || nl_socket_add_membership(k->hear, group) < 0) {
		clu_buf_str(why, "the kernel's nbd driver does not tell of dead connections; use a kernel from 4.12 on");
		goto fail;
	}
	*ret = k;
	return 0;
fail:
	nbd_kernel_close(k);
	return r;
}

void nbd_kernel_close(struct nbd_kernel *k)
{
	if (!k)
		return;
	nl_socket_free(k->sock);
	nl_socket_free(k->hear);
	free(k);
}
