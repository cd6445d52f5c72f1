/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One table of nf_tables that is ours: commands go through libnftables, and changes by others are noticed. */
#ifndef LVS_NFT_TABLE_H
#define LVS_NFT_TABLE_H

#include <jansson.h>

#include "lvs_nft_text.h"

struct lvs_nft_table {
	char name[LVS_NFT_NAME]; /* in the family inet */
	struct nft_ctx *ctx;
	int changes; /* the kernel's notifications */
	bool changed;
	struct nl_sock *queries; /* kept open: after a change, closing it waits for an RCU grace period */
};

/* t->name must be set. Touches nothing. 0, or negative errno with why; close it in both cases. */
int lvs_nft_table_open(struct lvs_nft_table *t, struct clu_buf *why);
void lvs_nft_table_close(struct lvs_nft_table *t);
/* Runs one batch as one transaction. 0, or negative errno with why (may be NULL). */
int lvs_nft_table_run(struct lvs_nft_table *t, const char *text, struct clu_buf *why);
/* Deletes the table if it is dormant. 0: there is none now; -EEXIST: it is active; or negative errno with why (may be NULL). */
int lvs_nft_table_drop_dormant(struct lvs_nft_table *t, struct clu_buf *why);
/* Deletes the active table of a router that does not run here, as a saved ruleset loads it. True: it has deleted one. */
bool lvs_nft_table_drop_stray(const char *router, bool (*runs)(const char *router));
/* The elements of a map as nft's JSON has them: a new reference, or NULL. */
json_t *lvs_nft_table_map(struct lvs_nft_table *t, const char *map);
/* Has another program changed the table since t->changed was cleared? */
bool lvs_nft_table_changed(struct lvs_nft_table *t);
/* Calls `each` for every named counter. 0 or negative errno. */
int lvs_nft_table_counters(struct lvs_nft_table *t, void (*each)(void *ctx, const char *name, uint64_t packets),
	void *ctx);
/* The packets of one counter. 0 or negative errno. */
int lvs_nft_table_counter(struct lvs_nft_table *t, const char *name, uint64_t *ret);

#endif
