/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gnbd_pump SOCKET PORT PSK_FILE cached|uncached: an import's data path for bench/gnbd, without the kernel's nbd.
 * Each client of the Unix socket takes the kernel's place at the pumps of gnbd_recvd. It imports "x" from this machine as "u".
 */
#include "config.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "recv.h"

#define CONNECTIONS 4 /* as gnbd_import */
#define OLDSTYLE_MAGIC 0x00420281861253ull

static int carry(int client, uint16_t port, const struct gnbd_identity *id, bool cached)
{
	static struct recv_pumps pumps;
	struct clu_buf why = CLU_BUF_INIT;
	struct nbd_session session;
	uint8_t hello[152] = { 0 };

	pumps.track = cached;
	pumps.write_through = !cached;
	for (unsigned i = 0; i < CONNECTIONS; i++) {
		struct gnbd_remote r;

		if (gnbd_remote_open(&r, "127.0.0.1", port, id, RECV_CONNECT_MS, &why) < 0 ||
			gnbd_remote_go(&r, "x", &session, &why) < 0 || recv_pump_add(&pumps, &r) < 0) {
			fprintf(stderr, "gnbd_pump: %s\n", clu_buf_text(&why));
			return 1;
		}
	}
	/* The old handshake leaves the client with simple replies, as the kernel has them. */
	nbd_put64(hello, NBD_MAGIC);
	nbd_put64(hello + 8, OLDSTYLE_MAGIC);
	nbd_put64(hello + 16, session.size);
	nbd_put32(hello + 24, NBD_HAS_FLAGS | NBD_SEND_FLUSH);
	if (write(client, hello, sizeof(hello)) < 0 || dup2(client, pumps.kernel) < 0 || recv_pumps_start(&pumps) < 0)
		return 1;
	while (!atomic_load(&pumps.over))
		(void)poll(NULL, 0, 20);
	recv_pumps_end(&pumps);
	close(pumps.given);
	return 0;
}

int main(int argc, char **argv)
{
	static const int bytes = 2 * 1024 * 1024;
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	struct clu_buf why = CLU_BUF_INIT;
	int fd = socket(AF_UNIX, SOCK_STREAM, 0), client, r = 0;
	uint8_t key[64];
	int len = argc == 5 ? gnbd_key_find(argv[3], "u", key, &why) : 0;

	if (len > 0)
		snprintf(address.sun_path, sizeof(address.sun_path), "%s", argv[1]);
	if (len <= 0 || bind(fd, (struct sockaddr *)&address, sizeof(address)) < 0 || listen(fd, 1) < 0) {
		fprintf(stderr, "gnbd_pump is started by bench/gnbd\n");
		return 2;
	}
	(void)signal(SIGPIPE, SIG_IGN);
	while (!r && (client = accept(fd, NULL, NULL)) >= 0) {
		(void)setsockopt(client, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof(bytes));
		r = carry(client, (uint16_t)atoi(argv[2]), &(struct gnbd_identity){ "u", key, (unsigned)len },
			!strcmp(argv[4], "cached"));
		close(client);
	}
	return r;
}
