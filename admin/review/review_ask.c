/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "review_ask.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_capture.h"
#include "clu_path.h"

json_t *review_ask(uint32_t nodeid, const char *query, json_t *arguments, unsigned deadline_s)
{
	json_t *request = json_pack("{s:I, s:s, s:o}", "to", (json_int_t)nodeid, "name", query, "arguments", arguments);
	char program[PATH_MAX], *text = json_dumps(request, JSON_COMPACT);
	const struct clu_capture_input in[2] = { { text, text ? strlen(text) : 0 } };
	struct clu_buf out = CLU_BUF_INIT;
	json_t *result = NULL;

	snprintf(program, sizeof(program), "%s/hawser-tasks", clu_path(CLU_PATH_LIBEXEC));
	if (clu_capture_with_input((const char *[]){ program, "--ask", NULL }, in, deadline_s, &out, NULL) == 0)
		result = json_loadb(clu_buf_text(&out), out.len, 0, NULL);
	clu_buf_free(&out);
	free(text);
	json_decref(request);
	return result;
}

bool review_expects_answers(void)
{
	return access("/run/systemd/system", F_OK) == 0;
}
