# SPDX-License-Identifier: GPL-2.0-or-later
"""S8 at the server, and who gets in. test_gnbd_data.sh runs this with the arguments FOLDER [TEST...]."""
import contextlib
import fcntl
import glob
import itertools
import json
import mmap
import os
import pathlib
import resource
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
from unittest import mock

import nbd

FOLDER = sys.argv[1]
PORT = 14567
MIB = 1 << 20
CONTROL = 0x474E4244


def run(*argv):
    return subprocess.run(argv, check=True, stdout=subprocess.PIPE, text=True, timeout=120).stdout.strip()


def until(condition, what):
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end, "in vain: " + what
        time.sleep(0.02)


def await_start():
    until(lambda: not subprocess.run(["./gnbd_export"], capture_output=True, check=False).returncode, "a start")


@contextlib.contextmanager
def server(*options):
    with subprocess.Popen(["./gnbd_serv", "-n", "-f", *options], stderr=subprocess.DEVNULL) as process:
        try:
            await_start()
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def loop(path, *options):
    device = run("losetup", "-f", "--show", *options, path)
    try:
        yield device
    finally:
        run("losetup", "-d", device)


def image(name, size=8 * MIB, byte=b"D"):
    path = FOLDER + "/" + name
    with open(path, "wb") as f:
        f.write(byte * size)
        f.truncate(size)
    return path


def export(name, path, *options):
    run("./gnbd_export", "-e", name, "-d", path, *options)


def connect(name, user=""):
    h = nbd.NBD()
    h.set_uri_allow_local_file(True)
    uri = "127.0.0.1:%d/%s" % (PORT, name)
    h.connect_uri("nbds://%s@%s?tls-psk-file=%s/keys" % (user, uri, FOLDER) if user else "nbd://" + uri)
    return h


def fails(call, *args):
    try:
        call(*args)
    except nbd.Error:
        return True
    return False


def drain(h):
    while h.aio_in_flight():
        assert h.poll(60000), "a request has no reply"


def logged(text):
    with open(os.environ["HAWSER_LOG_DIR"] + "/gnbd_serv.log", encoding="utf-8") as f:
        return text in f.read()


def await_log(text):
    until(lambda: logged(text), "a line in the log: " + text)


def fields(data):
    """A protobuf message as {number: value}."""
    found, at = {}, 0

    def number():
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
            value, at = data[at:at + value], at + value
        found[key >> 3] = value
    return found


def control(request):
    with socket.create_connection(("127.0.0.1", PORT), 60) as s, s.makefile("rb") as answer:
        answer.read(18)
        s.sendall(struct.pack(">I8sII", 3, b"IHAVEOPT", CONTROL, len(request)) + request)
        return answer.read(struct.unpack(">16xI", answer.read(20))[0])


def disk_facts(name):
    """GnbdLogin of gnbd.proto."""
    return fields(fields(control(b"\x0a\x05login\x1a%c%s\x3a\x01i\x48\x01" % (len(name), name.encode())))[8])


def login(name):
    """The disk's id and the cache epoch, as an import is told them."""
    got = disk_facts(name)
    return got[6], got.get(9, 0)


@contextlib.contextmanager
def import_that_has_flushed():
    """A connection to the export x that knows the cache epoch. Yields its stream."""
    request = b"\x0a\x05login\x1a\x01x\x3a\x01i\x48\x01"
    with socket.create_connection(("127.0.0.1", PORT), 60) as s, s.makefile("rwb") as answer:
        answer.read(18)
        s.sendall(struct.pack(">I8sII", 3, b"IHAVEOPT", CONTROL, len(request)) + request)
        answer.read(struct.unpack(">16xI", answer.read(20))[0] + 20)
        s.sendall(struct.pack(">8sII1s", b"IHAVEOPT", 1, 1, b"x"))
        s.sendall(struct.pack(">IHHQQI", 0x25609513, 0, 3, 1, 0, 0))  # FLUSH
        assert answer.read(10 + 16)[10:] == struct.pack(">IIq", 0x67446698, 0, 1), "an import's flush has failed"
        yield answer


# ---- data ----

