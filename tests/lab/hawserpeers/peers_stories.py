# SPDX-License-Identifier: GPL-2.0-or-later
"""The stories. None of them knows which manager runs the site."""
import contextlib
import os
import signal
import time
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from hawserlab import LabError, lab_postgres, wait_for
from hawserlab.lab_conf import VIP
from hawserlab.lab_net import PUBLIC
from hawserlab.lab_postgres import query

from .peers_databases import HawserDatabase, PatroniDatabase
from .peers_routers import FAIL_ONCE, HawserRouters, KeepalivedRouters
from .peers_run import PATIENCE_S, Run, within
from .peers_services import HawserService, PacemakerService
from .peers_site import Site, Step, sh, typed
from .peers_web import STOP_DELAY, STOP_TIMEOUT_S

SWITCH_REBOOT_S = 15
BLIP_S = 1
SLOW_STOP_S = 310  # longer than any manager's default for a stop
AFTERMATH_S = 12  # longer than the interval at which any manager checks an address or a server
# Drops all frames but those of the BMCs' network. Lab.heal() removes the table.
DEAD_SWITCH = """table bridge lab {
  chain forward {
    type filter hook forward priority 0
    iifname { %s } drop
  }
}
"""


class Sites(NamedTuple):
    nodes: int
    hawser: type[Site]
    peer: type[Site]


class Story(NamedTuple):
    name: str
    group: str
    sites: Sites
    play: Callable[[Run], None]
    what: str
    harmless: bool = False  # nothing is gained if the server restarts or the address moves
    alters_site: bool = False  # the next story needs a new lab


def crash(run: Run, node: Any) -> None:
    run.crashed.append(node)
    node.crash()
    run.wait_served()
    if not run.site.fences and not node.is_up():
        node.boot()  # the repair is part of the story, and no step by hand


def active_crashes(run: Run) -> None:
    crash(run, run.active)


def standby_crashes(run: Run) -> None:
    crash(run, run.standby)


def switch_reboots(run: Run) -> None:
    lab = run.site.lab
    lab.switch.nft(DEAD_SWITCH % ", ".join('"{0}r0", "{0}r1"'.format(node.name) for node in lab.nodes))
    time.sleep(SWITCH_REBOOT_S)
    lab.heal()
    time.sleep(AFTERMATH_S)


def pair_splits(run: Run) -> None:
    run.site.lab.partition([run.active], [run.standby])
    within(PATIENCE_S, run.nodes_off)
    run.site.lab.heal()


def planned_move(run: Run) -> None:
    run.site.move(run.standby)
    run.wait_served()
    if not within(PATIENCE_S, lambda: run.wait_settled() is run.standby or run.steps or run.nodes_off()):
        raise LabError("the service has not moved to " + run.standby.name)


def kill_server(node: Any) -> None:
    sh(node, "systemctl kill -s KILL app")


def server_dies(run: Run) -> None:
    kill_server(run.active)


def link_blips(run: Run) -> None:
    def set_links(state: str) -> None:
        run.site.lab.switch.batch(["link set %sr%d %s" % (node.name, PUBLIC, state) for node in run.site.nodes])

    set_links("down")
    time.sleep(BLIP_S)
    set_links("up")
    time.sleep(AFTERMATH_S)


def address_is_removed(run: Run) -> None:
    sh(run.active, "ip addr del %s/24 dev eth0" % VIP)
    run.wait_served(typed(run.active, "ip addr add %s/24 dev eth0" % VIP))
    time.sleep(AFTERMATH_S)


def stop_is_slow(run: Run) -> None:
    run.active.write(STOP_DELAY, "%d\n" % SLOW_STOP_S)
    planned_move(run)


def disk_is_mounted_by_hand(run: Run) -> None:
    site = run.site
    sh(run.standby, "mount %s /var/extra; touch /var/extra/content" % site.disks["extra"])
    unmount, last_command = typed(run.standby, "umount /var/extra"), "touch /var/extra/rest"
    try:
        site.define("data", "extra")
    except LabError as refusal:
        run.echo(str(refusal))
        sh(run.standby, last_command)
        run.take(unmount)
        site.define("data", "extra")
    time.sleep(AFTERMATH_S)
    if not run.steps:
        sh(run.standby, last_command)
    run.insist(lambda: site.settled() in site.writers("extra"), [unmount])
    run.lost_files = len({"content", "rest"} - set(sh(run.wait_settled(), "ls /var/extra").split()))


