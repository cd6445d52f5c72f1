/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel's driver has one socket and no timeout of its own. So it lets a request wait for ever, and sends it again when it
 * finds the socket replaced. Whether requests wait or fail is then the core's decision.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "clu_log.h"
#include "recv.h"

#define DEAD_WAIT_MS 2000u
#define JOIN_MS 3000u
#define JOIN_PAUSE_MS 250

static void say(struct recv_device *d, enum recv_said what, int32_t result, const void *data, size_t len)
{
	d->said(d->ctx, &(struct clu_device){ .what = what, .result = result, .data = data, .len = len });
}

static void wake(void *ctx)
{
	(void)eventfd_write(((struct recv_device *)ctx)->event, 1);
}

/* ---- the record, in the import's state file ---- */

static void load(const struct gnbd_state *s, struct recv_record *ret)
{
	struct recv_origin *o = &ret->origin;

	*ret = (struct recv_record){ .timeout_s = s->timeout, .login_ms = s->login_ms, .writes_pending = s->writes_pending };
	for (enum recv_state state = 0; state < RECV_NSTATES; state++)
		if (!strcmp(s->state, recv_state_name(state)))
			ret->state = state;
	memcpy(o->server, s->node, sizeof(o->server));
	memcpy(o->disk.uid, s->uid, sizeof(o->disk.uid));
	memcpy(o->disk.disk_id, s->disk_id, sizeof(o->disk.disk_id));
	memcpy(o->disk.attachment, s->attachment, sizeof(o->disk.attachment));
	memcpy(o->disk.volume, s->volume, sizeof(o->disk.volume));
	memcpy(o->disk.boot, s->server_boot, sizeof(o->disk.boot));
	memcpy(o->disk.mirror, s->mirror, sizeof(o->disk.mirror));
	o->disk.lineage = s->lineage;
	o->disk.epoch = s->epoch;
	o->disk.file_record = s->file_record;
	o->disk.file_changes = s->file_changes;
	o->size = s->bytes ? s->bytes : s->sectors * 512;
	o->fenced_us = s->fenced_us;
	o->since_us = s->since_us;
}

static void set_queue(const struct recv_device *d, const char *name, uint32_t value)
{
	char path[64], text[16];
	int fd, len = snprintf(text, sizeof(text), "%u\n", value);

	snprintf(path, sizeof(path), "/sys/block/nbd%u/queue/%s", d->s.index, name);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 || write(fd, text, (size_t)len) < 0)
		clu_log(CLU_WARNING, "%s cannot be set (%s); the device works, but is slower", path, strerror(errno));
	if (fd >= 0)
		close(fd);
}

static int save(struct recv_device *d, const struct recv_record *record)
{
	const struct recv_origin *o = &record->origin;
	struct gnbd_state *s = &d->s;

	if (s->timeout != record->timeout_s)
		set_queue(d, "io_timeout", recv_resend_s(record->timeout_s) * 1000);
	snprintf(s->state, sizeof(s->state), "%s", recv_state_name(record->state));
	s->timeout = record->timeout_s;
	s->login_ms = record->login_ms;
	s->writes_pending = record->writes_pending;
	if (*o->server)
		memcpy(s->node, o->server, sizeof(s->node));
	if (*o->disk.uid)
		memcpy(s->uid, o->disk.uid, sizeof(s->uid));
	memcpy(s->disk_id, o->disk.disk_id, sizeof(s->disk_id));
	memcpy(s->attachment, o->disk.attachment, sizeof(s->attachment));
	memcpy(s->volume, o->disk.volume, sizeof(s->volume));
	memcpy(s->server_boot, o->disk.boot, sizeof(s->server_boot));
	memcpy(s->mirror, o->disk.mirror, sizeof(s->mirror));
	s->lineage = o->disk.lineage;
	s->epoch = o->disk.epoch;
	s->file_record = o->disk.file_record;
	s->file_changes = o->disk.file_changes;
	s->bytes = o->size;
	s->sectors = o->size / 512;
	s->fenced_us = o->fenced_us;
	s->since_us = o->since_us;
	return gnbd_state_write(s);
}

/* ---- the kernel's socket ---- */

