/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The process "lvs-standby" on a machine that may become the router. It keeps the kernel's backup sync daemon running and
 * stores the server states that the router sends. After a stop it also holds that router's connections for its successor.
 * Under rgmanager or pulse it also runs while the configuration has no syncdaemon, and waits for that.
 * It ends with a takeover (lvsd_takeover.h).
 */
#include "config.h"

#include "lvsd.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_running.h"
#include "lvs_clock.h"
#include "lvs_cluster.h"
#include "lvs_nft_table.h"
#include "lvs_parse.h"
#include "lvsd_peers.h"
#include "lvsd_run.h"
#include "lvsd_takeover.h"

#define TICK_MS 2000
#define FIRST_TICK_MS 100 /* a start often follows the stop at once */
#define END_MS 1000
#define ANSWER_PAUSE_MS 200
#define SILENCE_MS 3000 /* the router sends every 2 s */
#define ASK_PAUSE_FIRST_MS 1000
#define ASK_PAUSE_MAX_MS 256000
#define SNAPSHOT_MAX (128u << 20)

struct standby {
	const struct lvsd_opts *opts;
	const char *name;
	int lock, wake; /* wake: negative if there is no FIFO; lvsd then starts by itself */
	struct lvsd_prepared prepared;
	struct lvsd_peers peers;
	json_t *wanted; /* settings, NULL = none yet; those of peers differ while these cannot be opened */
	struct lvs_director *director; /* NULL without connection sync */
	struct clu_buf connections; /* of the router that stopped here */
	struct clu_buf states;
	bool last_router; /* no other router was heard since */
	uint64_t begin_ms, answered_ms;
	uint64_t heard_ms; /* of the router that serves; 0 = never */
	uint64_t ask_at_ms, ask_pause_ms;
};

static void answer(struct standby *s)
{
	uint64_t now = lvs_now_ms();

	if (!s->last_router || now - s->begin_ms > LVSD_HANDOVER_MS || now - s->answered_ms < ANSWER_PAUSE_MS)
		return;
	lvsd_peers_send(&s->peers, LVSD_MSG_WAIT, NULL);
	(void)lvsd_peers_replay(&s->peers, &s->connections, true);
	lvsd_peers_send(&s->peers, LVSD_MSG_FINAL, clu_buf_text(&s->states));
	s->answered_ms = lvs_now_ms();
}

static int set_sync(const struct standby *s, bool on, struct clu_buf *why)
{
	if (!s->director || s->peers.fd < 0)
		return 0;
	return s->director->ops->sync(s->director, LVS_SYNC_BACKUP, on ? s->peers.iface : NULL, s->peers.id, why);
}

static bool is_managed(void)
{
	return clu_running("rgmanager") || clu_running("pulse");
}

static int load(const struct lvsd_opts *o, bool by_cluster, struct lvs_conf **ret, struct clu_buf *why)
{
	struct clu_buf warns = CLU_BUF_INIT;
	int r = by_cluster && clu_running("rgmanager") ? lvs_cluster_load(o->name, LVSD_DEFAULT_CONF, ret, why, &warns) : 0;

	if (r == 0)
		r = lvsd_load(o, ret, why, &warns);
	else if (r > 0 && lvs_conf_check(o->name, *ret, why, &warns))
		r = -EINVAL;
	clu_buf_free(&warns);
	return r < 0 ? r : 0;
}

int lvsd_standby_settings(const struct lvsd_opts *o, bool by_cluster, json_t **ret, struct clu_buf *why)
{
	struct lvs_conf *conf = NULL;
	int r = load(o, by_cluster, &conf, why);

	*ret = r < 0 ? NULL : lvsd_peers_settings(conf);
	lvs_conf_free(conf);
	return r;
}

/* Without ip_vs the server states are still worth keeping. */
static void open_director(struct standby *s)
{
	struct clu_buf ignored = CLU_BUF_INIT;

	if (strcmp(s->opts->director, "nft") && lvs_director_open("ipvs", s->name, &s->director, &ignored) < 0)
		s->director = NULL;
	clu_buf_free(&ignored);
}

