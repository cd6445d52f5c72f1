# SPDX-License-Identifier: GPL-2.0-or-later
"""lvs_guest.py SBIN [full]: runs inside a machine of test_lvs.py, in network, mount and process namespaces of its own.

A pulse pair on ip_vs, with a client and four real servers. One process plays them all: programs start slowly.

    net50: client, r1, r2, dr1, dr2 (direct routing, tunnel)        net60: r1, r2, nat1, nat2
"""
import collections
import concurrent.futures
import contextlib
import ctypes
import ftplib
import json
import os
import selectors
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

SBIN, FULL = sys.argv[1], sys.argv[2:] == ["full"]
CONNECTIONS, RELOADS, DRAINS, MOVES = (100, 100, 20, 10) if FULL else (10, 4, 1, 1)
NAT, NAT6, DIRECT, DIRECT6, TUNNEL = "10.50.0.100", "fd50::100", "10.50.0.101", "fd50::101", "10.50.0.102"
HOSTS = {"client": {50: 20}, "r1": {50: 1, 60: 1}, "r2": {50: 2, 60: 2}, "nat1": {60: 11}, "nat2": {60: 12},
         "dr1": {50: 11}, "dr2": {50: 12}}
SCHEDULERS = ("sed", "nq", "mh", "fo", "ovf")
TCP_PORTS = [80, 81, 443] + [9000 + n for n in range(len(SCHEDULERS))]
LIBC = ctypes.CDLL(None)
Held = dict[socket.socket, str]  # open connections, and who answers on them


@contextlib.contextmanager
def inside(host: str) -> Iterator[None]:
    with open("/proc/thread-self/ns/net", "rb") as home, open("/run/netns/" + host, "rb") as there:
        assert LIBC.setns(there.fileno(), 0) == 0
        try:
            yield
        finally:
            LIBC.setns(home.fileno(), 0)


def run(host: str, *argv: str, text: str = "", check: bool = True) -> subprocess.CompletedProcess[str]:
    env = dict(os.environ, PATH=SBIN + ":" + os.environ["PATH"],
               **{"HAWSER_%s_DIR" % d: "/run/" + host for d in ("RUN", "LOG", "STATE")})
    with inside(host):
        done = subprocess.run(argv, input=text, env=env, text=True, capture_output=True, check=False)
    assert not check or done.returncode == 0, done
    return done


def wait_for(condition: Callable[[], object], what: str) -> None:
    end = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < end, "waited in vain for " + what
        time.sleep(0.3)


def build() -> None:
    lines = ["link add net%d up type bridge mcast_snooping 0" % net for net in (50, 60)]
    for host, nets in HOSTS.items():
        lines.append("netns add " + host)
        for net in nets:
            lines += ["link add %s-%d type veth peer name eth%d netns %s" % (host, net, net, host),
                      "link set %s-%d master net%d up" % (host, net, net)]
    subprocess.run(["ip", "-b", "-"], input="\n".join(lines), text=True, check=True)
    for host, nets in HOSTS.items():
        os.mkdir("/run/" + host)
        lines = ["link set lo up"]
        for net, n in nets.items():
            lines += ["link set eth%d up" % net, "addr add 10.%d.0.%d/24 dev eth%d" % (net, n, net),
                      "addr add fd%d::%d/64 dev eth%d nodad" % (net, n, net)]
        if host.startswith("nat"):
            lines += ["route add default via 10.60.0.254", "route add ::/0 via fd60::1"]
        run(host, "ip", "-b", "-", text="\n".join(lines))
    for host in ("dr1", "dr2"):
        run(host, "lvs_realserver", "start", DIRECT, DIRECT6)
        run(host, "lvs_realserver", "start", "--tunnel", TUNNEL)


