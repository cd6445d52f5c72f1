# SPDX-License-Identifier: GPL-2.0-or-later
"""The command hawser on empty nodes under systemd: the README's three commands, and what follows, in this order."""
import json
import os
import re
import signal
import subprocess

import pytest

from hawserlab import lab_disk, lab_door, lab_postgres, lab_schema, lab_systemd, wait_for
from hawserlab.lab_bmc import PASSWORD, USER
from hawserlab.lab_conf import CLUSTER_CONF, URL, VIP
from hawserlab.lab_door import BMC, BMC_OPTIONS, on_terminal

pytestmark = pytest.mark.needs("hawser")
IS_RELEASE = bool(os.environ.get("HAWSER_VM_ROUNDS"))
RELEASE = pytest.mark.skipif(not IS_RELEASE, reason="release tier: HAWSER_VM_ROUNDS=1")
INIT = f"init shop --fence '{BMC}' --fence 'n1: ipaddr=n1-bmc' --fence 'n2: ipaddr=n2-bmc'"
ADD_NODE = f"add node --fence '{BMC} ipaddr=n3-bmc'"


@pytest.fixture(scope="module", name="lab")
def lab_fixture():
    with lab_door.empty_nodes(3 if IS_RELEASE else 2) as lab:
        lab_door.boot(lab)
        yield lab


def hawser(node, words, code=0, text=None):
    got = node.run("sh", "-c", f"hawser {words} 2>&1", text=text, timeout=300)
    print(f"{node.name}# hawser {words}\n{got.out}")
    assert got.code == code
    return got.out


def code_of(node, *options):
    return node.run("hawser", "join", "--background", *options, timeout=30, check=True).out.strip()


def server(lab):
    return wait_for(lambda: re.fullmatch(r"n\d", lab.clients[0].ask(URL)[0].text or ""), "the page",
                    timeout=120, every=0.2)[0]


def test_debians_loopback_line_is_found_first_and_its_remedy_works(lab):
    for node, command in zip(lab.nodes, ("init shop", "join")):
        node.write("/etc/hosts", lab.hosts().replace(node.address() + " ", "127.0.1.1 "))
        node.run("sh", "-c", re.search("sed .*", hawser(node, command, 1))[0], check=True)
        assert node.read("/etc/hosts") == lab.hosts()


def test_a_wrong_replaced_or_expired_code_admits_nobody(lab):
    n1, n2 = lab.nodes[:2]
    replaced, code = code_of(n2), code_of(n2)
    assert "not its latest" in hawser(n1, INIT, 1, replaced)
    assert "The code is wrong" in hawser(n1, INIT, 1, code[:-8] + "0" * 8)
    assert "incomplete" in hawser(n1, INIT, 1, code[:-1])
    assert "give --fence" in hawser(n1, "init shop", 1, code)
    assert "would switch n1 off" in hawser(n1, INIT.replace("n2-bmc", "n1-bmc"), 1, code)
    assert "passwd@=FILE" in hawser(n1, INIT + " --fence passwd=open", 1, code)
    expired = re.search(r"n2:\S+", hawser(n2, "join --expire 1", 1))[0]
    assert "expired" in hawser(n1, INIT, 1, expired)
    assert not any(node.run("find", "/etc/cluster", "-type", "f").out for node in lab.nodes)


@RELEASE
def test_no_node_starts_with_a_fence_device_that_fails(lab):
    n1, n2 = lab.nodes[:2]
    assert "n2 could not be fenced" in hawser(n1, INIT + " --fence 'n2: login=nobody'", 1, code_of(n2))
    assert not n1.pids_of("ccsd") and not n2.pids_of("ccsd")
    assert "set-up of this machine has not ended" in hawser(n1, "status", 1)


def test_two_commands_make_a_fenced_pair(lab):
    n1, n2 = lab.nodes[:2]
    code = code_of(n2)

    def device(name, user=USER):
        return zip(("Device.", "Address", "User", "Password", "Further"),
                   ("", name + "-bmc", user, PASSWORD, BMC_OPTIONS))

    n2.run("nft", "add table inet f; add chain inet f in { type filter hook input priority 0; }; "
           "add rule inet f in udp dport 5412 drop", check=True)
    status, shown = on_terminal(n1, "hawser init shop", ("Code:", code), ("Next code", ""), *device("n1"),
                                *device("n2", "nobody"), ("[y/N]", "y"), ("Try again?", "y"), ("[n2] >", ""),
                                *device("n2"))
    print(shown)
    n2.run("nft", "delete table inet f", check=True)
    assert status == 0 and PASSWORD not in shown
    assert "warning: n2: UDP port 5412 from n1 is dropped" in shown and "n2: names, ports and files are" in shown
    assert re.findall(r"== The fence device of (\w+)", shown) == ["n1", "n2", "n2"], "n1 is asked only once"
    assert n1.read(CLUSTER_CONF) == n2.read(CLUSTER_CONF) and 'two_node="1"' in n2.read(CLUSTER_CONF)
    assert n2.run("systemctl", "is-enabled", "corosync", "hawser.target").out.split() == ["disabled", "enabled"]
    assert "is in a cluster" in hawser(n2, "join", 1)
    assert "used up" in hawser(n1, ADD_NODE, 1, code)
    for stranger in lab.nodes[2:]:
        assert "used up" in hawser(stranger, "init other --no-fencing", 1, code)


