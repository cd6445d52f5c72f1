/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What a resource starts lives in a cgroup of its own. The cgroup reports the death of a server at once, and proves its
 * stop: the step ends when the cgroup is empty, not when the agent exits. rg_procs.c does the work.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "rg_exec_priv.h"

#define GRACE_S 30u /* between SIGTERM and SIGKILL, at least */
#define MAX_GRACE_S 86400u

static bool is_contained(const struct rg *rg, const struct rg_inst *i)
{
	return rg->opt.cgroup_root && (i->meta->processes != RG_PROCESSES_SHARED || i->kill_leftovers);
}

/* The key as a file name. A key that is too long is cut, and its hash keeps it distinct. */
static void key_file_name(const char *key, char ret[RG_CGROUP_NAME_MAX])
{
	const char *c = key;
	size_t n = 0;

	for (; *c && n < RG_CGROUP_NAME_MAX - sizeof("%00~12345678"); c++) {
		if (*c > ' ' && *c < '~' && *c != '/' && *c != '%')
			ret[n++] = *c;
		else
			n += (size_t)snprintf(ret + n, RG_CGROUP_NAME_MAX - n, "%%%02x", (unsigned char)*c);
	}
	ret[n] = '\0';
	if (*c)
		snprintf(ret + n, RG_CGROUP_NAME_MAX - n, "~%08" PRIx32, rg_hash(RG_HASH_START, key));
}

void rg_cgroup_path(const struct rg *rg, const struct rg_step *st, struct clu_buf *ret)
{
	bool demotes = st->kind == RG_STEP_STOP && st->inst->role == RG_ROLE_PRIMARY;
	char name[RG_CGROUP_NAME_MAX];

	if (!is_contained(rg, st->inst) || (st->kind != RG_STEP_START && st->kind != RG_STEP_RECOVER && !demotes))
		return;
	key_file_name(st->inst->key, name);
	clu_buf_printf(ret, "%s/%s", rg->opt.cgroup_root, name);
}

void rg_cgroup_watch(struct rg *rg, uint64_t id, const struct rg_inst *i, const char *pid_file, bool expects_process)
{
	struct rg_cgroup_request q;

	if (!is_contained(rg, i))
		return;
	memset(&q, 0, sizeof(q));
	key_file_name(i->key, q.name);
	q.server = i->meta->processes == RG_PROCESSES_SERVER;
	q.expects_process = expects_process;
	if (pid_file && q.server)
		snprintf(q.pid_file, sizeof(q.pid_file), "%.*s", (int)strcspn(pid_file, "\n"), pid_file);
	clu_out_device(rg->out, RG_DEVICE_CGROUP_WATCH, id, &q, sizeof(q));
}

static uint32_t grace_ms(const struct rg_step *st)
{
	uint32_t asked = rg_meta_seconds(rg_inst_value(st->inst, "shutdown_wait"));
	uint32_t limit = st->inst->actions[st->action].timeout_s, s = asked > GRACE_S ? asked : GRACE_S;

	if (st->inst->enforce_timeouts && limit && limit < s)
		s = limit;
	return (s < MAX_GRACE_S ? s : MAX_GRACE_S) * 1000;
}

bool rg_cgroup_stop(struct rg *rg, struct rg_svc *s, const struct rg_step *st, const struct clu_child_end *e)
{
	struct rg_op *op = &s->local->op;
	const struct rg_inst *i = st->inst;
	struct rg_cgroup_request q;

	if (st->kind != RG_STEP_STOP || !is_contained(rg, i))
		return false;
	memset(&q, 0, sizeof(q));
	key_file_name(i->key, q.name);
	if (i->role == RG_ROLE_PRIMARY || rg_other_users(rg, i)) {
		q.shared = true;
	} else if (i->kill_leftovers) {
		q.grace_ms = grace_ms(st);
		q.reply_id = op->child = rg->next_child++;
		op->agent_end = *e;
		op->agent_end.tail = NULL;
	}
	clu_out_device(rg->out, RG_DEVICE_CGROUP_STOP, rg_watch_id(s, i), &q, sizeof(q));
	return q.reply_id != 0;
}

void rg_cgroup_stopped(struct rg *rg, const struct clu_device *d)
{
	struct rg_cgroup_result r;

	if (d->len != sizeof(r))
		return;
	memcpy(&r, d->data, sizeof(r));
	for (unsigned k = 0; k < rg->cluster.n_svcs; k++) {
		struct rg_svc *s = rg->cluster.svcs[k];
		struct rg_op *op = &s->local->op;
		struct clu_child_end e = op->agent_end;
		const struct rg_inst *i;

		if (!op->kind || op->child != d->id)
			continue;
		i = op->plan.steps[op->at].inst;
		e.tail = clu_buf_text(&s->local->agent_words);
		if (!r.empty) {
			if (!*op->why)
				snprintf(op->why, sizeof(op->why), "stop of %.60s: %.120s", i->key, r.why);
			e = (struct clu_child_end){ .exit_code = 1, .tail = r.why };
		} else if (e.exit_code && r.held_server && i->meta->processes == RG_PROCESSES_SERVER) {
			/* Only a server is nothing but its processes: the stop of a script may have more to do. */
			clu_out_note(rg->out, CLU_WARNING, "rg.cgroup", i->key, "", "stopped",
				"its agent's stop failed, but no process of the server is left", "service=%s code=%d", s->name,
				e.exit_code);
			e = (struct clu_child_end){ .tail = "" };
		}
		rg_step_ended(rg, s, &e);
		return;
	}
}
