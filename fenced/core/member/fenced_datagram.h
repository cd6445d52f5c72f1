/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FENCED_DATAGRAM_H
#define FENCED_DATAGRAM_H

#include "fenced_datagram.pb-c.h"
#include "fenced_member.h"

struct fdom_contact *fdom_contact(const struct fdom_node *n); /* empty for each new incarnation */
/* path: one address of the node; NULL: all links of corosync. Gives m a serial if it has none. */
void fdom_datagram_send(struct fdom *d, const struct fdom_node *to, const struct fdom_network *path, Hawser__FdomDatagram *m);
void fdom_datagram_broadcast(struct fdom *d, Hawser__FdomDatagram *m); /* to the other members of the group */
const struct fdom_node *fdom_datagram_accept(struct fdom *d, const Hawser__FdomDatagram *m); /* the sender; NULL: ignore it */

#endif