static void end_pumps(struct recv_device *d)
{
	if (recv_pumps_end(&d->pumps))
		say(d, RECV_SAID_UNANSWERED, 0, NULL, 0);
}

/*
 * Pumps for the attempt's connections, or one that refuses; their socket goes to the kernel. Should the kernel drop it, the
 * pumps end at once.
 */
static int attach(struct recv_device *d, bool refuse, bool first)
{
	struct recv_attempt *a = &d->attempt;
	char backend[GNBD_BACKEND_MAX];
	struct nbd_kernel_device k = { .index = d->s.index, .backend = backend, .dead_s = GNBD_FOREVER_S };
	int r = 0;

	recv_pumps_end(&d->pumps);
	if (!refuse) {
		/* A server without an epoch cannot tell whether its cache has survived, so nothing may be at risk in it. */
		d->pumps.track = a->offer.origin.disk.epoch;
		d->pumps.write_through = !d->pumps.track && (a->session.flags & NBD_SEND_FUA);
	}
	for (unsigned i = 0; i < (refuse ? 1 : a->n) && r >= 0; i++)
		r = recv_pump_add(&d->pumps, refuse ? NULL : &a->remotes[i]);
	if (!d->pumps.n)
		return r;
	k.socket = &d->pumps.given;
	gnbd_state_backend(&d->s, backend);
	r = r < 0 ? r : recv_pumps_start(&d->pumps);
	if (!r && first) {
		k.index = NBD_KERNEL_ANY;
		k.size = a->session.size;
		k.flags = a->session.flags;
		k.block = a->session.min_block > 512 ? a->session.min_block : 512;
		r = nbd_kernel_connect(d->kernel, &k);
		d->s.index = k.index;
	} else if (!r) {
		/* A new socket only takes the place of one that the kernel has called dead. We have ended ours, so it will. */
		nbd_kernel_await_dead_link(d->kernel, d->s.index, d->kernel_has_socket ? DEAD_WAIT_MS : 0);
		r = nbd_kernel_change(d->kernel, &k);
		/* Not in the same call: for a new size the kernel may wait for its requests, and those need the socket. */
		k = (struct nbd_kernel_device){ .index = d->s.index, .backend = backend, .size = d->s.bytes };
		if (!r && nbd_kernel_change(d->kernel, &k) < 0)
			clu_log(CLU_ERR, "%s: the kernel does not take its size; if it has grown, import it again", d->s.name);
	}
	close(d->pumps.given);
	d->kernel_has_socket = !r;
	if (r < 0)
		recv_pumps_end(&d->pumps);
	return r;
}

/* The kernel ends the device at its last close. If nobody uses it, this is that close. */
static void *open_and_close(void *data)
{
	char path[32];
	int fd;

	snprintf(path, sizeof(path), "/dev/nbd%u", ((struct recv_device *)data)->s.index);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd >= 0)
		close(fd);
	return NULL;
}

static void end_on_close(struct recv_device *d)
{
	char backend[GNBD_BACKEND_MAX];
	const struct nbd_kernel_device k = { .index = d->s.index, .backend = backend, .end_on_close = true };
	int r;

	gnbd_state_backend(&d->s, backend);
	r = nbd_kernel_change(d->kernel, &k);
	if (!r)
		r = gnbd_thread_start(open_and_close, d, NULL);
	if (r < 0)
		clu_log(CLU_ERR, "%s stays imported (%s); remove it with 'gnbd_import -r'", d->s.name, strerror(-r));
}

static bool gone(struct recv_device *d)
{
	return atomic_load(&d->pumps.disconnected) || (d->named && !gnbd_state_has_device(&d->s));
}

static void remove_device(struct recv_device *d)
{
	const bool ours = !gone(d); /* else its number may be another import's by now */

	/* A request that is being sent holds up the kernel's disconnect. */
	recv_pumps_end(&d->pumps);
	if (ours)
		(void)nbd_kernel_disconnect(d->kernel, d->s.index);
	gnbd_state_remove(&d->s);
}

/* ---- jobs that wait for the network ---- */

