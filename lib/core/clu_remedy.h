/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A remedy has a text for people, and a verb with arguments for programs. No program searches the text. */
#ifndef CLU_REMEDY_H
#define CLU_REMEDY_H

#include "clu_buf.h"

enum clu_verb {
	CLU_DO_NOTHING,
	/* Commands, and their arguments. */
	CLU_DO_ENABLE, /* service */
	CLU_DO_DISABLE, /* service */
	CLU_DO_UNFREEZE, /* service */
	CLU_DO_CONVALESCE, /* service */
	CLU_DO_RELOCATE, /* service, node */
	CLU_DO_PROMOTE, /* service; the operator chooses the node */
	CLU_DO_UNDRAIN, /* node */
	CLU_DO_UNLOCK,
	CLU_DO_END_MAINTENANCE,
	CLU_DO_CHECK_FENCING,
	CLU_DO_FENCE, /* node */
	CLU_DO_CONFIRM_OFF, /* node */
	CLU_DO_JOIN, /* node */
	/* Work that takes a person. */
	CLU_DO_EDIT_CONFIG,
	CLU_DO_ROLL_BACK,
	CLU_DO_ADD_FENCING, /* node */
	CLU_DO_EDIT_FENCING, /* node */
	CLU_DO_EDIT_ROUTER, /* router */
	CLU_DO_COPY_ROUTER_FILE,
	CLU_DO_INSTALL, /* package */
	CLU_DO_CHECK_NODE, /* node */
	CLU_DO_READ_LOG, /* node, if it is known */
	CLU_DO_READ_FENCE_HISTORY,
	CLU_NVERBS
};

/* All zero: none. clu_buf_free() of the text frees it. */
struct clu_remedy {
	struct clu_buf text;
	enum clu_verb verb; /* of the first step */
	const char *arguments[2]; /* the caller's; NULL where the verb has fewer */
};

/* As in JSON and in messages; "" for CLU_DO_NOTHING. */
const char *clu_verb_name(enum clu_verb verb);
enum clu_verb clu_verb_by_name(const char *name); /* CLU_DO_NOTHING if it is unknown */

/* clu_remedy_add(remedy, VERB, ARGUMENT...): appends a step, and its command line if it has one. */
#define clu_remedy_add(r, ...) CLU_WITH_VERB(clu_remedy_add_step, r, __VA_ARGS__, NULL, NULL, NULL)
#define CLU_WITH_VERB(function, object, verb, first, second, ...) function(object, verb, first, second)
void clu_remedy_add_step(struct clu_remedy *r, enum clu_verb verb, const char *first, const char *second);

#endif
