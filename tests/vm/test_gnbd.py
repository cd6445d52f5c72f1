# SPDX-License-Identifier: GPL-2.0-or-later
"""gnbd_import on the kernel's nbd driver: a device that outlives server and receiver, and goes in every state."""
import os
import subprocess

import pytest
from hawserlab.lab_release import stage_of

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
STAGE = os.environ.get("HAWSER_STAGE", TOP + "/build/stage")
BY_HAND = pytest.mark.skipif(not os.environ.get("HAWSER_VM_ROUNDS"), reason="by hand: HAWSER_VM_ROUNDS=1")

# What every script begins with. A check that fails ends it.
BEGIN = """
PATH=%s/sbin:$PATH
cd /run
fail() { echo "FAILED: $*"; gnbd_import; tail -n 20 /var/log/cluster/gnbd_serv.log; dmesg | tail -n 20; exit 1; }
until_true() { n=0; until eval "$1"; do n=$((n + 1)); [ $n -lt 600 ] || fail "in vain: $1"; sleep 0.1; done; }
serve() { gnbd_serv -n && gnbd_export -q -e disk -d /run/disk.img -c%s || fail "the server does not start"; }
pid_of() { cat /run/hawser/$1.pid; }
"""


@pytest.fixture(name="sh", scope="module")
def scripts(machine):
    machine.sh("modprobe nbd nbds_max=4; mkdir -p /var/log/cluster; head -c 16M /dev/urandom >/run/disk.img")

    def run(script, options="", timeout=400):
        return machine.sh(BEGIN % (STAGE, options) + script, timeout=timeout).out
    yield run
    machine.sh("PATH=%s/sbin:$PATH; gnbd_import -q -R -O; gnbd_serv -q -K" % STAGE, check=False, timeout=100)


def test_import_and_remove(sh):
    out = sh("""
serve
gnbd_import -n -i 127.0.0.1 || fail "import"
[ "$(readlink -f /dev/gnbd/disk)" = /dev/nbd0 ] || fail "its name"
cmp /run/disk.img /dev/gnbd/disk || fail "its content"
head -c 1M /dev/urandom >new
dd if=new of=/dev/gnbd/disk bs=1M oflag=direct conv=notrunc 2>/dev/null || fail "a write"
cmp -n 1048576 new /run/disk.img || fail "what was written"
gnbd_import
exec 5</dev/gnbd/disk
gnbd_import -r disk && fail "a device in use was removed"
exec 5<&-
gnbd_import -r disk || fail "remove"
[ ! -e /dev/gnbd/disk ] && [ "$(cat /sys/block/nbd0/size)" = 0 ] || fail "something is left"
gnbd_serv -K
""")
    for line in ("created gnbd device disk", "Device name : disk", "      State : Close Connected Clear",
                 "   Readonly : No", "    Sectors : 32768", "removed gnbd device disk"):
        assert line in out, out


def test_import_grows_while_it_is_open(sh):
    sh("""
truncate -s 1M grows.img; serve; gnbd_export -q -e grows -d /run/grows.img -c || fail "export"
gnbd_import -q -n -i 127.0.0.1 --export grows || fail "import"
exec 5</dev/gnbd/grows
head -c 1M /dev/urandom >>grows.img; gnbd_export --resize grows || fail "resize"
until_true '[ $(blockdev --getsize64 /dev/gnbd/grows) = 2097152 ]'
cmp grows.img /dev/gnbd/grows || fail "its content"
exec 5<&-
gnbd_import -q -r grows; gnbd_serv -K; rm grows.img
""")


