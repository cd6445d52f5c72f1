/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fenced: the fence domain's core on the shell. */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_metadata.h"
#include "clu_path.h"
#include "clu_shell.h"
#include "clu_store.h"
#include "fenced_boot.h"
#include "fenced_core.h"
#include "fenced_evidence.h"
#include "fenced_holdings.h"
#include "fenced_program.h"
#include "fenced_watch.h"
#include "fenced_watchdog.h"

#define MAX_DELAY_S 86400
#define LOANS_BYTES 4096

static struct fdom_options options = {
	.post_join_delay_s = FDOM_UNSET,
	.post_fail_delay_s = FDOM_UNSET,
};

/* Only our own program: another agent of the same name might act without waiting. */
static bool can_prepare(const char *path)
{
	const char *own = clu_path(CLU_PATH_LIBEXEC);

	return !strncmp(path, own, strlen(own)) && !strcmp(path + strlen(own), "/fence/fence_ipmilan");
}

static int set_delay(const char *value, int64_t *ret)
{
	char *end;
	long v;

	errno = 0;
	v = strtol(value, &end, 10);
	if (errno || end == value || *end || v < -1 || v > MAX_DELAY_S)
		return -EINVAL;
	*ret = v;
	return 0;
}

static int set_post_join(void *ctx, const char *value)
{
	return set_delay(value, &options.post_join_delay_s);
}

static int set_post_fail(void *ctx, const char *value)
{
	return set_delay(value, &options.post_fail_delay_s);
}

static int set_clean_start(void *ctx, const char *value)
{
	options.clean_start = true;
	return 0;
}

static int set_skip_undefined(void *ctx, const char *value)
{
	options.skip_undefined = true;
	return 0;
}

static const struct clu_daemon_opt opts[] = {
	{ "clean-start", 'c', NULL, "no startup fencing of nodes that are missing when the domain is created",
		set_clean_start },
	{ "skip-undefined", 's', NULL, "no startup fencing of nodes without a fence method", set_skip_undefined },
	{ "post-join-delay", 'j', "SECONDS",
		"wait for a missing node after another has joined (6; -1 = for ever)", set_post_join },
	{ "post-fail-delay", 'F', "SECONDS", "wait before a failed node is fenced (0; -1 = for ever)",
		set_post_fail },
};

static void read_evidence(struct fdom *d)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = clu_path_mkdirs(clu_path(CLU_PATH_STATE), 0);

	r = r < 0 ? r : clu_store_read(options.evidence_file, FDOM_EVIDENCE_BYTES, &text);
	if (r != -ENOENT && (r < 0 || !fdom_remember(d, clu_buf_text(&text))))
		clu_log(CLU_WARNING, "%s is not used: %s; fence_check writes it anew while all nodes run", options.evidence_file,
			r < 0 ? strerror(-r) : "it is damaged");
	clu_buf_free(&text);
}

/* Without this record the node could count a borrower as reset while that one runs. */
static bool read_loans(struct fdom *d, const char **why)
{
	static char error[PATH_MAX + 200];
	struct clu_buf text = CLU_BUF_INIT;
	int r = clu_store_read(options.loan_file, LOANS_BYTES, &text);
	bool ok = r == -ENOENT || (r >= 0 && fdom_remember_loans(d, clu_buf_text(&text)));

	clu_buf_free(&text);
	if (ok)
		return true;
	snprintf(error, sizeof(error), "%s cannot be used: %s; remove it while this node reaches all nodes that run",
		options.loan_file, r < 0 ? strerror(-r) : "it is damaged");
	*why = error;
	return false;
}

static void *core_new(void *opt_ctx, const char **why)
{
	static char evidence_file[PATH_MAX], loan_file[PATH_MAX], record_file[PATH_MAX], ping_program[PATH_MAX];
	struct fdom *d;

	snprintf(evidence_file, sizeof(evidence_file), "%s/" FDOM_EVIDENCE_FILE, clu_path(CLU_PATH_STATE));
	snprintf(loan_file, sizeof(loan_file), "%s/fenced.loans", clu_path(CLU_PATH_STATE));
	snprintf(ping_program, sizeof(ping_program), "%s/fenced_ping", clu_path(CLU_PATH_LIBEXEC));
	snprintf(record_file, sizeof(record_file), "%s/" FDOM_RECORD_FILE, clu_path(CLU_PATH_STATE));
	options.record_file = record_file;
	options.evidence_file = evidence_file;
	options.loan_file = loan_file;
	options.marks_membership = true;
	options.ping_program = ping_program;
	options.reset_file = fenced_watchdog_reset_file();
	options.boot = fenced_boot();
	options.services_left = fenced_count_services();
	options.abandoned = fenced_abandoned();
	options.holdings = fenced_holdings;
	options.find_agent = fenced_program_find;
	options.can_prepare = can_prepare;
	options.has_metadata = clu_program_has_metadata;
	options.storage_busy = fenced_storage_busy;
	d = fdom_new(&options);
	if (!d) {
		*why = "out of memory";
		return NULL;
	}
	read_evidence(d);
	return read_loans(d, why) ? d : fdom_free(d);
}

static void core_free(void *core)
{
	fdom_free(core);
}

/*
 * -f has two meanings: SECONDS of post_fail_delay since RHEL 4, and the
 * foreground in all daemons of the suite. A number behind it decides.
 */
static void old_post_fail_delay(int argc, char **argv)
{
	int64_t v;

	for (int i = 1; i < argc; i++) {
		if (strncmp(argv[i], "-f", 2) != 0)
			continue;
		if (argv[i][2] ? set_delay(argv[i] + 2, &v) == 0 : i + 1 < argc && set_delay(argv[i + 1], &v) == 0)
			argv[i][1] = 'F';
	}
}

int main(int argc, char **argv)
{
	static const struct clu_daemon daemon_desc = {
		.ops = &fdom_ops,
		.summary = "cuts off failed cluster nodes, and says when that is certain",
		.want = CLU_WANT_GROUP | CLU_WANT_QUORUM | CLU_WANT_CONFIG | CLU_WANT_RESET,
		.opts = opts,
		.n_opts = sizeof(opts) / sizeof(opts[0]),
		.core_new = core_new,
		.core_free = core_free,
		.device = &fenced_watch_ops,
	};

	old_post_fail_delay(argc, argv);
	return clu_shell_main(&daemon_desc, argc, argv);
}
