/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A wrong alarm costs more than a missed one. So nothing is required that an earlier resource may provide. */
#include "rg_require.h"
#include "rg_identity.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DISTRIBUTION_AGENTS "/usr/lib/ocf/"
#define VOLUME_TYPES "lvm drbd mdraid iscsi"
#define POSTGRES "postgresql postgres-8"
#define TOMCAT "tomcat tomcat-5 tomcat-6"
#define ORACLE "oracledb orainstance oralistener"

/* For Hawser's agents and those of the catalogue. A site's agent may read the same attributes otherwise. */
static const struct rule {
	const char *types;
	enum rg_question question;
	const char *attr; /* NULL: none */
	const char *otherwise; /* alternatives, between tabs, where the attribute is not set; NULL: nothing is required then */
	const char *package;
	bool falls_back; /* the agent also tries `otherwise` if what the attribute names is missing */
} rules[] = {
	{ "script", RG_Q_PROGRAM, .attr = "file" },
	{ "systemd", RG_Q_UNIT, .attr = "unit" },
	{ "fs clusterfs gnbd_export", RG_Q_DEVICE, .attr = "device" },
	{ "fs clusterfs", RG_Q_FSTYPE, .attr = "fstype" },
	{ "netfs", RG_Q_FSTYPE, .attr = "fstype", .otherwise = "nfs" },
	{ "bind-mount", RG_Q_FILE, .attr = "source" },
	{ "fs clusterfs netfs bind-mount", RG_Q_VACANT, .attr = "mountpoint" },
	{ "lvm", RG_Q_PROGRAM, .otherwise = "lvm", .package = "lvm2" },
	{ "lvm", RG_Q_VOLUME_GROUP, .attr = "vg_name" },
	{ "drbd", RG_Q_PROGRAM, .otherwise = "drbdadm", .package = "drbd-utils" },
	{ "drbd", RG_Q_DRBD, .attr = "resource" },
	{ "mdraid", RG_Q_PROGRAM, .otherwise = "mdadm", .package = "mdadm" },
	{ "mdraid", RG_Q_FILE, .attr = "mdadm_conf" },
	{ "iscsi", RG_Q_PROGRAM, .otherwise = "iscsiadm", .package = "open-iscsi" },
	{ "nfsexport nfsclient nfsserver", RG_Q_PROGRAM, .otherwise = "exportfs", .package = "nfs-kernel-server" },
	{ "vm", RG_Q_PROGRAM, .otherwise = "virsh", .package = "libvirt-clients" },
	{ "lvs", RG_Q_PROGRAM, .otherwise = "lvsd" },
	{ "apache", RG_Q_PROGRAM, "httpd", "/usr/sbin/apache2\t/usr/sbin/httpd\t/usr/sbin/httpd2\t/opt/IBMHTTPServer/bin/httpd",
		"apache2", true },
	{ "nginx", RG_Q_PROGRAM, .attr = "httpd", .package = "nginx" },
	{ "apache nginx samba mysql mariadb named openldap " POSTGRES, RG_Q_FILE, .attr = "config_file" },
	{ "mysql mariadb", RG_Q_PROGRAM, .otherwise = "mariadbd\tmysqld", .package = "mariadb-server" },
	{ POSTGRES, RG_Q_PROGRAM, .otherwise = "/usr/lib/postgresql/*/bin/postgres\t/usr/pgsql-*/bin/postgres\t/usr/bin/postgres",
		.package = "postgresql" },
	{ POSTGRES, RG_Q_USER, .attr = "postmaster_user", .otherwise = "postgres" },
	{ "named", RG_Q_PROGRAM, .otherwise = "named", .package = "bind9" },
	{ "openldap", RG_Q_PROGRAM, .otherwise = "slapd", .package = "slapd" },
	{ "samba smb", RG_Q_PROGRAM, .otherwise = "smbd", .package = "samba" },
	{ TOMCAT, RG_Q_FILE, "config_file", "/usr/share/tomcat*/bin/catalina.sh\t/etc/tomcat*/tomcat*.conf\t/etc/default/tomcat*",
		"tomcat10", true },
	{ TOMCAT, RG_Q_FILE, .attr = "catalina_base" },
	{ TOMCAT, RG_Q_USER, .attr = "tomcat_user" },
	{ ORACLE, RG_Q_USER, .attr = "user" },
	{ ORACLE, RG_Q_FILE, .attr = "home" },
	{ "systemd", RG_Q_IDLE_UNIT, .attr = "unit" },
	{ "systemd", RG_Q_BOOT_UNIT, .attr = "unit" },
	{ "nginx", RG_Q_PORTS, .attr = "config_file", .otherwise = "/etc/nginx/nginx.conf" },
	{ "apache", RG_Q_PORTS, .attr = "config_file", .otherwise = "/etc/httpd/conf/httpd.conf\t/etc/apache2/apache2.conf" },
};

