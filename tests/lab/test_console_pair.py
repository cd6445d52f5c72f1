# SPDX-License-Identifier: GPL-2.0-or-later
"""A pulse pair in Chromium: failover services, the restart of pulse, and a reload that lvsd refuses."""
import contextlib
import os
import re
import signal
import types

import pytest

from hawserlab import Lab, lab_cluster, lab_conf, lab_console, wait_for
from hawserlab.lab_browser import Browser
from hawserlab.lab_conf import LVS_CF, VIP
from hawserlab.lab_console_client import Client
from hawserlab.lab_state import read_file

pytestmark = [pytest.mark.needs("hawser-console", "pulse", "fos"),
              pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="release tier: HAWSER_VM_ROUNDS=1")]

# Stands in for systemd. /run/pulse.unit holds the options of a pulse that it has started.
SYSTEMCTL = """#!/bin/sh
case $* in
"is-active --quiet pulse.service") test -e /run/pulse.unit ;;
"restart pulse.service")
    [ ! -e /run/pulse.stays ] || exit 0
    kill $(cat /run/hawser/pulse.pid)
    while pulse --status >/dev/null 2>&1; do sleep 0.1; done
    until pulse $(cat /run/pulse.unit) >/dev/null 2>&1; do [ $? = 4 ] || exit 1; done ;;
*) exit 1 ;;
esac
"""
# service start PORT | stop
SERVICE = """#!/bin/sh
echo "$*" >>/run/service.calls
[ "$1" = start ] || { [ ! -e /run/service.pid ] || kill $(cat /run/service.pid); rm -f /run/service.pid; exit 0; }
setsid /usr/bin/python3 -m http.server -d /run/empty "$2" >/dev/null 2>&1 &
echo $! >/run/service.pid
"""
PAIR = "primary = 10.77.0.1\nbackup = 10.77.0.2\nbackup_active = 1\nkeepalive = 0.2\ndeadtime = 3\n"
FOS = PAIR + f"""service = fos
failover web {{
    active = 1
    address = {VIP} eth0:1
    vip_nmask = 255.255.255.0
    port = 80
    start_cmd = "/etc/cluster/service start 80"
    stop_cmd = "/etc/cluster/service stop"
}}
"""
OTHER_CF = "/etc/cluster/other.cf"


@pytest.fixture(scope="module", name="site")
def site_fixture():
    with Lab(2, stage=lab_cluster.STAGE) as lab, contextlib.ExitStack() as ends:
        consoles = [ends.enter_context(contextlib.closing(c)) for c in lab_console.on_empty_nodes(lab)]
        for node in lab.nodes:
            node.write("/etc/cluster/service", SERVICE, 0o755)
            node.write("/etc/hawser-lab/systemd", SYSTEMCTL, 0o755)
            node.run("mount", "-n", "--bind", "/etc/hawser-lab/systemd", "/bin/systemctl", check=True)
        page = ends.enter_context(contextlib.closing(Browser()))
        yield types.SimpleNamespace(n1=lab.nodes[0], n2=lab.nodes[1], consoles=consoles, page=page)
        assert page.errors() == []


def visit(site, number, route):
    site.page.login(site.consoles[number - 1].url, "admin", lab_console.PASSWORD)
    site.page.see("admin on n%d" % number, "header")
    site.page.go(route)
    return site.page


def state_of(node):
    return node.run("pulse", "--status").out.partition("state: ")[2].partition("\n")[0]


@contextlib.contextmanager
def pair(site, text, file=LVS_CF):
    try:
        for node, state in ((site.n1, "active"), (site.n2, "standby")):
            node.write(file, text)
            node.write("/run/service.calls", "")
            node.write("/run/pulse.unit", "-c " + file)
            node.run("pulse", "-c", file, check=True)
            wait_for(lambda node=node, state=state: state_of(node) == state, f"{node.name} to be {state}", timeout=30)
        yield
    finally:
        for node in (site.n2, site.n1):
            node.kill("pulse", signal.SIGTERM)
            wait_for(lambda node=node: not node.pids_of("pulse"), "pulse to end", timeout=60)
            node.run("rm", "-f", file, file + ".old", check=True)


def test_failover_services_are_written_in_the_panels_shown_and_changed_while_they_run(site):
    site.n1.write(LVS_CF, PAIR)
    page = visit(site, 1, "balancing/lvs/global")
    page.choose("[name=service]", "fos")
    page.see("no active fos services", ".draftbar")
    assert "NAT" not in page.text("main")
    page.click("Failover services", ".tabs")
    page.click("Add a failover service")
    for name, value in (("name", "web"), ("address/0", VIP), ("address/1", "eth0:1"), ("vip_nmask", "255.255.255.0"),
                        ("start_cmd", "/etc/cluster/service start 80")):
        page.fill("[name='%s']" % name, value)
    page.see("start_cmd without stop_cmd", ".draftbar")
    page.fill("[name=stop_cmd]", "/etc/cluster/service stop")
    page.click("Review", ".draftbar")
    page.click("Apply")
    page.see(LVS_CF + " is written.")
    with pair(site, site.n1.read(LVS_CF)):
        page.go("balancing")
        page.see(f"running on n1\t{VIP}:80/tcp", "[data-key=failover]")
        assert "does not run" not in page.text("main")
        page.click("Edit")
        page.click("web")
        page.fill("[name=port]", "81")
        page.fill("[name=start_cmd]", "/etc/cluster/service start 81")
        page.click("Review", ".draftbar")
        page.see("restarts each one whose address, port or command changes")
        page.click("Apply")
        page.see("the router has taken it over")
        page.go("balancing")
        page.see(f"running on n1\t{VIP}:81/tcp", "[data-key=failover]")
        wait_for(lambda: site.n1.read("/run/service.calls").endswith("start 80\nstop\nstart 81\n"), "the restart")
        page.see("lvs.cf: differs", "[data-key=partner]")
        page.click("Restart pulse")
        page.see("takes over with its own, different lvs.cf", "dialog")
        page.click("Cancel")


