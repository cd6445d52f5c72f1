/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Admin requests. What changes the domain is answered when its message has come back in the order. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "fenced_request.h"

void fdom_client_gone(struct fdom *d, uint64_t client)
{
	fdom_hold_gone(d, client);
	fdom_manual_gone(d, client);
	fdom_storage_gone(d, client);
	fdom_check_client_gone(d, client);
	fdom_pending_gone(d, client);
}

static bool begin(struct fdom *d, const struct clu_request *r, uint64_t *ret_token)
{
	*ret_token = fdom_pending_add(d, r->client);
	if (!*ret_token)
		fdom_news_reply(d, r->client, -EAGAIN, "too many requests are waiting; try again");
	return *ret_token != 0;
}

static void join(struct fdom *d, const struct clu_request *r)
{
	uint64_t token;

	if (!d->conf) {
		fdom_news_reply(d, r->client, -EAGAIN,
			"there is no cluster.conf yet; see that ccsd runs, then join again");
	} else if (!d->local.admitted) {
		fdom_news_reply(d, r->client, -EAGAIN, "fenced is still joining its group; try again");
	} else if (d->local.leave.wanted || d->local.shutdown) {
		fdom_news_reply(d, r->client, -EBUSY, "this node is leaving the domain; join again when it has left");
	} else if (d->local.join.due && d->local.join.token) {
		fdom_news_reply(d, r->client, -EBUSY, "this node is joining already");
	} else if (begin(d, r, &token)) {
		d->local.join.wanted = true;
		fdom_send_join(d, token);
	}
}

static void leave(struct fdom *d, const struct clu_request *r)
{
	const char *holder = fdom_holder(d);
	char why[FDOM_TEXT];

	if (holder && !strcmp(holder, FDOM_HELD_BY_SERVICE)) {
		fdom_news_reply(d, r->client, -EPERM, "a frozen or failed service still runs here, and needs this node's watchdog; "
			"start rgmanager, and disable or move that service");
		return;
	}
	if (holder) {
		snprintf(why, sizeof(why), "%s runs on this node: its services would not be fenced for; stop it first: systemctl stop %s",
			holder, holder);
		/* Not -EBUSY: whoever waits for that would wait for a person. */
		fdom_news_reply(d, r->client, -EPERM, why);
		return;
	}
	d->local.join.wanted = false;
	fdom_join_drop(d);
	if (d->local.leave.wanted) {
		fdom_news_reply(d, r->client, -EBUSY, "this node is leaving the domain already");
		return;
	}
	if (!fdom_is_member(d)) {
		fdom_news_reply(d, r->client, 0, NULL);
		return;
	}
	if (begin(d, r, &d->local.leave.token))
		d->local.leave.wanted = true;
}

static void hold(struct fdom *d, const struct clu_request *r, const char *who)
{
	if (!fdom_hold_add(d, r->client, who))
		fdom_news_reply(d, r->client, -EAGAIN, "too many daemons rely on the fence domain already");
}

/* 0: there is none, and the client has its answer. */
static uint32_t node_of(struct fdom *d, const struct clu_request *r, const Hawser__FencedRequest *q)
{
	uint32_t nodeid = q->nodeid ? q->nodeid : fdom_resolve(d, q->node);

	if (nodeid && (fdom_find(d, nodeid) || (d->conf && clu_conf_node_name(d->conf, nodeid))))
		return nodeid;
	fdom_news_reply(d, r->client, -ENOENT, "no such node in cluster.conf; see cman_tool nodes");
	return 0;
}

static void manual(struct fdom *d, const struct clu_request *r, const Hawser__FencedRequest *q)
{
	uint32_t nodeid = node_of(d, r, q);

	if (nodeid && !fdom_manual_add(d, r->client, nodeid))
		fdom_news_reply(d, r->client, -EAGAIN, "too many runs of fence_node are under way on this node");
}

static void about_node(struct fdom *d, const struct clu_request *r, const Hawser__FencedRequest *q, Hawser__FdomKind kind)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;
	uint32_t nodeid = node_of(d, r, q);
	const struct fdom_node *n;
	char why[FDOM_TEXT];

	if (!nodeid)
		return;
	if (!d->local.admitted) {
		fdom_news_reply(d, r->client, -EAGAIN, "fenced is still joining its group; try again");
		return;
	}
	/* This daemon hung, and the node was started again meanwhile: its next failure is another one. */
	n = fdom_find(d, nodeid);
	if (kind == HAWSER__FDOM_KIND__FDOM_EXTERNAL && q->at_ms && n && n->present && n->local->here_ms > q->at_ms) {
		fdom_news_reply(d, r->client, 0, NULL);
		return;
	}
	if (!begin(d, r, &m.token))
		return;
	m.kind = kind;
	m.nodeid = nodeid;
	m.incarnation = n && kind == HAWSER__FDOM_KIND__FDOM_EXTERNAL ? n->incarnation : 0;
	/* All keep these very words: a member without a cluster.conf would have another name for this node. */
	snprintf(why, sizeof(why), "%s (asked for on %s)", *q->why ? q->why : "no reason given", fdom_name(d, d->self));
	m.why = kind == HAWSER__FDOM_KIND__FDOM_VICTIM ? why : q->why;
	m.power = q->power;
	m.returned = n && (n->local->returned || q->seen_ms > n->local->heard_ms);
	m.done_us = d->wall_us;
	fdom_send(d, &m);
}

void fdom_on_request(struct fdom *d, const struct clu_request *r)
{
	Hawser__FencedRequest *q = hawser__fenced_request__unpack(NULL, r->len, r->data);

	if (!q) {
		fdom_news_reply(d, r->client, -EBADMSG, "the request cannot be read");
		return;
	}
	if (!strcmp(q->verb, "info"))
		fdom_news_reply(d, r->client, 0, NULL);
	else if (!r->admin)
		fdom_news_reply(d, r->client, -EPERM, "only root and members of group haclient may change the domain");
	else if (!strcmp(q->verb, "join"))
		join(d, r);
	else if (!strcmp(q->verb, "leave"))
		leave(d, r);
	else if (!strcmp(q->verb, "hold"))
		hold(d, r, q->why);
	else if (!strcmp(q->verb, "manual"))
		manual(d, r, q);
	else if (!strcmp(q->verb, "storage"))
		fdom_storage_report(d, r->client, q);
	else if (!strcmp(q->verb, "services") || !strcmp(q->verb, "fitness"))
		fdom_services_report(d, r->client, q);
	else if (!strcmp(q->verb, "check") || !strcmp(q->verb, "check-force"))
		fdom_check_request(d, r->client, strcmp(q->verb, "check") != 0);
	else if (!strcmp(q->verb, "victim"))
		about_node(d, r, q, HAWSER__FDOM_KIND__FDOM_VICTIM);
	else if (!strcmp(q->verb, "external"))
		about_node(d, r, q, HAWSER__FDOM_KIND__FDOM_EXTERNAL);
	else if (!strcmp(q->verb, "ack"))
		about_node(d, r, q, HAWSER__FDOM_KIND__FDOM_ACK);
	else
		fdom_news_reply(d, r->client, -EINVAL, "unknown request; the tool is newer than fenced");
	hawser__fenced_request__free_unpacked(q, NULL);
}
