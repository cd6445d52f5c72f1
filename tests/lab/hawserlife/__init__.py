# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster's whole life in the lab: a random administrator, and a judge that believes no daemon. See doc/life.md.

life_story     a cluster's shape and its rounds of steps, as text; the shrinker
life_spellings the ways to write a disk, an address or a server
life_file      the site's cluster.conf, and whether an edited one is still right
life_schema    what conf/cluster.rng allows
life_edits     edits of cluster.conf, drawn from the schema
life_site      the lab, the disks and the programs of one life
life_packages  Debian's PostgreSQL, nginx and HAProxy on a node
life_clients   clients that never pause
life_network   pulled cables and lost paths
life_kernel    what each node holds, read from the kernel
life_power     when each node was off and why, read from the BMCs' records
life_judge     the six rules
life_admin     the administrator's terminal
life_advice    what the tools show, and the commands that they advise
life_commands  steps: clusvcadm
life_updates   steps: changes of cluster.conf
life_tasks     steps: the guide's other tasks
life_faults    steps: faults
life_hands     steps: work by hand that is forgotten
life_world     steps: ordinary events of a machine room
life_proof     steps: the test of a promised survival, and of harm that comes late
life_copies    a replicated database: its redundancy, and faults of its copies
life_backups   its archive and backups, and the recovery from them
life_draw      shapes and rounds from a seed
life_run       plays the rounds
life_search    one life, drawn or replayed
life_known     the list of known faults
"""
