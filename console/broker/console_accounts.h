/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends the sessions of accounts that have lost their role, also those that only follow the stream. */
#ifndef CONSOLE_ACCOUNTS_H
#define CONSOLE_ACCOUNTS_H

#include "console_gate.h"

/* The broker calls it at least once a second. It looks the accounts up every few seconds, and never blocks. */
void console_accounts_step(struct console_gate *g, uint64_t now_ms, void (*end)(struct console_session *s));

#endif
