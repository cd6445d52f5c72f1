#!/usr/bin/python3 -IS
# SPDX-License-Identifier: GPL-2.0-or-later
"""life_app.py FOLDER: an application on a file system. It runs in the background, as the process life-app.

For each HTTP request it appends a new row to FOLDER/rows, and answers with that row once it is on the disk. As many
programs do, it finds its file by name, and takes a moment to end.
"""
import os
import signal
import socket
import sys
import time

SECONDS_TO_END = 1.0


def serve(folder: str, listener: socket.socket) -> None:
    ends: list[float] = []
    signal.signal(signal.SIGTERM, lambda *_: ends.append(time.monotonic() + SECONDS_TO_END))
    listener.settimeout(0.2)
    while not ends or time.monotonic() < ends[0]:
        try:
            with listener.accept()[0] as connection:
                connection.settimeout(1)
                connection.recv(4096)
                row = "%s-%d\n" % (socket.gethostname(), time.time_ns())
                with open(folder + "/rows", "a", encoding="ascii") as f:
                    f.write(row)
                    f.flush()
                    os.fdatasync(f.fileno())
                connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n" + row.encode())
        except OSError:
            continue  # no client, or one that gets no answer and records that


def main(folder: str) -> None:
    if not os.path.exists(folder + "/is-app-data"):
        sys.exit("life-app: %s does not hold the application's data; mount its disk" % folder)
    listener = socket.create_server(("", 8080))
    with open("/proc/self/comm", "w", encoding="ascii") as f:
        f.write("life-app")
    if not os.fork():
        os.setsid()
        for fd in range(3):
            os.dup2(os.open(os.devnull, os.O_RDWR), fd)
        serve(folder, listener)


if __name__ == "__main__":
    main(sys.argv[1])
