/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_resource.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "clu_hash.h"

#define LOCAL_FSTYPES "ext2 ext3 ext4 xfs btrfs jfs reiserfs f2fs vfat exfat ntfs ntfs3"
#define INSTANCE_FSTYPES "gfs gfs2 ocfs2 nfs nfs4 cifs ceph glusterfs"
#define SHARED_FSTYPES INSTANCE_FSTYPES " gpfs cvfs vxfs acfs smbfs smb3 efs aznfs 9p virtiofs tmpfs rozofs overlay overlayfs none"
#define NO_VOLUME_GROUPS "block cciss disk drbd etherd gnbd mapper md mpath rbd shm zvol" /* folders in /dev */
#define MAPPER "/dev/mapper/"
#define VERSION_CHARS "0123456789."

static bool has_word(const char *list, const char *separator, const char *word, size_t word_len)
{
	while (list && *list) {
		size_t len = strcspn(list, separator);

		if (len == word_len && !strncmp(list, word, len))
			return true;
		list += len + (list[len] != '\0');
	}
	return false;
}

static bool is_listed(const char *word, const char *list)
{
	return word && has_word(list, " ", word, strlen(word));
}

/* What follows the prefix; NULL if the text begins otherwise. */
static const char *after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) ? NULL : text + strlen(prefix);
}

struct clu_res clu_res_of(const struct clu_node *def, const struct clu_node *all_defaults)
{
	const char *element = clu_node_name(def);

	return (struct clu_res){ clu_res_type(element, clu_node_attr(def, "type")), def, clu_node_child(all_defaults, element) };
}

/* A reference may name a resource by any of its unique attributes. */
const struct clu_node *clu_res_definition(const struct clu_node *resources, const struct clu_node *x)
{
	const char *ref = clu_node_attr(x, "ref"), *type = clu_node_name(x), *attr, *value;

	for (const struct clu_node *d = ref ? clu_node_child(resources, type) : NULL; d; d = clu_node_next(d, type))
		for (unsigned i = 0; clu_node_attr_at(d, i, &attr, &value); i++)
			if (!strcmp(value, ref) && is_listed(attr, "name address device mountpoint"))
				return d;
	return x;
}

bool clu_res_element_is(const char *element, enum clu_res_kind kind)
{
	return clu_res_type(element, NULL)->kind == kind;
}

bool clu_res_element_has(const char *element, enum clu_res_trait trait)
{
	return clu_res_type(element, NULL)->traits & trait;
}

bool clu_res_any_service(const struct clu_node *rm)
{
	const struct clu_node *n = clu_node_child(rm, NULL);

	while (n && !clu_res_element_has(clu_node_name(n), CLU_RES_TOP))
		n = clu_node_next(n, NULL);
	return n;
}

const char *clu_res_attr(const struct clu_res *r, const char *attr)
{
	const char *value = clu_node_attr(r->def, attr);

	return value ? value : clu_node_attr(r->defaults, attr);
}

const char *clu_res_value(const struct clu_res *r, enum clu_res_field field)
{
	const char *value = r->type->attrs[field] ? clu_res_attr(r, r->type->attrs[field]) : NULL;

	return value && *value ? value : NULL;
}

static bool has_option(const struct clu_res *r, const char *option)
{
	return has_word(clu_res_attr(r, "options"), ",", option, strlen(option));
}

static bool is_bound(const struct clu_res *r)
{
	return has_option(r, "bind") || has_option(r, "rbind");
}

static bool is_in_space(const struct clu_res *r, const char *space)
{
	return r->type->space && !strcmp(r->type->space, space);
}

/* tmpfs and the like take any word as their device. */
const char *clu_res_device(const struct clu_res *r)
{
	const char *source = is_in_space(r, "fs") ? clu_res_value(r, CLU_RES_SUBJECT) : NULL;

	if (!source || !strpbrk(source, "/=-") || is_bound(r))
		return NULL;
	return (*source != '/' && strstr(source, ":/")) || (after(source, "//") && !after(source, "//dev/")) ? NULL : source;
}

const char *clu_res_address(const struct clu_res *r)
{
	return clu_res_is(r, CLU_RES_ADDRESS) ? clu_res_value(r, CLU_RES_SUBJECT) : NULL;
}

