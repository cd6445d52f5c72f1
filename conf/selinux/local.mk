# SPDX-License-Identifier: GPL-2.0-or-later
selinuxdir = $(hawserdatadir)/selinux
dist_selinux_DATA = conf/selinux/hawser.cil conf/selinux/programs
nodist_selinux_SCRIPTS = conf/selinux/hawser-selinux
CLEANFILES += conf/selinux/hawser-selinux
EXTRA_DIST += conf/selinux/hawser-selinux.in
conf/selinux/hawser-selinux: $(srcdir)/conf/selinux/hawser-selinux.in Makefile
	$(AM_V_GEN)$(MKDIR_P) conf/selinux && sed $(SUBST) $< >$@.tmp && mv $@.tmp $@
