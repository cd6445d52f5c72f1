/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The serving router's side of a move: it inherits connections and server states, publishes them, and leaves them behind. */
#include "config.h"

#include "lvsd_priv.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lvs_clock.h"
#include "lvs_ipvs_conns.h"

#define PUBLISH_MS 2000
#define REPLAY_PAUSE_MS 1000
#define REPLAY_REST 9 /* times the duration of a replay: replays take a tenth of a processor at most */
#define BIND_MS 200 /* after the start: the backup sync daemon has read what was sent before */
#define BIND_POLL_MS 50
#define BIND_RETRY_MS 1000
#define STATES_MAX (16u << 20)

static void __attribute__((noreturn)) be_replayer(const struct lvsd *l)
{
	struct lvsd_peers peers = l->peers;
	uint64_t begin;
	int r = 0;

	(void)prctl(PR_SET_NAME, "lvs-replay");
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	peers.fd = dup2(peers.fd, 0);
	closefrom(1);
	if (l->binding)
		r = lvsd_peers_bind(&peers, lvs_core_have(l->core));
	/* Binding can fail for long. Standbys need the connections all the same. */
	if (!l->binding || (r < 0 && l->replay_asked)) {
		begin = lvs_now_ms();
		lvsd_peers_stream(&peers, lvs_core_have(l->core));
		(void)poll(NULL, 0, (int)(lvs_now_ms() - begin) * REPLAY_REST);
	}
	_exit(-r);
}

static void reap_replayer(struct lvsd *l)
{
	int status = 0;
	pid_t ended = l->replayer > 0 ? waitpid(l->replayer, &status, WNOHANG) : 0;

	if (!ended)
		return;
	l->replayer = 0;
	if (l->binding)
		l->bind_error = ended > 0 && WIFEXITED(status) ? -WEXITSTATUS(status) : -ECANCELED;
}

void lvsd_handover_end_replay(struct lvsd *l)
{
	if (l->replayer > 0 && kill(l->replayer, SIGKILL) == 0)
		(void)waitpid(l->replayer, NULL, 0);
	l->replayer = 0;
}

/*
 * A child sends the connections: the kernel's time to list them grows with the square of their number.
 * A request that finds the last child at work gets the states only. Standby processes ask again.
 */
static void replay(struct lvsd *l)
{
	reap_replayer(l);
	if (l->peers.fd >= 0 && l->director->ops->sync && l->replayer <= 0) {
		l->replayer = fork();
		if (l->replayer == 0)
			be_replayer(l);
		l->replay_asked = false;
		if (l->replayer < 0 && l->binding)
			l->bind_error = -errno;
		else if (l->replayer < 0)
			lvsd_peers_stream(&l->peers, lvs_core_have(l->core));
	}
	l->replayed_ms = lvs_now_ms();
	lvsd_handover_publish(l);
}

static void begin_binding(struct lvsd *l);

/* The replay that follows also answers the standbys that have asked meanwhile. */
static void await_binding(struct lvsd *l)
{
	reap_replayer(l);
	if (l->replayer > 0) {
		lvsd_timer_set(l, &l->replay_timer, lvs_now_ms() + BIND_POLL_MS, await_binding);
		return;
	}
	if (l->bind_error && l->peers.fd >= 0) {
		lvsd_timer_set(l, &l->replay_timer, lvs_now_ms() + BIND_RETRY_MS, begin_binding);
		return;
	}
	l->binding = false;
	l->bind_error = 0;
	replay(l);
}

/* Connections that were synced before the table was there have no server. They are not counted, and those of a tunnel hang. */
static void begin_binding(struct lvsd *l)
{
	replay(l);
	if (l->binding)
		await_binding(l);
}

static int32_t on_peers(int32_t fd, int32_t revents, void *data)
{
	struct lvsd *l = data;
	struct clu_buf states = CLU_BUF_INIT;
	bool asked = lvsd_peers_receive(&l->peers, &states) == LVSD_MSG_ASK;

	if (asked) {
		l->standby_wall_ms = lvs_wall_ms();
		l->replay_asked = true;
	}
	if (asked && !l->replay_timer.at_ms)
		lvsd_timer_set(l, &l->replay_timer, l->replayed_ms + REPLAY_PAUSE_MS, replay);
	clu_buf_free(&states);
	return 0;
}

