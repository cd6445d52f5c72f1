/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_preflight.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

bool clu_preflight_gets_answer(enum clu_question question)
{
	return question != CLU_Q_MOUNTPOINT && question != CLU_Q_RUNNING && question != CLU_Q_ROUTER &&
	       question != CLU_Q_EARLIER_ADDRESS && question != CLU_Q_EARLIER_WRITER && question != CLU_Q_FLOATING;
}

const char *clu_preflight_restarting_unit(const char *detail)
{
	return strncmp(detail, "0 ", 2) ? NULL : detail + 2;
}

const char *clu_preflight_noun(enum clu_question question)
{
	static const char *const nouns[] = {
		[CLU_Q_PROGRAM] = "program",
		[CLU_Q_FILE] = "file",
		[CLU_Q_SAME_FILE] = "file",
		[CLU_Q_ROUTER_FILE] = "file",
		[CLU_Q_ROUTER_ADDRESSES] = "router of",
		[CLU_Q_KEY] = "cluster key",
		[CLU_Q_DEVICE] = "device",
		[CLU_Q_VACANT] = "mount point",
		[CLU_Q_UNOCCUPIED] = "mount point",
		[CLU_Q_FSTYPE] = "file system type",
		[CLU_Q_VOLUME_GROUP] = "volume group",
		[CLU_Q_DRBD] = "DRBD resource",
		[CLU_Q_ADDRESS] = "network of",
		[CLU_Q_USER] = "user",
		[CLU_Q_UNIT] = "unit",
		[CLU_Q_DAEMON] = "daemon",
		[CLU_Q_IDLE_UNIT] = "unit",
		[CLU_Q_BOOT_UNIT] = "unit",
		[CLU_Q_RIVAL_UNIT] = "unit",
		[CLU_Q_FORMER_UNITS] = "unit",
		[CLU_Q_FORMER_DISKS] = "disk",
		[CLU_Q_BOOT_MOUNT] = "file system on",
		[CLU_Q_ROOM] = "disk on",
		[CLU_Q_SOLE_MOUNT] = "disk on",
		[CLU_Q_PORTS] = "configuration",
		[CLU_Q_SYNTAX] = "configuration of",
		[CLU_Q_REACHABLE] = "server",
		[CLU_Q_IDLE_DEVICE] = "file system on",
		[CLU_Q_IDLE_ADDRESS] = "address",
		[CLU_Q_IDLE_VOLUME] = "volume",
		[CLU_Q_IDLE_BY_AGENT] = "resource",
		[CLU_Q_BOOT_GUEST] = "guest",
	};

	return nouns[question];
}

static const char *remedy_of_missing(enum clu_question question)
{
	static const char *const remedies[] = {
		[CLU_Q_PROGRAM] = "install it, or copy it from another node",
		[CLU_Q_FILE] = "copy it from another node",
		[CLU_Q_SAME_FILE] = "copy it from another node",
		[CLU_Q_KEY] = "copy it from another node with scp -p",
		[CLU_Q_DEVICE] = "attach the disk, and check its paths",
		[CLU_Q_VACANT] = "make the folder",
		[CLU_Q_FSTYPE] = "install its driver, or its mount program",
		[CLU_Q_VOLUME_GROUP] = "attach its disks, and check their paths",
		[CLU_Q_DRBD] = "copy its file in /etc/drbd.d from another node",
		[CLU_Q_ADDRESS] = "give an interface an address in that network",
		[CLU_Q_USER] = "create the user, with the uid that it has on the other nodes",
		[CLU_Q_UNIT] = "install its package, or copy the unit from another node",
	};

	return remedies[question];
}

