/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "preflight_routers.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_core.h"
#include "lvs_parse.h"
#include "preflight_path.h"

struct router {
	struct router *next;
	bool is_read;
	struct lvs_conf *conf; /* NULL: it cannot be read, which other questions report */
	const char *services; /* its own comes first */
	char **source; /* the file, then the inline configuration */
	char arguments[];
};

static struct router *routers;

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

/* Only a question reads the file, so that rgmanager learns of one that hangs. */
static const struct lvs_conf *conf_of(struct router *r)
{
	struct clu_buf ignored = CLU_BUF_INIT;
	const char *text = r->source[1];
	char path[PATH_MAX];

	if (!r->is_read && text && *text)
		(void)lvs_conf_parse("config", text, strlen(text), true, &r->conf, &ignored, &ignored);
	else if (!r->is_read && preflight_file(r->source[0], path) == CLU_A_PRESENT)
		(void)lvs_conf_load(path, false, &r->conf, &ignored, &ignored);
	r->is_read = true;
	clu_buf_free(&ignored);
	return r->conf;
}

static const char *next_name(const char *list)
{
	list += strcspn(list, ",");
	return *list ? list + 1 : NULL;
}

static bool have_common_name(const char *list, const char *other_list)
{
	for (const char *a = list; a; a = next_name(a))
		for (const char *b = other_list; b; b = next_name(b))
			if (strcspn(a, ",") == strcspn(b, ",") && !strncmp(a, b, strcspn(a, ",")))
				return true;
	return false;
}

bool preflight_router_has(const struct hwip_addr *address, const char *services, char ret_service[CLU_PREFLIGHT_DETAIL_MAX])
{
	struct lvs_addr wanted = { .family = address->family };

	memcpy(wanted.a, address->bytes, address->family == AF_INET ? sizeof(struct in_addr) : sizeof(wanted.a));
	for (struct router *r = routers; r; r = r->next) {
		if (have_common_name(r->services, services) || !conf_of(r) || !lvs_conf_floats(r->conf, &wanted))
			continue;
		snprintf(ret_service, CLU_PREFLIGHT_DETAIL_MAX, "%.*s", (int)strcspn(r->services, ","), r->services);
		return true;
	}
	return false;
}
