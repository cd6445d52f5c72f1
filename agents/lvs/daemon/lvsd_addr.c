/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvsd_addr.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_log.h"
#include "clu_running.h"
#include "ip_keeper.h"

#define ANNOUNCE_TIMES 5 /* doc/original/lvs.md 5 */
#define PROBE_MS 12 /* hosts answer ARP in well under a millisecond; the table is loaded meanwhile */
#define SHORT_PROBE_MS 1
#define SERVER_PROBE_MS 100
#define WHY_MAX 256

struct held {
	struct hwip_kept kept;
	unsigned announced;
	bool wanted;
	bool borrowed; /* the machine had it before: it is served, but never added, changed or removed */
};

struct probe {
	pthread_t thread;
	struct hwip_addr addr;
	struct hwip_link link;
	unsigned wait_ms;
	int result;
	uint8_t holder[6];
	char why[WHY_MAX];
};

struct lvsd_addrs {
	qb_loop_t *loop;
	struct hwip *hwip;
	struct held held[LVSD_MAX_FLOATS];
	unsigned n;
	struct probe *probes;
	unsigned n_probes;
	bool short_probe;
	bool has_new_index;
	qb_loop_timer_handle timer;
	bool timing;
};

struct lvsd_addrs *lvsd_addrs_new(qb_loop_t *loop, struct clu_buf *why)
{
	struct lvsd_addrs *a = calloc(1, sizeof(*a));
	char text[WHY_MAX] = "out of memory";

	if (a && hwip_open(&a->hwip, text, sizeof(text)) == 0) {
		a->loop = loop;
		return a;
	}
	clu_buf_printf(why, "%s\n", text);
	return lvsd_addrs_free(a);
}

struct lvsd_addrs *lvsd_addrs_free(struct lvsd_addrs *a)
{
	struct clu_buf none = CLU_BUF_INIT;

	if (!a)
		return NULL;
	(void)lvsd_addrs_probe_end(a, NULL, &none);
	clu_buf_free(&none);
	if (a->timing)
		(void)qb_loop_timer_del(a->loop, a->timer);
	hwip_close(a->hwip);
	free(a);
	return NULL;
}

static void add_float(const struct lvs_float *f, struct lvs_float ret[LVSD_MAX_FLOATS], unsigned *n)
{
	if (f->addr.family == AF_UNSPEC || *n == LVSD_MAX_FLOATS)
		return;
	for (unsigned i = 0; i < *n; i++) {
		if (!lvs_addr_cmp(&ret[i].addr, &f->addr))
			return;
	}
	ret[(*n)++] = *f;
}

unsigned lvsd_floats(const struct lvs_conf *conf, struct lvs_float ret[LVSD_MAX_FLOATS])
{
	unsigned n = 0;

	/* The inside address first: the real servers' way back must be there before the first request. */
	for (const struct lvs_float *g = conf->nat_routers; g < conf->nat_routers + LVS_MAX_GATEWAYS; g++) {
		if (conf->method == LVS_NAT || lvs_conf_uses_nat(conf, g->addr.family))
			add_float(g, ret, &n);
	}
	for (unsigned i = 0; i < conf->n_virtuals; i++) {
		if (conf->virtuals[i].active)
			add_float(&conf->virtuals[i].vip, ret, &n);
	}
	for (unsigned i = 0; i < conf->n_plain; i++)
		add_float(&conf->plain[i], ret, &n);
	return n;
}

static struct hwip_addr to_hwip(const struct lvs_float *f)
{
	struct hwip_addr h = { .family = f->addr.family, .prefix = f->has_prefix ? f->prefix : HWIP_NO_PREFIX };

	memcpy(h.bytes, f->addr.a, sizeof(h.bytes));
	return h;
}

/*
 * Without a netmask: that of the network which the device is in already. A
 * device without one: COMPAT, the class of the address, as ifconfig did.
 */
static int set_default_prefix(struct lvsd_addrs *a, struct hwip_addr *h, const char *dev, char why[WHY_MAX])
{
	struct hwip_choice only = { .only = dev, .need_carrier = false };
	struct hwip_link link;
	int r = hwip_choose(a->hwip, h, &only, &link, &h->prefix, why, WHY_MAX);

	if (r != -ENODEV && r != -ENETDOWN)
		return r;
	if (h->family == AF_INET6)
		h->prefix = 64;
	else
		h->prefix = h->bytes[0] < 128 ? 8 : (h->bytes[0] < 192 ? 16 : 24);
	return 0;
}

