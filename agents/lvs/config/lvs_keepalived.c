/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The meaning of keepalived.conf: virtual servers, their groups and checks, and the addresses of VRRP instances. */
#include "config.h"

#include "lvs_source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define CONNECT_TIMEOUT_S 5 /* keepalived's defaults */
#define DELAY_LOOP_S 60

static const struct lvs_source_hint hints[] = {
	{ "router_id", NULL },
	{ "lvs_id", NULL },
	{ "virtual_router_id", NULL },
	{ "authentication", NULL },
	{ "version", NULL },
	{ "vrrp_version", NULL },
	{ "native_ipv6", NULL },
	{ "default_interface", NULL },
	{ "vrrp_check_unicast_src", NULL },
	{ "check_unicast_src", NULL },
	{ "garp_master_refresh", "the addresses are announced only after a move or a fault" },
	{ "vrrp_garp_master_refresh", "the addresses are announced only after a move or a fault" },
	{ "debug", NULL },
	{ "vrrp_skip_check_adv_addr", NULL },
	{ "skip_check_adv_addr", NULL },
	{ "vrrp_mcast_group4", NULL },
	{ "vrrp_mcast_group6", NULL },
	{ "vrrp_garp_interval", NULL },
	{ "vrrp_gna_interval", NULL },
	{ "garp_master_delay", NULL },
	{ "garp_master_repeat", NULL },
	{ "vrrp_garp_master_delay", NULL },
	{ "vrrp_garp_master_repeat", NULL },
	{ "enable_script_security", NULL },
	{ "script_user", NULL },
	{ "dynamic_interfaces", NULL },
	{ "max_auto_priority", NULL },
	{ "vrrp_priority", NULL },
	{ "vrrp_no_swap", NULL },
	{ "process_names", NULL },
	{ "notification_email", NULL },
	{ "notification_email_from", NULL },
	{ "smtp_server", NULL },
	{ "smtp_connect_timeout", NULL },
	{ "init_fail", NULL },
	{ "nat_mask", NULL },
	{ "accept", NULL },
	{ "promote_secondaries", NULL },
	{ "vmac_xmit_base", NULL },
	{ "ha_suspend", NULL },
	{ "smtp_alert", "no mail is sent; send it from active_cmd" },
	{ "use_vmac", "the addresses use the device's own hardware address, and a move is announced by ARP" },
	{ "virtual_routes", "add the routes in active_cmd, and remove them in inactive_cmd" },
	{ "virtual_rules", "add the rules in active_cmd, and remove them in inactive_cmd" },
	{ "vrrp_strict", "packets to the addresses are accepted" },
	{ "preempt_delay", "a preferred router takes the addresses back within seconds; raise rise of a track to delay it" },
	{ "notify_fault", "notify_backup runs whenever a router gives up the addresses" },
	{ "notify_stop", "notify_backup runs whenever a router gives up the addresses" },
	{ "track_file", "write a track whose program reads the file" },
	{ "delay_before_retry", "a failed check is repeated after delay_loop" },
	{ "lthreshold", "a server takes connections again as soon as it is below uthreshold" },
	{ "digest", "only the status is checked; see check_body in lvs.cf(5)" },
	{ "url", "only the first one is checked" },
	{ NULL, NULL },
};

/* One address and port, or one mark, of a virtual_server or of its group. */
struct service {
	struct stmt *at;
	const char *address, *port, *mark;
	bool udp;
};

static struct stmt *take_either(const struct stmt *block, const char *key, const char *other)
{
	struct stmt *s = stmt_take(block, key);

	return s ? s : stmt_take(block, other);
}

static void put_method(struct lvs_source *src, const struct stmt *block)
{
	const struct stmt *s = take_either(block, "lb_kind", "lvs_method");
	const char *kind = stmt_word(s, 1);

	if (!strcasecmp(kind, "DR"))
		kind = "direct";
	else if (!strcasecmp(kind, "TUN"))
		kind = "tunnel";
	if (s)
		lvs_source_put_text(src, s, "network", kind);
}

/* ---- floating addresses ---- */