const char *clu_res_agent(const struct clu_node *def, char ret[CLU_RES_AGENT_MAX])
{
	const char *provider = clu_node_attr(def, "provider"), *type = clu_node_attr(def, "type");

	if (strcmp(clu_node_name(def), CLU_RES_OCF) != 0)
		return clu_node_name(def);
	if (!type)
		return NULL;
	snprintf(ret, CLU_RES_AGENT_MAX, CLU_RES_OCF ":%s:%s", provider ? provider : CLU_RES_OCF_PROVIDER, type);
	return ret;
}

/* ---- identities ---- */

/* Without repeated slashes, "/./" and a final slash. */
static void tidy_path(const char *path, char ret[PATH_MAX])
{
	size_t n = 0;

	for (const char *p = path; *p && n < PATH_MAX - 1; p++)
		if (after(p, "/./"))
			p++;
		else if (*p != '/' || (p[1] != '/' && (p[1] || !n)))
			ret[n++] = *p;
	ret[n] = '\0';
}

/* "VG/LV" as the device mapper names it. */
static void mapper_name(const char *volume, char ret[PATH_MAX])
{
	char *end = stpcpy(ret, MAPPER);

	for (; *volume && end < ret + PATH_MAX - 2; volume++) {
		*end++ = *volume == '/' ? '-' : *volume;
		if (*volume == '-')
			*end++ = '-';
	}
	*end = '\0';
}

static void spell_device(const char *device, char ret[PATH_MAX])
{
	static const struct {
		const char *written, *tag;
	} tags[] = {
		{ "UUID=", "UUID" },
		{ "-U", "UUID" },
		{ "--uuid", "UUID" },
		{ "/dev/disk/by-uuid/", "UUID" },
		{ "LABEL=", "LABEL" },
		{ "-L", "LABEL" },
		{ "--label", "LABEL" },
		{ "/dev/disk/by-label/", "LABEL" },
		{ "/dev/disk/by-partuuid/", "PARTUUID" },
		{ "/dev/disk/by-partlabel/", "PARTLABEL" },
	};
	char path[PATH_MAX];
	const char *rest, *slash;

	tidy_path(device, path);
	for (size_t i = 0; i < sizeof(tags) / sizeof(tags[0]); i++)
		if ((rest = after(path, tags[i].written))) {
			rest += strspn(rest, " =\"");
			snprintf(ret, PATH_MAX, "%s=%.*s", tags[i].tag, (int)strcspn(rest, "\""), rest);
			return;
		}
	rest = after(path, "/dev/");
	slash = rest ? strchr(rest, '/') : NULL;
	if (slash && !strchr(slash + 1, '/') && !has_word(NO_VOLUME_GROUPS, " ", rest, (size_t)(slash - rest)))
		mapper_name(rest, ret);
	else
		memcpy(ret, path, strlen(path) + 1);
}

static void spell_address(const char *address, char ret[PATH_MAX])
{
	struct in6_addr bytes;

	snprintf(ret, PATH_MAX, "%.*s", (int)strcspn(address, "/"), address);
	if (inet_pton(AF_INET6, ret, &bytes) == 1)
		(void)inet_ntop(AF_INET6, &bytes, ret, PATH_MAX);
}

static void cut_suffix(char *text, const char *suffix)
{
	size_t len = strlen(text), n = strlen(suffix);

	if (len > n && !strcmp(text + len - n, suffix))
		text[len - n] = '\0';
}

static void spell(const struct clu_res *r, const char *subject, char ret[PATH_MAX])
{
	/* libvirt names these files after their guests. */
	const char *guest = clu_res_is(r, CLU_RES_GUEST) ? after(subject, "/etc/libvirt/qemu/") : NULL;

	if (is_in_space(r, "fs"))
		spell_device(subject, ret);
	else if (clu_res_is(r, CLU_RES_ADDRESS))
		spell_address(subject, ret);
	else
		tidy_path(guest ? guest : subject, ret);
	if (guest)
		cut_suffix(ret, ".xml");
	else if (clu_res_is(r, CLU_RES_UNIT))
		cut_suffix(ret, ".service");
	else if (is_in_space(r, "postgresql"))
		cut_suffix(ret, "/postgresql.conf");
}

