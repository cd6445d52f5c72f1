# SPDX-License-Identifier: GPL-2.0-or-later
"""Consoles on a cluster that runs everything: notices, the view of other nodes, the JSON schema, and the metrics."""
import contextlib
import itertools
import json
import os
import pathlib
import re
import signal
import subprocess
import types

import pytest

from hawserlab import lab_cluster, lab_conf, lab_console, lab_dlm
from hawserlab.lab_console_client import Client
from hawserlab.lab_state import read_file, wait_for

pytest.importorskip("jsonschema", reason="it is in the package python3-jsonschema")
from hawserlab import lab_schema  # noqa: E402

pytestmark = pytest.mark.needs("hawser-console", "lvsd", "dlmd", "gnbd_serv")

CTL = os.environ.get("HAWSER_BUILD", lab_cluster.TOP + "/build") + "/clu_echo_ctl"
METRICS_PAGE = os.path.join(lab_cluster.TOP, "doc/metrics.md")
DRAIN = {"action": "server-drain", "router": "lvs", "server": "web2", "on": "n2"}
NBD_CLIENT = """import nbd
h = nbd.NBD()
h.set_uri_allow_local_file(True)
h.connect_uri("nbds://n1@10.77.0.1:14567/disk?tls-psk-file=/etc/cluster/own.psk")
h.pwrite(bytes(4096), 0)
h.pread(512, 0)
h.shutdown()
"""


@pytest.fixture(scope="module", name="site")
def site_fixture(tmp_path_factory):
    """n1 and n2 have a console, n3 has none. The router runs on n2, and n1 exports a disk and holds a lock."""
    services = lab_conf.LVS_SERVICE + lab_conf.script_service("web", "/etc/cluster/witness-web")
    cluster = lab_cluster.make(3, lab_conf.cluster_conf(rm=services), lab_conf.sample(lab_cluster.TOP, "lvs.cf.sample"),
                               scripts=["web"], web=3)
    with cluster.lab as lab, contextlib.ExitStack() as ends:
        n1, n2, n3 = lab.nodes
        n1.write(lab_dlm.PROGRAM, lab_dlm.build(tmp_path_factory.mktemp("dlm")), 0o755)
        n1.write("/var/lib/ctl", pathlib.Path(CTL).read_bytes(), 0o755)
        for node in lab.nodes:
            node.write("/etc/hawser-lab/dlmd", "")
        cluster.start()
        for service in ("service:lvs", "service:web"):
            cluster.wait_service(service)
        if cluster.owner() is not n2:
            n1.run("clusvcadm", "-r", "lvs", "-m", "n2", check=True)
        n1.run("sh", "-ec", "truncate -s 1M /var/lib/disk; gnbd_serv; gnbd_export -e disk -d /var/lib/disk -c;"
               "gnbd_import --psk-file /etc/cluster/own.psk", check=True)
        ends.enter_context(contextlib.closing(lab_dlm.Client(n1, "held"))).lock(1, "EX", "r")
        one, _ = [ends.enter_context(contextlib.closing(lab_console.start(node))) for node in (n1, n2)]
        yield types.SimpleNamespace(cluster=cluster, lab=lab, n1=n1, n2=n2, n3=n3, port=one.port)


def until(client, condition):
    """The first state of a new stream that meets the condition. Every state must fit the schema."""
    state = None
    for state in filter(None, itertools.islice(client.stream(), 100)):
        if condition(lab_schema.check("state", state)):
            return state
    pytest.fail(f"the last state: {state}")


def peer(state, name):
    return next((p for p in state["peers"] if p["name"] == name), {"console": None, "daemons": None, "routers": None})


def web2(state):
    return [s for r in peer(state, "n2")["routers"] or [] for s in r["virtuals"][0]["servers"] if s["name"] == "web2"]


def metrics(site):
    return Client(site.port).metrics(site.n1.read("/var/lib/hawser/metrics.token"))


def see_metrics(site, *lines):
    wait_for(lambda: {"hawser_" + line for line in lines} <= set(metrics(site).splitlines()),
             lambda: f"{lines} in\n{metrics(site)}", timeout=30, every=0.3)


@contextlib.contextmanager
def stopped(node, program):
    assert node.kill(program, signal.SIGSTOP)
    try:
        yield
    finally:
        node.kill(program, signal.SIGCONT)


