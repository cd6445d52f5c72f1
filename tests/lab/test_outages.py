# SPDX-License-Identifier: GPL-2.0-or-later
"""A switch that reboots costs no node, and a room that goes dark needs no person."""
import os
import time

import pytest
from hawserlab import lab_cluster, lab_conf, lab_qnetd, lab_watchdog, lab_witness, wait_for

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager")
W = "service:w"
RM = lab_conf.script_service("w", "/etc/cluster/witness-w")
LONG = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")), reason="release tier: HAWSER_VM_ROUNDS=1")


def switched_off(cluster):
    return [node.name for node in cluster.lab.nodes if node.bmc.offs()]


def isolate_all(cluster):
    cluster.lab.partition(*([node] for node in cluster.lab.nodes))


def test_only_a_node_that_holds_something_is_fenced_after_an_outage():
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(3, token=1000, post_join_delay=60, rm=RM), scripts=["w"],
                               boot_delay=600)
    with cluster.lab as lab:
        n1, n2, n3 = lab.nodes
        cluster.start()
        cluster.wait_service(W)
        n1.run("clusvcadm", "-r", "w", "-m", "n2", timeout=30)
        cluster.wait_service(W, owner="n2")
        n3.write("/run/hawser/dlmd.spaces", "")  # as a dlmd leaves it that has died in a lock space
        isolate_all(cluster)
        wait_for(lambda: all(cluster.fence_ls(n).get("victim count") == "2" for n in lab.nodes), "the split")
        wait_for(lambda: not lab_witness.current(lab, "w"), "the service to stop")
        lab.partition([n1, n2], [n3])
        wait_for(lambda: "it came back and has stopped everything" in n1.log("fenced.log"), "the first return")
        lab.heal()
        wait_for(lambda: lab_witness.current(lab, "w"), "the service to start", timeout=90)
        assert switched_off(cluster) == ["n3"]
        assert "it is in a lock space" in n1.log("fenced.log")
        lab_witness.check_never_twice(lab, "w")


@LONG
@pytest.mark.parametrize("nodes", [3, 5])
def test_outages_of_any_length_switch_nobody_off(nodes):
    cluster = lab_cluster.make(nodes, lab_conf.cluster_conf(nodes, token=3000, post_join_delay=6, rm=RM), scripts=["w"])
    with cluster.lab as lab:
        cluster.start()
        cluster.wait_service(W)
        for seconds in (3, 4, 5, 5.5, 6, 6.5, 7, 9, 14, 60):
            isolate_all(cluster)
            time.sleep(seconds)
            lab.heal()
            time.sleep(7)  # token and consensus: the ring may still break
            cluster.wait_members()
            cluster.wait_service(W)
            assert not switched_off(cluster), "after %s s" % seconds
        lab_witness.check_never_twice(lab, "w")


@LONG
def test_the_room_without_the_vote_resets_before_its_service_moves():
    dog = '<fencedevice name="dog" agent="fence_watchdog" device="%s"/>' % lab_watchdog.DEVICE
    conf = lab_conf.cluster_conf(2, cman=lab_qnetd.QDEVICE, token=3000, post_join_delay=60, rm=RM,
                                 methods={1: ["dog"], 2: ["dog"]}, devices={"dog": dog})
    cluster = lab_cluster.make(2, conf, scripts=["w"], systemd=True, boot_delay=3)
    with cluster.lab as lab, lab_watchdog.watchdogs(lab):
        n1, n2 = lab.nodes
        cluster.start()
        cluster.wait_service(W)
        lab_qnetd.start_qnetd(lab)
        wait_for(lambda: all("), voting" in cluster.said(n, "cman_tool", "status") for n in lab.nodes), "the vote",
                 timeout=60)
        n1.run("clusvcadm", "-r", "w", "-m", "n2", timeout=30)
        cluster.wait_service(W, owner="n2")
        boots = [n.boots() for n in lab.nodes]
        isolate_all(cluster)
        wait_for(lambda: lab_witness.current(lab, "w") == ["n1"], "the failover", timeout=180, every=1)
        assert n1.boots() == boots[0] and n2.boots() != boots[1]
        lab_witness.check_never_twice(lab, "w")
