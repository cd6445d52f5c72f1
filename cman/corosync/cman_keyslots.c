/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_keyslots.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "clu_buf.h"
#include "clu_path.h"

#define ANSWER_S 5

/* -ENOENT or -ECONNREFUSED: nobody listens. */
static int exchange(int fd, const char *command, char ret[CMAN_KEYSLOTS_LINE])
{
	const struct timeval limit = { .tv_sec = ANSWER_S };
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	ssize_t n;

	/* An address without a path makes the kernel choose one for the answer. */
	if (bind(fd, (struct sockaddr *)&addr, sizeof(addr.sun_family)) < 0 ||
		setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) < 0 ||
		setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) < 0)
		return -errno;
	if ((size_t)snprintf(addr.sun_path, sizeof(addr.sun_path), "%s/" CMAN_KEYSLOTS_SOCKET, clu_path(CLU_PATH_RUN)) >=
		sizeof(addr.sun_path))
		return -ENOENT;
	if (connect(fd, (struct sockaddr *)&addr, sizeof(addr)) < 0 || send(fd, command, strlen(command), 0) < 0)
		return -errno;
	n = recv(fd, ret, CMAN_KEYSLOTS_LINE - 1, 0);
	if (n < 0)
		return errno == EAGAIN ? -ETIMEDOUT : -errno;
	ret[n] = '\0';
	return 0;
}

int cman_keyslots_call(const char *command, char ret[CMAN_KEYSLOTS_LINE], struct clu_buf *errs)
{
	char answer[CMAN_KEYSLOTS_LINE] = "";
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int r = fd < 0 ? -errno : exchange(fd, command, answer);

	if (fd >= 0)
		close(fd);
	ret[0] = '\0';
	if (r == -ENOENT || r == -ECONNREFUSED)
		return 0;
	if (r < 0 || strncmp(answer, CMAN_KEYSLOTS_OK, strlen(CMAN_KEYSLOTS_OK)) != 0) {
		clu_buf_printf(errs, "corosync did not carry out the step \"%s\" of a key change (%s): run \"cman_tool reload\"\n", command,
			r < 0 ? strerror(-r) : answer);
		return r < 0 ? r : -EIO;
	}
	snprintf(ret, CMAN_KEYSLOTS_LINE, "%s", answer + strlen(CMAN_KEYSLOTS_OK));
	return 0;
}

bool cman_keyslots_is_pending(const char *fields)
{
	char pending = '0';

	return sscanf(fields, "%*s %*s %c", &pending) == 1 && pending != '0';
}

bool cman_keyslots_is_loaded(struct clu_buf *why)
{
	char answer[CMAN_KEYSLOTS_LINE];
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int r = fd < 0 ? 0 : exchange(fd, "no step", answer);

	if (fd >= 0)
		close(fd);
	if (r != -ENOENT && r != -ECONNREFUSED)
		return true;
	clu_buf_printf(why, "corosync has not loaded " CMAN_KEYSLOTS_LIBRARY ", so the key cannot be changed safely while it runs: see "
			    "%s/corosync.out, and the rules of SELinux or AppArmor for LD_PRELOAD\n",
		clu_path(CLU_PATH_RUN));
	return false;
}
