# SPDX-License-Identifier: GPL-2.0-or-later
"""The web console in Chromium, on a cluster of three nodes. The tests share one lab and one browser."""
import contextlib
import functools
import html
import re
import signal
import types

import pytest
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from hawserlab import lab_cluster, lab_console, lab_disk, wait_for
from hawserlab.lab_bmc import PASSWORD as BMC_PASSWORD
from hawserlab.lab_browser import Browser
from hawserlab.lab_conf import (CLUSTER_CONF, LVS_CF, LVS_SERVICE, URL, cluster_conf, inside, raise_version, sample,
                                script_service)
from hawserlab.lab_traffic import count_by_server

pytestmark = pytest.mark.needs("hawser-console", "rgmanager", "lvsd", "gnbd_serv")

MARKUP = "<img src=x onerror=alert(1)>$(id)"
SCREENS = ("overview", "services", "services/service:db", "nodes", "nodes/n2", "balancing", "storage", "configuration",
           "configuration/xml", "configuration/versions", "history", "settings", "setup/add", "balancing/lvs",
           "balancing/lvs/virtual/0", "balancing/lvs/redundancy", "new", "new/balancer", "edit/node:n2",
           "history/logs", "history/report")


@pytest.fixture(scope="module", name="site")
def site_fixture():
    services = LVS_SERVICE + "<!-- the database -->" + script_service("db", "/etc/cluster/witness-db")
    cluster = lab_cluster.make(3, cluster_conf(rm=services), sample(lab_cluster.TOP, "lvs.cf.sample"), scripts=["db"],
                               web=3, clients=1)
    with cluster.lab as lab:
        cluster.start()
        for service in ("lvs", "db"):
            cluster.wait_service("service:" + service)
            if cluster.owner("service:" + service).name != "n1":
                lab.nodes[0].run("clusvcadm", "-r", service, "-m", "n1", check=True)
        console = lab_console.start(lab.nodes[0])
        browser = Browser()
        try:
            yield types.SimpleNamespace(cluster=cluster, lab=lab, n1=lab.nodes[0], url=console.url, browser=browser)
        finally:
            browser.close()
            console.close()


@pytest.fixture(name="page")
def page_fixture(site):
    site.browser.emulate(1440)
    if "admin on n1" not in site.browser.text("header"):
        site.browser.login(site.url, "admin", lab_console.PASSWORD)
    site.browser.see("admin on n1", "header")
    site.browser.script("document.querySelector('dialog').close()")
    site.browser.go("overview")
    yield site.browser
    assert site.browser.errors() == []


def act(page, verb):
    page.click(verb)
    page.see("Done.", "dialog")
    page.click("Close")


def version_of(node):
    return int(re.search(r'config_version="(\d+)"', node.read(CLUSTER_CONF)).group(1))


def edit_recovery(page, value):
    page.go("configuration")
    page.click("Service db")
    page.fill("[name=recovery]", value)


def test_an_expired_password_is_changed_at_the_login(site):
    page, new = site.browser, "Quite-another-9-words"
    site.n1.run("sh", "-ec", lab_console.MAKE_ACCOUNTS + "chage -d 0 newcomer", "sh", lab_console.PASSWORD,
                "newcomer:hawser-viewer", check=True)
    page.login(site.url, "newcomer", lab_console.PASSWORD)
    for prompt, answer in (("Current password", lab_console.PASSWORD), ("New password", new), ("Retype", new)):
        page.see(prompt, "form")
        wait_for(lambda: page.script("return document.activeElement.name") == "answer", "the focus in the field")
        page.driver.switch_to.active_element.send_keys(answer, Keys.ENTER)
    page.see("newcomer on n1", "header")
    page.login(site.url, "newcomer", new)
    page.see("newcomer on n1", "header")
    assert page.errors() == []


def test_login_refuses_a_wrong_password_and_logout_ends_the_session(site, page):
    page.see("All 2 services run on n1", "h1")
    assert page.script("return performance.getEntries().reduce((sum, e) => sum + (e.encodedBodySize || 0), 0)") < 100000
    page.click("Log out")
    page.see("Log in to Hawser")
    page.login(site.url, "operator", "wrong")
    page.until("the refusal", lambda: page.text("[role=alert]"))
    assert "Placement" not in page.text()


