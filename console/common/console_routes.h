/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The fixed list of what the console can be asked, and the role that each verb needs. */
#ifndef CONSOLE_ROUTES_H
#define CONSOLE_ROUTES_H

#include <stddef.h>

#define CONSOLE_SECRET_SIZE 65 /* 256 bits in hexadecimal, and a NUL */
#define CONSOLE_MAX_DOCUMENT (6u << 20) /* a cluster.conf of 4 MiB, as a JSON string */

enum console_role { CONSOLE_NOBODY,
	CONSOLE_VIEWER,
	CONSOLE_OPERATOR,
	CONSOLE_ADMIN };

enum console_verb {
	CONSOLE_LOGIN,
	CONSOLE_STATUS,
	CONSOLE_METRICS,
	CONSOLE_LOGOUT,
	CONSOLE_SESSION,
	CONSOLE_STATE,
	CONSOLE_STREAM,
	CONSOLE_SERVICE,
	CONSOLE_HISTORY,
	CONSOLE_FENCE_HISTORY,
	CONSOLE_FENCE_PLAN,
	CONSOLE_WHATIF,
	CONSOLE_CHECK,
	CONSOLE_AUDIT,
	CONSOLE_SETTINGS,
	CONSOLE_STORAGE,
	CONSOLE_ACTION,
	CONSOLE_CONFIG,
	CONSOLE_CONFIG_HISTORY,
	CONSOLE_CONFIG_SCHEMA,
	CONSOLE_CONFIG_CHECK,
	CONSOLE_CONFIG_APPLY,
	CONSOLE_RESOURCES,
	CONSOLE_AVAILABILITY,
	CONSOLE_SETUP_GET,
	CONSOLE_SETUP,
	CONSOLE_CONSENT,
	CONSOLE_PEER_JOIN,
	CONSOLE_PEER_LVS,
	CONSOLE_LVS,
	CONSOLE_LVS_CHECK,
	CONSOLE_LVS_APPLY,
	CONSOLE_LVS_COPY,
	CONSOLE_CONFIG_AGENT,
	CONSOLE_LVS_ELEMENT,
	CONSOLE_INVENTORY,
	CONSOLE_FENCE_TEST,
	CONSOLE_EVENTS,
	CONSOLE_LOGS,
	CONSOLE_SERIES,
	CONSOLE_REPORT,
	CONSOLE_REPORT_PART,
	CONSOLE_POSTGRES,
	CONSOLE_ASSISTANTS,
	CONSOLE_ASSISTANT,
	CONSOLE_ASSISTANT_QUERY,
	CONSOLE_NVERBS
};

struct console_route {
	const char *method, *path;
	enum console_role role; /* CONSOLE_NOBODY: the request carries a password or a bearer token instead of a session */
	size_t max_arguments; /* bytes */
};

extern const struct console_route console_routes[CONSOLE_NVERBS];

const char *console_role_name(enum console_role role);
/* The group whose members have the role. */
const char *console_role_group(enum console_role role);

#endif