static int report(int error, const char *said, struct clu_buf *why)
{
	clu_buf_printf(why, "%s\n", said);
	return error;
}

static int resolve(struct lvsd_addrs *a, const struct lvs_float *f, struct hwip_addr *ret, struct hwip_link *ret_link,
	struct clu_buf *why)
{
	char text[WHY_MAX] = "";
	int r = hwip_link_get(a->hwip, f->dev, 0, ret_link, text, sizeof(text));

	*ret = to_hwip(f);
	if (r == 0 && ret->prefix == HWIP_NO_PREFIX)
		r = set_default_prefix(a, ret, f->dev, text);
	return r < 0 ? report(r, text, why) : 0;
}

static struct held *find_held(struct lvsd_addrs *a, const struct hwip_addr *h, const char *dev)
{
	for (unsigned i = 0; i < a->n; i++) {
		if (hwip_addr_equal(&a->held[i].kept.addr, h) && !strcmp(a->held[i].kept.link.name, dev))
			return &a->held[i];
	}
	return NULL;
}

/* In a pair or cluster, a floating address must leave with the router, whoever has added it. */
static bool can_move(const struct lvs_conf *conf)
{
	return conf->pair.backup_active || !strcasecmp(conf->service, "fos") || clu_running("rgmanager");
}

/* An enum hwip_place, or negative errno. From HWIP_ON_OTHER_DEVICE on, the machine answers neighbours for the address. */
static int place_of(struct lvsd_addrs *a, const struct hwip_addr *h, int ifindex, struct clu_buf *why)
{
	char said[WHY_MAX] = "";
	int place = hwip_place_of(a->hwip, h, ifindex, said, sizeof(said));

	if (place == -EADDRINUSE) /* the kernel does not use a duplicate */
		return HWIP_NOWHERE;
	return place < 0 ? report(place, said, why) : place;
}

/* Our address under another device name than f's, or NULL. put_on() removes it before it adds f. */
static const struct hwip_kept *find_former(const struct lvsd_addrs *a, const struct lvs_float *f)
{
	struct hwip_addr addr = to_hwip(f);

	for (const struct held *h = a->held; h < a->held + a->n; h++) {
		if (!h->borrowed && hwip_addr_equal(&h->kept.addr, &addr) && strcmp(h->kept.link.name, f->dev))
			return &h->kept;
	}
	return NULL;
}

/* put_on() would fail, unless the address is ours and only changes its device. */
static int refuse_on_other_device(struct lvsd_addrs *a, const struct lvs_float *f, struct clu_buf *why)
{
	const struct hwip_kept *former = find_former(a, f);
	char text[LVS_ADDR_TEXT], said[WHY_MAX] = "";
	int rank = former ? hwip_rank_of(a->hwip, &former->addr, former->link.ifindex, said, sizeof(said)) : HWIP_ABSENT;

	if (rank != HWIP_ABSENT)
		return rank < 0 ? report(rank, said, why) : 0;
	(void)lvs_addr_text(&f->addr, text);
	clu_buf_printf(why, "%s cannot be added to %s: another device of this machine has it; see \"ip address show to %s\","
			    " and correct the address or the device in the file\n",
		text, f->dev, text);
	return -EEXIST;
}

static int refuse_own_address(struct lvsd_addrs *a, const struct lvs_float *f, const struct hwip_link *link, struct clu_buf *why)
{
	const struct hwip_kept *former = find_former(a, f);
	struct hwip_addr h = to_hwip(f);
	char text[LVS_ADDR_TEXT], said[WHY_MAX] = "";
	int rank;

	if (former && former->link.ifindex == link->ifindex) /* the device was renamed */
		return 0;
	rank = hwip_rank_of(a->hwip, &h, link->ifindex, said, sizeof(said));
	if (rank != HWIP_PRIMARY)
		return rank < 0 ? report(rank, said, why) : 0;
	clu_buf_printf(why, "%s is this machine's own address on %s, and cannot move; choose another address, or"
			    " remove this one if another program has left it\n",
		lvs_addr_text(&f->addr, text), link->name);
	return -EEXIST;
}

