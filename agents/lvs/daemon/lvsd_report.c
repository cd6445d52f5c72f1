/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a running lvsd says about itself. */
#include "config.h"

#include "lvsd_report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_table.h"

static void add_counts(json_t *o, const struct lvsd_facts *f, const struct lvs_svc *svc, const struct lvs_dest *dest)
{
	const struct lvs_dest *d = lvs_svc_find(lvs_table_find(f->kernel, svc), dest);

	if (!d)
		return;
	json_object_set_new(o, "connections", json_integer((json_int_t)d->counts.connections));
	json_object_set_new(o, "open", json_integer(d->counts.open));
	json_object_set_new(o, "closing", json_integer(d->counts.closing));
	if (d->counts.packets) {
		json_object_set_new(o, "packets", json_integer((json_int_t)d->counts.packets));
		json_object_set_new(o, "bytes", json_integer((json_int_t)d->counts.bytes));
	}
}

static json_t *leavers_json(const struct lvsd_facts *f)
{
	const struct lvs_leaver *all;
	unsigned n = lvs_core_leavers(f->core, &all);
	char service[LVS_SVC_TEXT], address[LVS_ADDR_TEXT];
	json_t *list = json_array();

	for (unsigned i = 0; i < n; i++) {
		const struct lvs_leaver *l = &all[i];
		json_t *o = json_pack("{s:o, s:s, s:o, s:s, s:s, s:i}", "virtual", clu_json_text(l->svc.name), "service",
			lvs_svc_text(&l->svc, service), "name", clu_json_text(l->dest.name), "address",
			lvs_addr_port_text(&l->dest.addr, l->dest.port, address), "state", l->holding ? "holding" : "draining",
			"weight_now", l->holding ? (int)l->dest.weight : 0);

		add_counts(o, f, &l->svc, &l->dest);
		json_array_append_new(list, o);
	}
	return list;
}

static json_t *check_json(const struct lvs_real_info *info)
{
	return json_pack("{s:b, s:o, s:I}", "ok", (int)info->last_ok, "why", clu_json_text(info->last_why), "at_ms",
		(json_int_t)info->last_wall_ms);
}

static json_t *server_json(const struct lvsd_facts *f, unsigned vi, unsigned si)
{
	const struct lvs_core *core = f->core;
	const struct lvs_server *s = &lvs_core_conf(core)->virtuals[vi].servers[si];
	struct lvs_real_info info;
	char text[LVS_ADDR_TEXT], host[LVS_HOST_MAX + 8];
	json_t *o;

	if (!lvs_core_real(core, vi, si, &info))
		return NULL;
	snprintf(host, sizeof(host), "%s:%u", s->host, s->port);
	o = json_pack("{s:s, s:s, s:s, s:b, s:i, s:i, s:I}", "name", s->name, "address",
		s->addr.family == AF_UNSPEC ? host : lvs_addr_port_text(&s->addr, s->port, text), "state", info.state_name,
		"in_table", (int)info.in_table,
		"weight", (int)s->weight, "weight_now", (int)info.weight_now, "since_ms", (json_int_t)info.since_wall_ms);
	json_object_set_new(o, "mode", json_string(lvs_mode_names[info.mode]));
	if (info.set_weight >= 0)
		json_object_set_new(o, "weight_set", json_integer(info.set_weight));
	if (s->backup)
		json_object_set_new(o, "backup", json_true());
	if (info.full)
		json_object_set_new(o, "full", json_true());
	add_counts(o, f, &info.svc, &info.dest);
	if (info.checked)
		json_object_set_new(o, "last_check", check_json(&info));
	return o;
}

static json_t *virtual_json(const struct lvsd_facts *f, unsigned vi)
{
	const struct lvs_virtual *v = &lvs_core_conf(f->core)->virtuals[vi];
	struct lvs_svc key = { .addr = v->vip.addr, .port = v->port, .udp = v->udp, .fwmark = v->fwmark };
	json_t *servers = json_array(), *o;
	char text[LVS_SVC_TEXT], host[LVS_HOST_MAX + 16];

	for (unsigned k = 0; k < v->n_servers; k++) {
		o = server_json(f, vi, k);
		if (o)
			json_array_append_new(servers, o);
	}
	snprintf(host, sizeof(host), "%s:%u/%s", v->vip.host, v->port, v->udp ? "udp" : "tcp");
	o = json_pack("{s:s, s:s, s:s, s:i, s:o}", "name", v->name, "service", lvs_virtual_used(v) || v->fwmark ? lvs_svc_text(&key, text) : host, "scheduler", lvs_sched_names[v->sched], "persistent", (int)v->persistent_s,
		"servers", servers);
	if (!lvs_virtual_used(v))
		json_object_set_new(o, "not_served", json_sprintf("%s: %s", v->vip.host, v->vip.no_addr));
	return o;
}

static json_t *sync_json(const struct lvsd_facts *f, const struct lvs_conf *conf)
{
	return json_pack("{s:o, s:b, s:o, s:I}", "device", clu_json_text(conf->syncd_iface), "ok", !*f->sync_fault, "why",
		clu_json_text(f->sync_fault), "standby_at_ms", (json_int_t)f->standby_wall_ms);
}

json_t *lvsd_report(const struct lvsd_facts *f)
{
	const struct lvs_conf *conf = lvs_core_conf(f->core);
	json_t *virtuals = json_array(), *root;

	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		if (conf->virtuals[i].active)
			json_array_append_new(virtuals, virtual_json(f, i));
	}
	root = json_pack("{s:s, s:s, s:i, s:s, s:s, s:s, s:s, s:I, s:I, s:o, s:o}", "name", f->opts->name, "state",
		f->table_ok ? "running" : "table not applied",
		"pid", (int)getpid(), "director", f->director->ops->name, "director_about", f->director->ops->about,
		"network", lvs_method_names[conf->method], "file", f->opts->conf_file, "serial_no",
		(json_int_t)conf->serial_no, "now_ms", (json_int_t)f->wall_ms, "addresses", lvsd_addrs_json(f->addrs, false),
		"virtuals", virtuals);
	json_object_set_new(root, "removed", leavers_json(f));
	if (conf->syncdaemon)
		json_object_set_new(root, "sync", sync_json(f, conf));
	if (f->reload_error)
		json_object_set_new(root, "reload_error", clu_json_text(f->reload_error));
	return root;
}
