/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "console_routes.h"

#define SMALL 8192

const struct console_route console_routes[CONSOLE_NVERBS] = {
	[CONSOLE_LOGIN] = { "POST", "/api/login", CONSOLE_NOBODY, SMALL },
	[CONSOLE_STATUS] = { "GET", "/status", CONSOLE_NOBODY, SMALL },
	[CONSOLE_METRICS] = { "GET", "/metrics", CONSOLE_NOBODY, SMALL },
	[CONSOLE_LOGOUT] = { "POST", "/api/logout", CONSOLE_VIEWER, SMALL },
	[CONSOLE_SESSION] = { "GET", "/api/session", CONSOLE_VIEWER, SMALL },
	[CONSOLE_STATE] = { "GET", "/api/state", CONSOLE_VIEWER, SMALL },
	[CONSOLE_STREAM] = { "GET", "/api/stream", CONSOLE_VIEWER, SMALL },
	[CONSOLE_SERVICE] = { "GET", "/api/service", CONSOLE_VIEWER, SMALL },
	[CONSOLE_HISTORY] = { "GET", "/api/history", CONSOLE_VIEWER, SMALL },
	[CONSOLE_FENCE_HISTORY] = { "GET", "/api/fence/history", CONSOLE_VIEWER, SMALL },
	[CONSOLE_FENCE_PLAN] = { "GET", "/api/fence/plan", CONSOLE_VIEWER, SMALL },
	[CONSOLE_WHATIF] = { "GET", "/api/whatif", CONSOLE_VIEWER, SMALL },
	[CONSOLE_CHECK] = { "GET", "/api/check", CONSOLE_ADMIN, SMALL },
	[CONSOLE_AUDIT] = { "GET", "/api/audit", CONSOLE_ADMIN, SMALL },
	[CONSOLE_SETTINGS] = { "GET", "/api/settings", CONSOLE_VIEWER, SMALL },
	[CONSOLE_STORAGE] = { "GET", "/api/storage", CONSOLE_VIEWER, SMALL },
	[CONSOLE_ACTION] = { "POST", "/api/action", CONSOLE_OPERATOR, SMALL },
	[CONSOLE_CONFIG] = { "GET", "/api/config", CONSOLE_VIEWER, SMALL },
	[CONSOLE_CONFIG_HISTORY] = { "GET", "/api/config/history", CONSOLE_VIEWER, SMALL },
	[CONSOLE_CONFIG_SCHEMA] = { "GET", "/api/config/schema", CONSOLE_VIEWER, SMALL },
	[CONSOLE_CONFIG_AGENT] = { "GET", "/api/config/agent", CONSOLE_ADMIN, SMALL },
	[CONSOLE_CONFIG_CHECK] = { "POST", "/api/config/check", CONSOLE_ADMIN, CONSOLE_MAX_DOCUMENT },
	[CONSOLE_CONFIG_APPLY] = { "POST", "/api/config/apply", CONSOLE_ADMIN, CONSOLE_MAX_DOCUMENT },
	[CONSOLE_RESOURCES] = { "GET", "/api/resources", CONSOLE_VIEWER, SMALL },
	[CONSOLE_AVAILABILITY] = { "GET", "/api/availability", CONSOLE_VIEWER, SMALL },
	[CONSOLE_SETUP_GET] = { "GET", "/api/setup", CONSOLE_VIEWER, SMALL },
	[CONSOLE_SETUP] = { "POST", "/api/setup/step", CONSOLE_ADMIN, CONSOLE_MAX_DOCUMENT },
	[CONSOLE_CONSENT] = { "POST", "/api/consent", CONSOLE_ADMIN, SMALL },
	[CONSOLE_PEER_JOIN] = { "POST", "/peer/join", CONSOLE_NOBODY, CONSOLE_MAX_DOCUMENT },
	[CONSOLE_PEER_LVS] = { "POST", "/peer/lvs", CONSOLE_NOBODY, CONSOLE_MAX_DOCUMENT },
	[CONSOLE_LVS] = { "GET", "/api/lvs", CONSOLE_ADMIN, SMALL },
	[CONSOLE_LVS_CHECK] = { "POST", "/api/lvs/check", CONSOLE_ADMIN, CONSOLE_MAX_DOCUMENT },
	[CONSOLE_LVS_APPLY] = { "POST", "/api/lvs/apply", CONSOLE_ADMIN, CONSOLE_MAX_DOCUMENT },
	[CONSOLE_LVS_COPY] = { "POST", "/api/lvs/copy", CONSOLE_ADMIN, SMALL },
	[CONSOLE_LVS_ELEMENT] = { "GET", "/api/lvs/element", CONSOLE_ADMIN, SMALL },
	[CONSOLE_INVENTORY] = { "GET", "/api/inventory", CONSOLE_ADMIN, SMALL },
	[CONSOLE_FENCE_TEST] = { "POST", "/api/fence/test", CONSOLE_ADMIN, CONSOLE_MAX_DOCUMENT },
	[CONSOLE_EVENTS] = { "GET", "/api/events", CONSOLE_VIEWER, SMALL },
	[CONSOLE_LOGS] = { "GET", "/api/logs", CONSOLE_ADMIN, SMALL },
	[CONSOLE_SERIES] = { "GET", "/api/series", CONSOLE_VIEWER, SMALL },
	[CONSOLE_REPORT] = { "POST", "/api/report", CONSOLE_ADMIN, SMALL },
	[CONSOLE_REPORT_PART] = { "GET", "/api/report/part", CONSOLE_ADMIN, SMALL },
	[CONSOLE_POSTGRES] = { "POST", "/api/postgres/prepare", CONSOLE_ADMIN, SMALL },
	[CONSOLE_ASSISTANTS] = { "GET", "/api/assistants", CONSOLE_VIEWER, SMALL },
	[CONSOLE_ASSISTANT] = { "POST", "/api/assistant", CONSOLE_ADMIN, CONSOLE_MAX_DOCUMENT },
	[CONSOLE_ASSISTANT_QUERY] = { "POST", "/api/assistant/query", CONSOLE_ADMIN, CONSOLE_MAX_DOCUMENT },
};

const char *console_role_name(enum console_role role)
{
	static const char *const names[] = { "nobody", "viewer", "operator", "admin" };

	return names[role];
}

const char *console_role_group(enum console_role role)
{
	static const char *const groups[] = { "", "hawser-viewer", "hawser-operator", "haclient" };

	return groups[role];
}
