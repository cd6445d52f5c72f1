# SPDX-License-Identifier: GPL-2.0-or-later
"""The agent "postgres" keeps the protocol of doc/replication.md. The tests take rgmanager's part."""
import contextlib
import os

import pytest
from hawserlab import Lab, lab_postgres, wait_for
from hawserlab.lab_agents import NOT_RUNNING, Resource, sh
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_postgres import BIN, CLUSTER, CONFIG, DATA, SLOW, query

RELEASE = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")


class Copy:
    def __init__(self, node, config=CONFIG, port=5432):
        self.node, self.name, self.port = node, node.name, port
        self.agent = Resource(node, "postgres", "main", dict(
            config_file=config, RGMANAGER_replication="sync", RGMANAGER_node=node.name, RGMANAGER_nodes="n1 n2"))

    def do(self, action, code=0, says="", **more):
        return self.agent.do(action, code, says, **{"OCF_RESKEY_RGMANAGER_" + key: more[key] for key in more})

    def sql(self, statement):
        return query(self.node, statement, self.port)

    def write(self, row):
        self.sql("INSERT INTO written VALUES (%d)" % row)

    def rows(self):
        return self.sql("SELECT id FROM written ORDER BY id").split()

    def kept(self):
        return sh(self.node, "ls -d %s.kept-* 2>/dev/null || :" % DATA).split()

    def folder(self):
        return os.stat(self.node.path(DATA)).st_ino

    def follow(self, primary):
        def streams():
            self.do("follow", primary=primary.name)
            checked = self.node.run(*self.agent.argv("status"), timeout=SLOW)
            assert not checked.code or "the primary has raised" in checked.err
            return "standby: " + self.name in primary.do("position")
        wait_for(streams, lambda: sh(self.node, "tail /var/log/postgresql/postgres-* /run/hawser-resources/*/job.log"),
                 timeout=SLOW, every=1)
        wait_for(lambda: self.node.run(*self.agent.argv("position")).out[6:7].isdigit(), "a whole copy", every=0.3)
        primary.do("sync", standbys=self.name)

    def crash(self):
        self.node.crash()
        wait_for(lambda: not self.node.is_up(), "the node to go down")
        self.node.boot()
        self.do("start")

    @contextlib.contextmanager
    def paused(self):
        self.node.pause()
        try:
            yield
        finally:
            self.node.resume()

    def set(self, name, value):
        sh(self.node, "pg_conftool %s set %s %s" % (CONFIG, name, value))
        self.sql("SELECT pg_reload_conf()")

    def assert_commit_waits(self):
        self.node.run("setsid", "-f", *lab_postgres.psql("INSERT INTO written VALUES (0)"))
        wait_for(lambda: self.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query ~ '^INSERT'"),
                 "a commit that waits", every=0.2)


@pytest.fixture(name="copies", scope="module")
def two_prepared_nodes():
    with Lab(2, stage=STAGE) as lab:
        for node in lab.nodes:
            node.write("/etc/rc.local", "")
        lab.boot()
        lab_postgres.install(lab.nodes)
        copies = [Copy(node) for node in lab.nodes]
        copies[0].do("start")
        copies[0].do("promote")
        yield copies


@pytest.fixture(name="pair")
def primary_and_standby(copies):
    primary, standby = sorted(copies, key=lambda copy: "role:" not in copy.node.run(*copy.agent.argv("position")).out)
    standby.do("start")
    standby.follow(primary)
    primary.sql("DELETE FROM written")
    for copy in copies:
        sh(copy.node, "rm -rf %s.kept-*" % DATA)
    return primary, standby


def test_a_switchover_needs_no_repair(pair):
    old, new = pair
    old.write(1)
    for _ in range(2):
        old.do("demote")
        new.do("promote", standbys=old.name)
    new.assert_commit_waits()
    old.follow(new)
    new.do("status", role="primary")
    old.do("status", NOT_RUNNING, role="primary")
    assert new.rows() == ["0", "1"] and not old.kept()
    assert [copy.sql("SELECT count(*) FROM pg_replication_slots") for copy in pair] == ["0", "1"]
    assert "warning" not in new.do("position")


