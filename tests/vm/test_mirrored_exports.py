# SPDX-License-Identifier: GPL-2.0-or-later
"""Two nodes mirror three disks with DRBD, and serve them by GNBD, NFS and iSCSI. Clients write and verify.

The third node is the client. The servers import the GNBD export too. HAWSER_VM_ROUNDS=2 makes 30 faults.
"""
import os
import pathlib
import re
import subprocess
import time

import pytest

from hawservm import vm_light
from test_drbd import CUT, MEND

ROUNDS = int(os.environ.get("HAWSER_VM_ROUNDS", "0"))
pytestmark = pytest.mark.skipif(not ROUNDS, reason="release tier: HAWSER_VM_ROUNDS=1")
HERE = pathlib.Path(__file__).parent
LIMIT = 900
DISK_BYTES = 4 << 20
MOVES = ["switchover", "crash_of_the_primary", "switchover", "crash_of_the_standby", "switchover"]
OTHER_FAULTS = ["broken_link", "killed_nfs_server", "stopped_standby", "detached_disk", "replaced_disk"]
FAULTS = MOVES * 2 + OTHER_FAULTS


def sample(name, element):
    text = (HERE.parents[1] / ("conf/samples/types/replicated-%s.conf" % name)).read_text("utf-8")
    return re.search("<%s[ >].*</%s>" % (element, element), text, re.S)[0].replace("192.0.2.", "10.78.0.")


NFS = """<fs name="files" device="/dev/drbd1" mountpoint="/run/files" fstype="ext4" force_unmount="1">
<nfsexport name="files"><action name="status" depth="*" interval="20"/>
<nfsclient name="office" target="10.78.0.0/24" options="rw,no_root_squash" fsid="1">
<action name="status" depth="*" interval="600"/><ip address="10.78.0.40/24"/>
</nfsclient></nfsexport></fs>"""
# Long timeouts and little idle work, for emulated machines on a busy host.
CONF = """<cluster name="shop" config_version="1"><cman expected_votes="3"/>
<totem token="20000" seqno_unchanged_const="2" join="1000"/><fence_daemon post_join_delay="900"/>
<clusternodes>%s</clusternodes><fencedevices><fencedevice name="plug" agent="%s/fence_plug"/></fencedevices>
%s<rm preflight_interval="0"><failoverdomains><failoverdomain name="d" restricted="1">
<failoverdomainnode name="10.78.0.6"/><failoverdomainnode name="10.78.0.7"/></failoverdomain></failoverdomains>
<service name="disk" domain="d" replication="sync"><drbd name="r0" resource="r0">%s</drbd></service></rm></cluster>
"""
# The test pulls the plug itself.
AGENT = "#!/bin/sh\ngrep -Eq '^(action|option)=(status|monitor|metadata)' || echo off >>%s/fencings\n"
# An emulated node may miss the deadline of a tool's first contact.
SHELL = """cd /run; top=%s
again() { for _ in 1 2 3 4 5; do "$@" && return; sleep 2; done; return 1; }
clusvcadm() {
    until nice -n -20 clusvcadm "$@" >said 2>&1; do
        grep 'Could not connect' said || { cat said; return 1; }
    done
}
await() { until eval "$1"; do sleep 3; done; }
"""
BOOT = """mkdir -p /var/log/cluster /var/lib/hawser /etc/cluster/keys lock files; modprobe nbd nbds_max=1
for key in corosync second; do (umask 77; yes $key | head -c 256 >/etc/cluster/keys/$key.key); done
cp $top/cluster.conf /etc/cluster
"""
# A light machine forgets its root file system, so the cluster's records get a disk.
# The agents' metadata is read from files.
SERVER = """modprobe -a drbd ext4 nfsd; mount /dev/vdd /var/lib/hawser
ln -sf mawk /usr/bin/awk
echo 'global { usage-count no; }
resource r0 {
    volume 0 { device /dev/drbd0; disk /dev/vda; meta-disk internal; }
    volume 1 { device /dev/drbd1; disk /dev/vdb; meta-disk internal; }
    volume 2 { device /dev/drbd2; disk /dev/vdc; meta-disk internal; }
    net { protocol C; ping-timeout 80; ping-int 7; connect-int 7; }
    disk { fencing resource-and-stonith; c-plan-ahead 0; resync-rate 20M; c-min-rate 0; }
    handlers { fence-peer %s/libexec/hawser/drbd-fence-peer; }
    floating 10.78.0.6:7789; floating 10.78.0.7:7789;
}' >/etc/drbd.conf
cp $top/fast/* /usr/lib/ocf/resource.d/heartbeat
""" % vm_light.STAGE
JOIN = """again ccsd; again cman_tool join -w -t 600; again fenced; again fence_tool join -w -t 600
"""
SERVE = "again gnbd_serv; again rgmanager\n"
# write DEVICE AREA NAME. A node that has crashed has forgotten its records.
WRITE = """write() {
    await "[ -e $1 ]"; dd if=/dev/zero of=$1 bs=64k seek=$2 count=1 oflag=direct conv=notrunc
    (set +e; nice $top/writer $1 $2 $3; echo $? >$3.rc) >$3.out 2>&1 &
}
"""
LOGS = "cat /proc/drbd /run/*.out /run/follow.log; tail -n 15 /var/log/cluster/[fgr]*.log; dmesg | tail"


