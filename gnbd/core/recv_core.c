/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "recv_core.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_out.h"
#include "gnbd_priv.h"

#define LOOK_MS 1000u
#define PROBE_MS 5000u /* without a reply: is the server alive? */
#define SILENT_MS 15000u /* without a reply or a successful probe: its connections are given up */
#define RETRY_FIRST_MS 100u
#define RETRY_MAX_MS 2000u
#define RESEND_S 5u
#define TIMEOUT_MAX_S 1000000u

struct recv {
	char name[GNBD_NAME_MAX + 1];
	struct recv_record record;
	bool attached; /* the kernel has a socket of ours */
	bool busy; /* with a job that takes time */
	const char *held; /* why requests wait beyond the timeout; NULL: they do not */
	bool fence_due; /* by the last survey */
	uint32_t pause_ms;
	uint64_t now_ms, look_ms, retry_ms;
	uint64_t job_ms; /* when the last job began */
	uint64_t alive_ms; /* when the server was last known to live */
	char why[256]; /* the last attempt has failed; logged once */
};

const char *recv_state_name(enum recv_state state)
{
	static const char *const names[RECV_NSTATES] = { "normal", "reconnecting", "timed out", "fenced", "failed" };

	return names[state];
}

uint32_t recv_resend_s(uint32_t timeout_s)
{
	const uint32_t half = timeout_s / 2 ? timeout_s / 2 : 1;

	return timeout_s && half < RESEND_S ? half : RESEND_S;
}

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* The kernel needs up to its resend time in order to fail what it had sent: together they are the timeout. */
static uint64_t give_up_ms(const struct recv *r)
{
	const uint32_t timeout = r->record.timeout_s, resend = recv_resend_s(timeout);

	return timeout ? r->alive_ms + 1000ull * (timeout > resend ? timeout - resend : 1) : CLU_NEVER;
}

static bool seeks_server(const struct recv *r)
{
	return r->record.state == RECV_S_RECONNECTING || r->record.state == RECV_S_TIMED_OUT;
}

static bool refuses(const struct recv *r)
{
	return r->record.state != RECV_S_NORMAL && r->record.state != RECV_S_RECONNECTING;
}

static void ask(struct clu_out *out, enum recv_ask what)
{
	clu_out_device(out, what, 0, NULL, 0);
}

static void save(struct recv *r, struct clu_out *out)
{
	clu_out_device(out, RECV_ASK_SAVE, 0, &r->record, sizeof(r->record));
}

/* The record is saved first: a receiver that is killed meanwhile must not be followed by one that knows less. */
static void enter(struct recv *r, enum recv_state state, const char *why, struct clu_out *out)
{
	static const enum clu_level levels[RECV_NSTATES] = { CLU_NOTICE, CLU_WARNING, CLU_ERR, CLU_CRIT, CLU_CRIT };
	const enum recv_state old = r->record.state;

	r->record.state = state;
	r->held = NULL;
	r->fence_due = false;
	r->attached = state != RECV_S_RECONNECTING;
	save(r, out);
	ask(out, refuses(r) ? RECV_ASK_REFUSE : r->attached ? RECV_ASK_ATTACH
							    : RECV_ASK_DETACH);
	clu_out_note(out, levels[state], "gnbd.import", r->name, recv_state_name(old), recv_state_name(state), why, NULL);
}

static void reconnect(struct recv *r, const char *why, struct clu_out *out)
{
	r->retry_ms = r->now_ms + r->pause_ms;
	r->pause_ms = (uint32_t)least(r->pause_ms ? r->pause_ms * 2 : RETRY_FIRST_MS, RETRY_MAX_MS);
	enter(r, RECV_S_RECONNECTING, why, out);
}