def test_a_standby_with_another_file_does_not_claim_that_its_services_run(site):
    with pair(site, FOS):
        site.n2.write(LVS_CF, FOS.replace("port = 80", "port = 82"))
        page = visit(site, 2, "balancing")
        page.see("lvs.cf: differs", "[data-key=partner]")
        assert f"not known: the partner's file may differ\t{VIP}:82/tcp" in page.text("[data-key=failover]")


def test_apply_names_the_keys_that_wait_for_a_restart(site):
    with pair(site, FOS):
        page = visit(site, 1, "balancing/lvs/redundancy")
        page.fill("[name=deadtime]", "4")
        page.click("Review", ".draftbar")
        page.click("Apply")
        page.see("is written")
        assert "Not in force until pulse restarts on both machines: deadtime." in page.text("main")


def test_a_running_pair_keeps_its_kind_of_service(site):
    admin = Client(site.consoles[0].port, "admin")
    with pair(site, FOS):
        digest = admin.ok("/api/lvs?router=lvs")["digest"]
        text = PAIR + f"virtual web {{\n active = 1\n address = {VIP} eth0:1\n}}\n"
        status, answer = admin.call("POST", "/api/lvs/apply", {"router": "lvs", "text": text, "digest": digest})
        assert status == 400 and "Stop pulse on both machines first" in answer["error"]
        assert site.n1.read(LVS_CF) == FOS


def daemons_of(node):
    """The console's queries have pulse's name too, and so has a child until it runs its program."""
    daemon = node.read("/run/hawser/pulse.pid").strip()
    # The last number of NSpid is the one inside the node.
    return [pid for pid in node.pids_of("pulse")
            if re.search(r"^NSpid:.*\s%s$" % daemon, read_file("/proc/%d/status" % pid), re.M)]


def test_pulse_restarts_only_if_it_would_come_back_and_the_dialog_says_who_serves(site):
    def refusal():
        status, answer = Client(site.consoles[0].port, "admin").call("POST", "/api/action", {"action": "pulse-restart"})
        assert status == 409
        return answer["error"]
    assert "does not run" in refusal()
    with pair(site, FOS, OTHER_CF):
        before = daemons_of(site.n1)
        assert len(before) == 1
        site.n1.write(OTHER_CF, FOS + "nonsense = 1\n")
        page = visit(site, 1, "balancing")
        page.click("Restart pulse")
        page.see("pulse would not start again", "dialog")
        page.click("Cancel")
        assert "other.cf:15" in refusal()
        site.n1.write(OTHER_CF, FOS)
        site.n1.run("mv", "/run/pulse.unit", "/run/pulse.off", check=True)
        assert "not started by systemd" in refusal()
        site.n1.run("mv", "/run/pulse.off", "/run/pulse.unit", check=True)
        assert daemons_of(site.n1) == before
        page.see("standby, healthy", "[data-key=partner]")
        page.click("Restart pulse")
        page.see("its partner takes over", "dialog")
        page.click("Restart pulse")
        page.see("Done.", "dialog")
        page.click("Close")
        page.see("running on the partner", "[data-key=failover]")
        assert state_of(site.n2) == "active" and daemons_of(site.n1) not in ([], before)
        site.n1.kill("pulse", signal.SIGTERM)
        visit(site, 2, "balancing").see("silent", "[data-key=partner]")
        page.click("Restart pulse")
        page.see("No partner can take over", "dialog")
        page.click("Cancel")
        page.go("balancing/lvs")
        page.see(OTHER_CF, ".heading")


def restart(site):
    done = Client(site.consoles[0].port, "admin").ok("/api/action", action="pulse-restart")
    assert done["exit"] == 0
    return done


def test_a_restart_ends_when_a_router_serves_and_names_a_partner_with_another_file(site):
    with pair(site, FOS):
        site.n2.write("/etc/cluster/service", SERVICE.replace("setsid", "sleep 2; setsid"), 0o755)
        site.n1.write(LVS_CF, FOS + "# changed\n")
        done = restart(site)
        site.n2.write("/etc/cluster/service", SERVICE, 0o755)
        assert "active" in (state_of(site.n1), state_of(site.n2))
        assert done["ok"] and "another lvs.cf" in done["warning"]