class Site:
    def __init__(self, top, nodes):
        self.top = top
        self.nodes = nodes
        self.client, self.primary, self.standby = nodes
        self.writers = "gnbd nfs"
        self.crashes = 0

    def run(self, *jobs):
        """Pairs of a node and a script, all at once. Returns the output of the first."""
        print(time.strftime("%T"), jobs[0][0].name, jobs[0][1].strip().split("\n")[0][:90], flush=True)
        begun = [(node, node.begin(vm_light.SHELL + SHELL % self.top + WRITE + script)) for node, script in jobs]
        results = [node.result(number, LIMIT) for node, number in begun]
        assert not any(r.code for r in results), "%s\n%s" % (results, "\n".join(
            node.name + ":\n" + node.sh(LOGS, check=False).out for node in self.nodes if node.is_on()))
        return results[0].out

    def sh(self, node, script):
        return self.run((node, script))

    def on_servers(self, script):
        self.run((self.primary, script), (self.standby, script))

    def boot_script(self, node):
        return "hostname %s\n" % node.address + BOOT + (SERVER if node is not self.client else "")

    def import_script(self, node):
        return "gnbd_import --follow 0 >follow.log 2>&1 &\nwrite /dev/gnbd/data %d gnbd" % node.number

    def form(self):
        self.run(*((node, self.boot_script(node)) for node in self.nodes))
        self.on_servers("drbdadm create-md --force r0; drbdadm up r0")
        self.sh(self.primary, "drbdadm wait-connect r0\n"
                              "for v in 0 1 2; do drbdadm new-current-uuid --clear-bitmap r0/$v; done")
        self.run((self.client, JOIN), (self.primary, JOIN + SERVE), (self.standby, JOIN + SERVE))
        self.on_servers("await '[ -s /var/lib/hawser/drbd-data-disk ]'")
        self.sh(self.primary, "again clusvcadm -e disk --accept-loss -m " + self.primary.address)
        self.run(*((node, self.import_script(node)) for node in self.nodes))
        self.sh(self.client, "modprobe nfsv3; mount -o vers=3,nolock,timeo=100 10.78.0.40:/run/files files\n"
                             ": >files/orders; write files/orders 0 nfs")

    def await_record(self, in_sync):
        """By the log: a loop of clustat would take all the time of an emulated corosync."""
        self.sh(self.primary, """await "grep ev=rg.in_sync /var/log/cluster/rgmanager.log | tail -n 1 |
            grep %s 'new=.in sync on [0-9.]*,'" """ % ("" if in_sync else "-v"))

    def verify(self, nodes):
        """Each writer has read all its records again."""
        self.run(*((node, "for w in %s; do $top/writer $w; done" % (self.writers if node is self.client else "gnbd"))
                   for node in nodes))

    def works(self):
        self.verify(self.nodes)
        self.await_record(True)
        assert len((self.top / "fencings").read_text().split()) == self.crashes

    def swap(self):
        self.primary, self.standby = self.standby, self.primary

    def update(self, old, new):
        conf = self.sh(self.client, "cat /etc/cluster/cluster.conf")
        assert old in conf
        conf = re.sub(r'(?<=config_version=")\d+', lambda m: str(int(m[0]) + 1), conf.replace(old, new))
        (self.top / "cluster.conf").write_text(conf)
        self.sh(self.client, "again ccs_tool update $top/cluster.conf")

    def lose_standby(self):
        self.standby.kill()
        self.crashes += 1

    def bring_standby_back(self):
        self.sh(self.client, "await '[ $(wc -l <$top/fencings) = %d ]'" % self.crashes)
        self.sh(self.client, "cp /etc/cluster/cluster.conf $top")
        node = self.standby.start()
        self.sh(node, self.boot_script(node) + JOIN + ("tgtd\n" if "iscsi" in self.writers else "") + SERVE
                + self.import_script(node))

    def goes_on_alone(self):
        self.await_record(False)
        self.verify([self.client])

    def switchover(self):
        self.sh(self.standby, "clusvcadm -r disk -m %s; await 'grep ro:Primary /proc/drbd'"
                % self.standby.address)
        self.swap()

    def crash_of_the_standby(self):
        self.lose_standby()
        self.verify([self.client, self.primary])
        self.bring_standby_back()

    def crash_of_the_primary(self):
        self.swap()
        self.crash_of_the_standby()

    def broken_link(self):
        self.sh(self.standby, CUT)
        self.goes_on_alone()
        self.sh(self.standby, MEND)

    def stopped_standby(self):
        self.sh(self.primary, "clusvcadm -d replica:disk -m " + self.standby.address)
        self.goes_on_alone()
        self.sh(self.primary, "clusvcadm -e replica:disk -m " + self.standby.address)

    def detached_disk(self):
        self.sh(self.standby, "drbdsetup detach 1 --force")
        self.goes_on_alone()
        self.sh(self.standby, "drbdadm adjust r0")

    def replaced_disk(self):
        self.sh(self.primary, "clusvcadm -d replica:disk -m " + self.standby.address)
        self.goes_on_alone()
        self.sh(self.standby, """await '! grep cs: /proc/drbd'; cat /dev/zero >/dev/vda || sync /dev/vda
            drbdadm create-md --force r0; clusvcadm -e replica:disk -m $(hostname)""")

    def killed_nfs_server(self):
        self.sh(self.primary, "rpc.nfsd 0")


