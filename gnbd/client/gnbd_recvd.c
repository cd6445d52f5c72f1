/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gnbd_recvd: one for each imported device. Started by gnbd_import with the import's state on standard input, as lines
 * NAME=VALUE (gnbd_state.h). The shell's keeper starts it again when it is killed: the device outlives it.
 */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <qb/qbloop.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_random.h"
#include "clu_shell.h"
#include "recv.h"

/* Static: a job's thread may still use it when the process ends. */
static struct recv_device device;
static struct clu_buf unprotected;
static bool *adopt; /* the device is there already; shared with the receivers that the keeper starts later */
static bool made, running;

static void said(void *shell, const struct clu_device *d)
{
	clu_shell_device_said(shell, d);
}

static int on_event(int32_t fd, int32_t revents, void *data)
{
	recv_device_poll(data);
	return 0;
}

static void *device_open(struct clu_shell *s, void *loop, void *opt_ctx, const char **why)
{
	device.said = said;
	device.ctx = s;
	running = qb_loop_poll_add(loop, QB_LOOP_HIGH, device.event, POLLIN, &device, on_event) == 0;
	return running ? &device : NULL;
}

static void device_act(void *d, uint32_t what, uint64_t id, const void *data, size_t len)
{
	recv_device_act(d, what, data);
}

static void device_close(void *d)
{
	recv_pumps_end(&((struct recv_device *)d)->pumps);
}

static void core_free(void *core)
{
	if (made && !running) /* the start has failed: gnbd_import reports that nothing was imported */
		recv_device_act(&device, RECV_ASK_REMOVE, NULL);
	recv_core_free(core);
}

static void *core_new(void *opt_ctx, const char **why)
{
	static struct clu_buf reason;
	const bool again = *adopt;
	struct recv_record record;
	struct gnbd_state now;
	void *core;

	(void)prctl(PR_SET_NAME, "gnbd_recvd");
	gnbd_lock_memory(false, &unprotected);
	if (unprotected.len)
		clu_log(CLU_WARNING, "the receiver of %s lacks protection%s", device.s.name, clu_buf_text(&unprotected));
	if (again && (gnbd_state_read(device.s.name, &now) < 0 || strcmp(now.import, device.s.import))) {
		*why = "the import was removed meanwhile";
		return NULL;
	}
	if (again)
		device.s = now;
	if (recv_device_start(&device, again, &record, &reason) < 0) {
		*why = clu_buf_text(&reason);
		return NULL;
	}
	*adopt = true;
	made = !again;
	core = recv_core_new(device.s.name, &record, made);
	if (!core)
		core_free(NULL);
	return core;
}

static int set_adopt(void *ctx, const char *value)
{
	*adopt = true;
	return 0;
}

static int read_state(struct gnbd_state *s)
{
	char text[4096];
	size_t n = fread(text, 1, sizeof(text) - 1, stdin);

	text[n] = '\0';
	if (gnbd_state_parse(text, s) < 0)
		return -EINVAL;
	if (!*s->import)
		snprintf(s->import, sizeof(s->import), "%016jx%016jx", (uintmax_t)clu_random(), (uintmax_t)clu_random());
	return 0;
}

int main(int argc, char **argv)
{
	static const struct clu_device_ops device_ops = { device_open, device_act, device_close };
	static const struct clu_daemon_opt opts[] = { { "adopt", 0, NULL, "take over a device whose receiver has died", set_adopt } };
	static char name[GNBD_DAEMON_MAX];
	static struct clu_core_ops ops;
	static const struct clu_daemon daemon_desc = {
		.ops = &ops,
		.summary = "keeps one imported device alive; started by gnbd_import",
		.want = CLU_WANT_KEEPER,
		.opts = opts,
		.n_opts = sizeof(opts) / sizeof(opts[0]),
		.core_new = core_new,
		.core_free = core_free,
		.device = &device_ops,
	};

	if ((argc > 1 && strcmp(argv[1], "--adopt")) || read_state(&device.s) < 0) {
		fprintf(stderr, "gnbd_recvd is started by gnbd_import\n");
		return 1;
	}
	adopt = mmap(NULL, sizeof(*adopt), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (adopt == MAP_FAILED) {
		fprintf(stderr, "gnbd_recvd: out of memory; free memory on this node\n");
		return 1;
	}
	/* What the caller has open would stay in use for as long as this import. */
	closefrom(STDERR_FILENO + 1);
	gnbd_state_daemon(&device.s, name);
	ops = recv_ops;
	ops.name = name;
	recv_process_detach(&unprotected);
	return clu_shell_main(&daemon_desc, argc, argv);
}