@pytest.mark.parametrize("path, text, said", [
    ("/run/pulse.stays", "", "The former pulse still runs"),
    ("/run/pulse.unit", "-c " + OTHER_CF, "runs with " + OTHER_CF),
    (LVS_CF, "heartbeat_port = 1539\n" + FOS, "no longer hears its partner")], ids=["old", "file", "deaf"])
def test_a_restart_that_does_not_have_its_effect(site, path, text, said):
    with pair(site, FOS):
        site.n1.write(OTHER_CF, FOS)
        site.n1.write(path, text)
        done = restart(site)
        site.n1.run("rm", "-f", "/run/pulse.stays", OTHER_CF, check=True)
        assert not done["ok"] and said in done["effect"], done


def test_a_file_by_which_the_failover_services_do_not_run_is_not_shown_as_a_success(site):
    with pair(site, FOS):
        page = visit(site, 1, "balancing/lvs/virtual/0")
        page.fill("[name=start_cmd]", "/bin/false")
        page.click("Review", ".draftbar")
        page.click("Apply")
        page.see("The failover services", ".notice.warn")
        assert "copy it" not in page.text("main")


@contextlib.contextmanager
def key_that_goes_before_a_reload(node):
    """The dry run finds the key, and the reload does not."""
    lvsd = lab_cluster.STAGE + "/sbin/lvsd"
    node.write("/run/pair.key", "k" * 64, 0o600)
    node.write("/etc/hawser-lab/lvsd", '#!/bin/sh\n[ "$1" != --reload ] || rm -f /run/pair.key\n'
               'exec /etc/hawser-lab/real/lvsd "$@"\n', 0o755)
    node.write("/etc/hawser-lab/real/lvsd", "")
    node.run("sh", "-ec", f"mount -n --bind {lvsd} /etc/hawser-lab/real/lvsd; "
             f"mount -n --bind /etc/hawser-lab/lvsd {lvsd}", check=True)
    try:
        yield "/run/pair.key"
    finally:
        node.run("umount", "-n", "-l", lvsd, check=True)


def test_a_refused_reload_is_shown_and_loses_neither_a_file_nor_the_draft(site):
    n1, sample = site.n1, lab_conf.sample(lab_cluster.TOP, "lvs.cf.sample")
    n1.write(LVS_CF, sample)
    n1.write(LVS_CF + ".old", "# the version before\n")
    n1.run("lvsd", check=True)
    try:
        page = visit(site, 1, "balancing/lvs/redundancy")
        with key_that_goes_before_a_reload(n1) as key:
            page.fill("[name=heartbeat_key]", key)
            page.click("Review", ".draftbar")
            page.click("Apply")
            page.see("The former file is back.", "[role=alert]")
        assert key in page.text("[role=alert]") and "Draft: 1 change" in page.text(".draftbar")
        assert (n1.read(LVS_CF), n1.read(LVS_CF + ".old")) == (sample, "# the version before\n")
        assert "reload_error" not in n1.run("lvsd", "--status", "--json", check=True).out
        page.click("Discard")
        n1.write(LVS_CF, sample + "nonsense = 1\n")
        assert n1.run("lvsd", "--reload").code == 1
        page.go("balancing")
        page.see("The last reload was refused.")
        page.see('unknown command: "nonsense"')
        page.go("overview")
        page.see("The router lvs has refused its configuration", ".problems")
    finally:
        n1.run("lvsd", "--stop", check=True)


def test_lvs_cf_is_edited_checked_and_applied_and_a_second_editor_is_refused(site):
    n1, before = site.n1, lab_conf.sample(lab_cluster.TOP, "lvs.cf.sample")
    n1.write(LVS_CF, before)
    n1.run("lvsd", check=True)
    try:
        page = visit(site, 1, "balancing/lvs/virtual/0")
        page.click("Delete", "[data-key=server2]")
        page.fill("[data-key=server0] [name=weight]", "heavy")
        page.see("lvs.cf:", ".draftbar .notice")
        page.see("The draft has errors.")
        page.fill("[data-key=server0] [name=weight]", "4")
        page.click("Review", ".draftbar")
        page.see("3 → 4")
        page.see("drain and remove server web3")
        assert n1.read(LVS_CF) == before
        page.click("Apply")
        page.see("the router has taken it over")
        assert "web3" not in n1.run("lvsadm", "show", check=True).out
        assert n1.read(LVS_CF) == before[:before.index("    server web3")].replace("weight = 3", "weight = 4") + "}\n"
        assert n1.read(LVS_CF + ".old") == before
        page.go("balancing/lvs/virtual/0")
        page.click("Active", "[data-key=server0]")
        page.click("Review", ".draftbar")
        page.see("drain and remove server web1")
        n1.run("sh", "-c", "cat %s.old >%s && lvsd --reload" % (LVS_CF, LVS_CF), check=True)
        page.click("Apply")
        page.see("was changed while you edited it. Nothing was written.")
        assert n1.read(LVS_CF) == before
        page.click("Discard")
    finally:
        n1.run("lvsd", "--stop", check=True)
