/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a check sends, and what it makes of the reply. Pure. */
#ifndef LVS_REPLY_H
#define LVS_REPLY_H

#include "lvs_conf.h"

/* MORE: not yet, read on. In all functions `complete` says that no more will come; the result is then not MORE. */
enum lvs_match { LVS_MATCH_YES,
	LVS_MATCH_NO,
	LVS_MATCH_MORE };

/* Does the answer so far satisfy `expect`? */
enum lvs_match lvs_expect_match(const struct lvs_check_spec *spec, const unsigned char *answer, unsigned len, bool complete);

void lvs_http_request(const struct lvs_check_spec *spec, const struct lvs_addr *addr, uint16_t port, struct clu_buf *ret);
/* answer: with a NUL behind its len bytes. why is set for YES and NO. */
enum lvs_match lvs_http_match(const struct lvs_check_spec *spec, const char *answer, size_t len, bool complete,
	char why[LVS_WHY_MAX]);

/* False: check_host is no domain name. */
bool lvs_dns_request(const struct lvs_check_spec *spec, uint16_t id, struct clu_buf *ret);
enum lvs_match lvs_dns_match(const struct lvs_check_spec *spec, uint16_t id, const unsigned char *answer, size_t len,
	bool complete, char why[LVS_WHY_MAX]);

/* The 1-minute load average in the output of uptime, rup or ruptime. */
bool lvs_load_parse(const char *output, double *ret);

/* How much of a Host header is the TLS server name: no port, no final dot, and nothing of an address (RFC 6066, 3). */
size_t lvs_tls_name_len(const char *host);

#endif