def test_server_is_killed_again_and_again(sh):
    """Writes go on; none is lost, none fails, and the device keeps its name. HAWSER_GNBD_KILLS: how often."""
    kills = int(os.environ.get("HAWSER_GNBD_KILLS", "5"))
    sh("""
serve
gnbd_import -q -n -i 127.0.0.1 || fail "import"
(i=0; while [ ! -e stop ]; do
    head -c 256k /dev/urandom >part
    at=$((i %% 60 * 4))
    dd if=part of=/dev/gnbd/disk bs=64k seek=$at oflag=direct conv=notrunc 2>/dev/null || { echo $i >bad; break; }
    dd if=/dev/gnbd/disk bs=64k skip=$at count=4 iflag=direct 2>/dev/null | cmp -s - part || { echo $i >wrong; break; }
    i=$((i + 1)); echo $i >count
done; : >ended) &
until_true '[ -s count ]'
k=0
while [ $k -lt %d ]; do
    kill -9 $(pid_of gnbd_serv)
    serve
    had=$(cat count)
    until_true '[ "$(cat count)" -gt $((had + 1)) ] || [ -e ended ]'
    k=$((k + 1))
done
: >stop
until_true '[ -e ended ]'
[ ! -e bad ] || fail "write $(cat bad) failed"
[ ! -e wrong ] || fail "write $(cat wrong) was lost"
[ "$(readlink -f /dev/gnbd/disk)" = /dev/nbd0 ] || fail "its name"
rm -f stop ended count
gnbd_import -q -r disk && gnbd_serv -q -K
""" % kills, timeout=400 + 10 * kills)


def test_receiver_is_killed(sh):
    sh("""
serve
gnbd_import -q -n -i 127.0.0.1 || fail "import"
old=$(sed -n 's/^pid=//p' /run/hawser/gnbd/disk)
kill -9 $old
until_true '[ "$(sed -n s/^pid=//p /run/hawser/gnbd/disk)" != '$old' ] && grep -q state=normal /run/hawser/gnbd/disk'
kill -9 $(pid_of gnbd_serv)
serve
dd if=/dev/gnbd/disk of=/dev/null bs=1M count=4 iflag=direct 2>/dev/null || fail "the device did not outlive both"
gnbd_import -q -r disk && gnbd_serv -q -K
""")


def test_removed_while_the_server_is_away(sh):
    """Nobody hangs: a read that waits for the server fails when the device is removed."""
    sh("""
serve
gnbd_import -q -n -i 127.0.0.1 || fail "import"
kill -9 $(pid_of gnbd_serv)
(dd if=/dev/gnbd/disk of=/dev/null bs=64k count=1 skip=7 iflag=direct 2>/dev/null; echo $? >read.rc) &
until_true 'grep -q state=reconnecting /run/hawser/gnbd/disk'
gnbd_import -q -O -r disk || fail "remove"
until_true '[ -s read.rc ]'
[ "$(cat read.rc)" != 0 ] || fail "a read without a server succeeded"
rm read.rc
""")


def test_in_use_outlives_sigterm(sh):
    sh("""
serve
mount -t cgroup2 none /sys/fs/cgroup; mkdir /sys/fs/cgroup/login || fail "a control group"
sh -c 'echo 0 >/sys/fs/cgroup/login/cgroup.procs; exec gnbd_import -q -n -i 127.0.0.1' || fail "import"
rmdir /sys/fs/cgroup/login || fail "the receiver is in its caller's control group"
p=$(sed -n 's/^pid=//p' /run/hawser/gnbd/disk)
grep 'VmLck:[^0-9]*[1-9]' /proc/$p/status || fail "its memory is not locked"
[ $(($(cut -d' ' -f9 /proc/$p/stat) & 0x180000)) = $((0x180000)) ] || fail "it is no I/O flusher"
exec 5</dev/gnbd/disk
kill $p
until_true 'grep -q "nobody uses" /var/log/cluster/gnbd_recvd-disk.log'
echo kept | dd of=/dev/gnbd/disk bs=4k conv=sync,fsync oflag=direct status=none || fail "a write after SIGTERM"
exec 5<&-
until_true '[ ! -e /dev/gnbd/disk ] && [ ! -e /proc/$p/exe ]'
gnbd_serv -q -K
""")


def test_slow_request_and_other_disk(sh):
    """A write that takes longer than the import's timeout is sent once, and ends. Another disk gets no write."""
    sh("""
modprobe -a loop dm-delay && truncate -s 16M slow.img other.img && loop=$(losetup -f --show slow.img) || fail "a disk"
echo "0 32768 delay $loop 0 0 $loop 0 3000" | dmsetup create --noudevsync slow && dmsetup mknodes || fail "dm-delay"
put() { echo $1 | dd of=/dev/gnbd/slow bs=4k conv=sync$2 oflag=direct status=none; }
gnbd_serv -n && gnbd_export -q -e slow -d /dev/mapper/slow -c || fail "export"
gnbd_import -q -n -i 127.0.0.1 --timeout 2 || fail "import"
put slow ,fsync || fail "a slow write"
grep reconnecting /var/log/cluster/gnbd_recvd-slow.log && fail "it has connected again"
gnbd_export -q -O -r slow && gnbd_export -q -e slow -d /run/other.img -c || fail "another export"
until_true 'grep -q "another disk" /var/log/cluster/gnbd_recvd-slow.log'
put wrong && fail "a write to another disk"
gnbd_import -q -r slow && gnbd_serv -q -K
until_true 'dmsetup remove --noudevsync slow'; losetup -d $loop; rm slow.img other.img
""")


