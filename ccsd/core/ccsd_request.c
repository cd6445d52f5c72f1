/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Clients of ccsd: their requests are listed in ccsd(8). Each request gets exactly one answer. */
#include "ccsd_core_priv.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define STALE "another version came into force since this edit began: repeat the edit on that version"

static void answer(struct ccsd_core *c, uint64_t client, int error, const char *why, struct clu_out *out)
{
	Hawser__CcsdAnswer a = HAWSER__CCSD_ANSWER__INIT;

	a.version = ccsd_doc_version(c->in_force);
	a.quorate = c->quorate;
	a.why = (char *)why;
	clu_out_reply_pb(out, client, error, &a.base);
}

static void get(struct ccsd_core *c, const struct clu_request *r, const Hawser__CcsdRequest *q, struct clu_out *out)
{
	Hawser__CcsdAnswer a = HAWSER__CCSD_ANSWER__INIT;
	struct clu_buf hidden = CLU_BUF_INIT;
	int err = 0;

	if (!r->admin && !c->hide) {
		answer(c, r->client, -EACCES, "only root and members of the group haclient may read cluster.conf: it holds "
			"passwords", out);
		return;
	}
	if (!c->quorate && !q->force) {
		answer(c, r->client, -ECONNREFUSED, "the cluster is not quorate: ask with force for this node's own "
			"file, or wait for quorum", out);
		return;
	}
	if (!c->in_force) {
		answer(c, r->client, -ENODATA, "this node has no cluster.conf: put one into place and start ccsd again, or "
			"join the cluster", out);
		return;
	}
	a.version = c->in_force->version;
	if (q->known != c->in_force->version && r->admin) {
		a.document = (ProtobufCBinaryData){ c->in_force->len, (uint8_t *)c->in_force->data };
	} else if (q->known != c->in_force->version) {
		err = c->hide(c->check_ctx, c->in_force, &hidden);
		a.document = (ProtobufCBinaryData){ err ? 0 : hidden.len, (uint8_t *)hidden.data };
	}
	a.cluster = c->cluster;
	a.quorate = c->quorate;
	a.pending = c->notified.pending;
	a.newest = c->notified.newest;
	a.unmanaged = c->notified.unmanaged;
	a.n_unmanaged = c->notified.n_unmanaged;
	clu_out_reply_pb(out, r->client, err, &a.base);
	clu_buf_free(&hidden);
}

static void status(struct ccsd_core *c, const struct clu_request *r, struct clu_out *out)
{
	Hawser__CcsdAnswer a = HAWSER__CCSD_ANSWER__INIT;
	char wait[CCSD_REASON_MAX], state[CCSD_REASON_MAX + 32];
	uint32_t unsent[CLU_MAX_NODES];

	ccsd_waits_for(c, wait);
	if (!c->member)
		snprintf(state, sizeof(state), "alone: %s", wait);
	else if (wait[0])
		snprintf(state, sizeof(state), "waiting: %s", wait);
	else
		snprintf(state, sizeof(state), "agreed");
	a.version = ccsd_doc_version(c->in_force);
	a.cluster = c->cluster;
	a.quorate = c->quorate;
	a.state = state;
	a.members = c->members;
	a.n_members = c->n_members;
	a.protocol = c->proto;
	a.unsent = unsent;
	for (unsigned i = 0; i < c->n_members; i++)
		if (c->members[i] == c->nodeid ? ccsd_unsent_digest(c) : c->g.st[i].unsent_digest)
			unsent[a.n_unsent++] = c->members[i];
	if (c->g.prop.open)
		a.under_way = ccsd_doc_version(c->g.prop.doc);
	clu_out_reply_pb(out, r->client, 0, &a.base);
}

static void forget(struct ccsd_core *c)
{
	c->req.doc = ccsd_doc_unref(c->req.doc);
	memset(&c->req, 0, sizeof(c->req));
}

/* The update of an edited file has no client: its failure is logged. */
static void reply_update(struct ccsd_core *c, uint64_t client, int error, const Hawser__CcsdAnswer *a, struct clu_out *out)
{
	if (client != CCSD_EDIT_CLIENT)
		clu_out_reply_pb(out, client, error, &a->base);
	else if (error)
		ccsd_edit_refused(c, a->why, a->n_findings ? a->findings[0] : "", out);
}

void ccsd_req_finish(struct ccsd_core *c, int error, const char *why, char **findings, size_t n_findings,
	struct clu_out *out)
{
	Hawser__CcsdAnswer a = HAWSER__CCSD_ANSWER__INIT;

