/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_site.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_parse.h"
#include "rg_lvs.h"

#define ELEMENT_MAX (120u * 1024) /* its text reaches the agent in one environment variable, which holds 128 KiB */
#define RESULT "the result"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

/* Instances that move together, with the routers that have them. The preferred router is the first. */
struct group {
	struct member {
		const struct lvs_router *router;
		struct lvs_election election;
		struct lvs_conf *conf;
	} members[LVS_MAX_ROUTERS];
	unsigned n;
};

struct groups {
	struct group at[LVS_MAX_GROUPS];
	unsigned n;
	struct clu_buf needless;
};

static int refuse(struct lvs_site *site, const char *file, const char *why)
{
	clu_buf_printf(&site->errs, "%s: %s\n", file, why);
	return -EINVAL;
}

/* ---- one router ---- */

static int parse_again(struct lvs_site *site, const struct clu_buf *text, bool is_inline)
{
	struct clu_buf told_before = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;
	int r = text->error;

	if (!r)
		r = lvs_conf_parse(RESULT, clu_buf_text(text), text->len, is_inline, &conf, &site->errs, &told_before);
	if (r == -EINVAL || (r >= 0 && lvs_conf_check(RESULT, conf, &site->errs, &told_before)))
		r = refuse(site, site->routers[0].file, "lvsd would refuse the result; put a command that holds quotes into a script");
	lvs_conf_free(conf);
	clu_buf_free(&told_before);
	return r;
}

/* As rgmanager hands it to lvsd. */
static int parse_element_again(struct lvs_site *site, const struct clu_buf *element)
{
	struct clu_buf text = CLU_BUF_INIT;
	struct clu_conf *document;
	int r = clu_conf_parse(element->data, element->len, RESULT, &document, &site->errs);

	if (r < 0)
		return r;
	rg_lvs_config(clu_conf_root(document), &text);
	r = parse_again(site, &text, true);
	clu_conf_unref(document);
	clu_buf_free(&text);
	return r;
}

static int put_element(struct lvs_site *site, const char *file, const struct lvs_conf *conf, const char *name, int indent)
{
	struct clu_buf element = CLU_BUF_INIT;
	int r = lvs_to_xml(conf, name, &element);

	if (r == -EINVAL)
		r = refuse(site, file, "a name or command holds a double quote; remove it, or keep the file");
	else if (r == -EILSEQ)
		r = refuse(site, file, "a name or text is not UTF-8, or holds a control character; correct it, or keep the file");
	else if (element.len > ELEMENT_MAX)
		r = refuse(site, file, "the element is longer than 120 KiB, its limit; keep the file, or split it");
	else if (r >= 0)
		r = parse_element_again(site, &element);
	for (const char *line = element.data; r >= 0 && *line; line += strcspn(line, "\n") + 1)
		clu_buf_printf(&site->out, "%*s%.*s\n", indent, "", (int)strcspn(line, "\n"), line);
	clu_buf_free(&element);
	return r;
}

/* prelude: sets the variable LVS_PRIORITY. */
static void put_file(const struct lvs_conf *conf, const char *prelude, struct clu_buf *ret)
{
	clu_buf_str(ret, conf->pair.shell_commands ? "shell_commands = 1\n" : "");
	for (unsigned i = 0; conf->pair.shell_commands && i < LVS_NCOMMANDS; i++) {
		const char *command = conf->pair.commands[i];
		char quote = strchr(command, '"') ? '\'' : '"';

		if (*command)
			clu_buf_printf(ret, "%s = %c%s%s%c\n", lvs_command_names[i], quote,
				strstr(command, "$" LVS_PRIORITY) ? prelude : "", command, quote);
	}
	lvs_conf_dump(conf, ret);
}

int lvs_site_single(struct lvs_site *site, bool xml)
{
	const struct lvs_router *router = &site->routers[0];
	struct lvs_conf *conf = NULL;
	int r;

	site->opts.router = router->host;
	r = lvs_convert_read(router->file, &router->text, &site->opts, &conf, &site->errs, &site->warns);
	if (r >= 0 && xml) {
		r = put_element(site, router->file, conf, site->name, 0);
	} else if (r >= 0) {
		put_file(conf, "", &site->out);
		r = parse_again(site, &site->out, false);
	}
	lvs_conf_free(conf);
	return r;
}

/* ---- the files of all routers ---- */

/* The routers' files are much alike. A warning is given for the first one that has it. */
static void add_new_warnings(struct lvs_site *site, const char *lines)
{
	for (size_t len; *lines; lines += len) {
		const char *text;

		len = strcspn(lines, "\n") + 1;
		text = memchr(lines, ' ', len);
		if (!text || !memmem(clu_buf_text(&site->warns), site->warns.len, text, len - (size_t)(text - lines)))
			clu_buf_append(&site->warns, lines, len);
	}
}

