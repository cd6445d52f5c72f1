/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_world_checks.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_questions.h"

void enable(struct world *w, unsigned node)
{
	w->core[node]->opt.preflight = "/preflight";
	w->core[node]->opt.libexec = "/agents";
	w_step(w, node, &(struct clu_event){ .type = CLU_EV_TIMER });
}

void end(struct world *w, unsigned node, struct clu_child_end how)
{
	how.id = w->preflight[node].id;
	assert_true(how.id);
	w->preflight[node].id = 0;
	w_step(w, node, &(struct clu_event){ .type = CLU_EV_CHILD, .u.child = how });
	w_run(w);
}

static const char *fault_of(const char *line)
{
	char question = *line;

	if (!strcmp(line, MISPLACED))
		return "a00000001\n\tumount /mnt\n";
	if (strstr(line, "with="))
		return "R\n\tservice:lvs\n";
	if (question == 'O')
		return "R\n\t10.0.0.9 of service:db\n";
	if (question == 'A' || question == 'D' || question == 'V')
		return "a\n";
	if (question == 'F')
		return "b\n";
	if (question == CLU_Q_ROOM)
		return "F\n";
	return question == 'v' ? "u\n" : "m\n";
}

static const char *last_missing[W_NODES + 1];

void answer(struct world *w, unsigned node, const char *missing)
{
	const char *fault = missing ? fault_of(missing) : NULL;
	struct clu_buf out = CLU_BUF_INIT;

	last_missing[node] = missing;
	for (const char *line = w->preflight[node].input; *line; line += strcspn(line, "\n") + 1)
		if (clu_preflight_gets_answer((enum clu_question)line[0]))
			clu_buf_str(&out, missing && !strncmp(line, missing, strlen(missing)) ? fault : "+\n");
	end(w, node, (struct clu_child_end){ .tail = clu_buf_text(&out) });
	clu_buf_free(&out);
}

int move(struct world *w, const char *verb, const char *svc, unsigned target)
{
	uint64_t op = w_op(w, 1, verb, svc, target);

	for (unsigned round = 0; round < 3; round++)
		for (unsigned n = 1; n <= 3; n++)
			if (w->preflight[n].id && w_pending(w, op))
				answer(w, n, last_missing[n]);
	return w_result(w, op);
}

struct world *checked(const char *conf, const char *missing_on_n2)
{
	struct world *w = w_new(conf);

	w_boot_all(w, 3);
	for (unsigned n = 1; n <= 3; n++)
		enable(w, n);
	w_time(w, 1000);
	for (unsigned n = 1; n <= 3; n++)
		if (w->preflight[n].id)
			answer(w, n, n == 2 ? missing_on_n2 : NULL);
	return w;
}

void answer_all(struct world *w, const char *missing_on_n2)
{
	for (unsigned round = 0; round < 4; round++)
		for (unsigned n = 1; n <= 3; n++)
			if (w->alive[n] && w->preflight[n].id)
				answer(w, n, n == 2 ? missing_on_n2 : NULL);
}

void check_again(struct world *w, const char *missing_on_n2)
{
	w_time(w, 60000);
	answer_all(w, missing_on_n2);
}

const Hawser__RgOutlook *outlook(struct world *w, unsigned node)
{
	return w_ask(w, node, "outlook", "")->outlook;
}
