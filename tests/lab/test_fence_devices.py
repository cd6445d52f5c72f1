# SPDX-License-Identifier: GPL-2.0-or-later
"""The samples of conf/samples/fencing on the distribution's agents; fence_check, plan, drill, history and unfencing."""
import json
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from hawserlab import lab_bmc, lab_cluster, lab_conf, lab_devices, lab_state, lab_witness, wait_for

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
W = "service:w"
KDUMP_SEND = "/usr/libexec/fence-agents/fence_kdump_send"
BOTH_OFF_BOTH_ON = ["left-outlet3 off", "right-outlet3 off", "left-outlet3 on", "right-outlet3 on"]
pytestmark = pytest.mark.needs("sbin/fence_check")


def sample(name):
    text = lab_conf.sample(TOP, "samples/fencing/%s.conf" % name).replace("192.0.2.", "10.77.2.")
    return text.replace("ssl_secure", "ssl_insecure")


def cluster_conf():
    """The power switches' sample, with a service on n3, and a port to unfence."""
    rm = ('<rm><failoverdomains><failoverdomain name="routers" ordered="1"><failoverdomainnode name="n3" priority="1"/>'
          '</failoverdomain></failoverdomains>%s</rm>' % lab_conf.script_service("w", "/etc/cluster/witness-w"))
    more = '<totem token="1500"/>' + rm
    text = sample("power-switch").replace("</cluster>", more + "</cluster>")
    text = text.replace("</fence>", '</fence><unfence><device name="san" action="on"/></unfence>')
    san = '<fencedevice name="san" agent="fence_dummy" status_file="/run/port"/>'
    return text.replace("</fencedevices>", san + "</fencedevices>")


@pytest.fixture(name="c", scope="module")
def cluster():
    c = lab_cluster.make(3, cluster_conf(), scripts=["w"], boot_delay=0)
    with c.lab:
        c.devices = lab_devices.Devices(c.lab)
        first = c.lab.nodes[0]
        first.write("/etc/hawser-lab/skip", "fence_tool rgmanager")
        first.boot()
        wait_for(lambda: "boot script ends" in first.log("boot.log"), "the start of n1", timeout=60)
        c.alone = first.run("fence_node", "-U", "-w", "0", timeout=30)
        c.port_alone = first.run("cat", "/run/port").out
        first.power_off()
        first.write("/etc/hawser-lab/skip", "")
        c.start()
        c.wait_service(W, owner="n3")
        yield c


def fence_node(c, name, *argv):
    """With a sample as cluster.conf, from the management network, where no cluster runs. Returns what was switched."""
    conf = c.devices.folder / "sample.conf"
    text = re.sub(r'passwd_script="[^"]*"', 'passwd="%s"' % lab_bmc.PASSWORD, sample(name))
    conf.write_text(text.replace('timeout="60"', 'timeout="60" nodename="10.77.2.2"'))
    command = ["env", "HAWSER_CONF=%s" % conf, lab_cluster.STAGE + "/sbin/fence_node", "-e", "0", "-v", *argv]
    got = subprocess.run(lab_state.in_netns(c.lab.bmc_ns, command), capture_output=True, text=True, timeout=90,
                         check=False)
    assert got.returncode == 0, got.stderr
    return c.devices.commands()


def test_unfencing_waits_for_quorum_and_uses_the_cluster_name(c):
    assert c.alone.code == 1 and "no quorum" in c.alone.err and c.port_alone == ""
    node = c.lab.nodes[1]
    got = node.run("unshare", "-u", "sh", "-c", "hostname elsewhere && fence_node -U && cat /run/port", timeout=60)
    assert got.out == "on" and "unfence n2 success" in got.err


def test_ports_of_switches(c):
    assert fence_node(c, "switch-port", "n1") == ["left-port1 off"]
    assert fence_node(c, "switch-port", "-U", "n1") == ["left-port1 on"]
    assert fence_node(c, "san-port", "n1") == ["left-fc0 off", "right-fc0 off"]
    assert fence_node(c, "san-port", "-U", "n1") == ["left-fc0 on", "right-fc0 on"]


def test_bmcs(c):
    assert fence_node(c, "ilo", "n1") == ["ilo off", "ilo on"]
    assert fence_node(c, "redfish", "n2") == ["redfish off", "redfish on"]


