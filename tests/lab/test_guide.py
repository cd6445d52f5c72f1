# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs every command of the installed administrator's guide, page by page, on one cluster. The lab has no apt, ssh or
systemd: the test does what those commands would."""
import concurrent.futures
import glob
import os
import re
import shutil
import textwrap
import types

import pytest
from hawserlab import Lab, lab_cluster, wait_for
from hawserlab.lab_bmc import PASSWORD
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_conf import CLUSTER_CONF
from hawserlab.lab_state import read_file

GUIDE = STAGE + "/share/doc/hawser/guide"
UNITS = STAGE + "/lib/systemd/system"
RUNNER = os.path.dirname(os.path.abspath(__file__)) + "/unit_runner.py"
IN_THE_LAB = {"198.51.100.": "10.77.2.10", "192.0.2.": "10.77.0.", "PASSWORD": PASSWORD,
              "/usr/share/hawser": STAGE + "/share/hawser"}

pytestmark = pytest.mark.needs(GUIDE, UNITS)


def pages():
    """In the order of the table of contents."""
    return re.findall(r"^\| \[([\w.-]+)\]", read_file(os.path.join(GUIDE, "README.md")), re.M)


def blocks(page, kind):
    text = read_file(GUIDE + "/" + page)
    for theirs, ours in IN_THE_LAB.items():
        text = text.replace(theirs, ours)
    return [textwrap.dedent(block) for block in re.findall(r"^ *```%s\n(.*?)^ *```$" % kind, text, re.M | re.S)]


def run(node, command):
    copy = re.fullmatch(r"scp -rp (\S+) (\w+):(\S+)", command)
    if copy:
        source, target, folder = copy.groups()
        shutil.copytree(node.path(source), node.lab.node(target).path(folder + os.path.basename(source)),
                        dirs_exist_ok=True)
        return
    if command.startswith("apt install"):
        command = "mkdir -p /etc/cluster /var/log/cluster && groupadd -f -r hawser-operator"
    elif command.startswith("systemctl"):
        verb = {"enable": "start", "disable": "stop"}.get(command.split()[1], command.split()[1])
        command = "/usr/bin/python3 -B %s %s %s" % (RUNNER, UNITS, verb)
    got = node.run("bash", "-c", command, timeout=180)
    assert got.code == 0, "%s# %s\n%s%s" % (node.name, command, got.out, got.err)
    if command == "fence_node n3":
        victim = node.lab.node("n3")
        wait_for(lambda: victim.boots() == 2 and victim.is_up(), "the boot of n3", timeout=90)
        run(victim, "systemctl start hawser.target")


def state_of(lab):
    """The lab is gone when the test has failed, so the message has to say why."""
    look = ("exec 2>&1; ps -eo comm= | xargs; cman_tool status | grep -E 'votes|Quorum' | xargs; clustat | grep .; "
            "grep -hE ' (warning|err|error|crit) |membership' /var/log/cluster/*.log | sort | tail -n 8 | cut -c -200")
    return "".join("--- %s, boot %d\n%s" % (node.name, node.boots(), node.run("bash", "-c", look, timeout=60).out)
                   for node in lab.nodes if node.is_up())


def observe(lab):
    """What the kernels and disks of the nodes show."""
    addresses = {node.name: node.run("ip", "-o", "addr", check=True).out for node in lab.nodes}
    web, mail = ([name for name, text in addresses.items() if " 10.77.0.%d/" % host in text] for host in (200, 201))
    return types.SimpleNamespace(web=web, mail=mail, files=[
        node.read(CLUSTER_CONF) for node in lab.nodes[:3] if os.path.exists(node.path(CLUSTER_CONF))])


def in_files(text, count=3):
    return lambda _, now: sum(text in file for file in now.files) == count


# What a line must achieve, given the state before it and now. The first pattern that matches applies.
EFFECTS = {
    "--dry-run|rg_test": lambda was, now: now == was,
    "all# systemctl stop|clusvcadm -d web": lambda _, now: not now.web,
    "all# systemctl|clusvcadm -e web": lambda _, now: len(now.web) == 1,
    "clusvcadm -r web$": lambda was, now: len(now.web) == 1 and now.web != was.web,
    "clusvcadm -r web -m n1": lambda _, now: now.web == ["n1"],
    "--drain n2": lambda _, now: now.web in (["n1"], ["n3"]),
    "clusvcadm -r web -m n3": lambda _, now: now.web == ["n3"],
    "--drain n3|fence_node n3": lambda _, now: now.web in (["n1"], ["n2"]),
    "ccs_tool put": lambda was, now: len(now.mail) == 1 and now.web == was.web,
    "ccs_tool remove": lambda was, now: not now.mail and now.web == was.web,
    "hawser apply": in_files('recovery="restart"'),
    "ccs_tool rollback": in_files('recovery="relocate"'),
    "maintenance on": in_files('maintenance="1"'),
    "maintenance off": in_files('maintenance="1"', 0),
    "ccs_tool addnode": in_files('name="n4"'),
    "ccs_tool delnode": in_files('name="n4"', 0),
    "delfence -C": in_files('<fencedevice name="bmc3"', 2),
    "addfence bmc3": in_files('power_wait="1"'),
}


def test_the_guides_commands_work():
    with Lab(4, stage=STAGE) as lab, concurrent.futures.ThreadPoolExecutor() as pool:
        for node in lab.nodes:
            node.write("/etc/hawser-lab/skip", "ccsd cman_tool fenced fence_tool dlmd rgmanager")
        lab.boot()
        n1 = lab.nodes[0]
        n1.write(CLUSTER_CONF, blocks(pages()[0], "xml")[0])
        running, checked = set(), set()

        def is_calm():
            status = lab_cluster.parse_clustat(n1.run("clustat", "-x").out)
            return status and set(status.members) == running and \
                status.services["service:web"].state in ("started", "disabled")
        typed = [page for page in pages() if not page.startswith("shared-storage")]  # that one needs the VM tier
        for line in (line for page in typed for block in blocks(page, "console") for line in block.splitlines()):
            where, command = line.split("# ", 1)
            nodes = lab.nodes[:3] if where == "all" else [lab.node(where)]
            pattern = next((p for p in EFFECTS if re.search(p, line)), None)
            was = pattern and observe(lab)
            list(pool.map(run, nodes, [command] * len(nodes)))
            if command.startswith("systemctl"):
                names = {node.name for node in nodes}
                running = running | names if re.search("start|enable", command) else running - names
            if running:
                wait_for(is_calm, lambda line=line: "the cluster after: %s\n%s" % (line, state_of(lab)),
                         timeout=90, every=0.2)
            if pattern:
                checked.add(pattern)
                wait_for(lambda: EFFECTS[pattern](was, observe(lab)), "the effect of: " + line, timeout=90, every=0.2)
        assert checked == set(EFFECTS)
        assert is_calm() and len(running) == 3
        assert [node.name for node in lab.nodes for _ in node.bmc.offs(0)] == ["n3"]
        assert all("second.key" in node.read("/run/hawser/corosync.conf.running") for node in lab.nodes[:3])


def test_the_contents_name_every_page():
    installed = [os.path.basename(p) for p in glob.glob(GUIDE + "/*") if not p.endswith((".png", ".svg"))]
    assert sorted(pages() + ["README.md"]) == sorted(installed)
