# SPDX-License-Identifier: GPL-2.0-or-later
"""The archive and the backups of a replicated database, and the recovery from them that ends a life."""
import os
import pathlib
import time

from hawserlab import LabError, lab_backrest, lab_postgres
from hawserlab.lab_backrest import BACKREST

from .life_admin import Admin, Skipped, step, within


def begin(admin: Admin) -> None:
    primary = admin.member("@db")
    admin.log("takes the first backup on " + primary.name)
    lab_postgres.query(primary, "ALTER ROLE app REPLICATION; CREATE PUBLICATION rows FOR TABLE written")
    admin.pool.submit(admin.site.subscriber.run)
    lab_backrest.as_postgres(primary, f"{BACKREST} stanza-create; {BACKREST} --archive-timeout=100 backup")


def need_archive(admin: Admin) -> None:
    if not admin.site.shape.replicated:
        raise Skipped("only a replicated database has an archive")


@step
def back_up(admin: Admin) -> None:
    """pgBackRest backs up the primary. New copies then come from that backup."""
    need_archive(admin)
    admin.must(admin.member("@db"), "runuser", "-u", "postgres", "--", *BACKREST.split(), "--archive-timeout=15",
               "--log-level-console=error", "backup")


@step
def archive_away(admin: Admin, seconds: str) -> None:
    """No node reaches the WAL archive. That excuses nothing."""
    need_archive(admin)
    away = pathlib.Path(admin.site.archive, "away")

    def end() -> None:
        time.sleep(int(seconds))
        away.unlink(missing_ok=True)
        admin.log("ended: the archive is away")

    admin.log("FAULT: the archive is away")
    away.touch()
    admin.faults.append(admin.pool.submit(end))


def check_recovery(admin: Admin) -> None:
    """Rule 1: the first backup and the archive hold each acknowledged row."""
    site, primary, rows = admin.site, admin.member("@db"), set(admin.judge.must_exist["db"])
    last = lab_postgres.query(primary, "SELECT pg_walfile_name(pg_switch_wal() - 1)")
    # PostgreSQL's archiver rests for a minute after a failure.
    within(admin.limits.resync, lambda: lab_backrest.is_archived(site.archive, last) and not any(
        os.path.exists(node.path(lab_postgres.DATA + ".unarchived")) for node in site.members), every=1)
    try:
        lost = rows - lab_backrest.recovered_rows(primary, site.archive)
    except LabError as error:
        admin.judge.report(1, "no recovery", "the recovery from the archive fails: %s" % error)
        return
    admin.log("a recovery from the archive has %d of %d acknowledged rows; the subscriber has read %d bytes"
              % (len(rows - lost), len(rows), site.subscriber.received()))
    if lost:
        admin.judge.report(1, "hole in the archive", "a recovery from the archive lacks %d acknowledged rows, "
                           "from %s on" % (len(lost), min(lost, key=int)))