def test_a_third_command_adds_nginx_after_a_probe_of_both_nodes(lab):
    n1, n2 = lab.nodes[:2]
    before, add = n1.read(CLUSTER_CONF), "add web --address " + VIP
    n1.write("/etc/nginx/shop.conf", "events { }\n")
    assert re.search("on n2: .*shop.conf is missing", hawser(n1, add + " --config /etc/nginx/shop.conf", 1))
    assert "On n2, stop and disable nginx" in hawser(n1, add + " --check", 3)
    assert n1.read(CLUSTER_CONF) == before and n2.pids_of("nginx")
    said = hawser(n1, add)
    assert "service:web runs on " + server(lab) in said
    assert sum(bool(node.pids_of("nginx")) for node in (n1, n2)) == 1
    after = n2.read(CLUSTER_CONF)
    assert "Unchanged" in hawser(n2, add) and n2.read(CLUSTER_CONF) == after


def test_a_drill_moves_the_service_and_status_shows_it(lab):
    n1, home = lab.nodes[0], server(lab)
    assert "--yes" in hawser(n1, "drill", 1)
    there, back = lab_schema.check("drill", json.loads(hawser(n1, "drill --yes --json")))["moves"]
    assert there["from"] == back["to"] == home == server(lab) and there["to"] != home and there["outage_ms"] > 0
    assert re.search(r"web +started +" + home, hawser(n1, "status"))


def test_apply_is_idempotent_and_keeps_the_edit_of_another(lab):
    n1, n2 = lab.nodes[:2]
    before = n1.read(CLUSTER_CONF)
    wanted = re.sub(r' config_version="\d+"', "", before).replace('"relocate"', '"restart"')
    assert "recovry" in hawser(n1, "apply -", 1, wanted.replace("recovery", "recovry"))
    assert "is missing" in hawser(n1, "apply -", 1, wanted.replace("nginx.conf", "ngnix.conf"))
    assert '"relocate" -> "restart"' in hawser(n1, "apply --check -", 3, wanted)
    assert n1.read(CLUSTER_CONF) == before
    hawser(n1, "apply -", 0, wanted)
    assert 'recovery="restart"' in n2.read(CLUSTER_CONF) and "Unchanged" in hawser(n2, "apply -", 0, wanted)
    n2.run("ccs_tool", "set", "fence_daemon", "post_join_delay=61", timeout=60, check=True)
    edited = wanted.replace('"restart"', '"restart" max_restarts="2" restart_expire_time="60"')
    remedy = re.search(r"--base \d+", hawser(n1, "apply -", 1, edited))[0]
    hawser(n1, "apply - --base 1", 1, edited)
    assert 'post_join_delay="61"' in n1.read(CLUSTER_CONF)
    hawser(n1, "apply - " + remedy, 0, edited)


def test_apply_tells_two_files_of_one_name_apart(lab):
    n1 = lab.nodes[0]
    before = n1.read(CLUSTER_CONF)
    n1.write("/etc/first/shop.conf", before.replace('post_join_delay="60"', 'post_join_delay="62"'))
    n1.write("/etc/second/shop.conf", before.replace('max_restarts="2"', 'max_restarts="3"'))
    hawser(n1, "apply --yes /etc/first/shop.conf")
    assert "--base" in hawser(n1, "apply --yes /etc/second/shop.conf", 1)
    assert 'post_join_delay="62"' in n1.read(CLUSTER_CONF)


def test_an_unedited_old_file_undoes_only_its_own_updates(lab):
    n1, n2 = lab.nodes[:2]
    old = n1.read(CLUSTER_CONF)
    hawser(n1, "apply - --source git", 0, old.replace('max_restarts="2"', 'max_restarts="4"'))
    assert "is a copy of version" in hawser(n1, "apply -", 1, old)
    hawser(n2, "apply - --source git", 0, old)
    n2.run("ccs_tool", "set", "fence_daemon", "post_join_delay=63", timeout=60, check=True)
    assert "--base" in hawser(n1, "apply - --source git --force", 1, old)
    assert 'post_join_delay="63"' in n1.read(CLUSTER_CONF)


def test_a_balancer_passes_the_probe_of_another_node(lab):
    assert "Probed on n1, n2" in hawser(
        lab.nodes[0], "add balancer --address 10.77.0.202 --servers 10.77.3.11 --gateway 10.77.3.254 --check", 3)


@RELEASE
def test_apply_of_a_service_that_does_not_start_fails_on_each_try(lab):
    n1, before = lab.nodes[0], lab.nodes[0].read(CLUSTER_CONF)
    for node in lab.nodes:
        node.write("/etc/broken", '#!/bin/sh\n[ "$1" = stop ]\n', 0o755)
    broken = before.replace("</rm>", '<service name="broken"><script name="broken" file="/etc/broken"/></service></rm>')
    for _ in range(2):
        hawser(n1, "apply - --source git", 4, broken)
    hawser(n1, "apply - --source git", 0, before)


