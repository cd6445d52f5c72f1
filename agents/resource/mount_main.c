/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-mounts VERB SOURCE DIR RECORD: answers the agent "fs" from the kernel's mount table. SOURCE is a block device, an
 * image file, the folder of a bind mount, or a name such as HOST:/EXPORT.
 *
 *   find     0: SOURCE is mounted on DIR (prints the type); 7: it is not
 *   vacant   0: SOURCE may be mounted on DIR; 1: another mount, or a server that works in DIR, is in the way
 *   mountable
 *            as vacant, for the agent "Filesystem": SOURCE may be mounted already, there or elsewhere
 *   foreign  for that agent too. 3: only other disks are mounted on DIR; else 0, and RECORD is brought up to date
 *   adopt    after that agent's start: the mount on DIR is known as SOURCE's, whichever device it shows
 *   unoccupied
 *            before an update. 1: another disk is mounted on DIR, and it is no resource's
 *   record   after a mount: 0 if there is a mount on DIR, which is then known as SOURCE's
 *   inside   prints the mount points below DIR that are no resource's, deepest first
 *   isolate  keeps unmounts inside those from propagating to places outside DIR
 *   users    prints a process that uses the mount; "term" and "kill" also signal all of them
 *   copies-term, copies-kill
 *            unmounts the device wherever no resource has it, and signals the processes that prevent it; prints what it has done
 *   unused   0: the device is not mounted or open anywhere on this node; 1: it is
 *
 * hawser-mounts option TYPE OPTION: 1 if the kernel's driver of TYPE rejects the name or the value of OPTION, else 0.
 *
 * RECORD is the resource's file of mount_record.h.
 * Exit code 1 comes with its reason on standard output.
 */
#include "config.h"

#include <compat_mount.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "mount_foreign.h"
#include "mount_hidden.h"
#include "mount_record.h"
#include "mount_source.h"
#include "mount_table.h"
#include "mount_users.h"

#define FOREIGN 3
#define NOT_MOUNTED 7
#define INITIAL_PID_NAMESPACE 0xeffffffcu /* its inode number, which the kernel fixes */

struct resource {
	const char *source, *record;
	char dir[PATH_MAX];
	struct stat st; /* of source; st_mode is 0 if that is no file */
	struct mount_table table;
};

static int __attribute__((format(printf, 1, 2))) refuse(const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	vprintf(format, ap);
	va_end(ap);
	putchar('\n');
	return 1;
}

static void read_text(const char *path, char *ret, size_t size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? 0 : read(fd, ret, size - 1);

	ret[n > 0 ? n : 0] = '\0';
	if (fd >= 0)
		close(fd);
}

static bool same_file(const char *path, const struct stat *st)
{
	struct stat other;

	return !stat(path, &other) && other.st_dev == st->st_dev && other.st_ino == st->st_ino;
}

static bool same_name(const char *a, const char *b)
{
	char x[PATH_MAX], y[PATH_MAX];

	snprintf(x, sizeof(x), "%s", a);
	snprintf(y, sizeof(y), "%s", b);
	mount_path_tidy(x);
	mount_path_tidy(y);
	return !strcmp(x, y);
}

static bool on_loop_device(const struct resource *r, const struct mount_entry *e)
{
	const dev_t disk = mount_disk(e);
	char path[64], image[PATH_MAX];

	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/loop/backing_file", major(disk), minor(disk));
	read_text(path, image, sizeof(image));
	image[strcspn(image, "\n")] = '\0';
	return same_file(image, &r->st);
}

/* Does the mount show the resource's block device or image file? */
static bool on_device(const struct resource *r, const struct mount_entry *e)
{
	if (S_ISREG(r->st.st_mode))
		return on_loop_device(r, e);
	return S_ISBLK(r->st.st_mode) && mount_shows_device(e, r->st.st_rdev);
}

