/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ipvs back end: requests to the kernel's ip_vs. Nothing is flushed: only services of our own are touched. */
#include "config.h"

#include "lvs_director.h"

#include <errno.h>
#include <linux/ip_vs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <netlink/genl/ctrl.h>
#include <netlink/genl/genl.h>
#include <netlink/netlink.h>

#include "lvs_clock.h"
#include "lvs_ipvs_msg.h"
#include "lvs_nft_table.h"
#include "lvs_sysctl.h"

#define ANSWER_BYTES 32768	/* the most that the kernel puts into one part of a listing */
#define BLOCKED_CONNECTIONS 3
#define BLOCKED_MS 5000		/* the kernel sums its counters every 2 s */
#define EXPIRE_TEMPLATES "net/ipv4/vs/expire_quiescent_template"

struct ipvs_director {
	struct lvs_director base;
	struct nl_sock *sock;
	int family;
	struct lvs_table owned;	/* identities of the services that may be in the kernel because of us */
	bool applied;		/* this process has changed the table */
	bool unsure;		/* the last change failed half way */
	int error;		/* of the request under way: the kernel's own negative errno */
	struct lvs_counts answered;	/* of all servers behind NAT, when their replies last changed */
	uint64_t unanswered_ms;	/* since when BLOCKED_CONNECTIONS more have no reply; 0: they are fewer */
};

static struct ipvs_director *self(struct lvs_director *d)
{
	return (struct ipvs_director *)d;
}

/* libnl folds several errors into one of its own: keep the kernel's number. */
static int on_error(struct sockaddr_nl *from, struct nlmsgerr *e, void *arg)
{
	((struct ipvs_director *)arg)->error = e->error;
	return NL_STOP;
}

static int on_done(struct nl_msg *m, void *arg)
{
	return NL_STOP;
}

/* Sends a request (and frees it), reads until it is acknowledged. on_answer may be NULL. */
static int request(struct ipvs_director *v, struct nl_msg *m, nl_recvmsg_msg_cb_t on_answer, void *arg)
{
	struct nl_cb *cb = m ? nl_cb_alloc(NL_CB_DEFAULT) : NULL;
	int r;

	if (!cb) {
		nlmsg_free(m);
		return -ENOMEM;
	}
	v->error = 1;
	nl_cb_err(cb, NL_CB_CUSTOM, on_error, v);
	nl_cb_set(cb, NL_CB_ACK, NL_CB_CUSTOM, on_done, NULL);
	if (on_answer)
		nl_cb_set(cb, NL_CB_VALID, NL_CB_CUSTOM, on_answer, arg);
	r = nl_send_auto(v->sock, m);
	if (r >= 0)
		r = nl_recvmsgs(v->sock, cb);
	nlmsg_free(m);
	nl_cb_put(cb);
	if (v->error <= 0)
		return v->error;
	return r < 0 ? -EIO : 0;
}

/* Desirable settings of doc/ipvs.md 3; a kernel or container without them works all the same. */
static void set_vs_sysctl(const char *name, const char *only_if, const char *value)
{
	char path[96], now[32];

	snprintf(path, sizeof(path), "net/ipv4/vs/%s", name);
	if (lvs_sysctl_get(path, now, sizeof(now)) == 0 && !strcmp(now, only_if))
		(void)lvs_sysctl_set(path, value);
}

static struct lvs_director *ipvs_close(struct lvs_director *d)
{
	if (d) {
		nl_socket_free(self(d)->sock);
		lvs_table_done(&self(d)->owned);
		free(d);
	}
	return NULL;
}

