# SPDX-License-Identifier: GPL-2.0-or-later
"""ccsd alone on a real corosync: versions reach all or nobody, through kills, stops, crashes and partitions."""
import re
import signal
import time

import pytest
from hawserlab import lab_ccsd, lab_chance, lab_conf, wait_for
from hawserlab.lab_ccsd import ccsd_pid, on_disk, propose, version, wait_version
from hawserlab.lab_cluster import STAGE

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "ccs_tool")
CONF = lab_conf.CLUSTER_CONF
READ = """
import ctypes, os, signal, subprocess, sys, time
ccs = ctypes.CDLL(sys.argv[1], use_errno=True)
d = ccs.ccs_force_connect(None, 0)
value = ctypes.c_char_p()
names = []
while ccs.ccs_get_list(d, b"/cluster/clusternodes/clusternode/@name", ctypes.byref(value)) == 0:
    names.append(value.value.decode())
print(" ".join(names))
assert ccs.ccs_get(d, b"/cluster/@nothing", ctypes.byref(value)) < 0 and ctypes.get_errno() == 61
# A connection sees a newer version at its next query, and a walk starts anew.
def version():
    assert ccs.ccs_get(d, b"/cluster/@config_version", ctypes.byref(value)) == 0
    return value.value.decode()
assert ccs.ccs_get_list(d, b"/cluster/@*", ctypes.byref(value)) == 0 and value.value == b"name=lab"
print(version())
if subprocess.run(["ccs_tool", "update", "/etc/cluster/next.conf"], stdout=subprocess.DEVNULL).returncode == 0:
    assert version() == "3"
    assert ccs.ccs_get_list(d, b"/cluster/@*", ctypes.byref(value)) == 0 and value.value == b"name=lab"
# A stopped ccsd costs one deadline, then what is at hand is given.
pid = int(open("/run/hawser/ccsd.pid").read())
os.kill(pid, signal.SIGSTOP)
start = time.monotonic()
assert [version() for _ in range(5)] == ["3"] * 5
assert time.monotonic() - start < 5
os.kill(pid, signal.SIGCONT)
assert ccs.ccs_lookup_nodename(d, b"N2-priv.example", ctypes.byref(value)) == 0 and value.value == b"n2"
assert ccs.ccs_force_connect(b"other", 0) < 0 and ctypes.get_errno() == 2
assert ccs.ccs_disconnect(d) == 0 and ccs.ccs_disconnect(d) < 0
"""


@pytest.fixture(name="lab", scope="module")
def one_lab():
    with lab_ccsd.make(3) as lab:
        yield lab


@pytest.fixture(name="nodes")
def fresh_nodes(lab):
    lab_ccsd.start_anew(lab)
    return lab.nodes


def test_update_reaches_all_at_once(nodes):
    start = time.monotonic()
    result = propose(nodes[1], 2)
    took = time.monotonic() - start
    assert result.code == 0, result
    assert result.out == "Config file updated from version 1 to 2\n\nUpdate complete.\n"
    wait_version(nodes, 2)
    assert took < 5, "an update among three idle nodes"
    same = {node.read(CONF) for node in nodes}
    assert len(same) == 1
    assert nodes[2].run("stat", "-c", "%a", CONF).out.strip() == "640"
    nodes[0].write("/etc/cluster/next.conf", lab_conf.cluster_conf(version=3, rm="", token=600))
    assert nodes[0].run("python3", "-c", READ, STAGE + "/lib/libccs.so.3", check=True, timeout=30).out == "n1 n2 n3\n2\n"
    wait_version(nodes, 3)


def test_a_change_that_a_running_cluster_cannot_take(nodes):
    n1 = nodes[0]
    text = lab_conf.cluster_conf(version=2, rm="", token=600)
    n1.write("/etc/cluster/new.conf", text.replace('name="n3" nodeid="3"', 'name="n3" nodeid="7"'))
    result = n1.run("ccs_tool", "update", "/etc/cluster/new.conf", timeout=20)
    assert result.code == 1 and re.search(r"/etc/cluster/new\.conf:\d+:\d+: nodeid=\"7\" of node \"n3\"", result.err), result
    assert [on_disk(n) for n in nodes] == ["1"] * 3


