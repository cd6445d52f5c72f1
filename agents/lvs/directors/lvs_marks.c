/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_marks.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_nft_table.h"

#define FTP_CONTROL 21
#define FTP_DATA 20

struct lvs_marks {
	struct lvs_nft_table table; /* opened when it is first needed */
	struct clu_buf loaded; /* the commands that filled it */
};

struct lvs_marks *lvs_marks_new(const char *instance)
{
	struct lvs_marks *m = calloc(1, sizeof(*m));

	if (!m)
		return NULL;
	m->table.changes = -1;
	snprintf(m->table.name, sizeof(m->table.name), "hawser-marks-%s", instance);
	for (char *p = m->table.name; *p; p++)
		*p = isalnum((unsigned char)*p) || strchr("._-", *p) ? *p : '_';
	return m;
}

struct lvs_marks *lvs_marks_free(struct lvs_marks *m)
{
	if (m) {
		lvs_nft_table_close(&m->table);
		clu_buf_free(&m->loaded);
		free(m);
	}
	return NULL;
}

/* Where another block has the same address and port, the administrator's own rules choose between them. */
static bool marks_its_port(const struct lvs_conf *conf, const struct lvs_virtual *v)
{
	for (const struct lvs_virtual *o = conf->virtuals; o < conf->virtuals + conf->n_virtuals; o++) {
		if (o->active && o->fwmark != v->fwmark && o->port == v->port && o->udp == v->udp &&
			!lvs_addr_cmp(&o->vip.addr, &v->vip.addr))
			return false;
	}
	return v->port != 0;
}

static bool has_rules(const struct lvs_conf *conf, const struct lvs_virtual *v)
{
	return conf->set_marks && v->fwmark && lvs_virtual_used(v) && (v->mark_ports.n || marks_its_port(conf, v));
}

bool lvs_marks_needed(const struct lvs_conf *conf)
{
	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		if (has_rules(conf, &conf->virtuals[i]))
			return true;
	}
	return false;
}

static void put_mark(const char *table, const struct lvs_virtual *v, unsigned from, unsigned to, struct clu_buf *ret)
{
	char vip[LVS_ADDR_TEXT];

	clu_buf_printf(ret, "add rule inet %s marks %s daddr %s %s dport %u", table, v->vip.addr.family == AF_INET6 ? "ip6" : "ip",
		lvs_addr_text(&v->vip.addr, vip), v->udp ? "udp" : "tcp", from);
	if (to != from)
		clu_buf_printf(ret, "-%u", to);
	clu_buf_printf(ret, " meta mark 0 meta mark set %u\n", v->fwmark);
}

static void put_active_ftp(const char *table, const struct lvs_conf *conf, const struct lvs_virtual *v, struct clu_buf *ret)
{
	const char *ip = v->vip.addr.family == AF_INET6 ? "ip6" : "ip";
	char vip[LVS_ADDR_TEXT], rip[LVS_ADDR_TEXT];

	for (const struct lvs_server *s = v->servers; s < v->servers + v->n_servers; s++) {
		if (!s->active || s->addr.family == AF_UNSPEC || lvs_method_of(conf, v, s) != LVS_NAT)
			continue;
		clu_buf_printf(ret, "add chain inet %s ftp { type nat hook postrouting priority srcnat; }\n"
				    "add rule inet %s ftp %s saddr %s tcp sport %d snat %s to %s\n",
			table, table, ip, lvs_addr_text(&s->addr, rip), FTP_DATA, ip, lvs_addr_text(&v->vip.addr, vip));
	}
}

static void put_removal(const char *table, struct clu_buf *ret)
{
	clu_buf_printf(ret, "add table inet %s\ndelete table inet %s\n", table, table);
}

static void put_table(const char *table, const struct lvs_conf *conf, struct clu_buf *ret)
{
	put_removal(table, ret);
	/* Behind the administrator's own rules, which stand at priority mangle. */
	clu_buf_printf(ret, "add table inet %s\nadd chain inet %s marks { type filter hook prerouting priority mangle + 10; }\n",
		table, table);
	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		const struct lvs_virtual *v = &conf->virtuals[i];

		if (!has_rules(conf, v))
			continue;
		if (marks_its_port(conf, v))
			put_mark(table, v, v->port, v->port, ret);
		for (unsigned k = 0; k < v->mark_ports.n; k++)
			put_mark(table, v, v->mark_ports.at[k].from, v->mark_ports.at[k].to, ret);
		if (v->port == FTP_CONTROL && !v->udp)
			put_active_ftp(table, conf, v, ret);
	}
}

/* Takes the text over. */
static int run(struct lvs_marks *m, struct clu_buf *text, struct clu_buf *why)
{
	int r = text->error ? text->error : m->table.ctx ? 0
							 : lvs_nft_table_open(&m->table, why);

	clu_buf_free(&m->loaded);
	m->table.changed = false;
	if (r < 0)
		lvs_nft_table_close(&m->table);
	else
		r = lvs_nft_table_run(&m->table, text->data, why);
	if (r < 0)
		clu_buf_free(text);
	m->loaded = *text;
	return r;
}

int lvs_marks_clear(struct lvs_marks *m, struct clu_buf *why)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r;

	put_removal(m->table.name, &text);
	r = run(m, &text, why);
	clu_buf_free(&m->loaded);
	return r;
}

int lvs_marks_apply(struct lvs_marks *m, const struct lvs_conf *conf, struct clu_buf *why)
{
	struct clu_buf text = CLU_BUF_INIT;

	if (!lvs_marks_needed(conf))
		return m->loaded.len ? lvs_marks_clear(m, why) : 0;
	put_table(m->table.name, conf, &text);
	if (!m->loaded.len || lvs_nft_table_changed(&m->table) || strcmp(clu_buf_text(&text), m->loaded.data))
		return run(m, &text, why);
	clu_buf_free(&text);
	return 0;
}