def test_each_screen_fits_a_phone_names_its_controls_and_shows_no_password(page):
    page.emulate(390)
    for screen in SCREENS:
        page.go(screen)
        assert page.script("return document.documentElement.scrollWidth") <= 390, screen
        for control in page.driver.find_elements(By.CSS_SELECTOR, "main :is(input, select, textarea)")[:3]:
            assert control.accessible_name, screen
    page.go("configuration/xml")
    assert 'passwd="***' in page.script("return document.querySelector('textarea').value")
    assert 'passwd="%s"' % BMC_PASSWORD not in page.script("return document.querySelector('textarea').value")


def test_the_headline_claims_no_more_than_is_known(page):
    def headline(*states, quorate=True, daemons=None, problems=(), **more):
        spare = {"state_name": "stopped", "instance": {"spare": True}}
        services = [{"name": "service:s%d" % k, "state_name": state, "owner": "n%d" % k, **more,
                     **(spare if state == "spare" else {})}
                    for k, state in enumerate(states)]
        return page.driver.execute_async_script(
            "import('/model.js').then((model) => arguments[1](Object.values(model.headline(arguments[0]))))",
            {"node": "n1", "quorum": {"quorate": quorate}, "errors": {}, "daemons": daemons, "problems": problems,
             "cluster": {"services": services} if states else None})
    assert headline("started", "started") == ["ok", "All 2 services run on 2 nodes"]
    assert headline("started", "disabled") == ["ok", "s0 runs on n0; 1 disabled"]
    assert headline("started", "started", "spare") == ["ok", "All 2 services run on 2 nodes"]
    assert headline("started", "starting") == ["busy", "s1 is starting"]
    assert headline("recovering", waits_for="the fencing of n2") == [
        "warn", "s0 is waiting", "It waits for the fencing of n2."]
    assert headline("started", "failed", "stopped") == ["bad", "2 of 3 services do not run"]
    assert headline("started", quorate=False) == ["bad", "The cluster has no quorum"]
    assert headline() == ["bad", "n1 does not know the state of the services"]
    assert headline("started", daemons={"rgmanager": "silent"}) == headline()
    fault = {"kind": "daemon-down", "severity": "fault", "title": "fenced does not run on n1", "about": {}}
    assert headline("started", problems=[fault]) == [
        "warn", "s0 runs on n0, despite a fault", "fenced does not run on n1."]


def test_without_quorum_the_other_nodes_are_unknown(page):
    def shown(quorate):
        return page.driver.execute_async_script(
            "import('/model.js').then((m) => arguments[1](m.nodesOf(arguments[0])[0].status.word))",
            {"node": "n1", "quorum": {"quorate": quorate, "total_votes": 1}, "errors": {},
             "members": [{"name": "n2", "member": False}], "fence": {"victims": [{"name": "n2"}]}})
    assert shown(True) == "awaits fencing"
    assert shown(False) == "unknown"


def test_the_overview_lives_on_the_stream_alone(site, page):
    """Else each open page would start a worker at each failover."""
    page.driver.refresh()
    page.see("no failover")
    asked = page.script("return performance.getEntriesByType('resource').map((e) => new URL(e.name).pathname)")
    assert {path for path in asked if path.startswith("/api/")} <= {"/api/session", "/api/stream"}


def test_no_storage_is_offered_while_a_node_cannot_list_its_disks(page):
    page.go("new/files")
    page.see("Not every node has listed its disks", "[data-key=storage]")


def test_a_router_stays_the_clusters_while_corosync_is_slow(page):
    def edits_a_file(daemons):
        return page.driver.execute_async_script("""import('/lvs_edit.js').then((m) => arguments[1](
            m.configuredRouters({ quorum: null, daemons: arguments[0] }).data?.config === null))""", daemons)
    assert [edits_a_file(daemons) for daemons in ({"ccsd": "up"}, None, {"ccsd": "down"})] == [False, False, True]


def test_a_field_is_kept_when_a_notice_above_it_goes(page):
    assert page.driver.execute_async_script("""import('/dom.js').then(({ h, patch }) => {
        const editor = () => h('div.editor', null, h('input'));
        const parent = h('div', null, h('div.notice', null, 'applied'), editor());
        const field = parent.querySelector('input');
        patch(parent, [editor()]);
        arguments[0](parent.querySelector('input') === field);
    })""")