def test_file_on_a_hung_disk_holds_up_no_handshake(sh):
    """The journal's commit hangs, and the file's access time is due."""
    sh("""
modprobe -a loop dm-mod ext4 && truncate -s 32M fs.img && mkfs.ext4 -q fs.img && loop=$(losetup -f --show fs.img) &&
    echo "0 65536 linear $loop 0" | dmsetup create --noudevsync hung && dmsetup mknodes || fail "a disk"
mkdir hung && mount /dev/mapper/hung hung && dd if=/dev/zero of=hung/file bs=1M count=1 oflag=direct || fail "a file"
serve
gnbd_export -q -e hung -d /run/hung/file && sync -f hung && touch -m hung/file || fail "export"
dmsetup suspend --noudevsync --nolockfs hung
sync hung/file &
until_true 'grep -qs "(jbd2/dm.*) D" /proc/[0-9]*/stat'
timeout 60 /usr/bin/python3 -c 'import nbd
for name in ("hung", "disk", "disk"):
    h = nbd.NBD()
    h.connect_uri("nbd://127.0.0.1:14567/" + name)
h.pread(512, 0)'
held_up=$?
dmsetup resume --noudevsync hung; wait
gnbd_serv -q -K
until_true 'umount hung'; until_true 'dmsetup remove --noudevsync hung'; losetup -d $loop; rm -r fs.img hung
[ $held_up = 0 ] || fail "a client was held up"
""")


def test_lost_cache_fails_for_good(sh):
    """The server finds no record that its cache has survived. Importing again is the way out."""
    sh("""
serve
gnbd_import -q -n -i 127.0.0.1 || fail "import"
get() { dd if=/dev/gnbd/disk of=/dev/null bs=4k count=1 iflag=direct status=none; }
exec 5</dev/gnbd/disk
kill -9 $(pid_of gnbd_serv)
rm /var/lib/hawser/gnbd/*
serve 5<&-
get || fail "nothing was at risk"
kill -9 $(pid_of gnbd_serv)
rm /var/lib/hawser/gnbd/*
kill -9 $(sed -n 's/^pid=//p' /run/hawser/gnbd/disk)    # the next one must assume unflushed writes
serve 5<&-
get && fail "a read after the loss"
gnbd_import | grep "Failed : the server has lost writes" || fail "the list"
gnbd_import -n -i 127.0.0.1 && fail "an import in use was replaced"
exec 5<&-
gnbd_import -q -n -i 127.0.0.1 && get || fail "the new import"
gnbd_import -q -r disk && gnbd_serv -q -K
""")


@pytest.mark.parametrize("disk", ["/run/short", "$(modprobe loop; losetup -f --show short)"], ids=["file", "loop"])
def test_truncation_fails_an_import_before_the_next_export(sh, disk):
    """The next server might not know of it."""
    sh("""
truncate -s 4M short; disk=%s
gnbd_serv -n && gnbd_export -q -c -e short -d $disk && gnbd_import -q -n -i 127.0.0.1 || fail "import"
: >short
until_true 'grep -q state=failed /run/hawser/gnbd/short'
gnbd_import -q -r short && gnbd_export -q -r short && gnbd_serv -q -K || fail "the end"
[ -f $disk ] || losetup -d $disk
""" % disk)


def test_file_that_was_copied_over_fails_its_import(sh):
    sh("""
serve
gnbd_import -q -n -i 127.0.0.1 || fail "import"
exec 5</dev/gnbd/disk
gnbd_export -q -O -r disk && head -c 16M /dev/urandom >disk.img || fail "the copy"
gnbd_export -q -e disk -d /run/disk.img -c || fail "the new export"
dd if=/dev/gnbd/disk of=/dev/null bs=4k count=1 iflag=direct status=none && fail "a read of the other data"
until_true 'grep -q "another program has changed" /var/log/cluster/gnbd_recvd-disk.log'
exec 5<&-
gnbd_import -q -n -i 127.0.0.1 && cmp disk.img /dev/gnbd/disk || fail "the new import"
gnbd_import -q -r disk && gnbd_serv -q -K
""")


