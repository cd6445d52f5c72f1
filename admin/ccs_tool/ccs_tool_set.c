/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccs_tool set, put, remove and arbiter: each states what an element shall be, and makes a version only if it is not so yet. */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "ccs_running.h"
#include "ccs_tool.h"
#include "ccs_tool_arbiter.h"
#include "ccs_tool_edit.h"
#include "ccs_tool_ocf.h"
#include "ccs_tool_path.h"
#include "ccsd_schema.h"
#include "clu_path.h"
#include "clu_secret.h"

#include <libxml/parser.h>

#define MAX_WORDS 512
#define MAX_VALUE 65536

struct verb {
	const char *name, *usage, *help;
	int (*edit)(struct ccs_edit *e);
};

/* ccs_edit_run() passes no context. */
static struct {
	const struct verb *verb;
	bool ran, changed, dry, awaits_votes;
	FILE *out; /* for the last line */
} run;

static void wipe(struct clu_buf *b)
{
	if (b->data)
		explicit_bzero(b->data, b->len);
	clu_buf_free(b);
}

/* "-" is the standard input. */
static int read_input(const char *file, size_t max, struct clu_buf *ret)
{
	FILE *f = strcmp(file, "-") ? fopen(file, "re") : stdin;
	int error = f ? 0 : errno, c;

	while (f && ret->len <= max && (c = getc(f)) != EOF)
		clu_buf_append(ret, &(char){ (char)c }, 1);
	if (f && ferror(f))
		error = errno;
	if (f && f != stdin)
		fclose(f);
	if (error || ret->error)
		return ccs_fail("%s cannot be read: %s; nothing was changed", file, strerror(error ? error : ENOMEM));
	if (ret->len > max)
		return ccs_fail("%s has more than %zu bytes; nothing was changed", file, max);
	if (ret->len && ret->data[ret->len - 1] == '\n')
		ret->data[--ret->len] = 0;
	if (!ret->len || strlen(ret->data) != ret->len)
		return ccs_fail("%s is empty, or no text; nothing was changed", file);
	return 0;
}

/* KEY=VALUE, KEY@=FILE or KEY-. No message repeats a value. */
static int set_attribute(xmlNode *n, const char *word)
{
	struct clu_buf key = CLU_BUF_INIT, text = CLU_BUF_INIT;
	size_t len = strcspn(word, "=");
	const char *value = word[len] ? word + len + 1 : NULL;
	bool marked = len && word[len - 1] == (value ? '@' : '-');
	int r = 0;

	clu_buf_append(&key, word, len - marked);
	if (!value && (!marked || xmlValidateNCName(BAD_CAST clu_buf_text(&key), 0)))
		r = ccs_fail("a word behind the first attribute is not KEY=VALUE, KEY@=FILE or KEY-; the path comes first");
	else if (!value)
		(void)xmlUnsetProp(n, BAD_CAST clu_buf_text(&key));
	else if (marked)
		r = read_input(value, MAX_VALUE, &text);
	else if (clu_secret_shown((const char *)n->name, clu_buf_text(&key), value) != value)
		r = ccs_fail("%s holds a secret, and other users can read a command line: write %s@=FILE, or %s@=- for the standard input",
			clu_buf_text(&key), clu_buf_text(&key), clu_buf_text(&key));
	if (r == 0 && value)
		r = ccs_path_set(n, word, len - marked, marked ? text.data : value);
	wipe(&text);
	clu_buf_free(&key);
	return r;
}

static int set(struct ccs_edit *e)
{
	struct ccs_path path;
	xmlNode *n = NULL;
	int i = ccs_path_read(e->words, e->n_words, &path), r;

	if (i <= 0)
		return i ? i : ccs_fail("name the element before its attributes, such as service:web");
	r = ccs_path_find(&path, &e->d, true, &n);
	for (; r == 0 && i < e->n_words; i++)
		r = set_attribute(n, e->words[i]);
	/* A second run would not find the element, and add another. */
	if (r == 0 && !ccs_path_names(&path, n))
		return ccs_fail("set does not change what identifies an element: use put on its parent, or remove it and set the new one");
	return r;
}

static int arbiter(struct ccs_edit *e)
{
	xmlNode *n = ccs_arbiter_set(&e->d, e->words[0]);
	int r = n ? 0 : -EINVAL;

	for (int i = 1; r == 0 && i < e->n_words; i++)
		r = set_attribute(n, e->words[i]);
	if (r == 0 && strcmp(ccs_doc_attr(n, "host"), e->words[0]) != 0)
		return ccs_fail("the first word names the host: leave host= out");
	if (r < 0 || e->dry)
		return r;
	run.awaits_votes = e->update && ccs_tool_members().n;
	return ccs_arbiter_install(&e->d);
}

