/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The agent of a replicated PostgreSQL service (doc/postgres-agent.md). The script hawser/postgres passes the actions of
 * doc/replication.md on to it, and starts and stops the server's processes for it.
 *
 * The effective user is the database's, so no link in that user's folders can misdirect root.
 * An operation that returns false has left its reason in pga.why.
 */
#ifndef PGA_H
#define PGA_H

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <libpq-fe.h>

#include "pga_core.h"

#define PGA_PRINTF(at) __attribute__((format(printf, at, at + 1)))
/* These variables are released at the end of their block. */
#define PGA_BUF(name) __attribute__((cleanup(clu_buf_free))) struct clu_buf name = CLU_BUF_INIT
#define PGA_SESSION(name) __attribute__((cleanup(pga_disconnect))) struct pga_session name = { 0 }
#define PGA_LISTING(name, folder) __attribute__((cleanup(pga_listing_free))) struct pga_listing name = pga_list(folder)
/* A formatted text that lives to the end of the enclosing block. */
#define TEXT(...) pga_format((char[PATH_MAX]){ 0 }, __VA_ARGS__)
#define SERVER_LOG(a) pga_server_log(a, (char[PATH_MAX]){ 0 })
#define ARGV(...) ((const char *const[]){ __VA_ARGS__, NULL })

#define PGA_LONG_S (7 * 86400) /* for work that grows with the database */
#define PGA_WAL_IS_GONE "neither the primary nor the archive has the WAL that this copy needs"
#define PGA_OUR_SLOTS "pg_replication_slots WHERE starts_with(slot_name, 'hawser_') AND slot_type = 'physical' AND NOT temporary"
/* The startup process waits there only after it has found no further record in pg_wal. */
#define PGA_REPLAYED "EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event IN ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream'))"
/* A receiver that the primary refuses also calls itself streaming, for a moment. */
#define PGA_STREAMS "EXISTS (SELECT FROM pg_stat_wal_receiver JOIN pg_stat_activity USING (pid) WHERE status = 'streaming' AND backend_start < now() - interval '1s')"

enum pga_exit {
	PGA_ERR_GENERIC = 1,
	PGA_ERR_ARGS = 2,
	PGA_ERR_INSTALLED = 5,
	PGA_ERR_CONFIGURED = 6,
	PGA_NOT_RUNNING = 7,
};

struct pga {
	const char *program, *script, *instance;
	const char *config, *data, *bin, *passfile;
	const char *log; /* the server's standard error */
	const char *run; /* the script's folder, which exists while the server runs */
	char state[PATH_MAX]; /* root's folder, which exists between start and stop */
	char conf[PATH_MAX]; /* the user's folder in it */
	const char *user;
	uid_t uid;
	gid_t gid;
	const char *node, *primary;
	struct pga_policy policy;
	bool names_are_valid, as_primary;
	uint64_t required; /* the offset that a promotion needs */
	unsigned timeout_s, shutdown_s;
	struct pga_replay replay;
	char why[1024];
	enum pga_exit code;
};

/* ---- pga_report.c ---- */

const char *pga_format(char ret[PATH_MAX], const char *format, ...) PGA_PRINTF(2);
bool pga_fail(struct pga *a, const char *format, ...) PGA_PRINTF(2); /* returns false; a->why may be an argument */
bool pga_fail_as(struct pga *a, enum pga_exit code, const char *why);
void pga_warn(const char *format, ...) PGA_PRINTF(1); /* a line of `position` */
void pga_log(struct pga *a, const char *text); /* to rgmanager's log */

/* ---- pga_files.c ---- */

struct pga_listing {
	int n;
	struct dirent **entry;
};

struct pga_listing pga_list(const char *folder); /* sorted, without hidden entries; empty if it cannot be read */
void pga_listing_free(struct pga_listing *l);
bool pga_exists(const char *path);
bool pga_in_data(const struct pga *a, const char *name);
const char *pga_read(const char *path, struct clu_buf *ret); /* replaces the content of ret; "" if it cannot be read */
bool pga_write(struct pga *a, const char *path, const char *text); /* atomic and durable, as are the next four */
bool pga_write_buf(struct pga *a, const char *path, const struct clu_buf *text);
bool pga_rename(struct pga *a, const char *from, const char *to);
bool pga_unlink(struct pga *a, const char *path);
bool pga_mkdir(struct pga *a, const char *path);
bool pga_sync_parent(struct pga *a, const char *path);
bool pga_remove_tree(struct pga *a, const char *path);
bool pga_copy_tree(struct pga *a, const char *from, const char *to); /* follows links */
bool pga_tree_size(struct pga *a, const char *path, uint64_t *ret);
uint64_t pga_free_space(const char *path);
const char *pga_parent(const char *path, char ret[PATH_MAX]);
bool pga_has_flag(const struct pga *a, const char *name); /* a file in pga.state */
bool pga_set_flag(struct pga *a, const char *name, const char *text); /* NULL removes it */

