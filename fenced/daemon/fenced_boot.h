/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FENCED_BOOT_H
#define FENCED_BOOT_H

#include <stdint.h>

uint64_t fenced_boot(void); /* fdom_options.boot */

#endif
