/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The names that udev gives to block devices. */
#ifndef CLU_UDEV_H
#define CLU_UDEV_H

#include <limits.h>

/*
 * For a tag as fstab or mount take it, such as LABEL="my data" or -U VALUE: puts udev's link into ret, and returns the value
 * within source. NULL: source has no such tag, and ret is a copy of it. A link that is too long is cut.
 */
const char *clu_udev_link(const char *source, char ret[PATH_MAX]);

#endif
