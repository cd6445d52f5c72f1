# SPDX-License-Identifier: GPL-2.0-or-later
"""An administrator's slips on one running cluster: each is refused, or loses nothing. The tests run in order."""
import contextlib
import json
import os
import re
import signal
import types

import pytest
from hawserlab import lab_cluster, lab_conf, lab_console, wait_for
from hawserlab.lab_conf import CLUSTER_CONF
from hawserlab.lab_console_client import Client

pytestmark = pytest.mark.needs("ccs_tool", "hawser-console")
NEXT = "/etc/cluster/next.conf"
BACKUP = "/var/lib/backup.tar.gz"
SITE = ('<fencedevice name="site" agent="/etc/cluster/fence_site" passwd="PLANT1" proxy="http://u:PLANT2@127.0.0.1:1"'
        ' ssh_options="-p PLANT3" pin="PLANT4"/>')


@pytest.fixture(name="site", scope="module")
def site_fixture():
    conf = lab_conf.cluster_conf(rm=lab_conf.script_service("db", "/etc/cluster/witness-db"), post_join_delay=60,
                                 methods={3: ["bmc-n3", "site"]}, devices={"site": SITE})
    cluster = lab_cluster.make(3, conf, scripts=["db"], boot_delay=600)
    with cluster.lab as lab:
        n1, n2, n3 = lab.nodes
        for node in lab.nodes:
            node.write("/etc/cluster/fence_site", "#!/bin/sh\necho \"refused: $(tr '\\n' ' ')\"\nexit 1\n", 0o755)
        cluster.start()
        cluster.wait_service("service:db")
        with contextlib.closing(lab_console.start(n1)) as console:
            yield types.SimpleNamespace(cluster=cluster, lab=lab, n1=n1, n2=n2, n3=n3, port=console.port)


def tool(node, *words):
    return node.run("ccs_tool", *words, timeout=60)


def changed(node, old, new):
    assert old in node.read(CLUSTER_CONF)
    return lab_conf.raise_version(node.read(CLUSTER_CONF)).replace(old, new, 1)


def update(node, text, *options):
    node.write(NEXT, text, 0o600)
    return tool(node, "update", *options, NEXT)


def votes(node):
    status = json.loads(node.run("cman_tool", "status", "--json").out)
    return status["total_votes"], status["expected_votes"], status["quorum"]


def test_a_viewer_reads_no_value_that_the_masked_copy_lacks(site):
    Client(site.port, "operator").call("POST", "/api/action", {"action": "fence-check"})
    viewer = Client(site.port, "viewer")
    wait_for(lambda: "refused: " in json.dumps(viewer.ok("/api/state")), "the site's agent to be quoted")
    assert viewer.ok("/api/fence/plan?node=n3")["methods"][1]["steps"][0]["parameters"]["pin"] == "***"
    for path in ("config", "fence/plan?node=n3", "fence/history", "whatif?node=n3", "state"):
        assert "PLANT" not in json.dumps(viewer.ok("/api/" + path)), path


def test_a_key_that_a_member_lacks_is_refused(site):
    path, key = "/etc/cluster/keys/second.key", os.urandom(256)
    text = changed(site.n1, "<totem", '<cman keyfile="%s"/><totem' % path)
    for node in (site.n1, site.n2):
        node.write(path, key, 0o600)
    done = update(site.n1, text)
    assert done.code == 1 and "refused by node 3: the new key is missing" in done.err and path in done.err, done
    for content, mode, said in ((os.urandom(256), 0o600, "holds another key"), (key, 0o644, "needs mode 600")):
        site.n3.write(path, content, mode)
        site.n3.run("chmod", "%o" % mode, path, check=True)
        done = update(site.n1, text)
        assert done.code == 1 and said in done.err, done
    assert path not in site.n2.read(CLUSTER_CONF)


