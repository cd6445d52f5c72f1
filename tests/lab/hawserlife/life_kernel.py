# SPDX-License-Identifier: GPL-2.0-or-later
"""What each node holds, read from the kernel and not from a daemon.

A thing is "disk NAME", "address ADDRESS" or "server WORKLOAD". Of a replicated database only a primary counts, and
its data folder is the "disk db".
"""
import os
import re
from typing import Any, NamedTuple

from hawserlab.lab_postgres import DATA
from hawserlab.lab_state import read_file

from .life_file import DB, WORKLOADS, things_for

FLOATING = re.compile(r"\|-- (10\.77\.0\.2\d\d|10\.77\.3\.254)\n\s+/32 host LOCAL")
DAEMONS = {"corosync", "ccsd", "cmand", "fenced", "dlmd", "rgmanager"}


class Holdings(NamedTuple):
    """Of one node that has power."""
    things: dict[str, int]  # with the pid of a server, else with 0
    daemons: dict[str, int]  # with their pids in the node


Picture = dict[str, Holdings]


def is_database_server(folder: str) -> bool:
    """The program postgres also just prints settings. Only a server works in the data folder. A standby is none."""
    try:
        data = folder + "/cwd"
        return os.readlink(data).endswith(("/data", DATA)) and "standby.signal" not in os.listdir(data)
    except OSError:
        return False


def programs(root: str) -> dict[str, int]:
    """The oldest living process of each program."""
    found: dict[str, tuple[int, int]] = {}
    for pid in filter(str.isdigit, os.listdir(root + "/proc")):
        folder = "%s/proc/%s" % (root, pid)
        head, _, tail = read_file(folder + "/stat").rpartition(") ")
        name = head.partition("(")[2]
        if tail and tail[0] != "Z" and (name != DB.program or is_database_server(folder)):
            process = int(tail.split()[19]), int(pid)
            found[name] = min(process, found.get(name, process))
    return {name: pid for name, (_, pid) in found.items()}


def holdings(node: Any, devices: dict[str, str]) -> Holdings | None:
    """None: the node has no power."""
    proc = "/proc/%s" % (read_file(node.folder + "/up").strip() or "none")
    try:
        running = programs(proc + "/root")
    except OSError:
        return None
    mounted = {line.split()[2] for line in read_file(proc + "/mountinfo").splitlines()}
    things = {"address " + address: 0 for address in FLOATING.findall(read_file(proc + "/net/fib_trie"))}
    for name, device in devices.items():
        number = os.stat(device).st_rdev
        if "%d:%d" % (os.major(number), os.minor(number)) in mounted:
            things["disk " + name] = 0
    things.update({"server " + w.name: running[w.program] for w in WORKLOADS.values() if w.program in running})
    if "server db" in things and "db" not in devices:
        things["disk db"] = 0
    return Holdings(things, {name: pid for name, pid in running.items() if name in DAEMONS})


def picture(nodes: list[Any], devices: dict[str, str]) -> Picture:
    return {node.name: found for node in nodes if (found := holdings(node, devices))}


def holders(seen: Picture, thing: str) -> list[str]:
    return [name for name, found in seen.items() if thing in found.things]


def node_of(seen: Picture, workload: str) -> str | None:
    """The node that holds all parts of WORKLOAD."""
    return next((name for name, found in seen.items() if things_for(workload) <= set(found.things)), None)


def places(seen: Picture) -> set[tuple[str, str, int]]:
    """Each thing with its node. The entry of a server changes when it restarts."""
    return {(thing, name, pid) for name, found in seen.items() for thing, pid in found.things.items()}


def is_stalled(node: Any) -> bool:
    return read_file(node.cgroup + "/cgroup.freeze").strip() == "1"
