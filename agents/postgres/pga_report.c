/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reasons, warnings and log lines. */
#include "config.h"

#include "pga.h"

/* A path or a statement that is cut short would mean something else. */
const char *pga_format(char ret[PATH_MAX], const char *format, ...)
{
	va_list ap;
	int len;

	va_start(ap, format);
	len = vsnprintf(ret, PATH_MAX, format, ap);
	va_end(ap);
	if (len < 0 || len >= PATH_MAX) {
		fprintf(stderr, "a path or setting is too long: shorten %.100s...\n", ret);
		exit(PGA_ERR_GENERIC);
	}
	return ret;
}

/* rgmanager reads lines, so no text of the server may begin a new one. */
static __attribute__((format(printf, 3, 0))) void format_line(char *ret, size_t size, const char *format, va_list ap)
{
	char text[PATH_MAX];
	size_t len = 0;

	vsnprintf(text, sizeof(text), format, ap);
	for (const char *c = text; *c && len + 1 < size; c++) {
		if ((unsigned char)*c > ' ')
			ret[len++] = *c;
		else if (len && (unsigned char)c[1] > ' ')
			ret[len++] = ' ';
	}
	ret[len] = '\0';
}

bool pga_fail(struct pga *a, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	format_line(a->why, sizeof(a->why), format, ap);
	va_end(ap);
	a->code = PGA_ERR_GENERIC;
	return false;
}

bool pga_fail_as(struct pga *a, enum pga_exit code, const char *why)
{
	pga_fail(a, "%s", why);
	a->code = code;
	return false;
}

void pga_warn(const char *format, ...)
{
	char line[240];
	va_list ap;

	va_start(ap, format);
	format_line(line, sizeof(line), format, ap);
	va_end(ap);
	printf("warning: %s\n", line);
}

void pga_log(struct pga *a, const char *text)
{
	const struct pga_command log = { ARGV(a->script, "server-log", text), 10, .as_root = true };

	fprintf(stderr, "hawser-postgres: %s\n", text);
	if (*a->script)
		(void)pga_execute(a, &log);
}
