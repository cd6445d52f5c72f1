# SPDX-License-Identifier: GPL-2.0-or-later
"""Which room of the source may use which: a core is pure, a floor uses only floors below it. And whatever a comment or
a page names exists."""
import graphlib
import os
import re

import pytest

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
# Bottom to top. A folder that is not named here stands above all of them.
FLOORS = ("proto", "lib", "ccsd", "cman", "fenced", "dlm", "rgmanager", "gnbd", "agents", "sim", "admin")
# Folders whose files are the project's own text. Golden files and corpora hold text of other places.
READ = FLOORS + ("conf", "man", "doc", "bench", "tests", ".ci")
RG_LAYERS = tuple("rgmanager/core" + folder for folder in (  # bottom to top
    "/defs", "/state", "/place", "/member", "/machine", "/exec", "/report", "/request", ""))
FENCED_LAYERS = tuple("fenced/core" + folder for folder in (
    "/state", "/decide", "/member", "/lease", "/status", "/machine", "/exec", "/request", ""))
DLM_LAYERS = tuple("dlm/core" + folder for folder in ("", "/state", "/lock", "/query", "/space", "/step"))
INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]+)"', re.M)
OF_A_TEST = ("lib/resource/ip.sh",)  # below a folder that test_clu_path makes
# A path below one of the folders that ends in a known ending, as prose and code name it.
NAMED = re.compile(r"(?<![\w./$*{}<>@~-])((?:%s|debian)/[\w./-]*\.(?:c|h|py|sh|md|proto|rng|txt|in|mk|[1-8]))(?![\w*/])"
                   % "|".join(READ))


def files(*endings):
    for folder, folders, names in os.walk(TOP):
        at = os.path.relpath(folder, TOP)
        folders[:] = [d for d in folders if not d.startswith(("build", ".git", "autom4te", "__pycache__"))
                      and os.path.join(at, d) not in ("tests/golden", "tests/fuzz/corpus")]
        for name in sorted(names):
            if name.endswith(endings):
                yield os.path.normpath(os.path.join(at, name))


def text(path):
    with open(os.path.join(TOP, path), encoding="utf-8", errors="replace") as f:
        return f.read()


def headers():
    return {os.path.basename(p): os.path.dirname(p) for p in files(".h")}


def includes():
    """(file, its room, header, the header's room) for every include line of the product."""
    rooms = headers()
    for path in files(".c", ".h"):
        if path.startswith("tests/"):
            continue
        for name in INCLUDE.findall(text(path)):
            room = "proto" if name.endswith(".pb-c.h") else rooms.get(name)
            if room:
                yield path, os.path.dirname(path), name, room


def floor(room):
    top = room.split("/")[0]
    return FLOORS.index(top) if top in FLOORS else len(FLOORS)


def test_a_header_has_one_name():
    seen = {}
    twice = [(p, seen[os.path.basename(p)]) for p in files(".h") if seen.setdefault(os.path.basename(p), p) != p]
    assert not twice, "an include line names the file alone, so two headers of one name hide each other"


def test_a_core_knows_only_cores():
    def home(room):
        return re.sub("rgmanager/(compat|model)", "rgmanager/core", room).split("/")[:2]

    wrong = ["%s includes %s of %s" % (path, name, room) for path, own, name, room in includes()
             if ("/core" in own or "core" in home(own)) and room not in ("lib/core", "proto")
             and home(room) != home(own)]
    assert not wrong, "a core may use lib/core, proto and its own folder:\n" + "\n".join(wrong)


def test_the_model_of_rgmanager_knows_no_service_state():
    assert {room for _, own, _, room in includes() if own == "rgmanager/model"} == {"lib/core", "rgmanager/model"}


def test_a_core_beside_its_daemon_knows_only_cores():
    """qdiskd and cmannotifyd keep core and shell in one folder: the name of a file tells which it belongs to."""
    core = re.compile(r"qdisk_(?!dev\.)|notifyd_core\.")
    of_cores = [row for row in includes() if core.match(os.path.basename(row[0]))]
    assert {own for _, own, _, _ in of_cores} == {"cman/qdisk", "cman/notifyd"}
    wrong = ["%s includes %s of %s" % (path, name, room) for path, own, name, room in of_cores
             if room not in ("lib/core", "proto") and not (room == own and core.match(name))]
    assert not wrong, "a core may use lib/core, proto and its own files:\n" + "\n".join(wrong)


