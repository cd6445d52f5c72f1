# SPDX-License-Identifier: GPL-2.0-or-later
"""S8 when an export is removed, or its server stops or is killed."""
import contextlib
import fcntl
import glob
import mmap
import os
import pathlib
import resource
import shutil
import signal
import struct
import subprocess
import threading
from unittest import mock

import nbd

from gnbd_server import (FOLDER, MIB, PORT, await_log, await_start, await_write, connect, connect_from, disk_facts,
                         disk_that_can_hang, disk_that_fills_up, drain, export, fails, flusher, flushers, hanging,
                         image, import_that_has_flushed, logged, login, loop, lose_a_write, records, refusal, run,
                         run_tests, server, until)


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


def run_agent(action, device="/dev/x", tool="./gnbd_export", **parameters):
    """The resource x, which does not sleep."""
    env = dict(os.environ, GNBD_EXPORT=str(tool), OCF_RESKEY_name="x", OCF_RESKEY_device=device)
    env.update(("OCF_RESKEY_" + name, value) for name, value in parameters.items())
    script = pathlib.Path(__file__).parents[2] / "agents/resource/gnbd_export.in"
    return subprocess.run(["sh", "-c", 'sleep() { :; }; . "$0"', script, action], env=env, capture_output=True,
                          check=False, timeout=120)


def agent(*args, **parameters):
    return run_agent(*args, **parameters).returncode


def test_resource_takes_over_only_an_export_with_its_access():
    path = image("adopted")
    with server():
        export("x", path, "-c", "-o", "--allow", "::1", "--allow", "127.0.0.9")
        done = run_agent("start", path, readonly="1", allow="127.0.0.9 ::1")
        assert done.returncode == 0 and b"is cached" in done.stderr
        assert agent("start", path, readonly="1", allow="::1") == 1 and agent("start", path, allow="127.0.0.9 ::1") == 1


def test_resource_tells_imports_the_lineage_of_its_service():
    path = image("mirrored")
    with server():
        assert agent("start", path, RGMANAGER_lineage="1x") == 1
        assert agent("start", path, RGMANAGER_lineage="1798761600000000") == 0
        assert disk_facts("x")[13] == 1798761600000000
        assert agent("status", path, RGMANAGER_lineage="1798761600000000") == 0 and agent("status", path) == 0
        assert agent("status", path, RGMANAGER_lineage="1798761600000001") == 1


def test_resource_warns_of_a_replaced_file():
    path = image("replaced")
    with server():
        assert agent("start", path) == 0 and not run_agent("status", path).stderr
        os.rename(path, path + ".old")
        done = run_agent("status", image("replaced"))
        assert done.returncode == 0 and b"has replaced" in done.stderr
        assert agent("stop", path) == 0


def test_resource_needs_its_own_working_disk():
    path = image("its disk")
    with server():
        assert [agent(action, path) for action in ("start", "start", "status")] == [0, 0, 0]
        for other in (image("another"), "/dev/missing"):
            assert [agent(action, other) for action in ("start", "status", "stop")] == [1, 1, 1] and connect("x")
        os.truncate(path, MIB)
        assert fails(connect, "x")
        assert agent("status", path) == 0, "a recovery would export the truncated file"
        os.unlink(path)
        assert [agent(action, path) for action in ("start", "status", "stop", "status")] == [1, 1, 0, 7]


def test_resource_outlives_the_link_to_its_disk():
    link = FOLDER + "/link"
    with server():
        for moved in (False, True):
            os.symlink(image("linked"), link)
            assert agent("start", link) == 0
            os.unlink(link)
            if moved:
                os.symlink(image("another"), link)
            assert [agent(action, link) for action in ("status", "stop", "status")] == [0, 0, 7]


def test_device_that_hangs_in_a_final_flush_fails_the_stop_of_its_resource():
    with disk_that_can_hang() as device:
        with hanging():
            with server():
                export("x", device, "-c")
                connect("x").pwrite(b"B" * MIB, 0)
            until(lambda: agent("stop") == 0, "the stop of another disk")
            assert agent("stop", device) == 1
        until(lambda: agent("stop", device) == 0, "a stop")


