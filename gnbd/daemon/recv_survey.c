/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The facts for recv_multipath.h, and the request that may follow. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
	return !nbd_link_send(&r->link, &(struct iovec){ request, sizeof(request) }, 1, false) &&
	       !nbd_link_recv_all(&r->link, reply, sizeof(reply), r->until_ms) && nbd_get32(reply) == NBD_SIMPLE_MAGIC &&
	       !nbd_get32(reply + 4);
}

/* The state alone would not do: an idle import finds out late that its server is out of reach. */
static bool path_works(struct recv_attempt *a, const struct gnbd_state *path)
{
	struct gnbd_remote remote;
	bool works;

	if (strcmp(path->state, recv_state_name(RECV_S_NORMAL)) ||
		gnbd_remote_open(&remote, path->server, (uint16_t)path->port, a->id, a->deadline_ms, &a->why) < 0)
		return false;
	works = read_succeeds(&remote, path->name, &a->why);
	gnbd_remote_close(&remote);
	return works;
}

static void find_other_paths(struct recv_attempt *a)
{
	struct gnbd_state *all = calloc(GNBD_MAX_IMPORTS, sizeof(*all));
	const unsigned n = all ? gnbd_state_all(all, GNBD_MAX_IMPORTS) : 0;

	a->survey.other_path = !n; /* not even this import could be read, so there may be one */
	for (unsigned i = 0; i < n && !a->survey.other_path_works; i++) {
		if (strcmp(all[i].uid, a->s.uid) || !strcmp(all[i].node, a->s.node) || all[i].readonly)
			continue;
		a->survey.other_path = true;
		a->survey.other_path_works = path_works(a, &all[i]);
	}
	free(all);
}

void recv_survey(struct recv_attempt *a)
{
	if (!a->survey.writes_pending || a->s.standalone)
		return;
	find_other_paths(a);
	if (a->survey.other_path) /* the core reports a lack of news */
		a->survey.no_fenced = fenced_ask("info", NULL, 0, a->deadline_ms, &a->survey.news, NULL) == -ECONNREFUSED;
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
	a->error = clu_client_connect("fenced", a->deadline_ms, 0, &c);
	if (a->error)
		clu_client_explain("fenced", a->error, &a->why);
	else
		a->error = fenced_ask_request(c, &q, a->deadline_ms, NULL, &a->why);
	(void)clu_client_close(c);
}
