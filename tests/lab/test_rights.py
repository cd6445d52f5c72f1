# SPDX-License-Identifier: GPL-2.0-or-later
"""Roles at the admin sockets, and secrets: what is planted in cluster.conf reaches no log, command line or reader."""
import base64
import errno
import glob
import json
import os
import re

import pytest
from hawserlab import lab_cluster, lab_conf, wait_for
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_conf import CLUSTER_CONF
from hawserlab.lab_lab import TOP

CTL = os.environ.get("HAWSER_BUILD", TOP + "/build") + "/clu_echo_ctl"

pytestmark = pytest.mark.needs("ccsd", "fenced", "rgmanager", "clustat", "clusvcadm", "ccs_tool")

SECRET = "planted-"
SWITCH = ('<fencedevice name="switch" agent="/etc/cluster/fence_site" ipaddr="switch" passwd="planted-passwd" '
          'ssl_insecure="No" '
          'community="planted-community" snmp_priv_passwd="planted-priv" hexadecimal_kg="planted-kg"/>')
# Records every command line of the node while it runs. It fails, and repeats its input as a verbose agent does.
AGENT = """#!/bin/sh
cat /proc/[0-9]*/cmdline | tr '\\0' ' ' >>/var/log/cluster/command-lines
cat >&2
exit 1
"""
# The same for the resource agent's mount(8): mount.cifs takes a password from PASSWD.
MOUNT = """#!/bin/sh
echo "mount $*" >>/var/log/cluster/command-lines
echo "the server refuses $PASSWD" >&2
exit 32
"""
RM = lab_conf.script_service("w", "/etc/cluster/witness-w") + """
    <!-- the old password was planted-comment -->
    <service name="off" autostart="0">
      <netfs name="share" host="h" export="/e" mountpoint="/var/lib/m" fstype="cifs" force_unmount="True"
             options="user=u,password=planted-option,ro"/>
      <script name="s" file="/etc/cluster/witness-off" pin="planted-unknown"/>
    </service>"""
READS = (("clustat",), ("clustat", "-x"), ("clustat", "--json"), ("clustat", "--history"), ("clusvcadm", "--why", "w"),
         ("clusvcadm", "--why", "off"), ("clustat", "-l"), ("fence_tool", "history"),
         ("clusvcadm", "-r", "w", "--dry-run"), ("fence_tool", "ls"), ("fence_tool", "dump"), ("ccs_config_dump", "-r"),
         ("ccs_tool", "query", "//fencedevice[@name='switch']/@community"))
# A source tree below /tmp is mounted into the node, with this file in it: -xdev does not enter it.
FIND_SECRETS = ("find", "/etc/cluster", "/var/lib/hawser", "/run", "/dev/shm", "/tmp", "-xdev", "-type", "f",
                "-exec", "grep", "-ls", SECRET, "{}", "+")
ADD_USERS = """groupadd -f -r hawser-viewer; groupadd -f -r hawser-operator; groupadd -f -r haclient
useradd -M -U -G hawser-viewer viewer; useradd -M -U -G hawser-operator op
useradd -M -U -G haclient ha; useradd -M -U other"""


@pytest.fixture(scope="module", name="cluster")
def cluster_fixture():
    conf = lab_conf.cluster_conf(3, rm=RM, token=3000, devices={"switch": SWITCH}, methods={3: ["switch", "bmc-n3"]},
                                 cman='<logging debug="on"/>')
    cluster = lab_cluster.make(3, conf, scripts=("w", "off"))
    with cluster.lab:
        for node in cluster.lab.nodes:
            node.write("/etc/cluster/fence_site", AGENT, 0o755)
        cluster.start()
        cluster.wait_service("service:w")
        cluster.lab.nodes[0].run("sh", "-ec", ADD_USERS, check=True)
        yield cluster


def run_as(cluster, user, *argv):
    return cluster.lab.nodes[0].run("setpriv", "--reuid=" + user, "--regid=" + user, "--init-groups", *argv, timeout=60)


def leaks(text):
    return [line for line in text.splitlines() if SECRET in line]


def shows_key(cluster, data):
    """Does the text hold the start of the cluster's key: raw, in hexadecimal or in base64?"""
    with open(cluster.lab.nodes[0].path("/etc/cluster/keys/corosync.key"), "rb") as f:
        key = f.read(15)
    if isinstance(data, bytes):
        data = data.decode(errors="replace")
    return any(form in data for form in (key.decode(errors="replace")[:-1], key.hex(), key.hex().upper(),
                                         base64.b64encode(key).decode()))


def version(node):
    return int(node.run("ccs_tool", "query", "/cluster/@config_version", check=True).out)


