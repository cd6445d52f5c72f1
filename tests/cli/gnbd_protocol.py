# SPDX-License-Identifier: GPL-2.0-or-later
"""Every message and every error of the NBD protocol, spoken by hand to a gnbd_serv on this machine.

    gnbd_protocol.py PORT FOLDER

The server exports `file` (cached), `direct` (uncached), `ro` (read-only) and `sparse`, each 8 MiB: FOLDER/NAME.
"""
import fcntl
import json
import os
import random
import socket
import struct
import subprocess
import sys

PORT = int(sys.argv[1])
FOLDER = sys.argv[2]
SIZE = 8 << 20
MIB = 1 << 20
OPT_MAGIC, REP_MAGIC = 0x49484156454F5054, 0x3E889045565A9
ACK, SERVER, INFO, META = 1, 2, 3, 4
UNSUP, POLICY, INVALID, UNKNOWN, TOO_BIG = (0x80000000 + n for n in (1, 2, 3, 6, 9))
EXPORT_NAME, ABORT, LIST, STARTTLS, INFO_OPT, GO, STRUCTURED, LIST_META, SET_META = 1, 2, 3, 5, 6, 7, 8, 9, 10
READ, WRITE, DISC, FLUSH, TRIM, CACHE, ZEROES, STATUS = range(8)
FUA, NO_HOLE, DF, REQ_ONE, FAST_ZERO = 1, 2, 4, 8, 16
EPERM, EIO, EINVAL, ENOSPC, EOVERFLOW = 1, 5, 22, 28, 75
CONTROL = 0x474E4244


class Client:
    """One connection."""

    def __init__(self, flags: int = 3) -> None:
        self.s = socket.create_connection(("127.0.0.1", PORT), 60)
        magic, opt, server = struct.unpack(">QQH", self.take(18))
        assert (magic, opt, server) == (0x4E42444D41474943, OPT_MAGIC, 3)
        self.s.sendall(struct.pack(">I", flags))
        self.structured = False
        self.cookie = 0

    def take(self, n: int) -> bytes:
        data = bytearray()
        while len(data) < n:
            part = self.s.recv(n - len(data))
            if not part:
                raise EOFError
            data += part
        return bytes(data)

    def closed(self) -> bool:
        """The server has ended the connection, without a word."""
        try:
            return self.s.recv(1) == b""
        except ConnectionError:
            return True

    # Handshake.

    def option(self, nr: int, data: bytes = b"") -> "list[tuple[int, bytes]]":
        """The replies, up to the last one."""
        self.s.sendall(struct.pack(">QII", OPT_MAGIC, nr, len(data)) + data)
        replies = []
        while True:
            magic, option, kind, length = struct.unpack(">QIII", self.take(20))
            assert magic == REP_MAGIC and option == nr
            replies.append((kind, self.take(length)))
            if kind == ACK or kind & 0x80000000:
                return replies

    def go(self, name: str, structured: bool = False, meta: bool = False, nr: int = GO) -> "tuple[int, int]":
        """Size and flags of the export."""
        if structured:
            assert self.option(STRUCTURED) == [(ACK, b"")]
            self.structured = True
        if meta:
            got = self.option(SET_META, meta_data(name, "base:allocation"))
            assert got == [(META, b"\0\0\0\1base:allocation"), (ACK, b"")], got
        replies = self.option(nr, name_data(name, 3))
        assert replies[-1] == (ACK, b""), replies
        infos = {struct.unpack(">H", d[:2])[0]: d[2:] for k, d in replies if k == INFO}
        least, _, most = struct.unpack(">III", infos[3])
        assert least in (1, 512, 4096) and most == 32 * MIB
        size, flags = struct.unpack(">QH", infos[0])
        return size, flags

    # Transmission.

    def ask(self, kind: int, offset: int = 0, length: int = 0, data: bytes = b"", flags: int = 0) -> int:
        self.cookie += 1
        self.s.sendall(struct.pack(">IHHQQI", 0x25609513, flags, kind, self.cookie, offset, length) + data)
        return self.cookie

    def answer(self, length: int = 0) -> "tuple[int, int, object]":
        """Cookie, error, and what came: bytes of a READ, or extents."""
        magic = self.take(4)
        if magic == b"\x67\x44\x66\x98":
            error, cookie = struct.unpack(">IQ", self.take(12))
            assert not (self.structured and length), "a READ is answered by chunks once they are agreed"
            return cookie, error, self.take(length) if length and not error else b""
        assert self.structured and magic == b"\x66\x8e\x33\xef"
        flags, kind, cookie, size = struct.unpack(">HHQI", self.take(16))
        assert flags == 1, "one chunk is enough for everything here"
        data = self.take(size)
        if kind == 0x8001:
            error, text = struct.unpack(">IH", data[:6])
            assert size == 6 + text
            return cookie, error, b""
        if kind == 1:
            return cookie, 0, data[8:]
        if kind == 2:
            return cookie, 0, bytes(struct.unpack(">QI", data)[1])
        if kind == 5:
            assert data[:4] == b"\0\0\0\1"
            return cookie, 0, [struct.unpack(">II", data[i:i + 8]) for i in range(4, size, 8)]
        assert kind == 0 and not size
        return cookie, 0, b""

    def do(self, kind: int, offset: int = 0, length: int = 0, data: bytes = b"",
           flags: int = 0) -> "tuple[int, object]":
        cookie = self.ask(kind, offset, length, data, flags)
        got = self.answer(length if kind == READ else 0)
        assert got[0] == cookie
        return got[1], got[2]

    def read(self, offset: int, length: int, flags: int = 0) -> object:
        error, data = self.do(READ, offset, length, flags=flags)
        assert not error, error
        return data


