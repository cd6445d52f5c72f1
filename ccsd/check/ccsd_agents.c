/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ccsd_validate.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "clu_capture.h"
#include "clu_fence_traits.h"
#include "clu_metadata.h"
#include "clu_path.h"
#include "clu_resource.h"

#define DEADLINE_S 5
#define MAX_AGENTS 64

bool ccsd_agent_installed(const char *kind, const char *name, const char *prefer)
{
	char path[PATH_MAX];

	/* The certificates of "ccs_tool arbiter NAME". */
	if (!strcmp(kind, "arbiter")) {
		snprintf(path, sizeof(path), "%s/qnetd/%s", clu_path(CLU_PATH_KEYS), name);
		return ccsd_agent_installed("file", path, NULL);
	}
	if (!strcmp(kind, "file"))
		return access(name, F_OK) == 0 || errno != ENOENT;
	return clu_path_agent(kind, name, prefer, path, sizeof(path)) == 0;
}

/* The document may be anybody's draft, so it chooses no folder. fence-agents puts watchdog checks among the resource agents. */
static bool find_harmless(const char *kind, const char *name, const char *prefer, char ret[PATH_MAX])
{
	char preferred[PATH_MAX];

	if (*name == '/' || clu_path_agent(kind, name, NULL, ret, PATH_MAX) < 0)
		return false;
	if (prefer && (clu_path_agent(kind, name, prefer, preferred, sizeof(preferred)) < 0 || strcmp(preferred, ret) != 0))
		return false;
	return clu_is_fence_agent_name(name) == !strcmp(kind, "fence");
}

/* NULL if it fails: rgmanager and fence_check report a broken agent. */
static struct clu_conf *read_metadata(const char *path, bool is_fence)
{
	const char *of_fence[] = { path, "-o", "metadata", NULL };
	const char *of_resource[] = { "/usr/bin/env", "OCF_ROOT=/usr/lib/ocf", path, "meta-data", NULL };
	const struct clu_capture_input input[2] = { { FENCE_METADATA_INPUT, is_fence ? strlen(FENCE_METADATA_INPUT) : 0 },
		{ "", 0 } };
	struct clu_buf xml = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct clu_conf *doc = NULL;

	if (is_fence && !clu_program_has_metadata(path))
		return NULL;
	if (clu_capture_with_input(is_fence ? of_fence : of_resource, input, DEADLINE_S, &xml, NULL) == 0 &&
		clu_conf_parse(clu_buf_text(&xml), xml.len, path, &doc, &errs) == 0 &&
		!clu_node_child(clu_conf_root(doc), "parameters"))
		doc = clu_conf_unref(doc);
	clu_buf_free(&xml);
	clu_buf_free(&errs);
	return doc;
}

const struct clu_conf *ccsd_agent_metadata(const char *kind, const char *name, const char *prefer)
{
	static struct {
		char name[CLU_RES_AGENT_MAX];
		struct clu_conf *doc;
	} known[MAX_AGENTS];
	static unsigned n_known;
	char path[PATH_MAX];

	if (!find_harmless(kind, name, prefer, path))
		return NULL;
	for (unsigned i = 0; i < n_known; i++)
		if (!strcmp(known[i].name, name))
			return known[i].doc;
	if (n_known == MAX_AGENTS)
		return NULL;
	snprintf(known[n_known].name, sizeof(known[n_known].name), "%s", name);
	known[n_known].doc = read_metadata(path, !strcmp(kind, "fence"));
	return known[n_known++].doc;
}
