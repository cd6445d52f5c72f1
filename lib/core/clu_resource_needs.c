/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A wrong alarm costs more than a missed one. So what cannot be told from cluster.conf with certainty is not asked. */
#include "clu_resource_needs.h"

#include <stdio.h>
#include <string.h>

#define DEBIAN_POSTGRES "/etc/postgresql/"
#define NAME_MAX_BYTES 320
#define POSTGRES "postgresql postgres-8"
#define TOMCAT "tomcat tomcat-5 tomcat-6"
#define ORACLE "oracledb orainstance oralistener"

/* The type of an <ocf> is written with its element's name before it. */
static const struct rule {
	const char *types;
	enum clu_question question;
	const char *attr; /* NULL: none */
	const char *otherwise; /* alternatives, between tabs, where the attribute is not set; NULL: nothing is required then */
	const char *package;
	bool falls_back; /* the agent also tries `otherwise` if what the attribute names is missing */
} rules[] = {
	{ "script", CLU_Q_PROGRAM, .attr = "file" },
	{ "systemd", CLU_Q_UNIT, .attr = "unit" },
	{ "fs clusterfs gnbd_export ocf:Filesystem", CLU_Q_DEVICE, .attr = "device" },
	{ "fs clusterfs ocf:Filesystem", CLU_Q_FSTYPE, .attr = "fstype" },
	{ "netfs", CLU_Q_FSTYPE, .attr = "fstype", .otherwise = "nfs" },
	{ "bind-mount", CLU_Q_FILE, .attr = "source" },
	{ "lvm ocf:LVM ocf:LVM-activate", CLU_Q_PROGRAM, .otherwise = "lvm", .package = "lvm2" },
	{ "lvm", CLU_Q_VOLUME_GROUP, .attr = "vg_name" },
	{ "ocf:LVM", CLU_Q_VOLUME_GROUP, .attr = "volgrpname" },
	{ "ocf:LVM-activate", CLU_Q_VOLUME_GROUP, .attr = "vgname" },
	{ "drbd", CLU_Q_PROGRAM, .otherwise = "drbdadm", .package = "drbd-utils" },
	{ "drbd", CLU_Q_DRBD, .attr = "resource" },
	{ "mdraid ocf:mdraid ocf:Raid1", CLU_Q_PROGRAM, .otherwise = "mdadm", .package = "mdadm" },
	{ "mdraid", CLU_Q_FILE, .attr = "mdadm_conf" },
	{ "iscsi", CLU_Q_PROGRAM, .otherwise = "iscsiadm", .package = "open-iscsi (RHEL: iscsi-initiator-utils)" },
	{ "nfsexport nfsclient nfsserver", CLU_Q_PROGRAM, .otherwise = "exportfs",
		.package = "nfs-kernel-server (RHEL: nfs-utils)" },
	{ "vm", CLU_Q_PROGRAM, .otherwise = "virsh", .package = "libvirt-clients (RHEL: libvirt-client)" },
	{ "lvs", CLU_Q_PROGRAM, .otherwise = "lvsd" },
	{ "apache", CLU_Q_PROGRAM, "httpd", "/usr/sbin/apache2\t/usr/sbin/httpd\t/usr/sbin/httpd2\t/opt/IBMHTTPServer/bin/httpd",
		"apache2 (RHEL: httpd)", true },
	{ "nginx", CLU_Q_PROGRAM, .attr = "httpd", .package = "nginx" },
	{ "apache nginx samba mysql mariadb named openldap " POSTGRES, CLU_Q_FILE, .attr = "config_file" },
	{ "mysql mariadb", CLU_Q_PROGRAM, .otherwise = "mariadbd\tmysqld\t/usr/libexec/mariadbd\t/usr/libexec/mysqld",
		.package = "mariadb-server" },
	{ POSTGRES, CLU_Q_PROGRAM, .otherwise = "/usr/lib/postgresql/*/bin/postgres\t/usr/pgsql-*/bin/postgres\t/usr/bin/postgres",
		.package = "postgresql (RHEL: postgresql-server)" },
	{ POSTGRES, CLU_Q_USER, .attr = "postmaster_user", .otherwise = "postgres" },
	{ "named", CLU_Q_PROGRAM, .otherwise = "named", .package = "bind9 (RHEL: bind)" },
	{ "openldap", CLU_Q_PROGRAM, .otherwise = "slapd", .package = "slapd (RHEL: openldap-servers)" },
	{ "samba smb", CLU_Q_PROGRAM, .otherwise = "smbd", .package = "samba" },
	{ TOMCAT, CLU_Q_FILE, "config_file", "/usr/share/tomcat*/bin/catalina.sh\t/etc/tomcat*/tomcat*.conf\t/etc/default/tomcat*",
		"tomcat10 (RHEL: tomcat)", true },
	{ TOMCAT, CLU_Q_FILE, .attr = "catalina_base" },
	{ TOMCAT, CLU_Q_USER, .attr = "tomcat_user" },
	{ ORACLE, CLU_Q_USER, .attr = "user" },
	{ ORACLE, CLU_Q_FILE, .attr = "home" },
	{ "systemd", CLU_Q_IDLE_UNIT, .attr = "unit" },
};

