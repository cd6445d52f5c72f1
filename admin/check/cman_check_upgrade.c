/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cman_tool check --upgrade: what changes when this node restarts with the release that this tool belongs to. */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "boot_units.h"
#include "clu_path.h"
#include "clu_running.h"
#include "clu_store.h"
#include "cman_change.h"
#include "cman_check.h"
#include "cman_check_servers.h"
#include "cman_doc.h"
#include "cman_votes.h"

#define MAX_NAMED 8u /* resources in one finding */

/* The test for an attribute whose value fenced takes as off. */
#define OFF "[contains(' 0 no off false ', concat(' ', translate(normalize-space(), 'NOFALSE', 'nofalse'), ' '))]"
#define ON "[contains(' 1 yes on true ', concat(' ', normalize-space(), ' '))]"
#define FENCE_FLAGS(test) "(//fencedevice | //device)/@*[" test "]" OFF

/* A setting that an earlier release treats differently. A row stays while an upgrade from such a release is supported. */
struct change {
	const char *xpath, *text;
};

/* The last release has these already, and a running cluster upgrades from no other. */
static const struct change until_last_release[] = {
	{ "/cluster/cman/@keyfile | /cluster/totem/@keyfile",
		"dlmd uses the key that keyfile names. Until all nodes are upgraded, locks may take the slower way through"
		" corosync." },
	{ "/cluster/rm//*[self::apache or self::mysql or self::mariadb or self::nginx or self::named or "
	  "self::openldap or self::postgres-8 or self::samba or self::smb or self::tomcat-5 or "
	  "self::tomcat-6][not(@ref)]",
		"Processes that remain after this server's stop are ended (SIGTERM, then SIGKILL). __kill_leftovers=\"0\" "
		"keeps them, with a warning." },
	{ "/cluster/rm/vm",
		"Before a guest starts, all nodes are asked whether it runs there. A node whose agent cannot tell holds "
		"the start back." },
	{ "/cluster/rm//*[@mountpoint][@mountpoint = preceding::*/@mountpoint]",
		"Two resources with this mount point both run now: with one source they share the mount, with different "
		"sources they go to different nodes." },
	{ "/cluster/rm//fs[@device = preceding::fs/@device or @device = ancestor::fs/@device]",
		"Two <fs> with this device both run, but only on one node at a time. If they are the local disks of different "
		"nodes, name them by UUID= first." },
	{ "//method/device[@action='status' or @action='monitor' or @option='status' or @option='monitor']",
		"A fence method that only asks for the status no longer counts as a fencing; see fence_tool plan NODE." },
	{ "//device[@option or @blade or @fm]",
		"Old spellings (option, blade, fm) now reach the fence agent as action and port: option=\"off\" leaves the "
		"node off. See fence_tool plan NODE." },
	{ FENCE_FLAGS("translate(name(), '-', '_')='ssl_insecure' or name()='insecure' or name()='notls' or name()='tls1.0'"),
		"ssl_insecure, insecure, notls and tls1.0 are now off when set to 0; agents took that as on. Fencing fails if the "
		"device needs them, as when its certificate is not trusted. Set them to 1 to keep the old behaviour, and run "
		"fence_check." },
	{ FENCE_FLAGS("translate(name(), '-', '_')='missing_as_off'"),
		"missing_as_off is now off when set to 0; agents took that as on. A machine that its fence device does not know no "
		"longer counts as fenced." },
	{ "//clusternode[not(unfence)]/fence/method/device[@name=//fencedevice[@agent='fence_scsi' or "
	  "@agent='fence_mpath' or @agent='fence_ifmib' or @agent='fence_brocade' or @agent='fence_cisco_mds' or "
	  "@agent='fence_sanbox2']/@name]",
		"A node now opens its own storage ports and registers its keys when it starts and has quorum, also without"
		" <unfence>." },
	{ "//clusternode/unfence",
		"Unfencing now waits for quorum: without quorum the start of fenced.service waits." },
	{ "//fencedevice[@agent='fence_ipmilan'][@target or @cipher='17']",
		"fence_ipmilan with target= or cipher=\"17\" now runs the distribution's agent: install fence-agents and ipmitool." },
	{ "/cluster/cman[@two_node='1']",
		"Unless the two nodes have different fence delays, one of them now waits 20 s (two_node_delay) before it "
		"fences the other; during the upgrade that is the upgraded node." },
	{ "/cluster/cman[@two_node='1']",
		"A node that is drained, unhealthy or has just stalled now fences its peer 80 to 180 s later, and repeated "
		"attempts of the two nodes take turns. A node without a carrier for the floating addresses or its default route "
		"counts as unhealthy." },
	{ "/cluster[not(fence_daemon/@two_node_boot_wait)]/cman[@two_node='1'][not(@wait_for_all)]",
		"A node that starts without its peer now waits for it, unless the peer's fence device says that it is off. After "
		"10 minutes (two_node_boot_wait) it fences a peer whose addresses are silent, and leaves it off." },
	{ "/cluster[cman/@two_node='1']/clusternodes/clusternode[not(fence/method/device)]",
		"A node without a fence method now starts no service before its peer has joined, or fence_ack_manual has "
		"confirmed that the peer is off. To start alone, the node needs fenced." },
	{ "/cluster/qdevice[not(@algorithm='lms')]",
		"In an even split, corosync-qnetd now prefers nodes that are neither drained nor unhealthy; during the upgrade, "
		"the upgraded ones." },
	{ "//clusternode/fence/method[device[2]]",
		"A method now fails if one of its outlets is off while the node runs. fence_check names such outlets." },
	{ "//clusternode/fence/method/device",
		"A node that its fence device finds off is no longer switched on. Once all nodes are upgraded, each of them checks "
		"the fence devices, and the next one tries when an attempt has failed." },
	{ "//rm//service[.//ip]//*[self::apache or self::nginx or self::named or self::openldap or self::tomcat-5 or"
	  " self::tomcat-6 or self::postgres-8]",
		"From its next start, this server listens on its service's addresses in place of a wildcard. Name other "
		"addresses in its configuration if clients use them." },
	{ "//rm//service[.//ip]//named",
		"After an edit of a file with a wildcard listen address, or of a file that includes it, reload with "
		"/run/hawser-resources/TYPE-NAME/reload." },
	{ "//rm//fs",
		"A stop now fails while the device is mounted elsewhere on the node, and unmounts what is mounted inside "
		"only with force_unmount. A start on a write-protected device fails without options=\"ro\"." },
	{ "//rm//*[self::netfs or self::clusterfs or self::bind-mount][not(@ref)][not(@force_unmount" ON ")]",
		"A stop unmounts what is mounted inside this mount only with force_unmount. Without it the stop fails, and the "
		"service does not move: set force_unmount=\"1\" first if there are such mounts." },
	{ "//rm//lvm",
		"From its next start the volume is tagged with its node's name, not \"pacemaker\"; a volume tagged by "
		"another member is refused." },
	{ "//rm//lvm[@vg_name = preceding::lvm/@vg_name]",
		"Without lvmlockd, all volumes of a group now run on one node, so two services with this vg_name cannot move "
		"separately. Put their <lvm> resources into one service first." },
	{ "//rm//*[self::mysql or self::mariadb or self::postgres-8 or self::tomcat-5 or self::tomcat-6]",
		"From its next start, a database or Tomcat has the resource limits of rgmanager, not those of limits.conf. Set "
		"them with \"systemctl edit rgmanager\"." },
	{ "//rm//vm[@status_program]",
		"status_program is a command line, and runs every 30 s (depth 10)." },
	{ "//rm//*[self::mysql or self::mariadb]",
		"From its next start the server runs without mysqld_safe." },
	{ "/cluster/rm[not(@persistent_states)][service or vm]",
		"A disabled service now stays disabled through a loss of quorum. <rm persistent_states=\"1\"> keeps it so "
		"through a restart of all nodes." },
	{ "//rm//systemd",
		"A <systemd> resource now includes the units that are part of its unit. A part that exits after its work must have Type=oneshot." },
	{ "//rm/*[@with][not(@with_mode='soft')]",
		"Once all nodes are upgraded, a service that with= names prefers a node where both services may run." },
	{ "//rm[*/@priority]/*[@apart][not(@apart_mode='soft')]",
		"Once all nodes are upgraded, the service with the higher priority number stops under apart= when the other one has "
		"no node." },
	{ "/cluster/rm[service or vm]",
		"Once all nodes are upgraded, a service that fails again within a minute is restarted after a pause of 1 to 30 s." },
	{ "//rm/*[@depend or @with]",
		"Once all nodes are upgraded, a service stops only after those that have a hard depend= or with= on it." },
	{ "//rm//lvs[not(@ref)]",
		"Run \"lvsd -t\" of the new release on its lvs.cf: blocks of one fwmark that map their ports differently are"
		" served by address and port. lvsd now marks packets for fwmark blocks (set_marks = 0 turns that off), acts on load_monitor "
		"and syncdaemon, and does not start without a link." },
};