/* The detail is the unit that a boot target wants. A line of /etc/fstab has none. */
static void explain_boot(const struct clu_preflight_result *r, struct clu_buf *why, struct clu_buf *remedy)
{
	if (r->question == CLU_Q_RIVAL_UNIT) {
		clu_buf_printf(why, "%s runs the server of %s outside of the cluster's control", r->subject, r->resource);
		clu_buf_printf(remedy, "systemctl disable --now %s", r->detail);
		return;
	}
	clu_buf_printf(why, "%s is %s at each boot", r->subject, r->question == CLU_Q_BOOT_MOUNT ? "mounted" : "started");
	if (r->question == CLU_Q_BOOT_GUEST) {
		clu_buf_printf(remedy, "virsh autostart --disable %s", r->detail);
		return;
	}
	if (*r->detail)
		clu_buf_printf(why, ", since %s is enabled", r->detail);
	if (r->question == CLU_Q_BOOT_MOUNT && !strstr(r->detail, ".mount"))
		clu_buf_str(remedy, "remove it from /etc/fstab, or remove its mount unit; then systemctl daemon-reload");
	else
		clu_buf_printf(remedy, "systemctl disable %s", r->detail);
}

/* "disable" would not stop the unit that starts an instance, and that unit may start other instances too. */
static void explain_former(const struct clu_preflight_result *r, struct clu_buf *why, struct clu_buf *remedy)
{
	const char *blank = strchr(r->detail, ' '), *name = blank ? blank + 1 : "NAME";

	if (r->answer == CLU_A_FORMER_DISK) {
		clu_buf_printf(why, "the disk for %s no longer belongs to a service of this node; systemd does not mount it, "
				    "since other machines may use it, and a server here would write to the bare folder",
			blank ? name : "a folder in /etc/hawser-disks");
		clu_buf_str(remedy, "if no other machine uses it, delete its lines in /etc/hawser-disks, run systemctl "
				    "daemon-reload, and mount it; otherwise take it out of /etc/fstab, or remove its mount unit");
	} else {
		clu_buf_printf(why, "%s no longer belongs to a service of this node, and does not run; "
				    "a boot starts it once no service of the cluster has it",
			blank ? name : "an enabled unit in /etc/hawser-units");
		clu_buf_printf(remedy, "systemctl %s %s; or, if it is this node's own server with its own data, systemctl start %s",
			strchr(name, '@') ? "mask" : "disable", name, name);
	}
	if (atoi(r->detail))
		clu_buf_printf(why, "; the same holds for %d more", atoi(r->detail));
}

/* The detail is the command that ends what is active, or the process that is in the way. */
static void advise(const struct clu_preflight_result *r, const char *usual, struct clu_buf *remedy)
{
	const char *unit = r->answer == CLU_A_IN_USE ? clu_preflight_restarting_unit(r->detail) : NULL;

	if (r->answer == CLU_A_ACTIVE && *r->detail)
		clu_buf_str(remedy, r->detail);
	else if (unit)
		clu_buf_printf(remedy, "systemd restarts it; keep it from starting by itself, and run systemctl stop %s", unit);
	else if (r->answer == CLU_A_NOT_RUNNING)
		clu_buf_printf(remedy, "systemctl enable --now %s", r->detail);
	else if (r->answer == CLU_A_UNLISTED)
		clu_buf_printf(remedy, "lvm lvmdevices --adddev %s", r->detail);
	else if (!usual && r->package)
		clu_buf_printf(remedy, "install the package %s", r->package);
	else
		clu_buf_str(remedy, usual ? usual : remedy_of_missing(r->question));
	if (r->answer == CLU_A_IN_USE && *r->detail && !unit)
		clu_buf_printf(remedy, "; systemctl status %.*s names it", (int)strcspn(r->detail, " "), r->detail);
	if (r->answer == CLU_A_MISSING && r->question == CLU_Q_VOLUME_GROUP && *r->detail)
		clu_buf_printf(remedy, "; %s", r->detail);
}