int lvsd_addrs_is_foreign(struct lvsd_addrs *a, const struct lvs_float *f, struct clu_buf *why)
{
	struct hwip_addr h = to_hwip(f);
	char said[WHY_MAX] = "";
	struct hwip_link link;
	int r;

	for (unsigned i = 0; i < a->n; i++)
		if (hwip_addr_equal(&a->held[i].kept.addr, &h))
			return 0;
	r = hwip_link_get(a->hwip, f->dev, 0, &link, said, sizeof(said));
	if (r < 0)
		return r == -ENODEV ? 0 : report(r, said, why);
	r = place_of(a, &h, link.ifindex, why);
	return r < 0 ? r : r >= HWIP_ON_OTHER_DEVICE;
}

static void *probe_main(void *arg)
{
	struct probe *p = arg;

	p->result = hwip_probe_holder(&p->addr, &p->link, p->wait_ms, p->holder, p->why, sizeof(p->why));
	return NULL;
}

/* Netmask and label change only when an address is added anew, and the routes through it would be lost meanwhile. */
static void warn_if_kept(const struct held *h, const struct lvs_float *f, struct clu_buf *why)
{
	bool other_label = h->kept.addr.family == AF_INET && strcmp(h->kept.label, f->label) != 0;
	char text[HWIP_TEXT_MAX];

	if (!other_label && (!f->has_prefix || f->prefix == h->kept.addr.prefix))
		return;
	hwip_format(&h->kept.addr, text);
	clu_buf_printf(why, "address %s keeps its netmask and its label %s while it is up; to change them, move the router,"
			    " or stop and start it\n",
		text, h->kept.label);
}

int lvsd_addrs_probe_begin(struct lvsd_addrs *a, const struct lvs_conf *conf, bool start, struct clu_buf *why)
{
	struct lvs_float floats[LVSD_MAX_FLOATS];
	unsigned n = lvsd_floats(conf, floats);
	char text[LVS_ADDR_TEXT];
	int r = 0;

	a->probes = calloc(n ? n : 1, sizeof(*a->probes));
	if (!a->probes)
		return -ENOMEM;
	for (unsigned i = 0; i < n; i++) {
		struct probe *p = &a->probes[a->n_probes];
		int one = resolve(a, &floats[i], &p->addr, &p->link, why);
		const struct held *held = one < 0 ? NULL : find_held(a, &p->addr, floats[i].dev);
		int place;

		if (held && !held->borrowed)
			warn_if_kept(held, &floats[i], why);
		if (one >= 0 && (start || !held) && !p->link.carrier) {
			clu_buf_printf(why, "device %s of address %s has no link; check cable and switch, and that it is up\n",
				p->link.name, lvs_addr_text(&floats[i].addr, text));
			one = -ENOLINK;
		}
		place = one < 0 ? one : place_of(a, &p->addr, p->link.ifindex, why);
		if (place < 0)
			one = place;
		else if (place == HWIP_ON_OTHER_DEVICE && !(held && held->borrowed))
			one = refuse_on_other_device(a, &floats[i], why);
		else if (place == HWIP_ON_ITS_DEVICE && !held && can_move(conf))
			one = refuse_own_address(a, &floats[i], &p->link, why);
		r = r ? r : one;
		/* What is on this machine already answers for itself. */
		if (one < 0 || place >= HWIP_ON_OTHER_DEVICE)
			continue;
		p->wait_ms = a->short_probe ? SHORT_PROBE_MS : PROBE_MS;
		a->n_probes += !pthread_create(&p->thread, NULL, probe_main, p);
	}
	return r;
}

void lvsd_addrs_shorten_probe(struct lvsd_addrs *a)
{
	a->short_probe = true;
}

static void begin_probe(struct lvsd_addrs *a, const struct hwip_kept *k)
{
	struct probe *p = &a->probes[a->n_probes];

	*p = (struct probe){ .addr = k->addr, .link = k->link, .wait_ms = PROBE_MS };
	a->n_probes += !pthread_create(&p->thread, NULL, probe_main, p);
}

int lvsd_addrs_probe_held(struct lvsd_addrs *a, const struct lvs_conf *conf, struct clu_buf *why)
{
	a->probes = calloc(a->n + 1, sizeof(*a->probes));
	if (!a->probes)
		return -ENOMEM;
	for (unsigned i = 0; i < a->n; i++)
		begin_probe(a, &a->held[i].kept);
	return lvsd_addrs_probe_end(a, conf, why);
}

static bool is_router(const struct lvs_pair *pair, const struct lvs_server *s)
{
	char text[LVS_ADDR_TEXT];
	const char *name = s->host[0] ? s->host : lvs_addr_text(&s->addr, text);

	return !strcmp(name, pair->primary) || !strcmp(name, pair->backup);
}

