# SPDX-License-Identifier: GPL-2.0-or-later
"""Steps for the tasks of the guide, typed as doc/guide has them."""
import copy
import os
import time
from typing import Any

from hawserlab import lab_postgres, lab_release
from hawserlab.lab_conf import CLUSTER_CONF

from . import life_advice, life_commands, life_file, life_packages, life_spellings, life_updates
from .life_admin import Admin, Skipped, step, within
from .life_updates import change, editing, reviewed

TARGET = "hawser.target"
KEYS = "/etc/cluster/keys"
BACKUP = "/var/tmp/cluster.tar.gz"
FORGOTTEN_SECONDS = 20
NEEDED = {"corosync", "ccsd", "fenced", "rgmanager"}


def daemons(admin: Admin, node: Any) -> dict[str, int]:
    found = admin.judge.look().get(node.name)
    return found.daemons if found else {}


def keeps_services(admin: Admin, node: Any) -> bool:
    """Frozen services outlive the daemons, and so do all services in maintenance mode."""
    status = admin.ask_json(node, "clustat") or {}
    return bool(status.get("maintenance")) or any(s["frozen"] and s["owner"] == node.name
                                                  for s in status.get("services", ()))


def stop_nodes(admin: Admin, nodes: list[Any], *verb: str) -> None:
    keeping = [node for node in nodes if keeps_services(admin, node)]
    admin.stopped |= set(nodes)
    for node, result in zip(nodes, admin.everywhere(nodes, "systemctl", *(verb or ["stop"]), TARGET)):
        found = admin.judge.look().get(node.name)
        left = sorted([*found.daemons, *(() if node in keeping else found.things)]) if found else []
        admin.expect(result.code != 0 or not left, "success without effect",
                     "systemctl stop reported success, but %s still has %s" % (node.name, ", ".join(left)))


def start_nodes(admin: Admin, nodes: list[Any], *verb: str) -> None:
    admin.stopped -= set(nodes)
    for node, result in zip(nodes, admin.everywhere(nodes, "systemctl", *(verb or ["start"]), TARGET)):
        admin.last_start = time.time()
        missing = sorted(NEEDED - set(daemons(admin, node)))
        admin.expect(result.code != 0 or not missing, "success without effect",
                     "systemctl start reported success, but %s lacks %s" % (node.name, ", ".join(missing)))


def whole_cluster(admin: Admin) -> list[Any]:
    """The members, for a task that an administrator begins only in a sound cluster."""
    if len(admin.running()) < len(admin.site.members) or admin.mistaken or admin.faults:
        raise Skipped("the cluster is not sound")
    return list(admin.site.members)


@step
def stop_node(admin: Admin, role: str) -> None:
    stop_nodes(admin, [admin.member(role)])


@step
def shut_down(admin: Admin, role: str, verb: str) -> None:
    node = admin.member(role)
    if not node.is_up():
        raise Skipped(node.name + " is off")
    boots = node.boots()
    admin.judge.shut_down.add(node.name)
    admin.type(node, "systemctl", "--no-block", verb)
    admin.expect(within(120, lambda: node.boots() > boots or not node.pid()), "success without effect",
                 "systemctl %s reported success, but %s has not gone down" % (verb, node.name))
    if verb == "reboot":
        admin.quiet = False  # it joins during the next steps


@step
def stop_cluster(admin: Admin, order: str) -> None:
    """All nodes start again at the end of the round."""
    nodes = admin.awake(admin.site.members)
    for group in [nodes] if order == "together" else [[node] for node in nodes]:
        stop_nodes(admin, group)


def work_by_hand(admin: Admin, work: str) -> None:
    if work.endswith("-app"):
        node = admin.member("@app")
        admin.type(node, life_spellings.APP_SCRIPT, "stop")
        if work == "restart-app":
            admin.type(node, life_spellings.APP_SCRIPT, "start")
    elif work == "restart-db" and admin.site.shape.replicated:
        admin.type(admin.member("@db"), "pg_ctlcluster", *lab_postgres.CLUSTER.split("/"), "restart")
    elif work == "restart-db" and admin.site.shape.db == "systemd":
        admin.type(admin.member("@db"), "systemctl", "restart", life_spellings.PG_UNIT)
    elif work == "restart-db":
        node = admin.member("@db")
        for verb in (["stop"], ["start", "-o", "-h " + life_file.DB.address]):
            admin.type(node, "pg_ctlcluster", "--skip-systemctl-redirect", life_spellings.PG_CLUSTER, *verb)


