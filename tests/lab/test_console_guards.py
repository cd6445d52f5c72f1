# SPDX-License-Identifier: GPL-2.0-or-later
"""What the console must not overwrite, run twice or report wrongly. Two nodes without a cluster, and no browser."""
import contextlib
import fcntl
import json
import os
import signal
import types

import pytest

from hawserlab import Lab, lab_cluster, lab_conf, lab_console
from hawserlab.lab_conf import CLUSTER_CONF, LVS_CF, cluster_conf
from hawserlab.lab_console_client import Client

pytest.importorskip("jsonschema", reason="it is in the package python3-jsonschema")
from hawserlab import lab_schema  # noqa: E402

pytestmark = pytest.mark.needs("hawser-console", "lvsd")

KEY = "/etc/cluster/keys/corosync.key"
SAMPLE = lab_conf.sample(lab_cluster.TOP, "lvs.cf.sample")
# The lab has no device mapper. Like LVM, this has no test mode for a shared group.
LVM = """#!/bin/sh
case $* in
lvs*) ! rm /run/lvs.fails 2>/dev/null || exit 5
    mv /run/lvs.fails-next /run/lvs.fails 2>/dev/null
    cat /run/lvs.json ;;
vgs*) cat /run/vgs.json ;;
*pool*--test) echo "Test mode is not yet supported with lock type dlm." >&2; exit 5 ;;
*--test) ;;
*)  echo "$*" >>/run/lvm.calls
    ! flock -n /run/hawser-resources/group+here.lock true || touch /run/lvm.unlocked
    [ -e /run/lvm.idle ] || sed -i 's/"lv_size": "1/&0/g' /run/lvs.json ;;
esac
"""
GROUPS = {"pool": ("shared", "-wi-------"), "here": ("", "-wi-ao----"), "there": ("", "-wi-------"),
          "local": ("", "-wi-------"), "every-where": ("", "-wi-a-----")}


@pytest.fixture(scope="module", name="lab")
def lab_fixture():
    with Lab(2, stage=lab_cluster.STAGE) as lab, contextlib.ExitStack() as ends:
        lab.consoles = [ends.enter_context(contextlib.closing(c)) for c in lab_console.on_empty_nodes(lab)]
        yield lab


@pytest.fixture(name="site")
def site_fixture(lab):
    for node in lab.nodes:
        node.run("rm", "-f", CLUSTER_CONF, KEY, LVS_CF, LVS_CF + ".old", "/run/hawser/console-setup", check=True)
    one, two = (Client(console.port, "admin") for console in lab.consoles)
    return types.SimpleNamespace(n1=lab.nodes[0], n2=lab.nodes[1], one=one, two=two)


def step(site, name, **more):
    status, answer = site.one.call("POST", "/api/setup/step", dict(more, step=name))
    return status, lab_schema.check("setup_step" if status == 200 else "error", answer)


def to_n2(site, purpose):
    return {"node": "n2", "code": lab_schema.check("consent", site.two.ok("/api/consent", purpose=purpose))["code"]}


def test_set_up_replaces_no_key_but_its_own(site):
    n2, old = to_n2(site, "join"), "the only copy of a key " * 12
    assert lab_schema.check("setup", site.one.ok("/api/setup"))["obstacle"] is None
    for name, more in (("probe", n2), ("validate", {"xml": cluster_conf(2)}), ("create", {"xml": cluster_conf(2)}),
                       ("addnode", {"xml": cluster_conf(2), "node": "n3", "nodeid": "3"})):
        assert step(site, name, **more)[0] == 200
    site.n2.write(KEY, old, 0o600)
    status, answer = step(site, "send", **n2)
    assert status == 502 and KEY in answer["error"]
    assert site.n2.read(KEY) == old and not os.path.exists(site.n2.path(CLUSTER_CONF))
    site.n2.run("rm", KEY, check=True)
    assert step(site, "send", **n2)[0] == 200
    site.n1.write(KEY, old, 0o600)
    assert step(site, "send", **n2)[0] == 200 and site.n2.read(KEY) == old
    assert step(site, "check", **n2)[0] == 200


