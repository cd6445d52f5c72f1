/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tries every order of events on the lock manager's core, within bounds; or random orders beyond them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_planted.h"
#include "dlm_model.h"

#define DEPTH 2048
#define BUG(NAME)                         \
	{                                 \
#NAME, CLU_BUG_DLM_##NAME \
	}

enum clu_bug clu_planted;

static unsigned walks, seed = 1, planted;
static struct step path[DEPTH];
static unsigned depth;
static unsigned long long visited;

static const struct setting {
	const char *name;
	unsigned *value, min, max;
	const char *help;
} settings[] = {
	{ "nodes", &bounds.nodes, 2, MODEL_NODES, "nodes, each with one program" },
	{ "names", &bounds.names, 1, MODEL_NAMES, "resources" },
	{ "locks", &bounds.locks, 1, MODEL_LOCKS, "locks of one program at a time" },
	{ "calls", &bounds.calls, 0, 48, "lock, convert, unlock and cancel calls" },
	{ "api", &bounds.api, 0, API_ALL, "0 EX alone; 1 cancels too; 2 conversions and value blocks too; 3 more flags" },
	{ "start", &bounds.start, 0, START_JOINING, "0 no locks; 1 a stale master; 2 held locks; 3 a node has yet to join" },
	{ "releases", &bounds.releases, 0, 4, "a node leaves the lock space, and may create it again" },
	{ "exits", &bounds.exits, 0, 8, "a program dies and starts again" },
	{ "tosses", &bounds.tosses, 0, 32, "a node forgets its unused resources" },
	{ "crashes", &bounds.crashes, 0, MODEL_NODES - 1, "a node crashes, and is fenced later" },
	{ "breaks", &bounds.breaks, 0, 4, "a connection breaks, or comes back" },
	{ "inquorate", &bounds.inquorate, 0, 4, "a node is without quorum for a while" },
	{ "walks", &walks, 0, ~0u, "so many random histories instead of all" },
	{ "seed", &seed, 0, ~0u, "of the first random history" },
	{ "planted", &planted, 0, 1, "1: every planted bug must be found" },
};

static const struct {
	const char *name;
	enum clu_bug bug;
} bugs[] = { BUG(GRANTS_ALL), BUG(CONVERTING_HOLDS_NOTHING), BUG(TWO_MASTERS), BUG(BEFORE_FENCED), BUG(NO_QUORUM),
	BUG(DONE_TWICE), BUG(NOT_SAID_AGAIN), BUG(CALLBACK_LOST), BUG(UNLOCK_WAKES_NOBODY), BUG(HOLDERS_NOT_TOLD),
	BUG(LVB_NOT_WRITTEN), BUG(STALE_LVB_IS_VALID), BUG(INVALID_LVB_FORGOTTEN), BUG(CONVERT_DEADLOCK_UNSEEN) };

/* ---- every order ---- */

static uint64_t *seen;
static size_t seen_size;

static uint64_t *slot_of(uint64_t hash)
{
	size_t at = (size_t)hash & (seen_size - 1);

	while (seen[at] && seen[at] != hash)
		at = (at + 1) & (seen_size - 1);
	return &seen[at];
}

static void grow_seen(void)
{
	uint64_t *before = seen;
	size_t n = seen_size;

	seen_size = n ? n * 2 : 1024;
	seen = calloc(seen_size, sizeof(*seen));
	if (!seen) {
		fprintf(stderr, "dlm_explore: no memory for more than %llu states: lower the bounds\n", visited);
		exit(2);
	}
	for (size_t i = 0; i < n; i++)
		if (before[i])
			*slot_of(before[i]) = before[i];
	free(before);
}

static bool is_new(uint64_t hash)
{
	uint64_t *slot;

	if (visited >= seen_size / 4 * 3)
		grow_seen();
	slot = slot_of(hash);
	if (*slot)
		return false;
	*slot = hash;
	visited++;
	return true;
}

static void take(struct step s)
{
	if (depth == DEPTH - 1)
		model_fail("messages without end");
	path[depth++] = s;
	model_take(s);
}

static const char *search(void);

static const char *search_successors(void)
{
	static struct step all[MODEL_STEPS];
	unsigned deliveries, n = model_steps(all, &deliveries);
	struct step *steps = malloc((n + 1) * sizeof(*steps));
	const char *fault = NULL;

	if (!steps)
		abort();
	memcpy(steps, all, n * sizeof(*steps));
	if (!deliveries) {
		model_save();
		model_finish();
		fault = model.fault;
		model_restore();
	}
	for (unsigned i = 0; i < n && !fault; i++) {
		model_save();
		take(steps[i]);
		fault = search();
		model_restore();
		depth -= !fault;
	}
	free(steps);
	return fault;
}

/* Returns the first fault; `path` then leads to it. */
static const char *search(void)
{
	return model.fault || !is_new(model_hash()) ? model.fault : search_successors();
}

/* ---- random orders ---- */

static unsigned below(uint64_t *dice, unsigned n)
{
	*dice = *dice * 6364136223846793005ull + 1442695040888963407ull;
	return (unsigned)((*dice >> 33) % n);
}

