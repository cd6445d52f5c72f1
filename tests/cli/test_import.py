# SPDX-License-Identifier: GPL-2.0-or-later
"""hawser import: its files, its verdicts, and its errors. GOLDEN_UPDATE=1 writes the expected output anew."""
import glob
import json
import os
import pathlib
import re
import subprocess
import xml.etree.ElementTree as ET

import jsonschema
import pytest

TOP = pathlib.Path(__file__).resolve().parents[2]
HAWSER = os.environ.get("HAWSER_STAGE", f"{TOP}/build/stage") + "/sbin/hawser"
GOLDEN = TOP / "tests/golden/import"
SECRET = "sesame"
SCHEMA = json.loads((TOP / "conf/hawser.schema.json").read_text())
MODEL = jsonschema.Draft202012Validator({**SCHEMA, "$ref": "#/$defs/import"})


def hawser(folder, *words, **more):
    return subprocess.run([HAWSER, "import", *map(str, words)], cwd=folder, capture_output=True, text=True, timeout=120,
                          check=False, **more)


# ---- small CIBs ----

def pairs(tag, text):
    """From "name=value name=value"; "~" stands for a blank."""
    items = [word.replace("~", " ").split("=", 1) for word in text.split()]
    inner = "".join(f'<nvpair name="{name}" value="{value}"/>' for name, value in items)
    return f"<{tag}>{inner}</{tag}>" if items else ""


def rsc(name, agent="systemd:", params="", meta="", inner=""):
    parts = agent.split(":")
    provider = f' provider="{parts[1]}"' if len(parts) == 3 else ""
    return (f'<primitive id="{name}" class="{parts[0]}"{provider} type="{parts[-1] or name}">'
            f'{pairs("instance_attributes", params)}{pairs("meta_attributes", meta)}{inner}</primitive>\n')


def ocf(name, agent, params="", meta="", inner=""):
    return rsc(name, "ocf:heartbeat:" + agent, params, meta, inner)


def clone(name, inner, meta=""):
    return f'<clone id="{name}">{pairs("meta_attributes", meta)}{inner}</clone>\n'


def op(text):
    return f"<operations><op {text}/></operations>"


def beside(a, b, score="INFINITY", more=""):
    return f'<rsc_colocation rsc="{a}" with-rsc="{b}" score="{score}" {more}/>\n'


def order(first, then, more=""):
    return f'<rsc_order first="{first}" then="{then}" {more}/>\n'


def place(name, node, score):
    return f'<rsc_location rsc="{name}" node="{node}" score="{score}"/>\n'


def rule(name, expression, score="-INFINITY"):
    return f'<rsc_location rsc="{name}"><rule score="{score}">{expression}</rule></rsc_location>\n'


def cib(resources="", constraints="", properties="", more="", nodes=2, node=""):
    members = "".join(f'<node id="{i}" uname="n{i}">{node}</node>' for i in range(1, nodes + 1))
    return (f'<cib><configuration><crm_config>{pairs("cluster_property_set", properties)}</crm_config>\n'
            f"<nodes>{members}</nodes>\n<resources>\n{resources}</resources>\n"
            f"<constraints>\n{constraints}</constraints>{more}</configuration><status/></cib>\n")


def translate(folder, text, *words):
    """The report, and the new file or None."""
    (folder / "cib.xml").write_text(text)
    done = hawser(folder, "cib.xml", "--json", *words)
    report, output = json.loads(done.stdout), folder / "cluster.conf"
    MODEL.validate(report)
    assert SECRET not in done.stdout + done.stderr
    assert (done.returncode, output.exists()) == ((0, True) if report["importable"] else (1, False))
    return report, ET.parse(output).getroot() if output.exists() else None


def kinds(report, verdict):
    return {v["kind"] for v in report["verdicts"] if v["verdict"] == verdict}