def test_disk_that_shrinks_or_goes():
    with server():
        for n, options in enumerate((("-c",), ())):
            for m, spoil in enumerate((lambda path: os.truncate(path, MIB), os.unlink)):
                name = "gone%d%d" % (n, m)
                export(name, image(name), *options)
                h = connect(name)
                spoil(FOLDER + "/" + name)
                assert fails(h.pwrite, bytes(4096), 8 * MIB - 4096), "a write has made the file long again"
                assert fails(h.pread, 4096, 4 * MIB) and fails(h.pread, MIB, 4 * MIB) and fails(h.flush)
                assert fails(connect, name)


def test_identity_and_epoch():
    path = image("epoch")
    with server():
        export("x", path, "-c")
        first = login("x")
        assert first[1]
    with server() as process:
        export("x", path, "-c")
        assert login("x") == first, "the cache outlives a server that is killed"
        process.terminate()
        assert process.wait(60) == 0
    record, = [p for p in glob.glob(FOLDER + "/gnbd/*") if run("cat", p) == "%d closed" % first[1]]
    with server():
        export("x", path, "-c")
        assert login("x") == first
    with open(record, "w", encoding="ascii") as f:  # as another boot has left it
        f.write("%d %s\n" % (first[1], "0" * 32))
    with server():
        export("x", path, "-c")
        assert login("x")[0] == first[0] and login("x")[1] != first[1]
        run("./gnbd_export", "-r", "x")
        os.unlink(path)
        export("x", image("epoch"))
        assert login("x")[0] != first[0] and login("x")[1] == 0


def test_removal_is_announced_to_an_import():
    """This one never ends its connection, and is cut off when its time is over."""
    with server():
        export("x", image("moved"), "-c")
        with import_that_has_flushed() as answer, subprocess.Popen(["./gnbd_export", "-q", "-O", "-r", "x"]) as removal:
            assert answer.read(16) == struct.pack(">IIq", 0x67446698, 108, -1)
            assert not answer.read(1) and removal.wait(60) == 0


def test_waits_for_writes_of_an_earlier_server():
    with open(FOLDER + "/gnbd_serv.writes", "a", encoding="ascii") as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        with server():
            export("x", image("drain"))
            assert fails(connect, "x")
            fcntl.flock(held, fcntl.LOCK_UN)
            until(lambda: not fails(connect, "x"), "a client to be let in")


def test_resource_does_not_stop_while_an_earlier_server_can_write():
    os.mkdir(FOLDER + "/bin")
    os.symlink("/bin/true", FOLDER + "/bin/sleep")
    env = dict(os.environ, PATH=FOLDER + "/bin:" + os.environ["PATH"], GNBD_EXPORT="./gnbd_export",
               OCF_RESKEY_name="x", OCF_RESKEY_device="/dev/x")
    agent = pathlib.Path(__file__).parents[2] / "agents/resource/gnbd_export.in"

    def stop():
        return subprocess.run(["sh", agent, "stop"], env=env, capture_output=True, check=False, timeout=120).returncode

    with open(FOLDER + "/gnbd_serv.writes", "a", encoding="ascii") as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        assert stop() == 1
        with server():
            assert stop() == 1
            fcntl.flock(held, fcntl.LOCK_UN)
            until(lambda: stop() == 0, "a stop with a server")
            tool = pathlib.Path(FOLDER, "bin/unreliable")
            env["GNBD_EXPORT"] = str(tool)
            for n in range(1, 5):  # the n-th listing fails
                tool.write_text(f'#!/bin/sh\necho >>"$0.{n}"\n[ $# = 0 ] && [ $(wc -l <"$0.{n}") = {n} ] && exit 1\n'
                                'exec ./gnbd_export "$@"\n', encoding="ascii")
                tool.chmod(0o755)
                export("x", image("resource"))
                assert stop() == 0 and fails(connect, "x"), n
    until(lambda: stop() == 0, "a stop without a server")


def test_killed_server_that_still_holds_its_lock():
    def refusal():
        done = subprocess.run(["./gnbd_serv", "-n", "-f"], capture_output=True, text=True, check=False, timeout=60)
        assert done.returncode == 4, done
        return done.stderr

    with server() as process, open(FOLDER + "/gnbd_serv.pid", encoding="ascii") as held:
        assert "end that one first" in refusal()
        process.kill()
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        fcntl.flock(held, fcntl.LOCK_EX)  # as a thread does that waits for a flush
        assert "look for a disk that hangs" in refusal()
        threading.Timer(1, fcntl.flock, (held, fcntl.LOCK_UN)).start()
        with server() as successor:
            assert successor.poll() is None


