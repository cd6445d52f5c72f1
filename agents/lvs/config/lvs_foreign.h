/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Files of other programs that are given for an lvs.cf by mistake. Pure. */
#ifndef LVS_FOREIGN_H
#define LVS_FOREIGN_H

#include <stddef.h>

/*
 * Looks at a text that is no lvs.cf. Returns whose format it is and what to do
 * about it ("a configuration of keepalived; ..."), with the line that shows it;
 * NULL: unknown.
 */
const char *lvs_foreign(const char *text, size_t len, unsigned *ret_line);

enum lvs_format { LVS_FORMAT_OTHER,
	LVS_FORMAT_KEEPALIVED,
	LVS_FORMAT_LDIRECTORD };

/* Which of the formats that lvs_convert reads beside lvs.cf is this? */
enum lvs_format lvs_format_of(const char *text, size_t len);

#endif
