# SPDX-License-Identifier: GPL-2.0-or-later
"""A PostgreSQL pair under rgmanager, with a client that writes throughout. After each test, redundancy must return and
the primary must have each acknowledged row."""
import contextlib
import os
import re
import signal
import time

import pytest
from hawserlab import lab_console, lab_postgres, wait_for
from hawserlab.lab_agents import IPS, sh
from hawserlab.lab_conf import CLUSTER_CONF, raise_version
from hawserlab.lab_console_client import Client
from hawserlab.lab_postgres import DATA, SERVICE, SLOW, query

RELEASE = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")
READER = '<service name="read" standby_of="db"><ip address="%s/24" sleeptime="0"/></service>' % IPS["a"]


@pytest.fixture(name="cluster", scope="module")
def a_pair():
    cluster = lab_postgres.make(token=3000)
    with cluster.lab:
        lab_postgres.start(cluster, more=READER)
        yield cluster


@pytest.fixture(name="writer")
def a_writing_client(cluster):
    with lab_postgres.Writer(cluster.lab) as writer:
        writer.first_after(time.time())
        yield writer
        cluster.wait_members(timeout=SLOW)
        primary = lab_postgres.wait_redundant(cluster)
        writer.first_after(time.time())
        writer.verify(primary)


@pytest.fixture(name="pair")
def primary_and_standby(cluster, writer):
    primary = lab_postgres.wait_redundant(cluster)
    return sorted(cluster.lab.nodes, key=lambda node: node is not primary)


def cut_replication(standby):
    """Until the standby's next boot."""
    sh(standby, "nft 'table inet cut { chain in { type filter hook input priority 0; tcp sport 5432 drop; }; }'")


def power_cycle(cluster, meanwhile=lambda: None):
    for node in cluster.lab.nodes:
        node.pause()
    for node in cluster.lab.nodes:
        node.crash()
    wait_for(lambda: not any(node.is_up() for node in cluster.lab.nodes), "the nodes to go down")
    meanwhile()
    cluster.start(SLOW)


@RELEASE
def test_the_metrics_show_role_and_lag(pair):
    primary, standby = pair
    line = '\nhawser_replica_%s{service="service:db",node="%s"} %s'
    wanted = [line % ("primary", primary.name, 1), line % ("primary", standby.name, 0),
              line % ("in_sync", standby.name, 1), line % ("lag_bytes", standby.name, "")]
    with contextlib.closing(lab_console.start(primary)) as console:
        def missing():
            text = Client(console.port).metrics(primary.read("/var/lib/hawser/metrics.token"))
            return [series for series in wanted if series not in text]
        wait_for(lambda: not missing(), lambda: "the series %s" % missing(), timeout=SLOW, every=0.5)


def test_a_switchover_swaps_both_addresses(cluster, pair):
    old, new = pair
    cluster.wait_service("service:read", owner=new.name)
    sh(old, "clusvcadm -r db -m " + new.name)
    assert lab_postgres.copies(cluster)[old.name]["in_sync"]
    cluster.wait_service("service:read", owner=old.name)
    assert sh(new, "psql -h %s -U app postgres -Atc 'SELECT pg_is_in_recovery()'" % IPS["a"]) == "t"


def test_a_crashed_primary_returns_and_does_not_disturb_the_new_one(cluster, writer, pair):
    old, new = pair
    started = query(new, "SELECT pg_postmaster_start_time()")
    writer.first_after(old.crash())
    cluster.wait_members(timeout=SLOW)
    assert lab_postgres.wait_redundant(cluster) is new and query(new, "SELECT pg_postmaster_start_time()") == started


