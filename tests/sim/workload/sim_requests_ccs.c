/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE 1
#include <inttypes.h>
#include <string.h>

#include "ccsd.pb-c.h"
#include "clu_conf.h"
#include "fenced_member.h"
#include "rg_core.h"
#include "rg_machine.h"
#include "sim_clients.h"
#include "sim_conf.h"
#include "sim_edit.h"
#include "sim_requests.h"
#include "sim_rules.h"

#define MAINTENANCE " maintenance=\"1\""
#define RESUMES 20u
#define RESUME_EVERY_US UINT64_C(20000000)

const char *const sim_ccs_verbs[] = { "get", "get-force", "get-known", "status", NULL };

enum { GET,
	GET_FORCE,
	GET_KNOWN,
	STATUS };

static void ask(struct sim_world *w, unsigned node, Hawser__CcsdRequest *q)
{
	struct clu_buf bytes = CLU_BUF_INIT;

	hawser__ccsd_request__pack(q, clu_buf_grow(&bytes, hawser__ccsd_request__get_packed_size(q)));
	sim_client_may_die(w, node, SIM_CCSD, sim_request(w, node, SIM_CCSD, bytes.data, bytes.len));
	clu_buf_free(&bytes);
}

void sim_draw_ccs(struct sim_draw *d, struct sim_fault *f)
{
	f->num[0] = sim_dice_below(&d->dice, 4);
}

bool sim_run_ccs(struct sim_world *w, const struct sim_fault *f)
{
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;

	if (!w->node[f->node].d[SIM_CCSD].up)
		return false;
	q.verb = (char *)(f->num[0] == STATUS ? "status" : "get");
	q.force = f->num[0] == GET_FORCE;
	q.known = f->num[0] == GET_KNOWN ? 1 : 0;
	sim_trace(w, "n%u asks ccsd: %s", f->node, sim_ccs_verbs[f->num[0]]);
	ask(w, f->node, &q);
	return true;
}

void sim_draw_update(struct sim_draw *d, struct sim_fault *f)
{
	static const char *const faults[] = { "invalid", "other-cluster", "empty", "unreadable" };
	unsigned how = (unsigned)sim_dice_below(&d->dice, 100), which = (unsigned)sim_dice_below(&d->dice, 4);

	/* Mostly the next number; sometimes an old one, or one that two nodes use at once. */
	f->num[0] = sim_dice_chance(&d->dice, 800) ? ++d->config_version : d->config_version + sim_dice_below(&d->dice, 2);
	f->num[1] = sim_dice_below(&d->dice, 1000000000);
	if (how < 30)
		snprintf(f->text, sizeof(f->text), "%s", how < 10 ? faults[which] : how < 20 ? "race"
											     : "crash");
	else if (how >= 88)
		snprintf(f->text, sizeof(f->text), "maintenance");
}

/* The node's present document under another number, with or without maintenance mode. */
static void switch_maintenance(struct sim_world *w, const struct sim_fault *f, struct clu_buf *ret)
{
	static const char version[] = " config_version=\"", attr[] = MAINTENANCE;
	const struct sim_node *n = &w->node[f->node];
	struct clu_buf old = CLU_BUF_INIT;
	const char *number, *rest, *rm;

	clu_buf_append(&old, n->conf_bytes, n->conf_len);
	number = strstr(clu_buf_text(&old), version);
	rest = number ? strchr(number + strlen(version), '"') : NULL;
	rm = rest ? strstr(rest, "<rm") : NULL;
	if (rm) {
		rm += strlen("<rm");
		clu_buf_printf(ret, "%.*s%s%" PRIu64 "%.*s%s%s", (int)(number - old.data), old.data, version, f->num[0],
			(int)(rm - rest), rest, strcmp(f->text, "maintenance") ? "" : attr,
			rm + (strncmp(rm, attr, strlen(attr)) ? 0 : strlen(attr)));
		w->rm_changed = true;
	}
	clu_buf_free(&old);
}

