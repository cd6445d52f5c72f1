/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings of a replicated <drbd> stand in /etc/drbd.d. Its agent knows which of them are unsafe. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "ccs_config_validate.h"
#include "clu_capture.h"
#include "clu_path.h"
#include "clu_resource.h"

#define DEADLINE_S 10
#define PREFIX "<err> drbd: "

static void ask_agent(const char *agent, const struct clu_node *drbd, struct ccsd_findings *f)
{
	struct clu_buf out = CLU_BUF_INIT, err = CLU_BUF_INIT;
	const char *name = clu_node_attr(drbd, "resource");
	char resource[256], *rest = NULL;
	const char *argv[] = { "/usr/bin/env", "-i", "OCF_RESKEY_RGMANAGER_replication=sync", resource, agent,
		"validate-all", NULL };
	int code;

	snprintf(resource, sizeof(resource), "OCF_RESKEY_resource=%s", name);
	code = clu_capture(argv, DEADLINE_S, &out, &err);
	if (code < 0 || (code && !err.len))
		clu_buf_printf(&err, "\nits settings cannot be read: %s; see drbdadm dump", strerror(code < 0 ? -code : EIO));
	for (char *line = code && err.len ? strtok_r(err.data, "\n", &rest) : NULL; line; line = strtok_r(NULL, "\n", &rest))
		ccsd_found(f, CCSD_WARNING, "replication", drbd, "resource", "resource=\"%.80s\" in <drbd>: %.400s", name,
			strncmp(line, PREFIX, strlen(PREFIX)) ? line : line + strlen(PREFIX));
	clu_buf_free(&out);
	clu_buf_free(&err);
}

void ccs_validate_drbd(struct ccsd_report *r)
{
	const struct clu_node *root = clu_conf_root(r->conf), *resources = clu_node_path(root, "rm/resources");
	unsigned before = r->findings.n;
	char agent[PATH_MAX];

	snprintf(agent, sizeof(agent), "%s/resource/hawser/drbd", clu_path(CLU_PATH_LIBEXEC));
	for (const struct clu_node *s = clu_node_path(root, "rm/service"); s; s = clu_node_next(s, "service")) {
		const struct clu_node *use = clu_node_attr(s, "replication") ? clu_node_child(s, "drbd") : NULL;
		const struct clu_node *drbd = use ? clu_res_definition(resources, use) : NULL;

		if (clu_node_attr(drbd, "resource"))
			ask_agent(agent, drbd, &r->findings);
	}
	if (r->findings.n > before)
		ccsd_findings_place(&r->findings, r->conf);
}
