# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks JSON against the installed hawser.schema.json. Unlike a user's validator, it refuses unknown keys."""
import functools
import json
from typing import Any

import jsonschema

from .lab_cluster import STAGE
from .lab_state import LabError, read_file


def _close(node: dict[str, Any]) -> dict[str, Any]:
    return {"additionalProperties": False, **node} if "properties" in node else node


@functools.cache
def _schema() -> dict[str, Any]:
    schema: dict[str, Any] = json.loads(read_file(STAGE + "/share/hawser/hawser.schema.json"), object_hook=_close)
    jsonschema.Draft202012Validator.check_schema(schema)
    return schema


def check(name: str, value: Any) -> Any:
    """Returns VALUE if it fits the definition NAME."""
    for error in jsonschema.Draft202012Validator({**_schema(), "$ref": "#/$defs/" + name}).iter_errors(value):
        cause = jsonschema.exceptions.best_match([error])
        raise LabError(f"{name} does not fit conf/hawser.schema.json at {list(cause.absolute_path)}: {cause.message}")
    return value