/* A server of direct routing or a tunnel has the virtual address by right. Is such a one the host that answered? */
static const struct lvs_server *answering_server(const struct lvs_conf *conf, const struct probe *p)
{
	for (unsigned i = 0; conf && i < conf->n_virtuals; i++) {
		const struct lvs_virtual *v = &conf->virtuals[i];
		struct hwip_addr vip = to_hwip(&v->vip);

		for (unsigned k = 0; v->active && hwip_addr_equal(&vip, &p->addr) && k < v->n_servers; k++) {
			const struct lvs_server *s = &v->servers[k];
			struct hwip_addr rip = to_hwip(&(struct lvs_float){ .addr = s->addr });
			uint8_t mac[6];

			if (s->addr.family == vip.family && lvs_method_of(conf, v, s) != LVS_NAT && !is_router(&conf->pair, s) &&
				hwip_probe_holder(&rip, &p->link, SERVER_PROBE_MS, mac, NULL, 0) == -EADDRINUSE &&
				!memcmp(mac, p->holder, sizeof(mac)))
				return s;
		}
	}
	return NULL;
}

int lvsd_addrs_probe_end(struct lvsd_addrs *a, const struct lvs_conf *conf, struct clu_buf *why)
{
	int r = 0;

	for (unsigned i = 0; i < a->n_probes; i++) {
		struct probe *p = &a->probes[i];
		const struct lvs_server *s;
		char text[HWIP_TEXT_MAX];

		pthread_join(p->thread, NULL);
		s = p->result == -EADDRINUSE ? answering_server(conf, p) : NULL;
		if (s) {
			hwip_format(&p->addr, text);
			clu_buf_printf(why, "real server %s answers ARP for %s, so clients may bypass the router; run"
					    " \"lvs_realserver start\" there, or set arp_ignore = 1 and arp_announce = 2\n",
				s->name, text);
		} else if (p->result == -EADDRINUSE) {
			clu_buf_printf(why, "%s\n", p->why);
			r = -EADDRINUSE;
		} else if (p->result < 0) {
			/* Not being able to ask is no reason not to serve. */
			clu_log(CLU_WARNING, "duplicate address check: %s", p->why);
		}
	}
	free(a->probes);
	a->probes = NULL;
	a->n_probes = 0;
	return r;
}

static void on_announce(void *data);

static void arm(struct lvsd_addrs *a)
{
	if (!a->timing)
		a->timing = !qb_loop_timer_add(a->loop, QB_LOOP_MED, UINT64_C(1000000000), a, on_announce, &a->timer);
}

static void announce(struct lvsd_addrs *a)
{
	char why[WHY_MAX] = "";
	bool more = false, any = false;

	for (unsigned i = 0; i < a->n; i++) {
		struct held *h = &a->held[i];

		if (h->announced >= ANNOUNCE_TIMES)
			continue;
		if (hwip_announce(&h->kept.addr, &h->kept.link, why, sizeof(why)) < 0)
			clu_log(CLU_WARNING, "%s", why);
		h->announced++;
		any = true;
		more |= h->announced < ANNOUNCE_TIMES;
	}
	if (more)
		arm(a);
	else if (any)
		clu_log(CLU_INFO, "gratuitous lvs arps finished");
}

static void on_announce(void *data)
{
	struct lvsd_addrs *a = data;

	a->timing = false;
	announce(a);
}

void lvsd_addrs_announce(struct lvsd_addrs *a)
{
	for (unsigned i = 0; i < a->n; i++)
		a->held[i].announced = 0;
	announce(a);
}

static int take_away(struct lvsd_addrs *a, unsigned i, struct clu_buf *why)
{
	struct held *h = &a->held[i];
	char text[HWIP_TEXT_MAX], said[WHY_MAX] = "";
	struct hwip_link now = h->kept.link;
	/* The device may have been renamed, or made anew. */
	int r = h->borrowed ? 0 : hwip_link_get(a->hwip, h->kept.link.name, 0, &now, said, sizeof(said));

	if (!h->borrowed && (r == 0 || r == -ENODEV))
		r = hwip_del(a->hwip, &h->kept.addr, h->kept.link.ifindex, said, sizeof(said));
	if (!h->borrowed && r == 0 && now.ifindex != h->kept.link.ifindex)
		r = hwip_del(a->hwip, &h->kept.addr, now.ifindex, said, sizeof(said));
	hwip_format(&h->kept.addr, text);
	/* A device that is gone took its addresses along. */
	if (r < 0 && r != -ENODEV)
		return report(r, said, why);
	clu_log(CLU_INFO, "address %s %s %s", text, h->borrowed ? "stays on" : "is off", h->kept.link.name);
	memmove(h, h + 1, (a->n - i - 1) * sizeof(*h));
	a->n--;
	return 0;
}

