/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the files of the lvs.cf parser only. */
#ifndef LVS_CONF_PRIV_H
#define LVS_CONF_PRIV_H

#include "lvs_parse.h"
#include "lvs_lex.h"

#define LVS_MAX_FAULTS 50	/* told at once; a file with more is not an lvs.cf */

#define LVS_MAX_KEYS 64	/* of one level */

/* Where a key of the open block was set last, and a hash of that value. */
struct lvs_seen {
	unsigned line;
	uint32_t value;
};

struct lvs_parser {
	const char *file;
	struct lvs_conf *conf;
	struct clu_buf *errs, *warns;
	unsigned n_errs;
	unsigned line;
	bool any;
	int error;		/* -ENOMEM */
	struct lvs_virtual *virt;	/* open block, or NULL */
	struct lvs_server *server;	/* open block, or NULL */
	struct clu_track_spec *track;	/* open block, or NULL */
	bool failover;		/* the open block is one of fos */
	bool told_active;	/* "active" seen in the open virtual / server */
	bool told_server_active;
	bool is_inline;
	struct lvs_seen seen_global[LVS_MAX_KEYS], seen_virtual[LVS_MAX_KEYS], seen_server[LVS_MAX_KEYS];
	struct lvs_float nat_masks[2];	/* of nat_nmask: up to 32 bits, and longer */
	unsigned last_nat_mask;
	lvs_stmt_fn *each;	/* or NULL */
	void *each_ctx;
};

/* One fault or warning of the current line. */
void lvs_conf_fault(struct lvs_parser *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void lvs_conf_warn(struct lvs_parser *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* A "key = value" statement at the level that is open. */
void lvs_conf_assign(struct lvs_parser *p, struct lvs_stmt *s);
/* At the end of the file: gives each nat_nmask to its gateway. */
void lvs_conf_mask_gateways(struct lvs_parser *p);

#endif
