# SPDX-License-Identifier: GPL-2.0-or-later
"""A replicated PostgreSQL with a WAL archive, backups and a logical slot. The tests take rgmanager's part."""
import os

import pytest
from hawserlab import Lab, lab_backrest, lab_postgres, wait_for
from hawserlab.lab_agents import sh
from hawserlab.lab_backrest import BACKREST
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_postgres import BIN, CONFIG, DATA, NEXT, SLOW
from test_postgres_replica import RELEASE, Copy

pytestmark = RELEASE


def as_postgres(copy, script):
    return lab_backrest.as_postgres(copy.node, script)


@pytest.fixture(name="repository", scope="module")
def a_folder_for_both_nodes():
    with lab_backrest.repository() as folder:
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
            lab_backrest.configure(copy.node, repository, "/run/away")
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
    wait_for(lambda: lab_backrest.is_archived(repository, segment), segment + " in the archive", SLOW, 0.5)


def test_the_first_copy_comes_from_the_backup(copies):
    log = sh(copies[1].node, "cat /run/hawser-resources/*/job.log")
    assert "restored by hawser.clone_command" in log and "copied from" not in log


@pytest.fixture(name="archiver", params=["", "archive-async=y", "archive-push-queue-max=1GB"])
def an_option_of_pgbackrest(copies, request):
    for copy in copies:
        sh(copy.node, f"install -d -o postgres /var/spool/pgbackrest; echo {request.param} >>/etc/pgbackrest.conf")
    yield
    for copy in copies:
        sh(copy.node, "sed -i /^archive-/d /etc/pgbackrest.conf")


@pytest.mark.usefixtures("archiver")
def test_a_recovery_crosses_a_switchover_and_a_lost_primary(repository, pair):
    first, second = pair
    sh(first.node, "touch /run/away")
    segment = finish_segment(first, 1)
    first.warns("the archiver fails")
    log = first.do("position").partition("files wait: see ")[2].split()[0]
    assert "archive command failed" in first.node.read(log)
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
    assert {"1", "2", "3"} <= lab_backrest.recovered_rows(first.node, repository)
    second.crash()
    second.follow(first)
    await_empty_spools(pair)


def await_empty_spools(pair):
    wait_for(lambda: not any(os.path.exists(copy.node.path(DATA + ".unarchived")) or "archiv" in copy.do("position")
                             for copy in pair), "empty spools", SLOW, 1)


def history_file(primary, later=0):
    return "%08X.history" % (int(primary.sql("SELECT pg_walfile_name(pg_current_wal_lsn())")[:8], 16) + later)


def test_the_successor_archives_for_a_primary_that_hands_over_and_is_switched_off(repository, pair):
    """That primary has archived nothing, not even its timeline's history. The standby has rebooted meanwhile."""
    first, second = pair
    sh(second.node, "touch /run/away")
    first.hand_over(second)
    files = history_file(second), finish_segment(second, 7)
    second.do("demote")
    second.do("stop")
    first.crash()
    first.do("promote", standbys=second.name)
    try:
        for file in files:
            await_archived(repository, file)
    finally:
        second.crash()
        second.follow(first)
    await_empty_spools(pair)


@pytest.mark.parametrize("event", ["switchover", "clone", "restore"])
def test_the_timeline_of_a_restore_test_leads_no_copy_astray(repository, pair, event):
    """The test server archives its timeline, as it does with pgBackRest's defaults."""
    primary, standby = pair
    await_archived(repository, finish_segment(primary, 8))
    lab_backrest.recovered_rows(primary.node, repository)
    taken = history_file(primary, 1)
    as_postgres(primary, f"{BACKREST} archive-push {lab_backrest.RESTORED}/pg_wal/{taken}")
    await_archived(repository, finish_segment(primary, 9))
    if event != "switchover":
        standby.do("stop")
        lab_postgres.prepare(standby.node, "standby")
        if event == "restore":
            as_postgres(standby, f"{BACKREST} --type=standby restore")
        standby.do("start")
        standby.follow(primary)
    primary.hand_over(standby)
    assert history_file(standby) > taken
    await_archived(repository, finish_segment(standby, 10))
    assert {"9", "10"} <= lab_backrest.recovered_rows(primary.node, repository)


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


def test_the_guides_restore_to_a_time_before_the_last_backup(repository, pair):
    primary, standby = pair
    as_postgres(primary, f"{BACKREST} --type=full backup")
    wanted = os.readlink(repository + "/backup/main/latest")
    primary.sql("SELECT pg_create_restore_point('wanted')")
    primary.write(11)
    as_postgres(primary, f"{BACKREST} --type=full backup")
    for copy in pair:
        copy.do("stop")
    as_postgres(primary,
                f"{BACKREST} --delta --set={wanted} --type=name --target=wanted --target-action=promote restore")
    sh(primary.node, f"sed -i /^synchronous_standby_names/d {DATA}/postgresql.auto.conf")
    sh(primary.node, "pg_ctlcluster %s start" % lab_postgres.CLUSTER.replace("/", " "))
    wait_for(lambda: primary.sql("SELECT pg_is_in_recovery()") == "f", "the recovery", SLOW, 1)
    primary.write(12)
    primary.do("start")
    primary.do("promote", accept_loss=1)
    lab_postgres.prepare(standby.node, "standby")
    kept = standby.kept()
    standby.do("start")
    standby.follow(primary)
    assert {"11", "12"} & set(standby.rows()) == {"12"} and standby.kept() == kept
    assert "take a new backup" in sh(standby.node, "cat /run/hawser-resources/*/job.log")


def test_a_major_upgrade_and_then_a_switchover_with_a_logical_slot(pair):
    pair[0].write(6)
    version, = {int(lab_postgres.add_next_version(copy.node)) for copy in pair}
    data = "/var/lib/postgresql/next"
    for copy in pair:
        copy.do("demote")
        copy.do("start")
        copy.do("stop")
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