/* Servers whose ports can be read, in all spellings: as an element, an <ocf>, a unit or an init script. */
static const struct server {
	const char *name; /* for CLU_Q_PORTS */
	const char *types;
	const char *units; /* of its packages, with blanks between */
	const char *files; /* the packages' configuration; alternatives between tabs */
	const char *file_attrs, *option_attrs; /* of any of the types */
	bool adopted; /* Hawser's agent takes over a server that runs on the resource's data */
	bool shares; /* it can run beside the package's own */
	bool tests; /* for CLU_Q_SYNTAX: it can test its configuration */
} servers[] = {
	{ "nginx", "nginx ocf:nginx", "nginx", "/etc/nginx/nginx.conf", .file_attrs = "config_file configfile", .tests = true },
	{ "apache", "apache ocf:apache", "apache2 httpd", "/etc/httpd/conf/httpd.conf\t/etc/apache2/apache2.conf",
		.file_attrs = "config_file configfile server_root", .tests = true },
	{ "haproxy", "", "haproxy", "/etc/haproxy/haproxy.cfg", .shares = true, .tests = true },
	{ "postgres", POSTGRES " ocf:pgsql", "postgresql",
		"/var/lib/pgsql/data/postgresql.conf\t" DEBIAN_POSTGRES "*/main/postgresql.conf", "config_file config pgdata",
		"postmaster_options", .adopted = true },
	{ "mysql", "mysql mariadb ocf:mysql ocf:mariadb", "mariadb mysql mysqld", "/etc/my.cnf\t/etc/mysql/my.cnf",
		"config_file config", "mysqld_options additional_parameters", .adopted = true },
	{ "slapd", "openldap ocf:slapd", "slapd",
		"/etc/ldap/slapd.d\t/etc/ldap/slapd.conf\t/etc/openldap/slapd.d\t/etc/openldap/slapd.conf", "config_file config",
		"url_list services", .adopted = true },
	{ "named", "named ocf:named", "named bind9", "/etc/named.conf\t/etc/bind/named.conf", "config_file named_config",
		"named_options", .shares = true },
	{ "samba", "samba", "smbd smb", "/etc/samba/smb.conf", "config_file", "smbd_options", .shares = true },
	{ "tomcat", TOMCAT " ocf:tomcat", "tomcat10 tomcat9 tomcat", "/var/lib/tomcat10\t/var/lib/tomcat9\t/usr/share/tomcat",
		.file_attrs = "catalina_base catalina_home config_file" },
};

static bool is_among(const char *word, const char *list)
{
	size_t len = strlen(word);

	for (const char *p = list; len && (p = strstr(p, word)); p++)
		if ((p == list || strchr(" \t", p[-1])) && strchr(" \t", p[len]))
			return true;
	return false;
}

/* Takes the first word off the list, which may be NULL. false: it is empty. */
static bool next_word(const char **list, char ret[NAME_MAX_BYTES])
{
	int len = *list ? (int)strcspn(*list, " ") : 0;

	if (!len)
		return false;
	snprintf(ret, NAME_MAX_BYTES, "%.*s", len, *list);
	*list += len + ((*list)[len] == ' ');
	return true;
}