/* Without a prefix length keepalived adds a host address. */
static void put_floating(struct lvs_source *src, struct stmt *a, const char *key)
{
	struct stmt *instance = stmt_use(a->parent->parent, 2);
	const char *device = stmt_word(stmt_take(instance, "interface"), 1), *host = strchr(a->word[0], ':') ? "/128" : "/32";
	unsigned used = 1;

	stmt_use(a->parent, 1);
	for (unsigned i = 1; i + 1 < a->n; i++) {
		bool is_label = !strcmp(a->word[i], "label");

		if (used == i && !strcmp(a->word[i], "scope") && !strcmp(a->word[i + 1], "global"))
			used += 2;
		if (!is_label && strcmp(a->word[i], "dev"))
			continue;
		if (is_label ? strchr(a->word[i + 1], ':') != NULL : !strchr(device, ':'))
			device = a->word[i + 1];
		used += used == i ? 2 : 0;
	}
	stmt_use(a, used);
	if (!*device)
		lvs_source_warn(src, a, "the file names no device for %.80s; it is put on %s (see --device)", a->word[0], src->opts->device);
	lvs_source_put(src, a, "%s = \"%s%s\" \"%s\"\n", key, a->word[0], strchr(a->word[0], '/') ? "" : host,
		*device ? device : src->opts->device);
}

static void put_address(struct lvs_source *src, const struct service *service)
{
	struct lvs_addr wanted = lvs_vrrp_address_of(service->address);

	for (struct stmt *a = lvs_vrrp_next_address(src, NULL); a && wanted.family != AF_UNSPEC;
		a = lvs_vrrp_next_address(src, a)) {
		struct lvs_addr its = lvs_vrrp_address_of(stmt_word(a, 0));

		if (!lvs_addr_cmp(&its, &wanted)) {
			put_floating(src, a, "address");
			return;
		}
	}
	lvs_source_put_address(src, service->at, service->address);
}

static bool uses_nat(const struct stmt *v, const struct stmt *server)
{
	const struct stmt *own = take_either(server, "lb_kind", "lvs_method");
	const struct stmt *method = own ? own : take_either(v, "lb_kind", "lvs_method");

	return !method || !strcasecmp(stmt_word(method, 1), "NAT");
}

/* A host address is taken to lie in a network of the usual size. */
static bool has_nat_server_beside(const struct lvs_source *src, const char *floating)
{
	struct lvs_addr gateway = lvs_vrrp_address_of(floating);
	unsigned full = gateway.family == AF_INET ? 32 : 128, prefix = full;

	if (strchr(floating, '/'))
		(void)lvs_addr_parse_mask(strchr(floating, '/'), full, &prefix);
	if (prefix == full)
		prefix = full == 32 ? 24 : 64;
	gateway = lvs_addr_masked(&gateway, prefix);
	for (const struct stmt *v = src->root.child; v; v = v->next) {
		for (const struct stmt *s = stmt_is(v, "virtual_server") ? v->child : NULL; s; s = s->next) {
			struct lvs_addr server = lvs_vrrp_address_of(stmt_word(s, 1));

			server = lvs_addr_masked(&server, prefix);
			if (stmt_is(s, "real_server") && !lvs_addr_cmp(&server, &gateway) && uses_nat(v, s))
				return true;
		}
	}
	return false;
}

static bool is_repeated(const struct lvs_source *src, const struct stmt *a)
{
	struct lvs_addr own = lvs_vrrp_address_of(stmt_word(a, 0));

	for (const struct stmt *earlier = lvs_vrrp_next_address(src, NULL); earlier != a;
		earlier = lvs_vrrp_next_address(src, earlier)) {
		struct lvs_addr its = lvs_vrrp_address_of(stmt_word(earlier, 0));

		if (!lvs_addr_cmp(&its, &own))
			return true;
	}
	return false;
}