/* A faulty configuration is reported by the router that is to use it. */
static void follow_configuration(struct standby *s)
{
	struct clu_buf ignored = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;
	bool in_cluster = clu_running("rgmanager");

	if ((in_cluster || !s->wanted) && load(s->opts, true, &conf, &ignored) >= 0) {
		if (!s->wanted && (s->wanted = lvsd_peers_settings(conf)) != NULL)
			open_director(s);
		if (in_cluster)
			lvsd_takeover_prepare(s->opts, conf, &s->prepared);
	}
	lvs_conf_free(conf);
	clu_buf_free(&ignored);
}

/* Follows the wanted settings, the key file's content and the device. A missing key file or device leaves all as it is. */
static void follow_settings(struct standby *s)
{
	struct clu_buf ignored = CLU_BUF_INIT;
	struct lvsd_peers next;

	if (!s->wanted || (json_equal(s->wanted, s->peers.settings) && !lvsd_peers_key_changed(&s->peers) &&
				  !lvsd_peers_device_changed(&s->peers)))
		return;
	if (lvsd_peers_open(&next, s->wanted, &ignored) >= 0) {
		if (next.id != s->peers.id || next.ifindex != s->peers.ifindex)
			(void)set_sync(s, false, NULL);
		lvsd_peers_close(&s->peers);
		s->peers = next;
		(void)set_sync(s, true, NULL);
		lvsd_peers_send(&s->peers, LVSD_MSG_ASK, NULL);
	}
	clu_buf_free(&ignored);
}

static void take_settings(struct standby *s, const char *text)
{
	json_t *settings = json_loads(text, 0, NULL);

	if (!settings)
		return;
	json_decref(s->wanted);
	s->wanted = settings;
	follow_settings(s);
}

/*
 * The kernel does not sync an idle connection again, so those that this machine has missed must be asked for. The request,
 * the answer and the kernel's own messages can all be lost unnoticed. So it asks for ever: often after a silence, then seldom.
 */
static void ask_when_due(struct standby *s)
{
	uint64_t now = lvs_now_ms();

	if (!s->heard_ms || now - s->heard_ms > SILENCE_MS) {
		s->ask_at_ms = now;
		s->ask_pause_ms = ASK_PAUSE_FIRST_MS;
	}
	s->heard_ms = now;
	if (now < s->ask_at_ms)
		return;
	lvsd_peers_send(&s->peers, LVSD_MSG_ASK, NULL);
	s->ask_at_ms = now + s->ask_pause_ms;
	if (s->ask_pause_ms < ASK_PAUSE_MAX_MS)
		s->ask_pause_ms *= 2;
}

static void receive(struct standby *s)
{
	struct clu_buf states = CLU_BUF_INIT;
	int type;

	while ((type = lvsd_peers_receive(&s->peers, &states)) >= 0) {
		if (type == LVSD_MSG_ASK)
			answer(s);
		if (type == LVSD_MSG_SETTINGS)
			take_settings(s, clu_buf_text(&states));
		if (type == LVSD_MSG_ACTIVE)
			ask_when_due(s);
		if (type != LVSD_MSG_ACTIVE && type != LVSD_MSG_FINAL)
			continue;
		s->last_router = false;
		clu_buf_free(&s->connections);
		(void)lvsd_file_write(s->name, LVSD_SERVERS, &states); /* the next message tries again */
	}
	clu_buf_free(&states);
}

/* The kernel's backup sync daemon stays for lvsd. */
static void __attribute__((noreturn)) take_over(struct standby *s)
{
	lvsd_takeover(s->opts, &s->prepared);
	lvsd_takeover_release(&s->prepared);
	close(s->lock);
	close(s->wake);
	_exit(0);
}

/* Becomes readable at SIGTERM. If it is negative, the signal ends the process and a dormant table stays behind. */
static int catch_sigterm(void)
{
	sigset_t term;
	int fd;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	fd = signalfd(-1, &term, SFD_CLOEXEC);
	if (fd >= 0)
		(void)sigprocmask(SIG_BLOCK, &term, NULL);
	return fd;
}

/* lvsd writes its record before it loads a service. */
static bool has_record(const char *name)
{
	return lvsd_file_exists(name, LVSD_STATE);
}

