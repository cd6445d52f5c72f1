# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# What ./demo, ./check and bench/failover share: the packages of debian/control, and a build with a staged
# installation in build/stage. Sourced with TOP set to the root of the tree.

# house_packages SET: packages named in debian/control, one per line; alternatives stay on one line. Our own packages
# and debhelper-compat (no real package) are left out. SET is one of:
#   build   what the build needs, without what only its tests need (<!nocheck>)
#   demo    that, what the product needs, and what the lab needs (hawser-lab)
#   tests   that, and what tests outside the VM tier need (<!nocheck>, hawser-tests)
#   vm      what the VM tier and the console's tests need besides (Suggests of hawser-tests)
#   release what the builds for other platforms need besides (Recommends of hawser-tests)
#   database  what ./demo --database needs besides (Suggests of hawser-lab)
house_packages() {
	awk -v set="$1" '
		/^Package:/ { own[package = $2] = 1 }
		/^#/ { next }
		/^[A-Z][A-Za-z-]*:/ {
			if (set == "vm")
				on = package == "hawser-tests" && /^Suggests:/
			else if (set == "release")
				on = package == "hawser-tests" && /^Recommends:/
			else if (set == "database")
				on = package == "hawser-lab" && /^Suggests:/
			else
				on = /^Build-Depends:/ ||
					set != "build" && /^(Pre-)?Depends:/ && (set == "tests" || package != "hawser-tests")
		}
		on { sub(/^[A-Za-z-]+:/, ""); text = text "," $0 }
		END {
			n = split(text, item, ",")
			for (i = 1; i <= n; i++) {
				if (set != "tests" && item[i] ~ /<!nocheck>/)
					continue
				gsub(/\([^)]*\)|\[[^]]*\]|<[^>]*>|\$\{[^}]*\}/, "", item[i])
				gsub(/^[ \t]+|[ \t]+$/, "", item[i])
				if (item[i] != "" && item[i] != "debhelper-compat" && !(item[i] in own) && !seen[item[i]]++)
					print item[i]
			}
		}' "$TOP/debian/control"
}

# house_meter TITLE: shows on standard error how far something is that takes minutes. Reads lines "PERCENT WHAT" until
# "end". A terminal gets one line that changes, a file a line each 20 %.
house_meter() {
	local percent what shown=-1 begun=$SECONDS
	[ ! -t 2 ] || shown=terminal
	while read -r percent what && [ "$percent" != end ]; do
		if [ "$shown" = terminal ]; then
			printf '\r\033[K%.*s' "$((${COLUMNS:-80} - 1))" "$1: $percent % ($((SECONDS - begun)) s) $what" >&2
		elif [ "$((percent / 20))" -gt "$shown" ]; then
			shown=$((percent / 20))
			echo "$1: $percent % ($((SECONDS - begun)) s)" >&2
		fi
	done
	[ "$shown" != terminal ] || printf '\r\033[K' >&2
	echo "$1: ended after $((SECONDS - begun)) s" >&2
}

# What apt tells of itself (Status-Fd), for house_meter: the download is the first half.
house_apt_meter() {
	local kind percent what
	while IFS=: read -r kind _ percent what; do
		percent=${percent%%.*}
		case $kind in
		end) break ;;
		dlstatus) echo "$((percent / 2)) $what" ;;
		pmstatus) echo "$((50 + percent / 2)) $what" ;;
		esac
	done | house_meter "$1"
}

house_missing() { # SET
	local line name found installed
	installed=$(dpkg-query -W -f ' ${Package}=${db:Status-Status} ')
	while read -r line; do
		found=
		for name in ${line//|/ }; do
			case $installed in *" $name=installed "*) found=1 ;; esac
		done
		[ -n "$found" ] || echo "${line%%[ |]*}"
	done < <(house_packages "$@")
}