static int ipvs_connect(struct lvs_director **ret, struct clu_buf *why)
{
	struct ipvs_director *v = calloc(1, sizeof(*v));
	int r;

	if (!v)
		return -ENOMEM;
	v->base = (struct lvs_director){ &lvs_ipvs_ops, -1 };
	v->sock = nl_socket_alloc();
	if (!v->sock) {
		free(v);
		return -ENOMEM;
	}
	r = genl_connect(v->sock);
	/* Asking for the family by name makes the kernel load the module where it can. */
	v->family = r < 0 ? r : genl_ctrl_resolve(v->sock, IPVS_GENL_NAME);
	if (v->family < 0) {
		clu_buf_str(why, r < 0 ? "generic netlink: cannot be opened; check the kernel\n"
			: "ip_vs: this kernel has no IPVS; load it with \"modprobe ip_vs\", or use the nft director\n");
		ipvs_close(&v->base);
		return r < 0 ? -EIO : -ENOENT;
	}
	nl_socket_set_msg_buf_size(v->sock, ANSWER_BYTES);
	nl_socket_disable_msg_peek(v->sock);
	*ret = &v->base;
	return 0;
}

static int ipvs_open(const char *instance, struct lvs_director **ret, struct clu_buf *why)
{
	int r = ipvs_connect(ret, why);

	if (r == 0)
		set_vs_sysctl("expire_nodest_conn", "0", "1");
	return r;
}

int lvs_ipvs_probe(struct clu_buf *why)
{
	struct lvs_director *d;
	int r = ipvs_connect(&d, why);

	if (r == 0)
		ipvs_close(d);
	return r;
}

static int ipvs_check(const char *file, const struct lvs_conf *conf, struct clu_buf *why)
{
	int r = 0;

	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		const struct lvs_virtual *v = &conf->virtuals[i];

		for (unsigned k = 0; v->active && k < v->n_servers; k++) {
			const struct lvs_server *s = &v->servers[k];
			bool local = lvs_addr_is_loopback(&s->addr);

			if (!s->active || s->port == v->port || lvs_method_of(conf, v, s) != LVS_NAT ||
				!(local || (v->fwmark && v->persistent_s)))
				continue;
			clu_buf_printf(why, "%s:%u: server \"%s\": port %u: %s; let the server listen on port %u%s\n", file, s->line,
				s->name, s->port, local ? "ip_vs cannot map a port for a loopback address"
				: "ip_vs keeps the port of a packet in a persistent service by fwmark", v->port,
				local ? ", or write another address of the router" : ", or remove fwmark");
			r = -EDOM;
		}
	}
	return r;
}

static int explain(struct ipvs_director *v, int r, const char *what, const struct lvs_svc *s, struct clu_buf *why)
{
	char text[LVS_SVC_TEXT];

	if (r < 0 && why)
		clu_buf_printf(why, "ip_vs refused to %s%s%s: %s%s", what, s ? " " : "", s ? lvs_svc_text(s, text) : "",
			strerror(-r), r == -EPERM ? " (needs CAP_NET_ADMIN)"
			: r == -ENOENT && s ? " (is the module of its scheduler there?)" : "");
	return r;
}

static int ipvs_timeouts(struct lvs_director *d, unsigned tcp_s, unsigned tcpfin_s, unsigned udp_s,
	struct clu_buf *why)
{
	struct ipvs_director *v = self(d);

	if (!tcp_s && !tcpfin_s && !udp_s)
		return 0;
	return explain(v, request(v, lvs_ipvs_timeouts_msg(v->family, tcp_s, tcpfin_s, udp_s), NULL, NULL),
		"set time-outs", NULL, why);
}

/* The kernel loads the scheduler of a new service first, and then refuses an IPv6 prefix of length 0. */
static int ipvs_prepare(struct lvs_director *d, const struct lvs_table *t, struct clu_buf *why)
{
	struct ipvs_director *v = self(d);

	for (unsigned i = 0; i < t->n_svcs; i++) {
		struct lvs_svc refused = { .addr.family = AF_INET6, .port = 1, .sched = t->svcs[i].sched };
		int r = request(v, lvs_ipvs_msg(v->family, IPVS_CMD_NEW_SERVICE, NLM_F_ACK, &refused, true, NULL), NULL, NULL);

		if (r < 0 && r != -EINVAL && r != -EAFNOSUPPORT)
			return explain(v, r, "add service", &t->svcs[i], why);
	}
	return 0;
}

struct dump {
	struct lvs_table *table;	/* services are added here ... */
	const struct lvs_table *only;	/* ... when this one has them (NULL: all) */
	struct lvs_svc *svc;		/* destinations are added here */
	int error;
};

