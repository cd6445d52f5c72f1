/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reading, checking and printing lvs.cf. */
#ifndef LVS_PARSE_H
#define LVS_PARSE_H

#include "lvs_conf.h"

/*
 * Reads a whole file or text. `file` is used in messages only. is_inline: ';'
 * ends a line and braces stand alone, so that the text fits into an XML
 * attribute. Host names are kept as such: nothing is looked up.
 *
 * 0 and *ret (free with lvs_conf_free), or -EINVAL: every fault is appended to
 * errs as "FILE:LINE: TEXT", one a line. Warnings are appended to warns in the
 * same form. -ENOMEM.
 */
int lvs_conf_parse(const char *file, const char *text, size_t len, bool is_inline, struct lvs_conf **ret,
	struct clu_buf *errs, struct clu_buf *warns);
/* Reads the file and parses it. Also -ENOENT, -EACCES, -EFBIG ... with a sentence in errs. */
int lvs_conf_load(const char *file, bool is_inline, struct lvs_conf **ret, struct clu_buf *errs, struct clu_buf *warns);

struct lvs_stmt;
enum lvs_stmt_kind {
	LVS_STMT_KEY,
	LVS_STMT_OPEN,
	LVS_STMT_CLOSE,
};
typedef void lvs_stmt_fn(void *ctx, enum lvs_stmt_kind kind, const struct lvs_stmt *s);
/* For editors: reports each statement as the parser takes it, also a faulty one. False: the parser gave up before the end. */
bool lvs_conf_outline(const char *text, size_t len, lvs_stmt_fn *each, void *ctx);

/* The rules between keys (doc/original/lvs.md 3 and 4); appends to errs and warns; the number of errors. Pure. */
unsigned lvs_conf_check(const char *file, const struct lvs_conf *c, struct clu_buf *errs, struct clu_buf *warns);

/* The file as this program understood it, with every default, in the panels' order. */
void lvs_conf_dump(const struct lvs_conf *c, struct clu_buf *ret);

/*
 * Converts \n \r \t \\ \' \" in place; any other character behind a backslash
 * stands for itself (doc/original/lvs.md 6). Returns the new length; texts of one character
 * are left alone.
 */
unsigned lvs_conf_unescape(unsigned char *text, unsigned len);

/* Appends the file's bytes, at most LVS_MAX_TEXT. 0, or negative errno with a sentence in errs. */
int lvs_conf_read_file(const char *file, struct clu_buf *ret, struct clu_buf *errs);

#endif
