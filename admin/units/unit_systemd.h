/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Questions to systemd and lvmlockd, and the files in RUN by which the steps of the units tell each other something. */
#ifndef UNIT_SYSTEMD_H
#define UNIT_SYSTEMD_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_buf.h"
#include "unit_host.h"

#define SYSTEMCTL(...) unit_run(UNIT_ASK_S, WORDS("systemctl", __VA_ARGS__))
/* Cuts the text up. */
#define EACH_WORD(word, text, separators)                                               \
	for (char *word##_rest, *word = strtok_r(text, separators, &word##_rest); word; \
		word = strtok_r(NULL, separators, &word##_rest))

/* A list that ends with NULL. It points to the caller's texts. */
struct unit_words {
	const char *word[UNIT_MAX_WORDS + 1];
	unsigned n;
};

void unit_words_add(struct unit_words *w, const char *word); /* a full list stays as it is */
bool unit_seconds(const char *text, unsigned *ret); /* says why it has failed */
bool unit_begins(const char *text, const char *prefix);
bool unit_has_line(const char *text, const char *prefix);

char *unit_property(const char *unit, const char *name); /* as unit_output() */
bool unit_state_is(const char *unit, const char *state);
bool unit_is_active(const char *unit); /* or reloading */
bool unit_file_is(const char *unit, const char *state); /* "enabled" or "masked", also for this boot only */
bool unit_is_shutdown(void);
/* Whether one of the units has a job of such a type; both may be patterns. Appends the ids, each after a blank, unless NULL. */
bool unit_has_job(const char *const *units, const char *types, struct clu_buf *ids);
bool unit_is_stopping(const char *const *units, struct clu_buf *ids); /* a stop or restart job */
const char *unit_lvm_locks(void); /* lvmlockctl -i, as unit_output() */

/* Both results are valid until the next call. */
const char *unit_run_path(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
char *unit_read(const char *path); /* "" if it cannot be read */
bool unit_write(const char *path, const char *text); /* with its folder; says why it has failed */

#endif
