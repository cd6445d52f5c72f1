# SPDX-License-Identifier: GPL-2.0-or-later
"""What the tools show, and the commands that they advise."""
import os
import re
import time
from typing import Any, Iterable

from .life_admin import Admin

Command = tuple[str, ...]
TOOLS = r"\b(?:clusvcadm|ccs_tool|cman_tool|fence_tool|fence_node|fence_ack_manual|systemctl)\b"
# A command ends at the first word that is none of these, no option, no number and no name of the cluster.
WORDS = {"start", "stop", "restart", "enable", "join", "leave", "expected", "maintenance", "off", "rgmanager", "fenced",
         "cman", "ccsd", "dlmd", "hawser.target"}
START = ("systemctl", "start", "hawser.target")
# The remedy for a change that corosync cannot take over while it runs.
RESTART_ALL = "stop hawser.target on all nodes and then start it"
# The administrator promises that a node is off.
NEEDS_NODE_OFF = ("fence_ack_manual", "expected")
WALK_SECONDS = 30  # to the machine, to make sure of that
AGAIN_SECONDS = 20
START_SECONDS = 40


def commands_in(text: str, names: Iterable[str]) -> list[Command]:
    """The commands in TEXT that can be typed as they stand. One that lacks its last argument cannot."""
    known = WORDS | set(names)
    found = []
    for match in re.finditer(TOOLS + r"(?=((?: [\w:@.-]*\w)+))", text):
        words = [match.group(0)]
        for word in match.group(1).split():
            if word not in known and not re.fullmatch(r"--?[a-zA-Z][\w-]*|\d+", word):
                break
            words.append(word)
        if len(words) > 1 and (not words[-1].startswith("-") or words[1:] == ["-u"]):
            found.append(tuple(words))
    return list(dict.fromkeys(found))


def problems(status: Any) -> list[str]:
    """What `clustat --json` shows that is not in order."""
    if not status or not status["quorate"] or not status["rgmanager"]:
        return ["no quorum or no rgmanager"]
    found = ["%s is away" % n["name"] for n in status["nodes"] if not (n["online"] and n["rgmanager"])]
    found += ["maintenance"] * bool(status.get("maintenance"))
    return found + ["%s is %s" % (s["name"], s["state_name"]) for s in status["services"]
                    if s["state_name"] != "started" or s["frozen"] or s["partial"] or s["waits_for"]]


def may_explain(text: str, service: str, services: Iterable[str]) -> bool:
    """A problem that names only other services does not show the outage of SERVICE."""
    named = set(re.findall(r"[\w-]+", text)) & set(services)
    return not named or service in named


def check_findings(admin: Admin, node: Any) -> dict[str, str] | None:
    """Faults and warnings of `cman_tool check`, each with its remedy. None: it gave no report."""
    report = admin.ask_json(node, "cman_tool", "check")
    # What may fail later explains no outage now.
    return report and {f["text"]: f["remedy"] for f in report["findings"] if f["verdict"] == "fault"
                       or f["verdict"] == "warning" and f["part"] not in ("cluster", "survival")}