static int read_whole_path(char *const *words, int n_words, struct ccs_path *ret)
{
	int n = ccs_path_read(words, n_words, ret);

	if (n >= 0 && n < n_words)
		return ccs_fail("%s takes no attributes: set changes them, and +KEY=VALUE identifies an element", run.verb->name);
	return n < 0 ? n : 0;
}

static bool is_known_tag(const struct ccsd_schema *schema, const char *tag)
{
	const struct ccsd_elem *known;
	char agent[PATH_MAX];

	for (unsigned i = 0; (known = ccsd_schema_elem_at(schema, i)); i++)
		if (!strcmp(ccsd_elem_name(known), tag))
			return true;
	return clu_path_agent("resource", tag, NULL, agent, sizeof(agent)) == 0;
}

/* A mistyped tag finds nothing, and a script would take the element for removed. */
static int check_tags(const struct ccs_path *path)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct ccsd_schema *schema = NULL;
	char file[PATH_MAX];
	int r;

	snprintf(file, sizeof(file), "%s/cluster.rng", clu_path(CLU_PATH_DATA));
	r = ccsd_schema_load(file, &schema, &why);
	if (r < 0)
		fprintf(stderr, "ccs_tool: %s", clu_buf_text(&why));
	for (int i = 0; r == 0 && i < path->n; i++)
		if (!is_known_tag(schema, path->steps[i].tag))
			r = ccs_fail("<%s> is no element of cluster.conf, and no installed agent: check its spelling",
				path->steps[i].tag);
	ccsd_schema_free(schema);
	clu_buf_free(&why);
	return r;
}

static int remove_element(struct ccs_edit *e)
{
	struct ccs_path path;
	xmlNode *n = NULL;
	int r = read_whole_path(e->words, e->n_words, &path);

	if (r == 0 && !path.n)
		return ccs_fail("<cluster> cannot be removed: name an element in it");
	if (r == 0)
		r = ccs_path_find(&path, &e->d, false, &n);
	if (r == 0 && !n)
		return check_tags(&path);
	if (r == 0) {
		xmlUnlinkNode(n);
		xmlFreeNode(n);
	}
	return r;
}

/* The project's parser comes first: it refuses entities, and gives FILE:LINE. */
static int read_element(const char *file, xmlDoc **ret)
{
	struct clu_buf text = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	int r = read_input(file, CLU_CONF_MAX_BYTES, &text);

	if (r == 0 && (r = clu_conf_parse(text.data, text.len, file, &conf, &errs)) < 0)
		fprintf(stderr, "ccs_tool: %s", clu_buf_text(&errs));
	if (r == 0 && !(*ret = xmlReadMemory(text.data, (int)text.len, file, NULL, XML_PARSE_NONET | XML_PARSE_NOBLANKS)))
		r = ccs_fail("%s cannot be read as XML", file);
	clu_conf_unref(conf);
	clu_buf_free(&errs);
	wipe(&text);
	return r;
}

static int put(struct ccs_edit *e)
{
	xmlNode *old = NULL, *copy;
	struct ccs_path path;
	xmlDoc *doc = NULL;
	int r = read_whole_path(e->words, e->n_words - 1, &path);

	if (r == 0)
		r = read_element(e->words[e->n_words - 1], &doc);
	if (r == 0 && !xmlStrcmp(xmlDocGetRootElement(doc)->name, BAD_CAST "cluster"))
		r = ccs_fail("put takes one element, such as a <service>: send a whole file with \"ccs_tool update\"");
	if (r == 0)
		r = ccs_path_add(&path, xmlDocGetRootElement(doc));
	if (r == 0)
		r = ccs_path_find(&path, &e->d, true, &old);
	copy = r == 0 ? xmlDocCopyNode(xmlDocGetRootElement(doc), e->d.xml, 1) : NULL;
	if (copy)
		xmlFreeNode(xmlReplaceNode(old, copy));
	xmlFreeDoc(doc);
	return r == 0 && !copy ? -ENOMEM : r;
}

