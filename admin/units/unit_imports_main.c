/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-unit-imports SECONDS: the stop of gnbd_import.service. It removes the imports of cluster.conf that nobody uses.
 * If this node's server stops too, it waits so long for the other nodes, which need their imports to unmount.
 */
#include "config.h"

#include "admin_json.h"
#include "gnbd_state.h"
#include "unit_systemd.h"

/* gnbd_import refuses one that is in use, and says so. */
static void remove_declared_imports(void)
{
	static struct gnbd_state all[GNBD_MAX_IMPORTS];

	for (unsigned i = 0, n = gnbd_state_all(all, GNBD_MAX_IMPORTS); i < n; i++)
		if (*all[i].declared)
			(void)unit_run(UNIT_OWN_LIMIT, WORDS("gnbd_import", "-r", "--", all[i].name));
}

static bool server_stops_under_clients(void)
{
	json_t *server;
	bool has_clients;

	if (!unit_is_stopping(WORDS("gnbd_serv.service"), NULL))
		return false;
	server = json_loads(unit_output(UNIT_ASK_S, WORDS("gnbd_export", "--json"), NULL), 0, NULL);
	has_clients = json_array_size(GET(server, "connections"));
	json_decref(server);
	return has_clients;
}

int main(int argc, char **argv)
{
	unsigned seconds;

	if (argc != 2 || !unit_seconds(argv[1], &seconds)) {
		fputs("hawser-unit-imports: only gnbd_import.service runs this program, with a time in whole seconds\n", stderr);
		return 2;
	}
	unit_host_init();
	remove_declared_imports();
	if (!server_stops_under_clients())
		return 0;
	puts("waiting for the other nodes to remove their imports");
	for (uint64_t until_ms = unit_now_ms() + seconds * 1000ull; unit_now_ms() < until_ms;) {
		unit_sleep(1000);
		if (!server_stops_under_clients())
			return 0;
	}
	puts("other nodes still import from this one; their requests wait for its return, or for their timeout");
	return 0;
}
