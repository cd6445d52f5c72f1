/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cman_tool report: configuration, state, history and logs of all nodes in one archive, without secrets. */
#ifndef CMAN_REPORT_H
#define CMAN_REPORT_H

#include <jansson.h>
#include <stdbool.h>
#include <time.h>

#include "clu_buf.h"
#include "clu_conf.h"

#define CMAN_REPORT_MAX_TEXT (8u << 20) /* of one file; a log keeps its end */

struct cman_span {
	time_t since, until;
	bool logs_only;
};

/* cman_report.c. argv begins with "report". The exit code. */
int cman_report(int argc, char **argv);
/*
 * Runs a program with a deadline, and appends at most `max` bytes of its output. err: NULL to mix its errors in. The exit
 * code, or -1 after the reason was appended to the errors.
 */
int cman_report_run(const char *const *argv, unsigned seconds, size_t max, struct clu_buf *out, struct clu_buf *err);

/* cman_report_node.c. This node's part: an object of file names and their texts. NULL after it has printed why. */
json_t *cman_report_node(struct cman_span span);

/* cman_report_logs.c. Appends the lines of one log that lie in the span; the file may be gzipped. 0 or a negative errno. */
int cman_report_log(const char *path, struct cman_span span, struct clu_buf *ret);
/* The time of a daemon's line or of the console's audit line; 0: it has none. A stamp has no year: it precedes `written`. */
time_t cman_report_time(const char *line, time_t written);

/* cman_report_secrets.c. `secrets` is an object whose keys are the texts to mask. */
/* Adds the secrets of a document. shown: the root of the same document as a reader gets it. False: out of memory. */
bool cman_report_learn(json_t *secrets, const struct clu_node *whole, const struct clu_node *shown);
/* Appends the text with these secrets masked, and also whatever looks like a password in an option or a URL. */
void cman_report_mask(const json_t *secrets, const struct clu_buf *text, struct clu_buf *ret);

#endif
