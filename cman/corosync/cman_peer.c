/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_peer.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <linux/errqueue.h>

#include <corosync/quorum.h>

#include "clu_clock.h"
#include "clu_flow.h"
#include "clu_release.h"
#include "clu_store.h"
#include "cman_call.h"
#include "cman_change.h"
#include "cman_common_key.h"
#include "cman_conf.h"
#include "cman_doc.h"
#include "cman_info.h"
#include "cman_key.h"
#include "cman_links.h"
#include "cman_version.h"

#define ROUNDS 3
#define ANSWERS_A_SECOND 200
#define PART_MS 200		/* until a piece is asked for again */
#define PART_TRIES 5
#define CONNECT_AFTER_MS 2000
#define DELAY_MS 5000		/* so long after the last question how late this node is is measured */

union address {
	struct sockaddr sa;
	struct sockaddr_in in4;
	struct sockaddr_in6 in6;
};

static bool to_address(const char *text, uint32_t port, union address *ret, socklen_t *len)
{
	memset(ret, 0, sizeof(*ret));
	if (inet_pton(AF_INET, text, &ret->in4.sin_addr) == 1) {
		ret->in4.sin_family = AF_INET;
		ret->in4.sin_port = htons((uint16_t)port);
		*len = sizeof(ret->in4);
		return true;
	}
	if (inet_pton(AF_INET6, text, &ret->in6.sin6_addr) == 1) {
		ret->in6.sin6_family = AF_INET6;
		ret->in6.sin6_port = htons((uint16_t)port);
		*len = sizeof(ret->in6);
		return true;
	}
	return false;
}

static bool is_same_host(const union address *a, const union address *b)
{
	if (a->sa.sa_family != b->sa.sa_family)
		return false;
	if (a->sa.sa_family == AF_INET)
		return a->in4.sin_addr.s_addr == b->in4.sin_addr.s_addr;
	return !memcmp(&a->in6.sin6_addr, &b->in6.sin6_addr, sizeof(a->in6.sin6_addr));
}

