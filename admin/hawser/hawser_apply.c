/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser apply FILE: makes the cluster match a cluster.conf. */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ccs_tool.h"
#include "ccs_tool_ocf.h"
#include "clu_store.h"
#include "hawser_cluster.h"
#include "hawser_dialog.h"
#include "task_host.h"
#include "task_secret.h"

/* The validator gets the user's own lines. So a missing number goes into the text, not into the tree. */
static void add_number(struct clu_buf *text)
{
	static const char tag[] = "<cluster";
	const char *all = clu_buf_text(text), *at = all;

	while (at && (at = strchr(at, '<')) && !task_begins(at, tag))
		at = task_begins(at, "<!--") ? strstr(at, "-->") : at + 1;
	if (!at)
		return;
	*text = (struct clu_buf)CLU_BUF_INIT;
	clu_buf_printf(text, "%.*s%s config_version=\"1\"%s", (int)(at - all), all, tag, at + strlen(tag));
}

static xmlNode *read_file(const char *file, struct clu_buf *text)
{
	int r = clu_store_read(strcmp(file, "-") ? file : "/dev/stdin", CLU_CONF_MAX_BYTES, text);
	const char *why = NULL;
	xmlNode *root = r < 0 ? NULL : task_parse(clu_buf_text(text), text->len, file, &why);

	if (r < 0)
		hawser_fail("%s cannot be read: %s", file, r == -EFBIG ? "it is larger than " CLU_CONF_MAX_TEXT : strerror(-r));
	else if (!root)
		hawser_fail("%s", why);
	else if (!task_first(root, "@config_version"))
		add_number(text);
	return root;
}

/* What the cluster itself keeps in its file stays, unless the user's file has a value. */
static void keep_state(const xmlNode *in_force, xmlNode *wanted)
{
	const xmlNode *rm = task_first(in_force, "rm");

	task_set_attr(wanted, "config_version", task_attr(in_force, "config_version"));
	if (*task_attr(rm, "maintenance") && !task_first(wanted, "rm/@maintenance"))
		task_set_attr(task_section(wanted, "rm"), "maintenance", task_attr(rm, "maintenance"));
	ccs_ocf_name_instances(rm, task_first(wanted, "rm"));
}

/* Its resources or its nodes; a new policy needs no probe. */
static bool has_changed(const xmlNode *in_force, const xmlNode *service)
{
	const xmlNode *old = task_named(in_force, task_format("rm/%s", service->name), task_attr(service, "name"));

	if (!old || !task_same_children(old, service) || strcmp(task_attr(old, "domain"), task_attr(service, "domain")))
		return true;
	return task_first(service, ".//@ref") && !task_same(task_first(old, "../resources"), task_first(service, "../resources"));
}

/* A resource may be active under its former definition; rgmanager orders that stop before the start. */
static bool probe(const struct hawser_cluster *c, const xmlNode *wanted)
{
	json_t *services = json_array(), *arguments = json_pack("{s:O, s:b}", "services", services, "may_be_active", true);
	bool good = true;

	for (xmlNode **s = task_all(wanted, "rm/*[@name]"); *s; s++)
		if (has_changed(c->root, *s))
			task_push(services, task_format("%s:%s", (*s)->name, task_attr(*s, "name")));
	FOR_EACH(node, json_array_size(services) ? c->members : NULL) {
		const json_t *result = hawser_query(c, json_string_value(node), "probe", arguments, task_document(wanted));

		if (task_failure(result))
			hawser_fail("warning: not probed on %s", task_failure(result));
		else
			good &= hawser_accept(result);
	}
	return good;
}

/* The history's note identifies the file by its machine and path, since many files have one name. NULL: nothing identifies it. */
static const char *history_note(const char *file, const char *source)
{
	char path[PATH_MAX], digest[TASK_SECRET_SIZE];
	const char *place = source;

	if (!*source && (!strcmp(file, "-") || task_begins(file, "/dev/") || !realpath(file, path)))
		return NULL;
	if (!*source)
		place = task_format("%s:%s", task_hostname(), path);
	return task_format("hawser apply %.21s %.8s", basename(*source ? source : file),
		task_digest(place, strlen(place), digest) ? digest : place);
}

static enum hawser_exit change(const struct hawser_args *a, const struct hawser_cluster *c, const xmlNode *wanted,
	uint64_t stated)
{
	const char *file = a->operands[0], *base = task_string(a->options, "base");
	const struct ccs_tool_source source = { file, history_note(file, task_string(a->options, "source")), stated };
	const struct clu_conf *next = hawser_next_version(c, task_document(wanted));
	const bool forced = task_flag(a->options, "force");

	if (!next || ccs_tool_check_base(clu_conf_version(c->conf), strtoull(base, NULL, 10)) < 0 ||
		ccs_tool_rehearse(c->conf, next, file, forced) < 0)
		return HAWSER_FAILED;
	if (!*base && geteuid())
		return hawser_fail("nothing was changed: only root can tell whether the file undoes other updates; use sudo, or --base");
	if (!*base && ccs_tool_undoes_others(c->conf, next, &source))
		return hawser_fail("nothing was changed; take those updates into the file, or undo them with --base %s",
			task_attr(c->root, "config_version"));
	if (!task_flag(a->options, "no-probe") && !probe(c, wanted))
		return hawser_fail("nothing was changed; remove the cause, or add --no-probe");
	if (task_flag(a->options, "check"))
		return HAWSER_ATTENTION;
	if (!hawser_confirm(a, "Apply?"))
		return HAWSER_FAILED;
	return hawser_save(c, next, source.note ?: "hawser apply -", CCS_WAIT | (forced ? CCS_FORCE : 0));
}

static enum hawser_exit apply(const struct hawser_args *a)
{
	struct clu_buf text = CLU_BUF_INIT;
	struct hawser_cluster c;
	xmlNode *wanted;
	uint64_t stated;

	if (!task_matches(task_string(a->options, "base"), "^([1-9][0-9]{0,9})?$"))
		return hawser_fail("--base takes the number of a version; \"ccs_tool history\" lists them");
	if (!task_matches(task_string(a->options, "source"), "^[A-Za-z0-9_.-]*$"))
		return hawser_fail("--source takes a name of letters, digits, \".\", \"_\" and \"-\"");
	if (!(wanted = read_file(a->operands[0], &text)) || !hawser_cluster_open(&c) ||
		ccs_tool_check(text.data, text.len, a->operands[0], c.conf, false) < 0)
		return HAWSER_FAILED;
	stated = strtoull(task_attr(wanted, "config_version"), NULL, 10);
	keep_state(c.root, wanted);
	if (!task_same(c.root, wanted))
		return change(a, &c, wanted, stated);
	puts("Unchanged.");
	return hawser_confirm_in_force();
}

const struct hawser_verb hawser_apply = {
	.name = "apply",
	.operands = "FILE",
	.min_operands = 1,
	.max_operands = 1,
	.summary = "Make the cluster match a cluster.conf, and wait until that is in force.",
	.options = {
		HAWSER_CHECK,
		HAWSER_YES,
		{ "base", "VERSION", .help = "replace just this version, whoever has made it" },
		{ "source", "NAME", .help = "identifies the file in place of its node and path; it may undo its own updates" },
		{ "no-probe", .help = "do not probe new and changed services on the nodes" },
		{ "force", .help = "even if the members lose quorum, or one lacks the key" },
	},
	.details = "It prints the differences and their effect. It refuses a file that undoes the updates of others.\n"
		   "\"ccs_config_dump\" prints a file to begin with.\n",
	.run = apply,
};
