/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rg_sync.h as messages. A message points into the structure that it was made from. */
#ifndef RG_SYNC_WIRE_H
#define RG_SYNC_WIRE_H

#include "rg_sync.h"
#include "rgmanager.pb-c.h"

#define RG_SYNC_HEAD "hawser replication 1\n" /* the first line of the state file */

/* The code of an RG_M_SYNC. */
enum rg_sync_code {
	RG_S_DISK, /* the sender's disk has this record, or none */
	RG_S_STORED, /* it has stored this record */
	RG_S_SLOW, /* it has seen this record, and still writes */
	RG_S_FAILED, /* it has seen this record, and cannot write */
	RG_S_POSITION,
	RG_S_LOST_ARE_OFF, /* standing: whether they are; number: the view that is meant */
};

void rg_sync_record_save(const struct rg_sync_record *r, const char *svc, Hawser__RgSyncRecord *ret);
struct rg_sync_record rg_sync_record_load(const Hawser__RgSyncRecord *m); /* accepts NULL */
bool rg_sync_record_equal(const struct rg_sync_record *a, const struct rg_sync_record *b);
void rg_position_save(const struct rg_position *at, Hawser__RgPosition *ret);
struct rg_position rg_position_load(const Hawser__RgPosition *m); /* accepts NULL */
bool rg_position_equal(const struct rg_position *a, const struct rg_position *b);

/* All of a cluster, for a snapshot. 0 or a negative errno. */
int rg_syncs_save(const struct rg_cluster *c, struct clu_buf *ret);
int rg_syncs_load(struct rg_cluster *c, const ProtobufCBinaryData *bytes);
/* Messages that follow each other are read as one, with their lists joined. */
void rg_syncs_append(struct clu_buf *b, Hawser__RgSync *one);
void rg_sync_record_append(struct clu_buf *b, const struct rg_sync_record *r, const char *svc);

#endif