	if (c->req.state == CCSD_REQ_NONE)
		return;
	a.version = error ? ccsd_doc_version(c->in_force) : ccsd_doc_version(c->req.doc);
	a.old_version = c->req.old_version;
	a.quorate = c->quorate;
	a.why = (char *)why;
	a.findings = findings;
	a.n_findings = n_findings;
	reply_update(c, c->req.client, error, &a, out);
	forget(c);
}

void ccsd_req_back_to_queue(struct ccsd_core *c)
{
	if (c->req.state == CCSD_REQ_SENT || c->req.state == CCSD_REQ_ABORTING)
		c->req.state = CCSD_REQ_QUEUED;
}

static bool has_written(const struct ccsd_status *s, const struct ccsd_doc *d)
{
	return s->have && (s->file_version > d->version || (s->file_version == d->version && s->file_digest == d->digest));
}

/* Appends to why (size bytes) who has the new version in force, but not on disk. False: somebody is still at it. */
static bool is_written(const struct ccsd_core *c, char *why, size_t size)
{
	bool ended = true;

	*why = '\0';
	for (unsigned i = 0; i < c->n_members; i++) {
		const struct ccsd_status *s = &c->g.st[i];
		size_t at = strlen(why);

		if (has_written(s, c->req.doc))
			continue;
		ended = ended && s->have && s->trouble[0];
		if (s->trouble[0])
			snprintf(why + at, size - at, "%s%s", at ? "; " : "", s->trouble);
		else
			snprintf(why + at, size - at, "%snode %u has not written its cluster.conf yet: see the log of ccsd there",
				at ? "; " : "", c->members[i]);
	}
	return ended;
}

void ccsd_req_written(struct ccsd_core *c, struct clu_out *out)
{
	char why[2 * CCSD_REASON_MAX];

	if (c->req.state == CCSD_REQ_COMMITTED && ccsd_doc_same(c->in_force, c->req.doc) && is_written(c, why, sizeof(why)))
		ccsd_req_finish(c, 0, why, NULL, 0, out);
}

/* Something is established: what of our own update? */
void ccsd_req_established(struct ccsd_core *c, struct clu_out *out)
{
	struct ccsd_req *q = &c->req;

	if (q->state == CCSD_REQ_NONE || q->state == CCSD_REQ_COMMITTED || !c->g.established)
		return;
	if (ccsd_doc_same(q->doc, c->g.doc)) {
		q->state = CCSD_REQ_COMMITTED;
		ccsd_req_written(c, out);
		return;
	}
	if (q->state != CCSD_REQ_QUEUED || c->now_ms >= q->start_ms + CCSD_UPDATE_MS)
		return;
	/* A commit needs this node's status, which travels behind its PROPOSE. So no version comes between after this check. */
	if (q->base_version && q->base_version != ccsd_doc_version(c->g.doc)) {
		ccsd_req_finish(c, -ESTALE, STALE, NULL, 0, out);
		return;
	}
	if (q->doc->version <= ccsd_doc_version(c->g.doc)) {
		ccsd_req_finish(c, -EBUSY, "another update with this or a higher config_version came first: raise "
			"config_version and repeat", NULL, 0, out);
		return;
	}
	q->state = CCSD_REQ_SENT;
	q->tag = ++c->next_tag;
	q->ballot = ccsd_next_ballot(c);
	ccsd_send_propose(c, q->doc, false, q->tag, q->who, q->ballot, out);
}

uint64_t ccsd_req_deadline(const struct ccsd_core *c)
{
	switch (c->req.state) {
	case CCSD_REQ_QUEUED:
	case CCSD_REQ_SENT:
		return c->req.start_ms + CCSD_UPDATE_MS;
	case CCSD_REQ_ABORTING:
	case CCSD_REQ_COMMITTED:
		return c->req.start_ms + CCSD_UPDATE_LAST_MS;
	case CCSD_REQ_NONE:
	default:
		return CLU_NEVER;
	}
}

void ccsd_req_timer(struct ccsd_core *c, struct clu_out *out)
{
	char wait[CCSD_REASON_MAX];

	if (c->now_ms < ccsd_req_deadline(c))
		return;
	ccsd_waits_for(c, wait);
	switch (c->req.state) {
	case CCSD_REQ_QUEUED:
		ccsd_req_finish(c, -ETIMEDOUT, wait[0] ? wait : "the members did not agree in time; try again", NULL, 0,
			out);
		break;
	case CCSD_REQ_SENT:
		ccsd_send_abort(c, c->req.ballot, wait[0] ? wait : "not accepted by all members in time", out);
		c->req.state = CCSD_REQ_ABORTING;
		break;
	case CCSD_REQ_ABORTING:
		ccsd_req_finish(c, -ETIMEDOUT, "the cluster does not answer; whether the update took place is not known: "
			"compare the version when it answers again", NULL, 0, out);
		break;
	case CCSD_REQ_COMMITTED:
		(void)is_written(c, wait, sizeof(wait));
		ccsd_req_finish(c, 0, wait, NULL, 0, out);
		break;
	case CCSD_REQ_NONE:
	default:
		break;
	}
}