static bool outranks(const struct lvs_election *a, const struct lvs_election *b)
{
	return a->priority != b->priority ? a->priority > b->priority : a->is_master && !b->is_master;
}

/* On success the group owns m->conf. */
static int join(struct lvs_site *site, struct groups *all, const struct member *m)
{
	struct group *g = all->at;
	unsigned at;

	if (!m->election.n_groups)
		return refuse(site, m->router->file, "the file has no vrrp_instance; convert it alone, with --to=xml or --to=lvs.cf");
	while (g < all->at + all->n && lvs_addr_cmp(&g->members[0].election.key, &m->election.key))
		g++;
	if (g == all->at + LVS_MAX_GROUPS)
		return refuse(site, m->router->file, "the routers have too many different instances; convert them in parts");
	for (at = 0; at < g->n; at++) {
		if (g->members[at].router == m->router)
			return refuse(site, m->router->file, "two independent instances have the same address; remove one of them");
	}
	all->n += !g->n++;
	for (; at && outranks(&m->election, &g->members[at - 1].election); at--)
		g->members[at] = g->members[at - 1];
	g->members[at] = *m;
	return 0;
}

static int read_router(struct lvs_site *site, const struct lvs_router *router, bool independent, struct groups *all)
{
	struct member m = { .router = router, .election.n_groups = 1 };
	struct lvs_convert_opts opts = site->opts;
	int r = 0;

	opts.router = router->host;
	opts.ret_election = &m.election;
	opts.ret_needless = &all->needless;
	for (unsigned i = 1; r >= 0 && i <= m.election.n_groups; i++) {
		struct clu_buf warns = CLU_BUF_INIT;

		opts.group = independent ? i : 0;
		m.election.n_groups = 0;
		r = lvs_convert_read(router->file, &router->text, &opts, &m.conf, &site->errs, &warns);
		if (r >= 0 && (r = join(site, all, &m)) < 0)
			lvs_conf_free(m.conf);
		add_new_warnings(site, warns.error ? "" : clu_buf_text(&warns));
		clu_buf_free(&warns);
	}
	return r;
}

static void warn_if_different(struct lvs_site *site, const struct member *used, const struct member *other)
{
	struct clu_buf a = CLU_BUF_INIT, b = CLU_BUF_INIT;
	const char *p, *q;

	put_file(used->conf, "", &a);
	put_file(other->conf, "", &b);
	for (p = clu_buf_text(&a), q = clu_buf_text(&b); strchr(p, '\n') && !strncmp(p, q, strcspn(p, "\n") + 1);) {
		q += strcspn(p, "\n") + 1;
		p += strcspn(p, "\n") + 1;
	}
	p += strspn(p, " ");
	q += strspn(q, " ");
	if (*p || *q)
		clu_buf_printf(&site->warns, "%s:%u: warning: this router gets the settings of %s; the first difference is '%.*s' in place of '%.*s'\n",
			other->router->file, other->election.line, used->router->file, (int)strcspn(p, "\n"), p,
			(int)strcspn(q, "\n"), q);
	clu_buf_free(&a);
	clu_buf_free(&b);
}

/* Why a failed track with a weight has moved nothing; NULL: it has. */
static const char *why_weight_is_void(const struct lvs_election *first, const struct lvs_election *second)
{
	if (!first->least_weight)
		return NULL;
	if (first->priority == LVS_OWNER_PRIORITY)
		return "priority 255 prevented that";
	if (!second->preempts)
		return "nopreempt prevented that";
	return first->least_weight <= first->priority - second->priority ? "its weight was too small for that" : NULL;
}

static void warn_of_group(struct lvs_site *site, const struct group *g)
{
	const struct lvs_election *first = &g->members[0].election, *second = &g->members[1].election;
	const char *file = g->members[0].router->file;

	if (g->n == 1 || first->n_peers >= g->n)
		clu_buf_printf(&site->warns, "%s:%u: warning: the file of a partner of %s is missing, so that router takes no part\n", file,
			first->line, first->name);
	if (g->n > 1 && why_weight_is_void(first, second))
		clu_buf_printf(&site->warns, "%s:%u: warning: a failed track of %s now moves the addresses; under keepalived %s\n", file,
			first->line, first->name, why_weight_is_void(first, second));
	for (unsigned i = 1; i < g->n; i++)
		warn_if_different(site, &g->members[0], &g->members[i]);
}

/* "": it is not known. */
static const char *host_of(const struct group *g, unsigned i)
{
	const struct member *m = &g->members[i];

	if (m->router->host)
		return m->router->host;
	return m->election.own[0] || g->n != 2 ||
			       g->members[!i].election.n_peers != 1
		       ? m->election.own
		       : g->members[!i].election.peer;
}

