# SPDX-License-Identifier: GPL-2.0-or-later
"""Programs with locks in lab nodes: dlm_client.c, built for the distribution's libdlm and run with ours."""
import os
import re
import select
import subprocess
import time

from . import lab_state
from .lab_cluster import STAGE
from .lab_node import HERE, Node

PROGRAM = "/var/lib/dlm_client"
LIB = STAGE + "/lib/hawser"
SOURCE = os.path.dirname(HERE) + "/dlm_client.c"


def build(folder: object, source: str = SOURCE, library: str = "-ldlm_lt") -> bytes:
    """Compile the program; its bytes, for `install`. Without the distribution's library it is built for ours."""
    program = str(folder) + "/dlm_client"
    ours = [] if os.path.exists("/usr/include/libdlm.h") else ["-I" + STAGE + "/include/hawser", "-L" + LIB]
    subprocess.run(["gcc", "-std=gnu11", "-D_GNU_SOURCE", "-Wall", "-Wextra", "-Werror", "-o", program, source, *ours,
                    library], check=True)
    with open(program, "rb") as f:
        return f.read()


class Client:
    """One such program in a node. What its callbacks print is kept in `heard`."""

    def __init__(self, node: Node, space: str | None = None) -> None:
        self.node = node
        self.child = subprocess.Popen(node.command(["env", "LD_LIBRARY_PATH=" + LIB, PROGRAM]),
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.rest = b""
        self.heard: list[str] = []
        self.answers: list[str] = []
        if space:
            self.ask("new " + space, timeout=60)

    def _read(self, seconds: float) -> bool:
        assert self.child.stdout
        if not select.select([self.child.stdout], [], [], max(seconds, 0))[0]:
            return False
        got = os.read(self.child.stdout.fileno(), 65536)
        assert got, "the program has ended: %s; it heard %s" % (self.child.wait(5), self.heard)
        *lines, self.rest = (self.rest + got).split(b"\n")
        for line in lines:
            mark, text = line.decode()[0], line.decode()[2:]
            (self.heard if mark == "!" else self.answers).append(text)
        return True

    def post(self, line: str) -> None:
        assert self.child.stdin
        self.child.stdin.write(line.encode() + b"\n")
        self.child.stdin.flush()

    def ask(self, line: str, error: int = 0, timeout: float = 15) -> int:
        """Send a line; its call must end with this errno (0: success). Returns the call's result."""
        self.post(line)
        end = time.monotonic() + timeout * lab_state.PATIENCE
        while not self.answers:
            assert self._read(end - time.monotonic()) or time.monotonic() < end, \
                "no answer to %s; heard %s" % (line, self.heard)
        result, errno = map(int, self.answers.pop(0).split())
        assert errno == error, "%s: %s, expected %s" % (line, errno, error)
        return result

    def wait(self, wanted: str, timeout: float = 30) -> str:
        """Until a callback has printed something that the expression matches in full; what came before is dropped."""
        end = time.monotonic() + timeout * lab_state.PATIENCE
        while True:
            while self.heard:
                text = self.heard.pop(0)
                if re.fullmatch(wanted, text):
                    return text
            assert self._read(end - time.monotonic()) or time.monotonic() < end, "nothing like " + wanted

    def lock(self, key: int, mode: str, resource: str, flags: int = 0, timeout: float = 30) -> str:
        """Ask for a lock and wait until it is granted."""
        self.ask("lock %d %s %x %s" % (key, mode, flags, resource))
        return self.wait("done %d 0 .*" % key, timeout)

    def quiet(self) -> list[str]:
        """What has come so far: all of it was on its way before the answer to a question."""
        self.ask("pid")
        heard, self.heard = self.heard, []
        return heard

    def close(self) -> None:
        assert self.child.stdin and self.child.stdout
        self.child.stdin.close()
        self.child.stdout.close()
        try:
            self.child.wait(10)
        except subprocess.TimeoutExpired:
            self.child.kill()
            self.child.wait()
