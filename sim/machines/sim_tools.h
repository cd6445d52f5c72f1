/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Command-line tools as clients of the daemons. */
#ifndef SIM_TOOLS_H
#define SIM_TOOLS_H

#include "sim_fault.h"

/* Indexes into sim_clusvcadm_ops[]. */
enum {
	SIM_OP_ENABLE,
	SIM_OP_RESTART = 4,
	SIM_OP_MIGRATE = 7,
	SIM_OP_LOCK = 9,
	SIM_OP_UNLOCK,
	SIM_OP_DRAIN,
	SIM_OP_UNDRAIN,
};

/* num[0]: which operation; text: the service, "TYPE:" before it if it is none of type service; node2: the target. */
extern const char *const sim_clusvcadm_ops[];
unsigned sim_clusvcadm_op(const char *name); /* its index; it must be there */
bool sim_run_clusvcadm(struct sim_world *w, const struct sim_fault *f);
/* clusvcadm asks on until its operation has ended; to be called with each answer of a daemon. */
void sim_requests_answered(struct sim_world *w, unsigned node, enum sim_daemon_kind daemon, int error, const void *data,
	size_t len);
/* A request to fenced about a node (0: none). Returns the client id. */
uint64_t sim_ask_fenced(struct sim_world *w, unsigned node, const char *verb, unsigned about);
uint64_t sim_ask_fenced_about(struct sim_world *w, unsigned node, const char *verb, uint32_t nodeid, const char *name);
/* Now and then the client of this request dies while it waits; its daemon hears of that by CLU_EV_CLIENT_GONE. */
void sim_client_may_die(struct sim_world *w, unsigned node, enum sim_daemon_kind daemon, uint64_t client);

#endif
