/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fos_conf.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_parse.h"

bool fos_conf_wanted(const struct lvs_conf *c)
{
	return !strcmp(c->service, "fos");
}

static void select_blocks(struct lvs_conf *c)
{
	for (unsigned i = 0; i < c->n_virtuals; i++)
		lvs_virtual_free_servers(&c->virtuals[i]);
	free(c->virtuals);
	c->virtuals = c->failovers;
	c->n_virtuals = 0;
	for (unsigned i = 0; i < c->n_failover; i++) {
		if (c->virtuals[i].active)
			c->virtuals[c->n_virtuals++] = c->virtuals[i];
	}
	c->failovers = NULL;
	c->n_failover = 0;
	memset(c->nat_routers, 0, sizeof(c->nat_routers));
	c->n_plain = 0;
}

/* Addresses and checks follow the rules of virtual blocks. */
static void check_as_virtuals(const char *file, const struct lvs_conf *c, struct clu_buf *errs)
{
	static const char kind[] = "virtual \"";
	struct clu_buf faults = CLU_BUF_INIT, warns = CLU_BUF_INIT;
	struct lvs_conf as_lvs = *c;
	const char *rest, *found;

	memcpy(as_lvs.service, "lvs", sizeof("lvs"));
	(void)lvs_conf_check(file, &as_lvs, &faults, &warns);
	for (rest = clu_buf_text(&faults); (found = strstr(rest, kind)) != NULL; rest = found + strlen(kind))
		clu_buf_printf(errs, "%.*sfailover \"", (int)(found - rest), rest);
	clu_buf_str(errs, rest);
	clu_buf_free(&faults);
	clu_buf_free(&warns);
}

static const char *fault_of(const struct lvs_pair *pair, const struct lvs_virtual *v)
{
	const char *const own[] = { pair->primary, pair->backup, pair->primary_private, pair->backup_private };
	char text[LVS_ADDR_TEXT];
	const char *address = v->vip.host[0] ? v->vip.host : lvs_addr_text(&v->vip.addr, text);

	for (unsigned i = 0; i < sizeof(own) / sizeof(*own); i++) {
		if (!strcmp(address, own[i]))
			return "its address is that of a router, and a stop would remove it; give the service one of its own";
	}
	if (v->start_cmd[0] && !v->stop_cmd[0])
		return "start_cmd without stop_cmd: the service would run on both routers; add stop_cmd";
	return NULL;
}

int fos_conf_select(const char *file, struct lvs_conf *c, struct clu_buf *errs)
{
	size_t before = errs->len;

	if (!fos_conf_wanted(c)) {
		clu_buf_printf(errs, "%s: service = %s is run by lvsd; write \"service = fos\" for failover blocks\n", file, c->service);
		return -EINVAL;
	}
	select_blocks(c);
	if (c->pair.primary_shared[0] || c->pair.backup_shared[0])
		clu_buf_printf(errs, "%s: primary_shared, backup_shared: fos reserves no disk, so both routers could write to it;"
				     " run the service in a cluster, which fences\n",
			file);
	if (c->n_tracks)
		clu_buf_printf(errs, "%s: track blocks need service = lvs; remove them, and check each service in its failover block\n", file);
	if (c->n_virtuals)
		check_as_virtuals(file, c, errs);
	else
		clu_buf_printf(errs, "%s: no active fos services defined: add \"active = 1\" to a failover block\n", file);
	for (const struct lvs_virtual *v = c->virtuals; v && v < c->virtuals + c->n_virtuals; v++) {
		const char *fault = fault_of(&c->pair, v);

		if (fault)
			clu_buf_printf(errs, "%s:%u: failover \"%s\": %s\n", file, v->line, v->name, fault);
	}
	return errs->len > before || errs->error ? -EINVAL : 0;
}
