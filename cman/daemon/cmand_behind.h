/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CMAND_BEHIND_H
#define CMAND_BEHIND_H

#include "cmand_core.h"

/* Reads the version that each daemon of this node has recorded in the run folder. */
cmand_behind_fn cmand_find_behind;

#endif
