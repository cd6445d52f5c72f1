# SPDX-License-Identifier: GPL-2.0-or-later
"""Debian's Pacemaker on the nodes of a lab, for the benchmarks and the takeover.

Pacemaker gets the same corosync.conf, the same fence agent and the same resource agents as Hawser: only the managers
differ. Its packages are unpacked into the build folder and seen by the nodes alone, since resource agents behave
differently on a machine that has them. install_units() runs it as Debian does instead, without Hawser's daemons.
"""
import glob
import os
import re
import shutil
import subprocess
import xml.etree.ElementTree as ElementTree
from typing import Any

from . import lab_systemd
from .lab_bmc import USER
from .lab_cluster import STAGE, Cluster
from .lab_net import PRIVATE
from .lab_state import read_file, run_checked, wait_for

ROOT = os.path.dirname(STAGE) + "/pacemaker"
ACCOUNT = """getent group haclient || groupadd -r haclient
getent passwd hacluster || useradd -r -g haclient hacluster
install -d -o hacluster -g haclient /var/log/pacemaker /var/lib/pacemaker
"""
BOOT = """#!/bin/sh -e
mount -t overlay overlay -o lowerdir=%s/usr:/usr /usr
""" + ACCOUNT + """cman_tool join -w -t 60
PCMK_ipc_buffer=%d PCMK_logfile=/var/log/pacemaker/log exec pacemakerd
"""
# The overlay must not hide the node's own units.
INSTALL = """#!/bin/sh -e
[ ! -e /usr/sbin/pacemakerd ] || exit 0
mount -t overlay overlay -o lowerdir=%s/usr:/usr /mnt
mount --bind /usr/lib/systemd/system /mnt/lib/systemd/system
mount --rbind /mnt /usr
""" % ROOT + ACCOUNT
COROSYNC = """totem {
  version: 2
  cluster_name: lab
  crypto_cipher: aes256
  crypto_hash: sha256
}
quorum {
  provider: corosync_votequorum
  two_node: %d
}
nodelist {
%s}
"""
COROSYNC_NODE = "  node {\n    name: %s\n    nodeid: %d\n    ring0_addr: %s\n    ring1_addr: %s\n  }\n"
AGENTS = "usr/lib/ocf/resource.d/hawser"


def unpack() -> None:
    if os.path.isdir(ROOT):
        return
    new = ROOT + ".new"
    shutil.rmtree(new, ignore_errors=True)
    os.makedirs("%s/%s" % (new, AGENTS))
    plan = run_checked(["apt-get", "-s", "--reinstall", "--no-install-recommends", "install", "pacemaker",
                        "pacemaker-cli-utils", "resource-agents-paf"])
    subprocess.run(["apt-get", "-qq", "download", *re.findall(r"^Inst (\S+)", plan, re.M)], cwd=new, check=True,
                   timeout=600)
    for package in glob.glob(new + "/*.deb"):
        run_checked(["dpkg", "-x", package, new])
    os.symlink(STAGE + "/libexec/hawser/fence/fence_ipmilan", new + "/usr/sbin/fence_ipmilan")
    for name in ("lvs", "agent_shell.sh"):
        os.symlink("%s/libexec/hawser/resource/%s" % (STAGE, name), "%s/%s/%s" % (new, AGENTS, name))
    os.symlink("/etc/cluster/mark", "%s/%s/mark" % (new, AGENTS))  # of bench/recovery
    os.rename(new, ROOT)


def install_units(lab: Any) -> None:
    """Enables Pacemaker, and corosync at its defaults, in a lab under systemd that has not booted yet."""
    unpack()
    key = os.urandom(256)
    members = "".join(COROSYNC_NODE % (n.name, n.number, n.address(), n.address(PRIVATE)) for n in lab.nodes)
    unit = read_file(glob.glob(ROOT + "/**/pacemaker.service", recursive=True)[0])
    for node in lab.nodes:
        node.write("/etc/corosync/corosync.conf", COROSYNC % (len(lab.nodes) == 2, members))
        node.write("/etc/corosync/authkey", key, 0o400)
        node.write("/etc/hawser-lab/pacemaker", INSTALL, 0o755)
        node.write(lab_systemd.UNITS + "/pacemaker.service", unit)
        lab_systemd.drop_in(node, "pacemaker.service", "lab", "[Service]\nExecStartPre=/etc/hawser-lab/pacemaker\n")
        lab_systemd.enable(node, "pacemaker.service")


def parse_status(text: str) -> ElementTree.Element:
    return ElementTree.fromstring(text if text.rstrip().endswith("</pacemaker-result>") else "<none/>")


