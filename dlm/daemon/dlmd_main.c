/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dlmd: the lock manager's core on the shell. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_path.h"
#include "clu_shell.h"
#include "dlm_core.h"
#include "dlmd_config.h"
#include "dlmd_links.h"
#include "dlmd_local.h"

static struct dlm_options options;
static unsigned port;
static bool no_links;

struct device {
	struct clu_shell *shell;
	struct dlmd_local *local;
	struct dlmd_links *links; /* NULL: messages take the way through the group */
};

static void device_close(void *device)
{
	struct device *d = device;

	dlmd_links_free(d->links);
	dlmd_local_free(d->local);
	free(d);
}

static void *device_open(struct clu_shell *s, void *loop, void *opt_ctx, const char **why)
{
	struct device *d = calloc(1, sizeof(*d));

	*why = "out of memory";
	if (!d)
		return NULL;
	d->shell = s;
	d->local = dlmd_local_new(s, loop, why);
	if (!d->local) {
		device_close(d);
		return NULL;
	}
	dlmd_config_clear();
	*why = "it was told so";
	d->links = no_links ? NULL : dlmd_links_new(s, loop, port, why);
	if (!d->links)
		clu_log(CLU_NOTICE,
			"no connections to other nodes (%s): locks of other nodes take the slower way through the group",
			*why);
	return d;
}

/* In a folder that is empty after a start of the machine. */
static const char *mark_path(void)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/dlmd.spaces", clu_path(CLU_PATH_RUN));
	return path;
}

static void set_mark(struct device *d)
{
	int fd = open(mark_path(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);

	if (fd >= 0) {
		close(fd);
		clu_shell_arm(d->shell);
		return;
	}
	clu_log(CLU_ERR,
		"programs get no lock space: %s cannot be written (%s), and without it a restarted dlmd would not know of "
		"their locks; make the folder writable, or free space there",
		mark_path(), strerror(errno));
	clu_shell_device_said(d->shell, &(struct clu_device){ .what = DLM_SAID_NOT_RECORDED });
}

static void clear_mark(void)
{
	if (unlink(mark_path()) < 0 && errno != ENOENT)
		clu_log(CLU_WARNING, "%s cannot be removed (%s): remove it before dlmd starts again", mark_path(),
			strerror(errno));
}

/* fenced reads the size. To set it takes no space. */
static void mark_idle(bool idle)
{
	if (truncate(mark_path(), idle) < 0)
		clu_log(CLU_ERR, "%s cannot be changed (%s), so fenced does not know whether programs hold locks; restart dlmd",
			mark_path(), strerror(errno));
}

static void device_act(void *device, uint32_t what, uint64_t id, const void *data, size_t len)
{
	struct device *d = device;

	switch ((enum dlm_ask)what) {
	case DLM_ASK_ANSWER:
		dlmd_local_answer(d->local, id, data, len);
		break;
	case DLM_ASK_CALLBACKS:
		dlmd_local_callbacks(d->local, id, data, len);
		break;
	case DLM_ASK_USED:
		if (id)
			set_mark(d);
		else
			clear_mark();
		break;
	case DLM_ASK_IDLE:
		mark_idle(id != 0);
		break;
	case DLM_ASK_PEER:
		if (d->links)
			dlmd_links_send(d->links, (uint32_t)id, data, len);
		break;
	case DLM_ASK_PEERS:
		if (d->links)
			dlmd_links_peers(d->links, data, (unsigned)(len / sizeof(uint32_t)));
		break;
	case DLM_ASK_CLUSTER:
		dlmd_config_cluster((uint32_t)id, data, len);
		break;
	case DLM_ASK_MEMBERS:
		dlmd_config_members((unsigned)id, data, len);
		clu_shell_changed(d->shell);
		break;
	}
}

static const struct clu_device_ops device_ops = { device_open, device_act, device_close };

static int set_port(void *ctx, const char *value)
{
	char *end;
	unsigned long v = strtoul(value, &end, 10);

	if (end == value || *end || !v || v > 65535)
		return -EINVAL;
	port = (unsigned)v;
	return 0;
}

static int set_no_links(void *ctx, const char *value)
{
	no_links = true;
	return 0;
}

static const struct clu_daemon_opt opts[] = {
	{ "port", 'p', "PORT", "TCP port for the other nodes' lock managers, the same on all nodes (21065)", set_port },
	{ "no-links", 'n', NULL, "no connections between nodes: all messages take the way through corosync", set_no_links },
};

static void *core_new(void *opt_ctx, const char **why)
{
	static char text[PATH_MAX + 256];
	struct dlm *d;

	if (access(mark_path(), F_OK) == 0) {
		snprintf(text, sizeof(text),
			"an earlier dlmd died here while this node was in a lock space, and its programs may still rely "
			"on their locks. Restart the machine; or end these programs, and then remove %s",
			mark_path());
		*why = text;
		return NULL;
	}
	d = dlm_new(&options);
	if (!d)
		*why = "out of memory";
	return d;
}

static void core_free(void *core)
{
	dlm_free(core);
}

int main(int argc, char **argv)
{
	static const struct clu_daemon daemon_desc = {
		.ops = &dlm_ops,
		.summary = "distributed lock manager: locks for programs on all nodes of the cluster",
		.want = CLU_WANT_GROUP | CLU_WANT_QUORUM | CLU_WANT_CONFIG | CLU_WANT_FENCED | CLU_WANT_RESET |
			CLU_WANT_WATCHDOG | CLU_WANT_ARM_LATER | CLU_WANT_NOTICES,
		.opts = opts,
		.n_opts = sizeof(opts) / sizeof(opts[0]),
		.core_new = core_new,
		.core_free = core_free,
		.device = &device_ops,
	};

	return clu_shell_main(&daemon_desc, argc, argv);
}
