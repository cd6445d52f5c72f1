# SPDX-License-Identifier: GPL-2.0-or-later
"""The table in lib/core/clu_fence_traits.c says of the distribution's agents what their own metadata say."""
import os
import re
import subprocess
from xml.etree import ElementTree

import pytest

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
OURS = ("ack_manual",)
# By their package: Pacemaker and Hawser have programs of such names too.
OWNERS = subprocess.run(["dpkg-query", "-S", "/usr/sbin/fence_*"], capture_output=True, text=True, check=False).stdout
AGENTS = sorted(set(re.findall(r"^fence-\S+(?:, \S+)*: /usr/sbin/fence_(\w+)$", OWNERS, re.M)) - set(OURS))
ALWAYS = ("apc_snmp", "brocade", "heuristics_ping", "ifmib", "ilo4", "kdump", "mpath", "redfish", "sbd", "scsi")


def table():
    with open(TOP + "/lib/core/clu_fence_traits.c", encoding="utf-8") as f:
        rows = re.findall(r'\{ \{ FENCE_AGENT_(\w+), ([^,]+), (\d+) \},\s*((?:"[^"]*"\s*)+)\}', f.read())
    return {name: (kind, flags, int(wait)) for kind, flags, wait, names in rows for name in re.findall(r"\w+", names)}


def test_every_agent_is_listed():
    assert len(AGENTS) > 50
    assert not set(AGENTS) - set(table())


@pytest.mark.parametrize("name", AGENTS if os.environ.get("HAWSER_VM_ROUNDS") else ALWAYS)
def test_traits(name):
    kind, flags, wait = table()[name]
    root = ElementTree.fromstring(subprocess.run(["/usr/sbin/fence_" + name, "-o", "metadata"], capture_output=True,
                                                 timeout=60, check=True).stdout)
    actions = {a.get("name"): a for a in root.iter("action")}
    parameters = {p.get("name"): p for p in root.iter("parameter")}
    default = {n: p.find("content").get("default") for n, p in parameters.items()}
    assert ("reboot" not in actions) == (kind in ("FABRIC", "KDUMP"))
    assert ("status" not in actions) == ("NO_STATUS" in flags)
    assert ("on" in actions and actions["on"].get("automatic") == "1") == ("AUTOMATIC" in flags)
    assert "NEEDS_PORT" not in flags or parameters["plug"].get("required") == "1"
    assert int(default.get("power_timeout") or default["timeout"]) <= max(wait, 20)
    if kind in ("SUPPLY", "MACHINE") and (default.get("method") == "cycle" or "on" not in actions):
        assert "WHOLE_REBOOT" in flags