def test_the_keyboard_finds_a_service_and_closes_its_panel(page):
    page.driver.switch_to.active_element.send_keys("/")
    page.driver.switch_to.active_element.send_keys("db", Keys.ENTER)
    page.see("Why here?", ".panel")
    page.driver.switch_to.active_element.send_keys(Keys.ESCAPE)
    page.until("the panel to close", lambda: not page.text(".panel"))


def test_a_silent_daemon_is_named_and_its_services_are_unknown(site, page):
    site.n1.kill("rgmanager", signal.SIGSTOP)
    try:
        page.see("rgmanager does not answer on n1", ".problems")
        page.see("n1 does not know the state of the services", "h1")
    finally:
        site.n1.kill("rgmanager", signal.SIGCONT)
    page.see("All 2 services run on n1", "h1")


def test_a_viewer_is_told_why_a_button_is_off(site, page):
    page.login(site.url, "viewer", lab_console.PASSWORD)
    page.see("Placement")
    page.go("services/service:db")
    relocate = page.driver.find_element(By.CSS_SELECTOR, "[data-key=Relocate]")
    assert relocate.get_attribute("title") == "This needs the role operator."
    relocate.click()
    assert not page.script("return document.querySelector('dialog').open")


def test_markup_in_a_reason_stays_text(site, page):
    page.go("services/service:db")
    page.click("Freeze")
    page.fill("[name=reason]", MARKUP)
    page.see(MARKUP, "dialog pre.command")
    assert not page.script("return document.querySelector('dialog img')")
    act(page, "Freeze")
    page.see(MARKUP, ".panel")
    assert not page.script("return document.querySelector('main img')")
    page.click("Unfreeze")
    act(page, "Unfreeze")
    wait_for(lambda: not site.cluster.status().services["service:db"].flags, "db to be unfrozen")


def test_a_service_shows_its_resources_its_availability_and_why_it_is_disabled(site, page):
    page.go("services/service:db")
    page.see("started", ".resources [data-key='script:db']")
    page.see("Failures\n0", ".figures")
    page.click("Stop")
    page.fill("[name=reason]", "new disks")
    page.see("new disks", "dialog pre.command")
    act(page, "Stop")
    page.see("stopped", ".resources [data-key='script:db']")
    page.see("new disks", ".panel")
    assert site.n1.log("witness-db").endswith("stop\n")
    page.click("Enable")
    act(page, "Enable")
    page.see("started", ".resources [data-key='script:db']")


def test_a_panel_does_not_come_back_with_the_answers_of_its_last_visit(page):
    page.go("services/service:db")
    for screen in ("nodes", "overview"):
        page.go(screen)
    assert page.driver.execute_async_script("""const done = arguments[0];
        addEventListener('hashchange', () => done(!document.querySelector('.resources')), { once: true });
        location.hash = '#/services/service:db';""")


def test_maintenance_mode_is_begun_shown_and_ended(site, page):
    page.go("services")
    page.click("Begin maintenance")
    act(page, "Begin maintenance")
    page.see("maintenance", "header")
    assert "Maintenance:" in site.lab.nodes[1].run("clustat").out
    page.go("overview")
    page.see("The cluster is in maintenance mode", "h1")
    page.go("services")
    page.click("End maintenance")
    act(page, "End maintenance")
    page.until("maintenance to end", lambda: "maintenance" not in page.text("header"))
    assert "Maintenance:" not in site.n1.run("clustat").out


def test_an_export_whose_disk_is_gone_shows_as_failed(site, page):
    site.n1.run("gnbd_serv", "-n", check=True)
    try:
        site.n1.run("sh", "-ec", "truncate -s 1M /var/lib/disk; gnbd_export -c -e disk -d /var/lib/disk", check=True)
        page.go("storage")
        page.see("exported", "[data-key=disk]")
        assert site.n1.run("sh", "-c", "rm /var/lib/disk; nbdinfo nbd://127.0.0.1:14567/disk || echo refused",
                           check=True).out.endswith("refused\n")
        page.see("Its disk is gone", "[data-key=disk]")
    finally:
        site.n1.run("gnbd_serv", "-K", check=True)


