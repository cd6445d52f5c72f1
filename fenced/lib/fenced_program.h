/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the file of a fence agent shows without running it. */
#ifndef FENCED_PROGRAM_H
#define FENCED_PROGRAM_H

#include <stdbool.h>

/*
 * Does the program contain metadata, or use the library of the distribution's agents? Any other one must not be asked for
 * metadata: a site's script may ignore its action, and fence.
 */
bool fenced_program_has_metadata(const char *path);

#endif
