/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "import_device.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_capture.h"
#include "clu_export.h"
#include "clu_path.h"
#include "clu_table.h"
#include "gnbd_say.h"
#include "nbd_kernel.h"
#include "recv_core.h"

#define END_MS 30000 /* for a receiver to end its device */
#define START_S 300 /* for a receiver to load the driver and make its device */
#define DEFAULT_CONNECTIONS 4u
#define LOOK_MS 50

/* ---- what the kernel says ---- */

/* Some process has the device open. Only files below /dev get a stat(2): it would wait for a file system that hangs. */
static bool is_open(const struct gnbd_state *s)
{
	char path[32], prefix[sizeof("/dev/")] = "";
	struct stat st, own;
	glob_t fds = { 0 };
	bool found;
	int fd;

	snprintf(path, sizeof(path), "/dev/nbd%u", s->index);
	if (stat(path, &own) < 0 || !S_ISBLK(own.st_mode))
		return false;
	fd = open(path, O_RDONLY | O_EXCL | O_CLOEXEC); /* refused while it is mounted, or a part of something */
	found = fd < 0 && errno == EBUSY;
	if (fd >= 0)
		close(fd);
	if (!found)
		(void)glob("/proc/[0-9]*/fd/*", GLOB_NOSORT, NULL, &fds);
	for (size_t i = 0; i < fds.gl_pathc && !found; i++)
		found = readlink(fds.gl_pathv[i], prefix, sizeof(prefix) - 1) == sizeof(prefix) - 1 && !strcmp(prefix, "/dev/") &&
			stat(fds.gl_pathv[i], &st) == 0 && S_ISBLK(st.st_mode) && st.st_rdev == own.st_rdev;
	globfree(&fds);
	return found;
}

static void in_flight(const struct gnbd_state *s, unsigned *ret_reads, unsigned *ret_writes)
{
	char text[64];

	if (!gnbd_state_sysfs(s, "inflight", text, sizeof(text)) || sscanf(text, "%u %u", ret_reads, ret_writes) != 2)
		*ret_reads = *ret_writes = 0;
}

struct import_seen {
	bool open, connected, pending;
};

/* Why every request of the import fails for good; NULL: it does not. */
static const char *failure(const struct gnbd_state *s)
{
	if (!strcmp(s->state, recv_state_name(RECV_S_FENCED)))
		return "this node was fenced";
	return strcmp(s->state, recv_state_name(RECV_S_FAILED)) ? NULL : "the server has lost writes, or its file was changed";
}

/* ---- list ---- */

static void print(const struct gnbd_state *s, const struct import_seen *k)
{
	printf("Device name : %s\n----------------------\n", s->name);
	printf("    Minor # : %u\n sysfs name : /block/nbd%u\n     Server : %s\n       Port : %u\n", s->index, s->index,
		s->server, s->port);
	printf("      State : %s %s %s\n   Readonly : %s\n    Sectors : %llu\n", k->open ? "Open" : "Close",
		k->connected ? "Connected" : "Disconnected", k->pending ? "Pending" : "Clear", s->readonly ? "Yes" : "No",
		(unsigned long long)s->sectors);
	if (failure(s))
		printf("     Failed : %s; unmount it, and import it again\n", failure(s));
	printf("\n");
}

int import_list(bool json)
{
	static struct gnbd_state all[GNBD_MAX_IMPORTS];
	unsigned n = gnbd_state_all(all, GNBD_MAX_IMPORTS);
	json_t *list = json_array();

	for (unsigned i = 0; i < n; i++) {
		struct import_seen k = { .open = is_open(&all[i]) };
		unsigned reads, writes;
		char device[32];

		snprintf(device, sizeof(device), "/dev/nbd%u", all[i].index);
		k.connected = gnbd_state_alive(&all[i]) && !strcmp(all[i].state, "normal") && gnbd_state_has_device(&all[i]);
		in_flight(&all[i], &reads, &writes);
		k.pending = reads + writes > 0;
		if (json)
			(void)json_array_append_new(list,
				json_pack("{s:s,s:s,s:i,s:s,s:i,s:b,s:b,s:b,s:s,s:b,s:I,s:i,s:i,s:s,s:b}", "name",
					all[i].name, "device", device, "minor", (int)all[i].index,
					"server", all[i].server, "port", (int)all[i].port,
					"open", k.open, "connected", k.connected, "pending",
					k.pending, "state", all[i].state, "readonly",
					all[i].readonly, "sectors", (json_int_t)all[i].sectors,
					"timeout", (int)all[i].timeout, "connections",
					(int)all[i].connections, "uid", all[i].uid, "declared", *all[i].declared != 0));
		else if (!gnbd_quiet)
			print(&all[i], &k);
	}
	if (json)
		clu_json_print(stdout, list);
	json_decref(list);
	return 0;
}

