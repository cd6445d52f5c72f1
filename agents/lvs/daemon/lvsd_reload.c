/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A configuration is admitted and takes effect: at the start, at a reload, and when a host name gets an address. */
#include "config.h"

#include "lvsd_priv.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "clu_hash.h"
#include "clu_running.h"
#include "lvs_clock.h"
#include "lvs_cluster.h"
#include "lvs_parse.h"
#include "lvs_sysctl.h"

#define NAMES_MS 2000 /* so long a reload waits for the addresses of its host names; then it takes effect without them */

int lvsd_admit(struct lvsd *l, const char *file, const struct lvs_conf *conf, struct clu_buf *why)
{
	struct lvs_key key;
	int r = l->director->ops->check(file, conf, why);

	/* A file that is in place starts, with a warning: its other services work. */
	if (r == -EDOM && !lvs_core_conf(l->core))
		r = 0;
	if (r >= 0)
		r = lvs_key_load(conf->key_file, &key, why);
	if (r >= 0)
		r = lvsd_addrs_probe_begin(l->addrs, conf, !lvs_core_conf(l->core), why);
	if (r < 0)
		(void)lvsd_addrs_probe_end(l->addrs, conf, why);
	return r;
}

static bool has_mark_ports(const struct lvs_conf *conf)
{
	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		if (conf->virtuals[i].active && conf->virtuals[i].mark_ports.n)
			return true;
	}
	return false;
}

/* Without nf_tables a file of Piranha's still works with the administrator's own marks. */
static int apply_marks(struct lvsd *l, const struct lvs_conf *conf, struct clu_buf *why)
{
	bool needed = lvs_marks_needed(conf);
	int r = needed ? lvs_marks_apply(l->marks, conf, why) : l->has_marks ? lvs_marks_clear(l->marks, why)
									     : 0;

	if (r >= 0) {
		l->has_marks = needed;
		return 0;
	}
	clu_buf_str(why, "; packets are not marked: mark them with your own rules and write set_marks = 0\n");
	return has_mark_ports(conf) ? r : 0;
}

int lvsd_ensure_forwarding(const struct lvs_conf *conf, struct clu_buf *why)
{
	struct clu_buf changed = CLU_BUF_INIT;
	int r = lvs_sysctl_forwarding(conf, &changed, why);

	lvsd_log_lines(CLU_NOTICE, clu_buf_text(&changed));
	clu_buf_free(&changed);
	return r;
}

/* Settings and table, then addresses, then checks (doc/original/lvs.md 5). Ownership of conf passes. */
static int commit(struct lvsd *l, enum lvs_event_type type, struct lvs_conf *conf, struct clu_buf *why)
{
	struct lvs_event ev = { .type = type, .u.conf = conf };
	struct lvs_actions later = { NULL, 0, 0 };
	bool first = !lvs_core_conf(l->core);
	int r = lvsd_ensure_forwarding(conf, why);

	if (r < 0) {
		lvs_conf_free(conf);
		return r;
	}
	(void)l->director->ops->timeouts(l->director, conf->tcp_timeout_s, conf->tcpfin_timeout_s, conf->udp_timeout_s, why);
	r = lvsd_feed(l, &ev, &later);
	if (r < 0)
		clu_buf_printf(why, "%s\n", l->apply_error ? l->apply_why : strerror(-r));
	else
		r = apply_marks(l, conf, why);
	if (r >= 0 && first)
		r = lvsd_addrs_probe_end(l->addrs, conf, why);
	if (r >= 0) {
		lvsd_handover_configure(l, conf, why);
		r = lvsd_addrs_apply(l->addrs, conf, why);
	}
	lvsd_record(l);
	if ((r < 0 && first) || l->in_standby)
		later.n = 0;
	lvsd_start_checks(l, &later);
	return r;
}

int lvsd_commit_first(struct lvsd *l, struct lvs_conf *conf, struct clu_buf *why)
{
	return commit(l, LVS_EV_CONFIG, conf, why);
}

static void keep_verdict(struct lvsd *l, int r, const struct clu_buf *why)
{
	if (r < 0)
		clu_log(CLU_ERR, "the configuration is refused; the earlier one goes on");
	else
		clu_buf_str(&l->reload_warnings, clu_buf_text(why));
	lvsd_log_lines(r < 0 ? CLU_ERR : CLU_WARNING, clu_buf_text(why));
	lvsd_changed(l);
	free(l->reload_error);
	l->reload_error = r < 0 ? strdup(why->len ? clu_buf_text(why) : strerror(-r)) : NULL;
}

/* No probe finds a service on this node. Its move would take the address away, and the router could then start nowhere. */
static int refuse_addresses_of_services(struct lvsd *l, const struct lvs_conf *conf, struct clu_buf *why)
{
	struct lvs_float floats[LVSD_MAX_FLOATS];
	unsigned n = clu_running("rgmanager") ? lvsd_floats(conf, floats) : 0;
	struct clu_buf service = CLU_BUF_INIT;
	char text[LVS_ADDR_TEXT];
	int r = 0;

	for (unsigned i = 0; i < n && r == 0; i++) {
		r = lvsd_addrs_is_foreign(l->addrs, &floats[i], why);
		if (r <= 0)
			continue;
		r = lvs_cluster_other_owner(l->opts->name, &floats[i].addr, &service, why);
		if (r > 0)
			clu_buf_printf(why, "%s belongs to %s, which can move without the router; choose another address, or"
					    " remove it from that service\n",
				lvs_addr_text(&floats[i].addr, text), clu_buf_text(&service));
	}
	clu_buf_free(&service);
	return r > 0 ? -EADDRINUSE : r;
}

