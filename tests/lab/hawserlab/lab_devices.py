# SPDX-License-Identifier: GPL-2.0-or-later
"""Fence devices for the distribution's agents, in the management network: switches behind a real snmpd, and HTTPS BMCs.

As a program, this file is one of them: `snmp FOLDER BOX` for snmpd's pass_persist, `redfish|ilo FOLDER ADDRESS`.
What is off is a file FOLDER/off/NAME; FOLDER/commands records what was switched.
"""
import http.server
import json
import os
import socketserver
import ssl
import subprocess
import sys
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .lab_lab import Lab

# Prefixes of OIDs whose last number is an outlet or a port, with 1 for on and 2 for off.
SWITCHES = {
    ".1.3.6.1.4.1.318.1.1.12.3.3.1.1.4.": "outlet",  # APC: command
    ".1.3.6.1.4.1.318.1.1.12.3.5.1.1.4.": "outlet",  # APC: state
    ".1.3.6.1.2.1.2.2.1.7.": "port",  # ifAdminStatus
    ".1.3.6.1.2.1.75.1.2.2.1.1.22.": "fc",  # fcFxPortPhysAdminStatus, module 1
}
BOXES = {"left": 201, "right": 202}


def is_on(folder: Path, name: str) -> bool:
    return not (folder / "off" / name).exists()


def switch(folder: Path, name: str, on: bool) -> None:
    """A node of FOLDER/wiring.json has power while one of its outlets is on."""
    wired = [n for n in json.loads((folder / "wiring.json").read_text()) if name in n["outlets"]]
    had = [any(is_on(folder, o) for o in n["outlets"]) for n in wired]
    with open(folder / "commands", "a", encoding="ascii") as f:
        f.write("%s %s\n" % (name, "on" if on else "off"))
    if on:
        (folder / "off" / name).unlink(missing_ok=True)
    else:
        (folder / "off" / name).touch()
    for node, before in zip(wired, had):
        if any(is_on(folder, o) for o in node["outlets"]) != before:
            subprocess.run(node["switch"] + ["set", "power", str(int(not before))], stdin=subprocess.DEVNULL,
                           stdout=subprocess.DEVNULL, timeout=30, check=True)


def serve_snmp(folder: Path, box: str) -> None:
    while verb := input():
        if verb == "PING":
            print("PONG", flush=True)
            continue
        oid = input()
        prefix, number = oid.rsplit(".", 1)
        kind = SWITCHES.get(prefix + ".")
        name = "%s-%s%s" % (box, kind, number)
        if verb == "set":
            value, _ = input(), input()
            switch(folder, name, value.endswith("1"))
            print("DONE", flush=True)
        else:
            print("%s\ninteger\n%d" % (oid, 1 if is_on(folder, name) else 2) if kind and verb == "get" else "NONE",
                  flush=True)


class Redfish(http.server.BaseHTTPRequestHandler):
    folder: Path

    def do_GET(self) -> None:
        """One document serves as the root, the collection and the system."""
        body = json.dumps({"Systems": {"@odata.id": "/s"}, "Members": [{"@odata.id": "/s/1"}],
                           "PowerState": "On" if is_on(self.folder, "redfish") else "Off",
                           "Actions": {"#ComputerSystem.Reset": {"target": "/s/1/reset"}}}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        kind = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ResetType"]
        switch(self.folder, "redfish", {"On": True, "ForceOff": False}[kind])
        self.do_GET()


class Ribcl(socketserver.StreamRequestHandler):
    folder: Path

    def handle(self) -> None:
        for line in self.rfile:
            on = is_on(self.folder, "ilo")
            if b"<?xml" in line:
                self.wfile.write(b'<RIBCL VERSION="2.22"></RIBCL>\n')
            elif b"GET_FW_VERSION" in line:
                self.wfile.write(b'<GET_FW_VERSION\nFIRMWARE_VERSION = "2.33"\nMANAGEMENT_PROCESSOR = "iLO2"\n/>\n')
            elif b"GET_HOST_POWER_STATUS" in line:
                self.wfile.write(b'<GET_HOST_POWER HOST_POWER="%s"/>\n' % (b"ON" if on else b"OFF"))
            elif b"HOLD_PWR_BTN" in line:
                switch(self.folder, "ilo", not on)


def serve_tls(handler: type[Redfish] | type[Ribcl], folder: Path, host: str) -> None:
    handler.folder = folder
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "bmc.pem")
    with socketserver.ThreadingTCPServer((host, 443), handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.serve_forever()


class Devices:
    """Switches at .201 and .202; node K has a supply on outlet K of each. iLO at .101, Redfish at .102."""

    def __init__(self, lab: "Lab") -> None:
        from .lab_net import MANAGEMENT, address

        self.lab = lab
        self.folder = Path(lab.folder) / "devices"
        (self.folder / "off").mkdir(parents=True)
        (self.folder / "commands").touch()
        self.wire({n.number: n.number for n in lab.nodes})
        lab.switch.add_addresses(lab.bmc_ns, MANAGEMENT, list(BOXES.values()))
        pem = str(self.folder / "bmc.pem")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=bmc", "-keyout", pem,
                        "-out", pem], capture_output=True, timeout=30, check=True)
        program = ["/usr/bin/python3", "-I", os.path.abspath(__file__)]
        for box, host in BOXES.items():
            conf = self.folder / (box + ".conf")
            conf.write_text("rwcommunity private\nsysobjectid .1.3.6.1.4.1.318.1.3.4.5\n" + "".join(
                "pass_persist %s %s snmp %s %s\n" % (tree, " ".join(program), self.folder, box)
                for tree in (".1.3.6.1.4.1.318", ".1.3.6.1.2.1.2", ".1.3.6.1.2.1.75")))
            self.start(["env", "MIBS=", "SNMP_PERSISTENT_DIR=%s/%s" % (self.folder, box), "snmpd", "-f", "-Lo", "-C",
                        "-c", str(conf), "-I", "system_mib,vacm_conf,pass_persist", "udp:" + address(MANAGEMENT, host)])
        self.start(program + ["ilo", str(self.folder), address(MANAGEMENT, 101)])
        self.start(program + ["redfish", str(self.folder), address(MANAGEMENT, 102)])

    def start(self, argv: list[str]) -> None:
        """It ends with the lab."""
        from .lab_state import in_cgroup, in_netns

        with open(self.folder / "out", "ab") as out:
            subprocess.Popen(in_cgroup(self.lab.helper_cgroup, in_netns(self.lab.bmc_ns, argv)), stdout=out, stderr=out,
                             stdin=subprocess.DEVNULL, start_new_session=True)

    def wire(self, outlet_of: dict[int, int]) -> None:
        """The outlet of each node, by its number."""
        (self.folder / "wiring.json").write_text(json.dumps([
            {"switch": [n.switch_program, n.folder],
             "outlets": ["%s-outlet%d" % (b, outlet_of[n.number]) for b in BOXES]}
            for n in self.lab.nodes]))

    def commands(self) -> list[str]:
        """Those since the last call."""
        lines = (self.folder / "commands").read_text().splitlines()
        (self.folder / "commands").write_text("")
        return lines


if __name__ == "__main__":
    if sys.argv[1] == "snmp":
        serve_snmp(Path(sys.argv[2]), sys.argv[3])
    else:
        serve_tls(Redfish if sys.argv[1] == "redfish" else Ribcl, Path(sys.argv[2]), sys.argv[3])
