# SPDX-License-Identifier: GPL-2.0-or-later
"""An action of the console succeeds only when it has had its effect. Two nodes, started by their units."""
import concurrent.futures
import contextlib
import json
import os
import types

import pytest

from hawserlab import lab_cluster, lab_console, wait_for
from hawserlab.lab_browser import Browser
from hawserlab.lab_conf import cluster_conf, script_service
from hawserlab.lab_console_client import Client

pytestmark = pytest.mark.needs("hawser-console", "rgmanager", lab_console.UNITS)
RELEASE = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")

# /run/web.start and /run/web.stop hold commands that come first.
WEB = """#!/bin/sh
[ ! -e /run/web.$1 ] || . /run/web.$1
case $1 in
start) touch /run/web.runs ;;
stop) rm -f /run/web.runs ;;
status) test -e /run/web.runs ;;
esac
"""
ZONES = ('<service name="zones" instances="1" autostart="0"><script name="zones" file="/etc/cluster/zones"/>'
         '</service>')
DEFAULTS = "/etc/default/hawser"
LEAVE = {"action": "leave", "node": "n1", "confirm": "n1"}


@pytest.fixture(scope="module", name="pair")
def pair_fixture():
    services = script_service("web", "/etc/cluster/web") + ZONES
    cluster = lab_cluster.make(2, cluster_conf(2, rm=services, post_join_delay=30,
                                               cman='<cman two_node="1" expected_votes="1"/>'))
    with cluster.lab as lab, contextlib.ExitStack() as ends:
        for node in lab.nodes:
            node.write("/etc/cluster/web", WEB, 0o755)
            node.write("/etc/cluster/zones", WEB.replace("web", "zones"), 0o755)
        consoles = [ends.enter_context(contextlib.closing(c)) for c in lab_console.on_empty_nodes(lab)]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda console: Client(console.port, "admin").ok("/api/action", action="join"), consoles))
        admin = Client(consoles[0].port, "admin")
        yield types.SimpleNamespace(cluster=cluster, n1=lab.nodes[0], n2=lab.nodes[1], url=consoles[0].url,
                                    act=lambda **request: admin.ok("/api/action", **request))
        assert not any(node.bmc.offs() for node in lab.nodes)


@pytest.fixture(name="site")
def site_fixture(pair):
    """Both are members, and web runs on n1."""
    for node in (pair.n1, pair.n2):
        node.run("rm", "-f", "/run/web.start", "/run/web.stop", DEFAULTS, check=True)
    wait_for(lambda: not os.path.exists(pair.n1.path("/run/units.jobs")), "the units of n1")
    if not pair.n1.pids_of("rgmanager"):
        pair.n1.run("systemctl", "stop", "hawser.target", check=True)
        pair.act(action="join")
    pair.cluster.wait_members()
    if web(pair.n1) != ("started", "n1"):
        for words in ("--undrain n1", "-U web", "-d web", "-e web -m n1"):
            pair.n1.run("clusvcadm", *words.split())
    pair.cluster.wait_service("service:web", owner="n1")
    # No drain moves a service to a node where its last start has failed. An undrain of that node ends this.
    pair.n2.run("sh", "-c", "clusvcadm --drain n2 && clusvcadm --undrain n2", check=True)
    yield pair
    pair.n2.run("clusvcadm", "--undrain", "n1", check=True)
    pair.n2.run("clusvcadm", "-U", "web")


def clustat(node):
    return json.loads(node.run("clustat", "--json", check=True).out)


def web(node):
    service = clustat(node)["services"][0]
    return service["state_name"], service["owner"]


def missed(done):
    assert (done["exit"], done["ok"]) == (0, False), done
    return done["effect"]


@contextlib.contextmanager
def counted_calls(node, name):
    """Gives a function that tells how often the node has run the program since."""
    tool = node.run("sh", "-c", f"command -v {name}", check=True).out.strip()
    node.write("/run/counted.calls", "")
    node.write("/run/counted.program", "")
    node.write("/etc/cluster/counter", '#!/bin/sh\necho >>/run/counted.calls\nexec /run/counted.program "$@"\n', 0o755)
    node.run("mount", "-n", "--bind", tool, "/run/counted.program", check=True)
    node.run("mount", "-n", "--bind", "/etc/cluster/counter", tool, check=True)
    try:
        yield lambda: os.path.getsize(node.path("/run/counted.calls"))
    finally:
        node.run("umount", "-n", "--lazy", tool, check=True)