static const struct change since_last_release[] = {
	{ "//rm//systemd[not(@ref)]",
		"A unit that is skipped or ends at once now fails its start. A stop includes the units that the start has activated. Both wait "
		"as long as the unit's own timeouts allow." },
	{ "//rm//*[not(self::ocf or self::ip)]/@*[contains(' force_unmount no_unmount self_fence quick_status force_fsck nfslock guard "
	  "no_kill tunnelled readonly allow_recover force_stop wait_for_udev try_recovery ', concat(' ', name(), ' '))]"
	  "[. != translate(., 'YESONTRUFAL', '')]",
		"A truth value with capital letters, such as force_unmount=\"True\", now counts as written. Agents took it as "
		"not set." },
	{ "//rm//service[.//ocf[starts-with(@type, 'IP') or @ref = //resources/ocf[starts-with(@type, 'IP')]/@name]]"
	  "//*[contains(' apache nginx named openldap samba smb tomcat tomcat-5 tomcat-6 mysql mariadb postgres-8 postgresql ', "
	  "concat(' ', name(), ' '))]",
		"From its next start, this server listens on the address of an <ocf> as it does on that of an <ip>, in place of a "
		"wildcard." },
	{ "/cluster/rm//router[@fitness_program]",
		"Until all nodes are upgraded, a failing fitness_program may not move this router. Move it with clusvcadm -r then." },
	{ "/cluster/cman[@two_node='1'][not(@wait_for_all)]",
		"A node that starts without its peer now waits a minute before it believes that the peer is off. It waits on "
		"while an address of the peer or of a service answers. Behind a proxy for ARP, run fence_node PEER." },
	{ "/cluster[qdevice[not(@algorithm='lms')]]/fencedevices/fencedevice[@agent='fence_watchdog']",
		"A watchdog method now counts beside a qdevice. A node that has one starts no service before its watchdog is "
		"armed, and resets itself without quorum. Keep all nodes running until the last one is upgraded." },
};