def test_a_volume_is_created_and_grown_after_a_preview_that_changes_nothing(site, page, tmp_path):
    def size():
        return site.n1.run("lvs", "--noheadings", "--units", "m", "-o", "lv_size", "vg/shop").out.strip()
    with lab_disk.volume_group(site.n1, tmp_path):
        page.go("storage")
        page.click("Create volume")
        page.fill("dialog [name=name]", "shop")
        page.fill("dialog [name=size]", "9G")
        page.see("insufficient free space", "dialog")
        page.fill("dialog [name=size]", "8M")
        page.see("-L 8M", "dialog")
        assert size() == ""
        act(page, "Create volume")
        assert size() == "8.00m"
        page.click("Grow", "[data-key=shop]")
        page.fill("dialog [name=size]", "16M")
        page.see("-L 16M", "dialog")
        assert size() == "8.00m"
        act(page, "Grow")
        page.see("16 MiB", "[data-key=shop]")
        assert size() == "16.00m"


def served(site):
    return set(count_by_server(site.lab.clients[0].ask(URL, 12)))


def test_the_editor_of_lvs_cf_keeps_the_layout_and_quotes_text(page):
    def edited(text, key="", value=""):
        return page.driver.execute_async_script("""const [text, key, value, done] = arguments;
            Promise.all([import('/lvs_blocks.js'), import('/api.js')]).then(async ([{ TextBlock }, { call }]) => {
                const { outline } = await call('lvs/check', { router: 'lvs', text });
                const top = outline && TextBlock.of(text, outline, () => 0), block = top?.blocks('virtual')[0];
                if (key) block.set(key, value);
                done(top && [String(top), block.name, block.values()]);
            })""", text, key, value)
    text = '# one\nvirtual "a b"{\n\taddress=10.0.0.1   eth0:1 # two\n\tsend = \'"#\'\n' \
           '\tserver s {\n\t}\n\tport = 1\n}\n'
    assert edited(text) == [text, "a b", {"address": "10.0.0.1 eth0:1", "send": '"#', "port": "1"}]
    assert edited(text, "expect", "'\"\\")[0] == text.replace("\tserver", '\texpect = "\'\\"\\\\"\n\tserver')
    assert edited(text, "port")[0] == text.replace("\tport = 1\n", "")
    assert edited(text + "}\n") is None and edited(text[:-2]) is None
    assert edited("virtual \u201ca b\u201d {\n}\n")[1] == "a b", "lvsd takes the quotes of a word processor"


def test_a_drained_real_server_gets_no_requests(site, page):
    wait_for(lambda: served(site) == {"web1", "web2", "web3"}, "all real servers to answer")
    page.go("balancing")
    page.click("Drain", "[data-key=web1]")
    act(page, "Drain")
    page.see("2 of 3 serve")
    assert served(site) == {"web2", "web3"}
    page.click("Enable", "[data-key=web1]")
    act(page, "Enable")
    page.see("3 of 3 serve")


def test_of_two_real_servers_of_one_name_only_the_chosen_one_is_drained(site, page):
    before = site.n1.read(LVS_CF)
    site.n1.write(LVS_CF, re.sub("server web[12]", "server twin", before))
    site.n1.run("lvsd", "--reload", check=True)
    page.go("balancing")
    page.click("Drain", "[data-key=twin]")
    act(page, "Drain")
    wait_for(lambda: served(site) == {"web2", "web3"}, "the other two to answer")
    site.n1.run("lvsadm", "enable", "twin", check=True)
    site.n1.write(LVS_CF, before)
    site.n1.run("lvsd", "--reload", check=True)


def test_another_console_shows_this_nodes_daemons_and_drains_its_real_server(site, page):
    with contextlib.closing(lab_console.start(site.lab.nodes[1])) as other:
        page.login(other.url, "admin", lab_console.PASSWORD)
        page.see("admin on n2", "header")
        page.go("nodes/n1")
        page.see("rgmanager\nup", ".panel")
        page.see("2 of 2 up", ".panel")
        page.go("balancing")
        page.see("Router lvs on n1")
        page.click("Drain", "[data-key=web2]")
        act(page, "Drain")
        assert served(site) == {"web1", "web3"}
        page.click("Enable", "[data-key=web2]")
        act(page, "Enable")


def update(node, old, new):
    node.write("/etc/cluster/next.conf", raise_version(node.read(CLUSTER_CONF)).replace(old, new))
    node.run("ccs_tool", "update", "/etc/cluster/next.conf", check=True)