def test_a_service_that_starts_on_another_node_than_the_chosen_one(site):
    assert "web does not run on n2" in missed(site.act(action="enable", service="web", node="n2"))
    assert json.loads(site.n1.log("console-audit.log").splitlines()[-1])["status"] == "failed"


def test_a_node_that_is_not_named_exactly_is_no_proof_of_the_place(site):
    assert "web does not run on n2" in missed(site.act(action="enable", service="web", node="2"))
    assert 'no node "n2x"' in missed(site.act(action="enable", service="web", node="n2x"))
    assert site.act(action="enable", service="web", node="1")["ok"]


def test_an_instance_counts_as_enabled_when_it_is_started(site):
    assert site.act(action="enable", service="zones", node="n1")["ok"]
    tool = site.n1.run("sh", "-c", "command -v clusvcadm", check=True).out.strip()
    site.n1.run("mount", "-n", "--bind", "/bin/true", tool, check=True)
    try:
        idle, removed = (site.act(action="enable", service=name, node="n2") for name in ("zones", "removed"))
    finally:
        site.n1.run("umount", "-n", tool, check=True)
        site.n1.run("clusvcadm", "-d", "zones", check=True)
    assert "zones@2 does not run on n2" in missed(idle) and "does not list removed" in missed(removed)


def test_a_drain_ends_when_the_services_run_elsewhere(site):
    site.n2.write("/run/web.start", "sleep 2\n")
    done = site.act(action="drain", node="n1")
    assert web(site.n2) == ("started", "n2")
    assert done["ok"] and "service:web is started on n2" in done["effect"]


@pytest.mark.parametrize("fault, said", [("stop", "may still run on n1"), ("freeze", "stays on n1"),
                                         ("start", "runs nowhere")])
def test_a_drain_that_does_not_move_a_service(site, fault, said):
    if fault == "freeze":
        site.n1.run("clusvcadm", "-Z", "web", check=True)
    else:
        (site.n1 if fault == "stop" else site.n2).write("/run/web." + fault, "exit 1\n")
    assert said in missed(site.act(action="drain", node="n1"))


def test_a_drain_that_cannot_be_stored_is_in_force(site):
    site.n2.write("/run/web.start", "sleep 1\n")
    with lab_cluster.unwritable(site.n1, "/var/lib/hawser/rgmanager.left"):
        done = site.act(action="drain", node="n1")
    assert (done["exit"], done["ok"]) == (237, False) and "could not write rgmanager.left" in done["output"]
    assert "service:web is started on n2" in done["effect"] and "is in force" in done["effect"]


def test_a_drain_does_not_wait_for_locked_services(site):
    site.n1.run("clusvcadm", "-l", check=True)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        action = pool.submit(site.act, action="drain", node="n1")
        try:
            wait_for(action.done, "the drain to end", timeout=10)
        finally:
            site.n1.run("clusvcadm", "-u", check=True)
    assert "stays on n1: the services are locked" in missed(action.result())


def test_a_drain_does_not_wait_in_maintenance_mode(site):
    assert site.act(action="maintenance-on")["ok"]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        action = pool.submit(site.act, action="drain", node="n1")
        try:
            wait_for(action.done, "the drain to end", timeout=10)
        finally:
            assert site.act(action="maintenance-off")["ok"]
    assert "stays on n1: the cluster is in maintenance mode" in missed(action.result())


@RELEASE
def test_a_drain_does_not_call_a_lost_node_empty():
    cluster = lab_cluster.make(3, cluster_conf(rm=script_service("web", "/etc/cluster/witness-web")), scripts=["web"])
    with cluster.lab as lab:
        n1, _, n3 = lab.nodes
        cluster.start()
        cluster.wait_service("service:web")
        n1.run("clusvcadm", "-r", "web", "-m", "n3", check=True)
        with contextlib.closing(lab_console.start(n1)) as console, concurrent.futures.ThreadPoolExecutor() as pool:
            n3.bmc.stop()
            n3.crash()
            cluster.wait_service("service:web", state="recovering", node=n1)
            action = pool.submit(Client(console.port, "admin").ok, "/api/action", action="drain", node="n3")
            try:
                wait_for(action.done, "the drain to end", timeout=10)
            finally:
                n1.run("clusvcadm", "--undrain", "n3")
        assert "n3 is lost and not fenced yet" in missed(action.result())


