# SPDX-License-Identifier: GPL-2.0-or-later
"""The file of results: a JSON object that holds a record for each story and side."""
import fcntl
import json
import math
import os
from typing import Any, NamedTuple

from .peers_verdict import Result

SIDES = ("hawser", "peer")
MAX_BYTES = 1 << 22


class Record(NamedTuple):
    version: str
    machine: str
    load: float  # the highest load average at the end of a run
    runs: list[Result]


Records = dict[str, dict[str, Record]]  # by story and side


class StoreError(Exception):
    pass


def parse_result(values: dict[str, Any]) -> Result:
    for field in Result._fields:
        if not isinstance(values[field], (int, float)) or not 0 <= values[field] < math.inf:
            raise ValueError("%s cannot be %r" % (field, values[field]))
    return Result(**values)


def parse_record(side: str, values: dict[str, Any]) -> Record:
    if side not in SIDES or not values["runs"]:
        raise ValueError("the side %r is unknown or has no runs" % side)
    return Record(str(values["version"]), str(values["machine"]), float(values["load"]),
                  [parse_result(run) for run in values["runs"]])


def load(path: str) -> Records:
    """A file that does not exist yet, or is empty, has no records."""
    if not os.path.exists(path):
        return {}
    if not os.path.isfile(path):
        raise StoreError("%s is not a regular file; name another one" % path)
    try:
        with open(path, encoding="utf-8") as f:
            return {story: {side: parse_record(side, values) for side, values in sides.items()}
                    for story, sides in json.loads(f.read(MAX_BYTES) or "{}").items()}
    except OSError as error:
        raise StoreError("cannot read %s: %s" % (path, error.strerror)) from None
    except (ValueError, TypeError, KeyError, AttributeError, RecursionError) as error:
        why = "%s is missing" % error if isinstance(error, KeyError) else error
        raise StoreError("%s holds no results of bench/peers (%s); name another file" % (path, why)) from None


def merged(old: Records, new: Records) -> Records:
    return {story: old.get(story, {}) | new.get(story, {}) for story in old | new}


def to_json(records: Records) -> str:
    return json.dumps({story: {side: record._asdict() | {"runs": [run._asdict() for run in record.runs]}
                               for side, record in sides.items()} for story, sides in records.items()},
                      indent=1, sort_keys=True) + "\n"


def save(path: str, new: Records) -> None:
    """Replaces the NEW records and keeps all others, also those that another process has saved meanwhile."""
    path = os.path.realpath(path)
    try:
        folder = os.open(os.path.dirname(path), os.O_RDONLY)
        try:
            fcntl.flock(folder, fcntl.LOCK_EX)
            text = to_json(merged(load(path), new))
            with open(path + ".new", "w", encoding="utf-8") as f:
                f.write(text)
            os.replace(path + ".new", path)
        finally:
            os.close(folder)
    except OSError as error:
        raise StoreError("cannot write %s: %s" % (path, error.strerror)) from None
