/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A few lock managers in one process, for tests of their core: messages in one order, connections between two nodes,
 * programs with locks. Nothing happens by itself: dlm_world_settle() carries out all that is under way.
 */
#ifndef DLM_WORLD_H
#define DLM_WORLD_H

#include "dlm_space.h"

#define W_NODES 5 /* node ids 1 to 5 */
#define W_PROGRAMS 16
#define W_HEARD 4096

struct w_heard {
	unsigned program;
	struct dlm_callback cb;
};

struct w_program {
	unsigned node; /* 0: none */
	uint64_t id; /* for its core */
	bool answered;
	struct dlm_answer answer;
	uint32_t next_id;
};

struct w_bytes {
	struct w_bytes *next;
	uint32_t from, to; /* to 0: the group */
	size_t len;
	char data[];
};

struct dlm_world {
	unsigned n;
	struct dlm *core[W_NODES + 1];
	bool up[W_NODES + 1];
	struct w_bytes *queue, **queue_end;
	struct w_program program[W_PROGRAMS];
	struct w_heard heard[W_HEARD];
	unsigned n_heard;
	uint64_t now_ms, ring, fence_seq;
	uint64_t fenced[W_NODES + 1]; /* number of the node's last fencing */
	uint32_t victim;
	uint32_t deaf; /* what the links carry to this node is lost; 0: no node */
	bool quorate;
	bool merges; /* a dlmd that joins comes from the other side of a split; quorum precedes all messages */
	bool disk_full; /* DLM_ASK_USED 1 fails */
	unsigned fatal; /* a core wanted to end so: its node */
	unsigned ends; /* a core ends in order: its node */
	uint32_t asked_fence;
	struct clu_buf reply; /* to the last request of a tool */
	int reply_error;
	struct clu_out *out;
};

/* n nodes, all members of one group with quorum and a fence domain without victims. */
struct dlm_world *dlm_world_new(unsigned n, const struct dlm_options *opt);
void dlm_world_free(struct dlm_world *w);
void dlm_world_feed(struct dlm_world *w, unsigned node, struct clu_event *ev);
void dlm_world_settle(struct dlm_world *w);
void dlm_world_later(struct dlm_world *w, uint64_t ms); /* time passes; timers fire */
/* The node is gone; the others notice it, and fenced makes it a victim. */
void dlm_world_crash(struct dlm_world *w, unsigned node);
void dlm_world_fenced(struct dlm_world *w, unsigned node);
/* The victim has booted before its fencing ended. Its fenced is back, and its dlmd is not. */
void dlm_world_fenced_rejoins(struct dlm_world *w);
void dlm_world_boot(struct dlm_world *w, unsigned node); /* a new dlmd joins */
void dlm_world_quorum(struct dlm_world *w, bool quorate);

/* A program on a node that has made or opened the lock space "s" (settled); returns its number. */
unsigned w_open(struct dlm_world *w, unsigned node);
unsigned w_start(struct dlm_world *w, unsigned node); /* a program that has opened nothing */
void w_post(struct dlm_world *w, unsigned program, struct dlm_call q, const char *name); /* not settled */
int w_call(struct dlm_world *w, unsigned program, struct dlm_call q, const char *name); /* settled; the answer's error */
void w_end(struct dlm_world *w, unsigned program);

/* Requests; the id of the lock. Nothing is settled. */
uint32_t w_lock(struct dlm_world *w, unsigned program, const char *name, int mode, uint32_t flags);
void w_convert(struct dlm_world *w, unsigned program, uint32_t id, int mode, uint32_t flags, const char *lvb);
void w_unlock(struct dlm_world *w, unsigned program, uint32_t id, uint32_t flags, const char *lvb);

/* What dlm_tool asks, settled. Free it; NULL: refused, with w->reply_error. */
Hawser__DlmAnswer *w_ask(struct dlm_world *w, unsigned node, const char *verb, const char *space, const char *resource);

#define W_NOTHING (-1000)
/* The status of the oldest completion of this lock that was not looked at yet; W_NOTHING: none. */
int w_status(struct dlm_world *w, unsigned program, uint32_t id);
/* The same with the whole callback; NULL: none. Valid until the next call. */
const struct dlm_callback *w_done(struct dlm_world *w, unsigned program, uint32_t id);
int w_blocks(struct dlm_world *w, unsigned program, uint32_t id); /* the mode it is in the way of, or W_NOTHING */
struct dlm_lock *w_at_owner(struct dlm_world *w, unsigned program, uint32_t id);
uint32_t w_master(struct dlm_world *w, unsigned node, const char *name); /* as that node knows it */
/* Three nodes with a program each: p[1] to p[3]. */
struct dlm_world *w_three(unsigned p[4]);
/* Lock, settle, and the lock's status must be this one. */
uint32_t w_get(struct dlm_world *w, unsigned p, const char *name, int mode, uint32_t flags, int status);
/*
 * The connection from one node to another breaks, or the other one dies and is fenced, with what is under way. heard: it
 * has carried that out, and only its answers are lost. Settled.
 */
void w_break(struct dlm_world *w, unsigned from, unsigned to, bool heard);
void w_crash(struct dlm_world *w, unsigned node, bool heard);
/* A name whose directory node is this one. */
const char *w_name(struct dlm_world *w, unsigned directory);

#endif
