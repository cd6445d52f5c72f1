# SPDX-License-Identifier: GPL-2.0-or-later
"""rgmanager and its tools as an operator meets them: three nodes, two witness services."""
import json
import signal
import time

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager", "clustat", "clusvcadm")
V, W = "service:v", "service:w"
RM = lab_conf.script_service("v", "/etc/cluster/witness-v", recovery="restart") + lab_conf.script_service(
    "w", "/etc/cluster/witness-w")


@pytest.fixture(name="cluster", scope="module")
def three_nodes():
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(rm=RM), scripts=["v", "w"], boot_delay=1)
    with cluster.lab:
        cluster.start()
        yield cluster


@pytest.fixture(autouse=True)
def both_started(cluster):
    for name, service in cluster.status().services.items():
        if service.state in ("disabled", "stopped", "failed"):  # as a failed test before this one left it
            for option in ("-u", "-d " + name, "-e " + name):
                cluster.lab.nodes[0].run("clusvcadm", *option.split(), timeout=30)
        cluster.wait_service(name)
    yield
    for name in ("v", "w"):
        lab_witness.check_never_twice(cluster.lab, name)


def adm(node, *args, code=0):
    result = node.run("clusvcadm", *args, timeout=30)
    assert result.code == code, result
    return result.out


def test_operations_and_their_messages(cluster):
    n1, n2, n3 = cluster.lab.nodes
    assert adm(n3, "-r", "w", "-m", "n2") == ("Trying to relocate service:w to n2...Success\n"
                                              "service:w is now running on n2\n")
    assert adm(n3, "-d", "w") == "Local machine disabling service:w...Success\n"
    assert cluster.status().services[W].state == "disabled" and lab_witness.current(cluster.lab, "w") == []
    assert adm(n3, "-r", "w", code=248).endswith("Invalid operation for resource\n")
    assert adm(n3, "-e", "w") == ("Local machine trying to enable service:w...Success\n"
                                  "service:w is now running on n3\n")
    assert adm(n1, "-e", "w").endswith("Service is already running\n")
    assert adm(n1, "-R", "w") == "Local machine trying to restart service:w...Success\n"
    assert lab_witness.current(cluster.lab, "w") == ["n3"]
    assert adm(n1, "-e", "nothing", code=252).endswith("Service does not exist\n")
    assert "Closest match: 'n2'" not in adm(n1, "-r", "w", "-m", "n", code=1)
    assert adm(n2, "-Z", "w").endswith("Success\n")
    assert cluster.status().services[W].flags == "frozen"
    assert adm(n2, "-d", "w", code=245).endswith("Failure: Service is frozen\n")
    assert adm(n2, "-U", "w").endswith("Success\n")
    assert adm(n1, "-l") == "Resource groups locked\n" and adm(n2, "-S") == "Resource groups locked\n"
    assert adm(n1, "-R", "w", code=250)
    assert adm(n3, "-u") == "Resource groups unlocked\n"
    assert n1.run("clustat", "-s", "w").code == 0
    assert adm(n1, "-s", "w").endswith("Success\n")
    assert n1.run("clustat", "-s", "w").code == 110
    assert adm(n1, "-e", "w", "-F")
    assert cluster.status().services[W].owner == "n1"


def test_failed_check_restarts_in_place_or_relocates(cluster):
    owner = {name: cluster.wait_service(name).owner for name in (V, W)}
    for name in ("v", "w"):
        # The program ends by itself, as a crash would.
        cluster.lab.node(owner["service:" + name]).run("/etc/cluster/witness-" + name, "stop", check=True)
    wait_for(lambda: len(lab_witness.runs(cluster.lab, "v")) >= 2, "v to be restarted")
    moved = wait_for(lambda: [n for n in lab_witness.current(cluster.lab, "w") if n != owner[W]], "w to move")
    cluster.wait_service(V, owner=owner[V])
    cluster.wait_service(W, owner=moved[0])


