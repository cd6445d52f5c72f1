/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether an import that has timed out may fail its requests (S8).
 *
 * Multipath sends a failed write again through another server. If the first server only hangs, its copy lands later, and undoes
 * newer writes. So such a write fails only after its server has ended or was fenced.
 * An import without another path fails the write at its timeout. A second path is then refused until the server has ended.
 */
#ifndef RECV_MULTIPATH_H
#define RECV_MULTIPATH_H

#include "fenced.pb-c.h"
#include "gnbd_core.h"

/* What an import with unanswered writes finds out about its server and the other paths. */
struct recv_survey {
	bool other_path; /* this node imports the disk from another server too */
	bool other_path_works;
	bool no_fenced; /* has run on this node since it booted */
	Hawser__FencedNews *news; /* NULL: fenced does not answer, or was not asked */
};

enum recv_give_up {
	RECV_FAIL_REQUESTS,
	RECV_KEEP_WAITING,
	RECV_FENCE_SERVER,
};

/* By fenced's news (may be NULL), no write can land that was sent to the server after the login at login_ms. */
bool recv_multipath_server_ended(const Hawser__FencedNews *news, const char *server, uint64_t login_ms);
/* *ret_why: what the requests wait for, unless they fail. */
enum recv_give_up recv_multipath_judge(const struct recv_survey *s, const char *server, uint64_t login_ms, const char **ret_why);

#endif
