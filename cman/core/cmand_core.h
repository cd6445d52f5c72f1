/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cmand's core: brings each committed cluster.conf into the running corosync of all
 * nodes at once.
 *
 * One reload of corosync makes every node read its own corosync.conf. So all files
 * must be on disk before one node asks for it, and none may change while it is under
 * way: else nodes would run with different node lists or votes. The agreement, in the
 * one order of the group:
 *
 *   LOOK   a node wants to compare the document in force with its corosync and write
 *          its file; it does so when its own LOOK has come back, and no reload is open
 *   SAY    what came of it: STAGED, RUNNING, HELD or FAILED (cmand.proto)
 *   GO     the lowest node found all members STAGED or RUNNING with one version, at
 *          least one STAGED, and quorum. Counts only if that still holds where it is
 *          delivered: then the reload is open, nobody writes, and the sender asks
 *          corosync
 *   DONE   its answer; everybody looks anew and finds RUNNING (or says FAILED)
 *
 * Looking is the work of a program (cman_apply), which does nothing when nothing
 * differs; a crash at any point is mended by looking again. A reload whose node is
 * lost counts as over: all look, and the new lowest one asks again if it must.
 *
 * A node that boots while a reload is under way may have started with the former file,
 * and its corosync was not among those that read theirs: what it finds to be staged is no
 * refusal, so such a reload does not count as tried, and another one follows.
 *
 * A node without quorum looks again every CMAND_RETRY_MS: it may have been started with a list
 * of nodes that the cluster has left behind, and cannot hear anybody of it (cman_take.c).
 *
 * Each reload makes corosync read its key anew as well. So none is asked for while the nodes have different ones: whoever
 * has another key than the rest would be alone. A new key comes into use in further rounds of LOOK and SAY (cmand_keys.h).
 *
 * Nothing is done while a node of the cluster runs no cmand, or while there is no
 * quorum; what is waited for is said. One node HELD holds all, and its reason is shown
 * on every node.
 *
 * Nodes that are in the ring and not yet in the group (a split is being mended) have files that nobody here knows:
 * the program that asks corosync refuses then, which is a failure like any other, and newcomers have all try again.
 * It also refuses in a later ring than that of the GO: the others may have written new files while its node stalled.
 *
 * Beside that, it takes this node out of the cluster where that alone lets the others finish a membership (cmand_deaf.h).
 *
 * Known limit: corosync may carry out a request of a cmand that was killed a moment
 * later than the others believe it dead. Then a file that is written just now is read
 * a moment early by some nodes, and the reload for it, which follows, makes them one.
 */
#ifndef CMAND_CORE_H
#define CMAND_CORE_H

#include "clu_core.h"

#define CMAND_WAIT_MS 15000	/* a request that waits is answered by then, whatever the state ... */
#define CMAND_PATIENCE_MS 3000	/* ... or by then, where somebody has to do something first */
#define CMAND_RETRY_MS 30000	/* after a failure that may pass by itself */
#define CMAND_LOOK_MS 20000	/* deadlines of the program's verbs */
#define CMAND_RELOAD_MS 20000
#define CMAND_ANSWER_MS 3600000

/* Exit codes of "cman_apply look" (with "tried" behind it: corosync was asked already; what is only staged has failed). */
enum cmand_look { CMAND_LOOK_RUNNING = 0, CMAND_LOOK_FAILED = 1, CMAND_LOOK_STAGED = 10, CMAND_LOOK_HELD = 11 };

/*
 * What cmand knows already, in the environment of cman_apply. Each saves a connection, for which corosync clears megabytes of
 * memory. Without them, cman_apply asks corosync.
 */
#define CMAND_ENV_QUORATE "CMAND_QUORATE"	/* look: set when this node has quorum */
#define CMAND_ENV_NODE "CMAND_NODE"		/* answer: the name of this node's id in cluster.conf */

/* What look is to do with corosync's keys (cmand_keys.h). Each is set or absent. */
#define CMAND_ENV_KEY_ARM "CMAND_KEY_ARM"	/* if it stages a file: the reload is only to load a new key */
#define CMAND_ENV_KEY_SWITCH "CMAND_KEY_SWITCH"
#define CMAND_ENV_KEY_DROP "CMAND_KEY_DROP"

/* Exit codes of "cman_apply links". */
enum cmand_links { CMAND_LINKS_FINE = 0, CMAND_LINKS_LEFT_OUT = 12 };

/* The last line of look: this, the mark of the node's key file (cman_take.h), and the fields of struct cmand_keys if known. */
#define CMAND_KEY_LINE "key "
/* The line before it: this, and what corosync runs with as KEY=VALUE words. */
#define CMAND_SETTINGS_LINE "settings "
/* Among them while an absent node may have only the former key (cman_common_key.h). */
#define CMAND_FORMER_KEY "former_key=yes"

/* Exit code of "cman_apply qdevice": corosync has not read <qdevice> yet. */
#define CMAND_QDEVICE_EARLY 2

struct cmand_core;

/* apply: path of the program cman_apply (copied). NULL: out of memory. */
struct cmand_core *cmand_core_new(const char *apply);
void cmand_core_free(void *core);

#define CMAND_BEHIND_MAX 128

/* The daemons of this node that run with a version before this one, separated by blanks. It must not block. */
typedef void cmand_behind_fn(uint64_t version, char ret[CMAND_BEHIND_MAX]);
/* From now on the node tells the others of its daemons, for the confirmation of an update (cmand_daemons.c). */
void cmand_core_watch_daemons(struct cmand_core *c, cmand_behind_fn *find_behind);

extern const struct clu_core_ops cmand_core_ops;

#endif