@step
def maintenance(admin: Admin, work: str) -> None:
    """The mode lasts until the end of the round."""
    def is_on() -> bool:
        return str((admin.ask_json(admin.terminal(), "clustat") or {}).get("maintenance")).startswith("on")

    def end() -> None:
        with editing:
            change(admin, admin.terminal(), "ccs_tool", "maintenance", "off")

    admin.rest()
    with editing:
        if not change(admin, admin.terminal(), "ccs_tool", "maintenance", "on"):
            return
    admin.later(end)
    if not within(20, is_on):
        admin.expect(False, "success without effect", "ccs_tool maintenance on reported success, but it is off")
        return
    work_by_hand(admin, work)
    if work == "stop-app" and admin.quiet:
        admin.expect(not within(life_commands.NOTICE_SECONDS, lambda: life_commands.runs_on(admin, "app")),
                     "success without effect", "in maintenance mode the cluster started what was stopped by hand")


@step
def change_key(admin: Admin, role: str | None = None) -> None:
    """The copy to the node ROLE is forgotten for a while."""
    with editing:
        forgotten = role and admin.member(role)
        node = admin.terminal(but=forgotten)
        key = "%s/%s.key" % (KEYS, admin.site.conf.get("config_version"))
        admin.must(node, "cman_tool", "keygen", key)
        for other in admin.site.members:
            if other is forgotten:
                admin.log("forgets to copy the key to " + other.name)
                admin.after(FORGOTTEN_SECONDS, lambda: admin.copy(node, forgotten, KEYS))
                admin.mistaken = True
            elif other is not node:
                admin.copy(node, other, KEYS)
        conf = copy.deepcopy(admin.site.conf)
        if conf.find("cman") is None:
            conf.insert(0, life_file.parse("<cman/>"))
        conf.findall("cman")[0].set("keyfile", key)
        admin.before_edit, members = None, admin.running()
        # An earlier edit may still wait for a restart of all nodes. The update then says that it waits too.
        awaits_restart = life_advice.RESTART_ALL in " ".join(admin.ask(node, "clustat", "--problems").out.split())
        if not life_updates.send(admin, conf):
            return
        for other in admin.site.members:
            if other not in members and other is not forgotten:
                admin.copy(node, other, os.path.dirname(CLUSTER_CONF))
        if awaits_restart and admin.quiet:
            admin.log("a tool advises: " + life_advice.RESTART_ALL)
            stop_nodes(admin, members)
            start_nodes(admin, members)
        admin.expect(within(15, lambda: all(key in n.read("/run/hawser/corosync.conf.running") for n in members)),
                     "success without effect", "the key was changed with success, but corosync runs with the old one")


def add_fence(admin: Admin, node: Any, device: Any) -> bool:
    parameters = ["%s=%s" % pair for pair in device.attrib.items() if pair[0] not in ("name", "agent")]
    return change(admin, node, "ccs_tool", "addfence", device.get("name"), device.get("agent"), *parameters)


def device_of(admin: Admin, node: Any) -> Any:
    use = admin.site.conf.find("clusternodes/clusternode[@name='%s']/fence/method/device" % node.name)
    return admin.site.conf.find("fencedevices/fencedevice[@name='%s']" % (use is not None and use.get("name")))


@step
def add_node(admin: Admin) -> None:
    site = admin.site
    with editing:
        spare = next((node for node in site.lab.nodes if node not in site.members), None)
        if not spare or admin.mistaken or site.shape.quorum == "qnetd":
            raise Skipped("there is no spare machine, the file is wrong, or the cluster must stay a pair")
        admin.rest()
        node, device = admin.terminal(), device_of(admin, site.members[0])
        if site.shape.fencing == "bmc":
            device = life_file.bmc_device(spare.number)
            device.set("name", "bmc%d-%s" % (spare.number, site.conf.get("config_version")))
            if not add_fence(admin, node, device):
                return
        words = ["-n", str(spare.number), "-f", device.get("name"), spare.name]
        words = ["-a", spare.name + "-priv"] * (site.shape.links == 2) + words
        admin.ask(node, "ccs_tool", "addnode", "-o", life_updates.NEXT, *words)
        spare.boot()
        admin.before_edit = None
        with reviewed(admin, node, life_updates.NEXT):
            if not change(admin, node, "ccs_tool", "addnode", *words):
                return
            site.members.append(spare)
            admin.read_conf(node)
        admin.copy(node, spare, os.path.dirname(CLUSTER_CONF))
        start_nodes(admin, [spare], "enable", "--now")
        if site.shape.outside and spare in site.domain():
            return_to_domains(admin, spare)


