/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Other forms of a router's configuration. Pure. */
#ifndef LVS_CONVERT_H
#define LVS_CONVERT_H

#include "lvs_conf.h"

struct lvs_convert_opts {
	const char *device; /* for addresses whose device the file does not name */
	/*
	 * Calls `read` for each file that matches a pattern, which is relative to the including file. The number of files, or
	 * negative errno with errs. NULL: no file is included.
	 */
	int (*include)(const char *including, const char *pattern, void (*read)(void *ctx, const char *file, const char *text),
		void *ctx, struct clu_buf *errs);
};

/*
 * Reads and checks an lvs.cf, a keepalived.conf or an ldirectord.cf. What is left out or differs is appended to warns as
 * "FILE:LINE: warning: TEXT". 0, -ENOMEM, or -EINVAL with errs.
 */
int lvs_convert_read(const char *file, const struct clu_buf *text, const struct lvs_convert_opts *opts, struct lvs_conf **ret,
	struct clu_buf *errs, struct clu_buf *warns);

/* The configuration as an <lvs> element. 0, -ENOMEM, -EINVAL (a text has no written form) or -EILSEQ (no text for XML). */
int lvs_to_xml(const struct lvs_conf *conf, const char *name, struct clu_buf *ret);

#endif