bool clu_res_identity(const struct clu_res *r, char ret[CLU_RES_IDENTITY_MAX])
{
	const char *subject = is_in_space(r, "fs") ? clu_res_device(r) : clu_res_value(r, CLU_RES_SUBJECT);
	const char *space = is_in_space(r, "") ? clu_node_name(r->def) : r->type->space, *part = clu_res_value(r, CLU_RES_PART);
	char usual[PATH_MAX];

	if (!subject)
		subject = r->type->subject;
	if (!subject)
		return false;
	spell(r, subject, usual);
	if (snprintf(ret, CLU_RES_IDENTITY_MAX, "%s:%s%s%s", space, usual, part ? "/" : "", part ? part : "") >=
		CLU_RES_IDENTITY_MAX)
		snprintf(ret, CLU_RES_IDENTITY_MAX, "%.40s:#%016" PRIx64, space,
			clu_fnv64(CLU_FNV64_BASIS, usual, strlen(usual)));
	return true;
}

size_t clu_res_identity_stem(const char *identity)
{
	return after(identity, "lvm:") ? strcspn(identity, "/") : strlen(identity);
}

uint32_t clu_res_stem_hash(const char *identity)
{
	return clu_fnv32(CLU_FNV32_BASIS, identity, clu_res_identity_stem(identity));
}

bool clu_res_identities_overlap(const char *a, const char *b)
{
	size_t stem = clu_res_identity_stem(a);

	return !strncmp(a, b, stem) && stem == clu_res_identity_stem(b) && (!a[stem] || !b[stem] || !strcmp(a, b));
}

/* ---- one node or many ---- */

static bool is_shared_volume(const struct clu_res *r)
{
	return r->type->attrs[CLU_RES_PART] && is_listed(clu_res_attr(r, "activation_mode"), "shared");
}

bool clu_res_is_exclusive(const struct clu_res *r)
{
	if (!clu_res_has(r, CLU_RES_ONE_NODE) || (is_in_space(r, "fs") && !clu_res_device(r)))
		return false;
	if (clu_res_has(r, CLU_RES_CLUSTERED))
		return is_listed(clu_res_attr(r, "fstype"), LOCAL_FSTYPES);
	if (clu_res_has(r, CLU_RES_ANY_FSTYPE))
		return !is_listed(clu_res_attr(r, "fstype"), SHARED_FSTYPES);
	/* Each real server of a direct router has the address on its loopback. */
	if (clu_res_is(r, CLU_RES_ADDRESS))
		return !is_listed(clu_res_attr(r, "nic"), "lo");
	return !is_shared_volume(r);
}

bool clu_res_is_read_only(const struct clu_res *r)
{
	const char *p = clu_res_is(r, CLU_RES_MOUNT) ? clu_res_attr(r, "options") : NULL;
	bool read_only = false;

	while (p && *p) {
		size_t len = strcspn(p, ",");

		if (has_word("ro rw", " ", p, len))
			read_only = p[1] == 'o';
		p += len + (p[len] == ',');
	}
	return read_only;
}

bool clu_res_conflict(const struct clu_res *a, const struct clu_res *b)
{
	if (clu_res_is(a, CLU_RES_ADDRESS))
		return clu_res_is_exclusive(a) && clu_res_is_exclusive(b);
	return (clu_res_is_exclusive(a) || clu_res_is_exclusive(b)) && !(clu_res_is_read_only(a) && clu_res_is_read_only(b));
}

bool clu_res_is_node_local(const struct clu_res *r)
{
	if (strcmp(clu_node_name(r->def), CLU_RES_OCF) != 0)
		return false;
	return clu_res_is(r, CLU_RES_ADDRESS) ? !clu_res_is_exclusive(r) : clu_res_has(r, CLU_RES_ANY_FSTYPE) && is_bound(r);
}

/* Instances mount on all nodes at once, so an unknown fstype counts as a local one. */
bool clu_res_forbids_instances(const struct clu_res *r)
{
	const char *fstype = clu_res_attr(r, "fstype");

	if (clu_res_has(r, CLU_RES_ANY_FSTYPE) || clu_res_has(r, CLU_RES_CLUSTERED))
		return fstype ? !is_listed(fstype, INSTANCE_FSTYPES) : !clu_res_has(r, CLU_RES_CLUSTERED);
	return clu_res_has(r, CLU_RES_NO_INSTANCES) && !is_shared_volume(r);
}

/* ---- what it stands on ---- */

bool clu_res_path_within(const char *path, const char *folder)
{
	char inner[PATH_MAX], outer[PATH_MAX];
	const char *rest;

	tidy_path(path, inner);
	tidy_path(folder, outer);
	rest = after(inner, outer);
	return rest && (!*rest || *rest == '/');
}

