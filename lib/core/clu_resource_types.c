/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The resource types by name. The table is compiled in because members decide by it together: installing a package must not
 * change the answers of a running daemon. A change of an identity, ONE_NODE, ONCE or NO_INSTANCES needs a new
 * protocol version of rgmanager.
 */
#include <string.h>

#include "clu_resource.h"

#define EXCLUSIVE (CLU_RES_ONE_NODE | CLU_RES_NO_INSTANCES)
#define SINGLE (EXCLUSIVE | CLU_RES_ONCE)
#define DAEMON (CLU_RES_BINDS | CLU_RES_OWN_PROCESSES | CLU_RES_PROBES)
#define DATABASE (DAEMON | CLU_RES_NO_INSTANCES)
#define VENDOR (CLU_RES_ANY_PROCESSES | CLU_RES_NO_INSTANCES)
#define NEW CLU_RES_SINCE_HAWSER

#define IS(prefix, attr) .space = (prefix), .attrs[CLU_RES_SUBJECT] = (attr)
#define NAMED(prefix) IS(prefix, "name")
#define PART(attr) .attrs[CLU_RES_PART] = (attr)
#define ON(attr) .attrs[CLU_RES_MOUNTPOINT] = (attr)
#define NEEDS(attr) .attrs[CLU_RES_PATH] = (attr)

#define MOUNT ON("mountpoint"), .live = "force_unmount no_unmount self_fence quick_status force_fsck"
#define SERVER NEEDS("config_file"), .live = "startup_wait shutdown_wait status_url"
/* The configuration file names the data folder. Without one, a server has the distribution's. */
#define DATA(prefix, attr) IS(prefix, attr), .subject = "default"
#define MYSQL_DATA(attr) DATA("mysql", attr), .data = "/var/lib/mysql"
#define POSTGRES_DATA(attr) DATA("postgresql", attr), .data = "/var/lib/pgsql/data /var/lib/postgresql/*/main"
#define LDAP_DATA(attr) DATA("openldap", attr), .data = "/var/lib/ldap"
#define MYSQL MYSQL_DATA("config_file"), SERVER, .attrs[CLU_RES_LISTEN] = "listen_address"
#define POSTGRES POSTGRES_DATA("config_file"), SERVER, .attrs[CLU_RES_LISTEN_OPTIONS] = "postmaster_options"
#define OCF_MYSQL MYSQL_DATA("config"), NEEDS("datadir"), .live = "test_table test_user test_passwd"

