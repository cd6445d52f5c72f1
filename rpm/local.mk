# SPDX-License-Identifier: GPL-2.0-or-later
EXTRA_DIST += rpm/hawser.spec.in rpm/hawser-divert
CLEANFILES += hawser.spec

hawser.spec: $(srcdir)/rpm/hawser.spec.in Makefile
	$(AM_V_GEN)sed $(SUBST) $< >$@.tmp && mv $@.tmp $@

# The packages appear below rpmbuild/. For example: make rpm RPMFLAGS="--without console --nocheck"
rpm: dist hawser.spec
	MAKEFLAGS= rpmbuild -ba --define "_topdir $(abs_builddir)/rpmbuild" --define "_sourcedir $(abs_builddir)" $(RPMFLAGS) hawser.spec

.PHONY: rpm
