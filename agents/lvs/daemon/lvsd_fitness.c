/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The process "lvs-fitness", on each node under rgmanager. It surveys the node's networks as pulse does, and tells the result to
 * the other nodes in a process group of corosync. Where the router runs, it has the service relocated to a fitter node.
 *
 * It asks for a relocation and does not fail the resource's check. A failed check would restart or disable the service by its
 * recovery policy, or leave it stopped if the fitter node may not run it.
 */
#include "config.h"

#include "lvsd.h"

#include <corosync/cpg.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "clu_child.h"
#include "clu_client.h"
#include "clu_conf.h"
#include "clu_log.h"
#include "clu_path.h"
#include "clu_running.h"
#include "lvs_clock.h"
#include "lvs_cluster.h"
#include "lvs_parse.h"
#include "lvs_yield.h"
#include "lvsd_peers.h"
#include "lvsd_run.h"
#include "lvsd_status.h"
#include "pulse_core.h"
#include "pulse_neigh.h"
#include "rgmanager.pb-c.h"

#define TICK_MS 1000
#define ASK_MS 50 /* between requests for a fresh message */
#define REREAD_MS 5000 /* of the configuration */
#define FRESH_MS 5000 /* of the file that lvsd reads */
#define ORPHAN_MS 3000 /* without rgmanager, which may be restarting */
#define REFUSED_MS 5000 /* until rgmanager is asked again about a node */
#define TRIED_MS 300000 /* until a node is tried again on which the router has not arrived */
#define RELOCATE_MS 600000
#define ADDRESS_BYTES 17 /* before the heartbeat: 4, 6 or 0, and a host of the public network */
#define FAULT_MAX 256

struct monitor {
	const char *name;
	qb_loop_t *loop;
	qb_loop_timer_handle timer;
	struct clu_children *children;
	struct pulse_neigh *neigh;
	cpg_handle_t cpg;
	uint32_t id;
	bool configured; /* a configuration has been read */
	bool faulty; /* the last one was */
	bool lacks_link, serves, relocating;
	struct pulse_reach reach;
	struct pulse_fitness sent;
	struct lvs_yield yield;
	uint64_t steady_ms, tick_ms, reread_ms, asked_ms, managed_ms;
	char fault[FAULT_MAX];
};

/* A router that runs needs no file; one that is to start does. */
static struct pulse_fitness fitness(const struct monitor *m)
{
	bool unable = m->lacks_link || (!m->serves && (m->faulty || !m->configured));

	return (struct pulse_fitness){ .health = unable ? PULSE_UNABLE : PULSE_HEALTHY, .reach = m->reach };
}

/* CLAIMING asks the others for a fresh message. A message that cannot be sent is made good by the next one. */
static void send_fitness(struct monitor *m, enum pulse_state state)
{
	struct pulse_heartbeat h = { .state = state, .fitness = fitness(m) };
	struct lvs_addr known = pulse_neigh_next_known(m->neigh);
	uint8_t version = known.family == AF_INET6 ? 6 : 4 * (known.family == AF_INET);
	struct clu_buf bytes = CLU_BUF_INIT;

	clu_buf_append(&bytes, &version, 1);
	clu_buf_append(&bytes, known.a, ADDRESS_BYTES - 1);
	pulse_heartbeat_write(&h, &bytes);
	if (!bytes.error && cpg_mcast_joined(m->cpg, CPG_TYPE_AGREED, &(struct iovec){ bytes.data, bytes.len }, 1) == CS_OK)
		m->sent = h.fitness;
	clu_buf_free(&bytes);
}

static void report(struct monitor *m)
{
	send_fitness(m, m->serves ? PULSE_ACTIVE : PULSE_STANDBY);
}

/* ---- giving way ---- */

/* By its failover domain, drains, freezes and all else. */
static bool would_move(const char *service, const char *node, uint32_t id)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	ProtobufCMessage *answer;
	bool moves;

	q.verb = (char *)"dry_run";
	q.op = (char *)"relocate";
	q.svc = (char *)service;
	q.node = (char *)node;
	if (clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor, &answer) < 0)
		return false;
	moves = !((Hawser__RgAnswer *)answer)->code && ((Hawser__RgAnswer *)answer)->owner == id;
	protobuf_c_message_free_unpacked(answer, NULL);
	return moves;
}