def test_start_with_closed_standard_descriptors():
    try:
        run("sh", "-c", "./gnbd_serv -n <&- >&- 2>&-")
        assert subprocess.run(["flock", "-n", FOLDER + "/gnbd_serv.pid", "true"], check=False).returncode == 1
    finally:
        await_start()
        run("./gnbd_serv", "-K")
        run("flock", FOLDER + "/gnbd_serv.pid", "true")


@contextlib.contextmanager
def disk_that_fills_up():
    """A device of 8 MiB with room for 1 MiB."""
    small = FOLDER + "/small"
    os.makedirs(small, exist_ok=True)
    run("mount", "-t", "tmpfs", "-o", "size=1M", "none", small)
    try:
        with loop(image("small/disk", byte=b"")) as device:
            yield device
    finally:
        run("umount", "-l", small)


def lose_a_write(h, device):
    """The kernel writes back by itself, and another program reads the disk."""
    h.pwrite(b"B" * 2 * MIB, 5 * MIB)
    with open(device, "rb", buffering=0) as f:
        with contextlib.suppress(OSError):
            os.fsync(f.fileno())
        os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        assert os.pread(f.fileno(), 2 * MIB, 5 * MIB) != b"B" * 2 * MIB


def test_device_write_back_error_reaches_all():
    with disk_that_fills_up() as device, server():
        export("x", device, "-c")
        before = login("x")
        writer, other = connect("x"), connect("x")
        writer.pwrite(b"A" * 4 * MIB, 0)
        assert fails(other.flush) and fails(writer.flush) and fails(writer.flush)
        assert fails(writer.pread, 512, 3 * MIB)
        assert login("x")[1] != before[1]
        connect("x").flush()
        writer = connect("x")
        lose_a_write(writer, device)
        assert fails(writer.pread, 512, 7 * MIB - 512), "a read returns old data"


def test_device_write_back_error_changes_the_epoch_once():
    with disk_that_fills_up() as device, server():
        export("x", device, "-c")
        before = login("x")
        lose_a_write(connect("x"), device)
        after = login("x")
        assert after != before
        with import_that_has_flushed():
            again = connect("x")
            assert fails(again.flush) and fails(again.flush), "a client that knows no epoch never hears of the loss"
            connect("x").flush()
        assert login("x") == after


def test_device_write_back_error_fails_the_removal_unless_a_client_has_heard():
    for heard in (False, True):
        with disk_that_fills_up() as device, server():
            export("x", device, "-c")
            lose_a_write(connect("x"), device)
            with import_that_has_flushed() if heard else contextlib.nullcontext():
                login("x")
            done = subprocess.run(["./gnbd_export", "-O", "-r", "x"], capture_output=True, check=False, timeout=60)
            assert (done.returncode == 0) == heard == (b"writes are lost" not in done.stderr), done


def test_device_write_back_error_fails_a_large_read_with_tls():
    with disk_that_fills_up() as device, server(*keys()):
        export("x", device, "-c")
        h = connect("x", "alice")
        lose_a_write(h, device)
        assert fails(h.pread, 2 * MIB, 5 * MIB), "a read returns old data"


def test_device_that_fails_only_one_flush():
    """The lower loop device is the cache of the upper one. It takes each write, and loses it at the next flush."""
    for engine, options in itertools.product(((), ("--no-io-uring",)), ((), ("-c",))):
        with disk_that_fills_up() as cache, loop(cache) as device, server(*engine):
            image("small/filler", MIB)
            name = "once" + "".join(engine + options)
            export(name, device, *options)
            writer, other = connect(name), connect(name)
            writer.pwrite(b"A" * 4096, 0)
            assert fails(other.pwrite, b"B" * 4096, MIB, nbd.CMD_FLAG_FUA)
            assert fails(writer.flush), "another client's FUA write has consumed the error"
            await_log(name + ": a flush or a write-back has failed")
            for _ in range(30):
                writes = [(h, h.aio_pwrite(nbd.Buffer.from_bytearray(bytearray(4096)), (n * 8 + k) * 65536,
                                           flags=nbd.CMD_FLAG_FUA))
                          for n, h in enumerate([connect(name) for _ in range(4)]) for k in range(8)]
                for h, cookie in writes:
                    drain(h)
                    assert fails(h.aio_command_completed, cookie), "a lost write was acknowledged"


