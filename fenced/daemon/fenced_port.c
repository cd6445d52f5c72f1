/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fenced_port.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_log.h"
#include "fenced_options.h"

#define BATCH 64 /* a flood must not keep the loop from its other work */
#define CONSEQUENCE "failovers wait for corosync's timeouts"

static struct fenced_udp udp = { .fd = -1 };
static struct fenced_contacts known;

static bool read_text(const struct cman_knet *knet, const char *key, char *ret, size_t size)
{
	cmap_value_types_t type;

	return cmap_get(cman_knet_map(knet, key), key, ret, &size, &type) == CS_OK && type == CMAP_VALUETYPE_STRING;
}

static void read_links(const struct cman_knet *knet, unsigned position, uint32_t nodeid, struct fenced_contacts *ret)
{
	char key[64], text[256];

	for (unsigned link = 0; link < CMAN_MAX_LINKS; link++) {
		snprintf(key, sizeof(key), "nodelist.node.%u.ring%u_addr", position, link);
		if (!read_text(knet, key, text, sizeof(text)))
			return;
		if (fdom_address_read(text, &ret->links[ret->n].host))
			ret->links[ret->n++].nodeid = nodeid;
	}
}

void fenced_contacts_read(const struct cman_knet *knet, struct fenced_contacts *ret)
{
	struct clu_buf why = CLU_BUF_INIT;
	uint32_t nodes[CLU_MAX_NODES];

	memset(ret, 0, sizeof(*ret));
	if (!read_text(knet, "totem.keyfile", ret->keyfile, sizeof(ret->keyfile)))
		return;
	if (fenced_udp_key(ret->keyfile, ret->key, &why) < 0)
		snprintf(ret->error, sizeof(ret->error), "%s", clu_buf_text(&why));
	clu_buf_free(&why);
	for (unsigned position = 0, left = cman_knet_nodes(knet, nodes); left && position < 2 * CLU_MAX_NODES; position++) {
		char key[64];
		uint32_t nodeid;

		snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", position);
		nodeid = (uint32_t)cman_knet_number(knet, key);
		left -= nodeid != 0;
		if (nodeid)
			read_links(knet, position, nodeid, ret);
	}
}

static int on_readable(int32_t fd, int32_t revents, void *shell)
{
	uint8_t bytes[FENCED_UDP_BYTES];
	ssize_t len;

	for (unsigned i = 0; i < BATCH && (len = fenced_udp_receive(&udp, bytes)) != -EAGAIN; i++)
		if (len > 0)
			clu_shell_device_said(shell,
				&(struct clu_device){ .what = FDOM_DEVICE_DATAGRAM, .data = bytes, .len = (size_t)len });
	return 0;
}

void fenced_port_close(qb_loop_t *loop)
{
	if (udp.fd < 0)
		return;
	(void)qb_loop_poll_del(loop, udp.fd);
	close(udp.fd);
	udp.fd = -1;
}

static void port_open(struct clu_shell *shell, qb_loop_t *loop)
{
	int r = fenced_udp_open(&udp, true);

	r = r < 0 ? r : qb_loop_poll_add(loop, QB_LOOP_MED, udp.fd, POLLIN, shell, on_readable);
	if (r >= 0)
		return;
	clu_log(CLU_WARNING, "UDP port " FDOM_PORT " cannot be opened (%s), so " CONSEQUENCE "; free it, and restart fenced",
		strerror(-r));
	fenced_port_close(loop);
}

static void tell_core(struct clu_shell *shell)
{
	struct clu_buf record = CLU_BUF_INIT;
	struct clu_device said = { .what = FDOM_DEVICE_CHANNEL, .id = udp.fd >= 0 };
	char text[INET6_ADDRSTRLEN];

	clu_buf_printf(&record, "%s\n", known.keyfile);
	for (const struct fenced_link *l = known.links; l < known.links + known.n; l++)
		if (inet_ntop(l->host.bytes == 4 ? AF_INET : AF_INET6, l->host.address, text, sizeof(text)))
			clu_buf_printf(&record, "%s\n", text);
	said.data = record.data;
	said.len = said.id && !record.error ? record.len : 0;
	clu_shell_device_said(shell, &said);
	clu_buf_free(&record);
}

void fenced_port_update(struct clu_shell *shell, qb_loop_t *loop, const struct fenced_contacts *contacts)
{
	if (!memcmp(&known, contacts, sizeof(known)))
		return;
	known = *contacts;
	memcpy(udp.key, known.key, sizeof(udp.key));
	if (*known.error)
		clu_log(CLU_WARNING, CONSEQUENCE ": %s", known.error);
	if (*known.error || !*known.keyfile)
		fenced_port_close(loop);
	else if (udp.fd < 0)
		port_open(shell, loop);
	tell_core(shell);
}

/* A datagram that cannot be sent is a lost one. A path that is a link of corosync is no further path. */
void fenced_port_send(uint32_t nodeid, const void *data, size_t len)
{
	const void *payload = (const char *)data + sizeof(struct fdom_network);
	struct fdom_network path;

	memcpy(&path, data, sizeof(path));
	len -= sizeof(path);
	for (const struct fenced_link *l = known.links; l < known.links + known.n; l++) {
		if (!path.bytes && l->nodeid == nodeid)
			(void)fenced_udp_send(&udp, &l->host, payload, len);
		if (path.bytes == l->host.bytes && !memcmp(path.address, l->host.address, path.bytes))
			return;
	}
	if (path.bytes)
		(void)fenced_udp_send(&udp, &path, payload, len);
}
