# SPDX-License-Identifier: GPL-2.0-or-later
"""All tests of the tree; every number is counted from a test's own result file.

Stages: build (maintainer mode), tarball (`make dist` is complete), unit (`make check`), python (pytest outside the
lab), lab (its files side by side), vm (virtual machines), asan (the C unit tests under ASan and UBSan; with --release,
--system or --no-lab all of `make check`), bench (with --release or --system).

The lab and the machines wait much of the time. That time goes to work without deadlines: the last release, the checks
of style, the sanitizers' build, the long tests of the simulator, and with --release the packages and the machines'
disk.
"""
import argparse
import concurrent.futures
import fcntl
import glob
import os
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import threading
import time
import xml.etree.ElementTree as ElementTree

import check_journal
import check_systems
import lint

TOP = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
BUILD = TOP + "/build"
FORBIDDEN = re.compile(r"(?<![\w.>])(system|popen|sleep|usleep|strcpy|strcat|sprintf|vsprintf|gets)\s*\(")
MODULES = ("libqb libcpg libquorum libvotequorum libcmap libcfg libxml-2.0 libprotobuf-c jansson OpenIPMI "
           "OpenIPMIposix libnl-3.0 libnl-genl-3.0 libnl-route-3.0 libnftables libcrypto libssl gnutls "
           "liburing libpq cmocka").split()

# Of the lab: what begins first, and what keeps all processors busy, so that others would wait for it.
LAB_LONGEST = ("test_life test_console_page test_cman_live test_agent_servers test_qdisk test_ccsd test_cman "
               "test_libcman test_systemd_units test_life_judge").split()
LAB_ALONE = ("test_ccsd_many test_distribution_agents test_dlm_chaos test_partial_partition test_samples "
             "test_upgrade").split()

# Each builds or runs the simulator for a minute or more.
NOT_QUICK = ["tests/sim/compilers.sh", "tests/sim/planted.sh"]
# They run in virtual time, so a busy machine cannot make them fail.
LONG_SIMULATIONS = NOT_QUICK + ["tests/sim/explore.sh"]
# Runs a command only while a processor is idle. Where the kernel groups processes by session, the group counts too.
WHEN_IDLE = ["sh", "-c", '[ ! -e /proc/self/autogroup ] || echo 19 >/proc/self/autogroup; exec chrt --idle 0 "$@"',
             "sh"]
# A test of the release tier names this variable in the reason why it is skipped.
RELEASE_TIER = "HAWSER_VM_ROUNDS"
BENCH_ARGUMENTS = {"token": ["--tune", "60", "--seconds", "300"], "life": ["--minutes", "30"],
                   "gnbd": ["--runs", "1", "--seconds", "0.3"], "services": ["--services", "100,1000"]}


class Tally:
    """Results so far. A result is real: somebody ran something and saw how it ended."""

    def __init__(self, strict=False, journal=None, parts=None):
        self.parts = parts
        self.journal = journal
        self.strict = strict
        self.lock = threading.Lock()
        self.passed = 0
        self.failed = []
        self.skipped = []

    def add(self, name, error=None):
        with self.lock:
            if error is None:
                self.passed += 1
            else:
                self.failed.append("%s: %s" % (name, error.strip().partition("\n")[0][:300]))
                print("FAILED %s: %s" % (name, error), flush=True)

    def skip(self, name, reason):
        """In a strict run, a test that lacks a package or a right fails."""
        if self.strict and (RELEASE_TIER not in reason or RELEASE_TIER in os.environ):
            self.add(name, "it could not run: " + reason)
        else:
            self.skipped.append((name, reason))

    def is_chosen(self, name):
        return not self.parts or re.search(self.parts, name) is not None

    def is_due(self, name):
        return self.is_chosen(name) and (not self.journal or self.journal.passed(name) is None)

    def resumes(self, name):
        """Counts the tests of a chosen part that has passed in an earlier run. False: the part must run."""
        if self.is_due(name):
            return False
        if self.is_chosen(name):
            print("-- %s: passed in an earlier run" % name, flush=True)
            with self.lock:
                self.passed += self.journal.passed(name)
        return True

    def part(self, name, work, *args):
        """Calls work(tally, *args). A resumed run leaves it out if none of its tests failed or was skipped."""
        if self.resumes(name):
            return
        own = Tally(self.strict)
        work(own, *args)
        with self.lock:
            self.passed += own.passed
            self.failed += own.failed
            self.skipped += own.skipped
        if self.journal and not own.failed and not own.skipped:
            self.journal.record(name, own.passed)

    def add_tool(self, tool, findings):
        """A check of style counts once. FINDINGS: (file, what is wrong with it or None) for each file it read."""
        findings = list(findings)
        if findings:
            self.add(tool, "".join("\n%s: %s" % pair for pair in findings if pair[1]) or None)


