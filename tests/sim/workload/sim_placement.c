/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_placement.h"

#include <stdio.h>
#include <string.h>

#include "sim_conf.h"
#include "sim_requests.h"

#define MS 1000u
#define SALT_OF_RULES 41
#define SALT_OF_TRACKS 172
#define SALT_OF_DEMANDS 76
#define SOME(d, list) list[sim_dice_below(d, sizeof(list) / sizeof((list)[0]))]

/* i0, and i1 which may depend on it. instances="" is a single service, until an update changes it. */
static void add_instances(struct sim_dice *d, unsigned i, struct clu_buf *ret)
{
	static const char *const numbers[] = { "all", "all", "all", "1", "2", "2", "3", "" };
	static const char *const recovery[] = { "restart", "restart", "relocate", "relocate", "disable", "manual" };
	static const char *const relations[] = { " apart=\"s0\"", " apart=\"s0\" apart_mode=\"soft\"", " autostart=\"0\"" };

	clu_buf_printf(ret, "<service name=\"i%u\" instances=\"%s\"", i, SOME(d, numbers));
	clu_buf_printf(ret, " recovery=\"%s\"", SOME(d, recovery));
	if (sim_dice_chance(d, 400))
		clu_buf_printf(ret, " domain=\"d%u\"", (unsigned)sim_dice_below(d, 3));
	if (i && sim_dice_chance(d, 700))
		clu_buf_str(ret, " depend=\"i0\"");
	if (sim_dice_chance(d, 100))
		clu_buf_str(ret, SOME(d, relations));
	clu_buf_printf(ret, ">\n%s<script name=\"b%u\" file=\"/x\"/>\n</service>\n", i ? "" : "<clusterfs ref=\"shared\"/>\n", i);
}

static void add_relations(struct sim_dice *d, const char *line, struct clu_buf *ret)
{
	unsigned i = (unsigned)(line[strlen("<service name=\"s")] - '0'), which = (unsigned)sim_dice_below(d, 2);
	const char *attr = sim_dice_chance(d, 500) ? "with" : "apart";
	const char *depend = which ? "service:i1" : "service:i0";

	if (sim_dice_chance(d, 250))
		depend = i ? "s0 i1" : "i0,i1";
	if (!strstr(line, " depend") && sim_dice_chance(d, 500))
		clu_buf_printf(ret, " depend=\"%s\" depend_mode=\"%s\"", depend, sim_dice_chance(d, 800) ? "hard" : "soft");
	if (!strstr(line, " priority") && sim_dice_chance(d, 600))
		clu_buf_printf(ret, " priority=\"%u\"", (unsigned)sim_dice_below(d, 4));
	if (sim_dice_chance(d, 400))
		clu_buf_str(ret, " on_stop_failure=\"fence\"");
	if (strstr(line, " with") || strstr(line, " apart") || !sim_dice_chance(d, 450))
		return;
	if (i > 1 && sim_dice_chance(d, 400))
		clu_buf_printf(ret, " %s=\"s%u s%u\"", attr, i - 2, i - 1);
	else if (i && sim_dice_chance(d, 700))
		clu_buf_printf(ret, " %s=\"s%u\"", attr, i - 1);
	else
		clu_buf_printf(ret, " %s=\"i%u\"", attr, which);
	clu_buf_printf(ret, " %s_mode=\"%s\"", attr, sim_dice_chance(d, 700) ? "hard" : "soft");
}

static void add_settings(struct sim_dice *d, const char *line, struct clu_buf *ret)
{
	if (!strstr(line, "health") && sim_dice_chance(d, 300))
		clu_buf_str(ret, " health_program=\"true\" health_interval=\"4\"");
	if (sim_dice_chance(d, 500))
		clu_buf_str(ret, " persistent_states=\"1\"");
}

static void add_tracks(struct sim_dice *d, struct clu_buf *ret)
{
	if (sim_dice_chance(d, 150))
		clu_buf_printf(ret, "<track name=\"p\" program=\"check\" interval=\"4\" fall=\"%u\"/>\n", 1 + (unsigned)sim_dice_below(d, 3));
	if (sim_dice_chance(d, 100))
		clu_buf_str(ret, "<track name=\"l\" link=\"eth0\" interval=\"4\" fall=\"1\"/>\n");
}

