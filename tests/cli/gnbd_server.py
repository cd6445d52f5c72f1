# SPDX-License-Identifier: GPL-2.0-or-later
"""Servers, disks and clients for the scripts of test_gnbd_data.sh. Each takes the arguments FOLDER [TEST...]."""
import contextlib
import os
import pathlib
import socket
import struct
import subprocess
import sys
import time
from typing import Any, Callable, Iterator

import nbd

FOLDER = sys.argv[1]
PORT = 14567
MIB = 1 << 20
CONTROL = 0x474E4244


def run(*argv: str) -> str:
    return subprocess.run(argv, check=True, stdout=subprocess.PIPE, text=True, timeout=120).stdout.strip()


def refusal(*argv: str) -> str:
    """What a command prints that must exit with 1."""
    done = subprocess.run(argv, check=False, capture_output=True, text=True, timeout=120)
    assert done.returncode == 1, done
    return done.stdout + done.stderr


def until(condition: Callable[[], object], what: str) -> None:
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end, "in vain: " + what
        time.sleep(0.02)


def await_start() -> None:
    until(lambda: not subprocess.run(["./gnbd_export"], capture_output=True, check=False).returncode, "a start")


@contextlib.contextmanager
def server(*options: str) -> Iterator[subprocess.Popen]:
    with subprocess.Popen(["./gnbd_serv", "-n", "-f", *options], stderr=subprocess.DEVNULL) as process:
        try:
            await_start()
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def loop(path: str, *options: str) -> Iterator[str]:
    device = run("losetup", "-f", "--show", *options, path)
    try:
        yield device
    finally:
        run("losetup", "-d", device)


def image(name: str, size: int = 8 * MIB, byte: bytes = b"D") -> str:
    path = FOLDER + "/" + name
    with open(path, "wb") as f:
        f.write(byte * size)
        f.truncate(size)
    return path


def export(name: str, path: str, *options: str) -> None:
    run("./gnbd_export", "-e", name, "-d", path, *options)


def connect(name: str, user: str = "") -> nbd.NBD:
    h = nbd.NBD()
    h.set_uri_allow_local_file(True)
    uri = "127.0.0.1:%d/%s" % (PORT, name)
    h.connect_uri("nbds://%s@%s?tls-psk-file=%s/keys" % (user, uri, FOLDER) if user else "nbd://" + uri)
    return h


def connect_from(address: str, name: str) -> nbd.NBD:
    h = nbd.NBD()
    h.set_export_name(name)
    h.connect_socket(socket.create_connection(("127.0.0.1", PORT), 60, (address, 0)).detach())
    return h


def fails(call: Callable[..., object], *args: object) -> bool:
    try:
        call(*args)
    except nbd.Error:
        return True
    return False


def drain(h: nbd.NBD) -> None:
    while h.aio_in_flight():
        assert h.poll(60000), "a request has no reply"


def logged(text: str) -> bool:
    with open(os.environ["HAWSER_LOG_DIR"] + "/gnbd_serv.log", encoding="utf-8") as f:
        return text in f.read()


def await_log(text: str) -> None:
    until(lambda: logged(text), "a line in the log: " + text)


def fields(data: bytes) -> dict[int, Any]:
    """A protobuf message as {number: value}."""
    found: dict[int, Any] = {}
    at = 0

    def number() -> int:
        nonlocal at
        value = shift = 0
        while True:
            at += 1
            value |= (data[at - 1] & 127) << shift
            shift += 7
            if data[at - 1] < 128:
                return value
    while at < len(data):
        key, value = number(), number()
        if key & 7 == 2:
            found[key >> 3], at = data[at:at + value], at + value
        else:
            found[key >> 3] = value
    return found


def control(request: bytes) -> bytes:
    with socket.create_connection(("127.0.0.1", PORT), 60) as s, s.makefile("rb") as answer:
        answer.read(18)
        s.sendall(struct.pack(">I8sII", 3, b"IHAVEOPT", CONTROL, len(request)) + request)
        return answer.read(struct.unpack(">16xI", answer.read(20))[0])


def disk_facts(name: str) -> dict[int, Any]:
    """GnbdLogin of gnbd.proto."""
    return fields(fields(control(b"\x0a\x05login\x1a%c%s\x3a\x01i\x48\x01" % (len(name), name.encode())))[8])


def login(name: str) -> tuple[bytes, int]:
    """The disk's id and the cache epoch, as an import is told them."""
    got = disk_facts(name)
    return got[6], got.get(9, 0)


