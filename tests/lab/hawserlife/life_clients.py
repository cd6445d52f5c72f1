# SPDX-License-Identifier: GPL-2.0-or-later
"""Clients that never pause, and their logs: when each was last answered, and which writes were acknowledged."""
import contextlib
import itertools
import os
import select
import subprocess
import threading
import time
from typing import Any

from hawserlab import lab_disk, lab_state, lab_traffic

from .life_file import DB

INTERVAL = 0.2
TIMEOUT = 2


class Log:
    def __init__(self) -> None:
        self.answers: list[tuple[float, str]] = []  # the good ones: when they were asked for, and their text

    def read(self) -> list[tuple[float, str]]:
        return list(self.answers)

    def last_answer(self) -> float:
        return max((when for when, _ in self.read()[-20:]), default=0)


class WebClient(Log):
    def __init__(self, client: Any, url: str, start: str) -> None:
        """A good answer begins with START. Another server may have the same port."""
        super().__init__()
        self.start = start
        self.watch = client.watch(url, INTERVAL, TIMEOUT)
        self.offset = 0
        self.lock = threading.Lock()

    def read(self) -> list[tuple[float, str]]:
        with self.lock, contextlib.suppress(FileNotFoundError), open(self.watch.path, "rb") as f:
            f.seek(self.offset)
            text = f.read().rpartition(b"\n")[0]
            self.offset += len(text)
            self.answers += [(a.begin, a.text) for a in lab_traffic.parse_answers(text.decode())
                             if a.ok and a.text.startswith(self.start)]
        return super().read()

    def stop(self) -> None:
        self.watch.stop()


class DatabaseClient(Log):
    """Inserts rows through psql, and connects again after each error."""

    def __init__(self, client: Any, user: str, table: str) -> None:
        super().__init__()
        self.table = table
        self.argv = lab_state.in_cgroup(client.lab.helper_cgroup, lab_state.in_netns(client.ns, [
            "env", "PGCONNECT_TIMEOUT=%d" % TIMEOUT, lab_disk.postgres_program("psql"), "-XAtq", "-v",
            "ON_ERROR_STOP=1", "-U", user, "-d", "postgres", "-h", DB.address]))
        self.rows = itertools.count(1)
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self) -> None:
        while not self.over.wait(2 * INTERVAL):
            with subprocess.Popen(self.argv, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL) as psql:
                with contextlib.suppress(BrokenPipeError):
                    while self.insert(psql) and not self.over.wait(INTERVAL):
                        pass
                psql.kill()

    def insert(self, psql: Any) -> bool:
        """psql ends at the first error, so it prints the number only after the INSERT was committed."""
        row, begun = next(self.rows), time.time()
        psql.stdin.write(b"INSERT INTO %s VALUES (%d);\nSELECT %d;\n" % (self.table.encode(), row, row))
        readable = select.select([psql.stdout], [], [], 2 * TIMEOUT)[0]
        if not readable or os.read(psql.stdout.fileno(), 99) != b"%d\n" % row:
            return False
        self.answers.append((begun, str(row)))
        return True

    def stored(self) -> set[str] | None:
        """All rows. None: the server does not answer."""
        try:
            done = subprocess.run(self.argv, input="TABLE %s;\n" % self.table, text=True, capture_output=True,
                                  timeout=20, check=False)
        except subprocess.TimeoutExpired:
            return None
        return None if done.returncode else set(done.stdout.split())

    def stop(self) -> None:
        self.over.set()
        self.thread.join()


class Subscriber:
    """Reads the database's changes through its address. It makes a new slot on a primary that has none."""

    def __init__(self, client: Any) -> None:
        self.path = client.lab.folder + "/subscribed"
        read = ["env", "PGCONNECT_TIMEOUT=%d" % TIMEOUT, lab_disk.postgres_program("pg_recvlogical"), "-U", "app",
                "-d", "host=%s dbname=postgres tcp_user_timeout=5000" % DB.address, "-S", "reports", "-P", "pgoutput",
                "--create-slot", "--if-not-exists", "--start", "--no-loop", "-s", "1", "-F", "1", "-f", self.path,
                "-o", "proto_version=1", "-o", "publication_names=rows"]
        self.argv = lab_state.in_cgroup(client.lab.helper_cgroup, lab_state.in_netns(client.ns, read))
        self.over = threading.Event()

    def run(self) -> None:
        while not self.over.wait(TIMEOUT):
            with subprocess.Popen(self.argv, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as reader:
                while reader.poll() is None and not self.over.wait(INTERVAL):
                    pass
                reader.kill()

    def received(self) -> int:
        return os.path.getsize(self.path) if os.path.exists(self.path) else 0
