# SPDX-License-Identifier: GPL-2.0-or-later
"""The sample types/nfs-server.conf on two machines under systemd, with Debian's NFS units, and a client on a third."""
import os
import pathlib
import re
import subprocess

import pytest

from hawservm import vm_light

pytestmark = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")),
                                reason="release tier: HAWSER_VM_ROUNDS=1")
SAMPLE = pathlib.Path(__file__).parents[2] / "conf/samples/types/nfs-server.conf"
# NFSv4 exports each folder on the way to the export. A light machine's overlay cannot be exported, and a tmpfs can.
ROOT = """set -e; mkdir /top; mount -t tmpfs -o mode=755 root /top; cd /top; mkdir srv old
for name in /*; do
    case $name in
    /top | /srv) ;;
    *) if [ -L $name ]; then cp -P $name .; elif [ -d $name ]; then mkdir .$name; mount --rbind $name .$name; fi ;;
    esac
done
pivot_root . old; umount -l /old
"""
# Under emulation an agent may take longer for its metadata than rgmanager allows, so that is kept in a file. The agent
# reloads systemd at each start and stop, so only the generators of NFS are left.
FASTER = """set -e; cd /usr/lib/ocf/resource.d/heartbeat; mkdir /run/agents
for agent in nfsserver exportfs; do
    OCF_ROOT=/usr/lib/ocf ./$agent meta-data >/run/agents/$agent.xml; cp $agent /run/agents; real=/run/agents/$agent
    printf '#!/bin/sh\\n[ $1 != meta-data ] || exec cat %s.xml\\nexec %s $1\\n' $real $real >$agent
done
cd /lib/systemd/system-generators; rm $(ls | grep -v 'nfs\\|rpc')
"""
# Debian starts the NFS server at the boot. When it is stopped, nfsdcld runs on, with the node's own list of clients.
AS_AT_BOOT = "systemctl start nfs-server && systemctl stop nfs-server"
# Once its lock is lost, Linux fails each write through that descriptor.
WRITER = """set -e; exec 3>>/mnt/orders; flock 3; n=0
until [ -e /run/enough ]; do
    for _ in 1 2 3; do echo $((n += 1)) >&3; sleep 0.5; done
    sync /mnt/orders; echo $n >>/run/acknowledged
done
"""
HAS_LOCK = 'grep "POSIX.* WRITE .*:$(stat -c %i /srv/nfs/files/orders) 0 EOF" /proc/locks'
LOGS = "tail /var/log/cluster/rgmanager.log; dmesg | grep NFS; cat /proc/locks /proc/fs/nfsd/clients/*/states"


def sh(node, script):
    done = node.sh(vm_light.SHELL + script, 400, check=False)
    assert done.code == 0, "%s\n%s\n%s" % (script, done, node.sh(LOGS, check=False).out)
    return done.out


@pytest.fixture(name="machines_and_client")
def the_sample_runs(boot, tmp_path):
    files, disk = tmp_path / "content/files", str(tmp_path / "disk")
    files.mkdir(parents=True)
    files.chmod(0o1777)
    subprocess.run(["mkfs.ext4", "-q", "-L", "data", "-d", files.parent, disk, "64M"], check=True)
    nodes = [boot(number, disks=[disk], memory=768, load=["ext4", "nfsd"]) for number in (6, 7)]
    machines = [*nodes, boot(8, load=["nfsv4"])]
    try:
        for machine in machines:
            machine.sh("ip address add 192.0.2.%d/24 dev eth0" % machine.number)
        vm_light.each(nodes, ROOT + FASTER)
        vm_light.start_systemd(nodes)
        vm_light.each(nodes, AS_AT_BOOT)
        vm_light.form(nodes, "rgmanager -w")
        services = re.search("<rm.*</rm>", SAMPLE.read_text("utf-8"), re.S)[0]
        conf = sh(nodes[0], "cat /etc/cluster/cluster.conf").replace("<rm></rm>", services)
        nodes[0].write("/run/new.conf", conf.replace('config_version="1"', 'config_version="2"'))
        sh(nodes[0], "ccs_tool update /run/new.conf; until clustat | grep 'files .*started'; do sleep 5; done")
        yield machines
    finally:
        for machine in machines:
            machine.kill()


def test_client_holds_a_lock_and_writes_through_five_moves_and_a_crash(machines_and_client):
    owner, other, client = machines_and_client
    if sh(other, "ip -o address show to 192.0.2.10"):
        owner, other = other, owner
    # A request that the last owner has taken and not answered is repeated after timeo, by default a minute.
    sh(client, "mount -o vers=4.2,timeo=100 192.0.2.10:/srv/nfs/files /mnt; : >/run/acknowledged")
    writer = client.begin(WRITER)
    ended = "[ -e /run/hawser-vm/q/%d.rc ]" % writer

    def is_served_by(node):
        sh(client, "n=$(wc -l </run/acknowledged); until [ $(wc -l </run/acknowledged) -ge $((n + 2)) ] || %s; "
           "do sleep 1; done" % ended)
        assert client.sh(ended, check=False).code, client.result(writer).err + sh(client, "dmesg") + sh(node, LOGS)
        sh(node, HAS_LOCK)

    is_served_by(owner)
    for _ in range(5):
        sh(owner, "clusvcadm -r files -m " + other.address)
        owner, other = other, owner
        is_served_by(owner)
    owner.kill()
    is_served_by(other)

    sh(client, "touch /run/enough")
    assert client.result(writer).code == 0
    last = int(sh(client, "tail -n 1 /run/acknowledged"))
    assert sh(other, "cat /srv/nfs/files/orders").split() == [str(n) for n in range(1, last + 1)]
    assert not re.search(r"NFS: .*(lost \d+ locks|reclaim failed)", sh(client, "dmesg"))
