/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvsd_notify.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_child.h"
#include "clu_log.h"
#include "lvs_check.h"

#define DEADLINE_MS 60000
#define MAX_WAITING 16384
#define MAX_WORDS (LVS_TEXT_MAX / 2)

struct job {
	struct job *next;
	char command[LVS_TEXT_MAX], host[LVS_ADDR_TEXT], port[8];
};

struct lvsd_notify {
	struct clu_children *children;
	struct job *first, *last; /* the first one runs */
	unsigned n_jobs;
	uint64_t n_runs;
};

static void run_first(struct lvsd_notify *n)
{
	/* The shell finds the program through PATH. */
	const char *argv[MAX_WORDS + 4] = { "/bin/sh", "-c", "exec \"$0\" \"$@\"" };
	const struct job *j = n->first;
	char words[MAX_WORDS * LVS_ADDR_TEXT];

	if (lvs_program_words(j->command, j->host, j->port, words, sizeof(words), argv + 3, MAX_WORDS + 1) <= 0)
		argv[2] = "echo the command is empty; exit 1";
	clu_children_run(n->children, &(struct clu_run){ .id = ++n->n_runs, .argv = argv, .deadline_ms = DEADLINE_MS });
}

static void drop_first(struct lvsd_notify *n)
{
	struct job *j = n->first;

	n->first = j->next;
	n->n_jobs--;
	free(j);
}

static void on_end(void *ctx, const struct clu_child_end *e)
{
	struct lvsd_notify *n = ctx;
	const char *why = e->timed_out ? "it has not ended within a minute" : e->tail;

	/* Without its arguments: they may hold a password. */
	if (e->start_error || e->timed_out || e->exit_code)
		clu_log(CLU_WARNING, "up_cmd or down_cmd %.*s has failed for %s port %s with exit code %d: %s",
			(int)strcspn(n->first->command, " \t"), n->first->command, n->first->host, n->first->port, e->exit_code,
			e->start_error ? strerror(-e->start_error) : why);
	drop_first(n);
	if (n->first)
		run_first(n);
}

void lvsd_notify_add(struct lvsd_notify *n, const char *command, const struct lvs_addr *addr, uint16_t port)
{
	struct job *j = n->n_jobs < MAX_WAITING ? calloc(1, sizeof(*j)) : NULL;
	char host[LVS_ADDR_TEXT];

	lvs_addr_text(addr, host);
	if (!j) {
		clu_log(CLU_ERR, "up_cmd or down_cmd is not run for %s port %u: %u commands wait; make them end sooner", host, port,
			n->n_jobs);
		return;
	}
	snprintf(j->command, sizeof(j->command), "%s", command);
	snprintf(j->host, sizeof(j->host), "%s", host);
	snprintf(j->port, sizeof(j->port), "%u", port);
	*(n->first ? &n->last->next : &n->first) = j;
	n->last = j;
	if (++n->n_jobs == 1)
		run_first(n);
}

struct lvsd_notify *lvsd_notify_new(qb_loop_t *loop)
{
	struct lvsd_notify *n = calloc(1, sizeof(*n));

	if (n && (n->children = clu_children_new(loop, on_end, n)) != NULL)
		return n;
	free(n);
	return NULL;
}

void lvsd_notify_free(struct lvsd_notify *n)
{
	if (!n)
		return;
	if (n->n_jobs)
		clu_log(CLU_WARNING, "%u of up_cmd and down_cmd have not ended, and are dropped since lvsd ends", n->n_jobs);
	clu_children_free(n->children);
	while (n->first)
		drop_first(n);
	free(n);
}
