# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults that are planted on the standby n2 are reported on n1 before any failover, and go when they are fixed."""
import contextlib
import glob
import json
import os
import re
import shutil

import pytest

from hawserlab import lab_alerts, lab_cluster, lab_conf, lab_console
from hawserlab.lab_console_client import Client
from hawserlab.lab_state import read_file, wait_for

pytest.importorskip("jsonschema", reason="it is in the package python3-jsonschema")
from hawserlab import lab_schema  # noqa: E402

pytestmark = pytest.mark.needs("clustat", "hawser-console", "libexec/hawser/hawser-preflight")
WHOLE = bool(os.environ.get("HAWSER_VM_ROUNDS"))
release = pytest.mark.skipif(not WHOLE, reason="release tier: HAWSER_VM_ROUNDS=1")
promtool = pytest.mark.skipif(not shutil.which("promtool"), reason="promtool is in the package prometheus")

SCRIPT = "/etc/cluster/witness-app"
KEY = "/etc/cluster/keys/corosync.key"
OCF = "/usr/lib/ocf/resource.d/heartbeat"
APP = f"""<service name="app" domain="routers"><ip address="10.77.3.200"/>
  <script name="app" file="{SCRIPT}"/></service>"""
# A script below the service's own mount point is no fault of a standby.
OTHERS = lab_conf.LVS_SERVICE + """
<service name="web" domain="routers">
  <nginx name="web" httpd="/etc/cluster/nginx" config_file="/etc/cluster/nginx.conf"/>
</service>
<service name="files" domain="routers">
  <fs name="disk" device="/var/lib/disk" mountpoint="/var/lib/data" fstype="tmpfs"/>
  <bind-mount name="site" source="/var/lib/site" mountpoint="/var/lib/bound">
    <script name="shared" file="/var/lib/bound/script"/>
  </bind-mount>
  <ocf name="dummy" type="Dummy" state="/run/dummy.state"/>
</service>"""
NGINX = "events {}\nhttp { access_log off; server { listen 127.0.0.1:8080; } }\n"


def shell(plant, mend):
    return (lambda node: node.run("sh", "-ec", plant, check=True), lambda node: node.run("sh", "-ec", mend, check=True))


def changed(path, command):
    """COMMAND changes the file that is its $0."""
    return shell(f"cp -a {path} {path}.good; sh -ec '{command}' {path}", f"rm -rf {path}; mv {path}.good {path}")


def gone(path):
    return changed(path, "rm -r $0")


def cable(network):
    return (lambda node: node.cut(network), lambda node: node.mend(network))


# name: how to plant and fix it on n2, and "TITLE: CAUSE" of its problem.
FAULTS = {
    "script gone": (gone(SCRIPT), f"n2 could not run app: .*{SCRIPT} is missing"),
    "cable": (cable(3), "n2 could not run app: .*10.77.3.200 has no link"),
    "another key": (changed(KEY, "echo >>$0"), "n2 has another cluster key than n1"),
    "script not executable": (changed(SCRIPT, "chmod -x $0"), "n2 could not run app: .*is not executable"),
    "no interpreter": (changed(SCRIPT, "sed -i s,/bin/bash,/bin/gone, $0"), "n2 could not run app: .*its interpreter"),
    "dangling link": (changed(SCRIPT, "ln -sf /gone $0"), f"n2 could not run app: .*{SCRIPT} is missing"),
    "package of agents gone": (shell(f"mount -n -t tmpfs none {OCF}", f"umount -n {OCF}"),
                               "n2 could not run files: .*Dummy is missing"),
    "agent damaged": (shell(f"mount -n --bind /etc/hosts {OCF}/Dummy", f"umount -n {OCF}/Dummy"),
                      "n2 could not run files: .*Dummy is not executable"),
    "server gone": (gone("/etc/cluster/nginx"), "n2 could not run web: .*program /etc/cluster/nginx is missing"),
    "configuration gone": (gone("/etc/cluster/nginx.conf"), "n2 could not run web: .*nginx.conf is missing"),
    "lvs.cf gone": (gone(lab_conf.LVS_CF), "n2 could not run lvs: .*lvs.cf is missing"),
    "another lvs.cf": (changed(lab_conf.LVS_CF, "sed -i s/wrr/rr/ $0"), "n2 has another file for lvs than n1"),
    "device gone": (gone("/var/lib/disk"), "n2 could not run files: .*device /var/lib/disk is missing"),
    "source gone": (gone("/var/lib/site"), "n2 could not run files: .*/var/lib/site is missing"),
    "interface down": (shell("ip link set eth3 down", "ip link set eth3 up"), "n2 could not run app: .*interface down"),
    "network gone": (shell("ip addr flush dev eth3", "ip addr add 10.77.3.2/24 dev eth3"),
                     "n2 could not run app: .*network of 10.77.3.200 is missing"),
    "address held": (shell("ip addr add 10.77.3.200/24 dev eth3", "ip addr del 10.77.3.200/24 dev eth3"),
                     "app runs on n1, and a part of it also on n2: .*10.77.3.200"),
    "key gone": (gone(KEY), "n2 lacks a file of the cluster: the cluster key"),
    "password of a BMC gone": (gone("/etc/cluster/bmc-pw-n1"), "Fence method m1 of n1 fails"),
    "cable to the BMCs": (cable(2), "Fence method m1 of n1 fails"),
    "dead BMC": ((lambda node: node.bmc.stop(), lambda node: node.bmc.restart()), "Nobody could fence n2"),
}


