/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "status_pulse.h"

#include <errno.h>
#include <string.h>

#include "clu_client.h"
#include "clu_table.h"

static const char *file_text(const char *state)
{
	if (!strcmp(state, "differs"))
		return "differs from the partner's";
	return strcmp(state, "unknown") ? state : "not compared";
}

static json_t *json_of(const Hawser__PulseStatus *s)
{
	const char *const fields[][2] = { { "role", s->role }, { "state", s->state }, { "health", s->health },
		{ "failure", s->failure }, { "stop", s->stop }, { "unfit", s->unfit }, { "last_heartbeat", s->last_heartbeat },
		{ "partner_state", s->partner_state }, { "partner_health", s->partner_health },
		{ "file_state", s->file_state }, { "file", file_text(s->file_state) } };
	json_t *all = json_object();

	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		if (*fields[i][1])
			json_object_set_new(all, fields[i][0], clu_json_text(fields[i][1]));
	json_object_set_new(all, "partner", json_sprintf("%s%s%s", s->partner_state, *s->partner_health ? ", " : "", s->partner_health));
	if (*s->partner_health)
		json_object_set_new(all, "heard_on", clu_json_text(s->heard_on));
	return all;
}

json_t *status_pulse(struct clu_buf *why)
{
	Hawser__PulseRequest q = HAWSER__PULSE_REQUEST__INIT;
	Hawser__PulseStatus old = HAWSER__PULSE_STATUS__INIT;
	struct clu_buf dump = CLU_BUF_INIT;
	ProtobufCMessage *answer = NULL;
	json_t *all = NULL;
	int r;

	q.verb = (char *)"status";
	r = clu_client_once_pb("pulse", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__pulse_status__descriptor, &answer);
	if (!r && answer) {
		all = json_of((const Hawser__PulseStatus *)answer);
	} else if (r == -EOPNOTSUPP && !(r = clu_client_dump("pulse", CLU_CLIENT_DEADLINE_MS, &dump)) && dump.len) {
		status_compat_pulse(dump.data, &old);
		all = json_of(&old);
	} else {
		clu_buf_printf(why, "pulse: cannot be asked: %s; look at its log", strerror(r ? -r : EBADMSG));
	}
	if (answer)
		protobuf_c_message_free_unpacked(answer, NULL);
	clu_buf_free(&dump);
	return all;
}
