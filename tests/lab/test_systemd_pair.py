# SPDX-License-Identifier: GPL-2.0-or-later
"""A pair boots under systemd with the units that we ship, and keeps a router through a crash, a reboot and a halt."""
import os
import time

import pytest
from hawserlab import lab_cluster, lab_conf, lab_systemd, wait_for
from hawserlab.lab_lab import TOP

pytestmark = pytest.mark.needs("rgmanager", "lvsd", "lib/systemd/system/hawser.target")


@pytest.fixture(name="cluster", scope="module")
def pair():
    conf = lab_conf.cluster_conf(2, cman='<cman two_node="1" expected_votes="1"/>', token=3000, post_join_delay=60,
                                 rm=lab_conf.LVS_SERVICE.replace('autostart="1"', 'autostart="0"'))
    cluster = lab_cluster.make(2, conf, lvs=lab_conf.sample(TOP, "lvs.cf.sample"), web=3, clients=1, systemd=True)
    with cluster.lab:
        cluster.start()
        cluster.lab.nodes[1].run("clusvcadm", "-e", "lvs", timeout=30, check=True)
        cluster.watch = cluster.lab.clients[0].watch(lab_conf.URL, interval=0.1)
        yield cluster


def owner_and_standby(cluster):
    cluster.wait_members()
    owner = cluster.lab.node(cluster.wait_service().owner)
    cluster.watch.first_good_after(time.time())
    return owner, cluster.lab.node(3 - owner.number)


def test_the_daemons_run_in_their_units(cluster):
    for node in cluster.lab.nodes:
        assert node.run("cat", "/proc/1/comm").out == "systemd\n"
        assert node.run("systemctl", "is-system-running", "--wait", timeout=120).out == "running\n"
        assert "/rgmanager.service" in node.run("sh", "-c", "cat /proc/$(pidof -s rgmanager)/cgroup").out
        assert "Started" in node.run("journalctl", "-u", "fenced").out
        node.run("touch", "/dev/of-a-node", check=True)
    assert not os.path.exists("/dev/of-a-node")


def test_a_killed_cmand_comes_back(cluster):
    node = cluster.lab.nodes[0]
    node.run("sh", "-c", "kill -9 $(pidof cmand)", check=True)
    wait_for(lambda: '"applied"' in cluster.said(node, "cman_tool", "status", "--json"), "cmand to run again")
    node.run("systemctl", "reload", "cman", timeout=30, check=True)


def test_a_member_does_not_sleep(cluster):
    """Each of systemd's ways to sleep requires sleep.target, as this unit does."""
    node = cluster.lab.nodes[0]
    node.write(lab_systemd.LOCAL_UNITS + "/nap.service",
               "[Unit]\nRequires=sleep.target\nAfter=sleep.target\n[Service]\nType=oneshot\nExecStart=/bin/true\n")
    done = node.run("systemctl", "start", "nap.service", timeout=30)
    assert done.code and "dependency" in done.err, done


def test_a_crash_with_a_slow_bmc(cluster):
    owner, standby = owner_and_standby(cluster)
    owner.set_off_delay(2)
    crashed = owner.crash()
    answer = cluster.watch.first_good_after(crashed)
    times = {text: when for when, text in owner.bmc.record()}
    assert times["power off requested"] + 2 <= times["power off done"] < answer.end
    assert not standby.bmc.offs()
    owner.set_off_delay(0)


def test_a_boot_waits_for_late_names(cluster):
    owner, standby = owner_and_standby(cluster)
    boots = standby.boots()
    standby.write("/etc/hosts", "127.0.0.1 localhost\n")
    standby.run("systemctl", "--no-block", "reboot", check=True)
    wait_for(lambda: standby.boots() > boots and standby.is_up(), "the reboot", timeout=120)
    wait_for(lambda: "has no address yet" in standby.run("journalctl", "-u", "cman").out, "the join to wait",
             timeout=60, every=0.5)
    standby.write("/etc/hosts", cluster.lab.hosts())
    assert owner_and_standby(cluster) == (owner, standby)


