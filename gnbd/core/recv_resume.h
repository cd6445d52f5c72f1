/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether an import may continue with what a server offers it after a reconnect (S8). */
#ifndef RECV_RESUME_H
#define RECV_RESUME_H

#include "gnbd_core.h"

/* What is behind an import, by the server's answers (GnbdLogin in gnbd.proto). */
struct recv_origin {
	char server[GNBD_NAME_MAX + 1]; /* its node name */
	struct gnbd_disk_facts disk; /* empty for a server of another kind */
	uint64_t size;
	uint64_t fenced_us; /* the last fence of this node at that server; 0: none */
	uint64_t since_us; /* the first login, by the server's clock; 0: not known */
};

struct recv_offer {
	struct recv_origin origin; /* since_us: this login */
	bool fenced; /* the server refuses this node as fenced */
	bool exported; /* else only the fence and a change to the file are known */
};

enum recv_verdict {
	RECV_RESUME,
	RECV_NOT_EXPORTED, /* try again */
	RECV_OTHER_DISK, /* try again: the right one may come back */
	RECV_FENCED, /* final */
	RECV_CACHE_LOST, /* final */
	RECV_FILE_CHANGED, /* final */
	RECV_LOSS_ACCEPTED, /* final */
};

/* record, changes: as the import last knew them. */
bool recv_file_changed(uint64_t record, uint64_t changes, const struct gnbd_disk_facts *now);
/* dirty: a write was acknowledged that no flush has covered. With RECV_RESUME, *origin follows the offer. */
enum recv_verdict recv_resume(struct recv_origin *origin, const struct recv_offer *offer, bool dirty);

#endif
