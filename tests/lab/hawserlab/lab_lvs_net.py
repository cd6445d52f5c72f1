# SPDX-License-Identifier: GPL-2.0-or-later
"""Two routers between two switches, with clients and real servers that this process plays, over IPv4 and IPv6.

    net50: gateway (also the client), r1, r2        net60: r1, r2, web1, web2
"""
import contextlib
import ctypes
import os
import pathlib
import selectors
import signal
import socket
import ssl
import subprocess
import threading
from collections.abc import Iterator
from typing import Any

from .lab_cluster import STAGE

HOSTS = {"gateway": {50: 20}, "r1": {50: 1, 60: 1}, "r2": {50: 2, 60: 2}, "web1": {60: 11}, "web2": {60: 12}}
GATEWAYS = "nat_router = 10.60.0.254 eth60\nnat_router = fd60::254 eth60\n"
PORTS = (80, 8080)
LIBC = ctypes.CDLL(None)


def address(family: int, net: int, host: int) -> str:
    return ("fd%d::%d" if family == 6 else "10.%d.0.%d") % (net, host)


def reply(name: str, request: bytes, tcp: bool) -> bytes:
    if name.endswith(":53"):
        flags = 4 if tcp else 2
        return request[:flags] + b"\x80" + request[flags + 1:]
    return (b"HTTP/1.0 200 OK\n\n" if request.startswith(b"GET") else b"") + name.encode()