/* e is a mount on the resource's folder. */
static bool is_own(const struct resource *r, const struct mount_entry *e)
{
	if (on_device(r, e) || mount_is_recorded(r->record, e))
		return true;
	if (S_ISBLK(r->st.st_mode))
		return false;
	if (r->st.st_mode)
		return e == mount_table_top(&r->table, r->dir) && same_file(r->dir, &r->st);
	return same_name(e->source, r->source);
}

static const struct mount_entry *own_mount(const struct resource *r)
{
	for (size_t i = r->table.n; i-- > 0;)
		if (!strcmp(r->table.entries[i].dir, r->dir) && is_own(r, &r->table.entries[i]))
			return &r->table.entries[i];
	return NULL;
}

static bool is_cluster_type(const char *type)
{
	return !strcmp(type, "gfs2") || !strcmp(type, "gfs") || !strcmp(type, "ocfs2");
}

static int find(const struct resource *r)
{
	const struct mount_entry *own = own_mount(r), *top = mount_table_top(&r->table, r->dir);

	if (!own)
		return NOT_MOUNTED;
	if (top && !is_own(r, top))
		return refuse("%s is mounted over %s on %s: unmount it", top->source, r->source, r->dir);
	/* The record is an aid. A full /run must not fail a check. */
	(void)mount_write_record(r->record, own);
	puts(own->type);
	return 0;
}

struct sighting {
	const struct resource *r;
	char dir[PATH_MAX];
	pid_t pid;
};

static void look_for_device(void *ctx, const struct mount_entry *e, pid_t pid)
{
	struct sighting *s = ctx;

	if (*s->dir || !on_device(s->r, e) || is_cluster_type(e->type))
		return;
	snprintf(s->dir, sizeof(s->dir), "%s", e->dir);
	s->pid = pid;
}

static int not_mounted(const struct resource *r)
{
	struct sighting s = { .r = r };
	int error;

	for (size_t i = 0; i < r->table.n; i++)
		look_for_device(&s, &r->table.entries[i], 0);
	if (*s.dir)
		return refuse("%s is mounted on %s: unmount it there", r->source, s.dir);
	error = mount_each_foreign(look_for_device, &s);
	if (error < 0)
		return refuse("the mount tables of other processes cannot be read: %s", strerror(-error));
	if (*s.dir)
		return refuse("%s is mounted on %s in the mount namespace of process %s: unmount it there, or end the process",
			r->source, s.dir, mount_process_text(s.pid));
	return 0;
}

/* rgmanager then starts the resources of this device only on one node at a time. */
static bool device_is_shared(void)
{
	return getenv("OCF_RESKEY_RGMANAGER_meta_shared_device") != NULL;
}

static int hides_no_server(const struct resource *r)
{
	/* A bind mount of a folder on itself hides nothing. */
	pid_t pid = S_ISDIR(r->st.st_mode) && same_file(r->dir, &r->st) ? 0 : mount_hidden_writer(r->dir);

	if (pid < 0)
		return refuse("the users of %s cannot be listed: %s", r->dir, strerror(-pid));
	if (pid)
		return refuse("process %s keeps data in %s, which the mount would hide: stop it, and keep it from starting by itself",
			mount_process_text(pid), r->dir);
	return 0;
}

static int refuse_occupied(const struct resource *r, const struct mount_entry *top)
{
	return refuse("%s (%s) is mounted on %s in place of %s: unmount it", top->source, top->type, r->dir, r->source);
}

static int hides_no_mount(const struct resource *r)
{
	for (size_t i = 0; i < r->table.n; i++)
		if (mount_path_below(r->table.entries[i].dir, r->dir))
			return refuse("a mount on %s would hide the one on %s: unmount that", r->dir, r->table.entries[i].dir);
	return 0;
}

static int vacant(const struct resource *r)
{
	const struct mount_entry *top = mount_table_top(&r->table, r->dir);

	if (top)
		return refuse_occupied(r, top);
	return hides_no_mount(r) || (!device_is_shared() && not_mounted(r)) || hides_no_server(r);
}