static bool has_type(const struct clu_needs *of, const char *types)
{
	char name[NAME_MAX_BYTES];

	if (!of->is_ocf)
		return is_among(of->type->name, types);
	snprintf(name, sizeof(name), CLU_RES_OCF ":%s", of->type->name);
	return is_among(name, types);
}

/* Of the first attribute that is set. NULL also for a value that does not fit into a question. */
static const char *value_of(const struct clu_needs *of, const char *attrs)
{
	char name[NAME_MAX_BYTES];

	while (next_word(&attrs, name)) {
		const char *value = of->attr(of->ctx, name);

		if (value && *value)
			return strpbrk(value, "\t\n") ? NULL : value;
	}
	return NULL;
}

__attribute__((format(printf, 3, 4))) static void ask(struct clu_needs *of, struct clu_need need, const char *format, ...)
{
	struct clu_buf arguments = CLU_BUF_INIT;
	va_list ap;

	va_start(ap, format);
	clu_buf_vprintf(&arguments, format, ap);
	va_end(ap);
	need.arguments = clu_buf_text(&arguments);
	if (arguments.error)
		of->error = arguments.error;
	else
		of->take(of->ctx, &need);
	clu_buf_free(&arguments);
}

static void apply_rule(struct clu_needs *of, const struct rule *rule)
{
	const char *value = value_of(of, rule->attr);
	bool is_path = rule->question == CLU_Q_FILE || rule->question == CLU_Q_PROGRAM;
	struct clu_need need = { rule->question, .package = rule->package };

	if (value ? is_path && *value != '/' : !rule->otherwise)
		return;
	if ((rule->package && !value) || rule->question == CLU_Q_USER)
		need.origin = CLU_NEED_OF_NODE;
	if (value && rule->falls_back)
		ask(of, need, "%s\t%s", value, rule->otherwise);
	else
		ask(of, need, "%s", value ? value : rule->otherwise);
}

static void need_network(struct clu_needs *of)
{
	const char *address = value_of(of, "address"), *device = value_of(of, "prefer_interface");
	const char *attrs = "family prefer_interface monitor_link";
	char subject[NAME_MAX_BYTES], name[NAME_MAX_BYTES];
	struct clu_buf more = CLU_BUF_INIT;

	if (!address)
		return;
	while (next_word(&attrs, name))
		if (value_of(of, name))
			clu_buf_printf(&more, "\t%s=%s", name, value_of(of, name));
	snprintf(subject, sizeof(subject), "the network of %.60s%s%.20s", address, device ? " on " : "", device ? device : "");
	ask(of, (struct clu_need){ CLU_Q_ADDRESS, .subject = subject }, "address=%s%s", address, clu_buf_text(&more));
	clu_buf_free(&more);
}

/* These agents start and pass their checks without a link. They may also set up a network that the node lacks. */
static void need_ocf_link(struct clu_needs *of)
{
	const char *address = value_of(of, "ip ipv6addr"), *device = value_of(of, "nic");
	const int device_len = device ? (int)strcspn(device, ":") : 0; /* a label may follow */
	char subject[NAME_MAX_BYTES];

	if (!address)
		return;
	snprintf(subject, sizeof(subject), "the network of %.60s", address);
	ask(of, (struct clu_need){ CLU_Q_ADDRESS, .subject = subject, .origin = CLU_NEED_OPTIONAL },
		"address=%s\tlink_only=1%s%.*s%s", address, device ? "\tprefer_interface=" : "", device_len, device ? device : "",
		value_of(of, "cidr_netmask netmask") ? "\thas_netmask=1" : "");
}