static int start_sync(struct lvsd *l, struct clu_buf *why)
{
	return l->director->ops->sync(l->director, LVS_SYNC_MASTER | LVS_SYNC_BACKUP, l->peers.iface, l->peers.id, why);
}

static void close_peers(struct lvsd *l, bool stop_sync)
{
	if (l->peers.fd < 0)
		return;
	lvsd_handover_end_replay(l);
	if (stop_sync && l->director->ops->sync)
		(void)l->director->ops->sync(l->director, LVS_SYNC_MASTER | LVS_SYNC_BACKUP, NULL, 0, NULL);
	(void)qb_loop_poll_del(l->loop, l->peers.fd);
	lvsd_peers_close(&l->peers);
}

static void open_peers(struct lvsd *l, json_t *settings, struct clu_buf *warns)
{
	if (lvsd_peers_open(&l->peers, settings, warns) < 0)
		return;
	if (qb_loop_poll_add(l->loop, QB_LOOP_LOW, l->peers.fd, POLLIN, l, on_peers) < 0)
		clu_buf_str(warns, "standby routers get no answers: out of memory\n");
	if (!l->director->ops->sync)
		clu_buf_printf(warns, "syncdaemon: the %s director has no connection sync, so only server states survive a move;"
				      " load ip_vs\n",
			l->director->ops->name);
	else if (start_sync(l, warns) < 0)
		clu_buf_str(warns, "; connections do not survive a move\n");
	l->binding = l->director->ops->sync != NULL;
	lvsd_timer_set(l, &l->replay_timer, lvs_now_ms() + BIND_MS, begin_binding);
}

static bool same_setting(const json_t *a, const json_t *b, const char *key)
{
	return json_equal(json_object_get(a, key), json_object_get(b, key));
}

void lvsd_handover_configure(struct lvsd *l, const struct lvs_conf *conf, struct clu_buf *warns)
{
	json_t *settings = l->in_standby ? NULL : lvsd_peers_settings(conf), *old = l->peers.settings;
	bool new_device = lvsd_peers_device_changed(&l->peers);

	if (new_device || !json_equal(settings, old) || lvsd_peers_key_changed(&l->peers)) {
		if (settings && l->peers.fd >= 0)
			lvsd_peers_send_settings(&l->peers, settings);
		close_peers(l, new_device || !same_setting(settings, old, "device") || !same_setting(settings, old, "id"));
		if (settings)
			open_peers(l, settings, warns);
	}
	json_decref(settings);
}

void lvsd_handover_inherit(struct lvsd *l, const struct lvs_conf *conf, bool adopted, struct clu_buf *warns)
{
	struct clu_buf states = CLU_BUF_INIT, ignored = CLU_BUF_INIT;
	struct lvs_event ev = { .type = LVS_EV_INHERIT };
	bool informed = l->in_standby || lvsd_standby_end(l->opts->name) || adopted, answered;
	uint64_t age_ms = 0;

	/* The commit tries again and reports. */
	lvsd_handover_configure(l, conf, &ignored);
	if (l->peers.fd >= 0)
		clu_buf_str(warns, clu_buf_text(&ignored));
	answered = !informed && l->peers.fd >= 0 && lvsd_peers_ask(&l->peers, &states);
	if (!answered) {
		clu_buf_free(&states);
		(void)lvsd_file_read(l->opts->name, LVSD_SERVERS, STATES_MAX, &states, &age_ms);
	}
	ev.u.states.text = clu_buf_text(&states);
	ev.u.states.health = (adopted && !l->opts->after_takeover) || age_ms < LVSD_HANDOVER_MS;
	/* Without sync the service may have run elsewhere since, where a drain was undone. */
	if (ev.u.states.health || conf->syncdaemon)
		(void)lvsd_feed(l, &ev, NULL);
	clu_buf_free(&states);
	clu_buf_free(&ignored);
}

static void set_sync_fault(struct lvsd *l, const char *text)
{
	char line[sizeof(l->sync_fault)];

	snprintf(line, sizeof(line), "%.*s", (int)strcspn(text, "\n"), text);
	if (!strcmp(line, l->sync_fault))
		return;
	clu_log(*line ? CLU_WARNING : CLU_NOTICE, "%s", *line ? line : "syncdaemon has no fault any more");
	memcpy(l->sync_fault, line, sizeof(line));
	lvsd_changed(l);
}

