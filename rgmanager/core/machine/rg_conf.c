/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The cluster.conf in force. ccsd gives it to every node at about the same time;
 * the group takes it at one point of its order, so that all members decide by
 * the same document.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "rg_machine_priv.h"

static void remove_service(struct rg *rg, struct rg_svc *s)
{
	s->gone = true;
	rg_svc_arm(s, false);
	rg_svc_answer(rg, s, RG_ENOSERVICE, "it was removed from cluster.conf");
	/* The end of maintenance mode stops it. */
	if (s->state == RG_STARTED && (rg->cluster.maintenance || rg_maintenance_asked(&rg->cluster)))
		return;
	if (s->state == RG_STARTED || s->state == RG_STARTING)
		rg_svc_stop(rg, s, RG_W_REMOVE, "removed from cluster.conf");
	else if (rg_state_active(s->state))
		rg_svc_want(s, RG_W_REMOVE);
}

/* Removed services whose last operation has ended go from the list; those of the document are put in its order. */
static void renew_list(struct rg *rg)
{
	for (unsigned i = rg->cluster.n_svcs; i--;)
		if (rg_svc_is_over(rg->cluster.svcs[i]) && rg_local_is_idle(rg->cluster.svcs[i]->local))
			rg_svc_drop(rg, rg->cluster.svcs[i]);
	for (unsigned want = 0, k = 0; want < rg->cluster.rm->n_policies; want++)
		k += rg_svc_reorder(rg, rg->cluster.rm->policies[want].name, k);
}

/* Every member that takes part already must stop a new service once, before anyone starts it. */
static void add_service(struct rg *rg, struct rg_svc *s, const char *name)
{
	/* One that was removed may still be on this node's list, and on others not: it begins anew everywhere. */
	if (!s)
		s = rg_svc_add(rg, name);
	if (!s)
		return;
	rg_svc_reset(s);
	memset(s->needed, 0, sizeof(s->needed));
	s->txn = rg->cluster.version << 20;
	/* A new group cannot know since when a service has its disks. */
	if (rg_gains_disk(NULL, s->policy, rg_has(&rg->cluster, RG_F_LEDGER)))
		s->disk_since = rg->cluster.version;
	s->local->inited = s->local->looked_in_vain = false;
	clu_buf_free(&s->local->lack_said);
	rg_svc_arm(s, true);
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg_takes_part(&rg->cluster.nodes[i]))
			rg_ids_add(&s->init_wait, rg->cluster.nodes[i].nodeid);
	rg_plan_answers(rg, s);
	rg_decision_inherit(rg, s);
}

/* The list of services follows the policies. */
static void renew_services(struct rg *rg, bool by_update)
{
	const struct rg_rm *rm = rg->cluster.rm;

	rg_policies_renew(rg);
	rg->decisions.stale = true;
	rg_survey_again(rg);
	for (unsigned i = 0; i < rm->n_policies; i++) {
		struct rg_svc *s = rg_svc_find_at(&rg->cluster, rm->policies[i].name, i);

		if (!s || rg_svc_is_over(s))
			add_service(rg, s, rm->policies[i].name);
		else
			s->gone = false;
	}
	rg_bars_renew(rg);
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (!s->gone && !s->policy)
			remove_service(rg, s);
		else if (by_update && rg_failed_everywhere(s))
			rg_svc_arm(s, true);
	}
	renew_list(rg);
	rg_syncs_renew(rg);
	rg->trees_due = true;
}

/* A dry run shares the policies with the real state, and must not change them. */
void rg_definitions_advance(struct rg *rg)
{
	struct clu_buf findings = CLU_BUF_INIT;
	const char *rule = "";
	uint32_t was = rg->cluster.required_version, due = rg->dry_run ? was : rg_version_due(&rg->cluster, &rule);

	rg->cluster.required_version = due;
	if (due <= was)
		return;
	if (rg_rm_upgrade(rg->cluster.rm, due, &findings) < 0)
		rg->error = -ENOMEM;
	rg_note_findings(rg, "cluster.conf", &findings);
	clu_out_note(rg->out, CLU_NOTICE, "rg.config", rule, "", "in force", "its services have one part for each node now", NULL);
	renew_services(rg, false);
}

/* Mostly it is the very document that this node's ccsd has given us. */
static int read_document(struct rg *rg, const void *data, size_t len, struct clu_conf **ret, struct clu_buf *findings)
{
	size_t known = 0;
	const void *bytes = rg->conf ? clu_conf_bytes(rg->conf, &known) : NULL;

	if (bytes && known == len && !memcmp(bytes, data, len)) {
		*ret = clu_conf_ref(rg->conf);
		return 0;
	}
	return clu_conf_parse(data, len, "cluster.conf", ret, findings);
}

void rg_apply_conf(struct rg *rg, uint64_t version, const void *data, size_t len)
{
	struct clu_buf findings = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	struct rg_rm *rm = NULL;
	bool is_update = rg->cluster.rm != NULL;
	char old[24], now[24];
	int r;

	if (version <= rg->cluster.version)
		return;
	r = read_document(rg, data, len, &conf, &findings);
	if (r == 0)
		r = rg_rm_read(conf, &rm, &findings);
	if (r == 0)
		r = rg_rm_upgrade(rm, rg->cluster.required_version, &findings);
	clu_conf_unref(conf);
	rg_note_findings(rg, "cluster.conf", &findings);
	if (r < 0) {
		rg_rm_free(rm);
		rg->error = r == -ENOMEM ? r : rg->error;
		return;
	}
	snprintf(old, sizeof(old), "%" PRIu64, rg->cluster.version);
	snprintf(now, sizeof(now), "%" PRIu64, version);
	rg_probes_renew(rg, rm);
	rg_rename_services(rg, rm);
	rg_claims_renew(rg, rm, version);
	rg_answers_renew(rg, rm);
	rg_rm_free(rg->cluster.rm);
	rg->cluster.rm = rm;
	rg->cluster.version = version;
	rg_event_config(rg);
	clu_out_note(rg->out, CLU_INFO, "rg.config", "cluster.conf", old, now, "in force from now on", "services=%u",
		rm->n_policies);
	renew_services(rg, is_update);
}
