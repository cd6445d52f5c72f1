# SPDX-License-Identifier: GPL-2.0-or-later
"""The demo and the failover measurement run from end to end, as a user runs them."""
import itertools
import json
import os
import re
import subprocess

import pytest
from hawserlab import lab_cluster, lab_state
from hawserlab.lab_console_client import Client

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "lvsd", "clustat")


def run(*argv, timeout=150, within=()):
    return subprocess.run([*within, os.path.join(lab_cluster.TOP, argv[0]), *argv[1:]], capture_output=True, text=True,
                          env=dict(os.environ, HAWSER_STAGE=lab_cluster.STAGE), stdin=subprocess.DEVNULL,
                          timeout=timeout, check=False)


@pytest.fixture(name="run_reduced")
def with_the_demo_programs_alone(request, tmp_path):
    """run() in a mount namespace where the stage holds only what a target of tests/demo.mk installs."""
    stage = os.path.realpath(lab_cluster.STAGE)
    reduced = str(tmp_path) + stage
    subprocess.run(["make", "-s", "-C", os.path.dirname(stage), getattr(request, "param", "install-demo"),
                    "DESTDIR=%s" % tmp_path], check=True, timeout=600)
    assert not os.path.exists(reduced + "/sbin/gnbd_serv")
    with subprocess.Popen(["unshare", "--mount", "sh", "-ec", 'mount --bind "$0" "$1"; echo ready; exec cat', reduced,
                           stage], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as holder:
        assert holder.stdout.readline() == "ready\n"
        yield lambda *argv: run(*argv, within=("nsenter", "--target", str(holder.pid), "--mount", "--"))


def traces():
    """What a demo could leave: its folder, cgroup, mounts, processes."""
    left = [p for p in (os.path.join(lab_state.BASE, "demo"),
                        os.path.join(lab_state.cgroup_root(), lab_state.CGROUP_NAME, "demo")) if os.path.exists(p)]
    left += [line for line in lab_state.read_file("/proc/self/mounts").splitlines() if "/demo/" in line]
    left += [p for p in filter(str.isdigit, os.listdir("/proc"))
             if lab_state.BASE + "/demo/" in lab_state.read_file("/proc/%s/cmdline" % p)]
    return left


def drain_by_console(printed):
    """Each printed address takes the printed login, and the one of the router drains a real server."""
    routers = []
    for port in re.findall(r"https://127.0.0.1:(\d+)", printed):
        console = Client(int(port))
        assert console.login("admin", re.search(r"password (\S+);", printed)[1]) == 200
        state = next(s for s in console.stream() if s and s["routers"] is not None)
        routers += [(console, r) for r in state["routers"] if r["state"] == "running"]
    (console, router), = routers
    server = router["virtuals"][0]["servers"][0]["name"]
    assert console.ok("/api/action", action="server-drain", router=router["name"], server=server)["ok"]
    assert any(s and s["routers"] and s["routers"][0]["virtuals"][0]["servers"][0]["mode"] == "drained"
               for s in itertools.islice(console.stream(), 30))


def test_the_demo_passes_on_its_build_and_fails_without_a_part_of_it(run_reduced, tmp_path):
    done = run_reduced("demo")
    assert done.returncode == 0 and "All of it held" in done.stdout, done.stdout[-1500:] + done.stderr
    assert not re.search(r"(fault|warning): ", done.stdout), done.stdout
    next(tmp_path.rglob("hawser-preflight")).unlink()
    done = run_reduced("demo")
    assert done.returncode == 1 and "did not cause" in done.stderr and "hawser-preflight" in done.stderr, done.stderr
    assert not traces()


@pytest.mark.parametrize("run_reduced", ["install-demo-console"], indirect=True)
def test_demo_keep_enter_stop(run_reduced):
    if traces():
        pytest.skip("a kept demo is up")
    try:
        done = run_reduced("demo", "--keep")
        assert done.returncode == 0, done.stdout[-1500:] + done.stderr
        for words in ("detected", "fenced", "decided", "started", "answered", "power off done", "0 failed"):
            assert words in done.stdout or (words == "0 failed" and "1 failed" in done.stdout), done.stdout
        drain_by_console(done.stdout)
        status = run_reduced("demo", "enter", "n2", "clustat")
        assert status.returncode == 0 and "service:lvs" in status.stdout and "Online, Local, rgmanager" in status.stdout
        assert run_reduced("demo", "enter", "client", "ping", "-c1", "10.77.0.200").returncode == 0
        again = run_reduced("demo")
        assert again.returncode == 1 and "./demo stop" in again.stderr
        assert run_reduced("demo", "enter", "n9", "true").returncode == 1
    finally:
        stop = run_reduced("demo", "stop")
    assert stop.returncode == 0 and traces() == []


def test_failover_measurement():
    done = run("bench/failover", "--count", "1", "--json")
    assert done.returncode == 0, done.stderr
    result = json.loads(done.stdout)
    median = result["median"]
    assert sorted(median) == ["client_ms", "decide_ms", "detect_ms", "fence_ms", "overhead_ms", "start_ms"]
    assert abs(median["client_ms"] - median["detect_ms"] - median["fence_ms"] - median["overhead_ms"]) < 0.01
    assert result["runs"][0]["victim"] == "n1" and median["detect_ms"] > 500


def test_the_database_demo_loses_no_row(run_reduced):
    done = run_reduced("demo", "--database")
    assert done.returncode == 0 and done.stdout.count("acknowledged rows") == 2, done.stdout + done.stderr
    assert not traces()
