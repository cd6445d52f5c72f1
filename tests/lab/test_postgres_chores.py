# SPDX-License-Identifier: GPL-2.0-or-later
"""A replicated PostgreSQL with a new client, a full disk and a crash. The tests take rgmanager's part."""
import os

from hawserlab import wait_for
from hawserlab.lab_agents import sh
from hawserlab.lab_postgres import CONFIG, DATA
from test_postgres_replica import RELEASE, primary_and_standby, two_prepared_nodes  # noqa: F401

pytestmark = RELEASE
RULES = os.path.dirname(CONFIG) + "/pg_hba.conf"


def test_a_client_that_only_the_primary_admits_is_named(pair):
    primary, standby = pair
    # Release 1.0 has made the role without this right.
    primary.sql("REVOKE EXECUTE ON FUNCTION pg_hba_file_rules() FROM hawser_replication")
    sh(primary.node, "echo host shop app 10.77.0.2/32 scram-sha-256 >>" + RULES)
    assert "warning" not in standby.compares(primary) + primary.do("position")
    line = primary.node.read(RULES).count("\n")
    assert "lacks the rule in line %d of the primary's" % line in standby.compares(primary)

    sh(standby.node, "echo \"hawser.may_differ = 'hba_file'\" >>" + CONFIG)
    standby.sql("SELECT pg_reload_conf()")
    wait_for(lambda: "warning" not in standby.compares(primary), lambda: standby.compares(primary))
    sh(standby.node, "sed -i /may_differ/d " + CONFIG)
    standby.sql("SELECT pg_reload_conf()")
    wait_for(lambda: "lacks the rule" in standby.compares(primary), "the warning")

    sh(standby.node, "printf 'host all app 10.0.0.0/8 scram-sha-256\\nhost shop report all md5\\n' >>" + RULES)
    assert "warning" not in standby.compares(primary)


def test_a_full_disk_is_named(pair):
    _, standby = pair
    standby.do("stop")
    sh(standby.node, "mkdir /var/small; mount -t tmpfs -o size=400M none /var/small; mv {0}/pg_wal /var/small; "
                     "ln -s /var/small/pg_wal {0}".format(DATA))
    standby.do("start")
    standby.follow(pair[0])
    assert "is full" not in standby.do("position")
    sh(standby.node, "! head -c 400M /dev/zero >/var/small/dump")
    try:
        assert "or of its WAL is full" in standby.do("position")
    finally:
        sh(standby.node, "rm /var/small/dump")


def test_a_switchover_does_not_wait_for_a_server_in_crash_recovery(pair):
    old, new = pair
    # The recovery stalls at its beginning, where it opens this pipe.
    sh(old.node, "mkfifo -m 666 %s/backup_label; pkill -KILL -f '^postgres: .*walwriter'" % DATA)
    wait_for(lambda: "fifo" in sh(old.node, "cat /proc/$(pgrep -f '^postgres: .*startup')/stack || :"), "the recovery")
    sh(old.node, "rm %s/backup_label" % DATA)
    old.do("demote", says="stopped without a checkpoint")
    new.do("promote", standbys=old.name)
    old.follow(new)
