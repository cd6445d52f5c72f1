# SPDX-License-Identifier: GPL-2.0-or-later
"""The console on empty nodes, in Chromium: a pulse pair, a first cluster, and a further node, in this order."""
import base64
import os
import signal
import types

import pytest

from hawserlab import Lab, lab_cluster, lab_console, wait_for
from hawserlab.lab_bmc import PASSWORD as BMC_PASSWORD, USER
from hawserlab.lab_browser import Browser
from hawserlab.lab_conf import CLUSTER_CONF, LVS_CF, URL, VIP, cluster_conf, inside
from hawserlab.lab_console_client import Client
from hawserlab.lab_traffic import count_by_server

pytestmark = pytest.mark.needs("hawser-console", "rgmanager", "pulse", lab_console.UNITS)

KEY = "/etc/cluster/keys/corosync.key"


@pytest.fixture(scope="module", name="site")
def site_fixture():
    with Lab(3, stage=lab_cluster.STAGE) as lab:
        lab.add_web(2)
        lab.add_client()
        consoles = lab_console.on_empty_nodes(lab)
        browser = Browser()
        try:
            yield types.SimpleNamespace(lab=lab, consoles=consoles, page=browser)
            assert browser.errors() == []
        finally:
            browser.close()
            for console in consoles:
                console.close()


def visit(site, number):
    """Cookies ignore ports, so each visit is a new login."""
    site.page.login(site.consoles[number - 1].url, "admin", lab_console.PASSWORD)
    site.page.see("admin on n%d" % number, "header")
    return site.page


def consent(site, number, purpose="join"):
    return Client(site.consoles[number - 1].port, "admin").ok("/api/consent", purpose=purpose).get("code")


def make_code(page):
    page.click("Make a code")
    return page.until("a code", lambda: page.text(".code"))


def fill(page, within, **values):
    for name, value in values.items():
        page.fill("%s [name='%s']" % (within, name), value)


def describe(page, card, number, password=BMC_PASSWORD):
    fill(page, "[data-key=node%d]" % card, ipaddr="10.77.2.%d" % (100 + number), login=USER, passwd=password,
         options="lanplus=1 cipher=3 power_wait=0")


def key_of(node):
    with open(node.path(KEY), "rb") as file:
        return file.read()


def test_no_node_takes_or_gets_a_key_without_its_own_code(site):
    n1, n2, n3 = site.lab.nodes
    admin, told = Client(site.consoles[0].port, "admin"), []

    def step(name, status, **more):
        got = admin.call("POST", "/api/setup/step", dict(more, step=name))
        told.append(got)
        assert got[0] == status, got
        return str(got[1])
    step("create", 400, xml=cluster_conf(2).replace("<totem", "<nonsense/><totem"))
    assert not os.path.exists(n1.path(CLUSTER_CONF))
    step("create", 200, xml=cluster_conf(2))
    replaced, code, foreign = consent(site, 2), consent(site, 2), consent(site, 3)
    assert "wrong, used up or expired" in step("send", 403, node="n2", code=replaced)
    assert "not made by the machine" in step("send", 502, node="n2", code=foreign)
    assert "has no node" in step("send", 409, node="n3", code=foreign)
    assert "incomplete" in step("send", 400, node="n2", code=code[:-1])
    step("receive", 400)
    token = {"X-Hawser-Token": code.split(":")[-1]}
    stranger = Client(site.consoles[1].port)
    assert stranger.call("POST", "/peer/lvs", {}, token)[0] == 401
    assert stranger.call("GET", "/api/state", None, token)[0] == 401
    assert stranger.call("POST", "/peer/join", {"step": "send"}, token)[0] == 400
    n2.write(CLUSTER_CONF, "of the administrator")
    assert "has a cluster.conf" in step("send", 502, node="n2", code=code)
    assert n2.read(CLUSTER_CONF) == "of the administrator"
    n2.run("rm", CLUSTER_CONF, check=True)
    consent(site, 2, "none")
    step("send", 403, node="n2", code=code)
    step("send", 403, node="n2", code=consent(site, 2, "lvs"))
    assert not any(os.path.exists(node.path(name)) for node in (n2, n3) for name in (KEY, CLUSTER_CONF))
    assert BMC_PASSWORD + '"' not in str(told)
    n1.run("rm", CLUSTER_CONF, KEY, check=True)