@pytest.fixture(scope="module", name="cluster")
def cluster_fixture():
    devices = {f"bmc-n{k}": re.sub(r'passwd="[^"]*"', f'passwd_script="/etc/cluster/bmc-pw-n{k}"',
                                   lab_conf.device(f"bmc-n{k}", k, login_timeout="3")) for k in (1, 2, 3)}
    conf = lab_conf.cluster_conf(rm=APP + OTHERS * WHOLE, devices=devices, token=5000, post_join_delay=60)
    conf = conf.replace("<rm>", '<rm preflight_interval="1">').replace('nofailback="1"', 'nofailback="0"')
    if WHOLE:
        conf = conf.replace("<fence_daemon ", '<fence_daemon check_interval="3" ')
    cluster = lab_cluster.make(3, conf, lab_conf.sample(lab_cluster.TOP, "lvs.cf.sample"), ["app"], web=3 * WHOLE)
    with cluster.lab as lab:
        for node in lab.nodes:
            node.write("/etc/cluster/nginx.conf", NGINX)
            node.write("/var/lib/disk", "")
            node.write("/var/lib/site/script", "#!/bin/sh\n", 0o755)
            os.symlink("/usr/sbin/nginx", node.path("/etc/cluster/nginx"))
        cluster.start(timeout=120)
        for service in re.findall(r'<service name="(\w+)"', conf):
            cluster.wait_service("service:" + service, owner="n1")
        yield cluster


def verdict(node, option="--problems"):
    return lab_schema.check("problems", json.loads(node.run("clustat", option, "--json", timeout=30).out))


def listed(node):
    return "\n".join(f"{p['title']}: {p['cause']}" for p in verdict(node)["problems"])


def wait_sound(node):
    wait_for(lambda: not listed(node), lambda: "no problems, not\n" + listed(node), timeout=60, every=0.3)


@contextlib.contextmanager
def planted(cluster, name):
    n1, n2, _ = cluster.lab.nodes
    (plant, mend), problem = FAULTS[name]
    wait_sound(n1)
    plant(n2)
    try:
        wait_for(lambda: re.search(problem, listed(n1)), lambda: f"{problem} in\n{listed(n1)}", timeout=60, every=0.3)
        yield
    finally:
        mend(n2)
    wait_sound(n1)


def test_a_sound_cluster_has_no_problem_and_survives_each_loss(cluster):
    n1 = cluster.lab.nodes[0]
    wait_sound(n1)
    wait_for(lambda: n1.run("fence_check", timeout=60).code == 0, "a check of the fence devices")
    assert [node["survives"] for node in verdict(n1, "--survival")["survival"]] == ["yes"] * 3
    done = n1.run("clustat", "--problems")
    assert (done.code, done.out) == (0, "No problems.\n")
    assert "rg.preflight" not in "".join(node.log("rgmanager.log") for node in cluster.lab.nodes)


@pytest.mark.parametrize("name", [pytest.param(name, marks=[release] * (k >= 3)) for k, name in enumerate(FAULTS)])
def test_a_fault_of_the_standby_is_reported(cluster, name):
    with planted(cluster, name):
        assert cluster.owner("service:app").name == "n1"


