# SPDX-License-Identifier: GPL-2.0-or-later
"""S8 when a disk shrinks, vanishes or is replaced."""
import contextlib
import glob
import itertools
import json
import os
import shutil
import subprocess

import nbd

from gnbd_server import (FOLDER, MIB, await_log, connect, disk_facts, export, fails, first_flush_succeeds, flusher,
                         image, import_that_has_flushed, import_that_has_logged_in, login, loop, refusal, run,
                         run_tests, server, until)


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


def changes(name):
    """The id of the file's record, and its count."""
    facts = disk_facts(name)
    return facts.get(11), facts.get(12, 0)


def await_no_client():
    until(lambda: not json.loads(run("./gnbd_export", "--json"))["exports"][0]["connections"], "the client to leave")


def test_file_that_is_copied_over_while_in_use():
    for n, (options, idle) in enumerate(itertools.product((("-c",), ()), (False, True))):
        name = "copied%d" % n
        with server():
            export(name, image(name), *options)
            (record, count), h = changes(name), connect(name)
            h.pread(512, 0)
            path = image(name, byte=b"")
            assert idle or (fails(h.pread, 512, 0) and fails(h.pwrite, b"B" * 512, 0))
            await_log(name + ": its disk is gone or was truncated")
            assert fails(connect, name)
        with server():
            export(name, path, *options)
            assert changes(name) == (record, count + 1) and connect(name).pread(512, 0) == bytes(512)


def test_file_that_is_changed_while_no_client_is_connected():
    def restore(mtime):
        os.utime(image("restored", byte=b"R"), (mtime, mtime))

    path = image("restored")
    with server() as process:
        export("x", path)
        record, count = changes("x")
        restore(1)
        assert changes("x") == (record, count + 1)
        restore(2)
        assert connect("x").pread(512, 0) == b"R" * 512 and changes("x") == (record, count + 2)
        process.terminate()
        process.wait(60)
    restore(3)
    with server():
        export("x", path, "-c")
        assert changes("x") == (record, count + 3)


def test_file_that_is_copied_over_while_an_import_connects():
    for others in (0, 1):
        with server():
            export("x", image("connecting"))
            clients = [connect("x") for _ in range(others)]
            assert all(h.pread(512, 0) for h in clients)
            with import_that_has_logged_in() as stream:
                os.utime(image("connecting", byte=b""), (1, 1))
                assert not first_flush_succeeds(stream)


def test_file_that_is_copied_over_just_before_a_link_fails():
    with server():
        export("x", image("leaving"))
        before = changes("x")
        with import_that_has_flushed():
            image("leaving", byte=b"")
        await_no_client()
        assert changes("x") != before


def test_changes_with_a_full_or_read_only_state_directory():
    path, state = image("stateless"), FOLDER + "/gnbd"
    os.makedirs(state, exist_ok=True)
    with contextlib.ExitStack() as stack, server():
        def exported():
            export("x", path)
            seen = changes("x")
            connect("x").pwrite(b"B" * 4096, 0)
            run("./gnbd_export", "-O", "-r", "x")
            return seen
        run("mount", "-t", "tmpfs", "-o", "nr_blocks=1", "none", state)
        stack.callback(run, "umount", state)
        record, count = exported()
        os.utime(path, (1, 1))
        assert exported() == (record, count + 1)
        run("mount", "-o", "remount,bind,ro", state)
        assert exported()[0] != exported()[0], "a client's own write would fail its import"


def test_device_that_shrinks_under_an_idle_client():
    with loop(image("idle")) as device, server():
        export("idle", device)
        h = connect("idle")
        for size in (MIB, 8 * MIB):
            os.truncate(FOLDER + "/idle", size)
            run("losetup", "-c", device)
            await_log("idle: its disk is gone")
        assert fails(h.pread, 512, 4 * MIB)


def test_device_whose_backing_file_is_truncated():
    for options in (("-c",), ()):
        path = image("backing")
        with loop(path, "--offset", "1M", "--sizelimit", "4M") as device, server():
            export("x", device, *options)
            h = connect("x")
            os.truncate(path, 5 * MIB)
            assert h.pread(512, 0) == b"D" * 512
            os.truncate(path, 5 * MIB - 512)
            assert fails(h.pread, 512, 4 * MIB - 512)
            run("./gnbd_export", "-O", "-r", "x")
            assert "backing file was truncated" in refusal("./gnbd_export", "-e", "x", "-d", device, *options)