/* Of the addresses that no virtual server has, the first of each family beside real servers is their gateway. */
static void put_other_addresses(struct lvs_source *src)
{
	bool has_gateway[2] = { false, false };

	for (struct stmt *a = lvs_vrrp_next_address(src, NULL); a && !src->error; a = lvs_vrrp_next_address(src, a)) {
		int family = lvs_vrrp_address_of(stmt_word(a, 0)).family;

		if (a->used)
			continue;
		if (family != AF_UNSPEC && src->n_plain < LVS_MAX_PLAIN && is_repeated(src, a)) {
			stmt_use(a, a->n);
			lvs_source_warn(src, a, "%.80s is left out: an earlier line has it too", stmt_word(a, 0));
		} else if (family != AF_UNSPEC && !has_gateway[family == AF_INET6] &&
			   has_nat_server_beside(src, stmt_word(a, 0))) {
			has_gateway[family == AF_INET6] = true;
			put_floating(src, a, "nat_router");
		} else if (family != AF_UNSPEC && src->n_plain < LVS_MAX_PLAIN) {
			src->n_plain++;
			put_floating(src, a, "floating_address");
		} else if (family != AF_UNSPEC) {
			lvs_source_fault(src, a, "too many addresses: at most %d are possible; split the instance", LVS_MAX_PLAIN);
		} else {
			stmt_use(a, a->n);
			lvs_source_warn(src, a, "%.80s is not converted: it is no address", stmt_word(a, 0));
		}
	}
}

/* ---- checks ---- */

static void put_http(struct lvs_source *src, const struct stmt *v, const struct stmt *check)
{
	const struct stmt *url = stmt_use(stmt_first(check, "url"), 1), *host = NULL;
	const struct stmt *const levels[] = { v, check->parent, check, url };
	struct stmt *status = stmt_use(stmt_take(url, "status_code"), LVS_SOURCE_WORDS);

	lvs_source_put(src, check, "check = %s\n", stmt_is(check, "SSL_GET") ? "https" : "http");
	lvs_source_put_value(src, stmt_take(url, "path"), "check_path");
	for (unsigned i = 0; i < sizeof(levels) / sizeof(*levels); i++) {
		const struct stmt *own = stmt_take(levels[i], "virtualhost");

		host = own ? own : host;
	}
	lvs_source_put_value(src, host, "check_host");
	for (unsigned i = 1; status && i < status->n; i++)
		lvs_source_put(src, status, "%s%s%s", i == 1 ? "check_status = " : ",", status->word[i], i + 1 == status->n ? "\n" : "");
}

/* The words of s as a command. address: the word that becomes %h, or "". */
static void put_command(struct lvs_source *src, const struct stmt *s, const char *key, const char *address)
{
	struct clu_buf command = CLU_BUF_INIT;

	for (unsigned i = 1; i < s->n && i < s->used; i++) {
		for (const char *p = s->word[i]; *(p += strspn(p, " ")); p += strcspn(p, " ")) {
			int len = (int)strcspn(p, " ");
			bool own = (size_t)len == strlen(address) && !strncmp(p, address, (size_t)len);

			clu_buf_printf(&command, "%s%.*s", command.len ? " " : "", own ? 2 : len, own ? "%h" : p);
		}
	}
	if (strpbrk(clu_buf_text(&command), "'\\|&;<>$"))
		lvs_source_warn(src, s, "the command is split at blanks, and no shell reads it; put it into a script");
	lvs_source_put_text(src, s, key, clu_buf_text(&command));
	clu_buf_free(&command);
}

static void put_program(struct lvs_source *src, const struct stmt *check)
{
	const struct stmt *path = stmt_use(stmt_take(check, "misc_path"), LVS_SOURCE_WORDS);

	lvs_source_put(src, check, "expect = \"*\"\n");
	put_command(src, path ? path : check, "send_program", stmt_word(check->parent, 1));
}

/* That of the check, else of its server, else of the virtual server. */
static const struct stmt *inherited(const struct stmt *server, const struct stmt *check, const char *key)
{
	const struct stmt *outer = stmt_take(server->parent, key), *middle = stmt_take(server, key), *own = stmt_take(check, key);

	if (own)
		return own;
	return middle ? middle : outer;
}

static void put_times(struct lvs_source *src, const struct stmt *server, const struct stmt *check)
{
	bool program = stmt_is(check, "MISC_CHECK");
	const struct stmt *interval = inherited(server, check, "delay_loop");
	const struct stmt *limit = program ? stmt_take(check, "misc_timeout") : inherited(server, check, "connect_timeout");
	unsigned long interval_s = lvs_source_seconds(src, interval, DELAY_LOOP_S);

	lvs_source_put(src, interval ? interval : server, "interval = %lu\n", interval_s);
	lvs_source_put(src, limit ? limit : server, "timeout = %lu\n",
		lvs_source_seconds(src, limit, program ? interval_s : CONNECT_TIMEOUT_S));
}