/* 1: the daemon runs the installed program; 0: another one; negative errno: unknown. */
static int runs_installed(const char *daemon)
{
	struct clu_buf pid = CLU_BUF_INIT;
	struct stat running, installed;
	char path[PATH_MAX];
	int r;

	snprintf(path, sizeof(path), "%s/%s.pid", clu_path(CLU_PATH_RUN), daemon);
	r = clu_store_read(path, 64, &pid);
	snprintf(path, sizeof(path), "/proc/%ld/exe", strtol(clu_buf_text(&pid), NULL, 10));
	clu_buf_free(&pid);
	if (r < 0 || stat(path, &running) < 0)
		return r < 0 ? r : -errno;
	snprintf(path, sizeof(path), HAWSER_SBIN_DIR "/%s", daemon);
	if (stat(path, &installed) < 0)
		return -errno;
	return running.st_dev == installed.st_dev && running.st_ino == installed.st_ino;
}

/* Returns whether a daemon still runs another program than the installed one. */
static bool check_daemons(struct cman_findings *ret)
{
	static const char *const daemons[] = { "ccsd", "cmand", "qdiskd", "cmannotifyd", "fenced", "dlmd", "rgmanager",
		"gnbd_serv" };
	struct clu_buf old = CLU_BUF_INIT;
	unsigned current = 0;
	bool any;

	for (unsigned i = 0; i < sizeof(daemons) / sizeof(daemons[0]); i++) {
		int r;

		if (!clu_running(daemons[i]))
			continue;
		r = runs_installed(daemons[i]);
		if (r < 0)
			cman_check_add(ret, "daemons", CMAN_UNSURE, "run this as root, from the installed release",
				"which program %s runs cannot be read: %s", daemons[i], strerror(-r));
		else if (r == 0)
			clu_buf_printf(&old, "%s%s", old.len ? ", " : "", daemons[i]);
		else
			current++;
	}
	any = old.len > 0;
	if (any) {
		cman_check_add(ret, "daemons", CMAN_DOUBT, NULL, "a restart replaces these with hawser " PACKAGE_VERSION ": %s",
			clu_buf_text(&old));
		cman_check_remedy(ret, "one node at a time: clusvcadm --drain NODE --wait; systemctl stop hawser.target; "
				       "systemctl start hawser.target; clusvcadm --undrain NODE");
	} else if (current) {
		cman_check_add(ret, "daemons", CMAN_FINE, NULL, "%u run the installed programs already", current);
	}
	clu_buf_free(&old);
	return any;
}