/* ---- import ---- */

/* The receiver says itself what has gone wrong, behind our words. */
static int run_receiver(const struct gnbd_state *s, bool adopt)
{
	struct clu_buf text = CLU_BUF_INIT, said = CLU_BUF_INIT;
	char program[PATH_MAX];
	const char *const argv[] = { program, adopt ? "--adopt" : NULL, NULL };
	int r;

	snprintf(program, sizeof(program), "%s/gnbd_recvd", clu_path(CLU_PATH_LIBEXEC));
	gnbd_state_text(s, &text);
	r = clu_capture_with_input(argv, (struct clu_capture_input[2]){ { text.data, text.len }, { "", 0 } }, START_S, NULL,
		gnbd_errors ? gnbd_errors : &said);
	fputs(clu_buf_text(&said), stderr);
	if (r < 0 || r == 127)
		gnbd_error("%s has not started: %s", program, r < 0 ? clu_capture_why(r) : "install hawser again");
	clu_buf_free(&text);
	clu_buf_free(&said);
	return r != 0;
}

static int remove_state(const struct gnbd_state *s, bool override);

/* -1: there was nothing to do. */
static int import_one(struct import_server *s, const Hawser__GnbdAnswer *a, const Hawser__GnbdExport *e,
	const struct import_wish *w)
{
	struct gnbd_state old = { 0 }, new = { 0 };

	if (!gnbd_state_good_name(e->name)) {
		gnbd_error("cannot import an export whose name cannot be a file in /dev/gnbd");
		return 1;
	}
	if (gnbd_state_read(e->name, &old) == 0) {
		if (strcmp(old.server, s->host) || old.port != s->port) {
			gnbd_error("cannot import %s from %s: it is imported from %s already; remove it first: gnbd_import -r %s",
				e->name, s->host, old.server, e->name);
			return 1;
		}
		if (failure(&old) && is_open(&old)) {
			gnbd_error("cannot import %s again: its device has failed since %s, and is still in use; unmount it first",
				e->name, failure(&old));
			return 1;
		}
		if (failure(&old)) {
			if (remove_state(&old, false))
				return 1;
		} else if (gnbd_state_alive(&old)) {
			return -1;
		} else if (gnbd_state_has_device(&old)) {
			return run_receiver(&old, true);
		}
	}
	if (!e->cached && s->standalone) {
		gnbd_error("cannot import uncached devices while using the -n option");
		return 1;
	}
	snprintf(new.name, sizeof(new.name), "%s", e->name);
	snprintf(new.server, sizeof(new.server), "%s", s->host);
	snprintf(new.node, sizeof(new.node), "%s", a->server);
	snprintf(new.uid, sizeof(new.uid), "%s", e->uid);
	memcpy(new.declared, *w->declared ? w->declared : old.declared, sizeof(new.declared));
	new.port = s->port;
	new.timeout = w->timeout ? w->timeout : e->timeout;
	new.cached = e->cached;
	new.standalone = s->standalone;
	new.connections = w->connections ? w->connections : DEFAULT_CONNECTIONS;
	/* Several connections share the work of TLS, which a stand-alone import does not have. */
	new.connections = s->standalone ? 1 : new.connections;
	if (run_receiver(&new, false)) {
		gnbd_error("cannot import %s from %s: see above", e->name, s->host);
		return 1;
	}
	gnbd_print("created gnbd device %s", e->name);
	return 0;
}

static bool may_import(const struct import_server *s, const struct clu_conf *conf, const Hawser__GnbdAnswer *a,
	const Hawser__GnbdExport *e)
{
	const struct clu_export floating = clu_export_find(clu_conf_root(conf), e->name, s->host);

	if (!clu_export_is_safe_for(&floating, s->self.name))
		gnbd_error("cannot import %s: this node may come to serve that file itself, and could then hang when memory is short; "
			   "export a block device, or take this node out of the service's domain",
			e->name);
	else if (!strcmp(a->server, s->self.name) && (!floating.service || e->cached))
		gnbd_error("%s is this machine: use the disks themselves; an import of one's own export can lock the machine up",
			s->host);
	else
		return true;
	return false;
}

