/* SPDX-License-Identifier: GPL-2.0-or-later */
/* By the first byte: h a heartbeat, r the reply to a check, c a line of /proc/net/ip_vs_conn, else a keepalived.conf. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "clu_out.h"
#include "lvs_convert.h"
#include "lvs_ipvs_conns.h"
#include "lvs_parse.h"
#include "lvs_reply.h"
#include "pulse_core.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void heartbeat(const char *data, size_t len)
{
	struct pulse_setup setup = {
		.lvsd = "lvsd",
		.file = "",
		.director = "",
		.pair = { .keepalive_ms = 1, .deadtime_ms = 3 },
	};
	struct clu_event ev = { .type = CLU_EV_DEVICE, .now_ms = 2, .u.device = { .data = data, .len = len } };
	struct pulse *p = pulse_new(&setup);
	struct clu_out *out = clu_out_new();
	struct clu_buf text = CLU_BUF_INIT;

	(void)pulse_ops.step(p, &(struct clu_event){ .type = CLU_EV_START, .now_ms = 1 }, out);
	(void)pulse_ops.step(p, &ev, out);
	pulse_ops.dump(p, &text);
	clu_buf_free(&text);
	clu_out_free(out);
	free(p);
}

static void reply(const char *data, size_t len)
{
	struct lvs_check_spec spec = { .body = "alive" };
	char why[LVS_WHY_MAX];
	double load;

	(void)lvs_http_match(&spec, data, len, false, why);
	if (lvs_http_match(&spec, data, len, true, why) == LVS_MATCH_MORE ||
		lvs_dns_match(&spec, 0x3030, (const unsigned char *)data, len, true, why) == LVS_MATCH_MORE ||
		(lvs_load_parse(data, &load) && !(load >= 0)))
		abort();
}

static void connection(const char *line)
{
	struct lvs_dest dest = { .addr = { AF_INET, { 10, 60, 0, 11 } } };
	struct lvs_svc svc = { .addr.family = AF_INET, .fwmark = 1, .dests = &dest, .n_dests = 1 };
	struct lvs_sync_messages m = { CLU_BUF_INIT, 0 };

	lvs_sync_add(&m, line, &(struct lvs_table){ &svc, 1 }, 0);
	if (lvs_sync_message_len(m.bytes.data, m.bytes.len) != m.bytes.len)
		abort();
	clu_buf_free(&m.bytes);
}

static void keepalived(const char *data)
{
	struct clu_buf text = CLU_BUF_INIT, said = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;

	if (!lvs_from_keepalived("f", data, "eth0", &text, &said, &said) &&
		!lvs_conf_parse("f", text.data, text.len, false, &conf, &said, &said))
		(void)lvs_to_xml(conf, "lvs", &said);
	lvs_conf_free(conf);
	clu_buf_free(&text);
	clu_buf_free(&said);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *rest = size ? calloc(1, size) : NULL;

	if (!rest)
		return 0;
	memcpy(rest, data + 1, size - 1);
	if (*data == 'h')
		heartbeat(rest, size - 1);
	else if (*data == 'r')
		reply(rest, size - 1);
	else if (*data == 'c')
		connection(rest);
	else
		keepalived(rest);
	free(rest);
	return 0;
}