# house_apt LOG ARGUMENT...: apt-get, with its output added to LOG. While another apt holds one of the locks it waits, for
# HOUSE_APT_WAIT seconds at most. DPkg::Lock::Timeout would cover only one of the three locks.
house_apt() {
	local log=$1 end=$((SECONDS + ${HOUSE_APT_WAIT:-900})) rc holder shown=
	shift
	while :; do
		rc=0
		HAWSER_NO_START=1 DEBIAN_FRONTEND=noninteractive LC_ALL=C apt-get -q "$@" >"$log.try" 2>&1 || rc=$?
		holder=$(grep -m1 'Could not get lock' "$log.try")
		if [ "$rc" = 0 ] || [ -z "$holder" ] || [ "$SECONDS" -ge "$end" ]; then
			break
		fi
		[ -n "$shown" ] || echo "${0##*/}: waiting for another apt: ${holder#E: }" >&2
		shown=1
		sleep 1
	done
	cat "$log.try" >>"$log"
	rm -f "$log.try"
	return "$rc"
}

# house_disable LOG: the services of the packages that apt's LOG names as new do not start at boot. Their postinst has
# enabled them. HOUSE_ROOT stands in front of the system's folders, for tests.
house_disable() {
	local packages path link rc=0
	mapfile -t packages < <(sed -n 's/^Selecting previously unselected package \(.*\)\.\r\?$/\1/p' "$1")
	[ ${#packages[@]} -gt 0 ] || return 0
	while read -r path; do
		case $path in
		/etc/init.d/*)
			if compgen -G "${HOUSE_ROOT:-}/etc/rc[S2-5].d/S??${path##*/}" >/dev/null; then
				update-rc.d "${path##*/}" disable >>"$1" 2>&1 || rc=1
			fi
			;;
		*)
			while read -r link; do
				rm -f "$link" || rc=1
			done < <(find "${HOUSE_ROOT:-}/etc/systemd/system" -mindepth 2 -lname "*/systemd/system/${path##*/}")
			;;
		esac
	done < <(dpkg-query -L "${packages[@]}" | grep -E '^(/etc/init\.d|(/usr)?/lib/systemd/system)/[^/]+$')
	[ ! -d "${HOUSE_ROOT:-}/run/systemd/system" ] || systemctl daemon-reload || rc=1
	return "$rc"
}

# house_install SET: install what is missing; touches neither network nor packages when nothing is. Services of the
# new packages (corosync above all) are neither started nor enabled on this machine: the lab starts its own.
house_install() {
	local missing policy=${HOUSE_ROOT:-}/usr/sbin/policy-rc.d log rc=0 meter pid ours=
	mapfile -t missing < <(house_missing "$1")
	[ ${#missing[@]} -eq 0 ] && return 0
	if [ "$(id -u)" != 0 ]; then
		echo "${0##*/}: packages are missing (${missing[*]}) and only root can install them: use sudo" >&2
		return 1
	fi
	echo "installing: ${missing[*]}"
	log=$(mktemp) || return 1
	# The policy holds for our apt alone: the one that we may have to wait for starts its services as usual.
	if [ ! -e "$policy" ]; then
		# shellcheck disable=SC2016
		printf '#!/bin/sh\n[ -z "$HAWSER_NO_START" ] || exit 101\n' >"$policy" && chmod 755 "$policy" && ours=1
	fi
	# "end", not the end of the pipe: what a package starts may hold on to it.
	exec {meter}> >(house_apt_meter "${0##*/}: installing ${#missing[@]} packages")
	pid=$!
	echo "dlstatus:0:0:the list of packages" >&"$meter"
	{ house_apt "$log" update &&
		house_apt "$log" -y -o APT::Status-Fd="$meter" install --no-install-recommends "${missing[@]}"; } || rc=$?
	echo end >&"$meter"
	exec {meter}>&-
	wait "$pid"
	[ -n "$ours" ] && rm -f "$policy"
	if [ "$rc" != 0 ]; then
		tail -20 "$log" >&2
		echo "${0##*/}: apt-get failed (above): fix it or install by hand: ${missing[*]}" >&2
	fi
	if ! house_disable "$log"; then
		tail -5 "$log" >&2
		echo "${0##*/}: a service of the new packages is still enabled (above): see \"systemctl list-unit-files --state=enabled\"" >&2
		rc=1
	fi
	rm -f "$log"
	return "$rc"
}

# house_configure FOLDER [CONFIGURE OPTION...]
house_configure() {
	local build=$1
	shift
	if [ ! -e "$TOP/configure" ] || [ ! -e "$TOP/Makefile.in" ] || [ -n "$(find "$TOP/configure.ac" "$TOP/Makefile.am" "$TOP"/*/local.mk \
		"$TOP"/*/*/local.mk -newer "$TOP/configure" 2>/dev/null)" ]; then
		echo "# 0 autoreconf"
		(cd "$TOP" && autoreconf -fi) || return 1
	fi
	if [ ! -e "$build/Makefile" ] || [ "$TOP/configure" -nt "$build/config.status" ]; then
		echo "# 2 configure"
		# libtool is a script that runs once for each object: dash halves its time.
		(cd "$build" && CONFIG_SHELL=/bin/dash /bin/dash "$TOP/configure" -q --prefix="$build/stage" --sysconfdir=/etc --localstatedir=/var \
			--runstatedir=/run "$@") || return 1
	fi
}

house_build_steps() {
	local build=$1 target=$2
	# Without this, libtool under dash runs sed for the base name of each object of a library.
	local -x _G_HAVE_XSI_OPS=yes
	house_configure "$build" "${@:3}" || return 1
	echo "# steps $(make -n -C "$build" "${target/install/all}" 2>/dev/null | grep -c 'echo "  [A-Z]')"
	make -s -C "$build" -j"$(nproc)" "${target/install/all}" && make -s -C "$build" "$target"
}

# What house_build_steps prints, for house_meter: most lines are a command of make, such as "  CC       lib/core/clu_group.lo".
house_build_meter() {
	local word number what steps=0 count=0
	while read -r word number what; do
		case $word in
		"#") [ "$number" = steps ] && steps=$what || echo "$number $what" ;;
		*[!A-Z]* | "") ;;
		*) [ "$((count += 1))" -gt "$steps" ] || echo "$((5 + count * 95 / steps)) $number" ;;
		esac
	done | house_meter "$1"
}