A, B, C = rsc("a"), rsc("b"), rsc("c")
DRBD = rsc("r0", "ocf:linbit:drbd", "drbd_resource=r0")
MIRROR = clone("m", DRBD, "promotable=true")
PDU = rsc("pdu", "stonith:fence_apc_snmp", f"ip=192.0.2.9 community={SECRET} pcmk_host_map=n1:1;n2:2")
PING = clone("pings", rsc("p", "ocf:pacemaker:ping", "host_list=192.0.2.1~192.0.2.2 multiplier=10"))
SBD = rsc("sbd", "stonith:external/sbd")
GUEST = ocf("g", "VirtualDomain", "config=/etc/g.xml migration_transport=tcp", "allow-migrate=true")
DISK = "device=/dev/sdb1 fstype=ext4 directory="
WEEKDAYS = '<date_expression operation="date_spec"><date_spec weekdays="1-5"/></date_expression>'


def pgsql(params):
    return clone("db", ocf("pg", "pgsql", params), "promotable=true")


def lun(number):
    return ocf(f"the_disk_of_the_shop_{number}", "iSCSILogicalUnit", f"target_iqn=x lun={number} path=/dev/{number}")


# ---- whole files ----

@pytest.mark.parametrize("name", sorted(path.stem for path in GOLDEN.glob("*.xml")))
def test_golden(name, tmp_path):
    done = hawser(GOLDEN, name + ".xml", *glob.glob(name + ".corosync", root_dir=GOLDEN), "--output", tmp_path / "out")
    assert done.returncode == 0, done.stdout + done.stderr
    assert SECRET not in done.stdout + done.stderr and (tmp_path / "out").stat().st_mode & 0o777 == 0o600
    # The validator's warnings, and so the counts, depend on what this machine has installed.
    report = "".join(part + "\n\n" for part in done.stdout.split("\n\n")[:-1] if "The validator warns" not in part)
    for suffix, text in (".conf", (tmp_path / "out").read_text()), (".report", report.rstrip() + "\n"):
        if os.environ.get("GOLDEN_UPDATE"):
            (GOLDEN / (name + suffix)).write_text(text)
        assert text == (GOLDEN / (name + suffix)).read_text()


def test_nothing_unknown_is_dropped_in_silence(tmp_path):
    """A new attribute or child of any element changes the report, unless that element is replaced as a whole."""
    root = ET.parse(GOLDEN / "shop.xml").getroot()
    whole = [root.find(path) for path in (".//clone[@id='pings']", ".//alert")]
    elements = [e for e in root[0].iter() if not any(e in part.iter() for part in whole)]
    for number, element in enumerate(elements):
        element.set(f"new-{number}", "1")
    report, _ = translate(tmp_path, ET.tostring(root, "unicode"), "--name", "shop")
    told = {int(n) for v in report["verdicts"] for n in re.findall(r"attribute new-(\d+)", v["text"])}
    assert [elements[n].get("id") for n in range(len(elements)) if n not in told] == []
    for element in elements:
        ET.SubElement(element, "novelty")
    (tmp_path / "cluster.conf").unlink()
    report, _ = translate(tmp_path, ET.tostring(root, "unicode"))
    assert sum(v["element"] == "novelty" and v["verdict"] == "refused" for v in report["verdicts"]) == len(elements)


# ---- single rules: the input, paths that the new file must have (or lack, behind "!"), and a difference ----

