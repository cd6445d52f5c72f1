/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands of ccs_tool. Each gets argv from its own name on and returns the exit code. */
#ifndef CCS_TOOL_H
#define CCS_TOOL_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "ccsd_core.h"
#include "clu_conf.h"

int ccs_tool_update(int argc, char **argv, bool verbose);
int ccs_tool_query(int argc, char **argv);
int ccs_tool_lsnode(int argc, char **argv);
int ccs_tool_lsfence(int argc, char **argv);
int ccs_tool_nodes(int argc, char **argv); /* addnode, delnode, addfence, delfence */
int ccs_tool_rm(int argc, char **argv); /* addscript ... delfdomain */
int ccs_tool_set(int argc, char **argv); /* set, put, remove */
int ccs_tool_rmlist(int argc, char **argv); /* lsscript ... lsfdomains */
int ccs_tool_addnodeids(int argc, char **argv);
int ccs_tool_create(int argc, char **argv);
int ccs_tool_upgrade(int argc, char **argv);
int ccs_tool_diff(int argc, char **argv);
int ccs_tool_history(int argc, char **argv);
int ccs_tool_rollback(int argc, char **argv);
int ccs_tool_effective(int argc, char **argv);
int ccs_tool_edit(int argc, char **argv);
int ccs_tool_backup(int argc, char **argv);
int ccs_tool_restore(int argc, char **argv);
int ccs_tool_dry_maintenance(bool on); /* the exit code */
/* true: a node is absent, and a note says what "maintenance on" does then. */
bool ccs_tool_warn_of_absent(const struct clu_conf *in_force);

/*
 * ccs_tool_check.c. What is wrong with a new version, with the name that its user knows it by: printed. 0 or a negative
 * errno. An error that the document in force (NULL: none) has too is a warning; with lax, so is what no program reads.
 */
int ccs_tool_check(const void *data, size_t len, const char *file, const struct clu_conf *in_force, bool lax);

enum ccs_edit_kind {
	CCS_EDIT_LOCAL, /* the result stays on this node */
	CCS_EDIT_STEP, /* the same, and it may be incomplete: a later edit follows */
	CCS_EDIT_SPREAD /* the result goes to the cluster: new warnings are printed too */
};

/* May an edit make `after` of `before`? Prints each new error. 0, or a negative errno: new errors. */
int ccs_tool_check_edit(const struct clu_buf *before, const struct clu_buf *after, const char *file, enum ccs_edit_kind kind);

enum ccs_how {
	CCS_FORCE = 1, /* even if the members lose quorum, or one lacks the key */
	CCS_WAIT = 2, /* until the services have changed */
	CCS_BRIEF = 4 /* one line on success, not those of the original suite */
};

#define CCS_UNCONFIRMED 2 /* also the exit code: the version is agreed, and CCS_WAIT has not seen it in force everywhere */

/*
 * ccs_tool_update.c. Proposes a document to all nodes; prints the outcome. 0, CCS_UNCONFIRMED or a negative errno;
 * -ECONNREFUSED: no ccsd runs here. note: what the history shows behind the user's name, NULL: nothing. base_version: the version
 * that the document replaces, -ESTALE if another is in force; 0: any. how: enum ccs_how.
 */
int ccs_tool_propose(const void *data, size_t len, const char *file, const char *note, uint64_t base_version, unsigned how);
int ccs_tool_confirm_in_force(void); /* CCS_WAIT without a new version; returns as ccs_tool_propose() */
int ccs_tool_confirm_votes(void); /* waits for the arbiter's; 0 or CCS_UNCONFIRMED */
int ccs_tool_check_base(uint64_t in_force, uint64_t base_version); /* 0, or -ESTALE, which is printed */
/* The document in force on this node, from ccsd, else the file. Prints what is wrong. */
int ccs_tool_in_force(struct clu_conf **ret);
int ccs_tool_load(const char *file, struct clu_conf **ret); /* the same of a file */

/* ccs_tool_diff.c. Prints the differences and their rehearsal. 0 or a negative errno. */
int ccs_tool_print_diff(const struct clu_conf *a, const struct clu_conf *b, struct ccsd_members members);
void ccs_tool_print_outcome(const json_t *result); /* of ccs_outcome(), without the differences */

/* ccs_tool_rehearse.c. The members as ccsd has them now; none if it does not tell. Valid until the next call. */
struct ccsd_members ccs_tool_members(void);
/* Prints what `new` would do, and what ccsd would refuse. 0, or a negative errno: it would. */
int ccs_tool_rehearse(const struct clu_conf *in_force, const struct clu_conf *new, const char *file, bool force);
/* 0, or a negative errno after it has printed the reason of ccs_veto(). */
int ccs_tool_veto(const struct clu_conf *in_force, const struct clu_conf *new, bool force);
/* Warns if quorum would depend on more members than before. */
void ccs_tool_warn_of_quorum(const struct clu_buf *before, const struct clu_buf *after);

/* ccs_tool_stale.c. Prints the updates that `new` undoes as a stale copy. 0, or a negative errno: it is refused. */
int ccs_tool_check_stale(const struct clu_conf *in_force, const struct clu_conf *new, const char *file, bool force);

struct ccs_tool_source {
	const char *file;
	const char *note; /* which its own updates have in the history; NULL: it has none */
	uint64_t version; /* as the file states it, or 0 */
};

/* Whether `new` is such a copy, edited or not, and one of those updates has another source. Then it prints them. */
bool ccs_tool_undoes_others(const struct clu_conf *in_force, const struct clu_conf *new, const struct ccs_tool_source *source);

/* ccs_tool_change.c. */
struct ccs_tool_change {
	const void *data; /* gets the number behind the one in force, unless it has a higher one */
	size_t len;
	const char *file; /* its name in messages */
	const char *note; /* as in ccs_tool_propose */
	uint64_t base_version; /* that the edit began from; 0: any may be in force */
	bool yes; /* without a question */
	bool lax; /* as in ccs_tool_check */
	bool force, wait; /* enum ccs_how */
	bool earlier; /* an earlier version, which gets today's maintenance mode */
	int (*prepare)(const void *ctx); /* NULL, or called after the consent; a negative errno ends the change */
	const void *ctx;
};

/*
 * The options of edit, rollback and restore. Leaves optind at the first other word. false: the usage is wanted.
 * An unknown option ends the program with 1.
 */
bool ccs_tool_change_options(int argc, char **argv, struct ccs_tool_change *ret);
void ccs_tool_change_usage(FILE *f, const char *head); /* the head, then these options */
/* The text to send, with a number above `newest`. in_force may be NULL. 0 or a negative errno. */
int ccs_tool_change_text(const struct ccs_tool_change *c, const struct clu_conf *in_force, uint64_t newest, struct clu_buf *ret);

/* Validates, shows what changes, asks, spreads. As ccs_tool_propose(), or 1: the user does not want to. */
int ccs_tool_change(const struct ccs_tool_change *c);
/* One line from the standard input that begins with y or Y. The end of the input is no. */
bool ccs_tool_ask(const char *question);

#endif
