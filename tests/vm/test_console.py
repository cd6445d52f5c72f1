# SPDX-License-Identifier: GPL-2.0-or-later
"""hawser-console.service under systemd, from its package. It belongs to the release tier."""
import os

import pytest

from hawservm.vm_console import await_state, call, log_in

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="by hand: HAWSER_VM_ROUNDS=1")


def leave_and_join(one):
    done = call(one, "POST /api/action", action="leave", node="n1", confirm="n1")
    assert done["ok"], done
    one.sh("! pidof corosync")
    done = call(one, "POST /api/action", action="join")
    assert done["ok"], done
    one.sh("systemctl is-active hawser.target")


def test_the_unit_serves_acts_restarts_and_stops(cluster):
    one = cluster.machines[0]
    cluster.each("dpkg -i /root/hawser-console_*.deb")
    said = one.sh("systemctl is-enabled hawser-console; systemctl is-active hawser-console", check=False).out
    assert said.split() == ["disabled", "inactive"]
    assert "hawser-console" not in one.sh("systemd-analyze verify --man=no hawser-console.service 2>&1").out
    cluster.each("systemctl enable --now hawser-console")
    one.wait_for("journalctl -u hawser-console | grep fingerprint")
    log_in(one)
    assert call(one, "POST /api/action", action="relocate", service="web")["ok"]
    assert call(one, "POST /api/action", action="fence-check")["result"]["methods"]
    assert call(one, "GET /api/audit")["audit"][0]["user"] == "anna"
    # After the actions: the readers of the state fill an emulated processor, and a tool then misses its deadline.
    state = await_state(one, lambda s: not s["errors"] and [peer["console"] for peer in s["peers"]] == ["up"])
    assert state["cluster"]["services"]

    one.sh("kill -9 $(systemctl show -p MainPID --value hawser-console)")
    one.wait_for("systemctl show -p NRestarts hawser-console | grep =1 && systemctl is-active hawser-console")
    log_in(one)
    # The console's connection to corosync does not keep the node in the cluster.
    cluster.nobody_fenced(lambda: leave_and_join(one))
    one.sh("systemctl stop hawser-console")
    one.wait_for("! pidof hawser-console")
    assert one.sh("systemctl show -p Result --value hawser-console").out == "success\n"


def refused_leave(one):
    """fence_tool takes this for a lock space of the kernel."""
    one.sh("""cd /run/systemd/system; mkdir -p fenced.service.d cman.service.d
printf '[Service]\\nTimeoutStopSec=15\\n' | tee fenced.service.d/short.conf >cman.service.d/short.conf
systemctl daemon-reload; mount -t tmpfs none /sys/kernel; mkdir -p /sys/kernel/dlm/data""")
    done = call(one, "POST /api/action", action="leave", node="n1", confirm="n1")
    one.sh("umount /sys/kernel; pidof corosync fenced")
    assert (done["exit"], done["ok"]) == (1, False) and "still run: fenced corosync" in done["effect"], done
    # What the answer advises.
    done = call(one, "POST /api/action", action="join")
    assert done["ok"], done
    leave_and_join(one)


def failed_join(one):
    assert call(one, "POST /api/action", action="leave", node="n1", confirm="n1")["ok"]
    one.sh("echo CMAN_JOIN_OPTS=--nonsense >>/etc/default/hawser")
    done = call(one, "POST /api/action", action="join")
    one.sh("sed -i /nonsense/d /etc/default/hawser")
    assert (done["exit"], done["ok"]) == (0, False) and "has not joined" in done["effect"], done
    assert call(one, "POST /api/action", action="join")["ok"]


@pytest.mark.parametrize("fault", [refused_leave, failed_join])
def test_systemctl_ends_with_0_and_the_node_has_not_left_or_joined(cluster, fault):
    one = cluster.machines[0]
    one.sh("systemctl start hawser-console")
    log_in(one)
    cluster.nobody_fenced(lambda: fault(one))


def test_pulse_restarts_under_systemd(cluster):
    one = cluster.machines[0]
    one.write("/etc/sysconfig/ha/lvs.cf", f"""primary = {one.address}
virtual web {{
    active = 1
    address = 10.78.0.222 eth0:1
}}
""")
    one.sh("systemctl start hawser-console pulse")
    one.wait_for("pulse --status | grep 'state: active'")
    log_in(one)
    before = one.sh("systemctl show -p MainPID pulse").out
    assert call(one, "POST /api/action", action="pulse-restart")["ok"]
    assert one.sh("systemctl show -p MainPID pulse").out != before
    one.sh("pulse --status | grep 'state: active'")
    one.sh("systemctl stop pulse hawser-console")