/* The agent takes the file that it is given, else the definition that libvirt has. A migration brings the definition along. */
static void need_guest(struct clu_needs *of)
{
	const char *name = value_of(of, "name"), *file = value_of(of, "xmlfile"), *folders = value_of(of, "path");
	const char *hypervisor = value_of(of, "hypervisor"), *uri = value_of(of, "hypervisor_uri");
	struct clu_buf paths = CLU_BUF_INIT;

	if (!name || (hypervisor && !strcmp(hypervisor, "xen")) || (uri && !is_among(uri, "auto qemu:///system")))
		return;
	if (file)
		clu_buf_printf(&paths, "%s\t", file);
	for (const char *p = file ? NULL : folders; p && *p;) {
		int len = (int)strcspn(p, ":");

		clu_buf_printf(&paths, "%.*s/%s.xml\t%.*s/%s\t", len, p, name, len, p, name);
		p += len + (p[len] == ':');
	}
	ask(of, (struct clu_need){ CLU_Q_FILE, .origin = CLU_NEED_OPTIONAL },
		"%s/etc/libvirt/qemu/%s.xml\t/etc/libvirt/libxl/%s.xml", clu_buf_text(&paths), name, name);
	ask(of, (struct clu_need){ .question = CLU_Q_BOOT_GUEST }, "%s", name);
	clu_buf_free(&paths);
}

static void need_router_file(struct clu_needs *of)
{
	const char *file = value_of(of, "file"), *config = of->attr(of->ctx, "config"), *director = value_of(of, "director");

	if (config && *config)
		return;
	file = file ? file : CLU_PREFLIGHT_ROUTER_FILE;
	ask(of, (struct clu_need){ .question = CLU_Q_SAME_FILE }, "%s", file);
	ask(of, (struct clu_need){ .question = CLU_Q_ROUTER_FILE }, "%s\t%s", file, director ? director : "auto");
}

/* By the names that the agents of resource-agents share. Readers may not see the values, so the text names the attribute. */
static void need_ocf_files(struct clu_needs *of)
{
	const char *attrs = "binary binfile config configfile conffile config_file";
	char subject[NAME_MAX_BYTES], name[NAME_MAX_BYTES];

	while (next_word(&attrs, name)) {
		const char *path = value_of(of, name);

		snprintf(subject, sizeof(subject), "the file that %.20s= names", name);
		if (path && *path == '/' && !strchr(path, ' '))
			ask(of, (struct clu_need){ CLU_Q_FILE, .subject = subject }, "%s", path);
	}
}

/* The agent starts no tgtd. That daemon makes its socket when it starts. */
static void need_iscsi_daemon(struct clu_needs *of)
{
	const char *implementation = value_of(of, "implementation");

	if (implementation && !strcmp(implementation, "tgt"))
		ask(of, (struct clu_need){ CLU_Q_FILE, .subject = "the socket of tgtd", .package = "tgt, and start tgtd" },
			"/run/tgtd/socket.*");
}

/* ---- servers ---- */

static const struct clu_need free_ports = { CLU_Q_PORTS, .origin = CLU_NEED_OF_NODE };
static const struct clu_need not_at_boot = { .question = CLU_Q_BOOT_UNIT };
static const struct clu_need sound_syntax = { .question = CLU_Q_SYNTAX };

/*
 * The package's unit is the same server if it runs by the same files. Debian has a unit for each PostgreSQL cluster,
 * and PGDG's RPMs have one for each version.
 */
static void need_package_at_rest(struct clu_needs *of, const struct server *s, const char *file)
{
	char version[16], name[NAME_MAX_BYTES];
	bool is_postgres = !strcmp(s->name, "postgres");

	if (is_postgres && file && sscanf(file, DEBIAN_POSTGRES "%15[0-9.]/%200[^/]", version, name) == 2)
		ask(of, not_at_boot, "postgresql@%s-%s.service", version, name);
	else if (is_postgres && file && sscanf(file, "/var/lib/pgsql/%15[0-9]/%200[^/]", version, name) == 2 &&
		 !strcmp(name, "data"))
		ask(of, not_at_boot, "postgresql-%s.service", version);
	else if (is_postgres && !file)
		ask(of, not_at_boot, CLU_PREFLIGHT_USUAL_POSTGRES);
	else if (!s->shares && (!file || is_among(file, s->files)))
		for (const char *units = s->units; next_word(&units, name);)
			ask(of, not_at_boot, "%s", name);
}