static void *run_job(void *data)
{
	struct recv_device *d = data;

	if (d->job == RECV_ASK_CONNECT)
		recv_connect(&d->attempt);
	else if (d->job == RECV_ASK_SURVEY)
		recv_survey(&d->attempt);
	else if (d->job == RECV_ASK_FENCE)
		recv_fence_server(&d->attempt);
	else
		recv_probe(&d->attempt);
	atomic_store(&d->job_done, true);
	wake(d);
	return NULL;
}

static void start_job(struct recv_device *d, enum recv_ask job, const void *deadline_ms)
{
	recv_attempt_clear(&d->attempt);
	d->job = job;
	d->attempt.s = d->s;
	/* cppcheck-suppress ctunullpointer ; only actions that start no job have no data */
	memcpy(&d->attempt.deadline_ms, deadline_ms, sizeof(d->attempt.deadline_ms));
	if (gnbd_thread_start(run_job, d, NULL) < 0)
		(void)run_job(d);
}

void recv_device_poll(struct recv_device *d)
{
	const struct recv_attempt *a = &d->attempt;
	eventfd_t n;

	(void)eventfd_read(d->event, &n);
	if (atomic_load(&d->pumps.over)) {
		end_pumps(d);
		say(d, gone(d) ? RECV_SAID_GONE : RECV_SAID_DETACHED, 0, NULL, 0);
	}
	if (!atomic_exchange(&d->job_done, false))
		return;
	if (d->job == RECV_ASK_CONNECT && *a->offer.origin.server)
		say(d, RECV_SAID_LOGGED_IN, 0, a->offer.origin.server, sizeof(a->offer.origin.server));
	if (d->job == RECV_ASK_SURVEY)
		say(d, RECV_SAID_SURVEYED, 0, &a->survey, sizeof(a->survey));
	else if (d->job == RECV_ASK_FENCE)
		say(d, RECV_SAID_FENCE_ASKED, a->error, clu_buf_text(&a->why), a->why.len + 1);
	else if (d->job == RECV_ASK_PROBE)
		say(d, RECV_SAID_PROBED, a->alive, a->offer.origin.server, sizeof(a->offer.origin.server));
	else if (a->error)
		say(d, RECV_SAID_NO_OFFER, a->alive, clu_buf_text(&a->why), a->why.len + 1);
	else
		say(d, RECV_SAID_OFFER, recv_pumps_dirty(&d->pumps), &a->offer, sizeof(a->offer));
}

static void look(struct recv_device *d)
{
	const uint64_t before = d->n_received;

	d->n_received = atomic_load(&d->pumps.n_received);
	if (gone(d)) {
		say(d, RECV_SAID_GONE, 0, NULL, 0);
		return;
	}
	if (d->unsaved)
		d->unsaved = gnbd_state_write(&d->s) < 0;
	say(d, RECV_SAID_LOOKED, d->n_received == before && recv_pumps_busy(&d->pumps), NULL, 0);
}

void recv_device_act(struct recv_device *d, enum recv_ask what, const void *data)
{
	int r;

	switch (what) {
	case RECV_ASK_CONNECT:
	case RECV_ASK_PROBE:
	case RECV_ASK_SURVEY:
	case RECV_ASK_FENCE:
		start_job(d, what, data);
		break;
	case RECV_ASK_ATTACH:
	case RECV_ASK_REFUSE:
		r = attach(d, what == RECV_ASK_REFUSE, false);
		if (r < 0) {
			clu_log(CLU_ERR, "%s: the kernel does not take a new connection (%s)", d->s.name, strerror(-r));
			say(d, RECV_SAID_DETACHED, 0, NULL, 0);
		}
		break;
	case RECV_ASK_DECLINE:
		recv_attempt_clear(&d->attempt);
		break;
	case RECV_ASK_DETACH:
		end_pumps(d);
		break;
	case RECV_ASK_LOOK:
		look(d);
		break;
	case RECV_ASK_SAVE:
		r = save(d, data);
		d->unsaved = r < 0;
		if (r < 0)
			clu_log(CLU_ERR, "%s: its state file cannot be written (%s); make room in /run", d->s.name, strerror(-r));
		break;
	case RECV_ASK_END_ON_CLOSE:
		end_on_close(d);
		break;
	case RECV_ASK_REMOVE:
		remove_device(d);
		break;
	}
}

