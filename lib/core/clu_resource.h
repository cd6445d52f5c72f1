/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What a resource of cluster.conf is, however the file spells it: <fs> and <ocf type="Filesystem"> are both a mount.
 * The answers come from the document and the table in clu_resource_types.c, so all nodes agree, whichever agents they have. Pure.
 */
#ifndef CLU_RESOURCE_H
#define CLU_RESOURCE_H

#include "clu_conf.h"

#define CLU_RES_IDENTITY_MAX 256
#define CLU_RES_AGENT_MAX 256
#define CLU_RES_VM "vm" /* the other child of <rm> that is a service */
#define CLU_RES_OCF "ocf" /* the element that names its agent by attributes */
#define CLU_RES_OCF_NAME "__instance" /* its attribute for OCF_RESOURCE_INSTANCE */
#define CLU_RES_OCF_PROVIDER "heartbeat" /* where it names no provider */

enum clu_res_kind {
	CLU_RES_OTHER, /* also each agent that the table does not list */
	CLU_RES_SERVICE,
	CLU_RES_VOLUME, /* provides block devices: iSCSI, RAID, LVM, DRBD */
	CLU_RES_MOUNT,
	CLU_RES_EXPORT,
	CLU_RES_ADDRESS,
	CLU_RES_SERVER,
	CLU_RES_SCRIPT,
	CLU_RES_UNIT,
	CLU_RES_GUEST,
	CLU_RES_ROUTER,
};

enum clu_res_trait {
	CLU_RES_TOP = 1 << 0, /* may be a child of <rm> */
	CLU_RES_ONE_NODE = 1 << 1, /* see clu_res_is_exclusive() */
	CLU_RES_NO_INSTANCES = 1 << 2, /* see clu_res_forbids_instances() */
	CLU_RES_CLUSTERED = 1 << 3, /* a mount that counts as shared unless its fstype is a local one */
	CLU_RES_BINDS = 1 << 4, /* listens on those addresses of its service that are up at its start */
	CLU_RES_OWN_PROCESSES = 1 << 5, /* it is stopped when the processes of its start are gone */
	CLU_RES_ANY_PROCESSES = 1 << 6, /* its start may leave processes of any purpose */
	CLU_RES_REPLICATES = 1 << 7, /* can be the outer resource of replication= */
	CLU_RES_MIRROR = 1 << 8, /* replicates only synchronously, between two nodes */
	CLU_RES_ARRAY = 1 << 9, /* a RAID: above sessions, and below other volumes */
	CLU_RES_SINCE_HAWSER = 1 << 10, /* the Red Hat Cluster Suite had no such element */
	CLU_RES_SESSION = 1 << 11, /* only connects to storage */
	CLU_RES_OPAQUE = 1 << 12, /* not in the table: it may be anything, storage too */
	CLU_RES_ANY_FSTYPE = 1 << 13, /* a mount that counts as exclusive unless its fstype is a shared one */
	CLU_RES_PROBES = 1 << 14, /* Hawser's agent answers a probe with "not running" only if a stop has nothing to do */
	CLU_RES_IMPORTED = 1 << 15, /* a disk that nodes get by <import> */
	CLU_RES_LOGICAL_UNIT = 1 << 16, /* of an iSCSI target */
	CLU_RES_REFUSES_DEFAULTS = 1 << 17, /* its validate-all calls the agent's own defaults bad arguments; a start works */
	CLU_RES_ONCE = 1 << 18, /* of the services that name one such resource, only the first has it */
};

/* What agents call by different names. */
enum clu_res_field {
	CLU_RES_SUBJECT, /* makes the identity: device, volume group, address, unit, guest, script, configuration file */
	CLU_RES_PART, /* of that: a logical volume */
	CLU_RES_MOUNTPOINT,
	CLU_RES_PATH, /* a file or folder that it needs: its data, its configuration, the source of a bind mount */
	CLU_RES_LISTEN, /* the address of a database that listens on localhost by default */
	CLU_RES_LISTEN_OPTIONS, /* or its command line, which may set listen_addresses */
	CLU_RES_NFIELDS
};

struct clu_res_type {
	const char *name; /* of the element, or of the OCF agent */
	enum clu_res_kind kind;
	unsigned traits;
	const char *space; /* the prefix of its identity; NULL: it has none */
	const char *attrs[CLU_RES_NFIELDS];
	const char *subject; /* where the element names none */
	const char *data; /* a database's folders in the packages, with blanks between; "*" is a version */
	const char *live; /* attributes that no running resource depends on, with blanks between */
};

/* Valid as long as the document. */
struct clu_res {
	const struct clu_res_type *type;
	const struct clu_node *def, *defaults;
};