static void start_job(struct recv *r, enum recv_ask what, struct clu_out *out)
{
	const uint64_t end = give_up_ms(r);
	uint32_t ms = RECV_CONNECT_MS;

	if (!refuses(r) && !r->held)
		ms = (uint32_t)least(ms, end > r->now_ms + LOOK_MS ? end - r->now_ms : LOOK_MS);
	r->busy = true;
	r->job_ms = r->now_ms;
	clu_out_device(out, what, 0, &ms, sizeof(ms));
}

static void time_out(struct recv *r, struct clu_out *out)
{
	if (r->record.writes_pending && *r->record.origin.disk.uid)
		clu_out_note(out, CLU_WARNING, "gnbd.multipath", r->name, "", "",
			"its server may still carry out the writes that fail now; unless it was fenced or restarted, fence it "
			"before the disk is used through another server",
			NULL);
	enter(r, RECV_S_TIMED_OUT, "requests fail until the server is back", out);
}

static bool may_be_multipath(const struct recv_origin *o)
{
	return *o->disk.uid && *o->server;
}

static void set_writes_pending(struct recv *r, bool pending, struct clu_out *out)
{
	if (r->record.writes_pending == pending)
		return;
	r->record.writes_pending = pending;
	save(r, out);
}

/* A fencing needs two surveys with a failed connect between them: this node's own link may just have come back. */
static void surveyed(struct recv *r, const struct recv_survey *s, struct clu_out *out)
{
	const char *server = r->record.origin.server, *why = NULL;
	const enum recv_give_up verdict = recv_multipath_judge(s, server, r->record.login_ms, &why);
	char text[2 * GNBD_NAME_MAX];

	if (r->now_ms < give_up_ms(r)) /* the timeout was raised meanwhile */
		return;
	if (verdict == RECV_FAIL_REQUESTS) {
		r->record.writes_pending &= !recv_multipath_server_ended(s->news, server, r->record.login_ms);
		time_out(r, out);
		return;
	}
	if (r->held != why) {
		snprintf(text, sizeof(text), "%s may still write, so requests wait until it answers or is fenced: %s", server, why);
		clu_out_note(out, CLU_ERR, "gnbd.multipath", r->name, "", "", text, NULL);
	}
	r->held = why;
	if (verdict == RECV_FENCE_SERVER && r->fence_due)
		start_job(r, RECV_ASK_FENCE, out);
	r->fence_due = verdict == RECV_FENCE_SERVER;
}

static void attempt_failed(struct recv *r, const char *why, struct clu_out *out)
{
	if (strncmp(r->why, why, sizeof(r->why) - 1))
		clu_out_note(out, CLU_WARNING, "gnbd.connect", r->name, "", "", why, NULL);
	gnbd_copy(r->why, sizeof(r->why), why);
	r->pause_ms = (uint32_t)least(r->pause_ms ? r->pause_ms * 2 : RETRY_FIRST_MS, RETRY_MAX_MS);
	r->retry_ms = r->now_ms + r->pause_ms;
	if (r->record.state != RECV_S_RECONNECTING)
		return;
	if (r->now_ms < give_up_ms(r)) {
		r->retry_ms = least(r->retry_ms, give_up_ms(r));
		r->fence_due = false;
	} else if (r->record.writes_pending && may_be_multipath(&r->record.origin)) {
		start_job(r, RECV_ASK_SURVEY, out);
	} else {
		time_out(r, out);
	}
}