/* ---- start ---- */

/* The server hears a moment later that this node has joined the fence domain, and says -EAGAIN until then. */
static void connect_first(struct recv_attempt *a)
{
	const uint64_t until_ms = nbd_now_ms() + JOIN_MS;

	for (recv_connect(a); a->error == -EAGAIN && nbd_now_ms() < until_ms; recv_connect(a)) {
		recv_attempt_clear(a);
		(void)poll(NULL, 0, JOIN_PAUSE_MS);
	}
}

static int make_device(struct recv_device *d, struct recv_record *ret, struct clu_buf *why)
{
	struct recv_attempt *a = &d->attempt;
	const uint64_t login_ms = nbd_now_ms();
	int r;

	a->s = d->s;
	a->deadline_ms = 2 * RECV_CONNECT_MS;
	connect_first(a);
	if (a->error || !a->offer.exported) {
		if (a->error)
			clu_buf_str(why, clu_buf_text(&a->why));
		else if (a->offer.fenced)
			clu_buf_str(why, "this node is fenced at the server: it is let in when it is a member of the fence domain "
					 "again, or after 'gnbd_import -u' on another node");
		else
			clu_buf_str(why, "the server has no such export for this machine");
		return a->error ? a->error : -EACCES;
	}
	*ret = (struct recv_record){ .timeout_s = d->s.timeout, .origin = a->offer.origin, .login_ms = login_ms };
	d->s.connections = a->n;
	d->s.readonly = a->session.flags & NBD_READ_ONLY;
	r = recv_survey_new_path(&d->s, why);
	if (r < 0)
		return r;
	r = attach(d, false, true);
	if (r < 0) {
		clu_buf_printf(why, "the kernel does not make a device (%s)", strerror(-r));
		return r;
	}
	set_queue(d, "max_sectors_kb", RECV_REQUEST_KIB);
	r = gnbd_state_link(&d->s);
	if (!r)
		r = save(d, ret);
	if (r < 0) {
		clu_buf_printf(why, "its name in /dev/gnbd or its state file cannot be made (%s)", strerror(-r));
		remove_device(d);
	}
	return r;
}

static int adopt_device(struct recv_device *d, struct recv_record *ret, struct clu_buf *why)
{
	char backend[GNBD_BACKEND_MAX];
	const struct nbd_kernel_device k = { .index = d->s.index, .backend = backend };
	int r;

	load(&d->s, ret);
	/* What the last receiver knew of unflushed and unanswered writes has died with it. */
	d->pumps.n_written = d->s.epoch != 0;
	ret->writes_pending |= !d->s.readonly && (ret->state == RECV_S_NORMAL || ret->state == RECV_S_RECONNECTING);
	gnbd_state_backend(&d->s, backend);
	r = nbd_kernel_change(d->kernel, &k);
	if (r < 0)
		clu_buf_printf(why, "the kernel no longer has the device (%s)", strerror(-r));
	return r;
}

int recv_device_start(struct recv_device *d, bool adopt, struct recv_record *ret, struct clu_buf *why)
{
	int r = 0;

	if (adopt && !d->s.version) {
		clu_buf_str(why, "the import was made by release 0.1.0; unmount it, remove it, and import it again");
		return -EPROTO;
	}
	d->s.pid = (uint32_t)getpid();
	d->s.version = GNBD_STATE_VERSION;
	d->pumps.ended = wake;
	d->pumps.ctx = d;
	d->attempt.self = &d->self;
	d->event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (d->event < 0) {
		r = -errno;
		clu_buf_printf(why, "it cannot be set up (%s)", strerror(-r));
	} else if (d->s.standalone) {
		gnbd_self_standalone(&d->self);
	} else {
		r = gnbd_self(&d->self, why);
	}
	if (!r)
		r = nbd_kernel_open(&d->kernel, why);
	if (!r)
		r = adopt ? adopt_device(d, ret, why) : make_device(d, ret, why);
	if (r < 0)
		return r;
	d->named = gnbd_state_has_device(&d->s);
	set_queue(d, "io_timeout", recv_resend_s(d->s.timeout) * 1000);
	return 0;
}
