# SPDX-License-Identifier: GPL-2.0-or-later
"""What cluster.rng allows in an element: its children, its attributes and small values for them."""
import functools
import re
import xml.etree.ElementTree as ElementTree
from typing import Iterator, NamedTuple
from xml.etree.ElementTree import Element

RNG = "{http://relaxng.org/ns/structure/1.0}"
OURS = "{hawser}"
SMALL_VALUES = ("0", "1", "2", "3", "5")

Tags = tuple[str, ...]


class Attribute(NamedTuple):
    required: bool
    values: tuple[str, ...]  # empty: any text


class Schema:
    def __init__(self, path: str) -> None:
        self.defines = {d.attrib["name"]: d for d in ElementTree.parse(path).getroot().findall(RNG + "define")}

    def content(self, pattern: Element, optional: bool = False) -> Iterator[tuple[Element, bool]]:
        """The elements and attributes that PATTERN names, each with whether it is optional."""
        for part in pattern:
            if part.tag in (RNG + "element", RNG + "attribute"):
                if "name" in part.attrib and OURS + "old" not in part.attrib:
                    yield part, optional
            elif part.tag == RNG + "ref":
                yield from self.content(self.defines[part.attrib["name"]], optional)
            else:
                yield from self.content(part, optional or part.tag in (RNG + "optional", RNG + "zeroOrMore"))

    @functools.cache
    def children(self, tags: Tags) -> dict[str, Element]:
        """What may stand in the element whose path below <cluster> is TAGS."""
        return {part.attrib["name"]: part for part, _ in self.content(self.element(tags))
                if part.tag == RNG + "element"}

    def element(self, tags: Tags) -> Element:
        if not tags:
            return next(self.content(self.defines["cluster"]))[0]
        return self.children(tags[:-1]).get(tags[-1], Element("unknown"))

    @functools.cache
    def attributes(self, tags: Tags) -> dict[str, Attribute]:
        element = self.element(tags)
        found = {}
        for part, optional in self.content(element):
            if part.tag == RNG + "attribute":
                name = part.attrib["name"]
                required = not optional or OURS + "required" in part.attrib or name == element.get(OURS + "primary")
                found[name] = Attribute(required, self.values(part))
        return found

    def values(self, pattern: Element) -> tuple[str, ...]:
        found: list[str] = []
        for part in pattern.iter():
            if part.tag == RNG + "value":
                found.append(part.text or "")
            elif part.tag == RNG + "ref":
                found += self.values(self.defines[part.attrib["name"]])
            elif part.tag == RNG + "data":
                found += [value for value in SMALL_VALUES if is_number_for(part, value)]
        return tuple(found)


def is_number_for(data: Element, value: str) -> bool:
    limits = {param.attrib["name"]: param.text or "" for param in data}
    if data.get("type") == "integer":
        return int(limits.get("minInclusive", value)) <= int(value) <= int(limits.get("maxInclusive", value))
    # A pattern with Unicode classes describes text, and one that takes a word does too.
    pattern = limits.get("pattern", r"\p")
    return r"\p" not in pattern and not re.fullmatch(pattern, "word") and bool(re.fullmatch(pattern, value))
