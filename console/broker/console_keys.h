/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The console's secrets: its certificate, and random tokens. */
#ifndef CONSOLE_KEYS_H
#define CONSOLE_KEYS_H

#include "console_gate.h"
#include "console_settings.h"

/* These read their file, and make it where it is missing. 0, or a negative errno and why. */
int console_keys_certificate(struct console_settings *s, struct clu_buf *certificate, struct clu_buf *key, struct clu_buf *why);
int console_keys_metrics_token(char ret[CONSOLE_SECRET_SIZE], struct clu_buf *why);

#endif
