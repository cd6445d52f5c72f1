# SPDX-License-Identifier: GPL-2.0-or-later
"""A client of the web console, on the machine that serves it."""
import json
import time
from typing import Any, Callable

from .vm_machine import Machine

# The image has no curl. $1: method and path; $2: body; the other headers are in /run/headers.
CALL = r"""#!/bin/sh
{ printf '%s HTTP/1.0\r\nHost: localhost:3636\r\nContent-Type: application/json\r\nContent-Length: %d\r\n' "$1" ${#2}
  cat /run/headers; printf '\r\n%s' "$2"; } | openssl s_client -quiet -connect 127.0.0.1:3636 2>/dev/null
"""


def call(machine: Machine, request: str, status: int = 200, **body: object) -> Any:
    """The answer, which must have this status. A login's answer is used for the calls after it."""
    said = machine.sh(f"call '{request}' '{json.dumps(body) if body else ''}' || true", 400).out
    head, _, text = said.replace("\r", "").partition("\n\n")
    assert f" {status} " in head.partition("\n")[0], said
    answer = json.loads(text)
    if "Set-Cookie: " in head:
        cookie = head.split("Set-Cookie: ")[1].split(";")[0]
        machine.write("/run/headers", f"Cookie: {cookie}\r\nX-Hawser-Token: {answer['token']}\r\n")
    return answer


def await_state(machine: Machine, wanted: Callable[[Any], bool]) -> Any:
    """Reads the stream, as the page does. Single calls are so far apart here that the console drops its state."""
    stream = machine.begin("echo $$ >/run/stream.pid; call 'GET /api/stream'")
    end = time.monotonic() + 180
    while True:
        said = machine.result(stream, 1)
        states = [json.loads(line) for line in said.out.split("\n")[:-1] if line.startswith("{")]
        found = next(filter(wanted, states), None)
        if found or time.monotonic() > end:
            break
    machine.sh("kill -TERM -$(cat /run/stream.pid)")
    assert found, states[-1]["errors"] if states else said
    return found


def log_in(machine: Machine) -> None:
    """As anna, an administrator."""
    machine.write("/usr/local/bin/call", CALL, 0o755)
    machine.sh(": >/run/headers; id anna || useradd -M -G haclient anna; echo anna:vm-password | chpasswd -c SHA256")
    call(machine, "POST /api/login", user="anna", password="vm-password")