/* The node's present document under another number, without the machine that was never built. */
static void remove_ghost(struct sim_world *w, const struct sim_fault *f, struct clu_buf *ret)
{
	struct clu_buf next = CLU_BUF_INIT;
	const char *text, *ghost;

	switch_maintenance(w, f, &next);
	text = clu_buf_text(&next);
	ghost = strstr(text, "<clusternode name=\"ghost");
	clu_buf_append(ret, text, ghost ? (size_t)(ghost - text) : next.len);
	if (ghost)
		clu_buf_str(ret, ghost + strcspn(ghost, "\n"));
	clu_buf_free(&next);
}

/* The first document again, under another number and changed; or one that must be refused. */
static void make_document(struct sim_world *w, const struct sim_fault *f, struct clu_buf *ret)
{
	if (strcmp(f->text, "invalid") == 0)
		clu_buf_printf(ret, "<cluster name=\"%s\" config_version=\"%" PRIu64 "\"><invalid/></cluster>",
			clu_conf_cluster_name(w->conf), f->num[0]);
	else if (strcmp(f->text, "other-cluster") == 0)
		clu_buf_printf(ret, "<cluster name=\"pitcher\" config_version=\"%" PRIu64 "\"/>", f->num[0]);
	else if (strcmp(f->text, "unreadable") == 0)
		clu_buf_str(ret, "<cluster");
	else if (strcmp(f->text, "maintenance") == 0 || strcmp(f->text, "resume") == 0)
		switch_maintenance(w, f, ret);
	else if (strcmp(f->text, "no-ghost") == 0)
		remove_ghost(w, f, ret);
	else if (strcmp(f->text, "empty") != 0)
		w->rm_changed |= sim_conf_change(w->conf, f->num[0], f->num[1], ret);
}

static void propose(struct sim_world *w, const struct sim_fault *f, struct clu_buf *doc)
{
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;

	w->ghost = w->ghost || strstr(clu_buf_text(doc), "\"ghost");
	q.verb = (char *)"update";
	q.document.data = (uint8_t *)doc->data;
	q.document.len = doc->len;
	q.who = (char *)(f->num[1] % 2 ? "root@simulator" : "");
	sim_trace(w, "n%u ccs_tool update to version %" PRIu64 " %s", f->node, f->num[0], f->text);
	ask(w, f->node, &q);
}

static uint64_t next_version(const struct sim_node *n)
{
	return n->conf_len ? sim_document(n->conf_bytes, n->conf_len).version + 1 : 1;
}

static void update(struct sim_world *w, const struct sim_fault *f)
{
	struct sim_fault numbered = *f;
	struct clu_buf doc = CLU_BUF_INIT;

	sim_rehearsal_disturbed(w, true);
	if (!f->num[0])
		numbered.num[0] = next_version(&w->node[f->node]);
	make_document(w, &numbered, &doc);
	propose(w, &numbered, &doc);
	clu_buf_free(&doc);
}

static void fire_crash(struct sim_world *w, struct sim_event *e)
{
	sim_node_crash(w, e->node);
}

/* Services run on the node, and no rgmanager has taken them over yet. */
static bool is_unattended(const struct sim_node *n)
{
	const struct fdom *d = n->d[SIM_FENCED].core;
	const struct rg *rg = n->d[SIM_RGM].core;

	return n->d[SIM_FENCED].up && d->local.services.count && !(n->d[SIM_RGM].up && rg->init_done);
}

/* The mode is not over on a node before its rgmanager is back, even if cluster.conf says so. */
static bool is_in_maintenance(const struct sim_world *w)
{
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		const struct sim_node *n = &w->node[i];

		if ((n->conf_len && memmem(n->conf_bytes, n->conf_len, MAINTENANCE, strlen(MAINTENANCE))) ||
			(n->d[SIM_RGM].up && ((const struct rg *)n->d[SIM_RGM].core)->cluster.maintenance) ||
			(w->maintenance_asked && is_unattended(n)))
			return true;
	}
	return false;
}