def test_the_console_and_the_command_take_each_others_codes(site):
    n1, n2, _ = site.lab.nodes
    code = n2.run("hawser", "join", "--background", check=True).out.strip()
    admin = Client(site.consoles[0].port, "admin")
    assert admin.ok("/api/setup/step", step="probe", node="n2", code=code)["node"] == "n2"
    n2.kill("hawser")
    # It asks for fence devices once n2 has answered.
    assert "give --fence" in n1.run("hawser", "init", "shop", text=consent(site, 2), timeout=60).err


def test_a_pulse_pair_is_written_in_the_panels_and_copied_to_the_backup(site):
    n1, n2, _ = site.lab.nodes
    page = visit(site, 1)
    page.click("Balance without a cluster")
    page.click("Global settings")
    fill(page, "", primary=n1.address(), nat_nmask="255.255.255.0",
         **{"nat_router/0": inside(254), "nat_router/1": "eth3:1"})
    page.click("Redundancy")
    page.click("The backup takes part")
    fill(page, "", backup=n2.address(), keepalive="0.2", deadtime="3")
    page.click("Virtual servers")
    page.click("Add a virtual server")
    fill(page, "", vip_nmask="255.255.255.0", send=r"GET / HTTP/1.0\r\n\r\n",
         **{"address/0": VIP, "address/1": "eth0:1"})
    page.choose("[name=scheduler]", "rr")
    for k in (0, 1):
        page.click("Add a real server")
        fill(page, "[data-key=server%d]" % k, address=inside(11 + k))
    page.click("Review", ".draftbar")
    page.click("Apply")
    page.see(LVS_CF + " is written.")
    code = consent(site, 2, "lvs")
    page.click("copy it")
    page.fill("[name=code]", code)
    page.click("Send")
    page.see("n2 has written " + LVS_CF)
    assert n2.read(LVS_CF) == n1.read(LVS_CF)
    page.fill("[name=code]", code)
    page.click("Send")
    page.see("used up")
    try:
        for node in (n1, n2):
            node.run("pulse", check=True)
        wait_for(lambda: set(count_by_server(site.lab.clients[0].ask(URL, 4))) == {"web1", "web2"},
                 "both real servers to answer")
        page.go("balancing")
        page.see("lvs.cf: equal", "[data-key=partner]")
        page.see(" s ago", "[data-key=partner]")
        page.go("balancing/lvs/virtual/0")
        page.click("Active", "[data-key=server0]")
        page.click("Review", ".draftbar")
        page.click("Apply")
        page.see("is written")
        page.go("overview")
        page.see("The two routers have different lvs.cf files", ".problems")
        assert "quorum" not in page.text("main")
    finally:
        for node in (n2, n1):
            node.kill("pulse", signal.SIGTERM)
            wait_for(lambda node=node: not node.pids_of("pulse"), "pulse to end")


