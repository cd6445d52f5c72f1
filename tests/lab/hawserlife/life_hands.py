# SPDX-License-Identifier: GPL-2.0-or-later
"""Steps in which the administrator works by hand, and forgets it. The work stays until a tool names it."""
import copy
import functools
import os
import re
from typing import Any
from xml.etree.ElementTree import Element

from hawserlab import lab_disk, lab_postgres
from hawserlab.lab_conf import CLUSTER_CONF

from . import life_commands, life_faults, life_file, life_kernel, life_packages, life_spellings, life_tasks
from .life_admin import Admin, Leftover, Skipped, step
from .life_site import BOOT_SECONDS
from .life_updates import editing, send

SNAPSHOT = ("/etc/cluster", "/var/lib/hawser", "/var/lib/corosync")
AS_POSTGRES = ("runuser", "-u", "postgres", "--")
RESTORED = "/var/tmp/restore-test"
RESTORE = f"""rm -rf {RESTORED}; {lab_postgres.BIN}/pg_basebackup -N -c fast -D {RESTORED} "$@"; cd {RESTORED}; \
echo port=5433 >postgresql.conf; echo local all all peer >pg_hba.conf; {lab_postgres.BIN}/pg_ctl -s -D . -l log start"""


def left_unit(admin: Admin, node: Any, workload: str, state: str) -> Leftover:
    """STATE is "enabled" or "started"."""
    package, server = life_packages.PACKAGES[workload], life_file.WORKLOADS[workload]

    def undo() -> None:
        admin.type(node, "systemctl", "-q", "disable", package.name)
        if life_commands.runs_on(admin, workload) != node.name:
            admin.type(node, "systemctl", "stop", package.unit)

    return Leftover(node, "%s is %s" % (package.name, state), r"%s|(port |:)%d\b" % (server.program, server.port),
                    undo, None if state == "enabled" else node.boots())


def leave_enabled_units(admin: Admin) -> None:
    shape = admin.site.shape
    for node in admin.site.lab.nodes:
        for workload in life_packages.used(shape) if shape.enabled and not shape.is_outside(node.number) else ():
            admin.leftovers.append(left_unit(admin, node, workload, "enabled"))


def add_fstab_lines(admin: Admin) -> None:
    """They are written when the cluster runs, so that the tools can object before any boot."""
    def undo(node: Any) -> None:
        admin.type(node, "truncate", "-s", "0", "/etc/fstab")
        admin.type(node, "systemctl", "daemon-reload")

    for node in admin.site.domain():
        node.write("/etc/fstab", life_packages.fstab(list(admin.site.devices)))
        admin.type(node, "systemctl", "daemon-reload")
        admin.forget(Leftover(node, "fstab has the shared disks", "fstab", functools.partial(undo, node)))


@step
def start_unit(admin: Admin, role: str, workload: str) -> None:
    """The package's own unit is started on a standby, as an upgrade of the package does too."""
    admin.rest()
    node, package = admin.member(role), life_packages.used(admin.site.shape).get(workload)
    if not package or node not in admin.site.domain() or node.name in life_commands.nodes_with(admin, workload):
        raise Skipped("%s is no standby with a unit for %s" % (node.name, workload))
    if workload == "db" and node.read("/etc/fstab"):
        raise Skipped("the unit itself would mount the disk a second time")
    admin.must(node, "systemctl", "start", package.unit)
    admin.forget(left_unit(admin, node, workload, "started"))
    admin.hindered.add(workload)