static const struct clu_res_type elements[] = {
	{ "service", CLU_RES_SERVICE, .traits = CLU_RES_TOP },
	{ "action", .kind = CLU_RES_OTHER },
	{ "track", .kind = CLU_RES_OTHER },
	{ "script", CLU_RES_SCRIPT, CLU_RES_ANY_PROCESSES, IS("script", "file"), NEEDS("file") },
	{ "ip", CLU_RES_ADDRESS, SINGLE, IS("ip", "address"), .live = "monitor_link link_grace sleeptime duplicate_wait" },
	{ "fs", CLU_RES_MOUNT, SINGLE | CLU_RES_PROBES, IS("fs", "device"), MOUNT },
	{ "clusterfs", CLU_RES_MOUNT, EXCLUSIVE | CLU_RES_CLUSTERED | CLU_RES_PROBES, IS("fs", "device"), MOUNT },
	{ "netfs", CLU_RES_MOUNT, CLU_RES_PROBES, MOUNT },
	{ "bind-mount", CLU_RES_MOUNT, CLU_RES_PROBES, MOUNT, NEEDS("source") },
	{ "iscsi", CLU_RES_VOLUME, CLU_RES_SESSION | NEW, .live = "try_recovery" },
	{ "mdraid", CLU_RES_VOLUME, SINGLE | CLU_RES_ARRAY | NEW, IS("mdraid", "md_dev"), NEEDS("mdadm_conf"), .live = "force_stop" },
	{ "lvm", CLU_RES_VOLUME, SINGLE, IS("lvm", "vg_name"), PART("lv_name"), .live = "self_fence" },
	{ "drbd", CLU_RES_VOLUME, SINGLE | CLU_RES_REPLICATES | CLU_RES_MIRROR, IS("drbd", "resource") },
	{ "nfsserver", CLU_RES_EXPORT, CLU_RES_NO_INSTANCES, NAMED("nfsserver"), NEEDS("path") },
	{ "nfsexport", CLU_RES_EXPORT, 0, NEEDS("path") },
	{ "nfsclient", CLU_RES_EXPORT, 0, NEEDS("path"), .live = "allow_recover" },
	{ "gnbd_export", CLU_RES_EXPORT, CLU_RES_IMPORTED | NEW, NEEDS("device") },
	{ "vm", CLU_RES_GUEST, EXCLUSIVE | CLU_RES_TOP, NAMED("vm"), NEEDS("xmlfile"), .live = "no_kill" },
	{ "lvs", CLU_RES_ROUTER, CLU_RES_ANY_PROCESSES | CLU_RES_NO_INSTANCES, NAMED("lvs"), NEEDS("file") },
	{ "systemd", CLU_RES_UNIT, CLU_RES_PROBES | NEW, IS("systemd", "unit") },
	{ "apache", CLU_RES_SERVER, DAEMON, NAMED("apache"), SERVER },
	{ "nginx", CLU_RES_SERVER, DAEMON | NEW, NAMED("nginx"), SERVER },
	{ "named", CLU_RES_SERVER, DAEMON, NAMED("named"), SERVER },
	{ "openldap", CLU_RES_SERVER, DAEMON, LDAP_DATA("config_file"), SERVER },
	{ "samba", CLU_RES_SERVER, DAEMON, NAMED("samba"), SERVER },
	{ "smb", CLU_RES_SERVER, DAEMON, NAMED("smb") },
	{ "tomcat", CLU_RES_SERVER, DAEMON | NEW, NAMED("tomcat"), SERVER },
	{ "tomcat-5", CLU_RES_SERVER, DAEMON, NAMED("tomcat"), SERVER },
	{ "tomcat-6", CLU_RES_SERVER, DAEMON, NAMED("tomcat"), SERVER },
	{ "mysql", CLU_RES_SERVER, DATABASE, MYSQL },
	{ "mariadb", CLU_RES_SERVER, DATABASE | NEW, MYSQL },
	{ "postgres-8", CLU_RES_SERVER, DATABASE | CLU_RES_REPLICATES, POSTGRES },
	{ "postgresql", CLU_RES_SERVER, DATABASE | CLU_RES_REPLICATES | NEW, POSTGRES },
	{ "oracledb", CLU_RES_SERVER, VENDOR, NAMED("oracle"), NEEDS("home") },
	{ "orainstance", CLU_RES_SERVER, VENDOR, NAMED("oracle"), NEEDS("home") },
	{ "oradg", CLU_RES_SERVER, VENDOR, NAMED("oradg"), NEEDS("home") },
	{ "oralistener", CLU_RES_SERVER, CLU_RES_ANY_PROCESSES | CLU_RES_BINDS, NAMED("oralistener"), NEEDS("home") },
	{ "SAPInstance", CLU_RES_SERVER, VENDOR, IS("SAPInstance", "InstanceName"),
		.live = "START_WAITTIME PRE_STOP_USEREXIT POST_STOP_USEREXIT" },
	{ "SAPDatabase", CLU_RES_SERVER, VENDOR, IS("SAPDatabase", "SID"),
		.live = "STRICT_MONITORING PRE_STOP_USEREXIT POST_STOP_USEREXIT" },
	{ "ASEHAagent", CLU_RES_SERVER, VENDOR, NAMED("ASEHAagent"), .live = "start_timeout shutdown_timeout deep_probe_timeout" },
	{ "db2", CLU_RES_SERVER, VENDOR, IS("db2", "instance") },
	{ CLU_RES_OCF, CLU_RES_OTHER, CLU_RES_OPAQUE | CLU_RES_REPLICATES | NEW, NAMED(CLU_RES_OCF) },
	{ .name = NULL },
};

