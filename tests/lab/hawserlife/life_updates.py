# SPDX-License-Identifier: GPL-2.0-or-later
"""Steps that change cluster.conf. A change is reviewed first, and what it restarts is looked up in the kernel."""
import contextlib
import copy
import re
import threading
import time
import xml.etree.ElementTree as ElementTree
from typing import Any, Iterator
from xml.etree.ElementTree import Element

from hawserlab.lab_conf import CLUSTER_CONF

from . import life_edits, life_file
from .life_admin import Admin, Skipped, step, within

NEXT = "/var/tmp/next.conf"
# One person edits the file at a time.
editing = threading.RLock()


def content(text: str) -> str:
    """A file without its version, comments and layout."""
    conf = ElementTree.fromstring(text or "<none/>")
    conf.attrib.pop("config_version", None)
    return ElementTree.canonicalize(life_file.text_of(conf), strip_text=True)


def differing(admin: Admin, nodes: list[Any]) -> list[str]:
    """The nodes whose file is not the one that was sent last."""
    wanted = content(life_file.text_of(admin.site.conf))
    return [node.name for node in nodes if content(node.read(CLUSTER_CONF)) != wanted]


def next_version(node: Any, conf: Element) -> str:
    now = node.read(CLUSTER_CONF)
    if not now:
        raise Skipped(node.name + " has no file")
    conf.set("config_version", str(int(life_file.parse(now).attrib["config_version"]) + 1))
    return life_file.text_of(conf)


def edited(admin: Admin, words: tuple[str, ...]) -> Element:
    conf = copy.deepcopy(admin.site.conf)
    if not any([life_edits.apply(conf, edit) for edit in life_edits.split(words)]):
        raise Skipped("the file has no such element")
    return conf


@contextlib.contextmanager
def reviewed(admin: Admin, node: Any, path: str) -> Iterator[None]:
    """Inside, the file at PATH is put in force. Only services that `ccs_tool diff` names may be touched by that."""
    old, begun = admin.site.conf, time.time()
    review = admin.ask_json(node, "ccs_tool", "diff", path)
    yield
    admin.rest(time.time())
    if review and admin.quiet:
        services = [s for conf in (old, admin.site.conf) for s in conf.findall("rm/service")]
        named = {thing for s in services if "service:%s" % s.get("name") in review["services"]
                 for thing in life_file.things_of(s)}
        touched = admin.judge.changed_since(begun) & {thing for s in services for thing in life_file.things_of(s)}
        if touched - named:
            admin.judge.report(4, "wrong review",
                               "ccs_tool diff named %s, but the change also started, stopped or moved %s"
                               % (", ".join(review["services"]) or "no service", ", ".join(sorted(touched - named))))


DISABLE_FIRST = r"(?:hide data|has not told) .* Run clusvcadm -d (\S+),"


def return_to_disk(admin: Admin, node: Any, result: Any, argv: tuple[str, ...]) -> Any:
    """A correction is refused while a server runs without its disk. What it has written there is given up."""
    disabled: list[str] = []
    while result.code != 0 and (advice := re.search(DISABLE_FIRST, result.err)):
        if advice[1] in disabled:
            break
        admin.log("a tool on %s advises: clusvcadm -d %s, the update, and clusvcadm -e" % (node.name, advice[1]))
        admin.quiet = False
        disabled.append(advice[1])
        admin.type(node, "clusvcadm", "-d", advice[1])
        result = admin.type(node, *argv)
    for service in disabled:
        admin.type(node, "clusvcadm", "-e", service)
    return result


def change(admin: Admin, node: Any, *argv: str) -> bool:
    """Types a command that sends a new version. True: it reported success."""
    members = admin.running()
    result = admin.type(node, *argv)
    if result.code != 0 and "ccs_tool update --lax" in result.err and argv[:2] == ("ccs_tool", "update"):
        admin.log("a tool on %s advises: ccs_tool update --lax" % node.name)
        result = admin.type(node, *argv[:2], "--lax", *argv[2:])
    if result.code != 0 and argv[:2] == ("ccs_tool", "update") and not admin.site.file_is_right():
        result = return_to_disk(admin, node, result, argv)
    if not admin.quiet:
        admin.unsure = True
    if result.code == 0:
        admin.read_conf(node)
        admin.expect(within(5, lambda: not differing(admin, members)), "success without effect",
                     "%s reported success, but %s has another file" % (" ".join(argv[:2]), differing(admin, members)))
    return bool(result.code == 0)


