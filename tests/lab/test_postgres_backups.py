# SPDX-License-Identifier: GPL-2.0-or-later
"""A replicated PostgreSQL with a WAL archive, backups and a logical slot. The tests take rgmanager's part."""
import os
import shutil
import tempfile

import pytest
from hawserlab import Lab, lab_postgres, wait_for
from hawserlab.lab_agents import sh
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_postgres import BIN, CONFIG, DATA, SLOW, VERSION
from test_postgres_replica import RELEASE, Copy

pytestmark = RELEASE
# The prefix of a later PostgreSQL for the major upgrade. Without it, pg_upgrade goes to the same version.
NEXT = os.environ.get("HAWSER_NEXT_POSTGRES", os.path.dirname(BIN))
BACKREST = "pgbackrest --stanza=main"


def as_postgres(copy, script):
    return copy.node.run("runuser", "-u", "postgres", "--", "sh", "-ec", "cd /tmp; " + script,
                         timeout=2 * SLOW, check=True).out.strip()


@pytest.fixture(name="repository", scope="module")
def a_folder_for_both_nodes():
    with tempfile.TemporaryDirectory() as folder:
        shutil.chown(folder, "postgres")
        yield folder


@pytest.fixture(name="copies", scope="module")
def two_nodes_with_a_backup(repository):
    with Lab(2, stage=STAGE, show=[repository]) as lab:
        for node in lab.nodes:
            node.write("/etc/rc.local", "")
        lab.boot()
        lab_postgres.install(lab.nodes)
        copies = [Copy(node) for node in lab.nodes]
        for copy in copies:
            copy.node.run("sh", "-c", "cat >/etc/pgbackrest.conf; chmod 644 /etc/pgbackrest.conf", check=True,
                          text=f"[global]\nrepo1-path={repository}\ncompress-type=lz4\nstart-fast=y\nrepo1-bundle=y\n"
                               f"log-level-file=off\n[main]\npg1-path={DATA}\n")
            copy.node.run("tee", "-a", CONFIG, check=True, text=f"""
                wal_level = logical
                archive_mode = on
                archive_command = 'test ! -e /run/away && {BACKREST} archive-push %p'
                restore_command = 'sleep 0.4; {BACKREST} archive-get %f "%p"'
                hawser.clone_command = '{BACKREST} --pg1-path=%p --type=none restore'\n""")
            copy.do("start")
        copies[0].do("promote")
        as_postgres(copies[0], f"{BACKREST} stanza-create; {BACKREST} backup")
        copies[1].follow(copies[0])
        yield copies


@pytest.fixture(name="pair")
def primary_and_standby(copies):
    return sorted(copies, key=lambda copy: copy.sql("SELECT pg_is_in_recovery()"))


def finish_segment(primary, row):
    primary.write(row)
    name = primary.sql("SELECT pg_walfile_name(pg_switch_wal())")
    primary.write(-row)
    return name


def await_archived(repository, segment):
    wait_for(lambda: any(name.startswith(segment + "-") for _, _, names in os.walk(repository) for name in names),
             segment + " in the archive", SLOW, 0.5)


def test_the_first_copy_comes_from_the_backup(copies):
    log = sh(copies[1].node, "cat /run/hawser-resources/*/job.log")
    assert "restored by hawser.clone_command" in log and "copied from" not in log


def test_a_recovery_crosses_a_switchover_and_a_lost_primary(repository, pair):
    first, second = pair
    sh(first.node, "touch /run/away")
    segment = finish_segment(first, 1)
    first.warns("the archiver fails")
    first.hand_over(second)
    first.warns("archive_command fails")
    sh(first.node, "rm /run/away")
    await_archived(repository, segment)
    sh(second.node, "touch /run/away")
    segment = finish_segment(second, 2)
    second.node.kill("postgres")
    first.do("promote")
    await_archived(repository, segment)
    await_archived(repository, finish_segment(first, 3))
    as_postgres(first, f"""{BACKREST} --pg1-path=/tmp/test restore; cd test
        echo port=5433 >postgresql.conf; echo local all all peer >pg_hba.conf; {BIN}/pg_ctl -t 200 -D . -l log start""")
    restored = Copy(first.node, port=5433)
    wait_for(lambda: restored.sql("SELECT pg_is_in_recovery()") == "f", "the recovery", SLOW, 1)
    assert {"1", "2", "3"} <= set(restored.rows())
    as_postgres(first, f"{BIN}/pg_ctl -D test -m immediate stop; rm -r test")
    second.crash()
    second.follow(first)
    wait_for(lambda: not any("archiv" in copy.do("position") for copy in pair), "empty spools", SLOW, 1)


