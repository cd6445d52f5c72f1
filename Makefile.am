# SPDX-License-Identifier: GPL-2.0-or-later
# One non-recursive build. Each folder keeps its own list in FOLDER/local.mk.
ACLOCAL_AMFLAGS = -I m4

hawserlibexecdir = $(libexecdir)/hawser
fenceagentdir = $(hawserlibexecdir)/fence
resourceagentdir = $(hawserlibexecdir)/resource
resourcehawserdir = $(resourceagentdir)/hawser
resourcesetupdir = $(hawserlibexecdir)/resource-setup
hawserdatadir = $(datadir)/hawser

# An include line names the file alone; in which room it lies is said here.
ROOMS = lib/core lib/base lib/shell lib/ask ccsd/core ccsd/check ccsd/daemon ccsd/lib ccsd/tools cman/core cman/config \
	cman/corosync cman/lib cman/tools cman/qdisk cman/notifyd fenced/core fenced/lib fenced/tools rgmanager/core \
	fenced/core/state fenced/core/decide fenced/core/member fenced/core/lease fenced/core/status fenced/core/machine \
	fenced/core/exec fenced/core/request \
	rgmanager/core/defs rgmanager/core/state rgmanager/core/place rgmanager/core/member rgmanager/core/machine \
	rgmanager/core/exec rgmanager/core/report rgmanager/core/request rgmanager/model rgmanager/daemon rgmanager/lib rgmanager/tools \
	dlm/core dlm/core/state dlm/core/lock dlm/core/query dlm/core/space dlm/daemon dlm/lib dlm/tools
# lib/compat has what the system headers of some platforms lack.
AM_CPPFLAGS = $(ROOMS:%=-I$(srcdir)/%) -I$(builddir)/proto -idirafter $(srcdir)/lib/compat \
	-DHAWSER_CONF_PATH='"$(sysconfdir)/cluster/cluster.conf"' \
	-DHAWSER_KEY_DIR='"$(sysconfdir)/cluster/keys"' \
	-DHAWSER_RUN_DIR='"$(runstatedir)/hawser"' \
	-DHAWSER_STATE_DIR='"$(localstatedir)/lib/hawser"' \
	-DHAWSER_LOG_DIR='"$(localstatedir)/log/cluster"' \
	-DHAWSER_LIBEXEC_DIR='"$(hawserlibexecdir)"' \
	-DHAWSER_DATA_DIR='"$(hawserdatadir)"' \
	-DHAWSER_SBIN_DIR='"$(sbindir)"'
AM_CFLAGS = $(HW_CFLAGS) $(QB_CFLAGS) $(XML_CFLAGS) $(PROTOBUFC_CFLAGS) $(JANSSON_CFLAGS)
AM_LDFLAGS = $(HW_LDFLAGS)

# For what is made from a NAME.in.
SUBST = -e 's|@sbindir[@]|$(sbindir)|g' -e 's|@sysconfdir[@]|$(sysconfdir)|g' \
	-e 's|@localstatedir[@]|$(localstatedir)|g' -e 's|@runstatedir[@]|$(runstatedir)|g' -e 's|@version[@]|$(VERSION)|g'

sbin_PROGRAMS =
sbin_SCRIPTS =
hawserdata_SCRIPTS =
noinst_LTLIBRARIES =
lib_LTLIBRARIES =
include_HEADERS =
noinst_PROGRAMS =
EXTRA_PROGRAMS =
check_PROGRAMS =
fenceagent_PROGRAMS =
resourceagent_PROGRAMS =
resourceagent_SCRIPTS =
hawserlibexec_PROGRAMS =
dist_hawserlibexec_SCRIPTS =
dist_hawserdata_DATA =
dist_man_MANS =
pkgconfigdir = $(libdir)/pkgconfig
pkgconfig_DATA =
BUILT_SOURCES =
CLEANFILES =
dist_doc_DATA = NEWS
# Folders go whole; what the tools of the tests leave in them stays out (dist-hook).
EXTRA_DIST = HACKING.md README.md LICENSE LICENSES doc demo .ci .clang-format .editorconfig .gitignore debian bench lib/compat \
	tests/check_all.py tests/check_journal.py tests/check_systems.py \
	tests/lint.py tests/eslintrc.json tests/tsconfig.json tests/house.sh tests/lab tests/vm
TESTS =

# A test that hangs fails, and does not hold up the others.
LOG_COMPILER = timeout
AM_LOG_FLAGS = -k 10 900

include lib/local.mk
include proto/local.mk
include ccsd/local.mk
include cman/local.mk
include fenced/local.mk
include dlm/local.mk
include rgmanager/local.mk
include gnbd/local.mk
include agents/fence/local.mk
include agents/resource/local.mk
include agents/postgres/local.mk
include agents/lvs/local.mk
include admin/local.mk
include admin/hawser/local.mk
include admin/import/local.mk
include admin/takeover/local.mk
include conf/local.mk
include conf/selinux/local.mk
include rpm/local.mk
include doc/guide/local.mk
include tests/unit/local.mk
include sim/local.mk
include tests/sim/local.mk
include tests/fuzz/local.mk
if WITH_CONSOLE
include console/local.mk
endif
include tests/demo.mk

# Only the C unit tests. They need no package but those of the build.
check-unit:
	@units=`printf '%s\n' $(check_PROGRAMS) $(TESTS) | sort | uniq -d | xargs` && \
		$(MAKE) check TESTS="$$units" check_PROGRAMS="$$units" noinst_PROGRAMS=
.PHONY: check-unit

# "check" is a target of make as well, so it cannot stand in EXTRA_DIST.
dist-hook:
	cp -p $(srcdir)/check $(distdir)/check
	find $(distdir) -depth -name __pycache__ -exec rm -r {} +
