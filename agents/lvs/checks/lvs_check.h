/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Health checks of real servers in a libqb loop; nothing here blocks. Kinds
 * (doc/original/lvs.md 7): connect; send and/or expect over TCP or UDP; an external program.
 * Beside them: HTTP, HTTPS, DNS, and a connection through the virtual address.
 */
#ifndef LVS_CHECK_H
#define LVS_CHECK_H

#include <qb/qbloop.h>

#include "lvs_conf.h"

struct lvs_checks;

/* end: called from the loop, once per started check, never from within a call of these functions. */
struct lvs_checks *lvs_checks_new(qb_loop_t *loop, void (*end)(void *ctx, uint64_t id, bool ok, const char *why),
	void *ctx);
struct lvs_checks *lvs_checks_free(struct lvs_checks *c);	/* ends all; accepts NULL, returns NULL */
/* Everything is copied. A start that fails is told by `end` as a failed check. -ENOMEM: end is not called. */
int lvs_checks_start(struct lvs_checks *c, uint64_t id, const struct lvs_check_spec *spec,
	const struct lvs_addr *addr, uint16_t port);
/* No end is called for it any more. Unknown ids are ignored. */
void lvs_checks_cancel(struct lvs_checks *c, uint64_t id);
/* Inside `end`: does another result follow at once? */
bool lvs_checks_more(const struct lvs_checks *c);
unsigned lvs_checks_count(const struct lvs_checks *c);

/*
 * Cuts send_program at blanks; the words %h and %p become the address and port
 * texts (whole words only). argv: room for max pointers, NULL-terminated; the
 * words are written to buf (size bytes). The count or -E2BIG. Pure.
 */
int lvs_program_words(const char *command, const char *host, const char *port, char *buf, size_t size,
	const char **argv, unsigned max);

#endif