def serve() -> None:
    """Each server answers with its name. UDP is answered from the address that was asked."""
    waiting = selectors.DefaultSelector()
    for host in ("nat1", "nat2", "dr1", "dr2"):
        own = [(a % (net, n)) for net, n in HOSTS[host].items() for a in ("10.%d.0.%d", "fd%d::%d")]
        with inside(host):
            for port in TCP_PORTS:
                listener = socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True)
                waiting.register(listener, selectors.EVENT_READ, (host, True))
            for address in own[:1] + ([DIRECT, TUNNEL] if host.startswith("dr") else []):
                udp = socket.socket(type=socket.SOCK_DGRAM)
                udp.bind((address, 53))
                waiting.register(udp, selectors.EVENT_READ, (host, False))

    def loop() -> None:
        while True:
            for key, _ in waiting.select():
                one: Any = key.fileobj
                host, listens = key.data
                if listens:
                    waiting.register(one.accept()[0], selectors.EVENT_READ, (host, False))
                    continue
                data = b""
                with contextlib.suppress(OSError):
                    data, peer = one.recvfrom(999)
                    answer = (b"HTTP/1.0 200 OK\n\n" if data.startswith(b"GET") else b"") + host.encode()
                    if data:
                        _ = one.sendto(answer, peer) if one.type == socket.SOCK_DGRAM else one.send(answer)
                if not data:
                    waiting.unregister(one)
                    one.close()
    threading.Thread(target=loop, daemon=True).start()


def serve_ftp() -> None:
    """vsftpd on the NAT servers. The file "name" holds the server's name."""
    for host in ("nat1", "nat2"):
        os.mkdir("/run/%s/ftp" % host, 0o755)
        with open("/run/%s/ftp/name" % host, "w", encoding="ascii") as out:
            out.write(host)
        with open("/run/%s/vsftpd.conf" % host, "w", encoding="ascii") as out:
            out.write("\n".join([
                "listen=YES", "background=YES", "anonymous_enable=YES",
                "anon_root=/run/%s/ftp" % host, "secure_chroot_dir=/run/%s/ftp" % host, "connect_from_port_20=YES",
                "pasv_address=" + NAT, "pasv_min_port=10000", "pasv_max_port=20000", "seccomp_sandbox=NO", ""]))
        with inside(host):
            subprocess.run(["vsftpd", out.name], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                           stderr=subprocess.DEVNULL, check=True)


def download(passive: bool) -> str:
    with inside("client"), ftplib.FTP(NAT, "anonymous", timeout=60) as ftp:
        ftp.set_pasv(passive)
        with ftp.transfercmd("RETR name") as data:
            assert data.getpeername()[0] == NAT, "the data connection has the virtual address"
            name = data.recv(99).decode()
        ftp.voidresp()
    return name


def connect(address: str, port: int, kind: int = socket.SOCK_STREAM) -> socket.socket:
    with inside("client"):
        one = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind)
    one.settimeout(60)
    one.connect((address, port))
    return one


def say(one: socket.socket) -> str:
    one.send(b"x")
    return one.recv(99).decode()


def ask(address: str, port: int, count: int, kind: int = socket.SOCK_STREAM) -> collections.Counter[str]:
    with contextlib.ExitStack() as stack:
        names = [say(stack.enter_context(connect(address, port, kind))) for _ in range(count)]
    return collections.Counter(names)


@contextlib.contextmanager
def new_requests() -> Iterator["concurrent.futures.Future[None]"]:
    """A client opens one connection after the other meanwhile, and each must be answered."""
    done = threading.Event()

    def loop() -> None:
        while ask(NAT, 81, 1).keys() <= {"nat1", "nat2"}:
            if done.wait(0.1):
                return
        raise AssertionError("a new request got no answer")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        client = pool.submit(loop)
        try:
            yield client
        finally:
            done.set()
    client.result()


def block(address: str, port: int, keys: str, kind: str, numbers: Sequence[int] = (1, 2)) -> str:
    prefix = ("fd%d::1" if ":" in address else "10.%d.0.1") % (60 if kind == "nat" else 50)
    lines = ["virtual %s-%d {" % (address, port), "active = 1", "address = %s eth50" % address, "port = %d" % port,
             "scheduler = rr", "timeout = 30", *keys.split(";")]
    for n in numbers:
        lines += ["server %s%d {" % (kind, n), "active = 1", "address = %s%d" % (prefix, n), "}"]
    return "\n".join(lines + ["}\n"])


