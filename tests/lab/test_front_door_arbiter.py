# SPDX-License-Identifier: GPL-2.0-or-later
"""hawser init with an arbiter and watchdogs. The lab has no sshd, so a second address of n1 is the arbiter."""
import json
import os

import pytest

from hawserlab import lab_door, lab_watchdog, wait_for
from hawserlab.lab_conf import CLUSTER_CONF
from test_front_door import code_of, hawser

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")


def test_a_pair_without_power_devices_gets_an_arbiter_and_watchdogs():
    with lab_door.empty_nodes(2) as lab, lab_watchdog.watchdogs(lab):
        lab_door.boot(lab)
        n1, n2 = lab.nodes
        n1.run("sh", "-ec", "mkdir /etc/corosync/qnetd; corosync-qnetd-certutil -i; "
               "chown -R coroqnetd /etc/corosync/qnetd", timeout=120, check=True)
        code, init = code_of(n2), f"init shop --fence 'agent=fence_watchdog device={lab_watchdog.DEVICE}'"
        assert "watchdog" in hawser(n1, init, 1, code) and not n1.read(CLUSTER_CONF)
        init += " --arbiter n1-priv"
        assert "There is no " + lab_watchdog.DEVICE in hawser(n1, init, 1, code)
        for node in lab.nodes:
            node.write(lab_watchdog.DEVICE, "")
        hawser(n1, init, 0, code)
        assert json.loads(n2.run("clustat", "--json").out)["quorum_device"]["voting"]
        wait_for(lambda: all(map(lab_watchdog.deadline, lab.nodes)), "both watchdogs to be armed", timeout=60)
