# SPDX-License-Identifier: GPL-2.0-or-later
"""The Ansible role, from empty machines to a service."""
import json
import os
import re
import shlex
import shutil
import subprocess

import pytest

from hawserlab import lab_door
from hawserlab.lab_bmc import PASSWORD, USER
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_conf import CLUSTER_CONF, URL, VIP

pytestmark = [pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1"),
              pytest.mark.skipif(not shutil.which("ansible-playbook"), reason="needs ansible-core")]

VARIABLES = {
    "ansible_python_interpreter": "/usr/bin/python3",
    "hawser_packages": [],
    "hawser_cluster_name": "shop",
    "hawser_fence": {"ipaddr": "{{ inventory_hostname }}-bmc", "login": USER, "passwd": PASSWORD, "cipher": 3},
    "hawser_services": [{"kind": "web", "name": "web", "address": VIP}],
}


def play(folder, nodes, *options, **variables):
    """How many tasks have changed something. The lab has no sshd, so each node's "ssh" enters it."""
    for node in nodes:
        (folder / node.name).write_text('#!/bin/bash\nexec %s "${@: -1}"\n' % shlex.join(node.command(["sh", "-c"])))
        (folder / node.name).chmod(0o755)
    hosts = {node.name: {"ansible_ssh_executable": str(folder / node.name)} for node in nodes}
    (folder / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts, "vars": VARIABLES | variables}}))
    (folder / "site.yml").write_text("- {hosts: all, gather_facts: false, roles: [hawser]}\n")
    settings = {"ANSIBLE_ROLES_PATH": STAGE + "/share/ansible/roles", "ANSIBLE_PIPELINING": "1",
                "ANSIBLE_TRANSPORT": "ssh", "ANSIBLE_REMOTE_TMP": "/tmp/ansible", "HOME": str(folder),
                "ANSIBLE_SSH_TRANSFER_METHOD": "piped", "LC_ALL": "C.UTF-8"}
    done = subprocess.run(["ansible-playbook", "-v", "-i", "hosts.json", "site.yml", *options], cwd=folder, text=True,
                          env=os.environ | settings, stdin=subprocess.DEVNULL, capture_output=True,
                          timeout=600, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    logs = done.stdout + nodes[0].run("journalctl").out
    assert not re.search(r"(?<!/)%s|:3637:" % PASSWORD, logs)
    return sum(map(int, re.findall(r"changed=(\d+)", done.stdout)))


def test_the_role_makes_and_grows_a_cluster_and_its_second_run_changes_nothing(tmp_path):
    with lab_door.empty_nodes(3) as lab:
        lab_door.boot(lab)
        n1, n2, n3 = lab.nodes
        assert play(tmp_path, [n1, n2], "--check") and not n1.read(CLUSTER_CONF)
        assert play(tmp_path, [n1, n2])
        assert lab.clients[0].ask(URL)[0].text in ("n1", "n2")
        first = n2.read(CLUSTER_CONF)
        assert play(tmp_path, [n1, n2]) == 0 and n2.read(CLUSTER_CONF) == first
        assert play(tmp_path, [n3, n1, n2]) and n3.pids_of("rgmanager")
        (tmp_path / "cluster.conf").write_text(n1.read(CLUSTER_CONF).replace('"relocate"', '"{{ policy }}"'))
        by_file = {"hawser_services": [], "hawser_config": "cluster.conf", "policy": "restart"}
        assert [play(tmp_path, [n1], **by_file) for _ in range(2)] == [1, 0]
        assert 'recovery="restart"' in n3.read(CLUSTER_CONF)
        n2.run("ccs_tool", "set", "fence_daemon", "post_join_delay=61", timeout=60, check=True)
        with pytest.raises(AssertionError, match="undoes later updates"):
            play(tmp_path, [n2], **by_file)
        version = re.search(r'config_version="(\d+)', n2.read(CLUSTER_CONF))[1]
        assert play(tmp_path, [n2], hawser_base=version, **by_file) == 1
        assert not any(node.bmc.offs() for node in lab.nodes)