/* Whether the edited document is the one in `bytes`, apart from its layout. */
static bool equals(const struct ccs_doc *edited, const struct clu_buf *bytes)
{
	struct clu_buf one = CLU_BUF_INIT, other = CLU_BUF_INIT;
	struct ccs_doc d = CCS_DOC_INIT;
	bool same = ccs_doc_parse(&d, bytes->data, bytes->len, edited->in) == 0 && ccs_doc_text(&d, &one) == 0 &&
		    ccs_doc_text(edited, &other) == 0 && !strcmp(clu_buf_text(&one), clu_buf_text(&other));

	ccs_doc_free(&d);
	wipe(&one);
	wipe(&other);
	return same;
}

/* The file may have the change already, from an edit that was not sent. 1, 0, or a negative errno. */
static int is_in_force(const struct ccs_edit *e)
{
	struct clu_buf text = CLU_BUF_INIT, why = CLU_BUF_INIT;
	int r = e->update ? ccs_running_get(&text, &why) : -ENODATA;

	if (r == 0)
		r = equals(&e->d, &text);
	else if (r == -ECONNREFUSED || r == -ENODATA)
		r = 1;
	else
		fprintf(stderr, "ccs_tool: %s", clu_buf_text(&why));
	wipe(&text);
	clu_buf_free(&why);
	return r;
}

/* These attributes have commands and checks of their own. */
static void list_guarded(const struct ccs_doc *d, struct clu_buf *ret)
{
	const xmlNode *root = xmlDocGetRootElement(d->xml);

	clu_buf_printf(ret, "%s %s", ccs_doc_attr(root, "config_version"),
		ccs_doc_attr(ccs_doc_child(root, "rm"), "maintenance"));
}

static int edit(struct ccs_edit *e)
{
	struct clu_buf before = CLU_BUF_INIT, after = CLU_BUF_INIT;
	int r;

	run.ran = true;
	run.dry = e->dry;
	run.out = strcmp(e->out, "-") ? stdout : stderr;
	list_guarded(&e->d, &before);
	r = run.verb->edit(e);
	if (r == 0)
		r = ccs_ocf_set_instances(e, run.verb->edit == put);
	list_guarded(&e->d, &after);
	if (r == 0 && strcmp(clu_buf_text(&before), clu_buf_text(&after)))
		r = ccs_fail("this would change config_version or maintenance: the first rises by itself, and \"ccs_tool maintenance\" sets the second");
	clu_buf_free(&before);
	clu_buf_free(&after);
	if (r == 0 && equals(&e->d, &e->d.before))
		r = is_in_force(e);
	run.changed = r == 0;
	if (r > 0 && strcmp(e->in, e->out) && ccs_doc_write(&e->d, e->out) < 0)
		return -EIO;
	return r;
}

#define PATH_HELP "  PATH                   TAG, TAG:NAME and +KEY=VALUE, from the outside in: service:web fs:data\n"

static const struct verb verbs[] = {
	{ "set", "PATH... [ATTRIBUTE]...",
		PATH_HELP "  ATTRIBUTE              KEY=VALUE; KEY@=FILE for a secret, - for the standard input; KEY- removes it\n", set },
	{ "put", "[PATH]... FILE", PATH_HELP "  FILE                   one XML element, - for the standard input\n", put },
	{ "remove", "PATH...", PATH_HELP, remove_element },
	{ "arbiter", "HOST [KEY=VALUE]...",
		"  HOST                   a machine with corosync-qnetd; root needs ssh to it, and to the other nodes\n"
		"  KEY=VALUE              further attributes of <qdevice>\n",
		arbiter },
};

int ccs_tool_set(int argc, char **argv)
{
	struct ccs_edit_spec spec = { .min_words = 1, .max_words = MAX_WORDS, .what = edit };
	bool help = false;
	int code;

	for (run.verb = verbs; strcmp(run.verb->name, argv[0]); run.verb++)
		;
	for (int i = 1; i < argc; i++)
		help |= !strcmp(argv[i], "-h") || !strcmp(argv[i], "--help");
	spec.name = run.verb->name;
	spec.usage = run.verb->usage;
	spec.options = CCS_OPTIONS(CLU_USAGE_TEXT(0, run.verb->help));
	code = ccs_edit_run(&spec, 1, argc, argv);
	/* The historical commands exit with 0 after their usage. A script would take that for success. */
	if (!run.ran)
		return code || !help;
	if (!code && run.awaits_votes)
		code = ccs_tool_confirm_votes();
	if ((!code || code == CCS_UNCONFIRMED) && !run.changed)
		fputs("Unchanged.\n", run.out);
	else if (!code || code == CCS_UNCONFIRMED)
		fputs(run.dry ? "Would change.\n" : "Changed.\n", run.out);
	return code;
}
