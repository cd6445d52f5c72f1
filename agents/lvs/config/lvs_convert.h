/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Other forms of a router's configuration. Pure. */
#ifndef LVS_CONVERT_H
#define LVS_CONVERT_H

#include "lvs_conf.h"

#define LVS_MAX_GROUPS 32
#define LVS_OWNER_PRIORITY 255 /* such a router always preempts, and no weight changes its priority */
#define LVS_PRIORITY "PRIORITY" /* a shell variable in the commands of a pair */

/* How one router takes part in the VRRP election of a group: a sync group, or an instance that is in none. */
struct lvs_election {
	unsigned n_groups; /* of the file */
	char name[LVS_NAME_MAX];
	struct lvs_addr key; /* its lowest address, which names it in the files of all routers */
	unsigned line, priority, advert_ms, preempt_delay_s;
	bool is_master, preempts;
	unsigned least_weight; /* of its tracks that have one, without the sign; 0: none has */
	char own[LVS_HOST_MAX], peer[LVS_HOST_MAX]; /* unicast_src_ip and the first unicast_peer, or "" */
	unsigned n_peers;
};

struct lvs_convert_opts {
	const char *device; /* for addresses whose device the file does not name */
	/*
	 * Calls `read` for each file that matches a pattern, which is relative to the including file. The number of files, or
	 * negative errno with errs. NULL: no file is included.
	 */
	int (*include)(const char *including, const char *pattern, void (*read)(void *ctx, const char *file, const char *text),
		void *ctx, struct clu_buf *errs);
	bool for_pulse; /* the result may have keys that only pulse reads */
	const char *script_user; /* of scripts for which the file names none; NULL: root */
	/* For the files of several routers; else zero. */
	const char *router; /* selects the lines that begin with "@" */
	unsigned group; /* convert only this one, counted from 1 */
	struct lvs_election *ret_election;
	struct clu_buf *ret_needless; /* collects for lvs_convert_note() */
};

/*
 * Reads and checks an lvs.cf, a keepalived.conf or an ldirectord.cf. What is left out or differs is appended to warns as
 * "FILE:LINE: warning: TEXT". 0, -ENOMEM, or -EINVAL with errs.
 */
int lvs_convert_read(const char *file, const struct clu_buf *text, const struct lvs_convert_opts *opts, struct lvs_conf **ret,
	struct clu_buf *errs, struct clu_buf *warns);

/* Appends the one line for all statements that are left out and change nothing. */
void lvs_convert_note(const char *file, const struct clu_buf *needless, struct clu_buf *warns);

/* The configuration as an <lvs> element. 0, -ENOMEM, -EINVAL (a text has no written form) or -EILSEQ (no text for XML). */
int lvs_to_xml(const struct lvs_conf *conf, const char *name, struct clu_buf *ret);

#endif