def test_a_start_waits_for_an_address_that_was_added_by_hand(cluster):
    n1, n2, _ = cluster.lab.nodes
    (plant, mend), _ = FAULTS["address held"]
    n1.run("clusvcadm", "-d", "app", timeout=60, check=True)
    plant(n2)
    try:
        assert n1.run("clusvcadm", "-e", "app", timeout=60).code
        assert "10.77.3.200 is active on n2" in n1.run("clusvcadm", "--why", "app").out
    finally:
        mend(n2)
    cluster.wait_service("service:app", owner="n1")


@promtool
def test_every_tool_shows_the_same_problem(cluster):
    n1 = cluster.lab.nodes[0]
    title = "n2 could not run app"
    with contextlib.closing(lab_console.start(n1)) as console:
        viewer = Client(console.port, "viewer")

        def metrics(warnings):
            def scrape():
                text = viewer.metrics(n1.read("/var/lib/hawser/metrics.token"))
                return f'hawser_problems{{severity="warning"}} {warnings}' in text and "service_owner{" in text and text
            return wait_for(scrape, f"{warnings} warnings in the metrics", timeout=30, every=0.3)

        assert not lab_alerts.firing(metrics(0))
        with planted(cluster, "script gone"):
            assert [(a["alertname"], a["node"], a["service"]) for a in lab_alerts.firing(metrics(1))] == [
                ("HawserFailoverWouldFail", "n2", "service:app")]
            assert lab_schema.check("state", viewer.ok("/api/state"))["problems"] == verdict(n1)["problems"]
            assert title in viewer.status_page(lab_console.PASSWORD)[1]
            table = n1.run("clustat")
            assert table.code == 0 and title in table.out and table.out.count("service:app") == 1
            assert n1.run("clustat", "--problems").code == 3
            report = n1.run("cman_tool", "check", timeout=90).out
            assert re.search(rf"^warning +cluster +{title}", report, re.M), report
            assert "if n1 fails: service:app moves to n3: its start would fail on n2" in report


@promtool
def test_each_kind_is_documented_and_has_one_alert():
    page = read_file(os.path.join(lab_cluster.TOP, "doc/guide/problems.md"))
    kinds = {kind: severity for severity, cell in re.findall(r"^\| (fault|warning|notice) \| (.*?) \|", page, re.M)
             for kind in re.findall(r"`(.*?)`", cell)}
    code = "".join(map(read_file, glob.glob(lab_cluster.TOP + "/admin/problems/problems_*.c")))
    made = re.findall(r'PROBLEM_[A-Z]+, (?:\w+ \? "([a-z-]+)" : )?"([a-z-]+)"', code)
    assert set(kinds) == {kind for pair in made for kind in pair if kind}
    for severity, kind in re.findall(r'p, PROBLEM_([A-Z]+), "([a-z-]+)"', code):
        assert kinds[kind] == severity.lower(), kind
    # Some rules drop the label "kind". They all keep "job".
    text = "".join(f'hawser_problem{{kind="{kind}",severity="{severity}"}} 1\n' for kind, severity in kinds.items())
    alerted = sorted(alert["job"] for alert in lab_alerts.firing(text, job_label="kind"))
    assert alerted == sorted(set(kinds) - {"maintenance"})


@release
def test_the_failover_goes_as_foretold(cluster):
    n1, n2, n3 = cluster.lab.nodes
    wait_sound(n1)
    n1.write("/var/lib/next.conf", lab_conf.raise_version(cluster.conf).replace('_interval="1"', '_interval="3600"'))
    n1.run("ccs_tool", "update", "/var/lib/next.conf", timeout=60, check=True)
    verdict(n3, "--survival")
    n2.cut(3)
    foretold = {s["service"]: s["to"] for s in verdict(n3, "--survival")["survival"][0]["services"]}
    assert foretold["service:app"] == "n3" and foretold["service:web"] == "n2"
    n1.set_boot_delay(600)
    n1.crash()
    for service in ("service:app", "service:web", "service:files"):
        cluster.wait_service(service, owner=foretold[service], node=n3, timeout=90)
    assert "n1 is offline, and was fenced" in listed(n3)
