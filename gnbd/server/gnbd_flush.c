/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_flush NAME: runs the flushes of one cached export, and a final one if its gnbd_serv dies. See serv_flush.h. */
#include "config.h"

#include <stdio.h>
#include <sys/socket.h>
#include <syslog.h>
#include <unistd.h>

#include "serv_flush.h"
#include "serv_loop.h"

static void serve(struct serv_status *status)
{
	char request;

	while (recv(SERV_FLUSH_SOCKET, &request, 1, 0) == 1) {
		const int result = serv_status_flush(status, SERV_FLUSH_DISK);

		(void)send(SERV_FLUSH_SOCKET, &result, sizeof(result), MSG_NOSIGNAL);
	}
}

static void final_flush(struct serv_status *status)
{
	const uint64_t size = atomic_load(&status->size);
	struct serv_loop loop;
	bool truncated;

	serv_loop_open(&loop, SERV_FLUSH_DISK, size);
	truncated = serv_loop_truncated(&loop); /* the write-back could make the file long again */
	(void)serv_status_flush(status, SERV_FLUSH_DISK);
	if (truncated || serv_loop_truncated(&loop) || lseek(SERV_FLUSH_DISK, 0, SEEK_END) < (off_t)size)
		atomic_store(&status->gone, true);
	serv_loop_close(&loop);
}

int main(int argc, char **argv)
{
	struct serv_status *status = argc == 2 ? serv_status_map(SERV_FLUSH_STATUS) : NULL;
	bool lost = false;

	if (!status) {
		fprintf(stderr, "gnbd_flush: only gnbd_serv starts this program; see gnbd_serv(8)\n");
		return 2;
	}
	serve(status);
	if (atomic_load(&status->dirty)) {
		final_flush(status);
		lost = atomic_load(&status->in_doubt) || atomic_load(&status->gone);
		atomic_store(&status->dirty, false);
	}
	close(SERV_FLUSH_DISK); /* before the status file's lock goes: the next export opens a device exclusively */
	if (lost)
		syslog(LOG_DAEMON | LOG_ERR, "%s: its cache could not be written: writes may be lost; check the file system on it",
			argv[1]);
	return lost;
}