def with_unknown_node(agreed):
    return agreed.replace('two_node="1"', "").replace(
        "</clusternodes>", '<clusternode name="typo" nodeid="9"%s</clusternodes>'
        % ('><altname name="typo2"/></clusternode>' if "<altname" in agreed else "/>"))


def test_a_boot_joins_a_cluster_whose_new_node_has_no_address(cluster):
    owner, standby = owner_and_standby(cluster)
    agreed, boots = owner.read("/etc/cluster/cluster.conf"), standby.boots()
    owner.write("/var/next.conf", lab_conf.raise_version(with_unknown_node(agreed)))
    owner.run("ccs_tool", "update", "/var/next.conf", timeout=60, check=True)
    standby.run("systemctl", "--no-block", "reboot", check=True)
    wait_for(lambda: standby.boots() > boots and standby.is_up(), "the reboot", timeout=120)
    wait_for(lambda: "is now running on " + standby.name in standby.run(
        "clusvcadm", "-r", "lvs", "-m", standby.name, timeout=60).out, "a move to it", timeout=90, every=1)
    owner.write("/var/next.conf", lab_conf.raise_version(lab_conf.raise_version(agreed)))
    owner.run("ccs_tool", "update", "/var/next.conf", timeout=60, check=True)
    owner.run("clusvcadm", "-r", "lvs", "-m", owner.name, timeout=60, check=True)
    assert owner_and_standby(cluster) == (owner, standby)


def test_a_boot_needs_no_name_that_the_running_cluster_has_dropped(cluster):
    owner, standby = owner_and_standby(cluster)
    conf, boots = "/etc/cluster/cluster.conf", standby.boots()
    agreed = owner.read(conf)
    standby.run("systemctl", "stop", "hawser.target", timeout=120, check=True)
    standby.write(conf, with_unknown_node(agreed), 0o640)
    owner.write("/var/next.conf", lab_conf.raise_version(agreed))
    owner.run("ccs_tool", "update", "/var/next.conf", timeout=60, check=True)
    standby.run("systemctl", "--no-block", "reboot", check=True)
    wait_for(lambda: standby.boots() > boots and standby.is_up(), "the reboot", timeout=120)
    wait_for(lambda: standby.read(conf) == owner.read(conf), "the corrected file", timeout=60)
    assert owner_and_standby(cluster) == (owner, standby)


def test_a_frozen_service_runs_on_through_a_start_whose_links_are_late(cluster):
    owner, standby = owner_and_standby(cluster)
    router = owner.pids_of("lvsd")
    owner.run("clusvcadm", "-Z", "lvs", timeout=30, check=True)
    owner.run("systemctl", "stop", "hawser.target", timeout=120, check=True)
    owner.write("/etc/default/hawser", "CMAN_PEER_TIMEOUT=120\n")
    owner.run("nft", "table ip late { chain in { type filter hook input priority 0; udp dport 5405 drop; }; }",
              check=True)
    owner.run("systemctl", "--no-block", "start", "hawser.target", check=True)
    wait_for(lambda: owner.pids_of("rgmanager") or not owner.run("pgrep", "-f", "unit-start pee[r]").code,
             "the start to wait or to end", timeout=60)
    owner.run("nft", "delete table ip late", check=True)
    owner.write("/etc/default/hawser", "")
    cluster.wait_members()
    wait_for(lambda: not standby.run("clusvcadm", "-U", "lvs", timeout=30).code, "the end of the freeze", timeout=60)
    assert set(router) & set(owner.pids_of("lvsd"))


def test_a_reboot_stops_a_frozen_service_before_the_disks_go(cluster):
    owner, standby = owner_and_standby(cluster)
    boots = owner.boots()
    owner.run("clusvcadm", "-Z", "lvs", timeout=30, check=True)
    begun = time.time()
    owner.run("systemctl", "--no-block", "reboot", check=True)
    wait_for(lambda: owner.boots() > boots, "the reboot", timeout=60)
    cluster.wait_members()
    said = owner.run("journalctl", "-u", "rgmanager", "--since", "@%d" % begun, check=True).out
    assert "Stopped rgmanager.service" in said and "(lvsd) remains running" not in said
    standby.run("clusvcadm", "-U", "lvs", timeout=30, check=True)