@RELEASE
def test_a_switchover_first_names_all_that_needs_attention(cluster, pair):
    old, new = pair
    reload = "; pg_ctlcluster %s reload" % lab_postgres.CLUSTER.replace("/", " ")
    sh(new, "printf '%s\\n' shared_buffers=20MB deadlock_timeout=2s >>" + lab_postgres.CONFIG + reload)
    wait_for(lambda: "deadlock_timeout" in lab_postgres.copies(cluster)[new.name].get("warning", ""),
             cluster.report, SLOW, 0.5)
    said = old.run("clusvcadm", "-r", "db", timeout=SLOW, check=True).err
    sh(new, "sed -i '/=20MB$/d; /=2s$/d' " + lab_postgres.CONFIG + reload)
    assert "pending for shared_buffers" in said and "deadlock_timeout" in said


@RELEASE
def test_a_rolling_restart_waits_for_the_standby(cluster, writer, pair):
    old, new = pair
    sh(old, "clusvcadm -d replica:db -m " + new.name)
    cut_replication(new)
    sh(old, "clusvcadm -e replica:db -m " + new.name)
    old.kill("rgmanager", signal.SIGTERM)
    wait_for(lambda: "ev=rg.shutdown" in old.log("rgmanager.log"), "the shutdown to wait")
    writer.first_after(time.time())
    sh(new, "nft delete table inet cut")
    cluster.wait_service(SERVICE, owner=new.name, node=new)
    wait_for(lambda: not old.pids_of("rgmanager"), "the end of rgmanager", SLOW)
    sh(old, "rgmanager")


@RELEASE
def test_a_killed_server_is_recovered(writer, pair):
    pair[0].kill("postgres")
    writer.first_after(time.time())


@RELEASE
def test_a_stale_standby_does_not_win_after_a_total_outage(cluster, writer, pair):
    primary, standby = pair
    cut_replication(standby)
    writer.first_after(time.time())
    assert not lab_postgres.copies(cluster)[standby.name]["in_sync"], "a commit went on before the record had changed"
    assert primary.run("clusvcadm", "-r", "db", "-m", standby.name, timeout=SLOW).code
    assert re.search("no other node could take .*db", primary.run("clustat", "--problems").out)
    power_cycle(cluster)
    assert lab_postgres.wait_redundant(cluster) is primary


@RELEASE
@pytest.mark.parametrize("switchover", [True, False])
def test_a_primary_that_loses_its_link_while_it_stops_keeps_its_standby(cluster, pair, switchover):
    """The nested stop outlasts the time in which the primary notices the silent standby. That one has each
    acknowledged row, but a switchover also needs the last record."""
    old, new = pair
    for node in pair:
        node.write("/etc/slow", '#!/bin/sh\n[ "$1" != stop ] || ! rm /run/slow || sleep 12\n', 0o755)
    slow = '<script name="slow" file="/etc/slow"/>'
    old.write("/run/new.conf", raise_version(old.read(CLUSTER_CONF)).replace(slow, "").replace(
        "</postgresql>", slow + "</postgresql>"))
    sh(old, "ccs_tool update /run/new.conf; touch /run/slow")
    cut_replication(new)
    old.run("sh", "-c", "clusvcadm %s db -m %s" % ("-r" if switchover else "-d db; clusvcadm -e", new.name),
            timeout=SLOW)
    sh(new, "nft delete table inet cut")
    assert cluster.owner(SERVICE) is (old if switchover else new)


@RELEASE
def test_a_hung_primary_fails_over(cluster, writer, pair):
    old, new = pair
    sh(old, "p=$(head -n 1 %s/postmaster.pid); kill -STOP $p; kill -STOP $(pgrep -P $p) || :" % DATA)
    writer.first_after(time.time())
    cluster.wait_service(SERVICE, owner=new.name)


@RELEASE
def test_a_primary_that_returns_empty_is_not_the_source(cluster, pair):
    old, new = pair
    power_cycle(cluster, lambda: os.rename(old.path(DATA), old.path(DATA + ".lost")))
    assert lab_postgres.wait_redundant(cluster) is new