def test_each_role_may_do_its_part_and_no_more(cluster):
    n1 = cluster.lab.nodes[0]
    assert "permission denied" in run_as(cluster, "other", "clustat").err
    for user in ("viewer", "ha"):
        assert "service:w" in run_as(cluster, user, "clustat").out
        got = run_as(cluster, user, "clusvcadm", "-d", "w")
        assert got.code and "hawser-operator" in got.out + got.err
    assert run_as(cluster, "op", "clusvcadm", "-r", "w", "-m", "n2").code == 0
    cluster.wait_service("service:w", owner="n2")
    n1.write("/var/lib/next.conf", lab_conf.raise_version(n1.read(CLUSTER_CONF)), 0o644)
    for user in ("viewer", "op"):
        got = run_as(cluster, user, "ccs_tool", "update", "--lax", "/var/lib/next.conf")
        assert "may change cluster.conf" in got.err
        assert run_as(cluster, user, "fence_tool", "leave").code
    assert version(n1) == 1


@pytest.mark.needs(CTL)
def test_only_an_administrator_gets_each_new_version_from_ccsd(cluster):
    n1 = cluster.lab.nodes[0]
    n1.run("install", "-m", "755", CTL, "/var/lib/ctl", check=True)
    assert n1.run("/var/lib/ctl", "ccsd", "@subscribe").code == 0
    for user in ("viewer", "op", "ha"):
        assert run_as(cluster, user, "/var/lib/ctl", "ccsd", "@subscribe").code == errno.EACCES
        assert run_as(cluster, user, "/var/lib/ctl", "fenced", "@subscribe").code == 0
        assert run_as(cluster, user, "/var/lib/ctl", "rgmanager", "@dump").code == errno.EACCES
        for daemon in ("ccsd", "cmand", "fenced"):
            got = run_as(cluster, user, "/var/lib/ctl", daemon, "@dump")
            assert got.out and not leaks(got.out) and not shows_key(cluster, got.out), daemon


def test_an_operator_is_not_told_that_hidden_secrets_are_wrong(cluster):
    found = json.loads(run_as(cluster, "op", "cman_tool", "check", "--json").out)["findings"]
    about_secrets = [f for f in found if f["part"] in ("key", "links") or "***" in f["text"]]
    assert [(f["verdict"], f["remedy"]) for f in about_secrets] == [("unknown", "run this as root")]
    got = run_as(cluster, "op", "fence_node", "-S", "n2")
    assert got.code and "the device was not asked" in got.out + got.err


@pytest.mark.parametrize("command", ("ccs_config_validate", "fence_node -S n2"))
def test_a_user_without_rights_is_told_to_be_root(cluster, command):
    got = run_as(cluster, "other", *command.split())
    assert got.code and "run this as root" in got.err


def test_a_readers_copy_cannot_become_a_version(cluster):
    n1 = cluster.lab.nodes[0]
    copy = run_as(cluster, "viewer", "ccs_config_dump", "-r").out
    assert 'passwd="***"' in copy and 'token="3000"' in copy
    n1.write("/var/lib/copy.conf", lab_conf.raise_version(copy))
    assert "the value is hidden" in n1.run("ccs_tool", "update", "--lax", "/var/lib/copy.conf").err
    assert version(n1) == 1


def test_no_secret_reaches_a_log_a_command_line_or_a_reader(cluster):
    n1, _, n3 = cluster.lab.nodes
    n1.write("/var/lib/next.conf", lab_conf.raise_version(n1.read(CLUSTER_CONF)).replace("planted-", "planted-new-"))
    said = n1.run("ccs_tool", "diff", "/var/lib/next.conf")
    assert "@options" in said.out and not [line for line in leaks(said.out + said.err) if "@pin" not in line]
    said = n1.run("ccs_tool", "update", "/var/lib/next.conf", timeout=60, check=True)
    assert not leaks(said.out + said.err)
    for node in cluster.lab.nodes:
        node.run("sh", "-ec", "mount -n -t tmpfs fakes /usr/local/sbin; cd /usr/local/sbin; cat >mount; "
                 "chmod 755 mount; ln mount mount.cifs", text=MOUNT, check=True)
    said = run_as(cluster, "op", "clusvcadm", "-e", "off", "-m", "n1")
    assert said.code and not leaks(said.out + said.err)
    assert "-o user=u,ro " in n1.log("command-lines") and "the server refuses ***" in n1.log("rgmanager.log")
    n3.crash()
    wait_for(lambda: any("fence_site" in node.log("command-lines") for node in cluster.running()),
             "the site's agent", timeout=60)
    cluster.wait_members(["n1", "n2"])
    wait_for(lambda: cluster.fence_ls(n1).get("victim count") == "0", "the end of fencing", timeout=60)
    cluster.wait_members()  # while n3 rejoins, a dry run may be refused
    for user in ("viewer", "op", "ha"):
        for argv in READS:
            got = run_as(cluster, user, *argv)
            assert got.code == 0 and got.out and not leaks(got.out + got.err), (user, argv, got)
            assert not shows_key(cluster, got.out + got.err), (user, argv)
        assert run_as(cluster, user, "cat", "/etc/cluster/keys/corosync.key").code
        assert not run_as(cluster, user, *FIND_SECRETS).out
    assert CLUSTER_CONF in n1.run(*FIND_SECRETS).out.split()
    assert shows_key(cluster, n1.run("base64", "/etc/cluster/keys/corosync.key").out)
    for node in cluster.running():
        for path in glob.glob(node.path("/var/log/cluster") + "/*"):
            with open(path, "rb") as f:
                text = f.read()
            assert not leaks(text.decode(errors="replace")) and not shows_key(cluster, text), path
    cluster.recover()


