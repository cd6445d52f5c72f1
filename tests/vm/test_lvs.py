# SPDX-License-Identifier: GPL-2.0-or-later
"""LVS on Debian's kernel: the nft director, where connections are deleted by their whole tuple only, and ip_vs."""
import os

import pytest
from hawservm import vm_light

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LVSD = os.environ.get("HAWSER_STAGE", TOP + "/build/stage") + "/sbin/lvsd"
FULL = bool(int(os.environ.get("HAWSER_VM_ROUNDS", "0")))
# Loading them all on demand takes an emulated machine longer than pulse waits for lvsd. rr and wlc are left to that.
MODULES = "veth bridge ipip ip_vs ip_vs_sed ip_vs_nq ip_vs_mh ip_vs_fo ip_vs_ovf nf_tables nft_nat nft_chain_nat"

# A client, the director and two UDP servers; the client keeps its port, so its connection stays the same.
SCRIPT = """
export HAWSER_RUN_DIR=/run/lvstest HAWSER_LOG_DIR=/run/lvstest
mkdir -p $HAWSER_RUN_DIR && cd $HAWSER_RUN_DIR || exit 1
for space in client servers; do
    ip netns add $space
    ip link add $space type veth peer name eth0 netns $space
    ip link set $space up
    ip -n $space link set eth0 up
done
ip addr add 10.50.0.1/24 dev client
ip -n client addr add 10.50.0.20/24 dev eth0
for n in 1 2; do ip -n servers addr add 10.60.0.1$n/24 dev eth0; done
ip -n servers route add default via 10.60.0.254
cat >lvs.cf <<END
network = nat
nat_router = 10.60.0.254 servers
nat_nmask = 255.255.255.0
virtual names {
    active = 1
    address = 10.50.0.100 client
    vip_nmask = 255.255.255.0
    port = 5353
    protocol = udp
    scheduler = rr
    timeout = 3
    send = "x"
    expect = "web"
    server web1 {
        address = 10.60.0.11
        active = 1
    }
    server web2 {
        address = 10.60.0.12
        active = 1
    }
}
END
for n in 1 2; do
    ip netns exec servers perl -MSocket -e 'socket(S, PF_INET, SOCK_DGRAM, 0);
        bind(S, sockaddr_in(5353, inet_aton($ARGV[0]))) or die; open(F, ">$ARGV[1]");
        while (defined($p = recv(S, $b, 9, 0))) { send(S, $ARGV[1], 0, $p) }' 10.60.0.1$n web$n &
    eval web$n=$!
    until [ -e web$n ]; do sleep 0.1; done
done
LVSD --director=nft -c lvs.cf || exit 1
ip netns exec client perl -MSocket -e '$| = 1; socket(S, PF_INET, SOCK_DGRAM, 0); connect(S, sockaddr_in(5353,
    inet_aton("10.50.0.100"))); $SIG{ALRM} = sub { print "nothing\\n"; exit }; for (1, 2) { alarm 20; send(S, "x", 0);
    recv(S, $b, 9, 0); print "$b\\n"; alarm 0; sleep 1 while $_ == 1 && !-e "dead" }' >answers &
client=$!
until [ -s answers ]; do sleep 0.2; done
first=$(cat answers)
eval "kill \\$$first"
until LVSD --status | grep -q "$first .*down"; do sleep 0.5; done
touch dead
wait $client
cat answers
LVSD --stop
[ "$first" = web1 ] && kill $web2 || kill $web1
ip netns del client
ip netns del servers
"""


def test_client_with_one_port_leaves_a_dead_server(machine):
    answers = machine.sh(SCRIPT.replace("LVSD", LVSD), check=False).out.split()
    assert sorted(answers) == ["web1", "web2"]


def test_pair_on_ip_vs_carries_traffic_and_cuts_no_connection(boot):
    """With HAWSER_VM_ROUNDS=1: 100 connections through 100 reloads, 20 drains, 10 moves and 10 crashes."""
    machine = boot(26, memory=700, cards=0)
    guest = "mount -t tmpfs run /run && python3 %s/tests/vm/lvs_guest.py %s %s" % (
        TOP, os.path.dirname(LVSD), "full" if FULL else "")
    try:
        done = machine.sh("modprobe -a %s && unshare -nmpf --mount-proc sh -c '%s'" % (MODULES, guest),
                          timeout=3600 if FULL else 900, check=False)
    finally:
        machine.kill()
    assert done.code == 0, done.out + done.err


