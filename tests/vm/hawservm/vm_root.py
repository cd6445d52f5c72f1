# SPDX-License-Identifier: GPL-2.0-or-later
"""A Debian root that is thrown away, for packages and installations: without a kernel of its own, at full speed."""
import subprocess
from typing import Mapping

from .vm_kernel import HERE
from .vm_machine import MachineError, Result

BEGIN = HERE + "/root.sh"


class Root:
    """LOWER is a disk or a folder with Debian ("/" is the host's own), SEEN folders of the host and their places in the
    root. Its programs do not see the host's processes, and reach its network only where sh() says so."""

    def __init__(self, folder: str, lower: str, seen: Mapping[str, str]) -> None:
        # pylint: disable=consider-using-with
        self.holder = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--net", "--uts", "--ipc", "--pid", "--fork",
             "--kill-child", "sh", BEGIN, folder, lower, *(p for pair in seen.items() for p in pair)],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        assert self.holder.stdout
        if self.holder.stdout.readline() != "ready\n":
            raise MachineError("no root can be made of %s: see above" % lower)
        with open("/proc/%d/task/%d/children" % (self.holder.pid, self.holder.pid), encoding="ascii") as f:
            self.first = f.read().strip()

    def sh(self, script: str, timeout: float = 300, check: bool = True, online: bool = False) -> Result:
        """Run a shell script in the root; a status other than 0 is an error if CHECK says so. ONLINE: in the host's
        network, for apt."""
        home = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root",
                "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"}
        namespaces = ["--mount", "--uts", "--ipc", "--pid"] + ([] if online else ["--net"])
        done = subprocess.run(["nsenter", "--target", self.first, *namespaces, "--", "bash", "-c", script],
                              stdin=subprocess.DEVNULL, env=home, capture_output=True, text=True, timeout=timeout,
                              check=False)
        if check and done.returncode:
            raise MachineError("%s: exit %d: %s" % (script[:200], done.returncode,
                                                    (done.stderr + done.stdout).strip()[-1500:]))
        return Result(done.returncode, done.stdout, done.stderr)

    def close(self) -> None:
        """All that has changed goes, and all that runs in it ends."""
        self.holder.kill()
        self.holder.wait()