static void explain_bind_error(const struct lvsd *l, struct clu_buf *why)
{
	clu_buf_printf(why, "inherited connections cannot be bound to their servers: %s; those of a tunnel hang, and drains wait; ",
		l->bind_error == -ENOMSG ? "sync messages are lost" : strerror(-l->bind_error));
	if (l->bind_error == -ENOMSG)
		clu_buf_printf(why, "let UDP port %d in on %s in the firewall, also from this router's own address\n", LVS_SYNC_PORT,
			l->peers.iface);
	else if (l->bind_error == -EPERM)
		clu_buf_printf(why, "let UDP port %d out on %s in the firewall\n", LVS_SYNC_PORT, l->peers.iface);
	else
		clu_buf_str(why, "lvsd keeps trying\n");
}

/* Follows a device that was missing or is made anew, and the key file, as the standbys do. */
static void send_states(struct lvsd *l, const struct clu_buf *states)
{
	const struct lvs_conf *conf = lvs_core_conf(l->core);
	struct clu_buf why = CLU_BUF_INIT;
	int r;

	if (conf->syncdaemon && !l->ended_by &&
		(l->peers.fd < 0 || lvsd_peers_device_changed(&l->peers) || lvsd_peers_key_changed(&l->peers))) {
		lvsd_handover_configure(l, conf, &why);
		if (l->peers.fd >= 0)
			lvsd_record(l);
	}
	if (l->peers.fd >= 0) {
		clu_buf_free(&why);
		r = lvsd_peers_send(&l->peers, LVSD_MSG_ACTIVE, clu_buf_text(states));
		if (r < 0)
			clu_buf_printf(&why, "syncd_iface = %s: %s; check the device\n", l->peers.iface, strerror(-r));
		/* Routers of one machine share the kernel's daemons, and another one may have stopped them. */
		if (l->director->ops->sync)
			(void)start_sync(l, &why);
		if (!why.len && l->bind_error)
			explain_bind_error(l, &why);
	}
	set_sync_fault(l, clu_buf_text(&why));
	clu_buf_free(&why);
}

void lvsd_handover_publish(struct lvsd *l)
{
	struct clu_buf states = CLU_BUF_INIT;
	int r;

	reap_replayer(l);
	lvs_core_states(l->core, &states);
	if (l->states_version != lvs_core_states_version(l->core) || l->states_unsaved || l->ended_by) {
		r = lvsd_file_write(l->opts->name, LVSD_SERVERS, &states);
		if (r < 0 && !l->states_unsaved)
			clu_log(CLU_WARNING, "server states cannot be stored: %s; until they are, a restart of lvsd forgets them",
				strerror(-r));
		l->states_unsaved = r < 0;
	}
	l->states_version = lvs_core_states_version(l->core);
	send_states(l, &states);
	if (lvs_core_conf(l->core)->syncdaemon || l->states_unsaved)
		lvsd_timer_set(l, &l->states_timer, lvs_now_ms() + PUBLISH_MS, lvsd_handover_publish);
	clu_buf_free(&states);
}

void lvsd_handover_leave(const char *name, struct lvs_director *d, const struct lvs_table *t, json_t *settings)
{
	struct clu_buf messages = CLU_BUF_INIT, why = CLU_BUF_INIT;
	struct lvs_table found = { NULL, 0 };
	struct lvsd_peers peers;

	if (!d->ops->sync)
		return;
	if (lvsd_peers_open(&peers, settings, &why) >= 0 && d->ops->read(d, t, false, &found, &why) >= 0) {
		lvsd_peers_snapshot(&peers, &found, &messages);
		(void)lvsd_peers_replay(&peers, &messages, true); /* the next router asks for the stored ones */
		if (lvsd_file_write(name, LVSD_CONNECTIONS, &messages) < 0)
			clu_buf_str(&why, "connections cannot be stored; only routers that stand by already get them\n");
	}
	(void)d->ops->sync(d, LVS_SYNC_MASTER, NULL, 0, &why);
	lvsd_log_lines(CLU_WARNING, clu_buf_text(&why));
	lvsd_peers_close(&peers);
	lvs_table_done(&found);
	clu_buf_free(&messages);
	clu_buf_free(&why);
}