int lvsd_addrs_remove_stray(struct lvsd_addrs *a, const struct lvs_float *f, char *why, size_t size)
{
	struct hwip_addr h = to_hwip(f);
	struct hwip_link link;
	int r = hwip_link_get(a->hwip, f->dev, 0, &link, why, size);

	if (r < 0)
		return r == -ENODEV ? 0 : r;
	r = hwip_rank_of(a->hwip, &h, link.ifindex, why, size);
	if (r != HWIP_SECONDARY && r != HWIP_ALIAS)
		return r < 0 ? r : 0;
	r = hwip_del(a->hwip, &h, link.ifindex, why, size);
	return r < 0 ? r : 1;
}

static int put_on(struct lvsd_addrs *a, const struct lvs_conf *conf, const struct lvs_float *f, struct clu_buf *why)
{
	struct held h = { .wanted = true };
	char text[HWIP_TEXT_MAX], said[WHY_MAX] = "";
	struct held *old, *it;
	struct hwip_kept kept;
	int r = resolve(a, f, &h.kept.addr, &h.kept.link, why);

	/* An address that could not be examined stays. */
	if (r < 0 && r != -ENODEV && (old = find_held(a, &h.kept.addr, f->dev)))
		old->wanted = true;
	for (unsigned i = a->n; r >= 0 && i-- > 0;) {
		if (hwip_addr_equal(&a->held[i].kept.addr, &h.kept.addr) && strcmp(a->held[i].kept.link.name, f->dev))
			r = take_away(a, i, why);
	}
	if (r < 0)
		return r;
	old = find_held(a, &h.kept.addr, f->dev);
	if (old) {
		old->wanted = true;
	} else {
		r = hwip_rank_of(a->hwip, &h.kept.addr, h.kept.link.ifindex, said, sizeof(said));
		if (r < 0)
			return report(r, said, why);
		snprintf(h.kept.label, sizeof(h.kept.label), "%s", f->label);
		h.borrowed = r != HWIP_ABSENT && !can_move(conf);
	}
	it = old ? old : &h;
	kept = it->kept;
	kept.link = h.kept.link; /* the device may have been made anew */
	/* Checks must not leave from a virtual address: servers of direct routing have it too, and would answer themselves. */
	kept.deprecated = lvs_addr_cmp(&f->addr, &conf->nat_routers[0].addr) &&
			  lvs_addr_cmp(&f->addr, &conf->nat_routers[1].addr);
	r = it->borrowed ? 0 : hwip_kept_put(a->hwip, &kept, said, sizeof(said));
	if (r < 0)
		return report(r, said, why);
	it->kept = kept;
	if (old || a->n == LVSD_MAX_FLOATS)
		return 0;
	a->held[a->n++] = h;
	hwip_format(&h.kept.addr, text);
	clu_log(CLU_NOTICE, "address %s is on %s%s", text, h.kept.label, h.borrowed ? " already, and will stay there" : "");
	return 0;
}

int lvsd_addrs_apply(struct lvsd_addrs *a, const struct lvs_conf *conf, struct clu_buf *why)
{
	struct lvs_float floats[LVSD_MAX_FLOATS];
	unsigned n = lvsd_floats(conf, floats);
	int first = 0;

	for (unsigned i = 0; i < a->n; i++)
		a->held[i].wanted = false;
	for (unsigned i = 0; i < n; i++) {
		int r = put_on(a, conf, &floats[i], why);

		first = first ? first : r;
	}
	announce(a);
	for (unsigned i = a->n; i-- > 0;) {
		int r = a->held[i].wanted ? 0 : take_away(a, i, why);

		first = first ? first : r;
	}
	return first;
}

int lvsd_addrs_down(struct lvsd_addrs *a, struct clu_buf *why)
{
	int first = 0;

	for (unsigned i = a->n; i-- > 0;) {
		int r = take_away(a, i, why);

		first = first ? first : r;
	}
	return first;
}