def test_an_edit_on_another_console_moves_the_running_routers_file_into_cluster_conf(site, page):
    before, n2 = site.n1.read(LVS_CF), site.lab.nodes[1]
    n2.write(LVS_CF, before.replace("server web1", "server stale"))
    with contextlib.closing(lab_console.start(n2)) as other:
        page.login(other.url, "admin", lab_console.PASSWORD)
        page.see("admin on n2", "header")
        page.go("balancing")
        page.see("Router lvs on n1")
        page.click("Edit")
        page.see("It is read from %s on n1" % LVS_CF)
        page.click("web")
        page.click("Delete", "[data-key=server2]")
        page.click("Review", ".draftbar")
        page.see("drain and remove server web3")
        site.n1.write(LVS_CF, "")  # as an editor leaves it while it saves
        page.go("balancing/lvs/global")
        page.see("Empty configuration")
        page.click("Review", ".draftbar")
        page.see("drain and remove server web3")
        site.n1.write(LVS_CF, before + "# by hand\n")
        page.click("Apply")
        page.see("on n1 was changed while you edited it. Nothing was written.")
        page.click("Discard")
        page.go("balancing")
        page.go("balancing/lvs/virtual/0")
        page.click("Delete", "[data-key=server2]")
        page.click("Review", ".draftbar")
        page.click("Apply")
        page.see("of cluster.conf is applied")
    wait_for(lambda: served(site) == {"web1", "web2"}, "web3 to get no requests")
    text = site.lab.nodes[2].read(CLUSTER_CONF)
    assert '<server name="web1"' in text and LVS_CF not in text


def test_a_router_in_cluster_conf_is_edited_in_the_same_panels(site, page):
    page.go("balancing/lvs/virtual/0")
    page.see("cluster.conf", ".heading")
    for _ in range(2):
        page.click("Delete", "[data-key=server0]")
    page.click("Add a real server")
    page.see("The draft has errors.")
    page.fill("[data-key=server0] [name=address]", "fe80::1")
    page.see("<lvs>:", ".draftbar .notice")
    page.fill("[data-key=server0] [name=address]", inside(12))
    page.choose("[name=check]", "http")
    for key in ("send", "expect"):
        page.fill("[name=%s]" % key, "")
    page.click("Review", ".draftbar")
    page.see("change the checks of virtual web")
    page.click("Apply")
    page.see("of cluster.conf is applied")
    wait_for(lambda: served(site) == {"web2"}, "only the new real server to answer")
    assert 'check="http"' in site.lab.nodes[2].read(CLUSTER_CONF)


def test_a_change_is_checked_applied_and_rolled_back(site, page):
    before = version_of(site.n1)
    edit_recovery(page, "sometimes")
    page.see("The draft has errors.")
    assert page.script("return document.querySelector('[aria-invalid]').name") == "recovery"
    page.fill("[name=recovery]", "restart")
    page.click("Review", ".draftbar")
    page.see("relocate → restart")
    page.click("Apply")
    page.see("n3 has it")
    text = site.lab.nodes[2].read(CLUSTER_CONF)
    assert 'recovery="restart"' in text and "<!-- the database -->" in text and 'passwd="%s"' % BMC_PASSWORD in text
    page.go("configuration/versions")
    page.click("Roll back to %d" % before)
    page.see("restart → relocate")
    page.click("Apply")
    page.see("Version %d is applied." % (before + 2))
    text = site.n1.read(CLUSTER_CONF)
    assert 'recovery="restart"' not in text and 'passwd="%s"' % BMC_PASSWORD in text


def test_a_secret_changes_only_by_its_buttons(page):
    def secret():
        text = re.search('<fencedevice name="bmc-n2"[^>]*>', draft_text(page)).group()
        page.go("configuration")
        return "".join(re.findall(' passwd="([^"]*)"', text))
    page.go("configuration")
    page.click("Fence devices")
    page.click("Fence device bmc-n2")
    page.see("User name on the BMC", ".editor .card")
    kept = secret()
    for press, typed, expected in ((None, "x", kept), ("Change", "x", "x"), (None, "", kept),
                                   ("Keep the old one", None, kept), ("Remove", None, ""),
                                   ("Keep the old one", None, kept)):
        if press:
            page.click(press, "[data-key=passwd]")
        if typed is not None:
            page.fill("[name=passwd]", typed)
        assert secret() == expected and kept.startswith("***"), (press, typed)
    page.click("Discard")


