# SPDX-License-Identifier: GPL-2.0-or-later
"""A router beside a network manager, a firewall, and a switch that answers ARP."""
import contextlib
import json
import os
import signal
import socket
import threading

import pytest
from hawserlab import lab_lvs_net, wait_for
from hawserlab.lab_lvs_net import GATEWAYS, address, block

pytestmark = pytest.mark.needs("lvsd", "pulse")
VIP = address(4, 50, 100)
PAIR = "primary = 10.50.0.1\nbackup = 10.50.0.2\nbackup_active = 1\nkeepalive = 0.3\ndeadtime = 2\n"
FLOATING = f"floating_address = {VIP} eth50 fd50::100 eth50\n"


@pytest.fixture(name="site")
def site_fixture(tmp_path):
    with lab_lvs_net.site(tmp_path) as made:
        yield made


def start(site, text, check=True):
    site.conf.write_text(text)
    return site.run("r1", "lvsd", "--director=nft", "-c", str(site.conf), check=check)


def has(site, wanted, host="r1"):
    return site.run(host, "ip", "-o", "addr", "show", "to", wanted).stdout


def says(site, router, text):
    def status():
        return site.run(router, "pulse", "--status", check=False).stdout
    wait_for(lambda: text in status(), status, timeout=60)


def drop(site, host, hook):
    site.run(host, "nft", "add table inet wall;"
             "add chain inet wall rules { type filter hook %s priority 0; policy drop; }" % hook)


def test_removed_address_returns_unless_another_host_has_it(site):
    start(site, FLOATING)
    site.ip("r1", f"addr del {VIP}/24 dev eth50", "addr del fd50::100/64 dev eth50")
    wait_for(lambda: has(site, VIP) and "deprecated" in has(site, "fd50::100"), "both addresses")
    site.ip("r1", "link del eth50")
    site.plug("r1", 50, 1)
    wait_for(lambda: "secondary" in has(site, VIP) and has(site, "fd50::100"), "both addresses on the new device")
    site.ip("r2", f"addr add {VIP}/24 dev eth50")
    site.ip("r1", f"addr del {VIP}/24 dev eth50")
    assert VIP in site.run("r1", "lvsd", "--check", check=False).stderr and not has(site, VIP)
    site.ip("r2", f"addr del {VIP}/24 dev eth50")
    wait_for(lambda: has(site, VIP), "the released address")
    site.run("r1", "lvsd", "--stop")
    assert not has(site, VIP)


def test_addresses_of_the_machine_stay(site):
    site.ip("r1", f"addr add {VIP}/24 dev eth50")
    before = [has(site, own) for own in ("10.50.0.1", "fd50::1", VIP)]
    start(site, GATEWAYS + block(4, 1, "") + block(6, 1, "") + block(4, 100, ""))
    assert site.ask("10.50.0.1")
    site.run("r1", "lvsd", "--stop")
    assert "own address" in start(site, PAIR + block(6, 1, ""), check=False).stderr
    assert [has(site, own) for own in ("10.50.0.1", "fd50::1", VIP)] == before


def test_address_of_another_device_is_refused_and_a_floating_one_changes_its_device(site):
    start(site, FLOATING)
    site.conf.write_text(FLOATING + "floating_address = 10.60.0.1 eth50\n")
    assert "10.60.0.1 cannot be added to eth50" in site.run("r1", "lvsd", "--reload", check=False).stderr
    site.conf.write_text(f"floating_address = {VIP} eth60\n")
    site.run("r1", "lvsd", "--reload")
    assert "eth60" in has(site, VIP) and "eth50" not in has(site, VIP)


RENAME = "link set eth50 down", "link set eth50 name other0", "link set other0 up"


def kill(site):
    os.kill(json.loads(site.run("r1", "lvsd", "--status", "--json").stdout)["pid"], signal.SIGKILL)
    wait_for(lambda: site.run("r1", "lvsd", "--check", check=False).returncode == 3, "lvsd to be gone")


def kill_and_stop(site, *changes):
    kill(site)
    site.ip("r1", *changes)
    site.run("r1", "lvsd", "--stop")


