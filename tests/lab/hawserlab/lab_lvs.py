# SPDX-License-Identifier: GPL-2.0-or-later
"""lvsd by itself, without a cluster: client - director - three real servers, each in a network namespace."""
import collections
import json
import os
import pathlib
import subprocess
import sys
from typing import Any

from .lab_cluster import STAGE
from .lab_state import wait_for

HTTP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "lab_http.py")
VIP, ROUTER = "10.50.0.100", "10.60.0.254"
LVSD = STAGE + "/sbin/lvsd"
AGENT = STAGE + "/libexec/hawser/resource/lvs"
Done = subprocess.CompletedProcess[str]

VIRTUAL = """
virtual %(name)s {
    active = 1
    address = %(vip)s eth0:1
    vip_nmask = 255.255.255.0
    port = %(port)d
    scheduler = %(scheduler)s
    timeout = 1
    reentry = 1
    expect = "HTTP"
    send = "GET / HTTP/1.0\\r\\n\\r\\n"
    %(more)s
%(servers)s
}
"""


def virtual(weights: dict[int, int], name: str = "web", port: int = 80, scheduler: str = "wrr", more: str = "",
            vip: str = VIP) -> str:
    servers = "\n".join("    server web%d {\n        address = 10.60.0.1%d\n        port = 80\n        active = 1\n"
                        "        weight = %d\n    }" % (n, n, w) for n, w in weights.items())
    return VIRTUAL % {"name": name, "vip": vip, "port": port, "scheduler": scheduler, "more": more, "servers": servers}


def conf(*virtuals: str) -> str:
    return "serial_no = 1\nnetwork = nat\nnat_router = %s eth1:1\nnat_nmask = 255.255.255.0\n" % ROUTER + \
        "".join(virtuals)


class World:
    """The namespaces, the web servers in them, and lvsd in the middle one."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.prefix = "hwlvs%d-" % os.getpid()
        self.spaces: list[str] = []
        self.web: dict[int, subprocess.Popen[Any]] = {}
        self.conf = str(folder / "lvs.cf")
        self.names: list[str] = []  # files of our own for the daemon's look-ups: hosts, resolv.conf
        self.env = dict(os.environ, HAWSER_RUN_DIR=str(folder / "run"), HAWSER_LOG_DIR=str(folder / "log"))
        os.makedirs(folder / "log")

    def ip(self, *words: str, space: str = "") -> None:
        subprocess.run(["ip"] + (["-n", self.prefix + space] if space else []) + list(words), check=True)

    def build(self) -> None:
        for space in ["client", "dir", "switch", "web1", "web2", "web3"]:
            self.ip("netns", "add", self.prefix + space)
            self.spaces.append(space)
            self.ip("link", "set", "lo", "up", space=space)
        self.ip("link", "add", "br0", "type", "bridge", space="switch")
        self.ip("link", "set", "br0", "up", space="switch")
        self.cable("client", "eth0", "dir", "eth0")
        self.cable("dir", "eth1", "switch", "p0")
        for n in (1, 2, 3):
            self.cable("web%d" % n, "eth0", "switch", "p%d" % n)
            self.ip("addr", "add", "10.60.0.1%d/24" % n, "dev", "eth0", space="web%d" % n)
            self.ip("route", "add", "default", "via", ROUTER, space="web%d" % n)
        for n in range(4):
            self.ip("link", "set", "p%d" % n, "master", "br0", space="switch")
        for n in range(10):
            self.ip("addr", "add", "10.50.0.2%d/24" % n, "dev", "eth0", space="client")
        # The director has an address of its own outside, and none inside but the floating one.
        self.ip("addr", "add", "10.50.0.1/24", "dev", "eth0", space="dir")
        for n in (1, 2, 3):
            self.serve(n)

    def cable(self, one: str, one_dev: str, two: str, two_dev: str) -> None:
        self.ip("link", "add", one_dev, "netns", self.prefix + one, "type", "veth", "peer", "name", two_dev, "netns",
                self.prefix + two)
        self.ip("link", "set", one_dev, "up", space=one)
        self.ip("link", "set", two_dev, "up", space=two)

    def within(self, space: str, argv: list[str]) -> list[str]:
        return ["ip", "netns", "exec", self.prefix + space] + argv

    def serve(self, number: int) -> None:
        # pylint: disable=consider-using-with
        address = "10.60.0.1%d" % number
        self.web[number] = subprocess.Popen(self.within("web%d" % number, [sys.executable, HTTP, "serve",
                                            "web%d" % number, address, "80"]))
        wait_for(lambda: self.connects("web%d" % number, address), "web%d to listen" % number)

    def connects(self, space: str, address: str, port: int = 80) -> bool:
        code = "import socket,sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), 2)"
        return subprocess.run(self.within(space, [sys.executable, "-c", code, address, str(port)]), check=False,
                              stderr=subprocess.DEVNULL).returncode == 0

    def kill_web(self, number: int) -> None:
        self.web[number].kill()
        self.web.pop(number).wait()

    def write(self, text: str) -> None:
        with open(self.conf, "w", encoding="ascii") as out:
            out.write(text)

    def lvsd(self, *words: str, check: bool = True) -> Done:
        mounted = "".join("mount --bind %s /etc/%s && " % (f, os.path.basename(f)) for f in self.names)
        mounted += 'exec "$0" "$@"'
        return subprocess.run(self.within("dir", ["sh", "-c", mounted, LVSD] + list(words)), check=check,
                              env=self.env, text=True, capture_output=True, timeout=30)

    def start(self, text: str) -> None:
        self.write(text)
        self.lvsd("-c", self.conf)

    def reload(self, text: str) -> None:
        """The daemon has read the file when its status shows the file's serial number."""
        serial = self.status()["serial_no"] + 1
        self.write(text.replace("serial_no = 1\n", "serial_no = %d\n" % serial))
        self.lvsd("--reload")
        wait_for(lambda: self.status()["serial_no"] == serial, "the new configuration")

    def status(self) -> Any:
        return json.loads(self.lvsd("--status", "--json").stdout)

    def server(self, name: str, which: int = 0) -> Any:
        return [s for s in self.status()["virtuals"][which]["servers"] if s["name"] == name][0]

    def ask(self, count: int, port: int = 80) -> collections.Counter[str]:
        """What the answers of so many requests say, and how many failed."""
        out = str(self.folder / "answers")
        if os.path.exists(out):
            os.unlink(out)
        url = "http://%s:%d/" % (VIP, port)
        subprocess.run(self.within("client", [sys.executable, HTTP, "ask", url, str(count), "2", out]), check=True)
        with open(out, encoding="ascii") as lines:
            words = [line.rstrip("\n").split("\t") for line in lines]
        return collections.Counter(w[3] if w[2] == "ok" else "failed" for w in words)

    def rules(self) -> str:
        return subprocess.run(self.within("dir", ["nft", "list", "ruleset"]), check=True, text=True,
                              stdout=subprocess.PIPE).stdout

    def addresses(self, dev: str) -> str:
        return subprocess.run(self.within("dir", ["ip", "-br", "addr", "show", "dev", dev]), check=True, text=True,
                              stdout=subprocess.PIPE).stdout

    def end(self) -> None:
        subprocess.run(self.within("dir", [LVSD, "--stop"]), check=False, env=self.env)
        for web in self.web.values():
            web.kill()
            web.wait()
        for space in self.spaces:
            subprocess.run(["ip", "netns", "del", self.prefix + space], check=False)


