/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whom a primary's commits wait for, and which standbys therefore hold them (S9). */
#include "pga_core.h"

#include <stdio.h>
#include <string.h>

#define BUSY_CPU_SHARE 10 /* a server is busy if it uses a tenth of a processor */

void pga_awaited_names(const struct pga_policy *p, struct clu_buf *ret)
{
	if (!p->standbys.n) {
		clu_buf_str(ret, p->mode == PGA_STRICT ? PGA_NOBODY : "");
		return;
	}
	clu_buf_printf(ret, "FIRST %u (", p->standbys.n);
	for (unsigned i = 0; i < p->standbys.n; i++)
		clu_buf_printf(ret, "%s\"%s\"", i ? "," : "", p->standbys.name[i]);
	clu_buf_str(ret, ")");
}

/* Commits wait for each name of the list, and all are peers. During a join the list is longer than the policy's. */
static bool awaits_all_listed(const struct pga_policy *p, const char *awaited)
{
	char name[PGA_NAME_MAX], after = ',';
	unsigned wanted, listed = 0;
	int len = 0;

	if (sscanf(awaited, "FIRST %2u (%n", &wanted, &len) != 1 || !len)
		return false;
	for (; after == ','; listed++) {
		awaited += len;
		if (sscanf(awaited, "\"%63[^\"]\"%c%n", name, &after, &len) != 2 || !pga_names_have(&p->peers, name))
			return false;
	}
	return after == ')' && listed == wanted;
}

/* With standbys, a wrong value takes them out of the record, and that causes a `sync`. */
bool pga_is_unguarded(const struct pga_policy *p, const char *awaited)
{
	if (p->standbys.n)
		return false;
	if (!*awaited)
		return p->mode == PGA_STRICT;
	return strcmp(awaited, PGA_NOBODY) != 0 && !pga_starts_with(awaited, PGA_LAG_PREFIX) && !awaits_all_listed(p, awaited);
}

bool pga_peer_replicates(const struct pga_policy *p, const struct pga_primary *seen, unsigned peer)
{
	const struct pga_sender *s = &seen->sender[peer];

	if (!s->pid || s->namesake || s->stalled || !seen->commits_flush)
		return false;
	if (!pga_names_have(&p->standbys, p->peers.name[peer]))
		return true;
	if (pga_starts_with(seen->awaited, PGA_LAG_PREFIX))
		return p->mode == PGA_ASYNC && seen->lag_is_bound;
	return s->synchronous && awaits_all_listed(p, seen->awaited);
}

uint64_t pga_slowest_standby(const struct pga_policy *p, const struct pga_primary *seen)
{
	uint64_t least = UINT64_MAX;
	unsigned found = 0;

	for (unsigned i = 0; i < p->peers.n; i++) {
		if (!seen->sender[i].pid || !pga_names_have(&p->standbys, p->peers.name[i]))
			continue;
		found++;
		least = seen->sender[i].flushed < least ? seen->sender[i].flushed : least;
	}
	return found && found == p->standbys.n ? least : 0;
}

bool pga_standbys_confirm(const struct pga_policy *p, const struct pga_primary *seen, uint64_t lsn)
{
	for (unsigned i = 0; i < p->peers.n; i++)
		if (pga_names_have(&p->standbys, p->peers.name[i]) && !pga_peer_replicates(p, seen, i))
			return false;
	return pga_slowest_standby(p, seen) >= lsn;
}

void pga_mark_stalled(const struct pga_primary *before, struct pga_primary *now)
{
	for (unsigned i = 0; i < PGA_MAX_NODES; i++) {
		struct pga_sender *s = &now->sender[i];

		s->stalled = now->waiting && s->pid && s->flushed == before->sender[i].flushed && s->flushed < before->flushed;
	}
}

uint64_t pga_lag_allowance(const struct pga_policy *p, const struct pga_primary *seen)
{
	uint64_t slowest = pga_slowest_standby(p, seen), most = seen->flushed + PGA_MAX_ADVANCE;

	/* The server ignores a standby that confirms 0. */
	if (!slowest)
		return 1;
	return slowest < most && p->max_lag < most - slowest ? slowest + p->max_lag : most;
}

/* Load can delay a connection for long. It does not excuse a server that has answered, and then writes no WAL. */
bool pga_is_hung(const struct pga_vitals *v)
{
	if (v->suspended)
		return true;
	return !v->wrote_wal && (v->connects || v->cpu_ms < v->elapsed_ms / BUSY_CPU_SHARE);
}
