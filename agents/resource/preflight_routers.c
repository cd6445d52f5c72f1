/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "preflight_routers.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_capture.h"
#include "lvs_core.h"
#include "lvs_parse.h"
#include "preflight_path.h"

#define LOOKUP_S 1 /* a planned start waits for the answers */

struct router {
	struct router *next;
	bool is_read;
	struct lvs_conf *conf; /* NULL: it cannot be read, which other questions report */
	const char *services; /* its own comes first */
	char **source; /* the file, then the inline configuration */
	char arguments[];
};

struct earlier {
	struct earlier *next;
	const char *address, *services;
	char arguments[];
};

static struct router *routers;
static struct earlier *earlier_addresses;
static struct clu_buf floating; /* a struct lvs_addr for each address of a service; AF_UNSPEC for a host name */

static int parse_without_prefix(const char *address, struct lvs_addr *ret)
{
	char text[LVS_ADDR_TEXT];

	snprintf(text, sizeof(text), "%.*s", (int)strcspn(address, "/"), address);
	return lvs_addr_parse(text, ret);
}

int preflight_add_floating(const char *address)
{
	struct lvs_addr parsed = { .family = AF_UNSPEC };

	(void)parse_without_prefix(address, &parsed);
	clu_buf_append(&floating, &parsed, sizeof(parsed));
	return floating.error;
}

int preflight_add_router(const char *arguments)
{
	struct router *r;
	char *source;

	if (!strchr(arguments, '\t') || strncmp(arguments, "with=", strlen("with=")) != 0)
		return 0;
	r = calloc(1, sizeof(*r) + strlen(arguments) + 1);
	if (!r)
		return -ENOMEM;
	source = memcpy(r->arguments, arguments, strlen(arguments));
	r->services = strsep(&source, "\t") + strlen("with=");
	r->source = clu_preflight_unquote(source);
	r->next = routers;
	routers = r;
	return r->source ? 0 : -ENOMEM;
}

int preflight_add_earlier_address(const char *arguments)
{
	struct earlier *e;
	char *services;

	if (strncmp(arguments, "address=", strlen("address=")) != 0 || !strstr(arguments, "\twith="))
		return 0;
	e = calloc(1, sizeof(*e) + strlen(arguments) + 1);
	if (!e)
		return -ENOMEM;
	memcpy(e->arguments, arguments, strlen(arguments));
	services = strstr(e->arguments, "\twith=");
	*services = '\0';
	e->address = e->arguments + strlen("address=");
	e->services = services + strlen("\twith=");
	e->next = earlier_addresses;
	earlier_addresses = e;
	return 0;
}

/* As lvsd does. A name without an address floats nowhere. A silent name server is asked only once. */
static void look_up(struct lvs_float *f)
{
	static bool silent;
	const char *const argv[] = { "/usr/bin/getent", "ahostsv4", f->host, NULL };
	struct clu_buf out = CLU_BUF_INIT;
	int r = *f->host && !silent ? clu_capture(argv, LOOKUP_S, &out, NULL) : -ENOENT;

	silent |= r == -ETIMEDOUT;
	if (r == 0 && out.len) {
		out.data[strcspn(out.data, " \t\n")] = '\0';
		(void)lvs_addr_parse(out.data, &f->addr);
	}
	clu_buf_free(&out);
}

/* Only a question reads the file, so that rgmanager learns of one that hangs. */
static const struct lvs_conf *conf_of(struct router *r)
{
	struct clu_buf ignored = CLU_BUF_INIT;
	const char *text = r->source[1];
	char path[PATH_MAX];

	if (r->is_read)
		return r->conf;
	if (text && *text)
		(void)lvs_conf_parse("config", text, strlen(text), true, &r->conf, &ignored, &ignored);
	else if (preflight_file(r->source[0], path) == CLU_A_PRESENT)
		(void)lvs_conf_load(path, false, &r->conf, &ignored, &ignored);
	for (unsigned i = 0; r->conf && i < r->conf->n_virtuals; i++)
		look_up(&r->conf->virtuals[i].vip);
	r->is_read = true;
	clu_buf_free(&ignored);
	return r->conf;
}

bool preflight_may_float(const char *address)
{
	const struct lvs_addr *all = (void *)floating.data;
	struct lvs_addr wanted;

	if (lvs_addr_parse(address, &wanted) < 0)
		return true;
	for (size_t i = 0; i < floating.len / sizeof(*all); i++)
		if (all[i].family == AF_UNSPEC || !lvs_addr_cmp(&all[i], &wanted))
			return true;
	for (struct router *r = routers; r; r = r->next)
		if (!conf_of(r) || lvs_conf_floats(r->conf, &wanted))
			return true;
	return false;
}

static bool collides(struct router *r, const char *address, const char *services)
{
	struct lvs_addr wanted;

	return parse_without_prefix(address, &wanted) == 0 && !clu_preflight_share_name(r->services, services) && conf_of(r) &&
	       lvs_conf_floats(r->conf, &wanted);
}

bool preflight_router_has(const char *address, const char *services, char ret_detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	for (const struct earlier *e = earlier_addresses; e; e = e->next)
		if (!strcmp(e->address, address) && !strcmp(e->services, services))
			return false;
	for (struct router *r = routers; r; r = r->next) {
		if (!collides(r, address, services))
			continue;
		snprintf(ret_detail, CLU_PREFLIGHT_DETAIL_MAX, "%.*s", (int)strcspn(r->services, ","), r->services);
		return true;
	}
	return false;
}

bool preflight_router_takes(const char *service, char ret_detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	for (struct router *r = routers; r; r = r->next) {
		bool is_its = strcspn(r->services, ",") == strlen(service) && !strncmp(r->services, service, strlen(service));

		for (const struct earlier *e = is_its ? earlier_addresses : NULL; e; e = e->next) {
			if (!collides(r, e->address, e->services))
				continue;
			snprintf(ret_detail, CLU_PREFLIGHT_DETAIL_MAX, "%s of %.*s", e->address, (int)strcspn(e->services, ","),
				e->services);
			return true;
		}
	}
	return false;
}