def test_an_edit_is_done_everywhere_or_not_at_all(nodes):
    n1, n2, n3 = nodes
    before = n1.read(CONF)
    result = n1.run("ccs_tool", "delnode", "n3", timeout=25)
    assert result.code == 1 and "is a member of the running cluster" in result.err and "nothing was changed" in result.err, result
    assert {node.read(CONF) for node in nodes} == {before}
    assert n1.run("ccs_tool", "addnode", "-n", "4", "-a", "n4-priv", "n4", timeout=25).code == 0
    wait_version(nodes, 2)
    assert 'name="n4"' in n3.read(CONF) and n1.read(CONF + ".old") == before
    # A disk that takes nothing any more: the version counts there as well, and who sent it hears of it.
    n3.run("sh", "-c", "mount --bind /etc/cluster /etc/cluster && mount -o remount,ro,bind /etc/cluster", check=True)
    result = n2.run("ccs_tool", "delnode", "n4", timeout=25)
    assert result.code == 0 and "Update complete." in result.out, result
    assert "n3 cannot write /etc/cluster/cluster.conf: Read-only file system" in result.err, result
    assert version(n3) == "3" and on_disk(n3) == "2"
    n3.run("umount", "/etc/cluster", check=True)
    assert n2.run("ccs_tool", "addnode", "-n", "4", "-a", "n4-priv", "n4", timeout=25).err.count("cannot write") == 0
    wait_version(nodes, 4)


def test_a_killed_ccsd_is_named_and_catches_up(nodes):
    n1, _, n3 = nodes
    n3.run("kill", "-9", ccsd_pid(n3), check=True)
    result = propose(n1, 2)
    assert result.code == 1 and "node 3" in result.err and "start ccsd there" in result.err, result
    assert n3.run("ccsd").code == 0
    wait_for(lambda: propose(n1, 3).code == 0, "the update to pass after ccsd is back", timeout=15)
    wait_version(nodes, 3)


def test_a_stopped_ccsd_ends_in_a_reason(nodes):
    n1, _, n3 = nodes
    pid = ccsd_pid(n3)
    n3.run("kill", "-STOP", pid, check=True)
    start = time.monotonic()
    result = propose(n1, 2)
    assert result.code == 1 and "node 3" in result.err, result
    assert time.monotonic() - start < 14
    n3.run("kill", "-CONT", pid, check=True)
    wait_for(lambda: propose(n1, 3).code == 0, "the update to pass after ccsd goes on", timeout=15)
    wait_version(nodes, 3)


def test_a_node_that_was_away_takes_the_newest(nodes):
    n1, n2, n3 = nodes
    n3.crash()
    wait_for(lambda: propose(n1, 2).code == 0, "the update among the two that are left", timeout=20)
    wait_version((n1, n2), 2)
    n3.boot()
    wait_version(nodes, 2, timeout=40)


def test_what_was_answered_survives_a_power_failure_of_all(nodes):
    assert propose(nodes[2], 2).code == 0
    for node in nodes:
        node.crash()
    for node in nodes:
        node.boot()
    wait_version(nodes, 2, timeout=40)
    wait_for(lambda: propose(nodes[0], 3).code == 0, "the cluster to go on", timeout=20)
    wait_version(nodes, 3)


def test_a_file_edited_by_hand_is_kept_aside(nodes):
    n1, _, n3 = nodes
    n3.crash()
    wait_for(lambda: propose(n1, 2).code == 0, "the update among the two that are left", timeout=20)
    by_hand = lab_conf.cluster_conf(version=9, rm="", token=600, post_join_delay=77)
    n3.write(CONF, by_hand)
    n3.boot()
    wait_for(lambda: on_disk(n3) == "2", "the cluster's version on n3", timeout=40)
    assert n3.read(CONF + ".unknown-v9") == by_hand
    wait_version(nodes, 2)


def save_edit(node, text):
    node.write(CONF, text, 0o640)
    wait_for(lambda: is_marked(node), "ccsd to mark the edit")


def is_marked(node):
    return bool(node.read("/var/lib/hawser/ccsd.unsent").strip("0\n"))


def restart_all_ccsd(nodes):
    for node in nodes:
        node.run("kill", "-9", ccsd_pid(node), check=True)
        wait_for(lambda n=node: not n.pids_of("ccsd"), "ccsd to end")
    for node in nodes:
        node.run("ccsd", check=True)


