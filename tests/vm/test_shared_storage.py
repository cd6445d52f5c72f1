# SPDX-License-Identifier: GPL-2.0-or-later
"""The guide's page on shared storage, typed on a pair under systemd. Both nodes then write through every restart."""
import os
import pathlib
import re
import shutil
import time

import pytest

from hawservm import Machine, Network, vm_light

pytestmark = pytest.mark.skipif(not int(os.environ.get("HAWSER_VM_ROUNDS", "0")),
                                reason="release tier: HAWSER_VM_ROUNDS=1")
PAGE = pathlib.Path(__file__).parents[2] / "doc/guide/shared-storage.md"
# The machines have the host's packages, and a smaller disk without a serial number.
HERE = {'DISK"': 'DISK" uid="vda"', "/dev/disk/by-id/DISK": "/dev/vda", "10G": "200M", "192.0.2.": "10.78.0.",
        "apt install": "dpkg-query -W", "/usr/sbin/dlm_fence": vm_light.SBIN + "/dlm_fence"}
# Long timeouts and little idle work, for emulated machines on a busy host.
EMULATED = {"/run/": "/etc/cluster/", '"10000"': '"30000" seqno_unchanged_const="2" join="1000"', '"120"': '"600"',
            "<rm>": '<rm preflight_interval="0">'}
DISK_BYTES = 256 << 20
LIMIT = 900
BATCH = 200  # records of 16 bytes
# What a light machine keeps through a boot.
KEPT = "/etc/cluster /etc/dlm /etc/lvm /etc/nginx/sites-available /var/lib/hawser /var/lib/corosync /var/log/cluster"
# Of Debian's own boot only the journal and udev are left.
BOOT = vm_light.SYSTEMD + """set -e
printf '127.0.0.1 localhost\\n10.78.0.1 n1\\n10.78.0.2 n2\\n' >/etc/hosts; hostname >/etc/hostname
echo 'Wants=systemd-udevd.service local-fs.target remote-fs.target multi-user.target' \
    >>/etc/systemd/system/default.target
cd /lib/systemd; rm -r system-generators system/*.target.wants /etc/init.d; cp -r $stage/lib/systemd/system .
cd /; mkdir -p $kept $own /run/lvm; [ -e $own/etc ] || cp -a --parents $kept /etc/systemd/system $own
for folder in $kept /etc/systemd/system; do mount --bind $own$folder $folder; done
modprobe -a configfs dm_mod; mount -t debugfs debugfs /sys/kernel/debug
"""
# A test pulls the plug itself.
AGENT = "#!/bin/sh\ngrep -Eq '^(action|option)=(status|monitor|metadata)' || hostname >>%s/fencings\n"
# Appends a batch, and compares all that either node has acknowledged. force_unmount may kill a turn.
WRITER = """set +e; me=$(hostname)
while sleep 6; do (
    cd /srv/www/records 2>/dev/null || exit
    read n <$top/$me.count
    dd if=$top/records of=$me bs=$bytes skip=$n seek=$n count=1 conv=notrunc,fsync status=none || exit
    for node in n1 n2; do read k <$top/$node.count; cmp -n $((k * bytes)) $top/records $node || exit; done
    printf '%-9d\\n' $((n + 1)) 1<>$top/$me.count
) >>$top/$me.errors 2>&1; done
"""


