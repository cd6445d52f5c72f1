# SPDX-License-Identifier: GPL-2.0-or-later
"""The tests and benchmarks of each system, for `./check --system NAME`. A test may belong to several systems."""
import glob
import os
import re

TOP = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
SIMULATOR = r"sim/(explore|cases|planted)"

# Regular expressions for the path of a test's source.
SYSTEMS = {
    "lib": [r"unit/lib/", r"test_(clu_)?shell", r"output", r"log_rotation", r"rights", r"kill_daemons", r"fuzz/",
            r"piped_input"],
    "ccsd": [r"ccs", r"config_update", r"test_changes", r"rehearsal", r"validate", r"test_settings", SIMULATOR],
    "cman": [r"cman", r"qdisk", r"qdevice", r"qnetd", r"key_change", r"partition", r"two_nodes", r"bench/token",
             SIMULATOR],
    "fenced": [r"fenc", r"early_sign", r"expulsion", r"pair_race", r"two_nodes", r"watchdog", r"failover",
               r"test_libraries", r"outages", SIMULATOR],
    "dlm": [r"dlm", r"gfs2", r"lvmlockd", r"test_guard", r"shared_storage", SIMULATOR],
    "rgmanager": [r"rgmanager", r"test_rg_", r"failover", r"cgroups", r"crash_loop", r"test_events", r"health",
                  r"left_running", r"login_sessions", r"dead_start", r"maintenance", r"new_group", r"placement",
                  r"pre(fetch|flight)", r"rehearsal", r"survival", r"probe", r"bench/(recovery|services)", SIMULATOR],
    "agents": [r"agent", r"address", r"catalogue", r"resource_", r"nfs_server", r"sample"],
    "replication": [r"replica", r"postgres", r"drbd", r"bench/soak", SIMULATOR],
    "gnbd": [r"gnbd", r"shared_storage", r"mirrored_exports", r"iscsi", SIMULATOR],
    "lvs": [r"lvs", r"pulse", r"nanny", r"test_fos", r"sim/pair", r"bench/move"],
    "admin": [r"admin", r"test_import", r"survival", r"rehearsal", r"test_cman_(check|tool_report)"],
    "console": [r"console", r"front_door", r"takeover", r"test_assist"],
    "install": [r"units", r"systemd", r"upgrade", r"test_(boots|guide|demo|install|packages|platforms|releases|source)",
                r"test_(arguments|completion|progress|rpm|selinux|site_files)"],
    "life": [r"life", r"peers", r"test_(chaos|endurance)"],
    "harness": [r"/sim", r"test_lab_", r"test_(check|kernel|layout)"],
}
# The stories of bench/peers that concern a system.
PEER_GROUPS = {"cman": "membership", "fenced": "membership", "rgmanager": "services", "replication": "databases",
               "lvs": "routers"}


def unit_source(program: str) -> str | None:
    """The source of a C unit test in the Makefile's TESTS. None: it is a script."""
    found = glob.glob("tests/unit/*/%s.c" % os.path.basename(program), root_dir=TOP)
    return found[0] if found else None


def belongs(system: str, test: str) -> bool:
    """TEST is a path below the top of the tree, or a name of the Makefile's TESTS."""
    return re.search("|".join(SYSTEMS[system]), unit_source(test) or test) is not None