def test_a_drained_node_is_left_and_the_history_tells_it(cluster):
    n1, n2, n3 = cluster.lab.nodes
    adm(n1, "-r", "w", "-m", "n3")
    dry = adm(n1, "--drain", "n3", "--dry-run")
    assert "service:w  n3 -> n" in dry and "n3: n3 is drained" in dry, dry
    assert "drained" not in n1.run("clustat").out
    assert adm(n1, "--drain", "n3", "--wait") == ("n3 is drained: no service starts there\n"
                                                  "No service runs there any more\n")
    assert "Online, rgmanager, drained" in n2.run("clustat").out
    assert cluster.wait_service(W).owner != "n3"
    assert adm(n2, "-r", "w", "-m", "n3", code=239).endswith("running on original owner\n")
    trip = json.loads(n2.run("clustat", "--history", "w", "--json", check=True).out)["history"][-1]
    assert trip["from"] == "n3" and trip["stages"][0]["why"] == "n3 is drained", trip
    assert [s["stage"] for s in trip["stages"]][:4] == ["stopping", "stopped", "decided", "started"], trip
    # Its rgmanager starts anew, and it is still drained.
    n3.kill("rgmanager", signal.SIGTERM)
    wait_for(lambda: not n3.pids_of("rgmanager"), "rgmanager to end")
    n3.run("rgmanager", check=True)
    cluster.wait_members()
    assert "drained" in n3.run("clustat").out
    assert adm(n3, "--undrain", "n3") == "n3 takes services again\n"


def test_a_drain_names_a_service_that_fails_to_stop(cluster):
    n1, _, n3 = cluster.lab.nodes
    script = n3.read("/etc/cluster/witness-w")
    adm(n1, "-r", "w", "-m", "n3")
    n3.write("/etc/cluster/witness-w", script.replace("\n", '\n[ "$1" != stop ] || exit 1\n', 1), 0o755)
    try:
        said = adm(n1, "--drain", "n3", "--wait", code=241)
        assert "service:w has failed, and may still run there" in said and "No service runs" not in said
    finally:
        n3.write("/etc/cluster/witness-w", script, 0o755)
        adm(n1, "-d", "w")
        adm(n1, "--undrain", "n3")
    assert lab_witness.current(cluster.lab, "w") == []
    adm(n1, "-e", "w")


def test_a_drain_names_a_service_whose_first_stop_has_failed_there(cluster):
    n1, _, n3 = cluster.lab.nodes
    script = n3.read("/etc/cluster/witness-w")
    adm(n1, "-r", "w", "-m", "n2")
    adm(n1, "-d", "w")
    n3.kill("rgmanager", signal.SIGTERM)
    wait_for(lambda: not n3.pids_of("rgmanager"), "the end of rgmanager on n3")
    n3.write("/etc/cluster/witness-w", script.replace("\n", '\n[ "$1" != stop ] || exit 1\n', 1), 0o755)
    try:
        n3.run("rgmanager", check=True)
        cluster.wait_service(W, state="failed")
        assert "service:w has failed, and may still run there" in adm(n1, "--drain", "n3", "--wait", code=241)
        services = json.loads(n1.run("clustat", "--json", check=True).out)["services"]
        assert [s.get("may_be_active_on") for s in services] == [None, ["n3"]]
    finally:
        n3.write("/etc/cluster/witness-w", script, 0o755)
        adm(n1, "-d", "w")
        adm(n1, "--undrain", "n3")
    cluster.wait_members()


def test_a_drain_does_not_wait_for_locked_services(cluster):
    n1 = cluster.lab.nodes[0]
    owner = cluster.wait_service(W).owner
    adm(n1, "-l")
    try:
        assert "service:w stays there: the services are locked" in adm(n1, "--drain", owner, "--wait", code=241)
    finally:
        adm(n1, "--undrain", owner)
        adm(n1, "-u")


