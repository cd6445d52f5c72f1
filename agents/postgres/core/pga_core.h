/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The decisions of the PostgreSQL agent. They need no server, file or clock. */
#ifndef PGA_CORE_H
#define PGA_CORE_H

#include <stdbool.h>
#include <stdint.h>

#include "clu_buf.h"

#define PGA_MAX_NODES 32
#define PGA_NAME_MAX 64 /* PostgreSQL's NAMEDATALEN */
#define PGA_COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* ---- pga_text.c: what PostgreSQL and the shell read and write ---- */

struct pga_names {
	unsigned n;
	char name[PGA_MAX_NODES][PGA_NAME_MAX];
};

struct pga_setting {
	const char *name;
	const char *value; /* NULL: the setting is removed */
};

/* A list with blanks between. Fails on a name that would need quotes in SQL or in a connection string. */
bool pga_names_parse(const char *text, struct pga_names *ret);
bool pga_names_have(const struct pga_names *names, const char *name);
bool pga_starts_with(const char *text, const char *prefix);
bool pga_ends_with(const char *text, const char *suffix);
void pga_conf_line(struct clu_buf *ret, const char *name, const char *value);
/* The configuration file `old` with these settings in place of its own. The list ends with a NULL name. */
void pga_conf_edit(const char *old, const struct pga_setting *settings, struct clu_buf *ret);
/* A command such as archive_command as one word of the shell, with $1 for %f, $2 for %p and $3 for %r. */
void pga_command_word(const char *command, struct clu_buf *ret);
/* The rest of pg_controldata's output, from the value with this label; "" if there is none. */
const char *pga_control_value(const char *output, const char *label);
/* The part of a program's output that says why it failed: from the first line that names an error, else its last `most` bytes. */
const char *pga_failure_text(const char *output, size_t most);
/* Does this entry of a data folder belong to the node, and not to the database? */
bool pga_is_node_file(const char *name);

/* ---- pga_history.c: how a copy can follow a primary ---- */

#define PGA_TIMELINE_DIGITS 8 /* they begin the name of a WAL file */
#define PGA_RECORD_HEAD 16 /* a WAL record's length, transaction and link to its predecessor */

struct pga_history {
	uint64_t system; /* 0: there is no database */
	uint32_t timeline;
	uint64_t lsn; /* the end of its WAL */
};

struct pga_comparison {
	struct pga_history own, primary;
	uint32_t target; /* the newest timeline that the copy knows of, and so tries to reach */
	uint64_t fork; /* where the primary has left the copy's timeline; 0: nowhere */
	bool has_segment; /* the primary has the segment in which the copy's WAL ends ... */
	bool same_tail; /* ... with the same bytes before that end */
	bool fork_is_gone; /* the primary has removed the segment of the fork, and there is no archive */
	bool torn; /* a part of a record follows that end */
};

enum pga_verdict {
	PGA_STREAM,
	PGA_TRIM, /* it can stream without its torn record */
	PGA_RETARGET, /* it must forget a later timeline, of which it has replayed nothing */
	PGA_FETCH, /* it needs WAL that only an archive may have */
	PGA_REWIND,
	PGA_CLONE,
	PGA_FOREIGN,
};

#define PGA_STALL_LOOKS 60

/* The progress of a server that takes no queries yet. */
struct pga_replay {
	uint64_t looked_ms;
	uint64_t segment; /* the highest that it has reached, on any timeline */
	unsigned idle_looks; /* since then */
};

/* One look at the title of the startup process. Returns whether it waits for WAL that does not come. */
bool pga_replay_stalls(struct pga_replay *r, const char *title, bool sleeps);
uint64_t pga_lsn_parse(const char *text); /* 0: it is none */
uint64_t pga_fork_point(const char *history_file, uint32_t timeline);
/* Does the primary's WAL lead through the record at backup->lsn? history_file: that of the primary's timeline. */
bool pga_is_ancestor(const struct pga_history *backup, const struct pga_history *primary, const char *history_file);
void pga_segment_name(uint32_t timeline, uint64_t lsn, uint64_t segment_size, char ret[25]);
bool pga_is_segment(const char *name);
uint64_t pga_next_record(uint64_t end, uint64_t page_size, uint64_t segment_size); /* skips a page's header */
bool pga_record_is_torn(const uint8_t head[PGA_RECORD_HEAD], uint64_t lsn, uint64_t page_size);
enum pga_verdict pga_judge(const struct pga_comparison *c);

/* ---- pga_commits.c: whom commits wait for, and whether they can end ---- */

#define PGA_NOBODY "\"no standby\"" /* no standby has this name, so commits wait */
#define PGA_LAG_PREFIX "hawser_max_lag_"
#define PGA_MAX_ADVANCE (UINT64_C(1) << 20) /* the server never takes a confirmation back, so this bounds an early one */

enum pga_mode {
	PGA_SYNC,
	PGA_STRICT,
	PGA_ASYNC,
};

struct pga_policy {
	enum pga_mode mode;
	uint64_t max_lag;
	struct pga_names peers; /* the other nodes with a copy */
	struct pga_names standbys; /* those that commits must wait for */
};

/* What the primary shows under a peer's name. */
struct pga_sender {
	int pid; /* of the WAL sender that streams from the peer's slot; 0: none */
	uint64_t flushed;
	bool synchronous;
	bool stalled; /* commits wait, and it confirms nothing */
	bool namesake; /* another receiver has the same name, and could acknowledge commits */
};

struct pga_primary {
	uint64_t flushed;
	char awaited[PGA_MAX_NODES * (PGA_NAME_MAX + 4)]; /* synchronous_standby_names */
	bool commits_flush; /* synchronous_commit waits for a standby's disk */
	bool lag_is_bound;
	unsigned waiting; /* commits that wait for a standby, in statements that began seconds ago */
	struct pga_sender sender[PGA_MAX_NODES]; /* in the order of the peers */
};

/* What was seen of a primary while it gave no proof of a commit. */
struct pga_vitals {
	bool connects, suspended, wrote_wal;
	uint64_t cpu_ms, elapsed_ms;
};

void pga_awaited_names(const struct pga_policy *p, struct clu_buf *ret); /* for synchronous_standby_names */
bool pga_is_unguarded(const struct pga_policy *p, const char *awaited); /* only a new `sync` corrects that value */
bool pga_peer_replicates(const struct pga_policy *p, const struct pga_primary *seen, unsigned peer);
uint64_t pga_slowest_standby(const struct pga_policy *p, const struct pga_primary *seen); /* 0: one does not stream */
bool pga_standbys_confirm(const struct pga_policy *p, const struct pga_primary *seen, uint64_t lsn);
void pga_mark_stalled(const struct pga_primary *before, struct pga_primary *now);
uint64_t pga_lag_allowance(const struct pga_policy *p, const struct pga_primary *seen); /* commits up to here may end */
bool pga_is_hung(const struct pga_vitals *v);

/* A line of pg_hba.conf. Lists have commas; what a line lacks is "". */
struct pga_rule {
	const char *type, *databases, *users, *address, *netmask, *method;
};

bool pga_rule_covers(struct pga_rule own, struct pga_rule other); /* it admits each client of `other` in the same way */

#endif