RULES = {
    "the strongest set wins": (
        cib(ocf("a", "Dummy", "fake=weak", inner='<instance_attributes score="5"><nvpair id-ref="x" name="fake"/>'
                '</instance_attributes>') + ocf("b", "Dummy", inner='<instance_attributes>'
                                                '<nvpair id="x" name="state" value="/s"/></instance_attributes>')),
        [".//ocf[@name='a'][@fake='/s'][@__instance='a']"], None),
    "a parameter called name": (
        cib(ocf("a", "Xen", "xmfile=/x name=guest")), [".//ocf[@name='guest'][@__instance='a']"], None),
    "defaults of some operations": (
        cib(A, more='<op_defaults><meta_attributes><rule><op_expression name="stop"/></rule>'
            '<nvpair name="timeout" value="1500ms"/></meta_attributes></op_defaults>'),
        [".//systemd[@__enforce_timeouts='1']/action[@name='stop'][@timeout='2']", "!.//action[@name='start']",
         ".//action[@name='status'][@interval='0']"], None),
    "old names": (
        cib(rsc("a", meta="target_role=stopped") + B, place("b", "n1", 5), "default_resource_stickiness=9"),
        ["rm/service[@name='a'][@autostart='0']", ".//failoverdomain[@nofailback='1']"], None),
    "heartbeat's address": (
        cib(rsc("a", "heartbeat:IPaddr2", "1=192.0.2.5/24/eth0")),
        [".//ocf[@type='IPaddr2'][@ip='192.0.2.5'][@cidr_netmask='24'][@nic='eth0']"], "class"),
    "a tag": (
        cib(A + B, place("t", "n1", "-INFINITY"), more='<tags><tag id="t"><obj_ref id="b"/></tag></tags>'),
        [".//failoverdomain[@name='b'][@restricted='1']", "!.//failoverdomain[@name='a']",
         "!.//failoverdomainnode[@name='n1']"], None),
    "opt-in": (
        cib(A + B, '<rsc_location rsc-pattern="!^b" node="n2" score="0"/>', "symmetric-cluster=false"),
        ["rm/service[@name='a'][@domain='a']", "rm/service[@name='b'][@autostart='0']"], "no-node"),
    "orders nest": (
        cib(A + B + C, beside("a", "b") + beside("c", "b") + order("c", "b") + order("b", "a")),
        ["rm/service/systemd[@name='c']/systemd[@name='b']/systemd[@name='a']"], None),
    "a follower with fewer nodes": (
        cib(A + B, beside("b", "a") + place("b", "n1", "-INFINITY")), ["rm/service[@with='service:a']"], "with"),
    "an order by way of a third": (
        cib(A + B + C, beside("c", "a") + order("a", "b") + order("b", "c")),
        ["rm/service[@name='c'][@with='service:a'][@depend='service:b']"], "with"),
    "a stopped member": (
        cib(f'<group id="g">{A}{rsc("b", meta="target-role=Stopped")}{C}</group>'),
        ["rm/service[@name='b'][@autostart='0'][@depend='service:g']/systemd/systemd[@name='c']",
         "!rm/service[@name='g'][@autostart]"], "blocked"),
    "a cloned group that runs in part": (
        cib(clone("k", f'<group id="g">{A}{rsc("b", meta="target-role=Stopped")}</group>') + C, beside("c", "k")),
        ["rm/service[@name='c'][@with='service:k']", "!rm/service[@name='c'][@autostart]"], None),
    "a follower's ban outweighs stickiness": (
        cib(rsc("a", meta="resource-stickiness=9") + B,
            beside("b", "a") + place("a", "n1", 1) + place("b", "n1", "-INFINITY")),
        [".//failoverdomain[@name='a']", "!.//failoverdomain[@nofailback]"], "stickiness"),
    "an address before its clone": (
        cib(A + clone("k", B), beside("a", "k") + order("a", "k")),
        ["rm/service[@name='a'][@with='service:k']", "!rm/service[@depend]"], "reversed-order"),
    "the same, as an optional order": (
        cib(A + clone("k", B), beside("a", "k") + order("a", "k", 'kind="Optional"')),
        ["!rm/service[@priority]"], "reversed-order"),
    "a colocation outweighs a preference": (
        cib(A + B, beside("b", "a", -100) + place("a", "n1", 50) + place("b", "n1", 50)),
        ["rm/service[@name='a'][@domain]", "!rm/service[@name='b'][@domain]"], "soft-colocation"),
    "an order of starts only": (
        cib(A + B, order("a", "b", 'symmetrical="false"')), ["rm/service[@depend_mode='soft']"], None),
    "an optional order": (
        cib(A + B, order("b", "a", 'kind="Optional"')), ["rm/service[@name='a'][@priority='1']"], "optional-order"),
    "a clone on some nodes": (
        cib(clone("k", A, "clone-max=2") + B, order("k", "b"), nodes=3),
        ["rm/service[@instances='2']", "!rm/service[@depend]"], "clone-order"),
    "a long group": (
        cib('<group id="g">' + "".join(rsc(f"u{i}") for i in range(40)) + "</group>"),
        [".//systemd[@name='u39']", "!rm/service" + "/systemd" * 21], "nesting"),
    "a long id": (cib(rsc("a" * 70, "systemd:a")), [f"rm/service[@name='{'a' * 50}-1']"], "name"),
    "one failure moves": (cib(rsc("a", meta="migration-threshold=1")), ["rm/service[@recovery='relocate']"], None),
    "a stop that blocks": (
        cib(PDU + B + rsc("a", inner=op('name="stop" on-fail="block"'))),
        ["rm/service[@name='b'][@on_stop_failure='fence']", "!rm/service[@name='a'][@on_stop_failure]"], None),
    "a guest": (
        cib(GUEST), ["rm/vm[@name='g'][@xmlfile='/etc/g.xml'][@migration_uri='qemu+tcp://%s/system']"], "guest"),
    "all hosts must answer": (
        cib(A + PING, rule("a", '<expression attribute="pingd" operation="lt" value="20"/>')),
        [".//track[@name='p-2'][@program='ping -nq -c 1 -w 3 192.0.2.2']"], "sensor"),
    "ping for a replica": (
        cib(MIRROR + PING, rule("m", '<expression attribute="pingd" operation="lte" value="0"/>')),
        ["rm[@health_gateway='192.0.2.1 192.0.2.2']"], "sensor"),
    "pgsql": (
        cib(pgsql("pgdata=/srv/pg config=/etc/pg.conf pgport=5433 pgdba=pg rep_mode=async")),
        ["rm/service[@replication='async']/postgresql[@config_file='/etc/pg.conf'][@postmaster_user='pg']"
         "[@postmaster_options='-D /srv/pg -p 5433']"], "postgresql"),
    "the standby's address": (
        cib(pgsql("rep_mode=sync") + A,
            rule("a", '<expression attribute="pg-status" operation="eq" value="HS:sync"/>', 9)),
        ["rm/service[@replication='sync']", "rm/service[@name='a'][@standby_of='db']"], "standby-of"),
    "beside a standby": (
        cib(MIRROR + A, beside("a", "m", 100, 'with-rsc-role="Slave"') + order("m", "a")),
        ["rm/service[@name='a'][@standby_of='m']"], "standby-of"),
    "DRBD's two nodes": (
        cib(clone("m", DRBD, "promotable=true clone-max=2"), place("m", "n2", 1) + place("m", "n3", 1), nodes=3),
        [".//failoverdomain[@restricted='1']", "!.//failoverdomainnode[@name='n1']"], "drbd"),
    "dlm": (
        cib(clone("k", f'<group id="g">{rsc("dlm", "ocf:pacemaker:controld")}{A}</group>')),
        ["rm/service[@instances='all']/systemd[@name='a']", "!.//ocf"], "unit"),
    "no fencing": (cib(PDU, properties="stonith-enabled=false"), ["!fencedevices"], "no-fencing"),
    "reservations": (
        cib(rsc("mp", "stonith:fence_mpath", "devices=/dev/x pcmk_host_map=n1:1;n2:2", "provides=unfencing")),
        [".//clusternode[@name='n2']/unfence/device[@key='2'][@action='on']", ".//method/device[@key='1']"], None),
    "nodes stay off": (
        cib(PDU, properties="stonith-action=off"), [".//device[@port='2'][@action='off']"], None),
    "a plug-in": (
        cib(rsc("f", "stonith:external/ipmi", f"hostname=n2 ipaddr=192.0.2.9 userid=u passwd={SECRET}")),
        [f".//fencedevice[@agent='fence_ipmilan'][@password='{SECRET}']", "!.//clusternode[@name='n1']/fence"],
        "no-fencing"),
    "a level that lacks a supply": (
        cib(PDU + rsc("x", "stonith:baytech"), more='<fencing-topology><fencing-level target="n1" index="1" '
            'devices="pdu,x"/></fencing-topology>'),
        ["!.//clusternode[@name='n1']/fence", ".//clusternode[@name='n2']/fence"], "fence-level"),
    "a watchdog": (
        cib(properties="stonith-watchdog-timeout=10", nodes=3),
        [".//fencedevice[@agent='fence_watchdog']"], "watchdog"),
    "sbd in a pair": (cib(SBD), ["!fencedevices"], "no-fencing"),
    "a check that fences": (
        cib(PDU + rsc("a", inner=op('name="monitor" interval="5" on-fail="fence"'))),
        [".//systemd[@__on_failure='fence']"], "on-fail"),
    "utilization": (
        cib('<group id="g">' + "".join(rsc(n, inner=pairs("utilization", "cpu=2")) for n in "ab") + "</group>",
            properties="placement-strategy=utilization", node=pairs("utilization", "cpu=8 ram=1")),
        ["rm/service[@demand='cpu=4']", ".//clusternode[@capacity='cpu=8 ram=1']"], None),
    "utilization that Pacemaker ignores": (
        cib(rsc("a", inner=pairs("utilization", "cpu=2"))), ["!rm/service[@demand]"], None),
    "a ban of one member": (
        cib(f'<group id="g">{A}{B}</group>{C}', beside("b", "c", "-INFINITY")),
        ["rm/service[@name='g'][@apart='service:c'][@priority='1']"], "whole-service"),
    "a node in standby": (cib(node=pairs("instance_attributes", "standby=on")), [], "standby"),
    "maintenance": (cib(A, properties="maintenance-mode=true"), ["rm[@maintenance='1']"], None),
    "unmanaged": (cib(rsc("a", meta="is-managed=false")), [], "unmanaged"),
}


