/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The inputs of a translation, from this machine. */
#include "config.h"

#include <errno.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

#include "ccsd_validate.h"
#include "clu_path.h"
#include "clu_store.h"
#include "import.h"

#define CIBADMIN "/usr/sbin/cibadmin"
#define COROSYNC_CONF "/etc/corosync/corosync.conf"

const char *import_load_schema(struct import_input *in)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct ccsd_schema *schema;

	if (ccsd_schema_load(task_format("%s/cluster.rng", clu_path(CLU_PATH_DATA)), &schema, &why) < 0)
		return task_before(clu_buf_text(&why), "\n");
	ccsd_schema_agents(schema, ccsd_agent_installed);
	ccsd_schema_read_agents(schema, ccsd_agent_metadata);
	in->schema = schema;
	return NULL;
}

const char *import_read_file(const char *path, struct import_text *ret)
{
	struct clu_buf text = CLU_BUF_INIT;
	const bool is_input = !strcmp(path, "-");
	const int r = clu_store_read(is_input ? "/dev/stdin" : path, IMPORT_MAX_BYTES, &text);

	if (r == -EFBIG)
		return task_format("%s is larger than " IMPORT_MAX_TEXT
				   "; \"cibadmin --query --scope configuration\" prints a smaller CIB",
			path);
	if (r < 0)
		return task_format("%s cannot be read: %s", path, strerror(-r));
	*ret = (struct import_text){ is_input ? "(standard input)" : path, clu_buf_text(&text), text.len };
	return NULL;
}

/* Debian and Red Hat keep these files in different folders. */
static const char *read_settings(const char *name, struct import_text *ret)
{
	FOR_EACH(folder, task_split("/etc/sysconfig /etc/default", " ")) {
		const char *path = task_format("%s/%s", json_string_value(folder), name);

		if (!ret->data && !access(path, F_OK))
			return import_read_file(path, ret);
	}
	return NULL;
}

static struct addrinfo *resolve(const char *name)
{
	struct addrinfo *found;

	return getaddrinfo(name, NULL, &(struct addrinfo){ .ai_socktype = SOCK_DGRAM }, &found) ? NULL : found;
}

static bool same_address(const char *a, const char *b)
{
	const struct addrinfo *of_b = resolve(b);

	for (const struct addrinfo *x = resolve(a); x; x = x->ai_next)
		for (const struct addrinfo *y = of_b; y; y = y->ai_next)
			if (x->ai_addrlen == y->ai_addrlen && !memcmp(x->ai_addr, y->ai_addr, x->ai_addrlen))
				return true;
	return false;
}

const char *import_read_cluster(struct import_input *in)
{
	struct task_output cib;
	const char *why;

	if (access(CIBADMIN, X_OK))
		return "this machine has no " CIBADMIN "; run this on a node of the Pacemaker cluster, or name the files";
	cib = TASK_RUN(CIBADMIN, "--query", "--scope", "configuration");
	if (cib.code)
		return task_format(
			"cibadmin cannot read the CIB: %s; start Pacemaker, or name the file /var/lib/pacemaker/cib/cib.xml",
			task_before(cib.err, "\n"));
	in->same_address = same_address;
	in->cib = (struct import_text){ "(CIB)", cib.out, strlen(cib.out) };
	why = in->corosync.data ? NULL : import_read_file(COROSYNC_CONF, &in->corosync);
	why = why ?: read_settings("sbd", &in->sbd);
	return why ?: read_settings("pacemaker", &in->environment);
}
