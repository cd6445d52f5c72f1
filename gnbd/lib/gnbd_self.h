/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Who this machine is towards a gnbd_serv: its node name and key. */
#ifndef GNBD_SELF_H
#define GNBD_SELF_H

#include "clu_conf.h"
#include "gnbd_key.h"
#include "gnbd_remote.h"

struct gnbd_self {
	char name[256];
	uint8_t key[GNBD_KEY_BYTES];
	struct gnbd_identity id; /* points into this struct */
};

/*
 * The name that the running cluster knows; before it runs, the one of cluster.conf that belongs to this machine. 0, or
 * negative errno and the reason.
 */
int gnbd_self(struct gnbd_self *ret, struct clu_buf *why);

/* The node's key by the present cluster.conf. It asks no daemon. 0, or negative errno and the reason. */
int gnbd_self_key(const char *node, uint8_t ret[GNBD_KEY_BYTES], struct clu_buf *why);

/* Without a cluster: the host's name, and no key. */
void gnbd_self_standalone(struct gnbd_self *ret);

/* The id of this boot of the machine; "" when the kernel does not tell it. */
void gnbd_self_boot(char *ret, size_t size);

#endif