class Site:
    """Each real server answers with "NAME:PORT", on TCP and UDP."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.conf = folder / "lvs.cf"
        self.prefix = "hwlvs%d-" % os.getpid()
        self.sockets = selectors.DefaultSelector()
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.ending = threading.Event()
        self.server = threading.Thread(target=self.serve, daemon=True)
        self.pulses: list[subprocess.Popen[bytes]] = []

    def ip(self, host: str, *lines: str) -> None:
        subprocess.run(["ip", "-n", self.prefix + host, "-b", "-"], input="\n".join(lines), text=True, check=True)

    @contextlib.contextmanager
    def inside(self, host: str) -> Iterator[None]:
        with open("/proc/thread-self/ns/net", "rb") as home, open("/run/netns/" + self.prefix + host, "rb") as there:
            assert LIBC.setns(there.fileno(), 0) == 0
            try:
                yield
            finally:
                LIBC.setns(home.fileno(), 0)

    def plug(self, host: str, net: int, number: int) -> None:
        self.ip("switch", f"link add {host}-{net} type veth peer name eth{net} netns {self.prefix}{host}",
                f"link set {host}-{net} master net{net} up")
        self.ip(host, f"link set eth{net} up", f"addr add {address(4, net, number)}/24 dev eth{net}",
                f"addr add {address(6, net, number)}/64 dev eth{net} nodad")

    def build(self) -> None:
        for host in ("switch", *HOSTS):
            subprocess.run(["ip", "netns", "add", self.prefix + host], check=True)
            (self.folder / host).mkdir()
            with self.inside(host):
                pathlib.Path("/proc/sys/net/ipv6/conf/default/accept_dad").write_text("0", encoding="ascii")
        self.ip("switch", *("link add net%d up type bridge mcast_snooping 0" % net for net in (50, 60, 70)))
        for host, nets in HOSTS.items():
            self.ip(host, "link set lo up")
            for net, number in nets.items():
                self.plug(host, net, number)
        for host in ("web1", "web2"):
            self.ip(host, "route add default via 10.60.0.254", "route add ::/0 via fd60::254")
            self.listen(host)
        self.server.start()

    def serve_dns_and_https(self) -> None:
        pem = str(self.folder / "web.pem")
        self.run("web1", "openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=web", "-keyout", pem,
                 "-out", pem)
        self.tls.load_cert_chain(pem)
        for host in ("web1", "web2"):
            self.listen(host, (53, 443))

    def listen(self, host: str, ports: tuple[int, ...] = PORTS) -> None:
        with self.inside(host):
            for port in ports:
                udp = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
                udp.bind(("::", port))
                tcp = socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True)
                self.sockets.register(udp, selectors.EVENT_READ, (f"{host}:{port}", False))
                self.sockets.register(tcp, selectors.EVENT_READ, (f"{host}:{port}", True))

    def serve(self) -> None:
        while not self.ending.is_set():
            for key, _ in self.sockets.select(0.1):
                with contextlib.suppress(OSError):
                    self.answer(key.fileobj, *key.data)

    def answer(self, one: Any, name: str, listens: bool) -> None:
        if listens:
            self.sockets.register(one.accept()[0], selectors.EVENT_READ, (name, False))
        elif one.type == socket.SOCK_DGRAM:
            request, client = one.recvfrom(999)
            one.sendto(reply(name, request, False), client)
        else:
            self.sockets.unregister(one)
            one.settimeout(30)
            with self.tls.wrap_socket(one, server_side=True) if name.endswith(":443") else one as stream:
                stream.send(reply(name, stream.recv(999), True))

    def ask(self, to: str, port: int = 80, protocol: str = "tcp", timeout: float = 10) -> str:
        """The answer to a new client, or "" for none."""
        with self.inside("gateway"):
            one = socket.socket(socket.AF_INET6 if ":" in to else socket.AF_INET,
                                socket.SOCK_DGRAM if protocol == "udp" else socket.SOCK_STREAM)
        with one, contextlib.suppress(OSError):
            one.settimeout(timeout)
            one.connect((to, port))
            one.send(b"x")
            return one.recv(99).decode()
        return ""

    def environment(self, host: str) -> dict[str, str]:
        return dict(os.environ, PATH=STAGE + "/sbin:" + os.environ["PATH"],
                    **{"HAWSER_%s_DIR" % kind: str(self.folder / host) for kind in ("RUN", "LOG", "STATE")})

    def run(self, host: str, *argv: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        with self.inside(host):
            done = subprocess.run(argv, env=self.environment(host), text=True, capture_output=True, check=False,
                                  timeout=60)
        assert not check or done.returncode == 0, done
        return done

    def start_pulse(self, host: str) -> None:
        argv = [STAGE + "/sbin/pulse", "-f", "-c", str(self.conf), "--director=nft", f"--lvsd={STAGE}/sbin/lvsd"]
        with self.inside(host):
            self.pulses.append(subprocess.Popen(argv, env=self.environment(host), stderr=subprocess.DEVNULL))

    def end(self) -> None:
        for pulse in self.pulses:
            pulse.terminate()
        for pulse in self.pulses:
            pulse.wait(60)
        self.ending.set()
        if self.server.is_alive():
            self.server.join()
        for key in list(self.sockets.get_map().values()):
            one: Any = key.fileobj
            one.close()
        for host in ("switch", *HOSTS):
            left = subprocess.run(["ip", "netns", "pids", self.prefix + host], capture_output=True, check=False)
            for pid in left.stdout.split():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(pid), signal.SIGKILL)
            subprocess.run(["ip", "netns", "del", self.prefix + host], check=False)


@contextlib.contextmanager
def site(folder: pathlib.Path) -> Iterator[Site]:
    made = Site(folder)
    try:
        made.build()
        yield made
    finally:
        made.end()


def block(family: int, host: int, keys: str, server_port: int = 80) -> str:
    """A virtual server on port 80 of address number HOST, before both real servers. KEYS are separated by ";"."""
    lines = ["virtual v%d-%d {" % (family, host), "active = 1", "address = %s eth50" % address(family, 50, host),
             "scheduler = rr", *keys.split(";")]
    for n in (1, 2):
        lines += ["server web%d {" % n, "active = 1", "address = " + address(family, 60, 10 + n),
                  "port = %d" % server_port, "}"]
    return "\n".join(lines + ["}\n"])
