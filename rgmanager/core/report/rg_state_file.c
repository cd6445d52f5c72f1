/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A state file follows its content: one write at a time, and a failed one is repeated after growing pauses. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "clu_state_file.h"
#include "rg_report_priv.h"

#define FIRST_PAUSE_MS 1000u
#define LONGEST_PAUSE_MS 30000u

static const struct {
	const char *event, *subject;
	unsigned mode;
} kinds[RG_NFILES] = {
	[RG_FILE_LEDGER] = { "rg.left_failed", "which resources the nodes without rgmanager hold", 0600 },
	[RG_FILE_LEFT] = { "rg.left_failed", "what runs where no rgmanager looks after it", 0644 },
	[RG_FILE_DECISIONS] = { "rg.decision", "which services are disabled or frozen", 0600 },
	[RG_FILE_HISTORY] = { "rg.history", "the history of the services", 0600 },
};

int rg_file_check(const char *head, const ProtobufCMessageDescriptor *type, const void *data, size_t len)
{
	ProtobufCMessage *m = clu_state_file_unpack(head, type, data, len);

	if (!m)
		return -EBADMSG;
	protobuf_c_message_free_unpacked(m, NULL);
	return 0;
}

void rg_file_init(struct rg *rg, enum rg_file_id id, const char *path, const void *data, size_t len)
{
	rg->files[id].path = path;
	if (len)
		clu_buf_append(&rg->files[id].content, data, len);
	if (rg->files[id].content.error)
		rg->error = -ENOMEM;
}

void rg_file_set(struct rg *rg, enum rg_file_id id, const char *head, const struct clu_buf *body)
{
	struct rg_file *f = &rg->files[id];
	const size_t skip = strlen(head);

	if (f->content.len ? f->content.len == skip + body->len && !memcmp(f->content.data + skip, clu_buf_text(body), body->len)
			   : !body->len)
		return;
	clu_buf_free(&f->content);
	clu_buf_str(&f->content, head);
	clu_buf_append(&f->content, clu_buf_text(body), body->len);
	if (body->error || f->content.error)
		rg->error = -ENOMEM;
	f->unstored = f->path != NULL;
}

void rg_files_act(struct rg *rg)
{
	for (enum rg_file_id id = 0; id < RG_NFILES && !rg->error && !rg->exiting; id++) {
		struct rg_file *f = &rg->files[id];

		if (!f->unstored || f->storing || rg->now_ms < f->retry_ms)
			continue;
		f->unstored = false;
		f->storing = true;
		clu_out_store(rg->out, id + 1, f->path, f->content.data, f->content.len, kinds[id].mode);
	}
}

uint64_t rg_files_deadline(const struct rg *rg)
{
	uint64_t t = CLU_NEVER;

	for (const struct rg_file *f = rg->files; f < rg->files + RG_NFILES && !rg->exiting; f++)
		if (f->unstored && !f->storing && f->retry_ms < t)
			t = f->retry_ms;
	return t;
}

void rg_file_stored(struct rg *rg, const struct clu_stored *st)
{
	const uint64_t id = st->id - 1;
	struct rg_file *f = id < RG_NFILES ? &rg->files[id] : NULL;
	char why[RG_WHY_MAX];

	if (!f || !f->storing)
		return;
	f->storing = false;
	if (st->result == 0) {
		f->pause_ms = 0;
		return;
	}
	f->unstored = true;
	f->pause_ms = f->pause_ms ? MIN(2 * f->pause_ms, LONGEST_PAUSE_MS) : FIRST_PAUSE_MS;
	f->retry_ms = rg->now_ms + f->pause_ms;
	snprintf(why, sizeof(why), "cannot record %s: %s; repair the file system, it is tried again", kinds[id].subject,
		strerror(-st->result));
	clu_out_note(rg->out, id == RG_FILE_HISTORY ? CLU_WARNING : CLU_ERR, kinds[id].event, f->path, "", "failed", why,
		"error=%d again_ms=%u", st->result, f->pause_ms);
}

int rg_file_durable(const struct rg *rg, enum rg_file_id id)
{
	const struct rg_file *f = &rg->files[id];

	if (f->pause_ms && !f->storing)
		return -EIO;
	return f->unstored || f->storing ? -EINPROGRESS : 0;
}
