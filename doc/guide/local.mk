# SPDX-License-Identifier: GPL-2.0-or-later
# The administrator's guide. tests/lab/test_guide.py runs its commands.
guidedir = $(docdir)/guide
guide_DATA = doc/guide/README.md doc/guide/first-cluster.md doc/guide/daily-tasks.md doc/guide/upgrading.md \
	doc/guide/fencing-and-quorum.md doc/guide/troubleshooting.md doc/guide/migrating.md doc/guide/ports-files-rights.md \
	doc/guide/virtual-machines.md doc/guide/problems.md doc/guide/glossary.md doc/guide/console.md doc/guide/console.png \
	doc/guide/postgresql.md doc/guide/drbd.md doc/guide/shared-storage.md
guide_DATA += doc/guide/automation.md doc/guide/daemons.svg doc/guide/pacemaker.md
# Reference pages that the guide links to.
doc_DATA = doc/json.md doc/metrics.md doc/resource-types.md doc/fencing.md doc/early-ring.md doc/gnbd.md doc/peers.md