def test_a_change_is_rehearsed_on_the_live_state(site):
    owner = site.cluster.wait_service("service:db").owner
    said = tool(site.n2, "delservice", "--dry-run", "db")
    assert "service:db stops on %s: removed from cluster.conf.\nStopped and" % owner in said.out, said
    admin = Client(site.port, "admin")
    config = admin.ok("/api/config")
    draft = config["xml"].replace("/etc/cluster/witness-db", "/etc/cluster/other")
    review = admin.ok("/api/config/check", xml=draft, base_version=config["version"])["difference"]
    assert [(line["action"], line["from"]) for line in review["outcome"]] == [("change", owner)], review
    assert site.cluster.wait_service("service:db").owner == owner


def test_of_two_edits_at_once_the_loser_is_kept(site):
    loser = changed(site.n2, 'post_fail_delay="0"', 'post_fail_delay="2"')
    site.n2.write(CLUSTER_CONF, loser, 0o640)
    assert tool(site.n1, "backup", BACKUP).code == 0
    assert update(site.n1, changed(site.n1, 'post_fail_delay="0"', 'post_fail_delay="1"')).code == 0
    assert site.n2.read(CLUSTER_CONF) == site.n1.read(CLUSTER_CONF)
    assert site.n2.read(CLUSTER_CONF + ".unknown-v2") == loser


def test_no_earlier_version_ends_maintenance_mode(site):
    assert tool(site.n1, "maintenance", "on").code == 0
    done = update(site.n1, changed(site.n1, ' maintenance="1"', "").replace('delay="1"', 'delay="3"'))
    assert done.code == 1 and "would also end maintenance mode" in done.err, done
    for words, delay in ((("restore", "-y", BACKUP), 0), (("rollback", "-y", "2"), 1), (("rollback", "-y", "1"), 0)):
        done = tool(site.n1, *words)
        text = site.n2.read(CLUSTER_CONF)
        assert done.code == 0 and 'post_fail_delay="%d"' % delay in text and 'maintenance="1"' in text, done
    assert tool(site.n1, "maintenance", "off").code == 0
    wait_for(lambda: "Maintenance" not in site.n1.run("clustat").out, "the end of maintenance mode")


def test_an_update_names_where_it_is_not_in_force(site):
    good = site.n1.read(CLUSTER_CONF)
    done = update(site.n1, changed(site.n1, 'file="/etc/cluster/witness-db"', 'file="/etc/cluster/typo"'), "--wait")
    assert done.code == 2 and "by its former definition: validate-all of script:db" in done.err, done
    site.n3.kill("fenced", signal.SIGSTOP)
    try:
        admin = Client(site.port, "admin")
        config = admin.ok("/api/config")
        warning = admin.ok("/api/config/apply", xml=config["xml"], base_version=config["version"])["warning"]
    finally:
        site.n3.kill("fenced", signal.SIGCONT)
    daemon, service = warning.split("\n")
    assert "fenced on n3 has not taken" in daemon and "ccs_tool: " + service in done.err, (warning, done)
    done = tool(site.n2, "rollback", "-y", "--wait", re.findall(r'config_version="(\d+)"', good)[0])
    assert done.code == 0 and "ccs_tool:" not in done.err, done


def test_check_names_an_edit_that_was_never_sent(site):
    good = site.n1.read(CLUSTER_CONF)
    for text in (good.replace('post_join_delay="60"', 'post_join_delay="61"'), good):
        site.n1.write(CLUSTER_CONF, text, 0o640)
        report = site.n1.run("cman_tool", "check", timeout=90).out
        assert report.count("differs from the version in force") == (text != good), report
        wait_for(lambda t=text: ("cluster.conf on n1 was not sent" in site.n2.run("clustat").out) == (t != good),
                 "clustat on another node")


def test_no_command_sends_an_unsent_edit(site):
    draft = site.n1.read(CLUSTER_CONF).replace('post_join_delay="60"', 'post_join_delay="61"')
    site.n1.write(CLUSTER_CONF, draft, 0o640)
    done = tool(site.n1, "set", "service:db", "priority=3")
    assert done.code == 1 and "an edit that was not sent" in done.err and site.n1.read(CLUSTER_CONF) == draft, done
    assert tool(site.n1, "maintenance", "on").code == 0
    assert 'post_join_delay="60"' in site.n2.read(CLUSTER_CONF)


