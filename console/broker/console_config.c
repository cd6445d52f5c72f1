/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reading and changing cluster.conf through ccsd. No secret leaves the broker: an administrator gets "***VERSION.N" for the
 * N-th secret of that version, and the broker puts the secret back into a draft that still has the placeholder.
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <libxml/parser.h>
#include <stdio.h>
#include <string.h>

#include "admin_json.h"
#include "ccs_confirm.h"
#include "ccs_tool_ocf.h"
#include "ccs_veto.h"
#include "ccsd.pb-c.h"
#include "clu_client.h"
#include "clu_secret.h"
#include "clu_table.h"
#include "console_verbs.h"
#include "review_agents.h"

#define ASK_MS 13000
#define MAX_SECRETS 16384

struct secrets {
	uint64_t version;
	xmlAttr *attr[MAX_SECRETS];
	unsigned n;
};

/* 200 and *ret, or the refusal. */
static struct console_answer ask(const char *verb, Hawser__CcsdRequest q, Hawser__CcsdAnswer **ret)
{
	struct clu_buf packed = CLU_BUF_INIT, said = CLU_BUF_INIT, why = CLU_BUF_INIT;
	struct console_answer refusal;
	uint8_t *room;
	int r;

	q.verb = (char *)verb;
	q.force = true;
	room = clu_buf_grow(&packed, hawser__ccsd_request__get_packed_size(&q));
	r = room ? clu_client_once("ccsd", room, hawser__ccsd_request__pack(&q, room), ASK_MS, &said) : -ENOMEM;
	*ret = said.len ? hawser__ccsd_answer__unpack(NULL, said.len, (uint8_t *)said.data) : NULL;
	if (!*ret) {
		clu_client_explain("ccsd", r < 0 ? r : -EBADMSG, &why);
		return console_error(502, "%s", clu_buf_text(&why));
	}
	if (r >= 0)
		return (struct console_answer){ 200, NULL };
	for (size_t i = 0; i < (*ret)->n_findings; i++)
		clu_buf_printf(&why, "\n%s", (*ret)->findings[i]);
	refusal = console_error(r == -ESTALE || r == -EBUSY ? 409 : r == -ENOENT ? 404
							    : r == -EINVAL       ? 400
										 : 502,
		"%s%s", (*ret)->why,
		clu_buf_text(&why));
	json_object_set_new(refusal.body, "version", json_integer((json_int_t)(*ret)->version));
	return refusal;
}

/* version 0: the one in force. */
static struct console_answer fetch(uint64_t version, bool as_reader, Hawser__CcsdAnswer **ret)
{
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;
	struct console_answer a = ask(as_reader ? "view" : "get", q, ret);

	if (a.status != 200 || !version || version == (*ret)->version)
		return a;
	q.version = version;
	q.as_reader = as_reader;
	return ask("history", q, ret);
}

/* cluster.conf has no DTD, and entities could carry a secret past the mask. */
static xmlDoc *parse(const void *text, size_t len, const char *encoding)
{
	xmlDoc *doc = xmlReadMemory(text, (int)len, "cluster.conf", encoding,
		XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);

	return doc && !(doc->intSubset && doc->intSubset->children) ? doc : NULL;
}

static ProtobufCBinaryData serialize(xmlDoc *doc)
{
	xmlChar *text = NULL;
	int len = 0;

	xmlDocDumpMemoryEnc(doc, &text, &len, "UTF-8");
	return (ProtobufCBinaryData){ (size_t)len, text };
}

/* False if there are too many. */
static bool find_secrets(xmlNode *element, struct secrets *ret)
{
	for (xmlAttr *a = element->properties; a; a = a->next) {
		if (!clu_secret_attr((const char *)element->name, (const char *)a->name))
			continue;
		if (ret->n == MAX_SECRETS)
			return false;
		ret->attr[ret->n++] = a;
	}
	for (xmlNode *child = xmlFirstElementChild(element); child; child = xmlNextElementSibling(child))
		if (!find_secrets(child, ret))
			return false;
	return true;
}

static bool secrets_of(xmlDoc *doc, struct secrets *ret)
{
	ret->n = 0;
	return doc && find_secrets(xmlDocGetRootElement(doc), ret);
}

struct console_answer console_config_get(const struct console_call *c)
{
	static struct secrets found;
	const char *wanted = console_string(c->arguments, "version");
	uint64_t version = strtoull(wanted, NULL, 10);
	Hawser__CcsdAnswer *said;
	ProtobufCBinaryData text;
	struct console_answer a;
	xmlDoc *doc;

