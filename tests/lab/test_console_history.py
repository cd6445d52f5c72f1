# SPDX-License-Identifier: GPL-2.0-or-later
"""Remedies, timeline, logs, charts and the report in Chromium, on a pair with a console on each node."""
import base64
import contextlib
import json
import os
import tarfile
import time
import types

import pytest

from hawserlab import lab_cluster, lab_console, lab_schema, wait_for
from hawserlab.lab_browser import Browser
from hawserlab.lab_conf import cluster_conf, device, script_service
from hawserlab.lab_console_client import Client

pytestmark = pytest.mark.needs("hawser-console", "rgmanager")

PLANTED = "planted-7f3a9"
MARKUP = "<img src=x>"
KEPT = "/var/lib/hawser/console-history/"


@pytest.fixture(scope="module", name="site")
def site_fixture():
    conf = cluster_conf(2, rm=script_service("db", "/etc/cluster/witness-db"), token=3000,
                        cman='<cman two_node="1" expected_votes="1"/>',
                        devices={"spare": device("spare", 2, passwd=PLANTED)})
    cluster = lab_cluster.make(2, conf, scripts=["db"])
    with cluster.lab as lab, contextlib.ExitStack() as ends:
        cluster.start()
        cluster.wait_service("service:db")
        consoles = [ends.enter_context(contextlib.closing(lab_console.start(node).at_normal_priority()))
                    for node in lab.nodes]
        page = ends.enter_context(contextlib.closing(Browser()))
        page.login(consoles[0].url, "admin", lab_console.PASSWORD)
        page.see("admin on n1", "header")
        yield types.SimpleNamespace(cluster=cluster, n1=lab.nodes[0], n2=lab.nodes[1], page=page, consoles=consoles,
                                    admin=Client(consoles[0].port, "admin"))


@pytest.fixture(name="page")
def page_fixture(site):
    yield site.page
    assert site.page.errors() == []


def write_log(node, name, when, lines):
    stamp = time.strftime("%b %d %T", time.localtime(when))
    node.write("/var/log/cluster/" + name, "".join("%s.250 %s\n" % (stamp, line) for line in lines))


def download_report(page, folder):
    page.driver.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(folder)})
    page.go("history/report")
    page.click("Collect")
    page.go("history/report")
    page.click("Download")
    path, = wait_for(lambda: list(folder.glob("*.tar.gz")), "the download")
    with tarfile.open(path) as archive:
        return path.name, {m.name.partition("/")[2]: archive.extractfile(m).read().decode()
                           for m in archive if m.isfile()}


@pytest.mark.parametrize("words, title, verb", [(("-Z", "db"), "is frozen", "Unfreeze"), (("-l",), "locked", "Unlock")])
def test_a_remedy_is_a_button_that_shows_its_preview_first(site, page, words, title, verb):
    site.n1.run("clusvcadm", *words, check=True)
    page.go("overview")
    page.click(verb + "…", ".problems")
    page.see("clusvcadm -", "dialog .command")
    assert title in site.n1.run("clustat", "--problems").out
    page.click(verb)
    page.see("Done.", "dialog")
    page.click("Close")
    assert title not in site.n1.run("clustat", "--problems").out


def test_a_button_runs_only_the_first_command_of_a_remedy_and_no_other(page):
    def request(*steps, kind="service-down"):
        problem = {"kind": kind, "remedy": "fence_node n1", "about": {"node": "n10", "daemon": "fenced"},
                   "actions": [{"verb": verb, "arguments": arguments} for verb, *arguments in steps]}
        return page.driver.execute_async_script("""const [state, problem, done] = arguments;
            import('/remedies.js').then((m) => done(Object.values(m.remedyOf(state, problem)?.request || {})))""",
                                                {"node": "n1", "members": [{"name": "n1"}]}, problem)
    assert request(["read-log"], ["unfreeze", "a b"], ["disable", "a b"]) == ["unfreeze", "a b"]
    for step in ["promote", "service:a"], ["fence", "n10"], ["relocate", "service:a", "n10"]:
        assert request(step) == step
    assert request(["confirm-off", "n10"], kind="node-unfenced") == ["confirm-off", "n10"]
    for step in ["confirm-off", "n10"], ["of-a-later-release", "service:a"], ["join", "n10"]:
        assert request(step) == []