@BY_HAND
@pytest.mark.parametrize("importer", ["old", "new"])
def test_server_is_upgraded_and_rolled_back(sh, importer):
    sh("old=%s/sbin new=%s/sbin; importer=$%s" % (stage_of("cf405b79"), STAGE, importer) + """
round=0
for release in $old $new $old $new; do
    (PATH=$release:$PATH; serve) || exit 1
    [ $round != 0 ] || $importer/gnbd_import -q -n -i 127.0.0.1 || fail "import"
    head -c 4k /dev/urandom | tee -a written |
        dd of=/dev/gnbd/disk bs=4k seek=$round oflag=direct conv=fsync status=none || fail "a write in round $round"
    round=$((round + 1))
    dd if=/dev/gnbd/disk bs=4k count=$round iflag=direct status=none | cmp - written || fail "its content"
    [ $round != 4 ] || gnbd_import -q -r disk || fail "remove"
    p=$(pid_of gnbd_serv)
    kill $p
    until_true '[ ! -e /proc/$p/exe ]'
done
rm written
""")


@BY_HAND
def test_cached_export_is_handed_over(sh):
    """The next export knows nothing of this one's cache, as on another server. Writes that nobody flushes go on."""
    sh("""
serve
gnbd_import -q -n -i 127.0.0.1 || fail "import"
(i=0; while [ ! -e stop ] && echo $i | dd of=/dev/gnbd/disk bs=4k conv=sync oflag=direct status=none; do
    i=$((i + 1)); echo $i >count
done; : >ended) &
until_true '[ -s count ]'
gnbd_export -q -O -r disk && rm /var/lib/hawser/gnbd/* count || fail "the removal"
gnbd_export -q -e disk -d /run/disk.img -c || fail "the move"
until_true '[ -s count ] || [ -e ended ]'
[ ! -e ended ] || fail "a write has failed"
: >stop
until_true '[ -e ended ]'
rm stop ended count
gnbd_import -q -r disk && gnbd_serv -q -K
""")


@BY_HAND
def test_trim_frees_a_thin_volume(sh):
    sh("""
modprobe -a loop dm-thin-pool && truncate -s 4M meta && truncate -s 32M data || fail "the pool's disks"
loops="$(losetup -f --show meta) $(losetup -f --show data)"
dmsetup create --noudevsync pool --table "0 65536 thin-pool $loops 128 0" && dmsetup mknodes &&
    dmsetup message pool 0 'create_thin 1' || fail "a pool"
dmsetup create --noudevsync thin --table "0 32768 thin /dev/mapper/pool 1" && dmsetup mknodes || fail "a thin volume"
used() { dmsetup status pool | cut -d' ' -f6 | cut -d/ -f1; }
gnbd_serv -n && gnbd_export -q -e thin -d /dev/mapper/thin -c && gnbd_import -q -n -i 127.0.0.1 || fail "import"
dd if=disk.img of=/dev/gnbd/thin bs=1M count=2 oflag=direct conv=fsync status=none && [ $(used) = 32 ] || fail "a write"
blkdiscard -f /dev/gnbd/thin || fail "blkdiscard"
until_true '[ $(used) = 0 ]'
gnbd_import -q -r thin && gnbd_serv -q -K
until_true 'dmsetup remove --noudevsync thin'; dmsetup remove --noudevsync pool; losetup -d $loops; rm meta data
""")


def give_key(client, server):
    """The client becomes the node "one", and the server gets its key as /run/one.psk."""
    client.sh(BEGIN % (STAGE, "") + """
hostname one; mkdir -p /etc/cluster/keys /var/log/cluster
head -c 256 /dev/urandom >/etc/cluster/keys/corosync.key
cat >/etc/cluster/cluster.conf <<X
<cluster name="c" config_version="1"><clusternodes><clusternode name="one" nodeid="1"/></clusternodes></cluster>
X
gnbd_import -q --psk-file /run/one.psk""")
    server.write("/run/one.psk", client.sh("cat /run/one.psk").out, 0o600)


