/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A tracked program or link: when it is checked, and when the results change the verdict. For rgmanager and pulse. Pure. */
#ifndef CLU_TRACK_H
#define CLU_TRACK_H

#include "clu_out.h"

#define CLU_MAX_TRACKS 16 /* of one service or router */
#define CLU_TRACK_NAME_MAX 64
#define CLU_TRACK_PROGRAM_MAX 512
#define CLU_TRACK_LINK_MAX 16

struct clu_track_spec {
	char name[CLU_TRACK_NAME_MAX];
	char program[CLU_TRACK_PROGRAM_MAX]; /* a shell command; "": it tracks a link */
	char link[CLU_TRACK_LINK_MAX];
	unsigned interval_s; /* from the end of one check to the next */
	unsigned timeout_s;
	unsigned fall, rise; /* results in a row that change the verdict */
	bool no_shell; /* the program is split at blanks, whatever it holds */
	bool required; /* pulse: not even the last router serves while it fails */
};

extern const struct clu_track_spec clu_track_defaults;

/* It begins as zero, with its spec. */
struct clu_track {
	struct clu_track_spec spec;
	bool known; /* the first result has come, and was the first verdict */
	bool fails;
	unsigned contrary; /* results in a row against the verdict */
	uint64_t due_ms;
	uint64_t child; /* the id of its running program; 0: none */
	char why[160]; /* of the last bad result */
};

struct clu_tracks {
	struct clu_track at[CLU_MAX_TRACKS + 1]; /* with the fitness_program of a router */
	unsigned n;
};

struct clu_track_env {
	const char *list[3];
	char command[CLU_TRACK_PROGRAM_MAX + sizeof("HAWSER_TRACK=")];
};

/* Takes new specs. A track that checks the same thing as before keeps its verdict. */
void clu_tracks_configure(struct clu_tracks *all, const struct clu_track_spec *specs, unsigned n);
bool clu_tracks_known(const struct clu_tracks *all);
/* How many fail. Their reasons are appended to why. */
unsigned clu_tracks_failing(const struct clu_tracks *all, struct clu_buf *why);

uint64_t clu_track_deadline(const struct clu_track *t); /* of its next check */
/* The caller runs the result, which points into env and t. path: "PATH=...", or NULL for the default. */
struct clu_run clu_track_run(struct clu_track *t, uint64_t child, const char *path, struct clu_track_env *env);
/* These two return true if t->fails has changed. */
bool clu_track_ended(struct clu_track *t, const struct clu_child_end *e, uint64_t now_ms);
/* Call it at the deadline and whenever a link may have changed. A change counts at once, and then once in each interval. */
bool clu_track_link(struct clu_track *t, bool has_carrier, uint64_t now_ms);

#endif
