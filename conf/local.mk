# SPDX-License-Identifier: GPL-2.0-or-later
dist_hawserdata_DATA += conf/cluster.rng conf/cluster.conf.sample conf/lvs.cf.sample conf/hawser.default
dist_hawserdata_DATA += conf/hawser.schema.json conf/hawser.needrestart conf/hawser.sysusers
firewallddir = $(prefix)/lib/firewalld/services
dist_firewalld_DATA = conf/firewalld/hawser.xml
samplesdir = $(hawserdatadir)/samples
dist_samples_DATA = conf/samples/active-standby.conf conf/samples/mutual-takeover.conf conf/samples/n-plus-one.conf \
	conf/samples/shared-file-system.conf conf/samples/three-tiers.conf conf/samples/web-and-database.conf
fencingsamplesdir = $(samplesdir)/fencing
dist_fencingsamples_DATA = conf/samples/fencing/power-switch.conf conf/samples/fencing/switch-port.conf \
	conf/samples/fencing/san-port.conf conf/samples/fencing/redfish.conf conf/samples/fencing/ilo.conf \
	conf/samples/fencing/scsi.conf conf/samples/fencing/kdump.conf conf/samples/fencing/ups.conf conf/samples/fencing/virsh.conf
TESTS += tests/cli/test_samples.sh
EXTRA_DIST += tests/cli/test_samples.sh

# One file, under the name of each tool, as bash-completion looks them up.
completiondir = $(datadir)/bash-completion/completions
dist_completion_DATA = conf/completion/hawser
COMPLETED = dlm_tool cman_tool ccs_tool ccs_config_validate ccs_config_dump ccs_test fence_tool fence_node fence_ack_manual clustat \
	clusvcadm lvsd lvsadm lvs_convert pulse rg_test qdiskd mkqdisk cmannotifyd cman_notify gnbd_serv gnbd_export gnbd_import gnbd_monitor \
	fos nanny send_arp fence_check clulog clufindhostname hawser-postgres
TESTS += tests/cli/test_arguments.sh tests/cli/test_completion.sh tests/cli/test_output.sh tests/cli/test_progress.sh tests/cli/test_install.sh
EXTRA_DIST += tests/cli/test_arguments.sh tests/cli/test_completion.sh tests/cli/test_output.sh tests/cli/test_progress.sh tests/cli/test_install.sh \
	tests/cli/test_settings.py tests/cli/test_layout.py tests/cli/test_check.py tests/cli/test_peers.py \
	tests/cli/test_site_files.py tests/cli/conftest.py tests/cli/test_hawser_output.py

install-data-hook:
	@for t in $(COMPLETED); do $(LN_S) -f hawser $(DESTDIR)$(completiondir)/$$t; done

# Programs find a new library in the system's own folders only after this.
install-exec-hook:
	@case "$(DESTDIR)$(libdir)" in /usr/lib* | /usr/local/lib*) ldconfig || echo "run ldconfig as root" >&2 ;; esac

uninstall-hook:
	@for t in $(COMPLETED); do rm -f $(DESTDIR)$(completiondir)/$$t; done

# systemd. The lab starts the same programs without it.
UNITS = conf/systemd/ccsd.service conf/systemd/cman.service conf/systemd/qdiskd.service conf/systemd/cmannotifyd.service \
	conf/systemd/fenced.service conf/systemd/dlmd.service conf/systemd/rgmanager.service \
	conf/systemd/pulse.service conf/systemd/hawser-start.service conf/systemd/hawser-stop.service conf/systemd/hawser-stop@.service \
	conf/systemd/hawser-keep-cmand.service conf/systemd/hawser-alertd.service conf/systemd/hawser-alertd.path \
	conf/systemd/hawser-shutdown.service
