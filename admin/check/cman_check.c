/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_check.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "clu_finding.h"
#include "clu_path.h"
#include "cman_check_selinux.h"
#include "clu_running.h"
#include "clu_table.h"
#include "cman_call.h"
#include "cman_conf.h"
#include "cman_doc.h"
#include "cman_keyslots.h"
#include "cman_name.h"
#include "cman_take.h"
#include "cman_unfinished.h"

enum { EXIT_FINE = 0, EXIT_FAULT = 1, EXIT_DOUBT = 3 };

void cman_check_add(struct cman_findings *ret, const char *part, enum cman_verdict verdict, const char *remedy,
		    const char *fmt, ...)
{
	struct cman_finding *f = ret->lacks_memory ? NULL : reallocarray(ret->f, ret->n + 1, sizeof(*f));
	va_list ap;

	if (!f) {
		ret->lacks_memory = true;
		return;
	}
	ret->f = f;
	f += ret->n++;
	*f = (struct cman_finding){ .part = part, .verdict = verdict };
	va_start(ap, fmt);
	clu_buf_vprintf(&f->text, fmt, ap);
	va_end(ap);
	if (remedy)
		clu_buf_str(&f->remedy, remedy);
	ret->lacks_memory = f->text.error || f->remedy.error;
}

static struct cman_finding *last_added(struct cman_findings *ret)
{
	return ret->n && !ret->lacks_memory ? &ret->f[ret->n - 1] : NULL;
}

void cman_check_remedy(struct cman_findings *ret, const char *fmt, ...)
{
	struct cman_finding *f = last_added(ret);
	va_list ap;

	if (!f)
		return;
	clu_buf_free(&f->remedy);
	va_start(ap, fmt);
	clu_buf_vprintf(&f->remedy, fmt, ap);
	va_end(ap);
	ret->lacks_memory = f->remedy.error;
}

void cman_check_origin(struct cman_findings *ret, json_t *finding)
{
	struct cman_finding *f = last_added(ret);

	if (f)
		f->origin = json_incref(finding);
}

void cman_findings_free(struct cman_findings *f)
{
	for (unsigned i = 0; i < f->n; i++) {
		clu_buf_free(&f->f[i].text);
		clu_buf_free(&f->f[i].remedy);
		json_decref(f->f[i].origin);
	}
	free(f->f);
	*f = (struct cman_findings){ 0 };
}

/* Each line of what another part of the program found; it names its remedies itself. */
static void add_lines(struct cman_findings *ret, const char *part, enum cman_verdict verdict, const char *lines)
{
	while (*lines) {
		size_t len = strcspn(lines, "\n"), indent = strspn(lines, " ");

		cman_check_add(ret, part, verdict, NULL, "%.*s", (int)(len - indent), lines + indent);
		lines += len + (lines[len] == '\n');
	}
}

int cman_check_document(const char *name, const struct cman_overrides *over, struct clu_conf **ret_conf,
			struct cman_plan *plan, struct cman_findings *ret)
{
	static char keyfile[PATH_MAX], logfile[PATH_MAX];
	struct cman_plan_in in = { .over = *over, .default_keyfile = keyfile, .default_logfile = logfile };
	struct clu_buf errs = CLU_BUF_INIT, warns = CLU_BUF_INIT, text = CLU_BUF_INIT;
	struct utsname u;
	int r = cman_doc_get(ret_conf, CMAN_VALIDATE_FAIL, &errs), faults = 0;

	snprintf(keyfile, sizeof(keyfile), "%s/corosync.key", clu_path(CLU_PATH_KEYS));
	snprintf(logfile, sizeof(logfile), "%s/corosync.log", clu_path(CLU_PATH_LOG));
	in.conf = *ret_conf;
	if (r < 0) {
		add_lines(ret, "config", CMAN_FAULT, clu_buf_text(&errs));
		goto out;
	}
	in.own_name = cman_name_own(*ret_conf, name, &errs);
	if (!in.own_name) {
		add_lines(ret, "hostname", CMAN_FAULT, clu_buf_text(&errs));
		r = -ENOENT;
		goto out;
	}
	faults = cman_plan_make(&in, plan, &errs, &warns);
	if (!faults)
		faults = cman_conf_write(plan, &text, &errs, &warns);
	add_lines(ret, "config", CMAN_FAULT, clu_buf_text(&errs));
	add_lines(ret, "config", CMAN_DOUBT, clu_buf_text(&warns));
	if (faults) {
		r = -EINVAL;
		goto out;
	}
	cman_check_add(ret, "config", CMAN_FINE, NULL, "version %llu of the cluster \"%s\", %u nodes",
		       (unsigned long long)plan->config_version, plan->cluster_name, plan->n_nodes);
	if (uname(&u) < 0)
		u.nodename[0] = '\0';
	cman_check_add(ret, "hostname", CMAN_FINE, NULL, "this machine (\"%s\") is the node \"%s\"", u.nodename, in.own_name);
out:
	clu_buf_free(&errs);
	clu_buf_free(&warns);
	clu_buf_free(&text);
	return r;
}

