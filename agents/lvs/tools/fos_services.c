/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fos_services.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "clu_log.h"
#include "ip_netlink.h"
#include "lvs_clock.h"
#include "lvsd_addr.h"

#define COMMAND_DEADLINE_MS 300000
#define ORPHAN_DEADLINE_S "310" /* of a command whose fos was killed */
#define POLL_MS 100
#define PROBE_ROUNDS 10 /* lvsd asks once, for speed; a service that runs twice costs more */
#define TCP_LISTEN_STATE 0x0a
#define UDP_BOUND_STATE 0x07

int fos_init(struct fos *f, bool runs_commands)
{
	int r;

	*f = (struct fos){ .why = CLU_BUF_INIT };
	r = lvs_runner_init(&f->runner, -1);
	if (r >= 0)
		r = hwip_open(&f->hwip, NULL, 0);
	if (r >= 0 && runs_commands)
		r = clu_children_keep_output(f->runner.children, "fos");
	if (r < 0) {
		clu_buf_printf(&f->why, "cannot set up: %s\n", strerror(-r));
		return r;
	}
	f->addrs = lvsd_addrs_new(f->runner.loop, &f->why);
	return f->addrs ? 0 : -EIO;
}

void fos_done(struct fos *f)
{
	f->addrs = lvsd_addrs_free(f->addrs);
	f->hwip = hwip_close(f->hwip);
	lvs_runner_done(&f->runner);
	clu_buf_free(&f->why);
}

/* Without the address a check would reach the partner. -EADDRNOTAVAIL: it is not here. ret_prefix may be NULL. */
static int find_address(struct fos *f, const struct lvs_virtual *v, unsigned *ret_prefix)
{
	struct hwip_addr a = { .family = v->vip.addr.family, .prefix = HWIP_NO_PREFIX };

	memcpy(a.bytes, v->vip.addr.a, sizeof(a.bytes));
	return hwip_find(f->hwip, &a, NULL, ret_prefix, f->runner.why, sizeof(f->runner.why));
}

/* Did find_address() fail to ask the kernel? */
static bool is_failed_request(int result)
{
	return result < 0 && result != -EADDRNOTAVAIL && result != -EADDRINUSE;
}

/* If find_address() has failed to ask the kernel, adds the reason to f->why and returns true. */
static bool report_failed_request(struct fos *f, int result)
{
	if (!is_failed_request(result))
		return false;
	clu_buf_printf(&f->why, "%s\n", f->runner.why);
	return true;
}

/*
 * Those that are on this machine, with their prefixes: lvsd_addrs_apply() adds an adopted address again.
 * ifindex (of struct fos_file, or NULL) lets a removal find an address whose device was renamed.
 */
static int adopt_addresses(struct fos *f, const struct lvs_conf *conf, const int *ifindex)
{
	json_t *list = json_array();
	char text[LVS_ADDR_TEXT];
	int r;

	for (const struct lvs_virtual *v = conf->virtuals; v < conf->virtuals + conf->n_virtuals; v++) {
		unsigned prefix = v->vip.addr.family == AF_INET ? 32 : 128;

		r = find_address(f, v, &prefix);
		if (report_failed_request(f, r)) {
			json_decref(list);
			return r;
		}
		if (r == -EADDRNOTAVAIL)
			continue;
		(void)lvs_addr_text(&v->vip.addr, text);
		json_array_append_new(list,
			json_pack("{s:o, s:s, s:s, s:i}", "address", json_sprintf("%s/%u", text, prefix), "device", v->vip.dev,
				"label", v->vip.label, "ifindex", ifindex ? ifindex[v - conf->virtuals] : 0));
	}
	r = lvsd_addrs_adopt(f->addrs, list, &f->why);
	json_decref(list);
	return r;
}

/* The reason is in the runner. */
static bool passes_check(struct fos *f, const struct lvs_virtual *v)
{
	return !lvs_runner_check(&f->runner, &v->check, &v->vip.addr, v->check_port ? v->check_port : v->port);
}

static bool answers(struct fos *f, const struct lvs_virtual *v)
{
	return !find_address(f, v, NULL) && passes_check(f, v);
}

/* hex: an address of /proc/net/tcp or tcp6, as 32-bit words in this machine's byte order. */
static bool accepts_for(const char *hex, const struct lvs_addr *vip)
{
	static const uint8_t mapped[12] = { [10] = 0xff, 0xff };
	struct lvs_addr a = { .family = strlen(hex) == 8 ? AF_INET : AF_INET6 };

	for (size_t i = 0; i < strlen(hex) / 8; i++) {
		char digits[9] = "";
		uint32_t word = (uint32_t)strtoul(memcpy(digits, hex + 8 * i, 8), NULL, 16);

		memcpy(a.a + 4 * i, &word, sizeof(word));
	}
	if (a.family == AF_INET6 && vip->family == AF_INET && !memcmp(a.a, mapped, sizeof(mapped)))
		return !memcmp(a.a + sizeof(mapped), vip->a, 4);
	return lvs_addr_is_any(&a) || !lvs_addr_cmp(&a, vip);
}

