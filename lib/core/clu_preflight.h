/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Between rgmanager and hawser-preflight. Each line of the program's standard input is the letter of a question, and its
 * arguments behind tabs. Each line of its output is the letter of an answer, in the same order. A line that begins
 * with a tab is a detail of the answer before it.
 */
#ifndef CLU_PREFLIGHT_H
#define CLU_PREFLIGHT_H

#include <stdbool.h>

#include "clu_buf.h"

enum clu_question {
	CLU_Q_MOUNTPOINT = 'm', /* of a service: nothing at or below it is looked at. It gets no answer */
	CLU_Q_FLOATING = 'I', /* an address of a service: a server may listen on it. It gets no answer */
	CLU_Q_RUNNING = 'U', /* a service that this node runs. It gets no answer */
	CLU_Q_ROUTER = 'R', /* with=SERVICE,... that share its node, then see clu_preflight_end_router(). It gets no answer */
	CLU_Q_EARLIER_ADDRESS = 'E', /* as CLU_Q_IDLE_ADDRESS: a router that has it too gives way. It gets no answer */
	CLU_Q_EARLIER_WRITER = 'W', /* a mount point, and the unit of its last CLU_A_IN_USE. It gets no answer */
	CLU_Q_PROGRAM = 'x', /* names, paths or patterns; one is enough */
	CLU_Q_FILE = 'f', /* paths or patterns; one is enough */
	CLU_Q_SAME_FILE = 'c', /* a path; eight hexadecimal digits of a digest follow CLU_A_PRESENT */
	CLU_Q_KEY = 'k', /* the same, if corosync uses that file */
	CLU_Q_DEVICE = 'd', /* as <fs> names it */
	CLU_Q_VACANT = 'v', /* a mount point: a mount there would hide the data of no server */
	CLU_Q_UNOCCUPIED = 'o', /* a mount point and its source: only mounts of services are on or below it */
	CLU_Q_FSTYPE = 't',
	CLU_Q_VOLUME_GROUP = 'g', /* its name, its enum clu_group_flag, and the lv_name of an <lvm> */
	CLU_Q_DRBD = 'r', /* the name of a resource */
	CLU_Q_ADDRESS = 'a', /* the parameters of <ip>, as NAME=VALUE; link_only=1 and has_netmask=1 describe an <ocf> */
	CLU_Q_ROUTER_FILE = 'L', /* the path of an lvs.cf, and the director */
	CLU_Q_ROUTER_ADDRESSES = 'O', /* a service: its routers have no earlier address */
	CLU_Q_USER = 'u',
	CLU_Q_UNIT = 's',
	CLU_Q_DAEMON = 'n', /* of the suite: it runs */
	CLU_Q_PORTS = 'p', /* a server's name, its enum clu_port_flag, its options, and files: the first that exists counts */
	CLU_Q_SYNTAX = 'y', /* a server's name, its unit, the name and the server_root of an <apache>, and files as above */
	CLU_Q_REACHABLE = 'l', /* the cgroup or unit of a server: if it runs here, it listens on more than localhost */
	CLU_Q_FORMER_UNITS = 'H', /* the version of cluster.conf, 0 for none: no enabled unit of a former service is down */
	CLU_Q_FORMER_DISKS = 'K', /* the same: the node's own configuration has no disk of a former service */
	/* These are for the mount point of a service that runs on this node. */
	CLU_Q_ROOM = 'z', /* its disk is not full */
	CLU_Q_SOLE_MOUNT = 'M', /* only services have mounted that disk, or something inside it */
	/* These get CLU_A_AT_BOOT if the node starts the resource by itself. */
	CLU_Q_BOOT_UNIT = 'B',
	CLU_Q_RIVAL_UNIT = 'N', /* a unit that runs the same server, and that no agent starts: it is not active */
	CLU_Q_BOOT_GUEST = 'G', /* its name in libvirt */
	CLU_Q_BOOT_MOUNT = 'F', /* a device */
	/* These get CLU_A_ACTIVE if the resource is active on this node. */
	CLU_Q_IDLE_UNIT = 'S',
	CLU_Q_IDLE_DEVICE = 'D', /* and its mount point; "00000001" follows if it is mounted only in other places */
	CLU_Q_IDLE_ADDRESS = 'A', /* address=VALUE; and with=, if a router was named */
	CLU_Q_IDLE_VOLUME = 'V', /* its identity */
	CLU_Q_IDLE_BY_AGENT = 'P', /* the command line and the environment of a check, each by clu_preflight_quote() */
};

#define CLU_PREFLIGHT_ROUTER_FILE "/etc/sysconfig/ha/lvs.cf" /* of an <lvs> without file= */
#define CLU_PREFLIGHT_UNSHARE "give the service another address, or take this one out of the router's configuration on all nodes"
#define CLU_PREFLIGHT_UNHIDE                                                                                         \
	"choose another mount point, or take this folder out of that service's settings; if it is to use the disk, " \
	"name the disk's service in its with="
#define CLU_PREFLIGHT_FORCE CLU_PREFLIGHT_UNHIDE "; clusvcadm -r with --force mounts the disk all the same"
#define CLU_PREFLIGHT_NONE "-" /* an empty argument */
#define CLU_PREFLIGHT_USUAL_POSTGRES "postgresql@*-main" /* as a unit: that of the server which the package has made */
/* The third argument for a device, the second for a volume: the name may mean one of the node's own, which does not count. */
#define CLU_PREFLIGHT_AMBIGUOUS "ambiguous"
#define CLU_PREFLIGHT_WRITERS "writers" /* the last argument for a device: only a writable mount counts */