def test_a_second_try_of_set_up_keeps_an_edit_by_hand(site):
    for token in (1000, 2000):
        assert step(site, "create", xml=cluster_conf(2, token=token))[0] == 200
    edited = cluster_conf(2, token=3000)
    site.n1.write(CLUSTER_CONF, edited)
    assert step(site, "create", xml=cluster_conf(2))[0] == 409
    assert site.n1.read(CLUSTER_CONF) == edited


def save(site, text):
    digest = lab_schema.check("lvs", site.one.ok("/api/lvs?router=lvs"))["digest"]
    return site.one.call("POST", "/api/lvs/apply", {"router": "lvs", "text": text, "digest": digest})


def test_a_second_copy_of_lvs_cf_keeps_the_former_file(site):
    site.n2.write(LVS_CF, "# of the backup\n")
    assert lab_schema.check("lvs_check", site.one.ok("/api/lvs/check", router="lvs", text=SAMPLE))["valid"]
    lab_schema.check("lvs_written", save(site, SAMPLE)[1])
    for _ in range(2):
        lab_schema.check("lvs_written", site.one.ok("/api/lvs/copy", router="lvs", **to_n2(site, "lvs")))
    assert (site.n2.read(LVS_CF), site.n2.read(LVS_CF + ".old")) == (SAMPLE, "# of the backup\n")


def test_a_full_disk_and_a_second_editor_leave_lvs_cf_whole(site):
    folder = os.path.dirname(LVS_CF)
    site.n1.run("sh", "-ec", f"mkdir -p {folder}; mount -n -t tmpfs -o size=64k none {folder}", check=True)
    try:
        assert save(site, SAMPLE)[0] == 200
        late = {"router": "lvs", "text": SAMPLE + "# more\n", "digest": ""}
        assert site.one.call("POST", "/api/lvs/apply", late)[0] == 409
        site.n1.run("sh", "-c", f"cat /dev/zero >{folder}/filler")
        status, answer = save(site, late["text"])
        assert status == 500 and "No space left" in answer["error"]
        assert site.one.ok("/api/lvs?router=lvs")["text"] == SAMPLE
    finally:
        site.n1.run("umount", "-n", folder, check=True)


@contextlib.contextmanager
def router(node, text):
    node.write(LVS_CF, text)
    node.run("lvsd", check=True)
    try:
        yield
    finally:
        node.kill("lvsd", signal.SIGCONT)
        node.run("lvsd", "--stop", check=True)


def test_the_file_of_a_router_that_hangs_is_not_written(site):
    with router(site.n1, SAMPLE):
        edit = {"router": "lvs", "text": SAMPLE + "# more\n", "digest": site.one.ok("/api/lvs?router=lvs")["digest"]}
        assert site.n1.kill("lvsd", signal.SIGSTOP)
        status, answer = site.one.call("POST", "/api/lvs/apply", edit)
        assert status == 502 and "does not answer" in answer["error"]
        assert site.n1.read(LVS_CF) == SAMPLE


def test_servers_of_one_name_have_series_of_their_own(site):
    web = SAMPLE[SAMPLE.index("virtual web {"):]
    with router(site.n2, SAMPLE.replace("server web2", "server web1") + web.replace("port = 80", "port = 81")):
        text = site.two.metrics(site.n2.read("/var/lib/hawser/metrics.token"))
    series = [line.rpartition(" ")[0] for line in text.splitlines() if line.startswith("hawser_lvs_server_up")]
    assert len(set(series)) == len(series) == 6


