/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The early ring: evidence that a silent node is dead ends corosync's wait for it (doc/early-ring.md). */
#ifndef FENCED_EARLY_H
#define FENCED_EARLY_H

#include "fenced_datagram.h"

#define FDOM_STORE_RECORD 3 /* id of the STORE action */

/* One absence of the token. */
struct fdom_early {
	enum fdom_early_phase {
		FDOM_EARLY_OFF,
		FDOM_EARLY_SEARCH, /* who is silent, and is there evidence? */
		FDOM_EARLY_CONSENT, /* until all survivors agree */
		FDOM_EARLY_GATHER, /* until all of them send join messages */
		FDOM_EARLY_LISTEN, /* until one of each has arrived here */
		FDOM_EARLY_HEARD, /* one more round, in which corosync reads them */
		FDOM_EARLY_FORCED,
	} phase;
	uint64_t ring_seq;
	uint64_t begun_ms, first_serial;
	uint64_t round, round_ms; /* the serial of the present questions, and when they went out; round 0: a pause */
	uint64_t due_ms;
	struct fdom_totem first, base, newest; /* at the beginning, at that of LISTEN, and now */
	struct fdom_early_peer {
		enum fdom_cause cause;
		uint64_t joins; /* as it consented */
	} peers[CLU_MAX_NODES]; /* beside first.peers */
};

/* The question to a silent node's power devices. */
struct fdom_inquiry {
	uint32_t nodeid;
	uint64_t begun_ms;
	struct fence_plan *fence, *status;
	unsigned method, step;
	uint64_t child;
	bool dismissed;
};

/* The survivor whose proposal this node supports; it may be this node. */
struct fdom_consent {
	uint32_t nodeid;
	uint64_t until_ms;
	uint64_t order, echo; /* our order to corosync, and the proposal that waits for it */
};

/* fenced_channel.c */
void fdom_on_channel(struct fdom *d, const struct clu_device *said);
void fdom_on_datagram(struct fdom *d, const struct clu_device *said);
void fdom_announce(struct fdom *d, enum fdom_cause cause);
void fdom_record_stored(struct fdom *d, int result);
void fdom_channel_progress(struct fdom *d);

/* fenced_early.c */
void fdom_on_overdue(struct fdom *d, const struct clu_device *said);
void fdom_on_totem(struct fdom *d, const struct fdom_totem *t);
void fdom_early_progress(struct fdom *d);
uint64_t fdom_early_deadline(const struct fdom *d);

/* fenced_consent.c */
bool fdom_consent_give(struct fdom *d, uint32_t nodeid); /* false: another survivor has it */
void fdom_on_propose(struct fdom *d, const struct fdom_node *from, const Hawser__FdomDatagram *m);
void fdom_consent_extended(struct fdom *d, const struct fdom_totem *t);
void fdom_prepare_dead(struct fdom *d, const Hawser__FdomDatagram *m);
void fdom_note_forced(struct fdom *d, uint32_t by, const Hawser__FdomDatagram *m);

/* fenced_inquiry.c */
void fdom_inquire(struct fdom *d, const struct fdom_node *n); /* unless that would be too often, or the device is in use */
void fdom_inquiry_stop(struct fdom *d);
bool fdom_inquiry_ended(struct fdom *d, const struct clu_child_end *c); /* false: none of ours */
void fdom_inquiry_free(struct fdom_inquiry *q);

/* fenced_paths.c */
void fdom_on_paths(struct fdom *d, const struct fdom_node *from, const Hawser__FdomDatagram *m);
void fdom_paths_progress(struct fdom *d);

#endif