enum clu_port_flag {
	CLU_PORT_AS_WRITTEN = 'w', /* no agent binds the server to the addresses of its service */
	CLU_PORT_ADOPTS_ANY = 'a', /* the same program is no obstacle: a start takes it over, or shares the port */
	CLU_PORT_ADOPTS_SAME = 's', /* the same, if it runs by the same files */
	CLU_PORT_OF_UNIT = 'u', /* the options name a unit; a site's changes to it may name other files */
};

enum clu_group_flag {
	CLU_GROUP_MAY_SCAN = 's', /* no service has a device that cannot be stopped while LVM has it open */
	CLU_GROUP_NEEDS_LIST = 'l', /* unless it has locks or a system ID, the agent demands a volume_list */
};

enum clu_answer {
	CLU_A_PRESENT = '+',
	CLU_A_UNKNOWN = '?', /* only a start would tell */
	CLU_A_MISSING = 'm',
	CLU_A_NOT_EXECUTABLE = 'x',
	CLU_A_NO_INTERPRETER = 'i',
	CLU_A_MASKED = 'k',
	CLU_A_UNLISTED = 'f', /* LVM's devices file lacks a disk of the volume group; the detail names it */
	CLU_A_INCOMPLETE = 'I', /* a volume of the group has data on an absent disk */
	CLU_A_NO_VOLUME_LIST = 'V',
	CLU_A_NOT_RUNNING = 'n',
	CLU_A_ROUTER_REFUSES = 'L',
	CLU_A_SERVER_REFUSES = 'y', /* the detail is FILE:LINE, a path, or a zone of nginx */
	CLU_A_FOREIGN_ADDRESS = 'A', /* a server would listen on an address that nothing here brings; the detail has it */
	CLU_A_LINK_DOWN = 'd',
	CLU_A_NO_CARRIER = 'c',
	CLU_A_DEAD_LINK = 'D', /* the agent starts or runs, but no client reaches its address */
	CLU_A_IN_USE = 'u', /* the detail is the pid, then a blank and its unit if it has one; pid 0: systemd restarts the unit */
	CLU_A_READ = 'r', /* other services read the files in the mount point; the detail lists them */
	CLU_A_COVERS = 'v', /* the same, and the mount is there already */
	CLU_A_OCCUPIED = 'O', /* the detail is the place of the mount, if that fits */
	CLU_A_OWN_ADDRESS = 'o',
	CLU_A_ACTIVE = 'a',
	CLU_A_SHARED = 'R', /* by a router and a service that may run on different nodes; the detail names the other one */
	CLU_A_PORT_TAKEN = 'p', /* eight hexadecimal digits of the port follow */
	CLU_A_LOOPBACK = 'l',
	CLU_A_FULL = 'F',
	CLU_A_OTHER_MOUNT = 'M', /* the detail is its mount point, if that fits */
	CLU_A_AT_BOOT = 'b',
	CLU_A_FORMER_UNIT = 'H', /* the detail is the number of further ones, then a blank and the unit if that fits */
	CLU_A_FORMER_DISK = 'K', /* the same, with the mount point */
	CLU_A_UNGUARDED = 'g', /* systemd may mount a service's disk; the detail is the reason */
	CLU_A_HANGS = 'h', /* never printed: the deadline passed at this question */
};

#define CLU_PREFLIGHT_URGENT "--urgent" /* its only option: somebody waits, so it keeps its priority */

/* The program ends after so many bytes, since rgmanager gets only the end of a long output. It is asked again for the rest. */
#define CLU_PREFLIGHT_OUTPUT_MAX 3500

#define CLU_PREFLIGHT_DETAIL_MAX 100

/* In maintenance mode, the subject of a finding that tells how much of a service is active on a node. */
#define CLU_FOUND_ALL "all of it"
#define CLU_FOUND_PART "a part of it"
#define CLU_FOUND_NOTHING "nothing of it"
/* The subject of a finding that the node which runs a service fails its tracks, or has lost its link. */
#define CLU_FOUND_UNFIT_OWNER "its owner"

struct clu_preflight_result {
	enum clu_question question;
	enum clu_answer answer;
	uint32_t digest;
	const char *resource, *subject, *detail; /* each may be "" */
	const char *package; /* that provides the subject; NULL: none is known */
};

bool clu_preflight_gets_answer(enum clu_question question);
const char *clu_preflight_restarting_unit(const char *detail); /* of CLU_A_IN_USE; NULL: the process runs */
const char *clu_preflight_noun(enum clu_question question); /* "file", "unit" */
/* false: the answer is no fault, and nothing is appended. */
bool clu_preflight_fault(const struct clu_preflight_result *r, struct clu_buf *why, struct clu_buf *remedy);

/* Appends the words as one argument: blanks part them, and %XX stands for a byte. */
void clu_preflight_quote(const char *const *words, struct clu_buf *ret);
/* Appends a router's file and its inline configuration as one such argument, and ends the line. Each may be NULL. */
void clu_preflight_end_router(const char *file, const char *config, struct clu_buf *ret);
bool clu_preflight_share_name(const char *list, const char *other_list); /* of two with= lists */
/* The reverse of clu_preflight_quote(), in place. The list ends with NULL, and the caller frees it. NULL: out of memory. */
char **clu_preflight_unquote(char *argument);
/* Appends names to a list with commas, if they fit. */
void clu_preflight_add_names(char list[CLU_PREFLIGHT_DETAIL_MAX], const char *names);

#endif