	if (wanted[strspn(wanted, "0123456789")])
		return console_error(400, "\"version\" must be a number.");
	a = fetch(version, c->role < CONSOLE_ADMIN, &said);
	if (a.status != 200)
		return a;
	version = version ? version : said->version;
	doc = parse(said->document.data, said->document.len, NULL);
	if (!secrets_of(doc, &found))
		return console_error(502, "The console cannot mask the secrets of this document. Use ccs_tool edit.");
	for (unsigned i = 0; i < found.n; i++) {
		char mask[64] = CLU_SECRET_MASK;

		if (c->role == CONSOLE_ADMIN)
			snprintf(mask, sizeof(mask), CLU_SECRET_MASK "%" PRIu64 ".%u", version, i);
		xmlSetNsProp(found.attr[i]->parent, found.attr[i]->ns, found.attr[i]->name, (xmlChar *)mask);
	}
	text = serialize(doc);
	return console_ok(json_pack("{s:I, s:s%}", "version", (json_int_t)version, "xml", text.data, text.len));
}

struct console_answer console_config_history(const struct console_call *c)
{
	Hawser__CcsdAnswer *said;
	struct console_answer a = ask("history", (Hawser__CcsdRequest)HAWSER__CCSD_REQUEST__INIT, &said);

	return a.status == 200 ? console_ok(json_loads(said->json, 0, NULL)) : a;
}

static bool contains_placeholder(const char *value)
{
	int end = 0;

	for (; !end && (value = strstr(value, CLU_SECRET_MASK)); value++)
		(void)sscanf(value, CLU_SECRET_MASK "%*[0-9].%*[0-9]%n", &end);
	return end;
}

/* False if the attribute holds a placeholder whose secret is not known, or one with more text around it. */
static bool restore_secret(xmlAttr *attr)
{
	static struct secrets old;
	const char *value = (const char *)xmlNodeGetContent((xmlNode *)attr);
	Hawser__CcsdAnswer *said;
	uint64_t version;
	unsigned i;
	int end = 0;

	if (sscanf(value, CLU_SECRET_MASK "%10" SCNu64 ".%5u%n", &version, &i, &end) != 2 || value[end])
		return strcmp(value, CLU_SECRET_MASK) != 0 && !contains_placeholder(value);
	if (version != old.version) {
		if (!version || fetch(version, false, &said).status != 200 ||
			!secrets_of(parse(said->document.data, said->document.len, NULL), &old))
			return false;
		old.version = version;
	}
	return i < old.n && xmlSetNsProp(attr->parent, attr->ns, attr->name, xmlNodeGetContent((xmlNode *)old.attr[i]));
}

/* Without the version in force, nothing is known to be new. */
static void name_instances(xmlDoc *draft)
{
	Hawser__CcsdAnswer *said;
	xmlDoc *old = fetch(0, false, &said).status == 200 ? parse(said->document.data, said->document.len, NULL) : NULL;

	if (old)
		ccs_ocf_name_instances(ccs_doc_child(xmlDocGetRootElement(old), "rm"),
			ccs_doc_child(xmlDocGetRootElement(draft), "rm"));
}

/* The draft as ccsd needs it: with the version after its base, and with its secrets. */
static struct console_answer prepare(const struct console_call *c, Hawser__CcsdRequest *ret)
{
	static struct secrets found;
	json_int_t base = json_integer_value(json_object_get(c->arguments, "base_version"));
	const char *text = console_string(c->arguments, "xml");
	xmlDoc *doc = parse(text, strlen(text), "UTF-8");
	const xmlError *e = xmlGetLastError();
	char next[32];

	if (base < 1 || base >= UINT32_MAX)
		return console_error(400, "\"base_version\" must be the version that the draft began from.");
	if (!secrets_of(doc, &found))
		return console_error(400, "cluster.conf:%d: %s", e ? e->line : 1,
			e ? e->message : "the document is empty, has a DTD, or has too many secrets");
	for (unsigned i = 0; i < found.n; i++)
		if (!restore_secret(found.attr[i]))
			return console_error(400,
				"cluster.conf:%ld: %s is masked, and this node cannot find its value. Enter it again.",
				xmlGetLineNo(found.attr[i]->parent), found.attr[i]->name);
	snprintf(next, sizeof(next), "%lld", (long long)base + 1);
	xmlSetProp(xmlDocGetRootElement(doc), (const xmlChar *)"config_version", (xmlChar *)next);
	name_instances(doc);
	ret->document = serialize(doc);
	ret->base_version = (uint64_t)base;
	return (struct console_answer){ 200, NULL };
}