class Child:
    """A child in its own process group; the whole group ends with end(), or when its time is over."""
    living = set()
    lock = threading.Lock()
    no_more = False

    def __init__(self, argv, log=None, timeout=1500, cwd=TOP, env=None):
        self.timeout = timeout
        self.begun = time.monotonic()
        with Child.lock:
            if Child.no_more:
                sys.exit(143)
            self._start(argv, log, cwd, env)
            Child.living.add(self)

    def _start(self, argv, log, cwd, env):
        with open(log, "wb") if log else open(os.devnull, "rb") as out:
            # pylint: disable=consider-using-with
            self.process = subprocess.Popen(argv, cwd=cwd, stdout=out if log else None, stdin=subprocess.DEVNULL,
                                            stderr=subprocess.STDOUT if log else None, start_new_session=True,
                                            env=dict(os.environ, **(env or {})))

    def seconds(self):
        return time.monotonic() - self.begun

    def wait(self, seconds):
        """How it ended: the exit code, or a text if its time was over; None: it goes on after so many SECONDS."""
        try:
            return self.process.wait(max(0, min(seconds, self.timeout - self.seconds())))
        except subprocess.TimeoutExpired:
            if self.seconds() < self.timeout:
                return None
            self.end()
            return "no end after %d s" % self.timeout

    def end(self):
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGTERM)
            try:
                self.process.wait(20)
            except subprocess.TimeoutExpired:
                os.killpg(self.process.pid, signal.SIGKILL)
                self.process.wait()
        Child.living.discard(self)

    @classmethod
    def end_all(cls):
        """We are ended: nobody starts another one."""
        with cls.lock:
            cls.no_more = True
            rest = list(cls.living)
        for child in rest:
            child.end()


def run(argv, log=None, timeout=1500, cwd=TOP, env=None):
    """Run a child until it or its time ends; it ends with us."""
    child = Child(argv, log, timeout, cwd, env)
    try:
        code = child.wait(timeout)
    finally:
        child.end()
    if Child.no_more:
        sys.exit(143)
    return code


def tail(path, lines=25):
    with open(path, encoding="utf-8", errors="replace") as f:
        return "".join(f.readlines()[-lines:])


def tracked(*patterns):
    """Files of the tree that match, build folders left out."""
    names = []
    for folder, folders, files in os.walk(TOP):
        folders[:] = sorted(d for d in folders if not d.startswith(("build", ".git", "autom4te", "__pycache__"))
                            or d == ".ci")
        names += [os.path.join(folder, f) for f in sorted(files)]
    return [n for n in names if any(re.search(p, os.path.relpath(n, TOP)) for p in patterns)]


def short(path):
    return os.path.relpath(path, TOP)


def strip_c(text):
    """C text without comments and string contents, lines kept."""
    keep_lines = lambda m: re.sub(r"[^\n]", " ", m.group(0))  # noqa: E731
    return re.sub(r'//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"', keep_lines, text, flags=re.S)