/* The kind is drawn first: lock calls have many variants, and would crowd out the rest. */
static struct step draw_action(uint64_t *dice, const struct step *s, unsigned n)
{
	static const uint8_t weight[STEP_KINDS] = {
		[STEP_LOCK] = 10,
		[STEP_CONVERT] = 16,
		[STEP_UNLOCK] = 6,
		[STEP_CANCEL] = 3,
		[STEP_FORCE] = 2,
		[STEP_CREATE] = 8,
		[STEP_RELEASE] = 1,
		[STEP_EXIT] = 1,
		[STEP_TOSS] = 8,
		[STEP_CRASH] = 1,
		[STEP_BREAK] = 1,
		[STEP_INQUORATE] = 1,
	};
	unsigned count[STEP_KINDS] = { 0 }, total = 0, kind = 0, i;

	for (i = 0; i < n; i++)
		total += count[s[i].kind]++ ? 0 : weight[s[i].kind];
	for (i = below(dice, total); !count[kind] || i >= weight[kind]; kind++)
		i -= count[kind] ? weight[kind] : 0;
	for (i = below(dice, count[kind]); s->kind != kind || i--; s++)
		;
	return *s;
}

/* Each history has its own pace of deliveries, and for a while one connection is slow. */
static void walk(uint64_t dice)
{
	struct step s[MODEL_STEPS];
	unsigned pace = 2 + below(&dice, 8), slow = 0, deliveries, n;

	while (!model.fault && model.is.calls < bounds.calls) {
		deliveries = model_deliveries(s);
		if (!below(&dice, 24))
			slow = below(&dice, (bounds.nodes + 1) * (bounds.nodes + 1));
		n = deliveries ? below(&dice, deliveries) : 0;
		if (deliveries && below(&dice, pace) && s[n].node * (bounds.nodes + 1) + s[n].other != slow) {
			take(s[n]);
			continue;
		}
		if (deliveries && below(&dice, 2))
			continue;
		n = model_steps(s, &deliveries);
		if (!n)
			break;
		take(n > deliveries ? draw_action(&dice, s + deliveries, n - deliveries) : s[below(&dice, n)]);
	}
	while (!model.fault && (deliveries = model_deliveries(s)))
		take(s[below(&dice, deliveries)]);
	model_finish();
}

static const char *sample(void)
{
	const char *fault = NULL;

	for (visited = 0; visited < walks && !fault; visited++) {
		depth = 0;
		model_save();
		walk((seed + visited) * 0x9e3779b97f4a7c15ull);
		fault = model.fault;
		model_restore();
	}
	return fault;
}

/* ---- runs ---- */

static const char *run(void)
{
	free(seen);
	seen = NULL;
	visited = seen_size = depth = 0;
	return walks ? sample() : search();
}

static int find_planted(void)
{
	int missed = 0;

	for (size_t i = 0; i < sizeof(bugs) / sizeof(bugs[0]); i++) {
		const char *fault;

		clu_planted = bugs[i].bug;
		fault = run();
		printf("%s %s after %llu: %s\n", fault ? "found" : "MISSED", bugs[i].name, visited, fault ? fault : "no fault");
		missed |= !fault;
	}
	return missed;
}

static int report(const char *fault)
{
	if (!fault) {
		printf("%llu %s, no fault\n", visited, walks ? "histories" : "states");
		return 0;
	}
	model_trace = true;
	for (unsigned i = 0; i < depth; i++)
		model_take(path[i]);
	if (!model.fault) {
		puts("-- everything is delivered and unlocked");
		model_finish();
	}
	if (walks)
		printf("FAULT with seed=%llu: %s\n", seed + visited - 1, fault);
	else
		printf("FAULT after %llu states: %s\n", visited, fault);
	return 1;
}

static bool set(const char *word)
{
	for (const struct setting *s = settings; s < settings + sizeof(settings) / sizeof(settings[0]); s++) {
		size_t len = strlen(s->name);
		unsigned long value;
		char *end;

		if (strncmp(word, s->name, len) != 0 || word[len] != '=')
			continue;
		value = strtoul(word + len + 1, &end, 10);
		*s->value = (unsigned)value;
		return end > word + len + 1 && !*end && value >= s->min && value <= s->max;
	}
	return false;
}

static int usage(const char *word)
{
	fprintf(stderr, "dlm_explore: %s is no valid setting\nusage: dlm_explore [NAME=NUMBER]...\n", word);
	for (const struct setting *s = settings; s < settings + sizeof(settings) / sizeof(settings[0]); s++)
		fprintf(stderr, "  %-10s %s (%u to %u)\n", s->name, s->help, s->min, s->max);
	return 2;
}

int main(int argc, char **argv)
{
	bounds = (struct bounds){ .nodes = 3, .names = 1, .locks = 2, .calls = 3 };
	for (int i = 1; i < argc; i++)
		if (!set(argv[i]))
			return usage(argv[i]);
	model_start();
	return planted ? find_planted() : report(run());
}