def write_conf(on_81: Sequence[int] = (1, 2), keys_81: str = "") -> None:
    udp = 'protocol = udp;send = "x";expect = "*"'
    text = """primary = 10.50.0.1\nbackup = 10.50.0.2\nprimary_private = 10.60.0.1\nbackup_private = 10.60.0.2
        backup_active = 1\nkeepalive = 1\ndeadtime = 6\nmonitor_links = 1\nheartbeat_key = /run/key
        syncdaemon = 1\nsyncd_iface = eth60\nnat_router = 10.60.0.254 eth60\n"""
    text += block(NAT, 80, "check = http;check_body = nat;fwmark = 80;persistent = 600", "nat")
    text += block(NAT, 443, "fwmark = 80;persistent = 600", "nat")
    text += block(NAT, 21, "fwmark = 21;persistent = 600;mark_ports = 10000-20000", "nat")
    text += block(NAT, 81, keys_81, "nat", on_81) + block(NAT, 53, udp, "nat") + block(NAT6, 81, "", "nat")
    for address, more in ((DIRECT, "network = direct"), (TUNNEL, "network = tunnel")):
        text += block(address, 53, udp + ";" + more, "dr")
        text += block(address, 81, more + (";check_vip = 1" if address == DIRECT else ""), "dr")
    text += block(DIRECT6, 81, "network = direct;check_vip = 1", "dr")
    text += "".join(block(NAT, 9000 + n, "scheduler = " + name, "nat") for n, name in enumerate(SCHEDULERS))
    with open("/run/lvs.cf", "w", encoding="ascii") as out:
        out.write(text)


def servers(router: str) -> dict[tuple[str, str], Any]:
    status = json.loads(run(router, "lvsd", "--status", "--json", check=False).stdout or '{"virtuals": []}')
    return {(v["name"], s["name"]): s for v in status["virtuals"] for s in v["servers"]}


def serves(router: str) -> bool:
    return os.path.exists("/run/%s/lvsd-lvs.link" % router)


def kill(router: str, name: str, how: int) -> None:
    with open("/run/%s/%s" % (router, name), encoding="ascii") as pid:
        os.kill(int(pid.read()), how)


def start_pulse(router: str) -> None:
    wait_for(lambda: run(router, "pulse", "-c", "/run/lvs.cf", check=False).returncode == 0, "pulse to start")


def cable(router: str, net: int, state: str) -> None:
    subprocess.run(["ip", "link", "set", "%s-%d" % (router, net), state], check=True)


def knows(router: str, held: Held) -> bool:
    with inside(router), open("/proc/thread-self/net/ip_vs_conn", encoding="ascii") as listed:
        ports = {int(line.split()[2], 16) for line in listed if "ESTABLISHED" in line}
    return ports >= {one.getsockname()[1] for one in held}


@contextlib.contextmanager
def lossy_return(router: str) -> Iterator[None]:
    """The router returns meanwhile. It learns of an idle connection, though the sync and one answer are lost."""
    def nft(text: str) -> str:
        return run(router, "nft", text).stdout

    nft("add table loss; add chain loss kernel { type filter hook input priority 0; };"
        "add rule loss kernel udp sport != 8847 udp dport 8848 drop;"
        "add chain loss answer { type filter hook input priority 0; };"
        "add rule loss answer udp sport 8847 udp dport 8848 counter drop")
    with connect(NAT, 81) as idle:
        held = {idle: say(idle)}
        yield
        wait_for(lambda: "packets 0 " not in nft("list chain loss answer"), router + " to ask")
        nft("flush chain loss answer")
        wait_for(lambda: knows(router, held), router + " to ask again")
    nft("delete table loss")