class Advice:
    """Reads the tools on each node, and types what they advise: twice at most during the faults, and twice after."""

    def __init__(self, admin: Admin) -> None:
        self.admin = admin
        self.first_shown: dict[Command, float] = {}
        self.typed: dict[Command, list[float]] = {}

    def complaints(self, node: Any) -> list[str]:
        """One text for each problem that the tools on NODE know."""
        admin = self.admin
        listed = (admin.ask_json(node, "clustat", "--problems") or {}).get("problems", ())
        found = ["{title}: {cause}; {remedy}".format(**problem) for problem in listed]
        for service in {problem["about"].get("service") for problem in listed} - {None}:
            found += admin.ask(node, "clusvcadm", "--why", service).out.splitlines()
        if node not in admin.running():
            found += ["%s: %s; %s" % (node.name, *pair) for pair in (check_findings(admin, node) or {}).items()]
        return found

    def remember(self) -> bool:
        """Undoes the forgotten work that a tool names. True: there was some."""
        admin, count = self.admin, len(self.admin.leftovers)
        removed = [left for left in admin.leftovers if left.node not in admin.site.members and left.boot is not None]
        nodes = admin.awake({left.node for left in admin.forgotten()} | set(admin.running()[:1] if removed else ()))
        texts = [text for found in admin.pool.map(self.complaints, nodes) for text in found]
        for left in admin.forgotten() + removed:
            if (left.node in nodes or left in removed and left.node.is_up()) and (
                    text := next(filter(left.is_named_in, texts), None)):
                admin.log("remembers that %s, since a tool says: %s" % (left, text.strip()))
                admin.clean_up(left)
                self.typed.clear()  # a remedy that has failed may work now
        return len(admin.leftovers) < count

    def follow(self) -> bool:
        """True: something was typed."""
        admin = self.admin
        advised: list[Command] = []
        for node in admin.awake(admin.site.members):
            text = admin.shown(node)
            if "runs with another key" in text and self.bring_key(node):
                return True
            services = re.findall(r"\bservice:[\w@-]+", text)
            names = [n.name for n in admin.site.lab.nodes] + services + [s.partition(":")[2] for s in services]
            found = [command for command in commands_in(text, names) if "--why" not in command]
            advised += found
            commands = [c for c in found if self.is_due(c) and self.applies(c, text)]
            for command in commands:
                self.type(node, command)
            if commands:
                return True
        # Advice that has gone and comes back is about a new situation, and needs a new walk.
        self.first_shown = {command: when for command, when in self.first_shown.items() if command in advised}
        return False

    def bring_key(self, node: Any) -> bool:
        """Types the remedy for a missed change of the key. True: it was typed.

        It restarts no node that serves, and none whose vote a serving node may need.
        """
        admin = self.admin
        remedy = " ".join((check_findings(admin, node) or {}).values())
        found = re.search(r"on (\S+): scp -p root@([^:]+):(\S+) \S+; then restart hawser.target on (\S+)", remedy)
        members = {member.name: member for member in admin.awake(admin.site.members)}
        if not found or not {found[1], found[2]} <= members.keys():
            return False
        names = [found[4]] if found[4] in members else [found[1], found[2]]
        serving = [member for member in members.values() if admin.serves(member.name)]
        idle = [members[name] for name in names if not any(self.sees(members[name], other) for other in serving)]
        if not idle or not self.is_due(command := ("scp", found[2], found[1])):
            return False
        self.note(command)
        admin.log("a tool on %s advises: %s" % (node.name, remedy))
        admin.copy(members[found[2]], members[found[1]], os.path.dirname(found[3]))
        admin.type(idle[0], "systemctl", "restart", "hawser.target")
        return True

    def awaiting_their_disk(self) -> list[Any]:
        """The services that run on, since the disk of an update would hide what they have written without it."""
        nodes = self.admin.running()
        status = self.admin.ask_json(nodes[0], "clustat") if nodes else None
        return [s for s in (status or {}).get("services", ())
                if s["state_name"] == "started" and "holds the data of a running process" in (s["waits_for"] or "")]

    def return_to_disk(self) -> bool:
        """What was written during a mistake is given up. True: something was typed."""
        services = self.awaiting_their_disk() if self.admin.site.file_is_right() else []
        commands = [c for s in services for c in commands_in(s["remedy"], [s["name"], s["name"].partition(":")[2]])
                    if self.is_due(c)]
        for command in commands:
            self.type(self.admin.terminal(), command)
        return bool(commands)

    def applies(self, command: Command, text: str) -> bool:
        """Heeds the condition with which a node that has booted alone advises to fence its peer.

        A start that is under way gets time, although the tools say how to end it.
        """
        if re.search(r"(?m)^ *%s .* starting\b" % re.escape(command[-1]), text):
            return time.time() > self.first_shown[command] + START_SECONDS
        is_conditional = "if it serves nothing, go on alone: " + " ".join(command) in text
        return not is_conditional or not self.admin.serves(command[-1])

    def is_due(self, command: Command) -> bool:
        shown, times = self.first_shown.setdefault(command, time.time()), self.typed.get(command, [])
        if set(command) & set(NEEDS_NODE_OFF) and time.time() < shown + WALK_SECONDS:
            return False
        return len(times) < 2 and all(time.time() > when + AGAIN_SECONDS for when in times)

    def note(self, command: Command) -> None:
        self.typed.setdefault(command, []).append(time.time())
        self.first_shown.pop(command, None)

    def type(self, node: Any, command: Command) -> None:
        admin = self.admin
        self.note(command)
        admin.log("a tool on %s advises: %s" % (node.name, " ".join(command)))
        if set(command) & set(NEEDS_NODE_OFF):
            for other in admin.site.members:
                if other.name in command or "expected" in command and not self.sees(node, other):
                    admin.log("makes sure that %s is off" % other.name)
                    other.crash()
        if command == START:  # it waits for quorum, so it is typed at once on all nodes that need it
            admin.everywhere({node} | set(admin.awake(admin.site.members)) - set(admin.running()), *command)
        else:
            admin.type(node, *command, text="absolutely\n")

    def sees(self, node: Any, other: Any) -> bool:
        status = self.admin.ask_json(node, "clustat") or {}
        return other is node or any(n["name"] == other.name and n["online"] for n in status.get("nodes", ()))