def signal_database(node: Any, number: int) -> None:
    for pid in node.pids_of("postgres"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if os.readlink("/proc/%d/exe" % pid) == lab_postgres.BIN + "/postgres":  # an agent has the same name
                os.kill(pid, number)


def database_hangs(run: Run) -> None:
    for _ in range(2):  # the postmaster may fork during the first pass
        signal_database(run.active, signal.SIGSTOP)
    run.wait_served(Step("kill the hung server", lambda: signal_database(run.active, signal.SIGKILL)))


def switchover_beside_subscriber(run: Run) -> None:
    port = 5433
    source = "host=%s port=5432 user=app dbname=postgres target_session_attrs=read-write" % ",".join(run.site.hosts)
    query(run.active, "ALTER ROLE app REPLICATION; CREATE PUBLICATION rows FOR TABLE written")
    sh(run.standby, "pg_createcluster -p %d --start %s reports -- --no-sync" % (port, lab_postgres.VERSION))
    query(run.standby, "CREATE TABLE written (id bigint)", port)
    query(run.standby, "CREATE SUBSCRIPTION rows CONNECTION '%s' PUBLICATION rows" % source, port)
    wait_for(lambda: query(run.standby, "SELECT srsubstate FROM pg_subscription_rel", port) == "r",
             "the subscriber to catch up", every=1)
    run.begin = time.time()
    planned_move(run)


def script_fails_once(run: Run) -> None:
    run.active.write(FAIL_ONCE, "1\n")
    wait_for(lambda: not run.active.read(FAIL_ONCE), "a run of the tracked script", every=0.5)
    time.sleep(AFTERMATH_S)


def tracked_server_dies(run: Run) -> None:
    kill_server(run.active)
    run.wait_served(typed(run.active, "systemctl start app"))
    sh(run.active, "systemctl start app")


THREE = Sites(3, HawserService, PacemakerService)
PAIR = Sites(2, HawserService, PacemakerService)
DATABASES = Sites(2, HawserDatabase, PatroniDatabase)
ROUTERS = Sites(2, HawserRouters, KeepalivedRouters)

# Neighbours with the same sites share a lab.
STORIES = (
    Story("node-crash", "membership", THREE, active_crashes, "the serving node of three crashes"),
    Story("switch-reboot", "membership", THREE, switch_reboots,
          "the only switch of three nodes forwards nothing for %d s; the BMCs stay reachable" % SWITCH_REBOOT_S),
    Story("pair-crash", "membership", PAIR, active_crashes, "the serving node of a pair crashes"),
    Story("pair-split", "membership", PAIR, pair_splits,
          "the nodes of a pair lose each other until one is fenced; the client reaches both"),
    Story("planned-move", "services", PAIR, planned_move, "the administrator moves the service"),
    Story("server-killed", "services", PAIR, server_dies, "the server's process is killed"),
    Story("link-blip", "services", PAIR, link_blips,
          "the public links of both nodes are down for %d s" % BLIP_S, harmless=True),
    Story("address-removed", "services", PAIR, address_is_removed,
          "another program removes the service's address", harmless=True),
    Story("slow-stop", "services", PAIR, stop_is_slow,
          "in a move, the server works on for %d s before it stops; its unit allows %d s"
          % (SLOW_STOP_S, STOP_TIMEOUT_S)),
    Story("disk-mounted-by-hand", "services", PAIR, disk_is_mounted_by_hand,
          "a disk is added to the service while it is filled on the standby, and is left on its mount point",
          alters_site=True),
    Story("switchover", "databases", DATABASES, planned_move, "the administrator switches the primary"),
    Story("primary-crash", "databases", DATABASES, active_crashes, "the primary's node crashes"),
    Story("standby-crash", "databases", DATABASES, standby_crashes, "the synchronous standby's node crashes"),
    Story("hung-database", "databases", DATABASES, database_hangs, "all processes of the primary get SIGSTOP"),
    Story("switchover-subscriber", "databases", DATABASES, switchover_beside_subscriber,
          "a switchover while a logical subscriber reads from the primary", alters_site=True),
    Story("router-crash", "routers", ROUTERS, active_crashes, "the active router crashes"),
    Story("router-address-removed", "routers", ROUTERS, address_is_removed,
          "another program removes the floating address", harmless=True),
    Story("script-fails-once", "routers", ROUTERS, script_fails_once,
          "the tracked script fails once on the active router", harmless=True),
    Story("tracked-server-killed", "routers", ROUTERS, tracked_server_dies,
          "the tracked server is killed on the active router"),
)
GROUPS = tuple(dict.fromkeys(story.group for story in STORIES))


def select(names: Sequence[str], groups: Sequence[str]) -> list[Story]:
    """The stories with one of NAMES or in one of GROUPS; all if both are empty."""
    unknown = sorted(set(names) - {story.name for story in STORIES})
    if unknown:
        raise ValueError("no story is named %s; --list shows all" % ", ".join(unknown))
    return [story for story in STORIES if story.name in names or story.group in groups or not (names or groups)]
