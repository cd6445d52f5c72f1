# SPDX-License-Identifier: GPL-2.0-or-later
"""Machines with Debian 12 on a disk and systemd as process 1."""
import inspect
import os
import shutil
import threading
import time
from typing import Iterable, Sequence

from . import vm_kernel
from .vm_machine import FAST, INSIDE, Machine, MachineError, Result
from .vm_net import Network
from .vm_packages import digest

# What a small server has. corosync is here as its package leaves it: enabled.
PACKAGES = ("systemd", "systemd-sysv", "udev", "dbus", "kmod", "procps", "iproute2", "iputils-ping", "ifupdown", "cron",
            "logrotate", "rsyslog", "busybox-static", "debconf", "corosync", "fence-agents", "nftables", "gpgv")
FILES = vm_kernel.HERE + "/debian"


def _install_files(root: str, guest: str) -> None:
    """Our own few files, and none of the services that only cost time."""
    shutil.copytree(FILES, root, dirs_exist_ok=True)
    shutil.copy(guest, root + "/usr/local/sbin/guest")
    wants = root + "/etc/systemd/system/sysinit.target.wants"
    os.makedirs(wants, exist_ok=True)
    os.symlink("../hawser-vm.service", wants + "/hawser-vm.service")
    for unit in ("serial-getty@ttyS0.service", "apt-daily.timer", "apt-daily-upgrade.timer", "e2scrub_all.timer",
                 "e2scrub_reap.service", "fstrim.timer", "dpkg-db-backup.timer", "man-db.timer"):
        os.symlink("/dev/null", "%s/etc/systemd/system/%s" % (root, unit))
    with open(root + "/etc/hosts", "w", encoding="ascii") as f:
        f.write("127.0.0.1 localhost\n" + "".join("10.78.0.%d n%d\n" % (n, n) for n in range(1, 10)))
    os.unlink(root + "/etc/network/interfaces")
    for path in ("/etc/hostname", "/etc/machine-id"):
        with open(root + path, "w", encoding="ascii"):
            pass


def _unpack(root: str, names: Sequence[str], release: str = "bookworm") -> None:
    """Debian with these packages."""
    vm_kernel.need("mmdebstrap")
    try:
        vm_kernel.command(["mmdebstrap", "--mode=root", "--variant=minbase", "--include=" + ",".join(names),
                           "--dpkgopt=path-exclude=/usr/share/doc/*", "--dpkgopt=force-unsafe-io",
                           "--dpkgopt=path-exclude=/usr/share/locale/*", release, root], timeout=2400)
    except RuntimeError as error:
        raise vm_kernel.Missing("Debian's packages cannot be downloaded or unpacked: %s" % error) from error


def tree(name: str, names: Sequence[str], release: str = "bookworm") -> str:
    """A folder with Debian and these packages, for Root."""
    with vm_kernel.cached("debian-%s-%s" % (name, release)) as home:
        mark = "%s/%s" % (home, digest(_name_file(home, names)))
        if not os.path.exists(mark):
            shutil.rmtree(home, ignore_errors=True)
            os.makedirs(home)
            _unpack(home + "/root", names, release)
            with open(mark, "w", encoding="ascii"):
                pass
    return home + "/root"


def image(more: Iterable[str] = ()) -> str:
    """The disk that all machines start from, with MORE packages on it."""
    vm_kernel.need("mkfs.ext4", "qemu-img")
    made = vm_kernel.kernel()
    names = sorted({*PACKAGES, *more})
    ours = [os.path.join(folder, n) for folder, _, found in os.walk(FILES) for n in sorted(found)]
    with vm_kernel.cached("debian") as home:
        mark = "%s/%s" % (home, digest([*ours, made.guest, *_name_file(home, names)]))
        if not os.path.exists(mark):
            shutil.rmtree(home, ignore_errors=True)
            os.makedirs(home)
            root = home + "/root"
            _unpack(root, names)
            _install_files(root, made.guest)
            shutil.copytree(made.modules, "%s/lib/modules/%s" % (root, made.release), symlinks=True)
            with open(home + "/disk.raw", "wb") as f:
                f.truncate(4 << 30)
            vm_kernel.command(["mkfs.ext4", "-q", "-O", "^has_journal", "-d", root, home + "/disk.raw"])
            shutil.rmtree(root)
            with open(mark, "w", encoding="ascii"):
                pass
    return home + "/disk.raw"


def _name_file(home: str, names: Sequence[str]) -> list[str]:
    """The list of packages, and what we change after them, as a file for digest()."""
    path = home + ".packages"
    with open(path, "w", encoding="ascii") as f:
        f.write("\n".join([*names, inspect.getsource(_unpack), inspect.getsource(_install_files)]))
    return [path]


class Debian(Machine):
    """A machine with systemd. Its disk keeps what is written until the object is made anew."""

    def __init__(self, network: Network, number: int = 1, *, folder: str, base: str, memory: int = 640,
                 disks: Sequence[str] = (), cards: int = 1) -> None:
        own = "%s/n%d.qcow2" % (folder, number)
        vm_kernel.command(["qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", base, own])
        super().__init__(network, number, folder=folder, memory=memory, disks=[own, *disks], cards=cards)

    def _boot_arguments(self) -> list[str]:
        made = vm_kernel.kernel()
        os.mkdir(self.folder + "/fence")
        start = vm_kernel.initramfs(made, "disk", "ext4", "crc32c_generic")
        return ["-kernel", made.image, "-initrd", start, "-append",
                "console=ttyS0 panic=5 quiet net.ifnames=0 systemd.hostname=%s hawser-vm=%d %s -- disk"
                % (self.name, self.number, FAST)]

    def _after_boot(self) -> None:
        """systemd does what the light kind needs done."""

    def reboot(self, wait: bool = True) -> None:
        """An orderly restart; with WAIT until it takes commands again."""
        os.unlink(self.folder + "/up")
        self.begin("systemctl reboot")
        if wait:
            self.wait_up()

    def wait_for(self, script: str, limit: float = 240) -> Result:
        """Run SCRIPT again and again, in the machine, until it ends with 0."""
        result = self.sh("until (%s) >/run/seen 2>&1; do sleep 0.5; done; cat /run/seen" % script, limit, check=False)
        if result.code:
            seen = self.sh("cat /run/seen", check=False)
            raise MachineError("%s: after %d s still not: %s: %s" % (self.name, limit, script, seen.out + seen.err))
        return result


class Fencer:
    """Pulls plugs when the agent fence_vm of some machine asks; `log` has who was fenced, and how."""

    def __init__(self, machines: Sequence[Machine]) -> None:
        self.machines = {m.name: m for m in machines}
        self.log: list[str] = []
        self._end = threading.Event()
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

    def _serve(self) -> None:
        while not self._end.wait(0.2):
            for asker in self.machines.values():
                folder = asker.folder + "/fence"
                for name in os.listdir(folder) if os.path.isdir(folder) else []:
                    if name.endswith(".ask"):
                        self._fence(folder, name[:-len(".ask")])

    def _fence(self, folder: str, job: str) -> None:
        """JOB: "n2.reboot.1234"."""
        name, action = job.split(".")[:2]
        os.unlink("%s/%s.ask" % (folder, job))
        self.log.append("%s %s %s" % (time.strftime("%T"), action, name))
        self.machines[name].kill()
        with open("%s/%s.done" % (folder, job), "w", encoding="ascii"):
            pass
        if action == "reboot":
            self.machines[name].start(wait=False)

    def close(self) -> None:
        self._end.set()
        self._thread.join()


__all__ = ["Debian", "Fencer", "INSIDE", "image", "tree"]