static void fire_restart(struct sim_world *w, struct sim_event *e)
{
	if (w->node[e->node].d[SIM_RGM].up && !w->calm)
		sim_daemon_stop(w, e->node, SIM_RGM);
}

static void fire_resume(struct sim_world *w, struct sim_event *e)
{
	const struct sim_node *n = &w->node[e->node];
	const struct rg *rg = n->d[SIM_RGM].core;
	struct sim_fault f = { .node = e->node, .text = "resume" };

	if (!n->d[SIM_RGM].up || !n->d[SIM_CCSD].up || !rg->cluster.maintenance)
		return;
	f.num[0] = rg->cluster.version + 1;
	/* The end waits for the machine that was never built: it is removed from cluster.conf. */
	if (!rg->cluster.rm->maintenance && clu_conf_node_name(rg->cluster.rm->conf, SIM_CONF_GHOST))
		snprintf(f.text, sizeof(f.text), "no-ghost");
	else if (!rg->cluster.rm->maintenance)
		return;
	update(w, &f);
}

void sim_calm_update(struct sim_world *w)
{
	for (unsigned i = 0; i < RESUMES && w->rm_changed; i++)
		(void)sim_at(w, (i + 1) * RESUME_EVERY_US, fire_resume, 1 + i % w->n_nodes, NULL, 0);
}

bool sim_run_update(struct sim_world *w, const struct sim_fault *f)
{
	struct sim_fault other = *f;

	if (!w->node[f->node].d[SIM_CCSD].up)
		return false;
	if (strcmp(f->text, "maintenance") != 0 && is_in_maintenance(w)) {
		snprintf(other.text, sizeof(other.text), "resume");
		update(w, &other);
		return true;
	}
	w->maintenance_asked |= strcmp(f->text, "maintenance") == 0;
	update(w, f);
	if (strcmp(f->text, "race") == 0) {
		/* Another administrator, on another node, with another document under the same number. */
		other.node = 1 + f->node % w->n_nodes;
		other.num[1]++;
		if (w->node[other.node].d[SIM_CCSD].up)
			update(w, &other);
	} else if (strcmp(f->text, "crash") == 0) {
		struct sim_event *e = sim_at(w, sim_rnd(w, 60000), fire_crash, f->node, NULL, 0);

		e->boot = w->node[f->node].boot;
	} else if (strcmp(f->text, "maintenance") == 0 && f->num[1] % 2) {
		for (unsigned i = 1; i <= w->n_nodes; i++)
			(void)sim_at(w, 1000000 + sim_rnd(w, 1000000), fire_restart, i, NULL, 0);
	}
	return true;
}

static void set_version(struct clu_buf *conf, uint64_t version)
{
	xmlDoc *doc = sim_edit_open(conf->data, conf->len);
	char number[24];

	snprintf(number, sizeof(number), "%" PRIu64, version);
	(void)xmlSetProp(xmlDocGetRootElement(doc), (const xmlChar *)"config_version", (const xmlChar *)number);
	clu_buf_free(conf);
	sim_edit_close(doc, conf);
}

bool sim_run_edit(struct sim_world *w, const struct sim_fault *f)
{
	const struct sim_node *n = &w->node[f->node];
	struct sim_fault next = { .node = f->node, .num = { next_version(n) } };
	struct clu_buf before = CLU_BUF_INIT, after = CLU_BUF_INIT;
	const char *refusal = "an element is not there";

	if (!n->d[SIM_CCSD].up || !n->conf_len)
		return false;
	clu_buf_append(&before, n->conf_bytes, n->conf_len);
	if (sim_edit_apply(before.data, before.len, f->line, &after))
		refusal = sim_edit_refusal(&before, &after, w->n_nodes);
	if (refusal) {
		sim_trace(w, "n%u: the edit is not made: %s", f->node, refusal);
	} else {
		w->rm_changed = true;
		set_version(&after, next.num[0]);
		sim_rehearsal_begin(w, f->node, &after);
		propose(w, &next, &after);
	}
	clu_buf_free(&before);
	clu_buf_free(&after);
	return !refusal;
}