@contextlib.contextmanager
def blocked_binding(router: str) -> Iterator[None]:
    """The router takes over meanwhile. While its firewall stops the binding, it reports that, and no drain ends."""
    def drain(limit: str) -> subprocess.CompletedProcess[str]:
        return run(router, "lvsadm", "drain", idle, "--wait", "--max", limit, check=False)

    def status() -> str:
        return run(router, "lvsd", "--status", check=False).stdout

    idle = NAT + "-9000/nat1"
    run(router, "nft", "add table wall; add chain wall leaving { type filter hook output priority 0; };"
        "add rule wall leaving udp sport 8847 udp dport 8848 drop;"
        "add chain wall arriving { type filter hook input priority 0; };"
        "add rule wall arriving ip saddr 10.60.0.%d udp dport 8848 drop" % HOSTS[router][60])
    yield
    wait_for(lambda: "let UDP port 8848 out on eth60" in status(), router + " to report its output rule")
    run(router, "nft", "flush chain wall leaving")
    wait_for(lambda: "let UDP port 8848 in on eth60" in status(), router + " to report its input rule")
    # The probe has 16 bytes. Longer messages answer the standby.
    run(router, "nft", "add rule wall leaving udp sport 8847 udp dport 8848 udp length > 16 counter")
    wait_for(lambda: "packets 0 " not in run(router, "nft", "list chain wall leaving").stdout, "a replay")
    early = drain("1s")
    assert early.returncode == 4 and "may still have connections" in early.stderr, early
    run(router, "nft", "delete table wall")
    assert drain("120s").returncode == 0
    wait_for(lambda: "port 8848" not in status(), "the fault to end")
    run(router, "lvsadm", "enable", idle)


def traffic() -> None:
    wait_for(lambda: {s["state"] for s in servers("r1").values()} == {"up"}, "all checks to pass")
    for address, kind in ((NAT, "nat"), (NAT6, "nat"), (DIRECT, "dr"), (DIRECT6, "dr"), (TUNNEL, "dr")):
        assert ask(address, 81, 4) == {kind + "1": 2, kind + "2": 2}, address
        assert ":" in address or ask(address, 53, 4, socket.SOCK_DGRAM) == {kind + "1": 2, kind + "2": 2}, address
    assert len(ask(NAT, 80, 3) + ask(NAT, 443, 3)) == 1
    assert {download(passive) for passive in (True, True, False)} in ({"nat1"}, {"nat2"})
    for n in range(len(SCHEDULERS)):
        assert set(ask(NAT, 9000 + n, 2)) <= {"nat1", "nat2"}
    assert "also on the virtual address" in servers("r1")[DIRECT + "-81", "dr1"]["last_check"]["why"]


def changes(held: Held, client: "concurrent.futures.Future[None]") -> None:
    """Reloads remove, replace and add a server and change the scheduler. Drains and a restart follow.

    At the end dr2 is drained and nat2 is removed from one block. Both keep their connections through all moves.
    """
    steps = [((1,), ""), ((2,), ""), ((1, 2), ""), ((1, 2), "scheduler = wlc")]
    for n in range(RELOADS):
        write_conf(*steps[n % len(steps)])
        run("r1", "lvsd", "--reload")
        assert [say(one) for one in held] == list(held.values()), "reload %d" % n
        assert not client.done(), "reload %d: %r" % (n, client.exception())
    wait_for(lambda: servers("r1")[NAT + "-81", "nat1"]["in_table"], "nat1 to serve again")
    for n in range(DRAINS):
        drained, other = ("nat1", "nat2") if n % 2 else ("nat2", "nat1")
        run("r1", "lvsadm", "drain", "%s-81/%s" % (NAT, drained))
        assert ask(NAT, 81, 2) == {other: 2}
        assert [say(one) for one in held] == list(held.values()), "drain %d" % n
        assert not client.done(), "drain %d: %r" % (n, client.exception())
        run("r1", "lvsadm", "enable", "%s-81/%s" % (NAT, drained))
    kill("r1", "lvsd-lvs.pid", signal.SIGKILL)
    wait_for(lambda: servers("r1"), "pulse to start lvsd again")
    run("r1", "lvsadm", "drain", DIRECT + "-81/dr2")
    write_conf((1,))
    run("r1", "lvsd", "--reload")


def crash(router: str) -> None:
    cable(router, 50, "down")
    cable(router, 60, "down")
    kill(router, "pulse.pid", signal.SIGKILL)
    kill(router, "lvsd-lvs.pid", signal.SIGKILL)