def test_device_whose_cache_is_turned_on_later():
    with disk_that_fills_up() as cache, loop(cache) as device, server():
        image("small/filler", MIB)
        mode = pathlib.Path("/sys/block", os.path.basename(device), "queue/write_cache")
        try:
            mode.write_text("write through", encoding="ascii")
            export("x", device)
        finally:
            mode.write_text("write back", encoding="ascii")
        writer = connect("x")
        writer.pwrite(b"A" * 4096, 0)
        assert fails(connect("x").pwrite, b"B" * 4096, MIB, nbd.CMD_FLAG_FUA) and fails(writer.flush)


def test_device_loss_without_a_client_is_logged_and_not_read_back():
    with disk_that_fills_up() as device, server():
        export("unwatched", device, "-c")
        connect("unwatched").pwrite(b"B" * 4 * MIB, 0)
        with open(device, "rb", buffering=0) as f, contextlib.suppress(OSError):
            os.fsync(f.fileno())
        on_disk = pathlib.Path(FOLDER, "small/disk").read_bytes()
        assert connect("unwatched").pread(8 * MIB, 0) == on_disk, "a new client reads what the disk does not have"
        await_log("unwatched: a flush or a write-back has failed")


def test_device_lost_pages_are_not_read_from_a_new_export():
    for killed, options in itertools.product((False, True), ((), ("-o",))):
        # The last close of a device would drop its pages.
        with disk_that_fills_up() as device, open(device, "rb"):
            with server():
                export("x", device, "-c")
                h = connect("x")
                h.pwrite(b"B" * 4 * MIB, 0)
                assert fails(h.flush)
                after_loss = login("x")
                if not killed:
                    run("./gnbd_export", "-O", "-r", "x")
            with server():
                export("x", device, "-c", *options)
                assert options or login("x") == after_loss
                assert connect("x").pread(8 * MIB, 0) == pathlib.Path(FOLDER, "small/disk").read_bytes()


def test_device_lost_pages_that_were_in_use_are_dropped_later():
    with disk_that_fills_up() as device, open(device, "rb") as f, server():
        export("x", device, "-c")
        h = connect("x")
        h.pwrite(b"B" * 4 * MIB, 0)
        with mmap.mmap(f.fileno(), 4 * MIB, mmap.MAP_SHARED | mmap.MAP_POPULATE, mmap.PROT_READ):
            assert fails(h.flush)
            run("./gnbd_export", "-O", "-r", "x")
            export("x", device, "-c")
            connect("x").pread(1, 0)
        assert connect("x").pread(8 * MIB, 0) == pathlib.Path(FOLDER, "small/disk").read_bytes()


def test_device_loss_fails_a_flush_at_the_next_server():
    with disk_that_fills_up() as device:
        with server():
            export("x", device, "-c")
            lose_a_write(connect("x"), device)
            login("x")
        with server():
            export("x", device, "-c")
            assert fails(connect("x").flush)


def test_device_loss_that_a_killed_server_has_not_seen():
    """Another program's fsync has consumed the error, so no file that is opened later gets it."""
    for uncached_first in (False, True):
        with disk_that_fills_up() as device:
            name = "unseen%d" % uncached_first
            with server():
                export(name, device, "-c")
                before, h = login(name), connect(name)
                lose_a_write(h, device)
            with server():
                if uncached_first:
                    export(name, device)
                    connect(name).flush()
                    run("./gnbd_export", "-O", "-r", name)
                export(name, device, "-c")
                assert login(name) != before and fails(connect(name).flush)
                await_log(name + ": the disk's last cached export was not closed, and its cache could not be written")


