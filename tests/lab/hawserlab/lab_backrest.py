# SPDX-License-Identifier: GPL-2.0-or-later
"""pgBackRest for the database of lab_postgres, as the guide sets it up. All nodes see one repository."""
import contextlib
import os
import shutil
import tempfile
from typing import Any, Iterator

from .lab_postgres import BIN, CONFIG, DATA, SLOW, query
from .lab_state import wait_for

BACKREST = "pgbackrest --stanza=main"
RESTORED = "/var/lib/postgresql/recovered"
PORT = 5434


@contextlib.contextmanager
def repository() -> Iterator[str]:
    with tempfile.TemporaryDirectory(dir="/tmp", prefix="hawser-archive.") as folder:
        shutil.chown(folder, "postgres")
        yield folder


def as_postgres(node: Any, script: str) -> str:
    return str(node.run("runuser", "-u", "postgres", "--", "sh", "-ec", "cd /tmp; " + script,
                        timeout=2 * SLOW, check=True).out.strip())


def configure(node: Any, folder: str, away: str, more: str = "") -> None:
    """The archive does not answer while the file AWAY exists. MORE are further settings of PostgreSQL."""
    node.run("sh", "-c", "cat >/etc/pgbackrest.conf; chmod 644 /etc/pgbackrest.conf", check=True,
             text=f"[global]\nrepo1-path={folder}\ncompress-type=lz4\nstart-fast=y\nrepo1-bundle=y\n"
                  f"log-level-file=off\n[main]\npg1-path={DATA}\n")
    node.run("tee", "-a", CONFIG, check=True, text=f"""
wal_level = logical
archive_mode = on
archive_command = 'test ! -e {away} && {BACKREST} archive-push %p'
restore_command = 'sleep 0.4; test ! -e {away} && {BACKREST} archive-get %f "%p"'
hawser.clone_command = '{BACKREST} --pg1-path=%p --type=none restore'
{more}
""")


def is_archived(folder: str, file: str) -> bool:
    return any(name.partition("-")[0] == file and not name.endswith(".tmp")
               for _, _, names in os.walk(folder) for name in names)


def recovered_rows(node: Any, folder: str) -> set[str]:
    """Restores the first backup on NODE, and replays the whole archive."""
    first = min(name for name in os.listdir(folder + "/backup/main") if name.endswith("F"))
    as_postgres(node, f"""rm -rf {RESTORED}; {BACKREST} --pg1-path={RESTORED} --set={first} restore; cd {RESTORED}
        printf '%s\\n' port={PORT} fsync=off >postgresql.conf; echo local all all peer >pg_hba.conf
        {BIN}/pg_ctl -t 200 -D . -l log start || {{ tail -n 5 log >&2; false; }}""")
    wait_for(lambda: query(node, "SELECT pg_is_in_recovery()", PORT) == "f", "the recovery", 2 * SLOW, 1)
    rows = set(query(node, "TABLE written", PORT).split())
    as_postgres(node, f"{BIN}/pg_ctl -D {RESTORED} stop")
    return rows