/* A mount that may be the resource's is no other disk: a stop that passes over it would let it be mounted twice. */
static bool is_other_disk(const struct resource *r, const struct mount_entry *e)
{
	if (mount_is_recorded(r->record, e))
		return false;
	if (S_ISBLK(r->st.st_mode))
		return mount_is_other_disk(e, r->source, r->st.st_rdev) && !on_loop_device(r, e);
	if (!r->st.st_mode)
		return mount_is_other_disk(e, r->source, 0);
	/* A driver without a disk may take any file for its source. A hidden bind mount cannot be compared with its folder. */
	return mount_disk(e) && !is_own(r, e) && (S_ISREG(r->st.st_mode) || e == mount_table_top(&r->table, r->dir));
}

static int mountable(const struct resource *r)
{
	const struct mount_entry *top = mount_table_top(&r->table, r->dir);

	if (!top)
		return hides_no_mount(r) || hides_no_server(r);
	return is_other_disk(r, top) ? refuse_occupied(r, top) : 0;
}

/* An option such as "loop" may put another device between the source and its mount. A full /run must not fail the agent. */
static int adopt(const struct resource *r)
{
	const struct mount_entry *top = mount_table_top(&r->table, r->dir);

	if (top)
		(void)mount_write_record(r->record, top);
	else
		unlink(r->record);
	return 0;
}

/*
 * The resource's own disk may lie under another. Then a stop is not done until that one is unmounted too.
 * A mount in doubt gets no record, which would outlast the doubt.
 */
static int foreign(const struct resource *r)
{
	const struct mount_entry *top = mount_table_top(&r->table, r->dir);

	if (!top || is_own(r, top) || (r->st.st_mode && on_loop_device(r, top)))
		return adopt(r);
	for (const struct mount_entry *e = r->table.entries; e < r->table.entries + r->table.n; e++)
		if (!strcmp(e->dir, r->dir) && !is_other_disk(r, e))
			return 0;
	return FOREIGN;
}

static int record(const struct resource *r)
{
	const struct mount_entry *top = mount_table_top(&r->table, r->dir);
	int error;

	if (!top || (S_ISBLK(r->st.st_mode) && major(top->dev) && !on_device(r, top)))
		return refuse("mount reported success, but %s is not mounted on %s: look at dmesg", r->source, r->dir);
	error = mount_write_record(r->record, top);
	return error < 0 ? refuse("%s cannot be written: %s", r->record, strerror(-error)) : 0;
}

static bool has_record(const struct resource *r, const struct mount_entry *e, const char *names)
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", r->record);
	return mount_has_record(dirname(copy), names, e);
}

static bool is_resource(const struct resource *r, const struct mount_entry *e)
{
	return has_record(r, e, MOUNT_RECORDS_OF_FS);
}

/* A mount of the cluster is no obstacle to an update: that may remove it. */
static int unoccupied(const struct resource *r)
{
	const struct mount_entry *top = mount_table_top(&r->table, r->dir);

	if (!top || !is_other_disk(r, top) || has_record(r, top, MOUNT_RECORDS_ALL))
		return 0;
	return refuse_occupied(r, top);
}

static dev_t parent_device(const struct mount_table *t, const struct mount_entry *e)
{
	for (size_t i = 0; i < t->n; i++)
		if (t->entries[i].id == e->parent)
			return t->entries[i].dev;
	return 0;
}

/* A mount also appears below the shared bind mounts of its parent. An unmount of such a copy unmounts all of them. */
static bool is_copy(const struct mount_table *t, const struct mount_entry *a, const struct mount_entry *b)
{
	return a->dev == b->dev && !strcmp(a->root, b->root) && parent_device(t, a) == parent_device(t, b);
}