/* The port that a server is checked on; "0": it has none. */
static const char *checked_port(const struct service *service, const struct stmt *server, const struct stmt *check)
{
	const struct stmt *port = stmt_take(check, "connect_port");

	if (port)
		return stmt_word(port, 1);
	return server->n > 2 ? server->word[2] : service->port;
}

static struct stmt *take_check(const struct stmt *server)
{
	static const char *const kinds[] = { "HTTP_GET", "SSL_GET", "DNS_CHECK", "MISC_CHECK", "SMTP_CHECK", "TCP_CHECK",
		"PING_CHECK" };
	struct stmt *check = NULL;

	for (unsigned i = 0; !check && i < sizeof(kinds) / sizeof(*kinds); i++)
		check = stmt_use(stmt_first(server, kinds[i]), 1);
	return check;
}

/* Of any kind, also one that is not converted. */
static bool names_a_check(const struct stmt *server)
{
	const struct stmt *s = server->child;

	while (s && !strstr(stmt_word(s, 0), "_CHECK") && !strstr(stmt_word(s, 0), "_GET"))
		s = s->next;
	return s != NULL;
}

static void put_fall(struct lvs_source *src, const struct stmt *v, const struct stmt *server, const struct stmt *check)
{
	const struct stmt *retry = take_either(check, "retry", "nb_get_retry");
	unsigned long retries = stmt_is(check, "DNS_CHECK") ? 3 : !stmt_is(check, "MISC_CHECK");

	retry = retry ? retry : stmt_take(server, "retry");
	retry = retry ? retry : stmt_take(v, "retry");
	if (retry)
		retries = strtoul(stmt_word(retry, 1), NULL, 10);
	lvs_source_put(src, retry ? retry : server, "fall = %lu\n", retries + 1);
	if (check && retries)
		lvs_source_warn(src, v, "a failed check is repeated after delay_loop, so a dead server may leave later; lower interval or fall");
}

/* The keys that mean this server's check, in a virtual or a server block. */
static void put_check(struct lvs_source *src, const struct stmt *v, const struct service *service, const struct stmt *server)
{
	const struct stmt *check = take_check(server);
	const char *port = checked_port(service, server, check);
	bool has_port = strcmp(port, "0") != 0;

	if (stmt_is(check, "MISC_CHECK")) {
		put_program(src, check);
	} else if (stmt_is(check, "PING_CHECK")) {
		lvs_source_put(src, check, "send_program = \"ping -c 1 %%h\"\nexpect = \"*\"\n");
	} else if (!names_a_check(server)) {
		/* With direct routing it may listen on the virtual address alone, and would fail a check by connection. */
		lvs_source_put(src, server, "send_program = true\nexpect = \"\"\n");
	} else if (!check || !has_port) {
		lvs_source_put_no_check(src, server, has_port && !service->udp);
	} else if (stmt_is(check, "HTTP_GET") || stmt_is(check, "SSL_GET")) {
		put_http(src, v, check);
	} else if (stmt_is(check, "DNS_CHECK")) {
		lvs_source_put(src, check, "check = dns\n");
		lvs_source_put_value(src, stmt_take(check, "name"), "check_host");
		if (!service->udp)
			lvs_source_warn(src, check, "the query is sent over TCP, the protocol of the virtual server");
	} else if (service->udp) {
		lvs_source_put(src, check, "send = \"\"\n");
		if (stmt_is(check, "SMTP_CHECK"))
			lvs_source_warn(src, check, "only the connection is checked");
	} else {
		lvs_source_put(src, check, "%s", stmt_is(check, "SMTP_CHECK") ? "expect = 220\n" : "send = \"\"\n");
	}
	put_fall(src, v, server, check);
	put_times(src, server, check);
}

static void take_back(struct lvs_source *src, size_t text_len, size_t origins_len)
{
	src->text.len = text_len;
	src->text.data[text_len] = '\0';
	src->origins.len = origins_len;
}