def test_the_end_of_maintenance_names_what_was_changed_meanwhile(site):
    owner = site.lab.node(site.cluster.wait_service("service:db").owner)
    starts = owner.log("witness-db").count("start")
    assert "No service would" in tool(site.n1, "maintenance", "off", "--dry-run").out
    assert tool(site.n1, "set", "service:db", "script:db", "file=/etc/cluster/./witness-db").code == 0
    assert "service:db changes on " + owner.name in tool(site.n1, "maintenance", "off", "--dry-run").out
    done = tool(site.n1, "maintenance", "off", "--wait")
    assert done.code == 0 and owner.log("witness-db").count("start") == starts + 1, done


def test_a_stale_copy_and_a_declined_restore_change_nothing(site):
    done = update(site.n1, re.sub(r"<service .*</service>", "", site.n1.read(CLUSTER_CONF), flags=re.S))
    assert done.code == 1 and "lacks service db" in done.err and "what it would undo" in done.err, done
    site.n1.run("mv", "/etc/cluster/fence_site", "/var/lib/", check=True)
    done = site.n1.run("sh", "-c", "echo n | ccs_tool restore " + BACKUP, timeout=60)
    assert "Nothing was changed" in done.out and site.n1.run("test", "-e", "/etc/cluster/fence_site").code, done
    assert "Restored /etc/cluster/fence_site" in tool(site.n1, "restore", "-y", "--wait", BACKUP).out


@contextlib.contextmanager
def rolled_back(node):
    before = re.findall(r'config_version="(\d+)"', node.read(CLUSTER_CONF))[0]
    try:
        yield
    finally:
        assert tool(node, "rollback", "-y", "--wait", before).code == 0


def test_a_higher_number_does_not_let_a_stale_copy_remove_a_service(site):
    with rolled_back(site.n1):
        copy = changed(site.n1, 'post_join_delay="60"', 'post_join_delay="62"')
        assert tool(site.n2, "set", "service:mail", "autostart=0").code == 0
        for text in (copy, lab_conf.raise_version(copy)):
            done = update(site.n1, text)
            assert done.code == 1 and "it removes service mail" in done.err and "post_join" not in done.err, done
        assert tool(site.n1, "update", "--dry-run", "--force", NEXT).code == 0
        # Without a conflict of numbers, the file may come from a template and mean what it says.
        done = update(site.n1, lab_conf.raise_version(copy).replace('"62"', '"63"'))
        assert done.code == 0 and "it removes service mail" in done.err, done


def test_a_mistyped_link_is_refused(site):
    text = changed(site.n1, '"n1-priv"', '"n1-privv"')
    assert "corosync cannot run with the new version" in update(site.n1, text, "--dry-run").out
    for text in text, text.replace("privv", "priv").replace('name="n2"', 'name="n22"'):
        done = update(site.n1, text)
        assert done.code == 1 and "no node could start corosync again" in done.err, done


def test_a_copied_service_needs_its_own_name_for_its_disk(site):
    copy = '<service name="{0}" autostart="0"><fs name="data" device="/dev/{0}" mountpoint="/run/{0}"/></service>'
    done = update(site.n1, changed(site.n1, "</rm>", copy.format("a") + copy.format("b") + "</rm>"))
    assert done.code == 1 and "would run without its storage" in done.err, done


def test_a_refused_definition_is_not_expected_to_fail_over(site):
    with rolled_back(site.n1):
        assert tool(site.n1, "set", "--wait", "service:db", "script:db", "file=typo").code == 2
        assert "db stays down: its start would fail" in site.n1.run("clustat", "--survival", timeout=30).out


def test_cman_tool_names_where_an_update_is_not_in_force(site):
    with rolled_back(site.n1):
        site.n1.write(CLUSTER_CONF, changed(site.n1, "/witness-db", "/typo"), 0o640)
        done = site.n1.run("cman_tool", "version", "-r", timeout=60)
        assert (done.code, done.out) == (0, "") and "service:db" in done.err, done


