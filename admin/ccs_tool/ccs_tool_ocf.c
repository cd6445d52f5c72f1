/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_tool_ocf.h"

#include <string.h>

#include "clu_client.h"
#include "clu_resource.h"
#include "rgmanager.pb-c.h"

#define FIRST_PROTOCOL 8 /* of rgmanager, that reads the attribute */
#define MAX_NAME 200
#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"

struct naming {
	const xmlNode *old_rm;
	bool replaced;
	bool must_ask, upgraded;
};

/* Without an answer the default name stays, on which all releases agree. */
bool ccs_ocf_cluster_is_upgraded(void)
{
	Hawser__RgRequest q = HAWSER__RG_REQUEST__INIT;
	Hawser__RgSnapshot *snapshot;
	Hawser__RgAnswer *answer = NULL;
	bool upgraded;

	q.verb = (char *)"snapshot";
	if (clu_client_once_pb("rgmanager", &q.base, CLU_CLIENT_DEADLINE_MS, &hawser__rg_answer__descriptor,
		    (ProtobufCMessage **)&answer) < 0 ||
		!answer)
		return false;
	snapshot = hawser__rg_snapshot__unpack(NULL, answer->snapshot.len, answer->snapshot.data);
	upgraded = snapshot && snapshot->protocol >= FIRST_PROTOCOL;
	hawser__rg_snapshot__free_unpacked(snapshot, NULL);
	hawser__rg_answer__free_unpacked(answer, NULL);
	return upgraded;
}

/* "" for anything but the definition of an <ocf>. */
static const char *name_of(const xmlNode *n)
{
	return n->type == XML_ELEMENT_NODE && !xmlStrcmp(n->name, BAD_CAST CLU_RES_OCF) ? ccs_doc_attr(n, "name") : "";
}

static const xmlNode *find(const xmlNode *parent, const char *name)
{
	const xmlNode *found = NULL;

	for (const xmlNode *n = parent ? parent->children : NULL; n && !found; n = n->next)
		found = strcmp(name_of(n), name) ? find(n, name) : n;
	return found;
}

/* "": the default. */
static const char *instance_for(struct naming *how, const char *name)
{
	const xmlNode *old = find(how->old_rm, name);

	if (old)
		return how->replaced ? ccs_doc_attr(old, CLU_RES_OCF_NAME) : "";
	if (how->must_ask)
		how->upgraded = ccs_ocf_cluster_is_upgraded();
	how->must_ask = false;
	return how->upgraded && strlen(name) <= MAX_NAME && !name[strspn(name, NAME_CHARACTERS)] ? name : "";
}

static void visit(struct naming *how, xmlNode *parent)
{
	for (xmlNode *n = parent ? parent->children : NULL; n; n = n->next) {
		bool lacks_one = *name_of(n) && !xmlHasProp(n, BAD_CAST CLU_RES_OCF_NAME);
		const char *instance = lacks_one ? instance_for(how, name_of(n)) : "";

		if (*instance)
			ccs_doc_set(n, CLU_RES_OCF_NAME, instance);
		visit(how, n);
	}
}

void ccs_ocf_name_instances(const xmlNode *old_rm, xmlNode *rm)
{
	visit(&(struct naming){ old_rm, .replaced = true, .must_ask = true }, rm);
}

int ccs_ocf_set_instances(struct ccs_edit *e, bool replaced)
{
	struct ccs_doc old = CCS_DOC_INIT;
	int r = ccs_doc_parse(&old, e->d.before.data, e->d.before.len, e->d.in);

	if (r == 0) {
		struct naming how = { ccs_doc_child(xmlDocGetRootElement(old.xml), "rm"), replaced, .must_ask = e->update };

		visit(&how, ccs_doc_child(xmlDocGetRootElement(e->d.xml), "rm"));
	}
	ccs_doc_free(&old);
	return r;
}
