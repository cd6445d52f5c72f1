/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The floating addresses of an lvs.cf: on their devices, announced, and away again. */
#ifndef LVSD_ADDR_H
#define LVSD_ADDR_H

#include <jansson.h>
#include <qb/qbloop.h>

#include "lvs_conf.h"

#define LVSD_MAX_FLOATS (LVS_MAX_VIRTUALS + LVS_MAX_GATEWAYS + LVS_MAX_PLAIN)

struct lvsd_addrs;

/* logger: a sentence with its level (enum clu_level), said once per event. */
struct lvsd_addrs *lvsd_addrs_new(qb_loop_t *loop, struct clu_buf *why);
struct lvsd_addrs *lvsd_addrs_free(struct lvsd_addrs *a); /* touches no address; accepts NULL, returns NULL */

/*
 * Which addresses the configuration wants: the virtual addresses of active
 * blocks, each once, the NAT router addresses, and those of floating_address. The count.
 */
unsigned lvsd_floats(const struct lvs_conf *conf, struct lvs_float ret[LVSD_MAX_FLOATS]);

/* The address is on this machine, and is not ours. 1, 0, or negative errno with why. */
int lvsd_addrs_is_foreign(struct lvsd_addrs *a, const struct lvs_float *f, struct clu_buf *why);

/*
 * Begins to ask the neighbours whether one of the addresses that are not ours yet is in use (threads).
 * Devices must exist and have a carrier; those of our addresses only at a start. Refuses an address for which another device of
 * this machine answers, and the machine's own one if it would have to move. 0 or negative errno.
 */
int lvsd_addrs_probe_begin(struct lvsd_addrs *a, const struct lvs_conf *conf, bool start, struct clu_buf *why);
/* Later probes wait only as long as a host of the same network needs. lvsd_addrs_probe_held() must follow for slower ones. */
void lvsd_addrs_shorten_probe(struct lvsd_addrs *a);
/* A whole probe for the addresses that are ours already. Returns as lvsd_addrs_probe_end(). */
int lvsd_addrs_probe_held(struct lvsd_addrs *a, const struct lvs_conf *conf, struct clu_buf *why);
/* Waits for the answers. -EADDRINUSE with why. A real server of conf that answers is only a warning in why. conf may be NULL. */
int lvsd_addrs_probe_end(struct lvsd_addrs *a, const struct lvs_conf *conf, struct clu_buf *why);

/*
 * Puts what is wanted and not there on the devices, takes away what was ours and
 * is wanted no more, announces the new ones at once and four times more, a second
 * apart (doc/original/lvs.md 5). 0 or the first negative errno; the rest is done all the same.
 */
int lvsd_addrs_apply(struct lvsd_addrs *a, const struct lvs_conf *conf, struct clu_buf *why);
/* Takes this address off its device, unless it is the machine's own. 1: done; 0; negative errno with why. */
int lvsd_addrs_remove_stray(struct lvsd_addrs *a, const struct lvs_float *f, char *why, size_t size);
/* Announces all of them again. */
void lvsd_addrs_announce(struct lvsd_addrs *a);
/* Takes away all that is ours. */
int lvsd_addrs_down(struct lvsd_addrs *a, struct clu_buf *why);

/* Puts back those that were removed and that no other host has. Logs the results. */
void lvsd_addrs_restore(struct lvsd_addrs *a, const struct lvs_conf *conf);
/* Are they on their devices, with a carrier? 0 or negative errno with why. */
int lvsd_addrs_verify(struct lvsd_addrs *a, struct clu_buf *why);
/* Has a restore or a verification found a new ifindex since the last call? The record must then be written again. */
bool lvsd_addrs_take_new_index(struct lvsd_addrs *a);

/* [{address, device, label}]. for_record: with ifindex, and without those that the machine had before. */
json_t *lvsd_addrs_json(const struct lvsd_addrs *a, bool for_record);
/* Takes over what an earlier process wrote, so that lvsd_addrs_down() removes it. 0 or negative errno with why. */
int lvsd_addrs_adopt(struct lvsd_addrs *a, const json_t *list, struct clu_buf *why);

#endif