static void need_packaged_syntax(struct clu_needs *of, const struct server *s, const char *unit)
{
	if (s->tests)
		ask(of, sound_syntax, "%s\t%s\t" CLU_PREFLIGHT_NONE "\t" CLU_PREFLIGHT_NONE "\t%s", s->name, unit, s->files);
}

/* Another program, or options, may give the configuration another meaning. */
static bool has_usual_command(const struct clu_needs *of)
{
	const char *program = value_of(of, "httpd"), *variables = value_of(of, "envfiles");

	return (!program || is_among(program, "/usr/sbin/nginx /usr/sbin/apache2 /usr/sbin/httpd")) &&
	       (!variables || !strcmp(variables, "/etc/apache2/envvars")) && !value_of(of, "httpd_options nginx_options options");
}

/* A relative file starts from Apache's root. */
static void need_syntax(struct clu_needs *of, const struct server *s)
{
	const char *file = value_of(of, "config_file configfile"), *root = value_of(of, "server_root");
	const char *name = has_type(of, "apache") ? value_of(of, "name") : NULL;
	const bool is_relative = file ? *file != '/' : root != NULL;

	if (!s->tests || !has_usual_command(of) || (is_relative && !name))
		return;
	if (is_relative && !root)
		root = "/etc/httpd";
	ask(of, sound_syntax, "%s\t" CLU_PREFLIGHT_NONE "\t%s\t%s\t%s%s%s", s->name,
		name ?: CLU_PREFLIGHT_NONE, root ?: CLU_PREFLIGHT_NONE, is_relative ? root : "", is_relative ? "/" : "",
		file ?: (is_relative ? "conf/httpd.conf" : s->files));
}

static void need_server(struct clu_needs *of, const struct server *s)
{
	const char *file = value_of(of, s->file_attrs), *options = value_of(of, s->option_attrs);
	char flags[4] = CLU_PREFLIGHT_NONE, port[32];

	need_package_at_rest(of, s, file);
	need_syntax(of, s);
	if ((file && *file != '/') || (of->has_ipv6 && !of->has_ipv4))
		return;
	if (of->is_ocf || !of->has_ipv4)
		flags[0] = CLU_PORT_AS_WRITTEN;
	if (s->shares || s->adopted || of->is_ocf)
		flags[1] = s->shares || !file || is_among(file, s->files) ? CLU_PORT_ADOPTS_ANY : CLU_PORT_ADOPTS_SAME;
	if (has_type(of, "ocf:pgsql")) {
		snprintf(port, sizeof(port), "-p %.10s", value_of(of, "pgport") ? value_of(of, "pgport") : "5432");
		options = port;
	}
	ask(of, free_ports, "%s\t%s\t%s\t%s", s->name, flags, options ? options : CLU_PREFLIGHT_NONE, file ? file : s->files);
}

static void need_unit(struct clu_needs *of, const char *unit)
{
	const char flags[] = { CLU_PORT_AS_WRITTEN, CLU_PORT_ADOPTS_ANY, CLU_PORT_OF_UNIT, '\0' };
	const char *suffix = strstr(unit, ".service");
	char stem[NAME_MAX_BYTES], version[16], name[NAME_MAX_BYTES];

	ask(of, not_at_boot, "%s", unit);
	snprintf(stem, sizeof(stem), "%.*s", (int)(suffix ? (size_t)(suffix - unit) : strlen(unit)), unit);
	if (sscanf(stem, "postgresql@%15[0-9.]-%200s", version, name) == 2)
		ask(of, free_ports, "postgres\t%c\t" CLU_PREFLIGHT_NONE "\t" DEBIAN_POSTGRES "%s/%s/postgresql.conf",
			CLU_PORT_ADOPTS_SAME, version, name);
	for (const struct server *s = servers; s < servers + sizeof(servers) / sizeof(servers[0]); s++)
		if (is_among(stem, s->units)) {
			ask(of, free_ports, "%s\t%s\t%s\t%s", s->name, flags, stem, s->files);
			need_packaged_syntax(of, s, stem);
		}
}

