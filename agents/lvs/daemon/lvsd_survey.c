/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The process "lvs-fitness", on each node under rgmanager. It surveys the node as pulse does, and reports to rgmanager. */
#include "config.h"

#include "lvsd.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/un.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_path.h"
#include "clu_running.h"
#include "ip_keeper.h"
#include "lvs_cluster.h"
#include "lvsd_peers.h"
#include "lvsd_run.h"
#include "lvsd_status.h"
#include "pulse_neigh.h"
#include "rg_router_report.h"

#define TICK_MS 1000
#define REREAD_TICKS 5 /* of the configuration */
#define ORPHAN_TICKS 3 /* without rgmanager, which may be restarting */
#define FRESH_MS 5000 /* of the file that lvsd reads */
#define FAULT_MAX 256

struct survey {
	const char *name;
	qb_loop_t *loop;
	qb_loop_timer_handle timer;
	struct pulse_neigh *neigh;
	int fd;
	struct pulse_findings found; /* the last complete ones */
	struct rg_router_report report;
	bool configured, measured;
	bool heard; /* rgmanager takes the reports */
	unsigned ticks, orphan_ticks;
	char fault[FAULT_MAX];
};

static const char *fault_of(const struct survey *s)
{
	if (s->report.lacks_link)
		return "a device of a floating address has no link";
	return s->report.lost_networks ? "no gateway or neighbour answers on a public network" : s->found.track_fault;
}

/*
 * A report that is lost is made good by the next one. Until there is a result, an empty datagram asks whether
 * rgmanager listens.
 */
static void report(struct survey *s)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	const char *fault = fault_of(s);

	if (strcmp(s->fault, fault))
		clu_log(*fault ? CLU_WARNING : CLU_NOTICE, "%s: %s", s->name, *fault ? fault : "this node is fit again");
	snprintf(s->fault, sizeof(s->fault), "%s", fault);
	snprintf(s->report.why, sizeof(s->report.why), "%s", !*fault && s->report.silent_servers ? "a real server is out of reach" : fault);
	snprintf(to.sun_path, sizeof(to.sun_path), "%s/" RG_ROUTER_SOCKET, clu_path(CLU_PATH_RUN));
	s->measured |= s->report.lacks_link;
	s->heard = sendto(s->fd, &s->report, s->measured ? sizeof(s->report) : 0, 0, (struct sockaddr *)&to, sizeof(to)) >= 0 ||
		   errno == EAGAIN;
}

/* Without the file lvsd fails its check when a link is lost. */
static void publish(const struct survey *s)
{
	struct clu_buf text = CLU_BUF_INIT;

	clu_buf_str(&text, s->fault);
	if (!s->heard || lvsd_file_write(s->name, LVSD_FITNESS, &text) < 0)
		lvsd_file_remove(s->name, LVSD_FITNESS);
	clu_buf_free(&text);
}

static bool read_if_younger(const char *name, enum lvsd_file which, uint64_t limit_ms, struct clu_buf *ret)
{
	struct clu_buf text = CLU_BUF_INIT;
	uint64_t age_ms;
	bool young = lvsd_file_read(name, which, FAULT_MAX, &text, &age_ms) >= 0 && age_ms < limit_ms;

	if (young && ret)
		clu_buf_str(ret, clu_buf_text(&text));
	clu_buf_free(&text);
	return young;
}

bool lvsd_fitness_is_judged(const char *name, struct clu_buf *ret_fault)
{
	return read_if_younger(name, LVSD_FITNESS, FRESH_MS, ret_fault);
}

bool lvsd_fitness_saw_router(const char *name)
{
	return read_if_younger(name, LVSD_SEEN, LVSD_HANDOVER_MS, NULL);
}

static void on_findings(void *ctx, const struct pulse_findings *f)
{
	struct survey *s = ctx;
	const struct pulse_reach *old = &s->found.reach;
	bool recovered = old->plan && f->reach.plan &&
			 (f->reach.lost_networks < old->lost_networks || (!old->servers && f->reach.servers));
	json_t *answer;

	/* A track's change comes with the links of the last round, which on_links() may have corrected since. */
	s->report.lacks_link = pulse_neigh_lacks_link(s->neigh);
	if (f->reach.plan) {
		s->found = *f;
		s->measured = true;
		s->report.lost_networks = f->reach.lost_networks;
		s->report.failed_tracks = f->reach.failed_tracks;
		s->report.silent_servers = (uint8_t)(pulse_neigh_count_servers(s->neigh) - f->reach.servers);
	}
	report(s);
	/* lvsd then discards what its checks have seen meanwhile. */
	if (recovered && lvsd_file_exists(s->name, LVSD_STATE) && lvsd_ask(s->name, "announce", LVSD_CLIENT_MS, &answer) >= 0)
		json_decref(answer);
}

