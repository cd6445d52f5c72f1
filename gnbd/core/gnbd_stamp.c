/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "gnbd_stamp.h"

#include <string.h>

#define CLOCK_SKEW_NS 10000000000ull /* between two boots */

bool gnbd_stamp_changed(const struct gnbd_stamp *was, const struct gnbd_stamp *now, uint64_t boot_ns, uint64_t now_ns)
{
	const bool same_boot = !strcmp(was->boot, now->boot);

	if (!*was->boot || !now->ctime_ns)
		return false;
	/* The server has crashed. It cannot have written in a later boot. */
	if (!was->ctime_ns)
		return !same_boot && now->mtime_ns > boot_ns + CLOCK_SKEW_NS && now->mtime_ns <= now_ns;
	/* fdatasync(2) does not store timestamps, so a power loss can set both back. */
	return now->mtime_ns != was->mtime_ns && (same_boot || now->ctime_ns > was->ctime_ns);
}