/* 1: a socket of the family waits on the service's port; 0: none; negative errno. */
static int has_socket(const struct lvs_virtual *v, int family)
{
	char line[256], hex[33];
	unsigned port, state;
	int found = 0;
	FILE *table;

	snprintf(line, sizeof(line), "/proc/net/%s%s", v->udp ? "udp" : "tcp", family == AF_INET6 ? "6" : "");
	table = fopen(line, "re");
	if (!table)
		return errno == ENOENT && family == AF_INET6 ? 0 : -errno;
	while (!found && fgets(line, sizeof(line), table)) {
		found = sscanf(line, "%*s %32[0-9A-F]:%4x %*s %2x", hex, &port, &state) == 3 && port == v->port &&
			state == (v->udp ? UDP_BOUND_STATE : TCP_LISTEN_STATE) && accepts_for(hex, &v->vip.addr);
	}
	if (ferror(table))
		found = -EIO;
	fclose(table);
	return found;
}

/* What shows that the service may still run, or NULL. A block without commands has only an address to move. */
static const char *sign_of_life(struct fos *f, const struct lvs_virtual *v)
{
	int r;

	if (!v->stop_cmd[0])
		return NULL;
	r = has_socket(v, AF_INET6);
	if (!r)
		r = has_socket(v, AF_INET);
	if (r)
		return r > 0 ? "a process listens on its port" : "the sockets in /proc/net cannot be read";
	r = find_address(f, v, NULL);
	if (is_failed_request(r))
		return "the addresses of this machine cannot be listed";
	return r == 0 && passes_check(f, v) ? "it passes its check" : NULL;
}

static bool is_locked(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	bool locked = fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) < 0;

	if (fd >= 0)
		close(fd);
	return locked;
}

/*
 * As in Piranha, the command is split at blanks and no shell interprets it.
 * Only the outer shell dies with fos. The command ends its work under the lock, so no later command overtakes it.
 */
static int run_command(struct fos *f, const struct lvs_virtual *v, const char *command)
{
	static const char script[] = "set -f; (umask 077; : >>\"$1\") &&"
				     " flock -o \"$1\" timeout --foreground -s KILL " ORPHAN_DEADLINE_S " $0; exit";
	char lock[PATH_MAX];
	const char *const argv[] = { "/bin/sh", "-c", script, command, fos_run_path("fos.command", lock), NULL };
	const struct clu_run run = { .argv = argv, .deadline_ms = COMMAND_DEADLINE_MS, .name = v->name };

	if (!*command)
		return 0;
	if (is_locked(lock))
		clu_log(CLU_WARNING, "service %s: waiting for a command of an earlier fos, which holds %s", v->name, lock);
	return lvs_runner_command(&f->runner, &run);
}

static uint64_t end_of_patience(const struct lvs_virtual *v)
{
	return lvs_now_ms() + (uint64_t)FOS_PATIENCE * v->check.timeout_s * 1000;
}

static int fail(struct fos *f, const char *verb, const struct lvs_virtual *v, const char *what, const char *why)
{
	char text[LVS_ADDR_TEXT];

	clu_buf_printf(&f->why, "Failed to %s service %s (%s): %s: %s\n", verb, lvs_addr_port_text(&v->vip.addr, v->port, text),
		v->name, what, why);
	return -EIO;
}

static int start_service(struct fos *f, const struct lvs_virtual *v)
{
	if (run_command(f, v, v->start_cmd) < 0)
		return fail(f, "start", v, "start_cmd", f->runner.why);
	for (uint64_t until = end_of_patience(v); !answers(f, v);) {
		if (lvs_now_ms() >= until)
			return fail(f, "start", v, "its check fails after start_cmd", f->runner.why);
		(void)lvs_runner_pause(&f->runner, POLL_MS);
	}
	clu_log(CLU_NOTICE, "service %s has started", v->name);
	return 0;
}

static int stop_service(struct fos *f, const struct lvs_virtual *v, bool started)
{
	/* Many commands fail when there is nothing to stop. */
	bool may_fail = !started && !sign_of_life(f, v);
	int r = run_command(f, v, v->stop_cmd);
	const char *sign;

	if (r == -ETIMEDOUT || (r < 0 && !may_fail))
		return fail(f, "stop", v, "stop_cmd", f->runner.why);
	if (r < 0)
		clu_log(CLU_WARNING, "service %s does not run, but its stop_cmd fails (%s); after a crash of the service that"
				     " prevents the takeover, so make it exit with 0",
			v->name, f->runner.why);
	for (uint64_t until = end_of_patience(v); (sign = sign_of_life(f, v)) != NULL;) {
		if (lvs_now_ms() >= until)
			return fail(f, "stop", v, "it still runs after stop_cmd", sign);
		(void)lvs_runner_pause(&f->runner, POLL_MS);
	}
	clu_log(CLU_NOTICE, "service %s has stopped", v->name);
	return 0;
}

