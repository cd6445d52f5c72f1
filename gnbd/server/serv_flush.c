/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_flush.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clu_path.h"

/* 0 or errno. A source may have the number of another's target, so all three pass through 0 to 2. */
static int add_descriptors(const struct serv_flusher *f, int socket, posix_spawn_file_actions_t *files)
{
	const int from[] = { socket, f->disk, f->status_fd }, to[] = { SERV_FLUSH_SOCKET, SERV_FLUSH_DISK, SERV_FLUSH_STATUS };
	int r = 0;

	for (int i = 0; !r && i < 3; i++)
		r = posix_spawn_file_actions_adddup2(files, from[i], i);
	for (int i = 0; !r && i < 3; i++) {
		r = posix_spawn_file_actions_adddup2(files, i, to[i]);
		if (!r)
			r = posix_spawn_file_actions_addopen(files, i, "/dev/null", O_RDWR, 0);
	}
	return r;
}

static int spawn(const struct serv_flusher *f, int socket)
{
	char path[PATH_MAX];
	char *argv[] = { (char *)"gnbd_flush", (char *)f->name, NULL };
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	sigset_t all;
	int r;

	snprintf(path, sizeof(path), "%s/gnbd_flush", clu_path(CLU_PATH_LIBEXEC));
	sigfillset(&all);
	(void)posix_spawnattr_init(&attr);
	/* It outlives a signal to the server's process group, and systemd's SIGTERM to what is left of the unit. */
	(void)posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
	(void)posix_spawnattr_setsigmask(&attr, &all);
	(void)posix_spawn_file_actions_init(&files);
	r = add_descriptors(f, socket, &files);
	if (!r)
		r = posix_spawn(&(pid_t){ 0 }, path, &files, &attr, argv, environ);
	(void)posix_spawn_file_actions_destroy(&files);
	(void)posix_spawnattr_destroy(&attr);
	return -r;
}

int serv_flusher_start(struct serv_flusher *f)
{
	int pair[2], r;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
		return -errno;
	r = spawn(f, pair[1]);
	close(pair[1]);
	if (r < 0)
		close(pair[0]);
	else
		f->socket = pair[0];
	return r;
}

/* False: the process has ended. There is no deadline, since a slow request waits while its server lives. */
static bool await_reply(const struct serv_flusher *f, int *ret)
{
	return TEMP_FAILURE_RETRY(recv(f->socket, ret, sizeof(*ret), 0)) == sizeof(*ret);
}

int serv_flusher_flush(struct serv_flusher *f, struct serv_status *status)
{
	int result;

	for (unsigned tries = 0; tries < 2 && (f->socket >= 0 || !serv_flusher_start(f)); tries++) {
		/* The socket of a live process must stay open, or it would record a final flush. */
		if (send(f->socket, "F", 1, MSG_NOSIGNAL) < 0 && errno != EPIPE && errno != ECONNRESET)
			break;
		if (await_reply(f, &result))
			return result;
		serv_flusher_stop(f);
		if (atomic_load(&status->in_doubt))
			return -EIO;
	}
	return serv_status_flush(status, f->disk);
}

void serv_flusher_stop(struct serv_flusher *f)
{
	if (f->socket < 0)
		return;
	(void)shutdown(f->socket, SHUT_WR);
	(void)await_reply(f, &(int){ 0 });
	close(f->socket);
	f->socket = -1;
}