/* Each element is on a line of its own. */
static void change_conf(struct sim_dice *d, struct sim_dice *tracks, struct clu_buf *conf)
{
	struct clu_buf ret = CLU_BUF_INIT;
	char *save = NULL;

	for (char *line = strtok_r(conf->data, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
		size_t len = strlen(line);

		for (unsigned i = 0; i < 2 && !strcmp(line, "</rm>"); i++)
			add_instances(d, i, &ret);
		if (!strcmp(line, "</service>"))
			add_tracks(tracks, &ret);
		clu_buf_append(&ret, line, len - 1);
		if (!strncmp(line, "<rm", 3))
			add_settings(d, line, &ret);
		else if (!strncmp(line, "<service name=\"s", 16) && line[len - 2] != '/')
			add_relations(d, line, &ret);
		clu_buf_printf(&ret, "%c\n", line[len - 1]);
	}
	clu_buf_free(conf);
	*conf = ret;
}

/* Each demand fits on each node alone. */
static void add_demands(struct sim_dice *d, struct clu_buf *conf)
{
	struct clu_buf ret = CLU_BUF_INIT;
	bool limited = sim_dice_chance(d, 400);
	char *save = NULL;

	for (char *line = strtok_r(conf->data, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
		size_t end = strcspn(line, ">"), open = end - (end && line[end - 1] == '/');
		bool node = !strncmp(line, "<clusternode ", 13), service = !strncmp(line, "<service name=", 14);

		clu_buf_append(&ret, line, open);
		if (limited && (node || (service && sim_dice_chance(d, 750)))) {
			unsigned cpu = (unsigned)sim_dice_below(d, 3), memory = (unsigned)sim_dice_below(d, 3);

			clu_buf_printf(&ret, node ? " capacity=\"cpu=%u memory=%u\"" : " demand=\"cpu=%u memory=%u\"",
				cpu + (node ? 3 : 1), memory + (node ? 2 : 0));
		}
		if (service && !strstr(line, " replication=") && sim_dice_chance(d, 150))
			clu_buf_str(&ret, " __on_failure=\"fence\"");
		clu_buf_printf(&ret, "%s\n", line + open);
	}
	clu_buf_free(conf);
	*conf = ret;
}

static void draw_command(struct sim_dice *d, unsigned n_nodes, struct sim_fault *f)
{
	static const char *const ops[] = { "enable", "enable", "enable", "disable", "stop", "restart", "restart",
		"freeze", "unfreeze", "relocate", "failback", "failback", "drain" };
	const char *op = SOME(d, ops);
	unsigned node = 1 + (unsigned)sim_dice_below(d, n_nodes), i = (unsigned)sim_dice_below(d, 2);

	f->kind = (unsigned)sim_fault_kind_find("clusvcadm");
	while (strcmp(sim_clusvcadm_ops[f->num[0]], op) != 0)
		f->num[0]++;
	if (!strcmp(op, "drain"))
		snprintf(f->text, sizeof(f->text), "n%u", node);
	else if (!strcmp(op, "failback"))
		sim_conf_some_service(d, f->text, sizeof(f->text));
	else if (sim_dice_chance(d, 500))
		snprintf(f->text, sizeof(f->text), "i%u@%u", i, node);
	else
		snprintf(f->text, sizeof(f->text), "i%u", i);
}

static void add_fault(struct sim_dice *d, struct sim_plan *p)
{
	unsigned how = (unsigned)sim_dice_below(d, 100), i = (unsigned)sim_dice_below(d, 2);
	struct sim_fault f = { .node = 1 + (unsigned)sim_dice_below(d, p->n_nodes) };

	f.at_us = sim_dice_below(d, p->end_us / MS) * MS;
	if (how < 65) {
		draw_command(d, p->n_nodes, &f);
	} else if (how < 75) {
		f.kind = (unsigned)sim_fault_kind_find("resource-dies");
		f.node = 0;
		snprintf(f.text, sizeof(f.text), "script:b%u@i%u", i, i);
	} else {
		f.kind = (unsigned)sim_fault_kind_find("ccs_tool-update");
		f.num[0] = 2 + f.at_us / (10000 * MS);
		f.num[1] = sim_dice_below(d, 1000000000);
		snprintf(f.text, sizeof(f.text), "%s", how < 93 ? "" : "maintenance");
	}
	sim_plan_add(p, &f);
}

void sim_placement_draw(struct sim_plan *p, uint64_t seed)
{
	struct sim_dice d, tracks, demands;

	sim_dice_seed(&d, seed, SALT_OF_RULES);
	sim_dice_seed(&tracks, seed, SALT_OF_TRACKS);
	sim_dice_seed(&demands, seed, SALT_OF_DEMANDS);
	change_conf(&d, &tracks, &p->conf);
	add_demands(&demands, &p->conf);
	for (uint64_t left = sim_dice_below(&d, 10); left; left--)
		add_fault(&d, p);
}
