# SPDX-License-Identifier: GPL-2.0-or-later
"""The agent "postgres" keeps the protocol of doc/replication.md. The tests take rgmanager's part."""
import contextlib
import os
import re

import pytest
from hawserlab import Lab, lab_postgres, lab_release, wait_for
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

    def warns(self, text, **more):
        wait_for(lambda: text in self.do("position", **more), lambda: self.do("position", **more), SLOW / 2, 0.5)

    def is_quiet(self):
        wait_for(lambda: "warning" not in self.do("position"), lambda: self.do("position"), SLOW / 2, 0.5)

    def compares(self, primary):
        """What this standby says after a new comparison."""
        sh(self.node, "rm -f /run/hawser-resources/*/compared")
        return self.do("position", primary=primary.name)

    def hand_over(self, new):
        offset = self.do("demote").split()[1]
        new.do("promote", standbys=self.name, required_offset=offset)
        self.follow(new)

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
def test_a_primary_whose_shutdown_never_ends_fails_its_check(pair):
    old, new = pair
    old.node.run("setsid", "-f", *lab_postgres.psql("SELECT pg_sleep(999)"))
    wait_for(lambda: old.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"), "a session", every=0.2)
    sh(old.node, "kill $(head -n 1 %s/postmaster.pid)" % DATA)
    wait_for(lambda: "stopping" in old.node.read(DATA + "/postmaster.pid"), "a smart shutdown")
    try:
        old.do("status", 1, "shutting down", role="primary")
    finally:
        old.hand_over(new)


@RELEASE
def test_a_rule_that_locks_the_agent_out_is_named_and_blocks_no_commit(pair):
    primary, standby = pair
    rules = os.path.dirname(CONFIG) + "/pg_hba.conf"
    reload = "kill -HUP $(head -n 1 %s/postmaster.pid)" % DATA
    sh(primary.node, f"sed -i '1i local all postgres scram-sha-256' {rules}; {reload}")
    standby.do("stop")
    try:
        primary.do("sync", 1)
        sh(standby.node, "timeout 20 psql -h %s -U app postgres -c 'INSERT INTO written VALUES (1)'" % primary.name)
        primary.do("position", 1, "local all postgres peer")
    finally:
        sh(primary.node, f"sed -i 1d {rules}; {reload}")


@RELEASE
def test_a_slot_is_called_unused_only_once_another_node_is_the_primary(pair):
    old, new = pair
    old.sql("SELECT pg_create_physical_replication_slot('barman', true)")
    old.do("demote")
    old.do("start")
    said = old.do("position")
    new.do("promote")
    old.follow(new)
    old.warns("unused slot barman")
    old.sql("SELECT pg_drop_replication_slot('barman')")
    assert "barman" not in said


@RELEASE
@pytest.mark.parametrize("archive", ["none", "expired"])
def test_a_diverged_primary_returns_when_the_wal_since_the_fork_is_gone(pair, archive):
    old, new = pair
    old.sql("CHECKPOINT")
    old.write(2)
    new.do("promote")
    old.do("sync")
    old.write(1)
    if archive == "expired":
        old.set("restore_command", "/bin/false")
    old.crash()
    for size, rounds in ("0", 3), ("1GB", 0):
        new.set("max_slot_wal_keep_size", size)
        new.set("wal_keep_size", size)
        for _ in range(rounds):
            new.write(2)
            new.sql("SELECT pg_switch_wal(); CHECKPOINT")
    old.follow(new)
    sh(old.node, "sed -i /^restore_command/d " + CONFIG)
    assert old.rows() == ["2"] * 4 and (archive == "expired" or len(old.kept()) == 1)


@RELEASE
def test_a_standby_is_rewound_when_the_same_primary_forks_behind_it(pair):
    primary, standby = pair
    primary.sql("CHECKPOINT")
    sh(primary.node, f"cp -a {DATA} {DATA}.snapshot")
    primary.write(1)
    primary.node.kill("postgres")
    primary.do("stop")
    sh(primary.node, f"rm -r {DATA}; mv {DATA}.snapshot {DATA}")
    primary.do("start")
    primary.do("promote")
    primary.write(2)
    standby.follow(primary)
    wait_for(lambda: standby.rows() == ["2"], "the primary's rows", every=0.2)
    assert standby.kept()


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
def test_a_standby_that_has_paused_for_a_limit_follows_anew(pair):
    primary, standby = pair
    primary.set("max_locks_per_transaction", "70")
    primary.do("demote")
    primary.do("promote")
    wait_for(lambda: standby.sql("SELECT pg_is_wal_replay_paused()") == "t", "the pause", SLOW, 0.5)
    standby.sql("ALTER SYSTEM SET primary_conninfo = ''")
    standby.set("max_locks_per_transaction", "70")
    standby.follow(primary)
    assert standby.sql("SHOW max_locks_per_transaction") == "70"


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
    assert "by force" not in done.err and os.path.exists(old.node.path(DATA + "/standby.signal"))
    new.do("promote")
    old.follow(new)
    assert new.rows() == ["1"] and not old.kept()


@RELEASE
def test_unlogged_tables_are_given_up_only_on_request(pair):
    primary, standby = pair
    primary.sql("CREATE UNLOGGED TABLE cache AS SELECT 1")
    primary.do("stop")
    argv = ["hawser-postgres", "--cluster", CLUSTER, "primary", standby.name]
    standby.do("stop")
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


def test_a_typo_is_named_and_blocks_no_commit(pair):
    primary, standby = pair
    primary.set("work_mem", "7MB")
    sh(primary.node, "sed -i s/^work_mem/wrok_mem/ " + CONFIG)
    assert "warning: %s:" % CONFIG in primary.do("position")
    with standby.paused():
        primary.do("sync")
        primary.write(1)
    assert primary.sql("SHOW work_mem") == "7MB" and "wrok_mem" in primary.do("position")
    sh(primary.node, "sed -i /^wrok_mem/d " + CONFIG)
    assert "warning" not in primary.do("position")
    wait_for(lambda: primary.sql("SHOW work_mem") == "4MB", "the corrected file", every=0.2)


@pytest.mark.parametrize("fault, undo", [
    ("CREATE SUBSCRIPTION \"Orders\" CONNECTION '' PUBLICATION o WITH (connect = off, slot_name = o); "
     "UPDATE pg_subscription SET subenabled = true, subslotname = NULL", 'DROP SUBSCRIPTION "Orders"'),
    ("ALTER DATABASE postgres SET synchronous_commit = local", "ALTER DATABASE postgres RESET ALL"),
    ("ALTER ROLE app IN DATABASE postgres SET synchronous_commit = off",
     "ALTER ROLE app IN DATABASE postgres RESET ALL")],
    ids=["subscription", "database", "role"])
def test_commits_that_do_not_wait_are_named_with_a_remedy(pair, fault, undo):
    primary, _ = pair
    primary.sql(fault)
    try:
        said = primary.do("position")
        remedy = re.search(r"a failover can lose .*: run (ALTER .*synchronous_commit( = on\))?)", said)
        assert remedy, said
        primary.sql(remedy[1])
        assert "warning" not in primary.do("position")
    finally:
        primary.sql(undo)


def test_settings_that_the_agent_replaces_or_may_not_read_are_compared(pair):
    primary, standby = pair
    primary.sql("REVOKE pg_read_all_settings FROM hawser_replication")  # as release 1.0 has made the role
    primary.sql("ALTER ROLE postgres SET lock_timeout = '1h'")
    assert "warning" not in primary.do("position") + standby.compares(primary)
    differing = dict(default_transaction_read_only="on", session_preload_libraries="auto_explain",
                     statement_timeout="1h")
    for name, value in differing.items():
        standby.set(name, value)
    wait_for(lambda: ": %s;" % ", ".join(differing) in standby.compares(primary),
             lambda: standby.compares(primary), SLOW / 2)
    primary.hand_over(standby)
    assert "refuses writes, since default_transaction_read_only is on (%s:" % CONFIG in standby.do("position")
    sh(standby.node, "sed -Ei '/^(%s)/d' %s" % ("|".join(differing), CONFIG))
    assert "refuses writes" in standby.do("position")
    standby.sql("SELECT pg_reload_conf()")
    standby.is_quiet()
    standby.sql("ALTER ROLE postgres SET default_transaction_read_only = on")
    assert "warning" not in standby.do("position")
    standby.sql("BEGIN READ WRITE; ALTER ROLE postgres RESET ALL; COMMIT")


@pytest.mark.parametrize("lines, admits", [
    ([], False),
    (["host all all all trust"], False),
    (["host replication,postgres hawser_replication 192.0.2.1/32 trust"], False),
    (["host all all 0.0.0.0/0 reject", "host replication,all all all trust"], False),
    (["hostnossl all all all reject", "host all all ::/0 reject", "host replication,all +staff samenet trust"], True),
    (["host replication all 10.77.0.0/16 trust", "host all all 10.0.0.0 255.0.0.0 trust"], True)])
def test_rules_that_would_refuse_the_other_copy_are_named(pair, lines, admits):
    primary, standby = pair
    rules = os.path.dirname(CONFIG) + "/pg_hba.conf"
    for copy, ask in (primary, lambda: primary.do("position")), (standby, lambda: standby.compares(primary)):
        sound, text = copy.node.read(rules), "\n".join(["local all postgres peer", *lines, ""])
        try:
            copy.node.run("tee", rules, text=text, check=True)
            remedy = re.search('pg_hba.conf would refuse another copy: begin it with "(.*)"', ask())
            assert bool(remedy) != admits
            copy.node.run("tee", rules, text=(remedy[1] + "\n" if remedy else "") + text, check=True)
            assert "warning" not in ask().replace("warning: pg_hba.conf lacks the rule", "")  # of the clients
        finally:
            copy.node.run("tee", rules, text=sound, check=True)


@RELEASE
def test_rights_that_went_with_the_database_postgres_are_named_and_restored(pair):
    primary, standby = pair
    primary.node.run(*lab_postgres.psql("DROP DATABASE postgres WITH (FORCE)"), "-c", "CREATE DATABASE postgres",
                     "-d", "template1", timeout=SLOW, check=True)
    primary.sql("CREATE TABLE written (id bigint); GRANT ALL ON written TO app")
    try:
        assert "run hawser-postgres primary %s here" % standby.name in primary.do("position")
        wait_for(lambda: standby.node.run(*lab_postgres.psql("TABLE written")).code == 0, "the replay", every=0.3)
        standby.warns("cannot be compared: ERROR: permission denied", primary=primary.name)
    finally:
        lab_postgres.prepare(primary.node, "primary")
    assert "warning" not in primary.do("position") + standby.compares(primary)
    primary.hand_over(standby)


def test_neither_a_backup_nor_a_namesake_passes_for_the_standby(pair):
    primary, standby = pair
    assert sh(standby.node, "%s/postgres -C primary_conninfo -D %s" % (BIN, os.path.dirname(CONFIG))) == ""
    sh(primary.node, "cd /; setpriv --reuid=postgres sh -c 'setsid -f %s/pg_receivewal -n --synchronous "
       "-D $(mktemp -d) -d application_name=%s' >/dev/null 2>&1" % (BIN, standby.name.upper()))
    primary.warns("calls itself " + standby.name)
    assert "standby:" not in primary.do("position")
    sh(primary.node, "kill -STOP $(pidof pg_receivewal)")
    primary.set("wal_sender_timeout", "0")
    primary.hand_over(standby)
    primary.set("wal_sender_timeout", "1min")
    primary.node.kill("pg_receivewal")


@RELEASE
def test_a_switchover_needs_the_last_record(pair):
    old, new = pair
    new.do("stop")
    new.do("start")
    new.do("promote", 1, "lacks the last", required_offset=old.do("demote").split()[1])
    old.do("start")
    new.do("follow", 1, "not promoted yet", primary=old.name)
    old.do("promote")


@RELEASE
def test_odd_slots_rights_and_functions_do_no_harm(pair):
    primary, standby = pair
    standby.do("stop")
    primary.do("sync")
    slot = wait_for(lambda: primary.sql("SELECT slot_name FROM pg_replication_slots WHERE NOT active"), "a free slot")
    primary.sql(f"""SELECT pg_drop_replication_slot('{slot}'); SELECT pg_create_physical_replication_slot('{slot}');
        CREATE FUNCTION public.starts_with(name, text) RETURNS bool LANGUAGE sql AS 'SELECT 1 / 0 > 0'""")
    sh(standby.node, "chmod 750 " + DATA)
    standby.do("start")
    standby.follow(primary)
    assert primary.sql("SELECT wal_status FROM pg_replication_slots") == "reserved"
    assert sh(standby.node, "stat -c %%a %s/standby.signal" % DATA) == "640"


@RELEASE
def test_a_stop_ends_a_new_copy(pair):
    primary, standby = pair
    standby.set("hawser.clone_command", "'sleep 987'")
    standby.do("stop")
    sh(standby.node, "mv %s %s.away; install -d -o postgres %s" % (DATA, DATA, DATA))
    standby.do("start")
    standby.do("follow", primary=primary.name)
    standby.warns("a new copy is being made")
    wait_for(lambda: standby.node.run("pgrep", "-fx", "sleep 987").out, "the command", every=0.3)
    standby.do("stop")
    assert not standby.node.run("pgrep", "-fx", "sleep 987").out
    sh(standby.node, "rmdir %s; mv %s.away %s; sed -i /clone_command/d %s" % (DATA, DATA, DATA, CONFIG))


@RELEASE
def test_a_wait_for_a_standby_is_named_and_is_no_hang(pair):
    primary, standby = pair
    standby.do("stop")
    primary.assert_commit_waits()
    primary.warns("commits wait for a standby", standbys=standby.name)
    sh(primary.node, "kill -STOP $(pgrep -f 'walwrite[r]')")
    primary.sql("SELECT pg_logical_emit_message(false, '', '')")
    primary.do("status", role="primary")
    sh(primary.node, "kill -CONT $(pgrep -f 'walwrite[r]')")


@RELEASE
def test_a_torn_record_is_dropped(pair):
    old, new = pair
    new.do("stop")
    end = old.sql("SELECT pg_walfile_name(pg_logical_emit_message(false, '', repeat('x', 34000000)))")
    old.sql("SET synchronous_commit = local; INSERT INTO written VALUES (1)")
    old.node.kill("postgres")
    old.do("stop")
    sh(old.node, "rm %s/pg_wal/%s" % (DATA, end))
    for copy in pair:
        copy.do("start")
    new.do("promote")
    new.write(2)
    old.follow(new)
    wait_for(lambda: old.rows() == ["2"], "the row", every=0.2)


@RELEASE
def test_a_new_copy_keeps_tablespaces_and_a_linked_wal_and_needs_room(pair):
    primary, standby = pair
    for copy in pair:
        sh(copy.node, "install -d -o postgres /var/space; mount -t tmpfs -o uid=$(id -u postgres) space /var/space")
    primary.sql("CREATE TABLESPACE space LOCATION '/var/space'")
    primary.sql("SET synchronous_commit = remote_apply; CREATE TABLE spaced TABLESPACE space AS SELECT 7")
    standby.do("stop")
    sh(standby.node, "cd %s; mv pg_wal ../wal; ln -s $(realpath ../wal) pg_wal" % DATA)
    lab_postgres.prepare(standby.node, "standby")
    assert sh(standby.node, "ls -d %s.kept-*/pg_tblspc/*/PG_* %s.kept-*/pg_wal/0*" % (DATA, DATA))
    sh(standby.node, "mount -o remount,size=1M /var/space")
    standby.do("start")
    follow = standby.agent.argv("follow", OCF_RESKEY_RGMANAGER_primary=primary.name)
    wait_for(lambda: "MB in /var/space" in standby.node.run(*follow).err, "the refusal", SLOW / 2, 1)
    sh(standby.node, "mount -o remount,size=100M /var/space")
    standby.do("stop")
    standby.do("start")
    standby.follow(primary)
    assert standby.sql("TABLE spaced") == "7"
    assert sh(standby.node, "cd %s; readlink pg_wal pg_tblspc/*" % DATA).split() == [
        os.path.dirname(DATA) + "/wal", "/var/space"]
    primary.sql("DROP TABLE spaced")
    primary.sql("DROP TABLESPACE space")


@RELEASE
def test_settings_that_differ_or_wait_for_a_restart_are_named(pair):
    primary, standby = pair
    standby.set("deadlock_timeout", "2s")
    standby.set("shared_buffers", "20MB")
    standby.warns("pending for shared_buffers")
    standby.warns("deadlock_timeout", primary=primary.name)
    standby.set("shared_buffers", "16MB")
    standby.set("deadlock_timeout", "1s")
    wait_for(lambda: "pending" not in standby.do("position"), "the old value", every=0.3)


@RELEASE
@pytest.mark.parametrize("mode", ["sync", "async"])
def test_the_agent_of_release_1_0_is_replaced_while_the_servers_run(pair, mode):
    first, second = pair
    current = first.agent.command
    released = [current[0].replace(STAGE, lab_release.stage_of("cf405b79"))]
    for copy in pair:
        copy.do("stop")
        copy.agent.command = released
        copy.agent.env.update(OCF_RESKEY_RGMANAGER_replication=mode, OCF_RESKEY_RGMANAGER_max_lag="100000")
        copy.do("start")
    first.do("promote")
    second.follow(first)
    for row, (copy, agent) in enumerate([(second, current), (first, current), (second, released)]):
        copy.agent.command = agent
        assert "standby:" in first.do("position", standbys=second.name) and "restored" not in copy.do("position")
        assert agent is released or "warning" not in first.do("position", standbys=second.name) + second.compares(first)
        first.write(row)
        first.do("demote")
        second.do("promote", standbys=first.name)
        first.follow(second)
        first, second = second, first
    assert first.rows() == ["0", "1", "2"] and first.sql("SELECT count(*) FROM pg_replication_slots") == "1"
    for copy in pair:
        copy.agent.command = current
        copy.agent.env.update(OCF_RESKEY_RGMANAGER_replication="sync")
        assert not copy.kept()


def test_an_old_version_is_refused_before_anything_changes():
    with Lab(1, stage=STAGE) as lab:
        node = lab.nodes[0]
        node.write("/etc/rc.local", "")
        lab.boot()
        sh(node, "mkdir /var/old; cd /var/old; echo 13 >PG_VERSION; touch postgresql.conf; "
           "mount -t tmpfs old /usr/lib/postgresql; install -D /bin/false /usr/lib/postgresql/13/bin/postgres")
        for role in "standby", "primary":
            got = node.run("hawser-postgres", "--pgdata", "/var/old", role, "n1", text="secret\n", timeout=SLOW)
            assert got.code == 1 and "15 or later, and this is 13" in got.err


@RELEASE
def test_a_pair_works_without_postgresql_common():
    """The layout of PostgreSQL's own RPM packages, with the configuration inside the data folder."""
    version, data = lab_postgres.VERSION, "/var/lib/pgsql/data"
    config = data + "/postgresql.conf"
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
            sh(copy.node, "printf '%%s\\n' port=5433 logging_collector=on cluster_name=%s >>%s" % (copy.name, config))
            copy.node.run("hawser-postgres", "--pgdata", data, *words, text="secret\n", timeout=SLOW, check=True)
            copy.do("start")
        old.do("promote")
        new.follow(old)
        old.sql(lab_postgres.SCHEMA)
        old.write(1)
        new.do("promote")
        old.do("demote")
        old.follow(new)
        assert old.rows() == ["1"] and [copy.sql("SHOW cluster_name") for copy in (old, new)] == ["n1", "n2"]
        assert "pg_rewind failed" not in sh(old.node, "grep -A 9 'is rewound' /run/hawser-resources/*/job.log")
        old.do("stop")
        sh(old.node, "echo typo >>%s/pg_hba.conf" % os.path.dirname(config))
        old.do("start", 1, 'see its log in the directory "log"')
