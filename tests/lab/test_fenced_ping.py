# SPDX-License-Identifier: GPL-2.0-or-later
"""An answer to ARP shows that a machine runs, unless it comes from a proxy."""
import subprocess

import pytest
from hawserlab.lab_cluster import STAGE

pytestmark = pytest.mark.needs("fenced")
# The other machine answers ARP for its addresses, and no echo request.
NETWORK = """set -e
mount -t tmpfs tmpfs /run
ip netns add other
ip link add here up type veth peer there netns other
ip address add 192.0.2.1/24 dev here
ip -n other link set there up
ip -n other address add 192.0.2.2/24 dev there
ip netns exec other sysctl -qw net.ipv4.icmp_echo_ignore_all=1
%s
exec %s/libexec/hawser/fenced_ping 192.0.2.2
"""
ADD = "ip -n other address add 192.0.2.%d dev there; "


@pytest.mark.parametrize("more, said", [
    (ADD % 66 + "ip route add default via 192.0.2.2", "192.0.2.2 answers"),
    (ADD % 254 + "ip route add default via 192.0.2.254", "no address answers"),
    (ADD % 66 + ADD % 130 + ADD % 194, "no address answers")], ids=["firewall", "gateway", "whole network"])
def test_who_answers_arp(more, said):
    done = subprocess.run(["unshare", "-mn", "sh", "-c", NETWORK % (more, STAGE)], capture_output=True, text=True,
                          timeout=60, check=False)
    assert done.stdout.strip() == said, done.stderr
