/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_check_selinux.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>
#include <time.h>

#include "clu_path.h"

#define PART "selinux"
#define AUDIT_LOG "/var/log/audit/audit.log"
#define AUDIT_TAIL_BYTES (8L << 20)
#define DENIAL_AGE_S 3600
#define CONTEXT_MAX 256

/* The domains that the policy has for the old suite. */
static const char *const old_domains[] = { ":fenced_t:", ":ccs_t:", ":qdiskd_t:", ":piranha_" };

static bool names_old_domain(const char *text)
{
	for (size_t i = 0; i < sizeof(old_domains) / sizeof(old_domains[0]); i++)
		if (strstr(text, old_domains[i]))
			return true;
	return false;
}

static bool read_line(const char *path, char ret[CONTEXT_MAX])
{
	FILE *f = fopen(path, "re");
	bool found = f && fgets(ret, CONTEXT_MAX, f);

	if (f)
		fclose(f);
	return found;
}

static bool is_mislabelled(const char *program)
{
	char path[PATH_MAX], context[CONTEXT_MAX] = "";

	snprintf(path, sizeof(path), HAWSER_SBIN_DIR "/%s", program);
	if (getxattr(path, "security.selinux", context, sizeof(context) - 1) < 0)
		return errno != ENOENT;
	return !strstr(context, ":cluster_exec_t:");
}

/* A daemon keeps its domain when its program gets a new label. */
static bool runs_in_old_domain(const char *program)
{
	char path[PATH_MAX], line[CONTEXT_MAX];

	snprintf(path, sizeof(path), "%s/%s.pid", clu_path(CLU_PATH_RUN), program);
	if (!read_line(path, line))
		return false;
	snprintf(path, sizeof(path), "/proc/%ld/attr/current", strtol(line, NULL, 10));
	return read_line(path, line) && names_old_domain(line);
}

static void check_programs(enum cman_verdict verdict, struct cman_findings *ret)
{
	struct clu_buf mislabelled = { 0 }, confined = { 0 };
	char path[PATH_MAX], name[CONTEXT_MAX];
	FILE *f;

	snprintf(path, sizeof(path), "%s/selinux/programs", clu_path(CLU_PATH_DATA));
	f = fopen(path, "re");
	if (!f) {
		cman_check_add(ret, PART, verdict, "dnf install hawser-selinux", "SELinux is on, and Hawser's policy is missing: %s: %s",
			path, strerror(errno));
		return;
	}
	while (fgets(name, sizeof(name), f)) {
		name[strcspn(name, "#\n")] = '\0';
		if (*name && is_mislabelled(name))
			clu_buf_printf(&mislabelled, " %s", name);
		if (*name && runs_in_old_domain(name))
			clu_buf_printf(&confined, " %s", name);
	}
	fclose(f);
	if (mislabelled.len) {
		cman_check_add(ret, PART, verdict, NULL, "these programs lack the type cluster_exec_t, so SELinux can deny their work:%s",
			clu_buf_text(&mislabelled));
		cman_check_remedy(ret, "%s/selinux/hawser-selinux install", clu_path(CLU_PATH_DATA));
	} else if (confined.len) {
		cman_check_add(ret, PART, verdict, "drain this node and reboot it",
			"these daemons started with a wrong label, and SELinux still confines them:%s", clu_buf_text(&confined));
	} else {
		cman_check_add(ret, PART, CMAN_FINE, NULL, "the programs have the type cluster_exec_t");
	}
	clu_buf_free(&mislabelled);
	clu_buf_free(&confined);
}

/* The text of an audit record from "avc:" on, if it is a recent denial that concerns the cluster. Otherwise NULL. */
static const char *denial_in(const char *record, time_t since)
{
	const char *stamp = strstr(record, "msg=audit("), *denial = strstr(record, "avc:  denied");

	if (!stamp || !denial || strtoll(stamp + strlen("msg=audit("), NULL, 10) < since)
		return NULL;
	return strstr(denial, ":cluster_") || names_old_domain(denial) ? denial : NULL;
}

static void check_denials(struct cman_findings *ret)
{
	time_t since = time(NULL) - DENIAL_AGE_S;
	char record[4096], last[512] = "";
	FILE *f = fopen(AUDIT_LOG, "re");
	unsigned count = 0;

	if (!f) {
		cman_check_add(ret, PART, CMAN_UNSURE, NULL, "denials are not known: " AUDIT_LOG ": %s", strerror(errno));
		return;
	}
	if (fseek(f, -AUDIT_TAIL_BYTES, SEEK_END) < 0)
		rewind(f);
	while (fgets(record, sizeof(record), f)) {
		const char *denial = denial_in(record, since);

		if (denial) {
			count++;
			/* auditd appends its own fields after a group separator. */
			snprintf(last, sizeof(last), "%.*s", (int)strcspn(denial, "\n\x1d"), denial);
		}
	}
	fclose(f);
	if (count)
		cman_check_add(ret, PART, CMAN_DOUBT, "ausearch -m avc,user_avc | audit2why",
			"denials that concern the cluster in the last hour: %u; the last one: %s", count, last);
	else
		cman_check_add(ret, PART, CMAN_FINE, NULL, "no denial has concerned the cluster in the last hour");
}

/* Only Red Hat's policies have the type that our module uses. corosync's label tells them from others. */
static bool policy_has_cluster_type(void)
{
	char context[CONTEXT_MAX] = "";

	return getxattr("/usr/sbin/corosync", "security.selinux", context, sizeof(context) - 1) > 0 &&
	       strstr(context, ":cluster_exec_t:");
}

void cman_check_selinux(struct cman_findings *ret)
{
	char enforce[CONTEXT_MAX];

	if (!read_line("/sys/fs/selinux/enforce", enforce))
		return;
	if (policy_has_cluster_type())
		check_programs(*enforce == '1' ? CMAN_FAULT : CMAN_DOUBT, ret);
	else
		cman_check_add(ret, PART, CMAN_UNSURE, NULL, "labels are not compared: corosync lacks the type of RHEL's policy");
	check_denials(ret);
}