@pytest.mark.parametrize("name", RULES)
def test_rule(name, tmp_path):
    text, paths, difference = RULES[name]
    report, conf = translate(tmp_path, text)
    assert not kinds(report, "refused") and "unknown" not in kinds(report, "differs"), report
    assert not difference or difference in kinds(report, "differs")
    for path in paths:
        assert (conf.find(path.lstrip("!")) is None) == path.startswith("!"), ET.tostring(conf, "unicode")


def test_a_pair_with_a_quorum_device_and_sbd(tmp_path):
    (tmp_path / "corosync").write_text("totem {\r\n cluster_name: two\r\n}\r\nquorum {\r\n device {\r\n model: net\r\n"
                                       " net {\r\n host: judge\r\n algorithm: ffsplit\r\n }\r\n }\r\n}\r\n")
    (tmp_path / "sbd").write_text('# the board\nSBD_WATCHDOG_DEV="/dev/watchdog1"\n')
    (tmp_path / "env").write_text(f"PCMK_debug=yes\nhttps_proxy='http://me:{SECRET}@proxy'\n")
    _, conf = translate(tmp_path, cib(SBD), "corosync", "--sbd", "sbd", "--environment", "env")
    assert conf.get("name") == "two" and conf.find("cman") is None
    assert conf.find("qdevice").attrib == {"host": "judge", "tls": "on", "algorithm": "ffsplit"}
    assert [d.attrib for d in conf.iter("fencedevice")] == [
        {"name": "watchdog", "agent": "fence_watchdog", "device": "/dev/watchdog1"}]
    assert [v.attrib for v in conf.iter("variable")] == [{"name": "https_proxy", "value": f"http://me:{SECRET}@proxy"}]


