# SPDX-License-Identifier: GPL-2.0-or-later
"""Two light machines as a cluster, from the staged installation."""
import os
from typing import Sequence

from . import vm_kernel
from .vm_machine import INSIDE, Machine

STAGE = os.environ.get("HAWSER_STAGE", vm_kernel.BUILD + "/stage")
SBIN = STAGE + "/sbin"

# A test pulls a machine's plug before the machine is fenced: the agent has nothing left to do.
AGENT = "#!/bin/sh\ncat >/dev/null\n[ ! -e /run/switch-is-dead ] && echo off >>/run/fencings\n"
CONF = """<?xml version="1.0"?>
<cluster name="shop" config_version="1">
<cman two_node="1" expected_votes="1"/>
<totem token="10000"/>
<fence_daemon post_join_delay="120" two_node_delay="0"/>
<clusternodes>%s</clusternodes>
<fencedevices><fencedevice name="plug" agent="/run/fence_plug"/></fencedevices>
<rm></rm>
</cluster>
"""
NODE = '<clusternode name="%s" nodeid="%d"><fence><method name="1"><device name="plug"/></method></fence></clusternode>'
JOIN = """
PATH=%s:$PATH
mkdir -p /var/log/cluster /var/lib/hawser /etc/cluster/keys
yes one key for both machines | head -c 256 >/etc/cluster/keys/corosync.key && chmod 600 /etc/cluster/keys/corosync.key
ccsd && cman_tool join -w -t 200 && fenced && fence_tool join -w -t 200 || exit 1
until fence_tool ls | grep -q 'member count *2'; do sleep 0.3; done
""" % SBIN
# The distribution's dlm_controld, as dlm_fence(8) sets it up. udev would make /dev/misc.
KERNEL_DLM = """
mkdir -p /etc/dlm
echo 'fence_all %s/dlm_fence' >/etc/dlm/dlm.conf
ln -s . /dev/misc
modprobe -a configfs dlm && mount -t configfs configfs /sys/kernel/config && dlm_controld || exit 2
until /usr/sbin/dlm_tool status 2>/dev/null | grep -c '^node . M' | grep -qx 2; do sleep 0.3; done
""" % SBIN
# An emulated corosync may take longer to answer than a tool waits.
SHELL = """set -e; PATH=%s:$PATH
clusvcadm() {
    until command clusvcadm "$@" >/run/said; do cat /run/said; grep -q 'Could not connect' /run/said || return; done
}
""" % SBIN
# None of the units that the host has enabled is started.
SYSTEMD = """
mount -t tmpfs -o mode=755 units /etc/systemd/system && rm -f /.dockerenv || exit
printf '[Unit]\\nWants=systemd-journald.service\\n' >/etc/systemd/system/default.target
touch %s/systemd
""" % INSIDE
# A corosync that crashes logs nothing. It leaves a failed assertion in corosync.out, and a file fdata in its folder.
EVIDENCE = "tail -n 20 /var/log/cluster/*.log /run/hawser/corosync.out; ls /var/lib/corosync; free -m; dmesg | tail"


def each(nodes: Sequence[Machine], script: str) -> None:
    """Run SCRIPT on all at once."""
    for node, number in [(node, node.begin(script)) for node in nodes]:
        result = node.result(number, 400)
        assert result.code == 0, "%s%s" % (result, node.sh(EVIDENCE, check=False).out)


def start_systemd(nodes: Sequence[Machine]) -> None:
    """systemd becomes process 1. Debian's units are there, and only the journal runs."""
    each(nodes, SYSTEMD)
    each(nodes, "until systemctl is-active default.target; do sleep 1; done")


def form(nodes: Sequence[Machine], then: str) -> None:
    """Start the daemons up to the fence domain; each node runs the script THEN when both are members."""
    for node in nodes:
        node.write("/run/fence_plug", AGENT, 0o755)
        node.write("/etc/cluster/cluster.conf", CONF % "".join(NODE % (n.address, n.number) for n in nodes))
        node.sh("hostname " + node.address)
    each(nodes, JOIN + then)
