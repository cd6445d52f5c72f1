/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Victims: how a node becomes one, and how that ends. */
#include <stdio.h>
#include <string.h>

#include "fenced_machine_priv.h"

static const char *const reason_sentences[FDOM_NREASONS] = {
	[FDOM_R_NODE] = "its machine or corosync failed",
	[FDOM_R_PROCESS] = "its fenced died without leaving",
	[FDOM_R_STARTUP] = "not seen when the fence domain was created",
	[FDOM_R_MERGE] = "came back from another side of a split without having been restarted",
	[FDOM_R_REQUEST] = "fencing was asked for",
	[FDOM_R_ABSENT] = "not seen when quorum came back; it may have had the quorum device's votes meanwhile",
};

/* The same failure again and again is said loudly three times, then every twentieth time. */
static enum clu_level fail_level(const struct fdom_victim *v)
{
	return v->attempts <= 3 || v->attempts % 20 == 0 ? CLU_ERR : CLU_DEBUG;
}

void fdom_victim_apply(struct fdom *d, struct fdom_node *n, enum fdom_life_event what, const char *why)
{
	static const char *const events[FDOM_NVSTATES] = {
		[FDOM_V_NONE] = "fdom.released",
		[FDOM_V_WAITING] = "fdom.victim",
		[FDOM_V_FENCING] = "fdom.fencing",
		[FDOM_V_FAILED] = "fdom.fail",
	};
	enum fdom_vstate from = n->v.state, to;
	const bool allowed = fdom_life_next(from, what, &to);
	const char *event = to == FDOM_V_WAITING && from != FDOM_V_NONE ? "fdom.waiting" : events[to];
	enum clu_level level = to == FDOM_V_FAILED ? fail_level(&n->v) :
		to == FDOM_V_FENCING && n->v.attempts > 3 ? CLU_DEBUG :
		to == FDOM_V_WAITING && from == FDOM_V_NONE ? CLU_WARNING : CLU_NOTICE;

	if (!allowed) {
		d->local.ignored++;
		return;
	}
	n->v.state = to;
	d->changed = true;
	if (to != FDOM_V_NONE)
		clu_out_note(d->out, level, event, fdom_name(d, n->nodeid),
			from != FDOM_V_NONE ? fdom_vstate_names[from] :
			n->v.reason == FDOM_R_STARTUP || n->v.reason == FDOM_R_ABSENT ? "absent" : "member",
				fdom_vstate_names[to], why,
			"nodeid=%u victim_seq=%llu reason=%s master=%u attempts=%u detected_us=%llu started_us=%llu",
			n->nodeid, (unsigned long long)n->v.seq, fdom_reason_names[n->v.reason], d->domain.master,
			n->v.attempts, (unsigned long long)n->v.since_us, (unsigned long long)n->v.started_us);
}

void fdom_victim_add(struct fdom *d, struct fdom_node *n, enum fdom_reason reason, const char *text)
{
	char why[FDOM_TEXT];

	n->member = n->standing = n->local->returned = n->local->confirmed_off = false;
	n->v = (struct fdom_victim) {
		.reason = reason,
		.seq = ++d->domain.seq,
		.gone = reason == FDOM_R_NODE || reason == FDOM_R_STARTUP || reason == FDOM_R_ABSENT,
		.since_us = d->wall_us,
	};
	n->local->v = (struct fdom_victim_local) { .seen_ms = d->now_ms };
	if (reason == FDOM_R_REQUEST)
		fdom_expel_aim(d, n);
	d->local.report.requested |= reason == FDOM_R_REQUEST && n->nodeid == d->self;
	fdom_outage_lost(d, n);
	snprintf(n->v.text, sizeof(n->v.text), "%s", text ? text : "");
	snprintf(why, sizeof(why), "%s%s%s", reason_sentences[reason], text && *text ? ": " : "", text ? text : "");
	fdom_victim_apply(d, n, FDOM_E_ADD, why);
}

void fdom_victim_release(struct fdom *d, struct fdom_node *n, struct fdom_done *done)
{
	enum fdom_vstate from = n->v.state;
	bool back = done->how == FDOM_H_MEMBER;
	/* It came up again while its agent was still at work: its next loss is another one, and not answered by this. */
	bool is_back = back || (from != FDOM_V_NONE && n->v.gone && n->present);
	char why[FDOM_TEXT];

	done->seq = ++d->domain.seq;
	done->stopped = back && n->v.report == FDOM_REPORT_STOPPED;
	n->local->attempts_ok += done->how == FDOM_H_AGENT || done->how == FDOM_H_EXTERNAL;
	done->detected_us = n->v.since_us;
	if (from != FDOM_V_NONE)
		fdom_victim_apply(d, n, back ? FDOM_E_RETURN : FDOM_E_FENCED, "");
	switch (done->how) {
	case FDOM_H_AGENT:
		snprintf(why, sizeof(why), "%s succeeded on %s", done->agent, fdom_name(d, done->master));
		break;
	case FDOM_H_MEMBER:
		snprintf(why, sizeof(why), "it came back %s", done->stopped ? "and has stopped everything" : "as a newly started member");
		break;
	case FDOM_H_OVERRIDE:
		snprintf(why, sizeof(why), "an operator confirmed on %s that it is off",
			fdom_name(d, done->master));
		break;
	case FDOM_H_EXTERNAL:
		snprintf(why, sizeof(why), "it was fenced outside of the domain, as reported by %s",
			fdom_name(d, done->master));
		break;
	case FDOM_H_NONE:
	case FDOM_NHOWS:
		why[0] = '\0';
		break;
	}
	clu_out_note(d->out, CLU_NOTICE, back ? "fdom.returned" : "fdom.fenced", fdom_name(d, n->nodeid),
		from == FDOM_V_NONE ? "member" : fdom_vstate_names[from], back ? "member" : "fenced", why,
		"nodeid=%u seq=%llu how=%s master=%u agent=%s took_ms=%u detected_us=%llu started_us=%llu done_us=%llu",
		n->nodeid, (unsigned long long)done->seq, fdom_how_names[done->how], done->master,
		*done->agent ? done->agent : "none", done->took_ms, (unsigned long long)done->detected_us,
		(unsigned long long)done->started_us, (unsigned long long)done->done_us);
	/* A return leaves the devices on record: the alarm of a wrong outlet names them. */
	if (back)
		memcpy(done->power, n->done.power, sizeof(done->power));
	n->done = *done;
	if (!back || n->v.report != FDOM_REPORT_RESTARTED)
		fdom_services_set(d, n, 0, 0);
	n->v = (struct fdom_victim) { 0 };
	n->local->v = (struct fdom_victim_local) { 0 };
	n->standing = !is_back;
	n->served = n->served && back;
	n->local->heard_ms = d->now_ms;
	n->local->returned = n->local->returned && from != FDOM_V_NONE && fdom_is_up(d, n->nodeid);
	/* The loss that follows an external fencing is no second fencing. */
	if (!back && !(n->external && from != FDOM_V_NONE)) {
		n->off_boot = *done->power ? n->boot : 0;
		n->alarm[0] = '\0';
	}
	if (is_back)
		n->local->expel = (struct fdom_expulsion) { .aimed = false };
	else
		fdom_expel_fenced(d, n);
	/* The node was a member before the split or the merge. A tool that has asked since may have given up. */
	if (done->stopped || (back && d->local.report.merged))
		fdom_join_again(d, n->nodeid);
	d->changed = true;
	fdom_delay_restart(d);
}