/* Where the check of the first server stands in the text, which the virtual block has. */
struct span {
	size_t begin, len;
};

static struct span put_first_check(struct lvs_source *src, const struct stmt *v, const struct service *service)
{
	const struct stmt *server = stmt_first(v, "real_server"), *check = take_check(server);
	struct span span = { src->text.len, 0 };

	if (!server) {
		lvs_source_put_no_check(src, v, !service->udp);
		return span;
	}
	put_check(src, v, service, server);
	span.len = src->text.len - span.begin;
	/* That makes a UDP block connect by TCP. */
	if (service->udp && (stmt_is(check, "TCP_CHECK") || stmt_is(check, "SMTP_CHECK")))
		lvs_source_put_text(src, check, "check_port", checked_port(service, server, check));
	return span;
}

/* The check of a server is written, and taken back if it equals that of its block. */
static void put_own_check(struct lvs_source *src, const struct stmt *server, const struct service *service, struct span block)
{
	size_t end = src->text.len, origins = src->origins.len;

	put_check(src, server->parent, service, server);
	if (!src->error && !src->text.error && src->text.len - end == block.len &&
		!memcmp(src->text.data + block.begin, src->text.data + end, block.len))
		take_back(src, end, origins);
}

static void put_inhibit(struct lvs_source *src, const struct stmt *v)
{
	const struct stmt *inhibit = stmt_take(v, "inhibit_on_failure"), *without = NULL;
	bool all = inhibit != NULL;

	for (const struct stmt *s = v->child; s; s = s->next) {
		const struct stmt *own = stmt_is(s, "real_server") ? stmt_take(s, "inhibit_on_failure") : NULL;

		inhibit = own ? own : inhibit;
		without = stmt_is(s, "real_server") && !own && !all ? s : without;
	}
	if (inhibit)
		lvs_source_put(src, inhibit, "quiesce_server = 1\n");
	if (inhibit && without)
		lvs_source_warn(src, inhibit, "inhibit_on_failure holds for all servers of the virtual server");
}

/* ---- virtual servers ---- */

static void put_limit(struct lvs_source *src, const struct stmt *server, const struct service *service)
{
	const struct stmt *limit = service->udp ? NULL : stmt_take(server, "uthreshold");

	lvs_source_put_value(src, limit, "max_connections");
	if (limit && strcmp(stmt_word(limit, 1), "0"))
		lvs_source_warn(src, limit, "lvsd counts established connections once a second, so a burst can pass this limit");
}

static void put_server(struct lvs_source *src, struct stmt *s, const struct service *service, struct span block_check)
{
	const struct stmt *up = stmt_take(s, "notify_up"), *down = stmt_take(s, "notify_down"), *weight = stmt_take(s, "weight");
	const char *own_port = s->n > 2 ? s->word[2] : service->port, *checked = checked_port(service, s, take_check(s));

	stmt_use(s, 3);
	lvs_source_put(src, s, "server \"%s-%s\" {\nactive = 1\naddress = \"%s\"\nport = \"%s\"\n", stmt_word(s, 1), own_port, stmt_word(s, 1),
		own_port);
	if (weight)
		lvs_source_put_weight(src, weight, stmt_word(weight, 1));
	put_method(src, s);
	put_own_check(src, s, service, block_check);
	put_limit(src, s, service);
	if (up)
		put_command(src, up, "up_cmd", "");
	if (down)
		put_command(src, down, "down_cmd", "");
	/* A UDP block may have got the first server's check_port. */
	if (strcmp(checked, own_port) || (service->udp && take_check(s) && !stmt_is(take_check(s), "MISC_CHECK")))
		lvs_source_put_text(src, s, "check_port", checked);
	lvs_source_put(src, s, "}\n");
}