static int on_svc(struct nl_msg *m, void *arg)
{
	struct dump *d = arg;
	struct lvs_svc s;

	if (lvs_ipvs_read_svc(nlmsg_hdr(m), &s) < 0)
		return NL_OK;	/* a protocol or family that lvs.cf cannot name: not ours */
	if (d->only && !lvs_table_find(d->only, &s))
		return NL_OK;
	if (!lvs_table_add(d->table, &s))
		d->error = -ENOMEM;
	return NL_OK;
}

static int on_dest(struct nl_msg *m, void *arg)
{
	struct dump *d = arg;
	struct lvs_counts counts;
	struct lvs_dest dest;

	if (lvs_ipvs_read_dest(nlmsg_hdr(m), d->svc->addr.family, &dest, &counts) < 0)
		return NL_OK;
	/* The kernel counts every UDP client as inactive. */
	dest.counts = counts;
	if (d->svc->udp) {
		dest.counts.open += counts.closing;
		dest.counts.closing = 0;
	}
	if (lvs_svc_put(d->svc, &dest) < 0)
		d->error = -ENOMEM;
	return NL_OK;
}

static int get_dests(struct ipvs_director *v, struct dump *d)
{
	int r = request(v, lvs_ipvs_msg(v->family, IPVS_CMD_GET_DEST, NLM_F_DUMP, d->svc, false, NULL), on_dest, d);

	return r < 0 ? r : d->error;
}

/* The kernel's services that are also in `only`, with their destinations. */
static int get_table(struct ipvs_director *v, const struct lvs_table *only, struct lvs_table *ret)
{
	struct dump d = { .table = ret, .only = only };
	int r = request(v, lvs_ipvs_msg(v->family, IPVS_CMD_GET_SERVICE, NLM_F_DUMP, NULL, false, NULL), on_svc, &d);

	r = r < 0 ? r : d.error;
	for (unsigned i = 0; r >= 0 && i < ret->n_svcs; i++) {
		d.svc = &ret->svcs[i];
		r = get_dests(v, &d);
	}
	return r;
}

/* Repeating a change that was carried out already is not an error (a failed apply is repeated). */
static int carry_out(struct ipvs_director *v, const struct lvs_change *c, struct clu_buf *why)
{
	static const struct {
		uint8_t cmd;
		bool full;
		uint8_t again;		/* instead, when the kernel says `already` */
		int already;
		int fine;		/* this error means: it is so */
		const char *what;
	} how[LVS_NCHANGES] = {
		[LVS_ADD_SVC] = { IPVS_CMD_NEW_SERVICE, true, IPVS_CMD_SET_SERVICE, -EEXIST, 0, "add service" },
		[LVS_SET_SVC] = { IPVS_CMD_SET_SERVICE, true, IPVS_CMD_NEW_SERVICE, -ESRCH, 0, "change service" },
		[LVS_ADD_DEST] = { IPVS_CMD_NEW_DEST, false, IPVS_CMD_SET_DEST, -EEXIST, 0, "add a server to" },
		[LVS_SET_DEST] = { IPVS_CMD_SET_DEST, false, IPVS_CMD_NEW_DEST, -ENOENT, 0, "change a server of" },
		[LVS_DEL_DEST] = { IPVS_CMD_DEL_DEST, false, 0, 0, -ENOENT, "remove a server from" },
		[LVS_DEL_SVC] = { IPVS_CMD_DEL_SERVICE, false, 0, 0, -ESRCH, "remove service" },
	};
	int r;

	r = request(v, lvs_ipvs_msg(v->family, how[c->kind].cmd, NLM_F_ACK, c->svc, how[c->kind].full, c->dest), NULL,
		NULL);
	if (r < 0 && how[c->kind].already == r)
		r = request(v, lvs_ipvs_msg(v->family, how[c->kind].again, NLM_F_ACK, c->svc, how[c->kind].full,
			c->dest), NULL, NULL);
	if (r < 0 && how[c->kind].fine == r)
		r = 0;
	return explain(v, r, how[c->kind].what, c->svc, why);
}