def test_encrypted_as_a_node(pair):
    """The kernel cannot do TLS: the receiver stands between it and the server, and the device outlives both as well.

    It also outlives a change of the cluster's key.
    """
    one, two = pair
    stage = "PATH=%s/sbin:$PATH\ncd /run\n" % STAGE
    give_key(one, two)
    serve = stage + "gnbd_serv -n --psk-file /run/one.psk && gnbd_export -q -e secret -d /run/secret.img -c"
    two.sh("mkdir -p /var/log/cluster; head -c 16M /dev/urandom >/run/secret.img")
    two.sh(serve)
    one.sh(BEGIN % (STAGE, "") + """
modprobe nbd nbds_max=4
gnbd_import -i %s || fail "import"
sha256sum </dev/gnbd/secret >sum
(dd if=/dev/gnbd/secret of=/dev/null bs=64k iflag=direct 2>/dev/null && echo well >read || echo bad >read) &
""" % two.address, timeout=300)
    assert one.sh("cat /run/sum").out == two.sh("sha256sum </run/secret.img").out
    two.sh("kill -9 $(cat /run/hawser/gnbd_serv.pid)")
    give_key(one, two)
    two.sh(serve)
    one.sh(BEGIN % (STAGE, "") + """
until_true '[ -s read ]'
[ "$(cat read)" = well ] || fail "a read did not outlive the server"
head -c 4M /dev/urandom >new
dd if=new of=/dev/gnbd/secret bs=1M oflag=direct conv=notrunc 2>/dev/null || fail "write"
kill -9 $(sed -n 's/^pid=//p' /run/hawser/gnbd/secret)
until_true 'grep -q state=normal /run/hawser/gnbd/secret'
dd if=/dev/gnbd/secret bs=1M count=4 iflag=direct 2>/dev/null | cmp - new || fail "what was written"
gnbd_import -r secret || fail "remove"
""", timeout=300)
    two.sh(stage + "gnbd_serv -q -K")


@BY_HAND
def test_reconnect_without_free_memory(boot, tmp_path):
    """The client's dirty pages, which only the receiver can clean, are at their limit. A process takes the rest."""
    disk = str(tmp_path / "disk")
    subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=0", disk, "300M"], check=True)
    client, server = boot(9, memory=224), boot(10, disks=[disk])
    begin = BEGIN % (STAGE, "")
    serve = begin + "gnbd_serv -n --psk-file /run/one.psk && gnbd_export -q -e disk -d /dev/vda -c"
    receiver = "p=$(sed -n s/^pid=//p hawser/gnbd/disk); echo process $p, major faults $(cut -d' ' -f12 /proc/$p/stat)"
    try:
        give_key(client, server)
        server.sh("mkdir -p /var/log/cluster")
        server.sh(serve)
        before = client.sh(begin + """
modprobe -a nbd ext4 && gnbd_import -q -i %s || fail "import"
# A commit of the journal would block the writer before it has reached that limit.
mkdir m && mount -o commit=3600 /dev/gnbd/disk m && sync || fail "mount"
echo 0 >/proc/sys/vm/dirty_writeback_centisecs
echo 48000000 >/proc/sys/vm/dirty_bytes; echo 44000000 >/proc/sys/vm/dirty_background_bytes
yes "$(seq 1000)" | head -c 1M >m/file && sync || fail "a file"
""" % server.address + receiver).out
        server.sh("kill -9 $(cat /run/hawser/gnbd_serv.pid)")
        client.sh(begin + """
(yes "$(seq 1000)" | head -c 200M >m/file; echo $? >written) >/dev/null 2>&1 &
until_true '[ $(sed -n "s/^Dirty:\\(.*\\)kB/\\1/p" /proc/meminfo) -gt 30000 ]'
(echo 1000 >/proc/self/oom_score_adj; until [ -s written ]; do tail /dev/zero; done) >/dev/null 2>&1 &
until_true 'grep -q "^oom_kill [1-9]" /proc/vmstat'
""", timeout=600)
        server.sh(serve)
        after = client.sh(begin + """
until [ -s written ]; do sleep 2; done
[ "$(cat written)" = 0 ] && umount m || fail "the file"
""" + receiver, timeout=900).out
    finally:
        client.kill()
        server.kill()
    subprocess.run(["bash", "-c", 'e2fsck -fn "$0" && debugfs -R "cat /file" "$0" | '
                    'cmp - <(yes "$(seq 1000)" | head -c 200M)', disk], check=True)
    assert after == before