def test_resource_does_not_stop_while_an_earlier_server_can_write():
    with open(FOLDER + "/gnbd_serv.writes", "a", encoding="ascii") as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        assert agent("stop") == 1
        with server():
            assert agent("stop") == 1
            fcntl.flock(held, fcntl.LOCK_UN)
            until(lambda: agent("stop") == 0, "a stop with a server")
            tool = pathlib.Path(FOLDER, "unreliable")
            for n in range(1, 5):  # the n-th listing fails
                tool.write_text(f'#!/bin/sh\necho >>"$0.{n}"\n[ $# = 0 ] && [ $(wc -l <"$0.{n}") = {n} ] && exit 1\n'
                                'exec ./gnbd_export "$@"\n', encoding="ascii")
                tool.chmod(0o755)
                export("x", image("resource"))
                assert agent("stop", FOLDER + "/resource", tool) == 0 and fails(connect, "x"), n
    until(lambda: agent("stop") == 0, "a stop without a server")


def test_killed_server_that_still_holds_its_lock():
    def second_start():
        done = subprocess.run(["./gnbd_serv", "-n", "-f"], capture_output=True, text=True, check=False, timeout=60)
        assert done.returncode == 4, done
        return done.stderr

    with server() as process, open(FOLDER + "/gnbd_serv.pid", encoding="ascii") as held:
        assert "end that one first" in second_start()
        process.kill()
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        fcntl.flock(held, fcntl.LOCK_EX)  # as a thread does that waits for a flush
        assert "look for a disk that hangs" in second_start()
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


def test_device_loss_fails_a_flush_at_the_next_server():
    with disk_that_fills_up() as device:
        with server():
            export("x", device, "-c")
            lose_a_write(connect("x"), device)
            login("x")
        with server():
            export("x", device, "-c")
            assert fails(connect("x").flush)


def test_device_loss_of_an_uncached_export_outlives_it():
    for killed in (False, True):
        with disk_that_fills_up() as cache, loop(cache) as device:
            filler = image("small/filler", MIB)
            with server():
                export("x", device)
                connect("x").pwrite(b"A" * 4096, 0)
                assert fails(connect_from("127.0.0.2", "x").flush)
                os.unlink(filler)
                if not killed:
                    run("./gnbd_export", "-O", "-r", "x")
            with server():
                export("x", device)
                assert fails(connect("x").flush) and not fails(connect("x").flush)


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
                    assert fails(connect(name).flush)
                    run("./gnbd_export", "-O", "-r", name)
                export(name, device, "-c")
                assert login(name) != before and fails(connect(name).flush) != uncached_first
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
        run("mount", "-o", "bind,ro", state, state)
        try:
            run("./gnbd_export", "-r", "x")
            export("x", path, "-c")
            assert login("x") == before
            await_log("cannot be stored (Read-only")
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


def test_device_that_hangs_in_a_stat_holds_up_only_its_own_clients():
    def waits_for_fuse(process):
        with contextlib.suppress(OSError):
            return any(b"request_wait" in f.read_bytes()
                       for f in pathlib.Path("/proc/%d/task" % process.pid).glob("*/wchan"))
        return False

    def handshake_hangs():
        """Not by nbdinfo --size: that of libnbd 1.22 only asks about the export, and does not open it."""
        h = nbd.NBD()
        h.aio_connect_uri("nbd://127.0.0.1:%d/hung" % PORT)
        while h.aio_is_connecting():
            if not h.poll(1000):
                return True
        return False

    if not os.access("/dev/fuse", os.W_OK) or not shutil.which("qemu-nbd"):
        print("skipped, since there is no FUSE or no qemu-nbd")
        return
    path = FOLDER + "/fuse/disk"
    os.mkdir(FOLDER + "/fuse")
    with contextlib.ExitStack() as stack, server() as process:
        fuse = stack.enter_context(subprocess.Popen(["nbdfuse", path, "--socket-activation", "qemu-nbd", "-f", "raw",
                                                     image("fused")]))
        stack.callback(run, "umount", "-l", FOLDER + "/fuse")
        until(lambda: os.path.exists(path), "the mount")
        export("healthy", image("healthy"), "-c")
        export("hung", path, "-c", "-o")
        assert logged("hung: a copy over")
        fuse.send_signal(signal.SIGSTOP)
        try:
            until(lambda: handshake_hangs() and waits_for_fuse(process), "a hang")
            run("nbdcopy", "nbd://127.0.0.1:%d/healthy" % PORT, "null:")
        finally:
            fuse.send_signal(signal.SIGCONT)


