/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_takeover.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_child.h"
#include "clu_log.h"
#include "clu_path.h"
#include "clu_store.h"

/* NULL: run starts no router. */
static const char *router_name(const struct clu_run *run)
{
	static const char key[] = "OCF_RESKEY_name=";
	char agent[PATH_MAX];

	snprintf(agent, sizeof(agent), "%s/resource/lvs", clu_path(CLU_PATH_LIBEXEC));
	if (strcmp(run->argv[0], agent) != 0 || !run->argv[1] || strcmp(run->argv[1], "start") != 0)
		return NULL;
	for (const char *const *e = run->env; e && *e; e++)
		if (!strncmp(*e, key, strlen(key)) && !strchr(*e, '/'))
			return *e + strlen(key);
	return NULL;
}

static const char *run_file(const char *name, const char *suffix, char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/lvsd-%s.%s", clu_path(CLU_PATH_RUN), name, suffix);
	return ret;
}

static int write_request(const char *path, const char *const *env)
{
	struct clu_buf request = CLU_BUF_INIT;
	int r;

	for (; *env; env++)
		clu_buf_append(&request, *env, strlen(*env) + 1);
	r = request.error ? request.error : clu_store_write(path, request.data, request.len, 0600);
	clu_buf_free(&request);
	return r;
}

void rg_takeover_request(const struct clu_run *run)
{
	const char *name = router_name(run);
	char path[PATH_MAX];
	int fifo, r;

	/* A state file means that a router runs here, or has left its table for lvsd to adopt. */
	if (!name || access(run_file(name, "state", path), F_OK) == 0)
		return;
	fifo = open(run_file(name, "wake", path), O_WRONLY | O_NONBLOCK | O_CLOEXEC);
	if (fifo < 0)
		return; /* no standby runs */
	r = write_request(run_file(name, "request", path), run->env);
	if (r == 0 && write(fifo, "\n", 1) < 0)
		r = -errno;
	close(fifo);
	if (r < 0)
		clu_log(CLU_WARNING, "lvs:%s: the standby cannot be woken (%s), so the router starts without it", name, strerror(-r));
}
