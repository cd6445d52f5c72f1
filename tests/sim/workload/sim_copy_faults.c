/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Histories of a replicated service: lagging standbys, double failures, lost disks and total outages, among the usual faults. */
#include <string.h>

#include "sim_conf.h"
#include "sim_copies.h"
#include "sim_requests.h"
#include "sim_extras.h"

#define SALT_OF_COPIES 0x636f7079
#define MS UINT64_C(1000)
#define PICK(d, list) (list)[sim_dice_below(d, sizeof(list) / sizeof((list)[0]))]

static void draw_conf(struct sim_dice *d, unsigned n_nodes, struct clu_buf *ret)
{
	static const char *const modes[] = { "\"sync\"", "\"sync\"", "\"sync\"", "\"strict\"", "\"async\" max_lag=\"20\"" };
	static const char *const domains[] = { "", "restricted=\"1\"", "ordered=\"1\"", "ordered=\"1\" restricted=\"1\"" };
	struct clu_buf usual = CLU_BUF_INIT;
	const char *rest;

	sim_conf_draw(d, n_nodes, &usual);
	rest = strstr(usual.data, " post_join_delay");
	/* A node of a pair that boots alone goes on soon. */
	clu_buf_printf(ret, "%.*s two_node_boot_wait=\"5\"", (int)(rest - usual.data), usual.data);
	clu_buf_append(ret, rest, (size_t)(strstr(rest, "<rm") - rest));
	clu_buf_free(&usual);
	clu_buf_printf(ret, "<rm>\n<failoverdomains><failoverdomain name=\"dbs\" %s>\n", PICK(d, domains));
	for (unsigned i = 2 + (unsigned)sim_dice_below(d, n_nodes - 1); i; i--)
		clu_buf_printf(ret, "<failoverdomainnode name=\"n%u\" priority=\"%u\"/>\n", i, i);
	clu_buf_printf(ret, "</failoverdomain></failoverdomains>\n<service name=\"db\" domain=\"dbs\" replication=%s", PICK(d, modes));
	clu_buf_printf(ret, " recovery=\"%s\">\n<store name=\"main\"><ip address=\"10.0.0.1\"/></store>\n</service>\n",
		sim_dice_chance(d, 500) ? "restart" : "relocate");
	if (sim_dice_chance(d, 300))
		clu_buf_str(ret, "<service name=\"ro\" standby_of=\"db\"><ip address=\"10.0.0.2\"/></service>\n");
	clu_buf_str(ret, "</rm>\n</cluster>\n");
}

static unsigned some_node(struct sim_draw *d)
{
	return 1 + (unsigned)sim_dice_below(&d->dice, d->n_nodes);
}

static void add(struct sim_plan *p, const char *kind, struct sim_fault f)
{
	f.kind = (unsigned)sim_fault_kind_find(kind);
	sim_plan_add(p, &f);
}

static void add_boot(struct sim_draw *d, struct sim_plan *p, uint64_t at_us, unsigned node)
{
	uint64_t within_ms = sim_dice_chance(&d->dice, 600) ? 10000 : 150000;

	add(p, "boot", (struct sim_fault){ .at_us = at_us + (1 + sim_dice_below(&d->dice, within_ms)) * MS, .node = node });
}

static void add_outage(struct sim_draw *d, struct sim_plan *p, uint64_t at_us, unsigned per_mille)
{
	for (unsigned i = 1; i <= d->n_nodes; i++) {
		if (!sim_dice_chance(&d->dice, per_mille))
			continue;
		add(p, "crash", (struct sim_fault){ .at_us = at_us, .node = i });
		add_boot(d, p, at_us, i);
	}
}

static void add_command(struct sim_draw *d, struct sim_plan *p, struct sim_fault f)
{
	static const char *const ops[] = { "relocate", "relocate", "relocate", "drop_standbys", "drop_standbys", "drop_standbys",
		"restart", "enable", "enable", "disable", "freeze", "unfreeze", "unfreeze" };

	f.num[0] = sim_clusvcadm_op(PICK(&d->dice, ops));
	f.node2 = sim_dice_chance(&d->dice, 500) ? some_node(d) : 0;
	snprintf(f.text, sizeof(f.text), "%s", sim_dice_chance(&d->dice, 900) ? "db" : "replica:db");
	add(p, "clusvcadm", f);
}

static void add_fault(struct sim_draw *d, struct sim_plan *p, uint64_t at_us)
{
	struct sim_fault f = { .at_us = at_us, .node = some_node(d) };
	uint64_t kind = sim_dice_below(&d->dice, 100);

	if (kind < 22) {
		f.num[0] = sim_dice_below(&d->dice, SIM_COPY_EMPTY);
		f.num[1] = sim_dice_below(&d->dice, 60000) * MS;
		add(p, "copy", f);
	} else if (kind < 28) {
		f.num[0] = SIM_COPY_EMPTY + sim_dice_below(&d->dice, SIM_COPY_LOSES_LAST - SIM_COPY_EMPTY);
		add(p, "copy", f);
		add_boot(d, p, at_us, f.node);
	} else if (kind < 44) {
		add_outage(d, p, at_us, kind < 34 ? 1000 : 400);
	} else if (kind < 51) {
		add(p, "partition", (struct sim_fault){ .at_us = at_us, .num = { SIM_BIT(f.node) } });
		add(p, "heal", (struct sim_fault){ .at_us = at_us + sim_dice_below(&d->dice, 90000) * MS });
	} else if (kind < 68) {
		add_command(d, p, f);
	} else {
		sim_fault_draw(d, &f);
		f.at_us = at_us;
		/* Other changes would remove the database. */
		if (sim_fault_kinds[f.kind].run == sim_run_update)
			f.num[1] = 0;
		sim_plan_add(p, &f);
	}
}

void sim_copy_faults_draw(struct sim_plan *p, uint64_t seed, unsigned n_nodes)
{
	static const unsigned sizes[] = { 2, 2, 2, 3, 3, 5 };
	static const uint64_t pauses_ms[] = { 30, 300, 4000, 15000, 40000 };
	struct sim_draw d = { .config_version = 1 };
	uint64_t at_us = 45000 * MS;

	sim_dice_seed(&d.dice, seed, SALT_OF_COPIES);
	p->n_nodes = d.n_nodes = n_nodes ? n_nodes : PICK(&d.dice, sizes);
	draw_conf(&d.dice, p->n_nodes, &p->conf);
	for (unsigned i = sim_dice_chance(&d.dice, 800) ? p->n_nodes : 0; i; i--)
		add(p, "agents", (struct sim_fault){ .node = i, .num = { SIM_AGENTS_SOUND } });
	for (uint64_t n = 3 + sim_dice_below(&d.dice, 20); n; n--) {
		uint64_t pause_ms = PICK(&d.dice, pauses_ms);

		add_fault(&d, p, at_us);
		at_us += sim_dice_below(&d.dice, pause_ms) * MS;
	}
	p->end_us = p->fault[p->n_faults - 1].at_us + 20000 * MS;
}