/* Of any provider: sites copy an agent to patch it. */
static const struct clu_res_type ocf_agents[] = {
	{ "Filesystem", CLU_RES_MOUNT, EXCLUSIVE | CLU_RES_ANY_FSTYPE, IS("fs", "device"), ON("directory"),
		.live = "force_unmount fast_stop run_fsck term_signals kill_signals signal_delay" },
	{ "ZFS", CLU_RES_MOUNT, CLU_RES_ONE_NODE, IS("zfs", "pool") },
	{ "IPaddr", CLU_RES_ADDRESS, EXCLUSIVE, IS("ip", "ip"), .live = "local_stop_script" },
	{ "IPaddr2", CLU_RES_ADDRESS, EXCLUSIVE, IS("ip", "ip"), .live = "flush_routes arp_count_refresh" },
	{ "IPv6addr", CLU_RES_ADDRESS, EXCLUSIVE, IS("ip", "ipv6addr") },
	{ "iscsi", CLU_RES_VOLUME, CLU_RES_SESSION, NAMED(CLU_RES_OCF), .live = "try_recovery" },
	{ "rbd", CLU_RES_VOLUME, CLU_RES_SESSION, NAMED(CLU_RES_OCF) },
	{ "gcp-pd-move", CLU_RES_VOLUME, CLU_RES_SESSION, NAMED(CLU_RES_OCF) },
	{ "openstack-cinder-volume", CLU_RES_VOLUME, CLU_RES_SESSION, NAMED(CLU_RES_OCF) },
	{ "Raid1", CLU_RES_VOLUME, EXCLUSIVE | CLU_RES_ARRAY, IS("mdraid", "raiddev"), NEEDS("raidconf"), .live = "force_stop" },
	{ "mdraid", CLU_RES_VOLUME, EXCLUSIVE | CLU_RES_ARRAY, IS("mdraid", "md_dev"), NEEDS("mdadm_conf"), .live = "force_stop" },
	{ "LVM", CLU_RES_VOLUME, EXCLUSIVE, IS("lvm", "volgrpname") },
	{ "LVM-activate", CLU_RES_VOLUME, EXCLUSIVE, IS("lvm", "vgname"), PART("lvname") },
	{ "crypt", CLU_RES_VOLUME, 0, IS("crypt", "crypt_dev"), NEEDS("encrypted_dev"), .live = "force_stop" },
	{ "vdo-vol", CLU_RES_VOLUME, CLU_RES_ONE_NODE, IS("vdo", "volume") },
	{ "drbd", CLU_RES_VOLUME, 0, NAMED(CLU_RES_OCF) },
	{ "nfsserver", CLU_RES_EXPORT, CLU_RES_NO_INSTANCES, NAMED("nfsserver"), NEEDS("nfs_shared_infodir") },
	{ "exportfs", CLU_RES_EXPORT, 0, NAMED(CLU_RES_OCF), NEEDS("directory"), .live = "unlock_on_stop wait_for_leasetime_on_stop" },
	{ "iSCSITarget", CLU_RES_EXPORT, 0, NAMED(CLU_RES_OCF) },
	{ "iSCSILogicalUnit", CLU_RES_EXPORT, CLU_RES_LOGICAL_UNIT, NAMED(CLU_RES_OCF), NEEDS("path") },
	{ "VirtualDomain", CLU_RES_GUEST, EXCLUSIVE, IS("vm", "config"), NEEDS("config"),
		.live = "force_stop shutdown_mode monitor_scripts save_config_on_stop sync_config_on_stop" },
	{ "Xen", CLU_RES_GUEST, CLU_RES_ONE_NODE, NAMED("vm"), NEEDS("xmfile"), .live = "shutdown_timeout shutdown_acpi monitor_scripts" },
	{ "apache", CLU_RES_SERVER, CLU_RES_BINDS, NAMED(CLU_RES_OCF), NEEDS("configfile"),
		.live = "statusurl testregex client testurl testregex10 testconffile testname" },
	{ "nginx", CLU_RES_SERVER, CLU_RES_BINDS | CLU_RES_REFUSES_DEFAULTS, NAMED(CLU_RES_OCF), NEEDS("configfile"),
		.live = "status10url status10regex testclient test20url test20regex test20conffile test20name external_monitor30_cmd" },
	{ "named", CLU_RES_SERVER, CLU_RES_BINDS, NAMED(CLU_RES_OCF), .live = "monitor_request monitor_response monitor_ip" },
	{ "slapd", CLU_RES_SERVER, CLU_RES_BINDS, LDAP_DATA("config"),
		.live = "watch_suffix ignore_suffix bind_dn password stop_escalate" },
	{ "tomcat", CLU_RES_SERVER, CLU_RES_BINDS, NAMED(CLU_RES_OCF), .live = "statusurl max_stop_time" },
	{ "mysql", CLU_RES_SERVER, CLU_RES_BINDS, OCF_MYSQL },
	{ "mariadb", CLU_RES_SERVER, CLU_RES_BINDS, OCF_MYSQL },
	{ "pgsql", CLU_RES_SERVER, CLU_RES_BINDS, POSTGRES_DATA("pgdata"), NEEDS("pgdata"),
		.live = "monitor_user monitor_password monitor_sql pgdb stop_escalate" },
	{ "oracle", CLU_RES_SERVER, 0, IS("oracle", "sid"), .live = "shutdown_method ipcrm" },
	{ "oralsnr", CLU_RES_SERVER, CLU_RES_BINDS, NAMED(CLU_RES_OCF) },
	{ "SAPInstance", CLU_RES_SERVER, 0, IS("SAPInstance", "InstanceName") },
	{ "SAPDatabase", CLU_RES_SERVER, 0, IS("SAPDatabase", "SID") },
	{ "db2", CLU_RES_SERVER, 0, IS("db2", "instance") },
	{ "anything", CLU_RES_SERVER, 0, NAMED(CLU_RES_OCF), NEEDS("binfile"), .live = "monitor_hook stop_timeout" },
	{ "docker", CLU_RES_SERVER, 0, NAMED(CLU_RES_OCF), .live = "monitor_cmd force_kill" },
	{ "podman", CLU_RES_SERVER, 0, NAMED(CLU_RES_OCF), .live = "monitor_cmd force_kill" },
	{ .name = NULL },
};

