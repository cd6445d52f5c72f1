# SPDX-License-Identifier: GPL-2.0-or-later
"""A suspended guest is ended, or is not fenced: real agents under fenced_guest, against models of hypervisors."""
import http.server
import json
import os
import re
import runpy
import subprocess
import threading
from types import SimpleNamespace

import pytest
from hawserlab.lab_cluster import STAGE

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LAUNCHER = runpy.run_path(TOP + "/fenced/daemon/fenced_guest")
load = LAUNCHER["load"]
OPTIONS = {"--plug": "g", "--action": "off", "--command-prompt": "#", "--shell-timeout": "1", "--power-timeout": "1",
           "--power-wait": "0", "--vboxmanage-path": "VBoxManage", "--pve-node": "host", "--vmtype": "qemu"}
CONF = """<cluster name="shop" config_version="1">
<clusternodes><clusternode name="n1" nodeid="1"><fence>
<method name="m"><device name="vc" port="g" action="off"/></method>
</fence></clusternode></clusternodes>
<fencedevices><fencedevice name="vc" agent="fence_vmware_rest" ipaddr="127.0.0.1" ipport="%d" login="u" passwd="p"/>
</fencedevices></cluster>"""


def test_both_lists_name_the_same_agents():
    with open(TOP + "/fenced/lib/fenced_program.c", encoding="utf-8") as f:
        listed = re.findall(r'"(\w+)"', re.search(r"agents\[\] = \{(.*?)\}", f.read(), re.S)[1])
    assert ["fence_" + name for name in listed] == list(LAUNCHER["ADAPTERS"])


