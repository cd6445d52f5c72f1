# SPDX-License-Identifier: GPL-2.0-or-later
"""The parts of a check that have passed, for `./check --resume`. They count only for the same files and options."""
import hashlib
import os
import shutil
import subprocess
import urllib.parse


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
    """One file for each part, with the number of its tests. So several runs can share the journal."""

    def __init__(self, folder: str, key: str, resume: bool) -> None:
        self.folder = os.path.join(folder, key)
        if not resume and os.path.exists(self.folder):
            shutil.rmtree(self.folder)
        os.makedirs(self.folder, exist_ok=True)

    def path(self, part: str) -> str:
        return os.path.join(self.folder, urllib.parse.quote(part, safe=""))

    def passed(self, part: str) -> int | None:
        """None: the part has not passed."""
        try:
            with open(self.path(part), encoding="ascii") as f:
                return int(f.read())
        except (FileNotFoundError, ValueError):  # an interrupted write leaves an empty file
            return None

    def record(self, part: str, tests: int) -> None:
        with open(self.path(part), "w", encoding="ascii") as f:
            f.write("%d\n" % tests)