def test_device_is_flushed_when_its_server_dies():
    """systemd sends that signal to what is left of a unit. The last close of a device would flush it too."""
    path = image("orphan")
    with loop(path) as device, open(device, "rb"):
        with server() as process:
            export("x", device, "-c")
            before = login("x")
            connect("x").pwrite(b"B" * MIB, 0)
            os.kill(flusher(process), signal.SIGTERM)
        with server():
            export("x", device, "-c")
            assert login("x") == before and pathlib.Path(path).read_bytes()[:MIB] == b"B" * MIB


def test_device_epoch_outlives_its_server_only_with_a_flusher():
    for replaced in (False, True):
        with loop(image("flusher")) as device:
            with server() as process:
                export("x", device, "-c")
                before = login("x")
                os.kill(flusher(process), signal.SIGKILL)
                until(lambda process=process: not flushers(process), "the process to be reaped")
                if replaced:
                    connect("x").flush()
            with server():
                export("x", device, "-c")
                assert (login("x") == before) == replaced


def test_device_is_flushed_without_the_program_gnbd_flush():
    path = image("alone")
    with loop(path) as device, mock.patch.dict(os.environ, HAWSER_LIBEXEC_DIR=FOLDER), server():
        export("x", device, "-c")
        connect("x").pwrite(b"B", 0, nbd.CMD_FLAG_FUA)
        assert pathlib.Path(path).read_bytes()[:2] == b"BD"
        await_log("gnbd_flush cannot be started (No such file")


def test_epoch_outlives_a_removal_that_cannot_be_recorded():
    path, state = image("unrecorded"), FOLDER + "/gnbd"
    with server():
        export("x", path, "-c")
        before = login("x")
        run("mount", "-t", "tmpfs", "-o", "ro", "none", state)
        try:
            run("./gnbd_export", "-r", "x")
        finally:
            run("umount", state)
        export("x", path, "-c")
        assert login("x") == before


def test_close_when_no_thread_can_start():
    """A thread's default stack is larger than the address space that the server has left."""
    with contextlib.ExitStack() as stack:
        usual = resource.getrlimit(resource.RLIMIT_STACK)
        stack.callback(resource.setrlimit, resource.RLIMIT_STACK, usual)
        resource.setrlimit(resource.RLIMIT_STACK, (256 * MIB, usual[1]))
        process = stack.enter_context(server())
        for name, options in (("removed", ("-c",)), ("kept", ("-c",)), ("direct", ())):
            export(name, image(name), *options)
        closed = b"%d closed\n" % login("kept")[1]
        used = int(pathlib.Path("/proc/%d/statm" % process.pid).read_bytes().split()[0]) * mmap.PAGESIZE
        resource.prlimit(process.pid, resource.RLIMIT_AS, (used + 128 * MIB,) * 2)
        run("./gnbd_export", "-r", "direct")
        done = subprocess.run(["./gnbd_export", "-r", "removed"], capture_output=True, check=False, timeout=60)
        assert "removed" in run("./gnbd_export")
        process.terminate()
        process.wait(60)
        result = done.returncode != 0, b"no thread" in done.stderr, closed in records()
        assert all(result), result


def test_device_loss_at_a_stop_is_logged():
    with disk_that_fills_up() as device, server() as process:
        export("stopped", device, "-c")
        connect("stopped").pwrite(b"B" * 4 * MIB, 0)
        process.terminate()
        assert process.wait(60) == 8
        assert logged("stopped: its cache could not be written")


@contextlib.contextmanager
def disk_that_can_hang():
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
def hanging():
    run("fsfreeze", "-f", FOLDER + "/frozen")
    try:
        yield
    finally:
        run("fsfreeze", "-u", FOLDER + "/frozen")


def await_write(device):
    in_flight = pathlib.Path("/sys/block", os.path.basename(device), "inflight")
    until(lambda: int(in_flight.read_bytes().split()[1]), "a write at the disk")


def records():
    return [record.read_bytes() for record in pathlib.Path(FOLDER, "gnbd").glob("?" * 32)]