def test_a_node_that_dumps_keeps_its_power(c):
    victim = c.lab.nodes[1]
    assert fence_node(c, "kdump", "-S", "n2") == []
    with ThreadPoolExecutor(1) as pool:
        fenced = pool.submit(fence_node, c, "kdump", "n2")
        wait_for(lambda: victim.run(KDUMP_SEND, "-c", "1", "10.77.2.201") and fenced.done(),
                 "the dump to be heard", timeout=50, every=0.3)
    assert fenced.result() == [] and not victim.bmc.offs()


def test_plan(c):
    said = c.said(None, "fence_tool", "plan", "n3")
    assert re.findall(r"^  (cut|restore|the node counts as fenced|unfence)", said, re.M) == [
        "cut", "cut", "the node counts as fenced", "restore", "restore", "unfence"]
    step = json.loads(c.said(None, "fence_tool", "plan", "n3", "--json"))["methods"][0]["steps"][0]
    assert step["parameters"]["community"] == "***" and step["parameters"]["action"] == "off"


def test_a_method_that_would_fail_shows_on_every_node(c):
    n1, n2, _ = c.lab.nodes
    unused = [c.devices.folder / "off" / (box + "-outlet2") for box in lab_devices.BOXES]
    for outlet in unused:
        outlet.touch()
    got = n1.run("fence_check", timeout=90)
    for outlet in unused:
        outlet.unlink()
    assert got.code == 5 and "Testing n1 method 1: success" in got.out and "Testing n2 method 1: FAILED" in got.out
    wait_for(lambda: '"power" of n2 would fail: device right port 2: it is off while' in c.said(n2, "clustat"),
             "the report")
    assert json.loads(c.said(n2, "clustat", "--json"))["fence_check"]["by"] == "n1"
    assert c.devices.commands() == []


def drill(c, *argv):
    got = c.lab.nodes[0].run("fence_tool", "drill", "--json", *argv, timeout=120)
    return got.code, json.loads(got.out)


def test_a_drill_finds_a_wrong_outlet(c):
    assert drill(c, "n1")[1]["result"] == "refused"
    c.devices.wire({1: 1, 2: 9, 3: 3})
    code, report = drill(c, "n2", "-w", "1")
    c.devices.wire({1: 1, 2: 2, 3: 3})
    assert (code, report["went_down"]) == (2, False) and "did not go down" in report["why"]
    assert c.devices.commands() == [line.replace("3", "2") for line in BOTH_OFF_BOTH_ON]
    assert c.fence_ls()["member count"] == "3" and "drained" not in c.said(None, "clustat")


def test_a_drill_goes_on_when_its_drain_cannot_be_stored(c):
    c.devices.wire({1: 1, 2: 9, 3: 3})
    with lab_cluster.unwritable(c.lab.nodes[0], "/var/lib/hawser/rgmanager.left"):
        why = drill(c, "n2", "-w", "1")[1]["why"]
    c.devices.wire({1: 1, 2: 2, 3: 3})
    assert "did not go down" in why and "could not store" in why and "may still be drained" not in why
    assert c.devices.commands() and "drained" not in c.said(None, "clustat")


def test_a_drill_moves_the_service_first(c):
    n3 = c.lab.nodes[2]
    code, report = drill(c, "n3")
    assert (code, report["went_down"], report["others_down"]) == (0, True, []), report
    assert n3.bmc.offs() and n3.log("witness-w").split()[1:4:2] == ["start", "stop"]
    history = json.loads(c.said(None, "fence_tool", "history", "--json"))
    assert ("n3", "fenced") in [(e["node"], e["event"]) for e in history]
    c.wait_members()
    c.wait_service(W, owner="n3")
    assert "fenced" in c.said(n3, "fence_tool", "history", "n3")


def test_a_node_on_two_switches_hangs(c):
    n3 = c.lab.nodes[2]
    offs = len(n3.bmc.offs())
    c.wait_service(W, owner="n3")
    c.devices.commands()
    n3.pause()
    wait_for(lambda: any(n != "n3" for n in lab_witness.current(c.lab, "w")), "the service to move", timeout=60)
    assert len(n3.bmc.offs()) == offs + 1
    commands = []
    wait_for(lambda: commands.extend(c.devices.commands()) or len(commands) == 4, "both outlets to come on")
    assert commands[:2] + sorted(commands[2:]) == BOTH_OFF_BOTH_ON
    lab_witness.check_never_twice(c.lab, "w")