/* Do these options make the server's program read the package's configuration? */
static bool runs_as_packaged(const struct server *s, const char *options)
{
	char word[NAME_MAX_BYTES];
	bool names_file = false;

	if (!options || !strchr(options, '/'))
		return !s->shares;
	while (*(options += strspn(options, " ")) && next_word(&options, word))
		names_file |= is_among(word, s->files);
	return names_file;
}

/* Of HAProxy: -f adds a file, and -C changes the folder. */
static bool has_one_file(const char *options)
{
	const char *first = strstr(options ?: "", "-f ");

	return first && !strstr(first + 1, "-f ") && !strstr(options, "-C ") && !strstr(options, "-- ");
}

/*
 * The agent "anything" knows only the process that it has started. HAProxy binds a port that is in use, so the package's unit
 * would answer clients beside it, and through each restart.
 */
static void need_program(struct clu_needs *of, const char *path)
{
	const char *program = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
	char unit[NAME_MAX_BYTES];

	for (const struct server *s = servers; s < servers + sizeof(servers) / sizeof(servers[0]); s++) {
		if (!is_among(program, s->units) || !runs_as_packaged(s, value_of(of, "cmdline_options")))
			continue;
		for (const char *units = s->units; next_word(&units, unit);)
			ask(of, not_at_boot, "%s", unit);
		ask(of, (struct clu_need){ .question = CLU_Q_RIVAL_UNIT }, "%s", program);
		ask(of, free_ports, "%s\t%c\t" CLU_PREFLIGHT_NONE "\t%s", s->name, CLU_PORT_AS_WRITTEN, s->files);
		if (s->shares && has_one_file(value_of(of, "cmdline_options")))
			need_packaged_syntax(of, s, CLU_PREFLIGHT_NONE);
	}
}

static const struct clu_need guard_daemon = { CLU_Q_DAEMON, .subject = "dlmd, which holds its guard lock,",
	.origin = CLU_NEED_OF_NODE };

void clu_res_needs(struct clu_needs *of)
{
	const char *folder = value_of(of, of->type->attrs[CLU_RES_MOUNTPOINT]);
	const char *subject = value_of(of, of->type->attrs[CLU_RES_SUBJECT]);
	enum clu_res_kind kind = of->type->kind;

	for (const struct rule *rule = rules; rule < rules + sizeof(rules) / sizeof(rules[0]); rule++)
		if (has_type(of, rule->types))
			apply_rule(of, rule);
	for (const struct server *s = servers; s < servers + sizeof(servers) / sizeof(servers[0]); s++)
		if (has_type(of, s->types))
			need_server(of, s);
	if (folder)
		ask(of, (struct clu_need){ CLU_Q_UNOCCUPIED, .origin = CLU_NEED_OF_NODE }, "%s\t%s", folder,
			value_of(of, "source device") ?: CLU_PREFLIGHT_NONE);
	/* A bind mount of a folder on itself hides nothing. */
	if (folder && strcmp(folder, value_of(of, "source device") ?: "") != 0)
		ask(of, (struct clu_need){ CLU_Q_VACANT, .origin = CLU_NEED_OF_NODE }, "%s", folder);
	if (kind == CLU_RES_SERVICE && clu_res_truth(value_of(of, "guard")) == 1)
		ask(of, guard_daemon, "dlmd");
	if (has_type(of, "ocf:iSCSITarget"))
		need_iscsi_daemon(of);
	if (has_type(of, "ocf:anything") && value_of(of, "binfile"))
		need_program(of, value_of(of, "binfile"));
	if (of->is_ocf && kind == CLU_RES_ADDRESS)
		need_ocf_link(of);
	if (of->is_ocf)
		need_ocf_files(of);
	else if (kind == CLU_RES_ADDRESS)
		need_network(of);
	else if (kind == CLU_RES_GUEST)
		need_guest(of);
	else if (kind == CLU_RES_ROUTER)
		need_router_file(of);
	else if (kind == CLU_RES_UNIT && subject)
		need_unit(of, subject);
	else if (kind == CLU_RES_SCRIPT && subject && !strncmp(subject, CLU_RES_INIT_SCRIPTS, strlen(CLU_RES_INIT_SCRIPTS)))
		need_unit(of, subject + strlen(CLU_RES_INIT_SCRIPTS));
}
