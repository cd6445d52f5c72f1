/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_parts.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>

#include "admin_json.h"
#include "cman_call.h"
#include "cman_info.h"
#include "collect.h"

static struct console_answer no_corosync(int error)
{
	struct clu_buf why = CLU_BUF_INIT;

	cman_call_explain_as("hawser-console", error, &why);
	return console_error(502, "%s", clu_buf_text(&why));
}

static struct cman_info *shared_look; /* the job writes it, and the broker reads it */
static struct cman_info look; /* the broker's copy, which later jobs inherit */

int console_look_prepare(void)
{
	void *shared = shared_look ? shared_look
				   : mmap(NULL, sizeof(look), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (shared == MAP_FAILED)
		return -errno;
	shared_look = shared;
	return 0;
}

struct console_answer console_look(void)
{
	const struct cman_info *info;
	int r = cman_info_get(&info);

	if (r < 0)
		return no_corosync(r);
	*shared_look = *info;
	return console_ok(json_null());
}

void console_look_keep(void)
{
	look = *shared_look;
}

struct console_answer console_collect(const char *name)
{
	struct clu_buf why = CLU_BUF_INIT;
	json_t *part = collect_part(name, &look, &why);

	return part ? console_ok(part) : console_error(502, "%s", clu_buf_text(&why));
}

/* The copy of a replicated service stays on its node. */
static bool is_failover(const json_t *move)
{
	return text_is(json_array_get(GET(move, "stages"), 0), "stage", "lost") &&
	       strncmp(text_of(move, "service"), "replica:", strlen("replica:")) != 0;
}

static json_int_t started_ms(const json_t *move)
{
	const json_t *stage;

	EACH(stage, GET(move, "stages"))
		if (text_is(stage, "stage", "started"))
			return number_of(stage, "after_ms");
	return -1;
}

struct console_answer console_read_failover(void)
{
	struct console_answer a = console_run_json((const char *[]){ "clustat", "--history", "--json", NULL });
	json_t *last = json_null(), *move;

	for (size_t i = 0; (move = json_array_get(json_object_get(a.body, "history"), i)); i++)
		if (is_failover(move) &&
			(!json_equal(GET(move, "time"), GET(last, "time")) || started_ms(move) >= started_ms(last)))
			last = move;
	return a.status == 200 ? console_ok(last) : a;
}
