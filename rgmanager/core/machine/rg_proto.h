/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The one gate for what a protocol version adds. A group speaks the lowest version of its members, and all members must
 * decide as a member of that version does:
 *
 *   rules      are asked for with rg_has()
 *   messages   lose the kinds and fields of later versions when they are delivered, whatever the version was at the sender
 *   state      of later versions is dropped when an older member joins, and sent again when the last one has left
 */
#ifndef RG_PROTO_H
#define RG_PROTO_H

#include <stdbool.h>

#include "rgmanager.pb-c.h"

#define RG_PROTO_MIN 7
#define RG_PROTO_MAX 8

struct rg;

/* Removes the fields that the group's version lacks; frees nothing. false: that version lacks the kind of message. */
bool rg_proto_filter(const struct rg *rg, Hawser__RgMessage *m);

/* Called with each view, before its members are looked at. */
void rg_proto_view(struct rg *rg, uint32_t version);

#endif