/* A socket bound to this node's own address on link 0. */
static int open_socket(const struct cman_plan *plan, uint32_t port)
{
	union address own;
	socklen_t len;
	int fd, r;

	if (!to_address(plan->nodes[plan->own].addr[0], port, &own, &len))
		return -EADDRNOTAVAIL;
	fd = socket(own.sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return -errno;
	if (!bind(fd, &own.sa, len))
		return fd;
	r = -errno;
	close(fd);
	return r;
}

static void read_key(const struct cman_plan *plan, struct clu_buf *key)
{
	if (plan->crypto)
		(void)clu_store_read(plan->keyfile, CMAN_KEY_MAX, key);
}

static void free_key(struct clu_buf *key)
{
	if (key->data)
		explicit_bzero(key->data, key->len);
	clu_buf_free(key);
}

/* ---- asking ---- */

struct asking {
	const struct cman_plan *plan;
	struct cman_peer *peers;
	struct clu_buf key;
	int fd;
	unsigned char nonce[CMAN_PEER_NONCE];
	unsigned wants;		/* enum cman_peer_wants */
	uint64_t sent_us;
	bool refused[CMAN_MAX_NODES];	/* the machine itself has said that no cmand listens there */
};

static void send_questions(struct asking *a)
{
	unsigned char question[CMAN_PEER_BYTES];

	cman_peer_pack_question(a->nonce, 0, question);
	cman_peer_want(question, a->wants);
	cman_peer_prove_question(question, clu_buf_text(&a->key), a->key.len);
	a->sent_us = clu_clock_us(CLOCK_REALTIME);
	for (unsigned i = 0; i < a->plan->n_nodes; i++) {
		union address to;
		socklen_t len;

		if (i == a->plan->own || a->peers[i].answered ||
		    !to_address(a->plan->nodes[i].addr[0], a->plan->links[0].port - 1, &to, &len))
			continue;
		/* A node that cannot be reached is one that does not answer. The first try may report another node's refusal. */
		if (sendto(a->fd, question, sizeof(question), 0, &to.sa, len) < 0)
			(void)sendto(a->fd, question, sizeof(question), 0, &to.sa, len);
	}
}

static void take_answer(struct asking *a, const unsigned char *data, size_t n, const union address *from)
{
	for (unsigned i = 0; i < a->plan->n_nodes; i++) {
		struct cman_peer *p = &a->peers[i];
		union address node;
		socklen_t len;

		if (p->answered || !to_address(a->plan->nodes[i].addr[0], 0, &node, &len) || !is_same_host(&node, from))
			continue;
		p->answered = cman_peer_read_answer(data, n, a->nonce, clu_buf_text(&a->key), a->key.len, &p->facts,
						    &p->key_equal);
		if (p->answered)
			p->clock_ms = ((int64_t)p->facts.wall_us - (int64_t)(a->sent_us / 2 + clu_clock_us(CLOCK_REALTIME) / 2)) / 1000;
		return;
	}
}

/* At a cold start the other machines answer "port unreachable", which ends the wait for them. */
static void take_refusal(struct asking *a)
{
	union { struct cmsghdr head; char room[256]; } control;
	union address to;
	struct msghdr m = { .msg_name = &to, .msg_namelen = sizeof(to), .msg_control = &control, .msg_controllen = sizeof(control) };
	struct sock_extended_err error;

	if (recvmsg(a->fd, &m, MSG_ERRQUEUE) < 0 || m.msg_controllen < CMSG_LEN(sizeof(error)))
		return;
	memcpy(&error, CMSG_DATA(&control.head), sizeof(error));
	for (unsigned i = 0; i < a->plan->n_nodes && error.ee_errno == ECONNREFUSED; i++) {
		union address node;
		socklen_t len;

		a->refused[i] |= to_address(a->plan->nodes[i].addr[0], 0, &node, &len) && is_same_host(&node, &to);
	}
}

static bool have_all(const struct asking *a)
{
	for (unsigned i = 0; i < a->plan->n_nodes; i++)
		if (i != a->plan->own && !a->peers[i].answered && !a->refused[i])
			return false;
	return true;
}

static void hear(struct asking *a, uint64_t until)
{
	struct pollfd p = { .fd = a->fd, .events = POLLIN };

	while (!have_all(a)) {
		unsigned char data[CMAN_PEER_BYTES + 1];
		uint64_t now = cman_now_ms();
		union address from;
		socklen_t len = sizeof(from);
		ssize_t n;

		if (now >= until || poll(&p, 1, (int)(until - now)) <= 0)
			return;
		if (p.revents & POLLERR)
			take_refusal(a);
		n = recvfrom(a->fd, data, sizeof(data), 0, &from.sa, &len);
		if (n > 0)
			take_answer(a, data, (size_t)n, &from);
	}
}

static int ask_for(const struct cman_plan *plan, unsigned wants, bool heed_refusal, uint32_t wait_ms, struct cman_peer *ret)
{
	struct asking a = { .plan = plan, .peers = ret, .key = CLU_BUF_INIT, .wants = wants };
	uint64_t begin = cman_now_ms();

	memset(ret, 0, plan->n_nodes * sizeof(*ret));
	if (cman_peer_key_denied(plan))
		return -EACCES;
	a.fd = open_socket(plan, 0);
	if (a.fd < 0)
		return a.fd;
	/* One of the two fits the socket's family. */
	if (heed_refusal && setsockopt(a.fd, IPPROTO_IPV6, IPV6_RECVERR, &(int){ 1 }, sizeof(int)) < 0)
		(void)setsockopt(a.fd, IPPROTO_IP, IP_RECVERR, &(int){ 1 }, sizeof(int));
	read_key(plan, &a.key);
	if (getrandom(a.nonce, sizeof(a.nonce), 0) != (ssize_t)sizeof(a.nonce)) {
		free_key(&a.key);
		close(a.fd);
		return -EIO;
	}
	for (unsigned i = 1; i <= ROUNDS && !have_all(&a); i++) {
		send_questions(&a);
		hear(&a, begin + (uint64_t)wait_ms * i / ROUNDS);
	}
	free_key(&a.key);
	close(a.fd);
	return 0;
}

int cman_peer_ask(const struct cman_plan *plan, uint32_t wait_ms, struct cman_peer *ret)
{
	return ask_for(plan, CMAN_PEER_WANTS_MORE, false, wait_ms, ret);
}

int cman_peer_ask_at_join(const struct cman_plan *plan, struct cman_peer *ret)
{
	return ask_for(plan, CMAN_PEER_WANTS_MORE, true, CMAN_PEER_WAIT_MS, ret);
}

int cman_peer_ask_with_key(const struct cman_plan *plan, const char *keyfile, struct cman_peer *ret)
{
	static struct cman_plan other;

	other = *plan;
	other.keyfile = keyfile;
	return cman_peer_ask_at_join(&other, ret);
}

int cman_peer_ask_links(const struct cman_plan *plan, uint32_t wait_ms, struct cman_peer *ret)
{
	return ask_for(plan, CMAN_PEER_WANTS_LINKS, true, wait_ms, ret);
}

int cman_peer_ask_delays(const struct cman_plan *plan, uint32_t wait_ms, struct cman_peer *ret)
{
	return ask_for(plan, CMAN_PEER_WANTS_MORE | CMAN_PEER_WANTS_DELAYS, false, wait_ms, ret);
}

int cman_peer_best(const struct cman_plan *plan, const struct cman_peer *peers)
{
	int best = -1;

	for (unsigned i = 0; i < plan->n_nodes; i++) {
		const struct cman_peer *p = &peers[i];

		if (!p->answered || p->facts.crypto != plan->crypto || (plan->crypto && !p->key_equal) || !p->facts.text_len ||
		    (!p->facts.quorate && p->facts.version <= plan->config_version))
			continue;
		if (best < 0 || p->facts.quorate > peers[best].facts.quorate ||
		    (p->facts.quorate == peers[best].facts.quorate && p->facts.version > peers[best].facts.version))
			best = (int)i;
	}
	return best;
}

bool cman_peer_is_too_old(const struct cman_plan *plan, const struct cman_peer *peer)
{
	return peer->answered && (!plan->crypto || peer->key_equal) &&
	       cman_version_compare(peer->facts.release, CLU_PREVIOUS_RELEASE) < 0;
}

bool cman_peer_has_us(const struct cman_plan *plan, const struct clu_buf *text)
{
	char address[CMAN_ADDR_LEN];

	cman_conf_address(clu_buf_text(text), plan->nodes[plan->own].name, address);
	return *address;
}

/* One piece, asked for until it comes. */
static int fetch_part(const struct asking *a, const union address *to, socklen_t to_len, unsigned part, struct clu_buf *ret)
{
	unsigned char question[CMAN_PEER_BYTES];
	struct pollfd p = { .fd = a->fd, .events = POLLIN };

	cman_peer_pack_question(a->nonce, part, question);
	cman_peer_prove_question(question, clu_buf_text(&a->key), a->key.len);
	for (unsigned i = 0; i < PART_TRIES; i++) {
		uint64_t until = cman_now_ms() + PART_MS, now;

		(void)sendto(a->fd, question, sizeof(question), 0, &to->sa, to_len);
		while ((now = cman_now_ms()) < until && poll(&p, 1, (int)(until - now)) > 0) {
			unsigned char data[CMAN_PEER_BYTES + 1];
			union address from;
			socklen_t len = sizeof(from);
			ssize_t n = recvfrom(a->fd, data, sizeof(data), 0, &from.sa, &len);

			if (n > 0 && is_same_host(&from, to) &&
			    cman_peer_read_part(data, (size_t)n, a->nonce, part, clu_buf_text(&a->key), a->key.len, ret))
				return 0;
		}
	}
	return -ETIMEDOUT;
}

int cman_peer_fetch(const struct cman_plan *plan, unsigned node, const struct cman_peer *peer, struct clu_buf *ret)
{
	struct asking a = { .plan = plan, .key = CLU_BUF_INIT };
	size_t begin = ret->len;
	union address to;
	socklen_t len;
	char digest[20];
	int r = 0;

	if (!to_address(plan->nodes[node].addr[0], plan->links[0].port - 1, &to, &len))
		return -EINVAL;
	a.fd = open_socket(plan, 0);
	if (a.fd < 0)
		return a.fd;
	read_key(plan, &a.key);
	if (getrandom(a.nonce, sizeof(a.nonce), 0) != (ssize_t)sizeof(a.nonce))
		r = -EIO;
	for (unsigned part = 1; !r && ret->len - begin < peer->facts.text_len; part++)
		r = fetch_part(&a, &to, len, part, ret);
	free_key(&a.key);
	close(a.fd);
	if (!r && (ret->error || ret->len - begin != peer->facts.text_len ||
		   !cman_conf_is_whole(clu_buf_text(ret) + begin, digest) || strcmp(digest, peer->facts.digest)))
		r = ret->error ? ret->error : -EBADMSG;
	return r;
}

/* ---- answering ---- */

struct answering {
	const struct cman_plan *plan;
	struct clu_buf *key;
	bool lacked_key;	/* the plan's key file was missing, so a joining node gets what corosync runs with */
	const struct clu_buf *planned, *text;	/* made from the version in force; what a joining node gets */
	struct clu_buf running;
	struct cman_peer_facts facts;
	quorum_handle_t quorum;
	struct qb_ipcc_connection *flow;
	struct cman_knet *links;	/* NULL: nothing is known of them */
	struct cman_delay *delay;	/* NULL: nobody wants to know */
	uint64_t delay_until_ms;
	uint64_t second;	/* in which `count` answers were sent */
	unsigned count;
	int fd;
};

static bool is_node(const struct cman_plan *plan, const union address *from)
{
	for (unsigned i = 0; i < plan->n_nodes; i++) {
		for (unsigned l = 0; l < plan->n_links; l++) {
			union address node;
			socklen_t len;

			if (to_address(plan->nodes[i].addr[l], 0, &node, &len) && is_same_host(&node, from))
				return true;
		}
	}
	return false;
}

static void tell_more(struct answering *a, unsigned wants)
{
	struct cmand_hears h;

	memset(&a->facts.delays, 0, sizeof(a->facts.delays));
	if (wants & CMAN_PEER_WANTS_DELAYS) {
		a->delay_until_ms = cman_now_ms() + DELAY_MS;
		if (!a->delay)
			a->delay = cman_delay_open();
		else
			cman_delay_take(a->delay, &a->facts.delays);
	}
	a->facts.n_deaf = 0;
	a->facts.tells_more = a->links && cman_links_look(a->links, &h) == 0;
	for (unsigned i = 0; a->facts.tells_more && i < h.n; i++)
		if (!h.node[i].hears)
			a->facts.deaf[a->facts.n_deaf++] = h.node[i].nodeid;
	if (a->facts.tells_more && wants & CMAN_PEER_WANTS_LINKS)
		cman_links_tell_down(a->links, &a->facts);
}

/* A joining node gets what corosync runs with here, unless the planned text is about to replace that. */
static void choose_text(struct answering *a)
{
	char value[CMAN_OVER_TEXT];
	const char *running;

	clu_buf_free(&a->running);
	cman_doc_read(CMAN_DOC_RUNNING, &a->running);
	running = clu_buf_text(&a->running);
	a->text = a->planned;
	if (cman_conf_is_whole(running, value) && !cman_conf_value(running, "hawser", "joined_with", value, sizeof(value)) &&
		cman_conf_value(running, "hawser", "config_version", value, sizeof(value)) &&
		(!a->planned->len || strtoull(value, NULL, 10) >= a->facts.version ||
			cman_change_may_wait(running, clu_buf_text(a->planned))))
		a->text = &a->running;
	(void)cman_conf_value(clu_buf_text(a->text), "hawser", "digest", a->facts.digest, sizeof(a->facts.digest));
	a->facts.text_len = a->text->len <= CMAN_PEER_TEXT_MAX ? (uint32_t)a->text->len : 0;
}

/* Who proves the common key gets the piece under that key. It is read each time, so that its deletion counts at once. */
static size_t make_part(const struct answering *a, const unsigned char nonce[CMAN_PEER_NONCE], unsigned part, unsigned char *ret)
{
	size_t at = (size_t)(part - 1) * CMAN_PEER_PART, left = at < a->text->len ? a->text->len - at : 0, len;
	struct clu_buf common = CLU_BUF_INIT;
	const struct clu_buf *key = a->key;
	char path[PATH_MAX];

	if (a->plan->crypto && cman_common_key_differs(a->plan->keyfile, path) && clu_store_read(path, CMAN_KEY_MAX, &common) == 0 &&
		cman_peer_is_proven(ret, clu_buf_text(&common), common.len))
		key = &common;
	len = cman_peer_pack_part(part, clu_buf_text(a->text) + (left ? at : 0), left < CMAN_PEER_PART ? left : CMAN_PEER_PART, nonce,
		clu_buf_text(key), key->len, ret);
	free_key(&common);
	return len;
}

/* ret: the question, which the answer replaces. */
static size_t make_answer(struct answering *a, const unsigned char nonce[CMAN_PEER_NONCE], unsigned part, unsigned char *ret)
{
	int quorate = 0;

	if (part)
		return make_part(a, nonce, part, ret);
	choose_text(a);
	a->facts.tells_more = false;
	if (cman_peer_wants(ret))
		tell_more(a, cman_peer_wants(ret));
	clu_flow_wait(a->flow);
	a->facts.wall_us = clu_clock_us(CLOCK_REALTIME);
	a->facts.quorate = quorum_getquorate(a->quorum, &quorate) == CS_OK && quorate;
	return cman_peer_pack_answer(&a->facts, nonce, clu_buf_text(a->key), a->key->len, ret);
}

/* Sleeps until a question comes; meanwhile, while somebody wants to know it, looks how late this node is. */
static int sleep_or_measure(struct answering *a)
{
	struct pollfd p = { .fd = a->fd, .events = POLLIN };

	for (;;) {
		uint64_t begin = cman_delay_now_us();
		int n;

		if (a->delay && cman_now_ms() >= a->delay_until_ms) {
			cman_delay_close(a->delay);
			a->delay = NULL;
		}
		n = poll(&p, 1, a->delay ? CMAN_DELAY_TICK_MS : -1);
		if (n < 0 && errno != EINTR)
			return -errno;
		if (n > 0)
			return 0;
		if (n == 0 && a->delay)
			cman_delay_tick(a->delay, cman_delay_now_us() - begin);
	}
}

static void read_running_key(struct clu_buf *key)
{
	struct clu_buf running = CLU_BUF_INIT;
	char path[PATH_MAX];

	free_key(key);
	cman_doc_read(CMAN_DOC_RUNNING, &running);
	if (cman_conf_value(clu_buf_text(&running), "totem", "keyfile", path, sizeof(path)))
		(void)clu_store_read(path, CMAN_KEY_MAX, key);
	clu_buf_free(&running);
}

static void answer_one(struct answering *a)
{
	unsigned char data[CMAN_PEER_BYTES + 1], nonce[CMAN_PEER_NONCE];
	union address from;
	socklen_t len = sizeof(from);
	unsigned part;
	ssize_t n = recvfrom(a->fd, data, sizeof(data), 0, &from.sa, &len);

	if (n < 0 || !cman_peer_read_question(data, (size_t)n, nonce, &part))
		return;
	if (a->lacked_key)
		read_running_key(a->key);
	if (!is_node(a->plan, &from) && !cman_peer_is_proven(data, clu_buf_text(a->key), a->key->len))
		return;
	if (a->second != cman_now_ms() / 1000) {
		a->second = cman_now_ms() / 1000;
		a->count = 0;
	}
	if (++a->count <= ANSWERS_A_SECOND)
		(void)sendto(a->fd, data, make_answer(a, nonce, part, data), 0, &from.sa, len);
}

static int answer_all(struct answering *a)
{
	int r;

	while ((r = sleep_or_measure(a)) == 0)
		answer_one(a);
	return r;
}

/*
 * Every new version of cluster.conf restarts this program, and corosync clears megabytes for each new connection. So the
 * connections wait for the first question that needs them, or until the update is over.
 */
static int connect_later(struct answering *a)
{
	struct pollfd p = { .fd = a->fd, .events = POLLIN };
	quorum_callbacks_t callbacks = { NULL };
	uint32_t type;

	(void)poll(&p, 1, CONNECT_AFTER_MS);
	if (quorum_initialize(&a->quorum, &callbacks, &type) != CS_OK)
		return -ENOTCONN;
	a->flow = clu_flow_open();
	a->links = cman_links_open();
	cman_version_corosync(a->facts.corosync, sizeof(a->facts.corosync));
	return 0;
}

int cman_peer_answer(const struct clu_conf *conf, const char *name, struct clu_buf *errs)
{
	const struct cman_overrides none = CMAN_NO_OVERRIDES;
	struct clu_buf text = CLU_BUF_INIT, warns = CLU_BUF_INIT, key = CLU_BUF_INIT;
	struct answering a = { .key = &key, .planned = &text, .text = &text, .facts = { .release = PACKAGE_VERSION } };
	static struct cman_plan plan, bare;
	int r;

	a.plan = &plan;
	if (name && cman_doc_joined_plainly()) {
		r = cman_doc_plan(conf, name, &none, &plan, &text, &warns, errs);
		/* While a name has no address, a node can join only with what corosync runs with here. */
		if (r < 0 && cman_doc_plan_in_part(conf, name, &plan)) {
			clu_buf_free(errs);
			clu_buf_free(&text);
			r = 0;
		}
	} else {
		const struct cman_member *own;
		const struct cman_info *info;

		r = cman_info_get_brief(false, &info);
		if (r < 0) {
			cman_call_explain(r, errs);
			return r;
		}
		cman_info_end_brief(0);
		own = cman_info_own(info);
		name = own ? own->name : NULL;
		/* What concerns the others: nothing of this node's own command line but the port it talks from. */
		r = cman_doc_plan_running(info, conf, &plan, &text, &warns, errs);
		if (!r && plan.transport == CMAN_KNET) {
			clu_buf_free(&text);
			r = cman_doc_plan(conf, name, &none, &bare, &text, &warns, errs);
		}
	}
	clu_buf_free(&warns);
	if (r < 0 || plan.transport != CMAN_KNET)
		goto out;	/* the other transports have the port for themselves, and no key to compare */
	a.lacked_key = plan.crypto && access(plan.keyfile, F_OK) < 0;
	if (a.lacked_key)
		clu_buf_free(&text);
	read_key(&plan, &key);
	snprintf(a.facts.name, sizeof(a.facts.name), "%.127s", name ? name : "");
	a.facts.version = clu_conf_version(conf);
	a.facts.crypto = plan.crypto;
	a.fd = open_socket(&plan, plan.links[0].port - 1);
	r = a.fd < 0 ? a.fd : connect_later(&a);
	if (r < 0) {
		clu_buf_printf(errs, "UDP port %u of %s cannot be used to answer nodes that want to join: %s; a node that was away while "
			       "nodes were added or removed cannot learn of it here\n", plan.links[0].port - 1,
			       plan.nodes[plan.own].addr[0], strerror(-r));
		goto out;
	}
	r = answer_all(&a);
	cman_links_close(a.links);
	clu_buf_free(&a.running);
	clu_flow_close(a.flow);
	close(a.fd);
out:
	free_key(&key);
	clu_buf_free(&text);
	return r;
}

bool cman_peer_key_denied(const struct cman_plan *plan)
{
	return plan->crypto && access(plan->keyfile, R_OK) < 0 && errno == EACCES;
}
