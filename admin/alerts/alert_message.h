/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An alert as a mail or as a webhook's request, and the command that delivers it. Pure. */
#ifndef ALERT_MESSAGE_H
#define ALERT_MESSAGE_H

#include <jansson.h>
#include <stdbool.h>
#include <time.h>

#include "clu_conf.h"

#define ALERT_LIMIT_S 30 /* for one delivery */

struct alert {
	const char *cluster, *sender;
	time_t time;
	json_t *new, *cleared; /* arrays of findings */
};

struct alert_command {
	const char *argv[24]; /* points into the configuration */
	struct clu_buf input; /* has the secrets; the caller frees it */
};

/* to: a child of <alerts>. */
const char *alert_recipient_name(const struct clu_node *to);
bool alert_is_wanted(const struct clu_node *to, const json_t *finding);
int alert_command(const struct clu_node *to, const struct alert *alert, struct alert_command *ret); /* 0 or -ENOMEM */

int alert_rank(const json_t *finding); /* grows with the severity; 0 for NULL */
int alert_dump(const json_t *json, struct clu_buf *ret); /* in ASCII; 0 or -ENOMEM */

#endif