def name_data(name: str, *infos: int) -> bytes:
    return struct.pack(">I", len(name)) + name.encode() + struct.pack(">H%dH" % len(infos), len(infos), *infos)


def meta_data(name: str, *queries: str) -> bytes:
    data = struct.pack(">I", len(name)) + name.encode() + struct.pack(">I", len(queries))
    return data + b"".join(struct.pack(">I", len(q)) + q.encode() for q in queries)


def kinds(replies: "list[tuple[int, bytes]]") -> "list[int]":
    return [k for k, _ in replies]


def on_disk(name: str, offset: int, length: int) -> bytes:
    with open("%s/%s" % (FOLDER, name), "rb") as f:
        f.seek(offset)
        return f.read(length)


# Handshake.

def test_options() -> None:
    c = Client()
    names = [d[4:].decode() for k, d in c.option(LIST) if k == SERVER]
    assert sorted(names) == ["direct", "file", "ro", "sparse"], names
    assert kinds(c.option(LIST, b"x")) == [INVALID]
    assert kinds(c.option(77, b"data")) == [UNSUP]
    assert kinds(c.option(11)) == [UNSUP]
    assert kinds(c.option(STARTTLS)) == [POLICY]
    assert kinds(c.option(GO, name_data("nothing"))) == [UNKNOWN]
    assert kinds(c.option(GO, name_data("file")[:-1])) == [INVALID]
    assert kinds(c.option(GO, b"\xff" * 8)) == [INVALID]
    assert kinds(c.option(LIST, bytes(100000))) == [TOO_BIG]
    assert kinds(c.option(SET_META, meta_data("file", "base:allocation"))) == [INVALID]
    assert kinds(c.option(STRUCTURED, b"x")) == [INVALID]
    assert c.option(STRUCTURED) == [(ACK, b"")]
    c.structured = True
    assert kinds(c.option(LIST_META, meta_data("file"))) == [META, ACK]
    assert kinds(c.option(LIST_META, meta_data("file", "other:"))) == [ACK]
    assert kinds(c.option(SET_META, meta_data("nothing", "base:allocation"))) == [UNKNOWN]
    assert c.go("file", nr=INFO_OPT) == c.go("file", nr=GO)
    assert c.read(0, 512) == on_disk("file", 0, 512)


def test_ends_of_the_handshake() -> None:
    c = Client()
    assert c.option(ABORT) == [(ACK, b"")] and c.closed()
    assert Client(flags=8).closed()
    c = Client()
    c.s.sendall(b"no option, certainly")
    assert c.closed()
    c = Client()
    c.s.sendall(struct.pack(">QII", OPT_MAGIC, EXPORT_NAME, 7) + b"nothing")
    assert c.closed()
    c = Client()
    c.s.sendall(struct.pack(">QII", OPT_MAGIC, LIST, 1 << 30))
    assert c.closed()
    for flags, length in ((1, 134), (3, 10)):
        c = Client(flags)
        c.s.sendall(struct.pack(">QII", OPT_MAGIC, EXPORT_NAME, 4) + b"file")
        size, _ = struct.unpack(">QH", c.take(length)[:10])
        assert size == SIZE
        assert c.read(SIZE - 512, 512) == on_disk("file", SIZE - 512, 512)


# Transmission.

