/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of a replicated service: its record, and what each node has said of its copy. doc/replication.md has the rules. */
#ifndef RG_SYNC_H
#define RG_SYNC_H

#include "rg_cluster.h"

#define RG_DATA_ID_MAX 64
#define RG_FLOOR_MOVES 30u /* so many reports of a writing primary, about a minute, make a new record */

/* The part that is on every member's disk. */
struct rg_sync_record {
	uint64_t lineage; /* grows when an operator names a primary; 0: there is no record */
	uint64_t serial; /* grows with each change */
	uint64_t epoch; /* grows with each promotion */
	uint32_t primary;
	struct rg_ids set; /* each of them holds every acknowledged write */
	struct rg_ids former; /* of a proposal: the set before it; empty: the record is final */
	char identity[RG_DATA_ID_MAX]; /* of the data */
	uint64_t floor; /* an offset that all of the set have reached */
	bool async; /* the set may lack max_lag bytes */
	bool accepted; /* an operator has named the primary, which is not promoted yet */
};

enum rg_data {
	RG_DATA_UNREPORTED,
	RG_DATA_UNKNOWN, /* `position` has only failed so far */
	RG_DATA_EMPTY,
	RG_DATA_PRESENT,
	RG_DATA_RESTORED, /* present, but somebody has replaced its files */
	RG_NDATA
};

/* What a node says of its running copy. */
struct rg_position {
	uint64_t txn; /* of its replica service */
	enum rg_data data;
	char identity[RG_DATA_ID_MAX];
	uint64_t offset;
	char warning[RG_WHY_MAX], error[RG_WHY_MAX]; /* from the agent */
	bool restarts; /* its demotion has restarted the server, and it is not back in sync yet */
	/* Of the primary: */
	uint64_t epoch; /* in which it was promoted; 0: it is a standby */
	struct rg_ids streaming;
	uint64_t lag[RG_MAX_NODES]; /* in the order of `streaming` */
	bool complete; /* the other standbys have had the time to connect */
	struct rg_ids joining; /* commits wait for these too, and they have caught up ... */
	uint64_t joining_serial; /* ... under the record with this serial */
};

/* All of it is forgotten when the node leaves the group. */
struct rg_copy {
	uint32_t nodeid;
	bool told, has_record; /* it has said what its disk holds; that is a record */
	bool answered, stored; /* it has seen the present record; that is on its disk */
	bool disk_fails; /* its last write of a record has failed */
	bool proven; /* it has run without a break since it was known to be in sync */
	struct rg_position at;
};

struct rg_sync {
	struct rg_sync_record record;
	bool confirmed; /* no absent node has a newer record that has taken effect */
	bool witnessed; /* a node of the former set has stored the proposal */
	bool in_force; /* the record is final, and no node can act on an older one */
	bool rewrite; /* the next record is due; that cancels a join */
	bool drop; /* the primary has asked to go on alone */
	bool lost_are_off; /* by the primary's fenced, since the last view: their fencing waits only for storage servers */
	uint64_t elected_txn; /* the start for which the primary was chosen; 0: this group has chosen none */
	uint64_t floor; /* newer than the record's */
	uint32_t floor_moves; /* counts towards RG_FLOOR_MOVES */
	struct rg_copy copies[RG_MAX_NODES];
	unsigned n_copies;
};

int rg_sync_compare(const struct rg_sync_record *a, const struct rg_sync_record *b); /* above 0: a is newer */
const struct rg_copy *rg_copy_of(const struct rg_sync *y, uint32_t nodeid); /* never NULL */
bool rg_copy_has_data(const struct rg_sync *y, uint32_t nodeid); /* of the record's identity */
bool rg_copy_is_in_sync(const struct rg_sync *y, uint32_t nodeid); /* in the set, and proven */
bool rg_copy_restarts(const struct rg_cluster *c, const struct rg_sync *y, uint32_t nodeid);
/* A node whose disk may hold a newer record, and that has not shown its own; 0: none. */
uint32_t rg_sync_awaited(const struct rg_sync *y);
bool rg_sync_authorizes(const struct rg_sync *y, uint32_t nodeid); /* that node is the primary, and may act on the record */
const struct rg_position *rg_promoted(const struct rg_svc *s); /* of its working primary; NULL: it has none */
bool rg_streams(const struct rg_position *primary, uint32_t nodeid, uint64_t *ret_lag); /* both pointers may be NULL */
bool rg_ids_equal(const struct rg_ids *a, const struct rg_ids *b);
void rg_ids_join(struct rg_ids *to, const struct rg_ids *from);
void rg_ids_names(const struct rg_cluster *c, const struct rg_ids *ids, const char *between, struct clu_buf *ret);

#endif