def test_device_that_hangs_keeps_no_other_export_open():
    for cached in (False, True):
        with disk_that_can_hang() as device, server() as process:
            export("healthy", image("healthy%d" % cached), "-c")
            export("hung", device, *["-c"] * cached)
            closed = b"%d closed\n" % login("healthy")[1]
            with hanging():
                h = connect("hung")
                h.aio_pwrite(nbd.Buffer.from_bytearray(bytearray(4096)), 0)
                if cached:
                    drain(h)
                else:
                    await_write(device)
                process.terminate()
                await_log("hung: its cache is still being written" if cached else "hung: not closed")
                assert cached or closed in records()
                until(lambda closed=closed: closed in records(), "the healthy export to be closed")
            assert process.wait(60) == (0 if cached else 8)


def flushers(process):
    found = []
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            text = (folder / "status").read_bytes()
            if b"\nPPid:\t%d\n" % process.pid in text and text.startswith(b"Name:\tgnbd_flush\n"):
                found.append(int(folder.name))
    return found


def flusher(process):
    until(lambda: flushers(process), "gnbd_flush to start")
    return flushers(process)[0]


def test_device_that_hangs_while_its_flusher_is_killed():
    """The killed process may have consumed an error."""
    with disk_that_can_hang() as device, server() as process:
        export("x", device, "-c")
        h = connect("x")
        h.pwrite(b"B" * MIB, 0)
        with hanging():
            cookie = h.aio_flush()
            await_write(device)
            os.kill(flusher(process), signal.SIGKILL)
        drain(h)
        assert fails(h.aio_command_completed, cookie)


def test_device_that_hangs_after_a_kill_holds_up_only_its_own_export():
    with disk_that_can_hang() as device, contextlib.ExitStack() as stack:
        first = stack.enter_context(server())
        export("late", device, "-c")
        before = login("late")
        with hanging():
            connect("late").pwrite(b"B" * MIB, 0)
            first.kill()
            first.wait(60)
            stack.enter_context(server())
            late = stack.enter_context(subprocess.Popen(["./gnbd_export", "-q", "-e", "late", "-d", device, "-c"]))
            await_log("late: waits until the cache")
            export("healthy", image("healthy"), "-c")
            connect("healthy").flush()
            assert late.poll() is None and fails(connect, "late") and "late (invalid)" in run("./gnbd_export")
        assert late.wait(60) == 0 and login("late") == before


def test_device_that_hangs_in_the_flush_of_a_killed_server():
    for name, size in (("flushed", MIB), ("full", 24 * MIB), ("unknown", MIB)):
        with disk_that_can_hang() as device:
            with server() as process:
                export(name, device, "-c")
                before, h = login(name), connect(name)
                h.pwrite(b"B" * size, 0)
                with hanging():
                    h.aio_flush()
                    await_write(device)
                    for pid in flushers(process) if name == "unknown" else ():
                        os.kill(pid, signal.SIGKILL)
                    process.kill()
            with server():
                export(name, device, "-c")
                assert (login(name) != before) == fails(connect(name).flush) == (name != "flushed"), name
                if name == "unknown":
                    await_log("unknown: the disk's last cached export was not closed, and its gnbd_flush was killed")


def test_device_under_overlayfs_has_each_acknowledged_write():
    top, data = FOLDER + "/frozen/", os.urandom(512)
    with disk_that_can_hang(), contextlib.ExitStack() as stack:
        for name in ("lower", "upper", "work", "merged"):
            os.mkdir(top + name)
        run("mount", "-t", "overlay", "-o", f"lowerdir={top}lower,upperdir={top}upper,workdir={top}work", "none",
            top + "merged")
        stack.callback(run, "umount", "-l", top + "merged")
        with server():
            export("x", image("frozen/merged/file", MIB), "-c")
            connect("x").pwrite(data, 0)
            assert data in pathlib.Path(FOLDER, "fs").read_bytes()


def test_device_that_shrank_ends_the_epoch_of_a_killed_server():
    for noticed in (True, False):
        path = image("shrunk")
        with loop(path) as device:
            def resize(size, path=path, device=device):
                os.truncate(path, size)
                run("losetup", "-c", device)
            with server() as process:
                export("x", device, "-c")
                before, h, pid = login("x"), connect("x"), flusher(process)
                resize(MIB)
                if noticed:
                    assert fails(h.pread, 512, 0)
                    resize(8 * MIB)
            until(lambda pid=pid: not os.path.exists("/proc/%d/exe" % pid), "gnbd_flush to end")
            resize(8 * MIB)
            with server():
                export("x", device, "-c")
                assert login("x") != before


