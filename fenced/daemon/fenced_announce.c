/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fenced_announce: tells the other nodes that the boot in which fenced last ran has ended. It runs early in each boot, and in the
 * kernel that writes a dump. fenced's record has these lines:
 *
 *   hawser announce 1
 *   NODEID INCARNATION BOOT     the last two in hexadecimal
 *   KEYFILE
 *   ADDRESS                     one line for each link of each node
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"
#include "fenced_boot.h"
#include "fenced_datagram.pb-c.h"
#include "fenced_options.h"
#include "fenced_totem.h"
#include "fenced_udp.h"

#define RECORD_BYTES 65536

static void send_to_all(struct fenced_udp *udp, const Hawser__FdomDatagram *m, char *addresses, struct clu_buf *why)
{
	uint8_t bytes[FENCED_UDP_BYTES];
	const size_t len = hawser__fdom_datagram__pack(m, bytes);
	int r = fenced_udp_open(udp, false);
	bool sent = false;

	for (const char *line; udp->fd >= 0 && (line = strsep(&addresses, "\n")) && *line;) {
		struct fdom_network to;

		r = fdom_address_read(line, &to) ? fenced_udp_send(udp, &to, bytes, len) : -EINVAL;
		sent |= !r;
	}
	if (!sent && r < 0)
		clu_buf_printf(why, "no datagram could be sent: %s", strerror(-r));
	if (udp->fd >= 0)
		close(udp->fd);
}

static void announce(char *record, struct clu_buf *why)
{
	Hawser__FdomDatagram m = HAWSER__FDOM_DATAGRAM__INIT;
	struct fenced_udp udp;
	uint64_t boot;
	int used = 0;

	if (!record || sscanf(record, FDOM_RECORD_HEADER "%" SCNu32 " %" SCNx64 " %" SCNx64 " %n", &m.from, &m.incarnation, &boot,
			       &used) != 3) {
		clu_buf_str(why, "it is damaged, until fenced writes it anew at its start");
		return;
	}
	record += used;
	m.kind = HAWSER__FDOM_DATAGRAM__KIND__ANNOUNCE;
	m.cause = access("/proc/vmcore", F_OK) == 0 ? FDOM_CAUSE_DUMP : FDOM_CAUSE_BOOT;
	if (boot != fenced_boot() && fenced_udp_key(strsep(&record, "\n"), udp.key, why) >= 0)
		send_to_all(&udp, &m, record, why);
}

int main(int argc, char **argv)
{
	struct clu_buf record = CLU_BUF_INIT, why = CLU_BUF_INIT;
	char path[PATH_MAX];
	int r;

	if (argc > 1) {
		fprintf(stderr, "Usage: fenced_announce\nIt takes no arguments; see fenced(8).\n");
		return 2;
	}
	snprintf(path, sizeof(path), "%s/" FDOM_RECORD_FILE, clu_path(CLU_PATH_STATE));
	r = clu_store_read(path, RECORD_BYTES, &record);
	if (r >= 0)
		announce((char *)record.data, &why);
	else if (r != -ENOENT)
		clu_buf_str(&why, strerror(-r));
	r = why.len != 0;
	if (r)
		fprintf(stderr, "fenced_announce: %s: %s; the other nodes wait for corosync's timeouts\n", path, clu_buf_text(&why));
	clu_buf_free(&record);
	clu_buf_free(&why);
	return r;
}
