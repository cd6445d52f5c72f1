/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A new version from a document: numbered, validated, shown, asked for, spread. What edit and rollback share. */
#include "config.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ccs_tool.h"
#include "ccs_tool_doc.h"
#include "ccs_tool_options.h"

bool ccs_tool_ask(const char *question)
{
	char line[64];

	printf("%s [y/N] ", question);
	fflush(stdout);
	return fgets(line, sizeof(line), stdin) && (line[0] == 'y' || line[0] == 'Y');
}

static const struct clu_usage options = CCS_USAGE("", CCS_OPTION_YES, CCS_OPTION_FORCE, CCS_OPTION_WAIT, CCS_OPTION_HELP);

void ccs_tool_change_usage(FILE *f, const char *head)
{
	fputs(head, f);
	clu_usage_write(f, &options);
}

bool ccs_tool_change_options(int argc, char **argv, struct ccs_tool_change *ret)
{
	int c;

	while ((c = ccs_tool_getopt(&options, argc, argv, "")) == 'y' || c == 'Q' || c == 'W') {
		ret->wait |= c == 'W';
		ret->yes |= c == 'y';
		ret->force |= c == 'Q';
	}
	if (c == '?') {
		fputs("Try 'ccs_tool help' for help.\n", stderr);
		exit(1);
	}
	return c < 0;
}

static uint64_t number_of(const void *data, size_t len, const char *file)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	uint64_t number = 0;

	if (clu_conf_parse(data, len, file, &conf, &errs) == 0)
		number = clu_conf_version(conf);
	clu_conf_unref(conf);
	clu_buf_free(&errs);
	return number;
}

/* Puts the number into the text as it stands, so that what a person laid out stays so. false: not found there. */
static bool put_number(const struct ccs_tool_change *c, uint64_t number, struct clu_buf *ret)
{
	static const char name[] = "config_version";
	struct clu_buf text = CLU_BUF_INIT;
	const char *at, *digits;

	clu_buf_append(&text, c->data, c->len);
	at = strstr(clu_buf_text(&text), "<cluster");
	at = at ? strstr(at, name) : NULL;
	digits = at ? at + strlen(name) + strcspn(at + strlen(name), "\"'<>") + 1 : NULL;
	if (digits && digits < text.data + text.len && isdigit((unsigned char)*digits)) {
		clu_buf_append(ret, text.data, (size_t)(digits - text.data));
		clu_buf_printf(ret, "%" PRIu64, number);
		clu_buf_str(ret, digits + strspn(digits, "0123456789"));
	}
	clu_buf_free(&text);
	if (number_of(ret->data, ret->len, c->file) == number)
		return true;
	clu_buf_free(ret);
	return false;
}

/* Whoever edits a file forgets its number most easily. */
static int set_number(const struct ccs_tool_change *c, uint64_t now, struct clu_buf *ret)
{
	uint64_t number = number_of(c->data, c->len, c->file);
	struct ccs_doc d = CCS_DOC_INIT;
	int r;

	/* Above it already; or none at all, which the validator says with its line. */
	if (number > now || !number) {
		clu_buf_append(ret, c->data, c->len);
		return ret->error;
	}
	if (put_number(c, now + 1, ret))
		return 0;
	r = ccs_doc_parse(&d, c->data, c->len, c->file);
	if (r == 0)
		ccs_doc_set_version(&d, now + 1);
	if (r == 0)
		r = ccs_doc_text(&d, ret);
	ccs_doc_free(&d);
	return r;
}

/* Leaves ret empty if the document has this mode already, so that its layout stays. */
static int set_maintenance(const struct ccs_tool_change *c, const char *mode, struct clu_buf *ret)
{
	struct ccs_doc d = CCS_DOC_INIT;
	int r = ccs_doc_parse(&d, c->data, c->len, c->file);

	if (r == 0 && strcmp(ccs_doc_attr(ccs_doc_section(&d, "rm"), "maintenance"), mode ? mode : "") != 0) {
		if (mode)
			ccs_doc_set(ccs_doc_section(&d, "rm"), "maintenance", mode);
		else
			(void)xmlUnsetProp(ccs_doc_section(&d, "rm"), BAD_CAST "maintenance");
		r = ccs_doc_text(&d, ret);
	}
	ccs_doc_free(&d);
	return r;
}

int ccs_tool_change_text(const struct ccs_tool_change *c, const struct clu_conf *in_force, uint64_t newest, struct clu_buf *ret)
{
	const struct clu_node *rm = in_force ? clu_node_child(clu_conf_root(in_force), "rm") : NULL;
	struct ccs_tool_change next = *c;
	struct clu_buf text = CLU_BUF_INIT;
	int r = c->earlier ? set_maintenance(c, clu_node_attr(rm, "maintenance"), &text) : 0;

	if (text.len) {
		next.data = text.data;
		next.len = text.len;
	}
	if (r == 0)
		r = set_number(&next, newest, ret);
	if (text.data)
		explicit_bzero(text.data, text.len);
	clu_buf_free(&text);
	return r;
}

int ccs_tool_change(const struct ccs_tool_change *c)
{
	struct clu_buf text = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct clu_conf *in_force = NULL, *new = NULL;
	int r = ccs_tool_in_force(&in_force);

	if (r == 0)
		r = ccs_tool_check_base(clu_conf_version(in_force), c->base_version);
	if (r == 0)
		r = ccs_tool_change_text(c, in_force, clu_conf_version(in_force), &text);
	if (r == 0)
		r = ccs_tool_check(text.data, text.len, c->file, in_force, c->lax);
	if (r == 0)
		r = clu_conf_parse(text.data, text.len, c->file, &new, &errs);
	if (r == 0)
		r = ccs_tool_rehearse(in_force, new, c->file, c->force);
	if (r == 0 && !c->yes && !ccs_tool_ask("Spread this version to all nodes?")) {
		puts("Nothing was changed.");
		r = 1;
	}
	if (r == 0 && c->prepare)
		r = c->prepare(c->ctx);
	if (r == 0)
		r = ccs_tool_propose(text.data, text.len, c->file, c->note, clu_conf_version(in_force),
			(c->force ? CCS_FORCE : 0) | (c->wait ? CCS_WAIT : 0));
	if (text.data)
		explicit_bzero(text.data, text.len);
	clu_buf_free(&text);
	clu_buf_free(&errs);
	clu_conf_unref(in_force);
	clu_conf_unref(new);
	return r;
}