/* One resource, and what starts before it. */
struct walk {
	struct rg_requirements *all;
	const char *svc;
	const struct rg_inst *inst;
	bool after_volumes, after_anything;
	bool after_services, may_run, has_ipv6;
};

static bool is_among(const char *word, const char *list)
{
	size_t len = strlen(word);

	for (const char *p = list; len && (p = strstr(p, word)); p++)
		if ((p == list || p[-1] == ' ') && (!p[len] || p[len] == ' '))
			return true;
	return false;
}

/* NULL also for a value that does not fit into a line of the program. */
static const char *value_of(const struct rg_inst *i, const char *attr)
{
	const char *value = attr ? rg_inst_value(i, attr) : NULL;

	return value && *value && !strpbrk(value, "\t\n") ? value : NULL;
}

static bool is_ocf_element(const struct rg_inst *i)
{
	return !strncmp(i->key, RG_OCF_ELEMENT ":", strlen(RG_OCF_ELEMENT ":"));
}

static bool has_known_agent(const struct rg_inst *i, const char *libexec)
{
	const char *path = i->meta->path;

	return path && !is_ocf_element(i) &&
	       (!strncmp(path, libexec, strlen(libexec)) || !strncmp(path, DISTRIBUTION_AGENTS, strlen(DISTRIBUTION_AGENTS)));
}

static bool may_do_anything(const struct rg_inst *i, const char *libexec)
{
	return !has_known_agent(i, libexec) || is_among(i->meta->type, "script systemd");
}

static const char *noun_of(enum rg_question question)
{
	static const char *const nouns[] = {
		[RG_Q_PROGRAM] = "program",
		[RG_Q_FILE] = "file",
		[RG_Q_SAME_FILE] = "file",
		[RG_Q_ROUTER_FILE] = "file",
		[RG_Q_KEY] = "cluster key",
		[RG_Q_DEVICE] = "device",
		[RG_Q_VACANT] = "mount point",
		[RG_Q_FSTYPE] = "file system type",
		[RG_Q_VOLUME_GROUP] = "volume group",
		[RG_Q_DRBD] = "DRBD resource",
		[RG_Q_ADDRESS] = "network of",
		[RG_Q_USER] = "user",
		[RG_Q_UNIT] = "unit",
		[RG_Q_IDLE_UNIT] = "unit",
		[RG_Q_BOOT_UNIT] = "unit",
		[RG_Q_BOOT_MOUNT] = "file system on",
		[RG_Q_PORTS] = "configuration",
		[RG_Q_IDLE_DEVICE] = "file system on",
		[RG_Q_IDLE_ADDRESS] = "address",
	};

	return nouns[question];
}

/* arguments: the first one names it for people. NULL when out of memory. */
static struct rg_requirement *add(const struct walk *w, enum rg_question question, const char *arguments)
{
	struct rg_requirements *r = w->all;
	struct rg_requirement *q;

	if (r->n == r->room) {
		q = realloc(r->list, (r->room * 2 + 16) * sizeof(*q));
		if (!q) {
			r->error = -ENOMEM;
			return NULL;
		}
		r->list = q;
		r->room = r->room * 2 + 16;
	}
	q = &r->list[r->n++];
	*q = (struct rg_requirement){ .question = question, .uncertain = w->after_anything || w->after_services };
	snprintf(q->svc, sizeof(q->svc), "%s", w->svc);
	snprintf(q->resource, sizeof(q->resource), "%s", w->inst ? w->inst->key : "");
	snprintf(q->subject, sizeof(q->subject), "the %s %.*s", noun_of(question), (int)strcspn(arguments, "\t"), arguments);
	clu_buf_printf(&q->line, "%c\t%s\n", question, arguments);
	if (q->line.error)
		r->error = q->line.error;
	return q;
}

