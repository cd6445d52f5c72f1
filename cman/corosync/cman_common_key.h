/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The common key is the last key file that all configured nodes have used together. Each node records its path.
 *
 * A fault can separate two nodes at any instant of a key change, so either may be left with the former key. Both then still
 * have the common key, and the one that starts next finds the key of the running cluster with it:
 *
 *   it has missed the change   a member proves its corosync.conf with the common key, and that names the new key file
 *   it has changed alone       the members still use the common key
 *
 * This trusts no key that the absent node would not trust too. The trust ends when all nodes are members with the new key.
 */
#ifndef CMAN_COMMON_KEY_H
#define CMAN_COMMON_KEY_H

#include <limits.h>

#include "cman_info.h"
#include "cman_peer.h"

/* True, with its path, if the common key is another file than `keyfile`. */
bool cman_common_key_differs(const char *keyfile, char ret[PATH_MAX]);

/* Call it when corosync accepts this key alone. A failure is named in lines. */
void cman_common_key_record(const char *keyfile, struct clu_buf *lines);

struct cman_other_key {
	unsigned node; /* the peer's index in the plan */
	char path[PATH_MAX];
	bool is_former; /* the peer has the key from before the change; else this node has */
	bool would_undo; /* the node with the former key has the higher version, which would replace the change unnoticed */
};

/* The key of a peer that has answered with another one. False: no such peer shares a key with this node. */
bool cman_common_key_find(const struct cman_plan *plan, const struct cman_peer *peers, struct cman_other_key *ret);

/*
 * Would a start join that peer with its key? 0, and `peers` has the answers under it. -ENOKEY: the file is missing, unusable
 * or different here. -ESTALE: this node keeps its key, for would_undo, an outdated peer or values on the command line.
 */
int cman_common_key_try(const struct cman_plan *plan, const struct cman_other_key *key, struct cman_peer *peers);

/*
 * A node of a pair has quorum before it has met the peer whose key it has just taken, and would change that key alone.
 * So a new key waits while a node that is no member has quorum with the old one, or while its file is missing.
 * 0, or a negative errno with the reason in lines.
 */
int cman_common_key_may_change(const struct cman_info *live, const struct cman_plan *plan, const char *running,
	struct clu_buf *lines);

#endif
