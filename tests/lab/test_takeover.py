# SPDX-License-Identifier: GPL-2.0-or-later
"""hawser takeover beside real Pacemaker under systemd, with clients that never pause."""
import contextlib
import json
import os
import re
import subprocess
import time

import pytest

from hawserlab import LabError, lab_postgres, lab_site, wait_for
from hawserlab.lab_conf import CLUSTER_CONF, URL
from hawserlab.lab_site import DB_VIP, SLOW, placement, sh

pytestmark = pytest.mark.needs("hawser")
RELEASE = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
STEPS = 7


def codes(leader):
    others = [node for node in leader.lab.nodes if node is not leader]
    return "\n".join(sh(node, "hawser takeover --offer --background") for node in others)


def takeover(leader, words="", code=0, text=None):
    got = leader.run("sh", "-c", f"hawser takeover {words} 2>&1", text=text or codes(leader), timeout=3 * SLOW)
    print(f"{leader.name}# hawser takeover {words}\n{got.out}")
    assert got.code == code
    return got.out


def interrupt(lab, number, *words):
    """Kills a run on the first node in that step of its output, once the last node has the step on record."""
    def serial():
        return json.loads(lab.nodes[-1].read("/var/lib/hawser/takeover.json") or "{}").get("serial")

    with subprocess.Popen(lab.nodes[0].command(["hawser", "takeover", *words]), stdin=subprocess.PIPE, text=True,
                          stdout=subprocess.PIPE) as child:
        child.stdin.write(codes(lab.nodes[0]))
        child.stdin.close()
        assert any(line.startswith(f"{number}. ") for line in child.stdout)
        before = serial()
        with contextlib.suppress(LabError):  # it may have been there already
            wait_for(lambda: serial() != before, "the record", 0.5)
        lab.nodes[0].kill("hawser", 9)


def services(node):
    return {s["name"]: s for s in json.loads(node.run("clustat", "--json", timeout=60).out or "{}").get("services", [])}


def processes(lab):
    return [sorted(node.pids_of("nginx")) + sorted(node.pids_of("worker"))[:1] for node in lab.nodes]


def units(lab):
    return {sh(node, "echo $(systemctl is-enabled pacemaker hawser.target) $(systemctl is-active pacemaker rgmanager)")
            for node in lab.nodes}


def is_pacemakers(lab):
    return (units(lab) == {"enabled disabled active inactive"}
            and not re.search('hawser-takeover|"maintenance-mode" value="true', sh(lab.nodes[0], "cibadmin -Q"))
            and not any(node.read(CLUSTER_CONF) or sh(node, "find /run/systemd/system -name '*hawser*' -type f")
                        for node in lab.nodes))


def is_hawsers(lab):
    return (units(lab) == {"disabled enabled inactive active"}
            and not any(re.search('maintenance=|_delay="-1"', node.read(CLUSTER_CONF)) for node in lab.nodes)
            and not any(sh(node, "find /run/systemd/system -name 50-pacemaker.conf") for node in lab.nodes))


@contextlib.contextmanager
def undisturbed(lab):
    """The web server and the workers keep their processes, no request fails, and nobody is fenced."""
    before, offs = processes(lab), [len(node.bmc.offs()) for node in lab.nodes]
    watch = lab.clients[0].watch(URL, interval=0.05, timeout=30)
    watch.first_good_after(0)
    yield
    watch.first_good_after(time.time())
    watch.stop()
    assert not watch.failed()
    assert processes(lab) == before and [len(node.bmc.offs()) for node in lab.nodes] == offs


@pytest.fixture(scope="class", name="pair")
def pair_fixture():
    with lab_site.site(2) as lab:
        yield lab