bool clu_preflight_fault(const struct clu_preflight_result *r, struct clu_buf *why, struct clu_buf *remedy)
{
	static const struct {
		enum clu_answer answer;
		const char *text, *remedy;
	} faults[] = {
		{ CLU_A_MISSING, "is missing", NULL },
		{ CLU_A_NOT_EXECUTABLE, "is not executable", "make it executable with chmod +x" },
		{ CLU_A_NO_INTERPRETER, "lacks its interpreter", "install the program that its first line names" },
		{ CLU_A_MASKED, "is masked", "unmask the unit" },
		{ CLU_A_UNLISTED, "has a disk that LVM's devices file lacks", NULL },
		{ CLU_A_INCOMPLETE, "lacks a disk that holds data", NULL },
		{ CLU_A_NO_VOLUME_LIST, "is not left out by activation/volume_list in lvm.conf",
			"list only the local volume groups there" },
		{ CLU_A_NOT_RUNNING, "does not run", NULL },
		{ CLU_A_ROUTER_REFUSES, "is refused by lvsd", "correct it; lvsd --test-start -c FILE names the line" },
		{ CLU_A_LINK_DOWN, "has its interface down", "bring the interface up" },
		{ CLU_A_NO_CARRIER, "has no link", "check the cable and the switch" },
		{ CLU_A_DEAD_LINK, "has no link",
			"check the interface, the cable and the switch; clusvcadm -r moves a service off this node, and a <track> "
			"of the link keeps it off" },
		{ CLU_A_IN_USE, "holds the data of a running process", "stop that process, and keep it from starting by itself" },
		{ CLU_A_OWN_ADDRESS, "has this address as the node's own", "give the service another address" },
		{ CLU_A_ACTIVE, "is active outside of the cluster's control",
			"stop, unmount or remove it by hand, and keep it from starting by itself" },
		{ CLU_A_LOOPBACK, "starts before its address, and listens only on localhost",
			"in cluster.conf, move the address out of the server, and put it before it" },
		{ CLU_A_FULL, "is full, so a server may not start again", "remove files, or grow the file system" },
		{ CLU_A_HANGS, "could not be read in time", "look for a hanging mount or disk in the kernel's log" },
	};

	if (r->answer == CLU_A_PORT_TAKEN) {
		clu_buf_printf(why, "%s: another program listens on port %u%s%s", r->resource, r->digest, *r->detail ? ": " : "",
			r->detail);
		clu_buf_printf(remedy, "stop and disable that program, or give each its own address; ss -ltnp sport = %u names it",
			r->digest);
		return true;
	}
	if (r->answer == CLU_A_SHARED) {
		clu_buf_printf(why, "%s %s %s", r->subject,
			r->question == CLU_Q_IDLE_ADDRESS ? "also belongs to the router of" : "also has the address", r->detail);
		clu_buf_str(remedy, CLU_PREFLIGHT_UNSHARE);
		return true;
	}
	if (r->answer == CLU_A_READ || r->answer == CLU_A_COVERS) {
		clu_buf_printf(why, "%s: %s %s that %s read%s", r->resource, r->subject,
			r->answer == CLU_A_READ ? "holds files" : "covers files", r->detail, strchr(r->detail, ',') ? "" : "s");
		clu_buf_str(remedy, r->answer == CLU_A_READ ? CLU_PREFLIGHT_FORCE
							    : "move the disk's service away with clusvcadm -r; then " CLU_PREFLIGHT_UNHIDE);
		return true;
	}
	if (r->answer == CLU_A_OTHER_MOUNT) {
		clu_buf_printf(why, "%s: a stop would fail, since %s has a mount outside of the cluster's control%s%s", r->resource,
			r->subject, *r->detail ? ": " : "", r->detail);
		clu_buf_str(remedy, "unmount that, or set force_unmount=\"1\"");
		return true;
	}
	if (r->answer == CLU_A_OCCUPIED) {
		clu_buf_printf(why, "%s: another file system is mounted on %s", r->resource,
			*r->detail ? r->detail : "the mount point, or below it");
		clu_buf_str(remedy, "unmount that and keep it from being mounted at a boot, or give the service another mount "
				    "point; findmnt names it");
		return true;
	}
	if (r->answer == CLU_A_UNGUARDED) {
		clu_buf_printf(why, "%s, so systemd may mount a service's disk while another node uses it", r->detail);
		clu_buf_str(remedy, "remove that cause, or take the services' disks out of /etc/fstab and remove their mount units");
		return true;
	}
	if (r->answer == CLU_A_FORMER_UNIT || r->answer == CLU_A_FORMER_DISK) {
		explain_former(r, why, remedy);
		return true;
	}
	if (r->answer == CLU_A_SERVER_REFUSES) {
		clu_buf_printf(why, "%s: the server refuses its configuration: see %s", r->resource, r->detail);
		clu_buf_str(remedy, "correct it, or add the file, folder, module, user or host that it names");
		return true;
	}
	if (r->answer == CLU_A_FOREIGN_ADDRESS) {
		clu_buf_printf(why, "%s: the server would listen on %s, which neither this node nor a service has", r->resource,
			r->detail);
		clu_buf_str(remedy, "correct that address in the server's configuration, or add it to the service");
		return true;
	}
	if (r->answer == CLU_A_AT_BOOT) {
		explain_boot(r, why, remedy);
		return true;
	}
	for (unsigned i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
		if (faults[i].answer != r->answer)
			continue;
		clu_buf_printf(why, "%s%s%s %s", r->resource, *r->resource ? ": " : "", r->subject, faults[i].text);
		advise(r, faults[i].remedy, remedy);
		return true;
	}
	return false;
}

