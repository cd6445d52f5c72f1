# SPDX-License-Identifier: GPL-2.0-or-later
"""S8 at a running server: its requests, and disks that lose writes."""
import contextlib
import itertools
import json
import mmap
import os
import pathlib
import signal
import struct
import subprocess
import time

import nbd

from gnbd_server import (FOLDER, MIB, PORT, await_log, connect, connect_from, disk_that_can_hang, disk_that_fills_up,
                         drain, export, fails, image, import_that_has_flushed, keys, login, loop, lose_a_write,
                         refusal, run, run_tests, server, until)


def test_resize_keeps_the_disk_and_its_epoch():
    with server():
        path = image("grows")
        export("x", path, "-c")
        before, client = login("x"), connect("x")
        client.pwrite(b"A" * 512, 0)
        assert "no larger" in refusal("./gnbd_export", "--resize", "x")
        assert "no such export" in refusal("./gnbd_export", "--resize", "y")
        os.truncate(path, 16 * MIB)
        run("./gnbd_export", "--resize", "x")
        assert login("x") == before
        assert connect("x").get_size() == 16 * MIB and connect("x").pread(512, 0) == b"A" * 512


def test_device_error_is_logged_and_listed():
    with disk_that_fills_up() as device, server():
        export("x", device)
        assert "io_error" not in run("./gnbd_export", "--json")
        assert fails(connect("x").pwrite, b"A" * 4 * MIB, 0)
        await_log("its disk has failed a request")
        assert "error : " + json.loads(run("./gnbd_export", "--json"))["exports"][0]["io_error"] in run("./gnbd_export")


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


def test_device_loss_reaches_each_writer_that_reconnects():
    for options, killed in ((("-c",), False), (("-c",), True), ((), False)):
        with disk_that_fills_up() as cache, loop(cache) as device, contextlib.ExitStack() as stack:
            first = stack.enter_context(server())
            export("x", device, *options)
            flushed, stayed = connect_from("127.0.0.2", "x"), connect_from("127.0.0.3", "x")
            flushed.pwrite(b"A" * 4096, 0)
            flushed.flush()
            connect_from("127.0.0.4", "x").zero(4096, 7 * MIB)
            connect_from("127.0.0.5", "x").pwrite(b"B" * 2 * MIB, MIB)
            stayed.pwrite(b"C" * 2 * MIB, 4 * MIB)
            assert fails(connect("x").flush) and fails(stayed.flush)
            if killed:
                first.kill()
                first.wait(60)
                stack.enter_context(server())
                export("x", device, *options)
            os.truncate(FOLDER + "/small/disk", 0)  # makes room
            told = [n for n in (2, 3, 4, 5) * 2 if fails(connect_from("127.0.0.%d" % n, "x").flush)]
            assert told == [4, 5], (options, killed, told)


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
        new = connect_from("127.0.0.2", "unwatched")
        assert new.pread(8 * MIB, 0) == on_disk, "a new client reads what the disk does not have"
        assert fails(new.flush) and not fails(new.flush), "a client that has lost nothing stays failed"
        assert fails(connect("unwatched").pread, 512, 3 * MIB), "the writer reads old data without a warning"
        again = connect("unwatched")
        assert again.pread(8 * MIB, 0) == on_disk and fails(again.flush)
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


def test_device_write_back_error_fails_block_status():
    with disk_that_fills_up() as device, server():
        export("x", device, "-c")
        h = nbd.NBD()
        h.add_meta_context("base:allocation")
        h.connect_uri("nbd://127.0.0.1:%d/x" % PORT)
        h.block_status(MIB, 0, lambda *_: 0)
        lose_a_write(h, device)
        assert fails(h.block_status, MIB, 0, lambda *_: 0)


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


def await_no_connection():
    until(lambda: not json.loads(run("./gnbd_export", "--json"))["connections"], "the connections to end")


@contextlib.contextmanager
def standing_still(process):
    process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, process.pid, os.WSTOPPED)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


def send_write(link):
    link.write(struct.pack(">IHHQQI", 0x25609513, 0, 1, 2, 0, 4096) + b"O" * 4096)
    link.flush()


def test_unread_write_of_an_ended_import_is_dropped():
    for engine, options in itertools.product(((), ("--no-io-uring",)), ((), ("-c",))):
        with server(*engine) as process:
            export("x", image("ended"), *options)
            with contextlib.ExitStack() as client:
                link = client.enter_context(import_that_has_flushed())
                with standing_still(process):
                    send_write(link)
                    client.close()
            await_no_connection()
            assert connect("x").pread(4096, 0) == b"D" * 4096, "a write has landed after its client failed it"


def test_stall_drops_the_write_of_an_import_whose_reset_is_lost():
    with server() as process:
        export("x", image("stalled"))
        other = connect("x")
        with import_that_has_flushed() as link:
            with standing_still(process):
                send_write(link)
                time.sleep(2)  # SERV_CONTACT_MS
            other.pwrite(b"N" * 4096, 4096)
            with contextlib.suppress(ConnectionResetError):
                assert not link.read(16), "the write was carried out"
        assert other.pread(8192, 0) == b"D" * 4096 + b"N" * 4096
        await_log("x: gnbd_serv has stood still")


def test_silent_import_is_disconnected_before_other_clients():
    with server():
        export("x", image("silent"))
        other = connect("x")
        other.flush()
        with import_that_has_flushed():
            run("ip", "link", "set", "lo", "down")
            try:
                until(lambda: len(json.loads(run("./gnbd_export", "--json"))["connections"]) < 2, "a disconnect")
            finally:
                run("ip", "link", "set", "lo", "up")
        other.flush()


def test_writes_before_an_orderly_disconnect_are_carried_out():
    with server():
        export("x", image("orderly"))
        h = connect("x")
        for n in range(512):
            h.aio_pwrite(nbd.Buffer.from_bytearray(bytearray(b"B" * 4096)), n * 4096)
        h.shutdown()
        assert connect("x").pread(2 * MIB, 0) == b"B" * 2 * MIB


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


def test_device_has_its_sector_size_however_it_is_exported():
    with loop(image("sectors"), "-b", "4096") as device, server():
        for options in ((), ("-o",), ("-c", "-o"), ("-c",)):
            export("x", device, *options)
            h = connect("x")
            assert h.get_block_size(nbd.SIZE_MINIMUM) == 4096, options
            h.set_strict_mode(0)
            assert fails(h.pread, 512, 512) == ("-c" not in options), "an import of an earlier release must go on"
            run("./gnbd_export", "-O", "-r", "x")


def test_device_zeroes_and_trim():
    for sector in ("512", "4096"):
        path = image("blocks")
        with loop(path, "-b", sector) as device, server():
            export("x", device, "-c")
            h = connect("x")
            h.set_strict_mode(h.get_strict_mode() & ~nbd.STRICT_ALIGN)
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


run_tests(globals())
