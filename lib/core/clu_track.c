/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "clu_track.h"

#include <stdio.h>
#include <string.h>

#define GRACE_MS 500

const struct clu_track_spec clu_track_defaults = { .interval_s = 2, .timeout_s = 10, .fall = 2, .rise = 2 };

static bool checks_the_same(const struct clu_track_spec *a, const struct clu_track_spec *b)
{
	return !strcmp(a->name, b->name) && !strcmp(a->program, b->program) && !strcmp(a->link, b->link);
}

void clu_tracks_configure(struct clu_tracks *all, const struct clu_track_spec *specs, unsigned n)
{
	const struct clu_tracks before = *all;

	for (all->n = 0; all->n < n; all->n++) {
		struct clu_track *t = &all->at[all->n];

		*t = (struct clu_track){ .known = false };
		for (unsigned k = 0; k < before.n; k++)
			if (checks_the_same(&before.at[k].spec, &specs[all->n]))
				*t = before.at[k];
		if (t->spec.interval_s != specs[all->n].interval_s)
			t->due_ms = 0;
		t->spec = specs[all->n];
	}
}

bool clu_tracks_known(const struct clu_tracks *all)
{
	for (unsigned i = 0; i < all->n; i++)
		if (!all->at[i].known)
			return false;
	return true;
}

unsigned clu_tracks_failing(const struct clu_tracks *all, struct clu_buf *why)
{
	unsigned n = 0;

	for (const struct clu_track *t = all->at; t < all->at + all->n; t++)
		if (t->fails)
			clu_buf_printf(why, "%s%s%s fails", n++ ? ", " : "", t->spec.no_shell ? "" : "track ", t->spec.name);
	return n;
}

uint64_t clu_track_deadline(const struct clu_track *t)
{
	return t->child ? CLU_NEVER : t->due_ms;
}

/* The command is in no shell's command line, where "pgrep -f haproxy" would find it. */
struct clu_run clu_track_run(struct clu_track *t, uint64_t child, const char *path, struct clu_track_env *env)
{
	static const char *const evaluate[] = { "/bin/sh", "-c", "eval \"$HAWSER_TRACK\"", NULL };
	static const char *const split[] = { "/bin/sh", "-c", "set -f; exec $HAWSER_TRACK", NULL };

	*env = (struct clu_track_env){ .list = { env->command, path } };
	snprintf(env->command, sizeof(env->command), "HAWSER_TRACK=%s", t->spec.program);
	t->child = child;
	return (struct clu_run){
		.id = child,
		.argv = t->spec.no_shell ? split : evaluate,
		.env = env->list,
		.deadline_ms = t->spec.timeout_s * 1000,
		.grace_ms = GRACE_MS,
		.name = t->spec.name,
	};
}

static bool count(struct clu_track *t, bool failed, uint64_t now_ms)
{
	bool before = t->fails;

	t->due_ms = now_ms + (uint64_t)t->spec.interval_s * 1000;
	t->contrary = failed == t->fails ? 0 : t->contrary + 1;
	if (!t->known || t->contrary >= (t->fails ? t->spec.rise : t->spec.fall)) {
		t->fails = failed;
		t->contrary = 0;
	}
	t->known = true;
	return t->fails != before;
}

bool clu_track_ended(struct clu_track *t, const struct clu_child_end *e, uint64_t now_ms)
{
	t->child = 0;
	if (e->start_error)
		snprintf(t->why, sizeof(t->why), "it cannot be started: %s", strerror(-e->start_error));
	else if (e->timed_out)
		snprintf(t->why, sizeof(t->why), "it has not ended within %u s", t->spec.timeout_s);
	else if (e->exit_code)
		snprintf(t->why, sizeof(t->why), "exit code %d%s%.120s", e->exit_code, *e->tail ? ": " : "", e->tail);
	return count(t, e->start_error || e->timed_out || e->exit_code, now_ms);
}

bool clu_track_link(struct clu_track *t, bool has_carrier, uint64_t now_ms)
{
	bool had_carrier = t->fails == (t->contrary > 0);

	if (now_ms < t->due_ms && has_carrier == had_carrier)
		return false;
	snprintf(t->why, sizeof(t->why), "%s has no link", t->spec.link);
	return count(t, !has_carrier, now_ms);
}