def leader_of_all(status: ElementTree.Element, count: int) -> str:
    """The name of the leader if COUNT nodes are online, else ""."""
    leader = status.find("summary/current_dc[@present='true']")
    online = status.findall("nodes/node[@online='true'][@pending='false'][@unclean='false']")
    return leader.attrib["name"] if leader is not None and len(online) == count else ""


def idle_status(node: Any) -> ElementTree.Element | None:
    """The status on NODE, if all nodes are online and the leader has nothing to do."""
    status = parse_status(node.run("crm_mon", "--output-as=xml", timeout=20).out)
    leader = leader_of_all(status, len(node.lab.nodes))
    return status if leader and "S_IDLE" in node.run("crmadmin", "--status", leader, timeout=20).out else None


def pairs(element: str, owner: str, values: dict[str, str]) -> str:
    inner = "".join('<nvpair id="%s-%s" name="%s" value="%s"/>' % (owner, k, k, v) for k, v in values.items())
    return '<%s id="%s-values">%s</%s>' % (element, owner, inner, element)


def resource(name: str, agent: str, interval_s: int, **values: str) -> str:
    return ('<primitive id="%s" class="ocf" provider="hawser" type="%s">%s<operations>'
            '<op id="%s-check" name="monitor" interval="%d"/></operations></primitive>'
            % (name, agent, pairs("instance_attributes", name, {"name": name, **values}), name, interval_s))


class Pacemaker:
    """Takes the place of fenced and rgmanager on a cluster that has not booted yet."""

    def __init__(self, cluster: Cluster, resources: int = 1) -> None:
        """Pacemaker's IPC buffer and queue must grow with the number of RESOURCES."""
        unpack()
        self.cluster = cluster
        self.limits = {"cluster-ipc-limit": max(500, 2 * resources * len(cluster.lab.nodes))}
        if resources > 1:
            # More actions at once overload the CIB daemons on two shared cores, and pacemakerd kills those daemons.
            self.limits["batch-limit"] = 4
        for node in cluster.lab.nodes:
            node.write("/etc/rc.local", BOOT % (ROOT, max(128, resources) * 1024), 0o755)

    def start(self, delays: dict[str, int] | None = None) -> None:
        """DELAYS: by node, the seconds to wait before it is fenced."""
        self.cluster.lab.boot()
        self.wait_members()
        # The nodes share one machine, so its load must not throttle each of them. The controller notices a new value
        # in its own set of properties, and overlooks a new set.
        self.cluster.running()[0].run("crm_attribute", "-n", "load-threshold", "-v", "10000%", check=True)
        for name, limit in self.limits.items():
            self.cluster.running()[0].run("crm_attribute", "-n", name, "-v", str(limit), check=True)
        nofailback = pairs("meta_attributes", "all", {"resource-stickiness": "100"})
        self.configure("<rsc_defaults>%s</rsc_defaults>" % nofailback)
        self.add("".join(
            '<primitive id="bmc-%s" class="stonith" type="fence_ipmilan">%s</primitive>' % (n.name, pairs(
                "instance_attributes", "bmc-" + n.name,
                {"ip": n.bmc.address, "username": USER, "password_script": "/etc/cluster/bmc-pw-" + n.name,
                 "lanplus": "1", "power_wait": "0", "pcmk_host_list": n.name,
                 "pcmk_delay_base": "%ds" % (delays or {}).get(n.name, 0)})) for n in self.cluster.lab.nodes))

    def configure(self, sections: str) -> None:
        self.cluster.running()[0].run("cibadmin", "--modify", "--xml-pipe", timeout=120, check=True,
                                      text="<configuration>%s</configuration>" % sections)

    def add(self, resources: str) -> None:
        self.configure("<resources>%s</resources>" % resources)

    def status(self) -> ElementTree.Element:
        return parse_status(self.cluster.said(None, "crm_mon", "--output-as=xml"))

    def wait_members(self, timeout: int = 60) -> None:
        def settled() -> bool:
            leader = leader_of_all(self.status(), len(self.cluster.lab.nodes))
            return bool(leader) and "S_IDLE" in self.cluster.said(None, "crmadmin", "--status", leader)
        wait_for(settled, lambda: "Pacemaker to settle with all nodes:\n" + self.cluster.said(None, "crm_mon", "-1")
                 + self.cluster.lab.nodes[0].log("boot.log"), timeout=timeout, every=0.3)

    def owner(self, name: str) -> str:
        """Waits until the resource runs."""
        return wait_for(lambda: self.status().findall("resources/resource[@id='%s'][@role='Started']/node" % name),
                        lambda: "%s to run:\n%s" % (name, self.cluster.said(None, "crm_mon", "-1")), timeout=60,
                        every=0.3)[0].attrib["name"]