def test_a_standby_that_commits_do_not_wait_for_is_not_listed(pair):
    primary, standby = pair
    assert "standby:" in primary.do("position", standbys=standby.name)
    primary.sql("ALTER SYSTEM RESET ALL")
    primary.sql("SELECT pg_reload_conf()")
    wait_for(lambda: "standby:" not in primary.do("position", standbys=standby.name), "the standby to go", 10, 0.3)
    primary.assert_commit_waits()
    primary.do("position", 1, "was cleared by hand")
    primary.do("sync")
    primary.write(1)


@RELEASE
def test_the_target_of_an_earlier_restore_does_not_end_the_replay(pair):
    old, new = pair
    new.sql("ALTER SYSTEM SET recovery_target_time = '2020-01-01'")
    new.do("stop")
    new.do("start")
    new.follow(old)
    old.write(1)
    old.do("stop")
    new.do("promote")
    assert new.rows() == ["1"]


@RELEASE
def test_a_diverged_primary_is_rewound_and_its_data_is_kept(pair):
    old, new = pair
    folder = old.folder()
    new.do("stop")
    old.do("sync")
    old.write(1)
    old.crash()
    new.do("start")
    new.do("promote")
    new.write(2)
    assert old.sql("SELECT pg_is_in_recovery()") == "t" and "standby:" not in new.do("position")
    old.follow(new)
    assert old.rows() == ["2"] and old.folder() == folder
    kept, = old.kept()
    assert 'id = "1"' in sh(old.node, "rm %s/standby.signal; echo TABLE written | runuser -u postgres -- %s/postgres "
                            "--single -c config_file=%s -c data_directory=%s postgres" % (kept, BIN, CONFIG, kept))


@RELEASE
def test_a_standby_that_does_not_stream_is_not_in_sync(pair):
    primary, standby = pair
    primary.do("sync")
    with standby.paused():
        primary.do("sync", 1, "did not confirm", standbys=standby.name)
        assert "standby:" not in primary.do("position")


@RELEASE
def test_strict_blocks_commits_without_a_standby_and_async_goes_on(pair):
    primary, standby = pair
    standby.do("stop")
    primary.do("sync", replication="strict")
    primary.assert_commit_waits()
    primary.do("sync", replication="async")
    primary.write(1)


@RELEASE
def test_async_commits_wait_at_max_lag_and_sync_ends_that_allowance(pair):
    primary, standby = pair
    settings = dict(replication="async", max_lag=3000000, standbys=standby.name)
    two_megabytes = "SELECT pg_logical_emit_message(true, '', repeat('x', 2000000))"
    primary.do("sync", **settings)
    assert "standby:" in primary.do("position", **settings)
    with standby.paused():
        primary.sql(two_megabytes)
        primary.sql("SET synchronous_commit = local; " + two_megabytes)
        primary.assert_commit_waits()
    primary.write(1)
    primary.do("sync", standbys=standby.name)
    with standby.paused():
        primary.assert_commit_waits()


@RELEASE
def test_an_async_switchover_loses_nothing(pair):
    old, new = pair
    old.do("sync", replication="async", max_lag=3000000, standbys=new.name)
    old.write(1)
    old.do("demote")
    new.do("promote", replication="async", max_lag=3000000, standbys=old.name)
    old.do("follow", primary=new.name)
    new.write(2)
    assert new.rows() == ["1", "2"] and not old.kept()


@RELEASE
@pytest.mark.parametrize("restore", ["mv $d $d.kept-0; cp -r $d.kept-0 $d", "cp -a $d $d.kept-0; cp -aT $d.kept-0 $d"],
                         ids=["as new files", "in place"])
def test_a_restore_is_reported_until_the_copy_follows(pair, restore):
    def is_restored():
        standby.do("start")
        return "restored: yes" in wait_for(lambda: standby.node.run(*standby.agent.argv("position")).out, "a position")

    primary, standby = pair
    standby.do("stop")
    assert not is_restored()
    standby.do("stop")
    sh(standby.node, "cd /; d=%s runuser -u postgres -- sh -ec '%s'" % (DATA, restore))
    assert is_restored()
    standby.follow(primary)
    assert not is_restored()


