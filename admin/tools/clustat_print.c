/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clustat_print.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "clu_cell.h"
#include "rg_core.h"

#define STATE_WIDTH 14

/* ctime() without its newline. */
static const char *date(time_t t, char buf[32])
{
	struct tm tm;

	if (!localtime_r(&t, &tm) || !strftime(buf, 32, "%a %b %e %H:%M:%S %Y", &tm))
		snprintf(buf, 32, "?");
	return buf;
}

static void member_row(const struct clustat_node *n, int width, struct clu_buf *ret)
{
	clu_buf_str(ret, " ");
	clu_cell(ret, n->name, (unsigned)width, true);
	clu_buf_printf(ret, " %4u %s%s%s%s%s\n", n->nodeid, n->online ? "Online" : "Offline",
		n->local ? ", Local" : "", n->estranged ? ", Estranged" : "", n->rgmanager ? ", rgmanager" : "",
		n->drained ? ", drained" : "");
}

static void members(const struct clustat_report *r, int cols, struct clu_buf *ret)
{
	int width = cols / 2;

	if (!r->only_node) {
		clu_buf_printf(ret, " %-*.*s%-4.4s %s\n", width, width, "Member Name", "ID", "Status");
		clu_buf_printf(ret, " %-*.*s%-4.4s %s\n", width, width, "------ ----", "----", "------");
	}
	for (unsigned i = 0; i < r->n_nodes; i++)
		if (clustat_shown(r->only_node, r->nodes[i].name) && (r->nodes[i].online || !r->nodes[i].estranged))
			member_row(&r->nodes[i], width, ret);
	if (!r->only_node)
		clu_buf_str(ret, "\n");
}

static const char *short_flags(uint32_t flags)
{
	static const char *const text[] = { "", "[Z]", "[P]", "[ZP]" };

	return text[flags & (RG_FLAG_FROZEN | RG_FLAG_PARTIAL)];
}

static const char *long_flags(uint32_t flags, const char *none, const char *both)
{
	switch (flags & (RG_FLAG_FROZEN | RG_FLAG_PARTIAL)) {
	case RG_FLAG_FROZEN:
		return "frozen";
	case RG_FLAG_PARTIAL:
		return "partial";
	case RG_FLAG_FROZEN | RG_FLAG_PARTIAL:
		return both;
	default:
		return none;
	}
}

/* Where nothing runs, the last owner in parentheses. */
static void owner_cell(const struct clustat_report *r, const struct clustat_service *s, unsigned width, struct clu_buf *ret)
{
	bool last = s->state == RG_STOPPED || s->state == RG_DISABLED || s->state == RG_RECOVERABLE || s->state == RG_FAILED;
	struct clu_buf who = CLU_BUF_INIT;

	if (last) {
		const char *name = clustat_node_name(r, s->last_owner);
		unsigned room = clu_cell_width(name);

		clu_buf_str(&who, "(");
		clu_cell(&who, name, room < width - 2 ? room : width - 2, true);
		clu_buf_str(&who, ")");
	} else {
		clu_buf_str(&who, clustat_node_name(r, s->owner));
	}
	clu_cell(ret, clu_buf_text(&who), width, true);
	clu_buf_free(&who);
}

static void service_header(int width, struct clu_buf *ret)
{
	clu_buf_printf(ret, " %-*.*s %-*.*s %-*.*s\n", width, width, "Service Name", width, width, "Owner (Last)", STATE_WIDTH,
		STATE_WIDTH, "State");
	clu_buf_printf(ret, " %-*.*s %-*.*s %-*.*s\n", width, width, "------- ----", width, width, "----- ------", STATE_WIDTH,
		STATE_WIDTH, "-----");
}

static void service_row(const struct clustat_report *r, const struct clustat_service *s, int width, struct clu_buf *ret)
{
	const char *flags = short_flags(s->flags);
	int state_width = STATE_WIDTH - (int)strlen(flags);

	clu_buf_str(ret, " ");
	clu_cell(ret, s->name, (unsigned)width, true);
	clu_buf_str(ret, " ");
	owner_cell(r, s, (unsigned)width, ret);
	clu_buf_printf(ret, " %-*.*s%s\n", state_width, state_width, rg_state_name(s->state), flags);
}

