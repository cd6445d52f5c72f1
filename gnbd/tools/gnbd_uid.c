/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "gnbd_uid.h"

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "clu_capture.h"

#define DEADLINE_S 30
#define N_PREFIX 4 /* words in front of the command, which set its environment */
#define MAX_WORDS 32

/* "sda", or "sda/sda1" for a partition. */
static int sysfs_name(dev_t dev, struct clu_buf *ret)
{
	char link[64], folder[PATH_MAX], *last;

	snprintf(link, sizeof(link), "/sys/dev/block/%u:%u", major(dev), minor(dev));
	if (!realpath(link, folder))
		return -errno;
	last = strrchr(folder, '/');
	snprintf(link, sizeof(link), "/sys/dev/block/%u:%u/partition", major(dev), minor(dev));
	if (access(link, F_OK) == 0)
		last = memrchr(folder, '/', (size_t)(last - folder));
	clu_buf_str(ret, last + 1);
	return 0;
}

static int word(const char **at, dev_t dev, struct clu_buf *ret)
{
	bool quoted = false;
	int r = 0;

	clu_buf_str(ret, "");
	for (; **at && (quoted || **at != ' ') && !r; (*at)++) {
		if (**at == '\'') {
			quoted = !quoted;
		} else if (**at == '%' && (*at)[1]) {
			(*at)++;
			if (**at == 'M')
				clu_buf_printf(ret, "%u", major(dev));
			else if (**at == 'm')
				clu_buf_printf(ret, "%u", minor(dev));
			else if (**at == 'n')
				r = sysfs_name(dev, ret);
			else
				clu_buf_append(ret, *at, 1);
		} else {
			clu_buf_append(ret, *at, 1);
		}
	}
	return quoted ? -EINVAL : r;
}

/* The id is the first line that the program prints. */
static int run(const char *const *argv, char *ret, unsigned size, struct clu_buf *why)
{
	struct clu_buf out = CLU_BUF_INIT, err = CLU_BUF_INIT;
	const int r = clu_capture(argv, DEADLINE_S, &out, &err);

	fputs(clu_buf_text(&err), stderr);
	snprintf(ret, size, "%.*s", (int)strcspn(clu_buf_text(&out), "\n"), clu_buf_text(&out));
	if (r == -ETIMEDOUT)
		clu_buf_printf(why, "%s did not end within %d s", argv[N_PREFIX], DEADLINE_S);
	else if (r || !*ret)
		clu_buf_printf(why, "%s %s", argv[N_PREFIX], r == 126 || r == 127 ? "cannot be run" : r ? "failed"
													: "printed no id");
	clu_buf_free(&out);
	clu_buf_free(&err);
	return why->len ? -EIO : 0;
}

int gnbd_uid_run(const char *command, const char *device, char *ret, unsigned size, struct clu_buf *why)
{
	struct clu_buf words[MAX_WORDS] = { 0 };
	const char *argv[N_PREFIX + MAX_WORDS + 1] = { "/usr/bin/env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C" };
	unsigned n = 0;
	struct stat st;
	int r = 0;

	if (*command != '/') {
		clu_buf_printf(why, "\"%s\" is no full path of a program", command);
		return -EINVAL;
	}
	if (stat(device, &st) < 0 || !S_ISBLK(st.st_mode)) {
		clu_buf_printf(why, "%s is no block device: give its unique id with -u", device);
		return -ENOTBLK;
	}
	while (!r) {
		command += strspn(command, " ");
		if (!*command || n == MAX_WORDS)
			break;
		r = word(&command, st.st_rdev, &words[n]);
		argv[N_PREFIX + n] = words[n].data;
		n++;
	}
	if (r < 0 || *command)
		clu_buf_str(why, "the command for -U cannot be read: a quote is open, it has too many words, or the device "
				 "has no name");
	r = r < 0 || *command ? -EINVAL : run(argv, ret, size, why);
	for (unsigned i = 0; i < n; i++)
		clu_buf_free(&words[i]);
	return r;
}