def test_a_private_first_link_is_kept(tmp_path):
    nodes = "".join(f"node {{\nname: n{i}\nnodeid: {i}\nring0_addr: 192.0.2.{i}\nring1_addr: n{i}\n}}\n"
                    for i in (1, 2))
    (tmp_path / "corosync").write_text("totem {\n}\nnodelist {\n" + nodes + "}\n")
    _, conf = translate(tmp_path, cib(), "corosync")
    assert [link.get("name") for link in conf.iter("altname")] == ["192.0.2.1", "192.0.2.2"]
    assert conf.find("totem/interface").attrib == {"ringnumber": "1", "knet_link_priority": "2"}


# ---- refusals ----

REFUSALS = [
    ("promotable", cib(clone("m", ocf("a", "redis"), "promotable=true"))),
    ("several-primaries", cib(f'<master id="m">{pairs("meta_attributes", "master_max=2")}{DRBD}</master>')),
    ("drbd-nodes", cib(MIRROR, nodes=3)),
    ("remote-node", cib(rsc("a", "ocf:pacemaker:remote"))),
    ("remote-node", cib(ocf("g", "VirtualDomain", "config=/g", "remote-node=g1"))),
    ("bundle", cib('<bundle id="b"><podman image="x"/></bundle>' + A, beside("a", "b"))),
    ("ticket", cib(A, '<rsc_ticket rsc="a" ticket="t"/>')),
    ("unique-clone", cib(clone("k", A, "globally-unique=true clone-node-max=2"))),
    ("cloned-singleton", cib(clone("k", ocf("a", "Filesystem", DISK + "/a")))),
    ("needs-pacemaker", cib(rsc("a", "ocf:ocfs2:o2cb"))),
    ("class", cib(rsc("a", "upstart:a"))),
    ("rule", cib(A, rule("a", WEEKDAYS))),
    ("rule", cib(A, rule("a", '<expression attribute="ready" operation="not_defined"/>'))),
    ("varying-parameter", cib(ocf("a", "Dummy", inner='<instance_attributes><rule><expression attribute="#uname" '
                                  'operation="eq" value="n1"/></rule>'
                                  '<nvpair name="fake" value="1"/></instance_attributes>'))),
    ("node-attribute", cib(A + B, beside("a", "b", more='node-attribute="room"'))),
    ("role", cib(MIRROR + A, beside("a", "m", "-INFINITY"))),
    ("circle", cib(A + B, order("a", "b") + order("b", "a"))),
    ("circle", cib(f'<group id="g">{A}{B}</group>', order("b", "a"))),
    ("circle", cib(f'<group id="g">{A}{B}</group>', beside("a", "b", "-INFINITY"))),
    ("cibsecret", cib(PDU.replace(SECRET, "lrm://"))),
    ("fence-target", cib(rsc("f", "stonith:fence_ipmilan", f"ip=192.0.2.9 password={SECRET}"))),
    ("same-disk-id", cib(lun(1) + lun(2))),
    ("validator", cib(ocf("a", "Filesystem", DISK + "/a") + ocf("b", "Filesystem", DISK + "/b"))),
    ("invalid", cib(A + A)),
    ("invalid", cib(nodes=0)),
    ("invalid", cib(rsc("a", inner=op('name="start" timeout="soon"')))),
    ("invalid", cib(A, place("a", "n1", "much"))),
    ("invalid", cib(rsc("a", inner='<meta_attributes id-ref="gone"/>'))),
    ("invalid", cib(rsc("p", "ocf:pacemaker:ping", "host_list=a;b"))),
    ("invalid", cib(ocf("a", "Dummy", "__instance=b"))),
    ("unknown", cib("<cloud/>")),
    ("limit", cib(A, '<rsc_location rsc="a"><rule id="r" score="1"><rule id-ref="r"/></rule></rsc_location>')),
    ("limit", cib("".join(rsc(f"u{i}") for i in range(2049)))),
    ("limit", cib(nodes=65)),
]