def may_write_elsewhere(admin: Admin, conf: Element, workload: str) -> bool:
    """CONF runs the server without its disk, or may give its address to a server that a node runs for itself."""
    return not life_file.ties_to_its_disk(conf, workload) or (
        not life_file.asks_for(conf, workload) and any(workload in found.own for found in admin.judge.look().values()))


def send(admin: Admin, conf: Element) -> bool:
    admin.rest()
    node = admin.terminal()
    node.write(NEXT, next_version(node, conf), 0o600)
    before = admin.mistaken, dict(admin.judge.untied)
    with reviewed(admin, node, NEXT):
        if not life_file.is_right(conf, admin.site.shape, admin.site.numbers()):
            admin.log("  (a mistake)")
            admin.mistaken = True
        for workload in admin.site.workloads:
            if may_write_elsewhere(admin, conf, workload):
                admin.judge.untied.setdefault(workload, time.time())
        if change(admin, node, "ccs_tool", "update", NEXT):
            return True
        if admin.quiet:
            admin.mistaken, admin.judge.untied = before
            return False
        # A fault may have ended the tool after the cluster had agreed.
        for other in admin.running():
            if other is not admin.drafter and content(other.read(CLUSTER_CONF)) == content(life_file.text_of(conf)):
                admin.read_conf(other)
                break
    return False


@step
def edit(admin: Admin, *edits: str) -> None:
    with editing:
        version, was_right = admin.site.conf.get("config_version"), admin.site.file_is_right()
        if send(admin, edited(admin, edits)) and was_right:
            admin.before_edit = version


@step
def draft(admin: Admin, role: str, *edits: str) -> None:
    """An edit is saved in a node's own file, and is not sent."""
    node = admin.member(role)

    def discard() -> None:
        admin.drafter = None
        if node.read(CLUSTER_CONF) == text and differing(admin, admin.site.members) == [node.name]:
            admin.log("discards the draft on " + node.name)
            node.write(CLUSTER_CONF, saved, 0o640)

    with editing:
        saved, text = node.read(CLUSTER_CONF), next_version(node, edited(admin, edits))
        admin.log("saves a draft in %s:%s" % (node.name, CLUSTER_CONF))
        node.write(CLUSTER_CONF, text, 0o640)
        admin.drafter = node
        admin.later(discard)
        admin.quiet = False  # the editing verbs of that node would send the draft


@step
def rollback(admin: Admin) -> None:
    """Back to the version before the last edit."""
    with editing:
        admin.rest()
        node, version = admin.terminal(), admin.before_edit
        earlier = admin.ask(node, "ccs_tool", "history", version or "0")
        if not version or earlier.code != 0:
            raise Skipped("there is no edit to undo")
        node.write(NEXT, earlier.out, 0o600)
        with reviewed(admin, node, NEXT):
            change(admin, node, "ccs_tool", "rollback", "-y", version)
        admin.before_edit = None


def correct(admin: Admin) -> None:
    """Sends the last right services, nodes and fence devices again, if a mistake is in force."""
    with editing:
        if admin.unsure:
            admin.read_conf(admin.terminal(but=admin.drafter))
        if admin.site.file_is_right():
            return
        admin.log("corrects the mistake")
        conf, right = copy.deepcopy(admin.site.conf), copy.deepcopy(admin.right_conf)
        maintenance = conf.find("rm[@maintenance]") is not None
        conf[:] = [e for e in conf if e.tag not in ("clusternodes", "fencedevices", "rm")] + [
            e for e in right if e.tag in ("clusternodes", "fencedevices", "rm")]
        for rm in conf.findall("rm"):
            rm.attrib.pop("maintenance", None)
            rm.attrib.update({"maintenance": "1"} if maintenance else {})
        admin.before_edit = None
        send(admin, conf)
