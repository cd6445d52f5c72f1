/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Positions in the WAL, and what a copy needs in order to follow a primary. */
#include "pga_core.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_HEADER 24
#define SEGMENT_HEADER 40
#define MAX_RECORD (UINT64_C(1) << 30)

uint64_t pga_lsn_parse(const char *text)
{
	uint32_t high, low;

	return sscanf(text, "%8" SCNx32 "/%8" SCNx32, &high, &low) == 2 ? (uint64_t)high << 32 | low : 0;
}

uint64_t pga_fork_point(const char *history_file, uint32_t timeline)
{
	for (const char *line = history_file; *line; line += strcspn(line, "\n"), line += *line == '\n') {
		char *rest;

		if (strtoul(line, &rest, 10) == timeline && *rest == '\t')
			return pga_lsn_parse(rest);
	}
	return 0;
}

bool pga_is_ancestor(const struct pga_history *backup, const struct pga_history *primary, const char *history_file)
{
	if (backup->timeline == primary->timeline)
		return backup->lsn < primary->lsn;
	return backup->lsn < pga_fork_point(history_file, backup->timeline);
}

void pga_segment_name(uint32_t timeline, uint64_t lsn, uint64_t segment_size, char ret[25])
{
	snprintf(ret, 25, "%08X%08X%08X", timeline, (uint32_t)(lsn >> 32), (uint32_t)((lsn & UINT32_MAX) / segment_size));
}

bool pga_is_segment(const char *name)
{
	return strspn(name, "0123456789ABCDEF") == 24 && !name[24];
}

uint64_t pga_next_record(uint64_t end, uint64_t page_size, uint64_t segment_size)
{
	if (end % page_size)
		return end;
	return end + (end % segment_size ? PAGE_HEADER : SEGMENT_HEADER);
}

/* Only a record that continues on the next page makes a standby wait. A recycled segment has arbitrary bytes here. */
bool pga_record_is_torn(const uint8_t head[PGA_RECORD_HEAD], uint64_t lsn, uint64_t page_size)
{
	uint64_t room = page_size - lsn % page_size, previous;
	uint32_t length;

	memcpy(&length, head, sizeof(length));
	memcpy(&previous, head + 8, sizeof(previous));
	return length > room && (room < PGA_RECORD_HEAD || (previous && previous < lsn && lsn - previous <= MAX_RECORD));
}

bool pga_replay_stalls(struct pga_replay *r, const char *title, bool sleeps)
{
	const char *word = strrchr(title, ' ');
	uint64_t segment = word && pga_is_segment(word + 1) ? strtoull(word + 1 + PGA_TIMELINE_DIGITS, NULL, 16) : 0;

	r->idle_looks += sleeps;
	if (segment > r->segment) {
		r->segment = segment;
		r->idle_looks = 0;
	}
	return r->idle_looks >= PGA_STALL_LOOKS;
}

/* Two nodes can give one number to different timelines, so the WAL itself must match too. */
enum pga_verdict pga_judge(const struct pga_comparison *c)
{
	bool forked = c->own.timeline != c->primary.timeline;

	if (!c->own.system)
		return PGA_CLONE;
	if (c->own.system != c->primary.system)
		return PGA_FOREIGN;
	if (forked && c->own.lsn > c->fork)
		return c->fork_is_gone ? PGA_CLONE : PGA_REWIND;
	if (c->own.lsn > c->primary.lsn || (c->has_segment && !c->same_tail))
		return PGA_CLONE;
	if (c->target > c->primary.timeline)
		return PGA_RETARGET;
	/* The standby would ask for the rest of that record, which the new timeline does not have. */
	if (forked && c->own.lsn == c->fork && c->torn)
		return PGA_TRIM;
	/* A primary whose WAL ends with a segment has not begun the next one. */
	return c->has_segment || c->own.lsn == c->primary.lsn ? PGA_STREAM : PGA_FETCH;
}