/* "TYPE:NAME" of the element of the n-th match; NULL if it has no name, or there is no such match. */
static char *match_name(const struct clu_conf *conf, const char *xpath, unsigned n)
{
	struct clu_buf element = CLU_BUF_INIT, expr = CLU_BUF_INIT;
	char *name = NULL;

	clu_buf_printf(&element, "(%s)[%u]/ancestor-or-self::*[1][parent::*][@name or @address or @ref]", xpath, n);
	clu_buf_printf(&expr, "concat(name(%s), ':', %s/@*[name() = 'name' or name() = 'address' or name() = 'ref'])",
		clu_buf_text(&element), clu_buf_text(&element));
	if (clu_conf_xpath(conf, clu_buf_text(&expr), &name) == 0 && *name == ':') {
		free(name);
		name = NULL;
	}
	clu_buf_free(&element);
	clu_buf_free(&expr);
	return name;
}

static void put_concerned(const struct clu_conf *conf, const char *xpath, struct clu_buf *ret)
{
	char *name;

	for (unsigned n = 1; n <= MAX_NAMED + 1 && (name = match_name(conf, xpath, n)); n++) {
		clu_buf_printf(ret, "%s%s", n > 1 ? ", " : " This concerns ", n > MAX_NAMED ? "and more" : name);
		free(name);
	}
	if (ret->len)
		clu_buf_str(ret, ".");
}

static void check_change(const struct clu_conf *conf, const struct change *c, const char *prefix, enum cman_verdict verdict,
	struct cman_findings *ret)
{
	struct clu_buf names = CLU_BUF_INIT;
	char *found = NULL;
	int r = clu_conf_xpath(conf, c->xpath, &found);

	if (r == 0) {
		put_concerned(conf, c->xpath, &names);
		cman_check_add(ret, "changes", verdict, NULL, "%s%s%s", prefix, c->text, clu_buf_text(&names));
	} else if (r != -ENOENT) {
		cman_check_add(ret, "changes", CMAN_UNSURE, NULL, "may apply: %s%s", prefix, c->text);
	}
	clu_buf_free(&names);
	free(found);
}

static void check_behaviour(const struct clu_conf *conf, bool is_running, enum cman_verdict verdict, struct cman_findings *ret)
{
	for (unsigned i = 0; i < sizeof(since_last_release) / sizeof(since_last_release[0]); i++)
		check_change(conf, &since_last_release[i], "", verdict, ret);
	for (unsigned i = 0; i < sizeof(until_last_release) / sizeof(until_last_release[0]) && !is_running; i++)
		check_change(conf, &until_last_release[i], "From a release before 1.0.0: ", verdict, ret);
}

/*
 * hawser-generator guards only the nodes that have this release. The others cannot be examined from here, but the nodes of a
 * cluster are set up alike. A unit with RequiresMountsFor=, such as Debian's PostgreSQL, mounts a disk in spite of noauto.
 */
static void check_boot(const struct cman_plan *plan, struct cman_findings *ret)
{
	struct boot_units units;
	int r = boot_units_read(&units);

	if (r < 0)
		cman_check_add(ret, "boot", CMAN_UNSURE, NULL, "/etc/fstab was not compared with the services: %s", strerror(-r));
	else if (*units.in_fstab)
		cman_check_add(ret, "boot", CMAN_FAULT,
			"before any node restarts, take the disks of all services out of /etc/fstab on each node; Hawser needs no such line",
			"/etc/fstab has a service's disk for %s. A node that boots with an earlier release mounts it for any enabled "
			"unit that needs it, even with noauto and while another node uses it.",
			units.in_fstab);
	cman_check_servers(plan, &units, ret);
	boot_units_free(&units);
}