void cman_check_corosync(const struct clu_conf *conf, const char *name, const struct cman_overrides *over, struct cman_findings *ret)
{
	struct clu_buf text = CLU_BUF_INIT, reported = CLU_BUF_INIT, lines = CLU_BUF_INIT;
	static struct cman_plan plan;

	/* Other parts report what keeps the plan from being made. */
	if (!geteuid() && cman_doc_plan(conf, name, over, &plan, &text, &reported, &reported) == 0) {
		if (!plan.crypto && cman_take_test(clu_buf_text(&text), &lines) < 0)
			add_lines(ret, "corosync", CMAN_FAULT, clu_buf_text(&lines));
		else if (plan.crypto && clu_running("cmand") && !cman_keyslots_is_loaded(&lines))
			add_lines(ret, "corosync", CMAN_DOUBT, clu_buf_text(&lines));
	}
	clu_buf_free(&text);
	clu_buf_free(&reported);
	clu_buf_free(&lines);
}

/* A corosync that others started has our ports, and our daemons would join it. True: corosync runs. */
static bool check_running(struct cman_findings *ret)
{
	const struct cman_info *info;
	int r = cman_info_get(&info);

	if (r == -ENOTCONN) {
		cman_check_add(ret, "corosync", CMAN_FINE, NULL, "does not run: this node has not joined");
		return false;
	}
	if (r == -EACCES)
		cman_check_add(ret, "corosync", CMAN_UNSURE, "run this as root", "runs, and talks to root only");
	else if (r < 0)
		cman_check_add(ret, "corosync", CMAN_DOUBT, "wait, or look at its log: tail /var/log/cluster/corosync.log", "runs but does not answer (%s)", strerror(-r));
	else if (clu_running_pacemaker())
		cman_check_add(ret, "corosync", CMAN_FAULT, CLU_PACEMAKER_ADVICE, "runs for Pacemaker, which manages this node");
	else if (!*info->digest)
		cman_check_add(ret, "corosync", CMAN_FAULT,
			       "systemctl disable --now corosync; hawser.target starts its own",
			       "runs, but was not started by cman_tool: it knows nothing of cluster.conf");
	else
		cman_check_add(ret, "corosync", CMAN_FINE, NULL, "runs: this node has joined, with %u members in sight",
			       info->n_members);
	if (r >= 0 && cman_info_wants_cmand(info) && !clu_running("cmand"))
		cman_check_add(ret, "cmand", CMAN_DOUBT, "start it: cmand", "cmand does not run on this node: no change of "
			       "cluster.conf reaches the corosync of any node");
	return true;
}

/* The other checks judge the version in force, and an administrator who has edited the file takes them to judge the edit. */
static void check_file_in_force(const struct clu_conf *in_force, struct cman_findings *ret)
{
	const char *path = clu_path(CLU_PATH_CONF);
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *file = NULL;
	size_t len, file_len;
	const void *bytes = clu_conf_bytes(in_force, &len), *file_bytes;

	if (clu_conf_load(path, &file, &errs) < 0) {
		add_lines(ret, "config", CMAN_DOUBT, clu_buf_text(&errs));
		clu_buf_free(&errs);
		return;
	}
	file_bytes = clu_conf_bytes(file, &file_len);
	if (file_len != len || memcmp(file_bytes, bytes, len) != 0) {
		cman_check_add(ret, "config", CMAN_DOUBT, NULL, "%s differs from the version in force, and has no effect", path);
		if (clu_conf_version(file) < clu_conf_version(in_force))
			cman_check_remedy(ret, "it is older: to go back to an earlier version, use ccs_tool rollback");
		else
			cman_check_remedy(ret, "ccs_tool diff %s shows the edit; ccs_tool update sends it, with a higher config_version",
				path);
	}
	clu_conf_unref(file);
	clu_buf_free(&errs);
}