def hold_connection(world: World, port: int = 80) -> "subprocess.Popen[str]":
    """A connection that stays open; say() makes one more request on it."""
    code = ("import socket,sys\n"
            "s=socket.create_connection(('%s',%d),5)\n"
            "print('open',flush=True)\n"
            "for line in sys.stdin:\n"
            "    try:\n"
            "        s.sendall(line.encode())\n"
            "        print(s.recv(100).decode().strip() or 'closed',flush=True)\n"
            "    except OSError as error:\n"
            "        print(type(error).__name__,flush=True)\n" % (VIP, port))
    # pylint: disable=consider-using-with
    process = subprocess.Popen(world.within("client", [sys.executable, "-c", code]), stdin=subprocess.PIPE,
                               stdout=subprocess.PIPE, text=True)
    assert process.stdout and process.stdout.readline() == "open\n"
    return process


def say(process: "subprocess.Popen[str]", text: str) -> str:
    assert process.stdin and process.stdout
    process.stdin.write(text + "\n")
    process.stdin.flush()
    return process.stdout.readline().strip()


class Echo:
    """A real server that sends back what it gets, so that a connection can be seen to live on."""

    def __init__(self, world: World, number: int) -> None:
        code = ("import socketserver\n"
                "class H(socketserver.StreamRequestHandler):\n"
                "    def handle(self):\n"
                "        for line in self.rfile:\n"
                "            self.wfile.write(b'web%d '+line)\n"
                "socketserver.ThreadingTCPServer.allow_reuse_address=True\n"
                "s=socketserver.ThreadingTCPServer(('10.60.0.1%d',80),H)\n"
                "print('ready',flush=True)\ns.serve_forever()\n" % (number, number))
        # pylint: disable=consider-using-with
        self.process = subprocess.Popen(world.within("web%d" % number, [sys.executable, "-c", code]), text=True,
                                        stdout=subprocess.PIPE)
        assert self.process.stdout and self.process.stdout.readline() == "ready\n"
        world.web[number] = self.process


def lvsadm(world: World, *words: str) -> Done:
    return subprocess.run([STAGE + "/sbin/lvsadm", *words], env=world.env, text=True, capture_output=True, timeout=30,
                          check=False)


def agent(world: World, action: str, **parameters: str) -> Done:
    """The resource agent as rgmanager runs it: with OCF_ variables, and the folders of the test."""
    env = {"OCF_RESKEY_" + k: v for k, v in parameters.items()}
    env.update({k: v for k, v in world.env.items() if k.startswith("HAWSER_")})
    return subprocess.run(world.within("dir", [AGENT, action]), env=env, check=False, text=True, timeout=30,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE)