def test_errors(name: str, structured: bool) -> None:
    c = Client()
    _, flags = c.go(name, structured)
    assert flags & 0x1FF & ~0x10 == 0x16D | (0x80 if structured else 0), hex(flags)
    cases = [(READ, SIZE, 512, EINVAL), (READ, SIZE - 512, 1024, EINVAL), (READ, 1 << 63, 512, EINVAL),
             (READ, 0, 32 * MIB + 512, EOVERFLOW), (TRIM, SIZE, 512, EINVAL), (ZEROES, SIZE, 512, ENOSPC),
             (CACHE, SIZE, 512, EINVAL), (STATUS, 0, 512, EINVAL), (FLUSH, 0, 512, EINVAL), (8, 0, 0, EINVAL),
             (99, 0, 0, EINVAL)]
    for kind, offset, length, error in cases:
        assert c.do(kind, offset, length)[0] == error, (kind, offset, length)
    assert c.do(WRITE, SIZE - 512, 1024, bytes(1024))[0] == ENOSPC
    assert c.do(WRITE, SIZE, 2 * MIB, bytes(2 * MIB))[0] == ENOSPC     # its data is read off
    assert c.do(READ, 0, 512, flags=64)[0] == EINVAL
    assert c.do(WRITE, 0, 512, bytes(512), NO_HOLE)[0] == EINVAL
    assert c.do(READ, 0, 512, flags=DF)[0] == (0 if structured else EINVAL)
    if name == "direct":
        # Without O_DIRECT, as on tmpfs, a request needs no alignment.
        unaligned = 0 if subprocess.check_output(["stat", "-f", "-c", "%T", FOLDER]) == b"tmpfs\n" else EINVAL
        assert c.do(READ, 1, 512)[0] == unaligned
        assert c.do(WRITE, 0, 100, bytes(100))[0] == unaligned
    assert c.do(READ, 0, 512)[0] == 0


