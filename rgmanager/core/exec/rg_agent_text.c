/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The output of an agent as one line for logs and tools. */
#include <stdio.h>
#include <string.h>

#include "clu_environment.h"
#include "clu_secret.h"
#include "rg_exec_priv.h"

#define OCF_REASON "ocf-exit-reason:"
#define MAX_EARLIER_LINES 3
#define MAX_ERROR (RG_WHY_MAX - 120) /* the rest names action and resource */

/* What an agent said last; of a plain OCF agent the reason that it has marked as such, whatever follows. */
const char *rg_agent_reason(const char *tail)
{
	const char *line = tail, *nl, *reason = NULL;

	for (const char *r = tail; (r = strstr(r, OCF_REASON)); reason = r)
		r += strlen(OCF_REASON);
	while ((nl = strchr(line, '\n')) && nl[1])
		line = nl + 1;
	return reason ? reason : line;
}

/*
 * Where the error begins whose last line is `last`: a program's own message often takes several lines, and comes before the
 * agent's summary. An empty line, or a level such as "<info>", ends the search.
 */
static const char *error_start(const char *tail, const char *last)
{
	const char *start = last;

	for (unsigned n = 0; n < MAX_EARLIER_LINES && start > tail && start[-1] == '\n'; n++) {
		const char *line = start - 1;

		while (line > tail && line[-1] != '\n')
			line--;
		if (*line == '\n' || (*line == '<' && strncmp(line, "<err>", 5)) || strlen(line) > MAX_ERROR)
			break;
		start = line;
	}
	return start;
}

/* Appends one line of an agent's output, with the secrets of its resource masked: logs and readers get this text. */
static void append_output(struct clu_buf *b, const struct rg_inst *i, const char *line)
{
	size_t len = strcspn(line, "\n");
	const struct rg_inst *root = i;
	bool any = false;

	while (root->parent)
		root = root->parent;
	for (unsigned k = 0; k < i->meta->n_params; k++)
		any = any ||
		      (i->values[k].value && clu_secret_shown(NULL, i->values[k].name, i->values[k].value) != i->values[k].value);
	for (size_t at = 0; at < len && b->len < RG_WHY_MAX;) {
		size_t secret = root->conf ? clu_environment_secret_at(clu_conf_root(root->conf), line, len, at) : 0;

		for (unsigned k = 0; any && k < i->meta->n_params; k++) {
			size_t n = i->values[k].value ? clu_secret_at(i->values[k].name, i->values[k].value, line, len, at) : 0;

			secret = n > secret ? n : secret;
		}
		clu_buf_append(b, secret ? CLU_SECRET_MASK : line + at, secret ? strlen(CLU_SECRET_MASK) : 1);
		at += secret ? secret : 1;
	}
}

void rg_agent_line(const struct rg_inst *i, const char *line, char ret[RG_WHY_MAX])
{
	struct clu_buf b = CLU_BUF_INIT;

	append_output(&b, i, line);
	snprintf(ret, RG_WHY_MAX, "%s", clu_buf_text(&b));
	clu_buf_free(&b);
}

/* "stop of ip:10.0.0.1 returned 1: last lines of its output" */
void rg_agent_failure(const struct rg_step *st, const struct clu_child_end *e, char ret[RG_WHY_MAX])
{
	const char *line = rg_agent_reason(e->tail ? e->tail : "");
	const char *start = e->tail ? error_start(e->tail, line) : line;
	const char *cause = e->tail && strstr(e->tail, OCF_REASON) ? strstr(e->tail, "ERROR: ") : NULL, *end = line;
	struct clu_buf b = CLU_BUF_INIT;

	/* An agent of resource-agents marks an error so. It may then log many lines while it waits. */
	if (cause && cause + strcspn(cause, "\n") < start && strcspn(cause, "\n") <= MAX_ERROR) {
		start = cause;
		end = cause + strcspn(cause, "\n");
	}
	clu_buf_printf(&b, "%s of %s ", st->inst->actions[st->action].name, st->inst->key);
	if (e->start_error)
		clu_buf_printf(&b, "could not run %s: %s", st->inst->meta->path, strerror(-e->start_error));
	else if (e->timed_out)
		clu_buf_printf(&b, "did not end within its deadline (%u ms)", e->ran_ms);
	else if (e->term_signal)
		clu_buf_printf(&b, "was ended by signal %d", e->term_signal);
	else
		clu_buf_printf(&b, "returned %d", e->exit_code);
	for (const char *own = start; own < end; own = strchr(own, '\n') + 1) {
		clu_buf_str(&b, own == start ? ": \"" : " / ");
		append_output(&b, st->inst, own);
	}
	clu_buf_str(&b, start < line ? "\"" : "");
	if (*line) {
		clu_buf_str(&b, ": ");
		append_output(&b, st->inst, line);
	}
	snprintf(ret, RG_WHY_MAX, "%s", clu_buf_text(&b));
	clu_buf_free(&b);
}