static void offered(struct recv *r, const struct recv_offer *offer, bool dirty, struct clu_out *out)
{
	const enum recv_verdict verdict = recv_resume(&r->record.origin, offer, dirty);

	if (verdict != RECV_RESUME)
		ask(out, RECV_ASK_DECLINE);
	switch (verdict) {
	case RECV_RESUME:
		r->alive_ms = r->now_ms;
		r->record.login_ms = r->job_ms;
		r->record.writes_pending = false;
		r->why[0] = '\0';
		enter(r, RECV_S_NORMAL, "the server is back", out);
		break;
	case RECV_NOT_EXPORTED:
		attempt_failed(r, "the server has no such export for this machine", out);
		break;
	case RECV_OTHER_DISK:
		attempt_failed(r, "the server exports another disk under this name; export the right one, or import it again", out);
		break;
	case RECV_FENCED:
		enter(r, RECV_S_FENCED, "this node was fenced, so every request fails; unmount the device, and import it again", out);
		break;
	case RECV_FILE_CHANGED:
		enter(r, RECV_S_FAILED,
			"another program has changed the server's file, so every request fails; unmount the device, and import it "
			"again",
			out);
		break;
	case RECV_LOSS_ACCEPTED:
		enter(r, RECV_S_FAILED,
			"the server's copy was promoted with --accept-loss, or belongs to another service, so every request fails; "
			"unmount the device, import it again, and check the file system",
			out);
		break;
	case RECV_CACHE_LOST:
		enter(r, RECV_S_FAILED,
			"the server has lost writes that were not flushed yet, so every request fails; unmount the device, import it "
			"again, and check the file system",
			out);
		break;
	}
}

static void looked(struct recv *r, bool stalled, struct clu_out *out)
{
	if (r->record.state != RECV_S_NORMAL)
		return;
	r->pause_ms = 0; /* the connection has lasted */
	if (!stalled)
		r->alive_ms = r->now_ms;
	else if (!r->busy && r->now_ms >= least(r->alive_ms + PROBE_MS, r->alive_ms / 2 + give_up_ms(r) / 2))
		start_job(r, RECV_ASK_PROBE, out);
}

/*
 * A floating address moves only after its export has ended. The old connections may never be reset: those of the old server's
 * own import have lost their source address. A disk with a uid may still be served by both.
 */
static void probed(struct recv *r, bool alive, const char *server, struct clu_out *out)
{
	const struct recv_origin *o = &r->record.origin;

	if (alive)
		r->alive_ms = r->now_ms;
	if (r->record.state != RECV_S_NORMAL)
		return;
	if (*server && !*o->disk.uid && strcmp(server, o->server))
		reconnect(r, "the server's address has moved to another node", out);
	else if (!alive && r->now_ms >= least(r->alive_ms + SILENT_MS, give_up_ms(r)))
		reconnect(r, "the server does not answer", out);
}

static void end(struct recv *r, const char *why, struct clu_out *out)
{
	clu_out_note(out, CLU_NOTICE, "gnbd.import", r->name, recv_state_name(r->record.state), "removed", why, NULL);
	ask(out, RECV_ASK_REMOVE);
}

static void device(struct recv *r, const struct clu_device *d, struct clu_out *out)
{
	switch ((enum recv_said)d->what) {
	case RECV_SAID_OFFER:
		r->busy = false;
		offered(r, d->data, d->result, out);
		break;
	case RECV_SAID_NO_OFFER:
		r->busy = false;
		if (d->result)
			r->alive_ms = r->now_ms;
		attempt_failed(r, d->data, out);
		break;
	case RECV_SAID_LOGGED_IN:
		/* A server answers a login only when nothing of the old connections can reach the disk. */
		if (!strcmp(d->data, r->record.origin.server))
			set_writes_pending(r, false, out);
		break;
	case RECV_SAID_UNANSWERED:
		set_writes_pending(r, true, out);
		break;
	case RECV_SAID_PROBED:
		r->busy = false;
		probed(r, d->result, d->data ? d->data : "", out);
		break;
	case RECV_SAID_SURVEYED:
		r->busy = false;
		surveyed(r, d->data, out);
		break;
	case RECV_SAID_FENCE_ASKED:
		r->busy = false;
		if (d->result < 0)
			clu_out_note(out, CLU_ERR, "gnbd.multipath", r->name, "", "", d->data, NULL);
		break;
	case RECV_SAID_DETACHED:
		r->attached = false;
		if (r->record.state == RECV_S_NORMAL)
			reconnect(r, "the connection to the server is lost", out);
		break;
	case RECV_SAID_LOOKED:
		looked(r, d->result, out);
		break;
	case RECV_SAID_GONE:
		end(r, "the kernel has ended the device", out);
		clu_out_exit(out);
		break;
	}
}

