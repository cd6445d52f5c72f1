/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_news.h"

#include "fenced.pb-c.h"

#define CLIENT_SUBSCRIPTION (UINT64_C(1) << 62)	/* client ids of rgmanager's own question to fenced */

/* Who hears what fenced says on a node. */
static const enum sim_daemon_kind hearers[] = { SIM_RGM, SIM_DLMD, SIM_GNBD };
#define HEARERS (sizeof(hearers) / sizeof(hearers[0]))

bool sim_news_is_subscription(uint64_t client)
{
	return client & CLIENT_SUBSCRIPTION;
}

static void fire_ask(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_REQUEST };

	ev.u.request = (struct clu_request){ .client = e->id, .admin = true, .pid = 1, .data = e->data, .len = e->len };
	sim_deliver(w, e->node, e->daemon, &ev);
}

static uint64_t post(struct sim_world *w, struct sim_node *n, uint64_t in_us, const void *data, size_t len)
{
	struct sim_event *e = sim_at(w, in_us, fire_ask, n->id, data, len);

	e->daemon = SIM_FENCED;
	e->boot = n->boot;
	e->life = n->d[SIM_FENCED].life;
	e->id = CLIENT_SUBSCRIPTION | ++w->seq;
	return e->id;
}

uint64_t sim_news_post(struct sim_world *w, struct sim_node *n, const void *data, size_t len)
{
	return post(w, n, 550, data, len);
}

static uint64_t ask(struct sim_world *w, struct sim_node *n, uint64_t in_us, const char *verb, enum sim_daemon_kind k)
{
	Hawser__FencedRequest q = HAWSER__FENCED_REQUEST__INIT;
	uint8_t bytes[64];

	q.verb = (char *)verb;
	q.why = (char *)w->type[k]->ops->name;
	return post(w, n, in_us, bytes, hawser__fenced_request__pack(&q, bytes));
}

void sim_news_subscribe(struct sim_world *w, struct sim_node *n, enum sim_daemon_kind k)
{
	uint64_t in_us = 10 + sim_rnd(w, 500);

	n->d[k].hold = ask(w, n, in_us, "hold", k);
	(void)ask(w, n, in_us + 1, "info", k);
}

static void fire_unsubscribed(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_CLIENT_GONE };

	ev.u.client = e->id;
	sim_deliver(w, e->node, e->daemon, &ev);
}

void sim_news_hang_up(struct sim_world *w, struct sim_node *n, uint64_t client)
{
	struct sim_event *e;

	if (!client || !n->d[SIM_FENCED].up)
		return;
	e = sim_at(w, 600 + sim_rnd(w, 500), fire_unsubscribed, n->id, NULL, 0);
	e->daemon = SIM_FENCED;
	e->boot = n->boot;
	e->life = n->d[SIM_FENCED].life;
	e->id = client;
}

void sim_news_unsubscribe(struct sim_world *w, struct sim_node *n, enum sim_daemon_kind k)
{
	sim_news_hang_up(w, n, n->d[k].hold);
}

static void merged(struct sim_world *w, struct sim_node *n, enum sim_daemon_kind k)
{
	struct clu_event ev = { .type = CLU_EV_PEER };
	struct sim_daemon *d = &n->d[k];
	struct clu_buf news = d->news;

	if (!d->up || d->hung || !news.len || clu_group_merge_is_open(d->group))
		return;
	d->news = (struct clu_buf)CLU_BUF_INIT;
	ev.u.peer = (struct clu_peer){ .kind = CLU_PEER_FENCED, .up = true, .data = news.data, .len = news.len };
	sim_deliver(w, n->id, k, &ev);
	clu_buf_free(&news);
}

void sim_news_merged(struct sim_world *w, struct sim_node *n)
{
	for (unsigned i = 0; i < HEARERS; i++)
		merged(w, n, hearers[i]);
}

/* Only the last news counts. */
static void fire_news(struct sim_world *w, struct sim_event *e)
{
	struct sim_node *n = &w->node[e->node];
	struct clu_buf *news = &n->d[e->daemon].news;

	clu_buf_free(news);
	clu_buf_append(news, e->data, e->len);
	merged(w, n, e->daemon);
}

static void send(struct sim_world *w, struct sim_node *n, enum sim_daemon_kind k, const void *data, size_t len)
{
	struct sim_daemon *d = &n->d[k];
	struct sim_event *e;
	uint64_t at_us;

	if (!d->up)
		return;
	at_us = w->now_us + 10 + sim_soon(w, n, 300);
	if (at_us <= d->news_us)
		at_us = d->news_us + 1;
	d->news_us = at_us;
	e = sim_at(w, at_us - w->now_us, fire_news, n->id, data, len);
	e->daemon = k;
	e->boot = n->boot;
	e->life = d->life;
}

void sim_news_send(struct sim_world *w, struct sim_node *n, const void *data, size_t len)
{
	for (unsigned i = 0; i < HEARERS; i++)
		send(w, n, hearers[i], data, len);
}

void sim_news_forget(struct sim_daemon *d)
{
	clu_buf_free(&d->news);
}
