/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The difference of two configurations as text, for a dry run of a reload. */
#include "config.h"

#include "lvs_core_priv.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static void put_change(const struct lvs_change *c, struct clu_buf *ret)
{
	static const char *const verbs[LVS_NCHANGES] = { "add", "change", "add", "change", "drain and remove", "remove" };
	char service[LVS_SVC_TEXT], rip[LVS_ADDR_TEXT];

	clu_buf_printf(ret, "%s ", verbs[c->kind]);
	if (c->dest)
		clu_buf_printf(ret, "server %s (%s) of ", c->dest->name, lvs_addr_port_text(&c->dest->addr, c->dest->port, rip));
	clu_buf_printf(ret, "virtual %s (%s)", c->svc->name, lvs_svc_text(c->svc, service));
	if (c->kind == LVS_ADD_SVC || c->kind == LVS_SET_SVC)
		clu_buf_printf(ret, ": scheduler %s, persistent %u", lvs_sched_names[c->svc->sched], c->svc->persistent_s);
	else if (c->dest && c->kind != LVS_DEL_DEST)
		clu_buf_printf(ret, ": weight %u, %s", c->dest->weight, lvs_method_names[c->dest->method]);
	clu_buf_str(ret, "\n");
}

static unsigned count_floats(const struct lvs_conf *c)
{
	return c->n_virtuals + LVS_MAX_GATEWAYS + c->n_plain;
}

/* Floating address number i: those of the blocks, then nat_router, then floating_address. NULL: none. */
static const struct lvs_float *float_at(const struct lvs_conf *c, unsigned i)
{
	if (i < c->n_virtuals)
		return lvs_virtual_used(&c->virtuals[i]) ? &c->virtuals[i].vip : NULL;
	i -= c->n_virtuals;
	if (i >= LVS_MAX_GATEWAYS)
		return &c->plain[i - LVS_MAX_GATEWAYS];
	return c->nat_routers[i].addr.family != AF_UNSPEC ? &c->nat_routers[i] : NULL;
}

static bool has_float(const struct lvs_conf *c, unsigned below, const struct lvs_float *f)
{
	for (unsigned i = 0; i < below; i++) {
		const struct lvs_float *o = float_at(c, i);

		if (o && !lvs_addr_cmp(&o->addr, &f->addr) && !strcmp(o->dev, f->dev))
			return true;
	}
	return false;
}

bool lvs_conf_floats(const struct lvs_conf *c, const struct lvs_addr *address)
{
	for (unsigned i = 0; i < count_floats(c); i++)
		if (float_at(c, i) && !lvs_addr_cmp(&float_at(c, i)->addr, address))
			return true;
	return false;
}

static void put_floats(const char *verb, const struct lvs_conf *in, const struct lvs_conf *not_in, struct clu_buf *ret)
{
	char text[LVS_ADDR_TEXT];

	for (unsigned i = 0; i < count_floats(in); i++) {
		const struct lvs_float *f = float_at(in, i);

		if (f && !has_float(in, i, f) && !has_float(not_in, count_floats(not_in), f))
			clu_buf_printf(ret, "%s address %s on %s\n", verb, lvs_addr_text(&f->addr, text), f->dev);
	}
}

static bool same_overrides(const struct lvs_overrides *a, const struct lvs_overrides *b)
{
	if (!a || !b)
		return a == b;
	return lvs_check_equal(&a->check, &b->check) && a->has_kind == b->has_kind && a->rise == b->rise && a->fall == b->fall &&
	       !strcmp(a->up_cmd, b->up_cmd) && !strcmp(a->down_cmd, b->down_cmd);
}

static void put_server_options(const struct lvs_virtual *a, const struct lvs_virtual *b, struct clu_buf *ret)
{
	for (const struct lvs_server *s = b->servers; s < b->servers + b->n_servers; s++) {
		for (const struct lvs_server *o = a->servers; s->active && o < a->servers + a->n_servers; o++) {
			if (!o->active || lvs_addr_cmp(&o->addr, &s->addr) || o->port != s->port)
				continue;
			if (o->backup != s->backup || o->max_connections != s->max_connections ||
				o->check_port != s->check_port || !same_overrides(o->own, s->own))
				clu_buf_printf(ret, "change the settings of server %s of virtual %s\n", s->name, b->name);
		}
	}
}

