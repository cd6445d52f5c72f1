/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The names of commands, and their results. */
#ifndef RG_CODE_H
#define RG_CODE_H

#include "rg_cluster.h"

/* Result codes of operations, as clusvcadm shows and exits with them (doc/original/rgmanager.md 2). */
enum rg_code {
	RG_ESUCCESS = 0,
	RG_EFAIL = -1,
	RG_EABORT = -2,
	RG_EFORWARD = -3,
	RG_ENOSERVICE = -4,
	RG_EDEADLCK = -5,
	RG_EAGAIN = -6,
	RG_EDEPEND = -7,
	RG_EINVAL = -8,
	RG_EQUORUM = -9,
	RG_ERUN = -10,
	RG_EFROZEN = -11,
	RG_ENODE = -12,
	RG_EFENCE = -13,
	RG_ESCRIPT = -14,
	RG_EDOMAIN = -15,
	RG_EEXCL = -16,
	RG_ERELO = -17,
	RG_EPERM = -18,
	RG_EWARNING = -19
};

/* "Success", "Failure", ...; "Unknown". */
const char *rg_code_text(int code);

const char *rg_verb_name(enum rg_verb verb); /* "" for none */

#endif
