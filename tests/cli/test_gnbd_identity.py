# SPDX-License-Identifier: GPL-2.0-or-later
"""S8 when a disk shrinks, vanishes or is replaced."""
import contextlib
import glob
import itertools
import os

from gnbd_server import (FOLDER, MIB, connect, disk_facts, export, fails, flusher, image, login, loop, run, run_tests,
                         server, until)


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
    for flushed, zeroes in itertools.product((False, True), repeat=2):
        with server() as process:
            export("x", image("cut"), "-c")
            h = connect("x")
            if zeroes:
                h.zero(512, 6 * MIB)
            else:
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


run_tests(globals())
