/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser import: makes a cluster.conf from Pacemaker's configuration. */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "clu_store.h"
#include "clu_table.h"
#include "hawser_verb.h"
#include "import.h"

#define USUAL_OUTPUT "cluster.conf"

static const char *read_optional(const char *path, struct import_text *ret)
{
	return path && *path ? import_read_file(path, ret) : NULL;
}

/* Returns the reason for a failure, or NULL. */
static const char *read_inputs(const struct hawser_args *a, struct import_input *in)
{
	const char *why = read_optional(task_string(a->options, "sbd"), &in->sbd);

	why = why ?: read_optional(task_string(a->options, "environment"), &in->environment);
	why = why ?: read_optional(a->n_operands > 1 ? a->operands[1] : NULL, &in->corosync);
	if (!why)
		why = a->n_operands ? import_read_file(a->operands[0], &in->cib) : import_read_cluster(in);
	return why ?: import_load_schema(in);
}

static const char *write_output(const char *path, const char *conf, bool replaces)
{
	struct stat st;
	int r;

	if (!lstat(path, &st) && !S_ISREG(st.st_mode))
		return task_format("%s is no regular file; name another one with --output", path);
	if (!lstat(path, &st) && !replaces)
		return task_format("%s exists; name another file with --output, or replace it with --force", path);
	r = clu_store_write(path, conf, strlen(conf), 0600);
	return r < 0 ? task_format("%s cannot be written: %s", path, strerror(-r)) : NULL;
}

static enum hawser_exit import(const struct hawser_args *a)
{
	struct import_input in = { .cluster_name = task_string(a->options, "name") };
	const char *output = *task_string(a->options, "output") ? task_string(a->options, "output") : USUAL_OUTPUT;
	struct import_result r = { .error = read_inputs(a, &in) };
	bool writes;

	if (!r.error)
		r = import_translate(&in);
	writes = r.conf && !task_flag(a->options, "check");
	if (writes)
		r.error = write_output(output, r.conf, task_flag(a->options, "force"));
	if (task_flag(a->options, "json")) {
		json_t *report = import_report_json(&r);

		json_object_set_new(report, "output", writes && !r.error ? clu_json_text(output) : json_null());
		clu_json_print(stdout, report);
	} else if (!r.error) {
		fputs(import_report_text(&r, task_flag(a->options, "all")), stdout);
		if (r.conf)
			printf("%s %s: %u node%s, %u service%s.\n", writes ? "Wrote" : "Would write", output, r.n_nodes,
				r.n_nodes == 1 ? "" : "s", r.n_services, r.n_services == 1 ? "" : "s");
	}
	if (r.error)
		return hawser_fail("%s", r.error);
	if (!r.conf)
		return hawser_fail("nothing was written; change what is refused, in the cluster or in copies of its files");
	return HAWSER_DONE;
}

const struct hawser_verb hawser_import = {
	.name = "import",
	.operands = "[FILE [FILE]]",
	.max_operands = 2,
	.summary = "Translate Pacemaker's configuration into a cluster.conf.",
	.options = {
		{ "output", "FILE", .help = "the file to write (" USUAL_OUTPUT ")" },
		{ "force", .help = "replace that file if it exists" },
		{ "check", .help = "only report; write nothing" },
		{ "name", "NAME", .help = "another name for the cluster" },
		{ "sbd", "FILE", .help = "sbd's settings, for its watchdog" },
		{ "environment", "FILE", .help = "Pacemaker's settings, for the agents' variables" },
		{ "all", .help = "also list the elements that are exact" },
		{ "json", .help = "print the report as JSON" },
	},
	.details = "The first FILE is the CIB, the second is corosync.conf. Without them, it reads\n"
		   "the Pacemaker cluster of this machine. It changes no cluster.\n"
		   "hawser-import(8) describes the translation.\n",
	.run = import,
};