static void give_way(struct monitor *m, uint32_t id)
{
	struct clu_buf service = CLU_BUF_INIT, ignored = CLU_BUF_INIT;
	struct clu_conf *cluster = NULL;
	int r = clu_conf_load(clu_path(CLU_PATH_CONF), &cluster, &ignored);
	const char *node = r < 0 ? NULL : clu_conf_node_name(cluster, id);

	m->relocating = node && lvs_cluster_service(cluster, m->name, &service) && would_move(clu_buf_text(&service), node, id);
	lvs_yield_bar(&m->yield, id, lvs_now_ms() + (m->relocating ? TRIED_MS : REFUSED_MS));
	if (m->relocating) {
		const char *const argv[] = { HAWSER_SBIN_DIR "/clusvcadm", "-r", clu_buf_text(&service), "-m", node, NULL };

		clu_log(CLU_WARNING, "%s: %s is relocated to %s, which is fitter: %s", m->name, clu_buf_text(&service), node,
			m->fault[0] ? m->fault : "it reaches more real servers");
		clu_children_run(m->children, &(struct clu_run){ .id = id, .argv = argv, .deadline_ms = RELOCATE_MS });
	}
	clu_conf_unref(cluster);
	clu_buf_free(&service);
	clu_buf_free(&ignored);
}

static void on_relocated(void *ctx, const struct clu_child_end *e)
{
	struct monitor *m = ctx;

	m->relocating = false;
	if (e->start_error || e->timed_out || e->exit_code)
		clu_log(CLU_ERR, "%s: the relocation has failed: %s; see the log of rgmanager", m->name,
			e->start_error ? strerror(-e->start_error) : e->tail);
}

/* ---- what lvsd reads ---- */

static const char *fault_of(const struct monitor *m)
{
	if (m->lacks_link)
		return "a device of a floating address has no link";
	if (m->reach.lost_networks)
		return "no gateway or neighbour answers on a public network";
	return m->reach.failed_tracks ? "fitness_program fails" : "";
}

static void note_fault(struct monitor *m)
{
	if (strcmp(m->fault, fault_of(m)))
		clu_log(*fault_of(m) ? CLU_WARNING : CLU_NOTICE, "%s: %s", m->name,
			*fault_of(m) ? fault_of(m) : "this node is fit again");
	snprintf(m->fault, sizeof(m->fault), "%s", fault_of(m));
}

/* Without the file lvsd fails its check when a link is lost. */
static void publish(const struct monitor *m)
{
	struct clu_buf text = CLU_BUF_INIT;

	clu_buf_str(&text, m->fault);
	if (!m->configured || !m->yield.n || lvsd_file_write(m->name, LVSD_FITNESS, &text) < 0)
		lvsd_file_remove(m->name, LVSD_FITNESS);
	clu_buf_free(&text);
}

bool lvsd_fitness_is_judged(const char *name, struct clu_buf *ret_fault)
{
	struct clu_buf text = CLU_BUF_INIT;
	uint64_t age_ms;
	bool judged = lvsd_file_read(name, LVSD_FITNESS, FAULT_MAX, &text, &age_ms) >= 0 && age_ms < FRESH_MS;

	if (judged && ret_fault)
		clu_buf_str(ret_fault, clu_buf_text(&text));
	clu_buf_free(&text);
	return judged;
}

bool lvsd_fitness_saw_router(const char *name)
{
	struct clu_buf text = CLU_BUF_INIT;
	uint64_t age_ms;
	bool seen = lvsd_file_read(name, LVSD_SEEN, 0, &text, &age_ms) >= 0 && age_ms < LVSD_HANDOVER_MS;

	clu_buf_free(&text);
	return seen;
}

/* ---- events ---- */

static void on_timer(void *data);

/* After every event. */
static void decide(struct monitor *m)
{
	uint64_t now = lvs_now_ms(), next;
	struct pulse_fitness own;
	uint32_t fitter;

	m->serves = lvsd_file_exists(m->name, LVSD_STATE); /* lvsd has a record while its addresses are up */
	own = fitness(m);
	note_fault(m);
	if (!pulse_fitness_equal(&own, &m->sent))
		report(m);
	fitter = lvs_yield_choose(&m->yield, m->serves && !m->relocating ? &own : NULL, m->steady_ms, now);
	if (fitter)
		give_way(m, fitter);
	next = lvs_yield_deadline(&m->yield);
	if (!fitter && next <= now && now >= m->asked_ms + ASK_MS) {
		m->asked_ms = now;
		send_fitness(m, PULSE_CLAIMING);
	}
	if (next <= now)
		next = now + ASK_MS;
	if (next > m->tick_ms)
		next = m->tick_ms;
	if (m->timer)
		(void)qb_loop_timer_del(m->loop, m->timer);
	next = next > now ? next - now : 0;
	if (qb_loop_timer_add(m->loop, QB_LOOP_MED, next * UINT64_C(1000000), m, on_timer, &m->timer) < 0)
		qb_loop_stop(m->loop);
}

