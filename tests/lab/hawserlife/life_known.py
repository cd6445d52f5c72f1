# SPDX-License-Identifier: GPL-2.0-or-later
"""The list of known faults, which a run passes over."""
import os
import re
import tomllib
from typing import NamedTuple

from .life_judge import Finding

DEFAULT = os.path.dirname(os.path.abspath(__file__)) + "/known_faults.toml"


class KnownFault(NamedTuple):
    name: str
    issue: int
    what: str
    finding: str  # a regular expression for its start
    after: list[str]  # regular expressions that must all match the round's story, up to and with the finding

    def explains(self, finding: Finding, story: str) -> bool:
        return bool(re.match(self.finding, str(finding))) and all(re.search(pattern, story) for pattern in self.after)


def load(path: str) -> list[KnownFault]:
    try:
        with open(path, "rb") as f:
            faults = [KnownFault(name, **entry) for name, entry in tomllib.load(f).items()]
        for fault in faults:
            if not isinstance(fault.after, list):
                raise TypeError("after of %s must be a list" % fault.name)
            for pattern in (fault.finding, *fault.after):
                re.compile(pattern)
    except (OSError, TypeError, re.error, tomllib.TOMLDecodeError) as error:
        raise ValueError("%s is no list of known faults: %s" % (path, error)) from None
    return faults
