/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser-alertd: see alertd_core.h and hawser-alertd(8). */
#include "config.h"

#include "alertd_core.h"
#include "clu_shell.h"

static void *core_new(void *opt_ctx, const char **why)
{
	static const char *const collector[] = { HAWSER_LIBEXEC_DIR "/hawser-alert-collect", NULL };

	*why = "out of memory";
	return alertd_core_new(collector);
}

int main(int argc, char **argv)
{
	static const struct clu_daemon d = {
		.ops = &alertd_core_ops,
		.summary = "sends the cluster's problems by mail or webhook",
		.want = CLU_WANT_GROUP | CLU_WANT_CONFIG,
		.max_request = ALERTD_MAX_REPORT,
		.core_new = core_new,
		.core_free = alertd_core_free,
	};

	return clu_shell_main(&d, argc, argv);
}
