#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The systemd units: systemd's own check of them, and the rules that it does not know.
status=0
src=${HAWSER_SRCDIR:-$srcdir}
tmp=$(mktemp -d) || exit 1
trap 'rm -rf "$tmp"' EXIT

bad() {
	echo "FAILED: $*"
	status=1
}

value() { # UNIT NAME
	sed -n "s/^$2=//p" "conf/systemd/$1"
}

units="ccsd cman qdiskd cmannotifyd fenced dlmd rgmanager"
for u in $units; do
	grep -q '@[a-z]*@' "conf/systemd/$u.service" && bad "$u: something was not filled in"
	[ "$(value $u.service PartOf)" = hawser.target ] || bad "$u does not stop with the target"
	grep -q "^Wants=.*\b$u\.service" "$src/conf/systemd/hawser.target" || bad "hawser.target does not want $u"
	grep -q "^After=.*\b$u\.service" "$src/conf/systemd/hawser-start.service.in" || bad "a start does not wait for $u"
	sed -n '/^#define ALL_UNITS/,/^$/p' "$src/admin/units/unit_guard.c" | grep -qF "\"$u.service\"" ||
		bad "a stop does not wait for $u"
	[ -n "$(value $u.service ExecReload)" ] || bad "$u cannot be reloaded"
	[ "$(value $u.service ConditionKernelCommandLine)" = '!nocluster' ] || bad "$u starts with nocluster"
	grep -q "^\.It .*$u\.service" "$src/man/hawser.7" || bad "$u.service is not in hawser(7)"
done
grep -q '^DefaultDependencies=no' "$src/conf/systemd/hawser.target" || bad "a stop of hawser.target waits for itself"
# Nothing comes back by itself whose silent return would hide that a node is to be fenced.
for u in cman qdiskd fenced dlmd rgmanager; do
	[ "$(value $u.service Restart)" = no ] || bad "$u is started again"
	[ "$(value $u.service OOMPolicy)" = continue ] || bad "$u is stopped when one of its children runs out of memory"
done
# needrestart defers the units whose restart stops services, and no others.
deferred=$(perl -e 'my %nrconf; eval join "", <STDIN>; die $@ if $@;
	print join " ", grep { my $unit = "$_.service"; grep { $unit =~ $_ } keys %{$nrconf{override_rc}} } split " ", $ARGV[0]' \
	"$units dlm lvmlockd pulseaudio" <"$src/conf/hawser.needrestart")
[ "$deferred" = "cman qdiskd fenced dlmd rgmanager dlm lvmlockd" ] || bad "needrestart defers these units: $deferred"
# A time that has passed must not end what cannot be left in the middle.
for u in cman fenced dlmd rgmanager; do
	[ "$(value $u.service SendSIGKILL)" = no ] && [ "$(value $u.service KillMode)" = process ] ||
		bad "$u is killed when its stop takes long"
done
grep -q '^Requires=.*ccsd' conf/systemd/*.service && bad "a crash of ccsd takes others with it"
# The tool's own code for "not there" is 255, which systemd takes for a failure of the unit.
step=$(value qdiskd.service ExecCondition)
HAWSER_RUN_DIR=$tmp ./hawser-unit-start "${step##*/hawser-unit-start }" >/dev/null 2>&1
[ $? = 1 ] || bad "qdiskd.service fails on a node without a quorum disk"
# Their children are fence agents and an administrator's programs, which may load what their device needs.
for u in fenced qdiskd rgmanager; do
	[ -z "$(value $u.service ProtectKernelModules)" ] || bad "$u: its children cannot load kernel modules"
done
for u in fenced qdiskd rgmanager gnbd_serv; do
	for setting in ProtectClock PrivateDevices DeviceAllow; do
		[ -z "$(value $u.service $setting)" ] || bad "$u: $setting keeps it from its disks and its watchdog"
	done
done
# Where a parent process watches the daemon, systemd knows the parent, and the daemon says that it is ready.
for file in $(grep -l 'CLU_WANT_WATCHDOG' "$src"/*/daemon/*.c); do
	u=$(basename "$(dirname "$(dirname "$file")")")
	case $u in dlm) u=dlmd ;; esac
	[ "$(value $u.service NotifyAccess)" = all ] || bad "$u: systemd would wait for its start for ever"
done
[ -n "$(value rgmanager.service WatchdogSec)" ] && bad "rgmanager: a watchdog ends its guard, not the daemon"
# The variables of the sample file and those of the units are the same.
grep -oh '\(\${\?\|setting("\)[A-Z][A-Z_]*' conf/systemd/*.service "$src"/admin/units/*.c | tr -cd 'A-Z_\n' |
	grep -vxF MAINPID | sort -u >"$tmp/used"
sed -n 's/^#\([A-Z_]*\)=.*/\1/p' "$src/conf/hawser.default" | sort >"$tmp/sample"
diff "$tmp/used" "$tmp/sample" || bad "variables (< units, > conf/hawser.default)"
while IFS='=' read -r name given; do
	[ -z "$given" ] || grep -qh "^Environment=.*\b$name=$given\b" conf/systemd/*.service ||
		bad "$name has another default in the units"
done < <(sed -n 's/^#\([A-Z_]*=\)/\1/p' "$src/conf/hawser.default")

if type systemd-analyze >/dev/null 2>&1; then
	# Our programs need not be installed for this; their options are not looked at.
	for u in $units hawser-start hawser-stop hawser-stop@ hawser-shutdown hawser-keep-cmand hawser-alertd; do
		sed -E 's#^(Exec[A-Za-z]*)=[^ ]*/(hawser-[a-z-]*|ccsd|cman_tool|cmannotifyd|qdiskd|fence[a-z_]*|dlmd|rgmanager|ccs_tool) #\1=/bin/true #' \
			"conf/systemd/$u.service" >"$tmp/$u.service"
	done
	sed 's#^ExecStart=.*#ExecStart=/bin/true#' console/hawser-console.service >"$tmp/hawser-console.service" || bad "no unit of the console"
	cp "$src/conf/systemd/hawser.target" "$tmp"
	SYSTEMD_LOG_LEVEL=warning systemd-analyze verify --man=no "$tmp"/*.service "$tmp/hawser.target" >"$tmp/said" 2>&1 ||
		bad "systemd-analyze: exit $?"
	grep -E 'ccsd|cman|qdiskd|fenced|dlmd|rgmanager|hawser' "$tmp/said" && bad "systemd-analyze has found something"
	# A daemon that starts neither agents nor an administrator's programs needs few privileges.
	for u in ccsd cman dlmd gnbd_serv; do
		systemd-analyze security --offline=true --threshold=49 "conf/systemd/$u.service" >"$tmp/said" 2>&1 ||
			bad "$u: $(tail -1 "$tmp/said")"
	done
else
	echo "systemd-analyze is not installed: the units' syntax is not looked at"
fi
exit $status