@pytest.mark.parametrize("also", ["link set lo up", f"addr add {VIP}/32 dev lo", "link add eth50 type veth"])
def test_stop_after_a_kill_finds_the_address_on_a_renamed_device(site, also):
    start(site, FLOATING)
    site.ip("r1", "link del eth50")
    site.plug("r1", 50, 1)
    wait_for(lambda: has(site, VIP), "the address on the new device")
    kill_and_stop(site, *RENAME, also)
    assert "other0" not in has(site, VIP) and has(site, "10.50.0.1")
    assert bool(has(site, VIP)) == (VIP in also)


@pytest.mark.parametrize("killed", [False, True])
def test_stop_finds_the_address_on_a_device_whose_name_another_has_taken(site, killed):
    start(site, f"floating_address = {VIP} eth50\n")
    if killed:
        kill(site)
    site.ip("r1", *RENAME, "link add eth50 up type veth peer name other1", "link set other1 up")
    site.run("r1", "lvsd", *(["--director=nft", "-c", str(site.conf)] if killed else ["--check"]), check=False)
    site.run("r1", "lvsd", "--stop")
    assert not has(site, VIP)


def test_stop_after_a_kill_leaves_the_address_on_another_device(site):
    start(site, FLOATING)
    kill_and_stop(site, "link del eth50", "link add other0 type veth", "addr add 10.50.0.1/24 dev other0",
                  f"addr add {VIP}/24 dev other0")
    assert has(site, VIP)


@contextlib.contextmanager
def switch_that_answers(site, holder, also_unicast):
    def serve():
        while not done.is_set():
            with contextlib.suppress(socket.timeout):
                packet, origin = port.recvfrom(99)
                if packet[14:18] == bytes(4) and (also_unicast or origin[2] == socket.PACKET_BROADCAST):
                    port.sendto(packet[:7] + b"\2" + holder + packet[24:28] + packet[8:18],
                                ("eth50", 0x806, 0, 0, packet[8:14]))

    with site.inside("gateway"):
        port = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(0x806))
    port.settimeout(0.1)
    done, thread = threading.Event(), threading.Thread(target=serve)
    thread.start()
    with port:
        try:
            yield
        finally:
            done.set()
            thread.join()


def ip_agent(site, action):
    return site.run("r1", "env", f"HAWSER_RESOURCE_RUN={site.folder}", "OCF_RESKEY_duplicate_wait=2000",
                    "OCF_RESKEY_address=" + VIP, lab_lvs_net.STAGE + "/libexec/hawser/resource/ip", action, check=False)


@pytest.mark.parametrize("also_unicast", (False, True))
def test_answer_of_a_switch_blocks_only_while_the_holder_lives(site, also_unicast):
    site.ip("r2", "link set eth50 address 02:00:00:00:00:02", f"addr add {VIP}/24 dev eth50")
    if not also_unicast:
        drop(site, "r2", "input")
    with switch_that_answers(site, bytes((2, 0, 0, 0, 0, 2)), also_unicast):
        assert "another host has this address" in ip_agent(site, "start").stderr
        site.ip("switch", "link set r2-50 down")
        assert ip_agent(site, "start").returncode == 0


def test_holder_of_an_ipv6_address_that_drops_echo_requests_is_real(site):
    site.ip("r2", "addr add fd50::100/64 dev eth50 nodad")
    site.run("r2", "sysctl", "net.ipv6.icmp.echo_ignore_all=1")
    assert "another host has this address" in start(site, FLOATING, check=False).stderr


def test_saved_ruleset_loads_and_a_standby_removes_its_table(site):
    kinds = ("", "protocol = udp;check_port = 80", "pmask = 24", "fwmark = 7", "scheduler = sh;hash_port = 1")
    start(site, PAIR + GATEWAYS + "".join(block(family, 100 + i, "persistent = 60;" + keys)
                                          for family in (4, 6) for i, keys in enumerate(kinds)))
    assert site.ask(VIP) and site.ask("fd50::100")
    (site.folder / "saved").write_text(site.run("r1", "nft", "list", "ruleset").stdout)
    site.run("r2", "nft", "-f", str(site.folder / "saved"))
    site.start_pulse("r2")
    wait_for(lambda: "hawser-lvs" not in site.run("r2", "nft", "list", "tables").stdout, "the table to go")


