# SPDX-License-Identifier: GPL-2.0-or-later
# The programs that ./demo runs: a cluster with fencing by IPMI and an LVS router. Each name is a target of make.
DEMO_SBIN = ccsd/ccsd ccs_tool ccs_config_validate cman_tool cmand fenced/fenced fence_tool fence_node \
	rgmanager/rgmanager clustat clusvcadm lvsd
DEMO_FENCE_AGENTS = agents/fence/fence_ipmilan
DEMO_LIB = libccs.la
# For ./demo --keep: hawser, the web console, and the tools that they run.
DEMO_CONSOLE = hawser hawser-console ccs_config_dump fence_ack_manual fence_check lvsadm rg_test

# Scripts, data, the resource agents and the daemons' helper programs are installed whole.
# A convenience library is built when a program needs it.
DEMO_ONLY = gnbdlibexec_PROGRAMS= fenceagent_PROGRAMS='$(DEMO_FENCE_AGENTS)' \
	lib_LTLIBRARIES='$(DEMO_LIB)' dlmlib_LTLIBRARIES= noinst_LTLIBRARIES= noinst_PROGRAMS=

.PHONY: all-demo install-demo all-demo-console install-demo-console
all-demo install-demo:
	$(MAKE) $(AM_MAKEFLAGS) $(@:-demo=) $(DEMO_ONLY) sbin_PROGRAMS='$(DEMO_SBIN)' taskslibexec_PROGRAMS=
all-demo-console install-demo-console:
	$(MAKE) $(AM_MAKEFLAGS) $(@:-demo-console=) $(DEMO_ONLY) sbin_PROGRAMS='$(DEMO_SBIN) $(DEMO_CONSOLE)'
