/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The running daemon, between its files only. */
#ifndef LVSD_PRIV_H
#define LVSD_PRIV_H

#include "clu_log.h"
#include "lvs_check.h"
#include "lvs_core.h"
#include "lvs_marks.h"
#include "lvsd.h"
#include "lvsd_addr.h"
#include "lvsd_lookup.h"
#include "lvsd_notify.h"
#include "lvsd_peers.h"
#include "lvsd_run.h"
#include "lvsd_status.h"

struct lvsd_timer {
	struct lvsd *owner;
	void (*fire)(struct lvsd *l);
	uint64_t at_ms; /* 0 = not set */
	qb_loop_timer_handle handle;
};

struct lvsd {
	const struct lvsd_opts *opts;
	qb_loop_t *loop;
	struct lvs_core *core;
	struct clu_out *notes;
	struct lvsd_timer core_timer;
	struct lvs_director *director;
	bool loaded; /* the director holds our table */
	int apply_error; /* what the director said last */
	char apply_why[512];
	struct lvs_marks *marks;
	bool has_marks; /* the table of marks may be in the kernel */
	struct lvs_checks *checks;
	struct lvsd_notify *notify;
	struct lvsd_addrs *addrs;
	struct lvsd_server *server;

	/* lvsd_takeover.c */
	bool in_standby; /* only table and addresses are set up: no check, command or sync */
	bool short_probe; /* the addresses were the router's until just now */

	/* lvsd_shell.c */
	struct clu_shell *shell;
	struct lvsd_timer notice_timer;
	struct clu_buf start_text; /* why the start failed, or its warnings */
	int ended_by; /* signal */

	/* lvsd_reload.c */
	struct lvsd_lookup *lookup;
	struct lvs_conf *next; /* read again, waits for its host names; or NULL */
	struct lvsd_timer next_timer;
	char *reload_error; /* of the last reload, NULL = it was fine */
	struct clu_buf reload_warnings;
	uint64_t digest; /* of the file, when it was last read */

	/* lvsd_watch.c */
	struct lvsd_timer audit_timer, link_timer;
	int links; /* the kernel's notifications of links and addresses */
	bool link_lost;
	bool blocked; /* by the host's firewall */
	pid_t sentinel; /* 0 = none */
	int sentinel_pipe;

	/* lvsd_handover.c */
	struct lvsd_peers peers;
	struct lvsd_timer states_timer, replay_timer;
	uint64_t states_version, replayed_ms;
	pid_t replayer; /* the child that sends the connections; not above 0 = none */
	bool replay_asked; /* by a standby, since the last child began */
	bool binding; /* the kernel's counts still lack inherited connections */
	int bind_error; /* of the last attempt to bind them: a negative errno, or 0 */
	char sync_fault[256]; /* why states do not leave this router; "" = they do, or without syncdaemon */
	uint64_t standby_wall_ms; /* when a standby last asked; 0 = never */
	bool states_unsaved; /* the state file could not be written */
};

/* lvsd_shell.c */

/* Subscribers of the admin socket get a "changed" notice soon. */
void lvsd_changed(struct lvsd *l);

/* lvsd_daemon.c */

/* Puts table and addresses in place. 0 with warnings in why, or negative errno with why. lvsd_end() follows in both cases. */
int lvsd_set_up(struct lvsd *l, struct clu_buf *why);
/* The same, and then opens the socket and watches the kernel. */
int lvsd_begin(struct lvsd *l, struct clu_buf *why);
/* served: lvsd_begin() has succeeded. */
void lvsd_end(struct lvsd *l, bool served);
/* at_ms: of lvs_now_ms(); UINT64_MAX: never. */
void lvsd_timer_set(struct lvsd *l, struct lvsd_timer *t, uint64_t at_ms, void (*fire)(struct lvsd *l));
/* Logs a text of several lines, one entry a line. */
void lvsd_log_lines(enum clu_level level, const char *text);
/*
 * One event through the core. later != NULL: checks to start are appended there instead; give them to lvsd_start_checks().
 * Returns the core's error, or else the director's.
 */
int lvsd_feed(struct lvsd *l, struct lvs_event *ev, struct lvs_actions *later);
void lvsd_start_checks(struct lvsd *l, struct lvs_actions *later);
/* Writes down what is, or is about to be, in the kernel. */
void lvsd_record(struct lvsd *l);

/* lvsd_reload.c */

/* Can this configuration run here? Begins to probe its new addresses. 0 or negative errno with why. */
int lvsd_admit(struct lvsd *l, const char *file, const struct lvs_conf *conf, struct clu_buf *why);
/* Turns forwarding on where NAT needs it, and logs that. 0 or negative errno with why. */
int lvsd_ensure_forwarding(const struct lvs_conf *conf, struct clu_buf *why);
/* The first configuration takes effect; ownership passes. Warnings and errors are appended to why. */
int lvsd_commit_first(struct lvsd *l, struct lvs_conf *conf, struct clu_buf *why);
/* Reads the file again. The verdict is in l->reload_error once l->next is NULL. */
void lvsd_reload(struct lvsd *l);
/* What a reload from this file would change. 0 or negative errno. */
int lvsd_dry_run(struct lvsd *l, const struct lvsd_opts *from, struct clu_buf *changes, struct clu_buf *errs,
	struct clu_buf *warns);
void lvsd_on_names(void *l);

/* lvsd_watch.c */

int lvsd_watch_begin(struct lvsd *l, struct clu_buf *why);
void lvsd_watch_end(struct lvsd *l);
/*
 * Compares the kernel's table with the wanted one and applies the difference. ret != NULL: the table as it was found, with
 * counts. 0, or negative errno with why: the table is not right.
 */
int lvsd_audit(struct lvsd *l, struct lvs_table *ret, struct clu_buf *why);
/* The router may have been cut off: announces its addresses, and checks failed servers anew. */
void lvsd_reconnected(struct lvsd *l);
/* Are the addresses on devices with a carrier? 0 or negative errno with why. */
int lvsd_watch_links(struct lvsd *l, struct clu_buf *why);

/* lvsd_handover.c */

/* Before the first configuration: learns connections and server states from the previous router. */
void lvsd_handover_inherit(struct lvsd *l, const struct lvs_conf *conf, bool adopted, struct clu_buf *warns);
/* Starts, changes or stops connection sync. What fails is a warning: clients are served all the same. */
void lvsd_handover_configure(struct lvsd *l, const struct lvs_conf *conf, struct clu_buf *warns);
/* Stores the server states and sends them to the standby machines. */
void lvsd_handover_publish(struct lvsd *l);
/* Ends the child that sends the connections, if there is one. */
void lvsd_handover_end_replay(struct lvsd *l);
/* After the addresses are down and before the table is: leaves the connections to the next router. */
void lvsd_handover_leave(const char *name, struct lvs_director *d, const struct lvs_table *t, json_t *settings);

/* lvsd_requests.c */

/* For root, at the socket in the run directory. */
void lvsd_answer(void *l, const char *request, struct clu_buf *ret);
/* For a client of the admin socket. 0 or negative errno; -EPERM: its role does not allow the request. */
int lvsd_answer_client(struct lvsd *l, const struct clu_request *req, struct clu_buf *ret);

#endif