@pytest.mark.parametrize("kind,text", REFUSALS, ids=[kind for kind, _ in REFUSALS])
def test_refusal(kind, text, tmp_path):
    report, _ = translate(tmp_path, text)
    assert kinds(report, "refused") == {kind}


def test_the_guide_lists_each_refusal():
    table = (TOP / "doc/guide/pacemaker.md").read_text().split("## What is refused")[1].split("\n## ")[0]
    listed = {kind for cell in re.findall(r"^\| (`.*?) \|", table, re.M) for kind in re.findall(r"`(.*?)`", cell)}
    sources = "".join(path.read_text() for path in (TOP / "admin/import").glob("*.c"))
    assert listed == {kind for kind, _ in REFUSALS} >= set(re.findall(r'import_refuse\([^,]*,\s*"(.*?)"', sources))


def test_a_refusal_names_its_line(tmp_path):
    (tmp_path / "cib.xml").write_text("\n" * 70000 + cib(A + '<bundle id="b"/>'))
    done = hawser(tmp_path, "cib.xml")
    assert "cib.xml:70005: refused: bundle b\n    Hawser has no bundles." in done.stdout
    assert done.returncode == 1 and "nothing was written" in done.stderr


# ---- files ----

@pytest.mark.parametrize("text,error", [
    ("", "is empty"),
    ("primitive a Dummy\n", r"cib.xml:1: this is no XML"),
    ("<cluster/>", "is no CIB"),
    (cib(PDU).partition(SECRET)[0] + SECRET, r"cib.xml:4: .*incomplete"),
    (cib(PDU.replace(SECRET, "&" + SECRET + ";")), r"cib.xml:4: "),
    ('<!DOCTYPE cib [<!ENTITY a "b">]>' + cib(), "no DOCTYPE"),
    (cib("<group>" * 1000), "nested deeper"),
    (cib("<a/>" * 200001), "more than 200000 elements"),
], ids=range(8))
def test_a_broken_cib(text, error, tmp_path):
    report, _ = translate(tmp_path, text)
    assert re.search(error, report["error"])


