# SPDX-License-Identifier: GPL-2.0-or-later
"""postgres_lag.py CONNINFO NAME MAX_LAG STANDBY...: makes commits wait while a standby lacks more than MAX_LAG bytes.

PostgreSQL cannot bound the lag of an asynchronous standby. So this program is the primary's synchronous standby NAME.
It stores nothing, and confirms WAL ahead of time: up to MAX_LAG beyond what the slowest STANDBY has flushed.
It ends with the server, or when synchronous_standby_names changes.
"""
import os
import select
import sys
import time

import psycopg2
import psycopg2.extras

# The server never takes a confirmation back. await_standbys in postgres_sql.sh must write this much to use one up.
MAX_ADVANCE = 1 << 20
BUSY_SECONDS = 0.01
IDLE_SECONDS = 1.0
SESSION = """-c search_path=pg_catalog -c statement_timeout=10s -c idle_session_timeout=0 -c log_statement=none
    -c log_min_duration_statement=-1 -c default_transaction_deferrable=off"""
POSITIONS = """SELECT current_setting('synchronous_standby_names'), (pg_current_wal_flush_lsn() - '0/0')::bigint,
    ARRAY(SELECT (max(flush_lsn) - '0/0')::bigint FROM pg_stat_replication WHERE usename = 'hawser_replication'
        AND state = 'streaming' AND flush_lsn IS NOT NULL AND application_name = ANY (%s) GROUP BY application_name)"""


def discard_wal(stream: int) -> None:
    """For BUSY_SECONDS. It bypasses psycopg2, which would confirm what it reads."""
    end = time.monotonic() + BUSY_SECONDS
    while (left := end - time.monotonic()) > 0 and select.select([stream], [], [], left)[0]:
        if not os.read(stream, MAX_ADVANCE):
            raise ConnectionError("the server has closed the connection")


def bound_lag(conninfo: str, name: str, max_lag: int, standbys: list[str]) -> None:
    # Replication connections also work when clients have used up max_connections.
    query, stream = (psycopg2.connect(conninfo, application_name=label, connect_timeout=10, options=SESSION,
                                      connection_factory=psycopg2.extras.LogicalReplicationConnection).cursor()
                     for label in ("hawser", name))
    query.execute("SELECT pg_current_wal_flush_lsn()")
    stream.start_replication_expert("START_REPLICATION %s" % query.fetchone())
    while True:
        query.execute(POSITIONS, [standbys])
        awaited, own, flushed = query.fetchone()
        if awaited != name:
            return
        # The server ignores a standby that confirms 0.
        confirmed = min(min(flushed) + max_lag, own + MAX_ADVANCE) if len(flushed) == len(standbys) else 1
        stream.send_feedback(write_lsn=confirmed, flush_lsn=confirmed, apply_lsn=confirmed, force=True)
        if confirmed >= own:
            select.select([stream], [], [], IDLE_SECONDS)
        discard_wal(stream.fileno())


if __name__ == "__main__":
    os.closerange(3, os.sysconf("SC_OPEN_MAX"))  # those of the server process that has started it
    try:
        bound_lag(sys.argv[1], sys.argv[2], int(sys.argv[3]), sys.argv[4:])
    except (psycopg2.Error, OSError) as error:
        sys.exit("%s ends: %s" % (sys.argv[2], " ".join(str(error).split())))