static void put_scheduler(struct lvs_source *src, const struct stmt *v)
{
	const struct stmt *s = take_either(v, "lb_algo", "lvs_sched"), *port = take_either(v, "sh-port", "mh-port");
	const struct stmt *one_packet = stmt_take(v, "ops");
	bool hashes = !strcmp(stmt_word(s, 1), "sh") || !strcmp(stmt_word(s, 1), "mh");

	lvs_source_put_value(src, s, "scheduler");
	if (port)
		lvs_source_put(src, port, "hash_port = 1\n");
	if (one_packet)
		lvs_source_put(src, one_packet, "one_packet = 1\n");
	if (!take_either(v, "sh-fallback", "mh-fallback") && hashes)
		lvs_source_warn(src, s, "the clients of a server with weight 0 go to the others, as with %s-fallback", stmt_word(s, 1));
}

/* sorry_server has no port of its own. A backup server has. */
static void put_sorry(struct lvs_source *src, const struct stmt *v, const struct service *service)
{
	const struct stmt *sorry = stmt_use(stmt_take(v, "sorry_server"), 3);

	if (sorry && sorry->n > 2 && strcmp(sorry->word[2], service->port) && !service->mark)
		lvs_source_put_backup(src, sorry, sorry->word[1], sorry->word[2], NULL);
	else
		lvs_source_put_value(src, sorry, "sorry_server");
	if (sorry && sorry->n > 2 && strcmp(sorry->word[2], service->port) && service->mark)
		lvs_source_warn(src, sorry, "the sorry server is used on the port of each packet");
}

static void put_virtual(struct lvs_source *src, const struct stmt *v, const struct service *service)
{
	const struct stmt *persistence = stmt_take(v, "persistence_timeout");
	char name[LVS_NAME_MAX];
	struct span check;

	snprintf(name, sizeof(name), "%s%s", service->mark ? "mark" : "", service->mark ? service->mark : service->address);
	if (!lvs_source_open_virtual(src, service->at, name, service->port, service->udp))
		return;
	put_address(src, service);
	lvs_source_put_value(src, stmt_take(v, "protocol"), "protocol");
	put_scheduler(src, v);
	put_method(src, v);
	if (service->mark)
		lvs_source_put_text(src, service->at, "fwmark", service->mark);
	if (persistence)
		lvs_source_put_text(src, persistence, "persistent", persistence->n > 1 ? persistence->word[1] : "360");
	lvs_source_put_value(src, stmt_take(v, "persistence_granularity"), "pmask");
	put_inhibit(src, v);
	check = put_first_check(src, v, service);
	for (struct stmt *s = v->child; s && !src->error; s = s->next) {
		if (stmt_is(s, "real_server"))
			put_server(src, s, service, check);
	}
	put_sorry(src, v, service);
	lvs_source_put(src, v, "}\n");
}

/* A block of lvs.cf has an address. That of a mark only keeps the address up: the administrator's own rules mark the packets. */
static void put_mark(struct lvs_source *src, const struct stmt *v, struct service service)
{
	int family = lvs_vrrp_address_of(stmt_word(stmt_first(v, "real_server"), 1)).family;
	const struct stmt *a = lvs_vrrp_next_address(src, NULL);

	while (a && lvs_vrrp_address_of(stmt_word(a, 0)).family != family)
		a = lvs_vrrp_next_address(src, a);
	if (!a) {
		lvs_source_fault(src, service.at, "a virtual server by fwmark needs an address; add a vrrp_instance that has it");
		return;
	}
	lvs_source_warn(src, service.at, "the block gets the address %.80s; keep the rules that set mark %.20s", stmt_word(a, 0), service.mark);
	lvs_source_put(src, service.at, "set_marks = 0\n");
	service.address = stmt_word(a, 0);
	service.port = "0";
	put_virtual(src, v, &service);
}

/* "192.0.2.10-19" and "fd00::a-f" count in the last part of the address. */
static void put_range(struct lvs_source *src, const struct stmt *v, struct service service)
{
	const char *text = service.address, *dash = strchr(text, '-'), *last = dash;
	bool v6 = strchr(text, ':');
	char address[LVS_ADDR_TEXT], *end;
	unsigned long from, to;

	while (last > text && !strchr(".:", last[-1]))
		last--;
	from = strtoul(last, NULL, v6 ? 16 : 10);
	to = strtoul(dash + 1, &end, v6 ? 16 : 10);
	if (*end || to < from || to > 0xffff)
		lvs_source_fault(src, service.at, "this range cannot be converted; write it as 192.0.2.10-19");
	service.address = address;
	for (; from <= to && !src->error; from++) {
		snprintf(address, sizeof(address), v6 ? "%.*s%lx" : "%.*s%lu", (int)(last - text), text, from);
		put_virtual(src, v, &service);
	}
}