def test_disk_that_shrank_fails_a_stop_with_unflushed_writes():
    for flushed in (False, True):
        with server() as process:
            export("x", image("cut"), "-c")
            h = connect("x")
            h.pwrite(b"B", 6 * MIB)
            if flushed:
                h.flush()
            os.truncate(FOLDER + "/cut", MIB)
            process.terminate()
            assert process.wait(60) == (0 if flushed else 8)
        with server():
            export("x", image("cut"), "-c")
            assert fails(connect("x").flush) != flushed


def test_removal_of_a_deleted_file_succeeds():
    with server():
        export("x", image("deleted"), "-c")
        connect("x").pwrite(b"B", 0)
        os.unlink(FOLDER + "/deleted")
        run("./gnbd_export", "-O", "-r", "x")


def test_device_loss_of_an_import_fails_the_removal_and_no_later_client():
    def error_of(link, kind, data=b""):
        link.write(struct.pack(">IHHQQI", 0x25609513, 0, kind, 2, 0, len(data)) + data)
        link.flush()
        return struct.unpack(">4xI8x", link.read(16))[0]

    with disk_that_fills_up() as device, server():
        export("x", device, "-c")
        with import_that_has_flushed() as link:
            assert not error_of(link, 1, b"B" * 4 * MIB)
            with subprocess.Popen(["./gnbd_export", "-O", "-r", "x"], stderr=subprocess.DEVNULL) as removal:
                link.read(16)
                assert error_of(link, 3) and removal.wait(60) == 1
        export("x", device, "-c")
        connect("x").flush()


def test_device_that_hangs_in_a_flush_at_a_stop():
    """The client is cut off before it hears the result."""
    for name, size in (("failing", 24 * MIB), ("slow", MIB)):
        with disk_that_can_hang() as device:
            with server() as process:
                export(name, device, "-c")
                h = connect(name)
                h.pwrite(b"B" * size, 0)
                with hanging():
                    h.aio_flush()
                    await_write(device)
                    process.terminate()
                    with contextlib.suppress(nbd.Error):
                        drain(h)
                    if name == "slow":
                        await_log("slow: a request still waits")
                assert process.wait(60) == (8 if name == "failing" else 0)
            with server():
                export(name, device, "-c")
                assert fails(connect(name).flush) == (name == "failing") == logged(name + ": a flush failed during")


def test_device_loss_outlives_a_server_without_a_status_file():
    for end in (signal.SIGKILL, signal.SIGTERM):
        with disk_that_fills_up() as device, open(device, "rb"):
            with server() as process:
                others = set(glob.glob(FOLDER + "/gnbd_serv.cache-*"))
                export("x", device, "-c")
                status, = set(glob.glob(FOLDER + "/gnbd_serv.cache-*")) - others
                run("./gnbd_export", "-r", "x")
                os.mkdir(status)
                export("x", device, "-c")
                h = connect("x")
                h.pwrite(b"B" * 4 * MIB, 0)
                assert end == signal.SIGTERM or fails(h.flush)
                process.send_signal(end)
                process.wait(60)
            os.rmdir(status)
            with server():
                export("x", device, "-c")
                assert connect("x").pread(8 * MIB, 0) == pathlib.Path(FOLDER, "small/disk").read_bytes()
                assert fails(connect("x").flush)


def test_device_write_back_error_fails_block_status():
    with disk_that_fills_up() as device, server():
        export("x", device, "-c")
        h = nbd.NBD()
        h.add_meta_context("base:allocation")
        h.connect_uri("nbd://127.0.0.1:%d/x" % PORT)
        h.block_status(MIB, 0, lambda *_: 0)
        lose_a_write(h, device)
        assert fails(h.block_status, MIB, 0, lambda *_: 0)