def test_a_cluster_is_set_up_from_two_empty_nodes(site):
    n1, n2, _ = site.lab.nodes
    page = visit(site, 2)
    page.click("Join a cluster")
    code = make_code(page)
    visit(site, 1).click("Set up a cluster")
    page.fill("[name=name]", "shop")
    page.fill("[name=code]", code)
    describe(page, 1, 1)
    describe(page, 2, 2, "mistyped")
    page.click("Review")
    page.see('two_node="1"')
    page.see('two_node_boot_wait="-1"')
    assert "mistyped" not in page.text() and not os.path.exists(n1.path(CLUSTER_CONF))
    page.click("Write and check")
    page.see("The check found")
    assert page.script("return document.querySelector('button[data-key=Start]').title") == "The check found faults."
    page.click("Back")
    describe(page, 2, 2)
    page.click("Review")
    page.click("Write and check")
    page.see("The check found no fault.")
    n2.write("/var/lib/hawser/ccsd.record", "")
    page.click("Start")
    page.see("n2: This node has been in a cluster.")
    assert "systemctl" not in n1.log("console-audit.log"), "alone, n1 would fence n2"
    n2.run("rm", "/var/lib/hawser/ccsd.record", check=True)
    assert not n1.pids_of("ccsd")
    page.click("Start")
    page.see("The cluster shop runs.")
    status = lab_cluster.parse_clustat(n2.run("clustat", "-x").out)
    assert status.quorate and status.members == ["n1", "n2"]
    assert n2.run("fence_node", "-S", "n1").code == 0
    assert [os.stat(n2.path(name)).st_mode & 0o777 for name in (KEY, CLUSTER_CONF)] == [0o600, 0o640]
    again = Client(site.consoles[0].port, "admin").call("POST", "/api/setup/step",
                                                        {"step": "send", "node": "n2", "code": code})
    assert again == (502, {"error": "n2: This node is in a cluster."})
    assert Client(site.consoles[1].port, "admin").call("POST", "/api/consent", {"purpose": "join"})[0] == 409
    page.click("Finish")
    page.see("The cluster has no services yet", "h1")


def test_a_third_node_is_added_and_no_log_has_a_secret(site):
    page, code = site.page, consent(site, 3)
    page.go("nodes")
    page.click("Add a node")
    page.fill("[name=code]", code)
    describe(page, 1, 3)
    page.click("Review")
    page.see("fence device power-n3")
    page.click("Write and check")
    page.see("The check found no fault.")
    page.click("Start")
    page.see("n3 has joined.")
    page.see("3 of 3 votes", "header")
    n1, _, n3 = site.lab.nodes
    assert lab_cluster.parse_clustat(n3.run("clustat", "-x").out).members == ["n1", "n2", "n3"]
    assert n3.read(CLUSTER_CONF) == n1.read(CLUSTER_CONF)
    assert n3.run("ccs_tool", "query", "/cluster/cman/@two_node").code == 255
    assert n3.run("fence_node", "-S", "n1").code == 0 and n1.run("fence_node", "-S", "n3").code == 0
    assert not any(node.bmc.offs() for node in site.lab.nodes)
    assert '"user":"admin","address":"10.77.0.1","action":"setup"' in n3.log("console-audit.log")
    logs = "".join(node.log("console-audit.log") + node.read(lab_console.LOG) for node in site.lab.nodes)
    for secret in (code.split(":")[-1], "mistyped", base64.b64encode(key_of(n1)).decode()[:40]):
        assert secret not in logs


@pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
def test_the_serving_node_leaves_without_being_fenced_and_joins_again(site):
    n1, n2, _ = site.lab.nodes
    other = {"action": "leave", "node": "n2", "confirm": "n2"}
    assert Client(site.consoles[0].port, "admin").call("POST", "/api/action", other)[0] == 409
    page = visit(site, 1)
    page.go("nodes")
    page.see("4 up", "tr[data-key=n2]")
    page.go("nodes/n1")
    page.click("Leave")
    page.see("hands its services over", "dialog")
    page.fill("[name=confirm]", "n1")
    page.click("Leave")
    page.see("Done.", "dialog")
    page.click("Close")
    wait_for(lambda: lab_cluster.parse_clustat(n2.run("clustat", "-x").out).members == ["n2", "n3"], "n1 to be gone")
    for _ in range(2):
        page.click("Join")
    page.see("Done.", "dialog")
    page.see("3 of 3 votes", "header")
    wait_for(lambda: n1.pids_of("rgmanager"), "rgmanager to start")
    assert not any(node.bmc.offs() for node in site.lab.nodes)