/* at: "ADDRESS [PORT]" or "fwmark NUMBER", from word number i on. */
static void put_entry(struct lvs_source *src, const struct stmt *v, struct stmt *at, unsigned i)
{
	struct service service = { at, stmt_word(at, i), at->n > i + 1 ? at->word[i + 1] : "0", NULL, false };

	service.udp = !strcasecmp(stmt_word(stmt_take(v, "protocol"), 1), "udp");
	stmt_use(at, i + 2);
	if (!strcmp(service.address, "fwmark")) {
		service.mark = service.port;
		put_mark(src, v, service);
	} else if (strchr(service.address, '/')) {
		lvs_source_fault(src, at, "a whole network cannot be converted; write a range such as 192.0.2.10-19");
	} else if (at != v && strchr(service.address, '-')) {
		put_range(src, v, service);
	} else {
		put_virtual(src, v, &service);
	}
}

static void put_group(struct lvs_source *src, struct stmt *v)
{
	struct stmt *group = src->root.child;

	while (group && (!stmt_is(group, "virtual_server_group") || strcmp(stmt_word(group, 1), stmt_word(v, 2))))
		group = group->next;
	if (!stmt_use(group, 2))
		lvs_source_fault(src, v, "there is no virtual_server_group \"%.80s\"; add it, or include its file", stmt_word(v, 2));
	stmt_use(v, 3);
	for (struct stmt *entry = group ? group->child : NULL; entry && !src->error; entry = entry->next)
		put_entry(src, v, entry, 0);
}

/* ---- the whole file ---- */

static void put_sync(struct lvs_source *src, struct stmt *s)
{
	if (!s)
		return;
	stmt_use(s->parent, 2);
	lvs_source_put(src, s, "syncdaemon = 1\n");
	lvs_source_put_value(src, s, "syncd_iface");
	/* The name of an instance comes next. Sync follows the router. */
	stmt_use(s, strcmp(stmt_word(s, 2), "inst") ? 3 : 4);
	if (s->used + 1 < s->n && !strcmp(s->word[s->used], "id")) {
		lvs_source_put_text(src, s, "syncd_id", s->word[s->used + 1]);
		s->used += 2;
	}
}

static void put_timeouts(struct lvs_source *src, struct stmt *s)
{
	if (!s)
		return;
	stmt_use(s->parent, 1);
	stmt_use(s, LVS_SOURCE_WORDS);
	for (unsigned i = 1; i < s->n; i += 2)
		lvs_source_put(src, s, "\"%s_timeout\" = \"%s\"\n", s->word[i], stmt_word(s, i + 1));
}

void lvs_from_keepalived(struct lvs_source *src, const char *file, const char *text)
{
	lvs_keepalived_read(src, file, text);
	if (!src->error)
		lvs_vrrp_select(src);
	for (struct stmt *s = src->root.child; s && !src->error; s = s->next) {
		if (stmt_is(s, "global_defs")) {
			stmt_use(s, 1);
			put_sync(src, stmt_take(s, "lvs_sync_daemon"));
			put_timeouts(src, stmt_take(s, "lvs_timeouts"));
		} else if (stmt_is(s, "vrrp_instance")) {
			put_sync(src, stmt_take(s, "lvs_sync_daemon_interface"));
		} else if (stmt_is(s, "virtual_server") && !strcmp(stmt_word(s, 1), "group")) {
			put_group(src, s);
		} else if (stmt_is(s, "virtual_server")) {
			put_entry(src, s, s, 1);
		}
	}
	if (!src->error)
		put_other_addresses(src);
	if (!src->error)
		lvs_vrrp_put_scripts(src);
	/* For the check of a pair without addresses. The real commands are set after it. */
	if (!src->n_virtuals && !src->n_plain && !lvs_source_is_empty(src))
		lvs_source_put(src, src->root.child, "shell_commands = 1\n");
	if (!src->error && !lvs_source_is_empty(src))
		lvs_source_warn_unused(src, &src->root, hints);
}
