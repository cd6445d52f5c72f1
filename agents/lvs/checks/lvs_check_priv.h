/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the files of the checks only. */
#ifndef LVS_CHECK_PRIV_H
#define LVS_CHECK_PRIV_H

#include <gnutls/gnutls.h>

#include "clu_child.h"
#include "lvs_check.h"
#include "lvs_reply.h"

struct lvs_vip_sockets;

struct lvs_checks {
	qb_loop_t *loop;
	void (*end)(void *ctx, uint64_t id, bool ok, const char *why);
	void *ctx;
	int epoll; /* all sockets; libqb's own table is searched linearly */
	struct lvs_check *list;
	unsigned count;
	struct lvs_check *ended, **ended_tail; /* results that are not delivered yet */
	bool delivering; /* a job is queued, or results are being gathered */
	uint64_t timer_ms; /* no deadline is earlier; UINT64_MAX = no timer */
	qb_loop_timer_handle timer;
	bool polling; /* poll_timer is set */
	qb_loop_timer_handle poll_timer;
	struct clu_children *children;
	uint64_t next_run;
	gnutls_certificate_credentials_t tls;
	struct lvs_vip_sockets *vip;
};

struct lvs_check {
	struct lvs_check *next, **prev, *next_ended;
	struct lvs_checks *owner;
	uint64_t id;
	struct lvs_addr addr;
	uint16_t port;
	int fd; /* -1 = none */
	uint32_t events; /* what fd is watched for, 0 = nothing */
	void (*ready)(struct lvs_check *k, uint32_t events);
	const char *phase; /* what is waited for: "connection", "answer"; NULL = a free socket */
	uint64_t start_ms, deadline_ms;
	uint64_t run_id; /* of the external program, 0 = none */
	gnutls_session_t tls;
	uint32_t token; /* DNS: id of the query; through the virtual address: sequence number */
	unsigned repeats; /* DNS over UDP: queries still to be sent, each at deadline_ms */
	bool via; /* the check through the virtual address is under way */
	bool fresh; /* started in this turn of the loop; such checks are at the head of the list */
	bool done, cancelled;
	bool ok;
	char why[200];
	struct clu_buf answer;
	struct lvs_check_spec spec;
};

/* Ends a check: the result is delivered from the loop. The first result counts. */
void lvs_check_result(struct lvs_check *k, bool ok, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* (Re)arms the limit of the current phase: spec.timeout_s from now. */
void lvs_check_arm(struct lvs_check *k, const char *phase);
/* The same for one of so many equal parts of that time. */
void lvs_check_arm_part(struct lvs_check *k, const char *phase, unsigned parts);
/* The router has no socket or port to spare, which says nothing of the server: connects again later. */
void lvs_check_postpone(struct lvs_check *k);
/* Calls `ready` when the socket has one of these epoll events. For a fresh check that is EPOLLOUT. */
void lvs_check_watch(struct lvs_check *k, uint32_t events, void (*ready)(struct lvs_check *k, uint32_t events));
uint64_t lvs_check_ms(const struct lvs_check *k); /* since its start */

void lvs_check_connect_begin(struct lvs_check *k);
/* Connected: sends and waits as the spec says. */
void lvs_check_dialogue_begin(struct lvs_check *k);
/* No answer has come in time, and k->repeats is not 0. */
void lvs_check_dialogue_repeat(struct lvs_check *k);
void lvs_check_program_begin(struct lvs_check *k);
void lvs_check_program_end(struct lvs_checks *c, const struct clu_child_end *e);

/* Connected: shakes hands, then begins the dialogue. */
void lvs_check_tls_begin(struct lvs_check *k);
/* As send(2) and recv(2). */
ssize_t lvs_check_tls_send(struct lvs_check *k, const void *data, size_t len);
ssize_t lvs_check_tls_recv(struct lvs_check *k, void *data, size_t len);
void lvs_check_tls_end(struct lvs_check *k);
void lvs_check_tls_done(struct lvs_checks *c);

/* The check proper has passed: now the server must accept a connection to the virtual address. */
void lvs_check_vip_begin(struct lvs_check *k);
void lvs_check_vip_done(struct lvs_checks *c);

#endif