/* The body has the findings. The version that matters is the one in force, whatever the draft's base. */
static struct console_answer validate(Hawser__CcsdRequest q)
{
	struct clu_buf why = CLU_BUF_INIT;
	Hawser__CcsdAnswer *said, *in_force;
	struct console_answer a;

	q.base_version = 0;
	if ((a = ask("check", q, &said)).status != 200 || (a = fetch(0, false, &in_force)).status != 200)
		return a;
	a.body = json_loads(said->json, 0, NULL);
	if (!review_agents(a.body, in_force->document, q.document, &why))
		return console_error(500, "The draft cannot be checked: %s", clu_buf_text(&why));
	return a;
}

struct console_answer console_config_check(const struct console_call *c)
{
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;
	Hawser__CcsdAnswer *difference;
	struct console_answer a = prepare(c, &q), findings = a.status == 200 ? validate(q) : a;

	if (findings.status != 200)
		return findings;
	q.base_version = 0;
	if ((a = ask("diff", q, &difference)).status != 200)
		return a;
	return console_ok(json_pack("{s:o, s:o}", "findings", findings.body, "difference",
		json_loads(difference->json, 0, NULL)));
}

static struct console_answer refuse_errors(const Hawser__CcsdRequest *draft)
{
	struct console_answer a = validate(*draft);
	struct clu_buf errors = CLU_BUF_INIT;
	const json_t *f;

	/* If another version has come meanwhile, ccsd reports the conflict. */
	EACH(f, GET(a.body, "findings"))
		if (text_is(f, "severity", "error") && !text_is(f, "id", "config-version"))
			clu_buf_printf(&errors, "\ncluster.conf:%lld:%lld: %s", number_of(f, "line"), number_of(f, "column"),
				text_of(f, "message"));
	return errors.len ? console_error(400, "The draft is not a valid configuration. Nothing was changed.%s", errors.data) : a;
}

/* ccsd gives its own reasons for a draft that it cannot read, or whose base is not in force. */
static struct console_answer ask_for_veto(const Hawser__CcsdRequest *draft)
{
	struct clu_buf errs = CLU_BUF_INIT, why = CLU_BUF_INIT;
	struct clu_conf *in_force = NULL, *new = NULL;
	Hawser__CcsdAnswer *said;
	struct console_answer a = fetch(0, false, &said);

	if (a.status == 200 && said->version == draft->base_version &&
		clu_conf_parse(said->document.data, said->document.len, "cluster.conf", &in_force, &errs) == 0 &&
		clu_conf_parse(draft->document.data, draft->document.len, "cluster.conf", &new, &errs) == 0 &&
		ccs_veto(in_force, new, false, &why))
		return console_error(400, "%s", clu_buf_text(&why));
	return a.status == 200 && said->version == draft->base_version ? refuse_errors(draft) : a;
}

static void add_line(void *lines, enum ccs_confirm_line kind, const char *line)
{
	struct clu_buf *text = lines;

	clu_buf_printf(text, "%s%s", text->len ? "\n" : "", line);
}

struct console_answer console_config_apply(const struct console_call *c)
{
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;
	struct console_answer a = prepare(c, &q);
	struct clu_buf warning = CLU_BUF_INIT;
	struct ccs_confirm confirm = { .say = add_line, .ctx = &warning };
	Hawser__CcsdAnswer *said;
	char who[64], what[64];

	if (a.status != 200 || (a = ask_for_veto(&q)).status != 200)
		return a;
	snprintf(who, sizeof(who), "%.50s (console)", c->user);
	snprintf(what, sizeof(what), "replace version %" PRIu64, q.base_version);
	q.who = who;
	console_audit(c, "configure", what, "started");
	ccs_confirm_prepare(&confirm, q.document.data, q.document.len);
	a = ask("replace", q, &said);
	console_audit(c, "configure", what, a.status == 200 ? "ok" : "failed");
	if (a.status != 200)
		return a;
	clu_buf_str(&warning, said->why);
	(void)ccs_confirm(&confirm, q.document.data, q.document.len);
	return console_ok(json_pack("{s:I, s:o*}", "version", (json_int_t)said->version, "warning",
		warning.len ? clu_json_text(clu_buf_text(&warning)) : NULL));
}

struct console_answer console_config_draft(const struct console_call *c, struct clu_buf *ret)
{
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;
	struct console_answer a = prepare(c, &q);

	if (a.status == 200)
		clu_buf_append(ret, q.document.data, q.document.len);
	return a;
}
