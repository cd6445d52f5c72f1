# SPDX-License-Identifier: GPL-2.0-or-later
"""Formatter, linters and type checker over the files that are new since commit SINCE.

Files from before then were written without these checks and stay as they are. A file that only moved counts as old.
"""
import os
import re
import subprocess
import threading
from collections.abc import Callable, Iterator, Sequence

TOP = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
SINCE = "885a946"
LONGEST = {".c": 130, ".h": 130}  # columns, as .editorconfig says; flake8 looks at Python

FORMAT = ["clang-format", "--dry-run", "-Werror"]
CPPCHECK = ["cppcheck", "-q", "--error-exitcode=1", "--inline-suppr", "--std=c11", "--enable=warning,portability",
            "--suppress=missingInclude", "--suppress=unknownMacro", "--suppress=ctuuninitvar"]
FLAKE8 = ["flake8", "--max-line-length=120", "--extend-ignore=E203,W503"]
MYPY = ["mypy", "--disallow-untyped-defs", "--disallow-incomplete-defs", "--ignore-missing-imports",
        "--follow-imports=silent", "--scripts-are-modules"]
# A node that is not Debian's does not look for Debian's modules by itself.
NODE = ["env", "NODE_PATH=/usr/share/nodejs:/usr/lib/nodejs"]
ESLINT = NODE + ["eslint", "--no-eslintrc", "--config", "tests/eslintrc.json", "--format", "unix"]
TSC = NODE + ["tsc", "--project", "tests/tsconfig.json"]
PAGE = "console/page/app.js"  # tsc reads all modules of the page at once; its result counts for this one


def git(*argv: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["git", "-C", TOP, *argv], capture_output=True, text=True, check=False)


def new_files() -> list[str] | None:
    """Paths below TOP, files not added to git yet too. None: this is no clone that holds SINCE."""
    added = git("diff", "--find-renames=40%", "--diff-filter=A", "--name-only", "-l20000", SINCE)
    if added.returncode:
        return None
    untracked = git("ls-files", "--others", "--exclude-standard").stdout.split()
    return sorted(p for p in set(added.stdout.split()) | set(untracked) if os.path.isfile(os.path.join(TOP, p)))


def is_python(path: str) -> bool:
    if path.endswith(".py"):
        return True
    with open(os.path.join(TOP, path), "rb") as f:
        return re.match(rb"#!.*python", f.readline(100)) is not None


def is_test(path: str) -> bool:
    return re.search(r"(^|/)(test_\w+|conftest)\.py$", path) is not None


def too_long(path: str) -> str | None:
    limit = LONGEST.get(os.path.splitext(path)[1])
    if not limit:
        return None
    with open(os.path.join(TOP, path), encoding="utf-8") as f:
        # A sentence for people stands on one line, so that it can be searched for.
        bad = [n for n, line in enumerate(f, 1)
               if len(line.rstrip("\n").expandtabs(8)) > limit and not re.search(r'"(?:[^"\\]|\\.){40,}"', line)]
    return "%s: longer than %d columns: line %s" % (path, limit, ", ".join(map(str, bad[:10]))) if bad else None


def commands(paths: list[str]) -> Iterator[tuple[str, list[str]]]:
    """(name of the check, its command) for files of one folder. A tool takes longer to start than to read a file."""
    python = [p for p in paths if is_python(p)]
    # Without a cache, most of mypy's time goes to the standard library. Two at once must not share one.
    mypy = MYPY + ["--cache-dir", "build/mypy/" + threading.current_thread().name]
    for name, argv, files in (("format", FORMAT, [p for p in paths if p.endswith((".c", ".h"))]),
                              ("cppcheck", CPPCHECK, [p for p in paths if p.endswith(".c")]),
                              ("eslint", ESLINT, [p for p in paths if p.endswith(".js")]),
                              ("flake8", FLAKE8, python),
                              ("mypy", mypy, [p for p in python if not is_test(p)])):
        if files:
            yield name, argv + files
    if PAGE in paths:
        yield "tsc", TSC


def look(paths: list[str], first: Sequence[str] = ()) -> dict[str, str | None]:
    """For each check that reads these files of one folder: what is wrong with them, or None.

    Each command begins with FIRST, and has a session of its own.
    """
    said = {"line length": "\n".join(filter(None, map(too_long, paths))) or None}
    for name, argv in commands(paths):
        done = subprocess.run([*first, *argv], cwd=TOP, capture_output=True, text=True, check=False,
                              start_new_session=True)
        text = (done.stdout + done.stderr).strip()[:4000] or "exit %d" % done.returncode
        said[name] = text if done.returncode else None
    return said


def checked(wanted: Callable[[str], object]) -> dict[str, list[str]] | None:
    """New files that one of the checks reads and that WANTED accepts, by folder."""
    found = new_files()
    if found is None:
        return None
    folders: dict[str, list[str]] = {}
    for path in filter(wanted, found):
        if path.endswith((".c", ".h", ".js")) or is_python(path):
            folders.setdefault(os.path.dirname(path) or ".", []).append(path)
    return folders