@RELEASE
def test_a_foreign_copy_is_left_alone_and_an_empty_one_is_not_promoted(pair):
    primary, standby = pair
    standby.do("stop")
    sh(standby.node, "rm -r %s; cd /; runuser -u postgres -- %s/initdb -N %s" % (DATA, BIN, DATA))
    standby.do("start")
    standby.do("follow", 1, "another database", primary=primary.name)
    standby.do("stop")
    lab_postgres.prepare(standby.node, "standby")
    standby.do("start")
    assert standby.do("position") == "copy: empty\n" and len(standby.kept()) == 1
    standby.do("promote", 1, "no complete database", accept_loss=1)


@RELEASE
def test_a_slot_is_bounded_and_its_standby_returns(pair):
    primary, standby = pair
    standby.do("stop")
    primary.do("sync")
    for size, rounds in ("0", 3), ("1GB", 0):
        primary.set("max_slot_wal_keep_size", size)
        primary.set("wal_keep_size", size)
        for row in range(rounds):
            primary.write(row)
            primary.sql("SELECT pg_switch_wal(); CHECKPOINT")
    assert primary.sql("SELECT wal_status FROM pg_replication_slots") == "lost"
    standby.do("start")
    standby.follow(primary)
    assert standby.rows() == ["0", "1", "2"] and len(standby.kept()) == 1


@RELEASE
def test_two_timelines_with_one_number_are_told_apart(pair):
    first, second = pair
    first.do("demote")
    second.do("stop")
    for row, copy in enumerate(pair):
        first.do("stop")
        copy.do("start")
        copy.do("promote")
        copy.write(row)
    second.sql("SELECT pg_logical_emit_message(true, '', repeat('x', 500000))")
    first.do("start")
    first.follow(second)
    assert first.rows() == ["1"] and first.kept()


@RELEASE
@pytest.mark.parametrize("limit", ["150", "50"])
def test_max_connections_changes_on_the_primary_alone(pair, limit):
    old, new = pair
    old.set("max_connections", limit)
    old.do("demote")
    old.do("promote")
    assert old.sql("SHOW max_connections") == limit
    new.follow(old)
    old.write(1)
    old.do("stop")
    new.do("promote")
    assert new.rows() == ["1"]


@RELEASE
def test_a_standby_that_has_paused_for_a_limit_fails_its_check(pair):
    primary, standby = pair
    primary.set("max_wal_senders", "20")
    primary.do("demote")
    primary.do("promote")
    primary.write(1)
    restarts = []

    def has_replayed():
        if "the primary has raised" in standby.node.run(*standby.agent.argv("status"), timeout=SLOW).err:
            restarts.append([standby.do("stop"), standby.do("start")])
            standby.follow(primary)
        return restarts and standby.sql("SHOW max_wal_senders") == "20" and standby.rows() == ["1"]
    wait_for(has_replayed, "the standby to go on", SLOW, 1)
    for copy in pair:
        copy.set("max_wal_senders", "20")
        copy.set("max_connections", "150")


@RELEASE
def test_the_defaults_of_sessions_do_not_hinder_the_agent(pair):
    old, new = pair
    old.sql("ALTER ROLE postgres SET default_transaction_isolation = serializable")
    old.do("demote")
    new.do("promote")
    new.sql("ALTER ROLE postgres RESET ALL")


@RELEASE
def test_a_hanging_archiver_does_not_hold_up_a_switchover(pair):
    old, new = pair
    old.set("archive_mode", "on")
    old.set("archive_command", "'sleep 1000'")
    old.do("demote")
    old.do("promote")
    new.follow(old)
    old.set("archive_mode", "off")
    old.write(1)
    done = old.node.run(*old.agent.argv("demote"), timeout=SLOW, check=True)
    assert "by force" not in done.err
    new.do("promote")
    old.follow(new)
    assert new.rows() == ["1"] and not old.kept()


@RELEASE
def test_unlogged_tables_are_given_up_only_on_request(pair):
    primary, standby = pair
    primary.sql("CREATE UNLOGGED TABLE cache AS SELECT 1")
    primary.do("stop")
    argv = ["hawser-postgres", "--cluster", CLUSTER, "primary", standby.name]
    sh(primary.node, "sed -i /^synchronous_standby_names/d %s/postgresql.auto.conf" % DATA)
    refused, accepted = (primary.node.run(*argv, *more, text=lab_postgres.PASSWORD + "\n", timeout=SLOW)
                         for more in ([], ["--empty-unlogged"]))
    primary.do("start")
    primary.do("promote")
    assert (refused.code, accepted.code) == (1, 0) and "public.cache" in refused.err