def make_disks(top, number):
    """The copies begin as equal."""
    paths = [top / ("%d%s" % (number, letter)) for letter in "abcd"]
    for path in paths:
        path.write_bytes((top / "empty.ext4").read_bytes())
        os.truncate(path, DISK_BYTES)
    return list(map(str, paths))


def prepare(top):
    # All four writers load one emulated server.
    subprocess.run(["cc", "-O1", "-static", "-DROUND_US=900000", "-o", top / "writer", HERE / "gnbd_writer.c"],
                   check=True)
    subprocess.run(["mkfs.ext4", "-q", "-b", "1024", "-j", top / "empty.ext4", "3M"], check=True)
    subprocess.run(["sh", "-ec", """mkdir fast; for agent in exportfs iSCSITarget iSCSILogicalUnit; do
        cp /usr/lib/ocf/resource.d/heartbeat/$agent .; OCF_ROOT=/usr/lib/ocf ./$agent meta-data >$agent.xml
        printf '#!/bin/sh\\n[ $1 != meta-data ] || exec cat %s.xml\\nexec %s $1\\n' $PWD/$agent $PWD/$agent >fast/$agent
        done"""], cwd=top, check=True)
    (top / "fence_plug").write_text(AGENT % top)
    (top / "fence_plug").chmod(0o755)
    (top / "fencings").touch()
    (top / "cluster.conf").write_text(CONF % (
        "".join(vm_light.NODE % ("10.78.0.%d" % number, number) for number in (5, 6, 7)), top,
        sample("gnbd", "gnbd").replace("<import ", '<import connections="1" '), sample("gnbd", "ip") + NFS))


@pytest.fixture(name="site", scope="module")
def clients_write(boot, tmp_path_factory):
    top = tmp_path_factory.mktemp("mirror")
    prepare(top)
    site = Site(top, [boot(number, disks=make_disks(top, number) if number > 5 else [], memory=768, share=[str(top)])
                      for number in (5, 6, 7)])
    try:
        site.form()
        site.works()
        yield site
    finally:
        for node in site.nodes:
            node.kill()


@pytest.mark.parametrize("fault", FAULTS * min(max(ROUNDS, 1), 2))
def test_no_record_is_lost_and_redundancy_returns(site, fault):
    getattr(site, fault)()
    site.works()


DAILY_TASKS = {
    "disable": "clusvcadm -d disk; clusvcadm -e disk -m $(hostname)",
    "freeze": "clusvcadm -Z disk; again clustat --availability; again clustat --resources; clusvcadm -U disk",
    "change": "again ccs_tool set service:disk recovery=relocate; ccs_tool history; again ccs_tool rollback -y 1",
    "add a service": """echo '<service name="mail"><ip address="10.78.0.201/24"/></service>' >mail.xml
        again ccs_tool put mail.xml; await 'sleep 9; clustat | grep "service:mail.*started"'
        again ccs_tool remove service:mail""",
    "maintenance mode": """clusvcadm --drain 10.78.0.5  # the client has no rgmanager that could report
        again ccs_tool maintenance on; await 'sleep 9; clustat | grep "Maintenance: on"'
        again ccs_tool maintenance off; await 'sleep 9; clustat >said && ! grep Maintenance: said'""",
    "key": """export EDITOR="sed -i '/keyfile/!s,<cman ,&keyfile=\\"/etc/cluster/keys/second.key\\" ,'"
        again ccs_tool edit -y""",
    "backup": "ccs_tool backup /run/cluster.tar.gz; again ccs_tool restore -y /run/cluster.tar.gz",
}
STOP_RGMANAGER = "kill $(cat hawser/rgmanager.pid); flock hawser/rgmanager.pid true; ! grep cs: /proc/drbd || exit\n"


