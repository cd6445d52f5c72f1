/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_pair_faults.h"

#include <string.h>

#include "sim_requests.h"
#include "sim_totem.h"

#define SALT_OF_PAIRS 0x70616972
#define SECOND UINT64_C(1000000)

static uint64_t up_to(struct sim_dice *d, unsigned seconds)
{
	return sim_dice_below(d, seconds * UINT64_C(1000)) * 1000;
}

static unsigned some_node(struct sim_dice *d)
{
	return 1 + (unsigned)sim_dice_below(d, 2);
}

static void draw_conf(struct sim_dice *d, struct clu_buf *ret)
{
	static const char *const settings[] = { "", "", "two_node_winner=\"busy\"", "post_fail_delay=\"25\"",
		"post_join_delay=\"30\"", "two_node_boot_wait=\"-1\"" };
	const char *setting = settings[sim_dice_below(d, sizeof(settings) / sizeof(settings[0]))];
	unsigned favoured = sim_dice_chance(d, 200) ? some_node(d) : 0, services = some_node(d);

	clu_buf_printf(ret,
		"<?xml version=\"1.0\"?>\n<cluster name=\"glass\" config_version=\"1\">\n<fence_daemon %s/>\n"
		"<cman two_node=\"1\" expected_votes=\"1\"/>\n<totem token=\"1000\"/>\n<clusternodes>\n",
		setting);
	for (unsigned i = 1; i <= 2; i++)
		clu_buf_printf(ret,
			"<clusternode name=\"n%u\" nodeid=\"%u\"><fence><method name=\"bmc\"><device name=\"bmc%u\"%s/></method>"
			"</fence></clusternode>\n",
			i, i, i, i == favoured ? " delay=\"15\"" : "");
	clu_buf_str(ret, "</clusternodes>\n<fencedevices>\n");
	for (unsigned i = 1; i <= 2; i++)
		clu_buf_printf(ret, "<fencedevice name=\"bmc%u\" agent=\"fence_ipmilan\" ipaddr=\"" SIM_DEVICE_NETWORK "10%u\"/>\n",
			i, i);
	clu_buf_str(ret, "</fencedevices>\n<rm>\n<resources><ip address=\"" SIM_CLIENT_NETWORK "200\"/></resources>\n");
	for (unsigned i = 0; i < services; i++)
		clu_buf_printf(ret, "<service name=\"s%u\"><script name=\"a%u\" file=\"/a%u\"/></service>\n", i, i, i);
	clu_buf_str(ret, "</rm>\n</cluster>\n");
}

static void add(struct sim_plan *p, uint64_t at_us, const char *kind, unsigned node, uint64_t number)
{
	struct sim_fault f = { .at_us = at_us, .kind = (unsigned)sim_fault_kind_find(kind), .node = node };

	f.num[0] = number;
	sim_plan_add(p, &f);
}

static void add_drain(struct sim_plan *p, uint64_t at_us, unsigned node)
{
	struct sim_fault f = { .at_us = at_us, .kind = (unsigned)sim_fault_kind_find("clusvcadm"), .node = node };

	while (strcmp(sim_clusvcadm_ops[f.num[0]], "drain") != 0)
		f.num[0]++;
	snprintf(f.text, sizeof(f.text), "n%u", node);
	sim_plan_add(p, &f);
}

static void add_outage(struct sim_dice *d, struct sim_plan *p, uint64_t at_us, bool ends_together)
{
	uint64_t for_us = up_to(d, 120);

	for (unsigned i = 1; i <= 2; i++) {
		add(p, at_us, "bmc", i, SIM_SWITCH_DEAD);
		add(p, at_us + (ends_together ? for_us : up_to(d, 120)), "bmc", i, SIM_SWITCH_SLUGGISH);
	}
}

static void add_cold_start(struct sim_dice *d, struct sim_plan *p, uint64_t at_us)
{
	for (unsigned i = 1; i <= 2; i++) {
		add(p, at_us, "crash", i, 0);
		add(p, at_us + 5 * SECOND + up_to(d, 40), "boot", i, 0);
	}
}

/* The cable of one node, or the switch of both. */
static void add_unplug(struct sim_dice *d, struct sim_plan *p, uint64_t at_us, uint64_t for_us)
{
	unsigned node = some_node(d);

	add(p, at_us, "unplug", node, for_us);
	if (sim_dice_chance(d, 300))
		add(p, at_us, "unplug", 3 - node, for_us);
}

/* The peer gets another device while a node is off. The node boots with its old disk, before the switch forwards. */
static void add_old_disk(struct sim_dice *d, struct sim_plan *p, uint64_t at_us)
{
	const unsigned node = some_node(d);
	const uint64_t boot_us = at_us + 150 * SECOND, heal_us = boot_us + up_to(d, 55);

	add(p, at_us, "leave", node, 1000 * SECOND);
	add(p, at_us + 100 * SECOND, "mains-off", node, 50 * SECOND);
	add(p, boot_us - SECOND, "bmc", 3 - node, SIM_SWITCH_FOREIGN);
	add(p, boot_us - SECOND, "partition", 0, SIM_BIT(2));
	add(p, heal_us, "bmc", 3 - node, SIM_SWITCH_SLUGGISH);
	add(p, heal_us, "heal", 0, 0);
	p->end_us = heal_us + 60 * SECOND;
}

void sim_pair_faults_draw(struct sim_plan *p, uint64_t seed)
{
	enum { SPLIT,
		DRAINED,
		STALL,
		COLD_START,
		OLD_DISK,
		N_STORIES } story;
	struct sim_dice d;
	uint64_t at_us, for_us;
	bool same_outage = true;

	sim_dice_seed(&d, seed, SALT_OF_PAIRS);
	p->n_nodes = 2;
	p->pair_promise = true;
	draw_conf(&d, &p->conf);
	story = sim_dice_below(&d, N_STORIES);
	/* Before or after the first check of the devices. */
	at_us = (sim_dice_chance(&d, 500) ? 60 : 340) * SECOND + up_to(&d, 40);
	for (unsigned i = 1; i <= 2; i++)
		add(p, 0, "bmc", i, SIM_SWITCH_SLUGGISH);
	if (story == OLD_DISK) {
		add_old_disk(&d, p, at_us);
		return;
	}
	if (story == DRAINED)
		add_drain(p, at_us - 10 * SECOND, some_node(&d));
	if (story != STALL || sim_dice_chance(&d, 500))
		add(p, at_us, "partition", 0, SIM_BIT(2));
	if (story == STALL) {
		unsigned node = some_node(&d);

		add(p, at_us, "hang", node, 3 * SECOND + up_to(&d, 30));
	}
	if (story == COLD_START)
		add_cold_start(&d, p, at_us);
	if (sim_dice_chance(&d, 500)) {
		same_outage = story != SPLIT || sim_dice_chance(&d, 500);
		add_outage(&d, p, at_us, same_outage);
	}
	for_us = up_to(&d, sim_dice_chance(&d, 600) ? 100 : 2000);
	add(p, at_us + for_us, "heal", 0, 0);
	if (story == SPLIT && same_outage && sim_dice_chance(&d, 500))
		add_unplug(&d, p, at_us, for_us);
	p->end_us = p->fault[p->n_faults - 1].at_us + 200 * SECOND;
}
