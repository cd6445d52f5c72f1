# SPDX-License-Identifier: GPL-2.0-or-later
"""The web console in Chromium, on a cluster of three nodes. The tests share one lab and one browser."""
import re
import signal
import types

import pytest
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.select import Select

from hawserlab import lab_cluster, lab_console, wait_for
from hawserlab.lab_bmc import PASSWORD as BMC_PASSWORD
from hawserlab.lab_browser import Browser
from hawserlab.lab_conf import CLUSTER_CONF, LVS_SERVICE, URL, cluster_conf, raise_version, sample, script_service
from hawserlab.lab_traffic import count_by_server

pytestmark = pytest.mark.needs("hawser-console", "rgmanager", "lvsd")

MARKUP = "<img src=x onerror=alert(1)>$(id)"
SCREENS = ("overview", "services", "services/service:db", "nodes", "nodes/n2", "balancing", "storage", "configuration",
           "configuration/xml", "configuration/versions", "history", "settings")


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
    def headline(*states, quorate=True, **more):
        services = [{"name": "service:s%d" % k, "state_name": state, "owner": "n%d" % k, **more}
                    for k, state in enumerate(states)]
        return page.driver.execute_async_script(
            "import('/model.js').then((model) => arguments[1](Object.values(model.headline(arguments[0]))))",
            {"node": "n1", "quorum": {"quorate": quorate}, "cluster": {"services": services} if states else None})
    assert headline("started", "started") == ["ok", "All 2 services run on 2 nodes"]
    assert headline("started", "disabled") == ["ok", "s0 runs on n0; 1 disabled"]
    assert headline("started", "starting") == ["busy", "s1 is starting"]
    assert headline("recovering", waits_for="the fencing of n2") == ["warn", "s0 waits for the fencing of n2"]
    assert headline("started", "failed", "stopped") == ["bad", "2 of 3 services do not run"]
    assert headline("started", quorate=False) == ["bad", "The cluster has no quorum"]
    assert headline() == ["bad", "n1 does not know the state of the services"]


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


def test_a_drained_real_server_gets_no_requests(site, page):
    def served():
        return set(count_by_server(site.lab.clients[0].ask(URL, 12)))
    wait_for(lambda: served() == {"web1", "web2", "web3"}, "all real servers to answer")
    page.go("balancing")
    page.click("Drain", "[data-key=web1]")
    act(page, "Drain")
    page.see("2 of 3 serve")
    assert served() == {"web2", "web3"}
    page.click("Enable", "[data-key=web1]")
    act(page, "Enable")
    page.see("3 of 3 serve")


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


def test_a_service_is_added_with_the_forms(site, page):
    page.go("configuration")
    page.click("Services and resources")
    page.see("Services and resources", ".editor .card")
    Select(page.driver.find_element(By.NAME, "kind")).select_by_value("service")
    page.click("Add")
    page.see("<service>", ".editor .card")
    page.fill("[name=name]", "spare")
    page.click("Review", ".draftbar")
    page.see("rm/service[spare]")
    page.click("Apply")
    page.see("is applied.")
    site.cluster.wait_service("service:spare")


def test_a_draft_stays_and_is_held_back_when_another_version_arrives(site, page):
    before = version_of(site.n1)
    edit_recovery(page, "disable")
    page.click("Review", ".draftbar")
    page.see("relocate → disable")
    other = site.lab.nodes[1]
    other.write("/etc/cluster/next.conf",
                raise_version(other.read(CLUSTER_CONF)).replace('post_join_delay="6"', 'post_join_delay="7"'))
    other.run("ccs_tool", "update", "/etc/cluster/next.conf", check=True)
    page.see("Version %d was applied while you edited version %d" % (before + 1, before))
    assert page.script("return document.querySelector('[data-key=Apply]').title") == "Another version is in force."
    page.click("Compare with version %d" % (before + 1))
    page.see("7 → 6")
    page.see("relocate → disable")
    page.click("Discard")
    page.see("The draft is the same as the version in force.")
    assert version_of(site.n1) == before + 1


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
    page.see("db loses its node\nIt could run on n1, n2.", ".panel")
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