def test_a_reboot_without_rgmanager_ends_a_frozen_service_before_the_disks_go(cluster):
    owner, standby = owner_and_standby(cluster)
    boots = owner.boots()
    owner.run("clusvcadm", "-Z", "lvs", timeout=30, check=True)
    owner.run("systemctl", "stop", "rgmanager", timeout=60, check=True)
    assert owner.pids_of("lvsd")
    # This unit stands for a disk: systemd stops it after all that comes after local-fs.target.
    owner.run("systemd-run", "--unit=disk", "-p", "DefaultDependencies=no", "-p", "Conflicts=shutdown.target", "-p",
              "Before=local-fs.target shutdown.target", "-p", "RemainAfterExit=yes", "-p",
              "ExecStop=/bin/sh -c 'pidof lvsd >/etc/cluster/survivors; true'", "true", check=True)
    owner.run("systemctl", "--no-block", "reboot", check=True)
    wait_for(lambda: owner.boots() > boots, "the reboot", timeout=120)
    cluster.wait_members()
    assert owner.run("cat", "/etc/cluster/survivors", check=True).out == ""
    standby.run("clusvcadm", "-U", "lvs", timeout=30, check=True)


def test_a_reboot_stops_the_daemons_before_the_units_that_they_need(cluster):
    """Each stand-in records whether its user still runs when it is stopped."""
    owner, _ = owner_and_standby(cluster)
    users = {"docker": "rgmanager", "of-the-site": "rgmanager", "open-iscsi": "fenced"}
    for unit, user in users.items():
        owner.run("tee", "/run/systemd/system/%s.service" % unit, check=True, text=(
            "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStop=/bin/sh -c "
            "'pidof -q %s && echo early >/etc/cluster/%%N || echo late >/etc/cluster/%%N'\n" % user))
    lab_systemd.drop_in(owner, "resource-agents-deps.target", "site", "[Unit]\nAfter=of-the-site.service\n")
    owner.run("systemctl", "daemon-reload", timeout=30, check=True)
    owner.run("systemctl", "start", *users, timeout=30, check=True)
    boots = owner.boots()
    owner.run("systemctl", "--no-block", "reboot", check=True)
    wait_for(lambda: owner.boots() > boots, "the reboot", timeout=120)
    cluster.wait_members()
    assert {unit: owner.read("/etc/cluster/" + unit) for unit in users} == dict.fromkeys(users, "late\n")


@pytest.mark.parametrize("verb", ["reboot", "poweroff"])
def test_an_orderly_end_moves_the_router_and_fences_nobody(cluster, verb):
    owner, standby = owner_and_standby(cluster)
    begun, boots = time.time(), owner.boots()
    owner.run("systemctl", "--no-block", verb, check=True)
    cluster.wait_service(owner=standby.name, node=standby)
    wait_for(lambda: owner.boots() > boots if verb == "reboot" else not owner.bmc_says_on(), "the " + verb, timeout=60)
    cluster.watch.first_good_after(time.time())
    assert not owner.bmc.offs(begun) and not standby.bmc.offs(begun)


@pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
def test_a_reboot_ends_a_start_that_waits(cluster):
    node = cluster.lab.nodes[0]
    cluster.recover()
    for each in cluster.lab.nodes:
        each.run("systemctl", "stop", "hawser.target", timeout=120, check=True)
    lab_systemd.drop_in(node, "fenced.service", "wait",
                        "[Service]\nExecStartPre=/bin/sleep infinity\nKillSignal=SIGTERM\n")
    node.run("systemctl", "daemon-reload", timeout=30, check=True)
    node.run("systemctl", "--no-block", "start", "hawser.target", check=True)
    wait_for(lambda: node.pids_of("cmand"), "cman to start")
    boots = node.boots()
    node.run("systemctl", "--no-block", "reboot", check=True)
    wait_for(lambda: node.boots() > boots, "the reboot", timeout=60)
