/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rgmanager: the core of the services on the shell. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_child_spawn.h"
#include "clu_log.h"
#include "clu_path.h"
#include "clu_shell.h"
#include "clu_store.h"
#include "rg_addresses.h"
#include "rg_agents.h"
#include "rg_block_device.h"
#include "rg_cgroup.h"
#include "rg_core.h"
#include "rg_definitions_dir.h"
#include "rg_events_dir.h"
#include "rg_mounts.h"
#include "rg_pids.h"
#include "rg_procs.h"
#include "rg_standby.h"
#include "rg_track_inputs.h"
#include "rg_takeover.h"

static struct rg_options options;
static const char *agent_path;
static struct rg_agents *agents;
static struct rg_events_dir *events;
static struct rg_addresses *addresses;
static struct rg_procs *procs;
static struct rg_standby *standby;
static struct rg_track_inputs *track_inputs;
static struct clu_buf ledger_path, ledger, left_path, left;
static struct clu_buf decisions_path, decisions, history_path, history, fault, cgroup_root;
static struct clu_buf sync_path, sync_records;

static int set_no_init_stop(void *ctx, const char *value)
{
	options.no_init_stop = true;
	return 0;
}

static int set_agent_path(void *ctx, const char *value)
{
	if (*value != '/')
		return -EINVAL;
	agent_path = value;
	return 0;
}

/* COMPAT: two options of the original that old start-up files have. What they ask for always holds. */
static int note_no_dbus(void *ctx, const char *value)
{
	fputs("rgmanager: -q can be left out: rgmanager sends no D-Bus signals\n", stderr);
	return 0;
}

static int note_cpg_locks(void *ctx, const char *value)
{
	fputs("rgmanager: -C can be left out: rgmanager decides in corosync's order of messages, and needs no cpglockd\n", stderr);
	return 0;
}

static const struct clu_daemon_opt opts[] = {
	{ "no-init-stop", 'N', NULL, "do not check at the start whether what is frozen here still runs",
		set_no_init_stop },
	{ "agent-path", 'a', "DIRS", "folders with resource agents that are searched first (separated by colons)",
		set_agent_path },
	{ "no-dbus", 'q', NULL, "for old start-up files: no D-Bus signals are sent in any case", note_no_dbus },
	{ "cpg-locks", 'C', NULL, "for old start-up files, also -C0 and -C1: no lock daemon is needed", note_cpg_locks },
};

struct state_file {
	const char *name;
	size_t max;
	int (*check)(const void *data, size_t len);
	const char *advice;
};

/* A missing file is an empty one. One that cannot be read ends the start: services could be started that must not be. */
static int read_state(const struct state_file *f, struct clu_buf *path, struct clu_buf *content, const char **why)
{
	const char *cause;
	int r;

	clu_buf_printf(path, "%s/%s", clu_path(CLU_PATH_STATE), f->name);
	r = clu_store_settle(clu_buf_text(path));
	if (r == 0)
		r = clu_store_read(clu_buf_text(path), f->max, content);
	if (r == 0)
		r = f->check(content->data, content->len);
	if (r == 0 || r == -ENOENT)
		return path->error;
	cause = r == -EFBIG ? "it is too large" : strerror(-r);
	if (r == -EBADMSG)
		cause = "it is damaged";
	clu_buf_printf(&fault, "%s: cannot be read: %s. %s", clu_buf_text(path), cause, f->advice);
	*why = clu_buf_text(&fault);
	return r;
}

static int read_ledger(const char **why)
{
	static const struct state_file file = { RG_LEDGER_FILE, RG_LEDGER_MAX, rg_ledger_check,
		"It says which resources may be active on other nodes though no rgmanager looks after them there: see that none "
		"is, then remove the file" };
	int r = read_state(&file, &ledger_path, &ledger, why);

	options.ledger_path = ledger_path.data;
	options.ledger = ledger.data;
	options.ledger_len = ledger.len;
	return r;
}

static int read_left(const char **why)
{
	static const struct state_file file = { RG_LEFT_FILE, RG_LEFT_MAX, rg_left_check,
		"It says which services may run on other nodes though no rgmanager looks after them there: see that none does, "
		"then remove the file" };
	int r = read_state(&file, &left_path, &left, why);

	options.left_path = left_path.data;
	options.left = left.data;
	options.left_len = left.len;
	return r;
}

static int read_decisions(const char **why)
{
	static const struct state_file file = { RG_DECISIONS_FILE, RG_DECISIONS_MAX, rg_decisions_check,
		"It says which services are disabled or frozen. The other nodes have the same: start rgmanager on one of them "
		"first, then remove the file" };
	int r = read_state(&file, &decisions_path, &decisions, why);

	options.decisions_path = decisions_path.data;
	options.decisions = decisions.data;
	options.decisions_len = decisions.len;
	return r;
}