/* The mount of another resource that would go with e, or NULL. */
static const struct mount_entry *resource_behind(const struct resource *r, const struct mount_entry *e)
{
	for (size_t i = 0; i < r->table.n; i++) {
		const struct mount_entry *other = &r->table.entries[i];

		if (strcmp(other->dir, r->dir) != 0 && is_copy(&r->table, e, other) && is_resource(r, other))
			return other;
	}
	return NULL;
}

/* Is e a mount inside the resource whose unmounts propagate to a place outside? */
static bool has_peer_outside(const struct resource *r, const struct mount_entry *e)
{
	if (!e->shared || !mount_path_below(e->dir, r->dir))
		return false;
	for (const struct mount_entry *peer = r->table.entries; peer < r->table.entries + r->table.n; peer++)
		if (peer->shared == e->shared && strcmp(peer->dir, r->dir) != 0 && !mount_path_below(peer->dir, r->dir))
			return true;
	return false;
}

/* isolate() cannot reach a hidden mount. So what is mounted in it waits for a call in which it is visible. */
static bool must_wait(const struct resource *r, const struct mount_entry *e)
{
	for (size_t i = 0; i < r->table.n; i++)
		if (r->table.entries[i].id == e->parent)
			return has_peer_outside(r, &r->table.entries[i]) && !mount_is_reachable(e);
	return false;
}

static int inside(const struct resource *r)
{
	for (size_t i = 0; i < r->table.n; i++) {
		const struct mount_entry *e = &r->table.entries[i];
		const struct mount_entry *other = mount_path_below(e->dir, r->dir) ? resource_behind(r, e) : NULL;

		if (other == e)
			return refuse("another resource is mounted on %s: stop its service first", e->dir);
		if (other)
			return refuse("another resource is mounted on %s, and so on %s: stop its service first", other->dir, e->dir);
	}
	for (size_t i = r->table.n; i-- > 0;) {
		const struct mount_entry *e = &r->table.entries[i];

		if (mount_path_below(e->dir, r->dir) && !strchr(e->dir, '\n') && !must_wait(r, e))
			puts(e->dir);
	}
	return 0;
}

/* All other unmounts should propagate: they remove the copies in the mount namespaces of sandboxed units. */
static int isolate(const struct resource *r)
{
	for (size_t i = 0; i < r->table.n; i++) {
		const struct mount_entry *e = &r->table.entries[i];
		int error = has_peer_outside(r, e) ? mount_stop_propagation(&r->table, e) : 0;

		if (error < 0 && error != -EPERM)
			return refuse("an unmount in %s could propagate to other places (%s): unmount it", e->dir, strerror(-error));
	}
	return 0;
}

static int signal_users(const struct resource *r, int sig)
{
	const struct mount_entry *own = own_mount(r);
	pid_t pid = own ? mount_signal_users(own, sig) : 0;

	if (pid < 0)
		return refuse("the users of %s cannot be listed: %s", r->dir, strerror(-pid));
	if (pid)
		puts(mount_process_text(pid));
	return 0;
}

/* Device mapper, RAID and the like claim the devices that they are built on. */
static bool has_holder(dev_t dev)
{
	char pattern[64];
	glob_t g;

	snprintf(pattern, sizeof(pattern), "/sys/dev/block/%u:%u/holders/*", major(dev), minor(dev));
	if (glob(pattern, 0, NULL, &g))
		return false;
	globfree(&g);
	return true;
}

static bool mounted_for_cluster(const struct resource *r)
{
	for (size_t i = 0; i < r->table.n; i++)
		if (is_cluster_type(r->table.entries[i].type) && on_device(r, &r->table.entries[i]))
			return true;
	return false;
}

/* On a node without the shared disk, a name such as /dev/sdb1 may be that of its own system. */
static bool is_system_disk(const struct resource *r)
{
	static const char *const dirs[] = { "/", "/boot", "/boot/efi", "/usr", "/var" };

	for (size_t i = 0; i < sizeof(dirs) / sizeof(dirs[0]); i++) {
		const struct mount_entry *e = mount_table_top(&r->table, dirs[i]);

		if (e && strcmp(r->dir, dirs[i]) != 0 && on_device(r, e))
			return true;
	}
	return false;
}