def test_a_rollback_keeps_maintenance_mode(site, page):
    before = version_of(site.n1)
    site.n1.run("ccs_tool", "addip", "10.77.0.99", check=True)
    site.n1.run("ccs_tool", "maintenance", "on", check=True)
    page.go("configuration/versions")
    page.see("Version %d is in force." % (before + 2))
    page.click("Roll back to %d" % before)
    page.see("No service restarts.")
    page.click("Apply")
    page.see("Version %d is applied." % (before + 3))
    assert 'maintenance="1"' in site.n1.read(CLUSTER_CONF) and "10.77.0.99" not in site.n1.read(CLUSTER_CONF)
    site.n1.run("ccs_tool", "maintenance", "off", check=True)
    wait_for(lambda: "Maintenance" not in site.n1.run("clustat").out, "the end of maintenance mode")


def test_a_node_is_fenced_and_confirmed_off_only_after_its_name_is_typed(site, page):
    n2 = site.lab.nodes[1]
    page.go("nodes")
    page.click("Check fencing")
    act(page, "Check fencing")
    page.see("ready", "tr[data-key=n2]")
    page.go("nodes/n2")
    page.click("Fence")
    page.fill("[name=confirm]", "n3")
    page.see("fence_node n2", "dialog")
    assert page.script("return document.querySelector('dialog [data-key=Fence]').title") == "Type n2 first."
    assert not n2.bmc.offs()
    n2.set_boot_delay(600)
    page.fill("[name=confirm]", "n2")
    act(page, "Fence")
    assert n2.bmc.offs() and not n2.is_up() and not site.lab.nodes[2].bmc.offs()
    page.see("offline", ".panel")
    n2.set_boot_delay(0)
    n2.power_off()
    site.cluster.recover()
    n2.bmc.stop()
    n2.power_off()
    page.click("Confirm off")
    page.fill("[name=confirm]", "n2")
    assert site.cluster.fence_ls(site.n1)["victim count"] == "1"
    act(page, "Confirm off")
    wait_for(lambda: site.cluster.fence_ls(site.n1)["victim count"] == "0", "n2 to count as fenced")
    site.cluster.recover()


def test_a_service_is_added_with_the_forms(site, page):
    page.go("configuration")
    page.click("Services and resources")
    page.see("Services and resources", ".editor .card")
    page.choose("[name=kind]", "service")
    page.click("Add")
    page.see("<service>", ".editor .card")
    page.fill("[name=name]", "spare")
    page.click("Review", ".draftbar")
    page.see("service spare")
    page.see("service:spare starts on")
    page.click("Apply")
    page.see("is applied.")
    site.cluster.wait_service("service:spare")


SITE_AGENT = """#!/bin/sh
cat <<'END'
<resource-agent name="fence_site"><parameters>
<parameter name="rack" required="1"><shortdesc>%s</shortdesc><content type="string"/></parameter>
<parameter name="phase"><content type="select" default="L1">
<option value="L1"/><option value="L2"/></content></parameter>
<parameter name="door_passphrase"><content type="string"/></parameter>
</parameters></resource-agent>
END
""" % html.escape(MARKUP)


def property_of(page, name, what):
    return page.script("const e = document.querySelector(`[name=${arguments[0]}]`); return e && e." + what, name)


def test_a_form_has_the_parameters_of_its_agent_and_outlives_a_missing_one(site, page):
    control = functools.partial(property_of, page)
    site.n1.write("/etc/cluster/agents/fence_site", SITE_AGENT, 0o755)
    update(site.n1, "<fence_daemon ", '<fence_daemon agent_path="/etc/cluster/agents" ')
    page.go("configuration")
    page.see("Version %d is in force" % version_of(site.n1))
    page.click("Fence devices")
    page.see("<fencedevices>", ".editor .card")
    page.click("Add")
    page.see("The program that operates the device", ".editor .card")
    page.fill("[name=name]", "site")
    page.fill("[name=agent]", "fence_none")
    page.see('This node has no fence agent "fence_none"', ".editor .card")
    assert control("passwd", "type") == "password" and control("secret_key", "type") == "password"
    page.fill("[name=agent]", "fence_site")
    page.see("rack (required)\n" + MARKUP, ".editor .card")
    assert control("door_passphrase", "type") == "password" and control("ipaddr", "type") is None
    assert control("phase", "placeholder") == "L1" and control("phase", "list.textContent") == "L1L2"
    page.fill("[name=rack]", "r7")
    page.click("Fence device bmc-n1")
    page.see("User name on the BMC", ".editor .card")
    page.fill("[name=login]", "")
    page.until("an empty login", lambda: control("login", "value") == "")
    page.fill("[name=login]", "other")
    assert control("username", "type") is None
    page.click("Service db")
    page.choose("[name=kind]", "ocf")
    page.click("Add")
    page.fill("[name=type]", "Dummy")
    page.see("State file", ".editor .card")
    page.go("configuration/xml")
    assert 'rack="r7"' in page.script("return document.querySelector('textarea').value")
    page.click("Discard")