if WITH_GNBD
UNITS += conf/systemd/gnbd_serv.service conf/systemd/gnbd_import.service
endif
UNITS_AS_THEY_ARE = conf/systemd/hawser.target
# Drop-ins for the units of other packages.
COROSYNC_UNIT = conf/systemd/corosync-hawser.conf
DLM_UNIT = conf/systemd/dlm-hawser.conf
LVMLOCKD_UNIT = conf/systemd/lvmlockd-hawser.conf
KDUMP_UNIT = conf/systemd/kdump-hawser.conf
SLEEP_UNIT = conf/systemd/sleep-hawser.conf
if SYSTEMD_UNITS
nodist_systemdsystemunit_DATA = $(UNITS)
dist_systemdsystemunit_DATA = $(UNITS_AS_THEY_ARE)
corosyncunitdir = $(systemdsystemunitdir)/corosync.service.d
dist_corosyncunit_DATA = $(COROSYNC_UNIT)
qdeviceunitdir = $(systemdsystemunitdir)/corosync-qdevice.service.d
dist_qdeviceunit_DATA = $(COROSYNC_UNIT)
pacemakerunitdir = $(systemdsystemunitdir)/pacemaker.service.d
dist_pacemakerunit_DATA = $(COROSYNC_UNIT)
dlmunitdir = $(systemdsystemunitdir)/dlm.service.d
nodist_dlmunit_DATA = $(DLM_UNIT)
lvmlockdunitdir = $(systemdsystemunitdir)/lvmlockd.service.d
nodist_lvmlockdunit_DATA = $(LVMLOCKD_UNIT)
kdumpunitdir = $(systemdsystemunitdir)/kdump-tools-dump.service.d
nodist_kdumpunit_DATA = $(KDUMP_UNIT)
sleepunitdir = $(systemdsystemunitdir)/sleep.target.d
nodist_sleepunit_DATA = $(SLEEP_UNIT)
else
EXTRA_DIST += $(UNITS_AS_THEY_ARE) $(COROSYNC_UNIT)
endif
UNIT_FILES_MADE = $(UNITS) $(DLM_UNIT) $(LVMLOCKD_UNIT) $(SLEEP_UNIT) $(KDUMP_UNIT)
check_DATA = $(UNIT_FILES_MADE)
CLEANFILES += $(UNIT_FILES_MADE)
EXTRA_DIST += $(UNIT_FILES_MADE:=.in) tests/cli/test_units.sh
$(UNIT_FILES_MADE): conf/systemd/%: $(srcdir)/conf/systemd/%.in Makefile
	$(AM_V_GEN)$(MKDIR_P) conf/systemd && sed $(SUBST) -e 's|@hawserlibexecdir[@]|$(hawserlibexecdir)|g' \
		-e 's|@libdir[@]|$(libdir)|g' $< >$@.tmp && mv $@.tmp $@
nodist_hawserdata_DATA = conf/hawser.logrotate
CLEANFILES += conf/hawser.logrotate
EXTRA_DIST += conf/hawser.logrotate.in
conf/hawser.logrotate: $(srcdir)/conf/hawser.logrotate.in Makefile
	$(AM_V_GEN)$(MKDIR_P) conf && sed $(SUBST) $< >$@.tmp && mv $@.tmp $@
dist_man_MANS += man/hawser.7
TESTS += tests/cli/test_units.sh

# What programs ask pkg-config for. The version is that of the historical interface, which configure scripts compare.
LIBRARIES_PC = libcman.pc libccs.pc libfence.pc libfenced.pc
pkgconfig_DATA += $(LIBRARIES_PC)
CLEANFILES += $(LIBRARIES_PC)
EXTRA_DIST += conf/library.pc.in
$(LIBRARIES_PC): $(srcdir)/conf/library.pc.in Makefile
	$(AM_V_GEN)name=$@ && name=$${name#lib} && sed -e "s|@name[@]|$${name%.pc}|g" -e 's|@prefix[@]|$(prefix)|g' \
		-e 's|@libdir[@]|$(libdir)|g' -e 's|@includedir[@]|$(includedir)|g' $(srcdir)/conf/library.pc.in >$@.tmp && mv $@.tmp $@
