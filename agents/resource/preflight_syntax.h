/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Would a server refuse its configuration on this node? */
#ifndef PREFLIGHT_SYNTAX_H
#define PREFLIGHT_SYNTAX_H

#include "clu_preflight.h"

/* arguments: those of CLU_Q_SYNTAX, ended by NULL. */
enum clu_answer preflight_syntax(const char *const *arguments, char detail[CLU_PREFLIGHT_DETAIL_MAX]);

#endif