def test_device_whose_backing_file_is_truncated_before_a_final_flush():
    """That flush gives the file its old size again."""
    path = image("refilled")
    with loop(path) as device:
        with server() as process:
            export("x", device, "-c")
            before, pid = login("x"), flusher(process)
            connect("x").pwrite(b"B" * 4096, 8 * MIB - 4096)
            await_no_client()
            os.truncate(path, MIB)
        until(lambda: not os.path.exists("/proc/%d/exe" % pid), "gnbd_flush to end")
        os.truncate(path, 8 * MIB)  # in case the kernel has written the page back earlier
        with server():
            export("x", device, "-c")
            assert login("x") != before


def test_device_does_not_take_the_id_of_a_file_that_hides_its_own():
    with loop(image("hidden")) as first, loop(image("cover")) as second, contextlib.ExitStack() as stack, server():
        run("mount", "--bind", FOLDER + "/cover", FOLDER + "/hidden")
        stack.callback(run, "umount", "-l", FOLDER + "/hidden")
        export("x", first)
        export("y", second)
        assert disk_facts("x").get(6) != login("y")[0]


def test_clients_and_backups_do_not_count_as_a_change():
    path, seen = image("own"), set()
    for options, killed in itertools.product((("-c",), ()), (True, False)):
        with server():
            export("x", path, *options)
            h = connect("x")
            h.trim(8 * MIB, 0)
            h.zero(8 * MIB, 0, nbd.CMD_FLAG_NO_HOLE)
            h.pwrite(b"B" * 8 * MIB, 0)
            h.flush()
            run("dd", "if=" + path, "of=/dev/null", "bs=1M", "iflag=nocache", "status=none")
            assert h.pread(MIB, 7 * MIB) == b"B" * MIB
            h.shutdown()
            await_no_client()
            os.chmod(path, 0o600)
            seen.add(changes("x"))
            if not killed:
                run("./gnbd_export", "-r", "x")
    assert len(seen) == 1 and seen.pop()[0]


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
    on_overlayfs = run("stat", "-f", "-c", "%T", FOLDER) == "overlayfs"  # where the server flushes every write
    for asked, zeroes in itertools.product((False, True), repeat=2):
        flushed = asked or on_overlayfs
        with server() as process:
            export("x", image("cut"), "-c")
            h = connect("x")
            if zeroes:
                h.zero(512, 6 * MIB)
            else:
                h.pwrite(b"B", 6 * MIB)
            if asked:
                h.flush()
            os.truncate(FOLDER + "/cut", MIB)
            process.terminate()
            assert process.wait(60) == (0 if flushed else 8)
        with server():
            export("x", image("cut"), "-c")
            assert fails(connect("x").flush) != flushed


def test_device_that_shrank_reports_its_loss_after_a_repair():
    path = image("repaired")
    with server():
        with loop(path) as device:
            export("x", device, "-c")
            connect("x").pwrite(b"B" * 4096, 6 * MIB)
            for size in (MIB, 8 * MIB):
                os.truncate(path, size)
                run("losetup", "-c", device)
                assert fails(connect, "x")
            assert "writes are lost" in refusal("./gnbd_export", "-O", "-r", "x")
        for told in (False, True):
            with loop(path) as device:  # attached anew
                export("x", device, "-c")
                assert fails(connect("x").flush) != told
                run("./gnbd_export", "-O", "-r", "x")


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


def make_btrfs(name):
    """Makes NAME.img, and returns its mount point, or None."""
    if not shutil.which("mkfs.btrfs") or "btrfs" not in run("cat", "/proc/filesystems"):
        print("skipped, since there is no btrfs")
        return None
    os.mkdir(FOLDER + "/" + name)
    run("mkfs.btrfs", "-q", image(name + ".img", 128 * MIB, b""))
    return FOLDER + "/" + name


