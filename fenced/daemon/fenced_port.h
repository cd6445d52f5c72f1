/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries the core's datagrams, to the addresses and under the key that corosync runs with. */
#ifndef FENCED_PORT_H
#define FENCED_PORT_H

#include <qb/qbloop.h>

#include "clu_shell.h"
#include "cman_knet.h"
#include "fenced_udp.h"

struct fenced_contacts {
	char keyfile[1024]; /* "": corosync has no key, so nothing could be authenticated */
	char error[512];
	uint8_t key[CLU_KEY_DERIVED_BYTES];
	unsigned n;
	struct fenced_link {
		uint32_t nodeid;
		struct fdom_network host;
	} links[CLU_MAX_NODES * CMAN_MAX_LINKS];
};

void fenced_contacts_read(const struct cman_knet *knet, struct fenced_contacts *ret); /* blocks; the others do not */
void fenced_port_update(struct clu_shell *shell, qb_loop_t *loop, const struct fenced_contacts *contacts);
void fenced_port_send(uint32_t nodeid, const void *data, size_t len); /* FDOM_DEVICE_DATAGRAM */
void fenced_port_close(qb_loop_t *loop);

#endif
