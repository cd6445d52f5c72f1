/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusvcadm_run.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static int call(struct clu_client *c, const Hawser__RgRequest *q, Hawser__RgAnswer **ret)
{
	uint8_t bytes[1024];
	struct clu_buf b = CLU_BUF_INIT;
	size_t len = hawser__rg_request__get_packed_size(q);
	int r;

	if (len > sizeof(bytes))
		return -EMSGSIZE;
	hawser__rg_request__pack(q, bytes);
	r = clu_client_call(c, bytes, len, CLU_CLIENT_FOLLOW_MS, &b);
	if (r == -ETIMEDOUT)
		fprintf(stderr, "\nclusvcadm: the operation may still take place; look at clustat before you repeat it\n");
	if (r == 0) {
		*ret = hawser__rg_answer__unpack(NULL, b.len, (const uint8_t *)b.data);
		r = *ret ? 0 : -EBADMSG;
	}
	clu_buf_free(&b);
	return r;
}

void clusvcadm_explain(int r)
{
	struct clu_buf text = CLU_BUF_INIT;

	clu_client_explain("rgmanager", r, &text);
	fprintf(stderr, "clusvcadm: %s\n", clu_buf_text(&text));
	clu_buf_free(&text);
}

/* Names the agent that the operation waits for: once each, the times of its text change all the while. */
static void say_slow(const char *why, char *told, size_t size)
{
	size_t len = strcspn(why, ":");

	/* "the stop of script:web on n1: ..." */
	len = why[len] ? len + 1 + strcspn(why + len + 1, ":") : len;
	if (!*why || (strlen(told) == len && !strncmp(told, why, len)))
		return;
	snprintf(told, size, "%.*s", (int)len, why);
	fflush(stdout);
	fprintf(stderr, "\nclusvcadm: waits for %s\n", why);
}

int clusvcadm_run(struct clu_client *c, Hawser__RgRequest *q, unsigned looks, Hawser__RgAnswer **ret)
{
	char state[32] = "", told[256] = "";
	bool progress = isatty(STDOUT_FILENO);
	int r = call(c, q, ret);

	if (r < 0) {
		fprintf(stderr, "Error sending message to resource group manager.\n");
		return r;
	}
	if (*q->reason && !(*ret)->done && !(*ret)->keeps_reasons)
		fprintf(stderr, "\nclusvcadm: the reason is not recorded: a member runs an earlier version of rgmanager\n");
	for (unsigned i = 0; !(*ret)->done && (i < looks || (*ret)->storing); i++) {
		q->verb = (char *)"wait";
		q->ticket = (*ret)->ticket;
		if (progress && strcmp(state, (*ret)->state) != 0 && strcmp((*ret)->state, "asked") != 0) {
			snprintf(state, sizeof(state), "%s", (*ret)->state);
			printf("%s...", state);
			fflush(stdout);
		}
		say_slow((*ret)->why, told, sizeof(told));
		hawser__rg_answer__free_unpacked(*ret, NULL);
		*ret = NULL;
		r = call(c, q, ret);
		if (r < 0) {
			fprintf(stderr, "Error receiving reply!\n");
			return r;
		}
	}
	return 0;
}
