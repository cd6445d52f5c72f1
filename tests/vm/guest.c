// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The guest's side of the VM tier: one static program.
 *
 * As process 1 of a light machine it makes a root that is thrown away (a tmpfs laid over the host's own root, which
 * stays read-only) and then runs the commands that the host drops into the machine's folder. A machine with systemd has
 * its root on a disk: process 1 ("disk" on the kernel's command line) mounts it and makes way for systemd, and `guest
 * serve`, an ordinary service, does the second half.
 *
 * The folder (9p share "run"):
 *   conf      light machines: lines of "name N", "modules DIR", "release R", "share DIR", "hide DIR", "load MODULE"
 *   up        written by the guest when it takes commands: its uptime
 *   q/N.sh    a command, N = 1, 2, ...; run by /bin/sh at once, beside the others; N.out, N.err, and at last N.rc
 *   halt      light machines: power off
 *   systemd   light machines: process 1 becomes systemd, with default.target; its child goes on with the commands
 * One byte into the second serial port says that something new is there.
 */
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#define RUN "/run/hawser-vm"
#define MAX_KIDS 256

static struct kid {
	pid_t pid;
	int nr;
} kids[MAX_KIDS];
static int n_kids;

/* To the console, which the host keeps. */
__attribute__((format(printf, 1, 2))) static void say(const char *fmt, ...)
{
	char text[700];
	va_list ap;
	va_start(ap, fmt);
	int n = vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	int fd = open("/dev/kmsg", O_WRONLY | O_CLOEXEC);
	if (fd >= 0) {
		dprintf(fd, "<3>guest: %.*s\n", n, text);
		close(fd);
	}
}

static const char *in(const char *folder, const char *name)
{
	static char path[8][1200];
	static int k;
	k = (k + 1) % 8;
	snprintf(path[k], sizeof(path[k]), "%s/%s", folder, name);
	return path[k];
}

static const char *job(int nr, const char *ending)
{
	char name[40];
	snprintf(name, sizeof(name), "q/%d.%s", nr, ending);
	return in(RUN, name);
}

static void make_folder(const char *path)
{
	char part[1200];
	snprintf(part, sizeof(part), "%s", path);
	for (char *p = part + 1; *p; p++)
		if (*p == '/') {
			*p = '\0';
			mkdir(part, 0755);
			*p = '/';
		}
	mkdir(part, 0755);
}

static void attach(const char *source, const char *folder, const char *type, unsigned long flags, const char *options)
{
	make_folder(folder);
	if (mount(source, folder, type, flags, options) != 0)
		say("mount %s on %s: %s", source, folder, strerror(errno));
}

/* Whole or not there at all: the host waits for the name. */
static void write_file(const char *path, const char *text)
{
	const char *draft = in(RUN, "draft");
	int fd = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	if (fd < 0 || write(fd, text, strlen(text)) < 0 || close(fd) != 0 || rename(draft, path) != 0)
		say("%s: %s", path, strerror(errno));
}

static void onto(int fd, const char *path, int flags)
{
	int file = open(path, flags, 0644);
	if (file >= 0 && file != fd) {
		dup2(file, fd);
		close(file);
	}
}

static void start_job(int nr)
{
	pid_t pid = fork();
	if (pid == 0) {
		sigset_t none;
		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL);
		signal(SIGCHLD, SIG_DFL);
		setsid();
		onto(0, "/dev/null", O_RDONLY);
		onto(1, job(nr, "out"), O_WRONLY | O_CREAT | O_APPEND);
		onto(2, job(nr, "err"), O_WRONLY | O_CREAT | O_APPEND);
		execl("/bin/sh", "sh", job(nr, "sh"), (char *)NULL);
		_exit(127);
	}
	kids[n_kids++] = (struct kid){ pid, nr };
}

static void reap_jobs(void)
{
	int status;
	for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
		for (int i = 0; i < n_kids; i++)
			if (kids[i].pid == pid) {
				char text[20];
				snprintf(text, sizeof(text), "%d\n",
					WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
				write_file(job(kids[i].nr, "rc"), text);
				kids[i] = kids[--n_kids];
				break;
			}
}

static void woken(int number)
{
	(void)number;
}

/* Returns in the child. */
static void become_systemd(const sigset_t *mask)
{
	if (fork() == 0)
		return;
	sigprocmask(SIG_SETMASK, mask, NULL);
	execl("/lib/systemd/systemd", "/lib/systemd/systemd", (char *)NULL);
	say("/lib/systemd/systemd: %s", strerror(errno));
	exit(1);
}

static void serve(void)
{
	char text[80] = "";
	struct pollfd bell = { .fd = open("/dev/ttyS1", O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC), .events = POLLIN };
	struct termios raw;
	if (tcgetattr(bell.fd, &raw) == 0) {
		cfmakeraw(&raw);
		tcsetattr(bell.fd, TCSANOW, &raw);
	}
	struct sigaction act = { .sa_handler = woken };
	sigaction(SIGCHLD, &act, NULL);
	sigset_t chld, none;
	sigemptyset(&none);
	sigemptyset(&chld);
	sigaddset(&chld, SIGCHLD);
	sigprocmask(SIG_BLOCK, &chld, NULL);

	int next = 1; /* a second boot does not repeat what the first one was asked */
	while (access(job(next, "sh"), F_OK) == 0)
		next++;
	int fd = open("/proc/uptime", O_RDONLY | O_CLOEXEC);
	if (fd >= 0 && read(fd, text, sizeof(text) - 1) > 0)
		write_file(in(RUN, "up"), text);
	close(fd);
	for (;;) {
		reap_jobs();
		if (getpid() == 1 && !n_kids && access(in(RUN, "systemd"), F_OK) == 0)
			become_systemd(&none);
		if (n_kids < MAX_KIDS && access(job(next, "sh"), R_OK) == 0) {
			start_job(next++);
			continue;
		}
		if (getpid() == 1 && access(in(RUN, "halt"), F_OK) == 0) {
			sync();
			reboot(RB_POWER_OFF);
		}
		/* The bell can be lost while the port is set up: 2 s is the most that this costs. */
		if (ppoll(&bell, 1, &(struct timespec){ .tv_sec = 2 }, &none) > 0)
			while (read(bell.fd, text, sizeof(text)) > 0)
				;
	}
}

static void load(const char *file)
{
	int fd = open(file, O_RDONLY | O_CLOEXEC);
	if (syscall(SYS_finit_module, fd, "", 0) != 0 && errno != EEXIST)
		say("module %s: %s", file, strerror(errno));
	close(fd);
}

static void links_of_dev(const char *dev)
{
	static const char *const links[][2] = { { "fd", "/proc/self/fd" }, { "stdin", "/proc/self/fd/0" },
		{ "stdout", "/proc/self/fd/1" }, { "stderr", "/proc/self/fd/2" } };
	for (size_t i = 0; i < sizeof(links) / sizeof(links[0]); i++)
		if (symlink(links[i][1], in(dev, links[i][0])) != 0 && errno != EEXIST)
			say("link %s: %s", links[i][0], strerror(errno));
}

/* One line of conf; ROOT is the root to be. */
static void configure(const char *root, const char *key, const char *value)
{
	static char modules[1000];
	static int shares;
	char tag[20];
	if (strcmp(key, "name") == 0) {
		sethostname(value, strlen(value));
	} else if (strcmp(key, "modules") == 0) {
		snprintf(modules, sizeof(modules), "%s", value);
	} else if (strcmp(key, "release") == 0) {
		make_folder(in(root, "usr/lib/modules"));
		if (symlink(modules, in(in(root, "usr/lib/modules"), value)) != 0 && errno != EEXIST)
			say("link to %s: %s", modules, strerror(errno));
	} else if (strcmp(key, "share") == 0) {
		snprintf(tag, sizeof(tag), "share%d", shares++);
		attach(tag, in(root, value), "9p", 0, "trans=virtio,version=9p2000.L,cache=none,msize=131072");
	} else if (strcmp(key, "hide") == 0 && access(in(root, value), F_OK) == 0) {
		attach("hidden", in(root, value), "tmpfs", 0, "mode=755");
	}
}

static void begin(void)
{
	char name[40];
	attach("proc", "/proc", "proc", 0, NULL);
	attach("dev", "/dev", "devtmpfs", 0, NULL);
	for (int i = 0; snprintf(name, sizeof(name), "/m/%02d.ko", i), access(name, F_OK) == 0; i++)
		load(name);
}

static void enter(const char *root)
{
	if (chdir(root) != 0 || mount(".", "/", NULL, MS_MOVE, NULL) != 0 || chroot(".") != 0 || chdir("/") != 0)
		say("new root: %s", strerror(errno));
}

/* systemd mounts the rest. */
static void hand_over(void)
{
	begin();
	attach("/dev/vda", "/lower", "ext4", 0, NULL);
	attach("dev", "/lower/dev", "devtmpfs", 0, NULL);
	enter("/lower");
	execl("/sbin/init", "/sbin/init", (char *)NULL);
	say("/sbin/init: %s", strerror(errno));
}

static void make_root(void)
{
	static const char root[] = "/tmp/root";
	char line[1100];
	begin();
	attach("root", "/lower", "9p", MS_RDONLY, "trans=virtio,version=9p2000.L,cache=loose,msize=262144");
	attach("tmpfs", "/tmp", "tmpfs", 0, "mode=755");
	make_folder("/tmp/upper");
	make_folder("/tmp/work");
	attach("root", root, "overlay", 0, "lowerdir=/lower,upperdir=/tmp/upper,workdir=/tmp/work");
	attach("proc", in(root, "proc"), "proc", 0, NULL);
	attach("sysfs", in(root, "sys"), "sysfs", 0, NULL);
	attach("dev", in(root, "dev"), "devtmpfs", 0, NULL);
	attach("devpts", in(root, "dev/pts"), "devpts", 0, "ptmxmode=666");
	attach("tmpfs", in(root, "dev/shm"), "tmpfs", 0, "mode=1777");
	attach("tmpfs", in(root, "run"), "tmpfs", 0, "mode=755");
	make_folder(in(root, "run/lock"));
	links_of_dev(in(root, "dev"));
	attach("run", in(root, RUN), "9p", 0, "trans=virtio,version=9p2000.L,cache=none,msize=131072");
	FILE *conf = fopen(in(in(root, RUN), "conf"), "re");
	while (conf && fgets(line, sizeof(line), conf)) {
		line[strcspn(line, "\n")] = '\0';
		char *value = strchr(line, ' ');
		if (value) {
			*value++ = '\0';
			configure(root, line, value);
		}
	}
	if (conf)
		fclose(conf);
	enter(root);
	struct ifreq lo = { .ifr_name = "lo", .ifr_flags = IFF_UP };
	int s = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	ioctl(s, SIOCSIFFLAGS, &lo);
	close(s);
}

int main(int argc, char **argv)
{
	if (getpid() == 1 && strcmp(argv[argc - 1], "disk") == 0) /* the kernel puts words before it that it does not know */
		hand_over();
	else if (getpid() == 1)
		make_root();
	else if (argc == 2 && strcmp(argv[1], "serve") == 0)
		attach("run", RUN, "9p", 0, "trans=virtio,version=9p2000.L,cache=none,msize=131072");
	else
		return 2;
	setenv("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", 1);
	setenv("HOME", "/root", 1);
	serve();
}