static int admit_whole(struct lvsd *l, const char *file, struct lvs_conf *conf, struct clu_buf *why)
{
	int r;

	lvs_names_fill(lvsd_lookup_names(l->lookup), conf);
	r = refuse_addresses_of_services(l, conf, why);
	if (r >= 0)
		r = lvsd_admit(l, file, conf, why);
	return r < 0 ? r : lvsd_addrs_probe_end(l->addrs, conf, why);
}

/* The host names of what was read again have addresses, or have had their time. */
static void commit_next(struct lvsd *l)
{
	struct clu_buf why = CLU_BUF_INIT, again = CLU_BUF_INIT;
	struct lvs_conf *conf = l->next, *old = NULL;
	int r = admit_whole(l, l->opts->conf_file, conf, &why);

	l->next = NULL;
	lvsd_timer_set(l, &l->next_timer, UINT64_MAX, NULL);
	if (r >= 0)
		r = lvs_conf_copy(lvs_core_conf(l->core), &old);
	if (r < 0) {
		lvs_conf_free(conf);
	} else if ((r = commit(l, LVS_EV_CONFIG, conf, &why)) < 0) {
		/* The kernel has refused it, perhaps half way. */
		if (commit(l, LVS_EV_CONFIG, old, &again) < 0)
			clu_buf_printf(&why, "the earlier configuration fails too: %s", clu_buf_text(&again));
		old = NULL;
	}
	if (r < 0)
		(void)lvsd_lookup_want(l->lookup, lvs_core_conf(l->core));
	else if ((r = lvsd_audit(l, NULL, &why)) < 0)
		clu_buf_str(&why, "\n");
	keep_verdict(l, r, &why);
	lvs_conf_free(old);
	clu_buf_free(&why);
	clu_buf_free(&again);
}

void lvsd_on_names(void *ctx)
{
	struct lvsd *l = ctx;
	struct clu_buf why = CLU_BUF_INIT;
	struct lvs_conf *conf;

	if (l->next) {
		if (!lvs_names_pending(lvsd_lookup_names(l->lookup)))
			commit_next(l);
		return;
	}
	if (lvs_conf_copy(lvs_core_conf(l->core), &conf) < 0) {
		clu_log(CLU_ERR, "the new address of a host name cannot be used: out of memory; free some, then lvsd --reload");
		return;
	}
	lvs_names_fill(lvsd_lookup_names(l->lookup), conf);
	lvsd_log_lines(commit(l, LVS_EV_NAMES, conf, &why) < 0 ? CLU_ERR : CLU_WARNING, clu_buf_text(&why));
	clu_buf_free(&why);
}

uint64_t lvsd_file_digest(const char *file)
{
	struct clu_buf text = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	uint64_t digest;

	(void)lvs_conf_read_file(file, &text, &errs);
	digest = clu_fnv64(CLU_FNV64_BASIS, text.data, text.len);
	clu_buf_free(&text);
	clu_buf_free(&errs);
	return digest;
}

void lvsd_reload(struct lvsd *l)
{
	struct clu_buf errs = CLU_BUF_INIT;
	int r;

	clu_log(CLU_NOTICE, "rereading configuration file %s", l->opts->conf_file);
	if (l->next)
		commit_next(l);
	clu_buf_free(&l->reload_warnings);
	l->digest = lvsd_file_digest(l->opts->conf_file);
	r = lvsd_load(l->opts, &l->next, &errs, &l->reload_warnings);
	lvsd_log_lines(CLU_WARNING, clu_buf_text(&l->reload_warnings));
	if (r >= 0 && (r = lvsd_lookup_want(l->lookup, l->next)) < 0)
		l->next = lvs_conf_free(l->next);
	if (r < 0)
		keep_verdict(l, r, &errs);
	else if (lvs_names_pending(lvsd_lookup_names(l->lookup)))
		lvsd_timer_set(l, &l->next_timer, lvs_now_ms() + NAMES_MS, commit_next);
	else
		commit_next(l);
	clu_buf_free(&errs);
}

int lvsd_dry_run(struct lvsd *l, const struct lvsd_opts *from, struct clu_buf *changes, struct clu_buf *errs,
	struct clu_buf *warns)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct lvs_conf *conf = NULL;
	int r = lvsd_load(from, &conf, errs, warns);

	if (r >= 0)
		r = admit_whole(l, from->conf_file, conf, &why);
	clu_buf_str(r < 0 ? errs : warns, clu_buf_text(&why));
	if (r >= 0)
		r = lvs_conf_difference(lvs_core_conf(l->core), conf, changes);
	lvs_conf_free(conf);
	clu_buf_free(&why);
	return r;
}
