# SPDX-License-Identifier: GPL-2.0-or-later
"""A watchdog for Patroni in a lab node. Real ones have no namespaces, so Patroni's driver "testing" writes to a FIFO.

The driver sends "Ctimeout=SECONDS" and a newline to set the time, "V" to disarm, and any other byte as a keepalive."""
import contextlib
import os
import re
import select
import threading
import time
from collections.abc import Iterator
from typing import Any


class Timer:
    def __init__(self) -> None:
        self.timeout_s = 60
        self.deadline: float | None = None

    def feed(self, data: bytes, now: float) -> None:
        for seconds in re.findall(rb"Ctimeout=(\d+)\n", data):
            self.timeout_s = int(seconds)
        self.deadline = None if data.endswith(b"V") else now + self.timeout_s

    def expired(self, now: float) -> bool:
        return self.deadline is not None and now > self.deadline


def count_down(node: Any, fifo: int, over: threading.Event) -> None:
    timer, fed_by = Timer(), None
    while not over.is_set():
        if select.select([fifo], [], [], 0.5)[0]:
            timer.feed(os.read(fifo, 4096), time.monotonic())
            fed_by = node.pid()
        elif timer.expired(time.monotonic()):
            timer = Timer()
            if fed_by and fed_by == node.pid():  # a loss of power stops a watchdog
                node.switch("watchdog")


@contextlib.contextmanager
def watchdog(node: Any, path: str) -> Iterator[None]:
    os.mkfifo(path)
    os.chmod(path, 0o666)
    over = threading.Event()
    with open(path, "r+b", buffering=0) as fifo:
        thread = threading.Thread(target=count_down, args=(node, fifo.fileno(), over))
        thread.start()
        try:
            yield
        finally:
            over.set()
            thread.join()