@RELEASE
def test_a_split_leaves_one_primary(cluster, writer, pair):
    begin = time.time()
    for node in pair:
        node.set_boot_delay(5)
    cluster.lab.partition(*([node] for node in pair))
    wait_for(lambda: any(node.bmc.offs(begin) for node in pair), "a fencing", SLOW)
    cluster.lab.heal()
    writer.first_after(time.time())


@RELEASE
@pytest.mark.parametrize("all_steps", [False, True])
def test_the_guides_restart_and_restore(cluster, all_steps):
    """Without ALL_STEPS, the administrator forgets the start by hand and hawser-postgres standby."""
    one = lab_postgres.wait_redundant(cluster)
    other, = set(cluster.lab.nodes) - {one}
    sh(other, "clusvcadm -R replica:db -m " + other.name)
    sh(one, "cd /; runuser -u postgres -- %s/pg_basebackup -N -c fast -D %s.backup" % (lab_postgres.BIN, DATA))
    query(one, "INSERT INTO written VALUES (-1)")
    assert "clusvcadm -d replica:db@1" in sh(one, "clusvcadm -d db")
    for node in one, other:
        sh(one, "clusvcadm -d replica:db -m " + node.name)
    sh(one, "rm -r %s; mv %s.backup %s" % (DATA, DATA, DATA))
    if all_steps:
        sh(one, "pg_ctlcluster %s start" % lab_postgres.CLUSTER.replace("/", " "))
    sh(one, "clusvcadm -e replica:db -m " + one.name)
    wait_for(lambda: "restored" in lab_postgres.copies(cluster)[one.name]["why"], cluster.report, SLOW, 0.5)
    sh(one, "clusvcadm -e db -m %s --accept-loss" % one.name)
    if all_steps:
        lab_postgres.prepare(other, "standby")
    sh(one, "clusvcadm -e replica:db -m " + other.name)
    assert lab_postgres.wait_redundant(cluster) is one and not query(other, "SELECT 1 FROM written WHERE id = -1")


@RELEASE
def test_an_operator_ends_the_wait_and_the_lost_rows_are_kept(cluster):
    old = lab_postgres.wait_redundant(cluster)
    new, = set(cluster.lab.nodes) - {old}
    sh(old, "rm -rf %s.kept-*; clusvcadm -d replica:db -m %s" % (DATA, new.name))
    query(old, "INSERT INTO written VALUES (0)")
    old.set_boot_delay(3600)
    old.crash()
    cluster.wait_members([new.name])
    sh(new, "fence_node --force " + old.name)
    cluster.wait_service(SERVICE, "stopped")
    sh(new, "clusvcadm -e replica:db -m " + new.name)
    wait_for(lambda: lab_postgres.copies(cluster)[new.name]["role"] == "standby", cluster.report, SLOW, 0.3)
    why = sh(new, "clusvcadm --why db")
    assert old.name in why and "--accept-loss" in why and not cluster.owner(SERVICE)
    sh(new, "clusvcadm -e db --accept-loss -m " + new.name)
    old.set_boot_delay(0)
    old.power_off()
    old.boot()
    assert lab_postgres.wait_redundant(cluster) is new and sh(old, "ls -d %s.kept-*" % DATA)


@RELEASE
def test_async_gives_up_a_silent_standby_and_takes_it_back(cluster, writer, pair):
    old, new = pair
    old.write("/run/new.conf", raise_version(old.read(CLUSTER_CONF)).replace('"sync"', '"async" max_lag="100000"'))
    sh(old, "ccs_tool update /run/new.conf")
    wait_for(lambda: "max_lag" in query(old, "SHOW synchronous_standby_names"), "async", SLOW, 0.5)
    cut_replication(new)
    query(old, "SELECT pg_logical_emit_message(true, '', repeat('x', 200000))")
    assert not lab_postgres.copies(cluster)[new.name]["in_sync"], "a commit went beyond max_lag"
    sh(new, "nft delete table inet cut")
    lab_postgres.wait_redundant(cluster)
    sh(old, "clusvcadm -r db -m " + new.name)
    writer.first_after(time.time())
