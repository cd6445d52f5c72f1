/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Two rooms of one or two nodes, with watchdogs, no power device, and qnetd in a third place. */
#include "sim_extras.h"
#include "sim_watchdog.h"

#define SALT_OF_ROOMS 0x726f6f6d
#define MS UINT64_C(1000)

static void draw_conf(struct sim_dice *d, struct sim_plan *p)
{
	clu_buf_str(&p->conf, "<?xml version=\"1.0\"?>\n<cluster name=\"glass\" config_version=\"1\">\n"
			      "<qdevice host=\"arbiter\"/>\n<clusternodes>\n");
	for (unsigned i = 1; i <= p->n_nodes; i++)
		clu_buf_printf(&p->conf,
			"<clusternode name=\"n%u\" nodeid=\"%u\"><fence><method name=\"dog\"><device name=\"dog\"/></method>"
			"</fence></clusternode>\n",
			i, i);
	clu_buf_printf(&p->conf,
		"</clusternodes>\n<fencedevices><fencedevice name=\"dog\" agent=\"fence_watchdog\" %s/></fencedevices>\n<rm>\n"
		"<service name=\"s0\"><script name=\"a0\" file=\"/a0\"/></service>\n"
		"<service name=\"s1\"><script name=\"a1\" file=\"/a1\"/></service>\n</rm>\n</cluster>\n",
		sim_dice_chance(d, 300) ? "device=\"" SIM_SLOW_DEVICE "\"" : "timeout=\"2\"");
}

static void add_for(struct sim_plan *p, sim_nodes nodes, const char *kind, uint64_t number)
{
	struct sim_fault f = { .at_us = p->end_us, .kind = (unsigned)sim_fault_kind_find(kind), .num = { number } };

	for (f.node = 0; f.node <= p->n_nodes; f.node++)
		if (nodes & SIM_BIT(f.node))
			sim_plan_add(p, &f);
}

static void draw_event(struct sim_dice *d, struct sim_plan *p)
{
	const sim_nodes all = SIM_BIT(p->n_nodes + 1) - 2, left = SIM_BIT(p->n_nodes / 2 + 1) - 2, none = SIM_BIT(0);
	const sim_nodes room = sim_dice_chance(d, 500) ? left : all & ~left;
	const sim_nodes one = SIM_BIT(1 + sim_dice_below(d, p->n_nodes));
	const uint64_t for_us = (1000 + sim_dice_below(d, sim_dice_chance(d, 500) ? 40000 : 200000)) * MS;
	const struct {
		const char *kind;
		sim_nodes nodes;
		uint64_t number;
	} events[] = {
		{ "partition", none, left },
		{ "partition", none, left },
		{ "partition", none, one },
		{ "heal", none, 0 },
		{ "qnetd-cut", room, for_us },
		{ "qnetd-cut", room, for_us },
		{ "qnetd-cut", all, for_us },
		{ "qnetd-cut", one, for_us },
		{ "mains-off", room, for_us },
		{ "hang", one, for_us },
		{ "leave", one, for_us },
		{ "corosync-dies", one, 0 },
	};
	const uint64_t i = sim_dice_below(d, sizeof(events) / sizeof(events[0]));

	add_for(p, events[i].nodes, events[i].kind, events[i].number);
}

void sim_room_faults_draw(struct sim_plan *p, uint64_t seed)
{
	struct sim_dice d;

	sim_dice_seed(&d, seed, SALT_OF_ROOMS);
	p->n_nodes = sim_dice_chance(&d, 700) ? 2 : 4;
	draw_conf(&d, p);
	p->end_us = (10000 + sim_dice_below(&d, 50000)) * MS;
	for (unsigned i = 1; i <= p->n_nodes; i++)
		add_for(p, SIM_BIT(i), "drift", sim_dice_below(&d, SIM_MAX_DRIFT));
	for (uint64_t n = 1 + sim_dice_below(&d, 6); n; n--) {
		draw_event(&d, p);
		p->end_us += sim_dice_below(&d, sim_dice_chance(&d, 600) ? 15000 : 130000) * MS;
	}
	p->end_us += 110000 * MS;
}
