# SPDX-License-Identifier: GPL-2.0-or-later
"""Edits of cluster.conf, drawn from the schema and from the names that exist at the site. No I/O."""
import copy
import random
from typing import Iterator, NamedTuple
from xml.etree.ElementTree import Element

from . import life_file
from .life_schema import Schema, Tags

Edit = tuple[str, ...]
USAGE = """
    set PATH ATTRIBUTE VALUE    unset PATH ATTRIBUTE    rename PATH NAME
    add PATH XML                remove PATH             move PATH PARENT
    A PATH is an XPath below <cluster>. A rename also changes what refers to the element."""
ARGUMENTS = {"set": 3, "unset": 2, "rename": 2, "add": 2, "remove": 1, "move": 2}
# What is edited, and how often. Other types of resource need programs that the site does not have.
WEIGHTS = {"service": 8, "fs": 8, "script": 4, "ip": 3, "postgres-8": 2, "lvs": 1, "action": 1, "rm": 1,
           "nginx": 2, "systemd": 3, "ocf": 5,
           "failoverdomains": 1, "failoverdomain": 2, "failoverdomainnode": 2, "clusternodes": 1, "clusternode": 2,
           "altname": 1, "fence": 1, "method": 1, "device": 1, "fencedevices": 1, "fencedevice": 2}
# With these a file gives up a promise, or the attribute has a step of its own.
NOT_EDITED = {"missing_as_off", "maintenance", "ref", "__on_failure", "fabric"}
CONTAINERS = ("service", "failoverdomain", "clusternode", "fence", "method")
REFERENCES = {"service": (("service", "depend"), ("service", "with"), ("service", "apart")),
              "failoverdomain": (("service", "domain"),), "fencedevice": (("device", "name"),),
              "clusternode": (("failoverdomainnode", "name"),)}


class Place(NamedTuple):
    element: Element
    path: str
    tags: Tags


def places(parent: Element, path: str = "", tags: Tags = ()) -> Iterator[Place]:
    for tag in dict.fromkeys(child.tag for child in parent if child.tag in WEIGHTS):
        for position, child in enumerate(parent.findall(tag), 1):
            key = next((name for name in ("name", "address") if name in child.attrib), None)
            step = tag + ("[@%s='%s']" % (key, child.get(key)) if key else "[%d]" % position if position > 1 else "")
            yield Place(child, path + step, (*tags, tag))
            yield from places(child, path + step + "/", (*tags, tag))


def apply(conf: Element, edit: Edit) -> bool:
    """False: the file has no such element, and stays as it is."""
    verb, path, *rest = edit
    element = conf.find(path)
    if element is None:
        return False
    parent = next(e for e in conf.iter() if element in list(e))
    if verb == "set":
        element.set(*rest)
    elif verb == "unset":
        element.attrib.pop(rest[0], None)
    elif verb == "rename":
        for tag, attribute in REFERENCES.get(element.tag, ()):
            for user in conf.iter(tag):
                kind, colon, name = user.get(attribute, "").rpartition(":")
                if name == element.get("name"):
                    user.set(attribute, kind + colon + rest[0])
        element.set("name", rest[0])
    elif verb == "add":
        element.append(life_file.parse(rest[0]))
    elif verb == "remove":
        parent.remove(element)
    else:
        target = conf.find(rest[0])
        if target is None or target in element.iter():
            return False
        parent.remove(element)
        target.append(element)
    return True


def split(words: tuple[str, ...]) -> list[Edit]:
    """The edits of one update."""
    edits = []
    while words:
        count = 1 + ARGUMENTS.get(words[0], len(words))
        if count > len(words):
            raise ValueError("%r is no edit, or lacks an argument; see --steps" % " ".join(words))
        edits.append(words[:count])
        words = words[count:]
    return edits