class Pair:
    servers = (1,)
    kept = KEPT
    here = HERE

    def __init__(self, network, top):
        self.top = top
        self.nodes = [Machine(network, number, folder=str(top / "vm"), memory=640, share=[str(top)],
                              disks=[str(top / ("disk%d" % number))] if number in self.servers else [])
                      for number in (1, 2)]
        self.crashes = 0

    def script(self, node, text):
        return "PATH=%s:$PATH stage=%s top=%s own=%s kept='%s' bytes=%d; cd /root\n%s" % (
            vm_light.SBIN, vm_light.STAGE, self.top, self.top / node.name, self.kept, BATCH * 16, text)

    def logs(self):
        return "".join("\n%s:\n%s" % (path.name, path.read_text("utf-8", "replace")[-4000:])
                       for path in self.top.glob("*.journal"))

    def run(self, nodes, text):
        print(time.strftime("%T"), *(node.name for node in nodes), text.strip().split("\n")[0], flush=True)
        results = [node.result(job, LIMIT) for node, job in [(n, n.begin(self.script(n, text))) for n in nodes]]
        assert not any(r.code for r in results), "%s\n%s%s" % (text, results, self.logs())
        return [r.out for r in results]

    def boot(self, nodes):
        for node in [node.start(wait=False) for node in nodes]:
            node.wait_up()
        self.run(nodes, BOOT)
        self.run(nodes, "until [ -e /run/udev/control -a -e /run/log/journal/*/system.journal ]; do sleep 1; done")
        for node in nodes:
            node.begin(self.script(node, "journalctl -b -f -n all >>$own.journal"))
            node.begin(self.script(node, WRITER))

    def type(self, lines):
        for where, command in lines:
            if command == "scp -rp /etc/cluster n2:/etc/":
                command = "cp -rp /etc/cluster $top/n2/etc/"
            self.run([node for node in self.nodes if where in ("all", node.name)], command)

    def section(self, title, page=PAGE):
        text = page.read_text("utf-8").split("\n## %s\n" % title)[1].split("\n## ")[0]
        for theirs, ours in self.here.items():
            text = text.replace(theirs, ours)
        return text

    def commands(self, title, page=PAGE):
        return re.findall(r"^(all|n1|n2)# (.*)", self.section(title, page), re.M)

    def follow(self, title):
        for name, text in re.findall(r"Write `(\S+)` on n1.*?```xml\n(.*?)```", self.section(title), re.S):
            self.nodes[0].write("/root/" + name, text)
        self.type(self.commands(title))

    def export(self):
        self.follow("Export the disk")

    def form(self):
        for path in [path for node in self.nodes for path in node.disks]:
            with open(path, "wb") as disk:
                disk.truncate(DISK_BYTES)
        (self.top / "records").write_text("".join("%15d\n" % n for n in range(BATCH * 5000)))
        for name, text in (("n1.count", "0\n"), ("n2.count", "0\n"), ("fencings", "")):
            (self.top / name).write_text(text)
        self.boot(self.nodes)
        conf = vm_light.CONF % "".join(vm_light.NODE % (node.name, node.number) for node in self.nodes)
        for usual, slow in EMULATED.items():
            conf = conf.replace(usual, slow)
        self.nodes[0].write("/etc/cluster/fence_plug", AGENT % self.top, 0o755)
        self.nodes[0].write("/etc/cluster/cluster.conf", conf, 0o640)
        self.type([("n1", "cman_tool keygen"), ("n1", "scp -rp /etc/cluster n2:/etc/"),
                   ("all", "systemctl enable --now hawser.target")])

    def batches(self, node):
        return int((self.top / (node.name + ".count")).read_text())

    def wait(self, condition):
        end = time.monotonic() + LIMIT
        while True:
            said = "".join(path.read_text() for path in self.top.glob("*.errors"))
            assert set(said.split()) <= {"Terminated", "Killed"}, said + self.logs()
            assert self.fencings() <= self.crashes, "a live node was fenced" + self.logs()
            if condition():
                return
            assert time.monotonic() < end, self.logs()
            time.sleep(0.5)

    def fencings(self):
        return len((self.top / "fencings").read_text().split())

    def works(self, nodes=None):
        """The nodes have verified all records once more, and the web server answers."""
        nodes = nodes or self.nodes
        goals = [(node, self.batches(node) + 2) for node in nodes]
        self.wait(lambda: all(self.batches(node) >= goal for node, goal in goals))
        assert self.run(nodes[:1], "until curl -fs http://10.78.0.200/; do sleep 3; done") == ["hello\n"]

    def crash(self, node):
        node.kill()
        self.crashes += 1
        self.wait(lambda: self.fencings() == self.crashes)

    def shut_down(self, node):
        node.begin("systemctl reboot")
        self.wait(lambda: not node.is_on())


def type_the_page(kind, top):
    own_network = Network()  # the session's has an n1 and an n2 already
    site = kind(own_network, top)
    try:
        site.form()
        site.follow("Install")
        site.export()
        for title in ("Make the volume and the file system", "Mount it, and serve it"):
            site.follow(title)
        site.type([("n1", "cd /srv/www && mkdir new && touch new/n1 new/n2 && mv new records")])
        site.works()
        yield site
    finally:
        for node in site.nodes:
            node.kill()
        own_network.close()


@pytest.fixture(name="site", scope="module")
def the_page_is_typed(network, tmp_path_factory):
    yield from type_the_page(Pair, tmp_path_factory.mktemp("storage"))


# A restart of fenced or cman includes every daemon above it, also dlm_controld and lvmlockd.
@pytest.mark.parametrize("where, command", [
    ("n1", "systemctl restart gnbd_serv"), ("n2", "kill -9 $(sed -n s/^pid=//p /run/hawser/gnbd/data)"),
    ("all", "systemctl restart gnbd_import"), ("all", "systemctl restart ccsd"), ("all", "systemctl restart dlmd"),
    ("n1", "systemctl restart rgmanager"), ("n1", "systemctl restart fenced"), ("n2", "systemctl restart cman")])
def test_restart_of_a_daemon(site, where, command):
    site.type([(where, command)])
    site.works()


