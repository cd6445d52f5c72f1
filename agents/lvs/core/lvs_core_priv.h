/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the files of the core only. */
#ifndef LVS_CORE_PRIV_H
#define LVS_CORE_PRIV_H

#include "lvs_core.h"
#include "lvs_probes.h"

struct lvs_real {
	const struct lvs_virtual *virt; /* NULL: server or virtual is not active */
	const struct lvs_server *server;
	struct lvs_probe *probe; /* NULL: its host name has no address */
	struct lvs_probe *load; /* NULL: no load_monitor */
	struct lvs_real *next_of_probe, *next_of_load;
	enum lvs_rs_state state;
	bool silent; /* TRUSTED, and its first check is overdue */
	bool added; /* by a reload, and not UP yet */
	bool present; /* was in the table when it was added: it may have connections */
	bool full; /* at its max_connections */
	bool notify_due; /* its state has changed in this step */
	unsigned okcount, failcount;
	uint32_t weight; /* of the ramp or by load */
	uint64_t since_wall_ms;
	uint64_t excused_until_ms; /* its failures may be the router's own: one good check brings it back */
	enum lvs_mode mode;
	int set_weight; /* or LVS_CONFIGURED */
};

struct lvs_core {
	struct lvs_conf *conf;
	struct lvs_real *reals; /* one per server of the configuration, in its order */
	unsigned n_reals;
	unsigned first[LVS_MAX_VIRTUALS + 1]; /* index of each virtual's first real */
	struct lvs_probes probes;
	uint64_t next_id;
	struct lvs_leaver *leavers;
	unsigned n_leavers;
	char *inherited; /* for the first CONFIG, or NULL */
	bool inherited_health;
	uint64_t states_version;
	unsigned n_trusted;
	bool has_limits; /* a server has max_connections */
	bool notify_due; /* of any server */
	uint64_t trust_ms; /* 0, or when to look for silent servers */
	struct lvs_table have, want;
	bool dirty; /* want is to be computed anew */
	bool differs; /* want may differ from have */
	bool applying; /* APPLY is out, its APPLIED is awaited */
	uint64_t apply_ms; /* when the last APPLY went out */
	uint64_t pause_ms; /* check results change the table no earlier than this */
	uint64_t retry_ms; /* 0, or when to try again */
	unsigned retry_pause_ms;
};

/* lvs_core_table.c */

/* The service that a virtual block means; blocks of one mark mean the same. */
struct lvs_svc lvs_core_svc_of(const struct lvs_virtual *v);
/* The destination that a server means, with its configured weight; s == NULL: the sorry server. */
struct lvs_dest lvs_core_dest_of(const struct lvs_conf *conf, const struct lvs_virtual *v, const struct lvs_server *s);
bool lvs_core_same_service(const struct lvs_virtual *a, const struct lvs_virtual *b);
/* 0 and the table in ret, or -ENOMEM. */
int lvs_core_build_want(struct lvs_core *c, uint64_t now_ms, struct lvs_table *ret);

/* lvs_core_real.c */

extern const char *const lvs_real_state_names[LVS_NRSSTATES];
/* Its full weight: that of a command, else the configured one. */
uint32_t lvs_real_full_weight(const struct lvs_real *r);
/* The only writer of a real server's state after its creation. */
void lvs_real_set_state(struct lvs_core *c, struct lvs_real *r, enum lvs_rs_state to, const struct lvs_event *ev,
	const char *why, struct clu_out *notes);
/* Its probe has a new result. */
void lvs_real_checked(struct lvs_core *c, struct lvs_real *r, const struct lvs_event *ev, struct clu_out *notes);
/* Its load_monitor has a new result. */
void lvs_real_loaded(struct lvs_core *c, struct lvs_real *r, struct clu_out *notes);
/* Compares the open connections of each server with its max_connections. */
void lvs_real_counted(struct lvs_core *c, const struct lvs_table *kernel, struct clu_out *notes);
/* The up_cmd or down_cmd for its present state; "" = none. */
const char *lvs_real_command(const struct lvs_real *r);
/* See LVS_EV_RECONNECTED. */
void lvs_real_excuse(struct lvs_core *c, uint64_t now_ms);
/* Marks TRUSTED servers whose first check is overdue, and sets trust_ms. */
void lvs_real_find_silent(struct lvs_core *c, uint64_t now_ms);

/* lvs_core_admin.c */

/* 0, or -ENOENT: no server is meant. */
int lvs_core_command(struct lvs_core *c, const struct lvs_command *cmd, struct clu_out *notes);
/* Applies c->inherited to the servers of the first configuration. */
void lvs_core_inherit(struct lvs_core *c, struct clu_out *notes);

/* lvs_core_drain.c */

/* Appends a line for each leaver, for the next router. */
void lvs_drain_states(const struct lvs_core *c, struct clu_buf *ret);
/* Puts the leavers of c->inherited into c->want, as if the kernel had them. 0 or -ENOMEM. */
int lvs_drain_inherit(struct lvs_core *c, const struct lvs_conf *conf);
/* Does a leaver still serve in place of this block's servers? */
bool lvs_drain_holds(const struct lvs_core *c, const struct lvs_virtual *v);
/* The destinations of c->want that `conf` does not have, to be put in place of c->leavers. The count or -ENOMEM. */
int lvs_drain_collect(const struct lvs_core *c, const struct lvs_conf *conf, uint64_t now_ms, struct lvs_leaver **ret);
/* Adds the leavers to a table that holds the configured servers. 0 or -ENOMEM. */
int lvs_drain_put(struct lvs_core *c, uint64_t now_ms, struct lvs_table *t);
/* Drops the leavers that are idle by the kernel's counts, or have had their time. */
void lvs_drain_counted(struct lvs_core *c, const struct lvs_event *ev, struct clu_out *notes);

#endif