static void service_long(const struct clustat_report *r, const struct clustat_service *s, struct clu_buf *ret)
{
	char buf[32];

	clu_buf_printf(ret, "Service Name      : %s\n", s->name);
	clu_buf_printf(ret, "  Current State   : %s (%u)\n", rg_state_name(s->state), s->state);
	clu_buf_printf(ret, "  Flags           : %s (%u)\n", long_flags(s->flags, "none", "frozen, partial"), s->flags);
	clu_buf_printf(ret, "  Owner           : %s\n", clustat_node_name(r, s->owner));
	clu_buf_printf(ret, "  Last Owner      : %s\n", clustat_node_name(r, s->last_owner));
	clu_buf_printf(ret, "  Last Transition : %s\n\n", date(s->transition, buf));
}

/* As clusvcadm takes it. Scripts that look for "service:NAME" find the table's line alone. */
static const char *short_name(const char *name)
{
	return strncmp(name, "service:", 8) ? name : name + 8;
}

/* A command of the daemon names the service in full. */
static void command(const char *text, const char *name, struct clu_buf *ret)
{
	const char *at = strstr(text, name);

	if (at)
		clu_buf_printf(ret, "%.*s%s%s", (int)(at - text), text, short_name(name), at + strlen(name));
	else
		clu_buf_str(ret, text);
}

static void end_of_wait(const struct clustat_service *s, struct clu_buf *ret)
{
	clu_buf_printf(ret, "   to end the wait: %s%s\n", s->remedy,
		clustat_verb(s) == CLU_DO_CONFIRM_OFF ? " (only if you know that the machine is off)" : "");
}

/* One that is not up and not on its way: why, and the command that changes that. */
static void down(const struct clustat_service *s, struct clu_buf *ret)
{
	const char *name = short_name(s->name);

	clu_buf_printf(ret, " %s %s%s%s%s\n", name, s->state == RG_FAILED ? "has " : "is ", rg_state_name(s->state), *s->why ? ": " : "",
		s->why);
	/* Of a failed one it is the reason once more. */
	if (*s->wait && s->state != RG_FAILED)
		clu_buf_printf(ret, "   waits for %s\n", s->wait);
	/* A fencing does not start it. */
	if (clustat_verb(s) == CLU_DO_CONFIRM_OFF || (clustat_verb(s) == CLU_DO_FENCE && s->state != RG_FAILED)) {
		end_of_wait(s, ret);
		return;
	}
	/* An enable ends no wait and no recovery. */
	if (!*s->remedy && (s->removed || s->state == RG_RECOVERABLE || (s->state == RG_STOPPED && *s->wait)))
		return;
	clu_buf_str(ret, s->removed ? "   to clear it: " : "   to start it: ");
	if (*s->remedy)
		command(s->remedy, s->name, ret);
	if (s->state == RG_FAILED && clustat_verb(s) == CLU_DO_UNFREEZE)
		clu_buf_printf(ret, ", then clusvcadm -d %s", name);
	if (!s->removed && (!*s->remedy || s->state == RG_FAILED))
		clu_buf_printf(ret, "%sclusvcadm -e %s", *s->remedy ? ", then " : "", name);
	clu_buf_str(ret, "\n");
}

/* What a service waits for, and how to end the wait: behind the historical table, so that its readers stay right. */
static void reasons(const struct clustat_report *r, struct clu_buf *ret)
{
	bool any = false;

	for (unsigned i = 0; i < r->n_services; i++) {
		const struct clustat_service *s = &r->services[i];
		bool moves = s->state == RG_RECOVERING || s->state == RG_STARTED || s->state == RG_STARTING || s->state == RG_STOPPING;
		bool unstable = s->failures_in_a_row && s->state != RG_RECOVERING && !r->terse;

		if (!clustat_service_shown(r, s) || s->spare || (moves ? !*s->wait && !s->decision && !unstable : r->terse))
			continue;
		if (!any)
			clu_buf_str(ret, "\n");
		any = true;
		if (!moves)
			down(s, ret);
		if (unstable)
			clu_buf_printf(ret, " %s is unstable: it has failed %u times in a row; clusvcadm --why %s shows the causes\n",
				short_name(s->name), s->failures_in_a_row, short_name(s->name));
		if (s->decision)
			clu_buf_printf(ret, " %s was %s\n", short_name(s->name), s->decision);
		if (!moves || !*s->wait)
			continue;
		clu_buf_printf(ret, " %s waits for %s\n", s->name, s->wait);
		if (*s->remedy)
			end_of_wait(s, ret);
	}
}

static bool are_siblings(const struct clustat_service *a, const struct clustat_service *b)
{
	return a->instance_of && b->instance_of && !strcmp(a->instance_of, b->instance_of);
}

