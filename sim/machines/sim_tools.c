/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_tools.h"

#include <inttypes.h>
#include <string.h>

#include "fenced.pb-c.h"
#include "rgmanager.pb-c.h"
#include "sim_copies.h"
#include "sim_words.h"

static void fire_dies(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_CLIENT_GONE };

	if (!w->observer->client_gone(w, e->id))
		return;
	sim_trace(w, "n%u the client of request %" PRIu64 " dies", e->node, e->id);
	ev.u.client = e->id;
	sim_deliver(w, e->node, e->daemon, &ev);
}

void sim_client_may_die(struct sim_world *w, unsigned node, enum sim_daemon_kind daemon, uint64_t client)
{
	struct sim_event *e;

	if (w->calm || !sim_chance(w, 150))
		return;
	/* Not before its request is there: what was never read is no request. */
	e = sim_at(w, 250 + sim_rnd(w, sim_chance(w, 500) ? 20000 : 1500000), fire_dies, node, NULL, 0);
	e->daemon = daemon;
	e->boot = w->node[node].boot;
	e->life = w->node[node].d[daemon].life;
	e->id = client;
}

const char *const sim_clusvcadm_ops[] = { "enable", "disable", "stop", "relocate", "restart", "freeze", "unfreeze", "migrate",
	"convalesce", "lock", "unlock", "drain", "undrain", "failback", "accept_loss", "drop_standbys", NULL };

unsigned sim_clusvcadm_op(const char *name)
{
	unsigned op = 0;

	while (strcmp(sim_clusvcadm_ops[op], name) != 0)
		op++;
	return op;
}

bool sim_run_clusvcadm(struct sim_world *w, const struct sim_fault *f)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	uint8_t bytes[256];
	char svc[sizeof(f->text) + 8];
	unsigned target = f->node2;
	bool drain = f->num[0] == SIM_OP_DRAIN || f->num[0] == SIM_OP_UNDRAIN;

	if (!w->node[f->node].d[SIM_RGM].up || (drain && !sim_read_node(f->text, w->n_nodes, &target)))
		return false;
	snprintf(svc, sizeof(svc), "%s%s", !*f->text || drain || strchr(f->text, ':') ? "" : "service:", f->text);
	w->locked = w->locked || f->num[0] == SIM_OP_LOCK;
	if (f->num[0] == SIM_OP_DRAIN)
		w->drained |= SIM_BIT(target);
	if (w->copies && f->num[0] == sim_clusvcadm_op("accept_loss"))
		w->copies->named |= SIM_BIT(target);
	q.verb = (char *)"op";
	if (!drain)
		w->observer->asked(w, svc, (unsigned)f->num[0]);
	q.op = (char *)sim_clusvcadm_ops[f->num[0]];
	q.svc = svc;
	q.target = target ? w->node[target].nodeid : 0;
	q.by_domain = f->num[1] != 0;
	sim_trace(w, "n%u clusvcadm: %s %s%s%s", f->node, q.op, svc, f->node2 ? " on " : "",
		f->node2 ? w->node[f->node2].name : "");
	sim_client_may_die(w, f->node, SIM_RGM, sim_request(w, f->node, SIM_RGM, bytes, hawser__rg_request__pack(&q, bytes)));
	return true;
}

/* What a client sends next; the answer went through before. */
static void fire_wait(struct sim_world *w, struct sim_event *e)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	uint8_t bytes[32];
	uint64_t client;

	q.verb = (char *)"wait";
	q.ticket = e->id;
	client = sim_request(w, e->node, SIM_RGM, bytes, hawser__rg_request__pack(&q, bytes));
	w->observer->waits_for(w, client, e->id);
	sim_client_may_die(w, e->node, SIM_RGM, client);
}

void sim_requests_answered(struct sim_world *w, unsigned node, enum sim_daemon_kind k, int error, const void *data, size_t len)
{
	Hawser__RgAnswer *a;

	if (k != SIM_RGM || error < 0)
		return;
	a = hawser__rg_answer__unpack(NULL, len, data);
	if (!a) {
		sim_fail(w, "node %u: rgmanager gave an answer that cannot be read", node);
		return;
	}
	/* Some administrators lose patience, mostly at once. */
	w->observer->operation(w, node, a->ticket, false);
	if (!a->done && a->ticket && !sim_chance(w, strcmp(a->state, "asked") == 0 ? 100 : 1)) {
		struct sim_event *e = sim_at(w, 500, fire_wait, node, NULL, 0);

		e->daemon = SIM_RGM;
		e->boot = w->node[node].boot;
		e->life = w->node[node].d[SIM_RGM].life;
		e->id = a->ticket;
		w->observer->operation(w, node, a->ticket, true);
	}
	hawser__rg_answer__free_unpacked(a, NULL);
}

uint64_t sim_ask_fenced_about(struct sim_world *w, unsigned node, const char *verb, uint32_t nodeid, const char *name)
{
	Hawser__FencedRequest q = HAWSER__FENCED_REQUEST__INIT;
	uint8_t bytes[sizeof(w->node[0].name) + 64];

	q.verb = (char *)verb;
	q.nodeid = nodeid;
	q.node = (char *)name;
	q.power = (char *)(strcmp(verb, "external") ? "" : "bmc");
	q.at_ms = w->now_us / 1000 + 1000 + w->node[node].mono_ms;
	if (nodeid)
		sim_trace(w, "n%u asks fenced: %s node %u", node, verb, nodeid);
	else
		sim_trace(w, "n%u asks fenced: %s%s%s", node, verb, *name ? " " : "", name);
	return sim_request(w, node, SIM_FENCED, bytes, hawser__fenced_request__pack(&q, bytes));
}

uint64_t sim_ask_fenced(struct sim_world *w, unsigned node, const char *verb, unsigned about)
{
	return sim_ask_fenced_about(w, node, verb, about ? w->node[about].nodeid : 0, "");
}
