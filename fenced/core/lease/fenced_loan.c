/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fenced_loan.h"

#include <stdlib.h>
#include <string.h>

#include "clu_state_file.h"

#define HEADER "hawser loans 1\n"

static const struct fdom_borrower *borrower(const struct fdom_loans *loans, uint32_t nodeid)
{
	for (const struct fdom_borrower *b = loans->to; b < loans->to + loans->n; b++)
		if (b->nodeid == nodeid)
			return b;
	return NULL;
}

static void add(struct fdom_loans *loans, uint32_t nodeid, enum fdom_loan_state state)
{
	if (!borrower(loans, nodeid) && loans->n < FDOM_MAX_NODES)
		loans->to[loans->n++] = (struct fdom_borrower){ nodeid, state };
}

bool fdom_loan_load(struct fdom_loans *loans, const char *text)
{
	if (strncmp(text, HEADER, strlen(HEADER)) != 0)
		return false;
	for (text += strlen(HEADER); *text;) {
		char *end;
		unsigned long long nodeid = strtoull(text, &end, 10);

		if (!nodeid || nodeid > UINT32_MAX || *end != '\n')
			return false;
		add(loans, (uint32_t)nodeid, FDOM_LOAN_STORED);
		text = end + 1;
	}
	return true;
}

static void store(struct fdom *d)
{
	struct fdom_loans *loans = &d->local.lease.loans;
	struct clu_buf text = CLU_BUF_INIT;

	if (!loans->unsaved || loans->storing)
		return;
	clu_buf_str(&text, HEADER);
	for (struct fdom_borrower *b = loans->to; b < loans->to + loans->n; b++) {
		clu_buf_printf(&text, "%u\n", b->nodeid);
		if (b->state == FDOM_LOAN_NEW)
			b->state = FDOM_LOAN_STORING;
	}
	loans->storing = clu_state_file_store(d->out, FDOM_STORE_LOANS, d->opt.loan_file, &text, 0644, &d->error);
	loans->unsaved = false;
}

static bool is_member(const struct fdom *d, uint32_t nodeid)
{
	const struct fdom_node *n = fdom_find(d, nodeid);

	return n && n->member;
}

void fdom_loan_offer(struct fdom *d)
{
	struct fdom_lease *l = &d->local.lease;
	const struct fdom_voter *end = l->voters.of + l->voters.n;
	uint32_t votes = 0;

	for (const struct fdom_voter *v = l->voters.of; v < end; v++)
		votes += is_member(d, v->nodeid) ? v->votes : 0;
	/* With an arbiter, half of the votes would be reset when that fails. */
	if (2 * votes >= l->voters.votes + l->voters.arbiter || !d->opt.loan_file)
		return;
	for (const struct fdom_voter *v = l->voters.of; v < end; v++) {
		if (!v->wait_ms || !is_member(d, v->nodeid))
			continue;
		add(&l->loans, v->nodeid, FDOM_LOAN_NEW);
		l->loans.unsaved = true;
		clu_out_note(d->out, CLU_NOTICE, "fdom.loan", fdom_name(d, v->nodeid), "", "lent",
			"too few votes remain, so that node's lease keeps the vote of this one", NULL);
	}
}

void fdom_loan_stored(struct fdom *d, int result)
{
	struct fdom_loans *loans = &d->local.lease.loans;

	loans->storing = false;
	for (unsigned i = loans->n; i--;) {
		if (loans->to[i].state != FDOM_LOAN_STORING)
			continue;
		loans->to[i].state = FDOM_LOAN_STORED;
		if (result)
			loans->to[i] = loans->to[--loans->n];
	}
	if (result) {
		clu_out_note(d->out, CLU_ERR, "fdom.loan", d->opt.loan_file, "", "",
			"it could not be saved, so the watchdogs of the remaining nodes may reset them; repair the disk",
			"error=\"%s\"", strerror(-result));
	} else if (fdom_loan_is_out(d)) {
		loans->unsent = true;
		d->local.lease.renew_ms = d->now_ms;
	}
}

/* A victim's lease may have run on the loan until now, so only its fencing ends the loan. */
static bool is_returned(const struct fdom *d, uint32_t nodeid)
{
	const struct fdom_node *n = fdom_find(d, nodeid);
	const uint64_t recalled_ms = d->local.lease.loans.recalled_ms;

	if (!fdom_is_member(d) || (n && n->v.state != FDOM_V_NONE))
		return false;
	if (n && n->present)
		return recalled_ms && n->local->renewal.acked_ms >= recalled_ms;
	return fdom_gate(d) && !fdom_is_up(d, nodeid);
}

void fdom_loan_progress(struct fdom *d)
{
	struct fdom_loans *loans = &d->local.lease.loans;

	for (unsigned i = loans->n; i--;) {
		if (!is_returned(d, loans->to[i].nodeid))
			continue;
		clu_out_note(d->out, CLU_NOTICE, "fdom.loan", fdom_name(d, loans->to[i].nodeid), "lent", "returned",
			"that node's lease does not use the vote of this one any more", NULL);
		loans->to[i] = loans->to[--loans->n];
		loans->unsaved = true;
	}
	store(d);
}

bool fdom_loan_is_pending(const struct fdom *d)
{
	const struct fdom_loans *loans = &d->local.lease.loans;

	return loans->unsaved || loans->storing || loans->unsent;
}

/* A member recalls its vote while all borrowers can hear that. */
bool fdom_loan_is_out(const struct fdom *d)
{
	const struct fdom_loans *loans = &d->local.lease.loans;

	for (const struct fdom_borrower *b = loans->to; b < loans->to + loans->n; b++) {
		const struct fdom_node *n = fdom_find(d, b->nodeid);

		if (b->state == FDOM_LOAN_STORED && (!fdom_is_member(d) || !n || !n->present || n->v.state != FDOM_V_NONE))
			return true;
	}
	return false;
}

bool fdom_loan_is_held_by(const struct fdom *d, uint32_t nodeid)
{
	const struct fdom_borrower *b = borrower(&d->local.lease.loans, nodeid);

	return b && b->state == FDOM_LOAN_STORED;
}

void fdom_loan_renewal_sent(struct fdom *d)
{
	struct fdom_loans *loans = &d->local.lease.loans;

	loans->unsent = false;
	if (fdom_loan_is_out(d))
		loans->recalled_ms = 0;
	else if (!loans->recalled_ms)
		loans->recalled_ms = d->now_ms;
}
