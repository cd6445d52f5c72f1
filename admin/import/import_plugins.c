/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The fence plug-ins of cluster-glue, as agents of the package fence-agents. */
#include "config.h"

#include "import_model.h"

static const struct plugin {
	const char *name, *agent;
	const char *params; /* OLD=NEW */
} plugins[] = {
	{ "external/ipmi", "fence_ipmilan", "ipaddr=ip userid=username passwd=password priv=privlvl" },
	{ "ipmilan", "fence_ipmilan", "ipaddr=ip port=ipport login=username password=password auth=auth" },
	{ "external/riloe", "fence_ilo", "ilo_hostname=ip ilo_user=username ilo_password=password" },
	{ "external/drac5", "fence_drac5", "ipaddr=ip userid=username" },
	{ "apcmastersnmp", "fence_apc_snmp", "ipaddr=ip port=ipport community=community" },
	{ "external/rackpdu", "fence_apc_snmp", "pduip=ip community=community" },
	{ "apcmaster", "fence_apc", "ipaddr=ip login=username password=password" },
	{ "wti_nps", "fence_wti", "ipaddr=ip password=password" },
	{ "external/libvirt", "fence_virsh", "" },
};

/* fence_virsh logs in with ssh, so only a URI like qemu+ssh://root@host/system fits. */
static bool convert_libvirt(const struct import_list *old, struct import_list *params)
{
	const struct import_setting uri = import_get(old, "hypervisor_uri");
	const char *authority, *at;

	if (!uri.value || !task_matches(uri.value, "^[a-z]+\\+ssh://([^/@:]+@)?[^/@:]+/"))
		return false;
	authority = task_before(strstr(uri.value, "//") + 2, "/");
	at = strchr(authority, '@');
	import_put(params, "ip", at ? at + 1 : authority, uri.xml);
	import_put(params, "username", at ? task_before(authority, "@") : "root", uri.xml);
	import_put(params, "identity_file", "/root/.ssh/id_rsa", uri.xml);
	return true;
}

static bool convert_particular(const char *name, const struct import_list *old, struct import_list *params)
{
	if (!strcmp(name, "external/ipmi")) {
		const struct import_setting interface = import_get(old, "interface");

		import_put(params, "lanplus", import_among(interface.value, "lanplus") ? "1" : NULL, interface.xml);
		/* With "file" or "env", passwd is no password. */
		return import_among(import_get(old, "passwd_method").value ?: "param", "param");
	}
	return strcmp(name, "external/libvirt") || convert_libvirt(old, params);
}

bool import_convert_plugin(struct import_rsc *p, const char **ret_agent)
{
	const struct import_setting one = import_get(&p->params, "hostname"), list = import_get(&p->params, "hostlist");
	const struct import_setting hosts = one.value ? one : list;
	const struct plugin *plugin = plugins;
	struct import_list params = { 0 };

	while (plugin < plugins + IMPORT_COUNT(plugins) && strcmp(plugin->name, p->info.agent))
		plugin++;
	if (plugin == plugins + IMPORT_COUNT(plugins) || !convert_particular(plugin->name, &p->params, &params))
		return false;
	FOR_EACH(pair, task_split(plugin->params, " ")) {
		const struct import_setting s = import_get(&p->params, task_before(json_string_value(pair), "="));

		import_put(&params, strchr(json_string_value(pair), '=') + 1, s.value, s.xml);
	}
	IMPORT_EACH(struct import_setting, s, p->params)
		if (task_begins(s->name, "pcmk_"))
			import_push(&params, s);
	if (hosts.value && strchr(hosts.value, ':'))
		import_put(&params, "pcmk_host_map", task_join(task_split(hosts.value, " ,"), ";"), hosts.xml);
	else if (hosts.value && strcmp(hosts.value, "AUTO"))
		import_put(&params, "pcmk_host_list", hosts.value, hosts.xml);
	p->params = params;
	*ret_agent = plugin->agent;
	import_differs(
		p->xml, "fence-plugin", "%s replaces the plug-in of cluster-glue. Test it with \"fence_check\".", plugin->agent);
	return true;
}
