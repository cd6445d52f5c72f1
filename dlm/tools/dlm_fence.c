/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dlm_fence: the fence agent of the kernel lock manager's dlm_controld. fenced does the fencing; this program waits for it. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <time.h>

#include "clu_clock.h"
#include "clu_stdout.h"
#include "dlm_fence_judge.h"
#include "fenced_ask.h"

#define LIMIT_S 300 /* dlm_controld then runs its agent again */
#define CALL_MS 30000
#define MAX_LINES 64

static const char usage[] = "Usage: dlm_fence <ARGUMENTS\n\n"
			    "Ends with 0 when fenced has fenced a node. For /etc/dlm/dlm.conf: fence_all " HAWSER_SBIN_DIR "/dlm_fence\n\n"
			    "Arguments, one a line on standard input:\n"
			    "  node=ID             the node that has failed\n"
			    "  fail_time=SECONDS   when, since the epoch\n";

static bool number(const char *text, uint32_t *ret)
{
	char *end;
	unsigned long long n = strtoull(text, &end, 10);

	*ret = (uint32_t)n;
	return end != text && !*end && n <= UINT32_MAX;
}

static bool read_arguments(struct dlm_failure *f)
{
	bool good = true;
	char line[256];

	for (unsigned i = 0; good && i < MAX_LINES && fgets(line, sizeof(line), stdin); i++) {
		line[strcspn(line, "\r\n")] = '\0';
		if (!strncmp(line, "node=", 5))
			good = number(line + 5, &f->nodeid);
		else if (!strncmp(line, "fail_time=", 10))
			good = number(line + 10, &f->time_s);
		else
			good = !*line; /* above all, action=on must fence nobody */
	}
	return good && f->nodeid;
}

static time_t now_s(void)
{
	return (time_t)(clu_clock_ms(CLOCK_MONOTONIC) / 1000);
}

static int follow(struct clu_client *c, struct dlm_failure *f, struct clu_buf *why)
{
	for (time_t end = now_s() + LIMIT_S; now_s() < end;) {
		struct clu_buf change = CLU_BUF_INIT;
		enum dlm_fence_step step;
		Hawser__FencedNews *news;
		int r = fenced_ask_on(c, "info", NULL, 0, CALL_MS, &news, why);

		if (r < 0)
			return r;
		step = dlm_fence_judge(f, news);
		hawser__fenced_news__free_unpacked(news, NULL);
		if (step == DLM_FENCE_DONE)
			return 0;
		if (step == DLM_FENCE_ASK)
			r = fenced_ask_on(c, "victim", NULL, f->nodeid, CALL_MS, NULL, why);
		else
			(void)clu_client_next(c, CALL_MS, &change); /* the next request reports a lost connection */
		clu_buf_free(&change);
		if (r < 0)
			return r;
	}
	clu_buf_printf(why, "fenced has not succeeded within %d s; fence_tool ls shows what it waits for", LIMIT_S);
	return -ETIMEDOUT;
}

int main(int argc, char **argv)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct dlm_failure f = { 0 };
	struct clu_client *c = NULL;
	int r;

	clu_stdout_watch("dlm_fence");
	if (argc == 2 && (!strcmp(argv[1], "-h") || !strcmp(argv[1], "--help")))
		return fputs(usage, stdout) < 0;
	/* dlm_controld throws an agent's output away. */
	openlog("dlm_fence", LOG_PERROR, LOG_LOCAL4);
	if (argc > 1 || !read_arguments(&f)) {
		syslog(LOG_ERR, "expected node=ID and fail_time=SECONDS on standard input, and nothing else; see man 8 dlm_fence");
		return 2;
	}
	r = clu_client_connect("fenced", CALL_MS, 0, &c);
	if (r == 0)
		r = clu_client_subscribe(c, CALL_MS);
	if (r == 0)
		r = follow(c, &f, &why);
	else
		clu_client_explain("fenced", r, &why);
	if (r < 0)
		syslog(LOG_ERR, "node %u is not known to be fenced: %s", f.nodeid, clu_buf_text(&why));
	clu_client_close(c);
	clu_buf_free(&why);
	return r < 0;
}