def draft_text(page):
    page.go("configuration/xml")
    return page.script("return document.querySelector('textarea').value")


def edit_draft(site, page, *changes):
    """Begin a new draft with these replacements, and open its forms."""
    page.login(site.url, "admin", lab_console.PASSWORD)
    page.see("admin on n1", "header")
    text = draft_text(page)
    for old, new in changes:
        assert old in text
        text = text.replace(old, new, 1)
    page.script("""const area = document.querySelector("textarea");
        area.value = arguments[0];
        area.dispatchEvent(new Event("input"));""", text)
    page.go("configuration")


@pytest.fixture(name="control")
def control_fixture(page):
    yield functools.partial(property_of, page)
    page.click("Discard")


def test_the_form_writes_no_off_for_a_fence_flag_that_is_off_by_default(site, page, control):
    edit_draft(site, page, ("<fencedevices>", '<fencedevices><fencedevice name="vm" agent="fence_virsh" '
                            'missing_as_off="1" ssh="1"/>'))
    page.click("Fence devices")
    page.click("Fence device vm")
    page.see("Missing port returns OFF", ".editor .card")
    offers = control("missing_as_off", "list.textContent"), control("ssh", "list.textContent")
    page.fill("[name=missing_as_off]", "0")
    page.fill("[name=ssh]", "0")
    assert '"fence_virsh" ssh="0"/>' in draft_text(page) and offers == ("1", "10")


@pytest.mark.parametrize("agent", ["fence_apc", "fence_none"])
def test_the_form_of_a_device_says_that_the_fence_devices_value_wins(site, page, control, agent):
    edit_draft(site, page,
               ("<fence>", '<fence><method name="first"><device name="pdu" login="mine" ip="other"/></method>'),
               ("<fencedevices>", f'<fencedevices><fencedevice name="pdu" agent="{agent}" ipaddr="pdu1" login="all" '
                'delay="5" agent_timeout="9"/>'))
    for label in ("Nodes", "Node n1", "Fencing", "Method first", "Device pdu"):
        page.click(label, ".tree")
    page.see("Physical plug" if agent == "fence_apc" else "no fence agent", ".editor .card")
    page.see("This value is ignored: the fence device has login=all", ".editor .card")
    assert ("the fence device has ipaddr=pdu1" in control("ip", "parentElement.textContent")) == (agent == "fence_apc")
    assert [control(name, "readOnly") for name in ("delay", "login", "agent_timeout")] == [True, False, False]
    assert control("agent_timeout", "placeholder") == "9 (from the fence device)"


SITE_RESOURCE = """#!/bin/sh
while [ -e /run/queue.slow ]; do sleep 0.1; done
cat <<'END'
<resource-agent name="queue"><parameters>
<parameter name="name" primary="1"/>
<parameter name="spool" required="1"><shortdesc>Holds the jobs</shortdesc></parameter>
<parameter name="dir" required="1" deprecated="1"/><parameter name="mode" deprecated="1"/>
<parameter name="purge"><content type="boolean" default="No"/></parameter>
<parameter name="sync"><content type="boolean" default="YES"/></parameter>
</parameters></resource-agent>
END
"""


@pytest.fixture(name="queue_agent")
def queue_agent_fixture(site):
    site.n1.write("/etc/cluster/site/queue", SITE_RESOURCE, 0o755)
    site.n1.run("mount", "-n", "--bind", "/etc/cluster/site", "/usr/share/cluster", check=True)
    yield
    site.n1.run("sh", "-c", "rm -f /run/queue.slow; umount -n -l /usr/share/cluster", check=True)