@BY_HAND
def test_node_inherits_its_export_without_free_memory(boot, tmp_path):
    """Dirty pages are at their limit, and only this machine's server can clean them. A process takes the rest."""
    disk = str(tmp_path / "disk")
    subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=0", disk, "200M"], check=True)
    node = boot(9, memory=256, disks=[disk])
    try:
        give_key(node, node)
        node.sh(BEGIN % (STAGE, "") + """
sed -i 's,</cluster>,<rm><service name="s"><gnbd_export name="disk" device="/run/file"/></service></rm>&,' \\
    /etc/cluster/cluster.conf
modprobe -a nbd ext4
gnbd_serv -n --psk-file /run/one.psk && gnbd_export -q -e disk -d /dev/vda -t 900 || fail "export"
gnbd_import -i 127.0.0.1 2>&1 | grep "may come to serve that file" || fail "an import of its own file"
sed -i s,/run/file,/dev/vda, /etc/cluster/cluster.conf
gnbd_import -q -i 127.0.0.1 && mkdir m && mount -o commit=3600 /dev/gnbd/disk m || fail "import"
cd /proc/sys/vm; echo 0 >dirty_writeback_centisecs
echo 32000000 >dirty_bytes; echo 30000000 >dirty_background_bytes; cd /run
echo first >m/file && sync && gnbd_export -q -O -r disk || fail "the export's end"
p=/proc/$(pid_of gnbd_serv); faults=$(cut -d' ' -f12 $p/stat)
(yes "$(seq 1000)" | head -c 80M >>m/file; echo $? >written) >/dev/null 2>&1 &
until_true '[ $(sed -n "s/^Dirty:\\(.*\\)kB/\\1/p" /proc/meminfo) -gt 20000 ]'
(echo 1000 >/proc/self/oom_score_adj; until [ -s written ]; do tail /dev/zero; sleep 3; done) >/dev/null 2>&1 &
until_true 'grep -q "^oom_kill [1-9]" /proc/vmstat'
until_true 'gnbd_export -q -e disk -d /dev/vda -t 900'
until [ -s written ]; do sleep 2; done
[ "$(cat written)" = 0 ] && umount m || fail "the file"
[ "$(cut -d' ' -f12 $p/stat) $(cat $p/oom_score_adj)" = "$faults -1000" ] || fail "the server's protection"
""", timeout=1200)
    finally:
        node.kill()
    subprocess.run(["bash", "-c", 'e2fsck -fn "$0" && debugfs -R "cat /file" "$0" | '
                    'cmp - <(echo first; yes "$(seq 1000)" | head -c 80M)', disk], check=True)


def test_read_only(sh):
    assert "Readonly : Yes" in sh("""
serve
gnbd_import -q -n -i 127.0.0.1 || fail "import"
gnbd_import
dd if=/dev/zero of=/dev/gnbd/disk bs=4k count=1 oflag=direct 2>/dev/null && fail "a write on a read-only device"
gnbd_import -q -r disk && gnbd_serv -q -K
""", options=" -o")


def test_disks_in_use_are_refused(sh):
    """What this machine changes itself, no other may change; a disk that is free again can be exported."""
    sh("""
refused() {
    gnbd_export -e new -d $1 $3 2>said && fail "$1 is exported"
    grep -q "$2" said || fail "$1: $(cat said)"
}
modprobe loop && modprobe dm-mod && modprobe ext4 && gnbd_serv -n || fail "the server does not start"
truncate -s 16M own.img && loop=$(losetup -f --show own.img) || fail "a loop device"
mkfs.ext4 -q -F $loop && mkdir -p mounted && mount $loop mounted || fail "a file system"
refused $loop "is mounted on this machine at /run/mounted"
refused $loop "is mounted on this machine at /run/mounted" -c
refused own.img "in use on this machine as /dev/$(basename $loop)" -c
umount mounted
echo "0 8192 linear $loop 0" | dmsetup create part || fail "device-mapper"
refused $loop "is a part of dm-"
dmsetup remove part
gnbd_export -q -e once -d $loop || fail "a disk that is free again"
refused $loop "once"
gnbd_serv -q -K; losetup -d $loop; rm own.img said
""")


