/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Is this a cluster.conf that every daemon can work with? The schema first, then
 * what a schema cannot say: names that refer to nothing, numbers given twice,
 * settings that exclude each other, times that do not fit together. All findings at
 * once, in the order of the document.
 *
 * A function of the bytes, the schema, and of which agents are installed here: a resource
 * that the schema does not know passes if its agent is (ccsd_schema_agents()).
 */
#ifndef CCSD_VALIDATE_H
#define CCSD_VALIDATE_H

#include "ccsd_core.h"
#include "ccsd_findings.h"
#include "ccsd_schema.h"

#define CCSD_MAX_FINDINGS 100	/* that a daemon sends to others; of each severity */

struct ccsd_report {
	struct ccsd_findings findings;
	struct clu_conf *conf;		/* NULL: it could not be read */
};

/* How much is let pass as a warning. */
enum ccsd_leniency {
	CCSD_STRICT,	/* nothing: for who writes a new version */
	CCSD_LAX,	/* what has no effect: settings that no program reads, names of what is gone */
	CCSD_IN_PLACE	/* all that a released version started with (ccsd_tolerate.h) */
};

/*
 * max: findings to keep of each severity.
 * 0: valid. -EINVAL: not valid. -EBADMSG, -EMSGSIZE: not readable. -ENOMEM: could not be checked. *ret is to be freed in
 * any case.
 */
int ccsd_check(const struct ccsd_schema *s, const void *data, size_t len, const char *file, enum ccsd_leniency how, unsigned max,
	struct ccsd_report *ret);
/* The same for the successor of `running` (NULL: none). Errors that both have are warnings. */
int ccsd_check_next(const struct ccsd_schema *s, const void *data, size_t len, const char *file, enum ccsd_leniency how,
	const void *running, size_t running_len, struct ccsd_report *ret);
void ccsd_report_free(struct ccsd_report *r);

/*
 * The same for a daemon, which wants errors only, as text. 0: valid, *ret is the document (the caller owns it). -EINVAL:
 * not valid, errors appended, *ret is the document as well. -EBADMSG, -EMSGSIZE, -ENOMEM: not readable, *ret untouched. `file`
 * is the name in the messages. Ignoring ret (NULL) is allowed.
 */
int ccsd_validate(const struct ccsd_schema *s, const void *data, size_t len, const char *file, enum ccsd_leniency how,
	struct clu_conf **ret, struct clu_buf *findings);

/* ccsd_agents.c: looks where the daemons do; for ccsd_schema_agents(). The kind "file" asks for any path. */
bool ccsd_agent_installed(const char *kind, const char *name, const char *prefer);
/* For ccsd_schema_read_agents(): runs each agent once in the life of the process. */
const struct clu_conf *ccsd_agent_metadata(const char *kind, const char *name, const char *prefer);

/*
 * ccsd_change.c: may `old`, which is in force, become `new` while these nodes are members?
 * Both are valid. 0; -EINVAL with findings in the same form (lines of `new`).
 */
int ccsd_check_change(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members,
	const char *file, struct clu_buf *findings);
/* The same findings, added to a list; the caller places them. */
void ccsd_find_changes(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members,
	struct ccsd_findings *f);
bool ccsd_is_member(struct ccsd_members members, uint32_t nodeid);
/* Services that would run a formerly replicated resource on any node's copy. */
void ccsd_find_ended_replication(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_findings *f);

#endif