@step
def mount_disk(admin: Admin, role: str, disk: str) -> None:
    """A workload is disabled for the work, until the end of the round. The spare disk is added to a service."""
    site, node, device = admin.site, admin.member(role), life_file.DEVICE % disk
    if disk not in site.devices or disk == "spare" and "disk spare" in life_file.things_of(site.conf):
        raise Skipped("there is no such disk to work on")
    if node not in admin.running():
        raise Skipped("no cluster manager sees the mounts of a node where it is stopped")
    if disk != "spare":
        life_commands.disable(admin, disk)
    if not admin.quiet or admin.mistaken or life_kernel.users(admin.judge.look(), "disk " + disk):
        raise Skipped("the disk may be in use")
    folder = life_kernel.BY_HAND + disk
    admin.must(node, "mount", "-o", "X-mount.mkdir", device, folder)
    names = "|".join(map(re.escape, (folder, device, site.devices[disk], "fs:" + disk, disk + "-disk")))
    admin.forget(Leftover(node, "disk %s is mounted" % disk, names, lambda: admin.type(node, "umount", folder),
                          node.boots()))
    admin.hindered.add("app" if disk == "spare" else disk)
    if disk == "spare":
        with editing:
            conf = copy.deepcopy(site.conf)
            conf.findall("rm/service[@name='%s']" % admin.service("app"))[0].insert(
                0, life_spellings.disk(site.shape.disks, disk, device, life_file.MOUNTPOINTS[disk]))
            send(admin, conf)


@step
def copy_service(admin: Admin, workload: str, kept: str, spelling: str) -> None:
    """A new service gets a disk and an address after the example of WORKLOAD. One of them is KEPT by mistake."""
    disk = workload if kept == "disk" else "spare"
    if disk not in admin.site.devices or workload not in admin.site.workloads:
        raise Skipped("%s has no %s" % (workload, kept))
    address = life_file.WORKLOADS[workload].address if kept == "address" else life_file.SPARE_ADDRESSES[0]
    service = Element("service", name="copy")
    service.extend([life_spellings.disk(spelling, "copy", life_file.DEVICE % disk, life_file.MOUNTPOINTS["spare"]),
                    life_spellings.address(spelling, "copy", address)])
    with editing:
        conf = copy.deepcopy(admin.site.conf)
        conf.findall("rm")[0].append(service)
        send(admin, conf)


@step
def test_backup(admin: Admin, role: str) -> None:
    """A base backup is started on another port. A node with a copy of the database backs up that copy."""
    node = admin.member(role)
    if any(left.node is node and RESTORED in left.what for left in admin.forgotten()):
        raise Skipped("the last test still runs there")
    source = [] if admin.site.shape.replicated else ["-h", life_file.DB.address]
    admin.log("restores a backup of the database on " + node.name)
    result = admin.ask(node, *AS_POSTGRES, "sh", "-ec", RESTORE, "sh", *source, timeout=60)
    if result.code != 0:
        raise Skipped("the restore failed: " + " ".join(result.err.split()))
    stop = (*AS_POSTGRES, lab_postgres.BIN + "/pg_ctl", "-D", RESTORED, "stop")
    admin.forget(Leftover(node, "a backup runs in " + RESTORED, RESTORED + r"|\b5433\b|\bbackup\b",
                          lambda: admin.type(node, *stop), node.boots()))


def take_snapshots(admin: Admin) -> None:
    for node in admin.site.members:
        for folder in SNAPSHOT:
            os.makedirs(node.folder + "/snapshot" + folder)
            lab_disk.run("cp", "-a", node.disk + folder + "/.", node.folder + "/snapshot" + folder)


@step
def restore_snapshot(admin: Admin, role: str) -> None:
    """The node is switched off, and boots with the cluster's files and state of its first day."""
    def bring_up_to_date() -> None:
        # After a blackout no other node may run the cluster before this one has the key.
        sources = [other for other in admin.running() + admin.awake(admin.site.members) if other is not node]
        if node.read(CLUSTER_CONF) == old and admin.away() and sources:
            admin.copy(sources[0], node, os.path.dirname(CLUSTER_CONF))
            admin.type(node, "systemctl", "restart", life_tasks.TARGET)

    life_tasks.whole_cluster(admin)
    node = admin.member(role)
    if not os.path.exists(node.folder + "/snapshot"):
        raise Skipped(node.name + " has no snapshot")
    life_faults.crash(admin, node.name)
    for folder in SNAPSHOT:
        lab_disk.run("find", node.disk + folder, "-mindepth", "1", "-delete")
        lab_disk.run("cp", "-a", node.folder + "/snapshot" + folder + "/.", node.disk + folder)
    old = node.read(CLUSTER_CONF)
    admin.forget(Leftover(node, "an old snapshot is restored", r"scp -rp|copy .*(key|cluster\.conf)", bring_up_to_date))
    admin.after(BOOT_SECONDS, lambda: life_faults.power_returns(node))