@pytest.mark.parametrize("family", (4, 6))
def test_forward_chain_that_drops_the_clients_is_reported(site, family):
    def blocked(timeout):
        site.ask(address(family, 50, 100), timeout=timeout)
        return "firewall" in json.loads(site.run("r1", "lvsd", "--status", "--json").stdout)

    start(site, GATEWAYS + block(family, 100, ""))
    assert not any(blocked(10) for _ in range(5))
    drop(site, "r1", "forward")
    wait_for(lambda: blocked(0.05), "the report")
    site.run("r1", "nft", "add rule inet wall rules ct status dnat accept")
    assert not blocked(10)


def test_sorry_server_on_the_ipv6_loopback_address(site):
    site.listen("r1")
    start(site, GATEWAYS + block(6, 100, "sorry_server = ::1;timeout = 1", 81))
    wait_for(lambda: site.ask("fd50::100", timeout=1) == "r1:80", "the sorry server")


def test_pulse_waits_for_its_address_and_follows_a_tracked_link(site):
    site.conf.write_text(PAIR + FLOATING + "track inside {\nlink = eth60\nfall = 1\n}\n"
                         "track proxy {\nprogram = 'false || test \"a b\"'\n}\n")
    site.ip("r2", "addr del 10.50.0.2/24 dev eth50")
    site.start_pulse("r2")
    site.start_pulse("r1")
    says(site, "r1", "state: active\nhealth: healthy")
    site.ip("r2", "addr add 10.50.0.2/24 dev eth50")
    site.ip("switch", "link set r1-60 down")
    says(site, "r2", "state: active")
    says(site, "r1", "unfit: track inside fails\n")


@pytest.mark.parametrize("family", (4, 6))
def test_isolated_router_serves_its_other_network_until_the_partner_claims_it(site, family):
    inside = address(family, 60, 100)
    site.conf.write_text(PAIR + FLOATING + f"floating_address = {inside} eth60\n")
    site.ip("r2", "route add default via 10.50.0.20")
    site.start_pulse("r1")
    says(site, "r1", "state: active")
    site.ip("switch", "link set r1-50 down")
    says(site, "r1", "silent public networks 1")
    assert has(site, inside)
    site.start_pulse("r2")
    says(site, "r2", "state: active")
    assert not has(site, inside)


def test_track_takes_a_builtin_and_does_not_find_its_own_shell(site):
    site.conf.write_text(PAIR + FLOATING + 'track builtin {\nprogram = "exit 0"\n}\n'
                         'track absent {\nprogram = "pgrep -f no-such-proxy >/dev/null"\n}\n')
    site.start_pulse("r1")
    says(site, "r1", "unfit: track absent fails\n")


def test_pulse_reloads_its_commands_and_names_a_change_that_needs_a_restart(site):
    site.conf.write_text(PAIR + FLOATING)
    site.start_pulse("r1")
    says(site, "r1", "state: active\nhealth: healthy")
    site.conf.write_text(PAIR + FLOATING + f'heartbeat_port = 540\nexit_cmd = "touch {site.folder}/ended"\n')
    site.pulses[0].send_signal(signal.SIGHUP)
    says(site, "r1", "the change of heartbeat_port is not in force")
    site.pulses[0].terminate()
    wait_for((site.folder / "ended").exists, "the new exit_cmd")


def test_server_that_a_script_starts_survives_its_own_output(site):
    server = f"(sleep 1; echo ready; touch {site.folder}/%s) &"
    site.conf.write_text(PAIR + FLOATING + f'shell_commands = 1\nactive_cmd = "{server % "notified"}"\n'
                         f'track proxy {{\nprogram = "{server % "tracked"}"\n}}\n')
    site.start_pulse("r1")
    for name in ("tracked", "notified"):
        wait_for((site.folder / name).exists, name)
