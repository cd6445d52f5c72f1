# SPDX-License-Identifier: GPL-2.0-or-later
"""A watchdog in each node of a lab under systemd. Real ones have no namespaces, so fenced gets watchdog_fake.c."""
import contextlib
import subprocess
import sys
import threading
import time
from typing import Any, Iterator

from . import lab_systemd
from .lab_node import HERE

DEVICE = "/run/watchdog"  # volatile: a reset stops the watchdog
LIBRARY = "/etc/hawser-lab/watchdog_fake.so"
DROP_IN = "[Service]\nEnvironment=LD_PRELOAD=%s\nExecStartPre=/usr/bin/touch %s\n" % (LIBRARY, DEVICE)


def deadline(node: Any) -> float:
    """The time.monotonic() at which NODE is reset; 0 while its watchdog is stopped."""
    try:
        with open(node.path(DEVICE), "rb") as f:
            return int.from_bytes(f.read()[8:16], sys.byteorder) / 1000
    except OSError:
        return 0


@contextlib.contextmanager
def watchdogs(lab: Any) -> Iterator[None]:
    """To be entered before the nodes boot. A reset stands in the node's power record as "watchdog expired"."""
    over = threading.Event()

    def count_down(node: Any) -> None:
        while not over.wait(0.2):
            if 0 < deadline(node) < time.monotonic():
                node.switch("watchdog")

    built = lab.folder + "/watchdog_fake.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", built, HERE + "/watchdog_fake.c"], check=True, timeout=300)
    with open(built, "rb") as f:
        library = f.read()
    timers = [threading.Thread(target=count_down, args=(node,)) for node in lab.nodes]
    for node, timer in zip(lab.nodes, timers):
        node.write(LIBRARY, library, 0o755)
        lab_systemd.drop_in(node, "fenced.service", "watchdog", DROP_IN)
        timer.start()
    try:
        yield
    finally:
        over.set()
        for timer in timers:
            timer.join()