static void timer(struct recv *r, struct clu_out *out)
{
	if (r->now_ms >= r->look_ms) {
		r->look_ms = r->now_ms + LOOK_MS;
		ask(out, RECV_ASK_LOOK);
		if (refuses(r) && !r->attached) {
			r->attached = true;
			ask(out, RECV_ASK_REFUSE);
		}
	}
	if (seeks_server(r) && !r->busy && r->now_ms >= r->retry_ms)
		start_job(r, RECV_ASK_CONNECT, out);
}

static void request(struct recv *r, const struct clu_request *q, struct clu_out *out)
{
	char text[32] = "", *rest;
	const char *number = text + strlen(RECV_TIMEOUT);
	unsigned long seconds;

	if (q->len && q->len < sizeof(text))
		memcpy(text, q->data, q->len);
	seconds = strtoul(number, &rest, 10);
	if (q->uid) {
		clu_out_reply(out, q->client, -EACCES, NULL, 0);
	} else if (!strcmp(text, RECV_REMOVE)) {
		end(r, "on request", out);
		clu_out_reply(out, q->client, 0, NULL, 0);
		clu_out_exit(out);
	} else if (!strncmp(text, RECV_TIMEOUT, strlen(RECV_TIMEOUT)) && rest != number && !*rest && seconds <= TIMEOUT_MAX_S) {
		r->record.timeout_s = (uint32_t)seconds;
		save(r, out);
		clu_out_reply(out, q->client, 0, NULL, 0);
	} else {
		clu_out_reply(out, q->client, -EINVAL, NULL, 0);
	}
}

static int step(void *core, const struct clu_event *ev, struct clu_out *out)
{
	struct recv *r = core;

	r->now_ms = ev->now_ms;
	if (ev->type == CLU_EV_START) {
		r->alive_ms = r->look_ms = r->now_ms;
		if (!r->attached && r->record.state == RECV_S_NORMAL)
			reconnect(r, "its receiver was started again", out);
		else
			save(r, out);
	} else if (ev->type == CLU_EV_TIMER) {
		timer(r, out);
	} else if (ev->type == CLU_EV_DEVICE) {
		device(r, &ev->u.device, out);
	} else if (ev->type == CLU_EV_REQUEST) {
		request(r, &ev->u.request, out);
	} else if (ev->type == CLU_EV_SHUTDOWN) {
		clu_out_note(out, CLU_NOTICE, "gnbd.import", r->name, "", "", "it ends as soon as nobody uses the device", NULL);
		ask(out, RECV_ASK_END_ON_CLOSE);
	}
	return clu_out_error(out);
}

static uint64_t deadline(const void *core)
{
	const struct recv *r = core;

	return seeks_server(r) && !r->busy ? least(r->look_ms, r->retry_ms) : r->look_ms;
}

static void dump(const void *core, struct clu_buf *ret)
{
	const struct recv *r = core;
	const struct recv_origin *o = &r->record.origin;

	clu_buf_printf(ret, "import %s\nstate %s\ntimeout %u\nattached %d\nserver %s\ndisk %s\nepoch %" PRIu64 "\nwhy %s\n", r->name,
		recv_state_name(r->record.state), r->record.timeout_s, r->attached, o->server, o->disk.disk_id, o->disk.epoch,
		r->why);
}

void *recv_core_new(const char *name, const struct recv_record *record, bool attached)
{
	struct recv *r = calloc(1, sizeof(*r));

	if (!r)
		return NULL;
	gnbd_copy(r->name, sizeof(r->name), name);
	r->record = *record;
	r->attached = attached;
	return r;
}

void recv_core_free(void *core)
{
	free(core);
}

const struct clu_core_ops recv_ops = {
	.name = "gnbd_recvd",
	.proto_min = 1,
	.proto_max = 1,
	.step = step,
	.deadline = deadline,
	.dump = dump,
};