int import_all(struct import_server *s, const struct import_wish *w)
{
	Hawser__GnbdAnswer *a = import_ask_list(s);
	struct clu_buf why = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	bool found = false;
	int code = 0;

	if (a && !s->standalone && clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &why) < 0) {
		gnbd_error("%s", clu_buf_text(&why));
		hawser__gnbd_answer__free_unpacked(a, NULL);
		a = NULL;
	}
	clu_buf_free(&why);
	if (!a)
		return 1;
	for (size_t i = 0; i < a->n_exports; i++) {
		if (w->only && strcmp(a->exports[i]->name, w->only))
			continue;
		found = true;
		if ((!s->standalone && !may_import(s, conf, a, a->exports[i])) || import_one(s, a, a->exports[i], w) > 0)
			code = 1;
	}
	if (w->only && !found) {
		gnbd_error("server %s does not export %s", s->host, w->only);
		code = 1;
	}
	clu_conf_unref(conf);
	hawser__gnbd_answer__free_unpacked(a, NULL);
	return code;
}

/* ---- remove ---- */

/* Its receiver has died for good: the device is ended from here. */
static int remove_orphan(const struct gnbd_state *s)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct nbd_kernel *k = NULL;
	int r = gnbd_state_has_device(s) ? nbd_kernel_open(&k, &why) : 0;

	if (k)
		r = nbd_kernel_disconnect(k, s->index);
	nbd_kernel_close(k);
	if (r < 0) {
		gnbd_error("cannot remove %s: %s", s->name, why.len ? clu_buf_text(&why) : strerror(-r));
	} else {
		gnbd_state_remove(s);
		gnbd_print("removed gnbd device %s", s->name);
	}
	clu_buf_free(&why);
	return r < 0;
}

static int remove_state(const struct gnbd_state *s, bool override)
{
	struct gnbd_state left;
	unsigned waited = 0, reads, writes;

	if (!override && is_open(s)) {
		gnbd_error("cannot remove %s : Device or resource busy; unmount it and end what uses it ('fuser -v "
			   "/dev/nbd%u')%s",
			s->name, s->index, *s->declared ? "" : ", or use -O");
		return 1;
	}
	in_flight(s, &reads, &writes);
	if ((s->writes_pending || writes) && *s->uid)
		fprintf(stderr, "%s: WARNING %s may still carry out writes to %s that it has not answered; unless it was fenced or "
				"restarted, run 'fence_node %s' before the disk is used through another server\n",
			gnbd_program, s->node, s->name, s->node);
	for (struct gnbd_state now = *s; gnbd_state_alive(&now); waited += LOOK_MS) {
		if (waited > END_MS) {
			gnbd_error("cannot remove %s: its receiver (process %u) does not end", s->name, now.pid);
			return 1;
		}
		if (waited % 1000 == 0 && gnbd_state_read(s->name, &left) == 0) {
			now = left;
			if (gnbd_state_ask(&now, RECV_REMOVE) == -ETIMEDOUT)
				waited += END_MS / 3;
		}
		(void)poll(NULL, 0, LOOK_MS);
	}
	if (gnbd_state_read(s->name, &left) == 0)
		return remove_orphan(&left);
	gnbd_print("removed gnbd device %s", s->name);
	return 0;
}

int import_remove(const char *name, bool override)
{
	struct gnbd_state s;

	if (gnbd_state_read(name, &s) < 0) {
		gnbd_error("cannot remove %s : No such device", name);
		return 1;
	}
	return remove_state(&s, override);
}

static int each(int (*work)(const struct gnbd_state *s, bool flag), bool flag)
{
	static struct gnbd_state all[GNBD_MAX_IMPORTS];
	unsigned n = gnbd_state_all(all, GNBD_MAX_IMPORTS);
	int code = 0;

	for (unsigned i = 0; i < n; i++)
		if (work(&all[i], flag))
			code = 1;
	return code;
}

int import_remove_all(bool override)
{
	return each(remove_state, override);
}

static int revive(const struct gnbd_state *s, bool remove_dead)
{
	if (gnbd_state_alive(s))
		return 0;
	if (gnbd_state_has_device(s) && !run_receiver(s, true)) {
		gnbd_print("restarted the receiver of %s", s->name);
		return 0;
	}
	if (remove_dead)
		return remove_state(s, true);
	gnbd_error("the receiver of %s cannot be started again; remove the device: gnbd_import -O -r %s", s->name, s->name);
	return 1;
}

int import_revive(bool remove_dead)
{
	return each(revive, remove_dead);
}
