# SPDX-License-Identifier: GPL-2.0-or-later
"""The parts of a check that have passed, for `./check --resume`. They count only for the same files and options."""
import hashlib
import json
import os
import subprocess
import threading


def digest(top: str, options: str) -> str | None:
    """Of the options and of all files that git does not ignore. None: TOP is no git tree."""
    listed = subprocess.run(["git", "-C", top, "ls-files", "-zco", "--exclude-standard"], capture_output=True,
                            text=True, check=False)
    if listed.returncode:
        return None
    total = hashlib.sha256(options.encode())
    for name in sorted(listed.stdout.split("\0")):
        if os.path.isfile(os.path.join(top, name)):
            with open(os.path.join(top, name), "rb") as f:
                total.update(name.encode() + hashlib.sha256(f.read()).digest())
    return total.hexdigest()


class Journal:
    """`passed` maps a part to the number of its tests."""

    def __init__(self, folder: str, key: str, resume: bool) -> None:
        self.path = "%s/%s.json" % (folder, key)
        self.lock = threading.Lock()
        self.passed: dict[str, int] = {}
        if resume and os.path.exists(self.path):
            with open(self.path, encoding="utf-8") as f:
                self.passed = json.load(f)
        os.makedirs(folder, exist_ok=True)
        self.store()

    def store(self) -> None:
        with open(self.path + ".new", "w", encoding="utf-8") as f:
            json.dump(self.passed, f)
        os.replace(self.path + ".new", self.path)

    def record(self, part: str, tests: int) -> None:
        with self.lock:
            self.passed[part] = tests
            self.store()