/* ---- pga_process.c ---- */

struct pga_process {
	pid_t pid, parent;
	char state;
	uint64_t born, cpu_ms;
};

struct pga_command {
	const char *const *argv;
	unsigned seconds;
	bool as_root;
	bool is_hook; /* the site's command: a stack trace may follow its error */
	const char *folder;
	struct clu_buf *out;
	bool (*may_go_on)(struct pga *a, const void *context); /* asked ten times a second */
	const void *context;
};

uint64_t pga_now(void); /* in milliseconds */
void pga_act_as_root(const struct pga *a, bool root);
bool pga_process_read(pid_t pid, struct pga_process *ret); /* false: it has ended */
bool pga_process_recorded(const char *record, struct pga_process *ret); /* "PID BORN" */
bool pga_process_ends(const struct pga_process *p, unsigned within_ms);
bool pga_process_shows(pid_t pid, const char *text); /* in its command line */
bool pga_next_child(const struct pga_listing *proc, int *at, pid_t parent, struct pga_process *ret);
int pga_execute(struct pga *a, const struct pga_command *c); /* its exit code, or -1 */
bool pga_run(struct pga *a, unsigned seconds, const char *const *argv, struct clu_buf *out);
/* Runs a command of the site's configuration, with these values for %f and %p. */
bool pga_run_hook(struct pga *a, struct pga_command how, const char *command, const char *file, const char *path);

/* ---- pga_job.c: actions that go on in the background; one runs in each lane ---- */

#define PGA_SERVER_LANE "job"
#define PGA_ARCHIVE_LANE "archiver"

bool pga_job_runs(const struct pga *a, const char *lane, const char *name); /* NULL: of any name */
bool pga_job_begin(struct pga *a, const char *lane, const char *name); /* ACTION or ACTION:DETAIL */
bool pga_job_ends(const struct pga *a, const char *lane, unsigned within_ms);
bool pga_job_kill(struct pga *a, const char *lane);

/* ---- pga_sql.c ---- */

struct pga_session {
	struct pga *agent;
	PGconn *conn;
	PGresult *result; /* of the last statement */
	uint64_t deadline;
	unsigned pauses;
	bool timed_out;
};

bool pga_connect_to(struct pga *a, struct pga_session *s, const char *conninfo, const char *name, unsigned seconds);
bool pga_local_conninfo(struct pga *a, char ret[PATH_MAX]);
bool pga_connect(struct pga *a, struct pga_session *s, unsigned seconds); /* the time is for the whole session */
void pga_disconnect(struct pga_session *s);
void pga_allow(struct pga_session *s, unsigned seconds); /* a new deadline */
bool pga_ask(struct pga_session *s, const char *sql);
int pga_rows(const struct pga_session *s);
const char *pga_value(const struct pga_session *s, int row, int column); /* "" if there is none */
uint64_t pga_number(const struct pga_session *s, int row, int column);
bool pga_is_true(const struct pga_session *s, int row, int column);
bool pga_holds(struct pga_session *s, const char *condition); /* false also after an error */
bool pga_pause(struct pga_session *s); /* before the next look; false: the time is up, or the connection is lost */
bool pga_await(struct pga_session *s, const char *condition);
const char *pga_slot_name(const char *node, char ret[PGA_NAME_MAX]);

/* ---- pga_conf.c ---- */

bool pga_conf_prepare(struct pga *a, const char *conninfo); /* for a start as a standby */
/* Changes the running server, and reads each value back. awaited: synchronous_standby_names. Each may be NULL. */
bool pga_conf_apply(struct pga_session *s, const char *awaited, const struct pga_setting *role);
void pga_conf_review(struct pga_session *s); /* warns of errors in the site's files */
bool pga_conf_signal(struct pga *a, const char *awaited); /* without a session, and so without a proof */
bool pga_syncs_slots(struct pga_session *s); /* the server can keep logical slots on a standby */

/* ---- pga_restore.c ---- */

bool pga_restore_nothing(struct pga *a);
bool pga_restore_up_to(struct pga *a, uint32_t timeline); /* sets the flag "restoring" if the site has an archive */
uint32_t pga_newest_timeline(const struct pga *a); /* by the files in pg_wal */
bool pga_find_taken_timelines(struct pga_session *s); /* before a promotion */
bool pga_keep_taken_timelines(struct pga *a); /* after it */

/* ---- pga_server.c ---- */

struct pga_source;