/* The prefix of its identity is the element's name. */
static const struct clu_res_type of_site = { "", CLU_RES_OTHER, CLU_RES_OPAQUE | CLU_RES_REPLICATES, NAMED("") };

static const struct clu_res_type *find(const struct clu_res_type *table, const char *name)
{
	for (; table->name; table++)
		if (*table->name == *name && !strcmp(table->name, name))
			return table;
	return NULL;
}

bool clu_res_runs_unpromoted(const struct clu_res *r)
{
	static const struct {
		const char *agent, *replicates; /* the parameter that asks for replication; NULL: none does */
	} agents[] = {
		{ "pgsql", "rep_mode" },
		{ "mysql", "replication_user" },
		{ "redis", NULL },
		{ "db2", NULL },
		{ "SAPInstance", "ERS_InstanceName" },
	};
	const char *agent = clu_node_attr(r->def, "type");

	for (size_t i = 0; agent && i < sizeof(agents) / sizeof(agents[0]); i++) {
		const char *value = agents[i].replicates ? clu_res_attr(r, agents[i].replicates) : NULL;

		if (!strcmp(agents[i].agent, agent))
			return !value || !*value || !strcmp(value, "none");
	}
	return false;
}

bool clu_res_start_polls(const char *agent_path)
{
	static const char folder[] = "/heartbeat/";
	static const char *const agents[] = { "Squid", "apache", "asterisk", "corosync-qnetd", "dovecot", "jboss", "kamailio",
		"nagios", "named", "nginx", "pgsql", "postfix", "pound", "redis", "rsyslog", "slapd", "syslog-ng", "tomcat",
		"varnish", "zabbixserver" };
	const char *at = strstr(agent_path, folder);

	for (size_t i = 0; at && i < sizeof(agents) / sizeof(agents[0]); i++)
		if (!strcmp(agents[i], at + strlen(folder)))
			return true;
	return false;
}

const struct clu_res_type *clu_res_type(const char *element, const char *agent)
{
	const struct clu_res_type *type = agent && !strcmp(element, CLU_RES_OCF) ? find(ocf_agents, agent) : NULL;

	if (!type)
		type = find(elements, element);
	return type ? type : &of_site;
}
