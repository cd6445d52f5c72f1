/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "serv_commit.h"

static void push(struct serv_op **list, struct serv_op *op)
{
	op->next = *list;
	*list = op;
}

static struct serv_op *pop(struct serv_op **list)
{
	struct serv_op *op = *list;

	if (op)
		*list = op->next;
	return op;
}

void serv_commit_join(struct serv_commit *c, struct serv_op *write)
{
	write->durable = false;
	write->grouped = true;
	c->n_writing++;
}

static void end_flush(struct serv_commit *c, struct serv_op **ended)
{
	struct serv_op *op;

	while ((op = pop(&c->covered))) {
		op->kind = SERV_SYNC;
		op->error = c->flush.error;
		push(ended, op);
	}
}

struct serv_op *serv_commit_completed(struct serv_commit *c, struct serv_op *completed)
{
	struct serv_op *ended = NULL, *op;

	while ((op = pop(&completed))) {
		c->n_writing -= op->grouped;
		if (op == &c->flush) {
			end_flush(c, &ended);
		} else if (op->grouped && !op->error) {
			push(&c->written, op);
			c->n_written++;
		} else {
			push(&ended, op);
		}
	}
	return ended;
}

struct serv_op *serv_commit_next_flush(struct serv_commit *c)
{
	/* Half of the writes share a flush, and the other half keep the disk busy while the client gets its answers. */
	if (c->covered || !c->written || c->n_written < c->n_writing)
		return NULL;
	c->flush = (struct serv_op){ .kind = SERV_SYNC, .fd = c->written->fd };
	c->covered = c->written;
	c->written = NULL;
	c->n_written = 0;
	return &c->flush;
}