def return_to_domains(admin: Admin, node: Any) -> None:
    """delnode has taken the node out of the restricted domains, and addnode does not put it back."""
    conf = copy.deepcopy(admin.site.conf)
    for domain in conf.findall("rm//failoverdomain[@restricted='1']"):
        domain.append(domain.makeelement("failoverdomainnode", {"name": node.name, "priority": "9"}))
    admin.right_conf = conf
    life_updates.send(admin, conf)


@step
def remove_node(admin: Admin, role: str) -> None:
    site = admin.site
    with editing:
        gone = admin.member(role)
        if (len(whole_cluster(admin)) < (4 if site.shape.fencing == "watchdog" else 3)
                or len(set(site.domain()) - {gone}) < 2):
            raise Skipped("too few nodes would remain")
        node, device = admin.terminal(but=gone), device_of(admin, gone)
        stop_nodes(admin, [gone], "disable", "--now")
        admin.before_edit = None
        if not change(admin, node, "ccs_tool", "delnode", gone.name):
            start_nodes(admin, [gone], "enable", "--now")
            return
        site.members.remove(gone)
        admin.stopped.discard(gone)
        admin.read_conf(node)
        if site.shape.fencing == "bmc":
            change(admin, node, "ccs_tool", "delfence", device.get("name"))
        admin.type(gone, "find", "/etc/cluster", "/var/lib/hawser", "-mindepth", "1", "-delete")


@step
def replace_device(admin: Admin, role: str) -> None:
    with editing:
        victim = admin.member(role)
        node, device = admin.terminal(), device_of(admin, victim)
        if admin.site.shape.fencing != "bmc" or admin.mistaken:
            raise Skipped("the node has no BMC in the file")
        admin.must(node, "ccs_tool", "delfence", "-C", device.get("name"))
        saved = life_file.text_of(admin.site.conf)
        if not add_fence(admin, node, device):
            node.write(CLUSTER_CONF, saved, 0o640)
            return
        admin.expect(admin.type(node, "fence_node", "-S", victim.name).code == 0 or not victim.is_up(),
                     "success without effect", "the replaced device of %s does not answer" % victim.name)


@step
def drill(admin: Admin, role: str) -> None:
    victim, begun = admin.member(role), time.time()
    node = admin.terminal(but=victim)
    admin.judge.concern({victim.name})
    result = admin.type(node, "fence_tool", "drill", victim.name)
    admin.expect(result.code != 0 or victim.bmc.offs(begun), "success without effect",
                 "fence_tool drill reported success, but %s kept its power" % victim.name)
    admin.quiet = False


@step
def restore_node(admin: Admin, role: str) -> None:
    """The node has lost its files, and gets /etc/cluster from a running one."""
    with editing:
        whole_cluster(admin)
        node = admin.member(role)
        source = admin.terminal(but=node)
        stop_nodes(admin, [node])
        admin.must(node, "find", "/etc/cluster", "/var/lib/hawser", "-mindepth", "1", "-delete")
        admin.copy(source, node, os.path.dirname(CLUSTER_CONF))
        start_nodes(admin, [node])


def backup_commands(admin: Admin, node: Any) -> tuple[list[str], list[str]]:
    """The commands for a backup and for its restore. The guide of a release without `ccs_tool backup` uses tar."""
    if "backup" in admin.ask(node, "ccs_tool", "--help").out.split():
        return ["ccs_tool", "backup", BACKUP], ["ccs_tool", "restore", "-y", BACKUP]
    return (["tar", "-C", "/", "-czf", BACKUP, "etc/cluster", "var/lib/hawser"],
            ["tar", "-C", "/", "-xzf", BACKUP, "etc/cluster"])