@pytest.mark.skipif(not FULL, reason="release tier: HAWSER_VM_ROUNDS=1")
@pytest.mark.parametrize("director, chosen", (("ipvs", "lvs"), ("nft", "standby or flows")))
def test_lab_tests_hold_on_debians_kernel(boot, director, chosen):
    machine = boot(26, memory=700, cards=0)
    script = f"""modprobe -a veth bridge ipip ip6_tunnel nf_tables && cd {TOP}/tests/lab || exit
        export HAWSER_LVS_DIRECTOR={director} HAWSER_VM_ROUNDS=1 HAWSER_STAGE={os.path.dirname(os.path.dirname(LVSD))}
        PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 pytest-3 -v --tb=short -p no:cacheprovider --basetemp=/run/pytest \
            -k '{chosen}' test_lvs_combinations.py test_lvs_servers.py test_lvs_standby.py"""
    try:
        done = machine.sh(script, timeout=1800, check=False)
    finally:
        machine.kill()
    print(done.out)
    assert done.code == 0, done.err


VIP = "10.78.0.100"
SYNCED = ("network = direct; syncdaemon = 1; virtual web { active = 1; address = %s eth0; scheduler = rr; timeout = 30;"
          " port = 81; server one { active = 1; address = 10.78.0.11 };"
          " server two { active = 1; address = 10.78.0.12 } }" % VIP)
# Two real servers beside the routers, which answer each line with their number, and a client.
OUTSIDE = """
modprobe -a veth bridge && ip addr flush dev eth0 && ip link add lan up type bridge || exit 1
ip link set eth0 master lan
ip addr add 10.78.0.29/24 dev lan
bridge link set dev eth0 learning off
for n in 1 2; do
    ip netns add web$n && ip link add web$n type veth peer name eth0 netns web$n && ip link set web$n master lan up
    ip netns exec web$n sh -c "ip link set lo up; ip link set eth0 up; ip addr add 10.78.0.1$n/24 dev eth0
        SBIN/lvs_realserver start VIP" || exit 1
    ip netns exec web$n perl -MIO::Socket -e '$l = IO::Socket::INET->new(LocalPort => 81, Listen => 16) or die;
        fork && exit; while ($c = $l->accept) { if (!fork) { print $c "$ARGV[0]\\n" while <$c>; exit } }
        ' $n >/dev/null 2>&1 || exit 1
done
""".replace("SBIN", vm_light.SBIN).replace("VIP", VIP)
# On each of four connections, once for each of the files /run/ask1 to /run/ask3.
CLIENT = """perl -MIO::Socket -e 'alarm 900; @all = map { IO::Socket::INET->new("%s:81") or die } 1 .. 4;
    for $n (1 .. 3) { sleep 1 until -e "/run/ask$n"; open(F, ">/run/part");
        for $c (@all) { print $c "x\\n"; print F scalar <$c> } close F; rename "/run/part", "/run/answers$n" }'""" % VIP


@pytest.mark.skipif(not FULL, reason="by hand: HAWSER_VM_ROUNDS=1")
def test_connections_survive_a_move_and_a_crash_under_rgmanager(boot, monkeypatch):
    first, second, outside = machines = [boot(number) for number in (27, 28, 29)]

    def until(node, condition):
        node.sh("PATH=%s:$PATH; until %s; do sleep 0.5; done" % (vm_light.SBIN, condition), timeout=240)

    def answers(number):
        outside.sh("touch /run/ask%d" % number)
        until(outside, "[ -e /run/answers%d ]" % number)
        return outside.sh("cat /run/answers%d" % number).out.split()

    monkeypatch.setattr(vm_light, "CONF", vm_light.CONF.replace(
        "<rm></rm>", '<rm><service name="lvs" autostart="0"><lvs name="lvs" config="%s"/></service></rm>' % SYNCED))
    try:
        outside.sh(OUTSIDE)
        vm_light.form([first, second], "mkdir -p /run/lock; rgmanager -w")
        until(first, "clusvcadm -e lvs -m " + first.address)
        until(outside, """perl -MIO::Socket -e 'IO::Socket::INET->new("%s:81") or die $@'""" % VIP)
        outside.begin(CLIENT)
        before = answers(1)
        assert sorted(before) == ["1", "1", "2", "2"]
        until(first, "clusvcadm -r lvs -m " + second.address)
        until(second, "lvsd --check")
        assert answers(2) == before
        until(first, "[ $(grep -c ESTABLISHED /proc/net/ip_vs_conn) -ge 4 ]")
        second.kill()
        until(first, "lvsd --check")
        assert answers(3) == before
    finally:
        for machine in machines:
            machine.kill()
