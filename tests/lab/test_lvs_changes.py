# SPDX-License-Identifier: GPL-2.0-or-later
"""Changes to a running lvsd: reloads, lvsadm, the admin socket, and other programs in its table."""
import concurrent.futures
import errno
import json
import os
import re
import signal
import socket
import subprocess

import pytest
from hawserlab.lab_cluster import TOP
from hawserlab.lab_lvs import VIP, Echo, conf, hold_connection, lvsadm, say, virtual
from hawserlab.lab_state import wait_for

pytestmark = pytest.mark.needs("lvsd")
CTL = os.environ.get("HAWSER_BUILD", TOP + "/build") + "/clu_echo_ctl"


def test_reload_touches_only_what_changed(world):
    for n in (1, 2, 3):
        world.kill_web(n)
        Echo(world, n)
    plain = virtual({1: 1, 2: 1}).replace("    expect = \"HTTP\"\n", "").replace(
        "    send = \"GET / HTTP/1.0\\r\\n\\r\\n\"\n", "    send = \"x\\n\"\n")
    other = plain.replace("virtual web", "virtual other").replace("port = 80\n    sched", "port = 8080\n    sched")
    world.start(conf(plain, other))
    before = world.status()
    connection = hold_connection(world)
    try:
        first = say(connection, "one")
        assert first in ("web1 one", "web2 one")
        # Another weight, a server more, one virtual server less, a check changed: the connection lives on.
        changed = plain.replace("weight = 1", "weight = 5", 1).replace("timeout = 1", "timeout = 2")
        changed = changed.replace("    server web1 {", "    server web3 {\n        address = 10.60.0.13\n"
                                  "        port = 80\n        active = 1\n    }\n    server web1 {")
        world.reload(conf(changed))
        assert say(connection, "two") == first.replace("one", "two")
        assert [v["name"] for v in world.status()["virtuals"]] == ["web"]
        assert "8080" not in world.rules()
        wait_for(lambda: world.server("web3")["state"] == "up", "web3 to join")
        after = world.status()
        assert after["pid"] == before["pid"]
        assert after["virtuals"][0]["servers"][1]["since_ms"] == before["virtuals"][0]["servers"][0]["since_ms"]
        # The server of the connection leaves the configuration: established goes on, new ones avoid it.
        gone = first.split()[0]
        left = 3 - int(gone[3:])
        of_gone = "10.60.0.1%s\n        port = 80\n        active = " % gone[3:]
        world.reload(conf(plain.replace(of_gone + "1", of_gone + "0")))
        assert say(connection, "three") == first.replace("one", "three")
        # And it outlives the time when no server is left at all.
        world.kill_web(left)
        wait_for(lambda: world.server("web%d" % left)["state"] == "down", "the last server to leave")
        assert world.ask(1) == {"failed": 1}
        assert say(connection, "four") == first.replace("one", "four")
    finally:
        connection.kill()
        connection.wait()


def test_faulty_reload_is_refused_and_nothing_changes(world):
    world.start(conf(virtual({1: 1, 2: 1})))
    rules = world.rules()
    assert "file_changed" not in world.status()
    world.write("virtual web {\n  nonsense = 1\n")
    assert world.status()["file_changed"]
    refused = world.lvsd("--reload", check=False)
    assert "file_changed" not in world.status()
    assert refused.returncode == 1 and 'lvs.cf:2: unknown command: "nonsense"' in refused.stderr
    assert 'lvs.cf:2: unknown command: "nonsense"' in world.status()["reload_error"]
    assert world.ask(2) == {"web1": 1, "web2": 1}
    assert re.sub(r"packets \d+ bytes \d+", "", world.rules()) == re.sub(r"packets \d+ bytes \d+", "", rules)


def test_drain_restart_and_dry_run_cut_no_connection(world):
    for n in (1, 2):
        world.kill_web(n)
        Echo(world, n)
    text = conf(virtual({1: 1, 2: 1}, more="persistent = 300")).replace('expect = "HTTP"', 'expect = "web"')
    world.start(text)
    connection = hold_connection(world)
    try:
        mine = say(connection, "one").split()[0]
        os.kill(world.status()["pid"], signal.SIGKILL)
        wait_for(lambda: world.lvsd("--check", check=False).returncode == 3, "lvsd to be gone")
        world.lvsd("--ensure", "-c", world.conf)
        assert say(connection, "two") == mine + " two"
        assert re.search(r"10\.50\.0\.20 .*: 10\.60\.0\.1" + mine[3:], world.rules()), "the client is remembered"

        late = lvsadm(world, "drain", mine, "--wait", "--max", "300ms", "--json")
        assert late.returncode == 4 and "1 open connections" in late.stderr
        rows = json.loads(late.stdout)["servers"]
        assert [(s["mode"], s["weight_now"], s["open"]) for s in rows] == [("drained", 0, 1)]
        world.write(text.replace("weight = 1", "weight = 4", 1).replace("10.60.0.12", "10.60.0.13"))
        assert world.lvsd("--reload", "--dry-run").stdout.splitlines() == [
            "add server web2 (10.60.0.13:80) of virtual web (10.50.0.100:80/tcp): weight 1, nat",
            "change server web1 (10.60.0.11:80) of virtual web (10.50.0.100:80/tcp): weight 4, nat",
            "drain and remove server web2 (10.60.0.12:80) of virtual web (10.50.0.100:80/tcp)"]
        world.write(text.replace("eth0:1", "eth7"))
        refused = world.lvsd("--reload", check=False)
        assert refused.returncode == 1 and "eth7" in refused.stderr and VIP in world.addresses("eth0")
        assert say(connection, "three") == mine + " three"
    finally:
        connection.kill()
        connection.wait()
    assert lvsadm(world, "drain", "web/" + mine, "--wait").returncode == 0
    assert lvsadm(world, "enable", mine).returncode == 0
    assert lvsadm(world, "weight", "10.60.0.11", "7").returncode == 0
    table = lvsadm(world, "watch", "--count=1", "--interval=10ms").stdout
    assert re.search(r"web1 +10.60.0.11:80 +up +enabled +7 ", table)
    assert lvsadm(world, "disable", "nobody").returncode == 1
    assert lvsadm(world, "weight", "web1", "-3").returncode == 2


