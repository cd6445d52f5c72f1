/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "gnbd_say.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

const char *gnbd_program;
bool gnbd_quiet, gnbd_verbose;
struct clu_buf *gnbd_errors;

static void __attribute__((format(printf, 3, 0))) say(FILE *f, const char *before, const char *fmt, va_list ap)
{
	struct clu_buf line = CLU_BUF_INIT, *to = f == stderr && gnbd_errors ? gnbd_errors : &line;

	clu_buf_printf(to, "%s: %s", gnbd_program, before);
	clu_buf_vprintf(to, fmt, ap);
	clu_buf_str(to, "\n");
	fputs(clu_buf_text(&line), f);
	clu_buf_free(&line);
}

void gnbd_print(const char *fmt, ...)
{
	va_list ap;

	if (gnbd_quiet)
		return;
	va_start(ap, fmt);
	say(stdout, "", fmt, ap);
	va_end(ap);
}

void gnbd_detail(const char *fmt, ...)
{
	va_list ap;

	if (!gnbd_verbose)
		return;
	va_start(ap, fmt);
	say(stdout, "", fmt, ap);
	va_end(ap);
}

void gnbd_error(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	say(stderr, "ERROR ", fmt, ap);
	va_end(ap);
}

bool gnbd_action(char *action, char letter)
{
	if (*action && *action != letter) {
		gnbd_error("flags -%c and -%c are not compatible", *action, letter);
		return false;
	}
	*action = letter;
	return true;
}

bool gnbd_number(const char *text, uint32_t min, uint32_t max, uint32_t *ret)
{
	char *end;
	const unsigned long n = strtoul(text, &end, 10);

	*ret = (uint32_t)n;
	if (text[0] >= '0' && text[0] <= '9' && !*end && n >= min && n <= max)
		return true;
	gnbd_error("\"%s\" is no number from %u to %u", text, min, max);
	return false;
}

int gnbd_usual_option(int c, void (*usage)(void))
{
	switch (c) {
	case 'q':
		gnbd_quiet = true;
		return -1;
	case 'v':
		gnbd_verbose = true;
		return -1;
	case 'h':
		usage();
		return 0;
	case 'V':
		printf("%s (hawser) %s\n", gnbd_program, PACKAGE_VERSION);
		return 0;
	default:
		fprintf(stderr, "Please use '-h' for usage.\n");
		return 1;
	}
}
