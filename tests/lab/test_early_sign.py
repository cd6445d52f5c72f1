# SPDX-License-Identifier: GPL-2.0-or-later
"""A silent node's fencing and services are prepared while corosync decides. A sign alone switches nothing."""
import json
import time

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for
from hawserlab.lab_history import first, notes_of

pytestmark = pytest.mark.needs("ccsd", "cman_tool", "fenced", "rgmanager")
W = "service:w"


@pytest.fixture(name="cluster", scope="module")
def slow_to_decide():
    conf = lab_conf.cluster_conf(token=900, rm=lab_conf.script_service("w", "/etc/cluster/witness-w"), nofailback=0)
    cluster = lab_cluster.make(3, conf.replace('consensus="1080"', 'consensus="10000"'), scripts=["w"], boot_delay=1)
    with cluster.lab:
        cluster.start()
        cluster.wait_service(W, owner="n1")
        yield cluster


def noted(node, daemon, since, **wanted):
    return wait_for(lambda: first(notes_of([node], daemon), since, **wanted), "%s to note %s" % (daemon, wanted),
                    timeout=30)


def test_tune_reads_the_links_of_every_node(cluster):
    seen = json.loads(cluster.lab.nodes[0].run("cman_tool", "tune", "-t", "5", "--json", check=True).out)
    assert seen["in_force"]["token"] == 900
    assert [n["name"] for n in seen["nodes"] if n["packets"] and n["link_ms"]] == ["n1", "n2", "n3"], seen


def test_false_sign(cluster):
    n1, n2, _ = cluster.lab.nodes
    since = time.time()
    n1.pause()
    noted(n2, "fenced", since, ev="fdom.prepare", obj="n1", new="prepared")
    n1.resume()
    noted(n2, "fenced", since, ev="fdom.prepare", obj="n1", new="dismissed")
    wait_for(lambda: not n2.pids_of("fence_ipmilan"), "the agent to log out")
    assert not n1.bmc.offs(since)
    assert cluster.owner(W) is n1


def test_true_sign(cluster):
    n1, n2, n3 = cluster.lab.nodes
    since = n1.crash()
    cluster.wait_service(W, owner="n2", node=n2)
    decided = noted(n2, "fenced", since, ev="fdom.victim", obj="n1")
    assert noted(n2, "fenced", since, ev="fdom.prepare", obj="n1", new="used").t >= decided.t
    assert n1.bmc.offs(since)[0] > decided.t
    assert int(noted(n2, "rgmanager", since, ev="rg.prefetch", new="prepared").fields["why"].split()[0]) >= 2
    assert not first(notes_of([n3], "rgmanager"), since, ev="rg.prefetch")
