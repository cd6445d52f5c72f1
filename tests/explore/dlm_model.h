/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A cluster of real lock manager cores, taken one step at a time. Each node has one program. Connections deliver in order,
 * and group messages have one order that each node follows at its own pace. A step is a call, a delivery or a failure.
 *
 * dlm_model.c takes steps, dlm_model_check.c holds what the programs know and what must be true for them,
 * dlm_model_hash.c identifies a state, dlm_explore.c searches.
 */
#ifndef DLM_MODEL_H
#define DLM_MODEL_H

#include "arena.h"
#include "dlm_space.h"

#define MODEL_NODES ARENAS /* node ids begin with 1 */
#define MODEL_LOCKS 3
#define MODEL_NAMES 2
#define MODEL_FRAMES 64 /* under way on one connection, or in the group */
#define MODEL_STEPS 1024 /* possible in one state */

enum step_kind {
	STEP_FRAME, /* deliveries */
	STEP_GROUP,
	STEP_FENCE,
	STEP_QUORATE,
	STEP_LOCK, /* calls */
	STEP_CONVERT,
	STEP_UNLOCK,
	STEP_CANCEL,
	STEP_FORCE,
	STEP_CREATE, /* the lock space; the node joins it */
	STEP_RELEASE,
	STEP_EXIT, /* the program dies and starts again */
	STEP_TOSS, /* unused resources expire */
	STEP_CRASH,
	STEP_BREAK,
	STEP_INQUORATE,
	STEP_KINDS
};

struct step {
	uint8_t kind, node;
	uint8_t other; /* a node, or the index of a lock */
	uint8_t name;
	int8_t mode;
	uint32_t flags;
};

/* Each level adds to the one before. */
enum api_level {
	API_EXCLUSIVE, /* EX with and without NOQUEUE; unlock */
	API_CANCEL, /* cancel, forced unlock */
	API_CONVERT, /* NL, CW, PR; conversions, also with CONVDEADLK; value blocks */
	API_ALL /* CR, PW; ALTPR, NOORDER, QUECVT, IVVALBLK */
};

enum start_state {
	START_EMPTY, /* all nodes are in the lock space */
	START_STALE, /* node 2 has given a name up, and the last node still takes it for the master */
	START_HELD, /* node 2 is master; node 1 holds PR, all others NL */
	START_JOINING /* the last node is not in the lock space yet */
};

struct bounds {
	unsigned nodes, names, locks, api, start;
	unsigned calls, releases, exits, tosses, crashes, breaks, inquorate; /* how often, in one history */
};

/* A lock as its program knows it. */
struct model_lock {
	uint32_t id; /* 0: none */
	uint32_t flags; /* of the open request or conversion */
	uint8_t name, op; /* enum dlm_request_op; 0: no operation is open */
	int8_t mode, asked;
	bool cancelled, forced;
	bool notified; /* it has had a blocking callback since its last grant */
	uint8_t writes, floor_before; /* the value that the open operation writes; 0: none */
};

struct model_program {
	enum { CLOSED,
		OPENING,
		OPEN } state;
	uint32_t base;
	uint8_t releases, answered; /* masks of the clients that release the lock space */
	struct model_lock lock[MODEL_LOCKS];
};

/* What a reader may find in a value block. Values are numbered in the order of their writes. */
struct model_value {
	uint64_t refused; /* mask of values whose write has failed */
	uint8_t floor, last;
	bool may_be_lost; /* no lock has kept the resource since the last write */
	bool spoiled; /* a writer has died or invalidated it since the last write */
};

struct model_queue {
	uint8_t first, n;
	uint32_t frame[MODEL_FRAMES]; /* offsets into the pool */
};

struct model {
	/* Hashed as bytes. */
	struct model_facts {
		struct model_program program[MODEL_NODES + 1];
		struct model_value value[MODEL_NAMES];
		uint8_t calls, taken[STEP_KINDS];
		uint8_t crashed, fenced, inquorate; /* masks of nodes */
	} is;
	struct model_queue queue[MODEL_NODES + 1][MODEL_NODES + 1]; /* [from][to]; from 0: the group */
	uint64_t core_hash[MODEL_NODES + 1]; /* 0: to be computed */
	uint64_t now_ms;
	uint32_t pool_top;
	const char *fault;
};

/* Bytes under way. A frame from node 0 is no message, but tells of crashes or of their fencing. */
struct model_frame {
	uint64_t hash;
	uint32_t from, len;
	uint8_t data[];
};

extern struct model model;
extern struct bounds bounds;
extern struct dlm *model_core[MODEL_NODES + 1];
extern bool model_trace; /* print each step */

/* ---- dlm_model.c ---- */
void model_start(void);
/* What can happen next. The deliveries come first; ret_deliveries counts them. */
unsigned model_steps(struct step *ret, unsigned *ret_deliveries);
unsigned model_deliveries(struct step *ret);
void model_take(struct step s);
const struct model_frame *model_frame(const struct model_queue *q, unsigned i);
/* Saves nest. */
void model_save(void);
void model_restore(void);

/* ---- dlm_model_check.c ---- */
void model_fail(const char *fault);
/* Fills in the request, and notes what the program gives up by it. */
void model_call(struct step s, struct dlm_request *q);
void model_callback(unsigned node, const struct dlm_callback *cb);
void model_program_dies(unsigned node);
void model_note_unused(void);
/* Delivers everything and unlocks whatever is granted. Then nothing may wait, and nothing may be left. */
void model_finish(void);

/* ---- dlm_model_hash.c ---- */
uint64_t model_hash_bytes(uint64_t h, const void *data, size_t len);
uint64_t model_hash(void); /* never 0 */

static inline bool model_is_up(unsigned node)
{
	return !(model.is.crashed >> node & 1);
}

#endif
