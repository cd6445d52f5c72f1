/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The failover blocks of an lvs.cf with service = fos. Pure. */
#ifndef FOS_CONF_H
#define FOS_CONF_H

#include "lvs_conf.h"

bool fos_conf_wanted(const struct lvs_conf *c);
/* Makes the active failover blocks the `virtuals` of c, and checks them. 0, or -EINVAL with every fault in errs. */
int fos_conf_select(const char *file, struct lvs_conf *c, struct clu_buf *errs);

#endif
