#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Which branches of the daemons' cores does the simulator take?

hasim is built for gcov in a folder of its own, and histories are run. The report names each way of a conditional that
was never taken, and each function that was never called. A way in code that never ran is only counted, as "behind".
Ends with 1 when a history broke a promise.
"""
import argparse
import collections
import concurrent.futures
import functools
import glob
import gzip
import json
import os
import re
import subprocess
import sys
import tempfile

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
# What a core is made of is said where it is built.
CORES = (
    ("group", "lib/local.mk", "GROUP_SOURCES"),
    ("ccsd", "ccsd/local.mk", "CCSDCORE_SOURCES"),
    ("fenced", "fenced/local.mk", "FDOM_SOURCES"),
    ("rgmanager", "rgmanager/local.mk", "RGCORE_SOURCES"),
    ("qdisk", "cman/local.mk", "QDISKCORE_SOURCES"),
    ("cmand", "cman/local.mk", "CMANDCORE_SOURCES"),
    ("dlm", "dlm/local.mk", "DLMCORE_SOURCES"),
)
# Of the mixed histories few have a quorum disk, cmand or dlmd.
WORKLOADS = ([], ["--nodes", "2", "--qdisk"], ["--nodes", "3", "--qdisk"], ["--cmand"], ["--dlm"])
Way = collections.namedtuple("Way", "function text number of line")  # way NUMBER, of so many on this line


def sh(argv, **more):
    result = subprocess.run(argv, stdin=subprocess.DEVNULL, **more)
    if result.returncode:
        sys.exit("branches: %s ended with %d" % (" ".join(argv), result.returncode))


def found(folder, ending):
    """Files below the folder, also in hidden ones as libtool makes them."""
    return [os.path.join(at, name) for at, _, names in os.walk(folder) for name in sorted(names)
            if name.endswith(ending)]


def build(folder):
    """hasim with counters, without optimisation: else branches are the compiler's and not the author's."""
    os.makedirs(folder, exist_ok=True)
    quiet = {"cwd": folder, "stdout": subprocess.DEVNULL}
    if not os.path.exists(folder + "/config.status"):
        sh([TOP + "/configure", "-q", "--enable-coverage", "--disable-shared",
            "CFLAGS=-g -O0 -U_FORTIFY_SOURCE", "--sysconfdir=/etc",
            "--localstatedir=/var", "--runstatedir=/run"], **quiet)
    sh(["make", "-s", "-j%d" % os.cpu_count(), "hasim"], **quiet)
    for path in found(folder, ".gcda"):
        os.unlink(path)


def histories(folder, seeds, cases):
    """True when one of them broke a promise: it is told, and what it reached before counts."""
    def run(argv):
        return argv, subprocess.run([folder + "/hasim"] + argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)

    broken = False
    todo = [["explore", "--seeds", seeds] + more for more in WORKLOADS] + [["run", case] for case in cases]
    # Several at once: counters are added to the files under a lock, when a process ends.
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for argv, done in pool.map(run, todo):
            if done.returncode not in (0, 1):
                sys.exit("branches: hasim %s ended with %d" % (" ".join(argv), done.returncode))
            if done.returncode:
                broken = True
                print("\n".join(line for line in done.stdout.splitlines()
                                if line.startswith("seed") or argv[0] == "run"))
    return broken


@functools.lru_cache(None)
def sources():
    """{source file: core}"""
    ret = {}
    for core, makefile, variable in CORES:
        with open(os.path.join(TOP, makefile), encoding="utf-8") as f:
            match = re.search(r"^%s = ((?:.*\\\n)*.*)" % variable, f.read(), re.MULTILINE)
        if not match:
            sys.exit("branches: %s has no %s" % (makefile, variable))
        ret.update((name, core) for name in match.group(1).split() if name.endswith(".c"))
    return ret


def core_of(source):
    return sources().get(source)


def source_of(notes):
    """lib/.libs/libx_la-clu_frag.gcno was made from lib/core/clu_frag.c."""
    folder, name = os.path.split(notes.replace(".libs/", ""))
    return os.path.join(folder, name.rpartition("-")[2].replace(".gcno", ".c"))


def gcov(folder):
    """{source file: {line: [(count, ...)]}} and {source file: {function: calls}} as gcov tells it."""
    lines, functions = collections.defaultdict(dict), collections.defaultdict(dict)
    notes = [os.path.abspath(p) for p in found(folder, ".gcno") if core_of(source_of(os.path.relpath(p, folder)))]
    missing = set(sources()) - {source_of(os.path.relpath(p, folder)) for p in notes}
    if missing:
        sys.exit("branches: %s was not built for gcov in %s" % (", ".join(sorted(missing)), folder))
    with tempfile.TemporaryDirectory() as work:
        sh(["gcov", "--json-format", "--branch-probabilities", "--branch-counts"] + notes,
           cwd=work, stdout=subprocess.DEVNULL)
        for path in glob.glob(work + "/*.gcov.json.gz"):
            with gzip.open(path) as f:
                told = json.load(f)
            for one in told["files"]:
                name = os.path.relpath(os.path.join(told["current_working_directory"], one["file"]), TOP)
                if not core_of(name):
                    continue
                for function in one["functions"]:
                    functions[name][function["name"]] = function["execution_count"]
                for line in one["lines"]:
                    if line["branches"]:
                        key = line["line_number"], line.get("function_name", "")
                        lines[name].setdefault(key, []).extend(b["count"] for b in line["branches"])
    return lines, functions


def blocks(text, counts):
    """The counts of one line by conditional: a switch is one with many ways, all others have two."""
    if re.match(r"switch\b", text):
        return [counts]
    return [counts[i:i + 2] for i in range(0, len(counts), 2)]


class File:
    """All ways of one source file."""

    def __init__(self, name, lines, functions):
        self.name = name
        with open(os.path.join(TOP, name), encoding="utf-8") as f:
            self.source = [line.strip() for line in f]
        self.total = self.taken = self.behind = 0
        self.missing = []
        self.never = {f for f, n in functions.items() if n == 0}
        for (number, function), counts in sorted(lines.items()):
            text = self.source[number - 1]
            at = 0
            for block in blocks(text, counts):
                for count in block:
                    at += 1
                    self.total += 1
                    if count:
                        self.taken += 1
                    elif not any(block):
                        self.behind += 1
                    else:
                        self.missing.append(Way(function, text, at, len(counts), number))


def report(files):
    rows = {core: collections.Counter() for core, _, _ in CORES}
    for file in files:
        rows[core_of(file.name)].update(ways=file.total, taken=file.taken, behind=file.behind, never=len(file.never))
        for way in file.missing:
            print("%s:%d %s %d/%d\n\t%s" % (file.name, way.line, way.function, way.number, way.of, way.text))
        for function in sorted(file.never):
            print("%s %s never" % (file.name, function))
    rows["all"] = sum(rows.values(), collections.Counter())
    print("%-10s %7s %7s %6s %7s %s" % ("core", "ways", "taken", "%", "behind", "functions never called"))
    for core, row in rows.items():
        print("%-10s %7d %7d %6.1f %7d %d" % (core, row["ways"], row["taken"], 100.0 * row["taken"] / max(1, row["ways"]),
                                              row["behind"], row["never"]))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", default="build/branches", help="folder to build in (build/branches)")
    parser.add_argument("--seeds", default="1..5000", help="histories to run of each kind, A..B (1..5000)")
    parser.add_argument("--keep", action="store_true", help="only look again at what the last run counted")
    args = parser.parse_args()
    broken = False
    if not args.keep:
        build(args.build)
        broken = histories(args.build, args.seeds, sorted(glob.glob(TOP + "/tests/sim/cases/*.sim")))
    lines, functions = gcov(args.build)
    files = [File(name, lines[name], functions[name]) for name in sorted(functions)]
    report(files)
    return broken


if __name__ == "__main__":
    sys.exit(main())