def test_commands(name: str, structured: bool) -> None:
    c = Client()
    c.go(name, structured)
    dice = random.Random(7)
    for length in (512, 4096, 65536, 65536 + 512, 128 << 10, MIB, 5 * MIB):
        for flags in (0, FUA):
            data = dice.randbytes(length)
            offset = dice.randrange(0, (SIZE - length) // 4096) * 4096
            assert c.do(WRITE, offset, length, data, flags) == (0, b"")
            assert c.read(offset, length) == data, (length, flags)
            assert on_disk(name, offset, length) == data
    assert c.do(FLUSH) == (0, b"")
    assert c.do(CACHE, 0, MIB) == (0, b"")
    for flags in (0, NO_HOLE, FUA, NO_HOLE | FUA, FAST_ZERO):
        assert c.do(WRITE, 0, MIB, b"\1" * MIB)[0] == 0
        error = c.do(ZEROES, 4096, 8192, flags=flags)[0]
        assert error == 0 or (flags & FAST_ZERO and error == 95), (flags, error)
        assert c.read(0, 16384) == b"\1" * 4096 + (b"\1" if error else b"\0") * 8192 + b"\1" * 4096
    assert c.do(TRIM, 0, 4096, flags=FUA)[0] == 0
    assert c.read(4096, 0) == b""
    assert c.do(WRITE, 0, 0) == (0, b"")


def test_many_at_once(name: str, structured: bool) -> None:
    """A hundred requests before the first answer is read; answers come in any order."""
    c = Client()
    c.go(name, structured)
    dice = random.Random(8)
    blocks = [dice.randbytes(8192) for _ in range(100)]
    wait = {c.ask(WRITE, i * 8192, 8192, b) for i, b in enumerate(blocks)}
    while wait:
        cookie, error, _ = c.answer()
        assert not error
        wait.remove(cookie)
    asked = {c.ask(READ, i * 8192, 8192): i for i in range(100)}
    while asked:
        cookie, error, data = c.answer(8192)
        assert not error and data == blocks[asked.pop(cookie)]


def test_reads_that_wait_for_memory_count_once() -> None:
    c = Client()
    c.go("direct")
    for _ in range(11):
        c.ask(READ, 0, SIZE)
    assert not any(c.answer(SIZE)[1] for _ in range(11))
    seen = json.loads(subprocess.check_output(["./gnbd_export", "--json"], timeout=60))["connections"]
    assert 11 * SIZE in [one["read_bytes"] for one in seen], seen


def test_read_only() -> None:
    c = Client()
    _, flags = c.go("ro")
    assert flags & 2
    assert c.do(WRITE, 0, 512, bytes(512))[0] == EPERM
    assert c.do(TRIM, 0, 512)[0] == EPERM
    assert c.do(ZEROES, 0, 512)[0] == EPERM
    assert c.do(READ, 0, 512)[0] == 0 and c.do(FLUSH)[0] == 0


def test_block_status() -> None:
    with open(FOLDER + "/sparse", "r+b") as f:
        f.truncate(0)
        f.truncate(SIZE)
        f.seek(MIB)
        f.write(b"x" * 65536)
    c = Client()
    c.go("sparse", structured=True, meta=True)
    extents = c.do(STATUS, 0, SIZE)[1]
    # tmpfs allocates the last page, which the server maps to notice a truncation.
    rest, page = SIZE - MIB - 65536, os.sysconf("SC_PAGESIZE")
    first = [(MIB, 3), (65536, 0)]
    assert extents in (first + [(rest, 3)], first + [(rest - page, 3), (page, 0)]), extents
    assert c.do(STATUS, 0, SIZE, flags=REQ_ONE)[1] == [(MIB, 3)]
    assert c.do(STATUS, MIB + 4096, 8192)[1] == [(8192, 0)]
    assert c.do(STATUS, 0, 0)[0] == EINVAL
    assert c.read(0, 256 << 10) == bytes(256 << 10)
    assert c.read(0, 256 << 10, DF) == bytes(256 << 10)


def test_two_connections() -> None:
    """CAN_MULTI_CONN: what one connection was answered for, the other sees, and its flush covers."""
    a, b = Client(), Client()
    a.go("file")
    b.go("file", structured=True)
    for n in range(20):
        data = bytes([n]) * 4096
        assert a.do(WRITE, n * 4096, 4096, data)[0] == 0
        assert b.read(n * 4096, 4096) == data
        assert b.do(FLUSH)[0] == 0


def test_ends() -> None:
    c = Client()
    c.go("file")
    c.s.sendall(bytes(28))
    assert c.closed()
    c = Client()
    c.go("file")
    c.ask(WRITE, 0, 32 * MIB + 1)
    assert c.closed()
    c = Client()
    c.go("direct")
    asked = {c.ask(READ, n * 4096, 4096) for n in range(50)}
    c.ask(DISC)
    while asked:                                            # what is in flight is finished first
        asked.remove(c.answer(4096)[0])
    assert c.closed()
    c = Client()                                            # one that goes in the middle of a write
    c.go("file")
    c.ask(WRITE, 0, MIB, b"y" * 1000)
    c.s.close()
    assert Client().go("file")[0] == SIZE


def test_import_hears_of_its_failed_request() -> None:
    """The kernel sends an unanswered request again after each reconnect: on a bad disk it would never end."""
    if not os.access("/dev/loop-control", os.W_OK):
        print("skipped, since there are no loop devices: test_import_hears_of_its_failed_request")
        return
    fd = os.memfd_create("disk", os.MFD_ALLOW_SEALING)
    os.ftruncate(fd, SIZE)
    device = subprocess.check_output(["losetup", "-f", "--show", "/proc/self/fd/%d" % fd], pass_fds=[fd], text=True,
                                     timeout=60).strip()
    try:
        subprocess.run(["./gnbd_export", "-q", "-e", "bad", "-d", device, "-c"], check=True, timeout=60)
        fcntl.fcntl(fd, fcntl.F_ADD_SEALS, fcntl.F_SEAL_WRITE)  # every write of the loop device fails
        for fua in (True, False):
            c = Client()
            c.option(CONTROL, b"\x0a\x05login\x1a\x03bad\x3a\x01i\x48\x01")
            c.go("bad")
            if fua:
                assert c.do(WRITE, 0, 4096, bytes(4096), FUA)[0] == EIO
            else:
                assert c.do(WRITE, 0, 4096, bytes(4096))[0] == 0
                assert c.do(FLUSH)[0] == EIO
            assert c.closed(), "the import has to log in again, to learn of the loss"
    finally:
        subprocess.run(["./gnbd_export", "-q", "-O", "-r", "bad"], check=False, timeout=60)
        subprocess.run(["losetup", "-d", device], check=True, timeout=60)
        os.close(fd)


def main() -> None:
    test_options()
    test_ends_of_the_handshake()
    for name in ("file", "direct"):
        for structured in (False, True):
            test_errors(name, structured)
            test_commands(name, structured)
            test_many_at_once(name, structured)
    test_reads_that_wait_for_memory_count_once()
    test_read_only()
    test_block_status()
    test_two_connections()
    test_ends()
    test_import_hears_of_its_failed_request()
    print("protocol: all well", os.getpid())


main()