# house_is_current STAMP: the file exists, and no source of the build is newer.
house_is_current() {
	[ -e "$1" ] && [ -z "$(find "$TOP" -path "$TOP/build*" -prune -o -path "$TOP/.git" -prune -o -path "$TOP/tests/lab" -prune \
		-o -path "$TOP/tests/vm" -prune -o -name autom4te.cache -prune -o -type f -newer "$1" -print -quit 2>&1)" ]
}

# house_make FOLDER TARGET [CONFIGURE OPTION...]: build out of tree in FOLDER and install into FOLDER/stage with
# TARGET (install, or one of tests/demo.mk), each step only if something it reads is newer than its result.
house_make() {
	local build=$1 log=$1/build.log stamp=$1/.staged${2#install}
	mkdir -p "$build"
	house_is_current "$stamp" && return 0
	: >"$build/.begun"
	house_build_steps "$@" 2>&1 | tee "$log" | house_build_meter "${0##*/}: building in $build"
	if [ "${PIPESTATUS[0]}" != 0 ]; then
		tail -30 "$log" >&2
		echo "${0##*/}: the build failed (end of $log above)" >&2
		return 1
	fi
	mv "$build/.begun" "$stamp"
}

# house_build FOLDER [CONFIGURE OPTION...]: the whole tree.
house_build() {
	house_make "$1" install "${@:2}"
}

# house_stage SET: the packages and the staged installation that the lab needs. One that HAWSER_STAGE names is taken as it
# is: others may be using it now.
house_stage() {
	house_install "$1" || return 1
	[ -n "${HAWSER_STAGE:-}" ] || house_build "$TOP/build" --enable-maintainer-mode
}

# house_demo_stage TARGET: the same for ./demo, with a target of tests/demo.mk; exports HAWSER_STAGE. A whole build that is
# current serves as it is. The demo's own build is not optimised, which saves most of the compiler's time, so it has a
# folder that no test or benchmark uses.
house_demo_stage() {
	house_install demo || return 1
	if [ -n "${HAWSER_STAGE:-}" ]; then
		return 0
	elif house_is_current "$TOP/build/.staged"; then
		export HAWSER_STAGE=$TOP/build/stage
	else
		export HAWSER_STAGE=$TOP/build/demo/stage
		house_make "$TOP/build/demo" "$1" CFLAGS=-O0
	fi
}
