# SPDX-License-Identifier: GPL-2.0-or-later
"""LVS on Debian's kernel: the nft director, where connections are deleted by their whole tuple only, and ip_vs."""
import os

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LVSD = os.environ.get("HAWSER_STAGE", TOP + "/build/stage") + "/sbin/lvsd"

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
    """HAWSER_VM_ROUNDS=10: 100 connections through 138 reloads, and 10 each of stops, link losses and crashes."""
    rounds = int(os.environ.get("HAWSER_VM_ROUNDS", "0")) or 1
    machine = boot(26, memory=700, cards=0)
    guest = "mount -t tmpfs run /run && python3 %s/tests/vm/lvs_guest.py %s %d" % (TOP, os.path.dirname(LVSD), rounds)
    try:
        done = machine.sh("modprobe -a ip_vs veth bridge ipip && unshare -nmpf --mount-proc sh -c '%s'" % guest,
                          timeout=900 * rounds, check=False)
    finally:
        machine.kill()
    assert done.code == 0, done.out + done.err
