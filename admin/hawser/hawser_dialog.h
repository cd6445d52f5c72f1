/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Questions on a terminal. The end of the input ends the command, before it has changed anything. */
#ifndef HAWSER_DIALOG_H
#define HAWSER_DIALOG_H

#include "hawser_verb.h"

#define HAWSER_YES                                               \
	{                                                        \
		"yes", .help = "ask nothing, also on a terminal" \
	}

bool hawser_may_ask(const struct hawser_args *a);
const char *hawser_ask(const char *prompt, bool secret);
/* True without a question where none may be asked. */
bool hawser_confirm(const struct hawser_args *a, const char *question);
/* The first line of a file; "-" is the standard input. NULL after it has said why. */
const char *hawser_read_secret(const char *file);

/*
 * Completes the "answers" of a request of assist_evaluate(): from the terminal if `asks`, else by the defaults.
 * The result with its plan; NULL after it has said why.
 */
json_t *hawser_interview(json_t *request, bool asks);

#endif