static void add_change(const struct cman_change *c, struct cman_findings *ret)
{
	static const char *const effects[] = {
		[CMAN_LIVE] = "corosync takes it over while it runs",
		[CMAN_NODE_RESTART] = "each node takes it over at its restart",
		[CMAN_CLUSTER_RESTART] = "a restarted node could not talk to the others",
	};
	bool fault = c->effect == CMAN_CLUSTER_RESTART;

	cman_check_add(ret, "corosync", fault ? CMAN_FAULT : CMAN_DOUBT,
		fault ? "undo that change of cluster.conf, or stop all nodes before the first one starts again" : NULL,
		"%s: %s -> %s: %s", c->key, *c->old ? c->old : "(not set)", *c->new ? c->new : "(not set)", effects[c->effect]);
}

/* The corosync.conf that corosync runs with, against the one that this release makes. */
static void check_corosync(const struct cman_info *info, const struct clu_conf *conf, struct cman_findings *ret)
{
	static struct cman_plan plan;
	struct clu_buf was = CLU_BUF_INIT, next = CLU_BUF_INIT, warns = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct cman_change *changes = NULL;
	char path[PATH_MAX];
	int n;

	snprintf(path, sizeof(path), "%s/" CMAN_DOC_RUNNING, clu_path(CLU_PATH_RUN));
	n = clu_store_read(path, CMAN_DOC_MAX_BYTES, &was);
	if (n == 0)
		n = cman_doc_plan_running(info, conf, &plan, &next, &warns, &errs);
	if (n == 0)
		n = cman_change_list(clu_buf_text(&was), clu_buf_text(&next), &changes);
	if (n < 0)
		cman_check_add(ret, "corosync", CMAN_UNSURE, NULL, "its settings could not be compared: %s",
			errs.len ? strtok(errs.data, "\n") : strerror(-n));
	else if (n == 0)
		cman_check_add(ret, "corosync", CMAN_FINE, NULL, "its settings stay the same");
	for (int i = 0; i < n; i++)
		add_change(&changes[i], ret);
	free(changes);
	clu_buf_free(&was);
	clu_buf_free(&next);
	clu_buf_free(&warns);
	clu_buf_free(&errs);
}

static void check_quorum(const struct cman_info *info, struct cman_findings *ret)
{
	uint32_t left = cman_votes_of_members(info, info->own_id) + cman_votes_of_device(info, info->own_id);
	unsigned others = 0;

	for (unsigned i = 0; i < info->n_members; i++)
		others += info->members[i].member && info->members[i].nodeid != info->own_id;
	if (others && left >= info->quorum)
		cman_check_add(ret, "quorum", CMAN_FINE, NULL, "holds while this node restarts: %u votes remain, %u are needed", left,
			info->quorum);
	else
		cman_check_add(ret, "quorum", CMAN_DOUBT, "bring the missing nodes back first: cman_tool nodes",
			"all services stop while this node restarts: %u other members with %u votes remain, %u votes are needed",
			others, left, info->quorum);
}

int cman_check_upgrade(const char *name, const struct cman_overrides *over, bool json)
{
	static struct cman_plan plan;
	struct cman_findings found = { 0 };
	struct clu_buf out = CLU_BUF_INIT;
	const struct cman_info *info;
	struct clu_conf *conf = NULL;
	bool pending;
	int code, r;

	cman_check_versions(&found);
	pending = check_daemons(&found);
	r = cman_info_get(&info);
	if (r < 0)
		cman_check_add(&found, "corosync", CMAN_UNSURE, NULL, "%s: its settings and the quorum were not checked",
			r == -ENOTCONN ? "does not run" : strerror(-r));
	if (!cman_check_document(name, over, &conf, &plan, &found)) {
		const enum cman_verdict of_changes = pending || r < 0 ? CMAN_DOUBT : CMAN_FINE;

		cman_check_names(&plan, &found);
		cman_check_corosync(conf, name, over, &found);
		cman_check_peers(&plan, &found);
		cman_check_conf(conf, &of_changes, &found);
		cman_check_agents(conf, &found);
		check_behaviour(conf, r == 0, of_changes, &found);
		if (pending)
			check_boot(&plan, &found);
		if (r == 0) {
			check_corosync(info, conf, &found);
			check_quorum(info, &found);
		}
	}
	code = cman_check_report(&found, json, &out);
	cman_findings_free(&found);
	fputs(clu_buf_text(&out), stdout);
	clu_buf_free(&out);
	clu_conf_unref(conf);
	return code;
}
