/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * No word of a command line is dropped in silence. A word that names something, and that the tool would not act on, ends the
 * process with a message before anything is done. Any other option without effect gets a warning.
 *
 * Options are given by the letters that getopt_long() returns. Those above 255 are the tool's own business.
 */
#ifndef CLU_ARGS_H
#define CLU_ARGS_H

#include <getopt.h>

/*
 * getopt_long() that remembers the options. names: those whose argument names something, such as a node, a service or a file;
 * a second one with another argument is refused. code: the exit code of each refusal here and below; 1 before the first call.
 */
int clu_getopt(int argc, char **argv, const char *letters, const struct option *longs, const char *names, int code);

/* Refuses argv[first], if there is one. */
void clu_args_end(int argc, char *const *argv, int first);
/* Refuses two of these options together. */
void clu_args_one_of(const char *options);
/* `command` uses only these options. */
void clu_args_only(const char *command, const char *options);

#endif