/* Never NULL. agent: the attribute `type` of an <ocf>, or NULL. */
const struct clu_res_type *clu_res_type(const char *element, const char *agent);
/* def: a definition, not a reference to one. all_defaults: <resource-defaults>, or NULL. */
struct clu_res clu_res_of(const struct clu_node *def, const struct clu_node *all_defaults);
/* The child of <resources> that x refers to; x itself if there is none. A linear search. */
const struct clu_node *clu_res_definition(const struct clu_node *resources, const struct clu_node *x);

/* These go by the element's name alone, so they hold for a reference too. An <ocf> is CLU_RES_OTHER to them. */
bool clu_res_element_is(const char *element, enum clu_res_kind kind);
bool clu_res_element_has(const char *element, enum clu_res_trait trait);
bool clu_res_any_service(const struct clu_node *rm); /* rm may be NULL */

static inline bool clu_res_is(const struct clu_res *r, enum clu_res_kind kind)
{
	return r->type->kind == kind;
}

static inline bool clu_res_has(const struct clu_res *r, enum clu_res_trait trait)
{
	return r->type->traits & trait;
}

static inline bool clu_res_is_storage(const struct clu_res *r)
{
	return clu_res_is(r, CLU_RES_VOLUME) || clu_res_is(r, CLU_RES_MOUNT);
}

/* Each returns NULL where the resource has none. */
const char *clu_res_attr(const struct clu_res *r, const char *attr); /* its own, or from <resource-defaults> */
const char *clu_res_value(const struct clu_res *r, enum clu_res_field field);
const char *clu_res_device(const struct clu_res *r); /* the disk of a mount: not tmpfs, an NFS export or a bound folder */
const char *clu_res_address(const struct clu_res *r); /* a floating address as written, perhaps with /PREFIX */
/* The name by which its agent is found: the element's, or "ocf:PROVIDER:TYPE". NULL for an <ocf> without a type. */
const char *clu_res_agent(const struct clu_node *def, char ret[CLU_RES_AGENT_MAX]);

/*
 * "fs:/dev/sdb1", "lvm:vg/lv", "ip:10.0.0.1", "systemd:nginx", "vm:guest", in one spelling. false: it has none.
 * Only a node can tell that a label and a path name one disk.
 */
bool clu_res_identity(const struct clu_res *r, char ret[CLU_RES_IDENTITY_MAX]);
size_t clu_res_identity_stem(const char *identity); /* the length of what it shares with all that overlap it */
uint32_t clu_res_stem_hash(const char *identity); /* equal for identities that overlap */
bool clu_res_identities_overlap(const char *a, const char *b); /* they are equal, or a volume and its group */

/* Its identity means the same thing on each node, and that thing may be active on only one: a disk, an address, a guest. */
bool clu_res_is_exclusive(const struct clu_res *r);
bool clu_res_is_read_only(const struct clu_res *r); /* a mount with the option ro */
/* Of two resources whose identities overlap: must they not be active on two nodes at once? */
bool clu_res_conflict(const struct clu_res *a, const struct clu_res *b);
/* rgmanager runs a service with this resource once, whatever instances= says, unless the resource is node-local. */
bool clu_res_forbids_instances(const struct clu_res *r);
/* An <ocf> of which each node has its own, although its type is exclusive: an address on lo, a bind mount. */
bool clu_res_is_node_local(const struct clu_res *r);
/* Its agent can be promoted, and with these parameters also runs a complete server without that. */
bool clu_res_runs_unpromoted(const struct clu_res *r);
/* The start of this agent of resource-agents launches a server, and polls for it without end, also after its exit. */
bool clu_res_start_polls(const char *agent_path);

bool clu_res_path_within(const char *path, const char *folder); /* at or below it, by their text; links are not followed */
/* Does the document show that r needs base: its device is a volume of base, or one of its paths is on base's mount? */
bool clu_res_stands_on(const struct clu_res *r, const struct clu_res *base);
/*
 * Is r a database whose data folder lies on base's mount? One that names no file has the folder of its package.
 * by_layout: so has one whose configuration lies where Debian puts it, although that file may name another folder.
 */
bool clu_res_keeps_data_on(const struct clu_res *r, const struct clu_res *base, bool by_layout);
/* The attribute concerns only stops, checks or the next start, so a change needs no restart. */
bool clu_res_is_live(const struct clu_res_type *type, const char *attr);

extern const char *const clu_res_replica_actions[]; /* what replication= needs of an agent; ends with NULL */

/* 1 or 0 for 1/0, yes/no, y/n, on/off and true/false in any letter case. -1 for anything else, and for NULL. */
int clu_res_truth(const char *text);
/*
 * The value as an OCF agent gets it. A truth value is spelt like the parameter's default, `model` (may be NULL), which the agent
 * is sure to understand. Anything else is returned as it is.
 */
const char *clu_res_agent_spelling(const char *value, const char *model, bool is_boolean);

#endif
