# SPDX-License-Identifier: GPL-2.0-or-later
"""The cluster that Hawser's guide describes: two links, a BMC for each node, and no tuned time."""
from typing import Any

from hawserlab.lab_bmc import PASSWORD, USER
from hawserlab.lab_cluster import Cluster

from .peers_site import Step, sh, typed

CONF = """<?xml version="1.0"?>
<cluster name="peers" config_version="1">
  %s
  <clusternodes>%s</clusternodes>
  <fencedevices>%s</fencedevices>
  <rm persistent_states="1"/>
</cluster>
"""
PAIR = '<cman two_node="1" expected_votes="1"/><fence_daemon post_join_delay="60" two_node_boot_wait="-1"/>'
MAJORITY = '<fence_daemon post_join_delay="60"/>'
NODE = ('<clusternode name="{0.name}" nodeid="{0.number}"><altname name="{0.name}-priv"/>'
        '<fence><method name="power"><device name="bmc-{0.name}"/></method></fence></clusternode>')
DEVICE = ('<fencedevice name="bmc-{0.name}" agent="fence_ipmilan" ipaddr="{0.bmc.address}" login="%s" passwd="%s" '
          'lanplus="1"/>' % (USER, PASSWORD))


def start(lab: Any) -> Cluster:
    cluster = Cluster(lab, CONF % (PAIR if len(lab.nodes) == 2 else MAJORITY, "".join(map(NODE.format, lab.nodes)),
                                   "".join(map(DEVICE.format, lab.nodes))))
    cluster.start()
    return cluster


def put(node: Any, service: str) -> None:
    sh(node, "cat >/run/service.xml; ccs_tool put /run/service.xml", service)


def settled(cluster: Cluster, service: str) -> Any:
    status = cluster.status()
    complete = status and len(status.members) == len(cluster.lab.nodes)
    return complete and cluster.fence_ls().get("victim count") == "0" and cluster.owner("service:" + service)


def remedies(cluster: Cluster, service: str) -> list[Step]:
    stopped = [node for node in cluster.running() if not node.pids_of("rgmanager")]
    return [*(typed(node, "systemctl restart hawser.target") for node in stopped),
            typed(cluster.running()[0], "clusvcadm -d {0}; clusvcadm -e {0}".format(service))]
