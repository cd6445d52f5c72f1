# SPDX-License-Identifier: GPL-2.0-or-later
"""A PostgreSQL pair with synchronous replication, under rgmanager and under Patroni."""
import abc
import contextlib
import shutil
import tempfile
from collections.abc import Iterator
from typing import Any

from hawserlab import lab_patroni, lab_postgres, wait_for
from hawserlab.lab_cluster import STAGE
from hawserlab.lab_conf import VIP

from . import peers_hawser, peers_watchdog
from .peers_site import COMMAND_S, PACE_S, Answer, Answers, Site, Step, package_version, typed


class DatabaseSite(Site):
    hosts = [VIP]  # where clients look for the primary

    @contextlib.contextmanager
    def client(self) -> Iterator[Answers]:
        with lab_postgres.Writer(self.lab, self.hosts, PACE_S) as writer:
            earlier = len(writer.acks())
            yield lambda: [Answer(ack.begin, ack.end, str(ack.row)) for ack in writer.acks()[earlier:]]

    def stored(self, active: Any) -> set[str]:
        return set(lab_postgres.query(active, "SELECT id FROM written").split())

    @abc.abstractmethod
    def move(self, target: Any) -> None:
        """Asks for a switchover."""


class HawserDatabase(DatabaseSite):
    packages = ("corosync", "postgresql", "python3-psycopg2")

    def start(self) -> None:
        self.make_lab(stage=STAGE, systemd=True)
        for node in self.nodes:
            node.write("/etc/postgresql-common/createcluster.d/peers.conf", "wal_level = logical\nssl = off\n")
        self.cluster = peers_hawser.start(self.lab)
        lab_postgres.install(self.nodes)
        first = self.nodes[0]
        peers_hawser.put(first, '<service name="db" replication="sync" on_stop_failure="fence">'
                         f'<postgresql name="main" config_file="{lab_postgres.CONFIG}">'
                         f'<ip address="{VIP}/24" sleeptime="0"/></postgresql></service>')
        enable = ("clusvcadm", "-e", "db", "-m", first.name, "--accept-loss")
        wait_for(lambda: self.cluster.owner(lab_postgres.SERVICE) or first.run(*enable, timeout=COMMAND_S).code == 0,
                 lambda: "the first primary:\n" + self.cluster.report(), every=2)

    def move(self, target: Any) -> None:
        target.run("clusvcadm", "-r", "db", "-m", target.name, timeout=COMMAND_S)

    def settled(self) -> Any:
        in_sync = any(copy["in_sync"] and "lag_bytes" in copy for copy in lab_postgres.copies(self.cluster).values())
        return in_sync and peers_hawser.settled(self.cluster, "db")

    def remedies(self) -> list[Step]:
        return peers_hawser.remedies(self.cluster, "db")


class PatroniDatabase(DatabaseSite):
    manager = "Patroni"
    packages = ("postgresql", "python3-psycopg2", "curl", *lab_patroni.PACKAGES.split())
    fences = False
    # Without ignore_slots, Patroni would drop a subscriber's slot.
    SETTINGS = {"synchronous_mode": True, "ignore_slots": [{"type": "logical"}],
                "postgresql": {"use_pg_rewind": True, "parameters": {"wal_level": "logical"}}}

    def version(self) -> str:
        return package_version("patroni")

    def start(self) -> None:
        watchdogs = self.cleanup.enter_context(tempfile.TemporaryDirectory(dir="/tmp"))
        shutil.chown(watchdogs, "postgres")
        self.make_lab(extra_nodes=1, show=[watchdogs])
        self.hosts = [node.address() for node in self.nodes]
        for node in self.nodes:
            self.cleanup.enter_context(peers_watchdog.watchdog(node, watchdogs + "/" + node.name))
        lab_patroni.start(self.lab, self.SETTINGS, watchdogs)

    def move(self, target: Any) -> None:
        lab_patroni.switch_over(next(node for node in self.nodes if node is not target), target)

    def settled(self) -> Any:
        # etcd keeps the record of a dead member for a while, so the primary must confirm it.
        primary = lab_patroni.redundant_primary(self.lab)
        states = lab_postgres.psql("SELECT sync_state FROM pg_stat_replication")
        return primary and "sync" in primary.run(*states).out.split() and primary

    def remedies(self) -> list[Step]:
        running = next(node for node in self.nodes if node.is_up())
        return [typed(running, "patronictl -c /etc/patroni.yml restart --force db")]