static void put_options(const struct lvs_virtual *a, const struct lvs_virtual *b, struct clu_buf *ret)
{
	put_server_options(a, b, ret);
	if (strcmp(a->up_cmd, b->up_cmd) || strcmp(a->down_cmd, b->down_cmd))
		clu_buf_printf(ret, "change up_cmd or down_cmd of virtual %s\n", b->name);
	if (!lvs_check_equal(&a->check, &b->check) || a->check.reentry_s != b->check.reentry_s || a->rise != b->rise ||
		a->fall != b->fall || a->check_port != b->check_port || a->check_vip != b->check_vip ||
		a->quiesce != b->quiesce ||
		strcmp(a->load_monitor, b->load_monitor))
		clu_buf_printf(ret, "change the checks of virtual %s\n", b->name);
	if (memcmp(&a->mark_ports, &b->mark_ports, sizeof(a->mark_ports)))
		clu_buf_printf(ret, "change mark_ports of virtual %s\n", b->name);
}

static bool same_tracks(const struct clu_track_spec *a, const struct clu_track_spec *b, unsigned n)
{
	for (; n; n--, a++, b++) {
		if (strcmp(a->name, b->name) || strcmp(a->program, b->program) || strcmp(a->link, b->link) ||
			a->interval_s != b->interval_s || a->timeout_s != b->timeout_s || a->fall != b->fall ||
			a->rise != b->rise || a->required != b->required)
			return false;
	}
	return true;
}

int lvs_conf_difference(const struct lvs_conf *from, const struct lvs_conf *to, struct clu_buf *ret)
{
	struct lvs_table a = { NULL, 0 }, b = { NULL, 0 };
	struct lvs_change *list = NULL;
	int n = lvs_conf_table(from, &a) < 0 || lvs_conf_table(to, &b) < 0 ? -ENOMEM : lvs_table_diff(&a, &b, &list);

	put_floats("add", to, from, ret);
	for (int i = 0; i < n; i++)
		put_change(&list[i], ret);
	put_floats("remove", from, to, ret);
	for (unsigned i = 0; i < to->n_virtuals; i++) {
		for (unsigned k = 0; k < from->n_virtuals; k++) {
			const struct lvs_virtual *o = &from->virtuals[k], *v = &to->virtuals[i];

			if (o->active && v->active && o->port == v->port && o->udp == v->udp && lvs_core_same_service(o, v))
				put_options(o, v, ret);
		}
	}
	if (from->tcp_timeout_s != to->tcp_timeout_s || from->tcpfin_timeout_s != to->tcpfin_timeout_s ||
		from->udp_timeout_s != to->udp_timeout_s || from->drain_timeout_s != to->drain_timeout_s)
		clu_buf_str(ret, "change time-outs\n");
	if (from->syncdaemon != to->syncdaemon || from->syncd_id != to->syncd_id || strcmp(from->syncd_iface, to->syncd_iface))
		clu_buf_str(ret, "change connection sync\n");
	if (strcmp(from->key_file, to->key_file))
		clu_buf_str(ret, "change heartbeat_key\n");
	if (from->set_marks != to->set_marks)
		clu_buf_str(ret, "change set_marks\n");
	if (from->keep_sessions != to->keep_sessions)
		clu_buf_str(ret, "change keep_sessions\n");
	if (!same_tracks(&from->fitness, &to->fitness, 1))
		clu_buf_str(ret, "change fitness_program\n");
	if (from->n_tracks != to->n_tracks || !same_tracks(from->tracks, to->tracks, to->n_tracks))
		clu_buf_str(ret, "change track blocks\n");
	free(list);
	lvs_table_done(&a);
	lvs_table_done(&b);
	return n < 0 ? n : ret->error;
}