/* " shared has 2 of 2 instances started: n1, n2; spare: n3" for the service of r->services[first]. */
static void instances_line(const struct clustat_report *r, unsigned first, struct clu_buf *ret)
{
	const struct clustat_service *all = &r->services[first];
	struct clu_buf started = CLU_BUF_INIT, spare = CLU_BUF_INIT;
	unsigned n = 0;

	for (const struct clustat_service *s = all; s < r->services + r->n_services; s++) {
		if (!are_siblings(s, all))
			continue;
		if (s->state == RG_STARTED)
			clu_buf_printf(&started, "%s%s", n++ ? ", " : ": ", clustat_node_name(r, s->instance_node));
		else if (s->spare)
			clu_buf_printf(&spare, "%s%s", spare.len ? ", " : "; spare: ", clustat_node_name(r, s->instance_node));
	}
	clu_buf_printf(ret, " %s has %u of %u instances started%s%s\n", short_name(all->instance_of), n, all->instances,
		clu_buf_text(&started), clu_buf_text(&spare));
	clu_buf_free(&started);
	clu_buf_free(&spare);
}

/* " db on n2: standby, in sync, lag 0 bytes" */
static void replica_line(const struct clustat_report *r, const struct clustat_service *s, struct clu_buf *ret)
{
	const struct clustat_replica *c = &s->replica;

	clu_buf_printf(ret, " %s on %s: ", short_name(c->of), clustat_node_name(r, s->instance_node));
	if (strcmp(c->role, "none") != 0)
		clu_buf_printf(ret, "%s, ", c->role);
	clu_buf_str(ret, *c->fault ? c->fault : "in sync");
	if (c->streams)
		clu_buf_printf(ret, ", lag %" PRIu64 " bytes", c->lag);
	clu_buf_printf(ret, "%s%s\n", *c->error ? "; " : "", c->error);
}

static void instances(const struct clustat_report *r, struct clu_buf *ret)
{
	const struct clustat_service *last = NULL;

	for (unsigned i = 0; i < r->n_services && !r->terse; i++) {
		const struct clustat_service *s = &r->services[i];

		if (!s->instance_of || !clustat_shown(r->only_service, s->instance_of) ||
			(last && are_siblings(last, s) && !s->replica.of))
			continue;
		if (!last)
			clu_buf_str(ret, "\n");
		last = s;
		if (s->replica.of)
			replica_line(r, s, ret);
		else
			instances_line(r, i, ret);
	}
}

static void services(const struct clustat_report *r, int cols, struct clu_buf *ret)
{
	int width = (cols - 20) / 2;

	if (r->long_form)
		clu_buf_str(ret, "Service Information\n------- -----------\n\n");
	if (!r->long_form || r->only_service)
		service_header(width, ret);
	for (unsigned i = 0; i < r->n_services; i++) {
		if (!clustat_service_shown(r, &r->services[i]))
			continue;
		if (r->long_form)
			service_long(r, &r->services[i], ret);
		else
			service_row(r, &r->services[i], width, ret);
	}
	instances(r, ret);
	reasons(r, ret);
}

void clustat_text(const struct clustat_report *r, time_t now, int cols, struct clu_buf *ret)
{
	char buf[32];

	if (!r->only_node && !r->only_service) {
		clu_buf_printf(ret, "Cluster Status for %s @ %s\n", r->cluster, date(now, buf));
		clu_buf_printf(ret, "Member Status: %s\n", r->quorate ? "Quorate" : "Inquorate");
		if (r->qnetd)
			clu_buf_printf(ret, "Quorum Device: qnetd on %s, %s\n", r->qnetd,
				r->qnetd_votes ? "voting" : "not voting; see cman_tool status");
		if (r->maintenance)
			clu_buf_printf(ret, "Maintenance: %s\n", r->maintenance);
		clu_buf_str(ret, "\n");
	}
	if (r->with_nodes)
		members(r, cols, ret);
	if (r->with_services && r->have_services && r->n_services)
		services(r, cols, ret);
}

static void escaped(struct clu_buf *ret, const char *s)
{
	for (; *s; s++) {
		switch (*s) {
		case '&':
			clu_buf_str(ret, "&amp;");
			break;
		case '<':
			clu_buf_str(ret, "&lt;");
			break;
		case '"':
			clu_buf_str(ret, "&quot;");
			break;
		default:
			clu_buf_append(ret, s, 1);
		}
	}
}