static bool mounted_by_other_resource(const struct resource *r)
{
	for (size_t i = 0; i < r->table.n; i++) {
		const struct mount_entry *e = &r->table.entries[i];

		if (strcmp(e->dir, r->dir) != 0 && on_device(r, e) && is_resource(r, e))
			return true;
	}
	return false;
}

struct eviction {
	const struct resource *r;
	int sig;
};

static void evict_copy(void *ctx, const struct mount_entry *e, pid_t pid)
{
	const struct eviction *v = ctx;
	pid_t user;
	int error;

	if (!on_device(v->r, e) || is_cluster_type(e->type))
		return;
	user = mount_signal_users_of(e, v->sig);
	if (user > 0) {
		printf("process %s uses %s in its mount namespace, and is signalled\n", mount_process_text(user), e->dir);
		return;
	}
	error = user < 0 ? user : mount_remove_foreign(pid, e);
	if (error == 0)
		printf("%s is unmounted in the mount namespace of process %s\n", e->dir, mount_process_text(pid));
	else if (error == -EPERM && mount_signal_namespace(pid, v->sig) == 0)
		printf("%s cannot be unmounted in the mount namespace of process %s, so all processes there are signalled\n",
			e->dir, mount_process_text(pid));
	else
		printf("%s cannot be unmounted in the mount namespace of process %s: %s\n", e->dir, mount_process_text(pid),
			strerror(-error));
}

static int evict_second_mount(const struct resource *r, const struct mount_entry *e, int sig)
{
	pid_t user;
	int error;

	/* Its name would lead to the mount on top. */
	if (e != mount_table_top(&r->table, e->dir) || is_cluster_type(e->type))
		return 0;
	for (size_t i = 0; i < r->table.n; i++)
		if (mount_path_below(r->table.entries[i].dir, e->dir) && is_resource(r, &r->table.entries[i]))
			return 0;
	user = mount_signal_users_of(e, sig);
	if (user > 0) {
		printf("process %s uses the second mount on %s, and is signalled\n", mount_process_text(user), e->dir);
		return 0;
	}
	error = user < 0 ? user : mount_remove_foreign(getpid(), e);
	if (error == 0)
		printf("the second mount on %s is unmounted\n", e->dir);
	else
		printf("the second mount on %s cannot be unmounted: %s\n", e->dir, strerror(-error));
	return 0;
}

/* This namespace comes first, since its unmounts propagate. While another resource has the device, all its mounts stay. */
static int evict_copies(const struct resource *r, int sig)
{
	int error;

	if (mounted_by_other_resource(r))
		return 0;
	for (size_t i = r->table.n; i-- > 0;)
		if (on_device(r, &r->table.entries[i]))
			return evict_second_mount(r, &r->table.entries[i], sig);
	error = mount_each_foreign(evict_copy, &(struct eviction){ r, sig });
	return error < 0 ? refuse("the mount tables of other processes cannot be read: %s", strerror(-error)) : 0;
}

/*
 * A lazy unmount leaves no line in any table. The kernel refuses an exclusive open as long as the file system is alive. In a
 * container that may be another node's mount, so there only the open files of this node's processes count.
 */
