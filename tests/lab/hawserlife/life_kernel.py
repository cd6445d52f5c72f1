# SPDX-License-Identifier: GPL-2.0-or-later
"""What each node holds, read from the kernel and not from a daemon.

A thing is "disk NAME", "address ADDRESS" or "server WORKLOAD". Of a replicated database only a primary counts, and
its data folder is the "disk db". A package's server may also run for the node itself. So PostgreSQL counts only on the
shared disk, and a server without a disk counts only beside its address.
"""
import os
import re
from typing import Any, NamedTuple

from hawserlab.lab_postgres import DATA
from hawserlab.lab_state import read_file

from .life_file import DB, DISKS, WORKLOADS, things_for
from .life_spellings import PG_DATA

FLOATING = re.compile(r"\|-- (10\.77\.0\.2\d\d|10\.77\.3\.254)\n\s+/32 host LOCAL")
DAEMONS = {"corosync", "ccsd", "cmand", "fenced", "dlmd", "rgmanager"}
BY_HAND = "/var/tmp/mnt-"  # the start of the administrator's own mount points
OWN_DATABASE = "own postgres"


class Holdings(NamedTuple):
    """Of one node that has power."""
    things: dict[str, int]  # with the pid of a server, else with 0
    daemons: dict[str, int]  # with their pids in the node
    by_hand: set[str]  # disks that the administrator has mounted
    own: set[str]  # workloads whose program runs for the node itself


Picture = dict[str, Holdings]


def kind_of_postgres(folder: str, shared: int | None) -> str:
    """The program postgres also just prints settings. Only a server works in the data folder. A standby is none."""
    try:
        data = folder + "/cwd"
        path = os.readlink(data)
        if path.endswith(DATA):
            return "" if "standby.signal" in os.listdir(data) else DB.program
        if os.stat(data).st_dev == shared:
            return DB.program
        return OWN_DATABASE if path.endswith(PG_DATA) else ""
    except OSError:
        return ""


def read_stat(folder: str) -> str:
    """Without a file object, which costs more than the read. This runs a thousand times a second."""
    try:
        fd = os.open(folder + "/stat", os.O_RDONLY)
        try:
            return os.read(fd, 1024).decode(errors="replace")
        finally:
            os.close(fd)
    except OSError:
        return ""


def programs(root: str, database_disk: int | None) -> dict[str, int]:
    """The oldest living process of each program."""
    found: dict[str, tuple[int, int]] = {}
    for pid in filter(str.isdigit, os.listdir(root + "/proc")):
        folder = "%s/proc/%s" % (root, pid)
        head, _, tail = read_stat(folder).rpartition(") ")
        name = head.partition("(")[2]
        if name == DB.program:
            name = kind_of_postgres(folder, database_disk)
        if name and tail[0] != "Z":
            process = int(tail.split()[19]), int(pid)
            found[name] = min(process, found.get(name, process))
    return {name: pid for name, (_, pid) in found.items()}


def holdings(node: Any, devices: dict[str, str]) -> Holdings | None:
    """None: the node has no power."""
    proc = "/proc/%s" % (read_file(node.folder + "/up").strip() or "none")
    numbers = {name: os.stat(device).st_rdev for name, device in devices.items()}
    try:
        running = programs(proc + "/root", numbers.get("db"))
    except OSError:
        return None
    disks = {"%d:%d" % (os.major(number), os.minor(number)): "disk " + name for name, number in numbers.items()}
    mounts = [(disks[words[2]], words[4]) for words in map(str.split, read_file(proc + "/mountinfo").splitlines())
              if words[2] in disks]
    things = {"address " + address: 0 for address in FLOATING.findall(read_file(proc + "/net/fib_trie"))}
    things.update({disk: 0 for disk, folder in mounts if not folder.startswith(BY_HAND)})
    own = {"db"} if OWN_DATABASE in running else set()
    for workload in (w for w in WORKLOADS.values() if w.program in running):
        if workload.name in DISKS or "address " + workload.address in things:
            things["server " + workload.name] = running[workload.program]
        else:
            own.add(workload.name)
    if "server db" in things and "db" not in devices:
        things["disk db"] = 0
    return Holdings(things, {name: pid for name, pid in running.items() if name in DAEMONS},
                    {disk for disk, folder in mounts if folder.startswith(BY_HAND)}, own)


def picture(nodes: list[Any], devices: dict[str, str]) -> Picture:
    return {node.name: found for node in nodes if (found := holdings(node, devices))}


def holders(seen: Picture, thing: str) -> list[str]:
    return [name for name, found in seen.items() if thing in found.things]


def users(seen: Picture, thing: str) -> list[str]:
    """The holders, and the nodes where it is mounted by hand."""
    return [name for name, found in seen.items() if thing in found.things or thing in found.by_hand]


def node_of(seen: Picture, workload: str) -> str | None:
    """The node that holds all parts of WORKLOAD."""
    return next((name for name, found in seen.items() if things_for(workload) <= set(found.things)), None)


def places(seen: Picture) -> set[tuple[str, str, int]]:
    """Each thing with its node. The entry of a server changes when it restarts."""
    return {(thing, name, pid) for name, found in seen.items() for thing, pid in found.things.items()}


def is_stalled(node: Any) -> bool:
    return read_file(node.cgroup + "/cgroup.freeze").strip() == "1"
