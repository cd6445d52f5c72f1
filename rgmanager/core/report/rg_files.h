/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state files. The daemon reads and checks them, and hands their content over in struct rg_options. */
#ifndef RG_FILES_H
#define RG_FILES_H

#include "clu_core.h"
#include "rgmanager.pb-c.h"

#define RG_LEDGER_FILE "rgmanager.ledger"
#define RG_LEDGER_MAX (2048u * 1024) /* bytes of such a file */
int rg_ledger_check(const void *data, size_t len); /* 0 or -EBADMSG */

#define RG_LEFT_ENTRIES 8192u /* services and drained nodes in either file */
#define RG_LEFT_FILE "rgmanager.left"
#define RG_LEFT_MAX (1024u * 1024) /* bytes of such a file */

/* 0, or -EBADMSG: it is none that rgmanager wrote. */
int rg_left_check(const void *data, size_t len);

#define RG_DECISIONS_FILE "rgmanager.decisions"
#define RG_DECISIONS_MAX (4096u * 1024) /* bytes of such a file */

int rg_decisions_check(const void *data, size_t len); /* 0 or -EBADMSG */

#define RG_SYNC_FILE "rgmanager.replication"
#define RG_SYNC_MAX (1024u * 1024) /* bytes of such a file */

int rg_sync_file_check(const void *data, size_t len); /* 0 or -EBADMSG */

#define RG_HISTORY_FILE "rgmanager.history"
#define RG_HISTORY_MAX (1024u * 1024) /* bytes of such a file */

Hawser__RgRecord *rg_record_unpack(const void *data, size_t len); /* NULL: not such a file */
int rg_record_check(const void *data, size_t len); /* 0 or -EBADMSG */

#endif