def test_a_resource_of_a_sites_own_type_is_added_with_the_forms(site, page, control, queue_agent):
    edit_draft(site, page, ('recovery="relocate"', 'recovery="restart"'))
    page.click("Service db")
    page.choose("[name=kind]", "queue")
    page.click("Add")
    page.see("spool (required)\nHolds the jobs", ".editor .card")
    # rgmanager insists on a required parameter even if it is deprecated.
    assert [control(name, "type") for name in ("dir", "mode", "provider")] == ["text", None, None]
    assert [control(name, "list.textContent") for name in ("purge", "sync")] == ["yesno", "YESNO"]
    page.fill("[name=name]", "jobs")
    page.fill("[name=spool]", "/srv")
    assert '<queue name="jobs" spool="/srv"/>' in draft_text(page)


def test_a_field_keeps_the_focus_when_a_slow_agent_answers(site, page, control, queue_agent):
    edit_draft(site, page, ('<script name="db"', '<queue spool="/srv" name="jobs"/><script name="db"'))
    page.click("Service db")
    page.until("the check of the draft", lambda: "not checked yet" not in page.text(".draftbar"))
    site.n1.write("/run/queue.slow", "")
    page.click("queue jobs")
    page.see("<queue>", ".editor .card")
    page.script("document.querySelector('[name=name]').focus()")
    site.n1.run("rm", "/run/queue.slow", check=True)
    page.see("name (required)", ".editor .card")
    assert page.script("return document.activeElement.name") == "name"


def test_an_emptied_field_stays_when_the_agent_is_missing(site, page, control):
    edit_draft(site, page, ('<script name="db"', '<gone name="jobs" spool="/srv"/><script name="db"'))
    page.click("Service db")
    page.click("gone jobs")
    page.fill("[name=spool]", "")
    page.go("configuration")
    assert control("spool", "value") == ""


def test_a_draft_stays_and_is_held_back_when_another_version_arrives(site, page):
    before = version_of(site.n1)
    edit_recovery(page, "disable")
    page.click("Review", ".draftbar")
    page.see("relocate → disable")
    update(site.lab.nodes[1], 'post_join_delay="6"', 'post_join_delay="7"')
    page.see("Version %d was applied while you edited version %d" % (before + 1, before))
    assert page.script("return document.querySelector('[data-key=Apply]').title") == "Another version is in force."
    page.click("Compare with version %d" % (before + 1))
    page.see("7 → 6")
    page.see("relocate → disable")
    page.click("Discard")
    page.see("The draft is the same as the version in force.")
    assert version_of(site.n1) == before + 1


def test_a_draft_stays_while_the_version_in_force_cannot_be_read(page):
    edit_recovery(page, "disable")
    page.see("Draft", ".draftbar")
    page.go("overview")
    page.see("db", ".columns")
    page.script("""window.send = fetch;
        window.fetch = (url, request) => url.endsWith("/api/config") ? Promise.reject() : send(url, request)""")
    page.go("configuration/review")
    page.see("The node does not answer.")
    page.see("relocate → disable")
    page.script("window.fetch = send")
    page.click("Discard")
    page.see("The draft is the same as the version in force.")


def test_a_service_moves_after_its_dry_run_and_fails_over_when_its_node_crashes(site, page):
    page.go("nodes/n1")
    page.see("db moves to n2", ".panel")
    page.go("services/service:db")
    page.click("Relocate")
    page.click("n3")
    page.see("db moves from n1 to n3", "dialog")
    assert site.cluster.owner("service:db") is site.n1
    act(page, "Relocate")
    assert site.cluster.owner("service:db").name == "n3"
    page.go("nodes/n3")
    page.see("db moves to n1", ".panel")
    page.go("overview")
    page.see("db", ".columns [data-key=n3]")
    site.lab.nodes[2].set_boot_delay(600)
    site.lab.nodes[2].crash()
    page.see("n3 is offline", ".problems")
    page.see("db", ".columns [data-key=n1]")
    page.see("db moved from n3 to n1 in", ".failover")
    page.see("2 of 3 votes", "header")


def test_the_loss_of_the_serving_node_marks_the_state_as_old(site, page):
    page.go("services/service:db")
    site.n1.crash()
    page.see("The connection to n1 is lost.")
    assert page.script("return [...document.querySelectorAll('.lost a')].map((a) => a.hostname)") == ["n2", "n3"]
    assert page.script("return document.querySelector('.stale [data-key=Relocate]').ariaDisabled") == "true"