def test_a_move_to_a_node_that_lacks_the_script_is_refused(site):
    n1, n2, _ = site.lab.nodes
    warning = "service:db would fail to start on n2: script:db"
    n1.run("clusvcadm", "-r", "db", "-m", "n1")
    n2.run("mv", "/etc/cluster/witness-db", "/var/lib/", check=True)
    try:
        wait_for(lambda: n1.run("clusvcadm", "-r", "db", "-m", "n2", "--dry-run").code, "the refusal of a dry run")
        done = n1.run("clusvcadm", "-r", "db", "-m", "n2")
        assert done.code and "it would fail on n2: script:db" in done.out + done.err, done
        assert warning in n1.run("clusvcadm", "-r", "db", "-m", "n2", "--force", "--dry-run").err
        assert not n1.run("clusvcadm", "-r", "db", "-m", "n3", "--dry-run").err
        n1.run("clusvcadm", "--drain", "n3", "--wait", timeout=60)
        admin = Client(site.port, "admin")
        assert warning in admin.ok("/api/action", action="drain", node="n1", dry_run=True)["warning"]
        done = n1.run("clusvcadm", "--drain", "n1", "--wait", timeout=60)
        assert done.code and "service:db stays" in done.out, done
        n1.run("clusvcadm", "--undrain", "n3")
        site.cluster.wait_service("service:db", owner="n3")
    finally:
        n1.run("clusvcadm", "--undrain", "n3")
        n1.run("clusvcadm", "--undrain", "n1")
        n2.run("mv", "/var/lib/witness-db", "/etc/cluster/", check=True)
    assert "could not run" not in n1.run("clustat", "--problems").out
    assert n1.run("clusvcadm", "-r", "db", "-m", "n1").code == 0


def test_a_mistyped_address_stops_nothing(site):
    before = re.findall(r'config_version="(\d+)"', site.n1.read(CLUSTER_CONF))[0]
    service = '<service name="vip"><ip address="10.77.0.200" sleeptime="0"/></service></rm>'
    assert update(site.n1, changed(site.n1, "</rm>", service), "--wait").code == 0
    owner = site.lab.node(site.cluster.wait_service("service:vip").owner)
    for address, code in (("10.77.0.201", 0), ("10.99.0.201", 2)):
        text = re.sub(r'(?<=ip address=")[^"]*', address, lab_conf.raise_version(site.n1.read(CLUSTER_CONF)))
        done = update(site.n1, text, "--wait")
        assert done.code == code and "10.77.0.201/" in owner.run("ip", "address").out, done
    assert "by its former definition" in done.err and "address of its network" in done.err, done
    assert tool(site.n1, "rollback", "-y", "--wait", before).code == 0


