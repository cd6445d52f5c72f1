/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The imports of this machine: one file for each in RUN/gnbd, written by its receiver (gnbd_recvd) and read by the tools.
 * A line is NAME=VALUE. dlm_tool reads index, server and state, and hawser-unit-imports reads declared.
 */
#ifndef GNBD_STATE_H
#define GNBD_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "clu_buf.h"

#define GNBD_MAX_IMPORTS 512u
#define GNBD_STATE_VERSION 1u /* from 1 on the receiver has an admin socket */
#define GNBD_BACKEND_MAX 600u
#define GNBD_DAEMON_MAX 64u
#define GNBD_FOREVER_S 1000000u /* the kernel counts in ticks, 32 bits of them */

struct gnbd_state {
	char name[256], server[256], node[256], uid[64], import[40];
	char declared[GNBD_BACKEND_MAX]; /* its settings in cluster.conf; "": it was imported by hand */
	uint32_t index; /* of /dev/nbdINDEX */
	uint32_t port, pid, timeout, connections;
	uint64_t sectors;
	bool readonly, cached, standalone;
	char state[24]; /* normal, reconnecting, timed out, fenced, failed */
	uint32_t version;
	/* What is behind the device: see struct recv_origin. */
	char disk_id[33], attachment[33], volume[33], mirror[33], server_boot[64];
	uint64_t bytes, epoch, file_record, file_changes, lineage, fenced_us, since_us;
	/* See struct recv_record. */
	uint64_t login_ms;
	bool writes_pending;
};

/* Below RUN; the path of one import's file. */
void gnbd_state_path(const char *name, char *ret, unsigned size);
/* The name becomes a file here: one word, no folder. */
bool gnbd_state_good_name(const char *name);
void gnbd_state_text(const struct gnbd_state *s, struct clu_buf *ret);
int gnbd_state_parse(char *text, struct gnbd_state *ret); /* changes the text; -ENOENT: no name in it */
int gnbd_state_write(const struct gnbd_state *s);
int gnbd_state_read(const char *name, struct gnbd_state *ret); /* -ENOENT */
/* The file, and the device's names. */
void gnbd_state_remove(const struct gnbd_state *s);
/* /dev/gnbd/NAME and /dev/gnbdINDEX. 0 or negative errno. */
int gnbd_state_link(const struct gnbd_state *s);
/* All, by device number; how many. */
unsigned gnbd_state_all(struct gnbd_state *ret, unsigned max);
/* The name by which the kernel knows what is behind the device. */
void gnbd_state_backend(const struct gnbd_state *s, char ret[GNBD_BACKEND_MAX]);
/* The first line of the device's file in sysfs. False: there is none. */
bool gnbd_state_sysfs(const struct gnbd_state *s, const char *name, char *ret, size_t size);
/* The kernel still has the device that the receiver made. */
bool gnbd_state_has_device(const struct gnbd_state *s);
/* The name of its receiver as a daemon: of the admin socket, the lock file and the log. */
void gnbd_state_daemon(const struct gnbd_state *s, char ret[GNBD_DAEMON_MAX]);
/* A request to its receiver (recv_core.h). 0 or negative errno. */
int gnbd_state_ask(const struct gnbd_state *s, const char *request);
/* Its receiver runs, or is about to be started again. */
bool gnbd_state_alive(const struct gnbd_state *s);

#endif
