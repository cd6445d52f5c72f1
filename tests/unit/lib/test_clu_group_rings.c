/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The group layer under rings whose synchronisation may be aborted, so that one side of a split sees no loss, or neither. */
#include "group_world.h"

#include <stdlib.h>
#include <string.h>

#define NODES 5
#define BIT(id) (1u << (id))
#define ALL (BIT(NODES + 1) - 2)
#define EACH(id, set)                            \
	for (unsigned id = 1; id <= NODES; id++) \
		if (BIT(id) & (set))

static struct gw_world w;
static unsigned view[NODES + 1]; /* as of the node's last completed synchronisation */
static unsigned synchronising; /* these nodes send nothing */

static void change_view(unsigned id, unsigned left, unsigned joined)
{
	uint32_t members[NODES], new[NODES];
	struct clu_member_left lost[NODES];
	struct clu_group_change c = { .ring.seq = w.ring, .members = members, .joined = new, .left = lost };

	if (!left && !joined)
		return;
	view[id] = (view[id] & ~left) | joined;
	EACH(k, view[id])
		members[c.n_members++] = k;
	EACH(k, joined)
		new[c.n_joined++] = k;
	EACH(k, left)
		lost[c.n_left++] = (struct clu_member_left){ k, CLU_LEFT_NODE };
	assert_int_equal(clu_group_confchg(w.n[id].g, &c), 0);
}

/* As corosync: a node has lost those that do not come along from its last ring, whether that was synchronised or not. */
static void form_ring(unsigned set, bool completes)
{
	uint32_t nodes[NODES];
	struct clu_quorum q = { .ring.seq = ++w.ring, .nodes = nodes };
	unsigned along[NODES + 1] = { 0 };

	EACH(id, set) {
		nodes[q.n_nodes++] = id;
		EACH(k, set)
			along[id] |= w.n[k].side == w.n[id].side ? BIT(k) : 0;
	}
	q.quorate = q.n_nodes > NODES / 2;
	synchronising = completes ? synchronising & ~set : synchronising | set;
	EACH(id, set)
		w.n[id].side = (int)w.ring;
	EACH(id, completes ? set : 0) {
		change_view(id, view[id] & ~along[id], 0);
		change_view(id, 0, set & ~view[id]);
		assert_int_equal(clu_group_compare(w.n[id].g, &q.ring), 0);
		assert_int_equal(clu_group_quorum(w.n[id].g, &q), 0);
	}
}

/* Up to `most` messages go from and to the nodes of `set`. */
static void deliver(unsigned set, uint64_t most)
{
	int side[NODES + 1];

	for (unsigned id = 1; id <= NODES; id++) {
		side[id] = w.n[id].side;
		w.n[id].side = BIT(id) & set ? side[id] : -1;
	}
	for (unsigned idle = 0; most && idle < 50;) {
		unsigned id = (unsigned)(1 + gw_rnd(&w) % NODES);
		bool sent = BIT(id) & set & ~synchronising && gw_deliver_from(&w, id);

		most -= sent;
		idle = sent ? 0 : idle + 1;
	}
	for (unsigned id = 1; id <= NODES; id++)
		w.n[id].side = side[id];
}

static void begin(uint64_t seed)
{
	memset(&w, 0, sizeof(w));
	w.rng = seed * 0x9e3779b97f4a7c15u + 1;
	EACH(id, ALL) {
		gw_start(&w, id);
		view[id] = ALL;
	}
	gw_deliver_all(&w);
	form_ring(ALL, true);
}

static void heal(uint64_t seed)
{
	form_ring(ALL, true);
	gw_deliver_all(&w);
	gw_check_agreement(&w, seed);
	EACH(id, ALL) {
		struct clu_buf awaited = CLU_BUF_INIT;

		if (clu_group_admission(w.n[id].g, &awaited) != CLU_ADMISSION_DONE || !w.n[id].quorate)
			fail_msg("seed %llu: node %u waits: %s", (unsigned long long)seed, id, clu_buf_text(&awaited));
		gw_drop_node(&w, id);
	}
}

static void random_split(void)
{
	unsigned part[3] = { 0 }, parts = (unsigned)(1 + gw_rnd(&w) % 3);

	EACH(id, ALL)
		part[gw_rnd(&w) % parts] |= BIT(id);
	deliver(part[0], gw_rnd(&w) % 8);
	for (unsigned k = 0; k < parts; k++)
		form_ring(part[k], gw_rnd(&w) % 2 || !(part[k] & (part[k] - 1)));
	if (gw_rnd(&w) % 2) {
		unsigned merged = gw_rnd(&w) % 2 ? ALL : part[0] | part[1];

		deliver(ALL, gw_rnd(&w) % 2 ? gw_rnd(&w) % 16 : 0);
		form_ring(merged, false);
		form_ring(merged, true);
	}
	gw_say(&w, (unsigned)(1 + gw_rnd(&w) % NODES));
	deliver(ALL, gw_rnd(&w) % 2 ? gw_rnd(&w) % 40 : 1000);
}

static void one_history(uint64_t seed)
{
	begin(seed);
	for (unsigned i = 0; i < 5; i++)
		random_split();
	heal(seed);
}

static void members_agree_after_any_aborted_rings(void **state)
{
	const char *one = getenv("SEED");

	/* In this one, an admission would overtake the digests. */
	one_history(one ? strtoull(one, NULL, 0) : 29389);
	for (uint64_t seed = 1; seed <= 3000 && !one; seed++)
		one_history(seed);
}

static void only_a_missed_message_makes_an_unseen_split_a_merge(void **state)
{
	const unsigned few = BIT(1) | BIT(2);

	for (unsigned missed = 0; missed <= 1; missed++) {
		begin(1);
		gw_say(&w, 1);
		deliver(missed ? few : ALL, 1000);
		form_ring(few, false);
		form_ring(ALL & ~few, false);
		form_ring(ALL, false);
		w.n[1].states = w.n[3].states = 0;
		heal(1);
		assert_int_equal(w.n[1].states, missed);
		assert_int_equal(w.n[3].states, 0);
	}
}

/* n3, n4 and n5 lose a merge, and are cut off again before they have the snapshot. */
static void members_that_have_given_up_their_state_lose_the_next_merge(void **state)
{
	const unsigned few = BIT(1) | BIT(2);

	begin(1);
	form_ring(few, true);
	EACH(id, ALL & ~few)
		form_ring(BIT(id), true);
	gw_say(&w, 2);
	gw_deliver_all(&w);
	form_ring(ALL, true);
	while (w.n[1].n_members < NODES)
		deliver(ALL, 1);
	EACH(id, ALL & ~(BIT(3) | BIT(4)))
		form_ring(BIT(id), true);
	form_ring(BIT(3) | BIT(4), true);
	gw_deliver_all(&w);
	heal(1);
	assert_int_equal(w.n[3].messages, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(members_agree_after_any_aborted_rings),
		cmocka_unit_test(only_a_missed_message_makes_an_unseen_split_a_merge),
		cmocka_unit_test(members_that_have_given_up_their_state_lose_the_next_merge),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