def test_admin_socket_answers_by_role_and_tells_of_changes(world):
    def call(request, *user):
        # The user may not be able to reach the build folder.
        with open(CTL, "rb") as program:
            argv = [*user, "/proc/self/fd/%d" % program.fileno(), "lvsd-lvs", request]
            return subprocess.run(world.within("dir", argv), pass_fds=[program.fileno()], text=True,
                                  capture_output=True, check=False)

    groups = world.folder / "group"
    groups.write_text("root:x:0:\nhawser-viewer:x:4001:\nhawser-operator:x:4002:\n")
    world.names = [str(groups)]
    viewer, operator = (["setpriv", "--reuid=4000", "--regid=%d" % gid, "--clear-groups"] for gid in (4001, 4002))
    drain = '{"request": "set", "server": "web2", "mode": "drained"}'
    world.write(conf(virtual({1: 1, 2: 1})))
    world.lvsd("-c", world.conf)
    wait_for(lambda: world.server("web1")["state"] == world.server("web2")["state"] == "up", "the first checks")
    assert call(drain, *viewer).returncode == errno.EPERM
    assert call('{"request": "reload"}', *operator).returncode == errno.EPERM
    assert call("status").returncode == errno.EBADMSG
    with subprocess.Popen(world.within("dir", [CTL, "lvsd-lvs", "@notice"]), stdout=subprocess.PIPE, text=True) as told:
        assert told.stdout.readline() == "subscribed\n"
        assert json.loads(call(drain, *operator).stdout)["ok"]
        assert json.loads(told.stdout.read()) == {"changed": True}
    status = json.loads(call('{"request": "status"}', *viewer).stdout)
    assert [s["mode"] for s in status["virtuals"][0]["servers"]] == ["enabled", "drained"]


def test_lost_table_is_restored(world):
    world.start(conf(virtual({1: 1})))
    subprocess.run(world.within("dir", ["nft", "flush", "ruleset"]), check=True)
    wait_for(lambda: "to-10.50.0.100" in world.rules(), "the table to return")
    subprocess.run(world.within("dir", ["nft", "flush", "chain", "inet", "hawser-lvs-lvs", "pick"]), check=True)
    assert world.lvsd("--check").returncode == 0
    assert world.ask(1) == {"web1": 1}


def test_reload_moves_an_address_to_another_device_and_warns_of_a_new_netmask(world):
    text = conf(virtual({1: 1}))
    world.start(text)
    world.write(text.replace("vip_nmask = 255.255.255.0", "vip_nmask = 255.255.255.128"))
    for words in (["--dry-run"], ["--reload"]):
        assert VIP + "/24 keeps its netmask" in world.lvsd(*words).stderr
    world.write("set_marks = 0\n" + text)
    assert world.lvsd("--dry-run").stdout == "change set_marks\n"
    world.write(text.replace("eth0:1", "eth1:2"))
    assert world.lvsd("--reload").stderr == ""
    assert VIP in world.addresses("eth1") and VIP not in world.addresses("eth0")
    world.lvsd("--check")


def test_drain_is_not_done_while_the_table_is_unknown(world):
    """This lvsd could not read the kernel's table, so it has no counts."""
    answer = {"ok": True, "state": "table not applied", "removed": [],
              "virtuals": [{"name": "web", "servers": [{"name": "web1", "mode": "drained"}]}]}
    os.mkdir(world.folder / "run")
    with socket.create_server(str(world.folder / "run" / "lvsd-lvs.sock"), family=socket.AF_UNIX) as listener, \
            concurrent.futures.ThreadPoolExecutor(1) as pool:
        listener.settimeout(30)
        drain = pool.submit(lvsadm, world, "drain", "web1", "--wait")
        for _ in ("set", "status"):
            with listener.accept()[0] as client:
                client.recv(999)
                client.sendall(json.dumps(answer).encode())
        assert drain.result().returncode == 1 and "may still have connections" in drain.result().stderr


def test_drain_is_stored_once_the_state_file_can_be_written(world):
    states = world.folder / "run" / "lvsd-lvs.servers"
    world.start(conf(virtual({1: 1, 2: 1})))
    wait_for(states.exists, "the state file")
    states.unlink()
    states.mkdir()
    assert lvsadm(world, "drain", "web1").returncode == 0
    states.rmdir()
    wait_for(lambda: states.exists() and "drained" in states.read_text(), "the drain to be stored")