static void refuse(struct ccsd_core *c, const struct clu_request *r, int error, const char *why,
	const struct clu_buf *findings, struct clu_out *out)
{
	Hawser__CcsdAnswer a = HAWSER__CCSD_ANSWER__INIT;
	char *one = findings ? (char *)clu_buf_text(findings) : NULL;

	a.version = ccsd_doc_version(c->in_force);
	a.quorate = c->quorate;
	a.why = (char *)why;
	a.findings = &one;
	a.n_findings = one && *one;
	reply_update(c, r->client, error, &a, out);
}

/* Only root may name another user. What others send stands behind their own name. */
static void name_user(const struct ccsd_core *c, uint32_t uid, const char *claim, struct clu_buf *ret)
{
	char name[CCSD_NAME_MAX];
	size_t len;

	snprintf(name, sizeof(name), "uid %u", uid);
	if (c->user)
		c->user(uid, name);
	len = strlen(name);
	if (!*claim)
		clu_buf_str(ret, name);
	else if (!uid || (!strncmp(claim, name, len) && (!claim[len] || !strncmp(claim + len, " (", 2))))
		clu_buf_str(ret, claim);
	else
		clu_buf_printf(ret, "%s (%s)", name, claim);
}

void ccsd_req_update(struct ccsd_core *c, const struct clu_request *r, const Hawser__CcsdRequest *q, struct clu_out *out)
{
	struct ccsd_verdict v = { .findings = CLU_BUF_INIT };
	char wait[CCSD_REASON_MAX], why[CCSD_REASON_MAX];
	Hawser__CcsdOrigin from = HAWSER__CCSD_ORIGIN__INIT;
	struct clu_buf who = CLU_BUF_INIT;
	struct ccsd_terms terms = { .forced = q->forced };
	struct ccsd_origin origin;
	const char *refusal;
	struct ccsd_doc *doc;
	int err;

	if (!r->admin) {
		refuse(c, r, -EACCES, "only root and members of the group haclient may change cluster.conf", NULL, out);
		return;
	}
	if (!q->document.len || q->document.len > CCSD_DOC_MAX) {
		refuse(c, r, -EFBIG, "the document is empty or larger than " CCSD_DOC_MAX_TEXT, NULL, out);
		return;
	}
	if (q->base_version && q->base_version != ccsd_doc_version(c->in_force)) {
		refuse(c, r, -ESTALE, STALE, NULL, out);
		return;
	}
	/* The watch has sent the file before "ccs_tool update" came to it. */
	if (c->quorate && ccsd_doc_has_bytes(c->in_force, q->document.data, q->document.len) && ccsd_edit_is_watched(c)) {
		Hawser__CcsdAnswer a = HAWSER__CCSD_ANSWER__INIT;

		a.version = a.old_version = c->in_force->version;
		a.quorate = true;
		a.why = (char *)"this version is in force already";
		reply_update(c, r->client, 0, &a, out);
		return;
	}
	err = ccsd_check_successor(c, q->document.data, q->document.len, &v);
	if (err == 0)
		ccsd_unsent_offered(c, q->document.data, q->document.len);
	if (err < 0) {
		refuse(c, r, err, "the document is not valid: mend what is listed and repeat", &v.findings, out);
	} else if (c->in_force && strcmp(c->cluster, v.cluster) != 0) {
		snprintf(why, sizeof(why), "the document is for the cluster \"%.64s\", which is not this one: the name of a "
			"running cluster cannot change", v.cluster);
		refuse(c, r, -EINVAL, why, NULL, out);
	} else if (v.version <= ccsd_doc_version(c->in_force)) {
		snprintf(why, sizeof(why), "config_version %llu is not newer than %llu, which is in force: raise "
			"config_version and repeat", (unsigned long long)v.version,
			(unsigned long long)ccsd_doc_version(c->in_force));
		refuse(c, r, -EINVAL, why, NULL, out);
	} else if (!c->member || !c->quorate || c->leaving) {
		ccsd_waits_for(c, wait);
		refuse(c, r, c->member ? -EPERM : -ENOTCONN, c->leaving ? "ccsd is ending on this node" : wait, NULL, out);
	} else if (c->req.state != CCSD_REQ_NONE || c->g.prop.open) {
		refuse(c, r, -EBUSY, "another update is under way: wait until it is done, raise config_version above it and "
			"repeat", NULL, out);
	} else {
		name_user(c, r->uid, q->who, &who);
		from.who = (char *)clu_buf_text(&who);
		from.node = c->node_name;
		from.when_us = c->wall_us;
		ccsd_origin_get(&from, &origin);
		clu_buf_free(&who);
		doc = ccsd_doc_new(q->document.data, q->document.len, v.version, &origin);
		if (doc)
			ccsd_found_valid(c, doc, &v);
		refusal = doc ? ccsd_change_refusal(c, c->in_force, doc, &terms, &v.findings) : NULL;
		if (refusal) {
			refuse(c, r, -EINVAL, refusal, &v.findings, out);
			ccsd_doc_unref(doc);
		} else if (doc) {
			c->req.state = CCSD_REQ_QUEUED;
			c->req.client = r->client;
			c->req.start_ms = c->now_ms;
			c->req.old_version = ccsd_doc_version(c->in_force);
			c->req.base_version = q->base_version;
			c->req.terms = terms;
			c->req.doc = doc;
			snprintf(c->req.who, sizeof(c->req.who), "%.60s on %.60s", origin.who, origin.node);
			ccsd_req_established(c, out);
		} else {
			refuse(c, r, -ENOMEM, "out of memory", NULL, out);
		}
	}
	clu_buf_free(&v.findings);
}

