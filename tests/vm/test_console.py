# SPDX-License-Identifier: GPL-2.0-or-later
"""hawser-console.service under systemd, from its package. It belongs to the release tier."""
import json
import os

import pytest

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="by hand: HAWSER_VM_ROUNDS=1")

# The image has no curl. $1: method and path; $2: body; the other headers are in /run/headers.
CALL = r"""#!/bin/sh
{ printf '%s HTTP/1.0\r\nHost: localhost:3636\r\nContent-Type: application/json\r\nContent-Length: %d\r\n' "$1" ${#2}
  cat /run/headers; printf '\r\n%s' "$2"; } | openssl s_client -quiet -connect 127.0.0.1:3636 2>/dev/null
"""


def call(machine, request, body=""):
    head, _, text = machine.sh(f"call '{request}' '{body}' || true").out.replace("\r", "").partition("\n\n")
    assert " 200 " in head.splitlines()[0], head + text
    return head, json.loads(text)


def log_in(machine):
    head, session = call(machine, "POST /api/login", '{"user": "anna", "password": "vm-password"}')
    cookie = head.split("Set-Cookie: ")[1].split(";")[0]
    machine.write("/run/headers", f"Cookie: {cookie}\r\nX-Hawser-Token: {session['token']}\r\n")


def test_the_unit_serves_acts_restarts_and_stops(cluster):
    one = cluster.machines[0]
    cluster.each("dpkg -i /root/hawser-console_*.deb")
    said = one.sh("systemctl is-enabled hawser-console; systemctl is-active hawser-console", check=False).out
    assert said.split() == ["disabled", "inactive"]
    assert "hawser-console" not in one.sh("systemd-analyze verify --man=no hawser-console.service 2>&1").out
    cluster.each("systemctl enable --now hawser-console")
    one.wait_for("journalctl -u hawser-console | grep fingerprint")
    one.write("/usr/local/bin/call", CALL, 0o755)
    one.sh(": >/run/headers; useradd -M -G haclient anna; echo anna:vm-password | chpasswd -c SHA256")
    log_in(one)
    for _ in range(30):
        state = call(one, "GET /api/state")[1]
        if not state["errors"] and state["peers"][0]["console"] == "up":
            break
    assert not state["errors"] and state["peers"][0]["console"] == "up" and state["cluster"]["services"]
    assert call(one, "POST /api/action", '{"action": "relocate", "service": "web"}')[1]["ok"]
    assert call(one, "POST /api/action", '{"action": "fence-check"}')[1]["result"]["methods"]
    assert call(one, "GET /api/audit")[1]["audit"][0]["user"] == "anna"

    one.sh("kill -9 $(systemctl show -p MainPID --value hawser-console)")
    one.wait_for("systemctl show -p NRestarts hawser-console | grep =1 && systemctl is-active hawser-console")
    log_in(one)
    # The console's connection to corosync does not keep the node in the cluster.
    cluster.nobody_fenced(lambda: one.sh("systemctl stop hawser.target && ! pidof corosync && "
                                         "systemctl start hawser.target", timeout=600))
    one.sh("systemctl stop hawser-console")
    one.wait_for("! pidof hawser-console")
    assert one.sh("systemctl show -p Result --value hawser-console").out == "success\n"