def test_a_standby_fetches_what_the_primary_has_removed(repository, pair):
    primary, standby = pair
    folder = standby.folder()
    standby.do("stop")
    primary.do("sync")
    primary.set("max_slot_wal_keep_size", "0")
    primary.set("wal_keep_size", "0")
    for row in 4, 5:
        await_archived(repository, finish_segment(primary, row))
        primary.sql("CHECKPOINT")
    assert primary.sql("SELECT wal_status FROM pg_replication_slots") == "lost"
    primary.set("max_slot_wal_keep_size", "1GB")
    standby.do("start")
    standby.follow(primary)
    assert "5" in standby.rows() and standby.folder() == folder


def test_a_major_upgrade_and_then_a_switchover_with_a_logical_slot(pair):
    pair[0].write(6)
    version = int(sh(pair[0].node, NEXT + "/bin/postgres -V").split()[2].split(".")[0])
    data = "/var/lib/postgresql/next"
    for copy in pair:
        copy.do("demote")
        copy.do("start")
        copy.do("stop")
        if str(version) != VERSION:
            sh(copy.node, f"""mkdir /run/upper /run/work; d=/usr/lib/postgresql
                mount -t overlay -o lowerdir=$d,upperdir=/run/upper,workdir=/run/work next $d
                ln -sfn {NEXT} $d/{version}""")
        locale = sh(copy.node, f"pg_conftool -s {CONFIG} show lc_time")
        as_postgres(copy, f"{NEXT}/bin/initdb -N --locale={locale} -A peer --auth-host=reject {data}")
        copy.node.run("tee", "-a", data + "/postgresql.conf", check=True,
                      text="wal_level = logical\nunix_socket_directories = '/run/postgresql'\n")
    old, new = (Copy(copy.node, data + "/postgresql.conf") for copy in pair)
    control = "pg_ctlcluster " + lab_postgres.CLUSTER.replace("/", " ")
    sh(old.node, f"rm {DATA}/standby.signal; {control} start; {control} stop")
    as_postgres(old, f"{NEXT}/bin/pg_upgrade -N -b {BIN} -d {os.path.dirname(CONFIG)} -D {data}")
    for copy, words in (old, ["primary", new.name]), (new, ["standby", old.name]):
        copy.node.run("hawser-postgres", "--pgdata", data, *words, text="secret\n", timeout=SLOW, check=True)
        copy.do("start")
    old.do("promote")
    new.follow(old)
    assert "6" in new.rows()
    old.sql("SELECT pg_create_logical_replication_slot('plain', 'test_decoding')")
    new.warns("would lose the logical slot plain", primary=old.name)
    if version >= 17:
        assert_slot_survives(old, new)
        assert_slot_survives(new, old)


def assert_slot_survives(old, new):
    changes = "SELECT data FROM pg_logical_slot_get_changes('kept', NULL, NULL)"

    def is_copied():
        old.sql("SELECT pg_log_standby_snapshot()")
        old.write(0)
        old.sql(changes)
        return new.sql("SELECT 1 FROM pg_replication_slots WHERE synced AND NOT temporary")
    old.sql("SELECT pg_create_logical_replication_slot('kept', 'test_decoding', failover => true) "
            "WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE failover)")
    wait_for(is_copied, "the slot on the standby", SLOW, 2)
    old.write(777)
    old.hand_over(new)
    assert ":777" in new.sql(changes)