@RELEASE
def test_the_pair_survives_a_crash(lab):
    victim = lab.node(server(lab))
    victim.crash()
    survivor = lab.node(server(lab))
    assert survivor is not victim and victim.bmc.offs()
    wait_for(lambda: survivor.run("clustat").out.count(", rgmanager") == 2, "its return", timeout=120, every=1)
    assert not victim.pids_of("nginx")


@RELEASE
def test_one_command_on_each_side_adds_a_third_node(lab):
    n1, _, n3 = lab.nodes
    code, before = code_of(n3), n1.read(CLUSTER_CONF)
    assert "n3 could not be fenced" in hawser(n1, ADD_NODE + " --fence login=nobody", 1, code)
    assert n1.read(CLUSTER_CONF) == before
    hawser(n1, ADD_NODE, 0, code)
    assert n3.read(CLUSTER_CONF) == n1.read(CLUSTER_CONF) and "two_node=" not in n3.read(CLUSTER_CONF)
    assert hawser(n3, "drill web --yes").count("outage") == 4
    assert not n3.bmc.offs()
    older = re.sub(r'config_version="\d+"', 'config_version="2"', n3.read(CLUSTER_CONF))
    assert "has not kept" in hawser(n3, "apply - --check", 1, older.replace('"restart"', '"relocate"'))


@RELEASE
def test_an_interrupted_drill_takes_the_service_back(lab):
    home = server(lab)
    command = lab.nodes[0].command(["hawser", "drill", "--yes"])
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as drill:
        drill.stdout.readline()
        for program in ("hawser", "clusvcadm", "clustat"):
            lab.nodes[0].kill(program, signal.SIGINT)
        assert drill.stdout.read().count("outage") == 2
    assert drill.returncode == 1 and server(lab) == home


@RELEASE
def test_a_database_on_an_empty_disk_needs_consent_and_names_the_way_back(lab, tmp_path):
    n1 = lab.nodes[0]
    lab_postgres.create(n1)
    unit = "postgresql@" + lab_postgres.CLUSTER.replace("/", "-")
    lab_systemd.drop_in(n1, unit + ".service", "slow", "[Service]\nExecStop=\nExecStop=/bin/sleep 3\n"
                        "ExecStop=-/usr/bin/pg_ctlcluster --skip-systemctl-redirect -m fast %i stop\n")
    n1.run("sh", "-ec", "systemctl daemon-reload; systemctl start postgresql " + unit, timeout=120, check=True)
    lab_postgres.query(n1, lab_postgres.SCHEMA)
    for node in lab.nodes[1:]:
        lab_postgres.create(node)
    (tmp_path / "empty").mkdir()
    with lab_disk.disk(str(tmp_path / "empty")) as device:
        add = f"add database --address 10.77.0.201 --config {lab_postgres.CONFIG} --storage {device} --own-unit stop"
        assert "will hide the tables" in hawser(n1, add, 1)
        said = hawser(n1, add + " --copied yes", 4)
        assert "systemctl enable --now postgresql" in said.split("after that removal")[1]
        n1.run("ccs_tool", "remove", "--wait", "service:db", timeout=120, check=True)
    for node in lab.nodes:
        node.run("pg_dropcluster", *lab_postgres.CLUSTER.split("/"), timeout=60, check=True)


@RELEASE
def test_a_replicated_database_is_added_and_drilled(lab):
    n1, n2, n3 = lab.nodes
    for node in (n1, n2):
        lab_postgres.create(node)
        node.run("pg_ctlcluster", *lab_postgres.CLUSTER.split("/"), "start", timeout=120, check=True)
    lab_postgres.query(n2, lab_postgres.SCHEMA + "; INSERT INTO written VALUES (7)")
    add = "add replicated --address 10.77.0.201 --config " + lab_postgres.CONFIG
    said = hawser(n3, add)
    assert "service:db runs on n2" in said and "--zone=ZONE --add-port=5432/tcp" in said
    wait_for(lambda: n3.run("hawser", "drill", "db", "--check", timeout=60).code == 0, "the standby",
             timeout=120, every=1)
    assert "Unchanged" in hawser(n1, add)
    assert hawser(n3, "drill db --yes").count("outage") == 2
    assert n3.run("psql", "-XAt", "-h", "10.77.0.201", "-U", "app", "postgres", "-c",
                  "SELECT id FROM written").out == "7\n"
    assert re.search(r"standby +n1", n3.run("hawser", "status", timeout=60).out)


@RELEASE
def test_a_removed_node_joins_anew_by_the_advice(lab):
    n1, _, n3 = lab.nodes
    n3.run("systemctl", "disable", "--now", "hawser.target", timeout=180, check=True)
    assert "remedy: systemctl start hawser.target" in hawser(n3, "status", 1)
    n1.run("sh", "-ec", "ccs_tool delnode n3; ccs_tool delfence power-n3", timeout=120, check=True)
    n3.run("sh", "-ec", re.search(r"d=.*", hawser(n3, "join", 1))[0], check=True)
    hawser(n1, ADD_NODE, 0, code_of(n3))
