/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether an import that has timed out may fail its requests (S8).
 *
 * Multipath sends a failed write again through another server. If the first server only hangs, its copy lands later, and undoes
 * newer writes. So such a write fails only after its server has ended or was fenced.
 */
#ifndef RECV_MULTIPATH_H
#define RECV_MULTIPATH_H

#include "fenced.pb-c.h"
#include "gnbd_core.h"

struct recv_survey {
	bool writes_pending; /* the server may have writes that it has not answered */
	bool other_path; /* this node imports the disk from another server too */
	bool other_path_works;
	bool no_fenced; /* runs on this node */
	Hawser__FencedNews *news; /* NULL: fenced does not answer, or was not asked */
};

enum recv_give_up {
	RECV_FAIL_REQUESTS,
	RECV_KEEP_WAITING,
	RECV_FENCE_SERVER,
};

/* *ret_why: what the requests wait for, unless they fail. */
enum recv_give_up recv_multipath_judge(const struct recv_survey *s, const char *server, const char **ret_why);

#endif
