/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A process that dies is noticed at once. Where a resource names a file with the number of its process, rgmanager watches
 * that process; its end makes the next check of the resource due. The check decides what has happened: a program may have
 * started itself anew. An address that is removed, or loses its link, has its resource checked in the same way.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "clu_hash.h"
#include "rg_exec_priv.h"

/* An agent that finds the file by itself names it in its output. */
#define WATCH_LINE "rgmanager-watch-pid: "

/* Parameters of agents that name such a file: pid, pidfile, named_pidfile, catalina_pid, pid_file, ... */
static bool names_a_pid_file(const char *param)
{
	size_t len = strlen(param);

	return !strcmp(param, "pid") || strstr(param, "pidfile") || strstr(param, "pid_file") ||
	       (len > 4 && !strcmp(param + len - 4, "_pid"));
}

static const char *pid_file(const struct rg_inst *i)
{
	for (unsigned k = 0; k < i->meta->n_params; k++)
		if (i->values[k].value && *i->values[k].value == '/' && names_a_pid_file(i->values[k].name))
			return i->values[k].value;
	return NULL;
}

/* The same for one resource of one service, also when its tree was built anew: FNV-1a. */
uint64_t rg_watch_id(const struct rg_svc *s, const struct rg_inst *i)
{
	return clu_fnv64(clu_fnv64(CLU_FNV64_BASIS, s->name, strlen(s->name)), i->key, strlen(i->key));
}

/* The start of any other resource may leave no process, and its status need not pass before the first interval has ended. */
static bool needs_process(const struct rg_inst *i)
{
	for (unsigned k = 0; k < i->meta->n_params; k++)
		if (names_a_pid_file(i->values[k].name))
			return true;
	return i->has_died;
}

void rg_watch(struct rg *rg, const struct rg_svc *s, const struct rg_inst *i, const char *output, bool just_started)
{
	const char *line = output ? strstr(output, WATCH_LINE "/") : NULL;
	const char *path = line ? line + strlen(WATCH_LINE) : pid_file(i);

	if (path)
		clu_out_device(rg->out, RG_DEVICE_WATCH, rg_watch_id(s, i), path, strcspn(path, "\n"));
	rg_cgroup_watch(rg, rg_watch_id(s, i), i, path, just_started && (line || needs_process(i)));
}

void rg_check_at(struct rg_local *l, struct rg_inst *i, uint64_t due_ms)
{
	unsigned least = 0;

	for (unsigned k = 1; k < i->n_checks; k++)
		if (i->actions[i->checks[k]].depth < i->actions[i->checks[least]].depth)
			least = k;
	if (i->n_checks)
		i->check_ms[least] = due_ms - (uint64_t)i->actions[i->checks[least]].interval_s * 1000;
	l->next_check_ms = 0;
}

/* Agents outside of the table of types mostly call their floating address "address" or "ip". */
static bool has_address(const struct rg_inst *i, const void *bytes, size_t len)
{
	const char *value = i->address ? i->address : rg_inst_value(i, "address");
	char text[INET6_ADDRSTRLEN];
	struct in6_addr own;

	if (!value)
		value = rg_inst_value(i, "ip");
	if (!value || (len != sizeof(struct in_addr) && len != sizeof(own)))
		return false;
	snprintf(text, sizeof(text), "%.*s", (int)strcspn(value, "/"), value);
	return inet_pton(len == sizeof(own) ? AF_INET6 : AF_INET, text, &own) == 1 && !memcmp(&own, bytes, len);
}

static void check_if_meant(struct rg *rg, const struct rg_svc *s, struct rg_inst *i, const struct clu_device *d)
{
	if ((d->what == RG_DEVICE_DIED || d->what == RG_DEVICE_NO_PROCESS) && rg_watch_id(s, i) == d->id) {
		/* The pid file's watch and the cgroup both report one death. */
		if (!i->process_ended)
			clu_out_note(rg->out, CLU_INFO, "rg.process", i->key, "", "ended",
				d->what == RG_DEVICE_DIED ? "its process has ended: it is checked now"
							  : "its start has left no process: it is checked now",
				"service=%s", s->name);
		i->process_ended = true;
	} else if (d->what == RG_DEVICE_ADDRESS && has_address(i, d->data, d->len)) {
		clu_out_note(rg->out, CLU_INFO, "rg.address", i->key, "", "lost", "its address or link is gone: it is checked now",
			"service=%s", s->name);
	} else {
		return;
	}
	i->suspected = true;
	rg_check_at(s->local, i, rg->now_ms);
}

void rg_on_device(struct rg *rg, const struct clu_device *d)
{
	if (d->what == RG_DEVICE_CGROUP_STOPPED) {
		rg_cgroup_stopped(rg, d);
		return;
	}
	for (unsigned k = 0; k < rg->cluster.n_svcs; k++) {
		const struct rg_svc *s = rg->cluster.svcs[k];

		/* A server may die while later resources start: its check is then due when the start has ended. */
		if ((s->state != RG_STARTED && s->state != RG_STARTING) || !s->local->active)
			continue;
		for (struct rg_inst *i = s->local->tree; i; i = rg_inst_walk(s->local->tree, i))
			if (i->state == RG_I_STARTED)
				check_if_meant(rg, s, i, d);
	}
}