def test_device_under_btrfs_fails_a_file_whose_subvolume_is_deleted():
    folder = make_btrfs("volumes")
    if not folder:
        return
    with contextlib.ExitStack() as stack, server():
        run("mount", "-o", "loop", folder + ".img", folder)
        stack.callback(run, "umount", "-l", folder)
        for name, *options in (("x", "-c"), ("y",)):
            run("btrfs", "subvolume", "create", folder + "/old")
            export(name, image("volumes/old/file", MIB), *options)
            h = connect(name)
            os.rename(folder + "/old", folder + "/new")
            h.flush()
            run("btrfs", "subvolume", "delete", folder + "/new")
            assert fails(h.pwrite, b"B" * 4096, 0, nbd.CMD_FLAG_FUA) and fails(connect, name)
            run("./gnbd_export", "-O", "-r", name)


def test_device_under_btrfs_tells_a_file_from_its_snapshot():
    folder, seen = make_btrfs("btrfs"), []
    if not folder:
        return
    for path in ("/file", "/snapshot/file", "/file"):
        with contextlib.ExitStack() as stack, server():
            run("mount", "-o", "loop", folder + ".img", folder)
            stack.callback(run, "umount", "-l", folder)
            if not seen:
                image("btrfs/file", MIB)
                run("btrfs", "subvolume", "snapshot", folder, folder + "/snapshot")
            export("x", folder + path, "-c")
            seen.append((disk_facts("x").get(10), changes("x")))
            run("./gnbd_export", "-r", "x")
    assert all(original == again != snapshot for original, snapshot, again in zip(*seen)), seen


def test_device_under_a_new_partition_has_another_id():
    ids = []
    with loop(image("parted"), "-P") as device, server():
        for sectors in ("2048", "4096"):
            run("addpart", device, "1", "2048", sectors)
            if not os.path.exists(device + "p1"):
                print("skipped, since /dev shows no partitions")
                return
            export("x", device + "p1", "-o")
            ids.append(login("x")[0])
            run("./gnbd_export", "-r", "x")
            until(lambda: not subprocess.run(["delpart", device, "1"], check=False).returncode, "its removal")
    assert ids[0] != ids[1]


def test_device_under_two_exports_has_no_cache():
    path = image("twice")
    with server(), contextlib.ExitStack() as stack:
        def overlaps(disk, *options):
            return "overlaps the export x" in refusal("./gnbd_export", "-e", "y", "-d", disk, *options)
        export("x", path, "-c")
        whole, low, high = [stack.enter_context(loop(path, option)) for option in ("-P", "--sizelimit=4M", "-o4M")]
        run("addpart", whole, "1", "8192", "2048")
        if not os.path.exists(whole + "p1"):
            print("skipped, since /dev shows no partitions")
            return
        assert overlaps(whole) and overlaps(whole + "p1", "-o")
        run("./gnbd_export", "-R")
        export("x", whole + "p1")
        assert overlaps(high, "-c") and overlaps(whole, "-c")
        export("beside", low, "-c")
        export("uncached", high)
        run("./gnbd_export", "-R")
        export("x", whole, "-c", "-o")
        export("y", low, "-c", "-o")


def test_device_under_a_clone_leaves_the_original_unchanged():
    """A loop device on another has no id."""
    for name in ("first", "clone"):
        os.mkdir(FOLDER + "/" + name)
    image("first/file", MIB)
    run("mkfs.ext4", "-q", "-d", FOLDER + "/first", image("first.img", byte=b""))
    run("cp", FOLDER + "/first.img", FOLDER + "/clone.img")
    with contextlib.ExitStack() as stack, server():
        for name in ("first", "clone"):
            folder = FOLDER + "/" + name
            run("mount", stack.enter_context(loop(stack.enter_context(loop(folder + ".img")))), folder)
            stack.callback(run, "umount", "-l", folder)
            export(name, folder + "/file", "-c")
        before = changes("first")
        connect("first").pwrite(b"B" * 4096, 0)
        run("./gnbd_export", "-O", "-r", "first", "clone")
        export("first", FOLDER + "/first/file", "-c")
        assert changes("first") == before


run_tests(globals())