void clu_preflight_quote(const char *const *words, struct clu_buf *ret)
{
	for (; *words; words++) {
		for (const unsigned char *c = (const unsigned char *)*words; *c; c++)
			if (*c <= ' ' || *c == '%')
				clu_buf_printf(ret, "%%%02x", *c);
			else
				clu_buf_append(ret, c, 1);
		if (words[1])
			clu_buf_str(ret, " ");
	}
}

void clu_preflight_end_router(const char *file, const char *config, struct clu_buf *ret)
{
	clu_buf_str(ret, "\t");
	clu_preflight_quote((const char *[]){ file && *file ? file : CLU_PREFLIGHT_ROUTER_FILE, config, NULL }, ret);
	clu_buf_str(ret, "\n");
}

char **clu_preflight_unquote(char *argument)
{
	char **words = calloc(strlen(argument) + 2, sizeof(*words));

	for (size_t n = 0; words && argument; n++) {
		char *to = words[n] = strsep(&argument, " ");

		for (const char *c = to; *c; c++) {
			if (*c == '%' && isxdigit((unsigned char)c[1]) && isxdigit((unsigned char)c[2])) {
				*to++ = (char)strtoul((const char[]){ c[1], c[2], '\0' }, NULL, 16);
				c += 2;
			} else {
				*to++ = *c;
			}
		}
		*to = '\0';
	}
	return words;
}

static const char *next_name(const char *list)
{
	list += strcspn(list, ",");
	return *list ? list + 1 : NULL;
}

void clu_preflight_add_names(char list[CLU_PREFLIGHT_DETAIL_MAX], const char *names)
{
	size_t len = strlen(list);

	if (*names && strcmp(list, names) != 0 && len + (len > 0) + strlen(names) < CLU_PREFLIGHT_DETAIL_MAX)
		(void)stpcpy(stpcpy(list + len, len ? "," : ""), names);
}

bool clu_preflight_share_name(const char *list, const char *other_list)
{
	for (const char *a = list; a; a = next_name(a))
		for (const char *b = other_list; b; b = next_name(b))
			if (strcspn(a, ",") == strcspn(b, ",") && !strncmp(a, b, strcspn(a, ",")))
				return true;
	return false;
}