static int read_sync_records(const char **why)
{
	static const struct state_file file = { RG_SYNC_FILE, RG_SYNC_MAX, rg_sync_file_check,
		"It says which copies of replicated services are in sync. Remove the file: this node then takes the records "
		"of the others, or the services wait for an operator" };
	int r = read_state(&file, &sync_path, &sync_records, why);

	options.sync_path = sync_path.data;
	options.sync = sync_records.data;
	options.sync_len = sync_records.len;
	return r;
}

/* No decision depends on this file. */
static void read_history(void)
{
	static const struct state_file file = { RG_HISTORY_FILE, RG_HISTORY_MAX, rg_record_check,
		"This node's history of the services begins anew, or is taken from another member" };
	const char *why = "out of memory";

	if (read_state(&file, &history_path, &history, &why) < 0) {
		clu_log(CLU_WARNING, "%s", why);
		clu_buf_free(&history);
		clu_buf_free(&fault);
	}
	options.history_path = history_path.data;
	options.history = history.data;
	options.history_len = history.len;
}

/* NULL: this machine has none. */
static const char *find_cgroup_root(void)
{
	static bool searched;
	char record[PATH_MAX], probe[PATH_MAX];
	int r;

	if (searched)
		return cgroup_root.data;
	searched = true;
	snprintf(record, sizeof(record), "%s/rgmanager.cgroup", clu_path(CLU_PATH_RUN));
	r = rg_cgroup_root(record, &cgroup_root);
	if (r < 0) {
		clu_log(CLU_WARNING, "resources get no cgroups (%s), so a stop is judged by its agent alone; mount cgroup2 writable",
			r == -ENOENT ? "no cgroup v2 tree is mounted" : strerror(-r));
		clu_buf_free(&cgroup_root);
		return NULL;
	}
	snprintf(probe, sizeof(probe), "%s/probe", cgroup_root.data);
	clu_child_try_cgroup(probe);
	return cgroup_root.data;
}

/* hawser-unit-stop makes this file just before systemd sends the signal. */
static const char *shutdown_path(void)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/rgmanager.shutdown", clu_path(CLU_PATH_RUN));
	return path;
}

static bool machine_goes_down(void)
{
	return access(shutdown_path(), F_OK) == 0;
}

static void log_agent(const char *type, const struct rg_agent_choice *c)
{
	if (c->ignored)
		clu_log(CLU_NOTICE, "<%s> is served by %s; %s is ignored, because the package %s has installed it", type, c->path,
			c->ignored, c->package);
	else if (c->origin == RG_AGENT_SITE)
		clu_log(CLU_NOTICE, "<%s> is served by the site's agent %s", type, c->path);
}

static void *core_new(void *opt_ctx, const char **why)
{
	static char prefetch[PATH_MAX], preflight[PATH_MAX], stop_server[PATH_MAX], key[PATH_MAX];
	struct rg *rg = NULL;

	*why = "out of memory";
	if (read_ledger(why) < 0 || read_left(why) < 0 || read_decisions(why) < 0 || read_sync_records(why) < 0)
		return NULL;
	read_history();
	agents = rg_agents_new(agent_path);
	if (agents)
		rg_agents_report_to(agents, log_agent);
	events = rg_events_dir_new(clu_path(CLU_PATH_CONF));
	if (agents)
		options.registry = rg_agents_registry(agents);
	if (agents && rg_definitions_dir_open(&options, &fault) < 0) {
		*why = clu_buf_text(&fault);
	} else if (agents && events) {
		/* A soft reboot keeps the run folder. */
		unlink(shutdown_path());
		options.machine_goes_down = machine_goes_down;
		options.device_number = rg_block_device_number;
		options.agent_path = agent_path;
		options.event_program = rg_events_dir_program;
		options.event_ctx = events;
		options.event_path = "PATH=" HAWSER_SBIN_DIR ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
		snprintf(prefetch, sizeof(prefetch), "%s/hawser-prefetch", clu_path(CLU_PATH_LIBEXEC));
		options.libexec = clu_path(CLU_PATH_LIBEXEC);
		options.shell = "/bin/sh";
		options.prefetch = prefetch;
		snprintf(preflight, sizeof(preflight), "%s/hawser-preflight", clu_path(CLU_PATH_LIBEXEC));
		snprintf(key, sizeof(key), "%s/corosync.key", clu_path(CLU_PATH_KEYS));
		options.preflight = preflight;
		snprintf(stop_server, sizeof(stop_server), "%s/hawser-stop-server", clu_path(CLU_PATH_LIBEXEC));
		if (access("/run/systemd/system", F_OK) == 0 && access(stop_server, X_OK) == 0)
			options.stop_server = stop_server;
		options.default_key = key;
		options.cgroup_root = find_cgroup_root();
		options.skip_idle_agents = true;
		rg = rg_new(&options);
	}
	return rg;
}

