# SPDX-License-Identifier: GPL-2.0-or-later
"""An imported cluster runs the same resources, in the same roles, as under Pacemaker.

NAME.expected holds what crm_simulate has answered for NAME.xml: a line for the start, and for each node's crash and
return. The test reads our own samples, and ../shared/pacemaker-configurations where that exists.
HAWSER_IMPORT_SAMPLES names another folder in its place.
"""
import glob
import json
import os
import subprocess
import xml.etree.ElementTree as ET

import pytest

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SBIN = os.environ.get("HAWSER_STAGE", TOP + "/build/stage") + "/sbin/"
FOLDERS = [TOP + "/tests/golden/import",
           os.environ.get("HAWSER_IMPORT_SAMPLES", TOP + "/../shared/pacemaker-configurations")]
SAMPLES = [path[:-len(".expected")] for folder in FOLDERS for path in sorted(glob.glob(folder + "/*.expected"))]
# Only these may be refused, and only for this feature.
REFUSED = {"cts-rsc-sets-clone-1": "needs-pacemaker", "cts-bug-lf-2153": "same-disk-id"}
# Only these agents may be replaced by something that is no resource.
REPLACED = {"ping", "pingd", "ethmonitor", "diskd", "controld", "lvmlockd", "SysInfo", "ClusterMon"}


def run(tool, *words):
    return subprocess.run([SBIN + tool, *map(str, words)], capture_output=True, text=True, timeout=300, check=False)


def expected_states(sample):
    with open(sample + ".expected", encoding="ascii") as lines:
        for line in lines:
            state, places = line.split(":", 1)
            yield state, {name: sorted(set(nodes.split(",")) - {"-"})
                          for name, nodes in (place.split("=") for place in places.split())}


def simulate(conf, state):
    """The nodes of each service, and of each service's instances or copies."""
    event, _, node = state.partition(" ")
    events = ["--crash", node] if node else []
    if node and ET.parse(conf).find(f"clusternodes/clusternode[@name='{node}']/fence") is None:
        events += ["--ack", node + "@60"]
    if event == "return":
        events += ["--return", node + "@400"]
    answer = run("rg_test", "simulate", conf, "--json", *events)
    assert answer.returncode in (0, 2), answer.stderr
    places = {}
    for service in json.loads(answer.stdout)["services"]:
        nodes = places.setdefault(service["name"].split("@")[0], [])
        if not service["after"].startswith("("):
            nodes.append(service["after"])
    return places


def nodes_of(primitive, places):
    nodes = places[primitive["service"]]
    if primitive["becomes"] != "replica":
        return sorted(nodes)
    copies = places[primitive["service"].replace("service:", "replica:")]
    return sorted(node + "*" * (node in nodes) for node in copies)


def roles(nodes):
    return sorted(node.endswith("*") for node in nodes)


def is_decided(conf, primitive, state, expected):
    """Are the nodes more than a tie? A clone's are; so is a service's that runs on the one best node of its domain."""
    root = ET.parse(conf)
    kind, name = primitive["service"].split(":")
    service = root.find(f"rm/{kind}[@name='{name}']")
    if service.get("instances") == "all":
        return True
    domain = root.find(f"rm/failoverdomains/failoverdomain[@name='{service.get('domain')}']")
    if domain is None or (state != "start" and domain.get("nofailback")):
        return False
    ranks = [node.get("priority") for node in domain if state != "crash " + node.get("name")]
    return bool(expected) and bool(ranks) and ranks.count(min(ranks, key=lambda rank: int(rank or 0))) == 1


def runnable(parent, loaded):
    """The resources below an element, down to those whose agent rg_test could not load here."""
    for e in parent:
        agent = f"/usr/lib/ocf/resource.d/{e.get('provider', 'heartbeat')}/{e.get('type')}"
        if e.tag not in ("action", "track") and (e.tag != "ocf" or agent in loaded):
            yield f"{e.tag}:{e.get('name')}"
            yield from runnable(e, loaded)


@pytest.mark.parametrize("sample", SAMPLES, ids=os.path.basename)
def test_the_same_resources_run_in_each_state(sample, tmp_path):
    conf = tmp_path / "cluster.conf"
    corosync = glob.glob(sample + ".corosync")
    report = json.loads(run("hawser", "import", sample + ".xml", *corosync, "--output", conf, "--json").stdout)
    refused = {v["kind"] for v in report["verdicts"] if v["verdict"] == "refused"}
    if os.path.basename(sample) in REFUSED:
        assert refused == {REFUSED[os.path.basename(sample)]}
        return
    assert not refused and run("ccs_config_validate", "-f", conf).returncode == 0
    primitives = {p["id"]: p for p in report["primitives"]}
    for state, expected in expected_states(sample):
        places = simulate(conf, state)
        for name, nodes in expected.items():
            p = primitives[name]
            if not p["service"]:
                assert p["agent"] in REPLACED
            elif is_decided(conf, p, state, nodes):
                assert nodes_of(p, places) == nodes, f"{name} at {state}"
            else:
                assert roles(nodes_of(p, places)) == roles(nodes), f"{name} at {state}"
    # The simulation shows services. So each resource must be in its service, and rgmanager must not leave it out.
    root = ET.parse(conf)
    for p in primitives.values():
        if p["service"] and p["type"] != "vm":
            assert root.find("rm/service[@name='{}']//{type}[@name='{name}']".format(p["service"][8:], **p)) is not None
    for service in root.findall("rm/service"):
        started = run("rg_test", "noop", conf, "start", "service", service.get("name")).stdout.split()
        assert set(runnable(service, started)) <= set(started)