static int check(struct lvsd_addrs *a, struct held *h, char why[WHY_MAX])
{
	int before = h->kept.link.ifindex, r = hwip_kept_check(a->hwip, &h->kept, why, WHY_MAX);

	a->has_new_index |= h->kept.link.ifindex != before;
	if (r > 0) {
		h->announced = 0;
		announce(a);
	}
	return r;
}

int lvsd_addrs_verify(struct lvsd_addrs *a, struct clu_buf *why)
{
	int first = 0;

	for (unsigned i = 0; i < a->n; i++) {
		char said[WHY_MAX] = "";
		int r = check(a, &a->held[i], said);

		if (r < 0 && !first) {
			clu_buf_str(why, said);
			first = r;
		}
	}
	return first;
}

static void put_back(struct lvsd_addrs *a, struct held *h)
{
	char text[HWIP_TEXT_MAX], said[WHY_MAX] = "";

	hwip_format(&h->kept.addr, text);
	if (hwip_kept_put(a->hwip, &h->kept, said, sizeof(said)) < 0)
		clu_log(CLU_ERR, "%s", said);
	else
		clu_log(CLU_WARNING, "address %s was removed from %s, and is put back", text, h->kept.link.name);
	h->announced = 0;
}

void lvsd_addrs_restore(struct lvsd_addrs *a, const struct lvs_conf *conf)
{
	char said[WHY_MAX];

	a->probes = calloc(a->n + 1, sizeof(*a->probes));
	for (struct held *h = a->held; a->probes && h < a->held + a->n; h++) {
		if (!h->borrowed && check(a, h, said) == -EADDRNOTAVAIL)
			begin_probe(a, &h->kept);
	}
	for (unsigned i = 0; a->probes && i < a->n_probes; i++) {
		struct probe *p = &a->probes[i];

		pthread_join(p->thread, NULL);
		if (p->result != -EADDRINUSE || answering_server(conf, p))
			put_back(a, find_held(a, &p->addr, p->link.name));
		else
			clu_log(CLU_ERR, "%s", p->why);
	}
	if (a->n_probes)
		announce(a);
	free(a->probes);
	a->probes = NULL;
	a->n_probes = 0;
}

bool lvsd_addrs_take_new_index(struct lvsd_addrs *a)
{
	bool has = a->has_new_index;

	a->has_new_index = false;
	return has;
}

json_t *lvsd_addrs_json(const struct lvsd_addrs *a, bool for_record)
{
	json_t *list = json_array();

	for (unsigned i = 0; i < a->n; i++) {
		const struct hwip_kept *k = &a->held[i].kept;
		char text[HWIP_TEXT_MAX];
		json_t *item;

		if (a->held[i].borrowed && for_record)
			continue;
		hwip_format(&k->addr, text);
		item = json_pack("{s:s, s:s, s:s}", "address", text, "device", k->link.name, "label", k->label);
		if (for_record)
			json_object_set_new(item, "ifindex", json_integer(k->link.ifindex));
		json_array_append_new(list, item);
	}
	return list;
}

int lvsd_addrs_adopt(struct lvsd_addrs *a, const json_t *list, struct clu_buf *why)
{
	json_t *item;
	size_t i;

	json_array_foreach((json_t *)list, i, item)
	{
		const char *text = json_string_value(json_object_get(item, "address"));
		const char *dev = json_string_value(json_object_get(item, "device"));
		const char *label = json_string_value(json_object_get(item, "label"));
		int ifindex = (int)json_integer_value(json_object_get(item, "ifindex"));
		struct held h = { .announced = 0 };
		char said[WHY_MAX] = "";
		int r;

		if (a->n == LVSD_MAX_FLOATS || !text || !dev || hwip_parse(text, AF_UNSPEC, &h.kept.addr, NULL, 0) < 0)
			continue;
		/* A renamed device keeps its index. take_away() looks on the devices of both the index and the name. */
		r = ifindex > 0 ? hwip_link_get(a->hwip, NULL, ifindex, &h.kept.link, said, sizeof(said)) : -ENODEV;
		if (r == -ENODEV)
			r = hwip_link_get(a->hwip, dev, 0, &h.kept.link, said, sizeof(said));
		if (r == -ENODEV)
			continue;
		if (r < 0)
			return report(r, said, why);
		snprintf(h.kept.link.name, sizeof(h.kept.link.name), "%s", dev);
		snprintf(h.kept.label, sizeof(h.kept.label), "%s", label ? label : dev);
		if (!find_held(a, &h.kept.addr, dev))
			a->held[a->n++] = h;
	}
	return 0;
}