def test_an_edit_does_not_undo_a_version_that_came_during_its_question(cluster):
    n1 = cluster.lab.nodes[0]
    before = version(n1)
    n1.write("/var/lib/next.conf", lab_conf.raise_version(n1.read(CLUSTER_CONF)))
    got = n1.run("sh", "-c", """
        { until grep -qs 'y/N' /var/lib/asked; do sleep 0.1; done; ccs_tool update /var/lib/next.conf >&2; echo y; } |
        VISUAL="sed -i 's/config_version=.[0-9]*./config_version=\\"99\\"/'" ccs_tool edit >/var/lib/asked""",
                 timeout=60)
    assert got.code == 1 and "another version came into force" in got.err
    assert version(n1) == before + 1


def test_an_edited_file_is_sent_when_the_setting_asks_for_it(cluster):
    n1, n2, _ = cluster.lab.nodes
    before = version(n1)
    watched = lab_conf.raise_version(n1.read(CLUSTER_CONF)).replace("<totem", '<ccsd watch="1"/><totem')
    n1.write(CLUSTER_CONF, watched.replace("post_fail_delay", "post_fial_delay"), 0o640)
    wait_for(lambda: re.search(r"conf:\d+:\d+: unknown attribute post_fial", n1.log("ccsd.log")), "the refusal")
    assert version(n1) == before
    n1.write(CLUSTER_CONF, watched, 0o640)
    wait_for(lambda: all(version(node) == before + 1 for node in cluster.lab.nodes), "the new version on all nodes")
    assert n2.read(CLUSTER_CONF) == watched
    assert n1.run("ccs_tool", "update", CLUSTER_CONF, timeout=60).code == 0
    n2.write(CLUSTER_CONF, watched + "\n", 0o640)
    wait_for(lambda: "config_version is not higher" in n2.log("ccsd.log"), "the refusal of the same number")
    n2.write("/etc/cluster/linked.conf", lab_conf.raise_version(watched), 0o640)
    n2.run("sh", "-ec", "cd /etc/cluster; rm cluster.conf; ln linked.conf cluster.conf", check=True)
    wait_for(lambda: all(version(node) == before + 2 for node in cluster.lab.nodes), "the version of a new link")


def test_check_upgrade_says_what_a_restart_changes(cluster):
    n1 = cluster.lab.nodes[0]

    def findings():
        texts = {}
        for f in json.loads(n1.run("cman_tool", "check", "--upgrade", "--json", timeout=60).out)["findings"]:
            texts[f["part"], f["verdict"]] = texts.get((f["part"], f["verdict"]), "") + f["text"]
        return texts
    assert {("daemons", "ok"), ("corosync", "ok"), ("quorum", "ok")} <= set(findings())
    # An earlier release: another program for ccsd, and another default in corosync's file.
    n1.run("cp", os.path.join(STAGE, "sbin/ccsd"), "/var/lib/ccsd", check=True)
    n1.kill("ccsd", 15)
    wait_for(lambda: not n1.pids_of("ccsd"), "ccsd to end")
    n1.run("/var/lib/ccsd", check=True)
    running = "/run/hawser/corosync.conf.running"
    n1.write(running, n1.read(running).replace("token: 3000", "token: 2000"), 0o640)
    cluster.lab.nodes[2].crash()
    cluster.wait_members(["n1", "n2"])
    found = findings()
    assert ("changes", "warning") in found and ("changes", "unknown") not in found
    assert "This concerns netfs:share." in found["changes", "warning"]
    assert "its certificate" not in found["changes", "warning"]
    assert found["daemons", "warning"].endswith(": ccsd")
    assert "totem.token: 2000 -> 3000" in found["corosync", "warning"]
    assert "all services stop" in found["quorum", "warning"]
    # Only a stopped node can come from a release before the last one.
    cluster.recover()
    lab_cluster.leave(n1)
    changes = findings()["changes", "warning"]
    assert "its certificate" in changes and "missing_as_off" not in changes
    assert "This concerns device:" in changes and "This concerns netfs:share." in changes
