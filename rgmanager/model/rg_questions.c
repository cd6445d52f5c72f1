/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_questions.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct rg_requirement *rg_requirements_add(struct rg_requirements *r, enum clu_question question, const char *arguments)
{
	struct rg_requirement *q;

	if (r->n == r->room) {
		q = realloc(r->list, (r->room * 2 + 16) * sizeof(*q));
		if (!q) {
			r->error = -ENOMEM;
			return NULL;
		}
		r->list = q;
		r->room = r->room * 2 + 16;
	}
	q = &r->list[r->n++];
	*q = (struct rg_requirement){ .question = question };
	snprintf(q->subject, sizeof(q->subject), "the %s %.*s", clu_preflight_noun(question), (int)strcspn(arguments, "\t"),
		arguments);
	clu_buf_printf(&q->line, "%c\t%s\n", question, arguments);
	if (q->line.error)
		r->error = q->line.error;
	return q;
}

void rg_requirements_input(const struct rg_requirements *r, struct clu_buf *ret)
{
	clu_buf_str(ret, clu_buf_text(&r->context));
	for (unsigned i = r->answered; i < r->n; i++)
		clu_buf_str(ret, clu_buf_text(&r->list[i].line));
}

void rg_requirements_answer(struct rg_requirements *r, const char *output)
{
	while (*output) {
		size_t len = strcspn(output, "\n");

		/* A library may have printed a warning in between. */
		if (*output == '\t' && r->answered) {
			snprintf(r->list[r->answered - 1].detail, CLU_PREFLIGHT_DETAIL_MAX, "%.*s", (int)len - 1, output + 1);
		} else if (r->answered < r->n && (len == 1 || (len == 9 && strspn(output + 1, "0123456789abcdef") == 8))) {
			struct rg_requirement *q = &r->list[r->answered++];

			q->answer = (enum clu_answer)output[0];
			q->digest = len == 9 ? (uint32_t)strtoul(output + 1, NULL, 16) : 0;
		}
		output += len + (output[len] == '\n');
	}
}

void rg_requirements_free(struct rg_requirements *r)
{
	for (unsigned i = 0; i < r->n; i++) {
		clu_buf_free(&r->list[i].line);
		free(r->list[i].res_id);
	}
	free(r->list);
	clu_buf_free(&r->context);
	clu_buf_free(&r->providers);
	*r = (struct rg_requirements){ 0 };
}

bool rg_requirement_fault(const struct rg_requirement *q, struct clu_buf *why, struct clu_buf *remedy)
{
	const struct clu_preflight_result r = { q->question, q->answer, q->digest,
		q->resource, q->subject, q->detail, q->package };

	/* An earlier script or unit may bring the address, as that of a tunnel. */
	return !(q->answer == CLU_A_FOREIGN_ADDRESS && q->uncertain) && clu_preflight_fault(&r, why, remedy);
}