bool pga_script(struct pga *a, const char *verb);
bool pga_site_setting(struct pga *a, const char *name, struct clu_buf *ret); /* by the files; needs no server */
bool pga_control_data(struct pga *a, struct clu_buf *ret);
bool pga_postmaster(const struct pga *a, struct pga_process *ret);
const char *pga_server_log(const struct pga *a, char ret[PATH_MAX]); /* the file that it writes now */
bool pga_is_standby(const struct pga *a);
bool pga_check_setup(struct pga *a);
bool pga_launch(struct pga *a, const char *limits, bool may_lack_wal);
/* The server must be stopped. from: the primary of a copy that was just rewound or made, else NULL. */
bool pga_start_standby(struct pga *a, const struct pga_source *from);
bool pga_await_restart(struct pga *a, unsigned seconds);
bool pga_check_limits(struct pga *a);
bool pga_watch(const struct pga *a); /* asks rgmanager to watch the server; returns true */

/* ---- pga_folder.c ---- */

#define PGA_STAGING "hawser.new" /* in a tablespace or a linked pg_wal: its part of a new copy */

bool pga_has_database(const struct pga *a);
bool pga_mark_complete(struct pga *a, bool complete);
bool pga_is_restored(const struct pga *a);
bool pga_note_origin(struct pga *a);
bool pga_detect_restore(struct pga *a);
bool pga_note_wal_link(struct pga *a);
bool pga_copy_node_files(struct pga *a, const char *from, const char *to);
bool pga_recover_node_files(struct pga *a); /* after a rewind */
bool pga_copy_aside(struct pga *a);
bool pga_set_aside(struct pga *a);
bool pga_install_linked(struct pga *a, const char *link, const char *folder);
bool pga_install_folder(struct pga *a);

/* ---- pga_archive.c ---- */

bool pga_spool_own(struct pga *a); /* before a start as a standby */
bool pga_spool_unshare(struct pga *a); /* before anything overwrites WAL files */
bool pga_forget_ready(struct pga *a);
bool pga_note_backlog(struct pga_session *primary);
bool pga_inherit_backlog(struct pga *a); /* after a promotion */
bool pga_archive_resume(struct pga *a);
void pga_archive_review(struct pga_session *s);

/* ---- pga_observe.c ---- */

bool pga_observe_primary(struct pga_session *s, struct pga_primary *ret);
bool pga_observe_standby(struct pga_session *s, uint64_t *ret_offset);
bool pga_replay_goes_on(struct pga *a, const void *unused); /* a pga_command.may_go_on for a start */
bool pga_prove_commit(struct pga_session *s);
bool pga_check_alive(struct pga *a, unsigned seconds); /* sets the flag "hung" if it fails */

/* ---- pga_source.c: the primary, as a standby sees it ---- */

struct pga_source {
	char conninfo[PATH_MAX], streaming[PATH_MAX]; /* for tools, and for primary_conninfo */
	char slot[PGA_NAME_MAX];
	bool follows; /* the copy needs no help; the rest is not set then */
	enum pga_verdict verdict;
	uint32_t timeline; /* the primary's */
	bool sent_all_wal; /* a new copy has all WAL that its start needs */
	char last_segment[25]; /* where the record after the copy's last one begins */
	off_t last_offset;
};

bool pga_source_locate(struct pga *a, struct pga_session *local, struct pga_source *ret); /* local may be NULL */
bool pga_source_connect(struct pga *a, const struct pga_source *from, struct pga_session *s, unsigned seconds);
bool pga_source_history(struct pga_session *primary, struct pga_history *ret); /* its history file is the result of the session */
bool pga_examine(struct pga *a, struct pga_source *ret);
bool pga_attach(struct pga *a, const struct pga_source *from);

/* ---- pga_clone.c, pga_review.c, pga_lag.c ---- */

bool pga_clone(struct pga *a, struct pga_source *from); /* leaves the server stopped */
void pga_clone_progress(struct pga *a);
void pga_review(struct pga_session *s, bool is_primary);
bool pga_allow_lag(struct pga_session *s);

/* ---- actions and jobs ---- */

bool pga_start(struct pga *a);
bool pga_stop(struct pga *a);
bool pga_status(struct pga *a);
bool pga_position(struct pga *a);
bool pga_promote(struct pga *a);
bool pga_sync(struct pga *a);
bool pga_checkpoint(struct pga *a);
bool pga_demote(struct pga *a);
bool pga_finish_shutdown(struct pga *a);
bool pga_restart(struct pga *a);
bool pga_follow(struct pga *a);
bool pga_repair(struct pga *a);
bool pga_archive(struct pga *a);
bool pga_bound_lag(struct pga *a, const char *name);

#endif