static void apply_rule(const struct walk *w, const struct rule *rule)
{
	const char *value = value_of(w->inst, rule->attr);
	bool is_path = rule->question == RG_Q_FILE || rule->question == RG_Q_PROGRAM;
	struct clu_buf arguments = CLU_BUF_INIT;
	struct rg_requirement *q;

	if (value ? is_path && *value != '/' : !rule->otherwise)
		return;
	if ((rule->question == RG_Q_DEVICE || rule->question == RG_Q_VOLUME_GROUP) && w->after_volumes)
		return;
	if (rule->question == RG_Q_PORTS && (w->has_ipv6 || (value ? *value != '/' : value_of(w->inst, "server_root") != NULL)))
		return;
	clu_buf_str(&arguments, value ? value : rule->otherwise);
	if (value && rule->falls_back)
		clu_buf_printf(&arguments, "\t%s", rule->otherwise);
	q = add(w, rule->question, clu_buf_text(&arguments));
	if (q) {
		q->package = rule->package;
		/* No resource installs a package or a user, frees a port, or moves a server's data. */
		q->uncertain &= !(rule->package && !value) && rule->question != RG_Q_USER && rule->question != RG_Q_PORTS &&
				rule->question != RG_Q_VACANT;
	}
	clu_buf_free(&arguments);
}

static void require_network(const struct walk *w)
{
	static const char *const attrs[] = { "address", "family", "prefer_interface", "monitor_link" };
	const char *address = value_of(w->inst, "address"), *device = value_of(w->inst, "prefer_interface");
	struct clu_buf arguments = CLU_BUF_INIT;
	struct rg_requirement *q;

	if (!address)
		return;
	for (unsigned i = 0; i < sizeof(attrs) / sizeof(attrs[0]); i++)
		if (value_of(w->inst, attrs[i]))
			clu_buf_printf(&arguments, "%s%s=%s", i ? "\t" : "", attrs[i], value_of(w->inst, attrs[i]));
	q = w->after_anything ? NULL : add(w, RG_Q_ADDRESS, clu_buf_text(&arguments));
	if (q)
		snprintf(q->subject, sizeof(q->subject), "the network of %.60s%s%.20s", address, device ? " on " : "",
			device ? device : "");
	clu_buf_free(&arguments);
}

/* The agent takes the file that it is given, else the definition that libvirt has. */
static void require_guest(const struct walk *w)
{
	const char *name = value_of(w->inst, "name"), *file = value_of(w->inst, "xmlfile"), *folders = value_of(w->inst, "path");
	const char *hypervisor = value_of(w->inst, "hypervisor"), *uri = value_of(w->inst, "hypervisor_uri");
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
	clu_buf_printf(&paths, "/etc/libvirt/qemu/%s.xml\t/etc/libvirt/libxl/%s.xml", name, name);
	/* A migration brings the definition along. */
	if (add(w, RG_Q_FILE, clu_buf_text(&paths)))
		w->all->list[w->all->n - 1].uncertain = true;
	clu_buf_free(&paths);
}

static void require_router_file(const struct walk *w)
{
	const char *file = value_of(w->inst, "file"), *config = rg_inst_value(w->inst, "config");
	const char *director = value_of(w->inst, "director");
	struct clu_buf arguments = CLU_BUF_INIT;

	if (config && *config)
		return;
	clu_buf_str(&arguments, file ? file : "/etc/sysconfig/ha/lvs.cf");
	add(w, RG_Q_SAME_FILE, clu_buf_text(&arguments));
	clu_buf_printf(&arguments, "\t%s", director ? director : "auto");
	add(w, RG_Q_ROUTER_FILE, clu_buf_text(&arguments));
	clu_buf_free(&arguments);
}

/* By the names that the agents of resource-agents share. Readers may not see the values, so the text names the attribute. */
static void require_ocf_files(const struct walk *w)
{
	static const char *const attrs[] = { "binary", "binfile", "config", "configfile", "conffile", "config_file" };

	for (unsigned i = 0; i < sizeof(attrs) / sizeof(attrs[0]); i++) {
		const char *path = value_of(w->inst, attrs[i]);
		struct rg_requirement *q = path && *path == '/' && !strchr(path, ' ') ? add(w, RG_Q_FILE, path) : NULL;

		if (q)
			snprintf(q->subject, sizeof(q->subject), "the file that %s= names", attrs[i]);
	}
}

/* Debian's unit has RequiresMountsFor=, which mounts a disk of /etc/fstab in spite of noauto. */
static void require_postgres_disabled(const struct walk *w)
{
	struct rg_inst *root = (struct rg_inst *)w->inst;

	while (root->parent)
		root = root->parent;
	for (struct rg_inst *i = root; i; i = rg_inst_walk(root, i)) {
		struct clu_buf arguments = CLU_BUF_INIT;

		if (!i->device || !i->exclusive || strpbrk(i->device, "\t\n"))
			continue;
		clu_buf_printf(&arguments, "postgresql\t%s", i->device);
		add(w, RG_Q_BOOT_UNIT, clu_buf_text(&arguments));
		clu_buf_free(&arguments);
	}
}