def test_the_review_knows_the_parameters_of_an_agent(site):
    config = site.admin.ok("/api/config")
    draft = {"base_version": config["version"], "xml": config["xml"].replace(
        "</rm>", '<service name="x"><ocf name="x" provider="heartbeat" type="symlink" lnik="/x"/></service></rm>')}
    found = site.admin.ok("/api/config/check", **draft)["findings"]
    assert not found["valid"] and "lnik" in [finding.get("attribute") for finding in found["findings"]], found
    assert site.admin.call("POST", "/api/config/apply", draft)[0] == 400


def test_a_failed_start_is_listed_with_its_own_reason(page):
    move = {"service": "service:app", "from": "", "to": "", "state": "recoverable", "time": 1, "stages": [
        {"stage": "decided", "node": "n1", "why": "lowest id"},
        {"stage": "start failed", "node": "n1", "why": "no image"}]}
    entry, = page.driver.execute_async_script("""import('/timeline.js').then((m) =>
        arguments[1](m.entriesOf([{ node: 'n1', data: { fencing: [], moves: [arguments[0]] } }], [], [])))""", move)
    assert (entry["title"], entry["cause"]) == ("app failed to start on n1", "no image")


def test_the_timeline_has_a_return_and_nothing_that_did_not_happen(page):
    def row(t, node, event, reason="node"):
        return {"t": t, "node": node, "event": event, "why": "", "details": "reason=" + reason}

    def move(service, to, *stages):
        return {"service": service, "from": "n2", "to": to, "state": "started" if to else "recovering", "time": 10,
                "silent_ms": 6000,
                "stages": [{"stage": name, "node": "n2", "why": "", "after_ms": ms} for name, ms in stages]}
    answers = [{"node": "n1", "data": {"fencing": [row(10, "n2", "fenced"), row(40, "n2", "joined")], "moves": [
                   move("service:db", "n1", ("lost", 0), ("started", 1300)),
                   move("replica:db@2", "n2", ("lost", 0), ("started", 34000))]}},
               {"node": "n2", "data": {"fencing": [row(38, "n2", "joined"), row(38, "n1", "victim", "startup"),
                                                   row(39, "n1", "returned"), row(41, "n2", "returned")],
                                       "moves": [move("service:web", "", ("lost", 0))]}}]
    entries = page.driver.execute_async_script(
        "import('/timeline.js').then((m) => arguments[1](m.entriesOf(arguments[0], [], [])))", answers)
    assert [entry["title"] for entry in entries] == [
        "The copy of db came back with n2 in 40 s", "n2 is back", "db moved from n2 to n1 in 7.30 s", "n2 was fenced"]


def test_the_logs_of_all_nodes_are_masked_and_bounded(site, page):
    then = int(time.time()) - 600
    for node in (site.n1, site.n2):
        write_log(node, "site.log", then, ["%s of %s printed %s" % (MARKUP, node.name, PLANTED)])
    write_log(site.n2, "noise.log", then + 9, (base64.b64encode(os.urandom(300)).decode() for _ in range(900)))
    logs = lab_schema.check("logs", site.admin.ok("/api/logs?on=n2&time=%d" % then))
    assert logs["left_out"] > 0 and len(logs["lines"]) + logs["left_out"] == 901
    assert {"time_ms": then * 1000 + 250, "source": "site.log", "text": MARKUP + " of n2 printed ***"} in logs["lines"]
    page.go("history/logs/%d" % then)
    page.see(MARKUP + " of n1 printed ***", ".log")
    page.see(MARKUP + " of n2 printed ***", ".log")


def test_the_report_has_all_nodes_and_no_secret(site, page, tmp_path):
    noise = [os.urandom(100).hex() for _ in range(1500)]
    for node in (site.n1, site.n2):
        write_log(node, "agent.log", time.time() - 1800, noise + ["it printed " + PLANTED])
    name, files = download_report(page, tmp_path)
    assert "incomplete" not in name
    for node in ("n1", "n2"):
        assert [line.split()[-1] for line in files[node + "/logs/agent.log"].splitlines()] == noise + ["***"]
        assert "spare" in files[node + "/cluster.conf"] and "Linux " + node in files[node + "/state/kernel.txt"]
    for secret in (PLANTED, lab_console.PASSWORD, site.n2.read("/var/lib/hawser/metrics.token").strip()):
        assert secret not in str(files)