static void on_findings(void *ctx, const struct pulse_findings *f)
{
	struct monitor *m = ctx;
	bool recovered = m->reach.plan && f->reach.plan &&
			 (f->reach.lost_networks < m->reach.lost_networks || (!m->reach.servers && f->reach.servers));
	json_t *answer;

	m->reach = f->reach;
	m->lacks_link = f->no_link[0] != '\0';
	/* lvsd then discards what its checks have seen meanwhile. */
	if (recovered && m->serves && lvsd_ask(m->name, "announce", LVSD_CLIENT_MS, &answer) >= 0)
		json_decref(answer);
	decide(m);
}

/* A faulty configuration leaves the survey as it is; lvsd reports the fault. False: the resource is gone. */
static bool read_configuration(struct monitor *m)
{
	struct clu_buf ignored = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;
	int r = lvs_cluster_load(m->name, LVSD_DEFAULT_CONF, &conf, &ignored, &ignored);

	m->faulty = r < 0 || (r > 0 && lvs_conf_check(m->name, conf, &ignored, &ignored));
	clu_buf_free(&ignored);
	if (r > 0) {
		m->configured = true;
		m->steady_ms = conf->pair.deadtime_ms / 2;
		pulse_neigh_configure(m->neigh, conf);
	}
	if (r == 0 && m->configured)
		(void)lvsd_standby_end(m->name);
	return r != 0;
}

static void tick(struct monitor *m, uint64_t now)
{
	m->tick_ms = now + TICK_MS;
	if (clu_running("rgmanager"))
		m->managed_ms = now;
	if (now >= m->reread_ms) {
		m->reread_ms = now + REREAD_MS;
		(void)clu_log_reopen(); /* no signal tells this process of a rotation */
		if (!read_configuration(m))
			qb_loop_stop(m->loop);
	}
	if (now > m->managed_ms + ORPHAN_MS)
		qb_loop_stop(m->loop);
	report(m);
	publish(m);
}

static void on_timer(void *data)
{
	struct monitor *m = data;
	uint64_t now = lvs_now_ms();

	m->timer = 0;
	if (now >= m->tick_ms)
		tick(m, now);
	decide(m);
}

static void look_at_links(struct monitor *m)
{
	m->lacks_link = m->configured && pulse_neigh_lacks_link(m->neigh);
}

static int32_t on_links(int32_t fd, int32_t revents, void *data)
{
	char byte;

	while (recv(fd, &byte, 1, 0) >= 0 || errno == ENOBUFS)
		;
	look_at_links(data);
	decide(data);
	return 0;
}

static struct monitor *monitor_of(cpg_handle_t cpg)
{
	void *m = NULL;

	(void)cpg_context_get(cpg, &m);
	return m;
}

static void on_message(cpg_handle_t cpg, const struct cpg_name *group, uint32_t id, uint32_t pid, void *data, size_t len)
{
	struct monitor *m = monitor_of(cpg);
	const uint8_t *bytes = data;
	struct pulse_heartbeat h;

	if (id == m->id || len < ADDRESS_BYTES || pulse_heartbeat_read(bytes + ADDRESS_BYTES, len - ADDRESS_BYTES, &h) < 0)
		return;
	if (bytes[0]) {
		struct lvs_addr its = { .family = bytes[0] == 6 ? AF_INET6 : AF_INET };

		memcpy(its.a, bytes + 1, ADDRESS_BYTES - 1);
		pulse_neigh_add_node(m->neigh, &its);
	}
	lvs_yield_heard(&m->yield, id, &h.fitness, h.state != PULSE_STANDBY, lvs_now_ms());
	if (h.state == PULSE_ACTIVE) {
		pulse_neigh_saw_router(m->neigh);
		(void)lvsd_file_write(m->name, LVSD_SEEN, &(struct clu_buf)CLU_BUF_INIT); /* else a takeover is slower */
	}
	if (h.state == PULSE_CLAIMING) {
		look_at_links(m);
		report(m);
	}
}

