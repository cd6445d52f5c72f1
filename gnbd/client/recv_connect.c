/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clu_clock.h"
#include "recv.h"

#define LOGIN_MS 10000u /* the server answers when the last requests of our old connections have ended */

/* The key in memory comes first: a reconnect must not wait for a file, and cluster.conf may hold an edit that was not sent. */
int recv_open(struct recv_attempt *a, struct gnbd_remote *r, const struct gnbd_state *to)
{
	uint8_t key[GNBD_KEY_BYTES];
	const struct gnbd_identity renewed = { a->self->name, key, sizeof(key) };
	int e = gnbd_remote_open(r, to->server, (uint16_t)to->port, &a->self->id, a->deadline_ms, &a->why);

	if ((e != -EACCES && e != -EPROTO) || !a->self->id.user)
		return e;
	clu_buf_free(&a->why);
	e = gnbd_self_key(a->self->name, key, &a->why);
	if (!e)
		e = gnbd_remote_open(r, to->server, (uint16_t)to->port, &renewed, a->deadline_ms, &a->why);
	if (!e)
		memcpy(a->self->key, key, sizeof(key));
	explicit_bzero(key, sizeof(key));
	return e;
}

static void read_login(const Hawser__GnbdAnswer *answer, struct recv_offer *ret)
{
	const Hawser__GnbdLogin *l = answer->login;
	struct recv_origin *o = &ret->origin;

	snprintf(o->server, sizeof(o->server), "%s", answer->server);
	snprintf(o->disk.uid, sizeof(o->disk.uid), "%s", l->uid);
	snprintf(o->disk.disk_id, sizeof(o->disk.disk_id), "%s", l->disk_id);
	snprintf(o->disk.attachment, sizeof(o->disk.attachment), "%s", l->attachment);
	snprintf(o->disk.volume, sizeof(o->disk.volume), "%s", l->volume);
	snprintf(o->disk.boot, sizeof(o->disk.boot), "%s", l->boot);
	snprintf(o->disk.mirror, sizeof(o->disk.mirror), "%s", l->mirror);
	o->disk.lineage = l->lineage;
	o->disk.epoch = l->epoch;
	o->disk.file_record = l->file_record;
	o->disk.file_changes = l->file_changes;
	o->fenced_us = l->fenced_us;
	o->since_us = l->now_us;
	ret->fenced = l->fenced;
	ret->exported = l->exported;
}

static int log_in(struct recv_attempt *a, struct gnbd_remote *r, uint64_t generation, struct recv_offer *ret)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	Hawser__GnbdAnswer *answer = NULL;
	char boot[GNBD_BOOT_MAX + 1];
	bool answered;
	int e;

	gnbd_self_boot(boot, sizeof(boot));
	q.verb = (char *)"login";
	q.version = GNBD_LOGIN_VERSION;
	q.boot = boot;
	q.name = a->s.name;
	q.import = a->s.import;
	q.generation = generation;
	memset(ret, 0, sizeof(*ret));
	ret->exported = true;
	e = gnbd_remote_ask(r, &q, &answer, &answered, &a->why);
	if (!e && !answer->login) {
		clu_buf_str(&a->why, "the server runs release 0.1.0; install 1.0.0 or later there");
		e = -EPROTO;
	} else if (!e) {
		read_login(answer, ret);
	} else if (e == -ETIMEDOUT) {
		a->alive = true;
		clu_buf_free(&a->why);
		clu_buf_str(&a->why, "the server waits for an earlier write that is still at its disk");
	} else if (e == -EOPNOTSUPP && !answered) { /* another kind of server: it has no old connections of ours to end */
		clu_buf_free(&a->why);
		e = 0;
	}
	hawser__gnbd_answer__free_unpacked(answer, NULL);
	return e;
}

static int connect_one(struct recv_attempt *a, uint64_t generation, struct recv_offer *ret)
{
	struct gnbd_remote *r = &a->remotes[a->n];
	int e = recv_open(a, r, &a->s);

	if (e < 0)
		return e;
	a->n++;
	/* No timeout: it would also end the connection to a server whose disk is too slow for it to read on. */
	nbd_keepalive(r->link.fd, 10, 5, 0);
	r->until_ms = nbd_now_ms() + LOGIN_MS;
	e = log_in(a, r, generation, ret);
	if (recv_file_changed(a->s.file_record, a->s.file_changes, &ret->origin.disk))
		ret->exported = false; /* the server would refuse a truncated file, and the core would not hear why */
	if (e < 0 || !ret->exported)
		return e;
	r->until_ms = nbd_now_ms() + RECV_CONNECT_MS;
	e = gnbd_remote_go(r, a->s.name, &a->session, &a->why);
	ret->origin.size = a->session.size;
	return e;
}

static bool same_origin(const struct recv_origin *a, const struct recv_origin *b)
{
	return !strcmp(a->server, b->server) && !strcmp(a->disk.attachment, b->disk.attachment) && a->size == b->size &&
	       a->disk.lineage == b->disk.lineage && a->disk.epoch == b->disk.epoch &&
	       a->disk.file_changes == b->disk.file_changes && a->fenced_us == b->fenced_us;
}

void recv_connect(struct recv_attempt *a)
{
	unsigned want = a->s.connections && a->s.connections <= NBD_KERNEL_SOCKETS ? a->s.connections : 1;
	struct recv_offer other;
	const uint64_t generation = clu_clock_ns(CLOCK_BOOTTIME);

	a->alive = false;
	memset(&a->offer, 0, sizeof(a->offer));
	a->error = connect_one(a, generation, &a->offer);
	while (!a->error && a->offer.exported && (a->session.flags & NBD_CAN_MULTI_CONN) && a->n < want) {
		a->error = connect_one(a, generation, &other);
		if (a->error || (other.exported && same_origin(&a->offer.origin, &other.origin)))
			continue;
		a->error = -EAGAIN;
		clu_buf_str(&a->why, "the export has changed while the connections were made");
	}
}

/* A login without an import changes nothing at the server. */
void recv_probe(struct recv_attempt *a)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	Hawser__GnbdAnswer *answer = NULL;
	bool answered;

	q.verb = (char *)"login";
	*a->offer.origin.server = '\0';
	a->alive = recv_open(a, &a->remotes[0], &a->s) == 0;
	a->n = a->alive;
	if (a->alive && !a->s.standalone && !gnbd_remote_ask(&a->remotes[0], &q, &answer, &answered, &a->why))
		snprintf(a->offer.origin.server, sizeof(a->offer.origin.server), "%s", answer->server);
	hawser__gnbd_answer__free_unpacked(answer, NULL);
	recv_attempt_clear(a);
}

void recv_attempt_clear(struct recv_attempt *a)
{
	while (a->n)
		gnbd_remote_close(&a->remotes[--a->n]);
	hawser__fenced_news__free_unpacked(a->survey.news, NULL);
	a->survey = (struct recv_survey){ 0 };
	clu_buf_free(&a->why);
}
