/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ccs_config_validate.h"

#include <stdio.h>
#include <string.h>

#include "ccs_model.h"

static void print_json(json_t *root)
{
	if (json_dumpf(root, stdout, JSON_INDENT(2) | JSON_SORT_KEYS) < 0 || putchar('\n') < 0)
		fputs("ccs_config_validate: the JSON could not be written: make room where it goes\n", stderr);
	json_decref(root);
}

void ccs_validate_say(const struct ccs_validate_say *how, const struct ccsd_report *r, bool valid)
{
	struct clu_buf lines = CLU_BUF_INIT;

	if (how->quiet)
		return;
	if (how->json) {
		print_json(ccs_model_findings(how->file, r, valid));
		return;
	}
	ccsd_findings_text(&r->findings, how->file, how->verbose ? CCSD_NOTE : CCSD_WARNING, &lines);
	fputs(clu_buf_text(&lines), stderr);
	/* COMPAT: the two sentences of the historical script. */
	puts(valid ? "Configuration validates" : "Configuration fails to validate");
	clu_buf_free(&lines);
}

void ccs_validate_say_failed(const struct ccs_validate_say *how, const char *why)
{
	if (how->quiet)
		return;
	if (how->json)
		print_json(json_pack("{s:s, s:n, s:s%}", "file", how->file, "valid", "error", why, strcspn(why, "\n")));
	else
		fprintf(stderr, "ccs_config_validate: %s", why);
}