static void require_resource(const struct walk *w, const char *libexec)
{
	const struct rg_meta *m = w->inst->meta;
	struct rg_requirement *q = m->path ? add(w, RG_Q_PROGRAM, m->path) : NULL;

	if (q)
		snprintf(q->subject, sizeof(q->subject), "the agent %s", m->path);
	if (is_ocf_element(w->inst))
		require_ocf_files(w);
	if (!has_known_agent(w->inst, libexec))
		return;
	for (const struct rule *rule = rules; rule < rules + sizeof(rules) / sizeof(rules[0]); rule++)
		if (is_among(m->type, rule->types))
			apply_rule(w, rule);
	if (!strcmp(m->type, "ip"))
		require_network(w);
	else if (!strcmp(m->type, "vm"))
		require_guest(w);
	else if (!strcmp(m->type, "lvs"))
		require_router_file(w);
	else if (is_among(m->type, POSTGRES))
		require_postgres_disabled(w);
}

void rg_require_storage(struct rg_requirements *r, struct rg_inst *root, const char *libexec)
{
	for (struct rg_inst *i = root; i; i = rg_inst_walk(root, i)) {
		const char *folder = value_of(i, is_ocf_element(i) ? "directory" : "mountpoint");

		if (folder)
			clu_buf_printf(&r->mountpoints, "%c\t%s\n", RG_Q_MOUNTPOINT, folder);
		r->has_volumes |= is_among(i->meta->type, VOLUME_TYPES) || may_do_anything(i, libexec);
	}
	if (r->mountpoints.error)
		r->error = r->mountpoints.error;
}

void rg_require_tree(struct rg_requirements *r, const struct rg_policy *p, struct rg_inst *root, const char *libexec)
{
	struct walk w = { .all = r, .svc = p->name, .after_volumes = r->has_volumes && (p->depend.first || p->with.first) };
	struct rg_plan order = { 0 };

	w.after_services = (p->depend.first || p->with.first) && (r->has_volumes || p->role);
	for (struct rg_inst *i = root; i; i = rg_inst_walk(root, i))
		w.has_ipv6 |= i->address && strchr(i->address, ':');
	rg_plan_order(&order, root);
	for (unsigned i = 0; i < order.n; i++) {
		w.inst = order.steps[i].inst;
		require_resource(&w, libexec);
		w.after_anything |= may_do_anything(w.inst, libexec);
		w.after_volumes |= w.after_anything || is_among(w.inst->meta->type, VOLUME_TYPES);
	}
	if (order.error)
		r->error = order.error;
	rg_plan_free(&order);
}

/* A node that is not attached to the shared disk may have its own /dev/sdb, vg0/data or LABEL=data. 36 begins a WWID. */
static bool is_local_name(const char *device)
{
	if (strstr(device, "uuid") || strstr(device, "UUID=") || strstr(device, "/mapper/36"))
		return false;
	if (strstr(device, "/by-id/"))
		return strstr(device, "-name-");
	return *device != '/' || !strncmp(device, "/dev/", strlen("/dev/"));
}

static bool require_idle(void *ctx, const struct rg_resource *r)
{
	const struct walk *w = ctx;
	const char *device = clu_res_device(&r->res), *value = device ? device : clu_res_address(&r->res);
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);
	struct clu_buf argument = CLU_BUF_INIT;
	struct rg_requirement *q;

	if (!value || strpbrk(value, "\t\n") || !clu_res_is_exclusive(&r->res) || r->sharing == RG_SHARED ||
		clu_res_is_read_only(&r->res) || (device && !w->may_run && is_local_name(device)))
		return false;
	clu_buf_printf(&argument, "%s%s", device ? "" : "address=", value);
	if (folder && !strpbrk(folder, "\t\n"))
		clu_buf_printf(&argument, "\t%s", folder);
	q = add(w, device ? RG_Q_IDLE_DEVICE : RG_Q_IDLE_ADDRESS, clu_buf_text(&argument));
	if (q) {
		snprintf(q->subject, sizeof(q->subject), "the %s %.120s", noun_of(q->question), value);
		q->res_id = strdup(r->identity);
	}
	if (!q || !q->res_id || argument.error)
		w->all->error = -ENOMEM;
	if (device)
		add(w, RG_Q_BOOT_MOUNT, device);
	clu_buf_free(&argument);
	return false;
}