def test_device_that_hangs_under_the_state_directory_holds_up_only_a_new_export():
    state = FOLDER + "/gnbd"
    with disk_that_can_hang(), contextlib.ExitStack() as stack, server():
        export("healthy", image("healthy"))
        run("mount", "--bind", FOLDER + "/frozen", state)
        stack.callback(run, "umount", "-l", state)
        with hanging():
            tool = stack.enter_context(subprocess.Popen(["./gnbd_export", "-c", "-e", "x", "-d", image("slow")],
                                                        stderr=subprocess.PIPE))
            until(lambda: "x (invalid)" in run("./gnbd_export"), "the export to begin")
            assert connect("healthy").pread(512, 0) == b"D" * 512
            assert agent("stop", FOLDER + "/slow") == 1 and b"was removed" in tool.communicate(timeout=60)[1]
            assert "still being opened" in refusal("./gnbd_export", "-r", "x") and tool.returncode == 1
        until(lambda: "/slow" not in run("./gnbd_export"), "its removal")
        export("x", FOLDER + "/slow", "-c")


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


def test_export_is_refused_without_its_status_file():
    path = image("untracked")
    with server():
        others = set(glob.glob(FOLDER + "/gnbd_serv.cache-*"))
        export("x", path, "-c")
        status, = set(glob.glob(FOLDER + "/gnbd_serv.cache-*")) - others
        run("./gnbd_export", "-r", "x")
        os.mkdir(status)
        for options in (("-c",), ("-c", "-o"), ()):
            assert status + " cannot be used" in refusal("./gnbd_export", "-e", "x", "-d", path, *options)


def test_uncached_export_warns_of_a_full_run_directory():
    folder, path = FOLDER + "/run", image("unrecorded")
    os.mkdir(folder)
    with contextlib.ExitStack() as stack, mock.patch.dict(os.environ, HAWSER_RUN_DIR=folder):
        run("mount", "-t", "tmpfs", "-o", "size=1M", "none", folder)
        stack.callback(run, "umount", "-l", folder)
        stack.enter_context(server())
        with contextlib.suppress(OSError):
            image("run/filler")
        export("x", path)
        assert logged("so a client may miss a write error") and connect("x").pread(512, 0) == b"D" * 512


def test_device_that_still_writes_back_holds_up_an_overlapping_export():
    path = image("overlapped")
    with loop(path) as first, loop(path) as second, contextlib.ExitStack() as stack:
        with contextlib.ExitStack() as paused:
            with server() as process:
                export("x", first, "-c")
                connect("x").pwrite(b"B" * 4096, 0)
                pid = flusher(process)
                os.kill(pid, signal.SIGSTOP)
                paused.callback(os.kill, pid, signal.SIGCONT)
            stack.enter_context(server())
            tool = stack.enter_context(subprocess.Popen(["./gnbd_export", "-e", "overlap", "-d", second]))
            until(lambda: logged("overlap: waits") or tool.poll() is not None, "the export to begin")
            assert tool.poll() is None
        assert tool.wait(60) == 0 and connect("overlap").pread(512, 0) == b"B" * 512


def test_device_without_a_flusher_is_written_back_before_an_overlapping_export():
    path = image("abandoned")
    with loop(path) as first, loop(path) as second, open(first, "rb"):
        with server() as process:
            export("x", first, "-c")
            connect("x").pwrite(b"B" * 4096, 0)
            os.kill(flusher(process), signal.SIGKILL)
        with server():
            export("overlap", second)
            assert connect_from("127.0.0.2", "overlap").pread(512, 0) == b"B" * 512


run_tests(globals())