@BY_HAND
def test_disk_of_a_shared_volume_group_is_exported_while_in_use(sh):
    sh("""
modprobe -a loop dm-mod && truncate -s 32M pv.img && loop=$(losetup -f --show pv.img) || fail "a disk"
mkdir -p lvm lock conf; export LVM_SYSTEM_DIR=/run/conf
cat >conf/lvm.conf <<X
global { use_lvmlockd = 1 use_lvmpolld = 0 }
devices { obtain_device_list_from_udev = 0 use_devicesfile = 0 filter = [ "a|^$loop$|", "r|.*|" ] }
activation { udev_sync = 0 udev_rules = 0 monitoring = 0 }
X
gnbd_serv -n && lvmlockd --test -g dlm && until_true 'lvmlockctl -i' || fail "the daemons"
vgcreate -qq --shared vg $loop && lvcreate -qq -asy -Zn -Wn -L 8M -n data vg || fail "a shared group"
gnbd_export -e pv -d $loop -c && fail "a cached export"
gnbd_export -e pv -d $loop && gnbd_export -r pv || fail "an uncached export"
vgremove -qq -ff vg && vgcreate -qq vg $loop && lvcreate -qq -Zn -Wn -L 8M -n data vg || fail "a local group"
gnbd_export -e pv -d $loop 2>&1 | grep "Only a disk of a shared" || fail "the export of a local group"
vgchange -qq -an vg; kill $(pidof lvmlockd); gnbd_serv -q -K; losetup -d $loop; rm -r pv.img conf
""")


@BY_HAND
def test_dlm_tool_explains_a_gfs2_whose_server_is_away(sh):
    out = sh("""
truncate -s 48M gfs2.img; mkfs.gfs2 -q -O -p lock_nolock -t shop:www -J 8 gfs2.img || fail "mkfs"
up() { gnbd_serv -n && gnbd_export -q -e www -d /run/gfs2.img -c || fail "export"; }
up; gnbd_import -q -n -i 127.0.0.1 || fail "import"
mkdir www; modprobe gfs2; mount -t gfs2 /dev/gnbd/www www && mount -t debugfs none /sys/kernel/debug || fail "mount"
echo one >www/file; sync www/file; gnbd_serv -q -K
dd if=/dev/zero of=www/other bs=4k count=1 conv=fsync status=none &
until_true 'dlm_tool why www >why 2>&1; grep -q reconnecting why'; cat why
up; wait $! || fail "the write"
export OCF_RESKEY_device=/dev/gnbd/www OCF_RESKEY_mountpoint=/run/www OCF_RESKEY_quick_status=1
agent=$(dirname $(command -v gnbd_serv))/../libexec/hawser/resource/hawser/fs
$agent monitor || fail "the check"
echo 1 >/sys/fs/gfs2/shop:www/withdraw &
until_true 'dlm_tool why www | grep -q "has withdrawn"'
$agent monitor 2>&1 | grep "has withdrawn" || fail "the check of a GFS2 that has withdrawn"
echo 1 >/sys/fs/gfs2/shop:www/lock_module/withdraw; wait $!
umount www /sys/kernel/debug; gnbd_import -q -r www; gnbd_serv -K; rm gfs2.img
""")
    assert "www: GFS2 is mounted" in out and "its import www from 127.0.0.1" in out and "not known" not in out, out


@BY_HAND
def test_imports_are_listed_beside_a_file_system_that_hangs(sh):
    """Nobody answers for this FUSE mount, so a stat() of its open root waits, as on a GFS2 in recovery."""
    sh("""
truncate -s 1M list.img; gnbd_serv -n && gnbd_export -q -e list -d /run/list.img -c || fail "export"
gnbd_import -q -n -i 127.0.0.1 || fail "import"
gnbd_import 7</dev/gnbd/list | grep Open || fail "the open device"
modprobe fuse; mkdir hung; exec 8<>/dev/fuse
mount -ic -t fuse -o fd=8,rootmode=40000,user_id=0,group_id=0 hung /run/hung || fail "mount"
perl -MPOSIX -e 'POSIX::open("hung", %d) or die; exit !!system("timeout -s KILL 60 gnbd_import | grep Close")' ||
    fail "the list"
exec 8<&-; umount -ic /run/hung; gnbd_import -q -r list; gnbd_serv -K; rm list.img
""" % os.O_PATH)