static int unused(const struct resource *r)
{
	struct stat ns;
	pid_t pid;
	int fd;

	if (is_system_disk(r) || (device_is_shared() && mounted_by_other_resource(r)))
		return 0;
	if (not_mounted(r))
		return 1;
	if (!S_ISBLK(r->st.st_mode) || mounted_for_cluster(r))
		return 0;
	fd = open(r->source, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
	if (fd >= 0)
		close(fd);
	if (fd >= 0 || errno != EBUSY)
		return 0;
	pid = mount_device_user(r->st.st_rdev);
	if (pid > 0)
		return refuse("process %s still uses the file system on %s, after a lazy unmount: end it", mount_process_text(pid),
			r->source);
	if (has_holder(r->st.st_rdev) || (!stat("/proc/self/ns/pid", &ns) && ns.st_ino != INITIAL_PID_NAMESPACE))
		return 0;
	return refuse("%s is not mounted, but still in use on this node: look for an fsck, a lazy unmount or an NFS export", r->source);
}

/* Nothing is mounted, and no device is opened. A driver that reads its options only at the mount accepts all. */
static int check_option(const char *type, char *option)
{
	int fd = fsopen(type, FSOPEN_CLOEXEC);
	const char *name = strsep(&option, "=");
	char said[256] = "";

	if (fd < 0)
		return 0;
	if (fsconfig(fd, option ? FSCONFIG_SET_STRING : FSCONFIG_SET_FLAG, name, option, 0) == 0 ||
		read(fd, said, sizeof(said) - 1) < 0)
		*said = '\0';
	close(fd);
	return strstr(said, "Unknown parameter") || strstr(said, "Bad value") || strstr(said, "Unexpected value");
}

static int run(const char *verb, const struct resource *r)
{
	if (!strcmp(verb, "find"))
		return find(r);
	if (!strcmp(verb, "vacant"))
		return vacant(r);
	if (!strcmp(verb, "mountable"))
		return mountable(r);
	if (!strcmp(verb, "foreign"))
		return foreign(r);
	if (!strcmp(verb, "adopt"))
		return adopt(r);
	if (!strcmp(verb, "unoccupied"))
		return unoccupied(r);
	if (!strcmp(verb, "record"))
		return record(r);
	if (!strcmp(verb, "inside"))
		return inside(r);
	if (!strcmp(verb, "isolate"))
		return isolate(r);
	if (!strcmp(verb, "users"))
		return signal_users(r, 0);
	if (!strcmp(verb, "term"))
		return signal_users(r, SIGTERM);
	if (!strcmp(verb, "kill"))
		return signal_users(r, SIGKILL);
	if (!strcmp(verb, "copies-term"))
		return evict_copies(r, SIGTERM);
	if (!strcmp(verb, "copies-kill"))
		return evict_copies(r, SIGKILL);
	if (!strcmp(verb, "unused"))
		return unused(r);
	return refuse("hawser-mounts has no verb \"%s\"", verb);
}

/* A path that is in the table is not resolved: that would block on a server that is down. */
static void resolve_dir(struct resource *r)
{
	char real[PATH_MAX];

	mount_path_tidy(r->dir);
	if (!mount_table_top(&r->table, r->dir) && realpath(r->dir, real))
		snprintf(r->dir, sizeof(r->dir), "%s", real);
}

int main(int argc, char **argv)
{
	struct resource r = { 0 };
	int code;

	if (argc == 4 && !strcmp(argv[1], "option"))
		return check_option(argv[2], argv[3]);
	if (argc != 5 || strlen(argv[3]) >= sizeof(r.dir)) {
		fputs("usage: hawser-mounts find|vacant|mountable|foreign|adopt|unoccupied|record|inside|isolate|users|"
		      "term|kill|copies-term|copies-kill|unused SOURCE DIR RECORD\n",
			stderr);
		return 2;
	}
	r.source = argv[2];
	r.record = argv[4];
	snprintf(r.dir, sizeof(r.dir), "%s", argv[3]);
	code = mount_table_read("/proc/self/mountinfo", &r.table);
	if (code < 0)
		return refuse("/proc/self/mountinfo cannot be read: %s", strerror(-code));
	resolve_dir(&r);
	/* //HOST/SHARE is no path. */
	if (*r.source != '/' || r.source[1] == '/' || stat(r.source, &r.st) < 0)
		r.st.st_mode = 0;
	code = strcmp(r.dir, "/") ? run(argv[1], &r) : refuse("the mount point is /: correct mountpoint in cluster.conf");
	mount_table_free(&r.table);
	return fflush(stdout) ? 1 : code;
}
