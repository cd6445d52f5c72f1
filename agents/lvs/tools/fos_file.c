/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fos_file.h"

#include <errno.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"
#include "fos_conf.h"
#include "lvs_parse.h"

void fos_file_done(struct fos_file *f)
{
	f->conf = lvs_conf_free(f->conf);
	clu_buf_free(&f->state);
}

const char *fos_run_path(const char *name, char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/%s", clu_path(CLU_PATH_RUN), name);
	return ret;
}

const char *fos_state_path(char ret[PATH_MAX])
{
	return fos_run_path("fos.started", ret);
}

static int parse(const char *file, const char *text, size_t len, struct lvs_conf **ret, struct clu_buf *why)
{
	struct clu_buf warns = CLU_BUF_INIT;
	int r = lvs_conf_parse(file, text, len, false, ret, why, &warns);

	clu_buf_free(&warns);
	return r < 0 ? r : fos_conf_select(file, *ret, why);
}

static int look_up(const char *file, struct lvs_virtual *v, struct clu_buf *state, struct clu_buf *why)
{
	struct addrinfo hints = { .ai_family = AF_INET }, *found;
	char text[LVS_ADDR_TEXT];
	int r = getaddrinfo(v->vip.host, NULL, &hints, &found);

	if (!r) {
		r = getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof(text), NULL, 0, NI_NUMERICHOST);
		freeaddrinfo(found);
	}
	if (r) {
		clu_buf_printf(why, "%s:%u: failover \"%s\": %s: %s; write an address\n", file, v->line, v->name, v->vip.host,
			gai_strerror(r));
		return -ENXIO;
	}
	clu_buf_printf(state, "#%s %s\n", v->vip.host, text);
	return lvs_addr_parse(text, &v->vip.addr);
}

int fos_file_load(const char *file, struct fos_file *ret, struct clu_buf *why)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = lvs_conf_read_file(file, &text, why);

	if (r >= 0)
		r = parse(file, clu_buf_text(&text), text.len, &ret->conf, why);
	for (unsigned i = 0; r >= 0 && i < ret->conf->n_virtuals; i++) {
		if (ret->conf->virtuals[i].vip.host[0])
			r = look_up(file, &ret->conf->virtuals[i], &ret->state, why);
	}
	for (unsigned i = 0; r >= 0 && i < ret->conf->n_virtuals; i++) {
		const char *dev = ret->conf->virtuals[i].vip.dev;

		/* The start reports a missing device. */
		clu_buf_printf(&ret->state, "#%s %u\n", dev, if_nametoindex(dev));
	}
	clu_buf_str(&ret->state, "\n");
	clu_buf_append(&ret->state, clu_buf_text(&text), text.len);
	clu_buf_free(&text);
	return r < 0 ? r : ret->state.error;
}

static int parse_state(const char *path, struct fos_file *f, struct clu_buf *why)
{
	const char *hosts = clu_buf_text(&f->state), *gap = *hosts == '\n' ? hosts : strstr(hosts, "\n\n");
	const char *text;
	int r;

	if (!gap)
		return -EBADMSG;
	text = gap + (gap == hosts ? 1 : 2);
	r = parse(path, text, f->state.len - (size_t)(text - hosts), &f->conf, why);
	for (unsigned i = 0; r >= 0 && i < f->conf->n_virtuals; i++) {
		struct lvs_float *vip = &f->conf->virtuals[i].vip;
		char address[LVS_ADDR_TEXT];

		if (!vip->host[0])
			continue;
		if (hosts >= gap || sscanf(hosts, "%*s %63s", address) != 1)
			return -EBADMSG;
		r = lvs_addr_parse(address, &vip->addr);
		hosts = strchr(hosts, '\n') + 1;
	}
	for (unsigned i = 0; r >= 0 && i < f->conf->n_virtuals && hosts < gap; i++) {
		f->ifindex[i] = (int)strtol(hosts + strcspn(hosts, " \n"), NULL, 10);
		hosts = strchr(hosts, '\n') + 1;
	}
	return r;
}

int fos_state_load(struct fos_file *ret, struct clu_buf *why)
{
	char path[PATH_MAX];
	int r = clu_store_read(fos_state_path(path), 2 * LVS_MAX_TEXT, &ret->state);

	if (r == -ENOENT)
		return 0;
	if (r >= 0)
		r = parse_state(path, ret, why);
	if (r < 0)
		clu_buf_printf(why, "%s cannot be read: %s; run fos as root, or stop the services by hand and remove the file\n", path,
			strerror(-r));
	return r;
}

int fos_state_write(const struct fos_file *f, struct clu_buf *why)
{
	char path[PATH_MAX];
	int r = clu_store_write(fos_state_path(path), f->state.data, f->state.len, 0600);

	if (r < 0)
		clu_buf_printf(why, "%s cannot be written: %s; nothing is started without it\n", path, strerror(-r));
	return r;
}

int fos_state_remove(struct clu_buf *why)
{
	char path[PATH_MAX];

	if (!unlink(fos_state_path(path)) || errno == ENOENT)
		return 0;
	clu_buf_printf(why, "%s cannot be removed: %s\n", path, strerror(errno));
	return -EIO;
}
