/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hawser-tasks: answers the queries of hawser(8) on other nodes. With --ask, it makes the one query on its standard input. */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "query.h"
#include "query_group.h"

int main(int argc, char **argv)
{
	json_t *query, *result;

	if (argc == 2 && !strcmp(argv[1], "--serve"))
		query_serve();
	if (argc != 2 || strcmp(argv[1], "--ask")) {
		fputs(QUERY_PROGRAM " works for hawser(8); start it with: systemctl start " QUERY_PROGRAM "\n", stderr);
		return 2;
	}
	query = json_loadf(stdin, 0, NULL);
	if (json_integer_value(json_object_get(query, "to")))
		result = query_call(query);
	else
		result = query_answer(task_string(query, "name"), json_object_get(query, "arguments"));
	_exit(json_dumpf(result, stdout, JSON_COMPACT) < 0 || fflush(stdout));
}