static void serve(struct standby *s)
{
	uint64_t tick = s->begin_ms + FIRST_TICK_MS;
	int term = catch_sigterm();

	if (!s->last_router && s->peers.fd >= 0)
		lvsd_peers_send(&s->peers, LVSD_MSG_ASK, NULL);
	for (;;) {
		struct pollfd in[] = { { .fd = s->wake, .events = POLLIN }, { .events = POLLIN },
			{ .fd = term, .events = POLLIN } };
		uint64_t now = lvs_now_ms();
		bool woken;

		if (now >= tick) {
			if ((!s->wanted || now - s->begin_ms > LVSD_HANDOVER_MS) && !is_managed())
				break;
			/* The router has started at the same moment as this process. */
			if (has_record(s->name) && lvsd_run_holder(s->opts->pidfile) > 0)
				return;
			(void)clu_log_reopen(); /* no signal tells this process of a rotation */
			if (strcmp(s->opts->director, "ipvs") && lvs_nft_table_drop_stray(s->name, has_record))
				clu_log(CLU_NOTICE, "%s: the router does not run here, so its table is removed from nf_tables", s->name);
			follow_configuration(s);
			follow_settings(s);
			/* Routers of one machine share the kernel's daemon, and another one may have stopped it. */
			(void)set_sync(s, true, NULL);
			tick = now + TICK_MS;
		}
		in[1].fd = s->peers.fd;
		woken = lvsd_takeover_await(in, 3, (int)(tick - now));
		if (in[2].revents)
			return;
		if (in[1].revents)
			receive(s);
		if (woken)
			take_over(s);
	}
	(void)set_sync(s, false, NULL);
}

/* Returns the child's process number in the parent, and never in the child. */
static pid_t go_background(struct standby *s)
{
	pid_t pid = fork();
	int null;

	if (pid)
		return pid < 0 ? -errno : pid;
	(void)setsid();
	(void)!chdir("/");
	(void)prctl(PR_SET_NAME, "lvs-standby");
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	for (int fd = 0; fd < 3; fd++)
		(void)dup2(null, fd);
	(void)clu_log_open("lvsd", false, false);
	serve(s);
	lvsd_takeover_release(&s->prepared);
	_exit(0);
}

bool lvsd_standby_end(const char *name)
{
	char path[PATH_MAX];

	return lvsd_run_path(name, LVSD_STANDBY, path) == 0 && lvsd_run_stop(path, END_MS) > 0;
}

int lvsd_standby(const struct lvsd_opts *o, json_t *settings, bool stopped_here, struct clu_buf *why)
{
	struct standby s = { .opts = o, .name = o->name, .peers.fd = -1, .last_router = stopped_here, .begin_ms = lvs_now_ms() };
	char path[PATH_MAX];
	pid_t other, child;
	int r, lock;

	if (!settings && !is_managed())
		return 0;
	r = lvsd_run_path(o->name, LVSD_STANDBY, path);
	lock = r < 0 ? r : lvsd_run_lock(path, &other);
	if (lock == -EWOULDBLOCK)
		return 0;
	if (lock < 0) {
		clu_buf_printf(why, "%s: %s; needs root\n", path, strerror(-lock));
		return lock;
	}
	if (stopped_here) {
		(void)lvsd_file_read(o->name, LVSD_CONNECTIONS, SNAPSHOT_MAX, &s.connections, NULL);
		(void)lvsd_file_read(o->name, LVSD_SERVERS, SNAPSHOT_MAX, &s.states, NULL);
	}
	lvsd_file_remove(o->name, LVSD_CONNECTIONS);
	s.wanted = json_incref(settings);
	if (settings) {
		open_director(&s);
		r = lvsd_peers_open(&s.peers, settings, why);
	}
	if (r >= 0 && (r = set_sync(&s, true, why)) < 0)
		clu_buf_str(why, "\n");
	s.lock = lock;
	s.wake = lvsd_takeover_listen(o->name);
	/* Also after an error: the process tries again, and a device or key file may come later. */
	child = go_background(&s);
	if (child < 0 || (child = lvsd_run_write_pid(lock, child)) < 0) {
		r = child;
		clu_buf_printf(why, "the standby process cannot be started: %s\n", strerror(-r));
	}
	lvsd_peers_close(&s.peers);
	json_decref(s.wanted);
	if (s.director)
		s.director->ops->close(s.director);
	clu_buf_free(&s.connections);
	clu_buf_free(&s.states);
	if (s.wake >= 0)
		close(s.wake);
	close(lock);
	return r;
}