def test_bad_arguments_are_refused_and_the_other_node_checks_the_role(site):
    for path in ("logs?time=-1", "logs?seconds=3601", "logs?time=1e9", "series", "series?name=a&span=year",
                 "report/part?id=../rgmanager.log", "report/part?offset=x&id=" + "0" * 64):
        assert site.admin.call("GET", "/api/" + path)[0] == 400, path
    assert site.admin.call("POST", "/api/report", {"since": 2, "until": 1})[0] == 400
    good = {"cluster": "15/main", "role": "standby", "peers": ["n1"], "dry_run": True, "on": "n2"}
    lab_schema.check("postgres_prepared", site.admin.ok("/api/postgres/prepare", **good))
    emptying = site.admin.ok("/api/postgres/prepare", **{**good, "role": "primary", "empty_unlogged": True})
    assert emptying["command"] == "hawser-postgres --cluster 15/main primary n1 --empty-unlogged"
    for bad in ({"cluster": "15/.."}, {"role": "-V"}, {"peers": []}, {"peers": ["n"] * 99}, {"dry_run": "yes"}):
        assert site.admin.call("POST", "/api/postgres/prepare", {**good, **bad})[0] == 400, bad
    site.n2.run("usermod", "-g", "hawser-operator", "admin", check=True)
    try:
        for path, status in {"logs": 403, "audit": 403, "report/part": 403, "events": 200, "series": 200}.items():
            assert site.admin.call("GET", "/api/%s?on=n2&name=a" % path)[0] == status, path
        for path in ("report", "postgres/prepare"):
            assert site.admin.call("POST", "/api/" + path, good)[0] == 403, path
    finally:
        site.n2.run("usermod", "-g", "haclient", "admin", check=True)


def test_a_chart_joins_the_records_of_the_nodes_and_ignores_an_earlier_round(site, page):
    def plant(node, minutes_ago, down_ms):
        slot = minute - minutes_ago
        node.write(KEPT + "hour-%d" % (slot % 60), json.dumps(
            {"time": slot * 60, "series": {"service:db": {"sum": {"up_ms": 20000, "down_ms": down_ms}}}}))
    minute = int(time.time()) // 60
    wait_for(lambda: "up_ms" in str(lab_schema.check("series", site.admin.ok("/api/series?name=service:db"))),
             "two samples", timeout=60, every=1)
    plant(site.n1, 30, 10000)
    plant(site.n2, 30, 40000)
    plant(site.n1, 80, 5000)
    # The two nodes have counted one outage in different minutes.
    for node, minutes_ago, down_ms in ((site.n1, 41, 7000), (site.n1, 40, 0), (site.n2, 41, 0), (site.n2, 40, 7000)):
        plant(node, minutes_ago, down_ms)
    page.go("services/service:db")
    page.see(", 47 s down", ".chart")


def test_the_timeline_lists_each_event_once_with_the_logs_of_both_nodes(site, page):
    site.n1.run("clusvcadm", "-r", "db", "-m", "n1")
    Client(site.consoles[1].port, "operator").ok("/api/action", action="relocate", service="db", node="n2")
    site.n1.run("ccs_tool", "set", "service:db", "recovery=restart", timeout=60, check=True)
    page.go("history")
    page.see("operator: relocate")
    assert page.text("main").count("db moved from n1 to n2") == page.text("main").count("operator: relocate") == 1
    page.click("Configuration version 2 was applied")
    page.see('recovery="restart"', ".changes ins")
    page.until("lines of both nodes", lambda: page.script(
        "return new Set([...document.querySelectorAll('.log b')].map((e) => e.textContent)).size") == 2)


@pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
def test_a_failover_stays_in_the_timeline_when_rgmanager_has_forgotten_it(site, page, tmp_path):
    site.n1.run("clusvcadm", "-r", "db", "-m", "n2")
    site.n2.set_boot_delay(600)
    site.n2.crash()
    site.cluster.wait_service("service:db", away_from="n2", node=site.n1)
    page.go("overview")
    page.see("n2 is offline")
    name, files = download_report(page, tmp_path)
    assert "incomplete" in name and "n1/cluster.conf" in files and "It lacks n2" in page.text()
    wait_for(lambda: any(move["stages"][0]["stage"] == "lost" and move["state"] == "started"
                         for move in json.loads(site.n1.read(KEPT + "events"))["moves"]), "a sample", timeout=60)
    for _ in range(5):
        site.n1.run("clusvcadm", "-R", "db", check=True)
    assert '"lost"' not in site.n1.run("clustat", "--history", "--json").out
    lab_schema.check("events", site.admin.ok("/api/events"))
    page.go("history")
    told = page.text("main")
    assert told.index("db moved from n2 to n1") < told.index("n2 was fenced") < told.index("n2 must be fenced")
    assert "n2: It is offline." in told