@RELEASE
def test_an_unsafe_setting_and_a_wrong_password_are_named(pair):
    primary, standby = pair
    primary.set("synchronous_commit", "local")
    assert "warning: synchronous_commit is local (%s:" % CONFIG in primary.do("position")
    assert "standby:" not in primary.do("position")
    primary.set("synchronous_commit", "on")
    primary.sql("ALTER ROLE app SET synchronous_commit = off")
    assert "warning: a role" in primary.do("position")
    primary.sql("ALTER ROLE app RESET ALL")
    standby.node.run("hawser-postgres", "--cluster", CLUSTER, "standby", primary.name, text="wrong\n", check=True)
    standby.crash()
    standby.do("follow", 1, "password authentication failed", primary=primary.name)
    lab_postgres.prepare(standby.node, "standby")
    standby.follow(primary)
    assert not standby.kept()


@RELEASE
def test_a_receiver_that_waits_at_the_end_of_a_timeline_is_ended(pair):
    old, new = pair
    conninfo = new.sql("SHOW primary_conninfo").replace("host=" + old.name, "host=" + new.name)
    new.do("promote")
    old.do("sync")
    new.sql("INSERT INTO written SELECT generate_series(1, 100)")
    old.do("stop")
    old.do("start")
    old.sql("ALTER SYSTEM SET primary_conninfo = '%s'" % conninfo)
    old.sql("SELECT pg_reload_conf()")
    wait_for(lambda: "forked off" in sh(old.node, "tail -n 5 /var/log/postgresql/postgres-*"), "its end", every=0.3)
    old.follow(new)
    assert len(old.rows()) == 100


def test_a_pair_works_without_postgresql_common():
    """The layout of PostgreSQL's own RPM packages, and the commands of hawser-postgres(8)."""
    with open(STAGE + "/share/man/man8/hawser-postgres.8", encoding="utf-8") as page:
        example = page.read().split("-offset indent\n")[1].split(".Ed")[0].replace("\\(aq", "'")
    version = lab_postgres.VERSION
    config = "/etc/postgresql/%s/main/postgresql.conf" % version
    with Lab(2, stage=STAGE) as lab:
        for node in lab.nodes:
            node.write("/etc/rc.local", "")
        lab.boot()
        old, new = (Copy(node, config, 5433) for node in lab.nodes)
        for copy, words in ((old, ["primary", "n2"]), (new, ["standby", "n1"])):
            sh(copy.node, f"""set -e; cd /
                mkdir /run/upper /run/work
                mount -t overlay -o lowerdir=/usr,upperdir=/run/upper,workdir=/run/work usr /usr
                mount -t tmpfs etc /etc/postgresql
                mkdir /usr/pgsql-{version}; cp -a {BIN} /usr/pgsql-{version}; ln -s {BIN}/../lib /usr/pgsql-{version}
                rm /usr/bin/pg_* /usr/bin/psql {BIN}/postgres {BIN}/pg_*
                install -d -o postgres /var/lib/pgsql /run/postgresql
                setpriv --reuid=postgres /usr/pgsql-{version}/bin/initdb --no-sync /var/lib/pgsql/data""")
            assert "hawser-postgres(8)" in copy.node.run("hawser-postgres", *words, text="secret\n").err
            sh(copy.node, example + "printf '%s\\n' port=5433 logging_collector=on >>" + config)
            copy.node.run("hawser-postgres", *words, text="secret\n", timeout=SLOW, check=True)
            copy.do("start")
        old.do("promote")
        new.follow(old)
        old.sql(lab_postgres.SCHEMA)
        old.write(1)
        old.do("demote")
        new.do("promote", standbys=old.name)
        old.follow(new)
        assert new.rows() == ["1"]
        old.do("stop")
        sh(old.node, "echo typo >>%s/pg_hba.conf" % os.path.dirname(config))
        old.do("start", 1, 'see its log in the directory "log"')