/* A faulty configuration leaves the survey as it is; rgmanager's probe reports it. False: the resource is gone. */
static bool read_configuration(struct survey *s)
{
	struct clu_buf ignored = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;
	int r = lvs_cluster_load(s->name, LVSD_DEFAULT_CONF, &conf, &ignored, &ignored);

	clu_buf_free(&ignored);
	(void)clu_log_reopen(); /* no signal tells this process of a rotation */
	if (r > 0) {
		s->configured = true;
		s->report.spread_ms = (uint32_t)(conf->pair.deadtime_ms / 2);
		pulse_neigh_configure(s->neigh, conf);
	}
	if (r == 0 && s->configured)
		(void)lvsd_standby_end(s->name);
	return r != 0;
}

static void on_tick(void *data)
{
	struct survey *s = data;

	s->orphan_ticks = clu_running("rgmanager") ? 0 : s->orphan_ticks + 1;
	if (s->orphan_ticks > ORPHAN_TICKS || (s->ticks++ % REREAD_TICKS == 0 && !read_configuration(s)) ||
		qb_loop_timer_add(s->loop, QB_LOOP_MED, TICK_MS * UINT64_C(1000000), s, on_tick, &s->timer) < 0)
		qb_loop_stop(s->loop);
	publish(s);
}

static int32_t on_links(int32_t fd, int32_t revents, void *data)
{
	struct survey *s = data;

	hwip_changes_wait(fd, 0);
	if (s->configured && s->report.lacks_link != pulse_neigh_lacks_link(s->neigh)) {
		s->report.lacks_link = !s->report.lacks_link;
		report(s);
	}
	return 0;
}

static void __attribute__((noreturn)) run_survey(const char *name)
{
	struct survey s = { .name = name, .fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0) };
	int null = open("/dev/null", O_RDWR | O_CLOEXEC), links = hwip_changes_open();

	(void)setsid();
	(void)!chdir("/");
	(void)prctl(PR_SET_NAME, "lvs-fitness");
	for (int fd = 0; fd < 3; fd++)
		(void)dup2(null, fd);
	(void)clu_log_open("lvsd", false, false);
	snprintf(s.report.name, sizeof(s.report.name), "%s", name);
	s.loop = qb_loop_create();
	s.neigh = s.loop ? pulse_neigh_new(s.loop, name, NULL, NULL, on_findings, &s) : NULL;
	if (s.neigh && s.fd >= 0 && links >= 0 && qb_loop_poll_add(s.loop, QB_LOOP_HIGH, links, POLLIN, &s, on_links) == 0 &&
		qb_loop_job_add(s.loop, QB_LOOP_MED, &s, on_tick) == 0)
		qb_loop_run(s.loop);
	else
		clu_log(CLU_ERR, "%s: this node's fitness is not measured: out of memory or descriptors; rgmanager tries again", name);
	lvsd_file_remove(name, LVSD_FITNESS);
	pulse_neigh_free(s.neigh);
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
	/* COMPAT: the process of release 1.0.0 outlives a quick restart of rgmanager, and would relocate the service. */
	if (lvsd_run_path(name, LVSD_MONITOR, path) == 0)
		(void)lvsd_run_stop(path, TICK_MS);
	r = lvsd_run_path(name, LVSD_SURVEY, path);
	lock = r < 0 ? r : lvsd_run_lock(path, &other);
	if (lock == -EWOULDBLOCK)
		return 0;
	r = lock;
	if (lock >= 0) {
		child = fork();
		if (!child)
			run_survey(name);
		r = child < 0 ? -errno : lvsd_run_write_pid(lock, child);
		close(lock);
	}
	if (r < 0)
		clu_buf_printf(why, "the process lvs-fitness cannot be started: %s; run this as root\n", strerror(-r));
	return r;
}