/* From the document: a node's trees lack what is below a missing agent, and follow an update only between operations. */
void rg_require_idle(struct rg_requirements *r, const struct rg_policy *p, bool may_run)
{
	if (!p->node)
		(void)rg_each_resource(p, require_idle, &(struct walk){ .all = r, .svc = p->name, .may_run = may_run });
}

void rg_require_key(struct rg_requirements *r, const char *path)
{
	if (!strpbrk(path, "\t\n"))
		add(&(struct walk){ .all = r, .svc = "" }, RG_Q_KEY, path);
}

void rg_requirements_free(struct rg_requirements *r)
{
	for (unsigned i = 0; i < r->n; i++) {
		clu_buf_free(&r->list[i].line);
		free(r->list[i].res_id);
	}
	free(r->list);
	clu_buf_free(&r->mountpoints);
	*r = (struct rg_requirements){ 0 };
}

static const char *remedy_of_missing(enum rg_question question)
{
	static const char *const remedies[] = {
		[RG_Q_PROGRAM] = "install it, or copy it from another node",
		[RG_Q_FILE] = "copy it from another node",
		[RG_Q_SAME_FILE] = "copy it from another node",
		[RG_Q_KEY] = "copy it from another node with scp -p",
		[RG_Q_DEVICE] = "attach the disk, and check its paths",
		[RG_Q_VACANT] = "make the folder",
		[RG_Q_FSTYPE] = "install its driver, or its mount program",
		[RG_Q_VOLUME_GROUP] = "attach its disks, and check their paths",
		[RG_Q_DRBD] = "copy its file in /etc/drbd.d from another node",
		[RG_Q_ADDRESS] = "give an interface an address in that network",
		[RG_Q_USER] = "create the user, with the uid that it has on the other nodes",
		[RG_Q_UNIT] = "install its package, or copy the unit from another node",
	};

	return remedies[question];
}

bool rg_requirement_fault(const struct rg_requirement *q, struct clu_buf *why, struct clu_buf *remedy)
{
	static const struct {
		enum rg_answer answer;
		const char *text, *remedy;
	} faults[] = {
		{ RG_A_MISSING, "is missing", NULL },
		{ RG_A_NOT_EXECUTABLE, "is not executable", "make it executable with chmod +x" },
		{ RG_A_NO_INTERPRETER, "lacks its interpreter", "install the program that its first line names" },
		{ RG_A_MASKED, "is masked", "unmask the unit" },
		{ RG_A_ROUTER_REFUSES, "is refused by lvsd", "correct it; lvsd --test-start -c FILE names the line" },
		{ RG_A_LINK_DOWN, "has its interface down", "bring the interface up" },
		{ RG_A_NO_CARRIER, "has no link", "check the cable and the switch" },
		{ RG_A_IN_USE, "holds the data of a running process",
			"stop that process, and keep it from starting by itself; lsof +D FOLDER names it" },
		{ RG_A_OWN_ADDRESS, "has this address as the node's own", "give the service another address" },
		{ RG_A_ACTIVE, "is active outside of the cluster's control",
			"stop, unmount or remove it by hand, and keep it from starting by itself" },
		{ RG_A_HANGS, "could not be read in time", "look for a hanging mount or disk in the kernel's log" },
	};

	if (q->answer == RG_A_PORT_TAKEN) {
		clu_buf_printf(why, "%s: another program listens on port %u of all addresses", q->resource, q->digest);
		clu_buf_printf(remedy, "stop and disable that program, or bind it to one address; ss -ltnp sport = %u names it",
			q->digest);
		return true;
	}
	if (q->answer == RG_A_AT_BOOT) {
		clu_buf_printf(why, "%s is %s at each boot", q->subject, q->question == RG_Q_BOOT_UNIT ? "started" : "mounted");
		if (q->question == RG_Q_BOOT_UNIT)
			clu_buf_printf(remedy, "systemctl disable%s", strrchr(q->subject, ' '));
		else
			clu_buf_str(remedy, "remove it from /etc/fstab, or disable its mount unit");
		return true;
	}
	for (unsigned i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
		if (faults[i].answer != q->answer)
			continue;
		clu_buf_printf(why, "%s%s%s %s", q->resource, *q->resource ? ": " : "", q->subject, faults[i].text);
		if (!faults[i].remedy && q->package)
			clu_buf_printf(remedy, "install the package %s", q->package);
		else
			clu_buf_str(remedy, faults[i].remedy ? faults[i].remedy : remedy_of_missing(q->question));
		return true;
	}
	return false;
}