class Editor:
    """Draws edits of one file."""

    def __init__(self, schema: Schema, dice: random.Random, conf: Element) -> None:
        self.schema, self.dice, self.conf = schema, dice, copy.deepcopy(conf)

    def draw(self) -> Edit:
        """One edit that changes the file. The next one builds on it."""
        verbs = {self.change: 5, self.mistype: 2, self.unset: 1, self.rename: 2, self.add: 3, self.remove: 2,
                 self.move: 4}
        everywhere = list(places(self.conf))
        verb = self.dice.choices(list(verbs), list(verbs.values()))[0]
        for place in self.dice.choices(everywhere, [self.weight(place) for place in everywhere], k=20):
            edit, changed = verb(place), copy.deepcopy(self.conf)
            if (edit and apply(changed, edit) and life_file.text_of(changed) != life_file.text_of(self.conf)
                    and not life_file.fences_another_machine(changed)):
                self.conf = changed
                return edit
        return self.draw()

    def weight(self, place: Place) -> float:
        """A kind of element is as likely in a large cluster as in a small one."""
        return WEIGHTS[place.element.tag] / sum(1 for _ in self.conf.iter(place.element.tag))

    def names(self, tag: str) -> list[str]:
        return [e.attrib["name"] for e in self.conf.iter(tag) if "name" in e.attrib]

    def new_name(self) -> str:
        return "x%d" % self.dice.randrange(1000)

    def site_values(self, tag: str, attribute: str) -> list[str]:
        """What an administrator of this site might write where the schema allows any text."""
        services = ["service:" + name for name in self.names("service")]
        if attribute == "name":
            return {"failoverdomainnode": self.names("clusternode"), "device": self.names("fencedevice"),
                    "action": ["status"], "clusternode": ["n6"], "altname": ["n6-priv"]}.get(tag, [self.new_name()])
        if tag in ("device", "fencedevice"):
            return {"agent": ["fence_ipmilan"], "ipaddr": ["10.77.2.99"], "action": ["off", "reboot"],
                    "delay": ["1", "5"], "power_wait": ["0", "1", "2"]}.get(attribute, [])
        if attribute == "replication" and self.conf.find("rm/service[@replication]") is not None:
            return ["sync", "strict"]  # async may lose writes
        return {"device": [life_file.DEVICE % name for name in ("spare", *life_file.DISKS)],
                "mountpoint": [life_file.MOUNTPOINTS[name] for name in ("spare", *life_file.DISKS)],
                "options": ["noatime", "nodev", "noatime,nosuid"], "fstype": ["ext4"],
                "address": list(life_file.SPARE_ADDRESSES), "domain": self.names("failoverdomain"),
                "file": [life_file.TOOL_SCRIPT, life_file.LOCAL_SCRIPT] if tag == "script" else [],
                "depend": services, "with": services, "apart": services, "nodeid": ["6"],
                "health_gateway": ["10.77.0.150"], "health_disks": [life_file.DEVICE % "db"]}.get(attribute, [])

    def possible(self, tags: Tags) -> dict[str, list[str]]:
        """The attributes for which there is a value to write."""
        found = {name: self.site_values(tags[-1], name) or list(attribute.values)
                 for name, attribute in self.schema.attributes(tags).items() if name not in NOT_EDITED}
        return {name: values for name, values in found.items() if values}

    def change(self, place: Place) -> Edit | None:
        possible = self.possible(place.tags)
        possible.pop("name", None)
        if not possible:
            return None
        # The attributes that all resources share begin with "__"; they are the rarer ones.
        name = self.dice.choices(list(possible), [0.3 if name.startswith("__") else 1 for name in possible])[0]
        return "set", place.path, name, self.dice.choice(possible[name])

    def mistype(self, place: Place) -> Edit | None:
        """The end of a value changes, so a path stays in its folder."""
        values = sorted(life_file.settings(place.element))
        if not values:
            return None
        name, value = self.dice.choice(values)
        return "set", place.path, name, self.dice.choice([value[:-1], value + value[-1:]])

    def unset(self, place: Place) -> Edit | None:
        names = sorted(set(place.element.attrib) - NOT_EDITED)
        return ("unset", place.path, self.dice.choice(names)) if names else None

    def rename(self, place: Place) -> Edit | None:
        if "name" not in place.element.attrib or place.element.tag == "action":
            return None
        return "rename", place.path, self.new_name()

    def new_element(self, tags: Tags) -> Element | None:
        """With the attributes that it needs, seldom another, and a child where it would otherwise be empty."""
        element, possible = Element(tags[-1]), self.possible(tags)
        for name, attribute in self.schema.attributes(tags).items():
            if attribute.required and name not in possible:
                return None
            if name in possible and (attribute.required or name in ("name", "nodeid") or self.dice.random() < 0.03):
                element.set(name, self.dice.choice(possible[name]))
        allowed = [tag for tag in self.schema.children(tags) if tag in WEIGHTS]
        if allowed and (element.tag in CONTAINERS or self.dice.random() < 0.2):
            child = self.new_element((*tags, *self.dice.choices(allowed, [WEIGHTS[tag] for tag in allowed])))
            element.extend([] if child is None else [child])
        return element

    def parent_for(self, tag: str) -> Place | None:
        found = [place for place in places(self.conf) if tag in self.schema.children(place.tags)]
        return self.dice.choices(found, [self.weight(place) for place in found])[0] if found else None

    def add(self, place: Place) -> Edit | None:
        """Another element of the same kind, wherever it may stand."""
        parent = self.parent_for(place.element.tag)
        element = self.new_element((*parent.tags, place.element.tag)) if parent else None
        if not parent or element is None:
            return None
        return "add", parent.path, life_file.text_of(element).strip().replace('"', "'")

    def remove(self, place: Place) -> Edit | None:
        return ("remove", place.path) if len(place.tags) > 1 else None

    def move(self, place: Place) -> Edit | None:
        parent = self.parent_for(place.element.tag)
        return ("move", place.path, parent.path) if parent and place.element not in list(parent.element) else None
