/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What an administrator sets for a server, and handing it on to the next router together with the dead servers. */
#include "config.h"

#include "lvs_core_priv.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY_MAX (2 * LVS_ADDR_TEXT + 16)

const char *const lvs_mode_names[] = { "enabled", "drained", "disabled", NULL };

static bool is_meant(const struct lvs_real *r, const struct lvs_command *cmd)
{
	char text[LVS_ADDR_TEXT];

	if (!r->virt || (cmd->virtual && strcmp(cmd->virtual, r->virt->name)))
		return false;
	return !strcmp(cmd->server, r->server->name) || !strcmp(cmd->server, lvs_addr_text(&r->server->addr, text));
}

static void set(struct lvs_core *c, struct lvs_real *r, int mode, int weight, const char *why, struct clu_out *notes)
{
	enum lvs_mode old = r->mode;
	char object[2 * LVS_NAME_MAX];

	if (mode != LVS_KEEP)
		r->mode = (enum lvs_mode)mode;
	if (weight != LVS_KEEP) {
		r->set_weight = weight;
		r->weight = lvs_real_full_weight(r);
	}
	snprintf(object, sizeof(object), "%s/%s", r->virt->name, r->server->name);
	clu_out_note(notes, CLU_NOTICE, "lvs.admin", object, lvs_mode_names[old], lvs_mode_names[r->mode], why, "weight=%u",
		lvs_real_full_weight(r));
	c->states_version++;
	c->dirty = true;
}

int lvs_core_command(struct lvs_core *c, const struct lvs_command *cmd, struct clu_out *notes)
{
	int r = -ENOENT;

	for (unsigned i = 0; i < c->n_reals; i++) {
		if (!is_meant(&c->reals[i], cmd))
			continue;
		set(c, &c->reals[i], cmd->mode, cmd->weight, "set by lvsadm", notes);
		r = 0;
	}
	return r;
}

/* Addresses and not names: two routers on one network may use the same names. */
static void key_of(const struct lvs_real *r, char ret[KEY_MAX])
{
	char vip[LVS_ADDR_TEXT], rip[LVS_ADDR_TEXT];

	snprintf(ret, KEY_MAX, "%s/%s %s ", lvs_addr_port_text(&r->virt->vip.addr, r->virt->port, vip),
		r->virt->udp ? "udp" : "tcp", lvs_addr_port_text(&r->server->addr, r->server->port, rip));
}

/* When no server of a block answers, the fault may be this router's own. But untested ones must not replace a leaver. */
static bool is_known_dead(const struct lvs_core *c, const struct lvs_real *r)
{
	size_t block = (size_t)(r->virt - c->conf->virtuals);

	if (r->state != LVS_RS_DOWN && r->state != LVS_RS_NEW)
		return false;
	for (unsigned i = c->first[block]; i < c->first[block + 1]; i++) {
		if (c->reals[i].virt && (c->reals[i].state == LVS_RS_UP || c->reals[i].state == LVS_RS_TRUSTED))
			return true;
	}
	return lvs_drain_holds(c, r->virt);
}

void lvs_core_states(const struct lvs_core *c, struct clu_buf *ret)
{
	char key[KEY_MAX];

	for (unsigned pass = 0; pass < 2; pass++) {
		for (unsigned i = 0; i < c->n_reals; i++) {
			const struct lvs_real *r = &c->reals[i];
			bool changed = r->mode != LVS_ENABLED || r->set_weight >= 0;

			if (!r->virt || !r->probe || (pass ? changed || !is_known_dead(c, r) : !changed))
				continue;
			key_of(r, key);
			clu_buf_printf(ret, "%s%s %s %d\n", key, is_known_dead(c, r) ? "down" : "up",
				lvs_mode_names[r->mode], r->set_weight);
		}
	}
	lvs_drain_states(c, ret);
}

uint64_t lvs_core_states_version(const struct lvs_core *c)
{
	return c->states_version;
}

static void inherit_one(struct lvs_core *c, struct lvs_real *r, const char *line, struct clu_out *notes)
{
	char health[8], mode[16], number[8], *end;
	long weight;

	if (sscanf(line, "%7s %15s %7s", health, mode, number) != 3)
		return;
	weight = strtol(number, &end, 10);
	if (*end || weight < 0 || weight > 65535)
		weight = LVS_KEEP;
	for (int m = 0; m < LVS_NMODES; m++) {
		if (!strcmp(mode, lvs_mode_names[m]) && (m != LVS_ENABLED || weight != LVS_KEEP))
			set(c, r, m, (int)weight, "set by lvsadm before this start", notes);
	}
	if (c->inherited_health && !strcmp(health, "down") && r->state == LVS_RS_TRUSTED) {
		struct lvs_event ev = { .wall_ms = r->since_wall_ms };

		lvs_real_set_state(c, r, LVS_RS_NEW, &ev, "was down before this start", notes);
		r->added = lvs_drain_holds(c, r->virt);
	}
}

void lvs_core_inherit(struct lvs_core *c, struct clu_out *notes)
{
	char key[KEY_MAX];

	for (unsigned i = 0; c->inherited && *c->inherited && i < c->n_reals; i++) {
		const char *at = c->inherited;

		if (!c->reals[i].virt)
			continue;
		key_of(&c->reals[i], key);
		while ((at = strstr(at, key)) != NULL && at != c->inherited && at[-1] != '\n')
			at++;
		if (at)
			inherit_one(c, &c->reals[i], at + strlen(key), notes);
	}
	free(c->inherited);
	c->inherited = NULL;
}
