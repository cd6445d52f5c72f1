/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The decisions of gnbd_recvd, which keeps one imported device alive. Connections and the kernel's driver are its device
 * (clu_shell.h).
 *
 *   state          requests   event                                       next state
 *   normal         are sent   connection lost, or the server is silent    reconnecting
 *   reconnecting   wait       the server offers the same disk             normal
 *                             no live server for the import's timeout     timed out
 *   timed out      fail       the server offers the same disk             normal
 *   both of them              the node was fenced                         fenced
 *                             acknowledged writes may be lost             failed
 *   fenced, failed fail       none: the import has to be removed
 *
 * A request may take any time while its server lives: a write that was given up could land after a newer one (S8).
 * For the same reason the timeout may wait for a fencing (recv_multipath.h).
 */
#ifndef RECV_CORE_H
#define RECV_CORE_H

#include "recv_multipath.h"
#include "recv_resume.h"

#define RECV_CONNECT_MS 5000u

/* Requests at the admin socket, as text. */
#define RECV_REMOVE "remove"
#define RECV_TIMEOUT "timeout " /* and seconds */

enum recv_state { RECV_S_NORMAL,
	RECV_S_RECONNECTING,
	RECV_S_TIMED_OUT,
	RECV_S_FENCED,
	RECV_S_FAILED,
	RECV_NSTATES };

const char *recv_state_name(enum recv_state state);

/* What outlives a receiver that is killed. */
struct recv_record {
	enum recv_state state;
	uint32_t timeout_s; /* 0: requests wait for ever */
	struct recv_origin origin;
	uint64_t login_ms; /* when the last successful connect began */
	bool writes_pending; /* the server may still carry out writes that it has not answered */
};

/* CONNECT, PROBE, SURVEY and FENCE take time; one of them is under way at most. */
enum recv_ask {
	RECV_ASK_CONNECT, /* a uint32_t, ms to reach the server: SAID_OFFER or SAID_NO_OFFER */
	RECV_ASK_PROBE, /* the same: SAID_PROBED */
	RECV_ASK_ATTACH, /* the kernel's requests go to the connections of the offer */
	RECV_ASK_DECLINE, /* close those connections */
	RECV_ASK_DETACH, /* end the connections in use; requests wait */
	RECV_ASK_REFUSE, /* requests fail, the waiting ones too */
	RECV_ASK_LOOK, /* SAID_LOOKED, or SAID_GONE */
	RECV_ASK_SAVE, /* a struct recv_record */
	RECV_ASK_END_ON_CLOSE, /* the device goes when nobody has it open: SAID_GONE */
	RECV_ASK_REMOVE, /* the device goes now */
	RECV_ASK_SURVEY, /* a uint32_t, ms for each step: SAID_SURVEYED */
	RECV_ASK_FENCE, /* the same; fenced is to fence the server: SAID_FENCE_ASKED */
};

enum recv_said {
	RECV_SAID_OFFER, /* data: a struct recv_offer; result: 1 when a write is acknowledged and not flushed */
	RECV_SAID_NO_OFFER, /* data: the reason; result: 1 when the server lives, and waits for an earlier write */
	RECV_SAID_LOGGED_IN, /* before either of them; data: the name of the server that has answered the login */
	RECV_SAID_UNANSWERED, /* connections have ended with a write that had no reply */
	RECV_SAID_PROBED, /* result: 1 when the server lives; data: its name, or "" */
	RECV_SAID_DETACHED, /* what ATTACH or REFUSE set up has ended, or could not be set up */
	RECV_SAID_LOOKED, /* result: 1 when requests wait, and no reply has come since the last look */
	RECV_SAID_GONE, /* the kernel has ended the device */
	RECV_SAID_SURVEYED, /* data: a struct recv_survey */
	RECV_SAID_FENCE_ASKED, /* result: 0, or negative errno with the reason as data */
};

/* attached: the first connection stands; else the device is taken over from a receiver that died. NULL: out of memory. */
void *recv_core_new(const char *name, const struct recv_record *record, bool attached);
void recv_core_free(void *core);
extern const struct clu_core_ops recv_ops;

/* The kernel looks at a request so often, in seconds, and sends it again when its connection was replaced. */
uint32_t recv_resend_s(uint32_t timeout_s);

#endif