/* hawser-unit-stop reads this file, and then fails the stop of hawser.target. */
static void write_unstopped(const struct rg *rg)
{
	struct clu_buf names = CLU_BUF_INIT;
	char path[PATH_MAX];
	int r;

	snprintf(path, sizeof(path), "%s/rgmanager.unstopped", clu_path(CLU_PATH_RUN));
	rg_unstopped_services(rg, &names);
	r = names.error ? names.error : clu_store_write(path, clu_buf_text(&names), names.len, 0644);
	if (r < 0)
		clu_log(CLU_WARNING, "%s cannot be written (%s): systemctl will not report a service that failed to stop", path,
			strerror(-r));
	clu_buf_free(&names);
}

static void core_free(void *core)
{
	if (core)
		write_unstopped(core);
	rg_free(core);
	rg_definitions_dir_close();
	agents = rg_agents_free(agents);
	events = rg_events_dir_free(events);
}

static void *device_open(struct clu_shell *s, void *loop, void *opt_ctx, const char **why)
{
	void *pids = rg_pids_ops.open(s, loop, opt_ctx, why);

	if (pids && find_cgroup_root()) {
		procs = rg_procs_new(s, loop, find_cgroup_root());
		if (!procs) {
			rg_pids_ops.close(pids);
			*why = "out of memory";
			return NULL;
		}
	}
	if (pids) {
		addresses = rg_addresses_new(s, loop);
		rg_mounts_open(s, loop);
		standby = rg_standby_new(loop);
		track_inputs = rg_track_inputs_new(s, loop);
	}
	return pids;
}

static void device_act(void *pids, uint32_t what, uint64_t id, const void *data, size_t len)
{
	if (what == RG_DEVICE_WATCH)
		rg_pids_ops.act(pids, what, id, data, len);
	else if (what == RG_DEVICE_SURVEY)
		rg_track_inputs_enable(track_inputs, id);
	else if (what == RG_DEVICE_DOCUMENT)
		rg_definitions_dir_use(data, len);
	else if (what == RG_DEVICE_DEFINED)
		rg_definitions_dir_add(data);
	else if (what == RG_DEVICE_UNDEFINED)
		rg_definitions_dir_remove(data);
	else
		rg_procs_act(procs, what, id, data, len);
}

static void device_close(void *pids)
{
	rg_track_inputs_free(track_inputs);
	rg_standby_free(standby);
	rg_addresses_free(addresses);
	rg_mounts_close();
	rg_procs_free(procs);
	rg_pids_ops.close(pids);
}

static const struct clu_device_ops device_ops = { device_open, device_act, device_close };

/* COMPAT: letters that meant something else in rgmanager than in the other daemons. */
static void old_letters(int argc, char **argv)
{
	static const struct {
		const char *old, *now;
	} map[] = {
		{ "-w", "--no-watchdog" },
		{ "-d", "--debug" },
		{ "-C0", "-C" },
		{ "-C1", "-C" },
	};

	for (int i = 1; i < argc; i++)
		for (unsigned k = 0; k < sizeof(map) / sizeof(map[0]); k++)
			if (!strcmp(argv[i], map[k].old))
				argv[i] = (char *)map[k].now;
}

int main(int argc, char **argv)
{
	static const struct clu_daemon daemon_desc = {
		.ops = &rg_ops,
		.summary = "decides where each service runs; starts, watches and moves it",
		.want = CLU_WANT_GROUP | CLU_WANT_QUORUM | CLU_WANT_CONFIG | CLU_WANT_FENCED | CLU_WANT_WATCHDOG |
			CLU_WANT_OUTPUT | CLU_WANT_PRIVATE_DUMP,
		.opts = opts,
		.n_opts = sizeof(opts) / sizeof(opts[0]),
		.max_request = 4 * 1024 * 1024,
		.core_new = core_new,
		.core_free = core_free,
		.device = &device_ops,
		.before_child = rg_takeover_request,
	};

	int r;

	old_letters(argc, argv);
	clu_child_vfork_below(clu_path(CLU_PATH_LIBEXEC));
	options.after_earlier_release = rg_definitions_dir_is_incomplete();
	r = clu_shell_main(&daemon_desc, argc, argv);
	clu_buf_free(&ledger_path);
	clu_buf_free(&ledger);
	clu_buf_free(&left_path);
	clu_buf_free(&left);
	clu_buf_free(&decisions_path);
	clu_buf_free(&decisions);
	clu_buf_free(&sync_path);
	clu_buf_free(&sync_records);
	clu_buf_free(&history_path);
	clu_buf_free(&history);
	clu_buf_free(&fault);
	clu_buf_free(&cgroup_root);
	return r;
}
