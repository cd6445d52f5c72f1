/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * From Pacemaker's configuration to a cluster.conf: hawser-import(8). Nothing that these functions return is freed before the
 * process ends (task_base.h).
 */
#ifndef IMPORT_H
#define IMPORT_H

#include "ccsd_schema.h"
#include "task_base.h"

#define IMPORT_MAX_BYTES (64u * 1024 * 1024) /* of one input; the status section of a large cluster is most of it */
#define IMPORT_MAX_TEXT "64 MiB"

struct import_text {
	const char *file; /* its name in verdicts */
	const char *data; /* NULL: there is none */
	size_t len;
};

struct import_input {
	struct import_text cib;
	struct import_text corosync; /* without it, the nodes come from the CIB */
	struct import_text sbd; /* sbd's own settings; for its watchdog */
	struct import_text environment; /* Pacemaker's file in /etc/default or /etc/sysconfig */
	const char *cluster_name; /* NULL or "": the name that the cluster has */
	/* Have these names or addresses an address in common? NULL: only equal texts have. import_read_cluster() sets it. */
	bool (*same_address)(const char *a, const char *b);
	const struct ccsd_schema *schema; /* for the validator and the agents' metadata: import_load_schema() */
};

enum import_grade {
	IMPORT_EXACT,
	IMPORT_DIFFERS,
	IMPORT_REFUSED,
	IMPORT_NGRADES
};

/* An element that is not exact has one verdict for each cause. No verdict holds a secret. */
struct import_verdict {
	enum import_grade grade;
	const char *code; /* the cause, for programs: "bundle", "no-fencing"; "" if it is exact */
	const char *file;
	unsigned line;
	const char *element, *id; /* "primitive", "web"; "nvpair", "web/ip"; "token", "totem.token" */
	const char *text; /* what differs or why it is refused, and what to do; "" if it is exact */
};

/* What has become of a primitive. */
enum import_fate {
	IMPORT_RESOURCE, /* a resource of a service, on one node */
	IMPORT_INSTANCES, /* a resource of a service with instances= */
	IMPORT_REPLICA, /* the outer resource of a service with replication= */
	IMPORT_FENCE_DEVICE,
	IMPORT_TRACK, /* ping and the like: the services that have a rule for it get a <track> */
	IMPORT_UNIT, /* dlm_controld or lvmlockd: a systemd unit outside of <rm> */
	IMPORT_LEFT_OUT,
};

struct import_primitive {
	const char *id;
	const char *class, *provider, *agent; /* "ocf", "heartbeat", "IPaddr2"; provider is "" in the other classes */
	const char *group, *clone; /* the ids of what encloses it, or NULL */
	bool promotable;
	bool stopped; /* by its target-role, or by that of something that it needs */
	bool unmanaged;
	enum import_fate fate;
	/* NULL, except for the first three fates. */
	const char *service; /* "service:web", "vm:guest" */
	const char *type, *name; /* its element and the element's name: "ocf", "web-ip" */
};

struct import_node {
	const char *name;
	unsigned nodeid;
	const char *address; /* corosync's ring0_addr, or NULL. Hawser's first link uses the address of the name */
	bool standby; /* or in maintenance */
	bool has_fencing; /* in the new file */
};

struct import_result {
	const char *error; /* an input cannot be read: "FILE:LINE: why". All else is empty then */
	const char *conf; /* the cluster.conf, with secrets, which the validator has accepted. NULL: something is refused */
	const char *cluster_name;
	unsigned n_by_grade[IMPORT_NGRADES]; /* elements, each by its worst verdict */
	struct import_verdict *verdicts; /* in the order of the inputs */
	struct import_primitive *primitives;
	struct import_node *nodes;
	unsigned n_verdicts, n_primitives, n_nodes, n_services;
};

/* It reads no file and runs no program, except through in->schema and in->same_address. */
struct import_result import_translate(const struct import_input *in);

/* ---- import_report.c ---- */

/* The differences and refusals, for people. Elements with the same text stand together. all: the exact ones too. */
const char *import_report_text(const struct import_result *r, bool all);
json_t *import_report_json(const struct import_result *r); /* without the cluster.conf */

/* ---- import_host.c. Each returns NULL, or the reason for its failure. ---- */

const char *import_load_schema(struct import_input *in);
const char *import_read_file(const char *path, struct import_text *ret); /* "-": the standard input */
/* The CIB from "cibadmin --query", and this machine's corosync.conf and settings. It keeps what is there already. */
const char *import_read_cluster(struct import_input *in);

#endif
