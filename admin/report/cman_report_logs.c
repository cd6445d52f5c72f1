/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The lines of a log that lie in a span of time. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <zlib.h>

#include "cman_report.h"

#define MAX_LINE 16384
#define STAMP_LEN 15 /* "Dec 30 12:04:24" */
#define DAY_S 86400

time_t cman_report_time(const char *line, time_t written)
{
	long long seconds;
	struct tm tm, last_year;
	time_t t;

	if (sscanf(line, "{\"time\":%18lld", &seconds) == 1)
		return (time_t)seconds;
	if (!localtime_r(&written, &tm) || !strptime(line, "%b %d %T", &tm))
		return 0;
	tm.tm_isdst = -1;
	last_year = tm;
	last_year.tm_year--;
	t = mktime(&tm);
	return t > written + DAY_S ? mktime(&last_year) : t;
}

/* Drops whole lines, so that no secret is cut in two. */
static void keep_end(struct clu_buf *text)
{
	struct clu_buf end = CLU_BUF_INIT;
	const char *from = strchr(text->data + text->len - CMAN_REPORT_MAX_TEXT / 2, '\n');

	clu_buf_printf(&end, "(earlier lines are left out: choose a shorter span)%s", from ? from : "\n");
	clu_buf_free(text);
	*text = end;
}

int cman_report_log(const char *path, struct cman_span span, struct clu_buf *ret)
{
	char line[MAX_LINE], stamp[STAMP_LEN + 1] = "";
	bool wanted = true, too_long = false;
	struct stat st;
	int error;
	gzFile f;

	if (stat(path, &st))
		return -errno;
	if (!S_ISREG(st.st_mode) || st.st_mtime < span.since)
		return 0;
	f = gzopen(path, "rbe");
	if (!f)
		return errno ? -errno : -ENOMEM;
	while (gzgets(f, line, sizeof(line))) {
		size_t len = strlen(line);
		bool continues = too_long;

		too_long = len == sizeof(line) - 1 && line[len - 1] != '\n';
		/* A line without a time belongs to the one before it. */
		if (!continues && (*line == '{' || strncmp(line, stamp, STAMP_LEN))) {
			time_t t = cman_report_time(line, st.st_mtime);

			wanted = t ? t >= span.since && t <= span.until : wanted;
			snprintf(stamp, sizeof(stamp), "%.15s", line);
		}
		if (wanted && !continues)
			clu_buf_str(ret, too_long ? "(a line is left out: it is too long)\n" : line);
		if (ret->len > CMAN_REPORT_MAX_TEXT)
			keep_end(ret);
	}
	(void)gzerror(f, &error);
	gzclose(f);
	return error ? -EIO : ret->error;
}
