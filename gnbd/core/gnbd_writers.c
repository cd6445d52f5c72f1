/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "gnbd_writers.h"

#include <stddef.h>

static bool in_use(const struct gnbd_writers *t, const struct gnbd_writer *w)
{
	return w->lost || w->flush > t->ended;
}

static struct gnbd_writer *find(struct gnbd_writers *t, uint64_t client, bool add)
{
	struct gnbd_writer *const shared = &t->writers[GNBD_MAX_WRITERS], *unused = NULL;

	for (struct gnbd_writer *w = t->writers; w < shared; w++) {
		if (in_use(t, w) && w->client == client)
			return w;
		if (!in_use(t, w) && !unused)
			unused = w;
	}
	if (!add || !unused)
		return shared;
	unused->client = client;
	return unused;
}

static void lose(struct gnbd_writers *t, struct gnbd_writer *w)
{
	w->lost = w->untold = t->unseen = true;
}

void gnbd_writers_open(struct gnbd_writers *t)
{
	t->unreported = t->closing = false;
}

void gnbd_writers_wrote(struct gnbd_writers *t, uint64_t client, bool lost)
{
	struct gnbd_writer *w;

	t->needed = t->begun + 1;
	if (client == GNBD_WRITER_IMPORT)
		return;
	w = find(t, client, true);
	w->flush = t->needed;
	if (lost)
		lose(t, w);
}

void gnbd_writers_flush_begins(struct gnbd_writers *t)
{
	t->begun++;
}

void gnbd_writers_flushed(struct gnbd_writers *t)
{
	t->ended = t->begun;
}

void gnbd_writers_loss(struct gnbd_writers *t)
{
	for (unsigned i = 0; i <= GNBD_MAX_WRITERS; i++)
		if (t->writers[i].flush > t->ended)
			lose(t, &t->writers[i]);
	t->unreported = true;
	t->ended = ++t->begun;
}

bool gnbd_writers_unflushed(const struct gnbd_writers *t)
{
	return t->needed > t->ended;
}

bool gnbd_writers_any_lost(const struct gnbd_writers *t)
{
	for (unsigned i = 0; i <= GNBD_MAX_WRITERS; i++)
		if (t->writers[i].lost)
			return true;
	return false;
}

void gnbd_writers_move_lost(struct gnbd_writers *to, struct gnbd_writers *from)
{
	for (unsigned i = 0; i <= GNBD_MAX_WRITERS; i++) {
		struct gnbd_writer *old = &from->writers[i], *w;

		if (!old->lost)
			continue;
		w = i < GNBD_MAX_WRITERS ? find(to, old->client, true) : &to->writers[i];
		w->lost = true;
		w->untold |= old->untold;
		old->lost = old->untold = false;
	}
	to->unseen |= from->unseen;
	from->unseen = false;
}

bool gnbd_writers_untold(struct gnbd_writers *t, uint64_t client)
{
	return client != GNBD_WRITER_IMPORT && find(t, client, false)->untold;
}

void gnbd_writers_told(struct gnbd_writers *t, uint64_t client)
{
	if (client != GNBD_WRITER_IMPORT)
		find(t, client, false)->untold = false;
}

bool gnbd_writers_flush_fails(struct gnbd_writers *t, uint64_t client)
{
	struct gnbd_writer *w;
	bool fails;

	if (!t->closing)
		t->unreported = false;
	if (client == GNBD_WRITER_IMPORT)
		return false;
	w = find(t, client, false);
	fails = w->lost || t->unseen;
	w->lost = w->untold = t->unseen = false;
	return fails;
}

void gnbd_writers_closing(struct gnbd_writers *t, bool closing)
{
	t->closing = closing;
}

bool gnbd_writers_close_fails(const struct gnbd_writers *t)
{
	return t->unreported;
}