def test_a_restart_of_all_sends_no_unsent_edit(nodes):
    """Nor does a half-written file keep a node from starting. An edit that was copied by hand counts."""
    n1, n2, _ = nodes
    agreed = n1.read(CONF)
    edit = lab_conf.cluster_conf(version=2, rm="", token=600, post_join_delay=77)
    wait_for(lambda: all(lab_ccsd.history(node) for node in nodes), "the history of version 1")
    save_edit(n1, edit)
    save_edit(n2, "<cluster")
    n2.write(CONF + ".unknown-v0", "<earlier")
    restart_all_ccsd(nodes)
    wait_for(lambda: {node.read(CONF) for node in nodes} == {agreed}, "the agreed file on all nodes")
    wait_version(nodes, 1)
    assert n1.read(CONF + ".unknown-v2") == edit and n2.read(CONF + ".unknown-v0") == "<cluster"
    assert n2.read(CONF + ".unknown-v0.~1~") == "<earlier"
    wait_for(lambda: not is_marked(n1), "the mark to end with the edit")
    save_edit(n1, edit)
    n2.write(CONF, edit, 0o640)
    wait_for(lambda: not is_marked(n1) and not is_marked(n2), "the copy to end the mark")
    restart_all_ccsd(nodes)
    wait_version(nodes, 2)
    # What only a stopped cluster can take was sent, though in vain.
    save_edit(n1, lab_conf.raise_version(edit).replace('name="n3" nodeid="3"', 'name="n3" nodeid="7"'))
    assert "stop the cluster first" in n1.run("ccs_tool", "update", CONF, timeout=20).err
    wait_for(lambda: not is_marked(n1), "the refused update to end the mark")


def test_the_minority_commits_nothing(lab, nodes):
    n1, n2, n3 = nodes
    lab.partition([n1, n2], [n3])
    wait_for(lambda: propose(n1, 2).code == 0, "the majority to update", timeout=20)
    result = propose(n3, 2, rm='<service name="other"/>')
    assert result.code == 1 and "not quorate" in result.err, result
    assert on_disk(n3) == "1"
    lab.heal()
    wait_version(nodes, 2, timeout=40)
    assert len({node.read(CONF) for node in nodes}) == 1


def test_a_backup_that_is_restored_on_stopped_nodes_stays_in_force(nodes):
    for node in nodes:
        node.run("ccs_tool", "backup", "/var/lib/backup.tar.gz", timeout=25, check=True)
    saved = nodes[0].read(CONF)
    assert propose(nodes[0], 2, token=700).code == 0
    for node in nodes:
        node.run("kill", ccsd_pid(node), check=True)
        wait_for(lambda n=node: not n.pids_of("ccsd"), "ccsd to end")
    # n3 is forgotten, and starts with the later version.
    for node in nodes[:2]:
        node.run("ccs_tool", "restore", "-y", "/var/lib/backup.tar.gz", timeout=25, check=True)
    for node in reversed(nodes):
        node.run("ccsd", check=True)
    wait_version(nodes, 3)
    assert {node.read(CONF) for node in nodes} == {saved.replace('config_version="1"', 'config_version="3"')}


def test_history_rollback_and_edit(nodes):
    n1, n2, n3 = nodes
    conf = lab_conf.cluster_conf(version=2, rm="", token=600, post_join_delay=22)
    n2.write("/etc/cluster/new.conf", conf)
    assert n2.run("ccs_tool", "update", "/etc/cluster/new.conf", timeout=25).code == 0
    editor = "sed -i s/post_join_delay=.22./post_join_delay=\\\"33\\\"/"
    result = n3.run("sh", "-c", "EDITOR='%s' ccs_tool edit --yes" % editor, timeout=25)
    assert result.code == 0 and 'post_join_delay: "22" -> "33"' in result.out, result
    wait_version(nodes, 3)
    for node in nodes:
        wait_for(lambda n=node: [e["version"] for e in lab_ccsd.history(n)] == [3, 2, 1],
                 lambda n=node: "the history of %s: %s" % (n.name, lab_ccsd.history(n)))
        entries = lab_ccsd.history(node)
        assert [(e["who"], e["node"]) for e in entries] == [("root", "n3"), ("root", "n2"), ("", "")]
        assert node.run("ccs_tool", "history", "2").out == conf
    assert nodes[0].run("stat", "-c", "%a", "/var/lib/hawser/history").out.strip() == "700"
    result = n1.run("ccs_tool", "rollback", "--yes", "2", timeout=25)
    assert result.code == 0 and 'post_join_delay: "33" -> "22"' in result.out, result
    wait_version(nodes, 4)
    assert n2.read(CONF) == conf.replace('config_version="2"', 'config_version="4"')
    wait_for(lambda: lab_ccsd.history(n3)[0]["who"] == "root (rollback to 2)", "the rollback in n3's history")
    # It outlives all nodes, and a node that was away misses only what it missed.
    n3.crash()
    wait_for(lambda: propose(n1, 5).code == 0, "the update among the two that are left", timeout=20)
    wait_for(lambda: propose(n1, 6).code == 0, "a second one", timeout=20)
    n3.boot()
    wait_version(nodes, 6, timeout=40)
    wait_for(lambda: [e["version"] for e in lab_ccsd.history(n3)] == [6, 4, 3, 2, 1],
             lambda: "the history of n3: %s" % lab_ccsd.history(n3))