class VCenter(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path.endswith("/power/stop"):
            self.server.state = "POWERED_OFF"
        guests = [{"vm": "g", "name": "g", "power_state": self.server.state}]
        body = json.dumps({"value": guests if self.command == "GET" else "session"}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_DELETE = do_GET


@pytest.mark.needs("fence_node")
@pytest.mark.parametrize("state", ["SUSPENDED", "POWERED_OFF"])
def test_fence_node_leaves_a_vmware_guest_powered_off(tmp_path, state):
    with http.server.HTTPServer(("127.0.0.1", 0), VCenter) as server:
        server.state = state
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        (tmp_path / "cluster.conf").write_text(CONF % server.server_port)
        env = {"HAWSER_CONF": str(tmp_path / "cluster.conf"), "HAWSER_RUN_DIR": str(tmp_path),
               "HAWSER_STATE_DIR": str(tmp_path)}
        done = subprocess.run([STAGE + "/sbin/fence_node", "-e", "0", "n1"], env=env, timeout=120,
                              capture_output=True, text=True, check=False)
        server.shutdown()
    assert (done.returncode, server.state) == (0, "POWERED_OFF"), done.stderr


class Host:
    """The shell of a host with libvirt and VirtualBox."""

    def __init__(self, state, saved, obeys):
        self.state, self.saved, self.obeys, self.before = state, saved, obeys, ""
        self.reason = "saved" if saved else "unknown"

    def sendline(self, line):
        verb = line.split()[1]
        if self.obeys and verb == "start":
            self.state = "paused"
        if self.obeys and verb == "destroy" and self.state != "shut off":
            self.state, self.reason = "shut off", "destroyed"
        if self.obeys and verb in ("managedsave-remove", "discardstate"):
            self.saved = False
        self.before = {
            "domstate": self.state + (" (%s)" % self.reason if "--reason" in line else ""),
            "dominfo": "State:          %s\r\nManaged save:   %s\r\n" % (self.state, "yes" if self.saved else "no"),
            "list": '"g" {1}' if line.endswith(" vms") else "",
            "showvminfo": 'VMState="%s"' % ("saved" if self.saved else "poweroff"),
        }.get(verb, "")

    send_eol = sendline

    def log_expect(self, *_):
        pass


@pytest.mark.parametrize("obeys", [True, False])
@pytest.mark.parametrize("name, state, saved", [
    ("fence_virsh", "running", False), ("fence_virsh", "pmsuspended", False), ("fence_virsh", "shut off", True),
    ("fence_vbox", "shut off", True)])
def test_a_guest_is_on_until_it_cannot_go_on(name, state, saved, obeys):
    agent, host = load(name), Host(state, saved, obeys)
    assert agent.get_power_status(host, OPTIONS) == "on"
    agent.set_power_status(host, OPTIONS)
    assert agent.get_power_status(host, OPTIONS) == ("off" if obeys else "on")


def test_a_guest_that_was_saved_to_a_file_is_not_fenced():
    agent, host = load("fence_virsh"), Host("shut off", False, True)
    assert agent.get_power_status(host, OPTIONS) == "off"
    host.reason = "saved"
    agent.set_power_status(host, OPTIONS)
    assert (agent.get_power_status(host, OPTIONS), host.state) == ("on", "shut off")


@pytest.mark.parametrize("reason, status", [({"Code": "Client.UserInitiatedHibernate"}, "on"), (None, "off"),
                                            ({"Code": "Client.UserInitiatedShutdown"}, "off")])
def test_a_hibernated_guest_of_aws_is_on(reason, status):
    """Only its status is asked: for anything else the agent calls the cloud's metadata service."""
    agent, guest = load("fence_aws"), SimpleNamespace(state={"Name": "stopped"}, state_reason=reason)
    agent.logger.disabled = True
    cloud = SimpleNamespace(instances=SimpleNamespace(filter=lambda **_: [guest]))
    assert agent.get_power_status(cloud, OPTIONS) == status


@pytest.mark.parametrize("code, status", [("HibernationState/Hibernated", "on"),
                                          ("ProvisioningState/succeeded", "off")])
def test_a_hibernated_guest_of_azure_is_on(code, status):
    view = SimpleNamespace(statuses=[SimpleNamespace(code="PowerState/deallocated"), SimpleNamespace(code=code)])
    guests = SimpleNamespace(get=lambda *_: SimpleNamespace(instance_view=view), instance_view=lambda *_: view)
    options = {**OPTIONS, "--resourceGroup": "shop"}
    assert load("fence_azure_arm").get_power_status([SimpleNamespace(virtual_machines=guests)], options) == status


@pytest.mark.parametrize("state, status", [("SUSPENDED", "on"), ("STOPPED", "off")])
def test_a_suspended_guest_of_skalar_is_on(monkeypatch, state, status):
    answer = SimpleNamespace(json=lambda: {"vm_list": {"items": [{"status": state}]}})
    monkeypatch.setattr("requests.get", lambda **_: answer)
    agent = load("fence_skalar")
    agent.proto, agent.ssl_verify, agent.cookie = "http://", False, {}
    assert agent.get_power_status(None, {**OPTIONS, "--ip": "127.0.0.1"}) == status


@pytest.mark.parametrize("lock, status", [("suspended", "on"), ("backup", "off")])
def test_a_hibernated_guest_of_proxmox_is_on(lock, status):
    agent = SimpleNamespace(send_cmd=lambda *_: {"data": {"status": "stopped", "lock": lock}})
    LAUNCHER["adapt_pve"](agent)
    real = load("fence_pve")
    real.send_cmd = agent.send_cmd
    assert real.get_power_status(None, OPTIONS) == status


def test_a_suspended_guest_of_vcloud_is_on():
    agent = load("fence_vmware_vcloud")
    agent.send_command = lambda *_: SimpleNamespace(attrib={"href": "/vm-g", "status": "3"})
    assert agent.get_power_status(None, dict(OPTIONS)) == "on"


def test_a_suspended_guest_of_the_old_vmware_agents_is_on():
    agent = load("fence_vmware")
    agent.vmware_run_command = lambda *_: "g:g.vmx:suspended:connected\nh:h.vmx:poweredOff:connected"
    assert agent.vmware_get_outlets_vi(OPTIONS, True) == {"g": ("", "on"), "h": ("", "off")}
    soap = SimpleNamespace(process_results=lambda *_: ({}, {"1": "suspended", "2": "poweredOff"}, {}))
    LAUNCHER["adapt_vmware_soap"](soap)
    assert soap.process_results()[1] == {"1": "poweredOn", "2": "poweredOff"}
