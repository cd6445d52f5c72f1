# SPDX-License-Identifier: GPL-2.0-or-later
"""Who gets in, and how much a client may take."""
import contextlib
import json
import os
import resource
import socket
import struct
import subprocess

import nbd

from gnbd_server import (FOLDER, MIB, PORT, connect, control, export, fails, image, keys, logged, run, run_tests,
                         server, until)


def test_read_of_no_bytes():
    with server():
        export("x", image("empty"), "-c")
        h = connect("x")
        h.set_strict_mode(0)
        h.pread(0, 0)
        assert h.pread(1, 0) == b"D"


def test_most_exports():
    deep = "/".join(["d" * 200] * 4)
    os.makedirs(FOLDER + "/" + deep)
    with server():
        for n in range(512):
            export("%03d" % n + "x" * 200, image("%s/%d" % (deep, n), 4096), "-c", "-o")
        assert len(json.loads(run("./gnbd_export", "--json"))["exports"]) == 512
        with socket.create_connection(("127.0.0.1", PORT), 60) as s, s.makefile("rb") as answer:
            answer.read(18)
            s.sendall(struct.pack(">I", 3))
            for n in range(4 * 512):  # nbdinfo --list sends several options for each export
                s.sendall(struct.pack(">8sIII203sH", b"IHAVEOPT", 6, 209, 203, b"%03d" % (n % 512) + b"x" * 200, 0))
                kinds = []
                while 1 not in kinds:
                    kind, length = struct.unpack(">12xII", answer.read(20))
                    assert kind in (1, 3), (n, answer.read(length))
                    answer.read(length)
                    kinds.append(kind)


def test_memory_is_bounded_and_given_back():
    def mib(process, key):
        with open("/proc/%d/status" % process.pid, encoding="ascii") as f:
            return next(int(line.split()[1]) for line in f if line.startswith(key)) // 1024
    with server() as process:
        export("x", image("large", 32 * MIB))
        before = mib(process, "VmRSS")
        clients = [connect("x") for _ in range(24)]
        buffer = nbd.Buffer(32 * MIB)
        for h in clients:
            h.aio_pread(buffer, 0)
        while any(h.aio_in_flight() for h in clients):
            for h in clients:
                if h.aio_in_flight():
                    h.poll(0)
        assert all(h.aio_command_completed(1) for h in clients)
        until(lambda: mib(process, "VmRSS") < before * 2 + 24, "the memory to be given back")
        assert mib(process, "VmHWM") < before * 2 + 660


def test_client_goes_on_when_descriptors_run_out():
    with server() as process:
        export("x", image("descriptors"))
        h = connect("x")
        resource.prlimit(process.pid, resource.RLIMIT_NOFILE, (3, 3))
        h.pwrite(b"B" * 4096, 0, nbd.CMD_FLAG_FUA)
        assert h.pread(4096, 0) == b"B" * 4096


def test_tool_waits_quietly_for_a_free_descriptor():
    with server() as process:
        usual = resource.prlimit(process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(process.pid, resource.RLIMIT_NOFILE, (3, usual[1]))
        with subprocess.Popen(["./gnbd_export", "-q"]) as tool:
            until(lambda: logged("local clients must wait") or logged("Could not accept"), "the server to notice")
            resource.prlimit(process.pid, resource.RLIMIT_NOFILE, usual)
            assert tool.wait(60) == 0 and not logged("Could not accept")


def test_nothing_without_a_key():
    with server(*keys()):
        export("secret", image("secret"), "-c")
        export("allowed", image("allowed"), "-c", "--allow", "127.0.0.1")
        assert fails(connect, "secret") and fails(connect, "allowed") and b"secret" not in control(b"\x0a\x04list")
        assert connect("secret", "alice").pread(1, 0) == b"D"


def test_list_shows_what_the_client_may_use():
    with server():
        export("mine", image("path1"), "-c")
        export("theirs", image("path2"), "-c", "--allow", "127.0.0.9")
        answer = control(b"\x0a\x04list")
        assert b"mine" in answer and not any(word in answer for word in (b"theirs", b"path", b"127.0.0.9"))


def test_silent_connections_keep_nobody_out():
    with server(*keys()), contextlib.ExitStack() as stack:
        export("x", image("crowd"), "-c")
        slow = stack.enter_context(socket.create_connection(("127.0.0.1", PORT), 60, ("127.0.0.2", 0)))
        for s in [slow] + [stack.enter_context(socket.create_connection(("127.0.0.1", PORT), 60)) for _ in range(200)]:
            s.recv(18)
        assert connect("x", "alice").pread(1, 0) == b"D"
        slow.sendall(struct.pack(">I8sII", 3, b"IHAVEOPT", 2, 0))
        assert slow.recv(20), "the connection from another address was displaced"


def test_listen():
    with server("--listen", "127.0.0.2", "--listen", "127.0.0.3"):
        for address, there in (("127.0.0.1", False), ("127.0.0.2", True), ("127.0.0.3", True)):
            with socket.socket() as s:
                assert (s.connect_ex((address, PORT)) == 0) == there
    done = subprocess.run(["./gnbd_serv", "-n", "--listen", "nowhere"], capture_output=True, text=True, check=False)
    assert done.returncode == 1 and "no address of this machine" in done.stderr, done


run_tests(globals())
