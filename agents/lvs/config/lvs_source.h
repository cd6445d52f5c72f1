/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Another program's configuration as a tree of statements, and the lvs.cf that is written from it. Each statement that is
 * converted is marked, and the others get a warning. Each written line remembers its statement, for the messages of the parser.
 */
#ifndef LVS_SOURCE_H
#define LVS_SOURCE_H

#include "lvs_convert.h"

#define LVS_SOURCE_WORDS 16

struct stmt {
	struct stmt *parent, *child, *last_child, *next;
	struct stmt *older; /* all statements, for freeing */
	char *file;
	unsigned line, n, n_children;
	unsigned number; /* in the order of reading */
	char *word[LVS_SOURCE_WORDS];
	unsigned used; /* so many of its words are converted */
};

/* One for each text, however many statements it concerns. */
struct lvs_warning {
	struct lvs_warning *next;
	const struct stmt *first, *last;
	unsigned n_more;
	char text[];
};

struct lvs_source {
	const struct lvs_convert_opts *opts;
	struct stmt root, *newest;
	struct clu_buf text; /* the lvs.cf */
	struct clu_buf origins; /* a pointer to a statement for each line of text */
	struct clu_buf *errs, *needless;
	struct lvs_warning *warnings;
	struct clu_buf alerts; /* lines that precede the warnings */
	struct clu_buf commands[LVS_NCOMMANDS];
	unsigned n_stmts, n_virtuals, n_plain, n_tracks;
	bool merges; /* independent instances move together */
	bool told_slow_start;
	int error;
};

/*
 * A statement that is not converted, and what to do instead; NULL: nothing changes without it. A list of them ends
 * with a NULL key.
 */
struct lvs_source_hint {
	const char *key, *text;
};

/* NULL: src->error is set. */
struct stmt *lvs_source_add(struct lvs_source *src, struct stmt *parent, const char *file, unsigned line);
void lvs_source_add_word(struct lvs_source *src, struct stmt *s, const char *text, size_t len);

/* These accept NULL for a statement. A word that is missing is "". */
const char *stmt_word(const struct stmt *s, unsigned i);
bool stmt_is(const struct stmt *s, const char *key);
struct stmt *stmt_first(const struct stmt *block, const char *key);
/* Marks so many words as converted. Returns s. */
struct stmt *stmt_use(struct stmt *s, unsigned words);
/* The last statement of this name in a block, or NULL. It counts as converted with one value. */
struct stmt *stmt_take(const struct stmt *block, const char *key);

void lvs_source_fault(struct lvs_source *src, const struct stmt *s, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* A warning that was given already is only counted. */
void lvs_source_warn(struct lvs_source *src, const struct stmt *s, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
void lvs_source_warn_unused(struct lvs_source *src, const struct stmt *block, const struct lvs_source_hint *hints);

/* The value of s in whole seconds, at least 1. */
unsigned long lvs_source_seconds(struct lvs_source *src, const struct stmt *s, unsigned long otherwise);

/* Writes whole lines of lvs.cf. */
void lvs_source_put(struct lvs_source *src, const struct stmt *s, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Writes "KEY = VALUE", with quotes. */
void lvs_source_put_text(struct lvs_source *src, const struct stmt *s, const char *key, const char *value);
/* The same for the value of s, unless s is NULL. */
void lvs_source_put_value(struct lvs_source *src, const struct stmt *s, const char *key);
/* Opens a virtual block, in which one good check brings a server back. False: there are too many. */
bool lvs_source_open_virtual(struct lvs_source *src, const struct stmt *s, const char *name, const char *port, bool udp);
/* Writes the address of a block for which the source names no device. */
void lvs_source_put_address(struct lvs_source *src, const struct stmt *s, const char *address);
/* The first weight above 1 gets a warning about slow start. */
void lvs_source_put_weight(struct lvs_source *src, const struct stmt *s, const char *weight);
/* Writes a backup server that always counts as up. method: NULL = that of its block. */
void lvs_source_put_backup(struct lvs_source *src, const struct stmt *s, const char *address, const char *port,
	const char *method);
/* Writes the check of a block that has none. can_connect: its servers have a TCP port. */
void lvs_source_put_no_check(struct lvs_source *src, const struct stmt *s, bool can_connect);

/* A pair needs no address: in a cloud, its notify script moves that. */
bool lvs_source_is_empty(const struct lvs_source *src);

/* Read the text into the tree, and write the lvs.cf. */
void lvs_from_keepalived(struct lvs_source *src, const char *file, const char *text);
void lvs_from_ldirectord(struct lvs_source *src, const char *file, const char *text);
/* The first half of lvs_from_keepalived(). */
void lvs_keepalived_read(struct lvs_source *src, const char *file, const char *text);
/* Finds the groups of VRRP instances, and removes from the tree those that opts->group does not ask for. */
void lvs_vrrp_select(struct lvs_source *src);
/* The address of any vrrp_instance that follows this one; after NULL, the first. */
struct stmt *lvs_vrrp_next_address(const struct lvs_source *src, const struct stmt *a);
/* "ADDRESS[/LENGTH]". AF_UNSPEC: it is none. */
struct lvs_addr lvs_vrrp_address_of(const char *text);
unsigned lvs_vrrp_priority(struct lvs_source *src, const struct stmt *instance);
/* After the addresses: writes what the instances track, and collects their notify scripts. */
void lvs_vrrp_put_scripts(struct lvs_source *src);

#endif