class TestPair:
    """In this order, on one site."""

    def test_no_tool_advises_what_would_stop_pacemaker(self, pair):
        node = pair.nodes[0]
        sh(node, "hawser import --output " + CLUSTER_CONF)
        for command in ("cman_tool check", "cman_tool join", "cman_tool leave", "hawser status", "hawser init x",
                        "hawser join", "clustat --problems"):
            got = node.run("sh", "-c", command + " 2>&1", timeout=SLOW)
            assert got.code and "hawser takeover" in got.out, got.out
            assert not re.search(r"systemctl (dis|en)able|systemctl st|leave (first|force)", got.out), got.out
        with undisturbed(pair):
            assert node.run("systemctl", "start", "hawser.target", timeout=SLOW).code
            sh(node, "systemctl stop hawser.target; systemctl reset-failed; rm " + CLUSTER_CONF)
            assert len(placement(pair)["worker"]) == 2

    def test_nothing_changes_unless_the_probes_agree_with_pacemaker(self, pair):
        n1 = pair.nodes[0]
        idle = next(node for node in pair.nodes if [node.name] != placement(pair)["nginx"])
        before, code = sh(n1, "cibadmin -Q -o configuration"), codes(n1)
        assert "These keep running" in takeover(n1, "--check", 3, code)
        sh(idle, "systemctl start nginx")
        assert f"nginx is active on {idle.name}" in takeover(n1, "", 1, code)
        sh(idle, "systemctl stop nginx")
        sh(n1, "hawser import --output /etc/edited.conf")
        n1.write("/etc/edited.conf", n1.read("/etc/edited.conf").replace(" workdir=", ' pidfile="/run/x" workdir='))
        assert "Pacemaker runs worker on n2, but the probe" in takeover(n1, "/etc/edited.conf", 1, code)
        sh(n1, "hawser import --force --output /etc/edited.conf; sed -i 's,</fencedevices>,"
           '<fencedevice name="pill" agent="fence_sbd" devices="/dev/null"/>&,\' /etc/edited.conf')
        assert "would then fence nobody" in takeover(n1, "--force /etc/edited.conf", 1, code)
        assert sh(n1, "cibadmin -Q -o configuration") == before and is_pacemakers(pair)

    def test_the_services_go_to_hawser_and_back_undisturbed(self, pair):
        n1, n2 = pair.nodes
        before = placement(pair)
        with undisturbed(pair):
            takeover(n1)
            assert is_hawsers(pair) and [services(n2)["service:web"]["owner"]] == before["nginx"]
            assert "already" in takeover(n2)
            takeover(n2, "--back")
            assert is_pacemakers(pair) and placement(pair) == before

    @RELEASE
    def test_maintenance_mode_stays_while_a_node_is_away(self, pair):
        n1, n2 = pair.nodes
        with undisturbed(pair):
            interrupt(pair, 4)
            sh(n2, "systemctl stop pacemaker")
            assert "stays in maintenance mode while n2" in takeover(n1, "--back", 1)
            assert "unfinished" in n2.run("hawser", "status").err
            sh(n2, "systemctl start pacemaker")
            placement(pair)
            takeover(n1, "--back")
            assert is_pacemakers(pair)

    @RELEASE
    @pytest.mark.parametrize("step", range(2, STEPS + 1))
    def test_an_interrupted_run_is_resumed_or_undone_on_another_node(self, pair, step):
        n2 = pair.nodes[1]
        with undisturbed(pair):
            interrupt(pair, step)
            takeover(n2, "--back")
            assert is_pacemakers(pair)
            interrupt(pair, step)
            takeover(n2)
            assert is_hawsers(pair)
            interrupt(pair, min(STEPS + 1 - step, STEPS - 2), "--back")
            takeover(n2)
            assert is_hawsers(pair)
            interrupt(pair, min(STEPS + 1 - step, STEPS - 2), "--back")
            takeover(n2, "--back")
            assert is_pacemakers(pair)


@RELEASE
@pytest.mark.parametrize("count, agent", [(2, "pgsqlms"), (3, "pgsql")])
def test_a_database_loses_no_write_and_a_crash_fails_over(count, agent):
    def in_sync():
        copies = [s["replica"] for s in services(leader).values() if "replica" in s]
        return sum(copy["role"] == "standby" and copy["in_sync"] for copy in copies) == count - 1

    def owner(service):
        return lab.node(services(leader)[service]["owner"])

    with lab_site.site(count) as lab:
        lab_site.add_database(lab, agent)
        leader = lab.nodes[-1]
        with lab_postgres.Writer(lab, [DB_VIP]) as writer:
            begun = writer.first_after(0)
            with undisturbed(lab):
                database = re.search(r"must restart.*: (\S+)", takeover(leader))[1]
                wait_for(in_sync, "the standbys", SLOW, 1)
                print("longest pause of the writes:", writer.longest_pause(begun))
                successor = next(node for node in lab.nodes if node is not owner(database))
                sh(leader, f"clusvcadm -r {database} -m {successor.name}")
                wait_for(in_sync, "the standbys", SLOW, 1)
                begun = time.time()
                takeover(leader, "--back")
                assert is_pacemakers(lab) and lab_site.wait_streaming(lab) is successor
                print("on the way back:", writer.longest_pause(begun))
                takeover(leader)
                wait_for(in_sync, "the standbys", SLOW, 1)
            assert owner(database) is successor
            for service in database, "service:web":
                victim = owner(service)
                leader = next(node for node in lab.nodes if node is not victim)
                victim.crash()
                writer.first_after(time.time())
                wait_for(lambda: lab.clients[0].ask(URL)[0].text == "shop", "the page", SLOW, 0.2)
                wait_for(in_sync, "the return of " + victim.name, SLOW, 1)
            assert writer.verify(owner(database)) > 100
