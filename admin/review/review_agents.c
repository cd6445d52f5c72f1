/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "review_agents.h"

#include <errno.h>

#include "admin_json.h"
#include "ccs_model.h"
#include "clu_path.h"

static json_t *validate(const struct ccsd_schema *schema, ProtobufCBinaryData in_force, ProtobufCBinaryData draft)
{
	struct ccsd_report report;
	int r = ccsd_check_next(schema, draft.data, draft.len, "cluster.conf", CCSD_STRICT, in_force.data, in_force.len, &report);
	json_t *result = r == -ENOMEM ? NULL : ccs_model_findings("cluster.conf", &report, r == 0);

	ccsd_report_free(&report);
	return result;
}

static bool has(const json_t *result, const json_t *finding)
{
	const json_t *f;

	EACH(f, GET(result, "findings"))
		if (json_equal(GET(f, "line"), GET(finding, "line")) && json_equal(GET(f, "message"), GET(finding, "message")))
			return true;
	return false;
}

static void count(json_t *result, const json_t *finding)
{
	const char *key = text_is(finding, "severity", "error") ? "errors" : "warnings";

	if (!text_is(finding, "severity", "note"))
		json_object_set_new(result, key, json_integer(number_of(result, key) + 1));
}

/* Of ccsd's findings, those stay that refuse the draft, or that come from the running cluster. */
static void merge(json_t *result, const json_t *without_agents, json_t *with_agents)
{
	json_t *f;

	EACH(f, GET(result, "findings")) {
		if (has(with_agents, f) || (has(without_agents, f) && !text_is(f, "severity", "error")))
			continue;
		json_array_append(GET(with_agents, "findings"), f);
		count(with_agents, f);
	}
	if (!is_set(result, "valid"))
		json_object_set(with_agents, "valid", json_false());
	json_object_update(result, with_agents);
}

bool review_agents(json_t *result, ProtobufCBinaryData in_force, ProtobufCBinaryData draft, struct clu_buf *why)
{
	struct clu_buf path = CLU_BUF_INIT;
	struct ccsd_schema *schema = NULL;
	json_t *without = NULL, *with = NULL;
	bool checked;

	clu_buf_printf(&path, "%s/cluster.rng", clu_path(CLU_PATH_DATA));
	if (ccsd_schema_load(clu_buf_text(&path), &schema, why) >= 0) {
		ccsd_schema_agents(schema, ccsd_agent_installed);
		without = validate(schema, in_force, draft);
		ccsd_schema_read_agents(schema, ccsd_agent_metadata);
		with = validate(schema, in_force, draft);
	}
	checked = result && without && with;
	if (checked)
		merge(result, without, with);
	else if (schema)
		clu_buf_str(why, "out of memory");
	json_decref(without);
	json_decref(with);
	ccsd_schema_free(schema);
	clu_buf_free(&path);
	return checked;
}
