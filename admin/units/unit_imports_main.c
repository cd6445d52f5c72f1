/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-unit-imports SECONDS: the stop of gnbd_import.service. It removes the imports of cluster.conf that nobody uses.
 * If this node's server stops too, it waits so long for the other nodes, which need their imports to unmount.
 *
 * hawser-unit-imports lost: after the stop of rgmanager.service, which may have ended the last server of a floating export.
 * LVM reads every disk, and would wait for that one: at a shutdown, and before rgmanager can start again.
 */
#include "config.h"

#include "admin_json.h"
#include "gnbd_state.h"
#include "unit_systemd.h"

/* gnbd_import refuses one that is in use, and says so. state NULL: in any state. True: one was removed. */
static bool remove_declared_imports(const char *state)
{
	static struct gnbd_state all[GNBD_MAX_IMPORTS];
	bool removed = false;

	for (unsigned i = 0, n = gnbd_state_all(all, GNBD_MAX_IMPORTS); i < n; i++)
		if (*all[i].declared && (!state || !strcmp(all[i].state, state)))
			removed |= unit_run(UNIT_OWN_LIMIT, WORDS("gnbd_import", "-r", "--", all[i].name));
	return removed;
}

/* The signal makes gnbd_import --follow import them again, as soon as their servers are back. */
static void remove_lost_imports(void)
{
	if (remove_declared_imports("reconnecting"))
		(void)SYSTEMCTL("kill", "--kill-who=main", "--signal=CONT", "gnbd_import.service");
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

	unit_host_init();
	if (argc == 2 && !strcmp(argv[1], "lost")) {
		remove_lost_imports();
		return 0;
	}
	if (argc != 2 || !unit_seconds(argv[1], &seconds)) {
		fputs("hawser-unit-imports: only Hawser's units run this program, with a time in whole seconds\n", stderr);
		return 2;
	}
	(void)remove_declared_imports(NULL);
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
