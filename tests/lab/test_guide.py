# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs every command of the installed administrator's guide, page by page, on one cluster. The lab has no apt, ssh or
systemd: the test does what those commands would."""
import concurrent.futures
import glob
import os
import re
import shutil
import textwrap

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


def state_of(lab):
    """The lab is gone when the test has failed, so the message has to say why."""
    look = ("exec 2>&1; ps -eo comm= | xargs; cman_tool status | grep -E 'votes|Quorum' | xargs; clustat | grep .; "
            "grep -hE ' (warning|err|error|crit) |membership' /var/log/cluster/*.log | sort | tail -n 8 | cut -c -200")
    return "".join("--- %s, boot %d\n%s" % (node.name, node.boots(), node.run("bash", "-c", look, timeout=60).out)
                   for node in lab.nodes if node.is_up())


def test_the_guides_commands_work():
    with Lab(4, stage=STAGE) as lab, concurrent.futures.ThreadPoolExecutor() as pool:
        for node in lab.nodes:
            node.write("/etc/hawser-lab/skip", "ccsd cman_tool fenced fence_tool dlmd rgmanager")
        lab.boot()
        n1 = lab.nodes[0]
        n1.write(CLUSTER_CONF, blocks(pages()[0], "xml")[0])
        running = set()

        def is_calm():
            status = lab_cluster.parse_clustat(n1.run("clustat", "-x").out)
            return status and set(status.members) == running and \
                status.services["service:web"].state in ("started", "disabled")
        for line in (line for page in pages() for block in blocks(page, "console") for line in block.splitlines()):
            where, command = line.split("# ", 1)
            nodes = lab.nodes[:3] if where == "all" else [lab.node(where)]
            list(pool.map(run, nodes, [command] * len(nodes)))
            if command.startswith("systemctl"):
                names = {node.name for node in nodes}
                running = running | names if re.search("start|enable", command) else running - names
            if running:
                wait_for(is_calm, lambda line=line: "the cluster after: %s\n%s" % (line, state_of(lab)),
                         timeout=90, every=0.2)
        assert is_calm() and len(running) == 3
        assert not any(node.bmc.offs(0) for node in lab.nodes)
        assert all("second.key" in node.read("/run/hawser/corosync.conf.running") for node in lab.nodes[:3])


def test_the_contents_name_every_page():
    installed = [os.path.basename(p) for p in glob.glob(GUIDE + "/*") if not p.endswith(".png")]
    assert sorted(pages() + ["README.md"]) == sorted(installed)