static int check_hosts(struct lvs_site *site, const struct group *g)
{
	for (unsigned i = 0; i < g->n; i++) {
		const char *host = host_of(g, i);
		bool usable = *host && !host[strspn(host, NAME_CHARACTERS ":")];

		for (unsigned k = 0; k < i; k++)
			usable &= strcmp(host, host_of(g, k)) != 0;
		if (!usable)
			return refuse(site, g->members[i].router->file, "its router has no address or name of its own; give one for each file with --routers");
	}
	return 0;
}

static int convert_all(struct lvs_site *site, bool independent, int (*put)(struct lvs_site *site, const struct groups *all))
{
	struct groups *all = calloc(1, sizeof(*all));
	int r = 0;

	if (!all)
		return -ENOMEM;
	for (unsigned i = 0; r >= 0 && i < site->n; i++)
		r = read_router(site, &site->routers[i], independent, all);
	for (unsigned i = 0; r >= 0 && i < all->n; i++) {
		warn_of_group(site, &all->at[i]);
		r = check_hosts(site, &all->at[i]);
	}
	if (r >= 0)
		r = put(site, all);
	lvs_convert_note(site->routers[0].file, &all->needless, &site->warns);
	for (struct group *g = all->at; g < all->at + all->n; g++) {
		while (g->n)
			lvs_conf_free(g->members[--g->n].conf);
	}
	clu_buf_free(&all->needless);
	free(all);
	return r;
}

static bool fails_back(const struct group *g)
{
	return g->members[0].election.preempts && g->members[0].election.priority > g->members[g->n - 1].election.priority;
}

static int put_pair(struct lvs_site *site, const struct groups *all)
{
	const struct group *g = &all->at[0];
	const struct lvs_election *first = &g->members[0].election;
	double advert_s = first->advert_ms / 1000.0;
	char prelude[80];

	if (all->n != 1)
		return refuse(site, site->routers[1].file, "the routers have different floating addresses; name the two files of one pair");
	clu_buf_printf(&site->out, "primary = %s\nbackup = %s\nbackup_active = 1\nfailback = %d\nkeepalive = %g\ndeadtime = %g\n",
		host_of(g, 0), host_of(g, 1), fails_back(g), advert_s, 3 * advert_s);
	if (fails_back(g) && first->preempt_delay_s)
		clu_buf_printf(&site->out, "failback_delay = %u\n", first->preempt_delay_s);
	snprintf(prelude, sizeof(prelude), "export " LVS_PRIORITY "=$((PULSE_PRIMARY ? %u : %u)); ", first->priority,
		g->members[1].election.priority);
	put_file(g->members[0].conf, prelude, &site->out);
	return parse_again(site, &site->out, false);
}

int lvs_site_pair(struct lvs_site *site)
{
	return convert_all(site, false, put_pair);
}

/* Of service, failover domain and resource. The number keeps equal names of different files apart. */
static void name_group(const struct lvs_site *site, const struct groups *all, unsigned i, char ret[LVS_NAME_MAX])
{
	if (all->n == 1)
		snprintf(ret, LVS_NAME_MAX, "%s", site->name);
	else
		snprintf(ret, LVS_NAME_MAX, "%.20s%u-%.24s", site->name, i + 1, all->at[i].members[0].election.name);
	while (*(ret += strspn(ret, NAME_CHARACTERS)))
		*ret = '_';
}

static void put_domain(const struct group *g, const char *name, struct clu_buf *ret)
{
	unsigned rank = 1;

	clu_buf_printf(ret, "    <failoverdomain name=\"%s\" ordered=\"1\" restricted=\"1\" nofailback=\"%d\">\n", name, !fails_back(g));
	for (unsigned i = 0; i < g->n; i++) {
		rank += i && g->members[i].election.priority != g->members[i - 1].election.priority;
		clu_buf_printf(ret, "      <failoverdomainnode name=\"%s\" priority=\"%u\"/>\n", host_of(g, i), rank);
	}
	clu_buf_str(ret, "    </failoverdomain>\n");
}

static int put_cluster(struct lvs_site *site, const struct groups *all)
{
	char name[LVS_NAME_MAX];
	int r = 0;

	clu_buf_str(&site->out, "<rm>\n  <failoverdomains>\n");
	for (unsigned i = 0; i < all->n; i++) {
		name_group(site, all, i, name);
		put_domain(&all->at[i], name, &site->out);
	}
	clu_buf_str(&site->out, "  </failoverdomains>\n");
	for (unsigned i = 0; r >= 0 && i < all->n; i++) {
		const struct member *first = &all->at[i].members[0];

		name_group(site, all, i, name);
		clu_buf_printf(&site->out, "  <service name=\"%s\" domain=\"%s\" recovery=\"relocate\">\n", name, name);
		r = put_element(site, first->router->file, first->conf, name, 4);
		clu_buf_str(&site->out, "  </service>\n");
	}
	clu_buf_str(&site->out, "</rm>\n");
	return r;
}

int lvs_site_cluster(struct lvs_site *site)
{
	return convert_all(site, true, put_cluster);
}
