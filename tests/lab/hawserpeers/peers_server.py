# SPDX-License-Identifier: GPL-2.0-or-later
"""A web server: peers_server.py [FILE] answers each request with a new token, after it has stored it in FILE."""
import contextlib
import itertools
import os
import socket
import sys
import time


def serve(path: str) -> None:
    process = "%s-%d" % (socket.gethostname(), time.time_ns())
    with open(path, "ab", buffering=0) as journal, socket.create_server(("", 80)) as listener:
        for number in itertools.count():
            with listener.accept()[0] as link, contextlib.suppress(OSError):
                link.settimeout(0.3)
                link.recv(4096)
                token = b"%s/%d\n" % (process.encode(), number)
                # All nodes share one page cache, so fsync() would only measure the host's disk.
                journal.write(token)
                link.sendall(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(token), token))


if __name__ == "__main__":
    serve(sys.argv[1] if sys.argv[1:] else os.devnull)