def test_a_document_of_4_mib_and_1000_services(nodes):
    services = "\n".join('<service name="s%d" autostart="0"><script name="s%d" file="/etc/init.d/s%d"/></service>'
                         % (k, k, k) for k in range(1000))
    text = lab_conf.cluster_conf(version=2, rm=services, token=600)
    text = text.replace("<rm>", "<!-- %s -->\n<rm>" % ("long " * ((4 * 1024 * 1024 - len(text) - 100) // 5)))
    assert 4 * 1024 * 1024 - 200 < len(text) < 4 * 1024 * 1024
    nodes[1].write("/etc/cluster/new.conf", text)
    result = nodes[1].run("ccs_tool", "update", "/etc/cluster/new.conf", timeout=40)
    assert result.code == 0, result
    wait_version(nodes, 2)
    assert {node.read(CONF) for node in nodes} == {text}
    assert lab_ccsd.query(nodes[2], "/cluster/rm/service[1000]/@name") == "s999"
    # A node that joins gets it as well.
    nodes[0].crash()
    nodes[0].write(CONF, lab_conf.cluster_conf(rm="", token=600))
    nodes[0].boot()
    wait_version(nodes, 2, timeout=60)
    assert nodes[0].read(CONF) == text
    nodes[1].write("/etc/cluster/new.conf", text.replace("<rm>", " " * 300 + "<rm>"))
    result = nodes[1].run("ccs_tool", "update", "/etc/cluster/new.conf", timeout=40)
    assert result.code == 1 and "larger than 4 MiB" in result.err, result


def test_kills_during_updates_lose_nothing(nodes):
    """ccsd is killed at random instants while versions are proposed: what was answered "complete" is never lost."""
    rng = lab_chance.chance()
    done = 1
    answered = 0
    for number in range(2, 22):
        victim = nodes[number % 3]
        proposer = nodes[(number + 1) % 3] if number % 4 else victim
        pid = ccsd_pid(victim)
        lab_chance.kill_within(victim, rng, pid, 150, "ccsd")
        result = propose(proposer, number)
        if result.code == 0:
            done = number
            answered += 1
        wait_for(lambda v=victim, p=pid: ccsd_pid(v) != p and version(v) != "",
                 lambda v=victim: "ccsd to be back on %s: %s" % (v.name, v.run("ps", "ax").out))
    wait_for(lambda: len({version(n) for n in nodes}) == 1, "all to agree", timeout=20)
    assert answered > 5, "the kills left nothing to look at"
    assert int(version(nodes[0])) >= done
    assert len({node.read(CONF) for node in nodes}) == 1
    wait_for(lambda: propose(nodes[0], 50).code == 0, "the cluster to go on", timeout=20)
    wait_version(nodes, 50)


def test_ccsd_leaves_no_trace(nodes):
    n1 = nodes[0]

    def shm():
        return set(n1.run("ls", "/dev/shm", check=True).out.split())

    # cmand opens its connections after the node is a member.
    wait_for(lambda: "new=applied" in n1.log("cmand.log").rpartition(" starts\n")[2], "cmand to have started")
    before = shm()
    for _ in range(30):
        assert version(n1) == "1"
    wait_for(lambda: shm() <= before, lambda: "/dev/shm to lose %s" % sorted(shm() - before))
    n1.run("kill", "-%d" % signal.SIGTERM, ccsd_pid(n1), check=True)
    wait_for(lambda: not n1.pids_of("ccsd"), "ccsd to end")