static int own(struct ipvs_director *v, const struct lvs_table *t)
{
	for (unsigned i = 0; t && i < t->n_svcs; i++) {
		if (!lvs_table_add(&v->owned, &t->svcs[i]))
			return -ENOMEM;
	}
	return 0;
}

static bool keeps_sessions(void)
{
	char now[16];

	return lvs_sysctl_get(EXPIRE_TEMPLATES, now, sizeof(now)) < 0 || !strcmp(now, "0");
}

/* Only the replies of NAT pass the forward chains, and ip_vs counts them after those. A UDP server need not reply. */
static void count_replies(struct ipvs_director *v, const struct lvs_table *t)
{
	struct lvs_counts sum = { .connections = 0 };

	for (unsigned i = 0; i < t->n_svcs; i++) {
		for (unsigned k = 0; !t->svcs[i].udp && !t->svcs[i].fwmark && k < t->svcs[i].n_dests; k++) {
			const struct lvs_dest *d = &t->svcs[i].dests[k];

			sum.connections += d->method == LVS_NAT ? d->counts.connections : 0;
			sum.replies += d->counts.replies;
		}
	}
	if (sum.replies != v->answered.replies || sum.connections < v->answered.connections)
		v->answered = sum;
	if (sum.connections < v->answered.connections + BLOCKED_CONNECTIONS)
		v->unanswered_ms = 0;
	else if (!v->unanswered_ms)
		v->unanswered_ms = lvs_now_ms();
}

static bool ipvs_is_blocked(struct lvs_director *d)
{
	return self(d)->unanswered_ms && lvs_now_ms() >= self(d)->unanswered_ms + BLOCKED_MS;
}

static int ipvs_read(struct lvs_director *d, const struct lvs_table *known, bool counts, struct lvs_table *ret,
	struct clu_buf *why)
{
	struct ipvs_director *v = self(d);
	int r = own(v, known);

	*ret = (struct lvs_table){ NULL, 0 };
	r = explain(v, r < 0 ? r : get_table(v, &v->owned, ret), "list services", NULL, why);
	if (r < 0)
		lvs_table_done(ret);
	else
		count_replies(v, ret);
	/* The kernel does not list it. An adopted table has the setting that is found. */
	for (unsigned i = 0; known && i < ret->n_svcs; i++) {
		const struct lvs_svc *s = lvs_table_find(known, &ret->svcs[i]);

		ret->svcs[i].keep_sessions = v->applied ? s && s->keep_sessions : ret->svcs[i].persistent_s && keeps_sessions();
	}
	return r;
}

static bool changes_scheduler(const struct lvs_table *have, const struct lvs_change *c)
{
	return c->kind == LVS_SET_SVC && lvs_table_find(have, c->svc)->sched != c->svc->sched;
}

/*
 * While ip_vs exchanges a scheduler it refuses new clients by ICMP (doc/ipvs.md 1). Without that message they try again.
 * The table ends with its socket, also at a crash. A kernel that lacks nf_tables or the owner flag gets the change all the same.
 */
static void mute_refusals(struct lvs_nft_table *t)
{
	char text[384];
	struct clu_buf ignored = CLU_BUF_INIT;

	snprintf(t->name, sizeof(t->name), "hawser-mute-%d", (int)getpid());
	snprintf(text, sizeof(text), "table inet %s {\nflags owner\nchain output {\ntype filter hook output priority filter\n"
		"icmp type destination-unreachable icmp code port-unreachable drop\n"
		"icmpv6 type destination-unreachable icmpv6 code port-unreachable drop\n}\n}\n", t->name);
	if (lvs_nft_table_open(t, &ignored) == 0)
		(void)lvs_nft_table_run(t, text, NULL);
	clu_buf_free(&ignored);
}

static int apply_difference(struct ipvs_director *v, const struct lvs_table *have, const struct lvs_table *want,
	struct clu_buf *why)
{
	struct lvs_nft_table mute = { .changes = -1 };
	struct lvs_change *list = NULL;
	int n = lvs_table_diff(have, want, &list), r = n < 0 ? n : 0;

