# SPDX-License-Identifier: GPL-2.0-or-later
"""A PostgreSQL client: lab_writer.py HOST... inserts rows on whichever host takes them.

It prints "ROW BEGIN END" for each acknowledged row. An insert that hangs does not delay the next one.
WRITER_PACE_S in the environment slows it down to one insert in so many seconds."""
import itertools
import os
import sys
import threading
import time
from typing import Any

import psycopg2  # type: ignore

PACE_S = max(0.02, float(os.environ.get("WRITER_PACE_S", 0)))
CONNECT_PACE_S = max(0.05, PACE_S)
MAX_PENDING = 50
ROWS = itertools.count(time.time_ns())


def insert(host: str, link: Any, idle: list[Any], pending: threading.Semaphore) -> None:
    try:
        link = link or psycopg2.connect(host=host, user="app", dbname="postgres", sslmode="disable",
                                        gssencmode="disable", connect_timeout=2, keepalives_idle=1,
                                        keepalives_interval=1, tcp_user_timeout=2000)
        link.autocommit = True
        row, begin = next(ROWS), time.time()
        link.cursor().execute("INSERT INTO written VALUES (%s)", (row,))
        os.write(1, b"%d %f %f\n" % (row, begin, time.time()))
    except psycopg2.Error:
        pass  # not acknowledged
    finally:
        if link and not link.closed and not idle:
            idle.append(link)
        pending.release()


def write(host: str) -> None:
    idle: list[Any] = []
    pending = threading.Semaphore(MAX_PENDING)
    while pending.acquire():
        link = idle.pop() if idle else None
        threading.Thread(target=insert, args=(host, link, idle, pending)).start()
        time.sleep(PACE_S if link else CONNECT_PACE_S)


if __name__ == "__main__":
    for name in sys.argv[2:]:
        threading.Thread(target=write, args=(name,)).start()
    write(sys.argv[1])