static json_t *finding_json(const struct cman_finding *x, const char *verdict)
{
	json_t *f = clu_finding_json(&(struct clu_finding){ x->part, x->verdict >= CMAN_DOUBT ? verdict : "notice",
		.cause = clu_buf_text(&x->text), .remedy = clu_buf_text(&x->remedy) });

	for (const char *const *key = ABOUT("kind", "about", "actions"); x->origin && *key; key++)
		json_object_set(f, *key, json_object_get(x->origin, *key));
	/* COMPAT: the members of release 1.0.0. */
	json_object_update_new(f,
		json_pack("{s:s, s:s, s:o}", "part", x->part, "verdict", verdict, "text", clu_json_text(clu_buf_text(&x->text))));
	return f;
}

int cman_check_report(const struct cman_findings *f, bool json, struct clu_buf *ret)
{
	static const char *const words[] = { "ok", "unknown", "warning", "fault" };
	unsigned count[4] = { 0 };
	json_t *list = json_array(), *root;
	char *text;

	for (unsigned i = 0; i < f->n; i++) {
		const struct cman_finding *x = &f->f[i];

		count[x->verdict]++;
		json_array_append_new(list, finding_json(x, words[x->verdict]));
		if (json)
			continue;
		clu_buf_printf(ret, "%-8s %-9s %s\n", words[x->verdict], x->part, clu_buf_text(&x->text));
		if (x->remedy.len)
			clu_buf_printf(ret, "%-18s -> %s\n", "", clu_buf_text(&x->remedy));
	}
	if (f->lacks_memory) {
		fputs("cman_tool: the report is incomplete: out of memory; free some, and repeat the check\n", stderr);
		count[CMAN_FAULT]++;
	}
	root = json_pack("{s:i, s:i, s:i, s:o}", "faults", (int)count[CMAN_FAULT], "warnings", (int)count[CMAN_DOUBT], "unknown",
			 (int)count[CMAN_UNSURE], "findings", list);
	text = json ? json_dumps(root, JSON_INDENT(2)) : NULL;
	if (text)
		clu_buf_printf(ret, "%s\n", text);
	else if (count[CMAN_FAULT] || count[CMAN_DOUBT])
		clu_buf_printf(ret, "%u fault%s, %u warning%s.\n", count[CMAN_FAULT], count[CMAN_FAULT] == 1 ? "" : "s",
			       count[CMAN_DOUBT], count[CMAN_DOUBT] == 1 ? "" : "s");
	else
		clu_buf_str(ret, "Nothing wrong was found.\n");
	free(text);
	json_decref(root);
	return count[CMAN_FAULT] ? EXIT_FAULT : count[CMAN_DOUBT] ? EXIT_DOUBT : EXIT_FINE;
}

int cman_check(const char *name, const struct cman_overrides *over, bool json)
{
	static struct cman_plan plan;
	struct cman_findings found = { 0 };
	struct clu_buf out = CLU_BUF_INIT, lines = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	bool running;
	int code;

	cman_check_versions(&found);
	running = check_running(&found);
	cman_check_clock(clu_path(CLU_PATH_CONF), &found);
	cman_check_setup(&found);
	cman_check_selinux(&found);
	if (!cman_check_document(name, over, &conf, &plan, &found)) {
		/* A reader gets the version in force without its passwords. */
		if (running && !geteuid())
			check_file_in_force(conf, &found);
		cman_check_names(&plan, &found);
		cman_check_corosync(conf, name, over, &found);
		cman_check_ports(&plan, running, &found);
		cman_check_firewall(conf, &plan, &found);
		cman_check_peers(&plan, &found);
		if (running && cman_unfinished(conf, true, &lines))
			add_lines(&found, "links", CMAN_FAULT, clu_buf_text(&lines));
		cman_check_conf(conf, NULL, &found);
		cman_check_agents(conf, &found);
		cman_check_watchdog(conf, &found);
		cman_check_fence(&plan, &found);
		if (running)
			cman_check_cluster(conf, plan.nodes[plan.own].name, &found);
	}
	clu_buf_free(&lines);
	code = cman_check_report(&found, json, &out);
	cman_findings_free(&found);
	fputs(clu_buf_text(&out), stdout);
	clu_buf_free(&out);
	clu_conf_unref(conf);
	return code;
}