def test_device_under_a_file_tells_it_from_its_snapshot():
    folder, seen = FOLDER + "/volume", []
    os.mkdir(folder)
    image("volume/file", MIB)
    run("mkfs.ext4", "-q", "-d", folder, image("original", byte=b""))
    run("cp", FOLDER + "/original", FOLDER + "/snapshot")
    for name in ("original", "snapshot", "original"):
        with contextlib.ExitStack() as stack, server():
            run("mount", "-o", "loop", FOLDER + "/" + name, folder)
            stack.callback(run, "umount", "-l", folder)
            export("x", folder + "/file", "-c")
            facts = disk_facts("x")
            run("./gnbd_export", "-r", "x")
            export("x", stack.enter_context(loop(folder + "/file")))
            seen.append((facts[9], facts.get(10), disk_facts("x").get(10)))  # the epoch, and both volumes
    assert all(original == again != snapshot for original, snapshot, again in zip(*seen)), seen


def test_queued_reads_with_tls_get_their_own_data():
    data, path = os.urandom(8 * MIB), image("queue")
    with open(path, "wb") as f:
        f.write(data)
    with server(*keys()):
        export("x", path, "-c")
        h = connect("x", "alice")
        reads = [(n * 20011, nbd.Buffer((4096, 4096, 1, 32768, 4096, 65536, 70000)[n % 7])) for n in range(400)]
        cookies = [h.aio_pread(buffer, at) for at, buffer in reads]
        drain(h)
        for cookie, (at, buffer) in zip(cookies, reads):
            assert h.aio_command_completed(cookie)
            assert buffer.to_bytearray() == data[at:at + buffer.size()]


def flushes(device):
    with open("/sys/block/%s/stat" % os.path.basename(device), encoding="ascii") as f:
        return int(f.read().split()[15])


def test_device_is_flushed_for_fua_writes_at_any_depth():
    for engine in ((), ("--no-io-uring",)):
        with loop(image("fua")) as device, server(*keys(), *engine):
            export("x", device)
            h = connect("x", "alice")
            for depth in ([1] * 30 + [2, 32, 300]) * 2:
                blocks, before = [os.urandom(4096) for _ in range(depth)], flushes(device)
                cookies = [h.aio_pwrite(nbd.Buffer.from_bytearray(bytearray(block)), n * 4096, flags=nbd.CMD_FLAG_FUA)
                           for n, block in enumerate(blocks)]
                drain(h)
                assert all(h.aio_command_completed(cookie) for cookie in cookies)
                assert flushes(device) > before, "acknowledged writes are still in the disk's cache"
                assert h.pread(depth * 4096, 0) == b"".join(blocks)


def test_device_zeroes_and_trim():
    for sector in ("512", "4096"):
        path = image("blocks")
        with loop(path, "-b", sector) as device, server():
            export("x", device, "-c")
            h = connect("x")
            for at, length in ((0, 65536), (1, 1), (512, 4096), (4000, 70000), (8192, 100)):
                for flags in (0, nbd.CMD_FLAG_NO_HOLE, nbd.CMD_FLAG_FUA, nbd.CMD_FLAG_FAST_ZERO):
                    h.pwrite(b"A" * MIB, 0)
                    refused = fails(h.zero, length, at, flags)
                    assert not refused or flags == nbd.CMD_FLAG_FAST_ZERO
                    assert h.pread(MIB, 0) == (b"A" * at + bytes(0 if refused else length)).ljust(MIB, b"A")
            h.pwrite(b"A" * 8 * MIB, 0)
            h.flush()
            h.trim(8 * MIB - 200, 100, nbd.CMD_FLAG_FUA)
            assert h.pread(100, 0) == h.pread(100, 8 * MIB - 100) == b"A" * 100
            assert os.stat(path).st_blocks * 512 < MIB, "nothing was freed"


# ---- limits ----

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


# ---- who gets in ----

def keys():
    with open(FOLDER + "/keys", "w", encoding="ascii") as f:
        f.write("alice:%064d\n" % 7)
    return "--psk-file", FOLDER + "/keys"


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


for test_name in sys.argv[2:] or [name for name in list(globals()) if name.startswith("test_")]:
    if test_name.startswith("test_device") and not os.access("/dev/loop-control", os.W_OK):
        print("skipped, since there are no loop devices:", test_name)
        continue
    if test_name.startswith(("test_device_that_hangs", "test_device_under")) and "REAL_ROOT" not in os.environ:
        print("skipped, since only root can mount ext4:", test_name)
        continue
    print(test_name, flush=True)
    globals()[test_name]()