static void query(struct ccsd_core *c, const struct clu_request *r, Hawser__CcsdRequest *q, struct clu_out *out)
{
	Hawser__CcsdQuery m = HAWSER__CCSD_QUERY__INIT;
	struct clu_buf packed = CLU_BUF_INIT;

	/* A reader could test guessed passwords against the version in force. */
	if (!r->admin && (q->document.len || !strcmp(q->verb, "check"))) {
		answer(c, r->client, -EACCES, "only root and members of the group haclient may check or compare a document", out);
		return;
	}
	m.request = q;
	m.admin = r->admin;
	m.version = ccsd_doc_version(c->in_force);
	if (c->in_force)
		m.in_force = (ProtobufCBinaryData){ c->in_force->len, (uint8_t *)c->in_force->data };
	m.members = c->members;
	m.n_members = c->n_members;
	m.protocol = c->proto;
	m.quorate = c->quorate;
	if (!clu_buf_grow(&packed, hawser__ccsd_query__get_packed_size(&m))) {
		answer(c, r->client, -ENOMEM, "out of memory", out);
		return;
	}
	hawser__ccsd_query__pack(&m, (uint8_t *)packed.data);
	clu_out_device(out, CCSD_DEVICE_QUERY, r->client, packed.data, packed.len);
	explicit_bzero(packed.data, packed.len);
	clu_buf_free(&packed);
}

void ccsd_on_query_end(struct ccsd_core *c, const struct clu_device *d, struct clu_out *out)
{
	if (d->len)
		clu_out_reply(out, d->id, d->result, d->data, d->len);
	else if (d->result == -ETIMEDOUT)
		answer(c, d->id, d->result, "the request took too long: check this node's disk and load, or ask another node", out);
	else
		answer(c, d->id, d->result, "ccsd has too many requests or too few resources to answer; try again", out);
}

void ccsd_on_request(struct ccsd_core *c, const struct clu_request *request, struct clu_out *out)
{
	struct clu_request limited = *request, *r = &limited;
	Hawser__CcsdRequest *q = hawser__ccsd_request__unpack(NULL, r->len, r->data);

	if (q && (q->as_reader || !strcmp(q->verb, "view")))
		limited.admin = false;
	if (!q)
		answer(c, r->client, -EBADMSG, "the request could not be read: are tool and daemon of one release?", out);
	else if (!strcmp(q->verb, "get") || !strcmp(q->verb, "view"))
		get(c, r, q, out);
	else if (!strcmp(q->verb, "status"))
		status(c, r, out);
	else if (!strcmp(q->verb, "check") || !strcmp(q->verb, "diff") || !strcmp(q->verb, "history"))
		query(c, r, q, out);
	else if (!strcmp(q->verb, "replace") && !q->base_version)
		answer(c, r->client, -EINVAL, "the request lacks the version that the edit began from: set base_version", out);
	else if (!strcmp(q->verb, "update") || !strcmp(q->verb, "replace"))
		ccsd_req_update(c, r, q, out);
	else
		answer(c, r->client, -EINVAL, "unknown request: are tool and daemon of one release?", out);
	if (q)
		hawser__ccsd_request__free_unpacked(q, NULL);
}