def move(router: str, other: str, held: Held, how: str) -> None:
    """The router loses the service to the other one, and returns to stand by."""
    wait_for(lambda: "partner: standby, healthy" in run(router, "pulse", "--status").stdout, other + " to stand by")
    wait_for(lambda: knows(other, held), "connections to reach " + other)
    with blocked_binding(other) if how == "link loss" else contextlib.nullcontext():
        if how == "stop":
            kill(router, "pulse.pid", signal.SIGTERM)
        elif how == "crash":
            crash(router)
        else:
            cable(router, 50, "down")
        wait_for(lambda: serves(other), other + " to take over after a " + how)
    assert [say(one) for one in held] == list(held.values()), how
    assert ask(DIRECT, 81, 3) == {"dr1": 3}, "dr2 is still drained"
    removed = json.loads(run(other, "lvsd", "--status", "--json").stdout)["removed"]
    assert [s["name"] for s in removed] == ["nat2"], "nat2 still drains"
    if how == "crash":
        run(router, "lvsd", "--stop")
        with contextlib.suppress(FileNotFoundError):  # lvsd may have seen the link go
            os.unlink("/run/%s/lvsd-lvs.link" % router)
    with lossy_return(router) if how == "crash" else contextlib.nullcontext():
        cable(router, 50, "up")
        cable(router, 60, "up")
        if how != "link loss":
            start_pulse(router)
    wait_for(lambda: knows(router, held), "connections to return to " + router)


def sync_short_flows(router: str) -> None:
    """The standby learns of 21,000 UDP flows that expire during the next half minute. Real ones take too long here."""
    ends = b"".join(map(socket.inet_aton, ("10.50.0.21", DIRECT, "10.50.0.11")))
    with inside(router), socket.socket(type=socket.SOCK_DGRAM) as out:
        out.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton("10.60.0.%d" % HOSTS[router][60]))
        out.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_LOOP, 0)
        for first in range(1024, 22024, 30):
            body = b"".join(struct.pack("!BBHIHHHHII", 0, socket.IPPROTO_UDP, 36, 0x183, 0, first + n, 53, 53, 0, 5 + n)
                            + ends for n in range(30))
            out.sendto(struct.pack("!BBHBBH", 0, 0, 8 + len(body), 30, 1, 0) + body, ("224.0.0.81", 8848))
            time.sleep(0.002)


def busy_crash(router: str, other: str) -> None:
    """The kernel's list skips lines while flows expire. Each connection must be bound all the same."""
    held = {one: say(one) for one in [connect(TUNNEL, 81) for _ in range(200)]}
    wait_for(lambda: "partner: standby, healthy" in run(router, "pulse", "--status").stdout, other + " to stand by")
    wait_for(lambda: knows(other, held), "connections to reach " + other)
    sync_short_flows(router)
    crash(router)
    wait_for(lambda: serves(other), other + " to take over")
    wait_for(lambda: "counts_incomplete" not in run(other, "lvsd", "--status", "--json").stdout, "the whole counts")
    assert sum(servers(other)[TUNNEL + "-81", name]["open"] for name in ("dr1", "dr2")) == len(held) + CONNECTIONS // 5
    assert [say(one) for one in held] == list(held.values())


def main() -> None:
    build()
    serve()
    serve_ftp()
    with open(os.open("/run/key", os.O_CREAT | os.O_WRONLY, 0o600), "wb") as key:
        key.write(os.urandom(32))
    write_conf()
    start_pulse("r1")
    start_pulse("r2")
    traffic()
    print("traffic", flush=True)
    targets = [(NAT, 81), (NAT, 443), (DIRECT, 81), (DIRECT6, 81), (TUNNEL, 81)] * (CONNECTIONS // 5)
    held = {one: say(one) for one in [connect(*to) for to in targets]}
    with new_requests() as client:
        changes(held, client)
    print("changes", flush=True)
    routers = ["r1", "r2"]
    for how in ("link loss",) + ("stop", "crash") * MOVES:
        with new_requests() if how == "stop" else contextlib.nullcontext():
            move(routers[0], routers[1], held, how)
        routers.reverse()
        print(how, flush=True)
    busy_crash(*routers)
    print("busy crash", flush=True)
    run("dr1", "lvs_realserver", "stop", DIRECT)
    assert run("dr1", "lvs_realserver", "check", DIRECT, check=False).returncode == 1


try:
    main()
except BaseException:
    subprocess.run("for log in /run/r?/*.log; do echo $log; grep -v -e trusted -e ev=pulse.file $log | tail -n 25; done"
                   " | cut -d '|' -f 1", shell=True, check=False)
    raise