def calls(layers, prefix):
    """(file, function, the file that defines it) for each use of another file's function."""
    sources = {path: text(path) for path in files(".c") if os.path.dirname(path) in layers}
    home = {name: path for path, code in sources.items()
            for name in re.findall(r"^(?!static)[a-z][^\n(]*\b(%s\w+)\([^;{]*\n\{" % prefix, code, re.M)}
    # Any mention counts, so a pointer to the function does too. A type may have a function's name.
    mention = re.compile(r"(?<!struct )(?<!enum )(?<!CLU_PB_FIELD\()\b%s\w+\b(?!\.h)" % prefix)
    return [(path, name, home[name]) for path, code in sources.items()
            for name in sorted(set(mention.findall(re.sub(r"/\*.*?\*/", "", code, flags=re.S))))
            if home.get(name, path) != path]


@pytest.mark.parametrize("layers, prefix", [(RG_LAYERS, "rg_"), (FENCED_LAYERS, "fdom_"), (DLM_LAYERS, "dlm_")],
                         ids=["rgmanager", "fenced", "dlmd"])
def test_a_layer_uses_none_above_it(layers, prefix):
    core = os.path.commonpath(layers)
    rows = [row for row in includes() if row[1].startswith(core) and row[3].startswith(core)]
    assert {own for _, own, _, _ in rows} == set(layers)
    wrong = ["%s includes %s of %s" % (path, name, room) for path, own, name, room in rows
             if layers.index(room) > layers.index(own)]
    wrong += ["%s uses %s of %s" % (path, name, home) for path, name, home in calls(layers, prefix)
              if layers.index(os.path.dirname(home)) > layers.index(os.path.dirname(path))]
    assert not wrong, "bottom to top: %s\n%s" % (" ".join(layers), "\n".join(wrong))


def test_a_layer_keeps_its_private_header():
    wrong = ["%s includes %s of %s" % (path, name, room) for path, own, name, room in includes()
             if room in RG_LAYERS + FENCED_LAYERS and name.endswith("_priv.h") and own != room]
    assert not wrong, "\n".join(wrong)


def test_the_files_of_fenced_form_no_circle_of_calls():
    graph = graphlib.TopologicalSorter()
    for path, _, home in calls(FENCED_LAYERS, "fdom_"):
        graph.add(path, home)
    assert list(graph.static_order())  # a CycleError names the files


@pytest.mark.parametrize("core, prefix", [
    ("lib/core", "clu_"), ("ccsd/core", "ccsd_"), ("cman/core", "cmand_"), ("cman/qdisk", "qdisk_"),
    ("dlm/core", "dlm_"), ("rgmanager/core", "rg_"), ("gnbd/core", "gnbd_"), ("agents/lvs/core", "lvs_"),
    ("sim/", "sim_"), ("tests/sim/", "sim_")])
def test_no_circle_of_calls_has_more_than_ten_files(core, prefix):
    reach = {}
    for path, _, home in calls({os.path.dirname(p) for p in files(".c") if p.startswith(core)}, prefix):
        reach.setdefault(path, set()).add(home)
    for via, beyond in reach.items():
        for reached in reach.values():
            if via in reached:
                reached |= beyond
    largest = max((sorted(b for b in reached if a in reach.get(b, ())) for a, reached in reach.items()), key=len)
    assert len(largest) <= 10, largest


def files_of_fenced_with(pattern):
    return {path for path in files(".c", ".h") if path.startswith("fenced/") and re.search(pattern, text(path))}


def test_only_the_machine_of_fenced_writes_the_replicated_state():
    writers = files_of_fenced_with(r"(?<!const )struct fdom_(node|domain|victim) \*"
                                   r"|domain\.[\w.\[\]]+( [-+|&]?= |\+\+|--)|(\+\+|--)d->domain")
    assert {os.path.dirname(path) for path in writers} == {"fenced/core/machine"}


def test_the_state_of_a_victim_has_one_writer():
    writers = {os.path.basename(path) for path in files_of_fenced_with(r"(\bv(\.|->)|\{ \.)state = (?!\(char)")}
    assert writers == {"fenced_victims.c", "fenced_snapshot.c"}, "use fdom_victim_apply()"


