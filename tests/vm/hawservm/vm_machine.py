# SPDX-License-Identifier: GPL-2.0-or-later
"""One virtual machine. The light kind runs on the host's own root, which it cannot change, and starts in seconds."""
import json
import os
import shutil
import socket
import subprocess
import time
from typing import NamedTuple, Sequence

from . import vm_kernel
from .vm_net import Network

# The whole of it brings a light machine up in half of the time; norandmaps alone makes the start of a program three
# times cheaper under emulation.
FAST = ("mitigations=off nokaslr norandmaps no_timer_check tsc=reliable cryptomgr.notests init_on_alloc=0 "
        "hardened_usercopy=off audit=0 rcupdate.rcu_expedited=1 preempt=none")
INSIDE = "/run/hawser-vm"  # the machine's folder, as the guest sees it
BOOT_LIMIT = 240


class MachineError(Exception):
    """A command that failed, or a machine that is gone."""


class Result(NamedTuple):
    """How a command ended; code 124: its time was over."""
    code: int
    out: str
    err: str


class Machine:
    """A light machine; its overlay, and with it all that tests have changed, ends with it.

    NUMBER is its last byte in the network 10.78.0.0/24 (eth0). DISKS are raw files (/dev/vda, ...), which several
    machines may share. LOAD: modules. SHARE: folders of the host that the guest may write to. DEVICES: of QEMU.
    """
    kernel_arguments = "apparmor=0 cgroup_disable=memory"

    def __init__(self, network: Network, number: int = 1, *, folder: str, memory: int = 384, disks: Sequence[str] = (),
                 load: Sequence[str] = (), share: Sequence[str] = (), cards: int = 1, cpus: int = 1,
                 devices: Sequence[str] = ()) -> None:
        self.name = "n%d" % number
        self.number = number
        self.network = network
        self.address = "10.78.0.%d" % number
        self.folder = "%s/%s" % (folder, self.name)
        self.memory = memory
        self.disks = list(disks)
        self.load = list(load)
        self.share = list(share)
        self.cards = cards
        self.cpus = cpus
        self.devices = list(devices)
        self.process: subprocess.Popen[bytes] | None = None
        self._asked = 0

    # Power.

    def start(self, wait: bool = True) -> "Machine":
        """Switch it on; a light machine begins anew, with nothing of before."""
        assert not self.is_on(), self.name + " is on"
        self._new_folder()
        argv = ["qemu-system-x86_64", "-nodefaults", "-no-user-config", "-display", "none", "-M", "pc,hpet=off",
                "-accel", "tcg,thread=multi,tb-size=256", "-cpu", "qemu64,+ssse3,+sse4.1,+sse4.2,+popcnt,+rdrand",
                "-smp", str(self.cpus), "-m", str(self.memory), "-name", self.name, "-device", "virtio-rng-pci",
                "-chardev", "file,id=console,append=on,path=%s/console" % self.folder, "-serial", "chardev:console",
                "-chardev", "pipe,id=bell,path=%s/bell" % self.folder, "-serial", "chardev:bell",
                "-qmp", "unix:%s/qmp,server=on,wait=off" % self.folder,
                "-fsdev", "local,id=run,path=%s,security_model=none" % self.folder,
                "-device", "virtio-9p-pci,fsdev=run,mount_tag=run"]
        argv += self._boot_arguments()
        for k, path in enumerate(self.disks):
            kind = "qcow2" if path.endswith(".qcow2") else "raw"
            argv += ["-blockdev", "driver=%s,node-name=disk%d,discard=unmap,file.driver=file,file.filename=%s" %
                     (kind, k, path), "-device", "virtio-blk-pci,drive=disk%d,share-rw=%s" %
                     (k, "on" if kind == "raw" else "off")]
        for device in self.devices:
            argv += ["-device", device]
        for k in range(self.cards):
            argv += self.network.card(k, self.number)
        with open(self.folder + "/qemu.log", "wb") as log:
            # pylint: disable=consider-using-with
            self.process = subprocess.Popen(self.network.inside() + argv, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log)
        return self.wait_up() if wait else self

    def _new_folder(self) -> None:
        shutil.rmtree(self.folder, ignore_errors=True)
        os.makedirs(self.folder + "/q")
        for end in ("in", "out"):
            os.mkfifo("%s/bell.%s" % (self.folder, end))
        self._asked = 0

    def _boot_arguments(self) -> list[str]:
        made = vm_kernel.kernel()
        lines = ["name " + self.name, "modules " + made.modules, "release " + made.release]
        lines += ["hide " + p for p in ("/etc/cluster", "/var/lib/hawser", "/var/lib/corosync", "/var/log/cluster")]
        lines += ["share " + p for p in self.share]
        with open(self.folder + "/conf", "w", encoding="utf-8") as f:
            f.write("\n".join(lines) + "\n")
        argv = ["-no-reboot", "-kernel", made.image, "-initrd", vm_kernel.initramfs(made, "light", "overlay"),
                "-append", "console=ttyS0 panic=-1 quiet net.ifnames=0 %s %s" % (FAST, self.kernel_arguments),
                "-fsdev", "local,id=root,path=/,security_model=none,readonly=on,multidevs=remap",
                "-device", "virtio-9p-pci,fsdev=root,mount_tag=root"]
        for k, path in enumerate(self.share):
            argv += ["-fsdev", "local,id=share%d,path=%s,security_model=none" % (k, path),
                     "-device", "virtio-9p-pci,fsdev=share%d,mount_tag=share%d" % (k, k)]
        return argv

    def wait_up(self, limit: float = BOOT_LIMIT) -> "Machine":
        """Until it takes commands."""
        end = time.monotonic() + limit
        while not os.path.exists(self.folder + "/up"):
            if not self.is_on() or time.monotonic() > end:
                raise MachineError("%s does not come up: %s" % (self.name, self.last_words()))
            time.sleep(0.05)
        self._after_boot()
        return self

    def _after_boot(self) -> None:
        self.sh("ip link set eth0 up && ip addr add %s/24 dev eth0" % self.address if self.cards else ":")
        if self.load:
            self.sh("modprobe -a " + " ".join(self.load))

    def is_on(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def kill(self) -> None:
        """Pull the plug."""
        if self.process:
            self.process.kill()
            self.process.wait()

    def last_words(self) -> str:
        """The ends of its console and of QEMU's own messages."""
        text = ""
        for name in ("console", "qemu.log"):
            if os.path.exists("%s/%s" % (self.folder, name)):
                with open("%s/%s" % (self.folder, name), encoding="utf-8", errors="replace") as f:
                    text += f.read()[-1500:]
        return text

    # Commands.

    def begin(self, script: str) -> int:
        """Begin a shell script; the number is for result()."""
        self._asked += 1
        # Somebody may look into the machine by hand while a test runs.
        while os.path.exists("%s/q/%d.sh" % (self.folder, self._asked)):
            self._asked += 1
        path = "%s/q/%d" % (self.folder, self._asked)
        with open(path + ".new", "w", encoding="utf-8") as f:
            f.write(script + "\n")
        os.rename(path + ".new", path + ".sh")
        # Read and write: the open of a FIFO waits for nobody then.
        bell = os.open(self.folder + "/bell.in", os.O_RDWR | os.O_NONBLOCK)
        os.write(bell, b"\n")
        os.close(bell)
        return self._asked

    def result(self, number: int, timeout: float = 120) -> Result:
        """Wait for a script that begin() has begun."""
        path = "%s/q/%d." % (self.folder, number)
        end = time.monotonic() + timeout
        while not os.path.exists(path + "rc") and time.monotonic() < end:
            if not self.is_on():
                raise MachineError("%s has gone off: %s" % (self.name, self.last_words()))
            time.sleep(0.03)

        def read(ending: str) -> str:
            if not os.path.exists(path + ending):
                return ""
            with open(path + ending, encoding="utf-8", errors="replace") as f:
                return f.read()
        return Result(int(read("rc") or 124), read("out"), read("err"))

    def sh(self, script: str, timeout: float = 120, check: bool = True) -> Result:
        """Run a shell script in the machine and wait for it; a status other than 0 is an error if CHECK says so."""
        result = self.result(self.begin(script), timeout)
        if check and result.code:
            raise MachineError("%s: %s: exit %d: %s" % (self.name, script[:200], result.code,
                                                        (result.err + result.out).strip()[-1500:]))
        return result

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        """Write a file in the machine."""
        with open(self.folder + "/file", "w", encoding="utf-8") as f:
            f.write(text)
        self.sh("mkdir -p '%s' && install -m %o %s/file '%s'" % (os.path.dirname(path), mode, INSIDE, path))

    # What an operator at the machine could do.

    def qmp(self, execute: str, **arguments: object) -> object:
        """One command to QEMU: stop and cont freeze and thaw the machine."""
        with socket.socket(socket.AF_UNIX) as s:
            s.settimeout(20)
            s.connect(self.folder + "/qmp")
            with s.makefile("rw", encoding="utf-8") as lines:
                for ask in ({"execute": "qmp_capabilities"}, {"execute": execute, "arguments": arguments}):
                    lines.write(json.dumps(ask) + "\n")
                    lines.flush()
                    answer: dict[str, object] = {}
                    while "return" not in answer and "error" not in answer:
                        answer = json.loads(lines.readline())
        if "error" in answer:
            raise MachineError("%s: %s: %s" % (self.name, execute, answer["error"]))
        return answer["return"]

    def cable(self, plugged: bool, card: int = 0) -> None:
        """Pull the cable of a card, or plug it in again."""
        self.qmp("set_link", name="card%d" % card, up=plugged)