@pytest.mark.parametrize("text,error", [
    ("totem {\n key " + SECRET + "\n}\n", "corosync:2: "),
    ("totem {\n", 'has no "}"'),
    ("quorum {\n}\n", "no section totem"),
    ("totem {\n}\n\0", "no text"),
])
def test_a_broken_corosync_conf(text, error, tmp_path):
    (tmp_path / "corosync").write_text(text)
    assert error in translate(tmp_path, cib(), "corosync")[0]["error"]


def test_a_huge_or_missing_file(tmp_path):
    with open(tmp_path / "huge", "wb") as f:
        f.truncate(65 << 20)
    assert "larger than 64 MiB" in hawser(tmp_path, "huge").stderr
    assert "gone cannot be read" in hawser(tmp_path, "gone").stderr


def test_the_output_replaces_nothing_unasked(tmp_path):
    (tmp_path / "cluster.conf").write_text("mine")
    (tmp_path / "link").symlink_to("cluster.conf")
    for words, code in ([], 1), (["--check"], 0), (["--output", "link", "--force"], 1):
        assert hawser(tmp_path, "-", *words, input=cib(A)).returncode == code
        assert (tmp_path / "link").read_text() == "mine"
    assert hawser(tmp_path, "-", "--force", input=cib(A)).returncode == 0
    assert (tmp_path / "cluster.conf").stat().st_mode & 0o777 == 0o600


def test_exact_elements_are_listed_on_request(tmp_path):
    assert "exact: primitive a" not in hawser(tmp_path, "-", "--check", input=cib(A)).stdout
    assert ":4: exact: primitive a\n" in hawser(tmp_path, "-", "--check", "--all", input=cib(A)).stdout
