/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The imports of this machine: what gnbd_import does with them. Each says its own errors and returns the exit code. */
#ifndef IMPORT_DEVICE_H
#define IMPORT_DEVICE_H

#include "gnbd_state.h"
#include "import_server.h"

int import_list(bool json); /* -l */

struct import_wish {
	const char *only; /* export; NULL: all */
	unsigned connections; /* of each device; 0: the default */
	uint32_t timeout; /* 0: the export's */
	char declared[GNBD_BACKEND_MAX]; /* as in struct gnbd_state */
};
int import_all(struct import_server *s, const struct import_wish *w); /* -i */
int import_remove(const char *name, bool override); /* -r */
int import_remove_all(bool override); /* -R */
int import_revive(bool remove_dead); /* -a */
_Noreturn void import_follow(struct import_server *s, uint32_t ready_s); /* --follow */

#endif