def test_a_caller_without_rights_is_told_of_no_fault(site):
    done = site.n1.run("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "clustat", "--problems")
    assert done.code == 1 and "permission denied" in done.err and not done.out, done


def test_an_rgmanager_that_hangs_is_not_taken_for_a_standby(site):
    site.n1.write(NEXT, lab_conf.raise_version(site.n1.read(CLUSTER_CONF)), 0o600)
    site.n3.kill("rgmanager", signal.SIGSTOP)
    try:
        site.n1.run("sh", "-c", "ccs_tool update --wait %s >/var/lib/said 2>&1 &" % NEXT, check=True)
        done = site.n1.run("clustat", "--survival", timeout=60)
        wait_for(lambda: "Waiting: rgmanager on n3 has not confirmed" in site.n1.read("/var/lib/said"),
                 "a word of --wait")
    finally:
        site.n3.kill("rgmanager", signal.SIGCONT)
    assert done.code == 3 and "has not answered the preflight check" in done.out, done
    wait_for(lambda: not site.n1.pids_of("ccs_tool"), "the update to be confirmed")


def test_a_node_is_not_removed_with_a_service_on_it(site):
    n1, _, n3 = site.lab.nodes
    assert n1.run("clusvcadm", "-r", "db", "-m", "n3").code == 0
    assert tool(n1, "maintenance", "on").code == 0
    n3.kill("rgmanager", signal.SIGTERM)
    wait_for(lambda: not n3.pids_of("rgmanager"), "rgmanager to end")
    done = update(n1, lab_conf.raise_version(n1.read(CLUSTER_CONF)), "--wait")
    assert done.code == 2 and "n3 runs no rgmanager" in done.err and "--drain" not in done.err, done
    n3.run("fence_tool", "leave", "-w", "30", timeout=40, check=True)
    n3.run("cman_tool", "leave", "-w", timeout=70, check=True)
    wait_for(lambda: "while service:db may run there" in tool(n1, "delnode", "--dry-run", "n3").err, "the refusal")
    assert tool(n1, "delnode", "n3").code == 1
    n3.crash()
    n3.boot()
    site.cluster.wait_members()
    assert tool(n1, "maintenance", "off", "--wait").code == 0
    assert n1.run("clusvcadm", "-r", "db", "-m", "n1").code == 0


def test_a_cluster_that_grows_waits_for_late_nodes(site):
    n1 = site.lab.nodes[0]
    n1.run("sh", "-c", "EDITOR='sed -i s/post_join_delay=.[0-9]*.//' ccs_tool edit -y", timeout=60, check=True)
    assert "post_join_delay" not in n1.read("/etc/cluster/cluster.conf")
    assert tool(n1, "addnode", "-n", "4", "-a", "n4-priv", "n4").code == 0
    assert 'post_join_delay="60"' in n1.read("/etc/cluster/cluster.conf")
    assert tool(n1, "delnode", "n4").code == 0


def test_a_dead_node_is_replaced_without_a_loss_of_quorum(site):
    n1, n2, n3 = site.lab.nodes
    starts = n1.log("witness-db").count("start")
    assert n1.run("clusvcadm", "--drain", "n3").code == 0
    n3.crash()
    wait_for(lambda: any("ev=fdom.fenced" in n.log("fenced.log") for n in (n1, n2)), "n3 to be fenced", timeout=60)
    add = ("addnode", "-n", "4", "-a", "n4-priv", "n4")
    assert tool(n1, *add, "-o", NEXT).code == 0
    done = tool(n1, "update", "--dry-run", NEXT)
    assert done.code == 1 and "Votes: 2 of 4 present, and quorum needs 3" in done.out, done
    assert not json.loads(tool(n1, "diff", "--json", NEXT).out)["quorum"]["quorate"]
    done = tool(n1, *add)
    assert done.code == 1 and "the members would lose quorum" in done.err, done

    assert tool(n1, "delnode", "n3").code == 0
    wait_for(lambda: votes(n2) == (2, 2, 1), lambda: "two_node: %s" % (votes(n2),))
    for command in ("cman_tool nodes", "clustat", "clustat -x", "clustat --json", "fence_tool ls -n"):
        wait_for(lambda c=command: not any(w in n2.run(*c.split()).out for w in ("n3", "Node3", "nodeid 3")),
                 lambda c=command: "n3 to leave %s: %s" % (c, n2.run(*c.split()).out), timeout=10)
    done = tool(n1, "addnode", "-n", "3", "-a", "n3-priv", "-f", "bmc-n3", "n3")
    assert done.code == 0 and (done.out + done.err).count("Quorum would not survive the loss of n1 or n2") == 1, done
    wait_for(lambda: votes(n2) == (2, 3, 2), lambda: "three nodes again: %s" % (votes(n2),))
    assert n1.log("witness-db").count("start") == starts


def test_a_node_without_quorum_advises_no_fencing(site):
    n1, n2, _ = site.lab.nodes
    n1.bmc.stop()
    site.lab.partition([n1], [n2])
    wait_for(lambda: "the state of n2 is unknown" in n1.run("fence_tool", "ls").out, "n1 to miss n2", timeout=30)
    assert "fence_ack_manual" not in n1.run("fence_tool", "ls").out
    assert "the state of the other nodes is unknown" in n1.run("clustat").out
    request = {"action": "fence", "node": "n2", "confirm": "n2"}
    status, said = Client(site.port, "admin").call("POST", "/api/action", request)
    assert status == 409 and "no quorum" in said["error"] and not n2.bmc.offs()
    done = n1.run("fence_node", "n2", timeout=60)
    assert done.code == 0 and "warning: this node has no quorum" in done.err, done
