# SPDX-License-Identifier: GPL-2.0-or-later
"""A PostgreSQL pair gets a new release of Hawser, or a new version of PostgreSQL, while a client writes."""
import os
import signal
import time

import pytest
from hawserlab import lab_cluster, lab_postgres, lab_release, wait_for
from hawserlab.lab_agents import sh
from hawserlab.lab_backrest import as_postgres
from hawserlab.lab_conf import CLUSTER_CONF, VIP, raise_version
from hawserlab.lab_postgres import BIN, CLUSTER, CONFIG, DATA, NEXT, SLOW, query

pytestmark = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")


def test_each_node_hands_over_and_returns_with_the_new_release():
    old, new = lab_release.stage_of(lab_release.RELEASES[-1]), os.path.realpath(lab_cluster.STAGE)
    cluster = lab_postgres.make(token=5000, stage=lab_release.INSTALLED, show=[old, new])
    with cluster.lab as lab:
        for node in lab.nodes:
            lab_release.install(node, old)
        lab_postgres.start(cluster, released=True)
        with lab_postgres.Writer(lab) as writer:
            for node in lab.nodes:
                node.kill("rgmanager", signal.SIGTERM)
                wait_for(lambda: not node.pids_of("rgmanager"), "rgmanager to end", SLOW, 0.5)
                sh(node, "fence_tool leave -w 30; cman_tool leave -w -t 30")
                node.power_off()
                writer.first_after(time.time())
                lab_release.install(node, new)
                lab.boot(node)
                primary = lab_postgres.wait_redundant(cluster)
                assert primary is not node and writer.verify(primary)
                assert not sh(node, "grep primary_conninfo %s/postgresql.auto.conf || :" % DATA)


def upgrade_as_the_guide_says(one, other):
    version, = {lab_postgres.add_next_version(node) for node in (one, other)}
    folder = f"/etc/postgresql/{version}/next"
    for node in one, other:
        sh(node, f"""pg_createcluster -o wal_level=logical {version} next -- --no-sync
            pg_conftool {version} next set port 5432; cp {os.path.dirname(CONFIG)}/pg_hba.conf {folder}""")
    sh(one, "clusvcadm -d db && clusvcadm -d replica:db -m n1 && clusvcadm -d replica:db -m n2")
    control = "pg_ctlcluster " + CLUSTER.replace("/", " ")
    sh(one, f"rm {DATA}/standby.signal && {control} start && {control} stop")
    as_postgres(one, f"{NEXT}/bin/pg_upgrade -N -b {BIN} -B {NEXT}/bin -d {os.path.dirname(CONFIG)} -D {folder}")
    for node, words in (one, ["primary", other.name]), (other, ["standby", one.name]):
        node.run("hawser-postgres", "--cluster", version + "/next", *words, text="secret\n", timeout=SLOW, check=True)
    one.write("/run/new.conf", raise_version(one.read(CLUSTER_CONF)).replace(CONFIG, folder + "/postgresql.conf"))
    sh(one, "ccs_tool update /run/new.conf && clusvcadm -e replica:db -m n1 && clusvcadm -e replica:db -m n2")
    sh(one, "clusvcadm -e db -m n1 --accept-loss")
    return version


def assert_a_subscriber_misses_nothing(cluster, writer, version):
    def await_slot_on(node):
        def is_copied():
            query(lab_postgres.wait_redundant(cluster), "SELECT pg_log_standby_snapshot()")
            return query(node, "SELECT 1 FROM pg_replication_slots WHERE synced AND NOT temporary")
        wait_for(is_copied, cluster.report, SLOW, 2)

    one, other = cluster.lab.nodes
    query(one, "ALTER ROLE app REPLICATION; CREATE PUBLICATION rows FOR TABLE written")
    sh(one, f"pg_createcluster -p 5433 --start -o wal_receiver_timeout=5s {version} reports -- --no-sync")
    query(one, "CREATE TABLE written (id bigint)", 5433)
    query(one, f"CREATE SUBSCRIPTION rows CONNECTION 'host={VIP} port=5432 user=app dbname=postgres connect_timeout=3' "
               "PUBLICATION rows WITH (failover)", 5433)
    await_slot_on(other)
    sh(one, "clusvcadm -r db")
    await_slot_on(one)
    writer.first_after(other.crash())
    rows = {str(ack.row) for ack in writer.acks()}
    wait_for(lambda: rows <= set(query(one, "TABLE written", 5433).split()), "all rows at the subscriber", SLOW, 1)
    assert query(one, "SELECT count(*) - count(DISTINCT id) FROM written", 5433) == "0"


def test_the_guides_major_upgrade_and_then_a_subscriber():
    cluster = lab_postgres.make(token=3000)
    with cluster.lab as lab:
        lab_postgres.start(cluster)
        with lab_postgres.Writer(lab, pace_s=0.1) as writer:
            writer.first_after(time.time())
            version = upgrade_as_the_guide_says(*lab.nodes)
            writer.first_after(time.time())
            writer.verify(lab_postgres.wait_redundant(cluster))
            if int(version) >= 17:
                assert_a_subscriber_misses_nothing(cluster, writer, version)