def test_a_drain_does_not_call_a_lost_node_empty():
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(rm=RM), scripts=["v", "w"], boot_delay=1)
    with cluster.lab as lab:
        n1, _, n3 = lab.nodes
        cluster.start()
        cluster.wait_service(W)
        n1.run("clusvcadm", "-r", "w", "-m", "n3")
        cluster.wait_service(W, owner="n3")
        n3.bmc.stop()
        n3.crash()
        cluster.wait_service(W, state="recovering", node=n1)
        assert "n3 is lost and not fenced yet" in adm(n1, "--drain", "n3", "--wait", code=241)


def test_all_nodes_tell_the_same(cluster):
    seen = [json.loads(n.run("clustat", "--json", check=True).out)["services"] for n in cluster.lab.nodes]
    assert seen[0] == seen[1] == seen[2]


def test_daemon_that_hangs_does_not_hang_the_tools(cluster):
    other = cluster.lab.nodes[0]
    other.kill("rgmanager", signal.SIGSTOP)
    try:
        for argv in (("clustat",), ("clusvcadm", "-d", "w"), ("clusvcadm", "-S")):
            assert other.run(*argv, timeout=60).code is not None, "%s never ended" % (argv,)
        assert "Timed out waiting for a response" in other.run("clustat").err
    finally:
        other.kill("rgmanager", signal.SIGCONT)
    cluster.wait_members()


def test_tool_follows_an_operation_through_a_stall_of_the_daemon(cluster):
    n1, n2, _ = cluster.lab.nodes
    script = "/etc/cluster/witness-w"
    stall = "case $1 in start | stop) pkill -STOP -x rgmanager; sleep 4; pkill -CONT -x rgmanager ;; esac"
    n1.run("clusvcadm", "-r", "w", "-m", "n1", timeout=30)
    cluster.wait_service(W, owner="n1")
    original = n2.read(script)
    n2.write(script, original.replace("\n", "\n%s\n" % stall, 1), 0o755)
    try:
        assert adm(n2, "-r", "w", "-m", "n2").endswith("service:w is now running on n2\n")
        assert "No service runs there any more" in adm(n2, "--drain", "n2", "--wait")
    finally:
        n2.write(script, original, 0o755)
        wait_for(lambda: n2.run("clusvcadm", "--undrain", "n2").code == 0, "the end of the drain")


def test_orderly_end_hands_services_over(cluster):
    node = cluster.lab.node(cluster.wait_service(W).owner)
    node.kill("rgmanager", signal.SIGTERM)
    wait_for(lambda: not node.pids_of("rgmanager"), "rgmanager to end")
    rest = [n for n in cluster.lab.nodes if n is not node]
    new = cluster.wait_service(W, node=rest[0]).owner
    assert new != node.name and lab_witness.current(cluster.lab, "w") == [new]
    assert node.run("clustat").code == 0, "members are shown without the daemon"
    node.run("rgmanager", check=True)
    cluster.wait_members()


def test_its_node_stays_in_the_fence_domain(cluster):
    """Once it had left in order nobody would fence it when it is lost, and its services would run on."""
    node = cluster.lab.nodes[1]
    done = node.run("fence_tool", "leave", "-w", timeout=30)
    assert done.code == 1 and "rgmanager runs on this node" in done.err, done
    node.kill("fenced", signal.SIGTERM)
    wait_for(lambda: "fdom.end_waits" in node.run("fence_tool", "dump").out, "fenced to say what it waits for")
    assert cluster.fence_ls(node)["member count"] == "3"
    node.kill("rgmanager", signal.SIGTERM)
    wait_for(lambda: not node.pids_of("fenced"), "fenced to end behind rgmanager", timeout=30)
    assert cluster.fence_ls(cluster.lab.nodes[0])["victim count"] == "0"
    node.run("fenced", check=True)
    node.run("fence_tool", "join", "-w", timeout=30, check=True)
    node.run("rgmanager", check=True)
    cluster.wait_members()