@contextlib.contextmanager
def import_that_has_logged_in() -> Iterator[Any]:
    """A connection that knows the cache epoch of the export x, still in the handshake. Yields its stream."""
    request = b"\x0a\x05login\x1a\x01x\x3a\x01i\x48\x01"
    with socket.create_connection(("127.0.0.1", PORT), 60) as s, s.makefile("rwb") as answer:
        answer.read(18)
        s.sendall(struct.pack(">I8sII", 3, b"IHAVEOPT", CONTROL, len(request)) + request)
        answer.read(struct.unpack(">16xI", answer.read(20))[0] + 20)
        yield answer


def first_flush_succeeds(stream: Any) -> bool:
    """Ends that handshake."""
    stream.write(struct.pack(">8sII1s", b"IHAVEOPT", 1, 1, b"x"))
    stream.write(struct.pack(">IHHQQI", 0x25609513, 0, 3, 1, 0, 0))  # FLUSH
    stream.flush()
    with contextlib.suppress(ConnectionResetError):
        return bytes(stream.read(10 + 16)[10:]) == struct.pack(">IIq", 0x67446698, 0, 1)
    return False


@contextlib.contextmanager
def import_that_has_flushed() -> Iterator[Any]:
    with import_that_has_logged_in() as stream:
        assert first_flush_succeeds(stream), "an import's flush has failed"
        yield stream


@contextlib.contextmanager
def disk_that_fills_up() -> Iterator[str]:
    """A device of 8 MiB with room for 1 MiB."""
    small = FOLDER + "/small"
    os.makedirs(small, exist_ok=True)
    run("mount", "-t", "tmpfs", "-o", "size=1M", "none", small)
    try:
        with loop(image("small/disk", byte=b"")) as device:
            yield device
    finally:
        run("umount", "-l", small)


def lose_a_write(h: nbd.NBD, device: str) -> None:
    """The kernel writes back by itself, and another program reads the disk."""
    h.pwrite(b"B" * 2 * MIB, 5 * MIB)
    with open(device, "rb", buffering=0) as f:
        with contextlib.suppress(OSError):
            os.fsync(f.fileno())
        os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        assert os.pread(f.fileno(), 2 * MIB, 5 * MIB) != b"B" * 2 * MIB


@contextlib.contextmanager
def disk_that_can_hang() -> Iterator[str]:
    """A device of 32 MiB with room for less than 16 MiB."""
    folder, path = FOLDER + "/frozen", image("fs", 16 * MIB, b"")
    os.makedirs(folder, exist_ok=True)
    run("mkfs.ext4", "-q", path)
    run("mount", "-o", "loop", path, folder)
    try:
        with loop(image("frozen/disk", 32 * MIB, b"")) as device:
            yield device
    finally:
        run("umount", "-l", folder)
        os.unlink(path)


@contextlib.contextmanager
def hanging() -> Iterator[None]:
    run("fsfreeze", "-f", FOLDER + "/frozen")
    try:
        yield
    finally:
        run("fsfreeze", "-u", FOLDER + "/frozen")


def await_write(device: str) -> None:
    in_flight = pathlib.Path("/sys/block", os.path.basename(device), "inflight")
    until(lambda: int(in_flight.read_bytes().split()[1]), "a write at the disk")


def records() -> list[bytes]:
    return [record.read_bytes() for record in pathlib.Path(FOLDER, "gnbd").glob("?" * 32)]


def flushers(process: subprocess.Popen) -> list[int]:
    found = []
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            text = (folder / "status").read_bytes()
            if b"\nPPid:\t%d\n" % process.pid in text and text.startswith(b"Name:\tgnbd_flush\n"):
                found.append(int(folder.name))
    return found


def flusher(process: subprocess.Popen) -> int:
    until(lambda: flushers(process), "gnbd_flush to start")
    return flushers(process)[0]


def keys() -> tuple[str, str]:
    with open(FOLDER + "/keys", "w", encoding="ascii") as f:
        f.write("alice:%064d\n" % 7)
    return "--psk-file", FOLDER + "/keys"


def run_tests(tests: dict[str, Any]) -> None:
    for test_name in sys.argv[2:] or [name for name in tests if name.startswith("test_")]:
        if test_name.startswith("test_device") and not os.access("/dev/loop-control", os.W_OK):
            print("skipped, since there are no loop devices:", test_name)
            continue
        if test_name.startswith(("test_device_that_hangs", "test_device_under")) and "REAL_ROOT" not in os.environ:
            print("skipped, since only root can mount ext4:", test_name)
            continue
        print(test_name, flush=True)
        tests[test_name]()