@contextlib.contextmanager
def notice_of(node, daemon):
    with subprocess.Popen(node.command(["/var/lib/ctl", daemon, "@notice", "20000"]), stdout=subprocess.PIPE) as told:
        assert told.stdout.readline() == b"subscribed\n"
        yield
        assert told.stdout.read() == b'{"changed":true}', daemon


def test_each_daemon_sends_a_notice_at_a_change(site):
    n1 = site.n1
    with notice_of(n1, "dlmd"):
        locker = lab_dlm.Client(n1, "another")
    locker.close()
    with notice_of(n1, "gnbd_serv"):
        n1.run("sh", "-ec", "truncate -s 1M /var/lib/disk2; gnbd_export -e disk2 -d /var/lib/disk2 -c", check=True)
    with notice_of(n1, "cmand"):
        site.n2.write("/run/next.conf", lab_conf.raise_version(site.cluster.conf))
        site.n2.run("ccs_tool", "update", "/run/next.conf", check=True)
    until(Client(site.port, "viewer"), lambda state: [p["config_version"] for p in state["peers"]] == [2, 2])


def test_tools_and_console_fit_the_schema_and_agree(site):
    admin = Client(site.port, "admin")
    conf = lab_conf.CLUSTER_CONF
    printed = {name: lab_schema.check(name, json.loads(site.n1.run(*command.split(), "--json", timeout=60).out))
               for name, command in (
        ("fence_check", "fence_check"), ("quorum", "cman_tool status"), ("members", "cman_tool nodes"),
        ("cluster", "clustat"), ("history", "clustat --history"), ("availability", "clustat --availability"),
        ("resources", "clustat --resources"), ("why", "clusvcadm --why web"), ("fence", "fence_tool ls"),
        ("dry_run", "clusvcadm -r web -m n3 --dry-run"), ("fence_plan", "fence_tool plan n2"), ("locks", "dlm_tool ls"),
        ("exports", "gnbd_export"), ("findings", "ccs_config_validate"), ("config_history", "ccs_tool history"),
        ("difference", f"ccs_tool diff {conf} {conf}"))}
    lab_schema.check("router", json.loads(site.n2.run("lvsd", "--status", "--json").out))
    lab_schema.check("action", admin.ok("/api/action", action="stop", service="web", dry_run=True))
    until(admin, lambda state: all(state[name] == printed[name] for name in ("members", "cluster", "fence", "exports")))
    for name, path in (("why", "service?name=web"), ("fence_plan", "fence/plan?node=n2"), ("session", "session"),
                       ("simulation", "whatif?node=n1"), ("config_history", "config/history"), ("check", "check"),
                       ("settings", "settings"), ("storage", "storage"), ("audit", "audit"), ("history", "history"),
                       ("resources", "resources?name=web"), ("availability", "availability?name=web")):
        lab_schema.check(name, admin.ok("/api/" + path))
    config = lab_schema.check("config", admin.ok("/api/config"))
    draft = config["xml"].replace('post_join_delay="6"', 'post_join_delay="7" unknown="1"')
    lab_schema.check("config_check", admin.ok("/api/config/check", xml=draft, base_version=config["version"]))
    lab_schema.check("error", admin.call("GET", "/api/service")[1])


def test_a_console_shows_the_daemons_links_and_routers_of_other_nodes(site):
    viewer = Client(site.port, "viewer")
    state = until(viewer, web2)
    assert state["routers"] == []
    assert [(p["name"], p["console"]) for p in state["peers"]] == [("n2", "up"), ("n3", "absent")]
    assert peer(state, "n2")["daemons"]["dlmd"] == "up" and peer(state, "n2")["daemons"]["gnbd_serv"] == "down"
    assert {(link["nodeid"], link["link"]) for link in peer(state, "n2")["links"]} == {(1, 0), (1, 1), (3, 0), (3, 1)}
    assert "<td>web2</td>" in viewer.status_page(lab_console.PASSWORD)[1]
    with stopped(site.n2, "ccsd"):
        until(viewer, lambda state: (peer(state, "n2")["daemons"] or {}).get("ccsd") == "silent")