@pytest.fixture(name="lvm_calls")
def lvm_fixture(site):
    n1 = site.n1
    n1.write("/run/vgs.json", json.dumps({"report": [{"vg": [
        {"vg_name": name, "vg_shared": shared} for name, (shared, _) in GROUPS.items()]}]}))
    n1.write("/run/lvs.json", json.dumps({"report": [{"lv": [
        {"vg_name": name, "lv_name": "data", "lv_attr": attr, "lv_size": "1048576"}
        for name, (_, attr) in GROUPS.items()]}]}))
    n1.write("/run/lvm.calls", "")
    n1.write("/etc/hawser-lab/lvm", LVM, 0o755)
    n1.write(CLUSTER_CONF, cluster_conf(2, rm="".join(
        f'<service name="{vg}"><lvm name="{vg}" vg_name="{vg}"/></service>' for vg in ("pool", "here", "there"))
        + '<service name="fs"><fs name="fs" device="/dev/mapper/every--where-data" mountpoint="/mnt"/></service>'))
    n1.run("sh", "-ec", "mkdir -p /run/hawser-resources; rm -f /run/lvm.idle /run/lvm.unlocked", check=True)
    n1.run("mount", "-n", "--bind", "/etc/hawser-lab/lvm", "/sbin/lvm", check=True)
    yield lambda: n1.read("/run/lvm.calls").splitlines()
    n1.run("umount", "-n", "/sbin/lvm", check=True)


def grow(group, **more):
    return {"action": "volume-grow", "volume": group + "/data", "size": "+1G", **more}


NEEDS_LVM = pytest.mark.skipif(not os.path.exists("/sbin/lvm"), reason="it is in the package lvm2")


@NEEDS_LVM
def test_a_group_of_a_service_is_changed_only_where_it_is_active(site, lvm_calls):
    for request in (grow("there"), grow("there", dry_run=True), grow("/dev/there"),
                    {"action": "volume-create", "group": "there", "name": "new", "size": "1G"}):
        assert site.one.call("POST", "/api/action", request)[0] == 409, request
    for group in ("here", "local", "pool"):
        assert site.one.ok("/api/action", **grow(group))["ok"]
    site.n1.write("/run/lvs.json", "")
    assert site.one.call("POST", "/api/action", grow("here"))[0] == 502
    assert lvm_calls() == [f"lvextend -L +1G {group}/data" for group in ("here", "local", "pool")]


@NEEDS_LVM
def test_the_preview_in_a_shared_group_succeeds_and_changes_nothing(site, lvm_calls):
    assert site.one.ok("/api/action", **grow("pool", dry_run=True))["ok"]
    assert lvm_calls() == []


@NEEDS_LVM
def test_a_request_that_the_browser_sends_again_runs_once(site, lvm_calls):
    got = [site.one.call("POST", "/api/action", grow("here", once=name))[0] for name in ("a", "b", "a")]
    assert got == [200, 200, 409] and len(lvm_calls()) == 2


@NEEDS_LVM
def test_a_volume_counts_as_changed_when_lvm_lists_it_so(site, lvm_calls):
    done = lab_schema.check("action", site.one.ok("/api/action", **grow("here")))
    assert done["ok"] and "here/data has 10 MiB" in done["effect"]
    site.n1.write("/run/lvm.idle", "")
    for request in (grow("here"), {"action": "volume-create", "group": "local", "name": "new", "size": "1G"}):
        done = site.one.ok("/api/action", **request)
        assert (done["exit"], done["ok"]) == (0, False) and "LVM does not list" in done["effect"]


@NEEDS_LVM
def test_a_volume_whose_old_size_is_unknown_does_not_count_as_grown(site, lvm_calls):
    for name in ("lvm.idle", "lvs.fails-next"):
        site.n1.write("/run/" + name, "")
    done = site.one.ok("/api/action", **grow("here"))
    assert (done["exit"], done["ok"]) == (0, False) and "not known whether it has grown" in done["effect"]


@NEEDS_LVM
def test_growing_a_volume_that_other_nodes_may_have_active_asks_for_their_refresh(site, lvm_calls):
    for dry in (True, False):
        warned = [group for group in ("pool", "here", "local", "every-where")
                  if "--refresh" in site.one.ok("/api/action", **grow(group, dry_run=dry)).get("warning", "")]
        assert warned == ["pool", "every-where"]


@NEEDS_LVM
def test_the_agent_and_the_console_take_turns_on_a_group(site, lvm_calls):
    assert site.one.ok("/api/action", **grow("here"))["ok"]
    assert not os.path.exists(site.n1.path("/run/lvm.unlocked"))
    with open(site.n1.path("/run/hawser-resources/group+here.lock"), "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert site.one.call("POST", "/api/action", grow("here"))[0] == 409
    assert len(lvm_calls()) == 1
