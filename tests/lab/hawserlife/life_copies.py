# SPDX-License-Identifier: GPL-2.0-or-later
"""A replicated database: its first primary, its redundancy, and faults of its copies."""
import os
import time

from hawserlab import lab_postgres

from . import life_commands, life_faults, life_tasks
from .life_admin import Admin, Skipped, fault, within

SYNCHRONOUS = "SELECT application_name FROM pg_stat_replication WHERE sync_state = 'sync'"
CUT = "table inet cut { chain in { type filter hook input priority 0; tcp sport 5432 drop; }; }"


def name_first_primary(admin: Admin) -> bool:
    """For a service that is new, or that a mistake had removed. No other loss is ever accepted. True: it is named."""
    nodes = admin.running()
    if len(nodes) < len(admin.site.members) or not admin.site.file_is_right():
        return False
    if "name the first primary" not in admin.ask(nodes[0], "clusvcadm", "--why", admin.service("db")).out:
        return False
    return any(admin.type(node, "clusvcadm", "-e", admin.service("db"), "-m", node.name, "--accept-loss").code == 0
               for node in nodes)


def out_of_sync(admin: Admin) -> list[str]:
    """The members that PostgreSQL's commits do not wait for, or that the cluster would not promote."""
    name, good = life_commands.runs_on(admin, "db"), set()
    if name:
        primary = admin.site.lab.node(name)
        services = (admin.ask_json(primary, "clustat") or {}).get("services", ())
        good = {s["owner"] for s in services if s.get("replica", {}).get("in_sync")}
        good &= {name, *admin.ask(primary, *lab_postgres.psql(SYNCHRONOUS)).out.split()}
    return [node.name for node in admin.site.members if node.name not in good]


@fault
def cut_replication(admin: Admin, role: str, seconds: str) -> None:
    """The node receives nothing from a primary. That excuses no fencing."""
    node = admin.member(role)
    admin.must(node, "nft", CUT)
    life_faults.begin(admin, seconds, "%s has no replication link" % node.name,
                      lambda: within(60, lambda: admin.ask(node, "nft", "table inet cut; delete table inet cut").code
                                     is not None))


@fault
def lose_copy(admin: Admin, role: str) -> None:
    """The node crashes, and returns without its data folder."""
    life_tasks.whole_cluster(admin)
    if not admin.quiet or out_of_sync(admin):
        raise Skipped("it may be the only current copy")
    node = admin.member(role)
    life_faults.crash(admin, node.name)
    data = node.disk + lab_postgres.DATA
    os.rename(data, "%s.lost-%d" % (data, time.time()))
