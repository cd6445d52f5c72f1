/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Other forms of a router's configuration. Pure. */
#ifndef LVS_CONVERT_H
#define LVS_CONVERT_H

#include "lvs_conf.h"

/*
 * The virtual_server blocks of a keepalived.conf as the text of an lvs.cf. device: for addresses that no vrrp_instance names.
 * What is left out is appended to warns as "FILE:LINE: warning: TEXT". 0, -ENOMEM, or -EINVAL with errs.
 */
int lvs_from_keepalived(const char *file, const char *text, const char *device, struct clu_buf *ret, struct clu_buf *errs,
	struct clu_buf *warns);

/* The configuration as an <lvs> element. 0, -ENOMEM, -EINVAL (a text has no written form) or -EILSEQ (no text for XML). */
int lvs_to_xml(const struct lvs_conf *conf, const char *name, struct clu_buf *ret);

#endif