def test_only_the_executor_of_fenced_runs_programs():
    runners = files_of_fenced_with(r"\bclu_out_(run|kill|gate)\(")
    assert {os.path.dirname(path) for path in runners} == {"fenced/core/exec"}


def rule_words(path):
    """The names in a file's code that belong to instances=, with=, apart= or health."""
    code = re.sub(r'/\*.*?\*/|(?<!#include )"(?:\\.|[^"\\\n])*"', " ", text(path), flags=re.S)
    policies = "|".join(["policy", *re.findall(r"struct rg_policy \*(\w+)", code)])
    settings = re.findall(r"\b(?:%s)(?:->|\[\w+\]\.)(node|service|with|depend_local)\b" % policies, code)
    of_a_rule = re.compile(r"(?<!max)instance|colocat|apart|affinity|health|rg_rules_priv"
                           r"|^RG_(NOT_WITH|FORMER|ENOUGH|OTHER_NODE)$", re.I)
    return {"policy->" + name for name in settings} | set(filter(of_a_rule.search, re.findall(r"\w+", code)))


def test_the_rules_of_rgmanager_stay_in_definitions_and_placement():
    others = set(RG_LAYERS) - {"rgmanager/core/defs", "rgmanager/core/place"}
    wrong = ["%s has %s" % (path, word) for path in files(".c", ".h") if os.path.dirname(path) in others
             for word in sorted(rule_words(path))]
    assert not wrong, "ask rg_place.h instead:\n" + "\n".join(wrong)


def test_the_machine_of_rgmanager_runs_no_program_and_writes_no_file():
    acts = re.compile(r"\bclu_out_(run|kill|store|device|fence)\(")
    below = RG_LAYERS[:RG_LAYERS.index("rgmanager/core/exec")]
    assert not [path for path in files(".c") if os.path.dirname(path) in below and acts.search(text(path))]


def resource_types():
    return set(re.findall(r'<element name="([^"]+)" h:primary', text("conf/cluster.rng"))) - {"service"}


def test_each_resource_type_has_a_row_in_the_table():
    rows = re.findall(r'^\t\{ "([^"]+)"', text("lib/core/clu_resource_types.c"), re.M)
    assert resource_types() <= {"ocf", *rows}


def test_only_the_table_names_resource_types():
    """Exempt: files that serve one type, the rules of protocol 7, and the simulator's judges."""
    exempt = re.compile(r"^(tests|agents|sim/machines|sim/promises)/|/compat/|lvs|drbd")
    named = re.compile(r'(?:strcmp\((?:clu_node_name\([^()]*\)|[\w>.-]*(?:type|tag|element))'
                       r'|clu_node_(?:child|next)\([^,]*), "(%s)"' % "|".join(resource_types()))
    wrong = ["%s names %s" % (path, name) for path in files(".c", ".h") if not exempt.search(path)
             for name in named.findall(text(path))]
    assert not wrong, "ask clu_resource.h instead:\n" + "\n".join(wrong)


def test_the_product_holds_no_planted_bug():
    assert not [path for path in files(".c", ".h") if not path.startswith("tests/") and "CLU_PLANTED" in text(path)]


@pytest.mark.parametrize("source, row, page", [
    ("rgmanager/core/state/rg_life.c", r"\[RG_E_(\w+)\] = \{ (.*), RG_(\w+) \}", "doc/rgmanager.md"),
    ("fenced/core/state/fenced_life.c", r"\[FDOM_E_(\w+)\] = \{ (.*), FDOM_V_(\w+) \}", "doc/fencing.md"),
], ids=["service", "victim"])
def test_the_diagram_of_states_is_the_table(source, row, page):
    """UPDATE=1 writes the diagram anew."""
    arrows = {}
    for event, states, to in re.findall(row, text(source)):
        for state in re.findall(r"IN\((\w+)\)", states):
            arrows.setdefault((state, to), []).append(event)
    diagram = "".join(("    %s --> %s: %s\n" % (*arrow, ", ".join(events))).lower()
                      for arrow, events in sorted(arrows.items()))
    new, n = re.subn(r"(?<=stateDiagram-v2\n)[^`]*", diagram, text(page))
    assert arrows and n == 1
    if os.environ.get("UPDATE"):
        with open(os.path.join(TOP, page), "w", encoding="utf-8") as f:
            f.write(new)
    assert text(page) == new