@step
def restore_cluster(admin: Admin, *edits: str) -> None:
    """A backup, then EDITS, and then the backup is restored on all nodes."""
    with editing:
        nodes, saved = whole_cluster(admin), admin.site.conf
        backup, restore = backup_commands(admin, nodes[0])
        if any(result.code != 0 for result in admin.everywhere(nodes, *backup)):
            raise Skipped("a node has made no backup")
        life_updates.send(admin, life_updates.edited(admin, edits))
        stop_nodes(admin, nodes)
        unpacked = admin.everywhere(nodes, *restore)
        start_nodes(admin, nodes)
        admin.site.conf, admin.before_edit, admin.unsure = saved, None, True
        admin.rest(time.time())
        if admin.quiet and all(result.code == 0 for result in unpacked) and life_updates.differing(admin, nodes):
            admin.judge.report(4, "success without effect", "after the guide's restore, the backup is not in force")
        admin.read_conf(nodes[0])


@step
def rotate_logs(admin: Admin, role: str) -> None:
    admin.rest()
    node, begun, log = admin.member(role), time.time(), "rgmanager.log"
    before = daemons(admin, node)
    admin.must(node, "logrotate", "--force", lab_release.INSTALLED + "/share/hawser/hawser.logrotate")
    for package in life_packages.used(admin.site.shape).values():
        admin.type(node, "logrotate", "--force", package.logrotate)
    for option in ("-l", "-u"):  # rgmanager logs both
        admin.ask(node, "clusvcadm", option)
    admin.expect("rgmanager" not in before or within(5, lambda: node.log(log)), "success without effect",
                 "logrotate reported success, but rgmanager does not write to the new " + log)
    admin.rest(time.time())
    admin.expect(daemons(admin, node) == before and not admin.judge.changed_since(begun), "side effect",
                 "logrotate restarted a daemon or touched %s" % sorted(admin.judge.changed_since(begun)))


@step
def inspect(admin: Admin, role: str) -> None:
    """The guide's commands that only read. Each must answer, and change nothing."""
    admin.rest()
    node, begun = admin.member(role), time.time()
    for command in ("clustat --availability", "clustat --resources", "clustat --history", "fence_tool ls --why",
                    "clusvcadm --why " + admin.service("db"), "cman_tool nodes", "cman_tool status", "ccs_tool history",
                    "fence_check", "rg_test simulate %s --crash %s" % (CLUSTER_CONF, node.name)):
        admin.expect(admin.ask(node, *command.split(), timeout=60).code is not None, "no answer",
                     command + " did not end in 60 s")
    admin.expect(not admin.judge.changed_since(begun), "side effect", "a command that only reads touched a service")


@step
def run(admin: Admin, role: str, program: str, *arguments: str) -> None:
    """Any command, for a story that is written by hand. No seed draws it, and its effect is not judged."""
    admin.type(admin.member(role), program, *arguments)
    admin.quiet = False


@step
def upgrade(admin: Admin, role: str) -> None:
    node, stage = admin.member(role), admin.site.stage
    admin.log("%s# apt install ./hawser_*.deb" % node.name)
    lab_release.install(node, stage)
    admin.type(node, "systemctl", "daemon-reload")
    admin.type(node, "systemctl", "try-restart", "ccsd.service", "cmannotifyd.service")
    said = " ".join(admin.type(node, "cman_tool", "check", "--upgrade").out.split())
    for advice, what in (("out of /etc/fstab on each node", "fstab"), ("disable that server on each", "postgresql is")):
        for left in admin.forgotten() if advice in said else ():
            if what in left.what:
                admin.clean_up(left)
    life_commands.drain_node(admin, node)
    stop_nodes(admin, [node])
    start_nodes(admin, [node])
    life_commands.undrain_node(admin, node)
    programs = [admin.ask(node, "readlink", "/proc/%d/exe" % pid).out
                for name, pid in daemons(admin, node).items() if name != "corosync"]
    is_new = bool(programs) and all(program.startswith(stage + "/") for program in programs)
    admin.log("SEEN: %s runs %s" % (node.name, "the new release" if is_new else "".join(programs).split()))
    admin.expect(is_new, "success without effect", "after its upgrade %s does not run the new release" % node.name)
