/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The bytes of an lvs.cf as editors, mail programs and web pages leave them, made
 * plain: UTF-8 or one byte a character, LF line ends, blanks and quotes of ASCII.
 */
#ifndef LVS_TEXT_H
#define LVS_TEXT_H

#include <stddef.h>

#include "clu_buf.h"

/*
 * Appends the plain text to ret; lines keep their numbers. What people cannot see
 * is told as a warning, at its first place. -EINVAL with "FILE:LINE: TEXT" in errs:
 * this is no text.
 */
int lvs_text_plain(const char *file, const char *text, size_t len, struct clu_buf *ret, struct clu_buf *errs,
	struct clu_buf *warns);

#endif
