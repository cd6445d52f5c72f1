# SPDX-License-Identifier: GPL-2.0-or-later
"""The guard lock goes where its service goes, and keeps a second copy from starting."""
import signal

import pytest
from hawserlab import lab_cluster, lab_conf, lab_witness, wait_for

pytestmark = pytest.mark.needs("rgmanager", "rg_test", "dlmd", "libexec/hawser/hawser-guard")
SERVICE = lab_conf.script_service("w", "/etc/cluster/witness-w").replace("<service ", '<service guard="1" ')


@pytest.fixture(name="cluster", scope="module")
def three_nodes():
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(rm=SERVICE), scripts=["w"], boot_delay=1)
    with cluster.lab:
        for node in cluster.lab.nodes:
            node.write("/etc/hawser-lab/dlmd", "")
        cluster.start()
        yield cluster


def roles(cluster):
    owner = cluster.lab.node(cluster.wait_service("service:w").owner)
    return owner, next(n for n in cluster.lab.nodes if n is not owner)


def test_a_start_by_hand_elsewhere_is_refused(cluster):
    owner, other = roles(cluster)
    done = other.run("rg_test", "test", lab_conf.CLUSTER_CONF, "start", "service", "w", timeout=120)
    assert done.code and "the guard lock is not free" in done.out + done.err, done
    assert lab_witness.current(cluster.lab, "w") == [owner.name]


@pytest.mark.parametrize("frozen", [False, True])
def test_the_lock_follows_a_move_by_hand_in_maintenance_mode(cluster, frozen):
    owner, other = roles(cluster)
    if frozen:
        owner.run("clusvcadm", "-Z", "w", timeout=60, check=True)
    owner.run("ccs_tool", "maintenance", "on", timeout=60, check=True)
    owner.run("/etc/cluster/witness-w", "stop", check=True)
    other.run("/etc/cluster/witness-w", "start", check=True)
    owner.run("ccs_tool", "maintenance", "off", timeout=60, check=True)
    cluster.wait_service("service:w", owner=other.name)
    wait_for(lambda: other.name in owner.run("dlm_tool", "holders", "rgmanager", "w").out, "the lock on the new owner")
    if frozen:
        owner.run("clusvcadm", "-U", "w", timeout=60, check=True)


def test_maintenance_mode_does_not_end_where_the_lock_cannot_be_taken(cluster):
    owner, other = roles(cluster)
    other.run("sh", "-c", "kill $(cat /run/hawser/dlmd.pid)", check=True)
    wait_for(lambda: not other.pids_of("dlmd"), "the end of dlmd")
    wait_for(lambda: "lock, does not run" in " ".join(owner.run("clustat", "--survival").out.split()), "the finding")
    owner.run("ccs_tool", "maintenance", "on", timeout=60, check=True)
    owner.run("/etc/cluster/witness-w", "stop", check=True)
    other.run("/etc/cluster/witness-w", "start", check=True)
    done = owner.run("ccs_tool", "maintenance", "off", timeout=60)
    assert done.code and "its end would stop service:w on " + other.name in done.err, done
    other.run("dlmd", check=True)
    owner.run("ccs_tool", "maintenance", "off", timeout=60, check=True)
    cluster.wait_service("service:w", owner=other.name)


def test_a_new_guard_waits_for_dlmd(cluster):
    def set_guard(value):
        owner.write("/var/s.xml", SERVICE.replace('guard="1"', 'guard="%d"' % value))
        owner.run("ccs_tool", "put", "--wait", "/var/s.xml", timeout=90)

    owner, _ = roles(cluster)
    set_guard(0)
    owner, _ = roles(cluster)
    owner.run("sh", "-c", "kill $(cat /run/hawser/dlmd.pid)", check=True)
    wait_for(lambda: not owner.pids_of("dlmd"), "the end of dlmd")
    set_guard(1)
    wait_for(lambda: "needs dlmd" in " ".join(owner.run("clusvcadm", "--why", "w").out.split()), "the refusal")
    assert lab_witness.current(cluster.lab, "w") == [owner.name]
    owner.run("dlmd", check=True)
    wait_for(lambda: owner.name in owner.run("dlm_tool", "holders", "rgmanager", "w").out, "the lock")


def test_no_former_owner_is_fenced_after_an_outage_of_the_switch(cluster):
    lab = cluster.lab
    for node in lab.nodes:
        node.run("clusvcadm", "-r", "w", "-m", node.name, timeout=60)
        cluster.wait_service("service:w", owner=node.name)
    offs = [len(node.bmc.offs()) for node in lab.nodes]
    lab.partition(*([node] for node in lab.nodes))
    wait_for(lambda: all(cluster.fence_ls(n).get("victim count") == "2" for n in lab.nodes), "the split")
    wait_for(lambda: all(n.run("test", "-s", "/run/hawser/dlmd.spaces").code == 0 for n in lab.nodes), "idle nodes")
    lab.heal()
    wait_for(lambda: lab_witness.current(lab, "w"), "the service to start", timeout=90)
    cluster.wait_members()
    assert [len(node.bmc.offs()) for node in lab.nodes] == offs
    assert roles(cluster)[0].run("test", "-s", "/run/hawser/dlmd.spaces").code, "the owner has the lock"
    lab_witness.check_never_twice(lab, "w")


def test_an_owner_whose_stop_outlasts_the_outage_is_not_fenced(cluster):
    # corosync may merge the nodes in two steps. Only the node with the highest id loses each of them.
    lab, owner = cluster.lab, cluster.lab.nodes[-1]
    owner.run("clusvcadm", "-r", "w", "-m", owner.name, timeout=60)
    cluster.wait_service("service:w", owner=owner.name)
    owner.run("sed", "-i", '1a while [ "$1" = stop ] && [ -e /run/slow ]; do sleep 0.1; done', "/etc/cluster/witness-w",
              check=True)
    owner.run("touch", "/run/slow", check=True)
    boots = [node.boots() for node in lab.nodes]
    lab.partition(*([node] for node in lab.nodes))
    wait_for(lambda: all(cluster.fence_ls(n).get("victim count") == "2" for n in lab.nodes), "the split")
    lab.heal()
    try:
        wait_for(lambda: "stops its services" in cluster.said(lab.nodes[0], "fence_tool", "ls"),
                 "the wait for the stop")
    finally:
        owner.run("rm", "/run/slow", check=True)
    cluster.wait_members()
    cluster.wait_service("service:w")
    assert [node.boots() for node in lab.nodes] == boots
    lab_witness.check_never_twice(lab, "w")


def test_the_lock_follows_a_move_and_a_crash(cluster):
    owner, other = roles(cluster)
    owner.run("clusvcadm", "-r", "w", "-m", other.name, timeout=60, check=True)
    cluster.wait_service("service:w", owner=other.name)
    other.crash()
    cluster.wait_service("service:w", away_from=other.name, node=owner)
    cluster.wait_members()
    lab_witness.check_never_twice(cluster.lab, "w")


def test_a_former_owner_shuts_down(cluster):
    owner, other = roles(cluster)
    boots = owner.boots()
    for daemon in ("rgmanager", "dlmd"):
        owner.run("sh", "-c", "kill -%d $(cat /run/hawser/%s.pid)" % (signal.SIGTERM, daemon), check=True)
        wait_for(lambda daemon=daemon: not owner.pids_of(daemon), "the end of " + daemon, timeout=60)
    cluster.wait_service("service:w", away_from=owner.name, node=other)
    assert owner.is_up() and owner.boots() == boots