def test_the_simulator_runs_cores_and_no_shell():
    wrong = ["%s includes %s of %s" % (path, name, room) for path, own, name, room in includes()
             if own.startswith("sim/") and own != "sim/rg_test"
             and (room in ("lib/shell", "sim/rg_test", "gnbd/server", "gnbd/client")
                  or room.endswith(("/daemon", "/tools")))]
    assert not wrong, "\n".join(wrong)


def test_a_floor_uses_only_what_lies_below():
    wrong = ["%s includes %s of %s" % (path, name, room) for path, own, name, room in includes()
             if floor(room) > floor(own)]
    assert not wrong, "bottom to top: %s\n%s" % (" ".join(FLOORS), "\n".join(wrong))


def programs():
    """Each program's floor, by the local.mk that installs it."""
    lists = re.compile(r"^\w*(?:sbin|libexec)_(?:PROGRAMS|SCRIPTS) \+?=(.*)", re.M)
    return {os.path.basename(word): os.path.dirname(path) for path in files("local.mk")
            for words in lists.findall(text(path).replace("\\\n", "")) for word in words.split()}


# Released commands and requests that belong to a lower floor, and leave one step to a program above it.
ENTRY_POINTS = {
    ("ccsd/lib/ccs_outcome.c", "hawser-rehearse"),  # ccsd's request "diff"
    ("fenced/tools/fence_tool_drain.c", "clusvcadm"),  # fence_tool drill
    ("gnbd/tools/import_follow.c", "hawser-unit-start"),  # gnbd_import --follow
}
# Agents and hooks plug into the daemon that runs them, and use the public commands, as those of a site do.
PLUG_INS = {
    ("rgmanager/daemon/rgmanager_main.c", "hawser-preflight"), ("rgmanager/daemon/rg_standby.c", "lvsd"),
    ("rgmanager/daemon/rgmanager_main.c", "hawser-stop-server"), ("cman/corosync/cman_doc.c", "fence_tool"),
    ("agents/resource/hawser/lvm.in", "cman_tool"), ("agents/resource/drbd-fence-peer.in", "clusvcadm"),
}


def test_a_floor_runs_only_programs_below():
    homes = programs()
    named = re.compile(r'(?:HAWSER_(?:SBIN|LIBEXEC)_DIR\s+"|"%s|@sbindir@|@hawserlibexecdir@)/([\w-]+)(?=["}\s])')
    upward = {(path, name) for path in files(".c", ".h", ".in") for name in named.findall(text(path))
              if name in homes and floor(homes[name]) > floor(path)}
    assert homes["clustat"] == "admin" and upward == ENTRY_POINTS | PLUG_INS


def test_no_unit_runs_a_shell():
    """A step that decides something belongs to admin/units."""
    steps = [(path, line) for path in files(".in", ".conf", ".service", ".target") if not path.startswith("tests/")
             for line in re.findall(r"^Exec\w+=.*", text(path).replace("\\\n", ""), re.M)]
    scripts = {os.path.basename(path)[:-3] for path in files(".in") if text(path).startswith("#!")}
    shell = re.compile(r"(ba|da)?sh|python3?|perl|awk|.*\.sh")
    words = [(path, os.path.basename(word)) for path, line in steps for word in re.split(r"[\s=+!]-?", line)]
    assert len(steps) > 30 and not [(path, word) for path, word in words if shell.fullmatch(word) or word in scripts]


def test_nobody_searches_the_sentences_of_a_finding():
    prose = "(?:(?:config_)?why|cause|remedy|title|waits_for|summary)"
    search = re.compile(r'\bstr(?:str|ncmp)\((?:\w+\(\w+, "%s"\)|(?:\w+->)?%s),|\b%s\.'
                        r'(?:includes|startsWith|match|indexOf)\([^`]|\.test\([\w.]*%s\)' % ((prose,) * 4))
    of_text = re.compile(r'\bstr(?:str|ncmp)\(\w+\(\w+, "text"\),')
    assert not [path for path in files(".c", ".js") if path.startswith(("admin/", "console/"))
                and (search.search(text(path)) or of_text.search(text(path)))]


def test_front_and_broker_of_the_console_share_only_the_common_folder():
    wrong = ["%s includes %s of %s" % (path, name, room) for path, own, name, room in includes()
             if own.startswith("console/") and room.startswith("console/") and room not in (own, "console/common")]
    assert not wrong, "\n".join(wrong)