static void attr(struct clu_buf *ret, const char *name, const char *value)
{
	clu_buf_printf(ret, " %s=\"", name);
	escaped(ret, value);
	clu_buf_str(ret, "\"");
}

static void xml_nodes(const struct clustat_report *r, struct clu_buf *ret)
{
	if (!r->n_nodes) {
		clu_buf_str(ret, "  <nodes/>\n");
		return;
	}
	clu_buf_str(ret, "  <nodes>\n");
	for (unsigned i = 0; i < r->n_nodes; i++) {
		const struct clustat_node *n = &r->nodes[i];

		if (!clustat_shown(r->only_node, n->name))
			continue;
		clu_buf_str(ret, "    <node");
		attr(ret, "name", n->name);
		clu_buf_printf(ret, " state=\"%d\" local=\"%d\" estranged=\"%d\" rgmanager=\"%d\" rgmanager_master=\"0\" "
			"qdisk=\"0\" nodeid=\"0x%08x\"%s/>\n", n->online, n->local, n->estranged, n->rgmanager, n->nodeid,
			n->drained ? " drained=\"1\"" : "");
	}
	clu_buf_str(ret, "  </nodes>\n");
}

static void xml_services(const struct clustat_report *r, struct clu_buf *ret)
{
	char buf[32];

	clu_buf_str(ret, "  <groups>\n");
	for (unsigned i = 0; i < r->n_services; i++) {
		const struct clustat_service *s = &r->services[i];

		if (!clustat_service_shown(r, s))
			continue;
		clu_buf_str(ret, "    <group");
		attr(ret, "name", s->name);
		clu_buf_printf(ret, " state=\"%u\" state_str=\"%s\" flags=\"%u\" flags_str=\"%s\"", s->state,
			rg_state_name(s->state), s->flags, long_flags(s->flags, "", "frozen partial"));
		attr(ret, "owner", clustat_node_name(r, s->owner));
		attr(ret, "last_owner", clustat_node_name(r, s->last_owner));
		if (s->instance_of) {
			attr(ret, "instance_of", s->instance_of);
			attr(ret, "instance_node", clustat_node_name(r, s->instance_node));
			clu_buf_printf(ret, " instances=\"%u\" spare=\"%d\"", s->instances, s->spare);
		}
		clu_buf_printf(ret, " restarts=\"%u\" last_transition=\"%lld\" last_transition_str=\"%s\"/>\n", s->restarts,
			(long long)s->transition, date(s->transition, buf));
	}
	clu_buf_str(ret, "  </groups>\n");
}

void clustat_xml(const struct clustat_report *r, struct clu_buf *ret)
{
	clu_buf_str(ret, "<?xml version=\"1.0\"?>\n<clustat version=\"4.1.1\">\n");
	if (!r->only_node && !r->only_service) {
		clu_buf_str(ret, "  <cluster");
		attr(ret, "name", r->cluster);
		if (r->maintenance)
			attr(ret, "maintenance", r->maintenance);
		clu_buf_printf(ret, " id=\"%u\" generation=\"%" PRIu64 "\"/>\n", r->cluster_id, r->generation);
		clu_buf_printf(ret, "  <quorum quorate=\"%d\" groupmember=\"%d\"/>\n", r->quorate, r->quorate && r->groupmember);
	}
	if (r->with_nodes)
		xml_nodes(r, ret);
	if (r->with_services && r->have_services)
		xml_services(r, ret);
	clu_buf_str(ret, "</clustat>\n");
}

static int node_exit(const struct clustat_report *r, bool xml)
{
	for (unsigned i = 0; i < r->n_nodes; i++)
		if (!strcmp(r->nodes[i].name, r->only_node))
			return !r->nodes[i].online;
	return xml ? 0 : 255;
}

static int service_exit(const struct clustat_report *r, bool xml)
{
	int code = xml ? 0 : 255;

	if (!r->have_services)
		return 255;
	for (unsigned i = 0; i < r->n_services; i++) {
		uint32_t state = r->services[i].state;

		if (!clustat_service_shown(r, &r->services[i]))
			continue;
		if (state == RG_STARTING || state == RG_STARTED || state == RG_STOPPING)
			return 0;
		code = (int)state;
	}
	return code;
}

int clustat_exit(const struct clustat_report *r, bool xml)
{
	int code = r->only_node ? node_exit(r, xml) : 0;

	if (!code && r->only_service)
		code = service_exit(r, xml);
	return code;
}
