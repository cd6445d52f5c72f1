/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The broker: root, with no listening port. It keeps the sessions, checks the role for each verb, and starts the jobs. */
#ifndef CONSOLE_BROKER_H
#define CONSOLE_BROKER_H

#include "console_settings.h"

/* Serves the front at this socket until SIGTERM (returns 0), or until the front fails (returns 1). */
int console_broker(int front, const struct console_settings *settings, const char *metrics_token);

#endif
