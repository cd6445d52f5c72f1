# SPDX-License-Identifier: GPL-2.0-or-later
"""The sample virsh.conf and the guide's page on it, with the distribution's agent, ssh, libvirt and QEMU.

The lab's third machine is the host. Its two empty guests stand for the nodes, which run under systemd beside it."""
import os
import re
import shutil

import pytest
from hawserlab import Lab, lab_cluster, lab_conf, lab_systemd, lab_witness, wait_for
from hawserlab.lab_lab import TOP
from hawserlab.lab_state import read_file
from test_agent_guests import GUEST, LIBVIRT

W = "service:w"
PAGE = os.path.join(TOP, "doc/guide/virtual-machines.md")
KEY = "/etc/cluster/keys/virsh"
SSH_SERVER = "mkdir -p /etc/dropbear; dropbear -R -s -p 10.77.0.3:22; groupadd -f -r libvirt"
pytestmark = [
    pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1"),
    pytest.mark.skipif(not all(map(shutil.which, ("libvirtd", "virsh", "qemu-system-x86_64", "dropbear", "ssh"))),
                       reason="needs libvirt-daemon, libvirt-clients, qemu-system-x86, dropbear-bin, openssh-client"),
    pytest.mark.needs("rgmanager", "lib/systemd/system/hawser.target")]


def sh(node, command):
    return node.run("bash", "-c", command, timeout=60, check=True).out.strip()


def follow_guide(machines, section):
    text = read_file(PAGE).split("## " + section)[1].split("\n## ")[0]
    commands = re.findall(r"^(\w+)# (.*)", text, re.M)
    assert commands
    return [sh(machines[name], command) for name, command in commands][-1]


def cluster_conf():
    rm = '<totem token="1500"/><rm><service name="w"><script name="w" file="/etc/cluster/witness-w"/></service></rm>'
    text = lab_conf.sample(TOP, "samples/fencing/virsh.conf").replace("192.0.2.", "10.77.0.")
    return text.replace("</cluster>", rm + "</cluster>")


@pytest.fixture(name="c")
def prepared_machines():
    with Lab(3, stage=lab_cluster.STAGE, systemd=True) as lab:
        c = lab_cluster.Cluster(lab, cluster_conf(), scripts=["w"])
        for node in lab.nodes:
            os.unlink(node.path(lab_systemd.LOCAL_UNITS + "/multi-user.target.wants/hawser.target"))
            # ssh writes known_hosts, and /root belongs to the real machine.
            node.write("/etc/passwd", read_file("/etc/passwd").replace(":/root:", ":/var/root:"))
            node.write("/var/root/.profile", "")
        lab.boot()
        yield c


def test_a_paused_guest_is_destroyed_and_its_service_moves(c):
    n1, n2, host = c.lab.nodes
    machines = {"n1": n1, "n2": n2, "host": host}
    sh(host, SSH_SERVER + "; " + LIBVIRT)
    for name in ("guest1", "guest2"):
        host.write("/etc/%s.xml" % name, GUEST % name)
        sh(host, "virsh define /etc/%s.xml && virsh start %s" % (name, name))
    follow_guide(machines, "Make a key")
    n2.write(KEY, n1.read(KEY), 0o600)
    host.write("/tmp/virsh.pub", n1.read(KEY + ".pub"))
    assert "guest2" in follow_guide(machines, "Prepare the host")
    for node in (n1, n2):
        sh(node, "systemctl start --no-block hawser.target")
    c.wait_members(["n1", "n2"])
    c.wait_service(W)
    assert "Testing n1 method 1: success" in follow_guide(machines, "Prove it")

    victim = c.owner(W)
    survivor = n2 if victim is n1 else n1
    wait_for(lambda: "fences first  %d" % survivor.number in c.said(survivor, "fence_tool", "ls"), "the order")

    def domain_id(node):
        return sh(host, "virsh domid guest%d" % node.number)

    before = {node: domain_id(node) for node in (n1, n2)}
    sh(host, "virsh suspend guest%d" % victim.number)
    victim.pause()
    wait_for(lambda: survivor.name in lab_witness.current(c.lab, "w"), lambda: c.report(survivor), timeout=60)
    assert domain_id(victim) != before[victim]
    wait_for(lambda: sh(host, "virsh domstate guest%d" % victim.number) == "running", "the guest's start", every=0.5)
    assert domain_id(survivor) == before[survivor]

    # A managed save is removed. The file of "virsh save" cannot be, so that guest is not fenced.
    guest = "guest%d" % victim.number
    sh(host, "virsh managedsave " + guest)
    survivor.run("fence_node", victim.name, timeout=60, check=True)
    assert sh(host, "virsh domstate --reason " + guest) == "running (booted)"
    sh(host, "virsh save %s /tmp/saved" % guest)
    assert survivor.run("fence_node", victim.name, timeout=90).code == 1
    assert sh(host, "virsh domstate --reason " + guest) == "shut off (saved)"
