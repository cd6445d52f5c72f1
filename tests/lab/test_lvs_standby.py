# SPDX-License-Identifier: GPL-2.0-or-later
"""The standby process takes over at the service's start, and never after a stop. A locked pid file plays rgmanager."""
import fcntl
import os
import signal
import socket

import pytest
from hawserlab import lab_cluster, lab_lvs_net, wait_for
from hawserlab.lab_lvs_net import GATEWAYS, address, block

pytestmark = pytest.mark.needs("lvsd")
DIRECTOR = os.environ.get("HAWSER_LVS_DIRECTOR", "nft")
only_nft = pytest.mark.skipif(DIRECTOR != "nft", reason="ip_vs has no dormant table")
VIP = address(4, 50, 100)


def agent(site, action, check=True):
    return site.run("r1", "env", "OCF_RESKEY_name=lvs", f"OCF_RESKEY_file={site.conf}", "OCF_RA_VERSION_MAJOR=1",
                    "OCF_RESKEY_director=" + DIRECTOR, lab_cluster.STAGE + "/libexec/hawser/resource/lvs", action,
                    check=check)


def run_file(site, suffix):
    return site.folder / "r1" / ("lvsd-lvs." + suffix)


def log(site):
    return (site.folder / "r1" / "lvsd.log").read_text()


def table(site):
    return site.run("r1", *(("nft", "-a", "list", "ruleset") if DIRECTOR == "nft" else ("ipvsadm", "-Sn"))).stdout


def is_clean(site):
    return not table(site) and not site.run("r1", "ip", "addr", "show", "to", VIP).stdout


def has_ended(site):
    return not site.run("r1", "flock", "-n", str(run_file(site, "standby")), "true", check=False).returncode


def end_standby(site, number):
    os.kill(int(run_file(site, "standby").read_text()), number)
    wait_for(lambda: has_ended(site), "the end of the standby")


def wake(site, config=""):
    """What rgmanager does before it runs the agent's start."""
    run_file(site, "request").write_text(
        f"OCF_RESKEY_director={DIRECTOR}\0OCF_RESKEY_file={site.conf}\0OCF_RESKEY_config={config}\0")
    with open(run_file(site, "wake"), "r+b", buffering=0) as fifo:
        fifo.write(b"\n")


@pytest.fixture(name="network", scope="module")
def network_fixture(tmp_path_factory):
    with lab_lvs_net.site(tmp_path_factory.mktemp("lvs")) as made, open(made.folder / "r1/rgmanager.pid", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield made


@pytest.fixture(name="site")
def standing_by(network):
    network.conf.write_text(GATEWAYS + block(4, 100, ""))
    (network.folder / "r1" / "lvsd.log").write_text("")
    agent(network, "stop")
    wait_for(lambda: "the standby is ready" in log(network), lambda: log(network))
    run_file(network, "seen").touch()
    yield network
    network.run("r1", "lvsd", "--stop")
    run_file(network, "servers").unlink(missing_ok=True)
    assert is_clean(network)


def test_standby_serves_without_lvsd(site):
    held = table(site)
    assert "flags dormant" in held if DIRECTOR == "nft" else os.path.exists("/sys/module/ip_vs_rr")
    wake(site)
    wait_for(lambda: site.ask(VIP, timeout=1), lambda: log(site))
    assert table(site).startswith(held.split("\n")[0]), "the handle is that of the dormant table"


def test_inline_configuration_wins_over_the_file(site):
    wake(site, (GATEWAYS + block(4, 100, "", 8080)).replace("\n", ";"))
    assert wait_for(lambda: site.ask(VIP, timeout=1), lambda: log(site)).endswith(":8080")


def test_standby_captures_no_traffic_and_leaves_no_table(site):
    site.ip("r1", f"addr add {VIP}/32 dev lo")
    with site.inside("r1"), socket.create_server((VIP, 80)) as own:
        own.settimeout(10)
        with socket.create_connection((VIP, 80), 10):
            own.accept()[0].close()
    site.ip("r1", f"addr del {VIP}/32 dev lo")
    end_standby(site, signal.SIGTERM)


@only_nft
def test_dormant_table_follows_the_file_and_returns_after_a_flush(site):
    site.conf.write_text(GATEWAYS + block(4, 100, "", 8080))
    wait_for(lambda: ":8080" in table(site), "the new port")
    site.run("r1", "nft", "flush", "ruleset")
    wait_for(lambda: "flags dormant" in table(site), "the table")
    end_standby(site, signal.SIGKILL)
    agent(site, "start")
    assert site.ask(VIP).endswith(":8080")


@pytest.mark.parametrize("flush", (False, pytest.param(True, marks=only_nft)))
def test_takeover_includes_the_changes_of_the_last_moment(site, flush):
    site.conf.write_text(GATEWAYS + block(4, 100, "persistent = 60", 8080))
    if flush:
        site.run("r1", "nft", "flush", "ruleset")
    wake(site)
    wait_for(lambda: "has taken over" in log(site), lambda: log(site))
    assert {site.ask(VIP) for _ in range(4)} in ({"web1:8080"}, {"web2:8080"})


@only_nft
def test_standby_leaves_the_table_of_a_killed_router_alone(site):
    wake(site)
    wait_for(lambda: has_ended(site), "the takeover")
    site.run("r1", "lvsd", "--standby", "--director=nft", "-c", str(site.conf))
    pid = run_file(site, "standby").read_text().strip()
    wait_for(lambda: f" {pid} " in site.run("r1", "cat", "/proc/net/netlink").stdout, "the standby's director")
    end_standby(site, signal.SIGTERM)
    assert site.ask(VIP)


@pytest.mark.parametrize("recent", (True, False))
def test_lvsd_adopts_the_takeover_and_only_recent_states(site, recent):
    wake(site)
    agent(site, "start")
    site.run("r1", "lvsadm", "drain", "web2")
    agent(site, "stop")
    if not recent:
        os.utime(run_file(site, "servers"), (0, 0))
    wake(site)
    agent(site, "start")
    assert "the standby has taken over" in log(site)
    assert {site.ask(VIP) for _ in range(4)} == ({"web1:80"} if recent else {"web1:80", "web2:80"})
    agent(site, "status")


def test_standby_that_hangs_adds_no_address_after_a_stop(site):
    os.kill(int(run_file(site, "standby").read_text()), signal.SIGSTOP)
    wake(site)
    site.run("r1", "lvsd", "--stop")
    assert has_ended(site) and is_clean(site)


def test_address_of_another_host_is_not_taken(site):
    site.ip("r2", f"addr add {VIP}/24 dev eth50")
    wake(site)
    done = agent(site, "start", check=False)
    site.ip("r2", f"addr del {VIP}/24 dev eth50")
    assert done.returncode == 1 and "another host has this address" in done.stderr
    assert is_clean(site) and " is on " not in log(site)