static bool is_device_of(const char *path, const struct clu_res *volume)
{
	const char *subject = clu_res_value(volume, CLU_RES_SUBJECT), *rest;
	char device[PATH_MAX], group[PATH_MAX];

	if (!subject || !is_in_space(volume, "lvm"))
		return subject && !strcmp(path, subject);
	spell_device(path, device);
	mapper_name(subject, group);
	rest = after(device, group);
	return rest && rest[0] == '-' && rest[1] != '-';
}

bool clu_res_stands_on(const struct clu_res *r, const struct clu_res *base)
{
	static const enum clu_res_field paths[] = { CLU_RES_SUBJECT, CLU_RES_MOUNTPOINT, CLU_RES_PATH };
	const char *folder = clu_res_value(base, CLU_RES_MOUNTPOINT);

	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]) && clu_res_is_storage(base); i++) {
		const char *path = clu_res_value(r, paths[i]);

		if (path && *path == '/' && (folder ? clu_res_path_within(path, folder) : is_device_of(path, base)))
			return true;
	}
	return false;
}

/* pattern: up to a blank. */
static bool is_usual_within(const char *pattern, const char *folder)
{
	char outer[PATH_MAX];
	const char *c = outer;

	tidy_path(folder, outer);
	for (; *c && *pattern != ' '; pattern++)
		if (*pattern == '*' && strspn(c, VERSION_CHARS))
			c += strspn(c, VERSION_CHARS);
		else if (*pattern != *c++)
			return false;
	return !*c && (!*pattern || *pattern == ' ' || *pattern == '/');
}

bool clu_res_keeps_data_on(const struct clu_res *r, const struct clu_res *base, bool by_layout)
{
	const char *folder = clu_res_value(base, CLU_RES_MOUNTPOINT), *file = clu_res_value(r, CLU_RES_SUBJECT);
	const char *options = clu_res_value(r, CLU_RES_LISTEN_OPTIONS), *cluster = file ? after(file, "/etc/postgresql/") : NULL;
	char path[PATH_MAX];

	if (!r->type->data || !folder)
		return false;
	if (clu_res_stands_on(r, base))
		return true;
	if (cluster && by_layout) {
		snprintf(path, sizeof(path), "/var/lib/postgresql/%s", cluster);
		return clu_res_path_within(path, folder);
	}
	if (file || clu_res_value(r, CLU_RES_PATH) || (options && strstr(options, "-D")))
		return false;
	for (const char *usual = r->type->data; usual; usual = strchr(usual, ' ') ? strchr(usual, ' ') + 1 : NULL)
		if (is_usual_within(usual, folder))
			return true;
	return false;
}

/* ---- parameters and actions ---- */

const char *const clu_res_replica_actions[] = { "start", "stop", "position", "promote", "demote", "follow", "sync", NULL };

bool clu_res_is_live(const struct clu_res_type *type, const char *attr)
{
	return is_listed(attr, type->live);
}

enum vocabulary {
	DIGITS,
	YES_NO,
	TRUE_FALSE,
	ON_OFF,
	LETTERS,
	NO_TRUTH
};

static const char *const truths[NO_TRUTH][2] = {
	[DIGITS] = { "0", "1" },
	[YES_NO] = { "no", "yes" },
	[TRUE_FALSE] = { "false", "true" },
	[ON_OFF] = { "off", "on" },
	[LETTERS] = { "n", "y" },
};

static enum vocabulary vocabulary_of(const char *text)
{
	enum vocabulary v = text ? DIGITS : NO_TRUTH;

	while (v < NO_TRUTH && strcasecmp(text, truths[v][0]) != 0 && strcasecmp(text, truths[v][1]) != 0)
		v++;
	return v;
}

int clu_res_truth(const char *text)
{
	enum vocabulary v = vocabulary_of(text);

	return v == NO_TRUTH ? -1 : !strcasecmp(text, truths[v][1]);
}

/* Many agents declare a flag as a string. Its default then shows what it is, unless a digit may be a number. */
const char *clu_res_agent_spelling(const char *value, const char *model, bool is_boolean)
{
	enum vocabulary written = vocabulary_of(value), wanted = vocabulary_of(model);

	if (written == NO_TRUTH || (!is_boolean && (wanted == NO_TRUTH || wanted == DIGITS || written == DIGITS)))
		return value;
	if (wanted == NO_TRUTH)
		wanted = written == LETTERS ? YES_NO : written;
	else if (strcmp(model, truths[wanted][clu_res_truth(model)]) != 0)
		return value; /* the agent may compare with capitals */
	return truths[wanted][clu_res_truth(value)];
}