def test_killed_lvmlockd_starts_again_once_its_volumes_are_inactive(site):
    site.type([("n2", "kill -9 $(pidof lvmlockd); while systemctl -q is-active lvmlockd; do sleep 1; done"),
               ("n2", "! systemctl start lvmlockd && [ -d /sys/kernel/dlm/lvm_data ]")])
    site.follow("If lvmlockd has died")
    site.works()


def test_stopped_server_is_a_problem_on_each_node(site):
    site.type([("n1", "systemctl stop gnbd_serv && clustat --problems | grep 'n1 does not export data'"),
               ("n2", "until clustat --problems | grep 'n1 does not export data'; do sleep 3; done"),
               ("n1", "systemctl start gnbd_serv")])
    site.works()
    site.type([("all", "! clustat --problems | grep -E '(im|ex)port'")])


def test_new_timeout_reaches_an_import_in_use(site):
    site.type([("n1", "sed -i s/1000000/999999/ disk.xml && ccs_tool put disk.xml"),
               ("n2", "until gnbd_monitor | grep 999999; do sleep 2; done")])


def test_daily_tasks_and_then_a_restart_of_the_server(site):
    for command in ("clusvcadm -r web", "clusvcadm -d web && clusvcadm -e web",
                    "clusvcadm --drain n2 --wait && clusvcadm --undrain n2",
                    "ccs_tool set service:web recovery=restart && ccs_tool history",
                    """echo '<service name="mail"><ip address="10.78.0.201/24"/></service>' | ccs_tool put -""",
                    "ccs_tool remove service:mail", "ccs_tool maintenance on", "ccs_tool maintenance off",
                    "cman_tool keygen /etc/cluster/keys/second.key",
                    "cp -p /etc/cluster/keys/* $top/n2/etc/cluster/keys",
                    r"""EDITOR="sed -i 's,<cman ,&keyfile=\"/etc/cluster/keys/second.key\" ,'" ccs_tool edit -y""",
                    "ccs_tool backup /run/cluster.tar.gz && ccs_tool restore -y /run/cluster.tar.gz",
                    "systemctl restart gnbd_serv"):
        site.type([("n1", command)])
    site.works()


def test_survival_counts_the_services_on_the_export(site):
    site.type([("all", "until clustat --survival | grep 'web.*disk data'; do sleep 5; done")])


def test_growth(site):
    site.nodes[0].qmp("block_resize", **{"node-name": "disk0", "size": 2 * DISK_BYTES})
    site.type([("n1", "until [ $(blockdev --getsize64 /dev/vda) -gt %d ]; do sleep 1; done" % DISK_BYTES)])
    site.type([("n1", "dlm_tool grow data/www +4M 2>&1 | grep 'gnbd_export --resize data. first'")])
    site.follow("Grow it")
    site.type([("n2", "fallocate -l %d /srv/www/large && rm /srv/www/large" % (DISK_BYTES * 5 // 4))])
    site.works()


@pytest.mark.parametrize("index", [1, 0], ids=["client", "server"])
def test_reboot(site, index):
    node = site.nodes[index]
    site.shut_down(node)
    site.boot([node])
    site.works()


def test_crash_of_the_server(site):
    site.crash(site.nodes[0])
    site.type([("n2", "until dlm_tool why www | grep 'import data.* n1'; do sleep 3; done"),
               ("n2", "until clustat --problems | grep 'import data does not work'; do sleep 3; done")])
    site.boot(site.nodes[:1])
    site.works()


def test_crash_and_replacement_of_the_client(site):
    site.crash(site.nodes[1])
    site.works(site.nodes[:1])
    shutil.rmtree(site.top / "n2")
    site.boot(site.nodes[1:])
    copy, *start = site.commands("Replace a node")
    site.type([copy, *(("n2", command) for _, command in site.commands("Install")[:-1]), *start])
    site.works()


def test_stop_and_start_of_the_cluster(site):
    *stop, start = site.commands("Stop and start everything")
    site.type([*stop, ("all", "! grep gfs2 /proc/mounts && [ ! -e /dev/gnbd/data ] && [ ! -e /dev/data/www ]"), start])
    site.works()


def test_ten_thousand_records_are_verified(site):
    site.wait(lambda: sum(map(site.batches, site.nodes)) * BATCH >= 10000)
    site.works()
    print("records:", *(site.batches(node) * BATCH for node in site.nodes))


def test_the_advice_for_a_withdrawn_file_system_works(site):
    flag = "/sys/fs/gfs2/shop:www/withdraw"
    site.type([("n2", "echo 1 >%s; until clustat | grep 'files@2.*failed' || grep -x 0 %s; do sleep 15; done"
                % (flag, flag))])
    site.nodes[1].kill()
    (site.top / "n2.errors").write_text("")
    site.crash(site.nodes[1])
    site.boot(site.nodes[1:])
    site.type([("n1", "until clustat | grep 'n2 .*Online, rgmanager'; do sleep 10; done")])
    site.follow("If GFS2 has withdrawn")
    site.works()