def test_the_product_is_not_built_from_the_tests():
    wrong = ["%s includes %s of %s" % (path, name, room) for path, _, name, room in includes()
             if room.startswith("tests/")]
    assert not wrong, "\n".join(wrong)


def test_a_path_that_is_named_exists():
    gone = []
    for path in files(".c", ".h", ".py", ".sh", ".md", ".mk", ".proto", ".am", ".ac", ".txt", ".sim", ".in",
                      *(".%d" % n for n in range(1, 9))):
        if path == "Makefile.in":  # made by automake
            continue
        for named in sorted(set(NAMED.findall(text(path)))):
            if named not in OF_A_TEST and not named.endswith((".pb-c.c", ".pb-c.h")) and not any(
                    os.path.exists(os.path.join(TOP, named + end)) for end in ("", ".in")):
                gone.append("%s names %s" % (path, named))
    assert not gone, "\n".join(gone)


def test_the_failover_page_names_functions_that_exist():
    rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in text("doc/failover.md").split("\n")
            if line.startswith("|")]
    steps = [(re.findall(r"`([^`]+)`", row[3])[0], re.findall(r"`([^`]+)`", row[4]))
             for row in rows if len(row) > 4 and "`" in row[3]]
    assert len(steps) > 10
    gone = ["%s in %s" % (name, path) for path, names in steps for name in names
            if not re.search(r"^[a-z].*\b%s\(" % name, text(path), re.M)]
    assert not gone, "\n".join(gone)


def test_a_page_that_is_named_exists():
    """A page that stands beside a comment's fact, by its path from the top or from the page that names it."""
    gone = []
    for path in files(".c", ".h", ".md", ".py", ".sh", ".proto", ".mk"):
        for named in sorted(set(re.findall(r"(?<![\w/.*])([\w./-]+\.md)\b", text(path)))):
            if not any(os.path.exists(os.path.join(TOP, at, named)) for at in ("", os.path.dirname(path), "doc")):
                gone.append("%s names %s" % (path, named))
    assert not gone, "\n".join(gone)


def test_the_route_of_a_service_has_one_writer():
    writes = re.compile(r"(\bs|\bdst|svcs\[\w+\])->(want|armed|target|moving|home|tried\.n) = "
                        r"|rg_ids_(add|del)\(&s->tried"
                        r"|>flags [|&]?= .*RG_FLAG_FROZEN")
    writers = {os.path.basename(path) for path in files(".c")
               if path.startswith("rgmanager/") and writes.search(text(path))}
    assert writers == {"rg_route.c", "rg_msg.c", "rg_v7_wire.c"}, "use rg_route.h; only a snapshot is loaded directly"


def test_the_state_of_a_service_has_one_writer():
    writes = re.compile(r"(\bs|\bdst|svcs\[\w+\])->(state|owner) = ")
    writers = {os.path.basename(path) for path in files(".c")
               if path.startswith("rgmanager/core/") and writes.search(text(path))}
    assert writers == {"rg_svc.c", "rg_msg.c"}, "use rg_svc_apply(); only a snapshot is loaded directly"


def test_each_sample_with_services_keeps_decisions():
    samples = [p for p in files(".conf", ".conf.sample") if p.startswith("conf/") and "<service " in text(p)]
    assert samples and not [path for path in samples if 'persistent_states="1"' not in text(path)]


# Functions of the agents' libraries that are meant to be replaced.
SHELL_HOOKS = set("before_stop check_others choose_addresses clean_up end_unsafe is_fit is_main is_ready last_error "
                  "read_addresses run_server say unmarked validate_all".split())


def with_libraries(script):
    libraries = re.findall(r"shellcheck source=(?:SCRIPTDIR|agents/resource)/(\S+)", text(script))
    return {script}.union(*(with_libraries("agents/resource/" + name) for name in libraries))


def test_no_agent_replaces_a_function_of_its_libraries_by_accident():
    twice = []
    for script in (path for path in files("") if path.startswith("agents/resource/")):
        names = [name for path in with_libraries(script) for name in re.findall(r"^(\w+)\(\)", text(path), re.M)]
        twice += [(script, name) for name in set(names) - SHELL_HOOKS if names.count(name) > 1]
    assert not twice, "the shell takes the later one silently: rename it"
