/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether another program has changed an exported file, by the file's timestamps (S8). */
#ifndef GNBD_STAMP_H
#define GNBD_STAMP_H

#include "gnbd_core.h"

struct gnbd_stamp {
	char boot[GNBD_BOOT_MAX + 1]; /* of the server */
	uint64_t mtime_ns, ctime_ns; /* ctime_ns 0: not known, since clients could write */
};

/* No client has written since `was`, or since the end of its server. boot_ns, now_ns: of this boot, by the wall clock. */
bool gnbd_stamp_changed(const struct gnbd_stamp *was, const struct gnbd_stamp *now, uint64_t boot_ns, uint64_t now_ns);

#endif
