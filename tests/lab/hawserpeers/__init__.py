# SPDX-License-Identifier: GPL-2.0-or-later
"""bench/peers: the same stories under Hawser and under Pacemaker, Patroni or keepalived.

peers_stories    what happens in each story
peers_labs       gives each story a site
peers_run        plays a story on a site, and measures it
peers_verdict    the outage, and who wins a row (pure)
peers_table      the table, and the check against the known faults (pure)
peers_store      the file of results
peers_site       what a story may ask of a site
peers_web        the web server (peers_server is its program) and its client
peers_hawser     the cluster that Hawser's guide describes
peers_services   a service with a shared disk, under rgmanager and Pacemaker
peers_databases  a PostgreSQL pair, under rgmanager and Patroni
peers_watchdog   Patroni's watchdog
peers_routers    a floating address, under pulse and keepalived
"""