static void on_members(cpg_handle_t cpg, const struct cpg_name *group, const struct cpg_address *members, size_t n_members,
	const struct cpg_address *left, size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	for (size_t i = 0; i < n_left; i++)
		lvs_yield_left(&monitor_of(cpg)->yield, left[i].nodeid);
	if (n_joined)
		report(monitor_of(cpg));
}

static int32_t on_corosync(int32_t fd, int32_t revents, void *data)
{
	struct monitor *m = data;
	cs_error_t r = cpg_dispatch(m->cpg, CS_DISPATCH_ALL);

	if ((r != CS_OK && r != CS_ERR_TRY_AGAIN) || revents & (POLLHUP | POLLERR))
		qb_loop_stop(m->loop);
	else
		decide(m);
	return 0;
}

/* ---- the process ---- */

/* corosync refuses while its ring forms. */
static bool join(struct monitor *m)
{
	cpg_callbacks_t callbacks = { on_message, on_members };
	struct cpg_name group;
	cs_error_t r;
	int fd;

	group.length = (uint32_t)snprintf(group.value, sizeof(group.value), "hawser-lvs:%s", m->name);
	while ((r = cpg_initialize(&m->cpg, &callbacks)) == CS_ERR_TRY_AGAIN && clu_running("rgmanager"))
		(void)poll(NULL, 0, ASK_MS);
	if (r != CS_OK)
		return false;
	while ((r = cpg_join(m->cpg, &group)) == CS_ERR_TRY_AGAIN && clu_running("rgmanager"))
		(void)poll(NULL, 0, ASK_MS);
	return r == CS_OK && cpg_context_set(m->cpg, m) == CS_OK && cpg_local_get(m->cpg, &m->id) == CS_OK &&
	       cpg_fd_get(m->cpg, &fd) == CS_OK && qb_loop_poll_add(m->loop, QB_LOOP_HIGH, fd, POLLIN, m, on_corosync) == 0;
}

static bool watch_links(struct monitor *m)
{
	struct sockaddr_nl groups = { .nl_family = AF_NETLINK, .nl_groups = RTMGRP_LINK };
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);

	return fd >= 0 && bind(fd, (struct sockaddr *)&groups, sizeof(groups)) == 0 &&
	       qb_loop_poll_add(m->loop, QB_LOOP_HIGH, fd, POLLIN, m, on_links) == 0;
}

static void __attribute__((noreturn)) be_monitor(const char *name)
{
	struct monitor m = { .name = name, .managed_ms = lvs_now_ms() };
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	(void)setsid();
	(void)!chdir("/");
	(void)prctl(PR_SET_NAME, "lvs-fitness");
	for (int fd = 0; fd < 3; fd++)
		(void)dup2(null, fd);
	(void)clu_log_open("lvsd", false, false);
	m.loop = qb_loop_create();
	m.children = m.loop ? clu_children_new(m.loop, on_relocated, &m) : NULL;
	m.neigh = m.children ? pulse_neigh_new(m.loop, name, NULL, NULL, on_findings, &m) : NULL;
	if (m.neigh && watch_links(&m) && join(&m)) {
		decide(&m);
		qb_loop_run(m.loop);
	} else {
		clu_log(CLU_ERR, "%s: corosync cannot be reached, so this node's fitness is not compared; run \"lvsd --standby\"", name);
	}
	lvsd_file_remove(name, LVSD_FITNESS);
	pulse_neigh_free(m.neigh);
	clu_log_close();
	_exit(0);
}

int lvsd_fitness_start(const char *name, struct clu_buf *why)
{
	char path[PATH_MAX];
	pid_t other, child;
	int lock, r;

	if (!clu_running("rgmanager"))
		return 0;
	r = lvsd_run_path(name, LVSD_MONITOR, path);
	lock = r < 0 ? r : lvsd_run_lock(path, &other);
	if (lock == -EWOULDBLOCK)
		return 0;
	r = lock;
	if (lock >= 0) {
		child = fork();
		if (!child)
			be_monitor(name);
		r = child < 0 ? -errno : lvsd_run_write_pid(lock, child);
		close(lock);
	}
	if (r < 0)
		clu_buf_printf(why, "the process lvs-fitness cannot be started: %s; run this as root\n", strerror(-r));
	return r;
}