@pytest.mark.parametrize("task", DAILY_TASKS)
def test_daily_task(site, task):
    site.sh(site.primary, DAILY_TASKS[task])
    site.works()


def test_node_is_taken_out_for_maintenance(site):
    site.sh(site.primary, "clusvcadm --drain $(hostname) --wait\n" + STOP_RGMANAGER
            + "gnbd_serv -k; flock hawser/gnbd_serv.pid true\n" + SERVE)
    site.swap()
    site.sh(site.primary, "clusvcadm --undrain " + site.standby.address)
    site.works()


def test_restarted_mirror_is_the_same_disk(site):
    site.sh(site.standby, STOP_RGMANAGER)
    site.sh(site.primary, STOP_RGMANAGER)
    site.on_servers("again rgmanager")
    site.works()


def test_mirror_made_anew_on_the_same_disks_is_not_served(site):
    down = "clusvcadm -d replica:disk -m $(hostname); await '! grep cs: /proc/drbd'\n"
    site.sh(site.primary, "clusvcadm -d disk; await '! grep ro:Primary /proc/drbd'")
    site.on_servers(down + "cp /dev/vda old-disk; drbdadm create-md --force r0/0; drbdadm up r0")
    site.sh(site.primary, "drbdadm wait-connect r0; drbdadm new-current-uuid --clear-bitmap r0/0")
    site.on_servers("clusvcadm -e replica:disk -m $(hostname)")
    site.sh(site.primary, """await 'clusvcadm -e disk -m $(hostname) | grep restored || grep ro:Primary /proc/drbd'
        ! grep ro:Primary /proc/drbd""")
    site.on_servers(down + "dd if=old-disk of=/dev/vda bs=1M conv=fsync")
    site.on_servers("clusvcadm -e replica:disk -m $(hostname)")
    site.sh(site.primary, "again clusvcadm -e disk -m $(hostname)")
    site.works()


def test_grown_mirror_is_the_same_disk(site):
    for node in site.primary, site.standby:
        node.qmp("block_resize", **{"node-name": "disk0", "size": 2 * DISK_BYTES})
    grown = "await '[ $(blockdev --getsize64 %%s) -gt %d ]'\n" % DISK_BYTES
    site.on_servers(grown % "/dev/vda")
    site.sh(site.primary, "drbdadm resize r0/0\n" + grown % "/dev/drbd0" + "gnbd_export --resize data")
    site.sh(site.client, grown % "/dev/gnbd/data")
    site.works()


def test_iscsi_client_writes_through_a_switchover_and_a_crash(site):
    site.on_servers("tgtd")
    site.update("</drbd>", sample("iscsi", "ocf").replace("drbd0", "drbd2") + "</drbd>")
    site.sh(site.primary, "await 'ip address | grep 10.78.0.30/'")
    site.sh(site.client, """modprobe -a crc32c_generic iscsi_tcp sd_mod
        echo InitiatorName=iqn.2027-01.com.example:client >/etc/iscsi/initiatorname.iscsi
        sed -i '/^node.session.timeo.replacement_timeout/s/=.*/= 900/' /etc/iscsi/iscsid.conf; iscsid
        again iscsiadm -m discovery -t st -p 10.78.0.30 -l; write /dev/sda 0 iscsi""")
    site.writers += " iscsi"
    for fault in site.switchover, site.crash_of_the_primary:
        site.works()
        fault()
    site.works()


def test_imports_fail_when_a_partly_synchronised_copy_is_named(site):
    site.sh(site.standby, "drbdsetup pause-sync 2; drbdsetup invalidate 2; await 'grep ds:Inconsistent /proc/drbd'")
    site.await_record(False)
    site.swap()
    site.lose_standby()
    site.sh(site.primary, "await 'sleep 9; clustat --problems | grep partly.synchronised'")
    site.sh(site.primary, "await '[ $(wc -l <$top/fencings) = %d ]'\n" % site.crashes
            + "! grep ro:Primary /proc/drbd || exit; again clusvcadm -e disk --accept-loss -m $(hostname)")
    site.sh(site.client, """await '[ -s gnbd.rc ]'; grep -x 1 gnbd.rc
        grep -e --accept-loss /var/log/cluster/gnbd_recvd-data.log
        gnbd_import -i 10.78.0.20; dd if=/dev/gnbd/data of=/dev/null count=1""")
