# SPDX-License-Identifier: GPL-2.0-or-later
"""Shared storage: a loop device of the machine, which all nodes see. The nodes share the kernel's cache too, so a
crash loses what a program holds in its own memory, and nothing that the program has written."""
import contextlib
import os
import subprocess
from typing import Iterator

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