def broken_rule(path):
    with open(path, encoding="utf-8") as f:
        text = f.read()
    if "SPDX-License-Identifier:" not in text[:200]:
        return "no SPDX line at the top"
    if short(path).startswith("tests/"):
        return None
    bad = ["%d: %s()" % (n, m.group(1)) for n, line in enumerate(strip_c(text).split("\n"), 1)
           for m in FORBIDDEN.finditer(line)]
    return "forbidden call in line " + ", ".join(bad) if bad else None


def rules(tally, wanted):
    tally.add_tool("rules", ((short(path), broken_rule(path)) for path in filter(wanted, tracked(r"\.[ch]$"))))


def build(tally):
    """Build and stage, with the programs that tests run; False if that failed. Runs with --parts take turns."""
    os.makedirs(BUILD, exist_ok=True)
    with open(BUILD + "/build.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        return build_alone(tally)


def build_alone(tally):
    script = 'TOP=$1; . "$TOP/tests/house.sh"; house_build "$2" --enable-maintainer-mode'
    log = BUILD + "/build.log"
    code = run(["bash", "-c", script, "check", TOP, BUILD], timeout=2400)
    if code == 0:
        log = BUILD + "/check.log"
        helpers = sorted(set(words_of(BUILD, "check_PROGRAMS")) - set(words_of(BUILD, "TESTS")))
        code = run(["make", "-s", "-C", BUILD, "-j%d" % os.cpu_count(), "check", "TESTS=",
                    "check_PROGRAMS=" + " ".join(helpers)], log)
    tally.add("build", None if code == 0 else "exit %s, see %s" % (code, log))
    return code == 0


def words_of(folder, variable):
    """A variable of the Makefile of a configured tree."""
    done = subprocess.run(["make", "-s", "-C", folder, "-f", "-", "hw-print"], capture_output=True, text=True,
                          input="include Makefile\nhw-print:\n\t@echo $(%s)\n" % variable, check=True)
    return done.stdout.split()


def needed_by(programs):
    """Arguments of make that build these TESTS and no others. A script may run any program that is no test itself."""
    if all(map(check_systems.unit_source, programs)):
        return ["check_PROGRAMS=" + " ".join(programs), "PROGRAMS=", "LTLIBRARIES="]
    others = set(words_of(BUILD, "TESTS")) - set(programs)
    return ["check_PROGRAMS=" + " ".join(p for p in words_of(BUILD, "check_PROGRAMS") if p not in others)]


def count_log(tally, name, result, log):
    """Count one test program: its cmocka lines if it has some, else the program itself. A program that dies without
    a failed line of its own counts as one failure."""
    with open(log, encoding="utf-8", errors="replace") as f:
        text = f.read()
    good = re.findall(r"^\[       OK \] (.*)$", text, re.M)
    bad = sorted(set(re.findall(r"^\[  FAILED  \] ([A-Za-z_]\w*)$", text, re.M)))
    for one in sorted(set(re.findall(r"^\[  SKIPPED \] ([A-Za-z_]\w*)$", text, re.M))):
        tally.skipped.append(("%s: %s" % (name, one), "this kernel or user lacks what it needs"))
    if result == "SKIP":
        # automake appends a line of its own.
        said = re.sub(r"(?m)^SKIP \S+ \(exit status: 77\)$", "", text)
        tally.skip(name, (said.strip().splitlines() or ["no reason given"])[-1])
    elif result in ("PASS", "XFAIL") and not bad:
        for _ in good or [name]:
            tally.add(name)
    else:
        for _ in good:
            tally.add(name)
        for k, one in enumerate(bad or [result]):
            tally.add("%s: %s" % (name, one), "end of %s:\n%s" % (log, tail(log)) if k == 0 else "see above")


def make_check(tally, stage, folder, programs, env=None, first=()):
    if not programs:
        return
    results = [re.sub(r"\.test$", "", p) for p in programs]  # automake drops the endings in TEST_EXTENSIONS
    for name in results:
        for end in (".trs", ".log"):
            if os.path.exists(folder + "/" + name + end):
                os.unlink(folder + "/" + name + end)
    log = folder + "/check.log"
    # Under the sanitizers, or at idle priority, the simulator exceeds the Makefile's time limit for a test.
    slow = bool(first) or stage == "asan"
    code = run([*first, "make", "-k", "-C", folder, "-j%d" % os.cpu_count(), "check", "TESTS=" + " ".join(programs),
                *needed_by(programs), *["AM_LOG_FLAGS=-k 10 5000"] * slow],
               log=log, timeout=5400 if slow else 1500, env=env)
    for name, program in zip(results, programs):
        trs = folder + "/" + name + ".trs"
        if not os.path.exists(trs):
            tally.add("%s: %s" % (stage, program), "make check (exit %s) did not run it; end of %s:\n%s"
                      % (code, log, tail(log)))
            continue
        with open(trs, encoding="utf-8") as f:
            result = re.search(r"^:global-test-result: (\w+)", f.read(), re.M).group(1)
        count_log(tally, "%s: %s" % (stage, program), result, folder + "/" + name + ".log")


ASAN = BUILD + "/asan"


def asan_build(tally, programs):
    """Beside the lab, in the time that it leaves over: its clusters have deadlines."""
    log = ASAN + "/build.log"
    os.makedirs(ASAN, exist_ok=True)
    # Without optimisation it takes a third of the time, and no access to memory is optimised away.
    script = ('TOP=$1; . "$TOP/tests/house.sh"; house_configure "$2" --enable-maintainer-mode CFLAGS="-O0 -g1" '
              '--enable-sanitizers=address,undefined && make -s -C "$2" -j"$(nproc)" check TESTS= "${@:3}"')
    code = run([*WHEN_IDLE, "bash", "-c", script, "check", TOP, ASAN, *needed_by(programs)], log, 5400)
    tally.add("build: " + short(ASAN), None if code == 0 else "exit %s; end of %s:\n%s" % (code, log, tail(log)))
    return code == 0


def release_build():
    """The last release, for the upgrade in the lab. If this fails, that test tries again and reports why."""
    run([*WHEN_IDLE, "/usr/bin/python3", "-B", "-c", "from hawserlab import lab_release; "
         "lab_release.stage_of(lab_release.RELEASES[-1])"], BUILD + "/release-build.log", 3000, TOP + "/tests/lab")


def vm_build():
    """Packages and the machines' disk, beside the lab as well. The VM tier makes what is still missing, and reports why
    that fails."""
    run([*WHEN_IDLE, "/usr/bin/python3", "-B", "-c", "from hawservm import vm_debian, vm_packages; "
         "vm_debian.image(vm_packages.depends(vm_packages.packages()))"], BUILD + "/vm-build.log", 3000,
        TOP + "/tests/vm")


def long_simulations(tally, programs):
    seeds = os.environ.get("SIM_SEEDS", "5000" if RELEASE_TIER in os.environ else "300")
    make_check(tally, "unit", BUILD, programs, {"SIM_SEEDS": seeds}, WHEN_IDLE)


def asan_check(tally, programs):
    # The simulator is several times slower here, so it gets fewer seeds.
    seeds = "500" if RELEASE_TIER in os.environ else "60"
    make_check(tally, "asan", ASAN, programs,
               {"ASAN_OPTIONS": "detect_leaks=1:abort_on_error=0",
                "UBSAN_OPTIONS": "print_stacktrace=1:halt_on_error=1", "SIM_SEEDS": seeds})


def look_at(tally, stage, paths, argv):
    """Each of PATHS by a program that is silent and ends with 0 where nothing is wrong; as many at once as there are
    processors."""
    paths = list(paths)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = pool.map(lambda p: subprocess.run(WHEN_IDLE + argv + [p], cwd=TOP, capture_output=True, text=True,
                                                    check=False, start_new_session=True), paths)
        tally.add_tool(stage, ((short(path), done.returncode and ((done.stdout + done.stderr).strip()[:800]
                                                                  or "exit %d" % done.returncode))
                               for path, done in zip(paths, results)))


def headers(tally, wanted):
    flags = subprocess.run(["pkg-config", "--cflags"] + MODULES, capture_output=True, text=True,
                           check=True).stdout.split()
    folders = sorted({os.path.dirname(h) for h in tracked(r"\.h$")} | {BUILD + "/proto"})
    look_at(tally, "headers", filter(wanted, tracked(r"\.h$")),
            ["gcc", "-std=gnu11", "-fsyntax-only", "-Wall", "-Wno-pragma-once-outside-header", "-D_GNU_SOURCE",
             "-include", BUILD + "/config.h", "-x", "c"] + ["-I" + d for d in folders] + flags)


def man(tally, wanted):
    look_at(tally, "man", filter(wanted, tracked(r"^man/.*\.\d$")), ["mandoc", "-T", "lint", "-W", "warning"])


def shell(tally, wanted):
    found = []
    for path in filter(wanted, tracked(r".")):
        if os.path.islink(path) or os.path.getsize(path) > 200000:
            continue
        with open(path, "rb") as f:
            first = f.readline(100)
        if re.match(rb"#! ?/(usr/)?bin/(env )?(ba|da)?sh", first) or short(path) == "tests/house.sh":
            found.append(path)
    look_at(tally, "shell", found, ["shellcheck", "-x", "-S", "warning"])


def new_code(tally, wanted):
    found = lint.checked(wanted)
    if found is None:
        tally.skip("lint", "this is no git clone that holds %s, so new files are not known" % lint.SINCE)
        return
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        said = list(pool.map(lambda paths: lint.look(paths, WHEN_IDLE), found.values()))
    for tool in sorted({tool for one in said for tool in one}):
        tally.add_tool("lint: " + tool, ((folder, one[tool]) for folder, one in zip(found, said) if tool in one))


def style(tally, wanted):
    for check in (rules, headers, man, shell, new_code):
        check(tally, wanted)


def tarball(tally):
    """What git holds is in the tarball of `make dist`: nobody else can build or test what is missing there."""
    listed = subprocess.run(["git", "-C", TOP, "ls-files"], capture_output=True, text=True, check=False)
    if listed.returncode:
        tally.skip("tarball", "this is no git tree")
        return
    log = BUILD + "/dist.log"
    code = run(["make", "-s", "-C", BUILD, "dist"], log=log, env={"XZ_OPT": "-0"})
    if code:
        tally.add("tarball", "make dist ended with %s; end of %s:\n%s" % (code, log, tail(log)))
        return
    newest = max(glob.glob(BUILD + "/hawser-*.tar.xz"), key=os.path.getmtime)
    with tarfile.open(newest) as tar:
        packed = {name.partition("/")[2] for name in tar.getnames()}
    missing = sorted(set(listed.stdout.split()) - packed - {"m4/.gitkeep"})
    tally.add("tarball", "missing: " + " ".join(missing[:20]) if missing else None)


def pytest_child(name, paths, pattern, timeout, log=None):
    """pytest on PATHS, with its report in the build folder under NAME."""
    report = BUILD + "/%s.xml" % name
    if os.path.exists(report):
        os.unlink(report)
    argv = ["/usr/bin/python3", "-B", "-m", "pytest", "-q", "-p", "no:cacheprovider", "--tb=short",
            "--junitxml=" + report] + (["-k", pattern.replace("|", " or ")] if pattern else []) + paths
    return Child(argv, log, timeout, env={"HAWSER_STAGE": BUILD + "/stage", "HAWSER_BUILD": BUILD,
                                          "HAWSER_LAB_LOGS": BUILD + "/lab-logs", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"})


def count_report(tally, stage, name, code):
    report = BUILD + "/%s.xml" % name
    if code == 5:  # nothing matched the pattern
        return
    if not os.path.exists(report):
        tally.add(name, "pytest left no report (exit %s)" % code)
        return
    failures = len(tally.failed)
    for case in ElementTree.parse(report).iter("testcase"):
        name = "%s: %s.%s" % (stage, case.get("classname"), case.get("name"))
        kinds = {child.tag: child for child in case}
        if "skipped" in kinds:
            tally.skip(name, kinds["skipped"].get("message"))
        elif "failure" in kinds or "error" in kinds:
            bad = kinds.get("failure", kinds.get("error"))
            tally.add(name, (bad.get("message") or "").split("\n")[0][:300])
        else:
            tally.add(name)
    if code not in (0, 1) or (code == 1 and len(tally.failed) == failures):
        tally.add(name, "pytest ended with %s" % code)


def python(tally, paths, pattern):
    # pytest heeds the collect_ignore of a conftest.py only when it is given the folder.
    folders = sorted(set(map(os.path.dirname, paths)))
    others = ["--ignore=" + p for f in folders for p in glob.glob(f + "/test_*.py", root_dir=TOP) if p not in paths]
    child = pytest_child("python", folders + others, pattern, 600)
    try:
        count_report(tally, "python", "python", child.wait(600))
    finally:
        child.end()


def lab(tally, paths, pattern, lanes):
    """The files of the lab, each by a pytest of its own, LANES at a time; then those that want the machine alone. What
    takes longest begins first, or it would end last, alone."""
    names = sorted(os.path.basename(p)[:-3] for p in paths)
    names.sort(key=lambda n: LAB_LONGEST.index(n) if n in LAB_LONGEST else len(LAB_LONGEST))
    names = [n for n in names if not tally.resumes("lab: " + n)]
    together = [n for n in names if n not in LAB_ALONE]
    limit = 3600 if RELEASE_TIER in os.environ else 900
    running = {}
    try:
        for waiting, width in ((together, lanes), ([n for n in names if n in LAB_ALONE], 1)):
            while waiting or running:
                while waiting and len(running) < width:
                    name = waiting.pop(0)
                    running[name] = pytest_child("lab-" + name, ["%s/tests/lab/%s.py" % (TOP, name)], pattern, limit,
                                                 "%s/lab-%s.log" % (BUILD, name))
                for name, child in list(running.items()):
                    code = child.wait(0.2)
                    if code is None:
                        continue
                    del running[name]
                    if code != 5:
                        print("-- lab: %s (%d s)\n%s" % (name, child.seconds(), tail("%s/lab-%s.log" % (BUILD, name),
                                                                                     200)), end="", flush=True)
                    tally.part("lab: " + name, count_report, "lab", "lab-" + name, code)
    finally:
        for child in running.values():
            child.end()


def machines(tally, pattern, path):
    """The VM tier. An emulated machine needs a processor for itself, so no other test with deadlines runs beside it."""
    limit = 14400 if RELEASE_TIER in os.environ else 2400
    name = "vm-" + os.path.basename(path).removesuffix(".py")
    child = pytest_child(name, [path], pattern, limit)
    try:
        count_report(tally, "vm", name, child.wait(limit))
    finally:
        child.end()


def benchmark(tally, path, *arguments):
    """Each benchmark checks what it measures, and ends with 0 if that held. Its figures are printed, not judged."""
    name = os.path.basename(path)
    code = run([path, *arguments] + BENCH_ARGUMENTS.get(name, []), timeout=5400)
    tally.add("bench: " + name, None if code == 0 else "exit %s" % code)


class Selection:
    """What the options select. Each list holds paths below TOP, or names of the Makefile's TESTS."""

    def __init__(self, args, tests):
        self.args = args
        self.is_whole = not args.only and not args.system
        tests = [t for t in tests if self.in_system(t) and self.matches(t)]
        self.simulations = [t for t in tests if t in LONG_SIMULATIONS and not args.quick]
        self.unit = [t for t in tests if t not in (NOT_QUICK if args.quick else LONG_SIMULATIONS)]
        if args.quick:
            self.asan = []
        elif args.release or args.no_lab or not self.is_whole:
            self.asan = [t for t in tests if t not in NOT_QUICK]
        else:
            self.asan = list(filter(check_systems.unit_source, tests))
            self.unit = [t for t in self.unit if t not in self.asan]
        self.python = self.files(r"^tests/(?!lab/|vm/)\w+/test_\w+\.py$")
        self.lab = [] if args.quick or args.no_lab else self.files(r"^tests/lab/test_\w+\.py$")
        self.vm = [] if args.quick or args.no_lab else self.files(r"^tests/vm/test_\w+\.py$")
        self.bench = list(filter(self.matches, self.files(r"^bench/[^./]+$"))) if args.release else []

    def in_system(self, test):
        return not self.args.system or check_systems.belongs(self.args.system, test)

    def matches(self, name):
        return not self.args.only or re.search(self.args.only, name.removeprefix(TOP + "/"))

    def files(self, pattern):
        return list(filter(self.in_system, map(short, tracked(pattern))))


def slow_stages(tally, args, chosen, stage):
    """The lab, the virtual machines and the sanitizers; beside them the work without deadlines."""
    with concurrent.futures.ThreadPoolExecutor(1) as beside:
        try:
            if chosen.is_whole and any(tally.is_due("lab: " + os.path.basename(p)[:-3]) for p in chosen.lab):
                beside.submit(release_build)
            needs_disk = chosen.is_whole and args.release and any(map(tally.is_due, chosen.vm))
            made = beside.submit(vm_build if needs_disk else lambda: None)
            asan = chosen.asan and tally.is_chosen("asan") and beside.submit(asan_build, tally, chosen.asan)
            rest = [beside.submit(tally.part, "long simulations", long_simulations, chosen.simulations)]
            if not args.system:
                rest.append(beside.submit(tally.part, "style", style, chosen.matches))
            if chosen.lab:
                stage("lab")
                lab(tally, chosen.lab, args.only, args.lanes)
                stage("end of lab")
            if chosen.vm:
                made.result()
                stage("vm")
                for path in chosen.vm if args.release else ["tests/vm"]:
                    tally.part(path, machines, args.only, path)
            stage("sanitizers' build")
            if asan and asan.result():
                stage("asan")
                tally.part("asan", asan_check, chosen.asan)
            stage("long simulations and style")
            for work in rest:
                work.result()
        except BaseException:
            Child.end_all()
            raise


def stages(tally, args, stage):
    """All that follows the build."""
    chosen = Selection(args, words_of(BUILD, "TESTS"))
    before = tally.passed
    if not args.quick and not args.system and chosen.matches("tarball"):
        stage("tarball")
        tally.part("tarball", tarball)
    stage("unit")
    tally.part("unit", make_check, "unit", BUILD, chosen.unit, {"SIM_SEEDS": "300"})
    if chosen.python:
        stage("python")
        tally.part("python", python, chosen.python, args.only)
    if not args.quick:
        slow_stages(tally, args, chosen, stage)
    for path in chosen.bench:
        stage(path)
        tally.part(path, benchmark, TOP + "/" + path)
    if args.system in check_systems.PEER_GROUPS and chosen.matches("bench/peers"):
        stage("bench/peers")
        tally.part("bench/peers", benchmark, TOP + "/bench/peers", "--group", check_systems.PEER_GROUPS[args.system])
    if tally.passed == before and not tally.failed:
        tally.add("selection", "no test has run; give --only a part of a test's name, or --parts that of a part")


def main():
    parser = argparse.ArgumentParser(prog="check", description="Build everything and run the tests, as CI does. With "
                                     "CI set, and with --release, a test that lacks a package fails.")
    tier = parser.add_mutually_exclusive_group()
    tier.add_argument("--quick", action="store_true", help="unit, golden and command tests, and 300 simulated "
                      "histories; no checks of style, lab, virtual machines or sanitizers")
    tier.add_argument("--release", action="store_true", help="also the long tests and the benchmarks, and the command "
                      "tests and the simulator under the sanitizers: hours")
    tier.add_argument("--system", choices=check_systems.SYSTEMS, metavar="NAME", help="all tiers of one system, as "
                      "--release runs them: %(choices)s")
    tier.add_argument("--no-lab", action="store_true", help="leave out the lab and the virtual machines (they need "
                      "root and most of the time), and run all other tests under the sanitizers too")
    parser.add_argument("--only", metavar="PATTERN", help="only tests whose name has this part, or one of 'a|b'; the "
                        "sanitizer build and the lab run only if something in them matches")
    parser.add_argument("--lanes", type=int, default=os.cpu_count() + 2, metavar="N", help="so many files of the lab "
                        "side by side (default %(default)d: two more than there are processors)")
    parser.add_argument("--resume", action="store_true", help="leave out the parts that have passed in an earlier run "
                        "with the same files and options")
    parser.add_argument("--parts", metavar="PATTERN", help="with --resume: run only the parts whose names match, such "
                        "as 'lab: ', 'tests/vm/' or 'bench/life'; they count for later runs, and other parts may run "
                        "meanwhile")
    # ./check refuses a wrong option before it installs anything.
    parser.add_argument("--parse-only", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if args.lanes < 1:
        parser.error("--lanes must be 1 or more")
    if args.parts and not args.resume:
        parser.error("--parts needs --resume")
    for option, pattern, what in ("--only", args.only, "test"), ("--parts", args.parts, "part"):
        try:
            re.compile(pattern or "")
        except re.error as error:
            parser.error("%s: %s; give a part of a %s's name" % (option, error, what))
    if args.parse_only:
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    args.release = args.release or bool(args.system)
    # Without this, libtool under dash runs sed for the base name of each object of a library.
    os.environ["_G_HAVE_XSI_OPS"] = "yes"
    if args.release:
        os.environ.setdefault(RELEASE_TIER, "1")
    key = check_journal.digest(TOP, repr([args.quick, args.release, args.no_lab, args.only, args.system,
                                          os.environ.get(RELEASE_TIER), os.environ.get("SIM_SEEDS")]))
    if args.resume and not key:
        parser.error("--resume needs a git clone, to tell whether files have changed")
    tally = Tally(args.release or bool(os.environ.get("CI")),
                  key and check_journal.Journal(BUILD + "/passed", key, args.resume), args.parts)
    if args.parts:
        tally.skipped.append(("all other parts", "--parts was given"))
    if args.no_lab:
        tally.skipped.append(("lab and vm", "--no-lab was given"))
    begun = time.monotonic()

    def stage(name):
        print("== %s (%d s)" % (name, time.monotonic() - begun), flush=True)

    if not args.parts:
        shutil.rmtree(BUILD + "/lab-logs", ignore_errors=True)
    stage("build")
    if build(tally):
        stages(tally, args, stage)
    stage("end")
    if tally.failed:
        print("failed:\n" + "\n".join("  " + name for name in tally.failed))
    if tally.skipped:
        print("skipped:\n" + "\n".join("  %s: %s" % pair for pair in tally.skipped))
    print("%d passed, %d failed%s" % (tally.passed, len(tally.failed),
                                      ", %d skipped" % len(tally.skipped) if tally.skipped else ""))
    return 1 if tally.failed else 0


if __name__ == "__main__":
    sys.exit(main())