@RELEASE
def test_drain_and_leave_name_a_service_whose_first_stop_has_failed(site):
    for words in ("-r web -m n2", "-d web"):
        site.n1.run("clusvcadm", *words.split(), check=True)
    assert site.act(**LEAVE)["ok"]
    site.n1.write("/run/web.stop", "exit 1\n")
    site.act(action="join")
    site.cluster.wait_service("service:web", state="failed")
    drained, left = site.act(action="drain", node="n1"), site.act(**LEAVE)
    assert (drained["ok"], left["ok"]) == (False, False)
    assert "may still run on n1" in missed(drained)
    assert "may still hold its resources here" in missed(left)


def test_maintenance_mode_is_on_only_after_a_start_that_is_under_way(site):
    site.n1.write("/run/web.start", "while [ -e /run/web.start ]; do sleep 0.1; done\n")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        try:
            pool.submit(site.n1.run, "clusvcadm", "-R", "web")
            site.cluster.wait_service("service:web", state="starting")
            action = pool.submit(site.act, action="maintenance-on")
            wait_for(lambda: clustat(site.n1).get("maintenance"), "maintenance mode to be asked for")
            with counted_calls(site.n1, "clustat") as calls:
                wait_for(lambda: action.done() or calls() >= 2, "the console to look twice")
            early = action.done()
        finally:
            site.n1.run("rm", "/run/web.start", check=True)
        done = action.result()
        mode = clustat(site.n1).get("maintenance")
    site.n1.write("/run/web.status", "sleep 1\n")
    assert site.act(action="maintenance-off")["ok"]
    ended = clustat(site.n1).get("maintenance")
    site.n1.run("rm", "/run/web.status", check=True)
    assert (early, done["ok"], str(mode)[:3], ended) == (False, True, "on;", None)


def test_leave_tells_where_a_service_went_and_join_ends_with_the_membership(site):
    done = site.act(**LEAVE)
    assert done["ok"] and "service:web has stopped here and went to n2" in done.get("effect", "")
    assert site.act(action="join")["ok"]
    assert all(node["rgmanager"] for node in clustat(site.n1)["nodes"])


@RELEASE
def test_leave_with_a_service_that_fails_to_stop(site):
    site.n1.write("/run/web.stop", "exit 1\n")
    effect = missed(site.act(**LEAVE))
    assert "n1 has left" in effect and "service:web has failed, and may still hold its resources here" in effect


@RELEASE
def test_leave_on_a_full_disk_does_not_take_an_old_record_for_the_present(site):
    site.n1.run("sh", "-ec", "cp /var/lib/hawser/rgmanager.history /run/old || touch /run/old;"
                "mount -n -t tmpfs -o size=64k none /var/lib/hawser; cp /run/old /var/lib/hawser/rgmanager.history;"
                "! cat /dev/zero >/var/lib/hawser/filler", check=True)
    done = site.act(**LEAVE)
    site.n1.run("umount", "-n", "/var/lib/hawser", check=True)
    assert "rgmanager has not recorded what became of service:web" in missed(done)


@RELEASE
def test_a_join_that_fails(site):
    assert site.act(**LEAVE)["ok"]
    site.n1.write(DEFAULTS, "CMAN_JOIN_OPTS=--nonsense\n")
    assert "has not joined" in missed(site.act(action="join"))


@RELEASE
def test_the_page_warns_of_a_frozen_service_and_shows_a_refused_leave(site):
    site.n1.run("clusvcadm", "-Z", "web", check=True)
    site.n1.write(DEFAULTS, "CMAN_LEAVE_OPTS=--nonsense\n")
    with contextlib.closing(Browser()) as page:
        page.login(site.url, "admin", lab_console.PASSWORD)
        page.see("admin on n1", "header")
        page.go("nodes/n1")
        page.click("Leave")
        page.see("What is frozen runs on there: web.", "dialog")
        page.fill("[name=confirm]", "n1")
        page.click("Leave")
        page.see("n1 has not left the cluster. These still run: corosync.", "dialog [role=alert]")
        page.see("service:web is frozen, and still runs here", "dialog")
        page.click("Close")
        page.see("Join", ".heading")
        assert page.errors() == []