def test_an_action_runs_on_the_router_with_the_role_that_the_user_has_there(site):
    operator = Client(site.port, "operator")
    assert Client(site.port, "viewer").call("POST", "/api/action", DRAIN)[0] == 403
    for status, change in ((400, {"action": "stop", "service": "web"}), (400, {"on": "n9"}), (400, {"on": 2}),
                           (400, {"server": "--help"}), (503, {"on": "n3"})):
        assert operator.call("POST", "/api/action", {**DRAIN, **change})[0] == status, change
    site.n2.run("usermod", "-g", "hawser-viewer", "operator", check=True)
    status, refusal = operator.call("POST", "/api/action", DRAIN)
    site.n2.run("usermod", "-g", "hawser-operator", "operator", check=True)
    assert status == 403 and "On n2, operator needs" in refusal["error"]
    assert operator.ok("/api/action", dry_run=True, **DRAIN)["command"] == "lvsadm drain web2 --name lvs"
    assert '"drained"' not in site.n2.run("lvsd", "--status", "--json", check=True).out
    assert operator.ok("/api/action", **DRAIN)["ok"]
    assert operator.ok("/api/action", **{**DRAIN, "action": "server-weight", "weight": "7"})["ok"]
    until(operator, lambda state: [(s["mode"], s.get("weight_set")) for s in web2(state)] == [("drained", 7)])
    assert '"address":"127.0.0.1 via node 1","action":"server-drain"' in site.n2.log("console-audit.log")
    assert '"command":"on n2","status":"forwarded"' in site.n1.log("console-audit.log")


def test_a_console_that_hangs_is_shown_as_silent(site):
    viewer = Client(site.port, "viewer")
    with stopped(site.n2, "hawser-console"):
        assert until(viewer, lambda state: peer(state, "n2")["console"] == "silent")["cluster"]["services"]
    until(viewer, web2)


def test_every_metric_has_a_series_after_a_failover(site):
    site.n1.run("/usr/bin/python3", "-c", NBD_CLIENT, check=True)
    site.n1.run("fence_check", check=True)
    see_metrics(site, 'gnbd_bytes_total{export="disk",direction="written"} 4096', 'gnbd_clients{export="disk"} 0',
                'gnbd_bytes_total{export="disk",direction="read"} 512', 'fence_method_ok{node="n2",method="1"} 1',
                'link_up{node="n2",link="1"} 1', 'dlm_recovering{space="held"} 0')
    viewer = Client(site.port, "viewer")
    site.n2.set_boot_delay(600)
    site.n2.bmc.restart(password="wrong")
    site.n2.crash()
    until(viewer, lambda state: state["fence"] and any(v["attempts"] for v in state["fence"]["victims"]))
    assert re.search(r'\nhawser_fence_attempts_total\{node="n2",result="failed"\} [1-9]', metrics(site))
    wait_for(lambda: re.search(r'\nhawser_service_waiting_seconds\{service="service:lvs"\} [1-9]', metrics(site)),
             "a wait")
    site.n2.bmc.restart()
    site.cluster.wait_service(owner="n1")
    see_metrics(site, 'fence_attempts_total{node="n2",result="ok"} 1', 'link_up{node="n2",link="0"} 0',
                'service_moves_total{service="service:lvs",cause="lost"} 1',
                'failover_stage_seconds_count{stage="fence"} 1',
                'service_waiting_seconds{service="service:lvs"} 0', 'lvs_router_active{router="lvs"} 1')
    assert peer(until(viewer, lambda state: state["routers"]), "n2")["console"] == "absent"
    lab_schema.check("fence_history", viewer.ok("/api/fence/history"))
    text = metrics(site)
    series = set(re.findall(r"^(hawser_\w+)", text, re.M))
    empty = {name for name in re.findall(r"# TYPE (\w+)", text) if not {name, name + "_sum"} & series}
    # This cluster has no quorum disk and no replicated service: see test_replicated_database.py.
    assert empty == {"hawser_qdisk_up", "hawser_replica_primary", "hawser_replica_in_sync", "hawser_replica_lag_bytes"}
    documented = set(re.findall(r"^\| `(\w+)", read_file(METRICS_PAGE), re.M))
    assert set(re.findall(r"# TYPE hawser_(\w+)", text)) == documented
    if os.path.exists("/usr/bin/promtool"):
        subprocess.run(["promtool", "check", "metrics"], input=text, text=True, check=True)
