# SPDX-License-Identifier: GPL-2.0-or-later
"""hawser-output lives as long as what a daemon has left running."""
import contextlib
import os
import socket
import subprocess
import time

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
STAGE = os.environ.get("HAWSER_STAGE", TOP + "/build/stage")


def files_of(pid):
    folder, files = "/proc/%d/fd/" % pid, []
    for n in os.listdir(folder):
        with contextlib.suppress(FileNotFoundError):  # closed since the listing
            files.append(os.readlink(folder + n))
    return files


def test_it_keeps_no_file_of_its_daemon(tmp_path):
    """The daemon's log file, for one: logrotate has moved it away long before."""
    ours, its = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with ours, its, open(tmp_path / "log", "w", encoding="ascii") as log:
        with subprocess.Popen([STAGE + "/libexec/hawser/hawser-output", "rgmanager"], stdin=its,
                              pass_fds=[log.fileno()]) as process, contextlib.ExitStack() as stack:
            stack.callback(process.kill)
            its.close()
            end = time.monotonic() + 20
            while str(tmp_path / "log") in (held := files_of(process.pid)) and time.monotonic() < end:
                time.sleep(0.02)
            ours.close()
            assert process.wait(20) == 0
    assert str(tmp_path / "log") not in held