static int remove_addresses(struct fos *f, const struct fos_file *file, bool started)
{
	const struct lvs_conf *conf = file->conf;
	int r = 0;

	if (started) {
		r = adopt_addresses(f, conf, file->ifindex);
		return r < 0 ? r : lvsd_addrs_down(f->addrs, &f->why);
	}
	for (unsigned i = 0; r >= 0 && i < conf->n_virtuals; i++)
		r = lvsd_addrs_remove_stray(f->addrs, &conf->virtuals[i].vip, f->runner.why, sizeof(f->runner.why));
	if (r < 0)
		clu_buf_printf(&f->why, "%s\n", f->runner.why);
	return r;
}

int fos_stop(struct fos *f, const struct fos_file *file, bool started)
{
	const struct lvs_conf *conf = file->conf;
	char path[PATH_MAX];
	int r = 0;

	/* An earlier block may hold what a later one needs, so the first failure ends it. */
	for (unsigned i = conf->n_virtuals; !r && i-- > 0;)
		r = stop_service(f, &conf->virtuals[i], started);
	if (r < 0 && started)
		clu_buf_printf(&f->why, "the addresses stay here, and the partner starts nothing; stop the services by hand, then remove %s\n",
			fos_state_path(path));
	else if (r < 0)
		clu_buf_str(&f->why, "fos has not started it; stop it by hand, and disable its start at boot\n");
	if (r < 0)
		return r;
	r = remove_addresses(f, file, started);
	return r < 0 ? r : fos_state_remove(&f->why);
}

/* The index of the same service in conf, or -1. Its check may differ. */
static int find_service(const struct lvs_conf *conf, const struct lvs_virtual *v)
{
	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		const struct lvs_virtual *o = &conf->virtuals[i];

		if (!lvs_addr_cmp(&o->vip.addr, &v->vip.addr) && !strcmp(o->vip.dev, v->vip.dev) && o->port == v->port &&
			o->udp == v->udp && !strcmp(o->start_cmd, v->start_cmd) && !strcmp(o->stop_cmd, v->stop_cmd))
			return (int)i;
	}
	return -1;
}

static int probe_addresses(struct fos *f, const struct lvs_conf *conf)
{
	for (unsigned i = 0; i < PROBE_ROUNDS; i++) {
		int begun = lvsd_addrs_probe_begin(f->addrs, conf, true, &f->why);
		int ended = lvsd_addrs_probe_end(f->addrs, NULL, &f->why);

		if (begun < 0 || ended < 0)
			return begun < 0 ? begun : ended;
	}
	return 0;
}

int fos_ensure(struct fos *f, const struct fos_file *started, const struct fos_file *wanted, bool reload)
{
	const struct lvs_conf *conf = wanted->conf;
	bool runs[LVS_MAX_VIRTUALS] = { false };
	int r = started->conf ? adopt_addresses(f, started->conf, started->ifindex) : 0;

	if (r >= 0)
		r = probe_addresses(f, conf);
	for (unsigned i = started->conf ? started->conf->n_virtuals : 0; r >= 0 && i-- > 0;) {
		const struct lvs_virtual *v = &started->conf->virtuals[i];
		int kept = find_service(conf, v), found = find_address(f, v, NULL);

		if (report_failed_request(f, found))
			r = found;
		else if (kept >= 0 && ((reload && sign_of_life(f, v)) || (found == 0 && passes_check(f, v))))
			runs[kept] = true;
		else
			r = stop_service(f, v, true);
	}
	if (r < 0 || (r = fos_state_write(wanted, &f->why)) < 0)
		return r;
	r = lvsd_addrs_apply(f->addrs, conf, &f->why);
	for (unsigned i = 0; r >= 0 && i < conf->n_virtuals; i++) {
		if (!runs[i])
			r = start_service(f, &conf->virtuals[i]);
	}
	return r;
}

int fos_check(struct fos *f, const struct lvs_conf *conf)
{
	int r;

	for (const struct lvs_virtual *v = conf->virtuals; v < conf->virtuals + conf->n_virtuals; v++) {
		if (!answers(f, v)) {
			clu_buf_printf(&f->why, "service %s fails its check: %s\n", v->name, f->runner.why);
			return -EIO;
		}
	}
	r = adopt_addresses(f, conf, NULL);
	if (r < 0)
		return r;
	r = lvsd_addrs_verify(f->addrs, &f->why);
	if (r < 0)
		clu_buf_str(&f->why, "\n");
	return r;
}

int fos_check_stopped(struct fos *f, const struct lvs_conf *conf)
{
	for (const struct lvs_virtual *v = conf->virtuals; v < conf->virtuals + conf->n_virtuals; v++) {
		int r = find_address(f, v, NULL);
		const char *sign;

		if (report_failed_request(f, r))
			return r;
		sign = r < 0 ? sign_of_life(f, v) : "its address is on this machine";
		if (sign) {
			clu_buf_printf(&f->why, "service %s runs here: %s\n", v->name, sign);
			return -EBUSY;
		}
	}
	return 0;
}

int fos_announce(struct fos *f, const struct lvs_conf *conf)
{
	int r = adopt_addresses(f, conf, NULL);

	lvsd_addrs_announce(f->addrs);
	return r;
}