	for (int i = 0; r >= 0 && i < n; i++) {
		if (!mute.name[0] && changes_scheduler(have, &list[i]))
			mute_refusals(&mute);
		r = carry_out(v, &list[i], why);
	}
	lvs_nft_table_close(&mute);
	free(list);
	return r;
}

/*
 * keep_sessions is one setting for all services of the kernel. It is set before each change of a weight, and is not read back:
 * two routers that disagree would undo each other's setting every second.
 */
static void set_keep_sessions(const struct lvs_table *t)
{
	const struct lvs_svc *persistent = NULL;

	for (unsigned i = 0; i < t->n_svcs; i++) {
		if (t->svcs[i].persistent_s && (!persistent || t->svcs[i].keep_sessions))
			persistent = &t->svcs[i];
	}
	if (persistent)
		(void)lvs_sysctl_set(EXPIRE_TEMPLATES, persistent->keep_sessions ? "0" : "1");
}

static int ipvs_apply(struct lvs_director *d, const struct lvs_table *have, const struct lvs_table *want,
	struct clu_buf *why)
{
	struct ipvs_director *v = self(d);
	struct lvs_table found;
	int r = own(v, want);

	set_keep_sessions(want);
	/* When the kernel refuses, `have` may be out of date: the second attempt starts from what the kernel lists. */
	if (r >= 0 && (!have || v->unsure || apply_difference(v, have, want, NULL) < 0)) {
		r = ipvs_read(d, have, false, &found, why);
		if (r >= 0)
			r = apply_difference(v, &found, want, why);
		lvs_table_done(&found);
	}
	v->applied = true;
	v->unsure = r < 0;
	if (r < 0)
		return r;
	lvs_table_done(&v->owned);
	return own(v, want);
}

static int ipvs_forget(struct lvs_director *d, const struct lvs_table *failed)
{
	return 0;	/* expire_nodest_conn, set at open, does it at the next packet */
}

static int ipvs_sync(struct lvs_director *d, unsigned roles, const char *iface, unsigned id, struct clu_buf *why)
{
	struct ipvs_director *v = self(d);

	/* By default the kernel syncs a connection at its third packet and every 50th: an idle one would expire. */
	if (iface && (roles & LVS_SYNC_MASTER)) {
		set_vs_sysctl("sync_refresh_period", "0", "30");
		set_vs_sysctl("sync_threshold", "3\t50", "0 0");
	}
	for (unsigned role = LVS_SYNC_MASTER; role <= LVS_SYNC_BACKUP; role++) {
		unsigned state = role == LVS_SYNC_MASTER ? IP_VS_STATE_MASTER : IP_VS_STATE_BACKUP;
		int r = roles & role ? request(v, lvs_ipvs_sync_msg(v->family, state, iface, id), NULL, NULL) : 0;

		if (r < 0 && r != (iface ? -EEXIST : -ESRCH))
			return explain(v, r, iface ? "start connection sync" : "stop connection sync", NULL, why);
	}
	return 0;
}

static int ipvs_clear(struct lvs_director *d, const struct lvs_table *have, struct clu_buf *why)
{
	struct ipvs_director *v = self(d);
	int first = own(v, have);

	for (unsigned i = 0; i < v->owned.n_svcs; i++) {
		struct lvs_change c = { LVS_DEL_SVC, &v->owned.svcs[i], NULL };
		int r = carry_out(v, &c, why);

		first = first ? first : r;
	}
	return first;
}

const struct lvs_director_ops lvs_ipvs_ops = {
	.name = "ipvs",
	.about = "ip_vs through generic netlink",
	.check = ipvs_check,
	.open = ipvs_open,
	.prepare = ipvs_prepare,
	.timeouts = ipvs_timeouts,
	.apply = ipvs_apply,
	.forget = ipvs_forget,
	.read = ipvs_read,
	.sync = ipvs_sync,
	.is_blocked = ipvs_is_blocked,
	.blocked_text = "no reply of a real server passes the router; let the firewall's forward chains accept packets from the"
			" servers in any state, and make nat_router the servers' gateway",
	.clear = ipvs_clear,
	.close = ipvs_close,
};
