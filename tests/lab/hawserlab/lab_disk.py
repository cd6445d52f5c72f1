# SPDX-License-Identifier: GPL-2.0-or-later
"""Shared storage: a loop device of the machine, which all nodes see. The nodes share the kernel's cache too, so a
crash loses what a program holds in its own memory, and nothing that the program has written."""
import contextlib
import glob
import os
import pathlib
import subprocess
from typing import Iterator

from .lab_node import Node
from .lab_state import LabError

MY_CNF = """[mysqld]
datadir=%s/data
socket=/run/mysqld/shop.sock
log_error=/var/log/mysql/shop.log
innodb_log_file_size=4M
innodb_buffer_pool_size=8M
innodb_data_file_path=ibdata1:4M:autoextend
innodb_flush_log_at_trx_commit=1
skip-name-resolve
"""
SCHEMA = """FLUSH PRIVILEGES;
CREATE DATABASE shop;
CREATE TABLE shop.sold (n INT PRIMARY KEY) ENGINE=InnoDB;
CREATE USER app@'%' IDENTIFIED BY 'app';
GRANT ALL ON shop.* TO app@'%';
"""

LVM_CONF = """devices { obtain_device_list_from_udev = 0 hints = "none" global_filter = [%s "r|.*|"] }
global { activation = 0 }
activation {
volume_list = []
}
"""


def run(*argv: str, text: str = "") -> str:
    return subprocess.run(argv, input=text, text=True, check=True, stdout=subprocess.PIPE, timeout=120, cwd="/").stdout


@contextlib.contextmanager
def disk(content: str, label: str = "") -> Iterator[str]:
    """The device of an ext4 file system that holds a copy of the folder CONTENT."""
    image = content + ".img"
    run("mkfs.ext4", "-q", "-L", label, "-d", content, image, "256M")
    device = run("losetup", "--find", "--show", image).strip()
    try:
        yield device
    finally:
        run("losetup", "--detach", device)
        os.unlink(image)


@contextlib.contextmanager
def volume_group(node: Node, folder: pathlib.Path) -> Iterator[tuple[str, str]]:
    """The group vg on two loop devices, which are all that this node's LVM may look at. Yields them."""
    for name in "12":
        (folder / name).mkdir()
    with disk(str(folder / "1")) as one, disk(str(folder / "2")) as two:
        node.write("/etc/lvm/lvm.conf", LVM_CONF % ('"a|^%s$|", "a|^%s$|",' % (one, two)))
        node.run("sh", "-ec", f"vgcreate -y vg {one} {two}; lvcreate -an -Zn -Wn -L 4M -n data1 vg {one}; "
                 f"lvcreate -an -Zn -Wn -L 4M -n data10 vg {two}", timeout=120, check=True)
        yield one, two


def make_mysql(content: str, mountpoint: str) -> None:
    """my.cnf, and a database with the table shop.sold for the user app."""
    with open(content + "/my.cnf", "w", encoding="ascii") as f:
        f.write(MY_CNF % mountpoint)
    # A server that starts deletes the temporary tables of all others in its tmpdir.
    options = ("--defaults-file=%s/my.cnf" % content, "--datadir=%s/data" % content, "--user=root",
               "--log-error=%s/setup.log" % content, "--tmpdir=" + content)
    run("mariadb-install-db", *options, "--skip-test-db", "--auth-root-authentication-method=normal")
    run("mariadbd", *options, "--bootstrap", text=SCHEMA)
    run("chown", "-R", "mysql:mysql", content + "/data")


def postgres_program(name: str) -> str:
    programs = max(glob.glob("/usr/lib/postgresql/*/bin"), default="")
    if not programs:
        raise LabError("PostgreSQL is not installed: apt-get install postgresql")
    return programs + "/" + name


def make_postgres(content: str) -> None:
    """A data folder with the table sold, open to the public network."""
    data = content + "/data"
    run("install", "-d", "-o", "postgres", data)
    run("runuser", "-u", "postgres", "--", postgres_program("initdb"), "-N", "-A", "trust", "--no-locale", data)
    with open(data + "/postgresql.conf", "a", encoding="ascii") as f:
        f.write("shared_buffers=8MB\nmax_wal_size=64MB\nmin_wal_size=32MB\n")
    with open(data + "/pg_hba.conf", "a", encoding="ascii") as f:
        f.write("host all all 10.77.0.0/24 trust\n")
    run("runuser", "-u", "postgres", "--", postgres_program("postgres"), "--single", "-D", data,
        "-c", "log_checkpoints=off", "postgres", text="CREATE TABLE sold (n INT PRIMARY KEY);\n")
