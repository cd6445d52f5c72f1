/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The facts for recv_multipath.h, and the request that may follow. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_running.h"
#include "fenced_ask.h"
#include "recv.h"

/* The reply's header has the result. Its data is left unread. */
static bool read_succeeds(struct gnbd_remote *r, const char *name, struct clu_buf *why)
{
	uint8_t request[NBD_REQUEST_BYTES], reply[NBD_SIMPLE_BYTES];
	struct nbd_session session;

	if (gnbd_remote_go(r, name, &session, why) < 0)
		return false;
	nbd_request_write(request, &(struct nbd_request){ .type = NBD_READ, .length = session.min_block });
	return !nbd_link_send(&r->link, &(struct iovec){ request, sizeof(request) }, 1) &&
	       !nbd_link_recv_all(&r->link, reply, sizeof(reply), r->until_ms) && nbd_get32(reply) == NBD_SIMPLE_MAGIC &&
	       !nbd_get32(reply + 4);
}

/* The state alone would not do: an idle import finds out late that its server is out of reach. */
static bool path_works(struct recv_attempt *a, const struct gnbd_state *path)
{
	struct gnbd_remote remote;
	bool works;

	if (strcmp(path->state, recv_state_name(RECV_S_NORMAL)) ||
		recv_open(a, &remote, path) < 0)
		return false;
	works = read_succeeds(&remote, path->name, &a->why);
	gnbd_remote_close(&remote);
	return works;
}

/* The writable imports of the same disk from other servers; free() them. NULL: out of memory. */
static struct gnbd_state *other_paths(const struct gnbd_state *s, unsigned *ret_n, unsigned *ret_all)
{
	struct gnbd_state *paths = calloc(GNBD_MAX_IMPORTS, sizeof(*paths));

	*ret_n = 0;
	*ret_all = paths ? gnbd_state_all(paths, GNBD_MAX_IMPORTS) : 0;
	for (unsigned i = 0; i < *ret_all; i++)
		if (!strcmp(paths[i].uid, s->uid) && strcmp(paths[i].node, s->node) && !paths[i].readonly)
			paths[(*ret_n)++] = paths[i];
	return paths;
}

/* The core reports a lack of news. */
static void ask_fenced(struct recv_survey *s, uint32_t deadline_ms)
{
	hawser__fenced_news__free_unpacked(s->news, NULL);
	s->news = NULL;
	s->no_fenced = fenced_ask("info", NULL, 0, deadline_ms, &s->news, NULL) == -ECONNREFUSED && !clu_running_ever("fenced");
}

void recv_survey(struct recv_attempt *a)
{
	struct recv_survey *s = &a->survey;
	unsigned n, n_all;
	struct gnbd_state *paths = other_paths(&a->s, &n, &n_all);

	/* If not even this import could be read, there may be another path. */
	s->other_path = !a->s.standalone && (n || !n_all);
	if (s->other_path)
		ask_fenced(s, a->deadline_ms);
	/* A slow path must not hold up a failover that is safe already. It would outdate the news, though. */
	if (s->news && !recv_multipath_server_ended(s->news, a->s.node, a->s.login_ms)) {
		for (unsigned i = 0; i < n && !s->other_path_works; i++)
			s->other_path_works = path_works(a, &paths[i]);
		ask_fenced(s, a->deadline_ms);
	}
	free(paths);
}

int recv_survey_new_path(const struct gnbd_state *s, struct clu_buf *why)
{
	struct recv_survey survey = { 0 };
	struct gnbd_state *paths;
	unsigned n, n_all;
	int r = 0;

	if (!*s->uid || s->readonly)
		return 0;
	paths = other_paths(s, &n, &n_all);
	if (!paths) {
		clu_buf_str(why, "out of memory; free memory on this node");
		return -ENOMEM;
	}
	for (const struct gnbd_state *p = paths; p < paths + n && !r; p++) {
		if (!p->writes_pending)
			continue;
		ask_fenced(&survey, RECV_CONNECT_MS);
		if (recv_multipath_server_ended(survey.news, p->node, p->login_ms))
			continue;
		clu_buf_printf(why, "%s has not answered writes to the same disk through %s, and they could still overwrite newer "
				    "data; wait until it answers, or run 'fence_node %s'",
			p->node, p->name, p->node);
		r = -EBUSY;
	}
	hawser__fenced_news__free_unpacked(survey.news, NULL);
	free(paths);
	return r;
}

void recv_fence_server(struct recv_attempt *a)
{
	Hawser__FencedRequest q = HAWSER__FENCED_REQUEST__INIT;
	struct clu_client *c = NULL;
	char why[2 * GNBD_NAME_MAX];

	snprintf(why, sizeof(why), "its gnbd_serv does not answer writes to %s", a->s.name);
	q.verb = (char *)"victim";
	q.node = a->s.node;
	q.why = why;
	q.seen_ms = a->s.login_ms;
	a->error = clu_client_connect("fenced", a->deadline_ms, 0, &c);
	if (a->error)
		clu_client_explain("fenced", a->error, &a->why);
	else
		a->error = fenced_ask_request(c, &q, a->deadline_ms, NULL, &a->why);
	(void)clu_client_close(c);
}
