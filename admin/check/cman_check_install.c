/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cman_check_install.h"

#include <stdio.h>
#include <unistd.h>

const char *cman_install_remedy(const char *before, const char *packages)
{
	static const char *const managers[] = { "apt", "dnf", "zypper", "yum" };
	static char text[256];

	for (size_t i = 0; i < sizeof(managers) / sizeof(managers[0]); i++) {
		snprintf(text, sizeof(text), "/usr/bin/%s", managers[i]);
		if (access(text, X_OK) == 0) {
			snprintf(text, sizeof(text), "%s%s install %s", before, managers[i], packages);
			return text;
		}
	}
	snprintf(text, sizeof(text), "%sinstall the package %s", before, packages);
	return text;
}
